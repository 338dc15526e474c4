//! Checks the verdict, the line of controller epochs and the events of the overview.

use kr_health::{CauseKind, GroupProblem, GroupSummary, GroupVerdict, Since};
use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::migration::MigrationChange;
use kr_monitor::event::{BrokerChange, Change, Event, EventTime};
use kr_monitor::requests::{Failure, Purpose};
use kr_monitor::snapshot::migration::RegisteredController;
use kr_monitor::snapshot::{
    HiddenLists, Mode, Observation, ObservedValue, Partition, Source, Time, TopicColumns, Topics,
};
use kr_tui::model::msg::Msg;
use kr_tui::theme::Palette;
use kr_wire::ids::{LeaderEpoch, NodeId};

use crate::fixture::{NOW, Robot};

fn observe<T>(robot: &mut Robot, kind: fn(ObservedValue<T>) -> Observation, value: T) {
    let seen = ObservedValue::new(value, robot.clock, Source::Metadata);
    robot.send(Msg::Cluster(ClusterUpdate::Observed(kind(seen))));
}

fn report(robot: &mut Robot, change: Change) {
    let when = EventTime::At(robot.clock);
    let event = Event {
        when,
        source: Source::MetadataLog,
        offset: None,
        batch: robot.model.live.events_seen,
        change,
    };
    robot.send(Msg::Cluster(ClusterUpdate::Events(vec![event])));
}

/// Returns a healthy cluster with ZooKeeper. A topic of the user and an internal one have a partition each.
fn healthy() -> Robot {
    let mut cluster = Robot::new(80, 24, Palette::Mono).model.live.cluster.clone().unwrap().value;
    cluster.brokers[1].is_fenced = false;
    cluster.mode = Some(Mode::ZooKeeper);
    cluster.zookeeper_controller = Some(NodeId(2));

    let mut robot = Robot::fresh(80, 24, Palette::Mono);
    observe(&mut robot, Observation::Cluster, cluster);
    observe(&mut robot, Observation::Topics, topics(&["__consumer_offsets", "orders"], 3));
    observe(&mut robot, Observation::Groups, (Vec::new(), Vec::new()));
    robot
}

fn topics(names: &[&str], in_sync: usize) -> Topics {
    let replicas = &[1, 3, 2].map(NodeId);
    let topics = names.iter().map(|name| {
        let mut topic = TopicColumns::new(*name, None, name.starts_with("__"));
        topic.push(Partition {
            leader: Some(NodeId(1)),
            epoch: None,
            replicas,
            isr: &replicas[..in_sync],
            offline: &[],
        });
        topic.into()
    });
    Topics { is_complete: true, topics: topics.collect(), gone: Vec::new() }
}

fn elect(robot: &mut Robot, epoch: i32) {
    let mut quorum = Robot::new(80, 24, Palette::Mono).model.live.known_quorum().unwrap().clone();
    quorum.leader = Some(NodeId(1));
    quorum.epoch = Some(LeaderEpoch(epoch));
    observe(robot, Observation::Quorum, Ok(quorum));
}

fn first_line(robot: &Robot) -> String {
    robot.text().lines().nth(2).unwrap().trim().to_owned()
}

#[test]
fn healthy_cluster_says_so_and_accounts_for_folded_partitions() {
    assert_eq!(first_line(&healthy()), "* Healthy  3 brokers, 2 partitions in sync (1 internal)");
}

#[test]
fn cluster_is_not_healthy_while_data_is_hidden_or_outdated() {
    let mut hidden = healthy();
    observe(
        &mut hidden,
        Observation::Hidden,
        HiddenLists { topics: None, groups: Some("no group right".into()), sees_only_own_topics: false },
    );
    assert!(first_line(hidden.expect("no group right")).starts_with("? Health unknown"));

    let mut outdated = healthy();
    outdated.send(Msg::Tick(Time(NOW.0 + 300_000)));
    assert!(first_line(&outdated).starts_with("? Health unknown"));
}

#[test]
fn user_with_rights_on_some_topics_gets_a_verdict_about_those() {
    let mut robot = healthy();
    let reason = Some("no right".into());
    observe(
        &mut robot,
        Observation::Hidden,
        HiddenLists { topics: reason.clone(), groups: reason, sees_only_own_topics: true },
    );

    assert!(first_line(&robot).starts_with("* Healthy: your topics and groups"), "{}", robot.text());
}

/// Returns the first line for three groups whose records have waited for five minutes.
fn line_for_groups(kind: CauseKind, members: usize) -> String {
    let problem = GroupProblem {
        waiting_since: Some(Since { at_ms: NOW.0 - 300_000, is_exact: true }),
        limit_ms: (members > 0).then_some(720_000),
        is_overdue: true,
        ..GroupProblem::new(kind, false, Vec::new())
    };
    let summaries = ["analytics", "billing", "search"].map(|id| GroupSummary {
        id: id.into(),
        at_ms: NOW.0,
        state: String::new(),
        members,
        verdict: GroupVerdict::Stuck,
        topics: Vec::new(),
        stuck: None,
        problem: Some(problem.clone()),
        other_problems: Vec::new(),
        unknown_lateness: None,
        last: kr_health::LastActivity::default(),
        findings: Vec::new(),
    });

    let mut robot = healthy();
    observe(&mut robot, Observation::GroupSummaries, summaries.map(Into::into).into());
    first_line(&robot)
}

