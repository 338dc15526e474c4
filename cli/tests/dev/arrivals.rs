//! Draws topics and commands for records. After each command, a model says what a reader must see: either the topic agrees,
//! or the command has failed and written what it says.
//!
//! `KR_TEST_SEEDS=0..200` selects other seeds.
#![expect(clippy::print_stdout, reason = "a failure shows its seed and its commands")]

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::process::Output;

use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, IteratorRandom};
use rand::{RngExt, SeedableRng};
use serde_json::Value;

use super::{User, seeds, text, words};

const SEEDS: Range<u64> = 0..6;
const STEPS: usize = 14;

/// Number of keys that each topic starts with, and of all keys.
const FIRST_KEYS: u32 = 24;
const KEYS: u32 = 40;

const WEEK_MS: i64 = 7 * 24 * 3600 * 1000;
const PARTITIONERS: [&str; 2] = ["murmur2", "consistent"];

/// Key with its value, or `None` for a tombstone.
type Pair = (String, Option<String>);

#[derive(Clone, Debug)]
struct Topic {
    name: String,
    width: u32,
    is_compacted: bool,
    /// True if it keeps records for a week.
    expires: bool,
    /// Partitioner of its application.
    partitioner: &'static str,
    /// Records that were reported as written, in their order.
    log: Vec<Pair>,
}

impl Topic {
    fn table(&self) -> BTreeMap<String, String> {
        let newest: BTreeMap<_, _> = self.log.iter().cloned().collect();
        newest.into_iter().filter_map(|(key, value)| Some((key, value?))).collect()
    }
}

struct Trial<'a> {
    user: &'a User,
    rng: StdRng,
    seed: u64,
    topics: Vec<Topic>,
    /// Source of distinct names and values.
    counter: u32,
    /// Commands with their success.
    outcomes: &'a mut BTreeSet<(&'static str, bool)>,
}

