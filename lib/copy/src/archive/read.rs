//! Checks an archive, and reads its records.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{BufReader, Read, Seek};
use std::path::Path;

use kr_client::admin::TopicPartition;
use kr_client::{StartAt, StopBefore};
use kr_ops::error::OpsError;
use kr_ops::observer::{Event, Observer, StepProgress};
use kr_wire::batch::Batch;

use super::frame::{Frame, FrameError, FrameReader, starts_like_archive};
use crate::batch::Piece;
use crate::contents::Contents;
use crate::schemas::StoredSchema;

/// Archive whose frames have been checked.
#[derive(Debug)]
pub struct Archive {
    /// Contents of all runs together, with the offsets that the archive covers.
    pub contents: Contents,
    pub(crate) schemas: Vec<StoredSchema>,
    /// Failures of the last run.
    pub(crate) failures: Vec<String>,
    /// Partitions whose records end before the offset that their last run has planned.
    pub(crate) incomplete: BTreeSet<TopicPartition>,
    /// Position after the last complete frame.
    pub(super) length: u64,
    pub(super) file: File,
    /// Name of the file in messages.
    pub(super) name: String,
    /// Position after the last end mark.
    complete_length: u64,
    is_cut: bool,
}

/// Reader of the records of an archive.
pub(crate) struct RecordFrames {
    frames: FrameReader<BufReader<File>>,
    name: String,
}

/// Returns true if a regular file starts like an archive.
pub fn is_archive(path: &Path) -> bool {
    let mut start = [0; 4];
    path.is_file()
        && File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok()
        && starts_like_archive(&start)
}

impl Archive {
    /// Reads a regular file to its end. Fails if it is not an archive, is damaged, or lacks its end.
    pub async fn open(file: File, name: &str, observer: &mut dyn Observer) -> Result<Self, OpsError> {
        let archive = Self::scan(file, name, observer).await?;
        if !archive.is_cut {
            return Ok(archive);
        }
        let error = OpsError::failed(format!("{name} is incomplete: the end of the archive is missing"))
            .hint("if the command that wrote it was interrupted, run it again; otherwise transfer the file again");
        Err(match archive.complete_length {
            0 => error,
            length => {
                error.hint(format!("its first {length} bytes are the complete archive of an earlier run"))
            }
        })
    }

    /// Like [`Archive::open`], but accepts an archive that is cut off.
    pub(super) async fn scan(file: File, name: &str, observer: &mut dyn Observer) -> Result<Self, OpsError> {
        let total = file.metadata().map_or(0, |metadata| metadata.len());
        let mut archive = Self {
            contents: Contents::default(),
            schemas: Vec::new(),
            failures: Vec::new(),
            incomplete: BTreeSet::new(),
            length: 0,
            file,
            name: name.to_owned(),
            complete_length: 0,
            is_cut: false,
        };
        let (mut frames, mut planned_ends) = (archive.records()?.frames, BTreeMap::new());
        loop {
            let frame = match frames.next() {
                Ok(Some(frame)) => frame,
                Ok(None) | Err(FrameError::Cut) => break,
                Err(error) => return Err(unreadable(name, frames.position, error)),
            };
            let added = archive.add(frame, frames.position, &mut planned_ends);
            added
                .map_err(|reason| unreadable(name, archive.length, FrameError::Damaged(reason.to_owned())))?;
            archive.length = frames.position;
            let (label, done) = ("checking the archive", frames.position);
            observer.notify(Event::Progress(StepProgress { label, done, total, state: String::new() }));
            tokio::task::yield_now().await;
        }
        observer.notify(Event::ProgressEnded);
        archive.is_cut = archive.complete_length != total || total == 0;
        let ranges = archive.contents.ranges();
        planned_ends.retain(|partition, end| ranges.get(partition).is_some_and(|range| range.end < *end));
        archive.incomplete = planned_ends.into_keys().collect();
        Ok(archive)
    }

