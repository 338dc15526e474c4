//! Tests that `kr dev` deletes all files of a cluster, and none that only have the names of its directories.

use std::collections::BTreeSet;
use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use super::messages;
use crate::{User, words};

const FOREIGN: [&str; 8] = [
    "notes.tmp",
    "java.properties",
    "logs/app.log",
    "logs/node-9.log",
    "security/policy.md",
    "copies/2026/orders.jsonl",
    "formatted/report.txt",
    "node-9/index.js",
];

fn add_files(dir: &Path, names: &[&str]) {
    for file in names.iter().map(|name| dir.join(name)) {
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, "mine").unwrap();
    }
}

pub(super) fn files(dir: &Path) -> BTreeSet<PathBuf> {
    let paths = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files(&path) } else { [path].into() }).collect()
}

/// Starts a cluster with one node and stops it. Returns its directory.
fn stopped(user: &User, options: &str) -> PathBuf {
    user.done(&words(&format!("dev up -d -n 1 --port 0 --topic orders:1{options}")));
    let dir = user.item(&words("dev status"))["data_dir"].as_str().unwrap().into();
    user.done(&words("dev down"));
    dir
}

#[test]
fn replacement_and_deletion_leave_exactly_the_files_of_others() {
    for (options, is_linked) in [("", true), (" --secure oauth", true), (" --secure mtls", false)] {
        let user = User::new();
        let mut dir = stopped(&user, options);
        user.done(&words("dev snapshot save base"));
        if is_linked {
            let disk = user.home.path().join("disk");
            fs::rename(&dir, &disk).and_then(|()| symlink(&disk, &dir)).unwrap();
            dir = disk;
        }
        add_files(&dir, &FOREIGN);

        user.done(&words("dev snapshot restore base --name dev --yes"));
        user.done(&words("dev down"));
        user.done(&words(&format!("dev up -d -n 1 --port 0 --fresh{options}")));
        let note = messages(&user, "dev down --delete --yes");

        assert_eq!(files(&dir), FOREIGN.iter().map(|name| dir.join(name)).collect(), "{options}");
        assert!(note.contains(if is_linked { "where files remain" } else { "kept your files" }), "{note}");
    }
}

#[test]
fn failed_first_start_deletes_no_file_of_others() {
    let user = User::new();
    let dir = stopped(&user, "").with_file_name("new");
    let holder = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = holder.local_addr().unwrap().port();

    for name in FOREIGN.into_iter().chain(["security/ca.pem", "security/users/list", "logs/requests.log"]) {
        add_files(&dir, &[name]);
        user.fails(&words(&format!("dev up -d -n 1 --name new --port {port}")));

        assert_eq!(files(&dir), [dir.join(name)].into());
        fs::remove_dir_all(&dir).unwrap();
    }
}

#[test]
fn files_of_a_killed_start_and_of_a_file_manager_block_nothing() {
    let user = User::new();
    let dir = stopped(&user, " --secure oauth");
    fs::remove_file(dir.join("cluster.json")).unwrap();
    ["node-1", "formatted"].iter().for_each(|name| fs::remove_dir_all(dir.join(name)).unwrap());
    add_files(&dir, &[".DS_Store", "security/.DS_Store", "cluster.json.0123abcd.tmp"]);

    user.done(&words("dev up -d -n 1 --port 0"));
    user.done(&words("dev down --delete --yes"));

    assert!(!dir.exists());
}

#[test]
fn start_after_a_killed_one_has_certificates_that_its_clients_trust() {
    let user = User::new();
    let dir = stopped(&user, " --secure mtls");
    fs::remove_file(dir.join("cluster.json")).unwrap();
    ["node-1", "formatted"].iter().for_each(|name| fs::remove_dir_all(dir.join(name)).unwrap());

    user.done(&words("dev up -d -n 1 --port 0 --secure mtls"));
    user.done(&words("topic list"));
}

#[test]
fn cluster_and_snapshot_without_a_manifest_are_deleted_by_the_names_in_their_state() {
    let user = User::new();
    let dir = stopped(&user, " --secure oauth --log-dirs 2");
    user.done(&words("dev snapshot save base"));
    let snapshot = dir.parent().unwrap().with_file_name("snapshots").join("base");
    for dir in [&dir, &snapshot] {
        fs::remove_file(dir.join("kr-files.jsonl")).unwrap();
    }
    add_files(&dir, &FOREIGN);
    add_files(&dir, &["security/delegation.key", "copies/seed.kra/seed-0123456789abcdef.jsonl"]);
    // This is the log of a removed node.
    fs::copy(dir.join("logs/node-1.log"), dir.join("logs/node-8.log")).unwrap();

    user.done(&words("dev snapshot delete base --yes"));
    user.done(&words("dev down --delete --yes"));

    let kept = FOREIGN.into_iter().chain(["security/delegation.key"]);
    assert_eq!(files(&dir), kept.map(|name| dir.join(name)).collect());
    assert!(!snapshot.exists());
}

