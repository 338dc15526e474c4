//! A single change of a cluster, its place in the order of changes, and its description.

use std::fmt;

use kr_kafka::acl::{Acl, Permission};
use kr_kafka::quota::QuotaEntity;
use kr_kafka::scram::ScramMechanism;
use kr_registry::SchemaSource;
use kr_schema::{Format, Reference};
use kr_text::named_enum;
use serde::{Deserialize, Serialize};

use super::saved_form;
use crate::manifest::model::{Object, SchemaReference, Topic};

/// Change of one value or object. Its serialized form is part of saved plans.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Change {
    /// Adds a version to a subject.
    RegisterSchema(NewVersion),
    /// Sets the compatibility level of a subject.
    SetCompatibility { subject: String, before: Option<String>, after: String, is_new_subject: bool },
    /// Creates a credential, or replaces one that has `before` iterations.
    SetCredential {
        user: String,
        #[serde(with = "saved_form::mechanism")]
        mechanism: ScramMechanism,
        before: Option<i32>,
        iterations: i32,
    },
    /// Adds an ACL.
    AddAcl(#[serde(with = "saved_form::acl")] Acl),
    /// Creates a topic with its configs.
    CreateTopic { name: String, topic: Topic },
    /// Sets a config of a topic, or resets it to its default.
    SetConfig { topic: String, key: String, before: Option<String>, after: Option<String> },
    /// Sets or removes a quota.
    SetQuota {
        #[serde(with = "saved_form::entity")]
        entity: QuotaEntity,
        key: String,
        before: Option<f64>,
        after: Option<f64>,
    },
    /// Changes the number of partitions. `assignment` has the brokers of the new ones, or is empty.
    SetPartitions { topic: String, before: i32, after: i32, assignment: Vec<Vec<i32>> },
    /// Moves replicas until they have the assignment of `after`, or else its replication factor.
    SetReplicas { topic: String, before: Topic, after: Topic },
    /// Deletes a topic with its records.
    DeleteTopic { name: String, topic: Topic },
    /// Removes an ACL.
    RemoveAcl(#[serde(with = "saved_form::acl")] Acl),
    /// Deletes a credential.
    DeleteCredential {
        user: String,
        #[serde(with = "saved_form::mechanism")]
        mechanism: ScramMechanism,
        iterations: i32,
    },
}

/// Schema that becomes the next version of a subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewVersion {
    /// Name of the subject.
    pub subject: String,
    /// Latest version before the change; `None` for a new subject.
    pub latest: Option<i32>,
    /// Format.
    #[serde(with = "saved_form::format")]
    pub format: Format,
    /// References. One without a version means the schema that an earlier change gives to its subject.
    pub references: Vec<SchemaReference>,
    /// Text.
    pub text: String,
}

impl NewVersion {
    /// Gives the references that lack a version the one that `version_of` has for their subject.
    pub(crate) fn complete_references(&mut self, version_of: impl Fn(&str) -> Option<i32>) {
        for reference in &mut self.references {
            reference.version = reference.version.or_else(|| version_of(&reference.subject));
        }
    }

    /// Returns the schema as the registry gets it, or `None` while a reference has no version.
    pub(crate) fn source(&self) -> Option<SchemaSource> {
        let reference =
            |SchemaReference { name, subject, version }| Some(Reference { name, subject, version: version? });
        let references = self.references.iter().cloned().map(reference).collect::<Option<_>>()?;
        Some(SchemaSource::new(self.format, references, self.text.clone()))
    }
}

