//! Tests of complete transactions, in both versions of the transaction protocol.

use kr_node::Listener;
use kr_wire::batch::{Batch, BatchBuilder, Batches, Limit};
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartition, FetchRequest, FetchResponse, FetchTopic, IsolationLevel};
use kr_wire::header;
use kr_wire::ids::{Offset, ProducerId};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages as m;
use kr_wire::produce::{ProducePartition, ProduceRequest, ProduceResponse, ProduceTopic};
use kr_wire::topic_ref::TopicRef;

use crate::answers::queries::created;
use crate::answers::solo::Solo;

/// Versions of Produce and EndTxn for transaction protocol version 1 and version 2.
const OLD: (i16, i16) = (11, 4);
const NEW: (i16, i16) = (12, 5);

const GROUP: &str = "billing";

fn name(text: &'static str) -> StrBytes {
    StrBytes::from_static_str(text)
}

fn transactional_id() -> m::TransactionalId {
    m::TransactionalId(name("payments"))
}

/// Starts a node with a topic, a transaction coordinator and a group coordinator.
fn prepared() -> Solo {
    prepared_with(&[])
}

fn prepared_with(settings: &[(&str, &str)]) -> Solo {
    let of_one_broker = [
        ("offsets.topic.replication.factor", "1"),
        ("transaction.state.log.replication.factor", "1"),
        ("transaction.state.log.min.isr", "1"),
    ];
    let mut solo = Solo::start(&[&of_one_broker, settings].concat());
    created(&mut solo, "orders");
    for (key_type, key) in [(0, GROUP), (1, "payments")] {
        solo.run_until("the coordinator is available", |solo| {
            let request = m::FindCoordinatorRequest::default()
                .with_key_type(key_type)
                .with_coordinator_keys(vec![name(key)]);
            let answer = solo.call(Listener::Broker, 4, &RequestKind::FindCoordinator(request));
            let ResponseKind::FindCoordinator(answer) = answer else { panic!("unexpected answer") };
            answer.coordinators[0].error_code == 0
        });
    }
    solo
}

/// Transactional producer with the state that a client library has.
struct Producer {
    id: ProducerId,
    epoch: i16,
    sequence: i32,
    versions: (i16, i16),
}

impl Producer {
    fn init(solo: &mut Solo, versions: (i16, i16)) -> Self {
        let request = m::InitProducerIdRequest::default()
            .with_transactional_id(Some(transactional_id()))
            .with_transaction_timeout_ms(60_000);
        let mut found = None;
        solo.run_until("the producer is initialized", |solo| {
            let answer = solo.call(Listener::Broker, 4, &RequestKind::InitProducerId(request.clone()));
            let ResponseKind::InitProducerId(answer) = answer else { panic!("unexpected answer") };
            found = (answer.error_code == 0).then_some(answer);
            found.is_some()
        });
        let answer = found.expect("initialized");
        Self { id: ProducerId(answer.producer_id.0), epoch: answer.producer_epoch, sequence: 0, versions }
    }

    fn add_partition(&self, solo: &mut Solo) -> ErrorCode {
        use m::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
        let topic = AddPartitionsToTxnTopic::default()
            .with_name(m::TopicName(name("orders")))
            .with_partitions(vec![0]);
        let request = m::AddPartitionsToTxnRequest::default()
            .with_v3_and_below_transactional_id(transactional_id())
            .with_v3_and_below_producer_id(self.id.0.into())
            .with_v3_and_below_producer_epoch(self.epoch)
            .with_v3_and_below_topics(vec![topic]);
        let answer = solo.call(Listener::Broker, 3, &RequestKind::AddPartitionsToTxn(request));
        let ResponseKind::AddPartitionsToTxn(answer) = answer else { panic!("unexpected answer") };
        let topic = &answer.results_by_topic_v3_and_below[0];
        ErrorCode(topic.results_by_partition[0].partition_error_code)
    }

