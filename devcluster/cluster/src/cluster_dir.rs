//! Directories of clusters: one per name, with a lock that the supervisor of the cluster holds.
//!
//! ```text
//! <root>/clusters/dev/  cluster.json   identity, nodes, ports
//!                       lock           held while the cluster runs
//!                       control.sock   answers `kr dev status` and the like
//!                       logs/          node-1.log, process.log
//!                       security/      certificates, users and client files of a secured cluster
//!                       node-1/        log directory of node 1, in Kafka's format
//! ```

use std::fs::{self, File, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kr_os::file::FileId;
use kr_os::local_socket;
use kr_os::lock::{LockedFile, is_locked};
use kr_os::private_file::create_private_dir;

use crate::deletion;
use crate::error::UpError;
use crate::names::{CONTROL, COPIES, FIXTURE_STATE, LOCK, LOGS, PROCESS_LOG, STAGING};
use crate::ownership::{Inventory, is_needed_by_cluster};
use crate::spec::is_valid_name;
use crate::state_file::{self, State, StateError};
use crate::symlinks::{Symlinks, refuse_broken_link};

/// Maximum number of attempts to create a directory that other processes delete meanwhile.
const CREATE_ATTEMPTS: usize = 100;

/// Directory of a cluster. It need not exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterDir {
    root: PathBuf,
    dir: PathBuf,
}

/// Lock that allows this process to run the cluster. Released when its last clone is dropped or the process dies.
#[derive(Clone, Debug)]
pub struct ClusterLock {
    file: Arc<LockedFile>,
    path: PathBuf,
}

impl ClusterLock {
    /// Returns true if the locked file is still in its directory. If not, the directory was removed or replaced, and
    /// another process can take the lock of the new one.
    pub(crate) fn is_in_place(&self) -> bool {
        match (FileId::from_file(&self.file), FileId::from_path(&self.path)) {
            (Ok(held), Ok(found)) => held == found,
            (_, Err(error)) if error.kind() == io::ErrorKind::NotFound => false,
            // Another error, for example of the disk, does not prove that the file was removed.
            _ => true,
        }
    }
}

impl ClusterDir {
    /// Returns the directory of a cluster below the user's data directory.
    pub fn of(root: &Path, name: &str) -> Self {
        Self { root: root.to_owned(), dir: root.join("clusters").join(name) }
    }

    /// Returns a directory outside the user's data directory, for the files of an exported cluster.
    pub(crate) fn exported(dir: &Path) -> Self {
        Self { root: dir.to_owned(), dir: dir.to_owned() }
    }

    /// Returns all directories that contain a cluster, ordered by name.
    pub fn all(root: &Path) -> Vec<Self> {
        Self::all_directories(root).into_iter().filter(Self::holds_state).collect()
    }

    /// Returns all directories of clusters, including those without a state file, ordered by name.
    pub(crate) fn all_directories(root: &Path) -> Vec<Self> {
        let Ok(entries) = fs::read_dir(root.join("clusters")) else { return Vec::new() };
        let names = entries.flatten().filter_map(|entry| entry.file_name().into_string().ok());
        let mut names: Vec<_> = names.filter(|name| is_valid_name(name)).collect();
        names.sort();
        names.into_iter().map(|name| Self::of(root, &name)).collect()
    }

    /// Returns the name of the cluster.
    pub fn name(&self) -> String {
        self.dir.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default()
    }

    /// Returns the user's data directory.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Returns the directory of the cluster.
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// Returns the directory of the text logs.
    pub fn logs(&self) -> PathBuf {
        self.dir.join(LOGS)
    }

    /// Returns the directory with the progress of the archives that were loaded.
    pub fn copies(&self) -> PathBuf {
        self.dir.join(COPIES)
    }

    /// Returns the directory for the journal of the commands that the tests of a fixture run.
    pub fn fixture_state(&self) -> PathBuf {
        self.dir.join(FIXTURE_STATE)
    }

    /// Returns the path of the control socket. If the path in the cluster's directory is too long for a socket, it is a
    /// short path in `/tmp` derived from it.
    pub fn control_socket(&self) -> PathBuf {
        local_socket::usable_path(self.dir.join(CONTROL))
    }

    /// Deletes the control socket, if there is one.
    pub(crate) fn remove_control_socket(&self) {
        local_socket::remove(&self.control_socket());
    }

    /// Fails if the directory or that of its logs is a link whose target is missing, as on a disk that is not mounted.
    pub fn check_links(&self) -> Result<(), UpError> {
        refuse_broken_link(&self.dir)?;
        refuse_broken_link(&self.logs())
    }

