//! `kr context`: named clusters. One file per subcommand; [`crate::config`] contains the configuration.

mod by_hand;
mod current;
mod doctor;
mod edit;
mod expectations;
mod export;
mod import;
mod list;
mod overrides;
mod remove;
mod rename;
mod show;
mod spellings;
mod topic_format;
mod trust;
mod tunnel_advice;

use std::path::{Path, PathBuf};

use crate::commands::prelude::*;
use crate::config::{Store, secret_files};

/// Verbs of `kr context`.
#[derive(Debug, Subcommand)]
pub enum ContextCommand {
    /// List contexts
    ///
    /// Shows the contexts of all configuration files that apply in this directory, and marks the current
    /// one. It does not connect to any cluster. Switch with `kr context use`.
    #[command(alias = "ls")]
    #[command(after_help = "Examples:\n  kr context list")]
    List,
    /// Select the current context
    ///
    /// The choice is stored in your configuration file, so it also affects other terminals and scripts. To
    /// select a context for one command, use -c. `kr context list` shows the names.
    #[command(after_help = "Examples:\n  kr context use prod")]
    Use(current::UseArgs),
    /// Print the name of the current context
    ///
    /// Exits with 3 if no context is selected. Select one with `kr context use`, and see its settings with
    /// `kr context show`.
    #[command(after_help = "Examples:\n  kr context current")]
    Current,
    /// Show the settings of a context
    ///
    /// Shows the brokers, client properties and safety rules, and the file that defines them. Secrets are
    /// hidden or shown as references. Change the settings with `kr context edit`.
    #[command(aliases = ["describe", "get"])]
    #[command(after_help = "Examples:\n  kr context show prod")]
    Show(show::ShowArgs),
    /// Add a context
    ///
    /// Stores the brokers and client properties from -b, -X and --command-config under a name. It becomes
    /// the current context if there is none, or with --use. The connection is not tested; use
    /// `kr context doctor` for that.
    #[command(alias = "create")]
    Add(edit::AddArgs),
    /// Change a context with options, or in an editor
    ///
    /// Takes the same settings as `kr context add`, and keeps those that you do not give. Without options,
    /// it opens the context as TOML in your editor. Contexts that `kr dev` manages cannot be edited.
    Edit(edit::EditArgs),
    /// Remove a context
    ///
    /// Changes only your configuration file, not the cluster. If one of the names is unknown, nothing is
    /// removed. The context of a local cluster is removed by `kr dev down --delete`. `kr undo` does not
    /// restore a context.
    #[command(aliases = ["rm", "delete"])]
    #[command(after_help = "Examples:\n  kr context remove staging")]
    Remove(remove::RemoveArgs),
    /// Rename a context
    ///
    /// The context keeps its settings, and the new name must be unused. Contexts that `kr dev` manages
    /// cannot be renamed.
    #[command(alias = "mv")]
    #[command(after_help = "Examples:\n  kr context rename staging test")]
    Rename(rename::RenameArgs),
    /// Import contexts from a file of another client or tool
    ///
    /// Adds a context for each cluster in the file. The contexts refer to the secrets in that file, so keep
    /// it in place, or copy them with --secrets-to. Test the result with `kr context doctor`.
    Import(import::ImportArgs),
    /// Export a context to a file of another client
    ///
    /// Prints client properties for Kafka's Java tools, or for librdkafka and kcat. Secrets are included
    /// only in a file that you name with --out. For the opposite direction, use `kr context import`.
    Export(export::ExportArgs),
    /// Test a connection step by step: DNS, TCP, TLS, SASL, Kafka
    ///
    /// Tests the bootstrap servers, the brokers that they advertise, and the schema registry. Exits with 3
    /// if it finds a problem, such as a failed step or a certificate that expires within 14 days. To check
    /// the cluster itself, use `kr doctor`.
    Doctor(doctor::DoctorArgs),
    /// Accept the .kr.toml file of this project
    ///
    /// Looks for the file in this directory and its parents, shows it, and asks for confirmation. Its
    /// contexts then take precedence over your own; see `kr context list`. You must accept the file again
    /// whenever it changes.
    #[command(after_help = "Examples:\n  kr context trust")]
    Trust(trust::TrustArgs),
}

/// Runs a subcommand of `kr context`.
pub async fn run(command: ContextCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        ContextCommand::List => list::run(context),
        ContextCommand::Use(args) => current::select(&args, context),
        ContextCommand::Current => current::current(context),
        ContextCommand::Show(args) => show::run(&args, context),
        ContextCommand::Add(args) => edit::add(&args, context),
        ContextCommand::Edit(args) => edit::edit(&args, context),
        ContextCommand::Remove(args) => remove::run(&args, context),
        ContextCommand::Rename(args) => rename::run(&args, context),
        ContextCommand::Import(args) => import::run(&args, context),
        ContextCommand::Export(args) => export::run(&args, context),
        ContextCommand::Doctor(args) => doctor::run(&args, context).await,
        ContextCommand::Trust(args) => trust::run(&args, context),
    }
}

/// Returns the user's configuration file. Commands do not change other files.
fn user_file(context: &Context) -> Result<PathBuf, CliError> {
    context.config.file.clone().ok_or_else(|| {
        CliError::new(Kind::Config, "cannot find the configuration: neither $KR_CONFIG nor $HOME is set")
    })
}

/// Names the stored secrets that the change to the user's file has left behind.
fn note_abandoned_secrets(file: &Path, context: &mut Context) {
    let Ok(after) = Store::read(file, false) else { return };
    for path in secret_files::abandoned(&context.config.store, &after, file) {
        context.note(format!("the secret in {} was not deleted", path.display()));
    }
}

/// Returns an error unless the name is easy to type: not empty, without blanks and control characters.
fn check_name(name: &str) -> Result<(), CliError> {
    let is_fine = !name.is_empty() && !name.chars().any(|c| c.is_control() || c.is_whitespace());
    if is_fine { Ok(()) } else { Err(CliError::usage(format!("\"{name}\" is not a valid context name"))) }
}

/// Selects the context that was given as an argument.
fn choose(name: Option<&str>, context: &mut Context) -> Result<(), CliError> {
    let Some(name) = name else { return Ok(()) };
    if context.global.context.as_deref().is_some_and(|other| other != name) {
        return Err(CliError::usage(format!("the argument \"{name}\" and -c name different contexts")));
    }
    context.global.context = Some(name.to_owned());
    context.config = context.config.select(&context.global, &context.environment)?;
    Ok(())
}
