//! Eligible leader replicas (ELR, KIP-966): replicas that may become leader although they are not in sync. Only
//! DescribeTopicPartitions reports them (Kafka 3.8 and newer). Everything else comes from Metadata, which all clusters
//! support.

use std::collections::BTreeMap;

use kafka_protocol::messages::describe_topic_partitions_request::{Cursor, TopicRequest};
use kafka_protocol::messages::{BrokerId, DescribeTopicPartitionsRequest, TopicName};
use kr_wire::ids::{NodeId, PartitionId};
use kr_wire::messages::describe_topic_partitions_response::DescribeTopicPartitionsResponsePartition;

use super::wire_text;
use crate::Client;
use crate::calls::Call;
use crate::error::Error;
use crate::routing::Route;
use crate::topic_partition::TopicPartition;

/// Maximum number of partitions per response (`DescribeTopicPartitionsRequest.ResponsePartitionLimit`, Kafka's
/// default).
const PARTITIONS_AT_A_TIME: i32 = 2000;

/// Replicas of a partition that are not in sync but probably have all committed records.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EligibleReplicas {
    /// Replicas that have all committed records and may become leader without data loss; `None` if the cluster does not
    /// support ELR.
    pub eligible: Option<Vec<NodeId>>,
    /// Replicas that had all committed records before an unclean shutdown; `None` if the cluster does not support ELR.
    pub last_known: Option<Vec<NodeId>>,
}

impl Client {
    /// Returns the eligible leader replicas of the partitions of topics, or `None` if the cluster is too old or `topics`
    /// is empty.
    pub async fn eligible_replicas(
        &self,
        topics: &[&str],
    ) -> Result<Option<BTreeMap<TopicPartition, EligibleReplicas>>, Error> {
        let what = "describe partitions";
        let versions = self.node_versions(Route::Any).await?;
        if versions.range(DescribeTopicPartitionsRequest::KEY).is_none() || topics.is_empty() {
            return Ok(None);
        }

        // The broker returns topics in the order of their names, and the cursor refers to that order.
        let mut names = topics.to_vec();
        names.sort_unstable();
        names.dedup();
        let topic = |name: &&str| TopicRequest::default().with_name(TopicName(wire_text(name)));
        let wanted: Vec<TopicRequest> = names.iter().map(topic).collect();

        let mut found = BTreeMap::new();
        let mut cursor: Option<Cursor> = None;
        loop {
            let build = |_| {
                DescribeTopicPartitionsRequest::default()
                    .with_topics(wanted.clone())
                    .with_response_partition_limit(PARTITIONS_AT_A_TIME)
                    .with_cursor(cursor.clone())
            };
            let response = self.ask(Route::Any, what, build).await?.response;
            for topic in &response.topics {
                let Some(name) = &topic.name else { continue };
                for partition in &topic.partitions {
                    let topic_partition =
                        TopicPartition::new(name.as_str(), PartitionId(partition.partition_index));
                    found.insert(topic_partition, eligible(partition));
                }
            }

            let next = response.next_cursor.map(|next| {
                Cursor::default().with_topic_name(next.topic_name).with_partition_index(next.partition_index)
            });
            // Stop if the cursor does not advance, because the loop would never end.
            let position = |cursor: &Cursor| (cursor.topic_name.clone(), cursor.partition_index);
            if next.is_none() || next.as_ref().map(position) <= cursor.as_ref().map(position) {
                return Ok(Some(found));
            }
            cursor = next;
        }
    }
}

fn eligible(partition: &DescribeTopicPartitionsResponsePartition) -> EligibleReplicas {
    let nodes = |ids: &Vec<BrokerId>| ids.iter().map(|id| NodeId(id.0)).collect();
    EligibleReplicas {
        eligible: partition.eligible_leader_replicas.as_ref().map(nodes),
        last_known: partition.last_known_elr.as_ref().map(nodes),
    }
}
