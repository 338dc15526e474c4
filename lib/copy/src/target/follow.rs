//! Lets existing targets follow their sources: they get added partitions, and configs with which they keep as much.
//!
//! Nothing here makes a target keep less, because a mistake in the source must not reach its backup. A target that
//! already kept less stays as it is, because its owner may want that.

use std::collections::BTreeSet;

use kr_client::admin::{ConfigEdit, ConfigSource, ConfigTarget};
use kr_ops::change::{Change, PartitionIncrease};
use kr_ops::config::key_change::KeyChange;
use kr_ops::error::OpsError;
use kr_ops::observer::{Observer, warn_each};
use kr_ops::send::{Target, send_for_copy};
use kr_ops::topic::retention::{TopicConfigs, configs_to_keep_as_much, limit};

use super::ClusterCopy;
use super::failures::{cannot_fit, too_few_partitions};
use super::timestamps::{TIMESTAMP_TYPE, create_time};
use super::topics::TargetTopic;
use crate::losses::Difference;

pub(super) const MAX_BATCH_BYTES: &str = "max.message.bytes";

/// Planned changes of an existing topic.
#[derive(Debug, Default)]
pub(super) struct Following {
    /// New number of partitions.
    partitions: Option<i32>,
    configs: TopicConfigs,
}

impl TargetTopic {
    /// Returns the number of partitions after the planned changes.
    pub fn planned_partitions(&self) -> i32 {
        self.following.partitions.unwrap_or(self.partitions)
    }

    /// Returns the effective configs after the planned changes.
    pub fn planned_configs(&self) -> TopicConfigs {
        let mut configs = self.configs.clone();
        configs.extend(self.following.configs.clone());
        configs
    }
}

impl ClusterCopy {
    /// Gives up the topics whose first copy has records in partitions that the target lacks, and will not get.
    pub(super) fn drop_topics_that_cannot_fit(&mut self) {
        if self.options.only_compares || self.options.follows_source {
            return;
        }

        let mut refused = Vec::new();
        for (name, topic) in self.topics.iter().filter(|(_, topic)| !topic.is_continued) {
            let described = &self.source.contents.topics[name];
            if described.offsets.range(topic.partitions..).any(|(_, offsets)| !offsets.is_empty()) {
                refused.push((name.clone(), cannot_fit(&topic.name, topic.partitions, described.partitions)));
            }
        }
        for (name, failure) in refused {
            self.drop_topic(&name, failure);
        }
    }

    /// Plans the changes that are allowed, and reports what the targets lack without the others.
    pub(super) fn plan_following(&mut self, observer: &mut dyn Observer) {
        let existing = self.topics.iter().filter(|(_, topic)| topic.new.is_none());
        let names: Vec<String> = existing.map(|(name, _)| name.clone()).collect();
        // With --append, the topic is not meant to be like the source.
        let follows = self.options.follows_source && !self.options.appends && !self.options.only_compares;
        let left = self.ranges().into_iter().filter(|(_, range)| !range.is_empty());
        let with_records: BTreeSet<_> = left.map(|(partition, _)| partition.topic).collect();

        let mut differences = Vec::new();
        for name in &names {
            let gets_records = with_records.contains(name.as_str());
            if follows {
                let following = self.needed_changes(name, gets_records);
                let topic = self.topics.get_mut(name).expect("the topic exists");
                topic.gets_create_time = following.configs.contains_key(TIMESTAMP_TYPE);
                topic.following = following;
            } else {
                differences.extend(self.leave_out_missing_partitions(name));
            }
            if !self.tally.verifies {
                differences.extend(self.config_warnings(name, gets_records));
            }
        }
        self.tally.differ(differences, observer);
        warn_each(observer, names.iter().filter_map(|name| self.unused_options(name)));
    }

    /// Returns the differences of the configs as warnings. If a target that keeps less gets records, the review asks instead.
    fn config_warnings(&self, name: &str, gets_records: bool) -> Vec<Difference> {
        let as_warning = |difference| match difference {
            Difference::Loss(failure) => (!gets_records).then_some(Difference::Harmless(failure)),
            other => Some(other),
        };
        self.config_differences(name).into_iter().filter_map(as_warning).collect()
    }

