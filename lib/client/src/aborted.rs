//! Recognises the batches of aborted transactions in the response to a fetch with `read_committed`.
//!
//! The broker reports producer and first offset of each aborted transaction (KIP-98). From there on, the transactional
//! batches of this producer are skipped until its abort marker.

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use kr_wire::batch::Batch;
use kr_wire::compression::Limit;
use kr_wire::control::control_type;
use kr_wire::fetch::AbortedTransaction;
use kr_wire::ids::{Offset, ProducerId};

/// Type of an abort marker (`ControlRecordType.ABORT`).
pub(crate) const ABORT: i16 = 0;

/// Producers whose batches are skipped at the current position.
pub(crate) struct AbortedProducers {
    ahead: BTreeMap<(Offset, ProducerId), ()>,
    open: BTreeSet<ProducerId>,
}

impl AbortedProducers {
    pub fn new(transactions: &[AbortedTransaction]) -> Self {
        let key = |aborted: &AbortedTransaction| ((aborted.first_offset, aborted.producer_id), ());
        Self { ahead: transactions.iter().map(key).collect_map(), open: BTreeSet::new() }
    }

    /// Advances to a batch. Returns true if it belongs to an aborted transaction.
    pub fn leaves_out(&mut self, batch: &Batch<'_>) -> bool {
        let Some(producer) = batch.header.producer_id else { return false };
        while let Some(entry) = self.ahead.first_entry() {
            let (first_offset, aborted) = *entry.key();
            if first_offset > batch.header.last_offset() {
                break;
            }
            entry.remove();
            self.open.insert(aborted);
        }
        let attributes = batch.header.attributes;
        if !attributes.is_transactional() {
            return false;
        }
        if attributes.is_control() {
            if is_abort(batch) {
                self.open.remove(&producer);
            }
            return true;
        }
        self.open.contains(&producer)
    }
}

fn is_abort(batch: &Batch<'_>) -> bool {
    let Ok(payload) = batch.payload(Limit::default()) else { return false };
    let first = payload.records().next();
    let key = first.and_then(Result::ok).and_then(|record| record.key);
    key.and_then(|key| control_type(key).ok()) == Some(ABORT)
}
