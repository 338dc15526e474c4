//! Records the begin and the end of each load of test data, and lets only one process load at a time.
//!
//! Records in a topic do not prove that their load has ended. Its two lines in [`LOADS`] do. The loading process holds the
//! lock of that file.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use kr_os::lock::{LockedFile, truncate};
use kr_os::private_file::{ExistingFile, open_private};
use serde::{Deserialize, Serialize};

use crate::cluster_dir::ClusterDir;
use crate::error::UpError;
use crate::names::LOADS;

/// Pause between two attempts to take the lock.
const LOCK_POLL: Duration = Duration::from_millis(10);

/// Test data that is loaded as a whole.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Load {
    /// Record files of a topic.
    Topic {
        /// Name of the topic.
        name: String,
        /// Id of the topic, so that a recreated one starts anew.
        id: String,
    },
    /// Archive with this file name.
    Archive(String),
}

/// Line of the file.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Entry {
    Began(Load),
    Ended(Load),
}

/// Permission to load test data into a cluster. It ends when the value is dropped or the process dies.
#[derive(Debug)]
pub struct Loads {
    file: LockedFile,
    path: PathBuf,
    unfinished: BTreeSet<Load>,
}

impl Loads {
    /// Waits until no other process loads data. There is no time limit, because a load can take long.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub async fn lock(cluster_dir: &ClusterDir) -> Result<Self, UpError> {
        let path = cluster_dir.dir().join(LOADS);
        let failed = |source| UpError::disk("write", &path, source);

        let guard = cluster_dir.guard().map_err(failed)?;
        cluster_dir.claim(&[LOADS])?;
        let opened = open_private(&path, ExistingFile::Keep).map_err(failed)?;
        drop(guard);

        let file = wait_for_lock(&opened).await.map_err(failed)?;
        let content = fs::read(&path).map_err(failed)?;
        // A full disk may have cut off the last line.
        let whole_lines = content.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
        truncate(&file, whole_lines as u64).map_err(failed)?;
        Ok(Self { file, unfinished: unfinished_in(&content[..whole_lines]), path })
    }

    /// Returns true if a load has begun, but not ended.
    pub fn is_unfinished(&self, load: &Load) -> bool {
        self.unfinished.contains(load)
    }

    /// Records a load before its first write.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn begin(&mut self, load: &Load) -> Result<(), UpError> {
        self.unfinished.insert(load.clone());
        self.append(&Entry::Began(load.clone()))
    }

    /// Records that a load has written all of its data, or none.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn end(&mut self, load: &Load) -> Result<(), UpError> {
        self.unfinished.remove(load);
        self.append(&Entry::Ended(load.clone()))
    }

    fn append(&mut self, entry: &Entry) -> Result<(), UpError> {
        let line = serde_json::to_string(entry).map_err(io::Error::from);
        let written = line.and_then(|line| self.file.write_all((line + "\n").as_bytes()));
        written.map_err(|source| UpError::disk("write", &self.path, source))
    }
}

impl ClusterDir {
    /// Returns the loads that are running or were interrupted. Their topics may have been deleted since.
    ///
    /// # Errors
    /// Fails if the list cannot be read.
    pub fn unfinished_loads(&self) -> Result<BTreeSet<Load>, UpError> {
        let path = self.dir().join(LOADS);
        match fs::read(&path) {
            Ok(content) => Ok(unfinished_in(&content)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(BTreeSet::new()),
            Err(source) => Err(UpError::disk("read", &path, source)),
        }
    }
}

/// Returns true if a file has only the lines of loads.
pub(crate) fn is_list(path: &Path) -> bool {
    let is_entry = |line: &str| serde_json::from_str::<Entry>(line).is_ok();
    fs::read_to_string(path).is_ok_and(|text| text.lines().all(is_entry))
}

async fn wait_for_lock(file: &File) -> io::Result<LockedFile> {
    loop {
        match LockedFile::try_lock(file.try_clone()?)? {
            Some(locked) => return Ok(locked),
            None => tokio::time::sleep(LOCK_POLL).await,
        }
    }
}

fn unfinished_in(content: &[u8]) -> BTreeSet<Load> {
    let mut unfinished = BTreeSet::new();
    for entry in content.split(|byte| *byte == b'\n').flat_map(serde_json::from_slice) {
        match entry {
            Entry::Began(load) => unfinished.insert(load),
            Entry::Ended(load) => unfinished.remove(&load),
        };
    }
    unfinished
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn next_loader_waits_and_sees_only_the_interrupted_load() {
        let root = tempfile::tempdir().unwrap();
        let cluster_dir = ClusterDir::of(root.path(), "dev");
        cluster_dir.create().unwrap();
        let [whole, partial, later] = ["a", "b", "c"].map(|name| Load::Archive(name.to_owned()));

        let mut first = Loads::lock(&cluster_dir).await.unwrap();
        first.begin(&whole).and_then(|()| first.end(&whole)).and_then(|()| first.begin(&partial)).unwrap();
        first.file.write_all(b"{\"ended\":{\"arch").unwrap();
        assert!(tokio::time::timeout(LOCK_POLL * 3, Loads::lock(&cluster_dir)).await.is_err());
        drop(first);

        let mut second = Loads::lock(&cluster_dir).await.unwrap();
        assert!(second.is_unfinished(&partial) && !second.is_unfinished(&whole));
        second.begin(&later).unwrap();
        assert_eq!(cluster_dir.unfinished_loads().unwrap(), [partial, later].into());
    }
}
