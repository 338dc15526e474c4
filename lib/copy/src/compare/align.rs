//! Pairs the equal records of two partitions in their order, like a diff of two files.
//!
//! Both sides descend from one sequence of records, and each may have lost any of them. After a mismatch, the nearest
//! pair of equal records is therefore the next one that both have kept.

use std::collections::HashMap;

use kr_ops::error::OpsError;

use super::digests::{Digest, DigestCursor, PartitionDigests};
use super::rules::Rules;

/// Number of records of each side that a search keeps in memory.
const WINDOW: usize = 200_000;

/// Next record of the two sides.
pub(super) enum Aligned {
    Both { source: Digest, target: Digest },
    OnlySource(Digest),
    OnlyTarget(Digest),
}

/// Index of one record of each side.
#[derive(Clone, Copy, Debug, Default)]
struct Position {
    source: usize,
    target: usize,
}

impl Position {
    fn forward(self, distance: usize) -> Self {
        Self { source: self.source + distance, target: self.target + distance }
    }

    fn back(self, distance: usize) -> Self {
        Self { source: self.source - distance, target: self.target - distance }
    }
}

/// Parts of a record that must be equal in a pair.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Identity {
    content: u64,
    /// Absent if the target has replaced the timestamps.
    timestamp: Option<i64>,
}

/// Two sides to align.
pub(super) struct Alignment<'a> {
    source: DigestCursor<'a>,
    target: DigestCursor<'a>,
    rules: &'a Rules,
}

impl<'a> Alignment<'a> {
    pub fn new(PartitionDigests { store, source, target }: PartitionDigests<'a>, rules: &'a Rules) -> Self {
        Self { source: store.cursor(source, rules.end), target: store.cursor(target, i64::MAX), rules }
    }

    /// Reports all records of both sides, each side in its order.
    pub fn run(mut self, report: &mut dyn FnMut(Aligned)) -> Result<(), OpsError> {
        let mut position = Position::default();
        let mut next_pair = match self.nearest_pair(position)? {
            Some(first) => Some(self.correct_first_pair(first)?),
            None => None,
        };

        while let Some(pair) = next_pair {
            self.report_unpaired(position, pair, report)?;
            position = pair;
            while let Some((source, target)) = self.pair_at(position)? {
                report(Aligned::Both { source, target });
                position = position.forward(1);
            }
            next_pair = self.nearest_pair(position)?;
        }
        self.report_unpaired(position, self.end(), report)
    }

    fn end(&self) -> Position {
        Position { source: self.source.list.count, target: self.target.list.count }
    }

    fn report_unpaired(
        &mut self,
        from: Position,
        until: Position,
        report: &mut dyn FnMut(Aligned),
    ) -> Result<(), OpsError> {
        for index in from.source..until.source {
            let Some(record) = self.source.at(index)? else { break };
            report(Aligned::OnlySource(record));
        }
        for index in from.target..until.target {
            let Some(record) = self.target.at(index)? else { break };
            report(Aligned::OnlyTarget(record));
        }
        Ok(())
    }

    /// Returns the identity of a record, or `None` if it must not be paired.
    fn identity(&self, record: Digest) -> Option<Identity> {
        if self.rules.appends && !record.is_own {
            return None;
        }
        let timestamp = if self.target.list.has_append_time { None } else { Some(record.timestamp) };
        Some(Identity { content: record.content, timestamp })
    }

    /// Returns the records of the source and the target at a position, if they are equal.
    fn pair_at(&mut self, position: Position) -> Result<Option<(Digest, Digest)>, OpsError> {
        let source = self.source.at(position.source)?;
        let target = self.target.at(position.target)?;
        Ok(source.zip(target).filter(|(source, target)| self.identity(*source) == self.identity(*target)))
    }

    /// Returns the nearest pair from a position on.
    fn nearest_pair(&mut self, mut from: Position) -> Result<Option<Position>, OpsError> {
        while self.target.at(from.target)?.is_some_and(|record| self.identity(record).is_none()) {
            from.target += 1;
        }

        while self.source.at(from.source)?.is_some() && self.target.at(from.target)?.is_some() {
            if let Some(pair) = self.pair_of_window(from)? {
                return Ok(Some(pair));
            }
            from = from.forward(WINDOW);
        }
        Ok(None)
    }

    /// Walks along both sides at once, until one has a record that was among the first [`WINDOW`] of the other.
    fn pair_of_window(&mut self, from: Position) -> Result<Option<Position>, OpsError> {
        let mut seen_in_source = HashMap::new();
        let mut seen_in_target = HashMap::new();
        let end = self.end();
        let longest = (end.source - from.source).max(end.target - from.target);

        for distance in 0..longest {
            let here = from.forward(distance);
            let is_in_window = distance < WINDOW;

            if let Some(identity) = self.source.at(here.source)?.and_then(|record| self.identity(record)) {
                if let Some(&target) = seen_in_target.get(&identity) {
                    return Ok(Some(Position { target, ..here }));
                }
                if is_in_window {
                    seen_in_source.entry(identity).or_insert(here.source);
                }
            }

            if let Some(identity) = self.target.at(here.target)?.and_then(|record| self.identity(record)) {
                if let Some(&source) = seen_in_source.get(&identity) {
                    return Ok(Some(Position { source, ..here }));
                }
                if is_in_window {
                    seen_in_target.entry(identity).or_insert(here.target);
                }
            }
        }
        Ok(None)
    }

    /// Returns the right first pair. Records of one millisecond can be equal, and a side that has lost its first records may
    /// start in the middle of them. They are then paired from their end.
    fn correct_first_pair(&mut self, first: Position) -> Result<Position, OpsError> {
        let Some((record, _)) = self.pair_at(first)? else { return Ok(first) };
        let ignores_time = self.target.list.has_append_time;
        let is_simultaneous = |other: Digest| ignores_time || other.timestamp == record.timestamp;
        let ends = Position {
            source: self.source.skip_while(first.source, is_simultaneous)?,
            target: self.target.skip_while(first.target, is_simultaneous)?,
        };

        let may_start_in_the_middle = if ends.target < ends.source {
            // At the end of the target, the remaining records of the source may be new.
            self.target.list.start > self.rules.target_origin && ends.target < self.target.list.count
        } else {
            self.source.list.start > self.rules.source_origin
        };
        if !may_start_in_the_middle {
            return Ok(first);
        }

        let length = ends.source.min(ends.target);
        for distance in 1..=length {
            if self.pair_at(ends.back(distance))?.is_none() {
                return Ok(first);
            }
        }
        Ok(ends.back(length))
    }
}
