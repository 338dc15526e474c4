//! Finds listeners of different nodes that have the same address, and directories that two nodes share.
//!
//! Two nodes are on one machine if other nodes reach them under the same host. That does not hold for containers and
//! forwarded ports, where only the advertised addresses are compared.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use kr_kafka::listener::Listener;
use kr_kafka::properties::{Properties, has_placeholder};

use super::effective::value_of;
use super::quorum::host_of;
use crate::model::Model;

/// Address that two nodes use.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{first} and {second} both use {address}")]
pub struct Collision {
    /// Name of one node.
    pub first: String,
    /// Name of the other.
    pub second: String,
    /// `HOST:PORT`.
    pub address: String,
}

/// Returns the pairs of nodes that advertise a common host, each with the earlier node first. Others cannot collide.
pub(crate) fn neighbours(nodes: &[Properties]) -> Vec<(&Properties, &Properties)> {
    let mut by_host: BTreeMap<String, BTreeSet<usize>> = BTreeMap::new();
    let mut pairs = Vec::new();
    for (index, node) in nodes.iter().enumerate() {
        let mut earlier = BTreeSet::new();
        for listener in node.advertised_listeners().iter().filter(|listener| is_specific(listener)) {
            let users = by_host.entry(host(listener)).or_default();
            earlier.extend(users.range(..index).copied());
            users.insert(index);
        }
        pairs.extend(earlier.into_iter().map(|other| (&nodes[other], node)));
    }
    pairs
}

/// Returns the collision between the listeners of two nodes, if they have one.
pub fn collision(first: &Properties, second: &Properties) -> Option<Collision> {
    let same_address =
        |one: &Listener<'_>, other: &Listener<'_>| one.port == other.port && host(one) == host(other);
    let advertised = first.advertised_listeners();
    let others = second.advertised_listeners();
    let shared =
        advertised.iter().find(|own| is_specific(own) && others.iter().any(|other| same_address(own, other)));

    let address = shared.map(|own| format!("{}:{}", own.host, own.port)).or_else(|| {
        let shared_machine = machine(first).filter(|own| Some(own) == machine(second).as_ref())?;
        let overlaps = |own: &Listener<'_>, other: &Listener<'_>| {
            let is_wildcard = !own.is_one_address() || !other.is_one_address();
            own.port != 0 && (same_address(own, other) || own.port == other.port && is_wildcard)
        };
        let bound = first.bound_listeners();
        let others = second.bound_listeners();
        let own = bound.iter().find(|own| others.iter().any(|other| overlaps(own, other)))?;
        Some(format!("{shared_machine}:{}", own.port))
    })?;
    Some(Collision { first: first.name.clone(), second: second.name.clone(), address })
}

/// Returns a directory of a controller and one of a broker on its machine, if they are equal or one contains the other.
pub(crate) fn nested_directories(
    controller: &Properties,
    broker: &Properties,
    model: Option<&Model>,
) -> Option<(String, String)> {
    let own_machine = machine(controller)?;
    let is_direct = |listener: &Listener<'_>| {
        host(listener) == own_machine && broker.bound_listeners().iter().any(|own| own.port == listener.port)
    };
    let is_on_machine = match broker.address() {
        Some(_) => broker.advertised_listeners().iter().any(is_direct),
        None => host_of(broker, model).is_some_and(|host| normalized(host) == own_machine),
    };
    if !is_on_machine || broker.variables().is_some() {
        return None;
    }

    let of_controller = controller.get("metadata.log.dir").map(str::to_owned);
    let of_controller = of_controller.or_else(|| value_of(controller, "log.dirs"))?;
    let own = of_controller.split(',').next()?.trim();
    let of_broker = value_of(broker, "log.dirs")?;
    let mut others = of_broker.split(',').chain(broker.get("metadata.log.dir")).map(str::trim);
    // A relative path depends on the working directory of its node.
    let contains = |outer: &str, inner: &str| outer.starts_with('/') && Path::new(inner).starts_with(outer);
    let other = others.find(|other| contains(other, own) || contains(own, other))?;
    Some((own.to_owned(), other.to_owned()))
}

fn is_specific(listener: &Listener<'_>) -> bool {
    listener.is_one_address() && !has_placeholder(listener.host) && listener.port != 0
}

fn host(listener: &Listener<'_>) -> String {
    normalized(listener.host)
}

/// Returns the form of a host in which two names of it are equal.
pub(crate) fn normalized(host: &str) -> String {
    if host == "127.0.0.1" { "localhost".to_owned() } else { host.to_lowercase() }
}

/// Returns the host of the machine on which the node opens its ports, if its settings show it.
fn machine(node: &Properties) -> Option<String> {
    let name = match node.list("controller.listener.names").first().copied() {
        Some(controller) if !node.is_broker() => controller,
        _ => node.inter_broker_listener(),
    };
    let advertised = node.advertised_listeners().into_iter().find(|listener| listener.is_named(name))?;
    let is_direct =
        node.bound_listeners().iter().any(|own| own.is_named(name) && own.port == advertised.port);
    (is_direct && is_specific(&advertised) && node.variables().is_none()).then(|| host(&advertised))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directories_are_nested_only_on_one_machine() {
        let broker = Properties::parse("b", b"listeners=PLAINTEXT://a:1\nlog.dirs=/d/1, /d/2/");
        for (host, directory, is_nested) in [
            ("a", "/d/1", true),
            ("A", "/d/2/controller", true),
            // A rollback would rename the directory with the data of the broker.
            ("a", "/d", true),
            ("a", "/d/1-controller", false),
            ("b", "/d/1", false),
        ] {
            let text = format!(
                "process.roles=controller\ncontroller.listener.names=C\nlisteners=C://{host}:2\nlog.dirs={directory}"
            );
            let found = nested_directories(&Properties::parse("c", text.as_bytes()), &broker, None);
            assert_eq!(found.is_some(), is_nested, "{host} {directory}");
        }
    }

    #[test]
    fn port_collides_only_on_one_machine() {
        let node = |bound: &str, advertised: &str| {
            Properties::parse("n", format!("listeners={bound}\nadvertised.listeners={advertised}").as_bytes())
        };
        let first = node("PLAINTEXT://:1,SSL://127.0.0.1:2", "PLAINTEXT://a:1");
        for (bound, advertised, expected) in [
            ("PLAINTEXT://:1,SSL://127.0.0.1:2", "PLAINTEXT://b:1", None),
            ("PLAINTEXT://:9", "PLAINTEXT://A:1", Some("a:1")),
            ("PLAINTEXT://:2", "PLAINTEXT://a:2", Some("a:2")),
            ("PLAINTEXT://:3,SSL://localhost:2", "PLAINTEXT://a:3", Some("a:2")),
            ("PLAINTEXT://a:2", "PLAINTEXT://a:2", None),
            // The port is forwarded to another machine.
            ("PLAINTEXT://:1", "PLAINTEXT://a:4", None),
        ] {
            let found = collision(&first, &node(bound, advertised));
            let nodes = [first.clone(), node(bound, advertised)];
            assert_eq!(neighbours(&nodes).len(), usize::from(advertised != "PLAINTEXT://b:1"));
            assert_eq!(found.map(|found| found.address).as_deref(), expected, "{bound} {advertised}");
        }
    }
}
