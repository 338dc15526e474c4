//! Tests of the saved state: content and order of writes, and recovery by a new leader.

use super::*;

#[test]
fn writes_follow_each_other_and_never_overlap() {
    let mut rig = Rig::new();
    rig.acquire("a", 30);
    rig.acknowledge("a", 10, 19, AcknowledgeType::Accept).unwrap();
    rig.acknowledge("a", 20, 29, AcknowledgeType::Release).unwrap();
    let first = rig.partition.next_write().unwrap();
    let both = [saved(10, 20, DeliveryState::Acknowledged, 1), saved(20, 30, DeliveryState::Available, 1)];
    assert_eq!(first.batches, both);
    rig.acknowledge("a", 0, 9, AcknowledgeType::Accept).unwrap();
    assert_eq!(rig.partition.next_write(), None, "one write at a time");
    assert_eq!(rig.partition.written(true, &rig.config, rig.now).len(), 2);
    rig.advance(Duration::from_secs(1));
    assert_eq!(rig.partition.next_write().unwrap().batches, [saved(0, 10, DeliveryState::Acknowledged, 1)]);
}

#[test]
fn second_change_of_a_record_needs_a_separate_write() {
    let mut rig = Rig::new();
    rig.acquire("a", 10);
    rig.advance(Duration::from_secs(30));
    rig.acquire("b", 10);
    rig.advance(Duration::from_secs(30));
    let counts: Vec<_> = rig.save().iter().map(|write| write.batches[0].delivery_count).collect();
    assert_eq!(counts, [1, 2]);
}

#[test]
fn new_leader_delivers_exactly_the_unfinished_records() {
    let batches = [
        saved(12, 14, DeliveryState::Acknowledged, 1),
        saved(14, 20, DeliveryState::Available, 2),
        saved(25, 30, DeliveryState::Archived, 5),
    ];
    let mut rig = Rig::new();
    rig.load(Some(10), &batches, 0..1000, 0);
    assert_eq!(rig.acquire("a", 100), [(10, 12, 1), (14, 20, 3), (20, 25, 1), (30, 100, 1)]);
}

#[test]
fn start_offset_of_a_new_group_is_saved_before_records_are_acquired() {
    let mut rig = Rig::new();
    rig.load(None, &[], 0..100, 40);
    assert!(!rig.partition.can_acquire(&rig.config));
    assert_eq!(rig.acquire("a", 10), []);
    let expected = StateWrite { start: Offset(40), delivery_complete_count: 0, batches: Vec::new() };
    assert_eq!(rig.save(), [expected]);
    assert_eq!(rig.acquire("a", 10), [(40, 50, 1)]);
}

#[test]
fn saved_state_outside_the_log_is_ignored() {
    let batches = [saved(5, 60, DeliveryState::Acknowledged, 1), saved(70, 80, DeliveryState::Available, 1)];
    let mut rig = Rig::new();
    rig.load(Some(5), &batches, 20..50, 0);
    assert_eq!((rig.partition.start(), rig.partition.next_fetch_offset()), (Offset(50), Offset(50)));
    rig.load(Some(90), &[], 20..50, 0);
    assert_eq!(rig.partition.next_fetch_offset(), Offset(50));
}

#[test]
fn acknowledgement_of_deleted_records_waits_until_the_start_offset_is_saved() {
    let mut rig = Rig::new();
    rig.acquire("a", 10);
    rig.partition.log_starts_at(Offset(20));
    let update = rig.acknowledge("a", 0, 9, AcknowledgeType::Accept).unwrap().expect("nothing is saved yet");
    let write = rig.partition.next_write().unwrap();
    assert_eq!((write.start, write.batches), (Offset(20), Vec::new()));
    assert_eq!(rig.partition.written(false, &rig.config, rig.now), [update]);
    rig.acknowledge("a", 0, 9, AcknowledgeType::Accept).unwrap().expect("the write failed");
    rig.save();
    assert_eq!(rig.acknowledge("a", 0, 9, AcknowledgeType::Accept), Ok(None));
}
