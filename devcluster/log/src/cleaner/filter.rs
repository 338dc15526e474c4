//! Selection of the records that compaction keeps (Kafka: `Cleaner.cleanInto`, `MemoryRecords.filterTo`; KIP-534).
//!
//! A record is kept if it is the latest one with its key. A tombstone is kept until the delete horizon of its batch has
//! passed. The same applies to a transaction marker without batches. The horizon is set when such a batch is cleaned
//! for the first time.

use std::collections::BTreeMap;
use std::thread;
use std::time::Duration;

use kr_wire::batch::{self, Batch, BatchError, BatchHeader, Limit, Payload, Record};
use kr_wire::ids::{Offset, ProducerId};

use super::offset_map::OffsetMap;
use super::transactions::{Marker, Transactions};
use crate::index::AbortedTransaction;
use crate::mutants::{self, Mutant};
use crate::producer_state::{LastRecord, ProducerEffect};

/// Rules of one cleaning.
#[derive(Clone, Debug)]
pub(crate) struct Filter {
    pub map: OffsetMap,
    /// The map does not contain records at and after this offset.
    pub mapped_to: Offset,
    pub now_ms: i64,
    pub delete_retention: Duration,
    /// Latest batch of each producer, which contains its sequence number and epoch.
    pub last_records: BTreeMap<ProducerId, LastRecord>,
}

/// Part of a batch that is kept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Kept {
    Nothing,
    All,
    Some(Vec<u8>),
}

/// Role of a batch in its transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    Data,
    /// Transaction marker that is still needed, because the transaction has batches.
    NeededMarker,
    /// Transaction marker without remaining batches.
    UnneededMarker,
    /// Records of an aborted transaction, or a marker that is no longer needed.
    Discarded,
}

/// Records between two offers of the CPU to other threads. They take about 30 µs.
const RECORDS_PER_TURN: usize = 256;

/// Lets waiting threads run every few records.
///
/// A low priority is not enough: kernels that preempt only at timer ticks let a request wait for milliseconds, even if
/// another CPU is idle.
fn offer_cpu(index: usize) {
    if index.is_multiple_of(RECORDS_PER_TURN) {
        thread::yield_now();
    }
}

