//! Quorum-state file and metadata snapshots, which are stored in the directory of the metadata log (KIP-595, KIP-630).
//!
//! Only reads and writes files.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use kr_log::layout::{self, SnapshotFileState};
use kr_log::{Chore, Disk};
use kr_metadata::{Image, snapshot};
use kr_raft::{Election, Snapshot, SnapshotId, VoterSet};
use kr_wire::quorum_state::{QuorumState, QuorumStateVersion};

use super::voter_records::voters_in;

/// Metadata in a snapshot, and its voters if the quorum is dynamic.
pub(crate) type Loaded = (Image, Option<VoterSet>);

/// Files of `__cluster_metadata-0`, except for its segments.
pub(crate) struct QuorumStore {
    disk: Arc<dyn Disk>,
    dir: PathBuf,
}

/// Error of a file in the metadata directory.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// I/O error.
    #[error("cannot {action} {}: {source}", path.display())]
    Io {
        /// Failed operation.
        action: &'static str,
        /// Path of the file.
        path: PathBuf,
        /// Error of the operating system.
        source: io::Error,
    },
    /// The content of the file is invalid.
    #[error("{} cannot be read: {reason}", path.display())]
    Unreadable {
        /// Path of the file.
        path: PathBuf,
        /// Description of the problem.
        reason: String,
    },
}

