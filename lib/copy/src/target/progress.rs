//! Progress file of a topic: which source offset each record of the target has. `docs/reference/format.md` has its format.
//!
//! A batch is noted before it is sent, with its producer id and sequence number, and again when it is acknowledged. After
//! a kill, each partition therefore has at most one batch in doubt. The file only grows, and is read as a stream.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read, Seek, Write};
use std::path::{Path, PathBuf};

use kr_client::file_lock::LockableFile;
use kr_client::private_file::{ExistingFile, open_private};
use serde::{Deserialize, Serialize};

use crate::batch::{Run, count_of, end_of};

const FORMAT: &str = "kr.copy-progress/v1";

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

/// Line of the file.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Entry {
    /// First line.
    Copy { format: String, of: CopyIdentity, target_topic_id: Option<String> },
    /// The partition continues at these offsets.
    At { partition: i32, source: i64, target: i64 },
    /// The source has this leader epoch at the start of a run.
    LeaderEpoch { partition: i32, epoch: i32 },
    /// A batch is about to be sent.
    Send { partition: i32, batch: SentBatch },
    /// The target has the last batch that was sent, from this offset.
    Ack { partition: i32, target: i64 },
    /// An offset is about to be committed.
    Commit { group: String, partition: i32, target: i64 },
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
    /// Batch that the target may have or still get.
    pub in_doubt: Option<SentBatch>,
    /// True if the target has put a batch at offsets that it had given to earlier ones.
    pub has_lost_records: bool,
}

/// State after a number of entries.
#[derive(Debug, Default)]
pub(super) struct TopicProgress {
    pub target_topic_id: Option<String>,
    pub partitions: BTreeMap<i32, PartitionProgress>,
    /// Group, partition and offset of all commits.
    pub commits: BTreeSet<(String, i32, i64)>,
}

/// Receiver of copied offsets: the partition, a run of source offsets, and the target offset of the first.
pub(super) type OnCopied<'a> = &'a mut dyn FnMut(i32, Run, i64);

impl TopicProgress {
    fn apply(&mut self, entry: Entry, on_copied: OnCopied<'_>) -> io::Result<()> {
        let invalid = |reason: &str| io::Error::new(io::ErrorKind::InvalidData, reason);
        let unknown = || invalid("an entry does not follow from the earlier ones");
        match entry {
            Entry::Copy { format, .. } if format != FORMAT => {
                return Err(invalid("it needs a newer release of kr"));
            }
            Entry::Copy { target_topic_id, .. } => self.target_topic_id = target_topic_id,
            Entry::At { partition, source, target } => {
                let new =
                    || PartitionProgress { first: source, next: source, ..PartitionProgress::default() };
                let progress = self.partitions.entry(partition).or_insert_with(new);
                progress.in_doubt.take_if(|batch| batch.runs.first().is_none_or(|run| run.0 < source));
                (progress.next, progress.target_end) = (source, target);
            }
            Entry::LeaderEpoch { partition, epoch } => {
                self.partitions.get_mut(&partition).ok_or_else(unknown)?.leader_epoch = Some(epoch);
            }
            Entry::Send { partition, batch } => {
                self.partitions.get_mut(&partition).ok_or_else(unknown)?.in_doubt = Some(batch);
            }
            Entry::Ack { partition, target } => {
                let progress = self.partitions.get_mut(&partition).ok_or_else(unknown)?;
                let runs = progress.in_doubt.take().ok_or_else(unknown)?.runs;
                progress.has_lost_records |= target < progress.target_end;
                (progress.next, progress.target_end) = (end_of(&runs), target + count_of(&runs) as i64);
                runs.into_iter().fold(target, |target, run| {
                    on_copied(partition, run, target);
                    target + i64::from(run.1)
                });
            }
            Entry::Commit { group, partition, target } => {
                self.commits.insert((group, partition, target));
            }
        }
        Ok(())
    }
}

/// Progress file with its state. Entries reach the file only with [`ProgressFile::flush`], so a dry run changes nothing.
#[derive(Debug)]
pub(super) struct ProgressFile {
    pub state: TopicProgress,
    pub path: PathBuf,
    identity: CopyIdentity,
    /// The file if it exists. It is locked.
    file: Option<LockableFile>,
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
        let file = File::options().read(true).append(true).open(&self.path)?;
        file.try_lock()?;
        Ok(self.file.insert(LockableFile(file)))
    }

    /// Reads all entries again. Returns their state and their size; a last line without its end does not count.
    pub fn replay(&self, on_copied: OnCopied<'_>) -> io::Result<(TopicProgress, u64)> {
        let stored: Box<dyn Read> = match self.file.as_deref() {
            Some(mut file) => Box::new(file.rewind().map(|()| file.take(self.length))?),
            None => Box::new(io::empty()),
        };
        let mut lines = BufReader::new(stored.chain(&self.unwritten[..]));
        let (mut state, mut length, mut line) = (TopicProgress::default(), 0, Vec::new());
        while lines.read_until(b'\n', &mut line)? > 0 && line.ends_with(b"\n") {
            state.apply(serde_json::from_slice(&line)?, on_copied)?;
            length += line.len() as u64;
            line.clear();
        }
        Ok((state, length))
    }

    /// Forgets all progress, for a target topic that is new.
    pub fn restart(&mut self, target_topic_id: Option<String>) {
        (self.state, self.length, self.needs_truncation) = (TopicProgress::default(), 0, true);
        self.unwritten.clear();
        self.record(Entry::Copy { format: FORMAT.to_owned(), of: self.identity.clone(), target_topic_id });
    }

    /// Adds an entry.
    pub fn record(&mut self, entry: Entry) {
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
        self.replay(&mut |partition, run, target| {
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
        progress.record(Entry::At { partition: 0, source: 100, target: 7 });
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
            (partition.next, partition.target_end, partition.in_doubt.unwrap().runs),
            (113, 12, vec![Run(120, 1)])
        );
        progress.record(Entry::Ack { partition: 0, target: 12 });
        progress.flush().unwrap();
        drop(progress);
        assert_eq!(open(directory.path()).unwrap().state.partitions[&0].next, 121);
    }
}
