//! Collects the objects of all files with their positions, and rejects those that are declared twice.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::acl::Acl;
use kr_kafka::quota::{QuotaEntity, QuotaValues};
use kr_kafka::topic_name::is_internal;
use kr_text::list::comma_separated;

use super::budget::{Budget, Limit};
use super::field::{Field, Parsed};
use super::variables::DefaultsByPath;
use crate::manifest::model::{DeclaredSchema, Manifest, Object, Section, Topic, User};
use crate::manifest::origin::{FileError, Origin};
use crate::manifest::scope::Scope;
use crate::topic::internal::application_of;
use crate::used_defaults::UsedDefaults;

/// Maximum number of duplicates that name the line of their first declaration, which takes a pass over its file.
const LOCATED_DUPLICATES_MAX: usize = 20;

/// Description of a local cluster.
#[derive(Clone, Debug)]
pub struct DevSection {
    /// Position of the section.
    pub origin: Origin,
    /// Keys with their values. The elements of a list are joined by commas.
    pub options: Vec<(&'static str, String)>,
    /// Broker properties with their values.
    pub settings: Vec<(String, String)>,
}

/// Content of files.
#[derive(Clone, Debug, Default)]
pub struct Loaded {
    /// Objects of all files.
    pub manifest: Manifest,
    /// Section `dev`, or its mistakes. They concern only the commands that use it.
    pub dev: Option<Result<DevSection, Vec<FileError>>>,
    /// Position of each object.
    pub origins: BTreeMap<Object, Origin>,
    /// Names of the topics in the order of the files.
    pub topic_order: Vec<String>,
    /// Position of each entry of [`Manifest::records`].
    pub record_origins: Vec<Origin>,
    /// Position of each entry of [`Manifest::offsets`].
    pub offset_origins: Vec<Origin>,
    /// Parts that were skipped and cannot lead to a deletion, with the reason.
    pub skipped: Vec<FileError>,
    /// Parts that are empty or were skipped, but may have been meant to declare objects. They forbid pruning.
    pub incomplete: Vec<FileError>,
    /// Exports that lack their end. They forbid pruning too.
    pub truncated: Vec<FileError>,
    /// Names of the Strimzi users with a certificate. Their principal is `User:CN=NAME`.
    pub certificate_users: BTreeSet<String>,
    /// Position of each key and value in the `configs` of `defaults`.
    pub(crate) default_configs: BTreeMap<(String, String), Origin>,
    /// Defaults of variables that apply.
    pub(crate) used_defaults: UsedDefaults,
    /// Values of the label `strimzi.io/cluster`, each with its first position.
    pub(super) strimzi_clusters: BTreeMap<String, Origin>,
}

impl Loaded {
    /// Returns an error if the Strimzi resources belong to more than one cluster.
    pub fn mixed_clusters(&self) -> Option<FileError> {
        let origin = self.strimzi_clusters.values().nth(1)?;
        let names = comma_separated(self.strimzi_clusters.keys());
        let error = origin.error(format!("the resources belong to different Strimzi clusters: {names}"));
        Some(error.hint(
            "pass the files of one cluster, or select them with `kubectl get -l strimzi.io/cluster=NAME`",
        ))
    }

    /// Skips the internal topics of Kafka, which dumps of Strimzi list. Resetting their configs would delete offsets.
    pub fn skip_internal_topics(&mut self) {
        let Some(topics) = &mut self.manifest.topics else { return };
        for name in self.topic_order.extract_if(.., |name| is_internal(name)) {
            topics.remove(&name);
            let message = format!("the brokers manage the internal topic \"{name}\"");
            self.skipped
                .extend(self.origins.remove(&Object::Topic(name)).map(|origin| origin.error(message)));
        }
    }
}

/// State while files are read.
#[derive(Default)]
pub(super) struct Collector {
    pub(super) loaded: Loaded,
    pub(super) errors: Vec<FileError>,
    /// Scope of the current document.
    pub(super) scope: Scope,
    /// Defaults of variables that apply in the current document.
    pub(super) used_defaults: DefaultsByPath,
    /// Sections whose key has no value.
    pub(super) blank_sections: Vec<(Section, Origin)>,
    pub(super) budget: Budget,
}

impl Collector {
    /// Keeps the mistake of an entry, and ends the reading after too many.
    pub(super) fn note_mistake(&mut self, result: Result<(), FileError>) {
        self.errors.extend(result.err());
        self.budget.is_exceeded |= self.errors.len() >= super::budget::MISTAKES_MAX;
    }

