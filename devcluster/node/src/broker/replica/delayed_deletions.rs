//! Deletes the files of removed replicas and segments after `file.delete.delay.ms`.

use std::path::PathBuf;
use std::time::Duration;

use kr_log::Chore;

use super::ReplicaDriver;
use crate::partition_key::PartitionKey;

impl ReplicaDriver<'_> {
    /// Schedules the deletion of a replica's directory. Its topic config may no longer exist, so the broker's default
    /// delay applies.
    pub(super) fn schedule_dir_deletion(&mut self, dir: PathBuf) {
        let delay = self.view().configs().broker_i64("log.segment.delete.delay.ms");
        let at = self.env.now.mono + Duration::from_millis(u64::try_from(delay).unwrap_or_default());
        self.replicas.delayed_deletions.dirs.insert((at, dir));
    }

    /// Schedules the deletion of a log's next removed segment.
    pub(super) fn schedule_reap(&mut self, key: PartitionKey) {
        let replicas = &mut *self.replicas;
        if let Some(at) = replicas.partitions.get(&key).and_then(|partition| partition.log.next_reap()) {
            replicas.delayed_deletions.logs.insert((at, key));
        }
    }

    /// Deletes all files that are due.
    pub(super) fn delete_due_files(&mut self) {
        let now = self.env.now;
        let mut failed = None;
        loop {
            let replicas = &mut *self.replicas;
            let Some((_, key)) =
                replicas.delayed_deletions.logs.first().filter(|(at, _)| *at <= now.mono).copied()
            else {
                break;
            };
            replicas.delayed_deletions.logs.pop_first();
            if let Some(partition) = replicas.partitions.get_mut(&key) {
                failed = partition.log.reap(now).err().or(failed);
                self.schedule_reap(key);
            }
        }
        loop {
            let dirs = &mut self.replicas.delayed_deletions.dirs;
            if dirs.first().is_none_or(|(at, _)| *at > now.mono) {
                break;
            }
            if let Some((_, dir)) = dirs.pop_first() {
                // The error is ignored, because leftovers only use disk space and are deleted at the next start.
                let _ = self.env.disk.defer(Chore::RemoveDir(dir));
            }
        }
        if let Some(error) = failed {
            self.storage_failed(&error, "remove a deleted segment");
        }
    }
}
