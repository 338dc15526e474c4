//! Snapshots of a cluster that was imported and never started: interruptions, damage and leftovers.

use super::*;
use crate::Snapshots;

/// Returns a stopped cluster with a snapshot named `base`.
async fn saved() -> (Original, Snapshots) {
    let original = Original::with_dynamic_quorum();
    let dirs = original.write_all();
    fs::write(dirs[0].join("orders-0").join(SEGMENT), [2; 40]).unwrap();
    let properties = [("log.retention.check.interval.ms".to_owned(), "1000".to_owned())].into();
    original.import(&dirs, Spec { properties, ..spec() }, false).await.unwrap();
    let snapshots = Snapshots::of(&original.root());
    save(&original, &Transfer::default(), false).unwrap();
    (original, snapshots)
}

fn save(original: &Original, transfer: &Transfer, replaces: bool) -> Result<(), InterchangeError> {
    let snapshots = Snapshots::of(&original.root());
    let earlier = if replaces { Some(snapshots.named("base")?) } else { None };
    snapshots.draft()?.copy(&original.copy(), transfer)?.commit("base", earlier)
}

async fn restore(original: &Original, spec: Spec, transfer: &Transfer) -> Result<(), InterchangeError> {
    let snapshot = Snapshots::of(&original.root()).open("base")?;
    let adoption = snapshot.begin_restore(&original.root(), &spec).await?;
    snapshot.restore(&adoption, transfer)?;
    adoption.finish()?;
    Ok(())
}

fn interrupted() -> Transfer {
    let transfer = Transfer::default();
    transfer.interrupt();
    transfer
}

#[tokio::test]
async fn new_cluster_has_another_id_and_none_of_the_original_ports() {
    let (original, _) = saved().await;
    let more_nodes = Spec { nodes: Some(4), ..Spec::named("second") };
    restore(&original, more_nodes, &Transfer::default()).await.unwrap();
    let dir = ClusterDir::of(&original.root(), "second");
    let (first, second) = (original.state(), dir.state().unwrap().unwrap());
    assert_ne!(second.cluster_id, first.cluster_id);
    assert!(second.ports().all(|port| first.ports().all(|other| other != port)));
    assert_eq!(second.nodes.len(), 5);
    assert!(second.is_imported && second.properties.is_empty(), "retention is paused");
    for node in &second.nodes {
        let meta =
            MetaProperties::read(&RealDisk::default(), &dir.dir().join(node.dir_name())).unwrap().unwrap();
        assert_eq!(meta.cluster_id.as_ref(), Some(&second.cluster_id));
    }
    let port = first.node(20).unwrap().controller_port.to_be_bytes();
    let address = [b"127.0.0.1", &port[..]].concat();
    assert!(
        !files(dir.dir()).values().any(|bytes| bytes.windows(address.len()).any(|found| found == address))
    );
}

#[tokio::test]
async fn interrupted_save_and_restore_change_nothing() {
    let (original, _) = saved().await;
    let before = files(&original.root());
    assert!(matches!(save(&original, &interrupted(), true), Err(InterchangeError::Interrupted)));
    assert!(save(&original, &Transfer::default(), false).is_err(), "the name is taken");
    for spec in
        [Spec { fresh: Some(kr_devcluster::Naming::Explicit), ..Spec::named("copy") }, Spec::named("second")]
    {
        assert!(matches!(restore(&original, spec, &interrupted()).await, Err(InterchangeError::Interrupted)));
    }
    assert!(files(&original.root()) == before);
}

#[tokio::test]
async fn snapshot_with_a_missing_file_is_refused() {
    let (original, snapshots) = saved().await;
    fs::remove_file(snapshots.path("base").unwrap().join("node-5/orders-0").join(SEGMENT)).unwrap();
    let error = restore(&original, Spec::named("second"), &Transfer::default()).await.unwrap_err();
    assert!(error.to_string().starts_with("cannot use snapshot \"base\": its files have"), "{error}");
    snapshots.delete(snapshots.named("base").unwrap()).unwrap();
    assert_eq!(snapshots.names().unwrap(), [""; 0]);
}

