//! Partitions reject writes although their brokers and disks work.

use kr_client::cluster_view::{Partition, Topic};
use kr_text::list::comma_separated;
use kr_text::shell::operand;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::partition::PartitionFinding;

pub(super) const NO_LEADER: Problem = Problem::of_cluster(120, &[]);
pub(super) const MIN_ISR_TOO_HIGH: Problem = Problem::of_cluster(130, &[]);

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

    Cause::new(CauseKind::MinIsrTooHigh, "partitions", "min.insync.replicas exceeds the number of replicas")
        .because([format!("{name} has only replicas {}", comma_separated(&partition.replicas))])
        .then(format!(
            "add replicas, or lower it: `kr topic config set {} min.insync.replicas={}`",
            operand(&topic.name),
            partition.replicas.len()
        ))
}
