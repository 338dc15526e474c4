//! Tests of brokers with several log directories: placement of logs, moves, and failed directories.

use std::path::PathBuf;

use kr_node::Listener;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages as m;

use crate::answers::queries::{created, metadata, produce};
use crate::answers::solo::Solo;

const FIRST: &str = "/data/1";
const SECOND: &str = "/data/2";

/// Returns the directories of a topic's first partition: path, offset lag, and true for the copy of a move.
fn described(solo: &mut Solo, topic: &str) -> Vec<(String, i64, bool)> {
    let request = RequestKind::DescribeLogDirs(m::DescribeLogDirsRequest::default().with_topics(None));
    let ResponseKind::DescribeLogDirs(answer) = solo.call(Listener::Broker, 4, &request) else {
        panic!("unexpected answer")
    };
    let mut found = Vec::new();
    for dir in answer.results {
        let topics = dir.topics.iter().filter(|described| described.name.as_str() == topic);
        for partition in topics.flat_map(|described| &described.partitions) {
            found.push((dir.log_dir.to_string(), partition.offset_lag, partition.is_future_key));
        }
    }
    found
}

fn move_to(solo: &mut Solo, topic: &'static str, path: &str) -> ErrorCode {
    use m::alter_replica_log_dirs_request::{AlterReplicaLogDir, AlterReplicaLogDirTopic};
    let topic = AlterReplicaLogDirTopic::default()
        .with_name(m::TopicName(StrBytes::from_static_str(topic)))
        .with_partitions(vec![0]);
    let dir = AlterReplicaLogDir::default()
        .with_path(StrBytes::from_string(path.to_owned()))
        .with_topics(vec![topic]);
    let request = m::AlterReplicaLogDirsRequest::default().with_dirs(vec![dir]);
    let answer = solo.call(Listener::Broker, 2, &RequestKind::AlterReplicaLogDirs(request));
    let ResponseKind::AlterReplicaLogDirs(answer) = answer else { panic!("unexpected answer") };
    ErrorCode(answer.results[0].partitions[0].error_code)
}

fn leader(solo: &mut Solo, topic: &'static str) -> i32 {
    metadata(solo, topic, false).topics[0].partitions[0].leader_id.0
}

/// Starts a node with two log directories and one topic in each.
fn started() -> Solo {
    let mut solo = Solo::start_in(&[SECOND], &[]);
    for topic in ["orders", "payments"] {
        created(&mut solo, topic);
        assert_eq!(produce(&mut solo, topic, &[1, 2, 3]), 0);
    }
    assert_eq!(solo.dirs_with("orders-0"), [PathBuf::from(FIRST)]);
    assert_eq!(solo.dirs_with("payments-0"), [PathBuf::from(SECOND)]);
    solo
}

#[test]
fn log_moves_with_its_records_and_stays_there() {
    let mut solo = started();
    assert_eq!(move_to(&mut solo, "orders", "/elsewhere"), ErrorCode::LOG_DIR_NOT_FOUND);
    assert_eq!(move_to(&mut solo, "orders", FIRST), ErrorCode::NONE);
    assert_eq!(described(&mut solo, "orders"), [(FIRST.to_owned(), 0, false)]);
    assert_eq!(move_to(&mut solo, "orders", SECOND), ErrorCode::NONE);
    let moved = [(SECOND.to_owned(), 0, false)];
    solo.run_until("the log has moved", |solo| described(solo, "orders") == moved);
    assert_eq!(solo.dirs_with("orders-0"), [PathBuf::from(SECOND)]);
    assert_eq!(produce(&mut solo, "orders", &[4]), 3);
    solo.restart();
    solo.run_until("the log is found again", |solo| described(solo, "orders") == moved);
    solo.run_until("the node leads again", |solo| leader(solo, "orders") == 1);
    assert_eq!(produce(&mut solo, "orders", &[5]), 4);
}

#[test]
fn interrupted_move_continues_after_a_restart() {
    let mut solo = started();
    assert_eq!(move_to(&mut solo, "orders", SECOND), ErrorCode::NONE);
    assert_eq!(solo.dirs_with("orders-0"), [PathBuf::from(FIRST)], "the move is not complete yet");
    solo.restart();
    let moved = [(SECOND.to_owned(), 0, false)];
    solo.run_until("the log has moved", |solo| described(solo, "orders") == moved);
    assert_eq!(solo.dirs_with("orders-0"), [PathBuf::from(SECOND)]);
    solo.run_until("the node leads again", |solo| leader(solo, "orders") == 1);
    assert_eq!(produce(&mut solo, "orders", &[4]), 3);
}

#[test]
fn failed_directory_affects_only_its_own_replicas() {
    let mut solo = started();
    solo.lose_dir(SECOND);
    solo.run_until("the broker has noticed", |solo| described(solo, "payments").is_empty());
    assert!(
        solo.lines.iter().any(|line| line.contains("log directory /data/2 is offline")),
        "{:?}",
        solo.lines
    );
    assert_eq!(move_to(&mut solo, "orders", SECOND), ErrorCode::KAFKA_STORAGE_ERROR);
    assert_eq!(produce(&mut solo, "orders", &[4]), 3);
    solo.run_until("the controller knows", |solo| leader(solo, "payments") == -1);
    assert_eq!(leader(&mut solo, "orders"), 1);
}

#[test]
fn directory_that_is_missing_at_startup_is_named_in_the_log() {
    let mut solo = started();
    solo.lose_dir(SECOND);
    solo.restart();
    let expected = "cannot read meta.properties or the logs; log directory /data/2 is offline";
    assert!(solo.lines.iter().any(|line| line.contains(expected)), "{:?}", solo.lines);
}

#[test]
fn move_of_an_unknown_partition_fails_but_chooses_its_later_directory() {
    let mut solo = Solo::start_in(&[SECOND], &[]);
    assert_eq!(move_to(&mut solo, "later", SECOND), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    created(&mut solo, "later");
    produce(&mut solo, "later", &[1]);
    assert_eq!(solo.dirs_with("later-0"), [PathBuf::from(SECOND)]);
}
