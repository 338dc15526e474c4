//! Adds up the frames of an archive to the topics, groups and schemas that a restore gets. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_records::schemas::RecordField;
use kr_wire::batch::Batch;

use super::frame::{EndMark, Frame, RunFailure};
use super::replaced::Renaming;
use crate::batch::{CopyBatch, Piece};
use crate::contents::{CompleteRun, Contents, Ranges, SourceTopic, TopicState, partition_of};
use crate::losses::{Gap, Loss, is_purged};
use crate::schemas::StoredSchema;

/// Maximum number of partitions of a topic.
const PARTITIONS_MAX: i32 = 1_000_000;

/// Amount of stored records.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct StoredRecords {
    pub records: usize,
    pub bytes: usize,
    /// Oldest timestamp at the start of a batch.
    pub oldest_ms: Option<i64>,
    /// Highest timestamp.
    pub newest_ms: Option<i64>,
}

impl StoredRecords {
    fn of(batch: &CopyBatch) -> Self {
        let header = Batch::parse(&batch.bytes).ok().map(|batch| batch.header);
        Self {
            records: batch.count(),
            bytes: batch.bytes.len(),
            oldest_ms: header.map(|header| header.base_timestamp).filter(|ms| *ms >= 0),
            newest_ms: header.map(|header| header.max_timestamp).filter(|ms| *ms >= 0),
        }
    }

    fn and(self, other: Self) -> Self {
        Self {
            records: self.records + other.records,
            bytes: self.bytes + other.bytes,
            oldest_ms: self.oldest_ms.into_iter().chain(other.oldest_ms).min(),
            newest_ms: self.newest_ms.max(other.newest_ms),
        }
    }
}

/// Loss of the last records of a partition in the source.
#[derive(Debug)]
pub(super) struct Truncation {
    first_lost: i64,
    /// Leader epoch of the run that has found the loss.
    found_in_epoch: Option<i32>,
}

/// Facts about the runs so far.
#[derive(Debug, Default)]
pub(crate) struct History {
    pub(super) runs: usize,
    /// Position after the last end mark.
    pub complete_length: u64,
    /// Last run that has stored each compacted partition to its end.
    pub complete_runs: BTreeMap<TopicPartition, CompleteRun>,
    /// Partitions for which the current run may become such a run, with the offset that it must reach.
    completing: Vec<(TopicPartition, i64, CompleteRun)>,
    pub planned_ends: BTreeMap<TopicPartition, i64>,
    /// Failures of the last run.
    pub failures: Vec<RunFailure>,
    /// Descriptions of the differences that the last comparison of each partition has found.
    pub differences: BTreeMap<TopicPartition, Vec<String>>,
    /// End of each gap by its partition and its start.
    pub(super) gaps: BTreeMap<TopicPartition, BTreeMap<i64, i64>>,
    /// Truncations of the source that the runs have found.
    pub(super) truncations: BTreeMap<TopicPartition, Vec<Truncation>>,
    /// Gaps and truncations since the last end mark. The run that has met them was killed before it could report them.
    pub unreported: Vec<Loss>,
    /// Offsets and records of each frame.
    pub(super) pieces: BTreeMap<TopicPartition, Vec<(Range<i64>, StoredRecords)>>,
    /// Subjects of the topics of the current run, and the indexes of the schemas that it has written.
    subjects: BTreeSet<String>,
    schemas: BTreeSet<usize>,
}

impl History {
    fn add_gap(&mut self, Gap { partition, offsets }: Gap) {
        self.gaps.entry(partition).or_default().insert(offsets.start, offsets.end);
    }

    /// Counts the records of a frame.
    pub(super) fn count(&mut self, Piece { partition, batches, next }: Piece) {
        let Some(stored) = batches.iter().map(StoredRecords::of).reduce(StoredRecords::and) else { return };
        let first_offset = batches[0].runs[0].0;
        self.pieces.entry(partition).or_default().push((first_offset..next, stored));
    }

    /// Returns the lowest offset to which the source has truncated a partition after a leader epoch.
    pub fn truncated_since(&self, partition: &TopicPartition, epoch: i32) -> Option<i64> {
        let later =
            self.truncations.get(partition)?.iter().filter(|found| found.found_in_epoch > Some(epoch));
        later.map(|found| found.first_lost).min()
    }

