//! ListOffsets: offsets by timestamp, and the earliest and latest offsets.
//!
//! versions: 1-11
//! behaviours: earliest, latest by isolation level, by timestamp, maximum timestamp (v7), local log start offset (v8);
//! OFFSET_NOT_AVAILABLE while a new leader does not know its high watermark; duplicate partitions are rejected
//! kips: 79, 98, 207, 320, 734, 405, 1005, 1023
//! left out: tiered storage (the latest tiered offset and the earliest pending upload offset are -1)

use std::collections::BTreeSet;

use kr_log::{FoundTimestamp, LogError};
use kr_metadata::image::Topic;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::message::ResponseKind;
use kr_wire::messages::list_offsets_request::ListOffsetsPartition;
use kr_wire::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsTopicResponse};
use kr_wire::messages::{ListOffsetsRequest, ListOffsetsResponse};

use crate::broker::replica::Replicas;
use crate::broker::replica::lookup::AllowedReplicas;
use crate::broker::replica::partition::Partition;
use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// First version whose response contains the leader epoch of the offset.
const FIRST_WITH_EPOCH: i16 = 4;
/// First version with the error OFFSET_NOT_AVAILABLE.
const FIRST_WITH_NOT_AVAILABLE: i16 = 5;
/// Replica id of a consumer.
const CONSUMER: i32 = -1;
/// Replica id of a consumer that may read from any replica.
const DEBUGGING_CONSUMER: i32 = -2;
/// `isolation_level` of consumers that read only committed records.
const READ_COMMITTED: i8 = 1;

/// Requested offset, determined by the timestamp in the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Wanted {
    Latest,
    Earliest,
    MaxTimestamp,
    /// An offset related to tiered storage, which is not supported.
    Tiered,
    At(i64),
}

/// Converts the timestamp in a request. Negative values have special meanings, which depend on the version.
fn wanted(timestamp: i64, version: i16) -> Result<Wanted, ErrorCode> {
    let (wanted, since) = match timestamp {
        0.. => (Wanted::At(timestamp), 1),
        -1 => (Wanted::Latest, 1),
        -2 => (Wanted::Earliest, 1),
        -3 => (Wanted::MaxTimestamp, 7),
        // Earliest local offset. Without tiered storage, the whole log is local.
        -4 => (Wanted::Earliest, 8),
        // Latest tiered offset and earliest pending upload offset.
        -5 => (Wanted::Tiered, 9),
        -6 => (Wanted::Tiered, 11),
        _ => return Err(ErrorCode::UNSUPPORTED_VERSION),
    };
    if version < since { Err(ErrorCode::UNSUPPORTED_VERSION) } else { Ok(wanted) }
}

/// Handles ListOffsets.
pub(crate) fn handle(
    view: &ClusterView<'_>,
    replicas: &mut Replicas,
    ctx: &Context,
    request: &ListOffsetsRequest,
) -> Answer {
    let duplicates = named_twice(request);
    let requester = Requester {
        version: ctx.version,
        replica_id: request.replica_id.0,
        read_committed: request.isolation_level == READ_COMMITTED,
    };

    let topics = request.topics.iter().map(|topic| {
        let known = view.image.topic_by_name(&topic.name);
        let partitions = topic.partitions.iter().map(|partition| {
            let answer =
                ListOffsetsPartitionResponse::default().with_partition_index(partition.partition_index);
            let found = if duplicates.contains(&(topic.name.as_str(), partition.partition_index)) {
                Err(ErrorCode::INVALID_REQUEST)
            } else {
                list_offset(replicas, known, partition, &requester)
            };
            match found {
                Ok(found) => {
                    let epoch = if ctx.version >= FIRST_WITH_EPOCH { found.epoch } else { None };
                    answer
                        .with_timestamp(found.timestamp_ms)
                        .with_offset(Offset::to_wire(found.offset))
                        .with_leader_epoch(LeaderEpoch::to_wire(epoch))
                }
                Err(code) => answer.with_error_code(code.0),
            }
        });
        ListOffsetsTopicResponse::default()
            .with_name(topic.name.clone())
            .with_partitions(partitions.collect())
    });

    let response = ListOffsetsResponse::default().with_topics(topics.collect());
    Answer::now(ResponseKind::ListOffsets(response))
}

fn named_twice(request: &ListOffsetsRequest) -> BTreeSet<(&str, i32)> {
    let all =
        request.topics.iter().flat_map(|t| t.partitions.iter().map(|p| (t.name.as_str(), p.partition_index)));
    // Most requests are in order already, so this is faster than a set of all partitions.
    let mut all: Vec<(&str, i32)> = all.collect();
    all.sort_unstable();
    all.windows(2).filter(|pair| pair[0] == pair[1]).map(|pair| pair[0]).collect()
}

/// Client that sent the request.
struct Requester {
    version: i16,
    replica_id: i32,
    read_committed: bool,
}

/// Offset to return. Missing fields are -1 in the response.
#[derive(Debug, PartialEq, Eq)]
struct Found {
    offset: Option<Offset>,
    timestamp_ms: i64,
    epoch: Option<LeaderEpoch>,
}

