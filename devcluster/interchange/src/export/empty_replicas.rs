//! Gives the replicas that were never written the files that they have in Apache Kafka.
//!
//! A node of `kr dev` creates the directory of a replica with its first write. In an export, a missing directory must
//! mean that records are lost, because an import reads it that way.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use kr_log::layout::{self, FileKind};
use kr_log::meta_properties::MetaProperties;
use kr_log::{RealDisk, checkpoint, partition_metadata};
use kr_metadata::Image;
use kr_wire::ids::{DirectoryId, NodeId, Offset, TopicId};

use crate::copy::{LogDir, create_dir, write_file};
use crate::error::InterchangeError;

/// Checkpoints in which an offset above zero proves that a replica had records.
const CHECKPOINTS: [&str; 3] =
    [layout::HIGH_WATERMARK_CHECKPOINT, layout::RECOVERY_POINT_CHECKPOINT, layout::LOG_START_CHECKPOINT];

/// Files of an empty segment. Apache Kafka logs an error for a missing index.
const SEGMENT_FILES: [FileKind; 3] = [FileKind::Log, FileKind::OffsetIndex, FileKind::TimeIndex];

/// Log directories of one node, and the evidence about its replicas by the names of their directories.
#[derive(Default)]
struct NodeFiles {
    dirs: Vec<(Option<DirectoryId>, PathBuf)>,
    /// Replicas that have a directory.
    stored: BTreeSet<String>,
    /// Replicas that have or had records.
    written: BTreeSet<String>,
    /// True if the checkpoints may lack the latest writes.
    has_crashed: bool,
}

/// Creates the empty replicas in the exported log directories of each node.
pub(super) fn create(
    image: &Image,
    log_dirs: &BTreeMap<NodeId, Vec<PathBuf>>,
) -> Result<(), InterchangeError> {
    let mut nodes = BTreeMap::new();
    for (node, dirs) in log_dirs {
        nodes.insert(*node, NodeFiles::read(dirs)?);
    }

    for topic in image.topics() {
        for (index, partition) in &topic.partitions {
            let name = layout::partition_dir(&topic.name, *index);
            let replicas = || partition.replicas.iter().filter_map(|id| Some((*id, nodes.get(id)?)));
            let has_records = replicas().any(|(_, node)| node.written.contains(&name));
            for (broker, node) in replicas() {
                let may_have_records = node.written.contains(&name) || node.has_crashed && has_records;
                if !may_have_records && !node.stored.contains(&name) {
                    write_empty_log(&node.dir(partition.directory(broker)).join(&name), topic.id)?;
                }
            }
        }
    }
    Ok(())
}

impl NodeFiles {
    fn read(dirs: &[PathBuf]) -> Result<Self, InterchangeError> {
        let disk = RealDisk::default();
        let mut node = Self::default();
        for dir in dirs {
            let id = MetaProperties::read(&disk, dir)?.and_then(|meta| meta.directory_id);
            node.dirs.push((id, dir.clone()));
            node.has_crashed |= !dir.join(layout::CLEAN_SHUTDOWN).exists();

            let content = LogDir::list(dir)?;
            node.stored.extend(content.partitions);
            node.written.extend(content.files.iter().filter_map(|(path, size)| written_replica(path, *size)));

            for name in CHECKPOINTS {
                // A node ignores a damaged checkpoint too. Only the other replicas are then evidence.
                let Ok(offsets) = checkpoint::read_offsets(&disk, &dir.join(name)) else {
                    node.has_crashed = true;
                    continue;
                };
                let written = offsets.iter().filter(|(_, offset)| **offset > Offset::ZERO);
                node.written.extend(written.map(|((topic, index), _)| layout::partition_dir(topic, *index)));
            }
        }
        Ok(node)
    }

    /// Returns the log directory that the controller knows for a replica, or else the first one.
    fn dir(&self, assigned: Option<DirectoryId>) -> &Path {
        let (_, path) = self.dirs.iter().find(|(id, _)| *id == assigned).unwrap_or(&self.dirs[0]);
        path
    }
}

/// Returns the name of the replica if a file is a segment that has or follows records.
fn written_replica(path: &Path, size: u64) -> Option<String> {
    let file = layout::parse_offset_file(path.file_name()?.to_str()?)?;
    let is_written = file.kind == FileKind::Log && (size > 0 || file.offset > Offset::ZERO);
    path.parent().filter(|_| is_written).map(|dir| dir.display().to_string())
}

fn write_empty_log(dir: &Path, topic: TopicId) -> Result<(), InterchangeError> {
    create_dir(dir)?;
    write_file(&dir.join(layout::PARTITION_METADATA), partition_metadata::content(topic))?;
    SEGMENT_FILES
        .iter()
        .try_for_each(|kind| write_file(&dir.join(layout::offset_file(Offset::ZERO, *kind)), []))
}