    /// Notes the truncations that a run has found.
    fn add_truncations(&mut self, contents: &Contents) {
        for (name, topic) in &contents.topics {
            for (&index, &first_lost) in &topic.lost_from {
                let partition = partition_of(name, index);
                self.unreported
                    .push(Loss::SourceTruncated { partition: partition.clone(), offset: first_lost });

                let found_in_epoch = contents.leader_epoch(&partition);
                self.truncations
                    .entry(partition)
                    .or_default()
                    .push(Truncation { first_lost, found_in_epoch });
            }
        }
    }

    /// Notes the topics, planned ends and subjects of a new run.
    fn start_run(&mut self, contents: &Contents) {
        self.runs += 1;
        self.completing.clear();
        for (partition, range) in contents.ranges() {
            let run = contents.complete_run(&partition.topic);
            self.completing.extend(run.map(|run| (partition.clone(), range.end, run)));
            self.planned_ends.insert(partition, range.end);
        }

        let subjects_of = |topic: &String| RecordField::BOTH.map(|field| field.subject(topic));
        self.subjects = contents.topics.keys().flat_map(subjects_of).collect();
        self.schemas.clear();
    }
}

/// Sum of the runs of an archive.
#[derive(Debug, Default)]
pub(crate) struct Runs {
    /// Contents of all runs together, with the offsets that their records cover.
    pub contents: Contents,
    pub schemas: Vec<StoredSchema>,
    pub history: History,
    pub(super) renamings: Vec<Renaming>,
    /// True if damaged frames were skipped.
    pub(super) may_lack_frames: bool,
}

