//! Tests that a normal restart raises no alarm and changes no phase, and that a node that stays away does.

use super::verdicts::{finding, judged};
use super::*;

fn worst(facts: &Facts) -> Option<(Urgency, &'static str)> {
    causes(facts).first().copied().filter(|(urgency, _)| *urgency != Urgency::Notice)
}

/// A healthy phase, whose only controller has not answered for some time.
fn without_controller(phase: Phase, silent_ms: i64) -> Facts {
    let mut facts = Facts { log: None, quorum: Some(Quorum::default()), ..judged(phase, vec![]) };
    facts.nodes.retain(|node| !node.is_controller);
    facts.nodes.push(Node {
        id: None,
        seen: Err("refused".to_owned()),
        ..node(3001, Mode::Controller, true)
    });
    facts.silent_ms.insert("h3001:9092".to_owned(), silent_ms);
    facts
}

#[test]
fn restart_of_the_only_controller_keeps_the_phase_and_raises_no_alarm() {
    for phase in [Phase::Controllers, Phase::Brokers, Phase::Copy, Phase::Hybrid, Phase::DualWrite] {
        let restarting = without_controller(phase, 10_000);
        let assessment = assess(&restarting);
        assert_eq!((assessment.phase, assessment.next_goal), (Some(phase), None));
        assert_eq!(worst(&restarting), None, "{phase}");
        assert!(!is_all_clear(&restarting, &assessment), "{phase}");
        assert_eq!(
            worst(&without_controller(phase, 100_000)).map(|(_, check)| check),
            Some("M06"),
            "{phase}"
        );
    }
}

#[test]
fn last_write_to_zookeeper_shows_how_long_the_only_controller_is_away() {
    let mut facts = without_controller(Phase::Hybrid, 0);
    facts.now_ms += 45_000;
    assert_eq!(worst(&facts), None);
    facts.now_ms += 45_000;
    assert_eq!(worst(&facts), Some((Urgency::Alarm, "M06")));
}

/// No controller is left that could change the ISRs, so their last change is no evidence.
#[test]
fn restart_of_the_only_broker_is_not_stuck() {
    for phase in [Phase::ZooKeeper, Phase::Controllers] {
        let mut facts = judged(phase, vec![finding("T04", "broker 1")]);
        facts.nodes.retain(|node| node.is_controller);
        let zookeeper = facts.zookeeper.as_mut().unwrap();
        zookeeper.controller = None;
        zookeeper.brokers.clear();
        zookeeper.assigned = Some([1].into());
        zookeeper.isr_changed_ms = Some(0);

        assert_eq!(causes(&facts), [(Urgency::Notice, "T04")], "{phase}");
        assert!(!is_all_clear(&facts, &assess(&facts)), "{phase}");
    }
}

#[test]
fn restart_of_one_broker_among_three_keeps_the_all_clear() {
    let mut facts = judged(Phase::Controllers, vec![]);
    facts.nodes.retain(|node| node.id != Some(3));
    let zookeeper = facts.zookeeper.as_mut().unwrap();
    zookeeper.brokers.remove(&3);
    zookeeper.assigned = Some([1, 2, 3].into());
    zookeeper.isr_changed_ms = Some(NOW);

    assert_eq!(causes(&facts), [(Urgency::Notice, "T04")]);
    assert!(is_all_clear(&facts, &assess(&facts)));
}

#[test]
fn broker_that_has_just_started_gets_time_to_receive_metadata() {
    let mut facts = judged(Phase::Hybrid, vec![]);
    facts.nodes[1].seen.as_mut().unwrap().lacks_metadata = true;
    let next = Request { subject: Some(Subject::Broker(3)), ..Request::new(Goal::DualWrite) };

    assert_eq!((causes(&facts), assess(&facts).next_goal), (vec![(Urgency::Notice, "M14")], None));
    assert_eq!(gate(&facts, &assess(&facts), &next).answer, Answer::Wait);
    assert!(unmet_condition(Phase::Hybrid, &facts).is_some());

    facts.log.as_mut().unwrap().brokers.get_mut(&2).unwrap().since_ms = NOW - 100_000;
    assert_eq!(causes(&facts), [(Urgency::Alarm, "M14")]);
    assert_eq!(gate(&facts, &assess(&facts), &next).answer, Answer::Refuse);
}

