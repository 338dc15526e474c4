//! Names of the files and directories in Kafka's data directories.

use std::path::{Path, PathBuf};

use kr_wire::ids::{LeaderEpoch, Offset, PartitionId, Uuid};

/// Directory of the metadata log.
pub const METADATA_DIR: &str = "__cluster_metadata-0";
/// Name of the topic with the metadata log.
pub const METADATA_TOPIC: &str = "__cluster_metadata";
/// Ids of the cluster, the node and the directory.
pub const META_PROPERTIES: &str = "meta.properties";
/// First records of an empty metadata log.
pub const BOOTSTRAP_CHECKPOINT: &str = "bootstrap.checkpoint";
/// Recovery point of each partition: all records below it are durable.
pub const RECOVERY_POINT_CHECKPOINT: &str = "recovery-point-offset-checkpoint";
/// Log start offset of each partition, if it is above the base offset of the first segment.
pub const LOG_START_CHECKPOINT: &str = "log-start-offset-checkpoint";
/// High watermark of each partition.
pub const HIGH_WATERMARK_CHECKPOINT: &str = "replication-offset-checkpoint";
/// First offset of each compacted partition that is not cleaned yet.
pub const CLEANER_CHECKPOINT: &str = "cleaner-offset-checkpoint";
/// Exists after a clean shutdown.
pub const CLEAN_SHUTDOWN: &str = ".kafka_cleanshutdown";
/// Lock file, which excludes other processes.
pub const LOCK: &str = ".lock";
/// Start offsets of leader epochs, in the directory of a partition.
pub const LEADER_EPOCH_CHECKPOINT: &str = "leader-epoch-checkpoint";
/// Topic id, in the directory of a partition.
pub const PARTITION_METADATA: &str = "partition.metadata";
/// Election state, in the directory of the metadata log.
pub const QUORUM_STATE: &str = "quorum-state";

/// Maximum length of a directory name. Longer topic names are shortened when their directories are renamed.
const MAX_NAME: usize = 255;

/// Parsed name of a subdirectory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionDir {
    /// Topic name. It may be shortened if the directory is deleted or stray.
    pub topic: String,
    /// Partition index.
    pub partition: PartitionId,
    /// State, from the suffix of the name.
    pub state: DirState,
}

/// State of a partition's directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DirState {
    /// The directory contains the partition's log.
    Current,
    /// `-delete`: the directory will be deleted.
    Deleted,
    /// `-future`: copy for a move between log directories.
    Future,
    /// `-stray`: the partition is not assigned to this broker. The directory is kept but not used.
    Stray,
}

impl DirState {
    fn suffix(self) -> Option<&'static str> {
        match self {
            Self::Current => None,
            Self::Deleted => Some("-delete"),
            Self::Future => Some("-future"),
            Self::Stray => Some("-stray"),
        }
    }
}

/// Returns the name of a partition's directory: `<topic>-<partition>`.
pub fn partition_dir(topic: &str, partition: PartitionId) -> String {
    // `format!` would grow the text twice, which shows when thousands of partitions are created.
    [topic, "-", &partition.0.to_string()].concat()
}

/// Returns the directory of a partition in a log directory, without spare capacity.
pub fn partition_path(log_dir: &Path, topic: &str, partition: PartitionId) -> PathBuf {
    let name = partition_dir(topic, partition);
    let mut path = PathBuf::with_capacity(log_dir.as_os_str().len() + 1 + name.len());
    path.push(log_dir);
    path.push(name);
    path
}

/// Returns the directory name for another state: `<topic>-<partition>.<32 hex><suffix>`, limited to 255 bytes.
pub fn partition_dir_in(state: DirState, topic: &str, partition: PartitionId, id: Uuid) -> String {
    let Some(suffix) = state.suffix() else { return partition_dir(topic, partition) };
    let rest = format!("-{partition}.{}{suffix}", id.simple());
    let mut keep = topic.len().min(MAX_NAME.saturating_sub(rest.len()));
    while !topic.is_char_boundary(keep) {
        keep -= 1;
    }
    format!("{}{rest}", &topic[..keep])
}

/// Parses the name of a subdirectory. Returns `None` if it does not belong to a partition.
pub fn parse_partition_dir(name: &str) -> Option<PartitionDir> {
    for state in [DirState::Deleted, DirState::Future, DirState::Stray] {
        if let Some(rest) = state.suffix().and_then(|suffix| name.strip_suffix(suffix)) {
            // The name of a topic may end in "-delete", but then there is no UUID before it.
            let (rest, id) = rest.rsplit_once('.')?;
            if id.is_empty() {
                return None;
            }
            let (topic, partition) = split_partition(rest)?;
            return Some(PartitionDir { topic, partition, state });
        }
    }
    let (topic, partition) = split_partition(name)?;
    Some(PartitionDir { topic, partition, state: DirState::Current })
}

