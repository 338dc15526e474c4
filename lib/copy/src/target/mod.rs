//! Copies a source into a cluster: creates the topics, registers the schemas, writes the records, and commits the offsets.
//!
//! [`ClusterCopy::plan`] changes nothing. Its [intent](ClusterCopy::intent) must pass the review of changes before
//! [`ClusterCopy::run`] can send anything.

mod copied_keys;
mod definition;
mod failures;
mod follow;
mod group_plan;
mod groups;
mod new_partitions;
mod placement;
mod progress;
mod resume;
mod skips;
mod subjects;
mod timestamps;
mod tombstones;
mod topics;
mod verify;
mod verify_groups;
mod writer;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use kr_client::Client;
use kr_client::admin::TopicPartition;
use kr_ops::change::{
    Change, CopiedTopic, Intent, PartitionCounts, RecordCopy, SkippedRecords, SupersededSchema,
};
use kr_ops::error::OpsError;
use kr_ops::finding::{self, Finding};
use kr_ops::observer::{Event, Observer, UndoEvent, warn_each};
use kr_ops::report::{Failure, Report};
use kr_ops::topic::retention::TopicConfigs;
use kr_registry::Registry;
use kr_text::count::counted;
use kr_wire::ids::ProducerId;
use tokio::time::Instant;

use self::failures::repair_steps;
use self::follow::MAX_BATCH_BYTES;
pub use self::group_plan::NOT_CONFIRMED;
use self::new_partitions::SeenTopics;
use self::progress::{Entry, PartitionProgress};
use self::topics::TargetTopic;
use crate::compare::Rules;
use crate::contents::{Ranges, is_compacted, partition_of};
use crate::losses::Loss;
use crate::schemas::SchemaCopy;
use crate::source::Source;
use crate::tally::{Tally, TopicCopy, length};

/// Stands for the name of the source in the name of the target.
pub const TOPIC_PLACEHOLDER: &str = "{topic}";

/// Age of a plan from which the targets are examined again. Another run may have written since, and the broker may have
/// forgotten its sequence.
const PLAN_MAX_AGE: Duration = Duration::from_secs(1);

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
    /// True if keys may get other schema ids.
    pub rewrites_keys: bool,
    /// True if the sides are compared without a copy.
    pub only_compares: bool,
    /// True if existing topics may get more partitions, and configs with which they keep more.
    pub follows_source: bool,
    /// True if the review can get a confirmation. Only then may groups lose offsets that this copy has not set, or skip
    /// records that it has not written.
    pub can_confirm: bool,
    /// True if the user has confirmed in advance, which also covers the subjects that only later records show.
    pub has_yes: bool,
    /// True if the user has asked for groups. Otherwise a copy within one cluster leaves them out.
    pub has_group_option: bool,
    /// Identity of the source cluster.
    pub source_cluster: Option<String>,
    /// Identity of the target cluster.
    pub cluster: Option<String>,
    /// Directory of the progress files.
    pub progress_dir: PathBuf,
    /// Time for which a batch is retried.
    pub delivery_timeout: Duration,
}

impl TargetOptions {
    fn is_same_cluster(&self) -> bool {
        self.cluster.is_some() && self.source_cluster == self.cluster
    }
}

/// Planned copy into a cluster.
pub struct ClusterCopy {
    source: Source,
    client: Client,
    options: TargetOptions,
    /// Target topics by the name of their source.
    topics: BTreeMap<String, TargetTopic>,
    /// Offsets that the targets had when they were last asked, by source partition.
    logs: Ranges,
    /// Source partitions whose progress was found in the target, and not in a file.
    discovered: BTreeSet<TopicPartition>,
    /// Source topics whose targets have records with the mark of this copy that no progress file has noted.
    with_other_runs: BTreeSet<Arc<str>>,
    seen_topics: Option<SeenTopics>,
    /// Source partitions that are new since the previous run, and have no target yet.
    new_partitions: BTreeSet<TopicPartition>,
    /// Source topics that may have lost tombstones, and whose targets cannot be read.
    unchecked_for_tombstones: BTreeSet<Arc<str>>,
    has_registry: bool,
    planned_at: Instant,
    schema_changes: Vec<Change>,
    superseded_schemas: Vec<SupersededSchema>,
    /// Groups whose offsets are set, each with true if that replaces offsets from elsewhere.
    groups: BTreeMap<String, bool>,
    /// Records of the target that these groups skip, according to the plan.
    skips: Vec<SkippedRecords>,
    tally: Tally,
}

