//! Finds the replicas that the metadata names but the log directories lack, as after an incomplete copy.
//!
//! Such a replica starts empty. If it became the leader, the other replicas would delete their records.

use std::collections::BTreeSet;
use std::path::Path;

use kr_kafka::features::gate;
use kr_log::layout::{self, FileKind};
use kr_metadata::{Image, Partition};
use kr_wire::ids::NodeId;
use kr_wire::metadata_records::{LeaderChange, MetadataRecord, PartitionChangeRecord};

use super::directories::Directories;
use crate::error::named;

/// Partitions of which a replica with committed records is missing, by the names of their directories.
#[derive(Debug, Default)]
pub(super) struct MissingReplicas {
    /// Partitions without any replica.
    lost: Vec<String>,
    /// Partitions that only have replicas outside the ISR.
    outdated: Vec<String>,
    /// Partitions that have another replica with all committed records.
    pub(super) recoverable: Vec<String>,
    /// Changes that prevent the election of the missing replicas.
    pub(super) changes: Vec<MetadataRecord>,
}

impl MissingReplicas {
    /// Compares the partitions in the metadata with the directories. If a replica without files could be elected, prepares
    /// a record that leaves only replicas with files in the ISR.
    pub(super) fn find(image: &Image, directories: &Directories) -> Self {
        let stored = stored_replicas(directories);
        let has_elr = image.metadata_version() >= Some(gate::ELR);
        let mut missing = Self::default();
        for topic in image.topics_by_name() {
            for (index, partition) in &topic.partitions {
                let name = layout::partition_dir(&topic.name, *index);
                let is_stored = |broker: &NodeId| stored.contains(&(*broker, Path::new(&name)));
                let Some(first_stored) = partition.replicas.iter().copied().find(is_stored) else {
                    missing.lost.push(name);
                    continue;
                };

                let electable = electable(partition);
                // A broker without any directory is not part of the copy, and so is never elected.
                let is_stored_or_absent =
                    |broker: &NodeId| is_stored(broker) || !directories.by_node.contains_key(broker);
                if electable.iter().all(is_stored_or_absent) {
                    continue;
                }

                let mut isr: Vec<NodeId> = electable.into_iter().filter(is_stored).collect();
                if isr.is_empty() {
                    isr.push(first_stored);
                    missing.outdated.push(name);
                } else {
                    missing.recoverable.push(name);
                }
                let change = PartitionChangeRecord {
                    topic_id: topic.id,
                    partition_id: *index,
                    isr: Some(isr),
                    leader: LeaderChange::Clear,
                    eligible_leader_replicas: has_elr.then(Vec::new),
                    last_known_elr: has_elr.then(Vec::new),
                    ..PartitionChangeRecord::default()
                };
                missing.changes.push(change.into());
            }
        }
        missing
    }

    /// Describes the records that the copy would lack.
    pub(super) fn losses(&self) -> Vec<String> {
        let mut losses = Vec::new();
        if !self.lost.is_empty() {
            let lost = named("partition", &self.lost);
            losses.push(format!("no broker has the files of {lost}, so these records are lost"));
        }
        if !self.outdated.is_empty() {
            let outdated = named("partition", &self.outdated);
            losses.push(format!(
                "no in-sync replica has the files of {outdated}, so the latest records may be missing"
            ));
        }
        losses
    }
}

/// Returns the replicas that the controller may elect, because it takes them to have all committed records.
fn electable(partition: &Partition) -> Vec<NodeId> {
    let known = [&*partition.isr, &*partition.elr].concat();
    if known.is_empty() { partition.last_known_elr.to_vec() } else { known }
}

/// Returns the directories of partitions that have a segment, each with its broker.
fn stored_replicas(directories: &Directories) -> BTreeSet<(NodeId, &Path)> {
    let mut stored = BTreeSet::new();
    for (broker, dirs) in &directories.by_node {
        for (path, _) in dirs.iter().flat_map(|dir| &dir.content.files) {
            let file = path.file_name().and_then(|name| layout::parse_offset_file(name.to_str()?));
            if file.is_some_and(|file| file.kind == FileKind::Log) {
                stored.extend(path.parent().map(|partition| (*broker, partition)));
            }
        }
    }
    stored
}
