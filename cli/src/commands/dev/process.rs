//! `kr dev kill|stop|power-off|pause|start|restart|resume`: ends, freezes and brings back nodes. Also has the options that all
//! commands for faults share.

use std::time::Duration;

use kr_devcluster::{Action, Fault, NodeReport, Remote, Target};
use kr_text::duration::parse_duration;
use kr_text::size::human_bytes;

use super::clusters::{WhichArgs, ready_timeout, remote_error, running};
use super::status::{offline_partitions, show_end, warn_of_offline_partitions};
use crate::commands::prelude::*;
use crate::inputs::selection::brokers::BrokerSet;

declare!(
    "dev kill" | "dev stop" | "dev power-off" | "dev start" | "dev pause" | "dev resume",
    selects: DevCluster,
    needs: []
);

/// Help of an argument that takes targets.
pub(super) const TARGET_HELP: &str = "Nodes: 2, 1-3, all, @controller, @leader:TOPIC-PARTITION, \
    @follower:TOPIC-PARTITION, @coordinator:GROUP, @rack:RACK";

/// Arguments of commands that end or freeze nodes.
#[derive(Debug, Args)]
pub struct FaultArgs {
    #[command(flatten)]
    nodes: NodesArgs,

    #[command(flatten)]
    duration: ForArgs,
}

/// Arguments of commands that bring nodes back.
#[derive(Debug, Args)]
pub struct NodesArgs {
    #[arg(required = true, value_name = "TARGET", help = TARGET_HELP)]
    #[arg(add = Names::DEV_TARGETS, add = Dash::PipedNames)]
    targets: Vec<String>,

    #[command(flatten)]
    name: WhichArgs,

    #[command(flatten)]
    wait: WaitArgs,
}

/// Option that limits the time of a fault.
#[derive(Debug, Args)]
pub(super) struct ForArgs {
    /// Let the cluster undo the fault after this time; the command returns at once
    #[arg(long = "for", value_name = "DURATION", value_parser = parse_fault_duration)]
    pub(super) duration: Option<Duration>,
}

fn parse_fault_duration(text: &str) -> Result<Duration, String> {
    Some(parse_duration(text)?)
        .filter(|duration| duration.as_millis() > 0)
        .ok_or_else(|| "a fault must last at least 1ms".to_owned())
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
        let has_faults = !status.faults.is_empty()
            || status.nodes.iter().any(|node| node.state != "running" || !node.cut_off.is_empty());
        if !has_faults && let Some(partitions) = offline_partitions(&status) {
            let error =
                CliError::new(Kind::Condition, format!("all nodes run, but none can lead {partitions}"));
            return Err(error.hint("see the cause with `kr doctor`"));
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
    /// Milliseconds until the node runs again; null if no time limit brings it back.
    ends_in_ms: Option<u64>,
    /// Size of the unflushed data that `power-off` has dropped.
    lost_bytes: Option<u64>,
}

impl Outcome {
    fn report(action: Action, reports: Vec<NodeReport>) -> Report<Self> {
        outcomes(reports, |NodeReport { node, state, changed, ends_in_ms, lost_bytes, .. }| Self {
            action,
            node,
            state,
            changed,
            ends_in_ms,
            lost_bytes,
        })
    }

    fn note(&self) -> Cell {
        let lost = self.lost_bytes.map(|bytes| format!("lost {} of unflushed data", human_bytes(bytes)));
        let end = self.ends_in_ms.map(|_| format!("back {}", show_end(self.ends_in_ms)));
        let notes: Vec<String> = lost.into_iter().chain(end).collect();
        if notes.is_empty() { unchanged_note(self.changed) } else { Cell::text(notes.join("; ")) }
    }
}

impl Item for Outcome {
    const KIND: &'static str = "kr.dev.fault/v1";
    const COLUMNS: Columns<Self> = &[
        ("NODE", |row| Cell::number(row.node)),
        ("STATE", |row| Cell::text(&row.state)),
        ("NOTE", Self::note),
    ];
    const OPTIONAL_COLUMNS: &[&str] = &["NOTE"];
}

published!(
    Outcome,
    "dev kill",
    "dev stop",
    "dev power-off",
    "dev start",
    "dev restart",
    "dev pause",
    "dev resume"
);

/// Ends or freezes nodes, and prints the result of each.
pub async fn inject(action: Action, args: FaultArgs, context: &mut Context) -> Result<Exit, CliError> {
    // A power failure deletes the records that are not flushed.
    if action == Action::PowerOff {
        args.nodes.name.require_one_running(context)?;
    }
    run(action, args.nodes, args.duration.duration, context).await
}

/// Brings nodes back, and prints the result of each.
pub async fn undo(action: Action, args: NodesArgs, context: &mut Context) -> Result<Exit, CliError> {
    run(action, args, None, context).await
}

/// Stops nodes, and starts the same ones again: a target such as `@controller` means another node by then.
pub async fn restart(args: NodesArgs, context: &mut Context) -> Result<Exit, CliError> {
    let targets = parse_targets(args.targets.iter().map(String::as_str))?;
    let remote = running(context, &args.name.name(context)?)?;
    let act = async |action, targets| {
        remote.inject(Fault::Process { action, targets }, None).await.map_err(remote_error)
    };
    let (stopped, mut reports): (Vec<_>, Vec<_>) =
        act(Action::Stop, targets).await?.into_iter().partition(|report| report.error.is_none());
    if !stopped.is_empty() {
        reports.extend(
            act(Action::Start, stopped.iter().map(|report| Target::Node(report.node)).collect()).await?,
        );
    }
    args.wait.wait_if_requested(&remote, context).await?;
    context.show(&Outcome::report(Action::Start, reports))
}

async fn run(
    action: Action,
    args: NodesArgs,
    duration: Option<Duration>,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let targets = parse_targets(args.targets.iter().map(String::as_str))?;
    let remote = running(context, &args.name.name(context)?)?;
    let reports = remote.inject(Fault::Process { action, targets }, duration).await.map_err(remote_error)?;
    args.wait.wait_if_requested(&remote, context).await?;
    context.show(&Outcome::report(action, reports))
}

/// Parses targets. A list of node ids such as `1-3` becomes one target per node.
pub(super) fn parse_targets<'a>(texts: impl IntoIterator<Item = &'a str>) -> Result<Vec<Target>, CliError> {
    let mut targets = Vec::new();
    for text in texts {
        let is_list = text.contains(['-', ',']) && !text.contains(|c: char| c.is_alphabetic() || c == '@');
        if is_list {
            let nodes = text.parse::<BrokerSet>().map_err(CliError::usage)?;
            targets.extend(BrokerSet::ids(&[nodes]).iter().map(|id| Target::Node(id.0)));
        } else {
            targets.push(text.parse::<Target>().map_err(|error| CliError::usage(error.to_string()))?);
        }
    }
    Ok(targets)
}

/// Returns the rows of successful nodes, and the failures of the others.
pub(super) fn outcomes<T>(reports: Vec<NodeReport>, row: impl Fn(NodeReport) -> T) -> Report<T> {
    let mut report = Report::default();
    for mut node in reports {
        match node.error.take() {
            None => report.items.push(row(node)),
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
        let read = |texts: &[&str]| parse_targets(texts.iter().copied()).ok();
        let wanted = ["1", "2", "3", "@leader:my-topic-0"].map(|text| text.parse().unwrap()).to_vec();
        assert_eq!(read(&["1-2,3", "@leader:my-topic-0"]), Some(wanted));
        assert_eq!(read(&["3-1"]), None);
        assert_eq!(read(&["node-1"]), None);
    }
}
