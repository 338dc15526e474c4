//! Tests of `kr migrate` with recorded files of ZooKeeper servers.

use std::fs;
use std::path::Path;

use kr_test_support::recorded::recorded;
use serde_json::Value;

use super::{Ran, kr};

/// Runs a subcommand on the files of a recorded server.
fn migrate(verb: &str, case: &str, more: &[&str]) -> Ran {
    let directory = recorded(case);
    let path = directory.path().display().to_string();
    let mut args = vec!["migrate", verb, "--zk-data", &path];
    args.extend(more);
    kr(&args)
}

#[test]
fn dry_run_names_the_node_that_blocks_the_migration() {
    let ran = migrate("dry-run", "no-topic-id", &[]);
    assert_eq!(ran.code, 3, "{}", ran.page());
    assert!(
        ran.stdout.contains("would never start") && ran.stdout.contains("Topic \"old\" has no id."),
        "{}",
        ran.page()
    );
}

#[test]
fn dry_run_names_the_node_that_aborts_the_copy() {
    let ran = migrate("dry-run", "quota-word", &["-o", "json"]);
    assert_eq!(ran.code, 3, "{}", ran.page());
    let document: Value = serde_json::from_str(&ran.stdout).expect("the output is JSON");
    let run = &document["items"][0];
    assert_eq!(run["end"], "aborts", "{}", ran.page());
    assert_eq!(run["stopped_by"], "/config/users/alice");
}

