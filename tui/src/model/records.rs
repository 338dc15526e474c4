//! State of the records page: the search, its result and the selected record. Records are never recorded.

use std::sync::Arc;

use kr_client::StartAt;
use kr_monitor::snapshot::Time;
use kr_records::display::FoundRecord;
use kr_records::search::{SearchProgress, SearchRequest, SearchStart};
use kr_wire::ids::Offset;

use super::record_detail::RecordDetail;

/// Input of the records page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordField {
    /// Text or expression to search for.
    Query,
    /// Time or offset to start at.
    From,
}

/// Stage of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SearchState {
    /// Records are being read or followed.
    Running,
    /// The page is complete.
    Complete,
    /// The user has cancelled the search.
    Stopped,
    /// The search has failed for this reason.
    Failed(Arc<str>),
}

/// Report of a running search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchUpdate {
    /// Number of the search.
    pub serial: u64,
    /// Stage.
    pub state: SearchState,
    /// Result so far; absent until the topic has been described.
    pub found: Option<Arc<SearchProgress>>,
}

/// State of the records page.
#[derive(Clone, Debug)]
pub struct RecordBrowser {
    /// Current search.
    pub request: SearchRequest,
    /// Start position as typed and parsed. With one, the oldest record is listed first.
    pub from: Option<(String, StartAt)>,
    /// Last report. Reports with another number belong to cancelled searches.
    pub latest: SearchUpdate,
    /// Time of the last report.
    pub as_of: Time,
    /// Report that arrived while the display was paused.
    pub held: Option<SearchUpdate>,
    /// Index of the selected row. The selection stays on the first row while records arrive, and on its record otherwise.
    pub position: usize,
    /// Index of the first visible row.
    pub top: usize,
    /// Text of the selected or opened record.
    pub detail: Option<Arc<RecordDetail>>,
}

impl RecordBrowser {
    /// Creates the state of a search that has just started.
    pub fn new(request: SearchRequest, from: Option<(String, StartAt)>, serial: u64, now: Time) -> Self {
        let latest = SearchUpdate { serial, state: SearchState::Running, found: None };
        Self { request, from, latest, as_of: now, held: None, position: 0, top: 0, detail: None }
    }

    /// Returns the result so far.
    pub fn found(&self) -> Option<&SearchProgress> {
        self.latest.found.as_deref()
    }

    /// Returns true if records are being read or followed.
    pub fn is_running(&self) -> bool {
        self.latest.state == SearchState::Running
    }

    /// Returns true if new records are added as they arrive.
    pub fn is_following(&self) -> bool {
        self.is_running() && self.request.start == SearchStart::Follow
    }

    /// Returns the number of rows.
    pub fn count(&self) -> usize {
        self.found().map_or(0, |found| found.records.len())
    }

    /// Returns the record of a row.
    pub fn row(&self, index: usize) -> Option<&Arc<FoundRecord>> {
        let records = &self.found()?.records;
        records.get(if self.from.is_some() { index } else { records.len().checked_sub(index + 1)? })
    }

    /// Returns the offset of the first record from a position on, if the list of one partition has it. Compaction and
    /// transactions leave offsets without a record.
    pub fn record_at(&self, position: Offset) -> Option<Offset> {
        let found = self.found()?;
        let first = found.records.iter().map(|record| record.offset).find(|offset| *offset >= position)?;
        let is_covered =
            found.covered.get(&self.request.partition?).is_some_and(|covered| covered.contains(&position));
        (first == position || (is_covered && self.request.query.is_none())).then_some(first)
    }

    /// Returns true if the search may have more matches than are listed.
    pub fn may_have_more(&self) -> bool {
        self.found().is_none_or(|found| {
            found.has_older || found.has_newer || !found.pending.is_empty() || !found.problems.is_empty()
        })
    }

    /// Replaces the result, and keeps the selected record in its place on the screen.
    pub fn apply(&mut self, update: SearchUpdate, now: Time, is_opened: bool) {
        let keeps_selection = self.position > 0 || is_opened;
        let selected = if keeps_selection { self.row(self.position).cloned() } else { None };
        self.latest = update;
        self.as_of = now;

        let Some(selected) = selected else { return };
        let is_selected = |index: &usize| self.row(*index).is_some_and(|row| Arc::ptr_eq(row, &selected));
        let position = (0..self.count()).find(is_selected).unwrap_or(self.count().saturating_sub(1));
        self.top = (self.top + position).saturating_sub(self.position);
        self.position = position;
    }

    /// Moves the selection by rows.
    pub fn step(&mut self, by: isize) {
        self.position = self.position.saturating_add_signed(by).min(self.count().saturating_sub(1));
    }

    /// Scrolls so that the selection is among this number of visible rows.
    pub fn scroll(&mut self, height: usize) {
        let top = self.top.min(self.count().saturating_sub(height)).min(self.position);
        self.top = top.max((self.position + 1).saturating_sub(height.max(1)));
    }
}
