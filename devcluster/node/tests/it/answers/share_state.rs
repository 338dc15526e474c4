//! State of share groups through the protocol, as leaders of share partitions use it.

use kr_node::Listener;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Uuid;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages as m;

use crate::answers::queries::{created, metadata};
use crate::answers::solo::Solo;

const SETTINGS: [(&str, &str); 3] = [
    ("share.coordinator.state.topic.replication.factor", "1"),
    ("share.coordinator.state.topic.min.isr", "1"),
    ("share.coordinator.state.topic.num.partitions", "3"),
];

fn group() -> StrBytes {
    StrBytes::from_static_str("workers")
}

/// Waits until the share coordinator of a partition is found.
fn find_coordinator(solo: &mut Solo, topic: Uuid) {
    let key = format!("workers:{}:0", kr_wire::ids::TopicId(topic));
    let request = m::FindCoordinatorRequest::default()
        .with_key_type(2)
        .with_coordinator_keys(vec![StrBytes::from_string(key)]);
    solo.run_until("the share coordinator is available", |solo| {
        let answer = solo.call(Listener::Broker, 6, &RequestKind::FindCoordinator(request.clone()));
        let ResponseKind::FindCoordinator(answer) = answer else { panic!("unexpected answer") };
        answer.coordinators[0].error_code == 0
    });
}

fn initialize(solo: &mut Solo, topic: Uuid) -> ErrorCode {
    use m::initialize_share_group_state_request::{InitializeStateData, PartitionData};
    let partition = PartitionData::default().with_start_offset(5);
    let topic = InitializeStateData::default().with_topic_id(topic).with_partitions(vec![partition]);
    let request = m::InitializeShareGroupStateRequest::default().with_group_id(group());
    let request = RequestKind::InitializeShareGroupState(request.with_topics(vec![topic]));
    let ResponseKind::InitializeShareGroupState(answer) = solo.call(Listener::Broker, 0, &request) else {
        panic!("unexpected answer")
    };
    ErrorCode(answer.results[0].partitions[0].error_code)
}

fn write(solo: &mut Solo, topic: Uuid) -> ErrorCode {
    use m::write_share_group_state_request::{PartitionData, StateBatch, WriteStateData};
    let batch = StateBatch::default().with_first_offset(6).with_last_offset(9).with_delivery_count(1);
    let partition = PartitionData::default().with_start_offset(-1).with_state_batches(vec![batch]);
    let topic = WriteStateData::default().with_topic_id(topic).with_partitions(vec![partition]);
    let request = m::WriteShareGroupStateRequest::default().with_group_id(group()).with_topics(vec![topic]);
    let answer = solo.call(Listener::Broker, 1, &RequestKind::WriteShareGroupState(request));
    let ResponseKind::WriteShareGroupState(answer) = answer else { panic!("unexpected answer") };
    ErrorCode(answer.results[0].partitions[0].error_code)
}

fn read(solo: &mut Solo, topic: Uuid) -> m::read_share_group_state_response::PartitionResult {
    use m::read_share_group_state_request::{PartitionData, ReadStateData};
    let partition = PartitionData::default().with_leader_epoch(1);
    let topic = ReadStateData::default().with_topic_id(topic).with_partitions(vec![partition]);
    let request = m::ReadShareGroupStateRequest::default().with_group_id(group()).with_topics(vec![topic]);
    let answer = solo.call(Listener::Broker, 0, &RequestKind::ReadShareGroupState(request));
    let ResponseKind::ReadShareGroupState(answer) = answer else { panic!("unexpected answer") };
    answer.results[0].partitions[0].clone()
}

#[test]
fn state_of_a_share_partition_survives_a_crash() {
    let mut solo = Solo::start(&SETTINGS);
    created(&mut solo, "orders");
    let topic = metadata(&mut solo, "orders", false).topics[0].topic_id;
    find_coordinator(&mut solo, topic);
    assert_eq!(write(&mut solo, topic), ErrorCode::INVALID_REQUEST, "it is not initialized");
    assert_eq!(initialize(&mut solo, topic), ErrorCode::NONE);
    assert_eq!(write(&mut solo, topic), ErrorCode::NONE);
    solo.restart();
    let mut state = read(&mut solo, topic);
    solo.run_until("the state is loaded again", |solo| {
        state = read(solo, topic);
        ErrorCode(state.error_code) != ErrorCode::COORDINATOR_LOAD_IN_PROGRESS
            && ErrorCode(state.error_code) != ErrorCode::NOT_COORDINATOR
    });
    assert_eq!((ErrorCode(state.error_code), state.start_offset), (ErrorCode::NONE, 5));
    let batches: Vec<_> = state.state_batches.iter().map(|b| (b.first_offset, b.last_offset)).collect();
    assert_eq!(batches, [(6, 9)]);
    assert_eq!(initialize(&mut solo, Uuid::from_u128(404)), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
}
