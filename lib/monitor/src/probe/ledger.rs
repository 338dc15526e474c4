//! Bookkeeping of the probe's records. Each record contains a number, and acknowledged records must be read once and in
//! order. This module does no I/O.
//!
//! A record is *lost* if it was acknowledged and the reader has passed its offset without finding it, or if a later
//! record got the same or a lower offset, which means that the log was truncated. If it appears later after all, it is no
//! longer lost, but out of order.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::ids::Offset;

use crate::lab::report::Counts;
use crate::snapshot::Time;

/// Number of read records per partition that are stored individually, highest first. Older ones count as duplicates if
/// they are read again.
const REMEMBERED: usize = 50_000;

/// Acknowledgement of a record.
#[derive(Clone, Copy, Debug)]
pub struct Acknowledgement {
    /// Offset; `None` if the broker recognized a duplicate and no longer knows the offset.
    pub offset: Option<Offset>,
    /// Time of its arrival.
    pub time: Time,
}

/// State of all records of one partition.
#[derive(Clone, Debug, Default)]
pub struct Ledger {
    counts: Counts,
    /// Acknowledged records that have not been read yet.
    awaited: BTreeMap<u64, Acknowledgement>,
    lost: BTreeSet<u64>,
    read: BTreeSet<u64>,
    /// All lower numbers count as read and are no longer stored individually.
    forgotten: u64,
    highest: Option<u64>,
    /// Offset of the next read.
    position: Offset,
}

impl Ledger {
    /// Returns the current counts.
    pub fn counts(&self) -> Counts {
        Counts { lost: self.lost.len() as u64, ..self.counts }
    }

    /// Returns the offset of the next read.
    pub fn position(&self) -> Offset {
        self.position
    }

    /// Counts a record that was passed to the producer.
    pub fn sent(&mut self) {
        self.counts.sent += 1;
    }

    /// Counts a record that the producer gave up.
    pub fn failed(&mut self) {
        self.counts.failed += 1;
    }

    /// Records an acknowledgement. They must arrive in the order of the numbers.
    pub fn acknowledged(&mut self, number: u64, acknowledgement: Acknowledgement) {
        self.counts.acknowledged += 1;
        if let Some(offset) = acknowledgement.offset {
            self.count_truncated(offset);
        }
        if !self.was_read(number) {
            self.awaited.insert(number, acknowledgement);
            self.count_lost();
        }
    }

    /// Returns the time of the oldest acknowledgement whose record is neither read nor lost.
    pub fn awaited_since(&self) -> Option<Time> {
        self.awaited.values().next().map(|acknowledgement| acknowledgement.time)
    }

    /// Counts a record that was read.
    pub fn read(&mut self, number: u64) {
        if self.was_read(number) {
            self.counts.duplicated += 1;
            return;
        }
        self.counts.read += 1;
        self.counts.reordered += u64::from(self.highest.is_some_and(|highest| number < highest));
        self.highest = self.highest.max(Some(number));
        self.awaited.remove(&number);
        self.lost.remove(&number);
        self.read.insert(number);
        if self.read.len() > REMEMBERED
            && let Some(oldest) = self.read.pop_first()
        {
            self.forgotten = oldest + 1;
        }
    }

    /// Sets the offset below which everything has been read.
    pub fn passed(&mut self, next: Offset) {
        self.position = next;
        self.count_lost();
    }

    fn was_read(&self, number: u64) -> bool {
        // A lost record is old and was never read.
        (number < self.forgotten && !self.lost.contains(&number)) || self.read.contains(&number)
    }

    /// Counts the awaited records from an offset on as lost, because a later record has got that offset.
    fn count_truncated(&mut self, from: Offset) {
        while let Some(newest) = self.awaited.last_entry()
            && newest.get().offset.is_some_and(|offset| offset >= from)
        {
            self.lost.insert(newest.remove_entry().0);
        }
    }

