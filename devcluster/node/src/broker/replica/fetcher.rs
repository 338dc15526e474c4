//! Replication of partitions from their leaders (Kafka: `ReplicaFetcherThread`, KIP-227, KIP-595 truncation on fetch).
//!
//! There is one fetch session and one pending request per leader. A request contains only the partitions that have changed
//! since the previous one, and only these are examined: a broker can follow 100,000 partitions. The truncation rules are in
//! [`super::partition`].

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use kr_log::AppendError;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{
    FetchPartitionResponse, FetchReplica, FetchRequest, FetchResponse, FetchTopic, ForgottenTopic,
    IsolationLevel,
};
use kr_wire::ids::{BrokerEpoch, NodeId, Offset};
use kr_wire::message::StrBytes;
use kr_wire::time::{Mono, Now};
use kr_wire::topic_ref::TopicRef;

use super::partition::Partition;
use super::partition_map::PartitionMap;
use super::sessions::FetchPosition;
use super::{DIRECTORY_RETRY, ReplicaDriver};
use crate::config::Settings;
use crate::network::advertised::node_endpoint;
use crate::network::links::{Call, CallBody, CallFailure, CallReply, CallTag, Purpose};
use crate::partition_key::PartitionKey;

/// Fetchers of a broker, one per leader.
#[derive(Debug, Default)]
pub(crate) struct Fetchers {
    by_leader: BTreeMap<NodeId, Fetcher>,
    next_generation: u64,
}

/// Fetcher for one leader.
#[derive(Debug, Default)]
struct Fetcher {
    partitions: PartitionMap<State>,
    /// Partitions in the fetch session of the leader.
    in_session: PartitionMap<FetchPosition>,
    /// Partitions whose entry in the session may be missing or outdated.
    changed: BTreeSet<PartitionKey>,
    /// Partitions that are paused after an error, by the end of the pause.
    paused: BTreeSet<(Mono, PartitionKey)>,
    /// Partitions that wait for the replication throttle, and the time of their next check.
    throttled: BTreeSet<PartitionKey>,
    throttle_check_at: Option<Mono>,
    session_id: i32,
    session_epoch: i32,
    /// True if the leader has no room for a session. Each request must then contain all partitions.
    is_session_refused: bool,
    /// Number of the latest request, which identifies responses to earlier, abandoned requests.
    generation: u64,
    in_flight: bool,
    /// True if the latest request, which may wait at the leader, lacks a new partition or log start offset.
    is_request_outdated: bool,
    /// Number of responses with errors of partitions since a partition was added.
    refusals: u32,
    retry_at: Option<Mono>,
    /// Last known address of the leader.
    address: Option<(String, u16)>,
}

/// Replication state of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Fetching,
    /// Paused until this time after an error.
    BackedOff(Mono),
    /// Paused while the replication throttle is exceeded.
    Throttled,
    /// Paused until the metadata changes.
    Fenced,
}

impl Fetchers {
    /// Starts to replicate a partition from a leader.
    pub(crate) fn follow(&mut self, key: PartitionKey, leader: NodeId) {
        self.remove(key);
        let fetcher = self.by_leader.entry(leader).or_default();
        fetcher.partitions.insert(key, State::Fetching);
        fetcher.changed.insert(key);
        (fetcher.is_request_outdated, fetcher.refusals) = (true, 0);
    }

    /// Checks a partition again before the next request, because its log or its leader epoch may have changed.
    pub(crate) fn check(&mut self, key: PartitionKey, leader: NodeId) {
        if let Some(fetcher) = self.by_leader.get_mut(&leader)
            && fetcher.partitions.contains_key(&key)
        {
            fetcher.changed.insert(key);
        }
    }

    /// Sends the position of a partition without waiting for new records, because the leader may be waiting for it.
    pub(super) fn fetch_soon(&mut self, key: PartitionKey, leader: NodeId) {
        self.check(key, leader);
        if let Some(fetcher) = self.by_leader.get_mut(&leader) {
            fetcher.is_request_outdated = true;
        }
    }

