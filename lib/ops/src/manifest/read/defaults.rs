//! Reads `defaults`, and applies them to the topics of the same document.
//!
//! A default acts as if it were written into each topic that lacks the value. So default `configs` make the configs of
//! all these topics managed.

use std::collections::BTreeMap;

use super::budget::{self, Limit};
use super::field::{Field, Parsed};
use super::loaded::Collector;
use super::sections::{configs, partition_count, replication_factor};
use crate::manifest::model::Topic;

/// Values for the topics that do not set their own.
#[derive(Default)]
pub(super) struct TopicDefaults {
    partitions: Option<i32>,
    replication_factor: Option<i16>,
    configs: Option<BTreeMap<String, String>>,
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

        let configs = defaults.optional("configs", configs)?;
        for (key, value) in configs.iter().flatten() {
            let origin = defaults.origin.key("configs").key(key);
            collector.loaded.default_configs.insert((key.clone(), value.clone()), origin);
        }
        Ok(Self {
            partitions: defaults.optional("partitions", partition_count)?,
            replication_factor: replication_factor(&defaults)?,
            configs,
            config_bytes: defaults.get("configs").map_or(0, |configs| budget::size(configs.value)),
        })
    }

    /// Returns a topic with the values that it lacks. An assignment already defines partitions and replicas.
    pub(super) fn apply(
        &self,
        collector: &mut Collector,
        mut topic: Topic,
        entry: &Field<'_>,
    ) -> Parsed<Topic> {
        if topic.assignment.is_empty() {
            topic.partitions = topic.partitions.or(self.partitions);
            topic.replication_factor = topic.replication_factor.or(self.replication_factor);
        }

        if let Some(defaults) = &self.configs {
            collector.spend(Limit::DefaultBytes, self.config_bytes, &entry.origin)?;
            let mut merged = defaults.clone();
            merged.extend(topic.configs.unwrap_or_default());
            topic.configs = Some(merged);
        }
        Ok(topic)
    }
}
