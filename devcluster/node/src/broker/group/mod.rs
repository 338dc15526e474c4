//! Group coordinators of a broker: requests to them, and the outputs that only they have. The driver of all coordinators
//! is in `coordinators`.

use std::sync::Arc;

use kr_coordinator::{
    AppendId, Caller, ClusterMetadata, ForcedRebalance, GroupAction, GroupConfig, GroupRequest, GroupShard,
    Output, Replayed, ShareStateResult,
};
use kr_kafka::topic_name;
use kr_maps::CollectMap;
use kr_metadata::Delta;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset, PartitionId, ProducerId};
use kr_wire::primitives::DecodeError;
use kr_wire::time::Now;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use self::responses::GroupWaits;
use super::auto_create::AutoCreate;
use super::coordinators::{CoordinatorDriver, Coordinators, Leadership, Shard, call_own_methods};
use super::replica::waits::CoordinatorKind;
use super::replica::{ReplicaDriver, Replicas};
use super::share::{ShareDriver, Shares};
use crate::config::Settings;
use crate::env::Env;
use crate::partition_key::PartitionKey;
use crate::quorum::Quorum;
use crate::request::Token;
use crate::view::ClusterView;

pub(crate) mod offsets;
pub(crate) mod requests;
pub(crate) mod responses;

/// Group coordinators of a broker, with the requests that wait for them.
pub(crate) struct Groups {
    pub(crate) coordinators: Coordinators<GroupShard>,
    waits: GroupWaits,
}

/// Data for the group coordinators of a broker.
pub(crate) struct GroupSetup {
    config: GroupConfig,
    /// Source of the seeds of new shards.
    rng: ChaCha8Rng,
    /// Metadata that all shards share.
    cluster: Arc<ClusterMetadata>,
}

impl Groups {
    pub(crate) fn new(settings: &Settings, broker: NodeId, seed: u64) -> Self {
        let setup = GroupSetup {
            config: settings.groups.clone(),
            rng: ChaCha8Rng::seed_from_u64(seed),
            cluster: Arc::new(ClusterMetadata::new(broker)),
        };
        Self { coordinators: Coordinators::new(setup), waits: GroupWaits::new() }
    }
}

/// Group coordinators with the parts of the node that they use.
pub(crate) struct GroupDriver<'a> {
    pub(crate) groups: &'a mut Groups,
    pub(crate) shares: &'a mut Shares,
    pub(crate) replicas: &'a mut Replicas,
    pub(crate) auto_create: &'a mut AutoCreate,
    pub(crate) quorum: &'a Quorum,
    pub(crate) env: &'a mut Env,
}

impl Shard for GroupShard {
    const KIND: CoordinatorKind = CoordinatorKind::Groups;
    const TOPIC: &'static str = topic_name::CONSUMER_OFFSETS;
    type Setup = GroupSetup;
    type Output = Output;

    fn create(setup: &mut GroupSetup) -> Self {
        let mut shard = GroupShard::new(setup.config.clone(), setup.rng.next_u64());
        shard.set_cluster_metadata(Arc::clone(&setup.cluster));
        shard
    }

    fn replay(&mut self, record: Replayed<'_>, _at: Offset) -> Result<(), DecodeError> {
        GroupShard::replay(self, record)
    }

    fn replay_end_transaction(&mut self, producer: ProducerId, committed: bool) {
        GroupShard::replay_end_transaction(self, producer, committed);
    }

    call_own_methods!();

    fn appended(&mut self, id: AppendId, result: Result<Offset, ErrorCode>, now: Now) {
        GroupShard::appended(self, id, result.map(drop), now);
    }
}

impl CoordinatorDriver for GroupDriver<'_> {
    type Shard = GroupShard;

    fn parts(&mut self) -> (&mut Coordinators<GroupShard>, ReplicaDriver<'_>) {
        let replicas = ReplicaDriver { replicas: self.replicas, quorum: self.quorum, env: self.env };
        (&mut self.groups.coordinators, replicas)
    }

    fn activate(&mut self, shard: &mut GroupShard) {
        shard.loaded(self.env.now);

        let image = self.quorum.image();
        shard.forget_deleted_topics(|topic| image.topic(topic).is_none(), self.env.now);
    }

    fn perform(&mut self, led: Leadership, output: Output) {
        match output {
            Output::Reply { token, response } => {
                let request = self.groups.coordinators.answered(token);
                if let Some((request, position)) = request {
                    self.group_replied(request, position, response);
                }
            }
            Output::Append { id, records, transaction } => {
                self.append_of_shard(led, id, &records, transaction);
            }
            Output::ShareState { id, requests } => self.share_driver().ask_for_group(led, id, requests),
        }
    }
}

