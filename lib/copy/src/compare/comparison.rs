//! Decides which of the records that only one side has are differences.
//!
//! Either side may have deleted its first records by retention. All others must be on both sides, unless the partition is
//! compacted: then [`super::keys`] decides.

use std::collections::HashSet;

use kr_client::admin::TopicPartition;
use kr_ops::error::OpsError;
use kr_ops::report::Failure;

use super::align::{Aligned, Alignment};
use super::differences::{DifferenceKind, Differences};
use super::digests::PartitionDigests;
use super::keys::KeyComparison;
use super::pairing::{Pairing, Records};
use super::rules::Rules;

/// Result for one partition.
#[derive(Debug)]
pub(crate) struct Comparison {
    pub pairing: Pairing,
    /// Target offsets of the values whose tombstone was missed, ascending.
    pub undeleted: Vec<i64>,
    pub(super) differences: Differences,
}

/// Result of the pass over both sides.
#[derive(Debug, Default)]
struct Scan {
    pairing: Pairing,
    /// Keys of the unpaired records of a compacted partition.
    keys: HashSet<u64>,
    /// Records without a key that only the source has. Compaction in the target cannot explain them.
    keyless: Records,
}

impl Comparison {
    /// Compares a source with a target.
    pub fn of(digests: PartitionDigests<'_>, rules: &Rules) -> Result<Self, OpsError> {
        let Scan { pairing, keys, keyless } = scan(digests, rules)?;

        let mut differences = Differences::default();
        differences.add(DifferenceKind::Extra, extra_records(&pairing, digests.source.start, rules));

        let mut undeleted = Vec::new();
        if rules.is_compacted() {
            differences.add(DifferenceKind::Missing, keyless);
            undeleted = KeyComparison { digests, pairing: &pairing, rules }.run(keys, &mut differences)?;
        } else {
            differences.add(DifferenceKind::Missing, pairing.source.before + pairing.source.between);
            differences.add(DifferenceKind::NotCopied, pairing.source.after);
        }
        Ok(Self { pairing, undeleted, differences })
    }

    /// Returns true if the target has records that are no copies of the source.
    pub fn has_extra(&self) -> bool {
        self.differences.has(DifferenceKind::Extra)
    }

    /// Returns true if the target lacks records that precede others that it has.
    pub fn has_missing(&self) -> bool {
        self.differences.has(DifferenceKind::Missing)
    }

    /// Returns the number of keys that the source lacks, although the target has a copied value for them.
    pub fn deleted_keys(&self) -> usize {
        self.differences.0.get(&DifferenceKind::DeletedKey).map_or(0, |records| records.count as usize)
    }

    /// Describes the differences.
    pub fn failures(&self, partition: &TopicPartition) -> Vec<Failure> {
        self.differences.failures(partition)
    }
}

/// Aligns the sides. The first records of the source are left out if they have expired in the target.
fn scan(digests: PartitionDigests<'_>, rules: &Rules) -> Result<Scan, OpsError> {
    let mut scan = Scan::default();
    Alignment::new(digests, rules).run(&mut |aligned| {
        let pairing = &mut scan.pairing;
        let unpaired = match aligned {
            Aligned::Both { source, target } => return pairing.push_pair(source, target),
            Aligned::OnlySource(record) => {
                if pairing.equal == 0 && rules.has_expired_in(digests.target, record) {
                    return;
                }
                if record.key.is_none() {
                    scan.keyless += record.into();
                }
                pairing.source.push(record);
                record
            }
            Aligned::OnlyTarget(record) => {
                let unpaired = if record.is_own { &mut pairing.own } else { &mut pairing.foreign };
                unpaired.push(record);
                record
            }
        };

        if rules.is_compacted() {
            scan.keys.extend(unpaired.key);
        }
    })?;
    Ok(scan)
}

/// Returns the records of the target that the source never had.
fn extra_records(pairing: &Pairing, source_start: i64, rules: &Rules) -> Records {
    let mut copies = pairing.own;
    let mut foreign = pairing.foreign;
    if pairing.has_unmarked_copies {
        copies.before += std::mem::take(&mut foreign.before);
        copies.between += std::mem::take(&mut foreign.between);
    }

    if rules.has_stop {
        // An earlier run may have stopped later.
        copies.after = Records::default();
    } else if pairing.equal == 0 {
        // The source has deleted the originals of all copies.
        copies.before = std::mem::take(&mut copies.after);
    }

    // A copy may outlast its original, but the source must have had an offset for it.
    let unless_fitting = |records: Records, free_offsets: i64| {
        if records.count as i64 > free_offsets { records } else { Records::default() }
    };
    let doubled = if rules.is_source_compacted || rules.is_filtered {
        // Unpaired records of the source may have copies too: equal records of one millisecond can be paired crosswise.
        unless_fitting(copies.all(), rules.end - pairing.equal as i64)
    } else {
        unless_fitting(copies.before, source_start) + copies.between + copies.after
    };

    if rules.appends { doubled } else { doubled + foreign.all() }
}
