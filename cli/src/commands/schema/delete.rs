//! `kr schema delete`: deletes subjects or single versions, softly or permanently.

use std::collections::BTreeSet;

use kr_ops::report::failure_of_subject;
use kr_ops::schema_deletion::{DeletedSchemas, emptied_subjects};
use kr_ops::send::Target;
use kr_ops::subject_settings::loss_of_others;

use super::source::parse_subject;
use crate::commands::prelude::*;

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

/// Runs `kr schema delete`.
pub async fn run(args: &DeleteArgs, context: &mut Context) -> Result<Exit, CliError> {
    let registry = context.required_registry()?;
    let mut report = Report::<SchemaDeleteRow>::default();
    let mut deletions = Vec::new();
    let mut seen = BTreeSet::new();
    for name in args.names.iter().filter(|name| seen.insert(*name)) {
        match DeletedSchemas::read(&registry, name, args.permanent).await {
            Ok(deletion) => match deletion.obstacle(&registry, &deletions).await {
                Some(obstacle) => report.failures.push(obstacle),
                None => deletions.push(deletion),
            },
            Err(error) => report.failures.push(failure_of_subject(name, error)?),
        }
    }

    let mut intent = Intent::from(Change::DeleteSchemas(deletions.clone()));
    for subject in emptied_subjects(&deletions) {
        intent.findings.extend(loss_of_others(&registry, subject).await?);
    }
    let reviewed = ChangeRun::review(context, intent, args.change).await?;
    reviewed
        .send(context, &mut report, |report, sent| {
            for DeletedSchemas { target, subject, versions, ids, is_permanent, .. } in deletions.drain(..) {
                // A permanent deletion starts with a soft one, which stays if the second request fails.
                let target = Target::Named(target);
                if sent.is_made(&target) || sent.changed.contains(&target) {
                    let permanent = is_permanent && sent.is_made(&target);
                    report.items.push(SchemaDeleteRow { subject, versions, ids, permanent });
                }
            }
        })
        .await?;
    context.show(&report)
}
