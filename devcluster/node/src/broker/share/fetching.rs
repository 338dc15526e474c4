//! Reading records for a member of a share group, and acquiring them.

use std::collections::BTreeSet;

use bytes::Bytes;
use kr_coordinator::{AcquireRequest, AcquiredRecords, FetchedBatch};
use kr_log::{AbortedTransaction, Span};
use kr_wire::batch::{BatchHeader, Batches};
use kr_wire::error_code::ErrorCode;
use kr_wire::topic_ref::TopicRef;

use super::requests::ShareFetchWait;
use super::sessions::ShareMember;
use super::{ShareDriver, ShareKey};
use crate::broker::available_bytes::AvailableBytes;
use crate::partition_key::PartitionKey;

/// Maximum number of reads for one partition in which the group must not see any record.
const MAX_SKIPPED_READS: usize = 100;

/// Result of a fetch for one partition.
#[derive(Debug)]
pub(crate) struct FetchedPartition {
    pub(crate) key: PartitionKey,
    pub(crate) code: ErrorCode,
    pub(crate) records: Bytes,
    pub(crate) acquired: Vec<AcquiredRecords>,
}

impl FetchedPartition {
    fn without_records(key: PartitionKey, code: ErrorCode) -> Self {
        Self { key, code, records: Bytes::new(), acquired: Vec::new() }
    }
}

/// Batches of the log from the next record to deliver on.
struct Read {
    bytes: Bytes,
    batches: Vec<FetchedBatch>,
}

