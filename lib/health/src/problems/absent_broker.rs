//! A broker is out of service. A connection attempt tells whether it is down, frozen, cut off or only out of reach.

use kr_kafka::finding::Severity;
use kr_kafka::profile::MetadataStore;
use kr_kafka::topic_name::CONSUMER_OFFSETS;
use kr_text::duration::show_duration;
use kr_text::shell::operand;
use kr_wire::ids::NodeId;

use super::declaration::Problem;
use crate::cause::{Cause, Effects};
use crate::check_id::CheckId;
use crate::fact::Missing;
use crate::facts::Facts;
use crate::history::RESTART_TAKES;
use crate::kind::{CauseKind, Family};
use crate::nodes::Process;
use crate::partition::{BrokerState, PartitionFinding, Reason};
use crate::quorum::ReplicaProgress;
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

const ALLOW_MORE_TIME: &str = "if it is only slow, allow more time with --timeout";

/// Signs that a broker which does not answer is alive, with KRaft and without it.
const FOLLOWS_QUORUM: &str =
    "it accepts connections, is not fenced, and was in sync with the quorum a moment ago";
const STAYS_LISTED: &str = "it accepts connections, and the cluster still lists it";

fn cause_in(id: NodeId, kind: CauseKind, state: &str) -> Cause {
    let mut cause = Cause::new(kind, format!("broker {id}"), format!("broker {id} {state}")).on([id]);
    cause.scope.checks.extend(EFFECTS);
    cause
}

/// Returns the cause for a broker that is out of service. Its kind follows from the `state` that the cluster reports and
/// from the connection attempt to its process.
pub(crate) fn find(facts: &Facts, id: NodeId, state: BrokerState) -> Cause {
    let name = format!("broker {id}");
    let process = facts.nodes.processes.get(&id);

    let may_have_process = !matches!(process, None | Some(Process::Down));
    if state == BrokerState::ShutDown && may_have_process && facts.history.is_restarting(id) {
        return restarting(id);
    }
    // A silent broker is not fenced yet. If it also accepts connections, it may be slow instead of frozen.
    let may_be_slow = matches!(state, BrokerState::Silent(_)) && process == Some(&Process::Frozen);
    if may_be_slow && let Some(sign) = sign_of_life(facts, id) {
        return unresponsive(id, sign);
    }

    let (kind, title) = kind_and_title(facts, id, &state, process);
    let finding = PartitionFinding { broker: Some(id), cause: Reason::Broker(state) };
    let cause = cause_in(id, kind, title).because([finding.describe()]);
    if kind == CauseKind::BrokerUnreachable {
        let doubt = "it is not fenced: it has just failed, rejects connections, or cannot be reached from this machine";
        return cause
            .because([doubt.to_owned()])
            .then("check its process and its advertised.listeners: `kr context doctor`")
            .proposing("if clients cannot reach it either, move its leadership", Remedy::Demote(id));
    }

    let address = facts.brokers.iter().find(|broker| broker.id == id).map(|broker| &broker.address);
    let probe_evidence = address.zip(process).map(|(address, process)| match process {
        Process::Running | Process::Frozen => process.conclusion().to_owned(),
        _ => format!("{address} {}", process.observation()),
    });
    let next = process.and_then(|process| process.next(&name)).unwrap_or_else(|| finding.next());
    let cause = cause
        .because(probe_evidence)
        .because(failed_rack(facts, id))
        .because(lost_coordinator(facts, id))
        .then(format!("{next}, then `kr wait --for isr-full`"));
    if may_be_slow { cause.then(ALLOW_MORE_TIME) } else { cause }
}

/// Names the rack of a broker if it has several brokers, and all of them have failed.
fn failed_rack(facts: &Facts, id: NodeId) -> Option<String> {
    let rack = facts.brokers.iter().find(|broker| broker.id == id)?.rack.as_ref()?;
    let in_rack: Vec<_> = facts.brokers.iter().filter(|broker| broker.rack.as_ref() == Some(rack)).collect();

    let has_failed = in_rack.len() > 1 && in_rack.iter().all(|broker| broker.is_fenced == Some(true));
    has_failed.then(|| format!("all {} brokers of rack {rack} are out of service", in_rack.len()))
}

/// Reports the groups that have lost their coordinator with a broker. No broker lists them, so they cannot be counted.
fn lost_coordinator(facts: &Facts, id: NodeId) -> Option<String> {
    let partitions = &facts.topics.iter().find(|topic| topic.name == CONSUMER_OFFSETS)?.partitions;
    let hosted = partitions.iter().filter(|partition| partition.replicas.contains(&id));
    let offline = hosted.filter(|partition| partition.leader.is_none()).count();

    let total = partitions.len();
    (offline > 0).then(|| {
        format!("groups in {offline} of {total} partitions of {CONSUMER_OFFSETS} cannot join or commit")
    })
}

