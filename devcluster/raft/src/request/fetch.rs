//! Fetch requests of voters and observers, including those that wait for new data (KIP-595, KIP-1166).
//!
//! The response contains only offsets. The driver reads the records.

use std::time::Duration;

use kr_wire::ids::Offset;

use crate::event::RequestId;
use crate::log_view::FetchPosition;
use crate::mutants::mutant;
use crate::output::Output;
use crate::progress::FetchProgress;
use crate::raft::Raft;
use crate::rpc::{FetchRequest, FetchResponse, Refusal, Response};
use crate::state::{MAX_PARKED, Parked, State};

impl Raft {
    /// Answers a fetch immediately, or lets it wait until there is new data.
    pub(crate) fn on_fetch_request(&mut self, id: RequestId, request: &FetchRequest) {
        self.adopt_epoch_of_observer(request);
        if let Err(refusal) = self.check_fetch(request) {
            let response = Response::Fetch(self.fetch_refused(refusal));
            return self.emit(Output::Reply { id, response });
        }
        if let Some(replica) = request.replica {
            self.record_voter_contact(replica);
        }
        match self.log.fetch_position(request.offset, request.last_epoch) {
            FetchPosition::Diverged(end) => {
                let response = FetchResponse { diverging: Some(end), ..self.fetch_accepted() };
                self.emit(Output::Reply { id, response: Response::Fetch(response) });
            }
            FetchPosition::NeedsSnapshot(snapshot) => {
                let response = FetchResponse { snapshot: Some(snapshot), ..self.fetch_accepted() };
                self.emit(Output::Reply { id, response: Response::Fetch(response) });
            }
            FetchPosition::Prefix => {
                self.note_progress(request);
                self.answer_or_park(id, request);
            }
        }
    }

    /// Forgets a waiting fetch whose connection was closed.
    pub(crate) fn on_request_gone(&mut self, id: RequestId) {
        if let State::Leader(leader) = &mut self.state {
            leader.parked.remove(&id);
        }
    }

    /// Answers the waiting fetches for which there are new records.
    pub(crate) fn answer_fetches_with_records(&mut self) {
        let end = self.log.end;
        let State::Leader(leader) = &mut self.state else { return };
        for (id, parked) in leader.unpark(|parked| parked.offset < end) {
            self.reply_with_records(id, parked.offset, parked.max_bytes);
        }
    }

    /// Answers the waiting fetches of replicas that do not know the current high watermark (KIP-1166).
    pub(crate) fn answer_fetches_with_high_watermark(&mut self) {
        let State::Leader(leader) = &mut self.state else { return };
        let current = leader.high_watermark;
        for (id, _) in leader.unpark(|parked| parked.seen.is_behind(current)) {
            let response = Response::Fetch(self.fetch_accepted());
            self.emit(Output::Reply { id, response });
        }
    }

    /// Builds a response with an error.
    pub(crate) fn fetch_refused(&self, refusal: Refusal) -> FetchResponse {
        FetchResponse {
            head: self.head(Some(refusal)),
            high_watermark: None,
            log_start: self.log.start,
            diverging: None,
            snapshot: None,
            batches: Vec::new(),
        }
    }

    /// Builds a response with the high watermark and without records.
    pub(crate) fn fetch_accepted(&self) -> FetchResponse {
        let high_watermark = match &self.state {
            State::Leader(leader) => leader.high_watermark,
            _ => None,
        };
        FetchResponse {
            head: self.head(None),
            high_watermark,
            log_start: self.log.start,
            diverging: None,
            snapshot: None,
            batches: Vec::new(),
        }
    }

    fn check_fetch(&self, request: &FetchRequest) -> Result<(), Refusal> {
        self.check_cluster(request.cluster_id.as_deref())?;
        if request.max_wait_ms < 0
            || request.offset < Offset::ZERO
            || request.last_epoch.0 < 0
            || request.last_epoch > request.epoch
        {
            return Err(Refusal::InvalidRequest);
        }
        self.check_leader_request(request.epoch)
    }

    /// Steps down as leader of a dynamic quorum if a replica has a higher epoch.
    ///
    /// Voters spread their epoch by requesting votes, but an observer cannot. If the candidate that it learned the epoch
    /// from was removed or lost its disk, it could otherwise never follow this leader.
    fn adopt_epoch_of_observer(&mut self, request: &FetchRequest) {
        if let State::Leader(leader) = &self.state
            && let Some(replica) = request.replica
            && request.epoch > leader.epoch
            && self.voters().kraft_version() > 0
            && self.check_cluster(request.cluster_id.as_deref()).is_ok()
            && self.check_voter_request(request.epoch, replica.id).is_ok()
        {
            self.become_unattached(request.epoch, None);
        }
    }

    fn note_progress(&mut self, request: &FetchRequest) {
        let Some(replica) = request.replica.filter(|replica| replica.id != self.config.node_id) else {
            return;
        };
        let is_voter = self.voters().is_voter(replica) || mutant!(self.config, fetches_ignore_directory);
        let State::Leader(leader) = &mut self.state else { return };
        let fetch = FetchProgress { replica, is_voter, offset: request.offset, leader_end: self.log.end };
        leader.progress.fetched(fetch, self.now);
        self.advance_high_watermark();
        self.admit_joining_voter(replica, request.offset);
    }

    fn answer_or_park(&mut self, id: RequestId, request: &FetchRequest) {
        // This fetch may have committed the removal of the leader, which has then resigned.
        if let Err(refusal) = self.check_leader_request(request.epoch) {
            return self.emit(Output::Reply { id, response: Response::Fetch(self.fetch_refused(refusal)) });
        }
        if request.offset < self.log.end {
            return self.reply_with_records(id, request.offset, request.max_bytes);
        }

        // `check_fetch` has rejected negative values.
        let wait = Duration::from_millis(u64::try_from(request.max_wait_ms).unwrap_or(0));
        let deadline = self.now.mono + wait;
        if let State::Leader(leader) = &mut self.state
            && !wait.is_zero()
            && !request.high_watermark.is_behind(leader.high_watermark)
            && leader.parked.len() < MAX_PARKED
        {
            let parked = Parked {
                offset: request.offset,
                max_bytes: request.max_bytes,
                seen: request.high_watermark,
                deadline,
            };
            leader.parked.insert(id, parked);
            return;
        }

        let response = Response::Fetch(self.fetch_accepted());
        self.emit(Output::Reply { id, response });
    }

    fn reply_with_records(&mut self, id: RequestId, from: Offset, max_bytes: i32) {
        let response = self.fetch_accepted();
        self.emit(Output::ReplyFetch { id, response, from, max_bytes });
    }
}
