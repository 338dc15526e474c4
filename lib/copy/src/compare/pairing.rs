//! Counts the result of an alignment: the equal records, and those that only one side has. It judges nothing.

use std::ops::{Add, AddAssign};

use super::digests::Digest;
use crate::batch::Run;
use crate::mapping::Mapping;

/// Number of records, with the lowest of their offsets.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Records {
    pub count: u64,
    pub(super) first_offset: Option<i64>,
}

impl From<Digest> for Records {
    fn from(record: Digest) -> Self {
        Self { count: 1, first_offset: Some(record.offset) }
    }
}

impl Add for Records {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        let first_offset = self.first_offset.into_iter().chain(other.first_offset).min();
        Self { count: self.count + other.count, first_offset }
    }
}

impl AddAssign for Records {
    fn add_assign(&mut self, other: Self) {
        *self = *self + other;
    }
}

/// Records of one side that the other lacks, by their place among the pairs.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Unpaired {
    /// Records before the first pair.
    pub before: Records,
    pub between: Records,
    /// Records after the last pair, or all records if there is no pair.
    pub after: Records,
}

impl Unpaired {
    pub(super) fn push(&mut self, record: Digest) {
        self.after += record.into();
    }

    /// Moves the last records to their place, because a pair follows them.
    fn precede_pair(&mut self, is_first_pair: bool) {
        if self.after.count == 0 {
            return;
        }
        let place = if is_first_pair { &mut self.before } else { &mut self.between };
        *place += std::mem::take(&mut self.after);
    }

    pub(super) fn all(self) -> Records {
        self.before + self.between + self.after
    }
}

/// Equal and unequal records of one partition.
#[derive(Debug, Default)]
pub(crate) struct Pairing {
    /// Number of pairs.
    pub equal: u64,
    /// Offsets of the pairs.
    pub mapping: Mapping,
    /// Records that only the source has.
    pub source: Unpaired,
    /// Records that only the target has, and that this copy has written.
    pub own: Unpaired,
    /// Other records that only the target has.
    pub foreign: Unpaired,
    /// True if paired records lack the mark of this copy, as those of release 0.4 or of another tool do.
    pub has_unmarked_copies: bool,
    /// True if the records of a pair have different timestamps.
    pub has_other_timestamps: bool,
}

impl Pairing {
    pub(super) fn push_pair(&mut self, source: Digest, target: Digest) {
        let is_first_pair = self.equal == 0;
        for unpaired in [&mut self.source, &mut self.own, &mut self.foreign] {
            unpaired.precede_pair(is_first_pair);
        }

        self.equal += 1;
        self.mapping.push(Run(source.offset, 1), target.offset);
        self.has_unmarked_copies |= !target.is_own;
        self.has_other_timestamps |= source.timestamp != target.timestamp;
    }
}
