//! Decides which of the records that only one side has are differences.
//!
//! A target may keep copies of records that the source has deleted by retention. With compaction, either side may lack
//! older records, but each key must end with the same value.

use std::collections::{BTreeMap, HashMap};

use kr_client::admin::TopicPartition;
use kr_ops::error::OpsError;
use kr_ops::report::Failure;
use kr_text::count::counted;

use super::align::{Alignment, Paired};
use super::digests::{Digest, DigestList, DigestStore};
use crate::batch::Run;
use crate::losses::difference;
use crate::mapping::Mapping;

/// Facts about a partition that explain why one side lacks records.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rules {
    /// Source offset at which the copy ends. Later records only show that their keys have changed since.
    pub end: i64,
    /// Offsets of source and target that are known to correspond.
    pub origin: (i64, i64),
    pub is_source_compacted: bool,
    pub is_target_compacted: bool,
    /// True if keys also leave the selected part of the source without a tombstone, as by retention.
    pub keys_expire: bool,
    /// Target offset that corresponds to the start of the source, if that is known.
    pub expired_before: Option<i64>,
    /// True if the user has left records out between those that are copied.
    pub is_filtered: bool,
    /// True if the user has chosen the end.
    pub has_stop: bool,
    /// True if the user has allowed records from elsewhere.
    pub appends: bool,
}

/// Number of records, with the lowest of their offsets.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Found {
    pub count: u64,
    first: Option<i64>,
}

impl Found {
    fn and(self, other: Self) -> Self {
        Self { count: self.count + other.count, first: self.first.into_iter().chain(other.first).min() }
    }

    fn add(&mut self, digest: Digest) {
        *self = self.and(Self { count: 1, first: Some(digest.offset) });
    }
}

/// Records of one side that the other lacks, by their place among the equal ones. Without any, all come after them.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Unpaired {
    pub before: Found,
    pub between: Found,
    pub after: Found,
}

impl Unpaired {
    /// Notes that an equal record follows.
    fn close(&mut self, is_first: bool) {
        if self.after.count > 0 {
            let earlier = if is_first { &mut self.before } else { &mut self.between };
            *earlier = earlier.and(std::mem::take(&mut self.after));
        }
    }

    fn all(self) -> Found {
        self.before.and(self.between).and(self.after)
    }
}

/// Kind of a difference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DifferenceKind {
    NotCopied,
    Missing,
    Extra,
    DeletedKey,
    OtherValue,
}

/// Result for one partition.
#[derive(Debug, Default)]
pub(crate) struct Comparison {
    /// Offsets of the equal records.
    pub mapping: Mapping,
    pub equal: u64,
    /// Records that only the source has.
    pub source: Unpaired,
    /// Records that only the target has: those that this copy has written, and the others.
    pub own: Unpaired,
    pub foreign: Unpaired,
    /// True if equal records lack the mark of this copy, as those of release 0.4 or of another tool do.
    pub has_unmarked_copies: bool,
    pub(super) differences: BTreeMap<DifferenceKind, Found>,
}

impl Comparison {
    /// Compares a source with a target.
    pub fn of(
        store: &DigestStore,
        [source, target]: [&DigestList; 2],
        rules: &Rules,
    ) -> Result<Self, OpsError> {
        let is_compacted = rules.is_source_compacted || rules.is_target_compacted;
        let (mut result, mut keys, mut keyless) = (Self::default(), HashMap::new(), Found::default());
        let alignment = Alignment {
            sides: [store.cursor(source, rules.end), store.cursor(target, i64::MAX)],
            is_trimmed: [source.start > rules.origin.0, target.start > rules.origin.1],
            pairs_only_own: rules.appends,
        };
        alignment.run(&mut |paired| {
            let (unpaired, digest) = match paired {
                Paired::Both(source, target) => return result.add_pair(source, target),
                Paired::OnlySource(digest) => {
                    if digest.key.is_none() {
                        keyless.add(digest);
                    }
                    (&mut result.source, digest)
                }
                Paired::OnlyTarget(digest) if digest.is_own => (&mut result.own, digest),
                Paired::OnlyTarget(digest) => (&mut result.foreign, digest),
            };
            unpaired.after.add(digest);
            keys.extend(digest.key.filter(|_| is_compacted).map(|key| (key, None)));
        })?;
        result.differences.insert(DifferenceKind::Extra, result.extra(source.start, rules));
        if is_compacted {
            result.differences.insert(DifferenceKind::Missing, keyless);
            result.compare_keys(store, [source, target], keys, rules)?;
        } else {
            result
                .differences
                .insert(DifferenceKind::Missing, result.source.before.and(result.source.between));
            result.differences.insert(DifferenceKind::NotCopied, result.source.after);
        }
        result.differences.retain(|_, found| found.count > 0);
        Ok(result)
    }

    fn add_pair(&mut self, source: Digest, target: Digest) {
        for unpaired in [&mut self.source, &mut self.own, &mut self.foreign] {
            unpaired.close(self.equal == 0);
        }
        self.equal += 1;
        self.has_unmarked_copies |= !target.is_own;
        self.mapping.push(Run(source.offset, 1), target.offset);
    }

