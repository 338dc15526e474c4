//! Keeps the content of records out of recordings, also where the user types it, and the keys of scenarios.

use crate::model::msg::Msg;
use crate::model::{Model, Overlay, Screen};

/// Part of the screen's state that decides whether an input may be recorded.
#[derive(Clone, Copy, Debug)]
pub struct PrivateState {
    is_typing: bool,
    has_window: bool,
    ignores_paste: bool,
    is_on_list: bool,
    is_on_record: bool,
    shows_scenario: bool,
    shows_lab: bool,
}

impl PrivateState {
    /// Returns the state of a model.
    pub fn of(model: &Model) -> Self {
        Self {
            is_typing: matches!(model.overlay, Some(Overlay::RecordInput { .. }))
                || (model.records.is_some()
                    && model.stray_text.as_ref().is_some_and(|stray| stray.has_begun)),
            has_window: matches!(model.overlay, Some(Overlay::Record(_))),
            ignores_paste: model.overlay.is_none(),
            is_on_list: model.lists_records(),
            is_on_record: model.shows_one_record(),
            shows_scenario: model.shown_scenario().is_some() && model.overlay.is_none(),
            shows_lab: model.screen() == Screen::Lab && model.overlay.is_none(),
        }
    }

    /// Returns true if an input between two states must not be recorded. A search text is often the content of a
    /// record. A replay has no record to open, so it must not get the key that closes one either. It has no scenario,
    /// so the keys on the page of a failed one would act on the nodes.
    pub fn hides_input(self, input: &Msg, after: Self) -> bool {
        (self.is_typing && after.is_typing)
            || self.has_window
            || after.has_window
            || (self.ignores_paste && matches!(input, Msg::Paste(_)))
            || (self.is_on_list && after.is_on_record)
            || (self.is_on_record && after.is_on_list)
            || (self.shows_scenario && after.shows_lab)
    }
}
