//! A backup is a chain: each run starts from the partitions and end offsets of the run before, which may be in the previous
//! file. A run reports each break once, keeps the stored records, and copies all that the source has.
//!
//! This file decides where each partition starts. The reader then finds the gaps, because the source lacks those offsets.

use std::path::Path;

use kr_client::StartAt;
use kr_client::admin::TopicPartition;
use kr_ops::error::OpsError;
use kr_ops::observer::{Observer, warn_each};
use kr_ops::report::Failure;

use super::{ArchiveCopy, previous};
use crate::archive::{Archive, RenamedPart, Renaming};
use crate::contents::{Contents, partition_of};
use crate::losses::truncated;

/// State of a partition at the last run of a file.
#[derive(Clone, Copy)]
enum Link {
    /// The partition was copied up to an offset.
    Copied { end: i64, leader_epoch: Option<i32> },
    /// The partition did not exist yet.
    Absent,
}

/// Returns the state in the `stored` runs of a partition that `run` has selected, or `None` if they do not show it.
fn link(stored: &Contents, run: &Contents, partition: &TopicPartition) -> Option<Link> {
    let name = &*partition.topic;
    let index = partition.partition.0;
    let Some(topic) = stored.topics.get(name) else {
        let is_new = stored.has_same_patterns(run) && !stored.has_matched(name);
        return is_new.then_some(Link::Absent);
    };

    if topic.is_replaced_by(&run.topics[name]) || index >= topic.partitions {
        return Some(Link::Absent);
    }
    let end = topic.offsets.get(&index)?.end;
    Some(Link::Copied { end, leader_epoch: stored.leader_epoch(partition) })
}

impl ArchiveCopy {
    /// Lets partitions continue after the earlier runs of this file. Returns those about which the file shows nothing.
    pub(super) async fn follow_earlier_runs(
        &mut self,
        earlier: &mut Archive,
        observer: &mut dyn Observer,
    ) -> Vec<TopicPartition> {
        self.report_unreported(earlier);

        let mut unknown = Vec::new();
        for (partition, selected) in self.ranges.clone() {
            match link(&earlier.contents, &self.source.contents, &partition) {
                Some(Link::Copied { end, leader_epoch }) => {
                    let Some(next) = self.next_offset(&partition, end, leader_epoch).await else { continue };
                    self.ranges.insert(partition, self.source.continue_at(&selected, next)..selected.end);
                }
                Some(Link::Absent) => self.expect_records_from(&partition, 0),
                None => unknown.push(partition),
            }
        }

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
        }

        for partition in partitions {
            match link(&previous.contents, &self.source.contents, &partition) {
                Some(Link::Copied { end, leader_epoch }) => {
                    let Some(next) = self.next_offset(&partition, end, leader_epoch).await else { continue };
                    self.expect_records_from(&partition, next);
                    if next < end {
                        self.tally.add_once(kept_in(&partition, next, &previous.name));
                    }
                }
                Some(Link::Absent) => self.expect_records_from(&partition, 0),
                None => {}
            }
        }
        Ok(())
    }

    /// Reports the breaks that a killed run has found.
    fn report_unreported(&mut self, archive: &Archive) {
        for failure in &archive.history.unreported {
            self.tally.add_once(failure.clone());
        }
    }

    /// Lets a partition start at an offset or earlier, unless the user has chosen its start.
    fn expect_records_from(&mut self, partition: &TopicPartition, offset: i64) {
        let selection = &self.source.selection;
        let wants_all = matches!(selection.start, StartAt::Earliest) && selection.tail.is_none();
        if wants_all && let Some(range) = self.ranges.get_mut(partition) {
            range.start = range.start.min(offset);
        }
    }

    /// Returns the first offset of the source that is not copied yet. It precedes the `end` of the copies if the source has
    /// lost records. If that cannot be checked, leaves the partition to a later run and returns `None`.
    async fn next_offset(&mut self, partition: &TopicPartition, end: i64, epoch: Option<i32>) -> Option<i64> {
        let found = self.source.first_lost_offset(partition, end, epoch).await;
        let contents = &mut self.source.contents;
        match found {
            Ok(None) => Some(end),
            Ok(Some(offset)) => {
                // Only leader epochs show where the logs diverge. Without them, any record of the source may be new.
                let is_exact = epoch.is_some() && contents.leader_epoch(partition) > epoch;
                let first_lost = if is_exact { offset } else { offset.min(self.ranges[partition].start) };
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
        for Renaming { from, to, part, .. } in earlier.rename_replaced(&self.source.contents) {
            match part {
                RenamedPart::Whole => warnings.push(format!(
                    "topic \"{from}\" was deleted and created again; the archive keeps the earlier one as \"{to}\""
                )),
                RenamedPart::Ends(offsets) => {
                    let location = format!("topic \"{to}\" of the archive");
                    for (index, offset) in offsets {
                        self.tally.add_once(kept_in(&partition_of(&from, index), offset, &location));
                    }
                }
            }
        }
        warn_each(observer, warnings);
    }
}

/// Returns the failure for records that the source has lost, and that the backup still has.
fn kept_in(partition: &TopicPartition, first_lost: i64, location: &str) -> Failure {
    truncated(partition, first_lost)
        .hint(format!("they are kept in {location}, and the backup continues with the current records"))
}
