//! Table with headings, whose columns follow their content. Less important columns are dropped before names are
//! shortened.

use std::borrow::Cow;

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::{HighlightSpacing, Row, Table, TableState};

use crate::layout::below;
use crate::theme::{Part, Theme};
use crate::view::text::{columns_of, shorten, shorten_middle};

use super::pane::scrollbar;

/// Minimum number of blanks between columns.
const GAP: u16 = 2;
/// Maximum number of blanks between the columns of a table that has room to spare.
const GAP_MAX: u16 = 4;
/// Maximum width of columns that neither grow nor contain names.
const WIDEST: u16 = 28;
/// Width to which text is shortened before columns of rank 0 are dropped.
const NARROWEST: u16 = 8;

/// Heading and layout rules of a column.
#[derive(Clone, Debug)]
pub struct Heading {
    title: Cow<'static, str>,
    min_width: u16,
    rank: u8,
    is_right: bool,
    is_growing: bool,
    has_names: bool,
    has_states: bool,
    is_secondary: bool,
}

impl Heading {
    /// Creates a left-aligned column.
    pub fn left(title: impl Into<Cow<'static, str>>) -> Self {
        let title = title.into();
        let min_width = columns_of(&title) as u16;
        Self {
            title,
            min_width,
            rank: 0,
            is_right: false,
            is_growing: false,
            has_names: false,
            has_states: false,
            is_secondary: false,
        }
    }

    /// Creates a right-aligned column. Its values are never shortened.
    pub fn right(title: impl Into<Cow<'static, str>>) -> Self {
        Self { is_right: true, ..Self::left(title) }
    }

    /// Sets the order in which columns are dropped if there is not enough room: highest first, 0 last.
    pub fn rank(self, rank: u8) -> Self {
        Self { rank, ..self }
    }

    /// Sets a minimum width, so that the column does not move when its values change.
    pub fn min_width(self, width: u16) -> Self {
        Self { min_width: self.min_width.max(width), ..self }
    }

    /// Lets the column use the remaining width.
    pub fn growing(self) -> Self {
        Self { is_growing: true, ..self }
    }

    /// Marks the column as one of names. They may take half of the table, and are shortened in the middle.
    pub fn names(self) -> Self {
        Self { has_names: true, ..self }
    }

    /// Limits the column to a quarter of the table, unless the others leave more.
    pub fn secondary(self) -> Self {
        Self { is_secondary: true, ..self }
    }

    /// Marks the column as one of states. They lose their remarks before a name is shortened, and are cut off last.
    pub fn states(self) -> Self {
        Self { has_states: true, ..self }
    }
}

/// Returns the indexes of the columns that fit with their minimum widths, so that only their cells need formatting.
pub fn fitting_columns(headings: &[Heading], room: u16) -> Vec<usize> {
    let mut columns = headings.iter().map(|heading| heading.min_width).enumerate().collect();
    drop_ranked(headings, &mut columns, room);
    columns.into_iter().map(|(index, _)| index).collect()
}

/// Indexes of columns with their widths.
type Widths = Vec<(usize, u16)>;

fn total_width(columns: &Widths) -> u16 {
    columns.iter().map(|(_, width)| width + GAP).fold(0, u16::saturating_add).saturating_sub(GAP)
}

/// Returns the number of blanks between the columns of a table that is drawn.
fn spacing(columns: &Widths, room: u16) -> u16 {
    (GAP + (room - total_width(columns)) / columns.len().max(1) as u16).min(GAP_MAX)
}

fn drop_ranked(headings: &[Heading], columns: &mut Widths, room: u16) {
    while total_width(columns) > room {
        let rank = |at: &usize| headings[columns[*at].0].rank;
        let Some(at) = (0..columns.len()).max_by_key(rank).filter(|at| rank(at) > 0) else { break };
        columns.remove(at);
    }
}

/// Shortens a state such as `1,3 (broker 2 out)` to `1,3`.
fn without_remark(text: &str) -> &str {
    text.split_once(" (").map_or(text, |(state, _)| state)
}

/// Table of the visible rows of a list.
#[derive(Clone, Debug)]
pub struct DataTable {
    theme: Theme,
    headings: Vec<Heading>,
    rows: Vec<Vec<Span<'static>>>,
    top: usize,
    total: usize,
    selected: Option<usize>,
    is_focused: bool,
}

impl DataTable {
    /// Creates a table. Each row has a cell per heading.
    pub fn new(theme: Theme, headings: Vec<Heading>, rows: Vec<Vec<Span<'static>>>) -> Self {
        Self { theme, headings, total: rows.len(), rows, top: 0, selected: None, is_focused: true }
    }

    /// Sets the index of the first given row among all rows, and the number of all rows.
    pub fn scrolled(self, top: usize, total: usize) -> Self {
        Self { top, total, ..self }
    }

