//! Tests of the overview's line about a running reassignment.

use std::sync::Arc;

use kr_health::ThrottleShortfall;
use kr_health::nodes::NodeFacts;
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::snapshot::move_sizes::MoveProgress;
use kr_monitor::snapshot::unrecorded::UnrecordedObservation;
use kr_monitor::snapshot::{
    Observation, ObservedValue, OngoingReassignment, Partition, TopicColumns, Topics,
};
use kr_tui::model::msg::Msg;
use kr_wire::ids::NodeId;

use crate::fixture::{Robot, topic_partition};
use crate::map::Scene;

const MIB: u64 = 1 << 20;

/// Reports the partitions of `orders` that are being copied to broker 3.
fn list(scene: &mut Scene, partitions: &[i32]) {
    let moving = partitions.iter().map(|partition| OngoingReassignment {
        topic_partition: topic_partition("orders", *partition),
        adding: vec![NodeId(3)],
        removing: Vec::new(),
    });
    scene.observe(Observation::OngoingReassignment, Ok(moving.collect()));
}

/// Returns a partition of 100 MiB.
fn copied(partition: i32, mib: u64) -> MoveProgress {
    MoveProgress {
        topic: "orders".to_owned(),
        partition,
        replicas: vec![1, 2, 3],
        adding: vec![3],
        removing: Vec::new(),
        bytes_done: Some(mib * MIB),
        bytes_total: Some(100 * MIB),
        unreachable: Vec::new(),
        is_measured: true,
    }
}

/// Reports sizes ten seconds later. Each message adds a millisecond.
fn measure(scene: &mut Scene, rows: Vec<MoveProgress>) -> &mut Robot {
    scene.wait(10);
    let seen = UnrecordedObservation::MoveSizes(Ok(rows));
    scene.robot.send(Msg::Cluster(ClusterUpdate::Unrecorded(scene.robot.clock, seen)));
    &mut scene.robot
}

fn half_done() -> Scene {
    let mut scene = Scene::small(3);
    list(&mut scene, &[0, 1]);
    scene.robot.expect("Moving 2 partitions progress ?");
    measure(&mut scene, vec![copied(0, 10), copied(1, 50)]).expect("30% of 200 MiB, time left ?");
    measure(&mut scene, vec![copied(0, 20), copied(1, 80)]).expect("50% of 200 MiB, 25s left at 4.00 MiB/s");
    scene
}

#[test]
fn completed_moves_count_until_the_reassignment_ends() {
    let mut scene = half_done();
    assert!(scene.robot.model.focus.move_sizes);
    list(&mut scene, &[0]);
    measure(&mut scene, vec![copied(0, 40)]).expect("70% of 200 MiB, 15s left");
    measure(&mut scene, vec![copied(0, 100)]).expect("100% of 200 MiB, waiting for the ISR");

    list(&mut scene, &[]);
    assert!(!scene.robot.text().contains("Moving") && !scene.robot.model.focus.move_sizes);
    list(&mut scene, &[2]);
    measure(&mut scene, vec![copied(2, 5)]).expect(" 5% of 100 MiB, time left ?");
}

#[test]
fn cancelled_move_does_not_count_as_copied() {
    let mut scene = half_done();
    let ids = [1, 2, 3].map(NodeId);
    let mut topic = TopicColumns::new("orders", None, false);
    for replicas in [&ids[..], &ids[..2]] {
        topic.push(Partition { leader: Some(ids[0]), epoch: None, replicas, isr: &ids[..2], offline: &[] });
    }
    scene.observe(
        Observation::Topics,
        Topics { is_complete: false, topics: vec![Arc::new(topic)], gone: Vec::new() },
    );

    list(&mut scene, &[0]);
    measure(&mut scene, vec![copied(0, 40)]).expect("40% of 100 MiB, time left ?");
}

#[test]
fn sizes_that_were_not_read_are_no_number() {
    let denied = MoveProgress { is_measured: false, ..copied(1, 0) };
    let silent = MoveProgress { unreachable: vec![3], ..denied.clone() };
    for (row, reason) in
        [(denied, "? (cannot read the sizes of orders-1)"), (silent, "orders-1 waits for broker 3")]
    {
        assert!(!measure(&mut half_done(), vec![copied(0, 30), row]).expect(reason).text().contains('%'));
    }

    let mut scene = half_done();
    scene.wait(30);
    scene.robot.expect("progress ?");
    half_done().robot.press("[").expect("Moving 2 partitions progress not recorded");
}

#[test]
fn stalled_move_loses_its_remaining_time() {
    let mut scene = half_done();
    for _ in 0..6 {
        measure(&mut scene, vec![copied(0, 20), copied(1, 80)]);
    }
    scene.robot.expect("50% of 200 MiB, time left ?");
}

#[test]
fn move_that_falls_behind_has_no_remaining_time() {
    let shortfall = ThrottleShortfall {
        partitions: [topic_partition("orders", 0)].into(),
        broker: NodeId(3),
        rate: 4 * MIB,
        needed_rate: 8 * MIB,
        seconds: 30,
        advised_rate: 16 * MIB,
        to_raise: [].into(),
    };
    let nodes = NodeFacts { throttle_shortfall: Some(shortfall), ..NodeFacts::default() };

    let mut scene = half_done();
    scene.observe(|seen: ObservedValue<_>| Observation::Nodes(Box::new(seen)), (nodes, None));
    scene.robot.expect("50% of 200 MiB, throttle too low !");
}
