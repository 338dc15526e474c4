//! Share coordinators of a broker: requests to them, and the outputs that only they have. The driver of all coordinators
//! is in `coordinators`.
//!
//! To send a request to the share coordinator of a share partition, wherever it is, use `state_calls`.

use std::collections::BTreeSet;

use kr_coordinator::{
    AppendId, Replayed, ShareStateConfig, ShareStateOutput, ShareStateRequest, ShareStateShard, partition_for,
};
use kr_kafka::topic_name;
use kr_metadata::Delta;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{Offset, PartitionId, TopicId};
use kr_wire::primitives::DecodeError;
use kr_wire::share_records::SharePartitionKey;
use kr_wire::time::Now;

use super::ShareDriver;
use super::state_parts::{ShareStateApi, ShareStateWait, join};
use crate::broker::coordinators::{CoordinatorDriver, Coordinators, Leadership, Shard, call_own_methods};
use crate::broker::replica::ReplicaDriver;
use crate::broker::replica::waits::CoordinatorKind;
use crate::partition_key::PartitionKey;
use crate::request::{Answer, Token};

impl Shard for ShareStateShard {
    const KIND: CoordinatorKind = CoordinatorKind::ShareStates;
    const TOPIC: &'static str = topic_name::SHARE_GROUP_STATE;
    type Setup = ShareStateConfig;
    type Output = ShareStateOutput;

    fn create(config: &mut ShareStateConfig) -> Self {
        Self::new(config.clone())
    }

    fn replay(&mut self, record: Replayed<'_>, at: Offset) -> Result<(), DecodeError> {
        ShareStateShard::replay(self, record, at)
    }

    call_own_methods!();

    fn appended(&mut self, id: AppendId, result: Result<Offset, ErrorCode>, now: Now) {
        ShareStateShard::appended(self, id, result, now);
    }
}

impl CoordinatorDriver for ShareDriver<'_> {
    type Shard = ShareStateShard;

    fn parts(&mut self) -> (&mut Coordinators<ShareStateShard>, ReplicaDriver<'_>) {
        let replicas = ReplicaDriver { replicas: self.replicas, quorum: self.quorum, env: self.env };
        (&mut self.shares.coordinators, replicas)
    }

    fn activate(&mut self, shard: &mut ShareStateShard) {
        shard.loaded(self.env.now);
        // Topics may have been deleted while their states had no coordinator.
        let image = self.quorum.image();
        let is_gone = |topic: &TopicId| image.topic(*topic).is_none();
        let gone: BTreeSet<TopicId> = shard.topics().into_iter().filter(is_gone).collect();
        shard.topics_deleted(&gone, self.env.now);
    }

    fn perform(&mut self, led: Leadership, output: ShareStateOutput) {
        match output {
            ShareStateOutput::Reply { token, result } => {
                let request = self.shares.coordinators.answered(token);
                if let Some((request, position)) = request {
                    self.share_state_replied(request, position, result);
                }
            }
            ShareStateOutput::Append { id, records } => self.append_of_shard(led, id, &records, None),
            ShareStateOutput::DeleteRecords { before } => self.delete_share_records(led.key, before),
        }
    }
}

impl ShareDriver<'_> {
    /// Passes the parts of a request to the shards of their share partitions, and answers it when all have responded.
    pub(crate) fn ask_share_states(
        &mut self,
        token: Token,
        api: ShareStateApi,
        requests: Vec<ShareStateRequest>,
    ) -> Answer {
        if requests.is_empty() {
            return Answer::now(join(api, Vec::new()));
        }
        let parts = requests.iter().map(|request| (request.key.clone(), None)).collect();
        self.shares.state_waits.insert(token, ShareStateWait { api, parts, missing: requests.len() });
        for (position, request) in requests.into_iter().enumerate() {
            self.ask_share_state(request, (token, position));
        }
        Answer::Later
    }

    /// Handles the response of one share coordinator.
    fn share_state_replied(
        &mut self,
        request: Token,
        position: usize,
        result: kr_coordinator::ShareStateResult,
    ) {
        let Some(wait) = self.shares.state_waits.get_mut(&request) else { return };
        wait.missing -= usize::from(wait.parts[position].1.replace(result).is_none());
        if wait.missing > 0 {
            return;
        }
        if let Some(ShareStateWait { api, parts, .. }) = self.shares.state_waits.remove(&request) {
            let parts = parts.into_iter().filter_map(|(key, result)| Some((key, result?))).collect();
            self.env.respond(request, join(api, parts));
        }
    }

    /// Returns the partition of `__share_group_state` for a share partition. If the topic does not exist yet, uses the
    /// configured partition count.
    pub(crate) fn share_state_partition(&self, key: &SharePartitionKey) -> PartitionId {
        let topic = self.quorum.image().topic_by_name(topic_name::SHARE_GROUP_STATE);
        let count = topic.and_then(|topic| i32::try_from(topic.partitions.len()).ok());
        partition_for(&key.to_string(), count.unwrap_or(self.env.settings.share_state_topic_partitions))
    }

    /// Passes a request to the shard of its share partition.
    ///
    /// The result is passed to [`Self::share_state_replied`] with the same request and position.
    fn ask_share_state(&mut self, request: ShareStateRequest, to: (Token, usize)) {
        let now = self.env.now;
        let partition = self.share_state_partition(&request.key);
        let topic = self.quorum.image().topic(request.key.topic_id);
        let partitions = topic.map_or(0, |topic| i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX));
        let Some((shard, token)) = self.shares.coordinators.accept(partition, to) else {
            return self.share_state_replied(to.0, to.1, Err(ErrorCode::NOT_COORDINATOR));
        };
        shard.handle(request, partitions, token, now);
        self.drain_shard(partition);
    }

    fn delete_share_records(&mut self, key: PartitionKey, before: Offset) {
        let partition = self.replicas.touch(key);
        let Some(partition) = partition.filter(|partition| partition.is_leader()) else { return };
        if let Err(error) = partition.log.advance_start(before) {
            let topic = topic_name::SHARE_GROUP_STATE;
            self.parts().1.storage_failed(&error, &format!("delete records of {topic}-{}", key.partition));
        }
    }

    /// Updates the share coordinators for committed metadata. They move with the leaders of their partitions, and states
    /// of deleted topics are removed.
    pub(crate) fn publish_to_share_states(&mut self, delta: &Delta) {
        self.move_coordinators(delta);
        if !delta.deleted.is_empty() {
            let deleted: BTreeSet<TopicId> = delta.deleted.iter().map(|topic| topic.id).collect();
            let now = self.env.now;
            self.change_shards(|_: &ShareStateShard| true, |shard| shard.topics_deleted(&deleted, now));
        }
    }
}
