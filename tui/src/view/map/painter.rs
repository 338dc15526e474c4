//! Writes text into the columns of the map, one line at a time.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use kr_wire::ids::NodeId;
use ratatui::buffer::Buffer;
use ratatui::layout::{Margin, Rect};
use ratatui::text::Span;

use super::traffic::ChartScale;
use crate::layout::map::MapColumns;
use crate::model::Model;
use crate::model::placement::ReplicaRole;
use crate::theme::{Part, Theme};
use crate::view::text::{columns_of, shorten};

/// Map that is being drawn.
pub struct MapPainter<'a> {
    /// Model of the frame.
    pub model: &'a Model,
    /// Areas of the columns.
    pub columns: Rc<MapColumns>,
    /// Index of each broker's column.
    pub column_of: BTreeMap<NodeId, usize>,
    /// Roles that the legend must explain.
    pub roles_in_use: BTreeSet<ReplicaRole>,
    /// Time axis of the sparklines.
    pub chart_scale: ChartScale,
    buffer: &'a mut Buffer,
    /// Area within the borders.
    area: Rect,
    y: u16,
    is_selected: bool,
}

impl<'a> MapPainter<'a> {
    /// Starts at the first line of the pane.
    pub fn new(buffer: &'a mut Buffer, model: &'a Model, pane: Rect) -> Self {
        let columns = Rc::new(MapColumns::new(model, pane));
        let mut column_of = BTreeMap::new();
        for (index, column) in columns.brokers.iter().enumerate() {
            column_of.extend(column.ids.iter().map(|id| (*id, index)));
        }

        let area = pane.inner(Margin::new(1, 1));
        Self {
            model,
            columns,
            column_of,
            roles_in_use: BTreeSet::new(),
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

    /// Returns true if the current line is selected.
    pub fn is_selected(&self) -> bool {
        self.is_selected
    }

    /// Fills the current line with a rule.
    pub fn rule(&mut self) {
        let theme = self.model.theme;
        let area = self.area.inner(Margin::new(1, 0));
        let rule = theme.symbols().border.horizontal_top.repeat(usize::from(area.width));
        self.put(area.x, &theme.span(rule, Part::Rule));
    }

    /// Writes text at a position. Returns the position after it.
    pub fn put(&mut self, x: u16, span: &Span<'_>) -> u16 {
        if !self.area.contains((x, self.y).into()) {
            return x;
        }
        let style = if self.is_selected { self.model.theme.in_selected_row(span.style) } else { span.style };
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

    /// Writes text around the middle of a column.
    pub fn center(&mut self, column: Rect, span: &Span<'_>) {
        // Two digits start in the middle, like a symbol with one digit.
        let width = columns_of(&span.content);
        self.put(centered(column, if width == 2 { 1 } else { width }), span);
    }

    /// Returns true if a position and both its neighbours are blank.
    pub fn is_clear(&self, x: u16) -> bool {
        (x.saturating_sub(1)..=x + 1)
            .all(|x| self.buffer.cell((x, self.y)).is_some_and(|cell| cell.symbol() == " "))
    }
}

/// Returns the start of a text of this width around the middle of a column.
pub fn centered(column: Rect, width: usize) -> u16 {
    (column.x + column.width / 2).saturating_sub(width as u16 / 2)
}

/// Returns the symbol of a role.
pub fn symbol(theme: Theme, role: ReplicaRole) -> &'static str {
    match role {
        ReplicaRole::Leader => theme.symbols().leader,
        ReplicaRole::InSync => theme.symbols().in_sync,
        ReplicaRole::OutOfSync => theme.symbols().out_of_sync,
        ReplicaRole::Unknown => "?",
        ReplicaRole::Adding => "+",
        ReplicaRole::Removing => "-",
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
