//! Undo data of deleted topics. It has their definitions, but not their records.

use kr_client::Client;
use kr_client::admin::{ConfigDetail, ConfigSource, ConfigTarget};
use kr_client::cluster_view::Topic;
use kr_client::undo::TopicBefore;
use kr_maps::CollectMap;

use super::lookup::is_unknown;

/// Returns the definitions of topics for `kr undo`, which cannot restore records.
pub async fn definitions(client: &Client, topics: &[Topic]) -> Option<Vec<TopicBefore>> {
    let targets: Vec<ConfigTarget> = topics.iter().map(|t| ConfigTarget::Topic(t.name.clone())).collect();
    let described = client.describe_all_configs(&targets, ConfigDetail::default()).await.ok()?;
    let topics = client.with_target_replicas(topics.to_vec()).await;
    let mut before = Vec::new();
    for (topic, (_, configs)) in topics.iter().zip(described) {
        // Someone else has deleted it in the meantime.
        if configs.as_ref().is_err_and(is_unknown) {
            continue;
        }

        let own = configs.ok()?.into_iter().filter(|config| config.source == ConfigSource::Topic);
        let replicas = topic.partitions.iter().map(|p| p.replicas.iter().map(|node| node.0).collect());
        before.push(TopicBefore {
            name: topic.name.clone(),
            replicas: replicas.collect(),
            configs: own.filter_map(|config| Some((config.name, config.value?))).collect_map(),
        });
    }
    Some(before)
}