/// Returns the id in a name from [`partition_dir_in`].
pub fn id_in_dir_name(name: &str) -> Option<Uuid> {
    let (_, ending) = name.rsplit_once('.')?;
    let (id, _state) = ending.split_once('-')?;
    Uuid::try_parse(id).ok()
}

fn split_partition(name: &str) -> Option<(String, PartitionId)> {
    let (topic, partition) = name.rsplit_once('-')?;
    if topic.is_empty() || !partition.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    Some((topic.to_owned(), PartitionId(partition.parse().ok()?)))
}

/// Type of a file that is named after an offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FileKind {
    /// `.log`: record batches.
    Log,
    /// `.index`: offset index.
    OffsetIndex,
    /// `.timeindex`: time index.
    TimeIndex,
    /// `.txnindex`: aborted transactions.
    TransactionIndex,
    /// `.snapshot`: state of the producers below the offset.
    ProducerSnapshot,
}

impl FileKind {
    /// Files of a segment. Producer snapshots do not belong to a segment, because they are kept longer.
    pub const OF_SEGMENT: [Self; 4] = [Self::Log, Self::OffsetIndex, Self::TimeIndex, Self::TransactionIndex];

    fn suffix(self) -> &'static str {
        match self {
            Self::Log => ".log",
            Self::OffsetIndex => ".index",
            Self::TimeIndex => ".timeindex",
            Self::TransactionIndex => ".txnindex",
            Self::ProducerSnapshot => ".snapshot",
        }
    }
}

/// Suffix of a file that is not in use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Leftover {
    /// `.deleted`: the file will be deleted.
    Deleted,
    /// `.cleaned`: incomplete output of a cleaning.
    Cleaned,
    /// `.swap`: complete output of a cleaning, which replaces other files.
    Swap,
}

impl Leftover {
    /// Returns the suffix, including its dot.
    pub fn suffix(self) -> &'static str {
        match self {
            Self::Deleted => ".deleted",
            Self::Cleaned => ".cleaned",
            Self::Swap => ".swap",
        }
    }
}

/// Parsed name of a file that is named after an offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OffsetFile {
    /// Base offset of the segment, or end offset of the producer snapshot.
    pub offset: Offset,
    /// Type of the file.
    pub kind: FileKind,
    /// Additional suffix, if the file is not in use.
    pub leftover: Option<Leftover>,
}

/// Returns a file name: the offset with 20 digits, and the suffix.
pub fn offset_file(offset: Offset, kind: FileKind) -> String {
    format!("{:020}{}", offset.0, kind.suffix())
}

/// Parses a name created by [`offset_file`], with or without an additional suffix. Returns `None` for other names.
pub fn parse_offset_file(name: &str) -> Option<OffsetFile> {
    let mut rest = name;
    let mut leftover = None;
    for kind in [Leftover::Deleted, Leftover::Cleaned, Leftover::Swap] {
        if let Some(before) = name.strip_suffix(kind.suffix()) {
            (rest, leftover) = (before, Some(kind));
        }
    }
    let all = [
        FileKind::Log,
        FileKind::OffsetIndex,
        FileKind::TimeIndex,
        FileKind::TransactionIndex,
        FileKind::ProducerSnapshot,
    ];
    let (digits, kind) =
        all.into_iter().find_map(|kind| rest.strip_suffix(kind.suffix()).map(|digits| (digits, kind)))?;
    // Indexes add 32 bits to this offset.
    let offset = parse_digits(digits, 20).filter(|offset| *offset < i64::MAX - i64::from(u32::MAX))?;
    Some(OffsetFile { offset: Offset(offset), kind, leftover })
}

/// Parsed name of a metadata snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SnapshotFile {
    /// First offset that the snapshot does not contain.
    pub end_offset: Offset,
    /// Epoch of the last record in the snapshot.
    pub epoch: LeaderEpoch,
    /// State, from the suffix of the name.
    pub state: SnapshotFileState,
}

/// State of a snapshot file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SnapshotFileState {
    /// `.checkpoint`: complete.
    Complete,
    /// `.checkpoint.part`: incomplete. Deleted at startup.
    Part,
    /// `.checkpoint.deleted`: the file will be deleted.
    Deleted,
}

/// Returns the name of a complete snapshot: `<20-digit end offset>-<10-digit epoch>.checkpoint`.
pub fn snapshot_file(end_offset: Offset, epoch: LeaderEpoch) -> String {
    format!("{:020}-{:010}.checkpoint", end_offset.0, epoch.0)
}

/// Returns the name of an incomplete snapshot. Different values of `unique` allow several writers.
pub fn snapshot_part_file(end_offset: Offset, epoch: LeaderEpoch, unique: u64) -> String {
    format!("{:020}-{:010}-{unique}.checkpoint.part", end_offset.0, epoch.0)
}

