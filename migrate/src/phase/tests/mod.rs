//! Tests of phase detection, next steps, alarms and gates, with typical facts for each phase.

mod restarts;
mod steps;
mod verdicts;
mod ways_out;

use kr_kafka::finding::Severity;

use super::*;
use crate::checks::Verdict;
use crate::model::{Controller, MigrationNode, NodeProblem};
use crate::source::kafka::{KafkaNode, Mode};
use crate::source::log_facts::{LogFacts, Migration, Registration};

const NOW: i64 = 10_000_000;
/// Level of 3.9-IV0.
const LEVEL: i16 = 21;

fn by_broker(id: i32) -> Option<Controller> {
    Some(Controller { id, kraft_epoch: -1, is_ephemeral: true })
}

fn by_kraft(epoch: i32) -> Option<Controller> {
    Some(Controller { id: 3001, kraft_epoch: epoch, is_ephemeral: false })
}

/// Creates a ZooKeeper state from the controller, the offset in `/migration` (epoch 2, just written) and the registered
/// brokers, which all have replicas.
fn zookeeper(controller: Option<Controller>, offset: Option<i64>, brokers: &[i32]) -> Option<ZooKeeper> {
    let mark = |offset| MigrationNode {
        controller_id: 3001,
        controller_epoch: 2,
        metadata_offset: offset,
        metadata_epoch: 2,
        modified_ms: NOW - 400,
    };
    Some(ZooKeeper {
        controller: controller.map(Ok),
        controller_epoch: None,
        migration: offset.map(|offset| Ok(mark(offset))),
        brokers: brokers.iter().map(|id| (*id, NOW - 300_000)).collect(),
        endpoints: brokers.iter().map(|id| (*id, vec![format!("PLAINTEXT://h{id}:9092")])).collect(),
        assigned: Some(brokers.iter().copied().collect()),
        leftover_brokers: Vec::new(),
        topics_without_id: Vec::new(),
        isr_changed_ms: Some(NOW),
        is_copy: false,
    })
}

/// A log in epoch 2 that ends at 100, with these brokers in ZooKeeper mode and those in KRaft mode.
fn log(state: Migration, migrating: &[i32], kraft: &[i32]) -> Option<LogFacts> {
    let registration = |is_migrating| Registration {
        is_migrating,
        is_fenced: false,
        has_served: true,
        since_ms: NOW - 5000,
    };
    let old = migrating.iter().map(|id| (*id, registration(true)));
    Some(LogFacts {
        migration: Some(state),
        metadata_version: Some(LEVEL),
        brokers: old.chain(kraft.iter().map(|id| (*id, registration(false)))).collect(),
        controllers: [(3001, true), (3002, true), (3003, true)].into(),
        changed_ms: NOW - 5000,
        appended_ms: NOW - 300,
        end: 100,
        epoch: 2,
        ..LogFacts::default()
    })
}

fn node(id: i32, mode: Mode, is_migration_ready: bool) -> Node {
    let api = match mode {
        Mode::ZooKeeper => 4,
        Mode::Broker => 55,
        Mode::Controller => 52,
    };
    let seen = KafkaNode { apis: [(1, 17), (api, 1)].into(), is_migration_ready, ..KafkaNode::default() };
    let is_controller = mode == Mode::Controller;
    Node { id: Some(id), address: format!("h{id}:9092"), is_controller, seen: Ok(seen), is_refusing: false }
}

fn facts(zookeeper: Option<ZooKeeper>, log: Option<LogFacts>, nodes: Vec<Node>) -> Facts {
    Facts { zookeeper, log, nodes, now_ms: NOW, ..Facts::default() }
}

/// A quorum that is at the same offset as [`log`].
fn led() -> Option<Quorum> {
    Some(Quorum { leader: Some(3001), epoch: Some(2), high_watermark: Some(100), ..Quorum::default() })
}

