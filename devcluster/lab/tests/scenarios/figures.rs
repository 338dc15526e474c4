//! Compares the captions of each scenario with the metadata log and the replicas, as `files` reads them.

use std::path::PathBuf;

use kr_lab::{TOPIC, scenario};
use kr_monitor::lab::scenario::{ControllerState, ScenarioId};
use kr_text::duration::parse_duration;
use regex::Regex;

use crate::files::{self, Entry, Fact, Ledger};
use crate::player::{DoneStep, User};

/// Largest error of a displayed duration, which is rounded to tenths of a second.
const ROUNDING_MS: i64 = 100;

/// Finished scenario, before it cleans up.
struct Played {
    steps: Vec<DoneStep>,
    directory: PathBuf,
    log: Vec<Entry>,
    /// Index of the record that creates the topic.
    start: usize,
}

/// Plays a scenario to its end, once for each seed, and calls `judge` each time.
async fn play(id: ScenarioId, judge: impl Fn(&Played)) {
    let seeds = std::env::var("KR_TEST_SEEDS").unwrap_or_else(|_| "0..1".to_owned());
    let (first, end) = seeds.split_once("..").expect("a range such as 0..20");
    let user = User::start().await;
    let scenario = scenario(id);

    for _ in first.parse::<u64>().unwrap()..end.parse().unwrap() {
        user.play(&scenario, async |player| {
            let steps = player.play_steps(scenario.steps.len()).await;
            let progress = player.progress();
            assert_eq!(progress.temporary_because.as_deref(), scenario.temporary_because);

            let active = progress
                .controllers
                .iter()
                .find(|voter| voter.states.last() == Some(&ControllerState::Active));
            let directory = player.directory();
            let log = files::metadata_log(&directory, active.unwrap().id.0, TOPIC);
            let start =
                log.iter().rposition(|entry| entry.fact == Fact::Topic { name: TOPIC.to_owned() }).unwrap();
            judge(&Played { steps, directory, log, start });
        })
        .await;
    }
}

/// Node with an epoch, and the record that has elected it.
struct Term {
    node: i32,
    epoch: i32,
    offset: i64,
    time_ms: i64,
}

impl Played {
    /// Returns the active controller at the start, and those after it.
    fn controllers(&self) -> Vec<Term> {
        let term = |entry: &Entry| match entry.fact {
            Fact::Election { controller, epoch } => {
                Some(Term { node: controller, epoch, offset: entry.offset, time_ms: entry.time_ms })
            }
            _ => None,
        };
        let (before, after) = self.log.split_at(self.start);
        before.iter().rev().find_map(term).into_iter().chain(after.iter().filter_map(term)).collect()
    }

    /// Returns each state of the partition with its ISR.
    fn partition(&self) -> Vec<(Term, Vec<i32>)> {
        let state = |entry: &Entry| match &entry.fact {
            Fact::Partition { leader, epoch, isr } => Some((
                Term { node: *leader, epoch: *epoch, offset: entry.offset, time_ms: entry.time_ms },
                isr.clone(),
            )),
            _ => None,
        };
        self.log[self.start..].iter().filter_map(state).collect()
    }

    /// Returns the first leader, its successor, and the state in which the first one is back in the ISR, if it is.
    fn failover(&self) -> (Term, Term, Option<Term>) {
        let mut states = self.partition().into_iter();
        let (first, _) = states.next().unwrap();
        let (second, isr) = states.find(|(term, _)| term.node != first.node).unwrap();
        assert!(!isr.contains(&first.node));

        let rejoined = states.find(|(_, isr)| isr.contains(&first.node));
        (first, second, rejoined.map(|(term, _)| term))
    }

    /// Checks that the caption of a step has these words, and no other number. `*` stands for a number or duration, which
    /// is returned.
    fn says(&self, step: usize, fragments: &[&str]) -> Vec<String> {
        let mut rest = self.steps[step].caption.clone();
        assert!(rest.matches(". ").count() < 2, "more than two sentences: {rest}");

        let mut values = Vec::new();
        for fragment in fragments {
            let pattern = regex::escape(fragment).replace(r"\*", r"([\d,.]*\d(?:ms|s)?|<1ms)");
            let pattern = Regex::new(&format!(r"{pattern}\b")).unwrap();
            let found = pattern
                .captures(&rest)
                .unwrap_or_else(|| panic!("no {fragment:?} in {:#?}\n{:#?}", self.steps, self.log));
            values.extend(found.iter().skip(1).flatten().map(|value| value.as_str().to_owned()));
            rest = pattern.replace(&rest, "").into_owned();
        }

        let rest = rest.replace("kr-lab-0", "").replace("acks=1", "");
        assert!(!rest.contains(|character: char| character.is_ascii_digit()), "unchecked figure: {rest}");
        values
    }

