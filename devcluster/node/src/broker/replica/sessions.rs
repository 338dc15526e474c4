//! Incremental fetch sessions (KIP-227).
//!
//! A session stores the partitions of a client, so that requests contain only changes. It also stores the last response
//! for each partition, so that responses contain only changes too.
//!
//! A follower can have 100,000 partitions in its session. Only those that may have news are examined for its fetches.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartition, FetchPartitionResponse, FetchRequest};
use kr_wire::frame::Piece;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset, PartitionId};
use kr_wire::time::Mono;
use kr_wire::topic_ref::TopicRef;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use super::partition_map::PartitionMap;
use crate::event::ConnId;
use crate::partition_key::PartitionKey;

/// Idle time after which a session may be replaced by another one (Kafka: 120 s).
const EVICTION_IDLE: Duration = Duration::from_secs(120);

/// Maximum number of consumers' sessions that are kept after their connections have closed. A consumer can continue its
/// session on a new connection, but most have ended. If its session is gone, it opens another.
const DISCONNECTED_CONSUMERS: usize = 32;

/// Partition as identified in the request.
pub(crate) type Asked = PartitionKey<TopicRef>;

/// Content of a fetch request, including the partitions stored in its session.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Plan {
    /// Partitions to read, in order. The first ones have priority if the size limit is reached. For an incremental fetch of a
    /// follower, only those that may have news.
    pub(crate) partitions: Vec<(TopicRef, FetchPartition)>,
    /// True if the request or its session contains partitions, so that it can wait for records.
    pub(crate) may_wait: bool,
    /// Session id, or 0 if there is no session.
    pub(crate) session_id: i32,
    /// True if the response omits partitions without changes.
    pub(crate) incremental: bool,
}

/// Partition that may have news for a follower again.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Due {
    pub(crate) session_id: i32,
    pub(crate) follower: NodeId,
    /// Time of the follower's latest fetch. It had all records then.
    pub(crate) fetched_at: Mono,
    pub(crate) asked: FetchPartition,
}

/// Fetch sessions of a broker.
#[derive(Debug)]
pub(crate) struct FetchSessions {
    sessions: BTreeMap<i32, Session>,
    /// Ids of the sessions of followers.
    of_followers: BTreeSet<i32>,
    max: usize,
    rng: ChaCha8Rng,
}

#[derive(Debug)]
struct Session {
    /// Expected epoch of the next request.
    next_epoch: i32,
    /// Connection of the latest request, unless it has closed.
    conn: Option<ConnId>,
    partitions: PartitionMap<Cached, TopicRef>,
    by_id: bool,
    /// Owner, if it is a follower that identifies topics by id. Its session is evicted last.
    follower: Option<NodeId>,
    /// Partitions that may have news. Only maintained for followers.
    due: BTreeSet<Asked>,
    last_used: Mono,
    /// Next value for [`Cached::turn`].
    next_turn: u32,
    /// Partition after which the next response to a follower starts.
    rotation: Option<Asked>,
}

/// Stored request and last response for a partition.
#[derive(Clone, Copy, Debug)]
struct Cached {
    request: FetchPosition,
    /// High watermark, last stable offset and log start offset. Unknown ones are -1, which takes half the memory of `None`.
    offsets: [i64; 3],
    failed: bool,
    /// Place in the order of a consumer's partitions. As in Kafka, new ones and those that were served go last.
    turn: u32,
}

/// Fields of a [`FetchPartition`] that a session stores. It omits the index, and the fields that only the quorum uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct FetchPosition {
    pub(super) current_leader_epoch: Option<LeaderEpoch>,
    pub(super) fetch_offset: Offset,
    pub(super) last_fetched_epoch: Option<LeaderEpoch>,
    pub(super) log_start_offset: Option<Offset>,
    pub(super) max_bytes: i32,
}

impl FetchPosition {
    fn of(request: FetchPartition) -> Self {
        let FetchPartition {
            current_leader_epoch,
            fetch_offset,
            last_fetched_epoch,
            log_start_offset,
            max_bytes,
            ..
        } = request;
        Self { current_leader_epoch, fetch_offset, last_fetched_epoch, log_start_offset, max_bytes }
    }

