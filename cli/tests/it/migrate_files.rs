//! Tests of `kr migrate` with properties files: files for each phase, plans, checks and reports.

use std::fs;
use std::path::Path;

use kr_test_support::recorded::recorded;
use serde_json::Value;

use super::{Ran, kr};

/// Creates the properties files of three brokers on one machine.
fn brokers() -> tempfile::TempDir {
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    for id in 1..=3 {
        let text = format!(
            "# Broker {id}\nbroker.id={id}\nlisteners=PLAINTEXT://localhost:{}\nzookeeper.connect=zk:2181\n\
             log.dirs=/data/{id}\npassword.encoder.secret=hidden-in-a-file\noffsets.commit.required.acks=-1\n",
            9091 + id
        );
        let own = directory.path().join(format!("b{id}"));
        fs::create_dir(&own).expect("the directory can be created");
        fs::write(own.join("server.properties"), text).expect("the file can be written");
    }
    directory
}

/// Runs a command with the properties files of the brokers.
fn migrate(verb: &[&str], brokers: &Path, more: &[&str]) -> Ran {
    let pattern = brokers.join("*/server.properties").display().to_string();
    let ran = kr(&[&["migrate"], verb, &["--properties", &pattern], more].concat());
    assert!(!ran.page().contains("hidden-in-a-file"), "a secret is shown: {}", ran.page());
    ran
}