/// Names the failure of a broker from its `state` in the cluster and the connection attempt to its `process`.
fn kind_and_title(
    facts: &Facts,
    id: NodeId,
    state: &BrokerState,
    process: Option<&Process>,
) -> (CauseKind, &'static str) {
    let is_missed_by_quorum =
        facts.is_quorum_lost() || facts.margin().is_some_and(|margin| margin.lost.contains(&id));
    let is_down = state.is_down(process, is_missed_by_quorum);

    match (state, process) {
        (BrokerState::ShutDown, _) if is_down => (CauseKind::BrokerDown, "is down after a clean shutdown"),
        _ if is_down => (CauseKind::BrokerDown, "is down"),
        (BrokerState::Silent(_), Some(Process::Frozen)) => {
            (CauseKind::BrokerFrozen, "is frozen or very slow")
        }
        (BrokerState::Silent(_), _) => (CauseKind::BrokerUnreachable, "does not answer"),
        (_, Some(Process::Frozen)) => (CauseKind::BrokerFrozen, "is frozen"),
        (_, Some(Process::Running)) => (CauseKind::BrokerCutOff, "is cut off from the controller"),
        (BrokerState::Fenced, None) => (CauseKind::BrokerDown, "is fenced"),
        // A frozen process stops accepting connections when its backlog is full.
        _ => (CauseKind::BrokerDown, "is down, frozen or cut off"),
    }
}

/// Returns the sign that a broker is alive although it does not answer, if there is one.
fn sign_of_life(facts: &Facts, id: NodeId) -> Option<&'static str> {
    if follows_quorum(facts, id) {
        return Some(FOLLOWS_QUORUM);
    }
    let has_no_quorum = facts.profile.store != MetadataStore::KRaft && facts.quorum.is_none();
    has_no_quorum.then_some(STAYS_LISTED)
}

/// Returns true if a node leads the quorum, or has just fetched from its leader.
fn follows_quorum(facts: &Facts, id: NodeId) -> bool {
    let Some(quorum) = facts.quorum.as_ref() else { return false };
    let mut own = quorum.voters.iter().chain(&quorum.observers).filter(|replica| replica.id == id);
    !facts.is_quorum_lost() && own.any(|replica| ReplicaProgress::of(quorum, replica).keeps_up())
}

/// Returns the cause for a broker that serves other nodes, but no new client. A restart could do more harm than good.
fn unresponsive(id: NodeId, sign_of_life: &str) -> Cause {
    cause_in(id, CauseKind::BrokerUnreachable, "does not answer in time")
        .because([
            sign_of_life.to_owned(),
            "possible: it has reached max.connections, is very slow, or has only just frozen".to_owned(),
        ])
        .then(format!(
            "check its connections and its load; before you restart it, see `kr broker can-stop {id}`"
        ))
        .then(ALLOW_MORE_TIME)
}

/// Returns the cause for a broker whose process is still ending, or is starting again.
fn restarting(id: NodeId) -> Cause {
    cause_in(id, CauseKind::BrokerDown, "is down after a clean shutdown")
        .because(["its process may be stopping or starting".to_owned()])
        .then("once it has started, run `kr wait --for isr-full`")
}

/// Turns the cause into a note while a clean restart explains it, and all partitions take writes.
pub(crate) fn excuse_restart(facts: &Facts, cause: &mut Cause) {
    let is_restart = cause.kind.family() == Family::AbsentBroker
        && cause.scope.nodes.iter().all(|id| facts.history.is_restarting(*id));
    let is_starting = cause.kind == CauseKind::BrokerUnreachable
        && cause.scope.nodes.iter().all(|id| facts.history.has_just_returned(*id));
    let harm = if is_starting { Effects { silent_leader: 0, ..cause.effects } } else { cause.effects };
    if !is_restart || harm.stops_writes() {
        return;
    }

    let mut affected =
        facts.topics.iter().filter(|topic| cause.scope.partitions.contains_key(topic.name.as_str()));
    let are_configs_unavailable = matches!(facts.topic_configs.why_missing(), Some(Missing::Unavailable(_)));
    if are_configs_unavailable && affected.any(|topic| facts.min_isr(topic).is_none()) {
        return;
    }
    cause.severity = Severity::Information;
    cause.evidence.push(format!(
        "this may be a restart, so it is an alarm only after {}",
        show_duration(RESTART_TAKES)
    ));
}

