//! Tests of `--sample` in `kr migrate`, and of the folder with a copy of the sample.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;
use tempfile::tempdir;

use super::{FakeCluster, Ran, kr, kr_on};

const NOTE: &str = "this is a sample cluster";

/// Runs `kr` in its own process, because the current directory matters.
pub(super) fn run_with(home: &Path, variables: &[(&str, &str)], line: &str) -> Ran {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kr"));
    command.env_clear().env("HOME", home).envs(variables.iter().copied()).current_dir(home);
    let output = command.args(line.split(' ')).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    let code = output.status.code().unwrap().try_into().unwrap();
    Ran { code, stdout: text(output.stdout), stderr: text(output.stderr) }
}

/// Runs a verb of `kr migrate`, and asserts its exit code.
fn migrate(home: &Path, line: &str, code: u8) -> Ran {
    let ran = run_with(home, &[], &format!("migrate {line}"));
    assert_eq!(ran.code, code, "{line}: {}", ran.page());
    ran
}

fn items(ran: &Ran) -> Value {
    serde_json::from_str::<Value>(&ran.stdout).unwrap()["items"].clone()
}

/// Returns the words after `kr migrate` in the last hint.
fn hinted(ran: &Ran) -> &str {
    ran.stdout.rsplit_once("`kr migrate ").unwrap().1.split('`').next().unwrap()
}

fn replace(file: &Path, old: &str, new: &str) {
    fs::write(file, fs::read_to_string(file).unwrap().replace(old, new)).unwrap();
}

fn delete_line(file: &Path, part: &str) {
    let text = fs::read_to_string(file).unwrap();
    replace(file, text.lines().find(|line| line.contains(part)).unwrap(), "");
}

#[test]
fn dry_run_names_the_sample_and_its_blocker() {
    let ran = kr(&["migrate", "dry-run", "--sample", "-o", "json"]);
    assert!(ran.code == 3 && ran.stderr.contains(NOTE), "{}", ran.page());
    assert_eq!(items(&ran)[0]["is_sample"], true);
    assert_eq!(items(&ran)[0]["stopped_by"], "/kafka-acl/Group/finance/billing");
}

#[test]
fn sample_has_the_same_findings_as_its_files_and_its_readme_explains_them() {
    let home = tempdir().unwrap();
    migrate(home.path(), "prepare . --sample", 3);
    let embedded = migrate(home.path(), "check --sample -o json", 3);
    let files = migrate(home.path(), "check --zk-dump sample/zookeeper.json --properties sample -o json", 3);
    assert_eq!(items(&embedded), items(&files));
    assert!(embedded.stderr.contains(NOTE) && !files.stderr.contains(NOTE));
    assert!(!embedded.stderr.contains("skipped") && files.stderr.contains("skipped"));
    let readme = fs::read_to_string(home.path().join("sample/README.txt")).unwrap();
    for finding in items(&embedded).as_array().unwrap() {
        let [check, severity] = ["check", "severity"].map(|field| finding[field].as_str().unwrap());
        assert!(severity == "information" || readme.contains(&format!("{check} ({severity})")), "{finding}");
    }
}

#[test]
fn hints_and_edits_make_the_sample_ready() {
    let directory = tempdir().unwrap();
    let home = directory.path();
    let dry_run = migrate(home, "dry-run --sample", 3);
    let prepared = migrate(home, hinted(&dry_run), 3);
    let zookeeper = home.join("sample-migration/sample/zookeeper.json");
    delete_line(&zookeeper, "/kafka-acl/Group/finance/billing");
    assert!(migrate(home, hinted(&prepared), 3).stdout.contains("NOT READY"));
    replace(&zookeeper, "[1,2]", "[1,2,3]");
    assert!(migrate(home, hinted(&prepared), 0).stdout.starts_with("READY"));

    delete_line(&zookeeper, "/config/topics/payments");
    replace(&zookeeper.with_file_name("broker-3.properties"), "hour=", "hours=");
    // A second `--sample` keeps the edits.
    assert_eq!(items(&migrate(home, "prepare --sample -o json", 0))[0]["is_sample"], true);
    assert!(migrate(home, "check sample-migration --fail-on warning", 0).stderr.contains(NOTE));
    assert!(migrate(home, "dry-run sample-migration", 0).stdout.starts_with("READY"));
}

#[test]
fn sample_is_not_written_to_a_folder_with_other_files() {
    let home = tempdir().unwrap();
    fs::write(home.path().join("plan.sh"), "mine").unwrap();
    assert!(migrate(home.path(), "prepare . --sample", 2).stderr.contains("not empty"));
    assert_eq!(fs::read_to_string(home.path().join("plan.sh")).unwrap(), "mine");
    assert!(!home.path().join("sample").exists());
}

#[test]
fn sample_rejects_real_inputs_and_commands_that_need_running_nodes() {
    let (home, cluster) = (tempdir().unwrap(), FakeCluster::start(1));
    let brokers = format!("-b {}", cluster.bootstrap().join(","));
    migrate(home.path(), "prepare m --sample --metadata-version 3.9", 3);
    for verb in ["dry-run", "check", "prepare", "rehearse --port 0"] {
        for input in ["--zk-dump zk.json", "--logs server.log", brokers.as_str()] {
            for sample in ["--sample", "m"] {
                let ran = migrate(home.path(), &format!("{verb} {sample} {input}"), 2);
                assert!(ran.stderr.contains("cannot be used with the sample"), "{}", ran.page());
            }
        }
    }
    for line in ["check m", "check --list", "rehearse --kafka k", "rehearse --keep k", "plan", "status"] {
        assert!(migrate(home.path(), &format!("{line} --sample"), 2).stderr.contains("--sample"));
    }
    for line in ["status m", "gate controllers m", "verify m", "post m"] {
        assert!(migrate(home.path(), line, 2).stderr.contains("no running nodes"));
    }
    assert!(!home.path().join("sample-migration").exists());
    assert!(cluster.requests().is_empty());
}

#[test]
fn sample_neither_contacts_nor_names_the_selected_cluster() {
    let (home, cluster) = (tempdir().unwrap(), FakeCluster::start(1));
    let added =
        run_with(home.path(), &[], &format!("context add my-own -b {}", cluster.bootstrap().join(",")));
    assert_eq!(added.code, 0, "{}", added.page());
    let requests = cluster.requests().len();
    for line in ["dry-run --sample", "check --sample", "prepare m --sample", "check m"] {
        let ran = run_with(home.path(), &[("KR_CONTEXT", "my-own")], &format!("migrate {line} -o json"));
        assert!(ran.code == 3 && !ran.page().contains("my-own"), "{}", ran.page());
    }
    assert_eq!(kr_on(&cluster, &["migrate", "check", "--sample"]).code, 3);
    assert_eq!(cluster.requests().len(), requests);
}

#[test]
fn error_for_missing_inputs_names_the_sample() {
    let home = tempdir().unwrap();
    for line in ["dry-run", "check", "rehearse", "prepare m"] {
        assert!(migrate(home.path(), line, 2).stderr.contains("--sample"), "{line}");
    }
}
