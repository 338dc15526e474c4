//! The verbs of `kr offset` that export and change the committed offsets of groups.

use super::{export, offsets, reset};
use crate::commands::prelude::*;

/// Verbs for committed offsets.
#[derive(Debug, Subcommand)]
pub enum CommittedOffsetCommand {
    /// Reset committed offsets, as `kr group reset` does
    ///
    /// Use it to read records again or to skip them. The group must have no members. Preview the new offsets
    /// with --dry-run. `kr undo` reverts a reset, except for share groups.
    #[command(after_help = "Examples:\n  kr offset reset billing --topic orders --to earliest --dry-run")]
    Reset(Box<reset::ResetArgs>),
    /// Export committed offsets to a file
    ///
    /// Prints CSV to standard output, in the format that kafka-consumer-groups reads. The group may keep
    /// running. Restore the offsets with `kr offset import`.
    Export(export::ExportArgs),
    /// Commit the offsets in a file
    ///
    /// Reads any format of `kr offset export`, or the output of kafka-consumer-groups. Name the group if the
    /// file has no column for it, as in the CSV of a single group. The groups must have no members.
    /// `kr undo` reverts an import, except for share groups.
    Import(Box<reset::ImportArgs>),
    /// Delete committed offsets of topics that no member reads
    ///
    /// The group may keep reading other topics. A share group must have no members, and its offsets can be
    /// deleted only for whole topics. To delete the group itself, use `kr group delete`.
    Delete(offsets::DeleteArgs),
}

/// Runs a verb for committed offsets.
pub async fn run(command: CommittedOffsetCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        CommittedOffsetCommand::Reset(args) => reset::run(&args, context).await,
        CommittedOffsetCommand::Export(args) => export::run(&args, context).await,
        CommittedOffsetCommand::Import(args) => reset::run(&(*args).into(), context).await,
        CommittedOffsetCommand::Delete(args) => offsets::delete(&args, context).await,
    }
}