    /// Returns the records of the target that the source cannot have had, because it has no free offsets for them.
    fn extra(&self, source_start: i64, rules: &Rules) -> Found {
        let (mut copies, mut others) = (self.own, self.foreign);
        if self.has_unmarked_copies {
            copies.before = copies.before.and(std::mem::take(&mut others.before));
            copies.between = copies.between.and(std::mem::take(&mut others.between));
        }
        if rules.has_stop {
            copies.after = Found::default();
        } else if self.equal == 0 {
            copies.before = std::mem::take(&mut copies.after);
        }
        let beyond =
            |found: Found, free: i64| if found.count as i64 > free { found } else { Found::default() };
        let surplus = match rules.is_source_compacted || rules.is_filtered {
            true => beyond(copies.all(), rules.end - (self.equal + self.source.all().count) as i64),
            false => beyond(copies.before, source_start).and(copies.between).and(copies.after),
        };
        if rules.appends { surplus } else { surplus.and(others.all()) }
    }

    /// Compares the last records of the keys of all unpaired records.
    fn compare_keys(
        &mut self,
        store: &DigestStore,
        [source, target]: [&DigestList; 2],
        mut keys: HashMap<u64, Option<Digest>>,
        rules: &Rules,
    ) -> Result<(), OpsError> {
        if keys.is_empty() {
            return Ok(());
        }
        let mut cursor = store.cursor(source, i64::MAX);
        for index in 0..source.count {
            let digest = cursor.at(index)?;
            digest.and_then(|digest| keys.get_mut(&digest.key?)).into_iter().for_each(|last| *last = digest);
        }
        let mut cursor = store.cursor(target, i64::MAX);
        for index in (0..target.count).rev() {
            let digest = cursor.at(index)?.filter(|digest| digest.is_own || !rules.appends);
            if let Some(last) = digest.and_then(|digest| keys.remove(&digest.key?)) {
                self.compare_key(last, digest, rules);
            }
        }
        keys.into_values().for_each(|last| self.compare_key(last, None, rules));
        Ok(())
    }

    fn compare_key(&mut self, source: Option<Digest>, target: Option<Digest>, rules: &Rules) {
        let (source_end, target_end) = self.mapping.end().unwrap_or_default();
        if source.is_some_and(|last| last.offset >= rules.end)
            || rules.has_stop && target.is_some_and(|last| last.offset >= target_end)
        {
            return;
        }
        let (kind, digest) = match (source, target.filter(|last| !last.is_tombstone)) {
            (None, None) => return,
            (Some(source), None) if source.is_tombstone => return,
            (Some(source), Some(target)) if source.content == target.content => return,
            (Some(source), _) if source.offset >= source_end => (DifferenceKind::NotCopied, source),
            (Some(source), None) => (DifferenceKind::Missing, source),
            (Some(source), Some(_)) => (DifferenceKind::OtherValue, source),
            (None, Some(target)) => {
                let kept_from = rules.expired_before.or(self.mapping.start().map(|start| start.1));
                let is_expired = rules.keys_expire && kept_from.is_none_or(|from| target.offset < from);
                let is_copy = target.is_own || self.has_unmarked_copies;
                if is_expired || !is_copy || !rules.is_source_compacted || rules.is_filtered || rules.has_stop
                {
                    return;
                }
                (DifferenceKind::DeletedKey, target)
            }
        };
        self.differences.entry(kind).or_default().add(digest);
    }

    /// Returns true if the target has records that are no copies of the source.
    pub fn has_extra(&self) -> bool {
        self.differences.contains_key(&DifferenceKind::Extra)
    }

    /// Returns true if the target lacks records that precede others that it has.
    pub fn has_missing(&self) -> bool {
        self.differences.contains_key(&DifferenceKind::Missing)
    }

    /// Describes the differences.
    pub fn failures(&self, partition: &TopicPartition) -> Vec<Failure> {
        let anew = "copy the topic to a new target";
        let describe = |(kind, Found { count, first }): (&DifferenceKind, &Found)| {
            let (noun, text, hint) = match kind {
                DifferenceKind::NotCopied => {
                    ("record", "not copied", "copy again; if that adds nothing, copy to a new target")
                }
                DifferenceKind::Missing => ("record", "missing in the target", anew),
                DifferenceKind::Extra => ("record", "only in the target", anew),
                DifferenceKind::OtherValue => ("key", "with another last value in the target", anew),
                DifferenceKind::DeletedKey => (
                    "deleted key",
                    "with a value in the target",
                    "compaction removed the tombstones before they were copied: copy to a new target, and then more often than delete.retention.ms",
                ),
            };
            let message = format!(
                "{partition}: {} {text}, first at offset {}",
                counted(*count, noun),
                first.unwrap_or(0)
            );
            difference(partition.to_string(), message).hint(hint)
        };
        self.differences.iter().map(describe).collect()
    }
}
