//! Registers the schemas of a source in the registry of a target. A subject gets its versions in their order.

use std::collections::{BTreeMap, BTreeSet};

use kr_ops::change::{Change, CompatibilityLevel};
use kr_ops::error::OpsError;
use kr_ops::observer::Observer;
use kr_records::schemas::RecordField;
use kr_registry::{Deleted, Registry, SchemaSource, SubjectVersion};
use kr_schema::{Level, Reference, SchemaId};

use super::SourceSchemas;

/// Registry of a target, with the versions that the schemas of the source have there.
#[derive(Debug)]
pub(crate) struct TargetSchemas {
    registry: Registry,
    /// New names of the subjects of the copied topics.
    subjects: BTreeMap<String, String>,
    /// Versions by the index of the schema in the source.
    versions: BTreeMap<usize, SubjectVersion>,
    /// Compatibility levels for the subjects that are new.
    levels: BTreeMap<String, Level>,
    /// Descriptions of the new versions that have not been reported.
    registered: Vec<String>,
}

impl TargetSchemas {
    /// Creates the target for topics, each given by its name in the source and in the target.
    pub fn new<'a>(registry: Registry, topics: impl Iterator<Item = (&'a str, &'a str)>) -> Self {
        let subjects = topics
            .flat_map(|(from, to)| RecordField::BOTH.map(|field| (field.subject(from), field.subject(to))))
            .collect();
        Self {
            registry,
            subjects,
            versions: BTreeMap::new(),
            levels: BTreeMap::new(),
            registered: Vec::new(),
        }
    }

    fn subject<'a>(&'a self, source: &'a SourceSchemas, index: usize) -> &'a str {
        let own = &source.stored[index].subject;
        self.subjects.get(own).unwrap_or(own)
    }

    /// Returns the indexes of the versions of subjects and of all schemas that must be registered before them.
    fn needed(
        source: &SourceSchemas,
        is_wanted: &dyn Fn(&String) -> bool,
    ) -> Result<BTreeSet<usize>, OpsError> {
        let (mut needed, mut subjects) = (BTreeSet::new(), BTreeSet::new());
        for (index, stored) in source.stored.iter().enumerate().rev() {
            if is_wanted(&stored.subject) || needed.contains(&index) || subjects.contains(&stored.subject) {
                needed.insert(index);
                subjects.insert(&stored.subject);
                for reference in &stored.schema.references {
                    needed.insert(source.referenced(reference)?);
                }
            }
        }
        Ok(needed)
    }

    /// Returns a schema with the references that it has in the target, or `None` while one of them is missing there.
    fn translated(&self, source: &SourceSchemas, index: usize) -> Option<SchemaSource> {
        let schema = &source.stored[index].schema;
        let reference = |reference: &Reference| {
            let found = self.versions.get(&source.referenced(reference).ok()?)?;
            Some(Reference {
                name: reference.name.clone(),
                subject: found.subject.clone(),
                version: found.version,
            })
        };
        let references = schema.references.iter().map(reference).collect::<Option<_>>()?;
        Some(SchemaSource::new(schema.format, references, schema.text.clone()))
    }

    async fn look_up(&mut self, source: &SourceSchemas, index: usize) -> Result<bool, OpsError> {
        if let Some(schema) = self.translated(source, index).filter(|_| !self.versions.contains_key(&index)) {
            let found = self.registry.lookup(self.subject(source, index), &schema, false).await?;
            self.versions.extend(found.map(|found| (index, found)));
        }
        Ok(self.versions.contains_key(&index))
    }

    /// Looks up the subjects of the topics, and returns the changes that the registry needs.
    pub async fn plan(&mut self, source: &SourceSchemas) -> Result<Vec<Change>, OpsError> {
        let mut subjects: Vec<String> = Vec::new();
        let mut levels = Vec::new();
        for index in Self::needed(source, &|subject| self.subjects.contains_key(subject))? {
            let subject = self.subject(source, index).to_owned();
            if self.look_up(source, index).await? || subjects.contains(&subject) {
                continue;
            }
            if let Some(level) = source.stored[index].compatibility.as_deref().and_then(Level::from_name)
                && self.registry.versions(&subject, Deleted::Hidden).await?.is_empty()
                && self.registry.own_level(Some(&subject)).await.is_ok_and(|own| own.is_none())
                && self.registry.inherited_level(Some(&subject)).await.is_ok_and(|default| default != level)
            {
                let after = Some(level.name().to_owned());
                levels.push(CompatibilityLevel { target: subject.clone(), before: None, after });
                self.levels.insert(subject.clone(), level);
            }
            subjects.push(subject);
        }
        let levels = (!levels.is_empty()).then_some(Change::SetCompatibility(levels));
        Ok(levels.into_iter().chain([Change::RegisterSchemas(subjects)]).collect())
    }

    /// Registers the subjects of a topic of the source.
    pub async fn register_topic(&mut self, source: &SourceSchemas, topic: &str) -> Result<(), OpsError> {
        let subjects = RecordField::BOTH.map(|field| field.subject(topic));
        self.register(source, Self::needed(source, &|subject| subjects.contains(subject))?).await
    }

    async fn register(&mut self, source: &SourceSchemas, indexes: BTreeSet<usize>) -> Result<(), OpsError> {
        for index in indexes {
            if self.look_up(source, index).await? {
                continue;
            }
            let subject = self.subject(source, index).to_owned();
            let lost =
                || OpsError::failed(format!("the registry of the target does not list \"{subject}\" yet"));
            if let Some(level) = self.levels.remove(&subject) {
                self.registry.set_level(Some(&subject), Some(level)).await?;
            }
            self.registry
                .register(&subject, &self.translated(source, index).ok_or_else(lost)?, false)
                .await?;
            self.look_up(source, index).await?;
            let SubjectVersion { version, id, .. } = *self.versions.get(&index).ok_or_else(lost)?;
            self.registered.push(format!("{subject}@{version} with id {id}"));
        }
        Ok(())
    }

    /// Returns the id in the target of the schema at an index, in the form of `old`. Registers its subject if needed.
    pub async fn id_of(
        &mut self,
        source: &SourceSchemas,
        index: usize,
        old: SchemaId,
    ) -> Result<SchemaId, OpsError> {
        if !self.versions.contains_key(&index) {
            let own = &source.stored[index].subject;
            Box::pin(self.register(source, Self::needed(source, &|subject| subject == own)?)).await?;
        }
        let SubjectVersion { id, guid, .. } = &self.versions[&index];
        let guid =
            guid.as_ref().filter(|_| matches!(old, SchemaId::Guid(_))).and_then(|guid| guid.parse().ok());
        Ok(guid.map_or(SchemaId::Number(*id), SchemaId::Guid))
    }

    /// Reports the versions that were registered since the last call.
    pub fn report_versions(&mut self, observer: &mut dyn Observer) {
        self.registered.drain(..).for_each(|version| observer.note(format!("registered {version}")));
    }
}
