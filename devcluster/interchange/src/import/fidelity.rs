//! Decides if `kr dev` can run a cluster, and in which ways the copy would differ from it.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;

use kr_kafka::features::{self, LATEST_METADATA_VERSION, METADATA_VERSION, MIN_METADATA_VERSION};
use kr_log::layout::{self, FileKind};
use kr_metadata::ResourceType;
use kr_wire::ids::NodeId;

use super::directories::Directories;
use super::replicas::MissingReplicas;
use crate::copy::LogDir;
use crate::error::{InterchangeError, named};
use crate::metadata_log::MetadataLog;

/// Position of the format version in a record batch.
const MAGIC_POSITION: usize = 16;

/// Refuses metadata that the nodes cannot run.
pub(super) fn check_metadata(log: &MetadataLog) -> Result<(), InterchangeError> {
    if log.is_migrating {
        return Err(InterchangeError::refused(
            "the cluster is in a migration from ZooKeeper, which `kr dev` cannot continue",
            "import it after the migration is finalized",
        ));
    }
    for (name, level) in log.image.features() {
        let supported = match features::feature(name) {
            _ if name == METADATA_VERSION => MIN_METADATA_VERSION..=LATEST_METADATA_VERSION,
            feature => 0..=feature.map_or(0, |feature| feature.max),
        };
        if !supported.contains(level) {
            return Err(InterchangeError::refused(
                format!(
                    "the cluster has the feature {name} at level {level}, which `kr dev` does not support"
                ),
                "`kr dev` runs the metadata versions of Apache Kafka 3.3 to 4.4",
            ));
        }
    }
    Ok(())
}

/// Returns a description of each way in which the copy would differ from the original.
pub(super) fn differences(
    log: &MetadataLog,
    directories: &Directories,
    missing: &MissingReplicas,
) -> Result<Vec<String>, InterchangeError> {
    let image = &log.image;
    let mut found = Vec::new();
    if let Some(path) = &log.damaged {
        found.push(format!("the metadata ends at offset {}, because {} is damaged", log.end, path.display()));
    }

    let is_absent = |id: &NodeId| !directories.by_node.contains_key(id);
    let absent_voters: Vec<NodeId> = log.voters.iter().copied().filter(is_absent).collect();
    if !absent_voters.is_empty() {
        // If a majority of the voters is present, at least one of them has every committed record.
        let has_majority = absent_voters.len() * 2 < log.voters.len();
        let effect = if has_majority {
            "the quorum is smaller"
        } else {
            "the latest changes of the metadata may be missing"
        };
        found.push(format!("there is no directory of {}, so {effect}", named("controller", &absent_voters)));
    }

    let replicas =
        image.topics().flat_map(|topic| topic.partitions.values()).flat_map(|partition| &partition.replicas);
    let absent_brokers: BTreeSet<NodeId> = replicas.copied().filter(is_absent).collect();
    if !absent_brokers.is_empty() {
        found.push(format!(
            "there is no directory of {}, so some replicas stay offline",
            named("broker", absent_brokers)
        ));
    }

    for broker in image.brokers() {
        let Some(imported) = directories.by_node.get(&broker.id) else { continue };
        let absent_dirs: Vec<_> =
            broker.directories.iter().filter(|id| imported.iter().all(|dir| dir.id != Some(**id))).collect();
        if !absent_dirs.is_empty() {
            let absent_dirs = named("directory id", absent_dirs);
            found.push(format!(
                "broker {} lacks the log {absent_dirs}, so it loses the replicas there",
                broker.id
            ));
        }
    }
    found.extend(missing.losses());

    let is_tiered = |topic: &&str| {
        let value = image.configs().get(ResourceType::Topic, topic, "remote.storage.enable");
        value.is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
    };
    let tiered: Vec<&str> = image.configs().names(ResourceType::Topic).filter(is_tiered).collect();
    if !tiered.is_empty() {
        found.push(format!("the records of {} in tiered storage are missing", named("topic", tiered)));
    }

    let mut old = BTreeSet::new();
    for dir in directories.all() {
        old.extend(with_old_format(dir)?);
    }
    if !old.is_empty() {
        let old = named("partition", old);
        found.push(format!("the records of {old} have a format from before Kafka 0.11, and are lost"));
    }
    Ok(found)
}

/// Returns the partitions that have a segment in message format 0 or 1.
fn with_old_format(dir: &LogDir) -> Result<Vec<String>, InterchangeError> {
    let mut found = Vec::new();
    for (name, _) in dir.files.iter().filter(|(_, size)| *size > MAGIC_POSITION as u64) {
        let file = name.file_name().and_then(|file| layout::parse_offset_file(file.to_str()?));
        if !file.is_some_and(|file| file.kind == FileKind::Log && file.leftover.is_none()) {
            continue;
        }

        let path = dir.path.join(name);
        let mut start = [0; MAGIC_POSITION + 1];
        let read = File::open(&path).and_then(|mut file| file.read_exact(&mut start));
        read.map_err(InterchangeError::at("read", &path))?;
        // A preallocated segment consists of zeros.
        if start[MAGIC_POSITION] < 2 && start != [0; MAGIC_POSITION + 1] {
            found.extend(name.parent().map(|partition| partition.display().to_string()));
        }
    }
    Ok(found)
}
