//! Offsets of partitions: start and end of the log, and offsets at a given time. All leaders are asked concurrently.

use std::collections::BTreeMap;
use std::time::Duration;

use kafka_protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use kafka_protocol::messages::{BrokerId, ListOffsetsRequest};
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::messages::ListOffsetsResponse;
use kr_wire::messages::list_offsets_response::ListOffsetsPartitionResponse;

use super::leaders::SortedResults;
use super::{by_partition, topics_of};
use crate::calls::Call;
use crate::cluster_view::Topic;
use crate::error::Error;
use crate::metadata_request::Topics;
use crate::pool::ConnectionUse;
use crate::retry::{self, RetryDecision};
use crate::routing::{RetryLoop, Route};
use crate::topic_partition::TopicPartition;
use crate::{BoxFuture, Client};

/// Position to look up in a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OffsetSpec {
    /// Log start offset.
    Earliest,
    /// Offset after the last readable record.
    Latest,
    /// First record with at least this timestamp, in milliseconds since 1970.
    Timestamp(i64),
    /// Record with the highest timestamp (KIP-734; Kafka 3.0 and newer).
    MaxTimestamp,
    /// First offset on the local disk of the leader (KIP-405; Kafka 3.4 and newer).
    EarliestLocal,
    /// Last offset in tiered storage (KIP-1005; Kafka 3.9 and newer).
    LatestTiered,
}

impl OffsetSpec {
    fn to_wire(self) -> i64 {
        match self {
            Self::Earliest => -2,
            Self::Latest => -1,
            Self::MaxTimestamp => -3,
            Self::EarliestLocal => -4,
            Self::LatestTiered => -5,
            Self::Timestamp(ms) => ms.max(0),
        }
    }

    /// Returns the first version that supports the position. Older brokers would treat its number as a timestamp.
    fn first_version(self) -> i16 {
        match self {
            Self::Earliest | Self::Latest | Self::Timestamp(_) => 1,
            Self::MaxTimestamp => 7,
            Self::EarliestLocal => 8,
            Self::LatestTiered => 9,
        }
    }
}

/// Role of the client in the request, which determines the responding replicas and the visible records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LookupRole {
    /// Consumer. Only the leader answers, for records that the consumer may read.
    Consumer(IsolationLevel),
    /// Debugging client (`ListOffsetsRequest.DEBUGGING_REPLICA_ID`). Every replica answers for its own log.
    Debugger,
}

impl LookupRole {
    fn replica_id(self) -> i32 {
        match self {
            Self::Consumer(_) => -1,
            Self::Debugger => -2,
        }
    }
}

/// Result of a lookup; no offset if all records are older than the requested timestamp.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FoundOffset {
    /// Offset that matches the lookup.
    pub offset: Option<Offset>,
    /// Timestamp of the record in milliseconds since 1970, for positions that were looked up by time.
    pub timestamp_ms: Option<i64>,
    /// Leader epoch of the record.
    pub leader_epoch: Option<LeaderEpoch>,
}

/// Time for which unavailable partitions are retried.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RetryLimit {
    /// Until the deadline of the call.
    Deadline,
    /// No retries: a partition without a leader fails immediately.
    None,
}

type FoundOffsets = BTreeMap<TopicPartition, Result<FoundOffset, Error>>;

impl Client {
    /// Looks up positions in partitions, with retries until the deadline. The result contains every partition.
    pub async fn offsets(
        &self,
        partitions: &[(TopicPartition, OffsetSpec)],
        isolation: IsolationLevel,
    ) -> BTreeMap<TopicPartition, Result<FoundOffset, Error>> {
        self.find_offsets(partitions.to_vec(), isolation, RetryLimit::Deadline).await.into_iter().collect()
    }

    /// Like [`Client::offsets`], but a partition without a leader fails immediately. For examining an unhealthy
    /// cluster.
    pub async fn offsets_now(
        &self,
        partitions: &[(TopicPartition, OffsetSpec)],
        isolation: IsolationLevel,
    ) -> BTreeMap<TopicPartition, Result<FoundOffset, Error>> {
        self.find_offsets(partitions.to_vec(), isolation, RetryLimit::None).await.into_iter().collect()
    }

