//! Tests of the map of leaders and ISRs, from one broker to a hundred.

use std::sync::Arc;
use std::time::Duration;

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::detector::EventDetector;
use kr_monitor::recording::input::{Mouse, MouseAction};
use kr_monitor::requests::{Failure, Purpose};
use kr_monitor::snapshot::throughput::{TopicMeasurement, Writes};
use kr_monitor::snapshot::unrecorded::UnrecordedObservation;
use kr_monitor::snapshot::{
    Broker, BrokerPulse, Cluster, Known, Mode, Observation, ObservedValue, OngoingReassignment, Partition,
    Quorum, QuorumReplica, Reachability, Source, Time, TopicColumns, TopicConfig, Topics, UnknownReason,
};
use kr_tui::export;
use kr_tui::model::export_format::ExportFormat;
use kr_tui::model::msg::Msg;
use kr_tui::theme::{Glyphs, Palette};
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use ratatui::style::Color;

use crate::fixture::{Robot, topic_partition};

/// Screen that polls a cluster with evenly spread replicas.
pub struct Scene {
    pub robot: Robot,
    detector: EventDetector,
    brokers: i32,
    racks: i32,
    topics: Vec<(String, i32)>,
    down: Option<NodeId>,
}

impl Scene {
    fn new(brokers: i32, racks: i32, topics: Vec<(String, i32)>) -> Self {
        let mut robot = Robot::fresh(80, 24, Palette::Dark);
        robot.model.theme.glyphs = Glyphs::Unicode;
        let mut scene =
            Self { robot, detector: EventDetector::default(), brokers, racks, topics, down: None };
        scene.poll();
        scene
    }

    pub fn small(brokers: i32) -> Self {
        Self::new(brokers, 0, vec![("orders".to_owned(), 6), ("payments".to_owned(), 3)])
    }

    fn large(brokers: i32, racks: i32) -> Self {
        Self::new(brokers, racks, (0..200).map(|number| (format!("shop.events.{number:03}"), 6)).collect())
    }

    pub fn observe<T>(&mut self, kind: fn(ObservedValue<T>) -> Observation, value: T) {
        let seen = kind(ObservedValue::new(value, self.robot.clock, Source::Metadata));
        let events = self.detector.observe(&seen);
        self.robot.send(Msg::Cluster(ClusterUpdate::Observed(seen)));
        self.robot.send(Msg::Cluster(ClusterUpdate::Events(events)));
    }

    pub fn wait(&mut self, seconds: i64) {
        self.robot.send(Msg::Tick(Time(self.robot.clock.0 + seconds * 1_000)));
    }

    fn poll(&mut self) {
        let brokers = (1..=self.brokers).map(|id| Broker {
            id: NodeId(id),
            address: format!("broker-{id}:9092").into(),
            rack: (self.racks > 0).then(|| format!("az{}", id % self.racks).into()),
            is_fenced: self.down == Some(NodeId(id)),
            epoch: None,
        });
        let cluster = Cluster {
            id: None,
            mode: Some(Mode::KRaft),
            release: Some("4.1".into()),
            metadata_version: None,
            zookeeper_controller: None,
            brokers: brokers.collect(),
        };
        self.observe(Observation::Cluster, cluster);

        let now = Some(self.robot.clock);
        let end = Some(Offset(9));
        let voters = (101..=103).map(|id| QuorumReplica {
            id: NodeId(id),
            directory: None,
            end,
            last_fetch: now,
            last_caught_up: now,
            address: None,
        });
        let quorum = Quorum {
            leader: Some(NodeId(101)),
            epoch: Some(LeaderEpoch(1)),
            high_watermark: end,
            voters: voters.collect(),
            observers: Vec::new(),
        };
        self.observe(Observation::Quorum, Ok(quorum));

        let topics = (0..self.topics.len()).map(|index| self.topic(index)).collect();
        self.observe(Observation::Topics, Topics { is_complete: true, topics, gone: Vec::new() });
        let configs = self.topics.iter().map(|(name, _)| TopicConfig {
            topic: name.as_str().into(),
            min_isr: Ok(1),
            overrides: Vec::new(),
        });
        self.observe(Observation::Configs, configs.collect());
        self.observe(Observation::OngoingReassignment, Ok(Vec::new()));
        self.observe(Observation::Groups, (Vec::new(), Vec::new()));
    }

