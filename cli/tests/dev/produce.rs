//! Tests that `kr produce` accounts for every line under random faults and rejections.
//!
//! `KR_TEST_SEEDS=0..200` selects other seeds.
#![expect(clippy::print_stdout, reason = "a failure shows its seed")]

use std::collections::BTreeMap;
use std::io::Write;
use std::ops::Range;
use std::process::Stdio;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::Value;

use super::{User, seeds, signal, text, within, words};

const SEEDS: Range<u64> = 0..5;

/// Codecs, and events during a run. Any five seeds in a row have all of them, and 25 have all pairs.
const CODECS: [&str; 5] = ["none", "gzip", "snappy", "lz4", "zstd"];
const EVENTS: [&str; 5] = ["-INT", "-HUP", "-TERM", "none", "kill"];

/// `max.message.bytes` of the topics.
const LIMIT: usize = 20_000;

/// Faults of Produce requests. The sequence errors are rare enough that a broker which has a batch gets to say so.
const FAULTS: [&str; 13] = [
    "--close after --chance 20% --times 6",
    "--close before --chance 20% --times 6",
    "--silence --skip 3 --once",
    "--delay 100ms --chance 20% --times 6",
    "--error OUT_OF_ORDER_SEQUENCE_NUMBER --chance 30% --times 2",
    "--error UNKNOWN_PRODUCER_ID --chance 30% --once",
    "--error NOT_LEADER_OR_FOLLOWER --chance 30% --times 6",
    "--error NOT_ENOUGH_REPLICAS_AFTER_APPEND --partition 1 --skip 2 --times 7",
    "--error REQUEST_TIMED_OUT --chance 20% --times 4",
    "--error MESSAGE_TOO_LARGE --chance 20% --times 3",
    "--error TOPIC_AUTHORIZATION_FAILED --chance 20% --times 2",
    "--error INVALID_PRODUCER_EPOCH --chance 10% --once",
    "--error CORRUPT_MESSAGE --chance 20% --times 4",
];

/// Input of a run. The value of each line starts with its index.
struct Workload {
    /// Lines with their ends. Those before `from_stdin` are in a file.
    lines: Vec<String>,
    from_stdin: usize,
    options: Vec<&'static str>,
    event: &'static str,
}