#[test]
fn config_writes_a_file_for_each_node_and_phase() {
    let brokers = brokers();
    let out = brokers.path().join("new");
    let out_name = out.display().to_string();
    let ran = migrate(&["config"], brokers.path(), &["--out", &out_name]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    for (phase, role, ids) in [
        ("B-controllers", "controller", [3001, 3002, 3003]),
        ("C-brokers", "broker", [1, 2, 3]),
        ("F-dual-write", "broker", [1, 2, 3]),
        ("G-final", "controller", [3001, 3002, 3003]),
        ("A-zookeeper", "broker", [1, 2, 3]),
    ] {
        for id in ids {
            let path = out.join(format!("{phase}/{role}-{id}.properties"));
            let text = fs::read_to_string(&path).unwrap_or_else(|_| panic!("{} exists", path.display()));
            assert!(text.starts_with("# Broker "), "{text}");
        }
    }
    for part in [
        "C brokers: ",
        "+zookeeper.metadata.migration.enable=true",
        "proposed controllers: 3001@localhost:9095",
    ] {
        assert!(ran.page().contains(part), "{part} in {}", ran.page());
    }
    let again = migrate(&["config"], brokers.path(), &["--out", &out_name]);
    assert_eq!(again.code, 2, "{}", again.page());
    assert!(again.stderr.contains("is not empty"), "{}", again.page());
}

#[test]
fn json_output_of_config_contains_the_changes() {
    let brokers = brokers();
    let ran = migrate(&["config"], brokers.path(), &["--voters", "7@c:1", "-o", "json"]);
    let document: Value = serde_json::from_str(&ran.stdout).expect("a document");
    let made = document["items"].as_array().expect("items");
    let kraft = made
        .iter()
        .find(|made| made["file"] == "F-dual-write/broker-2.properties")
        .expect("the file is generated");
    let change =
        kraft["changes"].as_array().expect("changes").iter().find(|change| change["key"] == "process.roles");
    assert_eq!(change.expect("it is changed")["after"], "broker");
    assert!(made.iter().any(|made| made["file"] == "B-controllers/controller-7.properties"));
}

const BINARY: &[u8] = b"\xff\xfe\x00\xd8\x01";

/// Creates the files of two brokers, `b1.properties` and `b2.properties`, and these others in one directory.
fn brokers_beside(others: &[(&str, &[u8])]) -> tempfile::TempDir {
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    for id in 1..=2 {
        let text = format!(
            "broker.id={id}\nlisteners=PLAINTEXT://k{id}:9092\nzookeeper.connect=zk:2181\nlog.dirs=/data\n"
        );
        fs::write(directory.path().join(format!("b{id}.properties")), text).expect("the file can be written");
    }
    for (name, content) in others {
        fs::write(directory.path().join(name), content).expect("the file can be written");
    }
    directory
}

fn with_files(verb: &[&str], directory: &Path, pattern: &str) -> Ran {
    kr(&[&["migrate"], verb, &["--properties", &directory.join(pattern).display().to_string()]].concat())
}

#[test]
fn list_of_files_leaves_out_other_files_and_backup_copies() {
    let others: [(&str, &[u8]); 8] = [
        ("meta.properties", b"version=0\nbroker.id=1\n"),
        ("log4j.properties", b"log4j.rootLogger=INFO\n"),
        ("log4j2.yaml", b"Configuration:\n  name: kafka\n"),
        ("zookeeper.properties", b"clientPort=2181\n"),
        ("consumer.properties", b"bootstrap.servers=k1:9092\n"),
        ("keys.jks", BINARY),
        ("b1.properties.bak", b"broker.id=0\nzookeeper.connect=zk:2181\n"),
        ("b2.properties.2024-05-01", b"broker.id=2\nzookeeper.connect=zk:2181\n"),
    ];
    let directory = brokers_beside(&others);
    let folders = tempfile::tempdir().expect("a temporary directory can be created");
    let folder = folders.path().join("m").display().to_string();

    for verb in [&["dry-run"][..], &["check"], &["config"], &["plan"], &["prepare", &folder]] {
        let all = with_files(verb, directory.path(), "*");
        let only_brokers = with_files(verb, directory.path(), "b?.properties");

        assert_eq!(all.code, only_brokers.code, "{}", all.page());
        assert_eq!(all.stdout.lines().count(), only_brokers.stdout.lines().count(), "{}", all.page());
        assert!(!only_brokers.stderr.contains("left out"), "{}", only_brokers.page());
        for (name, _) in others {
            assert_eq!(all.page().matches(&format!("/{name}")).count(), 1, "{verb:?} {name}: {}", all.page());
        }
    }
}

#[test]
fn list_of_files_keeps_every_real_broker() {
    for (name, text) in [
        ("b3.properties", "zookeeper.connect=zk:2181\n"),
        ("b3.properties", "broker.id=2\nzookeeper.connect=zk:2181\n"),
        ("b1.properties.3", "broker.id=2\nzookeeper.connect=zk:2181\n"),
        ("north", "zookeeper.connect=zk:2181\n"),
    ] {
        let ran = with_files(&["dry-run"], brokers_beside(&[(name, text.as_bytes())]).path(), "*");
        assert!(
            ran.stdout.starts_with("NOT READY") && !ran.stderr.contains("left out"),
            "{name}: {}",
            ran.page()
        );
    }

    for damaged in [("b3.properties", BINARY), ("compose.yml", b"services: [")] {
        let ran = with_files(&["dry-run"], brokers_beside(&[damaged]).path(), "*");
        assert!(ran.stderr.contains("cannot read the settings"), "{}", ran.page());
    }
}

#[test]
fn file_that_is_named_alone_is_always_read() {
    let directory = brokers_beside(&[("x1.bak", b"num.partitions=1\n"), ("x2.bak", b"num.partitions=1\n")]);

    let alone = with_files(&["dry-run"], directory.path(), "x1.bak");
    let both = with_files(&["dry-run"], directory.path(), "x*");

    assert!(alone.code == 3 && alone.stdout.contains("x1.bak"), "{}", alone.page());
    assert!(both.code == 2 && both.stderr.contains("none of these files"), "{}", both.page());
}

#[test]
fn unusable_files_are_reported() {
    let ran = kr(&["migrate", "config"]);
    assert_eq!(ran.code, 2, "{}", ran.page());
    let ran = kr(&["migrate", "config", "--properties", "/no/such/*"]);
    assert_eq!(ran.code, 2, "{}", ran.page());
    let brokers = brokers();
    let ran = migrate(&["config"], brokers.path(), &["--voters", "2@c:1"]);
    assert_eq!(ran.code, 1, "{}", ran.page());
    assert!(ran.stderr.contains("controller 2 has the id of a broker"), "{}", ran.page());
}

#[test]
fn plan_lists_blocking_problems_and_can_be_written_to_files() {
    let (brokers, zookeeper) = (brokers(), recorded("no-topic-id"));
    let data = zookeeper.path().display().to_string();
    let report = |name: &str| brokers.path().join(name).display().to_string();
    let (markdown, script) = (report("plan.md"), report("plan.sh"));
    let more = ["--zk-data", &data, "--report", &markdown, "--report", &script];
    let ran = migrate(&["plan"], brokers.path(), &more);
    assert_eq!(ran.code, 3, "{}", ran.page());
    for part in ["[T01]", "POINT OF NO RETURN", "Back up the data", &format!("sh {script} brokers\n")] {
        assert!(ran.stdout.contains(part), "{part} in {}", ran.page());
    }
    let markdown = fs::read_to_string(markdown).expect("the file was written");
    assert!(markdown.find("## Last: ").unwrap() < markdown.find("```").unwrap(), "{markdown}");
    assert!(markdown.contains("```diff") && !markdown.contains("hidden-in-a-file"));
    let checked =
        std::process::Command::new("sh").args(["-n", &script]).status().expect("a shell is available");
    assert!(checked.success());
    let ran = migrate(&["plan"], brokers.path(), &["--report", "plan.doc"]);
    assert_eq!(ran.code, 2, "{}", ran.page());
}

#[test]
fn rollback_plan_starts_at_the_current_phase() {
    let (brokers, zookeeper) = (brokers(), recorded("shapes"));
    let data = zookeeper.path().display().to_string();
    // Without the real controllers, the script would stop processes on unrelated machines.
    let ran = migrate(&["rollback", "plan"], brokers.path(), &["--zk-data", &data]);
    assert_eq!(ran.code, 2, "{}", ran.page());
    assert!(ran.stderr.contains("--voters"), "{}", ran.page());
    let voters = "3001@c1:9093,3002@c2:9093";
    let ran = migrate(&["rollback", "plan"], brokers.path(), &["--zk-data", &data, "--voters", voters]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    for part in ["Stops controllers 3001 and 3002", "sh rollback.sh 2", "--report rollback.sh"] {
        assert!(ran.stdout.contains(part), "{part} in {}", ran.page());
    }
    let ran = migrate(&["rollback", "plan"], brokers.path(), &["--from", "final"]);
    assert_eq!(ran.code, 3, "{}", ran.page());
    assert_eq!(migrate(&["rollback", "plan"], brokers.path(), &[]).code, 2);
}

#[test]
fn remaining_steps_are_listed() {
    let (brokers, zookeeper) = (brokers(), recorded("shapes"));
    let data = zookeeper.path().display().to_string();
    let ran = migrate(&["post"], brokers.path(), &["--zk-data", &data]);
    assert_eq!(ran.code, 3, "brokers are in ZooKeeper mode: {}", ran.page());
    for part in ["/migration", "password.encoder.secret does not exist in 4.0"] {
        assert!(ran.stdout.contains(part), "{part} in {}", ran.page());
    }
}

#[test]
fn checks_of_files_can_be_reported_as_junit_and_markdown() {
    let brokers = brokers();
    let junit = brokers.path().join("check.xml").display().to_string();
    let markdown = brokers.path().join("check.md").display().to_string();
    let more =
        ["--only", "B02,B14,B19,F01", "--report", &junit, "--report", &markdown, "--fail-on", "warning"];
    let ran = migrate(&["check"], brokers.path(), &more);
    assert_eq!(ran.code, 3, "{}", ran.page());
    let junit = fs::read_to_string(junit).expect("the file was written");
    for part in ["tests=\"3\" failures=\"1\"", "classname=\"B19\"", "<skipped message=\"needs a broker's log"]
    {
        assert!(junit.contains(part), "{part} in {junit}");
    }
    let markdown = fs::read_to_string(markdown).expect("the file was written");
    assert!(markdown.contains("| B19 | warning |"), "{markdown}");
}

#[test]
fn waived_finding_does_not_fail() {
    let brokers = brokers();
    let file = brokers.path().join("accepted.toml");
    let run = |text: &str| {
        fs::write(&file, text).expect("the file can be written");
        let file = file.display().to_string();
        let more = ["--only", "B19", "--fail-on", "warning", "--waivers", &file, "-o", "json"];
        migrate(&["check"], brokers.path(), &more)
    };
    let ran =
        run("[[waiver]]\nid = \"B19\"\nsubject = \"*/b?/*\"\nreason = \"4.0 is far\"\nuntil = 9000-01-01\n");
    assert_eq!(ran.code, 0, "{}", ran.page());
    assert!(ran.stdout.contains("\"waived\": \"4.0 is far\""), "{}", ran.page());
    let ran = run("[[waiver]]\nid = \"B19\"\nreason = \"4.0 is far\"\nuntil = 2020-01-01\n");
    assert_eq!(ran.code, 3, "{}", ran.page());
    assert!(ran.stderr.contains("the waiver of B19 expired on 2020-01-01"), "{}", ran.page());
    for wrong in ["[[waiver]]\nid = \"B19\"\n", "[[waiver]]\nid = \"X1\"\nreason = \"x\"\n", "waiver = 5"] {
        assert_eq!(run(wrong).code, 2, "{wrong}");
    }
}

#[test]
fn brief_contains_the_verdict_and_rollback_options() {
    let (brokers, zookeeper) = (brokers(), recorded("no-topic-id"));
    let log = brokers.path().join("server.log");
    let line = |time: &str, what: &str| {
        format!("[2026-12-21 {time},100] INFO [KafkaServer id=1] {what} (kafka.server.KafkaServer)\n")
    };
    fs::write(&log, line("10:00:00", "shutting down") + &line("10:10:00", "started")).expect("a file");
    let (data, log) = (zookeeper.path().display().to_string(), log.display().to_string());
    let folder = brokers.path().join("m");
    let ran = migrate(
        &["prepare", &folder.display().to_string()],
        brokers.path(),
        &["--zk-data", &data, "--logs", &log],
    );
    assert_eq!(ran.code, 3, "{}", ran.page());

    let brief = fs::read_to_string(folder.join("brief.txt")).expect("it was written");
    assert!(brief.contains("NOT READY") && brief.contains("based on measured restarts"), "{brief}");
    // Three brokers restart once in this phase, for ten minutes each.
    let dual_write = brief.lines().find(|line| line.starts_with("3. ")).expect("it exists");
    assert!(dual_write.contains(" 30 "), "{brief}");
}

#[test]
fn the_epoch_is_left_alone_when_it_is_high_enough() {
    let zookeeper = recorded("shapes");
    let data = zookeeper.path().display().to_string();
    let ran = kr(&["migrate", "rollback", "epoch", "--zk-data", &data, "-o", "name"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (0, ""), "{}", ran.page());
}
