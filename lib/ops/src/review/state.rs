//! The part of a cluster that changes touch, and its development while replicas are copied. Pure.
//!
//! `None` means that something could not be read. It is never taken for absent or healthy.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{Acl, TopicPartition};
use kr_client::options::Secret;
use kr_health::MinIsr;
use kr_kafka::scram::ScramMechanism;
use kr_wire::ids::{NodeId, PartitionId};

use crate::acl::right::Right;
use crate::topic::readers::Reader;

/// Name of the config with the number of replicas that a write with `acks=all` needs.
pub const MIN_ISR: &str = "min.insync.replicas";

/// State of a cluster, as far as the changes need it.
#[derive(Clone, Debug, Default)]
pub struct State {
    /// Topics by name.
    pub topics: BTreeMap<String, TopicState>,
    /// Brokers that are running.
    pub live_brokers: BTreeSet<NodeId>,
    /// True if brokers never require more in-sync replicas than a partition has.
    pub caps_min_isr: bool,
    /// `min.insync.replicas` of topics that do not set it. It is read only for new topics.
    pub default_min_isr: Option<i32>,
    /// `default.replication.factor`. It is read only for new topics.
    pub default_replicas: Option<usize>,
    /// Upper bound of the records that a new `retention.ms` no longer keeps, by topic.
    pub expiring_records: BTreeMap<String, i64>,
    /// Groups that read the topics to trim.
    pub readers: Vec<Reader>,
    /// True if there may be further readers.
    pub hides_readers: bool,
    /// True if there may be topics that the user may not describe.
    pub hides_topics: bool,
    /// True if groups may have offsets that the user may not read.
    pub hides_offsets: bool,
    /// ACLs and identities.
    pub access: AccessState,
}

/// State of a topic.
#[derive(Clone, Debug, Default)]
pub struct TopicState {
    /// Partitions by index.
    pub partitions: BTreeMap<PartitionId, PartitionState>,
    /// Effective `min.insync.replicas`.
    pub min_isr: Option<i32>,
    /// True if the topic sets `min.insync.replicas` itself.
    pub has_own_min_isr: bool,
    /// True if `cleanup.policy` is known to include `compact`.
    pub is_compacted: bool,
    /// True for Kafka's own topics.
    pub is_internal: bool,
}

/// Replicas of a partition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PartitionState {
    /// All replicas. During a reassignment, these are the old and the new ones.
    pub replicas: Vec<NodeId>,
    /// In-sync replicas.
    pub isr: Vec<NodeId>,
    /// Reassignment in progress.
    pub moving: Option<Moving>,
}

/// Reassignment in progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Moving {
    /// Replicas before it.
    pub origin: Vec<NodeId>,
    /// Replicas after it.
    pub target: Vec<NodeId>,
    /// True if the reviewed changes start it.
    pub is_own: bool,
    /// True if it is known to end within moments.
    pub is_brief: bool,
}

impl PartitionState {
    /// Returns the replicas that the partition has once it no longer moves.
    pub fn target(&self) -> &[NodeId] {
        self.moving.as_ref().map_or(&self.replicas, |moving| &moving.target)
    }

    /// Returns true if a reassignment is in progress and can end, because all brokers that get a replica run.
    pub fn can_finish_move(&self, live_brokers: &BTreeSet<NodeId>) -> bool {
        self.moving.as_ref().is_some_and(|Moving { origin, target, .. }| {
            target.iter().all(|node| origin.contains(node) || live_brokers.contains(node))
        })
    }

    /// Completes the reassignment, if it can end.
    pub fn finish_move(&mut self, live_brokers: &BTreeSet<NodeId>) {
        let can_finish = self.can_finish_move(live_brokers);
        let Some(Moving { origin, target, .. }) = self.moving.take_if(|_| can_finish) else { return };
        let is_in_sync = |node: &NodeId| self.isr.contains(node) || !origin.contains(node);
        self.isr = target.iter().copied().filter(is_in_sync).collect();
        self.replicas = target;
    }

    /// Returns the number of in-sync replicas that writes with `acks=all` need, if the partition has fewer.
    pub fn lacks(&self, min_isr: MinIsr) -> Option<usize> {
        usize::try_from(min_isr.of(self.replicas.len())).ok().filter(|needed| self.isr.len() < *needed)
    }

    /// Returns true if the partition can satisfy this minimum only after its reassignment.
    pub fn needs_copy(&self, min_isr: MinIsr, live_brokers: &BTreeSet<NodeId>) -> bool {
        self.moving.is_some() && self.lacks(min_isr).is_some() && {
            let mut later = self.clone();
            later.finish_move(live_brokers);
            later.lacks(min_isr).is_none()
        }
    }
}

impl State {
    /// Returns a partition.
    pub fn partition(&self, name: &TopicPartition) -> Option<&PartitionState> {
        self.topics.get(&*name.topic)?.partitions.get(&name.partition)
    }

    /// Returns a partition to change it.
    pub fn partition_mut(&mut self, name: &TopicPartition) -> Option<&mut PartitionState> {
        self.topics.get_mut(&*name.topic)?.partitions.get_mut(&name.partition)
    }

    /// Returns how brokers apply a value of `min.insync.replicas`.
    pub fn min_isr(&self, configured: i32) -> MinIsr {
        MinIsr { configured, is_capped: self.caps_min_isr }
    }

    /// Completes all reassignments that can end.
    pub fn finish_moves(&mut self) {
        let partitions = self.topics.values_mut().flat_map(|topic| topic.partitions.values_mut());
        partitions.for_each(|partition| partition.finish_move(&self.live_brokers));
    }
}

/// ACLs of a cluster, and what is known about its users.
#[derive(Clone, Debug, Default)]
pub struct AccessState {
    /// All ACLs.
    pub acls: Option<BTreeSet<Acl>>,
    /// Reason why the cluster does not enforce its ACLs.
    pub not_enforced: Option<&'static str>,
    /// `allow.everyone.if.no.acl.found`.
    pub allow_everyone: Option<bool>,
    /// `super.users`. Apache Kafka reveals only whether it is empty.
    pub super_users: Option<Vec<String>>,
    /// True if the brokers match hosts as subnets.
    pub knows_subnets: bool,
    /// Host names of the brokers.
    pub broker_hosts: Vec<String>,
    /// User who makes the changes.
    pub caller: Caller,
}

impl AccessState {
    /// Returns true if a principal is known to be a super user.
    pub fn is_super_user(&self, principal: &str) -> bool {
        self.super_users.iter().flatten().any(|name| name == principal)
    }

    /// Returns true if resources without ACLs may be open to everyone.
    pub fn may_be_open(&self) -> bool {
        self.not_enforced.is_none() && self.allow_everyone != Some(false)
    }
}

/// Known facts about the user who makes the changes.
#[derive(Clone, Debug, Default)]
pub struct Caller {
    /// Principal, if the login determines it.
    pub principal: Option<String>,
    /// Principals that brokers usually derive from the certificate or token of this user.
    pub likely_principals: Vec<String>,
    /// Rights that the brokers were asked for, each with true if the caller has it.
    pub observed: Vec<(Right, bool)>,
    /// Credential of the connection, if it uses SCRAM.
    pub login: Option<ScramLogin>,
}

/// SCRAM credential of a connection.
#[derive(Clone, Debug)]
pub struct ScramLogin {
    /// Name of the user.
    pub user: String,
    /// Mechanism.
    pub mechanism: ScramMechanism,
    /// Password.
    pub password: Option<Secret>,
}
