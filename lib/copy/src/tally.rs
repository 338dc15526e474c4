//! Results of a copy for each topic, and its progress while it runs.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_ops::error::Kind;
use kr_ops::observer::{Observer, warn_each};
use kr_ops::report::{Failure, Report};
use schemars::JsonSchema;
use serde::Serialize;

use crate::batch::Piece;
use crate::contents::{Contents, Ranges, TopicState};
use crate::losses::{Difference, Gap, Loss, is_purged};
use crate::problems::{Problem, Problems};
use crate::read_progress::ReadProgress;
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
    /// True if the topic is in an archive, and its source has deleted it since.
    pub deleted_in_source: bool,
    /// True if the topic of an archive is only listed.
    #[serde(skip)]
    pub is_listed: bool,
    /// True if this run changes the partitions or configs of an existing target.
    #[serde(skip)]
    pub is_altered: bool,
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
    pub problems: Problems,
    /// Source partitions that were not copied to their end.
    pub failed: BTreeSet<TopicPartition>,
    /// True if the sides are compared afterwards.
    pub verifies: bool,
    /// True if harmless differences are failures too.
    pub is_strict: bool,
    reading: ReadProgress,
}

/// Returns the number of offsets in a range.
pub(crate) fn length(range: &std::ops::Range<i64>) -> u64 {
    u64::try_from(range.end.saturating_sub(range.start)).unwrap_or(0)
}

/// Prints failures as warnings, each with its advice.
pub(crate) fn warn_of(failures: impl IntoIterator<Item = Failure>, observer: &mut dyn Observer) {
    let line = |failure: Failure| match failure.hint {
        Some(hint) => format!("{}; {hint}", failure.message),
        None => failure.message,
    };
    warn_each(observer, failures.into_iter().map(line));
}

impl Tally {
    /// Reports differences that do not stop a copy. Those that are no failures for this run are warnings.
    pub fn differ(&mut self, differences: impl IntoIterator<Item = Difference>, observer: &mut dyn Observer) {
        let mut warnings = Vec::new();
        for difference in differences {
            let fails = match difference {
                Difference::Loss(_) => true,
                Difference::LossIfVerifying(_) => self.verifies,
                Difference::Harmless(_) => self.is_strict,
            };
            if fails {
                self.problems.push(Failure { kind: Kind::Condition, ..difference.into_failure() });
            } else {
                warnings.push(difference.into_failure());
            }
        }
        warn_of(warnings, observer);
    }

    /// Adds the problems that another tally has met.
    pub fn add_problems_of(&mut self, other: Self) {
        self.problems.extend(other.problems.iter().cloned());
        self.failed.extend(other.failed);
    }

    /// Counts records that are equal on both sides.
    pub fn count_verified(&mut self, partition: &TopicPartition, records: u64) {
        self.topics
            .get_mut(&*partition.topic)
            .into_iter()
            .for_each(|topic| *topic.verified.get_or_insert(0) += records);
    }

    /// Adds topics of the contents, each with its name in the target, and true if this run creates it there.
    pub fn add_topics<'a>(
        &mut self,
        contents: &Contents,
        topics: impl Iterator<Item = (&'a str, &'a str, bool)>,
    ) {
        let mut offsets: BTreeMap<&str, Vec<TranslatedOffset>> = BTreeMap::new();
        for (id, group) in &contents.groups {
            for committed in &group.offsets {
                offsets.entry(&committed.topic).or_default().push(TranslatedOffset {
                    group: id.clone(),
                    partition: committed.partition,
                    source: committed.offset,
                    target: None,
                });
            }
        }

        for (name, target, created) in topics {
            let described = contents.topics.get(name);
            let topic = TopicCopy {
                source: name.to_owned(),
                target: target.to_owned(),
                partitions: described.map_or(0, |topic| topic.offsets.len()),
                created,
                offsets: offsets.remove(name).unwrap_or_default(),
                deleted_in_source: described.is_some_and(|topic| topic.state != TopicState::Live),
                ..TopicCopy::default()
            };
            self.topics.insert(name.to_owned(), topic);
        }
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
        self.reading = ReadProgress::new(label, ranges);
    }

    /// Notes a step of the reader, and returns its records.
    pub fn note(&mut self, step: ReadStep, observer: &mut dyn Observer) -> Option<Piece> {
        match step {
            ReadStep::Records(piece) => {
                let bytes = piece.batches.iter().map(|batch| batch.bytes.len()).sum();
                self.reading.advance(&piece.partition, piece.next, bytes, observer);
                return Some(piece);
            }
            ReadStep::Delayed(reason) => observer.warn(format!("{reason}; trying again")),
            ReadStep::Gap(gap) => self.note_gap(gap, observer),
            ReadStep::Failed(partition, problem) => self.fail(partition, problem),
        }
        None
    }

    fn note_gap(&mut self, gap: Gap, observer: &mut dyn Observer) {
        if is_purged(&gap.partition) {
            observer.warn(format!("{}, which is usual for Kafka Streams", Loss::Gap(gap).describe().message));
        } else {
            self.problems.push(Loss::Gap(gap));
        }
    }

    /// Counts records that the target has.
    pub fn count(&mut self, partition: &TopicPartition, (records, bytes): (usize, usize)) {
        if let Some(topic) = self.topics.get_mut(&*partition.topic) {
            topic.records += records as u64;
            *topic.bytes.get_or_insert(0) += bytes as u64;
        }
    }

    /// Gives up a source partition.
    pub fn fail(&mut self, partition: TopicPartition, problem: impl Into<Problem>) {
        if self.failed.insert(partition.clone()) {
            self.problems.push_for((&partition).into(), problem);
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
        Report { failures: self.problems.to_failures(), ..Report::of(items) }
    }
}
