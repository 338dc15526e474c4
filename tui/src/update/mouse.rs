//! The wheel, and clicks on tabs, panes, headings and rows.

use kr_monitor::recording::input::{Key, KeyCode, Mouse, MouseAction};

use super::{move_cursor, open_record, open_selected, overlay, overview_keys, record_browser, run};
use crate::commands::CommandAction;
use crate::layout::{self, Areas};
use crate::model::msg::Cmd;
use crate::model::{Model, Page};
use crate::view;

/// Handles the wheel or a click.
pub fn pressed(model: &mut Model, mouse: Mouse) -> Vec<Cmd> {
    if Areas::of(model).is_none() {
        return Vec::new();
    }
    match mouse.what {
        MouseAction::WheelUp | MouseAction::WheelDown => {
            let by = if mouse.what == MouseAction::WheelUp { -3 } else { 3 };
            if model.overlay.is_some() {
                let code = if by < 0 { KeyCode::Up } else { KeyCode::Down };
                return overlay::key(model, Key { code, ctrl: false, alt: false });
            }
            move_cursor(model, by);
            Vec::new()
        }
        MouseAction::Press if model.overlay.is_none() => click(model, mouse),
        MouseAction::Press => Vec::new(),
    }
}

/// Handles a click: switches to a tab, focuses a pane, sorts by a heading, or selects an item. A click on the selected item opens it.
fn click(model: &mut Model, mouse: Mouse) -> Vec<Cmd> {
    let Some(layout) = Areas::of(model) else { return Vec::new() };
    let is_in = |area: ratatui::layout::Rect| area.contains((mouse.column, mouse.row).into());

    if is_in(layout.tabs) {
        let tab = layout::tab_at(model, mouse.column);
        return tab.map(|screen| run(model, CommandAction::Go(screen))).unwrap_or_default();
    }
    if model.lists_records() {
        let was_selected = record_browser::click(model, mouse);
        return if was_selected { open_selected(model) } else { Vec::new() };
    }
    if model.shows_one_record() {
        open_record::click(model, mouse);
        return Vec::new();
    }
    if layout.detail.is_some_and(is_in) {
        model.in_detail = true;
        return Vec::new();
    }

    if model.shows_overview() {
        let clicked = overview_keys::entity_at(model, &layout, (mouse.column, mouse.row).into());
        let previous = std::mem::replace(&mut model.picked, clicked.clone());
        match (clicked, previous) {
            (Some(clicked), Some(previous)) if clicked == previous => return open_selected(model),
            // The click has selected a broker or group, or has cleared that selection.
            (Some(_), _) | (None, Some(_)) => return Vec::new(),
            (None, None) => {}
        }
    }

    if let Some(column) = view::column_at(model, &layout, (mouse.column, mouse.row).into()) {
        overlay::sort_by(model, column);
        return Vec::new();
    }

    let rows = layout.list(model);
    if !is_in(rows) || !matches!(model.page(), Page::List { .. }) {
        return Vec::new();
    }
    model.in_detail = false;
    click_row(model, model.list().top + usize::from(mouse.row - rows.y))
}

/// Selects the row at a position of the list, or opens it if it is already selected.
fn click_row(model: &mut Model, position: usize) -> Vec<Cmd> {
    if position >= model.list().rows.len() {
        return Vec::new();
    }
    if position == model.list().position {
        return open_selected(model);
    }
    let by = position as isize - model.list().position as isize;
    move_cursor(model, by);
    Vec::new()
}
