//! Undo of changes to a schema registry, which needs no broker.
//!
//! An added version is soft-deleted. A soft-deleted one is registered again with a new number. It keeps its id, unless it
//! refers to another restored version.

use std::collections::BTreeMap;

use kr_client::journal::JournalEntry;
use kr_client::undo::RegistryChange;
use kr_registry::{Deleted, Error, Registry, Version};
use kr_schema::Level;

use super::leftovers::not_restored;
use super::registry_checks::BY_HAND;
use super::value::RestoredValue;
use crate::error::OpsError;
use crate::report::{Failure, Report};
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
        target,
        object: Target::Named(subject.to_owned()),
        now: if has_later_versions { format!("{state}, with later versions") } else { state.to_owned() },
        then: after_undo.to_owned(),
        is_as_left: has_state_of_change && !has_later_versions,
    })
}

/// Reverts a change. `renumbered` collects the new numbers of restored versions, to which later ones may refer.
async fn apply(
    registry: &Registry,
    change: &RegistryChange,
    renumbered: &mut BTreeMap<(String, i32), i32>,
) -> Result<(), Error> {
    match change {
        RegistryChange::Registered { subject, version, .. } => {
            let is_permanent = false;
            match registry.delete(subject, Some(*version), is_permanent).await {
                // The version is already deleted.
                Err(error) if error.is_not_found() => Ok(()),
                outcome => outcome,
            }
        }
        RegistryChange::Deleted { subject, version, .. } => {
            let mut source =
                registry.version_with(subject, Version::Number(*version), Deleted::Included).await?.source;
            for reference in &mut source.references {
                if let Some(new_version) = renumbered.get(&(reference.subject.clone(), reference.version)) {
                    reference.version = *new_version;
                }
            }

            let normalize = false;
            registry.register(subject, &source, normalize).await?;
            // The registration returns only the id, not the new version number.
            let restored = registry.lookup(subject, &source, normalize).await?;
            renumbered.extend(restored.map(|restored| ((subject.clone(), *version), restored.version)));
            Ok(())
        }
        RegistryChange::Level { subject, before, .. } => {
            match registry.set_level(subject.as_deref(), before.as_deref().and_then(Level::from_name)).await {
                // There is no level left to remove.
                Err(error) if error.is_not_found() && before.is_none() => Ok(()),
                outcome => outcome,
            }
        }
    }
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

/// Reverts changes from last to first, up to the first failure. The report starts with their [`values`], and keeps the
/// restored ones.
pub async fn send(
    registry: &Registry,
    changes: &[RegistryChange],
    report: &mut Report<RestoredValue>,
) -> Result<(), OpsError> {
    let mut renumbered = BTreeMap::new();
    for (index, change) in changes.iter().rev().enumerate() {
        let applied = apply(registry, change, &mut renumbered).await;
        // A second undo cannot continue, because a registration replaces the soft-deleted version.
        let with_advice = |error: Error| match renumbered.is_empty() {
            true => error,
            false => error.with_hint(format!("an outdated schema may now be the latest; {BY_HAND}")),
        };
        match applied.map_err(with_advice) {
            Ok(()) => {}
            Err(error) if error.may_have_been_done() => return Err(error.into()),
            Err(error) => {
                let target = report.items.split_off(index).swap_remove(0).target;
                report.failures.push(Failure::of_service(target, &error));
                break;
            }
        }
    }
    Ok(())
}
