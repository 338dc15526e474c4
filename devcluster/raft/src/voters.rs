//! Voter sets: the ids, directories and addresses of the voters, and the sets that a log contains.
//!
//! Static voters (`kraft.version` 0) have no directory ids and are compared by node id. Voters from the log
//! (`kraft.version` 1, KIP-853) have them, so a controller with a new disk is a different replica.

use std::collections::BTreeMap;

use kr_maps::CollectMap;
use kr_wire::ids::{DirectoryId, NodeId, Offset};

use crate::rpc::{Endpoint, ReplicaKey};

/// Lowest and highest `kraft.version` that this crate supports.
pub const KRAFT_VERSIONS: (i16, i16) = (0, 1);

/// One voter.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Voter {
    /// Id of the metadata directory; unknown with kraft.version 0.
    pub directory: Option<DirectoryId>,
    /// Addresses. The first one belongs to the default controller listener.
    pub endpoints: Vec<Endpoint>,
    /// Lowest and highest `kraft.version` that the voter supports.
    pub kraft_versions: (i16, i16),
}

/// Voters by node id. Empty only on a replica that has yet to learn the voters of a dynamic quorum.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VoterSet {
    voters: BTreeMap<NodeId, Voter>,
}

impl VoterSet {
    /// Creates a set. If an id occurs twice, the later voter replaces the earlier one.
    pub fn new(voters: impl IntoIterator<Item = (NodeId, Voter)>) -> Self {
        Self { voters: voters.into_iter().collect_map() }
    }

    /// Returns a copy in which the node is this voter.
    #[must_use]
    pub fn with(&self, id: NodeId, voter: Voter) -> Self {
        let mut set = self.clone();
        set.voters.insert(id, voter);
        set
    }

    /// Returns a copy without the node.
    #[must_use]
    pub fn without(&self, id: NodeId) -> Self {
        let mut set = self.clone();
        set.voters.remove(&id);
        set
    }

    /// Returns the voter with this id.
    pub fn get(&self, id: NodeId) -> Option<&Voter> {
        self.voters.get(&id)
    }

    /// Returns the voters in ascending order of their ids.
    pub fn iter(&self) -> impl Iterator<Item = (NodeId, &Voter)> {
        self.voters.iter().map(|(id, voter)| (*id, voter))
    }

    /// Returns true if the replica is a voter: its id is in the set, and its directory unless the voters are static.
    pub fn is_voter(&self, replica: ReplicaKey) -> bool {
        self.get(replica.id)
            .is_some_and(|voter| voter.directory.is_none() || voter.directory == replica.directory)
    }

    /// Returns true if a voter has this id.
    pub fn contains(&self, id: NodeId) -> bool {
        self.voters.contains_key(&id)
    }

    /// Returns the ids in ascending order.
    pub fn ids(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.voters.keys().copied()
    }

    /// Returns all ids except one, in ascending order.
    pub fn others(&self, id: NodeId) -> impl Iterator<Item = NodeId> + '_ {
        self.ids().filter(move |other| *other != id)
    }

    /// Returns the key of a node. The directory is present only for a voter whose directory is known.
    pub fn key(&self, id: NodeId) -> ReplicaKey {
        ReplicaKey { id, directory: self.voters.get(&id).and_then(|voter| voter.directory) }
    }

    /// Returns the keys of all voters, in ascending order.
    pub fn keys(&self) -> impl Iterator<Item = ReplicaKey> + '_ {
        self.ids().map(|id| self.key(id))
    }

    /// Returns the `kraft.version` of a quorum with these voters: 1 if they have directory ids, otherwise 0.
    pub fn kraft_version(&self) -> i16 {
        self.keys().any(|key| key.directory.is_some()).into()
    }

    /// Returns the addresses of a voter; empty for other nodes.
    pub fn endpoints(&self, id: NodeId) -> &[Endpoint] {
        self.voters.get(&id).map_or(&[], |voter| &voter.endpoints)
    }

    /// Returns the number of voters.
    pub fn len(&self) -> usize {
        self.voters.len()
    }

    /// Returns true if there are no voters.
    pub fn is_empty(&self) -> bool {
        self.voters.is_empty()
    }

    /// Returns the number of voters that form a majority: n / 2 + 1.
    pub fn majority(&self) -> usize {
        self.voters.len() / 2 + 1
    }
}

