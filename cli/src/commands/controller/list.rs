//! `kr controller list`: lists voters, observers and ghosts with their supported features.

use kr_client::admin::Node;
use kr_kafka::profile::MetadataStore;

use kr_health::BrokerState;

use crate::commands::prelude::*;
use crate::context::warnings::note_unknown_registrations;
use crate::output::hint::MIGRATION_HINT;
use crate::output::rows::feature_range::{FeatureRange, ranges};
use crate::output::rows::node::{broker_state_cell, quorum_role_cell};

declare!("controller list", selects: Cluster, needs: []);

#[derive(Debug, Serialize, JsonSchema)]
struct ControllerRow {
    id: i32,
    address: Option<String>,
    /// `leader`, `voter` or `observer`; null for a registered controller that is not in the quorum.
    quorum: Option<&'static str>,
    /// Its metadata directory; null with a static quorum.
    directory_id: Option<String>,
    /// True if it is registered; null when no controller could be asked.
    registered: Option<bool>,
    /// True if it is also a broker.
    broker: bool,
    /// Levels of features that it supports; null when it did not answer.
    features: Option<Vec<FeatureRange>>,
    /// True if it does not answer, and its broker is fenced. Silence alone may be due to a firewall.
    #[serde(skip)]
    is_down: bool,
}

impl ControllerRow {
    fn of(node: &Node) -> Self {
        let is_fenced = node.broker.as_ref().is_some_and(|broker| !broker.is_in_service());
        Self {
            id: node.id.0,
            address: node.controller_address.as_ref().map(ToString::to_string),
            quorum: node.quorum.map(|part| part.name()),
            directory_id: node.directory.map(|id| id.to_string()),
            registered: node.is_registered_controller,
            broker: node.broker.is_some(),
            features: ranges(node),
            is_down: is_fenced && node.features.is_none(),
        }
    }
}

impl Item for ControllerRow {
    const KIND: &'static str = "kr.controller.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("NODE|ID", |row| Cell::number(row.id)),
        ("ADDRESS", |row| Cell::text_or_dash(row.address.as_deref())),
        ("QUORUM", |row| match row.quorum {
            Some(_) => quorum_role_cell(row.quorum),
            None => Cell::text("ghost").styled(TextStyle::Bad),
        }),
        ("DIRECTORY|DIRECTORY ID", |row| Cell::text_or_dash(row.directory_id.as_deref())),
        ("REGISTERED", |row| row.registered.map_or_else(|| Cell::text("-"), Cell::yes_or_no)),
        ("ALSO BROKER|BROKER", |row| Cell::yes_or_no(row.broker)),
        ("STATE", |row| match row.features {
            Some(_) => Cell::text("up").styled(TextStyle::Good),
            None if row.is_down => broker_state_cell(&BrokerState::Fenced),
            None => Cell::text("unknown"),
        }),
    ];
    const OPTIONAL_COLUMNS: &[&str] = &["DIRECTORY"];
    const IF_EMPTY: &str = "no controllers: the cluster reports no KRaft quorum";
}

published!(ControllerRow, "controller list");

/// Runs `kr controller list`.
pub async fn run(context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let nodes = client.describe_nodes(true).await?;
    note_unknown_registrations(&nodes, context);
    if client.is_migrating().await {
        context.status(MIGRATION_HINT);
    } else if client.profile().await.store == MetadataStore::ZooKeeper {
        context.status(
            "it stores its metadata in ZooKeeper; `kr cluster info` names the broker that is the controller",
        );
    }

    let rows = nodes.nodes.iter().filter(|node| node.is_controller()).map(ControllerRow::of).collect();
    context.show_list(Report::of(rows))
}
