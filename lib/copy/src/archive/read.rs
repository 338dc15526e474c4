//! Checks an archive, and reads its records.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs::File;
use std::io::{BufReader, Read, Seek};
use std::path::Path;

use kr_client::admin::TopicPartition;
use kr_client::{StartAt, StopBefore};
use kr_ops::error::OpsError;
use kr_ops::observer::{Event, Observer, StepProgress};
use kr_text::count::counted;
use kr_text::local_time::show_time;
use kr_wire::batch::Batch;

use super::frame::{Frame, FrameError, FrameReader, START_BYTES, starts_like_archive};
use super::replaced::{RenamedPart, Renaming, with_current_names};
use super::runs::Runs;
use crate::batch::Piece;
use crate::contents::Contents;

/// Archive whose frames have been checked.
#[derive(Debug)]
pub struct Archive {
    pub(crate) runs: Runs,
    /// Partitions whose records end before the offset that their last run has planned.
    pub(crate) incomplete: BTreeSet<TopicPartition>,
    /// True if all intact frames count, although others are damaged or their run has no end.
    pub(crate) is_salvaged: bool,
    /// Position after the last frame that counts.
    pub(crate) length: u64,
    /// Size of the file.
    pub(crate) size: u64,
    /// Start and end of each damaged part.
    pub(super) holes: BTreeMap<u64, u64>,
    pub(super) file: File,
    /// Name of the file in messages.
    pub(crate) name: String,
}

/// Reader of the records of an archive.
pub(crate) struct RecordFrames {
    frames: FrameReader<BufReader<File>>,
    length: u64,
    holes: BTreeMap<u64, u64>,
    renamings: Vec<Renaming>,
    /// Parts of the last frame that have not been returned.
    ready: VecDeque<Piece>,
    name: String,
}

/// Advice for an archive that is damaged or cut off.
pub(super) const SALVAGE_HINT: &str =
    "with --from-archive, --list shows the intact part, and --salvage restores it";

/// Returns true if a regular file starts like an archive.
pub fn is_archive(path: &Path) -> bool {
    let mut start = [0; 4];
    path.is_file()
        && File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok()
        && starts_like_archive(&start)
}

/// Reads only the description of the first run of an archive. Returns `None` if that is not possible.
pub(crate) fn first_run(path: &Path) -> Option<Contents> {
    match FrameReader::new(BufReader::new(File::open(path).ok()?)).next() {
        Ok(Some(Frame::Run(contents))) => Some(contents),
        _ => None,
    }
}

impl Archive {
    /// Reads the complete runs of a regular file. Fails if it is not an archive, is damaged, or has no such run.
    pub async fn open(file: File, name: &str, observer: &mut dyn Observer) -> Result<Self, OpsError> {
        let archive = Self::new(file, name).scan(u64::MAX, observer).await?;
        match archive.runs.history.complete_length {
            0 => Err(OpsError::failed(format!("{name} is incomplete: the end of the archive is missing"))
                .hint("if the command that wrote it was interrupted, run it again; otherwise transfer the file again")
                .hint(SALVAGE_HINT)),
            length if length == archive.length => Ok(archive),
            length => Self::new(archive.file, name).scan(length, observer).await,
        }
    }

    /// Reads all intact frames of a regular file. Fails if it is not an archive, or describes no topic.
    pub async fn salvage(file: File, name: &str, observer: &mut dyn Observer) -> Result<Self, OpsError> {
        let mut archive =
            Self { is_salvaged: true, ..Self::new(file, name) }.scan(u64::MAX, observer).await?;
        if archive.runs.contents.topics.is_empty() {
            return Err(OpsError::failed(format!(
                "{name} is damaged: none of its topic metadata is readable"
            )));
        }
        // A copy from the intact archive must not continue after records that this one lacks.
        if !archive.holes.is_empty() {
            archive.runs.contents.selection += " --salvage";
        }
        Ok(archive)
    }

    pub(crate) fn new(file: File, name: &str) -> Self {
        Self {
            runs: Runs::default(),
            incomplete: BTreeSet::new(),
            is_salvaged: false,
            length: 0,
            size: file.metadata().map_or(0, |metadata| metadata.len()),
            holes: BTreeMap::new(),
            file,
            name: name.to_owned(),
        }
    }

    /// Returns the contents of all runs together, with the offsets that the archive covers.
    pub fn contents(&self) -> &Contents {
        &self.runs.contents
    }

