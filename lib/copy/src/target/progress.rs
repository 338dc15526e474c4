//! Progress file of a topic: which source offset each record of the target has. `docs/reference/format.md` has its format.
//!
//! It is a cache: [`super::resume`] finds the same from the records of both sides. Records are noted before they are sent
//! and when they are acknowledged, so that a user who may not read the target can continue too. The file only grows.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read, Seek, Write};
use std::path::{Path, PathBuf};

use kr_client::produce::Sequence;
use kr_ops::topic::retention::TopicConfigs;
use kr_os::lock::LockedFile;
use kr_os::private_file::{ExistingFile, open_private};
use kr_wire::ids::ProducerId;
use serde::{Deserialize, Serialize};

use crate::batch::{Run, count_of, end_of};
use crate::contents::CompleteRun;

const FORMAT: &str = "kr.copy-progress/v2";

/// Format with one batch in flight.
const FORMAT_1: &str = "kr.copy-progress/v1";

/// Number of low bits in which the producer ids of one copy differ.
const START_BITS: u32 = 24;

/// Source and target of a copy. Equal ones share a file.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct CopyIdentity {
    pub source_cluster: Option<String>,
    pub source_topic: String,
    pub source_topic_id: Option<String>,
    pub selection: String,
    pub target_cluster: Option<String>,
    pub target_topic: String,
}

/// High bits of all producer ids of a copy. They are far above the ids that brokers give out.
#[derive(Clone, Copy, Debug)]
pub(super) struct ProducerMark(i64);

impl ProducerMark {
    /// Returns the sequence with which every run starts that finds this end in the target, and no batch to continue.
    pub fn sequence_at(self, target_end: i64) -> Sequence {
        let low = twox_hash::XxHash3_64::oneshot(&target_end.to_be_bytes()) >> (64 - START_BITS);
        Sequence { producer: ProducerId(self.0 << START_BITS | low as i64), epoch: 0, number: 0 }
    }

    /// Returns true if a producer id belongs to this copy.
    pub fn is_on(self, producer: ProducerId) -> bool {
        producer.0 >> START_BITS == self.0
    }
}

impl CopyIdentity {
    /// Returns the mark, which is the same on every machine. It is stored in the targets, so it must never change.
    fn mark(&self) -> ProducerMark {
        let [cluster, id] =
            [&self.source_cluster, &self.source_topic_id].map(|id| id.as_deref().unwrap_or_default());
        let hash = twox_hash::XxHash3_64::oneshot(
            [cluster, &self.source_topic, id, &self.selection].join("\n").as_bytes(),
        );
        ProducerMark(((hash >> 2 | kr_ops::change::COPY_PRODUCER_BIT) >> START_BITS) as i64)
    }
}

/// Line of the file.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Entry {
    /// First line, and the line at which the format or the configs of the source change.
    Copy {
        format: String,
        of: CopyIdentity,
        target_topic_id: Option<String>,
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        source_configs: TopicConfigs,
    },
    /// The partition continues at these offsets.
    At {
        partition: i32,
        source: i64,
        target: i64,
        /// See [`PartitionProgress::complete_run`].
        #[serde(default, skip_serializing_if = "Option::is_none")]
        complete_run: Option<CompleteRun>,
    },
    /// The source has this leader epoch at the start of a run.
    LeaderEpoch { partition: i32, epoch: i32 },
    /// The target has lost all copied records, so the partition starts again.
    Reset { partition: i32 },
    /// The records before this offset are a copy of the source, although they lack its mark.
    Adopted { partition: i32, target: i64 },
    /// The next batch has this producer id, epoch and sequence number.
    Producer { partition: i32, id: i64, epoch: i16, sequence: i32 },
    /// Records are about to be sent.
    Queued { partition: i32, runs: Vec<Run> },
    /// The target has records from this offset.
    Written { partition: i32, runs: Vec<Run>, target: i64 },
    /// Format 1: a batch is about to be sent.
    Send { partition: i32, batch: SentBatch },
    /// Format 1: the target has the last batch that was sent, from this offset.
    Ack { partition: i32, target: i64 },
    /// An offset is about to be committed.
    Commit { group: String, partition: i32, target: i64 },
    /// The target has an offset that a run without this file has probably committed, and the user has not decided on it.
    Found { group: String, partition: i32, target: i64 },
}