    /// Stops the replication of a partition.
    pub(crate) fn remove(&mut self, key: PartitionKey) {
        for fetcher in self.by_leader.values_mut() {
            if fetcher.partitions.remove(&key).is_some() {
                fetcher.changed.insert(key);
            }
        }
    }

    /// Updates the address of a broker, and retries a failed connection immediately.
    pub(crate) fn moved(&mut self, leader: NodeId, address: Option<(String, u16)>) {
        if let Some(fetcher) = self.by_leader.get_mut(&leader) {
            fetcher.retry_at = None;
            fetcher.address = address;
        }
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.by_leader
            .values()
            .filter(|f| !f.in_flight && !f.partitions.is_empty())
            .filter_map(Fetcher::next_deadline)
            .min()
    }
}

impl Fetcher {
    fn next_deadline(&self) -> Option<Mono> {
        if self.retry_at.is_some() {
            return self.retry_at;
        }
        self.paused.first().map(|(until, _)| *until).into_iter().chain(self.throttle_check_at).min()
    }

    /// Pauses a partition if the replication throttle delays it, and otherwise continues it.
    fn throttle(&mut self, key: PartitionKey, delay: Duration, now: Mono) {
        let Some(state @ (State::Fetching | State::Throttled)) = self.partitions.get_mut(&key) else {
            return;
        };
        *state = if delay.is_zero() { State::Fetching } else { State::Throttled };
        self.changed.insert(key);
        if !delay.is_zero() {
            self.throttled.insert(key);
            self.throttle_check_at = Some(now + delay.min(THROTTLE_CHECK));
        }
    }

    /// Pauses a partition until a time.
    fn pause(&mut self, key: PartitionKey, until: Mono) {
        self.partitions.insert(key, State::BackedOff(until));
        self.paused.insert((until, key));
        self.changed.insert(key);
    }

    /// Ends the pauses that are over.
    fn resume(&mut self, now: Mono) {
        while let Some((until, key)) = self.paused.first().copied().filter(|(until, _)| *until <= now) {
            self.paused.pop_first();
            if let Some(state) = self.partitions.get_mut(&key).filter(|s| **s == State::BackedOff(until)) {
                *state = State::Fetching;
                self.changed.insert(key);
            }
        }
    }

    /// Adopts the session id of a response, and moves to the epoch of the next request. Id 0 means that the leader has
    /// opened no session.
    fn continue_session(&mut self, session_id: i32) {
        self.session_id = session_id;
        self.is_session_refused = session_id == 0;
        // Epoch 0 asks for a new session, so the epochs of a session wrap around to 1.
        self.session_epoch =
            if self.is_session_refused { 0 } else { self.session_epoch.checked_add(1).unwrap_or(1) };
    }

    /// Returns the pause of a partition after an error.
    ///
    /// A new leader may learn of its partition a moment after its followers. The profile `fast` therefore starts with a
    /// short pause, which doubles with each refusal.
    fn backoff(&self, settings: &Settings) -> Duration {
        if !settings.hints || self.refusals == 0 {
            return settings.replica_fetch_backoff;
        }
        let growing = FIRST_BACKOFF.saturating_mul(2_u32.saturating_pow(self.refusals - 1));
        growing.min(settings.replica_fetch_backoff)
    }

    /// Forgets the session, so that the next request contains all partitions.
    fn forget_session(&mut self) {
        self.changed.extend(std::mem::take(&mut self.in_session).keys());
        self.session_id = 0;
        self.session_epoch = 0;
    }
}

/// Maximum number of partitions that a request adds to the fetch session or changes in it. Both brokers need some
/// milliseconds for them, during which they answer no other requests.
const MAX_CHANGES: usize = 500;

