//! Member of a share group (KIP-932, Kafka 4.1). It acquires records, acknowledges them, and releases those that it did
//! not process.
//!
//! ```text
//! join (heartbeat, epoch 0) ──> partitions ──> fetch from each leader ──> records ──acknowledge──> fetch ...
//!                                                                                             └──> close
//! ```
//! The coordinator assigns partitions and may assign one to several members. The leader of a partition locks acquired
//! records for one member for a while (`group.share.record.lock.duration.ms`). Acknowledgements are sent with the next
//! fetch to this leader, or when the member leaves. The start position of a new group is a config of the group
//! (`share.auto.offset.reset`), not of a member.

mod session;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use kafka_protocol::messages::{GroupId, ShareGroupHeartbeatRequest, TopicName};
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset, PartitionId, TopicId, Uuid, uuid_text};
use kr_wire::message::StrBytes;
use kr_wire::messages::ShareGroupHeartbeatResponse;
use kr_wire::messages::share_group_heartbeat_response::Assignment;
use tokio::time::Instant;

use crate::Client;
use crate::admin::TopicPartition;
use crate::consume::{StoredBatch, decode_ranges};
use crate::error::Error;
use crate::metadata_request::Topics;
use crate::retry::{self, RetryDecision};
use crate::routing::Route;
use crate::task_set::TaskSet;

use session::{RequestResult, Session, SharePartitionResult};

/// Member epoch of a heartbeat that joins the group.
const JOIN_EPOCH: i32 = 0;
/// Member epoch of a heartbeat that leaves the group.
const LEAVE_EPOCH: i32 = -1;
/// Interval between heartbeats until partitions are assigned, because the coordinator first creates the state of a new
/// group.
const MIN_HEARTBEAT_INTERVAL: Duration = Duration::from_millis(250);
/// Longest interval between heartbeats, whatever the coordinator asks for.
const MAX_HEARTBEAT_INTERVAL: Duration = Duration::from_secs(15);
/// Time for reading records between a failed heartbeat and the next one.
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(3);

/// Longest wait of a fetch while the leaders are asked in turn.
const WAIT_IN_TURN: Duration = Duration::from_millis(50);

/// Options of a share group member.
#[derive(Clone, Debug)]
pub struct ShareOptions {
    /// `group.id`.
    pub group: String,
    /// Topics to read.
    pub topics: Vec<Arc<str>>,
    /// True if the member keeps trying while its coordinator or a leader is unavailable, once it has partitions.
    pub follows: bool,
    /// `client.rack`; by default, that of the client.
    pub rack: Option<String>,
    /// `fetch.max.wait.ms`.
    pub max_wait: Duration,
    /// `fetch.max.bytes` per leader.
    pub max_bytes: i32,
    /// `max.poll.records`: approximate maximum number of records per fetch from one leader.
    pub max_records: i32,
    /// Maximum size of a decompressed batch in bytes.
    pub batch_max_bytes: usize,
}

impl ShareOptions {
    /// Returns options with Kafka's defaults.
    pub fn new(group: impl Into<String>, topics: Vec<Arc<str>>) -> Self {
        Self {
            group: group.into(),
            topics,
            follows: false,
            rack: None,
            max_wait: Duration::from_millis(500),
            max_bytes: 4 * 1024 * 1024,
            max_records: 500,
            batch_max_bytes: 256 * 1024 * 1024,
        }
    }
}

/// Acknowledgement of a record, with the numbers of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AcknowledgeType {
    /// The record was processed.
    Accept = 1,
    /// The record can be delivered again, to any member.
    Release = 2,
    /// The record cannot be processed and must not be delivered again.
    Reject = 3,
}

/// Range of offsets acquired by this member, with their delivery count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AcquiredRecords {
    /// First offset, inclusive.
    pub first: Offset,
    /// Last offset, inclusive.
    pub last: Offset,
    /// Number of deliveries, starting at 1.
    pub delivery: i16,
}

/// Acquired records of one partition.
#[derive(Clone, Debug)]
pub struct ShareChunk {
    /// Partition that the records were acquired from.
    pub topic_partition: TopicPartition,
    /// Batches with the records. A batch occurs once for each acquired range that it overlaps.
    pub batches: Vec<StoredBatch>,
    /// Acquired records, in ascending order.
    pub acquired: Vec<AcquiredRecords>,
    /// Leader that delivered the records and expects the acknowledgements.
    leader: NodeId,
}

