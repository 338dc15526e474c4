//! Partition changes after a broker starts, stops or loses a log directory.
//!
//! The rules for elections are in [`election`](super::election).

use kr_kafka::features::{MIN_METADATA_VERSION, gate};
use kr_wire::ids::{BrokerEpoch, DirectoryId, NodeId, PartitionId};
use kr_wire::metadata_records::{
    BrokerRegistrationChangeRecord, FenceBrokerRecord, FencedChange, MetadataRecord, PartitionChangeRecord,
    UnfenceBrokerRecord,
};

use super::Controller;
use super::election::{Election, Rules, Target};
use crate::configs::Scope;
use crate::image::{Broker, Partition, Topic};

/// Changes of brokers that affect partitions.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct BrokerEvent {
    /// Broker that leaves all ISRs. It may stay eligible as leader.
    pub removed: Option<NodeId>,
    /// Broker that leaves all ISRs and ELRs, because its log may lack acknowledged records.
    pub unclean: Option<NodeId>,
    /// Broker that may become leader from now on.
    pub added: Option<NodeId>,
}

impl Controller {
    /// Returns the configs as seen by this controller.
    pub(super) fn scope(&self) -> Scope<'_> {
        Scope {
            configs: self.image.configs(),
            node: self.config.node_id,
            static_config: &self.config.static_config,
        }
    }

    pub(super) fn metadata_version(&self) -> i16 {
        self.image.metadata_version().unwrap_or(MIN_METADATA_VERSION)
    }

    pub(super) fn is_active(&self, id: NodeId) -> bool {
        self.image.broker(id).is_some_and(Broker::is_active)
    }

    /// Returns true if the topic allows unclean leader elections.
    pub(super) fn unclean_election_enabled(&self, topic: &str) -> bool {
        self.scope().topic_bool(topic, "unclean.leader.election.enable")
    }

    /// Returns the log directory of a new replica.
    pub(super) fn default_directory(&self, id: NodeId) -> DirectoryId {
        self.image.broker(id).map_or(DirectoryId::MIGRATING, Broker::default_directory)
    }

    /// Returns the record that changes a partition to a target. `active` returns true for active brokers.
    pub(super) fn change(
        &self,
        topic: &Topic,
        index: PartitionId,
        target: Target<'_>,
        active: &dyn Fn(NodeId) -> bool,
    ) -> Option<PartitionChangeRecord> {
        let directories = target.directories.clone();
        let before = target.before();
        let online = |id: NodeId| {
            let directory = directories.get(&id).copied().or_else(|| before.directory(id));
            directory.is_none_or(|d| self.image.broker(id).is_some_and(|b| b.has_online_directory(d)))
        };
        let min_isr = self.scope().topic_i64(&topic.name, "min.insync.replicas");
        let rules = Rules {
            metadata_version: self.metadata_version(),
            elr: self.image.elr_enabled(),
            compares_logs: self.config.compares_logs,
            min_isr: usize::try_from(min_isr).unwrap_or(1).min(before.replicas.len()),
            acceptable: &|id| active(id) && online(id),
            default_directory: &|id| self.default_directory(id),
        };
        target.change(topic.id, index, &rules)
    }

    /// Like [`change`](Self::change), with the brokers that are active now.
    pub(super) fn change_now(
        &self,
        topic: &Topic,
        index: PartitionId,
        target: Target<'_>,
    ) -> Option<PartitionChangeRecord> {
        self.change(topic, index, target, &|id| self.is_active(id))
    }

    /// Returns the changes of the selected partitions after a change of brokers.
    pub(super) fn partitions_after(
        &self,
        event: BrokerEvent,
        select: impl Fn(&Partition) -> bool,
    ) -> Vec<MetadataRecord> {
        let gone = |id: NodeId| Some(id) == event.removed || Some(id) == event.unclean;
        let active = |id: NodeId| !gone(id) && (Some(id) == event.added || self.is_active(id));
        let mut records = Vec::new();
        for topic in self.image.topics() {
            let mut selected = topic.partitions.iter().filter(|(_, p)| select(p)).peekable();
            if selected.peek().is_none() {
                continue;
            }
            let unclean = self.unclean_election_enabled(&topic.name);
            for (index, partition) in selected {
                let mut target = Target::of(partition);
                target.isr.retain(|id| !gone(*id));
                target.unclean_shutdown = event.unclean;
                if unclean {
                    target.election = Election::Unclean;
                }
                records.extend(self.change(topic, *index, target, &active).map(MetadataRecord::from));
            }
        }
        records
    }

    /// Fences a broker. It leaves all ISRs, and other brokers take over its leaderships.
    pub(super) fn fence(&self, id: NodeId, epoch: BrokerEpoch) -> Vec<MetadataRecord> {
        let event = BrokerEvent { removed: Some(id), ..BrokerEvent::default() };
        let mut records = self.partitions_after(event, |p| p.isr.contains(&id));
        records.push(if self.metadata_version() >= gate::REGISTRATION_CHANGE {
            registration_change(id, epoch, FencedChange::Fence)
        } else {
            FenceBrokerRecord { id, epoch }.into()
        });
        records
    }

    /// Unfences a broker. It may become the leader of partitions that have none.
    pub(super) fn unfence(&self, id: NodeId, epoch: BrokerEpoch) -> Vec<MetadataRecord> {
        let mut records = vec![if self.metadata_version() >= gate::REGISTRATION_CHANGE {
            registration_change(id, epoch, FencedChange::Unfence)
        } else {
            UnfenceBrokerRecord { id, epoch }.into()
        }];
        let event = BrokerEvent { added: Some(id), ..BrokerEvent::default() };
        records.extend(self.partitions_after(event, |p| p.leader.is_none()));
        records
    }

    /// Starts the controlled shutdown of a broker. It loses its leaderships and leaves all ISRs.
    pub(super) fn start_controlled_shutdown(&self, id: NodeId, epoch: BrokerEpoch) -> Vec<MetadataRecord> {
        let mut records = vec![
            BrokerRegistrationChangeRecord {
                broker_id: id,
                broker_epoch: epoch,
                in_controlled_shutdown: true,
                ..BrokerRegistrationChangeRecord::default()
            }
            .into(),
        ];
        let event = BrokerEvent { removed: Some(id), ..BrokerEvent::default() };
        records.extend(self.partitions_after(event, |p| p.isr.contains(&id)));
        records
    }

    /// Handles the restart of a broker, which registered again.
    pub(super) fn broker_restarted(&self, id: NodeId, clean: bool) -> Vec<MetadataRecord> {
        if clean || !self.image.elr_enabled() {
            let event = BrokerEvent { removed: Some(id), ..BrokerEvent::default() };
            return self.partitions_after(event, |p| p.isr.contains(&id));
        }
        let event = BrokerEvent { unclean: Some(id), ..BrokerEvent::default() };
        self.partitions_after(event, |p| p.isr.contains(&id) || p.elr.contains(&id))
    }

    /// Handles failed log directories. The broker leaves the ISRs of the partitions in them.
    pub(super) fn directories_offline(
        &self,
        broker: &Broker,
        offline: &[DirectoryId],
    ) -> Vec<MetadataRecord> {
        let mut newly = offline.iter().filter(|d| broker.directories.contains(d)).peekable();
        if newly.peek().is_none() {
            return Vec::new();
        }
        let event = BrokerEvent { removed: Some(broker.id), ..BrokerEvent::default() };
        let mut records = self.partitions_after(event, |p| {
            p.isr.contains(&broker.id) && p.directory(broker.id).is_some_and(|d| offline.contains(&d))
        });
        let remaining = broker.directories.iter().copied().filter(|d| !offline.contains(d)).collect();
        records.push(
            BrokerRegistrationChangeRecord {
                broker_id: broker.id,
                broker_epoch: broker.epoch,
                log_dirs: remaining,
                ..BrokerRegistrationChangeRecord::default()
            }
            .into(),
        );
        records
    }
}

fn registration_change(id: NodeId, epoch: BrokerEpoch, fenced: FencedChange) -> MetadataRecord {
    BrokerRegistrationChangeRecord {
        broker_id: id,
        broker_epoch: epoch,
        fenced,
        ..BrokerRegistrationChangeRecord::default()
    }
    .into()
}
