//! Deletion and replacement of the data of a cluster. No other file of this crate removes data.
//!
//! [`delete`] takes a [`DeletionProof`], and there are three ways to get one: the user has named the cluster without
//! ambiguity, the cluster was created as an ephemeral one, or the directory has no data yet. In each case, it deletes only
//! [the cluster's files](crate::ownership).

use std::path::{Path, PathBuf};
use std::{fmt, fs, io};

use kr_os::file::release_name;
use kr_os::refusals;
use serde::{Deserialize, Serialize};

use crate::cluster_dir::{ClusterDir, ClusterLock};
use crate::error::UpError;
use crate::formatted_dirs::marker_name;
use crate::names::{
    self, CLIENT_FILE, COMPLETE, FORMATTED, LOCK, LOGS, MANIFEST, MOVING, PROCESS_LOG, SECURITY, STAGING,
    TRASH,
};
use crate::ownership::{Inventory, Manifest};
use crate::spec::naming::Naming;
use crate::state_file::{self, NodeState, State};

/// Proof that the data of one cluster may be deleted.
#[derive(Debug)]
pub struct DeletionProof {
    cluster_dir: ClusterDir,
    subject: Subject,
}

/// Data that a proof is valid for.
#[derive(Debug)]
enum Subject {
    /// The cluster with this id. There is no id without a readable state file.
    Cluster(Option<String>),
    /// Everything that the holder of the lock has put into a directory without data.
    OwnFiles,
}

impl DeletionProof {
    /// Returns the proof for a cluster that the user has selected.
    ///
    /// # Errors
    /// Fails if the cluster exists, and the user may mean another one that exists too.
    pub fn from_naming(cluster_dir: &ClusterDir, naming: &Naming) -> Result<Self, UpError> {
        if let Naming::Implied(candidates) = naming
            && cluster_dir.holds_state()
        {
            let mut names = candidates.clone();
            names.retain(|name| ClusterDir::of(cluster_dir.root(), name).holds_state());
            names.insert(cluster_dir.name());
            if names.len() > 1 {
                return Err(UpError::Ambiguous { names: names.into_iter().collect() });
            }
        }
        Ok(Self { cluster_dir: cluster_dir.clone(), subject: Subject::Cluster(cluster_id(cluster_dir)) })
    }

    /// Like [`DeletionProof::from_naming`], for a command that only acts on a running cluster. The user cannot mean a stopped one.
    ///
    /// # Errors
    /// Fails if the user may mean another cluster that is running.
    pub fn from_naming_of_running(cluster_dir: &ClusterDir, naming: &Naming) -> Result<Self, UpError> {
        let mut naming = naming.clone();
        if let Naming::Implied(candidates) = &mut naming {
            candidates.retain(|name| ClusterDir::of(cluster_dir.root(), name).is_running());
        }
        Self::from_naming(cluster_dir, &naming)
    }

    /// Returns the proof for a cluster that was created to be deleted when it ends. No other cluster becomes ephemeral.
    pub(crate) fn from_ephemeral(cluster_dir: &ClusterDir, state: &State) -> Option<Self> {
        let subject = Subject::Cluster(Some(state.cluster_id.clone()));
        state.ephemeral.then(|| Self { cluster_dir: cluster_dir.clone(), subject })
    }

    /// Returns the proof for a directory that has neither a cluster nor an obstacle to one. The caller keeps the lock.
    pub(crate) fn from_unused(cluster_dir: &ClusterDir, _lock: &ClusterLock) -> Option<Self> {
        let is_unused =
            !cluster_dir.holds_state() && matches!(cluster_dir.obstacle_to_new_cluster(), Ok(None));
        is_unused.then(|| Self { cluster_dir: cluster_dir.clone(), subject: Subject::OwnFiles })
    }

    /// Returns the proof for a cluster that the caller has verified, and then stopped. Its last write repairs a damaged state.
    #[must_use]
    pub fn after_stop(mut self) -> Self {
        if let Subject::Cluster(id @ None) = &mut self.subject {
            *id = cluster_id(&self.cluster_dir);
        }
        self
    }