    fn add(
        &mut self,
        frame: Frame,
        end: u64,
        planned_ends: &mut BTreeMap<TopicPartition, i64>,
    ) -> Result<(), &'static str> {
        match frame {
            Frame::Contents(contents) => {
                planned_ends
                    .extend(contents.ranges().into_iter().map(|(partition, range)| (partition, range.end)));
                self.add_run(contents);
            }
            Frame::Schema(schema) => {
                if self
                    .schemas
                    .iter()
                    .all(|known| (&known.subject, known.version) != (&schema.subject, schema.version))
                {
                    self.schemas.push(schema);
                }
            }
            Frame::Records(piece) => {
                let range =
                    self.contents.range_mut(&piece.partition).ok_or("records of an unknown partition")?;
                if piece.batches.first().map_or(piece.next, |batch| batch.runs[0].0) < range.end {
                    return Err("records are repeated");
                }
                range.end = piece.next;
            }
            Frame::End(mark) => (self.failures, self.complete_length) = (mark.failures, end),
        }
        Ok(())
    }

    /// Adds the description of a later run. Its offsets count only once their records follow.
    fn add_run(&mut self, Contents { cluster_id, selection, topics, groups }: Contents) {
        (self.contents.cluster_id, self.contents.selection) = (cluster_id, selection);
        for group in self.contents.groups.values_mut() {
            let is_renewed = |name: &String, index: &i32| {
                topics.get(name).is_some_and(|topic| topic.offsets.contains_key(index))
            };
            group.offsets.retain(|committed| !is_renewed(&committed.topic, &committed.partition));
        }
        for (id, group) in groups {
            let known = self.contents.groups.entry(id).or_default();
            known.is_share_group = group.is_share_group;
            known.offsets.extend(group.offsets);
        }
        for (name, mut topic) in topics {
            topic.offsets.values_mut().for_each(|range| range.end = range.start);
            if let Some(earlier) = self.contents.topics.remove(&name) {
                topic.offsets.extend(earlier.offsets);
                for (index, epoch) in earlier.leader_epochs {
                    topic.leader_epochs.entry(index).or_insert(epoch);
                }
                topic.oldest_timestamp =
                    topic.oldest_timestamp.into_iter().chain(earlier.oldest_timestamp).min();
            }
            self.contents.topics.insert(name, topic);
        }
        self.contents.drop_other_offsets();
    }

    /// Starts to read the records. Only one such reader can be used at a time.
    pub(crate) fn records(&self) -> Result<RecordFrames, OpsError> {
        let file = self.file.try_clone().and_then(|mut file| file.rewind().map(|()| file));
        let file = file.map_err(|error| unreadable(&self.name, 0, FrameError::Io(error)))?;
        Ok(RecordFrames { frames: FrameReader::new(BufReader::new(file)), name: self.name.clone() })
    }

    /// Limits the offsets of the contents to those between two positions.
    pub(crate) async fn narrow(
        &mut self,
        contents: &mut Contents,
        start: StartAt,
        stop: Option<StopBefore>,
    ) -> Result<(), OpsError> {
        let at_start =
            self.offsets_at(if let StartAt::Timestamp(ms) = start { Some(ms) } else { None }).await?;
        let at_stop =
            self.offsets_at(if let Some(StopBefore::Timestamp(ms)) = stop { Some(ms) } else { None }).await?;
        for (partition, stored) in contents.ranges() {
            let first = match start {
                StartAt::Earliest => stored.start,
                StartAt::Latest => stored.end,
                StartAt::Offset(offset) => offset.0,
                StartAt::Tail(count) => stored.end.saturating_sub(count),
                StartAt::Skip(count) => stored.start.saturating_add(count),
                StartAt::Timestamp(_) => *at_start.get(&partition).unwrap_or(&stored.end),
            };
            let end = match stop {
                Some(StopBefore::Offset(offset)) => offset.0.min(stored.end),
                _ => *at_stop.get(&partition).unwrap_or(&stored.end),
            };
            contents
                .range_mut(&partition)
                .into_iter()
                .for_each(|range| *range = first.max(stored.start).min(end)..end);
        }
        Ok(())
    }

    /// Returns the offset of the first record with at least this timestamp, for each partition that has one.
    async fn offsets_at(&self, time: Option<i64>) -> Result<BTreeMap<TopicPartition, i64>, OpsError> {
        let (mut found, Some(time)) = (BTreeMap::new(), time) else { return Ok(BTreeMap::new()) };
        let mut frames = self.records()?;
        while let Some(Piece { partition, batches, .. }) = frames.next().await? {
            for batch in batches {
                let is_older =
                    Batch::parse(&batch.bytes).is_ok_and(|batch| batch.header.max_timestamp < time);
                if is_older || found.contains_key(&partition) {
                    continue;
                }
                let batch = batch.readable(&partition);
                let open = batch.stored.open()?;
                let first = batch.records(&open).flatten().find(|record| record.timestamp_ms >= Some(time));
                found.extend(first.map(|record| (partition.clone(), record.offset.0)));
            }
        }
        Ok(found)
    }
}

impl RecordFrames {
    /// Returns the next records, or `None` at the end of the archive.
    pub async fn next(&mut self) -> Result<Option<Piece>, OpsError> {
        // Reading a file does not wait, so signals and responses would not be noticed.
        tokio::task::yield_now().await;
        loop {
            match self.frames.next().map_err(|error| unreadable(&self.name, self.frames.position, error))? {
                Some(Frame::Records(piece)) => return Ok(Some(piece)),
                Some(_) => {}
                None => return Ok(None),
            }
        }
    }
}

fn unreadable(name: &str, position: u64, error: FrameError) -> OpsError {
    match error {
        FrameError::NoArchive => OpsError::usage(format!("{name} is not an archive of `kr copy`"))
            .hint("decompress a compressed archive first; `kr produce` reads records from text files"),
        FrameError::Version(version) => {
            OpsError::usage(format!("{name} has format {version}, which needs a newer release of kr"))
        }
        FrameError::Cut => OpsError::failed(format!("{name} was shortened while it was read")),
        FrameError::Damaged(reason) => {
            OpsError::failed(format!("{name} is damaged after byte {position}: {reason}"))
                .hint("transfer the file again, or write a new archive")
        }
        FrameError::Io(error) => OpsError::failed(format!("cannot read {name}")).caused_by(error),
    }
}
