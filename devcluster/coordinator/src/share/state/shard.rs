//! Share coordinator of one `__share_group_state` partition: public interface, and ordering of requests and changes.
//! Other files contain the rules.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::KeyValue;
use kr_wire::ids::Offset;
use kr_wire::share_records::{SharePartitionKey, ShareRecord};
use kr_wire::time::{Mono, Now};

use super::config::ShareStateConfig;
use super::partition_state::PartitionState;
use super::request::{ShareStateRequest, ShareStateResponse, ShareStateResult};
use super::rules::{self, Facts};
use crate::shard::{AppendId, Lifecycle, Token, append_error};
use crate::timers::Timers;

/// Effect that the driver performs, in order.
#[derive(Clone, Debug, PartialEq)]
pub enum ShareStateOutput {
    /// Answer a request; each token is answered exactly once.
    Reply {
        /// Id of the request.
        token: Token,
        /// Response to send.
        result: ShareStateResult,
    },
    /// Append records to the partition as one batch, after all earlier ones, and report the result to
    /// [`ShareStateShard::appended`].
    Append {
        /// Id of the append.
        id: AppendId,
        /// Keys and values, at least one.
        records: Vec<KeyValue>,
    },
    /// Delete the records of the partition before an offset: newer ones replace them.
    DeleteRecords {
        /// New log start offset.
        before: Offset,
    },
}

/// Deadlines of a shard.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ShareStateTimer {
    /// A request has waited too long.
    Request(Token, SharePartitionKey),
    /// Time to write new snapshots of idle states.
    ColdSnapshots,
    /// Time to delete records that newer ones replace.
    Prune,
}

/// A share partition that has a state or will get one.
#[derive(Debug, Default)]
pub(super) struct Entry {
    pub(super) state: Option<PartitionState>,
    /// Change that is not replicated yet.
    pub(super) change: Option<Change>,
    /// Work that waits for the change, oldest first.
    pub(super) waiting: VecDeque<Work>,
}

/// Record that is not replicated yet, with the response to send afterwards.
#[derive(Debug, Default)]
pub(super) struct Change {
    answer: Option<(Token, ShareStateResponse)>,
}

/// Queued work for a share partition.
#[derive(Debug)]
pub(super) enum Work {
    /// A request, with the number of partitions of its topic.
    Request { token: Token, request: Box<ShareStateRequest>, partitions: i32 },
    /// Deletion of the state, because its topic was deleted.
    Purge,
}

/// The share coordinator of one partition of `__share_group_state`.
///
/// The driver creates a shard when the broker becomes the leader of the partition. It replays the partition up to the
/// high watermark with [`replay`](Self::replay), then calls [`loaded`](Self::loaded). From then on, each
/// [`handle`](Self::handle) leads to exactly one [`ShareStateOutput::Reply`]. After each call, the driver performs all
/// outputs of [`poll_output`](Self::poll_output) and calls [`tick`](Self::tick) at
/// [`next_deadline`](Self::next_deadline). When the broker is no longer the leader, [`unload`](Self::unload) rejects
/// all pending requests, and the driver drops the shard.
#[derive(Debug)]
pub struct ShareStateShard {
    pub(super) lifecycle: Lifecycle,
    pub(super) config: ShareStateConfig,
    pub(super) entries: BTreeMap<SharePartitionKey, Entry>,
    pub(super) timers: Timers<ShareStateTimer>,
    appends: BTreeMap<AppendId, Vec<ShareRecord>>,
    next_append: u64,
    /// Offset of the last snapshot of each share partition.
    pub(super) snapshots: BTreeSet<(Offset, SharePartitionKey)>,
    /// Records below this offset are obsolete.
    pub(super) needed_from: Offset,
    /// Records below this offset are deleted.
    pub(super) pruned_to: Offset,
    outputs: VecDeque<ShareStateOutput>,
}

impl ShareStateShard {
    /// Creates a shard in the loading state. Until [`loaded`](Self::loaded) is called, it rejects all requests with
    /// COORDINATOR_LOAD_IN_PROGRESS.
    pub fn new(config: ShareStateConfig) -> Self {
        Self {
            lifecycle: Lifecycle::Loading,
            config,
            entries: BTreeMap::new(),
            timers: Timers::default(),
            appends: BTreeMap::new(),
            next_append: 0,
            snapshots: BTreeSet::new(),
            needed_from: Offset::ZERO,
            pruned_to: Offset::ZERO,
            outputs: VecDeque::new(),
        }
    }

