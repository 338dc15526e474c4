//! Copies a source into a cluster: creates the topics, registers the schemas, writes the records, and commits the offsets.
//!
//! [`ClusterCopy::plan`] changes nothing. Its [intent](ClusterCopy::intent) must pass the review of changes before
//! [`ClusterCopy::run`] can send anything.

mod groups;
mod progress;
mod resume;
mod topics;
mod writer;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use kr_client::Client;
use kr_client::undo::UndoData;
use kr_ops::change::{Change, CopiedTopic, Intent, RecordCopy};
use kr_ops::error::OpsError;
use kr_ops::observer::{Event, Observer, warn_each};
use kr_ops::report::{Failure, Report};
use kr_registry::Registry;
use kr_text::count::counted;

use self::topics::TargetTopic;
use crate::batch::Run;
use crate::contents::{Ranges, is_compacted, partition_of};
use crate::schemas::{SchemaCopy, TargetSchemas};
use crate::source::Source;
use crate::tally::{Tally, TopicCopy, length};
use crate::verify::{Counterpart, compare};

/// Stands for the name of the source in the name of the target.
pub const TOPIC_PLACEHOLDER: &str = "{topic}";

/// Options of a copy into a cluster.
#[derive(Debug)]
pub struct TargetOptions {
    /// Name of the target topics, which may contain [`TOPIC_PLACEHOLDER`].
    pub name: String,
    /// Replication factor of new topics, instead of that of the source.
    pub replication_factor: Option<i16>,
    /// Configs of new topics, which override those of the source.
    pub configs: BTreeMap<String, String>,
    /// True if the target may have records from elsewhere.
    pub appends: bool,
    /// Identity of the target cluster.
    pub cluster: Option<String>,
    /// Directory of the progress files.
    pub progress_dir: PathBuf,
    /// Time for which a batch is retried.
    pub delivery_timeout: Duration,
}

/// Planned copy into a cluster.
pub struct ClusterCopy {
    source: Source,
    client: Client,
    options: TargetOptions,
    /// Target topics by the name of their source.
    topics: BTreeMap<String, TargetTopic>,
    schema_changes: Vec<Change>,
    /// Groups whose offsets are set, each with true if that replaces offsets from elsewhere.
    groups: BTreeMap<String, bool>,
    tally: Tally,
    /// Undo data of all parts so far.
    undo: Vec<UndoData>,
}

impl ClusterCopy {
    /// Compares the source with the target and with the progress of earlier runs.
    pub async fn plan(
        mut source: Source,
        (client, registry): (&Client, Option<Registry>),
        options: TargetOptions,
        observer: &mut dyn Observer,
    ) -> Result<Self, OpsError> {
        let tally = Tally::new(std::mem::take(&mut source.failures));
        let mut copy = Self {
            source,
            client: client.clone(),
            options,
            topics: BTreeMap::new(),
            schema_changes: Vec::new(),
            groups: BTreeMap::new(),
            tally,
            undo: Vec::new(),
        };
        copy.plan_topics(observer).await?;
        copy.plan_schemas(registry, observer).await?;
        copy.source.contents.topics.retain(|name, _| copy.topics.contains_key(name));
        copy.source.contents.drop_other_offsets();
        for (name, topic) in &copy.topics {
            copy.tally.add_topic(&copy.source.contents, name, &topic.name, topic.new.is_some());
        }
        copy.tally.estimate(&copy.ranges());
        copy.plan_groups().await;
        Ok(copy)
    }

    async fn plan_schemas(
        &mut self,
        registry: Option<Registry>,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let Some(mut schemas) = self.source.schemas.take().filter(|_| !self.topics.is_empty()) else {
            return Ok(());
        };
        if registry.as_ref().map(Registry::urls) == schemas.registry.as_ref().map(Registry::urls)
            && registry.is_some()
        {
            return Ok(());
        }
        for name in self.topics.keys().cloned().collect::<Vec<_>>() {
            // Without a registry in the target, the schemas are needed only for the warning.
            if let (Err(error), Some(_)) = (schemas.load_topic(&name).await, &registry) {
                self.drop_topic(&name, Failure::of_command(&error));
            }
        }
        let Some(registry) = registry else {
            if !schemas.stored.is_empty() {
                observer.warn(
                    "the target has no schema registry, so the records keep the schema ids of the source"
                        .to_owned(),
                );
            }
            return Ok(());
        };
        let names = self.topics.iter().map(|(name, topic)| (name.as_str(), topic.name.as_str()));
        let mut target = TargetSchemas::new(registry, names);
        self.schema_changes = target.plan(&schemas).await?;
        self.source.converter.schemas = Some(SchemaCopy::new(schemas, Some(target)));
        Ok(())
    }

    /// Gives up a topic, given by its name in the source.
    fn drop_topic(&mut self, name: &str, failure: Failure) {
        self.tally.topics.remove(name);
        self.topics.remove(name);
        self.tally.failures.push(Failure { target: name.to_owned(), ..failure });
    }

    /// Returns the source offsets that are left to copy.
    fn ranges(&self) -> Ranges {
        let mut ranges = self.source.contents.ranges();
        ranges.retain(|partition, range| {
            let Some(topic) = self.topics.get(&*partition.topic) else { return false };
            let progress = topic.progress.state.partitions.get(&partition.partition.0);
            range.start = progress.map_or(range.start, |progress| progress.next);
            !self.tally.failed.contains(partition)
        });
        ranges
    }

