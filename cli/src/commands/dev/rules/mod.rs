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
    ///
    /// A rule fires for every selected request until it is removed, unless you limit it. To select requests
    /// of kr itself, add --from kr. Pass the printed id to `kr dev fault wait` or `kr dev fault remove`.
    Add(Box<add::AddRuleArgs>),
    /// List the rules with their hits
    ///
    /// A hit is a request for which the rule fired. If a rule has none, compare it with the requests in
    /// `kr dev trace`. For faults of nodes, links and disks, use `kr dev status`.
    #[command(after_help = "Examples:\n  kr dev fault list")]
    List(list::ListRulesArgs),
    /// Wait until rules have fired; exits with 3 if they do not
    ///
    /// Lets a test check that a fault from `kr dev fault add` really happened. By default, waits for all
    /// rules for up to 30 seconds, or for the time in --timeout. It fails early if a rule can no longer get
    /// enough hits.
    Wait(wait::WaitForHitsArgs),
    /// Remove rules, and end the delays and silences that they have caused
    ///
    /// Prints the final hits of each rule, and warns if one never fired. To undo the faults of nodes, links
    /// and disks as well, use `kr dev heal`.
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
