//! Compares the schemas of files or of a saved plan with a registry. No version and no subject is ever removed.

use std::collections::{BTreeMap, BTreeSet};

use kr_registry::{Deleted, Error, ErrorKind, Registry, Version};
use kr_schema::Level;

use super::positions::{file_error, located};
use crate::manifest::plan::{Change, ChangePlan, NewVersion, OlderVersion};
use crate::manifest::schemas::{self, Referenced, ReferencedSchemas};
use crate::manifest::{Loaded, Object, SchemaReference};
use crate::report::Failure;

/// Adds the changes of the registry to a plan. Returns the failures of the subjects that could not be compared.
pub(super) async fn plan(registry: &Registry, loaded: &Loaded, plan: &mut ChangePlan) -> Vec<Failure> {
    let of_registry = match read_references(registry, loaded).await {
        Ok(referenced) => referenced,
        Err(failure) => return located(vec![*failure], loaded),
    };
    let wanted = match schemas::load(loaded, of_registry) {
        Ok(wanted) => wanted,
        Err(mistakes) => {
            return mistakes.into_iter().map(|mistake| Failure::of_command(&file_error(mistake))).collect();
        }
    };

    let mut comparison = Comparison::default();
    let mut failures = Vec::new();
    for schema in wanted {
        let subject = schema.subject.clone();
        let level =
            loaded.manifest.schemas.as_ref().and_then(|declared| declared.get(&subject)?.compatibility);
        let Err(error) = comparison.add(registry, schema, level).await else { continue };

        failures.push(failure(&subject, &error));
        if error.is_unavailable() {
            break;
        }
    }

    plan.add(comparison.changes);
    plan.older_versions = comparison.older;
    located(failures, loaded)
}

/// Returns the changes of a saved plan that are still due, and those whose subjects have changed since.
pub(super) async fn due<'a>(
    registry: &Registry,
    saved: &'a [Change],
) -> Result<(Vec<Change>, Vec<&'a Change>), Error> {
    let mut comparison = Comparison::default();
    let mut outdated = Vec::new();
    for change in saved {
        if let Change::RegisterSchema(schema) = change {
            comparison.add(registry, schema.clone(), None).await?;
            let is_overtaken = |due: &Change| matches!(due, Change::RegisterSchema(due) if due.subject == schema.subject && due.latest != schema.latest);
            outdated.extend(comparison.changes.last().is_some_and(is_overtaken).then_some(change));
        } else if let Change::SetCompatibility { subject, before, after, .. } = change {
            match registry.own_level(Some(subject)).await?.map(Level::name) {
                now if now == Some(after) => {}
                now if now == before.as_deref() => comparison.changes.push(change.clone()),
                _ => outdated.push(change),
            }
        }
    }
    Ok((comparison.changes, outdated))
}

fn failure(subject: &str, error: &Error) -> (Object, Failure) {
    (Object::Subject(subject.to_owned()), Failure::of_service(subject, error))
}

/// Reads the referenced schemas that the files do not declare.
async fn read_references(
    registry: &Registry,
    loaded: &Loaded,
) -> Result<ReferencedSchemas, Box<(Object, Failure)>> {
    let mut found = ReferencedSchemas::new();
    let Some(declared) = &loaded.manifest.schemas else { return Ok(found) };
    for (parent, schema) in declared {
        for SchemaReference { subject, version, .. } in &schema.references {
            let key = (subject.clone(), *version);
            if (version.is_some() || !declared.contains_key(subject)) && !found.contains_key(&key) {
                let read = read_referenced(registry, subject, *version).await;
                let advised = |error: Error| match error.kind() {
                    ErrorKind::Rejected(_) if declared.contains_key(subject) => {
                        error.with_hint("to refer to the schema in the files, omit `version`")
                    }
                    _ => error,
                };
                found.insert(key, read.map_err(|error| failure(parent, &advised(error)))?);
            }
        }
    }
    Ok(found)
}

async fn read_referenced(
    registry: &Registry,
    subject: &str,
    version: Option<i32>,
) -> Result<Referenced, Error> {
    let found = registry.version(subject, version.map_or(Version::Latest, Version::Number)).await?;
    let imports = registry.imports(&found.source.qualified_references()).await?;
    Ok(Referenced { version: Some(found.version), text: found.source.text, imports })
}

#[derive(Default)]
struct Comparison {
    changes: Vec<Change>,
    /// Version that has the wanted schema, by subject.
    existing: BTreeMap<String, i32>,
    /// Subjects that get a new version.
    changing: BTreeSet<String>,
    older: Vec<OlderVersion>,
}

impl Comparison {
    /// Compares a subject, after those that its schema refers to.
    async fn add(
        &mut self,
        registry: &Registry,
        mut schema: NewVersion,
        level: Option<Level>,
    ) -> Result<(), Error> {
        schema.complete_references(|subject| self.existing.get(subject).copied());
        let is_unread = |to: &SchemaReference| to.version.is_none() && !self.changing.contains(&to.subject);
        if schema.references.iter().any(is_unread) {
            return Ok(());
        }

        let subject = schema.subject.clone();
        // In this order, the latest version is never older than the one that is found.
        let found = match schema.source() {
            Some(source) => registry.lookup(&subject, &source, false).await?,
            None => None,
        };
        let latest = registry.versions(&subject, Deleted::Hidden).await?.last().copied();

        if let Some(wanted) = level {
            let own = registry.own_level(Some(&subject)).await?;
            if !registry.has_level(&subject, own, wanted).await? {
                self.changes.push(Change::SetCompatibility {
                    subject: subject.clone(),
                    before: own.map(|own| own.name().to_owned()),
                    after: wanted.name().to_owned(),
                    is_new_subject: latest.is_none(),
                });
            }
        }

        let Some(version) = found.map(|found| found.version) else {
            self.changing.insert(subject);
            self.changes.push(Change::RegisterSchema(NewVersion { latest, ..schema }));
            return Ok(());
        };
        if let Some(latest) = latest.filter(|latest| *latest > version) {
            self.older.push(OlderVersion { subject: subject.clone(), version, latest });
        }
        self.existing.insert(subject, version);
        Ok(())
    }
}