    /// Like [`Client::offsets_now`] for one position, including uncommitted records. Returns only the offsets that were
    /// found, and records the failures with [`Client::note_failures`].
    pub fn known_offsets(
        &self,
        partitions: &[TopicPartition],
        position: OffsetSpec,
    ) -> BoxFuture<'_, BTreeMap<TopicPartition, Offset>> {
        let wanted: Vec<_> = partitions.iter().map(|partition| (partition.clone(), position)).collect();
        Box::pin(async move {
            let found = self.find_offsets(wanted, IsolationLevel::ReadUncommitted, RetryLimit::None).await;
            self.note_failures("start and end offsets", found.iter().map(|(_, result)| result));
            let known =
                found.into_iter().filter_map(|(partition, result)| Some((partition, result.ok()?.offset?)));
            known.collect::<BTreeMap<_, _>>()
        })
    }

    /// Looks up positions in the logs of one broker, without retries. The broker need not be the leader. The end offset
    /// of a follower is the end of its own log.
    pub async fn offsets_of_replica(
        &self,
        broker: NodeId,
        partitions: &[(TopicPartition, OffsetSpec)],
    ) -> BTreeMap<TopicPartition, Result<FoundOffset, Error>> {
        let wait = self.options().request_timeout.min(self.options().timeout);
        self.clone()
            .ask_broker(broker, partitions.to_vec(), LookupRole::Debugger, wait)
            .await
            .into_iter()
            .collect()
    }

    /// Looks up positions on one broker as a consumer, without retries. The end offset is the high watermark. Fails for
    /// partitions that the broker does not lead.
    pub async fn offsets_at_leader(
        &self,
        leader: NodeId,
        partitions: &[(TopicPartition, OffsetSpec)],
    ) -> BTreeMap<TopicPartition, Result<FoundOffset, Error>> {
        let wait = self.options().request_timeout.min(self.options().timeout);
        let asker = LookupRole::Consumer(IsolationLevel::ReadUncommitted);
        self.clone().ask_broker(leader, partitions.to_vec(), asker, wait).await.into_iter().collect()
    }

    fn find_offsets(
        &self,
        mut partitions: Vec<(TopicPartition, OffsetSpec)>,
        isolation: IsolationLevel,
        limit: RetryLimit,
    ) -> BoxFuture<'_, SortedResults<FoundOffset>> {
        if !partitions.is_sorted_by(|(a, _), (b, _)| a < b) {
            // The map sorts the partitions, and keeps the last position of a repeated one.
            partitions = Vec::from_iter(BTreeMap::from_iter(partitions));
        }

        Box::pin(async move {
            let tries = RetryLoop::new(self, "look up offsets");
            let unknown = self.topics_without_leader(partitions.iter().map(|(partition, _)| partition));
            self.learn_leaders(&unknown).await;

            let is_retriable = |error: &Error, attempt| is_retriable(error, attempt, limit);
            let ask = |partitions, wait| self.ask_leaders(partitions, isolation, wait);
            self.ask_until_done(tries, partitions, error_subject, is_retriable, ask).await
        })
    }

    /// Requests the metadata of the partitions without a known leader, which may have been elected since the last request.
    /// `partitions` must be in ascending order.
    pub(super) async fn learn_topics(&self, partitions: impl Iterator<Item = &TopicPartition>) {
        let unknown = self.topics_without_leader(partitions);
        self.learn_leaders(&unknown).await;
    }

    /// Returns the topics of the partitions without a known leader. `partitions` must be in ascending order.
    fn topics_without_leader<'a>(
        &self,
        partitions: impl Iterator<Item = &'a TopicPartition>,
    ) -> Vec<&'a str> {
        let view = self.view();
        let mut names: Vec<&str> = Vec::new();
        let mut topic: Option<&Topic> = None;
        for partition in partitions {
            let name = &*partition.topic;
            topic = topic.filter(|topic| topic.name == name).or_else(|| view.topic(name));
            if topic.and_then(|topic| topic.partition(partition.partition)?.leader).is_none() {
                names.push(name);
            }
        }
        names.dedup();
        names
    }

    async fn learn_leaders(&self, topics: &[&str]) {
        if !topics.is_empty() {
            // Errors appear later, when the leaders are asked.
            let _ = self.refresh(Topics::Named(topics), self.options().request_timeout).await;
        }
    }

    /// Sends one request to each leader. The result contains every partition.
    pub(crate) async fn ask_leaders(
        &self,
        partitions: Vec<(TopicPartition, OffsetSpec)>,
        isolation: IsolationLevel,
        wait: Duration,
    ) -> SortedResults<FoundOffset> {
        let no_leader = |topic_partition: &TopicPartition| {
            let view = self.view();
            let partition = view
                .topic(&topic_partition.topic)
                .and_then(|topic| topic.partition(topic_partition.partition));
            let code = match partition {
                Some(_) => ErrorCode::LEADER_NOT_AVAILABLE,
                None => ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
            };
            refused(topic_partition, code)
        };
        let asker = LookupRole::Consumer(isolation);
        let ask = |client: Self, leader, partitions| client.ask_broker(leader, partitions, asker, wait);
        self.ask_each_leader(partitions, no_leader, ask).await
    }

    /// Looks up offsets on one broker, without retries. The result contains every partition.
    async fn ask_broker(
        self,
        broker: NodeId,
        mut partitions: Vec<(TopicPartition, OffsetSpec)>,
        asker: LookupRole,
        wait: Duration,
    ) -> Vec<(TopicPartition, Result<FoundOffset, Error>)> {
        let mut found = Vec::with_capacity(partitions.len());
        let needs_newer_version = partitions.iter().any(|(_, at)| at.first_version() > 1);
        if needs_newer_version {
            found.extend(self.set_aside_unsupported(broker, &mut partitions).await);
            if partitions.is_empty() {
                return found;
            }
        }

        let build = |_| request(&partitions, asker);
        let answered =
            self.once::<ListOffsetsRequest>(Route::Broker(broker), ConnectionUse::Control, wait, build).await;

        match answered {
            Ok(answer) => add_results(&mut found, partitions, answer.response),
            Err(error) => add_failures(&mut found, partitions, &error),
        }
        found
    }

    /// Removes the positions that the broker is too old for. It would look for a record with a timestamp before 1970.
    async fn set_aside_unsupported(
        &self,
        broker: NodeId,
        partitions: &mut Vec<(TopicPartition, OffsetSpec)>,
    ) -> FoundOffsets {
        let Ok(connection) = self.reach(Route::Broker(broker), ConnectionUse::Control).await else {
            return FoundOffsets::new();
        };
        let Ok(version) = connection.choose(ListOffsetsRequest::KEY, ListOffsetsRequest::NAME) else {
            return FoundOffsets::new();
        };
        let (too_new, rest) =
            std::mem::take(partitions).into_iter().partition(|(_, at)| at.first_version() > version);
        *partitions = rest;
        let unsupported = |(partition, _): (TopicPartition, OffsetSpec)| {
            let refusal = refused(&partition, ErrorCode::UNSUPPORTED_VERSION);
            (partition, Err(refusal))
        };
        Vec::into_iter(too_new).map(unsupported).collect_map()
    }
}

