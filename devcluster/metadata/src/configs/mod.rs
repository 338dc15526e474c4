//! Config keys, and the lookup of their effective values.
//!
//! A value is taken from the first of these sources: topic config, dynamic config of the broker, dynamic cluster-wide
//! default, static properties of the node, default of the key. Each broker source can contain a value for any synonym
//! of the key. Dynamic values are stored in the image, and only the controller changes them.

mod broker_keys;
mod describe;
mod key;
mod resource_keys;
mod scope;
mod topic_keys;
mod validate;

pub use broker_keys::{UNDESCRIBED_BROKER_KEYS, broker_key, broker_keys, listener_key};
pub use describe::DescribeOptions;
pub use key::{InvalidValue, Key, Kind, Rule, Update, iso_duration, list};
pub use resource_keys::{CLIENT_METRICS_KEYS, GROUP_KEYS};
pub use scope::Scope;
pub use topic_keys::{REMOVED_TOPIC_KEYS, TOPIC_KEYS};
pub use validate::{validate_broker_change, validate_client_metrics, validate_group, validate_topic};

/// Returns the topic key with this name.
pub fn topic_key(name: &str) -> Option<&'static Key> {
    TOPIC_KEYS.iter().find(|key| key.name == name)
}