    /// Returns the entry of a partition in a request.
    pub(super) fn to_request(self, index: PartitionId) -> FetchPartition {
        let Self { current_leader_epoch, fetch_offset, last_fetched_epoch, log_start_offset, max_bytes } =
            self;
        FetchPartition {
            index,
            current_leader_epoch,
            fetch_offset,
            last_fetched_epoch,
            log_start_offset,
            max_bytes,
            ..FetchPartition::default()
        }
    }
}

impl FetchSessions {
    pub(crate) fn new(max: usize, seed: u64) -> Self {
        Self {
            sessions: BTreeMap::new(),
            of_followers: BTreeSet::new(),
            max,
            rng: ChaCha8Rng::seed_from_u64(seed),
        }
    }

    pub(super) fn remove(&mut self, id: i32) {
        self.sessions.remove(&id);
        self.of_followers.remove(&id);
    }

    /// Records the connection on which a session was used.
    pub(crate) fn set_connection(&mut self, id: i32, conn: Option<ConnId>) {
        if let Some(session) = self.sessions.get_mut(&id) {
            session.conn = conn;
        }
    }

    /// Handles a closed connection. Of the sessions without one, only the latest are kept.
    pub(crate) fn connection_closed(&mut self, conn: ConnId) {
        let mut disconnected: BTreeMap<Option<NodeId>, BTreeSet<(Mono, i32)>> = BTreeMap::new();
        for (id, session) in &mut self.sessions {
            session.conn.take_if(|used| *used == conn);
            if session.conn.is_none() {
                disconnected.entry(session.follower).or_default().insert((session.last_used, *id));
            }
        }

        for (follower, sessions) in disconnected {
            // The last session of a follower records when it was last in sync with idle partitions.
            let kept = if follower.is_some() { 1 } else { DISCONNECTED_CONSUMERS };
            sessions.into_iter().rev().skip(kept).for_each(|(_, id)| self.remove(id));
        }
    }

    /// Determines the complete content of a request. `by_id` is true if its version identifies topics by id.
    ///
    /// # Errors
    /// FETCH_SESSION_ID_NOT_FOUND, INVALID_FETCH_SESSION_EPOCH, FETCH_SESSION_TOPIC_ID_ERROR.
    pub(crate) fn plan(&mut self, request: &FetchRequest, by_id: bool, now: Mono) -> Result<Plan, ErrorCode> {
        match request.session_epoch {
            // The client closes its session, or has none.
            -1 => {
                if request.session_id != 0 {
                    self.remove(request.session_id);
                }
                let partitions = asked(request);
                let may_wait = !partitions.is_empty();
                Ok(Plan { partitions, may_wait, session_id: 0, incremental: false })
            }
            0 => {
                self.remove(request.session_id);
                let partitions = asked(request);
                let may_wait = !partitions.is_empty();
                let session_id = self.open(request, &partitions, by_id, now);
                Ok(Plan { partitions, may_wait, session_id, incremental: false })
            }
            epoch => self.update(request, epoch, by_id, now),
        }
    }

    /// Returns the partitions that an incremental request will read without naming them.
    pub(crate) fn implied_partitions(&self, request: &FetchRequest) -> BTreeSet<Asked> {
        let is_incremental = request.session_epoch > 0;
        if !is_incremental {
            return BTreeSet::new();
        }
        let Some(session) = self.sessions.get(&request.session_id) else { return BTreeSet::new() };

        let mut implied = match session.follower {
            Some(_) => session.due.clone(),
            None => session.partitions.keys().collect(),
        };

        let named =
            asked(request).into_iter().map(|(topic, partition)| Asked { topic, partition: partition.index });
        let forgotten = request
            .forgotten
            .iter()
            .flat_map(|t| t.partitions.iter().map(|p| Asked { topic: t.topic.clone(), partition: *p }));
        for key in named.chain(forgotten) {
            implied.remove(&key);
        }
        implied
    }

