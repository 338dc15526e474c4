//! `:ctx`: selects another context. Pure: [`crate::app`] reads the configuration and connects.
//!
//! The old cluster stays on the screen until the new one has answered. The new one then gets a new model, so that no
//! state carries over.

use kr_monitor::recording::input::{Key, KeyCode};

use crate::model::contexts::{ContextPicker, ContextSummary};
use crate::model::msg::Cmd;
use crate::model::{Model, Overlay, Settings};
use crate::update::{stray_text, text_input};

/// Opens the list of contexts. With a name, it also connects to that context.
pub fn open(model: &mut Model, name: Option<&str>) -> Vec<Cmd> {
    if model.playback.replay.is_some() {
        return model.notify("a replay cannot switch to a cluster: start `kr tui` without --replay");
    }
    let picker = ContextPicker { input: name.unwrap_or_default().to_owned(), ..ContextPicker::default() };
    let mut wanted = vec![Cmd::ListContexts];
    wanted.extend(match name {
        Some(name) => connect(model, picker, name.to_owned()),
        None => model.open(Overlay::Contexts(picker)),
    });
    wanted
}

fn connect(model: &mut Model, mut picker: ContextPicker, name: String) -> Vec<Cmd> {
    if name == model.settings.cluster {
        return model.notify(format!("already connected to {name}"));
    }
    if model.scenario.is_some() {
        picker.error = Some("a scenario is playing: leave it first, with esc on page 8".to_owned());
        return model.open(Overlay::Contexts(picker));
    }
    // The result of the change would never be shown.
    if model.under_way > 0 {
        picker.error = Some("a change is still running: wait for its result".to_owned());
        return model.open(Overlay::Contexts(picker));
    }
    model.open(Overlay::Contexts(ContextPicker { connecting: Some(name.clone()), error: None, ..picker }));
    vec![Cmd::ConnectTo(name)]
}

/// Handles a key while the list is open.
pub fn key(model: &mut Model, key: Key, mut picker: ContextPicker) -> Vec<Cmd> {
    let last = picker.matching().len().saturating_sub(1);
    match key.code {
        KeyCode::Esc => return Vec::new(),
        _ if picker.connecting.is_some() => {}
        KeyCode::Up => picker.cursor = picker.cursor.saturating_sub(1),
        KeyCode::Down => picker.cursor = (picker.cursor + 1).min(last),
        KeyCode::Enter => {
            if let Some(name) = picker.matching().get(picker.cursor).map(|context| context.name.clone()) {
                return connect(model, picker, name);
            }
        }
        _ => {
            if text_input::edit(&mut picker.input, key) {
                (picker.cursor, picker.error) = (0, None);
            }
        }
    }
    model.open(Overlay::Contexts(picker))
}

/// Shows the contexts of the configuration, or the reason why it cannot be read.
pub fn listed(model: &mut Model, contexts: Result<Vec<ContextSummary>, String>) {
    let Some(Overlay::Contexts(picker)) = &mut model.overlay else { return };
    picker.error = picker.error.take().or(contexts.as_ref().err().cloned());
    picker.contexts = Some(contexts.unwrap_or_default());
    if picker.input.is_empty() {
        let current = picker.matching().iter().position(|context| context.name == model.settings.cluster);
        picker.cursor = current.unwrap_or(0);
    }
}

/// Returns true if the user still waits for the connection to this context.
pub fn awaits(model: &Model, name: &str) -> bool {
    matches!(&model.overlay, Some(Overlay::Contexts(picker)) if picker.connecting.as_deref() == Some(name))
}

/// Shows why the connection failed, with all contexts to choose from.
pub fn failed(model: &mut Model, reason: &str) {
    let Some(Overlay::Contexts(picker)) = &mut model.overlay else { return };
    let Some(name) = picker.connecting.take() else { return };
    picker.error = Some(format!("cannot switch to {name}: {reason}"));
    picker.input.clear();
    picker.cursor = picker.matching().iter().position(|context| context.name == name).unwrap_or(0);
}

/// Returns the model for another cluster. Only the properties of the terminal are kept.
pub fn switched(old: &Model, settings: Settings) -> Model {
    let mut model = old.for_other_cluster(settings);
    model.show_notice(format!("switched to {}", model.settings.cluster));
    stray_text::expect(&mut model);
    model
}