    fn topic(&self, index: usize) -> Arc<TopicColumns> {
        let (name, partitions) = &self.topics[index];
        let mut topic = TopicColumns::new(name.as_str(), None, false);
        for first in (index as i32..).take(*partitions as usize) {
            let replicas: Vec<_> =
                (0..self.brokers.min(3)).map(|next| NodeId((first + next) % self.brokers + 1)).collect();
            let isr: Vec<_> = replicas.iter().copied().filter(|id| Some(*id) != self.down).collect();
            let epoch = Some(LeaderEpoch(i32::from(isr[0] != replicas[0])));
            topic.push(Partition {
                leader: Some(isr[0]),
                epoch,
                replicas: &replicas,
                isr: &isr,
                offline: &[],
            });
        }
        Arc::new(topic)
    }

    fn pulse(&mut self, id: i32, round_trip: Known<Duration>) {
        let pulse = BrokerPulse { id: NodeId(id), applied: Ok(Offset(8)), round_trip };
        self.observe(Observation::Pulses, vec![pulse]);
    }

    fn kill(&mut self, id: i32) -> &mut Robot {
        self.pulse(id, Ok(Duration::ZERO));
        self.fence_dead(id)
    }

    /// Fences a broker whose process has ended, and waits for 42 seconds.
    fn fence_dead(&mut self, id: i32) -> &mut Robot {
        self.down = Some(NodeId(id));
        self.poll();
        self.wait(42);
        self.poll();
        self.observe(Observation::Reach, (NodeId(id), Reachability::Refused));
        &mut self.robot
    }

    /// Reports the records that each partition of a topic has received within a second.
    fn write(&mut self, topic: &str, records: &[u32]) {
        self.write_during(Duration::from_secs(1), topic, records);
    }

    fn write_during(&mut self, span: Duration, topic: &str, records: &[u32]) {
        let sum = records.iter().copied().map(u64::from).sum();
        let writes = Writes {
            span,
            records: sum,
            unmeasured: Vec::new(),
            by_partition: records.into(),
            bytes: Ok(sum * 100),
        };
        let measurement = TopicMeasurement {
            topic: topic.into(),
            valid_for: Duration::from_secs(600),
            records: Ok(0),
            size: None,
            writes: Ok(writes),
        };
        let seen = UnrecordedObservation::Throughput(vec![measurement]);
        self.robot.send(Msg::Cluster(ClusterUpdate::Unrecorded(self.robot.clock, seen)));
    }

    /// Compares the frames at three sizes with a snapshot. The smallest is in ASCII.
    fn assert_frames(&mut self, name: &str) {
        let frames = [(160, 45, Glyphs::Unicode), (60, 15, Glyphs::Ascii), (80, 24, Glyphs::Unicode)].map(
            |(columns, rows, glyphs)| {
                self.robot.model.theme.glyphs = glyphs;
                self.robot.send(Msg::Resize { columns, rows });
                self.robot.text()
            },
        );
        assert!(frames[1].is_ascii(), "{}", frames[1]);
        insta::assert_snapshot!(name, frames.join("\n\n"));
    }
}

fn click(robot: &mut Robot, text: &str) {
    let screen = robot.text();
    let (row, line) = (0..).zip(screen.lines()).find(|(_, line)| line.contains(text)).unwrap();
    let column = line[..line.find(text).unwrap()].chars().count() as u16;
    robot.send(Msg::Mouse(Mouse { what: MouseAction::Press, column, row }));
}

