//! Tests of acknowledgements: types, validation, and the time at which they take effect.

use super::AcknowledgeType::{Accept, Gap, Reject, Release, Renew};
use super::*;

#[test]
fn acknowledge_type_determines_redelivery() {
    let mut rig = Rig::new();
    rig.acquire("a", 10);
    let types = [Release, Accept, Accept, Release, Reject, Gap, Accept, Accept, Accept, Accept];
    let batches = [acknowledgement(0, 9, &types)];
    assert!(check_acknowledgements(&batches, false));
    rig.partition.acknowledge("a", &batches, &rig.config, rig.now).unwrap();
    rig.save();
    assert_eq!(rig.acquire("b", 2), [(0, 1, 2), (3, 4, 2)]);
}

#[test]
fn acknowledged_records_are_neither_available_nor_finished_until_saved() {
    let mut rig = Rig::new();
    rig.acquire("a", 10);
    let update = rig.acknowledge("a", 0, 9, Accept).unwrap().unwrap();
    let write = rig.partition.next_write().unwrap();
    assert_eq!(write.batches, [saved(0, 10, DeliveryState::Acknowledged, 1)]);
    assert_eq!((write.start, write.delivery_complete_count), (Offset(0), 10));
    assert_eq!(rig.partition.start(), Offset(0));
    assert_eq!(rig.acknowledge("a", 0, 9, Accept), Err(AcknowledgeError::NotAcquired));
    assert_eq!(rig.partition.written(true, &rig.config, rig.now), [update]);
    assert_eq!(rig.partition.start(), Offset(10));
}

#[test]
fn failed_write_keeps_records_acquired_until_the_lock_expires() {
    let mut rig = Rig::new();
    rig.acquire("a", 10);
    rig.acknowledge("a", 0, 9, Accept).unwrap();
    rig.partition.next_write().unwrap();
    rig.partition.written(false, &rig.config, rig.now);
    assert_eq!(rig.partition.next_fetch_offset(), Offset(10));
    rig.acknowledge("a", 0, 9, Accept).unwrap();
    rig.partition.next_write().unwrap();
    rig.advance(Duration::from_secs(30));
    assert_eq!(rig.partition.next_fetch_offset(), Offset(10), "it may still be saved");
    rig.partition.written(false, &rig.config, rig.now);
    assert_eq!(rig.acquire("b", 10), [(0, 10, 2)]);
}

#[test]
fn only_the_member_with_the_lock_can_acknowledge() {
    let mut rig = Rig::new();
    rig.acquire("a", 10);
    rig.acquire("b", 10);
    assert_eq!(rig.acknowledge("a", 5, 15, Accept), Err(AcknowledgeError::NotAcquired));
    assert_eq!(rig.acknowledge("a", 15, 25, Accept), Err(AcknowledgeError::PastAcquired));
    assert!(!rig.partition.has_unsaved_changes(), "a rejected request changes nothing");
    rig.advance(Duration::from_secs(30));
    assert_eq!(rig.acknowledge("a", 0, 9, Accept), Err(AcknowledgeError::NotAcquired));
}

#[test]
fn renewal_extends_the_lock() {
    let mut rig = Rig::new();
    rig.acquire("a", 10);
    rig.advance(Duration::from_secs(20));
    assert_eq!(rig.acknowledge("a", 0, 4, Renew), Ok(None));
    assert!(rig.advance(Duration::from_secs(10)));
    assert_eq!(rig.acquire("b", 10), [(5, 10, 2), (10, 20, 1)]);
    assert!(rig.advance(Duration::from_secs(20)));
    assert_eq!(rig.partition.next_fetch_offset(), Offset(0));
    rig.acquire("a", 1);
    rig.config.allows_renewal = false;
    assert_eq!(rig.acknowledge("a", 0, 0, Renew), Err(AcknowledgeError::NoRenewal));
}

#[test]
fn malformed_acknowledgements_are_rejected() {
    for (batches, renews, is_valid) in [
        (vec![acknowledgement(0, 4, &[Accept]), acknowledgement(5, 5, &[Accept])], false, true),
        (vec![acknowledgement(0, 4, &[Accept]), acknowledgement(4, 5, &[Accept])], false, false),
        (vec![acknowledgement(5, 4, &[Accept])], false, false),
        (vec![acknowledgement(-2, 4, &[Accept])], false, false),
        (vec![acknowledgement(0, 4, &[])], false, false),
        (vec![acknowledgement(0, 4, &[Accept, Accept])], false, false),
        (vec![acknowledgement(0, 1, &[Accept, Renew])], false, false),
        (vec![acknowledgement(0, 1, &[Accept, Renew])], true, true),
        (vec![acknowledgement(i64::MIN, i64::MAX, &[Accept])], false, false),
    ] {
        assert_eq!(check_acknowledgements(&batches, renews), is_valid, "{batches:?}");
    }
}
