//! Acquisition of records for a member: selection, limits, and the ranges in the response.

use std::sync::Arc;

use kr_wire::ids::Offset;
use kr_wire::time::Mono;

use super::records::{Lock, RecordRange, RecordState};
use super::{ShareConfig, SharePartition};
use crate::mutants::mutant;

/// Meaning of the maximum number of records (KIP-1206).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AcquireMode {
    /// Record batches are not split, so the maximum may be exceeded.
    #[default]
    BatchOptimized,
    /// The maximum is strict.
    RecordLimit,
}

/// Request of a member for records.
#[derive(Clone, Debug)]
pub struct AcquireRequest {
    /// Id of the member that acquires the records.
    pub member: Arc<str>,
    /// Meaning of `max_records`.
    pub mode: AcquireMode,
    /// Maximum number of records.
    pub max_records: i64,
    /// Preferred number of records per range. Once it is reached, the next record batch starts a new range.
    pub batch_size: i64,
}

/// A batch of the log that the broker has read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FetchedBatch {
    /// First offset.
    pub first: Offset,
    /// Offset after the last one.
    pub end: Offset,
    /// True if the group must not see the records: their transaction was aborted.
    pub is_aborted: bool,
}

/// Records that a member has acquired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AcquiredRecords {
    /// First offset.
    pub first: Offset,
    /// Offset after the last one.
    pub end: Offset,
    /// Delivery count, including this delivery.
    pub deliveries: i16,
}

/// Records that are being acquired.
struct Acquisition<'a> {
    request: &'a AcquireRequest,
    config: &'a ShareConfig,
    lock: Lock,
    /// Records from this offset on are not acquired.
    offset_limit: Offset,
    max_records: i64,
    /// True if `max_records` is a strict limit.
    is_exact: bool,
    /// Records that were first delivered together are delivered together again, up to this offset.
    together_below: Offset,
    is_throttled: bool,
    count: i64,
    acquired: Vec<AcquiredRecords>,
}

impl SharePartition {
    /// Acquires records for a member. `fetched` must have been read from
    /// [`next_fetch_offset`](Self::next_fetch_offset) on. Archives aborted records and gaps in the log on the way.
    pub fn acquire(
        &mut self,
        request: &AcquireRequest,
        fetched: &[FetchedBatch],
        config: &ShareConfig,
        now: Mono,
    ) -> Vec<AcquiredRecords> {
        // The offset is read before locks expire. Records that become available now may lie before `fetched`, and
        // would be taken for a gap in the log.
        let mut at = self.next_fetch_offset();
        self.tick(config, now);
        let Some(mut acquisition) = self.begin_acquisition(request, fetched, config, now) else {
            return Vec::new();
        };

        for batch in fetched {
            if acquisition.is_full(at) || at >= acquisition.offset_limit {
                break;
            }
            if batch.end <= at {
                continue;
            }

            // Compaction has removed the records before the batch.
            self.archive_between(at, batch.first.min(acquisition.offset_limit));
            at = at.max(batch.first);
            if batch.is_aborted {
                self.archive_between(at, batch.end.min(acquisition.offset_limit));
            } else {
                self.acquire_between(at, batch.end, &mut acquisition);
            }
            at = batch.end;
        }

        self.advance_start();
        if !acquisition.acquired.is_empty() {
            let until = acquisition.lock.until;
            self.next_expiry = Some(self.next_expiry.map_or(until, |expiry| expiry.min(until)));
        }
        acquisition.acquired
    }

