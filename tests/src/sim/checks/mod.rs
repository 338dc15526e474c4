//! Invariants that are checked after every event, for the node that handled it.
//!
//! The checks look only at changes since the last event, so that an idle node costs almost nothing. A failure names its
//! invariant by one of these codes:
//!
//! - I1: the quorum and each partition have at most one leader per epoch
//! - I2: epochs and votes never go back, and are on disk before other nodes see them
//! - I3: high watermarks never decrease; committed metadata is durable on a majority of the current voters
//! - I4: committed batches are identical on all replicas
//! - I5, I6: new leaders and running members of the ISR and ELR have all committed records
//! - I7: the leader's ISR contains the controller's ISR
//! - I8: committed records are never truncated
//! - I9: consumers read only committed records; records disappear only by retention
//! - I10: acknowledged records are committed at the acknowledged offset
//! - I11: records of an idempotent producer are neither duplicated nor reordered
//! - I12: a transaction takes effect once in all its partitions and committed offsets, or nowhere; `read_committed`
//!   consumers see exactly the committed records
//! - I13: every transaction ends, and `read_committed` consumers reach the end of each partition
//! - I14: acknowledged offset commits are never lost, and commits of outdated members or generations are rejected
//! - I15: group generations never go back, and each partition has one owner per generation
//! - I16: all nodes have the same metadata at the same offset
//! - I17: a snapshot covers the deleted start of the metadata log
//! - I18: leader epochs and producer state of a log match its batches
//! - I19: fenced brokers lead no partitions and are in no ISR
//! - I20: without faults, the cluster becomes healthy and clients finish their work
//! - I21: flushed data survives a crash
//! - I22: compaction keeps the newest record of each key on every replica, and all records keep their offsets
//! - I23: a record of a share group is locked for one member at a time, is never redelivered after a confirmed
//!   acknowledgement, and is eventually accepted, rejected or out of delivery attempts
//! - I24: each active task of a streams group has one owner, which keeps it until it has released it; without faults,
//!   the group becomes stable
//! - I25: voters change one at a time, and a confirmed change is committed; each node uses the voters in its log; a new
//!   disk never votes in place of the old one; a removed leader resigns
//! - I26: stalls and slow disks cause no election, fence no broker and shrink no ISR
//! - I27: an acknowledged trim survives a process exit, and never applies to a later topic with the same name
//! - I28: after the last fault, brokers remove the folders of deleted topics and of replicas that they no longer host

mod calm;
mod folders;
mod groups;
mod image;
mod quorum;
mod replicas;
mod trims;
mod voters;

use std::collections::{BTreeMap, BTreeSet};

use kr_log::testing::MemDisk;
use kr_metadata::Image;
use kr_node::Inspection;
use kr_wire::batch::Batch;
use kr_wire::ids::{LeaderEpoch, Offset, PartitionId, TopicId};

use super::groups::CommittedGroups;
use super::plan::{Mode, Plan};
use super::share_groups::SharedRecords;
use super::transactions::CommittedTransactions;
use super::truth::{CommittedLog, CommittedPartition, split};
pub use calm::Calm;
pub use folders::leftover_folder;
use quorum::QuorumMemo;
pub use replicas::Leadership;
use replicas::ReplicaMemo;
use trims::Trims;
use voters::CommittedVoters;

/// Partition by topic id and index.
pub type PartitionName = (TopicId, i32);

/// Expected state of the cluster, collected from all nodes.
#[derive(Debug)]
pub struct Checks {
    /// Committed voters of a dynamic quorum.
    pub voters: CommittedVoters,
    /// Last state of the metadata logs on replaced disks. Acknowledgements that they sent still count.
    replaced: Vec<QuorumMemo>,
    topics: Vec<&'static str>,
    /// True if retention or an administrator may delete records of these topics.
    may_delete: bool,
    nodes: BTreeMap<i32, Memo>,
    /// The committed metadata log.
    metadata: CommittedLog,
    /// Latest metadata image that any node has published, and its end offset.
    image: (Offset, Image),
    /// Metadata images by end offset, for comparison. Only the latest ones are kept.
    images: BTreeMap<i64, Image>,
    partitions: BTreeMap<PartitionName, CommittedPartition>,
    /// Committed records of consumer groups.
    pub groups: CommittedGroups,
    /// Committed transactions.
    pub transactions: CommittedTransactions,
    /// Records of the share group.
    pub shares: SharedRecords,
    /// Requested and acknowledged trims.
    pub trims: Trims,
    /// True while partitions may have lost committed records. Only the quorum is checked then.
    is_lenient: bool,
    /// Highest offset that the cleaner of any replica has reached while the checks were lenient. A follower that
    /// fetches from a compacted log lacks records, although its own cleaner has not run.
    cleaned_to: BTreeMap<PartitionName, Offset>,
    quorum_leaders: BTreeMap<i32, i32>,
    votes: BTreeMap<(i32, i32), i32>,
    leaders: BTreeMap<(PartitionName, i32), i32>,
}

