//! Tests of EndTxn in both versions of the transaction protocol.

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::ProducerId;

use super::*;

#[test]
fn version_1_keeps_the_epoch_and_recognizes_retries() {
    let mut rig = Rig::new();
    let producer = rig.init();
    assert_eq!(rig.end(producer, 0, Ending::Commit), Err(ErrorCode::INVALID_TXN_STATE), "nothing to commit");
    rig.add(producer, 0, &[0, 1]).unwrap();
    assert_eq!(rig.end(producer, 0, Ending::Commit), Ok(producer));
    assert_eq!(rig.state(), "PrepareCommit");
    assert_eq!(rig.end(producer, 0, Ending::Commit), Err(ErrorCode::CONCURRENT_TRANSACTIONS));
    assert_eq!(rig.end(producer, 0, Ending::Abort), Err(ErrorCode::CONCURRENT_TRANSACTIONS));
    assert_eq!(rig.add(producer, 0, &[0]), Err(ErrorCode::CONCURRENT_TRANSACTIONS));
    rig.write_markers();
    assert_eq!(rig.state(), "CompleteCommit");
    assert_eq!(rig.end(producer, 0, Ending::Commit), Ok(producer));
    assert_eq!(rig.end(producer, 0, Ending::Abort), Err(ErrorCode::INVALID_TXN_STATE));
}

#[test]
fn version_2_gives_each_transaction_its_own_epoch() {
    let mut rig = Rig::new();
    let first = rig.init();
    rig.add(first, 2, &[0]).unwrap();
    let second = rig.end(first, 2, Ending::Commit).unwrap();
    assert_eq!(second, Producer { epoch: 1, ..first });
    assert_eq!(rig.markers[0].producer, second, "the marker's epoch is above that of the records");
    assert_eq!(rig.end(first, 2, Ending::Commit), Err(ErrorCode::CONCURRENT_TRANSACTIONS));
    assert_eq!(rig.add(second, 2, &[0]), Err(ErrorCode::CONCURRENT_TRANSACTIONS));
    rig.write_markers();
    assert_eq!(rig.end(first, 2, Ending::Commit), Ok(second), "the answer was lost");
    assert_eq!(rig.add(first, 2, &[0]), Err(ErrorCode::PRODUCER_FENCED));
    assert_eq!(rig.verify(first, &[0]), [ErrorCode::PRODUCER_FENCED]);
    assert_eq!(rig.add(second, 2, &[0]), Ok(()));
    assert_eq!(rig.end(first, 2, Ending::Commit), Err(ErrorCode::PRODUCER_FENCED));
}

#[test]
fn version_2_abort_without_partitions_bumps_the_epoch() {
    let mut rig = Rig::new();
    let first = rig.init();
    assert_eq!(rig.end(first, 2, Ending::Commit), Err(ErrorCode::INVALID_TXN_STATE));
    let second = rig.end(first, 2, Ending::Abort).unwrap();
    assert_eq!((rig.state().as_str(), second.epoch), ("CompleteAbort", 1));
    let third = rig.end(second, 2, Ending::Abort).unwrap();
    assert_eq!(third.epoch, 2);
    assert!(rig.markers.is_empty());
}

#[test]
fn version_2_rotates_the_producer_id_when_its_epochs_are_used_up() {
    let mut rig = Rig::new();
    let mut producer = rig.init();
    while producer.epoch < i16::MAX - 1 {
        producer = rig.init();
    }
    rig.add(producer, 2, &[0]).unwrap();
    let next = rig.end(producer, 2, Ending::Abort).unwrap();
    assert_eq!(next, Producer { id: ProducerId(5000), epoch: 0 });
    assert_eq!(rig.markers[0].producer, Producer { epoch: i16::MAX, ..producer });
    let mut rig = rig.reloaded();
    rig.write_markers();
    assert_eq!(rig.describe().producer_id.0, 5000, "the new producer id survives a change of leader");
    assert_eq!(rig.end(producer, 2, Ending::Abort), Ok(next), "the answer was lost");
    assert_eq!(rig.add(next, 2, &[0]), Ok(()));
}