/// Builds the next request of the fetch session, which contains only changes, and updates the local copy of the
/// session.
fn changes(fetcher: &mut Fetcher, partitions: &PartitionMap<Box<Partition>>, max_bytes: i32) -> FetchRequest {
    let mut topics: Vec<FetchTopic> = Vec::new();
    let mut forgotten: Vec<ForgottenTopic> = Vec::new();
    // Without a session, each request must contain all partitions.
    let mut changes_left = if fetcher.is_session_refused { usize::MAX } else { MAX_CHANGES };
    while changes_left > 0 {
        let Some(key) = fetcher.changed.pop_first() else { break };
        let topic = TopicRef::Id(key.topic);
        let is_fetched = fetcher.partitions.get(&key) == Some(&State::Fetching);
        let partition = if is_fetched { partitions.get(&key) } else { None };
        let Some(partition) = partition else {
            // The partition is not fetched at present, so the leader must remove it from the session.
            if fetcher.in_session.remove(&key).is_some() {
                changes_left -= 1;
                match forgotten.last_mut().filter(|last| last.topic == topic) {
                    Some(last) => last.partitions.push(key.partition),
                    None => forgotten.push(ForgottenTopic { topic, partitions: vec![key.partition] }),
                }
            }
            continue;
        };

        let wanted = position(partition, max_bytes);
        let previous = fetcher.in_session.insert(key, wanted);
        if previous != Some(wanted) {
            changes_left -= 1;
            let wanted = wanted.to_request(key.partition);
            match topics.last_mut().filter(|last| last.topic == topic) {
                Some(last) => last.partitions.push(wanted),
                None => topics.push(FetchTopic { topic, partitions: vec![wanted] }),
            }
        }
    }

    FetchRequest {
        isolation_level: IsolationLevel::ReadUncommitted,
        session_id: fetcher.session_id,
        session_epoch: fetcher.session_epoch,
        topics,
        forgotten,
        rack: StrBytes::new(),
        ..FetchRequest::default()
    }
}

/// Appends the records of a leader's answer, and adopts its log start offset and high watermark.
fn append_from_leader(
    partition: &mut Partition,
    answer: &FetchPartitionResponse,
    now: Now,
) -> Result<(), AppendError> {
    if let Some(records) = &answer.records
        && !records.is_empty()
    {
        partition.log.append_as_follower(records, partition.assignment.leader_epoch, now)?;
    }
    if let Some(start) = answer.log_start_offset
        && start > partition.log.start_offset()
    {
        partition.log.advance_start(start)?;
        partition.lift_high_watermark_to_start();
    }
    if let Some(high_watermark) = answer.high_watermark {
        partition.follow_high_watermark(high_watermark);
    }
    Ok(())
}

/// Returns the position from which to fetch a partition.
fn position(partition: &Partition, max_bytes: i32) -> FetchPosition {
    FetchPosition {
        current_leader_epoch: Some(partition.assignment.leader_epoch),
        fetch_offset: partition.log.end_offset(),
        last_fetched_epoch: partition.log.epochs().latest(),
        log_start_offset: Some(partition.durable_start()),
        max_bytes,
    }
}

/// Maximum time until a throttled partition notices that its throttle was raised or removed.
const THROTTLE_CHECK: Duration = Duration::from_millis(500);

/// First pause of a partition after an error, in the profile `fast`. It doubles up to `replica.fetch.backoff.ms`.
const FIRST_BACKOFF: Duration = Duration::from_millis(1);

/// Time in addition to the maximum wait time within which a leader must answer.
const FETCH_GRACE: Duration = Duration::from_secs(2);

