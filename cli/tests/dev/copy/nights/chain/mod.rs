//! Follows the recipes of `docs/admin/copy.md` for weekly files and for a standby, while missed nights and [`events`] break
//! the chain of runs. The [`ledger`] predicts every exit code and the records of every cluster. In the end, the restored files
//! must have every record that any night could read.

mod events;
mod ledger;

use std::collections::BTreeMap;
use std::process::Output;

use jiff::ToSpan;
use jiff::civil::{Date, date};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use self::events::{Event, TOPICS};
use self::ledger::{Entries, Entry, Ledger, Stored, WeeklyFile, exit_code};
use super::{Clusters, night_count};
use crate::{seeds, text};

/// Number of nights. The short run has three or four files.
const NIGHTS: i64 = if option_env!("KR_TEST_LONG").is_some() { 60 } else { 16 };

const STANDBY: &str = "copy --regex .* --from old --to new --verify --yes --progress-dir progress";

struct Chain {
    clusters: Clusters,
    rng: StdRng,
    date: Date,
    ledger: Ledger,
    /// Events that are not drawn yet.
    deck: Vec<Event>,
    /// Number of the first record that the stopped replica lacks.
    first_unreplicated: Option<u32>,
    /// Records that any night could read, with their timestamps in the source.
    readable: BTreeMap<Entry, i64>,
}

/// Parses a record and its timestamp. A topic such as `W04.orders.lost-1` counts as `orders`.
fn parse_record(line: &str) -> (Entry, i64) {
    let [name, partition, number, timestamp] = line.split('|').collect::<Vec<_>>()[..] else {
        panic!("{line}")
    };
    let topic = TOPICS.into_iter().find(|topic| name.contains(topic)).unwrap();
    let entry = Entry { topic, partition: partition.parse().unwrap(), number: number.parse().unwrap() };
    (entry, timestamp.parse().unwrap())
}

impl Chain {
    fn start(seed: u64) -> Self {
        let mut rng = StdRng::seed_from_u64(seed);
        // The nights cross a new year, where the number of the week starts again.
        let date = date(2026, 12, 20) + rng.random_range(0..7).days();

        let mut chain = Self {
            clusters: Clusters::up(""),
            rng,
            date,
            ledger: Ledger::default(),
            deck: Vec::new(),
            first_unreplicated: None,
            readable: BTreeMap::new(),
        };
        chain.set_up_source();
        chain
    }

    /// Checks the exit code of a command, and returns its output.
    #[track_caller]
    fn run(&self, line: &str, expected: i32) -> Output {
        let output = self.clusters.kr(line);
        print!("{}: {line} (expecting {expected})\n{}", self.date, text(&output.stderr));
        assert_eq!(output.status.code(), Some(expected), "{line}");
        output
    }

    /// Checks that topics have exactly these records, once and in order. Returns them with their timestamps.
    #[track_caller]
    fn read(&self, topics: &str, expected: &Entries) -> BTreeMap<Entry, i64> {
        let lines = self.clusters.done(&format!("consume {topics} -f %t|%p|%v|%T\\n"));
        let mut records = BTreeMap::new();
        let mut last_numbers = BTreeMap::new();
        for line in lines.lines() {
            let (entry, timestamp_ms) = parse_record(line);
            let topic_partition = (line.split('|').next(), entry.partition);
            assert!(
                last_numbers.insert(topic_partition, entry.number) < Some(entry.number),
                "out of order: {line}"
            );
            assert!(records.insert(entry, timestamp_ms).is_none(), "doubled: {line}");
            assert!(expected.contains(&entry), "unexpected: {line}");
            assert!(
                self.readable.get(&entry).is_none_or(|known| *known == timestamp_ms),
                "new timestamp: {line}"
            );
        }

        let missing: Vec<_> = expected.iter().filter(|entry| !records.contains_key(entry)).collect();
        assert!(missing.is_empty(), "{topics} lacks {missing:?}");
        records
    }

