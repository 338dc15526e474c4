//! Keys of the editor of a record. Esc discards changes only when it is pressed twice.

use std::sync::Arc;

use kr_monitor::recording::input::{Key, KeyCode};
use kr_ops::resend::cause::root_cause;
use kr_records::draft::DraftPart;

use crate::change::dialog::TypedIn;
use crate::change::record_editor::{DraftSource, EXTERNAL_EDITOR_KEY, RecordEditor};
use crate::change::text_area::TextArea;
use crate::change::{ChangeRequest, RiskLevel};
use crate::model::msg::Cmd;
use crate::model::record_window::RecordWindow;
use crate::model::{Model, Overlay};
use crate::update::{action_menu, change_dialog};

/// Starts at the line that is selected in the open record, at a field that the reason of a dead letter names, or at the
/// first field.
pub fn place_cursor(model: &Model, editor: &mut RecordEditor) {
    let text = editor.draft.text(DraftPart::Value);
    let selected = || model.records.as_ref()?.detail.as_ref()?.line_in_value();
    let line = match editor.source {
        DraftSource::Sample(..) => None,
        DraftSource::Copy(_) | DraftSource::Correction(_) => {
            selected().or_else(|| line_of_reason(model, &text))
        }
    };
    *editor.input() = TextArea::new(text, line.unwrap_or(1));
}

/// Returns the line of the field that the reason names last, which is the innermost one of a path.
fn line_of_reason(model: &Model, json: &str) -> Option<usize> {
    /// Number of words of a reason that are looked up.
    const WORDS_MAX: usize = 200;

    let headers = &model.selected_record()?.headers;
    let reason = model.selected_origin()?.writer.cause(headers).reason?
        + " "
        + &root_cause(headers).unwrap_or_default();
    let mut words = reason.rsplit(|sign: char| !sign.is_alphanumeric() && sign != '_').take(WORDS_MAX);
    let position = words.find_map(|word| json.find(&format!(" \"{word}\": ")))?;
    Some(json[..position].matches('\n').count())
}

/// Handles a key. The editor was taken out of the model, and closes unless it is put back.
pub fn key(model: &mut Model, key: Key, mut editor: Box<RecordEditor>) -> Vec<Cmd> {
    let was_leaving = std::mem::take(&mut editor.is_leaving);
    let mut wanted = Vec::new();
    match key.code {
        KeyCode::Esc if was_leaving || !editor.is_changed() => return model.notify("nothing was changed"),
        KeyCode::Esc => editor.is_leaving = true,
        KeyCode::Enter if !key.alt => {
            match (editor.finish(), action_menu::forbidden(model, RiskLevel::Risky)) {
                (Some(write), None) => {
                    return change_dialog::confirm(
                        model,
                        ChangeRequest::WriteRecord(Arc::new(write)),
                        Some(TypedIn::Editor(editor)),
                    );
                }
                (Some(_), obstacle) => editor.error = obstacle,
                (None, _) => {}
            }
        }
        KeyCode::Tab => editor.move_focus(1),
        KeyCode::BackTab => editor.move_focus(-1),
        KeyCode::Up => {
            if !editor.input().step(false) && editor.focus != DraftPart::Key {
                editor.move_focus(-1)
            }
        }
        KeyCode::Down => {
            if !editor.input().step(true) && editor.focus != DraftPart::Value {
                editor.move_focus(1)
            }
        }
        KeyCode::Char('t') if key.ctrl => Arc::make_mut(&mut editor.draft).switch_format(editor.focus),
        _ if key == EXTERNAL_EDITOR_KEY => wanted.push(Cmd::Edit(editor.input().text().to_owned())),
        _ => editor.input().edit(key),
    }
    model.overlay = Some(Overlay::Record(RecordWindow::Editor(editor)));
    wanted
}

/// Inserts pasted text. Terminals send its line breaks as CR.
pub fn paste(editor: &mut RecordEditor, text: &str) {
    editor.input().insert(&text.replace("\r\n", "\n").replace('\r', "\n"));
}

/// Takes the text from `$EDITOR`, and checks it.
pub fn edited(model: &mut Model, result: Result<String, String>) {
    let Some(Overlay::Record(RecordWindow::Editor(editor))) = &mut model.overlay else { return };
    match result {
        Ok(text) => {
            let first_change =
                text.lines().zip(editor.input().text().lines()).position(|(new, old)| new != old);
            *editor.input() = TextArea::new(text, first_change.unwrap_or(0));
            editor.finish();
        }
        Err(reason) => editor.error = Some(reason),
    }
}
