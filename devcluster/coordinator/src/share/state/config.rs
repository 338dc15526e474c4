//! Configs of the share coordinator, each with its Kafka name.

use std::time::Duration;

/// Configuration of a share coordinator. The default is Kafka's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareStateConfig {
    /// `share.coordinator.snapshot.update.records.per.snapshot`: updates of a share partition before its next snapshot.
    pub updates_per_snapshot: i32,
    /// `share.coordinator.write.timeout.ms`: time that a request may wait for its answer.
    pub write_timeout: Duration,
    /// `share.coordinator.cold.partition.snapshot.interval.ms`: age at which an idle state gets a new snapshot, so that
    /// older records can be deleted.
    pub cold_snapshot_interval: Duration,
    /// `share.coordinator.state.topic.prune.interval.ms`: time between two deletions of records that newer snapshots
    /// replace.
    pub prune_interval: Duration,
}

impl Default for ShareStateConfig {
    fn default() -> Self {
        Self {
            updates_per_snapshot: 500,
            write_timeout: Duration::from_secs(5),
            cold_snapshot_interval: Duration::from_secs(300),
            prune_interval: Duration::from_secs(300),
        }
    }
}
