//! Results of a copy for each topic, and its progress while it runs.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_ops::error::Kind;
use kr_ops::observer::{Event, Observer, StepProgress, warn_each};
use kr_ops::report::{Failure, Report};
use schemars::JsonSchema;
use serde::Serialize;

use crate::batch::Piece;
use crate::contents::{Contents, Ranges};
use crate::losses::{DIFFERENCES, gap, is_purged};
use crate::reader::ReadStep;

/// Result of the copy of one topic.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct TopicCopy {
    /// Name of the topic in the source.
    pub source: String,
    /// Name of the topic in the target.
    pub target: String,
    /// Number of selected partitions.
    pub partitions: usize,
    /// True if this run creates the target.
    pub created: bool,
    /// Records that this run has copied. In a dry run, an upper bound.
    pub records: u64,
    /// Size of these records as they are stored; null in a dry run.
    pub bytes: Option<u64>,
    /// Committed offsets of groups.
    pub offsets: Vec<TranslatedOffset>,
    /// Records that are equal on both sides; null without `--verify`.
    pub verified: Option<u64>,
    /// True if the topic of an archive is only listed.
    #[serde(skip)]
    pub is_listed: bool,
}

/// Committed offset of a group on both sides.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct TranslatedOffset {
    /// Group id.
    pub group: String,
    /// Index of the partition.
    pub partition: i32,
    /// Offset in the source.
    pub source: i64,
    /// Offset in the target; null in a dry run and for an archive.
    pub target: Option<i64>,
}

/// Results so far.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    /// Topics by their names in the source.
    pub topics: BTreeMap<String, TopicCopy>,
    pub failures: Vec<Failure>,
    /// Source partitions that were not copied to their end.
    pub failed: BTreeSet<TopicPartition>,
    /// True if the sides are compared, so that every difference is a failure.
    pub verifies: bool,
    reading: ReadProgress,
}

/// Progress of a reader.
#[derive(Debug, Default)]
struct ReadProgress {
    label: &'static str,
    /// Offsets that are left in each partition.
    left: Ranges,
    total_offsets: u64,
    read_offsets: u64,
    read_bytes: u64,
}

/// Returns the number of offsets in a range.
pub(crate) fn length(range: &std::ops::Range<i64>) -> u64 {
    u64::try_from(range.end.saturating_sub(range.start)).unwrap_or(0)
}

impl ReadProgress {
    fn advance(&mut self, piece: &Piece, observer: &mut dyn Observer) {
        if let Some(left) = self.left.get_mut(&piece.partition) {
            self.read_offsets += length(&(std::mem::replace(&mut left.start, piece.next)..piece.next));
        }
        self.read_bytes += piece.batches.iter().map(|batch| batch.bytes.len() as u64).sum::<u64>();
        // The size of the remainder is unknown, so it is extrapolated.
        let total = self.read_bytes as f64 * self.total_offsets as f64 / self.read_offsets.max(1) as f64;
        let (label, done) = (self.label, self.read_bytes);
        observer.notify(Event::Progress(StepProgress {
            label,
            done,
            total: total as u64,
            state: String::new(),
        }));
    }
}

impl Tally {
    /// Creates a tally with the failures of a source.
    pub fn new(failures: Vec<Failure>, verifies: bool) -> Self {
        Self { failures, verifies, ..Self::default() }
    }

    /// Reports differences that do not stop a copy: as failures with `--verify`, and otherwise as warnings.
    pub fn differ(&mut self, differences: impl IntoIterator<Item = Failure>, observer: &mut dyn Observer) {
        let differences = differences.into_iter();
        let text = |failure: Failure| {
            [failure.message].into_iter().chain(failure.hint).collect::<Vec<_>>().join("; ")
        };
        match self.verifies {
            true => {
                self.failures.extend(differences.map(|failure| Failure { kind: Kind::Condition, ..failure }))
            }
            false => warn_each(observer, differences.map(text)),
        }
    }

