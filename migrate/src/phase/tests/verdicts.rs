//! Tests of how gates and alarms use the verdict of the checks, and of the numbers that they report.

use std::collections::BTreeSet;

use kr_kafka::finding::Symptom;

use super::*;
use crate::checks::{self, Finding, Input, Skipped};

/// Every number that a gate or an alarm may use, with the words of its meaning. Its title in `kr migrate check --list`
/// and every text under the number must contain one of them.
const MEANINGS: [(&str, &[&str]); 28] = [
    ("V03", &["metadata.version", "protocol.version"]),
    ("Q06", &["started without"]),
    ("Q07", &["migration flag", "migration.enable"]),
    ("Q09", &["zookeeper.connect", "wait for brokers, but not here"]),
    ("Q10", &["/migration"]),
    ("Q11", &["/migration"]),
    ("Q12", &["/controller"]),
    ("Q13", &["/controller", "missing in ZooKeeper"]),
    ("B27", &["without a running broker", "where no broker runs"]),
    ("T01", &["topics without"]),
    ("T04", &["replicas"]),
    ("T08", &["partition"]),
    ("O01", &["ZooKeeper mode", "session with ZooKeeper", "runs in KRaft mode"]),
    ("O02", &["ensemble", "cannot read ZooKeeper"]),
    ("M01", &["phase"]),
    ("M02", &["kr migrate check"]),
    ("M03", &["alarm"]),
    ("M04", &["ZooKeeper does not receive", "no writes to ZooKeeper", "ZooKeeper contains"]),
    ("M05", &["kr migrate verify"]),
    ("M06", &["leader", "no active controller"]),
    ("M07", &["down", "fenced"]),
    ("M08", &["in migration mode"]),
    ("M09", &["copy does not start"]),
    ("M10", &["aborted", "rolled back"]),
    ("M11", &["answer"]),
    ("M12", &["two controllers"]),
    ("M13", &["refused"]),
    ("M14", &["metadata"]),
];

fn titles() -> impl Iterator<Item = (&'static str, &'static str)> {
    let progress = PROGRESS_CHECKS.into_iter().map(|check| (check.id, check.title));
    checks::all().map(|check| (check.id, check.title)).chain(progress)
}

/// Asserts that a text is about the fault that its number stands for.
pub(super) fn assert_meaning(number: &str, text: &str) {
    let (_, title) =
        titles().find(|(id, _)| *id == number).unwrap_or_else(|| panic!("{number} is not listed"));
    // A finding is reported with the title of its check.
    if text.starts_with(title) {
        return;
    }
    let words = MEANINGS.iter().find(|(id, _)| *id == number).map_or(&[][..], |(_, words)| words);
    for text in [title, text] {
        assert!(words.iter().any(|word| text.contains(word)), "{number} does not mean {text:?}");
    }
}

pub(super) fn finding(id: &str, subject: &str) -> Finding {
    let check = checks::all().find(|check| check.id == id).expect("the check exists");
    let symptom = Symptom::of(subject, "seen");
    Finding { check, symptom, waived: None }
}

fn waived(finding: Finding) -> Finding {
    Finding { waived: Some("accepted".to_owned()), ..finding }
}

/// A healthy phase in which everything was read, and the checks have these findings.
pub(super) fn judged(phase: Phase, findings: Vec<Finding>) -> Facts {
    let has_controllers = phase != Phase::ZooKeeper;
    let controllers = [3001, 3002, 3003].into_iter().filter(|_| has_controllers);
    let broker = |id| match phase {
        Phase::DualWrite | Phase::Final => node(id, Mode::Broker, false),
        Phase::Hybrid if id == 1 => node(id, Mode::Broker, false),
        _ => node(id, Mode::ZooKeeper, phase > Phase::Brokers || phase == Phase::Brokers && id == 2),
    };
    let controllers = controllers.map(|id| node(id, Mode::Controller, phase != Phase::Final));
    Facts {
        nodes: [1, 2, 3].map(broker).into_iter().chain(controllers).collect(),
        comparison: Some((true, String::new())),
        health: Some(Health::default()),
        quorum: led().filter(|_| has_controllers),
        verdict: Some(Verdict { findings, ..Verdict::default() }),
        ..healthy(phase)
    }
}

fn closed(facts: &Facts, goal: Goal) -> Vec<&'static str> {
    let conditions = conditions(facts, goal).into_iter();
    conditions.filter(|condition| condition.holds != Some(true)).map(|condition| condition.check).collect()
}

#[test]
fn each_number_has_one_meaning() {
    assert_eq!(titles().map(|(id, _)| id).collect::<BTreeSet<_>>().len(), titles().count());
    for (phase, goal) in Phase::ALL.into_iter().flat_map(|phase| Goal::ALL.map(|goal| (phase, goal))) {
        let all = conditions(&judged(phase, vec![finding("C14", "/config/ips/gone")]), goal);
        all.iter().for_each(|condition| assert_meaning(condition.check, condition.what));
    }
}

#[test]
fn gate_opens_only_in_its_phase() {
    for (goal, phases) in [
        (Goal::Controllers, &[Phase::ZooKeeper][..]),
        (Goal::Brokers, &[Phase::Controllers, Phase::Brokers]),
        (Goal::DualWrite, &[Phase::Hybrid]),
    ] {
        for phase in Phase::ALL {
            let is_open = closed(&judged(phase, vec![]), goal).is_empty();
            assert_eq!(is_open, phases.contains(&phase), "{goal:?} in {phase}");
        }
    }
}

