//! Configs of the group coordinator, each with its Kafka name.

mod assignor;
mod streams;

use std::ops::RangeInclusive;
use std::time::Duration;

pub use assignor::Assignor;
pub use streams::StreamsConfig;
pub(crate) use streams::StreamsSettings;

use crate::group::cluster_metadata::ClusterMetadata;

/// Group configs of a broker. The defaults are those of Kafka.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupConfig {
    /// `group.min.session.timeout.ms`: shorter session timeouts are rejected with INVALID_SESSION_TIMEOUT.
    pub min_session_timeout: Duration,
    /// `group.max.session.timeout.ms`: longer session timeouts are rejected with INVALID_SESSION_TIMEOUT.
    pub max_session_timeout: Duration,
    /// `group.initial.rebalance.delay.ms`: time that an empty group waits for more members.
    pub initial_rebalance_delay: Duration,
    /// `group.max.size`: further members are rejected with GROUP_MAX_SIZE_REACHED.
    pub max_size: usize,
    /// Maximum time that the first JoinGroup of a member may wait (Kafka: `CLASSIC_GROUP_NEW_MEMBER_JOIN_TIMEOUT_MS`).
    pub new_member_join_timeout: Duration,
    /// `offset.metadata.max.bytes`: longer metadata is rejected with OFFSET_METADATA_TOO_LARGE.
    pub offset_metadata_max_bytes: usize,
    /// `offsets.retention.minutes`: age at which the offsets of an unused group expire.
    pub offsets_retention: Duration,
    /// `offsets.retention.check.interval.ms`: interval between two checks for expired offsets.
    pub offsets_retention_check_interval: Duration,
    /// `offsets.commit.timeout.ms`: maximum time that a request waits for its records to be replicated.
    pub offsets_commit_timeout: Duration,
    /// `group.consumer.*`: configs of the consumer protocol.
    pub consumer: ConsumerConfig,
    /// `group.share.*`: settings of the share protocol.
    pub share: ShareGroupConfig,
    /// `group.streams.*`: configs of the streams protocol.
    pub streams: StreamsConfig,
    /// Planted bugs.
    #[cfg(any(test, feature = "mutants"))]
    pub mutants: crate::mutants::Mutants,
}

impl Default for GroupConfig {
    fn default() -> Self {
        Self {
            min_session_timeout: Duration::from_secs(6),
            max_session_timeout: Duration::from_secs(1800),
            initial_rebalance_delay: Duration::from_secs(3),
            max_size: i32::MAX as usize,
            new_member_join_timeout: Duration::from_secs(300),
            offset_metadata_max_bytes: 4096,
            offsets_retention: Duration::from_secs(10_080 * 60),
            offsets_retention_check_interval: Duration::from_secs(600),
            offsets_commit_timeout: Duration::from_secs(5),
            consumer: ConsumerConfig::default(),
            share: ShareGroupConfig::default(),
            streams: StreamsConfig::default(),
            #[cfg(any(test, feature = "mutants"))]
            mutants: crate::mutants::Mutants::default(),
        }
    }
}

/// Directions in which a group with members may change between the classic and the consumer protocol
/// (`group.consumer.migration.policy`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum MigrationPolicy {
    /// In both directions.
    #[default]
    Bidirectional,
    /// From the classic to the consumer protocol.
    Upgrade,
    /// From the consumer to the classic protocol.
    Downgrade,
    /// In neither direction.
    Disabled,
}

impl MigrationPolicy {
    /// Returns the policy with this name, ignoring case.
    pub fn from_name(name: &str) -> Option<Self> {
        let all = [
            ("bidirectional", Self::Bidirectional),
            ("upgrade", Self::Upgrade),
            ("downgrade", Self::Downgrade),
            ("disabled", Self::Disabled),
        ];
        all.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, policy)| policy)
    }

    /// Returns true if a classic group may become a consumer group.
    pub(crate) fn allows_upgrade(self) -> bool {
        matches!(self, Self::Bidirectional | Self::Upgrade)
    }

    /// Returns true if a consumer group may become a classic group.
    pub(crate) fn allows_downgrade(self) -> bool {
        matches!(self, Self::Bidirectional | Self::Downgrade)
    }
}

/// Configs of the consumer protocol (KIP-848). The defaults are those of Kafka.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerConfig {
    /// Timeouts and intervals.
    pub times: GroupTimes,
    /// `group.consumer.max.size`: further members are rejected with GROUP_MAX_SIZE_REACHED.
    pub max_size: usize,
    /// `group.consumer.assignors`: assignors that members may choose. The first one is the default. Never empty.
    pub assignors: Vec<Assignor>,
    /// `group.consumer.migration.policy`
    pub migration: MigrationPolicy,
}

impl Default for ConsumerConfig {
    fn default() -> Self {
        Self {
            times: GroupTimes::default(),
            max_size: i32::MAX as usize,
            assignors: vec![Assignor::Uniform, Assignor::Range],
            migration: MigrationPolicy::default(),
        }
    }
}

/// Effective configs of one consumer group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ConsumerSettings {
    pub(crate) times: EffectiveTimes,
    pub(crate) default_assignor: Assignor,
}

impl ConsumerConfig {
    /// Returns the effective configs of a group: its own values within the broker's limits, otherwise the broker's
    /// values.
    pub(crate) fn of_group(&self, group: &str, cluster: &ClusterMetadata) -> ConsumerSettings {
        ConsumerSettings {
            times: self.times.of_group("consumer", group, cluster),
            default_assignor: self.assignors.first().copied().unwrap_or(Assignor::Uniform),
        }
    }
}

