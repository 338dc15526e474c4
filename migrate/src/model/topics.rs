//! Topics: ids, assignments and the states of their partitions.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::java;
use kr_wire::ids::{LeaderEpoch, NodeId, PartitionId, TopicId, Uuid};
use serde_json::{Map, Value};

use super::json::{Fields, Json, int, other};
use super::read::{Read, children, optional};
use crate::tree::{Node, Tree};

/// Parent node of all topics.
const TOPICS: &str = "/brokers/topics";
/// Maximum length of a topic id.
const MAX_ID_CHARS: usize = 24;

/// A topic.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Topic {
    /// Its id; `None` when the node has none, which stops a migration.
    pub id: Option<TopicId>,
    /// Its partitions, by number; numbers may be missing.
    pub partitions: BTreeMap<PartitionId, Assignment>,
    /// Partitions that have a node but are not in the assignment.
    pub outside: Vec<String>,
    /// True if the node is not JSON: Kafka then reads a topic without id and partitions.
    pub is_junk: bool,
}

/// Replica assignment of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    /// Assigned replicas, the preferred leader first; during a reassignment all that take part.
    pub replicas: Vec<NodeId>,
    /// Replicas that a reassignment adds.
    pub adding: Vec<NodeId>,
    /// Replicas that a reassignment removes.
    pub removing: Vec<NodeId>,
    /// Its state; `None` when there is no node, or one that is not JSON.
    pub state: Option<Read<PartitionState>>,
}

/// The state of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionState {
    /// The leader; `None` when the partition is offline.
    pub leader: Option<NodeId>,
    /// Epoch of the leader.
    pub leader_epoch: LeaderEpoch,
    /// In-sync replicas.
    pub isr: Vec<NodeId>,
    /// True if the leader came from an unclean election and has not recovered.
    pub recovering: bool,
    /// Epoch of the controller that wrote it, ZooKeeper's or, in dual write, KRaft's.
    pub controller_epoch: i32,
    /// Version of the node: the partition epoch.
    pub version: i32,
}

pub(super) fn read(tree: &Tree) -> BTreeMap<String, Read<Topic>> {
    children(tree, TOPICS, |node, path| topic(node, tree, path))
}

/// Returns the names of the unreadable topics whose `topic_id` is invalid.
pub(super) fn with_invalid_id(tree: &Tree, topics: &BTreeMap<String, Read<Topic>>) -> BTreeSet<String> {
    let has_invalid_id = |path: &str| {
        let object = tree.get(path).and_then(|node| Json::read(node.data.as_deref()).object().ok()?);
        object.is_some_and(|object| object.get("topic_id").is_some_and(|id| topic_id(id).is_err()))
    };
    let invalid =
        topics.iter().filter(|(_, topic)| topic.as_ref().is_err_and(|problem| has_invalid_id(&problem.path)));
    invalid.map(|(name, _)| name.clone()).collect()
}

/// Parses the znode of a topic at `path`, and reads the states of its partitions from the tree.
fn topic(node: &Node, tree: &Tree, path: &str) -> Result<Topic, String> {
    let Some(object) = Json::read(node.data.as_deref()).object()? else {
        return Ok(Topic { is_junk: true, ..Topic::default() });
    };
    let id = object.get("topic_id").map(topic_id).transpose()?;
    let adding = object.object("adding_replicas")?;
    let removing = object.object("removing_replicas")?;

    let partitions_node = tree.child(node, "partitions");
    let read_state = |number: i32| {
        // The fast parser handles the usual states. The general one handles the rest, and explains errors.
        let state_node =
            partitions_node.and_then(|all| tree.child(tree.child(all, &number.to_string())?, "state"));
        match state_node.and_then(usual_state) {
            Some(state) => Some(Ok(state)),
            None => state(tree, &format!("{path}/partitions/{number}/state")),
        }
    };

    let mut topic = Topic { id, ..Topic::default() };
    for (key, value) in object.object("partitions")?.into_iter().flatten() {
        let number = java::parse_int(key).ok_or_else(|| format!("has a partition {key:?}"))?;
        let moving_replicas = |list: Option<&Map<String, Value>>| {
            list.and_then(|list| list.get(key)).map_or(Ok(Vec::new()), |value| replicas(key, value))
        };
        let assignment = Assignment {
            replicas: replicas(key, value)?,
            adding: moving_replicas(adding)?,
            removing: moving_replicas(removing)?,
            state: read_state(number),
        };
        topic.partitions.insert(PartitionId(number), assignment);
    }

    let is_assigned = |name: &str| {
        java::parse_int(name).is_some_and(|number| topic.partitions.contains_key(&PartitionId(number)))
    };
    let nodes = tree.children(&format!("{path}/partitions"));
    topic.outside = nodes.filter(|name| !is_assigned(name)).map(str::to_owned).collect();
    Ok(topic)
}

fn topic_id(value: &Value) -> Result<TopicId, String> {
    let text = value.as_str().ok_or_else(|| other("topic_id", value, "a string"))?;
    let invalid = || other("topic_id", value, "an id");
    if text.len() > MAX_ID_CHARS {
        return Err(invalid());
    }

    let bytes: Option<[u8; 16]> = java::base64url_decode(text).and_then(|bytes| bytes.try_into().ok());
    bytes.map(|bytes| TopicId(Uuid::from_bytes(bytes))).ok_or_else(invalid)
}

fn replicas(key: &str, value: &Value) -> Result<Vec<NodeId>, String> {
    let ids = value.as_array().and_then(|list| list.iter().map(|id| int(id).map(NodeId)).collect());
    ids.ok_or_else(|| other(key, value, "a list of broker ids"))
}

/// Reads a state without any problem, several times faster than [`state`].
fn usual_state(node: &Node) -> Option<PartitionState> {
    #[derive(serde::Deserialize)]
    struct StoredState {
        leader: i32,
        leader_epoch: i32,
        isr: Vec<i32>,
        controller_epoch: i32,
        #[serde(default)]
        leader_recovery_state: u8,
    }
    let text = str::from_utf8(node.data.as_deref()?).ok().filter(|text| text.starts_with('{'))?;
    let stored =
        serde_json::from_str::<StoredState>(text).ok().filter(|stored| stored.leader_recovery_state == 0)?;
    Some(PartitionState {
        leader: NodeId::from_wire(stored.leader),
        leader_epoch: LeaderEpoch(stored.leader_epoch),
        isr: stored.isr.into_iter().map(NodeId).collect(),
        recovering: false,
        controller_epoch: stored.controller_epoch,
        version: node.stat.version,
    })
}

fn state(tree: &Tree, path: &str) -> Option<Read<PartitionState>> {
    let read = optional(tree, path, |node| {
        let Some(object) = Json::read(node.data.as_deref()).object()? else { return Ok(None) };
        let recovering = match object.get("leader_recovery_state").map(|value| (value, int(value))) {
            None | Some((_, Some(0))) => false,
            Some((_, Some(1))) => true,
            Some((value, _)) => return Err(other("leader_recovery_state", value, "0 or 1")),
        };
        let isr = object.required("isr")?;
        Ok(Some(PartitionState {
            leader: NodeId::from_wire(object.int("leader")?),
            leader_epoch: LeaderEpoch(object.int("leader_epoch")?),
            isr: replicas("isr", isr)?,
            recovering,
            controller_epoch: object.int("controller_epoch")?,
            version: node.stat.version,
        }))
    });
    read?.transpose()
}
