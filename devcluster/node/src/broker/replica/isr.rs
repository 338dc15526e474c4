//! Requests to the controller to change ISRs (AlterPartition v2-3, KIP-497, KIP-841, KIP-903).
//!
//! Only one request is pending at a time. It contains all changes known when it is sent. The rules for ISRs are in
//! [`super::partition`].

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_metadata::image;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{BrokerEpoch, LeaderEpoch, NodeId, TopicId};
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::AlterPartitionRequest;
use kr_wire::messages::alter_partition_request::{BrokerState, PartitionData, TopicData};

use super::partition::Role;
use super::{ReplicaDriver, Replicas};
use crate::network::links::CallTag;
use crate::partition_key::PartitionKey;
use crate::view::ClusterView;

/// Delay before a failed request is sent again.
const RETRY: Duration = Duration::from_millis(20);

/// Maximum number of partitions per request, which keeps the response well below the maximum frame size.
const MAX_PARTITIONS: usize = 5_000;

impl Replicas {
    /// Advances the high watermark of a partition that this broker leads, if possible.
    pub(crate) fn advance_high_watermark(&mut self, view: &ClusterView<'_>, key: PartitionKey) {
        let Some(partition) = self.partitions.get_mut(&key) else { return };
        let is_eligible = |id, epoch| eligible(view.image, key, id, epoch);
        if partition.advance_high_watermark(view.settings.replica_lag_max, is_eligible, view.now) {
            self.touched.insert(key);
        }
    }

    /// Requests to add a follower to the ISR if it has caught up.
    pub(crate) fn try_expand_isr(&mut self, view: &ClusterView<'_>, key: PartitionKey, id: NodeId) {
        let Some(partition) = self.partitions.get_mut(&key) else { return };
        let is_eligible = |id, epoch| eligible(view.image, key, id, epoch);
        if partition.expand_isr(id, view.settings.replica_lag_max, is_eligible, view.now) {
            self.isr.dirty(key);
        }
    }
}

