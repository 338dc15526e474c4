//! Settings of a broker that ZooKeeper shows: its listeners, their protocols, its rack, and the use of ACLs.

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::listener::Listener;
use kr_kafka::properties::{Properties, has_placeholder};
use serde_json::Value;

use crate::config::rights::has_authorizer;
use crate::model::Model;
use crate::tree::Tree;

/// Describes the differences between the settings of a broker and its registration.
pub(super) fn differences_from_registration(
    node: &Properties,
    id: i32,
    tree: &Tree,
    model: &Model,
) -> Vec<String> {
    let Some(Ok(registration)) = model.brokers.get(&id.to_string()) else { return Vec::new() };
    let data = tree.get(&format!("/brokers/ids/{id}")).and_then(|znode| znode.data.as_deref());
    let json: Value = data.and_then(|data| serde_json::from_slice(data).ok()).unwrap_or_default();
    // An image can compute settings when its container starts, so one that is not set there is unknown.
    let is_in_container = node.variables().is_some();
    let is_known = |key| !node.is_unresolved(key) && (!is_in_container || node.get(key).is_some());

    let mut found = Vec::new();
    let racks = [node.get("broker.rack"), registration.rack.as_deref()];
    let [configured, registered] = racks.map(|rack| rack.filter(|rack| !rack.is_empty()).unwrap_or("none"));
    if is_known("broker.rack") && configured != registered {
        found.push(format!("has the rack {configured}, but the broker has registered {registered}"));
    }

    // Without advertised.listeners, a broker advertises its listeners.
    let are_listeners_known = is_known("advertised.listeners")
        && (node.get("advertised.listeners").is_some() || is_known("listeners"));
    if !are_listeners_known {
        return found;
    }

    // Each registered endpoint removes its listener, so only the unregistered ones remain.
    let mut unmatched = node.advertised_listeners();
    for endpoint in &registration.endpoints {
        let Some(listener) = Listener::parse(endpoint) else { continue };
        let advertised = unmatched.extract_if(.., |own| own.is_named(listener.name)).next();
        let registered_protocol = json["listener_security_protocol_map"][listener.name].as_str();

        if !advertised.is_some_and(|own| has_address(&own, &listener)) {
            found.push(format!("lacks the registered listener {endpoint}"));
        } else if let Some((configured, registered)) = node.protocol(listener.name).zip(registered_protocol)
            && configured != registered
        {
            let name = listener.name;
            found.push(format!("uses {configured} for {name}, but the broker has registered {registered}"));
        }
    }

    found.extend(
        unmatched.iter().map(|own| format!("has the listener {}, which is not registered", own.name)),
    );
    found
}

/// Without a host, a broker registers the name of its machine. With port 0, it registers a free port.
fn has_address(own: &Listener<'_>, registered: &Listener<'_>) -> bool {
    let is_any_host = own.host.is_empty() || has_placeholder(own.host);
    (is_any_host || own.bare_host().eq_ignore_ascii_case(registered.bare_host()))
        && [0, registered.port].contains(&own.port)
}

/// Warns of a file without an authorizer in a cluster with ACLs. They may also be left from an earlier authorizer.
pub(super) fn acls_without_authorizer(node: &Properties, model: &Model) -> Option<Symptom> {
    let has_acls = model.acls.iter().flat_map(|acl| &acl.entries).any(|entries| !entries.bindings.is_empty());
    (has_acls && !has_authorizer(node))
        .then(|| Symptom::of(&node.name, "has no authorizer, but the cluster has ACLs").at(Severity::Warning))
}