    /// Returns the directory of the cluster.
    pub fn cluster_dir(&self) -> &ClusterDir {
        &self.cluster_dir
    }

    /// Checks that the directory still has the cluster that the proof was made for, for example after a question.
    ///
    /// # Errors
    /// Fails if another cluster has taken its name.
    pub fn verify(&self) -> Result<(), UpError> {
        match (&self.subject, cluster_id(&self.cluster_dir)) {
            (Subject::Cluster(expected), Some(found)) if expected.as_ref() != Some(&found) => {
                Err(UpError::Recreated { name: self.cluster_dir.name() })
            }
            _ => Ok(()),
        }
    }
}

fn cluster_id(cluster_dir: &ClusterDir) -> Option<String> {
    // A cluster whose state cannot be read can still be deleted by its name.
    cluster_dir.state().ok().flatten().map(|state| state.cluster_id)
}

/// Cluster whose data was deleted. Its text is a message for the user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeletedCluster {
    /// Name of the cluster.
    pub name: String,
    dir: PathBuf,
    links_note: Option<String>,
}

impl fmt::Display for DeletedCluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "deleted the earlier data of cluster \"{}\" in {}", self.name, self.dir.display())?;
        self.links_note.iter().try_for_each(|note| write!(f, "; {note}"))
    }
}

/// Extent of a deletion.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Deletion {
    /// The directory with its content.
    Directory,
    /// Everything except the lock, and the file that a background process writes to.
    Content,
    /// Like `Content`, and the content of [`ClusterDir::staging`] takes its place. If the process is killed, the next
    /// holder of the lock finds either the old or the new content.
    Replacement,
}

/// Deletes or replaces the data of a cluster. Returns the cluster, unless the directory had none.
pub(crate) fn delete(
    proof: &DeletionProof,
    _lock: &ClusterLock,
    deletion: Deletion,
) -> Result<Option<DeletedCluster>, UpError> {
    proof.verify()?;
    let cluster_dir = &proof.cluster_dir;
    let dir = cluster_dir.dir();
    let had_cluster = cluster_dir.holds_state();
    let links = cluster_dir.symlinks();

    cluster_dir.remove_control_socket();
    match deletion {
        Deletion::Directory if !dir.exists() => {}
        Deletion::Directory => remove_directory(cluster_dir)?,
        Deletion::Content => {
            // The state file goes first, so that the start after a killed one creates a new cluster. If a full disk has no
            // room for the entry, it goes last.
            if had_cluster && read_manifest(dir)?.begin_deletion(state_file::FILE_NAME).is_ok() {
                remove(&dir.join(state_file::FILE_NAME))?;
            }
            wipe(cluster_dir, &[])?;
        }
        Deletion::Replacement => {
            replace(cluster_dir).map_err(|source| UpError::disk("write", dir, source))?
        }
    }
    let deleted =
        DeletedCluster { name: cluster_dir.name(), dir: dir.to_owned(), links_note: links.removal_note() };
    Ok(had_cluster.then_some(deleted))
}

/// Begins and completes a replacement, unless a file of others has a name that it needs.
fn replace(cluster_dir: &ClusterDir) -> io::Result<()> {
    let mut manifest = Manifest::read(cluster_dir.dir())?;
    manifest.check(&staged_paths(&cluster_dir.staging(), &manifest)?)?;
    manifest.check(&[MOVING])?;
    manifest.claim(&[COMPLETE])?;
    refusals::rename(cluster_dir.staging(), cluster_dir.dir().join(COMPLETE))?;
    finish_replacement(cluster_dir)
}

/// Returns the files of the cluster in a staging directory. Copies of the user's files in `security` stay the user's.
fn staged_paths(staging: &Path, manifest: &Manifest) -> io::Result<Vec<PathBuf>> {
    let state = State::read(staging).map_err(io::Error::other)?.ok_or(io::ErrorKind::InvalidData)?;
    let mut users = names::users(staging);
    users.retain(|name| manifest.check(&[names::of_user(name).join(CLIENT_FILE)]).is_ok());
    let mut paths = names::of_data(&state, &users);
    paths.retain(|path| staging.join(path).exists());
    Ok(paths)
}

