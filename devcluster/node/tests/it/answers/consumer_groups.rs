//! Tests of the consumer protocol (KIP-848) on a node: the group coordinator receives topics and group configs.

use kr_node::Listener;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages as m;
use kr_wire::messages::{GroupId, TopicName};

use crate::answers::queries::{created, metadata};
use crate::answers::solo::Solo;

fn text(text: &'static str) -> StrBytes {
    StrBytes::from_static_str(text)
}

fn heartbeat(solo: &mut Solo, epoch: i32) -> m::ConsumerGroupHeartbeatResponse {
    let request = m::ConsumerGroupHeartbeatRequest::default()
        .with_group_id(GroupId(text("billing")))
        .with_member_id(text("one"))
        .with_member_epoch(epoch)
        .with_rebalance_timeout_ms(10_000)
        .with_subscribed_topic_names(Some(vec![TopicName(text("orders"))]))
        .with_topic_partitions(Some(Vec::new()));
    let answer = solo.call(Listener::Broker, 1, &RequestKind::ConsumerGroupHeartbeat(request));
    let ResponseKind::ConsumerGroupHeartbeat(answer) = answer else { panic!("unexpected answer") };
    answer
}

/// Starts a node with topic `orders` and a coordinator for group `billing`.
fn prepared() -> Solo {
    let mut solo = Solo::start(&[("offsets.topic.replication.factor", "1")]);
    created(&mut solo, "orders");
    let coordinator = m::FindCoordinatorRequest::default().with_coordinator_keys(vec![text("billing")]);
    solo.run_until("the coordinator is available", |solo| {
        solo.call(Listener::Broker, 6, &RequestKind::FindCoordinator(coordinator.clone()));
        heartbeat(solo, 0).error_code == 0
    });
    solo
}

#[test]
fn member_is_assigned_existing_and_new_partitions() {
    let mut solo = prepared();
    let orders = metadata(&mut solo, "orders", false).topics[0].topic_id;
    let assigned = |answer: m::ConsumerGroupHeartbeatResponse| {
        let topics = answer.assignment.map(|assignment| assignment.topic_partitions).unwrap_or_default();
        topics.into_iter().map(|topic| (topic.topic_id, topic.partitions)).collect::<Vec<_>>()
    };
    let joined = heartbeat(&mut solo, 0);
    let epoch = joined.member_epoch;
    assert_eq!(assigned(joined), [(orders, vec![0])]);

    let more = m::create_partitions_request::CreatePartitionsTopic::default()
        .with_name(TopicName(text("orders")))
        .with_count(3)
        .with_assignments(None);
    let more = m::CreatePartitionsRequest::default().with_topics(vec![more]).with_timeout_ms(1000);
    solo.call(Listener::Broker, 3, &RequestKind::CreatePartitions(more));
    assert_eq!(assigned(heartbeat(&mut solo, epoch)), [(orders, vec![0, 1, 2])]);
}

#[test]
fn group_is_described_by_the_api_of_its_protocol() {
    let mut solo = prepared();
    let groups = || vec![GroupId(text("billing")), GroupId(text("missing"))];
    let describe = m::ConsumerGroupDescribeRequest::default().with_group_ids(groups());
    let answer = solo.call(Listener::Broker, 1, &RequestKind::ConsumerGroupDescribe(describe));
    let ResponseKind::ConsumerGroupDescribe(answer) = answer else { panic!("unexpected answer") };
    let found: Vec<_> =
        answer.groups.iter().map(|group| (ErrorCode(group.error_code), group.members.len())).collect();
    assert_eq!(found, [(ErrorCode::NONE, 1), (ErrorCode::GROUP_ID_NOT_FOUND, 0)]);
    let member = &answer.groups[0].members[0];
    assert_eq!((member.client_id.as_str(), member.client_host.as_str()), ("tests", "/127.0.0.1"));
    assert_eq!(member.assignment.topic_partitions[0].topic_name.as_str(), "orders");
}

#[test]
fn configuration_of_a_group_takes_effect_with_the_next_heartbeat() {
    let mut solo = prepared();
    assert_eq!(heartbeat(&mut solo, 0).heartbeat_interval_ms, 500);
    let interval = m::incremental_alter_configs_request::AlterableConfig::default()
        .with_name(text("consumer.heartbeat.interval.ms"))
        .with_value(Some(text("2000")));
    let group = m::incremental_alter_configs_request::AlterConfigsResource::default()
        .with_resource_type(32)
        .with_resource_name(text("billing"))
        .with_configs(vec![interval]);
    let alter = m::IncrementalAlterConfigsRequest::default().with_resources(vec![group]);
    let answer = solo.call(Listener::Broker, 1, &RequestKind::IncrementalAlterConfigs(alter));
    let ResponseKind::IncrementalAlterConfigs(answer) = answer else { panic!("unexpected answer") };
    assert_eq!(answer.responses[0].error_code, 0, "{:?}", answer.responses[0].error_message);
    assert_eq!(heartbeat(&mut solo, 0).heartbeat_interval_ms, 2000);
}

#[test]
fn protocol_is_refused_while_its_feature_is_disabled() {
    let mut solo = prepared();
    let update = m::update_features_request::FeatureUpdateKey::default()
        .with_feature(text("group.version"))
        .with_max_version_level(0)
        .with_upgrade_type(2);
    let update = m::UpdateFeaturesRequest::default().with_feature_updates(vec![update]);
    let answer = solo.call(Listener::Broker, 1, &RequestKind::UpdateFeatures(update));
    let ResponseKind::UpdateFeatures(answer) = answer else { panic!("unexpected answer") };
    assert_eq!(answer.error_code, 0, "{:?}", answer.error_message);
    let refused = heartbeat(&mut solo, 0);
    assert_eq!(ErrorCode(refused.error_code), ErrorCode::UNSUPPORTED_VERSION);
    assert!(refused.error_message.is_some_and(|text| text.contains("group.version=1")));
}
