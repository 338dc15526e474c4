//! Meaning of the voter sets for this replica: its right to vote and to be elected, and the addresses of other nodes.
//!
//! `request::voter_change` changes the voters.

use std::collections::BTreeSet;

use kr_wire::ids::{NodeId, Offset};

use crate::config::Config;
use crate::mutants::mutant;
use crate::raft::Raft;
use crate::rpc::Endpoint;
use crate::state::State;
use crate::voters::{KRAFT_VERSIONS, Voter, VoterSet};

/// Returns the stored addresses of voters that the configuration contradicts.
///
/// Voters report new addresses to the leader. If all of them have moved, they first need the configured addresses to
/// elect one.
pub(crate) fn outdated_endpoints(
    config: &Config,
    stored: &[(Offset, VoterSet)],
) -> BTreeSet<(NodeId, Vec<Endpoint>)> {
    let voters = stored.iter().flat_map(|(_, set)| set.iter());
    let outdated = voters.filter(|(id, voter)| {
        config.controllers.get(*id).is_some_and(|current| current.endpoints != voter.endpoints)
    });
    outdated.map(|(id, voter)| (id, voter.endpoints.clone())).collect()
}

impl Raft {
    /// Returns the latest voters in the log, committed or not, or the static voters.
    pub fn voters(&self) -> &VoterSet {
        self.voter_history.latest()
    }

    /// Returns the voters for a snapshot that ends at `end`, or `None` if they are static up to there.
    pub fn voters_below(&self, end: Offset) -> Option<&VoterSet> {
        self.voter_history.below(end)
    }

    /// Returns the `kraft.version` that is known to be committed.
    pub fn kraft_version(&self) -> i16 {
        self.voters_below(self.high_watermark).map_or(0, VoterSet::kraft_version)
    }

    /// Returns the addresses of the current leader, a voter or a bootstrap server; empty if unknown.
    pub fn endpoints(&self, node: NodeId) -> &[Endpoint] {
        if let State::Follower(follower) = &self.state
            && follower.leader == node
        {
            return &follower.endpoints;
        }
        let recorded = self.voters().endpoints(node);
        let is_outdated = self.outdated_endpoints.iter().any(|(id, old)| *id == node && old == recorded);
        if recorded.is_empty() || is_outdated || node == self.config.node_id {
            self.config.controllers.endpoints(node)
        } else {
            recorded
        }
    }

    /// Returns true if this replica is a voter.
    pub(crate) fn is_voter(&self) -> bool {
        self.voters().is_voter(self.own_key())
    }

    /// Returns true if this replica may start an election.
    ///
    /// A removed voter may until its removal is committed, without counting its own vote. It may be the only one that
    /// has the record, and then denies the others a vote that they need (Raft dissertation, section 4.2.2).
    pub(crate) fn may_be_elected(&self) -> bool {
        let was_voter = || self.voter_history.previous().is_some_and(|set| set.is_voter(self.own_key()));
        self.is_voter() || !self.are_voters_committed() && was_voter()
    }

    /// Returns true if the latest voters are known to be committed.
    pub(crate) fn are_voters_committed(&self) -> bool {
        self.voter_history.latest_end().is_none_or(|end| end <= self.high_watermark)
    }

    /// Returns the current description of this replica if it is a dynamic voter and the voter set has another one.
    pub(crate) fn own_entry_if_outdated(&self) -> Option<Voter> {
        let recorded = self.voters().get(self.config.node_id)?;
        let directory = Some(self.config.directory_id);
        let endpoints = self.endpoints(self.config.node_id);

        let is_current = recorded.endpoints == endpoints && recorded.kraft_versions == KRAFT_VERSIONS;
        let is_outdated = recorded.directory == directory && !is_current && !endpoints.is_empty();
        is_outdated.then(|| Voter {
            directory,
            endpoints: endpoints.to_vec(),
            kraft_versions: KRAFT_VERSIONS,
        })
    }

    /// Returns the voters that a new leader writes at the start of its epoch: those of the bootstrap snapshot, which
    /// other replicas cannot fetch, or the current ones if its own entry is outdated.
    pub(crate) fn voters_for_new_epoch(&self) -> Option<VoterSet> {
        match self.own_entry_if_outdated() {
            Some(own) => Some(self.voters().with(self.config.node_id, own)),
            None => (self.voter_history.latest_end() == Some(Offset::ZERO)).then(|| self.voters().clone()),
        }
    }

    /// Adopts the voters of the snapshot that has replaced the log.
    pub(crate) fn on_snapshot_loaded(&mut self, voters: Option<VoterSet>) {
        if !mutant!(self.config, snapshot_keeps_voters) {
            self.voter_history.restart(self.log.start, voters);
        }
    }
}
