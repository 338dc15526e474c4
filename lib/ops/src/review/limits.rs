//! Direct consequences of a new config or quota: the records that it deletes, and the clients that it stops. Pure.

use kr_client::admin::{ConfigTarget, list_items};
use kr_health::nodes::Settings;

use crate::config::key_change::KeyChange;
use crate::edit::QuotaEdit;
use crate::finding::Loss;
use crate::topic::retention::parse_limit;

/// Consequence of a shorter retention.
pub const DELETES: &str = "older records will be deleted";

/// Consequence of a limit that is too low for ordinary records.
pub const REJECTS_EVERY_BATCH: &str = "the limit is in bytes, so nearly all writes will be rejected";

/// Configs that decide the effect of a change to another config of the topic.
pub const OTHER_KEYS: [&str; 5] =
    ["cleanup.policy", "retention.ms", "retention.bytes", "max.message.bytes", "segment.bytes"];

/// Size of a batch with one record of about 30 bytes. The header of a batch alone has 61.
const TINY_BATCH_BYTES: i64 = 100;

/// Bytes of a batch before its length. The default of `max.message.bytes` exceeds 1 MiB by these.
const LOG_OVERHEAD: i64 = 12;

/// Broker configs that decide who can connect. Most may have the prefix of a listener.
const CONNECTION_KEYS: [&str; 5] = [
    "listeners",
    "listener.security.protocol.map",
    "principal.builder.class",
    "sasl.enabled.mechanisms",
    "ssl.client.auth",
];

/// Direct effect of a config.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Effect {
    /// Description.
    pub text: &'static str,
    /// Loss; `None` if the effect is only the meaning of the config.
    pub loss: Option<Loss>,
    /// True if it is not worth reporting for a topic without records.
    pub needs_records: bool,
}

impl Effect {
    fn deletion(text: &'static str) -> Self {
        Self { text, loss: Some(Loss::Records), needs_records: true }
    }

    fn limit(text: &'static str) -> Self {
        Self { text, loss: None, needs_records: true }
    }

    fn outage(text: &'static str) -> Self {
        Self { text, loss: Some(Loss::Availability), needs_records: false }
    }
}

/// Returns the cleanup policy without which a topic config has no effect, if the topic is known to lack it.
pub fn missing_policy(key: &str, topic: &Settings) -> Option<&'static str> {
    let needed = match key {
        "retention.ms" | "retention.bytes" => "delete",
        "delete.retention.ms"
        | "min.compaction.lag.ms"
        | "max.compaction.lag.ms"
        | "min.cleanable.dirty.ratio" => "compact",
        _ => return None,
    };
    list_items(&topic.get("cleanup.policy")?.value).all(|policy| policy != needed).then_some(needed)
}

fn limit(value: Option<&str>) -> Option<i64> {
    value.and_then(parse_limit)
}

/// Returns the consequences of a change for a topic that then has these configs. Unknown values count as a loss.
pub fn of_topic(change: &KeyChange, topic: &Settings) -> Vec<Effect> {
    // A config has no effect on a topic without the cleanup policy that it belongs to.
    let Some(key) = change.topic_key().filter(|key| missing_policy(key, topic).is_none()) else {
        return Vec::new();
    };

    let before = change.before.as_deref();
    let after = change.after.as_deref();
    let is_lower = is_lower_limit(before, after);

    let sooner = "compacted topics will lose the old values of their keys sooner";
    let loss = |text| vec![Effect::deletion(text)];
    let note = |text| vec![Effect::limit(text)];
    let outage = |text| vec![Effect::outage(text)];
    match key {
        "retention.ms" | "retention.bytes" | "delete.retention.ms" if may_be_lower_limit(before, after) => {
            loss(DELETES)
        }
        "cleanup.policy" if may_add_policy("compact", before, after) => {
            let keyless = Effect {
                needs_records: true,
                ..Effect::outage("new records without a key will be rejected")
            };
            vec![Effect::deletion(DELETES), keyless]
        }
        "cleanup.policy" if may_add_policy("delete", before, after) && !has_unlimited_retention(topic) => {
            loss(DELETES)
        }
        "min.compaction.lag.ms" if is_lower => loss(sooner),
        "max.compaction.lag.ms" if is_lower => note(sooner),
        "remote.storage.enable" if before == Some("true") && after != before => {
            loss("records in remote storage will be deleted")
        }
        "remote.log.delete.on.disable" if after == Some("true") => {
            note("disabling remote storage will delete its records")
        }
        "unclean.leader.election.enable" if after == Some("true") && after != before => {
            vec![Effect {
                needs_records: false,
                ..Effect::deletion("acknowledged records may be lost if a leader fails")
            }]
        }
        _ if rejects_every_batch(key, after) => outage(REJECTS_EVERY_BATCH),
        "max.message.bytes" if is_lower => note("larger record batches will be rejected"),
        "max.message.bytes" | "segment.bytes" if allows_batch_above_segment(topic) => outage(
            "batches above segment.bytes will be rejected despite max.message.bytes, and new replicas cannot copy them",
        ),
        "segment.ms" if is_lower && limit(after) < Some(10_000) => {
            outage("so many segments can use up the open files of the brokers")
        }
        "message.timestamp.before.max.ms"
        | "message.timestamp.after.max.ms"
        | "message.timestamp.difference.max.ms"
            if is_lower =>
        {
            note("records whose timestamps differ more from the broker's time will be rejected")
        }
        _ => Vec::new(),
    }
}

