//! Reads records of partitions from given start positions, to an end position or without end.
//!
//! Each leader receives only one fetch at a time, without a fetch session. The next fetch is sent while the caller
//! processes the previous records. If the leader of a partition changes, reading continues on the new one. An
//! unavailable partition does not delay the others and is retried until a time limit ([`delay`]). Records that
//! are not returned are reported as a [`ReadNotice`] or as a lost partition. Offsets are not
//! committed here; [`crate::group`] implements group membership.
//!
//! A broker lists aborted transactions only for a fetch with `read_committed`, and sends their batches as well. With
//! [`ConsumerOptions::finds_aborted`], a reader with `read_uncommitted` therefore stops at a transactional batch before the
//! last stable offset, and fetches with `read_committed` up to that offset. Other data needs no additional fetch.

mod by_time;
mod chunk;
mod decode;
mod delay;
mod listed_end;
mod locating;
mod notice;
mod ranges;
mod responses;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset, TopicId};
use tokio::time::Instant;

use crate::Client;
use crate::admin::TopicPartition;
use crate::error::Error;
use crate::fetch;
use crate::metadata_request::Topics;
use crate::retry::{self, RetryDecision};
use crate::routing::METADATA_MAX_AGE;
use crate::task_set::TaskSet;

use delay::{FailureOutcome, RetryDelay};
use listed_end::ListedEnd;
use locating::UnlocatedPartition;

pub use crate::fetch::ConsumerOptions;
pub use chunk::{Chunk, LogMarks, OpenBatch, StoredBatch};
pub(crate) use decode::decode_ranges;
pub use notice::ReadNotice;
pub use ranges::{LocatedRange, OffsetRange, ReadPlan, StartAt, StopBefore};

/// Partition that is being read.
#[derive(Debug)]
struct PartitionReader {
    /// Id of the topic at the first fetch.
    topic_id: Option<TopicId>,
    next: Offset,
    until: Option<Offset>,
    /// Leader epoch of the batch before `next`.
    last_epoch: Option<LeaderEpoch>,
    is_fetching: bool,
    /// Number of the last chunk with its records. The partition that has waited longest comes first in the next
    /// fetch.
    last_chunk_number: u64,
    /// Replica to read from instead of the leader, and the end of this preference (KIP-392).
    preferred: Option<(NodeId, Instant)>,
    /// Time since which an open transaction hides the next record, and true if this has been reported.
    blocked: Option<(Instant, bool)>,
    /// Offset up to which fetches need the list of aborted transactions. It does not grow with the log, because such
    /// fetches return no unstable records for the other partitions of the broker.
    lists_aborted_until: Option<Offset>,
    delay: RetryDelay,
}

impl PartitionReader {
    fn of(span: OffsetRange) -> Self {
        Self {
            topic_id: None,
            next: span.from,
            until: span.until,
            last_epoch: None,
            is_fetching: false,
            last_chunk_number: 0,
            preferred: None,
            blocked: None,
            lists_aborted_until: None,
            delay: RetryDelay::default(),
        }
    }

    fn is_done(&self) -> bool {
        self.until.is_some_and(|until| self.next >= until)
    }

    /// Returns the replica to read from instead of the leader, unless that preference has expired.
    fn preferred_replica(&self, now: Instant) -> Option<NodeId> {
        let (replica, until) = self.preferred?;
        (until > now).then_some(replica)
    }

    /// Returns the epoch of the last batch if the leader has changed since. Only then can the log have diverged.
    fn last_epoch_before(&self, leader_epoch: Option<LeaderEpoch>) -> Option<LeaderEpoch> {
        let last_epoch = self.last_epoch?;
        (last_epoch < leader_epoch?).then_some(last_epoch)
    }
}

/// Result of a fetch.
#[derive(Debug)]
enum RequestResult {
    Fetched { leader: NodeId, partitions: Vec<TopicPartition>, outcome: Result<fetch::FetchResult, Error> },
    Located(BTreeMap<TopicPartition, Result<LocatedRange, Error>>),
}

/// Result of a metadata update, with the error code of each topic that has one.
type RefreshResult = Result<Vec<(String, ErrorCode)>, Error>;