/// Last observed state of a node.
#[derive(Debug, Default)]
struct Memo {
    life: u64,
    is_running: bool,
    /// True from a loss of data until the replicas are in sync again. Until then, their high watermarks may be above
    /// the end of their logs.
    has_lost: bool,
    broker_epoch: Option<i64>,
    quorum: QuorumMemo,
    replicas: BTreeMap<PartitionName, ReplicaMemo>,
    /// Partitions of `__consumer_offsets` that the node coordinates, with the leader epoch.
    coordinators: BTreeMap<PartitionId, LeaderEpoch>,
}

/// State of a process at its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// It ended between two events.
    Clean,
    /// It ended while it handled an event. Its disk may be newer than its last observed state.
    Halfway,
    /// It ended and lost unflushed data.
    Lossy,
}

impl Checks {
    /// Creates the checks for a new cluster.
    pub fn new(plan: &Plan) -> Self {
        Self {
            voters: CommittedVoters::default(),
            replaced: Vec::new(),
            topics: plan.topics.iter().map(|topic| topic.name).collect(),
            may_delete: plan.retains || plan.trims,
            nodes: BTreeMap::new(),
            metadata: CommittedLog::default(),
            image: (Offset(-1), Image::default()),
            images: BTreeMap::new(),
            partitions: BTreeMap::new(),
            groups: CommittedGroups::default(),
            transactions: CommittedTransactions::default(),
            shares: SharedRecords::default(),
            trims: Trims::default(),
            is_lenient: plan.mode == Mode::Beyond,
            cleaned_to: BTreeMap::new(),
            quorum_leaders: BTreeMap::new(),
            votes: BTreeMap::new(),
            leaders: BTreeMap::new(),
        }
    }

    /// Checks a node after an event.
    ///
    /// # Errors
    /// Fails with the violated invariant.
    pub fn check_node(
        &mut self,
        id: i32,
        life: u64,
        node: Inspection<'_>,
        disk: &MemDisk,
    ) -> Result<(), String> {
        let memo = self.nodes.entry(id).or_default();
        if memo.life != life {
            memo.life = life;
            memo.replicas.clear();
            memo.broker_epoch = None;
        }
        memo.is_running = true;
        memo.broker_epoch = node.broker_epoch().map(|epoch| epoch.0);
        let labelled = |what: String| format!("{what} (node {id})");
        self.check_quorum(id, life, node, disk).map_err(labelled)?;
        self.check_image(id, node).map_err(labelled)?;
        if self.is_lenient {
            self.note_cleaned_offsets(node);
            return Ok(());
        }
        self.check_replicas(id, node).map_err(labelled)?;
        self.check_groups(id, node).map_err(labelled)
    }

    fn note_cleaned_offsets(&mut self, node: Inspection<'_>) {
        for replica in node.replicas() {
            let ((topic, partition), Some(offset)) = (replica.key(), replica.log().cleaned_to()) else {
                continue;
            };
            let highest = self.cleaned_to.entry((topic, partition.0)).or_default();
            *highest = offset.max(*highest);
        }
    }

    /// Returns true if committed records may have been lost.
    pub fn is_lenient(&self) -> bool {
        self.is_lenient
    }

