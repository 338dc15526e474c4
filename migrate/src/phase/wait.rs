//! Decides whether a wait for a phase ends, and describes what it still waits for.

use std::collections::BTreeSet;

use super::{Assessment, Facts, Node, Subject, list, outage};
use crate::timeline::Phase;

/// Returns true if the requested phase is reached. The copy phase may have ended between two requests.
pub fn is_phase_reached(wanted: Phase, phase: Option<Phase>) -> bool {
    phase == Some(wanted) || wanted == Phase::Copy && phase > Some(Phase::Copy)
}

/// Describes why the wait cannot end even in the wanted phase: an unmet condition of that phase, or else the first alarm.
pub fn obstacle_to_phase(wanted: Phase, facts: &Facts, assessment: &Assessment) -> Option<String> {
    let first_alarm = assessment.alarms().next().map(|alarm| alarm.what.clone());
    unmet_condition(wanted, facts).or(first_alarm)
}

/// Describes the next step towards the wanted phase. If that is the start of the controllers, names one that does not
/// answer.
pub fn awaited_step(wanted: Phase, facts: &Facts, assessment: &Assessment) -> String {
    let awaits_controllers = wanted > Phase::ZooKeeper && assessment.phase == Some(Phase::ZooKeeper);
    if awaits_controllers && let Some(controller) = silent_controller(facts) {
        return controller;
    }
    assessment.next.clone()
}

/// Describes the first controller that does not answer.
fn silent_controller(facts: &Facts) -> Option<String> {
    let mut controllers = facts.nodes.iter().filter(|node| node.is_controller);
    controllers.find_map(|node| {
        Some(format!("the controller at {} does not answer: {}", node.address, node.seen.as_ref().err()?))
    })
}

/// Returns true if only further polls can tell whether a broker has just stopped, or runs without answering.
pub fn is_silence_undecided(facts: &Facts, assessment: &Assessment) -> bool {
    outage::is_undecided(facts, assessment.phase)
}

/// Describes the missing condition of a phase; `None` if the next step may start. Controllers count only if they were
/// given: no one should continue with half a quorum.
pub fn unmet_condition(wanted: Phase, facts: &Facts) -> Option<String> {
    if wanted != Phase::Final
        && let Some(outage) = &facts.outage
    {
        return Some(outage.clone());
    }

    let starting = list(facts.nodes.iter().filter(|node| node.lacks_metadata()).map(Node::name));
    if !starting.is_empty() {
        return Some(format!("brokers {starting} serve no metadata"));
    }

    // At startup, controllers create `/migration` in the chroot of their own `zookeeper.connect`.
    let is_elsewhere = facts.zookeeper.as_ref().is_some_and(|zookeeper| zookeeper.migration.is_none());
    if matches!(wanted, Phase::Controllers | Phase::Brokers) && is_elsewhere {
        let what = "/migration does not exist here (Q09): controllers and brokers must have the same zookeeper.connect";
        return Some(what.to_owned());
    }

    let needs_all = matches!(wanted, Phase::Controllers | Phase::Hybrid | Phase::DualWrite | Phase::Final);
    if needs_all { quorum(facts, None) } else { None }
}

/// A stopped controller still appears as a follower for a while, so each one must also respond, except one that is
/// about to be started.
pub(super) fn quorum(facts: &Facts, restarting: Option<&Subject>) -> Option<String> {
    let quorum = facts.quorum.as_ref()?;
    if quorum.leader.is_none() {
        return Some(quorum.refusal.clone().unwrap_or_else(|| "there is no active controller".to_owned()));
    }
    let silent = facts.nodes.iter().filter(|node| node.is_controller && node.seen.is_err());
    let silent = silent.filter(|node| restarting.is_none_or(|subject| !subject.is(node)));
    let is_restarting =
        |voter: i32| matches!(restarting, Some(Subject::Controller { id, .. }) if *id == voter);
    let absent = quorum.absent.iter().filter(|id| !is_restarting(**id)).map(ToString::to_string);
    let absent: BTreeSet<String> = absent.chain(silent.map(Node::name)).collect();
    (!absent.is_empty()).then(|| format!("controllers {} do not follow", list(absent)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copy_phase_is_also_reached_after_it_has_ended() {
        assert!(is_phase_reached(Phase::Hybrid, Some(Phase::Hybrid)));
        assert!(!is_phase_reached(Phase::Hybrid, Some(Phase::DualWrite)));
        assert!(!is_phase_reached(Phase::ZooKeeper, None));
        assert!(is_phase_reached(Phase::Copy, Some(Phase::DualWrite)));
        assert!(!is_phase_reached(Phase::Copy, Some(Phase::Brokers)));
    }
}
