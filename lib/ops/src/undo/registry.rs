//! Undo of changes to a schema registry, which needs no broker.
//!
//! An added version is soft-deleted. A soft-deleted one is registered again with a new number. It keeps its id, unless it
//! refers to another restored version.

use std::collections::BTreeMap;

use kr_client::undo::RegistryChange;
use kr_registry::{Deleted, Error, Registry, Version};
use kr_schema::Level;

use super::value::RestoredValue;
use crate::error::OpsError;
use crate::report::{Failure, Report};
use crate::send::Target;

/// Compares the registry with the result of a change. Fails if the version of the change no longer exists, not even as a
/// soft-deleted one.
async fn compare(registry: &Registry, change: &RegistryChange) -> Result<RestoredValue, OpsError> {
    let (subject, version, id) = match change {
        RegistryChange::Registered { subject, version, id }
        | RegistryChange::Deleted { subject, version, id } => (subject, *version, *id),
        RegistryChange::Level { subject, before, after } => {
            let now = registry.own_level(subject.as_deref()).await?.map(Level::name);
            let show = |level: Option<&str>| level.unwrap_or("not set").to_owned();
            return Ok(RestoredValue {
                target: format!("compatibility level of {}", subject.as_deref().unwrap_or("the registry")),
                object: Target::Named(subject.clone().unwrap_or_default()),
                now: show(now),
                then: show(before.as_deref()),
                is_as_left: now == after.as_deref() || now == before.as_deref(),
            });
        }
    };

    let target = format!("{subject}@{version}");
    match registry.version_with(subject, Version::Number(version), Deleted::Included).await {
        Ok(found) if found.id == id => {}
        Err(error) if !error.is_not_found() => return Err(error.into()),
        _ => return Err(OpsError::failed(format!("{target} with schema {id} no longer exists"))),
    }

    let live = registry.versions(subject, Deleted::Hidden).await?;
    let is_live = live.contains(&version);
    let is_newest = live.iter().all(|other| *other <= version);
    let was_added = matches!(change, RegistryChange::Registered { .. });
    Ok(RestoredValue {
        target,
        object: Target::Named(subject.clone()),
        now: format!(
            "{}{}",
            if is_live { "registered" } else { "soft-deleted" },
            if is_newest { "" } else { ", with later versions" }
        ),
        then: if was_added { "soft-deleted" } else { "registered again as a new version" }.to_owned(),
        is_as_left: is_live == was_added && is_newest,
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

/// Reverts changes from last to first, up to the first failure. The report starts with their [`values`], and keeps the
/// restored ones.
pub async fn send(
    registry: &Registry,
    changes: &[RegistryChange],
    report: &mut Report<RestoredValue>,
) -> Result<(), OpsError> {
    let mut renumbered = BTreeMap::new();
    for (index, change) in changes.iter().rev().enumerate() {
        match apply(registry, change, &mut renumbered).await {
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
