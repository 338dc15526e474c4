//! `kr journal`: lists the changes that were made from this machine, newest last. `-c` and `-b` select a cluster.

use crate::change::journal::selected_entries;
use crate::commands::prelude::*;
use crate::output::rows::journal::ChangeRow;

declare!("journal", selects: Nothing, needs: []);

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

/// Runs `kr journal`.
pub fn run(args: &JournalArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut entries = selected_entries(context)?;
    if !args.all {
        entries.drain(..entries.len().saturating_sub(args.limit));
    }
    context.show_list(Report::of(entries.into_iter().map(ChangeRow::from).collect()))
}
