//! Checks the states of partitions, brokers and controllers while a quorum is lost and returns.

use std::time::Duration;

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::detector::EventDetector;
use kr_monitor::event::{Change, Event, EventTime};
use kr_monitor::explain;
use kr_monitor::requests::{Failure, Purpose};
use kr_monitor::snapshot::{
    BrokerPulse, Mode, Observation, ObservedValue, Quorum, Source, Time, UnknownReason,
};
use kr_monitor::state::ClusterState;
use kr_monitor::state::health::Health;
use kr_tui::model::msg::Msg;
use kr_tui::theme::Palette;
use kr_wire::ids::{LeaderEpoch, NodeId};

use crate::fixture::{NOW, Robot, topic_partition};

fn second(number: i64) -> Time {
    Time(NOW.0 + number * 1_000)
}

fn failure(at: Time) -> Failure {
    Failure { at, purpose: Purpose::Quorum, node: None, error: "no answer".into(), is_total: false }
}

fn quorum(leader: i32, epoch: i32, time: Time) -> Observation {
    let quorum = Quorum {
        leader: Some(NodeId(leader)),
        epoch: Some(LeaderEpoch(epoch)),
        high_watermark: None,
        voters: Vec::new(),
        observers: Vec::new(),
    };
    Observation::Quorum(ObservedValue::new(Ok(quorum), time, Source::Quorum))
}

fn election(leader: i32, epoch: i32, time: Time, pause_seconds: u64) -> Event {
    let change = Change::Controller {
        from: Some(NodeId(1)),
        to: Some(NodeId(leader)),
        from_epoch: Some(LeaderEpoch(epoch - 1)),
        to_epoch: Some(LeaderEpoch(epoch)),
        without: Some(Duration::from_secs(pause_seconds)),
    };
    Event { when: EventTime::At(time), source: Source::MetadataLog, offset: None, batch: 1, change }
}

/// Returns the controller and the first second of each term, oldest first.
fn terms(cluster: &ClusterState) -> Vec<(Option<i32>, i64)> {
    let terms = cluster.terms.iter().rev();
    terms.map(|term| (term.leader.map(|id| id.0), (term.since.latest().0 - NOW.0) / 1_000)).collect()
}

#[test]
fn partitions_of_a_silent_leader_are_offline_only_without_a_quorum() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    let before = robot.model.cluster_state().counts;
    let silent = UnknownReason::Unreachable("refused".into());
    let pulse = BrokerPulse { id: NodeId(3), applied: Err(silent.clone()), round_trip: Err(silent) };
    let pulses = ObservedValue::new(vec![pulse], NOW, Source::ApiVersions);
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Pulses(pulses))));
    robot.send(Msg::Cluster(ClusterUpdate::Failed(failure(NOW))));
    assert_eq!(robot.model.cluster_state().counts, before);

    robot.send(Msg::Tick(second(5)));

    let cluster = robot.model.cluster_state();
    assert_eq!(cluster.counts.offline, before.offline + 10);
    assert_eq!(cluster.alarms()[0].effects.offline, cluster.counts.offline);
    assert_eq!(cluster.health(&topic_partition("orders", 2)), Some(Health::Offline));
    assert_eq!(cluster.topic_summary("orders").unwrap().worst(), Health::Offline);
    assert_eq!(cluster.controller(), None);

    robot.send(Msg::Cluster(ClusterUpdate::Observed(quorum(1, 43, second(6)))));
    assert_eq!(robot.model.cluster_state().counts, before);
}

#[test]
fn gap_remains_whether_the_log_or_a_poll_reports_the_election_first() {
    for is_poll_first in [true, false] {
        let mut cluster = ClusterState::default();
        cluster.observe(quorum(1, 4, second(0)));
        cluster.observe(quorum(1, 4, second(10)));
        cluster.tick(second(60));
        cluster.fail(failure(second(60)));
        assert_eq!(terms(&cluster), [(Some(1), 0), (None, 10)]);

        if is_poll_first {
            cluster.observe(quorum(2, 5, second(62)));
        }
        cluster.apply_events(vec![election(2, 5, second(61), 50)]);
        cluster.observe(quorum(2, 5, second(63)));

        assert_eq!(terms(&cluster), [(Some(1), 0), (None, 11), (Some(2), 61)]);
    }
}

#[test]
fn log_completes_a_gap_that_began_before_the_first_poll() {
    for starts_in_gap in [true, false] {
        let mut cluster = ClusterState::default();
        cluster.tick(second(30));
        if starts_in_gap {
            cluster.fail(failure(second(30)));
        }
        cluster.observe(quorum(2, 5, second(62)));

        cluster.apply_events(vec![
            election(3, 3, second(0), 1),
            election(1, 4, second(5), 1),
            election(2, 5, second(61), 50),
        ]);

        assert_eq!(terms(&cluster), [(Some(3), 0), (Some(1), 5), (None, 11), (Some(2), 61)]);
    }
}

#[test]
fn lost_connection_is_no_gap() {
    let mut cluster = ClusterState::default();
    cluster.observe(quorum(1, 4, second(0)));
    cluster.fail(Failure { is_total: true, ..failure(second(1)) });
    cluster.tick(second(30));

    assert_eq!(terms(&cluster), [(Some(1), 0)]);
    assert!(!cluster.are_isrs_current());
}

#[test]
fn loss_and_return_of_the_quorum_are_one_event_each() {
    for epoch in [4, 5] {
        let mut detector = EventDetector::default();
        detector.observe(&quorum(1, 4, second(0)));

        let losses = [1, 4, 5].map(|number| detector.observe_silent_quorum(second(number)).is_some());
        let returns = [9, 10].map(|number| detector.observe(&quorum(1, epoch, second(number))).len());

        assert_eq!(losses, [false, true, false]);
        assert_eq!(returns, [1, 0]);
    }
}

#[test]
fn controllers_in_zookeeper_mode_have_terms() {
    let mut brokers = Robot::new(80, 24, Palette::Mono).model.cluster_state().cluster.clone().unwrap().value;
    brokers.mode = Some(Mode::ZooKeeper);
    let mut cluster = ClusterState::default();

    for (number, controller) in (0..).zip([Some(1), Some(1), None, Some(3)]) {
        brokers.zookeeper_controller = controller.map(NodeId);
        cluster.observe(Observation::Cluster(ObservedValue::new(
            brokers.clone(),
            second(number),
            Source::Cluster,
        )));
    }

    assert_eq!(terms(&cluster), [(Some(1), 0), (None, 2), (Some(3), 3)]);
}

#[test]
fn fenced_voter_counts_only_if_it_has_fetched_since() {
    let mut cluster = Robot::new(80, 24, Palette::Mono).model.cluster_state().clone();
    let fenced =
        cluster.events.iter().find(|event| matches!(event.change, Change::Fence(_))).unwrap().when.latest();

    for (delay_ms, lost) in [(-100, vec![NodeId(2)]), (100, vec![])] {
        for voter in &mut cluster.quorum.as_mut().unwrap().value.as_mut().unwrap().voters {
            voter.last_fetch = Some(Time(fenced.0 + delay_ms));
            voter.last_caught_up = voter.last_fetch;
        }
        assert_eq!(explain::margin(&cluster).unwrap().lost, lost);
    }
}
