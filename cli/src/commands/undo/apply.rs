//! `kr undo`: compares the current state with the journal, and undoes a change.

use kr_client::Client;
use kr_client::journal::JournalEntry;
use kr_client::undo::UndoData;
use kr_connect::Connect;
use kr_maps::CollectMap;
use kr_ops::connectors::ConnectorSteps;
use kr_ops::restored_value::RestoredValue;
use kr_ops::topic::connectors::Workers;
use kr_ops::undo::entry::{check_cluster, find_change, last_change, undo_data_of};
use kr_ops::undo::parts;
use kr_ops::undo::planned::PlannedUndo;
use kr_registry::Registry;
use kr_text::shell::option;
use kr_text::size::parse_bytes;

use super::secrets;
use crate::change::journal::recent_entries;
use crate::commands::prelude::*;
use crate::context::cluster_identity::cluster_identity;

declare!("undo", selects: Cluster, needs: [], covers: Named);

/// Word that stands for no id.
const LAST: &str = "last";

const EXAMPLES: &str = "\
Examples:
  kr undo
  kr undo --dry-run
  kr undo 20260131-120000-2fc5 --yes";

/// Arguments of `kr undo`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct UndoArgs {
    /// Id of the change or its first characters; required with --yes [default: the last change]
    #[arg(add = Names::Changes, add = Dash::PipedNames)]
    id: Option<String>,
    /// Earlier value of a secret config of a connector, as a reference such as env:NAME, file:PATH or prompt:; may be repeated
    #[arg(long = "secret", value_name = "CONNECTOR:KEY=REF", add = Names::FreeText)]
    secrets: Vec<String>,
    /// Move replicas back at this rate per broker, such as 50MiB/s [default: the throttle of the change]
    #[arg(long, value_name = "BYTES/S", value_parser = parse_bytes)]
    throttle: Option<u64>,
    /// Move replicas back at full speed, and do not wait for them
    #[arg(long, conflicts_with = "throttle")]
    no_throttle: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

impl UndoArgs {
    fn chooses_rate(&self) -> bool {
        self.throttle.is_some() || self.no_throttle
    }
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
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("TARGET", |row| Cell::text(&row.target)),
        ("BEFORE|NOW", |row| Cell::text(&row.now)),
        ("AFTER|THEN", |row| Cell::text(&row.then)),
        ("CHANGED SINCE", |row| {
            Cell::yes_or_no(row.changed_since).styled_if(row.changed_since, TextStyle::Bad)
        }),
    ];
    const IF_EMPTY: &str = "nothing to undo";

    fn exceeds_review(&self) -> bool {
        self.changed_since
    }
}

published!(UndoRow, "undo");

impl From<&RestoredValue> for UndoRow {
    fn from(step: &RestoredValue) -> Self {
        let RestoredValue { target, now, then, is_as_left, .. } = step;
        Self { target: target.clone(), now: now.clone(), then: then.clone(), changed_since: !is_as_left }
    }
}

