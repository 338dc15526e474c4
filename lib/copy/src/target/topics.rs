//! Finds or creates the target topics of a copy.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

use kr_client::ErrorCode;
use kr_client::admin::{AclOperation, ConfigDetail, ConfigEntry, ConfigTarget, NewTopic};
use kr_client::cluster_view::Topic;
use kr_kafka::configs::is_same_value;
use kr_maps::CollectMap;
use kr_ops::change::Change;
use kr_ops::error::{Kind, OpsError};
use kr_ops::manifest::local_copy::is_foreign_config;
use kr_ops::observer::Observer;
use kr_ops::report::{Failure, failures};
use kr_ops::send::send_for_copy;
use kr_ops::topic::retention::{CLEANUP_POLICY, TopicConfigs, configs_to_keep_as_much};
use kr_os::errors::too_many_open_files;
use kr_text::count::counted;

use super::failures::{cannot_fit, not_created};
use super::follow::Following;
use super::progress::{CopyIdentity, ProgressFile};
use super::timestamps::create_time;
use super::{ClusterCopy, TOPIC_PLACEHOLDER};
use kr_ops::finding::Finding;

/// Topic in the target.
#[derive(Debug)]
pub(super) struct TargetTopic {
    pub name: String,
    /// Definition of the topic, if it must be created.
    pub new: Option<NewTopic>,
    /// Number of partitions.
    pub partitions: i32,
    /// Effective configs, as far as they are known.
    pub configs: TopicConfigs,
    /// Configs of an existing topic with their sources.
    pub config_entries: Vec<ConfigEntry>,
    pub following: Following,
    /// True if this run gives it `CreateTime` instead of `LogAppendTime`.
    pub gets_create_time: bool,
    /// True if it exists with another replication factor than the user has asked for.
    pub has_other_replicas: bool,
    /// True if it has records that this copy has not written.
    pub has_other_records: bool,
    /// True if it gets keys that are placed for another number of partitions.
    pub gets_misplaced_keys: bool,
    /// True if an earlier run has started the copy.
    pub is_continued: bool,
    pub progress: ProgressFile,
}

impl TargetTopic {
    /// Stores the description of an existing topic. Progress that belongs to an earlier topic of its name is dropped.
    fn describe(&mut self, found: &Topic, entries: Vec<ConfigEntry>) {
        let id = found.id.map(|id| id.to_string());
        let known = &self.progress.state;
        let is_recreated = id.is_some() && known.target_topic_id.is_some() && id != known.target_topic_id;
        self.is_continued = !known.partitions.is_empty() && !is_recreated;
        if !self.is_continued {
            self.progress.restart(id);
        }

        self.partitions = i32::try_from(found.partitions.len()).unwrap_or(i32::MAX);
        self.configs =
            entries.iter().filter_map(|entry| Some((entry.name.clone(), entry.value.clone()?))).collect_map();
        self.config_entries = entries;
    }

    /// Returns the target offset for each partition and source offset, as [`ProgressFile::translate`] does.
    pub fn translate(&self, wanted: BTreeSet<(i32, i64)>) -> Result<BTreeMap<(i32, i64), i64>, OpsError> {
        self.progress
            .translate(wanted)
            .map_err(|error| progress_error(&self.name, &self.progress.path, error))
    }

    /// Reads or writes the progress file.
    pub fn with_progress<T>(
        &mut self,
        work: impl FnOnce(&mut ProgressFile) -> io::Result<T>,
    ) -> Result<T, OpsError> {
        work(&mut self.progress).map_err(|error| progress_error(&self.name, &self.progress.path, error))
    }
}

/// Returns the configs with which a new topic keeps records like its source, or longer. It would otherwise get `defaults`,
/// which are empty if the cluster does not report them.
fn retention_of_source(defaults: &TopicConfigs, wanted: &TopicConfigs) -> TopicConfigs {
    let mut configs = wanted.clone();
    if defaults.is_empty() {
        configs.retain(|key, _| key == "retention.ms");
        return configs;
    }

    configs.retain(|key, value| {
        key == CLEANUP_POLICY && defaults.get(key).is_some_and(|own| !is_same_value(own, value))
    });
    let mut with_policy = defaults.clone();
    with_policy.extend(configs.clone());
    configs.extend(configs_to_keep_as_much(&with_policy, wanted));
    configs
}

