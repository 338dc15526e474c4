//! Progress of each replica as the leader knows it: its end offset and the time of its last fetch.
//!
//! Voters are present from the start. Observers are added by their first fetch and removed when they stop fetching.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_wire::ids::{DirectoryId, NodeId, Offset};
use kr_wire::time::{Mono, Now};

use crate::describe::ReplicaView;
use crate::rpc::ReplicaKey;
use crate::voters::VoterSet;

/// Maximum number of observers to track. Fetches of further observers are answered, but their progress is not shown.
const MAX_OBSERVERS: usize = 1024;

/// Progress of one replica, derived from its fetches.
#[derive(Clone, Debug)]
struct Replica {
    key: ReplicaKey,
    end: Option<Offset>,
    heard: Option<Now>,
    caught_up_ms: Option<i64>,
    /// Log end offset of the leader at the replica's last fetch. A replica that reaches it with its next fetch was
    /// caught up at the time of the last one.
    leader_end: Offset,
}

impl Replica {
    fn new(key: ReplicaKey) -> Self {
        Self { key, end: None, heard: None, caught_up_ms: None, leader_end: Offset::ZERO }
    }

    fn fetched(&mut self, key: ReplicaKey, offset: Offset, leader_end: Offset, now: Now) {
        if offset >= leader_end {
            self.caught_up_ms = Some(now.wall_ms);
        } else if self.leader_end > Offset::ZERO && offset >= self.leader_end {
            self.caught_up_ms = self.heard.map(|heard| heard.wall_ms);
        }
        self.key = key;
        self.end = Some(offset);
        self.heard = Some(now);
        self.leader_end = leader_end;
    }

    fn view(&self) -> ReplicaView {
        ReplicaView {
            replica: self.key,
            log_end: self.end,
            last_fetch_ms: self.heard.map(|heard| heard.wall_ms),
            last_caught_up_ms: self.caught_up_ms,
        }
    }
}

/// Position of a replica according to a valid fetch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FetchProgress {
    pub(crate) replica: ReplicaKey,
    pub(crate) is_voter: bool,
    /// Fetch offset.
    pub(crate) offset: Offset,
    /// Log end offset of the leader.
    pub(crate) leader_end: Offset,
}

/// Progress of all voters and of the observers that fetch.
#[derive(Clone, Debug)]
pub(crate) struct Progress {
    voters: BTreeMap<NodeId, Replica>,
    observers: BTreeMap<ReplicaKey, Replica>,
}

impl Progress {
    /// Creates an entry without progress for each voter.
    pub(crate) fn new(voters: &VoterSet) -> Self {
        let mut progress = Self { voters: BTreeMap::new(), observers: BTreeMap::new() };
        progress.change_voters(voters);
        progress
    }

    /// Turns removed voters into observers and added observers into voters. Both keep their progress.
    pub(crate) fn change_voters(&mut self, voters: &VoterSet) {
        let mut known = std::mem::take(&mut self.observers);
        known.extend(std::mem::take(&mut self.voters).into_values().map(|voter| (voter.key, voter)));
        for key in voters.keys() {
            self.voters.insert(key.id, known.remove(&key).unwrap_or_else(|| Replica::new(key)));
        }
        known.retain(|_, observer| observer.heard.is_some());
        self.observers = known;
    }

    /// Handles a fetch at `offset`. A voter thereby confirms that it has flushed all records below it.
    pub(crate) fn fetched(&mut self, fetch: FetchProgress, now: Now) {
        let FetchProgress { replica: key, is_voter, offset, leader_end } = fetch;
        if is_voter && let Some(voter) = self.voters.get_mut(&key.id) {
            voter.fetched(key, offset, leader_end, now);
        } else if self.observers.len() < MAX_OBSERVERS || self.observers.contains_key(&key) {
            let observer = self.observers.entry(key).or_insert_with(|| Replica::new(key));
            observer.fetched(key, offset, leader_end, now);
        }
    }

    /// Returns the directory that the fetches of a voter name.
    pub(crate) fn directory_of(&self, voter: NodeId) -> Option<DirectoryId> {
        self.voters.get(&voter)?.key.directory
    }