    /// Checks that a displayed duration is no longer than the time from the start of a step to an event.
    fn assert_took(&self, step: usize, shown: &str, event_ms: i64) {
        let took = event_ms - self.steps[step].began_ms;
        assert!(millis(shown) <= took + ROUNDING_MS, "{shown} for {took} ms: {:?}", self.steps[step]);
    }

    /// Checks the caption of a step that kills the leader.
    fn assert_follower_leads(&self, step: usize) {
        let (old, new, _) = self.failover();
        let removal = format!("removed broker {}", old.node);
        let election = format!("made broker {} the leader in leader epoch {}", new.node, new.epoch);
        let shown = self.says(step, &["After *", &removal, &election, "no record is lost"]);

        self.assert_took(step, &shown[0], new.time_ms);
        assert_eq!(self.ledger(new.node, "acks=all").missing(), 0);
    }

    fn assert_first_controller(&self, more: &str) {
        let first = &self.controllers()[0];
        self.says(0, &[&format!("Controller {} is active in epoch {}", first.node, first.epoch), more]);
    }

    fn ledger(&self, node: i32, acks: &str) -> Ledger {
        Ledger::read(&self.directory, node, acks)
    }
}

fn millis(shown: &str) -> i64 {
    parse_duration(&shown.replace("<1", "0")).unwrap().as_millis() as i64
}

fn number(shown: &str) -> u64 {
    shown.replace(',', "").parse().unwrap()
}

#[tokio::test]
async fn partition_leader_dies() {
    play(ScenarioId::LeaderDies, |played| {
        let (old, new, rejoined) = played.failover();
        let rejoined = rejoined.unwrap();
        assert_eq!(played.partition()[0].1, [1, 2, 3]);
        played.says(0, &[&format!("Broker {} leads", old.node), "leader epoch 0", "Brokers 1, 2 and 3"]);
        played.assert_follower_leads(1);

        let leader = format!("Broker {} leads in leader epoch {}", rejoined.node, rejoined.epoch);
        let shown = played.says(2, &[&format!("Broker {} copied", old.node), "after *", &leader]);
        played.assert_took(2, &shown[0], rejoined.time_ms);

        let copy = played.ledger(old.node, "acks=all").records;
        assert!(copy.last().unwrap().1 >= new.time_ms, "it has records that were written while it was down");
        assert!(played.ledger(new.node, "acks=all").records.starts_with(&copy));
    })
    .await;
}

#[tokio::test]
async fn active_controller_dies() {
    play(ScenarioId::ControllerDies, |played| {
        let controllers = played.controllers();
        let [old, new, ..] = &controllers[..] else { panic!("there was no election") };
        let standbys: Vec<i32> = [1, 2, 3].into_iter().filter(|id| *id != old.node).collect();
        played.assert_first_controller(&format!("controllers {} and {}", standbys[0], standbys[1]));

        let election = format!("elected controller {} in epoch {}", new.node, new.epoch);
        let shown = played.says(1, &["After *", &election, "had the * records"]);
        played.assert_took(1, &shown[0], new.time_ms);
        assert_eq!(number(&shown[1]) as i64, new.offset);

        let last = controllers.last().unwrap();
        let learned = format!("Controller {} learned of epoch {}", old.node, last.epoch);
        played.says(2, &[&learned, &format!("controller {} stays active", last.node)]);
        assert!(
            files::metadata_log(&played.directory, old.node, TOPIC)
                .iter()
                .any(|entry| entry.offset == new.offset)
        );
    })
    .await;
}

#[tokio::test]
async fn zombie_controller() {
    play(ScenarioId::ZombieController, |played| {
        let controllers = played.controllers();
        let [old, new] = &controllers[..] else {
            panic!("there was not exactly one election: {:#?}", played.log)
        };
        played.assert_first_controller("2 of the 3 controllers");

        let election = format!("elected controller {} in epoch {}", new.node, new.epoch);
        let zombie =
            format!("Controller {} missed the election, and is still in epoch {}", old.node, old.epoch);
        played.assert_took(1, &played.says(1, &["after *", &election, &zombie])[0], new.time_ms);

        let change = played
            .log
            .iter()
            .rfind(|entry| entry.fact == Fact::Config { resource: TOPIC.to_owned() })
            .unwrap();
        let commit = format!("Controller {} committed the change at offset {}", new.node, change.offset);
        let epoch = format!("epoch {}", new.epoch);
        played.says(2, &[&commit, &format!("need controller {}", old.node), "2 of the 3", &epoch]);
        assert!(change.offset > new.offset);

        played.says(3, &[&epoch, &format!("from controller {}", new.node), &epoch]);
        let zombie_log = files::metadata_log(&played.directory, old.node, TOPIC);
        assert!(zombie_log.iter().any(|entry| (entry.offset, &entry.fact) == (change.offset, &change.fact)));
    })
    .await;
}

