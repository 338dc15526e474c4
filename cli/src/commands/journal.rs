//! `kr journal`: lists the changes that were made from this machine, newest last. `-c` and `-b` select a cluster.

use kr_client::journal::{JournalEntry, Outcome};
use kr_client::undo::UndoData;
use kr_text::local_time::show_rfc3339;

use crate::commands::prelude::*;

/// Arguments of `kr journal`.
#[derive(Debug, Args)]
pub struct JournalArgs {
    /// Show only the newest N changes
    #[arg(short = 'n', long, value_name = "N", default_value_t = 20)]
    limit: usize,
    /// Show all changes
    #[arg(long, conflicts_with = "limit")]
    all: bool,
}

/// A change.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ChangeRow {
    /// Id of the change, for `kr undo`.
    id: String,
    /// Start time, RFC 3339 in UTC.
    at: String,
    /// Operating system user who made the change.
    user: Option<String>,
    context: Option<String>,
    cluster_id: Option<String>,
    action: String,
    operations: Vec<String>,
    targets: Vec<String>,
    /// `done`, `unchanged` if there was nothing to change, `partly`, `failed`, or `unknown` if no response arrived or
    /// the program ended early.
    outcome: &'static str,
    failures: Vec<String>,
    /// True if the change can be undone and has not been undone yet.
    undoable: bool,
    /// True if an undo does not restore the lost records.
    loses_records: bool,
    /// Id of the change that undid this one.
    undone_by: Option<String>,
}

impl From<JournalEntry> for ChangeRow {
    fn from(entry: JournalEntry) -> Self {
        let ended = entry.ended.as_ref();
        Self {
            undoable: entry.is_undoable(),
            loses_records: ended
                .and_then(|ended| ended.undo.as_ref())
                .is_some_and(UndoData::leaves_records_lost),
            outcome: match ended.map(|ended| ended.outcome) {
                Some(Outcome::Done) => "done",
                Some(Outcome::Unchanged) => "unchanged",
                Some(Outcome::Partly) => "partly",
                Some(Outcome::Failed) => "failed",
                Some(Outcome::Unknown) | None => "unknown",
            },
            failures: ended.map(|ended| ended.failures.clone()).unwrap_or_default(),
            id: entry.id,
            at: entry.begun.at,
            user: entry.begun.user,
            context: entry.begun.context,
            cluster_id: entry.begun.cluster_id,
            action: entry.begun.action,
            operations: entry.begun.operations,
            targets: entry.begun.targets,
            undone_by: entry.undone_by,
        }
    }
}

impl Item for ChangeRow {
    const KIND: &'static str = "kr.journal.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("ID", |row| Cell::text(&row.id)),
        ("AT", |row| Cell::text(show_rfc3339(&row.at))),
        ("CONTEXT", |row| Cell::text_or_dash(row.context.as_deref())),
        ("ACTION", |row| Cell::text(&row.action)),
        ("TARGETS", |row| Cell::text(first_names(&row.targets))),
        ("OUTCOME", |row| {
            Cell::text(row.outcome).styled(match row.outcome {
                "done" => TextStyle::Good,
                "unchanged" => TextStyle::Plain,
                "failed" => TextStyle::Bad,
                _ => TextStyle::Warning,
            })
        }),
        ("UNDO", |row| {
            Cell::text(match (&row.undone_by, row.undoable) {
                (Some(by), _) => format!("undone by {by}"),
                (None, true) if row.loses_records => "without its records".to_owned(),
                (None, true) => "yes".to_owned(),
                (None, false) => "-".to_owned(),
            })
        }),
    ];
    const IF_EMPTY: &str = "no changes were made from this machine";
}

published!(ChangeRow, "journal", "undo list");

/// Formats the first names and the number of others.
fn first_names(names: &[String]) -> String {
    match names {
        [a, b, c, rest @ ..] if !rest.is_empty() => format!("{a},{b},{c} and {} more", rest.len()),
        names => names.join(","),
    }
}

/// Runs `kr journal`.
pub fn run(args: &JournalArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut entries = selected_entries(context)?;
    if !args.all {
        entries.drain(..entries.len().saturating_sub(args.limit));
    }
    context.show(&Report::of(entries.into_iter().map(ChangeRow::from).collect()))
}

/// Returns the changes of the cluster that `-c` or `-b` selects, or all changes without these options.
pub fn selected_entries(context: &mut Context) -> Result<Vec<JournalEntry>, CliError> {
    let mut entries = entries(context)?;
    let global = &context.global;
    if !global.bootstrap_controllers.is_empty() {
        return Err(
            CliError::usage("the journal does not record controllers").hint("select a cluster with -c or -b")
        );
    }
    if global.context.is_none() && global.bootstrap.is_empty() {
        return Ok(entries);
    }
    context.config.check_context()?;
    let name = global.context.as_ref().filter(|_| global.bootstrap.is_empty());
    let all = entries.len();
    entries.retain(|entry| {
        name.is_some() && entry.begun.context.as_ref() == name
            || entry.begun.bootstrap.iter().any(|server| context.config.bootstrap.value.contains(server))
    });
    if entries.len() < all {
        let others = counted(all - entries.len(), "change");
        context.note(&format!("not shown: {others} made with other contexts and addresses"));
    }
    Ok(entries)
}

/// Returns all changes in the journal, oldest first.
pub fn entries(context: &Context) -> Result<Vec<JournalEntry>, CliError> {
    let Some(journal) = context.journal() else {
        return Err(CliError::new(
            Kind::Config,
            "cannot find the journal: neither $XDG_STATE_HOME nor $HOME is set",
        ));
    };
    journal.entries().map_err(|error| {
        CliError::failed(format!("cannot read the journal {}", journal.file().display())).caused_by(error)
    })
}