/// Event of a reader.
#[derive(Debug)]
pub enum ReadEvent {
    /// Records of a partition.
    Records(Chunk),
    /// A partition is temporarily unavailable and is being retried.
    Delayed {
        /// Partition that is unavailable.
        topic_partition: TopicPartition,
        /// Description of the error.
        reason: String,
    },
    /// Records of a partition are skipped, repeated or not visible.
    Notice {
        /// Partition that the records belong to.
        topic_partition: TopicPartition,
        /// The reason, with the offsets.
        notice: ReadNotice,
    },
    /// A topic of [`Consumer::watch_partitions`] has more partitions. They are read only if the caller adds them.
    Grown {
        /// Name of the topic.
        topic: Arc<str>,
        /// Number of partitions before the change.
        before: usize,
        /// Number of partitions now.
        count: usize,
    },
    /// A partition is given up after a permanent error or the time limit. Its earlier records have been returned.
    Lost {
        /// Partition that is no longer read.
        topic_partition: TopicPartition,
        /// Error of the last attempt.
        error: Error,
    },
}

/// Reader for the records of several partitions. Belongs to one task.
#[derive(Debug)]
pub struct Consumer {
    client: Client,
    options: ConsumerOptions,
    readings: BTreeMap<TopicPartition, PartitionReader>,
    locating: BTreeMap<TopicPartition, UnlocatedPartition>,
    /// Offset after the records that the caller has received, for each partition whose start is known.
    positions: BTreeMap<TopicPartition, Offset>,
    /// Offset at which reading has started, for each planned partition that starts inside its log.
    starts: BTreeMap<TopicPartition, Offset>,
    /// Ends of ranges that a broker has listed.
    listed_ends: BTreeMap<TopicPartition, ListedEnd>,
    /// Last known number of partitions of the topics whose growth is reported.
    watched: BTreeMap<Arc<str>, usize>,
    flights: TaskSet<RequestResult>,
    busy: BTreeSet<NodeId>,
    /// True if a request has ended since the last fetches were sent.
    may_fetch: bool,
    /// Events that the caller has not received yet.
    events: VecDeque<ReadEvent>,
    /// Size of the records in `events`.
    ready_bytes: usize,
    /// Number of chunks that have been stored, over all partitions.
    chunk_count: u64,
    /// Time of the next metadata update.
    refresh_at: Option<Instant>,
    /// Metadata update in progress. As a task, it outlives a cancelled call.
    refreshing: TaskSet<RefreshResult>,
}

impl Consumer {
    /// Creates a consumer without partitions.
    pub fn new(client: &Client, options: ConsumerOptions) -> Self {
        Self {
            client: client.clone(),
            options,
            readings: BTreeMap::new(),
            locating: BTreeMap::new(),
            positions: BTreeMap::new(),
            starts: BTreeMap::new(),
            listed_ends: BTreeMap::new(),
            watched: BTreeMap::new(),
            flights: TaskSet::new(),
            busy: BTreeSet::new(),
            may_fetch: true,
            events: VecDeque::new(),
            ready_bytes: 0,
            chunk_count: 0,
            refresh_at: None,
            refreshing: TaskSet::new(),
        }
    }

    /// Replaces the partitions to read.
    pub fn assign(&mut self, spans: Vec<OffsetRange>) {
        self.flights = TaskSet::new();
        self.busy.clear();
        self.events.clear();
        self.ready_bytes = 0;
        self.locating.clear();
        self.starts.clear();
        self.listed_ends.clear();
        self.positions = spans.iter().map(|span| (span.topic_partition.clone(), span.from)).collect_map();
        self.readings = spans
            .into_iter()
            .map(|span| (span.topic_partition.clone(), PartitionReader::of(span)))
            .collect_map();
    }

    /// Declares the [`LocatedRange::listed_end`] of assigned partitions. A partition is lost if its range ends there, and
    /// that is inside a batch.
    pub fn check_listed_ends(&mut self, ends: &BTreeMap<TopicPartition, Offset>) {
        self.listed_ends
            .extend(ends.iter().map(|(partition, end)| (partition.clone(), ListedEnd::Fixed(*end))));
    }

