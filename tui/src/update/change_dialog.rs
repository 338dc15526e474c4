//! Dialog of a change: enter missing values, get the review from a dry run, show it, ask for confirmation and run the command.
//!
//! ```text
//!  form ──► trying ──► asking ──► doing ──► done
//!   ▲─────────┘ refused  ▲──────────┘ the context requires another text
//! ```
//! A change that is refused returns to its form with the typed text, and so does tab.
//! Closing the dialog before `doing` changes nothing. Closing it later does not stop the running command; a notice
//! shows its result. Only esc closes the dialog. Names can still be typed after a failed dry run, because their letters
//! would otherwise run as commands.

use std::sync::Arc;

use kr_monitor::poller::{DataRequest, PollerCommand};
use kr_monitor::recording::input::{Key, KeyCode};
use kr_ops::keys::KeySearchProgress;
use kr_ops::resend::write::RecordWrite;
use kr_records::display::FoundRecord;

use crate::change::dialog::{ActionEntry, ChangeProgress, Dialog, NextDialog, TypedIn};
use crate::change::form::{Form, FormKind};
use crate::change::record_editor::{DraftSource, RecordEditor};
use crate::change::{ChangeRequest, CommandResult, RiskLevel};
use crate::model::msg::{Cmd, RunningCommand, TaskCommand};
use crate::model::record_window::{LoadRequest, RecordWindow};
use crate::model::{Model, Overlay};
use crate::update::menu::{self, MenuChoice};
use crate::update::text_input::edit;
use crate::update::{action_menu, record_browser};

/// Opens the menu of actions.
pub fn open_menu(model: &mut Model) -> Vec<Cmd> {
    if let Some(obstacle) = action_menu::forbidden(model, RiskLevel::Lab) {
        return model.notify(obstacle);
    }
    // The offers are stored, so that updates of the cluster do not move entries while the user chooses one.
    match action_menu::offers(model) {
        offers if offers.is_empty() => model.notify("no actions for this row"),
        offers => {
            // A fault has no dialog, so enter alone must not choose one.
            let cursor = (offers[0].level != RiskLevel::Lab).then_some(0);
            model.open(Overlay::Actions { offers, cursor })
        }
    }
}

/// Handles a key while the menu is open.
pub fn menu_key(
    model: &mut Model,
    key: Key,
    mut offers: Vec<ActionEntry>,
    cursor: Option<usize>,
) -> Vec<Cmd> {
    let titles = Vec::from_iter(offers.iter().map(|offer| offer.title.clone()));
    match menu::key(&mut model.menu_text, key, cursor, &titles) {
        MenuChoice::At(cursor) => model.open(Overlay::Actions { offers, cursor }),
        MenuChoice::Taken(index) => choose(model, offers.swap_remove(index)),
        MenuChoice::Left => Vec::new(),
    }
}

fn choose(model: &mut Model, offer: ActionEntry) -> Vec<Cmd> {
    if let Some(obstacle) = offer.obstacle {
        return model.notify(format!("cannot {}: {obstacle}", offer.title));
    }
    match offer.begins {
        NextDialog::Change(change) => begin(model, change),
        NextDialog::Form(kind) => open_form(model, kind),
        NextDialog::Editor(source) => open_editor(model, source),
    }
}

/// Opens the editor with the selected record, or without one with a sample for the topic.
pub fn open_editor_for(model: &mut Model, source: fn(Arc<FoundRecord>) -> DraftSource) -> Vec<Cmd> {
    let sample = || Some(DraftSource::Sample(model.subject_records()?.topic, None));
    model
        .selected_record()
        .cloned()
        .map(source)
        .or_else(sample)
        .map_or(Vec::new(), |source| open_editor(model, source))
}

fn open_editor(model: &mut Model, source: DraftSource) -> Vec<Cmd> {
    match action_menu::forbidden(model, RiskLevel::Change) {
        Some(obstacle) => model.notify(obstacle),
        None => record_browser::load(model, LoadRequest::Draft(source)),
    }
}

