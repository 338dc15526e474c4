//! `kr schema`: manages the subjects of a schema registry, and checks schemas. One file per subcommand.
//!
//! None of them connects to a broker, unless the context expects a cluster id.

mod check;
mod compatibility;
mod delete;
mod diff;
mod list;
mod register;
mod show;
mod source;

use crate::commands::prelude::*;

/// Verbs of `kr schema`.
#[derive(Debug, Subcommand)]
pub enum SchemaCommand {
    /// List subjects, or the versions of one
    #[command(alias = "ls")]
    List(list::ListArgs),
    /// Show a schema
    #[command(aliases = ["get", "describe"])]
    Show(show::ShowArgs),
    /// Compare the texts of two schemas
    #[command(alias = "compare")]
    Diff(diff::DiffArgs),
    /// Check that a schema is compatible with earlier ones
    Check(check::CheckArgs),
    /// Register a schema as the next version of a subject
    #[command(aliases = ["create", "add"])]
    Register(register::RegisterArgs),
    /// Delete subjects or versions
    #[command(alias = "rm")]
    Delete(delete::DeleteArgs),
    /// Get and set compatibility levels
    #[command(subcommand, aliases = ["compat", "level"])]
    Compatibility(compatibility::CompatibilityCommand),
}

/// Runs a subcommand of `kr schema`.
pub async fn run(command: SchemaCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        SchemaCommand::List(args) => list::run(&args, context).await,
        SchemaCommand::Show(args) => show::run(&args, context).await,
        SchemaCommand::Diff(args) => diff::run(&args, context).await,
        SchemaCommand::Check(args) => check::run(&args, context).await,
        SchemaCommand::Register(args) => register::run(&args, context).await,
        SchemaCommand::Delete(args) => delete::run(&args, context).await,
        SchemaCommand::Compatibility(command) => compatibility::run(command, context).await,
    }
}
