//! Compares compacted partitions. Either side may lack older values, but each key must end with the same one.

use std::collections::{HashMap, HashSet};

use kr_ops::error::OpsError;

use super::differences::{DifferenceKind, Differences};
use super::digests::{Digest, PartitionDigests};
use super::pairing::Pairing;
use super::rules::Rules;

/// Last record of a key on each side.
#[derive(Clone, Copy, Debug, Default)]
struct LastRecords {
    source: Option<Digest>,
    target: Option<Digest>,
}

/// Comparison of the keys of one partition.
pub(super) struct KeyComparison<'a> {
    pub digests: PartitionDigests<'a>,
    pub pairing: &'a Pairing,
    pub rules: &'a Rules,
}

impl KeyComparison<'_> {
    /// Adds the differences of these keys. Returns the target offsets of the values whose tombstone was missed, ascending.
    pub fn run(&self, keys: HashSet<u64>, differences: &mut Differences) -> Result<Vec<i64>, OpsError> {
        let mut undeleted = Vec::new();
        for last in self.last_records(keys)?.into_values() {
            let Some((kind, record)) = self.difference(last) else { continue };
            differences.add(kind, record.into());

            // A purge of the source also removes keys. It must not reach the target as tombstones.
            let may_be_purged = self.digests.source.start > 0 && self.precedes_source(record);
            if kind == DifferenceKind::DeletedKey && !may_be_purged {
                undeleted.push(record.offset);
            }
        }

        undeleted.sort_unstable();
        Ok(undeleted)
    }

    fn last_records(&self, keys: HashSet<u64>) -> Result<HashMap<u64, LastRecords>, OpsError> {
        let mut found: HashMap<_, _> = keys.into_iter().map(|key| (key, LastRecords::default())).collect();
        if found.is_empty() {
            return Ok(found);
        }
        let PartitionDigests { store, source, target } = self.digests;

        store.for_each(source, |record| {
            if let Some(last) = record.key.and_then(|key| found.get_mut(&key)) {
                last.source = Some(record);
            }
        })?;

        store.for_each(target, |record| {
            let is_compared = record.is_own || !self.rules.appends;
            if is_compared && let Some(last) = record.key.and_then(|key| found.get_mut(&key)) {
                last.target = Some(record);
            }
        })?;
        Ok(found)
    }

    /// Returns the difference of one key, with the record that shows it.
    fn difference(&self, LastRecords { source, target }: LastRecords) -> Option<(DifferenceKind, Digest)> {
        let (paired_source_end, paired_target_end) = self.pairing.mapping.end().unwrap_or_default();
        let has_changed_since = source.is_some_and(|last| last.offset >= self.rules.end);
        let is_after_stop =
            self.rules.has_stop && target.is_some_and(|last| last.offset >= paired_target_end);
        if has_changed_since || is_after_stop {
            return None;
        }

        let target_value = target.filter(|last| !last.is_tombstone);
        match (source, target_value) {
            (None, None) => None,
            (Some(source), None) if source.is_tombstone => None,
            (Some(source), Some(target)) if source.content == target.content => None,
            (Some(source), _) if source.offset >= paired_source_end => {
                Some((DifferenceKind::NotCopied, source))
            }
            (Some(source), None) => Some((DifferenceKind::Missing, source)),
            (Some(source), Some(_)) => Some((DifferenceKind::OtherValue, source)),
            (None, Some(target)) => self.was_deleted(target).then_some((DifferenceKind::DeletedKey, target)),
        }
    }

    /// Returns true if only a tombstone explains why the source lacks the key of a record in the target.
    fn was_deleted(&self, record: Digest) -> bool {
        let rules = self.rules;
        let is_copy = record.is_own || self.pairing.has_unmarked_copies;
        let has_expired = rules.keys_expire && self.precedes_source(record);
        let may_be_unselected = rules.skips_records_of_keys || rules.has_stop;
        is_copy && rules.is_source_compacted && !has_expired && !may_be_unselected
    }

    /// Returns true if the original of a record in the target may be before the start of the source.
    fn precedes_source(&self, record: Digest) -> bool {
        let first_pair = self.pairing.mapping.start().map(|(_, target)| target);
        self.rules.source_start_in_target.or(first_pair).is_none_or(|start| record.offset < start)
    }
}