#[test]
fn silent_broker_is_an_alarm_once_it_has_outlasted_its_session() {
    let silent_for = |phase, silent_ms| {
        let mut facts = judged(phase, vec![]);
        facts.log.iter_mut().flat_map(|log| log.brokers.values_mut()).for_each(|broker| broker.since_ms = 1);
        facts.nodes[2].seen = Err("no answer".to_owned());
        facts.silent_ms.insert("h3:9092".to_owned(), silent_ms);
        facts
    };
    for phase in [Phase::Controllers, Phase::Hybrid, Phase::DualWrite] {
        assert_eq!(worst(&silent_for(phase, 20_000)), None, "{phase}");
        assert_eq!(worst(&silent_for(phase, 40_000)), Some((Urgency::Alarm, "M14")), "{phase}");
    }

    // Before a migration, nothing shows that this machine has ever reached the broker.
    assert_eq!(worst(&silent_for(Phase::ZooKeeper, 40_000)), None);
    let mut shutting_down = silent_for(Phase::Hybrid, 40_000);
    shutting_down.log.as_mut().unwrap().brokers.get_mut(&3).unwrap().is_fenced = true;
    assert_eq!(worst(&shutting_down), None);
}

#[test]
fn registrations_replace_the_list_of_a_broker_without_metadata() {
    let beside = |brokers: &[i32], address| zookeeper(None, None, brokers).unwrap().brokers_beside(address);
    assert_eq!(beside(&[1, 2], "h2:9092"), [(1, "h1:9092".to_owned()), (2, "h2:9092".to_owned())]);
    assert_eq!(beside(&[1], "alias:1"), [(1, "alias:1".to_owned())]);
    assert_eq!(beside(&[1, 2], "alias:1"), []);
}

#[test]
fn way_out_of_an_outage_is_not_advised_while_the_controller_restarts() {
    let mut facts = without_controller(Phase::Hybrid, 10_000);
    facts.nodes[1].seen.as_mut().unwrap().lacks_metadata = true;
    assert_eq!((worst(&facts), assess(&facts).next_goal), (Some((Urgency::Alarm, "M14")), None));
}

#[test]
fn only_broker_gets_time_to_become_the_controller() {
    for (registered_ms, expected) in [(2_000, None), (40_000, Some((Urgency::Alarm, "Q13")))] {
        let mut facts = judged(Phase::ZooKeeper, vec![]);
        let zookeeper = facts.zookeeper.as_mut().unwrap();
        zookeeper.controller = None;
        zookeeper.brokers = [(1, NOW - registered_ms)].into();
        zookeeper.assigned = Some([1].into());

        assert_eq!(worst(&facts), expected);
    }
}

#[test]
fn first_election_and_handover_are_stuck_only_if_they_last() {
    let electing = Facts { quorum: Some(Quorum::default()), ..healthy(Phase::Controllers) };
    let handing_over =
        facts(zookeeper(by_broker(1), Some(98), &[1]), None, vec![node(1, Mode::ZooKeeper, true)]);

    for (mut facts, check) in [(electing, "M06"), (handing_over, "Q10")] {
        let assessment = assess(&facts);
        assert_eq!((causes(&facts), assessment.next_goal), (vec![(Urgency::Notice, check)], None));
        assert!(!is_all_clear(&facts, &assessment));

        facts.now_ms += 100_000;
        assert_eq!(worst(&facts), Some((Urgency::Stuck, check)));
    }
}