    /// Expects all invariants to hold again from now on. The current content of the partitions counts as committed.
    ///
    /// # Errors
    /// Fails if a log cannot be read or its records are inconsistent.
    pub fn adopt_current_logs<'a>(
        &mut self,
        nodes: impl Iterator<Item = Inspection<'a>>,
    ) -> Result<(), String> {
        self.is_lenient = false;
        // Lost records may be replaced by others with the same offsets.
        self.shares = SharedRecords::default();
        for node in nodes {
            for replica in node.replicas().filter(|replica| replica.leads()) {
                let (topic, partition) = replica.key();
                let committed = self.partitions.entry((topic, partition.0)).or_default();
                let groups = &mut self.groups;
                let is_of_groups = replica.topic() == groups::OFFSETS_TOPIC;
                let cleaned_to = self.cleaned_to.get(&(topic, partition.0)).copied().unwrap_or_default();
                let learn =
                    |batch: &Batch<'_>| if is_of_groups { groups.learn(batch, cleaned_to) } else { Ok(()) };
                committed
                    .adopt(replica.log(), replica.high_watermark(), learn)
                    .map_err(|what| format!("{what} ({}-{partition})", replica.topic()))?;
            }
        }
        Ok(())
    }

    /// Handles the end of a process.
    pub fn ended(&mut self, id: i32, how: End) {
        let memo = self.nodes.entry(id).or_default();
        memo.is_running = false;
        memo.has_lost |= how == End::Lossy;
        memo.replicas.clear();
        memo.quorum.ended(how);
        if how == End::Lossy {
            self.trims.forget_node(id);
        }
    }

    /// Handles the loss of a node's disk, after its process has ended.
    pub fn disk_replaced(&mut self, id: i32) {
        self.replaced.push(std::mem::take(&mut self.nodes.entry(id).or_default().quorum));
        self.votes.retain(|(voter, _), _| *voter != id);
    }

    /// Returns the latest metadata image and its end offset.
    pub fn image(&self) -> (Offset, &Image) {
        (self.image.0, &self.image.1)
    }

    /// Returns the leader of a partition according to the latest metadata.
    pub fn leader(&self, topic: &str, partition: i32) -> Option<i32> {
        self.image.1.partition_by_name(topic, partition.into())?.leader.map(|leader| leader.0)
    }

    /// Returns true if the topic exists in the latest metadata.
    pub fn has_topic(&self, topic: &str) -> bool {
        self.image.1.topic_by_name(topic).is_some()
    }

    /// Returns the number of topics that were deleted while they held records.
    pub fn deleted_topics(&self) -> usize {
        let written = self.partitions.iter().filter(|(_, committed)| committed.log.end() > Offset::ZERO);
        let topics: BTreeSet<TopicId> = written.map(|((topic, _), _)| *topic).collect();
        topics.into_iter().filter(|topic| self.image.1.topic(*topic).is_none()).count()
    }

    /// Returns the leader of the partition that stores `key` in the internal topic of a coordinator.
    pub fn coordinator(&self, topic: &str, key: &str) -> Option<i32> {
        let count = self.image.1.topic_by_name(topic)?.partitions.len() as i32;
        self.leader(topic, kr_coordinator::partition_for(key, count).0)
    }

    /// Returns the end of the committed records of a topic that clients write to.
    pub fn committed_end(&self, topic: &str, partition: i32) -> Offset {
        self.committed(topic, partition).map_or(Offset::ZERO, |committed| committed.log.end())
    }

    /// Returns the range of committed records that are not deleted.
    pub fn remaining(&self, topic: &str, partition: i32) -> (Offset, Offset) {
        let committed = self.committed(topic, partition);
        committed.map_or((Offset::ZERO, Offset::ZERO), |committed| (committed.start, committed.log.end()))
    }

    /// Checks records that were acknowledged to a producer.
    ///
    /// The offset of deleted records is not checked. A replica keeps the sequence numbers of its own records below the
    /// leader's log start offset, although the leader may have had the same records at other offsets (as in Kafka).
    ///
    /// # Errors
    /// Fails if they are not committed at the acknowledged offset.
    pub fn acknowledged(&self, topic: &str, partition: i32, base: i64, values: &[u64]) -> Result<(), String> {
        for (offset, value) in (base..).zip(values) {
            let committed = self.committed(topic, partition);
            let (producer, counter) = split(*value);
            let was_deleted = offset < self.remaining(topic, partition).0.0;
            let is_committed = committed.is_some_and(|committed| committed.holds(offset, *value))
                || was_deleted && self.has(topic, partition, producer, counter);
            if !is_committed {
                let found = committed.and_then(|committed| committed.value(offset));
                return Err(format!(
                    "I10: {topic}-{partition}: {value:x} was acknowledged at {offset}, where {found:x?} is committed"
                ));
            }
        }
        Ok(())
    }

    /// Returns true if the record with this number of a producer is committed.
    pub fn has(&self, topic: &str, partition: i32, producer: u16, counter: u64) -> bool {
        let committed = self.committed(topic, partition);
        committed.is_some_and(|committed| committed.newest_of(producer) >= counter)
    }

    /// Checks a record that a consumer received.
    ///
    /// # Errors
    /// Fails if it is not committed at this offset.
    pub fn consumed(&self, topic: &str, partition: i32, offset: i64, value: u64) -> Result<(), String> {
        let committed = self.committed(topic, partition);
        if committed.is_some_and(|committed| committed.holds(offset, value)) {
            return Ok(());
        }
        let found = committed.and_then(|committed| committed.value(offset));
        Err(format!("I9: {topic}-{partition}: {value:x} was read at {offset}, where {found:x?} is committed"))
    }

    /// Checks the offsets that a consumer received from a range.
    ///
    /// # Errors
    /// Fails if a record is missing that compaction must keep.
    pub fn check_received(
        &self,
        topic: &str,
        partition: i32,
        (from, to): (i64, i64),
        found: &BTreeSet<i64>,
    ) -> Result<(), String> {
        let records = self.committed(topic, partition).and_then(|committed| committed.log.records());
        let missing = records.map_or(Ok(()), |records| records.check_none_missing(found, from, to));
        missing.map_err(|what| format!("{what} ({topic}-{partition}, read by a consumer)"))
    }

    /// Returns the offset of the newest record of each key, or `None` if the topic is not compacted.
    pub fn view(&self, topic: &str, partition: i32) -> Option<BTreeMap<&[u8], i64>> {
        Some(self.committed(topic, partition)?.log.records()?.view())
    }

    /// Checks the start of a log after a consumer found its position deleted.
    ///
    /// # Errors
    /// Fails if no record may be deleted in this run, or if the start is above the committed records.
    pub fn skipped(&self, topic: &str, partition: i32, start: i64) -> Result<(), String> {
        let end = self.committed_end(topic, partition);
        match self.may_delete && start <= end.0 {
            true => Ok(()),
            false => Err(format!("I9: {topic}-{partition} starts at {start}, {end} is committed")),
        }
    }

    fn committed(&self, topic: &str, partition: i32) -> Option<&CommittedPartition> {
        let id = self.image.1.topic_by_name(topic)?.id;
        self.partitions.get(&(id, partition))
    }
}
