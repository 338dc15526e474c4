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

declare!("undo list", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr undo
  kr undo --dry-run
  kr undo 20260131-120000-2fc5 --yes";

/// Arguments of `kr undo`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct UndoArgs {
    #[command(flatten)]
    own: apply::ApplyArgs,
    #[command(subcommand)]
    verb: Option<UndoCommand>,
}

/// Verbs of earlier releases, which the help does not show.
#[derive(Debug, Subcommand)]
pub enum UndoCommand {
    /// List the changes that can be undone
    ///
    /// Shows those entries of `kr journal` that `kr undo` can revert.
    #[command(alias = "ls")]
    #[command(hide = true)]
    List,
    /// Show what undoing a change would do
    ///
    /// Compares the current values with those in the journal, and changes nothing. The selected cluster
    /// must be the one that was changed. Find the id with `kr journal`, and revert the change with
    /// `kr undo`.
    #[command(hide = true)]
    Show(apply::ShowArgs),
    /// Same as `kr undo`, but the id is required
    #[command(hide = true, override_usage = "kr undo apply [OPTIONS] <ID>")]
    #[command(mut_arg("id", |id| id.help("Id of the change or its first characters, or `last`")))]
    Apply(apply::ApplyArgs),
}

/// Runs `kr undo`.
pub async fn run(args: UndoArgs, context: &mut Context) -> Result<Exit, CliError> {
    // The verb would ignore them, so `kr undo --dry-run apply last` would make the change.
    if args.verb.is_some() && !args.own.is_empty() {
        return Err(CliError::usage("the id and the options cannot come before a subcommand")
            .hint("omit the subcommand, as in `kr undo ID --dry-run`"));
    }

    // Scripts pass the id in a variable, and an empty one must not select the last change.
    if matches!(&args.verb, Some(UndoCommand::Apply(apply)) if apply.id.is_none()) {
        return Err(CliError::usage("the id of the change is missing")
            .hint("list the changes with `kr journal`, or undo the last one with `kr undo`"));
    }

    match args.verb.unwrap_or(UndoCommand::Apply(args.own)) {
        UndoCommand::List => {
            let rows = selected_entries(context)?
                .into_iter()
                .filter(JournalEntry::is_undoable)
                .map(ChangeRow::from)
                .collect();
            context.show(&Report::of(rows))
        }
        UndoCommand::Show(args) => apply::show(&args, context).await,
        UndoCommand::Apply(args) => apply::apply(args, context).await,
    }
}
