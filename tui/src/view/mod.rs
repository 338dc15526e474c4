//! Draws the model with ratatui. Pure: the same model and size always result in the same frame.
//!
//! Each page is a function of a frame, the model and an area. It builds its text with the spans of the
//! [`Theme`](crate::theme::Theme), which escape it, and formats only the rows that are visible.

mod acl;
mod actions;
mod brokers;
mod causes;
mod connection;
mod contexts;
mod detail;
mod epochs;
mod events;
mod footer;
mod form;
mod group;
mod header;
mod lab;
mod list;
mod map;
mod migration;
mod overlays;
mod pulse;
mod quorum;
mod reassignment;
mod record_editor;
mod record_pane;
mod record_table;
mod record_windows;
mod records;
mod replicas;
mod scenario;
mod tabs;
pub mod text;
mod timeline;
mod topic;
mod transaction;
mod unrecorded;
mod verdict;
pub mod widgets;

use ratatui::backend::TestBackend;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::{Frame, Terminal};

use crate::layout::{self, Areas};
use crate::model::{Model, Page, Screen};
use crate::tables::Entity;
pub use list::column_at;
use widgets::Pane;

/// Draws a frame.
pub fn draw(frame: &mut Frame<'_>, model: &Model) {
    let size = (frame.area().width, frame.area().height);
    if size != model.size {
        // The terminal was resized, and the model does not know it yet.
        let mut resized = model.clone();
        resized.size = size;
        return draw(frame, &resized);
    }
    let Some(layout) = Areas::of(model) else { return header::draw_without_panes(frame, model) };
    header::draw(frame, model, layout.header);
    tabs::draw(frame, model, layout.tabs);
    page(frame, model, &layout);
    if let Some(area) = layout.migration {
        migration::draw(frame, model, area);
    }
    if let Some(area) = layout.events {
        events::draw(frame, model, area);
    }
    if let Some(area) = layout.metadata_log {
        quorum::draw_log(frame, model, area);
    }
    if let Some(area) = layout.terms {
        epochs::draw_table(frame, model, area);
    }
    if let Some(area) = layout.timeline {
        timeline::draw(frame, model, area);
    }
    connection::draw(frame, model, &layout);
    footer::cli_equivalent(frame, model, layout.cli_equivalent);
    footer::key_hints(frame, model, layout.footer);
    overlays::draw(frame, model);
}

/// Returns the cells of a frame, for exports and tests.
pub fn render(model: &Model) -> Buffer {
    let Ok(mut terminal) = Terminal::new(TestBackend::new(model.size.0, model.size.1));
    draw(&mut terminal.get_frame(), model);
    std::mem::take(terminal.current_buffer_mut())
}

fn page(frame: &mut Frame<'_>, model: &Model, layout: &Areas) {
    match model.page() {
        Page::List { screen: Screen::Pulse, .. } => pulse::draw(frame, model, &layout.overview),
        Page::List { screen: Screen::Lab, .. } => match &model.scenario {
            Some(run) => scenario::draw(frame, model.theme, run, layout.main),
            None => lab::draw(frame, model, layout.main),
        },
        Page::List { .. } => {
            main_list(frame, model, layout.main);
            match (layout.detail, &model.list().cursor) {
                (Some(area), Some(entity)) => detail::draw(frame, model, entity, area),
                (Some(area), None) => _ = Pane::new(model.theme, "Nothing selected").draw(frame, area),
                (None, _) => {}
            }
        }
        Page::Detail(Entity::Records(_) | Entity::Record(..)) => records::draw(frame, model),
        Page::Detail(entity) => detail::draw(frame, model, entity, layout.main),
    }
}

fn main_list(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    if area.is_empty() {
        return;
    }
    let head_rows = layout::list_head_rows(model);
    list::draw(frame, model, list::pane(model), area);
    let inner = area.inner(layout::PANE_MARGIN);
    if model.screen() == Screen::Quorum {
        quorum::draw_head(frame, model, Rect { height: head_rows.min(inner.height), ..inner });
    }
    if model.list().rows.is_empty() {
        list::draw_why_empty(frame, model, layout::below(inner, head_rows + 1));
    }
}
