//! Tests of the causes in a cluster of three nodes, in which broker N leads partition N - 1 of `orders`.

use std::time::Duration;

use kr_wire::ids::NodeId;

use crate::CauseKind::*;
use crate::checks::tests::{CASES, group, healthy, orders, partition, slow_down_broker_3, transaction};
use crate::fact::Fact;
use crate::nodes::Process;
use crate::{BrokerEvent, BrokerStep, Cause, Facts, GroupSummary, History, checks, diagnose};

/// Returns the history in which broker 3 has just taken these steps.
pub(crate) fn steps_of_broker_3(steps: &[BrokerStep]) -> History {
    let event =
        |step: &BrokerStep| BrokerEvent { broker: NodeId(3), step: *step, age: Duration::from_secs(5) };
    History { broker_events: steps.iter().map(event).collect(), ..History::default() }
}

pub(crate) fn summaries(facts: &Facts) -> Vec<String> {
    diagnose(facts).iter().map(Cause::summary).collect()
}

pub(crate) fn titles(facts: &Facts) -> Vec<String> {
    diagnose(facts).into_iter().map(|cause| cause.title).collect()
}

/// Fences a node as the controller would.
pub(crate) fn fence(facts: &mut Facts, id: i32, process: Process) {
    facts.brokers[id as usize - 1].is_fenced = Some(true);
    facts.quorum.as_mut().unwrap().voters[id as usize - 1].last_fetch_ms = Some(0);
    facts.nodes.processes.insert(NodeId(id), process);
    for partition in facts.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
        partition.isr.retain(|replica| replica.0 != id);
        partition.leader = partition.isr.first().copied();
    }
}

/// Returns facts in which these followers lag behind these leaders.
pub(crate) fn lagging(links: &[(i32, usize)]) -> Facts {
    let mut facts = healthy();
    for (follower, leader) in links {
        orders(&mut facts).partitions[leader - 1].isr.retain(|id| id.0 != *follower);
    }
    facts
}

#[test]
fn every_symptom_has_a_cause_with_a_command_and_advice_has_none() {
    let symptoms = "P01 P02 P03 P04 P13 B01 B02 B03 B04 B05 B09 B10 S07 Q01 Q02 Q08 Q09 Q10 A05 A06 A07 A08 G01 G02 G03 G04 G05 G06 G07 G09 G10 C01 C02";
    for (id, stage) in CASES {
        let mut facts = healthy();
        stage(&mut facts);
        let causes = diagnose(&facts);
        assert_eq!(causes.len(), usize::from(symptoms.contains(id)), "{id}: {causes:?}");
        let findings =
            checks::run(&facts, &Vec::from_iter(checks::checks().filter(|check| check.id.name() == *id)));
        for cause in causes {
            assert!(
                findings.iter().all(|finding| cause.explains(finding.check.id, &finding.symptom.subject)),
                "{id}: {cause:?}"
            );
            assert!(cause.next.concat().contains("`kr "), "{cause:?}");
        }
    }
}

#[test]
fn broker_that_is_fenced_between_two_requests_has_no_failed_disk() {
    let has_failed_disk = |offline_partitions: usize| {
        let mut facts = healthy();
        let partitions = facts.topics.iter_mut().flat_map(|topic| &mut topic.partitions);
        for partition in partitions.filter(|it| it.replicas.contains(&NodeId(3))).take(offline_partitions) {
            partition.isr.retain(|id| id.0 != 3);
            partition.leader = partition.isr.first().copied();
            partition.offline = vec![NodeId(3)];
        }
        diagnose(&facts).iter().any(|cause| cause.kind == DiskFailed)
    };

    assert!(has_failed_disk(1));
    assert!(!has_failed_disk(usize::MAX));
}

#[test]
fn group_that_stalls_where_a_cut_off_broker_led_is_its_effect() {
    let kinds = |broker: i32| {
        let mut facts = Facts { groups: Fact::complete(vec![group(StuckGroup).into()]), ..healthy() };
        fence(&mut facts, broker, Process::Running);
        diagnose(&facts).iter().map(|cause| cause.kind).collect::<Vec<_>>()
    };

    assert_eq!(kinds(1), [BrokerCutOff], "it led the stalled partition");
    assert_eq!(kinds(3), [BrokerCutOff, StuckGroup]);
}

#[test]
fn group_is_blamed_only_if_it_can_read_and_commit() {
    let after_failure = |stage: fn(&mut Facts)| {
        let mut facts = Facts { groups: Fact::complete(vec![group(StuckGroup).into()]), ..healthy() };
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
        groups: Fact::complete(vec![group(BlockedGroup).into()]),
        transactions: Fact::complete(vec![transaction(None)]),
        ..healthy()
    };
    assert_eq!(summaries(&blocked), ["hanging transaction in orders-0: 1 group blocked"]);
}

#[test]
fn group_without_members_is_the_first_note() {
    let note = |id: &str, kind| {
        let mut summary = GroupSummary { id: id.into(), ..group(kind) };
        summary.problem.as_mut().unwrap().is_alarm = false;
        summary.into()
    };
    let groups = vec![note("old", LostRecords), note("shop", StoppedGroup), group(SlowGroup).into()];

    let kinds: Vec<_> = diagnose(&Facts { groups: Fact::complete(groups), ..healthy() })
        .iter()
        .map(|cause| cause.kind)
        .collect();
    assert_eq!(kinds, [SlowGroup, StoppedGroup, LostRecords]);
}

#[test]
fn slow_broker_is_one_cause_with_or_without_lag_unless_it_has_just_started() {
    use crate::BrokerStep::{Fenced, ShuttingDown, Unfenced};

    let restart = Fact::complete(steps_of_broker_3(&[ShuttingDown, Fenced, Unfenced]));
    let title = ["broker 3 answers in 1.3s; the others take 8ms"];
    for (mut facts, expected) in [
        (healthy(), &title[..]),
        (lagging(&[(3, 1), (3, 2)]), &title),
        (Facts { history: restart, ..healthy() }, &[]),
    ] {
        slow_down_broker_3(&mut facts);
        assert_eq!(titles(&facts), expected);
    }
}
