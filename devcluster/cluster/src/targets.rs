//! Targets of a fault: `2`, `all`, `@controller`, `@leader:orders-0`, `@rack:a`. Pure functions.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use crate::state_file::NodeState;

/// Selection of nodes by id or by their current role.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Target {
    /// Every node.
    All,
    /// The node with this id.
    Node(i32),
    /// The active controller.
    Controller,
    /// The leader of a partition.
    Leader(Partition),
    /// The brokers of a rack.
    Rack(String),
}

/// A partition of a topic, written `TOPIC-PARTITION`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Partition {
    /// Name of the topic.
    pub topic: String,
    /// Index of the partition.
    pub index: i32,
}

impl fmt::Display for Partition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic, self.index)
    }
}

/// Reason why a target selects no node.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TargetError {
    /// The target has invalid syntax.
    #[error("{0:?} is not NODE, all, @controller, @leader:TOPIC-PARTITION or @rack:RACK")]
    Malformed(String),
    /// There is no node with this id.
    #[error("there is no node {id}; use {nodes}")]
    NoNode {
        /// Requested node id.
        id: i32,
        /// Ids that exist.
        nodes: String,
    },
    /// No controller is active at the moment.
    #[error("no controller is active right now")]
    NoController,
    /// The partition has no leader at the moment, or does not exist.
    #[error("partition {partition} has no leader{}", .why.as_deref().map(|why| format!(": {why}")).unwrap_or_default())]
    NoLeader {
        /// Requested partition.
        partition: Partition,
        /// Reason, if known.
        why: Option<String>,
    },
    /// A node was named in two groups of a network partition.
    #[error("node {0} is in two groups")]
    BothSides(i32),
    /// A network partition needs nodes on both sides.
    #[error("no node is left for the other side")]
    NoOtherSide,
    /// No broker is in the rack.
    #[error("rack {0:?} has no brokers")]
    NoRack(String),
}

impl FromStr for Target {
    type Err = TargetError;

    fn from_str(text: &str) -> Result<Self, TargetError> {
        let malformed = || TargetError::Malformed(text.to_owned());
        if let Some(role) = text.strip_prefix('@') {
            return match role.split_once(':') {
                None if role == "controller" => Ok(Self::Controller),
                Some(("leader", partition)) => {
                    let (topic, index) = partition.rsplit_once('-').ok_or_else(malformed)?;
                    let index = index.parse().map_err(|_| malformed())?;
                    if topic.is_empty() {
                        return Err(malformed());
                    }
                    Ok(Self::Leader(Partition { topic: topic.to_owned(), index }))
                }
                Some(("rack", rack)) if !rack.is_empty() => Ok(Self::Rack(rack.to_owned())),
                _ => Err(malformed()),
            };
        }
        if text == "all" {
            return Ok(Self::All);
        }
        text.parse().map(Self::Node).map_err(|_| malformed())
    }
}

/// State of the cluster for resolving targets.
#[derive(Debug)]
pub struct View<'a> {
    /// Nodes of the cluster.
    pub nodes: &'a [NodeState],
    /// Id of the active controller.
    pub controller: Option<i32>,
    /// Leader of each partition that was looked up, or the reason why there is none.
    pub leaders: &'a BTreeMap<Partition, Result<i32, String>>,
}

/// Returns the nodes that the targets select, or the error of the first target that selects none.
pub fn resolve(targets: &[Target], view: &View<'_>) -> Result<BTreeSet<i32>, TargetError> {
    let mut nodes = BTreeSet::new();
    for target in targets {
        match target {
            Target::All => nodes.extend(view.nodes.iter().map(|node| node.id)),
            Target::Node(id) => {
                nodes.insert(existing(*id, view)?);
            }
            Target::Controller => {
                nodes.insert(view.controller.ok_or(TargetError::NoController)?);
            }
            Target::Leader(partition) => {
                let no_leader = |why| TargetError::NoLeader { partition: partition.clone(), why };
                match view.leaders.get(partition) {
                    Some(Ok(leader)) => nodes.insert(*leader),
                    Some(Err(why)) => return Err(no_leader(Some(why.clone()))),
                    None => return Err(no_leader(None)),
                };
            }
            Target::Rack(rack) => {
                let before = nodes.len();
                let there = |node: &&NodeState| node.rack.as_deref() == Some(rack.as_str());
                nodes.extend(view.nodes.iter().filter(there).map(|node| node.id));
                if nodes.len() == before && !view.nodes.iter().any(|node| there(&node)) {
                    return Err(TargetError::NoRack(rack.clone()));
                }
            }
        }
    }
    Ok(nodes)
}

fn existing(id: i32, view: &View<'_>) -> Result<i32, TargetError> {
    if view.nodes.iter().any(|node| node.id == id) {
        return Ok(id);
    }
    let nodes: Vec<_> = view.nodes.iter().map(|node| node.id.to_string()).collect();
    Err(TargetError::NoNode { id, nodes: nodes.join(", ") })
}

#[cfg(test)]
mod tests {
    use kr_node::Roles;

    use super::*;

    fn nodes() -> Vec<NodeState> {
        let node = |id, rack: &str| NodeState {
            id,
            roles: Roles::Combined,
            rack: Some(rack.to_owned()),
            broker_port: 0,
            listener_ports: BTreeMap::new(),
            controller_port: 0,
        };
        vec![node(1, "a"), node(2, "b"), node(3, "a")]
    }

    fn resolved(texts: &[&str]) -> Result<Vec<i32>, TargetError> {
        let targets = texts.iter().map(|text| text.parse()).collect::<Result<Vec<_>, _>>()?;
        let partition = |index| Partition { topic: "or-ders".to_owned(), index };
        let leaders =
            BTreeMap::from([(partition(0), Ok(3)), (partition(1), Err("it is offline".to_owned()))]);
        let view = View { nodes: &nodes(), controller: Some(2), leaders: &leaders };
        Ok(resolve(&targets, &view)?.into_iter().collect())
    }

    #[test]
    fn targets_select_nodes_by_id_and_by_role() {
        assert_eq!(resolved(&["2"]), Ok(vec![2]));
        assert_eq!(resolved(&["all"]), Ok(vec![1, 2, 3]));
        assert_eq!(resolved(&["@controller", "1"]), Ok(vec![1, 2]));
        assert_eq!(resolved(&["@leader:or-ders-0"]), Ok(vec![3]));
        assert_eq!(resolved(&["1", "@rack:a"]), Ok(vec![1, 3]));
    }

    #[test]
    fn error_explains_why_a_target_selects_no_node() {
        let error = |text: &str| resolved(&[text]).expect_err("no node").to_string();
        assert_eq!(error("4"), "there is no node 4; use 1, 2, 3");
        assert_eq!(error("@leader:or-ders-1"), "partition or-ders-1 has no leader: it is offline");
        assert_eq!(error("@leader:or-ders-2"), "partition or-ders-2 has no leader");
        assert_eq!(error("@rack:c"), "rack \"c\" has no brokers");
        for malformed in ["", "two", "@leader:orders", "@leader:-0", "@boss", "@rack:", "@controller:1"] {
            assert!(matches!(malformed.parse::<Target>(), Err(TargetError::Malformed(_))), "{malformed}");
        }
    }
}