impl Workload {
    fn random(seed: usize, rng: &mut StdRng) -> Self {
        let (count, is_json) = (rng.random_range(3000..6000), rng.random_bool(0.3));
        let is_transactional = rng.random_bool(0.25);
        let end = if rng.random_bool(0.3) { "\r\n" } else { "\n" };
        let has_rejections = rng.random_bool(if is_transactional { 0.2 } else { 0.8 });
        let invalid = rng.random_bool(0.2).then(|| rng.random_range(0..count));
        let line = |index: usize| {
            // The topic is compacted, so it rejects records without a key.
            let has_key = !(has_rejections && rng.random_bool(if index == 0 { 0.5 } else { 0.01 }));
            let padding = if has_rejections && rng.random_bool(0.001) { 2 * LIMIT } else { 50 };
            // Random letters keep a batch too large after compression.
            let padding: String = (0..padding).map(|_| rng.random_range('a'..='z')).collect();
            let value = format!("{index} {padding}");
            match (is_json, has_key) {
                _ if invalid == Some(index) => format!("{value}{end}"),
                (true, true) => format!(r#"{{"key":"{index}","value":"{value}"}}{end}"#),
                (true, false) => format!(r#"{{"value":"{value}"}}{end}"#),
                (false, true) => format!("{index}:{value}{end}"),
                (false, false) => format!(":{value}{end}"),
            }
        };
        let lines = (0..count).map(line).collect();
        let mut options = if is_json { vec!["-J"] } else { vec!["-K", ":", "-Z"] };
        if is_transactional {
            options.extend(["--transactional-id", "import"]);
        }
        options.extend(["-z", CODECS[seed % 5]]);
        Self { lines, from_stdin: rng.random_range(0..500), options, event: EVENTS[(seed + seed / 5) % 5] }
    }

    /// Returns the indexes of the lines with this result.
    fn reported(&self, report: &Value, result: &str) -> Vec<usize> {
        let indexes = |range: &Value| {
            let (start, end) = if range["file"].is_null() {
                (self.from_stdin, self.lines.len())
            } else {
                (0, self.from_stdin)
            };
            let index = |field: &str| Some(start + usize::try_from(range[field].as_u64()?).ok()?);
            index("first").expect("a number") - 1..index("last").unwrap_or(end)
        };
        report["summary"][result]["ranges"].as_array().expect("a list").iter().flat_map(indexes).collect()
    }

    fn text_of(&self, indexes: &[usize]) -> String {
        indexes.iter().map(|index| self.lines[*index].as_str()).collect()
    }
}

/// Runs `kr produce` with random faults, and returns its document and its exit code.
fn produce(user: &User, topic: &str, workload: &Workload, rng: &mut StdRng) -> (Value, Option<i32>) {
    for fault in FAULTS {
        if rng.random_bool(0.25) {
            let seed = if fault.contains("--chance") {
                format!("--seed {}", rng.random::<u32>())
            } else {
                String::new()
            };
            user.done(&words(&format!("dev fault add --api Produce --from kr {fault} {seed}")));
        }
    }
    let (in_file, piped) = workload.lines.split_at(workload.from_stdin);
    let mark = if rng.random_bool(0.3) { "\u{feff}" } else { "" };
    std::fs::write(user.home.path().join("in.txt"), mark.to_owned() + &in_file.concat()).expect("a file");
    let line = format!("produce {topic} in.txt - --failed {topic}.failed --timeout 2s -o json");
    let mut command = user.command(&[&words(&line)[..], &workload.options].concat());
    command.current_dir(user.home.path()).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut child = command.spawn().expect("kr runs");
    let mut stdin = child.stdin.take().expect("the stream is piped");
    // The first part exceeds the buffer of the pipe, so `kr` is reading when the event comes. It may stop reading.
    let (first, second) = piped.split_at(piped.len() * 2 / 3);
    let _ = stdin.write_all(first.concat().as_bytes());
    if rng.random_bool(0.7) {
        // This checks the order so far, and lets the event come while some records are already written.
        stored(user, topic);
    }
    let event = workload.event;
    match event {
        "none" => {}
        "kill" => drop(user.done(&["dev", "kill", &rng.random_range(1..=3).to_string()])),
        name => signal(name, child.id().into()),
    }
    let _ = stdin.write_all(second.concat().as_bytes());
    drop(stdin);
    let output = child.wait_with_output().expect("the process ends");
    user.done(&words("dev heal"));
    user.done(&words("dev start all --wait"));
    let report = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{event}: {output:?}"));
    (report, output.status.code())
}

/// Returns the indexes of the lines in the topic, after checking their order in each partition.
fn stored(user: &User, topic: &str) -> Vec<usize> {
    let mut last = BTreeMap::new();
    let records = user.done(&["consume", topic, "-f", "%p %v\\n"]);
    let index = |record: &str| {
        let [partition, index, _] = words(record)[..] else { panic!("{record}") };
        let index: usize = index.parse().expect("a number");
        assert!(
            last.insert(partition.to_owned(), index) < Some(index),
            "line {index} is repeated or out of order"
        );
        index
    };
    let mut indexes: Vec<usize> = records.lines().map(index).collect();
    indexes.sort_unstable();
    indexes
}

fn check_seed(user: &User, seed: u64) {
    println!("seed {seed}");
    let rng = &mut StdRng::seed_from_u64(seed);
    let (topic, workload) = (format!("t{seed}"), Workload::random(seed as usize, rng));
    let configs = format!("-C cleanup.policy=compact -C max.message.bytes={LIMIT} -C min.insync.replicas=2");
    user.done(&words(&format!("topic create {topic} -p 3 -r 3 {configs}")));
    let (report, code) = produce(user, &topic, &workload, rng);

    let [failed, unknown, not_read] =
        ["failed", "unknown", "not_read"].map(|name| workload.reported(&report, name));
    let mut is_written = vec![true; workload.lines.len()];
    for index in failed.iter().chain(&unknown).chain(&not_read) {
        assert!(std::mem::take(&mut is_written[*index]), "line {index} has two results: {report}");
    }
    let written: Vec<usize> = (0..is_written.len()).filter(|index| is_written[*index]).collect();
    let [a, b, c, d] = [&written, &failed, &unknown, &not_read].map(Vec::len);
    println!("exit {code:?}: {a} written, {b} failed, {c} unknown, {d} not read");
    assert_eq!(report["summary"]["written"], written.len(), "{report}");
    assert!(code != Some(0) || written.len() == workload.lines.len(), "{report}");

    // The markers of a transaction follow its commit.
    let is_stored =
        || stored(user, &topic).iter().filter(|index| unknown.binary_search(index).is_err()).eq(&written);
    assert!(within(Duration::from_secs(120), is_stored), "the topic has other records: {report}");

    let saved = |name: &str| {
        text(&std::fs::read(user.home.path().join(format!("{topic}.{name}"))).unwrap_or_default())
    };
    assert!(saved("failed.unknown") == workload.text_of(&unknown), "{report}");
    let (saved, unwritten) = (saved("failed"), workload.text_of(&[failed, not_read].concat()));
    let is_cut =
        report["errors"].as_array().expect("a list").iter().any(|error| error["name"] == "NOT_SAVED");
    assert!(if is_cut { unwritten.starts_with(&saved) } else { saved == unwritten }, "{report}");
    user.done(&["topic", "delete", &topic, "--yes"]);
}

#[test]
fn input_equals_the_topic_plus_the_failed_file_under_random_faults() {
    let user = User::new();
    user.done(&words("dev up -d --port 0"));
    seeds(SEEDS).for_each(|seed| check_seed(&user, seed));
}
