//! Rules for all commands: exit codes, separation of standard output and standard error, JSON output that matches its
//! schema, and no writes in dry runs and read-only contexts.
//!
//! The commands are listed in [`rows`] and run against the cluster in [`fixture`]. Each test runs all of them, or a
//! sample if that is slow, and reports every command that breaks the rule.

mod conditions;
mod crossed_addresses;
mod failed_requests;
mod fixture;
mod malicious;
mod names;
mod options;
mod pasted_comment;
mod prompts;
mod recreated;
mod refusal;
mod rows;
mod secrets;
mod siblings;
mod tables;

use std::collections::BTreeSet;
use std::sync::{LazyLock, Mutex};

use kr::parse::tree;
use kr_client::safety::Operation;
use kr_test_support::fake::FakeCluster;
use kr_test_support::sample::sample_by;
use serde_json::Value;
use tempfile::TempDir;

use super::vocabulary::find;
use super::{Ran, Setting, run_in};
use fixture::ChangePolicy;
use rows::{Effect, ROWS, Row, TESTED_ELSEWHERE, UNMET};

/// Run of a command with its own cluster and home directory.
struct TestRun {
    cluster: FakeCluster,
    home: TempDir,
    servers: String,
    rules: &'static str,
}

impl TestRun {
    fn new() -> Self {
        Self::with(ChangePolicy::Accept)
    }

    fn with(policy: ChangePolicy) -> Self {
        Self::on(fixture::start(policy))
    }

    fn on(cluster: FakeCluster) -> Self {
        let servers = cluster.bootstrap().join(",");
        Self { cluster, home: tempfile::tempdir().unwrap(), servers, rules: "" }
    }

    /// Runs a command. Placeholders in its arguments are replaced by files in the home directory.
    fn run(&self, leaf: &str, args: &str, more: &[&str]) -> Ran {
        self.run_in(Self::with_input(), leaf, args, more)
    }

    fn with_input() -> Setting {
        Setting { stdin: b"a\nb\n".to_vec(), ..Setting::clean() }
    }

    fn run_in(&self, setting: Setting, leaf: &str, args: &str, more: &[&str]) -> Ran {
        let words = self.words(leaf, args, more);
        self.write_config();
        let environment = vec![
            ("HOME".to_owned(), self.home.path().display().to_string()),
            ("KR_PASSWORD".to_owned(), "geheim".to_owned()),
        ];
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        run_in(Setting { environment, ..setting }, &words)
    }

    fn words(&self, leaf: &str, args: &str, more: &[&str]) -> Vec<String> {
        let args = args.split(' ').filter(|word| !word.is_empty()).map(|word| self.fill(word));
        let more = more.iter().map(|word| (*word).to_owned());
        leaf.split(' ').map(str::to_owned).chain(args).chain(more).collect()
    }

    fn write_config(&self) {
        let servers: Vec<String> = self.servers.split(',').map(|server| format!("{server:?}")).collect();
        let file = self.home.path().join(".config/kr/config.toml");
        if !file.exists() {
            let servers = servers.join(", ");
            let text = format!(
                "current = \"prod\"\n[contexts.prod]\nbootstrap_servers = [{servers}]\n{}\n",
                self.rules
            );
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, text).unwrap();
        }
    }

    fn fill(&self, word: &str) -> String {
        let text = match word {
            "{servers}" => return self.servers.clone(),
            "{plan}" => r#"{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1,2]}]}"#,
            "{topics}" => "kind: kr.cluster/v1\ntopics:\n  - name: new\n    partitions: 1\n",
            "{configs}" => {
                "kind: kr.cluster/v1\ntopics:\n  - name: payments\n    configs: {retention.ms: 5}\n"
            }
            "{prune}" => "kind: kr.cluster/v1\nscope: {topics: [small]}\ntopics: []\n",
            "{offsets}" => "orders,0,0\n",
            "{client}" => "bootstrap.servers=a:9092\n",
            _ => return word.to_owned(),
        };
        let file = self.home.path().join(word.trim_matches(['{', '}']));
        std::fs::write(&file, text).unwrap();
        file.display().to_string()
    }

    fn writes(&self) -> BTreeSet<Operation> {
        self.cluster.writes().into_iter().collect()
    }
}

