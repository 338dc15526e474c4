//! Secrets in the configs of a cluster. A plugin can give its secret any name, so an unknown key is secret, as in Kafka.

use kr_wire::metadata_records::ConfigRecord;

use super::references::{blank_references, is_only_references};
use super::{HIDDEN, is_secret_name, redact};
use crate::configs::{CLIENT_METRICS_KEYS, GROUP_KEYS, Key, broker_key, topic_key};
use crate::properties::keys;

/// Harmless settings that are not in Kafka's table of broker configs.
const UNLISTED_KEYS: [&str; 3] = ["super.users", "allow.everyone.if.no.acl.found", "config.providers"];

/// `ConfigResource.Type` of topics, client metrics and groups. Kafka accepts no keys of plugins for them.
const VALIDATED_RESOURCES: [i8; 3] = [2, 16, 32];

fn definition(key: &str) -> Option<&'static Key> {
    let name = keys::base_name(key);
    broker_key(name)
        .or_else(|| topic_key(key))
        .or_else(|| GROUP_KEYS.iter().chain(CLIENT_METRICS_KEYS).find(|known| known.name == key))
        .or_else(|| keys::find(name))
}

/// Returns true if Kafka defines a config, and not as a password.
pub fn is_harmless_config(key: &str) -> bool {
    definition(key).map_or_else(|| UNLISTED_KEYS.contains(&key), |known| !known.is_sensitive())
}

/// Returns true if the type or the name of a config indicates a secret. Other configs can be secret too, so use
/// [`is_secret_config`] before showing a value.
pub fn is_password_config(key: &str) -> bool {
    definition(key).map_or_else(|| is_secret_name(key), Key::is_sensitive)
}

/// Returns true if a value has a URL with a login or a secret parameter. Brokers do not hide those.
pub fn has_secret_url(value: &str) -> bool {
    // Without a scheme, a principal such as `User:ann@EXAMPLE.COM` would look like a login.
    value.contains("://") && redact(value) != value
}

/// Returns true if the value of a broker config must be neither shown nor stored.
pub fn is_secret_config(key: &str, value: &str) -> bool {
    if is_harmless_config(key) {
        return has_secret_url(value);
    }
    !is_only_references(&blank_references(value))
}

/// Returns the value of a record of the metadata log, or the placeholder. The log has secrets in clear text.
pub fn shown_config(record: &ConfigRecord) -> Option<&str> {
    let value = record.value.as_deref()?;
    let is_secret = if VALIDATED_RESOURCES.contains(&record.resource_type) {
        is_password_config(&record.name) || has_secret_url(value)
    } else {
        is_secret_config(&record.name, value)
    };
    Some(if is_secret { HIDDEN } else { value })
}
