//! Draws a cluster with overrides and old records, and a file with omissions and slips. The model knows only what is
//! written, and shares no code with `kr`. All views of the file must agree with it.
//!
//! `KR_TEST_SEEDS=FIRST..END` runs other seeds.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::process::Output;

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use crate::{User, page, seeds, words};

const USUAL_SEEDS: Range<u64> = 0..24;
const DAY_MS: i64 = 86_400_000;
const RETENTION: &str = "retention.ms";
const POLICY: &str = "cleanup.policy";
const MALFORMED: [&str; 6] = ["${V:1}", "${V:=1}", "${ V }", "${env.V}", "${V", "${UNSET:-${V:}}"];

/// Overrides and quotas, by the name of their topic or user and their key.
type Settings = BTreeMap<(String, String), String>;

/// Reason why nothing may change. The first one that applies is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Stop {
    MisspelledVariable,
    MalformedReference,
    InvalidValue,
    UnstatedLoss,
}

impl Stop {
    /// Returns the exit code of `kr apply`, and a part of the error of every view.
    fn symptoms(self) -> (i32, &'static str) {
        match self {
            Self::MisspelledVariable => (2, "did you mean"),
            Self::MalformedReference => (2, "is not a variable"),
            Self::InvalidValue => (1, "compcat"),
            Self::UnstatedLoss => (6, "would lose records"),
        }
    }
}

#[derive(Debug, Default)]
struct Case {
    before: Settings,
    /// Settings that the file asks for, and all others as they were.
    after: Settings,
    topics: Vec<String>,
    file: Value,
    env_file: String,
    prunes: bool,
    /// True if the file states a shorter retention, which `kr dev` does not apply.
    states_loss: bool,
    stops: BTreeSet<Stop>,
}

impl Case {
    fn draw(seed: u64) -> Self {
        let mut random = StdRng::seed_from_u64(seed);
        let mut case = Self { prunes: random.random_bool(0.4), ..Self::default() };
        let has_defaults = random.random_bool(0.6);
        let entries = Vec::from_iter(
            (0..3).map(|index| case.draw_topic(format!("s{seed}.t{index}"), has_defaults, &mut random)),
        );

        let user = format!("s{seed}.user");
        let quota = |key: &str| (user.clone(), key.to_owned());
        case.before.insert(quota("producer_byte_rate"), "1000000".to_owned());
        case.before.insert(quota("consumer_byte_rate"), "3000000".to_owned());
        case.after.insert(quota("producer_byte_rate"), "2000000".to_owned());
        if !case.prunes {
            case.after.insert(quota("consumer_byte_rate"), "3000000".to_owned());
        }

        let own = format!("s{seed}.*");
        case.file = json!({
            "scope": {"topics": own, "quotas": own},
            "topics": entries,
            "quotas": [{"user": user, "producer_byte_rate": 2_000_000}],
        });
        if has_defaults {
            case.file["defaults"] = json!({"configs": {"compression.type": "zstd"}});
        }
        case
    }

