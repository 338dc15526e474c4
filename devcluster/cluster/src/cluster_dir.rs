//! Directories of clusters: one per name, with a lock that the supervisor of the cluster holds.
//!
//! ```text
//! <root>/clusters/dev/  cluster.json   identity, nodes, ports
//!                       kr-files.jsonl files that `kr` has created here
//!                       kr-loads.jsonl begin and end of each load of test data
//!                       lock           held while the cluster runs
//!                       control.sock   answers `kr dev status` and the like
//!                       logs/          node-1.log, process.log
//!                       security/      certificates, users and client files of a secured cluster
//!                       node-1/        log directory of node 1, in Kafka's format
//! ```

use std::fs::{self, File, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use kr_os::file::FileId;
use kr_os::local_socket;
use kr_os::lock::{LockedFile, UpdateLock, is_locked};
use kr_os::path::canonical;
use kr_os::private_file::create_private_dir;

use crate::deletion;
use crate::error::UpError;
use crate::names::{
    self, CONTROL, COPIES, FIXTURE_STATE, LOCK, LOGS, PROCESS_LOG, SECURITY, STAGING, USERS, entries,
};
use crate::ownership::{Inventory, Manifest};
use crate::spec::is_valid_name;
use crate::state_file::{self, State, StateError, is_log_dir_name};
use crate::symlinks::{Symlinks, refuse_broken_link};

/// Maximum number of attempts to create a directory that other processes delete meanwhile.
const CREATE_ATTEMPTS: usize = 100;

/// Directory of a cluster. It need not exist.
#[derive(Clone, Debug)]
pub struct ClusterDir {
    root: PathBuf,
    dir: PathBuf,
    /// Manifest as far as it was read. Clones share it.
    manifest: Arc<Mutex<Option<Manifest>>>,
}

impl PartialEq for ClusterDir {
    fn eq(&self, other: &Self) -> bool {
        self.root == other.root && self.dir == other.dir
    }
}

impl Eq for ClusterDir {}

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
        Self { root: root.to_owned(), dir: root.join("clusters").join(name), manifest: Arc::default() }
    }

    /// Returns a directory outside the user's data directory, for the files of an exported cluster.
    pub(crate) fn exported(dir: &Path) -> Self {
        Self { root: dir.to_owned(), dir: dir.to_owned(), manifest: Arc::default() }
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

    /// Returns the directory with the progress of an archive.
    pub fn progress_dir(&self, archive: &Path) -> PathBuf {
        self.dir.join(progress_name(archive))
    }

    /// Claims [`ClusterDir::progress_dir`] with all that is written to it until [`ClusterDir::end_progress`].
    ///
    /// # Errors
    /// Fails if it has a file of others.
    pub fn begin_progress(&self, archive: &Path) -> Result<(), UpError> {
        self.with_manifest(|manifest| manifest.claim_content(&progress_name(archive)))?;
        let dir = self.progress_dir(archive);
        create_private_dir(&dir).map_err(|source| UpError::disk("create", &dir, source))
    }

    /// Records the files in [`ClusterDir::progress_dir`]. Later ones belong to others.
    ///
    /// # Errors
    /// Fails if the manifest cannot be written.
    pub fn end_progress(&self, archive: &Path) -> Result<(), UpError> {
        // Without files, it would have no entry.
        if fs::read_dir(self.progress_dir(archive)).is_ok_and(|mut files| files.next().is_none()) {
            return Ok(());
        }
        self.with_manifest(|manifest| manifest.itemize(&progress_name(archive)))
    }

    /// Claims and returns the directory for the journal of the commands that the tests of a fixture run.
    ///
    /// # Errors
    /// Fails if others have a file with its name.
    pub fn fixture_state(&self) -> Result<PathBuf, UpError> {
        self.claim(&[FIXTURE_STATE]).map(|()| self.dir.join(FIXTURE_STATE))
    }

    /// Records paths, relative to the directory, before they are written. Fails if others have a file there.
    pub(crate) fn claim(&self, paths: &[impl AsRef<Path>]) -> Result<(), UpError> {
        if self.is_exported() { Ok(()) } else { self.with_manifest(|manifest| manifest.claim(paths)) }
    }

    /// Fails if others have a file with a name that a cluster with this state needs.
    pub(crate) fn check_names(&self, state: &State) -> Result<(), UpError> {
        self.with_manifest(|manifest| {
            manifest.check(&names::needed_by_start(state, &self.own_users(manifest)))
        })
    }

    /// Returns the users that `kr` has created. Another directory among them may be a backup.
    pub(crate) fn own_users(&self, manifest: &Manifest) -> Vec<String> {
        if self.is_exported() {
            return names::users(&self.dir);
        }
        let mut users = Vec::from_iter(entries(&self.dir.join(SECURITY).join(USERS)));
        users.retain(|name| manifest.owns_part_of(&names::of_user(name)));
        users
    }

    /// Returns true for an export, which `kr` does not delete, and for a staging directory, which is claimed as a whole.
    fn is_exported(&self) -> bool {
        self.root == self.dir
    }

    /// Reads the new lines of the manifest, and applies a function to it.
    pub(crate) fn with_manifest<T>(
        &self,
        action: impl FnOnce(&mut Manifest) -> io::Result<T>,
    ) -> Result<T, UpError> {
        // After a panic or an error, the value is gone, and the whole file is read again.
        let mut known = self.manifest.lock().unwrap_or_else(PoisonError::into_inner);
        let current = known.take().map_or_else(|| Manifest::read(&self.dir), Manifest::refreshed);
        let outcome = current.and_then(|mut manifest| {
            let value = action(&mut manifest)?;
            *known = Some(manifest);
            Ok(value)
        });
        outcome.map_err(|source| UpError::disk("write", &self.dir, source))
    }

    /// Waits until no other process deletes the directory with its manifest. Whoever claims a file without holding the
    /// [`ClusterLock`] needs this until the file exists.
    pub(crate) fn guard(&self) -> io::Result<UpdateLock> {
        UpdateLock::for_dir_blocking(&self.dir)
    }

    fn inventory(&self) -> io::Result<Inventory> {
        Manifest::read(&self.dir)?.inventory()
    }

    /// Returns the path of the control socket. If the path in the cluster's directory is too long for a socket, it is a
    /// short path in `/tmp` derived from it.
    pub fn control_socket(&self) -> PathBuf {
        local_socket::usable_path(self.dir.join(CONTROL))
    }

    /// Deletes the control socket, if there is one.
    pub(crate) fn remove_control_socket(&self) {
        // A socket that stays does no harm.
        let _ = self.with_manifest(|manifest| {
            manifest.check(&[CONTROL])?;
            local_socket::remove(&self.control_socket());
            manifest.release(&[CONTROL])
        });
    }

    /// Fails if the directory or that of its logs is a link whose target is missing, as on a disk that is not mounted.
    pub fn check_links(&self) -> Result<(), UpError> {
        refuse_broken_link(&self.dir)?;
        refuse_broken_link(&self.logs())
    }

    /// Creates the directory with access for this user only. Fails if it has a state file or a lock of others.
    pub fn create(&self) -> Result<(), UpError> {
        self.check_links()?;
        if self.dir.is_dir() {
            let _guard = self.guard();
            self.with_manifest(|manifest| {
                manifest.catch_up()?;
                manifest.check(&[state_file::FILE_NAME, LOCK])
            })?;
        }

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
        let _guard = self.guard().map_err(|source| UpError::disk("lock", &self.dir, source))?;
        self.claim(&[Path::new(LOGS).join(PROCESS_LOG)])?;
        let opened = OpenOptions::new().create(true).append(true).open(&path);
        opened.map_err(|source| UpError::disk("write", &path, source))
    }

    /// Takes the lock, and finishes a replacement that was interrupted. Returns `None` if another process holds it.
    ///
    /// # Errors
    /// Fails with `NotFound` if the directory does not exist, or was just deleted by the previous holder of the lock.
    pub fn lock(&self) -> io::Result<Option<ClusterLock>> {
        let path = self.dir.join(LOCK);
        let guard = self.guard()?;
        let mut manifest = Manifest::read(&self.dir)?;
        manifest.catch_up()?;
        manifest.claim(&[LOCK])?;
        let file = OpenOptions::new().create(true).truncate(false).write(true).open(&path)?;
        let Some(file) = LockedFile::try_lock(file)? else { return Ok(None) };

        let lock = ClusterLock { file: Arc::new(file), path };
        if !lock.is_in_place() {
            return Err(io::ErrorKind::NotFound.into());
        }
        // A cluster of an earlier release gets its manifest here. On a full disk, it can be deleted without one.
        let _ = manifest.save();
        drop(guard);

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

    /// Reads the state file of the cluster. The directory gives it its name. A copied or renamed directory is a cluster of its
    /// own, which is not ephemeral.
    pub fn state(&self) -> Result<Option<State>, StateError> {
        let Some(state) = State::read(&self.dir)? else { return Ok(None) };

        let name = self.name();
        let is_elsewhere = state.ephemeral_dir.as_ref().is_some_and(|dir| *dir != self.real_path());
        if state.name == name && !is_elsewhere {
            return Ok(Some(state));
        }
        Ok(Some(State {
            name,
            is_relocated: true,
            ephemeral: false,
            ephemeral_dir: None,
            pid: None,
            ..state
        }))
    }

    /// Returns the path of the directory without links.
    pub(crate) fn real_path(&self) -> String {
        canonical(&self.dir).as_ref().unwrap_or(&self.dir).display().to_string()
    }

    /// Returns a running cluster in one of these data directories that clients would take for this stopped one. One is a copy of
    /// the other, so both have the same id, and they share a port.
    pub fn running_twin(&self, roots: &[PathBuf]) -> Option<Self> {
        if self.is_running() {
            return None;
        }
        let state = self.state().ok()??;
        let is_twin = |other: State| {
            other.cluster_id == state.cluster_id
                && other.ports().any(|port| state.ports().any(|own| own == port))
        };
        let mut others = roots.iter().flat_map(|root| Self::all(root));
        others.find(|other| other.is_running() && other.state().ok().flatten().is_some_and(is_twin))
    }

    /// Returns an entry, relative to the directory, that prevents any new cluster. A log directory may have the data of a
    /// cluster that has lost its state file. Foreign files behind a link, except in `logs`, may mean that the link is wrong.
    pub(crate) fn obstacle_to_new_cluster(&self) -> io::Result<Option<String>> {
        let manifest = Manifest::read(&self.dir)?;
        let Inventory { mut own, foreign } = manifest.inventory()?;
        if manifest.is_deleting(state_file::FILE_NAME) {
            // These are the remains of a `--fresh` that was killed.
            own.clear();
        }

        let is_log_dir = |name: &&Path| is_log_dir_name(&name.to_string_lossy());
        let log_dirs = own.iter().chain(&foreign).filter_map(|path| path.strip_prefix(&self.dir).ok());

        let others = foreign.iter().filter_map(|path| path.strip_prefix(&self.dir).ok());
        let behind_link = others.filter(|name| self.dir.is_symlink() && !name.starts_with(LOGS));
        Ok(log_dirs.filter(is_log_dir).chain(behind_link).min().map(|name| name.display().to_string()))
    }

    /// Returns a message for the user if the deletion of the cluster has left its directory with the files of others.
    pub fn remains_note(&self) -> Option<String> {
        let example = self.inventory().ok().filter(|_| !self.holds_state())?.foreign.into_iter().min()?;
        Some(format!("kept your files outside the node directories, such as {}", example.display()))
    }

    /// Returns the links among the directory and the cluster's entries in it.
    pub fn symlinks(&self) -> Symlinks {
        let entries = fs::read_dir(&self.dir).into_iter().flatten().flatten().map(|entry| entry.path());
        let paths = entries.chain([self.dir.clone()]);
        let foreign = self.inventory().unwrap_or_default().foreign;
        Symlinks::among(paths.filter(|path| !foreign.contains(path)))
    }
}

fn progress_name(archive: &Path) -> PathBuf {
    Path::new(COPIES).join(archive.file_name().unwrap_or_default())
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
                cluster_dir.claim(&[name.split('/').next().expect("a name")]).expect("claimed");
                let path = cluster_dir.dir().join(name);
                fs::create_dir_all(path.parent().expect("a parent")).expect("created");
                let state = State::new(content.to_owned(), String::new(), kr_node::Profile::Fast, false);
                let written = if path.ends_with(state_file::FILE_NAME) {
                    state.write(path.parent().expect("a parent"))
                } else {
                    fs::write(path, content)
                };
                written.expect("written");
            }

            cluster_dir.lock().expect("lockable").expect("free");

            assert!(!cluster_dir.staging().exists());
            assert_eq!(State::read(cluster_dir.dir()).expect("readable").expect("a state").name, expected);
            let read = |name| fs::read_to_string(cluster_dir.dir().join(name)).ok();
            let found = ["node-1/a", "node-2/a"].map(read);
            assert_eq!(found.each_ref().map(Option::as_deref), [Some(expected), None]);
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
        assert_eq!(cluster_dir.obstacle_to_new_cluster().expect("readable"), None);
        fs::create_dir(cluster_dir.dir().join("node-1")).expect("created");
        fs::write(cluster_dir.logs().join("node-1.log"), "").expect("written");
        assert_eq!(cluster_dir.obstacle_to_new_cluster().expect("readable"), Some("node-1".to_owned()));
    }

    #[test]
    fn own_log_directory_without_a_state_file_is_an_obstacle_unless_its_deletion_has_begun() {
        let root = tempfile::tempdir().unwrap();
        let cluster_dir = ClusterDir::of(root.path(), "dev");
        cluster_dir.create().unwrap();
        cluster_dir.claim(&[state_file::FILE_NAME, "node-1"]).unwrap();
        fs::create_dir(cluster_dir.dir().join("node-1")).unwrap();
        let is_blocked = || cluster_dir.obstacle_to_new_cluster().unwrap().is_some();
        assert!(is_blocked());

        cluster_dir.with_manifest(|manifest| manifest.begin_deletion(state_file::FILE_NAME)).unwrap();
        assert!(!is_blocked());

        cluster_dir.with_manifest(|manifest| manifest.release(&[state_file::FILE_NAME])).unwrap();
        assert!(is_blocked());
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
