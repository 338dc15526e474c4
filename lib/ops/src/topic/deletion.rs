//! Undo data of deleted topics. It has their definitions, but not their records.

use std::collections::BTreeMap;

use kr_client::admin::{ConfigDetail, ConfigSource, ConfigTarget};
use kr_client::cluster_view::Topic;
use kr_client::undo::TopicBefore;
use kr_client::{Client, Error};
use kr_maps::CollectMap;

use super::lookup::is_unknown;

/// Definition of each topic by name, or the reason why it cannot be read.
pub type Definitions = BTreeMap<String, Result<TopicBefore, String>>;

/// Reads the definitions of topics for `kr undo`. One that someone has deleted in the meantime is missing.
pub async fn definitions(client: &Client, topics: &[Topic]) -> Definitions {
    let targets: Vec<ConfigTarget> = topics.iter().map(|t| ConfigTarget::Topic(t.name.clone())).collect();
    let (described, topics) = tokio::join!(
        client.describe_all_configs(&targets, ConfigDetail::default()),
        client.with_target_replicas(topics.to_vec())
    );
    let described = match described {
        Ok(described) => described,
        Err(error) => {
            return topics.into_iter().map(|topic| (topic.name, Err(error.with_causes()))).collect_map();
        }
    };

    let mut definitions = Definitions::new();
    for (topic, (_, configs)) in topics.iter().zip(described) {
        if configs.as_ref().is_err_and(is_unknown) {
            continue;
        }

        let definition = configs.as_ref().map_err(Error::with_causes).map(|configs| {
            let own = configs.iter().filter(|config| config.source == ConfigSource::Topic);
            let replicas = topic.partitions.iter().map(|p| p.replicas.iter().map(|node| node.0).collect());
            TopicBefore {
                name: topic.name.clone(),
                replicas: replicas.collect(),
                configs: own
                    .filter_map(|config| Some((config.name.clone(), config.value.clone()?)))
                    .collect_map(),
            }
        });
        definitions.insert(topic.name.clone(), definition);
    }
    definitions
}
