//! Tests of `kr migrate status`, `watch` and `gate` with files of recorded migrations.

use std::fs;
use std::path::{Path, PathBuf};

use kr_test_support::fake::FakeCluster;
use kr_wire::messages::{DescribeClusterResponse, DescribeQuorumResponse, MetadataResponse};
use regex::Regex;
use serde_json::{Value, json};

use super::acls::respond;
use super::{Ran, Setting, has_word, kr, run_in};

/// Recorded files of a ZooKeeper server and metadata log of a controller, possibly from different migrations.
pub(super) struct Recorded {
    directory: tempfile::TempDir,
}

impl Recorded {
    pub(super) fn of(zookeeper: &str, log: &str) -> Self {
        let testdata = Path::new(env!("CARGO_MANIFEST_DIR")).join("../migrate/testdata");
        let unpack = |packed: PathBuf| {
            zstd::decode_all(&fs::read(packed).expect("the case is recorded")[..])
                .expect("the file is compressed with zstd")
        };
        let directory = tempfile::tempdir().expect("a temporary directory can be created");
        let files = unpack(testdata.join(zookeeper).join("zookeeper.tar.zst"));
        tar::Archive::new(&files[..]).unpack(directory.path()).expect("the file is a tar archive");
        let segments = directory.path().join("log");
        fs::create_dir(&segments).expect("the directory can be created");
        let segment = unpack(testdata.join(log).join("metadata.log.zst"));
        fs::write(segments.join("00000000000000000000.log"), segment).expect("the file can be written");
        Self { directory }
    }

    pub(super) fn kr(&self, verb: &[&str], with_log: bool) -> Ran {
        let zookeeper = self.directory.path().display().to_string();
        let log = self.directory.path().join("log").display().to_string();
        let mut args = [&["migrate"], verb, &["--zk-data", &zookeeper, "--chroot", "/kafka"]].concat();
        if with_log {
            args.extend(["--metadata-dir", &log]);
        }
        kr(&args)
    }
}

#[test]
fn final_phase_is_reported_with_its_evidence() {
    let recorded = Recorded::of("phases", "phases");
    assert!(!recorded.kr(&["status"], true).stdout.contains("POST_MIGRATION"));
    let ran = recorded.kr(&["status", "-v"], true);
    assert_eq!(ran.code, 0, "{}", ran.page());
    for part in ["G final", "/controller: KRaft controller 3003 in epoch 2", "metadata log: POST_MIGRATION"] {
        assert!(ran.stdout.contains(part), "{part} in {}", ran.page());
    }
}

#[test]
fn current_context_is_ignored_for_recorded_files() {
    let (recorded, other) = (Recorded::of("phases", "phases"), FakeCluster::start(1));
    let config = recorded.directory.path().join("config.toml");
    let text =
        format!("current = \"other\"\n[contexts.other]\nbootstrap_servers = {:?}\n", other.bootstrap());
    fs::write(&config, text).expect("the file can be written");
    let environment = vec![("KR_CONFIG".to_owned(), config.display().to_string())];
    let files = recorded.directory.path().display().to_string();
    let args = ["migrate", "status", "--zk-data", &files, "--chroot", "/kafka"];
    let ran = run_in(Setting { environment, ..Setting::clean() }, &args);
    assert!(ran.stdout.contains("Phase"), "{}", ran.page());
    assert_eq!(other.requests(), [], "{}", ran.page());
}

/// Reporting them as equal would suggest that a rollback is still possible.
#[test]
fn finalized_migration_does_not_verify_as_equal() {
    let ran = Recorded::of("phases", "phases").kr(&["verify"], true);
    assert_eq!(ran.code, 1, "{}", ran.page());
    assert!(ran.stdout.contains("the migration is finalized: ZooKeeper does not contain"), "{}", ran.page());
}

