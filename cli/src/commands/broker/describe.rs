//! `kr broker describe`: shows all important data of a broker.

use kr_client::Route;
use kr_client::admin::{ClusterNode, LogDir};
use kr_client::versions::NodeVersions;
use kr_ops::cluster::load::{Load, read_loads};
use kr_text::size::human_bytes;
use kr_wire::ids::NodeId;

use super::list::BrokerRow;
use crate::commands::prelude::*;
use crate::inputs::selection::brokers::BrokerSet;
use crate::output::rows::node::broker_state_text;

declare!("broker describe", selects: Cluster, needs: []);

/// Arguments of `kr broker describe`.
#[derive(Debug, Args)]
pub struct DescribeArgs {
    /// Broker ids: 1, 1-3 or 0,2-4
    #[arg(value_name = "ID", required = true, add = Names::BROKERS, add = Dash::PipedNames)]
    brokers: Vec<BrokerSet>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct BrokerDescription {
    #[serde(flatten)]
    broker: BrokerRow,
    /// Its log directories; null when it does not answer.
    directories: Option<Vec<Directory>>,
    /// Feature levels it supports; null when it does not answer.
    features: Option<Vec<Feature>>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Directory {
    path: String,
    /// True if it can be used.
    online: bool,
    replicas: usize,
    /// Bytes of all replicas in it.
    bytes: u64,
    total_bytes: Option<u64>,
    usable_bytes: Option<u64>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Feature {
    name: String,
    min: i16,
    max: i16,
}

impl Item for BrokerDescription {
    const KIND: &'static str = "kr.broker.describe/v1";

    fn write(items: &[Self], page: &mut Page) {
        for row in items {
            let broker = &row.broker;
            page.heading(&format!("Broker {}", broker.id));
            page.fields([
                ("Address", broker.address.clone().unwrap_or_else(|| "-".to_owned())),
                ("Rack", broker.rack.clone().unwrap_or_else(|| "-".to_owned())),
                ("State", broker_state_text(&broker.state).to_owned()),
                ("Leaders", format!("{} (preferred {})", broker.leaders, broker.preferred_leaders)),
                ("Replicas", format!("{} ({} out of sync)", broker.replicas, broker.out_of_sync)),
            ]);
            write_directories(row.directories.as_deref().unwrap_or_default(), page);
            let table = Table::of_items(
                row.features.iter().flatten(),
                &[
                    ("FEATURE", |row| Cell::text(&row.name)),
                    ("SUPPORTED", |row| Cell::text(format!("{}-{}", row.min, row.max))),
                ],
            );
            if !table.is_empty() {
                page.gap();
                page.table(&table);
            }
        }
    }

    fn name(&self) -> String {
        self.broker.id.to_string()
    }
}

published!(BrokerDescription, "broker describe");

fn write_directories(directories: &[Directory], page: &mut Page) {
    let table = Table::of_items(
        directories,
        &[
            ("DIRECTORY", |row| Cell::text(&row.path)),
            ("STATE", |row| Cell::text(if row.online { "online" } else { "offline" })),
            ("REPLICAS", |row| Cell::number(row.replicas)),
            ("SIZE", |row| Cell::number(human_bytes(row.bytes))),
            ("FREE", |row| Cell::maybe(row.usable_bytes.map(human_bytes))),
            ("TOTAL", |row| Cell::maybe(row.total_bytes.map(human_bytes))),
        ],
    );
    if !table.is_empty() {
        page.gap();
        page.table(&table);
    }
}

/// Runs `kr broker describe`.
pub async fn run(args: &DescribeArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let cluster = client.describe_cluster().await?;
    let loads = read_loads(&client).await?;
    let mut report = Report::default();
    for id in BrokerSet::ids(&args.brokers) {
        let node = cluster.brokers.iter().find(|broker| broker.id == id);
        let load = loads.get(&id).copied();
        if node.is_none() && load.is_none() {
            let what = format!("describe broker {id}");
            let error = kr_client::Error::broker(what, kr_client::ErrorCode::BROKER_ID_NOT_REGISTERED, None);
            report.failures.push(Failure::of(id.to_string(), &error));
            continue;
        }
        let row = row(&client, id, node, load.unwrap_or_default()).await;
        row.broker.warn_if_silent(context);
        report.items.push(row);
    }
    context.show(&report)
}

async fn row(client: &Client, id: NodeId, node: Option<&ClusterNode>, load: Load) -> BrokerDescription {
    // An unavailable or fenced broker does not respond, but the other data is still useful.
    if !node.is_some_and(ClusterNode::is_in_service) {
        return BrokerDescription {
            broker: BrokerRow::of(id, node, load, None),
            directories: None,
            features: None,
        };
    }

    let asked = [id];
    let (versions, mut directories) =
        tokio::join!(client.node_versions(Route::Broker(id)), client.describe_log_dirs(&asked, None));
    // The state shows that both requests have failed.
    let features = versions.ok().map(|versions| features(&versions));
    let directories = directories.remove(&id).and_then(Result::ok);
    let has_answered = features.is_some() || directories.is_some();
    BrokerDescription {
        broker: BrokerRow::of(id, node, load, Some(has_answered)),
        directories: directories.map(|found| found.iter().map(directory).collect()),
        features,
    }
}

fn directory(found: &LogDir) -> Directory {
    let bytes = |count: i64| u64::try_from(count).unwrap_or(0);
    Directory {
        path: found.path.clone(),
        online: found.failure.is_none(),
        replicas: found.replicas.len(),
        bytes: found.replicas.iter().map(|replica| bytes(replica.bytes)).sum(),
        total_bytes: found.total_bytes.map(bytes),
        usable_bytes: found.usable_bytes.map(bytes),
    }
}

fn features(versions: &NodeVersions) -> Vec<Feature> {
    let feature = |feature: &kr_client::versions::Feature| {
        let (min, max) = feature.supported?;
        Some(Feature { name: feature.name.clone(), min, max })
    };
    versions.features.iter().filter_map(feature).collect()
}