    fn begin_acquisition<'a>(
        &self,
        request: &'a AcquireRequest,
        fetched: &[FetchedBatch],
        config: &'a ShareConfig,
        now: Mono,
    ) -> Option<Acquisition<'a>> {
        let mut offset_limit = fetched.last()?.end;
        let free = config.max_record_locks - (self.end.0 - self.start.0);
        let mut max_records = request.max_records.min(free);
        if free <= 0 {
            // Only records that are already in flight can be delivered.
            offset_limit = offset_limit.min(self.end);
            max_records = request.max_records;
        }
        let lock = Lock { member: Arc::clone(&request.member), until: now + config.lock_duration };
        (self.is_ready && max_records > 0).then_some(Acquisition {
            request,
            config,
            lock,
            offset_limit,
            max_records,
            is_exact: request.mode == AcquireMode::RecordLimit,
            together_below: Offset::ZERO,
            is_throttled: false,
            count: 0,
            acquired: Vec::new(),
        })
    }

    /// Archives records that are missing from the log or that the group must not see.
    fn archive_between(&mut self, first: Offset, end: Offset) {
        if first >= end {
            return;
        }
        for (_, range) in self.between(first, end) {
            if matches!(range.state, RecordState::Available) {
                range.state = RecordState::Archived;
            }
        }
        self.append(end, 0, RecordState::Archived);
    }

    /// Acquires the available records from `first` to before `end` until the acquisition is full, and increases their
    /// delivery counts.
    fn acquire_between(&mut self, first: Offset, end: Offset, acquisition: &mut Acquisition<'_>) {
        let mut at = first;
        while at < end.min(acquisition.offset_limit) && !acquisition.is_full(at) {
            let Some(range) = self.range_containing(at) else {
                // This is the first delivery of these records.
                let until = acquisition.end_within_limits(at, end);
                self.append(until, 1, RecordState::Acquired(acquisition.lock.clone()));
                self.add_to_response(at, until, 1, acquisition);
                at = until;
                continue;
            };

            let range_end = range.end;
            let deliveries = range.deliveries;
            let mut is_available = matches!(range.state, RecordState::Available);
            if mutant!(acquisition.config, share_locks_ignored) {
                is_available |= matches!(range.state, RecordState::Acquired(_));
            }
            if !is_available {
                at = range_end;
                continue;
            }

            // Records that have failed often are delivered in smaller parts, and not after other records.
            let may_acquire_now = acquisition.throttle(deliveries, range.batch_len, range_end);
            if !may_acquire_now {
                return;
            }
            // Records that were first delivered together are delivered together again.
            acquisition.together_below = range.batch_end;
            let until = acquisition.end_within_limits(at, end.min(range_end));
            for (_, range) in self.between(at, until) {
                range.deliveries = deliveries.saturating_add(1);
                range.state = RecordState::Acquired(acquisition.lock.clone());
            }
            self.add_to_response(at, until, deliveries.saturating_add(1), acquisition);
            at = until;
        }
    }

    fn range_containing(&self, offset: Offset) -> Option<&RecordRange> {
        let (_, preceding) = self.records.range(..=offset).next_back()?;
        (preceding.end > offset).then_some(preceding)
    }

    /// Adds a range to the response. Small batches of the log are joined, here and in the response.
    fn add_to_response(
        &mut self,
        first: Offset,
        end: Offset,
        deliveries: i16,
        acquisition: &mut Acquisition<'_>,
    ) {
        acquisition.count += end.0 - first.0;
        let batch_size = acquisition.request.batch_size;
        let joins = |last: &AcquiredRecords| {
            last.end == first && last.deliveries == deliveries && last.end.0 - last.first.0 < batch_size
        };
        match acquisition.acquired.last_mut().filter(|last| joins(last)) {
            Some(last) => {
                last.end = end;
                let (added, batch_end) =
                    self.records.remove(&first).map_or((0, end), |range| (range.batch_len, range.batch_end));
                if let Some(range) = self.records.get_mut(&last.first) {
                    (range.end, range.batch_end) = (end, batch_end);
                    range.batch_len = range.batch_len.max(added).max(end.0 - last.first.0);
                }
            }
            None => acquisition.acquired.push(AcquiredRecords { first, end, deliveries }),
        }
    }
}

impl Acquisition<'_> {
    fn is_full(&self, at: Offset) -> bool {
        self.count >= self.max_records && (self.is_exact || at >= self.together_below)
    }

    /// End of the records to acquire between two offsets.
    fn end_within_limits(&self, first: Offset, end: Offset) -> Offset {
        let end = end.min(self.offset_limit);
        if self.is_exact { end.min(Offset(first.0 + self.max_records - self.count)) } else { end }
    }

    /// Limits the acquisition if these records have failed often. Returns false if they must wait for a later one.
    fn throttle(&mut self, deliveries: i16, batch_len: i64, range_end: Offset) -> bool {
        let Some(limit) = self.config.throttled(deliveries, batch_len) else { return true };
        if self.is_throttled {
            return true;
        }
        if self.count > 0 {
            self.offset_limit = Offset(0);
            return false;
        }
        (self.is_throttled, self.is_exact) = (true, true);
        self.max_records = self.max_records.min(limit);
        self.offset_limit = self.offset_limit.min(range_end);
        true
    }
}
