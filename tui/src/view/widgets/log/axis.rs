//! Labels around the bars of a log: epochs, offsets, the high watermark, the group's offset, and the legend.

use std::ops::Range;

use kr_monitor::format;
use kr_wire::ids::Offset;
use ratatui::style::Stylize;
use ratatui::text::{Line, Span};

use super::Painter;
use crate::theme::{Part, Tone};

impl Painter<'_> {
    /// Writes the epochs of the newest replica above their records, from column `from` on.
    pub(super) fn epochs(&mut self, y: u16, from: u16) {
        let known = self.log.newest().map_or(&[][..], |newest| &newest.epochs);
        let offsets = self.log.replicas.iter().filter_map(|replica| replica.offsets.as_ref());
        let Some(start) = offsets.filter(|offsets| !offsets.is_empty()).map(|offsets| offsets.start).min()
        else {
            return;
        };

        let mut starts: Vec<_> =
            known.iter().map(|(epoch, first)| (Some(*epoch), start.max(*first))).collect();
        if known.first().is_none_or(|(_, first)| *first > start) {
            starts.insert(0, (None, start));
        }

        let mut next = self.inner.right();
        for (epoch, start) in starts.into_iter().rev() {
            let texts = match epoch {
                Some(epoch) => vec![format!("epoch {epoch}"), epoch.to_string()],
                None if self.pane.is_start_known || known.is_empty() => {
                    vec!["epoch unknown".to_owned(), "?".to_owned()]
                }
                None => vec!["earlier".to_owned()],
            };
            let x = (self.left + self.scale.column(start)).max(from);
            let room = usize::from(next.saturating_sub(x));
            if let Some(text) = texts.into_iter().find(|text| text.len() < room) {
                self.write(x - 1, y, Span::styled(format!(" {text} "), self.epoch_symbol(epoch).style));
            }
            next = x;
        }
    }

    /// Draws a line through the rows at the high watermark. Bars and text then cover it.
    pub(super) fn guide(&mut self, rows: Range<u16>) {
        let Some(mark) = self.log.high_watermark else { return };
        let x = self.left + self.scale.column(mark);
        for y in rows {
            self.write(x, y, self.theme.dim(self.theme.symbols().log.guide));
        }
    }

    /// Draws the line of an axis that does not lie on the border.
    pub(super) fn rule(&mut self, y: u16) {
        let rule = self.theme.span(self.theme.symbols().border.horizontal_top, Part::Rule);
        self.fill(0..self.inner.right() - self.left, y, &rule);

        let label = if self.scale.is_linear { "offset " } else { "offset (not to scale) " };
        if let Some(x) = self.left.checked_sub(label.len() as u16).filter(|x| *x >= self.inner.x) {
            self.write(x, y, self.theme.dim(label));
        }
    }

    /// Writes the offsets that matter on an axis, except in the columns that are taken. Later offsets have priority.
    pub(super) fn axis(&mut self, y: u16, taken: Range<u16>) {
        let mut next = self.inner.right();
        for offset in self.scale.anchors.clone().into_iter().rev() {
            let label = self.theme.span(self.theme.symbols().log.tick, Part::Rule)
                + self.theme.dim(format!(" {} ", format::count(offset.0)));
            let x = self.left + self.scale.column(offset);
            let end = x + label.width() as u16;

            let is_free = end <= next && (end <= taken.start || x >= taken.end);
            if is_free && (self.pane.is_start_known || offset > Offset::ZERO) {
                self.write(x, y, label);
                next = x;
            }
        }
    }

    /// Writes the mark of the high watermark with its label. Returns the columns that they take.
    pub(super) fn high_watermark(&mut self, y: u16, is_explained: bool) -> Range<u16> {
        let theme = self.theme;
        let Some(mark) = self.log.high_watermark else {
            let text = theme.dim(" high watermark unknown ");
            let taken = self.inner.x..self.inner.x + text.width() as u16;
            self.write(taken.start, y, text);
            return taken;
        };

        let name = format!("high watermark {}", format::count(mark.0));
        let (texts, tone) = match (self.pane.is_current, is_explained) {
            (false, _) => (vec![format!("last known {name}"), name], Tone::Dim),
            (true, true) => (vec![format!("committed below {name}"), name], Tone::Good),
            (true, false) => (vec![name], Tone::Good),
        };
        let mut taken = self.mark(mark, y, theme.span(theme.symbols().up, tone), &texts);

        // A high watermark that moves is always a few records behind, which deserves no label.
        let waiting = self.log.newest().and_then(|newest| Some(newest.offsets.as_ref()?.end - mark));
        let is_stuck = self.pane.is_current && self.scale.anchors.contains(&mark);
        if let Some(waiting) = waiting.filter(|waiting| is_stuck && *waiting > 0) {
            let text = format!(" {} not committed ", format::count(waiting));
            let end = taken.end + text.trim_end().len() as u16;
            if end <= self.inner.right() {
                self.write(taken.end, y, theme.span(text, Tone::Warn));
                taken.end = end + 1;
            }
        }
        taken
    }

    /// Writes the mark of the offset that the group has committed.
    pub(super) fn group_offset(&mut self, y: u16) {
        let Some(offset) = self.log.group_offset else { return };
        let symbol = self.theme.span(self.theme.symbols().log.group_offset, Tone::Leader);
        self.mark(offset, y, symbol, &[format!("committed offset {}", format::count(offset.0))]);
    }

    /// Writes a symbol at an offset, and the first text that fits on its left. Returns the columns that they take.
    fn mark(&mut self, offset: Offset, y: u16, symbol: Span<'static>, texts: &[String]) -> Range<u16> {
        let x = self.left + self.scale.column(offset);
        let room = usize::from(x - self.inner.x);
        let mut texts = texts.iter().map(|text| format!(" {text} "));
        let text = texts.find(|text| text.len() <= room).unwrap_or_default();

        let start = x - text.len() as u16;
        self.write(start, y, Span::styled(text, symbol.style) + symbol);
        start..x + 1
    }

    /// Writes as much of the legend as fits on the bottom border.
    pub(super) fn legend(&mut self, y: u16) {
        let mut line = Line::default();
        for (symbol, meaning) in std::mem::take(&mut self.legend) {
            let sample = Span::styled(format!(" {}", symbol.content.repeat(2)), symbol.style).not_bold();
            let meaning = self.theme.dim(format!(" {meaning} "));
            if line.width() + sample.width() + meaning.width() <= usize::from(self.inner.width) {
                line.extend([sample, meaning]);
            }
        }
        self.write(self.inner.x, y, line);
    }
}
