//! Every command that takes topics takes them in the same ways: names, `--prefix`, `--regex` and `-`. Lists take `--where`.
//!
//! The commands come from the command tree, so a new one needs a line here, or a reason.

use std::collections::BTreeSet;
use std::io::Write;
use std::process::{Output, Stdio};

use clap::Arg;
use kr::declaration::{Listing, Names};
use kr::parse::tree;
use serde_json::Value;

use super::{User, text, words};

/// Topics of the cluster. The last one shows that the dot of a prefix is a dot.
const TOPICS: [&str; 4] = ["shop.a", "shop.b", "misc", "shopxc"];

/// Commands with their lines. `{}` stands for operands, and `{OPTION}` for that option before each name.
const LINES: &[(&str, &str)] = &[
    ("broker demote", "1 {--exclude-topic} --dry-run -o json"),
    ("consume", "{} -f %t\\n"),
    ("copy", "{} --as {topic}.copy --dry-run -o json"),
    ("diff", "topics.yaml {--topic} -o json"),
    ("export", "{}"),
    ("group clone", "billing copy {--topic} --dry-run -o json"),
    ("group create", "new {--topic} --to earliest --dry-run -o json"),
    ("group lag", "{--topic} -o json"),
    ("group list", "{--topic} -o json"),
    ("group peek", "billing {--topic} -o json"),
    ("group reset", "--all-groups {--topic} --to latest --dry-run -o json"),
    ("logdir describe", "{--topic} -o json"),
    ("offset delete", "billing {--topic} --dry-run -o json"),
    ("offset export", "--all-groups {--topic}"),
    ("offset import", "offsets.csv {--topic} --dry-run -o json"),
    ("offset list", "{} -o json"),
    ("offset reset", "--all-groups {--topic} --to latest --dry-run -o json"),
    ("partition describe", "{--topic} -o json"),
    ("partition leaders elect", "--preferred {--topic} --dry-run -o json"),
    ("partition list", "{} -o json"),
    ("partition verify", "{--topic} -o json"),
    ("reassign plan add", "3 {--topic} --out -"),
    ("reassign plan drain", "1 {--topic} --out -"),
    ("reassign plan drain", "1 {--exclude-topic} --exclude-topic __consumer_offsets --out -"),
    ("reassign plan leaders", "{--topic} --out -"),
    ("reassign plan racks", "{--topic} --out -"),
    ("reassign plan rebalance", "{--topic} --out -"),
    ("reassign plan set-rf", "3 {--topic} --out -"),
    ("tail", "{} -e -f %t\\n"),
    ("topic add-partitions", "{} 4 --dry-run -o json"),
    ("topic analyze", "{} -o json"),
    ("topic config append", "{} cleanup.policy=compact --dry-run -o json"),
    ("topic config get", "{} -o json"),
    ("topic config set", "{} retention.ms=30d --dry-run -o json"),
    ("topic config subtract", "{} cleanup.policy=compact --dry-run -o json"),
    ("topic config unset", "{first} retention.ms --dry-run -o json"),
    ("topic consume", "{} -f %t\\n"),
    ("topic delete", "{} --dry-run -o json"),
    ("topic describe", "{} -o json"),
    ("topic get", "{} -o json"),
    ("topic groups", "{} -o json"),
    ("topic list", "{} -o json"),
    ("topic producers", "{} -o json"),
    ("topic set-rf", "{} 3 --dry-run -o json"),
    ("topic trim", "{} --to end --dry-run -o json"),
    ("txn hung", "{--topic} -o json"),
    ("watch", "{--topic} --since-start --for 1ms -o jsonl"),
];

/// Commands whose output may name no topic, although some are selected.
const SILENT: [&str; 7] = [
    "group list",
    "partition leaders elect",
    "reassign plan add",
    "reassign plan leaders",
    "reassign plan racks",
    "reassign plan rebalance",
    "txn hung",
];

/// Commands, or their first words, whose topic is no selection among existing ones.
const NO_SELECTION: &[(&str, &str)] = &[
    ("acl", "an ACL stores a name or a prefix"),
    ("context", "a context stores patterns"),
    ("decode", "it names the topic of a file"),
    ("dev", "a rule stores patterns for later requests, and a fixture names its own topics"),
    ("explain", "it explains one object"),
    ("group internal-topics delete", "it needs a group of Kafka Streams, and takes the shared option"),
    ("key partition", "a key has a partition in one topic"),
    ("perf", "it loads one topic"),
    ("produce", "it writes to one topic"),
    ("resend", "it reads one topic, and writes to one"),
    ("topic config diff", "it compares two topics"),
    ("topic create", "its topics are new"),
    ("topic produce", "it writes to one topic"),
];