/// Settings of the share protocol (KIP-932). The default is Kafka's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareGroupConfig {
    /// Timeouts and intervals.
    pub times: GroupTimes,
    /// `group.share.max.size`: members beyond it are refused with GROUP_MAX_SIZE_REACHED.
    pub max_size: usize,
    /// Time after which a request for state that was not answered is repeated. Kafka has an internal config for it,
    /// `group.share.initialize.retry.interval.ms`.
    pub initialize_retry_interval: Duration,
}

impl Default for ShareGroupConfig {
    fn default() -> Self {
        Self {
            times: GroupTimes::default(),
            max_size: 200,
            initialize_retry_interval: Duration::from_secs(30),
        }
    }
}

impl ShareGroupConfig {
    /// Returns the timeouts and intervals of a group.
    pub(crate) fn of_group(&self, group: &str, cluster: &ClusterMetadata) -> EffectiveTimes {
        self.times.of_group("share", group, cluster)
    }
}

/// Timeouts and intervals of the consumer, share or streams protocol. `PROTOCOL` is its name. The defaults are those of
/// Kafka.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupTimes {
    /// `group.PROTOCOL.session.timeout.ms`
    pub session_timeout: Duration,
    /// `group.PROTOCOL.min.session.timeout.ms` and `group.PROTOCOL.max.session.timeout.ms`: limits for the value in a
    /// group's own config.
    pub session_timeout_bounds: RangeInclusive<Duration>,
    /// `group.PROTOCOL.heartbeat.interval.ms`
    pub heartbeat_interval: Duration,
    /// `group.PROTOCOL.min.heartbeat.interval.ms` and `group.PROTOCOL.max.heartbeat.interval.ms`
    pub heartbeat_interval_bounds: RangeInclusive<Duration>,
    /// `group.PROTOCOL.assignment.interval.ms`: minimum time between two target assignments of a group.
    pub assignment_interval: Duration,
    /// `group.PROTOCOL.min.assignment.interval.ms` and `group.PROTOCOL.max.assignment.interval.ms`
    pub assignment_interval_bounds: RangeInclusive<Duration>,
}

impl Default for GroupTimes {
    fn default() -> Self {
        let secs = Duration::from_secs;
        Self {
            session_timeout: secs(45),
            session_timeout_bounds: secs(45)..=secs(60),
            heartbeat_interval: secs(5),
            heartbeat_interval_bounds: secs(5)..=secs(15),
            assignment_interval: secs(1),
            assignment_interval_bounds: Duration::ZERO..=secs(15),
        }
    }
}

/// Timeouts and intervals that apply to one group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct EffectiveTimes {
    pub(crate) session_timeout: Duration,
    pub(crate) heartbeat_interval: Duration,
    pub(crate) assignment_interval: Duration,
}

impl GroupTimes {
    /// Returns the times of a group: its own values within the broker's limits, otherwise the broker's values.
    fn of_group(&self, protocol: &str, group: &str, cluster: &ClusterMetadata) -> EffectiveTimes {
        let own = |key: &str, bounds: &RangeInclusive<Duration>| {
            let own = millis(cluster.group_config(group, &format!("{protocol}.{key}"))?)?;
            Some(own.min(*bounds.end()).max(*bounds.start()))
        };
        let dynamic_interval =
            cluster.broker_config(&format!("group.{protocol}.assignment.interval.ms")).and_then(millis);

        EffectiveTimes {
            session_timeout: own("session.timeout.ms", &self.session_timeout_bounds)
                .unwrap_or(self.session_timeout),
            heartbeat_interval: own("heartbeat.interval.ms", &self.heartbeat_interval_bounds)
                .unwrap_or(self.heartbeat_interval),
            assignment_interval: own("assignment.interval.ms", &self.assignment_interval_bounds)
                .or(dynamic_interval)
                .unwrap_or(self.assignment_interval),
        }
    }
}

/// Parses a config in milliseconds.
fn millis(text: &str) -> Option<Duration> {
    text.trim().parse().ok().map(Duration::from_millis)
}

#[cfg(test)]
mod tests {
    use kr_metadata::image::ResourceType;
    use kr_wire::ids::NodeId;

    use super::*;

    #[test]
    fn group_config_precedes_broker_config_which_precedes_cluster_default() {
        let seconds = |cluster: &ClusterMetadata| {
            GroupTimes::default().of_group("share", "g", cluster).assignment_interval.as_secs()
        };
        let key = "group.share.assignment.interval.ms";
        let steps = [
            (ResourceType::Broker, "2", key, "9000", 1),
            (ResourceType::Broker, "", key, "2000", 2),
            (ResourceType::Broker, "1", key, "3000", 3),
            (ResourceType::Group, "other", "share.assignment.interval.ms", "9000", 3),
            (ResourceType::Group, "g", "consumer.assignment.interval.ms", "9000", 3),
            (ResourceType::Group, "g", "share.assignment.interval.ms", "4000", 4),
        ];

        let mut cluster = ClusterMetadata::new(NodeId(1));
        for (kind, name, key, value, expected) in steps {
            cluster = cluster.with_configs(kind, name, &[(key, value)]);
            assert_eq!(seconds(&cluster), expected, "{key} of {name:?}");
        }
    }
}
