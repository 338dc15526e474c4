//! Counts the partitions of the true state. The screen and the commands are both compared with these numbers.

use std::ops::RangeInclusive;

use super::truth::{Partition, PartitionState, Truth};

/// Kind of partition that is counted. The numbers are brokers.
#[derive(Clone, Copy, Debug)]
pub enum Counted {
    All,
    Offline,
    /// Below min ISR, with a leader.
    BelowMin,
    /// Offline or below min ISR.
    Unwritable,
    UnderReplicated,
    NotPreferred,
    LedBy(u64),
    Preferring(u64),
    HostedBy(u64),
    OutOfSyncOn(u64),
    MovedWithout(u64),
    BelowMinWithout(u64),
    OfflineWithout(u64),
}

impl Counted {
    /// Returns the possible numbers among the partitions whose names have this prefix. There are several only if a change
    /// may or may not be committed.
    pub fn among(self, prefix: &str, truth: &Truth) -> RangeInclusive<usize> {
        let mut least = 0;
        let mut most = 0;
        for (_, partition) in truth.partitions.iter().filter(|(name, _)| name.starts_with(prefix)) {
            let includes = |state| self.includes(partition, state, truth);
            least += usize::from(partition.current().iter().all(includes));
            most += usize::from(partition.current().iter().any(includes));
        }
        least..=most
    }

    fn includes(self, partition: &Partition, state: &PartitionState, truth: &Truth) -> bool {
        let leader = state.leader.filter(|node| truth.running.contains(node));
        let in_sync = state.isr.len();
        let required = partition.min_isr.min(partition.replicas.len());
        match self {
            Self::All => true,
            Self::Offline => leader.is_none(),
            Self::BelowMin => leader.is_some() && in_sync < required,
            Self::Unwritable => leader.is_none() || in_sync < required,
            Self::UnderReplicated => in_sync < partition.replicas.len(),
            Self::NotPreferred => leader.is_some_and(|node| node != partition.preferred),
            Self::LedBy(node) => leader == Some(node),
            Self::Preferring(node) => partition.preferred == node,
            Self::HostedBy(node) => partition.replicas.contains(&node),
            Self::OutOfSyncOn(node) => {
                partition.replicas.contains(&node)
                    && !(state.isr.contains(&node) && truth.running.contains(&node))
            }
            Self::MovedWithout(node) => leader == Some(node) && in_sync > 1,
            Self::BelowMinWithout(node) => {
                state.isr.contains(&node) && (1..required).contains(&(in_sync - 1))
            }
            Self::OfflineWithout(node) => state.isr.contains(&node) && in_sync == 1,
        }
    }
}
