//! A backup is a chain: each run starts from the partitions and end offsets of the run before, which may be in the previous
//! file. A run reports each break once, keeps the stored records, and copies all that the source has.
//!
//! This file decides where each partition starts. The reader then finds the gaps, because the source lacks those offsets.

use std::path::Path;

use kr_client::admin::TopicPartition;
use kr_ops::error::OpsError;
use kr_ops::observer::{Observer, warn_each};

use super::{ArchiveCopy, previous};
use crate::archive::{Archive, RenamedPart, Renaming};
use crate::contents::{Contents, partition_of};
use crate::known_ends::{KnownEnd, KnownEnds};
use crate::losses::Loss;
use crate::problems::Problem;

/// Location of records that a file before the previous one has.
const EARLIER_FILE: &str = "an earlier file";

/// Returns the end of the records that the `stored` runs themselves have of a partition that `run` has selected.
fn stored_end(stored: &Contents, run: &Contents, partition: &TopicPartition) -> Option<KnownEnd> {
    let name = &*partition.topic;
    let topic = stored.topics.get(name).filter(|topic| !topic.is_replaced_by(&run.topics[name]))?;
    let end = topic.offsets.get(&partition.partition.0)?.end;
    Some(KnownEnd { end, leader_epoch: stored.leader_epoch(partition) })
}

/// Returns true if the last run of an archive may have failed to read a topic.
fn has_failed_on(archive: &Archive, topic: &str) -> bool {
    archive
        .runs
        .history
        .failures
        .iter()
        .any(|failure| failure.may_concern(|part| part.topic() == Some(topic)))
}

impl ArchiveCopy {
    /// Lets partitions continue after the earlier runs of this file. Returns those about which the file shows nothing.
    pub(super) async fn follow_earlier_runs(
        &mut self,
        earlier: &mut Archive,
        observer: &mut dyn Observer,
    ) -> Vec<TopicPartition> {
        self.report_unreported(earlier);
        self.source.contents.known_ends = KnownEnds::between(&earlier.runs.contents, &self.source.contents);

        let mut unknown = Vec::new();
        let mut gaps = Vec::new();
        for (partition, selected) in self.ranges.clone() {
            if let Some(stored) = stored_end(&earlier.runs.contents, &self.source.contents, &partition) {
                let Some(next) = self.next_offset(&partition, stored).await else { continue };
                gaps.extend(self.source.describe_tail_gap(&partition, &selected, next));
                self.ranges.insert(partition, self.source.continue_at(&selected, next)..selected.end);
            } else if let Some(known) = self.source.contents.known_ends.get(&partition) {
                self.follow_known_end(&partition, known, EARLIER_FILE).await;
            } else {
                unknown.push(partition);
            }
        }

        warn_each(observer, gaps);
        self.keep_replaced_records(earlier, observer);
        unknown
    }

    /// Checks partitions that are new in this file against the previous one. They are still copied in full.
    pub(super) async fn follow_previous_file(
        &mut self,
        path: &Path,
        partitions: Vec<TopicPartition>,
        observer: &mut dyn Observer,
    ) -> Result<(), OpsError> {
        let previous = previous::open(path, &self.source.contents, observer).await?;
        if self.earlier.is_none() {
            self.report_unreported(&previous);
            // The files are restored in order, so this one must delete the keys of the previous one.
            self.read_copied_keys(&previous).await?;
        }

        let known_ends = KnownEnds::between(&previous.runs.contents, &self.source.contents);
        self.source.contents.known_ends.fill_from(known_ends);

        let mut warnings = Vec::new();
        for partition in partitions {
            let start = self.ranges[&partition].start;
            if let Some(known) = self.source.contents.known_ends.get(&partition) {
                let is_in_previous =
                    stored_end(&previous.runs.contents, &self.source.contents, &partition) == Some(known);
                let location = if is_in_previous { previous.name.as_str() } else { EARLIER_FILE };
                self.follow_known_end(&partition, known, location).await;
            } else if start > 0 && has_failed_on(&previous, &partition.topic) {
                warnings.push(format!(
                    "cannot check {partition} for a gap before offset {start}: {} has no end offset for it",
                    previous.name
                ));
            }
        }
        warn_each(observer, warnings);
        Ok(())
    }

