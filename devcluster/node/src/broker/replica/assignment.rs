//! Assigns, opens and deletes the replicas of a broker after metadata has changed.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use kr_log::{Log, LogConfig, OpenLog, Recovered};
use kr_metadata::configs::Scope;
use kr_metadata::{Delta, PartitionDelta, ResourceType, Topic};
use kr_wire::ids::{NodeId, Offset, PartitionId, TopicId};

use super::ReplicaDriver;
use super::log_config::PartitionSettings;
use super::partition::{Assignment, Partition, Turn};
use super::preload::OpenedLog;
use crate::log_dirs::LogLocation;
use crate::network::advertised::node_endpoint;
use crate::output::Level;
use crate::partition_key::PartitionKey;

/// Maximum number of logs opened per turn.
const OPENED_PER_TURN: usize = 64;

impl ReplicaDriver<'_> {
    /// Updates the partitions of this broker for committed metadata.
    pub(crate) fn publish_to_replicas(&mut self, delta: &Delta) {
        for topic in &delta.deleted {
            for partition in topic.partitions.keys() {
                self.delete_replica(key_of(topic.id, *partition));
            }
        }
        delta.partitions.iter().for_each(|change| self.partition_changed(change));
        if !delta.configs.is_empty() {
            self.reconfigure_logs(delta);
        }
        if !delta.brokers.is_empty() {
            self.brokers_changed(&delta.brokers);
        }
    }

    /// Assigns or deletes the replica of a partition.
    pub(crate) fn partition_changed(&mut self, change: &PartitionDelta) {
        let key = key_of(change.topic_id, change.partition);
        if !change.after.replicas.contains(&self.env.config.node_id) {
            return self.delete_replica(key);
        }
        self.assign_replica(key, &change.topic, Arc::clone(&change.after));
    }

    fn assign_replica(&mut self, key: PartitionKey, topic: &Arc<str>, assignment: Assignment) {
        if self.replicas.get(key).is_none() && !self.open_replica(key, topic) {
            return;
        }
        let now = self.env.now;
        let Some(partition) = self.replicas.touch(key) else { return };
        let (turn, failed) = match partition.assign(assignment, now) {
            Ok(turn) => (turn, None),
            Err(error) => (Turn::Waits, Some(error)),
        };
        let leader = partition.assignment.leader;
        match turn {
            // The high watermark may have waited for a replica that left the ISR.
            Turn::Stays => self.advance_high_watermark(key),
            Turn::Leads => {
                self.replicas.fetchers.remove(key);
                self.advance_high_watermark(key);
            }
            Turn::Follows => {
                let leader = leader.expect("a follower has a leader");
                self.replicas.fetchers.follow(key, leader);
            }
            Turn::Waits => self.replicas.fetchers.remove(key),
        }
        if let Some(error) = failed {
            self.storage_failed(&error, &format!("write the log of {topic}-{}", key.partition));
        }
        // The directory may be unknown to the controller.
        self.log_placed(key);
    }

    fn open_replica(&mut self, key: PartitionKey, topic: &Arc<str>) -> bool {
        let ahead = self.replicas.preload.take(key);
        let Some((mut log, high_watermark)) = ahead.or_else(|| self.open_log(key, topic)) else {
            return false;
        };
        let settings = self.partition_settings(topic);
        log.set_config(settings.log);
        let mut partition = Partition::new(
            self.env.config.node_id,
            Arc::clone(topic),
            key,
            log,
            high_watermark,
            settings.min_isr,
        );
        partition.flush_interval = settings.flush_interval;
        self.replicas.index.update(key, Some(&partition));
        self.replicas.partitions.insert(key, Box::new(partition));
        if let Some(to) = self.env.log_dirs.take_interrupted(key) {
            self.move_log(key, &to);
        }
        true
    }

    /// Opens the log of a partition with the data from the checkpoints, and returns it with its high watermark. If that
    /// fails, its log directory goes offline, or the node stops.
    fn open_log(&mut self, key: PartitionKey, topic: &str) -> Option<OpenedLog> {
        let name = (topic.to_owned(), key.partition);
        let config = LogConfig::clone(&self.partition_settings(topic).log);
        let LogLocation { dir, is_new, is_stray } = self.locate_log(key, topic)?;

        // The checkpoints identify logs by topic name and describe the logs at startup. They must not be used for a
        // later log of a new topic with the same name.
        let found = &mut self.replicas.found;
        let unless_stray = |offset: Option<Offset>| if is_stray { None } else { offset };
        let recovery_point = unless_stray(found.recovery_points.remove(&name));
        let high_watermark = unless_stray(found.high_watermarks.remove(&name)).unwrap_or(Offset::ZERO);
        let log_start = unless_stray(found.log_starts.remove(&name));
        let cleaned_to = unless_stray(found.cleaned.remove(&name));
        let clean = found.clean.is_some();

        let open = self.open_at(key, dir, config, recovery_point.unwrap_or(Offset::ZERO));
        let open = OpenLog { clean, log_start, high_watermark, ..open };
        #[cfg(feature = "mutants")]
        kr_log::mutants::plant(self.env.config.mutants.log);
        let opened =
            if is_new { Log::open_new(open).map(|log| (log, Recovered::default())) } else { Log::open(open) };

        match opened {
            Ok((mut log, recovered)) => {
                if let Some(offset) = cleaned_to {
                    log.set_cleaned_to(offset);
                }
                if recovered.truncated_bytes > 0 {
                    let message = format!(
                        "recovered {topic}-{}: {} bytes of a torn tail cut off",
                        key.partition, recovered.truncated_bytes
                    );
                    self.env.log(Level::Warn, message);
                }
                for file in recovered.repaired {
                    let message = format!("{} was damaged or missing and is rebuilt", file.display());
                    self.env.log(Level::Warn, message);
                }
                Some((log, high_watermark))
            }
            Err(error) => {
                self.storage_failed(&error, &format!("open the log of {topic}-{}", key.partition));
                None
            }
        }
    }

    /// Returns the parameters for opening a log as after a crash.
    pub(super) fn open_at(
        &self,
        key: PartitionKey,
        dir: PathBuf,
        config: LogConfig,
        recovery_point: Offset,
    ) -> OpenLog {
        OpenLog {
            disk: Arc::clone(&self.env.disk),
            dir,
            topic_id: key.topic,
            config,
            tail: self.replicas.tail.clone(),
            clean: false,
            recovery_point,
            log_start: None,
            high_watermark: Offset::ZERO,
            now: self.env.now,
        }
    }

    /// Stops a replica that is no longer assigned to this broker. Its files are deleted later.
    fn delete_replica(&mut self, key: PartitionKey) {
        self.cancel_move(key);
        let id = self.env.random_uuid();
        let Some(partition) = self.replicas.partitions.remove(&key) else { return };
        self.replicas.fetchers.remove(key);
        self.replicas.touched.insert(key);
        let label = format!("{}-{}", partition.topic, key.partition);
        match partition.log.mark_deleted(id) {
            Ok(Some(dir)) => self.schedule_dir_deletion(dir),
            Ok(None) => {}
            Err(error) => self.storage_failed(&error, &format!("delete the log of {label}")),
        }
    }

    /// Applies changed configs of topics or brokers to the partitions.
    fn reconfigure_logs(&mut self, delta: &Delta) {
        let image = self.quorum.image();
        let mut topics: Vec<&Topic> = if delta.configs.iter().any(|(kind, _)| *kind == ResourceType::Broker) {
            image.topics().collect()
        } else {
            let named = delta.configs.iter().filter(|(kind, _)| *kind == ResourceType::Topic);
            named.filter_map(|(_, name)| image.topic_by_name(name)).collect()
        };
        // Partitions of new topics were opened with these configs.
        let created: BTreeSet<TopicId> = delta.created.iter().copied().collect();
        topics.retain(|topic| !created.contains(&topic.id));
        let keys =
            topics.iter().flat_map(|topic| topic.partitions.keys().map(|index| key_of(topic.id, *index)));
        let hosted = keys.filter_map(|key| self.replicas.get(key));
        let hit: Vec<(PartitionKey, Arc<str>)> = hosted.map(|p| (p.key, p.topic.clone())).collect();
        for (key, topic) in hit {
            let settings = self.partition_settings(&topic);
            let Some(partition) = self.replicas.touch(key) else { continue };
            partition.log.set_config(settings.log);
            partition.min_isr = settings.min_isr;
            partition.flush_interval = settings.flush_interval;
            self.advance_high_watermark(key);
        }
    }

    /// Handles changed brokers. They may affect high watermarks and the ISRs that replicas may join.
    fn brokers_changed(&mut self, changed: &[NodeId]) {
        let image = self.quorum.image();
        for id in changed {
            let address = image.broker(*id).and_then(node_endpoint).map(|e| (e.host.clone(), e.port));
            self.replicas.fetchers.moved(*id, address);
        }
        // If all replicas are in sync, none can join, and the high watermark does not depend on brokers.
        for key in self.replicas.index.under_replicated.clone() {
            for id in changed {
                self.try_expand_isr(key, *id);
            }
            self.advance_high_watermark(key);
        }
    }

    /// Returns the settings for the partitions of a topic.
    fn partition_settings(&mut self, topic: &str) -> PartitionSettings {
        let configs = self.quorum.image().configs();
        let scope = Scope { configs, node: self.env.config.node_id, static_config: &self.env.properties };
        self.replicas.last_settings.of(topic, &scope)
    }

    /// Schedules the logs that must be opened before the broker takes part.
    pub(crate) fn expect_logs(&mut self, delta: &Delta) {
        self.replicas.preload.expect(delta, self.env.config.node_id, &self.env.log_dirs, self.env.now.mono);
    }

    /// Opens the next group of logs before the broker takes part.
    pub(crate) fn open_logs_ahead(&mut self) {
        for _ in 0..OPENED_PER_TURN {
            let Some((key, topic)) = self.replicas.preload.next(self.env.now.mono) else { return };
            let Some(opened) = self.open_log(key, &topic) else { return };
            self.replicas.preload.add(key, opened);
        }
    }
}

fn key_of(topic: TopicId, partition: PartitionId) -> PartitionKey {
    PartitionKey { topic, partition }
}