#[test]
fn blocker_closes_the_gate_unless_it_is_waived() {
    // B10 ends a broker only in phase F.
    for id in ["C14", "B10"] {
        let blocked = judged(Phase::ZooKeeper, vec![finding(id, "here")]);
        assert_eq!(closed(&blocked, Goal::Controllers), ["M02", "M03"]);
        assert_eq!(causes(&blocked), [(Urgency::Stuck, id)]);
        let accepted = judged(Phase::ZooKeeper, vec![waived(finding(id, "here"))]);
        assert_eq!((closed(&accepted, Goal::Controllers), causes(&accepted)), (vec![], vec![]));
    }
    // Brokers in ZooKeeper mode block only the last step.
    assert_eq!(
        closed(&judged(Phase::Controllers, vec![finding("O01", "/brokers/ids")]), Goal::Brokers),
        [""; 0]
    );
}

#[test]
fn error_closes_the_first_gate_and_strands_no_migration() {
    let with_error = |phase| judged(phase, vec![finding("T06", "orders-0")]);
    let before = with_error(Phase::ZooKeeper);
    assert_eq!(
        (causes(&before), closed(&before, Goal::Controllers)),
        (vec![(Urgency::Notice, "T06")], vec!["M02"])
    );

    let begun = with_error(Phase::Controllers);
    assert!(!closed(&begun, Goal::Controllers).contains(&"M02") && closed(&begun, Goal::Brokers).is_empty());
    let strict = Request { fail_on: Some(Severity::Error), ..Request::new(Goal::Brokers) };
    assert_eq!(gate(&begun, &assess(&begun), &strict).answer, Answer::Refuse);
}

#[test]
fn waiver_also_covers_the_condition_and_the_rule_for_the_same_fault() {
    let mut facts =
        judged(Phase::ZooKeeper, vec![waived(finding("T08", "scratch-0")), waived(finding("B27", "42"))]);
    facts.zookeeper.as_mut().unwrap().leftover_brokers.push("42".to_owned());
    facts.health.as_mut().unwrap().out_of_sync.push(("scratch-0".to_owned(), vec![1]));
    assert_eq!(closed(&facts, Goal::Controllers), [""; 0]);
    facts.health.as_mut().unwrap().out_of_sync.push(("orders-0".to_owned(), vec![1]));
    assert_eq!(closed(&facts, Goal::Controllers), ["T08"]);
}

#[test]
fn gate_is_closed_if_zookeeper_was_not_read_completely() {
    let skipped = vec![Skipped { check: finding("T01", "").check, missing: vec![Input::ZooKeeper] }];
    let unread = vec!["/config/users".to_owned()];
    for verdict in [Verdict { skipped, ..Verdict::default() }, Verdict { unread, ..Verdict::default() }] {
        let facts = Facts { verdict: Some(verdict), ..judged(Phase::ZooKeeper, vec![]) };
        assert_eq!(closed(&facts, Goal::Controllers), ["M02"]);
    }
}

#[test]
fn stalled_dual_write_has_the_remedy_of_its_cause() {
    let cause = finding("C01", "/config/clients/app");
    let mut facts = judged(Phase::Hybrid, vec![cause.clone()]);
    facts.now_ms += 60_000;
    let alarm = &assess(&facts).troubles[0];
    assert_eq!((alarm.check, alarm.remedy), ("M04", cause.fix()));
    assert!(alarm.what.ends_with("the cause is C01 at /config/clients/app"), "{}", alarm.what);
}

#[test]
fn broker_that_does_not_come_back_is_an_alarm() {
    for (phase, id) in [(Phase::Brokers, 2), (Phase::Hybrid, 2), (Phase::Hybrid, 1), (Phase::DualWrite, 3)] {
        let down_for = |ms: i64| {
            let mut facts = healthy(phase);
            let zookeeper = facts.zookeeper.as_mut().unwrap();
            zookeeper.brokers.remove(&id);
            zookeeper.assigned = Some([1, 2, 3].into());
            let broker = facts.log.as_mut().unwrap().brokers.get_mut(&id).unwrap();
            (broker.is_fenced, broker.since_ms) = (true, NOW - ms);
            facts
        };
        assert!(causes(&down_for(5000)).contains(&(Urgency::Notice, "M07")), "{id} in {phase}");
        assert_eq!(assess(&down_for(5000)).next, "wait until all brokers are back in service");
        assert!(causes(&down_for(120_000)).contains(&(Urgency::Notice, "M07")), "{id} in {phase}");
        assert_eq!(causes(&down_for(400_000))[0], (Urgency::Alarm, "M07"), "{id} in {phase}");
    }
}

#[test]
fn broker_with_replicas_that_no_source_lists_is_an_alarm_without_the_log() {
    let mut facts = Facts { log: None, ..healthy(Phase::Hybrid) };
    facts.zookeeper.as_mut().unwrap().assigned = Some([1, 2, 3].into());
    assert_eq!(causes(&facts), [], "ZooKeeper does not list KRaft brokers");
    facts.nodes = vec![node(2, Mode::ZooKeeper, true), node(3, Mode::ZooKeeper, true)];
    assert_eq!(causes(&facts), [(Urgency::Notice, "M07")]);
    facts.zookeeper.as_mut().unwrap().isr_changed_ms = Some(NOW - 400_000);
    assert_eq!(causes(&facts), [(Urgency::Alarm, "M07")]);
    facts.nodes.push(node(1, Mode::Broker, false));
    assert_eq!(causes(&facts), []);
}

#[test]
fn broker_that_recovers_its_logs_is_no_alarm() {
    let starting_for = |ms: i64| {
        let mut facts = healthy(Phase::DualWrite);
        let broker = facts.log.as_mut().unwrap().brokers.get_mut(&1).unwrap();
        (broker.is_fenced, broker.has_served, broker.since_ms) = (true, false, NOW - ms);
        causes(&facts)
    };
    assert_eq!((starting_for(60_000), starting_for(120_000)), (vec![], vec![(Urgency::Stuck, "M07")]));
}
