//! Rules that the settings of a node must meet when it starts (Kafka: `KafkaConfig`, `ChannelBuilders`).
//!
//! Rules with a check number of their own, such as those for ids, are in `checks`. Keystores, JAAS files and plugins
//! are not read.

use std::collections::BTreeSet;
use std::net::IpAddr;

use kr_client::options::jaas;
use kr_kafka::image::Vendor;
use kr_kafka::listener::{Listener, SecurityProtocol};
use kr_kafka::properties::{PROTOCOL_MAP, Properties, has_placeholder, keys, login_key};

use super::{Violation, number};

const LISTENERS: &str = "listeners";
const ADVERTISED: &str = "advertised.listeners";
const CONTROLLER_NAMES: &str = "controller.listener.names";
const INTER_BROKER: [&str; 2] = ["inter.broker.listener.name", "security.inter.broker.protocol"];
const VOTERS: &str = "controller.quorum.voters";
/// Pairs of settings of which the first must not be greater than the second.
const ORDERED: [(&str, &str); 2] = [
    ("replica.fetch.wait.max.ms", "replica.socket.timeout.ms"),
    ("replica.fetch.wait.max.ms", "replica.lag.time.max.ms"),
];

/// Returns the reasons why Kafka rejects the settings as a whole.
pub fn violations(node: &Properties) -> Vec<Violation> {
    let mut found = values(node);
    found.extend(limits(node));
    found.extend(quorum(node));
    let is_unknown = |key: &&str| {
        // A placeholder for a host leaves the names and ports known.
        let is_parsed =
            [LISTENERS, ADVERTISED].contains(key) && node.listeners(key).len() == node.list(key).len();
        node.is_unresolved(key) && !is_parsed
    };
    if ![LISTENERS, ADVERTISED, PROTOCOL_MAP, CONTROLLER_NAMES].iter().chain(&INTER_BROKER).any(is_unknown) {
        found.extend([LISTENERS, ADVERTISED].into_iter().flat_map(|key| listener_list(node, key)));
        found.extend(listener_roles(node));
    }
    found
}

/// Returns the violations of a node in a container that rest only on a guess about the defaults of its image.
pub fn guessed_violations(node: &Properties) -> Vec<Violation> {
    const MECHANISMS: &str = "sasl.enabled.mechanisms";
    let mut at_best = node.clone();
    if let Some(advertised) = node.get(ADVERTISED).filter(|_| node.is_left_to_image(LISTENERS)) {
        at_best.set(LISTENERS, advertised, None);
    }
    // Confluent's image adds no mechanism.
    if node.is_left_to_image(MECHANISMS) && node.vendor() != Some(Vendor::Confluent) {
        at_best.set(MECHANISMS, node.inter_broker_mechanism(), None);
    }

    let certain = violations(&at_best);
    violations(node).into_iter().filter(|violation| !certain.contains(violation)).collect()
}

fn values(node: &Properties) -> Vec<Violation> {
    let names: BTreeSet<&str> =
        node.entries().map(|(key, _)| key).filter(|key| !node.is_unresolved(key)).collect();
    let invalid = names.into_iter().filter_map(|key| {
        let error = keys::find(key)?.check(node.get(key)?).err()?;
        Some(Violation::of(key, format!("is invalid: {}", error.reason)))
    });
    invalid.collect()
}

/// Checks numeric settings against each other and against Kafka's limits.
fn limits(node: &Properties) -> Vec<Violation> {
    const MIB: i64 = 1 << 20;
    const OVERRIDES: &str = "max.connections.per.ip.overrides";
    let mut found = Vec::new();
    for (lower, upper) in ORDERED {
        if number(node, lower).zip(number(node, upper)).is_some_and(|(lower, upper)| lower > upper) {
            found.push(Violation::of(lower, format!("is greater than {upper}")));
        }
    }

    let buffer = number(node, "log.cleaner.dedupe.buffer.size").zip(number(node, "log.cleaner.threads"));
    let bytes_per_thread = buffer.and_then(|(bytes, threads)| bytes.checked_div(threads));
    if bytes_per_thread.is_some_and(|bytes| bytes <= MIB) {
        found.push(Violation::of(
            "log.cleaner.dedupe.buffer.size",
            "must be more than 1 MiB per cleaner thread",
        ));
    }

    for key in ["log.retention.ms", "log.roll.ms"] {
        if number(node, key) == Some(0) {
            found.push(Violation::of(key, "must not be 0"));
        }
    }

    let overrides = node.list(OVERRIDES);
    if number(node, "max.connections.per.ip") == Some(0) && overrides.is_empty() {
        found.push(Violation::of("max.connections.per.ip", format!("is 0 without {OVERRIDES}")));
    }
    let is_valid =
        |entry: &&str| entry.rsplit_once(':').is_some_and(|(_, count)| count.trim().parse::<i32>().is_ok());
    if !node.is_unresolved(OVERRIDES) && !overrides.iter().all(is_valid) {
        found.push(Violation::of(OVERRIDES, "is not a list of HOST:COUNT"));
    }
    found
}