/// Completes a replacement that [`delete`] has begun, possibly in a process that was killed. The caller holds the lock.
pub(crate) fn finish_replacement(cluster_dir: &ClusterDir) -> io::Result<()> {
    let dir = cluster_dir.dir();
    let complete = dir.join(COMPLETE);
    let moving = dir.join(MOVING);
    let mut manifest = Manifest::read(dir)?;
    // A `--fresh` was killed. It has taken effect once the state file is gone.
    if manifest.is_deleting(state_file::FILE_NAME) && cluster_dir.holds_state() {
        let _ = manifest.cancel_deletion(state_file::FILE_NAME);
    } else if manifest.is_deleting(state_file::FILE_NAME) {
        wipe(cluster_dir, &[]).map_err(io::Error::other)?;
        manifest = Manifest::read(dir)?;
    }

    if manifest.owns(COMPLETE) && complete.exists() {
        wipe(cluster_dir, &[COMPLETE, state_file::FILE_NAME]).map_err(io::Error::other)?;
        manifest = Manifest::read(dir)?;
        manifest.claim(&staged_paths(&complete, &manifest)?)?;
        manifest.claim(&[MOVING])?;
        if let Ok(Some(state)) = State::read(&complete) {
            manifest.set_cluster(&state.cluster_id)?;
        }
        refusals::rename(complete, &moving)?;
    }

    if manifest.owns(MOVING) && moving.exists() {
        let mut names: Vec<_> =
            fs::read_dir(&moving)?.map(|entry| Ok(entry?.file_name())).collect::<io::Result<_>>()?;
        // Log directories without a state file would prevent a start.
        names.sort_by_key(|name| name != state_file::FILE_NAME);
        for name in names {
            let (from, to) = (moving.join(&name), dir.join(&name));
            // This directory has stayed if others have files in it.
            if name == SECURITY && to.exists() {
                move_entries(&from, &to)?
            } else {
                refusals::rename(from, to)?
            }
        }
        fs::remove_dir(moving)?;
    }

    // A full disk must not prevent the deletion of the cluster. The next holder of the lock tries again.
    let _ = manifest.release(&[COMPLETE, MOVING]);
    discard_staging(cluster_dir);
    Ok(())
}

/// Moves the entries of a directory into an existing one. A file there is the user's, and wins over its copy in a snapshot.
fn move_entries(from: &Path, to: &Path) -> io::Result<()> {
    for entry in fs::read_dir(from)?.collect::<io::Result<Vec<_>>>()? {
        let (source, target) = (entry.path(), to.join(entry.file_name()));
        if source.is_dir() && target.is_dir() {
            move_entries(&source, &target)?;
        } else if !target.exists() {
            refusals::rename(source, target)?;
        }
    }
    refusals::remove_dir_all(from)
}

/// Deletes content that has not become that of the cluster. Errors are ignored, because it only takes space.
pub(crate) fn discard_staging(cluster_dir: &ClusterDir) {
    let _ = discard(cluster_dir, &[STAGING]);
}

/// Cleans up after a start that has not created a cluster: deletes the files of [`ClusterDir::create`] and
/// [`ClusterDir::lock`], and the directory if it has no other content. Errors are ignored, because these files do no harm.
pub(crate) fn vacate(cluster_dir: &ClusterDir, lock: &ClusterLock) {
    if let Some(proof) = DeletionProof::from_unused(cluster_dir, lock) {
        let _ = delete(&proof, lock, Deletion::Directory);
    } else if !cluster_dir.holds_state() {
        let _guard = cluster_dir.guard();
        let _ = discard(cluster_dir, &[Path::new(LOGS).join(PROCESS_LOG), LOCK.into()]);
        let _ = fs::remove_dir(cluster_dir.logs());
        if Manifest::read(cluster_dir.dir()).is_ok_and(|manifest| manifest.paths().next().is_none()) {
            let _ = fs::remove_file(cluster_dir.dir().join(MANIFEST));
        }
    }
}