fn healthy(phase: Phase) -> Facts {
    let (old, new): (&[i32], &[i32]) = (&[1, 2, 3], &[]);
    match phase {
        Phase::ZooKeeper => facts(zookeeper(by_broker(1), None, old), None, vec![]),
        Phase::Controllers => {
            facts(zookeeper(by_broker(1), Some(-1), old), log(Migration::Pre, new, new), vec![])
        }
        Phase::Brokers => {
            facts(zookeeper(by_broker(1), Some(-1), old), log(Migration::Pre, &[2], new), vec![])
        }
        Phase::Copy => facts(zookeeper(by_kraft(2), Some(-1), old), log(Migration::Pre, old, new), vec![]),
        Phase::Hybrid => {
            facts(zookeeper(by_kraft(2), Some(98), &[2, 3]), log(Migration::Under, &[2, 3], &[1]), vec![])
        }
        Phase::DualWrite => {
            facts(zookeeper(by_kraft(2), Some(98), new), log(Migration::Under, new, old), vec![])
        }
        Phase::Final => facts(zookeeper(by_kraft(2), Some(50), new), log(Migration::Post, new, old), vec![]),
    }
}

fn causes(facts: &Facts) -> Vec<(Urgency, &'static str)> {
    let troubles = assess(facts).troubles;
    troubles.iter().for_each(|trouble| verdicts::assert_meaning(trouble.check, &trouble.what));
    troubles.iter().map(|trouble| (trouble.urgency, trouble.check)).collect()
}

fn conditions(facts: &Facts, goal: Goal) -> Vec<Condition> {
    gate(facts, &assess(facts), &Request::new(goal)).conditions
}

#[test]
fn each_phase_of_a_healthy_migration_is_detected_without_problems() {
    for phase in Phase::ALL {
        let assessment = assess(&healthy(phase));
        assert_eq!(assessment.phase, Some(phase), "{:?}", assessment.evidence);
        assert_eq!(assessment.troubles, [], "{phase}");
        assert!(!assessment.next.is_empty(), "{phase}");
    }
}

#[test]
fn phase_is_detected_without_the_metadata_log() {
    for phase in Phase::ALL {
        let (mut facts, flag) = (Facts { log: None, ..healthy(phase) }, phase != Phase::Final);
        if phase >= Phase::Controllers {
            facts.nodes.push(node(3001, Mode::Controller, flag));
        }
        if phase >= Phase::Brokers && phase <= Phase::Hybrid {
            facts.nodes.push(node(2, Mode::ZooKeeper, true));
        }
        assert_eq!(assess(&facts).phase, Some(phase), "{phase}");
    }
}

/// A broker in migration mode registers in ZooKeeper as it did before.
#[test]
fn migration_mode_of_brokers_is_unknown_from_zookeeper_alone() {
    let alone = assess(&Facts { log: None, ..healthy(Phase::Brokers) });
    assert_eq!(alone.phase, Some(Phase::Controllers));
    assert!(alone.evidence.last().is_some_and(|last| last.contains("add a broker")), "{:?}", alone.evidence);
    assert!(alone.next.contains("restart the remaining brokers"), "{}", alone.next);
}

#[test]
fn nodes_alone_yield_a_phase_or_name_the_missing_source() {
    let old = |id, flag| node(id, Mode::ZooKeeper, flag);
    let new = |id| node(id, Mode::Broker, false);
    let controller = |flag| node(3001, Mode::Controller, flag);
    for (nodes, expected) in [
        (vec![old(1, false), old(2, false)], Some(Phase::ZooKeeper)),
        (vec![old(1, false), old(2, false), controller(true)], Some(Phase::Controllers)),
        (vec![old(1, true), old(2, false), controller(true)], Some(Phase::Brokers)),
        (vec![old(1, true), old(2, true), controller(true)], None),
        (vec![new(1), old(2, true), controller(true)], Some(Phase::Hybrid)),
        (vec![new(1), new(2), controller(true)], Some(Phase::DualWrite)),
        (vec![new(1), new(2), controller(false)], None),
        (vec![], None),
    ] {
        let assessment = assess(&facts(None, None, nodes.clone()));
        assert_eq!(assessment.phase, expected, "{nodes:?}");
        assert!(expected.is_some() || !assessment.evidence.is_empty());
    }
}

