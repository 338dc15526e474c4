//! Options that select topics and partitions by their health.

use clap::Args;
use kr_ops::topic::health::PartitionHealth;

/// Kinds of ill partitions to select.
#[derive(Clone, Copy, Debug, Default, Args)]
pub struct HealthArgs {
    /// Only show topics or partitions with replicas missing from the ISR
    #[arg(long, alias = "under-replicated-partitions")]
    under_replicated: bool,
    /// Only show topics or partitions with fewer in-sync replicas than min.insync.replicas
    #[arg(long, alias = "under-min-isr-partitions")]
    under_min_isr: bool,
    /// Only show topics or partitions with exactly min.insync.replicas in-sync replicas
    #[arg(long, alias = "at-min-isr-partitions")]
    at_min_isr: bool,
    /// Only show topics or partitions without a leader
    #[arg(long, alias = "unavailable-partitions")]
    offline: bool,
}

impl HealthArgs {
    /// Returns true if no filter is selected, so that every partition matches.
    pub fn wants_all(self) -> bool {
        !(self.under_replicated || self.under_min_isr || self.at_min_isr || self.offline)
    }

    /// Returns true if the filter requires `min.insync.replicas`.
    pub fn needs_min_isr(self) -> bool {
        self.under_min_isr || self.at_min_isr
    }

    /// Returns true if a partition with this health matches.
    pub fn wants(self, health: PartitionHealth) -> bool {
        self.wants_all()
            || self.under_replicated && health.is_under_replicated
            || self.under_min_isr && health.is_under_min_isr
            || self.at_min_isr && health.is_at_min_isr
            || self.offline && health.is_offline
    }
}
