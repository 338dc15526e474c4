//! The wheel, and clicks on tabs, panes, headings and rows.

use kr_monitor::recording::input::{Key, KeyCode, Mouse, MouseAction};

use super::{open_record, overview_keys, record_browser};
use crate::layout::{self, Areas};
use crate::model::{Model, Page, Screen};
use crate::tables::Column;
use crate::view;

/// Action that a click or the wheel requests.
pub enum MouseEffect {
    /// The open window gets this key.
    WindowKey(Key),
    /// The cursor moves by this many rows.
    Move(isize),
    /// The selected item opens.
    Open,
    /// This page opens.
    Go(Screen),
    /// This column sorts the list.
    Sort(&'static Column),
}

/// Handles the wheel or a click. Returns the action that the caller must take, if any.
pub fn pressed(model: &mut Model, mouse: Mouse) -> Option<MouseEffect> {
    let layout = Areas::of(model)?;
    let window_key = |code| MouseEffect::WindowKey(Key { code, ctrl: false, alt: false });

    match (mouse.what, model.overlay.is_some()) {
        (MouseAction::WheelUp, true) => Some(window_key(KeyCode::Up)),
        (MouseAction::WheelDown, true) => Some(window_key(KeyCode::Down)),
        (MouseAction::Press, true) => None,
        (MouseAction::WheelUp, false) => Some(MouseEffect::Move(-3)),
        (MouseAction::WheelDown, false) => Some(MouseEffect::Move(3)),
        (MouseAction::Press, false) => click(model, &layout, mouse),
    }
}

/// Handles a click: switches to a tab, focuses a pane, sorts by a heading, or selects an item. A click on the selected item opens it.
fn click(model: &mut Model, layout: &Areas, mouse: Mouse) -> Option<MouseEffect> {
    let position = (mouse.column, mouse.row).into();
    if layout.tabs.contains(position) {
        return layout::tab_at(model, mouse.column).map(MouseEffect::Go);
    }
    if model.lists_records() {
        let was_selected = record_browser::click(model, mouse);
        return was_selected.then_some(MouseEffect::Open);
    }
    if model.shows_one_record() {
        open_record::click(model, mouse);
        return None;
    }
    if layout.detail.is_some_and(|detail| detail.contains(position)) {
        model.in_detail = true;
        return None;
    }

    if model.shows_overview() {
        let clicked = overview_keys::entity_at(model, layout, position);
        let previous = std::mem::replace(&mut model.picked, clicked.clone());
        match (clicked, previous) {
            (Some(clicked), Some(previous)) if clicked == previous => return Some(MouseEffect::Open),
            // The click has selected a broker or group, or has cleared that selection.
            (Some(_), _) | (None, Some(_)) => return None,
            (None, None) => {}
        }
    }

    if let Some(column) = view::column_at(model, layout, position) {
        return Some(MouseEffect::Sort(column));
    }

    let rows = layout.list(model);
    if !rows.contains(position) || !matches!(model.page(), Page::List { .. }) {
        return None;
    }
    model.in_detail = false;
    click_row(model, model.list().top + usize::from(mouse.row - rows.y))
}

/// Selects the row at a position of the list, or opens it if it is already selected.
fn click_row(model: &Model, position: usize) -> Option<MouseEffect> {
    let list = model.list();
    let distance = position as isize - list.position as isize;
    let effect = if distance == 0 { MouseEffect::Open } else { MouseEffect::Move(distance) };
    (position < list.rows.len()).then_some(effect)
}