#[test]
fn phase_is_unknown_if_the_migration_node_is_idle_without_controllers() {
    let mut frozen = Facts { log: None, ..healthy(Phase::DualWrite) };
    frozen.now_ms += 600_000;
    let assessment = assess(&frozen);
    assert_eq!(assessment.phase, None);
    assert!(assessment.evidence.last().unwrap().contains("--controllers"));
}

#[test]
fn phase_after_a_rollback_is_zookeeper_despite_the_old_log() {
    let mut back = healthy(Phase::DualWrite);
    back.zookeeper = zookeeper(by_broker(1), None, &[1, 2, 3]);
    assert_eq!(assess(&back).phase, Some(Phase::ZooKeeper));
    assert_eq!(causes(&back), []);
}

#[test]
fn unregistered_brokers_are_pending_if_they_run_or_have_replicas() {
    let mut waiting = healthy(Phase::Brokers);
    waiting.zookeeper.as_mut().unwrap().assigned.as_mut().unwrap().insert(9);
    let assessment = assess(&waiting);
    assert_eq!(assessment.brokers_to_come, [1, 3, 9].into());
    assert_eq!(assessment.next, "wait until all brokers are back in service");
    assert_eq!(causes(&waiting), [(Urgency::Notice, "T04")]);
    waiting.log = log(Migration::Pre, &[1, 2, 3], &[]);
    waiting.now_ms += 400_000;
    assert_eq!(causes(&waiting), [(Urgency::Stuck, "T04")]);
    assert_eq!(assess(&healthy(Phase::Hybrid)).brokers_to_come, [2, 3].into());
}

/// strimzi-kafka-operator#11262: the copy is skipped, and the synchronisation empties ZooKeeper.
#[test]
fn a_stale_migration_node_with_new_controllers_is_the_first_alarm() {
    for active in [by_broker(1), by_kraft(2)] {
        let mut stale = healthy(Phase::Controllers);
        stale.zookeeper = zookeeper(active, Some(5000), &[1, 2, 3]);
        let assessment = assess(&stale);
        let first = &assessment.troubles[0];
        assert_eq!((first.urgency, first.check), (Urgency::Alarm, "Q10"));
        assert!(first.remedy.starts_with("stop all controllers NOW"));
    }
    // Without their log it is enough that controllers answer while a broker is in charge.
    let stale =
        facts(zookeeper(by_broker(1), Some(5000), &[1]), None, vec![node(3001, Mode::Controller, true)]);
    assert_eq!(causes(&stale), [(Urgency::Alarm, "Q10")]);
    // No controller is running yet that could delete metadata.
    let left = facts(zookeeper(by_broker(1), Some(5000), &[1]), None, vec![]);
    assert_eq!(causes(&left), [(Urgency::Stuck, "Q10")]);
}

#[test]
fn slightly_outdated_log_is_not_a_stale_migration() {
    let mut early = healthy(Phase::Hybrid);
    early.log.as_mut().unwrap().end = 90;
    assert_eq!(causes(&early), []);
    early.now_ms += 60_000;
    assert!(causes(&early).contains(&(Urgency::Alarm, "Q10")));
}

#[test]
fn brokers_in_zookeeper_mode_after_finalizing_are_an_alarm() {
    let mut cut = healthy(Phase::Final);
    cut.zookeeper.as_mut().unwrap().brokers.insert(3, NOW);
    assert_eq!(causes(&cut), [(Urgency::Alarm, "O01")]);
}

