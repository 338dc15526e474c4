//! Checks that the user's own data comes first: folded internal topics, the cluster's traffic, and panes that open.

use std::sync::Arc;
use std::time::Duration;

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::snapshot::throughput::{TopicMeasurement, Writes};
use kr_monitor::snapshot::unrecorded::UnrecordedObservation;
use kr_monitor::snapshot::{Observation, ObservedValue, Partition, Source, TopicColumns, Topics};
use kr_tui::export;
use kr_tui::model::export_format::ExportFormat;
use kr_tui::model::msg::Msg;
use kr_tui::theme::{Palette, Tone};
use kr_wire::ids::NodeId;

use crate::fixture::{NOW, Robot};
use crate::pictures::incident;

/// Returns a screen with the healthy topics `orders` and `refunds`, and an internal one with this many replicas in sync.
fn with_internal_topic(in_sync: usize) -> Robot {
    let replicas = [1, 3, 2].map(NodeId);
    let topic = |name: &str, partitions: usize, replicas: &[NodeId], isr: &[NodeId]| {
        let mut topic = TopicColumns::new(name, None, name.starts_with("__"));
        for _ in 0..partitions {
            topic.push(Partition { leader: Some(NodeId(1)), epoch: None, replicas, isr, offline: &[] });
        }
        Arc::new(topic)
    };
    let topics = vec![
        topic("__consumer_offsets", 50, &replicas, &replicas[..in_sync]),
        topic("orders", 3, &replicas[..2], &replicas[..2]),
        topic("refunds", 1, &replicas[..2], &replicas[..2]),
    ];
    let topics = Topics { is_complete: true, topics, gone: Vec::new() };
    let mut robot = Robot::new(90, 24, Palette::Mono);
    let seen = Observation::Topics(ObservedValue::new(topics, NOW, Source::Metadata));
    robot.send(Msg::Cluster(ClusterUpdate::Observed(seen)));
    robot
}

fn writes(topic: &str, records: u64) -> Msg {
    let measurement = TopicMeasurement {
        topic: topic.into(),
        valid_for: Duration::from_secs(15),
        records: Ok(0),
        size: None,
        writes: Ok(Writes {
            span: Duration::from_secs(1),
            records,
            unmeasured: Vec::new(),
            by_partition: [].into(),
            bytes: Ok(records),
        }),
    };
    Msg::Cluster(ClusterUpdate::Unrecorded(NOW, UnrecordedObservation::Throughput(vec![measurement])))
}

#[test]
fn internal_topics_share_one_line_with_their_health() {
    with_internal_topic(3).press("4").expect("Topics: 2").expect("press i to show 1 internal topic: ok");

    let mut robot = with_internal_topic(2);
    let line = "press i to show 1 internal topic: 50 of 50 under-replicated !";
    robot.expect("orders-0").expect("press i to show 1 internal topic: under-replicated !");
    robot.press("5").expect("Partitions: 4").expect("orders 2").expect(line);
    assert!(!robot.text().contains("__consumer_offsets"));
    robot.press("i").expect("Partitions: 54").expect("__consumer_offsets 0");
}

#[test]
fn filters_and_exports_include_folded_topics() {
    let mut robot = with_internal_topic(3);
    let csv = export::page(&robot.press("5").model, ExportFormat::Csv).unwrap();
    assert_eq!(csv.matches("__consumer_offsets").count(), 50);
    robot.press("/").write("consumer").press("enter").expect("Partitions: 50 of 54");
    robot.press("esc").expect("Partitions: 4");
}

#[test]
fn traffic_is_a_lower_bound_until_all_topics_of_the_user_are_measured() {
    let mut robot = with_internal_topic(3);
    assert_eq!(robot.model.focus.measured, ["orders".into(), "refunds".into()]);
    assert!(!robot.text().contains("0 records/s"));
    robot.send(writes("orders", 700));
    robot.expect(", >700 records/s");
    robot.send(writes("refunds", 20));
    robot.expect(", 720 records/s");
}

#[test]
fn traffic_of_zero_is_shown_only_if_all_topics_are_measured() {
    let mut robot = with_internal_topic(3);
    robot.send(writes("orders", 0));
    assert!(!robot.text().contains("0 records/s"));
    robot.send(writes("refunds", 0));
    robot.expect(", 0 records/s");
}

#[test]
fn brokers_and_groups_of_the_overview_can_be_opened() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.press("tab down enter").expect("Overview > broker 2");
    robot.press("esc tab enter").expect("Overview > billing");
    robot.press("esc tab down enter").expect("Overview > pay.settled.v2-1");
}

#[test]
fn page_of_a_broker_opens_its_replicas() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.press("tab down enter").expect("enter replicas");

    robot.press("enter").expect("broker 2 > replicas").expect("Partitions: 14").expect("--broker 2");
    assert!(!robot.text().contains("audit"));
}

#[test]
fn sizes_are_requested_wherever_a_narrow_list_shows_them() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    assert!(robot.press("3").expect("DISK").model.focus.sizes);
    assert!(!robot.press("5").model.focus.sizes);
    assert!(robot.press("s").write("size").press("enter").expect("SIZE").model.focus.sizes);
}

#[test]
fn column_that_does_not_fit_appears_if_it_sorts_the_list() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    assert!(!robot.press("3").text().contains("PREFERRED"));
    robot.press("s").write("preferred").press("enter").expect("PREFERRED");
}

#[test]
fn stuck_group_has_the_colour_of_a_warning_before_it_is_an_alarm() {
    let robot = incident(160, 45);
    let styles = robot.styles();
    let row = styles.lines().find(|line| line.contains("billing") && line.contains("Stable")).unwrap();
    let warning = robot.model.theme.tone(Tone::Warn).fg.unwrap();
    assert!(row.contains(&format!("stuck[{warning}/")), "{row}");
}

#[test]
fn help_begins_with_the_keys_of_the_page() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.press("8 ?").expect("kill the node");
    assert!(!robot.press("esc 5 ?").expect("filter the list").text().contains("kill the node"));
}
