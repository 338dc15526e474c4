//! Share session between a member and one leader (KIP-932): its partitions, its epoch, and the acknowledgements that
//! have not been sent.
//!
//! A session starts with epoch 0, which each request increments. It ends with epoch -1, which releases all records that
//! are not acknowledged. After an error, a new session starts and the records are delivered again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset, PartitionId, TopicId};
use kr_wire::message::StrBytes;
use kr_wire::messages::share_acknowledge_request::{
    AcknowledgePartition, AcknowledgeTopic, AcknowledgementBatch as FinalBatch,
};
use kr_wire::messages::share_fetch_request::{
    AcknowledgementBatch, FetchPartition, FetchTopic, ForgottenTopic,
};
use kr_wire::messages::share_fetch_response::{NodeEndpoint, PartitionData};
use kr_wire::messages::{GroupId, ShareAcknowledgeRequest, ShareFetchRequest, ShareFetchResponse};
use tokio::time::Instant;

use super::{AcknowledgeType, AcquiredRecords, ShareOptions};
use crate::admin::TopicPartition;
use crate::cluster_view::Broker;
use crate::error::Error;
use crate::options::{Address, Options};
use crate::pool::ConnectionUse;
use crate::routing::Route;
use crate::{Client, retry};

/// Epoch of the request that ends a session.
const FINAL_EPOCH: i32 = -1;
/// `share_acquire_mode` for a strict limit of records.
const RECORD_LIMIT: i8 = 1;

/// Range of offsets with its acknowledgement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct AcknowledgedRange {
    first: Offset,
    last: Offset,
    what: AcknowledgeType,
}

/// State of the share session with one leader.
#[derive(Debug, Default)]
pub(super) struct Session {
    /// 0 until the leader has responded.
    epoch: i32,
    /// Partitions that are part of the session on the leader.
    partitions: BTreeMap<TopicPartition, TopicId>,
    unsent_acknowledgements: BTreeMap<TopicPartition, Vec<AcknowledgedRange>>,
    is_fetching: bool,
    is_quiet: bool,
    asked_at: Option<Instant>,
    retry_at: Option<Instant>,
    failing_since: Option<Instant>,
    attempt: u32,
}

/// Changes of a session since its last fetch. A request contains only these.
#[derive(Default)]
struct SessionChanges {
    /// Partitions that enter the session or have acknowledgements.
    listed: BTreeMap<TopicId, Vec<FetchPartition>>,
    /// Partitions that leave the session.
    removed: BTreeMap<TopicId, Vec<i32>>,
    /// Names of all topics that the response may contain.
    names: BTreeMap<TopicId, Arc<str>>,
}

/// Fetch request with the names of its topics.
#[derive(Debug)]
pub(super) struct SentFetch {
    request: ShareFetchRequest,
    names: BTreeMap<TopicId, Arc<str>>,
}

impl SentFetch {
    /// Asks for exactly `max_records`, even if that splits a batch (KIP-1206).
    pub fn split_batches(&mut self) {
        self.request.share_acquire_mode = RECORD_LIMIT;
    }
}

/// Result of a request to a leader.
#[derive(Debug)]
pub(super) struct RequestResult {
    pub leader: NodeId,
    pub outcome: Result<ShareFetchResult, Error>,
}

/// Decoded response to a fetch.
#[derive(Debug)]
pub(super) struct ShareFetchResult {
    pub partitions: Vec<SharePartitionResult>,
    pub endpoints: Vec<Broker>,
}

/// Response of a leader for one partition.
#[derive(Debug)]
pub(super) struct SharePartitionResult {
    pub topic_partition: TopicPartition,
    /// Error of the fetch, if any.
    pub error: Option<Error>,
    /// Error of the acknowledgements, if any.
    pub lost: Option<Error>,
    pub current_leader: Option<(NodeId, LeaderEpoch)>,
    pub records: Bytes,
    pub acquired: Vec<AcquiredRecords>,
}