    /// Sets the index of the selected row among all rows.
    pub fn selected(self, selected: Option<usize>) -> Self {
        Self { selected, ..self }
    }

    /// Sets whether the table receives the keys. If not, the selected row is highlighted less.
    pub fn focused(self, is_focused: bool) -> Self {
        Self { is_focused, ..self }
    }

    /// Replaces a state by its short form if names would otherwise be shortened at this width.
    pub fn abbreviated(mut self, state: &str, short: &'static str, width: u16) -> Self {
        if self.width_with_whole_names(&self.widths(width)) <= width {
            return self;
        }

        for row in &mut self.rows {
            for (cell, heading) in row.iter_mut().zip(&mut self.headings) {
                if heading.has_states && cell.content == state {
                    cell.content = short.into();
                    heading.min_width = columns_of(&heading.title) as u16;
                }
            }
        }
        self
    }

    /// Draws the table into the inner area of a pane.
    pub fn draw(mut self, frame: &mut Frame<'_>, area: Rect) {
        if area.is_empty() {
            return;
        }

        let Self { theme, top, total, .. } = self;
        let visible = self.rows.len().min(usize::from(area.height) - 1);
        let selected = self.selected.and_then(|at| at.checked_sub(top)).filter(|at| *at < visible);
        let highlight = theme.part(if self.is_focused { Part::Cursor } else { Part::CursorAway });
        if let Some(at) = selected {
            self.rows[at].iter_mut().for_each(|cell| cell.style = theme.in_selected_row(cell.style));
        }

        let widths = self.widths(area.width);
        let mut rows = self.cells(&widths).map(Row::new);
        let headings = rows.next().unwrap_or_default();
        let style = |at| if Some(at) == selected { highlight } else { Style::new() };
        let rows = rows.take(visible).enumerate().map(|(at, row)| row.style(style(at)));
        let table = Table::new(rows, widths.iter().map(|(_, width)| *width))
            .header(headings)
            .column_spacing(spacing(&widths, area.width))
            .highlight_symbol(theme.symbols().cursor)
            .highlight_spacing(HighlightSpacing::Always);

        let with_padding = area.outer(Margin::new(1, 0)).intersection(frame.area());
        frame.render_stateful_widget(table, with_padding, &mut TableState::new().with_selected(selected));
        scrollbar(frame, theme, below(area, 1), top, total);
    }

    /// Returns the index of the column that [`Self::draw`] puts at this distance from the left edge.
    pub fn column_at(&self, x: u16, room: u16) -> Option<usize> {
        let widths = self.widths(room);
        let mut end = 0;
        for (index, width) in &widths {
            end += width + spacing(&widths, room);
            if x + 1 < end {
                return Some(*index);
            }
        }
        None
    }

