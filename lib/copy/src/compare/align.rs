//! Pairs the equal records of two partitions in their order, like a diff of two files.
//!
//! Both sides descend from one sequence of records, and each may have lost any of them. After a mismatch, the nearest
//! pair of equal records is therefore the next one that both have kept.

use std::collections::HashMap;

use kr_ops::error::OpsError;

use super::digests::{Digest, DigestCursor};

/// Number of records of each side that a search keeps in memory.
const WINDOW: usize = 200_000;

/// Next record of the two sides.
pub(super) enum Paired {
    Both(Digest, Digest),
    OnlySource(Digest),
    OnlyTarget(Digest),
}

/// Two sides to align. In all pairs, the source comes first.
pub(super) struct Alignment<'a> {
    pub sides: [DigestCursor<'a>; 2],
    /// True for a side that may have lost its first records.
    pub is_trimmed: [bool; 2],
    /// True if records that the copy has not written are never paired.
    pub pairs_only_own: bool,
}

impl Alignment<'_> {
    /// Returns the part of a record that must be equal, or `None` if it is not paired.
    fn identity(&self, digest: Digest) -> Option<(u64, i64)> {
        let timestamp = if self.sides[1].list.has_append_time { 0 } else { digest.timestamp };
        (digest.is_own || !self.pairs_only_own).then_some((digest.content, timestamp))
    }

    fn equal_at(&mut self, [source, target]: [usize; 2]) -> Result<Option<(Digest, Digest)>, OpsError> {
        let pair = self.sides[0].at(source)?.zip(self.sides[1].at(target)?);
        Ok(pair.filter(|(source, target)| self.identity(*source) == self.identity(*target)))
    }

    /// Reports all records of both sides, each side in its order.
    pub fn run(mut self, report: &mut dyn FnMut(Paired)) -> Result<(), OpsError> {
        let mut at = [0, 0];
        let mut next = self.search(at)?.map(|first| self.align_ends(first)).transpose()?;
        loop {
            for (side, only) in [Paired::OnlySource, Paired::OnlyTarget].into_iter().enumerate() {
                while next.is_none_or(|next| at[side] < next[side])
                    && let Some(digest) = self.sides[side].at(at[side])?
                {
                    report(only(digest));
                    at[side] += 1;
                }
            }
            if next.is_none() {
                return Ok(());
            }
            while let Some((source, target)) = self.equal_at(at)? {
                report(Paired::Both(source, target));
                at = [at[0] + 1, at[1] + 1];
            }
            next = self.search(at)?;
        }
    }

    /// Returns the indexes of the nearest equal records from these on.
    fn search(&mut self, mut from: [usize; 2]) -> Result<Option<[usize; 2]>, OpsError> {
        while self.sides[1].at(from[1])?.is_some_and(|digest| self.identity(digest).is_none()) {
            from[1] += 1;
        }
        while self.sides[0].at(from[0])?.is_some() && self.sides[1].at(from[1])?.is_some() {
            let mut seen = [HashMap::new(), HashMap::new()];
            let longest = (self.sides[0].list.count - from[0]).max(self.sides[1].list.count - from[1]);
            for (distance, side) in (0..longest).flat_map(|distance| [(distance, 0), (distance, 1)]) {
                let index = from[side] + distance;
                let Some(identity) = self.sides[side].at(index)?.and_then(|digest| self.identity(digest))
                else {
                    continue;
                };
                if let Some(&other) = seen[1 - side].get(&identity) {
                    return Ok(Some(if side == 0 { [index, other] } else { [other, index] }));
                }
                if distance < WINDOW {
                    seen[side].entry(identity).or_insert(index);
                }
            }
            // No record of either window is anywhere on the other side.
            from = from.map(|index| index + WINDOW);
        }
        Ok(None)
    }

    /// Corrects the first pair. Records of one millisecond can be equal, and a side may start in the middle of them. They
    /// are then paired from their end.
    fn align_ends(&mut self, first: [usize; 2]) -> Result<[usize; 2], OpsError> {
        let Some((record, _)) = self.equal_at(first)? else { return Ok(first) };
        let ignores_time = self.sides[1].list.has_append_time;
        let mut ends = first;
        for (side, end) in self.sides.iter_mut().zip(&mut ends) {
            while side.at(*end)?.is_some_and(|digest| ignores_time || digest.timestamp == record.timestamp) {
                *end += 1;
            }
        }
        let shorter = usize::from(ends[1] < ends[0]);
        // At the end of the target, the remaining records of the source may be new.
        if !self.is_trimmed[shorter] || (shorter == 1 && ends[1] == self.sides[1].list.count) {
            return Ok(first);
        }
        for distance in 1..=ends[shorter] {
            if self.equal_at(ends.map(|end| end - distance))?.is_none() {
                return Ok(first);
            }
        }
        Ok(ends.map(|end| end - ends[shorter]))
    }
}
