//! Reads `defaults`, and applies them to the topics of the same document.
//!
//! A default acts as if it were written into each topic that lacks the value, except that it never lets `--prune` remove a
//! config.

use std::collections::BTreeMap;

use super::budget::{self, Limit};
use super::field::{Field, Parsed};
use super::loaded::Collector;
use super::sections::{configs, partition_count, replication_factor};
use crate::manifest::model::Topic;
use crate::manifest::origin::Origin;

/// Values for the topics that do not set their own.
#[derive(Default)]
pub(super) struct TopicDefaults {
    partitions: Option<i32>,
    replication_factor: Option<i16>,
    /// Values with their positions.
    configs: Option<BTreeMap<String, (String, Origin)>>,
    /// Size that the configs add to each topic.
    config_bytes: usize,
}

impl TopicDefaults {
    /// Reads the defaults of a document.
    pub(super) fn read(collector: &mut Collector, document: &Field<'_>) -> Parsed<Self> {
        let Some(defaults) = document.get("defaults") else { return Ok(Self::default()) };
        if document.value.get("topics").is_none() {
            let error = defaults.error("defaults apply only to the topics beside them, but there are none");
            return Err(error.hint("move them into each file with topics, and share values with --env-file"));
        }
        defaults.allow_also(&["partitions", "replication_factor", "configs"], |key| key == "replicas")?;
        defaults.refuse_empty_values_except(&["configs"])?;

        let located = |(key, value): (String, String)| {
            let origin = defaults.origin.key("configs").key(&key);
            collector.loaded.default_configs.insert((key.clone(), value.clone()), origin.clone());
            (key, (value, origin))
        };
        let configs =
            defaults.optional("configs", configs)?.map(|all| all.into_iter().map(located).collect());
        Ok(Self {
            partitions: defaults.optional("partitions", partition_count)?,
            replication_factor: replication_factor(&defaults)?,
            configs,
            config_bytes: defaults.get("configs").map_or(0, |configs| budget::size(configs.value)),
        })
    }

    /// Returns a topic with the values that it lacks, and notes where its configs come from. An assignment already defines
    /// partitions and replicas.
    pub(super) fn apply(
        &self,
        collector: &mut Collector,
        name: &str,
        mut topic: Topic,
        entry: &Field<'_>,
    ) -> Parsed<Topic> {
        if topic.assignment.is_empty() {
            topic.partitions = topic.partitions.or(self.partitions);
            topic.replication_factor = topic.replication_factor.or(self.replication_factor);
        }

        let of_name = &entry.origin.key("name");
        for key in topic.configs.iter().flat_map(BTreeMap::keys) {
            note_used_default(collector, name, key, [&entry.origin.key("configs").key(key), of_name]);
        }

        if let Some(defaults) = &self.configs {
            collector.spend(Limit::DefaultBytes, self.config_bytes, &entry.origin)?;
            if topic.configs.is_none() {
                collector.loaded.manifest.topics_with_only_defaults.insert(name.to_owned());
            }
            let configs = topic.configs.get_or_insert_default();
            for (key, (value, origin)) in defaults {
                if !configs.contains_key(key) {
                    configs.insert(key.clone(), value.clone());
                    note_used_default(collector, name, key, [origin, of_name]);
                }
            }
        }
        Ok(topic)
    }
}

/// Notes if the config of a topic or its name, which are written at `origins`, has the default of a variable.
fn note_used_default(collector: &mut Collector, topic: &str, key: &str, origins: [&Origin; 2]) {
    if let Some(variable) = origins.iter().find_map(|origin| collector.used_defaults.get(&origin.path())) {
        collector
            .loaded
            .used_defaults
            .of_configs
            .insert((topic.to_owned(), key.to_owned()), variable.clone());
    }
}
