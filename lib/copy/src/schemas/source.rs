//! Schemas of a source, from its registry or its archive.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_ops::error::OpsError;
use kr_records::schemas::RecordField;
use kr_registry::{Deleted, Registry, SchemaSource, Version};
use kr_schema::{ImportWalk, Reference, Schema, SchemaId};
use serde::{Deserialize, Serialize};

/// Maximum length of a chain of references.
const DEPTH_MAX: usize = 100;

/// Start of the subject of a schema whose versions were deleted.
const OWN_SUBJECT_PREFIX: &str = "kr-copy-";

/// Version of a subject. An archive stores it as JSON, so the names of the fields are part of its format.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct StoredSchema {
    pub subject: String,
    pub version: i32,
    pub id: Option<i32>,
    pub guid: Option<String>,
    /// Compatibility level of the subject.
    pub compatibility: Option<String>,
    pub schema: SchemaSource,
}

impl StoredSchema {
    /// Gives a schema whose versions were deleted a subject of its own, so that it does not become the latest version of
    /// another.
    pub fn without_subject(id: Option<i32>, guid: Option<String>, schema: SchemaSource) -> Self {
        let name = id.map(|id| id.to_string()).or_else(|| guid.clone()).unwrap_or_default();
        let subject = format!(
            "{OWN_SUBJECT_PREFIX}{name}-{:016x}",
            twox_hash::XxHash3_64::oneshot(schema.text.as_bytes())
        );
        Self { subject, version: 1, id, guid, compatibility: None, schema }
    }

    /// Returns true for a schema from [`StoredSchema::without_subject`].
    pub fn is_deleted(&self) -> bool {
        self.subject.starts_with(OWN_SUBJECT_PREFIX)
    }

    /// Returns true for the same version. A subject that was deleted permanently uses its numbers again.
    pub fn is_same(&self, other: &Self) -> bool {
        (&self.subject, self.version, self.id) == (&other.subject, other.version, other.id)
    }

    fn ids(&self) -> impl Iterator<Item = SchemaId> {
        let guid = self.guid.as_ref().and_then(|guid| guid.parse().ok()).map(SchemaId::Guid);
        self.id.map(SchemaId::Number).into_iter().chain(guid)
    }
}

/// Schemas that are known so far, and the registry that has more.
#[derive(Debug)]
pub(crate) struct SourceSchemas {
    pub registry: Option<Registry>,
    /// Schemas, each after those that it refers to and after the earlier versions of its subject.
    pub stored: Vec<StoredSchema>,
}

impl SourceSchemas {
    pub fn of_registry(registry: Registry) -> Self {
        Self { registry: Some(registry), stored: Vec::new() }
    }

    pub fn of_list(stored: Vec<StoredSchema>) -> Self {
        Self { registry: None, stored }
    }

    /// Loads all versions of the subjects of a topic.
    pub async fn load_topic(&mut self, topic: &str) -> Result<(), OpsError> {
        for field in RecordField::BOTH {
            self.load_subject(&field.subject(topic), i32::MAX, 0).await?;
        }
        Ok(())
    }

    async fn load_subject(&mut self, subject: &str, last_version: i32, depth: usize) -> Result<(), OpsError> {
        let Some(registry) = self.registry.clone() else { return Ok(()) };
        let mut versions = registry.versions(subject, Deleted::Hidden).await?;
        versions.retain(|version| *version <= last_version && self.index_of(subject, *version).is_none());
        if versions.is_empty() {
            return Ok(());
        }
        // Reading the level needs a right of its own, and the schemas can be copied without it.
        let compatibility = registry.level(subject).await.ok().map(|level| level.name().to_owned());
        for version in versions {
            let found = registry.version(subject, Version::Number(version)).await?;
            self.load_references(&found.source, depth).await?;
            self.stored.push(StoredSchema {
                subject: subject.to_owned(),
                version,
                id: Some(found.id),
                guid: found.guid,
                compatibility: compatibility.clone(),
                schema: found.source,
            });
        }
        Ok(())
    }

