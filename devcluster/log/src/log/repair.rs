//! Repair of the files that are derived from the batches: indexes, transaction indexes and leader epochs.
//!
//! It concerns the segments that recovery does not read again, and never changes their batches. Producer snapshots have
//! a checksum and are checked when they are loaded.

use std::collections::BTreeMap;
use std::path::PathBuf;

use kr_wire::ids::{Offset, ProducerId};
use kr_wire::producer_snapshot;

use super::Log;
use crate::error::LogError;
use crate::index::{AbortedTransaction, transaction};
use crate::layout::{FileKind, LEADER_EPOCH_CHECKPOINT};
use crate::producer_state::{ProducerEffect, ProducerState};
use crate::scan::{self, Scan};
use crate::segment::Segment;

/// Abort marker in a segment.
struct Abort {
    producer: ProducerId,
    /// Offset of the producer's previous marker.
    previous_marker: Option<Offset>,
    /// `None` if retention or compaction has removed all records of the transaction.
    transaction: Option<AbortedTransaction>,
}

/// Transactions of a log, as far as its batches were read.
#[derive(Default)]
struct Replay {
    producers: ProducerState,
    last_markers: BTreeMap<ProducerId, Offset>,
}

impl Log {
    /// Checks the files of segments, given by base offset and size, and rebuilds the damaged ones. Returns their paths.
    /// Damaged leader epochs are only removed; opening the log then reads them from the batches.
    pub(super) fn repair(
        &mut self,
        segments: &[(Offset, u64)],
        has_transaction_index: bool,
    ) -> Result<Vec<PathBuf>, LogError> {
        let mut repaired = Vec::new();
        for (base, size) in segments {
            let segment = Segment::sealed(*base, *base, *size, self.last_used.wall_ms);
            let (changed, last) = segment.repair_indexes(&self.dir, self.config.index_interval_bytes)?;
            repaired.extend(changed.into_iter().map(|kind| self.dir.file(*base, kind)));
            let epochs = last
                .and_then(|last| last.partition_leader_epoch.zip(self.epochs.epoch_of(last.last_offset())));
            if epochs.is_some_and(|(of_batch, of_file)| of_batch != of_file) {
                let path = self.dir.path.join(LEADER_EPOCH_CHECKPOINT);
                self.dir.remove(&path)?;
                self.epochs.clear();
                self.epochs_file = Default::default();
                repaired.push(path);
            }
        }
        if has_transaction_index || self.may_have_markers(segments)? {
            self.repair_transaction_indexes(segments, &mut repaired)?;
        }
        Ok(repaired)
    }

    /// Returns false if the producer snapshot after each segment shows that no transaction has ended. Most logs have no
    /// transactions, and this saves reading the header of each of their batches.
    fn may_have_markers(&self, segments: &[(Offset, u64)]) -> Result<bool, LogError> {
        for (base, _) in segments.iter().filter(|(_, size)| *size > 0) {
            let after = self.snapshots.get(self.snapshots.partition_point(|offset| offset <= base));
            let Some(offset) = after else { return Ok(true) };
            let content = self.dir.read(*offset, FileKind::ProducerSnapshot)?.unwrap_or_default();
            match producer_snapshot::decode(&content) {
                Ok(entries) if entries.iter().all(|entry| entry.coordinator_epoch < 0) => {}
                _ => return Ok(true),
            }
        }
        Ok(false)
    }

    /// Compares the transaction indexes with the abort markers. A missing or shortened index would look valid by itself.
    fn repair_transaction_indexes(
        &self,
        segments: &[(Offset, u64)],
        repaired: &mut Vec<PathBuf>,
    ) -> Result<(), LogError> {
        let mut replay = Replay::default();
        for (base, size) in segments {
            // After a damaged batch, it is unknown which transactions are open.
            let Some(aborts) = self.read_aborts(*base, *size, &mut replay)? else { break };
            let content = self.dir.read(*base, FileKind::TransactionIndex)?.unwrap_or_default();
            if transaction::decode(&content).is_some_and(|entries| agree(&entries, &aborts)) {
                continue;
            }
            let transactions = aborts.values().filter_map(|abort| abort.transaction.as_ref());
            let content: Vec<u8> = transactions.flat_map(transaction::encode).collect();
            self.dir.put(*base, FileKind::TransactionIndex, &content)?;
            repaired.push(self.dir.file(*base, FileKind::TransactionIndex));
        }
        Ok(())
    }

    /// Returns the abort markers of a segment by offset, or `None` if it has a damaged batch. Applies its transactional
    /// batches to `replay`, which carries the open transactions from one segment to the next.
    fn read_aborts(
        &self,
        base: Offset,
        size: u64,
        replay: &mut Replay,
    ) -> Result<Option<BTreeMap<Offset, Abort>>, LogError> {
        let file = self.dir.open(base, FileKind::Log, false)?;
        let path = self.dir.file(base, FileKind::Log);
        let mut scan = Scan::new(file.as_ref(), &path, 0, size, scan::HEADERS);
        let mut aborts = BTreeMap::new();

        while let Some(Ok(header)) = scan.header()? {
            if header.attributes.is_transactional()
                && let Some(producer) = header.producer_id
            {
                let effect = if header.attributes.is_control() {
                    // Only markers are read completely, because their record tells a commit from an abort.
                    let batch = scan.batch()?.and_then(Result::ok).filter(|batch| batch.verify_crc().is_ok());
                    let Some(Ok(effect)) = batch.map(|batch| ProducerEffect::of(&batch)) else {
                        return Ok(None);
                    };
                    effect
                } else {
                    ProducerEffect::Data
                };

                let transaction = replay.producers.apply(&header, effect);
                if let ProducerEffect::Marker { commit, .. } = effect {
                    let previous_marker = replay.last_markers.insert(producer, header.last_offset());
                    if !commit {
                        aborts.insert(header.last_offset(), Abort { producer, previous_marker, transaction });
                    }
                }
            }
            scan.pass(&header);
        }

        // Only open transactions matter for the next segment.
        replay.producers.forget_ended_below(Offset(i64::MAX));
        let has_reached_end = scan.position() == size;
        Ok(has_reached_end.then_some(aborts))
    }
}

/// Returns true if the entries of an index hide exactly the records that the markers abort. An entry may start earlier
/// than the first remaining record of its transaction.
fn agree(entries: &[AbortedTransaction], aborts: &BTreeMap<Offset, Abort>) -> bool {
    let is_right = |entry: &AbortedTransaction| {
        aborts.get(&entry.last_offset).is_some_and(|abort| {
            abort.producer == entry.producer
                && abort.previous_marker < Some(entry.first_offset)
                && abort.transaction.is_none_or(|found| {
                    entry.first_offset <= found.first_offset
                        && entry.last_stable_offset <= found.last_stable_offset
                })
        })
    };
    let is_listed = |offset: &Offset| entries.binary_search_by_key(offset, |entry| entry.last_offset).is_ok();
    entries.is_sorted_by(|a, b| a.last_offset < b.last_offset)
        && entries.iter().all(is_right)
        && aborts.iter().all(|(offset, abort)| abort.transaction.is_none() || is_listed(offset))
}
