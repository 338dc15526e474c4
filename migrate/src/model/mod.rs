//! Typed model of a cluster's metadata in ZooKeeper, independent of the source.
//!
//! Each node is read as Kafka 3.9's migration reads it. A node that Kafka cannot parse is kept as a [`NodeProblem`], so
//! that a conversion stops where the driver stops and a check can show the evidence. Paths are those below the chroot.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::ids::NodeId;

use crate::tree::Tree;

mod acls;
mod cluster;
mod configs;
mod json;
mod read;
mod shapes;
mod startup;
mod tokens;
mod topics;

pub(crate) use acls::describe as describe_acl;
pub use acls::{AclBinding, AclEntries, AclNode, LostAcls};
pub(crate) use cluster::MIGRATION;
pub use cluster::{BrokerNode, Controller, MigrationNode, ProducerIdBlock, Registrations};
pub use configs::{Config, Configs, DEFAULT_ENTITY};
pub use read::{NodeProblem, Read};
pub use shapes::{Effect, UnknownNode};
pub use tokens::Token;
pub use topics::{Assignment, PartitionState, Topic};

/// All metadata of a cluster that a migration reads.
#[derive(Clone, Debug, Default)]
pub struct Model {
    /// `/cluster/id`; `None` when there is no such node.
    pub cluster_id: Option<Read<String>>,
    /// `/brokers/ids`.
    pub brokers: Registrations,
    /// Nodes in `/brokers/ids` that belong to no session: no broker runs there, and the nodes stay for ever.
    pub leftover_brokers: Registrations,
    /// `/controller`.
    pub controller: Option<Read<Controller>>,
    /// `/controller_epoch`.
    pub controller_epoch: Option<Read<i32>>,
    /// `/migration`.
    pub migration: Option<Read<MigrationNode>>,
    /// `/latest_producer_id_block`; `None` when there is no block yet.
    pub producer_ids: Option<Read<ProducerIdBlock>>,
    /// `/brokers/topics`.
    pub topics: BTreeMap<String, Read<Topic>>,
    /// Topics that cannot be read because of their `topic_id`.
    pub topics_with_invalid_id: BTreeSet<String>,
    /// `/admin/delete_topics`.
    pub deletions: BTreeSet<String>,
    /// `/admin/reassign_partitions`: whether there is a reassignment of the old kind.
    pub has_reassignment: bool,
    /// `/admin/preferred_replica_election`: whether there is an election of the old kind.
    pub has_preferred_election: bool,
    /// `/config`.
    pub configs: Configs,
    /// `/kafka-acl` and `/kafka-acl-extended`.
    pub acls: Vec<AclNode>,
    /// Nodes with ACLs that Kafka never reads.
    pub lost_acls: Vec<LostAcls>,
    /// `/delegation_token/tokens`, by the name of the node; `None` for nodes that are skipped.
    pub tokens: BTreeMap<String, Read<Option<Token>>>,
    /// Nodes that are not part of Kafka's layout.
    pub unknown_nodes: Vec<UnknownNode>,
    /// Problems of `/feature` and of requests in `/admin`, which only brokers in ZooKeeper mode read.
    pub startup_problems: Vec<NodeProblem>,
}

impl Model {
    /// Reads a tree whose root is the cluster's chroot.
    pub fn read(tree: &Tree) -> Self {
        let topics = topics::read(tree);
        let (acls, lost_acls) = acls::read(tree);
        let (brokers, leftover_brokers) = cluster::brokers(tree);
        Self {
            cluster_id: cluster::id(tree),
            brokers,
            leftover_brokers,
            controller: cluster::controller(tree),
            controller_epoch: cluster::controller_epoch(tree),
            migration: cluster::migration(tree),
            producer_ids: cluster::producer_ids(tree),
            topics_with_invalid_id: topics::with_invalid_id(tree, &topics),
            topics,
            deletions: tree.children("/admin/delete_topics").map(str::to_owned).collect(),
            has_reassignment: tree.get("/admin/reassign_partitions").is_some(),
            has_preferred_election: tree.get("/admin/preferred_replica_election").is_some(),
            configs: Configs::read(tree),
            acls,
            lost_acls,
            tokens: tokens::read(tree),
            unknown_nodes: shapes::unknown_nodes(tree),
            startup_problems: startup::problems(tree),
        }
    }

    /// Returns true if a KRaft controller has taken over.
    pub fn is_led_by_kraft(&self) -> bool {
        matches!(&self.controller, Some(Ok(controller)) if controller.is_kraft())
    }

    /// Topics that the migration copies: all but those marked for deletion.
    pub(crate) fn copied_topics(&self) -> impl Iterator<Item = (&String, &Read<Topic>)> {
        self.topics.iter().filter(|(name, _)| !self.deletions.contains(*name))
    }

    /// Assignments of the partitions of all readable topics.
    pub fn assignments(&self) -> impl Iterator<Item = &Assignment> {
        self.topics.values().flatten().flat_map(|topic| topic.partitions.values())
    }

    /// Returns the brokers with replicas of copied topics. The copy waits for each of them.
    pub fn brokers_with_replicas(&self) -> BTreeSet<i32> {
        let topics = self.copied_topics().flat_map(|(_, topic)| topic);
        let assignments = topics.flat_map(|topic| topic.partitions.values());
        // Collecting would sort all replicas first.
        let mut brokers = BTreeSet::new();
        brokers.extend(assignments.flat_map(|assignment| &assignment.replicas).map(|id| id.0));
        brokers
    }

    /// Broker of each assigned replica.
    pub fn replicas(&self) -> impl Iterator<Item = NodeId> {
        self.assignments().flat_map(|assignment| assignment.replicas.iter().copied())
    }
}