#[tokio::test]
async fn snapshot_that_was_saved_again_after_it_was_named_is_kept() {
    let (original, snapshots) = saved().await;
    let named = snapshots.named("base").unwrap();
    fs::write(original.copy().dir().join("node-5/orders-0").join(SEGMENT), [2; 80]).unwrap();
    save(&original, &Transfer::default(), true).unwrap();

    assert!(snapshots.delete(named).unwrap_err().to_string().contains("another process has just saved"));
    assert_eq!(snapshots.names().unwrap(), ["base"]);
}

#[tokio::test]
async fn files_of_file_managers_are_no_damage_and_hide_none() {
    let (original, snapshots) = saved().await;
    let dir = snapshots.path("base").unwrap();
    for folder in ["", "node-5", "node-5/orders-0", "node-20/__cluster_metadata-0"] {
        for name in [".DS_Store", "Thumbs.db", &format!("._{SEGMENT}")] {
            fs::write(dir.join(folder).join(name), [1; 100]).unwrap();
        }
    }
    restore(&original, Spec::named("second"), &Transfer::default()).await.unwrap();

    fs::remove_file(dir.join("node-5/orders-0").join(SEGMENT)).unwrap();
    assert!(snapshots.open("base").unwrap().verify().is_err());
}

#[tokio::test]
async fn older_snapshot_whose_size_includes_a_foreign_file_is_accepted() {
    let (_original, snapshots) = saved().await;
    let mut snapshot = snapshots.open("base").unwrap();
    fs::write(snapshot.dir.join("node-5/orders-0/.DS_Store"), [1; 100]).unwrap();
    snapshot.info.size_bytes += 100;

    snapshot.verify().unwrap();
}

#[tokio::test]
async fn only_unfinished_cleaner_output_may_vanish_during_a_save() {
    let (original, _) = saved().await;
    let partition = original.copy().dir().join("node-5/orders-0");

    for (suffix, may_vanish) in
        [("index.cleaned.tmp", true), ("log.cleaned", true), ("log.swap", false), ("log", false)]
    {
        // Like a file that was just renamed, a broken link is listed but cannot be read.
        let path = partition.join(format!("00000000000000000007.{suffix}"));
        std::os::unix::fs::symlink("gone", &path).unwrap();
        assert_eq!(save(&original, &Transfer::default(), true).is_ok(), may_vanish, "{suffix}");
        fs::remove_file(path).unwrap();
    }
}

#[tokio::test]
async fn killed_replacement_leaves_the_old_snapshot_and_the_next_save_cleans_up() {
    let (original, snapshots) = saved().await;
    let dir = original.root().join("snapshots");
    fs::rename(dir.join("base"), dir.join(".base.old")).unwrap();
    fs::create_dir(dir.join(".0123456789abcdef.tmp")).unwrap();
    assert_eq!(snapshots.names().unwrap(), ["base"]);
    restore(&original, Spec::named("second"), &Transfer::default()).await.unwrap();
    let other = snapshots.draft().unwrap();
    save(&original, &Transfer::default(), true).unwrap();
    assert_eq!(fs::read_dir(&dir).unwrap().count(), 2, "the draft of another process stays");
    drop(other);
    assert_eq!(fs::read_dir(&dir).unwrap().count(), 1);
}

#[tokio::test]
async fn files_of_others_among_the_snapshots_are_neither_deleted_nor_replaced() {
    let (original, snapshots) = saved().await;
    let dir = original.root().join("snapshots");
    let foreign = ["ui/snapshot.json", ".notes.tmp/a", "base/notes.md"].map(|name| dir.join(name));
    for file in &foreign {
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, "{}").unwrap();
    }

    assert_eq!(snapshots.names().unwrap(), ["base"]);
    assert!(snapshots.named("ui").is_err());
    let draft = snapshots.draft().unwrap().copy(&original.copy(), &Transfer::default()).unwrap();
    assert!(draft.commit("ui", None).unwrap_err().to_string().ends_with("is not a snapshot"));
    assert!(snapshots.delete(snapshots.named("base").unwrap()).unwrap_err().to_string().contains("notes.md"));
    assert!(save(&original, &Transfer::default(), true).is_err());
    assert!(foreign.iter().all(|file| file.exists()));

    fs::remove_file(&foreign[2]).unwrap();
    fs::remove_file(dir.join("base/cluster.json")).unwrap();
    snapshots.delete(snapshots.named("base").unwrap()).unwrap();
}