    fn write(&mut self, solo: &mut Solo, value: &str) -> ErrorCode {
        let mut batch =
            BatchBuilder::new(Offset(0)).producer(self.id, self.epoch, Some(self.sequence)).transactional();
        batch.push(1_700_000_000_000, None, Some(value.as_bytes()), &[]);
        self.send(solo, batch.build().to_vec())
    }

    /// Sends a batch without records, whose last offset delta is -1.
    fn write_nothing(&mut self, solo: &mut Solo) -> ErrorCode {
        let mut batch =
            BatchBuilder::new(Offset(0)).producer(self.id, self.epoch, Some(self.sequence)).transactional();
        batch.push(1_700_000_000_000, None, None, &[]);
        let mut bytes = batch.build()[..61].to_vec();
        for (at, value) in [(8, 49_i32), (23, -1), (57, 0)] {
            bytes[at..at + 4].copy_from_slice(&value.to_be_bytes());
        }
        self.send(solo, bytes)
    }

    fn send(&mut self, solo: &mut Solo, batch: Vec<u8>) -> ErrorCode {
        let partition = ProducePartition { index: 0.into(), records: Some(batch.into()) };
        let request = ProduceRequest {
            acks: -1,
            timeout_ms: 5000,
            topics: vec![ProduceTopic { topic: TopicRef::Name(name("orders")), partitions: vec![partition] }],
            transactional_id: Some(name("payments")),
        };
        let version = self.versions.0;
        let bytes = solo.call_raw(Listener::Broker, 0, version, |header| request.encode(header));
        let (_, length) = header::decode_response_header(0, version, &bytes).expect("a header");
        let answer = ProduceResponse::decode(version, &bytes.slice(length..)).expect("an answer");
        let code = answer.topics[0].partitions[0].error;
        self.sequence += i32::from(code.is_ok());
        code
    }

    fn commit_offset(&self, solo: &mut Solo, version: i16, offset: i64) -> ErrorCode {
        use m::txn_offset_commit_request::{TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic};
        let partition = TxnOffsetCommitRequestPartition::default().with_committed_offset(offset);
        let topic = TxnOffsetCommitRequestTopic::default()
            .with_name(m::TopicName(name("orders")))
            .with_partitions(vec![partition]);
        let request = m::TxnOffsetCommitRequest::default()
            .with_transactional_id(transactional_id())
            .with_group_id(m::GroupId(name(GROUP)))
            .with_producer_id(self.id.0.into())
            .with_producer_epoch(self.epoch)
            .with_topics(vec![topic]);
        let answer = solo.call(Listener::Broker, version, &RequestKind::TxnOffsetCommit(request));
        let ResponseKind::TxnOffsetCommit(answer) = answer else { panic!("unexpected answer") };
        ErrorCode(answer.topics[0].partitions[0].error_code)
    }

    fn end(&mut self, solo: &mut Solo, commit: bool) -> ErrorCode {
        let request = m::EndTxnRequest::default()
            .with_transactional_id(transactional_id())
            .with_producer_id(self.id.0.into())
            .with_producer_epoch(self.epoch)
            .with_committed(commit);
        let version = self.versions.1;
        let answer = solo.call(Listener::Broker, version, &RequestKind::EndTxn(request));
        let ResponseKind::EndTxn(answer) = answer else { panic!("unexpected answer") };
        if answer.error_code == 0 && version >= NEW.1 {
            assert_eq!((answer.producer_id.0, answer.producer_epoch), (self.id.0, self.epoch + 1));
            self.epoch = answer.producer_epoch;
            self.sequence = 0;
        }
        ErrorCode(answer.error_code)
    }
}