    /// Handles a request. `partitions` is the number of partitions of its topic, 0 if the topic does not exist.
    pub fn handle(&mut self, request: ShareStateRequest, partitions: i32, token: Token, now: Now) {
        match self.lifecycle {
            Lifecycle::Loading => return self.reply(token, Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS)),
            Lifecycle::Unloaded => return self.reply(token, Err(ErrorCode::NOT_COORDINATOR)),
            Lifecycle::Active => {}
        }
        let key = request.key.clone();
        self.timers.set(ShareStateTimer::Request(token, key.clone()), now.mono + self.config.write_timeout);
        let work = Work::Request { token, request: Box::new(request), partitions };
        self.entries.entry(key.clone()).or_default().waiting.push_back(work);
        self.run(&key, now);
    }

    /// Returns the next effect to perform, oldest first.
    pub fn poll_output(&mut self) -> Option<ShareStateOutput> {
        self.outputs.pop_front()
    }

    /// Reports the result of an append: the offset of its first record after the high watermark has passed it, or an
    /// error if it is not in the log. Must not be called while the append may still be replicated.
    pub fn appended(&mut self, id: AppendId, result: Result<Offset, ErrorCode>, now: Now) {
        let Some(records) = self.appends.remove(&id) else { return };
        let mut at = result.unwrap_or_default();
        for record in records {
            let key = key_of(&record).clone();
            if result.is_ok() {
                self.apply(record, at);
                at += 1;
            }
            let answer = self.entries.get_mut(&key).and_then(|entry| entry.change.take()?.answer);
            if let Some((token, response)) = answer {
                let outcome = result.map(|_| response).map_err(append_error);
                self.answer(token, &key, outcome);
            }
            self.run(&key, now);
        }
    }

    /// Handles all timers that expired up to `now`.
    pub fn tick(&mut self, now: Now) {
        while let Some(timer) = self.timers.pop_due(now.mono) {
            match timer {
                ShareStateTimer::Request(token, key) => self.on_request_timeout(token, &key),
                ShareStateTimer::ColdSnapshots => self.snapshot_cold_states(now),
                ShareStateTimer::Prune => self.prune(now),
            }
        }
    }

    /// Returns the time at which [`tick`](Self::tick) must be called next.
    pub fn next_deadline(&self) -> Option<Mono> {
        self.timers.next_deadline()
    }

    /// Processes the queued work of a share partition until a change is pending. Removes its entry if neither work nor state
    /// is left.
    pub(super) fn run(&mut self, key: &SharePartitionKey, now: Now) {
        while let Some(entry) = self.entries.get_mut(key)
            && entry.change.is_none()
        {
            let Some(work) = entry.waiting.pop_front() else {
                if entry.state.is_none() {
                    self.entries.remove(key);
                }
                return;
            };

            let (token, request, partitions) = match work {
                Work::Request { token, request, partitions } => (token, request, partitions),
                Work::Purge => {
                    if entry.state.is_some() {
                        self.append(vec![ShareRecord::Snapshot(key.clone(), None)]);
                    }
                    continue;
                }
            };

            let updates_per_snapshot = self.config.updates_per_snapshot;
            let facts = Facts { partitions, wall_ms: now.wall_ms, updates_per_snapshot };
            match rules::decide(entry.state.as_ref(), &request, facts) {
                Ok((response, Some(record))) => {
                    self.append(vec![record]);
                    // The request is answered when the change that the append has started is complete.
                    if let Some(change) = self.entries.get_mut(key).and_then(|entry| entry.change.as_mut()) {
                        change.answer = Some((token, response));
                    }
                }
                Ok((response, None)) => self.answer(token, key, Ok(response)),
                Err(error) => self.answer(token, key, Err(error)),
            }
        }
    }

    /// Emits an append with records of share partitions that have no pending change.
    pub(super) fn append(&mut self, records: Vec<ShareRecord>) {
        for record in &records {
            self.entries.entry(key_of(record).clone()).or_default().change = Some(Change::default());
        }
        let id = AppendId(self.next_append);
        self.next_append += 1;
        let encoded = records.iter().map(ShareRecord::encode).collect();
        self.appends.insert(id, records);
        self.outputs.push_back(ShareStateOutput::Append { id, records: encoded });
    }

    pub(super) fn delete_records(&mut self, before: Offset) {
        self.outputs.push_back(ShareStateOutput::DeleteRecords { before });
    }

    /// Rejects a request that has timed out. Its pending change may still take effect.
    fn on_request_timeout(&mut self, token: Token, key: &SharePartitionKey) {
        if let Some(entry) = self.entries.get_mut(key) {
            entry
                .waiting
                .retain(|work| !matches!(work, Work::Request { token: waiting, .. } if *waiting == token));
            if let Some(change) = &mut entry.change {
                change.answer.take_if(|(waiting, _)| *waiting == token);
            }
        }
        self.reply(token, Err(append_error(ErrorCode::REQUEST_TIMED_OUT)));
    }

    fn answer(&mut self, token: Token, key: &SharePartitionKey, result: ShareStateResult) {
        self.timers.cancel(&ShareStateTimer::Request(token, key.clone()));
        self.reply(token, result);
    }

    pub(super) fn reply(&mut self, token: Token, result: ShareStateResult) {
        self.outputs.push_back(ShareStateOutput::Reply { token, result });
    }
}

impl Entry {
    /// Removes and returns the requests that have no answer yet, oldest first.
    pub(super) fn take_waiting(&mut self) -> Vec<Token> {
        let changing = self.change.take().and_then(|change| change.answer).map(|(token, _)| token);
        let waiting = self.waiting.drain(..).filter_map(|work| match work {
            Work::Request { token, .. } => Some(token),
            Work::Purge => None,
        });
        changing.into_iter().chain(waiting).collect()
    }
}

/// The share partition that a record is about.
pub(super) fn key_of(record: &ShareRecord) -> &SharePartitionKey {
    match record {
        ShareRecord::Snapshot(key, _) | ShareRecord::Update(key, _) => key,
    }
}
