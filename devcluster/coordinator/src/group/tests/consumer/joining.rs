//! Tests of members that join a consumer group, and of rejected requests.

use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::ListGroupsRequest;

use super::{Heartbeat, owned};
use crate::group::tests::{Rig, group_id};
use crate::{ConsumerConfig, GroupConfig, GroupRequest, GroupResponse, GroupTimes};

#[test]
fn first_member_gets_all_partitions_in_its_first_answer() {
    let mut rig = Rig::with_topics();
    let response = rig.call_heartbeat(Heartbeat::join("a"));
    assert_eq!(response.member_id.as_deref(), Some("a"));
    assert_eq!(response.heartbeat_interval_ms, 5000);
    assert_eq!(super::assignment(&response), Some(owned(&["t-0", "t-1", "t-2", "t-3"])));
    assert_eq!(response.member_epoch, 2);
    assert_eq!(rig.consumer_state(), ("Stable".to_owned(), 2, 2));
}

#[test]
fn unchanged_heartbeat_returns_no_assignment_and_writes_no_records() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    let written = rig.log.len();
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)), (2, None));
    assert_eq!(rig.log.len(), written);
}

#[test]
fn member_without_an_id_gets_one_before_version_1() {
    let mut rig = Rig::with_topics();
    let response = rig.call_heartbeat(Heartbeat { api_version: 0, ..Heartbeat::join("") });
    assert_eq!(response.member_id.map(|id| id.len()), Some(22));
    assert_eq!(rig.heartbeat_error(Heartbeat::join("")), ErrorCode::INVALID_REQUEST);
}

#[test]
fn invalid_heartbeats_are_rejected() {
    let mut rig = Rig::with_topics();
    let mut without_timeout = Heartbeat::join("a");
    without_timeout.request.rebalance_timeout_ms = -1;
    let mut without_subscription = Heartbeat::join("a");
    without_subscription.request.subscribed_topic_names = None;
    let cases = [
        without_timeout,
        without_subscription,
        Heartbeat::join("a").owning(&["t-0"]),
        Heartbeat::join(" "),
        Heartbeat::join("a").instance(""),
        Heartbeat::quiet("a", -2),
        Heartbeat::quiet("a", -3),
    ];
    for heartbeat in cases {
        let request = heartbeat.request.clone();
        assert_eq!(rig.heartbeat_error(heartbeat), ErrorCode::INVALID_REQUEST, "{request:?}");
    }
    assert_eq!(rig.heartbeat_error(Heartbeat::join("a").assignor("sticky")), ErrorCode::UNSUPPORTED_ASSIGNOR);
    assert_eq!(rig.heartbeat_error(Heartbeat::quiet("a", 1)), ErrorCode::GROUP_ID_NOT_FOUND);
}

#[test]
fn full_group_rejects_new_members() {
    let consumer = ConsumerConfig { max_size: 1, ..ConsumerConfig::default() };
    let mut rig = Rig::with(GroupConfig { consumer, ..GroupConfig::default() });
    rig.set_topics(1, &[("t", 4)]);
    rig.call_heartbeat(Heartbeat::join("a"));
    assert_eq!(rig.heartbeat_error(Heartbeat::join("b")), ErrorCode::GROUP_MAX_SIZE_REACHED);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)), (2, None));
}

#[test]
fn assignor_preferred_by_most_members_is_used() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    assert_eq!(rig.describe_consumers().assignor_name.as_str(), "uniform");
    let (epoch, _) = rig.heartbeat_ok(Heartbeat::quiet("a", 2).assignor("range"));
    assert_eq!(epoch, 2, "the last assignment is less than a second old");
    rig.advance(1000);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)).0, 3);
    assert_eq!(rig.describe_consumers().assignor_name.as_str(), "range");
    rig.call_heartbeat(Heartbeat::join("b").assignor("uniform"));
    assert_eq!(rig.describe_consumers().assignor_name.as_str(), "uniform", "as Kafka decides a tie");
}

#[test]
fn group_is_listed_and_described_with_its_members() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a").instance("i"));
    let GroupResponse::List(Ok(groups)) = rig.ask(GroupRequest::List(ListGroupsRequest::default()), 5) else {
        panic!("another answer");
    };
    let listed =
        (groups[0].group_type.as_str(), groups[0].protocol_type.as_str(), groups[0].group_state.as_str());
    assert_eq!(listed, ("consumer", "consumer", "Stable"));
    let group = rig.describe_consumers();
    let member = &group.members[0];
    assert_eq!((member.member_id.as_str(), member.instance_id.as_deref()), ("a", Some("i")));
    assert_eq!((member.client_id.as_str(), member.client_host.as_str()), ("client", "/127.0.0.1"));
    assert_eq!((member.member_epoch, member.member_type), (2, 1));
    assert_eq!(member.subscribed_topic_regex.as_deref(), Some(""), "as Kafka reports and records it");
    assert_eq!(member.assignment, member.target_assignment);
    assert_eq!(member.assignment.topic_partitions[0].partitions, [0, 1, 2, 3]);
    assert_eq!(rig.state(), "Dead", "it is not a classic group");
}

#[test]
fn describe_rejects_groups_that_are_not_consumer_groups() {
    let mut rig = Rig::with_topics();
    for (group, error) in [("", ErrorCode::INVALID_GROUP_ID), ("missing", ErrorCode::GROUP_ID_NOT_FOUND)] {
        let GroupResponse::ConsumerDescribe(described) =
            rig.ask(GroupRequest::ConsumerDescribe(group_id(group)), 1)
        else {
            panic!("another answer");
        };
        assert_eq!(ErrorCode(described.error_code), error, "{group:?}");
    }
}

#[test]
fn clock_set_back_does_not_delay_the_assignment() {
    for assignment_interval in [Duration::ZERO, Duration::from_secs(1)] {
        let times = GroupTimes { assignment_interval, ..GroupTimes::default() };
        let consumer = ConsumerConfig { times, ..ConsumerConfig::default() };
        let mut rig = Rig::with(GroupConfig { consumer, ..GroupConfig::default() });
        rig.set_topics(1, &[("t", 4), ("u", 2)]);
        rig.call_heartbeat(Heartbeat::join("a"));
        rig.now.wall_ms -= 60_000;
        rig.call_heartbeat(Heartbeat::join("b"));
        assert_eq!(rig.consumer_state(), ("Reconciling".to_owned(), 3, 3), "{assignment_interval:?}");
    }
}
