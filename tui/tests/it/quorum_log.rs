//! Tests of the metadata log on the page of the quorum: it shows only what was read.

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::snapshot::unrecorded::{EpochStart, UnrecordedObservation};
use kr_monitor::snapshot::{Observation, Quorum, QuorumReplica, Time};
use kr_tui::model::msg::Msg;
use kr_tui::theme::Palette;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};

use crate::fixture::{NOW, Robot};

/// Returns the page of the quorum after a response with a change.
fn page_after(change: impl FnOnce(&mut Quorum)) -> Robot {
    let mut robot = Robot::new(120, 35, Palette::Mono);
    let mut seen = robot.model.live.quorum.clone().unwrap();
    change(seen.value.as_mut().unwrap());
    robot.send(Msg::Cluster(ClusterUpdate::Observed(Observation::Quorum(seen))));
    robot.press("2");
    robot
}

#[test]
fn epoch_is_drawn_only_if_its_start_was_read() {
    page_after(|_| {}).expect("| epoch 42 |");

    let mut polled = page_after(|quorum| quorum.epoch = Some(LeaderEpoch(43)));
    polled.expect("epoch unknown");

    let start = EpochStart { offset: Offset(900), epoch: LeaderEpoch(43), previous: Some(LeaderEpoch(42)) };
    polled.send(Msg::Cluster(ClusterUpdate::Unrecorded(Time(0), UnrecordedObservation::LateEpoch(start))));
    polled.expect("| epoch 43 |");
}

#[test]
fn voter_without_an_end_offset_is_unknown() {
    page_after(|quorum| quorum.voters[1].end = None).expect("node 2 voter, down ? offsets unknown");
}

#[test]
fn outdated_offsets_are_marked_as_last_known() {
    let mut robot = page_after(|_| {});
    assert!(!robot.expect("node 3 active").text().contains("last known"));

    robot.send(Msg::Tick(Time(NOW.0 + 60_000)));

    robot.expect("Metadata log, last known").expect("last known high watermark").expect("node 3 voter");
}

#[test]
fn many_observers_leave_room_for_the_list_and_the_epochs() {
    let mut robot = page_after(|quorum| {
        let observer = quorum.observers[0].clone();
        quorum.observers.extend((5..=300).map(|id| QuorumReplica { id: NodeId(id), ..observer.clone() }));
        quorum.observers[200].last_fetch = Some(Time(NOW.0 - 60_000));
    });

    robot.expect("Metadata log (8 of 300)").expect("node 204 observer, no fetch");
    robot.expect("FETCH-AGE").expect("DURATION");
}
