//! Detects an outage of ZooKeeper through the brokers, which read the configs of a topic from it for each request.

use std::time::Duration;

use kr_client::admin::ConfigTarget;
use kr_client::{Client, Route};
use kr_kafka::configs::MIN_ISR;
use kr_kafka::profile::MetadataStore;
use kr_wire::ids::NodeId;
use tokio::time::timeout;

use crate::nodes::{NODE_WAIT, config_values};

/// Time without a response that counts as an outage. An election in ZooKeeper is usually shorter.
const OUTAGE_AFTER: Duration = Duration::from_secs(4);

/// Returns a broker that answers other requests, but not those that need ZooKeeper. `topic` is any existing topic.
pub(crate) async fn waiting_broker(client: &Client, topic: Option<&str>) -> Option<NodeId> {
    let target = ConfigTarget::Topic(topic?.to_owned());
    if timeout(NODE_WAIT, client.profile()).await.ok()?.store != MetadataStore::ZooKeeper {
        return None;
    }

    let request = config_values(client, [target].into_iter(), &[MIN_ISR]);
    let configs = timeout(client.patience(OUTAGE_AFTER + NODE_WAIT), request).await;
    if configs.is_ok_and(|configs| !configs.is_empty()) {
        return None;
    }

    let brokers: Vec<_> = client.view().brokers().cloned().collect();
    for broker in brokers {
        let is_waiting = || client.zookeeper_wait(&broker.address) >= Some(OUTAGE_AFTER);
        if !is_waiting() {
            continue;
        }
        // A frozen broker answers neither request, and one that has just resumed answers both.
        let versions = timeout(NODE_WAIT, client.node_versions_now(Route::Broker(broker.id))).await;
        if matches!(versions, Ok(Ok(_))) && is_waiting() {
            return Some(broker.id);
        }
    }
    None
}
