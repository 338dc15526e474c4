//! Status line of a cluster in the foreground. It is shown until a signal or another process stops the cluster.
//!
//! ```text
//! running 1,3 | killed 2 | controller 3, epoch 2 | under-replicated 4 | up for 42 s
//! ```
//! In a terminal, the line is updated in place. Otherwise, a new line is printed for each important change.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use kr_devcluster::{Cluster, ClusterStatus, End};
use kr_text::duration::show_seconds;

use crate::context::Context;
use crate::context::dev_clusters::up_error;
use crate::error::{CliError, Exit};
use crate::output::escape::escape;
use kr_os::signal::Signals;

/// Interval between updates.
const UPDATE_INTERVAL: Duration = Duration::from_millis(500);

/// Printed if a cluster stops because its data was deleted.
pub(super) const DIRECTORY_DELETED: &str = "the cluster was stopped because its data directory was deleted";

/// Node states, best first.
const STATES: [&str; 7] = ["running", "fenced", "paused", "stopping", "stopped", "killed", "failed"];

/// Shows notices and the status line until a signal or another process stops the cluster. The first signal shuts it down,
/// and a second one crashes it. With `exits_on_failure`, also ends a cluster whose nodes have failed.
pub(super) async fn wait_until_stopped(
    cluster: &Cluster,
    exits_on_failure: bool,
    signals: &mut Signals,
    mut line: StatusLine,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let mut notices = cluster.notices();
    let mut failure = std::pin::pin!(cluster.failed());
    loop {
        tokio::select! {
            () = signals.next() => break,
            end = cluster.ended() => {
                line.clear();
                return match end {
                    End::Down => Ok(Exit::DONE),
                    End::DirectoryDeleted => {
                        context.error(DIRECTORY_DELETED);
                        Ok(Exit::FAILED)
                    }
                };
            }
            error = &mut failure, if exits_on_failure => {
                line.clear();
                cluster.crash().await;
                return Err(up_error(error));
            }
            notice = notices.recv() => if let Ok(notice) = notice {
                line.print_line(&format!("node {} {}", notice.node, notice.text), context);
            },
            status = read_status(cluster), if line.is_shown() => line.show(&status, context),
        }
    }

    line.clear();
    context.status("shutting down; press Ctrl-C again to exit immediately");
    tokio::select! {
        () = cluster.down() => Ok(Exit::DONE),
        () = signals.next() => {
            cluster.crash().await;
            Ok(Exit::INTERRUPTED)
        }
    }
}

async fn read_status(cluster: &Cluster) -> ClusterStatus {
    tokio::time::sleep(UPDATE_INTERVAL).await;
    cluster.status().await
}

/// Destination of the status line.
pub(super) enum StatusLine {
    /// No output.
    Hidden,
    /// Last line of the terminal.
    InPlace(ProgressBar),
    /// New line for each change, with the last printed state.
    Plain(Option<StatusSummary>),
}

impl StatusLine {
    /// Returns the status line for this standard error stream.
    pub(super) fn of(context: &Context) -> Self {
        if context.global.quiet {
            return Self::Hidden;
        }
        if !context.io.stderr_is_terminal {
            return Self::Plain(None);
        }
        let bar = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr());
        // The line is truncated at the edge of the terminal.
        let style = ProgressStyle::with_template("{wide_msg}");
        bar.set_style(style.unwrap_or_else(|_| ProgressStyle::default_spinner()));
        Self::InPlace(bar)
    }

    fn is_shown(&self) -> bool {
        !matches!(self, Self::Hidden)
    }

    fn show(&mut self, status: &ClusterStatus, context: &mut Context) {
        let summary = StatusSummary::of(status);
        match self {
            Self::Hidden => {}
            Self::InPlace(bar) => {
                let uptime = show_seconds(Duration::from_millis(status.uptime_ms.unwrap_or(0)));
                bar.set_message(format!("{} | up for {uptime}", summary.text()));
            }
            Self::Plain(last) => {
                if last.as_ref().is_some_and(|last| last.differs(&summary)) {
                    context.statement(summary.text());
                }
                *last = Some(summary);
            }
        }
    }

    /// Prints a permanent line.
    fn print_line(&self, line: &str, context: &mut Context) {
        match self {
            Self::InPlace(bar) => bar.suspend(|| context.statement(line)),
            Self::Hidden | Self::Plain(_) => context.statement(line),
        }
    }

    fn clear(&self) {
        if let Self::InPlace(bar) = self {
            bar.finish_and_clear();
        }
    }
}

