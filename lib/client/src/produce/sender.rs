//! Task of a producer: accepts records, selects their partitions and batches, and handles responses.
//!
//! All state belongs to this task. Requests run in separate tasks and return as [`RequestResult`]s.
//! [`super::partition`] contains the rules for a partition, and [`crate::retry`] those for error codes.

mod expiry;
mod requests;
mod responses;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::batch::{Batch, EncodedBatch, Receivers};
use super::partition::{Identity, PartitionQueue};
use super::pending::PendingRecords;
use super::request::{FailedAttempt, LeaderConnection, ProduceResults, identify};
use super::spread::KeylessPartitioner;
use super::transaction::{TransactionState, add_partitions};
use super::{Command, ProducerOptions};
use crate::Client;
use crate::admin::TopicPartition;
use crate::attempt::Attempt;
use crate::error::Error;
use crate::metadata_request::Topics;
use crate::pending_calls::PendingCall;
use crate::pool::ConnectionUse;
use crate::retry::{self, RetryDecision};
use crate::routing::METADATA_MAX_AGE;
use crate::task_set::TaskSet;

/// Maximum number of commands to take from the queue at once.
const DEQUEUE_MAX: usize = 4096;

/// Result of a task.
enum RequestResult {
    Produced {
        connection: LeaderConnection,
        request: u64,
        keys: Vec<TopicPartition>,
        outcome: Result<ProduceResults, FailedAttempt>,
    },
    Identified(Result<Identity, Error>),
    Added(Result<(), Error>),
    Refreshed {
        topics: Vec<Arc<str>>,
        failed: Result<Vec<(String, ErrorCode)>, Error>,
    },
}

/// State of a topic.
struct TopicState {
    /// Records that wait until the number of partitions is known.
    unassigned: Vec<PendingRecords>,
    /// Number of failed attempts to get the metadata.
    attempts: u32,
    /// Selects partitions for records without a key.
    spread: KeylessPartitioner,
}

impl Default for TopicState {
    fn default() -> Self {
        Self { unassigned: Vec::new(), attempts: 0, spread: KeylessPartitioner::beginning_at(rand::random()) }
    }
}

/// Partitions that can send a batch now, and the reasons to look at the others again.
#[derive(Default)]
struct ReadyPartitions {
    by_connection: BTreeMap<LeaderConnection, Vec<TopicPartition>>,
    /// Earliest time at which another partition becomes ready.
    next_ready_at: Option<Instant>,
    /// True if a partition would be ready if it had a leader.
    is_leader_missing: bool,
}

struct Sender {
    client: Client,
    options: ProducerOptions,
    /// Transaction that all records belong to, if any.
    transaction: Option<Arc<TransactionState>>,
    is_adding: bool,
    /// Error after which no more records are written.
    fatal_error: Option<Arc<Error>>,
    identity: Option<Identity>,
    is_identifying: bool,
    topics: BTreeMap<Arc<str>, TopicState>,
    /// Partitions with records that are not acknowledged. Only these are examined after each event.
    partitions: BTreeMap<TopicPartition, PartitionQueue>,
    /// Other partitions that were written to, which keep their sequence numbers.
    idle: BTreeMap<TopicPartition, PartitionQueue>,
    /// Topics whose metadata must be updated, and the time of the next request.
    stale: BTreeSet<Arc<str>>,
    refresh_at: Option<Instant>,
    is_refreshing: bool,
    flights: TaskSet<RequestResult>,
    /// Number of Produce requests so far.
    requests: u64,
    in_flight: BTreeMap<LeaderConnection, usize>,
    /// End of the last throttle time of each leader.
    throttled: BTreeMap<NodeId, Instant>,
    flushers: Vec<oneshot::Sender<()>>,
    /// Wait for the next Produce response, while there are unacknowledged records.
    waiting: Option<PendingCall>,
}

