//! Content of a cluster file. The same types describe what files declare and what a cluster has.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;

use kr_client::admin::ReplicationFactor;
use kr_kafka::acl::{Acl, ResourceType};
use kr_kafka::quota::{QuotaEntity, QuotaValues};
use kr_kafka::scram::ScramMechanism;
use kr_schema::{Format, Level};
use kr_text::named_enum;
use serde::{Deserialize, Serialize};

use crate::manifest::scope::Scope;

/// Name and version of the format.
pub const KIND: &str = "kr.cluster/v1";

/// Topics, ACLs, quotas, users and schemas. A section that is `None` is not managed by the files, or was not read from the cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Manifest {
    /// Objects that may be deleted if they are not declared.
    pub scope: Scope,
    /// Topics by name.
    pub topics: Option<BTreeMap<String, Topic>>,
    /// Topics whose configs all come from `defaults`, so that none is pruned.
    pub topics_with_only_defaults: BTreeSet<String>,
    /// ACLs.
    pub acls: Option<BTreeSet<Acl>>,
    /// Quotas by entity.
    pub quotas: Option<BTreeMap<QuotaEntity, QuotaValues>>,
    /// SCRAM users by name.
    pub users: Option<BTreeMap<String, User>>,
    /// Schemas by subject.
    pub schemas: Option<BTreeMap<String, DeclaredSchema>>,
    /// Records that `kr dev` loads.
    pub records: Vec<RecordFile>,
    /// Offsets that `kr dev` commits.
    pub offsets: Vec<GroupOffset>,
}

/// A topic. Absent values are not managed; a new topic gets the defaults of the cluster for them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Topic {
    /// Number of partitions.
    pub partitions: Option<i32>,
    /// Number of replicas of every partition.
    pub replication_factor: Option<i16>,
    /// Brokers of each partition, the preferred leader first; empty if they are left to the cluster.
    pub assignment: Vec<Vec<i32>>,
    /// Configs that are set on the topic itself.
    pub configs: Option<BTreeMap<String, String>>,
}

impl Topic {
    /// Returns true if this topic of a cluster has the wanted replicas, or if the cluster does not list them.
    pub(crate) fn has_replicas_of(&self, wanted: &Self) -> bool {
        if !wanted.assignment.is_empty() {
            return wanted.assignment.iter().zip(&self.assignment).all(|(wanted, own)| wanted == own);
        }
        let is_unlisted = self.replication_factor.is_none() && self.assignment.is_empty();
        is_unlisted || wanted.replication_factor.is_none_or(|factor| self.replication_factor == Some(factor))
    }

    /// Creates a topic with these replicas. It has no replication factor if its partitions differ in their number.
    pub fn assigned(assignment: Vec<Vec<i32>>) -> Self {
        let partitions = i32::try_from(assignment.len()).ok();
        // Some hosted services list no replicas.
        if assignment.iter().all(Vec::is_empty) {
            return Self { partitions, ..Self::default() };
        }

        let factor = ReplicationFactor::from_counts(assignment.iter().map(Vec::len));
        Self {
            partitions,
            replication_factor: if factor.is_mixed() { None } else { i16::try_from(factor.lowest).ok() },
            assignment,
            configs: None,
        }
    }
}

/// A user with SCRAM credentials.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct User {
    /// Mechanisms, each with its number of iterations if that is managed.
    pub credentials: BTreeMap<ScramMechanism, Option<i32>>,
    /// Reference to the password, such as `env:NAME`.
    pub password: Option<String>,
}

/// Returns the environment variable with the password of a user that has no reference: `KR_PASSWORD_BILLING_APP` for
/// `billing-app`.
pub fn password_variable(user: &str) -> String {
    let plain = |c: char| if c.is_ascii_alphanumeric() { c.to_ascii_uppercase() } else { '_' };
    format!("KR_PASSWORD_{}", user.chars().map(plain).collect::<String>())
}

/// Schema that a subject must have as one of its versions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeclaredSchema {
    /// Text, or the file with it.
    pub content: SchemaContent,
    /// Format, unless it follows from the content.
    pub format: Option<Format>,
    /// Imports that other subjects provide.
    pub references: Vec<SchemaReference>,
    /// Level of the subject, if that is managed.
    pub compatibility: Option<Level>,
}

/// Place of the text of a schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SchemaContent {
    /// A file, joined to the directory of the cluster file.
    File(PathBuf),
    /// The cluster file itself.
    Text(String),
}

/// Reference of a schema to another subject. Its serialized form is part of saved plans.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SchemaReference {
    /// Name under which the schema imports the other one.
    pub name: String,
    /// Subject of the other schema.
    pub subject: String,
    /// Version; `None` for the one that the files declare, or else the latest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<i32>,
}

/// File with records for a topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordFile {
    /// Name of the topic.
    pub topic: String,
    /// Path of the file, joined to the directory of the cluster file.
    pub path: PathBuf,
    /// True for the JSON lines of `kr consume -J`, false for one value per line.
    pub is_json: bool,
    /// Text between key and value in each line.
    pub key_delimiter: Option<String>,
    /// Path of the field in each JSON value that becomes the key.
    pub key_field: Option<String>,
}

/// Committed offset of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupOffset {
    /// Id of the group.
    pub group: String,
    /// Name of the topic.
    pub topic: String,
    /// Index of the partition; all partitions if absent.
    pub partition: Option<i32>,
    /// Offset to commit.
    pub position: OffsetPosition,
}

