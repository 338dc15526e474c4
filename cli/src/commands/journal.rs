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
    let needs_all = args.all || context.view.condition.is_some();
    let entries = selected_entries(context, (!needs_all).then_some(args.limit))?;
    let mut rows = Vec::from_iter(entries.into_iter().map(ChangeRow::from));
    context.keep_matching(&mut rows)?;
    if !args.all {
        rows.drain(..rows.len().saturating_sub(args.limit));
    }
    context.show(&Report::of(rows))
}