#[test]
fn healthy_cluster_shows_leaders_isrs_and_traffic_without_colour() {
    let mut scene = Scene::small(3);
    for records in [10, 30, 20, 40] {
        scene.write("orders", &[records, 50 - records, 12, 0, records, 7]);
        scene.write("payments", &[2, records, 1]);
    }

    scene.assert_frames("healthy");
    scene.robot.expect("● leader ○ in sync ─").expect("orders-0 ● ○ ○ 0 ▂▂▄▄▃▃▅▅ 25").expect("leaders 3 3 3");
    let buffer = scene.robot.buffer();
    let plain = buffer.content.iter().filter(|cell| cell.symbol() == "●" && cell.fg == Color::Reset);
    assert!(plain.count() >= 8, "all leaders but the selected one");
    assert!(scene.robot.model.focus.partitions.is_empty() && scene.robot.model.focus.topics.is_empty());
}

#[test]
fn failover_has_an_arrow_to_the_new_leader() {
    let mut scene = Scene::small(3);
    scene.kill(1);

    scene.assert_frames("failover");
    scene.robot.expect("down 42s").expect("orders-0 ✕ ─").expect("─▶ ● ○ 0→1").expect("leaders 0 6 3");
    Scene::small(3).kill(3).expect("orders-2 ● ◀─").expect("─ ○ ─");
}

#[test]
fn replicas_of_a_silent_broker_are_unknown_without_a_quorum() {
    let mut scene = Scene::small(3);
    scene.wait(8);
    let silent = UnknownReason::Unreachable("no answer".into());
    let failure = Failure {
        at: scene.robot.clock,
        purpose: Purpose::Quorum,
        node: None,
        error: "timed out".into(),
        is_total: false,
    };
    scene.robot.send(Msg::Cluster(ClusterUpdate::Failed(failure)));
    scene.observe(
        Observation::Pulses,
        vec![BrokerPulse { id: NodeId(1), applied: Err(silent.clone()), round_trip: Err(silent) }],
    );
    scene.wait(1);

    scene.assert_frames("lost_quorum");
    scene
        .robot
        .expect("? unknown")
        .expect("orders-0 ? ○ ○ 0 offline !")
        .expect("orders-1 ? ● ○")
        .expect("leaders ? 3 3");
}

#[test]
fn reassignment_comes_first_with_its_added_and_removed_replicas() {
    let mut scene = Scene::new(4, 0, vec![("orders".to_owned(), 6), ("payments".to_owned(), 1)]);
    let replicas = [2, 3, 4, 1].map(NodeId);
    let mut topic = TopicColumns::new("payments", None, false);
    topic.push(Partition {
        leader: Some(NodeId(2)),
        epoch: Some(LeaderEpoch(0)),
        replicas: &replicas,
        isr: &replicas[..3],
        offline: &[],
    });
    scene.observe(
        Observation::Topics,
        Topics { is_complete: false, topics: vec![Arc::new(topic)], gone: Vec::new() },
    );
    let moving = OngoingReassignment {
        topic_partition: topic_partition("payments", 0),
        adding: vec![NodeId(1)],
        removing: vec![NodeId(4)],
    };
    scene.observe(Observation::OngoingReassignment, Ok(vec![moving]));

    scene.assert_frames("reassignment");
    scene.robot.expect("▌payments-0 + ● ○ ○- 0").expect("in sync + adding - removing");
}

#[test]
fn topics_stay_folded_until_the_user_unfolds_them() {
    let mut scene = Scene::large(12, 0);

    scene.assert_frames("200_topics");
    assert!(!scene.robot.expect("broker 1 2 3 4 5 6 7 8 9 10 11 12").text().contains("shop.events.000-"));
    scene.robot.press("enter").expect("shop.events.000-0 ● ○ ○ 0").expect("shop.events.000-5");
    assert!(!scene.robot.press("enter").text().contains("shop.events.000-"));
    scene.robot.press("down enter down e").expect("› shop.events.001-0");
}