    /// Stops reading a partition. Records that were already fetched are dropped.
    pub fn finish(&mut self, partition: &TopicPartition) {
        self.readings.remove(partition);
        self.locating.remove(partition);
        self.events.retain(|event| match event {
            ReadEvent::Records(chunk) if chunk.topic_partition == *partition => {
                self.ready_bytes = self.ready_bytes.saturating_sub(chunk.size());
                false
            }
            ReadEvent::Lost { topic_partition: lost, .. } => lost != partition,
            _ => true,
        });
    }

    /// Reports when a topic gets more than this number of partitions ([`ReadEvent::Grown`]).
    pub fn watch_partitions(&mut self, topic: Arc<str>, count: usize) {
        self.watched.insert(topic, count);
    }

    /// Returns the offset after the records that the caller has received, for each partition whose start is known.
    pub(crate) fn positions_mut(&mut self) -> &mut BTreeMap<TopicPartition, Offset> {
        &mut self.positions
    }

    /// Returns the partitions that are being read.
    pub fn assignment(&self) -> impl Iterator<Item = &TopicPartition> {
        self.readings.keys().chain(self.locating.keys())
    }

    /// Returns the next records, or `None` when all partitions have been read to their end. Fails if a partition is
    /// given up. Cancel safe.
    pub async fn next(&mut self) -> Result<Option<Chunk>, Error> {
        loop {
            match self.next_event().await? {
                Some(ReadEvent::Records(chunk)) => return Ok(Some(chunk)),
                Some(ReadEvent::Lost { error, .. }) => return Err(error),
                Some(_) => {}
                None => return Ok(None),
            }
        }
    }

