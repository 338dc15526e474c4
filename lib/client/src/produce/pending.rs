//! Records that are in no batch yet. They stay where the caller has put them, and only their positions are moved.

use std::sync::Arc;

use tokio::sync::OwnedSemaphorePermit;
use tokio::time::Instant;

use super::delivery::{Receipt, Tickets};
use crate::records::NewRecord;

/// Some of the records that were passed together, in their order.
#[derive(Debug)]
pub(super) struct PendingRecords {
    all: Arc<Vec<NewRecord>>,
    pub tickets: Tickets,
    /// Time at which they were passed to the producer.
    pub since: Instant,
}

impl PendingRecords {
    /// Takes over records and their part of the buffer.
    pub fn new(records: Vec<NewRecord>, share: Option<OwnedSemaphorePermit>) -> (Self, Receipt) {
        let (receipt, tickets) = Receipt::new(records.len(), share);
        (Self { all: Arc::new(records), tickets, since: Instant::now() }, receipt)
    }

    /// Returns the records.
    pub fn records(&self) -> impl Iterator<Item = &NewRecord> {
        self.tickets.positions().map(|position| &self.all[position])
    }

    /// Returns the size of the records.
    pub fn bytes(&self) -> usize {
        self.records().map(NewRecord::size).sum()
    }

    /// Takes the first records away.
    pub fn take_front(&mut self, count: usize) -> Self {
        Self { all: Arc::clone(&self.all), tickets: self.tickets.take_front(count), since: self.since }
    }

    /// Takes the records away that precede the first one of another topic. Returns `None` if none is left.
    pub fn take_first_topic(&mut self) -> Option<(Arc<str>, Self)> {
        let topic = Arc::clone(&self.records().next()?.topic);
        let count = self.records().take_while(|record| record.has_topic(&topic)).count();
        Some((topic, self.take_front(count)))
    }

    /// Splits the records by a key, which is computed in their order.
    pub fn split_by<K: Ord + Copy>(mut self, key_of: impl FnMut(&NewRecord) -> K) -> Vec<(K, Self)> {
        let keys = self.records().map(key_of).collect();
        let keys = self.tickets.sort_by(keys);
        keys.chunk_by(K::eq).map(|equal| (equal[0], self.take_front(equal.len()))).collect()
    }
}
