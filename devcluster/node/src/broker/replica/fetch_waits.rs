//! Fetch requests that wait for records (Kafka: `DelayedFetch`).
//!
//! [`super::fetch`] decides when it can be answered.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartition, FetchReplica, IsolationLevel};
use kr_wire::ids::Offset;
use kr_wire::message::StrBytes;
use kr_wire::time::Mono;
use kr_wire::topic_ref::TopicRef;

use super::ReplicaDriver;
use super::fetch::{available_bytes, complete_fetch};
use super::partition::Partition;
use crate::broker::available_bytes::AvailableBytes;
use crate::event::ConnId;
use crate::partition_key::PartitionKey;
use crate::quota::ClientQuota;
use crate::request::Token;
use crate::request::endpoint::LocalEndpoint;

/// Fetch request that may have to wait for records.
#[derive(Debug)]
pub(crate) struct FetchWait {
    pub(crate) deadline: Mono,
    pub(crate) version: i16,
    pub(crate) correlation_id: i32,
    /// Address that the client connected to.
    pub(crate) local: Arc<LocalEndpoint>,
    pub(crate) replica: Option<FetchReplica>,
    pub(crate) isolation: IsolationLevel,
    /// Rack of the consumer. Empty if unknown.
    pub(crate) rack: StrBytes,
    pub(crate) min_bytes: usize,
    pub(crate) max_bytes: usize,
    pub(crate) session_id: i32,
    pub(crate) incremental: bool,
    pub(crate) targets: Vec<Target>,
    /// Quota for the records in the response.
    pub(crate) quota: Option<ClientQuota>,
    /// Throttle time from the quotas that the request exceeded on arrival.
    pub(crate) throttle_time_ms: i32,
}

/// Partition in a fetch request.
#[derive(Debug)]
pub(crate) struct Target {
    pub(crate) topic: TopicRef,
    pub(crate) found: Result<PartitionKey, ErrorCode>,
    pub(crate) asked: FetchPartition,
}

impl FetchWait {
    /// Returns the partitions that the fetch waits for, with their indexes in the request.
    pub(crate) fn keys(&self) -> impl Iterator<Item = (PartitionKey, usize)> + '_ {
        self.targets.iter().enumerate().filter_map(|(position, target)| Some((target.found.ok()?, position)))
    }

    /// Returns the id of the fetch session, or 0 if there is none.
    pub(crate) fn session_id(&self) -> i32 {
        self.session_id
    }

    /// Adds a partition of the fetch session that may have news again. Returns its index in the request.
    pub(crate) fn add(&mut self, target: Target) -> usize {
        self.targets.push(target);
        self.targets.len() - 1
    }

    /// Returns true if a change of this partition may complete the fetch. `position` is its index in the request.
    pub(crate) fn concerns(&self, position: usize, partition: Option<&Partition>) -> bool {
        let Some(partition) = partition else { return true };
        let Some(Target { asked, .. }) = self.targets.get(position) else { return true };

        let is_other_epoch =
            asked.current_leader_epoch.is_some_and(|e| e != partition.assignment.leader_epoch);
        let is_follower_of_non_leader = self.replica.is_some() && !partition.is_leader();
        is_other_epoch || is_follower_of_non_leader || self.bound(partition) > asked.fetch_offset
    }

    /// Returns the offset below which the client may read.
    pub(crate) fn bound(&self, partition: &Partition) -> Offset {
        match (self.replica, self.isolation) {
            (Some(_), _) => partition.log.end_offset(),
            (None, IsolationLevel::ReadUncommitted) => partition.high_watermark(),
            (None, IsolationLevel::ReadCommitted) => partition.last_stable_offset(),
        }
    }
}

/// Waiting fetch requests of a broker.
#[derive(Debug, Default)]
pub(crate) struct FetchWaits {
    waits: BTreeMap<Token, FetchWait>,
    /// Latest waiting request of each fetch session.
    of_session: BTreeMap<i32, Token>,
    /// Requests that wait for each partition, with the index of the partition in the request.
    watchers: BTreeMap<PartitionKey, BTreeSet<(Token, usize)>>,
    deadlines: BTreeSet<(Mono, Token)>,
    /// Records that are ready for the requests that want more than one byte.
    available: BTreeMap<Token, AvailableBytes<usize>>,
    /// Requests to read again after all changes of this turn.
    woken: BTreeSet<Token>,
}

impl FetchWaits {
    /// Lets a request wait. `sizes` has the size of the records that each of its partitions already has.
    pub(crate) fn add(&mut self, token: Token, wait: FetchWait, sizes: impl Iterator<Item = usize>) {
        for (position, bytes) in sizes.enumerate().filter(|(_, bytes)| *bytes > 0) {
            self.available.entry(token).or_default().set(position, bytes);
        }
        for (key, position) in wait.keys() {
            self.watchers.entry(key).or_default().insert((token, position));
        }
        self.deadlines.insert((wait.deadline, token));
        if wait.session_id() != 0 {
            self.of_session.insert(wait.session_id(), token);
        }
        self.waits.insert(token, wait);
    }