pub(super) fn is_retriable(error: &Error, attempt: u32, limit: RetryLimit) -> bool {
    let is_retriable = matches!(retry::after(error, attempt), RetryDecision::Again(_));
    match limit {
        RetryLimit::Deadline => is_retriable,
        RetryLimit::None => {
            is_retriable && attempt < 2 && error.code() != Some(ErrorCode::LEADER_NOT_AVAILABLE)
        }
    }
}

fn error_subject(partition: &TopicPartition) -> String {
    format!("look up an offset of {partition}")
}

fn refused(partition: &TopicPartition, code: ErrorCode) -> Error {
    Error::from_response(ApiKey::ListOffsets, error_subject(partition), code, None)
}

fn request(topic_partitions: &[(TopicPartition, OffsetSpec)], asker: LookupRole) -> ListOffsetsRequest {
    let partitions = topic_partitions.iter().map(|(topic_partition, at)| {
        let partition = ListOffsetsPartition::default().with_partition_index(topic_partition.partition.0);
        (topic_partition, partition.with_current_leader_epoch(-1).with_timestamp(at.to_wire()))
    });
    let topics = topics_of(partitions, |name, partitions| {
        ListOffsetsTopic::default().with_name(name).with_partitions(partitions)
    });
    let isolation = match asker {
        LookupRole::Consumer(IsolationLevel::ReadCommitted) => 1,
        LookupRole::Consumer(IsolationLevel::ReadUncommitted) | LookupRole::Debugger => 0,
    };
    ListOffsetsRequest::default()
        .with_replica_id(BrokerId(asker.replica_id()))
        .with_isolation_level(isolation)
        .with_topics(topics)
}

/// Adds the result in a response for each requested partition, in the order of the request.
fn add_results(
    found: &mut Vec<(TopicPartition, Result<FoundOffset, Error>)>,
    requested: Vec<(TopicPartition, OffsetSpec)>,
    response: ListOffsetsResponse,
) {
    let mut results =
        by_partition(response.topics, |t| (t.name, t.partitions), |p| p.partition_index).peekable();
    // Most brokers keep the order of the request. After a mismatch, the other results move to a map.
    let mut unordered = BTreeMap::new();
    for (partition, _) in requested {
        let result = match results.next_if(|(next, _)| *next == partition) {
            Some((_, result)) => Some(result),
            None => {
                unordered.extend(&mut results);
                unordered.remove(&partition)
            }
        };
        let result = match result {
            Some(result) => found_offset(&partition, &result),
            None => Err(refused(&partition, ErrorCode::UNKNOWN_SERVER_ERROR)),
        };
        found.push((partition, result));
    }
}

/// Adds the error of a whole request as the result of each requested partition.
fn add_failures(
    found: &mut Vec<(TopicPartition, Result<FoundOffset, Error>)>,
    requested: Vec<(TopicPartition, OffsetSpec)>,
    error: &Error,
) {
    let code = match error.code() {
        Some(code) => Some(code),
        // A permanent failure must not get a code that would be retried.
        None if retry::after(error, 0) == RetryDecision::GiveUp => None,
        None => Some(ErrorCode::NETWORK_EXCEPTION),
    };
    let reason = error.to_string();
    for (partition, _) in requested {
        let what = error_subject(&partition);
        let failure = match code {
            Some(code) => Error::from_response(ApiKey::ListOffsets, what, code, Some(&reason)),
            None => Error::Records { what, reason: reason.clone() },
        };
        found.push((partition, Err(failure)));
    }
}

fn found_offset(
    partition: &TopicPartition,
    result: &ListOffsetsPartitionResponse,
) -> Result<FoundOffset, Error> {
    ErrorCode(result.error_code).ok().map_err(|code| refused(partition, code))?;
    Ok(FoundOffset {
        offset: Offset::from_wire(result.offset),
        timestamp_ms: Some(result.timestamp).filter(|ms| *ms >= 0),
        leader_epoch: LeaderEpoch::from_wire(result.leader_epoch),
    })
}
