//! `kr undo show` and `apply`: compare the current state with the journal, and undo a change.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::journal::JournalEntry;
use kr_client::undo::{RegistryChange, UndoData};
use kr_registry::Registry;
use kr_text::shell;

use super::undo_plan::{RestoredValue, UndoPlan};
use super::{find_change, parts, registry, review};
use crate::cluster_identity::cluster_identity;
use crate::commands::prelude::*;

/// Maximum number of objects that an error names.
const NAMES_MAX: usize = 10;

/// Arguments of `kr undo show`.
#[derive(Debug, Args)]
pub struct ShowArgs {
    /// Id of the change or its first characters, or `last`
    id: String,
}

/// Arguments of `kr undo apply`.
#[derive(Debug, Args)]
pub struct ApplyArgs {
    /// Id of the change or its first characters, or `last`
    id: String,
    /// Undo the change even if someone has changed the same thing since
    #[arg(long = "unsafe", alias = "anyway")]
    anyway: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct UndoRow {
    /// Object to restore.
    target: String,
    /// Current value.
    now: String,
    /// Value after the undo.
    then: String,
    /// True if the object was modified after the change.
    changed_since: bool,
}

impl Item for UndoRow {
    const KIND: &'static str = "kr.undo.apply/v1";
    const COLUMNS: Columns<Self> = &[
        ("TARGET", |row| Cell::text(&row.target)),
        ("BEFORE", |row| Cell::text(&row.now)),
        ("AFTER", |row| Cell::text(&row.then)),
        ("CHANGED SINCE", |row| {
            Cell::yes_or_no(row.changed_since).styled_if(row.changed_since, TextStyle::Bad)
        }),
    ];
    const IF_EMPTY: &str = "nothing to undo";
}

published!(UndoRow, "undo apply", "undo show");

impl From<&RestoredValue> for UndoRow {
    fn from(step: &RestoredValue) -> Self {
        let RestoredValue { target, now, then, is_as_left, .. } = step;
        let (target, now, then) = (target.clone(), now.clone(), then.clone());
        Self { target, now, then, changed_since: !is_as_left }
    }
}

/// Runs `kr undo show`.
pub async fn show(args: &ShowArgs, context: &mut Context) -> Result<Exit, CliError> {
    let entry = find_change(&args.id, context)?;
    let undo = undo_data_of(&entry)?;
    if let UndoData::Registry { urls, changes } = &undo {
        let rows = registry_rows(&registry::select(&entry, urls, context)?, changes).await?;
        return context.show(&Report::of(rows));
    }
    check_cluster(&entry, context).await?;
    let client = context.client_to_change().await?;
    context.show(&Report::of(rows(&parts::read(&client, &undo).await?)))
}

fn rows(parts: &[(UndoData, UndoPlan)]) -> Vec<UndoRow> {
    parts.iter().flat_map(|(_, undo_plan)| &undo_plan.steps).map(UndoRow::from).collect()
}

/// Runs `kr undo apply`.
pub async fn apply(args: &ApplyArgs, context: &mut Context) -> Result<Exit, CliError> {
    let entry = find_change(&args.id, context)?;
    let undo = undo_data_of(&entry)?;
    if let UndoData::Registry { urls, changes } = &undo {
        let selected = registry::select(&entry, urls, context)?;
        return apply_to_registry(args, &entry, (&selected, changes), context).await;
    }
    check_cluster(&entry, context).await?;
    let client = context.client_to_change().await?;
    let parts = parts::read(&client, &undo).await?;
    let mut report =
        Report { items: rows(&parts), failures: Vec::new(), applied: Some(!args.change.dry_run) };
    check_unchanged(args, &entry, &report.items)?;
    let operations: BTreeSet<Operation> =
        parts.iter().flat_map(|(_, plan)| plan.operations.clone()).collect();
    let operations = Vec::from_iter(operations);
    let plan = review::plan(&entry, &parts, &operations, context).await?;
    let undone = Some(entry.id.as_str());
    let is_made =
        change::undo_change(context, &plan, &args.change, undone, &mut report, async |context, report| {
            send(&client, &parts, false, report).await?;
            if operations.contains(&Operation::REASSIGN) && !report.items.is_empty() {
                context.note("replicas are being copied; follow the progress with `kr reassign status`");
            }
            Ok(parts::reverse(&undo, &parts))
        })
        .await?;
    if !is_made {
        send(&client, &parts, true, &mut report).await?;
    }
    context.show(&report)
}

/// Returns an error if something was changed after the change, unless the user accepts that.
fn check_unchanged(args: &ApplyArgs, entry: &JournalEntry, rows: &[UndoRow]) -> Result<(), CliError> {
    let changed: Vec<&str> =
        rows.iter().filter(|row| row.changed_since).map(|row| row.target.as_str()).collect();
    if !changed.is_empty() && !args.anyway {
        let (named, more) = changed.split_at(changed.len().min(NAMES_MAX));
        let more = if more.is_empty() { String::new() } else { format!(" and {} more", more.len()) };
        let message = format!("did not undo {}: changed since then: {}{more}", entry.id, named.join(", "));
        return Err(CliError::new(Kind::Refused, message)
            .hint(format!("compare the values with `kr undo show {}`", entry.id))
            .hint("undo it anyway with --anyway"));
    }
    Ok(())
}

/// Returns the rows of a change to a schema registry, in the order of the undo.
async fn registry_rows(selected: &Registry, changes: &[RegistryChange]) -> Result<Vec<UndoRow>, CliError> {
    let mut rows = Vec::new();
    for change in changes.iter().rev() {
        rows.push(UndoRow::from(&registry::compare(selected, change).await?));
    }
    Ok(rows)
}

async fn apply_to_registry(
    args: &ApplyArgs,
    entry: &JournalEntry,
    (selected, changes): (&Registry, &[RegistryChange]),
    context: &mut Context,
) -> Result<Exit, CliError> {
    let items = registry_rows(selected, changes).await?;
    check_unchanged(args, entry, &items)?;
    let operations = Vec::from_iter(changes.iter().map(registry::operation).collect::<BTreeSet<_>>());
    let plan = Plan {
        risk: if operations.contains(&Operation::SCHEMA_DELETE) { Risk::Lossy } else { Risk::Careful },
        effects: items.iter().map(|row| format!("{}: {} -> {}", row.target, row.now, row.then)).collect(),
        ..review::empty_plan(entry, &operations)
    };
    let mut report = Report { items, failures: Vec::new(), applied: Some(!args.change.dry_run) };
    change::undo_change(context, &plan, &args.change, Some(&entry.id), &mut report, async |_, report| {
        let mut renumbered = BTreeMap::new();
        for (index, change) in changes.iter().rev().enumerate() {
            match registry::apply(selected, change, &mut renumbered).await {
                Ok(()) => {}
                Err(error) if error.may_have_been_done() => return Err(error.into()),
                Err(error) => {
                    let target = report.items.split_off(index).swap_remove(0).target;
                    report.failures.push(Failure::of_registry(target, &error));
                    break;
                }
            }
        }
        Ok(None)
    })
    .await?;
    context.show(&report)
}

/// Undoes the parts up to the first one with a failure. The report then has the failures and the restored values.
async fn send(
    client: &Client,
    parts: &[(UndoData, UndoPlan)],
    is_dry_run: bool,
    report: &mut Report<UndoRow>,
) -> Result<(), CliError> {
    report.items.clear();
    for (part, undo_plan) in parts {
        let failures = UndoPlan::apply(client, part, is_dry_run).await?;
        let failed: BTreeSet<&String> = failures.iter().map(|failure| &failure.target).collect();
        let is_restored = |step: &&RestoredValue| {
            !step.owner.iter().chain([&step.target]).any(|name| failed.contains(name))
        };
        report.items.extend(undo_plan.steps.iter().filter(is_restored).map(UndoRow::from));
        report.failures = failures;
        if !report.failures.is_empty() {
            break;
        }
    }
    Ok(())
}

fn undo_data_of(entry: &JournalEntry) -> Result<UndoData, CliError> {
    if let Some(by) = &entry.undone_by {
        return Err(CliError::failed(format!("{} was already undone by {by}", entry.id)));
    }
    let undo = entry.ended.as_ref().and_then(|ended| ended.undo.clone());
    undo.ok_or_else(|| {
        let message = format!("{} cannot be undone ({})", entry.id, entry.begun.action);
        CliError::failed(message).hint("list the changes that can be undone with `kr undo list`")
    })
}

/// Returns an error unless this is the cluster on which the change was made.
async fn check_cluster(entry: &JournalEntry, context: &mut Context) -> Result<(), CliError> {
    let here = cluster_identity(&context.client().await?, &context.environment);
    match (&entry.begun.cluster_id, &here) {
        (Some(there), Some(here)) if there != here => {
            let message = format!("{} was made on cluster {there}, but this is {here}", entry.id);
            let hint = match &entry.begun.context {
                Some(name) => format!("select its context: {}", shell::option("--context", name)),
                None => format!("it was made with -b {}", entry.begun.bootstrap.join(",")),
            };
            Err(CliError::new(Kind::Refused, message).hint(hint))
        }
        _ => Ok(()),
    }
}