#[test]
fn dry_run_counts_records_by_type() {
    let ran = migrate("dry-run", "tokens", &["-v"]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    for line in ["DELEGATION_TOKEN_RECORD", "PRODUCER_IDS_RECORD", "delegation token", "would migrate"] {
        assert!(ran.stdout.contains(line), "{}", ran.page());
    }
}

#[test]
fn dry_run_writes_a_checkpoint_on_request() {
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    let out = directory.path().join("dry-run.checkpoint").display().to_string();
    let ran = migrate("dry-run", "shapes", &["--out", &out]);
    assert_eq!(ran.code, 3, "{}", ran.page());
    let ran = kr(&["migrate", "check", "--metadata-dir", &out, "--only", "V03"]);
    assert_eq!(
        (ran.code, ran.stdout.as_str()),
        (0, "1 selected check found no problem.\n"),
        "{}",
        ran.page()
    );
}

#[test]
fn finding_has_a_location_a_description_and_a_remedy() {
    let ran = migrate("check", "no-topic-id", &["--only", "T01"]);
    assert_eq!(ran.code, 3, "{}", ran.page());
    for part in ["T01", "blocker", "old", "has no id", "Set inter.broker.protocol.version"] {
        assert!(ran.stdout.contains(part), "{part} in {}", ran.page());
    }
}

#[test]
fn findings_below_the_limit_do_not_fail() {
    let ran = migrate("check", "neglected", &["--only", "T07"]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    let ran = migrate("check", "neglected", &["--only", "T07", "--fail-on", "warning"]);
    assert_eq!(ran.code, 3, "{}", ran.page());
}

#[test]
fn target_version_may_have_a_patch_version() {
    let [short, long] =
        ["3.8", "3.8.1"].map(|version| migrate("dry-run", "tokens", &["--metadata-version", version]));
    assert_ne!(long.code, 2, "{}", long.page());
    assert_eq!(long.code, short.code, "{}", long.page());
}

#[test]
fn checks_without_input_are_reported() {
    let ran = migrate("check", "tokens", &["--only", "V03"]);
    assert_eq!(ran.code, 1, "{}", ran.page());
    assert_eq!(migrate("check", "tokens", &["--only", "T01", "--skip", "T01"]).code, 1);
    for part in ["UNKNOWN: no selected check could run", "Not checked: the new controllers (--controllers"] {
        assert!(ran.stdout.contains(part), "{}", ran.page());
    }
}

#[test]
fn checks_are_listed_and_chosen_by_number() {
    let ran = kr(&["migrate", "check", "--list"]);
    assert!(ran.stdout.contains("T01") && ran.stdout.contains("O01"), "{}", ran.page());
    assert_eq!(kr(&["migrate", "check", "--list", "--only", "X99"]).code, 2);
}

#[test]
fn unreadable_input_is_reported() {
    assert_eq!(kr(&["migrate", "dry-run"]).code, 2);
    let ran = kr(&["migrate", "check", "--zk-data", "/no/such/directory"]);
    assert_eq!(ran.code, 1, "{}", ran.page());
    assert!(ran.stderr.contains("cannot list /no/such/directory"), "{}", ran.page());
    let ran = migrate("check", "tokens", &["--chroot", "/kafka"]);
    assert_eq!(ran.code, 1, "{}", ran.page());
    assert!(ran.stderr.contains("hint: the chroot is the part after"), "{}", ran.page());
    let ran = migrate("dry-run", "tokens", &["--metadata-version", "4.0"]);
    assert_eq!(ran.code, 2, "{}", ran.page());
}

#[test]
fn exported_file_gives_the_same_result() {
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    let out = directory.path().join("dump.json.gz").display().to_string();
    let ran = migrate("export", "shapes", &["--out", &out]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    let (files, dump) =
        (migrate("dry-run", "shapes", &["-ojson"]), kr(&["migrate", "dry-run", "--zk-dump", &out, "-ojson"]));
    assert_eq!((dump.code, &dump.stdout), (files.code, &files.stdout), "{}", dump.page());
    let printed = migrate("export", "shapes", &[]);
    let document: Value = serde_json::from_str(&printed.stdout).expect("the output is JSON");
    assert!(document["nodes"]["/brokers/topics"]["data"].is_null(), "{}", printed.page());
}

#[test]
fn verify_compares_zookeeper_with_the_metadata_log() {
    let (zookeeper, log) = (recorded("acls"), metadata_log("acls"));
    let (data, dir) = (zookeeper.path().display().to_string(), log.path().display().to_string());
    let ran = kr(&["migrate", "verify", "--zk-data", &data, "--metadata-dir", &dir]);
    assert_eq!(ran.code, 0, "{}", ran.page());
    assert!(ran.stdout.contains("are equal"), "{}", ran.page());
    // The same data with one changed ACL.
    let dump = kr(&["migrate", "export", "--zk-data", &data]).stdout;
    let hashes = regex::Regex::new(r#""sha256":"[0-9a-f]+","#).expect("a valid file pattern");
    let changed = hashes.replace_all(&dump, "").replacen(r#"\"Allow\""#, r#"\"Deny\""#, 1);
    let file = log.path().join("changed.json");
    fs::write(&file, changed).expect("the file can be written");
    let file = file.display().to_string();
    let ran = kr(&["migrate", "verify", "--zk-dump", &file, "--metadata-dir", &dir, "-o", "json"]);
    assert_eq!(ran.code, 3, "{}", ran.page());
    let document: Value = serde_json::from_str(&ran.stdout).expect("the output is JSON");
    let item = &document["items"][0];
    assert_eq!(
        (&item["verdict"], item["differences"].as_array().map(Vec::len)),
        (&"different".into(), Some(2))
    );
}

/// Unpacks the recorded metadata log of a controller.
fn metadata_log(case: &str) -> tempfile::TempDir {
    let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("../migrate/testdata/corpus");
    let packed = fs::read(corpus.join(case).join("metadata.log.zst")).expect("the case is recorded");
    let directory = tempfile::tempdir().expect("a temporary directory can be created");
    let bytes = zstd::decode_all(&packed[..]).expect("the file is compressed with zstd");
    fs::write(directory.path().join("00000000000000000000.log"), bytes).expect("the file can be written");
    directory
}

#[test]
fn secrets_on_the_command_line_are_rejected() {
    for args in [["--zk-auth", "digest:user:geheim"], ["--password-encoder-secret", "geheim"]] {
        let mut line = vec!["migrate", "dry-run", "--zookeeper", "127.0.0.1:1"];
        line.extend(args);
        let ran = kr(&line);
        assert_eq!(ran.code, 2, "{}", ran.page());
        assert!(ran.stderr.contains("every user of this machine can read"), "{}", ran.page());
        assert!(!ran.stderr.contains("geheim"), "{}", ran.page());
    }
}

#[test]
fn live_zookeeper_is_only_read() {
    let nodes = [
        ("/", ""),
        ("/k", ""),
        ("/k/brokers", ""),
        ("/k/brokers/topics", ""),
        (
            "/k/brokers/topics/t",
            r#"{"version":3,"partitions":{"0":[1]},"topic_id":"AAAAAAAAAAAAAAAAAAAAYw"}"#,
        ),
    ];
    let nodes = nodes.map(|(path, data)| (path.to_owned(), Some(data.as_bytes().to_vec())));
    let server = kr_test_support::zookeeper::Server::of(nodes.into());
    let ensemble = format!("{}/k", server.address);
    for (verb, code) in [("export", 0), ("check", 3), ("dry-run", 3)] {
        let ran = kr(&["migrate", verb, "--zookeeper", &ensemble, "-v"]);
        assert_eq!(ran.code, code, "{verb}: {}", ran.page());
        assert!(ran.stderr.contains("with up to 32 concurrent requests"), "{verb}: {}", ran.page());
    }
    server.assert_only_read();
    let ran = kr(&["migrate", "check", "--zookeeper", &server.address]);
    assert_eq!(ran.code, 1, "{}", ran.page());
    assert!(ran.stderr.contains("it may be one of /k"), "{}", ran.page());
}
