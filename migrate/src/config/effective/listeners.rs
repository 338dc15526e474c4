//! Security settings that a listener has in ZooKeeper mode, but not when it starts in KRaft mode.
//!
//! A listener reads its SASL and TLS settings once, when it is created. Later it only reloads keystores and truststores.

use kr_kafka::configs::Update;
use kr_kafka::properties::{Properties, keys, listener_prefix};

use super::dynamic::{LISTENER_LIMITS, is_store_setting};
use super::runtime::kept_listeners;
use super::startup::{mechanisms, uses_sasl, uses_tls};
use super::{EffectiveConfig, is_same};

/// Consequence of a setting that differs when a listener is created.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListenerEffect {
    /// The listener lacks its login, or the password of its store: the broker does not start.
    FailsToStart,
    /// The listener keeps the value of the file, or the default.
    KeepsOtherValue,
    /// The listener loads another store first, which must still be valid.
    LoadsOtherStore,
    /// The two values cannot be compared.
    Unknown,
}

/// Setting of a listener that differs between two modes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListenerChange {
    /// The key that has the value in the earlier mode.
    pub key: String,
    /// True if the later mode has no value at all.
    pub is_missing: bool,
    /// The consequence.
    pub effect: ListenerEffect,
}

/// Returns true if a setting defines listeners or their security, so that a KRaft node needs it when it starts.
pub fn is_listener_setting(key: &str) -> bool {
    match keys::split_listener(key) {
        Some((_, rest)) => !LISTENER_LIMITS.contains(&rest),
        None => keys::find(key).is_some_and(|found| found.update == Update::PerBroker),
    }
}

/// Returns true for a dynamic `ssl.client.auth` of a SASL listener that the file does not have. It has no effect in either
/// mode, but it would have in the file (Kafka: `ChannelBuilders`).
pub fn is_inactive_client_auth(file: &Properties, key: &str) -> bool {
    let is_of_sasl = |(listener, name)| name == "ssl.client.auth" && uses_sasl(file, listener);
    file.get(key).is_none() && keys::split_listener(key).is_some_and(is_of_sasl)
}

/// Compares the settings with which the listeners of a node are created in two modes.
pub fn listener_changes(before: &EffectiveConfig, after: &EffectiveConfig) -> Vec<ListenerChange> {
    let before = &before.at_start;
    let after = &after.at_start;
    let mut found: Vec<ListenerChange> = Vec::new();
    for listener in kept_listeners(before, after) {
        let prefix = listener_prefix(listener);
        for (key, _) in before.entries().filter(|(key, _)| is_listener_setting(key)) {
            let name = key.strip_prefix(&prefix).unwrap_or(key);
            // A general key does not apply if one with the prefix of this listener overrides it.
            let applies_to_listener = before.listener_key(listener, name) == key;
            if !applies_to_listener
                || !is_used(before, listener, key, name)
                || is_inactive_client_auth(after, key)
            {
                continue;
            }

            let key_after = after.listener_key(listener, name);
            let is_missing = after.get(&key_after).is_none();
            let is_login = name.ends_with(".sasl.jaas.config");
            let effect = match is_same(before.get(key), after.or_default(&key_after)) {
                Some(true) => None,
                None => Some(ListenerEffect::Unknown),
                Some(false) if is_store_setting(name) => store_effect(before, after, listener, name),
                Some(false) if is_missing && is_login => Some(ListenerEffect::FailsToStart),
                Some(false) => Some(ListenerEffect::KeepsOtherValue),
            };
            let Some(effect) = effect else { continue };

            // A key without a prefix applies to several listeners, but is reported once.
            if found.iter().all(|change| change.key != key) {
                found.push(ListenerChange { key: key.to_owned(), is_missing, effect });
            }
        }
    }
    found
}

/// Returns true if a listener uses a setting. `name` is its key without the prefix of the listener.
fn is_used(node: &Properties, listener: &str, key: &str, name: &str) -> bool {
    let base = keys::base_name(key);
    match name {
        _ if keys::split_listener(name).is_some() => false,
        // Without a mechanism, listeners ignore it.
        "sasl.jaas.config" => false,
        "sasl.mechanism.inter.broker.protocol" => uses_sasl(node, node.inter_broker_listener()),
        // With SASL, only the setting with a prefix applies.
        "ssl.client.auth" if key == name => node.protocol(listener) == Some("SSL"),
        "principal.builder.class" => true,
        _ if name.starts_with("ssl.") => uses_tls(node, listener),
        _ if base != name => {
            let is_enabled = |mechanism: &&str| name.starts_with(&format!("{}.", mechanism.to_lowercase()));
            uses_sasl(node, listener) && mechanisms(node, listener).iter().any(is_enabled)
        }
        _ => uses_sasl(node, listener) && (name.starts_with("sasl.") || name == "connections.max.reauth.ms"),
    }
}

/// Returns the consequence of a different setting of a store, unless another setting of the store already has one.
fn store_effect(
    before: &Properties,
    after: &Properties,
    listener: &str,
    name: &str,
) -> Option<ListenerEffect> {
    let store = if name.starts_with("ssl.truststore.") { "truststore" } else { "keystore" };
    let location = format!("ssl.{store}.location");
    let old = before.listener_setting(listener, &location);
    let new = after.listener_setting(listener, &location);
    let is_set = after.listener_setting(listener, name).is_some();

    if new.is_some() && name == "ssl.keystore.password" && !is_set {
        Some(ListenerEffect::FailsToStart)
    } else if old != new {
        // A store that only exists in the dynamic config is rejected at runtime.
        (name == location && new.is_some()).then_some(ListenerEffect::LoadsOtherStore)
    } else if new.is_some() && name.ends_with(".password") && is_set {
        // The dynamic password opens this file, so the other one does not.
        Some(ListenerEffect::FailsToStart)
    } else {
        Some(ListenerEffect::LoadsOtherStore)
    }
}
