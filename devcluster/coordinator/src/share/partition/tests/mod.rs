//! Tests of a share partition: each rule by itself, and all of them under random members and failures.

mod acknowledging;
mod acquiring;
mod dead_letters;
mod saving;
mod simulation;

use std::sync::Arc;
use std::time::Duration;

use kr_wire::ids::Offset;
use kr_wire::time::Mono;

use super::state::DeliveryState;
use super::*;

/// A partition with a log of batches and a share coordinator that saves everything at once.
struct Rig {
    partition: SharePartition,
    config: ShareConfig,
    log: Vec<FetchedBatch>,
    now: Mono,
}

fn batch(first: i64, end: i64) -> FetchedBatch {
    FetchedBatch { first: Offset(first), end: Offset(end), is_aborted: false }
}

fn acknowledgement(first: i64, last: i64, types: &[AcknowledgeType]) -> Acknowledgement {
    Acknowledgement { first: Offset(first), last: Offset(last), types: types.to_vec() }
}

fn saved(first: i64, end: i64, state: DeliveryState, deliveries: i16) -> StateBatch {
    Change { first: Offset(first), end: Offset(end), state, deliveries }.into()
}

impl Rig {
    /// Ten batches of ten records.
    fn new() -> Self {
        let log = (0..10).map(|at| batch(at * 10, at * 10 + 10)).collect();
        Self::with_log(log)
    }

    fn with_log(log: Vec<FetchedBatch>) -> Self {
        let config = ShareConfig::default();
        let partition =
            SharePartition::load(Some(Offset(0)), &[], Offset(0)..Offset(1000), Offset(0), &config);
        Self { partition, config, log, now: Mono(0) }
    }

    /// A new leader loads the saved state.
    fn load(&mut self, start: Option<i64>, batches: &[StateBatch], log: Range<i64>, initial: i64) {
        let (start, log) = (start.map(Offset), Offset(log.start)..Offset(log.end));
        self.partition = SharePartition::load(start, batches, log, Offset(initial), &self.config);
    }

    fn acquire(&mut self, member: &str, max_records: i64) -> Vec<(i64, i64, i16)> {
        self.acquire_as(member, max_records, AcquireMode::BatchOptimized)
    }

    fn acquire_as(&mut self, member: &str, max_records: i64, mode: AcquireMode) -> Vec<(i64, i64, i16)> {
        let request =
            AcquireRequest { member: Arc::from(member), mode, max_records, batch_size: max_records };
        let from = self.partition.next_fetch_offset();
        let fetched: Vec<_> = self.log.iter().copied().filter(|batch| batch.end > from).collect();
        let acquired = self.partition.acquire(&request, &fetched, &self.config, self.now);
        acquired.iter().map(|range| (range.first.0, range.end.0, range.deliveries)).collect()
    }

    fn acknowledge(
        &mut self,
        member: &str,
        first: i64,
        last: i64,
        what: AcknowledgeType,
    ) -> Result<Option<UpdateId>, AcknowledgeError> {
        let batches = [acknowledgement(first, last, &[what])];
        self.partition.acknowledge(member, &batches, &self.config, self.now)
    }

    /// Acknowledges and saves.
    fn settle(&mut self, member: &str, first: i64, last: i64, what: AcknowledgeType) {
        self.acknowledge(member, first, last, what).unwrap();
        self.save();
    }

    fn save(&mut self) -> Vec<StateWrite> {
        let mut writes = Vec::new();
        while let Some(write) = self.partition.next_write() {
            writes.push(write);
            self.partition.written(true, &self.config, self.now);
        }
        writes
    }

    fn advance(&mut self, time: Duration) -> bool {
        self.now = self.now + time;
        self.partition.tick(&self.config, self.now)
    }
}
