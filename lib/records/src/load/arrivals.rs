//! Pairs the writes and reads of one partition by their offsets, to get the latency from end to end.
//!
//! So records need no mark, those of other producers do not disturb, and only the clock of this process counts. A reader can get a
//! record before its producer gets the acknowledgement.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use tokio::time::Instant;

/// Maximum number of reads that wait for acknowledgements. Only the records of other producers leave more.
const READS_MAX: usize = 100_000;

/// Writes and reads that are not paired yet.
#[derive(Debug, Default)]
pub(super) struct Arrivals {
    /// Acknowledged offsets with their planned time. The reader fails after its timeout, which limits their number.
    unread: VecDeque<(Range<i64>, Instant)>,
    /// Positions that the reader has reached, with their times.
    reads: VecDeque<(i64, Instant)>,
}

impl Arrivals {
    pub(super) fn acknowledged(&mut self, offset: i64, planned: Instant) {
        match self.unread.back_mut() {
            Some((offsets, time)) if offsets.end == offset && *time == planned => offsets.end += 1,
            _ => self.unread.push_back((offset..offset + 1, planned)),
        }
    }

    pub(super) fn read_up_to(&mut self, next: i64, now: Instant) {
        if self.reads.len() == READS_MAX {
            self.reads.pop_front();
        }
        self.reads.push_back((next, now));
    }

    /// Passes the latency of the records that were both acknowledged and read to `take`, with their number.
    pub(super) fn pair(&mut self, mut take: impl FnMut(Duration, u64)) {
        while let Some((offsets, planned)) = self.unread.front_mut()
            && let Some(&(next, read_at)) = self.reads.front()
        {
            if next <= offsets.start {
                self.reads.pop_front();
                continue;
            }

            let end = next.min(offsets.end);
            take(read_at.saturating_duration_since(*planned), end.abs_diff(offsets.start));
            offsets.start = end;
            if offsets.is_empty() {
                self.unread.pop_front();
            }
        }
    }

    pub(super) fn has_unread(&self) -> bool {
        !self.unread.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn record_is_paired_with_the_first_read_that_contains_it() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut arrivals = Arrivals::default();

        // Offset 0 and 1 are read before their acknowledgement. Another producer has written 3.
        arrivals.read_up_to(2, at(5));
        [0, 1, 2].into_iter().for_each(|offset| arrivals.acknowledged(offset, at(0)));
        arrivals.acknowledged(4, at(10));
        arrivals.acknowledged(5, at(20));
        arrivals.read_up_to(5, at(30));

        let mut latencies = Vec::new();
        arrivals.pair(|latency, count| latencies.push((latency.as_millis(), count)));
        assert_eq!((latencies, arrivals.has_unread()), (vec![(5, 2), (30, 1), (20, 1)], true));
    }
}
