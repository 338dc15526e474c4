//! Tests of subscriptions by name and regular expression, and of topics that are created, extended or deleted.

use std::sync::{Arc, mpsc};

use kr_metadata::image::ResourceType;
use kr_wire::error_code::ErrorCode;

use super::{Heartbeat, owned};
use crate::HiddenTopics;
use crate::group::tests::Rig;

#[test]
fn new_partitions_are_assigned_with_the_next_heartbeat() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a").topics(&["t"]));
    rig.advance(1000);
    rig.set_topics(2, &[("t", 5), ("u", 2)]);
    let (epoch, assignment) = rig.heartbeat_ok(Heartbeat::quiet("a", 2));
    assert_eq!((epoch, assignment), (3, Some(owned(&["t-0", "t-1", "t-2", "t-3", "t-4"]))));
    rig.advance(1000);
    rig.set_topics(3, &[("t", 5), ("u", 3)]);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 3)), (3, None), "another topic changed");
}

#[test]
fn subscribed_topic_is_assigned_once_it_is_created() {
    let mut rig = Rig::with_topics();
    assert_eq!(rig.heartbeat_ok(Heartbeat::join("a").topics(&["v"])), (2, Some(owned(&[]))));
    rig.advance(1000);
    rig.set_topics(2, &[("t", 4), ("v", 1)]);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)), (3, Some(owned(&["v-0"]))));
    rig.advance(1000);
    rig.set_topics(3, &[("t", 4)]);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 3)).1, Some(owned(&[])));
}

#[test]
fn unsubscribed_topic_is_revoked_immediately() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a").topics(&["t", "u"]));
    // The next assignment is not due yet, but topics that the member no longer subscribes to are removed immediately.
    let (epoch, assignment) = rig.heartbeat_ok(Heartbeat::quiet("a", 2).topics(&["u"]));
    assert_eq!((epoch, assignment), (2, Some(owned(&["u-0", "u-1"]))));
    rig.advance(1000);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2).owning(&["u-0", "u-1"])), (3, None));
    assert_eq!(rig.consumer_state(), ("Stable".to_owned(), 3, 3));
}

#[test]
fn regular_expression_matches_whole_names_and_new_topics() {
    let mut rig = Rig::with_topics();
    let (_, assignment) = rig.heartbeat_ok(Heartbeat::join("a").regex("[uv]"));
    assert_eq!(assignment, Some(owned(&["u-0", "u-1"])));
    let member = &rig.describe_consumers().members[0];
    assert_eq!(member.subscribed_topic_regex.as_deref(), Some("[uv]"));
    rig.advance(1000);
    rig.set_topics(2, &[("t", 4), ("u", 2), ("v", 1)]);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)).1, Some(owned(&["u-0", "u-1", "v-0"])));
    assert_eq!(
        rig.heartbeat_error(Heartbeat::quiet("a", 3).regex("[")),
        ErrorCode::INVALID_REGULAR_EXPRESSION
    );
    let mut rig = rig.reloaded();
    rig.set_topics(2, &[("t", 4), ("u", 2), ("v", 1)]);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 3)), (3, None));
}

#[test]
fn acls_are_checked_only_for_matching_topics_and_a_grant_reveals_the_topic() {
    let mut rig = Rig::with_topics();
    let topics = [("t", 4), ("u", 1), ("v", 1)];
    rig.set_topics(2, &topics);
    let (sender, checked) = mpsc::channel();
    rig.hidden_topics = Some(HiddenTopics {
        version: 2,
        contains: Arc::new(move |topic| {
            sender.send(topic.to_owned()).unwrap();
            topic == "v"
        }),
    });

    rig.call_heartbeat(Heartbeat::join("by-name").topics(&["t"]));
    assert_eq!(checked.try_iter().count(), 0);
    rig.advance(1000);
    assert_eq!(rig.heartbeat_ok(Heartbeat::join("a").regex("[uv]")), (3, Some(owned(&["u-0"]))));
    assert_eq!(checked.try_iter().collect::<Vec<_>>(), ["u", "v"]);

    // A change of ACLs is a new version with the same topics.
    rig.set_topics(3, &topics);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 3)), (3, None), "a deferred request has the old ACLs");
    rig.hidden_topics = Some(HiddenTopics { version: 3, contains: Arc::new(|_| false) });
    rig.advance(1000);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 3)).1, Some(owned(&["u-0", "v-0"])));
}

#[test]
fn group_config_overrides_the_broker_config_within_its_limits() {
    let mut rig = Rig::with_topics();
    let configs = [("consumer.session.timeout.ms", "3600000"), ("consumer.heartbeat.interval.ms", "7000")];
    let cluster = rig.shard.cluster.with_configs(ResourceType::Group, "g", &configs);
    rig.shard.set_cluster_metadata(Arc::new(cluster));
    assert_eq!(rig.call_heartbeat(Heartbeat::join("a")).heartbeat_interval_ms, 7000);
    rig.advance(59_000);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)).0, 2);
    rig.advance(60_000);
    rig.replicate();
    assert_eq!(rig.heartbeat_error(Heartbeat::quiet("a", 2)), ErrorCode::UNKNOWN_MEMBER_ID);
}
