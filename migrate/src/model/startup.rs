//! Nodes that the copy ignores, but that a broker in ZooKeeper mode reads when it starts or becomes the controller.
//! Every broker restarts in that mode during a migration.

use serde_json::{Map, Value};

use super::json::{Fields, Json, other};
use super::read::{NodeProblem, optional};
use crate::tree::{Node, Tree};

/// Status of `/feature` if its features are in effect.
const ENABLED: i32 = 1;

/// Returns the problems of `/feature` and of the requests in `/admin`.
pub(super) fn problems(tree: &Tree) -> Vec<NodeProblem> {
    let nodes = [
        optional(tree, "/feature", features),
        optional(tree, "/admin/preferred_replica_election", election),
        optional(tree, "/admin/reassign_partitions", reassignment),
    ];
    nodes.into_iter().flatten().filter_map(Result::err).collect()
}

fn features(node: &Node) -> Result<(), String> {
    let object = Json::read(node.data.as_deref()).object()?.ok_or("is not JSON")?;
    let version = object.int("version")?;
    let status = object.int("status")?;
    if !(1..=2).contains(&version) || !(0..=ENABLED).contains(&status) {
        return Err(format!("has version {version} and status {status}, of which one is unknown"));
    }

    let features = object.object("features")?.ok_or("has no \"features\"")?;
    match features.keys().next() {
        Some(name) if status == ENABLED => {
            Err(format!("enables the feature {name:?}, which brokers do not support"))
        }
        _ => Ok(()),
    }
}

/// Kafka ignores a request that is not JSON.
fn election(node: &Node) -> Result<(), String> {
    let Some(object) = Json::read(node.data.as_deref()).object()? else { return Ok(()) };
    for value in object.array("partitions")? {
        let partition: &Map<String, Value> =
            value.as_object().ok_or_else(|| other("partitions", value, "a list of objects"))?;
        partition.text("topic")?;
        partition.int("partition")?;
    }
    Ok(())
}

/// Kafka ignores a request of the wrong type, but fails on missing parts.
fn reassignment(node: &Node) -> Result<(), String> {
    match Json::read(node.data.as_deref()) {
        Json::Null => Err("has no data".to_owned()),
        Json::Value(Value::Object(object)) => object.required("partitions").map(drop),
        _ => Ok(()),
    }
}
