//! Compares the captions of each scenario with the metadata log and the replicas, as `files` reads them.

use std::path::PathBuf;
use std::time::Duration;

use bytes::Buf;
use kr_lab::{TOPIC, scenario};
use kr_monitor::lab::scenario::{Cue, Gauge, PicturePane, ScenarioId};
use kr_monitor::replicated_log::ReplicatedLog;
use kr_text::duration::parse_duration;
use kr_wire::ids::NodeId;
use regex::Regex;

use crate::bars;
use crate::files::{self, Entry, Fact, Ledger};
use crate::player::{self, DoneStep};

/// Largest error of a displayed duration, which is rounded to tenths of a second.
const ROUNDING_MS: i64 = 100;

/// Length of a caption that leaves a screen of 80x24 to the picture.
const CAPTION_MAX: usize = 230;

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
    let scenario = scenario(id);

    for _ in first.parse::<u64>().unwrap()..end.parse().unwrap() {
        player::play(&scenario, async |player| {
            let steps = player.play_steps(scenario.steps.len()).await;
            let directory = player.directory();
            let logs = [101, 102, 103].map(|voter| files::metadata_log(&directory, voter, TOPIC));
            let log = logs.into_iter().max_by_key(Vec::len).unwrap();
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
        assert!(rest.len() <= CAPTION_MAX, "{} characters: {rest}", rest.len());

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

    /// Checks that a displayed duration is no longer than the time from the key of a step to an event.
    fn assert_took(&self, step: usize, shown: &str, event_ms: i64) {
        let took = event_ms - self.steps[step].began_ms;
        assert!(millis(shown) <= took + ROUNDING_MS, "{shown} for {took} ms: {:?}", self.steps[step]);
    }

    /// Checks the caption of a step that kills the leader.
    fn assert_follower_leads(&self, step: usize) {
        let (old, new, _) = self.failover();
        let removal = format!("fenced broker {}", old.node);
        let election = format!("Broker {} leads in leader epoch {}", new.node, new.epoch);
        let shown = self.says(step, &["After *", &removal, &election, "no record is lost"]);

        self.assert_took(step, &shown[0], new.time_ms);
        assert!(millis(&shown[0]) >= 1_000, "Kafka does not count a closed connection");
        assert_eq!(self.ledger(new.node, "acks=all").missing(), 0);
    }

    fn assert_first_controller(&self, more: &str) {
        let first = &self.controllers()[0];
        self.says(0, &[&format!("Controller {} is active in epoch {}", first.node, first.epoch), more]);
    }

    /// Returns the rows of the first table in the picture of a step, with blanks between the cells.
    fn table(&self, step: usize) -> Vec<String> {
        let tables = self.steps[step].picture.panes.iter().filter_map(|pane| match pane {
            PicturePane::Table(table) => Some(table),
            PicturePane::Log(_) => None,
        });
        let line = |row: &Vec<(String, _)>| Vec::from_iter(row.iter().map(|(text, _)| text.trim())).join(" ");
        tables.take(1).flat_map(|table| table.rows.iter().map(line)).collect()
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
        played.says(0, &[&format!("Broker {} leads", old.node), "brokers 1, 2 and 3"]);
        played.assert_follower_leads(1);

        let leader = format!("Broker {} leads in leader epoch {}", rejoined.node, rejoined.epoch);
        played.says(2, &[&format!("Broker {} copied", old.node), &leader]);

        let copy = played.ledger(old.node, "acks=all").records;
        assert!(copy.last().unwrap().1 >= new.time_ms, "it has records that were written while it was down");
        assert!(played.ledger(new.node, "acks=all").records.starts_with(&copy));
    })
    .await;
}

#[tokio::test]
async fn session_of_a_dead_leader_runs_out_in_view() {
    player::play(&scenario(ScenarioId::LeaderDies), async |player| {
        assert_eq!(player.play_steps(1).await[0].picture.cues, []);
        player.press_enter().await;

        for at_most in [9, 4].map(Duration::from_secs) {
            let is_due = |cue: &Cue| matches!(cue.gauge, Some(Gauge::Timer { left, .. }) if left <= at_most);
            player.wait(|progress| progress.current_step().picture.cues.iter().any(is_due)).await;
        }
        player.wait(|progress| progress.current_step().picture.cues.is_empty()).await;
    })
    .await;
}

#[tokio::test]
async fn active_controller_dies() {
    play(ScenarioId::ControllerDies, |played| {
        let controllers = played.controllers();
        let [old, new, ..] = &controllers[..] else { panic!("there was no election") };
        let standbys: Vec<i32> = [101, 102, 103].into_iter().filter(|id| *id != old.node).collect();
        played.assert_first_controller(&format!("controllers {} and {}", standbys[0], standbys[1]));

        let election = format!("elected controller {} in epoch {}", new.node, new.epoch);
        let shown = played.says(1, &["After *", &election, "had the * records"]);
        played.assert_took(1, &shown[0], new.time_ms);
        assert_eq!(number(&shown[1]) as i64, new.offset);
        let votes = [101, 102, 103].map(|id| (NodeId(id), id != old.node));
        assert_eq!(played.steps[1].picture.cues[0].gauge, Some(Gauge::Votes(votes.into())));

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
        let [old, new, ..] = &controllers[..] else { panic!("there was no election") };
        let last = controllers.last().unwrap();
        played.assert_first_controller("2 of the 3 controllers");

        let zombie = format!("Controller {}", old.node);
        let election = format!("elected controller {} in epoch {}", new.node, new.epoch);
        played.assert_took(1, &played.says(1, &[&zombie, "2 records", "After *", &election])[0], new.time_ms);

        let epoch = format!("epoch {}", last.epoch);
        played.says(2, &[&format!("Controller {} committed", last.node), &epoch, "2 of the 3", &zombie]);
        played.says(3, &[&zombie.to_lowercase(), "for 3s"]);
        played.says(4, &[&zombie, &epoch, "truncated its 2 records", &format!("controller {}", last.node)]);

        // The bars have been compared with the files, in which the zombie had these records.
        let index = (old.node - 101) as usize;
        let [both, diverged, healed] = [1, 3, 4].map(|step| bars::logs(&played.steps[step].picture)[0]);
        let active =
            |log: &ReplicatedLog| log.replicas.iter().filter(|replica| replica.role == "active").count();
        assert_eq!([both, diverged].map(active), [2, 1]);

        let tail = diverged.diverged(&diverged.replicas[index]).unwrap();
        assert_eq!((tail.start.0, tail.end.0), (new.offset, new.offset + 2));
        assert_eq!(healed.replicas[index].truncated, Some(tail));
        let row = format!("{} {} new topic lost never committed: truncated", new.offset, old.epoch);
        assert!(played.table(4).contains(&row), "{:#?}", played.table(4));

        for voter in [101, 102, 103] {
            let log = files::metadata_log(&played.directory, voter, TOPIC);
            let has =
                |name: &str| log.iter().any(|entry| entry.fact == Fact::Topic { name: name.to_owned() });
            assert_eq!((has("lost"), has("kept")), (false, true), "on controller {voter}");
        }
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

        let waited = &played.says(2, &["gave up after *"])[0];
        played.assert_took(2, waited, played.steps[2].seen_ms);

        // The last acknowledgement precedes the start of the step.
        let pause = &played.says(3, &[&format!("Broker {} is down", old.node), "acknowledged for *"])[0];
        assert!(
            (10_000..=played.steps[3].seen_ms - played.steps[2].began_ms).contains(&millis(pause)),
            "{pause}"
        );

        let active = format!("controller {} became active in epoch {}", election.node, election.epoch);
        played.says(
            4,
            &["2 of the 3", &active, &format!("broker {} the leader", new.node), "no record is lost"],
        );
        assert_eq!(ledger.missing(), 0);

        // Nothing was committed between the loss of the majority and its return.
        let outage = played.steps[1].seen_ms..played.steps[4].began_ms;
        assert!(played.log.iter().all(|entry| !outage.contains(&entry.time_ms)), "{:#?}", played.log);
        assert!(new.offset > election.offset);

        played.says(5, &[]);
        let tolerated =
            played.table(5).into_iter().map(|row| (row[..3].to_owned(), row.matches("(--)").count()));
        assert!(
            tolerated.eq([("3 2", 1), ("4 3", 1), ("5 3", 2)].map(|(sizes, lost)| (sizes.to_owned(), lost)))
        );
    })
    .await;
}

#[tokio::test]
async fn acks_one_against_acks_all() {
    play(ScenarioId::Acks, |played| {
        let (old, new, rejoined) = played.failover();
        played.says(0, &[&format!("Broker {} leads", old.node), "brokers 1, 2 and 3"]);

        let election = format!("broker {} became the leader", new.node);
        let unaware = format!("broker {} did not hear", old.node);
        let shown =
            played.says(1, &["After *", &election, &unaware, &format!("again to broker {}", new.node)]);
        played.assert_took(1, &shown[0], new.time_ms);

        let truncation = format!("Broker {} truncated", old.node);
        let lost =
            played.says(2, &[&truncation, "* acknowledged acks=1 records", "With acks=all, none is lost"]);
        assert!(rejoined.is_some());

        let acknowledged = played.steps[2].picture.probes[0].report.counts.acknowledged;
        for node in [old.node, new.node] {
            let kept = played.ledger(node, "acks=1").records.len() as u64;
            assert_eq!(acknowledged - kept, number(&lost[0]), "on node {node}");
            assert_eq!(played.ledger(node, "acks=all").missing(), 0, "on node {node}");
        }

        // The table and the probe's line have one count, also while the records are being lost.
        let shown = played.steps[1].picture.probes[0].report.counts.lost;
        let row = played.table(1).into_iter().find(|row| row.starts_with("acks=1"));
        assert_eq!(row.map_or(0, |row| number(row.split(' ').nth(1).unwrap())), shown);

        let rows = played.table(2);
        assert_eq!(
            rows.last().unwrap(),
            &format!("acks=1 {} yes, without a copy lost: never sent again", lost[0])
        );
        let [grown, cut] = [1, 2].map(|step| bars::logs(&played.steps[step].picture)[0]);
        let tail = grown.diverged(&grown.replicas[0]).unwrap();
        let truncated = cut.replicas[0].truncated.clone().unwrap();
        let in_table: u64 = rows.iter().map(|row| number(row.split(' ').nth(1).unwrap())).sum();
        assert_eq!((truncated.start, (truncated.end - truncated.start) as u64), (tail.start, in_table));
    })
    .await;
}

#[tokio::test]
async fn broker_returns_with_an_empty_disk() {
    play(ScenarioId::EmptyDisk, |played| {
        let (old, new, _) = played.failover();
        let registration = |entry: &Entry| match entry.fact {
            Fact::Registration { broker, epoch } if broker == old.node => Some(epoch),
            _ => None,
        };
        let (before, after) = played.log.split_at(played.start);
        let first_epoch = before.iter().rev().find_map(registration).unwrap();
        let epoch = after.iter().find_map(registration).unwrap();

        let broker = format!("Broker {}", old.node);
        played.says(0, &[&broker, &format!("broker epoch {first_epoch}")]);
        played.says(1, &["DUPLICATE_BROKER_REGISTRATION", &broker.to_lowercase()]);
        played.assert_follower_leads(2);
        played.says(3, &[&broker, &format!("broker epoch {epoch} in place of {first_epoch}")]);
        played.says(4, &[&broker, &format!("from broker {}", new.node), "no record is lost"]);

        let end_at = |step: usize| {
            bars::logs(&played.steps[step].picture)[0].replicas[0].offsets.clone().unwrap().end.0
        };
        assert!(end_at(3) < end_at(4) / 2, "the disk is to fill in the last step: {:#?}", played.steps);
        let copy = played.ledger(old.node, "acks=all").records;
        assert!(copy.last().unwrap().1 >= new.time_ms);
        assert!(played.ledger(new.node, "acks=all").records.starts_with(&copy));
    })
    .await;
}

#[tokio::test]
async fn topic_is_created() {
    play(ScenarioId::TopicCreated, |played| {
        let active = played.controllers()[0].node;
        let standby = if active == 101 { 102 } else { 101 };
        let first = played.log[played.start].offset;
        played.says(0, &["brokers 1, 2 and 3", &format!("controller {active}")]);
        played
            .says(1, &[&format!("Controller {active} appended 2 records"), "brokers 1 and 2", "2 of the 3"]);
        played.says(2, &[&format!("Controller {standby}"), "brokers 1 and 2"]);
        played.says(3, &["Broker 3"]);

        // Numbers of the nodes that have the records, and of the records that are committed.
        let stage = |step: usize| {
            let log = bars::logs(&played.steps[step].picture)[0];
            let holders =
                log.replicas.iter().filter(|replica| replica.offsets.clone().unwrap().end.0 == first + 2);
            (holders.count(), log.high_watermark.unwrap().0 - first)
        };
        assert_eq!([1, 2].map(stage), [(3, 0), (4, 2)]);

        for (step, state) in
            [(1, "not committed: 1 of 3 controllers"), (2, "unknown to 3"), (3, "applied by all")]
        {
            assert!(played.table(step).last().unwrap().ends_with(state), "{:#?}", played.table(step));
        }
        assert_eq!(files::metadata_log(&played.directory, 3, TOPIC).last().unwrap().offset, first + 1);
    })
    .await;
}

#[tokio::test]
async fn consumer_dies() {
    play(ScenarioId::ConsumerDies, |played| {
        let [partition, offsets] = bars::logs(&played.steps[2].picture)[..] else { panic!("two logs") };
        let coordinator = offsets.replicas.iter().position(|replica| replica.is_leader).unwrap() as i32 + 1;
        played.says(0, &["every 5s", &offsets.name, &format!("broker {coordinator}")]);
        played.says(1, &["A kept partitions 0 and 1", "B took 2 and 3"]);
        assert_eq!(played.table(1), ["consumer A 0,1,2,3 0,1", "consumer B - 2,3"]);
        assert_eq!(played.table(2)[1], "consumer B 2,3 0,1,2,3");
        let shown = played.says(2, &["timeout of 6s", "default is 45s", "offset *", "* records of it again"]);

        // The keys of commits have the versions 0 and 1, and end with the partition. Their values start with a version and the offset.
        let records = files::records(&played.directory, coordinator, &offsets.name).into_iter();
        let commits = records
            .filter(|record| record.key.as_ref().is_some_and(|key| key[1] < 2 && key.ends_with(&[0; 4])));
        let commits = Vec::from_iter(commits.map(|record| (&record.value.unwrap()[2..]).get_u64()));

        let [first, second] = [0, 1].map(|index| partition.readers[index].read.clone().unwrap());
        let before_death = commits.iter().rfind(|offset| **offset <= first.end.0 as u64).unwrap();
        assert_eq!([number(&shown[0]), second.start.0 as u64], [*before_death; 2]);
        assert_eq!(number(&shown[1]), first.end.0 as u64 - before_death);
    })
    .await;
}

#[tokio::test]
async fn log_is_cleaned() {
    play(ScenarioId::LogCleaned, |played| {
        played.says(0, &["5 segments"]);
        let byte = played.says(1, &["starts at offset 5", "lacks offset 8", "offset 7 at byte *"]);
        assert!((400_000..401_000).contains(&number(&byte[0])), "two records of 200 kB precede it");
        let indexed =
            played.table(1).into_iter().filter(|row| row.contains("->")).map(|row| row[..1].to_owned());
        assert_eq!(Vec::from_iter(indexed), ["7", "9"]);
        played.says(2, &["3.4 MB", "offset 5", "5 minutes"]);
        played.says(3, &["removed 9 records", "15s"]);

        let expected = [
            "00000000000000000000.log deleted 0 - 1 - 2 - 3 - 4 -",
            "00000000000000000005.log compacted 5 - 6 - 7 f 8 - 9 -",
            "00000000000000000010.log compacted 10 - 11 e 12 - 13 c 14 -",
            "00000000000000000015.log compacted 15 - 16 - 17 d 18 a 19 b",
            "00000000000000000020.log active 20 c 21 a",
        ];
        assert_eq!(played.table(3), expected);
        assert_eq!(played.table(0)[1], "00000000000000000005.log closed 5 c 6 a 7 f 8 d 9 a");

        for broker in [1, 2, 3] {
            let records = files::records(&played.directory, broker, "kr-lab-0").into_iter();
            let kept = records.map(|record| format!("{}{}", record.offset, record.key.unwrap()[0] as char));
            assert_eq!(Vec::from_iter(kept).join(" "), "7f 11e 13c 17d 18a 19b 20c 21a");
        }
    })
    .await;
}
