//! `kr reassign`: plans and runs replica reassignments, shows their progress and cancels them.

mod cancel;
mod files;
mod move_row;
mod plan;
pub(super) mod run;
mod show;
mod status;

use crate::commands::prelude::*;

/// Verbs of `kr reassign`.
#[derive(Debug, Subcommand)]
pub enum ReassignCommand {
    /// Create a plan to move replicas; changes nothing
    #[command(subcommand)]
    Plan(plan::PlanCommand),
    /// Show the changes and the progress of a plan
    #[command(after_help = "Examples:\n  kr reassign show plan.json")]
    Show(show::ShowArgs),
    /// Execute a plan
    Run(run::RunArgs),
    /// Show running reassignments
    #[command(aliases = ["list", "ls"])]
    #[command(after_help = "Examples:\n  kr reassign status --watch")]
    Status,
    /// Cancel reassignments; partitions return to their previous replicas
    #[command(after_help = "Examples:\n  kr reassign cancel plan.json\n  kr reassign cancel --all --dry-run")]
    Cancel(cancel::CancelArgs),
}

/// Runs a subcommand of `kr reassign`.
pub async fn run(command: ReassignCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        ReassignCommand::Plan(command) => plan::run(&command, context).await,
        ReassignCommand::Show(args) => show::run(&args, context).await,
        ReassignCommand::Run(args) => run::run(&args, context).await,
        ReassignCommand::Status => status::run(context).await,
        ReassignCommand::Cancel(args) => cancel::run(&args, context).await,
    }
}
