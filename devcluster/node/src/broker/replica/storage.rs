//! Finds and places logs in the log directories, writes checkpoints, and takes failed directories offline.

use std::path::{Path, PathBuf};

use kr_kafka::features::gate;
use kr_log::{LogError, layout};
use kr_wire::ids::{BrokerEpoch, DirectoryId, Offset};
use kr_wire::message::{RequestKind, ResponseKind};

use super::ReplicaDriver;
use super::checkpoints::SavedOffsets;
use super::partition::Partition;
use crate::network::links::CallTag;
use crate::output::Level;
use crate::partition_key::PartitionKey;

/// Location of a partition's log.
pub(super) struct LogLocation {
    pub(super) dir: PathBuf,
    /// Entries in the checkpoints. `None` if the log is new, and its directory does not exist yet.
    pub(super) saved: Option<SavedOffsets>,
}

impl ReplicaDriver<'_> {
    /// Returns the location of a partition's log, or selects a directory for a new one. Returns `None` if the log may be
    /// in a failed directory.
    pub(super) fn locate_log(&mut self, key: PartitionKey, topic: &str) -> Option<LogLocation> {
        // The leftovers are gone, so a found log with this name has this topic id.
        let name = (topic.to_owned(), key.partition);
        let location = match self.replicas.found.logs.remove(&name).and_then(|mut logs| logs.pop()) {
            Some(log) => {
                LogLocation { saved: Some(self.replicas.checkpoints.entries(&log.dir, &name)), dir: log.dir }
            }
            None => {
                let assigned = self.assigned_directory(key);
                let log_dir = self.env.log_dirs.choose(topic, key.partition, assigned)?;
                LogLocation { dir: layout::partition_path(&log_dir, topic, key.partition), saved: None }
            }
        };

        // The log is counted, because new logs go to the directory with the fewest logs.
        self.env.log_dirs.count(&location.dir);
        Some(location)
    }

    /// Returns the directory in which the controller expects a replica.
    fn assigned_directory(&self, key: PartitionKey) -> Option<DirectoryId> {
        let topic = self.quorum.image().topic(key.topic)?;
        topic.partitions.get(&key.partition)?.directory(self.env.config.node_id)
    }

    /// Handles the disk errors that occurred while the replicas were written to.
    pub(crate) fn handle_storage_errors(&mut self) {
        for (error, what) in std::mem::take(&mut self.replicas.storage_errors) {
            self.storage_failed(&error, &what);
        }
    }

    /// Handles an I/O error. The log directory goes offline, or the node stops if it cannot run without it.
    #[track_caller]
    pub(crate) fn storage_failed(&mut self, error: &LogError, what: &str) {
        let reason = format!("cannot {what}: {error}");
        let was_online = self.env.log_dirs.holding(error.path()).is_some_and(|dir| dir.is_online);
        let Some(dir) = self.env.log_dirs.fail(error.path()).map(|dir| dir.path.clone()) else {
            return self.env.fatal(reason);
        };
        if was_online {
            self.env.log(Level::Error, format!("{reason}; log directory {} is offline", dir.display()));
            self.take_logs_offline(&dir);
        }
    }

    /// Stops the replicas in a failed directory. The next heartbeat reports it to the controller.
    fn take_logs_offline(&mut self, dir: &Path) {
        self.replicas.has_directory_failure = true;
        let replicas = &mut *self.replicas;
        let lost: Vec<PartitionKey> =
            replicas.iter().filter(|partition| partition.log.dir().starts_with(dir)).map(|p| p.key).collect();
        for key in lost {
            replicas.partitions.remove(&key);
            replicas.fetchers.remove(key);
            replicas.touched.insert(key);
        }
        replicas.moves.give_up(dir);
        replicas.found.forget_dir(dir);
    }

    /// Writes a checkpoint of all partitions, each into its directory.
    pub(super) fn write_checkpoints(
        &mut self,
        file: &'static str,
        offset: impl Fn(&Partition) -> Option<Offset>,
    ) {
        for dir in self.env.log_dirs.online() {
            let offsets = self.replicas.offsets_in(&dir, &offset);
            self.replicas.checkpoints.replace(&dir, file, offsets);
        }
        self.save_checkpoints();
    }

    /// Writes the checkpoint files whose entries have changed.
    pub(super) fn save_checkpoints(&mut self) {
        for dir in self.env.log_dirs.online() {
            if let Err(error) = self.replicas.checkpoints.save(&*self.env.disk, &dir) {
                self.storage_failed(&error, "write a checkpoint");
            }
        }
    }

    /// Schedules a report to the controller for a log that was opened or moved, or whose assignment has changed.
    pub(super) fn log_placed(&mut self, key: PartitionKey) {
        if !self.env.log_dirs.is_single() || self.is_assigned_to_replaced_disk(key) {
            self.replicas.placements.add(key);
        }
    }

    /// Returns true if the controller expects a replica in a directory that the broker no longer has. The replica is
    /// offline until the broker reports its new one.
    fn is_assigned_to_replaced_disk(&self, key: PartitionKey) -> bool {
        let node_id = self.env.config.node_id;
        let known = self.replicas.get(key).and_then(|partition| partition.assignment.directory(node_id));
        let is_gone = |known: DirectoryId| {
            known == DirectoryId::LOST || !known.is_reserved() && !self.env.log_dirs.contains(known)
        };
        known.is_some_and(is_gone) && self.unknown_placement(key).is_some()
    }

    /// Returns the directory of a replica if the controller knows a different one.
    fn unknown_placement(&self, key: PartitionKey) -> Option<DirectoryId> {
        let log = &self.replicas.get(key)?.log;
        let known = self.quorum.image().topic(key.topic)?.partitions.get(&key.partition)?;
        let directory = self.env.log_dirs.id_of(log.dir())?;
        let is_supported = self.quorum.image().metadata_version() >= Some(gate::DIRECTORIES);
        (is_supported && known.directory(self.env.config.node_id)? != directory).then_some(directory)
    }

    /// Reports unknown directories to the controller, unless a request is pending.
    pub(super) fn send_placements(&mut self, epoch: Option<BrokerEpoch>) {
        let now = self.env.now.mono;
        let due = self.replicas.placements.due(now);
        if due.is_empty() {
            return;
        }
        let unknown = due.iter().filter_map(|key| Some((*key, self.unknown_placement(*key)?))).collect();
        let sender = (self.env.config.node_id, epoch);
        if let Some(request) = self.replicas.placements.report(&due, unknown, sender, now)
            && !self.env.call_controller(
                self.quorum,
                CallTag::Placements,
                RequestKind::AssignReplicasToDirs(request),
            )
        {
            self.placements_answered(None);
        }
    }

    /// Handles the response of the controller, or `None` if there is none.
    pub(crate) fn placements_answered(&mut self, response: Option<&ResponseKind>) {
        self.replicas.placements.answered(response, self.env.now.mono);
    }
}
