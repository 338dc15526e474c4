//! Health of partitions: the data that [`kr_client::health`] needs in addition to metadata, and options to filter by
//! health.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::{ConfigDetail, ConfigTarget, Hidden, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_client::health::{AddedReplicas, MinIsr, Replication};
use kr_wire::ids::NodeId;

use super::measure;
use crate::commands::prelude::*;

/// Kinds of ill partitions to select.
#[derive(Clone, Copy, Debug, Default, Args)]
pub struct HealthArgs {
    /// Only show topics or partitions with replicas missing from the ISR
    #[arg(long, alias = "under-replicated-partitions")]
    under_replicated: bool,
    /// Only show topics or partitions with fewer in-sync replicas than min.insync.replicas
    #[arg(long, alias = "under-min-isr-partitions")]
    under_min_isr: bool,
    /// Only show topics or partitions with exactly min.insync.replicas in-sync replicas
    #[arg(long, alias = "at-min-isr-partitions")]
    at_min_isr: bool,
    /// Only show topics or partitions without a leader
    #[arg(long, aliases = ["unavailable", "unavailable-partitions"])]
    offline: bool,
}

impl HealthArgs {
    /// Returns true if no filter is selected, so that every partition matches.
    pub fn wants_all(self) -> bool {
        !(self.under_replicated || self.under_min_isr || self.at_min_isr || self.offline)
    }

    /// Returns true if the filter requires `min.insync.replicas`.
    fn needs_min_isr(self) -> bool {
        self.under_min_isr || self.at_min_isr
    }

    /// Returns true if a partition with this health matches.
    pub fn wants(self, health: PartitionHealth) -> bool {
        self.wants_all()
            || self.under_replicated && health.is_under_replicated
            || self.under_min_isr && health.is_under_min_isr
            || self.at_min_isr && health.is_at_min_isr
            || self.offline && health.is_offline
    }
}

/// Health of a partition. Several fields may be true at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartitionHealth {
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
    added: AddedReplicas,
    /// Failure for the topics to which the filter cannot be applied, because their `min.insync.replicas` is unknown.
    pub unjudged: Option<Failure>,
}

impl HealthFacts {
    /// Requests the data that is needed for the partitions of topics.
    pub async fn look_up(client: &Client, topics: &[&Topic], wanted: HealthArgs) -> Self {
        let needs_min_isr = wanted.needs_min_isr() && !topics.is_empty();
        let min_isr = if needs_min_isr { measure::min_isr(client, topics).await } else { BTreeMap::new() };
        let is_unknown = |topic: &&&Topic| needs_min_isr && !min_isr.contains_key(&topic.name);
        let unknown: Vec<&str> = topics.iter().filter(is_unknown).map(|topic| topic.name.as_str()).collect();
        let unjudged = unknown_min_isr(client, &unknown).await;
        Self { min_isr, added: client.added_replicas(topics.iter().copied()).await, unjudged }
    }

    /// Returns the health of a partition.
    pub fn judge(&self, topic: &Topic, partition: &Partition) -> PartitionHealth {
        let replication = Replication::of(partition, self.added.of(&topic.name, partition.id));
        let min_isr = self.min_isr.get(&topic.name).copied();
        PartitionHealth {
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

/// Returns the failure of a command whose verdict is about all objects, although some may be hidden.
pub fn hidden_failure(hidden: &Hidden) -> Failure {
    let kind = if hidden.needs.is_some() { Kind::Denied } else { Kind::Failed };
    Failure { kind, ..Failure::new("INCOMPLETE", hidden.subject, hidden.to_string()) }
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