    /// Returns true if the target of a source topic is known to keep as much as a source with these configs.
    fn keeps_as_much(&self, name: &str, source_configs: &TopicConfigs) -> bool {
        let own = &self.topics[name].configs;
        let wanted = self.with_config_options(name, source_configs.clone());
        !own.is_empty() && !source_configs.is_empty() && configs_to_keep_as_much(own, &wanted).is_empty()
    }

    /// Notes the configs of the sources for the next run. A raise that the target has not followed stays pending.
    pub(super) fn record_source_configs(&mut self) {
        for (name, described) in &self.source.contents.topics {
            let Some(topic) = self.topics.get(name) else { continue };
            let is_first = topic.progress.state.source_configs.is_empty();
            if is_first || self.keeps_as_much(name, &described.effective_configs) {
                let topic = self.topics.get_mut(name).expect("the topic exists");
                topic.progress.record_source_configs(&described.effective_configs);
            }
        }
    }

    /// Returns the configs with which a target follows a retention that its source has raised.
    fn raised_retention(&self, name: &str) -> TopicConfigs {
        let topic = &self.topics[name];
        let earlier = &topic.progress.state.source_configs;
        if self.keeps_as_much(name, earlier) {
            return configs_to_keep_as_much(&topic.configs, &self.wanted_configs(name));
        }

        // A copy creates its target with the overrides of the source, so one that the target lacks counts as set since.
        if earlier.is_empty() && topic.is_continued {
            let mut with_overrides = topic.configs.clone();
            with_overrides.extend(self.source.contents.topics[name].configs.clone().unwrap_or_default());
            let raised =
                configs_to_keep_as_much(&topic.configs, &self.with_config_options(name, with_overrides));

            let mut own = topic.config_entries.iter().filter(|entry| entry.source == ConfigSource::Topic);
            if own.all(|entry| !raised.contains_key(&entry.name)) {
                return raised;
            }
        }
        TopicConfigs::new()
    }

    fn needed_changes(&self, name: &str, gets_records: bool) -> Following {
        let topic = &self.topics[name];
        let described = &self.source.contents.topics[name];
        let wanted = self.wanted_configs(name);
        let mut configs = self.raised_retention(name);

        // A topic that was switched back after a cut-over gets no further records.
        if gets_records && self.needs_create_time(&topic.configs) {
            configs.extend(create_time());
        }

        // A target that rejects larger batches would stop the copy.
        let is_set_in_source =
            described.configs.as_ref().is_some_and(|own| own.contains_key(MAX_BATCH_BYTES));
        if let Some((own, needed)) =
            limit(&topic.configs, MAX_BATCH_BYTES).zip(limit(&wanted, MAX_BATCH_BYTES))
            && own < needed
            && is_set_in_source
        {
            configs.insert(MAX_BATCH_BYTES.to_owned(), needed.to_string());
        }

        let has_too_few = topic.partitions < described.partitions;
        Following { partitions: has_too_few.then_some(described.partitions), configs }
    }

    /// Returns a warning if -r or -C ask for something that an existing topic does not get.
    fn unused_options(&self, name: &str) -> Option<String> {
        let topic = &self.topics[name];
        let has_other_config = self.applied_config_options(name) != self.options.configs;
        (has_other_config || topic.has_other_replicas)
            .then(|| format!("{} already exists: -r and -C apply only to new topics", topic.name))
    }

    /// Marks the topics in the report whose partitions or configs are planned to change.
    pub(super) fn mark_altered_topics(&mut self) {
        for (name, row) in &mut self.tally.topics {
            let Following { partitions, configs } = &self.topics[name].following;
            row.is_altered = partitions.is_some() || !configs.is_empty();
        }
    }

    /// Stops copying the partitions that a target lacks. That is a failure if they have records.
    fn leave_out_missing_partitions(&mut self, name: &str) -> Option<Difference> {
        let topic = &self.topics[name];
        let described = self.source.contents.topics.get_mut(name)?;
        let missing = described.offsets.split_off(&topic.partitions);
        let problem = too_few_partitions(&topic.name, topic.partitions, described.partitions);

        if missing.values().any(|offsets| !offsets.is_empty()) {
            self.tally.problems.push(problem);
            return None;
        }
        // A comparison reports the number of partitions itself.
        (!missing.is_empty() && !self.tally.verifies).then_some(Difference::Harmless(problem.failure))
    }