impl Runs {
    /// Adds the frame at these positions of the file, or returns the reason why it is invalid.
    pub(super) fn add(&mut self, frame: Frame, bytes: Range<u64>) -> Result<(), &'static str> {
        match frame {
            Frame::Run(contents) => {
                if !contents.topics.values().all(has_valid_partitions) {
                    return Err("a topic has invalid or too many partitions");
                }
                self.rename_replaced(&contents, bytes.start);
                self.history.add_truncations(&contents);
                self.history.start_run(&contents);
                self.add_run(contents);
            }
            Frame::Schema(schema) => self.add_schema(schema),
            Frame::Records(piece) => self.add_records(piece)?,
            Frame::Gaps(gaps) => self.add_gaps(gaps),
            Frame::DeletedTopics(names) => self.mark_deleted(names),
            Frame::End(mark) => self.end_run(mark, bytes.end),
        }
        Ok(())
    }

    fn add_gaps(&mut self, gaps: Vec<Gap>) {
        for gap in gaps {
            if !is_purged(&gap.partition) {
                self.history.unreported.push(Loss::Gap(gap.clone()));
            }
            self.history.add_gap(gap);
        }
    }

    /// Marks topics as deleted in the source. They count as complete, because no run can add to them.
    fn mark_deleted(&mut self, names: Vec<String>) {
        for name in names {
            let Some(topic) = self.contents.topics.get_mut(&name) else { continue };
            topic.state = TopicState::Deleted;
            for index in topic.offsets.keys() {
                self.history.planned_ends.remove(&partition_of(&name, *index));
            }
        }
    }

    /// Adds a schema of the current run. It replaces the same schema of an earlier run.
    fn add_schema(&mut self, schema: StoredSchema) {
        match self.schemas.iter().position(|known| known.is_same(&schema)) {
            Some(index) => {
                self.history.schemas.insert(index);
                self.schemas[index] = schema;
            }
            None => {
                self.history.schemas.insert(self.schemas.len());
                self.schemas.push(schema);
            }
        }
    }

    /// Adds an end mark that ends at a position.
    fn end_run(&mut self, EndMark { failures, differences, legacy_gaps }: EndMark, end: u64) {
        let history = &mut self.history;
        history.complete_length = end;
        history.unreported.clear();
        history.failures = failures;
        history.differences.extend(differences);
        legacy_gaps.into_iter().for_each(|gap| history.add_gap(gap));

        for (partition, planned_end, run) in history.completing.drain(..) {
            if self.contents.range_mut(&partition).is_some_and(|stored| stored.end >= planned_end) {
                history.complete_runs.insert(partition, run);
            }
        }
        self.retire_deleted_schemas();
    }

    fn add_records(&mut self, piece: Piece) -> Result<(), &'static str> {
        let range = self.contents.range_mut(&piece.partition).ok_or("records of an unknown partition")?;
        if piece.batches.first().map_or(piece.next, |batch| batch.runs[0].0) < range.end {
            return Err("records are repeated");
        }
        range.end = piece.next;
        self.history.count(piece);
        Ok(())
    }

    /// Takes versions out of their subjects if the last run has not found them there. Older records still need them.
    fn retire_deleted_schemas(&mut self) {
        if self.may_lack_frames {
            return;
        }

        let History { subjects, schemas: written, .. } = &self.history;
        let found: BTreeSet<_> = written.iter().map(|index| self.schemas[*index].subject.clone()).collect();
        let references = self.schemas.iter().flat_map(|stored| &stored.schema.references);
        let referenced: BTreeSet<_> = references.map(|reference| reference.subject.clone()).collect();

        for (index, stored) in self.schemas.iter_mut().enumerate() {
            let subject = &stored.subject;
            if subjects.contains(subject)
                && found.contains(subject)
                && !written.contains(&index)
                && !referenced.contains(subject)
            {
                *stored =
                    StoredSchema::without_subject(stored.id, stored.guid.clone(), stored.schema.clone());
            }
        }
    }

    /// Adds the description of a later run. Its offsets count only once their records follow.
    fn add_run(
        &mut self,
        Contents {
            cluster_id,
            selection,
            topics,
            groups,
            has_all_groups,
            has_unread_groups,
            started_ms,
            deleted_topics,
            matched,
            known_ends,
            ..
        }: Contents,
    ) {
        self.contents.has_all_groups = has_all_groups;
        self.contents.started_ms = started_ms;
        self.contents.cluster_id = cluster_id;
        self.contents.selection = selection;
        self.contents.matched = matched;
        let older_ends = std::mem::replace(&mut self.contents.known_ends, known_ends);
        self.contents.known_ends.fill_from(older_ends);

        // In the partitions of this run, its committed offsets replace the earlier ones of the groups that it has read.
        let may_lack_groups = has_unread_groups || !has_all_groups;
        for (id, group) in &mut self.contents.groups {
            let is_left_out = may_lack_groups && !groups.contains_key(id);
            group.offsets.retain_mut(|committed| {
                let topic = topics.get(&committed.topic);
                let is_in_run = topic.is_some_and(|topic| topic.offsets.contains_key(&committed.partition));
                committed.is_of_earlier_run |= is_in_run;
                is_left_out || !is_in_run
            });
        }
        for (id, group) in groups {
            let known = self.contents.groups.entry(id).or_default();
            known.is_share_group = group.is_share_group;
            known.offsets.extend(group.offsets);
        }

        for (name, mut topic) in topics {
            // The ranges start empty, and grow with the frames of records.
            topic.offsets.values_mut().for_each(|range| range.end = range.start);
            if let Some(earlier) = self.contents.topics.remove(&name) {
                merge_earlier_runs(&mut topic, earlier);
            }
            self.contents.topics.insert(name, topic);
        }

        self.mark_deleted(deleted_topics);
        self.contents.drop_other_offsets();
    }

    /// Returns the records of the frames that have any of these offsets.
    pub(crate) fn stored(&self, partition: &TopicPartition, wanted: &Range<i64>) -> StoredRecords {
        let pieces = self.history.pieces.get(partition).into_iter().flatten();
        pieces
            .filter(|(offsets, _)| overlap(offsets, wanted))
            .fold(StoredRecords::default(), |sum, (_, stored)| sum.and(*stored))
    }

    /// Returns the partitions whose records end before the offset that their last run has planned.
    pub(super) fn incomplete_partitions(&self) -> BTreeSet<TopicPartition> {
        let mut ranges = self.contents.ranges();
        ranges.retain(|partition, range| {
            self.history.planned_ends.get(partition).is_some_and(|end| range.end < *end)
        });
        ranges.into_keys().collect()
    }

    /// Returns the gaps in these offsets.
    pub(crate) fn gaps(&self, ranges: &Ranges) -> Vec<Gap> {
        let mut found = Vec::new();
        for (partition, gaps) in self.history.gaps.iter().filter(|(partition, _)| !is_purged(partition)) {
            let Some(range) = ranges.get(partition) else { continue };
            let gaps = gaps.iter().map(|(start, end)| *start..*end).filter(|offsets| overlap(range, offsets));
            found.extend(gaps.map(|offsets| Gap { partition: partition.clone(), offsets }));
        }
        found
    }
}

fn has_valid_partitions(topic: &SourceTopic) -> bool {
    let is_valid =
        |(index, range): (&i32, &Range<i64>)| (0..topic.partitions).contains(index) && range.start >= 0;
    topic.partitions <= PARTITIONS_MAX && topic.offsets.iter().all(is_valid)
}

