//! `kr dev list`: lists all clusters of this user, including stopped ones.

use kr_devcluster::ClusterDir;

use crate::commands::prelude::*;
use crate::context::dev_clusters::root;

/// A cluster of this user.
#[derive(Debug, Serialize, JsonSchema)]
struct DevClusterRow {
    name: String,
    running: bool,
    nodes: usize,
    bootstrap_servers: String,
    cluster_id: String,
    ephemeral: bool,
    data_dir: String,
}

impl Item for DevClusterRow {
    const KIND: &'static str = "kr.dev.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("NAME", |row| Cell::text(&row.name)),
        ("STATE", |row| {
            if row.running {
                Cell::text("running").styled(TextStyle::Good)
            } else {
                Cell::text("down").styled(TextStyle::Faint)
            }
        }),
        ("NODES", |row| Cell::number(row.nodes)),
        ("BOOTSTRAP SERVERS|BOOTSTRAP", |row| Cell::text(&row.bootstrap_servers)),
        ("DATA", |row| Cell::text(&row.data_dir)),
    ];
    const IF_EMPTY: &str = "no clusters; create one with `kr dev up`";
}

published!(DevClusterRow, "dev list");

/// Runs `kr dev list`.
pub fn run(context: &mut Context) -> Result<Exit, CliError> {
    let mut report = Report::default();
    for cluster_dir in ClusterDir::all(&root(context)?) {
        let data_dir = cluster_dir.dir().display().to_string();
        match cluster_dir.state() {
            Ok(Some(state)) => report.items.push(DevClusterRow {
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
                report.failures.push(Failure::new("UNREADABLE", data_dir, message));
            }
        }
    }
    context.show(&report)
}