    /// Creates a session, and evicts another one if necessary. Returns its id, or 0 if there is no room. `by_id` is true
    /// if the request identifies topics by id.
    fn open(
        &mut self,
        request: &FetchRequest,
        partitions: &[(TopicRef, FetchPartition)],
        by_id: bool,
        now: Mono,
    ) -> i32 {
        let follower = if by_id { request.replica.map(|replica| replica.id) } else { None };
        if !self.make_room(partitions.len(), follower.is_some(), now) {
            return 0;
        }

        // The id is random, positive and unused.
        let id = loop {
            let id = (self.rng.next_u32() >> 1) as i32;
            if id != 0 && !self.sessions.contains_key(&id) {
                break id;
            }
        };
        let mut session = Session {
            next_epoch: 1,
            conn: None,
            partitions: PartitionMap::default(),
            by_id,
            follower,
            due: BTreeSet::new(),
            last_used: now,
            next_turn: 0,
            rotation: None,
        };
        for (topic, partition) in partitions {
            session.ask(topic.clone(), *partition);
        }

        if follower.is_some() {
            self.of_followers.insert(id);
        }
        self.sessions.insert(id, session);
        id
    }

    /// Frees a slot for a new session if possible. Evicts an idle session, or one with lower priority or fewer
    /// partitions.
    fn make_room(&mut self, size: usize, privileged: bool, now: Mono) -> bool {
        if self.sessions.len() < self.max {
            return true;
        }
        let idle = self.sessions.iter().min_by_key(|(_, s)| s.last_used).map(|(id, s)| (*id, s.last_used));
        if let Some((id, last_used)) = idle
            && now - last_used > EVICTION_IDLE
        {
            self.remove(id);
            return true;
        }
        let least =
            self.sessions.iter().map(|(id, s)| ((s.follower.is_some(), s.partitions.len()), *id)).min();
        match least {
            Some((rank, id)) if rank < (privileged, size) => {
                self.remove(id);
                true
            }
            _ => false,
        }
    }

    /// Applies an incremental fetch to its session, and returns the partitions to read. `by_id` is true if the request
    /// identifies topics by id. A session without partitions is closed, unless it belongs to a follower.
    fn update(
        &mut self,
        request: &FetchRequest,
        epoch: i32,
        by_id: bool,
        now: Mono,
    ) -> Result<Plan, ErrorCode> {
        let id = request.session_id;
        let session = self.sessions.get_mut(&id).ok_or(ErrorCode::FETCH_SESSION_ID_NOT_FOUND)?;
        if session.next_epoch != epoch {
            return Err(ErrorCode::INVALID_FETCH_SESSION_EPOCH);
        }
        if by_id != session.by_id {
            return Err(ErrorCode::FETCH_SESSION_TOPIC_ID_ERROR);
        }

        session.next_epoch = if epoch == i32::MAX { 1 } else { epoch + 1 };
        session.last_used = now;
        for topic in &request.forgotten {
            for index in &topic.partitions {
                let key = Asked { topic: topic.topic.clone(), partition: *index };
                session.partitions.remove(&key);
                session.due.remove(&key);
            }
        }
        for (topic, partition) in asked(request) {
            session.ask(topic, partition);
        }

        let may_wait = !session.partitions.is_empty();
        if !may_wait && session.follower.is_none() {
            self.remove(id);
            return Ok(Plan { partitions: Vec::new(), may_wait, session_id: 0, incremental: false });
        }
        Ok(Plan { partitions: session.rotated(), may_wait, session_id: id, incremental: true })
    }

    /// Handles a change of a partition on this broker. Returns the followers whose next fetches did not include it yet.
    pub(crate) fn partition_changed(&mut self, topic: &TopicRef, partition: PartitionId) -> Vec<Due> {
        let mut due = Vec::new();
        let key = Asked { topic: topic.clone(), partition };
        for id in &self.of_followers {
            let Some(session) = self.sessions.get_mut(id) else { continue };
            if let Some(cached) = session.partitions.get(&key)
                && let Some(follower) = session.follower
                && session.due.insert(key.clone())
            {
                due.push(Due {
                    session_id: *id,
                    follower,
                    fetched_at: session.last_used,
                    asked: cached.request.to_request(partition),
                });
            }
        }
        due
    }

    /// Records that a partition has no news for a follower until it changes.
    pub(crate) fn settled(&mut self, id: i32, topic: &TopicRef, partition: PartitionId) {
        if let Some(session) = self.sessions.get_mut(&id) {
            session.due.remove(&Asked { topic: topic.clone(), partition });
        }
    }