/// Returns the window in which a change was typed, with the reason why it was not made.
fn reopened(window: TypedIn, error: Option<String>) -> Overlay {
    match window {
        TypedIn::Form(form) => Overlay::Form(Form { error, ..form }),
        TypedIn::Editor(mut editor) => {
            editor.error = error;
            Overlay::Record(RecordWindow::Editor(editor))
        }
    }
}

/// Opens the form for a change, if such changes are allowed.
pub fn open_form(model: &mut Model, kind: FormKind) -> Vec<Cmd> {
    match action_menu::forbidden(model, RiskLevel::Change) {
        Some(obstacle) => model.notify(obstacle),
        None => model.open(Overlay::Form(Form::new(kind, model.cluster_state()))),
    }
}

/// Opens the form for a change of the selected topic.
pub fn open_topic_form(model: &mut Model, kind: fn(Arc<str>) -> FormKind) -> Vec<Cmd> {
    model.subject_topic().cloned().map_or(Vec::new(), |topic| open_form(model, kind(topic)))
}

/// Handles a key while a form is open.
pub fn form_key(model: &mut Model, key: Key, mut form: Form) -> Vec<Cmd> {
    let cluster = model.shared_cluster_state();
    let fields = form.values.len();
    let is_choosing = form.is_choosing();

    match key.code {
        KeyCode::Esc => return model.notify("nothing was changed"),
        KeyCode::Up if is_choosing => form.choice = form.choice.saturating_sub(1),
        KeyCode::Down if is_choosing => {
            form.choice = (form.choice + 1).min(form.suggestions(&cluster).len().saturating_sub(1));
        }
        KeyCode::Enter | KeyCode::Tab | KeyCode::Char('=') if is_choosing => form.choose(&cluster),
        KeyCode::Tab | KeyCode::Down => form.focus = (form.focus + 1) % fields,
        KeyCode::BackTab | KeyCode::Up => form.focus = (form.focus + fields - 1) % fields,
        KeyCode::Enter => match (form.finish(&cluster), action_menu::forbidden(model, RiskLevel::Change)) {
            (Some(change), None) => return confirm(model, change, Some(TypedIn::Form(form))),
            (Some(_), obstacle) => form.error = obstacle,
            (None, _) => {}
        },
        _ => {
            edit(form.input(), key);
            form.choice = 0;
        }
    }
    model.open(Overlay::Form(form))
}

/// Starts a change: opens its dialog, or runs it at once if its level allows that.
pub fn begin(model: &mut Model, change: ChangeRequest) -> Vec<Cmd> {
    match action_menu::forbidden(model, change.level()) {
        Some(obstacle) => model.notify(obstacle),
        None if change.level() == RiskLevel::Lab => send(model, &change, String::new(), false),
        None => confirm(model, change, None),
    }
}

/// Opens the dialog of a change, and starts the dry run that returns its review.
pub fn confirm(model: &mut Model, change: ChangeRequest, form: Option<TypedIn>) -> Vec<Cmd> {
    let wanted = send(model, &change, String::new(), true);
    let progress = ChangeProgress::Trying;
    let dialog = Dialog { change, form, progress, review: None, word: None, typed: String::new(), top: 0 };
    model.overlay = Some(Overlay::Change(Box::new(dialog)));
    wanted
}

/// Checks the texts, and searches the topic for the key. A record without a key gets its preview at once.
pub fn review_record(model: &mut Model, mut editor: Box<RecordEditor>) -> Vec<Cmd> {
    let mut wanted = Vec::new();
    match (editor.finish(), action_menu::forbidden(model, RiskLevel::Change)) {
        (Some(write), None) if write.record.key.is_none() => return confirm_record(model, write, editor),
        (Some(write), None) => {
            let search = KeySearchProgress::default();
            editor.search = Some(search.clone());
            wanted.push(Cmd::Task(TaskCommand::Load(
                model.revision,
                LoadRequest::Key(Arc::new(write), search),
            )));
        }
        (Some(_), obstacle) => editor.error = obstacle,
        (None, _) => {}
    }
    model.overlay = Some(Overlay::Record(RecordWindow::Editor(editor)));
    wanted
}

