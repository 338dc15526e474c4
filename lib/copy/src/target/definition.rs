//! Compares the partitions and configs of a target topic with those of its source. Replicas are not compared.

use kr_kafka::configs::is_same_value;
use kr_ops::manifest::local_copy::is_foreign_config;
use kr_ops::report::Failure;
use kr_ops::topic::retention::{TopicConfigs, configs_to_keep_as_much, limit};
use kr_text::count::counted;
use kr_text::shell::option;

use super::ClusterCopy;
use super::failures::set_config_command;
use super::timestamps::TIMESTAMP_TYPE;
use crate::losses::{Difference, difference};

fn topic_difference(name: &str, text: &str) -> Failure {
    difference(name, format!("topic \"{name}\" {text}"))
}

impl ClusterCopy {
    /// Returns the configs that the target of a source topic should have, as far as they are known and compared.
    pub(super) fn wanted_configs(&self, source: &str) -> TopicConfigs {
        let described = &self.source.contents.topics[source];
        let mut wanted = described.effective_configs.clone();
        wanted.extend(described.configs.clone().unwrap_or_default());
        self.with_config_options(source, wanted)
    }

    /// Applies `--exclude-config` and `-C` to configs of a source, and removes those of other vendors.
    pub(super) fn with_config_options(&self, source: &str, mut wanted: TopicConfigs) -> TopicConfigs {
        wanted.retain(|key, value| {
            !self.source.selection.excludes_config(key) && !is_foreign_config(key, value)
        });
        wanted.extend(self.applied_config_options(source));
        wanted
    }

    /// Returns the entries of `-C` that apply to the target of a source topic. An existing topic gets none, but keeps those
    /// that it has, such as from the run that created it.
    pub(super) fn applied_config_options(&self, source: &str) -> TopicConfigs {
        let topic = &self.topics[source];
        let mut applied = self.options.configs.clone();
        if topic.new.is_none() {
            applied.retain(|key, value| topic.configs.get(key).is_some_and(|own| is_same_value(own, value)));
        }
        applied
    }

    /// Returns the differences of a source topic. `has_append_time` is true if the target has replaced timestamps.
    pub(super) fn topic_differences(&self, source: &str, has_append_time: bool) -> Vec<Difference> {
        let topic = &self.topics[source];
        if topic.new.is_some() && self.options.only_compares {
            return vec![Difference::Loss(topic_difference(&topic.name, "does not exist in the target"))];
        }

        let mut found = Vec::new();
        if has_append_time {
            found.extend(self.replaced_timestamps(source));
        }
        if self.is_appended_to(source) {
            return found;
        }

        let described = &self.source.contents.topics[source];
        if topic.partitions != described.partitions {
            let text = format!(
                "has {}, and its source {}",
                counted(topic.partitions, "partition"),
                described.partitions
            );
            found.push(Difference::Harmless(topic_difference(&topic.name, &text)));
        }

        let are_configs_unknown =
            described.configs.is_none() || (topic.configs.is_empty() && topic.new.is_none());
        if are_configs_unknown && !self.source.selection.excludes_config("*") {
            let hint =
                "both sides need DescribeConfigs on the topic; --exclude-config '*' leaves all configs out";
            let failure = topic_difference(&topic.name, "may have other configs: they cannot be read");
            found.push(Difference::Harmless(failure.hint(hint)));
        }
        found.extend(self.config_differences(source));
        found
    }

    /// Returns true if the target of a source topic is not meant to be like it.
    fn is_appended_to(&self, source: &str) -> bool {
        self.options.appends && self.topics[source].new.is_none()
    }

    /// Compares the configs that both sides have. It is a loss if the target deletes records earlier.
    pub(super) fn config_differences(&self, source: &str) -> Vec<Difference> {
        if self.is_appended_to(source) {
            return Vec::new();
        }
        let name = &self.topics[source].name;
        let actual = self.topics[source].planned_configs();
        let wanted = self.wanted_configs(source);
        let needed = configs_to_keep_as_much(&actual, &wanted);
        // One command sets them all, because the end of compaction without a longer retention would delete records.
        let raise = set_config_command(name, &needed);

        let of_source = &self.source.contents.topics[source].effective_configs;
        let mut found = Vec::new();
        for (key, value) in &wanted {
            let Some(own) = actual.get(key) else { continue };
            if key == TIMESTAMP_TYPE && self.differs_to_keep_timestamps(source) {
                continue;
            }

            let exclude = option("--exclude-config", key);
            if let Some(needed) = needed.get(key) {
                let text = format!(
                    "has {key}={own} instead of {needed}, so it deletes records earlier than its source"
                );
                let hint = format!("leave the config out with {exclude}, or run `{raise}`");
                found.push(Difference::Loss(topic_difference(name, &text).hint(hint)));
            } else if !is_same_value(own, value)
                && !self.is_higher_default(source, key, &actual, &wanted)
                && !would_delete_earlier(key, value, &actual, of_source)
            {
                let set = set_config_command(name, &TopicConfigs::from([(key.clone(), value.clone())]));
                let hint = format!("leave the config out with {exclude}, or run `{set}`");
                let text = format!("has {key}={own} instead of {value}");
                found.push(Difference::Harmless(topic_difference(name, &text).hint(hint)));
            }
        }
        found
    }

    /// Returns true if the target accepts larger batches than the defaults of the source's cluster allow.
    fn is_higher_default(
        &self,
        source: &str,
        key: &str,
        actual: &TopicConfigs,
        wanted: &TopicConfigs,
    ) -> bool {
        let is_own =
            self.source.contents.topics[source].configs.as_ref().is_some_and(|own| own.contains_key(key));
        let is_default = !is_own && !self.options.configs.contains_key(key);
        key == "max.message.bytes" && is_default && limit(actual, key) >= limit(wanted, key)
    }
}

/// Returns true if the target would keep less than its source with the source's value, because their cleanup policies differ.
fn would_delete_earlier(key: &str, value: &str, actual: &TopicConfigs, source: &TopicConfigs) -> bool {
    let mut changed = actual.clone();
    changed.insert(key.to_owned(), value.to_owned());
    configs_to_keep_as_much(&changed, source).contains_key(key)
}