    /// Counts records that are equal on both sides.
    pub fn count_verified(&mut self, partition: &TopicPartition, records: u64) {
        self.topics
            .get_mut(&*partition.topic)
            .into_iter()
            .for_each(|topic| *topic.verified.get_or_insert(0) += records);
    }

    /// Adds a topic of the contents, with its name in the target.
    pub fn add_topic(&mut self, contents: &Contents, name: &str, target: &str, created: bool) {
        let mut offsets = Vec::new();
        for (id, group) in &contents.groups {
            offsets.extend(group.offsets.iter().filter(|committed| committed.topic == name).map(
                |committed| TranslatedOffset {
                    group: id.clone(),
                    partition: committed.partition,
                    source: committed.offset,
                    target: None,
                },
            ));
        }
        let (source, target) = (name.to_owned(), target.to_owned());
        let partitions = contents.topics.get(name).map_or(0, |topic| topic.offsets.len());
        self.topics.insert(
            source.clone(),
            TopicCopy { source, target, partitions, created, offsets, ..TopicCopy::default() },
        );
    }

    /// Sets the counts of the topics to the number of offsets that are left to copy.
    pub fn estimate(&mut self, ranges: &Ranges) {
        for (partition, range) in ranges {
            self.topics
                .get_mut(&*partition.topic)
                .into_iter()
                .for_each(|topic| topic.records += length(range));
        }
    }

    /// Replaces the estimates with the counts of a copy that starts now.
    pub fn begin_copy(&mut self) {
        self.topics.values_mut().for_each(|topic| (topic.records, topic.bytes) = (0, Some(0)));
    }

    /// Starts to show the progress of reading these offsets.
    pub fn begin_progress(&mut self, label: &'static str, ranges: &Ranges) {
        let total_offsets = ranges.values().map(length).sum();
        self.reading = ReadProgress { label, left: ranges.clone(), total_offsets, ..ReadProgress::default() };
    }

    /// Notes a step of the reader, and returns its records.
    pub fn note(&mut self, step: ReadStep, observer: &mut dyn Observer) -> Option<Piece> {
        match step {
            ReadStep::Records(piece) => {
                self.reading.advance(&piece, observer);
                return Some(piece);
            }
            ReadStep::Delayed(reason) => observer.warn(format!("{reason}; trying again")),
            ReadStep::Gap(partition, offsets) if is_purged(&partition) => {
                observer
                    .warn(format!("{}, which is usual for Kafka Streams", gap(&partition, &offsets).message));
            }
            ReadStep::Gap(partition, offsets) => self.failures.push(gap(&partition, &offsets)),
            ReadStep::Failed(partition, failure) => self.fail(partition, failure),
        }
        None
    }

    /// Counts records that the target has.
    pub fn count(&mut self, partition: &TopicPartition, (records, bytes): (usize, usize)) {
        if let Some(topic) = self.topics.get_mut(&*partition.topic) {
            topic.records += records as u64;
            *topic.bytes.get_or_insert(0) += bytes as u64;
        }
    }

    /// Gives up a source partition. A cause that many partitions share is reported once.
    pub fn fail(&mut self, partition: TopicPartition, failure: Failure) {
        if self.failed.insert(partition) && self.failures.iter().all(|known| known.message != failure.message)
        {
            self.failures.push(failure);
        }
    }

    /// Returns the report, without the topics for which everything has failed.
    pub fn report(&self) -> Report<TopicCopy> {
        let mut failed: BTreeMap<&str, usize> = BTreeMap::new();
        self.failed.iter().for_each(|partition| *failed.entry(&partition.topic).or_default() += 1);
        let has_result = |topic: &&TopicCopy| {
            topic.bytes > Some(0)
                || failed.get(topic.source.as_str()).is_none_or(|count| *count < topic.partitions)
        };
        let items = self.topics.values().filter(has_result).cloned().collect();
        let mut failures = self.failures.clone();
        for failure in
            failures.iter_mut().filter(|failure| self.verifies && DIFFERENCES.contains(&&*failure.name))
        {
            failure.kind = Kind::Condition;
        }
        Report { failures, ..Report::of(items) }
    }
}
