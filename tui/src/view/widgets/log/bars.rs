//! Rows of a log's pane: the bar of each replica and each reader, and the note about its tail.

use std::ops::Range;

use kr_monitor::format;
use kr_monitor::replicated_log::{LogReader, ReplicaLog, ReplicatedLog};
use kr_wire::ids::Offset;
use ratatui::style::Stylize;
use ratatui::text::{Line, Span};

use super::Painter;
use crate::theme::{Theme, Tone};
use crate::view::text::columns_of;

/// Minimum width of the text before a bar, in a wide and in a narrow pane.
const LABEL_WIDTH: (usize, usize) = (31, 22);
/// Minimum width of that text after the name. It has room for the usual roles and faults.
const STATE_WIDTH: (usize, usize) = (20, 10);

/// Returns the width of the text before the bars. It stays the same when a role changes or a fault appears.
pub fn label_width(theme: Theme, log: &ReplicatedLog, is_wide: bool) -> u16 {
    let (label, state) =
        if is_wide { (LABEL_WIDTH.0, STATE_WIDTH.0) } else { (LABEL_WIDTH.1, STATE_WIDTH.1) };
    let labels = Bar::all(log).map(|bar| bar.label(theme, log, is_wide).width() + 1);
    labels.fold(label.max(name_width(log) + state), usize::max) as u16
}

fn name_width(log: &ReplicatedLog) -> usize {
    Bar::all(log).map(|bar| columns_of(bar.name())).max().unwrap_or(0)
}

/// Subject of a row.
#[derive(Clone, Copy, Debug)]
pub enum Bar<'a> {
    Replica(&'a ReplicaLog),
    /// Reader with its index.
    Reader(usize, &'a LogReader),
}

impl<'a> Bar<'a> {
    /// Returns the rows of a log from top to bottom.
    pub fn all(log: &'a ReplicatedLog) -> impl Iterator<Item = Self> {
        let readers = log.readers.iter().enumerate().map(|(index, reader)| Self::Reader(index, reader));
        log.replicas.iter().map(Self::Replica).chain(readers)
    }

    /// Returns the offsets that the bar covers.
    pub fn offsets(self) -> Option<&'a Range<Offset>> {
        match self {
            Self::Replica(replica) => replica.offsets.as_ref(),
            Self::Reader(_, reader) => reader.read.as_ref(),
        }
    }

    /// Returns true if the row tells little that the leader's does not.
    pub fn is_healthy_follower(self) -> bool {
        let Self::Replica(replica) = self else { return false };
        !replica.is_leader && replica.fault.is_none() && replica.truncated.is_none()
    }

    fn name(self) -> &'a str {
        match self {
            Self::Replica(replica) => &replica.node,
            Self::Reader(_, reader) => &reader.name,
        }
    }

    /// Returns the text before the bar. In a narrow pane, a fault replaces the role.
    pub fn label(self, theme: Theme, log: &ReplicatedLog, is_wide: bool) -> Line<'static> {
        let (role, fault, tone) = match self {
            Self::Replica(replica) if replica.is_leader => (replica.role, replica.fault, Tone::Leader),
            Self::Replica(replica) => (replica.role, replica.fault, Tone::Dim),
            Self::Reader(_, reader) => (reader.role, reader.fault, Tone::Dim),
        };
        let name_width = name_width(log);
        let gap = if is_wide { "  " } else { " " };
        let line = theme.line(format!("{:name_width$}{gap}", self.name()), Tone::Plain);

        match fault {
            None => line + theme.span(role, tone),
            Some(fault) if is_wide && !role.is_empty() && role != fault => {
                line + theme.span(role, tone) + theme.dim(", ") + theme.span(fault, Tone::Bad)
            }
            Some(fault) => line + theme.span(fault, Tone::Bad),
        }
    }
}

/// Remark about some records of a bar.
pub struct Note {
    offsets: Range<Offset>,
    /// Wordings, the longest first.
    texts: Vec<String>,
    tone: Tone,
    /// True if the records are gone, so that they are drawn in the row of the note.
    is_ghost: bool,
}

