//! Task of a producer: accepts records, selects their partitions and batches, and handles responses.
//!
//! All state belongs to this task. Requests run in separate tasks and return as [`RequestResult`]s.
//! [`super::partition`] contains the rules for a partition, and [`crate::retry`] those for error codes.

mod expiry;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Offset;
use kr_wire::produce::{ProducePartitionResponse, RecordError};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

use super::partition::{BatchRules, Identity, PartitionQueue};
use super::request::{LeaderConnection, ProduceResults, identify, produce};
use super::spread::KeylessPartitioner;
use super::transaction::{TransactionState, add_partitions};
use super::{Acks, Command, PendingRecord, ProducerOptions};
use crate::Client;
use crate::admin::TopicPartition;
use crate::attempt::Attempt;
use crate::error::Error;
use crate::pool::ConnectionUse;
use crate::retry::{self, RetryDecision, StaleCache};
use crate::routing::{METADATA_MAX_AGE, Topics};

/// Maximum number of records to take from the queue at once.
const DEQUEUE_MAX: usize = 4096;

/// Minimum time for a request, even if its records expire earlier.
const FLIGHT_MIN: Duration = Duration::from_millis(500);

/// Result of a task.
enum RequestResult {
    Produced {
        connection: LeaderConnection,
        keys: Vec<TopicPartition>,
        outcome: Result<ProduceResults, Error>,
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
    unplaced: Vec<PendingRecord>,
    /// Number of failed attempts to get the metadata.
    attempts: u32,
    /// Selects partitions for records without a key.
    spread: KeylessPartitioner,
}

impl Default for TopicState {
    fn default() -> Self {
        Self { unplaced: Vec::new(), attempts: 0, spread: KeylessPartitioner::beginning_at(rand::random()) }
    }
}

struct Sender {
    client: Client,
    options: ProducerOptions,
    /// Transaction that all records belong to, if any.
    scope: Option<Arc<TransactionState>>,
    is_adding: bool,
    /// Error after which no more records are written.
    broken: Option<Arc<Error>>,
    identity: Option<Identity>,
    is_identifying: bool,
    topics: BTreeMap<Arc<str>, TopicState>,
    partitions: BTreeMap<TopicPartition, PartitionQueue>,
    /// Topics whose metadata must be updated, and the time of the next request.
    stale: BTreeSet<Arc<str>>,
    refresh_at: Option<Instant>,
    is_refreshing: bool,
    flights: JoinSet<RequestResult>,
    in_flight: BTreeMap<LeaderConnection, usize>,
    flushers: Vec<oneshot::Sender<()>>,
}

/// Runs until all clones of the producer have been dropped.
pub(super) async fn run(
    client: Client,
    options: ProducerOptions,
    scope: Option<Arc<TransactionState>>,
    mut queue: mpsc::Receiver<Command>,
) {
    let mut sender = Sender {
        client,
        options,
        identity: scope.as_ref().map(|scope| scope.identity),
        scope,
        is_adding: false,
        broken: None,
        is_identifying: false,
        topics: BTreeMap::new(),
        partitions: BTreeMap::new(),
        stale: BTreeSet::new(),
        refresh_at: None,
        is_refreshing: false,
        flights: JoinSet::new(),
        in_flight: BTreeMap::new(),
        flushers: Vec::new(),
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
                intake.drain(..).for_each(|command| sender.handle_command(command));
            }
            Some(landed) = sender.flights.join_next() => match landed {
                Ok(completed) => sender.handle_result(completed),
                // Tasks for requests do not panic and are not cancelled while the sender exists.
                Err(error) => tracing::error!(%error, "a request of the producer was lost"),
            },
            () = sleep => {}
        }
    }
}

impl Sender {
    fn handle_command(&mut self, command: Command) {
        match command {
            Command::Send(pending) => self.place(pending),
            Command::Flush(done) => self.flushers.push(done),
            Command::Abandon(done) => {
                self.fail_permanently(&Arc::new(Error::Closed("the producer")));
                self.flushers.push(done);
            }
        }
    }

