//! Checks the states of a migration that a real one passes too quickly or too rarely.

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::snapshot::external::{ExternalObservation, MigrationOutage};
use kr_monitor::snapshot::migration::{MigrationObservation, MigrationStatus, RegisteredController};
use kr_monitor::snapshot::{Observation, ObservedValue, Source, Time, UnknownReason};
use kr_tui::model::msg::Msg;
use kr_tui::theme::Palette;
use kr_wire::ids::{LeaderEpoch, NodeId};

use crate::fixture::{NOW, Robot};

fn copying() -> MigrationStatus {
    MigrationStatus {
        phase: Ok("D copy".into()),
        is_final: false,
        registered: Ok(Some(RegisteredController { id: NodeId(3001), is_kraft: true, epoch: Some(7) })),
        quorum_leader: Ok(Some((NodeId(3001), LeaderEpoch(2)))),
    }
}

fn screen(status: MigrationStatus) -> Robot {
    let mut robot = Robot::fresh(80, 24, Palette::Mono);
    let seen = ObservedValue::new(MigrationObservation::Status(Ok(status)), NOW, Source::Migration);
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Migration(seen))));
    robot
}

#[test]
fn status_is_shown_until_it_is_outdated() {
    let mut robot = screen(copying());
    robot.expect("phase D copy").expect("ZooKeeper epoch 7").expect("node 3001, epoch 2");

    robot.send(Msg::Tick(Time(NOW.0 + 60_000)));
    assert!(!robot.expect("phase unknown").expect("=] unknown").text().contains("controller 3001"));
}

#[test]
fn unreadable_sources_are_unknown() {
    let denied = UnknownReason::Denied("denied".into());
    screen(MigrationStatus { registered: Err(denied.clone()), ..copying() })
        .expect("ZooKeeper's controller: unknown: denied");
    screen(MigrationStatus { quorum_leader: Err(denied), ..copying() }).expect("| unknown: denied");
    screen(MigrationStatus { quorum_leader: Ok(None), ..copying() }).expect("no active controller answers !");
}

#[test]
fn pane_fits_on_the_smallest_screen() {
    let mut robot = screen(copying());
    robot.send(Msg::Resize { columns: 60, rows: 15 });
    robot.expect("phase D copy").press("2").expect("phase D copy");
}

#[test]
fn silent_controllers_prevent_an_all_clear() {
    let has_gap =
        |status| screen(status).model.cluster_state().gaps().concat().contains("no active controller");
    assert!(has_gap(MigrationStatus { quorum_leader: Ok(None), ..copying() }));
    assert!(!has_gap(copying()));
}

#[test]
fn alarm_of_the_migration_is_shown_with_its_way_out_until_it_ends() {
    let outage = MigrationOutage {
        check: "M14".to_owned(),
        evidence: String::new(),
        remedy: "restart them in KRaft mode".to_owned(),
    };
    let report =
        |outages| Msg::Cluster(ClusterUpdate::External(ExternalObservation::MigrationOutages(outages)));
    let mut robot = screen(copying());

    robot.send(report(vec![outage]));
    assert!(!robot.expect("brokers serve no metadata").text().contains("no alarms"));
    robot.press("A").expect("restart them in KRaft mode");

    robot.send(report(Vec::new()));
    assert!(!robot.text().contains("serve no metadata"));
}