impl ShareDriver<'_> {
    /// Acquires records for a member; `None` if it should wait for more. It does not wait if a partition has an error, or
    /// if its maximum wait time has passed (`is_late`).
    pub(super) fn fetch_for_member(
        &mut self,
        member: &ShareMember,
        wait: &mut ShareFetchWait,
        is_late: bool,
    ) -> Option<Vec<FetchedPartition>> {
        let mut fetched: Vec<_> =
            wait.denied.iter().map(|&(key, code)| FetchedPartition::without_records(key, code)).collect();

        // All partitions are read first, because nothing may be acquired while the request waits for its minimum size.
        let mut readable = Vec::new();
        let max_bytes = wait.max_partition_bytes();
        wait.available = AvailableBytes::default();
        for partition in &wait.partitions {
            let key = ShareKey { partition: *partition, group: member.group.clone() };
            match self.read_for_group(&key, max_bytes) {
                Ok(Some(read)) => {
                    wait.available.set(*partition, read.bytes.len());
                    readable.push((key, read));
                }
                Ok(None) => {}
                Err(code) => fetched.push(FetchedPartition::without_records(*partition, code)),
            }
        }

        let has_error = !fetched.is_empty();
        if !has_error && !wait.has_enough() && !is_late {
            return None;
        }

        self.acquire_from_partitions(readable, &wait.acquire, max_bytes, &mut fetched);
        if fetched.is_empty() && !is_late {
            return None;
        }

        // Partitions that are new in the session are named even without records.
        let mut named: BTreeSet<_> = fetched.iter().map(|partition| partition.key).collect();
        for key in &wait.added {
            if named.insert(*key) {
                fetched.push(FetchedPartition::without_records(*key, ErrorCode::NONE));
            }
        }
        Some(fetched)
    }

    /// Returns true if a fetch may have its answer after a change of one partition. Reads at most that one.
    pub(super) fn may_be_complete(&mut self, wait: &mut ShareFetchWait, key: &ShareKey) -> bool {
        // A failure to load is reported to only one read, which must be that for the response.
        if self.shares.partitions.has_failed(key) {
            return true;
        }
        let Ok(read) = self.read_for_group(key, wait.max_partition_bytes()) else { return true };
        wait.available.set(key.partition, read.map_or(0, |read| read.bytes.len()));
        wait.has_enough()
    }

    /// Acquires records from one partition after the other, until the maximum of the request is reached. Adds the
    /// partitions with records or an error to `fetched`.
    fn acquire_from_partitions(
        &mut self,
        readable: Vec<(ShareKey, Read)>,
        request: &AcquireRequest,
        max_bytes: usize,
        fetched: &mut Vec<FetchedPartition>,
    ) {
        let mut records_left = request.max_records;
        for (key, read) in readable {
            if records_left <= 0 {
                break;
            }
            let request = AcquireRequest { max_records: records_left, ..request.clone() };
            match self.acquire_for_member(&key, &request, read, max_bytes) {
                Ok((_, acquired)) if acquired.is_empty() => {}
                Ok((records, acquired)) => {
                    records_left -= acquired.iter().map(|range| range.end.0 - range.first.0).sum::<i64>();
                    fetched.push(FetchedPartition {
                        key: key.partition,
                        code: ErrorCode::NONE,
                        records,
                        acquired,
                    });
                }
                Err(code) => fetched.push(FetchedPartition::without_records(key.partition, code)),
            }
        }
    }

    /// Acquires records from what was read. If the group must see none of it, it reads on. Returns the acquired ranges
    /// with the batches that contain them, or nothing.
    fn acquire_for_member(
        &mut self,
        key: &ShareKey,
        request: &AcquireRequest,
        first_read: Read,
        max_bytes: usize,
    ) -> Result<(Bytes, Vec<AcquiredRecords>), ErrorCode> {
        let config = self.view().share_config(&key.group);
        let now = self.env.now.mono;
        let mut read = Some(first_read);
        for _ in 0..MAX_SKIPPED_READS {
            let Some(Read { bytes, batches }) = read else { break };
            let Some(partition) = self.shares.partitions.open(key) else { break };
            let before = partition.next_fetch_offset();
            let acquired = partition.acquire(request, &batches, &config, now);
            let has_advanced = partition.next_fetch_offset() != before;
            if partition.has_unsaved_changes() {
                self.shares.partitions.touch(key);
            }
            self.shares.partitions.schedule_expiry(key);

            if let (Some(first_range), Some(last_range)) = (acquired.first(), acquired.last()) {
                let has_acquired_records = |header: &BatchHeader| {
                    header.next_offset() > first_range.first && header.base_offset < last_range.end
                };
                let records = batches_between(&bytes, has_acquired_records);
                return Ok((records, acquired));
            }
            // Nothing was acquired. Another read helps only if records were skipped, such as aborted ones.
            if !has_advanced {
                break;
            }
            read = self.read_for_group(key, max_bytes)?;
        }
        Ok((Bytes::new(), Vec::new()))
    }

    /// Reads the log from the next record to deliver on; `None` if there is nothing that can be acquired now. Also starts
    /// to load the share partition if necessary, and tells it the log start offset.
    fn read_for_group(&mut self, key: &ShareKey, max_bytes: usize) -> Result<Option<Read>, ErrorCode> {
        let replicas = &*self.replicas;
        // Only the error matters, for a partition that this broker does not have.
        replicas.find_partition(
            self.quorum.image(),
            &TopicRef::Id(key.partition.topic),
            key.partition.partition,
        )?;
        let is_ready = self.load_share_partition(key)?;
        if !is_ready {
            return Ok(None);
        }

        let config = self.view().share_config(&key.group);
        let reads_committed = self.view().share_reads_committed(&key.group);
        let Some(replica) = self.replicas.get(key.partition) else { return Ok(None) };
        let Some(partition) = self.shares.partitions.open(key) else { return Ok(None) };
        partition.log_starts_at(replica.log.start_offset());
        let from = partition.next_fetch_offset();
        let below = if reads_committed { replica.last_stable_offset() } else { replica.high_watermark() };
        if !partition.can_acquire(&config) || from >= below {
            return Ok(None);
        }

        let span = Span { from, below, max_bytes, at_least_one: true };
        let records = replica.log.slice(span, usize::MAX).ok().and_then(|piece| piece.into_bytes().ok());
        let bytes = records.ok_or(ErrorCode::KAFKA_STORAGE_ERROR)?;
        let aborted = if reads_committed {
            replica.log.aborted_transactions(from, below).map_err(|_| ErrorCode::KAFKA_STORAGE_ERROR)?
        } else {
            Vec::new()
        };

        let headers = Batches::new(&bytes).filter_map(Result::ok).map(|batch| batch.header);
        let batches: Vec<FetchedBatch> = headers.map(|header| fetched_batch(&header, &aborted)).collect();
        Ok(Some(Read { bytes, batches }).filter(|read| !read.batches.is_empty()))
    }
}

fn fetched_batch(header: &BatchHeader, aborted: &[AbortedTransaction]) -> FetchedBatch {
    let is_aborted = header.attributes.is_transactional()
        && !header.attributes.is_control()
        && aborted.iter().any(|transaction| {
            Some(transaction.producer) == header.producer_id
                && (transaction.first_offset..=transaction.last_offset).contains(&header.base_offset)
        });
    FetchedBatch { first: header.base_offset, end: header.next_offset(), is_aborted }
}

/// The part of the data from the first to the last batch that is wanted.
fn batches_between(bytes: &Bytes, is_wanted: impl Fn(&BatchHeader) -> bool) -> Bytes {
    let batches = Batches::new(bytes).filter_map(Result::ok);
    let mut wanted = batches.filter(|batch| is_wanted(&batch.header)).map(|batch| batch.range());
    let Some(first) = wanted.next() else { return Bytes::new() };
    let end = wanted.last().map_or(first.end, |last| last.end);
    bytes.slice(first.start..end)
}