/// Runs `kr undo`: restores the values that a change in the journal has replaced.
///
/// Without `--unsafe`, it refuses if these values have changed since.
pub async fn run(args: UndoArgs, context: &mut Context) -> Result<Exit, CliError> {
    // The beginning of an id may also match older changes.
    let id = args.id.as_deref();
    let is_found = |entries: &[JournalEntry]| {
        select_change(id, entries).is_ok_and(|entry| id.is_none_or(|id| id == LAST || id == entry.id))
    };
    let entry = select_change(id, &recent_entries(context, &is_found)?)?.clone();
    require_id_or_question(&args, &entry, context)?;
    let mut undo = undo_data_of(&entry)?;
    if args.chooses_rate() && !undo.set_throttle(args.throttle) {
        let option = if args.no_throttle { "--no-throttle" } else { "--throttle" };
        return Err(
            CliError::usage(format!("{} has moved no replica", entry.id)).hint(format!("omit {option}"))
        );
    }
    if !args.secrets.is_empty() && !matches!(undo, UndoData::Connectors { .. }) {
        return Err(CliError::usage(format!("{} has changed no connector", entry.id)).hint("omit --secret"));
    }

    let (mut planned, intent) = plan(&args, &entry, &undo, context).await?;
    let reviewed = ChangeRun::review(context, intent, args.change).await?;
    let mut report = Report::of(std::mem::take(&mut planned.values));
    let sent = reviewed.send(context, &mut report, |report, sent| planned.fill(report, sent)).await?;

    let changes = &reviewed.intent().changes;
    planned.report_unsent(&entry.id, &sent, context);
    if args.change.dry_run && !changes.iter().all(Change::is_of_service) {
        parts::reject_active_groups(&context.client().await?, &undo, &mut report).await;
    } else if changes.iter().any(leaves_copies_running) && !report.items.is_empty() {
        context.status("replicas are being copied; follow the progress with `kr reassign status`");
    }
    report.failures.append(&mut planned.permanent);
    let exit = print(report, context)?;

    if let [Change::Connectors(steps)] = changes.as_slice()
        && exit == Exit::DONE
        && !args.change.dry_run
    {
        wait_for_connectors(steps, context).await?;
    }
    Ok(exit)
}

/// Checks that the server of the change is selected, and plans the undo there.
async fn plan(
    args: &UndoArgs,
    entry: &JournalEntry,
    undo: &UndoData,
    context: &mut Context,
) -> Result<(PlannedUndo, Intent), CliError> {
    let Some(UndoData::Registry { urls, changes }) =
        undo.parts().iter().find(|part| matches!(part, UndoData::Registry { .. }))
    else {
        return plan_without_registry(args, entry, undo, context).await;
    };

    let has_other_parts = undo.parts().len() > 1;
    let of_brokers =
        if has_other_parts { Some(plan_without_registry(args, entry, undo, context).await?) } else { None };
    let of_registry =
        PlannedUndo::of_registry(&select_registry(entry, urls, context)?, entry, changes).await?;
    Ok(match of_brokers {
        Some(of_brokers) => PlannedUndo::join(of_brokers, of_registry),
        None => of_registry,
    })
}

async fn plan_without_registry(
    args: &UndoArgs,
    entry: &JournalEntry,
    undo: &UndoData,
    context: &mut Context,
) -> Result<(PlannedUndo, Intent), CliError> {
    if let UndoData::Connectors { urls, changes } = undo {
        let connect = select_workers(entry, urls, context)?;
        // A port forward can give other workers the same address.
        check_cluster(entry, connect.worker().await.ok().and_then(|worker| worker.kafka_cluster_id))?;
        let supplied = secrets::resolve(&args.secrets, changes, context)?;
        return PlannedUndo::of_connectors(&connect, entry, changes, &supplied).await;
    }

    check_cluster(entry, cluster_identity(&context.client().await?, &context.environment))?;
    let client = context.client_to_change().await?;
    refuse_waiting_run(&client, args, entry, context).await?;
    let deletes_topics = undo.parts().iter().any(|part| matches!(part, UndoData::DeleteTopics { .. }));
    let workers = if deletes_topics { context.workers() } else { Workers::NotConfigured };
    let since_entry = recent_entries(context, &|entries| entries.iter().any(|other| other.id == entry.id))?;
    PlannedUndo::of_cluster(&client, &workers, (entry, undo), &since_entry, context).await
}

fn leaves_copies_running(change: &Change) -> bool {
    let Change::MoveReplicas(step) = change else { return false };
    step.how.only_starts && step.moves.iter().any(|one| one.adding().next().is_some())
}

async fn wait_for_connectors(steps: &ConnectorSteps, context: &mut Context) -> Result<(), CliError> {
    let goals =
        steps.actions.iter().filter_map(|(name, action)| Some((name.clone(), action.goal()?))).collect_map();
    let arrivals = change::connectors::wait(&context.required_connect().await?, &goals).await?;
    change::connectors::require_reached(&arrivals, &goals, |_| true)
}

