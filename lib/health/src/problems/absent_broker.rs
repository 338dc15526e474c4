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
use crate::remedy::{Proposal, Remedy};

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
            .then("check its process and its advertised.listeners: `kr context doctor`")
            .proposing("if clients cannot reach it either, move its leadership", Remedy::Demote(id));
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

/// Adds the next step of the recovery from a lost broker. Its replicas are replaced last: an offline partition cannot be
/// copied, and a move onto the broker never ends.
pub(crate) fn advise(facts: &Facts, cause: &mut Cause) {
    let Some(&id) = cause.scope.nodes.first() else { return };
    if cause.kind != CauseKind::BrokerDown || cause.scope.partitions.is_empty() {
        return;
    }

    let mut hosted = facts.partitions().filter(|(_, partition)| partition.replicas.contains(&id));
    if let Some((topic, offline)) = hosted.find(|(_, partition)| partition.leader.is_none()) {
        let name = operand(&format!("{}-{}", topic.name, offline.id));
        cause.next.push(format!("if it will not return, see what is left: `kr partition explain {name}`"));
    } else if cause.effects.stalled_reassignments > 0 {
        cause.proposal = Some(Proposal {
            purpose: "if it will not return, cancel the moves onto it",
            remedy: Remedy::CancelStalledMoves,
            otherwise: Some("see the moves that wait for it: `kr reassign status`"),
        });
    } else {
        cause.proposal = Some(Proposal {
            purpose: "if it will not return, replace its replicas",
            remedy: Remedy::Drain(id),
            otherwise: Some("if it will not return, start an empty broker with the same id"),
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::tests::healthy;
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
}