/// Offset in a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OffsetPosition {
    /// The log start offset.
    Earliest,
    /// The log end offset.
    Latest,
    /// This offset.
    At(i64),
}

named_enum! {
    /// Part of a file that is managed as a whole, or not at all.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum Section {
        /// Topics with their configs.
        Topics = "topics",
        /// ACLs.
        Acls = "acls",
        /// Quotas.
        Quotas = "quotas",
        /// SCRAM users.
        Users = "users",
        /// Subjects of the schema registry.
        Schemas = "schemas",
    }

    /// Returns the key in a file.
    pub fn name;
}

impl Section {
    /// Sections that the brokers store. Only these can have a scope.
    pub const OF_BROKERS: [Self; 4] = [Self::Topics, Self::Acls, Self::Quotas, Self::Users];
}

/// Identity of an entry of a section.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Object {
    /// A topic.
    Topic(String),
    /// An ACL.
    Acl(Acl),
    /// The quotas of an entity.
    Quota(QuotaEntity),
    /// A user.
    User(String),
    /// A subject of the schema registry.
    Subject(String),
}

impl Object {
    /// Returns the section that lists the object.
    pub fn section(&self) -> Section {
        match self {
            Self::Topic(_) => Section::Topics,
            Self::Acl(_) => Section::Acls,
            Self::Quota(_) => Section::Quotas,
            Self::User(_) => Section::Users,
            Self::Subject(_) => Section::Schemas,
        }
    }

    /// Returns the name within its section.
    pub fn name(&self) -> String {
        match self {
            Self::Topic(name) | Self::User(name) | Self::Subject(name) => name.clone(),
            Self::Acl(acl) => acl.to_string(),
            Self::Quota(entity) => entity.to_string(),
        }
    }
}

impl fmt::Display for Object {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Topic(name) => write!(f, "topic \"{name}\""),
            Self::Acl(acl) => write!(f, "ACL '{acl}'"),
            Self::Quota(entity) => write!(f, "quota of {entity}"),
            Self::User(name) => write!(f, "user \"{name}\""),
            Self::Subject(name) => write!(f, "subject \"{name}\""),
        }
    }
}

impl Manifest {
    /// Returns true if the section is present, even if it is empty.
    pub fn has(&self, section: Section) -> bool {
        match section {
            Section::Topics => self.topics.is_some(),
            Section::Acls => self.acls.is_some(),
            Section::Quotas => self.quotas.is_some(),
            Section::Users => self.users.is_some(),
            Section::Schemas => self.schemas.is_some(),
        }
    }

    /// Returns true if any schema is declared.
    pub fn has_schemas(&self) -> bool {
        self.schemas.as_ref().is_some_and(|schemas| !schemas.is_empty())
    }

    /// Returns the objects of a section.
    pub(crate) fn objects(&self, section: Section) -> Vec<Object> {
        match section {
            Section::Topics => {
                self.topics.iter().flatten().map(|(name, _)| Object::Topic(name.clone())).collect()
            }
            Section::Acls => self.acls.iter().flatten().cloned().map(Object::Acl).collect(),
            Section::Quotas => {
                self.quotas.iter().flatten().map(|(entity, _)| Object::Quota(entity.clone())).collect()
            }
            Section::Users => {
                self.users.iter().flatten().map(|(name, _)| Object::User(name.clone())).collect()
            }
            Section::Schemas => {
                self.schemas.iter().flatten().map(|(name, _)| Object::Subject(name.clone())).collect()
            }
        }
    }

    /// Removes a section with its scope.
    pub fn remove(&mut self, section: Section) {
        self.scope.included.remove(&section);
        self.scope.excepted.remove(&section);
        match section {
            Section::Topics => self.topics = None,
            Section::Acls => self.acls = None,
            Section::Quotas => self.quotas = None,
            Section::Users => self.users = None,
            Section::Schemas => self.schemas = None,
        }
    }

    /// Removes the objects for which `keeps` returns false.
    pub fn retain(&mut self, keeps: impl Fn(&Object) -> bool) {
        self.topics.iter_mut().for_each(|all| all.retain(|name, _| keeps(&Object::Topic(name.clone()))));
        self.acls.iter_mut().for_each(|all| all.retain(|acl| keeps(&Object::Acl(acl.clone()))));
        self.quotas.iter_mut().for_each(|all| all.retain(|entity, _| keeps(&Object::Quota(entity.clone()))));
        self.users.iter_mut().for_each(|all| all.retain(|name, _| keeps(&Object::User(name.clone()))));
        self.schemas.iter_mut().for_each(|all| all.retain(|name, _| keeps(&Object::Subject(name.clone()))));
    }
}

/// Key of a user's password. Its value has no variables.
pub(crate) const PASSWORD_KEY: &str = "password";

/// Keys of an ACL in a file that name a resource, with its type.
pub(crate) const RESOURCE_KEYS: [(&str, ResourceType); 6] = [
    ("topic", ResourceType::Topic),
    ("group", ResourceType::Group),
    ("cluster", ResourceType::Cluster),
    ("transactional_id", ResourceType::TransactionalId),
    ("delegation_token", ResourceType::DelegationToken),
    ("user", ResourceType::User),
];

/// Parts of a quota entity: the key for a name, the key for the default, and the type in Kafka.
pub(crate) const ENTITY_KEYS: [(&str, &str, &str); 3] = [
    ("user", "user_default", "user"),
    ("client_id", "client_default", "client-id"),
    ("ip", "ip_default", "ip"),
];
