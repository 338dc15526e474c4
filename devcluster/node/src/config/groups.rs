//! Properties of the group coordinator: `group.*`, `offset.*` and `offsets.*`.

use std::time::Duration;

use kr_coordinator::{
    Assignor, ConsumerConfig, GroupConfig, GroupTimes, MigrationPolicy, ShareGroupConfig, StreamsConfig,
};

use super::{BadProperty, Properties};

impl Properties<'_> {
    /// Reads the configs of the group coordinator.
    pub(super) fn groups(&self) -> Result<GroupConfig, BadProperty> {
        let retention = self.read("offsets.retention.minutes", 10_080_u64, "a number of minutes")?;
        let size = |bytes: i64| usize::try_from(bytes).unwrap_or(usize::MAX);
        Ok(GroupConfig {
            min_session_timeout: self.ms("group.min.session.timeout.ms", 6000)?,
            max_session_timeout: self.ms("group.max.session.timeout.ms", 1_800_000)?,
            initial_rebalance_delay: self.ms("group.initial.rebalance.delay.ms", 3000)?,
            max_size: size(self.long("group.max.size", i32::MAX.into())?),
            offset_metadata_max_bytes: size(self.long("offset.metadata.max.bytes", 4096)?),
            offsets_retention: Duration::from_secs(retention.saturating_mul(60)),
            offsets_retention_check_interval: self.ms("offsets.retention.check.interval.ms", 600_000)?,
            offsets_commit_timeout: self.ms("offsets.commit.timeout.ms", 5000)?,
            consumer: self.consumer_groups()?,
            share: self.share_groups()?,
            streams: self.streams_groups()?,
            ..GroupConfig::default()
        })
    }

    /// Reads the timeouts and intervals of a protocol.
    fn group_times(&self, protocol: &str) -> Result<GroupTimes, BadProperty> {
        let ms = |name: &str, default: u64| self.ms(&format!("group.{protocol}.{name}.ms"), default);
        Ok(GroupTimes {
            session_timeout: ms("session.timeout", 45_000)?,
            session_timeout_bounds: ms("min.session.timeout", 45_000)?..=ms("max.session.timeout", 60_000)?,
            heartbeat_interval: ms("heartbeat.interval", 5000)?,
            heartbeat_interval_bounds: ms("min.heartbeat.interval", 5000)?
                ..=ms("max.heartbeat.interval", 15_000)?,
            assignment_interval: ms("assignment.interval", 1000)?,
            assignment_interval_bounds: ms("min.assignment.interval", 0)?
                ..=ms("max.assignment.interval", 15_000)?,
        })
    }

    fn consumer_groups(&self) -> Result<ConsumerConfig, BadProperty> {
        let max_size = self.long("group.consumer.max.size", i32::MAX.into())?;
        Ok(ConsumerConfig {
            times: self.group_times("consumer")?,
            max_size: usize::try_from(max_size).unwrap_or(usize::MAX),
            assignors: self.assignors()?,
            migration: self.migration_policy()?,
        })
    }

    fn streams_groups(&self) -> Result<StreamsConfig, BadProperty> {
        let count = |name: &str, default: i64| {
            let count = self.long(&format!("group.streams.{name}"), default)?;
            Ok(usize::try_from(count).unwrap_or(usize::MAX))
        };
        let tags = self.map.get("group.streams.rack.aware.assignment.tags");
        Ok(StreamsConfig {
            times: self.group_times("streams")?,
            initial_rebalance_delay: self.ms("group.streams.initial.rebalance.delay.ms", 3000)?,
            max_size: count("max.size", i32::MAX.into())?,
            standby_replicas: count("num.standby.replicas", 0)?,
            max_standby_replicas: count("max.standby.replicas", 2)?,
            rack_aware_tags: tags.map(|tags| list_entries(tags)).unwrap_or_default(),
        })
    }

    fn share_groups(&self) -> Result<ShareGroupConfig, BadProperty> {
        let max_size = self.long("group.share.max.size", 200)?;
        let retry = self.ms("group.share.initialize.retry.interval.ms", 30_000)?;
        Ok(ShareGroupConfig {
            initialize_retry_interval: retry.max(self.ms("offsets.commit.timeout.ms", 5000)?),
            times: self.group_times("share")?,
            max_size: usize::try_from(max_size).unwrap_or(usize::MAX),
        })
    }

    fn assignors(&self) -> Result<Vec<Assignor>, BadProperty> {
        let name = "group.consumer.assignors";
        let Some(value) = self.map.get(name) else { return Ok(ConsumerConfig::default().assignors) };
        let assignors: Option<Vec<_>> = list_entries(value).iter().map(|name| assignor(name)).collect();
        assignors.filter(|assignors| !assignors.is_empty()).ok_or_else(|| BadProperty {
            name: name.to_owned(),
            value: value.clone(),
            expected: "a list of the assignors uniform and range",
        })
    }

    fn migration_policy(&self) -> Result<MigrationPolicy, BadProperty> {
        let name = "group.consumer.migration.policy";
        let Some(value) = self.map.get(name) else { return Ok(MigrationPolicy::default()) };
        MigrationPolicy::from_name(value.trim()).ok_or_else(|| BadProperty {
            name: name.to_owned(),
            value: value.clone(),
            expected: "bidirectional, upgrade, downgrade or disabled",
        })
    }
}