/// Number of commands that run at once.
const WORKERS: usize = 8;

/// Checks a rule for the commands, and reports all violations together.
fn check_rule(
    rows: impl Iterator<Item = &'static Row> + Send,
    rule: impl Fn(&Row) -> Result<(), String> + Sync,
) {
    check_rule_with_workers(WORKERS, rows, rule);
}

/// Like [`check_rule`], with the given number of commands at once.
fn check_rule_with_workers(
    workers: usize,
    rows: impl Iterator<Item = &'static Row> + Send,
    rule: impl Fn(&Row) -> Result<(), String> + Sync,
) {
    // Commands mostly wait, some for seconds, so several run at once.
    let rows: Vec<&'static Row> = rows.collect();
    assert!(!rows.is_empty(), "the rule applies to no command");
    let rows = Mutex::new(rows.into_iter());
    let next = || rows.lock().unwrap().next();
    let work = || -> Vec<String> {
        let why = |row: &'static Row| rule(row).err().map(|why| format!("kr {}: {why}", row.leaf));
        std::iter::from_fn(next).filter_map(why).collect()
    };
    let broken: Vec<String> = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..workers).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().unwrap()).collect()
    });
    assert!(broken.is_empty(), "{} commands break it:\n{}", broken.len(), broken.join("\n"));
}

fn all() -> impl Iterator<Item = &'static Row> {
    ROWS.iter()
}

/// Returns a sample of the commands, for a rule that is slow to check.
fn sample_rows(rule: &str, rows: impl Iterator<Item = &'static Row>) -> std::vec::IntoIter<&'static Row> {
    const SAMPLED_ROWS: usize = 12;
    sample_by(rule, SAMPLED_ROWS, rows, |row| row.leaf.to_owned()).into_iter()
}

fn changing_commands() -> impl Iterator<Item = &'static Row> {
    all().filter(|row| matches!(row.effect, Effect::Changes | Effect::LosesData))
}

fn cluster_commands() -> impl Iterator<Item = &'static Row> {
    all().filter(|row| row.effect != Effect::Local)
}

static TREE: LazyLock<clap::Command> = LazyLock::new(tree::full);

fn has_option(leaf: &str, option: &str) -> bool {
    find(&TREE, leaf).get_arguments().any(|arg| arg.get_id() == option)
}

fn has_json_output(leaf: &str) -> bool {
    has_option(leaf, "output_schema")
}

fn expect_exit_code(ran: &Ran, code: u8) -> Result<(), String> {
    if ran.code == code { Ok(()) } else { Err(format!("expected exit code {code}\n{}", ran.page())) }
}

/// Checks that a failed command prints an error to standard error and nothing to standard output.
fn expect_failure(ran: &Ran, code: u8) -> Result<(), String> {
    expect_exit_code(ran, code)?;
    let is_reported = ran.stderr.lines().any(|line| line.starts_with("error: "));
    match (ran.stdout.is_empty(), is_reported) {
        (true, true) => Ok(()),
        (false, _) => Err(format!("something is on stdout\n{}", ran.page())),
        (_, false) => Err(format!("no error is on stderr\n{}", ran.page())),
    }
}

#[test]
fn every_command_has_its_row() {
    let root = tree::full();
    let existing: BTreeSet<String> = tree::leaves(&root).into_iter().map(|leaf| leaf.path).collect();
    let rows: Vec<&str> =
        all().map(|row| row.leaf).chain(TESTED_ELSEWHERE.iter().map(|(leaf, _)| *leaf)).collect();
    let named: BTreeSet<String> = rows.iter().map(|leaf| (*leaf).to_owned()).collect();
    assert_eq!(named.len(), rows.len(), "a command has several rows");
    let missing: Vec<&String> = existing.difference(&named).collect();
    assert!(missing.is_empty(), "add a row to cli/tests/it/contract/rows.rs for: {missing:?}");
    let gone: Vec<&String> = named.difference(&existing).collect();
    assert!(gone.is_empty(), "these commands no longer exist: {gone:?}");
}

