//! Config keys of topics (Kafka: `TopicConfig`, `LogConfig`), in the order of a Kafka broker.

use super::key::{Key, Kind, Rule, Update};

const CODECS: &[&str] = &["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"];
const MAX: i64 = i64::MAX;
const NEVER: Option<&str> = Some("9223372036854775807");

const fn key(
    name: &'static str,
    kind: Kind,
    default: Option<&'static str>,
    synonyms: &'static [&'static str],
    rule: Rule,
    doc: &'static str,
) -> Key {
    Key { name, kind, default, update: Update::ClusterWide, synonyms, rule, has_effect: true, doc }
}

/// Returns a key that is accepted and described but has no effect.
const fn inert(key: Key) -> Key {
    Key { has_effect: false, ..key }
}

/// Keys that Kafka 4.0 removed. Only topics from a migrated cluster have them: they are shown and can be deleted, but
/// cannot be set.
pub const REMOVED_TOPIC_KEYS: &[Key] = &[
    inert(key(
        "message.downconversion.enable",
        Kind::Boolean,
        None,
        &[],
        Rule::Any,
        "Converts records for old consumers.",
    )),
    inert(key("message.format.version", Kind::String, None, &[], Rule::Any, "Format of the stored records.")),
    inert(key(
        "message.timestamp.difference.max.ms",
        Kind::Long,
        None,
        &[],
        Rule::Any,
        "Limit for the age of timestamps.",
    )),
];

