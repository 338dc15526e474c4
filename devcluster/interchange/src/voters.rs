//! Voters of a dynamic quorum (KIP-853) in a copy of a cluster: its own controllers, with their ports and directories.

use std::collections::{BTreeMap, BTreeSet};

use kr_devcluster::{NodeState, State};
use kr_maps::CollectMap;
use kr_wire::batch::{Batch, Batches};
use kr_wire::compression::Limit;
use kr_wire::control::{
    ControlRecord, KraftVersion, KraftVersionRange, KraftVoter, KraftVoters, VoterEndpoint, control_batch,
};
use kr_wire::ids::{DirectoryId, NodeId};

use crate::error::InterchangeError;

/// Address at which the nodes of a copy reach each other.
pub(crate) const LOOPBACK: &str = "127.0.0.1";

/// Voters of a copy.
#[derive(Clone, Debug)]
pub(crate) struct CopiedVoters {
    voters: Vec<KraftVoter>,
    /// Name of the controller listener.
    listener: String,
    /// Port of each controller.
    ports: BTreeMap<NodeId, u16>,
}

impl CopiedVoters {
    /// Returns the controllers of the copy that are among the `original` voters, or else all its controllers.
    /// `directory` returns the id of a node's metadata directory.
    pub(crate) fn new(
        state: &State,
        original: &BTreeSet<NodeId>,
        directory: impl Fn(&NodeState) -> Result<DirectoryId, InterchangeError>,
    ) -> Result<Self, InterchangeError> {
        let names = state.properties.get("controller.listener.names");
        let listener = names.and_then(|names| names.split(',').next()).unwrap_or("CONTROLLER");
        let ports = state.controllers().map(|node| (NodeId(node.id), node.controller_port)).collect_map();
        let mut copied = Self { voters: Vec::new(), listener: listener.trim().to_ascii_uppercase(), ports };
        for node in voting(state, original) {
            copied.voters.push(KraftVoter {
                voter_id: NodeId(node.id),
                voter_directory_id: directory(node)?,
                endpoints: copied.endpoints(NodeId(node.id)),
                kraft_version_feature: KraftVersionRange {
                    min_supported_version: 0,
                    max_supported_version: 1,
                },
            });
        }
        Ok(copied)
    }

    /// Returns the control records that make these the voters.
    pub(crate) fn records(&self) -> Vec<ControlRecord> {
        let voters = KraftVoters { voters: self.voters.clone() };
        vec![
            ControlRecord::KraftVersion(KraftVersion { kraft_version: 1 }),
            ControlRecord::KraftVoters(voters),
        ]
    }

    /// Returns the address of a controller in the copy. One that the copy lacks gets port 0, where nothing can listen.
    fn endpoints(&self, id: NodeId) -> Vec<VoterEndpoint> {
        let port = self.ports.get(&id).copied().unwrap_or(0);
        vec![VoterEndpoint { name: self.listener.clone(), host: LOOPBACK.to_owned(), port }]
    }

    /// Returns a segment of the metadata log with the addresses of the copy in all earlier sets of voters. A node that
    /// joins later reads these sets, and would otherwise connect to the original voters.
    pub(crate) fn readdress(&self, segment: &[u8]) -> Vec<u8> {
        let mut copy = Vec::with_capacity(segment.len());
        for batch in Batches::new(segment).map_while(Result::ok) {
            let mut records = control_records(&batch).unwrap_or_default();
            let sets = records.iter_mut().filter_map(|record| match record {
                ControlRecord::KraftVoters(set) => Some(set),
                _ => None,
            });
            let mut is_changed = false;
            for voter in sets.flat_map(|set| &mut set.voters) {
                (voter.endpoints, is_changed) = (self.endpoints(voter.voter_id), true);
            }
            let header = &batch.header;
            if is_changed {
                let epoch = header.partition_leader_epoch.unwrap_or_default();
                copy.extend_from_slice(&control_batch(
                    header.base_offset,
                    epoch,
                    header.max_timestamp,
                    &records,
                ));
            } else {
                copy.extend_from_slice(&segment[batch.range()]);
            }
        }
        copy
    }
}

/// Returns the controllers that are among the `original` voters, or else all controllers.
pub(crate) fn voting<'a>(state: &'a State, original: &BTreeSet<NodeId>) -> Vec<&'a NodeState> {
    let voters: Vec<&NodeState> =
        state.controllers().filter(|node| original.contains(&NodeId(node.id))).collect();
    if voters.is_empty() { state.controllers().collect() } else { voters }
}

/// Returns the records of a control batch, or `None` for another batch or an unknown record.
fn control_records(batch: &Batch<'_>) -> Option<Vec<ControlRecord>> {
    if !batch.header.attributes.is_control() {
        return None;
    }
    let payload = batch.payload(Limit::default()).ok()?;
    let decoded = payload.records().map(|record| {
        let record = record.ok()?;
        ControlRecord::decode(record.key, record.value).ok()
    });
    decoded.collect()
}