    fn count_lost(&mut self) {
        let position = self.position;
        let highest = self.highest;
        let is_behind = |number: u64, offset: Option<Offset>| match offset {
            Some(offset) => offset < position,
            // An idempotent producer preserves the order, so a record that was sent later has a higher offset.
            None => highest.is_some_and(|highest| highest > number),
        };

        let lost = &mut self.lost;
        self.awaited.retain(|number, acknowledgement| {
            let stays = !is_behind(*number, acknowledgement.offset);
            if !stays {
                lost.insert(*number);
            }
            stays
        });
    }
}

impl std::ops::Add for Counts {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            sent: self.sent + other.sent,
            acknowledged: self.acknowledged + other.acknowledged,
            failed: self.failed + other.failed,
            read: self.read + other.read,
            lost: self.lost + other.lost,
            duplicated: self.duplicated + other.duplicated,
            reordered: self.reordered + other.reordered,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at_offset(offset: Option<i64>) -> Acknowledgement {
        Acknowledgement { offset: offset.map(Offset), time: Time(offset.unwrap_or(0)) }
    }

    /// Creates a ledger with acknowledged records whose offsets equal their numbers.
    fn ledger(acknowledged: &[u64]) -> Ledger {
        let mut ledger = Ledger::default();
        for number in acknowledged {
            ledger.sent();
            ledger.acknowledged(*number, at_offset(Some(*number as i64)));
        }
        ledger
    }

    fn faults(ledger: &Ledger) -> (u64, u64, u64) {
        let counts = ledger.counts();
        (counts.lost, counts.duplicated, counts.reordered)
    }

    #[test]
    fn records_read_once_in_order_have_no_faults() {
        let mut ledger = ledger(&[0, 1, 2]);
        (0..3).for_each(|number| ledger.read(number));
        ledger.passed(Offset(3));
        assert_eq!(faults(&ledger), (0, 0, 0));
        assert_eq!(ledger.counts().read, 3);
    }

    #[test]
    fn acknowledged_record_is_lost_after_the_reader_passed_it() {
        let mut ledger = ledger(&[0, 1, 2]);
        ledger.read(0);
        ledger.passed(Offset(1));
        assert_eq!(faults(&ledger), (0, 0, 0), "the others may still be read");
        ledger.read(2);
        ledger.passed(Offset(3));
        assert_eq!(faults(&ledger), (1, 0, 0));
        ledger.read(1);
        assert_eq!(faults(&ledger), (0, 0, 1), "the record was read after all, but too late");
    }

    #[test]
    fn records_are_lost_if_a_later_one_gets_a_lower_offset() {
        let mut ledger = ledger(&[0, 1, 2, 3]);
        assert_eq!((faults(&ledger), ledger.awaited_since()), ((0, 0, 0), Some(Time(0))));

        ledger.acknowledged(4, at_offset(Some(2)));
        assert_eq!(faults(&ledger), (2, 0, 0));

        [0, 1, 4].into_iter().for_each(|number| ledger.read(number));
        assert_eq!((faults(&ledger), ledger.awaited_since()), ((2, 0, 0), None));
    }

    #[test]
    fn acknowledgement_may_arrive_after_the_record_was_read() {
        let mut ledger = Ledger::default();
        ledger.read(0);
        ledger.passed(Offset(2));
        ledger.acknowledged(0, at_offset(Some(0)));
        assert_eq!(faults(&ledger), (0, 0, 0));
        ledger.acknowledged(1, at_offset(Some(1)));
        assert_eq!(faults(&ledger), (1, 0, 0));
    }

    #[test]
    fn record_without_an_offset_is_lost_after_a_later_one_was_read() {
        let mut ledger = Ledger::default();
        ledger.acknowledged(4, at_offset(None));
        ledger.read(3);
        ledger.passed(Offset(9));
        assert_eq!(faults(&ledger), (0, 0, 0));
        ledger.read(5);
        ledger.passed(Offset(10));
        assert_eq!(faults(&ledger), (1, 0, 0));
    }

    #[test]
    fn repeated_record_of_any_age_is_a_duplicate() {
        let mut ledger = Ledger::default();
        let last = REMEMBERED as u64 + 10;
        (0..last).for_each(|number| ledger.read(number));
        ledger.read(3);
        ledger.read(last - 1);
        assert_eq!(faults(&ledger), (0, 2, 0));
    }
}
