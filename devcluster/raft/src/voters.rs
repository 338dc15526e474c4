//! The voter set: the ids and addresses of the voters.
//!
//! The set is static (kraft.version 0), so voters are compared by node id only. To support KIP-853, this file would
//! keep a history of voter sets by offset, built from the records KRAFT_VERSION and KRAFT_VOTERS.

use std::collections::BTreeMap;

use kr_wire::ids::{DirectoryId, NodeId};

use crate::rpc::{Endpoint, ReplicaKey};

/// One voter.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Voter {
    /// Id of the metadata directory; unknown with kraft.version 0.
    pub directory: Option<DirectoryId>,
    /// Addresses. The first one belongs to the default controller listener.
    pub endpoints: Vec<Endpoint>,
}

/// Voters by node id. Never empty in a valid configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VoterSet {
    voters: BTreeMap<NodeId, Voter>,
}

impl VoterSet {
    /// Creates a set. If an id occurs twice, the later voter replaces the earlier one.
    pub fn new(voters: impl IntoIterator<Item = (NodeId, Voter)>) -> Self {
        Self { voters: voters.into_iter().collect() }
    }

    /// Returns true if the node is a voter.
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
