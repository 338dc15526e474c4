//! Effective configs as seen by one node.

use std::collections::BTreeMap;

use kr_kafka::configs::{broker_key, topic_key};
use kr_wire::ids::NodeId;

use crate::image::{Configs, ResourceType};

/// Dynamic configs, together with the static configs of a node.
#[derive(Clone, Copy, Debug)]
pub struct Scope<'a> {
    /// Dynamic configs.
    pub configs: &'a Configs,
    /// Node id. Dynamic configs of this node take precedence over those for all brokers.
    pub node: NodeId,
    /// Static configs of the node.
    pub static_config: &'a BTreeMap<String, String>,
}

/// Source of a value (`ConfigSource` in DescribeConfigs).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Source {
    Topic = 1,
    Broker = 2,
    DefaultBroker = 3,
    Static = 4,
    Default = 5,
    ClientMetrics = 7,
    Group = 8,
}

/// Sources of a broker's configs, in order of precedence.
pub(super) const BROKER_TIERS: [Source; 4] =
    [Source::Broker, Source::DefaultBroker, Source::Static, Source::Default];

/// Returns the keys that determine the value of a broker key, in order of precedence.
pub(super) fn broker_names(key: &str) -> Vec<&str> {
    match broker_key(key) {
        Some(known) if !known.synonyms.is_empty() => {
            std::iter::once(key).chain(known.synonyms.iter().copied()).collect()
        }
        _ => vec![key],
    }
}

impl<'a> Scope<'a> {
    /// Returns the value of a broker key from one source.
    pub(super) fn in_tier(&self, tier: Source, key: &str) -> Option<&'a str> {
        match tier {
            Source::Broker => self.configs.get(ResourceType::Broker, &self.node.to_string(), key),
            Source::DefaultBroker => self.configs.get(ResourceType::Broker, "", key),
            Source::Static => self.static_config.get(key).map(String::as_str),
            Source::Default => broker_key(key).and_then(|k| k.default),
            Source::Topic | Source::ClientMetrics | Source::Group => None,
        }
    }

    /// Returns the value with the highest precedence among these broker keys, with the key that has it.
    fn first_of(&self, names: &[&'a str]) -> Option<(&'a str, &'a str)> {
        BROKER_TIERS.iter().find_map(|tier| {
            names.iter().find_map(|name| self.in_tier(*tier, name).map(|value| (*name, value)))
        })
    }

    /// Returns the effective value of a broker key, or `None` if it has no value.
    pub fn broker(&self, key: &'a str) -> Option<&'a str> {
        self.first_of(&broker_names(key)).map(|(_, value)| value)
    }

    /// Returns the effective value of a topic key, in the unit of the topic key. Empty for an unknown key.
    ///
    /// If the topic has no value of its own, or does not exist, the broker's default applies.
    pub fn topic(&self, topic: &str, key: &str) -> String {
        match self.configs.get(ResourceType::Topic, topic, key) {
            Some(own) => own.to_owned(),
            None => self.topic_default(key),
        }
    }

    /// Returns the default value of a topic key.
    pub fn topic_default(&self, key: &str) -> String {
        let Some(key) = topic_key(key) else {
            return String::new();
        };
        match self.first_of(key.synonyms) {
            Some((name, value)) => convert_unit(name, value),
            None => key.default.unwrap_or_default().to_owned(),
        }
    }

    /// Returns the value of a topic key as a number. If it is invalid, returns the built-in default.
    pub fn topic_i64(&self, topic: &str, key: &str) -> i64 {
        let parse = |value: &str| value.trim().parse().ok();
        let fallback = || topic_key(key)?.default.and_then(parse);
        parse(&self.topic(topic, key)).or_else(fallback).unwrap_or(0)
    }

    /// Returns the value of a topic key as a boolean.
    pub fn topic_bool(&self, topic: &str, key: &str) -> bool {
        self.topic(topic, key).trim().eq_ignore_ascii_case("true")
    }

    /// Returns the value of a broker key as a number. If it is invalid, returns the built-in default.
    pub fn broker_i64(&self, key: &'a str) -> i64 {
        let parse = |value: &str| value.trim().parse().ok();
        let fallback = || broker_key(key)?.default.and_then(parse);
        self.broker(key).and_then(parse).or_else(fallback).unwrap_or(0)
    }

    /// Returns the value of a broker key as a boolean.
    pub fn broker_bool(&self, key: &'a str) -> bool {
        self.broker(key).is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
    }
}

/// Converts hours or minutes of a broker key to the milliseconds of the topic key.
pub(super) fn convert_unit(broker_key: &str, value: &str) -> String {
    let factor: i64 = match broker_key {
        "log.retention.hours" | "log.roll.hours" | "log.roll.jitter.hours" => 3_600_000,
        "log.retention.minutes" => 60_000,
        _ => return value.to_owned(),
    };
    match value.trim().parse::<i64>() {
        Ok(negative) if negative < 0 => "-1".to_owned(),
        Ok(count) => count.saturating_mul(factor).to_string(),
        Err(_) => value.to_owned(),
    }
}
