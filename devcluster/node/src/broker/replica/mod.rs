//! State of the partitions of a broker, including the requests that wait for them.
//!
//! [`assignment`] applies metadata changes, [`isr`] advances high watermarks and updates ISRs according to the rules in
//! [`partition`], and [`upkeep`] runs periodic tasks. [`produce`] and [`fetch`] write and read records for requests.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use kr_log::checkpoint::{self, Offsets};
use kr_log::{ChoreMark, CleaningId, Disk, Log, LogError, TailCache, layout};
use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Offset;
use kr_wire::time::{Mono, Now};

use self::checkpoints::Checkpoints;
use self::delete_waits::DeleteRecordsWaits;
use self::fetch_waits::FetchWaits;
use self::fetcher::Fetchers;
use self::found::Found;
use self::index::PartitionIndex;
use self::log_config::LastSettings;
use self::log_starts::UnsavedStarts;
use self::partition::Partition;
use self::partition_map::PartitionMap;
use self::placements::Placements;
use self::sessions::FetchSessions;
use self::throttles::ReplicationThrottle;
use self::waits::{AppendWaits, Owner};
use crate::config::Settings;
use crate::env::Env;
use crate::event::CleaningToken;
use crate::partition_key::PartitionKey;
use crate::quorum::Quorum;
use crate::view::ClusterView;

mod assignment;
mod checkpoints;
mod cleaner;
mod delayed_deletions;
pub(crate) mod delete_waits;
pub(crate) mod fetch;
pub(crate) mod fetch_waits;
pub(crate) mod fetcher;
mod flushes;
mod followers;
pub(crate) mod found;
mod index;
mod isr;
pub(crate) mod joining;
mod leftovers;
pub(crate) mod log_config;
mod log_starts;
pub(crate) mod lookup;
mod moves;
pub(crate) mod nearest;
mod own_appends;
pub(crate) mod partition;
mod partition_map;
mod placements;
pub(crate) mod produce;
mod removal;
pub(crate) mod sessions;
mod storage;
mod throttles;
mod upkeep;
pub(crate) mod verified;
pub(crate) mod waits;

/// Maximum size of recent batches cached for followers and consumers, in total and per log.
const TAIL_BYTES: usize = 32 << 20;
const TAIL_BYTES_PER_LOG: usize = 4 << 20;

/// Pause of a write whose partition awaits its directory, see [`removal`].
pub(crate) const DIRECTORY_RETRY: Duration = Duration::from_millis(5);

/// Partitions of a broker.
pub(crate) struct Replicas {
    /// Boxed, because a search is several times as fast in a small table.
    partitions: PartitionMap<Box<Partition>>,
    pub(crate) appends: AppendWaits,
    pub(crate) produces: BTreeMap<crate::request::Token, waits::ProduceWait>,
    pub(crate) deletions: DeleteRecordsWaits,
    pub(crate) fetches: FetchWaits,
    pub(crate) fetch_sessions: FetchSessions,
    pub(crate) fetchers: Fetchers,
    leader_throttle: ReplicationThrottle,
    follower_throttle: ReplicationThrottle,
    pub(crate) isr: IsrSender,
    pub(crate) moves: Moves,
    pub(crate) last_settings: LastSettings,
    placements: Placements,
    index: PartitionIndex,
    /// Partitions that changed in this turn.
    touched: BTreeSet<PartitionKey>,
    /// Disk errors that the node has not handled yet, each with the operation that failed.
    pub(crate) storage_errors: Vec<(LogError, String)>,
    /// True if a log directory has failed, and no heartbeat was scheduled for it yet.
    has_directory_failure: bool,
    found: Found,
    checkpoints: Checkpoints,
    unsaved_starts: UnsavedStarts,
    /// Topics of removed logs, until their directories are renamed. In lower case, because a disk may ignore case.
    occupied_names: BTreeMap<String, ChoreMark>,
    tail: TailCache,
    pub(crate) cleaner: Cleaner,
    delayed_deletions: DelayedDeletions,
    next_shrink: Mono,
    next_high_watermarks: Mono,
    next_recovery_points: Mono,
    next_log_starts: Mono,
    next_flush: Mono,
    next_retention: Mono,
    next_producer_expiration: Mono,
    next_tail_expiration: Mono,
}