/// Event of a share group member.
#[derive(Debug)]
pub enum ShareEvent {
    /// Partitions were assigned. They replace the previous assignment.
    Assigned(Vec<TopicPartition>),
    /// Acquired records.
    Records(ShareChunk),
    /// The broker rejected an acknowledgement. The records will be delivered again, to this or another member.
    Lost(Error),
    /// The coordinator or a leader has been unavailable for the timeout of a call. The member keeps trying.
    Delayed(Error),
    /// All leaders have responded without records since this time.
    Quiet(Duration),
}

/// Member of a share group. Belongs to one task.
#[derive(Debug)]
pub struct ShareConsumer {
    client: Client,
    options: ShareOptions,
    member_id: StrBytes,
    epoch: i32,
    heartbeat_at: Instant,
    joined_at: Instant,
    assigned: BTreeSet<TopicPartition>,
    /// True if the member has had partitions at some time.
    was_assigned: bool,
    sessions: BTreeMap<NodeId, Session>,
    flights: TaskSet<RequestResult>,
    ready: VecDeque<ShareEvent>,
    refresh_at: Option<Instant>,
    /// Start of the time without records. Set only after every leader has responded.
    quiet_since: Option<Instant>,
    /// True if no more than `max_records` may be acquired from all leaders together.
    is_limited: bool,
}

impl ShareConsumer {
    /// Creates a member. It joins the group in the first call of [`ShareConsumer::next`].
    pub fn new(client: &Client, options: ShareOptions) -> Self {
        let now = Instant::now();
        Self {
            client: client.clone(),
            options,
            member_id: StrBytes::from_string(uuid_text(Uuid::new_v4())),
            epoch: JOIN_EPOCH,
            heartbeat_at: now,
            joined_at: now,
            assigned: BTreeSet::new(),
            was_assigned: false,
            sessions: BTreeMap::new(),
            flights: TaskSet::new(),
            ready: VecDeque::new(),
            refresh_at: None,
            quiet_since: None,
            is_limited: false,
        }
    }

    /// Limits the records that the next fetch acquires. Leaders are then asked in turn, because every surplus record would
    /// lose one of its delivery attempts. Before Kafka 4.2, a leader still hands out whole batches.
    pub fn acquire_at_most(&mut self, count: u64) {
        self.is_limited = true;
        self.options.max_records = self.options.max_records.min(count.try_into().unwrap_or(i32::MAX)).max(1);
        self.options.max_wait = self.options.max_wait.min(WAIT_IN_TURN);
    }

    /// Returns the next event, and sends heartbeats and fetches while it waits. Fails if the member gets no partitions
    /// within the timeout of a call.
    pub async fn next(&mut self) -> Result<ShareEvent, Error> {
        loop {
            if Instant::now() >= self.heartbeat_at {
                match self.heartbeat().await {
                    Ok(Some(partitions)) => return Ok(ShareEvent::Assigned(partitions)),
                    Ok(None) => {}
                    Err(error) if self.keeps_trying_after(&error) => {
                        self.heartbeat_at = Instant::now() + PAUSE_AFTER_FAILURE;
                        // The time limit for getting partitions starts again.
                        self.joined_at = Instant::now();
                        return Ok(ShareEvent::Delayed(error));
                    }
                    Err(error) => return Err(error),
                }
            }
            if let Some(event) = self.ready.pop_front() {
                return Ok(event);
            }

            let wake_at = self.send_fetches();
            tokio::select! {
                Some(joined) = self.flights.join_next() => {
                    if let Ok(completed) = joined {
                        self.handle_result(completed)?;
                    }
                    if self.ready.is_empty() && let Some(since) = self.quiet_since {
                        return Ok(ShareEvent::Quiet(since.elapsed()));
                    }
                }
                () = tokio::time::sleep_until(wake_at) => {
                    self.refresh().await?;
                    // Without a leader, no response can report that there are no records.
                    let are_all_offline =
                        !self.assigned.is_empty() && self.offline().count() == self.assigned.len();
                    if are_all_offline {
                        let since = *self.quiet_since.get_or_insert_with(Instant::now);
                        return Ok(ShareEvent::Quiet(since.elapsed()));
                    }
                }
            }
        }
    }

    /// Returns true if the member keeps trying after this error of a heartbeat.
    fn keeps_trying_after(&self, error: &Error) -> bool {
        self.options.follows && self.was_assigned && retry::is_temporary(error)
    }

    /// Returns the assigned partitions without a leader, which deliver no records.
    pub fn offline(&self) -> impl Iterator<Item = &TopicPartition> {
        let has_leader = |topic_partition: &TopicPartition| {
            self.client.view().leader(&topic_partition.topic, topic_partition.partition).is_some()
        };
        self.assigned.iter().filter(move |topic_partition| !has_leader(topic_partition))
    }

