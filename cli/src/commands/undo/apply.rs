//! `kr undo show` and `apply`: compare the current state with the journal, and undo a change.

use kr_client::journal::JournalEntry;
use kr_client::undo::UndoData;

use super::find_change;
use super::undo_plan::{RestoredValue, UndoPlan};
use crate::commands::prelude::*;
use crate::spans::show_rfc3339;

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
    #[arg(long)]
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
        let RestoredValue { target, now, then, is_as_left } = step;
        let (target, now, then) = (target.clone(), now.clone(), then.clone());
        Self { target, now, then, changed_since: !is_as_left }
    }
}

/// Runs `kr undo show`.
pub async fn show(args: &ShowArgs, context: &mut Context) -> Result<Exit, CliError> {
    let entry = find_change(&args.id, context)?;
    let undo = undo_data_of(&entry)?;
    check_cluster(&entry, context).await?;
    let client = context.client_to_change().await?;
    let undo_plan = UndoPlan::read(&client, &undo).await?;
    context.show(&Report::of(undo_plan.steps.iter().map(UndoRow::from).collect()))
}

/// Runs `kr undo apply`.
pub async fn apply(args: &ApplyArgs, context: &mut Context) -> Result<Exit, CliError> {
    let entry = find_change(&args.id, context)?;
    let undo = undo_data_of(&entry)?;
    check_cluster(&entry, context).await?;
    let client = context.client_to_change().await?;
    let undo_plan = UndoPlan::read(&client, &undo).await?;
    let items: Vec<UndoRow> = undo_plan.steps.iter().map(UndoRow::from).collect();
    let mut report = Report { items, failures: Vec::new(), applied: Some(!args.change.dry_run) };
    let changed: Vec<&str> =
        report.items.iter().filter(|row| row.changed_since).map(|row| row.target.as_str()).collect();
    if !changed.is_empty() && !args.anyway && !args.change.dry_run {
        let message = format!("did not undo {}: changed since then: {}", entry.id, changed.join(", "));
        return Err(CliError::new(Kind::Refused, message)
            .hint(format!("compare the values with `kr undo show {}`", entry.id))
            .hint("undo it anyway with --anyway"));
    }
    let plan = Plan {
        action: format!("undo \"{}\" of {}", entry.begun.action, show_rfc3339(&entry.begun.at)),
        operations: undo_plan.operations,
        risk: if undo.is_lossy() || !undo_plan.losses.is_empty() { Risk::Lossy } else { Risk::Careful },
        effects: report
            .items
            .iter()
            .map(|row| format!("{}: {} -> {}", row.target, row.now, row.then))
            .chain(undo_plan.losses.iter().cloned())
            .collect(),
        targets: report.items.iter().map(|row| row.target.clone()).collect(),
    };
    let undone = Some(entry.id.as_str());
    change::undo_change(context, &plan, &args.change, undone, &mut report, async |context, report| {
        report.failures = undo_plan.apply(&client, &undo).await?;
        // If a resource with several configs fails, all its rows are removed. Their names end with the resource.
        let failed: Vec<&str> = report.failures.iter().map(|failure| failure.target.as_str()).collect();
        report.items.retain(|row| !failed.iter().any(|target| row.target.ends_with(target)));
        if matches!(undo, UndoData::Assignment { .. }) && !report.items.is_empty() {
            context.note("replicas are being copied; follow the progress with `kr reassign status`");
        }
        Ok(undo_plan.reverse(&undo))
    })
    .await?;
    context.show(&report)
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
    let here = context.client().await?.view().cluster_id.clone();
    match (&entry.begun.cluster_id, &here) {
        (Some(there), Some(here)) if there != here => {
            let message = format!("{} was made on cluster {there}, but this is {here}", entry.id);
            let hint = match &entry.begun.context {
                Some(name) => format!("select its context: --context {name}"),
                None => format!("it was made with -b {}", entry.begun.bootstrap.join(",")),
            };
            Err(CliError::new(Kind::Refused, message).hint(hint))
        }
        _ => Ok(()),
    }
}
