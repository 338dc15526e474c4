//! Registers the schemas of a source in the registry of a target. A subject gets its versions in their order.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_maps::CollectMap;
use kr_ops::change::{Change, CompatibilityLevel, SupersededSchema};
use kr_ops::error::{Kind, OpsError};
use kr_ops::observer::{Observer, warn_each};
use kr_ops::review::copies::describe_superseded;
use kr_records::schemas::RecordField;
use kr_registry::{Deleted, Registry, SchemaSource, SubjectVersion};
use kr_schema::{Level, Reference, Schema, SchemaId};
use kr_text::shell::operand;

use super::SourceSchemas;
use super::version::{NewVersion, end_import, usable_id};
use crate::losses::{Difference, difference};

/// Registry of a target, with the versions that the schemas of the source have there.
#[derive(Debug)]
pub(crate) struct TargetSchemas {
    pub registry: Registry,
    /// True if keys may get other ids, which changes the partitions that producers choose for them.
    pub rewrites_keys: bool,
    /// True if a subject may get another latest schema although the review has not shown that.
    pub has_yes: bool,
    /// Indexes of the schemas that records use.
    pub used: BTreeSet<usize>,
    /// Subjects whose change of the latest schema the user has been told.
    announced: BTreeSet<String>,
    /// Warnings that have not been reported.
    warnings: Vec<String>,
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
            .collect_map();
        Self {
            registry,
            subjects,
            rewrites_keys: false,
            has_yes: false,
            used: BTreeSet::new(),
            announced: BTreeSet::new(),
            warnings: Vec::new(),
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
        let mut needed = BTreeSet::new();
        let mut subjects = BTreeSet::new();
        for (index, stored) in source.stored.iter().enumerate().rev() {
            if is_wanted(&stored.subject) || needed.contains(&index) || subjects.contains(&stored.subject) {
                needed.insert(index);
                subjects.insert(&stored.subject);
                for reference in &stored.schema.references {
                    needed.insert(source.referenced(index, reference)?);
                }
            }
        }
        Ok(needed)
    }

