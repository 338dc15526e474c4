//! Tests of share groups (KIP-932) on a node: group coordinator, share coordinator and partition leader work together.

use kr_node::Listener;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages as m;
use kr_wire::messages::{GroupId, TopicName};

use crate::answers::queries::{created, metadata};
use crate::answers::solo::Solo;

const SETTINGS: [(&str, &str); 3] = [
    ("offsets.topic.replication.factor", "1"),
    ("share.coordinator.state.topic.replication.factor", "1"),
    ("share.coordinator.state.topic.min.isr", "1"),
];

fn text(text: &'static str) -> StrBytes {
    StrBytes::from_static_str(text)
}

fn group() -> GroupId {
    GroupId(text("workers"))
}

/// Sends a heartbeat of member `one`, which subscribes to topic `orders` when it joins.
fn heartbeat(solo: &mut Solo, epoch: i32) -> m::ShareGroupHeartbeatResponse {
    let names = (epoch == 0).then(|| vec![TopicName(text("orders"))]);
    let request = m::ShareGroupHeartbeatRequest::default()
        .with_group_id(group())
        .with_member_id(text("one"))
        .with_member_epoch(epoch)
        .with_subscribed_topic_names(names);
    let answer = solo.call(Listener::Broker, 1, &RequestKind::ShareGroupHeartbeat(request));
    let ResponseKind::ShareGroupHeartbeat(answer) = answer else { panic!("unexpected answer") };
    answer
}

/// Starts a node with topic `orders` and a group coordinator.
fn prepared() -> Solo {
    let mut solo = Solo::start(&SETTINGS);
    created(&mut solo, "orders");
    let coordinator = m::FindCoordinatorRequest::default().with_coordinator_keys(vec![text("workers")]);
    solo.run_until("the coordinator is available", |solo| {
        solo.call(Listener::Broker, 6, &RequestKind::FindCoordinator(coordinator.clone()));
        heartbeat(solo, 0).error_code == 0
    });
    solo
}

/// Sends heartbeats until the member has a partition, and returns its epoch.
fn assigned(solo: &mut Solo) -> i32 {
    let orders = metadata(solo, "orders", false).topics[0].topic_id;
    let mut epoch = 0;
    solo.run_until("the member has the partition", |solo| {
        let answer = heartbeat(solo, 0);
        epoch = answer.member_epoch;
        let topics = answer.assignment.map(|assignment| assignment.topic_partitions).unwrap_or_default();
        topics.first().is_some_and(|topic| topic.topic_id == orders && topic.partitions == [0])
    });
    epoch
}

/// Start offset and lag of the only partition; `None` if the group has no state.
fn offsets(solo: &mut Solo) -> Option<(i64, i64)> {
    let all = m::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup::default();
    let all = all.with_group_id(group()).with_topics(None);
    let request = m::DescribeShareGroupOffsetsRequest::default().with_groups(vec![all]);
    let answer = solo.call(Listener::Broker, 1, &RequestKind::DescribeShareGroupOffsets(request));
    let ResponseKind::DescribeShareGroupOffsets(answer) = answer else { panic!("unexpected answer") };
    let partition = &answer.groups[0].topics.first()?.partitions[0];
    assert_eq!(partition.error_code, 0, "{:?}", partition.error_message);
    Some((partition.start_offset, partition.lag))
}

fn alter(solo: &mut Solo, start_offset: i64) -> ErrorCode {
    use m::alter_share_group_offsets_request as alter;
    let partition = alter::AlterShareGroupOffsetsRequestPartition::default().with_start_offset(start_offset);
    let topic = alter::AlterShareGroupOffsetsRequestTopic::default()
        .with_topic_name(TopicName(text("orders")))
        .with_partitions(vec![partition]);
    let request = m::AlterShareGroupOffsetsRequest::default().with_group_id(group());
    let request = RequestKind::AlterShareGroupOffsets(request.with_topics(vec![topic]));
    let ResponseKind::AlterShareGroupOffsets(answer) = solo.call(Listener::Broker, 0, &request) else {
        panic!("unexpected answer")
    };
    match ErrorCode(answer.error_code) {
        ErrorCode::NONE => ErrorCode(answer.responses[0].partitions[0].error_code),
        code => code,
    }
}

#[test]
fn member_gets_a_partition_once_it_has_state() {
    let mut solo = prepared();
    let epoch = assigned(&mut solo);
    assert_eq!(heartbeat(&mut solo, epoch).heartbeat_interval_ms, 500);
    assert_eq!(offsets(&mut solo), Some((-1, -1)), "it has not read anything");
    let describe = m::ShareGroupDescribeRequest::default().with_group_ids(vec![group()]);
    let answer = solo.call(Listener::Broker, 1, &RequestKind::ShareGroupDescribe(describe));
    let ResponseKind::ShareGroupDescribe(answer) = answer else { panic!("unexpected answer") };
    let member = &answer.groups[0].members[0];
    assert_eq!((answer.groups[0].group_state.as_str(), member.client_id.as_str()), ("Stable", "tests"));
    assert_eq!(member.assignment.topic_partitions[0].topic_name.as_str(), "orders");
}

#[test]
fn offsets_are_altered_and_deleted_with_the_group() {
    let mut solo = prepared();
    assigned(&mut solo);
    assert_eq!(alter(&mut solo, 0), ErrorCode::NON_EMPTY_GROUP);
    assert_eq!(heartbeat(&mut solo, -1).error_code, 0);
    assert_eq!(alter(&mut solo, 0), ErrorCode::NONE);
    assert_eq!(offsets(&mut solo), Some((0, 0)));
    let delete = m::DeleteGroupsRequest::default().with_groups_names(vec![group()]);
    let answer = solo.call(Listener::Broker, 2, &RequestKind::DeleteGroups(delete));
    let ResponseKind::DeleteGroups(answer) = answer else { panic!("unexpected answer") };
    assert_eq!(answer.results[0].error_code, 0);
    assert_eq!(offsets(&mut solo), None);
    // A new group with the same name does not inherit the old offsets.
    assigned(&mut solo);
    assert_eq!(offsets(&mut solo), Some((-1, -1)));
}

#[test]
fn protocol_is_refused_while_its_feature_is_disabled() {
    let mut solo = prepared();
    let update = m::update_features_request::FeatureUpdateKey::default()
        .with_feature(text("share.version"))
        .with_max_version_level(0)
        .with_upgrade_type(2);
    let update = m::UpdateFeaturesRequest::default().with_feature_updates(vec![update]);
    let answer = solo.call(Listener::Broker, 1, &RequestKind::UpdateFeatures(update));
    let ResponseKind::UpdateFeatures(answer) = answer else { panic!("unexpected answer") };
    assert_eq!(answer.error_code, 0, "{:?}", answer.error_message);
    let refused = heartbeat(&mut solo, 0);
    assert_eq!(ErrorCode(refused.error_code), ErrorCode::UNSUPPORTED_VERSION);
    assert!(refused.error_message.is_some_and(|text| text.contains("share.version=1")));
}
