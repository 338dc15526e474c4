//! Changes of partitions: elect their leaders, and delete their oldest records.

use std::collections::{BTreeMap, BTreeSet};

use kafka_protocol::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use kafka_protocol::messages::elect_leaders_request::TopicPartitions;
use kafka_protocol::messages::{DeleteRecordsRequest, ElectLeadersRequest};
use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset};
use kr_wire::messages::elect_leaders_response::PartitionResult as PartitionElectionResult;

use super::offsets::{RetryLimit, is_retriable};
use super::{by_partition, check_code, missing_in_response, topics_of};
use crate::Client;
use crate::error::Error;
use crate::routing::{RetryLoop, Route};
use crate::topic_partition::TopicPartition;

/// Kind of leader election (`ElectionType`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Election {
    /// Elect the first replica of the list, if it is in sync.
    Preferred,
    /// Elect any live replica if none is in sync. Records that only other replicas have are lost.
    Unclean,
}

/// Result of each partition.
pub type PartitionResult<T> = BTreeMap<TopicPartition, Result<T, Error>>;

impl Client {
    /// Elects the leaders of these partitions, or of all.
    ///
    /// A partition that already has the right leader fails with `ELECTION_NOT_NEEDED`. If all partitions are requested,
    /// Kafka leaves such partitions out. Fails with [`Error::Unsupported`] for an unclean election before Kafka 2.4.
    pub async fn elect_leaders(
        &self,
        election: Election,
        partitions: Option<&BTreeSet<TopicPartition>>,
    ) -> Result<PartitionResult<()>, Error> {
        let what = "elect leaders";
        let timeout_ms = i32::try_from(self.options().request_timeout.as_millis()).unwrap_or(i32::MAX);
        if election == Election::Unclean {
            self.require::<ElectLeadersRequest>(1).await?;
        }

        let topics = partitions.map(|partitions| {
            topics_of(
                partitions.iter().map(|topic_partition| (topic_partition, topic_partition.partition.0)),
                |name, partitions| TopicPartitions::default().with_topic(name).with_partitions(partitions),
            )
        });
        let build = |version| {
            let request = ElectLeadersRequest::default()
                .with_timeout_ms(timeout_ms)
                .with_topic_partitions(topics.clone());
            // Version 0 supports only preferred elections.
            match (version, election) {
                (0, _) | (_, Election::Preferred) => request.with_election_type(0),
                (_, Election::Unclean) => request.with_election_type(1),
            }
        };
        let answer = self.ask(Route::Controller, what, build).await?;

        let results = answer.response.replica_election_results;
        let results = by_partition(results, |t| (t.topic, t.partition_result), |p| p.partition_id);
        let result = |(topic_partition, result): (TopicPartition, PartitionElectionResult)| {
            let what = format!("elect a leader of {topic_partition}");
            (topic_partition, check_code(what, result.error_code, result.error_message.as_ref()))
        };
        Ok(results.map(result).collect_map())
    }

    /// Deletes the records of partitions before an offset. Returns the new log start offsets.
    ///
    /// `None` deletes all records up to the high watermark. Each leader receives a request for its partitions, with
    /// retries of temporary errors until the deadline. The result contains every partition.
    pub async fn delete_records(
        &self,
        before: &BTreeMap<TopicPartition, Option<Offset>>,
    ) -> PartitionResult<Offset> {
        let tries = RetryLoop::new(self, "delete records");
        let is_retriable = |error: &Error, attempt| is_retriable(error, attempt, RetryLimit::Deadline);
        let no_leader = |partition: &TopicPartition| {
            Error::broker(deletion(partition), ErrorCode::LEADER_NOT_AVAILABLE, None)
        };
        let ask = |before, _| self.ask_each_leader(before, no_leader, Self::ask_leader_to_delete);
        self.ask_until_done(tries, before.clone(), deletion, is_retriable, ask).await
    }

    /// Deletes the records before these offsets on one leader; `None` stands for the high watermark. Returns the new log
    /// start offset or an error for every partition.
    async fn ask_leader_to_delete(
        self,
        leader: NodeId,
        before: Vec<(TopicPartition, Option<Offset>)>,
    ) -> PartitionResult<Offset> {
        let what = format!("delete records on broker {leader}");
        let timeout_ms = i32::try_from(self.options().request_timeout.as_millis()).unwrap_or(i32::MAX);
        let partitions = before.iter().map(|(topic_partition, offset)| {
            let partition =
                DeleteRecordsPartition::default().with_partition_index(topic_partition.partition.0);
            (topic_partition, partition.with_offset(offset.map_or(-1, |offset| offset.0)))
        });
        let topics = topics_of(partitions, |name, partitions| {
            DeleteRecordsTopic::default().with_name(name).with_partitions(partitions)
        });
        let build =
            |_| DeleteRecordsRequest::default().with_topics(topics.clone()).with_timeout_ms(timeout_ms);
        let answered = self.ask(Route::Broker(leader), &what, build).await;

        let mut results = PartitionResult::new();
        match answered {
            Ok(answer) => {
                let topics = answer.response.topics;
                let deleted = by_partition(topics, |t| (t.name, t.partitions), |p| p.partition_index);
                results.extend(deleted.map(|(topic_partition, partition)| {
                    let result = check_code(deletion(&topic_partition), partition.error_code, None);
                    (topic_partition, result.map(|()| Offset(partition.low_watermark)))
                }));
                for (topic_partition, _) in before {
                    let what = deletion(&topic_partition);
                    results.entry(topic_partition).or_insert_with(|| Err(missing_in_response(what)));
                }
            }
            Err(error) => {
                let reason = error.to_string();
                results.extend(before.into_iter().map(|(topic_partition, _)| {
                    let refusal = match error.code() {
                        Some(code) => Error::broker(deletion(&topic_partition), code, Some(&reason)),
                        None => Error::Records { what: deletion(&topic_partition), reason: reason.clone() },
                    };
                    (topic_partition, Err(refusal))
                }));
            }
        }
        results
    }
}

fn deletion(partition: &TopicPartition) -> String {
    format!("delete records of {partition}")
}
