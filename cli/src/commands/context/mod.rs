//! `kr context`: named clusters. One file per subcommand; [`crate::config`] contains the configuration.

mod by_hand;
mod current;
mod doctor;
mod edit;
mod export;
mod import;
mod list;
mod remove;
mod rename;
mod show;
mod trust;
mod tunnel_advice;

use std::path::PathBuf;

use crate::commands::prelude::*;
use crate::config::{Config, Store};

/// Verbs of `kr context`.
#[derive(Debug, Subcommand)]
pub enum ContextCommand {
    /// List contexts
    #[command(alias = "ls")]
    #[command(after_help = "Examples:\n  kr context list")]
    List,
    /// Select the current context
    #[command(after_help = "Examples:\n  kr context use prod")]
    Use(current::UseArgs),
    /// Print the name of the current context
    #[command(after_help = "Examples:\n  kr context current")]
    Current,
    /// Show the settings of a context
    #[command(aliases = ["describe", "get"])]
    #[command(after_help = "Examples:\n  kr context show prod")]
    Show(show::ShowArgs),
    /// Add a context
    #[command(alias = "create")]
    Add(edit::AddArgs),
    /// Change a context with options, or in an editor
    #[command(aliases = ["set", "update"])]
    Edit(edit::EditArgs),
    /// Remove a context
    #[command(aliases = ["rm", "delete"])]
    #[command(after_help = "Examples:\n  kr context remove staging")]
    Remove(remove::RemoveArgs),
    /// Rename a context
    #[command(alias = "mv")]
    #[command(after_help = "Examples:\n  kr context rename staging test")]
    Rename(rename::RenameArgs),
    /// Import contexts from a file of another client or tool
    Import(import::ImportArgs),
    /// Export a context to a file of another client
    Export(export::ExportArgs),
    /// Test a connection step by step: DNS, TCP, TLS, SASL, Kafka
    #[command(alias = "check")]
    Doctor(doctor::DoctorArgs),
    /// Accept the .kr.toml file of this project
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

/// Reads the user's configuration file. Commands do not change other files.
fn read_store(context: &Context) -> Result<(PathBuf, Store), CliError> {
    let Some(file) = context.config.file.clone() else {
        return Err(CliError::new(
            Kind::Config,
            "cannot find the configuration: neither $KR_CONFIG nor $HOME is set",
        ));
    };
    let store = Store::read(&file, false)?;
    Ok((file, store))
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
        return Err(CliError::usage(format!("-c selects another context than \"{name}\"")));
    }
    context.global.context = Some(name.to_owned());
    context.config = Config::load(&context.global, &context.environment)?;
    Ok(())
}