/// Config keys of topics.
pub const TOPIC_KEYS: &[Key] = &[
    key(
        "compression.type",
        Kind::String,
        Some("producer"),
        &["compression.type"],
        Rule::OneOf(CODECS),
        "Compression codec of stored batches; `producer` keeps the codec of the producer.",
    ),
    inert(key(
        "remote.log.delete.on.disable",
        Kind::Boolean,
        Some("false"),
        &[],
        Rule::Any,
        "Deletes tiered data when tiered storage is disabled for the topic.",
    )),
    key(
        "leader.replication.throttled.replicas",
        Kind::List,
        Some(""),
        &[],
        Rule::ThrottledReplicas,
        "Replicas throttled on the leader side: PARTITION:BROKER pairs, or * for all.",
    ),
    inert(key(
        "remote.storage.enable",
        Kind::Boolean,
        Some("false"),
        &[],
        Rule::OneOf(&["false"]),
        "Enables tiered storage, which this cluster does not have.",
    )),
    key(
        "min.insync.replicas",
        Kind::Int,
        Some("1"),
        &["min.insync.replicas"],
        Rule::AtLeast(1),
        "Minimum number of in-sync replicas for a write with acks=all.",
    ),
    key(
        "segment.jitter.ms",
        Kind::Long,
        Some("0"),
        &["log.roll.jitter.ms", "log.roll.jitter.hours"],
        Rule::AtLeast(0),
        "Maximum random jitter subtracted from segment.ms, so that segments do not all roll at the same time.",
    ),
    inert(key(
        "remote.log.copy.disable",
        Kind::Boolean,
        Some("false"),
        &[],
        Rule::Any,
        "Stops copying of new segments to tiered storage; existing data can still be read.",
    )),
    inert(key(
        "local.retention.ms",
        Kind::Long,
        Some("-2"),
        &["log.local.retention.ms"],
        Rule::AtLeast(-2),
        "Age up to which tiered segments stay on the local disk; -2 uses retention.ms.",
    )),
    key(
        "cleanup.policy",
        Kind::List,
        Some("delete"),
        &["log.cleanup.policy"],
        Rule::ListOf(&["compact", "delete"]),
        "`delete` deletes old segments by age and size; `compact` keeps the newest record of each key.",
    ),
    key(
        "flush.ms",
        Kind::Long,
        NEVER,
        &["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
        Rule::AtLeast(0),
        "Maximum time until data is flushed to disk.",
    ),
    key(
        "follower.replication.throttled.replicas",
        Kind::List,
        Some(""),
        &[],
        Rule::ThrottledReplicas,
        "Replicas throttled on the follower side: PARTITION:BROKER pairs, or * for all.",
    ),
    inert(key(
        "compression.lz4.level",
        Kind::Int,
        Some("9"),
        &["compression.lz4.level"],
        Rule::Between(1, 17),
        "Compression level for lz4.",
    )),
    key(
        "segment.bytes",
        Kind::Int,
        Some("1073741824"),
        &["log.segment.bytes"],
        Rule::AtLeast(1_048_576),
        "Maximum size of a segment.",
    ),
    key(
        "retention.ms",
        Kind::Long,
        Some("604800000"),
        &["log.retention.ms", "log.retention.minutes", "log.retention.hours"],
        Rule::AtLeast(-1),
        "Age after which a segment is deleted; -1 is unlimited.",
    ),
    key(
        "compression.gzip.level",
        Kind::Int,
        Some("-1"),
        &["compression.gzip.level"],
        Rule::Level(1, 9),
        "Compression level for gzip; -1 is the default of the codec.",
    ),
    key(
        "flush.messages",
        Kind::Long,
        NEVER,
        &["log.flush.interval.messages"],
        Rule::AtLeast(1),
        "Number of records after which data is flushed to disk.",
    ),
    key(
        "compression.zstd.level",
        Kind::Int,
        Some("3"),
        &["compression.zstd.level"],
        Rule::Between(-131_072, 22),
        "Compression level for zstd.",
    ),
    key(
        "max.compaction.lag.ms",
        Kind::Long,
        NEVER,
        &["log.cleaner.max.compaction.lag.ms"],
        Rule::AtLeast(1),
        "Maximum time that a record stays uncompacted.",
    ),
    key(
        "file.delete.delay.ms",
        Kind::Long,
        Some("60000"),
        &["log.segment.delete.delay.ms"],
        Rule::AtLeast(0),
        "Delay before a segment that was removed from the log is deleted from disk.",
    ),
    key(
        "max.message.bytes",
        Kind::Int,
        Some("1048588"),
        &["message.max.bytes"],
        Rule::AtLeast(0),
        "Maximum size of a record batch, after compression.",
    ),
    key(
        "min.compaction.lag.ms",
        Kind::Long,
        Some("0"),
        &["log.cleaner.min.compaction.lag.ms"],
        Rule::AtLeast(0),
        "Minimum time that a record stays uncompacted.",
    ),
    key(
        "message.timestamp.type",
        Kind::String,
        Some("CreateTime"),
        &["log.message.timestamp.type"],
        Rule::OneOf(&["CreateTime", "LogAppendTime"]),
        "Timestamp of records: `CreateTime` is set by the producer, `LogAppendTime` by the broker.",
    ),
    inert(key(
        "local.retention.bytes",
        Kind::Long,
        Some("-2"),
        &["log.local.retention.bytes"],
        Rule::AtLeast(-2),
        "Size up to which tiered segments stay on the local disk; -2 uses retention.bytes.",
    )),
    key(
        "preallocate",
        Kind::Boolean,
        Some("false"),
        &["log.preallocate"],
        Rule::Any,
        "Preallocates the disk space of a new segment, if the file system supports it.",
    ),
    key(
        "min.cleanable.dirty.ratio",
        Kind::Double,
        Some("0.5"),
        &["log.cleaner.min.cleanable.ratio"],
        Rule::Ratio(0.0, 1.0),
        "Minimum ratio of uncompacted data in the log before compaction starts.",
    ),
    key(
        "index.interval.bytes",
        Kind::Int,
        Some("4096"),
        &["log.index.interval.bytes"],
        Rule::AtLeast(0),
        "Bytes of data between two entries of the offset index.",
    ),
    key(
        "unclean.leader.election.enable",
        Kind::Boolean,
        Some("false"),
        &["unclean.leader.election.enable"],
        Rule::Any,
        "Allows a replica outside the ISR to become leader as a last resort, which can lose committed records.",
    ),
    key(
        "retention.bytes",
        Kind::Long,
        Some("-1"),
        &["log.retention.bytes"],
        Rule::Any,
        "Maximum size of a partition; its oldest segments are deleted first; -1 is unlimited.",
    ),
    key(
        "delete.retention.ms",
        Kind::Long,
        Some("86400000"),
        &["log.cleaner.delete.retention.ms"],
        Rule::AtLeast(0),
        "Time for which tombstones are kept in a compacted topic.",
    ),
    key(
        "message.timestamp.after.max.ms",
        Kind::Long,
        Some("3600000"),
        &["log.message.timestamp.after.max.ms"],
        Rule::Between(0, MAX),
        "Maximum time by which a record's timestamp can be ahead of the broker's clock.",
    ),
    key(
        "message.timestamp.before.max.ms",
        Kind::Long,
        NEVER,
        &["log.message.timestamp.before.max.ms"],
        Rule::Between(0, MAX),
        "Maximum time by which a record's timestamp can be behind the broker's clock.",
    ),
    key(
        "segment.ms",
        Kind::Long,
        Some("604800000"),
        &["log.roll.ms", "log.roll.hours"],
        Rule::AtLeast(1),
        "Age after which a new segment is started.",
    ),
    key(
        "segment.index.bytes",
        Kind::Int,
        Some("10485760"),
        &["log.index.size.max.bytes"],
        Rule::AtLeast(4),
        "Maximum size of the offset index of a segment.",
    ),
    key(
        "max.decompressed.message.bytes",
        Kind::Int,
        Some("2147483639"),
        &["max.decompressed.message.bytes"],
        Rule::Between(1, 2_147_483_639),
        "Maximum size of a record after decompression.",
    ),
    inert(key(
        "remote.copy.lag.ms",
        Kind::Long,
        Some("0"),
        &["log.remote.copy.lag.ms"],
        Rule::AtLeast(-1),
        "Age at which a closed segment is copied to tiered storage.",
    )),
    inert(key(
        "remote.copy.lag.bytes",
        Kind::Long,
        Some("-1"),
        &["log.remote.copy.lag.bytes"],
        Rule::AtLeast(-1),
        "Total size of closed segments after which they are copied to tiered storage.",
    )),
    key(
        "errors.deadletterqueue.group.enable",
        Kind::Boolean,
        Some("false"),
        &[],
        Rule::Any,
        "Allows share groups to use the topic as a dead-letter topic.",
    ),
];

/// Returns the topic key with this name.
pub fn topic_key(name: &str) -> Option<&'static Key> {
    TOPIC_KEYS.iter().find(|key| key.name == name)
}
