//! Tests of the keys of the Lab's scenarios, and of the way to their temporary cluster and back.

use std::iter::{repeat, repeat_n};
use std::sync::Arc;
use std::time::Duration;

use kr_monitor::format::Zone;
use kr_monitor::lab::scenario::{Picture, ScenarioId, ScenarioProgress, StepProgress, StepState};
use kr_monitor::poller::PollerCommand;
use kr_tui::commands::{COMMANDS, parse_key};
use kr_tui::export::still::{self, FrameOptions};
use kr_tui::model::contexts::ContextColor;
use kr_tui::model::msg::{Cmd, Msg, TaskCommand};
use kr_tui::model::question::{Burst, TypedKey};
use kr_tui::model::scenario::{ScenarioRequest, ScenarioUpdate};
use kr_tui::model::{Model, Screen};
use kr_tui::theme::Palette;
use kr_tui::update::private_input::PrivateState;

use crate::fixture::{Robot, script, theme};

const STEPS: usize = 4;
const HEADER: &str = "temporary cluster of the Lab";

/// Returns the report of the step with this index. The command of each step is `kr step INDEX`.
fn report(current: usize, state: StepState) -> Msg {
    let states = repeat_n(done(), current).chain([state]).chain(repeat(StepState::Pending));
    let step = |(index, state)| StepProgress {
        instruction: "Do it.".to_owned(),
        command: format!("kr step {index}"),
        remark: None,
        state,
        picture: Picture::default(),
    };
    Msg::Scenario(ScenarioUpdate::Progress(Arc::new(ScenarioProgress {
        cluster: "run-7".to_owned(),
        bootstrap: "127.0.0.1:1,127.0.0.1:2".to_owned(),
        steps: (0..STEPS).zip(states).map(step).collect(),
        current,
    })))
}

fn done() -> StepState {
    StepState::Done("It is done.".to_owned())
}

fn waiting() -> StepState {
    let awaited = "an election".to_owned();
    StepState::Waiting { awaited, waited: Duration::from_secs(1), is_overdue: false, hindrance: None }
}

fn ended(result: Result<(), &str>) -> Msg {
    Msg::Scenario(ScenarioUpdate::Ended(result.map_err(str::to_owned)))
}

impl Robot {
    /// Creates a core in which a scenario is at the step with this index.
    pub fn at_step(index: usize, state: StepState) -> Self {
        let mut robot = Self::new(120, 40, Palette::Mono);
        robot.press("8 z").send(report(index, state));
        robot.wanted.clear();
        robot
    }
}

/// Returns the requests to the player and the command runner since the last call.
fn requests(robot: &mut Robot) -> Vec<Cmd> {
    let mut wanted = std::mem::take(&mut robot.wanted);
    wanted.retain(|cmd| matches!(cmd, Cmd::Scenario(_) | Cmd::Task(_)));
    wanted
}

fn header(robot: &Robot) -> String {
    robot.text().lines().next().unwrap().to_owned()
}

#[test]
fn each_letter_starts_its_scenario() {
    let letters = ["t", "p", "c", "z", "m", "a", "d", "o", "s"];
    assert_eq!(letters.len(), ScenarioId::ALL.len());
    for (key, id) in letters.into_iter().zip(ScenarioId::ALL) {
        let mut robot = Robot::new(120, 40, Palette::Mono);
        robot.press("8").expect(&format!("{key} {}", id.title()));

        assert_eq!(requests(robot.press(key)), [Cmd::Scenario(ScenarioRequest::Start(id))]);
    }
}

#[test]
fn any_cluster_plays_scenarios_but_only_a_dev_cluster_gets_faults() {
    let mut robot = Robot::fresh(80, 24, Palette::Mono);
    robot.model.settings.has_lab = false;
    robot.model.settings.is_read_only = true;

    assert_eq!(requests(robot.press("8 K H").expect("The zombie controller")), []);
    assert!(!robot.model.focus.lab);
    assert_eq!(
        requests(robot.press("z")),
        [Cmd::Scenario(ScenarioRequest::Start(ScenarioId::ZombieController))]
    );
}

#[test]
fn scenario_does_not_start_while_a_change_is_running() {
    let mut robot = Robot::new(80, 24, Palette::Mono);
    assert_eq!(requests(robot.press("8 K")).len(), 1);

    assert_eq!(requests(robot.press("z").expect("a change is still running")), []);
    assert!(!robot.model.is_temporary());
}

#[test]
fn enter_advances_only_a_step_that_is_done_and_leaves_after_the_last() {
    let mut robot = Robot::at_step(1, waiting());
    assert!(!robot.text().contains("enter next step"));
    assert_eq!(requests(robot.press("enter K z L")), []);

    robot.send(report(1, done()));
    assert_eq!(requests(robot.press("enter")), [Cmd::Scenario(ScenarioRequest::NextStep)]);

    robot.send(report(STEPS - 1, done()));
    assert_eq!(requests(robot.press("enter")), [Cmd::Scenario(ScenarioRequest::Leave)]);
}

#[test]
fn arrows_move_through_finished_steps_and_enter_there_begins_none() {
    assert!(!Robot::at_step(0, done()).text().contains("left back"));
    let mut robot = Robot::at_step(2, done());

    robot.expect("$ kr step 2").expect("left back");
    robot.press("left").expect("$ kr step 1").expect("right forward").expect("enter next step");
    robot.press("left left").send(report(2, done()));
    robot.expect("$ kr step 0").press("enter").expect("$ kr step 1");
    robot.press("enter").expect("$ kr step 2").press("left right right").expect("$ kr step 2");

    assert_eq!(requests(&mut robot), []);
    assert_eq!(requests(robot.press("enter")), [Cmd::Scenario(ScenarioRequest::NextStep)]);
}

