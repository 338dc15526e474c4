//! Pane with the replicas of a log, for the metadata log and for partitions alike.
//!
//! ```text
//! ╭─ Metadata log ─────────────── epoch 1 ──────── epoch 2 ─────────╮
//! │ controller 1  active, cut off ▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▚▚▚  115 ┊       │
//! │                          3 diverged: only here ↑        ┊       │
//! │ controller 2  active          ▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▇▄▄▄▄▄▄▄▄▄░░  143 │
//! ╰───────────────────────────────┴ 0 ── high watermark 141 ▲───────╯
//! ```
//! This file places the rows. `bars` draws them, `axis` draws the labels above and below them, and `scale` finds the columns.

mod axis;
mod bars;
mod scale;
#[cfg(test)]
mod tests;

use std::ops::Range;

use kr_monitor::format;
use kr_monitor::replicated_log::ReplicatedLog;
use kr_wire::ids::LeaderEpoch;
use ratatui::Frame;
use ratatui::buffer::Buffer;
use ratatui::layout::{Margin, Rect};
use ratatui::text::{Line, Span};

use super::Pane;
use crate::layout::PANE_MARGIN;
use crate::layout::picture::Density;
use crate::theme::{Theme, Tone};
use bars::Bar;
use scale::Scale;

/// Width from which a row has room for both the role and the fault.
const WIDE: u16 = 66;
/// Minimum width of the end offset after a bar, with the blanks before it.
const END_WIDTH: u16 = 8;

/// Pane of a log.
#[derive(Debug)]
pub struct LogPane<'a> {
    theme: Theme,
    log: &'a ReplicatedLog,
    is_start_known: bool,
    is_current: bool,
    has_border: bool,
}

impl<'a> LogPane<'a> {
    /// Creates the pane.
    pub fn new(theme: Theme, log: &'a ReplicatedLog) -> Self {
        Self { theme, log, is_start_known: true, is_current: true, has_border: true }
    }

    /// Leaves the left end of the bars open, because the log start offsets were not read.
    pub fn without_start(self) -> Self {
        Self { is_start_known: false, ..self }
    }

    /// Marks all offsets as last known, unless they are current.
    pub fn current(self, is_current: bool) -> Self {
        Self { is_current, ..self }
    }

    /// Leaves out the border with the title, the epochs and the axis, unless it is wanted.
    pub fn bordered(self, has_border: bool) -> Self {
        Self { has_border, ..self }
    }

    /// Draws the pane as spaciously as the area allows. If rows are lacking, it moves notes into their bars, and then
    /// leaves out healthy followers.
    pub fn draw(&self, frame: &mut Frame<'_>, area: Rect) {
        let area = area.intersection(frame.area());
        let fitting = Density::ALL.into_iter().rfind(|density| density.height_of(self.log) <= area.height);
        let bars = self.log.replicas.len() + self.log.readers.len();
        let has_border = self.has_border || fitting.is_some();
        let inner = area.inner(if has_border { PANE_MARGIN } else { Margin::new(1, 0) });
        if inner.is_empty() {
            return;
        }

        let mut title = self.log.name.clone();
        if !self.is_current {
            title.push_str(", last known");
        }
        if let Some(hidden) = bars.checked_sub(inner.height.into()).filter(|hidden| *hidden > 0) {
            title = format!("{title} ({} of {bars})", bars - hidden);
        }
        let title_end = inner.x.saturating_add(self.theme.plain(&title).width() as u16 + 2);
        if has_border {
            Pane::new(self.theme, title).draw(frame, area);
        }

        let mut painter = Painter::new(self, frame.buffer_mut(), inner);
        match fitting {
            _ if bars == 0 => painter.write(inner.x, inner.y, self.theme.dim("replicas unknown")),
            Some(Density::Compact) | None => {
                painter.rows(inner.y..inner.bottom(), Density::Compact);
                if has_border {
                    painter.epochs(area.y, title_end);
                    let taken = painter.high_watermark(inner.bottom(), false);
                    painter.axis(inner.bottom(), taken);
                }
            }
            Some(density) => painter.spacious(density, area.height - density.height_of(self.log)),
        }
    }
}

/// Draws the content of a [`LogPane`], and never beside it.
struct Painter<'a> {
    pane: &'a LogPane<'a>,
    theme: Theme,
    log: &'a ReplicatedLog,
    buffer: &'a mut Buffer,
    inner: Rect,
    /// Column of offset 0.
    left: u16,
    scale: Scale,
    /// Epochs of all replicas, ascending. The position determines the symbol, so that neighbours differ.
    epochs: Vec<LeaderEpoch>,
    /// Symbols that were drawn, with their meaning.
    legend: Vec<(Span<'static>, &'static str)>,
}

