//! Undo of changes to a schema registry, which needs no broker.
//!
//! An added version is soft-deleted. A soft-deleted one is registered again with a new number. It keeps its id, unless it
//! refers to another restored version.

use kr_client::journal::JournalEntry;
use kr_client::undo::RegistryChange;
use kr_registry::{Deleted, Registry, Version};
use kr_schema::Level;
use kr_text::shell::operand;

use super::leftovers::not_restored;
use crate::change::{Change, CompatibilityLevel};
use crate::error::OpsError;
use crate::report::Failure;
use crate::restored_value::RestoredValue;
use crate::schema_deletion::DeletedSchemas;
use crate::send::Target;

/// Compares the registry with the result of a change. Fails if the version of the change no longer exists, not even as a
/// soft-deleted one.
async fn compare(registry: &Registry, change: &RegistryChange) -> Result<RestoredValue, OpsError> {
    match change {
        RegistryChange::Registered { subject, version, id } => {
            compare_version(registry, subject, *version, *id, VersionChange::Added).await
        }
        RegistryChange::Deleted { subject, version, id } => {
            compare_version(registry, subject, *version, *id, VersionChange::SoftDeleted).await
        }
        RegistryChange::Registering { .. } => Err(unsettled()),
        RegistryChange::Level { subject, before, after } => {
            let now = registry.own_level(subject.as_deref()).await?.map(Level::name);
            let show = |level: Option<&str>| level.unwrap_or("not set").to_owned();
            Ok(RestoredValue {
                target: format!("compatibility level of {}", subject.as_deref().unwrap_or("the registry")),
                object: Target::Named(subject.clone().unwrap_or_default()),
                now: show(now),
                then: show(before.as_deref()),
                is_as_left: now == after.as_deref() || now == before.as_deref(),
            })
        }
    }
}

/// Effect of a change on a version of a subject.
enum VersionChange {
    Added,
    SoftDeleted,
}

/// Compares a version with the result of a change. It is as the change left it only if no later version is registered.
async fn compare_version(
    registry: &Registry,
    subject: &str,
    version: i32,
    schema_id: i32,
    change: VersionChange,
) -> Result<RestoredValue, OpsError> {
    let target = format!("{subject}@{version}");
    let exists = match registry.version_with(subject, Version::Number(version), Deleted::Included).await {
        Ok(found) => found.id == schema_id,
        Err(error) if error.is_not_found() => false,
        Err(error) => return Err(error.into()),
    };
    if !exists {
        return Err(OpsError::failed(format!("{target} with schema {schema_id} no longer exists")));
    }

    let registered = registry.versions(subject, Deleted::Hidden).await?;
    let is_registered = registered.contains(&version);
    let has_later_versions = registered.iter().any(|other| *other > version);
    let (has_state_of_change, after_undo) = match change {
        VersionChange::Added => (is_registered, "soft-deleted"),
        VersionChange::SoftDeleted => (!is_registered, "registered again as a new version"),
    };

    let state = if is_registered { "registered" } else { "soft-deleted" };
    Ok(RestoredValue {
        object: Target::Named(target.clone()),
        target,
        now: if has_later_versions { format!("{state}, with later versions") } else { state.to_owned() },
        then: after_undo.to_owned(),
        is_as_left: has_state_of_change && !has_later_versions,
    })
}

/// Returns the changes that the registry has made. If the outcome is unknown, the journal also has some that it may not have.
pub async fn made_changes(
    registry: &Registry,
    changes: &[RegistryChange],
) -> Result<Vec<RegistryChange>, OpsError> {
    let mut made = Vec::new();
    for change in changes {
        match change {
            RegistryChange::Registering { subject, schema, normalize } => {
                let source = serde_json::from_value(schema.clone()).map_err(OpsError::json)?;
                let found = registry.lookup(subject, &source, *normalize).await?;
                made.extend(found.map(|found| RegistryChange::Registered {
                    subject: subject.clone(),
                    version: found.version,
                    id: found.id,
                }));
            }
            RegistryChange::Deleted { subject, version, .. } => {
                if !registry.versions(subject, Deleted::Hidden).await?.contains(version) {
                    made.push(change.clone());
                }
            }
            RegistryChange::Registered { .. } | RegistryChange::Level { .. } => made.push(change.clone()),
        }
    }
    Ok(made)
}

