//! Data for undoing a change, stored in the journal: the state before and after it.
//!
//! A change can be undone only if the state is still the same as after the change. Otherwise, the undo would also
//! revert a later change of someone else.

use std::collections::BTreeMap;
use std::mem::take;

use serde::{Deserialize, Serialize};

/// Data for undoing a change.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum UndoData {
    /// Restore configs.
    Configs {
        /// Configs by resource.
        resources: Vec<ConfigsBefore>,
    },
    /// Delete topics that were created.
    DeleteTopics {
        /// Names of the topics, with their ids if known.
        topics: BTreeMap<String, Option<String>>,
        /// Number of records that the change itself has written to each topic.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        written: BTreeMap<String, i64>,
        /// Producers of the change, as long as `written` may miss some of their records.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        writers: Vec<WriterStart>,
        /// Requests for the topics whose creation got no answer, and which may therefore be someone else's.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        unconfirmed: BTreeMap<String, RequestedTopic>,
    },
    /// Create deleted topics again. Their records and committed offsets stay lost.
    CreateTopics {
        /// Definitions of the topics.
        topics: Vec<TopicBefore>,
    },
    /// Restore the committed offsets of a group.
    GroupOffsets {
        /// Id of the group.
        group: String,
        /// Committed offsets by partition.
        offsets: Vec<OffsetBefore>,
    },
    /// Restore the committed offsets of several groups.
    OffsetsOfGroups {
        /// Committed offsets by group and partition.
        groups: BTreeMap<String, Vec<OffsetBefore>>,
    },
    /// Restore the replicas of partitions.
    Assignment {
        /// Replicas by partition.
        partitions: Vec<ReplicasBefore>,
        /// Throttle of the moves in bytes per second, which the undo uses too.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        throttle: Option<u64>,
    },
    /// Remove ACLs that were added, and add those that were removed.
    Acls {
        /// ACLs that were added by the change.
        added: Vec<AclEntry>,
        /// ACLs that were removed by the change.
        removed: Vec<AclEntry>,
    },
    /// Restore quotas.
    Quotas {
        /// Quotas by entity and key.
        quotas: Vec<QuotaBefore>,
    },
    /// Delete SCRAM credentials that were created.
    DeleteCredentials {
        /// Users, each with the number of a `ScramMechanism`.
        credentials: Vec<(String, i8)>,
    },
    /// Restore subjects of a schema registry.
    Registry {
        /// URLs of the registry, without logins.
        urls: Vec<String>,
        /// Changes in the order in which they were made.
        changes: Vec<RegistryChange>,
    },
    /// Restore connectors of Kafka Connect.
    Connectors {
        /// URLs of the workers, without logins.
        urls: Vec<String>,
        /// Changes by the name of the connector.
        changes: BTreeMap<String, ConnectorChange>,
    },
    /// Part of a change that Kafka cannot revert. An undo reports it.
    Irreversible(Irreversible),
    /// Undo the parts of a change, from last to first. A part may not have been made.
    Parts {
        /// Parts in the order in which they were sent. They have no parts themselves.
        parts: Vec<UndoData>,
    },
}

/// Parts of a change that cannot be reverted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Irreversible {
    /// Topics that get more partitions, with their previous number.
    pub partitions: BTreeMap<String, usize>,
    /// Share groups that are changed or deleted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub share_groups: Vec<String>,
    /// Descriptions of the passwords and secret configs that are replaced or deleted.
    pub secrets: Vec<String>,
    /// Deleted topics whose configs could not be read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub topics: Vec<String>,
}

impl From<Irreversible> for UndoData {
    fn from(part: Irreversible) -> Self {
        Self::Irreversible(part)
    }
}

/// Change of a schema registry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "change", rename_all = "kebab-case")]
pub enum RegistryChange {
    /// A version was added.
    Registered {
        /// Name of the subject.
        subject: String,
        /// Number of the version.
        version: i32,
        /// Id of its schema.
        id: i32,
    },
    /// A schema was sent. The registry may have added a version, whose number is not known.
    Registering {
        /// Name of the subject.
        subject: String,
        /// Schema, as in the request.
        schema: serde_json::Value,
        /// True if the registry was asked to normalize it.
        normalize: bool,
    },
    /// A version was soft-deleted, so the registry still has its schema.
    Deleted {
        /// Name of the subject.
        subject: String,
        /// Number of the version.
        version: i32,
        /// Id of its schema.
        id: i32,
    },
    /// A compatibility level was set or removed.
    Level {
        /// Name of the subject; null for the default of the registry.
        subject: Option<String>,
        /// Level before the change; null if the subject had none of its own.
        before: Option<String>,
        /// Level after the change.
        after: Option<String>,
    },
}

