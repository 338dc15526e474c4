//! Reads records of partitions from given start positions, to an end position or without end.
//!
//! Each leader receives only one fetch at a time, without a fetch session. The next fetch is sent while the caller
//! processes the previous records. If the leader of a partition changes, reading continues on the new one. An
//! unavailable partition does not delay the others and is retried until a time limit ([`delay`]). Offsets are not
//! committed here; [`crate::group`] implements group membership.

mod chunk;
mod decode;
mod delay;
pub(crate) mod fetch;
mod locating;
mod ranges;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartitionResponse, IsolationLevel};
use kr_wire::ids::{NodeId, Offset};
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::Client;
use crate::admin::{OffsetSpec, TopicPartition};
use crate::error::Error;
use crate::retry::{self, RetryDecision};
use crate::routing::{METADATA_MAX_AGE, Topics};

use delay::{FailureOutcome, RetryDelay};
use locating::UnlocatedPartition;

pub use chunk::{Chunk, LogMarks, OpenBatch, StoredBatch};
pub(crate) use decode::decode_ranges;
pub use ranges::{OffsetRange, ReadPlan, StartAt, StopBefore};

/// Time for which a replica preferred by the leader is used before the leader is asked again, `metadata.max.age.ms`.
const PREFERRED_FOR: Duration = Duration::from_secs(300);

/// Options of a consumer, named as Kafka's.
#[derive(Clone, Debug)]
pub struct ConsumerOptions {
    /// `isolation.level`.
    pub isolation: IsolationLevel,
    /// `client.rack`; by default, that of the client.
    pub rack: Option<String>,
    /// `fetch.max.wait.ms`.
    pub max_wait: Duration,
    /// `fetch.min.bytes`.
    pub min_bytes: i32,
    /// `fetch.max.bytes` per leader. Also the approximate size of the buffer above which no more records are fetched.
    pub max_bytes: i32,
    /// `max.partition.fetch.bytes`.
    pub partition_max_bytes: i32,
    /// Maximum size of a decompressed batch in bytes.
    pub batch_max_bytes: usize,
}

impl Default for ConsumerOptions {
    fn default() -> Self {
        Self {
            isolation: IsolationLevel::ReadCommitted,
            rack: None,
            max_wait: Duration::from_millis(500),
            min_bytes: 1,
            max_bytes: 2 * 1024 * 1024,
            partition_max_bytes: 1024 * 1024,
            batch_max_bytes: 256 * 1024 * 1024,
        }
    }
}

/// Partition that is being read.
#[derive(Debug)]
struct PartitionReader {
    name: Arc<str>,
    next: Offset,
    until: Option<Offset>,
    is_fetching: bool,
    /// Number of the last fetch that returned records. The partition that has waited longest comes first in the next
    /// fetch.
    served: u64,
    /// Replica to read from instead of the leader, and the end of this preference (KIP-392).
    preferred: Option<(NodeId, Instant)>,
    delay: RetryDelay,
}

impl PartitionReader {
    fn of(span: OffsetRange) -> Self {
        let OffsetRange { place, from, until } = span;
        let (name, delay) = (place.topic, RetryDelay::default());
        Self { name, next: from, until, is_fetching: false, served: 0, preferred: None, delay }
    }

    fn is_done(&self) -> bool {
        self.until.is_some_and(|until| self.next >= until)
    }
}

/// Result of a fetch.
#[derive(Debug)]
enum RequestResult {
    Fetched { leader: NodeId, places: Vec<TopicPartition>, outcome: Result<fetch::FetchResult, Error> },
    Located(BTreeMap<TopicPartition, Result<OffsetRange, Error>>),
}

