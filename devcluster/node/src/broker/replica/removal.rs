//! Removes logs: those of replicas that are deleted while the broker runs, and the leftovers that it finds at startup.
//!
//! A removal consists of three chores: the checkpoints lose their entries, the directory is renamed, and later it is
//! deleted. The first write to a new log with the same name waits for the first two.

use std::path::{Path, PathBuf};

use kr_log::layout::{self, DirState, FileKind};
use kr_log::{Chore, DirEntry, LogError};

use super::checkpoints::LogName;
use super::found::deletion_id;
use super::leftovers::{Leftover, LeftoverCheck};
use super::{ReplicaDriver, Replicas};
use crate::output::{Level, Output};
use crate::partition_key::PartitionKey;

/// Log that was found at startup and must be removed.
struct LeftoverLog {
    name: LogName,
    dir: PathBuf,
    reason: Leftover,
}

impl Replicas {
    /// Returns true if the directory of a removed log has not been renamed yet.
    pub(crate) fn is_removing_logs(&self) -> bool {
        !self.occupied_names.is_empty()
    }

    /// Returns true if the directory of a removed log may still have the name that a partition needs for its first write.
    pub(crate) fn awaits_directory(&self, key: PartitionKey) -> bool {
        self.is_removing_logs()
            && self.get(key).is_some_and(|partition| {
                let is_unwritten = partition.log.end_offset().0 == 0;
                is_unwritten && self.occupied_names.contains_key(&partition.topic.to_lowercase())
            })
    }
}

