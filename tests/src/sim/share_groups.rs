//! Records of a share group (KIP-932) as its members have seen them, and the rules for their delivery (I23).
//!
//! No record is locked for two members at once, a finished record is not delivered again, and every committed record is
//! finished in the end: accepted, rejected, or delivered as often as allowed. Only the current leader of a partition
//! can know all of this. An earlier leader may deliver records again until it learns that it was replaced.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_wire::ids::Offset;

use super::checks::Leadership;
use super::groups::PartitionKey;
use super::net::{ConnectionId, Network};

/// Fetch in which a member acquired records of a partition.
#[derive(Debug)]
pub struct Acquisition {
    /// Id of the member.
    pub member: String,
    /// Time at which the request was sent.
    pub asked_at: u64,
    /// Time at which the response arrived.
    pub answered_at: u64,
    /// Connection of the member's share session. The locks end with it.
    pub connection: Option<ConnectionId>,
    /// Leader that was asked, if it was the current one.
    pub asked: Option<Leadership>,
    /// The same when the response arrived.
    pub answered: Option<Leadership>,
    /// Duration of the locks in microseconds.
    pub lock_duration: u64,
}

/// Records of all partitions that the group reads.
#[derive(Debug, Default)]
pub struct SharedRecords {
    partitions: BTreeMap<PartitionKey, SharedPartition>,
}

#[derive(Debug, Default)]
struct SharedPartition {
    /// Records by offset.
    records: Vec<SharedRecord>,
    /// Number of fetches that may have acquired records although no member knows it.
    unseen_fetches: i32,
}

#[derive(Clone, Debug, Default)]
struct SharedRecord {
    /// Highest number of deliveries that a member received.
    deliveries: i16,
    /// Number of acknowledgements that finish the record and were not refused.
    finishing: i32,
    /// Time at which a member learned that the record is finished.
    finished_at: Option<u64>,
    /// Latest acquisition, unless its member has acknowledged the record.
    lock: Option<Arc<Acquisition>>,
}

impl SharedRecords {
    /// Handles the delivery of a record to a member.
    ///
    /// # Errors
    /// Fails if the record is finished or locked for another member.
    pub fn delivered(
        &mut self,
        partition: &PartitionKey,
        offset: Offset,
        deliveries: i16,
        by: &Arc<Acquisition>,
        net: &Network,
    ) -> Result<(), String> {
        let record = self.record(partition, offset);
        let name = || format!("I23: record {offset} of {}-{}", partition.0, partition.1);
        if by.asked.is_some() && record.finished_at.is_some_and(|at| at < by.asked_at) {
            return Err(format!("{} was delivered to {} although it is finished", name(), by.member));
        }
        if let Some(lock) = record.lock.as_ref().filter(|lock| lock.excludes(by, net)) {
            return Err(format!("{} was delivered to {} and {}", name(), lock.member, by.member));
        }
        record.deliveries = record.deliveries.max(deliveries);
        record.lock = Some(Arc::clone(by));
        Ok(())
    }

    /// Notes that a member acknowledges a record, which ends its lock. `finishes` is false if the record is released.
    pub fn acknowledge(&mut self, partition: &PartitionKey, offset: Offset, finishes: bool) {
        let record = self.record(partition, offset);
        record.lock = None;
        record.finishing += i32::from(finishes);
    }

    /// Notes that an acknowledgement that finishes a record took effect.
    pub fn finished(&mut self, partition: &PartitionKey, offset: Offset, now: u64) {
        self.record(partition, offset).finished_at.get_or_insert(now);
    }

    /// Notes that an acknowledgement that finishes a record had no effect.
    pub fn refused(&mut self, partition: &PartitionKey, offset: Offset) {
        self.record(partition, offset).finishing -= 1;
    }

    /// Notes that records may have been acquired for a member that will not learn it.
    pub fn fetch_lost(&mut self, partition: &PartitionKey) {
        self.partitions.entry(partition.clone()).or_default().unseen_fetches += 1;
    }

    /// Describes the first record in a range that is not finished.
    pub fn unfinished(
        &self,
        topic_partition: &PartitionKey,
        from: Offset,
        to: Offset,
        limit: i16,
    ) -> Option<String> {
        let known = self.partitions.get(topic_partition);
        let unseen = known.map_or(0, |partition| partition.unseen_fetches);
        let is_finished = |offset: &i64| {
            let record = known.and_then(|partition| partition.records.get(*offset as usize));
            let (finishing, deliveries) = record.map_or((0, 0), |r| (r.finishing, i32::from(r.deliveries)));
            finishing > 0 || deliveries + unseen >= i32::from(limit)
        };
        let offset = (from.0..to.0).find(|offset| !is_finished(offset))?;
        let record = known.and_then(|partition| partition.records.get(offset as usize));
        let deliveries = record.map_or(0, |record| record.deliveries);
        Some(format!("record {offset} of {to} after {deliveries} deliveries and {unseen} lost fetches"))
    }

    fn record(&mut self, topic_partition: &PartitionKey, offset: Offset) -> &mut SharedRecord {
        if !self.partitions.contains_key(topic_partition) {
            self.partitions.insert(topic_partition.clone(), SharedPartition::default());
        }
        let partition = self.partitions.get_mut(topic_partition).expect("it was just inserted");
        let index = offset.0 as usize;
        if partition.records.len() <= index {
            partition.records.resize(index + 1, SharedRecord::default());
        }
        &mut partition.records[index]
    }
}

impl Acquisition {
    /// Returns true if these locks were certainly in force when another member acquired the same records.
    fn excludes(&self, later: &Self, net: &Network) -> bool {
        let is_open = |id| net.get(id).is_some_and(|connection| connection.closed == (false, false));
        self.member != later.member
            && self.answered_at < later.asked_at
            && later.answered_at < self.asked_at + self.lock_duration
            && self.asked.is_some()
            && self.asked == later.answered
            && self.connection.is_some_and(is_open)
    }
}
