//! Records which files in the directory of a cluster or a snapshot belong to `kr`. Nothing else is deleted or overwritten.
//!
//! A writer claims a path before it creates it, so a killed process leaves no file without an entry. A claim fails if the
//! path exists without an entry. The entries are lines in [`MANIFEST`], to which several processes can append. An entry
//! for a directory covers its content. Directories such as `logs` have no entry, so that others can keep files in them.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Bound;
use std::path::{Path, PathBuf};

use kr_os::file::FileId;
use kr_os::private_file::{ExistingFile, open_private};
use serde::{Deserialize, Serialize};

use crate::names::{COMPLETE, LOCK, LOGS, MANIFEST, MOVING, PROCESS_LOG};
use crate::state_file::{FILE_NAME, State, is_log_dir_name};
use crate::without_manifest;

/// First line of the manifest, which distinguishes it from another file with its name.
const HEADER: &str = "{\"kind\":\"kr.dev.files/v1\"}\n";

/// Line of the manifest, with a path relative to its directory.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Entry {
    Created(PathBuf),
    Deleted(PathBuf),
    /// `kr` is about to delete the path, so its absence is no accident. It stays claimed.
    Deleting(PathBuf),
    /// Id of the cluster that the directory is about to hold.
    Cluster(String),
}

/// File of others that has a name which `kr` needs. It is the payload of an [`io::Error`].
#[derive(Debug, thiserror::Error)]
#[error("{} is in the way, and kr has no record of creating it", .0.display())]
pub(crate) struct InTheWay(pub(crate) PathBuf);

impl From<InTheWay> for io::Error {
    fn from(obstacle: InTheWay) -> Self {
        Self::new(io::ErrorKind::AlreadyExists, obstacle)
    }
}

/// Paths that `kr` has created in a directory. All paths are relative to it.
#[derive(Debug)]
pub(crate) struct Manifest {
    dir: PathBuf,
    paths: BTreeSet<PathBuf>,
    /// Paths whose deletion has begun.
    deleting: BTreeSet<PathBuf>,
    cluster_id: Option<String>,
    file: ManifestFile,
    /// `None` unless the file ended with a complete line when it was read.
    read_up_to: Option<ReadPosition>,
}

/// End of the lines that were read.
#[derive(Debug)]
struct ReadPosition {
    file: FileId,
    /// Position of `tail`.
    start: u64,
    /// Last bytes. A new file can get the id of a deleted one.
    tail: Vec<u8>,
}

impl ReadPosition {
    const TAIL_BYTES: usize = 256;

    /// Returns the position after bytes that were read from `start` on.
    fn after(bytes: &[u8], start: u64, file: FileId) -> Self {
        let skipped = bytes.len().saturating_sub(Self::TAIL_BYTES);
        Self { file, start: start + skipped as u64, tail: bytes[skipped..].to_vec() }
    }

    /// Reads the complete lines that were appended, and advances. Returns `None` if the file has changed in another way.
    fn read_on(&mut self, path: &Path) -> Option<Vec<u8>> {
        let mut file = File::open(path).ok()?;
        let mut bytes = Vec::new();
        file.seek(SeekFrom::Start(self.start)).and_then(|_| file.read_to_end(&mut bytes)).ok()?;

        let is_same = FileId::from_file(&file).ok()? == self.file && bytes.ends_with(b"\n");
        let appended = bytes.strip_prefix(self.tail.as_slice()).filter(|_| is_same)?.to_vec();
        *self = Self::after(&bytes, self.start, self.file);
        Some(appended)
    }
}

#[derive(Debug, PartialEq, Eq)]
enum ManifestFile {
    /// The file is missing, or has only this many bytes of its header.
    Unwritten(usize),
    Complete,
    /// A full disk or a power loss has cut off the last line.
    Torn,
}

/// Files in a directory, by their owner. The paths include that directory.
#[derive(Debug, Default)]
pub(crate) struct Inventory {
    /// Files and whole directories of `kr`, without the manifest and the directory `logs` itself.
    pub(crate) own: Vec<PathBuf>,
    /// Files and whole directories of others.
    pub(crate) foreign: Vec<PathBuf>,
}

