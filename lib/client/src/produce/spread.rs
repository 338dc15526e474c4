//! Selects partitions for records without a key. Does no I/O.
//!
//! The first records are distributed one by one, so that a few typed lines are spread as users expect. After that, a
//! partition receives [`TURN_BYTES`] before the next one, as in KIP-794. This leads to large batches and equal shares,
//! regardless of the speed of each partition.

use kr_wire::ids::PartitionId;

/// Number of records that are distributed one by one.
const ROUND_ROBIN_RECORDS: u32 = 256;

/// Number of bytes that a partition receives before the next one; the default of Java's `batch.size`.
const TURN_BYTES: usize = 16 * 1024;

/// Current partition of a topic and the records that it has received.
#[derive(Clone, Copy, Debug)]
pub(super) struct KeylessPartitioner {
    at: u32,
    dealt: u32,
    bytes: usize,
}

impl KeylessPartitioner {
    /// Starts at any partition, so that the records of many short runs are not all written to the first one.
    pub fn beginning_at(seed: u32) -> Self {
        Self { at: seed, dealt: 0, bytes: 0 }
    }

    /// Returns the partition for a record of this size. Partitions without a leader are skipped.
    pub fn select(
        &mut self,
        size: usize,
        count: i32,
        has_leader: impl Fn(PartitionId) -> bool,
    ) -> PartitionId {
        let count = count.max(1).unsigned_abs();
        let is_over = self.dealt < ROUND_ROBIN_RECORDS || self.bytes >= TURN_BYTES;
        if is_over {
            let next = |step: u32| self.at.wrapping_add(step) % count;
            let led = (1..=count).map(next).find(|at| has_leader(index(*at)));
            self.at = led.unwrap_or(next(1));
            self.bytes = 0;
            self.dealt = self.dealt.saturating_add(1);
        }
        self.bytes += size;
        index(self.at % count)
    }
}

/// The remainder of a positive `i32` always fits an `i32`.
fn index(at: u32) -> PartitionId {
    PartitionId(at.cast_signed())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shares_of(spread: &mut KeylessPartitioner, records: usize, size: usize, count: i32) -> Vec<usize> {
        let mut shares = vec![0; count as usize];
        for _ in 0..records {
            shares[spread.select(size, count, |_| true).0 as usize] += 1;
        }
        shares
    }

    #[test]
    fn a_few_records_are_distributed_one_by_one() {
        for seed in [0, 7, u32::MAX] {
            assert_eq!(shares_of(&mut KeylessPartitioner::beginning_at(seed), 30, 10, 3), [10, 10, 10]);
        }
    }

    #[test]
    fn many_records_are_distributed_evenly_in_large_batches() {
        let mut spread = KeylessPartitioner::beginning_at(0);
        shares_of(&mut spread, ROUND_ROBIN_RECORDS as usize, 100, 4);
        let first = spread.select(100, 4, |_| true);
        let turn = TURN_BYTES.div_ceil(100);
        let stays = (1..).take_while(|_| spread.select(100, 4, |_| true) == first).count() + 1;
        assert_eq!(stays, turn - 1, "the last record dealt has begun the turn");
        let shares = shares_of(&mut spread, 4 * 10 * turn, 100, 4);
        assert!(shares.iter().all(|share| share.abs_diff(10 * turn) <= turn), "{shares:?}");
    }

    #[test]
    fn runs_with_one_record_use_different_partitions() {
        let partitions =
            [0, 1, 2, 5].map(|seed| KeylessPartitioner::beginning_at(seed).select(1, 3, |_| true).0);
        assert_eq!(partitions, [1, 2, 0, 0]);
    }

    #[test]
    fn partitions_without_a_leader_are_skipped_if_possible() {
        let mut spread = KeylessPartitioner::beginning_at(0);
        let partitions: Vec<i32> = (0..4).map(|_| spread.select(1, 3, |id| id.0 != 1).0).collect();
        assert_eq!(partitions, [2, 0, 2, 0]);
        assert_eq!(spread.select(1, 3, |_| false).0, 1);
    }

    #[test]
    fn partition_stays_valid_when_the_number_of_partitions_changes() {
        let mut spread = KeylessPartitioner::beginning_at(90);
        shares_of(&mut spread, ROUND_ROBIN_RECORDS as usize, 1, 100);
        for count in [100, 3, 1] {
            assert!((0..count).contains(&spread.select(1, count, |_| true).0));
        }
    }
}