    fn night(&mut self) {
        let records = self.read("--regex .* -c old", &self.ledger.source);
        self.readable.extend(records);

        let name = self.date.strftime("backup-%G-W%V.kra").to_string();
        let expected = self.ledger.back_up(&name);
        let output = self.run(&format!("copy --regex .* --from old --to-archive {name} --verify"), expected);
        for Entry { topic, partition, number } in std::mem::take(&mut self.ledger.untraceable) {
            println!("{}: the loss of record {number} has left no trace", self.date);
            let warning = format!("cannot rule out a truncation of {topic}-{partition} ");
            assert!(text(&output.stderr).contains(&warning), "missing: {warning}");
        }

        self.update_standby();
    }

    fn update_standby(&mut self) {
        let expected = self.ledger.update_standby();
        self.run(STANDBY, expected);
        self.read("--regex .* -c new", &self.ledger.standby);
    }

    fn repair_standby(&mut self) {
        let topics = self.ledger.broken_topics();
        if topics.is_empty() {
            return;
        }

        for topic in topics {
            self.run(&format!("copy {topic} --to-archive {topic}.kra -c new"), 0);
            self.run(&format!("topic delete {topic} -c new --yes"), 0);
            self.ledger.standby.retain(|entry| entry.topic != topic);
        }
        self.update_standby();
    }

    /// Restores topics under a prefix, and returns their records.
    fn restore_topics(&self, source: &str, prefix: &str, stored: &Stored) -> BTreeMap<Entry, i64> {
        let line = format!("copy {source} --to third --as {prefix}{{topic}} --verify");
        self.run(&line, exit_code(!stored.gaps.is_empty()));
        self.read(&format!("--regex {prefix}.* -c third"), &stored.records)
    }

    /// Restores all that a file lists, and returns the records.
    fn restore_file(&self, name: &str, prefix: &str, file: &WeeklyFile) -> BTreeMap<Entry, i64> {
        let source = format!("--from-archive {name}");
        let has_gaps = !file.current.gaps.is_empty() || !file.renamed.gaps.is_empty();
        let listed =
            self.run(&format!("copy {source} --list -o jsonpath=$.items[*].source"), exit_code(has_gaps));
        let listed = text(&listed.stdout);
        let mut records = self.restore_topics(&source, prefix, &file.current);

        let renamed: Vec<_> = listed.split_whitespace().filter(|topic| !TOPICS.contains(topic)).collect();
        if !renamed.is_empty() {
            let source = format!("{} {source}", renamed.join(" "));
            records.extend(self.restore_topics(&source, &format!("renamed-{name}."), &file.renamed));
        }
        records
    }

    fn restore(&self) {
        self.clusters.done("dev up -d -n 1 --port 0 --name third --set offsets.topic.num.partitions=3");

        let mut restored = BTreeMap::new();
        for (age, (name, file)) in self.ledger.files.iter().rev().enumerate() {
            // The topics of the newest file keep their names.
            let prefix = if age == 0 { String::new() } else { format!("older-{name}.") };
            restored.extend(self.restore_file(name, &prefix, file));
        }
        assert_eq!(restored, self.readable);
    }

    fn play(mut self, nights: i64) {
        for night in 1..=nights {
            self.date += 1.day();
            self.live_through_day();

            let is_last = night == nights;
            if !is_last && self.rng.random_bool(0.2) {
                println!("{}: missed night", self.date);
                continue;
            }

            self.night();
            if is_last || self.rng.random_bool(0.7) {
                self.repair_standby();
            }
        }
        self.restore();
    }
}

#[test]
fn weekly_files_and_standby_report_each_break_and_continue() {
    // This seed has missed nights, and unclean elections both within a week and between two files.
    for seed in seeds(10..11) {
        println!("seed {seed}");
        Chain::start(seed).play(night_count(NIGHTS));
    }
}
