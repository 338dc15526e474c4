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
    ///
    /// By default, shows the latest version of each subject and omits soft-deleted ones. For the text of a
    /// schema, use `kr schema show`.
    #[command(alias = "ls")]
    List(list::ListArgs),
    /// Show a schema
    ///
    /// Prints the text with its id and references. A subject without @VERSION means its latest version;
    /// `kr schema list SUBJECT` shows the others. Use --text to save the schema to a file.
    #[command(aliases = ["get", "describe"])]
    Show(show::ShowArgs),
    /// Compare the texts of two schemas
    ///
    /// Imports are compared too, but layout and comments are ignored. A single subject is compared with its
    /// previous version. Exits with 3 if the schemas differ. To test compatibility, use `kr schema check`.
    Diff(diff::DiffArgs),
    /// Check that a schema is compatible with earlier ones
    ///
    /// Name the new schema last. Exits with 3 if it is incompatible, and shows the fields and readers that
    /// it breaks. Files alone need no registry. Nothing is registered; use `kr schema register` for that.
    Check(check::CheckArgs),
    /// Register a schema as the next version of a subject
    ///
    /// Creates the subject if needed. If the subject already has this schema, no version is added. An
    /// incompatible schema is rejected; test it first with `kr schema check`.
    #[command(aliases = ["create", "add"])]
    Register(register::RegisterArgs),
    /// Delete subjects or versions
    ///
    /// By default, the deletion is soft: existing records can still be decoded, and
    /// `kr schema list --deleted` shows the versions. --permanent cannot be undone. A version that another
    /// schema refers to cannot be deleted.
    #[command(alias = "rm")]
    Delete(delete::DeleteArgs),
    /// Get and set compatibility levels
    ///
    /// The level decides which changes the registry accepts in a new version. A subject without its own
    /// level uses the default of the registry. Test a schema against it with `kr schema check`.
    #[command(subcommand)]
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