/// Change of a connector. Its secrets are masked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "change", rename_all = "kebab-case")]
pub enum ConnectorChange {
    /// The connector was created.
    Created {
        /// Its config.
        config: BTreeMap<String, String>,
    },
    /// Its config was replaced.
    Configured {
        /// Config before the change.
        before: BTreeMap<String, String>,
        /// Config after the change.
        after: BTreeMap<String, String>,
        /// Keys whose secrets were changed or removed, which the masks do not show.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        lost_secrets: Vec<String>,
    },
    /// The connector was deleted.
    Deleted {
        /// Its config.
        config: BTreeMap<String, String>,
        /// State that it was meant to have.
        state: TargetState,
    },
    /// It was paused, resumed or stopped.
    State {
        /// State before the change.
        before: TargetState,
        /// State after the change.
        after: TargetState,
    },
    /// Its offsets were removed.
    OffsetsReset {
        /// Offsets as the worker has listed them.
        before: Vec<serde_json::Value>,
    },
}

kr_text::named_enum! {
    /// State that a connector is meant to have.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum TargetState {
        /// Its tasks work.
        Running = "running",
        /// Its tasks exist, but copy nothing.
        Paused = "paused",
        /// It has no tasks.
        Stopped = "stopped",
    }
    /// Returns the name in output.
    pub fn name;
}

impl TargetState {
    /// Returns the command that leads to the state, which is also the end of the path of its request.
    pub fn verb(self) -> &'static str {
        match self {
            Self::Running => "resume",
            Self::Paused => "pause",
            Self::Stopped => "stop",
        }
    }
}

/// Configs of one resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigsBefore {
    /// `ConfigResource.Type`: 2 topic, 4 broker, 8 broker logger, 16 client metrics, 32 group.
    pub resource_type: i8,
    /// Name of the resource; empty for the default of all brokers.
    pub name: String,
    /// Values set on this resource before the change, by config; null if there was none.
    pub before: BTreeMap<String, Option<String>>,
    /// Values set on this resource after the change.
    pub after: BTreeMap<String, Option<String>>,
}

/// First record of a producer in a partition. With its last sequence number, that gives the number of its records.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WriterStart {
    /// Name of the topic.
    pub topic: String,
    /// Index of the partition.
    pub partition: i32,
    /// Id of the producer.
    pub producer_id: i64,
    /// Sequence number of the record.
    pub sequence: i32,
}

/// Settings with which a topic was to be created.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestedTopic {
    /// Number of partitions; null for the default of the cluster.
    pub partitions: Option<usize>,
    /// Configs of the topic.
    pub configs: BTreeMap<String, String>,
}

/// Definition of a deleted topic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicBefore {
    /// Name of the topic.
    pub name: String,
    /// Replicas of each partition, the preferred leader first.
    pub replicas: Vec<Vec<i32>>,
    /// Configs set on the topic.
    pub configs: BTreeMap<String, String>,
}

/// Committed offset of a partition before and after the change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OffsetBefore {
    /// Name of the topic.
    pub topic: String,
    /// Index of the partition.
    pub partition: i32,
    /// Previous committed offset; null if there was none.
    pub before: Option<i64>,
    /// Leader epoch committed with the previous offset.
    pub leader_epoch: Option<i32>,
    /// Metadata committed with the previous offset.
    pub metadata: Option<String>,
    /// Committed offset after the change; null if there is none.
    pub after: Option<i64>,
}

/// Replicas of a partition before and after the change, with the preferred leader first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicasBefore {
    /// Name of the topic.
    pub topic: String,
    /// Index of the partition.
    pub partition: i32,
    /// Replicas before the change.
    pub before: Vec<i32>,
    /// Replicas after the change.
    pub after: Vec<i32>,
}

/// ACL with Kafka's numbers (`ResourceType`, `PatternType`, `AclOperation`, `AclPermissionType`).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AclEntry {
    /// `ResourceType`.
    pub resource_type: i8,
    /// Name or prefix of the resource; `*` for all.
    pub resource_name: String,
    /// `PatternType`: 3 literal, 4 prefixed.
    pub pattern_type: i8,
    /// `User:NAME`.
    pub principal: String,
    /// The host; `*` for all.
    pub host: String,
    /// `AclOperation`.
    pub operation: i8,
    /// `AclPermissionType`: 2 deny, 3 allow.
    pub permission_type: i8,
}