#[test]
fn only_changing_commands_have_a_dry_run() {
    check_rule(cluster_commands(), |row| {
        let is_changing = matches!(row.effect, Effect::Changes | Effect::LosesData);
        match has_option(row.leaf, "dry_run") {
            has if has == is_changing => Ok(()),
            true => Err("it has --dry-run and its row says that it changes nothing".to_owned()),
            false => Err("it has no --dry-run".to_owned()),
        }
    });
}

#[test]
fn successful_command_prints_only_to_stdout() {
    check_rule(all(), |row| {
        let test = TestRun::new();
        let more: &[&str] = if row.effect == Effect::LosesData { &["--yes"] } else { &[] };
        let ran = test.run(row.leaf, row.args, more);
        expect_exit_code(&ran, 0)?;
        let has_errors = ran.stderr.lines().any(|line| line.starts_with("error"));
        if has_errors { Err(ran.page()) } else { Ok(()) }
    });
}

#[test]
fn json_output_matches_its_published_schema() {
    check_rule(all().filter(|row| has_json_output(row.leaf)), |row| {
        let test = TestRun::new();
        let more: &[&str] = if row.effect == Effect::LosesData { &["--yes"] } else { &[] };
        // `run_in` checks the output against the schema.
        let ran = test.run(row.leaf, row.args, &[more, &["-o", "json"]].concat());
        expect_exit_code(&ran, 0)?;
        let document: Value =
            serde_json::from_str(&ran.stdout).map_err(|error| format!("{error}\n{}", ran.page()))?;
        let items = document["items"].as_array().ok_or_else(|| ran.page())?;
        let is_change = matches!(row.effect, Effect::Changes | Effect::LosesData);
        match document["applied"].as_bool() {
            _ if row.effect == Effect::Local => Ok(()),
            Some(true) if is_change && items.is_empty() => Err("the change is not reported".to_owned()),
            Some(true) if is_change => Ok(()),
            None if !is_change => Ok(()),
            _ => Err(format!("`applied` is wrong\n{}", ran.page())),
        }
    });
}

#[test]
fn every_output_format_is_supported() {
    let rows = all().filter(|row| has_json_output(row.leaf) && row.effect == Effect::Reads);
    check_rule(sample_rows("output formats", rows), |row| {
        let test = TestRun::new();
        for form in ["wide", "name", "jsonl", "yaml", "csv", "tsv", "jsonpath=$.kind"] {
            let ran = test.run(row.leaf, row.args, &["-o", form]);
            expect_exit_code(&ran, 0).map_err(|why| format!("-o {form}: {why}"))?;
        }
        Ok(())
    });
}

#[test]
fn dry_run_shows_the_change_and_sends_no_write() {
    check_rule(changing_commands(), |row| {
        let test = TestRun::new();
        let ran = test.run(row.leaf, row.args, &["--dry-run", "-o", "json"]);
        expect_exit_code(&ran, 0)?;
        let document: Value =
            serde_json::from_str(&ran.stdout).map_err(|error| format!("{error}\n{}", ran.page()))?;
        if document["applied"] != false || document["items"].as_array().is_none_or(Vec::is_empty) {
            return Err(format!("the dry run output is incomplete\n{}", ran.page()));
        }
        if !test.writes().is_empty() {
            return Err(format!("it sent {:?}", test.writes()));
        }
        // Without `--dry-run`, the same command sends a write. This shows that the test case is valid.
        let ran = test.run(row.leaf, row.args, &["--yes"]);
        expect_exit_code(&ran, 0)?;
        if test.writes().is_empty() { Err(format!("it changes nothing\n{}", ran.page())) } else { Ok(()) }
    });
}

