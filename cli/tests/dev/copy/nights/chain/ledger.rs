//! Model of a source, its weekly files and its standby, by the rules of the manual. It predicts records and exit codes.
//!
//! Records are numbered in the order in which they are written. The model knows no leader epochs or topic ids, and
//! reads nothing that `kr copy` prints or stores.

use std::collections::{BTreeMap, BTreeSet};

pub type TopicName = &'static str;

/// Record whose value is its number. Records sort in the order in which a partition must have them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Entry {
    pub topic: TopicName,
    pub partition: u32,
    pub number: u32,
}

pub type Entries = BTreeSet<Entry>;

/// Topic that the source has now.
#[derive(Debug)]
pub struct SourceTopic {
    pub partitions: u32,
    /// Records with lower numbers belong to earlier topics of this name.
    first_number: u32,
    /// Log end offsets by partition.
    ends: BTreeMap<u32, u32>,
}

/// Content of one archive.
#[derive(Debug, Default)]
pub struct WeeklyFile {
    /// Topics under their own names.
    pub current: Stored,
    /// Topics such as `NAME.lost-1` and `NAME.deleted-1`.
    pub renamed: Stored,
}

/// Topics of an archive that one command restores.
#[derive(Debug, Default)]
pub struct Stored {
    pub records: Entries,
    pub gaps: Entries,
}

/// History of the source and of all runs.
#[derive(Debug, Default)]
pub struct Ledger {
    pub next_number: u32,
    pub topics: BTreeMap<TopicName, SourceTopic>,
    pub source: Entries,
    pub standby: Entries,
    pub files: BTreeMap<String, WeeklyFile>,
    /// Records of the source in the last night with a run.
    last_read: Option<Entries>,
    /// Records that have expired since that night, and that it could not read yet.
    gaps: Entries,
    /// Expired records that the standby lacks, and that no copy to it has reported.
    standby_gaps: Entries,
    /// Records that unclean elections have removed from the current topics, and whose offsets have not expired.
    truncated: Entries,
    /// Offset of each record that was ever written.
    offsets: BTreeMap<Entry, u32>,
    /// Records that a night has read and the source has lost, and whose offsets have expired before the next night.
    pub untraceable: Entries,
}

/// Returns the exit code of a command that can read both sides.
pub fn exit_code(has_loss: bool) -> i32 {
    if has_loss { 3 } else { 0 }
}

/// Removes the selected records from a set, and returns them.
fn take(entries: &mut Entries, is_selected: impl Fn(&Entry) -> bool) -> Entries {
    let (selected, others) = std::mem::take(entries).into_iter().partition(is_selected);
    *entries = others;
    selected
}

impl Ledger {
    pub fn create(&mut self, topic: TopicName, partitions: u32) {
        self.topics
            .insert(topic, SourceTopic { partitions, first_number: self.next_number, ends: BTreeMap::new() });
    }

    /// Deletes a topic, and with it the evidence of its losses.
    pub fn delete(&mut self, topic: TopicName) {
        self.topics.remove(topic);
        for entries in [
            &mut self.source,
            &mut self.gaps,
            &mut self.standby_gaps,
            &mut self.truncated,
            &mut self.untraceable,
        ] {
            entries.retain(|entry| entry.topic != topic);
        }
    }

    /// Adds a record, and returns its number.
    pub fn write(&mut self, topic: TopicName, partition: u32) -> u32 {
        let number = self.next_number;
        self.next_number += 1;
        let entry = Entry { topic, partition, number };
        self.source.insert(entry);

        let offset = *self.log_end(entry);
        self.offsets.insert(entry, offset);
        *self.log_end(entry) += 1;
        number
    }

    fn log_end(&mut self, entry: Entry) -> &mut u32 {
        self.topics.get_mut(entry.topic).unwrap().ends.entry(entry.partition).or_default()
    }

    /// Removes a record and those before it in its partition.
    pub fn expire_through(&mut self, last: Entry) {
        let range = Entry { number: 0, ..last }..=last;
        for expired in take(&mut self.source, |entry| range.contains(entry)) {
            // A run can no longer tell this record from the lost ones that had its offset.
            let offset = self.offsets[&expired];
            let replaced =
                take(&mut self.truncated, |lost| range.contains(lost) && self.offsets[lost] == offset);
            let lacks_offset = |copied: &Entries| !copied.contains(&expired) && copied.is_disjoint(&replaced);

            let Some(last_read) = &self.last_read else { continue };
            self.untraceable.extend(replaced.intersection(last_read));
            if lacks_offset(last_read) {
                self.gaps.insert(expired);
            }
            if lacks_offset(&self.standby) {
                self.standby_gaps.insert(expired);
            }
        }
    }

    pub fn truncate(&mut self, topic: TopicName, first_number: u32) {
        for lost in take(&mut self.source, |entry| entry.topic == topic && entry.number >= first_number) {
            *self.log_end(lost) -= 1;
            self.truncated.insert(lost);
        }
    }

    /// Returns true if the next backup has to report an unclean election.
    pub fn has_lost_read_records(&self) -> bool {
        self.last_read.as_ref().is_some_and(|read| !read.is_disjoint(&self.truncated))
    }

    fn is_of_earlier_topic(&self, entry: &Entry) -> bool {
        self.topics.get(entry.topic).is_some_and(|topic| entry.number < topic.first_number)
    }

    /// Adds a run to a file, and returns its exit code.
    pub fn back_up(&mut self, name: &str) -> i32 {
        let mut file = self.files.remove(name).unwrap_or_default();
        let is_renamed = |entry: &Entry| self.is_of_earlier_topic(entry) || self.truncated.contains(entry);
        file.renamed.records.extend(take(&mut file.current.records, is_renamed));
        file.renamed.gaps.extend(take(&mut file.current.gaps, is_renamed));

        file.current.records.extend(&self.source);
        file.current.gaps.extend(&self.gaps);
        self.files.insert(name.to_owned(), file);

        let has_break = !self.gaps.is_empty() || self.has_lost_read_records();
        self.last_read = Some(self.source.clone());
        self.gaps.clear();
        exit_code(has_break)
    }

    /// Returns the topics of the standby that need a repair.
    pub fn broken_topics(&self) -> BTreeSet<TopicName> {
        let is_stale = |entry: &&Entry| self.is_of_earlier_topic(entry) || self.truncated.contains(entry);
        self.standby.iter().filter(is_stale).map(|entry| entry.topic).collect()
    }

    /// Returns true if the standby gets a record only after a repair.
    fn is_held_back(&self, entry: &Entry) -> bool {
        self.standby.iter().filter(|copied| copied.topic == entry.topic).any(|copied| {
            let has_diverged = copied.partition == entry.partition && self.truncated.contains(copied);
            has_diverged || self.is_of_earlier_topic(copied)
        })
    }

    /// Copies to the standby, and returns the exit code.
    pub fn update_standby(&mut self) -> i32 {
        let copied: Entries = self.source.iter().filter(|entry| !self.is_held_back(entry)).copied().collect();
        self.standby.extend(copied);

        let gaps = std::mem::take(&mut self.standby_gaps);
        let (later, reported): (Entries, Entries) = gaps.into_iter().partition(|gap| self.is_held_back(gap));
        self.standby_gaps = later;
        exit_code(!reported.is_empty() || !self.broken_topics().is_empty())
    }
}