    /// Creates the directory with access for this user only.
    pub fn create(&self) -> Result<(), UpError> {
        self.check_links()?;
        let create = || create_private_dir(&self.logs());
        // Until this process holds the lock, another one may take the directory for a leftover and delete it.
        let is_deleted =
            |made: &io::Result<()>| made.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::NotFound);
        let made =
            (1..CREATE_ATTEMPTS).map(|_| create()).find(|made| !is_deleted(made)).unwrap_or_else(create);
        made.map_err(|source| UpError::disk("create", &self.logs(), source))
    }

    /// Opens [`PROCESS_LOG`] for appending.
    pub fn process_log(&self) -> Result<File, UpError> {
        let path = self.logs().join(PROCESS_LOG);
        let opened = OpenOptions::new().create(true).append(true).open(&path);
        opened.map_err(|source| UpError::disk("write", &path, source))
    }

    /// Takes the lock, and finishes a replacement that was interrupted. Returns `None` if another process holds it.
    ///
    /// # Errors
    /// Fails with `NotFound` if the directory does not exist, or was just deleted by the previous holder of the lock.
    pub fn lock(&self) -> io::Result<Option<ClusterLock>> {
        let path = self.dir.join(LOCK);
        let file = OpenOptions::new().create(true).truncate(false).write(true).open(&path)?;
        let Some(file) = LockedFile::try_lock(file)? else { return Ok(None) };

        let lock = ClusterLock { file: Arc::new(file), path };
        if !lock.is_in_place() {
            return Err(io::ErrorKind::NotFound.into());
        }
        deletion::finish_replacement(self)?;
        Ok(Some(lock))
    }

    /// Returns the directory in which the holder of the lock prepares new content for this one.
    pub(crate) fn staging(&self) -> PathBuf {
        self.dir.join(STAGING)
    }

    /// Returns true if a supervisor holds the lock.
    pub fn is_running(&self) -> bool {
        // No supervisor can start without the file, or on a file system without locks.
        is_locked(&self.dir.join(LOCK)).unwrap_or(false)
    }

    /// Returns the error for a cluster that runs, although its data is to be copied or replaced.
    pub fn in_use_error(&self) -> UpError {
        let name = self.name();
        match self.state() {
            Ok(Some(state)) if state.ephemeral => UpError::EphemeralInUse { name },
            _ => UpError::InUse { name },
        }
    }

    /// Returns true if there is a state file, readable or not.
    pub fn holds_state(&self) -> bool {
        self.dir.join(state_file::FILE_NAME).exists()
    }

    /// Reads the state file of the cluster.
    pub fn state(&self) -> Result<Option<State>, StateError> {
        State::read(&self.dir)
    }

    /// Returns a file that `kr` has not written, relative to the directory, if it prevents a new cluster: it has the name of
    /// one of the cluster's files, or is behind a link, which may lead to the wrong disk. Those in [`ClusterDir::logs`] never do.
    pub fn holds_foreign_files(&self) -> io::Result<Option<String>> {
        let foreign = Inventory::read(&self.dir)?.foreign;
        let names = foreign.iter().filter_map(|path| path.strip_prefix(&self.dir).ok());
        let is_linked = self.dir.is_symlink();
        let is_obstacle =
            |name: &&Path| is_needed_by_cluster(name) || is_linked && name.parent() != Some(Path::new(LOGS));
        Ok(names.filter(is_obstacle).min().map(|name| name.display().to_string()))
    }

    /// Returns a message for the user if the deletion of the cluster has left its directory with the files of others.
    pub fn remains_note(&self) -> Option<String> {
        let example =
            Inventory::read(&self.dir).ok().filter(|_| !self.holds_state())?.foreign.into_iter().min()?;
        Some(format!("kept the files that kr did not write, such as {}", example.display()))
    }

    /// Returns the links among the directory and the cluster's entries in it.
    pub fn symlinks(&self) -> Symlinks {
        let entries = fs::read_dir(&self.dir).into_iter().flatten().flatten().map(|entry| entry.path());
        let paths = entries.chain([self.dir.clone()]);
        let foreign = Inventory::read(&self.dir).unwrap_or_default().foreign;
        Symlinks::among(paths.filter(|path| !foreign.contains(path)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lock_has_one_holder_and_is_visible_to_others() {
        let root = tempfile::tempdir().expect("a directory");
        let cluster_dir = ClusterDir::of(root.path(), "dev");
        assert!(!cluster_dir.is_running());
        cluster_dir.create().expect("created");
        let lock = cluster_dir.lock().expect("lockable").expect("free");
        assert!(cluster_dir.is_running());
        assert!(cluster_dir.lock().expect("lockable").is_none());
        drop(lock);
        assert!(!cluster_dir.is_running());
        assert!(cluster_dir.lock().expect("lockable").is_some());
    }

    #[test]
    #[cfg(unix)]
    fn link_is_refused_while_its_target_is_missing() {
        for part in ["clusters/dev", "clusters/dev/logs"] {
            let root = tempfile::tempdir().expect("a directory");
            let cluster_dir = ClusterDir::of(root.path(), "dev");
            let (link, disk) = (root.path().join(part), root.path().join("disk"));
            fs::create_dir_all(link.parent().expect("a parent")).expect("created");
            std::os::unix::fs::symlink(&disk, link).expect("linked");

            let refused = cluster_dir.create();
            assert!(
                matches!(&refused, Err(UpError::BrokenLink { target, .. }) if *target == disk),
                "{refused:?}"
            );

            fs::create_dir(disk).expect("created");
            cluster_dir.create().expect("created");
        }
    }

    #[test]
    fn lock_of_a_removed_directory_is_invalid() {
        let root = tempfile::tempdir().expect("a directory");
        let cluster_dir = ClusterDir::of(root.path(), "dev");
        cluster_dir.create().expect("created");
        let old = cluster_dir.lock().expect("lockable").expect("free");
        assert!(old.is_in_place());
        fs::remove_dir_all(cluster_dir.dir()).expect("removed");
        assert!(!old.is_in_place());
        assert_eq!(cluster_dir.lock().expect_err("no directory").kind(), io::ErrorKind::NotFound);
        cluster_dir.create().expect("created");
        let _new = cluster_dir.lock().expect("lockable").expect("free");
        assert!(!old.is_in_place());
    }

    #[test]
    fn interrupted_replacement_leaves_the_old_or_the_new_content() {
        let cases: [(&[&str], &str); 3] = [
            (&["cluster.json=old", "node-1/a=old", "import.tmp/node-1/a=new"], "old"),
            (
                &[
                    "cluster.json=old",
                    "node-2/a=old",
                    "complete.tmp/cluster.json=new",
                    "complete.tmp/node-1/a=new",
                ],
                "new",
            ),
            (&["cluster.json=new", "moving.tmp/node-1/a=new"], "new"),
        ];
        for (files, expected) in cases {
            let root = tempfile::tempdir().expect("a directory");
            let cluster_dir = ClusterDir::of(root.path(), "dev");
            cluster_dir.create().expect("created");
            for (name, content) in files.iter().filter_map(|file| file.split_once('=')) {
                let path = cluster_dir.dir().join(name);
                fs::create_dir_all(path.parent().expect("a parent")).expect("created");
                fs::write(path, content).expect("written");
            }
            cluster_dir.lock().expect("lockable").expect("free");
            assert!(!cluster_dir.staging().exists());
            let read = |name| fs::read_to_string(cluster_dir.dir().join(name)).ok();
            let found = ["cluster.json", "node-1/a", "node-2/a"].map(read);
            assert_eq!(found.each_ref().map(Option::as_deref), [Some(expected), Some(expected), None]);
        }
    }

    #[test]
    fn socket_path_is_short_enough_for_any_directory() {
        let shallow = ClusterDir::of(Path::new("/data/kr"), "dev");
        assert_eq!(shallow.control_socket(), Path::new("/data/kr/clusters/dev/control.sock"));
        let deep = ClusterDir::of(&Path::new("/data").join("x".repeat(200)), "dev");
        let other = ClusterDir::of(&Path::new("/data").join("x".repeat(200)), "other");
        assert!(deep.control_socket().as_os_str().len() < 104, "macOS allows no longer path");
        assert_ne!(deep.control_socket(), other.control_socket());
    }

    #[test]
    fn foreign_files_are_found() {
        let root = tempfile::tempdir().expect("a directory");
        let cluster_dir = ClusterDir::of(root.path(), "dev");
        cluster_dir.create().expect("created");
        let _lock = cluster_dir.lock().expect("lockable").expect("free");
        assert_eq!(cluster_dir.holds_foreign_files().expect("readable"), None);
        fs::create_dir(cluster_dir.dir().join("node-1")).expect("created");
        fs::write(cluster_dir.logs().join("node-1.log"), "").expect("written");
        assert_eq!(cluster_dir.holds_foreign_files().expect("readable"), Some("node-1".to_owned()));
    }

    #[test]
    fn directory_is_created_while_another_process_deletes_it() {
        let root = tempfile::tempdir().unwrap();
        let cluster_dir = ClusterDir::of(root.path(), "run-1");
        for _ in 0..300 {
            std::thread::scope(|scope| {
                let creator = scope.spawn(|| cluster_dir.create());
                // Each of the other processes deletes it once.
                let mut others = 3;
                while others > 0 && !creator.is_finished() {
                    others -= usize::from(fs::remove_dir(cluster_dir.dir()).is_ok());
                }
                creator.join().unwrap().unwrap();
            });
            fs::remove_dir_all(cluster_dir.dir()).unwrap();
        }
    }
}
