//! Undo of changes to a schema registry, which needs no broker.
//!
//! An added version is soft-deleted. A soft-deleted one is registered again with a new number. It keeps its id, unless it
//! refers to another restored version.

use std::collections::BTreeMap;

use kr_client::journal::JournalEntry;
use kr_client::undo::RegistryChange;
use kr_registry::{Deleted, Error, Registry, Version};
use kr_schema::Level;

use super::undo_plan::RestoredValue;
use crate::commands::prelude::*;

/// Returns the selected registry if it is the one with these URLs, on which the change was made.
pub fn select(entry: &JournalEntry, urls: &[String], context: &mut Context) -> Result<Registry, CliError> {
    match context.registry()? {
        Some(registry) if registry.urls().iter().any(|url| urls.contains(url)) => Ok(registry),
        _ => {
            let urls = urls.join(",");
            let option = kr_text::shell::option("--schema-registry-url", &urls);
            let message =
                format!("{} was made on the schema registry {urls}, which is not selected", entry.id);
            Err(CliError::new(Kind::Refused, message).hint(format!("select its context, or use {option}")))
        }
    }
}

/// Returns the operation that reverts a change.
pub fn operation(change: &RegistryChange) -> Operation {
    match change {
        RegistryChange::Registered { .. } => Operation::SCHEMA_DELETE,
        RegistryChange::Deleted { .. } => Operation::SCHEMA_REGISTER,
        RegistryChange::Level { .. } => Operation::SCHEMA_COMPATIBILITY,
    }
}

/// Compares the registry with the result of a change.
pub async fn compare(registry: &Registry, change: &RegistryChange) -> Result<RestoredValue, CliError> {
    let (subject, version, id) = match change {
        RegistryChange::Registered { subject, version, id }
        | RegistryChange::Deleted { subject, version, id } => (subject, *version, *id),
        RegistryChange::Level { subject, before, after } => {
            let now = registry.own_level(subject.as_deref()).await?.map(Level::name);
            let show = |level: Option<&str>| level.unwrap_or("not set").to_owned();
            return Ok(RestoredValue {
                target: format!("compatibility level of {}", subject.as_deref().unwrap_or("the registry")),
                owner: None,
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
        _ => return Err(CliError::failed(format!("{target} with schema {id} no longer exists"))),
    }
    let live = registry.versions(subject, Deleted::Hidden).await?;
    let (is_live, is_newest) = (live.contains(&version), live.iter().all(|other| *other <= version));
    let was_added = matches!(change, RegistryChange::Registered { .. });
    Ok(RestoredValue {
        target,
        owner: None,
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
pub async fn apply(
    registry: &Registry,
    change: &RegistryChange,
    renumbered: &mut BTreeMap<(String, i32), i32>,
) -> Result<(), Error> {
    match change {
        RegistryChange::Registered { subject, version, .. } => {
            match registry.delete(subject, Some(*version), false).await {
                Err(error) if error.is_not_found() => Ok(()),
                outcome => outcome,
            }
        }
        RegistryChange::Deleted { subject, version, .. } => {
            let mut source =
                registry.version_with(subject, Version::Number(*version), Deleted::Included).await?.source;
            for to in &mut source.references {
                to.version = renumbered.get(&(to.subject.clone(), to.version)).copied().unwrap_or(to.version);
            }
            registry.register(subject, &source, false).await?;
            let restored = registry.lookup(subject, &source, false).await?;
            renumbered.extend(restored.map(|restored| ((subject.clone(), *version), restored.version)));
            Ok(())
        }
        RegistryChange::Level { subject, before, .. } => {
            match registry.set_level(subject.as_deref(), before.as_deref().and_then(Level::from_name)).await {
                Err(error) if error.is_not_found() && before.is_none() => Ok(()),
                outcome => outcome,
            }
        }
    }
}
