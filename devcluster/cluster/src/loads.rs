//! Records the begin and the end of each load of test data, and lets only one process load at a time.
//!
//! Records in a topic do not prove that their load has ended. Its two lines in [`LOADS`] do. The loading process holds the
//! lock of that file.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::PathBuf;
use std::time::Duration;

use kr_os::lock::{LockedFile, truncate};
use kr_os::private_file::{ExistingFile, open_private};

use crate::cluster_dir::ClusterDir;
use crate::error::UpError;
pub use crate::load_list::Load;
use crate::load_list::{Entry, unfinished_in};
use crate::names::LOADS;

/// Pause between two attempts to take the lock.
const LOCK_POLL: Duration = Duration::from_millis(10);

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

async fn wait_for_lock(file: &File) -> io::Result<LockedFile> {
    loop {
        match LockedFile::try_lock(file.try_clone()?)? {
            Some(locked) => return Ok(locked),
            None => tokio::time::sleep(LOCK_POLL).await,
        }
    }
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
