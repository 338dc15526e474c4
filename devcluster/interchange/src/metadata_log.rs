//! Reads the metadata log of a node without changing it: the metadata at its end, and the state of the quorum.
//!
//! A log ends at its first invalid batch, as after a node's own recovery.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use kr_log::layout::{self, FileKind, SnapshotFileState};
use kr_metadata::Image;
use kr_metadata::snapshot::Snapshot;
use kr_wire::batch::{Batch, Batches};
use kr_wire::compression::Limit;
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
        let LogFiles { segments, latest_snapshot } = LogFiles::list(dir)?;

        let mut log = Self::default();
        if let Some((end, epoch, path)) = latest_snapshot {
            log.load_snapshot(&path)?;
            log.end = end;
            log.epoch = epoch;
        }

        let mut segments_end = Offset::ZERO;
        for (index, (_, path)) in segments.iter().enumerate() {
            // A segment that has only records of the snapshot is listed, but not replayed.
            let next_base = segments.get(index + 1).map(|(base, _)| *base);
            if let Some(next_base) = next_base
                && next_base <= log.end
            {
                let size = fs::metadata(path).map_err(InterchangeError::at("read", path))?.len();
                log.segments.push((path.clone(), size));
                segments_end = next_base;
            } else if log.damaged.is_none() {
                segments_end = log.replay_segment(path)?.unwrap_or(segments_end);
            }
        }
        // Segments that end before the snapshot would leave a gap in a copy.
        if segments_end != log.end {
            log.segments.clear();
        }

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

    /// Applies the new batches of a segment. Returns the end offset of its last valid batch.
    fn replay_segment(&mut self, path: &Path) -> Result<Option<Offset>, InterchangeError> {
        let bytes = fs::read(path).map_err(InterchangeError::at("read", path))?;
        let mut valid = 0;
        let mut end = None;
        for batch in Batches::new(&bytes) {
            let batch = batch.ok().filter(|batch| batch.verify_crc().is_ok());
            let Some(batch) = batch.filter(|batch| batch.header.base_offset <= self.end) else {
                // A crash can leave zeros at the end of a file.
                self.damaged = bytes[valid..].iter().any(|byte| *byte != 0).then(|| path.to_owned());
                break;
            };
            if batch.header.next_offset() > self.end {
                self.replay_batch(&batch).map_err(|why| unreadable(path, why))?;
            }
            valid = batch.range().end;
            end = Some(batch.header.next_offset());
        }

        if valid > 0 {
            self.segments.push((path.to_owned(), valid as u64));
        }
        Ok(end)
    }

    fn replay_batch(&mut self, batch: &Batch<'_>) -> Result<(), String> {
        let payload = batch.payload(Limit::default()).map_err(|error| error.to_string())?;
        for record in payload.records() {
            let record = record.map_err(|error| error.to_string())?;
            let at = |error: &dyn std::fmt::Display| format!("record {}: {error}", record.offset);
            if !batch.header.attributes.is_control() {
                let decoded = MetadataRecord::decode(record.value.unwrap_or_default());
                self.apply(&decoded.map_err(|error| at(&error))?.0).map_err(|error| at(&error))?;
            } else if let Ok(control) = ControlRecord::decode(record.key, record.value) {
                self.apply_control(&control);
            }
        }
        self.end = batch.header.next_offset();
        self.epoch = batch.header.partition_leader_epoch.unwrap_or(self.epoch);
        self.appended_ms = batch.header.max_timestamp;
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

/// Files in the directory of a metadata log.
struct LogFiles {
    /// Base offset and path of each segment, in order.
    segments: Vec<(Offset, PathBuf)>,
    /// End offset, epoch and path of the latest complete snapshot.
    latest_snapshot: Option<(Offset, LeaderEpoch, PathBuf)>,
}

impl LogFiles {
    fn list(dir: &Path) -> Result<Self, InterchangeError> {
        let mut segments = Vec::new();
        let mut snapshots = Vec::new();
        for entry in fs::read_dir(dir).map_err(InterchangeError::at("read", dir))? {
            let entry = entry.map_err(InterchangeError::at("read", dir))?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let segment = layout::parse_offset_file(&name);
            let segment = segment.filter(|file| file.kind == FileKind::Log && file.leftover.is_none());
            segments.extend(segment.map(|file| (file.offset, entry.path())));
            // The snapshot at offset 0 has the bootstrap records, which the log repeats.
            let snapshot = layout::parse_snapshot_file(&name)
                .filter(|file| file.state == SnapshotFileState::Complete && file.end_offset > Offset::ZERO);
            snapshots.extend(snapshot.map(|file| (file.end_offset, file.epoch, entry.path())));
        }
        segments.sort();
        Ok(Self { segments, latest_snapshot: snapshots.into_iter().max() })
    }
}

fn unreadable(path: &Path, why: impl std::fmt::Display) -> InterchangeError {
    InterchangeError::refused(
        format!("cannot read the metadata in {}: {why}", path.display()),
        "the file is damaged, or a release after Apache Kafka 4.4 wrote it",
    )
}
