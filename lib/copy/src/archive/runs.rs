//! Adds up the runs of an archive, and describes what they have stored and what they lack. Does no I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_ops::report::Failure;
use kr_records::schemas::RecordField;
use kr_text::count::counted;
use kr_text::local_time::show_time;
use kr_wire::batch::Batch;

use super::frame::{EndMark, Frame};
use super::read::{Archive, SALVAGE_HINT};
use crate::affected::Affected;
use crate::batch::{CopyBatch, Piece};
use crate::contents::{CompleteRun, Contents, Ranges, SourceTopic, TopicState, partition_of};
use crate::losses::{gap, is_purged, parse_gap, truncated};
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
    runs: usize,
    /// Position after the last end mark.
    pub complete_length: u64,
    /// Last run that has stored each compacted partition to its end.
    pub complete_runs: BTreeMap<TopicPartition, CompleteRun>,
    /// Partitions for which the current run may become such a run, with the offset that it must reach.
    completing: Vec<(TopicPartition, i64, CompleteRun)>,
    pub planned_ends: BTreeMap<TopicPartition, i64>,
    /// Failures of the last run, and the differences that the last comparison of each partition has found.
    pub end: EndMark,
    /// End of each gap by its partition and its start.
    pub(super) gaps: BTreeMap<TopicPartition, BTreeMap<i64, i64>>,
    /// Truncations of the source that the runs have found.
    pub(super) truncations: BTreeMap<TopicPartition, Vec<Truncation>>,
    /// Gaps and truncations since the last end mark. The run that has met them was killed before it could report them.
    pub unreported: Vec<Failure>,
    /// Offsets and records of each frame.
    pub(super) pieces: BTreeMap<TopicPartition, Vec<(Range<i64>, StoredRecords)>>,
    /// Subjects of the topics of the current run, and the indexes of the schemas that it has written.
    subjects: BTreeSet<String>,
    schemas: BTreeSet<usize>,
}

impl History {
    fn add_gap(&mut self, partition: TopicPartition, offsets: &Range<i64>) {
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
                let hint =
                    "the backup still has the lost records, and continues with the source's current records";
                self.unreported.push(truncated(&partition, first_lost).hint(hint));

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

impl Archive {
    /// Adds a frame that ends at a position, or returns the reason why it is invalid.
    pub(super) fn add(&mut self, frame: Frame, end: u64) -> Result<(), &'static str> {
        match frame {
            // Only contents with topics start a run.
            Frame::Contents(contents) if contents.topics.is_empty() => self.add_findings(contents),
            Frame::Contents(contents) => {
                if !contents.topics.values().all(has_valid_partitions) {
                    return Err("a topic has invalid or too many partitions");
                }
                self.rename_replaced(&contents);
                self.history.add_truncations(&contents);
                self.history.start_run(&contents);
                self.add_run(contents);
            }
            Frame::Schema(schema) => self.add_schema(schema),
            Frame::Records(piece) => self.add_records(piece)?,
            Frame::End(mark) => self.end_run(mark, end),
        }
        Ok(())
    }

    /// Adds the gaps and the deleted topics that the current run has found while it read.
    fn add_findings(&mut self, Contents { gaps, deleted_topics, .. }: Contents) {
        for (topic, index, offsets) in gaps {
            let partition = partition_of(&topic, index);
            if !is_purged(&partition) {
                self.history.unreported.push(gap(&partition, &offsets));
            }
            self.history.add_gap(partition, &offsets);
        }
        self.mark_deleted(deleted_topics);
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
    fn end_run(&mut self, EndMark { failures, affected, differences }: EndMark, end: u64) {
        let history = &mut self.history;
        history.complete_length = end;
        history.unreported.clear();
        history.end.affected = affected;
        history.end.differences.extend(differences);

        history.end.failures.clear();
        for failure in failures {
            match parse_gap(&failure) {
                Some((partition, offsets)) => history.add_gap(partition, &offsets),
                None => history.end.failures.push(failure),
            }
        }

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
        if !self.holes.is_empty() {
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

    /// Describes the runs and the schemas in one line.
    pub(crate) fn summary(&self) -> String {
        let last = self.contents.started_ms.map(|ms| format!("; the last run started at {}", show_time(ms)));
        let runs = counted(self.history.runs, "run");
        let schemas = counted(self.schemas.len(), "schema");
        format!("{} has {runs} and {schemas}{}", self.name, last.unwrap_or_default())
    }

    /// Describes the parts of the file that are damaged or have no end.
    pub(crate) fn damage(&self) -> Vec<Failure> {
        let name = &self.name;
        let complete = self.history.complete_length;
        let failure = |message: String| Failure::new("ARCHIVE_INCOMPLETE", name, message);
        let hole = |(start, end): (&u64, &u64)| {
            failure(format!("{name} is damaged from byte {start} to {end}, so any topic may lack records"))
        };
        let cut = (complete < self.size).then(|| {
            let message = format!(
                "{name} is incomplete: the last backup to it was interrupted, or the file is truncated"
            );
            if self.is_salvaged {
                return failure(message);
            }
            failure(format!("{message}, so only the earlier runs in its first {complete} bytes are used"))
                .hint(SALVAGE_HINT)
        });
        self.holes.iter().map(hole).chain(cut).collect()
    }

    /// Describes the gaps in these offsets.
    pub(crate) fn gaps(&self, ranges: &Ranges) -> Vec<Failure> {
        let mut found = Vec::new();
        for (partition, gaps) in self.history.gaps.iter().filter(|(partition, _)| !is_purged(partition)) {
            let Some(range) = ranges.get(partition) else { continue };
            let gaps = gaps.iter().map(|(start, end)| *start..*end).filter(|offsets| overlap(range, offsets));
            let hint =
                "these records were deleted before they could be backed up; the archive has the later ones";
            found.extend(gaps.map(|offsets| gap(partition, &offsets).hint(hint)));
        }
        found
    }

    /// Describes what the runs could not copy of the selected contents. `is_selected` tests the subject of a failure.
    pub(crate) fn losses(
        &self,
        selected: &Contents,
        is_selected: impl Fn(&Affected) -> bool,
    ) -> Vec<Failure> {
        let EndMark { failures, affected, differences } = &self.history.end;
        let ranges = selected.ranges();

        let failures = failures.iter().filter(|message| affected.may_concern(message, &is_selected));
        let differences =
            ranges.keys().filter_map(|partition| differences.get(&partition.to_string())).flatten();
        let incomplete = |text: &String| {
            Failure::new("ARCHIVE_INCOMPLETE", &self.name, format!("the archive is incomplete: {text}"))
        };
        failures.chain(differences).map(incomplete).chain(self.gaps(&ranges)).collect()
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