impl ClusterCopy {
    /// Plans the copy by comparing the source with the target and with the progress of earlier runs. Changes nothing.
    pub async fn plan(
        mut source: Source,
        (client, registry): (&Client, Option<Registry>),
        options: TargetOptions,
        observer: &mut dyn Observer,
    ) -> Result<Self, OpsError> {
        // A restore is no such copy: it also restores the offsets.
        let is_within_cluster = options.is_same_cluster() && source.client().is_some();
        if is_within_cluster && !options.has_group_option && source.leave_out_groups() {
            observer.status(
                "left out the groups: within one cluster, they need --group or --all-groups".to_owned(),
            );
        }

        let tally = source.start_tally(observer);
        let mut copy = Self {
            source,
            client: client.clone(),
            options,
            topics: BTreeMap::new(),
            logs: Ranges::new(),
            discovered: BTreeSet::new(),
            with_other_runs: BTreeSet::new(),
            seen_topics: None,
            new_partitions: BTreeSet::new(),
            unchecked_for_tombstones: BTreeSet::new(),
            has_registry: registry.is_some(),
            planned_at: Instant::now(),
            schema_changes: Vec::new(),
            superseded_schemas: Vec::new(),
            groups: BTreeMap::new(),
            skips: Vec::new(),
            tally,
        };
        copy.seen_topics = copy.read_seen_topics()?;
        copy.plan_topics(observer).await?;
        copy.track_copied_keys();
        copy.plan_schemas(registry, observer).await?;
        copy.plan_resume(observer).await?;
        copy.drop_topics_that_cannot_fit();
        copy.refuse_topics_with_stray_ids().await?;
        // The steps above drop the topics that cannot be copied.
        copy.source.contents.topics.retain(|name, _| copy.topics.contains_key(name));
        copy.plan_new_partitions();
        copy.plan_following(observer);
        copy.source.contents.drop_other_offsets();
        if !copy.options.only_compares {
            copy.check_key_placement().await?;
        }
        copy.plan_schema_changes().await?;

        let topics = copy.topics.iter().map(|(name, topic)| (&**name, &*topic.name, topic.new.is_some()));
        copy.tally.add_topics(&copy.source.contents, topics);
        copy.mark_altered_topics();
        copy.tally.estimate(&copy.ranges());
        if !copy.options.only_compares {
            copy.plan_tombstones(observer).await?;
            copy.plan_groups(observer).await?;
        }
        Ok(copy)
    }

    /// Gives up a topic, given by its name in the source.
    fn drop_topic(&mut self, name: &str, failure: Failure) {
        self.tally.topics.remove(name);
        self.topics.remove(name);
        let schemas = self.source.converter.schemas.as_mut().and_then(|schemas| schemas.target.as_mut());
        schemas.into_iter().for_each(|schemas| schemas.leave_out(name));
        self.tally.problems.push(Failure { target: name.to_owned(), ..failure });
    }

    /// Returns the source offsets that are left to copy.
    fn ranges(&self) -> Ranges {
        let mut ranges = self.source.contents.ranges();
        ranges.retain(|partition, range| {
            let Some(topic) = self.topics.get(&*partition.topic) else { return false };
            if let Some(progress) = topic.progress.state.partitions.get(&partition.partition.0) {
                range.start = self.source.continue_at(range, progress.next);
            } else if self.new_partitions.contains(partition) {
                range.start = 0;
            }
            !self.tally.failed.contains(partition)
        });
        ranges
    }

    /// Returns the changes to review.
    pub fn intent(&self) -> Intent {
        let mut changes = Vec::new();
        let new: Vec<_> = self.topics.values().filter_map(|topic| topic.new.clone()).collect();
        if !new.is_empty() {
            changes.push(Change::CreateTopics(new));
        }

        let following = self.following_changes();
        let ranges = self.ranges();
        let records = RecordCopy {
            topics: self.topics.keys().map(|name| self.copied_topic(name, &ranges)).collect(),
            groups: self.groups.clone(),
            skips: self.skips.clone(),
            superseded_schemas: self.superseded_schemas.clone(),
            follows_source: !following.is_empty(),
            now_ms: jiff::Timestamp::now().as_millisecond(),
        };
        changes.extend(following);
        changes.extend(self.schema_changes.iter().cloned());
        changes.push(Change::CopyRecords(records));

        let names: Vec<String> = self.topics.values().map(|topic| topic.name.clone()).collect();
        let action = match names.as_slice() {
            [one] => format!("copy records to topic \"{one}\""),
            many => format!("copy records to {}", counted(many.len(), "topic")),
        };
        let targets = names.into_iter().chain(self.groups.keys().cloned()).collect();
        let findings = self.unchecked_targets(&ranges);
        Intent { changes, findings, action: Some(action), targets: Some(targets), ..Intent::default() }
    }

