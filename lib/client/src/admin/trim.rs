//! Deletes the oldest records of partitions. DeleteRecords has no topic ids, so each connection is asked for them first.

use std::collections::BTreeMap;
use std::time::Duration;

use kafka_protocol::messages::DeleteRecordsRequest;
use kafka_protocol::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset, TopicId};

use super::offsets::{RetryLimit, is_retriable};
use super::{PartitionResult, by_partition, check_code, missing_in_response, topics_of};
use crate::Client;
use crate::error::Error;
use crate::pool::ConnectionUse;
use crate::routing::{RetryLoop, Route};
use crate::topic_partition::TopicPartition;

/// Wanted start of a partition.
#[derive(Clone, Copy, Debug)]
pub struct TrimTarget {
    /// New log start offset.
    pub start: Offset,
    /// Id of the topic, if the cluster has ids. A topic with another one keeps its records.
    pub topic_id: Option<TopicId>,
}

fn deletion(partition: &TopicPartition) -> String {
    format!("delete records of {partition}")
}

impl Client {
    /// Deletes the records of partitions before an offset. Returns the new log start offsets.
    ///
    /// Each leader receives a request for its partitions, with retries of temporary errors until the deadline. The result
    /// contains every partition.
    pub async fn delete_records(
        &self,
        targets: &BTreeMap<TopicPartition, TrimTarget>,
    ) -> PartitionResult<Offset> {
        let tries = RetryLoop::new(self, "delete records");
        let is_retriable = |error: &Error, attempt| is_retriable(error, attempt, RetryLimit::Deadline);
        let no_leader = |partition: &TopicPartition| {
            Error::broker(deletion(partition), ErrorCode::LEADER_NOT_AVAILABLE, None)
        };
        let ask = |targets, _| self.ask_each_leader(targets, no_leader, Self::trim_on_leader);
        let targets = Vec::from_iter(targets.clone());
        self.ask_until_done(tries, targets, deletion, is_retriable, ask).await.into_iter().collect_map()
    }

    /// Trims partitions of one leader. Returns the new log start offset or an error for every partition.
    async fn trim_on_leader(
        self,
        leader: NodeId,
        targets: Vec<(TopicPartition, TrimTarget)>,
    ) -> PartitionResult<Offset> {
        let what = format!("delete records on broker {leader}");
        let mut tries = RetryLoop::new(&self, &what);
        let error = loop {
            let failure = match self.trim_once(leader, &targets, tries.wait()).await {
                Ok(results) => return results,
                Err(failure) => failure,
            };
            if let Err(error) = tries.again(failure, Route::Broker(leader)).await {
                break error;
            }
        };

        let reason = error.to_string();
        let failed = |(partition, _): (TopicPartition, TrimTarget)| {
            let failure = match error.code() {
                Some(code) => {
                    Error::from_response(ApiKey::DeleteRecords, deletion(&partition), code, Some(&reason))
                }
                None => Error::Records { what: deletion(&partition), reason: reason.clone() },
            };
            (partition, Err(failure))
        };
        targets.into_iter().map(failed).collect_map()
    }

    /// Compares the topic ids and sends the request, both on the same connection.
    async fn trim_once(
        &self,
        leader: NodeId,
        targets: &[(TopicPartition, TrimTarget)],
        wait: Duration,
    ) -> Result<PartitionResult<Offset>, Error> {
        let connection = self.reach(Route::Broker(leader), ConnectionUse::Control).await?;
        let ids =
            targets.iter().filter_map(|(partition, target)| Some((&*partition.topic, target.topic_id?)));
        let others = self.other_topics(&connection, wait, &ids.collect_map()).await?;

        let wanted = targets.iter().filter(|(partition, _)| !others.contains_key(&*partition.topic));
        let wanted = wanted.map(|(partition, target)| {
            let entry = DeleteRecordsPartition::default().with_partition_index(partition.partition.0);
            (partition, entry.with_offset(target.start.0))
        });
        let topics = topics_of(wanted, |name, partitions| {
            DeleteRecordsTopic::default().with_name(name).with_partitions(partitions)
        });

        let mut answers = BTreeMap::new();
        if !topics.is_empty() {
            let timeout_ms = i32::try_from(self.options().request_timeout.as_millis()).unwrap_or(i32::MAX);
            let build =
                |_| DeleteRecordsRequest::default().with_topics(topics.clone()).with_timeout_ms(timeout_ms);
            let response = self.once_on(&connection, wait, build).await?.response;
            answers.extend(by_partition(response.topics, |t| (t.name, t.partitions), |p| p.partition_index));
        }

        let result = |(partition, _): &(TopicPartition, TrimTarget)| {
            let start = match (others.get(&*partition.topic), answers.get(partition)) {
                (Some(other), _) => Err(other.error(&partition.topic, &connection)),
                (None, Some(answer)) => {
                    check_code(ApiKey::DeleteRecords, deletion(partition), answer.error_code, None)
                        .map(|()| Offset(answer.low_watermark))
                }
                (None, None) => Err(missing_in_response(deletion(partition))),
            };
            (partition.clone(), start)
        };
        Ok(targets.iter().map(result).collect_map())
    }
}
