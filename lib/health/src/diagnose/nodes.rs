//! Causes in single brokers: their processes, their connections and their disks.

use std::collections::BTreeSet;

use kr_wire::ids::NodeId;

use crate::cause::{Cause, CauseKind};
use crate::checks::brokers::nearly_full;
use crate::facts::Facts;
use crate::nodes::Process;
use crate::partition::{BrokerState, PartitionFinding, Reason};

/// Checks whose findings about a broker follow from its failure.
const BROKER_CHECKS: [&str; 4] = ["B01", "B02", "P13", "Q03"];

/// Adds a cause for each broker that is out of service, and for each with a failed or full disk.
pub(super) fn add(facts: &Facts, causes: &mut Vec<Cause>) {
    // A fenced broker without replicas or a vote may have been taken out of service.
    let mut needed: BTreeSet<NodeId> = facts.in_service().map(|broker| broker.id).collect();
    let mut with_offline_replicas = BTreeSet::new();
    for (_, partition) in facts.partitions() {
        needed.extend(&partition.replicas);
        with_offline_replicas.extend(partition.offline.iter().copied());
    }
    let voters = facts.quorum.iter().flat_map(|quorum| &quorum.voters).map(|voter| voter.id);
    needed.extend(voters.filter(|id| facts.brokers.iter().any(|broker| broker.id == *id)));
    for id in needed {
        match (facts.broker_state(id), causes.iter_mut().find(|cause| cause.scope.nodes.contains(&id))) {
            (BrokerState::Unknown, _) => {}
            (BrokerState::Up, _) => causes.extend(disks(facts, id, with_offline_replicas.contains(&id))),
            (_, Some(quorum)) => quorum.scope.checks.extend(BROKER_CHECKS),
            (state, None) => causes.push(absent(facts, id, state)),
        }
    }
}

fn absent(facts: &Facts, id: NodeId, state: BrokerState) -> Cause {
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
    cause.scope.checks.extend(BROKER_CHECKS);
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

fn disks(facts: &Facts, id: NodeId, has_offline_replicas: bool) -> impl Iterator<Item = Cause> {
    let (name, dirs) = (format!("broker {id}"), facts.nodes.log_dirs.get(&id).into_iter().flatten());
    let mut failed: Vec<String> = dirs
        .clone()
        .filter(|dir| dir.failure.is_some())
        .map(|dir| format!("log directory {} is offline", dir.path))
        .collect();
    if failed.is_empty() && has_offline_replicas {
        failed.push("the broker is in service, but the cluster lists replicas on it as offline".to_owned());
    }
    let full: Vec<String> =
        dirs.filter_map(|dir| Some(format!("{}: {}", dir.path, nearly_full(dir)?))).collect();
    let causes = [
        Cause::new(CauseKind::DiskFailed, &name, format!("a disk of {name} has failed"))
            .because(failed)
            .then(format!(
                "repair the disk or free space on it, restart {name}, then `kr wait --for isr-full`"
            )),
        Cause::new(CauseKind::DiskFull, &name, format!("a disk of {name} is nearly full"))
            .because(full)
            .then("reduce retention, add space, or move replicas; see `kr logdir list`"),
    ];
    causes.into_iter().filter(|cause| !cause.evidence.is_empty()).map(move |cause| cause.on([id]).error())
}