impl Trial<'_> {
    fn next_name(&mut self, prefix: &str) -> String {
        self.counter += 1;
        format!("{prefix}{}-{}", self.seed, self.counter)
    }

    fn run(&self, line: &str) -> Output {
        let output = self.user.command(&words(line)).current_dir(self.user.home.path()).output().unwrap();
        println!("kr {line}: {:?}\n{}", output.status.code(), text(&output.stderr));
        output
    }

    fn save(&self, pairs: &[Pair]) {
        let line = |(key, value): &Pair| format!("{key}:{}\n", value.as_deref().unwrap_or_default());
        std::fs::write(self.user.home.path().join("input"), pairs.iter().map(line).collect::<String>())
            .unwrap();
    }

    fn create_topic(&mut self) -> Topic {
        let is_compacted = self.rng.random_bool(0.6);
        let topic = Topic {
            name: self.next_name("t"),
            width: *[1, 2, 3, 3, 3, 6].choose(&mut self.rng).unwrap(),
            is_compacted,
            expires: !is_compacted && self.rng.random_bool(0.6),
            partitioner: PARTITIONERS.choose(&mut self.rng).unwrap(),
            log: Vec::new(),
        };

        let policy = if is_compacted { "compact" } else { "delete" };
        let retention = if topic.expires { WEEK_MS } else { -1 };
        let configs = format!("-C cleanup.policy={policy} -C retention.ms={retention}");
        self.user.done(&words(&format!("topic create {} -p {} {configs}", topic.name, topic.width)));
        topic
    }

    /// Draws values and tombstones for some of these keys.
    fn draw_pairs(&mut self, keys: impl Iterator<Item = String>) -> Vec<Pair> {
        let count = self.rng.random_range(1..12);
        let keys = keys.sample(&mut self.rng, count);
        keys.into_iter().map(|key| (key, self.rng.random_bool(0.7).then(|| self.next_name("v")))).collect()
    }

    /// Writes as the topic's application does, which checks nothing.
    fn write_as_application(&mut self, index: usize, pairs: Vec<Pair>) {
        let Topic { name, partitioner, expires, .. } = &self.topics[index];
        let time = if !expires && self.rng.random_bool(0.3) { "-T -30d" } else { "" };
        self.save(&pairs);
        let line = format!("produce {name} input -K : -Z --partitioner {partitioner} {time} --unsafe");
        assert!(self.run(&line).status.success());
        self.topics[index].log.extend(pairs);
    }

    /// Runs `kr produce` on the input, and adds the records that it reports to the model.
    fn produce(&mut self, kind: &'static str, index: usize, options: &str, pairs: Vec<Pair>) -> bool {
        let output = self.run(&format!("produce {} input {options} -o json", self.topics[index].name));
        let document: Value = serde_json::from_slice(&output.stdout).unwrap();
        let written = usize::try_from(document["summary"]["written"].as_u64().unwrap()).unwrap();

        assert_eq!(output.status.success(), written == pairs.len());
        self.topics[index].log.extend(pairs.into_iter().take(written));
        self.outcomes.insert((kind, output.status.success()));
        output.status.success()
    }

    fn produce_plainly(&mut self, index: usize) {
        let pairs = self.draw_pairs((0..KEYS).map(key));
        let is_old = self.rng.random_bool(0.3);
        self.save(&pairs);

        let is_written =
            self.produce("produce", index, if is_old { "-K : -Z -T -30d" } else { "-K : -Z" }, pairs);
        assert!(is_written || is_old && self.topics[index].expires, "a healthy line was refused");
    }

    /// Names partitions for keys that have a value. The user is free to put a new key anywhere.
    fn produce_with_options(&mut self, index: usize) {
        let pairs = self.draw_pairs(self.topics[index].table().into_keys());
        let option = if self.rng.random_bool(0.5) {
            format!("-p {}", self.rng.random_range(0..self.topics[index].width))
        } else {
            format!("--partitioner {}", PARTITIONERS.choose(&mut self.rng).unwrap())
        };
        self.save(&pairs);
        self.produce("produce with options", index, &format!("-K : -Z {option}"), pairs);
    }

    fn pipe(&mut self, source: usize, target: usize) {
        let lines = self.user.done(&["consume", &self.topics[source].name, "-J"]);
        std::fs::write(self.user.home.path().join("input"), &lines).unwrap();
        let pairs = lines.lines().map(|line| pair(&serde_json::from_str(line).unwrap())).collect();

        let ignores = self.rng.random_bool(0.3);
        let options = if ignores { "-J --ignore partition,timestamp" } else { "-J" };
        let is_written = self.produce("pipe", target, options, pairs);

        let (source, target) = (&self.topics[source], &self.topics[target]);
        assert!(is_written || !ignores, "the advice of the refusals does not work");
        assert!(!is_written || ignores || source.width == target.width, "keys were placed for another width");
    }

    /// Sends earlier records of a topic again. In a compacted one, that must not change any key.
    fn resend(&mut self, index: usize) {
        let topic = self.topics[index].clone();
        let letters: Vec<Pair> = topic.log.sample(&mut self.rng, 8).cloned().collect();
        let dead = self.next_name("dead");
        self.save(&letters);
        self.user.done(&["topic", "create", &dead, "-p", "1"]);
        assert!(self.run(&format!("produce {dead} input -K : -Z")).status.success());

        assert!(self.run(&format!("resend {dead} --to {} --yes", topic.name)).status.success());

        let table = topic.table();
        let is_sent = |(key, value): &Pair| !topic.is_compacted || table.get(key) == value.as_ref();
        self.topics[index].log.extend(letters.into_iter().filter(is_sent));
        self.outcomes.insert(("resend", true));
    }

    /// Copies into a drawn topic without `--yes`, with or without a filter on values.
    fn copy(&mut self, index: usize) {
        let source = self.topics[index].clone();
        let mut target = self.create_topic();
        let is_filtered = self.rng.random_bool(0.5);
        let filter = if is_filtered { r#"--where value=~"[02468]$""# } else { "" };

        let is_copied =
            self.run(&format!("copy {} --as {} {filter}", source.name, target.name)).status.success();
        self.outcomes.insert(("copy", is_copied));
        if !is_copied {
            return self.check(&target);
        }

        assert_eq!(target.width, source.width);
        assert!(source.is_compacted || !target.is_compacted);
        let matches = |value: &String| !is_filtered || value.ends_with(['0', '2', '4', '6', '8']);
        let records = read(self.user, &source).into_iter().map(|record| pair(&record));
        if source.is_compacted {
            target.is_compacted = true;
            target.log = records.map(|(key, value)| (key, value.filter(matches))).collect();
            check_table(&read(self.user, &target), &target);
        } else {
            target.log =
                records.filter(|(_, value)| !is_filtered || value.as_ref().is_some_and(matches)).collect();
            self.check(&target);
        }
    }

    fn consume(&mut self, index: usize) {
        let topic = self.topics[index].clone();
        let (wanted, _) = topic.log.choose(&mut self.rng).unwrap();
        let found = self.user.done(&["consume", &topic.name, "--key", wanted, "-o", "name"]);
        assert_eq!(found.lines().count(), topic.log.iter().filter(|(key, _)| key == wanted).count());

        let group = self.next_name("g");
        let limit = self.rng.random_range(1..20);
        let printed =
            self.user.done(&words(&format!("consume {} -g {group} --commit -n {limit} -o json", topic.name)));
        let next = |record: Value| (record["partition"].to_string(), record["offset"].as_u64().unwrap() + 1);
        let expected: BTreeMap<_, _> =
            printed.lines().map(|line| next(serde_json::from_str(line).unwrap())).collect();
        let expected =
            expected.iter().map(|(partition, offset)| format!("{},{partition},{offset}\n", topic.name));
        assert_eq!(self.user.done(&["offset", "export", &group]), expected.collect::<String>());
    }

    fn step(&mut self) {
        let index = self.rng.random_range(0..self.topics.len());
        match self.rng.random_range(0..8) {
            0 => {
                let pairs = self.draw_pairs((0..KEYS).map(key));
                self.write_as_application(index, pairs);
            }
            1 => self.produce_plainly(index),
            2 => self.produce_with_options(index),
            3 | 4 => self.pipe((index + 1) % self.topics.len(), index),
            5 => self.resend(index),
            6 => self.copy(index),
            _ => self.consume(index),
        }
        self.check(&self.topics[index]);
    }

    /// Compares a topic with the model.
    fn check(&self, topic: &Topic) {
        let records = read(self.user, topic);
        let mut stored: Vec<Pair> = records.iter().map(pair).collect();
        let mut expected = topic.log.clone();
        stored.sort();
        expected.sort();
        assert_eq!(stored, expected, "{}", topic.name);

        let oldest_kept = jiff::Timestamp::now().as_millisecond() - WEEK_MS;
        let is_expired = |record: &Value| record["timestamp"].as_i64().unwrap() < oldest_kept;
        assert!(
            !topic.expires || !records.iter().any(is_expired),
            "retention deletes records of {}",
            topic.name
        );
        if topic.is_compacted {
            check_table(&records, topic);
        }
    }
}