impl Manifest {
    fn unwritten(dir: &Path, paths: Vec<PathBuf>) -> Self {
        let paths = paths.into_iter().collect();
        Self {
            dir: dir.to_owned(),
            paths,
            deleting: BTreeSet::new(),
            cluster_id: None,
            file: ManifestFile::Unwritten(0),
            read_up_to: None,
        }
    }

    /// Reads the manifest of a cluster's directory.
    pub(crate) fn read(dir: &Path) -> io::Result<Self> {
        Self::read_or(dir, without_manifest::cluster_files)
    }

    /// Reads a manifest. If there is none, `derive` returns its paths.
    fn read_or(dir: &Path, derive: fn(&Path) -> Vec<PathBuf>) -> io::Result<Self> {
        let path = dir.join(MANIFEST);
        let bytes = match path.symlink_metadata() {
            Ok(found) if found.is_file() => fs::read(&path)?,
            Ok(_) => return Err(InTheWay(path).into()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            Err(error) => return Err(error),
        };
        if HEADER.as_bytes().starts_with(&bytes) {
            return Ok(Self {
                file: ManifestFile::Unwritten(bytes.len()),
                ..Self::unwritten(dir, derive(dir))
            });
        }
        if !bytes.starts_with(HEADER.as_bytes()) {
            return Err(InTheWay(path).into());
        }

        let file = if bytes.ends_with(b"\n") { ManifestFile::Complete } else { ManifestFile::Torn };
        let id = FileId::from_path(&path).ok().filter(|_| file == ManifestFile::Complete);
        let read_up_to = id.map(|id| ReadPosition::after(&bytes, 0, id));
        let mut manifest = Self { file, read_up_to, ..Self::unwritten(dir, Vec::new()) };
        manifest.apply_lines(&bytes);
        Ok(manifest)
    }

    /// Returns the manifest with the lines that were appended since it was read, by this process or by others.
    pub(crate) fn refreshed(mut self) -> io::Result<Self> {
        let path = self.dir.join(MANIFEST);
        let Some(appended) = self.read_up_to.as_mut().and_then(|position| position.read_on(&path)) else {
            return Self::read(&self.dir);
        };
        self.apply_lines(&appended);
        Ok(self)
    }

    fn apply_lines(&mut self, bytes: &[u8]) {
        // The header and lines that were cut off are no entries.
        for entry in bytes.split(|byte| *byte == b'\n').flat_map(serde_json::from_slice) {
            self.apply(entry);
        }
    }

    fn apply(&mut self, entry: Entry) {
        match entry {
            Entry::Created(path) => {
                self.deleting.remove(&path);
                self.paths.insert(path);
            }
            Entry::Deleting(path) => _ = self.deleting.insert(path),
            Entry::Deleted(path) => {
                self.deleting.remove(&path);
                self.paths.remove(&path);
            }
            Entry::Cluster(id) => self.cluster_id = Some(id),
        }
    }

    /// Returns the paths, including those that are claimed but do not exist.
    pub(crate) fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.paths.iter()
    }

    /// Returns true if a path is claimed.
    pub(crate) fn owns(&self, path: impl AsRef<Path>) -> bool {
        self.paths.contains(path.as_ref())
    }

    /// Returns true if a directory has a claimed path.
    pub(crate) fn owns_part_of(&self, dir: &Path) -> bool {
        let mut from_dir = self.paths.range::<Path, _>((Bound::Included(dir), Bound::Unbounded));
        from_dir.next().is_some_and(|own| own.starts_with(dir))
    }

    /// Records the id of the cluster before its state is written.
    pub(crate) fn set_cluster(&mut self, id: &str) -> io::Result<()> {
        let is_new = self.cluster_id.as_deref() != Some(id);
        self.append(Vec::from_iter(is_new.then(|| Entry::Cluster(id.to_owned()))))
    }