    /// Returns the changes to review.
    pub fn intent(&self) -> Intent {
        let mut left: BTreeMap<String, u64> = BTreeMap::new();
        for (partition, range) in self.ranges() {
            *left.entry(partition.topic.to_string()).or_default() += length(&range);
        }
        let copied = |(name, topic): (&String, &TargetTopic)| CopiedTopic {
            name: topic.name.clone(),
            offsets: left.get(name).copied().unwrap_or(0),
            has_other_records: topic.has_other_records,
            oldest_ms: self.source.contents.topics[name].oldest_timestamp.filter(|_| !topic.is_continued),
            source_configs: self.source.contents.topics[name].effective_configs.clone(),
            target_configs: topic.configs.clone(),
        };
        let records = RecordCopy {
            topics: self.topics.iter().map(copied).collect(),
            groups: self.groups.clone(),
            now_ms: jiff::Timestamp::now().as_millisecond(),
        };
        let new: Vec<_> = self.topics.values().filter_map(|topic| topic.new.clone()).collect();
        let mut changes = Vec::from_iter((!new.is_empty()).then_some(Change::CreateTopics(new)));
        changes.extend(self.schema_changes.iter().cloned().chain([Change::CopyRecords(records)]));
        let names: Vec<String> = self.topics.values().map(|topic| topic.name.clone()).collect();
        let action = match names.as_slice() {
            [one] => format!("copy records to topic \"{one}\""),
            many => format!("copy records to {}", counted(many.len(), "topic")),
        };
        let targets = names.into_iter().chain(self.groups.keys().cloned()).collect();
        Intent { changes, action: Some(action), targets: Some(targets), ..Intent::default() }
    }

    /// Returns the planned or copied topics, with all failures so far.
    pub fn report(&self) -> Report<TopicCopy> {
        self.tally.report()
    }

    /// Makes the copy. A topic, partition or group that fails does not stop the others.
    pub async fn run(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        self.tally.begin_copy();
        self.create_topics(observer).await?;
        for name in self.topics.keys().cloned().collect::<Vec<_>>() {
            if let Some(SchemaCopy { source, target: Some(target), .. }) = &mut self.source.converter.schemas
                && let Err(error) = target.register_topic(source, &name).await
            {
                self.drop_topic(&name, Failure::of_command(&error));
            }
        }
        self.report_schemas(observer);
        let written = self.write_records(observer).await;
        observer.notify(Event::ProgressEnded);
        self.report_schemas(observer);
        written?;
        warn_each(observer, self.source.converter.schemas.iter().flat_map(SchemaCopy::warnings));
        self.commit_offsets(observer).await?;
        self.topics.values_mut().try_for_each(|topic| topic.with_progress(|progress| progress.sync()))
    }

    fn report_schemas(&mut self, observer: &mut dyn Observer) {
        let target = self.source.converter.schemas.as_mut().and_then(|schemas| schemas.target.as_mut());
        target.into_iter().for_each(|target| target.report_versions(observer));
    }

    fn add_undo(&mut self, part: UndoData, observer: &mut dyn Observer) {
        if !part.is_empty() {
            self.undo.push(part);
            observer.notify(Event::Intent(UndoData::Parts { parts: self.undo.clone() }));
        }
    }

    /// Compares the selected records of the source with their copies.
    pub async fn verify(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let mut ranges = self.ranges();
        let mut counterparts = BTreeMap::new();
        for (name, topic) in &mut self.topics {
            let mut mappings: BTreeMap<i32, Vec<(Run, i64)>> = BTreeMap::new();
            topic.with_progress(|progress| {
                progress
                    .replay(&mut |index, run, target| extend(mappings.entry(index).or_default(), run, target))
            })?;
            for index in self.source.contents.topics[name].offsets.keys() {
                let (partition, progress) =
                    (partition_of(name, *index), topic.progress.state.partitions.get(index));
                let Some(range) = ranges.get_mut(&partition) else { continue };
                let first = progress.map_or(range.start, |progress| progress.first);
                let counterpart = Counterpart {
                    partition: partition_of(&topic.name, *index),
                    mapping: mappings.remove(index).unwrap_or_default(),
                    // Another replica may still have records that compaction had removed from the one that was read.
                    selected_before: if self.source.has_tail
                        || is_compacted(&self.source.contents.topics[name].effective_configs)
                    {
                        range.start
                    } else {
                        0
                    },
                    may_lack_records: is_compacted(&topic.configs),
                    complete_from: None,
                };
                range.start = first;
                counterparts.insert(partition, counterpart);
            }
        }
        self.tally.begin_progress("verifying", &ranges);
        compare(self.source.read(ranges)?, &self.client, counterparts, &mut self.tally, observer).await;
        Ok(())
    }
}

/// Adds a run to a mapping, as part of the last one if it continues that on both sides.
fn extend(mapping: &mut Vec<(Run, i64)>, run: Run, target: i64) {
    match mapping.last_mut() {
        Some((last, first))
            if last.end() == run.0 && *first + i64::from(last.1) == target && last.1 < 1 << 31 =>
        {
            last.1 += run.1;
        }
        _ => mapping.push((run, target)),
    }
}