    /// Returns the planned changes as steps for the review.
    pub(super) fn following_changes(&self) -> Vec<Change> {
        let mut increases = Vec::new();
        let mut configs = Vec::new();
        for topic in self.topics.values() {
            increases.extend(topic.following.partitions.map(|count| PartitionIncrease {
                topic: topic.name.clone(),
                before: topic.partitions.unsigned_abs() as usize,
                after: count.unsigned_abs() as usize,
                follows_moves: false,
                assignments: Vec::new(),
            }));

            let target = ConfigTarget::Topic(topic.name.clone());
            for (key, value) in &topic.following.configs {
                configs.push(KeyChange::of(&target, &ConfigEdit::set(key, value), &topic.config_entries));
            }
        }

        let mut changes = Vec::new();
        if !increases.is_empty() {
            changes.push(Change::AddPartitions(increases));
        }
        if !configs.is_empty() {
            changes.push(Change::SetConfigs(configs, ConfigTarget::to_string));
        }
        changes
    }

    /// Adds the planned partitions, sets the planned configs, and records how to undo that. A topic that does not get
    /// them is still copied as far as possible.
    pub(super) async fn follow_source(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let mut failed = Vec::new();
        let mut warnings = Vec::new();
        for change in self.following_changes() {
            let sent = send_for_copy(&self.client, &change, observer).await?;
            for (target, failure) in sent.failures {
                failed.push(target);
                warnings.push(failure.message);
            }
        }
        warn_each(observer, warnings);

        let lacking_partitions = self.note_followed_changes(&failed, observer);
        let differences: Vec<_> =
            lacking_partitions.iter().filter_map(|name| self.leave_out_missing_partitions(name)).collect();
        self.tally.differ(differences, observer);
        if !self.tally.verifies {
            self.report_unchanged_configs(&failed, observer);
        }
        Ok(())
    }

    /// Reports the losses of the targets that have rejected the configs with which the review has seen them.
    fn report_unchanged_configs(&mut self, failed: &[Target], observer: &mut dyn Observer) {
        let mut losses = Vec::new();
        for (name, topic) in &self.topics {
            if failed.contains(&Target::Configs(ConfigTarget::Topic(topic.name.clone()))) {
                losses.extend(self.config_differences(name));
                losses.extend(
                    self.needs_create_time(&topic.configs).then(|| self.replaced_timestamps(name)).flatten(),
                );
            }
        }
        losses.retain(|difference| matches!(difference, Difference::Loss(_)));
        self.tally.differ(losses, observer);
    }

    /// Updates the known partitions and configs of each topic with the planned changes that have not `failed`, and tells
    /// the user. Returns the source topics whose targets did not get their partitions.
    fn note_followed_changes(&mut self, failed: &[Target], observer: &mut dyn Observer) -> Vec<String> {
        let mut lacking_partitions = Vec::new();
        for (name, topic) in &mut self.topics {
            let Following { partitions, configs } = std::mem::take(&mut topic.following);
            let mut is_altered = false;
            if let Some(count) = partitions {
                if failed.contains(&Target::Topic(topic.name.clone())) {
                    lacking_partitions.push(name.clone());
                } else {
                    observer.status(format!("{} now has {count} partitions, like its source", topic.name));
                    topic.partitions = count;
                    is_altered = true;
                }
            }

            if !failed.contains(&Target::Configs(ConfigTarget::Topic(topic.name.clone()))) {
                for (key, value) in configs {
                    observer.status(format!(
                        "{} now has {key}={value}, so that it keeps the records of its source",
                        topic.name
                    ));
                    topic.configs.insert(key, value);
                    is_altered = true;
                }
            }

            if let Some(row) = self.tally.topics.get_mut(name) {
                row.is_altered = is_altered;
            }
        }
        lacking_partitions
    }
}