impl Entry {
    /// Returns the entry for the sequence of the next batch.
    pub fn producer(partition: i32, Sequence { producer, epoch, number }: Sequence) -> Self {
        Self::Producer { partition, id: producer.0, epoch, sequence: number }
    }
}

/// Batch that was sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SentBatch {
    pub producer: i64,
    pub epoch: i16,
    pub sequence: i32,
    pub runs: Vec<Run>,
}

/// Progress of one partition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct PartitionProgress {
    /// Source offset at which the copy has started.
    pub first: i64,
    /// Source offset to continue at.
    pub next: i64,
    /// Leader epoch of the source at the start of the last run. No copied record has a later one.
    pub leader_epoch: Option<i32>,
    /// Target offset after the last copied record.
    pub target_end: i64,
    /// Target offset at which the copy has started.
    pub target_start: i64,
    /// Target offset before which all records count as copies.
    pub adopted_end: i64,
    /// Source offsets that the target may have or still get.
    pub in_doubt: VecDeque<Run>,
    /// Sequence of the next batch.
    pub sequence: Option<Sequence>,
    /// Last run that has copied a compacted partition to its end.
    pub complete_run: Option<CompleteRun>,
    /// True if the target has put a batch at offsets that it had given to earlier ones.
    pub has_lost_records: bool,
}

impl PartitionProgress {
    /// Continues at these offsets.
    fn advance(&mut self, source: i64, target: i64) {
        (self.next, self.target_end) = (source, target);
        self.in_doubt.drain(..self.in_doubt.partition_point(|run| run.end() <= source));
        if let Some(run) = self.in_doubt.front_mut().filter(|run| run.0 < source) {
            *run = Run(source, (run.end() - source) as u32);
        }
    }

    /// Adds source offsets that are about to be sent. A killed run may have queued the same records, so only the offsets
    /// after those are added.
    fn queue(&mut self, runs: Vec<Run>) {
        let queued_end = self.in_doubt.back().map_or(0, |run| run.end());
        for run in runs.into_iter().filter(|run| run.end() > queued_end) {
            let start = run.0.max(queued_end);
            self.in_doubt.push_back(Run(start, (run.end() - start) as u32));
        }
    }

    /// Continues after source offsets that the target has from this offset on. `runs` must not be empty.
    fn add_written(&mut self, runs: &[Run], target: i64) {
        // A target that assigns the same offsets again has lost the earlier records.
        self.has_lost_records |= target < self.target_end;
        self.sequence = self.sequence.map(|sequence| sequence.after(count_of(runs)));
        self.advance(end_of(runs), target + count_of(runs) as i64);
    }
}

/// State after a number of entries.
#[derive(Debug, Default)]
pub(super) struct TopicProgress {
    is_format_1: bool,
    pub target_topic_id: Option<String>,
    /// Effective configs of the source when the target last kept as much, or else at the first run. Empty if unknown.
    pub source_configs: TopicConfigs,
    pub partitions: BTreeMap<i32, PartitionProgress>,
    /// Group, partition and offset of all commits.
    pub commits: BTreeSet<(String, i32, i64)>,
    /// The same for the entries [`Entry::Found`].
    pub found: BTreeSet<(String, i32, i64)>,
}

/// Receiver of copied offsets: the partition, a run of source offsets, and the target offset of the first.
pub(super) type OnCopied<'a> = &'a mut dyn FnMut(i32, Run, i64);

