//! Keeps typed text from running as commands while the user believes that an input is open.
//!
//! This happens after `/` on a page without a filter, after a form was refused, and after a dialog has closed while the
//! user was typing. The text is then ignored, with a notice. Keys and pasted text without a function get a notice too.

use kr_monitor::recording::input::{Key, KeyCode};
use kr_monitor::snapshot::Time;

use crate::commands::key_names::key_name;
use crate::commands::{COMMANDS, Command, CommandRisk};
use crate::model::{Model, Overlay, StrayText};

/// Pause in milliseconds after which keys are commands again. The clock advances only once per second.
const PAUSE_MS: i64 = 1_500;

/// End of the notice about a key without a function.
const SEE_HELP: &str = "? lists the keys";

/// Ignores text until the user pauses. The current notice stays visible.
pub fn expect(model: &mut Model) {
    let reason = model.notice.as_ref().map_or("no input is open".to_owned(), |(_, text)| text.clone());
    model.stray_text =
        Some(StrayText { reason, until: Some(Time(model.clock.0 + PAUSE_MS)), has_begun: false });
}

/// Ignores text until enter or esc, like an input without effect.
pub fn open(model: &mut Model, reason: &str) {
    ignore(model, StrayText { reason: reason.to_owned(), until: None, has_begun: true });
}

fn ignore(model: &mut Model, stray: StrayText) {
    model.show_notice(format!("typing is ignored until esc: {}", stray.reason));
    let until = stray.until.map(|_| Time(model.clock.0 + PAUSE_MS));
    model.stray_text = Some(StrayText { until, has_begun: true, ..stray });
}

/// Ends the protection after a pause, and keeps its notice until then.
pub fn tick(model: &mut Model) {
    match model.stray_text.as_ref().map(|stray| stray.until) {
        Some(Some(until)) if model.clock >= until => end(model),
        Some(None) => model.notice.iter_mut().for_each(|(since, _)| *since = model.clock),
        _ => {}
    }
}

fn end(model: &mut Model) {
    match model.stray_text.take() {
        Some(StrayText { until: None, .. }) => model.notice = None,
        Some(StrayText { has_begun: true, reason, .. }) => model.show_notice(reason),
        _ => {}
    }
}

/// Returns true if the key belongs to text that is ignored. Any other key ends the protection.
pub fn swallows(model: &mut Model, key: Key) -> bool {
    let Some(stray) = model.stray_text.clone() else { return false };
    let is_text = match key.code {
        KeyCode::Char(letter) if key.ctrl => stray.has_begun && matches!(letter, 'u' | 'w'),
        KeyCode::Char(letter) => stray.has_begun || letter.is_alphabetic(),
        KeyCode::Backspace | KeyCode::Delete | KeyCode::Left | KeyCode::Right => stray.has_begun,
        _ => false,
    };
    if is_text {
        ignore(model, stray);
        return true;
    }
    end(model);
    key.code == KeyCode::Enter || (key.code == KeyCode::Esc && stray.has_begun && model.overlay.is_none())
}

/// Returns true if the overlay can close while the user is typing.
pub fn is_dialog(overlay: Option<&Overlay>) -> bool {
    matches!(overlay, Some(Overlay::Change(_) | Overlay::Actions { .. } | Overlay::Export))
}

/// Returns true if the overlay has no input, so that text after `/` would select or run something.
pub fn takes_letters_as_keys(overlay: Option<&Overlay>) -> bool {
    use Overlay::{Actions, Calls, Columns, Export, Help, Recording, Sort};
    matches!(
        overlay,
        Some(Help { .. } | Calls { .. } | Sort { .. } | Columns { .. } | Export | Recording | Actions { .. })
    )
}

/// Returns true if the user expects a dialog or a form after this command.
pub fn opens_dialog(command: &Command) -> bool {
    matches!(command.danger, CommandRisk::Reversible | CommandRisk::Asks)
}

/// Tells the user that a key has no function on this page.
pub fn reject(model: &mut Model, key: Key) {
    if key.code == KeyCode::Char('/') {
        return open(model, "this page has no filter or search");
    }

    // Scenarios borrow their keys from other commands, which the user is more likely to mean.
    let is_owner = |command: &&Command| command.has_key(key) && !command.is_of_scenario();
    let owners: Vec<&Command> = COMMANDS.iter().filter(is_owner).collect();
    let name = key_name(key);
    model.show_notice(match owners[..] {
        [only] => format!("{name} ({}) does nothing here; {SEE_HELP}", only.name),
        _ => format!("{name} does nothing here; {SEE_HELP}"),
    });
    if !owners.is_empty() && owners.into_iter().all(opens_dialog) {
        expect(model);
    }
}

/// Removes the notice about a key without a function, so that the key hints return.
pub fn accept(model: &mut Model) {
    model.notice.take_if(|(_, text)| text.ends_with(SEE_HELP));
}
