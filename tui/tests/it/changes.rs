//! Checks that recent changes show their old values, and that states have one word on the screen and another in exports.

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::event::{BrokerChange, Change, Event, EventTime, IsrChange};
use kr_monitor::snapshot::{Observation, Source, Time};
use kr_tui::export;
use kr_tui::model::export_format::ExportFormat;
use kr_tui::model::msg::Msg;
use kr_tui::theme::{Glyphs, Palette, Part};
use kr_wire::ids::{LeaderEpoch, NodeId};

use crate::fixture::{NOW, Robot, script, topic_partition};

/// Returns a screen of 80x24 on which `audit-0` has just moved from broker 1, and `audit-1` has regained broker 3.
fn after_election() -> Robot {
    let election = Change::Leader {
        topic_partition: topic_partition("audit", 0),
        from: Some(NodeId(1)),
        to: Some(NodeId(3)),
        from_epoch: Some(LeaderEpoch(8)),
        to_epoch: Some(LeaderEpoch(9)),
        is_unclean: Some(false),
    };
    let (from, to) = (vec![NodeId(1)], vec![NodeId(1), NodeId(3)]);
    let growth =
        Change::IsrExpand(IsrChange { topic_partition: topic_partition("audit", 1), from, to, epoch: None });
    let event = |change| Event {
        when: EventTime::At(NOW),
        source: Source::MetadataLog,
        offset: None,
        batch: 99,
        change,
    };
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.send(Msg::Cluster(ClusterUpdate::Events(vec![event(election), event(growth)])));
    robot
}

#[test]
fn changes_without_a_lasting_cause_are_marked_for_fifteen_seconds() {
    let mut robot = after_election();
    robot.press("5 /").write("audit").press("enter");
    robot.expect("audit 0 1->3 8->9 1,3").expect("audit 1 1 9 1,3 (broker 3 in)");
    robot.model.theme.glyphs = Glyphs::Unicode;
    robot.send(Msg::Tick(Time(NOW.0 + 14_000)));
    robot.expect("audit 0 1→3 8→9 1,3");

    robot.send(Msg::Tick(Time(NOW.0 + 15_000)));

    robot.expect("audit 0 3 9 1,3").expect("audit 1 1 9 1,3");
}

#[test]
fn earlier_moment_has_the_marks_of_its_time() {
    let mut robot = after_election();
    (1..=20).for_each(|second| robot.send(Msg::Tick(Time(NOW.0 + second * 1_000))));
    robot.press("5 /").write("audit").press("enter").expect("audit 0 3 9");
    robot.press("{").expect("audit 0 1->3 8->9");
}

#[test]
fn missing_replica_is_named_at_80_columns() {
    after_election().press("5").expect("1,3 (broker 2 out)").expect("under-replicated !");
}

#[test]
fn broker_is_down_after_a_clean_shutdown_and_otherwise_only_fenced() {
    let broker = BrokerChange { broker: NodeId(2), epoch: None };
    for (before, word) in
        [(Change::Shutdown(broker.clone()), "2 down !"), (Change::Unfence(broker.clone()), "2 fenced !")]
    {
        let event = |change| Event {
            when: EventTime::At(NOW),
            source: Source::MetadataLog,
            offset: None,
            batch: 99,
            change,
        };
        let mut robot = Robot::fresh(80, 24, Palette::Mono);
        let is_attempt =
            |msg: &Msg| matches!(msg, Msg::Cluster(ClusterUpdate::Observed(Observation::Reach(_))));
        script().into_iter().filter(|msg| !is_attempt(msg)).for_each(|msg| robot.send(msg));

        robot.send(Msg::Cluster(ClusterUpdate::Events(vec![
            event(before),
            event(Change::Fence(broker.clone())),
        ])));

        robot.press("3").expect(word);
    }
}

#[test]
fn quorum_lists_its_epochs_with_their_durations() {
    let change = Change::Controller {
        from: Some(NodeId(3)),
        to: Some(NodeId(1)),
        from_epoch: Some(LeaderEpoch(42)),
        to_epoch: Some(LeaderEpoch(43)),
        without: None,
    };
    let mut robot = Robot::new(80, 24, Palette::Mono);
    let event =
        Event { when: EventTime::At(NOW), source: Source::MetadataLog, offset: None, batch: 99, change };
    robot.send(Msg::Cluster(ClusterUpdate::Events(vec![event])));
    robot.send(Msg::Tick(Time(NOW.0 + 2_000)));
    robot.press("2").expect("Active controller 3->1, epoch 42->43").expect("43 1 12:04:31 2s so far");

    robot.send(Msg::Tick(Time(NOW.0 + 15_000)));

    robot.expect("Active controller 1, epoch 43");
}

#[test]
fn exports_have_the_words_of_the_screen() {
    let mut robot = after_election();
    let csv = export::page(&robot.press("5").model, ExportFormat::Csv).unwrap();
    assert!(
        ["under-replicated\r", "below min ISR\r", "offline\r"].iter().all(|word| csv.contains(word)),
        "{csv}"
    );
    assert!(!csv.contains("->") && !csv.contains("broker"), "{csv}");
    assert!(!robot.text().contains("!!"));

    for word in ["urp", "under-replicated", "state=under-replicated"] {
        robot.press("/").write(word).press("enter").expect("Partitions: 12 of 16").press("esc");
    }
}

#[test]
fn selected_row_keeps_the_color_of_its_problem() {
    let mut robot = Robot::new(80, 24, Palette::Dark);
    let theme = robot.model.theme;
    let backgrounds = |robot: &Robot| {
        let buffer = robot.buffer();
        let row = buffer.content.chunks(80).find(|row| row[1].symbol() == ">").unwrap();
        row.iter().map(|cell| Some(cell.bg)).collect::<Vec<_>>()
    };
    let (alarm, cursor) = (theme.part(Part::Alarm).bg, theme.part(Part::Cursor).bg);

    let offline = backgrounds(robot.press("5"));
    let healthy = backgrounds(robot.press("G"));

    assert!(offline.contains(&alarm) && offline.contains(&cursor));
    assert!(!healthy.contains(&alarm) && healthy.contains(&cursor));
}