impl Painter<'_> {
    /// Draws a bar with its label and its end offset.
    pub(super) fn bar(&mut self, bar: Bar<'_>, rows: Range<u16>) {
        let theme = self.theme;
        let y = rows.end - 1;
        self.write(self.inner.x, y, bar.label(theme, self.log, self.inner.width >= super::WIDE));

        let Some(offsets) = bar.offsets() else {
            let text = if matches!(bar, Bar::Replica(_)) { "? offsets unknown" } else { "has read nothing" };
            return self.write(self.left, y, theme.dim(text));
        };
        let columns = self.scale.columns(offsets);
        if offsets.is_empty() {
            let text = match offsets.end {
                Offset::ZERO => "empty".to_owned(),
                end => format!("empty, at {}", format::count(end.0)),
            };
            return self.write(self.left, y, theme.dim(text));
        }

        let parts = match bar {
            Bar::Replica(replica) => self.replica_parts(replica, offsets),
            Bar::Reader(index, _) => self.reader_parts(index, offsets),
        };
        for (part, symbol) in parts {
            let part = self.scale.columns(&(part.start.max(offsets.start)..part.end.min(offsets.end)));
            rows.clone().for_each(|y| self.fill(part.clone(), y, &symbol));
        }

        if !self.pane.is_start_known {
            rows.for_each(|y| self.write(self.left, y, theme.dim(theme.symbols().cut)));
        } else if matches!(bar, Bar::Replica(_)) && usize::from(columns.start) > "deleted".len() {
            self.write(self.left, y, theme.dim("deleted"));
        }
        let tone = if self.pane.is_current { Tone::Plain } else { Tone::Dim };
        self.write(
            self.left + columns.end + 1,
            y,
            theme.span(format!(" {}", format::count(offsets.end.0)), tone),
        );
    }

    /// Returns the parts of a replica's bar with their symbols. Later ones cover earlier ones.
    fn replica_parts(
        &mut self,
        replica: &ReplicaLog,
        offsets: &Range<Offset>,
    ) -> Vec<(Range<Offset>, Span<'static>)> {
        let symbols = &self.theme.symbols().log;
        let mut starts = vec![(None, offsets.start)];
        starts.extend(replica.epochs.iter().map(|(epoch, start)| (Some(*epoch), *start)));

        let mut parts = Vec::new();
        for (epoch, start) in starts {
            let symbol = self.epoch_symbol(epoch);
            let uncommitted = Span::styled(symbols.uncommitted, symbol.style);
            parts.push((start..offsets.end, symbol));
            parts.extend(self.log.high_watermark.map(|mark| (mark.max(start)..offsets.end, uncommitted)));
        }
        // This entry is always there, so that the legend does not flicker with the lag of the high watermark.
        if self.log.high_watermark.is_some() {
            self.explain(self.theme.plain(symbols.uncommitted), "not committed");
        }

        if let Some(tail) = self.log.diverged(replica) {
            let symbol = self.theme.span(symbols.diverged, Tone::Bad).not_reversed();
            self.explain(symbol.clone(), "not in the newest log");
            parts.push((tail, symbol));
        }
        parts
    }

    fn reader_parts(&mut self, index: usize, read: &Range<Offset>) -> Vec<(Range<Offset>, Span<'static>)> {
        let symbols = &self.theme.symbols().log;
        let symbol = self.theme.span(symbols.read, Tone::Good);
        self.explain(symbol.clone(), "read");
        let mut parts = vec![(read.clone(), symbol)];

        if let Some(repeated) = self.log.read_again(index) {
            let symbol = self.theme.span(symbols.read_again, Tone::Warn);
            self.explain(symbol.clone(), "read again");
            parts.push((repeated, symbol));
        }
        parts
    }

    /// Adds a symbol to the legend.
    fn explain(&mut self, symbol: Span<'static>, meaning: &'static str) {
        if self.legend.iter().all(|(_, known)| *known != meaning) {
            self.legend.push((symbol, meaning));
        }
    }

    /// Returns the note about the diverged, truncated or repeated records of a bar.
    pub(super) fn note(&self, bar: Bar<'_>) -> Option<Note> {
        let count = |offsets: &Range<Offset>| format::count(offsets.end - offsets.start);
        let replica = match bar {
            Bar::Replica(replica) => replica,
            Bar::Reader(index, _) => {
                let offsets = self.log.read_again(index)?;
                let texts = vec![format!("{} read again", count(&offsets))];
                return Some(Note { offsets, texts, tone: Tone::Warn, is_ghost: false });
            }
        };

        if let Some(offsets) = self.log.diverged(replica) {
            let epoch = replica.epoch_at(offsets.start)?;
            let holders =
                self.log.replicas.iter().filter(|other| other.epoch_at(offsets.start) == Some(epoch));
            let short = format!("{} diverged", count(&offsets));
            let text = if holders.count() == 1 { format!("{short}: only here") } else { short.clone() };
            let texts = vec![format!("{text}, from epoch {epoch}"), text, short];
            return Some(Note { offsets, texts, tone: Tone::Bad, is_ghost: false });
        }

        let offsets = replica.truncated.clone()?;
        let texts = vec![
            format!("{} truncated", format::counted(offsets.end - offsets.start, "record")),
            format!("{} truncated", count(&offsets)),
        ];
        Some(Note { offsets, texts, tone: Tone::Bad, is_ghost: true })
    }

    /// Draws a note in the row below its bar: an arrow or the truncated records, with the text on their left.
    pub(super) fn note_below(&mut self, note: &Note, y: u16) {
        let symbols = &self.theme.symbols().log;
        let columns = self.scale.columns(&note.offsets);
        if note.is_ghost {
            let symbol = self.theme.span(symbols.truncated, note.tone).not_reversed();
            self.fill(columns.clone(), y, &symbol);
            self.explain(symbol, "removed from this replica");
        } else {
            self.write(
                self.left + columns.start,
                y,
                self.theme.span(symbols.pointer, note.tone).not_reversed(),
            );
        }

        let end = (self.left + columns.start).saturating_sub(1);
        let room = usize::from(end.saturating_sub(self.inner.x));
        if let Some(text) = note.texts.iter().find(|text| text.len() <= room) {
            self.write(end - text.len() as u16, y, self.theme.span(text, note.tone).not_reversed());
        }
    }

    /// Writes a note over the start of its bar, if it has no row of its own.
    pub(super) fn note_within(&mut self, note: &Note, y: u16) {
        let room = usize::from(self.scale.column(note.offsets.start));
        if let Some(text) = note.texts.iter().find(|text| text.len() < room) {
            self.write(self.left, y, self.theme.span(format!("{text} "), note.tone).not_reversed());
        }
    }
}
