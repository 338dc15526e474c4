//! Checks before the undo of changes to a schema registry.
//!
//! Deleted versions return one by one, from the oldest. If the registry rejected a later one, an outdated schema would stay
//! the latest.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::undo::RegistryChange;
use kr_registry::{Deleted, Error, Registry, SubjectVersion, Version};
use kr_schema::{Level, Schema};
use kr_text::shell::operand;

use crate::error::OpsError;
use crate::finding::Finding;
use crate::schema_deletion::BY_HAND;
use crate::subject_settings::{loss_of_level, loss_of_others};

/// Returns the consequences for the settings that the undo removes, although the change has not made them.
pub async fn side_effects(registry: &Registry, changes: &[RegistryChange]) -> Result<Vec<Finding>, OpsError> {
    let mut findings = Vec::new();
    let mut added: BTreeMap<&str, BTreeSet<i32>> = BTreeMap::new();
    let mut new_levels = BTreeSet::new();
    for change in changes {
        match change {
            RegistryChange::Registered { subject, version, .. } => {
                added.entry(subject).or_default().insert(*version);
            }
            RegistryChange::Level { subject: Some(subject), before: None, .. } => {
                new_levels.insert(subject.as_str());
                findings.extend(loss_of_others(registry, subject).await?);
            }
            _ => {}
        }
    }

    for (subject, versions) in added.into_iter().filter(|(subject, _)| !new_levels.contains(subject)) {
        let live = registry.versions(subject, Deleted::Hidden).await?;
        if !live.is_empty() && live.iter().all(|version| versions.contains(version)) {
            findings.extend(loss_of_level(registry, subject).await?);
            findings.extend(loss_of_others(registry, subject).await?);
        }
    }
    Ok(findings)
}

/// Fails if the registry would reject one of the versions that the undo of the change `id` registers again.
pub async fn require_restorable(
    registry: &Registry,
    id: &str,
    changes: &[RegistryChange],
) -> Result<(), OpsError> {
    let mut restored: BTreeMap<&str, Vec<SubjectVersion>> = BTreeMap::new();
    let mut restored_levels = BTreeMap::new();
    for change in changes.iter().rev() {
        match change {
            RegistryChange::Deleted { subject, version, .. } => {
                let deleted =
                    registry.version_with(subject, Version::Number(*version), Deleted::Included).await?;
                require_references(registry, &deleted, &restored).await?;
                restored.entry(subject).or_default().push(deleted);
            }
            RegistryChange::Level { subject: Some(subject), before: Some(level), .. } => {
                restored_levels.extend(Level::from_name(level).map(|level| (subject.as_str(), level)));
            }
            _ => {}
        }
    }

    for (subject, versions) in restored {
        let restored_level = restored_levels.get(subject).copied();
        let (level, version) = match first_rejected(registry, subject, &versions, restored_level).await {
            Ok(Some(rejected)) => rejected,
            Err(error) if error.is_unavailable() => return Err(error.into()),
            // The user may not read the level, or only the registry understands the schemas.
            Ok(None) | Err(_) => continue,
        };

        let allow = format!("run `kr schema compatibility set {} NONE`", operand(subject));
        // The undo would replace NONE by the level of the deleted subject.
        let restore =
            if restored_level.is_some() { BY_HAND.to_owned() } else { format!("run `kr undo {id}`") };
        let message = format!(
            "did not undo {id}: {subject}@{version} is not {} compatible with the versions before it",
            level.name()
        );
        return Err(OpsError::failed(message)
            .hint(format!("first {allow}"))
            .hint(format!("then {restore}"))
            .hint(format!("finally, go back to the level {}", level.name())));
    }
    Ok(())
}

/// Fails if a version refers to one that is deleted, and that is not `restored` before it.
async fn require_references(
    registry: &Registry,
    deleted: &SubjectVersion,
    restored: &BTreeMap<&str, Vec<SubjectVersion>>,
) -> Result<(), OpsError> {
    for (written, reference) in deleted.source.references.iter().zip(deleted.source.qualified_references()) {
        let returning = restored.get(written.subject.as_str()).map(Vec::as_slice).unwrap_or_default();
        if returning.iter().any(|other| other.version == written.version) {
            continue;
        }

        let found = registry.version(&reference.subject, Version::Number(reference.version)).await;
        if found.as_ref().is_err_and(Error::is_not_found) {
            let message = format!(
                "cannot restore {}@{}: it refers to {}@{}, which is deleted or has a new version number",
                deleted.subject, deleted.version, reference.subject, reference.version
            );
            return Err(OpsError::failed(message).hint(BY_HAND));
        }
    }
    Ok(())
}

/// Returns the level of a subject with the first of the `restored` versions that it does not allow.
async fn first_rejected(
    registry: &Registry,
    subject: &str,
    restored: &[SubjectVersion],
    level: Option<Level>,
) -> Result<Option<(Level, i32)>, Error> {
    let level = match level {
        Some(level) => level,
        None => registry.level(subject).await?,
    };

    let live = registry.versions(subject, Deleted::Hidden).await?;
    let skipped = if level.is_transitive() { 0 } else { live.len().saturating_sub(1) };
    let mut history: Vec<(i32, Arc<Schema>)> = Vec::new();
    for &number in &live[skipped..] {
        let version = registry.version(subject, Version::Number(number)).await?;
        history.push((number, registry.parse(&version.source).await?));
    }

    for version in restored {
        let schema = registry.parse(&version.source).await?;
        let earlier: Vec<(i32, &Schema)> =
            history.iter().map(|(number, schema)| (*number, &**schema)).collect();
        if !level.check(&schema, &earlier).is_empty() {
            return Ok(Some((level, version.version)));
        }
        history.push((version.version, schema));
    }
    Ok(None)
}