/// Returns the values that a `read_committed` consumer receives, and the last stable offset.
fn read_committed(solo: &mut Solo) -> (Vec<String>, i64) {
    let partition = FetchPartition {
        index: 0.into(),
        current_leader_epoch: None,
        fetch_offset: Offset(0),
        last_fetched_epoch: None,
        log_start_offset: None,
        max_bytes: 1 << 20,
        replica_directory: None,
        high_watermark: None,
    };
    let request = FetchRequest {
        max_bytes: 1 << 20,
        isolation_level: IsolationLevel::ReadCommitted,
        topics: vec![FetchTopic { topic: TopicRef::Name(name("orders")), partitions: vec![partition] }],
        ..FetchRequest::default()
    };
    let bytes = solo.call_raw(Listener::Broker, 1, 11, |header| request.encode(header));
    let (_, length) = header::decode_response_header(1, 11, &bytes).expect("a header");
    let answer: FetchResponse = FetchResponse::decode(11, &bytes.slice(length..)).expect("an answer");
    let partition = &answer.topics[0].partitions[0];
    let mut aborted = partition.aborted_transactions.clone().unwrap_or_default();
    let (mut skipping, mut values) = (Vec::new(), Vec::new());
    for batch in Batches::new(partition.records.as_deref().unwrap_or_default()) {
        let batch: Batch<'_> = batch.expect("a batch");
        let id = batch.header.producer_id.expect("a producer");
        aborted.retain(|transaction| {
            let begins =
                transaction.producer_id == id && transaction.first_offset <= batch.header.base_offset;
            skipping.extend(begins.then_some(id));
            !begins
        });
        if batch.header.attributes.is_control() {
            skipping.retain(|skipped| *skipped != id);
        } else if !skipping.contains(&id) {
            let payload = batch.payload(Limit::default()).expect("records");
            let text = |value: &[u8]| String::from_utf8_lossy(value).into_owned();
            values.extend(payload.records().map(|r| text(r.expect("a record").value.expect("a value"))));
        }
    }
    (values, partition.last_stable_offset.expect("it has one").0)
}

fn group_offset(solo: &mut Solo) -> i64 {
    use m::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
    let topic = OffsetFetchRequestTopics::default()
        .with_name(m::TopicName(name("orders")))
        .with_partition_indexes(vec![0]);
    let group = OffsetFetchRequestGroup::default()
        .with_group_id(m::GroupId(name(GROUP)))
        .with_topics(Some(vec![topic]));
    let request = m::OffsetFetchRequest::default().with_groups(vec![group]).with_require_stable(true);
    let answer = solo.call(Listener::Broker, 8, &RequestKind::OffsetFetch(request));
    let ResponseKind::OffsetFetch(answer) = answer else { panic!("unexpected answer") };
    answer.groups[0].topics[0].partitions[0].committed_offset
}

#[test]
fn committed_records_and_offsets_become_visible_and_aborted_ones_do_not() {
    for versions in [OLD, NEW] {
        let mut solo = prepared();
        let mut producer = Producer::init(&mut solo, versions);
        for (value, commit) in [("first", true), ("second", false), ("third", true)] {
            if versions == OLD {
                solo.run_until("the last transaction is complete", |solo| {
                    producer.add_partition(solo) == ErrorCode::NONE
                });
            }
            assert_eq!(producer.write(&mut solo, value), ErrorCode::NONE, "{value}");
            let (seen, stable) = read_committed(&mut solo);
            assert!(!seen.contains(&value.to_owned()) && stable % 2 == 0, "{seen:?} below {stable}");
            assert_eq!(producer.end(&mut solo, commit), ErrorCode::NONE);
        }
        solo.run_until("all markers are written", |solo| read_committed(solo).1 == 6);
        assert_eq!(read_committed(&mut solo).0, ["first", "third"], "{versions:?}");
        assert_eq!(producer.commit_offset(&mut solo, 5, 42), ErrorCode::NONE);
        assert_eq!(group_offset(&mut solo), -1);
        producer.versions = NEW;
        assert_eq!(producer.end(&mut solo, true), ErrorCode::NONE);
        solo.run_until("the offset is committed", |solo| group_offset(solo) == 42);
    }
}