/// Deletes the log directories of a node that is down, which stay claimed. Each is renamed first, so a node never finds a
/// part of one.
///
/// This runs in the supervisor. The process that asks for it needs the proof; see [`crate::Remote::change_node`].
pub(crate) fn delete_node(cluster_dir: &ClusterDir, node: &NodeState, log_dirs: u32) -> Result<(), UpError> {
    let trash = cluster_dir.dir().join(TRASH);
    discard(cluster_dir, &[TRASH])?;
    for name in node.log_dir_names(log_dirs) {
        let dir = cluster_dir.dir().join(&name);
        if dir.symlink_metadata().is_err() {
            discard(cluster_dir, &[marker_name(&dir)])?;
            continue;
        }

        cluster_dir.claim(&[name.as_str(), TRASH])?;
        discard(cluster_dir, &[marker_name(&dir)])?;
        refusals::rename(&dir, &trash).map_err(|source| UpError::disk("delete", &dir, source))?;
        discard(cluster_dir, &[TRASH])?;
    }
    Ok(())
}

/// Deletes and releases those of the paths that are claimed.
fn discard(cluster_dir: &ClusterDir, paths: &[impl AsRef<Path>]) -> Result<(), UpError> {
    let dir = cluster_dir.dir();
    let mut manifest = read_manifest(dir)?;
    paths.iter().filter(|path| manifest.owns(path)).try_for_each(|path| remove(&dir.join(path)))?;
    manifest.release(paths).map_err(|source| UpError::disk("write", dir, source))
}

/// Deletes the directory of a cluster, although this process has files open in it. If it is a link, the link stays for the
/// next cluster, unless other files remain that would prevent its start. A real directory stays if others have files in it.
fn remove_directory(cluster_dir: &ClusterDir) -> Result<(), UpError> {
    let (dir, logs) = (cluster_dir.dir(), cluster_dir.logs());
    let lock = dir.join(LOCK);
    let _guard = cluster_dir.guard().map_err(|source| UpError::disk("lock", dir, source))?;
    let Inventory { mut own, foreign } = read_inventory(dir)?;
    own.retain(|path| *path != lock);
    for log in own.iter().filter(|path| path.starts_with(&logs)) {
        release_name(log, cluster_dir.root());
    }
    remove_in_order(own)?;

    let (foreign_logs, others): (Vec<_>, Vec<_>) = foreign.iter().partition(|path| path.starts_with(&logs));
    let keeps_logs = !foreign_logs.is_empty() && !logs.is_symlink();
    if !keeps_logs {
        remove(&logs)?;
    }

    // The lock goes last, so that no other process starts a cluster among the remains.
    release_name(&lock, cluster_dir.root());
    let is_obsolete = if dir.is_symlink() { !others.is_empty() } else { others.is_empty() && !keeps_logs };
    if dir.is_symlink() || !is_obsolete {
        remove(&lock)?;
        remove(&dir.join(MANIFEST))?;
    }
    if is_obsolete { remove(dir) } else { Ok(()) }
}

/// Deletes the entries of [`Deletion::Content`], except those with the names in `kept`.
fn wipe(cluster_dir: &ClusterDir, kept: &[&str]) -> Result<(), UpError> {
    let dir = cluster_dir.dir();
    let mut kept: Vec<PathBuf> = kept.iter().map(PathBuf::from).collect();
    kept.extend([LOCK.into(), Path::new(LOGS).join(PROCESS_LOG)]);

    let mut manifest = read_manifest(dir)?;
    let mut own = read_inventory(dir)?.own;
    own.retain(|path| !kept.iter().any(|name| *path == dir.join(name)));
    remove_in_order(own)?;

    let deleted: Vec<_> = manifest.paths().filter(|path| !kept.contains(path)).cloned().collect();
    manifest.release(&deleted).map_err(|source| UpError::disk("write", dir, source))
}

