//! Check that a broker keeps only the folders of the replicas that it hosts, once all faults have ended (I28).

use std::path::Path;

use kr_log::layout::{self, DirState};
use kr_log::{Disk, partition_metadata};
use kr_node::Inspection;

use crate::sim::machine::Machine;
use crate::sim::plan::Plan;

/// Describes a folder that a running broker has yet to remove, or returns `None`.
pub fn leftover_folder(machine: &Machine, plan: &Plan) -> Option<String> {
    let node = machine.node.as_ref()?.inspect();
    let config = &machine.config;

    for log_dir in [&config.log_dir].into_iter().chain(&config.more_log_dirs) {
        for entry in machine.disk.list(log_dir).expect("the disk has no fault") {
            let Some(folder) = layout::parse_partition_dir(&entry.name) else { continue };
            let path = log_dir.join(&entry.name);
            let may_stay = match folder.state {
                DirState::Current => entry.name == layout::METADATA_DIR || is_hosted(machine, node, &path),
                DirState::Deleted => !plan.deletes_files_soon(),
                // A broker keeps records aside if it has lost the file with their topic id.
                DirState::Stray => plan.may_lose_data(),
                DirState::Future => false,
            };
            if !may_stay {
                return Some(format!("broker {} keeps the folder {} (I28)", config.node_id, path.display()));
            }
        }
    }
    None
}

/// Returns true if the folder holds a replica that the metadata assigns to the broker.
fn is_hosted(machine: &Machine, node: Inspection<'_>, path: &Path) -> bool {
    let Some(replica) = node.replicas().find(|replica| replica.log().dir() == path) else { return false };
    let (topic, index) = replica.key();

    let partition = node.image().partition(topic, index);
    let stored_id = partition_metadata::read(&machine.disk, path);
    partition.is_some_and(|partition| partition.is_replica(machine.config.node_id))
        && stored_id.is_ok_and(|id| id.is_none_or(|id| id == topic))
}