impl Session {
    /// Stores the acknowledgement of a range of offsets.
    pub fn acknowledge(
        &mut self,
        partition: &TopicPartition,
        first: Offset,
        last: Offset,
        what: AcknowledgeType,
    ) {
        self.unsent_acknowledgements.entry(partition.clone()).or_default().push(AcknowledgedRange {
            first,
            last,
            what,
        });
    }

    /// Returns the end of the pause before the next fetch, or `None` if there is no pause.
    pub fn backoff_until(&self, now: Instant) -> Option<Instant> {
        self.retry_at.filter(|at| *at > now)
    }

    /// Returns true while a fetch is pending.
    pub fn is_fetching(&self) -> bool {
        self.is_fetching
    }

    /// Returns the time of the last fetch.
    pub fn asked_at(&self) -> Option<Instant> {
        self.asked_at
    }

    /// Returns true if the last response contained no records.
    pub fn is_quiet(&self) -> bool {
        self.is_quiet
    }

    /// Expects that there may be records although the last response contained none.
    pub fn expect_more(&mut self) {
        self.is_quiet = false;
    }

    /// Removes a partition that the leader no longer leads. It is added again if the leader returns.
    pub fn forget(&mut self, partition: &TopicPartition) {
        self.partitions.remove(partition);
    }

    /// Returns true if the session has been failing for the timeout of a call.
    pub fn has_failed_for(&self, options: &Options) -> bool {
        self.failing_since.is_some_and(|since| since.elapsed() >= options.timeout)
    }

    /// Starts a new session after a pause, because the leader did not respond or has another session state.
    pub fn fail(&mut self, options: &Options) {
        let now = Instant::now();
        *self = Self {
            retry_at: Some(now + retry::pause(options, self.attempt, rand::random())),
            failing_since: Some(self.failing_since.unwrap_or(now)),
            attempt: self.attempt + 1,
            ..Self::default()
        };
    }

    /// Handles a successful response. A leader without records waits before it responds. If it did not wait, the next
    /// fetch is delayed.
    pub fn succeed(&mut self, has_records: bool, options: &Options) {
        self.epoch = self.epoch.checked_add(1).unwrap_or(1);
        self.is_fetching = false;
        self.is_quiet = !has_records;
        self.failing_since = None;
        self.attempt = 0;

        let asked_at = if has_records { None } else { self.asked_at };
        self.retry_at = asked_at.map(|asked_at| asked_at + options.retry_backoff);
    }

    /// Returns the next fetch with all stored acknowledgements, or `None` if there is nothing to send or a fetch is
    /// pending. Changes the partitions of the session to `wanted`, and marks the fetch as pending.
    pub fn begin(
        &mut self,
        wanted: &BTreeSet<TopicPartition>,
        ids: &BTreeMap<Arc<str>, TopicId>,
        options: &ShareOptions,
        member_id: &StrBytes,
    ) -> Option<SentFetch> {
        let is_idle =
            wanted.is_empty() && self.partitions.is_empty() && self.unsent_acknowledgements.is_empty();
        if self.is_fetching || is_idle {
            return None;
        }
        if self.epoch == 0 {
            // A leader without a session accepts no acknowledgements.
            self.unsent_acknowledgements.clear();
        }

        let changes = self.take_changes(wanted, ids);
        self.is_fetching = true;
        self.asked_at = Some(Instant::now());

        let max_wait_ms = i32::try_from(options.max_wait.as_millis()).unwrap_or(i32::MAX);
        let topic = |(id, partitions): (TopicId, Vec<FetchPartition>)| {
            FetchTopic::default().with_topic_id(id.0).with_partitions(partitions)
        };
        let forgotten = |(id, partitions): (TopicId, Vec<i32>)| {
            ForgottenTopic::default().with_topic_id(id.0).with_partitions(partitions)
        };
        let request = ShareFetchRequest::default()
            .with_group_id(Some(GroupId(StrBytes::from_string(options.group.clone()))))
            .with_member_id(Some(member_id.clone()))
            .with_share_session_epoch(self.epoch)
            .with_max_wait_ms(max_wait_ms)
            .with_min_bytes(1)
            .with_max_bytes(options.max_bytes)
            .with_max_records(options.max_records)
            .with_batch_size(options.max_records)
            .with_topics(changes.listed.into_iter().map(topic).collect())
            .with_forgotten_topics_data(changes.removed.into_iter().map(forgotten).collect());
        Some(SentFetch { request, names: changes.names })
    }

