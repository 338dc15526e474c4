//! Additional conditions that must hold before a wait for a phase ends.

use std::collections::BTreeSet;

use super::{Facts, Node, Subject, list};
use crate::timeline::Phase;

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
