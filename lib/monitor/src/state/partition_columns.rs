//! Data for filtering and sorting all partitions and topics, stored contiguously. The topics themselves are spread over
//! memory, so that reading 100,000 partitions in sorted order would cause a cache miss for each.
//!
//! ```text
//!  topics   orders     payments
//!  starts   0          3            5
//!  facts    o0 o1 o2   p0 p1
//!  names    orderspayments
//! ```

use kr_wire::ids::{LeaderEpoch, NodeId};

use crate::snapshot::{Partition, TopicColumns};

/// Numbers of all partitions, and names of all topics.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionColumns {
    /// Index of each topic's first partition; the last entry is the end.
    starts: Vec<u32>,
    facts: Vec<Facts>,
    /// Start of each topic's name; the last entry is the end.
    name_starts: Vec<u32>,
    /// Names in lower case.
    names: String,
}

impl Default for PartitionColumns {
    fn default() -> Self {
        Self { starts: vec![0], facts: Vec::new(), name_starts: vec![0], names: String::new() }
    }
}

/// Numbers of one partition; -1 stands for a missing value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Facts {
    /// Leader.
    pub leader: i32,
    /// Leader epoch.
    pub epoch: i32,
    /// Preferred leader, which is the first replica.
    pub preferred: i32,
    /// Number of replicas.
    pub replicas: i32,
    /// Number of in-sync replicas.
    pub isr: i32,
}

impl Facts {
    fn of(partition: &Partition<'_>) -> Self {
        let count = |nodes: &[NodeId]| i32::try_from(nodes.len()).unwrap_or(i32::MAX);
        Self {
            leader: NodeId::to_wire(partition.leader),
            epoch: LeaderEpoch::to_wire(partition.epoch),
            preferred: NodeId::to_wire(partition.replicas.first().copied()),
            replicas: count(partition.replicas),
            isr: count(partition.isr),
        }
    }
}

/// Converts a length to an offset.
fn offset(length: usize) -> u32 {
    u32::try_from(length).expect("a cluster has fewer than 2^32 partitions and less than 4 GiB of names")
}

impl PartitionColumns {
    /// Appends a topic.
    pub fn add(&mut self, topic: &TopicColumns) {
        self.facts.extend(topic.partitions().map(|(_, partition)| Facts::of(&partition)));
        self.names.push_str(&topic.name.to_lowercase());
        self.close();
    }

    /// Copies a topic from the columns of the previous snapshot, by its index there.
    pub fn add_known(&mut self, before: &Self, topic: usize) {
        let range = |starts: &[u32]| starts[topic] as usize..starts[topic + 1] as usize;
        self.facts.extend_from_slice(&before.facts[range(&before.starts)]);
        self.names.push_str(&before.names[range(&before.name_starts)]);
        self.close();
    }

    fn close(&mut self) {
        self.starts.push(offset(self.facts.len()));
        self.name_starts.push(offset(self.names.len()));
    }

    /// Returns the partitions of a topic by its index; empty if there is no such topic.
    pub fn topic(&self, topic: usize) -> &[Facts] {
        let range = self.starts.get(topic).zip(self.starts.get(topic + 1));
        range.map_or(&[], |(start, end)| &self.facts[*start as usize..*end as usize])
    }

    /// Returns for each topic whether its name contains a word, which must be in lower case.
    pub fn names_containing(&self, word: &str) -> Vec<bool> {
        let ends = &self.name_starts[1..];
        let name = |(start, end): (&u32, &u32)| &self.names[*start as usize..*end as usize];
        self.name_starts.iter().zip(ends).map(|range| name(range).contains(word)).collect()
    }
}
