//! State of the producers of a log: sequence numbers, epochs and open transactions (KIP-98; Kafka:
//! `ProducerStateManager`).
//!
//! It is restored from a snapshot and the batches after it. The log writes the snapshots.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use kr_wire::batch::{Batch, BatchError, BatchHeader, Limit};
use kr_wire::control::ControlRecord;
use kr_wire::ids::{Offset, ProducerId};
use kr_wire::producer_snapshot::{LastBatch, ProducerEntry};

use crate::error::AppendError;
use crate::index::AbortedTransaction;
use crate::lazy::Empty;
use crate::validate::Origin;

/// Number of batches per producer among which duplicates are detected. Clients have at most this many in flight.
const KEPT_BATCHES: usize = 5;
/// First level of `transaction.version` with a new epoch for each transaction (KIP-890).
const EPOCH_BUMP_VERSION: i16 = 2;
/// Value for a missing sequence number, epoch or timestamp.
const NONE: i32 = -1;

/// State of a producer (DescribeProducers).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProducerView {
    /// Producer id.
    pub producer: ProducerId,
    /// Latest epoch.
    pub epoch: i16,
    /// Sequence number of the last record, or -1 if there is none.
    pub last_sequence: i32,
    /// Timestamp of the last batch, or -1 if there is none.
    pub last_timestamp_ms: i64,
    /// Coordinator epoch of the last marker, or -1 if there is none.
    pub coordinator_epoch: i32,
    /// First offset of the open transaction, if any.
    pub transaction_start: Option<Offset>,
}

/// State of all producers of a log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ProducerState {
    producers: BTreeMap<ProducerId, Producer>,
    /// Open transactions, by first offset.
    open: BTreeMap<Offset, ProducerId>,
    /// Completed transactions whose markers are not known to be below the high watermark. Maps the offset of the marker
    /// to the first offset.
    ended: BTreeMap<Offset, Offset>,
}

impl Empty for ProducerState {
    const EMPTY: &'static Self =
        &Self { producers: BTreeMap::new(), open: BTreeMap::new(), ended: BTreeMap::new() };
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Producer {
    epoch: i16,
    /// Latest batches of this epoch, oldest first.
    batches: VecDeque<Sequenced>,
    last_timestamp: i64,
    coordinator_epoch: i32,
    transaction_start: Option<Offset>,
}

/// Sequence numbers and offsets of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Sequenced {
    last_sequence: i32,
    last_offset: Offset,
    offset_delta: i32,
    timestamp: i64,
}

impl Sequenced {
    fn first_sequence(&self) -> i32 {
        if self.last_sequence == NONE {
            return NONE;
        }
        self.last_sequence.wrapping_sub(self.offset_delta) & i32::MAX
    }

    fn base_offset(&self) -> Offset {
        Offset(self.last_offset.0.saturating_sub(self.offset_delta.into()))
    }
}

/// Latest batch of a producer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LastRecord {
    /// Offset of the last record. `None` if there are no records of the latest epoch.
    pub data: Option<Offset>,
    /// Latest epoch.
    pub epoch: i16,
}

/// Effect of a batch on the state of its producer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProducerEffect {
    /// No effect: the batch has no producer, or belongs to the metadata log.
    Nothing,
    /// The batch contains records of the producer.
    Data,
    /// The batch ends a transaction of the producer.
    Marker { coordinator_epoch: i32, commit: bool },
}

impl ProducerEffect {
    /// Determines the effect of a batch. Only control batches are decoded.
    pub(crate) fn of(batch: &Batch<'_>) -> Result<Self, BatchError> {
        if batch.header.producer_id.is_none() {
            return Ok(Self::Nothing);
        }
        if !batch.header.attributes.is_control() {
            return Ok(Self::Data);
        }
        let payload = batch.payload(Limit::default())?;
        // Compaction can leave the batch of a marker without its record.
        let Some(record) = payload.records().next().transpose()? else { return Ok(Self::Nothing) };
        Ok(match ControlRecord::decode(record.key, record.value) {
            Ok(ControlRecord::Commit(marker)) => {
                Self::Marker { coordinator_epoch: marker.coordinator_epoch, commit: true }
            }
            Ok(ControlRecord::Abort(marker)) => {
                Self::Marker { coordinator_epoch: marker.coordinator_epoch, commit: false }
            }
            _ => Self::Nothing,
        })
    }
}

/// Result of the check for duplicates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Checked {
    New,
    /// The batch is already in the log.
    Duplicate {
        base_offset: Offset,
        last_offset: Offset,
        timestamp: i64,
    },
}