    /// Adds a record to the queue of its partition, or lets it wait for the metadata of the topic.
    fn place(&mut self, pending: PendingRecord) {
        if let Some(error) = &self.broken {
            let _ = pending.ticket.reply.send(Err(Arc::clone(error)));
            return;
        }
        let name = Arc::clone(&pending.record.topic);
        let count = self.client.view().topic(&name).map(|topic| topic.partitions.len());
        let topic = self.topics.entry(Arc::clone(&name)).or_default();
        let Some(count) = count.and_then(|count| i32::try_from(count).ok()).filter(|count| *count > 0) else {
            topic.unplaced.push(pending);
            self.want_metadata(name, Duration::ZERO);
            return;
        };
        let partition = match (pending.record.partition, &pending.record.key) {
            (Some(partition), _) => partition,
            (None, key) => {
                let of_key = key.as_ref().and_then(|key| self.options.partitioner.by_key(key, count));
                let has_leader = |id| self.client.view().leader(&name, id).is_some();
                of_key.unwrap_or_else(|| topic.spread.place(pending.record.size(), count, has_leader))
            }
        };
        if !(0..count).contains(&partition.0) {
            let what = format!("write to {name}-{partition}");
            let error = Error::broker(what, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, None);
            let _ = pending.ticket.reply.send(Err(Arc::new(error)));
            return;
        }
        self.partitions
            .entry(TopicPartition::new(name, partition))
            .or_default()
            .push(pending, Instant::now());
    }

    /// Fails expired records and sends batches that are ready. Returns the time of the next action.
    fn dispatch(&mut self) -> Option<Instant> {
        let now = Instant::now();
        self.expire(now);
        self.end_flushes();
        let wake_at = self.send_ready(now);
        self.next_expiry().into_iter().fold(wake_at, earlier)
    }

    fn send_ready(&mut self, now: Instant) -> Option<Instant> {
        let mut wake_at = self.refresh_if_due(now);
        if self.partitions.values().all(PartitionQueue::is_idle) {
            return wake_at;
        }
        if self.options.idempotent && self.identity.is_none() {
            self.identify();
            return wake_at;
        }
        self.add_to_transaction();
        let linger = if self.flushers.is_empty() { self.options.linger } else { Duration::ZERO };
        let mut by_connection: BTreeMap<LeaderConnection, Vec<TopicPartition>> = BTreeMap::new();
        let mut is_leaderless = false;
        for (key, queue) in &self.partitions {
            let Some(ready_at) = queue.ready_at(linger, self.options.batch_max_bytes) else { continue };
            if ready_at > now {
                wake_at = earlier(wake_at, ready_at);
                continue;
            }
            if self.scope.as_ref().is_some_and(|scope| !scope.added().contains(key)) {
                continue;
            }
            match self.client.view().leader(&key.topic, key.partition) {
                Some((leader, _)) => {
                    // A batch that is being retried must not delay other partitions.
                    let lane =
                        if queue.head().is_some() { ConnectionUse::Repeated } else { ConnectionUse::Produce };
                    by_connection.entry((leader, lane)).or_default().push(key.clone());
                }
                None => {
                    self.stale.insert(Arc::clone(&key.topic));
                    is_leaderless = true;
                }
            }
        }
        for (connection, keys) in by_connection {
            self.send_requests(connection, keys, now);
        }
        if is_leaderless {
            self.refresh_at = earlier(self.refresh_at, now + self.client.options().retry_backoff);
        } else if self.refresh_at.is_none() && !self.is_refreshing {
            self.stale.extend(self.topics.keys().cloned());
            self.refresh_at = Some(now + METADATA_MAX_AGE);
        }
        self.refresh_at.filter(|_| !self.is_refreshing).into_iter().fold(wake_at, earlier)
    }