/// Voter sets in the log, by the end offset of their batch or snapshot (Kafka: `VoterSetHistory`).
///
/// A set applies as soon as it is appended. It is committed when the high watermark reaches its end offset.
#[derive(Clone, Debug)]
pub(crate) struct VoterHistory {
    static_voters: VoterSet,
    sets: BTreeMap<Offset, VoterSet>,
}

impl VoterHistory {
    pub(crate) fn new(static_voters: VoterSet, stored: &[(Offset, VoterSet)]) -> Self {
        Self { static_voters, sets: stored.iter().cloned().collect_map() }
    }

    /// Returns the current voters.
    pub(crate) fn latest(&self) -> &VoterSet {
        self.sets.values().next_back().unwrap_or(&self.static_voters)
    }

    /// Returns the voters before the latest change.
    pub(crate) fn previous(&self) -> Option<&VoterSet> {
        self.sets.values().nth_back(1)
    }

    /// Returns the end offset of the latest set: 0 for the bootstrap snapshot, `None` for static voters.
    pub(crate) fn latest_end(&self) -> Option<Offset> {
        self.sets.keys().next_back().copied()
    }

    /// Returns the last set in the records below `end`, or `None` if the voters are static up to there.
    pub(crate) fn below(&self, end: Offset) -> Option<&VoterSet> {
        self.sets.range(..=end).next_back().map(|(_, set)| set)
    }

    /// Adds the set of a batch that ends at `end`.
    pub(crate) fn append(&mut self, end: Offset, set: VoterSet) {
        self.sets.insert(end, set);
    }

    /// Removes the sets of the records at and after `to`.
    pub(crate) fn truncate(&mut self, to: Offset) {
        self.sets.retain(|end, _| *end <= to);
    }

    /// Replaces all sets by that of a snapshot that ends at `end`.
    pub(crate) fn restart(&mut self, end: Offset, set: Option<VoterSet>) {
        self.sets = set.map(|set| (end, set)).into_iter().collect_map();
    }

    /// Forgets the sets that were replaced before the log start offset.
    pub(crate) fn move_start(&mut self, start: Offset) {
        if let Some((&first, _)) = self.sets.range(..=start).next_back() {
            self.sets.retain(|end, _| *end >= first);
        }
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::Uuid;

    use super::*;

    fn directory(number: u128) -> Option<DirectoryId> {
        Some(DirectoryId(Uuid::from_u128(number)))
    }

    fn dynamic(count: i32) -> VoterSet {
        VoterSet::new(
            (1..=count).map(|id| (NodeId(id), Voter { directory: directory(700), ..Voter::default() })),
        )
    }

    #[test]
    fn directory_counts_only_for_dynamic_voters() {
        let replica = |directory| ReplicaKey { id: NodeId(1), directory };
        assert!(VoterSet::new([(NodeId(1), Voter::default())]).is_voter(replica(directory(701))));
        assert!(dynamic(1).is_voter(replica(directory(700))));
        assert!(!dynamic(1).is_voter(replica(directory(701))) && !dynamic(1).is_voter(replica(None)));
    }

    #[test]
    fn truncation_restores_earlier_voters_and_finally_the_static_ones() {
        let fixed = VoterSet::new([(NodeId(9), Voter::default())]);
        let mut history =
            VoterHistory::new(fixed.clone(), &[(Offset(5), dynamic(1)), (Offset(8), dynamic(2))]);
        history.truncate(Offset(8));
        assert_eq!(history.latest(), &dynamic(2));
        history.truncate(Offset(7));
        assert_eq!(history.latest(), &dynamic(1));
        history.truncate(Offset(3));
        assert_eq!((history.latest(), history.latest_end()), (&fixed, None));
    }

    #[test]
    fn voters_at_the_log_start_offset_are_kept() {
        let stored = [(Offset(0), dynamic(1)), (Offset(5), dynamic(2)), (Offset(9), dynamic(3))];
        let mut history = VoterHistory::new(VoterSet::default(), &stored);
        history.move_start(Offset(7));
        assert_eq!((history.below(Offset(4)), history.below(Offset(8))), (None, Some(&dynamic(2))));
    }
}
