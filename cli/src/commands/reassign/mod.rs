//! `kr reassign`: plans and runs replica reassignments, shows their progress and cancels them.

mod broker_table;
mod cancel;
mod files;
mod move_row;
mod plan;
mod plan_view;
pub(super) mod run;
mod show;
mod status;

use crate::commands::prelude::*;

/// Verbs of `kr reassign`.
#[derive(Debug, Subcommand)]
pub enum ReassignCommand {
    /// Create a plan to move replicas; changes nothing
    ///
    /// Prints the load of each broker before and after, and the amount of data to copy; -o wide lists all
    /// moves. The plan is saved only with --out. Execute it with `kr reassign run`.
    #[command(subcommand)]
    Plan(plan::PlanCommand),
    /// Show the changes and the progress of a plan
    ///
    /// Compares the plan with the cluster, and marks each partition as to do, under way or done. For the
    /// progress of each new replica, use `kr reassign status`.
    #[command(after_help = "Examples:\n  kr reassign show plan.json")]
    Show(show::ShowArgs),
    /// Execute a plan
    ///
    /// By default, moves all partitions at once without a throttle, waits until they are done, and elects
    /// the planned leaders. If you interrupt the command, the moves that have started continue. Repeat it to
    /// resume the plan, or stop the moves with `kr reassign cancel`.
    Run(run::RunArgs),
    /// Show running reassignments
    ///
    /// Shows the progress of each new replica and possible causes of delay, also for moves that other tools
    /// started. To wait until all are done, use `kr wait --for reassign=done`.
    #[command(after_help = "Examples:\n  kr reassign status --watch")]
    Status,
    /// Cancel reassignments; partitions return to their previous replicas
    ///
    /// The new replicas are deleted, but moves that have finished are not reverted. The throttles of
    /// `kr reassign run` return to their earlier values. Remove those of other tools with `kr throttle clear --stale`.
    /// A run that is paused or between two waves goes on, so interrupt it first.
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