impl Found {
    const NOTHING: Self = Self { offset: None, timestamp_ms: -1, epoch: None };

    fn end(offset: Offset, epoch: Option<LeaderEpoch>) -> Self {
        Self { offset: Some(offset), timestamp_ms: -1, epoch }
    }
}

impl Requester {
    /// Returns the offset below which the client may search.
    fn bound(&self, partition: &Partition) -> Offset {
        match self.replica_id {
            CONSUMER if self.read_committed => partition.last_stable_offset(),
            CONSUMER => partition.high_watermark(),
            _ => partition.log.end_offset(),
        }
    }

    /// Checks that the high watermark is up to date. A new leader may not know the latest one yet, and consumers must
    /// never receive an older one (KIP-207).
    fn check_available(&self, partition: &Partition) -> Result<(), ErrorCode> {
        let behind = partition.leader().is_some_and(|l| partition.high_watermark() < l.epoch_start);
        if self.replica_id == CONSUMER && behind {
            return Err(if self.version >= FIRST_WITH_NOT_AVAILABLE {
                ErrorCode::OFFSET_NOT_AVAILABLE
            } else {
                ErrorCode::LEADER_NOT_AVAILABLE
            });
        }
        Ok(())
    }
}

/// Looks up the offset that a request asks for in one partition: by timestamp, or at a special position such as the
/// earliest or the latest.
fn list_offset(
    replicas: &Replicas,
    topic: Option<&Topic>,
    asked: &ListOffsetsPartition,
    requester: &Requester,
) -> Result<Found, ErrorCode> {
    let wanted = wanted(asked.timestamp, requester.version)?;
    let allowed = if requester.replica_id == DEBUGGING_CONSUMER {
        AllowedReplicas::Any
    } else {
        AllowedReplicas::Leader
    };
    let (_, partition) =
        replicas.answering_partition(topic, asked.partition_index, asked.current_leader_epoch, allowed)?;

    let visible_end = requester.bound(partition);
    match wanted {
        Wanted::Latest => {
            requester.check_available(partition)?;
            Ok(Found::end(visible_end, Some(partition.assignment.leader_epoch)))
        }
        Wanted::Earliest => {
            let start = partition.log.start_offset();
            let entries = partition.log.epochs().entries();
            let epoch = entries.iter().take_while(|e| e.start <= start).last().map(|e| e.epoch);
            Ok(Found::end(start, epoch))
        }
        Wanted::Tiered => Ok(Found::NOTHING),
        Wanted::MaxTimestamp => {
            by_timestamp(partition.log.max_timestamp_offset(visible_end), requester, partition)
        }
        Wanted::At(timestamp) => {
            by_timestamp(partition.log.offset_for_timestamp(timestamp, visible_end), requester, partition)
        }
    }
}

fn by_timestamp(
    found: Result<Option<FoundTimestamp>, LogError>,
    requester: &Requester,
    partition: &Partition,
) -> Result<Found, ErrorCode> {
    match found {
        Ok(Some(found)) => {
            Ok(Found { offset: Some(found.offset), timestamp_ms: found.timestamp_ms, epoch: found.epoch })
        }
        // The record may exist above a high watermark that is about to advance.
        Ok(None) => requester.check_available(partition).map(|()| Found::NOTHING),
        Err(_) => Err(ErrorCode::KAFKA_STORAGE_ERROR),
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::messages::TopicName;
    use kr_wire::messages::list_offsets_request::ListOffsetsTopic;

    use super::*;

    #[test]
    fn special_timestamps_need_their_request_version() {
        for (timestamp, since, meaning) in [
            (-1, 1, Wanted::Latest),
            (-2, 1, Wanted::Earliest),
            (-3, 7, Wanted::MaxTimestamp),
            (-4, 8, Wanted::Earliest),
            (-5, 9, Wanted::Tiered),
            (-6, 11, Wanted::Tiered),
            (0, 1, Wanted::At(0)),
            (1_700_000_000_000, 1, Wanted::At(1_700_000_000_000)),
        ] {
            for version in 1..=11 {
                let expected =
                    if version < since { Err(ErrorCode::UNSUPPORTED_VERSION) } else { Ok(meaning) };
                assert_eq!(wanted(timestamp, version), expected, "{timestamp} in version {version}");
            }
        }
        assert_eq!(wanted(-7, 11), Err(ErrorCode::UNSUPPORTED_VERSION));
    }

    #[test]
    fn partitions_named_twice_are_found_across_topics_of_one_name() {
        let topic = |name: &'static str, partitions: &[i32]| {
            let partitions =
                partitions.iter().map(|p| ListOffsetsPartition::default().with_partition_index(*p));
            ListOffsetsTopic::default()
                .with_name(TopicName(name.into()))
                .with_partitions(partitions.collect())
        };
        let request = ListOffsetsRequest::default().with_topics(vec![
            topic("a", &[0, 1, 0]),
            topic("b", &[0]),
            topic("b", &[0, 2]),
        ]);
        assert_eq!(named_twice(&request).into_iter().collect::<Vec<_>>(), [("a", 0), ("b", 0)]);
    }
}