/// Checks the controller listener names and the voters. A node with placeholders in its mode or voters is not checked.
fn quorum(node: &Properties) -> Vec<Violation> {
    const FLAG: &str = "zookeeper.metadata.migration.enable";
    if [FLAG, "process.roles", VOTERS].iter().any(|key| node.is_unresolved(key)) {
        return Vec::new();
    }

    let mut found = Vec::new();
    let has = |key: &str| !node.list(key).is_empty();
    let uses_quorum = node.is_kraft() || node.is_true(FLAG);
    if !uses_quorum {
        if has(CONTROLLER_NAMES) {
            found.push(Violation::of(CONTROLLER_NAMES, format!("needs {FLAG}=true")));
        }
        return found;
    }

    if !has(CONTROLLER_NAMES) {
        found.push(Violation::of(CONTROLLER_NAMES, "is missing"));
    }
    if !has(VOTERS) && !has("controller.quorum.bootstrap.servers") {
        found.push(Violation::of(VOTERS, "is missing"));
    }

    if node.is_kraft()
        && has(VOTERS)
        && let Some(id) = node.node_id()
    {
        let is_voter = node.list(VOTERS).iter().any(|voter| voter.starts_with(&format!("{id}@")));
        if is_voter != node.is_controller() {
            let why = if is_voter { "contains the broker" } else { "does not contain the controller" };
            found.push(Violation::of(VOTERS, format!("{why} {id}")));
        }
    }
    found
}

fn listener_list(node: &Properties, key: &str) -> Vec<Violation> {
    let malformed = node.list(key).into_iter().filter(|text| Listener::parse(text).is_none());
    let mut found: Vec<String> =
        malformed.map(|text| format!("has {text}, which is not NAME://HOST:PORT")).collect();
    let listeners = node.listeners(key);
    let is_ipv6 = |listener: &Listener<'_>| {
        Some(listener.host.trim_matches(['[', ']']).parse::<IpAddr>().ok()?.is_ipv6())
    };
    for (at, listener) in listeners.iter().enumerate() {
        if node.protocol(listener.name).is_none() {
            found.push(format!("has {}, which is not in {PROTOCOL_MAP}", listener.name));
        }
        for earlier in &listeners[..at] {
            let is_dual_stack =
                is_ipv6(earlier).zip(is_ipv6(listener)).is_some_and(|(one, other)| one != other);
            if earlier.is_named(listener.name) {
                found.push(format!("has two listeners named {}", listener.name));
            } else if key == LISTENERS
                && earlier.port == listener.port
                && listener.port != 0
                && !is_dual_stack
            {
                found.push(format!("has two listeners with the port {}", listener.port));
            }
        }
    }
    found.into_iter().map(|why| Violation::of(key, why)).collect()
}