/// Replicas with the parts of the node that they use.
pub(crate) struct ReplicaDriver<'a> {
    pub(crate) replicas: &'a mut Replicas,
    pub(crate) quorum: &'a Quorum,
    pub(crate) env: &'a mut Env,
}

impl ReplicaDriver<'_> {
    fn view(&self) -> ClusterView<'_> {
        self.quorum.view(self.env)
    }
}

impl Replicas {
    pub(crate) fn new(mut found: Found, settings: &Settings, seed: u64, now: Now) -> Self {
        Self {
            cleaner: Cleaner::new(now),
            partitions: PartitionMap::default(),
            appends: AppendWaits::default(),
            produces: BTreeMap::new(),
            deletions: DeleteRecordsWaits::default(),
            fetches: FetchWaits::default(),
            fetch_sessions: FetchSessions::new(settings.fetch_sessions, seed),
            fetchers: Fetchers::default(),
            leader_throttle: ReplicationThrottle::LEADER,
            follower_throttle: ReplicationThrottle::FOLLOWER,
            isr: IsrSender::default(),
            moves: Moves::default(),
            last_settings: LastSettings::default(),
            placements: Placements::default(),
            index: PartitionIndex::default(),
            touched: BTreeSet::new(),
            storage_errors: Vec::new(),
            has_directory_failure: false,
            checkpoints: std::mem::take(&mut found.checkpoints),
            found,
            unsaved_starts: UnsavedStarts::default(),
            occupied_names: BTreeMap::new(),
            tail: TailCache::new(TAIL_BYTES, TAIL_BYTES_PER_LOG),
            delayed_deletions: DelayedDeletions::default(),
            next_shrink: now.mono + settings.replica_lag_max / 2,
            next_high_watermarks: now.mono + settings.high_watermark_checkpoint_interval,
            next_recovery_points: now.mono + settings.recovery_checkpoint_interval,
            next_log_starts: now.mono + settings.log_start_checkpoint_interval,
            next_flush: now.mono,
            next_retention: now.mono + settings.retention_check_interval,
            next_producer_expiration: now.mono + settings.producer_expiration_check_interval,
            next_tail_expiration: now.mono,
        }
    }

    /// Returns true if the previous run of the node ended with a clean stop.
    pub(crate) fn were_clean(&self) -> bool {
        self.found.clean.is_some()
    }

    pub(crate) fn get(&self, key: PartitionKey) -> Option<&Partition> {
        self.partitions.get(&key).map(Box::as_ref)
    }

    /// Returns a partition for a change. Requests that wait for it are checked again in this turn.
    pub(crate) fn touch(&mut self, key: PartitionKey) -> Option<&mut Partition> {
        let partition = self.partitions.get_mut(&key)?;
        self.touched.insert(key);
        Some(&mut **partition)
    }

    /// Returns the partitions that have changed since the last call. Each must be passed to [`examine`](Self::examine).
    pub(crate) fn take_touched(&mut self) -> BTreeSet<PartitionKey> {
        std::mem::take(&mut self.touched)
    }

    /// Updates the indexes for a partition that has changed. Returns the appends that no longer wait, with their results.
    pub(crate) fn examine(&mut self, key: PartitionKey) -> Vec<(Owner, ErrorCode)> {
        let partition = self.partitions.get(&key).map(Box::as_ref);
        let decided = self.appends.decided(key, partition);
        self.index.update(key, partition);
        self.unsaved_starts.update(key, partition);
        if let Some(leader) = partition.and_then(|partition| partition.assignment.leader) {
            self.fetchers.check(key, leader);
        }
        decided
    }

    /// Returns true if a log directory has failed since the last call.
    pub(crate) fn take_directory_failure(&mut self) -> bool {
        std::mem::take(&mut self.has_directory_failure)
    }

