//! Transaction markers. After the outcome of a transaction is recorded, a marker is written to each of its partitions.
//!
//! Failed markers are written again until they succeed. Then the transaction is complete and the next one can begin.

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::time::Now;

use super::end;
use super::shard::{TxnOutput, TxnShard};
use super::state::{Ending, Producer, State, TopicPartition};
use crate::mutants::mutant;

/// Markers of one transaction that must be written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Markers {
    /// Transactional id.
    pub transactional_id: String,
    /// Producer of the transaction. The markers have its epoch.
    pub producer: Producer,
    /// Outcome of the transaction.
    pub ending: Ending,
    /// Transaction protocol version (`transaction.version`). From 2 on, the epoch of the markers is higher than that of
    /// the records.
    pub transaction_version: i16,
    /// Partitions that need a marker.
    pub partitions: BTreeSet<TopicPartition>,
}

impl TxnShard {
    /// Emits all missing markers, or completes the transaction if there are none.
    pub(crate) fn write_markers(&mut self, id: &Arc<str>, now: Now) {
        let Some(entry) = self.entries.get_mut(id) else { return };
        let Some(current) = &entry.current else { return };
        let State::Prepare(ending) = current.state else { return };
        entry.failed.clear();
        if mutant!(self.config, marker_skipped) && entry.unmarked.len() > 1 {
            entry.unmarked.pop_last();
        }
        if !entry.unmarked.is_empty() {
            let markers = Markers {
                transactional_id: id.to_string(),
                producer: current.producer,
                ending,
                transaction_version: current.client_version,
                partitions: entry.unmarked.clone(),
            };
            return self.outputs.push_back(TxnOutput::WriteMarkers(markers));
        }
        if entry.change.is_none() {
            let next = end::complete(current, ending, now);
            self.change(id, Some(next), None);
        }
    }

    /// Reports the result of writing one marker. A deleted partition needs no marker, so it counts as success.
    pub fn marker_written(
        &mut self,
        transactional_id: &str,
        producer: Producer,
        partition: &TopicPartition,
        result: Result<(), ErrorCode>,
        now: Now,
    ) {
        let Some((id, _)) = self.entries.get_key_value(transactional_id) else { return };
        let id = id.clone();
        let Some(entry) = self.entries.get_mut(&id) else { return };
        let is_current = entry.current.as_ref().is_some_and(|current| current.producer == producer);
        if !is_current || !entry.unmarked.contains(partition) {
            return;
        }

        match result {
            // The partition has records with a later epoch, so the transaction has already ended there.
            Ok(()) | Err(ErrorCode::INVALID_PRODUCER_EPOCH) => {
                entry.unmarked.remove(partition);
                entry.failed.remove(partition);
                if entry.unmarked.is_empty() {
                    // With no marker missing, this completes the transaction.
                    self.write_markers(&id, now);
                }
            }
            Err(_) => {
                entry.failed.insert(partition.clone());
                // One retry covers all failed markers, so only the first failure schedules it.
                if entry.failed.len() == 1 {
                    self.retry_later(&id, now);
                }
            }
        }
    }

    /// Writes failed markers again, or the record that completes the transaction.
    pub(crate) fn retry(&mut self, id: &Arc<str>, now: Now) {
        let Some(entry) = self.entries.get_mut(id) else { return };
        if entry.unmarked.is_empty() {
            return self.write_markers(id, now);
        }

        let partitions = std::mem::take(&mut entry.failed);
        if partitions.is_empty() {
            return;
        }
        let Some(current) = &entry.current else { return };
        let State::Prepare(ending) = current.state else { return };
        self.outputs.push_back(TxnOutput::WriteMarkers(Markers {
            transactional_id: id.to_string(),
            producer: current.producer,
            ending,
            transaction_version: current.client_version,
            partitions,
        }));
    }
}
