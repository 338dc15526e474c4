//! Tests of the brokers and topics on the overview, from one broker to a hundred.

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

use crate::fixture::{Robot, topic_partition};

/// Screen that polls a cluster with evenly spread replicas.
pub struct Scene {
    pub robot: Robot,
    detector: EventDetector,
    brokers: i32,
    racks: i32,
    topics: Vec<(String, i32)>,
    down: Option<NodeId>,
    /// Leader epoch of the partitions that their preferred leader leads.
    epoch: i32,
}

impl Scene {
    fn new(brokers: i32, racks: i32, topics: Vec<(String, i32)>) -> Self {
        let mut robot = Robot::fresh(80, 24, Palette::Dark);
        robot.model.theme.glyphs = Glyphs::Unicode;
        let mut scene =
            Self { robot, detector: EventDetector::default(), brokers, racks, topics, down: None, epoch: 0 };
        scene.poll();
        scene
    }

    pub fn small(brokers: i32) -> Self {
        Self::new(brokers, 0, vec![("orders".to_owned(), 6), ("payments".to_owned(), 3)])
    }

    pub fn large(brokers: i32, racks: i32) -> Self {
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
            let epoch = Some(LeaderEpoch(self.epoch + i32::from(isr[0] != replicas[0])));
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

    pub fn kill(&mut self, id: i32) -> &mut Robot {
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
        let frames = [(120, 35, Glyphs::Unicode), (60, 15, Glyphs::Ascii), (80, 24, Glyphs::Unicode)].map(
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

pub fn click(robot: &mut Robot, text: &str) {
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
    scene.robot.expect("3 leaders 9 replicas").expect("▾ orders 2 2 2 3 of 3");
    scene.robot.expect("orders-0 leader 1, epoch 0 1,2,3 ▂▂▄▄▃▃▅▅ 25");
    assert!(scene.robot.model.focus.partitions.is_empty() && scene.robot.model.focus.topics.is_empty());
}

#[test]
fn dead_broker_is_told_once_with_the_same_counts() {
    let mut scene = Scene::small(3);
    scene.kill(1);

    scene.assert_frames("failover");
    let text = scene.robot.expect("orders-0 leader 1→2, epoch 0→1 2,3 ✕1").text();
    let lines: Vec<&str> = text.lines().collect();
    assert!(lines[2].contains("broker 1 is down  9 partitions under-replicated, none offline"), "{text}");
    assert!(lines[3].contains("broker 1 fenced → 3 leaders moved → 9 ISRs shrank"), "{text}");
    assert!(lines[4].starts_with("╭─ Brokers"), "{text}");
    scene.robot.expect("1 down 42s ░").expect("0 leaders 9 out of sync");

    scene.robot.send(Msg::Resize { columns: 120, rows: 45 });
    scene.robot.expect("Events besides the incident").expect("no notable events");
}

#[test]
fn chain_of_events_begins_anew_after_a_recovery_and_ends_with_the_incident() {
    let mut scene = Scene::small(3);
    scene.robot.send(Msg::Resize { columns: 160, rows: 45 });
    scene.kill(1);
    scene.down = None;
    scene.epoch = 2;
    scene.poll();
    scene.robot.expect("9 ISRs shrank → broker 1 back → 9 ISRs grew → 3 leaders moved");

    scene.wait(5);
    let text = scene.kill(2).expect("broker 2 fenced → 3 leaders moved → 9 ISRs shrank").text();
    assert!(!text.lines().nth(3).unwrap().contains("broker 1"), "{text}");
    scene.wait(600);
    scene.poll();
    scene.robot.expect("broker 2 fenced →");

    scene.down = None;
    scene.poll();
    scene.wait(61);
    scene.poll();
    assert!(scene.robot.text().lines().nth(3).unwrap().starts_with("╭─ Brokers"));
}

#[test]
fn bars_follow_the_leaders_and_only_uneven_ones_are_marked() {
    let mut scene = Scene::new(3, 0, vec![("orders".to_owned(), 13)]);
    assert!(!scene.robot.text().contains(['▲', '▼']), "5, 4 and 4 are even");

    let mut topic = TopicColumns::new("orders", None, false);
    let replicas = [1, 2, 3].map(NodeId);
    for leader in [1, 2, 2].repeat(4) {
        topic.push(Partition {
            leader: Some(NodeId(leader)),
            epoch: None,
            replicas: &replicas,
            isr: &replicas,
            offline: &[],
        });
    }
    scene.observe(
        Observation::Topics,
        Topics { is_complete: true, topics: vec![Arc::new(topic)], gone: Vec::new() },
    );

    scene.assert_frames("uneven");
    let text = scene.robot.expect("4 leaders 12").expect("8 leaders ▲").expect("0 leaders ▼").text();
    let bars = Vec::from_iter(
        text.lines().filter(|line| line.contains("replicas")).map(|line| line.matches('▇').count()),
    );
    assert!(bars[0] > 5 && bars[1].abs_diff(2 * bars[0]) <= 1 && bars[2] == 0, "{text}");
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
    scene.robot.expect("? leaders").expect("last known").expect("▾ orders ? 2 2 3 of 3? offline !");
    scene
        .robot
        .expect("orders-0 leader 1?, epoch 0 1?,2,3 offline !")
        .expect("orders-1 leader 2, epoch 0 2,3,1?");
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
    scene.robot.expect("▌▾ payments").expect("payments-0 leader 2, epoch 0 2,3,4 +1 -4");
}

#[test]
fn topics_stay_folded_until_the_user_unfolds_them() {
    let mut scene = Scene::large(12, 0);

    scene.assert_frames("200_topics");
    assert!(!scene.robot.text().contains("shop.events.000-"));
    scene.robot.press("enter").expect("shop.events.000-0 leader 1, epoch 0 1,2,3");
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
fn idle_topics_share_one_row_until_they_have_traffic_or_a_problem_of_their_own() {
    let mut scene = Scene::large(12, 0);
    assert!(!scene.robot.text().contains("idle"), "their traffic is unknown");
    for number in 0..200 {
        scene.write(&format!("shop.events.{number:03}"), &[if number == 77 { 40 } else { 0 }; 6]);
    }

    scene.assert_frames("idle");
    scene.robot.expect("shop.events.077").expect("▸ 199 idle topics in sync");
    scene.robot.press("G enter").expect("▾ 199 idle topics").press("down").expect("▌▸ shop.events.000");
    scene.robot.press("up enter g");

    scene.wait(16);
    scene.write("shop.events.150", &[1; 6]);
    scene.robot.expect("shop.events.150").expect("198 idle topics");
    scene.kill(4).expect("198 idle topics under-replicated");

    // Without a failed broker, nothing else tells of a replica that is out of sync.
    scene.down = None;
    scene.poll();
    let mut topic = TopicColumns::new("shop.events.199", None, false);
    let replicas = [1, 2].map(NodeId);
    topic.push(Partition {
        leader: Some(NodeId(1)),
        epoch: None,
        replicas: &replicas,
        isr: &replicas[..1],
        offline: &[],
    });
    scene.observe(
        Observation::Topics,
        Topics { is_complete: false, topics: vec![Arc::new(topic)], gone: Vec::new() },
    );
    scene.robot.expect("▌▾ shop.events.199").expect("197 idle topics in sync");
}

#[test]
fn rows_stay_in_place_while_the_user_moves_among_them() {
    let mut scene = Scene::large(12, 0);
    scene.robot.press("down down enter down");
    let rows = scene.robot.model.list().rows.clone();

    scene.write("shop.events.150", &[900]);
    scene.down = Some(NodeId(9));
    for _ in 0..5 {
        scene.wait(10);
        scene.poll();
        assert_eq!(scene.robot.press("down").model.list().rows, rows);
    }

    let cursor = scene.robot.model.list().cursor.clone();
    scene.wait(15);
    assert_ne!(scene.robot.model.list().rows, rows);
    assert_eq!(scene.robot.model.list().cursor, cursor);
}

#[test]
fn new_topic_comes_last_while_the_user_moves() {
    let mut scene = Scene::large(12, 0);
    scene.robot.press("down down");

    scene.topics.insert(0, ("audit".to_owned(), 12));
    scene.poll();

    assert!(!scene.robot.expect("shop.events.000").text().contains("audit"));
    scene.robot.press("end").expect("audit");
}

#[test]
fn thirty_brokers_all_have_a_bar() {
    let mut scene =
        Scene::new(30, 3, (0..500).map(|number| (format!("shop.events.{number:03}"), 10)).collect());
    assert_eq!(
        scene
            .robot
            .text()
            .lines()
            .filter(|line| line.starts_with('│'))
            .flat_map(|line| line.matches(" ▇"))
            .count(),
        30
    );

    scene.kill(17);
    scene.assert_frames("30_brokers");
    scene.robot.expect("17 down 0");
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
fn hundred_brokers_show_those_that_need_attention() {
    let mut scene = Scene::large(100, 3);
    scene.kill(72);

    scene.assert_frames("100_brokers");
    scene.robot.expect("72 down").expect("more on page 3, with");
    scene.robot.press("tab G").expect("▌100").press("enter").expect("› broker 100");
}

#[test]
fn single_broker_is_shown_with_and_without_topics() {
    Scene::small(1).assert_frames("one_broker");

    let mut scene = Scene::new(1, 0, Vec::new());
    scene.assert_frames("no_topic");
    assert!(scene.robot.expect("1 up").expect("Press n to create one").press("n").model.overlay.is_some());
}

#[test]
fn filter_and_sort_list_partitions() {
    let mut robot = Scene::large(12, 0).robot;
    robot.press("/").write("events.17 leader=3").press("enter").expect("▌shop.events.170-0");
    robot.press("esc").expect("▸ shop.events.000");
    robot.press("s home enter").expect("sorted by topic").press("esc").expect("▸ shop.events.000");
}

#[test]
fn marked_partitions_and_topics_are_elected() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.press("M").expect("marked");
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
    for (text, title) in [("orders-4", "orders-4"), ("2  up", "broker 2")] {
        let mut robot = Scene::small(3).robot;
        click(&mut robot, text);
        click(&mut robot, text);
        robot.expect(&format!("› {title}"));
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
fn failover_with_a_moment_without_a_leader_names_the_former_one() {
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

    scene.kill(1).expect("leader 1→2");
}
