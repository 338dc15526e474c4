//! Coordinator of the transactional ids in one `__transaction_state` partition: public interface, dispatch of requests,
//! and application of changes. Other files contain the rules.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::KeyValue;
use kr_wire::ids::ProducerId;
use kr_wire::time::{Mono, Now};

use super::add;
use super::config::TxnConfig;
use super::end::{self, End};
use super::init::{self, Init};
use super::markers::Markers;
use super::request::{AddPartitions, EndTransaction, InitProducer, TxnRequest, TxnResponse};
use super::state::{Ending, State, TopicPartition, Transaction, tombstone};
use crate::mutants::mutant;
use crate::shard::{AppendId, Lifecycle, Token, append_error};
use crate::timers::Timers;

/// Effect that the driver performs, in order.
#[derive(Clone, Debug, PartialEq)]
pub enum TxnOutput {
    /// Answer a request. Each request is answered exactly once.
    Reply {
        /// Id of the request.
        token: Token,
        /// Response to send.
        response: TxnResponse,
    },
    /// Append records to the partition as one batch, after all earlier ones, and report the result to
    /// [`TxnShard::appended`].
    Append {
        /// Id of the append.
        id: AppendId,
        /// Keys and values. There is at least one record.
        records: Vec<KeyValue>,
    },
    /// Send markers to the leaders of the partitions, and report the result for each partition to
    /// [`TxnShard::marker_written`].
    WriteMarkers(Markers),
}

/// Timer of a transaction shard.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TxnTimer {
    /// Next attempt to write the markers of a transaction, or the record that completes it.
    Retry(Arc<str>),
    /// Next check for timed-out transactions.
    Timeouts,
    /// Next check for expired transactional ids.
    Expiry,
}

/// Transactional id with its state.
#[derive(Debug, Default)]
pub(crate) struct Entry {
    /// Replicated state. `None` until the first record is replicated.
    pub(crate) current: Option<Transaction>,
    /// Change that is not replicated yet. Boxed, because ids stay for a week after their last change.
    pub(crate) change: Option<Box<Change>>,
    /// Partitions without a marker, after the outcome is decided.
    pub(crate) unmarked: BTreeSet<TopicPartition>,
    /// Partitions in `unmarked` for which writing the marker failed.
    pub(crate) failed: BTreeSet<TopicPartition>,
    /// Time at which an open transaction times out.
    pub(crate) deadline: Option<Mono>,
}

/// State change that is not replicated yet.
#[derive(Debug)]
pub(crate) struct Change {
    /// New state. `None` for a tombstone.
    next: Option<Transaction>,
    /// Pending request, with the response to send after the record is replicated.
    waiting: Option<(Token, TxnResponse)>,
}

/// Coordinator of the transactional ids in one partition of `__transaction_state`.
///
/// The driver creates a shard when the broker becomes the leader of the partition. It replays the partition up to the
/// high watermark with [`replay`](Self::replay), then calls [`loaded`](Self::loaded). From then on, each
/// [`handle`](Self::handle) leads to exactly one [`TxnOutput::Reply`]. After each call, the driver performs all outputs
/// of [`poll_output`](Self::poll_output) and calls [`tick`](Self::tick) at [`next_deadline`](Self::next_deadline). When
/// the broker is no longer the leader, [`unload`](Self::unload) rejects all pending requests, and the driver drops the
/// shard.
#[derive(Debug)]
pub struct TxnShard {
    pub(crate) lifecycle: Lifecycle,
    pub(crate) config: TxnConfig,
    pub(crate) entries: BTreeMap<Arc<str>, Entry>,
    pub(crate) timers: Timers<TxnTimer>,
    appends: BTreeMap<AppendId, Arc<str>>,
    next_append: u64,
    is_timeout_check_scheduled: bool,
    pub(crate) outputs: VecDeque<TxnOutput>,
}

impl TxnShard {
    /// Creates a shard in the loading state. Until [`loaded`](Self::loaded) is called, it rejects all requests with
    /// COORDINATOR_LOAD_IN_PROGRESS.
    pub fn new(config: TxnConfig) -> Self {
        Self {
            lifecycle: Lifecycle::Loading,
            config,
            entries: BTreeMap::new(),
            timers: Timers::default(),
            appends: BTreeMap::new(),
            next_append: 0,
            is_timeout_check_scheduled: false,
            outputs: VecDeque::new(),
        }
    }