impl ReplicaDriver<'_> {
    /// Calls [`Replicas::advance_high_watermark`] with the current metadata.
    pub(crate) fn advance_high_watermark(&mut self, key: PartitionKey) {
        self.replicas.advance_high_watermark(&self.quorum.view(self.env), key);
    }

    /// Calls [`Replicas::try_expand_isr`] with the current metadata.
    pub(crate) fn try_expand_isr(&mut self, key: PartitionKey, id: NodeId) {
        self.replicas.try_expand_isr(&self.quorum.view(self.env), key, id);
    }

    pub(super) fn shrink_isrs(&mut self) {
        let now = self.env.now;
        let max_lag = self.env.settings.replica_lag_max;
        let patience = self.env.config.replica_patience();
        let lag = |id| max_lag + patience.get(&id).copied().unwrap_or_default();

        let Replicas { index, partitions, isr, .. } = self.replicas;
        index.lagging.retain(|key| {
            let Some(partition) = partitions.get_mut(key) else { return false };
            if partition.shrink_isr(lag, now) {
                isr.dirty(*key);
            }
            !partition.is_in_step()
        });
    }

    /// Sends the waiting changes, unless a request is pending. `epoch` is `None` while the broker is not registered.
    pub(crate) fn send_isr_changes(&mut self, epoch: Option<BrokerEpoch>) {
        let now = self.env.now.mono;
        let has_controller = self.quorum.leader().is_some();
        let sender = &self.replicas.isr;
        if sender.dirty.is_empty() || sender.in_flight.is_some() || sender.retry_at.is_some_and(|at| at > now)
        {
            return;
        }

        let epoch = if has_controller { epoch } else { None };
        let Some(epoch) = epoch else {
            // This is retried later. A request with thousands of partitions takes too long to be built in vain.
            self.replicas.isr.retry_at = Some(now + RETRY);
            return;
        };

        let keys: BTreeSet<PartitionKey> = sender.dirty.iter().copied().take(MAX_PARTITIONS).collect();
        let (request, sent) = self.alter_partition(epoch, &keys);
        let sender = &mut self.replicas.isr;
        for key in &keys {
            sender.dirty.remove(key);
        }
        if sent.is_empty() {
            return;
        }

        sender.retry_at = None;
        sender.in_flight = Some(sent);
        if !self.env.call_controller(
            self.quorum,
            CallTag::AlterPartition,
            RequestKind::AlterPartition(request),
        ) {
            self.isr_answered(None);
        }
    }

    /// Builds a request with the pending ISR changes of these partitions, and marks the changes as sent. Also returns the
    /// partitions in the request: those that this broker still leads and that still have a change.
    fn alter_partition(
        &mut self,
        epoch: BrokerEpoch,
        keys: &BTreeSet<PartitionKey>,
    ) -> (AlterPartitionRequest, BTreeSet<PartitionKey>) {
        let image = self.quorum.image();
        let mut topics: BTreeMap<TopicId, Vec<PartitionData>> = BTreeMap::new();
        let mut sent = BTreeSet::new();
        for key in keys {
            let Some(partition) = self.replicas.touch(*key) else { continue };
            let assignment = &partition.assignment;
            let Role::Leader(leader) = &mut partition.role else { continue };
            let Some(change) = &mut leader.change else { continue };
            change.sent = true;

            let mut data = PartitionData::default();
            data.partition_index = key.partition.0;
            data.leader_epoch = assignment.leader_epoch.0;
            data.partition_epoch = assignment.partition_epoch;
            data.leader_recovery_state = 0; // RECOVERED
            data.new_isr_with_epochs = change
                .isr
                .iter()
                .map(|id| {
                    let mut state = BrokerState::default();
                    state.broker_id = id.0.into();
                    state.broker_epoch = image.broker(*id).map_or(-1, |b| b.epoch.0);
                    state
                })
                .collect();
            topics.entry(key.topic).or_default().push(data);
            sent.insert(*key);
        }

        let mut request = AlterPartitionRequest::default();
        request.broker_id = self.env.config.node_id.0.into();
        request.broker_epoch = epoch.0;
        request.topics = topics
            .into_iter()
            .map(|(id, partitions)| {
                let mut topic = TopicData::default();
                topic.topic_id = id.0;
                topic.partitions = partitions;
                topic
            })
            .collect();
        (request, sent)
    }

    /// Handles the response of the controller, or `None` if there is none.
    pub(crate) fn isr_answered(&mut self, response: Option<ResponseKind>) {
        let retry_at = Some(self.env.now.mono + RETRY);
        let Some(mut sent) = self.replicas.isr.in_flight.take() else { return };
        if let Some(ResponseKind::AlterPartition(response)) = response
            && response.error_code == 0
        {
            for topic in &response.topics {
                for data in &topic.partitions {
                    let key = PartitionKey {
                        topic: TopicId(topic.topic_id),
                        partition: data.partition_index.into(),
                    };
                    let isr = data.isr.iter().map(|id| NodeId(id.0)).collect();
                    let epochs = (LeaderEpoch(data.leader_epoch), data.partition_epoch);
                    let retry = self.isr_answer(key, ErrorCode(data.error_code), isr, epochs);
                    if !retry {
                        sent.remove(&key);
                    }
                }
            }
        }
        for key in sent {
            if let Some(partition) = self.replicas.touch(key) {
                partition.isr_change_unsent();
                self.replicas.isr.dirty.insert(key);
                self.replicas.isr.retry_at = retry_at;
            }
        }
    }

    /// Handles the result for one partition. `isr` and `epochs` are the state that the controller has confirmed. Returns
    /// `true` if the change must be sent again.
    fn isr_answer(
        &mut self,
        key: PartitionKey,
        code: ErrorCode,
        isr: Vec<NodeId>,
        epochs: (LeaderEpoch, i32),
    ) -> bool {
        let Some(partition) = self.replicas.touch(key) else { return false };
        match code {
            ErrorCode::NONE => {
                let (leader_epoch, partition_epoch) = epochs;
                partition.isr_changed(isr, leader_epoch, partition_epoch);
                self.advance_high_watermark(key);

                // Another follower may have caught up while the request was pending.
                let followers: Vec<NodeId> = self
                    .replicas
                    .get(key)
                    .and_then(|p| p.leader())
                    .map(|l| l.followers.iter().map(|(id, _)| *id).collect())
                    .unwrap_or_default();
                for id in followers {
                    self.try_expand_isr(key, id);
                }
                false
            }
            ErrorCode::OPERATION_NOT_ATTEMPTED | ErrorCode::INELIGIBLE_REPLICA => {
                partition.isr_change_refused();
                self.advance_high_watermark(key);
                false
            }
            // The change stays pending until this broker has applied the newer metadata.
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION
            | ErrorCode::UNKNOWN_TOPIC_ID
            | ErrorCode::FENCED_LEADER_EPOCH
            | ErrorCode::INVALID_UPDATE_VERSION
            | ErrorCode::INVALID_REQUEST
            | ErrorCode::NEW_LEADER_ELECTED => false,
            _ => true,
        }
    }
}

/// Returns true if a replica may join an ISR: its broker is active, the replica fetched with the current broker epoch, and
/// its log directory works.
fn eligible(image: &image::Image, key: PartitionKey, id: NodeId, epoch: Option<BrokerEpoch>) -> bool {
    let is_active = |broker: &image::Broker| broker.is_active() && epoch.is_none_or(|e| e == broker.epoch);
    image.broker(id).is_some_and(is_active) && !has_lost_directory(image, key, id)
}

/// Returns true if the replica on a broker is in a failed log directory.
fn has_lost_directory(image: &image::Image, key: PartitionKey, id: NodeId) -> bool {
    let partition = image.topic(key.topic).and_then(|topic| topic.partitions.get(&key.partition));
    let directory = partition.and_then(|partition| partition.directory(id));
    let broker = image.broker(id);
    directory.zip(broker).is_some_and(|(directory, broker)| !broker.has_online_directory(directory))
}