    /// Checks a partition that is new in this file against the end of its records in another `location`.
    async fn follow_known_end(&mut self, partition: &TopicPartition, known: KnownEnd, location: &str) {
        let Some(next) = self.next_offset(partition, known).await else { return };
        self.expect_records_from(partition, next);
        if next < known.end {
            self.tally.problems.push(kept_in(partition, next, location));
        }
    }

    /// Lets deleted and excluded topics leave the chain. After a failure, a missing topic may only be unreadable, and stays.
    pub(super) fn forget_unselected_topics(&mut self) {
        if self.tally.problems.is_empty() {
            let Contents { known_ends, topics, .. } = &mut self.source.contents;
            known_ends.retain(|name| topics.contains_key(name));
        }
    }

    /// Reports the breaks that a killed run has found.
    fn report_unreported(&mut self, archive: &Archive) {
        for loss in &archive.runs.history.unreported {
            let problem = match loss {
                Loss::SourceTruncated { partition, offset } => kept_in(partition, *offset, "the backup"),
                _ => loss.clone().into(),
            };
            self.tally.problems.push(problem);
        }
    }

    /// Lets a partition start at an offset or earlier, unless the user has chosen its start.
    fn expect_records_from(&mut self, partition: &TopicPartition, offset: i64) {
        if self.source.selection.starts_at_log_start()
            && let Some(range) = self.ranges.get_mut(partition)
        {
            range.start = range.start.min(offset);
        }
    }

    /// Returns the first offset of the source that is not copied yet. It precedes the end of the copies if the source has
    /// lost records. If that cannot be checked, leaves the partition to a later run and returns `None`.
    async fn next_offset(&mut self, partition: &TopicPartition, known: KnownEnd) -> Option<i64> {
        let KnownEnd { end, leader_epoch: epoch } = known;
        let found = self.source.first_lost_offset(partition, end, epoch).await;
        let contents = &mut self.source.contents;
        match found {
            Ok(None) => Some(end),
            Ok(Some(offset)) => {
                // Only leader epochs show where the logs diverge. Without them, any record of the source may be new.
                let leader_epoch = contents.leader_epoch(partition);
                let is_exact = epoch.is_some() && leader_epoch > epoch;
                let first_lost = if is_exact { offset } else { offset.min(self.ranges[partition].start) };

                contents.known_ends.set(partition, KnownEnd { end: first_lost, leader_epoch });
                contents
                    .topics
                    .get_mut(&*partition.topic)?
                    .lost_from
                    .insert(partition.partition.0, first_lost);
                Some(first_lost)
            }
            Err(failure) => {
                contents.leave_out(partition);
                contents.drop_other_offsets();
                self.ranges.remove(partition);
                self.tally.fail(partition.clone(), failure);
                None
            }
        }
    }

    /// Gives new names to the stored records that the source has replaced, and reports them.
    fn keep_replaced_records(&mut self, earlier: &mut Archive, observer: &mut dyn Observer) {
        let mut warnings = Vec::new();
        for Renaming { from, to, part, .. } in
            earlier.runs.rename_replaced(&self.source.contents, earlier.length)
        {
            match part {
                RenamedPart::Whole => warnings.push(format!(
                    "topic \"{from}\" was deleted and created again; the archive keeps the earlier one as \"{to}\""
                )),
                RenamedPart::Ends(offsets) => {
                    let location = format!("topic \"{to}\" of the archive");
                    for (index, offset) in offsets {
                        self.tally.problems.push(kept_in(&partition_of(&from, index), offset, &location));
                    }
                }
            }
        }
        warn_each(observer, warnings);
    }
}

/// Returns the problem for records that the source has lost, and that the backup still has.
fn kept_in(partition: &TopicPartition, first_lost: i64, location: &str) -> Problem {
    Problem::from(Loss::SourceTruncated { partition: partition.clone(), offset: first_lost }).hint(format!(
        "the lost records are still in {location}; the backup continues with the source's current records"
    ))
}