#[test]
fn log_directory_that_is_missing_when_the_manifest_is_derived_can_be_put_back() {
    let user = User::new();
    let dir = stopped(&user, "");
    let away = user.home.path().join("away");
    fs::remove_file(dir.join("kr-files.jsonl")).unwrap();
    fs::rename(dir.join("node-1"), &away).unwrap();
    user.fails(&words("dev up -d --port 0"));

    fs::rename(away, dir.join("node-1")).unwrap();

    user.done(&words("dev up -d --port 0"));
}

#[test]
fn damaged_state_without_a_manifest_is_deleted_only_beside_a_formatted_log_directory() {
    let user = User::new();
    let dir = stopped(&user, "");
    fs::remove_file(dir.join("kr-files.jsonl")).unwrap();
    add_files(&dir, &["cluster.json", "node-18/bin/node"]);

    user.done(&words("dev down --delete --yes"));
    assert_eq!(files(&dir), [dir.join("node-18/bin/node")].into());

    add_files(&dir, &["cluster.json"]);
    assert!(user.fails(&words("dev down --delete --yes")).1.contains("cluster.json is in the way"));
    assert_eq!(files(&dir).len(), 2);
}

#[test]
fn files_beside_those_of_the_users_stay_and_block_nothing() {
    const NAMES: [&str; 3] = ["notes.md", "security/ca.pem.bak", "security/users/alice/app.properties"];
    let user = User::new();
    let dir = stopped(&user, " --secure scram");
    add_files(&dir, &NAMES);
    user.done(&words("dev snapshot save base"));
    fs::write(dir.join(NAMES[2]), "edited").unwrap();

    user.done(&words("dev snapshot restore base --name dev --yes"));
    user.done(&words("topic list"));
    let added = dir.parent().unwrap().with_file_name("snapshots").join("base/security/README.md");
    fs::write(&added, "mine").unwrap();
    assert!(user.fails(&words("dev snapshot delete base --yes")).1.contains("README.md"));
    fs::remove_file(added).unwrap();
    user.done(&words("dev snapshot delete base --yes"));
    user.done(&words("dev down --delete --yes"));

    assert_eq!(files(&dir), NAMES.iter().map(|name| dir.join(name)).collect());
    assert_eq!(fs::read_to_string(dir.join(NAMES[2])).unwrap(), "edited");
    user.done(&words("dev up -d -n 1 --port 0 --secure scram"));
    user.done(&words("topic list"));
}

#[test]
fn directory_among_the_users_is_no_user() {
    const BACKUP: [&str; 4] = [
        "security/users/old/java.properties",
        "security/users/old/password",
        "security/users/old/librdkafka.properties",
        "security/users/old/kcat.conf",
    ];
    for (has_manifest, names) in [(true, &BACKUP[..]), (false, &BACKUP[..2])] {
        let user = User::new();
        let dir = stopped(&user, " --secure scram");
        if !has_manifest {
            fs::remove_file(dir.join("kr-files.jsonl")).unwrap();
        }
        add_files(&dir, names);

        for line in
            ["up -d --port 0", "snapshot save a", "snapshot restore a --name dev -y", "down --delete -y"]
        {
            user.done(&words(&format!("dev {line}")));
        }

        assert_eq!(files(&dir), names.iter().map(|name| dir.join(name)).collect());
        assert_eq!(fs::read_to_string(dir.join(BACKUP[0])).unwrap(), "mine");
    }
}

#[test]
fn manifest_follows_the_changes_of_a_release_that_does_not_know_it() {
    let user = User::new();
    let dir = stopped(&user, " --secure tls");
    let manifest = fs::read(dir.join("kr-files.jsonl")).unwrap();
    for line in ["dev up -d --port 0", "dev node add", "dev down"] {
        user.done(&words(line));
    }

    // The release has added a node.
    fs::write(dir.join("kr-files.jsonl"), &manifest).unwrap();
    user.done(&words("dev up -d --port 0"));
    user.done(&words("dev down --delete --yes"));
    assert!(!dir.exists());

    // It has deleted the cluster.
    add_files(&dir, &["security/ca.key"]);
    fs::write(dir.join("kr-files.jsonl"), &manifest).unwrap();
    user.done(&words("dev up -d -n 1 --port 0"));
    assert_eq!(fs::read_to_string(dir.join("security/ca.key")).unwrap(), "mine");

    // It has created another cluster.
    fs::write(dir.join("kr-files.jsonl"), &manifest).unwrap();
    user.done(&words("dev down --delete --yes"));
    assert_eq!(files(&dir), [dir.join("security/ca.key")].into());
}

#[test]
fn killed_fresh_start_has_either_kept_or_deleted_the_cluster() {
    for has_state in [true, false] {
        let user = User::new();
        let dir = stopped(&user, "");
        let manifest = fs::read_to_string(dir.join("kr-files.jsonl")).unwrap();
        fs::write(dir.join("kr-files.jsonl"), manifest + "{\"deleting\":\"cluster.json\"}\n").unwrap();
        if !has_state {
            fs::remove_file(dir.join("cluster.json")).unwrap();
        }

        user.done(&words("dev up -d -n 1 --port 0"));

        assert_eq!(user.kr(&words("topic describe orders")).status.success(), has_state);
    }
}
