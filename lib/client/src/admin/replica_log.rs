//! Reads the log of a single replica, like Kafka's debugging consumer (replica id -2). The broker returns its own copy
//! up to the high watermark that it knows, even if it is not the leader. Used to compare replicas; normal consumers use
//! another module.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{
    FetchPartition, FetchPartitionResponse, FetchReplica, FetchRequest, FetchResponse, FetchTopic,
};
use kr_wire::ids::{NodeId, Offset};
use kr_wire::topic_ref::TopicRef;

use super::topics_of;
use crate::Client;
use crate::error::Error;
use crate::fetch::{FETCH, NO_SESSION_EPOCH};
use crate::pool::ConnectionUse;
use crate::routing::Route;
use crate::topic_partition::TopicPartition;

/// `FetchRequest.DEBUGGING_CONSUMER_ID`, which is neither a consumer nor a follower.
const DEBUGGING_REPLICA_ID: NodeId = NodeId(-2);

/// Last version that identifies topics by name, so that no ids are needed.
const BY_NAME: i16 = 12;

/// Number of retries of a throttled read; each response contains the time to wait.
const THROTTLED_TRIES: u32 = 10;

/// Range of a log to read.
#[derive(Clone, Debug)]
pub struct ReplicaLogRequest {
    /// Partition to read.
    pub topic_partition: TopicPartition,
    /// First offset to return.
    pub from: Offset,
    /// Maximum number of bytes. At least one batch is returned.
    pub max_bytes: i32,
}

/// Part of a log.
#[derive(Clone, Debug)]
pub struct ReplicaLogPart {
    /// Record batches. The first one may begin before the requested offset, and the last one may be incomplete.
    pub batches: Bytes,
    /// High watermark known to this replica.
    pub high_watermark: Option<Offset>,
    /// Log start offset.
    pub log_start: Option<Offset>,
}

impl Client {
    /// Reads parts of the logs of one broker, without retries. Partitions that the broker omits are missing in the
    /// result.
    pub async fn read_replica_log(
        &self,
        broker: NodeId,
        wanted: &[ReplicaLogRequest],
    ) -> Result<BTreeMap<TopicPartition, Result<ReplicaLogPart, Error>>, Error> {
        let partitions = wanted.iter().map(|ReplicaLogRequest { topic_partition, from, max_bytes }| {
            let partition = FetchPartition {
                index: topic_partition.partition,
                fetch_offset: *from,
                max_bytes: *max_bytes,
                ..FetchPartition::default()
            };
            (topic_partition, partition)
        });

        let mut parts = BTreeMap::new();
        for (topic_partition, response) in self.fetch_from_replica(broker, partitions.collect()).await? {
            let part = read_response(broker, &topic_partition, response);
            parts.insert(topic_partition, part);
        }
        Ok(parts)
    }

    /// Sends one fetch to a broker, and returns the partitions of its response.
    ///
    /// If a quota throttles the client, the response contains no partitions but the time to wait. The request is then
    /// repeated up to [`THROTTLED_TRIES`] times.
    pub(super) async fn fetch_from_replica(
        &self,
        broker: NodeId,
        partitions: Vec<(&TopicPartition, FetchPartition)>,
    ) -> Result<BTreeMap<TopicPartition, FetchPartitionResponse>, Error> {
        let connection = self.reach(Route::Broker(broker), ConnectionUse::Fetch).await?;
        let version = connection.choose(FETCH, "Fetch")?.min(BY_NAME);

        let request = FetchRequest {
            replica: Some(FetchReplica { id: DEBUGGING_REPLICA_ID, epoch: None }),
            min_bytes: 1,
            max_bytes: partitions.iter().map(|(_, fetch)| fetch.max_bytes).fold(0, i32::saturating_add),
            session_epoch: NO_SESSION_EPOCH,
            topics: topics_of(partitions, |name, partitions| FetchTopic {
                topic: TopicRef::Name(name.0),
                partitions,
            }),
            ..FetchRequest::default()
        };

        let wait = self.options().request_timeout;
        let what = format!("read the logs of broker {broker}");
        let mut tries = 0..THROTTLED_TRIES;
        let response = loop {
            let body = connection.exchange(FETCH, version, wait, &|header| request.encode(header)).await?;
            let malformed =
                |source| Error::Malformed { address: connection.address().clone(), api: "Fetch", source };
            let response = FetchResponse::decode(version, &body).map_err(malformed)?;
            let Some(pause) = throttle_time(&response) else { break response };
            if tries.next().is_none() {
                let reason = "the client is throttled by a quota; see `kr quota list`".to_owned();
                return Err(Error::Records { what, reason });
            }
            tokio::time::sleep(pause).await;
        };
        response
            .error
            .ok()
            .map_err(|code: ErrorCode| Error::from_response(ApiKey::Fetch, what, code, None))?;

        let mut parts = BTreeMap::new();
        for topic in response.topics {
            let TopicRef::Name(name) = &topic.topic else { continue };
            for partition in topic.partitions {
                parts.insert(TopicPartition::new(name.as_str(), partition.index), partition);
            }
        }
        Ok(parts)
    }
}

/// Returns the throttle time; `None` if the response contains the requested data.
fn throttle_time(response: &FetchResponse) -> Option<Duration> {
    let ms = u64::try_from(response.throttle_time_ms).ok().filter(|ms| *ms > 0)?;
    response.topics.is_empty().then(|| Duration::from_millis(ms))
}

fn read_response(
    broker: NodeId,
    partition: &TopicPartition,
    answer: FetchPartitionResponse,
) -> Result<ReplicaLogPart, Error> {
    let what = format!("read the log of {partition} on broker {broker}");
    answer.error.ok().map_err(|code: ErrorCode| Error::from_response(ApiKey::Fetch, what, code, None))?;
    Ok(ReplicaLogPart {
        batches: answer.records.unwrap_or_default(),
        high_watermark: answer.high_watermark,
        log_start: answer.log_start_offset,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `FetchContext.getThrottledResponse` returns a response with the time but without topics.
    #[test]
    fn a_throttled_response_is_not_an_empty_log() {
        let throttled = FetchResponse { throttle_time_ms: 40, ..FetchResponse::default() };
        assert_eq!(throttle_time(&throttled), Some(Duration::from_millis(40)));
        assert_eq!(throttle_time(&FetchResponse::default()), None);
    }
}
