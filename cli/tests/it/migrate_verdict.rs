//! Tests that all commands of `kr migrate` give the same verdict on the same inputs.

use std::fs;

use serde_json::{Value, json};

use super::{Ran, kr};

/// Commands that judge a cluster before its migration.
const COMMANDS: [&[&str]; 6] =
    [&["check"], &["dry-run"], &["status"], &["gate", "controllers"], &["brief"], &["nightly"]];
const STATE: &str = "/brokers/topics/orders/partitions/0/state";

/// A cluster with one broker, as an export and a properties file.
struct Cluster {
    directory: tempfile::TempDir,
}

impl Cluster {
    /// Creates a healthy cluster with additional nodes and settings.
    fn with(more_nodes: &[(&str, Value)], more_settings: &str) -> Self {
        let nodes = [
            ("/cluster/id", json!({"version": "1", "id": "Wy3Nh9XHT0OqHZ0MBN1Zqw"})),
            (
                "/brokers/ids/1",
                json!({"version": 5, "endpoints": ["PLAINTEXT://localhost:9092"], "jmx_port": -1}),
            ),
            ("/controller", json!({"version": 2, "brokerid": 1, "kraftControllerEpoch": -1})),
            ("/controller_epoch", json!(7)),
            (
                "/brokers/topics/orders",
                json!({"partitions": {"0": [1]}, "topic_id": "AAAAAAAAAAAAAAAAAAAAZA"}),
            ),
            (STATE, json!({"controller_epoch": 7, "leader": 1, "leader_epoch": 3, "isr": [1]})),
        ];
        let nodes = nodes.iter().chain(more_nodes);
        let dump: Value = nodes.map(|(path, data)| (*path, json!({"data": data.to_string()}))).collect();
        let settings = "broker.id=1\nlisteners=PLAINTEXT://localhost:9092\nzookeeper.connect=zk:2181\nlog.dirs=/data\n\
             inter.broker.protocol.version=3.9\n";
        let cluster = Self { directory: tempfile::tempdir().expect("a temporary directory can be created") };
        cluster.write("zk.json", &dump.to_string());
        cluster.write("server.properties", &format!("{settings}{more_settings}"));
        cluster
    }

    fn path(&self, name: &str) -> String {
        self.directory.path().join(name).display().to_string()
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.path(name), text).expect("the file can be written");
    }

    /// Runs a command with the export and the properties file.
    fn run(&self, command: &[&str], more: &[&str]) -> Ran {
        let (dump, properties) = (self.path("zk.json"), self.path("server.properties"));
        let nights = tempfile::tempdir().expect("a temporary directory can be created");
        let nights = nights.path().display().to_string();
        let own: &[&str] = if command == ["nightly"] { &["--dir", &nights] } else { &[] };
        kr(&[&["migrate"], command, &["--zk-dump", &dump, "--properties", &properties], own, more].concat())
    }

    /// Returns true if a command reports that a finding stops the migration.
    fn is_blocked(&self, command: &[&str], more: &[&str]) -> bool {
        let ran = self.run(command, &[more, &["-o", "json"]].concat());
        assert!(matches!(ran.code, 0 | 3), "{}", ran.page());
        let document: Value = serde_json::from_str(&ran.stdout).expect("the output is JSON");
        // A gate is also closed because no broker was queried.
        match document["items"][0]["conditions"].as_array() {
            Some(conditions) => conditions.iter().any(|condition| condition["holds"] == false),
            None => ran.code == 3,
        }
    }
}

#[test]
fn every_command_reports_the_same_blocker_and_honours_its_waiver() {
    let in_zookeeper = Cluster::with(&[("/isr_change_notification/note", json!({}))], "");
    let in_file = Cluster::with(&[], "authorizer.zookeeper.url=other:2181\n");
    for (cluster, check) in [(in_zookeeper, "Q18"), (in_file, "B11")] {
        cluster.write("waivers.toml", &format!("[[waiver]]\nid = \"{check}\"\nreason = \"accepted\"\n"));
        for command in COMMANDS {
            assert!(cluster.is_blocked(command, &[]), "{check} in {command:?}");
            let ran = cluster.run(command, &["-o", "json"]);
            assert!(ran.stdout.contains(&format!("\"{check}\"")), "{}", ran.page());
            let waivers = ["--waivers", &cluster.path("waivers.toml")];
            assert!(!cluster.is_blocked(command, &waivers), "waived {check} in {command:?}");
        }
    }
}