/// Event of a reader.
#[derive(Debug)]
pub enum ReadEvent {
    /// Records of a partition.
    Records(Chunk),
    /// A partition is temporarily unavailable and is being retried.
    Delayed {
        /// The partition.
        place: TopicPartition,
        /// Description of the error.
        reason: String,
    },
    /// A partition could not be read within the time limit and is given up.
    Lost {
        /// The partition.
        place: TopicPartition,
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
    /// Delayed or lost partitions that have not been reported to the caller yet.
    troubles: VecDeque<ReadEvent>,
    flights: JoinSet<RequestResult>,
    busy: BTreeSet<NodeId>,
    ready: VecDeque<Chunk>,
    ready_bytes: usize,
    served: u64,
    stale_at: Option<Instant>,
}

impl Consumer {
    /// Creates a consumer without partitions.
    pub fn new(client: &Client, options: ConsumerOptions) -> Self {
        Self {
            client: client.clone(),
            options,
            readings: BTreeMap::new(),
            locating: BTreeMap::new(),
            troubles: VecDeque::new(),
            flights: JoinSet::new(),
            busy: BTreeSet::new(),
            ready: VecDeque::new(),
            ready_bytes: 0,
            served: 0,
            stale_at: None,
        }
    }

    /// Replaces the partitions to read.
    pub fn assign(&mut self, spans: Vec<OffsetRange>) {
        self.flights = JoinSet::new();
        self.busy.clear();
        self.ready.clear();
        self.ready_bytes = 0;
        self.locating.clear();
        self.troubles.clear();
        self.readings =
            spans.into_iter().map(|span| (span.place.clone(), PartitionReader::of(span))).collect();
    }

