//! Records of a share group: acquired, acknowledged, released, and still accepted after a restart.

use std::time::Duration;

use kr_node::Listener;
use kr_wire::batch::Batches;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{Uuid, uuid_text};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages as m;
use kr_wire::messages::initialize_share_group_state_request as initialize;
use kr_wire::messages::share_acknowledge_request as acknowledge;
use kr_wire::messages::share_fetch_request as fetch;

use crate::answers::queries::{created, metadata, produce};
use crate::answers::solo::Solo;

const ACCEPT: i8 = 1;
pub const RELEASE: i8 = 2;

/// First offset, last offset and delivery count of acquired records.
type Acquired = Vec<(i64, i64, i16)>;

/// A member of the group `workers` with a share session.
pub struct Member {
    id: &'static str,
    pub epoch: i32,
    topic: Uuid,
}

/// Starts a node with topic `orders` and a share group that reads it from the beginning.
fn prepared() -> (Solo, Uuid) {
    prepared_with(&[])
}

/// Like [`prepared`], with other broker properties.
pub fn prepared_with(properties: &[(&str, &str)]) -> (Solo, Uuid) {
    let (mut solo, topic) = without_state(properties);
    solo.run_until("the state is initialized", |solo| is_initialized(solo, topic, 1));
    (solo, topic)
}

/// Like [`prepared_with`], but the share coordinator has no state for the group.
fn without_state(properties: &[(&str, &str)]) -> (Solo, Uuid) {
    let own = [
        ("share.coordinator.state.topic.replication.factor", "1"),
        ("share.coordinator.state.topic.min.isr", "1"),
        ("group.share.record.lock.duration.ms", "15000"),
    ];
    let mut solo = Solo::start(&[&own, properties].concat());
    created(&mut solo, "orders");
    let topic = metadata(&mut solo, "orders", false).topics[0].topic_id;
    set_group_config(&mut solo, "share.auto.offset.reset", "earliest");
    (solo, topic)
}

/// Changes a config of the group.
pub fn set_group_config(solo: &mut Solo, key: &'static str, value: &'static str) {
    let config = m::incremental_alter_configs_request::AlterableConfig::default()
        .with_name(StrBytes::from_static_str(key))
        .with_value(Some(StrBytes::from_static_str(value)));
    let group = m::incremental_alter_configs_request::AlterConfigsResource::default()
        .with_resource_type(32)
        .with_resource_name(StrBytes::from_static_str("workers"))
        .with_configs(vec![config]);
    let alter = m::IncrementalAlterConfigsRequest::default().with_resources(vec![group]);
    let answer = solo.call(Listener::Broker, 1, &RequestKind::IncrementalAlterConfigs(alter));
    let ResponseKind::IncrementalAlterConfigs(answer) = answer else { panic!("unexpected answer") };
    assert_eq!(answer.responses[0].error_code, 0, "{key}");
}

/// Initializes the state, as the group coordinator does when a member subscribes to the topic.
pub fn is_initialized(solo: &mut Solo, topic: Uuid, partitions: i32) -> bool {
    let key = StrBytes::from_string(format!("workers:{}:0", uuid_text(topic)));
    let coordinator = m::FindCoordinatorRequest::default().with_key_type(2).with_coordinator_keys(vec![key]);
    solo.call(Listener::Broker, 6, &RequestKind::FindCoordinator(coordinator));
    let partition = |index| initialize::PartitionData::default().with_partition(index).with_start_offset(-1);
    let state = initialize::InitializeStateData::default()
        .with_topic_id(topic)
        .with_partitions((0..partitions).map(partition).collect());
    let request = m::InitializeShareGroupStateRequest::default()
        .with_group_id(StrBytes::from_static_str("workers"))
        .with_topics(vec![state]);
    let answer = solo.call(Listener::Broker, 0, &RequestKind::InitializeShareGroupState(request));
    let ResponseKind::InitializeShareGroupState(answer) = answer else { panic!("unexpected answer") };
    answer.results[0].partitions.iter().all(|partition| partition.error_code == 0)
}

impl Member {
    pub fn new(id: &'static str, topic: Uuid) -> Self {
        Self { id, epoch: 0, topic }
    }

