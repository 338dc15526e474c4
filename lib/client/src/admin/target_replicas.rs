//! Replicas of partitions that are being reassigned.
//!
//! The metadata of such a partition lists its old and its new replicas. Plans, copies and replication factors use the
//! target replicas instead, and get them from here.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_wire::ids::{NodeId, PartitionId};
use tokio::time::timeout;

use super::{Reassignment, ReplicationFactor, TopicPartition};
use crate::cluster_view::{Partition, Topic};
use crate::error::Error;
use crate::metadata_request::Topics;
use crate::{BoxFuture, Client};

/// Maximum time for the controller to list reassignments.
const LIST_WITHIN: Duration = Duration::from_secs(3);

/// Reassignments in progress, as far as they are known.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reassignments {
    /// Reassignments by partition.
    pub under_way: BTreeMap<TopicPartition, Reassignment>,
    /// True if they could not be listed. Every partition with replicas out of sync may then have one.
    pub is_unknown: bool,
}

impl Reassignments {
    /// Returns the reassignment of a partition.
    pub fn of(&self, topic: &str, partition: PartitionId) -> Option<&Reassignment> {
        if self.under_way.is_empty() {
            return None;
        }
        self.under_way.get(&TopicPartition::new(topic, partition))
    }

    /// Returns the replicas that are being added to a partition.
    pub fn adding(&self, topic: &str, partition: PartitionId) -> &[NodeId] {
        self.of(topic, partition).map_or(&[], |moving| &moving.adding)
    }

    /// Returns the replicas that a partition has after its reassignment, or those that it has now.
    pub fn target(&self, topic: &str, partition: &Partition) -> Vec<NodeId> {
        self.of(topic, partition.id).map_or_else(|| partition.replicas.clone(), Reassignment::target)
    }

    /// Changes topics to their state after the reassignments.
    pub fn set_targets(&self, topics: &mut [Topic]) {
        for Topic { name, partitions, .. } in topics {
            for partition in partitions {
                if let Some(moving) = self.of(name, partition.id) {
                    partition.replicas = moving.target();
                    partition.isr.retain(|node| !moving.removing.contains(node));
                }
            }
        }
    }

    /// Returns true if a partition is being reassigned, or `None` if this is unknown.
    pub fn is_reassigning(&self, topic: &str, partition: &Partition) -> Option<bool> {
        (!self.is_unknown || !may_be_reassigning(partition)).then(|| self.of(topic, partition.id).is_some())
    }

    /// Returns the replication factor that a topic has after its reassignments.
    pub fn replication_factor(&self, topic: &Topic) -> ReplicationFactor {
        let counts = topic.partitions.iter().map(|partition| match self.of(&topic.name, partition.id) {
            Some(moving) => moving.target().len(),
            None => partition.replicas.len(),
        });
        ReplicationFactor::from_counts(counts)
    }
}

/// Returns true if replicas are out of sync. Otherwise, the controller would have completed a reassignment.
fn may_be_reassigning(partition: &Partition) -> bool {
    partition.isr.len() < partition.replicas.len()
}

impl Client {
    /// Returns the reassignments that may concern these topics. The controller is asked only if replicas are out of sync.
    /// If it does not list them, the client records the gap ([`Client::take_hidden`]).
    pub fn reassignments_of<'a>(
        &'a self,
        topics: impl IntoIterator<Item = &'a Topic>,
    ) -> BoxFuture<'a, Reassignments> {
        let is_candidate = |topic: &&Topic| topic.partitions.iter().any(may_be_reassigning);
        self.read_reassignments(topics.into_iter().filter(is_candidate).collect())
    }

    /// Returns the topics as they are after their reassignments.
    pub async fn with_target_replicas(&self, mut topics: Vec<Topic>) -> Vec<Topic> {
        let reassignments = self.reassignments_of(&topics).await;
        reassignments.set_targets(&mut topics);
        topics
    }

    fn read_reassignments<'a>(&'a self, topics: Vec<&'a Topic>) -> BoxFuture<'a, Reassignments> {
        Box::pin(async move {
            if topics.is_empty() {
                return Reassignments::default();
            }
            let reason = match timeout(self.patience(LIST_WITHIN), self.list_reassignments(None)).await {
                Ok(Ok(under_way)) => {
                    let mut reassignments = Reassignments { under_way, is_unknown: false };
                    self.add_completed(&topics, &mut reassignments).await;
                    return reassignments;
                }
                // The denial is recorded already.
                Ok(Err(error)) if error.required_right().is_some() => None,
                Ok(Err(Error::Unsupported { .. })) => {
                    Some("brokers before Kafka 2.4 cannot list them".to_owned())
                }
                Ok(Err(error)) => Some(error.with_causes()),
                Err(_) => Some("no controller answered in time".to_owned()),
            };
            if let Some(reason) = reason {
                self.note_gap("reassignments", reason);
            }
            Reassignments { under_way: BTreeMap::new(), is_unknown: true }
        })
    }

    /// Adds the reassignments that ended after the topics were read, and that the controller no longer lists.
    async fn add_completed(&self, topics: &[&Topic], reassignments: &mut Reassignments) {
        let unexplained = topics.iter().flat_map(|topic| topic.partitions.iter().map(move |p| (*topic, p)));
        let unexplained: Vec<(&Topic, &Partition)> = unexplained
            .filter(|(topic, p)| may_be_reassigning(p) && reassignments.of(&topic.name, p.id).is_none())
            .collect();
        let mut names: Vec<&str> = unexplained.iter().map(|(topic, _)| topic.name.as_str()).collect();
        names.dedup();
        if names.is_empty() || self.refresh(Topics::Named(&names), self.patience(LIST_WITHIN)).await.is_err()
        {
            return;
        }
        let view = self.view();
        for (topic, before) in unexplained {
            let now = view.topic(&topic.name).and_then(|now| now.partition(before.id));
            if let Some(completed) = now.and_then(|now| completed_between(before, &now.replicas)) {
                reassignments
                    .under_way
                    .insert(TopicPartition::new(topic.name.as_str(), before.id), completed);
            }
        }
    }
}

/// Returns the reassignment that a partition had, if it has lost replicas since.
fn completed_between(before: &Partition, now: &[NodeId]) -> Option<Reassignment> {
    let missing_in = |all: &[NodeId], part: &[NodeId]| -> Vec<NodeId> {
        all.iter().copied().filter(|node| !part.contains(node)).collect()
    };
    let removing = missing_in(&before.replicas, now);
    (!removing.is_empty()).then(|| Reassignment {
        replicas: [now, &removing].concat(),
        adding: missing_in(now, &before.isr),
        removing,
    })
}
