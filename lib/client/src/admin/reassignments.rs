//! Partition reassignments: start, cancel and list (KIP-455; Kafka 2.4 and newer).

use std::collections::BTreeMap;

use kafka_protocol::messages::alter_partition_reassignments_request::{
    ReassignablePartition, ReassignableTopic,
};
use kafka_protocol::messages::list_partition_reassignments_request::ListPartitionReassignmentsTopics;
use kafka_protocol::messages::{
    AlterPartitionReassignmentsRequest, BrokerId, ListPartitionReassignmentsRequest,
};
use kr_kafka::profile::ClusterProfile;
use kr_kafka::rules::Rule;
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::ids::NodeId;
use kr_wire::messages::ListPartitionReassignmentsResponse;
use kr_wire::messages::alter_partition_reassignments_response::ReassignablePartitionResponse;

use super::{by_partition, check_code, topics_of};
use crate::Client;
use crate::error::Error;
use crate::pool::ConnectionUse;
use crate::routing::Route;
use crate::topic_partition::TopicPartition;

/// Partition reassignment in progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reassignment {
    /// All current replicas, including those that are being added or removed.
    pub replicas: Vec<NodeId>,
    /// Replicas that are being added.
    pub adding: Vec<NodeId>,
    /// Replicas that are removed once the new ones are in sync.
    pub removing: Vec<NodeId>,
}

impl Reassignment {
    /// Returns the replicas after the reassignment.
    pub fn target(&self) -> Vec<NodeId> {
        self.replicas.iter().copied().filter(|node| !self.removing.contains(node)).collect()
    }

    /// Returns the replicas before the reassignment, which are restored if it is cancelled.
    pub fn origin(&self) -> Vec<NodeId> {
        self.replicas.iter().copied().filter(|node| !self.adding.contains(node)).collect()
    }

    /// Returns the replicas that must be in sync before the reassignment ends.
    pub fn awaited(&self, profile: ClusterProfile) -> Vec<NodeId> {
        let shrinks = self.adding.len() < self.removing.len();
        let rule = if shrinks { Rule::ShrinkAwaitsAllReplicas } else { Rule::MoveAwaitsAllReplicas };
        let awaits_all = profile.follows(rule);

        let kept = self.target().into_iter().filter(|id| awaits_all && !self.adding.contains(id));
        self.adding.iter().copied().chain(kept).collect()
    }

    /// Returns true if this reassignment must be cancelled before one to these replicas starts.
    ///
    /// A KRaft controller keeps the old list of added or of removed replicas if the new one is empty. It would then wait
    /// forever for a replica that is not wanted any more, or remove one that is.
    pub fn obstructs(&self, target: &[NodeId]) -> bool {
        let has_all = |all: &[NodeId], some: &[NodeId]| some.iter().all(|node| all.contains(node));
        has_all(&self.replicas, target) && !has_all(target, &self.adding)
            || has_all(target, &self.replicas) && !self.removing.is_empty()
    }
}

impl Client {
    /// Assigns new replicas to partitions, with the preferred leader first. `None` cancels the current reassignment.
    /// The result contains every partition.
    pub async fn alter_reassignments(
        &self,
        wanted: &BTreeMap<TopicPartition, Option<Vec<NodeId>>>,
    ) -> Result<BTreeMap<TopicPartition, Result<(), Error>>, Error> {
        let what = "reassign partitions";
        let timeout_ms = i32::try_from(self.options().request_timeout.as_millis()).unwrap_or(i32::MAX);
        let partitions = wanted.iter().map(|(name, replicas)| {
            let ids =
                replicas.as_ref().map(|replicas| replicas.iter().map(|node| BrokerId(node.0)).collect());
            let partition = ReassignablePartition::default().with_partition_index(name.partition.0);
            (name, partition.with_replicas(ids))
        });
        let topics = topics_of(partitions, |name, partitions| {
            ReassignableTopic::default().with_name(name).with_partitions(partitions)
        });

        let build = |_| {
            AlterPartitionReassignmentsRequest::default()
                .with_timeout_ms(timeout_ms)
                .with_topics(topics.clone())
        };
        let answer = self.ask(Route::Controller, what, build).await?;

        let results = answer.response.responses;
        let results = by_partition(results, |t| (t.name, t.partitions), |p| p.partition_index);
        let result = |(name, result): (TopicPartition, ReassignablePartitionResponse)| {
            let what = format!("reassign {name}");
            (
                name,
                check_code(
                    ApiKey::AlterPartitionReassignments,
                    what,
                    result.error_code,
                    result.error_message.as_ref(),
                ),
            )
        };
        let mut results = results.map(result).collect_map();

        for name in wanted.keys() {
            results.entry(name.clone()).or_insert_with(|| {
                let reason = "the response does not contain it".to_owned();
                Err(Error::Records { what: format!("reassign {name}"), reason })
            });
        }
        Ok(results)
    }

    /// Returns the reassignments in progress, for these partitions or for all.
    pub async fn list_reassignments(
        &self,
        partitions: Option<&[TopicPartition]>,
    ) -> Result<BTreeMap<TopicPartition, Reassignment>, Error> {
        let what = "list reassignments";
        let timeout_ms = i32::try_from(self.options().request_timeout.as_millis()).unwrap_or(i32::MAX);
        let topics = partitions.map(|partitions| {
            topics_of(
                partitions.iter().map(|topic_partition| (topic_partition, topic_partition.partition.0)),
                |name, indexes| {
                    ListPartitionReassignmentsTopics::default()
                        .with_name(name)
                        .with_partition_indexes(indexes)
                },
            )
        });
        let build = |_| {
            ListPartitionReassignmentsRequest::default()
                .with_timeout_ms(timeout_ms)
                .with_topics(topics.clone())
        };
        let answer = self.ask_forwarded(what, build).await;
        self.note_denials("reassignments", [&answer]);
        Ok(ongoing_reassignments(answer?.response))
    }

    /// Like [`Client::list_reassignments`] for all partitions, but without retries, on a connection without other
    /// pending requests: if the quorum has no leader, the response takes long.
    pub async fn list_reassignments_now(&self) -> Result<BTreeMap<TopicPartition, Reassignment>, Error> {
        let wait = self.options().request_timeout.min(self.options().timeout);
        let timeout_ms = i32::try_from(wait.as_millis()).unwrap_or(i32::MAX);
        let build =
            |_| ListPartitionReassignmentsRequest::default().with_timeout_ms(timeout_ms).with_topics(None);
        let response = self.once(Route::Controller, ConnectionUse::Forwarded, wait, build).await?.response;
        check_code(
            ApiKey::ListPartitionReassignments,
            "list reassignments",
            response.error_code,
            response.error_message.as_ref(),
        )?;
        Ok(ongoing_reassignments(response))
    }
}

fn ongoing_reassignments(
    response: ListPartitionReassignmentsResponse,
) -> BTreeMap<TopicPartition, Reassignment> {
    let nodes = |ids: Vec<BrokerId>| ids.into_iter().map(|id| NodeId(id.0)).collect();
    let found = by_partition(response.topics, |t| (t.name, t.partitions), |p| p.partition_index);
    let found = found.map(|(name, partition)| {
        let reassignment = Reassignment {
            replicas: nodes(partition.replicas),
            adding: nodes(partition.adding_replicas),
            removing: nodes(partition.removing_replicas),
        };
        (name, reassignment)
    });
    found.collect_map()
}
