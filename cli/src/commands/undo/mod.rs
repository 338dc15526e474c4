//! `kr undo`: undoes a change in the journal.
//!
//! The current state is first compared with the result of the change. If someone has changed it since then, the undo is
//! rejected, because it would revert their change as well.

mod acls;
mod apply;
mod credentials;
mod offsets;
mod parts;
mod quotas;
mod registry;
mod review;
mod undo_plan;

use std::collections::BTreeSet;

use kr_client::journal::{JournalEntry, Outcome};

pub use self::review::describe_deleted_topics;
use super::journal::{ChangeRow, entries, selected_entries};
use crate::commands::prelude::*;

/// Verbs of `kr undo`.
#[derive(Debug, Subcommand)]
pub enum UndoCommand {
    /// List the changes that can be undone
    #[command(alias = "ls")]
    #[command(hide = true)]
    List,
    /// Show what undoing a change would do
    #[command(after_help = "Examples:\n  kr undo show last")]
    Show(apply::ShowArgs),
    /// Undo a change
    #[command(after_help = "Examples:\n  kr undo apply last\n  kr undo apply last --dry-run")]
    Apply(apply::ApplyArgs),
}

/// Runs a subcommand of `kr undo`.
pub async fn run(command: UndoCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        UndoCommand::List => {
            let rows = selected_entries(context)?
                .into_iter()
                .filter(JournalEntry::is_undoable)
                .map(ChangeRow::from)
                .collect();
            context.show(&Report::of(rows))
        }
        UndoCommand::Show(args) => apply::show(&args, context).await,
        UndoCommand::Apply(args) => apply::apply(&args, context).await,
    }
}

/// Finds a change by its id, the beginning of its id, or `last`.
fn find_change(id: &str, context: &Context) -> Result<JournalEntry, CliError> {
    let mut entries = entries(context)?;
    if id == "last" {
        // Repeating the command undoes earlier changes. An undo itself can only be undone by its id. An irreversible
        // change is not skipped, because otherwise an older change would be undone unexpectedly.
        let ways_back: BTreeSet<String> =
            entries.iter().filter_map(|entry| entry.undone_by.clone()).collect();
        let has_no_effect = |entry: &JournalEntry| {
            let outcome = entry.ended.as_ref().map(|ended| ended.outcome);
            matches!(outcome, Some(Outcome::Failed | Outcome::Unchanged))
        };
        let found = entries.into_iter().rev().find(|entry| {
            entry.undone_by.is_none() && !ways_back.contains(&entry.id) && !has_no_effect(entry)
        });
        return found.ok_or_else(|| CliError::failed("no change can be undone"));
    }
    entries.retain(|entry| entry.id.starts_with(id));
    match entries.len() {
        1 => Ok(entries.remove(0)),
        0 => Err(CliError::failed(format!("there is no change \"{id}\" in the journal"))
            .hint("list the changes with `kr undo list`")),
        count => Err(CliError::usage(format!("\"{id}\" matches {count} changes"))),
    }
}