fn progress_error(topic: &str, path: &Path, error: io::Error) -> OpsError {
    if error.kind() == io::ErrorKind::WouldBlock {
        return OpsError::new(
            Kind::Refused,
            format!("another process is making the same copy to topic \"{topic}\""),
        );
    }
    unusable_progress(path, error)
}

/// Returns the error for a file of the progress directory that cannot be read or written.
pub(super) fn unusable_progress(path: &Path, error: io::Error) -> OpsError {
    let hint = match error.raw_os_error() {
        code if code == too_many_open_files().raw_os_error() => {
            "each topic keeps one file open: raise `ulimit -n`, or copy fewer topics at once"
        }
        None => "delete the file; the copy then compares both sides to continue",
        _ => "select another directory with --progress-dir",
    };
    OpsError::failed(format!("cannot use the progress file {}", path.display())).caused_by(error).hint(hint)
}

impl ClusterCopy {
    /// Finds the existing targets, and lets the cluster validate the others. Drops the topics whose target cannot be
    /// described or written to.
    pub(super) async fn plan_topics(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        self.add_target_topics()?;
        let sources = self.sources_by_target();
        let names: Vec<&str> = sources.keys().map(String::as_str).collect();
        if names.is_empty() {
            return Ok(());
        }

        let targets: Vec<_> = sources.keys().cloned().map(ConfigTarget::Topic).collect();
        // Together, these take one round trip to a distant target.
        let (topics, configs, denied) = tokio::join!(
            self.client.describe_topics(&names),
            self.client.describe_all_configs(&targets, ConfigDetail::default()),
            kr_ops::denied::topics(&self.client, &names, AclOperation::Write, "write to")
        );

        let mut existing = Vec::new();
        let mut missing = Vec::new();
        for (name, described) in topics? {
            let Some(source) = sources.get(&name) else { continue };
            match described {
                Ok(topic) => existing.push((source.clone(), topic)),
                Err(error) if error.code() == Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) => {
                    missing.push(source.clone())
                }
                Err(error) => self.drop_topic(source, Failure::of(&name, &error)),
            }
        }

        self.plan_new(&missing, observer).await?;
        if !existing.is_empty() {
            self.plan_existing(&existing, configs?.into_iter().collect_map());
        }

