//! Ages of outdated values. The snapshot keeps the last response about each object, also after its polls have stopped
//! or failed. A value is current for a few intervals of its poll ([`crate::poller::schedule`]). After that, pages show
//! it with its age, and explanations do not rely on it.
//!
//! Ages count from the time of the snapshot, so they hold for the past as well.

use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_wire::ids::NodeId;

use super::ClusterState;
use crate::snapshot::{Source, Time};

/// Time for which a value is current that is polled every one or two seconds.
pub const OFFSETS_CURRENT: Duration = Duration::from_secs(10);
/// Time for which a value is current that is polled every 5 or 10 seconds, such as the lag of a group.
pub const DETAILS_CURRENT: Duration = Duration::from_secs(25);
/// Time for which sizes are current, which are polled once a minute.
const SIZES_CURRENT: Duration = Duration::from_secs(150);

impl ClusterState {
    /// Returns the age of a value if it is no longer current.
    pub fn outdated(&self, as_of: Time, current_for: Duration) -> Option<Duration> {
        Some(self.now.since(as_of)).filter(|age| *age >= current_for)
    }

    /// Returns true if the snapshot follows the metadata log, which reports every change of topics and configs. Moments
    /// before the start of the screen come from the log alone.
    pub fn follows_log(&self) -> bool {
        self.traffic.is_exact || self.is_before_start()
    }

    /// Returns true for a moment before the start of the screen. Its data is valid until the next record of the log.
    pub fn is_before_start(&self) -> bool {
        // The running screen asks the controllers for the quorum, even while it follows the log.
        self.quorum.as_ref().is_some_and(|seen| seen.source == Source::MetadataLog)
    }

    /// Returns the age of the offsets of a partition's replicas, if they are outdated.
    pub fn ends_age(&self, partition: &TopicPartition) -> Option<Duration> {
        self.outdated(self.ends.get(partition)?.latest.as_of, OFFSETS_CURRENT)
    }

    /// Returns the age of a partition's eligible leader replicas, if they are outdated.
    pub fn elr_age(&self, partition: &TopicPartition) -> Option<Duration> {
        let seen = self.elr.get(partition)?;
        if self.follows_log() { None } else { self.outdated(seen.as_of, DETAILS_CURRENT) }
    }

    /// Returns the age of a topic's configs, if they are outdated.
    pub fn config_age(&self, topic: &str) -> Option<Duration> {
        let seen = self.configs.get(topic)?;
        if self.follows_log() { None } else { self.outdated(seen.as_of, DETAILS_CURRENT) }
    }

    /// Returns the age of a broker's last response about itself, if it is outdated. Fenced brokers are not asked.
    pub fn pulse_age(&self, broker: NodeId) -> Option<Duration> {
        self.outdated(self.pulses.get(&broker)?.as_of, OFFSETS_CURRENT)
    }

    /// Returns the age of the last connection attempt to a broker, if it is outdated.
    pub fn reach_age(&self, broker: NodeId) -> Option<Duration> {
        self.outdated(self.reach.get(&broker)?.as_of, DETAILS_CURRENT)
    }

    /// Returns the age of a broker's log directories, if they are outdated.
    pub fn disks_age(&self, broker: NodeId) -> Option<Duration> {
        self.outdated(self.disks.get(&broker)?.as_of, SIZES_CURRENT)
    }

    /// Returns the age of the oldest outdated part of a topic's size.
    pub fn topic_size_age(&self, topic: &str) -> Option<Duration> {
        let columns = &self.topic(topic)?.columns;
        let hosts = |id: NodeId| columns.partitions().any(|(_, partition)| partition.replicas.contains(&id));
        let age_if_hosting = |id: &NodeId| {
            let age = self.disks_age(*id)?;
            hosts(*id).then_some(age)
        };
        self.disks.keys().filter_map(age_if_hosting).max()
    }

    /// Returns the age of the list of groups, if it is outdated.
    pub fn group_list_age(&self) -> Option<Duration> {
        self.outdated(self.groups.as_ref()?.as_of, DETAILS_CURRENT)
    }

    /// Returns the age of a group's details if they are outdated, or if the last request for them failed.
    pub fn group_age(&self, id: &str) -> Option<Duration> {
        let has_failed = self.diagnosis.undescribed.contains_key(id);
        let current_for = if has_failed { Duration::ZERO } else { DETAILS_CURRENT };
        self.outdated(self.group_details.get(id)?.latest.as_of, current_for)
    }
}