#[test]
fn write_to_a_partition_outside_the_transaction_is_rejected() {
    let mut solo = prepared();
    let mut producer = Producer::init(&mut solo, OLD);
    assert_eq!(producer.write(&mut solo, "lost"), ErrorCode::TRANSACTION_ABORTABLE);
    producer.versions.0 = 9;
    assert_eq!(producer.write(&mut solo, "lost"), ErrorCode::INVALID_TXN_STATE);
    assert_eq!(producer.write_nothing(&mut solo), ErrorCode::INVALID_TXN_STATE);
    assert_eq!(producer.commit_offset(&mut solo, 3, 1), ErrorCode::INVALID_TXN_STATE);
    assert_eq!(producer.add_partition(&mut solo), ErrorCode::NONE);
    assert_eq!(producer.write_nothing(&mut solo), ErrorCode::INVALID_RECORD);
    assert_eq!(read_committed(&mut solo), (Vec::new(), 0));
}

#[test]
fn unverified_write_hangs_until_an_administrator_aborts_it() {
    use m::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
    let mut solo = prepared_with(&[("transaction.partition.verification.enable", "false")]);
    let mut producer = Producer::init(&mut solo, OLD);
    assert_eq!(producer.write(&mut solo, "lost"), ErrorCode::NONE);
    assert_eq!(producer.end(&mut solo, true), ErrorCode::INVALID_TXN_STATE);
    (0..2).for_each(|_| solo.run_for(std::time::Duration::from_secs(50)));
    assert_eq!(read_committed(&mut solo), (Vec::new(), 0));
    for (id, epoch, expected) in [
        (producer.id.0 + 1, -1, ErrorCode::UNKNOWN_SERVER_ERROR),
        (producer.id.0 + 1, -2, ErrorCode::INVALID_PRODUCER_EPOCH),
        (producer.id.0, producer.epoch, ErrorCode::NONE),
    ] {
        let topic = WritableTxnMarkerTopic::default().with_name(m::TopicName(name("orders")));
        let marker = WritableTxnMarker::default()
            .with_producer_id(id.into())
            .with_producer_epoch(epoch)
            .with_coordinator_epoch(-1)
            .with_topics(vec![topic.with_partition_indexes(vec![0])]);
        let request = m::WriteTxnMarkersRequest::default().with_markers(vec![marker]);
        let answer = solo.call(Listener::Broker, 1, &RequestKind::WriteTxnMarkers(request));
        let ResponseKind::WriteTxnMarkers(answer) = answer else { panic!("unexpected answer") };
        assert_eq!(ErrorCode(answer.markers[0].topics[0].partitions[0].error_code), expected);
    }
    assert_eq!(read_committed(&mut solo), (Vec::new(), 2));
}

#[test]
fn producer_that_was_replaced_can_neither_write_nor_commit() {
    for versions in [OLD, NEW] {
        let mut solo = prepared();
        let mut old = Producer::init(&mut solo, versions);
        if versions == OLD {
            assert_eq!(old.add_partition(&mut solo), ErrorCode::NONE);
        }
        assert_eq!(old.write(&mut solo, "lost"), ErrorCode::NONE);
        let mut new = Producer::init(&mut solo, NEW);
        assert_eq!(old.write(&mut solo, "late"), ErrorCode::INVALID_PRODUCER_EPOCH);
        assert_eq!(old.end(&mut solo, true), ErrorCode::PRODUCER_FENCED);
        assert_eq!(new.write(&mut solo, "kept"), ErrorCode::NONE);
        assert_eq!(new.end(&mut solo, true), ErrorCode::NONE);
        solo.run_until("all markers are written", |solo| read_committed(solo).1 == 4);
        assert_eq!(read_committed(&mut solo).0, ["kept"]);
    }
}