/// Runs until all clones of the producer have been dropped.
pub(super) async fn run(
    client: Client,
    options: ProducerOptions,
    transaction: Option<Arc<TransactionState>>,
    mut queue: mpsc::Receiver<Command>,
) {
    let mut sender = Sender {
        client,
        options,
        identity: transaction.as_ref().map(|transaction| transaction.identity),
        transaction,
        is_adding: false,
        fatal_error: None,
        is_identifying: false,
        topics: BTreeMap::new(),
        partitions: BTreeMap::new(),
        idle: BTreeMap::new(),
        stale: BTreeSet::new(),
        refresh_at: None,
        is_refreshing: false,
        flights: TaskSet::new(),
        requests: 0,
        in_flight: BTreeMap::new(),
        throttled: BTreeMap::new(),
        flushers: Vec::new(),
        waiting: None,
    };

    let mut intake = Vec::with_capacity(DEQUEUE_MAX);
    loop {
        let wake_at = sender.dispatch();
        let sleep = async {
            match wake_at {
                Some(at) => tokio::time::sleep_until(at).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            count = queue.recv_many(&mut intake, DEQUEUE_MAX) => {
                if count == 0 {
                    return;
                }
                let now = Instant::now();
                intake.drain(..).for_each(|command| sender.handle_command(command, now));
            }
            Some(joined) = sender.flights.join_next() => match joined {
                Ok(completed) => sender.handle_result(completed),
                // Tasks for requests do not panic and are not cancelled while the sender exists.
                Err(error) => tracing::error!(%error, "a request of the producer was lost"),
            },
            () = sleep => {}
        }
    }
}

impl Sender {
    fn handle_command(&mut self, command: Command, now: Instant) {
        match command {
            Command::Send(records) => self.enqueue(records, now),
            Command::SendBatch(EncodedBatch { partition, bytes, start, results }) => {
                let batch = Batch { bytes, receivers: Receivers::Batch(partition.clone(), results) };
                if let Some(error) = &self.fatal_error {
                    return batch.finish(Err(Arc::clone(error)));
                }
                if self.client.view().topic(&partition.topic).is_none() && !self.is_refreshing {
                    self.want_metadata(Arc::clone(&partition.topic), Duration::ZERO);
                }
                activate(&mut self.partitions, &mut self.idle, partition).push_batch(batch, start, now);
            }
            Command::Flush(done) => self.flushers.push(done),
            Command::Abandon(done) => {
                self.fail_permanently(&Arc::new(Error::Closed("the producer")));
                self.flushers.push(done);
            }
        }
    }

    fn enqueue(&mut self, mut pending: PendingRecords, now: Instant) {
        while let Some((topic, records)) = pending.take_first_topic() {
            self.enqueue_for(topic, records, now);
        }
    }

    /// Adds records of one topic to the queues of their partitions, or lets them wait for its metadata.
    fn enqueue_for(&mut self, name: Arc<str>, pending: PendingRecords, now: Instant) {
        if let Some(error) = &self.fatal_error {
            return pending.tickets.fail(error);
        }

        let count = self.client.view().topic(&name).map_or(0, |topic| topic.partitions.len());
        let count = i32::try_from(count).unwrap_or(0);
        // Keys that share their name are compared faster.
        let name = Arc::clone(self.topics.entry(name).key());
        let topic = self.topics.entry(Arc::clone(&name)).or_default();
        // The metadata can arrive before the task that asked for it ends, and a record must not overtake waiting ones.
        if count == 0 || !topic.unassigned.is_empty() {
            topic.unassigned.push(pending);
            return self.want_metadata(name, Duration::ZERO);
        }

        let by_partition = pending.split_by(|record| {
            let of_key = || self.options.partitioner.by_key(record.key.as_ref()?, count);
            let has_leader = |id| self.client.view().leader(&name, id).is_some();
            let without_key = || topic.spread.select(record.size(), count, has_leader);
            record.partition.or_else(of_key).unwrap_or_else(without_key)
        });
        for (partition, pending) in by_partition {
            let key = TopicPartition::new(Arc::clone(&name), partition);
            if (0..count).contains(&partition.0) {
                activate(&mut self.partitions, &mut self.idle, key).push(pending, now);
            } else {
                let error =
                    Error::broker(format!("write to {key}"), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, None);
                pending.tickets.fail(&Arc::new(error));
            }
        }
    }

    /// Fails expired records and sends batches that are ready. Returns the time of the next action.
    fn dispatch(&mut self) -> Option<Instant> {
        let now = Instant::now();
        self.expire(now);
        self.idle.extend(self.partitions.extract_if(.., |_, queue| queue.is_idle()));
        let wake_at = self.send_ready(now);
        self.update_waiters();
        self.next_expiry().into_iter().fold(wake_at, earlier)
    }

    /// Sends the batches that are ready. Also starts the requests that they wait for: metadata, a producer id, and adding
    /// partitions to the transaction. Returns the time of the next action.
    fn send_ready(&mut self, now: Instant) -> Option<Instant> {
        let mut wake_at = self.refresh_if_due(now);
        if self.partitions.is_empty() {
            return wake_at;
        }

        self.request_producer_id_if_needed();
        self.add_to_transaction();

        let ready = self.ready_partitions(now);
        for (connection, keys) in ready.by_connection {
            self.send_requests(connection, keys, now);
        }
        if let Some(at) = ready.next_ready_at {
            wake_at = earlier(wake_at, at);
        }

        // The metadata is updated soon if a leader is missing, and otherwise periodically.
        if ready.is_leader_missing {
            self.refresh_at = earlier(self.refresh_at, now + self.client.options().retry_backoff);
        } else if self.refresh_at.is_none() && !self.is_refreshing {
            self.stale.extend(self.topics.keys().cloned());
            self.refresh_at = Some(now + METADATA_MAX_AGE);
        }
        match self.refresh_at {
            Some(at) if !self.is_refreshing => earlier(wake_at, at),
            _ => wake_at,
        }
    }

    /// Returns true if new batches must wait for a producer id.
    fn lacks_producer_id(&self) -> bool {
        self.options.idempotent && self.identity.is_none()
    }

    /// Requests a producer id if records wait for one. An id without epochs left is replaced, except in a transaction.
    fn request_producer_id_if_needed(&mut self) {
        if self.transaction.is_none()
            && self.partitions.values().any(|queue| queue.has_exhausted(self.identity))
        {
            self.identity = None;
        }
        if self.lacks_producer_id() && self.partitions.values().any(PartitionQueue::has_waiting_records) {
            self.identify();
        }
    }

    /// Finds the partitions that can send a batch now. Marks the metadata of a topic as stale if a leader is missing.
    fn ready_partitions(&mut self, now: Instant) -> ReadyPartitions {
        let lacks_producer_id = self.lacks_producer_id();
        // Records do not linger while a caller waits for a flush.
        let linger = if self.flushers.is_empty() { self.options.linger } else { Duration::ZERO };

        let mut ready = ReadyPartitions::default();
        for (key, queue) in &mut self.partitions {
            let Some(ready_at) = queue.ready_at(linger, self.options.batch_max_bytes, now) else { continue };
            if ready_at > now {
                ready.next_ready_at = earlier(ready.next_ready_at, ready_at);
                continue;
            }
            let waits_for_transaction =
                self.transaction.as_ref().is_some_and(|transaction| !transaction.added().contains(key));
            // Only a new batch needs the producer id.
            let waits_for_id = lacks_producer_id && queue.head().is_none();
            if waits_for_transaction || self.fatal_error.is_some() || waits_for_id {
                continue;
            }

            let leader = self.client.view().leader(&key.topic, key.partition);
            let Some((leader, _)) = leader else {
                self.stale.insert(Arc::clone(&key.topic));
                ready.is_leader_missing = true;
                continue;
            };
            if let Some(until) = self.throttled.get(&leader).filter(|until| **until > now) {
                queue.await_throttle(now, *until);
                ready.next_ready_at = earlier(ready.next_ready_at, *until);
                continue;
            }

            // A retry uses a separate connection, so that it does not delay other partitions.
            let is_retry = queue.head().is_some_and(|head| head.attempt > 0);
            let usage = if is_retry { ConnectionUse::Repeated } else { ConnectionUse::Produce };
            ready.by_connection.entry((leader, usage)).or_default().push(key.clone());
        }
        ready
    }

    fn handle_result(&mut self, completed: RequestResult) {
        match completed {
            RequestResult::Produced { connection, request, keys, outcome } => {
                if let Some(count) = self.in_flight.get_mut(&connection) {
                    *count = count.saturating_sub(1);
                }
                if outcome.is_ok() {
                    self.waiting = None;
                }
                if let Some(time) = outcome.as_ref().ok().and_then(|results| results.throttle) {
                    self.throttle(connection.0, time);
                }
                self.finish(request, &keys, outcome);
            }
            RequestResult::Identified(Ok(identity)) => {
                self.is_identifying = false;
                self.identity = Some(identity);
            }
            RequestResult::Identified(Err(error)) => {
                self.is_identifying = false;
                // Batches keep the producer id that they have, so only the waiting records need the new one.
                let error = Arc::new(Error::NotSent(Box::new(error)));
                self.partitions.values_mut().for_each(|queue| queue.fail_waiting(&error));
            }
            RequestResult::Added(added) => {
                self.is_adding = false;
                if let Err(error) = added {
                    self.fail_permanently(&Arc::new(error));
                }
            }
            RequestResult::Refreshed { topics, failed } => self.refreshed(&topics, failed),
        }
    }

    /// Fails all records that are not in a pending request, and all later ones.
    fn fail_permanently(&mut self, error: &Arc<Error>) {
        self.fatal_error.get_or_insert_with(|| Arc::clone(error));
        self.fail_all(error, None);
        for queue in self.partitions.values_mut() {
            queue.fail_waiting(error);
        }
        for pending in self.topics.values_mut().flat_map(|topic| std::mem::take(&mut topic.unassigned)) {
            pending.tickets.fail(error);
        }
        self.update_waiters();
    }

    /// Adds partitions that have records for the first time to the transaction.
    fn add_to_transaction(&mut self) {
        if self.is_adding || self.fatal_error.is_some() {
            return;
        }
        let Some(transaction) = self.transaction.clone() else { return };

        let keys: Vec<TopicPartition> = {
            let added = transaction.added();
            let has_news =
                |(key, queue): &(&TopicPartition, &PartitionQueue)| !queue.is_idle() && !added.contains(*key);
            self.partitions.iter().filter(has_news).map(|(key, _)| key.clone()).collect()
        };
        if keys.is_empty() {
            return;
        }

        self.is_adding = true;
        let client = self.client.clone();
        self.flights
            .spawn(async move { RequestResult::Added(add_partitions(&client, &transaction, &keys).await) });
    }

    /// Fails all records that are not in a pending request, or only those of one topic.
    fn fail_all(&mut self, error: &Arc<Error>, topic: Option<&Arc<str>>) {
        for (key, queue) in &mut self.partitions {
            let is_wanted = topic.is_none_or(|topic| key.topic == *topic);
            if is_wanted && !queue.is_in_flight() {
                queue.fail_all(error);
            }
        }
    }

    /// Ends the flushes if no record is left, and otherwise registers the wait with the client.
    fn update_waiters(&mut self) {
        let is_idle = self.partitions.values().all(PartitionQueue::is_idle)
            && self.topics.values().all(|topic| topic.unassigned.is_empty());
        if !is_idle {
            self.waiting.get_or_insert_with(|| self.client.inner.pending_calls.begin());
            return;
        }

        self.waiting = None;
        for done in self.flushers.drain(..) {
            let _ = done.send(());
        }
    }

    fn identify(&mut self) {
        if !std::mem::replace(&mut self.is_identifying, true) {
            let client = self.client.clone();
            self.flights.spawn(async move {
                RequestResult::Identified(identify(&client, "get a producer id", None).await)
            });
        }
    }

    fn want_metadata(&mut self, topic: Arc<str>, pause: Duration) {
        self.stale.insert(topic);
        self.refresh_at = earlier(self.refresh_at, Instant::now() + pause);
    }

    fn refresh_if_due(&mut self, now: Instant) -> Option<Instant> {
        if self.is_refreshing {
            return None;
        }
        let at = self.refresh_at?;
        if at > now {
            return Some(at);
        }

        self.refresh_at = None;
        self.is_refreshing = true;
        let topics: Vec<Arc<str>> = std::mem::take(&mut self.stale).into_iter().collect();
        let client = self.client.clone();
        self.flights.spawn(async move {
            let names: Vec<&str> = topics.iter().map(|topic| &**topic).collect();
            let wait = client.options().request_timeout;
            let failed = client.refresh_elsewhere(Topics::Named(&names), wait).await;
            RequestResult::Refreshed { topics, failed }
        });
        None
    }

    /// Assigns waiting records to partitions after a metadata update. Fails the records of topics that do not exist.
    fn refreshed(&mut self, topics: &[Arc<str>], failed: Result<Vec<(String, ErrorCode)>, Error>) {
        self.is_refreshing = false;
        let failed = match failed {
            Ok(failed) => failed.into_iter().collect_map(),
            Err(error) => {
                tracing::debug!(%error, "the metadata did not change");
                BTreeMap::new()
            }
        };

        for name in topics {
            let Some(topic) = self.topics.get_mut(name) else { continue };
            let is_known = self.client.view().topic(name).is_some();
            if is_known {
                topic.attempts = 0;
                for pending in std::mem::take(&mut topic.unassigned) {
                    self.enqueue_for(Arc::clone(name), pending, Instant::now());
                }
                continue;
            }

            let attempt = topic.attempts;
            topic.attempts += 1;
            let pause = retry::pause(self.client.options(), attempt, rand::random());
            match failed.get(&**name) {
                Some(&code) if retry::after_code(code, attempt) == RetryDecision::GiveUp => {
                    let error = Error::from_response(
                        ApiKey::Produce,
                        Attempt::on_topic("write to", name),
                        code,
                        None,
                    );
                    self.give_up_topic(name, &Arc::new(error));
                }
                _ => self.want_metadata(Arc::clone(name), pause),
            }
        }
    }

    fn give_up_topic(&mut self, name: &Arc<str>, error: &Arc<Error>) {
        if let Some(topic) = self.topics.remove(name) {
            for pending in topic.unassigned {
                pending.tickets.fail(error);
            }
        }
        self.fail_all(error, Some(name));
    }
}

/// Returns the queue of a partition that gets records.
fn activate<'a>(
    active: &'a mut BTreeMap<TopicPartition, PartitionQueue>,
    idle: &mut BTreeMap<TopicPartition, PartitionQueue>,
    key: TopicPartition,
) -> &'a mut PartitionQueue {
    active.entry(key).or_insert_with_key(|key| idle.remove(key).unwrap_or_default())
}

fn earlier(at: Option<Instant>, other: Instant) -> Option<Instant> {
    Some(at.map_or(other, |at| at.min(other)))
}
