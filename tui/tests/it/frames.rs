//! Tests of frames: their text at five sizes, and their styles in every palette.

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::{BrokerChange, Change, Event, EventTime};
use kr_monitor::requests::TrafficSummary;
use kr_monitor::snapshot::{
    Group, Observation, ObservedValue, Partition, Source, Time, TopicColumns, Topics,
};
use kr_test_support::sample::sample;
use kr_tui::model::contexts::ContextColor;
use kr_tui::model::msg::Msg;
use kr_tui::theme::{Glyphs, Palette, Part};
use kr_wire::ids::NodeId;
use ratatui::style::Color;

use crate::fixture::{NOW, Robot, lab_story};
use crate::pictures::{SEARCH, incident, open};

const SIZES: [(u16, u16); 5] = [(60, 15), (80, 24), (120, 40), (160, 48), (250, 80)];

/// Screens with the keys that open them.
const SCREENS: [(&str, &str); 11] = [
    ("pulse", "1"),
    ("quorum", "2"),
    ("brokers", "3"),
    ("topics", "4"),
    ("partitions", "5"),
    ("groups", "6"),
    ("events", "7"),
    ("partition", "1 down down enter"),
    ("broker", "3 down enter"),
    ("lab", "8"),
    ("deeds", "1 down down enter !"),
];

/// Pages that need the data of [`incident`], with the keys that open them.
const INCIDENT: [(&str, &str); 9] = [
    ("pulse", "1"),
    ("records", SEARCH),
    ("topics", "4"),
    ("topic", "4 down d"),
    ("config", "4 down ="),
    ("groups", "6"),
    ("group", "6 e"),
    ("transactions", "9"),
    ("acls", "0"),
];

#[test]
fn screens_at_five_sizes() {
    for (columns, rows) in SIZES {
        for (name, keys) in SCREENS {
            let mut robot = Robot::new(columns, rows, Palette::Mono);
            robot.press(keys);
            if name == "lab" {
                robot.press("L");
                lab_story().into_iter().for_each(|msg| robot.send(msg));
            }
            insta::assert_snapshot!(format!("{name}_{columns}x{rows}"), robot.text());
        }
    }
}

#[test]
fn pages_of_an_incident_at_80x24() {
    for (name, keys) in INCIDENT {
        let mut robot = incident(80, 24);
        open(&mut robot, keys);
        insta::assert_snapshot!(format!("incident_{name}"), robot.text());
    }
}

#[test]
fn styles_of_pulse_in_every_palette() {
    for palette in Palette::ALL {
        let robot = Robot::new(80, 24, palette);
        insta::assert_snapshot!(format!("styles_{}", palette.name()), robot.styles());
    }
}

#[test]
fn palettes_differ_only_in_style() {
    let mono = Robot::new(120, 40, Palette::Mono);
    for palette in Palette::ALL {
        assert_eq!(Robot::new(120, 40, palette).text(), mono.text(), "{}", palette.name());
    }
}

#[test]
fn mono_frames_have_no_colour() {
    for (_, keys) in SCREENS {
        let mut robot = Robot::new(120, 40, Palette::Mono);
        robot.press(keys);
        let buffer = robot.buffer();
        let coloured = buffer.content.iter().find(|cell| (cell.fg, cell.bg) != (Color::Reset, Color::Reset));
        assert_eq!(coloured, None, "{keys}");
    }
}

#[test]
fn first_frame_needs_no_broker() {
    let mut robot = Robot::fresh(80, 24, Palette::Mono);
    robot.expect("connecting").expect("loading topics");
}

#[test]
fn small_window_still_shows_the_worst_alarm() {
    let mut robot = Robot::new(40, 5, Palette::Mono);
    robot.expect("terminal too small: 60x15 needed").expect("broker 2 is down !");
}

#[test]
fn ascii_theme_draws_only_ascii() {
    let pages = SCREENS.into_iter().chain(INCIDENT).map(|(_, keys)| keys);
    for keys in sample("ASCII pages", 5, pages.chain(["?", ":", "5 s", "5 m /", "["])) {
        let mut robot = incident(160, 48);
        open(&mut robot, keys);
        let text = robot.text();
        assert!(text.is_ascii(), "{keys}:\n{text}");
    }
}

#[test]
fn unicode_theme_has_sort_arrows_and_block_characters() {
    let mut robot = Robot::new(160, 48, Palette::Dark);
    robot.model.theme.glyphs = Glyphs::Unicode;
    robot.press("5").expect("STATE ▼").expect("▁▁▇").press("S").expect("STATE ▲");
}

#[test]
fn past_is_marked_at_every_size() {
    let mut robot = Robot::new(80, 24, Palette::Dark);
    robot.model.settings.cluster = "payments-production-eu-central-1".to_owned();
    robot.send(Msg::Tick(Time(NOW.0 + 3_000_000)));
    let past = robot.model.theme.part(Part::Past).bg;
    // Each overlay remains open while the size changes.
    for keys in ["[ [", "5 enter", ":", "esc ?"] {
        robot.send(Msg::Resize { columns: 80, rows: 24 });
        robot.press(keys);
        // The mark of a protected context competes for the same line.
        robot.model.settings.is_protected = keys == ":";
        robot.model.settings.color = (keys == ":").then_some(ContextColor::Red);
        let widths = (6..=130).step_by(if keys == "[ [" { 1 } else { 9 }).chain([200, 300]);
        let heights = (1..=50).map(|rows| (60, rows));
        for (columns, rows) in widths.map(|columns| (columns, 15)).chain(heights) {
            robot.send(Msg::Resize { columns, rows });
            let frame = robot.buffer();
            let top: String = (0..columns).map(|x| frame[(x, 0)].symbol()).collect();
            let word = top.find("PAUSED").unwrap_or_else(|| panic!("{keys} at {columns}x{rows}: {top}"));
            assert_eq!(Some(frame[(word as u16, 0)].bg), past, "{keys} at {columns}x{rows}");
            assert!(!top.contains("LIVE"), "{keys} at {columns}x{rows}: {top}");
        }
    }
}

