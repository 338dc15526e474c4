//! Finds out if a dev cluster enforces its quotas and replication throttles, or only stores them.

use std::time::Duration;

use kr_client::Client;
use kr_client::admin::{ConfigDetail, ConfigTarget};
use kr_kafka::quota::ENFORCE_QUOTAS;
use tokio::time::timeout;

/// Maximum time for the answer, which only decides about a warning.
const WAIT: Duration = Duration::from_secs(3);

/// Returns true if a cluster of `kr dev` enforces quotas. `None` for other clusters, or if the config is not readable.
pub async fn dev_cluster_enforces(client: &Client) -> Option<bool> {
    let broker = [ConfigTarget::Broker(client.view().brokers().next()?.id)];
    let detail = ConfigDetail { keys: Some(&[ENFORCE_QUOTAS]), ..ConfigDetail::default() };
    // Only a secured cluster hides its configs, and it enforces quotas by default. So nothing is missing.
    let request = timeout(client.patience(WAIT), client.describe_all_configs(&broker, detail));
    let (_, configs) = client.without_gaps(request).await.ok()?.ok()?.pop()?;

    let config = configs.ok()?.into_iter().find(|config| config.name == ENFORCE_QUOTAS)?;
    Some(config.value?.trim().eq_ignore_ascii_case("true"))
}