    /// Corrects the manifest if it has lost its end, or if an earlier release has deleted, replaced or extended the cluster. Call
    /// this before locking.
    pub(crate) fn catch_up(&mut self) -> io::Result<()> {
        let is_gone = |name: &str| self.owns(name) && self.dir.join(name).symlink_metadata().is_err();
        let is_deleted = is_gone(LOCK) && is_gone(FILE_NAME);
        let state = State::read(&self.dir).ok().flatten();
        // During a replacement, the manifest already has the next id.
        let is_replacing = self.owns(COMPLETE) || self.owns(MOVING);
        let other = state.filter(|state| {
            !is_replacing && self.cluster_id.as_ref().is_some_and(|id| *id != state.cluster_id)
        });

        let mut entries = Vec::new();
        if is_deleted || other.is_some() {
            // The recorded cluster is gone, so its claims no longer apply. This start may already be writing the process log.
            let stale = self.paths.iter().filter(|path| !path.ends_with(PROCESS_LOG));
            entries.extend(stale.cloned().map(Entry::Deleted));
        }
        let lacks_entries = self.file == ManifestFile::Torn
            || without_manifest::has_unlisted_file(&self.dir, |path| self.owns(path));
        if other.is_some() || lacks_entries {
            entries.extend(without_manifest::cluster_files(&self.dir).into_iter().map(Entry::Created));
        }
        entries.extend(other.map(|state| Entry::Cluster(state.cluster_id)));
        self.append(entries)
    }

    /// Fails with [`InTheWay`] if a file of others has one of these paths, or that of one of their directories.
    pub(crate) fn check(&self, paths: &[impl AsRef<Path>]) -> io::Result<()> {
        for path in paths.iter().map(AsRef::as_ref).filter(|path| !self.owns(path)) {
            let is_obstacle = |part: &&Path| {
                let found = self.dir.join(part);
                found.symlink_metadata().is_ok() && (*part == path || !found.is_dir())
            };
            if let Some(obstacle) = path.ancestors().find(is_obstacle)
                // Another process may have claimed and created it since the manifest was read.
                && !(obstacle == path && Self::read(&self.dir)?.owns(path))
            {
                return Err(InTheWay(self.dir.join(obstacle)).into());
            }
        }
        Ok(())
    }

    /// Records paths that the caller is about to write. Fails like [`Manifest::check`].
    pub(crate) fn claim(&mut self, paths: &[impl AsRef<Path>]) -> io::Result<()> {
        self.check(paths)?;
        let new = paths.iter().map(AsRef::as_ref).filter(|path| !self.owns(path));
        self.append(new.map(|path| Entry::Created(path.to_owned())).collect())
    }

    /// Records that a path is about to be deleted. [`Manifest::release`] ends that.
    pub(crate) fn begin_deletion(&mut self, path: &str) -> io::Result<()> {
        self.append(vec![Entry::Deleting(path.into())])
    }

    /// Records that a path stays after all.
    pub(crate) fn cancel_deletion(&mut self, path: &str) -> io::Result<()> {
        self.append(vec![Entry::Created(path.into())])
    }

    /// Returns true between [`Manifest::begin_deletion`] and [`Manifest::release`].
    pub(crate) fn is_deleting(&self, path: &str) -> bool {
        self.deleting.contains(Path::new(path))
    }

    /// Records that paths were deleted, so that a later file with such a path is not taken for one of `kr`.
    pub(crate) fn release(&mut self, paths: &[impl AsRef<Path>]) -> io::Result<()> {
        let owned = paths.iter().map(AsRef::as_ref).filter(|path| self.owns(path));
        self.append(owned.map(|path| Entry::Deleted(path.to_owned())).collect())
    }

    /// Replaces the entry of a directory by entries for its files, so that others can add files to it.
    pub(crate) fn itemize(&mut self, path: &Path) -> io::Result<()> {
        let mut entries: Vec<_> = leaves(&self.dir, path)?.into_iter().map(Entry::Created).collect();
        entries.push(Entry::Deleted(path.to_owned()));
        self.append(entries)
    }