    /// Handles a request. `spare` is an unused producer id, which the shard takes if it needs one. If it needs one and
    /// there is none, it rejects the request with COORDINATOR_LOAD_IN_PROGRESS.
    pub fn handle(&mut self, request: TxnRequest, token: Token, spare: &mut Option<ProducerId>, now: Now) {
        if let Err(error) = self.check(&request) {
            return self.reply(token, request.refuse(error));
        }
        let response = match &request {
            TxnRequest::Init(asked) => self.init(asked, token, spare, now),
            TxnRequest::Add(asked) => self.add(asked, token, now),
            TxnRequest::Verify(asked) => self.verify(asked),
            TxnRequest::End(asked) => self.end(asked, token, spare, now),
            TxnRequest::Describe(id) => Ok(Some(TxnResponse::Describe(self.describe(id)))),
            TxnRequest::List(asked) => self.list(asked, now).map(|ids| Some(TxnResponse::List(Ok(ids)))),
        };
        match response {
            Ok(Some(response)) => self.reply(token, response),
            Ok(None) => {}
            Err(error) => self.reply(token, request.refuse(error)),
        }
    }

    /// Returns the next effect to perform, oldest first.
    pub fn poll_output(&mut self) -> Option<TxnOutput> {
        self.outputs.pop_front()
    }

    /// Reports the result of an append: `Ok` after the high watermark has passed it, or an error if the record is not
    /// in the log. Must not be called while the record may still be replicated.
    pub fn appended(&mut self, id: AppendId, result: Result<(), ErrorCode>, now: Now) {
        let Some(id) = self.appends.remove(&id) else { return };
        let Some(entry) = self.entries.get_mut(&id) else { return };
        let Some(Change { next, waiting }) = entry.change.take().map(|change| *change) else { return };
        match result {
            Ok(()) => {
                entry.current = next;
                if let Some((token, response)) = waiting {
                    self.reply(token, response);
                }
                self.on_state_entered(&id, now);
            }
            Err(error) => {
                if let Some((token, response)) = waiting {
                    self.reply(token, response.failed(append_error(error)));
                }
                self.change_failed(&id, now);
            }
        }
    }

    /// Handles all timers that expired up to `now`.
    pub fn tick(&mut self, now: Now) {
        while let Some(timer) = self.timers.pop_due(now.mono) {
            match timer {
                TxnTimer::Retry(id) => self.retry(&id, now),
                TxnTimer::Timeouts => self.abort_timed_out(now),
                TxnTimer::Expiry => self.expire_ids(now),
            }
        }
    }

    /// Returns the time at which [`tick`](Self::tick) must be called next.
    pub fn next_deadline(&self) -> Option<Mono> {
        self.timers.next_deadline()
    }

    /// Replaces the configs. Running timers do not change.
    pub fn set_config(&mut self, config: TxnConfig) {
        self.config = config;
    }

