//! Config keys of brokers (Kafka: `KafkaConfig`), including those that have no effect here.
//!
//! Keys without effect are marked as `inert`. They are accepted, so that the properties of a real cluster can be used,
//! and DescribeConfigs reports that they have no effect.

mod coordination;
mod process;
mod row;
mod security;
mod storage;

use self::row::{key, ruled};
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

/// Keys that Kafka accepts at startup but does not describe: internal ones, those of its standard authorizer, and those
/// that only `kr dev` has.
#[rustfmt::skip]
pub static UNDESCRIBED_BROKER_KEYS: [Key; 5] = [
    key("allow.everyone.if.no.acl.found", Kind::Boolean, Some("false"), Update::ReadOnly, "Allows everyone to use a resource that has no ACLs."),
    key("kr.quotas.enforce", Kind::Boolean, Some("false"), Update::ReadOnly, "Enforces quotas. True by default with TLS, SASL or an authorizer. Only in kr dev."),
    ruled(key("producer.id.expiration.check.interval.ms", Kind::Int, Some("600000"), Update::ReadOnly, "Interval between checks for expired producer ids."), Rule::AtLeast(1)),
    key("super.users", Kind::String, None, Update::ReadOnly, "Principals that may do everything, separated by semicolons."),
    ruled(key("unclean.leader.election.interval.ms", Kind::Long, Some("300000"), Update::ReadOnly, "Interval between unclean elections for topics that allow them."), Rule::AtLeast(1)),
];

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
