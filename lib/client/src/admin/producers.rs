//! Active producers of partitions as known to their replicas (DescribeProducers, KIP-664; Kafka 2.8 and newer).

use std::collections::BTreeSet;

use kafka_protocol::messages::DescribeProducersRequest;
use kafka_protocol::messages::describe_producers_request::TopicRequest;
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset};
use kr_wire::messages::describe_producers_response::ProducerState;

use super::groups::repeat;
use super::partitions::PartitionResult;
use super::{by_partition, check_code, missing_in_response, topics_of};
use crate::Client;
use crate::error::Error;
use crate::routing::Route;
use crate::topic_partition::TopicPartition;

/// Idempotent or transactional producer that has written to a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActiveProducer {
    /// Its id.
    pub id: i64,
    /// Its epoch.
    pub epoch: i32,
    /// Sequence number of its last record; `None` if unknown.
    pub last_sequence: Option<i32>,
    /// Time of its last write in milliseconds since 1970.
    pub last_timestamp_ms: Option<i64>,
    /// Epoch of the transaction coordinator that ended its last transaction.
    pub coordinator_epoch: Option<i32>,
    /// First offset of its open transaction, if there is one.
    pub transaction_start: Option<Offset>,
}

impl Client {
    /// Returns the producers of partitions, ascending by id. Asks the leaders, or `broker` if it is given. The result
    /// contains every partition. The metadata of the topics must be known.
    pub async fn describe_producers(
        &self,
        partitions: &BTreeSet<TopicPartition>,
        broker: Option<NodeId>,
    ) -> PartitionResult<Vec<ActiveProducer>> {
        let topic_partitions = partitions.iter().map(|partition| (partition.clone(), ()));
        let no_leader = |partition: &TopicPartition| {
            Error::broker(error_subject(partition), ErrorCode::LEADER_NOT_AVAILABLE, None)
        };

        let results = match broker {
            Some(broker) if !partitions.is_empty() => {
                self.clone().producers_on(broker, topic_partitions.collect()).await
            }
            _ => self
                .ask_each_leader(topic_partitions, no_leader, Self::producers_on)
                .await
                .into_iter()
                .collect_map(),
        };
        self.note_denials("producers", results.values());
        results
    }

    /// Returns the active producers of partitions on one broker, ascending by id. The result contains every partition.
    async fn producers_on(
        self,
        broker: NodeId,
        partitions: Vec<(TopicPartition, ())>,
    ) -> PartitionResult<Vec<ActiveProducer>> {
        let topics = topics_of(
            partitions.iter().map(|(topic_partition, ())| (topic_partition, topic_partition.partition.0)),
            |name, indexes| TopicRequest::default().with_name(name).with_partition_indexes(indexes),
        );
        let build = |_| DescribeProducersRequest::default().with_topics(topics.clone());
        let call = format!("list the producers of partitions on broker {broker}");
        let answered = self.ask(Route::Broker(broker), &call, build).await;

        let mut results = PartitionResult::new();
        let request_error = match answered {
            Ok(answer) => {
                let topics = answer.response.topics;
                let found = by_partition(topics, |t| (t.name, t.partitions), |p| p.partition_index);
                results.extend(found.map(|(topic_partition, found)| {
                    let checked = check_code(
                        ApiKey::DescribeProducers,
                        error_subject(&topic_partition),
                        found.error_code,
                        found.error_message.as_ref(),
                    );
                    let mut producers: Vec<_> = found.active_producers.iter().map(producer).collect();
                    producers.sort_by_key(|producer| producer.id);
                    (topic_partition, checked.map(|()| producers))
                }));
                None
            }
            Err(error) => Some(error),
        };

        for (topic_partition, ()) in partitions {
            let what = error_subject(&topic_partition);
            results.entry(topic_partition).or_insert_with(|| match &request_error {
                Some(error) => Err(repeat(error, &what)),
                None => Err(missing_in_response(what)),
            });
        }
        results
    }
}

fn error_subject(partition: &TopicPartition) -> String {
    format!("list the producers of {partition}")
}

fn producer(state: &ProducerState) -> ActiveProducer {
    ActiveProducer {
        id: state.producer_id.0,
        epoch: state.producer_epoch,
        last_sequence: Some(state.last_sequence).filter(|number| *number >= 0),
        last_timestamp_ms: Some(state.last_timestamp).filter(|ms| *ms >= 0),
        coordinator_epoch: Some(state.coordinator_epoch).filter(|epoch| *epoch >= 0),
        transaction_start: Offset::from_wire(state.current_txn_start_offset),
    }
}