/// Checks that the listeners fit the role of the node, and that the inter-broker listener is usable.
fn listener_roles(node: &Properties) -> Vec<Violation> {
    let bound = node.bound_listeners();
    let advertised = node.advertised_listeners();
    let inter_broker = node.inter_broker_listener();

    let mut found = Vec::new();
    let is_valid_entry =
        |entry: &&str| entry.split_once(':').is_some_and(|(_, name)| SecurityProtocol::named(name).is_some());
    if !node.list(PROTOCOL_MAP).iter().all(is_valid_entry) {
        found.push(Violation::of(PROTOCOL_MAP, "is not a list of LISTENER:PROTOCOL"));
    }
    if INTER_BROKER.iter().all(|key| node.get(key).is_some()) {
        found.push(Violation::of(INTER_BROKER[0], format!("cannot be combined with {}", INTER_BROKER[1])));
    }
    if advertised.iter().any(|listener| listener.host == "0.0.0.0") {
        found.push(Violation::of(ADVERTISED, "must have an address other than 0.0.0.0"));
    }

    if node.is_broker() {
        if !advertised.iter().any(|listener| listener.is_named(inter_broker)) {
            found.push(Violation::of(ADVERTISED, format!("lacks the inter-broker listener {inter_broker}")));
        }
        let unbound =
            advertised.iter().filter(|listener| !bound.iter().any(|own| own.is_named(listener.name)));
        found
            .extend(unbound.map(|own| {
                Violation::of(ADVERTISED, format!("has {}, which is not in listeners", own.name))
            }));
    } else {
        let names: BTreeSet<String> = bound.iter().map(|listener| listener.name.to_uppercase()).collect();
        if names != node.list(CONTROLLER_NAMES).into_iter().map(str::to_owned).collect() {
            found.push(Violation::of(LISTENERS, format!("of a controller must match {CONTROLLER_NAMES}")));
        }
    }

    let mechanism = node.inter_broker_mechanism();
    let enabled = mechanisms(node, inter_broker);
    let is_known = !has_placeholder(mechanism) && !enabled.iter().any(|name| has_placeholder(name));
    if uses_sasl(node, inter_broker) && is_known && !enabled.contains(&mechanism) {
        let key = node.listener_key(inter_broker, "sasl.enabled.mechanisms");
        found.push(Violation::of(key, format!("lacks {mechanism}, the mechanism between brokers")));
    }
    found
}

/// Returns the reasons why a node cannot create its listeners.
pub fn listener_violations(node: &Properties) -> Vec<Violation> {
    let mut found = Vec::new();
    for listener in node.bound_listeners().into_iter().map(|listener| listener.name) {
        if uses_tls(node, listener) {
            found.extend(incomplete_stores(node, listener));
        }
        if uses_sasl(node, listener) {
            found.extend(malformed_logins(node, listener));
        }
    }
    found.dedup();
    found
}

/// Reports the stores that have a password without a location, and a keystore without a password.
fn incomplete_stores(node: &Properties, listener: &str) -> Vec<Violation> {
    let has = |key: &str| node.listener_setting(listener, key).is_some();
    let is_file = |store: &str| {
        let kind = node.listener_setting(listener, &format!("ssl.{store}.type"));
        kind.is_none_or(|kind| kind != "PEM" && !has_placeholder(kind)) && !has("ssl.engine.factory.class")
    };
    let needs = [
        ("keystore", "location", "password"),
        ("keystore", "password", "location"),
        ("truststore", "password", "location"),
    ];

    let mut found = Vec::new();
    for (store, set, needed) in needs {
        let set = format!("ssl.{store}.{set}");
        let needed = format!("ssl.{store}.{needed}");
        if is_file(store) && has(&set) && !has(&needed) {
            found.push(Violation::of(node.listener_key(listener, &set), format!("needs {needed}")));
        }
    }
    found
}

fn malformed_logins(node: &Properties, listener: &str) -> Vec<Violation> {
    let mut found = Vec::new();
    for mechanism in mechanisms(node, listener) {
        let key = login_key(listener, mechanism);
        let Some(login) = node.get(&key).filter(|login| !has_placeholder(login)) else { continue };
        let why = jaas::parse(login).err().or((!login.contains(';')).then_some("the semicolon is missing"));
        found.extend(why.map(|why| Violation::of(&key, format!("is malformed: {why}"))));
    }
    found
}

/// Returns the enabled SASL mechanisms of a listener.
pub(super) fn mechanisms<'a>(node: &'a Properties, listener: &str) -> Vec<&'a str> {
    let list = node.or_default(&node.listener_key(listener, "sasl.enabled.mechanisms"));
    kr_kafka::configs::list(list.unwrap_or_default()).collect()
}

pub(super) fn uses_sasl(node: &Properties, listener: &str) -> bool {
    node.protocol(listener).is_some_and(|protocol| protocol.starts_with("SASL_"))
}

pub(super) fn uses_tls(node: &Properties, listener: &str) -> bool {
    node.protocol(listener).is_some_and(|protocol| protocol.ends_with("SSL"))
}
