//! Partitions with properties that a broker asks for often.
//!
//! A broker can have 100,000 partitions, most of them without records. Going through all of them every second, for periodic
//! tasks or its status, would take a large part of its time.

use std::collections::BTreeSet;

use super::partition::Partition;
use super::partition_map::PartitionMap;
use crate::partition_key::PartitionKey;

/// Partitions by property.
#[derive(Debug, Default)]
pub(super) struct PartitionIndex {
    /// Partitions that have or had records. Only these need flushes, retention, cleaning and checkpoints.
    pub(super) written: BTreeSet<PartitionKey>,
    /// Partitions that this broker leads.
    pub(super) led: PartitionMap<()>,
    /// Led partitions with a replica that is not in the ISR.
    pub(super) incomplete_isr: BTreeSet<PartitionKey>,
    /// Led partitions with an in-sync follower that may lack records. Only these can lose an ISR member.
    pub(super) lagging: BTreeSet<PartitionKey>,
}

impl PartitionIndex {
    /// Updates the entries of a partition after a change. `None` means that it was deleted.
    pub(super) fn update(&mut self, key: PartitionKey, partition: Option<&Partition>) {
        let set = |keys: &mut BTreeSet<PartitionKey>, is_member: bool| match is_member {
            true => keys.insert(key),
            false => keys.remove(&key),
        };
        let led = partition.filter(|partition| partition.is_leader());
        set(&mut self.written, partition.is_some_and(|partition| partition.log.end_offset().0 > 0));
        match led {
            Some(_) => self.led.insert(key, ()),
            None => self.led.remove(&key),
        };
        set(&mut self.incomplete_isr, led.is_some_and(Partition::has_incomplete_isr));
        set(&mut self.lagging, led.is_some_and(|partition| !partition.is_in_step()));
    }
}
