//! Causes in the metadata quorum.

use kr_kafka::finding::Severity;
use kr_text::list::comma_separated;
use kr_wire::ids::NodeId;

use crate::cause::{Cause, CauseKind};
use crate::checks::quorum::{replaced_disks, split_quorums};
use crate::facts::Facts;
use crate::nodes::{Process, VoterProbe};

/// Number of controller changes within ten minutes that cause an alarm.
const FREQUENT_ELECTIONS: usize = 3;

/// Adds a quorum that is split or has no majority.
pub(super) fn add_outages(facts: &Facts, causes: &mut Vec<Cause>) {
    let views = split_quorums(facts);
    if !views.is_empty() {
        let cause =
            Cause::new(CauseKind::SplitQuorum, "quorum", "the bootstrap servers follow different quorums")
                .because(views)
                .because([
                    "the list mixes clusters, or nodes were formatted separately, as with --standalone"
                        .to_owned(),
                ])
                .then("stop writes, and compare the parts before you format any: `kr topic list -b ADDRESS`");
        causes.push(cause.error());
    }
    if facts.is_quorum_lost() {
        causes.push(without_leader(facts).error());
    } else if let Some(margin) = facts.margin().filter(|margin| margin.can_fail().is_none()) {
        let cause = Cause::new(CauseKind::QuorumLost, "quorum", "no majority of controllers")
            .because([format!("voters {} do not follow the leader", comma_separated(&margin.lost))])
            .because(facts.nodes.voters.iter().map(VoterProbe::describe))
            .then("bring these voters back, then `kr wait --for quorum`");
        causes.push(cause.on(margin.lost).error());
    }
}

fn without_leader(facts: &Facts) -> Cause {
    let probes = &facts.nodes.voters;
    // Controllers are often closed to clients. A node that also is a broker shows its state there.
    let is_silent = |id: &NodeId| {
        facts.unreachable.contains_key(id)
            || facts.nodes.processes.get(id).is_some_and(|process| *process != Process::Running)
    };
    let runs = |probe: &VoterProbe| {
        probe.process == Process::Running
            || facts.in_service().any(|broker| Some(broker.id) == probe.id && !is_silent(&broker.id))
    };
    let can_reach = probes.iter().any(|probe| probe.process == Process::Running);
    let is_down = |probe: &&VoterProbe| {
        !runs(probe)
            && (can_reach || probe.process == Process::Down || probe.id.as_ref().is_some_and(is_silent))
    };
    let mut down: Vec<NodeId> = probes.iter().filter(is_down).filter_map(|probe| probe.id).collect();
    if probes.is_empty() {
        down.extend(
            facts.quorum.iter().flat_map(|quorum| &quorum.voters).map(|voter| voter.id).filter(is_silent),
        );
    }
    let (ids, has_majority) =
        (comma_separated(&down), probes.iter().filter(|probe| runs(probe)).count() * 2 > probes.len());
    let (title, next) = match down.len() {
        // Silence does not show that there is no leader.
        _ if has_majority && facts.silent_quorum.is_some() => (
            "the quorum does not answer in time, although a majority of controllers runs".to_owned(),
            "allow more time with --timeout, or check the network between the controllers and their logs"
                .to_owned(),
        ),
        _ if has_majority => (
            "the quorum has no leader, although a majority of controllers runs".to_owned(),
            "check the network between the controllers, and their logs".to_owned(),
        ),
        0 => (
            "the controller quorum does not answer".to_owned(),
            "check that a majority of the controllers runs".to_owned(),
        ),
        1 => (
            format!("the quorum is lost: controller {ids} does not answer"),
            format!("bring controller {ids} back with its data"),
        ),
        _ => (
            format!("the quorum is lost: controllers {ids} do not answer"),
            format!("bring controllers {ids} back with their data"),
        ),
    };
    let doubt = match () {
        () if has_majority => Some(
            "the controllers are slow or cannot reach each other, or a voter has lost its disk and with it its vote".to_owned(),
        ),
        () if probes.is_empty() => facts.silent_quorum.clone(),
        () => (!can_reach).then(|| "the controllers may also be closed to this machine".to_owned()),
    };
    Cause::new(CauseKind::QuorumLost, "quorum", title)
        .because(probes.iter().map(VoterProbe::describe).chain(doubt))
        .because(["no leader is elected and no ISR changes, so those that brokers report are old".to_owned()])
        .then(format!("{next}, then `kr wait --for quorum`"))
        .on(down)
}

/// Adds the voters that do not follow the leader, unless their node already has a cause, and frequent elections.
pub(super) fn add_voters(facts: &Facts, causes: &mut Vec<Cause>) {
    let changes = facts.history.controller_changes;
    if changes >= FREQUENT_ELECTIONS {
        let cause = Cause::new(
            CauseKind::UnsteadyController,
            "quorum",
            format!("{changes} controller changes in 10 minutes"),
        );
        causes.push(cause.then("unless they were restarted, check the network and the disks of the controllers: `kr quorum replication`"));
    }
    let Some(margin) = facts.margin() else { return };
    for &id in &margin.lost {
        let known = causes
            .iter()
            .position(|cause| cause.kind < CauseKind::DiskFailed && cause.scope.nodes.contains(&id));
        let index =
            known.filter(|_| replaced_disks(facts).all(|(other, _)| other != id)).unwrap_or_else(|| {
                causes.push(lost_voter(facts, id));
                causes.len() - 1
            });
        let cause = &mut causes[index];
        cause.scope.checks.insert("Q02");
        if cause.kind != CauseKind::QuorumLost {
            cause.evidence.push(format!(
                "{} of {} voters are in sync: {}",
                margin.current(),
                margin.voters,
                margin.describe()
            ));
        }
        if margin.can_fail() == Some(0) {
            cause.severity = Severity::Error;
        }
    }
}

fn lost_voter(facts: &Facts, id: NodeId) -> Cause {
    let name = format!("controller {id}");
    if let Some((_, seen)) = replaced_disks(facts).find(|(other, _)| *other == id) {
        let cause = Cause::new(CauseKind::ControllerDiskLost, &name, format!("{name} has lost its disk"));
        return cause
            .because([seen])
            .then(format!("replace the voter: `kr quorum remove {id}`, then `kr quorum add {id}`"))
            .on([id]);
    }
    let probe = facts.nodes.voters.iter().find(|probe| probe.id == Some(id));
    let (state, next) = match probe.map(|probe| &probe.process) {
        Some(Process::Down) if facts.in_service().all(|broker| broker.id != id) => ("is down", "start"),
        Some(Process::Frozen) => ("is frozen", "check the process and the disk of"),
        Some(Process::Running) => ("is cut off from the leader, or still catches up", "check the network of"),
        _ => ("is behind or silent", "check the process, the network and the disk of"),
    };
    Cause::new(CauseKind::ControllerDown, &name, format!("{name} {state}"))
        .because(probe.map(VoterProbe::describe))
        .then(format!("{next} {name}, then `kr wait --for quorum`"))
        .on([id])
}
