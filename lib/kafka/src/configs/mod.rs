//! Config keys of topics, brokers, groups and client metrics, with their types, defaults and valid values.
//!
//! The tables follow the newest supported release. Looking up the effective value of a key is up to the broker.

mod broker_keys;
mod key;
mod resource_keys;
mod topic_keys;
mod value;

pub use broker_keys::{UNDESCRIBED_BROKER_KEYS, broker_key, broker_keys, listener_key};
pub use key::{InvalidValue, Key, Kind, Rule, Update, iso_duration, list};
pub use resource_keys::{CLIENT_METRICS_KEYS, GROUP_KEYS};
pub use topic_keys::{REMOVED_TOPIC_KEYS, TOPIC_KEYS, topic_key};
pub use value::{described_form, has_same_elements, is_same_broker_value, is_same_value, normal_form};

/// Key of the number of replicas that must have a record before it is acknowledged with acks=all.
pub const MIN_ISR: &str = "min.insync.replicas";