    /// Sends requests to a leader, up to the maximum number of pending ones.
    fn send_requests(&mut self, connection: LeaderConnection, keys: Vec<TopicPartition>, now: Instant) {
        let wall_ms = SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_millis());
        let rules = BatchRules {
            codec: self.options.codec,
            max_bytes: self.options.batch_max_bytes,
            identity: self.identity,
            wall_ms: i64::try_from(wall_ms).unwrap_or(i64::MAX),
            delivery_timeout: self.options.delivery_timeout,
            is_transactional: self.scope.is_some(),
        };
        let mut keys = keys.into_iter().peekable();
        while keys.peek().is_some() {
            if self.in_flight.get(&connection).copied().unwrap_or(0) >= self.options.in_flight_max {
                for key in keys {
                    if let Some(queue) = self.partitions.get_mut(&key) {
                        queue.await_turn(now);
                    }
                }
                return;
            }
            let (mut batches, mut bytes) = (Vec::new(), 0);
            let mut until = now + FLIGHT_MIN;
            while bytes < self.options.request_max_bytes {
                let Some(key) = keys.next() else { break };
                let Some(queue) = self.partitions.get_mut(&key) else { continue };
                let Some(batch) = queue.take(&rules) else { continue };
                until = queue.head().map_or(until, |head| until.max(head.deadline));
                bytes += batch.len();
                batches.push((key, batch));
            }
            if batches.is_empty() {
                return;
            }
            *self.in_flight.entry(connection).or_default() += 1;
            let (client, acks, scope) = (self.client.clone(), self.options.acks, self.scope.clone());
            self.flights.spawn(async move {
                let keys = batches.iter().map(|(key, _)| key.clone()).collect();
                let id = scope.as_ref().map(|scope| &*scope.id);
                let outcome = timeout_at(until, produce(&client, connection, &batches, acks, id)).await;
                let over = |_| Err(Error::broker("write records", ErrorCode::REQUEST_TIMED_OUT, None));
                RequestResult::Produced { connection, keys, outcome: outcome.unwrap_or_else(over) }
            });
        }
    }

    fn handle_result(&mut self, completed: RequestResult) {
        match completed {
            RequestResult::Produced { connection, keys, outcome } => {
                if let Some(count) = self.in_flight.get_mut(&connection) {
                    *count = count.saturating_sub(1);
                }
                self.finish(&keys, outcome);
            }
            RequestResult::Identified(Ok(identity)) => {
                self.is_identifying = false;
                self.identity = Some(identity);
            }
            RequestResult::Identified(Err(error)) => {
                self.is_identifying = false;
                self.fail_all(&Arc::new(Error::NotSent(Box::new(error))), None);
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

    /// Handles the response to a request.
    fn finish(&mut self, keys: &[TopicPartition], outcome: Result<ProduceResults, Error>) {
        let produced = match outcome {
            Ok(produced) => produced,
            Err(error) => {
                let error = Arc::new(error);
                for key in keys {
                    self.refused(key, &error, None);
                }
                return;
            }
        };
        for broker in produced.endpoints {
            self.client.view().learn_broker(broker);
        }
        let mut answers = produced.partitions;
        for key in keys {
            let Some(answer) = answers.remove(key) else {
                if self.options.acks == Acks::None {
                    self.acknowledge(key, None);
                } else {
                    let what = format!("write to {key}");
                    let error = Error::Records {
                        what,
                        reason: "the response does not contain the partition".to_owned(),
                    };
                    self.refused(key, &Arc::new(error), None);
                }
                continue;
            };
            match answer.error {
                // A broker knows the offsets of only the last five batches. An older duplicate is reported without its
                // offset.
                ErrorCode::NONE | ErrorCode::DUPLICATE_SEQUENCE_NUMBER => {
                    self.acknowledge(key, answer.base_offset);
                }
                code => {
                    if self.fail_invalid_records(key, &answer) {
                        continue;
                    }
                    let what = format!("write to {key}");
                    let error = Error::broker(what, code, answer.error_message.as_deref());
                    self.refused(key, &Arc::new(error), Some(&answer));
                }
            }
        }
    }

    fn acknowledge(&mut self, key: &TopicPartition, base_offset: Option<Offset>) {
        if let Some(queue) = self.partitions.get_mut(key) {
            queue.acknowledge(key.partition, base_offset, Instant::now());
        }
    }

    /// Fails the invalid records that the broker names in its response. Returns false if it names none.
    fn fail_invalid_records(&mut self, key: &TopicPartition, answer: &ProducePartitionResponse) -> bool {
        if self.broken.is_some() {
            return false;
        }
        let what = format!("write to {key}");
        let error = |record: &RecordError| {
            let words = record.message.as_deref().or(answer.error_message.as_deref());
            let at = usize::try_from(record.batch_index).ok()?;
            Some((at, Arc::new(Error::broker(what.clone(), answer.error, words))))
        };
        let blamed: BTreeMap<usize, Arc<Error>> = answer.record_errors.iter().filter_map(error).collect();
        let queue = self.partitions.get_mut(key);
        let is_done = queue.is_some_and(|queue| queue.fail_invalid_records(blamed, Instant::now()));
        if is_done && self.scope.is_some() {
            // In a transaction, the other records must not be written without them.
            self.fail_permanently(&Arc::new(Error::Closed("the producer")));
        }
        is_done
    }

    /// Retries a batch or gives it up.
    fn refused(
        &mut self,
        key: &TopicPartition,
        error: &Arc<Error>,
        answer: Option<&ProducePartitionResponse>,
    ) {
        let Some(queue) = self.partitions.get_mut(key) else { return };
        if self.broken.is_some() {
            return queue.fail(error);
        }
        if error.code() == Some(ErrorCode::MESSAGE_TOO_LARGE) && queue.split(Instant::now()) {
            return;
        }
        let attempt = queue.head().map_or(0, |head| head.attempt);
        // Deleted topics are detected through the metadata, so these error codes do not count as failed attempts.
        let verdict = match error.code() {
            Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION | ErrorCode::UNKNOWN_TOPIC_ID) => {
                RetryDecision::Again(StaleCache::Metadata)
            }
            _ => retry::after(error, attempt),
        };
        let RetryDecision::Again(stale) = verdict else {
            let is_sequence_lost = matches!(
                error.code(),
                Some(
                    ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER
                        | ErrorCode::UNKNOWN_PRODUCER_ID
                        | ErrorCode::INVALID_PRODUCER_EPOCH
                        | ErrorCode::PRODUCER_FENCED
                        | ErrorCode::INVALID_PRODUCER_ID_MAPPING
                )
            );
            queue.fail(error);
            if self.scope.is_some() {
                // Lost records cannot be replaced, so the transaction can only be aborted.
                self.fail_permanently(error);
            } else if is_sequence_lost {
                self.identity = None;
            }
            return;
        };
        let leader = answer.map(|answer| answer.current_leader);
        let mut pause = retry::pause(self.client.options(), attempt, rand::random());
        match leader.and_then(|named| Some((named.leader?, named.epoch?))) {
            Some((leader, epoch)) => {
                self.client.view().learn_leader(&key.topic, key.partition, leader, epoch);
                pause = pause.min(self.client.options().retry_backoff);
            }
            None if stale == StaleCache::Metadata => self.want_metadata(Arc::clone(&key.topic), pause / 2),
            None => {}
        }
        if let Some(queue) = self.partitions.get_mut(key) {
            queue.repeat(Instant::now() + pause, error);
        }
    }

    /// Fails all records that are not in a pending request, and all later ones.
    fn fail_permanently(&mut self, error: &Arc<Error>) {
        self.broken.get_or_insert_with(|| Arc::clone(error));
        self.fail_all(error, None);
        for queue in self.partitions.values_mut() {
            queue.fail_waiting(error);
        }
        for pending in self.topics.values_mut().flat_map(|topic| std::mem::take(&mut topic.unplaced)) {
            let _ = pending.ticket.reply.send(Err(Arc::clone(error)));
        }
        self.end_flushes();
    }

    /// Adds partitions that have records for the first time to the transaction.
    fn add_to_transaction(&mut self) {
        let Some(scope) = self.scope.clone().filter(|_| !self.is_adding && self.broken.is_none()) else {
            return;
        };
        let keys: Vec<TopicPartition> = {
            let added = scope.added();
            let has_news =
                |(key, queue): &(&TopicPartition, &PartitionQueue)| !queue.is_idle() && !added.contains(*key);
            self.partitions.iter().filter(has_news).map(|(key, _)| key.clone()).collect()
        };
        if keys.is_empty() {
            return;
        }
        self.is_adding = true;
        let client = self.client.clone();
        self.flights.spawn(async move { RequestResult::Added(add_partitions(&client, &scope, &keys).await) });
    }

    /// Fails all records that are not in a pending request, or only those of one topic.
    fn fail_all(&mut self, error: &Arc<Error>, topic: Option<&Arc<str>>) {
        for (place, queue) in &mut self.partitions {
            let is_wanted = topic.is_none_or(|topic| place.topic == *topic);
            if is_wanted && queue.ready_at(Duration::ZERO, 0).is_some() {
                queue.fail(error);
                queue.fail_waiting(error);
            }
        }
    }

    fn end_flushes(&mut self) {
        let is_idle = self.partitions.values().all(PartitionQueue::is_idle)
            && self.topics.values().all(|topic| topic.unplaced.is_empty());
        if is_idle {
            for done in self.flushers.drain(..) {
                let _ = done.send(());
            }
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
        let at = self.refresh_at.filter(|_| !self.is_refreshing)?;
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
            Ok(failed) => failed.into_iter().collect(),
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
                for pending in std::mem::take(&mut topic.unplaced) {
                    self.place(pending);
                }
                continue;
            }
            let attempt = topic.attempts;
            topic.attempts += 1;
            let pause = retry::pause(self.client.options(), attempt, rand::random());
            let error = failed.get(&**name).map(|code| {
                (
                    retry::after_code(*code, attempt),
                    Error::broker(Attempt::on_topic("write to", name), *code, None),
                )
            });
            match error {
                Some((RetryDecision::GiveUp, error)) => self.give_up_topic(name, &Arc::new(error)),
                _ => self.want_metadata(Arc::clone(name), pause),
            }
        }
    }

    fn give_up_topic(&mut self, name: &Arc<str>, error: &Arc<Error>) {
        if let Some(topic) = self.topics.remove(name) {
            for pending in topic.unplaced {
                let _ = pending.ticket.reply.send(Err(Arc::clone(error)));
            }
        }
        self.fail_all(error, Some(name));
    }
}

fn earlier(at: Option<Instant>, other: Instant) -> Option<Instant> {
    Some(at.map_or(other, |at| at.min(other)))
}