/// This is the most dangerous state: ZooKeeper contains data of an earlier attempt, but the controllers are new.
#[test]
fn stale_migration_node_is_an_alarm_with_a_remedy() {
    let recorded = Recorded::of("phases", "corpus/config-number");
    let ran = recorded.kr(&["status", "-o", "json"], true);
    assert_eq!(ran.code, 3, "{}", ran.page());
    let document: Value = serde_json::from_str(&ran.stdout).expect("the output is JSON");
    let first = &document["items"][0]["troubles"][0];
    assert_eq!((&first["urgency"], &first["check"]), (&"alarm".into(), &"Q10".into()), "{}", ran.page());
    assert!(first["remedy"].as_str().expect("the value is a string").starts_with("stop all controllers NOW"));
}

#[test]
fn unreached_phase_exits_with_3() {
    let recorded = Recorded::of("phases", "phases");
    let ran = recorded.kr(&["status", "--wait", "hybrid", "--timeout", "50ms", "--interval", "20ms"], true);
    assert_eq!(ran.code, 3, "{}", ran.page());
    assert!(ran.stderr.contains("error: the migration did not reach phase E hybrid"), "{}", ran.page());
    assert_eq!(recorded.kr(&["status", "--wait", "G"], true).code, 0);
    assert_eq!(recorded.kr(&["status", "--wait", "H"], true).code, 2);
}

/// No process listens on this port.
const NO_ZOOKEEPER: [&str; 2] = ["--zookeeper", "127.0.0.1:1/kafka"];

#[test]
fn phase_is_read_from_the_log_during_a_zookeeper_outage() {
    let recorded = Recorded::of("phases", "corpus/config-number");
    let log = recorded.directory.path().join("log").display().to_string();
    let run = |verb: &[&str]| kr(&[&["migrate"], verb, &NO_ZOOKEEPER, &["--metadata-dir", &log]].concat());
    let ran = run(&["status"]);
    assert_eq!(ran.code, 4, "{}", ran.page());
    for part in ["Phase D copy", "\nSTUCK O02: ", "Cannot read ZooKeeper"] {
        assert!(ran.stdout.contains(part), "{part} in {}", ran.page());
    }
    let ran = run(&["status", "--wait", "copy", "--timeout", "50ms", "--interval", "20ms"]);
    assert_eq!(ran.code, 3, "{}", ran.page());
    assert!(ran.stderr.contains("is in phase D copy, but cannot read ZooKeeper"), "{}", ran.page());
    assert_eq!(run(&["gate", "finalize"]).code, 4);
}

#[test]
fn gate_is_closed_if_a_check_could_not_run() {
    let ran = Recorded::of("phases", "phases").kr(&["gate", "finalize"], false);
    assert_eq!(ran.code, 3, "{}", ran.page());
    for part in ["needs the metadata log", "NO-GO", "a rollback to ZooKeeper"] {
        assert!(ran.stdout.contains(part), "{part} in {}", ran.page());
    }
}

/// In Kafka 3.9, only the leading controller describes the quorum.
#[test]
fn leading_controller_is_found_through_any_other() {
    let cluster = FakeCluster::start(2);
    cluster.script(|seen, _| {
        let refused = DescribeQuorumResponse::default().with_error_code(6);
        ((seen.node, seen.header.api_key) == (2, 55)).then(|| respond(seen, refused.into()))
    });
    let ran = kr(&["migrate", "status", "--controllers", &cluster.bootstrap()[1], "--timeout", "5s"]);
    let asked: Vec<i32> =
        cluster.requests().iter().filter(|request| request.1 == 55).map(|request| request.0).collect();
    assert_eq!(asked[..2], [2, 1], "{}", ran.page());
}

#[test]
fn refused_request_is_not_reported_as_a_missing_leader() {
    let cluster = FakeCluster::start(1);
    cluster.script(|seen, _| {
        let refused = DescribeQuorumResponse::default().with_error_code(31);
        (seen.header.api_key == 55).then(|| respond(seen, refused.into()))
    });
    let ran = kr(&["migrate", "status", "--controllers", &cluster.bootstrap()[0]]);
    assert!(ran.code == 3 && ran.stdout.contains("The controllers refused"), "{}", ran.page());
    assert!(!ran.page().contains("no leader"), "{}", ran.page());
}