/// Returns the change with this id, or else the last one.
fn select_change<'a>(id: Option<&str>, entries: &'a [JournalEntry]) -> Result<&'a JournalEntry, CliError> {
    match id {
        None | Some(LAST) => last_change(entries),
        Some(id) => find_change(id, entries),
    }
}

/// Refuses to undo a run that is paused or between two waves, because it would not notice the undo. A wave can also end
/// during a question.
async fn refuse_waiting_run(
    client: &Client,
    args: &UndoArgs,
    entry: &JournalEntry,
    context: &mut Context,
) -> Result<(), CliError> {
    if !context.journal().is_some_and(|journal| journal.is_running(&entry.id)) {
        return Ok(());
    }
    let Some(planned) = change::reassignment::live_runs(client, context).remove(&entry.id) else {
        return Ok(());
    };
    if (args.change.dry_run || !is_asked(args, context))
        && client.list_reassignments(None).await?.keys().any(|name| planned.contains(name))
    {
        return Ok(());
    }

    let id = &entry.id;
    let message = format!("did not undo {id}: its command is still running, and may start its next wave");
    Err(CliError::new(Kind::Refused, message)
        .hint(format!("interrupt that command, and then run `kr undo {id}`")))
}

fn is_asked(args: &UndoArgs, context: &Context) -> bool {
    context.io.is_interactive() && !args.change.confirm.yes
}

/// Refuses to undo the last change unseen. It may be another one than the user has in mind.
fn require_id_or_question(args: &UndoArgs, entry: &JournalEntry, context: &Context) -> Result<(), CliError> {
    let has_id = args.id.as_deref().is_some_and(|id| id != LAST);
    if has_id || args.change.dry_run || is_asked(args, context) {
        return Ok(());
    }

    let message = format!(
        "did not undo \"{}\": without a confirmation, an undo needs the id of the change",
        entry.begun.action
    );
    let other_context =
        entry.begun.context.as_deref().filter(|name| context.config.context_name() != Some(name));
    let options =
        other_context.map(|name| option("-c", name)).into_iter().chain(context.change.overrides.option());
    let options: String = options.map(|option| format!(" {option}")).collect();
    Err(CliError::new(Kind::Refused, message)
        .hint(format!("if you mean this change, run `kr undo {}{options} --yes`", entry.id))
        .hint("a script gets the id from `journal_id` in the JSON output of its change"))
}

/// Returns the selected registry if it is the one with these URLs, on which the change was made.
fn select_registry(
    entry: &JournalEntry,
    urls: &[String],
    context: &mut Context,
) -> Result<Registry, CliError> {
    match context.registry()? {
        Some(registry) if registry.urls().iter().any(|url| urls.contains(url)) => Ok(registry),
        _ => {
            let urls = urls.join(",");
            let option = option("--schema-registry-url", &urls);
            let message =
                format!("{} was made on the schema registry {urls}, which is not selected", entry.id);
            Err(CliError::new(Kind::Refused, message).hint(format!("select its context, or use {option}")))
        }
    }
}

/// Returns the selected workers if they are those with these URLs, on which the change was made.
fn select_workers(entry: &JournalEntry, urls: &[String], context: &mut Context) -> Result<Connect, CliError> {
    if let Some(connect) =
        context.connect()?.filter(|connect| connect.urls().iter().any(|url| urls.contains(url)))
    {
        return Ok(connect);
    }
    let urls = urls.join(",");
    let option = option("--connect-url", &urls);
    let message = format!("{} was made on the workers {urls}, which are not selected", entry.id);
    Err(CliError::new(Kind::Refused, message).hint(format!("select their context, or use {option}")))
}

fn print(report: Report<RestoredValue>, context: &mut Context) -> Result<Exit, CliError> {
    let Report { items, failures, applied } = report;
    context.show(&Report { items: items.iter().map(UndoRow::from).collect(), failures, applied })
}