    /// Reads each element of a list. An error does not stop the others.
    pub(super) fn each(&mut self, list: &Field<'_>, read: impl Fn(&mut Self, &Field<'_>) -> Parsed<()>) {
        match list.list() {
            Ok(elements) => {
                for element in elements {
                    if self.budget.is_exceeded {
                        break;
                    }
                    let result = read(self, &element);
                    self.note_mistake(result);
                }
            }
            Err(error) => self.errors.push(error.hint("begin each entry with \"- \"")),
        }
    }

    /// Counts an amount towards a limit of all files.
    pub(super) fn spend(&mut self, limit: Limit, amount: usize, at: &Origin) -> Parsed<()> {
        let spent = self.budget.spend(limit, amount);
        spent.map_err(|message| {
            at.error(message).hint("check the entry, or apply the files with separate commands")
        })
    }

    pub(super) fn add_topic(&mut self, name: String, topic: Topic, at: &Field<'_>) -> Parsed<()> {
        self.spend(
            Limit::Partitions,
            topic.partitions.map_or(1, |count| count.unsigned_abs() as usize),
            &at.origin,
        )?;
        self.declare(Object::Topic(name.clone()), at)?;
        self.loaded.topic_order.push(name.clone());
        self.loaded.manifest.topics.get_or_insert_default().insert(name, topic);
        Ok(())
    }

    pub(super) fn add_acl(&mut self, acl: Acl, at: &Field<'_>) -> Parsed<()> {
        self.spend(Limit::Acls, 1, &at.origin)?;
        self.spend(
            Limit::AclBytes,
            acl.principal.len() + acl.resource_name.len() + acl.host.len(),
            &at.origin,
        )?;
        self.declare(Object::Acl(acl.clone()), at)?;
        self.loaded.manifest.acls.get_or_insert_default().insert(acl);
        Ok(())
    }

    pub(super) fn add_quota(
        &mut self,
        entity: QuotaEntity,
        values: QuotaValues,
        at: &Field<'_>,
    ) -> Parsed<()> {
        self.declare(Object::Quota(entity.clone()), at)?;
        self.loaded.manifest.quotas.get_or_insert_default().insert(entity, values);
        Ok(())
    }

    pub(super) fn add_user(&mut self, name: String, user: User, at: &Field<'_>) -> Parsed<()> {
        self.declare(Object::User(name.clone()), at)?;
        self.loaded.manifest.users.get_or_insert_default().insert(name, user);
        Ok(())
    }

    pub(super) fn add_schema(
        &mut self,
        subject: String,
        schema: DeclaredSchema,
        at: &Field<'_>,
    ) -> Parsed<()> {
        self.declare(Object::Subject(subject.clone()), at)?;
        self.loaded.manifest.schemas.get_or_insert_default().insert(subject, schema);
        Ok(())
    }

    fn declare(&mut self, object: Object, at: &Field<'_>) -> Parsed<()> {
        let section = object.section();
        // A file may manage single topics among those that `kr export` excepts.
        let is_inside = match &object {
            Object::Topic(name) if application_of(name).is_some() => self.scope.includes(&object),
            _ => self.scope.contains(&object),
        };
        if self.scope.included.contains_key(&section) && !is_inside {
            let error = at.error(format!("{object} is outside the scope of the file"));
            let remedy = if self.scope.includes(&object) { "narrow scope.except" } else { "extend scope" };
            return Err(error.hint(format!("{remedy}.{}, or remove the entry", section.name())));
        }
        match self.loaded.origins.entry(object) {
            Entry::Vacant(entry) => drop(entry.insert(at.origin.clone())),
            // Two entries for an ACL cannot contradict each other.
            Entry::Occupied(entry) if matches!(entry.key(), Object::Acl(_)) => {}
            Entry::Occupied(entry) if self.errors.len() < LOCATED_DUPLICATES_MAX => {
                return Err(at.error(format!("duplicate {}; the first is at {}", entry.key(), entry.get())));
            }
            Entry::Occupied(entry) => return Err(at.error(format!("duplicate {}", entry.key()))),
        }
        Ok(())
    }
}