/// Changes that are sent together, in the order in which they are sent: first what adds access, last what removes it.
/// Changes that cannot be undone come as late as possible.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// Levels of existing subjects, which decide about their new versions.
    Compatibility,
    /// Schemas. Only the request itself shows if the user may register them, so they precede all changes of the brokers.
    Schemas,
    /// Levels of new subjects. Apicurio stores none before the first version.
    FirstCompatibility,
    /// New credentials.
    CreateCredentials,
    /// New ACLs.
    AddAcls,
    /// New topics.
    CreateTopics,
    /// Configs of existing topics.
    Configs,
    /// Quotas.
    Quotas,
    /// More partitions.
    Partitions,
    /// Reassignments.
    Replicas,
    /// Deleted topics. They precede the ACLs, which may contain the right to delete them.
    DeleteTopics,
    /// Removed ACLs.
    RemoveAcls,
    /// New passwords for existing credentials.
    ReplaceCredentials,
    /// Deleted credentials.
    DeleteCredentials,
}

named_enum! {
    /// Effect of a change on its object.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Action {
        /// The object is new.
        Create = "create",
        /// A value of the object changes.
        Update = "update",
        /// The object is deleted.
        Delete = "delete",
    }

    /// Returns the verb.
    pub fn name;
}

/// Description of a change for tables and documents.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// Effect on the object.
    pub action: Action,
    /// Name of the value that changes; `None` for a whole topic or an ACL.
    pub key: Option<String>,
    /// Value in the cluster; `None` if it has none.
    pub before: Option<String>,
    /// Value in the file; `None` if it has none.
    pub after: Option<String>,
}

impl Change {
    /// Returns the object that changes.
    pub fn object(&self) -> Object {
        match self {
            Self::RegisterSchema(NewVersion { subject, .. }) | Self::SetCompatibility { subject, .. } => {
                Object::Subject(subject.clone())
            }
            Self::SetCredential { user, .. } | Self::DeleteCredential { user, .. } => {
                Object::User(user.clone())
            }
            Self::AddAcl(acl) | Self::RemoveAcl(acl) => Object::Acl(acl.clone()),
            Self::SetQuota { entity, .. } => Object::Quota(entity.clone()),
            Self::CreateTopic { name: topic, .. }
            | Self::DeleteTopic { name: topic, .. }
            | Self::SetConfig { topic, .. }
            | Self::SetPartitions { topic, .. }
            | Self::SetReplicas { topic, .. } => Object::Topic(topic.clone()),
        }
    }

    /// Returns true if the change only sets a password that the credential may have already.
    pub fn may_change_nothing(&self) -> bool {
        matches!(self, Self::SetCredential { before, iterations, .. } if *before == Some(*iterations))
    }

    /// Returns the stage in which the change is sent.
    pub fn stage(&self) -> Stage {
        match self {
            Self::SetCompatibility { is_new_subject: false, .. } => Stage::Compatibility,
            Self::RegisterSchema(_) => Stage::Schemas,
            Self::SetCompatibility { .. } => Stage::FirstCompatibility,
            Self::SetCredential { before: None, .. } => Stage::CreateCredentials,
            Self::AddAcl(_) => Stage::AddAcls,
            Self::CreateTopic { .. } => Stage::CreateTopics,
            Self::SetConfig { .. } => Stage::Configs,
            Self::SetQuota { .. } => Stage::Quotas,
            Self::SetPartitions { .. } => Stage::Partitions,
            Self::SetReplicas { .. } => Stage::Replicas,
            Self::DeleteTopic { .. } => Stage::DeleteTopics,
            Self::RemoveAcl(_) => Stage::RemoveAcls,
            Self::SetCredential { .. } => Stage::ReplaceCredentials,
            Self::DeleteCredential { .. } => Stage::DeleteCredentials,
        }
    }

    /// Returns the position in the order of changes. An ACL that denies is added before those that allow, and removed
    /// after them. So no step permits an access that both the old and the new ACLs deny.
    pub(super) fn rank(&self) -> (Stage, bool) {
        let is_late = match self {
            Self::AddAcl(acl) => acl.permission == Permission::Allow,
            Self::RemoveAcl(acl) => acl.permission == Permission::Deny,
            _ => false,
        };
        (self.stage(), is_late)
    }

