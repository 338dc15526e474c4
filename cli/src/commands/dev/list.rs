//! `kr dev list`: lists all clusters of this user, including stopped ones.

use std::time::Duration;

use kr_devcluster::{ClusterDir, Remote};

use crate::commands::prelude::*;
use crate::context::dev_clusters::{root, state_hint};

declare!("dev list", selects: ConfigFile, needs: []);

/// Maximum time for a process to return its status. It waits up to four seconds for a busy node.
const STATUS_TIMEOUT: Duration = Duration::from_secs(5);

/// State of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum DevClusterState {
    /// Its process runs, and no node has failed by itself.
    Running,
    /// Some nodes have failed by themselves.
    Degraded,
    /// Nodes have failed by themselves, and no controller is active.
    Failed,
    /// Its process does not answer.
    NoAnswer,
    /// No process runs it.
    Down,
}

impl DevClusterState {
    async fn read(cluster_dir: &ClusterDir) -> Self {
        if !cluster_dir.is_running() {
            return Self::Down;
        }

        let remote = Remote::new(cluster_dir.control_socket()).with_timeout(Some(STATUS_TIMEOUT));
        match remote.status().await {
            Ok(status) if status.failed_nodes().is_empty() => Self::Running,
            Ok(status) if status.controller.is_some() => Self::Degraded,
            Ok(_) => Self::Failed,
            Err(_) if cluster_dir.is_running() => Self::NoAnswer,
            Err(_) => Self::Down,
        }
    }

    fn cell(self) -> Cell {
        match self {
            Self::Running => Cell::text("running").styled(TextStyle::Good),
            Self::Degraded => Cell::text("degraded").styled(TextStyle::Bad),
            Self::Failed => Cell::text("failed").styled(TextStyle::Bad),
            Self::NoAnswer => Cell::text("no answer").styled(TextStyle::Bad),
            Self::Down => Cell::text("down").styled(TextStyle::Faint),
        }
    }
}

/// A cluster of this user.
#[derive(Debug, Serialize, JsonSchema)]
struct DevClusterRow {
    name: String,
    /// True if its process exists.
    running: bool,
    nodes: usize,
    bootstrap_servers: String,
    cluster_id: String,
    ephemeral: bool,
    data_dir: String,
    state: DevClusterState,
}

impl Item for DevClusterRow {
    const KIND: &'static str = "kr.dev.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("NAME", |row| Cell::text(&row.name)),
        ("STATE", |row| row.state.cell()),
        ("NODES", |row| Cell::number(row.nodes)),
        ("BOOTSTRAP SERVERS", |row| Cell::text(&row.bootstrap_servers)),
        ("DATA|DATA DIR", |row| Cell::text(&row.data_dir)),
    ];
    const IF_EMPTY: &str = "no clusters; create one with `kr dev up`";
}

published!(DevClusterRow, "dev list");

/// Runs `kr dev list`.
pub async fn run(context: &mut Context) -> Result<Exit, CliError> {
    let mut report = Report::default();
    for cluster_dir in ClusterDir::all(&root(context)?) {
        let data_dir = cluster_dir.dir().display().to_string();
        match cluster_dir.state() {
            Ok(Some(state)) => report.items.push(DevClusterRow {
                state: DevClusterState::read(&cluster_dir).await,
                running: cluster_dir.is_running(),
                nodes: state.nodes.len(),
                bootstrap_servers: state.bootstrap(),
                cluster_id: state.cluster_id,
                ephemeral: state.ephemeral,
                name: state.name,
                data_dir,
            }),
            // The cluster was removed in the meantime.
            Ok(None) => {}
            Err(error) => {
                let message = format!("cannot read the cluster in {data_dir}: {error}");
                let hint = state_hint(&cluster_dir, &error);
                report.failures.push(Failure { hint, ..Failure::new("UNREADABLE", data_dir, message) });
            }
        }
    }
    context.show_list(report)
}
