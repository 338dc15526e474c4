//! Effective configuration of a node in ZooKeeper mode and in KRaft mode (Kafka 3.9: `DynamicBrokerConfig`).
//!
//! A value comes from the node's own dynamic config, the cluster's dynamic defaults, or the file, in this order. The
//! modes differ in when the dynamic configs arrive:
//!
//! | mode | the process starts with | dynamic configs |
//! |---|---|---|
//! | ZooKeeper (phases A to E) | the file and the dynamic configs | are read before listeners and thread pools exist |
//! | KRaft (controllers, brokers from F) | the file alone | are applied later, with the limits of a change at runtime |
//!
//! If Kafka rejects one dynamic setting, it applies none of them. An unresolved value never breaks a rule.

use kr_kafka::properties::{Properties, has_placeholder};

use crate::model::Config;

mod dynamic;
mod listeners;
mod runtime;
mod startup;

pub use dynamic::{DynamicConfig, ENCODER_SECRET, broker_id, encoder_secrets, ignored_reason};
pub use listeners::{
    ListenerChange, ListenerEffect, is_inactive_client_auth, is_listener_setting, listener_changes,
};
pub use startup::{guessed_violations, listener_violations, violations};

/// Mode in which a node runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeMode {
    /// A broker in ZooKeeper mode, with or without the migration flag.
    ZooKeeper,
    /// A broker or controller in KRaft mode.
    Kraft,
}

/// Setting that breaks a rule of Kafka.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The setting to correct.
    pub key: String,
    /// The broken rule, as a predicate: `has two listeners with the port 9092`. Never contains a secret.
    pub why: String,
}

impl Violation {
    fn of(key: impl Into<String>, why: impl Into<String>) -> Self {
        Self { key: key.into(), why: why.into() }
    }
}

impl std::fmt::Display for Violation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.key, self.why)
    }
}

/// Settings of a node in one mode.
#[derive(Clone, Debug)]
pub struct EffectiveConfig {
    /// Settings with which listeners and thread pools are created.
    pub at_start: Properties,
    /// Settings after the start.
    pub running: Properties,
    /// Reasons why dynamic configs are not applied.
    pub rejected: Vec<Violation>,
}

impl EffectiveConfig {
    /// Computes the settings of a node in a mode.
    pub fn of(file: &Properties, dynamic: &DynamicConfig, mode: NodeMode) -> Self {
        let with_defaults = overlay(file, &dynamic.defaults);
        let with_all = overlay(&with_defaults, &dynamic.own);
        let mut rejected = added_violations(file, &with_all);
        match mode {
            NodeMode::ZooKeeper => {
                let running = match rejected.is_empty() {
                    true => with_all,
                    false if added_violations(file, &with_defaults).is_empty() => with_defaults,
                    false => file.clone(),
                };
                Self { at_start: running.clone(), running, rejected }
            }
            NodeMode::Kraft => {
                rejected.extend(runtime::violations(file, &with_all, dynamic));
                // The two dynamic configs arrive in an order that differs between starts. If the rejected one is first,
                // the other is lost too.
                let running = if rejected.is_empty() { with_all } else { file.clone() };
                Self { at_start: file.clone(), running, rejected }
            }
        }
    }
}

/// Returns the violations that a file has only together with dynamic configs.
fn added_violations(file: &Properties, merged: &Properties) -> Vec<Violation> {
    // The rules are slow, and most nodes have no dynamic config or no violation.
    if merged == file {
        return Vec::new();
    }

    let mut added = violations(merged);
    if !added.is_empty() {
        let of_file = violations(file);
        added.retain(|violation| !of_file.contains(violation));
    }
    added
}

/// Settings that exist in several units: the one in milliseconds, then its synonyms with their milliseconds.
const SYNONYMS: [(&str, &[(&str, i64)]); 3] = [
    ("log.retention.ms", &[("log.retention.minutes", 60_000), ("log.retention.hours", 3_600_000)]),
    ("log.roll.ms", &[("log.roll.hours", 3_600_000)]),
    ("log.roll.jitter.ms", &[("log.roll.jitter.hours", 3_600_000)]),
];

/// Returns the setting that takes precedence among the synonyms of a key.
pub fn main_synonym(key: &str) -> &str {
    let found = SYNONYMS.iter().find(|(_, others)| others.iter().any(|(other, _)| *other == key));
    found.map_or(if key == "log.dir" { "log.dirs" } else { key }, |(main, _)| main)
}

/// Returns the value that a node uses for a key: its own, that of a synonym, or the default.
pub fn value_of(node: &Properties, key: &str) -> Option<String> {
    if key == "log.dirs" {
        return node.get(key).or_else(|| node.or_default("log.dir")).map(str::to_owned);
    }
    let synonyms = SYNONYMS.iter().filter(|(main, _)| *main == key).flat_map(|(_, others)| *others);
    let converted = synonyms.filter_map(|(other, unit)| {
        let value = node.or_default(other)?;
        Some(
            value
                .parse::<i64>()
                .map_or(value.to_owned(), |count| count.saturating_mul(*unit).max(-1).to_string()),
        )
    });
    node.or_default(key).map(str::to_owned).into_iter().chain(converted).next()
}

/// Compares two values. Returns `None` if the result is unknown. Equal placeholders have equal values on one node.
pub fn is_same(one: Option<&str>, other: Option<&str>) -> Option<bool> {
    match (one, other) {
        _ if one == other => Some(true),
        (Some(one), Some(other)) if has_placeholder(one) || has_placeholder(other) => None,
        (Some(one), Some(other)) => Some(kr_kafka::configs::has_same_elements(one, other)),
        _ => Some(false),
    }
}

fn overlay(base: &Properties, config: &Config) -> Properties {
    let mut merged = base.clone();
    config.iter().for_each(|(key, value)| merged.set(key, value, None));
    merged
}

/// Returns the numeric value of a key, if it is known.
fn number(node: &Properties, key: &str) -> Option<i64> {
    value_of(node, key)?.parse().ok()
}

#[cfg(test)]
mod tests;
