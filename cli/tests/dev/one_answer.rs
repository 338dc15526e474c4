//! Tests that commands, metrics, Kafka's scripts and the TUI give the same answer about topics and brokers.
//!
//! Each test puts a cluster into a state, and states the facts. Every source must then report them.

use std::collections::BTreeMap;
use std::fs::{File, read_to_string};
use std::time::Duration;

use serde_json::{Value, json};

use crate::pty::Terminal;
use crate::{User, text, within, words};

const DEADLINE: Duration = Duration::from_secs(120);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Worst {
    Fine,
    UnderReplicated,
    BelowMinIsr,
    Offline,
}

impl Worst {
    fn from_words(state: &str) -> Self {
        let state = state.to_lowercase();
        if state.contains("offline") {
            Self::Offline
        } else if state.contains("min") {
            Self::BelowMinIsr
        } else if state.contains("urp") || state.contains("under-replicated") {
            Self::UnderReplicated
        } else {
            Self::Fine
        }
    }
}

/// Name, lowest replication factor and worst state of a topic.
type TopicFacts = (&'static str, u64, Worst);

/// Facts about a cluster with three brokers.
struct Expected<'a> {
    topics: &'a [TopicFacts],
    /// Replicas that are out of sync on each broker.
    out_of_sync: [u64; 3],
    /// Broker that is down.
    down: Option<u64>,
    /// Under-replicated partitions that have a leader.
    under_replicated: u64,
    /// Partitions that are below min ISR or offline.
    below_min_isr: u64,
}

/// Descriptions of the answers that differ from the facts.
#[derive(Default)]
struct Differences(Vec<String>);

impl Differences {
    fn compare<T: PartialEq + std::fmt::Debug>(&mut self, fact: &str, expected: &T, answers: &[(&str, T)]) {
        for (source, answer) in answers.iter().filter(|(_, answer)| answer != expected) {
            self.0.push(format!("{fact} is {expected:?}, but {source} reports {answer:?}"));
        }
    }
}

fn start(topics: &[&str]) -> User {
    let user = User::new();
    user.done(&words("dev up -d --port 0 --enforce-quotas --set min.insync.replicas=2"));
    for topic in topics {
        user.done(&words(&format!("topic create {topic}")));
    }
    user
}

fn items(user: &User, line: &str) -> Value {
    let output = user.kr(&words(&format!("{line} -o json")));
    serde_json::from_slice::<Value>(&output.stdout).expect("the output is JSON")["items"].take()
}

/// Returns the row with this value in a field, or null.
fn row<'a>(rows: &'a Value, field: &str, value: impl Into<Value>) -> &'a Value {
    let value = value.into();
    rows.as_array().into_iter().flatten().find(|row| row[field] == value).unwrap_or(&Value::Null)
}

/// Returns the line of a table that starts with this cell, without that cell.
fn table_line<'a>(table: &'a str, first: &str) -> &'a str {
    let mut lines = table.lines().filter_map(|line| line.trim().split_once(' '));
    lines.find(|(cell, _)| *cell == first).map_or("", |(_, rest)| rest)
}

fn metric(metrics: &str, name: &str, label: &str) -> Value {
    let line = metrics.lines().find(|line| line.starts_with(&format!("{name}{{")) && line.contains(label));
    line.and_then(|line| line.rsplit(' ').next()?.parse().ok()).unwrap_or_default()
}

/// Returns the rows of a page at the end of the recording, or null if nothing is recorded yet.
fn tui_rows(user: &User, key: &str) -> Option<Value> {
    let files = user.home.path().join(".local/state/kr/recordings").read_dir().ok()?;
    let mut paths = files.flatten().map(|file| file.path());
    let recording = paths.find(|path| path.extension().is_some_and(|ending| ending == "krs"))?;

    let page = user.home.path().join("page.json");
    let mut replay = user.command(&["tui", "--press", key, "--at", "-0s"]);
    replay.arg("--replay").arg(recording).arg("--export").arg(&page);
    if !replay.output().expect("kr runs").status.success() {
        return None;
    }
    Some(serde_json::from_str::<Value>(&read_to_string(page).ok()?).ok()?["rows"].take())
}

/// Checks all sources. They learn of a change at different times, so they may differ until the deadline.
fn check(user: &User, expected: &Expected<'_>) {
    let home = user.home.path().to_str().expect("the path is UTF-8");
    let terminal =
        Terminal::start(env!("CARGO_BIN_EXE_kr"), &["tui"], &[("HOME", home), ("LANG", "C.UTF-8")]);
    terminal.wait_text("q quit");
    terminal.write("4");

    let mut differences = Differences::default();
    let agree = within(DEADLINE, || {
        differences = Differences::default();
        compare_brokers(user, expected, &mut differences);
        compare_topics(user, expected.topics, &mut differences);
        differences.0.is_empty()
    });
    assert!(agree, "{}", differences.0.join("\n"));
}

