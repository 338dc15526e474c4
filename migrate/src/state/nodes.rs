//! Reads versions, configs and log directories of Kafka nodes, for the checks and the phase of a migration.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_client::admin::Listing;
use kr_client::admin::{ConfigDetail, ConfigEntry, ConfigSource, ConfigSynonym, ConfigTarget, LogDir};
use kr_client::cluster_view::{Broker, ClusterView};
use kr_client::versions::NodeVersions;
use kr_client::{Address, Client, Error, ErrorClass, Route, Topics};
use kr_kafka::properties::Properties;
use kr_maps::CollectMap;
use kr_text::causes::with_causes;
use kr_wire::ids::NodeId;
use tokio::task::JoinSet;

use crate::config::PROTOCOL_VERSION;
use crate::phase::Node;
use crate::source::kafka::{HIDDEN, KafkaLogDir, KafkaNode, Mode, RunningConfig};

/// Maximum time to wait for a node.
pub const NODE_WAIT: Duration = Duration::from_secs(3);

/// Returns the data of all brokers or controllers that the cluster lists. Missing data of single nodes is a warning.
///
/// # Errors
/// No node responds.
pub async fn describe_nodes(client: &Client, warnings: &mut Vec<String>) -> Result<Vec<KafkaNode>, Error> {
    let cluster = client.describe_cluster().await?;
    let listed = cluster.brokers.into_iter().map(|broker| (Some(broker.id), broker.address)).collect();
    let hides_topics = client.hidden(Listing::Topics).await.is_some_and(|hidden| hidden.needs.is_some());
    let mut nodes = Vec::new();
    for Node { address, seen, .. } in versions(client, listed).await {
        match seen {
            Ok(node) => {
                nodes.push(KafkaNode { cluster_id: cluster.cluster_id.clone(), hides_topics, ..node })
            }
            Err(why) => warnings.push(format!("node at {address} does not answer: {why}")),
        }
    }
    add_settings(client, nodes.iter_mut().collect(), None).await;
    add_log_dirs(client, nodes.iter_mut().collect(), warnings).await;
    Ok(nodes)
}

/// Requests the versions of all nodes at once. Returns them sorted by id.
pub(super) async fn versions(client: &Client, nodes: Vec<(Option<NodeId>, Address)>) -> Vec<Node> {
    let mut asked = JoinSet::new();
    for (id, address) in nodes {
        let client = client.clone();
        asked.spawn(async move {
            let asking = client.node_versions_now(Route::At(&address));
            let response = tokio::time::timeout(client.patience(NODE_WAIT), asking).await;
            let is_refusing = matches!(&response, Ok(Err(error)) if error.class() == ErrorClass::Denied);
            let seen = match response {
                Ok(Ok(versions)) => Ok(node(id, &address, &versions)),
                Ok(Err(error)) => Err(with_causes(&error)),
                Err(_) => Err(format!("{address} does not answer")),
            };
            Node {
                id: id.map(|id| id.0),
                address: address.to_string(),
                is_controller: false,
                seen,
                is_refusing,
            }
        });
    }
    let mut nodes = asked.join_all().await;
    nodes.sort_by_key(|node| (node.id, node.address.clone()));
    nodes
}

/// Asks each address for the brokers that it knows. Addresses that do not answer are left out.
pub(super) async fn listed_at(client: &Client, addresses: Vec<Address>) -> BTreeMap<Address, Vec<Broker>> {
    let mut asked = JoinSet::new();
    for address in addresses {
        let client = client.clone();
        asked.spawn(async move {
            let asking = view_at(&client, &address, Topics::Named(&[]));
            // The request for its versions reports a node that does not answer.
            let view = tokio::time::timeout(client.patience(NODE_WAIT), asking).await.ok()?.ok()?;
            Some((address, view.brokers().cloned().collect()))
        });
    }
    asked.join_all().await.into_iter().flatten().collect_map()
}

/// Requests the metadata of one broker.
pub(super) async fn view_at(
    client: &Client,
    address: &Address,
    topics: Topics<'_>,
) -> Result<ClusterView, Error> {
    let mut view = ClusterView::default();
    view.update(client.metadata_bytes(Route::At(address), topics).await?.decode()?, true);
    Ok(view)
}

