//! Config keys of topics, brokers, groups and client metrics, with their types, defaults and valid values.
//!
//! The tables follow the newest supported release. Looking up the effective value of a key is up to the broker.

mod broker_keys;
mod key;
mod resource_keys;
mod topic_keys;

pub use broker_keys::{UNDESCRIBED_BROKER_KEYS, broker_key, broker_keys, listener_key};
pub use key::{InvalidValue, Key, Kind, Rule, Update, iso_duration, list};
pub use resource_keys::{CLIENT_METRICS_KEYS, GROUP_KEYS};
pub use topic_keys::{REMOVED_TOPIC_KEYS, TOPIC_KEYS};

/// Returns the topic key with this name.
pub fn topic_key(name: &str) -> Option<&'static Key> {
    TOPIC_KEYS.iter().find(|key| key.name == name)
}

/// Returns the value of a topic or broker config as Kafka reads it (`ConfigDef.parseType`). Other values stay as they are.
pub fn normal_form(key: &str, value: &str) -> String {
    let trimmed = value.trim_matches(|letter| letter <= ' ');
    match topic_key(key).or_else(|| broker_key(key)).map(|key| key.kind) {
        None | Some(Kind::Password) => value.to_owned(),
        Some(Kind::Boolean) => trimmed.to_ascii_lowercase(),
        Some(Kind::Int | Kind::Short | Kind::Long) => {
            trimmed.parse().map_or(value.to_owned(), |number: i64| number.to_string())
        }
        Some(Kind::List) => list(trimmed).collect::<Vec<_>>().join(","),
        Some(Kind::String | Kind::Class | Kind::Double) => trimmed.to_owned(),
    }
}