    /// Acknowledges the records of a chunk up to an offset. The acknowledgement is sent with the next fetch or by
    /// [`ShareConsumer::close`]. Records that are never acknowledged are delivered to another member.
    pub fn acknowledge(&mut self, chunk: &ShareChunk, up_to: Offset, what: AcknowledgeType) {
        let Some(session) = self.sessions.get_mut(&chunk.leader) else { return };
        for range in chunk.acquired.iter().filter(|range| range.first <= up_to) {
            session.acknowledge(&chunk.topic_partition, range.first, range.last.min(up_to), what);
        }
    }

    /// Returns the highest delivery count of the records that were acquired, but not yet returned by [`Self::next`].
    pub fn waiting_delivery(&self) -> Option<i16> {
        let chunks = self.ready.iter().filter_map(|event| match event {
            ShareEvent::Records(chunk) => Some(chunk),
            _ => None,
        });
        chunks.flat_map(|chunk| &chunk.acquired).map(|range| range.delivery).max()
    }

    /// Sends the remaining acknowledgements, releases all other records and leaves the group. Returns only the first
    /// error; after the others, the records are delivered again.
    pub async fn close(&mut self) -> Result<(), Error> {
        // A pending fetch may contain acknowledgements, and may acquire records that the end of the session releases.
        // Waiting for it takes no extra time, because the leader answers requests in order.
        let mut outcome = Ok(());
        while let Some(joined) = self.flights.join_next().await {
            outcome = outcome.and(joined.map_or(Ok(()), |completed| self.handle_result(completed)));
        }
        for event in std::mem::take(&mut self.ready) {
            match event {
                ShareEvent::Lost(error) => outcome = outcome.and(Err(error)),
                other => self.ready.push_back(other),
            }
        }
        for (leader, session) in std::mem::take(&mut self.sessions) {
            outcome = outcome.and(session.close(&self.client, leader, &self.options, &self.member_id).await);
        }
        if self.epoch != JOIN_EPOCH {
            outcome = outcome.and(self.send_heartbeat(LEAVE_EPOCH).await.map(|_| ()));
        }
        outcome
    }

    /// Sends a heartbeat with this member epoch. Error codes about the membership are returned to the caller.
    async fn send_heartbeat(&self, epoch: i32) -> Result<ShareGroupHeartbeatResponse, Error> {
        let group = &self.options.group;
        let verb = match epoch {
            JOIN_EPOCH => "join",
            LEAVE_EPOCH => "leave",
            _ => "stay in",
        };
        let what = format!("{verb} share group \"{group}\"");

        let text = |text: &str| StrBytes::from_string(text.to_owned());
        let rack = self.options.rack.as_ref().or(self.client.options().rack.as_ref());
        let rack = if epoch == JOIN_EPOCH { rack } else { None };
        let topics = self.options.topics.iter().map(|name| TopicName(text(name))).collect();
        // The coordinator repeats the assignment of a member that sends its subscription. Without it, a member would
        // keep outdated partitions after a lost response.
        let request = ShareGroupHeartbeatRequest::default()
            .with_group_id(GroupId(text(group)))
            .with_member_id(self.member_id.clone())
            .with_member_epoch(epoch)
            .with_rack_id(rack.map(|rack| text(rack)))
            .with_subscribed_topic_names((epoch != LEAVE_EPOCH).then_some(topics));

        let check = |response: &ShareGroupHeartbeatResponse| match ErrorCode(response.error_code) {
            ErrorCode::NONE => Ok(()),
            code if epoch != JOIN_EPOCH && is_fenced(code) => Ok(()),
            code => Err(Error::from_response(
                ApiKey::ShareGroupHeartbeat,
                &what,
                code,
                response.error_message.as_ref().map(|text| text.as_str()),
            )),
        };
        let answer =
            self.client.request(Route::Coordinator(group), &what, |_| request.clone(), check).await?;
        Ok(answer.response)
    }