/// Adds what earlier runs have stored of a topic to its description in a new run. Their partitions keep their ranges.
fn merge_earlier_runs(topic: &mut SourceTopic, earlier: SourceTopic) {
    if topic.configs.is_none() {
        (topic.configs, topic.effective_configs) = (earlier.configs, earlier.effective_configs);
    }
    for (index, count) in earlier.hidden_offsets {
        let is_in_new_run = topic.offsets.contains_key(&index);
        if !is_in_new_run {
            topic.hidden_offsets.insert(index, count);
        }
    }
    topic.offsets.extend(earlier.offsets);
    for (index, epoch) in earlier.leader_epochs {
        topic.leader_epochs.entry(index).or_insert(epoch);
    }
    topic.oldest_timestamp = topic.oldest_timestamp.into_iter().chain(earlier.oldest_timestamp).min();
}

fn overlap(a: &Range<i64>, b: &Range<i64>) -> bool {
    a.start.max(b.start) < a.end.min(b.end)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::Run;
    use crate::batch::tests::batch_of;

    /// Returns the start of a run that plans to store these offsets of `t`, which has this id.
    fn start(id: &str, offsets: Range<i64>) -> Frame {
        let topic = SourceTopic {
            id: Some(id.to_owned()),
            partitions: 1,
            offsets: [(0, offsets)].into(),
            ..SourceTopic::default()
        };
        Frame::Run(Contents { topics: [("t".to_owned(), topic)].into(), ..Contents::default() })
    }

    fn records(first: i64, count: u32) -> Frame {
        let run = Run(first, count);
        Frame::Records(Piece {
            partition: partition_of("t", 0),
            batches: vec![batch_of(&[run])],
            next: run.end(),
        })
    }

    fn gap(offsets: Range<i64>) -> Gap {
        Gap { partition: partition_of("t", 0), offsets }
    }

    fn end() -> Frame {
        Frame::End(EndMark::default())
    }

    fn add(runs: &mut Runs, frames: impl IntoIterator<Item = Frame>) {
        frames.into_iter().for_each(|frame| runs.add(frame, 0..1).unwrap());
    }

    #[test]
    fn gap_is_unreported_until_its_run_ends_and_outlasts_later_runs() {
        let mut runs = Runs::default();
        add(&mut runs, [start("a", 0..6), records(0, 2), Frame::Gaps(vec![gap(2..4)]), records(4, 2)]);
        assert_eq!(runs.history.unreported, [Loss::Gap(gap(2..4))]);

        let legacy_end = Frame::End(EndMark { legacy_gaps: vec![gap(6..7)], ..EndMark::default() });
        add(&mut runs, [end(), start("a", 6..8), records(7, 1), legacy_end, start("a", 8..8), end()]);

        assert!(runs.history.unreported.is_empty());
        assert_eq!(runs.gaps(&runs.contents.ranges()), [gap(2..4), gap(6..7)]);
        assert!(runs.gaps(&[(partition_of("t", 0), 4..6)].into()).is_empty());
    }

    #[test]
    fn partition_is_incomplete_until_its_records_follow_or_its_topic_is_deleted() {
        for last in [records(2, 2), Frame::DeletedTopics(vec!["t".to_owned()])] {
            let mut runs = Runs::default();
            add(&mut runs, [start("a", 0..4), records(0, 2)]);
            assert_eq!(runs.incomplete_partitions(), [partition_of("t", 0)].into());

            add(&mut runs, [last]);
            assert!(runs.incomplete_partitions().is_empty());
        }
    }

    #[test]
    fn failures_end_with_the_next_run_and_differences_follow_a_replaced_topic() {
        let mark = EndMark {
            failures: vec![RunFailure { description: "timed out".to_owned(), parts: None }],
            differences: [(partition_of("t", 0), vec!["differs".to_owned()])].into(),
            ..EndMark::default()
        };
        let mut runs = Runs::default();
        add(&mut runs, [start("a", 0..2), records(0, 2), Frame::End(mark)]);
        assert_eq!(runs.history.failures.len(), 1);

        add(&mut runs, [start("b", 0..1), records(0, 1), end()]);

        assert!(runs.history.failures.is_empty());
        assert_eq!(Vec::from_iter(runs.history.differences.keys()), [&partition_of("t.deleted-1", 0)]);
        assert_eq!(runs.contents.topics["t.deleted-1"].state, TopicState::Replaced);
    }

    #[test]
    fn repeated_records_and_records_without_a_run_are_invalid() {
        let mut runs = Runs::default();
        assert!(runs.add(records(0, 2), 0..1).is_err());

        add(&mut runs, [start("a", 0..4), records(0, 2)]);
        assert!(runs.add(records(1, 2), 0..1).is_err());
    }
}