#[test]
fn every_command_names_the_skipped_checks() {
    let cluster = Cluster::with(&[], "");
    for command in COMMANDS {
        let ran = cluster.run(command, &["-v"]);
        let expected = if command == ["brief"] { "the log files of the brokers" } else { "O11" };
        assert!(ran.page().contains(expected), "{}", ran.page());
    }
}

#[test]
fn brief_is_a_page_without_check_numbers_and_commands() {
    let cluster = Cluster::with(&[("/kafka-acl/Group/team/app", json!({}))], "");
    let ran = cluster.run(&["brief"], &[]);
    for part in [
        "Wy3Nh9XHT0OqHZ0MBN1Zqw",
        "1 broker, 1 topic, 1 partition",
        "\nNOT READY",
        "minutes of work",
        "WAY BACK",
    ] {
        assert!(ran.stdout.contains(part), "{part} in {}", ran.page());
    }
    // The first lines contain the name of a temporary directory.
    let (_, rest) = ran.stdout.split_once("\ndate").expect("the page has a date");
    let forbidden = regex::Regex::new(r"\b[A-Z]\d\d\b|`|kr migrate| --").expect("a valid pattern");
    assert!(!forbidden.is_match(rest), "{}", ran.page());
}

#[test]
fn brief_is_ready_only_for_a_healthy_cluster_that_was_read() {
    let healthy = Cluster::with(&[], "");
    let ran = healthy.run(&["brief"], &[]);
    assert!(ran.code == 0 && ran.stdout.contains("\nREADY"), "{}", ran.page());
    for (option, file) in [("--properties", "server.properties"), ("--zk-dump", "zk.json")] {
        let ran = kr(&["migrate", "brief", option, &healthy.path(file)]);
        assert!(ran.code == 3 && ran.stdout.contains("\nUNKNOWN"), "{}", ran.page());
    }
    let offline = json!({"controller_epoch": 7, "leader": -1, "leader_epoch": 3, "isr": []});
    let ran = Cluster::with(&[(STATE, offline)], "").run(&["brief"], &[]);
    assert!(ran.code == 3 && ran.stdout.contains("\nNOT READY"), "{}", ran.page());
}

#[test]
fn finding_of_a_skipped_check_is_not_gone() {
    let cluster = Cluster::with(&[], "");
    fs::create_dir_all(cluster.path("nights/2020-01-01T000000Z")).expect("the directory can be created");
    let earlier =
        json!([{"check": "O11", "severity": "blocker", "subject": "server.log", "evidence": "a fault"}]);
    cluster.write("nights/2020-01-01T000000Z/findings.json", &earlier.to_string());
    let ran =
        kr(&["migrate", "nightly", "--zk-dump", &cluster.path("zk.json"), "--dir", &cluster.path("nights")]);
    assert!(ran.code == 0 && !ran.stdout.contains("gone"), "{}", ran.page());
}

#[test]
fn conditions_of_a_running_migration_are_listed_but_cannot_be_waived() {
    let ran = kr(&["migrate", "check", "--list", "--only", "M04"]);
    assert!(ran.stdout.contains("ZooKeeper does not receive"), "{}", ran.page());
    let cluster = Cluster::with(&[], "");
    cluster.write("waivers.toml", "[[waiver]]\nid = \"M04\"\nreason = \"accepted\"\n");
    let ran = cluster.run(&["status"], &["--waivers", &cluster.path("waivers.toml")]);
    assert!(ran.code != 0 && ran.stderr.contains("cannot be waived"), "{}", ran.page());
}
