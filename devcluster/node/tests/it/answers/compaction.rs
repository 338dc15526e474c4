//! Tests of log compaction on a running node: its schedule, the remaining records, and the checkpoint.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use kr_node::Listener;
use kr_wire::batch::{BatchBuilder, Batches, Limit};
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartition, FetchRequest, FetchResponse, FetchTopic};
use kr_wire::ids::Offset;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use kr_wire::messages::{CreateTopicsRequest, TopicName};
use kr_wire::produce::{ProducePartition, ProduceRequest, ProduceResponse, ProduceTopic};
use kr_wire::topic_ref::TopicRef;

use crate::answers::solo::Solo;

pub const TOPIC: &str = "settings";

/// Starts a node whose cleaner checks every 100 ms, and whose segments are rolled after one second.
pub fn start(configs: &[(&str, &str)]) -> Solo {
    let mut solo = Solo::start(&[("log.cleaner.backoff.ms", "100"), ("log.roll.ms", "1000")]);
    let configs: BTreeMap<&str, &str> =
        [("cleanup.policy", "compact")].iter().chain(configs).copied().collect();
    let configs = configs.iter().map(|(name, value)| {
        CreatableTopicConfig::default()
            .with_name(StrBytes::from_string((*name).to_owned()))
            .with_value(Some(StrBytes::from_string((*value).to_owned())))
    });
    let topic = CreatableTopic::default()
        .with_name(TopicName(StrBytes::from_static_str(TOPIC)))
        .with_num_partitions(1)
        .with_replication_factor(1)
        .with_configs(configs.collect());
    let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(5000);
    let answer = solo.call(Listener::Broker, 7, &RequestKind::CreateTopics(request));
    let ResponseKind::CreateTopics(answer) = answer else { panic!("unexpected answer") };
    assert_eq!(answer.topics[0].error_code, 0, "{:?}", answer.topics[0].error_message);
    solo
}

/// Writes a record with the node's current time. Without a value, it is a tombstone.
pub fn write(solo: &mut Solo, key: &str, value: Option<&str>) {
    let mut batch = BatchBuilder::new(Offset(0));
    batch.push(solo.wall_ms(), Some(key.as_bytes()), value.map(str::as_bytes), &[]);
    let request = ProduceRequest {
        acks: -1,
        timeout_ms: 5000,
        topics: vec![ProduceTopic {
            topic: TopicRef::Name(StrBytes::from_static_str(TOPIC)),
            partitions: vec![ProducePartition { index: 0.into(), records: Some(batch.build()) }],
        }],
        transactional_id: None,
    };
    let bytes = solo.call_raw(Listener::Broker, 0, 9, |header| request.encode(header));
    let (_, length) = kr_wire::header::decode_response_header(0, 9, &bytes).expect("a header");
    let answer = ProduceResponse::decode(9, &bytes.slice(length..)).expect("an answer");
    assert_eq!(answer.topics[0].partitions[0].error, ErrorCode::NONE);
}

/// Returns offset, key and value of all records that a consumer receives.
pub fn read(solo: &mut Solo) -> Vec<(i64, String, Option<String>)> {
    let mut found = Vec::new();
    let mut from = Offset(0);
    loop {
        let records = fetch(solo, TOPIC, from);
        let before = from;
        for batch in Batches::new(&records).map(Result::unwrap) {
            from = batch.header.next_offset();
            let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
            let payload = batch.payload(Limit::default()).unwrap();
            let records = payload.records().map(Result::unwrap);
            found.extend(records.map(|r| (r.offset.0, text(r.key.unwrap()), r.value.map(text))));
        }
        if from == before {
            return found;
        }
    }
}