    /// Sends a fetch that also acknowledges a range of offsets.
    fn fetch(&mut self, solo: &mut Solo, what: Option<(i64, i64, i8)>) -> m::ShareFetchResponse {
        let batches = what.into_iter().map(|(first, last, what)| {
            fetch::AcknowledgementBatch::default()
                .with_first_offset(first)
                .with_last_offset(last)
                .with_acknowledge_types(vec![what])
        });
        let partition = fetch::FetchPartition::default().with_acknowledgement_batches(batches.collect());
        let topic = fetch::FetchTopic::default().with_topic_id(self.topic).with_partitions(vec![partition]);
        let request = m::ShareFetchRequest::default()
            .with_group_id(Some(m::GroupId(StrBytes::from_static_str("workers"))))
            .with_member_id(Some(StrBytes::from_static_str(self.id)))
            .with_share_session_epoch(self.epoch)
            .with_max_wait_ms(500)
            .with_min_bytes(1)
            .with_max_records(500)
            .with_batch_size(500)
            .with_topics(vec![topic]);
        let answer = solo.call(Listener::Broker, 2, &RequestKind::ShareFetch(request));
        let ResponseKind::ShareFetch(answer) = answer else { panic!("unexpected answer") };
        self.epoch += i32::from(answer.error_code == 0);
        answer
    }

    /// Fetches until there are records.
    pub fn acquire(&mut self, solo: &mut Solo) -> Acquired {
        for _ in 0..20 {
            let answer = self.fetch(solo, None);
            let mut partitions = answer.responses.iter().flat_map(|topic| &topic.partitions);
            // A broker that has just started leads nothing yet.
            if partitions.any(|partition| partition.error_code == ErrorCode::NOT_LEADER_OR_FOLLOWER.0) {
                solo.run_for(Duration::from_millis(100));
                continue;
            }
            let acquired = acquired(&answer);
            if !acquired.is_empty() {
                return acquired;
            }
        }
        panic!("no records for {}", self.id);
    }

    pub fn acknowledge(&mut self, solo: &mut Solo, epoch: i32, what: (i64, i64, i8)) -> (i16, Vec<i16>) {
        let batch = acknowledge::AcknowledgementBatch::default()
            .with_first_offset(what.0)
            .with_last_offset(what.1)
            .with_acknowledge_types(vec![what.2]);
        let partition =
            acknowledge::AcknowledgePartition::default().with_acknowledgement_batches(vec![batch]);
        let topic = acknowledge::AcknowledgeTopic::default()
            .with_topic_id(self.topic)
            .with_partitions(vec![partition]);
        let request = m::ShareAcknowledgeRequest::default()
            .with_group_id(Some(m::GroupId(StrBytes::from_static_str("workers"))))
            .with_member_id(Some(StrBytes::from_static_str(self.id)))
            .with_share_session_epoch(epoch)
            .with_topics(vec![topic]);
        let answer = solo.call(Listener::Broker, 2, &RequestKind::ShareAcknowledge(request));
        let ResponseKind::ShareAcknowledge(answer) = answer else { panic!("unexpected answer") };
        self.epoch = if epoch > 0 { epoch + 1 } else { 0 };
        let partitions = answer.responses.iter().flat_map(|topic| &topic.partitions);
        (answer.error_code, partitions.map(|partition| partition.error_code).collect())
    }
}

fn acquired(answer: &m::ShareFetchResponse) -> Acquired {
    assert_eq!(answer.error_code, 0);
    let partitions = answer.responses.iter().flat_map(|topic| &topic.partitions);
    let ranges = partitions.flat_map(|partition| {
        assert_eq!((partition.error_code, partition.acknowledge_error_code), (0, 0));
        let records = partition.records.clone().unwrap_or_default();
        let batches = Batches::new(&records).map(|batch| batch.expect("a sound batch").header);
        let last = batches.last().map(|header| header.last_offset().0);
        assert!(partition.acquired_records.iter().all(|range| Some(range.last_offset) <= last));
        &partition.acquired_records
    });
    ranges.map(|range| (range.first_offset, range.last_offset, range.delivery_count)).collect()
}