    /// Stores the response for a partition. Returns false if the response can be omitted, because the session is
    /// incremental and nothing has changed.
    pub(crate) fn remember<P: Piece>(
        &mut self,
        id: i32,
        incremental: bool,
        topic: &TopicRef,
        answer: &FetchPartitionResponse<P>,
    ) -> bool {
        let Some(session) = self.sessions.get_mut(&id) else { return true };
        let key = Asked { topic: topic.clone(), partition: answer.index };
        let has_records = answer.records.as_ref().is_some_and(|r| r.size() > 0);
        let Some(cached) = session.partitions.get_mut(&key) else { return true };
        let offsets = [answer.high_watermark, answer.last_stable_offset, answer.log_start_offset];
        let offsets = offsets.map(|offset| offset.map_or(-1, |offset| offset.0));
        let news = has_records
            || !answer.error.is_ok()
            || cached.failed
            || answer.diverging_epoch.is_some()
            || answer.preferred_read_replica.is_some()
            || cached.offsets != offsets;
        cached.offsets = offsets;
        // An error is repeated in each response until the client reacts to it.
        cached.failed = !answer.error.is_ok();
        if has_records && session.follower.is_some() {
            session.rotation = Some(key);
        } else if has_records && incremental {
            (cached.turn, session.next_turn) = (session.next_turn, session.next_turn.wrapping_add(1));
        }
        news || !incremental
    }
}

impl Session {
    /// Stores the request for a partition.
    fn ask(&mut self, topic: TopicRef, request: FetchPartition) {
        let key = Asked { topic, partition: request.index };
        if self.follower.is_some() {
            self.due.insert(key.clone());
        }
        let request = FetchPosition::of(request);
        if let Some(cached) = self.partitions.get_mut(&key) {
            // A follower drops a response that arrives after it has learnt of a new leader epoch. Without a repetition,
            // it would hide the last records from its consumers until the next write.
            if self.follower.is_some() && cached.request.current_leader_epoch != request.current_leader_epoch
            {
                cached.offsets = [-1; 3];
            }
            cached.request = request;
        } else {
            self.partitions
                .insert(key, Cached { request, offsets: [-1; 3], failed: false, turn: self.next_turn });
        }
        self.next_turn = self.next_turn.wrapping_add(1);
    }

    /// Returns the partitions to read, starting after the one that was served last, so that each of them gets its turn.
    fn rotated(&self) -> Vec<(TopicRef, FetchPartition)> {
        if self.follower.is_none() {
            let mut all: Vec<_> = self.partitions.iter().collect();
            all.sort_by_key(|(_, cached)| cached.turn.wrapping_sub(self.next_turn));
            return all
                .into_iter()
                .map(|(key, cached)| (key.topic, cached.request.to_request(key.partition)))
                .collect();
        }
        let due = |key: &Asked| {
            Some((key.topic.clone(), self.partitions.get(key)?.request.to_request(key.partition)))
        };
        let mut partitions: Vec<(TopicRef, FetchPartition)> = self.due.iter().filter_map(due).collect();
        if let Some(Asked { topic, partition: index }) = &self.rotation {
            let served = partitions.partition_point(|(t, partition)| (t, &partition.index) <= (topic, index));
            partitions.rotate_left(served);
        }
        partitions
    }
}

fn asked(request: &FetchRequest) -> Vec<(TopicRef, FetchPartition)> {
    request.topics.iter().flat_map(|t| t.partitions.iter().map(|p| (t.topic.clone(), *p))).collect()
}

#[cfg(test)]
mod tests {
    use kr_wire::fetch::{FetchReplica, FetchTopic, ForgottenTopic};
    use kr_wire::ids::{TopicId, Uuid};

    use super::*;

    fn partition(index: i32, offset: i64) -> FetchPartition {
        FetchPartition {
            index: PartitionId(index),
            fetch_offset: Offset(offset),
            ..FetchPartition::default()
        }
    }

    fn request(id: i32, epoch: i32, partitions: Vec<FetchPartition>) -> FetchRequest {
        let topics = match partitions.is_empty() {
            true => Vec::new(),
            false => vec![FetchTopic { topic: TopicRef::Name("orders".into()), partitions }],
        };
        FetchRequest { session_id: id, session_epoch: epoch, topics, ..FetchRequest::default() }
    }

    fn sessions(max: usize) -> FetchSessions {
        FetchSessions::new(max, 7)
    }

    fn indexes(plan: &Plan) -> Vec<i32> {
        plan.partitions.iter().map(|(_, p)| p.index.0).collect()
    }

