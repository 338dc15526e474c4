//! Selection of logs to compact, and installation of cleaned segments (Kafka: `LogCleaner`, `LogCleanerManager`).
//!
//! The driver performs the work: [`Output::Clean`] passes it a [`Cleaning`], and [`Event::Cleaned`] returns it when a
//! segment is complete.
//!
//! [`Event::Cleaned`]: crate::Event::Cleaned

use kr_log::{CleanerLimits, Cleaning, CleaningStep, Dirt, LogError, layout};
use rand_chacha::rand_core::Rng;

use super::{ReplicaDriver, RunningCleaning};
use crate::env::FlushPurpose;
use crate::event::CleaningToken;
use crate::output::{Level, Output};
use crate::partition_key::PartitionKey;

impl ReplicaDriver<'_> {
    /// Starts to clean the logs with the highest dirty ratios, up to the number of cleaner threads, if a check is due.
    pub(crate) fn tick_cleaner(&mut self) {
        let now = self.env.now.mono;
        if self.replicas.cleaner.next_check.is_some_and(|at| at > now) {
            return;
        }
        let scope = self.view().configs();
        let backoff = u64::try_from(scope.broker_i64("log.cleaner.backoff.ms")).unwrap_or_default();
        let threads = match scope.broker_bool("log.cleaner.enable") {
            true => usize::try_from(scope.broker_i64("log.cleaner.threads")).unwrap_or_default(),
            false => 0,
        };
        while self.replicas.cleaner.running.len() < threads {
            if !self.clean_dirtiest(threads) {
                break;
            }
        }
        self.checkpoint_cleaned();
        // A backoff of 0 would cause an endless loop.
        let backoff = std::time::Duration::from_millis(backoff.max(1));
        self.replicas.cleaner.next_check = Some(now + backoff);
    }

    /// Starts to clean the log with the highest dirty ratio. Returns `false` if there is none.
    fn clean_dirtiest(&mut self, threads: usize) -> bool {
        let now = self.env.now;
        let Some((key, dirt)) = self.dirtiest() else { return false };
        let (limits, max_bytes_per_second) = self.cleaner_limits(threads);
        let seed = self.env.rng.next_u64();
        let replicas = &mut *self.replicas;
        let Some(partition) = replicas.partitions.get_mut(&key) else { return false };
        let cleaning = match partition.log.begin_cleaning(&dirt, limits, seed, now) {
            Ok(cleaning) => cleaning,
            Err(error) => {
                replicas.cleaner.uncleanable.insert(key);
                self.env.log(Level::Warn, format!("cannot clean a log: {error}"));
                return true;
            }
        };
        self.hand_to_driver(key, Box::new(cleaning), max_bytes_per_second);
        true
    }

    fn hand_to_driver(&mut self, key: PartitionKey, cleaning: Box<Cleaning>, max_bytes_per_second: f64) {
        let cleaner = &mut self.replicas.cleaner;
        let token = CleaningToken(cleaner.next_token);
        cleaner.next_token += 1;
        let running = RunningCleaning { key, dir: cleaning.dir().to_owned(), id: cleaning.id() };
        cleaner.running.insert(token, running);
        self.env.out.push_back(Output::Clean { token, cleaning, max_bytes_per_second });
    }

    /// Returns the log with the highest dirty ratio among those that exceed their minimum or their maximum compaction
    /// lag.
    fn dirtiest(&mut self) -> Option<(PartitionKey, Dirt)> {
        let mut dirtiest: Option<(PartitionKey, Dirt)> = None;
        let mut unreadable = Vec::new();
        let scope = self.quorum.view(self.env).configs();
        let replicas = &*self.replicas;
        for partition in replicas.written().filter(|partition| replicas.cleaner.may_clean(partition)) {
            let dirt = match partition.log.dirt(partition.last_stable_offset(), self.env.now) {
                Ok(dirt) => dirt,
                Err(error) => {
                    unreadable.push((partition.key, error));
                    continue;
                }
            };
            let least =
                scope.topic(&partition.topic, "min.cleanable.dirty.ratio").trim().parse().unwrap_or(0.5);
            let is_dirty = dirt.cleanable_bytes > 0 && (dirt.is_overdue || dirt.ratio() > least);
            if is_dirty && dirtiest.is_none_or(|(_, other)| dirt.ratio() > other.ratio()) {
                dirtiest = Some((partition.key, dirt));
            }
        }
        for (key, error) in unreadable {
            self.replicas.cleaner.uncleanable.insert(key);
            self.env.log(Level::Warn, format!("cannot clean a log: {error}"));
        }
        dirtiest
    }

    /// Returns the memory limits and the maximum bytes per second of one cleaner thread.
    fn cleaner_limits(&self, threads: usize) -> (CleanerLimits, f64) {
        let scope = self.view().configs();
        let share = |key| usize::try_from(scope.broker_i64(key)).unwrap_or_default() / threads.max(1);
        let ratio = |key| scope.broker(key).and_then(|value| value.trim().parse::<f64>().ok());
        let default = CleanerLimits::default();
        let limits = CleanerLimits {
            dedupe_buffer_bytes: share("log.cleaner.dedupe.buffer.size"),
            load_factor: ratio("log.cleaner.io.buffer.load.factor").unwrap_or(default.load_factor),
            io_buffer_bytes: share("log.cleaner.io.buffer.size"),
        };
        let rate = ratio("log.cleaner.io.max.bytes.per.second").unwrap_or(f64::MAX);
        (limits, rate / threads.max(1) as f64)
    }

    /// Handles a completed segment, the end of a cleaning, or its failure. A completed segment is installed in the log,
    /// and an unfinished cleaning goes back to the driver.
    pub(crate) fn cleaned(
        &mut self,
        token: CleaningToken,
        result: Result<(Box<Cleaning>, CleaningStep), LogError>,
    ) {
        let replicas = &mut *self.replicas;
        let Some(RunningCleaning { key, id, .. }) = replicas.cleaner.running.remove(&token) else { return };
        let partition = replicas.partitions.get_mut(&key);
        let Some(partition) = partition.filter(|partition| partition.log.is_cleaned_by(id)) else {
            // The log was truncated or deleted in the meantime.
            if let Some(partition) = replicas.partitions.get_mut(&key) {
                partition.log.end_cleaning();
            }
            if let Ok((cleaning, _)) = result {
                cleaning.discard();
            }
            return;
        };

        let label = format!("{}-{}", partition.topic, key.partition);
        match result {
            Ok((_, CleaningStep::Finished { cleaned_to })) => {
                partition.log.set_cleaned_to(cleaned_to);
                self.end_cleaning(key);
            }
            Ok((cleaning, CleaningStep::Segment(segment))) => {
                if let Err(error) = partition.log.install_cleaned(&segment, self.env.now) {
                    return self.storage_failed(&error, &format!("replace the segments of {label}"));
                }
                self.schedule_reap(key);
                let threads = self.view().configs().broker_i64("log.cleaner.threads");
                let (_, max_bytes_per_second) = self.cleaner_limits(usize::try_from(threads).unwrap_or(1));
                self.hand_to_driver(key, cleaning, max_bytes_per_second);
            }
            Ok((cleaning, CleaningStep::Working { .. })) => {
                let unlimited_rate = f64::MAX;
                self.hand_to_driver(key, cleaning, unlimited_rate);
            }
            Err(error) => {
                partition.log.end_cleaning();
                // An I/O error may be temporary, but corrupt data stays unreadable.
                if matches!(error, LogError::Corrupt { .. }) {
                    replicas.cleaner.uncleanable.insert(key);
                }
                self.env.log(Level::Warn, format!("cannot clean {label}: {error}"));
            }
        }
    }

    /// Ends a cleaning: flushes the renamed files, and checks for the next log immediately.
    fn end_cleaning(&mut self, key: PartitionKey) {
        let now = self.env.now.mono;
        let replicas = &mut *self.replicas;
        replicas.cleaner.next_check = Some(now);
        let Some(partition) = replicas.partitions.get_mut(&key) else { return };
        partition.log.end_cleaning();
        match partition.log.unflushed() {
            Ok(Some(request)) => {
                self.env.flush(request.files, FlushPurpose::Partition { key, mark: request.mark });
            }
            Ok(None) => {}
            Err(error) => self.storage_failed(&error, "flush a cleaned log"),
        }
    }

    pub(super) fn checkpoint_cleaned(&mut self) {
        self.write_checkpoints(layout::CLEANER_CHECKPOINT, |partition| partition.log.durably_cleaned_to());
    }
}
