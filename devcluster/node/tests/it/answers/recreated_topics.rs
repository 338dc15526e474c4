//! Tests that a topic inherits nothing from a deleted one with the same name, and that deletions are durable and logged.

use std::path::Path;
use std::time::Duration;

use kr_log::Disk;
use kr_node::{Event, Listener};
use kr_wire::batch::BatchBuilder;
use kr_wire::ids::Offset;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::create_topics_request::CreatableTopic;
use kr_wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use kr_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kr_wire::messages::{
    CreateTopicsRequest, DeleteRecordsRequest, DeleteTopicsRequest, ProduceRequest, TopicName,
};

use super::solo::Solo;

const LOG_STARTS: &str = "/data/1/log-start-offset-checkpoint";
const SECOND: Duration = Duration::from_secs(1);

fn name(topic: &str) -> TopicName {
    TopicName(StrBytes::from_string(topic.to_owned()))
}

fn create(solo: &mut Solo, topic: &str, partitions: i32) {
    let topic = CreatableTopic::default()
        .with_name(name(topic))
        .with_num_partitions(partitions)
        .with_replication_factor(1);
    let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(5000);
    solo.call(Listener::Broker, 7, &RequestKind::CreateTopics(request));
}

pub fn delete_request(topic: &str) -> RequestKind {
    RequestKind::DeleteTopics(
        DeleteTopicsRequest::default().with_topic_names(vec![name(topic)]).with_timeout_ms(5000),
    )
}

fn recreate(solo: &mut Solo, topic: &str) {
    solo.call(Listener::Broker, 5, &delete_request(topic));
    create(solo, topic, 1);
}

/// Returns a request with one record from 1970.
fn write_request(topic: &str) -> RequestKind {
    let mut batch = BatchBuilder::new(Offset::ZERO);
    batch.push(1, None, Some(b"v"), &[]);
    let partition = PartitionProduceData::default().with_records(Some(batch.build()));
    let topic = TopicProduceData::default().with_name(name(topic)).with_partition_data(vec![partition]);
    RequestKind::Produce(
        ProduceRequest::default().with_transactional_id(None).with_acks(1).with_topic_data(vec![topic]),
    )
}

fn write(solo: &mut Solo, topic: &str, records: usize) {
    for _ in 0..records {
        let ResponseKind::Produce(response) = solo.call(Listener::Broker, 9, &write_request(topic)) else {
            panic!("another answer")
        };
        assert_eq!(response.responses[0].partition_responses[0].error_code, 0);
    }
}

pub fn trim_request(topic: &str, offset: i64) -> RequestKind {
    let partitions = vec![DeleteRecordsPartition::default().with_offset(offset)];
    let topic = DeleteRecordsTopic::default().with_name(name(topic)).with_partitions(partitions);
    RequestKind::DeleteRecords(
        DeleteRecordsRequest::default().with_topics(vec![topic]).with_timeout_ms(30_000),
    )
}

fn with_records(topic: &str, records: usize) -> Solo {
    let mut solo = Solo::start(&[("log.retention.ms", "-1")]);
    create(&mut solo, topic, 1);
    write(&mut solo, topic, records);
    solo
}

/// Kills and starts the node. Returns the start and end offsets of the logs that have or had records.
fn offsets_after_crash(solo: &mut Solo) -> Vec<(i64, i64)> {
    solo.restart();
    solo.run_until("the broker is unfenced", Solo::is_unfenced);
    solo.run_for(SECOND);
    let node = solo.node().inspect();
    let offsets =
        node.replicas().map(|replica| (replica.log().start_offset().0, replica.log().end_offset().0));
    offsets.filter(|(_, end)| *end > 0).collect()
}

#[test]
fn recreated_topic_survives_the_replay_of_its_predecessor() {
    for topic in ["orders".to_owned(), "o".repeat(249)] {
        let mut solo = with_records(&topic, 5);
        // The creation and the deletion are replayed in different turns.
        create(&mut solo, "filler", 4000);
        recreate(&mut solo, &topic);
        write(&mut solo, &topic, 3);

        assert_eq!(offsets_after_crash(&mut solo), [(0, 3)]);
    }
}

#[test]
fn recreated_topic_does_not_inherit_a_start_offset() {
    let mut solo = with_records("orders", 5);
    solo.call(Listener::Broker, 2, &trim_request("orders", 4));
    solo.handle(Event::Checkpoint);

    recreate(&mut solo, "orders");
    write(&mut solo, "orders", 7);
    assert_eq!(offsets_after_crash(&mut solo), [(0, 7)]);
}