/// A broker that is restarted now cannot register.
#[test]
fn missing_quorum_leader_takes_priority_over_the_next_step() {
    for (phase, urgency) in [
        (Phase::Controllers, Urgency::Notice),
        (Phase::Hybrid, Urgency::Alarm),
        (Phase::DualWrite, Urgency::Alarm),
    ] {
        let mut facts = healthy(phase);
        facts.quorum = led();
        assert_eq!(causes(&facts), []);
        facts.quorum = Some(Quorum::default());
        assert_eq!(causes(&facts), [(urgency, "M06")]);
        assert_eq!(assess(&facts).next.starts_with("solve the alarm first"), urgency == Urgency::Alarm);
    }
}

/// Expected during a rollback: the last controller is stopped, and `/controller` is deleted next.
#[test]
fn stopped_controllers_during_a_rollback_are_not_an_alarm() {
    let mut back = facts(zookeeper(by_kraft(2), Some(98), &[1, 2, 3]), None, vec![]);
    back.quorum = Some(Quorum::default());
    back.nodes = [1, 2, 3].map(|id| node(id, Mode::ZooKeeper, true)).into();
    let stopped =
        |id| Node { seen: Err("connection refused".to_owned()), ..node(id, Mode::Controller, true) };
    back.nodes.extend([3001, 3002, 3003].map(stopped));
    assert_eq!(causes(&back), [(Urgency::Notice, "M06")]);
    assert!(assess(&back).troubles[0].remedy.contains("in a rollback, delete /controller now"));
    // A KRaft broker cannot work without the controllers.
    back.nodes[2] = node(3, Mode::Broker, false);
    assert_eq!(causes(&back), [(Urgency::Alarm, "M06")]);
}

#[test]
fn registrations_without_a_broker_are_not_waited_for_but_reported() {
    for phase in [Phase::ZooKeeper, Phase::Controllers, Phase::Brokers] {
        let mut left = healthy(phase);
        left.zookeeper.as_mut().unwrap().leftover_brokers.push("42".to_owned());
        assert_eq!(causes(&left), [(Urgency::Stuck, "B27")], "{phase}");
        assert!(!assess(&left).brokers_to_come.contains(&42));
    }
}

#[test]
fn waiting_for_a_phase_requires_a_leader_and_responsive_followers() {
    let mut facts = healthy(Phase::Hybrid);
    facts.quorum = led();
    facts.nodes = vec![node(3001, Mode::Controller, true), node(3003, Mode::Controller, true)];
    let unmet_condition = |facts: &Facts| unmet_condition(Phase::Hybrid, facts).unwrap_or_default();
    assert_eq!(unmet_condition(&facts), "");
    facts.quorum.as_mut().unwrap().absent.push(3002);
    assert_eq!(unmet_condition(&facts), "controllers 3002 do not follow");
    facts.nodes[1].seen = Err("connection refused".to_owned());
    assert_eq!(unmet_condition(&facts), "controllers 3002, 3003 do not follow");
    facts.quorum = Some(Quorum::default());
    assert_eq!(unmet_condition(&facts), "there is no active controller");
}

/// Controllers with another chroot wait for brokers that never register.
#[test]
fn controllers_with_another_chroot_are_detected() {
    let mut facts = healthy(Phase::Controllers);
    assert_eq!(unmet_condition(Phase::Controllers, &facts), None);
    facts.zookeeper.as_mut().unwrap().migration = None;
    assert_eq!(assess(&facts).phase, Some(Phase::Controllers));
    assert!(unmet_condition(Phase::Controllers, &facts).unwrap().contains("(Q09)"));
    assert_eq!(unmet_condition(Phase::ZooKeeper, &facts), None, "after a rollback there must be none");
}

#[test]
fn zookeeper_outage_keeps_the_phase_but_blocks_the_next_step() {
    let mut facts = Facts { zookeeper: None, ..healthy(Phase::DualWrite) };
    facts.outage = Some("cannot read ZooKeeper".to_owned());
    let assessment = assess(&facts);
    assert_eq!(
        (assessment.phase, &*assessment.evidence[0]),
        (Some(Phase::DualWrite), "cannot read ZooKeeper")
    );
    assert_eq!(causes(&facts), [(Urgency::Stuck, "O02")]);
    assert_eq!(unmet_condition(Phase::DualWrite, &facts).as_deref(), Some("cannot read ZooKeeper"));
    assert_eq!(unmet_condition(Phase::Final, &facts), None, "ZooKeeper is no longer needed");
}

