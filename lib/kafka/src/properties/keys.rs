//! Settings of Apache Kafka 3.9.2, with their types, update modes, defaults and valid values.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use crate::configs::{self, Key, Kind, Rule, Update};

const TABLE: &str = include_str!("../../data/broker-keys.tsv");
const REMOVED: &str = include_str!("../../data/removed-keys.txt");
/// Dynamic settings that cannot be in a file.
const THROTTLES: [&str; 3] = [
    "follower.replication.throttled.rate",
    "leader.replication.throttled.rate",
    "replica.alter.log.dirs.io.max.bytes.per.second",
];

static KEYS: LazyLock<BTreeMap<&str, Key>> = LazyLock::new(|| {
    let rows = TABLE.lines().map(|line| row(line).expect("the table is generated"));
    let throttles = THROTTLES.into_iter().filter_map(configs::broker_key).copied();
    rows.chain(throttles).map(|key| (key.name, key)).collect()
});

fn row(line: &'static str) -> Option<Key> {
    let [name, kind, update, default, valid] = line.split('\t').collect::<Vec<_>>()[..] else { return None };
    let kind = match kind {
        "BOOLEAN" => Kind::Boolean,
        "INT" => Kind::Int,
        "SHORT" => Kind::Short,
        "LONG" => Kind::Long,
        "DOUBLE" => Kind::Double,
        "LIST" => Kind::List,
        "CLASS" => Kind::Class,
        "PASSWORD" => Kind::Password,
        _ => Kind::String,
    };
    let update = match update {
        "per-broker" => Update::PerBroker,
        "cluster-wide" => Update::ClusterWide,
        _ => Update::ReadOnly,
    };
    let default = (default != "-").then_some(default);
    Some(Key {
        name,
        kind,
        default,
        update,
        synonyms: &[],
        rule: rule(valid, kind)?,
        has_effect: true,
        doc: "",
    })
}

/// Parses `range [1,...]`, `range [0,...,1]` or `one of [a, b]`.
fn rule(valid: &'static str, kind: Kind) -> Option<Rule> {
    let Some((form, list)) = valid.trim_end_matches(']').split_once(" [") else { return Some(Rule::Any) };
    let parts: Vec<&str> = configs::list(list).collect();
    Some(match (form, kind, &parts[..]) {
        ("range", Kind::Double, [min, _]) => Rule::Ratio(min.parse().ok()?, f64::MAX),
        ("range", Kind::Double, [min, _, max]) => Rule::Ratio(min.parse().ok()?, max.parse().ok()?),
        ("range", _, [min, _]) => Rule::AtLeast(min.parse().ok()?),
        ("range", _, [min, _, max]) => Rule::Between(min.parse().ok()?, max.parse().ok()?),
        (_, Kind::List, _) => Rule::ListOf(parts.leak()),
        _ => Rule::OneOf(parts.leak()),
    })
}

/// Returns the setting with this name.
pub fn find(name: &str) -> Option<&'static Key> {
    KEYS.get(name)
}

/// Returns the names of all settings.
pub fn names() -> impl Iterator<Item = &'static str> {
    KEYS.keys().copied()
}

/// Splits `listener.name.LISTENER.REST` into the listener and the rest.
pub fn split_listener(key: &str) -> Option<(&str, &str)> {
    key.strip_prefix("listener.name.")?.split_once('.')
}

/// Returns the name of a setting without its listener and its SASL mechanism.
pub fn base_name(key: &str) -> &str {
    let Some((_, rest)) = split_listener(key) else { return key };
    match rest.find(".sasl.").or_else(|| rest.find(".connections.max.reauth.ms")) {
        Some(at) => &rest[at + 1..],
        None => rest,
    }
}

/// Returns true if a key configures config providers.
pub fn is_provider_setting(key: &str) -> bool {
    key == "config.providers" || key.starts_with("config.providers.")
}

/// Returns true if Kafka 3.9 knows a setting, with or without a listener prefix.
pub fn is_known(key: &str) -> bool {
    key == "config.providers" || find(base_name(key)).is_some()
}

/// Returns true if a setting of Kafka 3.9 was removed in 4.0.
pub fn is_removed(key: &str) -> bool {
    REMOVED.lines().any(|removed| removed == key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_default_is_a_valid_value() {
        for key in KEYS.values() {
            assert_eq!(key.default.map_or(Ok(()), |value| key.check(value)), Ok(()));
        }
        assert!(REMOVED.lines().all(is_known));
    }

    #[test]
    fn limits_are_those_of_kafka_3() {
        let segment = find("log.segment.bytes").expect("a setting");
        assert!(segment.check("14").is_ok() && segment.check("13").is_err());
    }
}
