//! Finds failures of the synchronisation after the copy. It reads the whole tree again, deletes what was not copied, and
//! writes every quota and token back. After a failure the driver retries forever and never reaches dual write, while
//! the brokers have already lost their ZooKeeper controller.

use std::collections::BTreeSet;

use kr_kafka::java;
use kr_wire::metadata_records::{ClientQuotaRecord, MetadataRecord};

use crate::model::{Config, DEFAULT_ENTITY, Model, NodeProblem, Read, Topic};

/// Quotas of users and clients that are 64-bit integers.
const LONGS: [&str; 2] = ["producer_byte_rate", "consumer_byte_rate"];
/// Quotas of users and clients that may have a fraction.
const DOUBLES: [&str; 2] = ["request_percentage", "controller_mutation_rate"];
/// Quotas of addresses that are 32-bit integers.
const INTS: [&str; 1] = ["connection_creation_rate"];
/// Tolerance for whole numbers.
const EPSILON: f64 = 1e-6;

/// Returns the nodes that the synchronisation fails to delete, read or write, apart from invalid quotas.
pub(crate) fn node_problems(model: &Model) -> Vec<NodeProblem> {
    let deleted = deleted_nodes(model);
    let children = model.unknown_nodes.iter().filter(|node| deleted.contains(&node.parent));
    let mut found: Vec<NodeProblem> = children
        .map(|node| NodeProblem {
            path: node.path(),
            why: format!("keeps the controllers from deleting {}", node.parent),
        })
        .collect();
    let marked = model.topics.iter().filter(|(name, _)| model.deletions.contains(*name));
    found.extend(marked.filter_map(|(name, topic)| {
        let why = topic.as_ref().map_or_else(|problem| Some(problem.why.clone()), unreadable_part)?;
        Some(NodeProblem {
            path: format!("/brokers/topics/{name}"),
            why: format!("is marked for deletion, but {why}"),
        })
    }));
    if model.configs.topics.contains_key(DEFAULT_ENTITY) {
        let why = "cannot be read: topics have no default entity".to_owned();
        found.push(NodeProblem { path: format!("/config/topics/{DEFAULT_ENTITY}"), why });
    }
    let unwritable = written_names(model).into_iter().filter(|(_, name)| !is_node_name(name));
    found.extend(unwritable.map(|(path, name)| NodeProblem {
        path,
        why: format!("is written back under the name {name:?}, which ZooKeeper rejects"),
    }));
    found
}

/// Returns the paths that the synchronisation deletes without their children, because the copy has nothing for them.
fn deleted_nodes(model: &Model) -> BTreeSet<String> {
    let deletions = model.deletions.iter().map(|name| format!("/admin/delete_topics/{name}"));
    let is_copied = |topic: &String| model.topics.contains_key(topic) && !model.deletions.contains(topic);
    let configs = model.configs.topics.iter();
    let configs = configs
        .filter(|(name, config)| !is_copied(name) && config.as_ref().is_ok_and(|config| !config.is_empty()));
    let acls = model
        .acls
        .iter()
        .filter(|node| node.entries.as_ref().is_ok_and(|entries| entries.bindings.is_empty()));
    let ids: BTreeSet<&String> = model.tokens.values().flatten().flatten().map(|token| &token.id).collect();
    let tokens = model.tokens.keys().filter(|name| !ids.contains(name));
    deletions
        .chain(configs.map(|(name, _)| format!("/config/topics/{name}")))
        .chain(acls.map(|node| node.path.clone()))
        .chain(tokens.map(|name| format!("/delegation_token/tokens/{name}")))
        .collect()
}

/// Describes the part of a topic that the driver cannot read. The copy skips a topic that is marked for deletion, but
/// the synchronisation removes the mark first.
fn unreadable_part(topic: &Topic) -> Option<String> {
    if topic.id.is_none() {
        return Some("has no \"topic_id\"".to_owned());
    }
    topic.partitions.iter().find_map(|(number, assignment)| match &assignment.state {
        Some(Err(problem)) => Some(format!("the state of partition {number} {}", problem.why)),
        None if assignment.replicas.is_empty() => Some(format!("partition {number} has no replicas")),
        _ => None,
    })
}

