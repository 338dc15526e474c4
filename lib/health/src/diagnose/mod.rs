//! Derives causes from facts, with the rules in [`crate::problems`]. Pure.
//!
//! The rules run from the quorum down to the groups. A symptom that an earlier cause explains counts as its effect.

mod group_findings;
mod group_summary;
mod groups;
mod ignored;
mod joint;
mod replicas;
mod subject;
#[cfg(test)]
pub(crate) mod tests;
mod unclear_wait;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use kr_wire::ids::NodeId;

pub use self::subject::causes_of;
use crate::cause::Cause;
use crate::facts::Facts;
use crate::kind::{CauseKind, Family};
use crate::partition::BrokerState;
use crate::problems::{
    absent_broker, connectors, expiring_certificate, failed_disk, flapping_broker, full_disk,
    hanging_transaction, lost_quorum, lost_voter, lost_zookeeper, no_answer, no_offsets_topic, slow_answers,
    split_quorum, stopped_writes, throttled_move, unclean_election, unsteady_controller,
};

/// Returns the causes of a cluster's problems, the most urgent first.
pub fn diagnose(facts: &Facts) -> Vec<Cause> {
    let mut causes = run_rules(facts);
    for cause in &mut causes {
        cause.scope.checks.extend(cause.kind.problem().checks);
    }
    causes.sort_by_key(urgency);
    joint::add(facts, &mut causes);
    causes
}

fn run_rules(facts: &Facts) -> Vec<Cause> {
    if let Some(cause) = no_answer::find(facts) {
        // The alarms of groups last until the groups are seen to recover.
        let mut causes = vec![cause];
        groups::add(facts, &mut causes);
        causes.retain(Cause::is_alarm);
        return causes;
    }

    let mut causes = Vec::new();
    causes.extend(split_quorum::find(facts));
    causes.extend(lost_quorum::find(facts));
    add_brokers(facts, &mut causes);
    lost_voter::add(facts, &mut causes);

    replicas::add(facts, &mut causes);
    for cause in &mut causes {
        absent_broker::advise(facts, cause);
        absent_broker::excuse_restart(facts, cause);
    }

    causes.extend(lost_zookeeper::find(facts));
    no_offsets_topic::add(facts, &mut causes);
    causes.extend(hanging_transaction::find(facts));
    causes.extend(connectors::find(facts));
    groups::add(facts, &mut causes);

    slow_answers::add(facts, &mut causes);
    causes.extend(stopped_writes::find(facts));
    causes.extend(throttled_move::find(facts));
    causes.extend(flapping_broker::find(facts));
    causes.extend(expiring_certificate::find(facts));
    causes.extend(unclean_election::find(facts));
    causes.extend(unsteady_controller::find(facts));
    causes
}

/// Returns the key by which causes are sorted.
fn urgency(cause: &Cause) -> impl Ord + use<> {
    let is_note = !cause.is_alarm();
    // A group without members can be a service whose consumers have all died, and a stopped broker may not return.
    let is_minor_note = is_note
        && cause.delay.is_none()
        && !matches!(cause.kind, CauseKind::StoppedGroup | CauseKind::BrokerDown);
    // Past elections come after what is as bad now, which often has caused them.
    let is_past = cause.kind.family() == Family::Past;
    (is_note, is_minor_note, Reverse(cause.severity), is_past, cause.kind.problem().rank)
}

/// Adds a cause for each broker that is out of service, and for each with a failed or full disk.
fn add_brokers(facts: &Facts, causes: &mut Vec<Cause>) {
    // A fenced broker without replicas or a vote may have been taken out of service.
    let mut needed: BTreeSet<NodeId> = facts.in_service().map(|broker| broker.id).collect();
    let mut with_offline_replicas = BTreeSet::new();
    let mut with_online_replicas: BTreeSet<NodeId> = BTreeSet::new();
    for (_, partition) in facts.partitions() {
        needed.extend(&partition.replicas);
        with_offline_replicas.extend(partition.offline.iter().copied());
        with_online_replicas.extend(partition.replicas.iter().filter(|id| !partition.offline.contains(id)));
    }
    // All replicas of a fenced broker count as offline, and it may have been fenced since the brokers were listed.
    let is_partly_offline = |id| with_offline_replicas.contains(&id) && with_online_replicas.contains(&id);
    let voters = facts.quorum.iter().flat_map(|quorum| &quorum.voters).map(|voter| voter.id);
    needed.extend(voters.filter(|id| facts.brokers.iter().any(|broker| broker.id == *id)));

    for id in needed {
        let of_quorum = causes.iter_mut().find(|cause| cause.scope.nodes.contains(&id));
        match (facts.broker_state(id), of_quorum) {
            (BrokerState::Unknown, _) => {}
            (BrokerState::Up, _) => {
                causes.extend(failed_disk::find(facts, id, is_partly_offline(id)));
                causes.extend(full_disk::find(facts, id));
            }
            (_, Some(of_quorum)) => of_quorum.scope.checks.extend(absent_broker::EFFECTS),
            (state, None) => causes.push(absent_broker::find(facts, id, state)),
        }
    }
}
