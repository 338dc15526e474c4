//! Writes metadata snapshots, and deletes old ones together with log segments that are no longer needed.

use kr_metadata::snapshot;
use kr_raft::{Snapshot, SnapshotId};

use super::CLEAN_INTERVAL;
use crate::drive::raft::Quorum;
use crate::node::Node;
use crate::output::Level;

/// Divisor of `metadata.log.max.record.bytes.between.snapshots`. If more bytes than the result were applied since the
/// last snapshot, a clean stop writes a new one, so that the next start has less to replay.
const REPLAYED_AT_START: u64 = 20;

impl Node {
    /// Writes a snapshot if it is due and no metadata transaction is open.
    pub(crate) fn maybe_snapshot(&mut self) {
        if !self.quorum.snapshots.is_due(&self.settings, self.now.mono) || self.quorum.in_transaction() {
            return;
        }
        if let Some(snapshot) = self.write_snapshot() {
            self.raft_event(kr_raft::Event::SnapshotCreated { snapshot });
        }
    }

    /// Writes a snapshot before the node stops, if the next start would otherwise replay many records.
    pub(crate) fn snapshot_for_restart(&mut self) {
        let is_worth_it =
            self.quorum.snapshots.bytes_since > self.settings.snapshot_bytes / REPLAYED_AT_START;
        if is_worth_it && !self.quorum.in_transaction() {
            self.write_snapshot();
        }
    }

    fn write_snapshot(&mut self) -> Option<Snapshot> {
        let id = self.quorum.snapshot_id()?;
        let records = self.quorum.image().records();
        let bytes = snapshot::write(&records, id.epoch, self.quorum.applied_ms());
        let written = self.quorum.store.write_snapshot(id, &bytes);
        let snapshot = self.must(written, "a snapshot")?;
        self.log(Level::Info, format!("wrote the metadata snapshot {id} of {} bytes", bytes.len()));
        self.quorum.snapshots.add(snapshot, self.now.mono);
        Some(snapshot)
    }

    /// Deletes old snapshots, and log segments that newer snapshots cover.
    pub(crate) fn clean_snapshots(&mut self) {
        let now = self.now;
        if self.quorum.snapshots.clean_at > now.mono {
            return;
        }
        self.quorum.snapshots.clean_at = now.mono + CLEAN_INTERVAL;
        while let Some((old, next)) =
            self.quorum.snapshots.obsolete(self.quorum.log.size_bytes(), &self.settings, now.mono)
        {
            if next.end > self.quorum.committed() {
                break;
            }
            let high_watermark = self.quorum.committed();
            let log = &mut self.quorum.log;
            let moved = log.advance_start(next.end).and_then(|()| log.retain(high_watermark, now));
            let removed = self.quorum.store.remove_snapshot(old);
            self.must(moved, "the metadata log");
            self.must(removed, "a snapshot");
            self.quorum.snapshots.list.remove(0);
            self.raft_event(kr_raft::Event::LogStartMoved { start: next.end });
        }
    }
}

impl Quorum {
    /// Returns the id for a snapshot of the applied metadata. Returns `None` if there already is one, or if the epoch
    /// is unknown.
    fn snapshot_id(&self) -> Option<SnapshotId> {
        let end = self.applied();
        let epoch = self.log.epochs().epoch_of(end - 1)?;
        let newer = self.snapshots.list.last().is_none_or(|held| held.snapshot.id.end < end);
        (newer && end > self.log.start_offset()).then_some(SnapshotId { end, epoch })
    }
}