#[test]
fn topics_in_trouble_come_first_and_then_the_busiest_in_a_steady_order() {
    let mut scene = Scene::large(12, 0);
    for (first, second, top) in [(100, 90, "012"), (90, 110, "012"), (90, 900, "024")] {
        scene.wait(31);
        scene.write("shop.events.012", &[first]);
        scene.write("shop.events.024", &[second]);
        scene.robot.expect(&format!("▌▸ shop.events.{top}"));
    }

    scene.kill(9).expect("▌▸ shop.events.001");
    scene.kill(4);
    scene.assert_frames("200_topics_failover");
}

#[test]
fn totals_come_first_and_only_the_selected_topic_has_counts() {
    let mut scene = Scene::large(12, 0);
    assert!(!scene.robot.text().contains("out of sync"));

    let robot = scene.kill(4);
    robot.expect("│ leaders 98 98 99 0 201 102").expect("│ out of sync 297 │");
    assert!(robot.text().find("│ out of sync") < robot.text().find("shop.events.000"));
    robot.expect("000 ●1 ●1 ●1 ✕3 ●2 ●1 ○2 ○1").expect("001 ● ● ✕ ● ● ● ○ ○");
    robot.press("down").expect("000 ● ● ● ✕ ● ● ○ ○").expect("001 ●1 ●1 ✕3");
}

#[test]
fn totals_that_do_not_fit_become_shares() {
    Scene::new(16, 0, vec![("orders".to_owned(), 1_600)]).robot.expect("% of leaders 6 6 6");
}

#[test]
fn small_cluster_shows_its_failover_on_a_small_screen() {
    Scene::new(3, 0, vec![("orders".to_owned(), 21)]).kill(1).expect("─▶ ● ○ 0→1");
}

#[test]
fn sparklines_fill_a_wide_screen_on_one_time_axis() {
    for brokers in [3, 12] {
        let mut scene = Scene::new(brokers, 0, vec![("old".to_owned(), 1), ("young".to_owned(), 1)]);
        scene.robot.send(Msg::Resize { columns: 160, rows: 45 });
        for (topic, seconds) in [("old", 4), ("young", 1), ("young", 1)] {
            scene.write_during(Duration::from_secs(seconds), topic, &[10]);
        }

        let text = scene.robot.expect("last 4s").text();
        let bars = |name| text.lines().find(|line| line.contains(name)).unwrap().matches('▅').count();
        assert!(bars("old-0") >= 30, "{text}");
        assert_eq!(bars("young-0"), bars("old-0") / 2);
    }
}

#[test]
fn outage_counts_from_the_last_answer_also_in_a_recording() {
    let mut scene = Scene::small(3);
    scene.wait(100);
    scene.pulse(1, Ok(Duration::ZERO));
    scene.wait(9);
    scene.pulse(1, Err(UnknownReason::Unreachable("no answer".into())));
    scene.robot.expect("no answer 9s");
    scene.fence_dead(1).expect("down 51s");

    // The recording starts new base frames meanwhile.
    for _ in 0..20 {
        scene.wait(60);
        scene.poll();
    }
    scene.robot.expect("down 20m51s").press("[").expect("down 20m");
}

#[test]
fn outage_is_a_lower_bound_without_an_answer_since_the_broker_started() {
    Scene::small(3).fence_dead(1).expect("down >42s");

    let mut scene = Scene::small(3);
    scene.kill(1);
    scene.down = None;
    scene.poll();
    scene.fence_dead(1).expect("down >42s");
}

#[test]
fn fenced_broker_that_answers_counts_from_its_fencing() {
    let mut scene = Scene::small(3);
    scene.kill(1);
    scene.observe(Observation::Reach, (NodeId(1), Reachability::Answers(Duration::ZERO)));
    scene.robot.expect("fenced 42s");

    scene.wait(5);
    scene.observe(Observation::Reach, (NodeId(1), Reachability::Refused));
    scene.robot.expect("down 5s");
}

