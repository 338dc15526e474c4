//! `kr dev fault`: rules that inject faults into the requests of clients.

mod add;
mod list;
mod remove;
mod row;
mod wait;

use crate::commands::prelude::*;

/// Verbs of `kr dev fault`.
#[derive(Debug, Subcommand)]
pub enum RuleCommand {
    /// Add a rule that fails, delays, throttles or drops the selected requests
    Add(Box<add::AddRuleArgs>),
    /// List the rules with their hits
    #[command(after_help = "Examples:\n  kr dev fault list")]
    List(list::ListRulesArgs),
    /// Wait until rules have fired; exits with 3 if they do not
    Wait(wait::WaitForHitsArgs),
    /// Remove rules, and end the delays and silences that they have caused
    Remove(remove::RemoveRulesArgs),
}

/// Runs a verb of `kr dev fault`.
pub async fn run(command: RuleCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        RuleCommand::Add(args) => add::run(*args, context).await,
        RuleCommand::List(args) => list::run(args, context).await,
        RuleCommand::Wait(args) => wait::run(args, context).await,
        RuleCommand::Remove(args) => remove::run(args, context).await,
    }
}