    /// Returns a partition for a change that no request waits for.
    pub(crate) fn untouched(&mut self, key: PartitionKey) -> Option<&mut Partition> {
        self.partitions.get_mut(&key).map(Box::as_mut)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Partition> {
        self.partitions.iter().map(|(_, partition)| &**partition)
    }

    /// Returns the partitions that have or had records.
    fn written(&self) -> impl Iterator<Item = &Partition> {
        self.index.written.iter().filter_map(|key| self.get(*key))
    }

    pub(crate) fn len(&self) -> usize {
        self.partitions.len()
    }

    pub(crate) fn leading(&self) -> usize {
        self.index.led.len()
    }

    pub(crate) fn under_replicated(&self) -> usize {
        let candidates = self.index.incomplete_isr.iter().filter_map(|key| self.partitions.get(key));
        candidates.filter(|partition| partition.is_under_replicated()).count()
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        let fixed = [
            self.next_shrink,
            self.next_high_watermarks,
            self.next_recovery_points,
            self.next_log_starts,
            self.next_flush,
            self.next_retention,
            self.next_producer_expiration,
        ];
        [
            self.appends.next_deadline(),
            self.deletions.next_deadline(),
            self.fetches.next_deadline(),
            self.fetchers.next_deadline(),
            self.isr.next_deadline(),
            self.moves.next_deadline(),
            self.placements.next_deadline(),
            self.delayed_deletions.next_deadline(),
            self.cleaner.next_deadline(),
            (self.tail.bytes() > 0).then_some(self.next_tail_expiration),
        ]
        .into_iter()
        .flatten()
        .chain(fixed)
        .min()
    }

    pub(crate) fn controller_moved(&mut self) {
        self.isr.controller_moved();
    }

    /// Returns an offset of each partition in a log directory, for a checkpoint.
    fn offsets_in(&self, dir: &Path, offset: impl Fn(&Partition) -> Option<Offset>) -> Offsets {
        let known = self.written().filter_map(|p| Some((p, offset(p)?)));
        let in_dir = known.filter(|(p, _)| p.log.dir().parent() == Some(dir));
        in_dir.map(|(p, offset)| (p.log_name(), offset)).collect_map()
    }

    /// Gives the followers of all partitions the whole `replica.lag.time.max.ms`, because they could not fetch before.
    pub(crate) fn await_followers(&mut self, now: Now) {
        for key in &self.index.lagging {
            if let Some(partition) = self.partitions.get_mut(key) {
                partition.await_followers(now);
            }
        }
    }

    /// Removes the state of producers that have been idle for `producer.id.expiration.ms`.
    fn expire_producers(&mut self, now: Now) {
        for key in &self.index.written {
            if let Some(partition) = self.partitions.get_mut(key) {
                partition.log.expire_producers(now);
            }
        }
    }

    /// Closes all logs and writes the checkpoints for a clean start to each directory.
    pub(crate) fn close(mut self, disk: &dyn Disk, dirs: &[PathBuf]) -> Result<(), LogError> {
        // The checkpoints are built from the index, so it must be up to date.
        for key in std::mem::take(&mut self.touched) {
            self.index.update(key, self.partitions.get(&key).map(Box::as_ref));
        }

        // The offsets are read now, and written only after the logs are on disk.
        let checkpoints: Vec<_> = dirs.iter().flat_map(|dir| self.final_checkpoints(dir)).collect();

        // One sync for each directory is much faster than one for each log.
        let closing = kr_log::Closing::for_logs(self.index.written.len());
        for partition in std::mem::take(&mut self.partitions).into_values() {
            partition.log.close_unsynced(closing)?;
        }
        for dir in dirs {
            let synced = disk.sync_all(dir);
            synced.map_err(|source| LogError::Io { action: "sync", path: dir.clone(), source })?;
        }

        for (path, offsets) in checkpoints {
            checkpoint::write_offsets(disk, &path, &offsets)?;
        }
        for (_, delayed_deletions) in self.delayed_deletions.dirs {
            let _ = disk.remove_dir_all(&delayed_deletions);
        }

        // The checkpoints must be durable before the clean-shutdown file is written.
        for dir in dirs {
            disk.sync_dir(dir).map_err(|source| LogError::Io {
                action: "sync",
                path: dir.clone(),
                source,
            })?;
        }
        Ok(())
    }

    /// Returns the paths and contents of the checkpoints for a clean start from a directory.
    fn final_checkpoints(&self, dir: &Path) -> Vec<(PathBuf, Offsets)> {
        let high_watermarks = self.offsets_in(dir, |p| Some(p.high_watermark()));
        let log_starts = self.offsets_in(dir, |p| start_to_checkpoint(&p.log));
        // After a clean shutdown, each log is durable up to its end.
        let recovery_points = self.offsets_in(dir, |p| Some(p.log.end_offset()));
        let mut checkpoints = vec![
            (dir.join(layout::HIGH_WATERMARK_CHECKPOINT), high_watermarks),
            (dir.join(layout::LOG_START_CHECKPOINT), log_starts),
            (dir.join(layout::RECOVERY_POINT_CHECKPOINT), recovery_points),
        ];

        let cleaned = self.offsets_in(dir, |p| p.log.cleaned_to());
        if !cleaned.is_empty() {
            checkpoints.push((dir.join(layout::CLEANER_CHECKPOINT), cleaned));
        }
        checkpoints
    }
}

/// Returns the log start offset if the name of the first segment is not enough to restore it.
///
/// This includes an empty log, because a follower replaces its segment if the leader's first batch begins below the start.
fn start_to_checkpoint(log: &Log) -> Option<Offset> {
    let start = log.start_offset();
    let is_emptied = start == log.end_offset() && start > Offset::ZERO;
    (is_emptied || start > log.first_segment_base()).then_some(start)
}

/// Log cleanings of a broker.
#[derive(Debug, Default)]
pub(crate) struct Cleaner {
    next_check: Option<Mono>,
    running: BTreeMap<CleaningToken, RunningCleaning>,
    next_token: u64,
    /// Logs that cannot be cleaned because they contain unreadable data.
    uncleanable: BTreeSet<PartitionKey>,
}

/// Cleaning that the driver is running.
#[derive(Debug)]
struct RunningCleaning {
    key: PartitionKey,
    dir: PathBuf,
    id: CleaningId,
}

impl Cleaner {
    pub(crate) fn new(now: Now) -> Self {
        Self { next_check: Some(now.mono), ..Self::default() }
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.next_check
    }

