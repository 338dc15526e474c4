//! Replication factor of a topic. Kafka stores only the replicas of each partition, and their numbers can differ.

use std::fmt;

/// Range of the numbers of replicas among the partitions of a topic. It is 0 if the cluster lists no replicas.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReplicationFactor {
    /// Number of replicas that every partition has. Reports that need a single number use this one.
    pub lowest: usize,
    /// Number of replicas of the best protected partition. A copy of the topic gets this one.
    pub highest: usize,
}

impl ReplicationFactor {
    /// Creates the factor from the number of replicas of each partition.
    pub fn from_counts(counts: impl IntoIterator<Item = usize>) -> Self {
        let mut counts = counts.into_iter();
        let first = counts.next().unwrap_or(0);
        counts.fold(Self { lowest: first, highest: first }, |range, count| Self {
            lowest: range.lowest.min(count),
            highest: range.highest.max(count),
        })
    }

    /// Returns true if the partitions differ in their number of replicas.
    pub fn is_mixed(self) -> bool {
        self.lowest != self.highest
    }
}

/// Writes `3`, or `1-3` for a mixed factor.
impl fmt::Display for ReplicationFactor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_mixed() { write!(f, "{}-{}", self.lowest, self.highest) } else { self.lowest.fmt(f) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn factor_is_a_range_only_if_partitions_differ() {
        for (counts, text) in [(&[3, 3][..], "3"), (&[2, 3, 1], "1-3"), (&[1, 1, 3], "1-3"), (&[], "0")] {
            assert_eq!(ReplicationFactor::from_counts(counts.iter().copied()).to_string(), text);
        }
    }
}
