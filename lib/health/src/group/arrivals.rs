//! Times at which the unread records of a partition arrived, from the ends of its log in earlier observations. Pure.
//!
//! A producer can give a record any timestamp, so a timestamp counts only where it agrees with what was observed.

use std::ops::Range;

use kr_wire::ids::Offset;
use serde::{Deserialize, Serialize};

/// Number of ends that are kept for a partition with lag. They date an arrival to about an eighth of the wait.
const ENDS_MAX: usize = 16;

/// Longest interval in which records are assumed to have been written at a constant rate.
const INTERPOLATED_MAX_MS: i64 = 120_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct ObservedEnd {
    end: Offset,
    at_ms: i64,
}

/// Observed ends of a log, the oldest first. Empty while no record is unread.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Arrivals(Vec<ObservedEnd>);

/// Time at which a record arrived, in milliseconds since 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arrival {
    At(i64),
    /// The record may be older.
    NotAfter(i64),
}

impl Arrivals {
    /// Adds an observation of the end.
    pub(super) fn observe(&mut self, end: Offset, at_ms: i64) {
        match self.0[..] {
            // After a truncation, the same offsets belong to other records.
            [.., last] if end < last.end => self.0.clear(),
            // A period without writes needs only its first and its last observation.
            [.., before, _] if before.end == end => self.0.truncate(self.0.len() - 1),
            _ => {}
        }
        self.0.push(ObservedEnd { end, at_ms });

        if self.0.len() > ENDS_MAX {
            // The first two enclose the oldest unread record.
            let gap_without = |index: &usize| self.0[index + 1].at_ms - self.0[index - 1].at_ms;
            let least_useful = (2..ENDS_MAX).min_by_key(gap_without).expect("the range is not empty");
            self.0.remove(least_useful);
        }
    }

    /// Forgets the records before an offset.
    pub(super) fn forget_before(&mut self, offset: Offset) {
        let passed = self.ends_up_to(offset);
        if passed == self.0.len() {
            self.0.clear();
        } else {
            self.0.drain(..passed.saturating_sub(1));
        }
    }

    /// Returns the first offset whose arrival can have been observed.
    pub(super) fn first_offset(&self) -> Option<Offset> {
        Some(self.0.first()?.end)
    }

    /// Returns the time of the oldest observation.
    pub(super) fn first_ms(&self) -> Option<i64> {
        Some(self.0.first()?.at_ms)
    }

    /// Returns the last time at which a record was seen not to exist yet.
    pub(super) fn missing_at_ms(&self, offset: Offset) -> Option<i64> {
        Some(self.0[..self.ends_up_to(offset)].last()?.at_ms)
    }

    /// Returns the time at which the record with this offset and timestamp arrived.
    pub(super) fn arrival(&self, offset: Offset, timestamp_ms: Option<i64>) -> Option<Arrival> {
        let (without, with) = self.0.split_at(self.ends_up_to(offset));
        let earliest_ms = without.last().map_or(i64::MIN, |before| before.at_ms);
        let latest_ms = with.first().map_or(i64::MAX, |after| after.at_ms);
        if let Some(timestamp_ms) = timestamp_ms
            && (earliest_ms..=latest_ms).contains(&timestamp_ms)
        {
            return Some(Arrival::At(timestamp_ms));
        }

        match (without.last(), with.first()) {
            (Some(before), Some(after)) if latest_ms - earliest_ms <= INTERPOLATED_MAX_MS => {
                let share = ((offset - before.end) as f64 + 1.0) / ((after.end - before.end) as f64 + 1.0);
                Some(Arrival::At(earliest_ms + ((latest_ms - earliest_ms) as f64 * share) as i64))
            }
            (_, Some(_)) => Some(Arrival::NotAfter(latest_ms)),
            // The record arrived between the newest observation and its fetch.
            (Some(_), None) => Some(Arrival::At(earliest_ms)),
            (None, None) => None,
        }
    }

    /// Returns true if a record was seen to arrive within a period.
    pub(super) fn has_arrival_in(&self, period_ms: &Range<i64>) -> bool {
        let mut ends = self.0.iter().filter(|observed| period_ms.contains(&observed.at_ms));
        ends.next().zip(ends.next_back()).is_some_and(|(first, last)| first.end < last.end)
    }

    fn ends_up_to(&self, offset: Offset) -> usize {
        self.0.partition_point(|observed| observed.end <= offset)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamp_counts_only_if_it_agrees_with_the_observations() {
        let mut arrivals = Arrivals::default();
        arrivals.observe(Offset(5), 1_000);
        arrivals.observe(Offset(6), 3_000);

        for (offset, timestamp_ms, expected) in [
            (5, Some(2_500), Arrival::At(2_500)),
            (5, Some(7), Arrival::At(2_000)),
            (5, Some(9_000), Arrival::At(2_000)),
            (4, Some(7), Arrival::At(7)),
            (4, Some(9_000), Arrival::NotAfter(1_000)),
            (4, None, Arrival::NotAfter(1_000)),
        ] {
            assert_eq!(arrivals.arrival(Offset(offset), timestamp_ms), Some(expected));
        }
    }
}
