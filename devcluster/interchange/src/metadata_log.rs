//! State at the end of a node's metadata log: the metadata, and the voters of the quorum.
//!
//! [`kr_log::metadata_dir`] reads the batches. A log ends at its first invalid one, as after a node's own recovery.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use kr_log::layout;
use kr_log::metadata_dir::{MetadataDir, MetadataDirError};
use kr_metadata::Image;
use kr_metadata::snapshot::Snapshot;
use kr_wire::control::ControlRecord;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::quorum_state::{QuorumState, QuorumStateVersion};

use crate::error::InterchangeError;

/// Values of `ZkMigrationState` from the start of a migration until it is finalized.
const MIGRATING_STATES: [i8; 2] = [1, 2];

/// Content of a `__cluster_metadata-0` directory.
#[derive(Debug, Default)]
pub(crate) struct MetadataLog {
    /// Metadata after the last record.
    pub(crate) image: Image,
    /// End offset of the log.
    pub(crate) end: Offset,
    /// Epoch of the last record.
    pub(crate) epoch: LeaderEpoch,
    /// Append time of the last record, in milliseconds since 1970.
    pub(crate) appended_ms: i64,
    /// Segments up to the end offset, with their valid sizes in bytes. Empty if a snapshot is newer than all of them.
    pub(crate) segments: Vec<(PathBuf, u64)>,
    /// Voters of the quorum.
    pub(crate) voters: BTreeSet<NodeId>,
    /// True if the voters are stored in the log (KIP-853).
    pub(crate) has_dynamic_quorum: bool,
    /// True if a migration from ZooKeeper has begun and is not finalized.
    pub(crate) is_migrating: bool,
    /// Segment in which the log ends early, because it is damaged or records before it are missing.
    pub(crate) damaged: Option<PathBuf>,
}

impl MetadataLog {
    /// Returns the log that would win an election among those in these log directories, or `None` if none has
    /// metadata. Fails only if no log can be read.
    pub(crate) fn most_complete<'a>(
        log_dirs: impl IntoIterator<Item = &'a Path>,
    ) -> Result<Option<Self>, InterchangeError> {
        let mut best: Option<Self> = None;
        let mut failure = None;
        let rank = |log: &Self| (log.epoch, log.end, log.damaged.is_none());
        let dirs = log_dirs.into_iter().map(|dir| dir.join(layout::METADATA_DIR));
        for dir in dirs.filter(|dir| dir.is_dir()) {
            match Self::read(&dir) {
                Ok(log) if log.image.metadata_version().is_none() && log.damaged.is_none() => {}
                Ok(log) if best.as_ref().is_none_or(|best| rank(best) < rank(&log)) => best = Some(log),
                Ok(_) => {}
                Err(error) => failure = failure.or(Some(error)),
            }
        }

        match (best, failure) {
            (None, Some(error)) => Err(error),
            (best, _) => Ok(best),
        }
    }

    /// Reads the directory of a metadata log: the latest snapshot, the batches after it, and the state of the quorum.
    fn read(dir: &Path) -> Result<Self, InterchangeError> {
        let files = MetadataDir::list(dir).map_err(read_error)?;

        let mut log = Self::default();
        // The snapshot at offset 0 has the bootstrap records, which the log repeats.
        if let Some((file, path)) =
            files.snapshot_up_to(None).filter(|(file, _)| file.end_offset > Offset::ZERO)
        {
            log.load_snapshot(path)?;
            log.end = file.end_offset;
            log.epoch = file.epoch;
        }

        let read = files.read_from(log.end).map_err(read_error)?;
        for batch in &read.batches {
            for (offset, record) in (batch.base_offset.0..).zip(&batch.records) {
                log.apply(record).map_err(|why| unreadable(dir, format!("record {offset}: {why}")))?;
            }
        }
        read.control.iter().for_each(|record| log.apply_control(record));

        if let Some(last) = read.last {
            log.epoch = last.partition_leader_epoch.unwrap_or(log.epoch);
            log.appended_ms = last.max_timestamp;
        }
        log.end = read.end;
        log.segments = read.segments;
        log.damaged = read.damage.map(|(path, _)| path);
        log.read_quorum_state(&dir.join(layout::QUORUM_STATE));
        Ok(log)
    }

    fn load_snapshot(&mut self, path: &Path) -> Result<(), InterchangeError> {
        let bytes = fs::read(path).map_err(InterchangeError::at("read", path))?;
        let snapshot = Snapshot::read(&bytes).map_err(|error| unreadable(path, error))?;
        snapshot
            .records
            .iter()
            .try_for_each(|record| self.apply(record))
            .map_err(|why| unreadable(path, why))?;
        snapshot.control.iter().for_each(|record| self.apply_control(record));
        self.appended_ms = snapshot.last_contained_ms;
        Ok(())
    }

    fn apply(&mut self, record: &MetadataRecord) -> Result<(), String> {
        if let MetadataRecord::ZkMigrationState(state) = record {
            self.is_migrating = MIGRATING_STATES.contains(&state.zk_migration_state);
        }
        self.image.apply(record).map_err(|error| error.to_string())
    }

    fn apply_control(&mut self, record: &ControlRecord) {
        match record {
            ControlRecord::KraftVoters(set) => {
                self.has_dynamic_quorum = true;
                self.voters = set.voters.iter().map(|voter| voter.voter_id).collect();
            }
            ControlRecord::LeaderChange(change) if !self.has_dynamic_quorum => {
                self.voters = change.voters.iter().map(|voter| voter.voter_id).collect();
            }
            _ => {}
        }
    }

    /// Completes the voters. A snapshot of a static quorum does not name them.
    fn read_quorum_state(&mut self, path: &Path) {
        let state = kr_text::file::read(path).ok().and_then(|text| QuorumState::parse(&text).ok());
        match state.map(|state| state.version) {
            Some(QuorumStateVersion::V0 { current_voters: Some(voters) }) if self.voters.is_empty() => {
                self.voters = voters.into_iter().collect();
            }
            Some(QuorumStateVersion::V1 { .. }) => self.has_dynamic_quorum = true,
            _ => {}
        }
        if self.voters.is_empty() {
            self.voters = self.image.controllers().map(|controller| controller.id).collect();
        }
    }
}

fn read_error(error: MetadataDirError) -> InterchangeError {
    match error {
        MetadataDirError::Read { path, source } => InterchangeError::at("read", &path)(source),
        MetadataDirError::Batch { path, source, .. } => unreadable(&path, source),
        MetadataDirError::Record { path, offset, source } => {
            unreadable(&path, format!("record {offset}: {source}"))
        }
        MetadataDirError::Gap { ref path, .. } => unreadable(path, &error),
    }
}

fn unreadable(path: &Path, why: impl std::fmt::Display) -> InterchangeError {
    InterchangeError::refused(
        format!("cannot read the metadata in {}: {why}", path.display()),
        "the file is damaged, or a release after Apache Kafka 4.4 wrote it",
    )
}
