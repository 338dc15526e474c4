//! Output of a change in the journal.

use jiff::Timestamp;
use kr_client::journal::{JournalEntry, Outcome};
use kr_client::undo::UndoData;
use kr_text::list::first_few_with;
use schemars::JsonSchema;
use serde::Serialize;

use crate::output::schemas::published;
use crate::output::{Cell, Columns, Item, TextStyle};

/// Maximum number of targets that a row names.
const TARGETS_NAMED: usize = 3;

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
    /// Changed servers that are not those of the context, each with the source of its address.
    servers: Vec<String>,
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
            servers: entry.begun.servers,
        }
    }
}

impl Item for ChangeRow {
    const KIND: &'static str = "kr.journal.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("ID", |row| Cell::text(&row.id)),
        ("AT", |row| Cell::time(row.at.parse().ok().map(Timestamp::as_millisecond))),
        ("CONTEXT", |row| Cell::text_or_dash(row.context.as_deref())),
        ("ACTION", |row| Cell::text(&row.action)),
        ("TARGETS", |row| Cell::text(first_few_with(&row.targets, TARGETS_NAMED, ","))),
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
        ("SERVERS", |row| Cell::list(&row.servers)),
    ];
    const OPTIONAL_COLUMNS: &[&str] = &["SERVERS"];
    const IF_EMPTY: &str = "no changes were made from this machine";
}

published!(ChangeRow, "journal");
