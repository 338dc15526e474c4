//! Assigns and opens the replicas of a broker after metadata has changed.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use kr_log::{Log, LogConfig, OpenLog, Recovered};
use kr_metadata::configs::Scope;
use kr_metadata::{Delta, PartitionDelta, ResourceType, Topic};
use kr_wire::ids::{NodeId, Offset, PartitionId, TopicId};

use super::leftovers::Leftover;
use super::log_config::PartitionSettings;
use super::partition::{Assignment, Partition, Turn};
use super::storage::LogLocation;
use super::{ReplicaDriver, start_to_checkpoint};
use crate::network::advertised::node_endpoint;
use crate::output::Level;
use crate::partition_key::PartitionKey;

impl ReplicaDriver<'_> {
    /// Updates the partitions of this broker for committed metadata.
    pub(crate) fn publish_to_replicas(&mut self, delta: &Delta) {
        let node_id = self.env.config.node_id;
        let deleted = delta.deleted.iter().flat_map(|topic| {
            topic.partitions.keys().map(|index| (key_of(topic.id, *index), Leftover::TopicDeleted(topic.id)))
        });
        let elsewhere = delta.partitions.iter().filter(|change| !change.after.replicas.contains(&node_id));
        let unassigned =
            elsewhere.map(|change| (key_of(change.topic_id, change.partition), Leftover::Unassigned));
        self.delete_replicas(deleted.chain(unassigned));

        delta.partitions.iter().for_each(|change| self.assign_if_hosted(change));
        if !delta.configs.is_empty() {
            self.reconfigure_logs(delta);
        }
        if !delta.brokers.is_empty() {
            self.brokers_changed(&delta.brokers);
        }
    }

    /// Passes the state of a partition to its replica, if this broker has to host one.
    pub(super) fn assign_if_hosted(&mut self, change: &PartitionDelta) {
        if change.after.replicas.contains(&self.env.config.node_id) {
            let key = key_of(change.topic_id, change.partition);
            self.assign_replica(key, &change.topic, Arc::clone(&change.after));
        }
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
        // After a fatal error, the next log would probably fail too.
        if self.env.has_stopped {
            return false;
        }
        let settings = self.partition_settings(topic);
        let Some((mut log, high_watermark)) = self.open_log(key, topic, &settings.log) else { return false };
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
        if let Some(to) = self.replicas.found.interrupted_moves.remove(&key) {
            self.move_log(key, &to);
        }
        true
    }

    /// Opens the log of a partition with the data from the checkpoints, and returns it with its high watermark. If that
    /// fails, its log directory goes offline, or the node stops.
    fn open_log(&mut self, key: PartitionKey, topic: &str, config: &LogConfig) -> Option<(Log, Offset)> {
        let LogLocation { dir, saved } = self.locate_log(key, topic)?;
        let is_new = saved.is_none();
        let saved = saved.unwrap_or_default();
        let high_watermark = saved.high_watermark.unwrap_or(Offset::ZERO);

        let open = self.open_at(key, dir, config.clone(), saved.recovery_point.unwrap_or(Offset::ZERO));
        let open =
            OpenLog { clean: self.replicas.were_clean(), log_start: saved.log_start, high_watermark, ..open };
        #[cfg(feature = "mutants")]
        kr_log::mutants::plant(self.env.config.mutants.log);
        let opened =
            if is_new { Log::open_new(open).map(|log| (log, Recovered::default())) } else { Log::open(open) };

        match opened {
            Ok((mut log, recovered)) => {
                let is_beyond_log = saved.highest() > Some(log.end_offset());
                let lacks_start = start_to_checkpoint(&log) > saved.log_start;
                self.replicas.found.has_outdated_checkpoint |= is_beyond_log || lacks_start;
                #[cfg(feature = "mutants")]
                if self.env.config.mutants.keeps_deleted_checkpoints {
                    let _ = log.advance_start(saved.log_start.unwrap_or(Offset::ZERO));
                }
                if let Some(offset) = saved.cleaned_to {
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
        for key in self.replicas.index.incomplete_isr.clone() {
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
}

fn key_of(topic: TopicId, partition: PartitionId) -> PartitionKey {
    PartitionKey { topic, partition }
}