fn takes_topics(arg: &Arg) -> bool {
    let is_topics = |names: &Names| matches!(names, Names::Listed(Listing::Topics));
    match arg.get::<Names>() {
        Some(Names::AnyOf(alternatives)) => alternatives.iter().any(is_topics),
        names => names.is_some_and(is_topics),
    }
}

#[test]
fn every_command_that_takes_topics_has_a_line_or_a_reason() {
    let root = tree::full();
    let mut leaves = tree::leaves(&root);
    leaves.retain(|leaf| leaf.command.get_arguments().any(takes_topics));

    let paths: BTreeSet<&str> = leaves.iter().map(|leaf| leaf.path.as_str()).collect();
    let selecting = paths.into_iter().filter(|path| {
        !NO_SELECTION.iter().any(|(start, _)| format!("{path} ").starts_with(&format!("{start} ")))
    });
    assert_eq!(selecting.collect::<BTreeSet<_>>(), LINES.iter().map(|(path, _)| *path).collect());
}

/// Cluster with records and committed offsets in [`TOPICS`], whose replicas are on the brokers 1 and 2.
struct Shop(User);

impl Shop {
    fn start() -> Self {
        let shop = Self(User::new());
        shop.done("dev up -d --port 0");
        shop.done(&format!("topic create {} --assign 1:2", TOPICS.join(" ")));
        for topic in TOPICS {
            shop.0.produce(topic, 0..2);
        }
        shop.done(&format!("group create billing -t {} --to earliest", TOPICS.join(" -t ")));

        let file =
            |name: &str, content: String| std::fs::write(shop.0.home.path().join(name), content).unwrap();
        file("offsets.csv", shop.done("offset export billing -o csv"));
        file("topics.yaml", TOPICS.map(|topic| format!("- {{name: {topic}, partitions: 2}}\n")).concat());
        shop
    }

    fn run(&self, line: &str, input: &str) -> Output {
        let mut command = self.0.command(&words(line));
        command
            .current_dir(self.0.home.path())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        // A command that does not read its input may have ended.
        let _ = child.stdin.take().unwrap().write_all(input.as_bytes());
        child.wait_with_output().unwrap()
    }

    fn done(&self, line: &str) -> String {
        self.0.done(&words(line))
    }

    /// Runs a line with these names, and returns its exit code and the topics in its output.
    fn select(&self, line: &str, names: &str, option: &str, input: &str) -> (i32, Vec<&'static str>) {
        let each =
            |option: &str| Vec::from_iter(names.split(' ').map(|name| format!("{option} {name}"))).join(" ");
        let line = line
            .replace("{}", names)
            .replace("{first}", &names.replace(' ', " -t "))
            .replace("{--topic}", &each("--topic"))
            .replace("{--exclude-topic}", &each("--exclude-topic"));

        let output = self.run(format!("{line} {option}").trim_end(), input);
        let stdout = text(&output.stdout);
        (output.status.code().unwrap(), TOPICS.into_iter().filter(|topic| stdout.contains(topic)).collect())
    }

    fn faults_of(&self, path: &str, arguments: &str) -> Vec<String> {
        let line = &format!("{path} {arguments}");
        let is_exclusion = line.contains("--exclude-topic");
        let expected = if is_exclusion { &TOPICS[2..] } else { &TOPICS[..2] };
        let mut faults = Vec::new();

        let by_name = self.select(line, "shop.a shop.b", "", "");
        let is_silent = SILENT.contains(&path) && by_name.1.iter().all(|topic| expected.contains(topic));
        if !matches!(by_name.0, 0 | 3) || by_name.1 != expected && !is_silent {
            faults.push(format!("{line}: names give {by_name:?}"));
        }

        for (names, option, input) in [
            ("shop.", "--prefix", ""),
            (r"(?:shop)\.[a-z]{1,2}", "--regex", ""),
            ("-", "", "shop.a\n# comment\nshop.b\r\n"),
            ("-", "--prefix", "shop.\n"),
        ] {
            let selected = self.select(line, names, option, input);
            if selected != by_name {
                faults.push(format!("{line}: {names} {option} gives {selected:?} instead of {by_name:?}"));
            }
        }

        // Selecting nothing must never select everything.
        let unmatched = self.select(line, "shop", "--regex", "");
        let empty = self.select(line, "-", "", "");
        if !unmatched.1.is_empty() || !is_exclusion && empty != (0, Vec::new()) {
            faults.push(format!("{line}: no match gives {unmatched:?}, and empty input {empty:?}"));
        }
        faults
    }

