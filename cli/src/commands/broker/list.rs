//! `kr broker list`: lists brokers with their number of leaders and replicas. Includes fenced brokers if the cluster
//! reports them.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_client::Route;
use kr_client::admin::ClusterNode;
use kr_maps::CollectMap;
use kr_ops::cluster::load::{Load, loads};
use kr_wire::ids::NodeId;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::commands::prelude::*;
use crate::context::warnings::warn_without_controller;

declare!("broker list", selects: Cluster, needs: [], covers: Visible);

/// Maximum time to wait for the release of a broker.
const BROKER_WAIT: Duration = Duration::from_secs(2);

/// Arguments of `kr broker list`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// Only show fenced brokers
    #[arg(long)]
    fenced: bool,
}

/// Broker with its replica and leader counts; also part of a description.
#[derive(Debug, Serialize, JsonSchema)]
pub struct BrokerRow {
    /// Its id.
    pub id: i32,
    /// Listener address; null if no node reports it any more.
    pub address: Option<String>,
    /// Its rack.
    pub rack: Option<String>,
    /// True if the broker is registered but not in service; null if the cluster does not report it.
    pub fenced: Option<bool>,
    /// Partitions it leads.
    pub leaders: usize,
    /// Partitions of which it is the preferred leader.
    pub preferred_leaders: usize,
    /// Replicas on it.
    pub replicas: usize,
    /// Replicas that are not in sync.
    pub out_of_sync: usize,
}

impl BrokerRow {
    /// Combines the known data of a broker. `node` is its entry in the cluster's list.
    pub fn of(id: NodeId, node: Option<&ClusterNode>, load: Load) -> Self {
        Self {
            id: id.0,
            address: node.map(|node| node.address.to_string()),
            rack: node.and_then(|node| node.rack.clone()),
            fenced: node.and_then(|node| node.is_fenced),
            leaders: load.leaders,
            preferred_leaders: load.preferred,
            replicas: load.replicas,
            out_of_sync: load.out_of_sync,
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "BrokerRow")]
struct ListedBroker {
    #[serde(flatten)]
    broker: BrokerRow,
    /// Kafka release, such as `3.9`, `3.0-3.2` or `4.4+`; null if it cannot be told, or the broker does not answer.
    release: Option<String>,
}

impl Item for ListedBroker {
    const KIND: &'static str = "kr.broker.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("BROKER|ID", |row| Cell::number(row.broker.id)),
        ("ADDRESS", |row| Cell::text_or_dash(row.broker.address.as_deref())),
        ("RACK", |row| Cell::text_or_dash(row.broker.rack.as_deref())),
        ("STATE", |row| match (row.broker.fenced, &row.broker.address) {
            (_, None) => Cell::text("down").exported_as("gone").styled(TextStyle::Bad),
            // The evidence would displace a column at a width of 80. `-o wide` shows it.
            (Some(true), _) => Cell::text("down").exported_as("fenced").styled(TextStyle::Bad),
            (Some(false), _) => Cell::text("up").exported_as("active").styled(TextStyle::Good),
            (None, _) => Cell::text("-"),
        }),
        ("LEADERS", |row| Cell::number(row.broker.leaders)),
        ("PREFERRED|PREFERRED LEADERS", |row| Cell::number(row.broker.preferred_leaders)),
        ("REPLICAS", |row| Cell::number(row.broker.replicas)),
        ("OUT OF SYNC", |row| {
            Cell::number(row.broker.out_of_sync).styled_if(row.broker.out_of_sync > 0, TextStyle::Warning)
        }),
        ("RELEASE", |row| Cell::text_or_dash(row.release.as_deref())),
    ];
    const IF_EMPTY: &str = "no brokers";
}

published!(ListedBroker, "broker list");

/// Runs `kr broker list`.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let (rows, mut releases, _) =
        tokio::join!(rows(&client), releases(&client), warn_without_controller(&client, context));
    let mut rows = rows?;
    if args.fenced {
        rows.retain(|row| row.fenced == Some(true) || row.address.is_none());
    }

    let listed = |broker: BrokerRow| ListedBroker { release: releases.remove(&NodeId(broker.id)), broker };
    context.show(&Report::of(rows.into_iter().map(listed).collect()))
}

/// Asks each broker, because they differ during a rolling upgrade.
async fn releases(client: &Client) -> BTreeMap<NodeId, String> {
    let brokers: Vec<NodeId> = client.view().brokers().map(|broker| broker.id).collect();
    let asked = brokers.into_iter().map(|id| {
        let client = client.clone();
        async move {
            let versions = timeout(client.patience(BROKER_WAIT), client.node_versions(Route::Broker(id)))
                .await
                .ok()?
                .ok()?;
            Some((id, versions.profile().release?.to_string()))
        }
    });
    JoinSet::from_iter(asked).join_all().await.into_iter().flatten().collect_map()
}

async fn rows(client: &Client) -> Result<Vec<BrokerRow>, CliError> {
    let cluster = client.describe_cluster().await?;
    let mut loads = loads(&client.list_topics().await?);
    let mut rows: Vec<BrokerRow> = Vec::new();
    for broker in &cluster.brokers {
        let load = loads.remove(&broker.id).unwrap_or_default();
        rows.push(BrokerRow::of(broker.id, Some(broker), load));
    }
    // Add brokers that have replicas but are not listed. Clusters that do not report fenced brokers omit those that are
    // down.
    rows.extend(loads.into_iter().map(|(id, load)| BrokerRow::of(id, None, load)));
    rows.sort_by_key(|row| row.id);
    Ok(rows)
}
