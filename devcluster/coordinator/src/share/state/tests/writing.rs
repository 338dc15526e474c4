//! States and the records that hold them.

use kr_wire::ids::LeaderEpoch;
use kr_wire::share_records::{ShareSnapshotValue, ShareUpdateValue};

use super::*;

#[test]
fn initialization_writes_a_snapshot_that_the_leader_reads() {
    let mut rig = Rig::new();
    assert_eq!(rig.ask(initialize(1, 50)), Ok(ShareStateResponse::Done));
    let snapshot = ShareSnapshotValue {
        snapshot_epoch: 0,
        state_epoch: 1,
        leader_epoch: LeaderEpoch(0),
        start_offset: Some(Offset(50)),
        delivery_complete_count: 0,
        create_timestamp: NOW_MS,
        write_timestamp: NOW_MS,
        state_batches: Vec::new(),
    };
    assert_eq!(rig.last_record(), ShareRecord::Snapshot(key(0), Some(snapshot)));
    let state = ShareState { state_epoch: 1, start_offset: Some(Offset(50)), batches: Vec::new() };
    assert_eq!(rig.read(0), state);
    assert_eq!(rig.log.len(), 1, "a leader of a known epoch changes nothing");
}

#[test]
fn writes_are_merged_and_survive_a_change_of_the_coordinator() {
    let mut rig = Rig::new();
    rig.ask(initialize(0, 100)).expect("accepted");
    rig.ask(write(-1, &[(100, 109, 0, 1), (110, 119, 2, 1)])).expect("accepted");
    rig.ask(write(105, &[(105, 109, 2, 2)])).expect("accepted");
    let update = ShareUpdateValue {
        snapshot_epoch: 0,
        leader_epoch: LeaderEpoch(0),
        start_offset: Some(Offset(105)),
        delivery_complete_count: 0,
        state_batches: batches(&[(105, 109, 2, 2)]),
    };
    assert_eq!(rig.last_record(), ShareRecord::Update(key(0), Some(update)));
    let expected = ShareState {
        state_epoch: 0,
        start_offset: Some(Offset(105)),
        batches: batches(&[(105, 109, 2, 2), (110, 119, 2, 1)]),
    };
    assert_eq!(rig.read(0), expected);
    assert_eq!(rig.reloaded().read(0), expected);
}

#[test]
fn stale_write_lowers_neither_start_offset_nor_delivery_complete_count() {
    let mut rig = Rig::new();
    rig.ask(initialize(0, 100)).expect("accepted");
    let at = |start: i64, delivery_complete_count| ShareStateAction::Write {
        state_epoch: 0,
        leader_epoch: 0,
        start_offset: Some(Offset(start)),
        delivery_complete_count,
        batches: Vec::new(),
    };
    for (start, count, expected) in
        [(110, 5, (110, 5)), (110, 3, (110, 5)), (105, 9, (110, 5)), (111, 2, (111, 2))]
    {
        rig.ask(at(start, count)).expect("accepted");
        let summary = rig.summary();
        let found = (Offset::to_wire(summary.start_offset), summary.delivery_complete_count);
        assert_eq!(found, expected, "after a write of {start} with {count}");
    }
}

#[test]
fn snapshot_follows_the_configured_number_of_updates() {
    let mut rig = Rig::with(ShareStateConfig { updates_per_snapshot: 2, ..ShareStateConfig::default() });
    rig.ask(initialize(0, 0)).expect("accepted");
    let mut kinds = Vec::new();
    for offset in 0..7 {
        rig.ask(write(-1, &[(offset, offset, 2, 1)])).expect("accepted");
        kinds.push(match rig.last_record() {
            ShareRecord::Snapshot(_, value) => value.map(|value| value.snapshot_epoch),
            ShareRecord::Update(..) => None,
        });
        if offset == 3 {
            rig = rig.reloaded();
        }
    }
    assert_eq!(kinds, [None, None, Some(1), None, None, Some(2), None]);
    assert_eq!(rig.read(0).batches, batches(&[(0, 6, 2, 1)]));
}

#[test]
fn deleted_state_can_be_initialized_again() {
    let mut rig = Rig::new();
    rig.ask(initialize(3, 10)).expect("accepted");
    assert_eq!(rig.ask(ShareStateAction::Delete), Ok(ShareStateResponse::Done));
    assert_eq!(rig.last_record(), ShareRecord::Snapshot(key(0), None));
    assert_eq!(rig.ask(ShareStateAction::Delete), Ok(ShareStateResponse::Done));
    assert_eq!(rig.log.len(), 2, "there was nothing to delete");
    let nothing = ShareStateSummary {
        state_epoch: 0,
        leader_epoch: 0,
        start_offset: None,
        delivery_complete_count: -1,
    };
    assert_eq!(rig.summary(), nothing);
    let mut rig = rig.reloaded();
    assert_eq!(rig.ask(initialize(0, -1)), Ok(ShareStateResponse::Done));
    assert_eq!(rig.summary(), nothing);
}