    /// Records a directory that the caller is about to fill. Fails with [`InTheWay`] if it has a file of others.
    pub(crate) fn claim_content(&mut self, path: &Path) -> io::Result<()> {
        let dir = self.dir.join(path);
        if self.owns(path) || !dir.is_dir() || dir.is_symlink() {
            return self.claim(&[path]);
        }
        match self.examine(path)?.foreign.into_iter().min() {
            Some(obstacle) => Err(InTheWay(obstacle).into()),
            None => self.append(vec![Entry::Created(path.to_owned())]),
        }
    }

    /// Writes the manifest of a directory that has none.
    pub(crate) fn save(&mut self) -> io::Result<()> {
        let start = match self.file {
            ManifestFile::Complete => return Ok(()),
            ManifestFile::Torn => "\n".to_owned(),
            ManifestFile::Unwritten(header_bytes) => {
                let entries: Vec<_> = self.paths.iter().cloned().map(Entry::Created).collect();
                HEADER[header_bytes..].to_owned() + &lines(&entries)?
            }
        };
        self.write(&start)?;
        self.file = ManifestFile::Complete;
        Ok(())
    }

    fn append(&mut self, entries: Vec<Entry>) -> io::Result<()> {
        if entries.is_empty() {
            return Ok(());
        }
        self.save()?;
        self.write(&lines(&entries)?)?;

        for entry in entries {
            self.apply(entry);
        }
        Ok(())
    }

    /// Appends with a single write, so that the lines of two processes do not mix. Like the state file, it is not synced.
    fn write(&self, text: &str) -> io::Result<()> {
        open_private(&self.dir.join(MANIFEST), ExistingFile::Append)?.write_all(text.as_bytes())
    }

    /// Compares the directory with the manifest.
    pub(crate) fn inventory(&self) -> io::Result<Inventory> {
        self.examine(Path::new(""))
    }

    fn examine(&self, parent: &Path) -> io::Result<Inventory> {
        let mut inventory = Inventory::default();
        for entry in fs::read_dir(self.dir.join(parent))? {
            let name = entry?.file_name();
            let path = parent.join(&name);
            let found = self.dir.join(&path);
            if path == Path::new(MANIFEST) || is_file_manager_file(&name.to_string_lossy()) {
                continue;
            }

            let is_logs = path == Path::new(LOGS);
            let is_shared = is_logs || self.owns_part_of(&path);
            if self.owns(&path) || final_name(&name).is_some_and(|name| self.owns(parent.join(name))) {
                inventory.own.push(found);
            } else if is_shared && found.is_symlink() && !(is_logs && found.is_dir()) {
                // Only a linked `logs` is followed. Any other link loses its name, and its target stays.
                inventory.own.push(found);
            } else if is_shared && found.is_dir() {
                let inner = self.examine(&path)?;
                if inner.foreign.is_empty() && !is_logs {
                    inventory.own.push(found);
                } else {
                    inventory.own.extend(inner.own);
                    inventory.foreign.extend(inner.foreign);
                }
            } else {
                inventory.foreign.push(found);
            }
        }
        Ok(inventory)
    }
}

/// Writes the manifest of a new snapshot, all of whose files `kr` has just written.
///
/// # Errors
/// Fails if the directory cannot be read or written.
pub fn record_snapshot(dir: &Path) -> io::Result<()> {
    Manifest::unwritten(dir, leaves(dir, Path::new(""))?).save()
}

/// Returns the files in a snapshot that `kr` has not written.
///
/// # Errors
/// Fails if a directory cannot be read.
pub fn foreign_files_in_snapshot(dir: &Path) -> io::Result<Vec<PathBuf>> {
    Ok(Manifest::read_or(dir, without_manifest::snapshot_files)?.inventory()?.foreign)
}