/// Returns true if a topic config allows so few bytes that it is probably meant in another unit.
pub fn rejects_every_batch(key: &str, value: Option<&str>) -> bool {
    key == "max.message.bytes" && limit(value).is_some_and(|bytes| bytes <= TINY_BATCH_BYTES)
}

/// Returns true if both values are known, and the new limit is lower.
fn is_lower_limit(before: Option<&str>, after: Option<&str>) -> bool {
    limit(before).zip(limit(after)).is_some_and(|(before, after)| after < before)
}

/// Returns true if the new limit is lower, or if an unknown value leaves that open.
fn may_be_lower_limit(before: Option<&str>, after: Option<&str>) -> bool {
    // Brokers reject ASCII text that is no number. Other text may be a number, because Java reads the digits of all scripts.
    let is_after_unknown = after.is_none_or(|text| !text.is_ascii());
    if is_after_unknown {
        return true;
    }

    let is_after_unlimited = limit(after) == Some(i64::MAX);
    if before.is_none() { !is_after_unlimited } else { is_lower_limit(before, after) }
}

/// Returns true unless the old list of cleanup policies is known to have a policy, or the new one to lack it.
fn may_add_policy(policy: &str, before: Option<&str>, after: Option<&str>) -> bool {
    let has_policy = |list: &str| list_items(list).any(|item| item == policy);
    !before.is_some_and(has_policy) && after.is_none_or(has_policy)
}

fn has_unlimited_retention(topic: &Settings) -> bool {
    limit_of(topic, "retention.ms") == Some(i64::MAX) && limit_of(topic, "retention.bytes") == Some(i64::MAX)
}

/// Returns true if `max.message.bytes` allows a batch that does not fit into a segment.
fn allows_batch_above_segment(topic: &Settings) -> bool {
    let sizes = limit_of(topic, "max.message.bytes").zip(limit_of(topic, "segment.bytes"));
    sizes.is_some_and(|(batch, segment)| batch - LOG_OVERHEAD > segment)
}

fn limit_of(topic: &Settings, key: &str) -> Option<i64> {
    assert!(OTHER_KEYS.contains(&key), "the review does not read {key}");
    parse_limit(&topic.get(key)?.value)
}

/// Returns the consequence of a broker config for connections.
pub fn of_connections(change: &KeyChange) -> Option<Effect> {
    let is_broker_config = matches!(change.target, ConfigTarget::Broker(_) | ConfigTarget::BrokerDefault);
    if !is_broker_config || change.before == change.after {
        return None;
    }

    let has_key = |key: &&str| change.key.ends_with(key);
    if CONNECTION_KEYS.iter().any(has_key) {
        return Some(Effect::outage("clients and other brokers may no longer be able to connect"));
    }

    // The overrides are a list of `HOST:NUMBER`.
    let lowest = |value: &Option<String>| {
        list_items(value.as_ref()?).filter_map(|item| limit(item.rsplit(':').next())).min()
    };
    // Only a limit that is new or lower than before can reject further connections.
    let new_limit =
        lowest(&change.after).filter(|after| lowest(&change.before).is_none_or(|before| *after < before))?;

    let counts_all = ["max.connections", "max.connections.per.ip"].iter().any(has_key);
    match new_limit {
        // A broker needs several connections to each other one, and so does a single client.
        ..5 if counts_all => {
            Some(Effect::outage("this locks out clients and other brokers, and also the undo of this change"))
        }
        ..50 if counts_all => Some(Effect::outage("further connections will be rejected, also those of kr")),
        ..5 if has_key(&"max.connections.per.ip.overrides") => {
            Some(Effect::outage("clients on these hosts will be locked out"))
        }
        ..5 if has_key(&"max.connection.creation.rate") => {
            Some(Effect::outage("clients will time out while they connect"))
        }
        _ => None,
    }
}

/// Returns true if a quota becomes so low that one ordinary request is throttled for about as long as clients wait.
pub fn stops_clients(quota: &QuotaEdit) -> bool {
    let least = match quota.key().1.as_str() {
        "producer_byte_rate" | "consumer_byte_rate" => 1_000.0,
        "request_percentage" | "controller_mutation_rate" => 0.1,
        "connection_creation_rate" => 2.0,
        _ => return false,
    };
    quota.after().is_some_and(|after| after < least && quota.before().is_none_or(|before| after < before))
}
