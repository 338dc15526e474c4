//! Follows the segment files of a replica. Unlike its node, they can be read while it is frozen or down.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use compact_str::CompactString;
use kr_log::layout::{FileKind, Leftover, parse_offset_file};
use kr_monitor::snapshot::Time;
use kr_wire::batch::{Batch, BatchError, BatchHeader, Batches};
use kr_wire::compression::Limit;
use kr_wire::control::ControlRecord;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::metadata_records::MetadataRecord;

/// Directory of the metadata log.
pub(crate) const METADATA_LOG: &str = "__cluster_metadata-0";

/// Record without its value.
#[derive(Clone, Debug)]
pub(crate) struct Record {
    pub(crate) offset: Offset,
    pub(crate) epoch: LeaderEpoch,
    pub(crate) time: Time,
    pub(crate) content: Content,
}

/// Part of a record that scenarios show.
#[derive(Clone, Debug)]
pub(crate) enum Content {
    /// Key of a record in a partition.
    Key(CompactString),
    Metadata(Box<MetadataRecord>),
    /// Start of the epoch of this controller, with the voters that have elected it.
    Election(NodeId, Vec<NodeId>),
    /// Another control record.
    Other,
}

impl Record {
    /// Returns the key of a record in a partition.
    pub(crate) fn key(&self) -> Option<&str> {
        if let Content::Key(key) = &self.content { Some(key) } else { None }
    }

    /// Returns the name of the topic that a record of the metadata log creates.
    pub(crate) fn created_topic(&self) -> Option<&str> {
        let Content::Metadata(change) = &self.content else { return None };
        if let MetadataRecord::Topic(topic) = &**change { Some(topic.name.as_str()) } else { None }
    }
}

/// Segment file, as far as it has been read.
#[derive(Debug)]
pub(crate) struct Segment {
    pub(crate) base: Offset,
    pub(crate) records: Vec<Record>,
    /// Position and header of the last batch. If that is still there, so is everything before it.
    last: Option<(u64, BatchHeader)>,
}

/// Replica of a log. It is empty while its directory does not exist.
#[derive(Debug)]
pub(crate) struct LogFiles {
    directory: PathBuf,
    pub(crate) segments: Vec<Segment>,
    /// Records that were read and are gone, each with the base offset of its segment.
    pub(crate) removed: Vec<(Offset, Record)>,
}

impl LogFiles {
    pub(crate) fn new(directory: PathBuf) -> Self {
        Self { directory, segments: Vec::new(), removed: Vec::new() }
    }

    /// Reads what has changed.
    pub(crate) fn refresh(&mut self) -> io::Result<()> {
        let Some(files) = list_segments(&self.directory)? else { return Ok(()) };
        let is_metadata = self.directory.ends_with(METADATA_LOG);

        for deleted in
            self.segments.extract_if(.., |segment| files.iter().all(|(base, _)| *base != segment.base))
        {
            self.removed.extend(deleted.records.into_iter().map(|record| (deleted.base, record)));
        }
        for (index, (base, path)) in files.into_iter().enumerate() {
            if self.segments.get(index).is_none_or(|segment| segment.base != base) {
                self.segments.insert(index, Segment { base, records: Vec::new(), last: None });
            }
            match self.segments[index].refresh(&path, is_metadata) {
                Ok(replaced) => self.removed.extend(replaced.into_iter().map(|record| (base, record))),
                // The next listing lacks the file.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => return Err(error),
            }
        }

        let mut removed = std::mem::take(&mut self.removed);
        removed.retain(|(_, record)| !self.has(record));
        self.removed = removed;
        Ok(())
    }

    /// Returns the log start offset and the log end offset.
    pub(crate) fn offsets(&self) -> std::ops::Range<Offset> {
        let (Some(first), Some(active)) = (self.segments.first(), self.segments.last()) else {
            return Offset::ZERO..Offset::ZERO;
        };
        first.base..active.last.map_or(active.base, |(_, header)| header.next_offset())
    }