#[test]
fn reading_command_sends_no_write() {
    check_rule(all().filter(|row| row.effect == Effect::Reads), |row| {
        let test = TestRun::new();
        test.run(row.leaf, row.args, &[]);
        if test.writes().is_empty() { Ok(()) } else { Err(format!("it sent {:?}", test.writes())) }
    });
}

#[test]
fn destructive_command_requires_a_terminal_or_yes() {
    check_rule(all().filter(|row| row.effect == Effect::LosesData), |row| {
        let test = TestRun::new();
        expect_failure(&test.run(row.leaf, row.args, &[]), 6)?;
        if test.writes().is_empty() { Ok(()) } else { Err(format!("it sent {:?}", test.writes())) }
    });
}

/// `read_only` is enforced by the client library, not by each command.
#[test]
fn read_only_context_rejects_every_change() {
    let rows =
        all().filter(|row| matches!(row.effect, Effect::Changes | Effect::LosesData | Effect::Streams));
    check_rule(rows, |row| {
        let test = TestRun { rules: "read_only = true", ..TestRun::new() };
        let more: &[&str] = if row.effect == Effect::Streams { &[] } else { &["--yes"] };
        let ran = test.run(row.leaf, row.args, more);
        expect_failure(&ran, 6)?;
        if !ran.stderr.contains("read-only") {
            return Err(format!("the error does not give the reason\n{}", ran.page()));
        }
        if test.writes().is_empty() { Ok(()) } else { Err(format!("it sent {:?}", test.writes())) }
    });
}

#[test]
fn wrong_usage_exits_with_2() {
    check_rule(sample_rows("wrong usage", all()), |row| {
        let test = TestRun::new();
        let ran = test.run(row.leaf, row.args, &["--no-such-option"]);
        expect_failure(&ran, 2)?;
        if test.cluster.requests().is_empty() { Ok(()) } else { Err("it asked the cluster".to_owned()) }
    });
}

#[test]
fn unreachable_cluster_exits_with_4() {
    // No process listens on port 1. `wait` is excluded, because it waits for the cluster to become available.
    check_rule(cluster_commands().filter(|row| row.leaf != "wait"), |row| {
        let test = TestRun { servers: "127.0.0.1:1".to_owned(), ..TestRun::new() };
        let more: &[&str] = if row.effect == Effect::LosesData { &["--yes"] } else { &[] };
        expect_failure(&test.run(row.leaf, row.args, &[more, &["--timeout", "50ms"]].concat()), 4)
    });
}

#[test]
fn rejected_credentials_exit_with_5() {
    check_rule(cluster_commands(), |row| {
        let test = TestRun::new();
        test.cluster.script(|seen, _| {
            use kr_wire::messages::{SaslAuthenticateResponse, SaslHandshakeResponse};
            let words = Some(kr_wire::message::StrBytes::from_static_str("no"));
            let answer = match seen.header.api_key {
                17 => SaslHandshakeResponse::default().into(),
                36 => {
                    SaslAuthenticateResponse::default().with_error_code(58).with_error_message(words).into()
                }
                _ => return None,
            };
            Some(super::acls::respond(seen, answer))
        });
        let secure = [
            "-X",
            "security.protocol=SASL_PLAINTEXT",
            "-X",
            "sasl.mechanism=PLAIN",
            "-X",
            "sasl.username=me",
            "-X",
            "sasl.password=env:KR_PASSWORD",
        ];
        let more: &[&str] = if row.effect == Effect::LosesData { &["--yes"] } else { &[] };
        expect_failure(&test.run(row.leaf, row.args, &[more, &secure].concat()), 5)
    });
}

#[test]
fn unauthorised_change_exits_with_5() {
    check_rule(changing_commands(), |row| {
        let test = TestRun::with(ChangePolicy::Deny);
        let ran = test.run(row.leaf, row.args, &["--yes"]);
        expect_exit_code(&ran, 5)?;
        let is_reported = ran.stderr.contains("AUTHORIZATION_FAILED");
        if is_reported { Ok(()) } else { Err(format!("the error does not give the reason\n{}", ran.page())) }
    });
}