/// Finds an assignor by its name or by its class.
fn assignor(name: &str) -> Option<Assignor> {
    match name.strip_prefix("org.apache.kafka.coordinator.group.assignor.") {
        Some("UniformAssignor") => Some(Assignor::Uniform),
        Some("RangeAssignor") => Some(Assignor::Range),
        _ => Assignor::from_name(name),
    }
}

/// Returns the entries of a list property.
fn list_entries(value: &str) -> Vec<String> {
    value.split(',').map(str::trim).filter(|entry| !entry.is_empty()).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use kr_kafka::configs::{Kind, UNDESCRIBED_BROKER_KEYS, broker_keys};
    use kr_wire::ids::NodeId;

    use super::*;
    use crate::config::{NodeConfig, Roles, Settings, SettingsError};

    fn read(properties: &[(&str, &str)]) -> Result<Settings, SettingsError> {
        let (id, cluster) = (NodeId(1), "c2ltdWxhdGVkLWNsdXN0ZQ".to_owned());
        let mut config = NodeConfig::new(id, cluster, Roles::Combined, PathBuf::from("/data"));
        let owned = |(name, value): &(&str, &str)| ((*name).to_owned(), (*value).to_owned());
        config.properties = properties.iter().map(owned).collect();
        Settings::read(&config)
    }

    const PROPERTIES: &[(&str, &str)] = &[
        ("group.min.session.timeout.ms", "100"),
        ("group.max.session.timeout.ms", "200"),
        ("group.initial.rebalance.delay.ms", "300"),
        ("group.max.size", "4"),
        ("offset.metadata.max.bytes", "5"),
        ("offsets.retention.minutes", "6"),
        ("offsets.retention.check.interval.ms", "700"),
        ("offsets.commit.timeout.ms", "800"),
        ("group.consumer.session.timeout.ms", "900"),
        ("group.consumer.max.session.timeout.ms", "90000"),
        ("group.consumer.heartbeat.interval.ms", "90"),
        ("group.consumer.min.heartbeat.interval.ms", "50"),
        ("group.consumer.assignment.interval.ms", "10"),
        ("group.consumer.max.size", "11"),
        ("group.consumer.assignors", "range"),
        ("group.consumer.migration.policy", "UPGRADE"),
        ("group.share.session.timeout.ms", "50000"),
        ("group.share.min.session.timeout.ms", "40000"),
        ("group.share.heartbeat.interval.ms", "70"),
        ("group.share.max.heartbeat.interval.ms", "800"),
        ("group.share.assignment.interval.ms", "12"),
        ("group.share.max.size", "13"),
        ("group.streams.session.timeout.ms", "901"),
        ("group.streams.min.heartbeat.interval.ms", "51"),
        ("group.streams.initial.rebalance.delay.ms", "12"),
        ("group.streams.num.standby.replicas", "1"),
        ("group.streams.rack.aware.assignment.tags", "zone, rack"),
    ];

    #[test]
    fn properties_of_groups_reach_the_coordinators() {
        let settings = read(PROPERTIES).unwrap();
        let ms = Duration::from_millis;
        let consumer = ConsumerConfig {
            times: GroupTimes {
                session_timeout: ms(900),
                session_timeout_bounds: ms(45_000)..=ms(90_000),
                heartbeat_interval: ms(90),
                heartbeat_interval_bounds: ms(50)..=ms(15_000),
                assignment_interval: ms(10),
                ..GroupTimes::default()
            },
            max_size: 11,
            assignors: vec![Assignor::Range],
            migration: MigrationPolicy::Upgrade,
        };
        let streams = StreamsConfig {
            times: GroupTimes {
                session_timeout: ms(901),
                heartbeat_interval: ms(500),
                heartbeat_interval_bounds: ms(51)..=ms(15_000),
                assignment_interval: Duration::ZERO,
                ..GroupTimes::default()
            },
            initial_rebalance_delay: ms(12),
            standby_replicas: 1,
            rack_aware_tags: vec!["zone".to_owned(), "rack".to_owned()],
            ..StreamsConfig::default()
        };
        let share = ShareGroupConfig {
            times: GroupTimes {
                session_timeout: ms(50_000),
                session_timeout_bounds: ms(40_000)..=ms(60_000),
                heartbeat_interval: ms(70),
                heartbeat_interval_bounds: ms(500)..=ms(800),
                assignment_interval: ms(12),
                ..GroupTimes::default()
            },
            max_size: 13,
            ..ShareGroupConfig::default()
        };
        let expected = GroupConfig {
            min_session_timeout: Duration::from_millis(100),
            max_session_timeout: Duration::from_millis(200),
            initial_rebalance_delay: Duration::from_millis(300),
            max_size: 4,
            offset_metadata_max_bytes: 5,
            offsets_retention: Duration::from_secs(360),
            offsets_retention_check_interval: Duration::from_millis(700),
            offsets_commit_timeout: Duration::from_millis(800),
            consumer,
            share,
            streams,
            ..GroupConfig::default()
        };
        assert_eq!(settings.groups, expected);
    }

    #[test]
    fn groups_are_as_in_kafka_but_faster_in_the_fast_profile() {
        let ms = Duration::from_millis;
        let consumer = ConsumerConfig {
            times: GroupTimes {
                heartbeat_interval: ms(500),
                heartbeat_interval_bounds: ms(500)..=ms(15_000),
                assignment_interval: Duration::ZERO,
                ..GroupTimes::default()
            },
            ..ConsumerConfig::default()
        };
        let streams = StreamsConfig {
            times: GroupTimes {
                heartbeat_interval: ms(500),
                heartbeat_interval_bounds: ms(500)..=ms(15_000),
                assignment_interval: Duration::ZERO,
                ..GroupTimes::default()
            },
            initial_rebalance_delay: ms(100),
            ..StreamsConfig::default()
        };
        let share = ShareGroupConfig {
            times: GroupTimes {
                heartbeat_interval: ms(500),
                heartbeat_interval_bounds: ms(500)..=ms(15_000),
                assignment_interval: Duration::ZERO,
                ..GroupTimes::default()
            },
            ..ShareGroupConfig::default()
        };
        let initial_rebalance_delay = ms(100);
        let expected =
            GroupConfig { initial_rebalance_delay, consumer, share, streams, ..GroupConfig::default() };
        assert_eq!(read(&[]).unwrap().groups, expected);
        for (name, value) in [
            ("group.max.size", "many"),
            ("group.consumer.assignors", "uniform,sticky"),
            ("group.consumer.migration.policy", "sideways"),
        ] {
            assert!(matches!(read(&[(name, value)]), Err(SettingsError::Value(bad)) if bad.name == name));
        }
    }

    #[test]
    fn every_default_is_read_with_spaces_and_booleans_in_any_letter_case() {
        for key in broker_keys().chain(&UNDESCRIBED_BROKER_KEYS) {
            let Some(default) = key.default else { continue };
            let spelled = match key.kind {
                Kind::Boolean => default.to_uppercase(),
                Kind::List => default.replace(',', " , "),
                Kind::Int | Kind::Short | Kind::Long if !default.starts_with('-') => format!("+0{default}"),
                _ => default.to_owned(),
            };
            let spelled = format!(" {spelled}\t");
            assert!(crate::check_property(key.name, &spelled).is_ok(), "{}", key.name);
            let settings = |value: &str| format!("{:?}", read(&[(key.name, value)]).expect(key.name));
            assert_eq!(settings(&spelled), settings(default));
        }
        assert!(!read(&[("auto.create.topics.enable", "False")]).unwrap().auto_create_topics);
    }

    #[test]
    fn classes_negative_limits_and_internal_settings_are_read_as_in_kafka() {
        let settings = read(&[
            (
                "group.consumer.assignors",
                "org.apache.kafka.coordinator.group.assignor.RangeAssignor , uniform",
            ),
            ("metadata.max.retention.bytes", "-1"),
            ("metadata.max.retention.ms", "-1"),
            ("share.coordinator.state.topic.prune.interval.ms", "7"),
            ("group.share.initialize.retry.interval.ms", "1"),
        ])
        .unwrap();
        assert_eq!(settings.groups.consumer.assignors, [Assignor::Range, Assignor::Uniform]);
        assert_eq!(settings.metadata_retention_bytes, u64::MAX);
        assert_eq!(settings.metadata_retention, Duration::from_millis(u64::MAX));
        assert_eq!(settings.share_states.prune_interval, Duration::from_millis(7));
        assert_eq!(settings.groups.share.initialize_retry_interval, settings.groups.offsets_commit_timeout);
    }
}