#[test]
fn recreated_topic_keeps_its_own_start_offset() {
    let mut solo = with_records("orders", 5);
    recreate(&mut solo, "orders");
    write(&mut solo, "orders", 7);
    solo.call(Listener::Broker, 2, &trim_request("orders", 2));

    assert_eq!(offsets_after_crash(&mut solo), [(2, 7)]);
}

#[test]
fn start_offset_that_an_older_release_left_with_a_deleted_log_is_dropped() {
    let mut solo = with_records("orders", 7);
    solo.disk().create_dir(Path::new("/data/1/orders-0.0f8fad5bd9cb469fa16570867728950e-delete")).unwrap();
    solo.disk().replace(Path::new(LOG_STARTS), b"0\n1\norders 0 4\n").unwrap();

    assert_eq!(offsets_after_crash(&mut solo), [(0, 7)]);
    assert_eq!(offsets_after_crash(&mut solo), [(0, 7)]);
}

#[test]
fn start_offsets_beyond_a_log_or_without_one_never_apply_to_later_records() {
    let mut solo = with_records("orders", 3);
    solo.disk().replace(Path::new(LOG_STARTS), b"0\n2\norders 0 4\nlater 0 4\n").unwrap();
    assert_eq!(offsets_after_crash(&mut solo), [(0, 3)]);

    solo.hold_background_work();
    write(&mut solo, "orders", 3);
    create(&mut solo, "later", 1);
    write(&mut solo, "later", 6);
    assert_eq!(offsets_after_crash(&mut solo), [(0, 6), (0, 6)]);
}

#[test]
fn trim_is_answered_after_its_checkpoint_is_written() {
    let mut solo = with_records("orders", 5);
    solo.hold_background_work();
    assert!(!solo.is_answered_within(SECOND, 2, &trim_request("orders", 4)));

    solo.release_background_work();
    assert_eq!(solo.take_correlation_ids(), [0]);
    assert_eq!(offsets_after_crash(&mut solo), [(4, 5)]);
}

#[test]
fn only_the_write_to_a_recreated_topic_waits_for_the_old_directory() {
    let mut solo = with_records("orders", 5);
    solo.hold_background_work();
    recreate(&mut solo, "orders");
    create(&mut solo, "other", 1);
    write(&mut solo, "other", 1);

    assert!(!solo.is_answered_within(SECOND, 9, &write_request("orders")));
    assert!(
        !solo.file_names("").iter().any(|name| name.ends_with("-delete")),
        "the event loop has renamed it"
    );

    solo.release_background_work();
    solo.run_until("the write is answered", |solo| solo.take_correlation_ids() == [0]);
    assert_eq!(offsets_after_crash(&mut solo), [(0, 1), (0, 1)]);
}

#[test]
fn leftover_of_a_deleted_topic_is_removed_and_logged() {
    let mut solo = with_records("orders", 5);
    solo.hold_background_work();
    solo.call(Listener::Broker, 5, &delete_request("orders"));
    solo.lines.clear();

    assert_eq!(offsets_after_crash(&mut solo), []);
    assert!(solo.dirs_with("orders-0").is_empty());
    assert!(solo.lines.iter().any(|line| line.starts_with("removed the log of orders-0: the topic with id")));
}

#[test]
fn logs_are_kept_as_strays_if_the_metadata_is_lost() {
    let mut solo = with_records("orders", 5);
    solo.lose_dir("/data/1/__cluster_metadata-0");

    assert_eq!(offsets_after_crash(&mut solo), []);
    assert_eq!(offsets_after_crash(&mut solo), []);
    assert!(solo.file_names("").iter().any(|name| name.starts_with("orders-0.") && name.ends_with("-stray")));
}

#[test]
fn unchanged_checkpoint_is_not_written_again() {
    let mut solo = with_records("orders", 5);
    let path = Path::new("/data/1/replication-offset-checkpoint");
    solo.run_for(10 * SECOND);
    solo.disk().remove_file(path).unwrap();

    solo.run_for(10 * SECOND);
    assert!(!solo.disk().exists(path));
    write(&mut solo, "orders", 1);
    solo.run_for(10 * SECOND);
    assert!(solo.disk().exists(path));
}

#[test]
fn retention_logs_the_deleted_offsets_and_the_reason() {
    let mut solo = Solo::start(&[("log.retention.check.interval.ms", "1000")]);
    create(&mut solo, "orders", 1);
    write(&mut solo, "orders", 3);
    solo.run_for(2 * SECOND);

    let expected = "retention deleted offsets 0 to 2 of orders-0 (207 bytes): their timestamps are older than retention.ms=604800000";
    assert!(solo.lines.iter().any(|line| line == expected), "{:?}", solo.lines);
}
