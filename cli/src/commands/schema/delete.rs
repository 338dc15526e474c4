//! `kr schema delete`: deletes subjects or single versions, softly or permanently.

use std::collections::BTreeSet;

use kr_client::undo::{RegistryChange, UndoData};
use kr_maps::CollectMap;
use kr_ops::change::DeletedSchemas;
use kr_ops::subject_settings::loss_of_others;
use kr_registry::{Deleted, Error, Registry, Version};
use kr_schema::Level;
use kr_text::shell::operand;

use super::source::{failure, parse_subject};
use crate::commands::prelude::*;
use crate::context::open_change::record_completed_part;

declare!("schema delete", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr schema delete orders-value@3
  kr schema delete orders-key orders-value --dry-run
  kr schema delete orders-value --permanent --yes";

/// Arguments of `kr schema delete`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DeleteArgs {
    /// SUBJECT for all its versions, or SUBJECT@VERSION
    #[arg(value_name = "SUBJECT", required = true, value_parser = parse_subject)]
    #[arg(add = Names::SUBJECTS, add = Dash::PipedNames)]
    names: Vec<String>,
    /// Also remove the schemas, so that records with their ids can no longer be decoded
    #[arg(long)]
    permanent: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct SchemaDeleteRow {
    subject: String,
    /// Numbers of the deleted versions.
    versions: Vec<i32>,
    /// Ids of their schemas, in the same order.
    ids: Vec<i32>,
    permanent: bool,
    /// Name on the command line.
    #[serde(skip)]
    target: String,
    /// True if the whole subject is deleted.
    #[serde(skip)]
    is_whole: bool,
    /// Versions of the subject that are not deleted yet.
    #[serde(skip)]
    live: Vec<i32>,
    /// Soft-deleted version that `@latest` may also mean, because it is newer than all others.
    #[serde(skip)]
    deleted_latest: Option<i32>,
    /// Level of the subject, which is deleted with it.
    #[serde(skip)]
    level: Option<Level>,
}

impl Item for SchemaDeleteRow {
    const KIND: &'static str = "kr.schema.delete/v1";
    const COLUMNS: Columns<Self> = &[
        ("SUBJECT", |row| Cell::text(&row.subject)),
        ("VERSIONS", |row| Cell::list(&row.versions)),
        ("IDS", |row| Cell::list(&row.ids)),
        ("OUTCOME", |row| Cell::done(if row.permanent { "deleted permanently" } else { "soft-deleted" })),
    ];
    const IF_EMPTY: &str = "nothing to delete";
}

published!(SchemaDeleteRow, "schema delete");

impl SchemaDeleteRow {
    /// Reads the versions that a name selects; none if they do not exist.
    async fn read(registry: &Registry, target: &str, permanent: bool) -> Result<Self, Error> {
        let (subject, wanted) = Version::split(target);
        let live = registry.versions(subject, Deleted::Hidden).await?;
        let mut versions =
            if permanent { registry.versions(subject, Deleted::Included).await? } else { live.clone() };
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
            permanent,
            target: target.to_owned(),
            is_whole: wanted.is_none(),
            live,
            deleted_latest,
            level,
        })
    }

    /// Returns the reason why the registry would refuse the deletion after those of the `earlier` rows.
    async fn obstacle(&self, registry: &Registry, earlier: &[Self]) -> Option<Failure> {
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
            return Some(if self.permanent {
                missing
            } else {
                missing.hint("to remove what is soft-deleted, use --permanent")
            });
        }
        if !self.permanent && !registry.has_soft_deletion() {
            let message =
                format!("cannot soft-delete {}: this API of Apicurio only deletes permanently", self.target);
            let hint = "use --permanent, or the path /apis/ccompat/v7 in schema.registry.url";
            return Some(Failure::new("NO_SOFT_DELETION", &self.target, message).hint(hint));
        }
        for number in &self.versions {
            let referrers = registry.referrers(&self.subject, *number).await.ok()?;
            if let Some(id) = referrers.iter().find(|id| earlier.iter().all(|row| !row.ids.contains(id))) {
                let message = format!("cannot delete {}@{number}: schema {id} refers to it", self.subject);
                let hint =
                    format!("delete the versions with that schema first; `kr schema show {id}` lists them");
                return Some(Failure::new("STILL_REFERENCED", &self.target, message).hint(hint));
            }
        }
        None
    }

    /// Returns the refusal of a permanent deletion if the row has become a soft deletion, which comes first.
    async fn send(&mut self, registry: &Registry) -> Result<Option<Error>, Error> {
        let version = if self.is_whole { None } else { self.versions.first().copied() };
        let needs_soft_deletion =
            registry.has_soft_deletion() && self.versions.iter().any(|number| self.live.contains(number));
        if needs_soft_deletion {
            registry.delete(&self.subject, version, false).await?;
        }
        if !self.permanent {
            return Ok(None);
        }

        let Err(error) = registry.delete(&self.subject, version, true).await else { return Ok(None) };
        if !needs_soft_deletion {
            return Err(error);
        }
        let error = error.map_message(|message| format!("{message}; it is now soft-deleted"));
        self.permanent = error.may_have_been_done();
        if self.permanent { Err(error) } else { Ok(Some(error)) }
    }
}