/// Opens the dialog for a record of the editor.
pub fn confirm_record(model: &mut Model, write: RecordWrite, editor: Box<RecordEditor>) -> Vec<Cmd> {
    confirm(model, ChangeRequest::WriteRecord(Arc::new(write)), Some(TypedIn::Editor(editor)))
}

fn send(model: &mut Model, change: &ChangeRequest, typed: String, is_trial: bool) -> Vec<Cmd> {
    let command = change.command(is_trial, &model.settings.dev_name);
    model.under_way += usize::from(!is_trial);
    vec![Cmd::Task(TaskCommand::Act(RunningCommand { change: change.clone(), command, typed, is_trial }))]
}

/// Handles a key in the dialog of a change. The dialog was taken out of the model, and closes unless it is put back.
pub fn key(model: &mut Model, key: Key, mut dialog: Box<Dialog>) -> Vec<Cmd> {
    let scrolled = match key.code {
        KeyCode::Up => Some(dialog.top.saturating_sub(1)),
        KeyCode::Down => Some(dialog.top + 1),
        KeyCode::PageUp => Some(dialog.top.saturating_sub(10)),
        KeyCode::PageDown => Some(dialog.top + 10),
        _ => None,
    };
    if let Some(top) = scrolled {
        dialog.top = top;
        return model.open(Overlay::Change(dialog));
    }

    match (&dialog.progress, key.code) {
        (ChangeProgress::Done(_), KeyCode::Esc) => return Vec::new(),
        // After a failure, an edited record must return to its editor.
        (ChangeProgress::Doing, KeyCode::Esc) if !matches!(dialog.form, Some(TypedIn::Editor(_))) => {
            return model.notify("still running; its result will be shown here");
        }
        (ChangeProgress::Trying | ChangeProgress::Asking, KeyCode::Esc) => {
            return cancel(model, *dialog);
        }
        (ChangeProgress::Asking, KeyCode::Tab) if dialog.form.is_some() => {
            model.overlay = dialog.form.map(|window| reopened(window, None));
            return Vec::new();
        }
        (ChangeProgress::Asking, _) => return confirmation_key(model, key, dialog),
        (ChangeProgress::Trying | ChangeProgress::Doing | ChangeProgress::Done(_), _) => {}
    }
    model.open(Overlay::Change(dialog))
}

/// Closes a dialog before its change. An edited record returns to its editor, because it may be much work.
fn cancel(model: &mut Model, dialog: Dialog) -> Vec<Cmd> {
    model.overlay = dialog
        .form
        .filter(|window| matches!(window, TypedIn::Editor(_)))
        .map(|window| reopened(window, None));
    model.notify("nothing was changed")
}

