//! Tests of all keys in all states of the screen. A change is sent only by the key that the screen names for it.
//! Nothing happens while the screen is too small, and text typed or pasted into an overlay never runs as commands.

use std::collections::HashSet;

use kr_monitor::cluster_update::ClusterUpdate;
use kr_monitor::poller::PollerCommand;
use kr_monitor::recording::input::{Key, KeyCode};
use kr_monitor::requests::{Failure, Purpose};
use kr_monitor::snapshot::Time;
use kr_tui::change::CommandResult;
use kr_tui::commands::parse_key;
use kr_tui::model::msg::{Cmd, Msg, RunningCommand, TaskCommand};
use kr_tui::model::{Model, Overlay};
use kr_tui::theme::Palette;
use kr_tui::update::update;

use crate::fixture::{NOW, Robot};
use crate::robot::reviewed;

/// Pages with the keys that open them.
const PAGES: &[(&str, &str)] = &[
    ("pulse", "1"),
    ("quorum", "2"),
    ("brokers", "3"),
    ("topics", "4"),
    ("partitions", "5"),
    ("groups", "6"),
    ("events", "7"),
    ("lab", "8"),
    ("transactions", "9"),
    ("acls", "0"),
    ("topic", "4 d"),
    ("partition", "5 enter"),
    ("records", "5 enter r"),
    ("broker", "3 enter"),
    ("event", "7 enter"),
];

/// Overlays with the keys that open them.
const WINDOWS: [(&str, &str); 10] = [
    ("help", "?"),
    ("palette", ":"),
    ("requests", "@"),
    ("recording", "w"),
    ("filter", "5 /"),
    ("sort", "5 s"),
    ("columns", "5 c"),
    ("export", "5 x"),
    ("actions", "4 !"),
    ("input", "6 ! enter"),
];

/// Keys that inject a fault into the selected node of a development cluster without confirmation. The Lab shows them.
const FAULTS: [char; 11] = ['K', 'P', 'C', 'O', 'U', 'H', 'X', 'W', 'F', 'D', 'R'];

fn robot(keys: &str) -> Robot {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.press(keys);
    robot
}

fn errands(robot: &Robot) -> Vec<RunningCommand> {
    let sent = robot.wanted.iter().filter_map(|cmd| match cmd {
        Cmd::Task(TaskCommand::Act(command_run)) => Some(command_run.clone()),
        _ => None,
    });
    sent.collect()
}

/// Returns the dialog for the deletion of topic `audit` in each of its stages.
fn deletions() -> Vec<(&'static str, Robot)> {
    let said = |code, said: &str| CommandResult {
        code,
        messages: crate::robot::messages(said),
        ..CommandResult::default()
    };
    let trying = || robot("4 ! G enter");
    let (mut asking, mut refused) = (trying(), trying());
    let trial = errands(&asking).pop().expect("the dry run was sent");
    asking.send(Msg::CommandEnded(trial.clone(), reviewed(Some("audit"))));
    refused.send(Msg::CommandEnded(trial, said(5, "error: may not delete topic audit")));
    let mut doing = trying();
    let trial = errands(&doing).pop().expect("the dry run was sent");
    doing.send(Msg::CommandEnded(trial, reviewed(Some("audit"))));
    doing.write("audit").press("enter");
    vec![("dry run", trying()), ("name asked for", asking), ("error", refused), ("change under way", doing)]
}

/// Returns all states in which changes are allowed.
fn states() -> Vec<(&'static str, Robot)> {
    let opened = PAGES.iter().chain(&WINDOWS).map(|(name, keys)| (*name, robot(keys)));
    let mut question = robot("5 / a u d i t enter g p");
    question.gets_review(None);
    opened.chain([("question", question)]).chain(deletions()).collect()
}

/// Returns all keys that a terminal can send.
fn keys() -> Vec<Key> {
    let letters = (' '..='~').map(|letter| Key { code: KeyCode::Char(letter), ctrl: false, alt: false });
    let control = ('a'..='z').map(|letter| Key { code: KeyCode::Char(letter), ctrl: true, alt: false });
    let named = "enter esc tab backtab backspace delete up down left right home end pageup pagedown";
    letters
        .chain(control)
        .chain(named.split(' ').map(|name| parse_key(name).expect("the name is that of a key")))
        .collect()
}

