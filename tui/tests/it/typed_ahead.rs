//! Pasted keys, and keys that were typed before a question was drawn, start no change. The same keys do so afterwards.

use kr_monitor::lab::Fault;
use kr_monitor::lab::scenario::StepState;
use kr_tui::change::dialog::{ActionEntry, NextDialog};
use kr_tui::change::{ChangeRequest, CommandResult, RiskLevel, TopicDraft};
use kr_tui::commands::{COMMANDS, CommandAction, CommandRisk, parse_key};
use kr_tui::model::Overlay;
use kr_tui::model::msg::{Cmd, Msg, TaskCommand};
use kr_tui::model::question::{Burst, PASTE_PAUSE, TYPING_PAUSE, TypedKey};
use kr_tui::theme::Palette;
use kr_wire::ids::{NodeId, Offset};

use crate::fixture::{Robot, topic_partition};
use crate::record_browser::dead_letter;
use crate::robot::reviewed;

fn robot(keys: &str) -> Robot {
    let mut robot = Robot::new(120, 40, Palette::Mono);
    robot.press(keys);
    robot
}

impl Robot {
    /// Returns the revision of the question on the screen.
    fn question(&self) -> u64 {
        self.model.question.map_or(0, |question| question.revision)
    }

    /// Sends keys that arrived while the question with this revision was the last one drawn.
    fn receive(&mut self, keys: &str, drawn_question: u64, burst: Burst) -> &mut Self {
        for key in keys.split_whitespace() {
            self.send(Msg::Typed(TypedKey { key: parse_key(key).unwrap(), drawn_question, burst }));
        }
        self
    }

    fn type_ahead(&mut self, keys: &str) -> &mut Self {
        self.receive(keys, 0, Burst::Keystroke)
    }

    /// Ends the last command, if there is one.
    fn answer_command(&mut self, result: CommandResult) {
        let command = self.wanted.iter().rev().find_map(|cmd| match cmd {
            Cmd::Task(TaskCommand::Act(command)) => Some(command.clone()),
            _ => None,
        });
        self.wanted.clear();
        if let Some(command) = command {
            self.send(Msg::CommandEnded(command, result));
        }
    }

    /// Returns the number of changes that were started.
    fn changes(&self) -> usize {
        let is_change = |cmd: &&Cmd| match cmd {
            Cmd::Task(TaskCommand::Act(command)) => !command.is_trial,
            other => matches!(other, Cmd::Task(TaskCommand::Probe(_)) | Cmd::Scenario(_)),
        };
        self.wanted.iter().filter(is_change).count()
    }
}

/// Returns the keys that type a name and confirm it.
fn name_keys(name: &str) -> String {
    name.chars().map(|letter| format!("{letter} ")).collect::<String>() + "enter"
}

/// Checks that the keys answer the open question once it is drawn, but neither earlier nor as part of a paste.
fn assert_only_a_typed_answer_counts(robot: &mut Robot, keys: &str, case: &str) {
    let question = robot.question();
    let is_name = matches!(&robot.model.overlay, Some(Overlay::Change(dialog)) if dialog.word.is_some());

    robot.receive(keys, question - 1, Burst::Keystroke).receive(keys, question, Burst::Lines);
    if !is_name {
        robot.receive(keys, question, Burst::Line);
    }
    assert_eq!((robot.changes(), robot.model.under_way), (0, 0), "{case}");
    robot.expect("pasted or typed ahead");

    robot.receive(keys, question, if is_name { Burst::Line } else { Burst::Keystroke });
    assert_eq!(robot.changes(), 1, "{case}");
    assert!(!robot.text().contains("typed ahead"), "{case}");
}

/// Returns a change of each kind that a menu or a form leads to.
fn changes() -> Vec<ChangeRequest> {
    let partition = || topic_partition("audit", 0);
    let draft = TopicDraft { name: "new".to_owned(), partitions: None, replicas: None, configs: Vec::new() };
    vec![
        ChangeRequest::ElectPreferred(vec![partition()]),
        ChangeRequest::ElectUnclean(partition()),
        ChangeRequest::Reassign(partition(), vec![NodeId(1)]),
        ChangeRequest::Drain(NodeId(1)),
        ChangeRequest::ResetOffsets { group: "billing".into(), topic: None, to: "earliest".to_owned() },
        ChangeRequest::SkipRecords { group: "billing".into(), partition: partition(), last: Offset(1) },
        ChangeRequest::Resend { partition: partition(), offset: Offset(1), to: None },
        ChangeRequest::CreateTopic(draft),
        ChangeRequest::AddPartitions("audit".into(), 3),
        ChangeRequest::EditConfig { topic: "audit".into(), key: "retention.ms".to_owned(), value: None },
        ChangeRequest::AbortTransaction(partition(), 1),
        ChangeRequest::TerminateTransaction("payments".into()),
        ChangeRequest::DeleteTopic("audit".into()),
        ChangeRequest::DeleteGroup("billing".into()),
        ChangeRequest::Lab(Fault::Kill, Some(NodeId(1))),
        ChangeRequest::Rebalance("billing".into()),
    ]
}

