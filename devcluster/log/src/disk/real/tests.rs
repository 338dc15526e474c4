//! Tests of the real disk: limit for open files, atomic replacement, and directory lock.

use super::*;

fn open_count(disk: &RealDisk) -> usize {
    let ring = locked(&disk.open.ring);
    ring.iter().filter_map(Weak::upgrade).filter(|file| locked(&file.handle).is_some()).count()
}

#[test]
fn files_beyond_the_limit_are_closed_and_reopened_on_use() {
    let dir = tempfile::tempdir().unwrap();
    let disk = RealDisk::new(4);
    let files: Vec<_> =
        (0..20).map(|n| disk.open(&dir.path().join(format!("f{n}")), true).unwrap()).collect();
    assert!(open_count(&disk) <= 4);
    for round in 0..3u64 {
        for (n, file) in files.iter().enumerate() {
            file.write_at(&[n as u8], round).unwrap();
        }
    }
    assert!(open_count(&disk) <= 4);
    for (n, file) in files.iter().enumerate() {
        let mut buffer = [0; 8];
        assert_eq!(file.read_at(&mut buffer, 0).unwrap(), 3);
        assert_eq!(buffer[..3], [n as u8; 3]);
    }
}

#[test]
fn replacing_a_file_leaves_no_temporary_file() {
    let dir = tempfile::tempdir().unwrap();
    let disk = RealDisk::default();
    let path = dir.path().join("f");
    disk.replace(&path, b"a longer first content").unwrap();
    disk.replace(&path, b"second").unwrap();
    assert_eq!(disk.read(&path).unwrap(), b"second");
    let listed = disk.list(dir.path()).unwrap();
    assert_eq!(listed, [DirEntry { name: "f".to_owned(), is_dir: false, len: 6 }]);
}

#[test]
fn sync_of_a_removed_file_succeeds() {
    let dir = tempfile::tempdir().unwrap();
    let disk = RealDisk::new(1);
    let file = disk.open(&dir.path().join("f"), true).unwrap();
    disk.open(&dir.path().join("g"), true).unwrap();
    disk.open(&dir.path().join("h"), true).unwrap();
    disk.remove_file(&dir.path().join("f")).unwrap();
    assert!(file.sync().is_ok());
}

#[test]
fn free_space_is_within_the_total() {
    let space = RealDisk::default().free_space(&std::env::temp_dir()).unwrap();
    assert!(space.usable <= space.total && space.total > 0);
}

#[test]
fn locking_a_directory_creates_the_lock_file() {
    let dir = tempfile::tempdir().unwrap();
    let lock = RealDisk::default().lock_dir(dir.path()).unwrap();
    assert!(dir.path().join(".lock").exists());
    drop(lock);
}

#[test]
fn file_system_of_a_directory_is_synced() {
    let dir = tempfile::tempdir().unwrap();
    assert!(RealDisk::default().sync_all(dir.path()).is_ok());
    assert!(RealDisk::default().sync_all(&dir.path().join("missing")).is_err());
}

#[test]
fn refusal_closes_only_the_displaced_files() {
    let root = tempfile::tempdir().unwrap();
    let disk = RealDisk::default();
    let dirs = ["t-1", "t-10"].map(|name| root.path().join(name));
    let files = dirs
        .each_ref()
        .map(|dir| disk.create_dir(dir).and_then(|()| disk.open(&dir.join("0.log"), true)).unwrap());

    let as_windows =
        || if open_count(&disk) == 2 { Err(io::ErrorKind::PermissionDenied.into()) } else { Ok(()) };
    disk.open.insist(&dirs[0], &[&dirs[0]], as_windows).unwrap();
    assert_eq!(open_count(&disk), 1);
    files[0].write_at(b"reopened", 0).unwrap();
}

#[test]
fn partition_with_the_name_of_a_device_and_an_open_file_can_be_deleted() {
    let root = tempfile::tempdir().unwrap();
    let disk = RealDisk::default();
    let [dir, deleted] = ["aux.events-0", "aux.events-0.1-delete"].map(|name| root.path().join(name));
    disk.create_dir(&dir).unwrap();
    let segment = disk.open(&dir.join("0.log"), true).unwrap();
    segment.write_at(b"records", 0).unwrap();
    disk.sync_all(root.path()).unwrap();
    assert_eq!(disk.list(&dir).unwrap()[0].len, 7);

    disk.rename(&dir, &deleted).unwrap();
    drop(segment);
    disk.remove_dir_all(&deleted).unwrap();
    assert_eq!(disk.list(root.path()).unwrap(), []);
}
