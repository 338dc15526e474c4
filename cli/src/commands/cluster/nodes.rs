//! `kr cluster nodes`: lists brokers and controllers with their role in the quorum. Includes ghosts: controllers that
//! are registered but gone, which block feature upgrades.

use kr_client::admin::Node;
use kr_health::BrokerState;
use kr_kafka::features::METADATA_VERSION;

use crate::commands::prelude::*;
use crate::context::warnings::note_unknown_registrations;
use crate::output::rows::feature_range::{FeatureRange, ranges};
use crate::output::rows::node::{broker_state_cell, quorum_role_cell};

declare!("cluster nodes", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr cluster nodes
  kr cluster nodes --controllers
  kr cluster nodes --ghosts -o name";

/// Arguments of `kr cluster nodes`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct NodesArgs {
    /// Only show fenced brokers
    #[arg(long)]
    fenced: bool,
    /// Only show controllers
    #[arg(long)]
    controllers: bool,
    /// Only show controllers that are registered but not part of the quorum
    #[arg(long)]
    ghosts: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
struct ClusterNodeRow {
    node: i32,
    broker: bool,
    controller: bool,
    address: Option<String>,
    controller_address: Option<String>,
    rack: Option<String>,
    /// True if the node is registered as a broker but not in service; null if the cluster does not report it.
    fenced: Option<bool>,
    /// `leader`, `voter` or `observer`; null when the node is not in the quorum or it is unknown.
    quorum: Option<&'static str>,
    /// True if it is registered as a controller and not in the quorum; null when no controller could be asked.
    ghost: Option<bool>,
    /// Levels of features that it supports; null when it did not answer.
    features: Option<Vec<FeatureRange>>,
    #[serde(skip)]
    broker_state: Option<BrokerState>,
}

impl ClusterNodeRow {
    fn of(node: &Node, knows_controllers: bool) -> Self {
        Self {
            node: node.id.0,
            broker: node.broker.is_some(),
            controller: node.is_controller(),
            address: node.broker.as_ref().map(|broker| broker.address.to_string()),
            controller_address: node.controller_address.as_ref().map(ToString::to_string),
            rack: node.broker.as_ref().and_then(|broker| broker.rack.clone()),
            fenced: node.broker.as_ref().and_then(|broker| broker.is_fenced),
            quorum: node.quorum.map(|part| part.name()),
            ghost: knows_controllers.then(|| node.is_ghost()),
            features: ranges(node),
            broker_state: node.broker.as_ref().map(|broker| {
                BrokerState::from_listing(Some(!broker.is_in_service()), Some(node.features.is_some()))
            }),
        }
    }

    fn state(&self) -> Cell {
        if self.ghost == Some(true) {
            return Cell::text("ghost").styled(TextStyle::Bad);
        }
        self.broker_state.as_ref().map_or_else(|| Cell::text("-"), broker_state_cell)
    }

    fn metadata(&self) -> String {
        let is_metadata = |range: &&FeatureRange| range.name == METADATA_VERSION;
        let range = self.features.as_ref().and_then(|ranges| ranges.iter().find(is_metadata));
        range.map_or("-".to_owned(), |range| format!("{}-{}", range.min, range.max))
    }
}

impl Item for ClusterNodeRow {
    const KIND: &'static str = "kr.cluster.nodes/v1";
    const COLUMNS: Columns<Self> = &[
        ("NODE", |row| Cell::number(row.node)),
        ("ROLES", |row| {
            Cell::text(match (row.broker, row.controller) {
                (true, true) => "broker,controller",
                (true, false) => "broker",
                (false, _) => "controller",
            })
        }),
        ("ADDRESS", |row| Cell::text_or_dash(row.address.as_ref().or(row.controller_address.as_ref()))),
        ("RACK", |row| Cell::text_or_dash(row.rack.as_deref())),
        ("STATE", Self::state),
        ("QUORUM", |row| quorum_role_cell(row.quorum)),
        ("METADATA LEVELS", |row| Cell::text(row.metadata())),
    ];
    const IF_EMPTY: &str = "no matching nodes";
}

published!(ClusterNodeRow, "cluster nodes");

/// Runs `kr cluster nodes`.
pub async fn run(args: &NodesArgs, context: &mut Context) -> Result<Exit, CliError> {
    let nodes = context.client().await?.describe_nodes(true).await?;
    note_unknown_registrations(&nodes, context);
    let ghosts: Vec<String> = nodes.nodes.iter().filter(|n| n.is_ghost()).map(|n| n.id.to_string()).collect();
    if !ghosts.is_empty() {
        context.note(format!(
            "controllers {} are registered but not part of the quorum; they block feature upgrades",
            ghosts.join(", ")
        ));
    }
    let mut rows: Vec<ClusterNodeRow> =
        nodes.nodes.iter().map(|node| ClusterNodeRow::of(node, nodes.knows_controllers)).collect();
    rows.retain(|row| {
        (!args.fenced || row.fenced == Some(true))
            && (!args.controllers || row.controller)
            && (!args.ghosts || row.ghost == Some(true))
    });
    context.show(&Report::of(rows))
}
