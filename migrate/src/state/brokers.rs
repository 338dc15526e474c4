//! Asks the brokers for their modes, their settings and the health of the partitions.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_client::admin::Listing;
use kr_client::cluster_view::Broker;
use kr_client::{Address, Client, Error, Topics};
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;

use super::{Depth, nodes};
use crate::config::PROTOCOL_VERSION;
use crate::phase::{Health, Node, ZooKeeper};
use crate::source::kafka::{KafkaNode, Mode};

/// Maximum number of requests to brokers that report no brokers, which happens briefly when the controller changes.
const TRIES: u32 = 5;

/// Pause between two of these requests.
const PAUSE: Duration = Duration::from_millis(300);

/// Responses of the brokers.
pub(super) struct BrokerResponses {
    pub(super) cluster: Option<String>,
    pub(super) nodes: Vec<Node>,
    pub(super) health: Option<Health>,
}

/// Sends requests to every broker.
pub(super) async fn query_brokers(
    client: &Client,
    zookeeper: Option<&ZooKeeper>,
    depth: Depth,
    warnings: &mut Vec<String>,
) -> Result<BrokerResponses, Error> {
    let mut cluster = client.describe_cluster().await?;
    for _ in 1..TRIES {
        if !cluster.brokers.is_empty() {
            break;
        }
        tokio::time::sleep(PAUSE).await;
        cluster = client.describe_cluster().await?;
    }

    let listed = match cluster.brokers.is_empty() {
        true => find_unlisted(client, zookeeper).await,
        false => cluster.brokers.into_iter().map(|broker| (Some(broker.id), broker.address)).collect(),
    };
    let mut nodes = nodes::versions(client, listed).await;
    if let Some(zookeeper) = zookeeper.filter(|zookeeper| zookeeper.is_taken_over()) {
        nodes.extend(find_reverted(client, zookeeper, &nodes).await);
    }
    nodes::mark_missing_metadata(client, &mut nodes).await;

    let mut answered: Vec<&mut KafkaNode> =
        nodes.iter_mut().filter_map(|node| node.seen.as_mut().ok()).collect();
    answered.iter_mut().for_each(|node| node.cluster_id.clone_from(&cluster.cluster_id));
    answered.retain(|node| match depth {
        Depth::Minimal => false,
        Depth::PhaseOnly => node.mode() == Mode::ZooKeeper,
        Depth::Everything => true,
    });
    nodes::add_settings(client, answered, (depth == Depth::PhaseOnly).then_some(&[PROTOCOL_VERSION])).await;
    let mut health = None;
    if depth == Depth::Everything {
        let responding = nodes.iter_mut().filter_map(|node| node.seen.as_mut().ok()).collect();
        nodes::add_log_dirs(client, responding, warnings).await;
        health = partitions(client, &nodes).await?;
    }
    Ok(BrokerResponses { cluster: cluster.cluster_id, nodes, health })
}

/// Finds the bootstrap servers that have returned to ZooKeeper mode. The other brokers no longer list them.
async fn find_reverted(client: &Client, zookeeper: &ZooKeeper, listed: &[Node]) -> Vec<Node> {
    let unlisted = client.options().bootstrap.iter().filter_map(|address| {
        let (id, _) = zookeeper.broker_at(&address.to_string())?;
        listed.iter().all(|node| node.id != Some(id)).then(|| (Some(NodeId(id)), address.clone()))
    });
    nodes::versions(client, unlisted.collect()).await.into_iter().filter(Node::has_old_settings).collect()
}

/// Finds the brokers after one of them has listed none: from another bootstrap server, or else from ZooKeeper.
async fn find_unlisted(client: &Client, zookeeper: Option<&ZooKeeper>) -> Vec<(Option<NodeId>, Address)> {
    let lists = nodes::listed_at(client, client.options().bootstrap.clone()).await;
    let mut found: BTreeMap<NodeId, Address> =
        lists.values().flatten().map(|broker| (broker.id, broker.address.clone())).collect_map();
    if found.is_empty()
        && let Some(zookeeper) = zookeeper
    {
        let registered = lists.keys().flat_map(|address| zookeeper.brokers_beside(&address.to_string()));
        found.extend(registered.filter_map(|(id, address)| Some((NodeId(id), address.parse().ok()?))));
    }
    if found.is_empty() {
        return lists.into_keys().map(|address| (None, address)).collect();
    }

    // Requests for configs and log directories address a broker by its id.
    for (id, address) in &found {
        client.view().learn_broker(Broker { id: *id, address: address.clone(), rack: None });
    }
    found.into_iter().map(|(id, address)| (Some(id), address)).collect()
}

/// Returns the health of the partitions, or `None` if no broker has metadata.
async fn partitions(client: &Client, brokers: &[Node]) -> Result<Option<Health>, Error> {
    // A broker without metadata lists no topic, which would look healthy.
    let topics = if brokers.iter().any(Node::lacks_metadata) {
        let mut serving = brokers.iter().filter(|node| node.seen.is_ok() && !node.lacks_metadata());
        let Some(address) = serving.find_map(|node| node.address.parse().ok()) else { return Ok(None) };
        nodes::view_at(client, &address, Topics::All).await?.topics().cloned().collect()
    } else {
        client.list_topics().await?
    };

    let hidden = client.hidden(Listing::Topics).await.map(|hidden| hidden.to_string());
    let mut health = Health { hidden, ..Health::default() };
    for topic in topics {
        for partition in &topic.partitions {
            let is_out = |id: &&NodeId| partition.leader.is_none() || !partition.isr.contains(id);
            let out: Vec<i32> = partition.replicas.iter().filter(is_out).map(|id| id.0).collect();
            if !out.is_empty() {
                health.out_of_sync.push((format!("{}-{}", topic.name, partition.id), out));
            }
        }
    }
    Ok(Some(health))
}