    /// Returns the end offset of every voter, with `own` for the leader itself.
    pub(crate) fn voter_ends(
        &self,
        leader: NodeId,
        own: Offset,
    ) -> impl Iterator<Item = Option<Offset>> + '_ {
        self.voters.iter().map(move |(id, voter)| if *id == leader { Some(own) } else { voter.end })
    }

    /// Returns the other voters. Those with the highest end offset come first, and the lower id decides between equals.
    pub(crate) fn successors(&self, leader: NodeId) -> Vec<ReplicaKey> {
        let mut voters: Vec<&Replica> = self.voters.values().filter(|voter| voter.key.id != leader).collect();
        voters.sort_by_key(|voter| std::cmp::Reverse(voter.end));
        voters.iter().map(|voter| voter.key).collect()
    }

    /// Removes observers that have not fetched for a whole session.
    pub(crate) fn expire(&mut self, now: Mono, session: Duration) {
        self.observers.retain(|_, observer| observer.heard.is_some_and(|heard| heard.mono + session > now));
    }

    /// Returns the progress of the voters, with `own` for the leader itself.
    pub(crate) fn voter_views(&self, own: ReplicaView) -> Vec<ReplicaView> {
        self.voters.iter().map(|(id, voter)| if *id == own.replica.id { own } else { voter.view() }).collect()
    }

    /// Returns the progress of the observers that fetched within the session.
    pub(crate) fn observer_views(&self, now: Mono, session: Duration) -> Vec<ReplicaView> {
        let mut alive = self.clone();
        alive.expire(now, session);
        alive.observers.values().map(Replica::view).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::voters::Voter;

    fn progress() -> Progress {
        Progress::new(&VoterSet::new((1..=3).map(|id| (NodeId(id), Voter::default()))))
    }

    fn at(ms: u64) -> Now {
        Now { mono: Mono(ms * 1000), wall_ms: 1_000_000 + ms as i64 }
    }

    fn fetch(progress: &mut Progress, id: i32, offset: i64, leader_end: i64, ms: u64) {
        let (replica, offset, leader_end) = (ReplicaKey::of(NodeId(id)), Offset(offset), Offset(leader_end));
        progress.fetched(FetchProgress { replica, is_voter: id <= 3, offset, leader_end }, at(ms));
    }

    fn leader() -> ReplicaView {
        ReplicaView::of_leader(ReplicaKey::of(NodeId(1)), Offset(15), at(9))
    }

    #[test]
    fn replica_at_the_leaders_end_is_caught_up_now() {
        let mut progress = progress();
        fetch(&mut progress, 2, 10, 10, 5);
        let view = progress.voter_views(leader())[1];
        assert_eq!((view.last_fetch_ms, view.last_caught_up_ms), (Some(1_000_005), Some(1_000_005)));
    }

    #[test]
    fn replica_at_the_leaders_previous_end_was_caught_up_at_its_last_fetch() {
        let mut progress = progress();
        fetch(&mut progress, 2, 5, 10, 5);
        fetch(&mut progress, 2, 10, 15, 8);
        let view = progress.voter_views(leader())[1];
        assert_eq!((view.last_fetch_ms, view.last_caught_up_ms), (Some(1_000_008), Some(1_000_005)));
    }

    #[test]
    fn successors_are_ordered_by_end_offset_without_the_leader() {
        let mut progress = progress();
        fetch(&mut progress, 3, 7, 9, 1);
        let ids: Vec<i32> = progress.successors(NodeId(1)).iter().map(|key| key.id.0).collect();
        assert_eq!(ids, [3, 2]);
    }

    #[test]
    fn silent_observer_is_forgotten_after_its_session() {
        let mut progress = progress();
        fetch(&mut progress, 9, 1, 9, 0);
        let session = Duration::from_secs(300);
        assert_eq!(progress.observer_views(at(299_999).mono, session).len(), 1);
        assert_eq!(progress.observer_views(at(300_000).mono, session).len(), 0);
    }
}
