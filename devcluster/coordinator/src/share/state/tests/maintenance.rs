//! Tests of the deletion of obsolete records and states.

use super::*;

#[test]
fn records_before_the_oldest_snapshot_are_deleted() {
    let mut rig = Rig::new();
    for partition in [0, 1] {
        rig.ask_about(partition, initialize(0, 0)).expect("accepted");
    }
    rig.advance(Duration::from_secs(100));
    rig.ask_about(0, initialize(0, 0)).expect("accepted");
    rig.ask(write(-1, &[(0, 9, 2, 1)])).expect("accepted");
    assert!(rig.deleted_to.is_empty());
    rig.advance(Duration::from_secs(200));
    assert_eq!(rig.deleted_to, [Offset(1)], "partition 1 has its snapshot there");
    // The snapshot of partition 1 was so old that it was written again.
    rig.replicate();
    rig.advance(Duration::from_secs(300));
    assert_eq!(rig.deleted_to, [Offset(1), Offset(2)]);
    assert_eq!(rig.reloaded().read(0).batches, batches(&[(0, 9, 2, 1)]));
}

#[test]
fn cold_snapshot_is_written_once_while_nothing_changes() {
    let mut rig = Rig::new();
    rig.ask(initialize(0, 7)).expect("accepted");
    rig.advance(Duration::from_secs(300));
    rig.replicate();
    let ShareRecord::Snapshot(_, Some(snapshot)) = rig.last_record() else { panic!("no snapshot") };
    let times = (snapshot.create_timestamp, snapshot.write_timestamp);
    assert_eq!((snapshot.snapshot_epoch, times), (1, (NOW_MS, NOW_MS + 300_000)));
    rig.advance(Duration::from_secs(300));
    assert!(rig.appends.is_empty(), "nothing has changed since");
    assert_eq!(rig.read(0).start_offset, Some(Offset(7)));
}

#[test]
fn state_of_a_deleted_topic_is_deleted_after_its_pending_change() {
    let mut rig = Rig::new();
    rig.ask(initialize(0, 0)).expect("accepted");
    rig.send(0, write(5, &[]));
    rig.shard.topics_deleted(&[TopicId(Uuid::from_u128(1)), TOPIC].into(), rig.now);
    rig.drain();
    assert_eq!(rig.appends.len(), 1);
    rig.replicate();
    assert_eq!(rig.last_record(), ShareRecord::Snapshot(key(0), None));
    assert_eq!(rig.reloaded().summary().start_offset, None);
}