impl TopicProgress {
    /// Replays one line of the file, and reports the offsets of written records to `on_copied`. Fails if the format is too
    /// new, or if the entry does not follow from the earlier ones.
    fn apply(&mut self, entry: Entry, on_copied: OnCopied<'_>) -> io::Result<()> {
        match entry {
            Entry::Copy { format, .. } if format != FORMAT && format != FORMAT_1 => {
                return Err(io::Error::new(io::ErrorKind::InvalidData, "it needs a newer release of kr"));
            }
            Entry::Copy { format, target_topic_id, source_configs, .. } => {
                self.source_configs = source_configs;
                self.is_format_1 = format == FORMAT_1;
                self.target_topic_id = target_topic_id;
            }
            Entry::At { partition, source, target, complete_run } => {
                let new = || PartitionProgress {
                    first: source,
                    target_start: target,
                    ..PartitionProgress::default()
                };
                let progress = self.partitions.entry(partition).or_insert_with(new);
                progress.advance(source, target);
                progress.complete_run = complete_run.or(progress.complete_run);
            }
            Entry::LeaderEpoch { partition, epoch } => {
                self.started(partition)?.leader_epoch = Some(epoch);
            }
            Entry::Adopted { partition, target } => {
                self.started(partition)?.adopted_end = target;
            }
            Entry::Reset { partition } => drop(self.partitions.remove(&partition)),
            Entry::Producer { partition, id, epoch, sequence } => {
                let progress = self.started(partition)?;
                progress.sequence = Some(Sequence { producer: ProducerId(id), epoch, number: sequence });
            }
            Entry::Queued { partition, runs } => self.started(partition)?.queue(runs),
            // `Send` and `Ack` belong to format 1, and are converted to the current entries.
            Entry::Send { partition, batch: SentBatch { producer: id, epoch, sequence, runs } } => {
                self.started(partition)?.in_doubt = runs.into();
                self.apply(Entry::Producer { partition, id, epoch, sequence }, on_copied)?;
            }
            Entry::Ack { partition, target } => {
                let progress = self.started(partition)?;
                progress.sequence = None;
                let runs = std::mem::take(&mut progress.in_doubt).into();
                self.apply(Entry::Written { partition, runs, target }, on_copied)?;
            }
            Entry::Written { partition, runs, target } => {
                if runs.is_empty() {
                    return Err(out_of_order());
                }
                self.started(partition)?.add_written(&runs, target);

                let mut run_target = target;
                for run in runs {
                    on_copied(partition, run, run_target);
                    run_target += i64::from(run.1);
                }
            }
            Entry::Commit { group, partition, target } => {
                self.commits.insert((group, partition, target));
            }
            Entry::Found { group, partition, target } => {
                self.found.insert((group, partition, target));
            }
        }
        Ok(())
    }

    /// Returns the progress of a partition. Fails if no entry has started it.
    fn started(&mut self, partition: i32) -> io::Result<&mut PartitionProgress> {
        self.partitions.get_mut(&partition).ok_or_else(out_of_order)
    }
}

fn out_of_order() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "an entry does not follow from the earlier ones")
}

/// Progress file with its state. Entries reach the file only with [`ProgressFile::flush`], so a dry run changes nothing.
#[derive(Debug)]
pub(super) struct ProgressFile {
    pub state: TopicProgress,
    pub path: PathBuf,
    pub mark: ProducerMark,
    identity: CopyIdentity,
    /// The file if it exists. It is locked.
    file: Option<LockedFile>,
    /// Size of the part of the file that is valid.
    length: u64,
    /// True if the file may have more than that.
    needs_truncation: bool,
    unwritten: Vec<u8>,
}

impl ProgressFile {
    /// Reads the progress of a copy, which may not have started. Fails with `WouldBlock` while another process runs it.
    pub fn open(directory: &Path, identity: CopyIdentity) -> Result<Self, (PathBuf, io::Error)> {
        let hash = twox_hash::XxHash3_64::oneshot(&serde_json::to_vec(&identity).unwrap_or_default());
        let name: String = identity
            .target_topic
            .chars()
            .filter(|c| c.is_ascii_alphanumeric() || *c == '-')
            .take(100)
            .collect();
        let mut progress = Self {
            state: TopicProgress::default(),
            path: directory.join(format!("{name}-{hash:016x}.jsonl")),
            mark: identity.mark(),
            identity,
            file: None,
            length: u64::MAX,
            needs_truncation: true,
            unwritten: Vec::new(),
        };
        let read = (|| {
            if progress.path.try_exists()? {
                progress.lock()?;
            }
            progress.replay(&mut |_, _, _| {})
        })();
        (progress.state, progress.length) = read.map_err(|error| (progress.path.clone(), error))?;
        Ok(progress)
    }

