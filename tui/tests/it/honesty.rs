//! Tests that outdated values have their age, and that explanations agree with the alarms.

use std::sync::Arc;
use std::time::Duration;

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::{Change, Event, EventTime};
use kr_monitor::explain;
use kr_monitor::requests::TrafficSummary;
use kr_monitor::snapshot::{
    BrokerPulse, Observation, ObservedValue, Partition, PartitionElr, Source, Time, TopicColumns, Topics,
    UnknownReason,
};
use kr_tui::model::Screen;
use kr_tui::model::msg::Msg;
use kr_tui::theme::Palette;
use kr_wire::ids::NodeId;

use crate::fixture::{NOW, Robot, topic_partition};

/// Returns a screen whose data is five minutes old.
fn outdated() -> Robot {
    let mut robot = Robot::new(200, 50, Palette::Mono);
    robot.send(Msg::Tick(Time(NOW.0 + 300_000)));
    robot
}

#[test]
fn every_page_shows_the_age_of_its_data_also_when_paused() {
    for pause in ["", "space"] {
        for keys in ["1", "2", "3", "4", "5", "6", "2 enter", "3 enter", "5 enter", "6 enter"] {
            let text = outdated().press(pause).press(keys).text();
            let below_header = text.split_once('\n').unwrap().1;
            assert!(below_header.contains("5m old") || below_header.contains("5m01s old"), "{keys}:\n{text}");
        }
    }
}

#[test]
fn topic_without_changes_in_the_metadata_log_is_current() {
    for keys in ["4", "4 d", "5 e", "1 e"] {
        let mut robot = outdated();
        let quorum =
            ObservedValue { as_of: robot.model.live.now, ..robot.model.live.quorum.clone().unwrap() };
        robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Quorum(quorum))));
        robot.send(Msg::Cluster(ClusterUpdate::Traffic(TrafficSummary {
            is_exact: true,
            ..TrafficSummary::default()
        })));
        robot.press(keys).expect("* LIVE");
    }
}

#[test]
fn hidden_quorum_does_not_make_a_page_stale() {
    let mut robot = Robot::new(200, 50, Palette::Mono);
    let denied = Err(UnknownReason::Denied("needs Describe on the cluster".into()));
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Quorum(ObservedValue::new(
        denied,
        Time(NOW.0 - 14_000),
        Source::Quorum,
    )))));
    robot.expect("* LIVE");
}

#[test]
fn values_with_polls_of_their_own_have_their_own_age() {
    let (fresh, old) = (Robot::new(200, 50, Palette::Mono), outdated());
    for (screen, id) in [
        (Screen::Brokers, "rtt"),
        (Screen::Topics, "min"),
        (Screen::Partitions, "behind"),
        (Screen::Groups, "lag"),
    ] {
        let column = screen.table().column(id).unwrap();
        let oldest = |robot: &Robot| {
            let cluster = robot.model.cluster_state();
            (screen.table().rows)(cluster).into_iter().filter_map(|row| (column.age)(cluster, row)).max()
        };
        assert_eq!((oldest(&fresh), oldest(&old).map(|age| age.as_secs())), (None, Some(300)), "{id}");
    }
}

#[test]
fn explanation_says_when_its_connection_attempt_was_made() {
    outdated().press(":").write("partition orders-0").press("enter").expect("is down (checked 5m ago)");
}

/// Sets the state of the partition `legacy-0`, whose only replica is on broker 2.
fn set_legacy(robot: &mut Robot, leader: Option<NodeId>) {
    let mut topic = TopicColumns::new("legacy", None, false);
    topic.push(Partition {
        leader,
        epoch: None,
        replicas: &[NodeId(2)],
        isr: leader.as_slice(),
        offline: &[],
    });
    let topics = Topics { is_complete: false, topics: vec![Arc::new(topic)], gone: Vec::new() };
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Topics(ObservedValue::new(
        topics,
        NOW,
        Source::Metadata,
    )))));
}

#[test]
fn killed_single_replica_gets_no_promise_and_its_unclean_election_is_explained() {
    let (mut robot, legacy) = (Robot::new(200, 50, Palette::Mono), topic_partition("legacy", 0));
    set_legacy(&mut robot, None);
    let elr = PartitionElr {
        topic_partition: legacy.clone(),
        eligible: Ok(vec![NodeId(2)]),
        last_known: Ok(vec![]),
    };
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Elr(ObservedValue::new(
        vec![elr],
        NOW,
        Source::MetadataLog,
    )))));
    let before = robot.press(":").write("partition legacy-0").press("enter").text();
    assert!(before.contains("it may lack records") && !before.contains("data loss"), "{before}");
    let (from, to) = (None, Some(NodeId(2)));
    set_legacy(&mut robot, to);
    let change = Change::Leader {
        topic_partition: legacy,
        from,
        to,
        from_epoch: None,
        to_epoch: None,
        is_unclean: Some(true),
    };
    let when = EventTime::At(NOW);
    robot.send(Msg::Cluster(ClusterUpdate::Events(vec![Event {
        when,
        source: Source::MetadataLog,
        offset: None,
        batch: 99,
        change,
    }])));
    assert!(robot.model.live.alarms().iter().any(|alarm| alarm.title.contains("election of legacy-0")));
    assert!(!robot.expect("records that were not flushed may be lost").text().contains("no problems"));
}

#[test]
fn partition_tolerates_no_failure_that_stops_the_quorum_or_has_happened() {
    let mut robot = Robot::new(200, 50, Palette::Mono);
    let said =
        |robot: &Robot| explain::next_failure(&robot.model.live, &topic_partition("audit", 1)).unwrap();
    assert!(
        robot.model.live.alarms().iter().any(|alarm| alarm.evidence.concat().contains("stops the quorum"))
    );
    assert!(
        said(&robot).contains("but if one of nodes 1,3 fails, the controller quorum stops"),
        "{}",
        said(&robot)
    );
    robot.press("3 enter").expect("if node 1 fails, the controller quorum stops");
    let silent = UnknownReason::Unreachable("no answer".into());
    let pulse = BrokerPulse { id: NodeId(3), applied: Err(silent.clone()), round_trip: Err(silent) };
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Pulses(ObservedValue::new(
        vec![pulse],
        NOW,
        Source::ApiVersions,
    )))));
    assert!(said(&robot).starts_with("broker 3 is in the ISR but does not answer"), "{}", said(&robot));
}

#[test]
fn answer_from_before_a_failure_does_not_explain_it() {
    let mut robot = Robot::new(200, 50, Palette::Mono);
    let round_trip = Ok(Duration::from_millis(2));
    let pulse = BrokerPulse { id: NodeId(2), applied: Err(UnknownReason::NotAsked), round_trip };
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Pulses(ObservedValue::new(
        vec![pulse],
        NOW,
        Source::ApiVersions,
    )))));
    let text =
        robot.press(":").write("partition orders-0").press("enter").expect("broker 2 is fenced").text();
    assert!(!text.contains("its process answers"), "{text}");
}