/// Marks the brokers that have no metadata. Only a broker in ZooKeeper mode answers before it has any.
pub(super) async fn mark_missing_metadata(client: &Client, nodes: &mut [Node]) {
    let answered = nodes.iter_mut().filter_map(|node| node.seen.as_mut().ok());
    let in_zookeeper_mode = answered.filter(|node| node.mode() == Mode::ZooKeeper);
    let brokers: Vec<(Address, &mut KafkaNode)> =
        in_zookeeper_mode.filter_map(|node| Some((node.address.parse().ok()?, node))).collect();

    let listed = listed_at(client, brokers.iter().map(|(address, _)| address.clone()).collect()).await;
    for (address, node) in brokers {
        node.lacks_metadata = listed.get(&address).is_some_and(Vec::is_empty);
    }
}

fn node(id: Option<NodeId>, address: &Address, versions: &NodeVersions) -> KafkaNode {
    let features = versions.features.iter();
    KafkaNode {
        address: address.to_string(),
        id,
        apis: versions.ranges().map(|(key, _, highest)| (key, highest)).collect_map(),
        features: features
            .filter_map(|feature| Some((feature.name.clone(), feature.finalized?)))
            .collect_map(),
        is_migration_ready: versions.is_migration_ready,
        ..KafkaNode::default()
    }
}

/// Adds the configs of the brokers among these nodes, which requires DESCRIBE_CONFIGS on the cluster.
pub(super) async fn add_settings(
    client: &Client,
    mut nodes: Vec<&mut KafkaNode>,
    keys: Option<&'static [&'static str]>,
) {
    nodes.retain(|node| node.mode() != Mode::Controller);
    let targets: Vec<ConfigTarget> =
        nodes.iter().filter_map(|node| node.id).map(ConfigTarget::Broker).collect();
    if targets.is_empty() {
        return;
    }

    let detail = ConfigDetail { keys, synonyms: true, ..ConfigDetail::default() };
    for described in client.describe_all_configs(&targets, detail).await.unwrap_or_default() {
        let (ConfigTarget::Broker(id), Ok(entries)) = described else { continue };
        let Some(node) = nodes.iter_mut().find(|node| node.id == Some(id)) else { continue };
        node.running = if keys.is_none() { running_config(node.name(), &entries) } else { None };
        // A KRaft broker reports a protocol version that it does not use.
        if node.mode() == Mode::ZooKeeper {
            node.settings =
                Some(entries.into_iter().filter_map(|entry| Some((entry.name, entry.value?))).collect_map());
        }
    }
}

/// Sorts the configs of a broker by their source. Returns `None` if the broker did not report its file.
fn running_config(name: String, entries: &[ConfigEntry]) -> Option<RunningConfig> {
    let mut running = RunningConfig {
        file: Properties::parse(name, b""),
        dynamic: BTreeMap::new(),
        default_protocol: None,
    };
    for ConfigSynonym { name, value, source } in entries.iter().flat_map(|entry| &entry.synonyms) {
        let shown = value.as_deref().unwrap_or(HIDDEN);
        match source {
            ConfigSource::Static => running.file.set(name, shown, None),
            ConfigSource::Broker | ConfigSource::BrokerDefault => {
                running.dynamic.entry(name.clone()).or_insert_with(|| shown.to_owned());
            }
            ConfigSource::Default if name == PROTOCOL_VERSION => running.default_protocol.clone_from(value),
            _ => {}
        }
    }
    Some(running).filter(|running| running.file.entries().next().is_some())
}

/// Requests the log directories of the brokers among these nodes. A broker that does not report them causes a warning.
pub(super) async fn add_log_dirs(client: &Client, nodes: Vec<&mut KafkaNode>, warnings: &mut Vec<String>) {
    let brokers = nodes.iter().filter(|node| node.mode() != Mode::Controller);
    let brokers: Vec<NodeId> = brokers.filter_map(|node| node.id).collect();
    let mut log_dirs = client.describe_log_dirs(&brokers, None).await;
    for node in nodes {
        let Some(id) = node.id else { continue };
        node.log_dirs = match log_dirs.remove(&id) {
            Some(Ok(directories)) => Some(directories.iter().map(directory).collect()),
            Some(Err(error)) => {
                warnings.push(format!("broker {id} does not report its log directories: {error}"));
                None
            }
            None => None,
        };
    }
}

fn directory(directory: &LogDir) -> KafkaLogDir {
    let names = |is_future: bool| {
        let replicas = directory.replicas.iter().filter(move |replica| replica.is_future == is_future);
        replicas.map(|replica| replica.partition.to_string()).collect()
    };
    KafkaLogDir {
        path: directory.path.clone(),
        error: directory.failure.as_ref().map(ToString::to_string),
        future: names(true),
        partitions: names(false),
    }
}