/// Quota before and after the change.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct QuotaBefore {
    /// Names by entity type (`user`, `client-id`, `ip`); null for the default.
    pub entity: BTreeMap<String, Option<String>>,
    /// Quota key, such as `producer_byte_rate`.
    pub key: String,
    /// Value before the change; null if it was not set.
    pub before: Option<f64>,
    /// Value after the change; null if it is not set.
    pub after: Option<f64>,
}

impl UndoData {
    /// Adds a later part of the same step, such as a wave of moves or another group. Returns a part that stands alone.
    pub fn absorb(&mut self, later: Self) -> Option<Self> {
        match (&mut *self, later) {
            (
                Self::Assignment { partitions, throttle },
                Self::Assignment { partitions: more, throttle: rate },
            ) if *throttle == rate => partitions.extend(more),
            (Self::Registry { changes, .. }, Self::Registry { changes: more, .. }) => changes.extend(more),
            (Self::Connectors { changes, .. }, Self::Connectors { changes: more, .. }) => {
                changes.extend(more)
            }
            (Self::OffsetsOfGroups { groups }, Self::GroupOffsets { group, offsets }) => {
                groups.entry(group).or_default().extend(offsets)
            }
            (Self::GroupOffsets { group, offsets }, later @ Self::GroupOffsets { .. }) => {
                *self = Self::OffsetsOfGroups { groups: [(take(group), take(offsets))].into() };
                return self.absorb(later);
            }
            (_, later) => return Some(later),
        }
        None
    }

    /// Returns the parts of a change. One without parts is its only part.
    pub fn parts(&self) -> &[Self] {
        if let Self::Parts { parts } = self { parts } else { std::slice::from_ref(self) }
    }

    /// Replaces the throttle of the moves. Returns false if the change has moved no replica.
    pub fn set_throttle(&mut self, rate: Option<u64>) -> bool {
        let parts = match self {
            Self::Parts { parts } => parts,
            only_part => std::slice::from_mut(only_part),
        };
        let mut has_moves = false;
        for part in parts {
            if let Self::Assignment { throttle, .. } = part {
                *throttle = rate;
                has_moves = true;
            }
        }
        has_moves
    }

    /// Describes the effect of an undo, as the start of a sentence.
    pub fn restores(&self) -> &'static str {
        match self {
            Self::Configs { .. } => "restore the configs",
            Self::DeleteTopics { .. } => "delete what was created",
            Self::CreateTopics { .. } => "create the topics again, without their records,",
            Self::GroupOffsets { .. } | Self::OffsetsOfGroups { .. } => "restore the committed offsets",
            Self::Assignment { .. } => "restore the previous replicas",
            Self::Acls { .. } => "restore the ACLs",
            Self::Quotas { .. } => "restore the quotas",
            Self::DeleteCredentials { .. } => "delete the credentials",
            Self::Registry { .. } => "revert this change of the schema registry",
            Self::Connectors { .. } => "revert this change of Kafka Connect",
            Self::Irreversible(_) | Self::Parts { .. } => "revert these changes",
        }
    }

    /// Returns true if the change deleted records that an undo does not restore.
    pub fn leaves_records_lost(&self) -> bool {
        self.parts().iter().any(|part| matches!(part, Self::CreateTopics { .. }))
    }

    /// Returns true if there is nothing to undo.
    pub fn is_empty(&self) -> bool {
        match self {
            Self::Configs { resources } => resources.is_empty(),
            Self::DeleteTopics { topics, .. } => topics.is_empty(),
            Self::CreateTopics { topics } => topics.is_empty(),
            Self::GroupOffsets { offsets, .. } => offsets.is_empty(),
            Self::OffsetsOfGroups { groups } => groups.values().all(Vec::is_empty),
            Self::Assignment { partitions, .. } => partitions.is_empty(),
            Self::Acls { added, removed } => added.is_empty() && removed.is_empty(),
            Self::Quotas { quotas } => quotas.is_empty(),
            Self::DeleteCredentials { credentials } => credentials.is_empty(),
            Self::Registry { changes, .. } => changes.is_empty(),
            Self::Connectors { changes, .. } => changes.is_empty(),
            Self::Irreversible(_) => true,
            Self::Parts { parts } => parts.iter().all(Self::is_empty),
        }
    }
}