#[test]
fn urgency_of_a_missing_migration_flag_depends_on_the_phase() {
    for (phase, expected) in [
        (Phase::Brokers, vec![(Urgency::Stuck, "Q07")]),
        (Phase::Hybrid, vec![(Urgency::Alarm, "Q07")]),
        (Phase::DualWrite, vec![(Urgency::Notice, "Q07")]),
        (Phase::Final, vec![]),
    ] {
        let mut facts = healthy(phase);
        facts.log.as_mut().unwrap().controllers.insert(3002, false);
        assert_eq!(causes(&facts), expected, "{phase}");
    }
}

#[test]
fn missing_controller_is_an_alarm_live_and_a_notice_in_a_copy() {
    let urgency = |is_copy| {
        let zookeeper = zookeeper(None, None, &[1, 2]).map(|zookeeper| ZooKeeper { is_copy, ..zookeeper });
        let found = causes(&facts(zookeeper, None, Vec::new()));
        found.iter().find(|(_, id)| *id == "Q13").map(|(urgency, _)| *urgency)
    };
    assert_eq!(urgency(false), Some(Urgency::Alarm));
    assert_eq!(urgency(true), Some(Urgency::Notice));
}

#[test]
fn stalled_dual_write_is_an_alarm() {
    let mut still = healthy(Phase::DualWrite);
    still.now_ms += 60_000;
    assert_eq!(causes(&still), [(Urgency::Alarm, "M04")]);
    let dual = assess(&still).dual_write.unwrap();
    assert_eq!((dual.offset, dual.behind, dual.idle_ms), (98, Some(1), 60_400));
}

#[test]
fn cause_is_reported_if_the_copy_does_not_start() {
    let change = |change: fn(&mut Facts)| {
        let mut facts = healthy(Phase::Brokers);
        facts.log = log(Migration::Pre, &[1, 2, 3], &[]);
        facts.now_ms += 200_000;
        change(&mut facts);
        causes(&facts)
    };
    let stuck = |check| vec![(Urgency::Stuck, check)];
    assert_eq!(change(|_| {}), stuck("M09"));
    assert_eq!(change(|facts| facts.now_ms = NOW), []);
    assert_eq!(
        change(|facts| facts.zookeeper.as_mut().unwrap().topics_without_id.push("old".to_owned())),
        stuck("T01")
    );
    let unreadable = |facts: &mut Facts| {
        let node = NodeProblem { path: "/migration".to_owned(), why: "is not JSON".to_owned() };
        facts.zookeeper.as_mut().unwrap().migration = Some(Err(node));
    };
    assert_eq!(change(unreadable), stuck("Q11"));
    assert_eq!(change(|facts| facts.zookeeper.as_mut().unwrap().migration = None)[0], stuck("Q09")[0]);
    assert_eq!(change(|facts| facts.log.as_mut().unwrap().aborted_copies = 2)[0], (Urgency::Stuck, "M10"));
    assert_eq!(
        change(|facts| facts.log.as_mut().unwrap().migration = Some(Migration::None))[0],
        stuck("Q06")[0]
    );
}

#[test]
fn cause_is_reported_if_a_broker_cannot_register() {
    let mut facts = healthy(Phase::Controllers);
    facts.nodes.push(node(2, Mode::ZooKeeper, true));
    assert_eq!(causes(&facts), [(Urgency::Stuck, "M08")]);
    let tell = |facts: &mut Facts, version: &str| {
        let settings = [("inter.broker.protocol.version".to_owned(), version.to_owned())].into();
        facts.nodes[0].seen.as_mut().unwrap().settings = Some(settings);
        causes(facts)
    };
    assert_eq!(tell(&mut facts, "3.8"), [(Urgency::Stuck, "V03")]);
    assert_eq!(tell(&mut facts, "3.9-IV0"), [(Urgency::Stuck, "M08")]);
    // A broker that has just started gets a grace period.
    facts.zookeeper.as_mut().unwrap().brokers.insert(2, NOW - 3000);
    assert_eq!(causes(&facts), []);
}