fn compare_topics(user: &User, topics: &[TopicFacts], differences: &mut Differences) {
    let listed = items(user, "topic list");
    let table = user.done(&words("topic list"));
    let shown = tui_rows(user, "4").unwrap_or_default();

    for &(name, factor, worst) in topics {
        let described = items(user, &format!("topic describe {name}"));
        let shown = row(&shown, "topic", name);
        let factors = [
            ("topic list", row(&listed, "name", name)["replication_factor"].clone()),
            ("topic describe", described[0]["replication_factor"].clone()),
            ("the TUI", shown["rf"].clone()),
        ];
        differences.compare(&format!("the factor of {name}"), &json!(factor), &factors);

        let states = [
            ("topic list", Worst::from_words(table_line(&table, name))),
            ("the TUI", Worst::from_words(shown["state"].as_str().unwrap_or_default())),
        ];
        differences.compare(&format!("the state of {name}"), &worst, &states);

        let timeout = if worst == Worst::Fine { "60s" } else { "1s" };
        let wait = user.kr(&words(&format!("wait --for isr-full={name} --timeout {timeout}")));
        let holds = [("wait", wait.status.success())];
        differences.compare(&format!("isr-full={name}"), &(worst == Worst::Fine), &holds);
    }
}

fn compare_brokers(user: &User, expected: &Expected<'_>, differences: &mut Differences) {
    let pulse = items(user, "pulse")[0].take();
    let metrics = text(&user.kr(&words("pulse -o prometheus")).stdout);
    let listed = items(user, "broker list");
    let described = items(user, "broker describe 1-3");
    let tables: BTreeMap<&str, String> = ["broker list"].map(|line| (line, user.done(&words(line)))).into();
    let shown = tui_rows(user, "3").unwrap_or_default();

    for (id, out_of_sync) in (1..).zip(expected.out_of_sync) {
        let label = format!("node=\"{id}\"");
        let counts = [
            ("broker list", row(&listed, "id", id)["out_of_sync"].clone()),
            ("broker describe", row(&described, "id", id)["out_of_sync"].clone()),
            ("pulse", row(&pulse["brokers"], "id", id)["lagging"].clone()),
            ("the metric", metric(&metrics, "kr_pulse_broker_out_of_sync_replicas", &label)),
            ("the TUI", row(&shown, "id", id)["urp"].clone()),
        ];
        differences.compare(&format!("out of sync on broker {id}"), &json!(out_of_sync), &counts);

        let mut are_up = vec![
            ("the metric", metric(&metrics, "kr_pulse_broker_up", &label) == 1),
            ("the TUI", row(&shown, "id", id)["state"] == "up"),
        ];
        are_up.extend(
            tables.iter().map(|(line, table)| (*line, table_line(table, &id.to_string()).contains(" up "))),
        );
        differences.compare(&format!("\"broker {id} is up\""), &(expected.down != Some(id)), &are_up);
    }

    let status = items(user, "dev status");
    let nodes = status[0]["nodes"].as_array().into_iter().flatten();
    let of_nodes = nodes.filter_map(|node| node["under_replicated"].as_u64()).sum();
    differences.compare("under-replicated", &expected.under_replicated, &[("dev status", of_nodes)]);

    let filtered = items(user, "partition list --under-min-isr");
    let counts = [
        ("partition list", json!(filtered.as_array().map(Vec::len))),
        ("pulse", pulse["under_min_isr"].clone()),
        ("the metric", metric(&metrics, "kr_pulse_under_min_isr_partitions", "")),
    ];
    differences.compare("below min ISR", &json!(expected.below_min_isr), &counts);
}

