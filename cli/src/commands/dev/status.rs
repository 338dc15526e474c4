//! `kr dev status`: prints the state of a cluster and its nodes, as reported by the supervisor.

use std::time::Duration;

use kr_devcluster::{ActiveFault, ClusterStatus, NodeView};
use kr_text::duration::{show_duration, show_seconds};

use super::clusters::{WhichArgs, existing, remote, remote_error};
use crate::commands::prelude::*;
use crate::output::rows::node::quorum_role_cell;

declare!("dev status", selects: DevCluster, needs: []);

/// Arguments of `kr dev status`.
#[derive(Debug, Args)]
pub struct StatusArgs {
    #[command(flatten)]
    name: WhichArgs,
}

/// Runs `kr dev status`.
pub async fn run(args: StatusArgs, context: &mut Context) -> Result<Exit, CliError> {
    let (cluster_dir, state) = existing(context, &args.name.name(context)?)?;
    let status = if cluster_dir.is_running() {
        remote(&cluster_dir, context).status().await.map_err(remote_error)?
    } else {
        ClusterStatus::down(&state, cluster_dir.dir().display().to_string())
    };
    let has_failed_nodes = !status.failed_nodes().is_empty();

    let exit = context.show(&Report::of(vec![status]))?;
    if has_failed_nodes {
        context.tip("start the failed nodes with `kr dev up`");
    }
    Ok(exit)
}

impl Item for ClusterStatus {
    const KIND: &'static str = "kr.dev.status/v1";

    fn write(items: &[Self], page: &mut Page) {
        for status in items {
            let reason = status.reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
            let controller = status.controller.map_or_else(|| "-".to_owned(), |id| id.to_string());
            let uptime =
                status.uptime_ms.map_or_else(|| "-".to_owned(), |ms| show_seconds(Duration::from_millis(ms)));
            let mut fields = vec![
                ("cluster", format!("{} ({})", status.name, status.cluster_id)),
                ("state", format!("{}{reason}", status.state)),
                ("bootstrap", status.bootstrap.clone()),
                ("active controller", controller),
                ("profile", status.profile.clone()),
                ("up for", uptime),
                ("data", status.data_dir.clone()),
            ];
            if let Some(servers) = &status.advertised_servers {
                // Directly after "bootstrap".
                fields.insert(3, ("advertised", servers.clone()));
            }
            fields.extend(status.schema_registry_url.clone().map(|url| ("registry", url)));
            fields.extend(status.secure.clone().map(|mode| ("secure", mode)));
            fields.extend(offline_partitions(status).map(|partitions| ("offline", partitions)));
            page.fields(fields);

            page.gap();
            page.table(&nodes(&status.nodes));
            for node in &status.nodes {
                if let Some(reason) = &node.reason {
                    page.line(&format!("node {}: {reason}", node.id));
                }
                if !node.cut_off.is_empty() {
                    let others: Vec<String> = node.cut_off.iter().map(i32::to_string).collect();
                    page.line(&format!("node {} cannot reach {}", node.id, others.join(",")));
                }
            }

            if !status.faults.is_empty() {
                page.gap();
                page.table(&faults(&status.faults));
            }
        }
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(ClusterStatus, "dev status");

/// Describes the partitions that no running broker can lead, such as `5 partitions (a-0, a-1, a-2, ...)`.
pub(super) fn offline_partitions(status: &ClusterStatus) -> Option<String> {
    let count = status.offline_partitions.filter(|count| *count > 0)?;
    let more = if count > status.offline_examples.len() { ", ..." } else { "" };
    Some(format!("{} ({}{more})", counted(count, "partition"), status.offline_examples.join(", ")))
}

/// Warns of the partitions that a wait has left without a leader.
pub(super) fn warn_of_offline_partitions(status: &ClusterStatus, context: &mut Context) {
    if let Some(partitions) = offline_partitions(status) {
        context.warning(format!("no running broker can lead {partitions}"));
    }
}

/// Formats the end of a fault: `in 4.5s`, or `when undone`.
pub(super) fn show_end(ends_in_ms: Option<u64>) -> String {
    ends_in_ms.map_or_else(
        || "when undone".to_owned(),
        |ms| format!("in {}", show_duration(Duration::from_millis(ms))),
    )
}

fn faults(faults: &[ActiveFault]) -> Table {
    Table::of_items(
        faults,
        &[
            ("FAULT", |row| Cell::text(&row.fault)),
            ("NODES", |row| Cell::list(&row.nodes)),
            ("ENDS", |row| Cell::text(show_end(row.ends_in_ms))),
            ("DETAILS", |row| Cell::text_or_dash(row.details.as_deref())),
        ],
    )
}

fn state_cell(node: &NodeView) -> Cell {
    let is_fenced = node.fenced == Some(true);
    let state = if is_fenced { format!("{} (fenced)", node.state) } else { node.state.clone() };
    match node.state.as_str() {
        "running" if !is_fenced => Cell::text(state).styled(TextStyle::Good),
        cause @ ("killed" | "stopped" | "failed") => {
            Cell::text(format!("down ({cause})")).exported_as(&state).styled(TextStyle::Bad)
        }
        _ => Cell::text(state).styled(TextStyle::Bad),
    }
}

fn nodes(nodes: &[NodeView]) -> Table {
    Table::of_items(
        nodes,
        &[
            ("NODE", |row| Cell::number(row.id)),
            ("ROLES", |row| Cell::text(&row.roles)),
            ("RACK", |row| Cell::text_or_dash(row.rack.as_deref())),
            ("STATE", state_cell),
            ("PORT", |row| Cell::maybe(row.broker_port.or(row.controller_port))),
            ("QUORUM", |row| quorum_role_cell(row.quorum.as_deref())),
            ("EPOCH", |row| Cell::maybe(row.epoch)),
            ("PARTITIONS", |row| Cell::maybe(row.partitions)),
            ("LEADERS", |row| Cell::maybe(row.leading)),
            ("UNDER-REPLICATED", |row| Cell::maybe(row.under_replicated)),
        ],
    )
}
