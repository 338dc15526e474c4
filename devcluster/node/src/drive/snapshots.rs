//! Schedule of metadata snapshots (KIP-630). Each node creates its own snapshots.

use std::time::Duration;

use kr_raft::{Snapshot, SnapshotId};
use kr_wire::time::Mono;

use crate::config::Settings;

mod run;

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