    fn names(&self, arguments: &[&str]) -> String {
        self.0.done(&[arguments, &["-o", "name"]].concat()).trim().replace('\n', " ")
    }
}

#[test]
fn every_way_of_selecting_gives_the_same_topics() {
    let shop = &Shop::start();

    let faults: Vec<String> = std::thread::scope(|scope| {
        let chunks = LINES.chunks(LINES.len().div_ceil(4));
        let check = |lines: &[(&str, &str)]| {
            Vec::from_iter(lines.iter().flat_map(|(path, line)| shop.faults_of(path, line)))
        };
        let workers = Vec::from_iter(chunks.map(|lines| scope.spawn(move || check(lines))));
        workers.into_iter().flat_map(|worker| worker.join().unwrap()).collect()
    });

    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn topics_are_selected_by_fields_and_configs_that_are_fetched_on_demand() {
    let shop = Shop::start();
    shop.done("topic create forever -r 3 -C retention.ms=-1 -C preallocate=true -C flush.ms=0");
    shop.done("topic config set shop.a retention.ms=2d --yes");

    for (condition, expected) in [
        ("replication_factor > 2", "forever"),
        ("retention.ms < 7d", "shop.a"),
        ("configs['retention.ms'] > 30d", "forever"),
        ("overrides.retention.ms && name starts_with 'shop'", "shop.a"),
        ("preallocate || min.compaction.lag.ms", "forever"),
        ("overrides.flush.ms", "forever"),
        ("retention.ms <= 0 || local.retention.ms < 7d", "shop.a"),
        ("!groups", "forever"),
        ("groups contains 'bill'", ""),
        ("records_at_most == 0 || replica_bytes > 1GiB", "forever"),
    ] {
        assert_eq!(shop.names(&["topic", "list", "--where", condition]), expected, "{condition}");
    }
    assert_eq!(shop.names(&["group", "list", "--where", "lag >= 8"]), "billing");
    assert_eq!(shop.names(&["group", "list", "--where", "lag > 8"]), "");

    assert_eq!(
        shop.done("topic list shop.a --columns name,retention.ms,overrides.retention.ms -o csv --no-headers"),
        "shop.a,172800000,172800000\n"
    );

    for (condition, advice) in [
        ("replication_factr != 3", "did you mean replication_factor?"),
        ("!overrides.retention.mss", "did you mean retention.ms?"),
        ("retention.ms > segment.ms", "two configs cannot be compared"),
        ("!groups.name", "there is no field \"groups.name\""),
    ] {
        let (code, message) = shop.0.fails(&["topic", "list", "--where", condition]);
        assert!(code == 2 && message.contains(advice), "{message}");
    }

    let weak = shop.0.done(&["topic", "list", "--where", "replication_factor < 3", "-o", "name"]);
    let result = text(&shop.run("topic set-rf - 3 --yes", &weak).stdout);
    assert!(result.contains("~ 4 topics, misc ... shopxc  replication factor 2 -> 3"), "{result}");
    assert_eq!(shop.names(&["topic", "list", "--where", "replication_factor < 3"]), "");
}

#[test]
fn only_a_named_topic_must_have_a_reader_or_a_valid_name() {
    let shop = Shop::start();
    shop.done("topic create shop.unread");
    let reset = "group reset --all-groups --to latest --dry-run -t";

    assert_eq!(shop.done(&format!("{reset} shop. --prefix")).matches("~ offset").count(), 2);
    assert_eq!(shop.0.fails(&words(&format!("{reset} shop.a -t shop.unread"))).0, 1);
    assert_eq!(shop.0.fails(&["export", "shop.a,shop.b"]).0, 2);
}

#[test]
fn json_omits_the_fields_that_were_not_fetched() {
    let shop = Shop::start();
    let item = |line: &str| -> Value { shop.0.item(&words(line)) };

    for (line, option, fields) in [
        (
            "topic list",
            "--size --count --usage",
            "replica_bytes records_at_most groups last_write_ms written",
        ),
        ("topic describe misc", "--section groups,producers", "groups producers"),
        ("group list", "--lagging 0", "lag lag_at_least lag_unknown_in"),
        ("group lag", "--time", "behind_ms"),
        ("partition describe misc-0", "--epochs", "leader_epochs"),
    ] {
        let plain = item(line);
        let fetched = item(&format!("{line} {option}"));
        for field in fields.split(' ') {
            assert!(plain.get(field).is_none() && !fetched[field].is_null(), "{line}: {field}");
            let named = shop.done(&format!("{line} -o template={{{{{field}}}}}"));
            assert!(!named.trim().is_empty(), "{line}: {field}");
        }
    }
}