impl ProducerState {
    /// Restores the state from a snapshot, without expired producers.
    pub(crate) fn restore(entries: &[ProducerEntry], now_ms: i64, expiration: Duration) -> Self {
        let mut state = Self::default();
        for entry in entries {
            let batch = entry.last_batch.map(|last| Sequenced {
                last_sequence: last.last_sequence,
                last_offset: last.last_offset,
                offset_delta: last.offset_delta,
                timestamp: entry.timestamp,
            });
            let producer = Producer {
                epoch: entry.producer_epoch,
                batches: batch.into_iter().collect(),
                last_timestamp: entry.timestamp,
                coordinator_epoch: entry.coordinator_epoch,
                transaction_start: entry.current_txn_first_offset,
            };
            if let Some(start) = producer.transaction_start {
                state.open.insert(start, entry.producer_id);
            }
            state.producers.insert(entry.producer_id, producer);
        }
        state.expire(now_ms, expiration);
        state
    }

    /// Returns the entries of a snapshot, ordered by producer id.
    pub(crate) fn snapshot(&self) -> Vec<ProducerEntry> {
        self.producers
            .iter()
            .map(|(id, producer)| ProducerEntry {
                producer_id: *id,
                producer_epoch: producer.epoch,
                last_batch: producer.batches.back().map(|last| LastBatch {
                    last_sequence: last.last_sequence,
                    last_offset: last.last_offset,
                    offset_delta: last.offset_delta,
                }),
                timestamp: producer.last_timestamp,
                coordinator_epoch: producer.coordinator_epoch,
                current_txn_first_offset: producer.transaction_start,
            })
            .collect()
    }

    /// Checks that a leader may append a batch. Duplicates are detected only for batches of clients.
    pub(crate) fn check(
        &self,
        header: &BatchHeader,
        effect: ProducerEffect,
        origin: Origin,
    ) -> Result<Checked, AppendError> {
        let Some(id) = header.producer_id else { return Ok(Checked::New) };
        // A producer without state has the epoch -1, and may start with any sequence number.
        let Some(producer) = self.producers.get(&id) else {
            return match header.producer_epoch {
                found @ ..-1 => Err(AppendError::InvalidProducerEpoch { producer: id, found, current: -1 }),
                _ => Ok(Checked::New),
            };
        };

        if effect == ProducerEffect::Data
            && origin == Origin::Client
            && let Some(batch) = producer.find(header)
        {
            return Ok(Checked::Duplicate {
                base_offset: batch.base_offset(),
                last_offset: batch.last_offset,
                timestamp: batch.timestamp,
            });
        }

        if effect != ProducerEffect::Nothing && producer.is_ahead_of(header.producer_epoch, origin) {
            return Err(AppendError::InvalidProducerEpoch {
                producer: id,
                found: header.producer_epoch,
                current: producer.epoch,
            });
        }

        match effect {
            ProducerEffect::Nothing => {}
            ProducerEffect::Data => {
                if origin == Origin::Client {
                    producer.check_sequence(id, header)?;
                }
                if producer.transaction_start.is_some() && !header.attributes.is_transactional() {
                    return Err(AppendError::InvalidTxnState { producer: id });
                }
            }
            ProducerEffect::Marker { coordinator_epoch, .. } => {
                if coordinator_epoch < producer.coordinator_epoch {
                    return Err(AppendError::CoordinatorFenced {
                        producer: id,
                        found: coordinator_epoch,
                        current: producer.coordinator_epoch,
                    });
                }
            }
        }
        Ok(Checked::New)
    }

    /// Updates the state for a batch in the log. The header must contain its final offsets. Returns the transaction
    /// that the batch aborts.
    pub(crate) fn apply(
        &mut self,
        header: &BatchHeader,
        effect: ProducerEffect,
    ) -> Option<AbortedTransaction> {
        let id = header.producer_id?;
        match effect {
            ProducerEffect::Nothing => None,
            ProducerEffect::Data => {
                self.apply_data(id, header);
                None
            }
            ProducerEffect::Marker { coordinator_epoch, commit } => {
                self.apply_marker(id, header, coordinator_epoch, commit)
            }
        }
    }

    fn apply_data(&mut self, id: ProducerId, header: &BatchHeader) {
        let producer = self.producers.entry(id).or_insert_with(Producer::new);
        producer.advance_to(header.producer_epoch);
        if producer.batches.len() == KEPT_BATCHES {
            producer.batches.pop_front();
        }
        producer.batches.push_back(Sequenced {
            last_sequence: header.last_sequence().unwrap_or(NONE),
            last_offset: header.last_offset(),
            offset_delta: header.last_offset_delta,
            timestamp: header.max_timestamp,
        });
        producer.last_timestamp = header.max_timestamp;
        if header.attributes.is_transactional() && producer.transaction_start.is_none() {
            producer.transaction_start = Some(header.base_offset);
            self.open.insert(header.base_offset, id);
        }
    }

    fn apply_marker(
        &mut self,
        id: ProducerId,
        header: &BatchHeader,
        coordinator_epoch: i32,
        commit: bool,
    ) -> Option<AbortedTransaction> {
        let producer = self.producers.entry(id).or_insert_with(Producer::new);
        producer.advance_to(header.producer_epoch);
        producer.coordinator_epoch = coordinator_epoch;
        producer.last_timestamp = header.max_timestamp;
        let first_offset = producer.transaction_start.take()?;
        self.open.remove(&first_offset);
        let last_offset = header.last_offset();
        self.ended.insert(last_offset, first_offset);
        let others = self.open.keys().next();
        (!commit).then(|| AbortedTransaction {
            producer: id,
            first_offset,
            last_offset,
            last_stable_offset: others.copied().unwrap_or(last_offset + 1),
        })
    }