    fn lock(&mut self) -> io::Result<&File> {
        let file = File::options().read(true).write(true).open(&self.path)?;
        Ok(self.file.insert(LockedFile::try_lock(file)?.ok_or(io::ErrorKind::WouldBlock)?))
    }

    /// Reads all entries again. Returns their state and their size; a last line without its end does not count.
    fn replay(&self, on_copied: OnCopied<'_>) -> io::Result<(TopicProgress, u64)> {
        let stored: Box<dyn Read> = match self.file.as_deref() {
            Some(mut file) => Box::new(file.rewind().map(|()| file.take(self.length))?),
            None => Box::new(io::empty()),
        };
        let mut lines = BufReader::new(stored.chain(&self.unwritten[..]));

        let mut state = TopicProgress::default();
        let mut length = 0;
        let mut line = Vec::new();
        while lines.read_until(b'\n', &mut line)? > 0 && line.ends_with(b"\n") {
            state.apply(serde_json::from_slice(&line)?, on_copied)?;
            length += line.len() as u64;
            line.clear();
        }
        Ok((state, length))
    }

    /// Reports the offsets of the copied records, without those before the last reset of their partition.
    pub fn copied(&self, on_copied: OnCopied<'_>) -> io::Result<()> {
        let is_current = |partition, target| {
            self.state.partitions.get(&partition).is_some_and(|progress| target >= progress.target_start)
        };
        self.replay(&mut |partition, run, target| {
            if is_current(partition, target) {
                on_copied(partition, run, target);
            }
        })
        .map(drop)
    }

    /// Forgets all progress, for a target topic that is new.
    pub fn restart(&mut self, target_topic_id: Option<String>) {
        (self.state, self.length, self.needs_truncation) = (TopicProgress::default(), 0, true);
        self.unwritten.clear();
        self.record_format(target_topic_id);
    }

    fn record_format(&mut self, target_topic_id: Option<String>) {
        let source_configs = self.state.source_configs.clone();
        self.record(Entry::Copy {
            format: FORMAT.to_owned(),
            of: self.identity.clone(),
            target_topic_id,
            source_configs,
        });
    }

    /// Notes the effective configs of the source, if they have changed.
    pub fn record_source_configs(&mut self, configs: &TopicConfigs) {
        if self.state.source_configs != *configs {
            self.state.source_configs.clone_from(configs);
            self.record_format(self.state.target_topic_id.clone());
        }
    }

    /// Adds an entry.
    pub fn record(&mut self, entry: Entry) {
        if std::mem::take(&mut self.state.is_format_1) {
            self.record_format(self.state.target_topic_id.clone());
        }
        serde_json::to_writer(&mut self.unwritten, &entry).expect("an entry has only numbers and text");
        self.unwritten.push(b'\n');
        self.state.apply(entry, &mut |_, _, _| {}).expect("the copy adds entries in their order");
    }

    /// Writes the new entries. They then survive the end of this process.
    pub fn flush(&mut self) -> io::Result<()> {
        if self.unwritten.is_empty() {
            return Ok(());
        }
        if self.file.is_none() {
            self.path.parent().map_or(Ok(()), fs::create_dir_all)?;
            let created = open_private(&self.path, ExistingFile::Refuse);
            created.map_err(|error| match error.kind() {
                io::ErrorKind::AlreadyExists => io::ErrorKind::WouldBlock.into(),
                _ => error,
            })?;
            self.lock()?;
        }
        let Some(file) = &mut self.file else { return Ok(()) };
        // After a failed write, the next one starts again at the last complete line.
        if std::mem::replace(&mut self.needs_truncation, true) {
            file.set_len(self.length)?;
        }
        file.seek(io::SeekFrom::Start(self.length))?;
        file.write_all(&self.unwritten)?;
        (self.length, self.needs_truncation) = (self.length + self.unwritten.len() as u64, false);
        self.unwritten.clear();
        Ok(())
    }