    /// Adds a partition to the waiting request of a fetch session, if there is one. Returns the request if it can be
    /// answered now, because the partition has been deleted.
    fn extend(&mut self, session_id: i32, target: Target) -> Option<Token> {
        let token = *self.of_session.get(&session_id)?;
        let wait = self.waits.get_mut(&token)?;
        let found = target.found;
        let position = wait.add(target);
        match found {
            Ok(key) => self.watchers.entry(key).or_default().insert((token, position)),
            Err(_) => return Some(token),
        };
        None
    }

    pub(crate) fn remove(&mut self, token: Token) -> Option<FetchWait> {
        let wait = self.waits.remove(&token)?;
        self.available.remove(&token);
        for (key, position) in wait.keys() {
            if let Some(watchers) = self.watchers.get_mut(&key) {
                watchers.remove(&(token, position));
                if watchers.is_empty() {
                    self.watchers.remove(&key);
                }
            }
        }
        self.deadlines.remove(&(wait.deadline, token));
        if self.of_session.get(&wait.session_id()) == Some(&token) {
            self.of_session.remove(&wait.session_id());
        }
        Some(wait)
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.deadlines.first().map(|(at, _)| *at)
    }
}

impl ReplicaDriver<'_> {
    /// Includes a changed partition in the fetches of its followers again.
    fn include_in_fetches(&mut self, key: PartitionKey) {
        let topic = TopicRef::Id(key.topic);
        for due in self.replicas.fetch_sessions.partition_changed(&topic, key.partition) {
            let target = self.replicas.fetch_target(self.quorum.image(), topic.clone(), due.asked);
            if let Some(partition) = self.replicas.untouched(key) {
                partition.follower_was_caught_up(due.follower, due.fetched_at);
            }
            if let Some(token) = self.replicas.fetches.extend(due.session_id, target) {
                self.replicas.fetches.woken.insert(token);
            }
        }
    }

    /// Notes the fetches that a change of a partition may complete, for [`Self::answer_woken_fetches`].
    pub(crate) fn wake_fetches(&mut self, key: PartitionKey) {
        self.include_in_fetches(key);
        let Some(watchers) = self.replicas.fetches.watchers.get(&key) else { return };
        for (token, position) in Vec::from_iter(watchers.iter().copied()) {
            if !self.replicas.fetches.woken.contains(&token) && self.may_be_complete(token, key, position) {
                self.replicas.fetches.woken.insert(token);
            }
        }
    }

    /// Returns true if a fetch may have its answer after a change of one partition. Reads at most that one.
    fn may_be_complete(&mut self, token: Token, key: PartitionKey, position: usize) -> bool {
        let wait = self.replicas.fetches.waits.get(&token);
        let Some(wait) = wait.filter(|wait| wait.concerns(position, self.replicas.get(key))) else {
            return false;
        };
        let min_bytes = wait.min_bytes;
        if min_bytes <= 1 {
            return true;
        }

        let view = self.quorum.view(self.env);
        let Some(bytes) = available_bytes(&view, self.replicas, wait, &wait.targets[position]) else {
            return true;
        };
        let available = self.replicas.fetches.available.entry(token).or_default();
        available.set(position, bytes);
        available.total() >= min_bytes
    }

    /// Reads each woken fetch once, however many of its partitions have changed.
    pub(crate) fn answer_woken_fetches(&mut self) {
        while let Some(token) = self.replicas.fetches.woken.pop_first() {
            self.retry_fetch(token, false);
        }
    }

    /// Answers fetches that have timed out with the available records.
    pub(crate) fn tick_fetches(&mut self) {
        let now = self.env.now.mono;
        while let Some((at, token)) = self.replicas.fetches.deadlines.first().copied()
            && at <= now
        {
            self.retry_fetch(token, true);
        }
    }

    /// Answers the fetch of a follower that waits on a connection. A follower with new partitions asks for that by
    /// sending another request.
    pub(crate) fn interrupt_fetch(&mut self, conn: ConnId) {
        let is_meant = |(token, wait): &(&Token, &FetchWait)| {
            wait.replica.is_some() && self.env.conns.conn_of(**token) == Some(conn)
        };
        if let Some((&token, _)) = self.replicas.fetches.waits.iter().find(is_meant) {
            self.retry_fetch(token, true);
        }
    }

    fn retry_fetch(&mut self, token: Token, give_up: bool) {
        let Some(wait) = self.replicas.fetches.remove(token) else { return };
        if !self.env.conns.is_waiting(token) {
            return;
        }
        let view = self.quorum.view(self.env);
        let answer = complete_fetch(&view, self.replicas, token, wait, give_up);
        self.env.answer(token, answer);
    }
}
