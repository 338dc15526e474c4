//! Conversion of topic configs to the configuration of a log.

use std::sync::Arc;
use std::time::Duration;

use kr_log::{CleanupPolicy, Compression, LogConfig, TimestampType};
use kr_metadata::ResourceType;
use kr_metadata::configs::Scope;

/// Maximum value in milliseconds, which Kafka uses for "no limit".
const MS_FOREVER: Duration = Duration::from_millis(i64::MAX.unsigned_abs());

/// Settings of a partition, which are those of its topic.
#[derive(Clone, Debug)]
pub(crate) struct PartitionSettings {
    pub(crate) log: Arc<LogConfig>,
    /// `min.insync.replicas`, at least 1.
    pub(crate) min_isr: usize,
    /// `flush.ms`; `None` if there is no limit.
    pub(crate) flush_interval: Option<Duration>,
}

/// Settings of the topic that was looked up last, and of topics without configs. The partitions of a topic follow each
/// other, and with thousands of them, reading all topic configs for each would take most of the time of a start.
#[derive(Debug, Default)]
pub(crate) struct LastSettings {
    of_topic: Option<(String, PartitionSettings)>,
    defaults: Option<PartitionSettings>,
}

impl LastSettings {
    /// Returns the settings for the partitions of a topic.
    pub(super) fn of(&mut self, topic: &str, scope: &Scope<'_>) -> PartitionSettings {
        let has_configs = scope.configs.resource(ResourceType::Topic, topic).is_some();
        let known = match (&self.of_topic, has_configs) {
            (Some((name, settings)), true) if name == topic => Some(settings),
            (_, true) => None,
            (_, false) => self.defaults.as_ref(),
        };
        if let Some(settings) = known {
            return settings.clone();
        }
        let settings = PartitionSettings {
            log: Arc::new(of_topic(scope, topic)),
            min_isr: min_isr(scope, topic),
            flush_interval: flush_interval(scope, topic),
        };
        match has_configs {
            true => self.of_topic = Some((topic.to_owned(), settings.clone())),
            false => self.defaults = Some(settings.clone()),
        }
        settings
    }

    /// Forgets the settings, because configs have changed.
    pub(crate) fn clear(&mut self) {
        *self = Self::default();
    }
}

/// Returns the log configuration for a topic.
fn of_topic(scope: &Scope<'_>, topic: &str) -> LogConfig {
    let number = |key: &str| scope.topic_i64(topic, key);
    let bytes = |key: &str| u32::try_from(number(key)).unwrap_or(u32::MAX);
    // A negative value, such as -1 for "unlimited", becomes `None`.
    let span = |key: &str| u64::try_from(number(key)).ok().map(Duration::from_millis);
    let forever = Duration::MAX;
    let text = |key: &str| scope.topic(topic, key);

    let policy = text("cleanup.policy");
    let is_compacted = policy.split(',').any(|p| p.trim() == "compact");
    let max_compaction_lag =
        span("max.compaction.lag.ms").filter(|lag| *lag != MS_FOREVER).unwrap_or(forever);
    // The active segment is never compacted, so it must be rolled in time for the maximum compaction lag.
    let segment_age = span("segment.ms").unwrap_or(forever);

    LogConfig {
        segment_bytes: bytes("segment.bytes"),
        segment_age: if is_compacted { segment_age.min(max_compaction_lag) } else { segment_age },
        segment_jitter: span("segment.jitter.ms").unwrap_or_default(),
        preallocate: scope.topic_bool(topic, "preallocate"),
        flush_messages: u64::try_from(number("flush.messages")).ok().filter(|most| *most < i64::MAX as u64),
        index_interval_bytes: bytes("index.interval.bytes"),
        index_max_bytes: bytes("segment.index.bytes"),
        retention_age: span("retention.ms"),
        retention_bytes: u64::try_from(number("retention.bytes")).ok(),
        file_delete_delay: span("file.delete.delay.ms").unwrap_or_default(),
        max_message_bytes: bytes("max.message.bytes"),
        max_decompressed_bytes: bytes("max.decompressed.message.bytes"),
        timestamp_type: match text("message.timestamp.type").as_str() {
            "LogAppendTime" => TimestampType::LogAppendTime,
            _ => TimestampType::CreateTime,
        },
        timestamp_before_max: span("message.timestamp.before.max.ms").unwrap_or(forever),
        timestamp_after_max: span("message.timestamp.after.max.ms").unwrap_or(forever),
        compression_level: match text("compression.type").as_str() {
            "gzip" => i32::try_from(number("compression.gzip.level")).ok().filter(|level| *level != -1),
            "zstd" => i32::try_from(number("compression.zstd.level")).ok(),
            _ => None,
        },
        compression: match text("compression.type").as_str() {
            "uncompressed" => Compression::None,
            "gzip" => Compression::Gzip,
            "snappy" => Compression::Snappy,
            "lz4" => Compression::Lz4,
            "zstd" => Compression::Zstd,
            _ => Compression::Producer,
        },
        cleanup: CleanupPolicy {
            delete: policy.split(',').any(|p| p.trim() == "delete"),
            compact: is_compacted,
        },
        delete_retention: span("delete.retention.ms").unwrap_or(forever),
        min_compaction_lag: span("min.compaction.lag.ms").unwrap_or_default(),
        max_compaction_lag,
        producer_expiration: u64::try_from(scope.broker_i64("producer.id.expiration.ms"))
            .map_or(forever, Duration::from_millis),
    }
}

/// Returns `flush.ms` of a topic, or `None` if there is no limit.
fn flush_interval(scope: &Scope<'_>, topic: &str) -> Option<Duration> {
    let interval = u64::try_from(scope.topic_i64(topic, "flush.ms")).ok().map(Duration::from_millis);
    interval.filter(|interval| *interval != MS_FOREVER)
}

/// Returns `min.insync.replicas` of a topic, at least 1.
fn min_isr(scope: &Scope<'_>, topic: &str) -> usize {
    usize::try_from(scope.topic_i64(topic, "min.insync.replicas")).unwrap_or(1).max(1)
}
