//! Replication of partitions from their leaders (Kafka: `ReplicaFetcherThread`, KIP-227, KIP-595 truncation on fetch).
//!
//! There is one fetch session and one pending request per leader. A request contains only the partitions that have changed
//! since the previous one, and only these are examined: a broker can follow 100,000 partitions. The truncation rules are in
//! [`super::partition`].

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::fetch::{FetchPartition, FetchRequest, FetchTopic, ForgottenTopic, IsolationLevel};
use kr_wire::ids::NodeId;
use kr_wire::message::StrBytes;
use kr_wire::time::Mono;
use kr_wire::topic_ref::TopicRef;

use super::partition::{Partition, PartitionKey};

mod run;

/// Fetchers of a broker, one per leader.
#[derive(Debug, Default)]
pub(crate) struct Fetchers {
    by_leader: BTreeMap<NodeId, Fetcher>,
    of_partition: BTreeMap<PartitionKey, NodeId>,
    next_generation: u64,
}

/// Fetcher for one leader.
#[derive(Debug, Default)]
struct Fetcher {
    partitions: BTreeMap<PartitionKey, State>,
    /// Partitions in the fetch session of the leader.
    in_session: BTreeMap<PartitionKey, FetchPartition>,
    /// Partitions whose entry in the session may be missing or outdated.
    changed: BTreeSet<PartitionKey>,
    /// Partitions that are paused after an error, by the end of the pause.
    paused: BTreeSet<(Mono, PartitionKey)>,
    session_id: i32,
    session_epoch: i32,
    /// True if the leader has no room for a session. Each request must then contain all partitions.
    is_session_refused: bool,
    /// Number of the latest request, which identifies responses to earlier, abandoned requests.
    generation: u64,
    in_flight: bool,
    retry_at: Option<Mono>,
    /// Last known address of the leader.
    address: Option<(String, u16)>,
}

/// Replication state of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Fetching,
    /// Paused until this time after an error.
    BackedOff(Mono),
    /// Paused until the metadata changes.
    Fenced,
}

impl Fetchers {
    /// Starts to replicate a partition from a leader.
    pub(crate) fn follow(&mut self, key: PartitionKey, leader: NodeId) {
        if self.of_partition.get(&key).is_some_and(|old| *old != leader) {
            self.remove(key);
        }
        self.of_partition.insert(key, leader);
        let fetcher = self.by_leader.entry(leader).or_default();
        fetcher.partitions.insert(key, State::Fetching);
        fetcher.changed.insert(key);
    }

    /// Checks a partition again before the next request, because its log or its leader epoch may have changed.
    pub(crate) fn check(&mut self, key: PartitionKey) {
        if let Some(leader) = self.of_partition.get(&key)
            && let Some(fetcher) = self.by_leader.get_mut(leader)
        {
            fetcher.changed.insert(key);
        }
    }

    /// Stops the replication of a partition.
    pub(crate) fn remove(&mut self, key: PartitionKey) {
        if let Some(leader) = self.of_partition.remove(&key)
            && let Some(fetcher) = self.by_leader.get_mut(&leader)
        {
            fetcher.partitions.remove(&key);
            fetcher.changed.insert(key);
        }
    }

    /// Updates the address of a broker, and retries a failed connection immediately.
    pub(crate) fn moved(&mut self, leader: NodeId, address: Option<(String, u16)>) {
        if let Some(fetcher) = self.by_leader.get_mut(&leader) {
            fetcher.retry_at = None;
            fetcher.address = address;
        }
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.by_leader
            .values()
            .filter(|f| !f.in_flight && !f.partitions.is_empty())
            .filter_map(Fetcher::next_deadline)
            .min()
    }
}

impl Fetcher {
    fn next_deadline(&self) -> Option<Mono> {
        if self.retry_at.is_some() {
            return self.retry_at;
        }
        self.paused.first().map(|(until, _)| *until)
    }

    /// Pauses a partition until a time.
    fn pause(&mut self, key: PartitionKey, until: Mono) {
        self.partitions.insert(key, State::BackedOff(until));
        self.paused.insert((until, key));
        self.changed.insert(key);
    }

    /// Ends the pauses that are over.
    fn resume(&mut self, now: Mono) {
        while let Some((until, key)) = self.paused.first().copied().filter(|(until, _)| *until <= now) {
            self.paused.pop_first();
            if let Some(state) = self.partitions.get_mut(&key).filter(|s| **s == State::BackedOff(until)) {
                *state = State::Fetching;
                self.changed.insert(key);
            }
        }
    }

    /// Forgets the session, so that the next request contains all partitions.
    fn forget_session(&mut self) {
        self.changed.extend(std::mem::take(&mut self.in_session).into_keys());
        self.session_id = 0;
        self.session_epoch = 0;
    }
}

/// Maximum number of partitions that a request adds to the fetch session or changes in it. Both brokers need some
/// milliseconds for them, during which they answer no other requests.
const MAX_CHANGES: usize = 500;

/// Builds the next request of the fetch session, which contains only changes, and updates the local copy of the
/// session.
fn changes(
    fetcher: &mut Fetcher,
    partitions: &BTreeMap<PartitionKey, Box<Partition>>,
    max_bytes: i32,
) -> FetchRequest {
    let mut topics: Vec<FetchTopic> = Vec::new();
    let mut forgotten: Vec<ForgottenTopic> = Vec::new();
    let mut left = if fetcher.is_session_refused { usize::MAX } else { MAX_CHANGES };
    while left > 0 {
        let Some(key) = fetcher.changed.pop_first() else { break };
        let topic = TopicRef::Id(key.topic);
        let is_fetched = fetcher.partitions.get(&key) == Some(&State::Fetching);
        let Some(partition) = partitions.get(&key).filter(|_| is_fetched) else {
            if fetcher.in_session.remove(&key).is_some() {
                left -= 1;
                match forgotten.last_mut().filter(|last| last.topic == topic) {
                    Some(last) => last.partitions.push(key.partition),
                    None => forgotten.push(ForgottenTopic { topic, partitions: vec![key.partition] }),
                }
            }
            continue;
        };
        let wanted = position(partition, max_bytes);
        if fetcher.in_session.insert(key, wanted) != Some(wanted) {
            left -= 1;
            match topics.last_mut().filter(|last| last.topic == topic) {
                Some(last) => last.partitions.push(wanted),
                None => topics.push(FetchTopic { topic, partitions: vec![wanted] }),
            }
        }
    }
    FetchRequest {
        isolation_level: IsolationLevel::ReadUncommitted,
        session_id: fetcher.session_id,
        session_epoch: fetcher.session_epoch,
        topics,
        forgotten,
        rack: StrBytes::new(),
        ..FetchRequest::default()
    }
}

/// Returns the entry of a partition in a request.
fn position(partition: &Partition, max_bytes: i32) -> FetchPartition {
    FetchPartition {
        index: partition.key.partition,
        current_leader_epoch: Some(partition.assignment.leader_epoch),
        fetch_offset: partition.log.end_offset(),
        last_fetched_epoch: partition.log.epochs().latest(),
        log_start_offset: Some(partition.log.start_offset()),
        max_bytes,
        replica_directory: None,
        high_watermark: None,
    }
}