    /// Checks that the shard is active and the transactional id and timeout are valid.
    fn check(&self, request: &TxnRequest) -> Result<(), ErrorCode> {
        match self.lifecycle {
            Lifecycle::Loading => return Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS),
            Lifecycle::Unloaded => return Err(ErrorCode::NOT_COORDINATOR),
            Lifecycle::Active => {}
        }
        if request.transactional_id() == Some("") {
            return Err(ErrorCode::INVALID_REQUEST);
        }
        if let TxnRequest::Init(request) = request {
            let timeout = u64::try_from(request.timeout_ms).map(Duration::from_millis).unwrap_or_default();
            if timeout.is_zero() || timeout > self.config.max_timeout {
                return Err(ErrorCode::INVALID_TRANSACTION_TIMEOUT);
            }
        }
        Ok(())
    }

    /// Returns the state of a transactional id, or an error if it has a pending change or pending markers.
    ///
    /// As in Kafka, this comes before any check of the producer. EndTxn is answered before the markers are written, so
    /// a healthy producer may already use the id and epoch of its next transaction.
    fn current(&self, id: &str) -> Result<&Transaction, ErrorCode> {
        let entry = self.entries.get(id).ok_or(ErrorCode::INVALID_PRODUCER_ID_MAPPING)?;
        if entry.change.is_some() {
            return Err(ErrorCode::CONCURRENT_TRANSACTIONS);
        }

        let current = entry.current.as_ref().ok_or(ErrorCode::INVALID_PRODUCER_ID_MAPPING)?;
        match current.state {
            State::Prepare(_) => Err(ErrorCode::CONCURRENT_TRANSACTIONS),
            State::Empty | State::Ongoing | State::Complete(_) => Ok(current),
        }
    }

    fn init(
        &mut self,
        request: &InitProducer,
        token: Token,
        spare: &mut Option<ProducerId>,
        now: Now,
    ) -> Result<Option<TxnResponse>, ErrorCode> {
        let id: Arc<str> = request.transactional_id.as_str().into();
        if !self.entries.contains_key(&id) {
            let new = spare.take().ok_or(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS)?;
            let next = init::create(request, new, now);
            let answer = TxnResponse::Init(Ok(next.producer));
            self.change(&id, Some(next), Some((token, answer)));
            return Ok(None);
        }
        let version = self.config.transaction_version;
        let (next, answer) = match init::take_over(self.current(&id)?, request, spare, version, now)? {
            Init::Grant(next) => {
                let producer = next.producer;
                (next, Ok(producer))
            }
            Init::Abort(next) => (next, Err(ErrorCode::CONCURRENT_TRANSACTIONS)),
        };
        self.change(&id, Some(next), Some((token, TxnResponse::Init(answer))));
        Ok(None)
    }

    fn add(
        &mut self,
        request: &AddPartitions,
        token: Token,
        now: Now,
    ) -> Result<Option<TxnResponse>, ErrorCode> {
        let Some(next) = add::add(self.current(&request.transactional_id)?, request, now)? else {
            return Ok(Some(TxnResponse::Add(Ok(()))));
        };
        let id = request.transactional_id.as_str().into();
        self.change(&id, Some(next), Some((token, TxnResponse::Add(Ok(())))));
        Ok(None)
    }

    /// Checks the replicated state only. A pending change is checked again when the write is appended.
    fn verify(&self, request: &AddPartitions) -> Result<Option<TxnResponse>, ErrorCode> {
        let entry = self.entries.get(request.transactional_id.as_str());
        let current = entry.and_then(|entry| entry.current.as_ref());
        let current = current.ok_or(ErrorCode::INVALID_PRODUCER_ID_MAPPING)?;
        add::verify(current, request).map(|codes| Some(TxnResponse::Verify(codes)))
    }

    fn end(
        &mut self,
        request: &EndTransaction,
        token: Token,
        spare: &mut Option<ProducerId>,
        now: Now,
    ) -> Result<Option<TxnResponse>, ErrorCode> {
        let current = self.current(&request.transactional_id)?;
        let next = match end::end(current, request, spare, now)? {
            End::Repeated => return Ok(Some(TxnResponse::End(Ok(current.producer)))),
            End::Prepare(next) => next,
        };
        // The client continues with the producer id and epoch that apply after the transaction is complete.
        let producer = end::complete(&next, request.ending, now).producer;
        let id = request.transactional_id.as_str().into();
        self.change(&id, Some(next), Some((token, TxnResponse::End(Ok(producer)))));
        Ok(None)
    }

    /// Emits the record with the next state of a transactional id, or its tombstone.
    pub(crate) fn change(
        &mut self,
        id: &Arc<str>,
        next: Option<Transaction>,
        waiting: Option<(Token, TxnResponse)>,
    ) {
        let record = match &next {
            Some(next) => next.record(id, self.config.transaction_version),
            None => tombstone(id),
        };
        let append = AppendId(self.next_append);
        self.next_append += 1;
        self.appends.insert(append, id.clone());
        self.entries.entry(id.clone()).or_default().change = Some(Box::new(Change { next, waiting }));
        self.outputs.push_back(TxnOutput::Append { id: append, records: vec![record] });
    }

    /// Starts the actions that a new state requires.
    pub(crate) fn on_state_entered(&mut self, id: &Arc<str>, now: Now) {
        let Some(entry) = self.entries.get_mut(id) else { return };
        let Some(current) = &entry.current else {
            self.entries.remove(id);
            return;
        };
        match current.state {
            State::Ongoing => {
                if entry.deadline.is_none() {
                    entry.deadline = Some(now.mono + current.time_left(now));
                }
                self.schedule_timeout_check(now);
            }
            State::Prepare(_) => {
                entry.deadline = None;
                entry.unmarked = current.partitions.clone();
                self.write_markers(id, now);
            }
            // This also frees the sets of partitions, which keep memory when their last element is removed.
            State::Empty | State::Complete(_) => {
                *entry = Entry { current: entry.current.take(), ..Entry::default() }
            }
        }
    }

    /// Handles a failed append. The state is unchanged. Changes that the coordinator started itself are retried.
    fn change_failed(&mut self, id: &Arc<str>, now: Now) {
        let state =
            self.entries.get(id).and_then(|entry| entry.current.as_ref()).map(|current| current.state);
        match state {
            None => {
                self.entries.remove(id);
            }
            Some(State::Prepare(_)) => self.retry_later(id, now),
            Some(_) => {}
        }
    }

    pub(crate) fn retry_later(&mut self, id: &Arc<str>, now: Now) {
        self.timers.set(TxnTimer::Retry(id.clone()), now.mono + self.config.retry_backoff);
    }

    fn schedule_timeout_check(&mut self, now: Now) {
        if !self.is_timeout_check_scheduled {
            self.is_timeout_check_scheduled = true;
            let interval = self.config.timeout_check_interval.max(MIN_INTERVAL);
            self.timers.set(TxnTimer::Timeouts, now.mono + interval);
        }
    }

    /// Aborts timed-out transactions and fences their producers.
    fn abort_timed_out(&mut self, now: Now) {
        self.is_timeout_check_scheduled = false;
        let is_late = |entry: &Entry| {
            entry.change.is_none()
                && entry.deadline.is_some_and(|at| at <= now.mono)
                && !mutant!(self.config, never_times_out)
        };
        let late: Vec<Arc<str>> =
            self.entries.iter().filter(|(_, entry)| is_late(entry)).map(|(id, _)| id.clone()).collect();
        for id in late {
            let Ok(current) = self.current(&id) else { continue };
            let mut next = init::fence(current, self.config.transaction_version, now);
            if mutant!(self.config, timeout_commits) {
                next.state = State::Prepare(Ending::Commit);
            }
            self.change(&id, Some(next), None);
        }
        if self.entries.values().any(|entry| entry.deadline.is_some()) {
            self.schedule_timeout_check(now);
        }
    }

    /// Deletes expired transactional ids.
    fn expire_ids(&mut self, now: Now) {
        self.schedule_expiry_check(now);
        let expiration = i64::try_from(self.config.id_expiration.as_millis()).unwrap_or(i64::MAX);
        let is_expired = |current: &Transaction| {
            matches!(current.state, State::Empty | State::Complete(_))
                && now.wall_ms.saturating_sub(current.updated_ms) >= expiration
        };
        let expired: Vec<Arc<str>> = self
            .entries
            .iter()
            .filter(|(_, entry)| entry.change.is_none() && entry.current.as_ref().is_some_and(is_expired))
            .map(|(id, _)| id.clone())
            .collect();
        for id in expired {
            self.change(&id, None, None);
        }
    }

    /// Starts the timer for the next check for expired transactional ids.
    pub(crate) fn schedule_expiry_check(&mut self, now: Now) {
        let interval = self.config.id_expiration_check_interval.max(MIN_INTERVAL);
        self.timers.set(TxnTimer::Expiry, now.mono + interval);
    }

    pub(crate) fn reply(&mut self, token: Token, response: TxnResponse) {
        self.outputs.push_back(TxnOutput::Reply { token, response });
    }
}

impl Entry {
    /// Removes and returns the request that waits for the pending change.
    pub(crate) fn take_waiting(&mut self) -> Option<(Token, TxnResponse)> {
        self.change.as_mut()?.waiting.take()
    }
}

/// Minimum interval between two checks of the same kind.
const MIN_INTERVAL: Duration = Duration::from_millis(10);
