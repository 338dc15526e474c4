//! Files of a log directory, recognized by their names.

use std::fs;
use std::path::{Path, PathBuf};

use kr_client::admin::TopicPartition;
use kr_log::layout::{METADATA_TOPIC, parse_partition_dir};
use kr_wire::ids::{Offset, PartitionId};

use crate::error::CliError;

/// Suffixes that Kafka adds to files that are not in use.
const LEFTOVERS: [&str; 4] = [".deleted", ".cleaned", ".swap", ".part"];

/// Topic of the records in a file outside the directory of a partition.
const UNKNOWN_TOPIC: &str = "unknown";

/// Content of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FileKind {
    Segment,
    MetadataSnapshot,
    OffsetIndex,
    TimeIndex,
    TransactionIndex,
    ProducerSnapshot,
}

impl FileKind {
    pub(super) fn of(path: &Path) -> Option<Self> {
        let name = path.file_name()?.to_str()?;
        let name = LEFTOVERS.iter().find_map(|suffix| name.strip_suffix(suffix)).unwrap_or(name);
        Some(match name.rsplit_once('.')?.1 {
            "log" => Self::Segment,
            "checkpoint" => Self::MetadataSnapshot,
            "index" => Self::OffsetIndex,
            "timeindex" => Self::TimeIndex,
            "txnindex" => Self::TransactionIndex,
            "snapshot" => Self::ProducerSnapshot,
            _ => return None,
        })
    }

    pub(super) fn has_batches(self) -> bool {
        matches!(self, Self::Segment | Self::MetadataSnapshot)
    }
}

/// File to decode.
#[derive(Debug)]
pub(super) struct LogFile {
    pub path: PathBuf,
    pub kind: FileKind,
    /// Partition, from the name of the directory.
    pub partition: TopicPartition,
}

impl LogFile {
    /// Returns a file, or the segments in a directory in the order of their offsets. `topic` replaces that of the directory.
    pub(super) fn find(path: &Path, topic: Option<&str>) -> Result<Vec<Self>, CliError> {
        let unreadable = |error| CliError::failed(format!("cannot read {}", path.display())).caused_by(error);
        if !fs::metadata(path).map_err(unreadable)?.is_dir() {
            return Ok(vec![Self::at(path.to_owned(), topic)?]);
        }

        let entries =
            fs::read_dir(path).and_then(Iterator::collect::<Result<Vec<_>, _>>).map_err(unreadable)?;
        let mut segments: Vec<PathBuf> = entries.iter().map(fs::DirEntry::path).collect();
        segments
            .retain(|path| path.extension().is_some_and(|extension| extension == "log") && path.is_file());
        segments.sort();
        if segments.is_empty() {
            return Err(CliError::failed(format!("{} has no segments", path.display()))
                .hint("name the directory of one partition, such as orders-0; an empty partition of `kr dev` has no files"));
        }
        segments.into_iter().map(|path| Self::at(path, topic)).collect()
    }

    fn at(path: PathBuf, topic: Option<&str>) -> Result<Self, CliError> {
        let kind = FileKind::of(&path).ok_or_else(|| {
            CliError::usage(format!("cannot determine the file type of {} from its name", path.display())).hint(
                "the name must end with .log, .index, .timeindex, .txnindex, .snapshot or .checkpoint, so unpack or rename a copy; \
                Kafka's other files are plain text",
            )
        })?;

        let absolute = path.canonicalize().unwrap_or_default();
        let directory =
            absolute.parent().and_then(Path::file_name).and_then(|name| parse_partition_dir(name.to_str()?));
        let topic = match topic {
            _ if kind == FileKind::MetadataSnapshot => METADATA_TOPIC,
            Some(topic) => topic,
            None => directory.as_ref().map_or(UNKNOWN_TOPIC, |directory| &directory.topic),
        };
        let partition = TopicPartition::new(
            topic,
            directory.as_ref().map_or(PartitionId(0), |directory| directory.partition),
        );
        Ok(Self { path, kind, partition })
    }

    /// Returns the offset at the start of the name, from which the entries of an index count.
    pub(super) fn base_offset(&self) -> Option<Offset> {
        let (digits, _) = self.path.file_name()?.to_str()?.split_once('.')?;
        digits.parse().ok().map(Offset)
    }
}
