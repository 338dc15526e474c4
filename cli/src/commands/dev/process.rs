//! `kr dev kill|stop|start|pause|resume`: injects and undoes faults of nodes. All commands accept the same targets.

use std::time::Duration;

use kr_devcluster::{Action, NodeReport, Remote, Target};

use super::clusters::{WhichArgs, ready_timeout, remote_error, running};
use super::status::{offline_partitions, warn_of_offline_partitions};
use crate::commands::broker::set::BrokerSet;
use crate::commands::prelude::*;
use crate::spans::parse_duration;

/// Arguments of commands that inject a fault or undo one.
#[derive(Debug, Args)]
pub struct FaultArgs {
    /// Nodes: 2, 1-3, all, @controller, @leader:TOPIC-PARTITION, @rack:RACK
    #[arg(required = true, value_name = "TARGET")]
    targets: Vec<String>,

    #[command(flatten)]
    name: WhichArgs,

    #[command(flatten)]
    wait: WaitArgs,
}

/// Option to wait until the cluster is ready again.
#[derive(Debug, Args)]
pub(super) struct WaitArgs {
    /// Wait until the cluster is ready again with the remaining nodes [default: 60s]
    #[arg(long, value_name = "DURATION", num_args = 0..=1, value_parser = parse_duration)]
    wait: Option<Option<Duration>>,
}

impl WaitArgs {
    /// Waits until the cluster is ready, if requested. Offline partitions are an error unless a fault explains them.
    pub(super) async fn wait_if_requested(
        &self,
        remote: &Remote,
        context: &mut Context,
    ) -> Result<(), CliError> {
        let Some(wait) = self.wait else { return Ok(()) };
        let ready = remote.ready(ready_timeout(wait, context)).await;
        ready.map_err(|error| CliError { kind: Kind::Condition, ..remote_error(error) })?;
        let status = remote.status().await.map_err(remote_error)?;
        let has_faults = status.nodes.iter().any(|node| node.state != "running" || !node.cut_off.is_empty());
        if let Some(partitions) = offline_partitions(&status).filter(|_| !has_faults) {
            let error =
                CliError::new(Kind::Condition, format!("all nodes run, but none can lead {partitions}"));
            return Err(error.hint("see the cause with `kr partition explain`"));
        }
        warn_of_offline_partitions(&status, context);
        Ok(())
    }
}

/// Result for one node.
#[derive(Debug, Serialize, JsonSchema)]
struct Outcome {
    action: Action,
    node: i32,
    state: String,
    changed: bool,
}

impl Item for Outcome {
    const KIND: &'static str = "kr.dev.fault/v1";
    const COLUMNS: Columns<Self> = &[
        ("NODE", |row| Cell::number(row.node)),
        ("STATE", |row| Cell::text(&row.state)),
        ("NOTE", |row| unchanged_note(row.changed)),
    ];
}

published!(Outcome, "dev kill", "dev stop", "dev start", "dev pause", "dev resume");

/// Runs the action and prints the result of each node.
pub async fn run(action: Action, args: FaultArgs, context: &mut Context) -> Result<Exit, CliError> {
    let targets = read_targets(args.targets.iter().map(String::as_str))?;
    let remote = running(context, &args.name.name(context)?)?;
    let reports = remote.act(action, targets).await.map_err(remote_error)?;
    let report = outcomes(reports, |node, state, changed| Outcome { action, node, state, changed });
    args.wait.wait_if_requested(&remote, context).await?;
    context.show(&report)
}

/// Parses targets. A list of node ids such as `1-3` becomes one target per node.
pub(super) fn read_targets<'a>(texts: impl IntoIterator<Item = &'a str>) -> Result<Vec<String>, CliError> {
    let mut targets = Vec::new();
    for text in texts {
        let is_list = text.contains(['-', ',']) && !text.contains(|c: char| c.is_alphabetic() || c == '@');
        if is_list {
            let nodes = text.parse::<BrokerSet>().map_err(CliError::usage)?;
            targets.extend(BrokerSet::ids(&[nodes]).iter().map(ToString::to_string));
        } else {
            text.parse::<Target>().map_err(|error| CliError::usage(error.to_string()))?;
            targets.push(text.to_owned());
        }
    }
    Ok(targets)
}

/// Returns the rows of successful nodes, and the failures of the others.
pub(super) fn outcomes<T>(reports: Vec<NodeReport>, row: impl Fn(i32, String, bool) -> T) -> Report<T> {
    let mut report = Report::default();
    for node in reports {
        match node.error {
            None => report.items.push(row(node.node, node.state, node.changed)),
            Some(message) => {
                report.failures.push(Failure::new("NOT_POSSIBLE", node.node.to_string(), message));
            }
        }
    }
    report
}

/// Note for a node whose state did not change.
pub(super) fn unchanged_note(changed: bool) -> Cell {
    Cell::text(if changed { "" } else { "nothing to do" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn range_of_nodes_becomes_one_target_per_node() {
        let read = |texts: &[&str]| read_targets(texts.iter().copied()).ok();
        let wanted = ["1", "2", "3", "@leader:my-topic-0"].map(str::to_owned).to_vec();
        assert_eq!(read(&["1-2,3", "@leader:my-topic-0"]), Some(wanted));
        assert_eq!(read(&["3-1"]), None);
        assert_eq!(read(&["node-1"]), None);
    }
}