impl GroupDriver<'_> {
    pub(crate) fn view(&self) -> ClusterView<'_> {
        self.quorum.view(self.env)
    }

    fn share_driver(&mut self) -> ShareDriver<'_> {
        let Self { shares, replicas, auto_create, quorum, env, .. } = self;
        ShareDriver { shares, replicas, auto_create, quorum, env }
    }

    /// Passes a request to its shard. The request concerns one group, or all groups of a partition.
    ///
    /// The response is passed to [`Self::group_replied`] with the same request and position.
    pub(crate) fn ask_group(
        &mut self,
        partition: PartitionId,
        request: GroupRequest,
        caller: Caller,
        to: (Token, usize),
    ) {
        let now = self.env.now;
        let Some((shard, token)) = self.groups.coordinators.accept(partition, to) else {
            let response = request.refuse(ErrorCode::NOT_COORDINATOR, caller.api_version);
            return self.group_replied(to.0, to.1, response);
        };
        shard.handle(request, caller, token, now);
        self.drain_shard(partition);
    }

    /// Starts a rebalance of one group, or of all groups of this broker. Returns the groups that exist, or `None` if
    /// this broker is not the active coordinator of the one group.
    pub(crate) fn force_rebalance(
        &mut self,
        only: Option<&str>,
        action: GroupAction,
    ) -> Option<Vec<ForcedRebalance>> {
        let now = self.env.now;
        let force = |driver: &mut Self, partition| {
            let mut forced = None;
            driver.change_shard(partition, |shard| forced = shard.force_rebalance(only, action, now));
            forced
        };
        match only.map(|group| self.view().offsets_partition(group)) {
            Some(partition) => force(self, partition),
            None => {
                let partitions = self.groups.coordinators.coordinated().into_iter();
                Some(partitions.filter_map(|partition| force(self, partition)).flatten().collect())
            }
        }
    }

    /// Passes the results of share coordinators to the shards that asked for them. Returns `true` if there were any.
    pub(crate) fn receive_share_states(&mut self) -> bool {
        let now = self.env.now;
        let mut has_received = false;
        while let Some((led, id, results)) = self.shares.next_group_results() {
            let code = |result: ShareStateResult| result.err().unwrap_or(ErrorCode::NONE);
            let results = results.into_iter().map(|(at, result)| (at, code(result))).collect_map();
            self.change_shard_of(led, |shard| shard.share_state_answered(id, results, now));
            has_received = true;
        }
        has_received
    }

    /// Reports to a shard that the marker of a transaction is replicated in its partition.
    pub(crate) fn group_transaction_ended(
        &mut self,
        key: PartitionKey,
        producer: ProducerId,
        committed: bool,
    ) {
        if let Some(shard) = self.groups.coordinators.shard_of(key) {
            shard.replay_end_transaction(producer, committed);
        }
    }

    /// Updates the group coordinators for committed metadata. They move with the leaders of their partitions, and
    /// offsets of deleted topics are removed.
    pub(crate) fn publish_to_groups(&mut self, delta: &Delta) {
        if ClusterMetadata::is_affected_by(delta) {
            self.share_image(delta);
        }
        self.move_coordinators(delta);
        self.retry_offset_deletions(delta);
        if delta.deleted.is_empty() {
            return;
        }
        let deleted: kr_coordinator::TopicPartitions = delta
            .deleted
            .iter()
            .map(|topic| (topic.name.to_string(), topic.partitions.keys().copied().collect()))
            .collect_map();
        let now = self.env.now;
        self.change_shards(|_: &GroupShard| true, |shard| shard.partitions_deleted(&deleted, now));
    }

    /// Passes the current metadata image to all shards.
    fn share_image(&mut self, delta: &Delta) {
        let coordinators = &mut self.groups.coordinators;
        let last_offset = self.quorum.applied().0 - 1;
        let cluster = Arc::new(coordinators.setup.cluster.updated(last_offset, self.quorum.image(), delta));
        coordinators.all_mut().for_each(|shard| shard.set_cluster_metadata(Arc::clone(&cluster)));
        coordinators.setup.cluster = cluster;
    }

    /// Deletes the offsets of deleted topics in the shards whose partitions have changed. An earlier attempt has failed
    /// if the ISR was too small.
    fn retry_offset_deletions(&mut self, delta: &Delta) {
        let image = self.quorum.image();
        let now = self.env.now;
        for change in delta.partitions.iter().filter(|change| &*change.topic == GroupShard::TOPIC) {
            self.change_shard(change.partition, |shard| {
                shard.forget_deleted_topics(|topic| image.topic(topic).is_none(), now);
            });
        }
    }
}