/// Returns nodes with the names under which they are written back, unless the encoding makes these names safe.
fn written_names(model: &Model) -> Vec<(String, String)> {
    let configs = &model.configs;
    let has_values = |config: &Read<Config>| config.as_ref().is_ok_and(|config| !config.is_empty());
    let mut entities: Vec<(String, &String)> = Vec::new();
    for (kind, nodes) in [("users", &configs.users), ("clients", &configs.clients)] {
        let names = nodes.iter().filter(|(_, config)| has_values(config));
        entities.extend(names.map(|(name, _)| (format!("/config/{kind}/{name}"), name)));
    }
    for ((user, client), _) in configs.user_clients.iter().filter(|(_, config)| has_values(config)) {
        entities.extend([user, client].map(|name| (format!("/config/users/{user}/clients/{client}"), name)));
    }
    // Dots are the only characters that are not encoded and have a meaning in a path.
    let decoded = entities.into_iter().filter_map(|(path, name)| Some((path, java::url_decode(name)?)));
    let dots = decoded.filter(|(_, name)| name.bytes().all(|byte| byte == b'.'));
    let tokens = model.tokens.iter().filter_map(|(name, token)| {
        Some((format!("/delegation_token/tokens/{name}"), token.as_ref().ok()?.as_ref()?.id.clone()))
    });
    dots.chain(tokens).collect()
}

fn is_node_name(name: &str) -> bool {
    !matches!(name, "" | "." | "..") && !name.contains(|c: char| c == '/' || c.is_control())
}

/// The first quota among copied records that cannot be written back.
pub(super) fn stop(batches: &[Vec<MetadataRecord>], model: &Model) -> Option<NodeProblem> {
    batches.iter().flatten().find_map(|record| {
        let MetadataRecord::ClientQuota(quota) = record else { return None };
        let is_ip = quota.entity.iter().any(|part| part.entity_type == "ip");
        let why = refused(&quota.key, quota.value, is_ip)?;
        Some(NodeProblem { path: path(quota, model), why })
    })
}

/// Returns the reason why a quota cannot be written back, if any.
pub(super) fn refused(key: &str, value: f64, is_ip: bool) -> Option<String> {
    #[expect(clippy::cast_possible_truncation, reason = "Java's conversion saturates in the same way")]
    let whole = match is_ip {
        true if INTS.contains(&key) => f64::from((value + EPSILON) as i32),
        false if LONGS.contains(&key) => ((value + EPSILON) as i64) as f64,
        false if DOUBLES.contains(&key) => return None,
        _ => return Some(format!("has {key:?}, which is not a quota for such an entity")),
    };
    // NaN passes this comparison and is written back as 0.
    ((whole - value).abs() > EPSILON).then(|| {
        // Kafka adds epsilon and truncates, which turns -5 into -4.
        let what = if value < 0.0 { "a negative number" } else { "not a whole number" };
        format!("has {key:?} of {value}, which is {what} and cannot be written back to ZooKeeper")
    })
}

/// Returns true for quotas that are whole numbers.
pub(super) fn is_whole(key: &str) -> bool {
    LONGS.contains(&key) || INTS.contains(&key)
}

/// The node that a quota comes from.
fn path(quota: &ClientQuotaRecord, model: &Model) -> String {
    let configs = &model.configs;
    let has = |config: &Read<Config>| config.as_ref().is_ok_and(|config| config.contains_key(&quota.key));
    let name = |index: usize| quota.entity[index].entity_name.as_deref();
    let is = |node: &str, name: Option<&str>| match name {
        None => node == DEFAULT_ENTITY,
        Some(name) => java::url_decode(node).as_deref() == Some(name),
    };
    if let [_, _] = quota.entity[..] {
        let mut nodes = configs.user_clients.iter();
        let found = nodes.find(|((user, client), _)| is(user, name(0)) && is(client, name(1)));
        return found.map_or_else(String::new, |((user, client), _)| {
            format!("/config/users/{user}/clients/{client}")
        });
    }
    let (parent, nodes) = match quota.entity[0].entity_type.as_str() {
        "user" => ("/config/users", &configs.users),
        "client-id" => ("/config/clients", &configs.clients),
        _ => ("/config/ips", &configs.ips),
    };
    let found = nodes.iter().find(|(node, config)| has(config) && is(node, name(0)));
    found.map_or_else(|| parent.to_owned(), |(node, _)| format!("{parent}/{node}"))
}