impl Filter {
    /// Records the offsets of a batch's keys, starting at `first_dirty`. Returns `false` if there is not enough memory.
    pub(crate) fn note(
        &mut self,
        batch: &Batch<'_>,
        transactions: &mut Transactions,
        first_dirty: Offset,
    ) -> Result<bool, BatchError> {
        let header = &batch.header;
        if header.attributes.is_control() {
            transactions.pass_marker(header, ProducerEffect::of(batch)?);
            return Ok(true);
        }
        if transactions.pass_data(header) {
            return Ok(true);
        }

        // The first batch is always added, even beyond the memory limit. Otherwise the cleaning could never make
        // progress.
        let is_first_batch = self.mapped_to <= first_dirty;
        for (index, record) in batch.payload(Limit::default())?.records().enumerate() {
            offer_cpu(index);
            let record = record?;
            if record.offset >= first_dirty
                && let Some(key) = record.key
                && !self.map.insert(key, record.offset, is_first_batch)
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Filters a batch. Returns the remaining part, and the aborted transaction that ends with this batch. With
    /// `keep_empty`, at least the header is kept.
    pub(crate) fn apply(
        &self,
        batch: &Batch<'_>,
        transactions: &mut Transactions,
        keep_empty: bool,
    ) -> Result<(Kept, Option<AbortedTransaction>), BatchError> {
        let header = &batch.header;
        let (role, aborted) = self.role(batch, transactions)?;
        let keep_empty = keep_empty || self.is_last_of_producer(header);
        if role == Role::Discarded && !keep_empty {
            return Ok((Kept::Nothing, aborted));
        }
        let payload = batch.payload(Limit::default())?;
        Ok((self.select(batch, &payload, role, keep_empty)?, aborted))
    }

    fn role(
        &self,
        batch: &Batch<'_>,
        transactions: &mut Transactions,
    ) -> Result<(Role, Option<AbortedTransaction>), BatchError> {
        let header = &batch.header;
        if !header.attributes.is_control() {
            let is_aborted = transactions.pass_data(header);
            return Ok((if is_aborted { Role::Discarded } else { Role::Data }, None));
        }
        Ok(match transactions.pass_marker(header, ProducerEffect::of(batch)?) {
            Marker::Needed(aborted) => (Role::NeededMarker, aborted),
            Marker::Unneeded if header.delete_horizon_ms().is_some_and(|at| at <= self.now_ms) => {
                (Role::Discarded, None)
            }
            Marker::Unneeded => (Role::UnneededMarker, None),
        })
    }

    /// Decides which records of a batch are kept, and sets its delete horizon if it needs one. With `keep_empty`, a batch
    /// that loses all its records is kept as an empty batch.
    fn select(
        &self,
        batch: &Batch<'_>,
        payload: &Payload<'_>,
        role: Role,
        keep_empty: bool,
    ) -> Result<Kept, BatchError> {
        let header = &batch.header;
        // The count in the header is not verified yet, so the reserved memory is limited.
        let mut stays = Vec::with_capacity(usize::try_from(header.count).unwrap_or(0).min(1 << 16));
        let mut has_tombstones = false;
        for (index, record) in payload.records().enumerate() {
            offer_cpu(index);
            let record = record?;
            let kept = match role {
                Role::Discarded => false,
                Role::NeededMarker | Role::UnneededMarker => true,
                Role::Data => self.keeps(header, &record),
            };
            has_tombstones |= kept && role == Role::Data && record.value.is_none();
            stays.push(kept);
        }

        let keeps_none = !stays.contains(&true);
        if keeps_none {
            if !keep_empty {
                return Ok(Kept::Nothing);
            }
            let was_empty = stays.is_empty();
            return Ok(if was_empty { Kept::All } else { Kept::Some(batch::emptied(batch)) });
        }

        // Tombstones and unneeded markers are removed by a later cleaning, once the delete horizon has passed.
        let needs_horizon = has_tombstones || role == Role::UnneededMarker;
        let sets_horizon = needs_horizon && header.delete_horizon_ms().is_none();
        let keeps_all = !stays.contains(&false);
        if keeps_all && !sets_horizon {
            return Ok(Kept::All);
        }

        let retention = i64::try_from(self.delete_retention.as_millis()).unwrap_or(i64::MAX);
        let horizon = sets_horizon.then(|| self.now_ms.saturating_add(retention));
        let is_kept = |index: usize| {
            offer_cpu(index);
            stays[index]
        };
        Ok(Kept::Some(batch::retain(batch, payload, horizon, is_kept)?))
    }

    /// Returns true if a record is the latest one with its key. Expired tombstones are not kept.
    fn keeps(&self, header: &BatchHeader, record: &Record<'_>) -> bool {
        if record.offset >= self.mapped_to {
            return true;
        }
        let Some(key) = record.key else { return false };
        let newest = self.map.get(key);
        let is_newest = match mutants::planted(Mutant::LastValueCleaned) {
            true => newest.is_none_or(|newest| record.offset > newest),
            false => newest.is_none_or(|newest| record.offset >= newest),
        };
        let may_go = header.delete_horizon_ms().is_some_and(|at| at <= self.now_ms);
        is_newest && (record.value.is_some() || !may_go)
    }

    /// Returns true if the batch must be kept to restore the state of its producer: it contains the producer's latest
    /// records, or the latest marker if there are no records.
    fn is_last_of_producer(&self, header: &BatchHeader) -> bool {
        let last = header.producer_id.and_then(|producer| self.last_records.get(&producer));
        last.is_some_and(|last| match last.data {
            Some(offset) => header.last_offset() == offset,
            None => header.attributes.is_control() && header.producer_epoch == last.epoch,
        })
    }
}
