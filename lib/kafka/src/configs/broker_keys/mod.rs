//! Config keys of brokers (Kafka: `KafkaConfig`), including those that have no effect here.
//!
//! Keys without effect are marked as `inert`. They are accepted, so that the properties of a real cluster can be used,
//! and DescribeConfigs reports that they have no effect.

mod coordination;
mod process;
mod row;
mod security;
mod storage;
mod undescribed;

use self::row::{key, ruled};
pub use self::undescribed::UNDESCRIBED_BROKER_KEYS;
use super::key::{Key, Kind, Rule, Update};
use crate::sasl::Mechanism;

static PARTS: [&[Key]; 4] = [storage::KEYS, coordination::KEYS, security::KEYS, process::KEYS];

/// Returns all broker keys.
pub fn broker_keys() -> impl Iterator<Item = &'static Key> {
    PARTS.iter().flat_map(|part| part.iter())
}

/// Keys that are only described if they are set, to throttle replication (Kafka: `DynamicConfig.Broker`).
static THROTTLES: [Key; 3] = [
    throttle(
        "follower.replication.throttled.rate",
        "Rate limit, in bytes per second, for replication to throttled followers.",
    ),
    throttle(
        "leader.replication.throttled.rate",
        "Rate limit, in bytes per second, for replication from leaders to throttled followers.",
    ),
    Key {
        has_effect: false,
        ..throttle(
            "replica.alter.log.dirs.io.max.bytes.per.second",
            "Rate limit, in bytes per second, for moves between log directories.",
        )
    },
];

const fn throttle(name: &'static str, doc: &'static str) -> Key {
    ruled(key(name, Kind::Long, None, Update::ClusterWide, doc), Rule::AtLeast(0))
}

/// Returns the broker key with this name.
pub fn broker_key(name: &str) -> Option<&'static Key> {
    let listed = PARTS.iter().find_map(|part| {
        let index = part.binary_search_by_key(&name, |key| key.name).ok()?;
        part.get(index)
    });
    listed.or_else(|| THROTTLES.iter().chain(&UNDESCRIBED_BROKER_KEYS).find(|key| key.name == name))
}

/// Returns the key without the prefix for one listener: `listener.name.<listener>.[<mechanism>.]<key>`.
pub fn listener_key(name: &str) -> Option<&str> {
    let (_, key) = name.strip_prefix("listener.name.")?.split_once('.')?;
    let is_mechanism = |part: &str| {
        part == "gssapi"
            || Mechanism::named(part).is_some_and(|known| known.name().to_ascii_lowercase() == part)
    };
    Some(key.split_once('.').filter(|(first, _)| is_mechanism(first)).map_or(key, |(_, rest)| rest))
}