    /// Returns the next event, or `None` when all partitions have been read to their end or are lost. Cancel safe.
    pub async fn next_event(&mut self) -> Result<Option<ReadEvent>, Error> {
        loop {
            self.finish_refresh().await?;

            // Planning examines all partitions, so it is not repeated for each event of a response.
            let wake_at = if self.may_fetch || self.events.is_empty() { self.send_fetches() } else { None };
            if let Some(event) = self.events.pop_front() {
                self.advance(&event);
                return Ok(Some(event));
            }
            if self.locating.is_empty() && self.readings.values().all(PartitionReader::is_done) {
                return Ok(None);
            }

            let sleep = async {
                match wake_at {
                    Some(at) => tokio::time::sleep_until(at).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                Some(joined) = self.flights.join_next() => match joined {
                    Ok(result) => self.handle_result(result)?,
                    // Without this, its partitions would wait forever for a response.
                    Err(lost) if lost.is_panic() => std::panic::resume_unwind(lost.into_panic()),
                    Err(_) => {}
                },
                () = sleep => self.start_refresh(),
            }
            self.may_fetch = true;
        }
    }

    fn handle_result(&mut self, result: RequestResult) -> Result<(), Error> {
        match result {
            RequestResult::Located(found) => self.located(found),
            RequestResult::Fetched { leader, partitions, outcome } => {
                self.fetched(leader, &partitions, outcome)?
            }
        }
        Ok(())
    }

    /// Updates the position of the caller, who is about to receive this event.
    fn advance(&mut self, event: &ReadEvent) {
        match event {
            ReadEvent::Records(chunk) => {
                self.ready_bytes = self.ready_bytes.saturating_sub(chunk.size());
                self.positions.insert(chunk.topic_partition.clone(), chunk.next);
            }
            ReadEvent::Notice { topic_partition, notice: ReadNotice::Truncated(lost) } => {
                self.positions.insert(topic_partition.clone(), lost.start);
            }
            _ => {}
        }
    }

    fn notify(&mut self, partition: &TopicPartition, notice: ReadNotice) {
        self.events.push_back(ReadEvent::Notice { topic_partition: partition.clone(), notice });
    }

    /// Gives up a partition after a permanent error.
    fn lose(&mut self, partition: &TopicPartition, error: Error) {
        self.readings.remove(partition);
        self.starts.remove(partition);
        self.events.push_back(ReadEvent::Lost { topic_partition: partition.clone(), error });
    }

    /// Gives up the partitions of topics that were deleted and created again. Their offsets mean other records now.
    fn lose_recreated_topics(&mut self) {
        let view = self.client.view();
        let mut recreated = Vec::new();
        for (partition, reading) in self.readings.iter_mut().filter(|(_, reading)| !reading.is_done()) {
            let Some(id) = view.topic(&partition.topic).and_then(|topic| topic.id) else { continue };
            if *reading.topic_id.get_or_insert(id) != id {
                recreated.push(partition.clone());
            }
        }
        drop(view);

        for partition in recreated {
            let code = ErrorCode::UNKNOWN_TOPIC_ID;
            let reason = "the topic was deleted and created again";
            self.lose(
                &partition,
                Error::from_response(ApiKey::Fetch, format!("read {partition}"), code, Some(reason)),
            );
        }
    }

    /// Stores an event for the caller. Returns false if the partition is lost.
    fn report_failure(
        &mut self,
        topic_partition: &TopicPartition,
        outcome: FailureOutcome,
        error: Error,
    ) -> bool {
        let what = format!("read {topic_partition}");
        let topic_partition = topic_partition.clone();
        match outcome {
            FailureOutcome::Again => true,
            FailureOutcome::Delayed => {
                self.events.push_back(ReadEvent::Delayed { topic_partition, reason: error.to_string() });
                true
            }
            FailureOutcome::Over(after) => {
                let error = Error::TimedOut { what, after, source: Box::new(error), is_unsent: false };
                self.events.push_back(ReadEvent::Lost { topic_partition, error });
                false
            }
        }
    }

    /// Requests missing start offsets, and sends a fetch to each broker without a pending one. Gives up the partitions of
    /// recreated topics. Returns the time of the next attempt or metadata update, or `None` if the caller must first
    /// receive the stored records.
    fn send_fetches(&mut self) -> Option<Instant> {
        let now = Instant::now();
        let mut wake_at = self.locate(now);
        let is_buffer_full = self.ready_bytes >= usize::try_from(self.options.max_bytes).unwrap_or(0);
        if is_buffer_full {
            // No timer is needed: there are events to return, and the next call plans again.
            return None;
        }

        self.may_fetch = false;
        self.lose_recreated_topics();

        let mut by_broker: BTreeMap<NodeId, Vec<fetch::FetchRange>> = BTreeMap::new();
        let mut fetchable: Vec<(&TopicPartition, &PartitionReader)> =
            self.readings.iter().filter(|(_, reading)| !reading.is_done() && !reading.is_fetching).collect();
        // A response has a size limit, so the partition that has waited longest comes first.
        fetchable.sort_by_key(|(_, reading)| reading.last_chunk_number);
        for (topic_partition, reading) in fetchable {
            if let Some(at) = reading.delay.retry_at.filter(|at| *at > now) {
                wake_at = Some(wake_at.map_or(at, |known| known.min(at)));
                continue;
            }

            let leader = self.client.view().leader(&topic_partition.topic, topic_partition.partition);
            let Some((leader, epoch)) = leader else {
                self.refresh_at.get_or_insert(now + self.client.options().retry_backoff);
                continue;
            };
            let (broker, last_epoch) = match reading.preferred_replica(now) {
                Some(replica) => (replica, None),
                None => (leader, reading.last_epoch_before(epoch)),
            };
            if self.busy.contains(&broker) {
                continue;
            }

            let topic_partition = topic_partition.clone();
            let wanted = fetch::FetchRange { topic_partition, from: reading.next, epoch, last_epoch };
            by_broker.entry(broker).or_default().push(wanted);
        }

        for (broker, wanted) in by_broker {
            self.spawn_fetch(broker, wanted);
        }

        let refresh_at = *self.refresh_at.get_or_insert(now + METADATA_MAX_AGE);
        Some(wake_at.map_or(refresh_at, |at| at.min(refresh_at)))
    }

    /// Sends one fetch request in the background, and marks the broker and the partitions as busy.
    fn spawn_fetch(&mut self, leader: NodeId, wanted: Vec<fetch::FetchRange>) {
        self.busy.insert(leader);
        let mut options = self.options.clone();
        for range in &wanted {
            if let Some(reading) = self.readings.get_mut(&range.topic_partition) {
                reading.is_fetching = true;
                if reading.lists_aborted_until.is_some_and(|until| reading.next < until) {
                    options.isolation = IsolationLevel::ReadCommitted;
                }
            }
        }

        let client = self.client.clone();
        self.flights.spawn(async move {
            let partitions = wanted.iter().map(|range| range.topic_partition.clone()).collect();
            let outcome = fetch::fetch(&client, leader, &wanted, &options).await;
            RequestResult::Fetched { leader, partitions, outcome }
        });
    }

    /// Requests the leaders of the partitions if that is due.
    fn start_refresh(&mut self) {
        if self.refresh_at.take_if(|at| *at <= Instant::now()).is_none() {
            return;
        }

        let client = self.client.clone();
        let names: BTreeSet<Arc<str>> =
            self.assignment().map(|topic_partition| Arc::clone(&topic_partition.topic)).collect();
        self.refreshing.spawn(async move {
            let names: Vec<&str> = names.iter().map(|name| &**name).collect();
            client.refresh_elsewhere(Topics::Named(&names), client.options().request_timeout).await
        });
    }

    /// Waits for the metadata update, if one is in progress, and reports watched topics that have grown. Gives up
    /// partitions that no longer exist, and postpones others without a leader. Fails if the login fails while a partition
    /// waits for its leader.
    async fn finish_refresh(&mut self) -> Result<(), Error> {
        let failed: BTreeMap<String, ErrorCode> = match self.refreshing.join_next().await {
            Some(Ok(Ok(failed))) => failed.into_iter().collect_map(),
            Some(Ok(Err(error))) if error.is_failed_login() && self.waits_for_leader() => return Err(error),
            Some(Ok(Err(error))) => {
                tracing::debug!(%error, "the metadata did not change");
                return Ok(());
            }
            Some(Err(lost)) if lost.is_panic() => std::panic::resume_unwind(lost.into_panic()),
            Some(Err(_)) | None => return Ok(()),
        };

        self.report_grown_topics();
        for topic_partition in self.leaderless_partitions() {
            let code =
                failed.get(&*topic_partition.topic).copied().unwrap_or(ErrorCode::LEADER_NOT_AVAILABLE);
            let error = Error::from_response(ApiKey::Fetch, format!("read {topic_partition}"), code, None);
            let attempt = self.readings.get(&topic_partition).map_or(0, |reading| reading.delay.attempt);
            match retry::after_code(code, attempt) {
                RetryDecision::GiveUp => self.lose(&topic_partition, error),
                RetryDecision::Again(_) => self.postpone(&topic_partition, error),
            }
        }
        Ok(())
    }

    /// Reports the watched topics that have more partitions than before.
    fn report_grown_topics(&mut self) {
        for (topic, known) in &mut self.watched {
            let count = self.client.view().topic(topic).map_or(0, |topic| topic.partitions.len());
            if count > *known {
                let before = std::mem::replace(known, count);
                self.events.push_back(ReadEvent::Grown { topic: Arc::clone(topic), before, count });
            }
        }
    }

    /// Returns the partitions that have no leader and have not been read to their end.
    fn leaderless_partitions(&self) -> Vec<TopicPartition> {
        let view = self.client.view();
        let mut leaderless = Vec::new();
        for (partition, reading) in &self.readings {
            if !reading.is_done() && view.leader(&partition.topic, partition.partition).is_none() {
                leaderless.push(partition.clone());
            }
        }
        leaderless
    }

    /// Returns true if a partition has no leader, or if its last fetch has failed.
    fn waits_for_leader(&self) -> bool {
        let view = self.client.view();
        self.readings.iter().filter(|(_, reading)| !reading.is_done()).any(|(partition, reading)| {
            reading.delay.attempt > 0 || view.leader(&partition.topic, partition.partition).is_none()
        })
    }

    /// Schedules another attempt. A partition with an end position is lost after the timeout of a call. A partition
    /// without one is retried forever.
    fn postpone(&mut self, partition: &TopicPartition, error: Error) {
        tracing::debug!(%partition, %error, "retry the fetch later");
        let Some(reading) = self.readings.get_mut(partition) else { return };
        reading.preferred = None;
        let options = self.client.options();
        let outcome = reading.delay.failed(options, reading.until.map(|_| options.timeout), Instant::now());
        // The leader may have changed, so the metadata is updated before the next attempt.
        let before = reading.delay.retry_at.map(|at| at - options.retry_backoff / 2);
        self.refresh_at = self.refresh_at.into_iter().chain(before).min();
        if !self.report_failure(partition, outcome, error) {
            self.readings.remove(partition);
        }
    }
}
