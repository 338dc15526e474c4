//! A voter does not follow the leader of the quorum.

use std::time::Duration;

use kr_kafka::finding::Severity;
use kr_text::duration::show_duration;
use kr_wire::ids::NodeId;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::facts::Facts;
use crate::history::{Handover, RESTART_TAKES};
use crate::kind::CauseKind;
use crate::nodes::{Process, VoterProbe};
use crate::quorum::{FaultTolerance, ReplicaProgress, ReplicaState, SILENT_AFTER};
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
            let effect = if margin.can_fail().is_some() {
                margin.describe()
            } else {
                "commits wait for the others".to_owned()
            };
            cause.evidence.push(format!(
                "{} of {} voters are in sync: {effect}",
                margin.current(),
                margin.voters
            ));
        }
        if cause.kind == CauseKind::ControllerDown && facts.history.is_restarting(id) {
            cause.severity = Severity::Information;
        } else if cause.kind == CauseKind::ControllerDown && has_just_resigned(facts, &margin, id) {
            cause.severity = Severity::Information;
            cause.evidence.push(format!(
                "the active controller has resigned, as in a restart, so this is an alarm only after {}",
                show_duration(RESTART_TAKES)
            ));
        } else if matches!(margin.can_fail(), None | Some(0)) {
            cause.severity = Severity::Error;
        }
    }
}

/// Returns true if a lost voter has just given up the leadership, as in a clean shutdown, and a majority remains.
fn has_just_resigned(facts: &Facts, margin: &FaultTolerance, id: NodeId) -> bool {
    let Some((age, handover)) = facts.history.handover else { return false };
    let Some(quorum) = facts.quorum.as_ref() else { return false };
    let Some(voter) = quorum.voters.iter().find(|voter| voter.id == id) else { return false };

    let is_resignation = handover.pause < SILENT_AFTER && crash_causes_pause(facts);
    let was_leader = handover.from.map_or(margin.lost == [id], |from| from == id);

    // A controller can still fetch from its successor while it shuts down.
    let progress = ReplicaProgress::of(quorum, voter);
    let has_fetched_since = progress.fetch_age.is_some_and(|fetch_age| fetch_age + SILENT_AFTER < age);
    let has_failed_since = has_fetched_since && progress.state() == ReplicaState::Silent;

    is_resignation && was_leader && !has_failed_since && margin.can_fail().is_some()
}

/// Returns true if voters wait at least Kafka's default time for a crashed leader, judging by the brokers' configs. A dev
/// cluster with shorter timeouts replaces a killed leader as quickly as one that resigns.
fn crash_causes_pause(facts: &Facts) -> bool {
    let settings = facts.nodes.configs.values().filter_map(|settings| settings.get(Handover::TIMEOUT_KEY));
    let shortest_ms = settings.filter_map(|setting| setting.value.parse::<u64>().ok()).min();
    shortest_ms.is_some_and(|ms| Duration::from_millis(ms) >= SILENT_AFTER)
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::tests::{healthy, settings};
    use crate::{Fact, History, PastEvent};

    const RESIGNED: Handover = Handover { from: Some(NodeId(3)), pause: Duration::from_millis(300) };

    fn silence(facts: &mut Facts, id: usize, seconds: i64) {
        let voters = &mut facts.quorum.as_mut().unwrap().voters;
        voters[id - 1].last_fetch_ms = voters[0].last_fetch_ms.map(|now| now - seconds * 1000);
    }

    fn set_timeout(facts: &mut Facts, ms: &str) {
        facts.nodes.configs.insert(NodeId(1), settings(&[(Handover::TIMEOUT_KEY, ms, false)]));
    }

    /// Judges voter 3, which has been silent since a handover this many seconds ago.
    fn is_alarm(seconds: u32, handover: Handover, change: fn(&mut Facts)) -> bool {
        let events = [(Duration::from_secs(seconds.into()), PastEvent::Handover(handover))];
        let mut facts = Facts { history: Fact::complete(History::from_events(events)), ..healthy() };
        set_timeout(&mut facts, "2000");
        silence(&mut facts, 3, seconds.into());
        change(&mut facts);

        let mut causes = Vec::new();
        add(&facts, &mut causes);
        causes.last().unwrap().is_alarm()
    }

    #[test]
    fn majority_is_lost_only_with_evidence_that_voters_have_failed() {
        let is_claimed = |seconds, unreachable: &[i32]| {
            let mut facts = healthy();
            [2, 3].into_iter().for_each(|id| silence(&mut facts, id, seconds));
            facts.unreachable.extend(unreachable.iter().map(|id| (NodeId(*id), "refused".to_owned())));

            let causes = crate::diagnose(&facts);
            assert!(causes[0].is_alarm());
            format!("{causes:?}").contains("no majority")
        };
        assert!(!is_claimed(3, &[]) && !is_claimed(3, &[2]));
        assert!(is_claimed(3, &[2, 3]) && is_claimed(10, &[]));
    }

    #[test]
    fn resigned_controller_gets_time_to_restart() {
        assert!(!is_alarm(20, RESIGNED, |_| {}));
        assert!(!is_alarm(20, Handover { from: None, ..RESIGNED }, |_| {}));
        assert!(is_alarm(120, RESIGNED, |_| {}), "stays away");
        assert!(is_alarm(20, RESIGNED, |facts| silence(facts, 2, 5)), "no majority");
        assert!(is_alarm(20, RESIGNED, |facts| silence(facts, 3, 5)), "returned and failed");
    }

    #[test]
    fn lost_voter_without_a_resignation_is_an_alarm() {
        assert!(is_alarm(20, Handover { pause: SILENT_AFTER, ..RESIGNED }, |_| {}));
        assert!(is_alarm(20, Handover { from: Some(NodeId(2)), ..RESIGNED }, |_| {}));
        assert!(is_alarm(20, RESIGNED, |facts| set_timeout(facts, "500")));
        assert!(is_alarm(20, RESIGNED, |facts| facts.nodes.configs.clear()));
    }
}