#[test]
fn registered_broker_that_lists_no_broker_is_an_alarm() {
    let cluster = FakeCluster::start(1);
    cluster.state().use_zookeeper();
    let address = &cluster.bootstrap()[0];
    let broker = json!({"version": 4, "jmx_port": -1, "endpoints": [format!("PLAINTEXT://{address}")]});
    let tree = json!({
        "/controller": {"data": r#"{"version":1,"brokerid":1}"#, "stat": {"ephemeralOwner": 1}},
        "/brokers/ids/1": {"data": broker.to_string(), "stat": {"ephemeralOwner": 1}},
    });
    let dump = tempfile::NamedTempFile::new().unwrap();
    fs::write(&dump, tree.to_string()).unwrap();
    let status = || kr(&["migrate", "status", "-b", address, "--zk-dump", dump.path().to_str().unwrap()]);

    let healthy = status();
    assert!(
        healthy.stdout.contains("A zookeeper") && !has_word(&healthy.stdout, "M14"),
        "{}",
        healthy.page()
    );

    cluster.script(|seen, _| match seen.header.api_key {
        3 => Some(respond(seen, MetadataResponse::default().into())),
        60 => Some(respond(seen, DescribeClusterResponse::default().into())),
        _ => None,
    });
    let ran = status();
    assert_eq!(ran.code, 3, "{}", ran.page());

    // Released scripts run `grep -A 1 -E '^(ALARM|STUCK)'`, and search the result for `ALARM M14:`.
    let alarm = Regex::new(r"(?m)^ALARM M14: +Brokers 1 are registered.*\n +\S.*\n$").unwrap();
    assert!(alarm.is_match(&ran.stdout), "{}", ran.page());
    assert!(!healthy.stdout.contains("ALARM"), "{}", healthy.page());
}

/// Released scripts take the last line that starts like a verdict.
#[test]
fn only_the_first_line_of_a_gate_starts_like_a_verdict() {
    let recorded = Recorded::of("phases", "phases");
    let verdict = Regex::new("(?m)^(GO|DONE|NO-GO)").unwrap();
    for (gate, node, start) in
        [("finalize", "controller-3001", "NO-GO for now: M"), ("brokers", "broker-1", "NO-GO: ")]
    {
        let ran = recorded.kr(&["gate", gate, "--node", node, "-v"], true);
        assert!(ran.stdout.starts_with(start), "{}", ran.page());
        assert_eq!(verdict.find_iter(&ran.stdout).count(), 1, "{}", ran.page());
    }
}

#[test]
fn rollback_is_refused_after_finalizing() {
    let recorded = Recorded::of("phases", "phases");
    for (gate, node) in [("rollback-hybrid", "broker-1"), ("rollback-handover", "/controller")] {
        let ran = recorded.kr(&["gate", gate, "--node", node], true);
        assert!(ran.code == 3 && ran.stdout.contains("there is no way back"), "{}", ran.page());
    }
}

#[test]
fn gate_rejects_options_of_other_steps() {
    let recorded = Recorded::of("phases", "phases");
    for option in ["--node=/migration", "--node=1", "--without=broker-1", "--unsafe"] {
        assert_eq!(recorded.kr(&["gate", "brokers", option], true).code, 2, "{option}");
    }
}

#[test]
fn lasting_warning_is_printed_once_while_polling() {
    let cluster = FakeCluster::start(1);
    cluster.script(|seen, _| {
        let refused = DescribeQuorumResponse::default().with_error_code(6);
        (seen.header.api_key == 55).then(|| respond(seen, refused.into()))
    });
    let source = ["--controllers", &cluster.bootstrap()[0], "--interval", "20ms"];
    let ran = kr(&[&["migrate", "status", "--wait", "hybrid", "--timeout", "1s"][..], &source].concat());
    assert_eq!(ran.stderr.matches("the controllers report no leader").count(), 1, "{}", ran.page());
}

#[test]
fn missing_source_is_reported() {
    let ran = kr(&["migrate", "status"]);
    assert_eq!(ran.code, 2, "{}", ran.page());
    assert!(ran.stderr.contains("specify what to check"), "{}", ran.page());
}