fn key(number: u32) -> String {
    format!("key-{number}")
}

fn pair(record: &Value) -> Pair {
    (record["key"].as_str().unwrap().to_owned(), record["value"].as_str().map(str::to_owned))
}

fn read(user: &User, topic: &Topic) -> Vec<Value> {
    user.done(&["consume", &topic.name, "-J"])
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect()
}

/// Compacts each partition, as Kafka will. Each key must be left with the value of the model.
fn check_table(records: &[Value], topic: &Topic) {
    let newest: BTreeMap<_, _> = records
        .iter()
        .map(|record| ((pair(record).0, record["partition"].as_u64()), pair(record).1))
        .collect();
    let left: Vec<_> = newest.into_iter().filter_map(|((key, _), value)| Some((key, value?))).collect();
    assert_eq!(left, Vec::from_iter(topic.table()), "{}", topic.name);
}

#[test]
fn topic_agrees_with_the_model_or_the_command_fails() {
    let user = User::new();
    user.done(&words("dev up -d -n 1 --port 0"));
    let mut outcomes = BTreeSet::new();

    for seed in seeds(SEEDS) {
        println!("seed {seed}");
        let rng = StdRng::seed_from_u64(seed);
        let mut trial =
            Trial { user: &user, rng, seed, topics: Vec::new(), counter: 0, outcomes: &mut outcomes };
        for index in 0..3 {
            let topic = trial.create_topic();
            trial.topics.push(topic);
            let pairs = (0..FIRST_KEYS).map(|number| (key(number), Some(trial.next_name("v")))).collect();
            trial.write_as_application(index, pairs);
        }
        (0..STEPS).for_each(|_| trial.step());
    }

    for kind in ["produce with options", "pipe"] {
        assert!(outcomes.contains(&(kind, true)) && outcomes.contains(&(kind, false)), "{outcomes:?}");
    }
}
