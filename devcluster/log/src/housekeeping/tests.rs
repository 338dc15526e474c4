//! Chores in a temporary directory.

use std::path::PathBuf;

use super::*;
use crate::disk::RealDisk;

/// Log directory with the partitions `a-0` and `b-0`.
struct Site {
    root: tempfile::TempDir,
    real: Arc<dyn Disk>,
    disk: Housekeeping,
}

impl Site {
    fn new() -> Self {
        let real: Arc<dyn Disk> = Arc::new(RealDisk::default());
        let site = Self { root: tempfile::tempdir().unwrap(), disk: Housekeeping::new(real.clone()), real };
        for dir in ["a-0", "b-0"] {
            site.real.create_dir(&site.path(dir)).unwrap();
        }
        site
    }

    fn path(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    fn write(&self, name: &str, content: &str) {
        self.disk.defer(Chore::replace(self.path(name), content.as_bytes())).unwrap();
    }

    fn stored(&self, name: &str) -> Option<String> {
        self.real.read(&self.path(name)).ok().map(|bytes| String::from_utf8(bytes).unwrap())
    }
}

#[test]
fn pending_file_is_read_from_memory_and_later_from_the_disk() {
    let site = Site::new();
    site.write("a-0/index", "entries");
    let file = site.disk.open(&site.path("a-0/index"), false).unwrap();
    let read = || {
        let mut buffer = [0; 9];
        let len = file.read_at(&mut buffer, 2).unwrap();
        buffer[..len].to_vec()
    };

    assert_eq!((read(), file.len().unwrap()), (b"tries".to_vec(), 7));
    assert_eq!(site.stored("a-0/index"), None);
    site.disk.finish();
    assert_eq!((read(), site.stored("a-0/index").as_deref()), (b"tries".to_vec(), Some("entries")));
}

#[test]
fn only_the_latest_version_of_a_file_waits() {
    let site = Site::new();
    for version in ["1", "2", "3"] {
        site.write("checkpoint", version);
    }
    assert_eq!(site.disk.queue().len(), 1);

    site.disk.next_round().unwrap().sync().unwrap();
    assert_eq!(site.stored("checkpoint").as_deref(), Some("3"));
    assert!(site.disk.next_round().is_none());
}

#[test]
fn version_that_is_renamed_is_not_superseded() {
    let site = Site::new();
    site.write("a-0/index", "old");
    site.disk.defer(Chore::Rename { from: site.path("a-0/index"), to: site.path("a-0/deleted") }).unwrap();
    assert!(!site.disk.exists(&site.path("a-0/index")) && site.disk.exists(&site.path("a-0/deleted")));

    site.write("a-0/index", "new");
    site.disk.finish();
    assert_eq!([site.stored("a-0/deleted").unwrap(), site.stored("a-0/index").unwrap()], ["old", "new"]);
}

#[test]
fn file_that_replaces_another_is_read_at_every_stage_without_waiting() {
    let site = Site::new();
    site.real.put(&site.path("a-0/log"), b"old", false).unwrap();
    site.real.put(&site.path("a-0/cleaned"), b"new", false).unwrap();
    for [from, to] in [["a-0/cleaned", "a-0/swap"], ["a-0/log", "a-0/deleted"], ["a-0/swap", "a-0/log"]] {
        site.disk.defer(Chore::Rename { from: site.path(from), to: site.path(to) }).unwrap();
    }

    for pending in (0..=3).rev() {
        assert_eq!(site.disk.read(&site.path("a-0/log")).unwrap(), b"new");
        assert_eq!(site.disk.queue().len(), pending);
        let next = site.disk.queue().oldest(1);
        site.disk.perform(&next);
    }
}

#[test]
fn operation_waits_only_for_the_earlier_chores_of_its_directory() {
    let site = Site::new();
    let names = ["checkpoint", "b-0/index", "a-0/snapshot", "a-0/index", "a-0/later"];
    for name in names {
        site.write(name, "x");
    }
    site.disk.open(&site.path("a-0/log"), true).unwrap();
    assert_eq!(site.disk.queue().len(), names.len());

    site.disk.open(&site.path("a-0/index"), false).unwrap().sync().unwrap();
    assert_eq!(names.map(|name| site.stored(name).is_some()), [false, false, true, true, false]);
}

#[test]
fn new_directory_is_empty_while_its_namesake_waits_for_its_deletion() {
    let site = Site::new();
    site.write("a-0/index", "old");
    site.disk.defer(Chore::RenameDir { from: site.path("a-0"), to: site.path("a-0-delete") }).unwrap();

    site.disk.create_dir(&site.path("a-0")).unwrap();
    site.disk.finish();
    assert_eq!((site.stored("a-0/index"), site.stored("a-0-delete/index").as_deref()), (None, Some("old")));
}

#[test]
fn round_of_a_crashed_node_does_nothing() {
    let site = Site::new();
    site.write("checkpoint", "1");
    let round = site.disk.next_round().unwrap();

    site.disk.discard();
    round.sync().unwrap();
    assert_eq!(site.stored("checkpoint"), None);
}

#[test]
fn failure_is_reported_once_and_stops_only_its_own_directory() {
    let site = Site::new();
    site.disk.defer(Chore::Rename { from: site.path("a-0/missing"), to: site.path("a-0/new") }).unwrap();
    site.write("a-0/later", "x");
    site.write("b-0/later", "x");
    site.disk.finish();

    let failures = site.disk.take_failures();
    assert_eq!(failures.iter().map(LogError::path).collect::<Vec<_>>(), [site.path("a-0/missing")]);
    assert!(site.disk.take_failures().is_empty());
    assert_eq!((site.stored("a-0/later"), site.stored("b-0/later").as_deref()), (None, Some("x")));
    assert!(site.disk.sync_dir(&site.path("a-0")).is_err() && site.disk.sync_dir(&site.path("b-0")).is_ok());
}
