//! Plans the deletion of subjects and their versions, and derives its undo.

use std::collections::BTreeSet;

use kr_client::undo::RegistryChange;
use kr_maps::CollectMap;
use kr_registry::{Deleted, Error, Registry, Version};
use kr_schema::Level;
use kr_text::shell::operand;

use crate::report::Failure;

/// Advice for versions that an undo cannot register.
pub const BY_HAND: &str = "register the missing versions with `kr schema register`; `kr schema list --deleted --versions` shows their ids, and `kr schema show ID --text` their schemas";

/// Versions of a subject to delete.
#[derive(Clone, Debug)]
pub struct DeletedSchemas {
    /// Subject, or subject and version, as the user has named them.
    pub target: String,
    /// Name of the subject.
    pub subject: String,
    /// Numbers of the versions.
    pub versions: Vec<i32>,
    /// Schema id of each version.
    pub ids: Vec<i32>,
    /// True if the registry forgets the schemas.
    pub is_permanent: bool,
    /// True if the whole subject is deleted.
    pub(crate) is_whole: bool,
    /// Versions of the subject that are not deleted yet.
    pub(crate) live: Vec<i32>,
    /// Soft-deleted version that `@latest` may also mean, because it is newer than all others.
    deleted_latest: Option<i32>,
    /// Level of the subject, which is deleted with it.
    level: Option<Level>,
}

impl DeletedSchemas {
    /// Reads the versions that a name selects; none if they do not exist.
    pub async fn read(registry: &Registry, target: &str, is_permanent: bool) -> Result<Self, Error> {
        let (subject, wanted) = Version::split(target);
        let live = registry.versions(subject, Deleted::Hidden).await?;
        let mut versions =
            if is_permanent { registry.versions(subject, Deleted::Included).await? } else { live.clone() };
        let is_by_latest = matches!(wanted, Some(Version::Latest));
        let deleted_latest = versions.last().copied().filter(|newest| is_by_latest && !live.contains(newest));
        versions.retain(|number| match wanted {
            None => true,
            Some(Version::Latest) => live.last() == Some(number),
            Some(Version::Number(wanted)) => *number == wanted,
        });
        let mut ids = Vec::new();
        for number in &versions {
            ids.push(registry.version_with(subject, Version::Number(*number), Deleted::Included).await?.id);
        }
        let level = registry.own_level(Some(subject)).await.ok().flatten();
        Ok(Self {
            subject: subject.to_owned(),
            versions,
            ids,
            is_permanent,
            target: target.to_owned(),
            is_whole: wanted.is_none(),
            live,
            deleted_latest,
            level,
        })
    }

    /// Returns the reason why the registry would refuse the deletion after those of the `earlier` ones.
    pub async fn obstacle(&self, registry: &Registry, earlier: &[Self]) -> Option<Failure> {
        if let (Some(deleted), Some(live)) = (self.deleted_latest, self.live.last()) {
            let message = format!(
                "did not delete {}: it can mean version {deleted}, which is soft-deleted, or version {live}, which is not",
                self.target
            );
            let name = operand(&format!("{}@{deleted}", self.subject));
            let hint = format!("specify the number, as in `kr schema delete --permanent {name}`");
            return Some(Failure::new("AMBIGUOUS_VERSION", &self.target, message).hint(hint));
        }
        if self.versions.is_empty() {
            let message = match self.is_whole {
                true => format!("there is no subject \"{}\"", self.subject),
                false => format!("there is no version {}", self.target),
            };
            let missing = Failure::new("NOT_FOUND", &self.target, message);
            return Some(if self.is_permanent {
                missing
            } else {
                missing.hint("to remove what is soft-deleted, use --permanent")
            });
        }
        if !self.is_permanent && !registry.has_soft_deletion() {
            let message =
                format!("cannot soft-delete {}: this API of Apicurio only deletes permanently", self.target);
            let hint = "use --permanent, or the path /apis/ccompat/v7 in schema.registry.url";
            return Some(Failure::new("NO_SOFT_DELETION", &self.target, message).hint(hint));
        }
        for number in &self.versions {
            let referrers = registry.referrers(&self.subject, *number).await.ok()?;
            if let Some(id) =
                referrers.iter().find(|id| earlier.iter().all(|deletion| !deletion.ids.contains(id)))
            {
                let message = format!("cannot delete {}@{number}: schema {id} refers to it", self.subject);
                let hint =
                    format!("delete the versions with that schema first; `kr schema show {id}` lists them");
                return Some(Failure::new("STILL_REFERENCED", &self.target, message).hint(hint));
            }
        }
        None
    }
}

/// Returns the subjects that lose their last version.
pub fn emptied_subjects(deletions: &[DeletedSchemas]) -> BTreeSet<&str> {
    let is_emptied = |deletion: &&DeletedSchemas| {
        let is_deleted = |version| {
            deletions
                .iter()
                .any(|other| other.subject == deletion.subject && other.versions.contains(version))
        };
        !deletion.live.is_empty() && deletion.live.iter().all(is_deleted)
    };
    deletions.iter().filter(is_emptied).map(|deletion| deletion.subject.as_str()).collect()
}

/// Returns the data to undo deletions. The versions of a subject stand together, in the place of its last deletion.
pub(crate) fn undo_of(deletions: &[DeletedSchemas]) -> Vec<RegistryChange> {
    let mut changes = Vec::new();
    for (index, deletion) in deletions.iter().enumerate() {
        let is_last = deletions[index + 1..]
            .iter()
            .all(|later| later.subject != deletion.subject || later.is_permanent);
        if is_last && !deletion.is_permanent {
            changes.extend(undo_of_subject(deletion, deletions));
        }
    }
    changes
}

/// Returns the data to undo all deletions in the subject of `deletion`. An undo registers the schemas again. That makes them the
/// latest versions, so it is right only for those that were.
fn undo_of_subject(deletion: &DeletedSchemas, deletions: &[DeletedSchemas]) -> Vec<RegistryChange> {
    let of_subject = deletions.iter().filter(|other| other.subject == deletion.subject);
    let (permanent, soft): (Vec<_>, Vec<_>) = of_subject.partition(|other| other.is_permanent);
    let is_kept = |version: &&i32| permanent.iter().all(|other| !other.versions.contains(version));
    let kept: Vec<&i32> = deletion.live.iter().filter(is_kept).collect();
    let deleted_ids = soft.iter().flat_map(|other| other.versions.iter().zip(&other.ids)).collect_map();
    let deleted = |version: &i32| {
        let id = **deleted_ids.get(version)?;
        Some(RegistryChange::Deleted { subject: deletion.subject.clone(), version: *version, id })
    };
    let mut changes: Vec<RegistryChange> = kept.iter().copied().rev().map_while(deleted).collect();

    let deletes_all_versions = changes.len() == kept.len();
    if deletes_all_versions && let Some(level) = deletion.level {
        changes.push(RegistryChange::Level {
            subject: Some(deletion.subject.clone()),
            before: Some(level.name().to_owned()),
            after: None,
        });
    }
    changes
}