    /// Stops reading a partition. Records that were already fetched are dropped.
    pub fn finish(&mut self, place: &TopicPartition) {
        self.readings.remove(place);
        self.locating.remove(place);
        self.ready.retain(|chunk| chunk.place != *place);
        self.ready_bytes = self.ready.iter().map(Chunk::size).sum();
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
                Some(ReadEvent::Delayed { .. }) => {}
                Some(ReadEvent::Lost { error, .. }) => return Err(error),
                None => return Ok(None),
            }
        }
    }

    /// Returns the next event, or `None` when all partitions have been read to their end or are lost. Cancel safe.
    pub async fn next_event(&mut self) -> Result<Option<ReadEvent>, Error> {
        loop {
            let wake_at = self.send_fetches();
            if let Some(trouble) = self.troubles.pop_front() {
                return Ok(Some(trouble));
            }
            if let Some(chunk) = self.ready.pop_front() {
                self.ready_bytes = self.ready_bytes.saturating_sub(chunk.size());
                return Ok(Some(ReadEvent::Records(chunk)));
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
                Some(landed) = self.flights.join_next() => match landed {
                    Ok(RequestResult::Located(found)) => self.located(found)?,
                    Ok(RequestResult::Fetched { leader, places, outcome }) => {
                        self.fetched(leader, &places, outcome).await?;
                    }
                    // Without this, its partitions would wait forever for a response.
                    Err(lost) if lost.is_panic() => std::panic::resume_unwind(lost.into_panic()),
                    Err(_) => {}
                },
                () = sleep => self.refresh().await?,
            }
        }
    }

    /// Stores an event for the caller. Returns false if the partition is lost.
    fn report_failure(&mut self, place: &TopicPartition, outcome: FailureOutcome, error: Error) -> bool {
        let (what, place) = (format!("read {place}"), place.clone());
        match outcome {
            FailureOutcome::Again => true,
            FailureOutcome::Delayed => {
                self.troubles.push_back(ReadEvent::Delayed { place, reason: error.to_string() });
                true
            }
            FailureOutcome::Over(after) => {
                let error = Error::TimedOut { what, after, source: Box::new(error) };
                self.troubles.push_back(ReadEvent::Lost { place, error });
                false
            }
        }
    }

    /// Sends a fetch to each leader without a pending one. Returns the time of the next attempt, if there is one.
    fn send_fetches(&mut self) -> Option<Instant> {
        let now = Instant::now();
        let mut wake_at = self.locate(now);
        if self.ready_bytes >= usize::try_from(self.options.max_bytes).unwrap_or(0) {
            return None;
        }
        let mut by_leader: BTreeMap<NodeId, Vec<fetch::FetchRange>> = BTreeMap::new();
        let mut open: Vec<(&TopicPartition, &PartitionReader)> =
            self.readings.iter().filter(|(_, r)| !r.is_done() && !r.is_fetching).collect();
        open.sort_by_key(|(_, reading)| reading.served);
        for (place, reading) in open {
            if let Some(at) = reading.delay.retry_at.filter(|at| *at > now) {
                wake_at = Some(wake_at.map_or(at, |known| known.min(at)));
                continue;
            }
            let leader = self.client.view().leader(&reading.name, place.partition);
            let Some((leader, epoch)) = leader else {
                self.stale_at.get_or_insert(now + self.client.options().retry_backoff);
                continue;
            };
            let preferred = reading.preferred.filter(|(_, until)| *until > now).map(|(replica, _)| replica);
            let leader = preferred.unwrap_or(leader);
            if !self.busy.contains(&leader) {
                let wanted = fetch::FetchRange { place: place.clone(), from: reading.next, epoch };
                by_leader.entry(leader).or_default().push(wanted);
            }
        }
        for (leader, wanted) in by_leader {
            self.busy.insert(leader);
            for wanted in &wanted {
                if let Some(reading) = self.readings.get_mut(&wanted.place) {
                    reading.is_fetching = true;
                }
            }
            let (client, options) = (self.client.clone(), self.options.clone());
            self.flights.spawn(async move {
                let places = wanted.iter().map(|wanted| wanted.place.clone()).collect();
                let outcome = fetch::fetch(&client, leader, &wanted, &options).await;
                RequestResult::Fetched { leader, places, outcome }
            });
        }
        let stale_at = *self.stale_at.get_or_insert(now + METADATA_MAX_AGE);
        Some(wake_at.map_or(stale_at, |at| at.min(stale_at)))
    }

    /// Updates the leaders of the partitions. Gives up partitions that no longer exist.
    async fn refresh(&mut self) -> Result<(), Error> {
        if self.stale_at.is_none_or(|at| at > Instant::now()) {
            return Ok(());
        }
        self.stale_at = None;
        let names: BTreeSet<Arc<str>> = self.assignment().map(|place| Arc::clone(&place.topic)).collect();
        let names: Vec<&str> = names.iter().map(|name| &**name).collect();
        let wait = self.client.options().request_timeout;
        let failed: BTreeMap<String, ErrorCode> =
            match self.client.refresh_elsewhere(Topics::Named(&names), wait).await {
                Ok(failed) => failed.into_iter().collect(),
                Err(error) => {
                    tracing::debug!(%error, "the metadata did not change");
                    return Ok(());
                }
            };
        let is_led =
            |place: &TopicPartition| self.client.view().leader(&place.topic, place.partition).is_some();
        let open = self.readings.iter().filter(|(_, reading)| !reading.is_done());
        let leaderless: Vec<TopicPartition> =
            open.map(|(place, _)| place).filter(|place| !is_led(place)).cloned().collect();
        for place in leaderless {
            let code = failed.get(&*place.topic).copied().unwrap_or(ErrorCode::LEADER_NOT_AVAILABLE);
            let error = Error::broker(format!("read {place}"), code, None);
            let attempt = self.readings.get(&place).map_or(0, |reading| reading.delay.attempt);
            if retry::after_code(code, attempt) == RetryDecision::GiveUp {
                return Err(error);
            }
            self.postpone(&place, error);
        }
        Ok(())
    }

    /// Processes the response to a fetch.
    async fn fetched(
        &mut self,
        leader: NodeId,
        places: &[TopicPartition],
        outcome: Result<fetch::FetchResult, Error>,
    ) -> Result<(), Error> {
        self.busy.remove(&leader);
        for place in places {
            if let Some(reading) = self.readings.get_mut(place) {
                reading.is_fetching = false;
            }
        }
        let fetched = match outcome {
            Ok(fetched) => fetched,
            Err(error) => {
                if retry::after(&error, 0) == RetryDecision::GiveUp {
                    return Err(error);
                }
                let reason = error.to_string();
                for place in places {
                    let code = error.code().unwrap_or(ErrorCode::NETWORK_EXCEPTION);
                    self.postpone(place, Error::broker(format!("read {place}"), code, Some(&reason)));
                }
                return Ok(());
            }
        };
        for broker in fetched.endpoints {
            self.client.view().learn_broker(broker);
        }
        for (place, answer) in fetched.partitions {
            if answer.error.is_ok() {
                self.accept(&place, &answer)?;
            } else {
                self.refused(&place, &answer).await?;
            }
        }
        Ok(())
    }

    /// Extracts the records of a partition.
    fn accept(&mut self, place: &TopicPartition, answer: &FetchPartitionResponse) -> Result<(), Error> {
        let Some(reading) = self.readings.get_mut(place) else { return Ok(()) };
        reading.delay = RetryDelay::default();
        if let Some(replica) = answer.preferred_read_replica {
            reading.preferred = Some((replica, Instant::now() + PREFERRED_FOR));
        }
        let Some(bytes) = answer.records.as_ref().filter(|bytes| !bytes.is_empty()) else { return Ok(()) };
        let part = decode::FetchedPart {
            place,
            from: reading.next,
            until: reading.until,
            aborted: answer.aborted_transactions.as_deref().unwrap_or_default(),
            batch_max_bytes: self.options.batch_max_bytes,
        };
        let decoded = decode::decode(&part, bytes)?;
        if decoded.next <= reading.next {
            let what = format!("read {place}");
            let reason = format!("the batches for offset {} end before it", reading.next);
            return Err(Error::Records { what, reason });
        }
        reading.next = decoded.next;
        self.served += 1;
        reading.served = self.served;
        let marks = LogMarks {
            start: answer.log_start_offset,
            last_stable: answer.last_stable_offset,
            high_watermark: answer.high_watermark,
        };
        let chunk = Chunk { place: place.clone(), batches: decoded.batches, next: decoded.next, marks };
        self.ready_bytes += chunk.size();
        self.ready.push_back(chunk);
        Ok(())
    }

    /// Handles the error of a partition: continues on another replica, retries later, or gives up.
    async fn refused(
        &mut self,
        place: &TopicPartition,
        answer: &FetchPartitionResponse,
    ) -> Result<(), Error> {
        let what = format!("read {place}");
        let error = Error::broker(what, answer.error, None);
        if let Some(reading) = self.readings.get_mut(place)
            && reading.preferred.take().is_some()
        {
            // A follower may lag behind or be unavailable, so the leader is asked next.
            reading.delay.retry_at = None;
            return Ok(());
        }
        if answer.error == ErrorCode::OFFSET_OUT_OF_RANGE {
            return self.reset(place, error).await;
        }
        let attempt = self.readings.get(place).map_or(0, |reading| reading.delay.attempt);
        let code = match answer.error {
            // The broker does not know the latest leader epoch yet. This is a temporary error.
            ErrorCode::UNKNOWN_LEADER_EPOCH => ErrorCode::NOT_LEADER_OR_FOLLOWER,
            code => code,
        };
        if retry::after_code(code, attempt) == RetryDecision::GiveUp {
            return Err(error);
        }
        let named = answer.current_leader;
        if let (Some(leader), Some(epoch)) = (named.leader, named.epoch) {
            self.client.view().learn_leader(&place.topic, place.partition, leader, epoch);
        }
        self.postpone(place, error);
        Ok(())
    }

    /// Schedules another attempt. A partition with an end position is lost after the timeout of a call. A partition
    /// without one is retried forever.
    fn postpone(&mut self, place: &TopicPartition, error: Error) {
        tracing::debug!(%place, %error, "retry the fetch later");
        let Some(reading) = self.readings.get_mut(place) else { return };
        reading.preferred = None;
        let options = self.client.options();
        let outcome = reading.delay.failed(options, reading.until.map(|_| options.timeout), Instant::now());
        // The leader may have changed, so the metadata is updated before the next attempt.
        let before = reading.delay.retry_at.map(|at| at - options.retry_backoff / 2);
        self.stale_at = self.stale_at.into_iter().chain(before).min();
        if !self.report_failure(place, outcome, error) {
            self.readings.remove(place);
        }
    }

    /// Handles an offset that is out of range. If the records were deleted, continues at the log start offset.
    async fn reset(&mut self, place: &TopicPartition, error: Error) -> Result<(), Error> {
        let wanted = [(place.clone(), OffsetSpec::Earliest)];
        let found = self.client.offsets(&wanted, self.options.isolation).await.remove(place);
        let start = found.transpose()?.and_then(|found| found.offset);
        let Some(reading) = self.readings.get_mut(place) else { return Ok(()) };
        match start {
            Some(start) if start > reading.next => {
                tracing::warn!(%place, from = reading.next.0, to = start.0, "records were deleted");
                reading.next = start;
                Ok(())
            }
            _ => Err(error),
        }
    }
}
