//! Canonical values of settings: two spellings that Kafka treats alike have the same one.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use kr_kafka::configs::{Kind, list};
use kr_kafka::features::{version_level, version_name};
use kr_kafka::jaas;
use kr_kafka::listener::Listener;
use kr_kafka::properties::{PROTOCOL_MAP, Properties, has_placeholder, keys};
use kr_maps::CollectMap;

use super::effective::{main_synonym, value_of};

const INTER_BROKER_LISTENER: &str = "inter.broker.listener.name";

/// Returns the key under which a setting is compared.
pub(crate) fn canonical_key(key: &str) -> &str {
    match key {
        "security.inter.broker.protocol" => INTER_BROKER_LISTENER,
        "delegation.token.master.key" => "delegation.token.secret.key",
        _ => main_synonym(key),
    }
}

/// Returns the canonical value that applies to a node, which can come from another key or a default. Empty values are
/// `None`.
pub(crate) fn canonical_value(node: &Properties, key: &str) -> Option<String> {
    let or_key = |other| node.get(key).or_else(|| node.or_default(other)).map(str::to_owned);
    let value = match (key, keys::split_listener(key)) {
        (INTER_BROKER_LISTENER, _) => Some(node.inter_broker_listener().to_owned()),
        ("advertised.listeners", _) => or_key("listeners"),
        ("delegation.token.secret.key", _) => or_key("delegation.token.master.key"),
        ("zookeeper.connection.timeout.ms", _) => or_key("zookeeper.session.timeout.ms"),
        ("allow.everyone.if.no.acl.found", _) => Some(node.get(key).unwrap_or("false").to_owned()),
        ("metadata.log.dir", _) if node.get(key).is_none() => {
            list(&value_of(node, "log.dirs")?).next().map(str::to_owned)
        }
        // Only the protocols of listeners in use matter.
        (PROTOCOL_MAP, _) if !node.is_unresolved(key) && !node.is_unresolved("listeners") => {
            let names = node.bound_listeners().into_iter().map(|listener| listener.name);
            Some(sorted(names.map(|name| format!("{name}:{}", node.protocol(name).unwrap_or("none")))))
        }
        (PROTOCOL_MAP, _) if !node.is_unresolved(key) => node.get("listeners").map(str::to_owned),
        // A SASL listener ignores the ssl.client.auth of all listeners.
        (_, Some((listener, name)))
            if name != "ssl.client.auth" || node.protocol(listener) == Some("SSL") =>
        {
            or_key(name)
        }
        _ => value_of(node, key),
    };
    Some(canonical_spelling(key, &value?)).filter(|value| !value.is_empty())
}

/// Returns the canonical spelling of a value.
pub(crate) fn canonical_spelling(key: &str, value: &str) -> String {
    let name = keys::base_name(key);
    let canonical = match (name, keys::find(name).map(|key| key.kind)) {
        _ if has_placeholder(value) => None,
        ("listeners" | "advertised.listeners", _) => {
            Some(sorted(list(value).map(|text| listener(name, text))))
        }
        ("log.dirs" | "metadata.log.dir", _) => Some(sorted(list(value).map(directory))),
        ("zookeeper.connect", _) => Some(ensemble(value)),
        ("super.users", _) => {
            let users = value.split(';').map(str::trim).filter(|user| !user.is_empty());
            Some(Vec::from_iter(users.collect::<BTreeSet<_>>()).join(";"))
        }
        ("inter.broker.protocol.version", _) => {
            version_level(value).and_then(version_name).map(str::to_owned)
        }
        ("sasl.jaas.config", _) => jaas::parse(value).ok().map(|login| {
            let options = login.options.into_iter().collect_map();
            jaas::write(&login.module, &Vec::from_iter(options))
        }),
        (INTER_BROKER_LISTENER | PROTOCOL_MAP | "ssl.keystore.type" | "ssl.truststore.type", _) => {
            Some(sorted(list(value).map(str::to_uppercase)))
        }
        (
            "sasl.enabled.mechanisms"
            | "ssl.enabled.protocols"
            | "log.cleanup.policy"
            | "controller.quorum.voters",
            _,
        ) => Some(sorted(list(value).map(str::to_owned))),
        (
            "allow.everyone.if.no.acl.found" | "ssl.client.auth" | "ssl.endpoint.identification.algorithm",
            _,
        )
        | (_, Some(Kind::Boolean)) => Some(value.to_lowercase()),
        (_, Some(Kind::Short | Kind::Int | Kind::Long)) => {
            value.parse::<i64>().ok().map(|number| number.to_string())
        }
        (_, Some(Kind::Double)) => value.parse::<f64>().ok().map(|number| number.to_string()),
        (_, Some(Kind::List)) => Some(list(value).collect::<Vec<_>>().join(",")),
        _ => None,
    };
    canonical.unwrap_or_else(|| value.to_owned())
}

fn sorted(items: impl Iterator<Item = String>) -> String {
    Vec::from_iter(items.collect::<BTreeSet<_>>()).join(",")
}

fn listener(key: &str, text: &str) -> String {
    let Some(Listener { name, host, port }) = Listener::parse(text) else { return text.to_owned() };
    let host = if key == "listeners" && host == "0.0.0.0" { "" } else { host };
    format!("{}://{}:{port}", name.to_uppercase(), host.to_lowercase())
}

fn directory(path: &str) -> String {
    Path::new(path).components().collect::<PathBuf>().display().to_string()
}

fn ensemble(connect: &str) -> String {
    let (servers, chroot) = connect.split_at(connect.find('/').unwrap_or(connect.len()));
    let server = |server: &str| {
        format!("{}{}", server.to_lowercase(), if server.contains(':') { "" } else { ":2181" })
    };
    sorted(list(servers).map(server)) + if chroot == "/" { "" } else { chroot }
}