/// Returns a robot with an open menu that offers only this change.
fn offering(change: &ChangeRequest) -> Robot {
    let begins = NextDialog::Change(change.clone());
    let offer = ActionEntry { title: "change it".to_owned(), level: change.level(), begins, obstacle: None };
    let mut robot = robot("4");
    robot.model.overlay = Some(Overlay::Actions { offers: vec![offer], cursor: Some(0) });
    robot.press("home");
    robot
}

#[test]
fn every_change_needs_an_answer_that_was_typed_after_its_question() {
    for (change, name) in changes().iter().flat_map(|change| [(change, Some("audit")), (change, None)]) {
        let case = format!("{change:?}, name: {name:?}");
        let mut robot = offering(change);
        if change.level() == RiskLevel::Lab {
            assert_only_a_typed_answer_counts(&mut robot, "enter", &case);
            continue;
        }
        let answer = name.map_or("y".to_owned(), name_keys);

        robot.type_ahead("enter").type_ahead(&answer);
        assert_eq!(robot.changes(), 0, "{case}");
        robot.answer_command(reviewed(name));
        assert_only_a_typed_answer_counts(&mut robot, &answer, &case);

        // A protected context asks again.
        robot.answer_command(CommandResult { wanted: Some("prod".to_owned()), ..CommandResult::default() });
        assert_only_a_typed_answer_counts(&mut robot, &name_keys("prod"), &case);
    }
}

#[test]
fn preview_of_an_edited_record_needs_an_answer_that_was_typed_after_it() {
    let mut robot = Robot::with_records(120, 40, vec![dead_letter()]);
    robot.press("W").loads().type_ahead("enter").loads().type_ahead("y");
    robot.answer_command(reviewed(None));

    assert_only_a_typed_answer_counts(robot.expect("Send this record"), "y", "editor");
}

#[test]
fn every_command_of_the_lab_must_be_typed_after_the_lab_was_drawn() {
    for command in COMMANDS.iter().filter(|command| command.danger == CommandRisk::Lab) {
        let in_lab = || match command.what {
            CommandAction::Scenario(_) => Robot::at_step(1, StepState::Done(String::new())),
            _ => robot("8"),
        };
        assert_only_a_typed_answer_counts(&mut in_lab(), command.keys[0], command.name);
        assert_only_a_typed_answer_counts(in_lab().press(":").write(command.name), "enter", command.name);
    }
}

#[test]
fn word_typed_across_the_end_of_a_dry_run_does_not_confirm() {
    let mut robot = robot("n t enter p a");
    robot.answer_command(reviewed(None));

    // The question is not drawn while the user keeps typing.
    assert_eq!(robot.model.pause_before_question, TYPING_PAUSE);
    assert_only_a_typed_answer_counts(robot.type_ahead("y m e n t s"), "y", "payments");
}

#[test]
fn name_that_was_typed_ahead_is_not_confirmed_by_a_later_enter() {
    let mut robot = robot("4 ! G enter");
    robot.answer_command(reviewed(Some("audit")));

    robot.type_ahead("a u d i t").press("enter");

    assert_eq!(robot.changes(), 0);
}

#[test]
fn question_that_returns_must_be_drawn_again() {
    let mut reopened = robot("5 / a u d i t enter g p");
    let question = reopened.gets_review(None).question();
    reopened.receive("esc p", question, Burst::Keystroke).gets_review(None);
    reopened.receive("y", question, Burst::Keystroke);
    assert_only_a_typed_answer_counts(&mut reopened, "y", "reopened");

    let mut resized = robot("5 / a u d i t enter g p");
    let question = resized.gets_review(None).question();
    resized.send(Msg::Resize { columns: 40, rows: 10 });
    resized.send(Msg::Resize { columns: 120, rows: 40 });
    assert_eq!(resized.receive("y", question, Burst::Keystroke).changes(), 0);
}

#[test]
fn other_keys_work_when_they_are_typed_ahead() {
    let paths =
        ["5 / a u d i t enter g p down esc 4 down enter", "8 j j 3 ! j j esc 6", "n n e w enter ctrl-c"];
    for keys in paths {
        let mut ahead = robot("");
        ahead.receive(keys, 0, Burst::Lines);
        assert_eq!(ahead.text(), robot(keys).text(), "{keys}");
    }
}

#[test]
fn question_waits_for_the_repeat_of_a_key_that_may_be_held() {
    let pause = |robot: &Robot| robot.model.pause_before_question;

    assert_eq!(pause(&robot("4 ! G enter")), PASTE_PAUSE);
    assert_eq!(pause(robot("4 ! G enter").type_ahead("y")), TYPING_PAUSE);
    assert_eq!(pause(&robot("3 !")), PASTE_PAUSE);
    assert_eq!(pause(&robot("3 : a c t enter")), PASTE_PAUSE, "enter alone chooses no fault");
}

#[test]
fn burst_is_a_keystroke_only_if_a_person_can_have_typed_it() {
    let cases = [
        (Burst::Keystroke, ["", "y", "y\n", "yes\n"]),
        (Burst::Line, ["OK", "yesterday", "audit\n", "audit\n\n"]),
        (Burst::Lines, ["y\ny", "\ny", "audit\norders\n", "yes\nyes\n"]),
    ];
    for (burst, texts) in cases {
        assert_eq!(texts.map(Burst::from_text), [burst; 4], "{texts:?}");
    }
}