#[test]
fn overview_at_80x24_shows_five_brokers_the_quorum_and_groups() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    let mut seen = robot.model.live.cluster.clone().unwrap();
    for id in [4, 5] {
        let mut broker = seen.value.brokers[0].clone();
        broker.id = NodeId(id);
        seen.value.brokers.push(broker);
    }
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Cluster(seen))));
    robot.expect("| 5 up").expect("down >11s").expect("node 3, epoch 42").expect("offline");
    robot.press("tab tab").expect("GROUP").expect("billing").expect("3,000");
}

#[test]
fn overview_shows_groups_with_problems_first_and_counts_the_others() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    let model = robot.model.live.groups.clone().unwrap().value.0[0].clone();
    let group = |number: usize| Group {
        id: format!("group-{number:02}").into(),
        state: Some(if number == 19 { "PreparingRebalance" } else { "Stable" }.into()),
        ..model.clone()
    };
    let groups = ((0..20).map(group).collect(), Vec::new());
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Groups(ObservedValue::new(
        groups,
        NOW,
        Source::Groups,
    )))));
    robot.press("tab tab").expect("group-19").expect("18 more on page 6");
}

#[test]
fn timeline_does_not_count_new_brokers_as_fenced() {
    let mut robot = Robot::fresh(160, 48, Palette::Mono);
    let change = Change::Unfence(BrokerChange { broker: NodeId(1), epoch: None });
    let event =
        Event { when: EventTime::At(NOW), source: Source::MetadataLog, offset: None, batch: 1, change };
    robot.send(Msg::Cluster(ClusterUpdate::Events(vec![event])));
    let text = robot.text();
    let lane = text.lines().find(|line| line.contains("brokers fenced")).unwrap();
    assert!(lane.ends_with(" 0 |"), "{lane}");
}

#[test]
fn names_from_a_cluster_cannot_control_the_terminal() {
    let mut robot = Robot::new(160, 48, Palette::Mono);
    let mut seen = robot.model.live.groups.clone().unwrap();
    seen.value.0[0].id = "a\u{1b}[2J\u{202e}".into();
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Groups(seen))));
    for keys in ["1", "6", "G enter"] {
        let text = robot.press(keys).expect("a\\u{1b}[2J\\u{202e}").text();
        assert!(!text.contains(['\u{1b}', '\u{202e}']), "{keys}");
    }
}

#[test]
fn long_topic_name_is_not_shortened_beside_columns_of_zeros() {
    let name = "customer-profile-changelog-compacted";
    let mut robot = Robot::fresh(80, 24, Palette::Mono);
    let mut topic = TopicColumns::new(name, None, false);
    let replicas = &[NodeId(1)];
    topic.push(Partition { leader: Some(NodeId(1)), epoch: None, replicas, isr: replicas, offline: &[] });
    let topics = Topics { is_complete: true, topics: vec![topic.into()], gone: Vec::new() };
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Topics(ObservedValue::new(
        topics,
        NOW,
        Source::Metadata,
    )))));
    robot.press("4").expect(name);
}

#[test]
fn tabs_are_whole_words_and_include_the_current_one() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.expect("1 Overview 2 Quorum 3 Brokers 4 Topics 5 Partitions 6 Groups 7 Events >");
    robot.press("9").expect("< 4 Topics 5 Partitions 6 Groups 7 Events 8 Lab 9 Transactions 0 ACLs");

    robot.send(Msg::Resize { columns: 60, rows: 15 });
    for key in "1234567890".chars() {
        let title = robot.press(&key.to_string()).model.screen().title();
        robot.expect(&format!("{key} {title}"));
    }
}

#[test]
fn topic_page_is_live_while_the_metadata_log_is_followed() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.send(Msg::Cluster(ClusterUpdate::Traffic(TrafficSummary {
        is_exact: true,
        ..TrafficSummary::default()
    })));
    robot.press("4 d");
    let later = Time(NOW.0 + 40_000);
    let mut quorum = robot.model.live.quorum.clone().unwrap();
    quorum.as_of = later;
    robot.send(Msg::Tick(later));
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Quorum(quorum))));
    robot.expect("* LIVE");
}

#[test]
fn moment_before_the_start_is_not_outdated() {
    let live = Robot::new(80, 24, Palette::Mono).model.live.clone();
    let (mut cluster, mut quorum) = (live.cluster.clone().unwrap(), live.quorum.clone().unwrap());
    (cluster.source, quorum.source) = (Source::MetadataLog, Source::MetadataLog);
    let mut robot = Robot::fresh(80, 24, Palette::Mono);
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Cluster(cluster))));
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Quorum(quorum))));
    robot.send(Msg::Tick(Time(NOW.0 + 600_000)));
    for keys in ["space", "2", "3"] {
        let text = robot.press(keys).expect("PAUSED").text();
        assert!(!text.contains("s old"), "{text}");
    }
}

#[test]
fn suggested_commands_act_on_the_cluster_of_the_screen() {
    let mut robot = Robot::new(160, 48, Palette::Mono);
    robot.model.settings.cli_options = "-c prod".to_owned();
    robot.press("A").expect("`kr -c prod wait --for isr-full`");
}
