//! Keeps pasted keys, and keys that were typed before a question was drawn, from starting a change.
//!
//! The rule looks at the requests that a key causes, so a dialog that `question_kind` does not know cannot be confirmed
//! at all. Navigation works as usual. `app/keyboard.rs` finds out when a key arrived.

use kr_monitor::recording::input::{Key, KeyCode};

use crate::change::RiskLevel;
use crate::change::dialog::ChangeProgress;
use crate::layout::Areas;
use crate::model::msg::{Cmd, TaskCommand};
use crate::model::question::{Burst, PASTE_PAUSE, Question, QuestionKind, TYPING_PAUSE, TypedKey};
use crate::model::scenario::ScenarioRequest;
use crate::model::{Model, Overlay, Page, Screen};
use crate::update::key_pressed;

const IGNORED_NOTICE: &str = "ignored keys that were pasted or typed ahead";

/// Handles a key from the terminal.
pub fn key(model: &mut Model, typed: TypedKey) -> Vec<Cmd> {
    if ignores(model, typed) {
        model.pause_before_question = TYPING_PAUSE;
        return model.notify(IGNORED_NOTICE);
    }

    let may_change = is_answer(model, typed);
    if may_change {
        model.notice.take_if(|(_, text)| text == IGNORED_NOTICE);
    }

    let mut wanted = key_pressed(model, typed.key);
    wanted.retain(|cmd| may_change || !is_change(cmd));

    // A key that is held down must not answer the question that it has opened.
    model.pause_before_question = if starts_change(model, typed.key) { TYPING_PAUSE } else { PASTE_PAUSE };
    wanted
}

/// Returns true if the key would answer a question, or become part of an answer, although it must not.
pub fn ignores(model: &Model, typed: TypedKey) -> bool {
    if is_answer(model, typed) {
        return false;
    }
    let is_text = !typed.key.ctrl && matches!(typed.key.code, KeyCode::Char(_) | KeyCode::Enter);
    let awaits_answer = matches!(&model.overlay, Some(Overlay::Change(dialog))
        if matches!(dialog.progress, ChangeProgress::Trying | ChangeProgress::Asking));
    (awaits_answer && is_text) || starts_change(model, typed.key)
}

/// Updates the question of the model after a message.
pub fn update_question(model: &mut Model) {
    let kind = question_kind(model);
    if kind != model.question.map(|question| question.kind) {
        model.question = kind.map(|kind| Question { kind, revision: model.revision });
    }
}

fn question_kind(model: &Model) -> Option<QuestionKind> {
    let kind = match &model.overlay {
        Some(Overlay::Change(dialog)) if dialog.progress != ChangeProgress::Asking => return None,
        Some(Overlay::Change(dialog)) if dialog.word.is_some() => QuestionKind::Name,
        Some(Overlay::Change(_)) => QuestionKind::Yes,
        Some(Overlay::Actions { offers, .. }) if offers.iter().any(|offer| offer.level == RiskLevel::Lab) => {
            QuestionKind::FaultMenu
        }
        _ if matches!(model.page(), Page::List { screen: Screen::Lab, .. }) => QuestionKind::Lab,
        _ => return None,
    };
    // A terminal that is too small shows no question.
    Areas::of(model).map(|_| kind)
}

/// Returns true if the key was typed in answer to the current question.
fn is_answer(model: &Model, typed: TypedKey) -> bool {
    let Some(question) = model.question else { return false };
    let is_pasted = match typed.burst {
        Burst::Keystroke => false,
        Burst::Line => question.kind != QuestionKind::Name,
        Burst::Lines => true,
    };
    typed.drawn_question == question.revision && !is_pasted
}

/// Tries the key on a copy of the model.
fn starts_change(model: &Model, key: Key) -> bool {
    question_kind(model).is_some() && key_pressed(&mut model.clone(), key).iter().any(is_change)
}

fn is_change(cmd: &Cmd) -> bool {
    match cmd {
        Cmd::Task(TaskCommand::Act(command)) => !command.is_trial,
        Cmd::Task(TaskCommand::Probe(_)) => true,
        Cmd::Scenario(request) => *request != ScenarioRequest::Leave,
        _ => false,
    }
}