    /// Describes the existing targets that get records, and cannot be compared with the configs of their source.
    fn unchecked_targets(&self, ranges: &Ranges) -> Vec<Finding> {
        if self.source.selection.excludes_config("*") {
            return Vec::new();
        }

        let left = ranges.iter().filter(|(_, range)| !range.is_empty());
        let mut names: BTreeSet<&str> = left.map(|(partition, _)| &*partition.topic).collect();
        names.retain(|name| {
            self.topics[*name].new.is_none() && self.source.contents.topics[*name].configs.is_none()
        });

        let describe =
            |name| format!("cannot read the configs of {name} in the source, so its target may keep less");
        names.into_iter().map(|name| Finding::consequence(finding::Loss::Unchecked, describe(name))).collect()
    }

    /// Describes the copy of a source topic for the review.
    fn copied_topic(&self, name: &str, ranges: &Ranges) -> CopiedTopic {
        let topic = &self.topics[name];
        let described = &self.source.contents.topics[name];
        let left = ranges.range(partition_of(name, 0)..=partition_of(name, i32::MAX));

        let mut copied = CopiedTopic {
            name: topic.name.clone(),
            offsets: left.clone().map(|(_, range)| length(range)).sum(),
            is_new: topic.new.is_some(),
            has_other_records: topic.has_other_records,
            oldest_ms: if topic.is_continued { None } else { described.oldest_timestamp },
            newest_ms: None,
            missed_tombstones: self.source.converter.missed_tombstones_in(name),
            misplaced_keys: topic.gets_misplaced_keys.then(|| PartitionCounts {
                source: described.partitions,
                target: topic.planned_partitions(),
            }),
            restored_bytes: None,
            source_configs: self.configs_to_review(name),
            target_configs: topic.planned_configs(),
        };
        if let Some(archive) = self.source.archive() {
            let stored: Vec<_> =
                left.map(|(partition, range)| archive.runs.stored(partition, range)).collect();
            copied.oldest_ms = stored.iter().filter_map(|stored| stored.oldest_ms).min();
            copied.newest_ms = stored.iter().filter_map(|stored| stored.newest_ms).max();
            copied.restored_bytes = stored.iter().map(|stored| stored.bytes as i64).max();
        }
        // A comparison writes no record, however old.
        if self.options.only_compares {
            copied.oldest_ms = None;
        }
        copied
    }

    /// Returns the configs of a source topic with which the review compares its target.
    fn configs_to_review(&self, name: &str) -> TopicConfigs {
        let topic = &self.topics[name];
        let mut configs = self.source.contents.topics[name].effective_configs.clone();
        if topic.new.is_some() || self.options.appends {
            return configs;
        }

        // After the first run, -C and --exclude-config accept a difference.
        if topic.is_continued {
            configs = self.with_config_options(name, configs);
        }
        // The plan has warned of a lower limit. It loses nothing, because a rejected record stops the copy.
        configs.remove(MAX_BATCH_BYTES);
        configs
    }

    /// Returns the planned or copied topics, with all failures so far.
    pub fn report(&self) -> Report<TopicCopy> {
        let mut problems = self.tally.problems.clone();
        // The source reports its losses without knowing the target, on which the repair depends.
        for problem in problems.iter_mut() {
            if let Some(Loss::SourceTruncated { partition, .. }) = problem.loss.as_deref()
                && let Some(topic) = self.topics.get(&*partition.topic)
            {
                problem.failure.hint = Some(repair_steps(&topic.name));
            }
        }
        Report { failures: problems.to_failures(), ..self.tally.report() }
    }