    /// Draws a topic, and returns its entry in the file.
    fn draw_topic(&mut self, name: String, has_defaults: bool, random: &mut StdRng) -> Value {
        let mut before = BTreeMap::new();
        for (key, values) in [(RETENTION, ["-1", "7776000000"]), (POLICY, ["compact", "delete"])] {
            if random.random_bool(0.6) {
                before.insert(key, (*values.choose(random).unwrap()).to_owned());
            }
        }
        before.insert("max.message.bytes", "500000".to_owned());

        let has_configs = random.random_bool(0.6);
        let mut after = if self.prunes && has_configs { BTreeMap::new() } else { before.clone() };
        let mut entry =
            if has_configs { json!({"name": name, "configs": {}}) } else { json!({"name": name}) };
        if has_defaults {
            after.insert("compression.type", "zstd".to_owned());
        }

        let mut states_retention = false;
        if has_configs && random.random_bool(0.7) {
            let ms = (*[14, 200].choose(random).unwrap() * DAY_MS).to_string();
            let written;
            (written, states_retention) = self.draw_reference(&ms, random);
            entry["configs"][RETENTION] = written.into();
            after.insert(RETENTION, ms);
        }
        let is_invalid = has_configs && random.random_bool(0.06);
        if is_invalid {
            entry["configs"][POLICY] = "compcat".into();
            self.stops.insert(Stop::InvalidValue);
        }

        let deletes = |configs: &BTreeMap<&str, String>| configs.get(POLICY).is_none_or(|it| it == "delete");
        let kept_ms = |configs: &BTreeMap<&str, String>| {
            configs.get(RETENTION).map_or(7 * DAY_MS, |ms| ms.parse().unwrap()).cast_unsigned()
        };
        let is_shorter = kept_ms(&after) < kept_ms(&before) && !states_retention;
        if deletes(&after) && (is_shorter || !deletes(&before)) {
            self.stops.insert(Stop::UnstatedLoss);
        }
        self.states_loss |= deletes(&after) && kept_ms(&after) < kept_ms(&before) && states_retention;

        for (settings, configs) in [(&mut self.before, before), (&mut self.after, after)] {
            settings.extend(configs.into_iter().map(|(key, value)| ((name.clone(), key.to_owned()), value)));
        }
        self.topics.push(name);
        entry
    }

    /// Returns a way to write a value, and true if that states the value.
    fn draw_reference(&mut self, value: &str, random: &mut StdRng) -> (String, bool) {
        let number = self.topics.len();
        let with_default = format!("${{RETENTION_{number}:-{value}}}");
        match random.random_range(0..12) {
            0 | 11 => {
                self.env_file += &format!("RETENTON_{number}=-1\n");
                self.stops.insert(Stop::MisspelledVariable);
                (with_default, false)
            }
            1 | 2 => {
                self.stops.insert(Stop::MalformedReference);
                ((*MALFORMED.choose(random).unwrap()).to_owned(), false)
            }
            3..6 => (with_default, false),
            6..9 => {
                self.env_file += &format!("RETENTION_{number}={value}\n");
                (with_default, true)
            }
            _ => (value.to_owned(), true),
        }
    }

    fn changed(&self) -> BTreeSet<(String, String)> {
        let keys = self.before.keys().chain(self.after.keys());
        keys.filter(|key| self.before.get(key) != self.after.get(key)).cloned().collect()
    }

    fn prepare(&self, user: &User, context: &str) {
        let mut topics = Vec::new();
        let mut quotas = BTreeMap::new();
        for name in &self.topics {
            let configs = self.before.iter().filter(|((owner, _), _)| owner == name);
            let configs = BTreeMap::from_iter(configs.map(|((_, key), value)| (key, value)));
            topics.push(json!({"name": name, "partitions": 1, "configs": configs}));
        }
        for ((owner, key), value) in self.before.iter().filter(|((owner, _), _)| !self.topics.contains(owner))
        {
            quotas.extend([("user", owner), (key, value)]);
        }

        let start = user.file("start.json", &json!({"topics": topics, "quotas": [quotas]}).to_string());
        user.done(&["apply", &start, "-c", context]);
        for name in &self.topics {
            user.produce_with(&[name, "-k", "key", "-T", "-5d", "-c", context], 0..3);
        }
    }
}

fn read_settings(user: &User, context: &str, seed: u64) -> Settings {
    let export = user.document(&[], &format!("export s{seed}. --prefix --user s{seed}.* -c {context}"), 0);
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);

    let mut settings = Settings::new();
    for (section, name, values) in [("topics", "name", "/configs"), ("quotas", "user", "")] {
        for entry in export[section].as_array().unwrap() {
            let values = entry.pointer(values).unwrap().as_object().unwrap().iter();
            let values = values.filter(|(key, _)| *key != name);
            settings.extend(values.map(|(key, value)| ((text(&entry[name]), key.clone()), text(value))));
        }
    }
    settings
}