#[test]
fn transaction_is_finished_after_a_restart() {
    let mut solo = prepared();
    let mut producer = Producer::init(&mut solo, NEW);
    assert_eq!(producer.write(&mut solo, "kept"), ErrorCode::NONE);
    assert_eq!(producer.end(&mut solo, true), ErrorCode::NONE);
    solo.restart();
    solo.run_until("the node serves again", |solo| producer.write(solo, "next") == ErrorCode::NONE);
    assert_eq!(read_committed(&mut solo), (vec!["kept".to_owned()], 2));
    assert_eq!(producer.end(&mut solo, false), ErrorCode::NONE);
    solo.run_until("all markers are written", |solo| read_committed(solo).1 == 4);
}

#[test]
fn transaction_that_takes_too_long_is_aborted() {
    let mut solo = prepared();
    let mut producer = Producer::init(&mut solo, NEW);
    assert_eq!(producer.write(&mut solo, "lost"), ErrorCode::NONE);
    solo.run_for(std::time::Duration::from_secs(50));
    assert_eq!(read_committed(&mut solo).1, 0);
    solo.run_for(std::time::Duration::from_secs(15));
    assert_eq!(read_committed(&mut solo), (Vec::new(), 2));
    assert_eq!(producer.write(&mut solo, "late"), ErrorCode::INVALID_PRODUCER_EPOCH);
}

/// Returns requests of an API for existing and unknown items, for the test of all versions.
pub fn requests(key: m::ApiKey, version: i16) -> Option<RequestKind> {
    use m::add_partitions_to_txn_request::{AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction};
    let topic = |text| {
        AddPartitionsToTxnTopic::default().with_name(m::TopicName(name(text))).with_partitions(vec![0, 9])
    };
    Some(match key {
        m::ApiKey::AddPartitionsToTxn if version >= 4 => {
            let of = |topics| {
                AddPartitionsToTxnTransaction::default()
                    .with_transactional_id(transactional_id())
                    .with_topics(topics)
            };
            let transactions =
                vec![of(vec![topic("orders")]), of(vec![topic("missing")]).with_verify_only(true)];
            let request = m::AddPartitionsToTxnRequest::default().with_transactions(transactions);
            RequestKind::AddPartitionsToTxn(request)
        }
        m::ApiKey::AddPartitionsToTxn => {
            let request = m::AddPartitionsToTxnRequest::default()
                .with_v3_and_below_transactional_id(transactional_id())
                .with_v3_and_below_topics(vec![topic("orders"), topic("missing")]);
            RequestKind::AddPartitionsToTxn(request)
        }
        m::ApiKey::AddOffsetsToTxn => {
            let request = m::AddOffsetsToTxnRequest::default().with_transactional_id(transactional_id());
            RequestKind::AddOffsetsToTxn(request.with_group_id(m::GroupId(name(GROUP))))
        }
        m::ApiKey::EndTxn => {
            RequestKind::EndTxn(m::EndTxnRequest::default().with_transactional_id(transactional_id()))
        }
        m::ApiKey::WriteTxnMarkers => {
            use m::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
            let topic = |text| {
                let topic = WritableTxnMarkerTopic::default().with_name(m::TopicName(name(text)));
                topic.with_partition_indexes(vec![0])
            };
            let marker = WritableTxnMarker::default().with_topics(vec![topic("orders"), topic("missing")]);
            RequestKind::WriteTxnMarkers(m::WriteTxnMarkersRequest::default().with_markers(vec![marker]))
        }
        m::ApiKey::TxnOffsetCommit => {
            use m::txn_offset_commit_request::{
                TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
            };
            let topic = TxnOffsetCommitRequestTopic::default()
                .with_partitions(vec![TxnOffsetCommitRequestPartition::default()]);
            let topic = match version >= 6 {
                true => topic,
                false => topic.with_name(m::TopicName(name("missing"))),
            };
            let request = m::TxnOffsetCommitRequest::default().with_transactional_id(transactional_id());
            RequestKind::TxnOffsetCommit(
                request.with_group_id(m::GroupId(name(GROUP))).with_topics(vec![topic]),
            )
        }
        _ => return None,
    })
}