    /// Returns the first offset of each epoch.
    pub(crate) fn epochs(&self) -> Vec<(LeaderEpoch, Offset)> {
        let mut epochs = Vec::new();
        for segment in &self.segments {
            let mut rest = &segment.records[..];
            while let Some(first) = rest.first() {
                epochs.push((first.epoch, first.offset));
                rest = &rest[rest.partition_point(|record| record.epoch <= first.epoch)..];
            }
        }
        epochs.dedup_by_key(|(epoch, _)| *epoch);
        // Compaction may have removed the first records.
        epochs.iter_mut().take(1).for_each(|(_, start)| *start = self.offsets().start);
        epochs
    }

    /// Returns the records from an offset on.
    pub(crate) fn records_from(&self, start: Offset) -> impl Iterator<Item = &Record> {
        let tails = self.segments.iter().map(|segment| &segment.records[..]);
        tails.flat_map(move |records| &records[records.partition_point(|record| record.offset < start)..])
    }

    /// Returns true if the log has this record, and not another one at its offset.
    pub(crate) fn has(&self, record: &Record) -> bool {
        let found = self.records_from(record.offset).next();
        found.is_some_and(|own| (own.offset, own.epoch) == (record.offset, record.epoch))
    }

    /// Returns the size of the segments.
    pub(crate) fn bytes(&self) -> u64 {
        self.segments
            .iter()
            .filter_map(|segment| segment.last)
            .map(|(at, header)| at + header.size as u64)
            .sum()
    }
}

impl Segment {
    /// Reads the new batches. If the file was truncated or cleaned, reads all of it, and returns the previous records.
    fn refresh(&mut self, path: &Path, is_metadata: bool) -> io::Result<Vec<Record>> {
        let mut file = File::open(path)?;
        let mut start = self.last.map_or(0, |(at, _)| at);
        let mut bytes = read_from(&mut file, start)?;

        let mut replaced = Vec::new();
        if self
            .last
            .is_some_and(|(_, last)| Batch::parse(&bytes).ok().is_none_or(|batch| batch.header != last))
        {
            (start, bytes) = (0, read_from(&mut file, 0)?);
            (replaced, self.last) = (std::mem::take(&mut self.records), None);
        }

        // The node may be writing the last batch.
        let intact =
            Batches::new(&bytes).map_while(|batch| batch.ok().filter(|batch| batch.verify_crc().is_ok()));
        for batch in intact.skip(usize::from(self.last.is_some())) {
            self.records.extend(records_of(&batch, is_metadata).map_err(io::Error::other)?);
            self.last = Some((start + batch.range().start as u64, batch.header));
        }
        Ok(replaced)
    }
}

fn read_from(file: &mut File, position: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    file.seek(SeekFrom::Start(position))?;
    file.read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Returns the base offset and the path of each segment, in order, or `None` while the cleaner replaces one.
fn list_segments(directory: &Path) -> io::Result<Option<Vec<(Offset, PathBuf)>>> {
    let entries = match std::fs::read_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Some(Vec::new())),
        entries => entries?,
    };

    let mut segments = Vec::new();
    for entry in entries {
        let entry = entry?;
        match entry.file_name().to_str().and_then(parse_offset_file) {
            Some(file) if file.leftover == Some(Leftover::Swap) => return Ok(None),
            Some(file) if file.kind == FileKind::Log && file.leftover.is_none() => {
                segments.push((file.offset, entry.path()));
            }
            _ => {}
        }
    }
    segments.sort();
    Ok(Some(segments))
}

fn records_of(batch: &Batch<'_>, is_metadata: bool) -> Result<Vec<Record>, BatchError> {
    let epoch = batch.header.partition_leader_epoch.unwrap_or_default();
    let mut records = Vec::new();
    for record in batch.payload(Limit::default())?.records() {
        let record = record?;
        let content = if batch.header.attributes.is_control() {
            match ControlRecord::decode(record.key, record.value) {
                Ok(ControlRecord::LeaderChange(change)) => Content::Election(
                    change.leader_id,
                    change.granting_voters.iter().map(|voter| voter.voter_id).collect(),
                ),
                _ => Content::Other,
            }
        } else if is_metadata {
            let decoded = MetadataRecord::decode(record.value.unwrap_or_default());
            decoded.map_or(Content::Other, |(record, _)| Content::Metadata(Box::new(record)))
        } else {
            Content::Key(CompactString::from_utf8_lossy(record.key.unwrap_or_default()))
        };
        records.push(Record { offset: record.offset, epoch, time: Time(record.timestamp_ms), content });
    }
    Ok(records)
}