/// Returns the names and keys of the items in a JSON document.
fn listed(output: &Output) -> BTreeSet<(String, String)> {
    let document: Value = serde_json::from_slice(&output.stdout).unwrap();
    let setting = |item: &Value| {
        let name = item["name"]
            .as_str()
            .unwrap()
            .trim_start_matches("topic/")
            .trim_start_matches("user ")
            .trim_matches('"');
        (name.to_owned(), item["key"].as_str().unwrap().to_owned())
    };
    document["items"].as_array().unwrap().iter().map(setting).collect()
}

/// Runs the views that leave the cluster as it is, and then `kr apply`.
fn check_views(user: &User, case: &Case) {
    let file = if case.prunes { "c.json --env-file c.env --prune" } else { "c.json --env-file c.env" };
    for (verb, options) in [
        ("diff", "-c dev"),
        ("diff", "-c reader"),
        ("apply", "--dry-run -c dev"),
        ("apply", "--dry-run -c reader"),
        ("apply", "--plan-out plan.json -c reader"),
        ("apply", "--yes -c dev"),
    ] {
        let output = user.kr_with(&[], &format!("{verb} {file} {options} -o json"));
        let (exit, error) = case.stops.first().map_or((0, ""), |stop| stop.symptoms());
        let exit = if verb == "diff" && exit != 2 { 3 } else { exit };

        assert_eq!(output.status.code(), Some(exit), "{verb} {options}: {output:?}");
        assert!(page(&output).contains(error), "{verb} {options}: {output:?}");
        if case.stops.is_empty() {
            assert_eq!(listed(&output), case.changed(), "{verb} {options}");
        }
    }
}

fn check_dev_up(user: &User, case: &Case) {
    let output = user.kr_with(&[], "dev up -d --name twin --file c.json --env-file c.env");
    match case
        .stops
        .first()
        .map(|stop| stop.symptoms())
        .or(case.states_loss.then_some((6, "would delete records")))
    {
        Some((exit, error)) => {
            assert!(output.status.code() == Some(exit) && page(&output).contains(error), "{output:?}");
        }
        None => {
            let lists = |(name, key): &(String, String)| {
                page(&output).lines().any(|line| line.contains(name) && line.contains(key))
            };
            assert!(output.status.success() && case.changed().iter().all(lists), "{output:?}");
        }
    }
}

#[test]
#[expect(clippy::print_stderr, reason = "a failure names its case")]
fn every_view_of_a_file_changes_only_what_is_written() {
    let user = User::new();
    let up = user.item(&words("dev up -d -n 1 --port 0"));
    user.done(&words("dev up -d -n 1 --port 0 --name twin"));
    user.done(&["context", "add", "reader", "--read-only", "-b", up["bootstrap_servers"].as_str().unwrap()]);

    for seed in seeds(USUAL_SEEDS) {
        let case = Case::draw(seed);
        eprintln!("seed {seed}: {case:?}");
        user.file("c.json", &case.file.to_string());
        user.file("c.env", &case.env_file);
        let expected = if case.stops.is_empty() { &case.after } else { &case.before };

        case.prepare(&user, "dev");
        check_views(&user, &case);
        assert_eq!(read_settings(&user, "dev", seed), *expected);

        if !case.prunes {
            case.prepare(&user, "twin");
            check_dev_up(&user, &case);
            assert_eq!(
                read_settings(&user, "twin", seed),
                *if case.states_loss { &case.before } else { expected }
            );
        }
    }
}

#[test]
fn usual_seeds_draw_every_outcome() {
    let outcomes = BTreeSet::from_iter(USUAL_SEEDS.map(|seed| Case::draw(seed).stops.first().copied()));
    assert_eq!(outcomes.len(), 5, "{outcomes:?}");
}
