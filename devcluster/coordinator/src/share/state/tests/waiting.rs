//! Requests that wait for changes, and changes that fail.

use super::*;

#[test]
fn read_waits_for_the_write_before_it() {
    let mut rig = Rig::new();
    rig.ask(initialize(0, 0)).expect("accepted");
    let write = rig.send(0, write(-1, &[(0, 9, 2, 1)]));
    let read = rig.send(0, ShareStateAction::Read { leader_epoch: 0 });
    let other = rig.send(1, ShareStateAction::ReadSummary);
    assert_eq!(rig.answers.keys().collect::<Vec<_>>(), [&other], "another share partition does not wait");
    rig.replicate_one();
    assert_eq!(rig.answers.remove(&write), Some(Ok(ShareStateResponse::Done)));
    let Some(Ok(ShareStateResponse::State(state))) = rig.answers.remove(&read) else { panic!("no state") };
    assert_eq!(state.batches, batches(&[(0, 9, 2, 1)]));
}

#[test]
fn failed_append_changes_nothing() {
    let mut rig = Rig::new();
    rig.ask(initialize(0, 0)).expect("accepted");
    let failed = rig.send(0, write(7, &[]));
    let next = rig.send(0, write(-1, &[(8, 9, 2, 1)]));
    rig.fail_append(ErrorCode::NOT_ENOUGH_REPLICAS);
    assert_eq!(rig.answers.remove(&failed), Some(Err(ErrorCode::COORDINATOR_NOT_AVAILABLE)));
    rig.replicate();
    assert_eq!(rig.answers.remove(&next), Some(Ok(ShareStateResponse::Done)));
    assert_eq!(rig.read(0).start_offset, Some(Offset(0)));
}

#[test]
fn timed_out_request_may_still_take_effect() {
    let mut rig = Rig::new();
    rig.ask(initialize(0, 0)).expect("accepted");
    let late = rig.send(0, write(5, &[]));
    let behind = rig.send(0, write(6, &[]));
    rig.advance(rig.config.write_timeout);
    for token in [late, behind] {
        assert_eq!(rig.answers.remove(&token), Some(Err(ErrorCode::COORDINATOR_NOT_AVAILABLE)));
    }
    rig.replicate();
    assert_eq!(rig.read(0).start_offset, Some(Offset(5)), "the second was still waiting, and is dropped");
}

#[test]
fn inactive_shard_rejects_requests() {
    let mut rig = Rig::new();
    rig.shard = ShareStateShard::new(ShareStateConfig::default());
    assert_eq!(rig.ask(initialize(0, 0)), Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS));
    rig.shard.loaded(rig.now);
    let tokens = [rig.send(0, initialize(0, 0)), rig.send(0, ShareStateAction::ReadSummary)];
    rig.shard.unload();
    rig.drain();
    for token in tokens {
        assert_eq!(rig.answers.remove(&token), Some(Err(ErrorCode::NOT_COORDINATOR)));
    }
    rig.appends.clear();
    assert_eq!(rig.ask(initialize(0, 0)), Err(ErrorCode::NOT_COORDINATOR));
}