    /// Joins the group or sends a heartbeat, and schedules the next one. Returns the partitions if the assignment has
    /// changed. A fenced member drops its state and joins again with the next heartbeat.
    async fn heartbeat(&mut self) -> Result<Option<Vec<TopicPartition>>, Error> {
        let answer = self.send_heartbeat(self.epoch).await?;
        let now = Instant::now();
        if is_fenced(ErrorCode(answer.error_code)) {
            self.forget_membership();
            self.heartbeat_at = now + self.client.options().retry_backoff;
            return Ok(None);
        }

        if self.epoch == JOIN_EPOCH {
            self.joined_at = now;
        }
        self.epoch = answer.member_epoch;
        let interval = Duration::from_millis(u64::try_from(answer.heartbeat_interval_ms).unwrap_or(0));
        let interval = interval.clamp(MIN_HEARTBEAT_INTERVAL, MAX_HEARTBEAT_INTERVAL);

        let previous = self.assigned.clone();
        if let Some(assignment) = &answer.assignment {
            self.assigned = self.partitions_of(assignment).await?;
        }
        if !self.assigned.is_empty() {
            self.was_assigned = true;
            self.heartbeat_at = now + interval;
        } else if self.joined_at.elapsed() < self.client.options().timeout {
            self.heartbeat_at = now + MIN_HEARTBEAT_INTERVAL;
        } else {
            return Err(self.no_assignment_error());
        }

        if previous == self.assigned {
            return Ok(None);
        }
        self.quiet_since = None;
        self.sessions.values_mut().for_each(Session::expect_more);
        Ok(Some(self.assigned.iter().cloned().collect()))
    }

    /// Drops the state of a fenced member, whose records are now available to others.
    fn forget_membership(&mut self) {
        self.epoch = JOIN_EPOCH;
        self.assigned.clear();
        self.sessions.clear();
        self.quiet_since = None;
        self.flights = TaskSet::new();
        self.ready.clear();
    }

    /// Returns the error of a member that has got no partitions within the timeout of a call.
    fn no_assignment_error(&self) -> Error {
        let what = format!("get partitions of share group \"{}\"", self.options.group);
        let reason = "its coordinator assigned none".to_owned();
        let source = Box::new(Error::Records { what: what.clone(), reason });
        Error::TimedOut { what, after: self.client.options().timeout, source, is_unsent: false }
    }

    /// Converts an assignment, which identifies topics by id.
    async fn partitions_of(&self, assignment: &Assignment) -> Result<BTreeSet<TopicPartition>, Error> {
        let is_known = |topics: &BTreeMap<TopicId, Arc<str>>| {
            assignment.topic_partitions.iter().all(|part| topics.contains_key(&TopicId(part.topic_id)))
        };
        let mut topics = self.topic_ids();
        if !is_known(&topics) {
            let names: Vec<&str> = self.options.topics.iter().map(|name| &**name).collect();
            self.client.refresh(Topics::Named(&names), self.client.options().request_timeout).await?;
            topics = self.topic_ids();
        }
        let mut partitions = BTreeSet::new();
        for part in &assignment.topic_partitions {
            // A topic that was deleted in the meantime will be missing in the next assignment.
            let Some(name) = topics.get(&TopicId(part.topic_id)) else { continue };
            let partition = |index: &i32| TopicPartition::new(Arc::clone(name), PartitionId(*index));
            partitions.extend(part.partitions.iter().map(partition));
        }
        Ok(partitions)
    }

    fn topic_ids(&self) -> BTreeMap<TopicId, Arc<str>> {
        let view = self.client.view();
        let id = |name: &Arc<str>| Some((view.topic(name)?.id?, Arc::clone(name)));
        self.options.topics.iter().filter_map(id).collect_map()
    }

    /// Sends a fetch to each leader without a pending one. Returns the time of the next attempt.
    fn send_fetches(&mut self) -> Instant {
        let now = Instant::now();
        let mut by_leader: BTreeMap<NodeId, BTreeSet<TopicPartition>> = BTreeMap::new();
        for topic_partition in &self.assigned {
            match self.client.view().leader(&topic_partition.topic, topic_partition.partition) {
                Some((leader, _)) => {
                    by_leader.entry(leader).or_default().insert(topic_partition.clone());
                }
                None => {
                    self.refresh_at.get_or_insert(now + self.client.options().retry_backoff);
                }
            }
        }
        for leader in by_leader.keys() {
            self.sessions.entry(*leader).or_default();
        }

        let ids: BTreeMap<Arc<str>, TopicId> =
            self.topic_ids().into_iter().map(|(id, name)| (name, id)).collect_map();
        let mut wake_at = self.heartbeat_at;
        // A session without wanted partitions may still have to acknowledge records or forget partitions.
        let mut is_fetching = self.sessions.values().any(Session::is_fetching);
        let mut sessions = Vec::from_iter(&mut self.sessions);
        sessions.sort_by_key(|(_, session)| session.asked_at());
        for (leader, session) in sessions {
            if self.is_limited && is_fetching {
                break;
            }
            let wanted = by_leader.remove(leader).unwrap_or_default();
            if let Some(at) = session.backoff_until(now) {
                wake_at = wake_at.min(at);
            } else if let Some(mut request) = session.begin(&wanted, &ids, &self.options, &self.member_id) {
                is_fetching = true;
                if self.is_limited {
                    request.split_batches();
                }
                self.flights.spawn(session::fetch(
                    self.client.clone(),
                    *leader,
                    request,
                    self.options.max_wait,
                ));
            }
        }
        self.refresh_at.map_or(wake_at, |at| wake_at.min(at))
    }

