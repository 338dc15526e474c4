//! `kr dev partition` and `kr dev heal`: cut the network between nodes, and undo all faults.

use kr_devcluster::{Fault, NodeReport, NodeView, RuleStatus};

use super::clusters::{WhichArgs, remote_error, running};
use super::process::{self, ForArgs, WaitArgs};
use crate::commands::prelude::*;

declare!("dev partition" | "dev heal", selects: DevCluster, needs: []);

const EXAMPLES: &str = "Examples:
  kr dev partition 3
  kr dev partition 1,2 3
  kr dev partition '@controller' --for 5s
  kr dev heal --wait";

/// Arguments of `kr dev partition`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct PartitionArgs {
    /// Nodes that can still reach each other, separated by commas, such as 1,2 or @leader:orders-0. A single group is
    /// cut off from all other nodes
    #[arg(required = true, value_name = "GROUP", add = Names::DEV_TARGETS, add = Dash::AsTyped)]
    groups: Vec<String>,

    #[command(flatten)]
    duration: ForArgs,

    #[command(flatten)]
    name: WhichArgs,
}

/// Arguments of `kr dev heal`.
#[derive(Debug, Args)]
pub struct HealArgs {
    #[command(flatten)]
    name: WhichArgs,

    #[command(flatten)]
    wait: WaitArgs,
}

/// Node with the peers that it cannot reach.
#[derive(Debug, Serialize, JsonSchema)]
struct IsolatedNodeRow {
    node: i32,
    /// `running`, `paused`, `stopping`, `stopped`, `killed` or `failed`.
    state: String,
    /// Ids of the nodes that it cannot reach. Clients can still reach all nodes.
    cut_off: Vec<i32>,
}

impl From<NodeView> for IsolatedNodeRow {
    fn from(node: NodeView) -> Self {
        Self { node: node.id, state: node.state, cut_off: node.cut_off }
    }
}

impl Item for IsolatedNodeRow {
    const KIND: &'static str = "kr.dev.partition/v1";
    const COLUMNS: Columns<Self> = &[
        ("NODE", |row| Cell::number(row.node)),
        ("STATE", |row| Cell::text(&row.state)),
        ("CANNOT REACH", |row| Cell::list(&row.cut_off)),
    ];
}

published!(IsolatedNodeRow, "dev partition");

/// Result of `kr dev heal` for one node.
#[derive(Debug, Serialize, JsonSchema)]
struct HealedNodeRow {
    node: i32,
    state: String,
    /// True if it was down or had another fault.
    changed: bool,
}

impl Item for HealedNodeRow {
    const KIND: &'static str = "kr.dev.heal/v1";
    const COLUMNS: Columns<Self> = &[
        ("NODE", |row| Cell::number(row.node)),
        ("STATE", |row| Cell::text(&row.state)),
        ("NOTE", |row| process::unchanged_note(row.changed)),
    ];
    const OPTIONAL_COLUMNS: &[&str] = &["NOTE"];
}

published!(HealedNodeRow, "dev heal");

/// Cuts links and prints which nodes cannot reach each other.
pub async fn run(args: PartitionArgs, context: &mut Context) -> Result<Exit, CliError> {
    let groups = args.groups.iter().flat_map(|text| text.split('/')).filter(|group| !group.is_empty());
    let groups = groups.map(|group| process::parse_targets(group.split(','))).collect::<Result<_, _>>()?;
    let remote = running(context, &args.name.name(context)?)?;
    remote.inject(Fault::Partition { groups }, args.duration.duration).await.map_err(remote_error)?;
    let status = remote.status().await.map_err(remote_error)?;
    context.show(&Report::of(status.nodes.into_iter().map(IsolatedNodeRow::from).collect()))
}

/// Undoes all faults and prints the result of each node.
pub async fn heal(args: HealArgs, context: &mut Context) -> Result<Exit, CliError> {
    let remote = running(context, &args.name.name(context)?)?;
    let rules = remote.rules().await.map_err(remote_error)?;
    let reports = remote.heal().await.map_err(remote_error)?;
    for RuleStatus { id, rule, hits, .. } in rules {
        match hits {
            0 => context.warning(format!("removed fault rule {id}, which never fired: {rule}")),
            hits => context
                .status(format!("removed fault rule {id} after {}: {rule}", counted(hits as usize, "hit"))),
        }
    }
    let report = process::outcomes(reports, |NodeReport { node, state, changed, .. }| HealedNodeRow {
        node,
        state,
        changed,
    });
    args.wait.wait_if_requested(&remote, context).await?;
    context.show(&report)
}