    /// Like [`ProgressFile::flush`], and waits for the disk.
    pub fn sync(&mut self) -> io::Result<()> {
        self.flush()?;
        self.file.as_deref().map_or(Ok(()), File::sync_data)
    }

    /// Returns the target offset for each partition and source offset: that of the first copied record at or after it,
    /// or else the end of the copied records.
    pub fn translate(&self, mut wanted: BTreeSet<(i32, i64)>) -> io::Result<BTreeMap<(i32, i64), i64>> {
        let mut found = BTreeMap::new();
        self.copied(&mut |partition, run, target| {
            while let Some(&position) = wanted.range((partition, i64::MIN)..(partition, run.end())).next() {
                wanted.remove(&position);
                found.insert(position, target + (position.1.max(run.0) - run.0));
            }
        })?;
        let at_end =
            |position: (i32, i64)| Some((position, self.state.partitions.get(&position.0)?.target_end));
        found.extend(wanted.into_iter().filter_map(at_end));
        Ok(found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open(directory: &Path) -> Result<ProgressFile, (PathBuf, io::Error)> {
        let identity = CopyIdentity { target_topic: "../b".to_owned(), ..CopyIdentity::default() };
        ProgressFile::open(directory, identity)
    }

    fn send(runs: &[Run]) -> Entry {
        Entry::Send {
            partition: 0,
            batch: SentBatch { producer: 1, epoch: 0, sequence: 0, runs: runs.to_vec() },
        }
    }

    fn started(directory: &Path) -> ProgressFile {
        let mut progress = open(directory).unwrap();
        progress.restart(None);
        progress.record(Entry::At { partition: 0, source: 100, target: 7, complete_run: None });
        progress.record(send(&[Run(100, 2), Run(110, 3)]));
        progress.record(Entry::Ack { partition: 0, target: 7 });
        progress
    }

    #[test]
    fn offset_becomes_that_of_the_first_copied_record_at_or_after_it() {
        let directory = tempfile::tempdir().unwrap();
        let mut progress = started(directory.path());
        progress.flush().unwrap();
        progress.record(send(&[Run(120, 1)]));
        progress.record(Entry::Ack { partition: 0, target: 50 });
        let cases = [(0, 7), (101, 8), (102, 9), (110, 9), (112, 11), (113, 50), (121, 51), (999, 51)];
        let found = progress.translate(cases.iter().map(|(source, _)| (0, *source)).collect()).unwrap();
        assert_eq!(found, cases.into_iter().map(|(source, target)| ((0, source), target)).collect());
    }

    #[test]
    fn incomplete_last_line_is_replaced_and_a_second_process_is_refused() {
        let directory = tempfile::tempdir().unwrap();
        let mut progress = started(directory.path());
        progress.record(send(&[Run(120, 1)]));
        progress.unwritten.extend(b"{\"ack\":{\"parti");
        progress.flush().unwrap();
        assert_eq!(open(directory.path()).unwrap_err().1.kind(), io::ErrorKind::WouldBlock);
        drop(progress);
        let mut progress = open(directory.path()).unwrap();
        let partition = progress.state.partitions[&0].clone();
        assert_eq!(
            (partition.next, partition.target_end, Vec::from(partition.in_doubt)),
            (113, 12, vec![Run(120, 1)])
        );
        progress.record(Entry::Ack { partition: 0, target: 12 });
        progress.flush().unwrap();
        drop(progress);
        assert_eq!(open(directory.path()).unwrap().state.partitions[&0].next, 121);
    }

    #[test]
    fn records_stay_in_doubt_until_they_are_written() {
        let mut progress = started(tempfile::tempdir().unwrap().path());
        progress.record(Entry::producer(0, progress.mark.sequence_at(12)));
        for runs in [vec![Run(120, 5)], vec![Run(120, 7)]] {
            progress.record(Entry::Queued { partition: 0, runs });
        }
        progress.record(Entry::Written { partition: 0, runs: vec![Run(120, 2)], target: 12 });
        let partition = &progress.state.partitions[&0];
        assert_eq!(partition.in_doubt, [Run(122, 3), Run(125, 2)]);
        assert_eq!(partition.sequence, Some(progress.mark.sequence_at(12).after(2)));
    }
}
