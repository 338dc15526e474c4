//! Requests that are rejected.

use super::*;

#[test]
fn stale_leader_and_state_epochs_are_fenced() {
    let mut rig = Rig::new();
    rig.ask(initialize(2, 0)).expect("accepted");
    rig.read(5);
    assert_eq!(rig.summary().leader_epoch, 5);
    let mut rig = rig.reloaded();
    for (action, error) in [
        (initialize(1, 0), ErrorCode::FENCED_STATE_EPOCH),
        (ShareStateAction::Read { leader_epoch: 4 }, ErrorCode::FENCED_LEADER_EPOCH),
        (write_as(4, 1, 0, &[]), ErrorCode::FENCED_LEADER_EPOCH),
        (write_as(5, 1, 0, &[]), ErrorCode::FENCED_STATE_EPOCH),
    ] {
        assert_eq!(rig.ask(action.clone()), Err(error), "{action:?}");
    }
    assert_eq!(rig.ask(write_as(5, 2, 0, &[])), Ok(ShareStateResponse::Done));
}

#[test]
fn old_leader_stays_fenced_after_reinitialization() {
    let mut rig = Rig::new();
    rig.ask(initialize(0, 0)).expect("accepted");
    rig.read(5);
    rig.ask(initialize(1, 20)).expect("accepted");
    assert_eq!(rig.ask(ShareStateAction::Read { leader_epoch: 4 }), Err(ErrorCode::FENCED_LEADER_EPOCH));
    assert_eq!(rig.summary().leader_epoch, 0);
}

#[test]
fn state_is_read_and_written_only_after_its_initialization() {
    let mut rig = Rig::new();
    for action in [ShareStateAction::Read { leader_epoch: 0 }, write(0, &[])] {
        assert_eq!(rig.ask(action.clone()), Err(ErrorCode::INVALID_REQUEST), "{action:?}");
    }
    assert!(rig.log.is_empty());
}

#[test]
fn negative_numbers_and_unknown_partitions_are_rejected() {
    let mut rig = Rig::new();
    rig.ask(initialize(0, 0)).expect("accepted");
    for action in [
        initialize(-1, 0),
        ShareStateAction::Read { leader_epoch: -1 },
        write_as(-1, 0, 0, &[]),
        write_as(0, -1, 0, &[]),
    ] {
        assert_eq!(rig.ask(action.clone()), Err(ErrorCode::INVALID_REQUEST), "{action:?}");
    }
    for action in [initialize(0, 0), ShareStateAction::Delete, ShareStateAction::ReadSummary] {
        assert_eq!(rig.ask_about(-1, action.clone()), Err(ErrorCode::INVALID_REQUEST), "{action:?}");
        let unknown = rig.ask_about(PARTITIONS, action.clone());
        assert_eq!(unknown, Err(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION), "{action:?}");
    }
}

#[test]
fn late_initialization_does_not_reset_a_state_in_use() {
    let mut rig = Rig::new();
    rig.ask(initialize(4, -1)).expect("done");
    rig.read(1);
    rig.ask(write_as(1, 4, 6, &[(6, 7, 2, 1)])).expect("done");
    let before = rig.read(1);
    rig.ask(initialize(4, -1)).expect("done");
    assert_eq!(rig.read(1), before);
    rig.ask(initialize(4, 0)).expect("done");
    assert_eq!(rig.read(1).start_offset, Some(Offset(0)), "an administrator resets the offset");
    rig.ask(initialize(5, -1)).expect("done");
    assert_eq!(rig.read(1).start_offset, None, "a new state");
}