    /// Changes the partitions of the session to `wanted`, and takes the stored acknowledgements.
    fn take_changes(
        &mut self,
        wanted: &BTreeSet<TopicPartition>,
        ids: &BTreeMap<Arc<str>, TopicId>,
    ) -> SessionChanges {
        let mut changes = SessionChanges::default();
        let mut acknowledgements = std::mem::take(&mut self.unsent_acknowledgements);
        for (topic_partition, id) in &self.partitions {
            changes.names.insert(*id, Arc::clone(&topic_partition.topic));
            if !wanted.contains(topic_partition) {
                changes.removed.entry(*id).or_default().push(topic_partition.partition.0);
            }
            if let Some(ranges) = acknowledgements.remove(topic_partition) {
                changes.listed.entry(*id).or_default().push(partition(topic_partition, &ranges));
            }
        }

        self.partitions.retain(|topic_partition, _| wanted.contains(topic_partition));
        for topic_partition in wanted {
            let Some(id) = ids.get(&topic_partition.topic) else { continue };
            let is_new = self.partitions.insert(topic_partition.clone(), *id).is_none();
            if is_new {
                changes.names.insert(*id, Arc::clone(&topic_partition.topic));
                changes.listed.entry(*id).or_default().push(partition(topic_partition, &[]));
            }
        }
        changes
    }

    /// Sends the remaining acknowledgements and releases all other records.
    pub async fn close(
        self,
        client: &Client,
        leader: NodeId,
        options: &ShareOptions,
        member_id: &StrBytes,
    ) -> Result<(), Error> {
        // The leader has no session to close.
        if self.epoch == 0 {
            return Ok(());
        }

        let mut topics: BTreeMap<TopicId, Vec<AcknowledgePartition>> = BTreeMap::new();
        for (topic_partition, ranges) in &self.unsent_acknowledgements {
            let Some(id) = self.partitions.get(topic_partition) else { continue };
            let batch = |range: &AcknowledgedRange| {
                FinalBatch::default()
                    .with_first_offset(range.first.0)
                    .with_last_offset(range.last.0)
                    .with_acknowledge_types(vec![range.what as i8])
            };
            let partition = AcknowledgePartition::default()
                .with_partition_index(topic_partition.partition.0)
                .with_acknowledgement_batches(ranges.iter().map(batch).collect());
            topics.entry(*id).or_default().push(partition);
        }

        let topic = |(id, partitions): (TopicId, Vec<AcknowledgePartition>)| {
            AcknowledgeTopic::default().with_topic_id(id.0).with_partitions(partitions)
        };
        let request = ShareAcknowledgeRequest::default()
            .with_group_id(Some(GroupId(StrBytes::from_string(options.group.clone()))))
            .with_member_id(Some(member_id.clone()))
            .with_share_session_epoch(FINAL_EPOCH)
            .with_topics(topics.into_iter().map(topic).collect());

        // A pending fetch on the same connection is answered first.
        let wait = client.options().request_timeout + options.max_wait;
        let answer = client
            .once(Route::Broker(leader), ConnectionUse::Fetch, wait, |_| request.clone())
            .await?
            .response;

        let what = format!("acknowledge records of share group \"{}\"", options.group);
        if answer.error_code != 0 {
            return Err(refusal(&what, answer.error_code, answer.error_message.as_ref()));
        }
        let mut partitions = answer.responses.iter().flat_map(|topic| &topic.partitions);
        match partitions.find(|partition| partition.error_code != 0) {
            Some(failed) => Err(refusal(&what, failed.error_code, failed.error_message.as_ref())),
            None => Ok(()),
        }
    }
}