    /// Describes the runs and the schemas in one line.
    pub(crate) fn summary(&self) -> String {
        let last =
            self.contents().started_ms.map(|ms| format!("; the last run started at {}", show_time(ms)));
        let runs = counted(self.runs.history.runs, "run");
        let schemas = counted(self.runs.schemas.len(), "schema");
        format!("{} has {runs} and {schemas}{}", self.name, last.unwrap_or_default())
    }

    /// Checks the frames before a position, or up to a cut, and adds up their contents. A damaged frame is an error, unless
    /// the archive is salvaged: it then becomes a hole. Also notes the partitions that end before their planned offset.
    pub(crate) async fn scan(mut self, until: u64, observer: &mut dyn Observer) -> Result<Self, OpsError> {
        let mut frames = self.records()?.frames;
        // `self.length` grows with each checked frame. It is 0 before the first one, which follows the start of the file.
        while self.length < until {
            let frame_start = self.length.max(START_BYTES as u64);
            let added = match frames.next() {
                Ok(Some(frame)) => {
                    let added = self.runs.add(frame, self.length..frames.position);
                    added.map_err(|reason| FrameError::Damaged(reason.to_owned()))
                }
                Ok(None) | Err(FrameError::Cut) => break,
                Err(error) => Err(error),
            };

            match added {
                Ok(()) => {}
                // A file system may leave zeros after a crash, which count as a cut.
                Err(FrameError::Damaged(_)) if frames.has_only_zeros_from(frame_start) => break,
                Err(FrameError::Damaged(_)) if self.is_salvaged => {
                    let skipped = frames.skip_damage(self.length);
                    skipped.map_err(|error| unreadable(&self.name, frame_start, FrameError::Io(error)))?;
                    self.add_hole(self.length, frames.position);
                }
                Err(error) => return Err(unreadable(&self.name, frame_start, error)),
            }
            self.length = frames.position;

            observer.notify(Event::Progress(StepProgress {
                label: "checking the archive",
                done: frames.position,
                total: self.size,
                state: String::new(),
            }));
            tokio::task::yield_now().await;
        }

        observer.notify(Event::ProgressEnded);
        self.incomplete = self.runs.incomplete_partitions();

        if self.runs.renamings.iter().any(|renaming| renaming.part != RenamedPart::Whole) {
            self.count_records_again().await?;
        }
        Ok(self)
    }

    /// Counts the records of all frames again, because later runs have split some frames between two topics.
    async fn count_records_again(&mut self) -> Result<(), OpsError> {
        self.runs.history.pieces.clear();
        let mut frames = self.records()?;
        while let Some(piece) = frames.next().await? {
            self.runs.history.count(piece);
        }
        Ok(())
    }

    /// Notes damaged bytes. Damage directly after a hole extends that hole.
    fn add_hole(&mut self, start: u64, end: u64) {
        let start = match self.holes.last_key_value() {
            Some((&earlier_start, &earlier_end)) if earlier_end == start => earlier_start,
            _ => start,
        };
        self.holes.insert(start, end);
        self.runs.may_lack_frames = true;
    }

    /// Starts to read the records. Only one such reader can be used at a time.
    pub(crate) fn records(&self) -> Result<RecordFrames, OpsError> {
        let file = self.file.try_clone().and_then(|mut file| file.rewind().map(|()| file));
        let file = file.map_err(|error| unreadable(&self.name, 0, FrameError::Io(error)))?;
        Ok(RecordFrames {
            frames: FrameReader::new(BufReader::new(file)),
            length: self.length,
            holes: self.holes.clone(),
            renamings: self.runs.renamings.clone(),
            ready: VecDeque::new(),
            name: self.name.clone(),
        })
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
        let Some(time) = time else { return Ok(BTreeMap::new()) };

        let mut found = BTreeMap::new();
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
            if let Some(piece) = self.ready.pop_front() {
                return Ok(Some(piece));
            }
            if let Some(&end) = self.holes.get(&self.frames.position) {
                self.frames.seek(end).map_err(|error| unreadable(&self.name, end, FrameError::Io(error)))?;
            }
            if self.frames.position >= self.length {
                return Ok(None);
            }
            match self.frames.next().map_err(|error| unreadable(&self.name, self.frames.position, error))? {
                Some(Frame::Records(piece)) => {
                    self.ready = with_current_names(&self.renamings, piece, self.frames.position)?.into();
                }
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
                .hint(SALVAGE_HINT)
        }
        FrameError::Io(error) => OpsError::failed(format!("cannot read {name}")).caused_by(error),
    }
}
