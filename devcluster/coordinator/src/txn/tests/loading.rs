//! Tests of a new coordinator that continues the work of the previous one.

use kr_wire::error_code::ErrorCode;

use super::*;

#[test]
fn new_coordinator_writes_the_markers_that_are_missing() {
    for ending in [Ending::Commit, Ending::Abort] {
        let mut rig = Rig::new();
        let producer = rig.init();
        rig.add(producer, 2, &[0, 1]).unwrap();
        let next = rig.end(producer, 2, ending).unwrap();
        let mut rig = rig.reloaded();
        let markers = rig.markers.front().expect("markers");
        assert_eq!((markers.producer, markers.ending, markers.partitions.len()), (next, ending, 2));
        assert_eq!(markers.transaction_version, 2);
        rig.write_markers();
        assert_eq!(rig.add(next, 2, &[0]), Ok(()));
    }
}

#[test]
fn open_transaction_survives_a_coordinator_failover() {
    let mut rig = Rig::new();
    let producer = rig.init();
    rig.add(producer, 0, &[0]).unwrap();
    let mut rig = rig.reloaded();
    assert_eq!(rig.verify(producer, &[0]), [ErrorCode::NONE]);
    assert_eq!(rig.end(producer, 0, Ending::Commit), Ok(producer));
}

#[test]
fn unload_rejects_pending_requests() {
    let mut rig = Rig::new();
    let producer = rig.init();
    let waiting = rig.send(TxnRequest::Add(addition(producer, 0, &[0])));
    rig.shard.unload();
    rig.drain();
    assert_eq!(rig.answer(waiting), TxnResponse::Add(Err(ErrorCode::NOT_COORDINATOR)));
    assert_eq!(rig.end(producer, 0, Ending::Commit), Err(ErrorCode::NOT_COORDINATOR));
}

#[test]
fn loading_shard_rejects_requests() {
    let mut rig = Rig::new();
    rig.shard = TxnShard::new(TxnConfig::default());
    assert_eq!(rig.init_as(None), Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS));
}

#[test]
fn unknown_type_is_skipped_and_malformed_record_refused() {
    let mut shard = TxnShard::new(TxnConfig::default());
    let unknown = Replayed { key: &[0, 9, 1], value: Some(&[1]), producer: None };
    assert_eq!(shard.replay(unknown), Ok(()));
    let malformed = Replayed { key: &[0, 0, 0, 9, b't'], value: None, producer: None };
    assert!(shard.replay(malformed).is_err());
    assert!(shard.entries.is_empty());
}