    /// Returns true if a producer has an open transaction in this epoch.
    pub(crate) fn has_open_transaction(&self, id: ProducerId, epoch: i16) -> bool {
        self.producers.get(&id).is_some_and(|known| known.epoch == epoch && known.transaction_start.is_some())
    }

    /// Returns the latest epoch of a producer.
    pub(crate) fn epoch(&self, id: ProducerId) -> Option<i16> {
        self.producers.get(&id).map(|known| known.epoch)
    }

    /// Returns true if the state contains batches of the producer's latest epoch.
    pub(crate) fn has_batches(&self, id: ProducerId) -> bool {
        self.producers.get(&id).is_some_and(|known| !known.batches.is_empty())
    }

    /// Returns the first offset of the oldest transaction that is open, or whose marker is not below the high
    /// watermark.
    pub(crate) fn first_unstable_offset(&self, high_watermark: Offset) -> Option<Offset> {
        let open = self.open.keys().next().copied();
        let ended = self.ended.range(high_watermark..).map(|(_, first)| *first);
        open.into_iter().chain(ended).min()
    }

    /// Removes completed transactions whose markers are below the high watermark.
    pub(crate) fn forget_ended_below(&mut self, high_watermark: Offset) {
        self.ended = self.ended.split_off(&high_watermark);
    }

    /// Removes producers that have been idle for longer than `expiration` and have no open transaction.
    pub(crate) fn expire(&mut self, now_ms: i64, expiration: Duration) {
        let expiration = i64::try_from(expiration.as_millis()).unwrap_or(i64::MAX);
        let oldest = now_ms.saturating_sub(expiration);
        self.producers
            .retain(|_, producer| producer.transaction_start.is_some() || producer.last_timestamp >= oldest);
    }

    /// Returns the latest batch of each producer. Compaction must keep it.
    pub(crate) fn last_records(&self) -> BTreeMap<ProducerId, LastRecord> {
        let last = |producer: &Producer| LastRecord {
            data: producer.batches.back().map(|batch| batch.last_offset),
            epoch: producer.epoch,
        };
        self.producers.iter().map(|(id, producer)| (*id, last(producer))).collect()
    }

    /// Returns the state of all producers, ordered by id.
    pub(crate) fn views(&self) -> Vec<ProducerView> {
        self.producers
            .iter()
            .map(|(id, producer)| ProducerView {
                producer: *id,
                epoch: producer.epoch,
                last_sequence: producer.last_sequence(),
                last_timestamp_ms: producer.last_timestamp,
                coordinator_epoch: producer.coordinator_epoch,
                transaction_start: producer.transaction_start,
            })
            .collect()
    }
}

impl Producer {
    fn new() -> Self {
        Self {
            epoch: -1,
            batches: VecDeque::new(),
            last_timestamp: i64::from(NONE),
            coordinator_epoch: NONE,
            transaction_start: None,
        }
    }

    /// Returns true if a batch with this epoch is outdated.
    ///
    /// Since `transaction.version` 2, the epoch of a marker is higher than that of its transaction. A marker with the
    /// current epoch must not end an open transaction, because it belongs to the previous one. It is accepted only as a
    /// repetition, while no transaction is open.
    fn is_ahead_of(&self, epoch: i16, origin: Origin) -> bool {
        match origin {
            Origin::Marker(EPOCH_BUMP_VERSION..) if epoch == self.epoch => {
                self.transaction_start.is_some() && epoch != i16::MAX
            }
            _ => epoch < self.epoch,
        }
    }

    fn last_sequence(&self) -> i32 {
        self.batches.back().map_or(NONE, |last| last.last_sequence)
    }

    /// Returns the batch with the same epoch and sequence numbers.
    fn find(&self, header: &BatchHeader) -> Option<&Sequenced> {
        let first = header.base_sequence?;
        let last = header.last_sequence()?;
        if header.producer_epoch != self.epoch {
            return None;
        }
        self.batches.iter().find(|batch| batch.first_sequence() == first && batch.last_sequence == last)
    }

    fn check_sequence(&self, id: ProducerId, header: &BatchHeader) -> Result<(), AppendError> {
        let Some(first) = header.base_sequence else { return Ok(()) };
        let last = self.last_sequence();
        let expected = if header.producer_epoch != self.epoch || last == NONE {
            0
        } else {
            last.wrapping_add(1) & i32::MAX
        };
        if first == expected {
            return Ok(());
        }
        Err(AppendError::OutOfOrderSequence { producer: id, found: first, last })
    }

    /// Changes the epoch. Sequence numbers restart with each epoch.
    fn advance_to(&mut self, epoch: i16) {
        if self.epoch != epoch {
            self.epoch = epoch;
            self.batches.clear();
        }
    }
}

#[cfg(test)]
mod tests;
