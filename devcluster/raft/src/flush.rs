//! Flushes of the log. Only one runs at a time; the next one covers everything appended in the meantime.

use kr_wire::ids::Offset;

use crate::event::FlushId;
use crate::output::Output;
use crate::raft::Raft;
use crate::state::State;

/// Id and end offset of the running flush, if any.
#[derive(Clone, Debug, Default)]
pub(crate) struct Flushes {
    next: u64,
    in_flight: Option<(FlushId, Offset)>,
}

impl Flushes {
    /// Limits the running flush to the records below `to`, because the records after it were truncated. The flush does
    /// not cover the records that replace them.
    pub(crate) fn truncate(&mut self, to: Offset) {
        if let Some((_, up_to)) = &mut self.in_flight {
            *up_to = (*up_to).min(to);
        }
    }
}

impl Raft {
    /// Requests a flush if this replica needs one and none is running.
    pub(crate) fn request_flush(&mut self) {
        if !self.must_flush() || self.flushes.in_flight.is_some() || self.log.flushed >= self.log.end {
            return;
        }

        self.flushes.next += 1;
        let id = FlushId(self.flushes.next);
        let up_to = self.log.end;
        self.flushes.in_flight = Some((id, up_to));
        self.emit(Output::Flush { id, up_to });
    }

    /// Returns true if this replica may send its log end offset in a fetch. A voter must have flushed all records
    /// first.
    pub(crate) fn may_report_log_end(&self) -> bool {
        !self.must_flush() || self.log.flushed >= self.log.end
    }

    /// Handles a finished flush. On the leader, this can commit records.
    pub(crate) fn on_flushed(&mut self, id: FlushId) {
        let Some((_, up_to)) = self.flushes.in_flight.filter(|(in_flight, _)| *in_flight == id) else {
            return;
        };
        self.flushes.in_flight = None;
        self.log.flushed = self.log.flushed.max(up_to.min(self.log.end));
        self.request_flush();
        if let State::Leader(_) = self.state {
            self.advance_high_watermark();
        }
    }

    fn must_flush(&self) -> bool {
        self.is_voter() || self.config.can_become_voter
    }
}