impl ReplicaDriver<'_> {
    /// Sends a fetch to each leader that has no pending one. Returns `true` if any was sent.
    pub(crate) fn run_fetchers(&mut self, epoch: Option<BrokerEpoch>) -> bool {
        self.interrupt_fetches();
        let now = self.env.now.mono;
        let ready: Vec<NodeId> = self
            .replicas
            .fetchers
            .by_leader
            .iter()
            .filter(|(_, f)| !f.in_flight && f.retry_at.is_none_or(|at| at <= now))
            .filter(|(_, f)| !f.partitions.is_empty())
            .map(|(id, _)| *id)
            .collect();
        let mut sent = false;
        for leader in ready {
            self.check_throttled(leader);
            sent |= self.send_fetch(leader, epoch);
        }
        sent
    }

    /// Asks leaders to answer the waiting fetches that are outdated (profile `fast`). Otherwise, the first write
    /// to a new topic or after a failover would take up to `replica.fetch.wait.max.ms`, as in Kafka.
    fn interrupt_fetches(&mut self) {
        for (leader, fetcher) in &mut self.replicas.fetchers.by_leader {
            if std::mem::take(&mut fetcher.is_request_outdated)
                && fetcher.in_flight
                && self.env.settings.hints
                && let Some(endpoint) = self.quorum.image().broker(*leader).and_then(node_endpoint)
            {
                let timeout = self.env.settings.replica_fetch_wait + FETCH_GRACE;
                let call = Call { tag: CallTag::InterruptFetch, body: CallBody::api_versions(), timeout };
                self.env.call(Purpose::Replica(*leader), (&endpoint.host, endpoint.port), call);
            }
        }
    }

    /// Continues the partitions of a leader that the replication throttle no longer delays.
    fn check_throttled(&mut self, leader: NodeId) {
        let view = &self.quorum.view(self.env);
        let replicas = &mut *self.replicas;
        let Some(fetcher) = replicas.fetchers.by_leader.get_mut(&leader) else { return };
        if fetcher.throttle_check_at.take_if(|at| *at <= view.now.mono).is_none() {
            return;
        }

        replicas.follower_throttle.refresh(view);
        for key in std::mem::take(&mut fetcher.throttled) {
            let Some(partition) = replicas.partitions.get(&key) else { continue };
            let delay = replicas.follower_throttle.delay(view, partition, view.config.node_id);
            fetcher.throttle(key, delay, view.now.mono);
        }
    }

    /// Records the bytes that a leader has sent for a partition, and pauses it if they exceed the replication throttle.
    fn charge_throttle(&mut self, leader: NodeId, key: PartitionKey, bytes: usize) {
        let view = &self.quorum.view(self.env);
        let replicas = &mut *self.replicas;
        let throttle = &mut replicas.follower_throttle;
        let follower = view.config.node_id;

        if throttle.has_rate()
            && let Some(partition) = replicas.partitions.get(&key)
            && let Some(fetcher) = replicas.fetchers.by_leader.get_mut(&leader)
        {
            throttle.record(view, partition, follower, bytes);
            fetcher.throttle(key, throttle.delay(view, partition, follower), view.now.mono);
        }
    }

    /// Sends the next fetch to a leader. Returns false if its address is unknown or there is nothing to fetch.
    fn send_fetch(&mut self, leader: NodeId, epoch: Option<BrokerEpoch>) -> bool {
        let address =
            self.quorum.image().broker(leader).and_then(node_endpoint).map(|e| (e.host.clone(), e.port));
        let now = self.env.now;
        let replicas = &mut *self.replicas;
        let Some(fetcher) = replicas.fetchers.by_leader.get_mut(&leader) else { return false };
        let Some((host, port)) = address else {
            fetcher.retry_at = Some(now.mono + self.env.settings.replica_fetch_backoff);
            return false;
        };

        fetcher.resume(now.mono);
        let mut request = changes(fetcher, &replicas.partitions, self.env.settings.replica_fetch_bytes);
        if fetcher.in_session.is_empty() && request.forgotten.is_empty() {
            // The pause is over but there is nothing to fetch. Partitions that are backed off have their own deadlines.
            fetcher.retry_at = None;
            return false;
        }

        request.replica = Some(FetchReplica { id: self.env.config.node_id, epoch });
        // If there are more changes, the leader answers immediately, and the next request contains them.
        let mut wait =
            if fetcher.changed.is_empty() { self.env.settings.replica_fetch_wait } else { Duration::ZERO };
        // In the profile `fast`, the fetch ends in time for the first paused partition to resume.
        if self.env.settings.hints
            && let Some((resume_at, _)) = fetcher.paused.first()
        {
            let until_resume = *resume_at - now.mono;
            wait = wait.min(until_resume + Duration::from_millis(1));
        }
        request.max_wait_ms = i32::try_from(wait.as_millis()).unwrap_or(i32::MAX);
        request.min_bytes = 1;
        request.max_bytes = self.env.settings.replica_fetch_response_bytes;

        replicas.fetchers.next_generation += 1;
        fetcher.generation = replicas.fetchers.next_generation;
        fetcher.in_flight = true;
        fetcher.retry_at = None;

        let tag = CallTag::ReplicaFetch { leader, generation: fetcher.generation };
        let timeout = self.env.settings.replica_fetch_wait + FETCH_GRACE;
        let call = Call { tag, body: CallBody::Fetch(Box::new(request)), timeout };
        let purpose = Purpose::Replica(leader);
        self.env.call(purpose, (&host, port), call);
        true
    }

    /// Handles the response of a leader, or the failure of the request: updates the fetch session and appends the
    /// records. A response with an earlier `generation` belongs to an abandoned request and is ignored.
    pub(crate) fn replica_fetched(
        &mut self,
        leader: NodeId,
        generation: u64,
        result: Result<CallReply, CallFailure>,
    ) {
        let retry_at = self.env.now.mono + self.env.settings.replica_fetch_backoff;
        let Some(fetcher) = self.replicas.fetchers.by_leader.get_mut(&leader) else {
            return;
        };
        if fetcher.generation != generation {
            return;
        }
        fetcher.in_flight = false;

        let response = match result {
            Ok(CallReply::Fetch(response)) => *response,
            _ => {
                fetcher.forget_session();
                fetcher.retry_at = Some(retry_at);
                return;
            }
        };
        if !response.error.is_ok() {
            fetcher.forget_session();
            // A lost session is replaced at once. Other errors are retried after a pause.
            let is_session_lost = response.error == ErrorCode::FETCH_SESSION_ID_NOT_FOUND
                || response.error == ErrorCode::INVALID_FETCH_SESSION_EPOCH;
            if !is_session_lost {
                fetcher.retry_at = Some(retry_at);
            }
            return;
        }

        fetcher.continue_session(response.session_id);
        let is_sessionless = fetcher.is_session_refused;

        let mut answers = response.topics.iter().flat_map(|topic| &topic.partitions);
        if answers.any(|answer| !answer.error.is_ok()) {
            fetcher.refusals = fetcher.refusals.saturating_add(1);
        }
        self.copy(leader, response);

        // Without a session, the next request must repeat all partitions. `copy` still needed their entries in
        // `in_session`, so these are removed only now.
        if is_sessionless && let Some(fetcher) = self.replicas.fetchers.by_leader.get_mut(&leader) {
            fetcher.changed.extend(std::mem::take(&mut fetcher.in_session).keys());
        }
    }

    fn copy(&mut self, leader: NodeId, response: FetchResponse) {
        self.replicas.follower_throttle.refresh(&self.quorum.view(self.env));
        for topic in response.topics {
            let TopicRef::Id(id) = topic.topic else { continue };
            for answer in topic.partitions {
                let key = PartitionKey { topic: id, partition: answer.index };
                let bytes = answer.records.as_ref().map_or(0, Bytes::len);
                self.copy_partition(leader, key, answer);
                self.charge_throttle(leader, key, bytes);
            }
        }
    }

    /// Applies the leader's answer for one partition to its log. After an error, the partition is paused, or marked as
    /// fenced if its leader epoch is outdated.
    fn copy_partition(&mut self, leader: NodeId, key: PartitionKey, answer: FetchPartitionResponse) {
        let replicas = &mut *self.replicas;
        let awaits_directory = replicas.awaits_directory(key);
        let Some(fetcher) = replicas.fetchers.by_leader.get_mut(&leader) else { return };
        let Some(asked) = fetcher.in_session.get(&key).copied() else { return };
        if !fetcher.partitions.contains_key(&key) {
            return;
        }
        let Some(partition) = replicas.partitions.get(&key) else { return };

        let is_outdated = asked.current_leader_epoch != Some(partition.assignment.leader_epoch)
            || asked.fetch_offset != partition.log.end_offset()
            || partition.is_leader();
        if is_outdated {
            // The partition has changed since the request, so the next one asks for it again.
            fetcher.changed.insert(key);
            return;
        }

        let is_write = answer.error == ErrorCode::OFFSET_OUT_OF_RANGE
            || answer.records.as_ref().is_some_and(|records| !records.is_empty());
        if is_write && awaits_directory {
            return fetcher.pause(key, self.env.now.mono + DIRECTORY_RETRY);
        }

        let is_copied = answer.error == ErrorCode::NONE && self.copy_records(key, &answer);
        if is_copied {
            return;
        }
        if answer.error == ErrorCode::OFFSET_OUT_OF_RANGE {
            self.out_of_range(key, &answer);
        }

        let Some(fetcher) = self.replicas.fetchers.by_leader.get_mut(&leader) else { return };
        if answer.error == ErrorCode::FENCED_LEADER_EPOCH {
            fetcher.partitions.insert(key, State::Fenced);
            fetcher.changed.insert(key);
        } else {
            let backoff = fetcher.backoff(&self.env.settings);
            fetcher.pause(key, self.env.now.mono + backoff);
        }
    }

    /// Appends records from the leader and adopts its log start offset and high watermark, or truncates the log where it
    /// diverges. Returns `false` only if the batches are invalid. A storage error is handled here.
    fn copy_records(&mut self, key: PartitionKey, answer: &FetchPartitionResponse) -> bool {
        let Some(partition) = self.replicas.touch(key) else { return true };
        let recovery_point = partition.log.recovery_point();

        // The checkpoint must be written even after a failure, so the result is handled afterwards.
        let result = match answer.diverging_epoch {
            Some(diverging) => {
                let to = partition.divergence_point(diverging.epoch, diverging.end_offset);
                #[cfg(feature = "mutants")]
                let to = if self.env.config.mutants.truncate_to_high_watermark {
                    partition.high_watermark()
                } else {
                    to
                };
                partition.truncate(to).map_err(AppendError::Storage)
            }
            None => append_from_leader(partition, answer, self.env.now),
        };
        let result = result.map_err(|error| (format!("{}-{}", partition.topic, key.partition), error));
        let was_truncated = partition.log.recovery_point() < recovery_point;
        if was_truncated {
            self.checkpoint_truncation();
        }

        match result {
            Ok(()) => true,
            Err((label, AppendError::Storage(error))) => {
                self.storage_failed(&error, &format!("write the log of {label}"));
                true
            }
            // Corrupt or unexpected batches are fetched again after a pause.
            Err((label, error)) => {
                self.env.log(
                    crate::output::Level::Warn,
                    format!("fetched batch of {label} was not appended: {error}"),
                );
                false
            }
        }
    }

    /// Handles an out-of-range error: the leader lost the end of its log, or has deleted the records that come next.
    fn out_of_range(&mut self, key: PartitionKey, answer: &FetchPartitionResponse) {
        let Some(partition) = self.replicas.touch(key) else { return };
        let label = format!("{}-{}", partition.topic, key.partition);
        let end = partition.log.end_offset();
        let leaders_start = answer.log_start_offset.unwrap_or(Offset::ZERO);
        let result = if leaders_start > end {
            partition.restart_at(leaders_start)
        } else {
            match answer.high_watermark {
                // Records that the leader has lost are lost for all replicas, so the log is truncated even below its
                // start.
                Some(leaders) if leaders < end => partition.truncate(leaders),
                _ => Ok(()),
            }
        };
        if let Err(error) = result {
            return self.storage_failed(&error, &format!("write the log of {label}"));
        }
        self.checkpoint_truncation();
    }
}
