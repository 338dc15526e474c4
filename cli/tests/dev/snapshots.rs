//! `kr dev snapshot`, and clusters that start from a snapshot.

use std::collections::BTreeMap;
use std::path::PathBuf;

use super::*;

/// Returns the content of all files below a directory.
fn files(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for entry in std::fs::read_dir(dir).expect("the directory can be read") {
        let path = entry.expect("the directory can be read").path();
        if path.is_dir() {
            found.extend(files(&path));
        } else {
            found.insert(path.clone(), std::fs::read(path).expect("the file can be read"));
        }
    }
    found
}

#[test]
fn clusters_from_a_snapshot_have_its_state_and_share_nothing() {
    let user = User::new();
    let original = user.item(&words("dev up -d --port 0 --secure scram --quorum dynamic --topic orders:3:3"));
    user.produce_with(&["orders", "--transactional-id", "loader"], 0..100);
    user.done(&words("consume orders --group billing --commit -n 100"));
    let saved = user.item(&words("dev snapshot save seeded"));
    assert_eq!((&saved["topics"], &saved["nodes"]), (&1.into(), &3.into()));
    let directory = Path::new(saved["directory"].as_str().expect("a path"));
    let before = files(directory);
    user.produce("orders", 100..150);

    let copy = user.item(&words("dev up -d --name copy --snapshot seeded"));
    assert_ne!(copy["cluster_id"], original["cluster_id"]);
    assert_ne!(copy["bootstrap_servers"], original["bootstrap_servers"]);
    user.produce_with(&["orders", "-c", "copy"], 200..210);
    assert_eq!(user.done(&words("consume orders -c copy")).lines().count(), 110);
    assert_eq!(user.done(&words("consume orders -c copy --group billing -n 10")).lines().min(), Some("200"));
    assert!(user.done(&words("txn list -c copy")).contains("loader"));
    user.done(&words("dev add-user billing --name copy"));

    let in_run =
        [&words("dev run --snapshot seeded --")[..], &[env!("CARGO_BIN_EXE_kr"), "consume", "orders"]];
    assert_eq!(user.done(&in_run.concat()).lines().count(), 100);
    assert_eq!(user.consume("orders"), (0..150).collect::<Vec<_>>());
    assert!(files(directory) == before, "the snapshot has changed");
}

#[test]
fn restore_replace_and_delete_need_a_confirmation() {
    let user = User::new();
    let original = user
        .item(&words(&format!("dev up -d --port {} --nodes 1 --topic orders:1:1", super::lasting_port())));
    user.produce("orders", 0..10);
    user.done(&words("topic trim orders --to 4 --yes"));
    user.done(&words("dev snapshot save running"));
    let in_run =
        [&words("dev run --snapshot running --")[..], &[env!("CARGO_BIN_EXE_kr"), "consume", "orders"]];
    assert_eq!(user.done(&in_run.concat()).lines().count(), 6, "deleted records stay deleted");
    user.done(&words("dev snapshot delete running --yes"));
    user.done(&["dev", "down"]);
    user.done(&words("dev snapshot save base"));
    user.done(&["dev", "up", "-d"]);
    user.produce("orders", 10..20);
    for line in ["dev snapshot restore base", "dev snapshot save base", "dev snapshot delete base"] {
        assert_eq!(user.fails(&words(line)).0, 6, "{line}");
    }
    assert!(user.fails(&words("dev up -d --snapshot base")).1.contains("kr dev snapshot restore base"));
    assert!(user.fails(&words("dev snapshot restore none --yes")).1.contains("no snapshot"));
    assert_eq!(user.fails(&words("dev snapshot save ../base")).0, 2);
    assert_eq!(user.consume("orders").len(), 16);

    let restored = user.item(&words("dev snapshot restore base --yes"));
    for same in ["cluster_id", "bootstrap_servers"] {
        assert_eq!(restored[same], original[same], "{same}");
    }
    assert_eq!(user.consume("orders"), (4..10).collect::<Vec<_>>());
    assert_eq!(user.done(&words("dev snapshot list -o name")), "base\n");
    user.done(&words("dev snapshot delete base --yes"));
    assert_eq!(user.done(&words("dev snapshot list -o name")), "");
    assert_eq!(user.consume("orders").len(), 6);
}

#[test]
fn snapshot_of_another_cluster_replaces_only_a_named_one() {
    let user = User::new();
    user.done(&words("dev up -d --port 0 --nodes 1 --name other"));
    user.done(&words("dev snapshot save base --name other"));
    user.done(&words("dev up -d --port 0 --nodes 1 --topic orders:1:1"));
    user.done(&words("context use dev"));
    user.produce("orders", 0..3);

    assert_eq!(user.fails(&words("dev snapshot restore base --yes")).0, 2);
    assert_eq!(user.consume("orders").len(), 3);

    user.done(&words("dev snapshot restore base --yes --name dev"));
}
