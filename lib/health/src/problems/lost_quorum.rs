//! The quorum has no leader, or its leader has no majority.

use std::time::Duration;

use kr_text::list::comma_separated;
use kr_wire::ids::NodeId;

use super::declaration::Problem;
use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::nodes::{Process, VoterProbe};
use crate::quorum::ReplicaProgress;

/// Time without a fetch that no overloaded machine explains.
const FAILED_AFTER: Duration = Duration::from_secs(10);

pub(super) const PROBLEM: Problem = Problem::of_cluster(30, &[CheckId::LostQuorum]);

pub(crate) fn find(facts: &Facts) -> Option<Cause> {
    if facts.is_quorum_lost() {
        return Some(without_leader(facts).error());
    }

    // Voters that only lag, as on a busy machine, still form a majority. A leader without one resigns within seconds.
    let margin = facts.margin()?;
    let failed = margin.lost.iter().filter(|id| has_failed(facts, **id)).count();
    if margin.voters - failed >= margin.majority() {
        return None;
    }

    let cause = Cause::new(CauseKind::QuorumLost, "quorum", "no majority of controllers")
        .because([format!("voters {} do not follow the leader", comma_separated(&margin.lost))])
        .because(facts.nodes.voters.iter().map(VoterProbe::describe))
        .then("bring these voters back, then `kr wait --for quorum`");
    Some(cause.on(margin.lost).error())
}

/// Returns true if a voter does not answer this machine either, or has not fetched for a long time.
fn has_failed(facts: &Facts, id: NodeId) -> bool {
    let fetch_age = facts.quorum.as_ref().and_then(|quorum| {
        ReplicaProgress::of(quorum, quorum.voters.iter().find(|voter| voter.id == id)?).fetch_age
    });
    silent_voters(facts).contains(&id) || fetch_age.is_none_or(|age| age >= FAILED_AFTER)
}

/// Returns the cause for a quorum without a known leader. Its advice depends on whether a majority of the voters runs.
fn without_leader(facts: &Facts) -> Cause {
    let probes = &facts.nodes.voters;
    let down = silent_voters(facts);
    let has_majority = probes.iter().filter(|probe| runs(facts, probe)).count() * 2 > probes.len();

    let ids = comma_separated(&down);
    let (title, next) = match down.len() {
        // Silence does not show that there is no leader.
        _ if has_majority && facts.silent_quorum().is_some() => (
            "the quorum does not answer in time, although a majority of controllers runs".to_owned(),
            "allow more time with --timeout, or check the network between the controllers and their logs"
                .to_owned(),
        ),
        _ if has_majority => (
            "the quorum has no active controller, although a majority of controllers runs".to_owned(),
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

    let doubt = if has_majority {
        Some("the controllers are slow or cannot reach each other, or a voter has lost its disk and with it its vote".to_owned())
    } else if probes.is_empty() {
        facts.silent_quorum().map(str::to_owned)
    } else if !can_reach_any(probes) {
        Some("the controllers may also be closed to this machine".to_owned())
    } else {
        None
    };

    Cause::new(CauseKind::QuorumLost, "quorum", title)
        .because(probes.iter().map(VoterProbe::describe).chain(doubt))
        .because(["no leader is elected and no ISR changes, so those that brokers report are old".to_owned()])
        .then(format!("{next}, then `kr wait --for quorum`"))
        .on(down)
}

/// Returns the voters whose silence is not just a firewall between them and this machine.
fn silent_voters(facts: &Facts) -> Vec<NodeId> {
    let probes = &facts.nodes.voters;
    if probes.is_empty() {
        let voters = facts.quorum.iter().flat_map(|quorum| &quorum.voters);
        return voters.map(|voter| voter.id).filter(|id| is_silent_broker(facts, *id)).collect();
    }

    let is_down = |probe: &&VoterProbe| {
        let is_conclusive = can_reach_any(probes)
            || probe.process == Process::Down
            || probe.id.is_some_and(|id| is_silent_broker(facts, id));
        is_conclusive && !runs(facts, probe)
    };
    probes.iter().filter(is_down).filter_map(|probe| probe.id).collect()
}

fn can_reach_any(probes: &[VoterProbe]) -> bool {
    probes.iter().any(|probe| probe.process == Process::Running)
}

/// Controllers are often closed to clients. A node that also is a broker shows its state there.
fn runs(facts: &Facts, probe: &VoterProbe) -> bool {
    probe.process == Process::Running
        || facts.in_service().any(|broker| Some(broker.id) == probe.id && !is_silent_broker(facts, broker.id))
}

fn is_silent_broker(facts: &Facts, id: NodeId) -> bool {
    facts.unreachable.contains_key(&id)
        || facts.nodes.processes.get(&id).is_some_and(|process| *process != Process::Running)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::CauseKind::StuckRebalance;
    use crate::checks::tests::{group, healthy, nodes};
    use crate::diagnose::tests::{summaries, titles};
    use crate::fact::{Fact, Missing};

    #[test]
    fn lost_quorum_owns_its_dead_brokers_and_stuck_rebalances() {
        let mut facts = Facts { groups: Fact::complete(vec![group(StuckRebalance).into()]), ..healthy() };
        facts.quorum.mark_missing(Missing::NoAnswer("no answer".to_owned()));
        facts.unreachable.extend(nodes(&[2, 3]).into_iter().map(|id| (id, "refused".to_owned())));
        let wanted =
            "the quorum is lost: controllers 2,3 do not answer: 2 partitions offline, 1 group blocked";
        assert_eq!(summaries(&facts), [wanted]);
    }

    #[test]
    fn controllers_behind_a_firewall_are_not_called_down() {
        use Process::*;
        for (processes, title) in [
            ([Down, NoRoute, Running], "the quorum is lost: controllers 7,8 do not answer"),
            ([NoRoute, NoRoute, NoRoute], "the controller quorum does not answer"),
            (
                [Down, Running, Running],
                "the quorum does not answer in time, although a majority of controllers runs",
            ),
        ] {
            let mut facts =
                Facts { quorum: Fact::missing(Missing::NoAnswer("no answer".to_owned())), ..healthy() };
            let probe = |(id, process)| VoterProbe { id: Some(NodeId(id)), address: String::new(), process };
            facts.nodes.voters = (7..).zip(processes).map(probe).collect();
            assert_eq!(titles(&facts), [title]);
        }
    }
}
