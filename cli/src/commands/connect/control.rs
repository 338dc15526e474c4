//! `kr connect restart`, `pause`, `resume`, `stop` and `delete`.

use std::collections::BTreeSet;

use kr_connect::{Connect, State, Summary, TargetState};
use kr_ops::connectors::ConnectorAction;

use super::outcome::{Plan, WaitingChangeArgs};
use super::row::parse_name;
use crate::commands::prelude::*;

declare!(
    "connect restart" | "connect pause" | "connect resume" | "connect stop" | "connect delete",
    selects: Cluster,
    needs: []
);

const RESTART_EXAMPLES: &str = "\
Examples:
  kr connect restart orders-sink
  kr connect restart --all
  kr connect restart orders-sink --all-tasks";

/// Connectors that a command changes.
#[derive(Debug, Args)]
struct Selection {
    /// Connectors to change
    #[arg(value_name = "CONNECTOR", required_unless_present = "all", value_parser = parse_name)]
    #[arg(add = Names::CONNECTORS, add = Dash::PipedNames)]
    names: Vec<String>,
    /// Change all connectors that need it
    #[arg(long, conflicts_with = "names")]
    all: bool,
}

impl Selection {
    /// Returns the selected connectors, and adds a failure for each name that is none.
    async fn read(&self, connect: &Connect, plan: &mut Plan) -> Result<Vec<Summary>, CliError> {
        if self.all {
            return Ok(connect.list().await?);
        }

        let mut missing: BTreeSet<&str> = self.names.iter().map(String::as_str).collect();
        let connectors = connect.list_named(&missing).await?;
        for connector in &connectors {
            missing.remove(connector.name.as_str());
        }
        for name in missing {
            plan.fail(Failure::of_service(name, &Connect::missing(name)));
        }
        Ok(connectors)
    }
}

/// Arguments of `kr connect restart`.
#[derive(Debug, Args)]
#[command(after_help = RESTART_EXAMPLES)]
pub struct RestartArgs {
    #[command(flatten)]
    selection: Selection,
    /// Also restart what has not failed: the connector itself and all its tasks
    #[arg(long)]
    all_tasks: bool,
    #[command(flatten)]
    change: WaitingChangeArgs,
}

/// Arguments of `kr connect pause`, `resume` and `stop`.
#[derive(Debug, Args)]
pub struct StateArgs {
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    change: WaitingChangeArgs,
}

/// Arguments of `kr connect delete`.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  kr connect delete orders-sink --dry-run\n  kr connect delete orders-sink --yes"
)]
pub struct DeleteArgs {
    /// Connectors to delete
    #[arg(value_name = "CONNECTOR", required = true, value_parser = parse_name)]
    #[arg(add = Names::CONNECTORS, add = Dash::PipedNames)]
    names: Vec<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Runs `kr connect restart`.
pub async fn restart(args: &RestartArgs, context: &mut Context) -> Result<Exit, CliError> {
    let connect = context.required_connect().await?;
    let mut plan = Plan::default();
    for connector in args.selection.read(&connect, &mut plan).await? {
        let name = connector.name.clone();
        if args.all_tasks || connector.state == State::Failed {
            plan.add(&name, ConnectorAction::Restart { current: connector, is_only_failed: !args.all_tasks });
        } else if !args.selection.all {
            context.note(format!(
                "connector \"{name}\" and its tasks have not failed; --all-tasks restarts it anyway"
            ));
            plan.keep(&connector);
        }
    }
    plan.make_and_wait(&connect, &args.change, context).await
}

/// Runs `kr connect pause`, `resume` or `stop`.
pub async fn set_state(
    args: &StateArgs,
    after: TargetState,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let connect = context.required_connect().await?;
    let mut plan = Plan::default();
    for connector in args.selection.read(&connect, &mut plan).await? {
        let before = connector.known_target();
        let needs_request = before != Some(after) || connector.state == State::Unassigned;
        // Pausing would start the tasks of a stopped connector too.
        let stays_stopped =
            args.selection.all && connector.target == TargetState::Stopped && after != TargetState::Stopped;
        if stays_stopped && after == TargetState::Running {
            let name = &connector.name;
            let operand = kr_text::shell::operand(name);
            context.note(format!(
                "connector \"{name}\" stays stopped; start it with `kr connect resume {operand}`"
            ));
        }

        if needs_request && !stays_stopped {
            plan.add(&connector.name, ConnectorAction::SetState { before, after });
        } else if !args.selection.all {
            plan.keep(&connector);
        }
    }
    plan.make_and_wait(&connect, &args.change, context).await
}

/// Runs `kr connect delete`.
pub async fn delete(args: &DeleteArgs, context: &mut Context) -> Result<Exit, CliError> {
    let connect = context.required_connect().await?;
    let mut plan = Plan::default();
    for name in &args.names {
        match connect.find(name).await? {
            Some(connector) => plan.add(name, ConnectorAction::Delete(connector.into())),
            None => plan.fail(Failure::of_service(name, &Connect::missing(name))),
        }
    }
    plan.make(&connect, &args.change, context).await
}
