//! Checks that every command in an answer or a plan exists and parses, with the values that were filled in.
//!
//! `examples` checks the messages in the source code, but only up to their first value.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::sync::LazyLock;

use clap::error::ErrorKind;
use kr::parse::tree;
use regex::Regex;
use serde_json::{Value, json};
use tempfile::{TempDir, tempdir};

use super::examples::words;
use super::migrate_sample::run_with;
use super::migrate_status::Recorded;
use super::{FakeCluster, Ran, kr, kr_on};

/// Matches text in backticks, text after a prompt or the label of a command, and a line that starts with a script or `kr`.
static COMMAND: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?m)`([^`\n]+)`|(?:(?:^| )\$ |^ +Run  +)(.+)|^(?:Next:)? +((?:kr|sh) .+)").unwrap()
});
static PLACEHOLDER: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\b[A-Z][A-Z_]*\b|\.\.\.").unwrap());

/// Programs of others that answers may name, besides the tools of Kafka.
const PROGRAMS: [&str; 4] = ["docker", "cp", "systemctl", "ansible-playbook"];

/// A working directory, and the commands that were printed in it.
struct Transcript {
    home: TempDir,
    commands: BTreeSet<String>,
}

impl Transcript {
    fn new() -> Self {
        Self { home: tempdir().unwrap(), commands: BTreeSet::new() }
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.home.path().join(name), text).unwrap();
    }

    fn add(&mut self, text: &str) {
        for found in COMMAND.captures_iter(text) {
            self.commands.extend(found.iter().skip(1).flatten().map(|command| command.as_str().to_owned()));
        }
    }

    fn add_answer(&mut self, ran: &Ran) {
        assert!(!ran.stdout.is_empty(), "there is no answer: {}", ran.page());
        self.add(&ran.page());
    }

    /// Runs a verb of `kr migrate` with and without details. Returns the usual answer.
    fn migrate(&mut self, line: &str) -> String {
        let [usual, detailed] =
            ["", " -v"].map(|more| run_with(self.home.path(), &[], &format!("migrate {line}{more}")));
        self.add_answer(&usual);
        self.add_answer(&detailed);
        usual.stdout
    }

    /// Goes from the dry run to the plans of the folder `m`. Returns the plan.
    fn prepare(&mut self, inputs: &str, layout: &str) -> String {
        self.migrate(&format!("dry-run {inputs}"));
        self.migrate(&format!("check {inputs}"));
        self.migrate(format!("prepare m {inputs} {layout}").trim_end());
        for line in [
            "dry-run m",
            "check m",
            "rollback plan m --from brokers",
            "rollback plan m --from dual-write --report back.md",
        ] {
            self.migrate(line);
        }

        let plan = self.migrate("plan m --report plan.md");
        for report in ["plan.md", "back.md"] {
            self.add(&fs::read_to_string(self.home.path().join(report)).unwrap());
        }
        plan
    }

    /// Returns the reason why a command cannot be run.
    fn fault(&self, command: &str) -> Option<String> {
        let words = words(command);
        let program = words.first()?.as_str();
        match (program, &words[1..]) {
            ("kr", _) => parse_fault(command),
            ("sh", [script, step]) => {
                let script = fs::read_to_string(self.home.path().join(script)).unwrap_or_default();
                let branches = script.lines().filter_map(|line| line.trim().split_once(") step"));
                let mut steps = branches.flat_map(|(names, _)| names.split('|'));
                (!steps.any(|name| name == step)).then(|| "no such script or step".to_owned())
            }
            _ if PROGRAMS.contains(&program) => None,
            // Paths, options, settings and the tools of Kafka have other characters.
            _ => program
                .chars()
                .all(|c| c.is_ascii_lowercase() || c == '_')
                .then(|| "no such program".to_owned()),
        }
    }

    fn faults(&self) -> Vec<String> {
        self.commands
            .iter()
            .filter_map(|command| Some(format!("{command}: {}", self.fault(command)?)))
            .collect()
    }

    fn assert_valid(&self, at_least: usize) {
        assert!(self.commands.len() >= at_least, "commands are found: {:?}", self.commands);
        let faults = self.faults();
        assert!(faults.is_empty(), "{}", faults.join("\n"));
    }
}

fn parse_fault(command: &str) -> Option<String> {
    let words: Vec<OsString> =
        words(command).into_iter().filter(|word| word != "...").map(Into::into).collect();
    let error = tree::parse(&words).err()?;
    match error.kind() {
        // A text may name a group of commands, which lists its members when it is run.
        ErrorKind::DisplayHelp | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => None,
        ErrorKind::InvalidValue | ErrorKind::ValueValidation if PLACEHOLDER.is_match(command) => None,
        _ => Some(error.to_string()),
    }
}

/// Returns an export of ZooKeeper with one broker.
fn export(address: &str) -> String {
    let broker = json!({"version": 5, "jmx_port": -1, "endpoints": [format!("PLAINTEXT://{address}")]});
    let tree = json!({
        "/controller": {"data": r#"{"version":1,"brokerid":1}"#, "stat": {"ephemeralOwner": 1}},
        "/brokers/ids/1": {"data": broker.to_string(), "stat": {"ephemeralOwner": 1}},
    });
    tree.to_string()
}

fn compose_file(release: &str) -> String {
    format!(
        "services:
  zookeeper:
    image: confluentinc/cp-zookeeper:{release}
  kafka:
    image: confluentinc/cp-kafka:{release}
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:29092
"
    )
}

#[test]
fn wrong_commands_are_noticed() {
    let mut transcript = Transcript::new();
    transcript.write("plan.sh", "  brokers|C|2) step_brokers ;;\n");
    transcript.add("`sh plan.sh brokers` and `kr doctor`");
    transcript.assert_valid(2);

    transcript.add(
        "  $ judge check\n`try_zk`\n  Run  sh plan.sh hybrid\n`sh other.sh 2`\nNext: kr doctor --nothing",
    );
    assert_eq!(transcript.faults().len(), 5, "{:?}", transcript.faults());
}

#[test]
fn commands_for_the_sample_are_valid() {
    let mut transcript = Transcript::new();
    transcript.prepare("--sample", "");
    transcript.assert_valid(20);
}

#[test]
fn commands_for_a_compose_file_are_valid() {
    let mut transcript = Transcript::new();
    transcript.write("zk.json", &export("kafka:29092"));
    transcript.write("old.yml", &compose_file("7.5.0"));
    transcript.write("compose.yml", &compose_file("7.9.2"));

    transcript.migrate("dry-run old.yml --zk-dump zk.json");
    let plan = transcript.prepare("--properties compose.yml --zk-dump zk.json", "");

    for part in ["while the only broker restarts", "replaces your Compose file", "plan.sh final-file"] {
        assert!(plan.contains(part), "{part} in {plan}");
    }
    transcript.assert_valid(20);
}

#[test]
fn commands_for_properties_are_valid_with_and_without_a_folder() {
    const INPUTS: &str = "--properties server.properties --zk-dump zk.json";
    let [broker, controller] = [1, 1].map(FakeCluster::start);
    broker.state().use_zookeeper();
    let address = &broker.bootstrap()[0];
    let voters = format!("--voters 7@{}", controller.bootstrap()[0]);

    let mut transcript = Transcript::new();
    let settings =
        format!("broker.id=1\nlisteners=PLAINTEXT://{address}\nzookeeper.connect=zk.invalid:2181\n");
    transcript.write(
        "server.properties",
        &format!("{settings}log.dirs=/data\ninter.broker.protocol.version=3.9\n"),
    );
    transcript.write("zk.json", &export(address));

    transcript.prepare(INPUTS, &voters);
    for verb in ["status", "gate controllers"] {
        transcript.migrate(&format!("{verb} m"));
        transcript.migrate(&format!("{verb} {INPUTS}"));
    }
    transcript.migrate(&format!("rollback plan {INPUTS} {voters} --from brokers --report back.sh"));

    transcript.write("server.properties", &format!("{settings}inter.broker.protocol.version=3.6\n"));
    let old = transcript.migrate(&format!("plan {INPUTS} {voters} --release 3.6.2 --report forward.sh"));
    assert!(old.starts_with("NOT READY") && old.contains("inter.broker.protocol.version=3.9"), "{old}");
    transcript.assert_valid(30);
}

#[test]
fn commands_for_a_running_migration_are_valid() {
    let mut transcript = Transcript::new();
    let finalized = Recorded::of("phases", "phases");
    let stale = Recorded::of("phases", "corpus/config-number");
    for more in [&[][..], &["-v"]] {
        transcript.add_answer(&finalized.kr(&[&["verify"], more].concat(), true));
        for verb in [&["status"][..], &["gate", "finalize"], &["gate", "rollback-handover"]] {
            for recorded in [&finalized, &stale] {
                transcript.add_answer(&recorded.kr(&[verb, more].concat(), true));
            }
        }
    }
    transcript.assert_valid(2);
}

#[test]
fn commands_in_the_fixes_of_all_checks_are_valid() {
    let mut transcript = Transcript::new();
    for command in [&["migrate", "check"][..], &["doctor"]] {
        let list: Value =
            serde_json::from_str(&kr(&[command, &["--list", "-o", "json"]].concat()).stdout).unwrap();
        for check in list["items"].as_array().unwrap() {
            transcript.add(check["fix"].as_str().unwrap());
        }
    }
    transcript.assert_valid(20);
}

#[test]
fn commands_of_doctor_and_explain_are_valid() {
    let cluster = FakeCluster::start(3);
    cluster.state().add_topic("orders", 2);
    cluster.state().partition("orders", 0).isr.truncate(1);

    let mut transcript = Transcript::new();
    for command in
        [&["doctor"][..], &["doctor", "--all"], &["explain"], &["explain", "orders-0"], &["explain", "2"]]
    {
        transcript.add_answer(&kr_on(&cluster, command));
        transcript.add_answer(&kr_on(&cluster, &[command, &["-v"]].concat()));
    }
    transcript.assert_valid(1);
}
