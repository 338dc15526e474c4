//! Tests of transaction markers.

use kr_wire::error_code::ErrorCode;

use super::*;

/// Creates a committed transaction in partitions 0 and 1 whose markers are not written yet.
fn committed() -> (Rig, Producer, Markers) {
    let mut rig = Rig::new();
    let producer = rig.init();
    rig.add(producer, 2, &[0, 1]).unwrap();
    let next = rig.end(producer, 2, Ending::Commit).unwrap();
    let markers = rig.markers.pop_front().expect("markers");
    (rig, next, markers)
}

#[test]
fn only_the_failed_marker_is_retried() {
    let (mut rig, _, markers) = committed();
    assert_eq!(markers.partitions.len(), 2);
    rig.marker(&markers, &partition(0), Ok(()));
    rig.marker(&markers, &partition(1), Err(ErrorCode::NOT_LEADER_OR_FOLLOWER));
    assert!(rig.markers.is_empty(), "not at once");
    rig.advance(Duration::from_millis(100));
    let again = rig.markers.pop_front().expect("markers");
    assert_eq!(again.partitions, BTreeSet::from([partition(1)]));
    assert_eq!(rig.state(), "PrepareCommit");
    rig.marker(&again, &partition(1), Ok(()));
    rig.replicate();
    assert_eq!(rig.state(), "CompleteCommit");
}

#[test]
fn late_outcome_of_an_earlier_transaction_is_ignored() {
    let (mut rig, producer, markers) = committed();
    rig.markers.push_back(markers.clone());
    rig.write_markers();
    rig.add(producer, 2, &[0, 1]).unwrap();
    rig.end(producer, 2, Ending::Abort).unwrap();
    for at in [0, 1] {
        rig.marker(&markers, &partition(at), Ok(()));
    }
    rig.replicate();
    assert_eq!(rig.state(), "PrepareAbort", "the second transaction still needs its markers");
}

#[test]
fn partition_with_a_later_epoch_needs_no_marker() {
    let (mut rig, _, markers) = committed();
    rig.marker(&markers, &partition(0), Err(ErrorCode::INVALID_PRODUCER_EPOCH));
    rig.marker(&markers, &partition(1), Ok(()));
    rig.replicate();
    assert_eq!(rig.state(), "CompleteCommit");
}

#[test]
fn completion_is_recorded_again_after_a_failure() {
    let (mut rig, _, markers) = committed();
    for at in [0, 1] {
        rig.marker(&markers, &partition(at), Ok(()));
    }
    rig.fail_append(ErrorCode::NOT_ENOUGH_REPLICAS);
    assert_eq!(rig.state(), "PrepareCommit");
    rig.advance(Duration::from_millis(100));
    rig.replicate();
    assert_eq!(rig.state(), "CompleteCommit");
}
