//! A broker is out of service. A connection attempt tells whether it is down, frozen, cut off or only out of reach.

use kr_text::shell::operand;
use kr_wire::ids::NodeId;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::nodes::Process;
use crate::partition::{BrokerState, PartitionFinding, Reason};

pub(super) const DOWN: Problem = Problem::of_cluster(40, &[]);
pub(super) const FROZEN: Problem = Problem::of_cluster(50, &[]);
pub(super) const CUT_OFF: Problem = Problem::of_cluster(60, &[]);
pub(super) const UNREACHABLE: Problem = Problem::of_cluster(70, &[]);

/// Checks whose findings about a broker follow from its failure.
pub(crate) const EFFECTS: [CheckId; 4] = [
    CheckId::FencedBroker,
    CheckId::UnreachableBroker,
    CheckId::ReplicasOnUnknownBroker,
    CheckId::ObserverBehind,
];

pub(crate) fn find(facts: &Facts, id: NodeId, state: BrokerState) -> Cause {
    let name = format!("broker {id}");
    let process = facts.nodes.processes.get(&id);
    // Until the controller fences a broker, only the quorum can confirm that other nodes miss it too.
    let is_missed = facts.is_quorum_lost() || facts.margin().is_some_and(|margin| margin.lost.contains(&id));
    // A broker that is not fenced still sends heartbeats, or has only just stopped.
    let is_only_late = matches!(state, BrokerState::Silent(_)) && process == Some(&Process::Frozen);

    let (kind, title) = match (&state, process) {
        (BrokerState::ShutDown, None | Some(Process::Down)) => {
            (CauseKind::BrokerDown, "is down after a clean shutdown")
        }
        _ if is_only_late => (CauseKind::BrokerFrozen, "is frozen or very slow"),
        (_, Some(Process::Frozen)) => (CauseKind::BrokerFrozen, "is frozen"),
        (BrokerState::Silent(_), _) if !is_missed || process != Some(&Process::Down) => {
            (CauseKind::BrokerUnreachable, "does not answer")
        }
        (_, Some(Process::Down)) => (CauseKind::BrokerDown, "is down"),
        (_, Some(Process::Running)) => (CauseKind::BrokerCutOff, "is cut off from the controller"),
        (BrokerState::Fenced, None) => (CauseKind::BrokerDown, "is fenced"),
        // A frozen process stops accepting connections when its backlog is full.
        _ => (CauseKind::BrokerDown, "is down, frozen or cut off"),
    };

    let finding = PartitionFinding { broker: Some(id), cause: Reason::Broker(state) };
    let mut cause = Cause::new(kind, &name, format!("{name} {title}")).because([finding.describe()]).on([id]);
    cause.scope.checks.extend(EFFECTS);
    if kind == CauseKind::BrokerUnreachable {
        let doubt = "it is not fenced: it has just failed, or only this machine cannot reach it";
        return cause
            .because([doubt.to_owned()])
            .then("check its process and its advertised.listeners: `kr context doctor`");
    }

    let address = facts.brokers.iter().find(|broker| broker.id == id).map(|broker| &broker.address);
    let seen = address.zip(process).map(|(address, process)| match process {
        Process::Running | Process::Frozen => process.conclusion().to_owned(),
        _ => format!("{address} {}", process.observation()),
    });
    let next = process.and_then(|process| process.next(&name)).unwrap_or_else(|| finding.next());
    let cause = cause.because(seen).then(format!("{next}, then `kr wait --for isr-full`"));
    if is_only_late { cause.then("if it is only slow, allow more time with --timeout") } else { cause }
}

/// Adds the steps that depend on the partitions which the broker affects.
pub(crate) fn advise(facts: &Facts, cause: &mut Cause) {
    let Some(&id) = cause.scope.nodes.first() else { return };
    if cause.kind == CauseKind::BrokerDown && !cause.scope.partitions.is_empty() {
        cause.next.push(format!("if it will not return, {}", without_broker(facts, cause, id)));
    }
    if cause.kind == CauseKind::BrokerUnreachable && has_successor(facts, id) {
        cause
            .next
            .push(format!("if clients cannot reach it either, move its leadership: `kr broker demote {id}`"));
    }
}

/// Returns true if another broker can take over a partition that this one leads.
fn has_successor(facts: &Facts, id: NodeId) -> bool {
    let mut led = facts.partitions().filter(|(_, partition)| partition.leader == Some(id));
    led.any(|(_, partition)| partition.isr.iter().any(|other| facts.broker_state(*other) == BrokerState::Up))
}

/// Returns the next step of the recovery from a lost broker. Its replicas are replaced last: an offline partition cannot
/// be copied, and a move onto the broker never ends.
fn without_broker(facts: &Facts, cause: &Cause, id: NodeId) -> String {
    let hosted = || facts.partitions().filter(|(_, partition)| partition.replicas.contains(&id));

    if let Some((topic, offline)) = hosted().find(|(_, partition)| partition.leader.is_none()) {
        let name = format!("{}-{}", topic.name, offline.id);
        return format!("see what is left: `kr partition explain {}`", operand(&name));
    }
    if cause.effects.stalled_reassignments > 0 {
        return "cancel the moves onto it: `kr reassign cancel --stalled`".to_owned();
    }

    let can_drain = hosted()
        .all(|(_, partition)| facts.in_service().any(|broker| !partition.replicas.contains(&broker.id)));
    if can_drain {
        format!("replace its replicas: `kr reassign plan drain {id} --out plan.json`")
    } else {
        "start an empty broker with the same id".to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::tests::{healthy, orders, partition};
    use crate::diagnose;
    use crate::diagnose::tests::{fence, summaries};

    #[test]
    fn failed_node_is_one_cause_that_names_the_state_of_its_process() {
        for (process, state) in [
            (Process::Down, "down"),
            (Process::Frozen, "frozen"),
            (Process::Running, "cut off from the controller"),
            (Process::NoRoute, "down, frozen or cut off"),
        ] {
            let mut facts = healthy();
            fence(&mut facts, 3, process);
            assert_eq!(summaries(&facts), [format!("broker 3 is {state}: 4 partitions under-replicated")]);
        }
    }

    #[test]
    fn drain_is_advised_only_if_another_broker_can_take_the_replicas() {
        for (replicas, advice) in
            [(&[1, 2, 3][..], "an empty broker with the same id"), (&[1, 3], "plan drain 3")]
        {
            let mut facts = healthy();
            facts.topics[0].partitions = vec![partition(0, &[1, 2])];
            orders(&mut facts).partitions = vec![partition(0, replicas)];
            fence(&mut facts, 3, Process::Down);

            let steps = diagnose(&facts).remove(0).next;
            assert!(steps[1].contains(advice), "{steps:?}");
        }
    }

    #[test]
    fn unreachable_broker_is_demoted_only_if_another_one_can_lead() {
        for (replicas, is_advised) in [(&[3, 1][..], true), (&[3], false), (&[1, 3], false)] {
            let mut facts = healthy();
            orders(&mut facts).partitions = vec![partition(0, replicas)];
            facts.unreachable.insert(NodeId(3), "refused".to_owned());

            let steps = diagnose(&facts).remove(0).next.concat();
            assert_eq!(steps.contains("`kr broker demote 3`"), is_advised, "{replicas:?}");
        }
    }
}
