//! The copy of ZooKeeper, except the dynamic configs of brokers: only Kafka's nodes, and no address to connect to.
//!
//! The addresses in ACLs and connection quotas stay. They select clients, and no node connects to them.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use kr_kafka::configs::{REMOVED_TOPIC_KEYS, TOPIC_KEYS};
use kr_kafka::listener::split_name;
use kr_kafka::scram::Hash;
use kr_migrate::model::Model;
use kr_migrate::tree::{Acl, Stat, Tree};
use serde_json::{Value, json};

use super::node::{NODE_USER, Replacements};
use crate::error::Error;
use crate::layout::{HOST, Layout};

/// Source of the changes in this module.
pub(super) const SOURCE: &str = "ZooKeeper";
/// Top-level nodes that Kafka 3.9 reads or writes. The snapshot leaves out `/zookeeper`.
const KAFKA_NODES: [&str; 17] = [
    "admin",
    "brokers",
    "cluster",
    "config",
    "controller",
    "controller_epoch",
    "delegation_token",
    "feature",
    "isr_change_notification",
    "kafka-acl",
    "kafka-acl-changes",
    "kafka-acl-extended",
    "kafka-acl-extended-changes",
    "latest_producer_id_block",
    "log_dir_event_notification",
    "migration",
    "zookeeper",
];
/// Node with the ACLs that authorize the requests between nodes.
const CLUSTER_ACLS: &str = "/kafka-acl/Cluster/kafka-cluster";

/// Returns a copy of the tree without the addresses of brokers and without the nodes of other programs.
/// Also adapts the topic configs and the ACLs of the cluster to this machine, and adds the changes to `replacements`.
pub(super) fn copy(
    original: &Tree,
    model: &Model,
    layout: &mut Layout,
    replacements: &mut Replacements,
) -> Result<Tree, Error> {
    let mut tree = original.clone();
    for path in
        original.children("/").filter(|name| !KAFKA_NODES.contains(name)).map(|name| format!("/{name}"))
    {
        tree.remove(&path);
        // Every cluster has an empty `/consumers`.
        if path != "/consumers" || original.children(&path).next().is_some() {
            replacements.add(SOURCE, &path, "removed: the migration does not read it");
        }
    }

    // An export without stats does not show that these nodes belong to sessions.
    model.brokers.keys().for_each(|name| tree.remove(&format!("/brokers/ids/{name}")));
    if tree.get("/controller").is_some_and(|node| !node.stat.is_persistent()) {
        tree.remove("/controller");
    }

    for (name, registration) in &model.leftover_brokers {
        let path = format!("/brokers/ids/{name}");
        let data = registration
            .as_ref()
            .map_or_else(|_| "unreadable".to_owned(), |_| closed_registration(original, &path, layout));
        tree.remove(&path);
        put(&mut tree, &path, &data)?;
        replacements.add(SOURCE, &path, "moved to this machine; no broker runs there");
    }

    for name in model.configs.topics.keys() {
        edit(&mut tree, &format!("/config/topics/{name}"), |document| {
            adapt_topic(name, document, replacements)
        })?;
    }
    edit(&mut tree, CLUSTER_ACLS, |document| allow_this_machine(document, replacements))?;
    Ok(tree)
}

/// Returns a registration with the listeners of the original one, on ports where nothing listens.
fn closed_registration(original: &Tree, path: &str, layout: &mut Layout) -> String {
    let given = document(original, path).unwrap_or_default();
    let endpoints = given["endpoints"].as_array().into_iter().flatten();
    let mut names: Vec<&str> =
        endpoints.filter_map(|endpoint| Some(split_name(endpoint.as_str()?)?.0)).collect();
    if names.is_empty() {
        names.push("PLAINTEXT");
    }
    let endpoints: Vec<String> =
        names.iter().map(|name| format!("{name}://{}", layout.address(-1, name))).collect();
    let mut registration =
        json!({"version": 4, "host": null, "port": -1, "jmx_port": -1, "endpoints": endpoints});
    for key in ["listener_security_protocol_map", "rack"] {
        if let Some(value) = given.get(key) {
            registration[key] = value.clone();
        }
    }
    registration.to_string()
}