    async fn load_references(&mut self, schema: &SchemaSource, depth: usize) -> Result<(), OpsError> {
        for Reference { subject, version, .. } in &schema.references {
            if depth >= DEPTH_MAX {
                return Err(OpsError::failed(format!(
                    "the references of subject \"{subject}\" form a cycle"
                )));
            }
            if self.index_of(subject, *version).is_none() {
                Box::pin(self.load_subject(subject, *version, depth + 1)).await?;
            }
        }
        Ok(())
    }

    /// Returns the index of a version of a subject.
    pub fn index_of(&self, subject: &str, version: i32) -> Option<usize> {
        self.stored.iter().position(|stored| stored.subject == subject && stored.version == version)
    }

    /// Returns the index of the version of a subject that has this id.
    pub fn index_in(&self, subject: &str, id: SchemaId) -> Option<usize> {
        self.stored.iter().position(|stored| stored.subject == subject && stored.ids().any(|own| own == id))
    }

    fn index_of_id(&self, id: SchemaId) -> Option<usize> {
        self.stored.iter().position(|stored| stored.ids().any(|own| own == id))
    }

    /// Returns the index of the schema with an id, and loads its subject if needed.
    pub async fn find(&mut self, id: SchemaId) -> Result<Option<usize>, OpsError> {
        if let Some(index) = self.index_of_id(id) {
            return Ok(Some(index));
        }
        let Some(registry) = self.registry.clone() else { return Ok(None) };

        let schema = match registry.source(id).await {
            Err(error) if error.is_not_found() => return Ok(None),
            schema => schema?,
        };
        let (number, guid) = match id {
            SchemaId::Number(number) => (Some(number), None),
            SchemaId::Guid(guid) => (None, Some(guid.to_string())),
        };

        if let Some(number) = number
            && let Some(name) = registry.versions_of_id(number).await?.first()
        {
            self.load_subject(&name.subject, i32::MAX, 0).await?;
        }
        if self.index_of_id(id).is_none() {
            self.load_references(&schema, 0).await?;
            self.stored.push(StoredSchema::without_subject(number, guid, schema));
        }
        Ok(self.index_of_id(id))
    }

    /// Returns the index of the schema that a reference of the schema at `index` names.
    pub fn referenced(
        &self,
        index: usize,
        Reference { subject, version, .. }: &Reference,
    ) -> Result<usize, OpsError> {
        let missing =
            || OpsError::failed(format!("the source lacks the referenced schema {subject}@{version}"));
        self.stored[..index]
            .iter()
            .rposition(|stored| stored.subject == *subject && stored.version == *version)
            .ok_or_else(missing)
    }

    /// Parses the schema at an index.
    pub fn parse(&self, index: usize) -> Result<Arc<Schema>, OpsError> {
        let StoredSchema { subject, version, schema, .. } = &self.stored[index];
        let invalid =
            |error| OpsError::failed(format!("cannot use schema {subject}@{version}")).caused_by(error);
        let mut walk = ImportWalk::new(&schema.references);
        while let Some(reference) = walk.next_reference() {
            let import = &self.stored[self.referenced(index, &reference)?].schema;
            walk.add(reference.name, &import.text, &import.references).map_err(invalid)?;
        }
        Ok(Arc::new(Schema::parse(schema.format, &schema.text, &walk.into_imports()).map_err(invalid)?))
    }

    /// Returns all valid schemas by id.
    pub fn parse_all(&self) -> BTreeMap<SchemaId, Arc<Schema>> {
        let mut parsed = BTreeMap::new();
        for (index, stored) in self.stored.iter().enumerate() {
            let Ok(schema) = self.parse(index) else { continue };
            parsed.extend(stored.ids().map(|id| (id, Arc::clone(&schema))));
        }
        parsed
    }
}
