//! Cluster-wide nodes (cluster id, controller, migration, producer ids) and broker registrations.

use std::collections::BTreeMap;

use kr_kafka::java;
use kr_kafka::listener::SecurityProtocol;
use serde_json::{Map, Value};

use super::json::{Fields, Json, other};
use super::read::{Read, optional};
use crate::tree::{Node, Tree};

/// A broker's registration.
#[derive(Clone, Debug, PartialEq)]
pub struct BrokerNode {
    /// Version of the node's format.
    pub version: i32,
    /// `NAME://host:port` of each listener.
    pub endpoints: Vec<String>,
    /// `broker.rack`.
    pub rack: Option<String>,
}

/// Registrations of brokers by the name of the node.
pub type Registrations = BTreeMap<String, Read<BrokerNode>>;

/// Path of the node that holds the progress of a migration.
pub(crate) const MIGRATION: &str = "/migration";

/// Current controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Controller {
    /// Its id.
    pub id: i32,
    /// The epoch of a KRaft controller; -1 for one in ZooKeeper mode.
    pub kraft_epoch: i32,
    /// True if the node is ephemeral, which only applies to controllers in ZooKeeper mode.
    pub is_ephemeral: bool,
}

impl Controller {
    /// Returns true if it is a KRaft controller.
    pub fn is_kraft(&self) -> bool {
        self.kraft_epoch >= 0
    }
}

/// Progress of a migration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MigrationNode {
    /// The KRaft controller that wrote it; -1 before the copy.
    pub controller_id: i32,
    /// Its epoch.
    pub controller_epoch: i32,
    /// Offset in the metadata log up to which ZooKeeper is in sync; -1 before the copy.
    pub metadata_offset: i64,
    /// Epoch of that offset.
    pub metadata_epoch: i32,
    /// When it was written, milliseconds since 1970.
    pub modified_ms: i64,
}

/// Most recently allocated block of producer ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProducerIdBlock {
    /// Broker that requested the block; -1 if a KRaft controller wrote it.
    pub broker: i32,
    /// First id.
    pub start: i64,
    /// Last id.
    pub end: i64,
}

pub(super) fn id(tree: &Tree) -> Option<Read<String>> {
    optional(tree, "/cluster/id", |node| Ok(required(node)?.text("id")?.to_owned()))
}

/// Returns the registrations by node name: first those with a session, then those without.
pub(super) fn brokers(tree: &Tree) -> (Registrations, Registrations) {
    tree.children("/brokers/ids")
        .map(|name| {
            let read = optional(tree, &format!("/brokers/ids/{name}"), broker).expect("it was listed");
            (name.to_owned(), read)
        })
        .partition(|(name, _)| {
            let node = tree.get(&format!("/brokers/ids/{name}")).expect("it was listed");
            !node.stat.is_persistent()
        })
}

/// Reads a registration as strictly as brokers do. They fail to start if they cannot read one.
fn broker(node: &Node) -> Result<BrokerNode, String> {
    let object = required(node)?;
    let version = object.int("version")?;
    object.int("jmx_port")?;
    let endpoints = match version {
        ..1 => return Err(format!("has version {version}, which is unknown")),
        1 => vec![format!("PLAINTEXT://{}:{}", object.text("host")?, object.int("port")?)],
        _ => {
            let text = |value: &Value| value.as_str().map(str::to_owned);
            let endpoints = object.array("endpoints")?.iter().map(text).collect::<Option<_>>();
            endpoints.ok_or("has \"endpoints\" that are not all text")?
        }
    };
    for protocol in object.object("listener_security_protocol_map")?.into_iter().flat_map(Map::values) {
        if !protocol
            .as_str()
            .is_some_and(|name| SecurityProtocol::ALL.iter().any(|known| known.name() == name.to_uppercase()))
        {
            return Err(other("listener_security_protocol_map", protocol, "a protocol"));
        }
    }
    let rack = object.get("rack").and_then(Value::as_str).map(str::to_owned);
    Ok(BrokerNode { version, endpoints, rack })
}

pub(super) fn controller(tree: &Tree) -> Option<Read<Controller>> {
    optional(tree, "/controller", |node| {
        let object = required(node)?;
        let kraft_epoch = if object.contains_key("kraftControllerEpoch") {
            object.int("kraftControllerEpoch")?
        } else {
            -1
        };
        let is_ephemeral = !node.stat.is_persistent();
        Ok(Controller { id: object.int("brokerid")?, kraft_epoch, is_ephemeral })
    })
}

pub(super) fn controller_epoch(tree: &Tree) -> Option<Read<i32>> {
    optional(tree, "/controller_epoch", |node| {
        let text = std::str::from_utf8(node.data.as_deref().unwrap_or_default()).unwrap_or("");
        java::parse_int(text).ok_or_else(|| "is not a number".to_owned())
    })
}

/// Reads `/migration`; `None` also when it has null data, which controllers replace (KAFKA-19480).
pub(super) fn migration(tree: &Tree) -> Option<Read<MigrationNode>> {
    tree.get(MIGRATION)?.data.as_ref()?;
    optional(tree, MIGRATION, |node| {
        let object = required(node)?;
        match object.int("version")? {
            0 => {}
            version => return Err(format!("has version {version}, which is unknown")),
        }
        Ok(MigrationNode {
            controller_id: object.int("kraft_controller_id")?,
            controller_epoch: object.int("kraft_controller_epoch")?,
            metadata_offset: object.long("kraft_metadata_offset")?,
            metadata_epoch: object.int("kraft_metadata_epoch")?,
            modified_ms: node.stat.mtime_ms,
        })
    })
}

pub(super) fn producer_ids(tree: &Tree) -> Option<Read<ProducerIdBlock>> {
    // Null data means that the node was created in advance and no block has been allocated.
    tree.get("/latest_producer_id_block")?.data.as_ref()?;
    optional(tree, "/latest_producer_id_block", |node| {
        let object = required(node)?;
        let broker = object.int("broker")?;
        let number = |key| {
            let text = object.text(key)?;
            java::parse_long(text).ok_or_else(|| format!("has {key:?} of {text:?}, which is not a number"))
        };
        let start = number("block_start")?;
        let end = number("block_end")?;

        let length = end.checked_sub(start).and_then(|length| length.checked_add(1));
        if length.is_none_or(|length| i32::try_from(length).is_err()) {
            return Err(format!("has a block from {start} to {end}"));
        }
        Ok(ProducerIdBlock { broker, start, end })
    })
}

/// The JSON object that a node must hold.
fn required(node: &Node) -> Result<serde_json::Map<String, Value>, String> {
    Json::read(node.data.as_deref()).object()?.ok_or_else(|| "is not JSON".to_owned())
}
