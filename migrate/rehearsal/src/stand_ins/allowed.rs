//! The settings that a stand-in may keep. This is an allow-list: a setting stays only if it is known to Kafka and cannot
//! make a node connect anywhere or write outside the rehearsal.

use kr_kafka::configs::Kind;
use kr_kafka::properties::{has_placeholder, keys};
use kr_migrate::password::is_password;

use super::node::Layer;

/// Settings of type text or list that contain neither addresses nor classes.
const TEXTS: [&str; 34] = [
    "allow.everyone.if.no.acl.found",
    "broker.rack",
    "compression.type",
    "control.plane.listener.name",
    "controller.listener.names",
    "early.start.listeners",
    "group.consumer.migration.policy",
    "group.coordinator.rebalance.protocols",
    "inter.broker.listener.name",
    "inter.broker.protocol.version",
    "listener.security.protocol.map",
    "log.cleanup.policy",
    "log.message.format.version",
    "log.message.timestamp.type",
    "metrics.recording.level",
    "process.roles",
    "sasl.enabled.mechanisms",
    "sasl.kerberos.principal.to.local.rules",
    "sasl.mechanism.controller.protocol",
    "sasl.mechanism.inter.broker.protocol",
    "security.inter.broker.protocol",
    "ssl.cipher.suites",
    "ssl.client.auth",
    "ssl.enabled.protocols",
    "ssl.endpoint.identification.algorithm",
    "ssl.keystore.type",
    "ssl.principal.mapping.rules",
    "ssl.protocol",
    "ssl.truststore.type",
    "super.users",
    // The rest are secrets.
    "delegation.token.master.key",
    "delegation.token.secret.key",
    "password.encoder.old.secret",
    "password.encoder.secret",
];

/// Classes of Kafka itself that open no connections.
const CLASSES: [&str; 11] = [
    "kafka.security.authorizer.AclAuthorizer",
    "org.apache.kafka.common.metrics.JmxReporter",
    "org.apache.kafka.common.replica.RackAwareReplicaSelector",
    "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
    "org.apache.kafka.common.security.authenticator.SaslClientCallbackHandler",
    "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler",
    "org.apache.kafka.common.security.scram.internals.ScramServerCallbackHandler",
    "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory",
    "org.apache.kafka.coordinator.group.assignor.RangeAssignor",
    "org.apache.kafka.coordinator.group.assignor.UniformAssignor",
    "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
];

/// Settings that other modules rewrite, whatever their value.
const REWRITTEN: [&str; 7] = [
    "advertised.listeners",
    "listeners",
    "log.dirs",
    "max.connections.per.ip.overrides",
    "ssl.keystore.location",
    "ssl.truststore.location",
    "zookeeper.connect",
];

/// Switches whose features need other machines.
const SWITCHES: [(&str, &str); 4] = [
    ("remote.log.storage.system.enable", "the rehearsal has no remote storage"),
    ("zookeeper.metadata.migration.enable", "the files of the phases set it"),
    ("zookeeper.set.acl", "the copy of ZooKeeper has no authentication"),
    ("zookeeper.ssl.client.enable", "the copy of ZooKeeper has no TLS"),
];

/// Removes every setting that is not allowed, and replaces secrets that are not available by `password`.
pub(super) fn filter(layer: &mut Layer, password: &str) {
    for (key, value) in layer.values.clone() {
        let name = keys::base_name(&key);
        let is_secret = keys::find(name).is_some_and(|known| known.kind == Kind::Password);
        if REWRITTEN.contains(&name) {
            continue;
        }
        match reason_to_remove(name, &value) {
            Some(reason) => layer.remove(&key, reason),
            None if !has_placeholder(&value) => {}
            // Logins and stores are replaced as a whole.
            None if is_password(name) && !name.ends_with(".password") => {}
            None if is_secret => layer.set(&key, password, "generated: the secret is not available here"),
            None => layer.remove(&key, "its placeholder cannot be resolved here"),
        }
    }
}

/// Returns the reason why a setting, named without its listener, is not allowed.
pub(crate) fn reason_to_remove(name: &str, value: &str) -> Option<&'static str> {
    if let Some((_, reason)) = SWITCHES.iter().find(|(switch, _)| *switch == name) {
        return Some(reason);
    }
    if name.starts_with("zookeeper.ssl.") || name == "zookeeper.clientCnxnSocket" {
        return Some("the copy of ZooKeeper has no TLS");
    }
    if keys::is_provider_setting(name) {
        return Some("the values of placeholders are written into the file");
    }
    let known = keys::find(name);
    if TEXTS.contains(&name) || known.is_some() && is_password(name) {
        return None;
    }
    let Some(known) = known else {
        return Some("Kafka does not know it, and a plugin could take it for an address");
    };
    if !matches!(known.kind, Kind::String | Kind::List | Kind::Class | Kind::Password) {
        // An invalid number stays, so that Kafka reacts to it.
        return (!has_placeholder(value) && value.contains([':', '/'])).then_some("it is not a number");
    }
    let mut classes = value.split(',').map(str::trim);
    let is_harmless = value.trim().is_empty() || classes.all(|class| CLASSES.contains(&class));
    (!is_harmless).then_some("it can name an address, a directory or a plugin")
}
