//! Share groups (KIP-932): members, assignments, and the partitions that have state. Kafka: `ShareGroup`.
//!
//! Several members can read the same partition, so a member gets its target assignment with its next heartbeat and
//! never waits for another member.
//!
//! The share coordinator stores the delivery state of each partition. A partition is assigned only after the share
//! coordinator has created its state:
//!
//! ```text
//!   subscribed ──► initializing ──(state is created)──► initialized ──► assigned
//! ```

mod assignor;
pub(crate) mod calls;
mod describe;
pub(crate) mod draft;
pub(crate) mod heartbeat;
mod replay;
mod state_partitions;

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use kr_metadata::image::Topic;
use kr_wire::ids::{PartitionId, TopicId};

use crate::group::cluster_metadata::{ClusterMetadata, partition_count};
use crate::group::consumer::Partitions;
use crate::group::modern::{ModernGroup, ModernMember};
use state_partitions::StatePartitions;

pub(crate) use calls::{ShareCall, ShareCalls};
pub use calls::{ShareCallId, ShareStateResults};
pub(crate) use draft::ShareDraft;

/// Group with the share protocol.
pub(crate) type ShareGroup = ModernGroup<Share>;

/// Member of a share group.
pub(crate) type ShareMember = ModernMember<Share>;

/// State that only share groups have.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Share {
    metadata_hash: i64,
    pub(crate) state: StatePartitions,
    /// Version of the cluster metadata that the subscriptions were last checked against. Not recorded.
    compared_metadata: Option<i64>,
}

impl ShareGroup {
    /// Returns true if a member subscribes to the topic.
    pub(crate) fn is_subscribed_to(&self, topic: &str) -> bool {
        self.subscribed_topics().contains(topic)
    }

    /// Returns the names of all subscribed topics.
    fn subscribed_topics(&self) -> BTreeSet<&str> {
        let names = self.members.values().flat_map(|member| &member.metadata.subscribed_topic_names);
        names.map(String::as_str).collect()
    }

    /// Returns true if the assigned partitions of a subscribed topic are not the ones that have state.
    fn has_outdated_partitions(&self) -> bool {
        let mut assigned = BTreeMap::<TopicId, BTreeSet<PartitionId>>::new();
        for (topic, partitions) in self.target.values().flat_map(|target| target.iter()) {
            assigned.entry(*topic).or_default().extend(partitions);
        }
        let subscribed = self.subscribed_topics();
        let mut ready = self
            .protocol_state
            .state
            .initialized
            .iter()
            .filter(|(_, topic)| subscribed.contains(topic.name.as_str()));
        ready.any(|(id, topic)| assigned.get(id) != Some(&topic.partitions))
    }

    /// Returns the partitions of a topic that have state, or whose state could not be deleted earlier.
    pub(crate) fn state_of(&self, topic: &Topic) -> Option<BTreeSet<PartitionId>> {
        let mut partitions: BTreeSet<PartitionId> = self
            .protocol_state
            .state
            .initialized
            .get(&topic.id)
            .into_iter()
            .flat_map(|t| &t.partitions)
            .copied()
            .collect();
        if partitions.is_empty() && self.protocol_state.state.deleting.contains_key(&topic.id) {
            partitions = (0..partition_count(topic)).map(PartitionId).collect();
        }
        (!partitions.is_empty()).then_some(partitions)
    }

    /// Returns every partition of an existing topic that can have state.
    pub(crate) fn all_state(&self, cluster: &ClusterMetadata) -> Partitions {
        let state = &self.protocol_state.state;
        let topics: BTreeSet<&TopicId> =
            state.initializing.keys().chain(state.initialized.keys()).chain(state.deleting.keys()).collect();
        let known = topics.into_iter().filter_map(|id| cluster.topic_by_id(*id));
        known.map(|topic| (topic.id, (0..partition_count(topic)).map(PartitionId).collect())).collect_map()
    }
}
