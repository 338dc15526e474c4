//! Configs of streams groups: those of the broker, and those that a group sets for itself.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_kafka::configs::list;

use super::{EffectiveTimes, GroupTimes, millis};
use crate::group::cluster_metadata::ClusterMetadata;

/// `group.streams.*`: configs of a broker for the streams protocol (KIP-1071). The defaults are those of Kafka.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamsConfig {
    /// Timeouts and intervals.
    pub times: GroupTimes,
    /// `group.streams.initial.rebalance.delay.ms`: time that an empty group waits for more members.
    pub initial_rebalance_delay: Duration,
    /// `group.streams.max.size`: further members are rejected with GROUP_MAX_SIZE_REACHED.
    pub max_size: usize,
    /// `group.streams.num.standby.replicas`
    pub standby_replicas: usize,
    /// `group.streams.max.standby.replicas`: limit for groups.
    pub max_standby_replicas: usize,
    /// `group.streams.rack.aware.assignment.tags`: client tags that members must have. The sticky assignor ignores
    /// them.
    pub rack_aware_tags: Vec<String>,
}

impl Default for StreamsConfig {
    fn default() -> Self {
        Self {
            times: GroupTimes::default(),
            initial_rebalance_delay: Duration::from_secs(3),
            max_size: i32::MAX as usize,
            standby_replicas: 0,
            max_standby_replicas: 2,
            rack_aware_tags: Vec::new(),
        }
    }
}

/// Configs that apply to one streams group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StreamsSettings {
    pub(crate) times: EffectiveTimes,
    pub(crate) initial_rebalance_delay: Duration,
    pub(crate) standby_replicas: usize,
    pub(crate) rack_aware_tags: Vec<String>,
}

impl StreamsConfig {
    /// Returns the configs of a group: its own within the limits of the broker, or else those of the broker.
    pub(crate) fn of_group(&self, group: &str, cluster: &ClusterMetadata) -> StreamsSettings {
        let own = |key: &str| cluster.group_config(group, key);
        let delay = own("streams.initial.rebalance.delay.ms").and_then(millis);
        let standbys =
            own("streams.num.standby.replicas").and_then(|value| value.trim().parse::<usize>().ok());

        StreamsSettings {
            times: self.times.of_group("streams", group, cluster),
            initial_rebalance_delay: delay.unwrap_or(self.initial_rebalance_delay),
            standby_replicas: standbys
                .map_or(self.standby_replicas, |own| own.min(self.max_standby_replicas)),
            rack_aware_tags: match own("streams.rack.aware.assignment.tags") {
                Some(tags) => list(tags).map(str::to_owned).collect(),
                None => self.rack_aware_tags.clone(),
            },
        }
    }
}

impl StreamsSettings {
    /// Configs that change the assignment, as a group records them.
    pub(crate) fn assignment_configs(&self) -> BTreeMap<&'static str, String> {
        let mut configs = BTreeMap::from([("num.standby.replicas", self.standby_replicas.to_string())]);
        if !self.rack_aware_tags.is_empty() {
            configs.insert("rack.aware.assignment.tags", self.rack_aware_tags.join(","));
        }
        configs
    }
}