#[test]
fn accepted_records_are_never_delivered_again() {
    let (mut solo, topic) = prepared();
    produce(&mut solo, "orders", &[1, 2, 3, 4]);
    let mut one = Member::new("one", topic);
    assert_eq!(one.acquire(&mut solo), [(0, 3, 1)]);
    let mut two = Member::new("two", topic);
    assert_eq!(acquired(&two.fetch(&mut solo, None)), [], "one has locked them");
    produce(&mut solo, "orders", &[5]);
    assert_eq!(acquired(&one.fetch(&mut solo, Some((0, 1, ACCEPT)))), [(4, 4, 1)]);
    assert_eq!(one.acknowledge(&mut solo, one.epoch, (2, 2, RELEASE)), (0, vec![0]));
    assert_eq!(two.acquire(&mut solo), [(2, 2, 2)]);

    // A restart of the leader releases the locks, but accepted records stay accepted.
    solo.restart();
    let mut three = Member::new("three", topic);
    assert_eq!(three.acquire(&mut solo), [(2, 2, 2), (3, 4, 1)]);
}

#[test]
fn fetch_waits_while_the_group_has_no_state() {
    let (mut solo, topic) = without_state(&[]);
    produce(&mut solo, "orders", &[1, 2]);
    let mut one = Member::new("one", topic);
    // The first fetches create the topic of the share coordinators.
    for _ in 0..10 {
        assert_eq!(acquired(&one.fetch(&mut solo, None)), []);
    }
    solo.run_until("the state is initialized", |solo| is_initialized(solo, topic, 1));
    assert_eq!(one.acquire(&mut solo), [(0, 1, 1)]);
}

#[test]
fn records_are_released_when_the_session_closes_or_their_locks_expire() {
    let (mut solo, topic) = prepared();
    produce(&mut solo, "orders", &[1, 2, 3]);
    let (mut one, mut two) = (Member::new("one", topic), Member::new("two", topic));
    assert_eq!(one.acquire(&mut solo), [(0, 2, 1)]);
    two.fetch(&mut solo, None);
    assert_eq!(one.acknowledge(&mut solo, -1, (0, 0, ACCEPT)), (0, vec![0]));
    assert_eq!(two.acquire(&mut solo), [(1, 2, 2)]);
    solo.run_for(Duration::from_secs(15));
    assert_eq!(one.acquire(&mut solo), [(1, 2, 3)]);
    let late = two.fetch(&mut solo, Some((1, 2, ACCEPT)));
    let code = late.responses[0].partitions[0].acknowledge_error_code;
    assert_eq!(ErrorCode(code), ErrorCode::INVALID_RECORD_STATE);
}

#[test]
fn requests_outside_a_session_are_rejected() {
    let (mut solo, topic) = prepared();
    let mut one = Member::new("one", topic);
    let not_found = ErrorCode::SHARE_SESSION_NOT_FOUND.0;
    assert_eq!(one.acknowledge(&mut solo, 1, (0, 0, ACCEPT)), (not_found, vec![]));
    one.epoch = 0;
    one.fetch(&mut solo, None);
    one.epoch = 5;
    assert_eq!(one.fetch(&mut solo, None).error_code, ErrorCode::INVALID_SHARE_SESSION_EPOCH.0);
    one.epoch = 1;
    one.topic = Uuid::from_u128(99);
    let unknown = one.fetch(&mut solo, None);
    assert_eq!(unknown.responses[0].partitions[0].error_code, ErrorCode::UNKNOWN_TOPIC_ID.0);
}

#[test]
fn partition_without_acknowledgements_has_no_result() {
    let (mut solo, topic) = prepared();
    let mut member = Member::new("a", topic);
    member.fetch(&mut solo, None);
    let partitions = vec![acknowledge::AcknowledgePartition::default()];
    let request = m::ShareAcknowledgeRequest::default()
        .with_group_id(Some(m::GroupId(StrBytes::from_static_str("workers"))))
        .with_member_id(Some(StrBytes::from_static_str("a")))
        .with_share_session_epoch(1)
        .with_topics(vec![
            acknowledge::AcknowledgeTopic::default().with_topic_id(topic).with_partitions(partitions),
        ]);
    let answer = solo.call(Listener::Broker, 1, &RequestKind::ShareAcknowledge(request));
    let ResponseKind::ShareAcknowledge(answer) = answer else { panic!("unexpected answer") };
    assert_eq!((answer.error_code, answer.responses.len()), (0, 0));
}