/// Returns the changes that can be reverted, and a failure for each version that could only be deleted permanently.
pub fn revertible(registry: &Registry, changes: &[RegistryChange]) -> (Vec<RegistryChange>, Vec<Failure>) {
    let mut revertible = Vec::new();
    let mut failures = Vec::new();
    for change in changes {
        match change {
            RegistryChange::Registered { subject, version, .. } if !registry.has_soft_deletion() => {
                let name = format!("{subject}@{version}");
                let message = format!(
                    "subject \"{subject}\": this API of Apicurio cannot soft-delete its version {version}"
                );
                let hint = format!(
                    "if no record has its schema, run `kr schema delete --permanent {}`",
                    operand(&name)
                );
                failures.push(not_restored(&name, message).hint(hint));
            }
            _ => revertible.push(change.clone()),
        }
    }
    (revertible, failures)
}

/// Returns the steps that revert changes. The levels come first, because they decide which schemas the registry accepts.
pub async fn steps(registry: &Registry, changes: &[RegistryChange]) -> Result<Vec<Change>, OpsError> {
    let mut levels = Vec::new();
    let mut deletions = Vec::new();
    let mut restored = Vec::new();
    for change in changes.iter().rev().cloned() {
        match change {
            RegistryChange::Registered { subject, version, .. } => {
                let is_permanent = false;
                deletions.push(
                    DeletedSchemas::read(registry, &format!("{subject}@{version}"), is_permanent).await?,
                );
            }
            RegistryChange::Deleted { subject, version, .. } => restored.push((subject, version)),
            RegistryChange::Level { subject, before, .. } => {
                let now = registry.own_level(subject.as_deref()).await?.map(|level| level.name().to_owned());
                let target = subject.clone().unwrap_or_else(|| "the registry".to_owned());
                levels.push(CompatibilityLevel { subject, target, before: now, after: before });
            }
            RegistryChange::Registering { .. } => return Err(unsettled()),
        }
    }

    let steps = [
        (!levels.is_empty()).then_some(Change::SetCompatibility(levels)),
        (!deletions.is_empty()).then_some(Change::DeleteSchemas(deletions)),
        (!restored.is_empty()).then_some(Change::RestoreSchemas(restored)),
    ];
    Ok(steps.into_iter().flatten().collect())
}

fn unsettled() -> OpsError {
    OpsError::failed("the journal is damaged: a completed registration has no version")
}

/// Returns the values that the undo of changes restores, in the order of the undo.
pub async fn values(registry: &Registry, changes: &[RegistryChange]) -> Result<Vec<RestoredValue>, OpsError> {
    let mut values = Vec::new();
    for change in changes.iter().rev() {
        values.push(compare(registry, change).await?);
    }
    Ok(values)
}

/// Returns a failure for each version that a deletion has soft-deleted, and that its undo does not restore.
pub async fn leftovers(
    registry: &Registry,
    entry: &JournalEntry,
    changes: &[RegistryChange],
) -> Result<Vec<Failure>, OpsError> {
    let restored = changes.iter().filter_map(|change| match change {
        RegistryChange::Deleted { subject, version, .. } => Some((subject.as_str(), *version)),
        _ => None,
    });
    let restored: Vec<(&str, i32)> = restored.collect();
    let mut failures = Vec::new();
    if restored.is_empty() {
        return Ok(failures);
    }

    for target in &entry.begun.targets {
        let (subject, Some(Version::Number(version))) = Version::split(target) else { continue };
        if restored.contains(&(subject, version))
            || registry.versions(subject, Deleted::Hidden).await?.contains(&version)
        {
            continue;
        }
        failures
            .push(not_restored(target, format!("{target}: it was not the latest version of its subject")));
    }
    Ok(failures)
}
