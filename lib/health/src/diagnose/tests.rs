//! Tests of the causes in a cluster of three nodes, in which broker N leads partition N - 1 of `orders`.

use kr_wire::ids::{NodeId, PartitionId};

use crate::CauseKind::*;
use crate::checks::tests::{CASES, group, healthy, nodes, orders, partition, settings, transaction, view};
use crate::nodes::{Process, VoterProbe};
use crate::{Cause, Facts, checks, diagnose};

fn summaries(facts: &Facts) -> Vec<String> {
    diagnose(facts).iter().map(Cause::summary).collect()
}

fn titles(facts: &Facts) -> Vec<String> {
    diagnose(facts).into_iter().map(|cause| cause.title).collect()
}

/// Fences a node as the controller would.
fn fence(facts: &mut Facts, id: i32, process: Process) {
    facts.brokers[id as usize - 1].is_fenced = Some(true);
    facts.quorum.as_mut().unwrap().voters[id as usize - 1].last_fetch_ms = Some(0);
    facts.nodes.processes.insert(NodeId(id), process);
    for partition in facts.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
        partition.isr.retain(|replica| replica.0 != id);
        partition.leader = partition.isr.first().copied();
    }
}

/// Returns facts in which these followers lag behind these leaders.
fn lagging(links: &[(i32, usize)]) -> Facts {
    let mut facts = healthy();
    for (follower, leader) in links {
        orders(&mut facts).partitions[leader - 1].isr.retain(|id| id.0 != *follower);
    }
    facts
}

#[test]
fn every_symptom_has_a_cause_with_a_command_and_advice_has_none() {
    let symptoms =
        "P01 P02 P03 P04 P13 B01 B02 B03 B04 S07 Q01 Q02 Q08 Q09 A05 A06 A07 G01 G02 G03 G04 G05 G06 G07";
    for (id, stage) in CASES {
        let mut facts = Facts { caps_min_isr: true, ..healthy() };
        stage(&mut facts);
        let causes = diagnose(&facts);
        assert_eq!(causes.len(), usize::from(symptoms.contains(id)), "{id}: {causes:?}");
        let findings = checks::run(&facts, &Vec::from_iter(checks::checks().filter(|check| check.id == *id)));
        for cause in causes {
            assert!(
                findings.iter().all(|finding| cause.explains(id, &finding.symptom.subject)),
                "{id}: {cause:?}"
            );
            assert!(cause.next.concat().contains("`kr "), "{cause:?}");
        }
    }
}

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
fn pattern_of_lagging_followers_tells_a_link_from_a_broker() {
    for (links, title) in [
        (&[(2, 3), (3, 2)][..], "the link between brokers 2 and 3 is slow or broken"),
        (&[(3, 1), (3, 2)], "broker 3 does not keep up with its leaders"),
        (&[(1, 3), (2, 3)], "followers do not keep up with broker 3"),
        (&[(1, 3), (2, 3), (3, 1), (3, 2)], "the network of broker 3 is slow or broken"),
    ] {
        assert_eq!(titles(&lagging(links)), [title]);
    }
    assert!(diagnose(&lagging(&[(3, 2)]))[0].evidence.concat().contains("broker 3 may also"));
}

#[test]
fn throttle_is_the_cause_only_for_the_listed_replicas() {
    let mut facts = lagging(&[(2, 1)]);
    facts.nodes.configs.insert(NodeId(2), settings(&[("follower.replication.throttled.rate", "1000", true)]));
    for (listed, kind) in
        [("0:2", Throttle), ("4:2, 0:2", Throttle), ("*", Throttle), ("0:1", SlowLink), ("", SlowLink)]
    {
        facts.nodes.throttled.insert("orders".to_owned(), listed.to_owned());
        assert_eq!(diagnose(&facts)[0].kind, kind, "{listed}");
        assert_eq!(facts.throttle("orders", PartitionId(0), NodeId(3)), None);
    }
}

#[test]
fn group_is_blamed_only_if_it_can_read_and_commit() {
    let after_failure = |stage: fn(&mut Facts)| {
        let mut facts = Facts { groups: vec![group(StuckGroup).into()], ..healthy() };
        stage(&mut facts);
        fence(&mut facts, 3, Process::Down);
        diagnose(&facts).iter().map(|cause| (cause.kind, cause.effects.blocked_groups)).collect::<Vec<_>>()
    };
    assert_eq!(after_failure(|_| ()), [(BrokerDown, 0), (StuckGroup, 0)]);
    assert_eq!(after_failure(|facts| orders(facts).partitions[0] = partition(0, &[3])), [(BrokerDown, 1)]);
    assert_eq!(
        after_failure(|facts| facts.topics[0].partitions[0] = partition(0, &[1, 3])),
        [(BrokerDown, 1)]
    );
    let blocked = Facts {
        groups: vec![group(BlockedGroup).into()],
        transactions: vec![transaction(None)],
        ..healthy()
    };
    assert_eq!(summaries(&blocked), ["hanging transaction in orders-0: 1 group blocked"]);
}

#[test]
fn lost_quorum_owns_its_dead_brokers_and_stuck_rebalances() {
    let mut facts = Facts {
        silent_quorum: Some("no answer".to_owned()),
        groups: vec![group(StuckRebalance).into()],
        ..healthy()
    };
    facts.unreachable.extend(nodes(&[2, 3]).into_iter().map(|id| (id, "refused".to_owned())));
    let wanted = "the quorum is lost: controllers 2,3 do not answer: 2 partitions led by brokers that do not answer, 1 group blocked";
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
        let mut facts = Facts { quorum: None, silent_quorum: Some("no answer".to_owned()), ..healthy() };
        let probe = |(id, process)| VoterProbe { id: Some(NodeId(id)), address: String::new(), process };
        facts.nodes.voters = (7..).zip(processes).map(probe).collect();
        assert_eq!(titles(&facts), [title]);
    }
}

#[test]
fn election_and_change_of_voters_are_no_split() {
    let mut facts = healthy();
    facts.nodes.quorums = vec![view(1, &[1, 2, 3]), view(2, &[2, 3, 4])];
    assert_eq!(titles(&facts), [""; 0]);
}
