//! Tests that a copy of a compacted topic with `--where` has exactly the keys whose newest value matches.
//!
//! `KR_TEST_SEEDS=0..200` selects other seeds.

use std::collections::{BTreeMap, BTreeSet};

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use super::{CLEANER, COMPACTED, Clusters, text};
use crate::seeds;

const FILTER: &str = "--where value.n==1";
const ROUNDS: usize = 5;

/// Keys with their newest values, as a consumer of a filtered copy should see them.
#[derive(Default)]
struct Model {
    matching: BTreeMap<String, String>,
    ever_matched: BTreeSet<String>,
    records: usize,
}

impl Model {
    /// Adds a random record, and returns its line for `kr produce`. Some keys never match.
    fn add_record(&mut self, rng: &mut StdRng) -> String {
        self.records += 1;
        let key = *["a", "b", "c", "d", "e", "other"].choose(rng).unwrap();
        // 0 stands for a tombstone.
        let choices: &[u8] = if key == "other" { &[0, 2] } else { &[0, 1, 1, 2] };
        let n = *choices.choose(rng).unwrap();
        let value = if n == 0 { String::new() } else { format!(r#"{{"n":{n},"id":{}}}"#, self.records) };

        self.matching.remove(key);
        if n == 1 {
            self.matching.insert(key.to_owned(), value.clone());
            self.ever_matched.insert(key.to_owned());
        }
        format!("{key}|{value}\n")
    }

    #[track_caller]
    fn check(&self, clusters: &Clusters, topic: &str) {
        let mut table = BTreeMap::new();
        for line in clusters.done(&format!("consume {topic} -c new -J")).lines() {
            let record: serde_json::Value = serde_json::from_str(line).unwrap();
            let key = record["key"].as_str().unwrap().to_owned();
            assert!(self.ever_matched.contains(&key), "{topic} has {line}");
            match record["value"].as_str() {
                Some(value) => table.insert(key, value.to_owned()),
                None => table.remove(&key),
            };
        }
        assert_eq!(table, self.matching, "{topic}");
    }
}

#[test]
fn repeated_copies_and_archives_have_the_keys_whose_newest_value_matches() {
    let clusters = Clusters::up(CLEANER);
    for seed in seeds(0..2) {
        let mut rng = StdRng::seed_from_u64(seed);
        let mut model = Model::default();
        let topic = format!("seed{seed}");
        let configs = if seed % 2 == 0 { COMPACTED } else { "-p 2 -C cleanup.policy=compact" };
        clusters.done(&format!("topic create {topic} -c old {configs}"));

        for round in 0..ROUNDS {
            let records: String = (0..rng.random_range(1..12)).map(|_| model.add_record(&mut rng)).collect();
            clusters.send(&format!("{topic} -c old -K | -Z"), records);

            for line in [
                format!("copy {topic} --from old --to new {FILTER} --progress-dir {}", round / 2),
                format!("copy {topic} --from old --to-archive {topic}.kra {FILTER}"),
                format!("copy --from-archive {topic}.kra --to new --as {topic}-restored"),
                format!("copy {topic} --from old --to-archive {topic}-all.kra"),
                format!("copy --from-archive {topic}-all.kra --to new --as {topic}-selected {FILTER}"),
            ] {
                let verify = if rng.random_bool(0.5) { "--verify --strict" } else { "" };
                let output = clusters.kr(&format!("{line} {verify}"));
                let message = text(&output.stderr);
                assert!(
                    output.status.success() && !message.contains("warning"),
                    "{line} {verify}: {message}"
                );
            }
            for suffix in ["", "-restored", "-selected"] {
                model.check(&clusters, &format!("{topic}{suffix}"));
            }
        }
    }
}

#[test]
fn missed_tombstone_reaches_a_filtered_copy() {
    let clusters = Clusters::up(CLEANER);
    clusters.done(&format!("topic create users -c old {COMPACTED} -C delete.retention.ms=1"));
    clusters.send("users -c old -K :", "gone:2\nmoved:2\nkept:2");
    let lines = [
        "copy users --from old --to new --where value==2",
        "copy users -c old --to-archive a.kra --where value==2",
    ];
    lines.iter().for_each(|line| clusters.says(line, 0, &[]));

    clusters.send("users -c old -K :", "moved:3");
    clusters.erase("gone");
    lines.iter().for_each(|line| clusters.says(&format!("{line} --verify"), 0, &["gets 1 tombstone"]));

    clusters.done("copy --from-archive a.kra -c new --as restored");
    for topic in ["users", "restored"] {
        assert_eq!(clusters.values(&format!("{topic} -c new --latest-per-key -f %k\\n")), "kept");
    }
}

#[test]
fn filter_deletes_neither_keys_of_other_writers_nor_keys_of_a_topic_without_compaction() {
    let clusters = Clusters::up("");
    clusters.done("topic create events -c old -p 1");
    clusters.send("events -c old -K : -Z", "a:1\na:2\na:");
    clusters.done("copy events --from old --to new --where value==1 --verify");
    assert_eq!(clusters.values("events -c new -f %k:%v\\n"), "a:1");

    for (cluster, records) in [("new", "foreign:1"), ("old", "own:1")] {
        clusters.done(&format!("topic create users -c {cluster} -p 1 -C cleanup.policy=compact"));
        clusters.send(&format!("users -c {cluster} -K :"), records);
    }
    let append = "copy users --from old --to new --where value==1 --append --verify";
    clusters.done(append);
    clusters.send("users -c old -K :", "own:2\nforeign:2");
    clusters.done(append);
    assert_eq!(clusters.values("users -c new --latest-per-key -f %k\\n"), "foreign");
}

#[test]
fn deleted_key_stays_deleted_in_a_compacted_target_a_chain_and_an_appended_part() {
    let clusters = Clusters::up("");
    let live_keys = |topic: &str| clusters.values(&format!("{topic} -c old --latest-per-key -f %k\\n"));
    let filter = "-c old --where value==1 --verify";
    clusters.done("topic create events -c old -p 1");
    clusters.done("topic create users -c old -p 1 -C cleanup.policy=compact,delete");
    clusters.send("events -c old -K : -Z", "gone:1\nkept:1\ngone:");

    clusters.done(&format!("copy events --as table -C cleanup.policy=compact --yes {filter}"));
    assert_eq!(live_keys("table"), "kept");

    clusters.send("users -c old -K :", "gone:1\nkept:1");
    clusters.done(&format!("copy users --to-archive 1.kra {filter}"));
    clusters.done(&format!("copy users --as parts --offset 0:2 {filter}"));
    clusters.send("users -c old -K : -Z", "gone:");
    // This removes the value of the deleted key, as compaction would.
    clusters.done("topic trim users -c old --to offset:1 --yes");

    clusters.done(&format!("copy users --to-archive 2.kra --previous 1.kra {filter}"));
    for file in ["1.kra", "2.kra"] {
        clusters.done(&format!("copy --from-archive {file} -c old --as restored"));
    }
    assert_eq!(live_keys("restored"), "kept");

    clusters.done(&format!("copy users --as parts --offset 2 --append --yes {filter}"));
    assert_eq!(live_keys("parts"), "kept");
}

#[test]
fn tombstone_deletes_a_copied_key_however_old_it_is_but_no_value_that_the_filter_rejects() {
    let clusters = Clusters::up("");
    let live_keys = |topic: &str| clusters.values(&format!("{topic} -c old --latest-per-key -f %k\\n"));
    clusters.done("topic create users merged -c old -p 1 -C cleanup.policy=compact");

    let recent = r#"copy users -c old --as recent --where timestamp>"-1h" --yes --verify"#;
    clusters.send("users -c old -K :", "gone:1\nkept:1");
    clusters.done(recent);
    clusters.send("users -c old -K : -Z -T -2h", "gone:");
    clusters.done(recent);
    assert_eq!(live_keys("recent"), "kept");

    clusters.send("users -c old -K : -Z", "foreign:");
    clusters.send("merged -c old -K :", "foreign:2");
    clusters.done("copy users -c old --as merged --append --where value==1 --yes --verify");
    assert_eq!(live_keys("merged"), "foreign kept");
}