impl<'a> Painter<'a> {
    fn new(pane: &'a LogPane<'a>, buffer: &'a mut Buffer, inner: Rect) -> Self {
        let log = pane.log;
        let is_wide = inner.width >= WIDE;
        let label_width = bars::label_width(pane.theme, log, is_wide);
        let ends = Bar::all(log).filter_map(|bar| Some(format::count(bar.offsets()?.end.0).len() as u16 + 2));
        let end_width = ends.fold(END_WIDTH, u16::max);

        let mut epochs: Vec<_> =
            log.replicas.iter().flat_map(|replica| &replica.epochs).map(|(epoch, _)| *epoch).collect();
        epochs.sort_unstable();
        epochs.dedup();

        let left = inner.x + label_width.min(inner.width);
        let scale = Scale::new(log, (inner.right() - left).saturating_sub(end_width));
        Self { pane, theme: pane.theme, log, buffer, inner, left, scale, epochs, legend: Vec::new() }
    }

    /// Draws the content with rows for the epochs and the axis, in the middle of the pane.
    fn spacious(&mut self, density: Density, spare_rows: u16) {
        let top = self.inner.y + spare_rows / 2;
        let is_spaced = density != Density::Regular;
        let axis = self.inner.bottom() - spare_rows.div_ceil(2) - 1 - u16::from(is_spaced);

        self.epochs(top, self.inner.x);
        self.rows(top + 1..axis, density);
        self.rule(axis);
        self.axis(axis, 0..0);
        self.high_watermark(axis + 1, true);
        if is_spaced {
            self.legend(self.inner.bottom());
        }
    }

    /// Draws the bars with their notes, and the committed offset of the group.
    fn rows(&mut self, rows: Range<u16>, density: Density) {
        let mut bars: Vec<_> = Bar::all(self.log).enumerate().collect();
        bars.sort_by_key(|(_, bar)| bar.is_healthy_follower());
        bars.truncate(rows.len());
        bars.sort_by_key(|(index, _)| *index);

        let mut spare_rows = rows.len().saturating_sub(bars.len());
        let thickness = if density == Density::Thick { 2 } else { 1 };
        let is_spaced = matches!(density, Density::Spaced | Density::Thick);
        self.guide(rows.clone());

        let mut y = rows.start;
        for (_, bar) in bars {
            self.bar(bar, y..y + thickness);
            y += thickness;

            let note = self.note(bar);
            let has_row_below = is_spaced || (note.is_some() && spare_rows > 0);
            match note {
                Some(note) if has_row_below => self.note_below(&note, y),
                Some(note) => self.note_within(&note, y - 1),
                None => {}
            }
            if has_row_below {
                y += 1;
                spare_rows = spare_rows.saturating_sub(1);
            }
        }
        if y < rows.end {
            self.group_offset(y);
        }
    }

    /// Writes text from a column on, and cuts it off at the edge of the pane.
    fn write(&mut self, x: u16, y: u16, text: impl Into<Line<'static>>) {
        let text = text.into();
        let room = self.inner.right().saturating_sub(x).min(text.width() as u16);
        // Styles are patched, and the text may replace a border or a bar.
        for column in x..x + room {
            self.buffer[(column, y)].reset();
        }
        self.buffer.set_line(x, y, &text, room);
    }

    /// Fills columns of the scale with a symbol.
    fn fill(&mut self, columns: Range<u16>, y: u16, symbol: &Span<'static>) {
        let text = Span::styled(symbol.content.repeat(columns.len()), symbol.style);
        self.write(self.left + columns.start, y, text);
    }

    /// Returns the symbol of an epoch's records.
    fn epoch_symbol(&self, epoch: Option<LeaderEpoch>) -> Span<'static> {
        let symbols = &self.theme.symbols().log;
        let Some((index, epoch)) =
            epoch.and_then(|epoch| Some((self.epochs.binary_search(&epoch).ok()?, epoch)))
        else {
            return self.theme.dim(symbols.unknown_epoch);
        };
        let style = if self.pane.is_current { self.theme.epoch(epoch) } else { self.theme.tone(Tone::Dim) };
        Span::styled(symbols.epochs[index % symbols.epochs.len()], style)
    }
}
