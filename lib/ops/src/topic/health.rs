//! Health of partitions, with the data that [`kr_health`] needs in addition to metadata.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::Client;
use kr_client::admin::{ConfigDetail, ConfigTarget, Reassignments, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_health::{Health, MinIsr, Replication};
use kr_kafka::rules::Rule;
use kr_text::count::counted;
use kr_wire::ids::NodeId;

use super::measure;
use crate::report::Failure;

/// Health of a partition. Several fields may be true at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartitionHealth {
    /// Worst state.
    pub state: Health,
    /// True if replicas are missing from the ISR.
    pub is_under_replicated: bool,
    /// True if fewer replicas are in sync than required, or there is no leader.
    pub is_under_min_isr: bool,
    /// True if exactly the required number of replicas is in sync.
    pub is_at_min_isr: bool,
    /// True if there is no leader.
    pub is_offline: bool,
}

/// Data that determines the health of partitions in addition to their metadata.
#[derive(Debug, Default)]
pub struct HealthFacts {
    /// `min.insync.replicas` by topic, if requested and known.
    pub min_isr: BTreeMap<String, MinIsr>,
    /// Reassignments in progress.
    pub reassignments: Reassignments,
    /// Failure for the topics to which the filter cannot be applied, because their `min.insync.replicas` is unknown.
    pub unjudged: Option<Failure>,
}

/// Purpose for which a command reads `min.insync.replicas`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MinIsrUse {
    /// It does not need the value.
    Unused,
    /// It shows the worst state, so it needs the value of the topics that may be below it.
    WorstState,
    /// It filters or counts by the value, and fails for topics whose value is unknown.
    Required,
}

impl HealthFacts {
    /// Requests the data that is needed for the partitions of topics.
    pub async fn look_up(client: &Client, topics: &[&Topic], min_isr_use: MinIsrUse) -> Self {
        let min_isr = match min_isr_use {
            MinIsrUse::Unused => BTreeMap::new(),
            MinIsrUse::Required => measure::min_isr(client, topics).await,
            MinIsrUse::WorstState if client.profile().await.follows(Rule::CapsMinIsr) => {
                let is_incomplete = |partition: &Partition| partition.isr.len() < partition.replicas.len();
                let suspects = topics.iter().filter(|topic| topic.partitions.iter().any(is_incomplete));
                measure::min_isr_by_name(client, suspects.map(|topic| topic.name.as_str())).await
            }
            // Here a topic can reject writes although all its replicas are in sync.
            MinIsrUse::WorstState => client.without_gaps(measure::min_isr(client, topics)).await,
        };

        let is_required = min_isr_use == MinIsrUse::Required;
        let is_unknown = |topic: &&&Topic| is_required && !min_isr.contains_key(&topic.name);
        let unknown: Vec<&str> = topics.iter().filter(is_unknown).map(|topic| topic.name.as_str()).collect();
        let unjudged = unknown_min_isr(client, &unknown).await;
        Self { min_isr, reassignments: client.reassignments_of(topics.iter().copied()).await, unjudged }
    }

    /// Returns the health of a partition.
    pub fn judge(&self, topic: &Topic, partition: &Partition) -> PartitionHealth {
        let replication = Replication::of(partition, self.reassignments.adding(&topic.name, partition.id));
        let min_isr = self.min_isr.get(&topic.name).copied();
        let is_reassigning = self.reassignments.of(&topic.name, partition.id).is_some();
        PartitionHealth {
            state: Health::new(replication, min_isr, is_reassigning),
            is_under_replicated: replication.is_under_replicated(),
            is_under_min_isr: min_isr.is_some() && replication.is_under_min(min_isr) == Some(true),
            is_at_min_isr: replication.is_at_min(min_isr) == Some(true),
            is_offline: partition.leader.is_none(),
        }
    }
}

/// Returns the failure for topics whose `min.insync.replicas` is unknown, with the cause for the first of them.
pub async fn unknown_min_isr(client: &Client, topics: &[&str]) -> Option<Failure> {
    let first = *topics.first()?;
    let targets = [ConfigTarget::Topic(first.to_owned())];
    let cause = match client.describe_all_configs(&targets, ConfigDetail::default()).await {
        Ok(described) => described.into_iter().find_map(|(_, configs)| configs.err()),
        Err(error) => Some(error),
    };
    let failure = match cause {
        Some(error) => Failure::of(first, &error),
        None => Failure::new("INCOMPLETE", first, format!("no value was reported for topic \"{first}\"")),
    };
    let count = counted(topics.len(), "topic");
    Some(Failure {
        message: format!("min.insync.replicas of {count} is unknown: {}", failure.message),
        ..failure
    })
}

/// Returns the partitions that have a leader which answers.
pub fn led_by_answering(topics: &[Topic], answers: impl Fn(NodeId) -> bool) -> Vec<TopicPartition> {
    let mut partitions = Vec::new();
    for topic in topics {
        let name: Arc<str> = topic.name.as_str().into();
        let led = topic.partitions.iter().filter(|partition| partition.leader.is_some_and(&answers));
        partitions.extend(led.map(|partition| TopicPartition::new(Arc::clone(&name), partition.id)));
    }
    partitions
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;

    #[test]
    fn partition_may_have_several_problems_at_once() {
        let partition = |leader: Option<i32>, isr: &[i32]| Partition {
            id: PartitionId(0),
            leader: leader.map(NodeId),
            leader_epoch: None,
            replicas: [1, 2, 3].map(NodeId).to_vec(),
            isr: isr.iter().map(|id| NodeId(*id)).collect(),
            offline: Vec::new(),
        };
        let topic = Topic { name: "t".to_owned(), id: None, is_internal: false, partitions: Vec::new() };
        let min_isr = MinIsr { configured: 2, is_capped: true };
        let facts = HealthFacts { min_isr: [("t".to_owned(), min_isr)].into(), ..HealthFacts::default() };
        let health = |leader, isr: &[i32]| {
            let health = facts.judge(&topic, &partition(leader, isr));
            [health.is_under_replicated, health.is_at_min_isr, health.is_under_min_isr, health.is_offline]
        };
        assert_eq!(health(Some(1), &[1, 2, 3]), [false, false, false, false]);
        assert_eq!(health(Some(1), &[1, 2]), [true, true, false, false]);
        assert_eq!(health(Some(1), &[1]), [true, false, true, false]);
        assert_eq!(health(None, &[1]), [true, false, true, true]);
    }
}