impl ReplicaDriver<'_> {
    /// Stops those of the replicas that this broker has, and removes their logs.
    pub(super) fn delete_replicas(&mut self, replicas: impl Iterator<Item = (PartitionKey, Leftover)>) {
        let mut deleted = Vec::new();
        for (key, reason) in replicas {
            self.cancel_move(key);
            let Some(partition) = self.replicas.partitions.remove(&key) else { continue };
            self.replicas.fetchers.remove(key);
            self.replicas.touched.insert(key);
            self.env.forget_flushes(key);
            self.remove_from_checkpoints(partition.log.dir(), &partition.log_name());
            deleted.push((partition, reason));
        }
        if deleted.is_empty() {
            return;
        }

        self.save_checkpoints();
        for (partition, reason) in deleted {
            let label = layout::partition_dir(&partition.topic, partition.key.partition);
            match partition.log.mark_deleted(deletion_id(self.env.random_uuid())) {
                Ok(Some(dir)) => {
                    self.env.log(Level::Info, format!("removed the log of {label}: {reason}"));
                    self.occupy_name(&partition.topic);
                    self.schedule_dir_deletion(dir);
                }
                Ok(None) => {}
                Err(error) => self.storage_failed(&error, &format!("delete the log of {label}")),
            }
        }
    }

    /// Removes the logs that were found at startup and belong to no replica. The metadata must be current.
    pub(crate) fn remove_leftovers(&mut self) {
        let leftovers = self.take_leftovers();
        for log in &leftovers {
            self.remove_from_checkpoints(&log.dir, &log.name);
        }
        self.save_checkpoints();

        for log in leftovers {
            if let Err(source) = self.set_aside(&log) {
                self.storage_failed(
                    &LogError::Io { action: "rename", path: log.dir, source },
                    "remove a log",
                );
            }
        }
    }

    /// Planted bug: removes the found logs whose name belongs to another topic id in metadata that is being replayed.
    #[cfg(feature = "mutants")]
    pub(crate) fn remove_logs_during_replay(&mut self) {
        let image = self.quorum.image();
        let is_other_topic = |(topic, _): &LogName, log: &super::found::FoundLog| {
            image
                .topic_by_name(topic)
                .is_some_and(|topic| log.topic_id != super::found::StoredId::Known(topic.id))
        };
        for (name, logs) in &mut self.replicas.found.logs {
            for log in logs.extract_if(.., |log| is_other_topic(name, log)) {
                let _ = self.env.disk.remove_dir_all(&log.dir);
            }
        }
    }

    /// Takes the leftovers out of the found logs. At most one log of each name remains.
    fn take_leftovers(&mut self) -> Vec<LeftoverLog> {
        let image = self.quorum.image();
        let broker = self.env.config.node_id;
        let rules = LeftoverCheck { image, broker, was_shutdown_clean: self.replicas.were_clean() };

        let mut leftovers = Vec::new();
        for (name @ (topic, index), logs) in &mut self.replicas.found.logs {
            // Of two copies, the one in the directory that the controller knows is kept.
            let assigned = || image.topic_by_name(topic)?.partitions.get(index)?.directory(broker);
            logs.sort_by_key(|log| self.env.log_dirs.id_of(&log.dir) != assigned());

            for log in std::mem::take(logs) {
                let duplicate = (!logs.is_empty()).then_some(Leftover::Duplicate);
                match rules.check(name, log.topic_id).or(duplicate) {
                    Some(reason) => leftovers.push(LeftoverLog { name: name.clone(), dir: log.dir, reason }),
                    None => logs.push(log),
                }
            }
        }
        leftovers
    }

    /// Renames the directory of a leftover, and schedules its deletion. In doubt, its records are kept as a stray.
    fn set_aside(&mut self, log: &LeftoverLog) -> std::io::Result<()> {
        let LeftoverLog { name: (topic, partition), dir, reason } = log;
        // Logs without a metadata log beside them suggest that the metadata was lost, and not that they were deleted.
        let is_in_doubt = *reason == Leftover::UnknownTopic || !self.replicas.found.has_metadata;
        let is_kept = is_in_doubt && self.env.disk.list(dir)?.iter().any(may_hold_records);

        let state = if is_kept { DirState::Stray } else { DirState::Deleted };
        let new_name =
            layout::partition_dir_in(state, topic, *partition, deletion_id(self.env.random_uuid()));
        let new_dir = dir.with_file_name(&new_name);
        self.env.disk.defer(Chore::RenameDir { from: dir.clone(), to: new_dir.clone() })?;
        self.occupy_name(topic);

        // These lines bypass the rate limit, because they are the only record of each removal.
        let label = layout::partition_dir(topic, *partition);
        if is_kept {
            let message = format!("the log of {label} is not used, and is kept as {new_name}: {reason}");
            self.env.out.push_back(Output::Log { level: Level::Warn, message });
        } else {
            let message = format!("removed the log of {label}: {reason}");
            self.env.out.push_back(Output::Log { level: Level::Info, message });
            self.schedule_dir_deletion(new_dir);
        }
        Ok(())
    }

    fn remove_from_checkpoints(&mut self, partition_dir: &Path, name: &LogName) {
        #[cfg(feature = "mutants")]
        if self.env.config.mutants.keeps_deleted_checkpoints {
            return;
        }
        self.replicas.checkpoints.remove(partition_dir, name);
    }

    /// Notes that directories with the name of a topic exist until the pending chores are done.
    fn occupy_name(&mut self, topic: &str) {
        self.replicas.occupied_names.insert(topic.to_lowercase(), self.env.housekeeping.mark());
    }

    /// Frees the names of the directories that have been renamed.
    pub(crate) fn release_names(&mut self) {
        self.replicas.occupied_names.retain(|_, mark| !self.env.housekeeping.has_reached(*mark));
    }
}

/// Returns false for empty files, and for those that only describe records.
fn may_hold_records(entry: &DirEntry) -> bool {
    let is_derived = [layout::PARTITION_METADATA, layout::LEADER_EPOCH_CHECKPOINT]
        .contains(&entry.name.as_str())
        || layout::parse_offset_file(&entry.name).is_some_and(|file| file.kind != FileKind::Log);
    entry.is_dir || (entry.len > 0 && !is_derived)
}