/// Returns the commands that a message causes, except requests to the cluster.
fn effects(model: &Model, msg: Msg) -> (Model, Vec<Cmd>) {
    let mut model = model.clone();
    let mut wanted = update(&mut model, msg);
    wanted.retain(|cmd| !matches!(cmd, Cmd::Poll(PollerCommand::Focus(_) | PollerCommand::Ask(_))));
    (model, wanted)
}

/// Returns true if the command changes the cluster. A dry run does not.
fn is_change(cmd: &Cmd) -> bool {
    match cmd {
        Cmd::Task(TaskCommand::Act(command_run)) => !command_run.is_trial,
        Cmd::Task(TaskCommand::Probe(_)) | Cmd::Scenario(_) => true,
        _ => false,
    }
}

#[test]
fn a_change_is_sent_only_by_the_key_that_the_screen_names() {
    let mut sent = HashSet::new();
    for (name, robot) in states() {
        for key in keys() {
            let (_, wanted) = effects(&robot.model, Msg::Key(key));
            if wanted.iter().any(is_change) {
                sent.insert((name, key));
            }
        }
    }
    let letter = |letter| Key { code: KeyCode::Char(letter), ctrl: false, alt: false };
    let mut named: HashSet<_> =
        FAULTS.into_iter().chain("Ltpczmados".chars()).map(|key| ("lab", letter(key))).collect();
    named.extend([("question", letter('y')), ("question", letter('Y'))]);
    assert_eq!(sent, named);
}