#[test]
fn missing_target_exits_with_1() {
    check_rule(all().filter(|row| !row.none.is_empty()), |row| {
        let test = TestRun::new();
        let more: &[&str] = if row.effect == Effect::LosesData { &["--yes"] } else { &[] };
        // A missing context or file is wrong usage of the command line.
        let code = if row.effect == Effect::Local { 2 } else { 1 };
        expect_failure(&test.run(row.leaf, row.none, more), code)?;
        if test.writes().is_empty() { Ok(()) } else { Err(format!("it sent {:?}", test.writes())) }
    });
}

#[test]
fn partial_failure_exits_with_1_and_reports_both_results() {
    check_rule(all().filter(|row| !row.half.is_empty()), |row| {
        let test = TestRun::new();
        let more: &[&str] = if row.effect == Effect::LosesData { &["--yes"] } else { &[] };
        let ran = test.run(row.leaf, row.half, &[more, &["-o", "json"]].concat());
        expect_exit_code(&ran, 1)?;
        let document: Value =
            serde_json::from_str(&ran.stdout).map_err(|error| format!("{error}\n{}", ran.page()))?;
        let count = |list: &str| document[list].as_array().map_or(0, Vec::len);
        if count("items") == 0 || count("errors") != 1 {
            return Err(format!("expected one item and one error\n{}", ran.page()));
        }
        let ran = TestRun::new().run(row.leaf, row.half, more);
        let is_reported = ran.stderr.lines().filter(|line| line.starts_with("error: ")).count() == 1;
        if is_reported && !ran.stdout.is_empty() { Ok(()) } else { Err(ran.page()) }
    });
}

#[test]
fn unmet_condition_exits_with_3() {
    for line in UNMET {
        let ran = TestRun::new().run(line, "", &[]);
        assert_eq!(ran.code, 3, "{line}: {}", ran.page());
    }
}

/// Brokers before Kafka 3.7 do not support ListConfigResources, but some of them support client metrics configs.
#[test]
fn subscriptions_can_be_described_and_deleted_without_list_support() {
    for (verb, args) in [("describe", "latency"), ("delete", "latency --yes")] {
        let test = TestRun::new();
        test.cluster.state().apis.remove(&74);
        let ran = test.run(&format!("client-metrics {verb}"), args, &[]);
        assert_eq!(ran.code, 0, "{}", ran.page());
    }
}

#[test]
fn offset_prints_the_same_as_group() {
    for (verb, other) in [
        ("list", "offset list --regex .*"),
        ("list orders --group billing", "consumer-group lag billing --topic orders --per-partition"),
        ("reset billing -t orders --to 0 --yes", "group reset billing -t orders --to 0 --yes"),
        ("import {offsets} billing --yes", "group reset billing -t orders:0 --to 0 --yes"),
    ] {
        let (new, old) = (TestRun::new().run("offset", verb, &[]), TestRun::new().run(other, "", &[]));
        assert!(new.code == 0 && new.stdout.contains("orders"), "{verb}: {}", new.page());
        assert_eq!(new.stdout, old.stdout, "{verb}");
    }
}

#[test]
fn empty_list_on_standard_input_is_nothing_to_do() {
    let reads_names = |row: &&Row| {
        let first = find(&TREE, row.leaf).get_positionals().next().and_then(clap::Arg::get_help);
        first.is_some_and(|help| help.to_string().contains("reads them from standard input"))
    };
    check_rule(all().filter(reads_names), |row| {
        let options = row.args.split(' ').skip_while(|word| !word.starts_with('-'));
        let more: Vec<&str> = options.chain(["-o", "json"]).collect();
        let test = TestRun::new();
        let ran = test.run_in(Setting::clean(), row.leaf, "-", &more);
        let is_empty = ran.stdout.contains("\"items\": []") && test.writes().is_empty();
        if ran.code == 0 && is_empty { Ok(()) } else { Err(ran.page()) }
    });
}