/// Parses the name of a snapshot in any state. Returns `None` for other names.
pub fn parse_snapshot_file(name: &str) -> Option<SnapshotFile> {
    let (rest, state) = if let Some(rest) = name.strip_suffix(".checkpoint") {
        (rest, SnapshotFileState::Complete)
    } else if let Some(rest) = name.strip_suffix(".checkpoint.part") {
        (rest, SnapshotFileState::Part)
    } else {
        (name.strip_suffix(".checkpoint.deleted")?, SnapshotFileState::Deleted)
    };
    let (offset, rest) = rest.split_once('-')?;
    let epoch = match state {
        SnapshotFileState::Part => rest.split_once('-').map_or(rest, |(epoch, _unique)| epoch),
        SnapshotFileState::Complete | SnapshotFileState::Deleted => rest,
    };
    let end_offset = Offset(parse_digits(offset, 20)?);
    let epoch = LeaderEpoch(parse_digits(epoch, 10)?.try_into().ok()?);
    Some(SnapshotFile { end_offset, epoch, state })
}

fn parse_digits(text: &str, width: usize) -> Option<i64> {
    let valid = text.len() == width && text.bytes().all(|byte| byte.is_ascii_digit());
    if valid { text.parse().ok() } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partition_directory_splits_at_the_last_dash() {
        let dir = parse_partition_dir("my-topic-12").unwrap();
        assert_eq!(
            (dir.topic.as_str(), dir.partition, dir.state),
            ("my-topic", PartitionId(12), DirState::Current)
        );
        assert_eq!(partition_dir(&dir.topic, dir.partition), "my-topic-12");
        for name in ["nodash", "-1", "t-", "t-x", "t-1.0-", "t--1x", "t-99999999999"] {
            assert_eq!(parse_partition_dir(name), None, "{name}");
        }
    }

    #[test]
    fn partition_directory_names_can_be_parsed_in_every_state() {
        for state in [DirState::Deleted, DirState::Future, DirState::Stray] {
            let name = partition_dir_in(state, "a.b-c", PartitionId(3), Uuid::from_u128(7));
            let dir = parse_partition_dir(&name).unwrap();
            assert_eq!(
                (dir.topic.as_str(), dir.partition, dir.state),
                ("a.b-c", PartitionId(3), state),
                "{name}"
            );
        }
        let recorded = parse_partition_dir("manual-0.5122a43b66b54e62adca316f90404f7a-delete").unwrap();
        assert_eq!(recorded.state, DirState::Deleted);
    }

    #[test]
    fn name_of_a_deleted_directory_is_limited_to_255_bytes() {
        let topic = "x".repeat(249);
        let name = partition_dir_in(DirState::Deleted, &topic, PartitionId(1000), Uuid::from_u128(7));
        assert_eq!(name.len(), 255);
        assert_eq!(parse_partition_dir(&name).unwrap().partition, PartitionId(1000));
    }

    #[test]
    fn segment_file_names_can_be_parsed() {
        let name = offset_file(Offset(368), FileKind::TimeIndex);
        assert_eq!(name, "00000000000000000368.timeindex");
        let read = parse_offset_file(&name).unwrap();
        assert_eq!(read, OffsetFile { offset: Offset(368), kind: FileKind::TimeIndex, leftover: None });
        let deleted = parse_offset_file("00000000000000000368.log.deleted").unwrap();
        assert_eq!((deleted.kind, deleted.leftover), (FileKind::Log, Some(Leftover::Deleted)));
        for name in ["368.log", "00000000000000000368", "0000000000000000036x.log", "leader-epoch-checkpoint"]
        {
            assert_eq!(parse_offset_file(name), None, "{name}");
        }
    }

    #[test]
    fn snapshot_file_names_can_be_parsed_in_every_state() {
        let name = snapshot_file(Offset(894), LeaderEpoch(2));
        assert_eq!(name, "00000000000000000894-0000000002.checkpoint");
        for (name, state) in [
            (name.clone(), SnapshotFileState::Complete),
            (format!("{name}.deleted"), SnapshotFileState::Deleted),
            (snapshot_part_file(Offset(894), LeaderEpoch(2), 77), SnapshotFileState::Part),
        ] {
            let read = parse_snapshot_file(&name).unwrap();
            assert_eq!(read, SnapshotFile { end_offset: Offset(894), epoch: LeaderEpoch(2), state });
        }
        assert_eq!(parse_snapshot_file("bootstrap.checkpoint"), None);
    }

    #[test]
    fn base_offset_leaves_room_for_the_entries_of_an_index() {
        assert!(parse_offset_file("09000000000000000000.index").is_some());
        assert!(parse_offset_file("09223372036854775807.index").is_none());
    }
}
