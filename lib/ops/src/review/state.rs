//! The part of a cluster that changes touch: the facts of the diagnosis, and what only a review needs.
//!
//! `None` means that something could not be read. It is never taken for absent or healthy.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kr_client::admin::{Acl, Positions, TopicPartition};
use kr_client::options::Secret;
use kr_health::Facts;
use kr_health::nodes::Settings;
use kr_kafka::scram::ScramMechanism;
use kr_wire::ids::NodeId;

use crate::acl::right::Right;
use crate::identity::Identities;
use crate::partition::observe::Replicas;
use crate::reassign::disk_demand::Disks;
use crate::topic::deletion::Definitions;
use crate::topic::readers::Reader;

/// State of a cluster, as far as the changes need it.
#[derive(Clone, Debug)]
pub struct State {
    /// Time of the reading.
    pub now: Timestamp,
    /// Facts about the touched topics, which are ordered by name, and about the brokers that run.
    pub facts: Facts,
    /// Configs of one broker. They are read only for new topics.
    pub defaults: Settings,
    /// `min.insync.replicas`, if it is set for the whole cluster. It is read only for features.
    pub cluster_min_isr: Option<String>,
    /// Logs of the partitions without a leader.
    pub logs: Replicas,
    /// Cordoned brokers among the targets of moves.
    pub cordoned: BTreeSet<NodeId>,
    /// Disks of the targets of moves. They are read only if data is copied.
    pub disks: Option<Disks>,
    /// Reassignments that the changes start, each with true if it is known to end within moments.
    pub own_moves: BTreeMap<TopicPartition, bool>,
    /// Partitions whose preferred leaders the changes elect when their reassignments have ended.
    pub elections_after_moves: Vec<TopicPartition>,
    /// Upper bound of the records that a new `retention.ms` no longer keeps, by topic.
    pub expiring_records: BTreeMap<String, i64>,
    /// Topics that are known to have no records. They are read only if records would make a change harmful.
    pub empty_topics: BTreeSet<String>,
    /// Positions whose committed offsets are deleted, by group.
    pub deleted_positions: BTreeMap<String, Positions>,
    /// Groups that read the topics to trim or to grow.
    pub readers: Vec<Reader>,
    /// True if there may be further readers.
    pub hides_readers: bool,
    /// True if there may be topics that the user may not describe.
    pub hides_topics: bool,
    /// True if groups may have offsets that the user may not read.
    pub hides_offsets: bool,
    /// ACLs and identities.
    pub access: AccessState,
    /// Ids of the topics that the changes are meant for.
    pub identities: Identities,
    /// Data for the undo that the changes do not contain.
    pub old_topics: OldTopics,
}

/// Topics to create or delete, as they are before the changes.
#[derive(Clone, Debug, Default)]
pub struct OldTopics {
    /// Definitions of the topics to delete.
    pub definitions: Definitions,
    /// Names of the topics to create that are known to be free. An undo must never delete another one.
    pub free_names: BTreeSet<String>,
}

impl Default for State {
    fn default() -> Self {
        Self {
            now: Timestamp::default(),
            facts: Facts::unread(),
            defaults: Settings::new(),
            cluster_min_isr: None,
            logs: Replicas::default(),
            cordoned: BTreeSet::new(),
            disks: None,
            own_moves: BTreeMap::new(),
            elections_after_moves: Vec::new(),
            expiring_records: BTreeMap::new(),
            empty_topics: BTreeSet::new(),
            deleted_positions: BTreeMap::new(),
            readers: Vec::new(),
            hides_readers: false,
            hides_topics: false,
            hides_offsets: false,
            access: AccessState::default(),
            identities: Identities::default(),
            old_topics: OldTopics::default(),
        }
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

    /// Returns true if the cluster has super users whose names it hides, and has denied nothing to the caller.
    pub fn may_be_super_user(&self) -> bool {
        self.super_users.is_none() && self.caller.observed.iter().all(|(_, is_allowed)| *is_allowed)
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