        for failure in failures(denied) {
            // A topic that was dropped above already has its failure.
            if let Some(source) = sources.get(&failure.target)
                && self.topics.contains_key(source)
            {
                self.drop_topic(source, failure);
            }
        }
        Ok(())
    }

    /// Adds a target topic for each source topic, and opens its progress file.
    fn add_target_topics(&mut self) -> Result<(), OpsError> {
        let is_same_cluster = self.is_same_cluster();
        for (source, described) in &self.source.contents.topics {
            let name = self.options.name.replace(TOPIC_PLACEHOLDER, source);
            if is_same_cluster
                && self.source.client().is_some()
                && self.source.contents.topics.contains_key(&name)
            {
                return Err(OpsError::usage(format!("topic \"{name}\" is both a source and a target"))
                    .hint("select another cluster with --to, or another name with --as; clusters with the same cluster id count as one"));
            }

            let identity = CopyIdentity {
                source_cluster: self.source.contents.cluster_id.clone(),
                source_topic: source.clone(),
                source_topic_id: described.id.clone(),
                selection: self.source.contents.selection.clone(),
                target_cluster: self.options.cluster.clone(),
                target_topic: name.clone(),
            };
            let progress = ProgressFile::open(&self.options.progress_dir, identity)
                .map_err(|(path, error)| progress_error(&name, &path, error))?;

            let topic = TargetTopic {
                name,
                new: None,
                partitions: described.partitions,
                configs: TopicConfigs::new(),
                config_entries: Vec::new(),
                following: Following::default(),
                gets_create_time: false,
                has_other_replicas: false,
                has_other_records: false,
                gets_misplaced_keys: false,
                is_continued: false,
                progress,
            };
            self.topics.insert(source.clone(), topic);
        }
        Ok(())
    }

    /// Returns the names of the sources by those of their targets.
    pub(super) fn sources_by_target(&self) -> BTreeMap<String, String> {
        self.topics.iter().map(|(source, topic)| (topic.name.clone(), source.clone())).collect_map()
    }

    async fn plan_new(&mut self, sources: &[String], observer: &mut dyn Observer) -> Result<(), OpsError> {
        for source in sources {
            let described = &self.source.contents.topics[source];
            let Some(topic) = self.topics.get_mut(source) else { continue };

            let mut configs = described.configs.clone().unwrap_or_default();
            configs.extend(self.options.configs.clone());
            // A source that lists no replicas leaves their number to the target.
            let listed_factor = Some(described.replication_factor).filter(|factor| *factor > 0);
            topic.new = Some(NewTopic {
                name: topic.name.clone(),
                partitions: Some(described.partitions),
                replication_factor: self.options.replication_factor.or(listed_factor),
                assignments: Vec::new(),
                configs,
            });
            topic.progress.restart(None);
            self.tally.problems.extend(described.missing_configs(source));
        }
        self.validate(sources.to_vec(), observer).await
    }

    /// Lets the cluster check the new topics of these sources. A definition that is changed in response is checked again.
    async fn validate(
        &mut self,
        mut sources: Vec<String>,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let by_target = self.sources_by_target();
        let mut notes = Vec::new();
        let brokers = i16::try_from(self.client.view().brokers().count()).unwrap_or(i16::MAX);

        while !sources.is_empty() {
            let new_topics: Vec<NewTopic> =
                sources.drain(..).filter_map(|name| self.topics.get(&name)?.new.clone()).collect();
            let validate_only = true;
            for (name, result) in self.client.create_topics(&new_topics, validate_only).await? {
                let Some(source) = by_target.get(&name) else { continue };
                let is_changed = match result {
                    Ok(created) => {
                        self.add_retention_of_source(source, created.configs) || self.add_create_time(source)
                    }
                    Err(error) => self.adapt_or_drop(source, &error, brokers, &mut notes),
                };
                if is_changed {
                    sources.push(source.clone());
                }
            }
        }

        observer.report(notes.into_iter().map(Finding::note));
        Ok(())
    }

    /// Stores the configs that the cluster has `reported` for a valid new topic, and adds the retention of the source where
    /// they keep less. Returns true if that changes the definition.
    fn add_retention_of_source(&mut self, source: &str, reported: TopicConfigs) -> bool {
        let wanted = self.wanted_configs(source);
        let Some(TargetTopic { new: Some(new), configs, .. }) = self.topics.get_mut(source) else {
            return false;
        };

        let mut retention = retention_of_source(&reported, &wanted);
        retention.retain(|key, _| !new.configs.contains_key(key));
        *configs = if reported.is_empty() { new.configs.clone() } else { reported };

        let is_changed = !retention.is_empty();
        new.configs.extend(retention);
        is_changed
    }

    /// Lets a valid new topic keep the timestamps of its records. Returns true if that changes the definition.
    fn add_create_time(&mut self, source: &str) -> bool {
        let is_needed = self.needs_create_time(&self.topics[source].configs);
        let Some(TargetTopic { new: Some(new), gets_create_time, .. }) = self.topics.get_mut(source) else {
            return false;
        };
        if !is_needed || *gets_create_time {
            return false;
        }

        *gets_create_time = true;
        new.configs.extend(create_time());
        true
    }

    /// Changes a new topic that the cluster has rejected, and returns true. If no change can help, drops it instead.
    ///
    /// The topic loses the configs of other releases and vendors, or the replicas beyond the number of running `brokers`.
    /// The replicas are not limited in advance, because KRaft also uses brokers that are down.
    fn adapt_or_drop(
        &mut self,
        source: &str,
        error: &kr_client::Error,
        brokers: i16,
        notes: &mut Vec<String>,
    ) -> bool {
        let Some(TargetTopic { name, new: Some(new), .. }) = self.topics.get_mut(source) else {
            return false;
        };

        // The user's own choices are never changed.
        let is_foreign = |(key, value): &(&String, &String)| {
            is_foreign_config(key, value) && !self.options.configs.contains_key(*key)
        };
        let foreign: Vec<String> =
            new.configs.iter().filter(is_foreign).map(|(key, _)| key.clone()).collect();
        let may_lose_replicas =
            self.options.replication_factor.is_none() && new.replication_factor > Some(brokers);

        match error.code() {
            Some(ErrorCode::INVALID_CONFIG) if !foreign.is_empty() => {
                new.configs.retain(|key, _| !foreign.contains(key));
                notes.push(format!("{name} does not get {}, which the target rejects", foreign.join(", ")));
                true
            }
            Some(ErrorCode::INVALID_REPLICATION_FACTOR) if may_lose_replicas => {
                let usual = new.replication_factor.replace(brokers).unwrap_or_default();
                let running = counted(brokers, "running broker");
                notes.push(format!(
                    "{name} gets {brokers} instead of {usual} replicas, as the target has {running}"
                ));
                true
            }
            _ => {
                let failure = not_created(new, Failure::of(&new.name, error));
                self.drop_topic(source, failure);
                false
            }
        }
    }

    /// Stores the descriptions of the targets that exist, each given with the name of its source. Drops internal topics, and
    /// those with too few partitions to append to.
    fn plan_existing(
        &mut self,
        existing: &[(String, Topic)],
        mut described: BTreeMap<ConfigTarget, Result<Vec<ConfigEntry>, kr_client::Error>>,
    ) {
        for (source, found) in existing {
            let Some(topic) = self.topics.get_mut(source) else { continue };
            let name = &found.name;
            let entries = described.remove(&ConfigTarget::Topic(name.clone())).and_then(Result::ok);
            topic.describe(found, entries.unwrap_or_default());
            topic.has_other_replicas = self.options.replication_factor.is_some_and(|wanted| {
                found.partitions.iter().any(|partition| i16::try_from(partition.replicas.len()) != Ok(wanted))
            });

            let has = topic.partitions;
            let needs = self.source.contents.topics[source].partitions;
            if found.is_internal {
                let message = format!("did not copy to \"{name}\": it is an internal topic of Kafka");
                self.drop_topic(
                    source,
                    Failure { kind: Kind::Refused, ..Failure::new("REFUSED", name, message) },
                );
            } else if has < needs && self.options.appends {
                self.drop_topic(source, cannot_fit(name, has, needs));
            }
        }
    }

    /// Creates the new topics.
    pub(super) async fn create_topics(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let new: Vec<NewTopic> = self.topics.values().filter_map(|topic| topic.new.clone()).collect();
        if new.is_empty() {
            return Ok(());
        }

        let sources = self.sources_by_target();
        let sent = send_for_copy(&self.client, &Change::CreateTopics(new.clone()), observer).await?;
        for (name, created) in sent.topics {
            if let Some(target) = sources.get(&name).and_then(|source| self.topics.get_mut(source)) {
                target.progress.restart(created.id.map(|id| id.to_string()));
            }
        }
        let new: BTreeMap<&str, _> = new.iter().map(|topic| (topic.name.as_str(), topic)).collect_map();
        for (_, failure) in sent.failures {
            let topic = new.get(failure.target.as_str()).copied();
            if let Some((topic, source)) = topic.zip(sources.get(&failure.target)) {
                self.drop_topic(source, not_created(topic, failure));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hint_for_a_progress_file_fits_the_cause() {
        let hint = |error| progress_error("t", Path::new("t.jsonl"), error).hints.concat();
        assert!(hint(too_many_open_files()).contains("ulimit -n"));
        assert!(hint(kr_os::errors::disk_full()).contains("--progress-dir"));
    }
}
