//! Reads `min.insync.replicas` of topics.

use std::collections::BTreeMap;

use kr_client::Client;
use kr_client::admin::ConfigTarget;
use kr_health::MinIsr;
use kr_kafka::configs::MIN_ISR;
use kr_maps::CollectMap;

use crate::config_values;

/// Returns `min.insync.replicas` of those topics for which it can be read. Sends no request if there are no names.
pub async fn min_isr_by_name<'a>(
    client: &Client,
    names: impl Iterator<Item = &'a str>,
) -> BTreeMap<String, MinIsr> {
    let targets: Vec<ConfigTarget> = names.map(|name| ConfigTarget::Topic(name.to_owned())).collect();
    if targets.is_empty() {
        return BTreeMap::new();
    }

    let profile = client.profile().await;
    let known = |(name, values): (String, BTreeMap<String, String>)| {
        Some((name, MinIsr::new(values.get(MIN_ISR)?.parse().ok()?, profile)))
    };
    config_values(client, targets.into_iter(), &[MIN_ISR]).await.into_iter().filter_map(known).collect_map()
}
