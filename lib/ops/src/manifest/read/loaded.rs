//! Collects the objects of all files with their positions, and rejects those that are declared twice.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use kr_kafka::acl::Acl;
use kr_kafka::quota::{QuotaEntity, QuotaValues};

use super::field::{Field, Parsed};
use crate::manifest::model::{Manifest, Object, Topic, User};
use crate::manifest::origin::{FileError, Origin};
use crate::manifest::scope::Scope;

/// Maximum number of duplicates that name the line of their first declaration, which takes a pass over its file.
const LOCATED_DUPLICATES_MAX: usize = 20;

/// Content of files.
#[derive(Debug, Default)]
pub struct Loaded {
    /// Objects of all files.
    pub manifest: Manifest,
    /// Position of each object.
    pub origins: BTreeMap<Object, Origin>,
    /// Names of the topics in the order of the files.
    pub topic_order: Vec<String>,
    /// Position of each entry of [`Manifest::records`].
    pub record_origins: Vec<Origin>,
    /// Position of each entry of [`Manifest::offsets`].
    pub offset_origins: Vec<Origin>,
    /// Parts that were skipped, with the reason.
    pub skipped: Vec<FileError>,
}

/// State while files are read.
#[derive(Default)]
pub(super) struct Collector {
    pub(super) loaded: Loaded,
    pub(super) errors: Vec<FileError>,
    /// Scope of the current document.
    pub(super) scope: Scope,
}

impl Collector {
    /// Reads each element of a list. An error does not stop the others.
    pub(super) fn each(&mut self, list: &Field<'_>, read: impl Fn(&mut Self, &Field<'_>) -> Parsed<()>) {
        match list.list() {
            Ok(elements) => {
                for element in &elements {
                    let result = read(self, element);
                    self.errors.extend(result.err());
                }
            }
            Err(error) => self.errors.push(error.hint("begin each entry with \"- \"")),
        }
    }

    pub(super) fn add_topic(&mut self, name: String, topic: Topic, at: &Field<'_>) -> Parsed<()> {
        self.declare(Object::Topic(name.clone()), at)?;
        self.loaded.topic_order.push(name.clone());
        self.loaded.manifest.topics.get_or_insert_default().insert(name, topic);
        Ok(())
    }

    pub(super) fn add_acl(&mut self, acl: Acl, at: &Field<'_>) -> Parsed<()> {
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

    fn declare(&mut self, object: Object, at: &Field<'_>) -> Parsed<()> {
        let section = object.section();
        if self.scope.included.contains_key(&section) && !self.scope.contains(&object) {
            let error = at.error(format!("{object} is outside the scope of the file"));
            return Err(error.hint(format!("extend scope.{}, or remove the entry", section.name())));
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