/// Handles a confirmation, `y` or the required text, and then starts the command. A `y` inside other text does not
/// confirm anything.
fn confirmation_key(model: &mut Model, key: Key, mut dialog: Box<Dialog>) -> Vec<Cmd> {
    // A plain `n` can be part of a name.
    let wants_newest = matches!(key.code, KeyCode::Char('n' | 'N'))
        && (key.ctrl || (!key.alt && dialog.word.is_none() && dialog.typed.is_empty()));
    let outdated = dialog.editor().filter(|editor| wants_newest && editor.can_rebase());
    if let Some(rebased) = outdated.and_then(RecordEditor::rebased) {
        return review_record(model, Box::new(rebased));
    }

    if key.ctrl || key.alt {
        edit(&mut dialog.typed, key);
        return model.open(Overlay::Change(dialog));
    }

    let is_confirmed = match (&dialog.word, key.code) {
        (None, KeyCode::Char('y' | 'Y')) if dialog.typed.is_empty() => true,
        (None, KeyCode::Char('n' | 'N')) if dialog.typed.is_empty() => return cancel(model, *dialog),
        (Some(word), KeyCode::Enter) if dialog.typed.trim() != word => {
            model.show_notice(format!("not sent: type {word}, or press esc to cancel"));
            false
        }
        (Some(_), KeyCode::Enter) => true,
        _ => {
            edit(&mut dialog.typed, key);
            false
        }
    };

    let mut commands = Vec::new();
    if is_confirmed {
        let is_trial = false;
        commands = send(model, &dialog.change, dialog.typed.trim().to_owned(), is_trial);
        dialog.progress = ChangeProgress::Doing;
    }
    model.overlay = Some(Overlay::Change(dialog));
    commands
}

/// Handles the end of a command.
pub fn ended(model: &mut Model, command_run: &RunningCommand, ran: CommandResult) -> Vec<Cmd> {
    if !command_run.is_trial {
        model.under_way = model.under_way.saturating_sub(1);
    }
    let waits = matches!(&model.overlay, Some(Overlay::Change(dialog)) if dialog.change == command_run.change
        && matches!((&dialog.progress, command_run.is_trial), (ChangeProgress::Trying, true) | (ChangeProgress::Doing, false)));
    match model.overlay.take() {
        Some(Overlay::Change(dialog)) if waits => continue_change(model, dialog, ran, command_run.is_trial),
        other => {
            model.overlay = other;
            if !command_run.is_trial {
                model.show_notice(notice_of_command(command_run, &ran));
            }
        }
    }
    if command_run.is_trial {
        return Vec::new();
    }

    // Poll and read at once, so that the change becomes visible.
    let mut wanted = vec![Cmd::Poll(PollerCommand::Ask(DataRequest::Everything))];
    if let ChangeRequest::WriteRecord(write) = &command_run.change {
        wanted.extend(record_browser::show_written(model, &write.record.topic));
    }
    wanted
}

/// Advances the dialog after its command or, with `is_trial`, its dry run has ended: asks for confirmation, returns to
/// the form with the error, or shows the output.
fn continue_change(model: &mut Model, mut dialog: Box<Dialog>, mut result: CommandResult, is_trial: bool) {
    let required_word = result.wanted.take();
    if !is_trial && required_word.is_some() {
        // The targets have changed since the review, and the context requires another name for them.
        dialog.word = required_word;
        dialog.typed.clear();
        dialog.progress = ChangeProgress::Asking;
        model.overlay = Some(Overlay::Change(dialog));
        return;
    }

    let has_failed = result.code != 0;
    if has_failed && let Some(form) = dialog.form.take() {
        let messages: String = result.messages.iter().map(|message| message.to_string() + "\n").collect();
        let error = Some(format!("{messages}{}", result.output).trim().to_owned());
        model.overlay = Some(reopened(form, error));
    } else if !has_failed && let Some(review) = result.review.take() {
        dialog.word.clone_from(&review.required_name);
        dialog.review = Some(review);
        dialog.progress = ChangeProgress::Asking;
        model.overlay = Some(Overlay::Change(dialog));
    } else {
        show_output(model, dialog, result);
    }
}

fn show_output(model: &mut Model, mut dialog: Box<Dialog>, result: CommandResult) {
    dialog.progress = ChangeProgress::Done(result);
    dialog.top = 0;
    model.overlay = Some(Overlay::Change(dialog));
}

/// Returns a notice for a command whose dialog was closed.
fn notice_of_command(command_run: &RunningCommand, ran: &CommandResult) -> String {
    let words = command_run.command.words.join(" ");
    if ran.code == 0 {
        return format!("done: {words}");
    }
    format!("{words}: {}", ran.error().unwrap_or("failed"))
}
