//! Partitions reject writes although their brokers and disks work.

use kr_client::cluster_view::{Partition, Topic};
use kr_text::list::comma_separated;
use kr_text::shell::operand;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::partition::PartitionFinding;
use crate::remedy::Remedy;

pub(super) const NO_LEADER: Problem = Problem::of_cluster(120, &[]);
pub(super) const MIN_ISR_TOO_HIGH: Problem = Problem::of_cluster(130, &[]);

/// Returns the kind of cause for such a partition.
pub(crate) fn kind_of(partition: &Partition) -> CauseKind {
    if partition.leader.is_none() { CauseKind::NoLeader } else { CauseKind::MinIsrTooHigh }
}

/// Returns the cause for such a partition. It also stands for all others of its kind.
pub(crate) fn of(facts: &Facts, topic: &Topic, partition: &Partition) -> Cause {
    let name = format!("{}-{}", topic.name, partition.id);
    if partition.leader.is_none() {
        let findings = facts.findings(topic, partition);
        return Cause::new(
            CauseKind::NoLeader,
            "partitions",
            "no leader is elected although the brokers run",
        )
        .because(findings.iter().map(PartitionFinding::describe).map(|seen| format!("{name}: {seen}")))
        .then(format!("compare the replicas: `kr partition explain {}`", operand(&name)));
    }

    // With a minimum of all replicas, each restart of a broker would stop the writes again.
    let min_isr = partition.replicas.len().saturating_sub(1).max(1);
    Cause::new(CauseKind::MinIsrTooHigh, "partitions", "min.insync.replicas exceeds the number of replicas")
        .because([format!(
            "{name} has only replicas {}, so writes with acks=all are always refused",
            comma_separated(&partition.replicas)
        )])
        .then(format!("add replicas; see `kr topic describe {}`", operand(&topic.name)))
        .proposing("or lower the minimum", Remedy::SetMinIsr { topic: topic.name.clone(), min_isr })
}
