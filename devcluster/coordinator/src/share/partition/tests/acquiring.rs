//! Acquisition: limits, modes, locks, gaps in the log, and records that have failed often.

use super::*;

#[test]
fn records_are_acquired_in_whole_batches_unless_the_limit_is_strict() {
    let mut rig = Rig::new();
    assert_eq!(rig.acquire("a", 15), [(0, 20, 1)]);
    assert_eq!(rig.acquire_as("a", 15, AcquireMode::RecordLimit), [(20, 35, 1)]);
    assert_eq!(rig.acquire("b", 1), [(35, 40, 1)]);
}

#[test]
fn large_acquisitions_are_split_at_batch_boundaries() {
    let mut rig = Rig::new();
    let request =
        AcquireRequest { member: "a".into(), mode: AcquireMode::default(), max_records: 50, batch_size: 15 };
    let acquired = rig.partition.acquire(&request, &rig.log, &rig.config, rig.now);
    let ranges: Vec<_> = acquired.iter().map(|range| (range.first.0, range.end.0)).collect();
    assert_eq!(ranges, [(0, 20), (20, 40), (40, 50)]);
}

#[test]
fn locked_records_are_delivered_again_after_their_lock_has_expired() {
    let mut rig = Rig::new();
    assert_eq!(rig.acquire("a", 10), [(0, 10, 1)]);
    assert_eq!(rig.acquire("b", 10), [(10, 20, 1)]);
    assert!(!rig.advance(Duration::from_secs(29)));
    assert_eq!(rig.partition.next_fetch_offset(), Offset(20));
    assert!(rig.advance(Duration::from_secs(1)));
    assert_eq!(rig.acquire("b", 10), [(0, 10, 2)]);
}

#[test]
fn records_of_a_closed_session_are_available_at_once() {
    let mut rig = Rig::new();
    rig.acquire("a", 10);
    rig.acquire("b", 10);
    assert!(rig.partition.release_member("a", &rig.config));
    assert!(!rig.partition.release_member("a", &rig.config));
    assert_eq!(rig.acquire("c", 10), [(0, 10, 2)]);
}

#[test]
fn no_new_records_are_acquired_at_the_limit_of_record_locks() {
    let mut rig = Rig::new();
    rig.config.max_record_locks = 25;
    assert_eq!(rig.acquire("a", 100), [(0, 30, 1)]);
    assert!(!rig.partition.can_acquire(&rig.config));
    assert_eq!(rig.acquire("b", 100), []);
    rig.settle("a", 5, 8, AcknowledgeType::Release);
    assert!(rig.partition.can_acquire(&rig.config));
    assert_eq!(rig.acquire("b", 100), [(5, 9, 2)]);
}

#[test]
fn gaps_and_aborted_batches_are_skipped() {
    let mut aborted = batch(20, 30);
    aborted.is_aborted = true;
    let mut rig = Rig::with_log(vec![batch(5, 10), batch(15, 20), aborted, batch(30, 40)]);
    assert_eq!(rig.acquire("a", 100), [(5, 10, 1), (15, 20, 1), (30, 40, 1)]);
    rig.settle("a", 5, 9, AcknowledgeType::Accept);
    assert_eq!(rig.partition.start(), Offset(15));
    rig.settle("a", 15, 19, AcknowledgeType::Accept);
    assert_eq!(rig.partition.start(), Offset(30));
}

#[test]
fn released_records_that_were_compacted_are_skipped() {
    let mut rig = Rig::new();
    rig.acquire("a", 10);
    rig.settle("a", 0, 9, AcknowledgeType::Release);
    rig.log.remove(0);
    assert_eq!(rig.acquire("a", 10), [(10, 20, 1)]);
    assert_eq!(rig.partition.start(), Offset(10));
}

#[test]
fn records_that_fail_often_are_delivered_in_smaller_and_smaller_parts() {
    let mut rig = Rig::new();
    let mut delivered = Vec::new();
    for _ in 0..5 {
        let acquired = rig.acquire("a", 10);
        let last = acquired.last().unwrap().1 - 1;
        delivered.push(acquired);
        rig.settle("a", 0, last, AcknowledgeType::Release);
    }
    // The number of records is halved from the fourth delivery on. The last delivery has a single record.
    let expected = [vec![(0, 10, 1)], vec![(0, 10, 2)], vec![(0, 10, 3)], vec![(0, 5, 4)], vec![(0, 1, 5)]];
    assert_eq!(delivered, expected);
    assert_eq!(rig.partition.start(), Offset(1), "the first record has reached the delivery limit");
}

#[test]
fn records_that_fail_often_are_not_mixed_with_others() {
    let mut rig = Rig::new();
    rig.config.delivery_limit = 4;
    for _ in 0..2 {
        rig.acquire("a", 10);
        rig.settle("a", 5, 9, AcknowledgeType::Release);
        rig.partition.release_member("a", &rig.config);
    }
    rig.acquire("a", 3);
    rig.settle("a", 0, 0, AcknowledgeType::Accept);
    assert_eq!(rig.acquire("b", 100).len(), 1);
}

#[test]
fn retention_drops_records_in_flight() {
    let mut rig = Rig::new();
    rig.acquire("a", 20);
    rig.partition.log_starts_at(Offset(15));
    assert_eq!(rig.partition.start(), Offset(15));
    rig.settle("a", 0, 14, AcknowledgeType::Accept);
    rig.settle("a", 10, 19, AcknowledgeType::Accept);
    assert_eq!(rig.partition.start(), Offset(20));
    rig.partition.log_starts_at(Offset(50));
    assert_eq!(rig.acquire("a", 10), [(50, 60, 1)]);
}

/// The locks expire after the broker has read the log, so the fetched batches start after the released records.
#[test]
fn records_whose_locks_expire_during_a_read_are_delivered_later() {
    let mut rig = Rig::new();
    assert_eq!(rig.acquire("a", 10), [(0, 10, 1)]);
    rig.now = rig.now + rig.config.lock_duration;
    assert_eq!(rig.acquire("b", 10), [(10, 20, 1)]);
    assert_eq!(rig.acquire("b", 10), [(0, 10, 2)]);
}
