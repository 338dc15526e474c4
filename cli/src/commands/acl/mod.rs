//! `kr acl`: manages access control lists. One file per subcommand.

mod add;
mod can;
mod file;
mod lint;
mod list;
mod remove;
mod rules;
mod who_can;

use crate::commands::prelude::*;

/// Verbs of `kr acl`.
#[derive(Debug, Subcommand)]
pub enum AclCommand {
    /// List ACLs
    #[command(aliases = ["ls", "get"])]
    List(list::ListArgs),
    /// Add ACLs one by one, or all that a producer or consumer needs
    #[command(alias = "create")]
    Add(add::AddArgs),
    /// Remove ACLs
    #[command(aliases = ["rm", "delete"])]
    Remove(remove::RemoveArgs),
    /// Check whether a principal is allowed to do something; exit code 3 if not
    Can(can::CanArgs),
    /// List the principals that are allowed to do something
    WhoCan(who_can::WhoCanArgs),
    /// Find ACLs without effect and ACLs that allow too much
    #[command(after_help = "Examples:\n  kr acl lint\n  kr acl lint --fail-on warning")]
    Lint(lint::LintArgs),
}

/// Runs a subcommand of `kr acl`.
pub async fn run(command: AclCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        AclCommand::List(args) => list::run(&args, context).await,
        AclCommand::Add(args) => add::run(&args, context).await,
        AclCommand::Remove(args) => remove::run(&args, context).await,
        AclCommand::Can(args) => can::run(&args, context).await,
        AclCommand::WhoCan(args) => who_can::run(&args, context).await,
        AclCommand::Lint(args) => lint::run(&args, context).await,
    }
}