#[test]
fn hundred_brokers_share_columns_and_rows_name_the_ids() {
    for (racks, name, heading) in [(3, "racks", "az2"), (0, "no_racks", "99 others")] {
        let mut scene = Scene::large(100, racks);
        scene.robot.press("enter").expect("1 1,2,3 0");
        scene.kill(2);

        scene.assert_frames(name);
        scene.robot.expect(heading).expect("down 42s").expect("2→3 3,4 0→1");
        scene.robot.press("tab G enter").expect("› broker 100");
    }
}

#[test]
fn single_broker_is_shown_with_and_without_topics() {
    Scene::small(1).assert_frames("one_broker");

    let mut scene = Scene::new(1, 0, Vec::new());
    scene.assert_frames("no_topic");
    assert!(
        scene.robot.expect("broker 1").expect("Press n to create one").press("n").model.overlay.is_some()
    );
}

#[test]
fn filter_and_sort_list_partitions() {
    let mut robot = Scene::large(12, 0).robot;
    robot.press("/").write("events.17 leader=3").press("enter").expect("▌shop.events.170-0");
    robot.press("esc").expect("200 topics");
    robot.press("s home enter").expect("sorted by topic").press("esc").expect("200 topics");
}

#[test]
fn marked_partitions_and_topics_are_elected() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.press("M").expect("16 marked");
    assert_eq!(robot.model.electable(), [topic_partition("pay.settled.v2", 1), topic_partition("audit", 0)]);

    let mut scene = Scene::large(12, 0);
    let mut topic = TopicColumns::new("shop.events.199", None, false);
    let replicas = [1, 2].map(NodeId);
    topic.push(Partition {
        leader: Some(NodeId(2)),
        epoch: None,
        replicas: &replicas,
        isr: &replicas,
        offline: &[],
    });
    scene.observe(
        Observation::Topics,
        Topics { is_complete: false, topics: vec![Arc::new(topic)], gone: Vec::new() },
    );
    assert_eq!(scene.robot.press("G m").model.electable(), [topic_partition("shop.events.199", 0)]);
}

#[test]
fn second_click_opens_a_row_or_a_broker() {
    for text in ["orders-4", "broker 2"] {
        let mut robot = Scene::small(3).robot;
        click(&mut robot, text);
        click(&mut robot, text);
        robot.expect(&format!("› {text}"));
    }
}

#[test]
fn export_has_the_partitions_with_problems() {
    let rows = |robot: &Robot| export::page(&robot.model, ExportFormat::Csv).unwrap().lines().count() - 1;
    let mut scene = Scene::large(3, 0);
    assert_eq!(rows(&scene.robot), 0);
    assert_eq!(rows(scene.kill(1)), 1_200);
}

#[test]
fn long_names_lose_their_shared_start_first() {
    let topics =
        ["billing", "search"].map(|team| (format!("prod.eu-west-1.shop.{team}.created-events.v1"), 1));
    Scene::new(12, 0, topics.into()).robot.expect("…billing.").expect("…search.");
}

#[test]
fn failover_with_a_moment_without_a_leader_keeps_its_arrow() {
    let mut scene = Scene::new(3, 0, vec![("orders".to_owned(), 1)]);
    let replicas = [1, 2, 3].map(NodeId);
    let mut topic = TopicColumns::new("orders", None, false);
    topic.push(Partition {
        leader: None,
        epoch: Some(LeaderEpoch(0)),
        replicas: &replicas,
        isr: &replicas,
        offline: &[],
    });
    scene.observe(
        Observation::Topics,
        Topics { is_complete: true, topics: vec![Arc::new(topic)], gone: Vec::new() },
    );

    scene.kill(1).expect("▶ ●");
}