/// Deletes files and whole directories. If the process is killed meanwhile, the cluster can be deleted again by its name,
/// and the markers of the log directories prevent a start with a part of the data.
fn remove_in_order(mut paths: Vec<PathBuf>) -> Result<(), UpError> {
    paths.sort_by_key(|path| (path.ends_with(state_file::FILE_NAME), path.ends_with(FORMATTED)));
    paths.iter().try_for_each(|path| remove(path))
}

/// Deletes a file or a whole directory, if it exists. Of a link to a directory, it deletes only the link.
fn remove(path: &Path) -> Result<(), UpError> {
    let removed = if path.is_dir() { refusals::remove_dir_all(path) } else { refusals::remove_file(path) };
    ignore_missing(removed).map_err(|source| UpError::disk("remove", path, source))
}

fn read_inventory(dir: &Path) -> Result<Inventory, UpError> {
    read_manifest(dir)?.inventory().map_err(|source| UpError::disk("read", dir, source))
}

fn read_manifest(dir: &Path) -> Result<Manifest, UpError> {
    Manifest::read(dir).map_err(|source| UpError::disk("read", dir, source))
}

fn ignore_missing(outcome: io::Result<()>) -> io::Result<()> {
    match outcome {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use kr_node::Profile;

    use super::*;

    fn stopped_cluster(root: &Path, name: &str, id: &str) -> ClusterDir {
        let cluster_dir = ClusterDir::of(root, name);
        cluster_dir.create().unwrap();
        State::new(name.to_owned(), id.to_owned(), Profile::Fast, false).write(cluster_dir.dir()).unwrap();
        cluster_dir
    }

    #[test]
    fn implied_name_is_a_proof_unless_another_candidate_exists() {
        let root = tempfile::tempdir().unwrap();
        let dev = stopped_cluster(root.path(), "dev", "a");
        stopped_cluster(root.path(), "other", "b");
        let implied = Naming::Implied(["dev", "shop"].map(str::to_owned).into());
        assert!(DeletionProof::from_naming(&dev, &implied).is_ok());

        stopped_cluster(root.path(), "shop", "c");
        let error = DeletionProof::from_naming(&dev, &implied).unwrap_err();
        assert_eq!(error.hint().unwrap(), "repeat with --name dev or --name shop");
        assert!(DeletionProof::from_naming(&dev, &Naming::Explicit).is_ok());
        assert!(DeletionProof::from_naming(&ClusterDir::of(root.path(), "new"), &implied).is_ok());
    }

    #[tokio::test]
    async fn proof_does_not_delete_a_later_cluster_with_the_same_name() {
        let root = tempfile::tempdir().unwrap();
        let dev = stopped_cluster(root.path(), "dev", "first");
        let proof = DeletionProof::from_naming(&dev, &Naming::Explicit).unwrap();
        stopped_cluster(root.path(), "dev", "second");

        assert!(matches!(proof.delete_cluster().await, Err(UpError::Recreated { .. })));
        assert!(dev.holds_state());

        DeletionProof::from_naming(&dev, &Naming::Explicit).unwrap().delete_cluster().await.unwrap();
        assert!(!dev.dir().exists());
    }

    #[test]
    fn vacate_removes_only_its_own_files() {
        let root = tempfile::tempdir().unwrap();
        let cluster_dir = ClusterDir::of(root.path(), "dev");
        let occupy = || {
            cluster_dir.create().unwrap();
            cluster_dir.process_log().unwrap();
            cluster_dir.lock().unwrap().unwrap()
        };
        vacate(&cluster_dir, &occupy());
        assert!(!cluster_dir.dir().exists());

        fs::create_dir(cluster_dir.dir()).unwrap();
        fs::write(cluster_dir.dir().join("notes.txt"), "mine").unwrap();
        vacate(&cluster_dir, &occupy());
        let names = fs::read_dir(cluster_dir.dir()).unwrap().map(|entry| entry.unwrap().file_name());
        assert_eq!(names.collect::<Vec<_>>(), ["notes.txt"]);
    }

    #[test]
    fn deletion_of_the_content_keeps_the_lock() {
        let root = tempfile::tempdir().unwrap();
        let cluster_dir = stopped_cluster(root.path(), "dev", "a");
        let lock = cluster_dir.lock().unwrap().unwrap();
        cluster_dir.claim(&["node-1", "logs/node-1.log"]).unwrap();
        fs::create_dir(cluster_dir.dir().join("node-1")).unwrap();
        fs::write(cluster_dir.logs().join("node-1.log"), "").unwrap();
        assert!(DeletionProof::from_unused(&cluster_dir, &lock).is_none());

        let proof = DeletionProof::from_naming(&cluster_dir, &Naming::Explicit).unwrap();
        assert_eq!(delete(&proof, &lock, Deletion::Content).unwrap().unwrap().name, "dev");

        assert!(DeletionProof::from_unused(&cluster_dir, &lock).is_some());
        assert!(cluster_dir.is_running());
        assert_eq!(fs::read_dir(cluster_dir.logs()).unwrap().count(), 0);
    }

    /// Moves a part of a cluster to `target`, and links it there.
    #[cfg(unix)]
    fn link(path: &Path, target: &Path) {
        fs::rename(path, target).unwrap();
        std::os::unix::fs::symlink(target, path).unwrap();
    }

    #[test]
    #[cfg(unix)]
    fn deletion_keeps_other_files_behind_any_link_and_names_a_link_that_it_removes() {
        for part in ["", LOGS, "node-1"] {
            for deletion in [Deletion::Content, Deletion::Directory, Deletion::Replacement] {
                let root = tempfile::tempdir().unwrap();
                let cluster_dir = stopped_cluster(root.path(), "dev", "a");
                let lock = cluster_dir.lock().unwrap().unwrap();
                let names = ["node-1", "node-1-dir-2", "logs/node-1.log.1"];
                cluster_dir.claim(&names).and_then(|()| cluster_dir.claim(&[STAGING])).unwrap();
                let own = names.map(|name| cluster_dir.dir().join(name));
                own[..2].iter().for_each(|dir| fs::create_dir(dir).unwrap());
                fs::write(&own[2], "").unwrap();
                fs::create_dir(cluster_dir.staging()).unwrap();
                cluster_dir.state().unwrap().unwrap().write(&cluster_dir.staging()).unwrap();
                let path = cluster_dir.dir().join(part).components().collect::<PathBuf>();
                let target = root.path().join("disk");
                link(&path, &target);
                let foreign = ["notes.tmp", "node-1-backup", "other.log"].map(|name| target.join(name));
                foreign.iter().for_each(|file| fs::write(file, "").unwrap());

                let proof = DeletionProof::from_naming(&cluster_dir, &Naming::Explicit).unwrap();
                let message = delete(&proof, &lock, deletion).unwrap().unwrap().to_string();

                assert!(foreign.iter().all(|file| file.exists()), "{part} {deletion:?}");
                assert!(!own.iter().any(|dir| dir.exists()), "{part} {deletion:?}");
                assert!(!target.join("node-1").exists(), "{part} {deletion:?}");
                let stays = part != "node-1" && !matches!(deletion, Deletion::Directory);
                assert_eq!(path.is_symlink(), stays, "{part} {deletion:?}");
                assert_eq!(message.contains("disk, where files remain"), !stays, "{message}");
            }
        }
    }

    #[test]
    #[cfg(unix)]
    fn linked_directory_without_other_files_is_emptied_and_stays_linked() {
        let root = tempfile::tempdir().unwrap();
        let cluster_dir = stopped_cluster(root.path(), "dev", "a");
        link(cluster_dir.dir(), &root.path().join("disk"));
        let lock = cluster_dir.lock().unwrap().unwrap();

        let proof = DeletionProof::from_naming(&cluster_dir, &Naming::Explicit).unwrap();
        let deleted = delete(&proof, &lock, Deletion::Directory).unwrap().unwrap();

        assert_eq!(deleted.links_note, None);
        assert!(cluster_dir.dir().is_symlink());
        assert_eq!(fs::read_dir(cluster_dir.dir()).unwrap().count(), 0);
    }
}