#[test]
fn stuck_groups_are_in_the_first_line_and_stopped_ones_leave_it_healthy() {
    assert_eq!(
        line_for_groups(CauseKind::StuckGroup, 1),
        "* Brokers healthy: group analytics is stuck for 5m (alarm at 12m), and 2 more"
    );
    assert!(line_for_groups(CauseKind::StoppedGroup, 0).starts_with("* Healthy  3 brokers"));
}

#[test]
fn worst_alarm_is_first_and_notes_are_only_counted() {
    let mut robot = crate::pictures::incident(80, 24);
    robot.press("1").expect("! hanging transaction in audit-0");

    assert!(first_line(&robot).starts_with("! Not healthy: broker 2 is down  1 offline"));
    robot.send(Msg::Resize { columns: 120, rows: 35 });
    assert!(!robot.expect("1 note").text().contains("commits rarely"));
}

#[test]
fn lost_quorum_ends_the_epoch_and_leaves_a_gap() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.send(Msg::Tick(Time(NOW.0 + 50_000)));
    let failure = Failure {
        at: robot.clock,
        purpose: Purpose::Quorum,
        node: None,
        error: "no answer".into(),
        is_total: false,
    };
    robot.send(Msg::Cluster(ClusterUpdate::Failed(failure)));

    robot.expect("node 3, epoch 42 =").expect("=] no controller !");
    assert!(!robot.press("2").expect("- no controller !").text().contains("so far"));

    elect(&mut robot, 43);
    robot.expect("- no controller").press("1").expect("=] no controller [ node 1, epoch 43 =");
}

#[test]
fn current_epoch_keeps_its_label_after_many_elections() {
    let mut robot = Robot::new(60, 24, Palette::Mono);
    for epoch in 43..60 {
        elect(&mut robot, epoch);
        robot.expect(&format!("] node 1, epoch {epoch} ="));
    }
    robot.expect("| ~ node 1");
}

#[test]
fn controller_of_zookeeper_hands_over_to_the_quorum() {
    let mut robot = healthy();
    robot.expect("broker 2, epoch unknown =").expect("elected through ZooKeeper");

    let from = RegisteredController { id: NodeId(2), is_kraft: false, epoch: Some(6) };
    let to = RegisteredController { id: NodeId(1), is_kraft: true, epoch: Some(7) };
    report(&mut robot, Change::Migration(MigrationChange::Handover { from, to }));
    elect(&mut robot, 2);

    robot.expect("broker 2, epoch unknown =").expect("=] handover [ node 1, epoch 2 =");
}

#[test]
fn overview_omits_the_start_of_the_cluster_but_not_the_return_of_a_broker() {
    let broker = BrokerChange { broker: NodeId(1), epoch: None };
    let config = |resource: &str| Change::Config {
        resource: resource.into(),
        key: "segment.bytes".into(),
        value: None,
    };
    let mut robot = healthy();
    robot.send(Msg::Resize { columns: 160, rows: 48 });

    report(&mut robot, Change::Registered(broker.clone()));
    report(&mut robot, Change::Unfence(broker.clone()));
    report(&mut robot, config("topic __consumer_offsets"));
    robot.expect("no notable events").press("7").expect("segment.bytes").press("1");

    report(&mut robot, Change::Fence(broker.clone()));
    report(&mut robot, Change::Unfence(broker));
    report(&mut robot, config("topic orders"));
    robot.expect("broker 1 fenced -> broker 1 back").expect("segment.bytes");
}

#[test]
fn lost_controller_begins_a_new_chain_after_a_recovery() {
    let broker = BrokerChange { broker: NodeId(1), epoch: None };
    let mut robot = healthy();
    report(&mut robot, Change::Fence(broker.clone()));
    report(&mut robot, Change::Unfence(broker));
    robot.expect("broker 1 back");

    let (from, from_epoch) = (Some(NodeId(2)), Some(LeaderEpoch(3)));
    report(&mut robot, Change::Controller { from, to: None, from_epoch, to_epoch: None, without: None });

    assert!(!robot.expect("no active controller").text().contains("broker 1 back"));
}

#[test]
fn each_restart_of_a_quick_roll_has_its_own_chain() {
    let broker = |id| BrokerChange { broker: NodeId(id), epoch: None };
    let mut robot = healthy();
    for id in [1, 2] {
        for step in [Change::Shutdown, Change::Fence, Change::Unfence] {
            report(&mut robot, step(broker(id)));
        }
        robot.expect(&format!("broker {id} shutting down -> broker {id} back"));
    }
}

#[test]
fn short_line_keeps_the_cause_and_the_latest_step() {
    Robot::new(60, 24, Palette::Mono).expect("broker 2 fenced -> ~ -> 12 ISRs shrank");
}

#[test]
fn name_of_a_topic_has_priority_over_its_state() {
    let name = "prod.billing.invoice-line.updated.v1";
    let mut robot = Robot::new(80, 24, Palette::Mono);
    observe(&mut robot, Observation::Topics, topics(&[name], 2));

    robot.press("4").expect(name).press("5").expect(name).expect("1,3 URP !");
}