    #[test]
    fn session_keeps_the_requested_partitions() {
        let mut s = sessions(10);
        let first =
            s.plan(&request(0, 0, vec![partition(0, 5), partition(1, 6)]), false, Mono(0)).expect("opens");
        assert_ne!(first.session_id, 0);
        assert!(!first.incremental);
        let next =
            s.plan(&request(first.session_id, 1, vec![partition(1, 9)]), false, Mono(1)).expect("goes on");
        assert!(next.incremental);
        assert_eq!(next.partitions[1].1.fetch_offset, Offset(9));
        assert_eq!(next.partitions[0].1.fetch_offset, Offset(5));
    }

    #[test]
    fn session_refuses_a_wrong_epoch_and_an_unknown_id() {
        let mut s = sessions(10);
        let id = s.plan(&request(0, 0, vec![partition(0, 0)]), false, Mono(0)).expect("opens").session_id;
        assert_eq!(
            s.plan(&request(id, 2, vec![]), false, Mono(0)),
            Err(ErrorCode::INVALID_FETCH_SESSION_EPOCH)
        );
        assert_eq!(
            s.plan(&request(id + 1, 1, vec![]), false, Mono(0)),
            Err(ErrorCode::FETCH_SESSION_ID_NOT_FOUND)
        );
    }

    #[test]
    fn forgotten_partition_leaves_the_session() {
        let mut s = sessions(10);
        let id = s
            .plan(&request(0, 0, vec![partition(0, 0), partition(1, 0)]), false, Mono(0))
            .expect("opens")
            .session_id;
        let mut forget = request(id, 1, vec![]);
        forget.forgotten =
            vec![ForgottenTopic { topic: TopicRef::Name("orders".into()), partitions: vec![PartitionId(0)] }];
        assert_eq!(indexes(&s.plan(&forget, false, Mono(0)).expect("goes on")), [1]);
        (forget.session_epoch, forget.forgotten[0].partitions[0]) = (2, PartitionId(1));
        assert_eq!(s.plan(&forget, false, Mono(0)).expect("ends").session_id, 0);
    }

    #[test]
    fn incremental_response_omits_unchanged_partitions() {
        let mut s = sessions(10);
        let id = s.plan(&request(0, 0, vec![partition(0, 0)]), false, Mono(0)).expect("opens").session_id;
        let topic = TopicRef::Name("orders".into());
        let at = |offset| FetchPartitionResponse::<bytes::Bytes> {
            high_watermark: Some(Offset(offset)),
            ..Default::default()
        };
        assert!(s.remember(id, false, &topic, &at(3)));
        assert!(!s.remember(id, true, &topic, &at(3)));
        assert!(s.remember(id, true, &topic, &at(4)));
    }

    #[test]
    fn follower_gets_the_high_watermark_again_in_a_new_leader_epoch() {
        let mut s = sessions(10);
        let topic = TopicRef::Id(TopicId(Uuid::from_u128(7 << 64)));
        let answer =
            FetchPartitionResponse::<bytes::Bytes> { high_watermark: Some(Offset(70)), ..Default::default() };

        let mut id = 0;
        let sent = [(0, 4), (1, 4), (2, 5), (3, 5)].map(|(session_epoch, leader_epoch)| {
            let asked =
                FetchPartition { current_leader_epoch: Some(LeaderEpoch(leader_epoch)), ..partition(0, 70) };
            let fetch = FetchRequest {
                replica: Some(FetchReplica { id: NodeId(2), epoch: None }),
                topics: vec![FetchTopic { topic: topic.clone(), partitions: vec![asked] }],
                ..request(id, session_epoch, Vec::new())
            };
            let plan = s.plan(&fetch, true, Mono(0)).expect("the epoch is the next one");
            id = plan.session_id;
            s.remember(id, plan.incremental, &topic, &answer)
        });
        assert_eq!(sent, [true, false, true, false]);
    }

    #[test]
    fn partition_served_last_comes_last_next_time() {
        let mut s = sessions(10);
        let three = vec![partition(0, 0), partition(1, 0), partition(2, 0)];
        let id = s.plan(&request(0, 0, three), false, Mono(0)).expect("opens").session_id;
        let records = Some(bytes::Bytes::from_static(b"batch"));
        let answer = FetchPartitionResponse { index: PartitionId(1), records, ..Default::default() };
        s.remember(id, true, &TopicRef::Name("orders".into()), &answer);
        assert_eq!(indexes(&s.plan(&request(id, 1, vec![]), false, Mono(0)).expect("goes on")), [0, 2, 1]);
    }