    /// Returns a schema with the references that it has in the target, or `None` while one of them is missing there.
    fn translated(&self, source: &SourceSchemas, index: usize) -> Option<SchemaSource> {
        let schema = &source.stored[index].schema;
        let reference = |reference: &Reference| {
            let found = self.versions.get(&source.referenced(index, reference).ok()?)?;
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
        if !self.versions.contains_key(&index)
            && let Some(schema) = self.translated(source, index)
        {
            let found = self.registry.lookup(self.subject(source, index), &schema, false).await?;
            self.versions.extend(found.map(|found| (index, found)));
        }
        Ok(self.versions.contains_key(&index))
    }

    /// Looks up the subjects of the topics.
    pub async fn look_up_topics(&mut self, source: &SourceSchemas) -> Result<(), OpsError> {
        for index in Self::needed(source, &|subject| self.subjects.contains_key(subject))? {
            self.look_up(source, index).await?;
        }
        Ok(())
    }

    /// Returns the changes that the registry needs for the topics and the used schemas, which have been looked up, and the
    /// latest versions that give way.
    pub async fn plan(
        &mut self,
        source: &SourceSchemas,
    ) -> Result<(Vec<Change>, Vec<SupersededSchema>), OpsError> {
        let missing = self.used.iter().filter(|index| !self.versions.contains_key(index));
        let of_records: BTreeSet<&String> = missing.map(|index| &source.stored[*index].subject).collect();
        let needed = Self::needed(source, &|subject| {
            self.subjects.contains_key(subject) || of_records.contains(subject)
        })?;

        let mut subjects: Vec<String> = Vec::new();
        let mut levels = Vec::new();
        for &index in &needed {
            let subject = self.subject(source, index).to_owned();
            if self.versions.contains_key(&index) || subjects.contains(&subject) {
                continue;
            }
            let level = self.new_level(source, index).await?;
            // A breaking change may need the level NONE for a moment.
            if level.is_some() || has_breaking_change(source, &source.stored[index].subject) {
                let after = level.map(|level| level.name().to_owned());
                levels.push(CompatibilityLevel {
                    subject: Some(subject.clone()),
                    target: subject.clone(),
                    before: None,
                    after,
                });
            }
            self.levels.extend(level.map(|level| (subject.clone(), level)));
            subjects.push(subject);
        }
        let levels = (!levels.is_empty()).then_some(Change::SetCompatibility(levels));
        let superseded = self.superseded(source, &needed).await?;
        self.announced.extend(superseded.iter().map(|found| found.subject.clone()));
        Ok((levels.into_iter().chain([Change::CopySchemas(subjects)]).collect(), superseded))
    }

    /// Returns the subjects whose latest version gives way to one of the `needed` schemas that may be older, or that the
    /// target has deleted.
    async fn superseded(
        &self,
        source: &SourceSchemas,
        needed: &BTreeSet<usize>,
    ) -> Result<Vec<SupersededSchema>, OpsError> {
        let mut last_missing = BTreeMap::new();
        for &index in needed {
            if !self.versions.contains_key(&index) {
                last_missing.insert(self.subject(source, index), index);
            }
        }

        let mut superseded = Vec::new();
        for (subject, index) in last_missing {
            let Some(version) = self.registry.versions(subject, Deleted::Hidden).await?.pop() else {
                continue;
            };
            let was_deleted = match self.translated(source, index) {
                Some(schema) => self.registry.lookup_with_deleted(subject, &schema).await?.is_some(),
                None => false,
            };
            if was_deleted || !self.is_earlier_in_source(subject, version, index) {
                let source_version = source.stored[index].version;
                superseded.push(SupersededSchema {
                    subject: subject.to_owned(),
                    version,
                    source_version,
                    was_deleted,
                });
            }
        }
        Ok(superseded)
    }

    /// Fails if registering a subject of the source would change a latest schema in a way that the review has not shown.
    /// With `--yes`, it warns instead.
    async fn check_announced(&mut self, source: &SourceSchemas, wanted: &str) -> Result<(), OpsError> {
        let needed = Self::needed(source, &|subject| subject == wanted)?;
        for &index in &needed {
            self.look_up(source, index).await?;
        }
        for found in self.superseded(source, &needed).await? {
            if self.announced.contains(&found.subject) {
                continue;
            }
            let effect = describe_superseded(&found);
            if !self.has_yes {
                let message = format!("stopped at a record whose schema the review has not shown: {effect}");
                return Err(OpsError::new(Kind::Refused, message).hint("repeat with --yes to allow that"));
            }
            self.warnings.push(effect);
            self.announced.insert(found.subject);
        }
        Ok(())
    }

    /// Returns true if a version in the target is a schema that the source has before the one with this index.
    fn is_earlier_in_source(&self, subject: &str, version: i32, index: usize) -> bool {
        self.versions.range(..index).any(|(_, known)| known.subject == subject && known.version == version)
    }

    /// Returns the level of the source if the subject is new in the target, and would get another one there.
    async fn new_level(&self, source: &SourceSchemas, index: usize) -> Result<Option<Level>, OpsError> {
        let subject = self.subject(source, index);
        let Some(level) = source.stored[index].compatibility.as_deref().and_then(Level::from_name) else {
            return Ok(None);
        };
        let is_needed = self.registry.versions(subject, Deleted::Hidden).await?.is_empty()
            && self.registry.own_level(Some(subject)).await.is_ok_and(|own| own.is_none())
            && self.registry.inherited_level(Some(subject)).await.is_ok_and(|default| default != level);
        Ok(is_needed.then_some(level))
    }

    /// Returns the ids of a subject of the source that the target cannot keep.
    pub async fn changing_ids(
        &mut self,
        source: &SourceSchemas,
        subject: &str,
    ) -> Result<Vec<SchemaId>, OpsError> {
        let mut ids = Vec::new();
        for index in Self::needed(source, &|own| own == subject)? {
            let stored = &source.stored[index];
            let is_kept = if self.look_up(source, index).await? {
                Some(self.versions[&index].id) == stored.id
            } else {
                usable_id(&self.registry, stored.id, &stored.schema).await?.is_some()
            };
            if !is_kept && stored.subject == subject {
                ids.extend(stored.id.map(SchemaId::Number));
            }
        }
        Ok(ids)
    }

    /// Stops copying the subjects of a topic of the source.
    pub fn leave_out(&mut self, topic: &str) {
        RecordField::BOTH.into_iter().for_each(|field| drop(self.subjects.remove(&field.subject(topic))));
    }

    /// Registers the subjects of topics of the source, and returns the topics that have failed. Subjects that keep their
    /// ids come first, because a new id could take one of theirs.
    pub async fn register_topics(
        &mut self,
        source: &SourceSchemas,
        topics: Vec<String>,
    ) -> BTreeMap<String, OpsError> {
        let mut ordered = BTreeSet::new();
        for (topic, field) in topics.iter().flat_map(|topic| RecordField::BOTH.map(|field| (topic, field))) {
            let subject = field.subject(topic);
            let changes = self.changing_ids(source, &subject).await.is_ok_and(|ids| !ids.is_empty());
            // An empty registry without imports gives out the same ids if it gets the schemas in their order.
            let first_id =
                source.stored.iter().find(|stored| stored.subject == subject).map(|stored| stored.id);
            ordered.extend(first_id.map(|id| (changes, id, subject, topic)));
        }

        let mut failed = BTreeMap::new();
        for (_, _, subject, topic) in ordered {
            if let Err(error) = self.register(source, &subject).await {
                failed.insert(topic.clone(), error);
            }
        }
        failed
    }

    /// Registers the missing versions of a subject of the source, after those that it refers to. Also sets the
    /// compatibility level of new subjects, and ends an import mode that a killed run has left.
    async fn register(&mut self, source: &SourceSchemas, wanted: &str) -> Result<(), OpsError> {
        let mut subjects = BTreeSet::new();
        for index in Self::needed(source, &|subject| subject == wanted)? {
            let subject = self.subject(source, index).to_owned();
            subjects.insert(subject.clone());
            let is_registered = self.look_up(source, index).await?;
            if !is_registered {
                self.register_version(source, index, &subject).await?;
            }
        }

        for subject in subjects {
            end_import(&self.registry, &subject).await?;
        }
        Ok(())
    }

    /// Registers the source's schema with this index in a subject of the target. A new subject first gets its planned
    /// compatibility level.
    async fn register_version(
        &mut self,
        source: &SourceSchemas,
        index: usize,
        subject: &str,
    ) -> Result<(), OpsError> {
        let not_listed =
            || OpsError::failed(format!("the registry of the target does not list \"{subject}\" yet"));
        if let Some(level) = self.levels.remove(subject) {
            self.registry.set_level(Some(subject), Some(level)).await?;
        }
        let schema = self.translated(source, index).ok_or_else(not_listed)?;

        let latest = self.registry.versions(subject, Deleted::Hidden).await?.pop();
        let continues_source = latest.is_none_or(|latest| self.is_earlier_in_source(subject, latest, index));
        let version =
            NewVersion { registry: &self.registry, subject, schema, original: &source.stored[index] };
        version.register(continues_source).await?;

        // The lookup stores the new version and its id in `self.versions`.
        self.look_up(source, index).await?;
        let SubjectVersion { version, id, .. } = *self.versions.get(&index).ok_or_else(not_listed)?;
        self.registered.push(format!("{subject}@{version} with id {id}"));
        Ok(())
    }

    /// Finds a schema that the source has deleted in the subject of a topic. An earlier run may have registered it there.
    pub async fn look_up_deleted(
        &mut self,
        source: &SourceSchemas,
        index: usize,
        subject: &str,
    ) -> Result<(), OpsError> {
        if self.versions.contains_key(&index) || self.used.contains(&index) {
            return Ok(());
        }
        let Some((subject, schema)) = self.subjects.get(subject).zip(self.translated(source, index)) else {
            return Ok(());
        };

        let found = self.registry.lookup_with_deleted(subject, &schema).await?;
        self.versions.extend(found.map(|found| (index, found)));
        Ok(())
    }

    /// Returns the id in the target of the schema at an index, in the form of `old`. A missing subject is registered if
    /// `registers` is true, and otherwise keeps the id.
    pub async fn id_of(
        &mut self,
        source: &SourceSchemas,
        index: usize,
        old: SchemaId,
        registers: bool,
    ) -> Result<SchemaId, OpsError> {
        let own = &source.stored[index].subject;
        if !self.versions.contains_key(&index) && registers {
            Box::pin(self.check_announced(source, own)).await?;
            Box::pin(self.register(source, own)).await?;
        } else if self.used.insert(index) {
            for index in Self::needed(source, &|subject| subject == own)? {
                Box::pin(self.look_up(source, index)).await?;
            }
        }

        let Some(SubjectVersion { id, guid, .. }) = self.versions.get(&index) else { return Ok(old) };
        let guid = if matches!(old, SchemaId::Guid(_)) {
            guid.as_ref().and_then(|guid| guid.parse().ok())
        } else {
            None
        };
        Ok(guid.map_or(SchemaId::Number(*id), SchemaId::Guid))
    }

    /// Compares the subjects of the topics and the schemas of the records. `appends` allows the target's subjects to have
    /// later versions and other levels.
    pub async fn differences(
        &mut self,
        source: &SourceSchemas,
        appends: bool,
    ) -> Result<Vec<Difference>, OpsError> {
        let mut indexes = Self::needed(source, &|subject| self.subjects.contains_key(subject))?;
        indexes.extend(&self.used);

        let mut found = Vec::new();
        let mut with_level = BTreeSet::new();
        for index in indexes {
            let stored = &source.stored[index];
            let subject = self.subject(source, index).to_owned();
            let differs = |text: String| difference(&subject, format!("subject \"{subject}\" {text}"));
            let is_registered = self.look_up(source, index).await?;
            if !is_registered {
                let text = format!("lacks version {} of the source", stored.version);
                found.push(Difference::Loss(differs(text)));
                continue;
            }

            let is_of_topic = self.subjects.contains_key(&stored.subject);
            if appends || !(is_of_topic || self.used.contains(&index)) {
                continue;
            }

            // Of other subjects, the source may know only the first versions.
            let has_later = source.stored[index + 1..].iter().any(|later| later.subject == stored.subject);
            if is_of_topic
                && !has_later
                && self.registry.versions(&subject, Deleted::Hidden).await?.pop()
                    != Some(self.versions[&index].version)
            {
                let hint =
                    format!("compare the two with `kr schema show {}` on each side", operand(&subject));
                let text = "has another latest version than in the source".to_owned();
                found.push(Difference::Harmless(differs(text).hint(hint)));
            }
            let newest =
                source.stored.iter().rfind(|other| other.subject == stored.subject).unwrap_or(stored);
            if with_level.insert(subject.clone())
                && let Some(wanted) = &newest.compatibility
                && let Ok(level) = self.registry.level(&subject).await
                && level.name() != wanted
            {
                let hint =
                    format!("run `kr schema compatibility set {} {}`", operand(&subject), operand(wanted));
                let text = format!("has the compatibility level {}, and its source {wanted}", level.name());
                found.push(Difference::Harmless(differs(text).hint(hint)));
            }
        }
        Ok(found)
    }

    /// Reports the versions that were registered since the last call.
    pub fn report_versions(&mut self, observer: &mut dyn Observer) {
        warn_each(observer, std::mem::take(&mut self.warnings));
        self.registered.drain(..).for_each(|version| observer.status(format!("registered {version}")));
    }
}

/// Returns true if a version of a subject breaks the level that the subject has now.
fn has_breaking_change(source: &SourceSchemas, subject: &str) -> bool {
    let mut earlier: Vec<(i32, Arc<Schema>)> = Vec::new();
    source.stored.iter().enumerate().filter(|(_, stored)| stored.subject == subject).any(|(index, stored)| {
        let Ok(schema) = source.parse(index) else { return false };
        let level =
            stored.compatibility.as_deref().and_then(Level::from_name).filter(|level| *level != Level::None);
        let versions: Vec<_> = earlier.iter().map(|(version, schema)| (*version, &**schema)).collect();
        let is_breaking = !level.unwrap_or_default().check(&schema, &versions).is_empty();
        earlier.push((stored.version, schema));
        is_breaking
    })
}