/// Disables remote storage for a topic, and hides values of plugins that could be addresses.
fn adapt_topic(name: &str, document: &mut Value, replacements: &mut Replacements) {
    let config = document.get_mut("config").and_then(Value::as_object_mut);
    for (key, value) in config.into_iter().flatten() {
        let Some(text) = value.as_str() else { continue };
        let is_known = TOPIC_KEYS.iter().chain(REMOVED_TOPIC_KEYS).any(|known| known.name == key.as_str());
        let (new, change) = if key == "remote.storage.enable" && text.trim().eq_ignore_ascii_case("true") {
            ("false", "disabled: the rehearsal has no remote storage")
        } else if !is_known && text.contains([':', '/', '.']) && text.parse::<f64>().is_err() {
            ("removed", "replaced: Kafka does not know it, and a plugin could take it for an address")
        } else {
            continue;
        };
        *value = new.into();
        replacements.add(&format!("/config/topics/{name}"), key, change);
    }
}

/// Moves the rights on the cluster that are limited to hosts to this machine, from which all stand-ins connect.
fn allow_this_machine(document: &mut Value, replacements: &mut Replacements) {
    let acls = document.get_mut("acls").and_then(Value::as_array_mut).into_iter().flatten();
    let is_limited = |acl: &&mut Value| {
        acl["permissionType"] == "Allow"
            && acl["host"].as_str().is_some_and(|host| !["*", HOST].contains(&host))
    };
    let limited: Vec<&mut Value> = acls.filter(is_limited).collect();
    if !limited.is_empty() {
        replacements.add(SOURCE, CLUSTER_ACLS, "hosts that are allowed are moved to this machine");
    }
    limited.into_iter().for_each(|acl| acl["host"] = HOST.into());
}

/// Adds an ACL that allows a principal the requests between nodes.
pub(super) fn allow_cluster_action(
    tree: &mut Tree,
    principal: &str,
    replacements: &mut Replacements,
) -> Result<(), Error> {
    let mut acls =
        document(tree, CLUSTER_ACLS).and_then(|old| old["acls"].as_array().cloned()).unwrap_or_default();
    acls.push(
        json!({"principal": principal, "permissionType": "Allow", "operation": "ClusterAction", "host": "*"}),
    );
    replacements.add(
        SOURCE,
        CLUSTER_ACLS,
        "also allows the generated identity ClusterAction, as it did the replaced ones",
    );
    put(tree, CLUSTER_ACLS, &json!({"version": 1, "acls": acls}).to_string())
}

/// Adds the SCRAM credentials of the generated user (RFC 5802).
pub(super) fn add_scram_user(
    tree: &mut Tree,
    password: &str,
    replacements: &mut Replacements,
) -> Result<(), Error> {
    let salt: [u8; 16] = rand::random();
    let mut config = json!({});
    for hash in Hash::ALL {
        let credential = hash.credential_for(NODE_USER, password, &salt);
        let [salt, stored, server] = [credential.salt, credential.stored_key, credential.server_key]
            .map(|bytes| STANDARD.encode(bytes));
        let iterations = credential.iterations;
        config[hash.mechanism().name()] =
            format!("salt={salt},stored_key={stored},server_key={server},iterations={iterations}").into();
    }
    let path = format!("/config/users/{NODE_USER}");
    replacements.add(SOURCE, &path, "added: credentials of the generated SCRAM user");
    put(tree, &path, &json!({"version": 1, "config": config}).to_string())
}

/// Sets the data of a node. Creates the node and its parents if they do not exist.
pub(super) fn put(tree: &mut Tree, path: &str, data: &str) -> Result<(), Error> {
    let failed = || Error::failed(format!("cannot change {path} in the copy of ZooKeeper"));
    let stat = Stat { czxid: 1, mzxid: 1, pzxid: 1, ..Stat::default() };
    for end in path.match_indices('/').map(|(at, _)| at).skip(1).chain([path.len()]) {
        if tree.get(&path[..end]).is_none() {
            tree.create(&path[..end], None, Acl::open(), stat).map_err(failed())?;
        }
    }
    tree.set_data(path, Some(data.as_bytes().into())).map(drop).map_err(failed())
}

fn document(tree: &Tree, path: &str) -> Option<Value> {
    serde_json::from_slice(tree.get(path)?.data.as_deref()?).ok()
}

/// Edits the JSON of a node. Its bytes stay the same unless the content changes.
fn edit(tree: &mut Tree, path: &str, change: impl FnOnce(&mut Value)) -> Result<(), Error> {
    let Some(before) = document(tree, path) else { return Ok(()) };
    let mut after = before.clone();
    change(&mut after);
    if after == before { Ok(()) } else { put(tree, path, &after.to_string()) }
}