/// Returns the subjects that lose their last version.
fn emptied_subjects(rows: &[SchemaDeleteRow]) -> BTreeSet<&str> {
    let is_emptied = |row: &&SchemaDeleteRow| {
        let is_deleted = |version| {
            rows.iter().any(|other| other.subject == row.subject && other.versions.contains(version))
        };
        !row.live.is_empty() && row.live.iter().all(is_deleted)
    };
    rows.iter().filter(is_emptied).map(|row| row.subject.as_str()).collect()
}

/// Returns the data to undo deletions. The versions of a subject stand together, in the place of its last deletion.
fn undo_of(rows: &[SchemaDeleteRow]) -> Vec<RegistryChange> {
    let mut changes = Vec::new();
    for (index, row) in rows.iter().enumerate() {
        let is_last = rows[index + 1..].iter().all(|later| later.subject != row.subject || later.permanent);
        if is_last && !row.permanent {
            changes.extend(undo_of_subject(row, rows));
        }
    }
    changes
}

/// Returns the data to undo all deletions in the subject of `row`. An undo registers the schemas again. That makes them the
/// latest versions, so it is right only for those that were.
fn undo_of_subject(row: &SchemaDeleteRow, rows: &[SchemaDeleteRow]) -> Vec<RegistryChange> {
    let of_subject = rows.iter().filter(|other| other.subject == row.subject);
    let (permanent, soft): (Vec<_>, Vec<_>) = of_subject.partition(|other| other.permanent);
    let is_kept = |version: &&i32| permanent.iter().all(|other| !other.versions.contains(version));
    let kept: Vec<&i32> = row.live.iter().filter(is_kept).collect();
    let deleted_ids = soft.iter().flat_map(|other| other.versions.iter().zip(&other.ids)).collect_map();
    let deleted = |version: &i32| {
        let id = **deleted_ids.get(version)?;
        Some(RegistryChange::Deleted { subject: row.subject.clone(), version: *version, id })
    };
    let mut changes: Vec<RegistryChange> = kept.iter().copied().rev().map_while(deleted).collect();

    let deletes_all_versions = changes.len() == kept.len();
    if deletes_all_versions && let Some(level) = row.level {
        changes.push(RegistryChange::Level {
            subject: Some(row.subject.clone()),
            before: Some(level.name().to_owned()),
            after: None,
        });
    }
    changes
}

/// Runs `kr schema delete`.
pub async fn run(args: &DeleteArgs, context: &mut Context) -> Result<Exit, CliError> {
    let registry = context.required_registry()?;
    let mut report = Report::<SchemaDeleteRow>::default();
    let mut seen = BTreeSet::new();
    let unique_names = args.names.iter().filter(|name| seen.insert(*name));
    for name in unique_names {
        match SchemaDeleteRow::read(&registry, name, args.permanent).await {
            Ok(row) => match row.obstacle(&registry, &report.items).await {
                Some(obstacle) => report.failures.push(obstacle),
                None => report.items.push(row),
            },
            Err(error) => report.failures.push(failure(name, error)?),
        }
    }

    let deleted = |row: &SchemaDeleteRow| DeletedSchemas {
        target: row.target.clone(),
        ids: row.ids.clone(),
        is_permanent: row.permanent,
    };
    let mut intent = Intent::from(Change::DeleteSchemas(report.items.iter().map(deleted).collect()));
    for subject in emptied_subjects(&report.items) {
        intent.findings.extend(loss_of_others(&registry, subject).await?);
    }
    let reviewed = change::review(context, intent).await?;

    change::make(context, &reviewed, &args.change, report, async |context, report| {
        for mut row in std::mem::take(&mut report.items) {
            match row.send(&registry).await {
                Ok(refusal) => {
                    let target = row.target.clone();
                    report.items.push(row);
                    // Undo data is recorded after each deletion instead of returned, so that it survives an interrupt.
                    let changes = undo_of(&report.items);
                    record_completed_part(context, UndoData::Registry { urls: registry.urls(), changes });
                    report.failures.extend(refusal.map(|error| failure(&target, error)).transpose()?);
                }
                Err(error) => report.failures.push(failure(&row.target, error)?),
            }
        }
        Ok(None)
    })
    .await
}