    /// Returns true if a log may be cleaned now. Its directory may still be in use by the cleaning of a deleted log
    /// with the same name.
    fn may_clean(&self, partition: &Partition) -> bool {
        let dir = partition.log.dir();
        partition.log.config().cleanup.compact
            && !self.uncleanable.contains(&partition.key)
            && self.running.values().all(|running| running.dir != dir)
    }
}

/// ISR changes that the controller has not confirmed.
#[derive(Debug, Default)]
pub(crate) struct IsrSender {
    dirty: BTreeSet<PartitionKey>,
    in_flight: Option<BTreeSet<PartitionKey>>,
    retry_at: Option<Mono>,
}

impl IsrSender {
    /// Schedules the ISR change of a partition.
    pub(crate) fn dirty(&mut self, key: PartitionKey) {
        self.dirty.insert(key);
    }

    /// Sends waiting changes to the new controller immediately.
    pub(crate) fn controller_moved(&mut self) {
        self.retry_at = None;
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        let has_unsent_changes = self.in_flight.is_none() && !self.dirty.is_empty();
        if has_unsent_changes { self.retry_at } else { None }
    }
}

/// Files to delete, with their deadlines.
#[derive(Debug, Default)]
pub(crate) struct DelayedDeletions {
    /// Directories of deleted replicas.
    pub(super) dirs: BTreeSet<(Mono, PathBuf)>,
    /// Logs with deleted segments.
    logs: BTreeSet<(Mono, PartitionKey)>,
}

impl DelayedDeletions {
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        let dirs = self.dirs.first().map(|(at, _)| *at);
        dirs.into_iter().chain(self.logs.first().map(|(at, _)| *at)).min()
    }
}

/// All copies in progress.
#[derive(Debug, Default)]
pub(crate) struct Moves {
    copies: BTreeMap<PartitionKey, LogCopy>,
    next_at: Option<Mono>,
}

/// Copy of a log in another directory.
#[derive(Debug)]
struct LogCopy {
    log: Log,
    /// Number of truncations of the original that were applied to the copy.
    truncations: u64,
}

impl Moves {
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        if self.copies.is_empty() { None } else { self.next_at }
    }

    /// Returns the copy of a partition's log.
    pub(crate) fn copy(&self, key: PartitionKey) -> Option<&Log> {
        self.copies.get(&key).map(|copy| &copy.log)
    }

    /// Removes the copies in a failed directory.
    pub(super) fn give_up(&mut self, dir: &Path) {
        self.copies.retain(|_, copy| !copy.log.dir().starts_with(dir));
    }
}
