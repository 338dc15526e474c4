//! `kr broker list`: lists brokers with their number of leaders and replicas. Includes fenced brokers if the cluster
//! reports them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_client::Route;
use kr_client::admin::ClusterNode;
use kr_health::BrokerState;
use kr_kafka::profile::ClusterProfile;
use kr_maps::CollectMap;
use kr_ops::cluster::load::{Load, read_loads};
use kr_wire::ids::NodeId;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::commands::prelude::*;
use crate::context::warnings::warn_without_controller;
use crate::output::rows::node::broker_state_cell;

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
    /// Replicas that are not in sync, except those that a reassignment is adding.
    pub out_of_sync: usize,
    /// Its state.
    #[serde(skip)]
    pub state: BrokerState,
}

impl BrokerRow {
    /// Combines the known data of a broker. `node` is its entry in the cluster's list, and `has_answered` is `None` if it
    /// was not asked.
    pub fn of(id: NodeId, node: Option<&ClusterNode>, load: Load, has_answered: Option<bool>) -> Self {
        let state = BrokerState::from_listing(node.map(|node| !node.is_in_service()), has_answered);
        Self {
            id: id.0,
            address: node.map(|node| node.address.to_string()),
            rack: node.and_then(|node| node.rack.clone()),
            fenced: node.and_then(|node| node.is_fenced),
            leaders: load.leaders,
            preferred_leaders: load.preferred,
            replicas: load.replicas,
            out_of_sync: load.out_of_sync,
            state,
        }
    }

    /// Prints a warning if the broker does not answer although the cluster counts it as alive.
    pub fn warn_if_silent(&self, context: &mut Context) {
        if self.state.is_silent() {
            let id = self.id;
            context.warning(format!(
                "broker {id} does not answer, so its leaders and replicas may be outdated; see `kr explain {id}`"
            ));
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
        ("STATE", |row| match &row.broker.state {
            // The evidence would displace a column at a width of 80. `-o wide` shows it.
            BrokerState::Fenced => Cell::text("down").styled(TextStyle::Bad),
            state => broker_state_cell(state),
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
    let listing = async { Ok::<_, CliError>((client.describe_cluster().await?, read_loads(&client).await?)) };
    let (listing, answers, _) =
        tokio::join!(listing, profiles(&client), warn_without_controller(&client, context));
    let (cluster, loads) = listing?;

    // Clusters that do not report fenced brokers omit those that are down. Only their replicas show them.
    let ids: BTreeSet<NodeId> =
        cluster.brokers.iter().map(|broker| broker.id).chain(loads.keys().copied()).collect();
    let mut rows = Vec::new();
    for id in ids {
        let node = cluster.brokers.iter().find(|broker| broker.id == id);
        let answer = answers.get(&id);
        let load = loads.get(&id).copied().unwrap_or_default();
        let broker = BrokerRow::of(id, node, load, answer.map(Option::is_some));
        broker.warn_if_silent(context);
        if !args.fenced || broker.state.is_out_of_service() {
            let release = answer.and_then(|profile| Some(profile.as_ref()?.release?.to_string()));
            rows.push(ListedBroker { broker, release });
        }
    }
    context.show_list(Report::of(rows))
}

/// Asks each broker, because they differ during a rolling upgrade. One that does not answer has no profile.
async fn profiles(client: &Client) -> BTreeMap<NodeId, Option<ClusterProfile>> {
    let brokers: Vec<NodeId> = client.view().brokers().map(|broker| broker.id).collect();
    let asked = brokers.into_iter().map(|id| {
        let client = client.clone();
        async move {
            let answer = timeout(client.patience(BROKER_WAIT), client.node_versions(Route::Broker(id))).await;
            (id, answer.ok().and_then(Result::ok).map(|versions| versions.profile()))
        }
    });
    JoinSet::from_iter(asked).join_all().await.into_iter().collect_map()
}