#[test]
fn version_2_abort_is_retried_while_earlier_markers_are_pending() {
    for ending in [Ending::Commit, Ending::Abort] {
        let mut rig = Rig::new();
        let first = rig.init();
        rig.add(first, 2, &[0]).unwrap();
        let second = rig.end(first, 2, ending).unwrap();

        assert_eq!(rig.end(second, 2, Ending::Abort), Err(ErrorCode::CONCURRENT_TRANSACTIONS));
        assert_eq!(rig.markers.iter().map(|markers| markers.ending).collect::<Vec<_>>(), [ending]);

        rig.write_markers();
        assert_eq!(rig.end(second, 2, Ending::Abort), Ok(second.bumped()));
    }
}

#[test]
fn version_2_fences_other_epochs_after_the_markers_are_written() {
    let mut rig = Rig::new();
    let replaced = rig.init();
    let first = rig.init();
    rig.add(first, 2, &[0]).unwrap();
    let second = rig.end(first, 2, Ending::Commit).unwrap();

    assert_eq!(rig.end(replaced, 2, Ending::Abort), Err(ErrorCode::CONCURRENT_TRANSACTIONS));

    rig.write_markers();
    assert_eq!(rig.end(replaced, 2, Ending::Abort), Err(ErrorCode::PRODUCER_FENCED));
    assert_eq!(rig.end(second.bumped(), 2, Ending::Abort), Err(ErrorCode::PRODUCER_FENCED));
    assert_eq!(rig.end(first, 2, Ending::Abort), Err(ErrorCode::INVALID_TXN_STATE), "it has committed");
}

#[test]
fn rotated_producer_id_is_retried_while_markers_are_pending() {
    let mut rig = Rig::new();
    let mut producer = rig.init();
    while !producer.is_exhausted() {
        producer = rig.init();
    }
    rig.add(producer, 2, &[0]).unwrap();
    let next = rig.end(producer, 2, Ending::Commit).unwrap();
    assert_ne!(next.id, producer.id);

    assert_eq!(rig.add(next, 2, &[0]), Err(ErrorCode::CONCURRENT_TRANSACTIONS));
    assert_eq!(rig.end(next, 2, Ending::Abort), Err(ErrorCode::CONCURRENT_TRANSACTIONS));
    assert_eq!(rig.init_as(Some(next)), Err(ErrorCode::CONCURRENT_TRANSACTIONS));

    rig.write_markers();
    assert_eq!(rig.add(next, 2, &[0]), Ok(()));
}

#[test]
fn other_producers_cannot_end_a_transaction() {
    for version in [0, 2] {
        let mut rig = Rig::new();
        let producer = rig.init();
        rig.add(producer, version, &[0]).unwrap();
        let other = Producer { id: ProducerId(7), epoch: 0 };
        assert_eq!(rig.end(other, version, Ending::Abort), Err(ErrorCode::INVALID_PRODUCER_ID_MAPPING));
        let later = Producer { epoch: 1, ..producer };
        assert_eq!(rig.end(later, version, Ending::Abort), Err(ErrorCode::PRODUCER_FENCED));
        assert_eq!(rig.state(), "Ongoing");
    }
}

#[test]
fn partitions_are_verified_against_the_open_transaction() {
    let mut rig = Rig::new();
    let producer = rig.init();
    assert_eq!(rig.verify(producer, &[0]), [ErrorCode::TRANSACTION_ABORTABLE]);
    rig.add(producer, 0, &[0, 2]).unwrap();
    let (in_it, not) = (ErrorCode::NONE, ErrorCode::TRANSACTION_ABORTABLE);
    assert_eq!(rig.verify(producer, &[0, 1, 2]), [in_it, not, in_it]);
    rig.end(producer, 0, Ending::Commit).unwrap();
    assert_eq!(rig.verify(producer, &[0]), [ErrorCode::CONCURRENT_TRANSACTIONS]);
    rig.write_markers();
    assert_eq!(rig.verify(producer, &[0]), [not]);
}
