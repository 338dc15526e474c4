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
        .then(format!("compare the replicas: `kr explain {}`", operand(&name)));
    }

    let is_growing = !facts.replication(topic, partition).adding.is_empty();
    let required =
        facts.min_isr(topic).and_then(|min| usize::try_from(min.of(partition.replicas.len())).ok());
    if let Some(required) = required.filter(|required| is_growing && *required <= partition.replicas.len()) {
        let in_sync = partition.isr.len();
        return Cause::new(CauseKind::MinIsrTooHigh, "partitions", "writes are refused until new replicas catch up")
            .because([format!("{name} is being reassigned, and has {in_sync} of the {required} in-sync replicas that acks=all needs")])
            .then("wait for the copy, or raise its throttle; see `kr reassign status`")
            .proposing("or lower the minimum until then", Remedy::SetMinIsr { topic: topic.name.clone(), min_isr: in_sync });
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

#[cfg(test)]
mod tests {
    use kr_client::admin::{Reassignment, TopicPartition};

    use super::*;
    use crate::checks::tests::{healthy, orders};

    #[test]
    fn partition_that_grows_from_one_replica_gets_a_minimum_that_it_meets() {
        let mut facts = healthy();
        let partition = &mut orders(&mut facts).partitions[0];
        let adding = partition.isr.split_off(1);
        let name = TopicPartition::new("orders", partition.id);
        let growing = Reassignment { replicas: partition.replicas.clone(), adding, removing: Vec::new() };
        facts.under_way.insert(name, growing);

        let cause = crate::diagnose(&facts).remove(0);

        assert_eq!(cause.title, "writes are refused until new replicas catch up");
        assert_eq!(
            cause.proposal.unwrap().remedy,
            Remedy::SetMinIsr { topic: "orders".to_owned(), min_isr: 1 }
        );
    }
}