    /// Updates the leaders of the partitions if they may have changed.
    async fn refresh(&mut self) -> Result<(), Error> {
        if self.refresh_at.is_none_or(|at| at > Instant::now()) {
            return Ok(());
        }
        self.refresh_at = None;
        let names: Vec<&str> = self.options.topics.iter().map(|name| &**name).collect();
        let wait = self.client.options().request_timeout;
        if let Err(error) = self.client.refresh(Topics::Named(&names), wait).await {
            tracing::debug!(%error, "the metadata did not change");
        }
        Ok(())
    }

    /// Processes the response to a fetch: queues its events, learns new leaders, and notes whether all sessions are quiet.
    /// Fails after a permanent error, or after lasting temporary ones unless the member follows the topics.
    fn handle_result(&mut self, completed: RequestResult) -> Result<(), Error> {
        let RequestResult { leader, outcome } = completed;
        let Some(session) = self.sessions.get_mut(&leader) else { return Ok(()) };
        let answer = match outcome {
            Ok(answer) => answer,
            Err(error) => return self.handle_failed_fetch(leader, error),
        };

        for broker in answer.endpoints {
            self.client.view().learn_broker(broker);
        }
        let has_records = answer.partitions.iter().any(|partition| !partition.acquired.is_empty());
        session.succeed(has_records, self.client.options());

        for partition in answer.partitions {
            self.handle_partition(leader, partition)?;
        }

        let is_quiet = self.sessions.values().all(Session::is_quiet);
        self.quiet_since = is_quiet.then(|| self.quiet_since.unwrap_or_else(Instant::now));
        Ok(())
    }

    /// Starts a new session with a leader after a failed fetch. Fails after a permanent error, or after lasting temporary
    /// ones unless the member follows the topics.
    fn handle_failed_fetch(&mut self, leader: NodeId, error: Error) -> Result<(), Error> {
        let Some(session) = self.sessions.get_mut(&leader) else { return Ok(()) };
        let is_permanent = retry::after(&error, 0) == RetryDecision::GiveUp;
        let has_timed_out = session.has_failed_for(self.client.options());
        if is_permanent || (has_timed_out && !self.options.follows) {
            return Err(error);
        }

        tracing::debug!(%leader, %error, "retry the fetch later");
        if has_timed_out {
            // The timeout starts again, so that the delay is reported once per timeout.
            *session = Session::default();
            self.ready.push_back(ShareEvent::Delayed(error));
        }
        session.fail(self.client.options());
        self.refresh_at = Some(Instant::now());
        Ok(())
    }

    /// Queues the events for one partition of a response, and learns its new leader. Fails after a permanent error.
    fn handle_partition(&mut self, leader: NodeId, partition: SharePartitionResult) -> Result<(), Error> {
        let topic_partition = partition.topic_partition;
        if let Some((new_leader, epoch)) = partition.current_leader {
            self.client.view().learn_leader(
                &topic_partition.topic,
                topic_partition.partition,
                new_leader,
                epoch,
            );
        }
        if let Some(error) = partition.lost {
            self.ready.push_back(ShareEvent::Lost(error));
        }

        if let Some(error) = partition.error {
            if retry::after(&error, 0) == RetryDecision::GiveUp {
                return Err(error);
            }
            if let Some(session) = self.sessions.get_mut(&leader) {
                session.forget(&topic_partition);
            }
            self.refresh_at = Some(Instant::now() + self.client.options().retry_backoff);
        } else if !partition.acquired.is_empty() {
            let ranges: Vec<_> = partition.acquired.iter().map(|range| (range.first, range.last)).collect();
            let limit = self.options.batch_max_bytes;
            let batches = decode_ranges(&topic_partition, &partition.records, &ranges, limit)?;
            let chunk = ShareChunk { topic_partition, batches, acquired: partition.acquired, leader };
            self.ready.push_back(ShareEvent::Records(chunk));
        }
        Ok(())
    }
}

/// Returns true if the coordinator has removed this member from the group.
fn is_fenced(code: ErrorCode) -> bool {
    matches!(code, ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::FENCED_MEMBER_EPOCH)
}