/// Returns true for the files that file managers and archivers add to any directory. They go with their directory.
pub fn is_file_manager_file(name: &str) -> bool {
    [".DS_Store", "Thumbs.db", "desktop.ini"].contains(&name)
        || name.starts_with("._")
        || name.ends_with(":Zone.Identifier")
}

/// Returns the files, empty directories and log directories below `parent`, relative to `dir`.
fn leaves(dir: &Path, parent: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(dir.join(parent))? {
        let entry = entry?;
        let path = parent.join(entry.file_name());
        let is_leaf = !entry.file_type()?.is_dir() || is_log_dir_name(&path.to_string_lossy());
        let inner = if is_leaf { Vec::new() } else { leaves(dir, &path)? };
        if inner.is_empty() { paths.push(path) } else { paths.extend(inner) }
    }
    Ok(paths)
}

/// Returns the name that a temporary file of [`kr_os::private_file::replace_private`] was about to get.
fn final_name(temporary: &OsStr) -> Option<&str> {
    let (name, random) = temporary.to_str()?.strip_suffix(".tmp")?.rsplit_once('.')?;
    (random.len() == 8 && random.bytes().all(|digit| digit.is_ascii_hexdigit())).then_some(name)
}

fn lines(entries: &[Entry]) -> io::Result<String> {
    entries.iter().map(|entry| Ok(serde_json::to_string(entry)? + "\n")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_is_refused_if_it_exists_without_a_claim() {
        let dir = tempfile::tempdir().unwrap();
        let manifest = || Manifest::read(dir.path()).unwrap();
        manifest().claim(&["a", "b"]).unwrap();
        manifest().release(&["b"]).unwrap();
        for name in ["a", "b", "c"] {
            fs::write(dir.path().join(name), "").unwrap();
        }

        manifest().claim(&["a", "d/e"]).unwrap();
        for (path, obstacle) in [("b", "b"), ("c", "c"), ("c/e", "c")] {
            let message = manifest().claim(&[path]).unwrap_err().to_string();
            assert!(message.starts_with(&format!("{} is in", dir.path().join(obstacle).display())));
        }
        assert_eq!(manifest().inventory().unwrap().own, [dir.path().join("a")]);
    }

    #[test]
    fn line_that_was_cut_off_claims_nothing_and_hides_no_later_line() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join(MANIFEST), format!("{HEADER}{{\"created\":\"node-1")).unwrap();

        Manifest::read(dir.path()).unwrap().claim(&["lock"]).unwrap();

        assert_eq!(Manifest::read(dir.path()).unwrap().paths, [PathBuf::from("lock")].into());
    }

    #[test]
    fn file_added_to_an_itemized_directory_is_foreign() {
        let dir = tempfile::tempdir().unwrap();
        let manifest = || Manifest::read(dir.path()).unwrap();
        let (name, progress) = (Path::new("progress"), dir.path().join("progress"));
        manifest().claim_content(name).unwrap();
        fs::create_dir(&progress).and_then(|()| fs::write(progress.join("own"), "")).unwrap();
        manifest().itemize(name).unwrap();
        manifest().claim_content(name).and_then(|()| manifest().itemize(name)).unwrap();

        fs::write(progress.join("notes"), "").unwrap();

        assert_eq!(manifest().inventory().unwrap().foreign, [progress.join("notes")]);
        assert!(manifest().claim_content(name).is_err());
    }

    #[test]
    fn refreshed_manifest_has_the_lines_of_others_and_follows_a_new_file() {
        let dir = tempfile::tempdir().unwrap();
        let manifest = || Manifest::read(dir.path()).unwrap();
        manifest().claim(&["a"]).unwrap();
        let known = manifest();

        manifest().claim(&["b"]).unwrap();
        let known = known.refreshed().unwrap();
        assert!(known.owns("a") && known.owns("b"));

        fs::remove_file(dir.path().join(MANIFEST)).unwrap();
        manifest().claim(&["c", "d", "e"]).unwrap();
        assert_eq!(known.refreshed().unwrap().paths, ["c", "d", "e"].map(PathBuf::from).into());
    }
}
