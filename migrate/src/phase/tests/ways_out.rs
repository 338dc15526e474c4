//! Generates every state of up to three brokers in every phase, and requires a step of the scripts that is possible.

use super::verdicts::judged;
use super::*;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Setup {
    ZooKeeper,
    Migration,
    Kraft,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Service {
    Serving,
    WithoutMetadata,
    Down,
}

/// A cluster in a phase. The first broker has the id 1.
#[derive(Clone, Debug)]
struct State {
    phase: Phase,
    brokers: Vec<(Setup, Service)>,
}

impl State {
    fn all() -> Vec<Self> {
        let services = [Service::Serving, Service::WithoutMetadata, Service::Down];
        let setups = [Setup::ZooKeeper, Setup::Migration, Setup::Kraft];
        let mut kinds = setups.map(|setup| services.map(|service| (setup, service))).concat();
        // A KRaft broker opens its listeners only after it has fetched the metadata.
        kinds.retain(|kind| *kind != (Setup::Kraft, Service::WithoutMetadata));

        let mut states = Vec::new();
        let mut clusters = vec![Vec::new()];
        for _ in 0..3 {
            let grown = clusters
                .iter()
                .flat_map(|brokers| kinds.iter().map(|kind| [&brokers[..], &[*kind]].concat()));
            clusters = grown.collect();
            for phase in Phase::ALL {
                states.extend(clusters.iter().map(|brokers| Self { phase, brokers: brokers.clone() }));
            }
        }
        states.retain(Self::is_possible);
        states
    }

    fn is_possible(&self) -> bool {
        let has = |wanted| self.brokers.iter().any(|(setup, _)| *setup == wanted);
        match self.phase {
            Phase::ZooKeeper => !has(Setup::Kraft),
            Phase::Controllers => !has(Setup::Migration) && !has(Setup::Kraft),
            Phase::Brokers => has(Setup::Migration) && !has(Setup::Kraft),
            Phase::Copy => !has(Setup::ZooKeeper) && !has(Setup::Kraft),
            Phase::Hybrid => !has(Setup::ZooKeeper) && has(Setup::Migration),
            Phase::DualWrite | Phase::Final => !has(Setup::ZooKeeper) && !has(Setup::Migration),
        }
    }

    fn ids(&self, is_wanted: impl Fn(Setup, Service) -> bool) -> Vec<i32> {
        let wanted = (1..).zip(&self.brokers).filter(|(_, (setup, service))| is_wanted(*setup, *service));
        wanted.map(|(id, _)| id).collect()
    }

    /// Returns what `kr` reads ten minutes after the last change of a broker.
    fn facts(&self) -> Facts {
        let mut facts = judged(self.phase, vec![]);
        let in_zookeeper = self.ids(|setup, service| setup != Setup::Kraft && service != Service::Down);
        let old = facts.zookeeper.take().unwrap();
        let controller = match old.is_led_by_broker() {
            true => in_zookeeper.first().and_then(|id| by_broker(*id)).map(Ok),
            false => old.controller,
        };
        facts.zookeeper = Some(ZooKeeper {
            controller,
            migration: old.migration,
            assigned: Some(self.ids(|_, _| true).into_iter().collect()),
            isr_changed_ms: Some(NOW - 600_000),
            ..zookeeper(None, None, &in_zookeeper).unwrap()
        });

        facts.nodes.retain(|node| node.is_controller);
        facts.log.iter_mut().for_each(|log| log.brokers.clear());
        for (id, (setup, service)) in (1..).zip(self.brokers.iter().copied()) {
            let is_migrating = setup == Setup::Migration;
            let is_fenced = service == Service::Down;
            if let Some(log) = facts.log.as_mut().filter(|_| setup != Setup::ZooKeeper) {
                let since_ms = NOW - 600_000;
                log.brokers.insert(id, Registration { is_migrating, is_fenced, has_served: true, since_ms });
            }
            if service != Service::Down {
                let mode = if setup == Setup::Kraft { Mode::Broker } else { Mode::ZooKeeper };
                let mut broker = node(id, mode, is_migrating);
                broker.seen.as_mut().unwrap().lacks_metadata = service == Service::WithoutMetadata;
                facts.nodes.push(broker);
            }
        }

        // Only a broker with metadata reports the partitions.
        let out = self.ids(|_, service| service != Service::Serving);
        let out_of_sync = out.iter().map(|id| (format!("orders-{id}"), vec![*id])).collect();
        facts.health = (out.len() < self.brokers.len()).then_some(Health { out_of_sync, hidden: None });
        if facts.nodes.iter().all(|node| node.is_controller) {
            facts.nodes.push(Node {
                id: None,
                seen: Err("refused".to_owned()),
                ..node(1, Mode::Broker, false)
            });
        }
        facts
    }
}

fn answer(facts: &Facts, goal: Goal, subject: Option<Subject>) -> Answer {
    gate(facts, &assess(facts), &Request { subject, ..Request::new(goal) }).answer
}

/// Returns true if the step of the scripts makes its first change, without `UNSAFE` or `WITHOUT`.
fn is_possible(state: &State, facts: &Facts, goal: Goal) -> bool {
    let of_broker = |id: &i32| answer(facts, goal, Some(Subject::Broker(*id)));
    let first_due = state.ids(|_, _| true).iter().map(of_broker).find(|answer| *answer != Answer::Done);
    let out = state.ids(|_, service| service != Service::Serving);
    match goal {
        Goal::Brokers => first_due == Some(Answer::Go),
        // These steps begin with the brokers that are out of service.
        Goal::DualWrite | Goal::BackToHybrid | Goal::BackToZooKeeper => {
            first_due == Some(Answer::Go) || out.iter().any(|id| of_broker(id) == Answer::Go)
        }
        Goal::Handover => {
            let controller = Subject::Controller { id: 3001, address: None };
            let is_open =
                [None, Some(controller)].map(|subject| answer(facts, goal, subject)) == [Answer::Go; 2];
            is_open && state.phase != Phase::ZooKeeper
        }
        Goal::Controllers | Goal::Final | Goal::CleanUp => answer(facts, goal, None) == Answer::Go,
    }
}

#[test]
fn every_state_of_a_running_migration_has_a_possible_step() {
    let mut states = State::all();
    // Before and after a migration, a broken broker has nothing to do with the scripts.
    states.retain(|state| {
        let is_healthy = state.ids(|_, service| service != Service::Serving).is_empty();
        is_healthy || !matches!(state.phase, Phase::ZooKeeper | Phase::Final)
    });
    assert!(states.len() > 400, "{}", states.len());

    states.retain(|state| {
        let facts = state.facts();
        !Goal::ALL.into_iter().any(|goal| is_possible(state, &facts, goal))
    });
    assert!(states.is_empty(), "{} dead ends, such as {:?}", states.len(), &states[..states.len().min(6)]);
}

#[test]
fn advised_step_is_possible() {
    for state in State::all() {
        let facts = state.facts();
        let advised = assess(&facts).next_goal.filter(|_| state.phase != Phase::Final);
        assert!(advised.is_none_or(|goal| is_possible(&state, &facts, goal)), "{advised:?} in {state:?}");
    }
}

#[test]
fn only_a_broker_without_metadata_raises_its_alarm() {
    for state in State::all() {
        let is_outage = !state.ids(|_, service| service == Service::WithoutMetadata).is_empty();
        let troubles = assess(&state.facts()).troubles;
        let has_alarm = troubles.iter().any(|one| (one.urgency, one.check) == (Urgency::Alarm, "M14"));
        assert_eq!(has_alarm, is_outage, "{state:?}");
    }
}

#[test]
fn serving_broker_never_restarts_during_an_outage() {
    for state in State::all() {
        if state.ids(|_, service| service == Service::WithoutMetadata).is_empty() {
            continue;
        }
        let facts = state.facts();
        for id in state.ids(|_, service| service == Service::Serving) {
            for goal in [Goal::Brokers, Goal::DualWrite, Goal::BackToHybrid, Goal::BackToZooKeeper] {
                let answer = answer(&facts, goal, Some(Subject::Broker(id)));
                assert!(
                    matches!(answer, Answer::Done | Answer::Refuse),
                    "{answer:?}: {goal:?} {id} in {state:?}"
                );
            }
        }
    }
}

#[test]
fn only_broker_without_metadata_can_go_forward_or_back() {
    let state = State { phase: Phase::Hybrid, brokers: vec![(Setup::Migration, Service::WithoutMetadata)] };
    let mut facts = state.facts();
    let assessment = assess(&facts);
    assert_eq!(assessment.next_goal, Some(Goal::DualWrite));
    assert!(assessment.troubles[0].what.contains("PLAINTEXT://h1:9092"), "{:?}", assessment.troubles);
    assert!(is_possible(&state, &facts, Goal::DualWrite) && is_possible(&state, &facts, Goal::Handover));

    // An outage is no reason to lose metadata.
    facts.comparison = Some((false, "topic new".to_owned()));
    assert!(!is_possible(&state, &facts, Goal::Handover));
}

#[test]
fn brokers_with_their_old_settings_raise_the_alarm_at_once_and_may_all_restart() {
    for (setup, is_accident) in [(Setup::ZooKeeper, true), (Setup::Migration, false)] {
        let mut facts =
            State { phase: Phase::DualWrite, brokers: vec![(setup, Service::WithoutMetadata); 3] }.facts();
        facts.zookeeper.as_mut().unwrap().brokers.values_mut().for_each(|since_ms| *since_ms = NOW);

        let assessment = assess(&facts);
        assert_eq!(assessment.alarms().any(|alarm| alarm.what.contains("docker compose up -d")), is_accident);
        assert_eq!(assessment.next_goal, is_accident.then_some(Goal::DualWrite));
        for id in 1..=3 {
            assert_eq!(answer(&facts, Goal::DualWrite, Some(Subject::Broker(id))) == Answer::Go, is_accident);
        }
    }
}
