//! Offsets that the records of a source partition have in its target.

use std::ops::{Range, RangeInclusive};

use crate::batch::Run;

/// Runs of source offsets, each with the target offset of its first record. Both ascend.
#[derive(Debug, Default)]
pub(crate) struct Mapping(pub Vec<(Run, i64)>);

impl Mapping {
    /// Adds a run, as part of the last one if it continues that on both sides.
    pub fn push(&mut self, run: Run, target: i64) {
        let continues = self.end() == Some((run.0, target));
        match self.0.last_mut() {
            Some((last, _)) if continues && last.1.checked_add(run.1).is_some() => last.1 += run.1,
            _ => self.0.push((run, target)),
        }
    }

    /// Returns the offsets of the first record in the source and in the target.
    pub fn start(&self) -> Option<(i64, i64)> {
        self.0.first().map(|(run, target)| (run.0, *target))
    }

    /// Returns the offsets after the last record in the source and in the target.
    pub fn end(&self) -> Option<(i64, i64)> {
        self.0.last().map(|(run, target)| (run.end(), target + i64::from(run.1)))
    }

    /// Returns true if a target offset has one of the records.
    pub fn has_target(&self, offset: i64) -> bool {
        let earlier = &self.0[..self.0.partition_point(|(_, target)| *target <= offset)];
        earlier.last().is_some_and(|(run, target)| offset < target + i64::from(run.1))
    }

    /// Returns the parts of a range of target offsets that have none of the records.
    pub fn target_gaps(&self, offsets: Range<i64>) -> Vec<Range<i64>> {
        let mut gaps = Vec::new();
        let mut start = offsets.start;
        for (run, target) in self.0.iter().take_while(|(_, target)| *target < offsets.end) {
            if start < *target {
                gaps.push(start..*target);
            }
            start = start.max(target + i64::from(run.1));
        }
        if start < offsets.end {
            gaps.push(start..offsets.end);
        }
        gaps
    }

    /// Returns the target offsets from which a consumer gets the same of these records as from a source offset.
    pub fn positions(&self, source: i64) -> RangeInclusive<i64> {
        let (earlier, later) = self.0.split_at(self.0.partition_point(|(run, _)| run.end() <= source));
        let lowest = earlier.last().map_or(0, |(run, target)| target + i64::from(run.1));
        match later.first() {
            Some((run, target)) if source > run.0 => target + (source - run.0)..=target + (source - run.0),
            next => lowest..=next.map_or(i64::MAX, |(_, target)| *target),
        }
    }
}