#[test]
fn pages_show_nothing_of_the_user_and_select_the_temporary_cluster() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.model.settings.cli_options = "-c mine".to_owned();
    robot.model.settings.color = Some(ContextColor::Red);
    robot.model.settings.is_protected = true;

    let preparing = robot.press("8 z 4 y").text();
    assert!(["orders", "PROTECTED", "kr topic"].iter().all(|text| !preparing.contains(text)), "{preparing}");

    robot.wanted.clear();
    robot.send(report(0, waiting()));

    robot.expect("$ kr -b 127.0.0.1:1,127.0.0.1:2 topic list");
    assert!(robot.wanted.iter().any(|cmd| matches!(cmd, Cmd::Poll(PollerCommand::Focus(_)))));
}

#[test]
fn header_names_the_temporary_cluster_and_its_state_at_every_width() {
    let mut robot = Robot::at_step(1, done());
    script().into_iter().for_each(|msg| robot.send(msg));

    for (keys, state) in [("2", "LIVE"), ("space", "PAUSED")] {
        robot.press(keys);
        for columns in 30..=120 {
            robot.send(Msg::Resize { columns, rows: 24 });
            robot.expect(HEADER);
            assert!(columns < 60 || header(&robot).contains(state), "{}", header(&robot));
        }
    }
}

#[test]
fn no_key_or_menu_changes_a_cluster_during_a_scenario() {
    let mut robot = Robot::at_step(1, waiting());
    script().into_iter().for_each(|msg| robot.send(msg));
    let start = robot.model.clone();
    let is_change = |cmd: &Cmd| {
        matches!(
            cmd,
            Cmd::Task(TaskCommand::Act(_) | TaskCommand::Probe(_))
                | Cmd::Scenario(ScenarioRequest::Start(_))
                | Cmd::ConnectTo(_)
        )
    };

    for page in ["1", "2", "3", "4", "5", "6", "8"] {
        for key in COMMANDS.iter().map(|command| command.keys[0]) {
            robot.model = start.clone();
            robot.press(&format!("{page} {key} enter y"));
            assert!(!robot.wanted.iter().any(is_change), "{page} {key}");
        }
    }

    robot.model = start.clone();
    robot.press("4 n").expect("only the scenario changes this cluster");
    robot.model = start;
    robot.press(":").write("ctx prod").press("enter").expect("a scenario is playing");
    assert!(!robot.wanted.iter().any(is_change));
}

#[test]
fn leaving_returns_to_the_lab_of_the_user_with_its_probe() {
    for has_started in [false, true] {
        let mut robot = Robot::new(120, 40, Palette::Mono);
        robot.press("8 L").model.notice = None;
        let before = robot.text();
        robot.press("z").wanted.clear();
        if has_started {
            robot.send(report(1, waiting()));
        }

        assert_eq!(requests(robot.press("esc")), [Cmd::Scenario(ScenarioRequest::Leave)]);
        robot.press("4").send(report(1, done()));
        robot.expect(HEADER).send(ended(Ok(())));

        robot.expect("the scenario has ended").model.notice = None;
        assert_eq!(robot.text(), before);
        assert_eq!(requests(&mut robot), []);
        assert!(matches!(requests(robot.press("K"))[..], [Cmd::Task(TaskCommand::Act(_))]));
    }
}

#[test]
fn key_that_was_typed_for_the_temporary_cluster_injects_no_fault_into_that_of_the_user() {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    let questions = [robot.press("8").model.question, robot.press("z esc").model.question];
    robot.send(ended(Ok(())));
    robot.wanted.clear();

    for question in questions {
        let drawn_question = question.unwrap().revision;
        robot.send(Msg::Typed(TypedKey {
            key: parse_key("K").unwrap(),
            drawn_question,
            burst: Burst::Keystroke,
        }));
    }

    assert_eq!(requests(&mut robot), []);
}

#[test]
fn error_stays_on_the_lab_of_the_user_until_it_is_closed_by_an_unrecorded_key() {
    let mut robot = Robot::at_step(1, waiting());
    robot.press("4").send(ended(Err("no step for an hour")));

    robot.expect("no step for an hour");
    assert!(header(&robot).contains("dev-3"));

    let failed = robot.model.clone();
    for (key, is_hidden) in [("2", false), ("K", true), ("esc", true)] {
        robot.model = failed.clone();
        let after = PrivateState::of(&robot.press(key).model);
        let input = Msg::Key(parse_key(key).unwrap());
        assert_eq!(PrivateState::of(&failed).hides_input(&input, after), is_hidden, "{key}");
    }
    robot.expect("Scenarios");
}

/// Returns the end of a recording that has these keys.
fn replayed(keys: &str) -> Model {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.press(keys);
    let options = FrameOptions {
        at: robot.clock,
        size: None,
        keys: None,
        theme: theme(Palette::Mono),
        zone: Zone::default(),
    };
    still::model(&mut robot.buffer, &options).unwrap()
}

#[test]
fn recorded_keys_of_earlier_releases_keep_their_meaning() {
    for letter in ["t", "o", "s"] {
        let model = replayed(&format!("8 {letter}"));
        assert_eq!(model.scenario, None, "{letter}");
    }

    let model = replayed("8 z 4");
    assert!(model.scenario.is_some());
    assert_eq!((model.screen(), model.settings.cluster.as_str()), (Screen::Topics, "dev-3"));
    assert!(model.live.topic("orders").is_some());
}
