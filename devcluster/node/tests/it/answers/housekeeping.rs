//! Tests that a node answers while its housekeeping is stuck, and that a crash in that state loses no record.

use std::time::Duration;

use kr_node::{Event, Listener};
use kr_wire::message::{RequestKind, StrBytes};
use kr_wire::messages::{DeleteTopicsRequest, TopicName};

use crate::answers::compaction::{TOPIC, read, start, write};
use crate::answers::solo::Solo;

const PARTITION: &str = "settings-0";
const HIGH_WATERMARKS: &str = "replication-offset-checkpoint";

/// Returns a node that has rolled two segments and is past a checkpoint, without any housekeeping.
fn stuck() -> Solo {
    let mut solo = start(&[("cleanup.policy", "delete"), ("retention.ms", "-1")]);
    solo.hold_background_work();
    for key in ["a", "b", "c"] {
        write(&mut solo, key, Some("1"));
        solo.run_for(Duration::from_secs(6));
    }
    solo
}

fn indexes(solo: &Solo) -> usize {
    solo.file_names(PARTITION).iter().filter(|name| name.ends_with(".index")).count()
}

#[test]
fn records_are_written_and_read_before_their_indexes_and_checkpoints() {
    let mut solo = stuck();
    assert_eq!(read(&mut solo).len(), 3);
    assert_eq!((indexes(&solo), solo.file(HIGH_WATERMARKS).contains(TOPIC)), (0, false));

    solo.release_background_work();
    assert_eq!(indexes(&solo), 2);
    assert!(solo.file(HIGH_WATERMARKS).contains("settings 0 3\n"));
}

#[test]
fn crash_with_pending_housekeeping_keeps_all_records() {
    let mut solo = stuck();
    solo.restart();
    solo.run_until("the broker is unfenced", Solo::is_unfenced);
    solo.run_for(Duration::from_secs(10));
    assert_eq!(read(&mut solo).len(), 3);
}

#[test]
fn deletion_of_a_topic_is_answered_before_its_directory_is_renamed() {
    let mut solo = stuck();
    let names = vec![TopicName(StrBytes::from_static_str(TOPIC))];
    let request = DeleteTopicsRequest::default().with_topic_names(names).with_timeout_ms(5000);
    solo.call(Listener::Broker, 5, &RequestKind::DeleteTopics(request));
    solo.run_for(Duration::from_secs(1));
    assert_eq!((solo.hosted(), solo.dirs_with(PARTITION).len()), (0, 1));

    solo.release_background_work();
    assert!(solo.dirs_with(PARTITION).is_empty());
}

#[test]
fn clean_shutdown_finishes_the_housekeeping() {
    let mut solo = stuck();
    solo.handle(Event::Shutdown);
    solo.run_until("the node has stopped", |solo| solo.has_stopped);
    assert_eq!(indexes(&solo), 3);
    assert!(solo.file(HIGH_WATERMARKS).contains("settings 0 3\n"));
}