fn io_error(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> StoreError {
    let path = path.to_owned();
    move |source| StoreError::Io { action, path, source }
}

impl QuorumStore {
    pub(crate) fn new(disk: Arc<dyn Disk>, dir: PathBuf) -> Self {
        Self { disk, dir }
    }

    /// Reads the quorum-state file. Returns `None` if it does not exist, or if a power failure has left it empty.
    pub(crate) fn read_election(&self) -> Result<Option<Election>, StoreError> {
        let path = self.dir.join(layout::QUORUM_STATE);
        if !self.disk.exists(&path) {
            return Ok(None);
        }
        let bytes = self.disk.read(&path).map_err(io_error("read", &path))?;
        if bytes.is_empty() {
            return Ok(None);
        }
        let state = QuorumState::parse(&String::from_utf8_lossy(&bytes))
            .map_err(|error| StoreError::Unreadable { path, reason: error.to_string() })?;
        let directory = match state.version {
            QuorumStateVersion::V0 { .. } => None,
            QuorumStateVersion::V1 { voted_directory_id } => voted_directory_id,
        };
        Ok(Some(Election {
            epoch: state.leader_epoch,
            leader: state.leader_id,
            voted: state.voted_id.map(|id| kr_raft::ReplicaKey { id, directory }),
        }))
    }

    /// Replaces the quorum-state file, in the version for these voters. It is durable when the function returns.
    pub(crate) fn write_election(&self, election: &Election, voters: &VoterSet) -> Result<(), StoreError> {
        let path = self.dir.join(layout::QUORUM_STATE);
        let state = QuorumState {
            leader_id: election.leader,
            leader_epoch: election.epoch,
            voted_id: election.voted.map(|key| key.id),
            version: if voters.kraft_version() == 0 && !voters.is_empty() {
                QuorumStateVersion::V0 { current_voters: Some(voters.ids().collect()) }
            } else {
                QuorumStateVersion::V1 { voted_directory_id: election.voted.and_then(|key| key.directory) }
            },
        };
        self.disk.replace(&path, state.to_json().as_bytes()).map_err(io_error("write", &path))
    }

    /// Lists the snapshots on disk, oldest first. Deletes incomplete ones.
    pub(crate) fn load_snapshots(&self) -> Result<Vec<Snapshot>, StoreError> {
        if !self.disk.exists(&self.dir) {
            return Ok(Vec::new());
        }
        let mut found = Vec::new();
        for entry in self.disk.list(&self.dir).map_err(io_error("list", &self.dir))? {
            let unfinished = entry.name.strip_suffix(".tmp");
            let Some(file) = layout::parse_snapshot_file(unfinished.unwrap_or(&entry.name)) else { continue };
            let id = SnapshotId { end: file.end_offset, epoch: file.epoch };
            match if unfinished.is_some() { SnapshotFileState::Part } else { file.state } {
                SnapshotFileState::Part | SnapshotFileState::Deleted => {
                    let path = self.dir.join(&entry.name);
                    self.disk.remove_file(&path).map_err(io_error("remove", &path))?;
                }
                // The bootstrap snapshot (0, 0) contains no metadata and is never sent to other nodes.
                SnapshotFileState::Complete if id == SnapshotId::default() => {}
                SnapshotFileState::Complete => found.push(Snapshot { id, size: entry.len as i64 }),
            }
        }
        found.sort();
        Ok(found)
    }

    /// Loads the metadata and the voters from the latest snapshot. Without one, the voters are those of the bootstrap
    /// snapshot.
    pub(crate) fn load_snapshot(&self, latest: Option<SnapshotId>) -> Result<Loaded, StoreError> {
        let path = self.snapshot_path(latest.unwrap_or_default());
        if latest.is_none() && !self.disk.exists(&path) {
            return Ok((Image::default(), None));
        }
        // Records in the bootstrap snapshot are not metadata yet. The first active controller appends them.
        let (image, voters) = self.load(&path)?;
        Ok((if latest.is_some() { image } else { Image::default() }, voters))
    }

    fn load(&self, path: &Path) -> Result<Loaded, StoreError> {
        let bytes = self.disk.read(path).map_err(io_error("read", path))?;
        let loaded =
            snapshot::Snapshot::read(&bytes).and_then(|read| Ok((read.image()?, voters_in(&read.control))));
        loaded.map_err(|error| StoreError::Unreadable { path: path.to_owned(), reason: error.to_string() })
    }

    /// Reads a part of a snapshot for another node.
    pub(crate) fn read_snapshot(
        &self,
        id: SnapshotId,
        position: i64,
        max_bytes: usize,
    ) -> Result<Bytes, StoreError> {
        let path = self.snapshot_path(id);
        let file = self.disk.open(&path, false).map_err(io_error("open", &path))?;
        let len = file.len().map_err(io_error("read", &path))?;
        let position = u64::try_from(position).unwrap_or(0).min(len);
        let size = usize::try_from(len - position).unwrap_or(usize::MAX).min(max_bytes);
        let mut buffer = vec![0; size];
        let read = file.read_at(&mut buffer, position).map_err(io_error("read", &path))?;
        buffer.truncate(read);
        Ok(buffer.into())
    }

    /// Appends bytes to a partial snapshot.
    pub(crate) fn append_snapshot(
        &self,
        id: SnapshotId,
        position: i64,
        bytes: &[u8],
    ) -> Result<(), StoreError> {
        let path = self.part_path(id);
        let position = u64::try_from(position).unwrap_or(0);
        let file = self.disk.open(&path, true).map_err(io_error("open", &path))?;
        if position == 0 {
            file.set_len(0).map_err(io_error("write", &path))?;
        }
        file.write_at(bytes, position).map_err(io_error("write", &path))
    }

    /// Deletes a partial snapshot.
    pub(crate) fn drop_snapshot(&self, id: SnapshotId) -> Result<(), StoreError> {
        let path = self.part_path(id);
        if self.disk.exists(&path) {
            self.disk.remove_file(&path).map_err(io_error("remove", &path))?;
        }
        Ok(())
    }

    /// Completes a fetched snapshot and loads it. It is durable when the function returns.
    pub(crate) fn install_snapshot(&self, id: SnapshotId) -> Result<Loaded, StoreError> {
        let part = self.part_path(id);
        let loaded = self.load(&part)?;
        self.disk.open(&part, false).and_then(|file| file.sync()).map_err(io_error("sync", &part))?;
        self.disk.rename(&part, &self.snapshot_path(id)).map_err(io_error("rename", &part))?;
        self.disk.sync_dir(&self.dir).map_err(io_error("sync", &self.dir))?;
        Ok(loaded)
    }

    /// Writes a snapshot that this node created, as a chore. It is durable before the segments that it covers are deleted.
    pub(crate) fn write_snapshot(&self, id: SnapshotId, bytes: &[u8]) -> Result<Snapshot, StoreError> {
        let path = self.snapshot_path(id);
        self.disk.defer(Chore::replace(path.clone(), bytes)).map_err(io_error("write", &path))?;
        Ok(Snapshot { id, size: bytes.len() as i64 })
    }

    /// Returns the size of a snapshot in bytes.
    pub(crate) fn snapshot_size(&self, id: SnapshotId) -> Option<i64> {
        self.disk.open(&self.snapshot_path(id), false).and_then(|file| file.len()).ok().map(|len| len as i64)
    }

    /// Deletes an old snapshot.
    pub(crate) fn remove_snapshot(&self, id: SnapshotId) -> Result<(), StoreError> {
        let path = self.snapshot_path(id);
        self.disk.defer(Chore::Remove(path.clone())).map_err(io_error("remove", &path))
    }

    fn snapshot_path(&self, id: SnapshotId) -> PathBuf {
        self.dir.join(layout::snapshot_file(id.end, id.epoch))
    }

    fn part_path(&self, id: SnapshotId) -> PathBuf {
        self.dir.join(layout::snapshot_part_file(id.end, id.epoch, 0))
    }
}
