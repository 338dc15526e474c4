//! Finds and places logs in the log directories, writes checkpoints, and takes failed directories offline.

use std::path::{Path, PathBuf};

use kr_kafka::features::gate;
use kr_log::{LogError, checkpoint, layout, partition_metadata};
use kr_wire::ids::{BrokerEpoch, DirectoryId, Offset};
use kr_wire::message::{RequestKind, ResponseKind};

use super::ReplicaDriver;
use super::partition::Partition;
use crate::log_dirs::LogLocation;
use crate::network::links::CallTag;
use crate::output::Level;
use crate::partition_key::PartitionKey;

impl ReplicaDriver<'_> {
    /// Returns the location of a partition's log, or selects a directory for a new one. Returns `None` if the log is in
    /// a failed directory.
    pub(super) fn locate_log(&mut self, key: PartitionKey, topic: &str) -> Option<LogLocation> {
        loop {
            let error = match self.find_log(key, topic) {
                Ok(position) => return position,
                Err(error) => error,
            };
            let online = self.env.log_dirs.online().len();
            self.storage_failed(&error, &format!("find the log of {topic}-{}", key.partition));
            // If no directory was marked as failed, the node is stopping.
            if self.env.log_dirs.online().len() == online {
                return None;
            }
        }
    }

    /// Finds the directory of a partition's log, or chooses one for a new log. Other logs with the same name are set
    /// aside. Returns `None` if the log may be in a failed directory.
    fn find_log(&mut self, key: PartitionKey, topic: &str) -> Result<Option<LogLocation>, LogError> {
        let name = layout::partition_dir(topic, key.partition);
        let candidates = self.env.log_dirs.candidates(&name);
        let is_new = candidates.is_empty();

        let mut found = None;
        let mut is_stray = false;
        for dir in candidates {
            match partition_metadata::read(&*self.env.disk, &dir)? {
                // A directory without a topic id is not taken as the log.
                None => {}
                Some(id) if id == key.topic && found.is_none() => found = Some(dir),
                // The log belongs to a deleted topic of the same name. Or the node crashed after it had moved the log
                // and before it deleted the original.
                Some(id) => {
                    is_stray |= id != key.topic;
                    self.set_aside(&dir)?;
                }
            }
        }

        if found.is_none() {
            let partition =
                self.quorum.image().topic(key.topic).and_then(|t| t.partitions.get(&key.partition));
            let assigned = partition.and_then(|partition| partition.directory(self.env.config.node_id));
            found = self.env.log_dirs.choose(topic, key.partition, assigned).map(|dir| dir.join(&name));
        }
        let Some(dir) = found else { return Ok(None) };
        // The log is counted, because new logs go to the directory with the fewest logs.
        self.env.log_dirs.count(&dir);
        Ok(Some(LogLocation { dir, is_new, is_stray }))
    }

    fn set_aside(&mut self, dir: &Path) -> Result<(), LogError> {
        let suffix = self.env.random_uuid().simple().to_string();
        let mut aside = dir.as_os_str().to_owned();
        aside.push(format!(".{suffix}-delete"));
        let aside = PathBuf::from(aside);
        let renamed = self.env.disk.rename(dir, &aside);
        renamed.map_err(|source| LogError::Io { action: "rename", path: dir.to_owned(), source })?;
        self.schedule_dir_deletion(aside);
        Ok(())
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
    }

    /// Writes a checkpoint of all partitions, each into its directory.
    pub(super) fn write_checkpoints(&mut self, file: &str, offset: impl Fn(&Partition) -> Option<Offset>) {
        for dir in self.env.log_dirs.online() {
            let offsets = self.replicas.offsets_in(&dir, &offset);
            if let Err(error) = checkpoint::write_offsets(&*self.env.disk, &dir.join(file), &offsets) {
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
        let partition =
            self.quorum.image().topic(key.topic).and_then(|topic| topic.partitions.get(&key.partition));
        let known = partition.and_then(|partition| partition.directory(self.env.config.node_id));
        known.is_some_and(|known| known == DirectoryId::LOST || !known.is_reserved())
            && self.unknown_placement(key).is_some()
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