/// Fetches batches of the first partition of a topic.
pub fn fetch(solo: &mut Solo, topic: &'static str, from: Offset) -> Bytes {
    let partition = FetchPartition {
        index: 0.into(),
        current_leader_epoch: None,
        fetch_offset: from,
        last_fetched_epoch: None,
        log_start_offset: None,
        max_bytes: 1 << 20,
        replica_directory: None,
        high_watermark: None,
    };
    let topic = TopicRef::Name(StrBytes::from_static_str(topic));
    let topics = vec![FetchTopic { topic, partitions: vec![partition] }];
    let request = FetchRequest { max_wait_ms: 0, max_bytes: 1 << 20, topics, ..FetchRequest::default() };
    let bytes = solo.call_raw(Listener::Broker, 1, 11, |header| request.encode(header));
    let (_, length) = kr_wire::header::decode_response_header(1, 11, &bytes).expect("a header");
    let answer = FetchResponse::decode(11, &bytes.slice(length..)).expect("an answer");
    answer.topics[0].partitions[0].records.clone().unwrap_or_default()
}

fn entry(offset: i64, key: &str, value: Option<&str>) -> (i64, String, Option<String>) {
    (offset, key.to_owned(), value.map(str::to_owned))
}

#[test]
fn closed_segments_are_compacted_and_the_active_one_is_not() {
    let mut solo = start(&[("delete.retention.ms", "5000"), ("min.cleanable.dirty.ratio", "0.1")]);
    write(&mut solo, "a", Some("1"));
    write(&mut solo, "a", Some("2"));
    write(&mut solo, "b", Some("1"));
    write(&mut solo, "b", None);
    solo.run_for(Duration::from_secs(2));
    assert_eq!(read(&mut solo).len(), 4, "nothing is compacted before another record closes the segment");
    write(&mut solo, "c", Some("1"));
    write(&mut solo, "c", Some("2"));
    let compacted =
        [entry(1, "a", Some("2")), entry(3, "b", None), entry(4, "c", Some("1")), entry(5, "c", Some("2"))];
    solo.run_until("the log is compacted", |solo| read(solo) == compacted);
    solo.run_until("the cleaner's checkpoint is written", |solo| {
        solo.file("cleaner-offset-checkpoint") == "0\n1\nsettings 0 4\n"
    });
    // The tombstone is removed when `delete.retention.ms` has passed and there are new records to compact.
    solo.run_for(Duration::from_secs(6));
    write(&mut solo, "d", Some("1"));
    let compacted = [entry(1, "a", Some("2")), entry(5, "c", Some("2")), entry(6, "d", Some("1"))];
    solo.run_until("the tombstone is gone", |solo| read(solo) == compacted);
    solo.restart();
    solo.run_until("the broker is back", |solo| read(solo) == compacted);
}

#[test]
fn compaction_waits_for_the_dirty_ratio_or_the_maximum_lag() {
    let mut solo = start(&[("min.cleanable.dirty.ratio", "1.0")]);
    write(&mut solo, "a", Some("1"));
    write(&mut solo, "a", Some("2"));
    solo.run_for(Duration::from_secs(2));
    write(&mut solo, "b", Some("1"));
    solo.run_for(Duration::from_secs(10));
    assert_eq!(read(&mut solo).len(), 3, "the dirty ratio cannot exceed 1");

    let mut solo = start(&[("min.cleanable.dirty.ratio", "1.0"), ("max.compaction.lag.ms", "30000")]);
    write(&mut solo, "a", Some("1"));
    write(&mut solo, "a", Some("2"));
    solo.run_for(Duration::from_secs(2));
    write(&mut solo, "b", Some("1"));
    solo.run_for(Duration::from_secs(20));
    assert_eq!(read(&mut solo).len(), 3);
    solo.run_until("records older than 30 s are compacted", |solo| read(solo).len() == 2);
}

#[test]
fn disabled_cleaner_removes_no_records() {
    for (is_enabled, remaining) in [("true", 2), ("false", 3)] {
        let mut solo = Solo::start(&[
            ("log.cleaner.enable", is_enabled),
            ("log.cleanup.policy", "compact"),
            ("log.roll.ms", "1000"),
        ]);
        crate::answers::queries::created(&mut solo, TOPIC);
        write(&mut solo, "a", Some("1"));
        write(&mut solo, "a", Some("2"));
        solo.run_for(Duration::from_secs(2));
        write(&mut solo, "b", Some("1"));
        solo.run_for(Duration::from_secs(30));
        assert_eq!(read(&mut solo).len(), remaining, "log.cleaner.enable={is_enabled}");
    }
}
