//! `kr undo`: undoes a change in the journal.
//!
//! The current state is first compared with the result of the change. If someone has changed it since then, the undo is
//! rejected, because it would revert their change as well.

mod apply;
mod secrets;

use kr_client::journal::JournalEntry;

use crate::change::journal::selected_entries;
use crate::commands::prelude::*;
use crate::output::rows::journal::ChangeRow;

declare!("undo list", selects: Cluster, needs: [], rights: []);

/// Verbs of `kr undo`.
#[derive(Debug, Subcommand)]
pub enum UndoCommand {
    /// List the changes that can be undone
    ///
    /// Shows those entries of `kr journal` that `kr undo apply` can revert.
    #[command(alias = "ls")]
    #[command(hide = true)]
    List,
    /// Show what undoing a change would do
    ///
    /// Compares the current values with those in the journal, and changes nothing. The selected cluster
    /// must be the one that was changed. Find the id with `kr journal`, and revert the change with
    /// `kr undo apply`.
    #[command(after_help = "Examples:\n  kr undo show last")]
    Show(apply::ShowArgs),
    /// Undo a change
    ///
    /// Restores the state before a change in `kr journal`, which also deletes topics that it created. If
    /// someone has changed the same thing since, it requires --unsafe. If a part cannot be restored, it
    /// reverts the rest and exits with 1. Preview it with `kr undo show`.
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
