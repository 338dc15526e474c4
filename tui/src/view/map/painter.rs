//! Writes text into the columns of the map, one line at a time.

use std::rc::Rc;

use ratatui::buffer::Buffer;
use ratatui::layout::{Margin, Rect};
use ratatui::style::Style;
use ratatui::text::Span;

use super::traffic::ChartScale;
use crate::layout::map::MapColumns;
use crate::model::Model;
use crate::theme::Part;
use crate::view::text::{columns_of, shorten};

/// Map that is being drawn.
pub struct MapPainter<'a> {
    /// Model of the frame.
    pub model: &'a Model,
    /// Areas of the columns.
    pub columns: Rc<MapColumns>,
    /// Time axis of the sparklines.
    pub chart_scale: ChartScale,
    buffer: &'a mut Buffer,
    /// Area between the left and the right border.
    area: Rect,
    y: u16,
    is_selected: bool,
}

impl<'a> MapPainter<'a> {
    /// Starts in the top border of the pane.
    pub fn new(buffer: &'a mut Buffer, model: &'a Model, pane: Rect) -> Self {
        let columns = Rc::new(MapColumns::new(model, pane));
        let area = pane.inner(Margin::new(1, 0));
        Self {
            model,
            columns,
            chart_scale: ChartScale::default(),
            buffer,
            area,
            y: area.y,
            is_selected: false,
        }
    }

    /// Continues in another line, and highlights it if it is selected.
    pub fn start_line(&mut self, y: u16, is_selected: bool) {
        self.y = y;
        self.is_selected = is_selected;
        if is_selected {
            let theme = self.model.theme;
            let part = if self.model.overlay.is_none() { Part::Cursor } else { Part::CursorAway };
            self.buffer.set_style(Rect { y, height: 1, ..self.area }, theme.part(part));
            self.put(self.area.x, &Span::raw(theme.symbols().cursor));
        }
    }

    /// Writes text at a position. Returns the position after it.
    pub fn put(&mut self, x: u16, span: &Span<'_>) -> u16 {
        if !self.area.contains((x, self.y).into()) {
            return x;
        }
        let style = if self.is_selected {
            self.model.theme.in_selected_row(span.style)
        } else {
            Style::reset().patch(span.style)
        };
        self.buffer.set_stringn(x, self.y, &span.content, usize::from(self.area.right() - x), style).0
    }

    /// Writes text at the left edge of a column, shortened if necessary.
    pub fn left(&mut self, column: Rect, span: &Span<'_>) {
        let text = shorten(&span.content, column.width, self.model.theme.symbols().cut);
        self.put(column.x, &Span::styled(text, span.style));
    }

    /// Writes text at the right edge of a column, shortened if necessary.
    pub fn right(&mut self, column: Rect, span: &Span<'_>) {
        let width = column.width.min(columns_of(&span.content) as u16);
        self.left(Rect { x: column.right() - width, width, ..column }, span);
    }
}

/// Formats a number within a width: exactly, in thousands or millions, or not at all.
pub fn number_within(number: usize, width: usize) -> String {
    for (unit, suffix) in [(1, ""), (1_000, "k"), (1_000_000, "M")] {
        let text = format!("{}{suffix}", number / unit);
        if text.len() <= width && number.max(1) >= unit {
            return text;
        }
    }
    String::new()
}
