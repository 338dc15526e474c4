//! `kr schema list`: lists subjects with their latest versions, or all versions.

use kr_maps::CollectMap;
use kr_ops::report::failure_of_subject;
use kr_ops::topic::pattern::NamePattern;
use kr_registry::{Deleted, Error, Listing, Registry, SubjectVersion, Version};
use tokio::task::JoinSet;

use super::source::{parse_subject, similar_subject};
use crate::commands::prelude::*;
use crate::context::unmatched::{Matching, wildcard_hint};
use crate::output::Incomplete;

declare!("schema list", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr schema list
  kr schema list orders-value
  kr schema list --prefix orders --versions --deleted";

/// Number of subjects that are requested at the same time.
const PARALLEL_SUBJECTS: usize = 8;

/// Arguments of `kr schema list`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ListArgs {
    /// List the versions of this subject
    #[arg(value_name = "SUBJECT", value_parser = parse_subject)]
    #[arg(add = Names::SUBJECTS, add = Dash::PipedNames)]
    subject: Option<String>,
    /// Treat SUBJECT as a regular expression that matches whole names
    #[arg(long, requires = "subject", conflicts_with = "prefix")]
    regex: bool,
    /// Treat SUBJECT as a name prefix
    #[arg(long, requires = "subject")]
    prefix: bool,
    /// List all versions, not only the latest of each subject
    #[arg(long)]
    versions: bool,
    /// Include soft-deleted subjects and versions
    #[arg(long)]
    deleted: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
struct SchemaRow {
    subject: String,
    version: i32,
    /// Id of the schema, which records contain.
    id: i32,
    /// `AVRO`, `PROTOBUF` or `JSON`.
    format: &'static str,
    /// Versions that the schema refers to directly, as `SUBJECT@VERSION`.
    references: Vec<String>,
    /// True if the version is soft-deleted.
    deleted: bool,
}

impl SchemaRow {
    fn of(version: SubjectVersion, deleted: bool) -> Self {
        let SubjectVersion { subject, version, id, source, .. } = version;
        let references =
            source.references.iter().map(|to| format!("{}@{}", to.subject, to.version)).collect();
        Self { subject, version, id, format: source.format.schema_type(), references, deleted }
    }
}

impl Item for SchemaRow {
    const KIND: &'static str = "kr.schema.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("SUBJECT", |row| Cell::text(&row.subject)),
        ("VERSION", |row| Cell::number(row.version)),
        ("ID", |row| Cell::number(row.id)),
        ("FORMAT", |row| Cell::text(row.format)),
        ("DELETED", |row| Cell::yes_or_no(row.deleted).styled_if(row.deleted, TextStyle::Warning)),
        ("REFERENCES", |row| Cell::list(&row.references)),
    ];
    const IF_EMPTY: &str = "no subjects";
}

published!(SchemaRow, "schema list");

/// Runs `kr schema list`. An exact subject name lists all versions of that subject.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let pattern =
        args.subject.as_ref().map(|name| NamePattern::read(name, args.regex, args.prefix)).transpose()?;
    let registry = context.required_registry()?;
    let deleted = if args.deleted { Deleted::Included } else { Deleted::Hidden };

    if let Some(NamePattern::Literal(subject)) = &pattern {
        let wants_all_versions = true;
        let rows = rows_of(&registry, subject, wants_all_versions, deleted).await?;
        if rows.is_empty() {
            let error = CliError::failed(format!("there is no subject \"{subject}\""));
            if subject.contains('*') {
                return Err(error.hint(wildcard_hint("subject")));
            }
            return Err(similar_subject(&registry, subject).await.into_iter().fold(error, CliError::hint));
        }
        return context.show_list(Report::of(rows));
    }

    let Listing { items: mut subjects, may_be_cut } = registry.subjects(deleted).await?;
    if may_be_cut {
        let message = format!(
            "subjects may be missing: the registry returned {}, a common limit, and does not support paging",
            subjects.len()
        );
        context.note_incomplete(Incomplete { subject: "subjects".to_owned(), needs: None, message });
    }
    subjects.retain(|subject| pattern.as_ref().is_none_or(|pattern| pattern.matches(subject)));
    let is_unmatched = subjects.is_empty();

    let mut report = Report::default();
    if !args.versions && subjects.len() > PARALLEL_SUBJECTS {
        subjects = add_latest_in_bulk(&registry, subjects, &mut report.items).await;
    }
    add_each_subject(&registry, subjects, args.versions, deleted, &mut report).await?;

    report.items.sort_by(|a, b| (&a.subject, a.version).cmp(&(&b.subject, b.version)));
    report.failures.sort_by(|a, b| a.target.cmp(&b.target));
    let exit = context.show_list(report)?;
    if is_unmatched && let Some(name) = &args.subject {
        context.note_unmatched("subject", name, Matching::from_options(args.regex, args.prefix));
    }
    Ok(exit)
}

/// Adds the latest versions of many subjects to `rows` with one request. Returns the subjects that the response lacks.
async fn add_latest_in_bulk(
    registry: &Registry,
    subjects: Vec<String>,
    rows: &mut Vec<SchemaRow>,
) -> Vec<String> {
    let listed = registry.latest_versions().await.unwrap_or_default();
    let mut latest = listed.into_iter().map(|version| (version.subject.clone(), version)).collect_map();

    let mut missing = Vec::new();
    for subject in subjects {
        match latest.remove(&subject) {
            Some(version) => rows.push(SchemaRow::of(version, false)),
            None => missing.push(subject),
        }
    }
    missing
}

/// Requests each subject separately, at most [`PARALLEL_SUBJECTS`] at a time, and adds the results to the report.
async fn add_each_subject(
    registry: &Registry,
    subjects: Vec<String>,
    wants_all_versions: bool,
    deleted: Deleted,
    report: &mut Report<SchemaRow>,
) -> Result<(), CliError> {
    let mut subjects = subjects.into_iter();
    let mut running = JoinSet::new();
    loop {
        for subject in subjects.by_ref().take(PARALLEL_SUBJECTS - running.len()) {
            let registry = registry.clone();
            running.spawn(async move {
                (rows_of(&registry, &subject, wants_all_versions, deleted).await, subject)
            });
        }
        let Some(finished) = running.join_next().await else { return Ok(()) };
        match finished.map_err(|error| CliError::internal("a request has failed").caused_by(error))? {
            (Ok(rows), _) => report.items.extend(rows),
            (Err(error), subject) => report.failures.push(failure_of_subject(&subject, error)?),
        }
    }
}

/// Returns all versions of a subject, or the latest one. That is a deleted one only if all are.
async fn rows_of(
    registry: &Registry,
    subject: &str,
    wants_all: bool,
    deleted: Deleted,
) -> Result<Vec<SchemaRow>, Error> {
    let live = registry.versions(subject, Deleted::Hidden).await?;
    let mut numbers = match deleted == Deleted::Included && (wants_all || live.is_empty()) {
        true => registry.versions(subject, deleted).await?,
        false => live.clone(),
    };
    if !wants_all {
        numbers.drain(..numbers.len().saturating_sub(1));
    }
    let mut rows = Vec::new();
    for number in numbers {
        let version = registry.version_with(subject, Version::Number(number), deleted).await?;
        rows.push(SchemaRow::of(version, !live.contains(&number)));
    }
    Ok(rows)
}