fn partition(topic_partition: &TopicPartition, ranges: &[AcknowledgedRange]) -> FetchPartition {
    let batch = |range: &AcknowledgedRange| {
        AcknowledgementBatch::default()
            .with_first_offset(range.first.0)
            .with_last_offset(range.last.0)
            .with_acknowledge_types(vec![range.what as i8])
    };
    FetchPartition::default()
        .with_partition_index(topic_partition.partition.0)
        .with_acknowledgement_batches(ranges.iter().map(batch).collect())
}

fn refusal(what: &str, code: i16, message: Option<&StrBytes>) -> Error {
    Error::from_response(ApiKey::ShareFetch, what, ErrorCode(code), message.map(|text| text.as_str()))
}

/// Sends a fetch to a leader, without retries.
pub(super) async fn fetch(
    client: Client,
    leader: NodeId,
    asked: SentFetch,
    max_wait: Duration,
) -> RequestResult {
    let wait = client.options().request_timeout + max_wait;
    let SentFetch { request, names } = asked;
    let answered = client.once(Route::Broker(leader), ConnectionUse::Fetch, wait, |_| request.clone()).await;
    RequestResult { leader, outcome: answered.and_then(|answer| read(&answer.response, &names)) }
}

fn read(
    response: &ShareFetchResponse,
    names: &BTreeMap<TopicId, Arc<str>>,
) -> Result<ShareFetchResult, Error> {
    if response.error_code != 0 {
        return Err(refusal("read records", response.error_code, response.error_message.as_ref()));
    }
    let mut partitions = Vec::new();
    for topic in &response.responses {
        let Some(name) = names.get(&TopicId(topic.topic_id)) else { continue };
        partitions.extend(topic.partitions.iter().map(|partition| part(name, partition)));
    }
    Ok(ShareFetchResult {
        partitions,
        endpoints: response.node_endpoints.iter().filter_map(broker).collect(),
    })
}

fn part(topic: &Arc<str>, partition: &PartitionData) -> SharePartitionResult {
    let topic_partition = TopicPartition::new(Arc::clone(topic), PartitionId(partition.partition_index));
    let failure = |verb: &str, code: i16, message: &Option<StrBytes>| {
        (code != 0).then(|| refusal(&format!("{verb} {topic_partition}"), code, message.as_ref()))
    };
    let range = |range: &kr_wire::messages::share_fetch_response::AcquiredRecords| AcquiredRecords {
        first: Offset(range.first_offset),
        last: Offset(range.last_offset),
        delivery: range.delivery_count,
    };
    let leader = &partition.current_leader;
    SharePartitionResult {
        error: failure("read", partition.error_code, &partition.error_message),
        lost: failure(
            "acknowledge records of",
            partition.acknowledge_error_code,
            &partition.acknowledge_error_message,
        ),
        current_leader: NodeId::from_wire(leader.leader_id).zip(LeaderEpoch::from_wire(leader.leader_epoch)),
        records: partition.records.clone().unwrap_or_default(),
        acquired: partition.acquired_records.iter().map(range).collect(),
        topic_partition,
    }
}

fn broker(endpoint: &NodeEndpoint) -> Option<Broker> {
    let port = u16::try_from(endpoint.port).ok()?;
    let address = Address { host: endpoint.host.as_str().to_owned(), port };
    let rack = endpoint.rack.as_ref().map(|rack| rack.as_str().to_owned());
    Some(Broker { id: NodeId::from_wire(endpoint.node_id.0)?, address, rack })
}