    /// Returns the headings and rows as lines, for a table within scrolling text.
    pub fn into_lines(self, width: u16) -> Vec<Line<'static>> {
        let widths = self.widths(width);
        let join = |cells: Vec<Line<'static>>| {
            let mut line = Line::default();
            let mut blanks = 0;
            for (cell, (_, width)) in cells.into_iter().zip(&widths) {
                let padding = usize::from(*width).saturating_sub(cell.width());
                let before = if cell.alignment.is_some() { padding } else { 0 };
                line.push_span(" ".repeat(blanks + before));
                line.extend(cell.spans);
                blanks = padding - before + usize::from(GAP);
            }
            line
        };
        self.cells(&widths).map(join).collect()
    }

    /// Returns the headings and then each row, with the cells shortened and aligned.
    fn cells(self, widths: &Widths) -> impl Iterator<Item = Vec<Line<'static>>> + use<'_> {
        let Self { theme, headings, rows, .. } = self;
        let titles = headings.iter().map(|heading| theme.span(heading.title.clone(), Part::Head)).collect();
        std::iter::once(titles).chain(rows).map(move |mut row: Vec<Span<'static>>| {
            let cell = |&(index, width): &(usize, u16)| {
                let mut span = row.get_mut(index).map(std::mem::take).unwrap_or_default();
                if headings[index].has_states && columns_of(&span.content) > usize::from(width) {
                    span.content = without_remark(&span.content).to_owned().into();
                }
                if columns_of(&span.content) > usize::from(width) {
                    let shortened = if headings[index].has_names { shorten_middle } else { shorten };
                    span.content = shortened(&span.content, width, theme.symbols().cut).into_owned().into();
                }
                if headings[index].is_right { span.into_right_aligned_line() } else { span.into() }
            };
            widths.iter().map(cell).collect()
        })
    }

    /// Returns the columns that fit, with their widths.
    fn widths(&self, room: u16) -> Widths {
        let wanted = |(index, heading): (usize, &Heading)| {
            let max_width = if heading.is_secondary {
                room / 4
            } else if heading.has_names || heading.has_states {
                room / 2
            } else {
                WIDEST
            };
            (index, self.content_width(index).min(max_width).max(heading.min_width))
        };
        let mut columns: Widths = self.headings.iter().enumerate().map(wanted).collect();

        drop_ranked(&self.headings, &mut columns, room);
        if self.width_with_whole_names(&columns) > room {
            self.narrow_states(&mut columns);
        }
        self.shorten_texts(&mut columns, room);
        self.distribute_spare_room(&mut columns, room);
        columns
    }

    fn width_with_whole_names(&self, columns: &Widths) -> u16 {
        let names = columns.iter().filter(|(index, _)| self.headings[*index].has_names);
        let lacking: u16 =
            names.map(|(index, width)| self.content_width(*index).saturating_sub(*width)).sum();
        total_width(columns).saturating_add(lacking)
    }

    /// Returns the width of the widest cell of a column.
    fn content_width(&self, index: usize) -> u16 {
        let cells = self.rows.iter().filter_map(|row| row.get(index));
        cells.map(|cell| columns_of(&cell.content)).max().unwrap_or(0).min(1_000) as u16
    }

    /// Narrows the columns of states to the width that they need without their remarks.
    fn narrow_states(&self, columns: &mut Widths) {
        for (index, width) in columns {
            let heading = &self.headings[*index];
            if heading.has_states {
                let cells = self.rows.iter().filter_map(|row| row.get(*index));
                let widths = cells.map(|cell| columns_of(without_remark(&cell.content)));
                let needed = widths.max().unwrap_or(0) as u16;
                *width = needed.max(heading.min_width).min(*width);
            }
        }
    }

    /// Shortens the widest text until the columns fit, and states last. Numbers are never shortened, so the last column is
    /// dropped if no text can be.
    fn shorten_texts(&self, columns: &mut Widths, room: u16) {
        while total_width(columns) > room {
            let texts = columns.iter_mut().filter(|(index, _)| !self.headings[*index].is_right);
            let candidates = texts.filter(|(_, width)| *width > NARROWEST);
            match candidates.max_by_key(|(index, width)| (!self.headings[*index].has_states, *width)) {
                Some((_, width)) => *width -= 1,
                None => _ = columns.pop(),
            }
        }
    }

    /// Gives spare room to growing columns and names, from left to right, and to secondary columns last.
    fn distribute_spare_room(&self, columns: &mut Widths, room: u16) {
        let mut spare = room - total_width(columns);
        let mut by_priority: Vec<_> = columns.iter_mut().collect();
        by_priority.sort_by_key(|(index, _)| self.headings[*index].is_secondary);

        for (index, width) in by_priority {
            let heading = &self.headings[*index];
            if heading.is_growing || heading.has_names {
                let more = self.content_width(*index).saturating_sub(*width).min(spare);
                *width += more;
                spare -= more;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::theme::{Glyphs, Palette};

    fn lines(width: u16) -> Vec<String> {
        let theme = Theme { palette: Palette::Mono, glyphs: Glyphs::Ascii, has_256: false };
        let headings =
            vec![Heading::left("TOPIC").names(), Heading::right("LAG"), Heading::right("OFFLINE").rank(1)];
        let rows = [["payments.settled.v2", "1,204,000", "0"], ["a\nb", "7", "0"]];
        let rows = rows.map(|row| row.map(|cell| theme.plain(cell)).to_vec()).to_vec();
        DataTable::new(theme, headings, rows).into_lines(width).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn columns_are_aligned_and_cells_are_escaped() {
        let expected = [
            "TOPIC                      LAG  OFFLINE",
            "payments.settled.v2  1,204,000        0",
            "a\\u{a}b                      7        0",
        ];
        assert_eq!(lines(80), expected);
    }

    #[test]
    fn ranked_column_is_dropped_before_a_name_is_shortened() {
        assert_eq!(lines(32)[1], "payments.settled.v2  1,204,000");
    }

    #[test]
    fn state_loses_its_remark_before_a_name_is_shortened() {
        let theme = Theme { palette: Palette::Mono, glyphs: Glyphs::Ascii, has_256: false };
        let line = |width| {
            let headings = vec![Heading::left("TOPIC").names(), Heading::left("ISR").states()];
            let row = ["payments.settled.v2", "101 (broker 105 out)"].map(|cell| theme.plain(cell));
            DataTable::new(theme, headings, vec![row.to_vec()]).into_lines(width)[1].to_string()
        };
        assert_eq!(line(60), "payments.settled.v2  101 (broker 105 out)");
        assert_eq!(line(40), "payments.settled.v2  101");
        assert!(line(18).ends_with("v2  101"), "{}", line(18));
    }

    #[test]
    fn number_is_never_shortened() {
        assert_eq!(lines(20)[1], "paym~d.v2  1,204,000");
        assert_eq!(lines(16)[1], "payments~tled.v2");
    }
}