/// Content of the status line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct StatusSummary {
    /// Ids of the nodes by state.
    nodes: BTreeMap<usize, (String, Vec<String>)>,
    controller: Option<i32>,
    epoch: Option<i32>,
    under_replicated: usize,
}

impl StatusSummary {
    fn of(status: &ClusterStatus) -> Self {
        let mut nodes: BTreeMap<usize, (String, Vec<String>)> = BTreeMap::new();
        for node in &status.nodes {
            let is_fenced = node.state == "running" && node.fenced == Some(true);
            let state = if is_fenced { "fenced" } else { node.state.as_str() };
            let rank = STATES.iter().position(|known| *known == state).unwrap_or(STATES.len());
            let entry = nodes.entry(rank).or_insert_with(|| (state.to_owned(), Vec::new()));
            entry.1.push(node.id.to_string());
        }
        Self {
            nodes,
            controller: status.controller,
            epoch: status.nodes.iter().filter_map(|node| node.epoch).max(),
            under_replicated: status.nodes.iter().filter_map(|node| node.under_replicated).sum(),
        }
    }

    fn text(&self) -> String {
        let number = |number: Option<i32>| number.map_or(Cow::from("-"), |number| number.to_string().into());
        let states = self.nodes.values().map(|(state, ids)| format!("{state} {}", ids.join(",")));
        let mut parts: Vec<String> = states.collect();
        parts.push(format!("controller {}, epoch {}", number(self.controller), number(self.epoch)));
        parts.push(format!("under-replicated {}", self.under_replicated));
        escape(&parts.join(" | ")).into_owned()
    }

    /// Returns true if the change is important enough for a new line. The exact number of under-replicated partitions
    /// is not.
    fn differs(&self, other: &Self) -> bool {
        let rough =
            |summary: &Self| Self { under_replicated: summary.under_replicated.min(1), ..summary.clone() };
        rough(self) != rough(other)
    }
}

#[cfg(test)]
mod tests {
    use kr_devcluster::NodeView;

    use super::*;

    fn node(id: i32, state: &str, under_replicated: Option<usize>) -> NodeView {
        NodeView {
            time_left: kr_devcluster::TimeLeft::default(),
            id,
            roles: "broker,controller".to_owned(),
            rack: None,
            state: state.to_owned(),
            reason: None,
            broker_port: Some(9091),
            controller_port: None,
            quorum: None,
            epoch: under_replicated.map(|_| 2),
            high_watermark: None,
            applied: None,
            fenced: Some(false),
            partitions: None,
            leading: None,
            under_replicated,
            cut_off: Vec::new(),
        }
    }

    fn summary(controller: Option<i32>, nodes: Vec<NodeView>) -> StatusSummary {
        let status = ClusterStatus {
            name: "dev".to_owned(),
            cluster_id: "id".to_owned(),
            state: "ready".to_owned(),
            reason: None,
            pid: None,
            uptime_ms: None,
            bootstrap: String::new(),
            advertised_servers: None,
            schema_registry_url: None,
            secure: None,
            profile: "fast".to_owned(),
            ephemeral: false,
            data_dir: String::new(),
            controller,
            offline_partitions: None,
            offline_examples: Vec::new(),
            faults: Vec::new(),
            nodes,
        };
        StatusSummary::of(&status)
    }

    #[test]
    fn line_groups_nodes_by_state_and_counts_under_replicated_partitions() {
        let mut fenced = node(4, "running", Some(0));
        fenced.fenced = Some(true);
        let nodes =
            vec![node(1, "running", Some(3)), node(2, "killed", None), node(3, "running", Some(1)), fenced];
        assert_eq!(
            summary(Some(3), nodes).text(),
            "running 1,3 | fenced 4 | killed 2 | controller 3, epoch 2 | under-replicated 4"
        );
        let nobody = summary(None, vec![node(1, "paused", None)]);
        assert_eq!(nobody.text(), "paused 1 | controller -, epoch - | under-replicated 0");
    }

    #[test]
    fn state_change_prints_a_line_but_count_change_does_not() {
        let whole = summary(Some(1), vec![node(1, "running", Some(0))]);
        let behind = |count| summary(Some(1), vec![node(1, "running", Some(count))]);
        assert!(whole.differs(&behind(5)));
        assert!(!behind(5).differs(&behind(4)));
        assert!(whole.differs(&summary(Some(1), vec![node(1, "paused", Some(0))])));
        assert!(whole.differs(&summary(Some(2), vec![node(1, "running", Some(0))])));
    }
}
