//! Updates of the file `leader-epoch-checkpoint`.
//!
//! Replacing a file durably takes milliseconds, and a failover changes the epochs of thousands of logs at once. Flushes
//! therefore write the file in the background. The log writes it directly only if it depends on the content.

use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use super::Log;
use crate::checkpoint;
use crate::disk::{Chore, Disk, DiskFile};
use crate::epoch_cache::EpochCache;
use crate::error::{IoContext, LogError};
use crate::layout::LEADER_EPOCH_CHECKPOINT;

/// Versions of the epochs in memory and in the file.
#[derive(Debug, Default)]
pub(super) struct EpochsFile {
    /// Version in memory, incremented by each change.
    version: u64,
    /// Latest version that is known to be durable.
    durable: u64,
    /// Latest version in the file. It prevents a flush on another thread from writing an older one.
    written: Option<Arc<Mutex<u64>>>,
    /// Content of the file when the log was opened.
    found: EpochCache,
}

impl EpochsFile {
    /// Creates the state for a file that was just read.
    pub(super) fn found(epochs: &EpochCache) -> Self {
        Self { found: epochs.clone(), ..Self::default() }
    }

    /// Records a change of the epochs in memory.
    pub(super) fn changed(&mut self) {
        self.version += 1;
    }

    pub(super) fn version(&self) -> u64 {
        self.version
    }

    /// Records that a flush has made a version durable.
    pub(super) fn flushed(&mut self, version: u64) {
        self.durable = self.durable.max(version);
    }

    /// Keeps flushes that have not begun from writing the file, whose path may soon belong to another log.
    pub(super) fn cancel_saves(&self) {
        if let Some(Ok(mut written)) = self.written.as_deref().map(Mutex::try_lock) {
            *written = u64::MAX;
        }
    }

    fn is_saved(&self) -> bool {
        self.durable >= self.version
    }

    fn written(&mut self) -> Arc<Mutex<u64>> {
        Arc::clone(self.written.get_or_insert_default())
    }
}

impl Log {
    fn epochs_path(&self) -> PathBuf {
        self.dir.path.join(LEADER_EPOCH_CHECKPOINT)
    }

    /// Writes the epochs to their file if it is outdated.
    ///
    /// **Durability:** the file is durable when the function returns.
    pub(super) fn save_epochs(&mut self) -> Result<(), LogError> {
        if let Some(save) = self.epochs_to_save() {
            save.sync().at("write", &self.epochs_path())?;
            self.epochs_file.flushed(self.epochs_file.version());
        }
        Ok(())
    }

    /// Writes the epochs as a [`Chore`], so that the next flush does not wait for their file. Only for a log that is always
    /// recovered from its start, which restores the epochs.
    pub fn defer_epochs(&mut self) -> Result<(), LogError> {
        if let Some(save) = self.epochs_to_save() {
            let chore = Chore::replace(save.path.clone(), save.content.as_bytes());
            self.dir.disk.defer(chore).at("write", &save.path)?;
            self.epochs_file.flushed(save.version);
        }
        Ok(())
    }

    /// Writes the epochs to their file if it is outdated. The file is not durable yet.
    ///
    /// Epochs without records are not written, because they are removed anyway when the log is opened. After an
    /// election, most logs have no other change, so this avoids thousands of writes.
    pub(super) fn put_epochs(&mut self) -> Result<(), LogError> {
        let with_records = |epochs: &EpochCache| {
            let mut epochs = epochs.clone();
            epochs.truncate_from_end(self.end);
            epochs
        };
        let is_unwritten = self.epochs_file.written.is_none();
        if is_unwritten && with_records(&self.epochs_file.found) == with_records(&self.epochs) {
            return Ok(());
        }
        match self.epochs_to_save() {
            Some(save) => save.put().at("write", &self.epochs_path()),
            None => Ok(()),
        }
    }

    /// Returns an object that writes the epochs when it is synced. Returns `None` if they are already durable.
    pub(super) fn epochs_to_save(&mut self) -> Option<SaveEpochs> {
        if self.epochs_file.is_saved() || !self.has_dir {
            return None;
        }
        Some(SaveEpochs {
            disk: Arc::clone(&self.dir.disk),
            path: self.epochs_path(),
            content: checkpoint::epochs_text(&self.epochs),
            version: self.epochs_file.version(),
            written: self.epochs_file.written(),
        })
    }
}

/// Entry for the epoch file in a list of files to sync. Syncing it replaces the file.
#[derive(Debug)]
pub(super) struct SaveEpochs {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    content: String,
    version: u64,
    written: Arc<Mutex<u64>>,
}

impl SaveEpochs {
    fn put(&self) -> io::Result<()> {
        self.write(|| self.disk.put(&self.path, self.content.as_bytes(), false))
    }

    fn write(&self, write: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
        // The value is a single number, so it is valid even if another thread has panicked.
        let mut written = self.written.lock().unwrap_or_else(PoisonError::into_inner);
        if *written >= self.version {
            return Ok(());
        }
        match write() {
            Ok(()) => {
                *written = self.version;
                Ok(())
            }
            // The directory was renamed because its partition was deleted, so it does not have to be durable.
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            Err(error) => Err(error),
        }
    }
}

impl DiskFile for SaveEpochs {
    fn read_at(&self, _buffer: &mut [u8], _at: u64) -> io::Result<usize> {
        Err(io::ErrorKind::Unsupported.into())
    }

    fn write_at(&self, _bytes: &[u8], _at: u64) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    fn set_len(&self, _len: u64) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    fn len(&self) -> io::Result<u64> {
        Ok(self.content.len() as u64)
    }

    fn sync(&self) -> io::Result<()> {
        self.write(|| self.disk.replace(&self.path, self.content.as_bytes()))
    }
}
