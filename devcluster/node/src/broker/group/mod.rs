//! Group coordinators of a broker: requests to them, and the outputs that only they have. The driver of all coordinators
//! is in `coordinators`.

use std::sync::Arc;

use kr_coordinator::{
    AppendId, Caller, ClusterMetadata, GroupRequest, GroupShard, Output, Replayed, ShareCallId,
    ShareStateRequest, ShareStateResult,
};
use kr_metadata::{Delta, topic_name};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{Offset, PartitionId, ProducerId};
use kr_wire::primitives::DecodeError;
use kr_wire::time::Now;

use self::cluster_metadata::GroupSetup;
use super::Broker;
use super::coordinators::{Coordinators, Leadership, Shard, call_own_methods};
use super::replica::partition::PartitionKey;
use super::replica::waits::CoordinatorKind;
use super::share::state_queries::ShareStateResults;
use crate::network::conns::Token;
use crate::node::Node;

pub(crate) mod cluster_metadata;
pub(crate) mod offset_topics;
pub(crate) mod requests;
pub(crate) mod responses;

impl Shard for GroupShard {
    const KIND: CoordinatorKind = CoordinatorKind::Groups;
    const TOPIC: &'static str = topic_name::CONSUMER_OFFSETS;
    type Setup = GroupSetup;
    type Output = Output;

    fn coordinators(broker: &mut Broker) -> &mut Coordinators<Self> {
        &mut broker.groups
    }

    fn create(setup: &mut GroupSetup) -> Self {
        setup.create_shard()
    }

    fn replay(&mut self, record: Replayed<'_>, _at: Offset) -> Result<(), DecodeError> {
        GroupShard::replay(self, record)
    }

    fn replay_end_transaction(&mut self, producer: ProducerId, committed: bool) {
        GroupShard::replay_end_transaction(self, producer, committed);
    }

    fn activate(&mut self, node: &mut Node) {
        if let Some(cluster) = node.metadata_for_groups() {
            self.set_cluster_metadata(cluster);
        }
        self.loaded(node.now);
    }

    call_own_methods!();

    fn appended(&mut self, id: AppendId, result: Result<Offset, ErrorCode>, now: Now) {
        GroupShard::appended(self, id, result.map(drop), now);
    }

    fn perform(node: &mut Node, led: Leadership, output: Output) {
        match output {
            Output::Reply { token, response } => {
                let request = node.broker.as_mut().and_then(|broker| broker.groups.answered(token));
                if let Some((request, place)) = request {
                    node.group_replied(request, place, response);
                }
            }
            Output::Append { id, records, transaction } => {
                node.append_of_shard::<Self>(led, id, &records, transaction);
            }
            Output::ShareState { id, requests } => node.ask_for_group(led, id, requests),
        }
    }
}

impl Node {
    /// Passes a request to its shard. The request concerns one group, or all groups of a partition.
    ///
    /// The response is passed to [`Node::group_replied`] with the same request and position.
    pub(crate) fn ask_group(
        &mut self,
        partition: PartitionId,
        request: GroupRequest,
        caller: Caller,
        to: (Token, usize),
    ) {
        let now = self.now;
        let cluster = cluster_metadata::is_needed_for(&request).then(|| self.metadata_for_groups()).flatten();
        let Some(broker) = &mut self.broker else { return };
        let Some((shard, token)) = broker.groups.accept(partition, to) else {
            let code = self.missing_coordinator::<GroupShard>();
            let response = request.refuse(code, caller.api_version);
            return self.group_replied(to.0, to.1, response);
        };
        if let Some(cluster) = cluster {
            shard.set_cluster_metadata(cluster);
        }
        shard.handle(request, caller, token, now);
        self.drain_shard::<GroupShard>(partition);
    }

    /// Returns the current topics and group configs for the shards.
    fn metadata_for_groups(&mut self) -> Option<Arc<ClusterMetadata>> {
        let (quorum, node) = (&self.quorum, self.config.node_id);
        let read = || cluster_metadata::read(quorum.image(), quorum.applied(), node);
        self.broker.as_mut().map(|broker| broker.groups.setup.cluster_metadata(read))
    }

    /// Sends a request of a shard to the share coordinators, and passes their results to the shard.
    fn ask_for_group(&mut self, led: Leadership, id: ShareCallId, requests: Vec<ShareStateRequest>) {
        let answered = move |node: &mut Self, results: ShareStateResults| {
            let now = node.now;
            let code = |result: ShareStateResult| result.err().unwrap_or(ErrorCode::NONE);
            let results = results.into_iter().map(|(at, result)| (at, code(result))).collect();
            node.change_shard_of(led, |shard: &mut GroupShard| shard.share_state_answered(id, results, now));
        };
        self.ask_share_coordinators(requests, Box::new(answered));
    }

    /// Reports to a shard that the marker of a transaction is replicated in its partition.
    pub(crate) fn group_transaction_ended(
        &mut self,
        key: PartitionKey,
        producer: ProducerId,
        committed: bool,
    ) {
        let Some(broker) = &mut self.broker else { return };
        if let Some(shard) = broker.groups.shard_of(key) {
            shard.replay_end_transaction(producer, committed);
        }
    }

    /// Updates the group coordinators for committed metadata. They move with the leaders of their partitions, and
    /// offsets of deleted topics are removed.
    pub(crate) fn publish_to_groups(&mut self, delta: &Delta) {
        if let Some(broker) = &mut self.broker
            && cluster_metadata::has_changed(delta)
        {
            broker.groups.setup.forget_cluster_metadata();
        }
        self.move_coordinators::<GroupShard>(delta);
        if delta.deleted.is_empty() {
            return;
        }
        let deleted: kr_coordinator::TopicPartitions = delta
            .deleted
            .iter()
            .map(|topic| (topic.name.to_string(), topic.partitions.keys().copied().collect()))
            .collect();
        let now = self.now;
        self.change_shards(|_: &GroupShard| true, |shard| shard.partitions_deleted(&deleted, now));
    }
}