    /// Names the object that changes, or its value.
    pub fn label(&self) -> String {
        self.difference().key.map_or(self.object().to_string(), |key| format!("{key} of {}", self.object()))
    }

    /// Describes the change.
    pub fn difference(&self) -> Difference {
        let iterations = |count: &i32| format!("{count} iterations");
        let number = |value: &Option<f64>| value.map(|value| value.to_string());
        let (key, before, after) = match self {
            Self::RegisterSchema(NewVersion { latest, format, .. }) => (
                Some("schema"),
                latest.map(|latest| format!("version {latest}")),
                Some(format!("new version, {format}")),
            ),
            Self::SetCompatibility { before, after, .. } => {
                (Some("compatibility"), before.clone(), Some(after.clone()))
            }
            Self::SetCredential { mechanism, before, iterations: after, .. } => {
                let note = if before.is_some() { ", password of the file" } else { "" };
                (Some(mechanism.name()), before.as_ref().map(iterations), Some(iterations(after) + note))
            }
            Self::DeleteCredential { mechanism, iterations: before, .. } => {
                (Some(mechanism.name()), Some(iterations(before)), None)
            }
            Self::AddAcl(_) => (None, None, Some("yes".to_owned())),
            Self::RemoveAcl(_) => (None, Some("yes".to_owned()), None),
            Self::CreateTopic { topic, .. } => (None, None, Some(summary(topic))),
            Self::DeleteTopic { topic, .. } => (None, Some(summary(topic)), None),
            Self::SetConfig { key, before, after, .. } => (Some(key.as_str()), before.clone(), after.clone()),
            Self::SetQuota { key, before, after, .. } => (Some(key.as_str()), number(before), number(after)),
            Self::SetPartitions { before, after, .. } => {
                (Some("partitions"), Some(before.to_string()), Some(after.to_string()))
            }
            Self::SetReplicas { before, after, .. } if after.assignment.is_empty() => {
                let count =
                    |topic: &Topic| topic.replication_factor.map_or("mixed".to_owned(), |n| n.to_string());
                (Some("replication-factor"), Some(count(before)), Some(count(after)))
            }
            Self::SetReplicas { before, after, .. } => {
                (Some("assign"), Some(brokers(before)), Some(brokers(after)))
            }
        };

        let action = match (&before, &after) {
            // Setting or removing a config only updates its topic or subject.
            _ if matches!(self, Self::SetConfig { .. } | Self::SetCompatibility { .. }) => Action::Update,
            (None, _) => Action::Create,
            (_, None) => Action::Delete,
            _ => Action::Update,
        };
        Difference { action, key: key.map(str::to_owned), before, after }
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Difference { action, key, before, after } = self.difference();
        write!(f, "{} {}", action.name(), self.object())?;
        match (key, self) {
            (Some(key), _) => {
                let before = before.as_deref().unwrap_or("not set");
                let after = after.as_deref().unwrap_or("not set");
                write!(f, ": {key}: {before} -> {after}")
            }
            (None, Self::CreateTopic { topic, .. }) => write!(f, ": {}", summary(topic)),
            (None, _) => Ok(()),
        }
    }
}

fn summary(topic: &Topic) -> String {
    let partitions = topic.partitions.map(|count| format!("partitions={count}"));
    let replicas = topic.replication_factor.map(|count| format!("replication-factor={count}"));
    let configs = topic.configs.iter().flatten().map(|(key, value)| format!("{key}={value}"));
    let facts: Vec<String> = partitions.into_iter().chain(replicas).chain(configs).collect();
    if facts.is_empty() { "defaults".to_owned() } else { facts.join(" ") }
}

/// Formats an assignment as `1:2,2:3`.
fn brokers(topic: &Topic) -> String {
    let partition = |brokers: &Vec<i32>| brokers.iter().map(i32::to_string).collect::<Vec<_>>().join(":");
    topic.assignment.iter().map(partition).collect::<Vec<_>>().join(",")
}