#[test]
fn recordings_the_past_read_only_screens_and_lost_clusters_allow_no_changes() {
    type Restriction = (&'static str, fn(&mut Robot));
    let restrict: [Restriction; 4] = [
        ("recording", |robot| {
            robot.press("[");
            robot.model.playback.replay = Some(1.0);
        }),
        ("past", |robot| _ = robot.press("[")),
        ("read-only", |robot| robot.model.settings.is_read_only = true),
        ("no broker", |robot| {
            let (at, purpose, error) = (Time(NOW.0 + 1), Purpose::Connect, "refused".into());
            robot.send(Msg::Cluster(ClusterUpdate::Failed(Failure {
                at,
                purpose,
                node: None,
                error,
                is_total: true,
            })));
        }),
    ];
    for (restriction, restrict) in restrict {
        for &(name, page) in PAGES {
            let mut robot = Robot::new(120, 40, Palette::Mono);
            restrict(&mut robot);
            robot.press(page);
            for key in keys() {
                let (_, wanted) = effects(&robot.model, Msg::Key(key));
                // The supervisor undoes faults of a development cluster even if no broker responds.
                let is_fault = restriction == "no broker" && name == "lab";
                let acts =
                    wanted.iter().any(|cmd| is_change(cmd) || matches!(cmd, Cmd::Task(TaskCommand::Act(_))));
                // A scenario has its own cluster.
                let is_scenario = restriction == "read-only" && matches!(wanted[..], [Cmd::Scenario(_)]);
                assert!(is_fault || is_scenario || !acts, "{restriction}, {name}, {key:?}: {wanted:?}");
            }
        }
    }
}

#[test]
fn too_small_screen_ignores_commands() {
    for (name, mut robot) in states() {
        robot.send(Msg::Resize { columns: 40, rows: 10 });
        robot.expect("terminal too small");
        let page = |model: &Model| {
            let lists: Vec<_> =
                model.lists.values().map(|list| (list.cursor.clone(), list.sort, list.marks.len())).collect();
            (model.overlay.clone(), model.path.clone(), model.playback.moment, model.theme, lists)
        };
        let inputs = keys().into_iter().map(Msg::Key).chain([Msg::Paste("audit".to_owned())]);
        for input in inputs {
            let (model, wanted) = effects(&robot.model, input.clone());
            let leaves = |cmd: &Cmd| matches!(cmd, Cmd::Quit | Cmd::Suspend);
            assert!(wanted.iter().all(leaves), "{name}, {input:?}: {wanted:?}");
            assert_eq!(page(&model), page(&robot.model), "{name}, {input:?}");
        }
    }
}

/// For example, the dry run fails while the user is still typing the name of the topic.
#[test]
fn text_typed_into_an_overlay_does_not_run_as_commands() {
    let text: String = (' '..='~').filter(|letter| !"?@wy".contains(*letter)).collect();
    let takes_keys =
        ["filter", "palette", "input", "sort", "columns", "export", "question", "name asked for"];
    let windows = states()
        .into_iter()
        .filter(|(name, robot)| robot.model.overlay.is_some() && !takes_keys.contains(name));
    let mut tried = 0;
    for (name, mut robot) in windows {
        robot.wanted.clear();
        let path = robot.model.path.clone();
        robot.write(&text);
        assert!(robot.model.overlay.is_some(), "{name} was closed by text");
        assert_eq!(robot.model.path, path, "{name}");
        assert!(robot.wanted.iter().all(|cmd| matches!(cmd, Cmd::Poll(PollerCommand::Focus(_)))), "{name}");
        robot.press("esc");
        assert_eq!(robot.model.overlay, None, "{name}");
        tried += 1;
    }
    assert_eq!(tried, 7);
}

#[test]
fn y_within_other_text_does_not_confirm() {
    let mut robot = robot("5 / a u d i t enter g");
    robot.wanted.clear();
    // The user believes that the filter input is open.
    robot.write("p").gets_review(None).write("ay");
    assert!(errands(&robot).is_empty());
    robot.expect("is not y").press("backspace backspace y");
    assert_eq!(errands(&robot).len(), 1);
}

#[test]
fn pasted_text_runs_no_command() {
    for (name, robot) in states() {
        for text in ["K", "y", "audit\r", "q\n!\ny\n", "\u{1b}[A:quit\r"] {
            let (model, wanted) = effects(&robot.model, Msg::Paste(text.to_owned()));
            assert_eq!(wanted, [], "{name}, {text:?}");
            assert_eq!(model.path, robot.model.path, "{name}, {text:?}");
            let progress = |model: &Model| match &model.overlay {
                Some(Overlay::Change(dialog)) => Some((dialog.progress.clone(), dialog.typed.clone())),
                _ => None,
            };
            assert_eq!(progress(&model), progress(&robot.model), "{name}, {text:?}");
        }
    }
}

#[test]
fn pasted_filter_applies_at_once() {
    let mut robot = robot("5 /");
    robot.send(Msg::Paste("topic=audit\n".to_owned()));
    robot.expect("Partitions: 2 of 16");
}

#[test]
fn every_key_in_the_bottom_line_works() {
    let others =
        [("alarms", "A"), ("contexts", "ctrl-x"), ("form", "n"), ("search", "4 r /"), ("group", "6 e")];
    for (name, robot) in states().into_iter().chain(others.map(|(name, keys)| (name, robot(keys)))) {
        // A notice or the filter replaces the keys.
        if name == "filter" || robot.model.notice.is_some() {
            continue;
        }

        let before = robot.text();
        // A tall window covers the line from its corner on.
        let bottom_line = before.rsplit('\n').next().unwrap().split('+').next().unwrap();
        for key in bottom_line.split("  ").filter_map(|hint| hint.split_whitespace().next()) {
            let (model, wanted) = effects(&robot.model, Msg::Key(parse_key(key).expect(bottom_line)));

            let is_rejected = model.notice.as_ref().is_some_and(|(_, text)| text.contains("does nothing"));
            let has_effect = !wanted.is_empty() || kr_tui::view::render(&model) != robot.buffer();
            assert!(has_effect && !is_rejected, "{key} in {name}");
            assert_eq!(wanted.contains(&Cmd::Quit), key == "q", "{key} in {name}");
        }
    }
}