    #[test]
    fn fetches_of_a_follower_examine_only_partitions_that_may_have_news() {
        let mut s = sessions(10);
        let topic = TopicRef::Id(TopicId(Uuid::from_u128(7 << 64)));
        let fetch = |id, epoch, partitions: Vec<FetchPartition>| FetchRequest {
            replica: Some(FetchReplica { id: NodeId(2), epoch: None }),
            topics: vec![FetchTopic { topic: topic.clone(), partitions }],
            ..request(id, epoch, Vec::new())
        };
        let three = vec![partition(0, 0), partition(1, 0), partition(2, 0)];
        let first = s.plan(&fetch(0, 0, three), true, Mono(5)).expect("opens");
        let id = first.session_id;
        assert_eq!(indexes(&first), [0, 1, 2]);
        s.settled(id, &topic, PartitionId(0));
        s.settled(id, &topic, PartitionId(1));
        assert_eq!(indexes(&s.plan(&fetch(id, 1, vec![]), true, Mono(6)).expect("goes on")), [2]);
        s.settled(id, &topic, PartitionId(2));
        let idle = s.plan(&fetch(id, 2, vec![]), true, Mono(7)).expect("goes on");
        assert!(idle.partitions.is_empty() && idle.may_wait);

        let due = s.partition_changed(&topic, PartitionId(1));
        let expected =
            Due { session_id: id, follower: NodeId(2), fetched_at: Mono(7), asked: partition(1, 0) };
        assert_eq!(due, [expected]);
        assert_eq!(s.partition_changed(&topic, PartitionId(1)), [], "it is due already");
        assert_eq!(s.partition_changed(&topic, PartitionId(3)), [], "nobody fetches it");
        let next = s.plan(&fetch(id, 3, vec![partition(2, 9)]), true, Mono(8)).expect("goes on");
        assert_eq!(indexes(&next), [1, 2]);
    }

    #[test]
    fn only_the_latest_sessions_outlive_their_connections() {
        let mut s = sessions(1000);
        let mut open = |number: u64, follower: Option<i32>, is_closed: bool| {
            let replica = follower.map(|id| FetchReplica { id: NodeId(id), epoch: None });
            let request = FetchRequest { replica, ..request(0, 0, vec![partition(0, 0)]) };
            let id = s.plan(&request, true, Mono(number)).expect("opens").session_id;
            s.set_connection(id, Some(ConnId(number)));
            if is_closed {
                s.connection_closed(ConnId(number));
            }
            id
        };

        let mut expected =
            BTreeSet::from([open(0, None, false), open(1, Some(2), false), open(2, Some(3), true)]);
        open(3, Some(2), true);
        expected.insert(open(4, Some(2), true));
        let consumers: Vec<i32> = (5..100).map(|number| open(number, None, true)).collect();
        expected.extend(consumers.iter().rev().take(DISCONNECTED_CONSUMERS));

        assert_eq!(s.sessions.into_keys().collect::<BTreeSet<_>>(), expected);
    }

    #[test]
    fn full_cache_keeps_its_sessions_unless_they_are_idle_or_smaller() {
        let mut s = sessions(1);
        let first = s.plan(&request(0, 0, vec![partition(0, 0)]), false, Mono(0)).expect("opens").session_id;
        let same_size = s.plan(&request(0, 0, vec![partition(1, 0)]), false, Mono(1)).expect("no slot");
        assert_eq!(same_size.session_id, 0);
        let larger =
            s.plan(&request(0, 0, vec![partition(1, 0), partition(2, 0)]), false, Mono(1)).expect("opens");
        assert_ne!(larger.session_id, 0);
        assert_eq!(
            s.plan(&request(first, 1, vec![]), false, Mono(1)),
            Err(ErrorCode::FETCH_SESSION_ID_NOT_FOUND)
        );
        let late = Mono(0) + EVICTION_IDLE + Duration::from_secs(2);
        assert_ne!(s.plan(&request(0, 0, vec![partition(3, 0)]), false, late).expect("opens").session_id, 0);
    }
}