    /// Makes the copy. A topic, partition or group that fails does not stop the others.
    pub async fn run(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        self.tally.begin_copy();
        self.create_topics(observer).await?;
        if let Some(SchemaCopy { source, target: Some(target), .. }) = &mut self.source.converter.schemas {
            for (name, error) in target.register_topics(source, self.topics.keys().cloned().collect()).await {
                self.drop_topic(&name, Failure::of_command(&error));
            }
        }
        if self.planned_at.elapsed() > PLAN_MAX_AGE {
            self.resume(self.existing_partitions(), observer).await?;
        }
        self.follow_source(observer).await?;
        self.record_source_configs();
        self.report_timestamp_types(observer);

        let ranges = self.ranges();
        self.report_schemas(observer);
        let written = self.write_records(observer).await;
        observer.notify(Event::ProgressEnded);
        self.note_written_records(written.is_ok() && self.tally.failed.is_empty(), observer);
        self.report_schemas(observer);
        written?;
        self.record_complete_partitions(&ranges);

        warn_each(observer, self.source.converter.schemas.iter().flat_map(SchemaCopy::warnings));
        if !self.tally.verifies {
            self.report_unchecked_tombstones(&ranges);
            self.source.report_stray_ids(self.has_registry, &mut self.tally, observer).await;
        }

        self.commit_offsets(observer).await?;
        self.source.drop_failures_of_deleted_topics(&mut self.tally, observer).await;
        self.topics.values_mut().try_for_each(|topic| topic.with_progress(|progress| progress.sync()))?;
        self.write_seen_topics()
    }

    /// Tells the journal how many records the new topics have got, so that an undo can see if others have written since.
    fn note_written_records(&self, is_exact: bool, observer: &mut dyn Observer) {
        let written = self.topics.values().filter(|topic| topic.new.is_some()).map(|topic| {
            let ends = topic.progress.state.partitions.values().map(|partition| partition.target_end);
            (topic.name.clone(), ends.sum())
        });
        observer.record(UndoEvent::Written { counts: written.collect(), is_exact });
    }

    fn report_schemas(&mut self, observer: &mut dyn Observer) {
        let target = self.source.converter.schemas.as_mut().and_then(|schemas| schemas.target.as_mut());
        target.into_iter().for_each(|target| target.report_versions(observer));
    }

    fn is_same_cluster(&self) -> bool {
        self.options.is_same_cluster()
    }

    /// Returns the target of a source partition. Like the following functions, it needs a topic that is not given up.
    fn target_of(&self, partition: &TopicPartition) -> TopicPartition {
        partition_of(&self.topics[&*partition.topic].name, partition.partition.0)
    }

    fn topic_mut(&mut self, partition: &TopicPartition) -> &mut TargetTopic {
        self.topics.get_mut(&*partition.topic).expect("the topic is not given up")
    }

    fn record(&mut self, partition: &TopicPartition, entry: Entry) {
        self.topic_mut(partition).progress.record(entry);
    }

    fn record_leader_epoch(&mut self, partition: &TopicPartition) {
        if let Some(epoch) = self.source.contents.leader_epoch(partition) {
            self.record(partition, Entry::LeaderEpoch { partition: partition.partition.0, epoch });
        }
    }

    fn progress(&self, partition: &TopicPartition) -> Option<&PartitionProgress> {
        self.topics.get(&*partition.topic)?.progress.state.partitions.get(&partition.partition.0)
    }

    /// Returns true if a producer in the target of a source partition belongs to this copy.
    fn is_own_producer(&self, partition: &TopicPartition, producer: Option<ProducerId>) -> bool {
        let current = || Some(self.progress(partition)?.sequence?.producer);
        producer
            .is_some_and(|id| self.topics[&*partition.topic].progress.mark.is_on(id) || current() == Some(id))
    }

    /// Returns true if the producer or the offset of a record in the target of a source partition shows that it is a copy.
    fn is_copied(&self, partition: &TopicPartition, producer: Option<ProducerId>, offset: i64) -> bool {
        self.is_own_producer(partition, producer)
            || self.progress(partition).is_some_and(|known| offset < known.adopted_end)
    }

    fn rules(&self, partition: &TopicPartition) -> Rules {
        let is_target_compacted = is_compacted(&self.topics[&*partition.topic].configs);
        Rules { is_target_compacted, appends: self.options.appends, ..self.source.rules(partition) }
    }
}
