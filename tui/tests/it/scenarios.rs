//! Tests of the Lab's scenarios with scripted progress: their keys, and their page at several sizes.

use std::sync::Arc;
use std::time::Duration;

use kr_client::produce::Acks;
use kr_monitor::lab::report::{Counts, Report};
use kr_monitor::lab::scenario::ControllerState::{Active, Frozen, Standby};
use kr_monitor::lab::scenario::{
    ControllerState, ControllerView, PartitionView, ReplicaView, ScenarioId, ScenarioProgress, StepProgress,
    StepState, StepSubject,
};
use kr_tui::model::msg::{Cmd, Msg};
use kr_tui::model::scenario::{ScenarioRequest, ScenarioUpdate};
use kr_tui::theme::Palette;
use kr_wire::ids::{LeaderEpoch, NodeId};

use crate::fixture::Robot;

const CAPTION: &str = "The others heard nothing from it, and after 0.6s a majority elected controller 2 in epoch 2. \
                       Controller 1 missed the election, and is still in epoch 1.";

/// Returns the zombie controller at its second step, of which this is the state.
fn progress(state: StepState) -> ScenarioProgress {
    let step = |instruction: &str, state| StepProgress {
        instruction: instruction.to_owned(),
        command: "kr dev pause 1 --name dev".to_owned(),
        zookeeper: Some("In ZooKeeper mode, there was no vote."),
        subject: StepSubject::Controllers,
        state,
    };
    let controller = |id, epoch, states: &[ControllerState]| ControllerView {
        id: NodeId(id),
        epoch: Some(LeaderEpoch(epoch)),
        states: states.to_vec(),
    };
    let replica = |id, fault: Option<_>| ReplicaView {
        broker: NodeId(id),
        is_in_sync: fault.is_none(),
        fault,
        broker_epochs: None,
    };

    ScenarioProgress {
        cluster: "dev".to_owned(),
        temporary_because: None,
        steps: vec![
            step("Create the topic.", StepState::Done("Controller 1 is active in epoch 1.".to_owned())),
            step("Freeze controller 1.", state),
            step("Wake controller 1.", StepState::Pending),
        ],
        current: 1,
        controllers: vec![
            controller(1, 1, &[Active, Frozen]),
            controller(2, 2, &[Standby, Active]),
            controller(3, 2, &[Standby]),
        ],
        partition: Some(PartitionView {
            name: "kr-lab-0".to_owned(),
            leader: Some(NodeId(2)),
            epoch: LeaderEpoch(0),
            replicas: vec![replica(2, None), replica(3, None), replica(1, Some("frozen"))],
        }),
        probes: vec![(
            Acks::All,
            Report {
                counts: Counts { acknowledged: 412, read: 412, ..Counts::default() },
                ..Report::default()
            },
        )],
    }
}

fn waiting(seconds: u64) -> StepState {
    let awaited = "the election of another controller".to_owned();
    StepState::Waiting {
        awaited,
        waited: Duration::from_secs(seconds),
        is_overdue: seconds >= 30,
        hindrance: None,
    }
}

impl Robot {
    /// Creates a core in which a scenario is at a step with this state.
    pub fn in_scenario(columns: u16, rows: u16, state: StepState) -> Self {
        let mut robot = Self::new(columns, rows, Palette::Mono);
        robot.press("8 z").gets_progress(progress(state));
        robot.wanted.clear();
        robot
    }

    fn gets_progress(&mut self, progress: ScenarioProgress) -> &mut Self {
        self.send(Msg::Scenario(ScenarioUpdate::Progress(Arc::new(progress))));
        self
    }

    /// Returns the requests to the player and the command runner since the last call.
    fn take_requests(&mut self) -> Vec<Cmd> {
        let mut wanted = std::mem::take(&mut self.wanted);
        wanted.retain(|cmd| matches!(cmd, Cmd::Scenario(_) | Cmd::Task(_)));
        wanted
    }
}

#[test]
fn lab_opens_with_the_list_and_each_key_starts_its_scenario() {
    for (key, id) in ["p", "c", "z", "m", "a", "d"].into_iter().zip(ScenarioId::ALL) {
        let mut robot = Robot::new(80, 24, Palette::Mono);
        robot.press("8").expect(&format!("{key} {} {}", id.title(), id.question()));

        assert_eq!(robot.press(key).take_requests(), [Cmd::Scenario(ScenarioRequest::Start(id))]);
    }
}

#[test]
fn cluster_without_a_lab_starts_no_scenario() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    robot.model.settings.has_lab = false;

    assert_eq!(robot.press("8 z :").write("play-zombie").press("enter").take_requests(), []);
}

#[test]
fn enter_advances_only_a_step_that_is_done() {
    let mut robot = Robot::in_scenario(80, 24, waiting(1));
    robot.expect("Waiting for the election of another controller.");
    assert_eq!(robot.press("enter K z L").take_requests(), []);

    robot
        .gets_progress(progress(waiting(31)))
        .expect("Waited 31s for the election of another controller, but");
    assert_eq!(robot.press("enter").take_requests(), []);

    robot.gets_progress(progress(StepState::Done(CAPTION.to_owned())));
    assert_eq!(robot.press("enter").take_requests(), [Cmd::Scenario(ScenarioRequest::NextStep)]);
}

#[test]
fn failed_cleanup_stays_on_the_page_until_it_is_closed() {
    let mut robot = Robot::in_scenario(80, 24, waiting(1));
    assert_eq!(robot.press("esc").take_requests(), [Cmd::Scenario(ScenarioRequest::Leave)]);
    robot.gets_progress(progress(waiting(2))).expect("Cleaning up");

    robot.send(Msg::Scenario(ScenarioUpdate::Ended(Err("run `kr dev resume 1`".to_owned()))));

    robot.expect("run `kr dev resume 1`").press("esc").expect("Scenarios");
}

#[test]
fn context_cannot_be_switched_during_a_scenario() {
    let mut robot = Robot::in_scenario(80, 24, waiting(1));

    robot.press(":").write("ctx prod").press("enter").expect("a scenario is playing");

    assert!(!robot.wanted.iter().any(|cmd| matches!(cmd, Cmd::ConnectTo(_))));
}

#[test]
fn frames_of_the_list_and_of_a_step() {
    for (columns, rows) in [(60, 15), (80, 24), (120, 40)] {
        let mut list = Robot::new(columns, rows, Palette::Mono);
        let step = Robot::in_scenario(columns, rows, StepState::Done(CAPTION.to_owned()));

        insta::assert_snapshot!(
            format!("{columns}x{rows}"),
            format!("{}\n\n{}", list.press("8").text(), step.text())
        );
    }
}