/// Adds the next step of the recovery from a lost broker. Its replicas are replaced last: an offline partition cannot be
/// copied, and a move onto the broker never ends.
pub(crate) fn advise(facts: &Facts, cause: &mut Cause) {
    let Some(&id) = cause.scope.nodes.first() else { return };
    let is_down = cause.kind == CauseKind::BrokerDown;
    let is_absent = is_down || matches!(cause.kind, CauseKind::BrokerFrozen | CauseKind::BrokerCutOff);
    if !is_absent || cause.scope.partitions.is_empty() {
        return;
    }

    let offline = || facts.partitions().filter(|(_, partition)| partition.leader.is_none());
    let own_offline = offline().find(|(_, partition)| partition.replicas.contains(&id));
    if is_down && let Some((topic, partition)) = own_offline {
        let name = operand(&format!("{}-{}", topic.name, partition.id));
        cause.next.push(format!("if it will not return, see what is left: `kr explain {name}`"));
    }

    if cause.effects.stalled_reassignments > 0 {
        // Cancelling deletes the new replicas, which may be all that is left of an offline partition.
        if offline().any(|(topic, partition)| facts.reassignment(topic, partition).is_some()) {
            return;
        }
        cause.proposal = Some(Proposal {
            purpose: "if it will not return, cancel the moves that wait for it",
            remedy: Remedy::CancelStalledMoves,
            otherwise: Some("see the moves that wait for it: `kr reassign status`"),
        });
    } else if is_down && own_offline.is_none() {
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
    use crate::BrokerStep::{Fenced, ShuttingDown};
    use crate::checks::tests::{healthy, orders, partition};
    use crate::diagnose::tests::{fence, lagging, steps_of_broker_3, summaries};
    use crate::fact::Fact;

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
    fn rack_is_named_only_if_all_of_its_several_brokers_have_failed() {
        let mut facts = healthy();
        fence(&mut facts, 3, Process::Down);
        assert_eq!(failed_rack(&facts, NodeId(3)), None, "its only broker");

        facts.brokers[1].rack = Some("r3".to_owned());
        assert_eq!(failed_rack(&facts, NodeId(3)), None, "broker 2 works");

        fence(&mut facts, 2, Process::Down);
        assert_eq!(failed_rack(&facts, NodeId(3)).unwrap(), "all 2 brokers of rack r3 are out of service");
    }

    #[test]
    fn groups_are_reported_as_blocked_only_if_their_offsets_are_offline() {
        for (replicas, is_reported) in [(&[3][..], true), (&[3, 1, 2], false)] {
            let mut facts = healthy();
            facts.topics[0].partitions[0] = partition(0, replicas);
            fence(&mut facts, 3, Process::Down);

            let evidence = crate::diagnose(&facts)[0].evidence.concat();
            assert_eq!(evidence.contains("cannot join or commit"), is_reported, "{evidence}");
        }
    }

    #[test]
    fn clean_shutdown_is_a_note_only_while_it_is_recent_and_harmless() {
        let is_alarm = |stage: fn(&mut Facts)| {
            let mut facts =
                Facts { history: Fact::complete(steps_of_broker_3(&[ShuttingDown, Fenced])), ..healthy() };
            stage(&mut facts);
            fence(&mut facts, 3, Process::Down);
            crate::diagnose(&facts)[0].is_alarm()
        };

        assert!(!is_alarm(|_| ()));
        assert!(is_alarm(|facts| *facts.history = steps_of_broker_3(&[Fenced])), "crash");
        assert!(is_alarm(|facts| facts.history.broker_events[1].age = RESTART_TAKES), "does not return");
        assert!(is_alarm(|facts| orders(facts).partitions[0] = partition(0, &[1, 3])), "below min ISR");
    }

    #[test]
    fn silent_broker_is_frozen_only_if_the_quorum_misses_it_too() {
        let mut facts = healthy();
        facts.unreachable.insert(NodeId(3), "no answer".to_owned());
        facts.nodes.processes.insert(NodeId(3), Process::Frozen);
        assert_eq!(crate::diagnose(&facts)[0].kind, CauseKind::BrokerUnreachable);

        facts.quorum.as_mut().unwrap().voters[2].last_fetch_ms = Some(0);
        assert_eq!(crate::diagnose(&facts)[0].kind, CauseKind::BrokerFrozen);

        *facts.quorum = None;
        facts.profile.store = MetadataStore::ZooKeeper;
        assert_eq!(crate::diagnose(&facts)[0].kind, CauseKind::BrokerUnreachable);
    }

    #[test]
    fn broker_that_is_silent_just_before_or_after_its_restart_is_a_note() {
        for steps in [&[ShuttingDown][..], &[ShuttingDown, Fenced, crate::BrokerStep::Unfenced]] {
            let mut facts =
                Facts { history: Fact::complete(steps_of_broker_3(steps)), ..lagging(&[(3, 1), (3, 2)]) };
            facts.unreachable.insert(NodeId(3), "refused".to_owned());
            assert_eq!(crate::diagnose(&facts)[0].is_alarm(), steps == [ShuttingDown], "as a leader");

            orders(&mut facts).partitions.pop();
            assert!(!crate::diagnose(&facts)[0].is_alarm(), "{steps:?}");
        }
    }
}
