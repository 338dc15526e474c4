//! A voter does not follow the leader of the quorum.

use kr_kafka::finding::Severity;
use kr_wire::ids::NodeId;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::nodes::{Process, VoterProbe};
use crate::symptoms::quorum::replaced_disks;

pub(super) const DISK_LOST: Problem = Problem::of_cluster(90, &[CheckId::VoterDiskLost]);
pub(super) const DOWN: Problem = Problem::of_cluster(100, &[]);

/// Adds a cause for each voter that does not follow the leader, or extends the outage of its node. Sets the severity of
/// that cause: an error if the quorum tolerates no further failure, and only information during a restart.
pub(crate) fn add(facts: &Facts, causes: &mut Vec<Cause>) {
    let Some(margin) = facts.margin() else { return };
    for &id in &margin.lost {
        let has_new_disk = replaced_disks(facts).any(|(other, _)| other == id);
        let outage =
            causes.iter().position(|cause| cause.kind.is_outage() && cause.scope.nodes.contains(&id));
        // A replaced disk gets a cause of its own, even during an outage of the node.
        let index = match outage {
            Some(index) if !has_new_disk => index,
            _ => {
                causes.push(lost_voter(facts, id));
                causes.len() - 1
            }
        };

        let cause = &mut causes[index];
        cause.scope.checks.insert(CheckId::VoterBehind);
        if cause.kind != CauseKind::QuorumLost {
            cause.evidence.push(format!(
                "{} of {} voters are in sync: {}",
                margin.current(),
                margin.voters,
                margin.describe()
            ));
        }
        if cause.kind == CauseKind::ControllerDown && facts.history.is_restarting(id) {
            cause.severity = Severity::Information;
        } else if margin.can_fail() == Some(0) {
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
