//! `kr dev logs`: prints the logs of the nodes in the order of time, and follows them with `-F`.

use std::io;
use std::time::Duration;

use kr_devcluster::{LogLine, LogReader, REQUESTS_LOG, SUPERVISOR, State, node_log};

use super::clusters::{WhichArgs, existing};
use crate::commands::prelude::*;
use crate::inputs::selection::brokers::BrokerSet;
use crate::output::escape::escape;
use crate::output::hint::Target;

declare!("dev logs", selects: DevCluster, needs: []);

/// Interval between checks for new lines.
const POLL: Duration = Duration::from_millis(100);

/// Text before the command that ends the line of a denial.
const BEFORE_REMEDY: &str = ": kr acl ";

/// Arguments of `kr dev logs`.
#[derive(Debug, Args)]
pub struct LogsArgs {
    /// Only show the logs of these nodes: 1, 1-3 or 1,3 [default: all]
    #[arg(value_name = "NODE", add = Names::DevNodes, add = Dash::PipedNames)]
    nodes: Vec<BrokerSet>,

    #[command(flatten)]
    name: WhichArgs,

    /// Keep running and print new lines
    #[arg(short = 'F', short_alias = 'f', long)]
    follow: bool,

    /// Only show the last N lines
    #[arg(long, value_name = "COUNT")]
    tail: Option<usize>,
}

/// Runs `kr dev logs`.
pub async fn run(args: LogsArgs, context: &mut Context) -> Result<Exit, CliError> {
    let (cluster_dir, state) = existing(context, &args.name.name(context)?)?;
    let ids: Vec<i32> = state.nodes.iter().map(|node| node.id).collect();
    let wanted: Vec<i32> = BrokerSet::ids(&args.nodes).into_iter().map(|id| id.0).collect();
    if let Some(unknown) = wanted.iter().find(|id| !ids.contains(id)) {
        let ids: Vec<_> = ids.iter().map(ToString::to_string).collect();
        return Err(CliError::usage(format!("there is no node {unknown}; use {}", ids.join(", "))));
    }

    let names: Vec<String> =
        if wanted.is_empty() { all_logs(&state) } else { wanted.into_iter().map(node_log).collect() };
    let width = names.iter().map(String::len).max().unwrap_or(0);
    let mut reader = LogReader::new(cluster_dir.logs(), names);
    let failed = |error: io::Error| CliError::failed("cannot read the logs").caused_by(error);

    let lines = reader.next_lines().map_err(failed)?;
    let skipped = args.tail.map_or(0, |tail| lines.len().saturating_sub(tail));
    let target = context.hint_target();
    print(&lines[skipped..], width, &target, context)?;
    if lines[skipped..].iter().any(|line| is_denial(&line.text)) {
        context.tip(
            "to get all ACLs that an application needs at once, run it on a cluster with --learn-acls; see `kr dev acls --help`",
        );
    }

    if !args.follow {
        return Ok(Exit::DONE);
    }

    loop {
        tokio::time::sleep(POLL).await;
        let lines = reader.next_lines().map_err(failed)?;
        print(&lines, width, &target, context)?;
    }
}

/// Returns the names of all logs of a cluster.
pub(super) fn all_logs(state: &State) -> Vec<String> {
    state
        .nodes
        .iter()
        .map(|node| node_log(node.id))
        .chain([SUPERVISOR, REQUESTS_LOG].map(str::to_owned))
        .collect()
}

fn is_denial(text: &str) -> bool {
    text.contains(" denied: ") && text.contains(BEFORE_REMEDY)
}

/// Prints lines after the names of their logs, which are padded to `width`.
pub(super) fn print(
    lines: &[LogLine],
    width: usize,
    target: &Target,
    context: &mut Context,
) -> Result<(), CliError> {
    for line in lines {
        let text = match is_denial(&line.text) {
            true => format!("{}{}", line.text, target.options()),
            false => target.in_text(&line.text),
        };
        context.io.print(format!("{:width$}  {}\n", line.source, escape(&text)))?;
    }
    context.io.flush()
}