#[test]
fn sources_agree_on_a_mixed_replication_factor() {
    let user = start(&["mixed --assign 1,2", "even --assign 1:2:3"]);
    user.done(&words("reassign run mixed-0=1,2,3 --yes"));

    let topics = &[("mixed", 1, Worst::Fine), ("even", 3, Worst::Fine)];
    check(
        &user,
        &Expected { topics, out_of_sync: [0; 3], down: None, under_replicated: 0, below_min_isr: 0 },
    );

    assert!(table_line(&user.done(&words("topic list")), "mixed").contains(" 1-3 "));
    // Kafka's tool shows the first partition.
    assert!(user.done(&words("kafka-topics --describe --topic mixed")).contains("ReplicationFactor: 3"));
    for line in ["doctor", "explain mixed"] {
        assert!(text(&user.kr(&words(line)).stdout).contains("different numbers of replicas"), "{line}");
    }
    assert!(user.done(&words("explain even")).starts_with("No errors or warnings"));

    let export = user.kr(&["export"]);
    assert!(text(&export.stdout).contains("# Topic mixed has no replication_factor"), "{export:?}");
    assert!(text(&export.stderr).contains("mixed (1-3)"), "{export:?}");
    assert_eq!(text(&user.kr(&words("export --topic even")).stderr), "");

    // A listing as a cluster file takes no replicas away.
    let listing = user.file("topics.json", &user.done(&words("topic list mixed -o json")));
    user.done(&["apply", &listing, "--yes"]);
    assert_eq!(user.item(&words("topic list mixed"))["replication_factor"], 3);
}

#[test]
fn sources_agree_while_a_broker_is_down() {
    let user =
        start(&["spare --assign 1:2:3", "strict --assign 1:3", "lone --assign 1,3", "again --assign 1:3"]);
    user.done(&words("topic create reset --assign 1:3 -C min.insync.replicas=1"));
    user.done(&words("topic create lax --assign 1:3 -C min.insync.replicas=1"));
    user.done(&words("topic config unset reset min.insync.replicas --yes"));
    user.done(&words("topic delete again --yes"));
    user.done(&words("topic create again --assign 1:3"));
    user.done(&words("dev kill 3 --wait"));
    user.done(&words("wait --for broker=3:fenced"));

    let topics = &[
        ("spare", 3, Worst::UnderReplicated),
        ("lax", 2, Worst::UnderReplicated),
        ("strict", 2, Worst::BelowMinIsr),
        ("again", 2, Worst::BelowMinIsr),
        ("reset", 2, Worst::BelowMinIsr),
        ("lone", 1, Worst::Offline),
    ];
    check(
        &user,
        &Expected { topics, out_of_sync: [0, 0, 6], down: Some(3), under_replicated: 5, below_min_isr: 4 },
    );

    let skipped = "Skip getting offsets for topic-partition lone-1 due to error: ";
    for (selection, is_skipped) in [("--topic lone", true), ("--topic-partitions lone:0", false)] {
        let output = user.kr(&words(&format!("kafka-get-offsets {selection}")));
        assert!(output.status.success(), "{output:?}");
        assert_eq!(text(&output.stdout), "lone:0:0\n");
        assert_eq!(text(&output.stderr).starts_with(skipped), is_skipped, "{output:?}");
    }
}

#[test]
fn sources_agree_while_replicas_are_being_added() {
    let user = start(&["moved --assign 1:2", "raised --assign 1"]);
    // More than the first fetches copy before the throttle applies.
    let backlog = user.file("backlog.txt", &("x".repeat(100_000) + "\n").repeat(60));
    for topic in ["moved", "raised"] {
        let mut producer = user.command(&["produce", topic, "-z", "none", "-q"]);
        assert!(producer.stdin(File::open(&backlog).unwrap()).status().unwrap().success());
    }
    let plan = json!({"version": 1, "partitions": [
        {"topic": "moved", "partition": 0, "replicas": [3, 2]},
        {"topic": "raised", "partition": 0, "replicas": [1, 2, 3]},
    ]});
    let plan = user.file("plan.json", &plan.to_string());
    user.done(&[
        "kafka-reassign-partitions",
        "--execute",
        "--throttle",
        "1000",
        "--reassignment-json-file",
        &plan,
    ]);

    let topics = &[("moved", 2, Worst::Fine), ("raised", 3, Worst::BelowMinIsr)];
    check(
        &user,
        &Expected { topics, out_of_sync: [0; 3], down: None, under_replicated: 0, below_min_isr: 1 },
    );
}

#[test]
fn dead_broker_is_not_up_while_no_controller_can_fence_it() {
    let user = start(&[]);
    user.done(&words("dev kill 2 3"));

    let table = user.done(&words("broker list"));
    assert!(table_line(&table, "1").contains(" up "), "{table}");
    assert!(table_line(&table, "2").contains(" no answer "), "{table}");
    for (id, state) in [("1", "up"), ("2", "no answer")] {
        let output = user.kr(&["broker", "describe", id, "--timeout", "5s"]);
        assert_eq!(table_line(&text(&output.stdout), "State").trim(), state, "{output:?}");
        assert_eq!(text(&output.stderr).contains("does not answer"), state != "up", "{output:?}");
    }
}
