//! Runs the commands of the interop suite `partial_rights` on a secured dev cluster.
//!
//! Each answer to a user with partial rights equals that of the super user, or names a missing right. Granting the named
//! rights gives the full answer.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use kr_test_support::sample::sample;
use regex::Regex;
use serde_json::Value;

use super::{User, text};

/// Command lines of the interop suite.
const COMMANDS: &str = include_str!("../../../tests/interop/suites/rights_commands.py");
/// Parts of the lines that are left out: their answers depend on the moment, they need more preparation, or they ask a
/// controller directly.
const LEFT_OUT: &[&str] = &[
    "{",
    "doctor",
    "pulse",
    "watch",
    "wait ",
    "quorum",
    "explain",
    "controller list",
    "logger",
    "logdir",
    "txn hung",
    "txn abort",
    "hr-import",
    "broker describe",
    "decode",
    "consume ",
    "tail",
    "migrate",
    "token",
    "--generate",
];

/// The consumer sees both topics of its group: nothing reveals that a group without members also has offsets in a hidden one.
const SETUP: &str = "\
topic create orders -p 2 -C segment.ms=900000000
topic create wages -p 1
topic create spare -p 1 -C cleanup.policy=compact,delete
topic create billing-counts-changelog -p 1
dev add-user producer
dev add-user consumer
dev add-user operator
acl add --allow producer --producer -t orders --transactional-id import --yes
acl add --allow consumer --consumer -t orders -g billing --yes
acl add --allow consumer --op describe -t wages --yes
acl add --allow operator --op all -t * -g * --transactional-id * --yes
acl add --allow operator --op alter,alter-configs --cluster --yes
acl add --deny operator --op all -t wages --yes
acl add --deny operator --op all -g hr- --transactional-id hr- --prefix --yes
group create billing -t orders -t wages --to earliest --yes
group create hr-payroll -t orders -t wages --to earliest --yes
group config set billing consumer.heartbeat.interval.ms=6000 --yes
broker config set 1 log.cleaner.backoff.ms=16000 --yes
client-metrics set latency --interval 9s --yes
quota set --user consumer consumer_byte_rate=500000000 --yes";

const OPERATION: &str = "Read|Write|Create|Delete|Alter|Describe|ClusterAction|DescribeConfigs|AlterConfigs";
/// Resources as messages name them, with the options of `kr acl add` for all of their kind.
const RESOURCES: [(&str, &str); 4] = [
    ("topic", "-t *"),
    ("group", "-g *"),
    ("transactional id", "--transactional-id *"),
    ("cluster", "--cluster"),
];

/// Result of a command.
struct Answer {
    /// Exit code and items.
    data: (Option<i32>, Value),
    /// Options of `kr acl add` for the rights that it says are missing.
    rights: BTreeSet<String>,
}

struct Fixture {
    user: User,
    users_dir: String,
}

impl Fixture {
    fn new() -> Self {
        let user = User::new();
        let ready = user.item(&["dev", "up", "-d", "-n", "1", "--port", "0", "--secure", "plain"]);
        let users_dir = format!("{}/security/users", ready["data_dir"].as_str().unwrap());
        let fixture = Self { user, users_dir };
        SETUP.lines().for_each(|line| fixture.done(line));
        fixture.user.produce_with(&["orders", "-p", "0"], 0..3);
        fixture.user.produce("wages", 0..7);
        fixture
    }

    fn done(&self, line: &str) {
        self.user.done(&line.split(' ').collect::<Vec<_>>());
    }

    fn answer(&self, line: &str, name: &str) -> Answer {
        let file = format!("{}/{name}/java.properties", self.users_dir);
        let words: Vec<&str> = line.split(' ').chain(["-o", "json", "--command-config", &file]).collect();
        let output = self.user.kr(&words);
        let document = text(&output.stdout);
        let mut items = serde_json::from_str::<Value>(&document)
            .unwrap_or_else(|_| panic!("{line}: {output:?}"))["items"]
            .take();
        remove_times(&mut items);
        Answer { data: (output.status.code(), items), rights: named_rights(&document) }
    }

    /// Checks a line for the users with roles, and for one that gets the rights which the command names.
    fn check(&self, line: &str) {
        let mut granted = BTreeSet::new();
        let complete = loop {
            let answer = self.answer(line, "alice");
            if answer.rights.is_subset(&granted) {
                break answer;
            }
            for right in answer.rights.difference(&granted) {
                self.done(&format!("acl add --allow alice {right} --yes"));
            }
            granted.extend(answer.rights);
        };
        let full = self.answer(line, "admin");
        assert!(full.rights.is_empty() && complete.rights.is_empty(), "{line}: {:?}", complete.rights);
        assert_eq!(complete.data, full.data, "{line} with {granted:?}");
        for name in ["producer", "consumer", "operator"] {
            let answer = self.answer(line, name);
            assert!(
                !answer.rights.is_empty() || answer.data == full.data,
                "{line} as {name}: {:?}",
                answer.data
            );
        }
        if !granted.is_empty() {
            self.done("acl remove --principal alice --yes");
        }
    }
}

/// Returns the options of `kr acl add` for phrases such as "Describe and AlterConfigs on the topic".
fn named_rights(message: &str) -> BTreeSet<String> {
    static PHRASE: LazyLock<Regex> = LazyLock::new(|| {
        let operations = format!("(?:{OPERATION})(?:(?:,| and) (?:{OPERATION}))*");
        let resources = RESOURCES.map(|(resource, _)| resource).join("|");
        Regex::new(&format!("({operations}) on (?:the |all )?({resources})")).unwrap()
    });

    let mut rights = BTreeSet::new();
    for phrase in PHRASE.captures_iter(message) {
        let (_, option) = RESOURCES.iter().find(|(resource, _)| *resource == &phrase[2]).unwrap();
        let operations = phrase[1].replace(" and ", ", ");
        rights.extend(operations.split(", ").map(|operation| format!("--op {operation} {option}")));
    }
    rights
}

fn remove_times(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(remove_times),
        Value::Object(fields) => {
            // A rate covers the time from the first record until now.
            let is_rate = |name: &str| ["rate_seconds", "offsets_per_second"].contains(&name);
            fields.retain(|name, _| !name.ends_with("_ms") && !is_rate(name));
            fields.values_mut().for_each(remove_times);
        }
        _ => {}
    }
}

/// Returns the lines of a list in the Python file.
pub(super) fn all_lines(list: &str) -> impl Iterator<Item = &'static str> + use<> {
    let (_, rest) = COMMANDS.split_once(&format!("{list} = \"\"\"\n")).unwrap();
    rest.lines().take_while(|line| !line.starts_with('"'))
}

/// Returns a sample of the lines that this test can run.
fn lines(list: &str) -> Vec<&'static str> {
    let lines: Vec<&str> =
        all_lines(list).filter(|line| !LEFT_OUT.iter().any(|part| line.contains(part))).collect();
    assert!(lines.len() > 30, "{lines:?}");
    sample(list, 5, lines)
}

#[test]
fn reading_commands_are_complete_or_name_the_missing_right() {
    let fixture = Fixture::new();
    lines("READS").into_iter().for_each(|line| fixture.check(line));
}

#[test]
fn dry_runs_are_complete_or_name_the_missing_right() {
    let fixture = Fixture::new();
    lines("CHANGES").into_iter().for_each(|line| fixture.check(&format!("{line} --dry-run")));
}
