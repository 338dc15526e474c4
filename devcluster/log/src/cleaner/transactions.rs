//! Tracks transactions during compaction: batches of aborted transactions, and markers whose transactions still have
//! batches (Kafka: `CleanedTransactionMetadata`).
//!
//! The batches of a log must be passed in order.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use kr_wire::batch::BatchHeader;
use kr_wire::ids::{Offset, ProducerId};

use crate::index::AbortedTransaction;
use crate::producer_state::ProducerEffect;

/// State of all transactions at the current position in the log.
#[derive(Clone, Debug)]
pub(crate) struct Transactions {
    /// Aborted transactions that start after the current position, ordered by first offset.
    ahead: VecDeque<AbortedTransaction>,
    aborted: BTreeMap<ProducerId, Aborted>,
    committed: BTreeSet<ProducerId>,
}

#[derive(Clone, Copy, Debug)]
struct Aborted {
    transaction: AbortedTransaction,
    has_batches: bool,
}

/// Result for a transaction marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Marker {
    /// The transaction still has batches. If it was aborted, the transaction index must contain it.
    Needed(Option<AbortedTransaction>),
    /// The transaction has no batches left.
    Unneeded,
}

impl Transactions {
    /// Starts at an offset of a log with these aborted transactions.
    pub(crate) fn new(aborted: &[AbortedTransaction], from: Offset) -> Self {
        let mut ahead: Vec<_> = aborted.iter().copied().filter(|ended| ended.last_offset >= from).collect();
        ahead.sort_by_key(|transaction| transaction.first_offset);
        Self { ahead: ahead.into(), aborted: BTreeMap::new(), committed: BTreeSet::new() }
    }

    /// Passes a data batch. Returns true if its transaction was aborted.
    pub(crate) fn pass_data(&mut self, header: &BatchHeader) -> bool {
        self.advance(header.last_offset());
        if !header.attributes.is_transactional() {
            return false;
        }
        let Some(producer) = header.producer_id else { return false };

        if let Some(aborted) = self.aborted.get_mut(&producer) {
            aborted.has_batches = true;
            return true;
        }
        self.committed.insert(producer);
        false
    }

    /// Passes a control batch.
    pub(crate) fn pass_marker(&mut self, header: &BatchHeader, effect: ProducerEffect) -> Marker {
        self.advance(header.last_offset());
        let (Some(producer), ProducerEffect::Marker { commit, .. }) = (header.producer_id, effect) else {
            // An empty control batch was cleaned before. Other types of control records are unknown here and must be
            // kept.
            return if header.count == 0 { Marker::Unneeded } else { Marker::Needed(None) };
        };
        if commit {
            return if self.committed.remove(&producer) { Marker::Needed(None) } else { Marker::Unneeded };
        }
        match self.aborted.remove(&producer) {
            Some(aborted) if aborted.has_batches => Marker::Needed(Some(aborted.transaction)),
            _ => Marker::Unneeded,
        }
    }

    /// Opens the aborted transactions that start at or before an offset.
    fn advance(&mut self, to: Offset) {
        while let Some(transaction) = self.ahead.front().filter(|next| next.first_offset <= to).copied() {
            self.ahead.pop_front();
            let aborted = Aborted { transaction, has_batches: false };
            self.aborted.entry(transaction.producer).or_insert(aborted);
        }
    }
}
