//! Tests of dead letters: records are copied before they are archived, even after a leader change.

use super::AcknowledgeType::{Gap, Reject, Release};
use super::*;

fn rig() -> Rig {
    let mut rig = Rig::new();
    rig.config.has_dead_letter_topic = true;
    rig.config.delivery_limit = 2;
    rig
}

fn letters(first: i64, end: i64, deliveries: i16, cause: DeadLetterCause) -> DeadLetters {
    DeadLetters { first: Offset(first), end: Offset(end), deliveries, cause }
}

#[test]
fn rejected_records_are_saved_then_copied_then_archived() {
    let mut rig = rig();
    rig.acquire("a", 10);
    let update = rig.acknowledge("a", 0, 3, Reject).unwrap().unwrap();
    let archiving = DeliveryState::Archiving(DeadLetterCause::Rejected);
    let write = rig.partition.next_write().unwrap();
    assert_eq!((write.batches[0].delivery_state, write.delivery_complete_count), (3, 0));
    assert_eq!(write.batches, [saved(0, 4, archiving, 1)]);
    assert_eq!(rig.partition.take_dead_letters(), [], "the group may still keep them");

    assert_eq!(rig.partition.written(true, &rig.config, rig.now), [update], "no member waits for the copy");
    let rejected = letters(0, 4, 1, DeadLetterCause::Rejected);
    assert_eq!(rig.partition.take_dead_letters(), std::slice::from_ref(&rejected));
    assert_eq!(rig.partition.take_dead_letters(), []);
    assert!(rig.partition.has_dead_letters());
    assert_eq!((rig.partition.start(), rig.acquire("b", 10)), (Offset(0), vec![(10, 20, 1)]));

    rig.partition.archive_dead_letters(&rejected);
    assert!(!rig.partition.has_dead_letters());
    assert_eq!(rig.partition.start(), Offset(4));
    assert_eq!(rig.save()[0].batches, [saved(0, 4, DeliveryState::Archived, 1)]);
}

#[test]
fn records_are_copied_at_the_delivery_limit() {
    let limit = |first, end| letters(first, end, 2, DeadLetterCause::DeliveryLimit);
    let mut rig = rig();
    rig.acquire("a", 30);
    rig.partition.release_member("a", &rig.config);
    rig.save();
    assert_eq!(rig.partition.take_dead_letters(), [], "they are delivered again");
    while rig.partition.next_fetch_offset() < Offset(30) {
        rig.acquire("a", 30);
    }
    rig.settle("a", 0, 4, Release);
    assert_eq!(rig.partition.take_dead_letters(), [limit(0, 5)]);
    rig.advance(Duration::from_secs(30));
    rig.save();
    assert_eq!(rig.partition.take_dead_letters(), [limit(5, 30)]);
}

#[test]
fn gaps_and_records_of_groups_without_a_dead_letter_topic_are_archived_at_once() {
    let mut rig = rig();
    rig.acquire("a", 10);
    rig.settle("a", 0, 4, Gap);
    rig.config.has_dead_letter_topic = false;
    rig.settle("a", 5, 9, Reject);
    assert_eq!((rig.partition.take_dead_letters(), rig.partition.start()), (vec![], Offset(10)));
}

#[test]
fn rejection_that_was_not_saved_copies_nothing() {
    let mut rig = rig();
    rig.acquire("a", 10);
    rig.acknowledge("a", 0, 9, Reject).unwrap();
    rig.partition.next_write().unwrap();
    rig.partition.written(false, &rig.config, rig.now);
    assert_eq!(rig.partition.take_dead_letters(), []);
    rig.settle("a", 0, 9, Reject);
    assert_eq!(rig.partition.take_dead_letters(), [letters(0, 10, 1, DeadLetterCause::Rejected)]);
}

#[test]
fn new_leader_repeats_copies_that_were_not_finished() {
    let mut rig = rig();
    let archiving = DeliveryState::Archiving(DeadLetterCause::Rejected);
    let batches = [saved(0, 5, archiving, 1), saved(5, 8, archiving, 2)];
    rig.load(Some(0), &batches, 0..1000, 0);
    let expected =
        [letters(0, 5, 1, DeadLetterCause::Rejected), letters(5, 8, 2, DeadLetterCause::DeliveryLimit)];
    assert_eq!(rig.partition.take_dead_letters(), expected);
    assert_eq!(rig.acquire("a", 2), [(8, 10, 1)]);
}