#[tokio::test]
async fn quorum_loses_its_majority() {
    play(ScenarioId::LostMajority, |played| {
        let (old, new, _) = played.failover();
        let election = &played.controllers()[1];
        let ledger = played.ledger(new.node, "acks=all");
        played.assert_first_controller("2 of the 3 controllers");

        // A record can be sent before the fault, and acknowledged after it.
        let continued = number(&played.says(1, &["1 of 3 is no majority", "acknowledged * more records"])[0]);
        let step = &played.steps[1];
        let written =
            ledger.records.iter().filter(|(_, sent)| (step.began_ms - 1_000..=step.seen_ms).contains(sent));
        assert!((100..=written.count() as u64).contains(&continued), "{continued}");

        let waited = &played.says(2, &["timed out after *"])[0];
        played.assert_took(2, waited, played.steps[2].seen_ms);

        // The last acknowledgement precedes the start of the step.
        let pause = &played.says(3, &[&format!("Broker {} is down", old.node), "acknowledged for *"])[0];
        assert!(
            (2_000..=played.steps[3].seen_ms - played.steps[2].began_ms).contains(&millis(pause)),
            "{pause}"
        );

        let active = format!("controller {} became active in epoch {}", election.node, election.epoch);
        played.says(
            4,
            &["2 of the 3", &active, &format!("made broker {} the leader", new.node), "no record is lost"],
        );
        assert_eq!(ledger.missing(), 0);

        // Nothing was committed between the loss of the majority and its return.
        let outage = played.steps[1].seen_ms..played.steps[4].began_ms;
        assert!(played.log.iter().all(|entry| !outage.contains(&entry.time_ms)), "{:#?}", played.log);
        assert!(new.offset > election.offset);
    })
    .await;
}

#[tokio::test]
async fn acks_one_against_acks_all() {
    play(ScenarioId::Acks, |played| {
        let (old, new, rejoined) = played.failover();
        played.says(0, &[&format!("Broker {} leads", old.node), "brokers 1, 2 and 3"]);

        let election = format!("Broker {} became the leader in leader epoch {}", new.node, new.epoch);
        let unaware = format!("broker {} did not know", old.node);
        let pause = played.says(
            1,
            &[&election, &unaware, "acknowledgement for *", &format!("again to broker {}", new.node)],
        );
        played.assert_took(0, &pause[0], played.steps[1].seen_ms);

        let truncation = format!("Broker {} truncated", old.node);
        let lost =
            played.says(2, &[&truncation, "* acknowledged acks=1 records", "With acks=all, none is lost"]);
        assert!(rejoined.is_some());
        for node in [old.node, new.node] {
            assert_eq!(played.ledger(node, "acks=1").missing(), number(&lost[0]), "on node {node}");
            assert_eq!(played.ledger(node, "acks=all").missing(), 0, "on node {node}");
        }
    })
    .await;
}

#[tokio::test]
async fn broker_returns_with_an_empty_disk() {
    play(ScenarioId::EmptyDisk, |played| {
        let (old, new, rejoined) = played.failover();
        let registration = |entry: &Entry| match entry.fact {
            Fact::Registration { broker, epoch } if broker == old.node => Some((epoch, entry.time_ms)),
            _ => None,
        };
        let (before, after) = played.log.split_at(played.start);
        let (first_epoch, _) = before.iter().rev().find_map(registration).unwrap();
        let (epoch, registered_ms) = after.iter().find_map(registration).unwrap();

        let broker = format!("Broker {}", old.node);
        played.says(0, &[&broker, "brokers 1, 2 and 3", &format!("broker epoch {first_epoch}")]);
        played.assert_follower_leads(1);
        played.says(2, &[&broker, &format!("broker epoch {epoch} in place of {first_epoch}")]);

        let shown =
            played.says(3, &[&broker, &format!("from broker {}", new.node), "* after", "no record is lost"]);
        assert!((millis(&shown[0]) - (rejoined.unwrap().time_ms - registered_ms)).abs() <= ROUNDING_MS);
        let copy = played.ledger(old.node, "acks=all").records;
        assert!(copy.last().unwrap().1 >= new.time_ms);
        assert!(played.ledger(new.node, "acks=all").records.starts_with(&copy));
    })
    .await;
}