#[test]
fn aborted_copy_restores_the_previous_state() {
    use kr_wire::metadata_records::{
        AbortTransactionRecord, BeginTransactionRecord, EndTransactionRecord, MetadataRecord,
        ZkMigrationStateRecord,
    };
    let state = |zk_migration_state| MetadataRecord::from(ZkMigrationStateRecord { zk_migration_state });
    let begin = || MetadataRecord::from(BeginTransactionRecord::default());
    let mut log = LogFacts::default();
    log.take(1, &[state(2), begin(), state(1)]);
    assert_eq!((log.committed(), log.is_copying), (Some(Migration::Pre), true));
    log.take(2, &[AbortTransactionRecord::default().into()]);
    assert_eq!((log.committed(), log.aborted_copies), (Some(Migration::Pre), 1));
    log.take(3, &[begin(), state(1), EndTransactionRecord::default().into()]);
    assert_eq!((log.committed(), log.is_copying), (Some(Migration::Under), false));
}

#[test]
fn gate_opens_only_if_all_conditions_were_checked_and_hold() {
    let closed = |facts: &Facts| {
        let conditions = conditions(facts, Goal::Final);
        conditions
            .into_iter()
            .filter(|c| c.holds != Some(true))
            .map(|c| (c.what, c.holds))
            .collect::<Vec<_>>()
    };
    let mut facts = healthy(Phase::DualWrite);
    let unseen = closed(&facts);
    assert_eq!(unseen.len(), 6, "{unseen:?}");
    assert!(unseen.iter().all(|(_, holds)| holds.is_none()));
    facts.nodes.extend([1, 2, 3].map(|id| node(id, Mode::Broker, false)));
    (facts.health, facts.quorum, facts.verdict) = (Some(Health::default()), led(), Some(Verdict::default()));
    facts.comparison = Some((true, String::new()));
    assert_eq!(closed(&facts), []);

    let mut one_left = facts.clone();
    one_left.log.as_mut().unwrap().brokers.get_mut(&3).unwrap().is_migrating = true;
    assert!(closed(&one_left).len() >= 3);
    let mut offline = facts.clone();
    offline.health.as_mut().unwrap().out_of_sync.push(("orders-0".to_owned(), vec![1]));
    assert_eq!(closed(&offline).len(), 1);
    let mut hidden = facts.clone();
    hidden.health.as_mut().unwrap().hidden = Some("topics may be missing".to_owned());
    assert_eq!(closed(&hidden).len(), 1);
    let mut silent = facts.clone();
    silent.nodes[2].seen = Err("connection refused".to_owned());
    assert_eq!(closed(&silent).len(), 3);

    // Copies that were made together agree, however old they are.
    let stale = |change: fn(&mut Facts)| {
        let mut facts = facts.clone();
        change(&mut facts);
        closed(&facts)
    };
    assert_eq!(stale(|_| {}), []);
    let expected = [("ZooKeeper contains everything that the controllers have", Some(false))];
    assert_eq!(stale(|facts| facts.quorum.as_mut().unwrap().high_watermark = Some(5000)), expected);
    assert_eq!(stale(|facts| facts.quorum.as_mut().unwrap().epoch = Some(3)), expected);
    assert_eq!(
        stale(|facts| {
            facts.log.as_mut().unwrap().end = 99;
            facts.now_ms += 331_000;
        }),
        expected
    );
}

#[test]
fn a_phase_is_read_by_letter_and_by_name() {
    for phase in Phase::ALL {
        assert_eq!(phase.name().parse(), Ok(phase));
        assert_eq!(phase.letter().to_lowercase().to_string().parse(), Ok(phase));
    }
    assert!("H".parse::<Phase>().unwrap_err().contains("F=dual-write"));
}
