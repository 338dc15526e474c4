//! Sends the steps that change a schema registry.

use std::collections::BTreeMap;

use kr_client::undo::{RegistryChange, UndoData};
use kr_registry::{Deleted, Error, Registration, Registry, SchemaSource, SubjectVersion, Version};
use kr_schema::Level;

use super::{Sent, Target};
use crate::change::CompatibilityLevel;
use crate::error::OpsError;
use crate::manifest::plan::NewVersion;
use crate::observer::{Observer, UndoEvent};
use crate::report::{Failure, failure_of_subject};
use crate::schema_deletion::{BY_HAND, DeletedSchemas, undo_of};

/// Sender of one step.
pub(super) struct RegistrySender<'a> {
    pub registry: &'a Registry,
    pub sent: &'a mut Sent,
    pub observer: &'a mut dyn Observer,
}

impl RegistrySender<'_> {
    /// Registers the files that their subjects lack, up to the first failure.
    pub async fn register(&mut self, mut registration: Registration) -> Result<(), OpsError> {
        for index in 0..registration.parts().len() {
            let part = &registration.parts()[index];
            if part.version.is_some() {
                continue;
            }

            let source = registration.source(index).expect("the imports are registered first");
            self.announce_registration(&part.subject, &source, registration.normalizes())?;
            let added = registration.register(self.registry, index).await;
            let added = added.map_err(|error| self.with_registered_imports(error.into()))?;
            self.complete_registration(added.clone());
        }
        Ok(())
    }

    /// Registers the schemas of files. A rejection affects only those that refer to its subject.
    pub async fn add_versions(
        &mut self,
        versions: impl Iterator<Item = &NewVersion>,
    ) -> Result<(), OpsError> {
        let mut added = BTreeMap::new();
        for mut new in versions.cloned() {
            new.complete_references(|subject| added.get(subject).copied());
            let subject = new.subject.clone();
            let Some(source) = new.source() else {
                let message = format!(
                    "did not register the schema of \"{subject}\": one that it refers to was rejected"
                );
                self.sent
                    .add_failure(Target::Named(subject.clone()), Failure::new("NOT_SENT", subject, message));
                continue;
            };

            self.announce_registration(&subject, &source, false)?;
            match self.registry.add_version(&subject, &source, false).await {
                Ok(version) => {
                    added.insert(subject, version.version);
                    self.complete_registration(version);
                }
                Err(error) => self.fail(subject, error)?,
            }
        }
        Ok(())
    }

    fn with_registered_imports(&self, error: OpsError) -> OpsError {
        let imports: Vec<String> =
            self.sent.versions.iter().map(|added| format!("{}@{}", added.subject, added.version)).collect();
        if imports.is_empty() {
            return error;
        }
        error.hint(format!("these imports were registered: {}", imports.join(", ")))
    }

    /// Registers soft-deleted versions again, up to the first failure.
    pub async fn restore(&mut self, versions: &[(String, i32)]) -> Result<(), OpsError> {
        let mut renumbered = BTreeMap::new();
        for (subject, version) in versions {
            let name = format!("{subject}@{version}");
            let restored = match self.source_to_restore(subject, *version, &renumbered).await {
                Ok(source) => {
                    self.announce_registration(subject, &source, false)?;
                    self.register_again(subject, &source).await
                }
                Err(error) => Err(error),
            };

            match restored {
                Ok(added) => {
                    renumbered
                        .extend(added.as_ref().map(|added| ((subject.clone(), *version), added.version)));
                    added.into_iter().for_each(|added| self.complete_registration(added));
                    self.sent.changed.insert(Target::Named(name));
                }
                // A second undo cannot continue, because a registration replaces the soft-deleted version.
                Err(error) if !renumbered.is_empty() => {
                    let hint = format!("an outdated schema may now be the latest; {BY_HAND}");
                    return self.fail(name, error.with_hint(hint));
                }
                Err(error) => return self.fail(name, error),
            }
        }
        Ok(())
    }

    /// Reads a soft-deleted version. `renumbered` has the new numbers of the restored versions, to which it may refer.
    async fn source_to_restore(
        &self,
        subject: &str,
        version: i32,
        renumbered: &BTreeMap<(String, i32), i32>,
    ) -> Result<SchemaSource, Error> {
        let mut source =
            self.registry.version_with(subject, Version::Number(version), Deleted::Included).await?.source;
        for reference in &mut source.references {
            if let Some(new_version) = renumbered.get(&(reference.subject.clone(), reference.version)) {
                reference.version = *new_version;
            }
        }
        Ok(source)
    }

    async fn register_again(
        &self,
        subject: &str,
        source: &SchemaSource,
    ) -> Result<Option<SubjectVersion>, Error> {
        let normalize = false;
        self.registry.register(subject, source, normalize).await?;
        // The registration returns only the id, not the new version number.
        self.registry.lookup(subject, source, normalize).await
    }

    fn announce_registration(
        &mut self,
        subject: &str,
        source: &SchemaSource,
        normalize: bool,
    ) -> Result<(), OpsError> {
        let schema = serde_json::to_value(source).map_err(OpsError::json)?;
        let change = RegistryChange::Registering { subject: subject.to_owned(), schema, normalize };
        self.observer.record(UndoEvent::Planned(self.undo(vec![change])));
        Ok(())
    }

    fn complete_registration(&mut self, added: SubjectVersion) {
        let change = RegistryChange::Registered {
            subject: added.subject.clone(),
            version: added.version,
            id: added.id,
        };
        self.observer.record(UndoEvent::Completed(self.undo(vec![change])));
        self.sent.versions.push(added);
    }

    /// Deletes versions. A rejection does not affect the others.
    pub async fn delete(&mut self, deletions: &[DeletedSchemas]) -> Result<(), OpsError> {
        // The undo of one deletion depends on the others in its subject, so it is derived for all of them together.
        self.observer.record(UndoEvent::Planned(self.undo(undo_of(deletions))));

        let mut made = Vec::new();
        let mut result = Ok(());
        for deletion in deletions {
            let Err(error) = self.delete_one(deletion).await else {
                made.push(deletion.clone());
                continue;
            };
            if error.may_have_been_done() {
                return Err(error.into());
            }

            if self.sent.changed.contains(&Target::Named(deletion.target.clone())) {
                let mut soft = deletion.clone();
                soft.is_permanent = false;
                made.push(soft);
            }
            result = self.fail(deletion.target.clone(), error);
            if result.is_err() {
                break;
            }
        }
        self.observer.record(UndoEvent::Completed(self.undo(undo_of(&made))));
        result
    }

    async fn delete_one(&mut self, deletion: &DeletedSchemas) -> Result<(), Error> {
        let DeletedSchemas { subject, versions, live, .. } = deletion;
        let version = if deletion.is_whole { None } else { versions.first().copied() };
        let needs_soft_deletion =
            self.registry.has_soft_deletion() && versions.iter().any(|number| live.contains(number));
        if needs_soft_deletion {
            self.registry.delete(subject, version, false).await?;
            self.sent.changed.insert(Target::Named(deletion.target.clone()));
        }
        if !deletion.is_permanent {
            return Ok(());
        }

        let deleted = self.registry.delete(subject, version, true).await;
        deleted.map_err(|error| match needs_soft_deletion {
            true => error.map_message(|message| format!("{message}; it is now soft-deleted")),
            false => error,
        })
    }

    /// Sets or removes levels, up to the first failure.
    pub async fn set_levels(&mut self, levels: &[CompatibilityLevel]) -> Result<(), OpsError> {
        for CompatibilityLevel { subject, before, after, .. } in levels {
            let change = RegistryChange::Level {
                subject: subject.clone(),
                before: before.clone(),
                after: after.clone(),
            };
            let undo = self.undo(vec![change]);
            self.observer.record(UndoEvent::Planned(undo.clone()));

            let level = after.as_deref().and_then(Level::from_name);
            if before != after {
                self.registry.set_level(subject.as_deref(), level).await?;
            }
            self.observer.record(UndoEvent::Completed(undo));
            self.sent.changed.insert(Target::Named(subject.clone().unwrap_or_default()));

            // Apicurio 2 takes NONE as the removal of the level.
            if let (Some(subject), Some(Level::None)) = (subject, level)
                && let Ok(kept) = self.registry.level(subject).await
                && kept != Level::None
            {
                let kept = kept.name();
                self.observer.incomplete(format!(
                    "the registry has accepted NONE, but reports {kept} for \"{subject}\""
                ));
            }
        }
        Ok(())
    }

    fn undo(&self, changes: Vec<RegistryChange>) -> Vec<UndoData> {
        vec![UndoData::Registry { urls: self.registry.urls(), changes }]
    }

    /// Records a rejection, or returns an error that concerns the whole registry.
    fn fail(&mut self, name: String, error: Error) -> Result<(), OpsError> {
        let failure = failure_of_subject(&name, error)?;
        self.sent.add_failure(Target::Named(name), failure);
        Ok(())
    }
}
