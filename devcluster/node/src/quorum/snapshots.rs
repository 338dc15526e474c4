//! Schedule of metadata snapshots (KIP-630). Each node creates its own snapshots.

use std::time::Duration;

use kr_metadata::snapshot;
use kr_raft::{Snapshot, SnapshotId};
use kr_wire::time::Mono;

use super::Quorum;
use super::driver::QuorumDriver;
use super::voter_records::version_and_voters;
use crate::config::Settings;
use crate::output::Level;

/// Interval between two checks for old snapshots (Kafka: 60 s).
const CLEAN_INTERVAL: Duration = Duration::from_secs(60);

/// Snapshots of a node, oldest first, and their schedule.
#[derive(Debug)]
pub(crate) struct Snapshots {
    list: Vec<Held>,
    /// Number of bytes applied since the last snapshot.
    pub(crate) bytes_since: u64,
    last_at: Mono,
    clean_at: Mono,
}

/// Snapshot, with the time at which it was created here or found at startup.
#[derive(Clone, Copy, Debug)]
struct Held {
    snapshot: Snapshot,
    at: Mono,
}

impl Snapshots {
    pub(crate) fn new(found: &[Snapshot], now: Mono) -> Self {
        let list = found.iter().map(|snapshot| Held { snapshot: *snapshot, at: now }).collect();
        Self { list, bytes_since: 0, last_at: now, clean_at: now + CLEAN_INTERVAL }
    }

    pub(crate) fn next_deadline(&self) -> Mono {
        self.clean_at
    }

    /// Adds a snapshot that was created or installed.
    pub(crate) fn add(&mut self, snapshot: Snapshot, now: Mono) {
        self.list.push(Held { snapshot, at: now });
        self.bytes_since = 0;
        self.last_at = now;
    }

    fn is_due(&self, settings: &Settings, now: Mono) -> bool {
        self.bytes_since > 0
            && (self.bytes_since >= settings.snapshot_bytes
                || now - self.last_at >= settings.snapshot_interval)
    }

    /// Returns a snapshot that can be deleted, and the next newer one.
    fn obsolete(&self, log_bytes: u64, settings: &Settings, now: Mono) -> Option<(SnapshotId, SnapshotId)> {
        let [oldest, next, ..] = self.list.as_slice() else { return None };
        let size = log_bytes + self.list.iter().map(|held| held.snapshot.size.max(0) as u64).sum::<u64>();
        let due = size > settings.metadata_retention_bytes || now - oldest.at > settings.metadata_retention;
        due.then_some((oldest.snapshot.id, next.snapshot.id))
    }
}

/// Divisor of `metadata.log.max.record.bytes.between.snapshots`. If more bytes than the result were applied since the
/// last snapshot, a clean stop writes a new one, so that the next start has less to replay.
const REPLAYED_AT_START: u64 = 20;

impl QuorumDriver<'_> {
    /// Writes a snapshot if it is due and no metadata transaction is open.
    pub(crate) fn maybe_snapshot(&mut self) {
        if !self.quorum.snapshots.is_due(&self.env.settings, self.env.now.mono)
            || self.quorum.in_transaction()
        {
            return;
        }
        if let Some(snapshot) = self.write_snapshot() {
            self.raft_event(kr_raft::Event::SnapshotCreated { snapshot });
        }
    }

    /// Writes a snapshot before the node stops, if the next start would otherwise replay many records.
    pub(crate) fn snapshot_for_restart(&mut self) {
        let is_worth_it =
            self.quorum.snapshots.bytes_since > self.env.settings.snapshot_bytes / REPLAYED_AT_START;
        if is_worth_it && !self.quorum.in_transaction() {
            self.write_snapshot();
        }
    }

    fn write_snapshot(&mut self) -> Option<Snapshot> {
        let id = self.quorum.snapshot_id()?;
        let records = self.quorum.image().records();
        let control = version_and_voters(self.quorum.raft.voters_below(id.end));
        let bytes = snapshot::write_with(&records, &control, id.epoch, self.quorum.applied_ms());
        let written = self.quorum.store.write_snapshot(id, &bytes);
        let snapshot = self.env.must(written, "a snapshot")?;
        self.env.log(Level::Info, format!("wrote the metadata snapshot {id} of {} bytes", bytes.len()));
        self.quorum.snapshots.add(snapshot, self.env.now.mono);
        Some(snapshot)
    }

    /// Deletes old snapshots, and log segments that newer snapshots cover.
    pub(crate) fn clean_snapshots(&mut self) {
        let now = self.env.now;
        if self.quorum.snapshots.clean_at > now.mono {
            return;
        }
        self.quorum.snapshots.clean_at = now.mono + CLEAN_INTERVAL;
        while let Some((old, next)) =
            self.quorum.snapshots.obsolete(self.quorum.log.size_bytes(), &self.env.settings, now.mono)
        {
            if next.end > self.quorum.committed() {
                break;
            }
            let high_watermark = self.quorum.committed();
            let log = &mut self.quorum.log;
            let moved = log.advance_start(next.end).and_then(|()| log.retain(high_watermark, now));
            let removed = self.quorum.store.remove_snapshot(old);
            self.env.must(moved, "the metadata log");
            self.env.must(removed, "a snapshot");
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
