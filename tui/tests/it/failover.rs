//! Checks the screen minutes after a failover, with and without the events of it.

use std::sync::Arc;

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::detector::EventDetector;
use kr_monitor::event::{Change, Event, EventTime};
use kr_monitor::snapshot::{Observation, ObservedValue, Partition, Source, Time, TopicColumns, Topics};
use kr_tui::model::msg::Msg;
use kr_tui::theme::Palette;
use kr_wire::ids::{LeaderEpoch, NodeId};

use crate::fixture::{NOW, Robot};

const TWO_MINUTES_MS: i64 = 120_000;

/// Screen that polls a topic with two partitions. Broker 3 always leads the first. The second has the replicas 1,2,3.
struct PolledTopic {
    robot: Robot,
    detector: EventDetector,
}

impl PolledTopic {
    fn new() -> Self {
        Self { robot: Robot::fresh(80, 24, Palette::Mono), detector: EventDetector::default() }
    }

    /// Reports the leader and epoch of the second partition and the ISR of both, and lets two minutes pass.
    fn poll(&mut self, leader: i32, epoch: i32, isr: &[i32]) -> &mut Robot {
        let isr: Vec<NodeId> = isr.iter().copied().map(NodeId).collect();
        let mut topic = TopicColumns::new("orders", None, false);
        for (leader, epoch, replicas) in [(3, 0, [3, 1, 2]), (leader, epoch, [1, 2, 3])] {
            topic.push(Partition {
                leader: Some(NodeId(leader)),
                epoch: Some(LeaderEpoch(epoch)),
                replicas: &replicas.map(NodeId),
                isr: &isr,
                offline: &[],
            });
        }
        let topics = Topics { is_complete: true, topics: vec![Arc::new(topic)], gone: Vec::new() };
        let seen = Observation::Topics(ObservedValue::new(topics, self.robot.clock, Source::Metadata));

        let events = self.detector.observe(&seen);
        self.robot.send(Msg::Cluster(ClusterUpdate::Observed(seen)));
        self.robot.send(Msg::Cluster(ClusterUpdate::Events(events)));
        self.robot.send(Msg::Tick(Time(self.robot.clock.0 + TWO_MINUTES_MS)));
        &mut self.robot
    }
}

fn send_event(robot: &mut Robot, time: Time, change: Change) {
    let event =
        Event { when: EventTime::At(time), source: Source::MetadataLog, offset: None, batch: 99, change };
    robot.send(Msg::Cluster(ClusterUpdate::Events(vec![event])));
}

#[test]
fn moved_leader_is_marked_and_first_until_the_former_one_is_in_sync() {
    // The second case starts on another leader than the preferred one.
    for (former, new) in [(1, 2), (2, 1)] {
        let mut topic = PolledTopic::new();
        topic.poll(former, 4, &[1, 2, 3]);

        let robot = topic.poll(new, 5, &[new, 3]);

        let row = format!("1 {former}->{new} 4->5 {new},3 (broker {former} out)");
        robot.press("1").expect(&format!("orders-1 leader {former}->{new}, epoch 4->5 {new},3 x{former}"));
        robot.press("5").expect(&format!(">orders {row}"));
        robot.press("enter").expect(&format!("leader {former}->{new}"));
        robot.send(Msg::Resize { columns: 160, rows: 45 });
        robot.press("4").expect(&row);
        robot.send(Msg::Resize { columns: 80, rows: 24 });

        topic.poll(new, 5, &[1, 2, 3]).press("5").expect(&format!("orders 1 {new} 5 1,2,3"));
    }
}

#[test]
fn failover_before_the_first_poll_is_marked_with_the_preferred_leader() {
    PolledTopic::new().poll(2, 5, &[2, 3]).press("5").expect(">orders 1 1->2 5 2,3 (broker 1 out)");
}

#[test]
fn watched_failure_of_a_preferred_leader_that_leads_nothing_is_not_marked() {
    let mut topic = PolledTopic::new();
    topic.poll(1, 4, &[1, 2, 3]);
    topic.poll(2, 5, &[2, 3]);
    topic.poll(2, 5, &[1, 2, 3]);

    topic.poll(2, 5, &[2, 3]).press("5").expect(">orders 0").expect("orders 1 2 5 2,3");
}

#[test]
fn partition_without_an_election_is_not_marked() {
    PolledTopic::new().poll(2, 0, &[2, 3]).press("5").expect(">orders 0").expect("orders 1 2 0 2,3");
}

#[test]
fn later_failure_of_the_former_leader_does_not_mark_an_old_election() {
    let mut topic = PolledTopic::new();
    topic.poll(2, 4, &[1, 2, 3]);
    topic.poll(1, 5, &[1, 2, 3]);

    topic.poll(1, 5, &[1, 3]).press("5").expect(">orders 0").expect("orders 1 1 5 1,3 (broker 2 out)");
}

#[test]
fn new_active_controller_is_marked_if_the_former_one_has_been_absent_since() {
    // Node 2 fetched for the last time 20 seconds ago.
    for (age_ms, expected) in
        [(18_000, "controller 2->3, epoch 43->44"), (TWO_MINUTES_MS, "controller 3, epoch 44")]
    {
        let mut robot = Robot::new(80, 24, Palette::Mono);
        for (from, to, epoch) in [(3, 2, 43), (2, 3, 44)] {
            let change = Change::Controller {
                from: Some(NodeId(from)),
                to: Some(NodeId(to)),
                from_epoch: Some(LeaderEpoch(epoch - 1)),
                to_epoch: Some(LeaderEpoch(epoch)),
                without: None,
            };
            send_event(&mut robot, Time(NOW.0 - age_ms), change);
        }

        robot.press("2").expect(expected);
    }
}

#[test]
fn long_topic_name_does_not_cut_off_other_events() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    send_event(
        &mut robot,
        NOW,
        Change::TopicDeleted { topic: "shop.inventory.stock-level-changed.v1".into() },
    );

    robot.press("7").expect("4 leaders moved from broker 2");
}
