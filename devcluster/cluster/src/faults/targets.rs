//! Targets of a fault: `2`, `all`, `@controller`, `@leader:orders-0`, `@follower:orders-0`, `@coordinator:billing`,
//! `@rack:a`. Pure functions.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::state_file::NodeState;

/// Selection of nodes by id or by their current role.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Target {
    /// Every node.
    All,
    /// The node with this id.
    Node(i32),
    /// The active controller.
    Controller,
    /// The leader of a partition.
    Leader(Partition),
    /// One follower of a partition: the first that runs and is in sync, if there is one.
    Follower(Partition),
    /// The coordinator of a group.
    Coordinator(String),
    /// The brokers of a rack.
    Rack(String),
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::All => f.write_str("all"),
            Self::Node(id) => write!(f, "{id}"),
            Self::Controller => f.write_str("@controller"),
            Self::Leader(partition) => write!(f, "@leader:{partition}"),
            Self::Follower(partition) => write!(f, "@follower:{partition}"),
            Self::Coordinator(group) => write!(f, "@coordinator:{group}"),
            Self::Rack(rack) => write!(f, "@rack:{rack}"),
        }
    }
}

/// A partition of a topic, written `TOPIC-PARTITION`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, JsonSchema, Serialize, Deserialize)]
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
    #[error(
        "{0:?} is not NODE, all, @controller, @leader:TOPIC-PARTITION, @follower:TOPIC-PARTITION, \
         @coordinator:GROUP or @rack:RACK"
    )]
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
    #[error("partition {partition} has no leader: {why}")]
    NoLeader {
        /// Requested partition.
        partition: Partition,
        /// Reason.
        why: String,
    },
    /// The partition has no follower at the moment, or does not exist.
    #[error("partition {partition} has no follower: {why}")]
    NoFollower {
        /// Requested partition.
        partition: Partition,
        /// Reason.
        why: String,
    },
    /// The group has no coordinator at the moment.
    #[error("group {group:?} has no coordinator: {why}")]
    NoCoordinator {
        /// Requested group.
        group: String,
        /// Reason.
        why: String,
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

impl TargetError {
    /// Returns true if a role has no node, which may change in a moment.
    pub(crate) fn is_vacancy(&self) -> bool {
        matches!(
            self,
            Self::NoController | Self::NoLeader { .. } | Self::NoFollower { .. } | Self::NoCoordinator { .. }
        )
    }
}

impl Partition {
    fn parse(text: &str) -> Option<Self> {
        let (topic, index) = text.rsplit_once('-').filter(|(topic, _)| !topic.is_empty())?;
        Some(Self { topic: topic.to_owned(), index: index.parse().ok()? })
    }
}

impl FromStr for Target {
    type Err = TargetError;

    fn from_str(text: &str) -> Result<Self, TargetError> {
        let malformed = || TargetError::Malformed(text.to_owned());
        if let Some(role) = text.strip_prefix('@') {
            return match role.split_once(':') {
                None if role == "controller" => Ok(Self::Controller),
                Some(("leader", partition)) => {
                    Partition::parse(partition).map(Self::Leader).ok_or_else(malformed)
                }
                Some(("follower", partition)) => {
                    Partition::parse(partition).map(Self::Follower).ok_or_else(malformed)
                }
                Some(("coordinator", group)) if !group.is_empty() => Ok(Self::Coordinator(group.to_owned())),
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
    /// Node of each leader, follower and coordinator that was looked up, or the reason why there is none.
    pub roles: &'a BTreeMap<Target, Result<i32, String>>,
}

/// Returns the nodes that the targets select, or the error of the first target that selects none.
pub fn resolve(targets: &[Target], view: &View<'_>) -> Result<BTreeSet<i32>, TargetError> {
    let mut nodes = BTreeSet::new();
    for target in targets {
        let holder = || view.roles.get(target).cloned().unwrap_or_else(|| Err("it is unknown".to_owned()));
        match target {
            Target::All => nodes.extend(view.nodes.iter().map(|node| node.id)),
            Target::Node(id) => {
                nodes.insert(existing(*id, view)?);
            }
            Target::Controller => {
                nodes.insert(view.controller.ok_or(TargetError::NoController)?);
            }
            Target::Leader(partition) => {
                nodes.insert(
                    holder().map_err(|why| TargetError::NoLeader { partition: partition.clone(), why })?,
                );
            }
            Target::Follower(partition) => {
                nodes.insert(
                    holder().map_err(|why| TargetError::NoFollower { partition: partition.clone(), why })?,
                );
            }
            Target::Coordinator(group) => {
                nodes.insert(
                    holder().map_err(|why| TargetError::NoCoordinator { group: group.clone(), why })?,
                );
            }
            Target::Rack(rack) => {
                let is_in_rack = |node: &&NodeState| node.rack.as_deref() == Some(rack.as_str());
                if !view.nodes.iter().any(|node| is_in_rack(&node)) {
                    return Err(TargetError::NoRack(rack.clone()));
                }
                nodes.extend(view.nodes.iter().filter(is_in_rack).map(|node| node.id));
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
        let roles = BTreeMap::from([
            (Target::Leader(partition(0)), Ok(3)),
            (Target::Leader(partition(1)), Err("it is offline".to_owned())),
            (Target::Follower(partition(0)), Ok(1)),
            (Target::Coordinator("a:b".to_owned()), Ok(2)),
        ]);
        assert_eq!(targets.iter().map(Target::to_string).collect::<Vec<_>>(), texts);
        let view = View { nodes: &nodes(), controller: Some(2), roles: &roles };
        Ok(resolve(&targets, &view)?.into_iter().collect())
    }

    #[test]
    fn targets_select_nodes_by_id_and_by_role() {
        assert_eq!(resolved(&["2"]), Ok(vec![2]));
        assert_eq!(resolved(&["all"]), Ok(vec![1, 2, 3]));
        assert_eq!(resolved(&["@controller", "1"]), Ok(vec![1, 2]));
        assert_eq!(resolved(&["@leader:or-ders-0"]), Ok(vec![3]));
        assert_eq!(resolved(&["@follower:or-ders-0", "@coordinator:a:b"]), Ok(vec![1, 2]));
        assert_eq!(resolved(&["1", "@rack:a"]), Ok(vec![1, 3]));
    }

    #[test]
    fn error_explains_why_a_target_selects_no_node() {
        let error = |text: &str| resolved(&[text]).expect_err("no node").to_string();
        assert_eq!(error("4"), "there is no node 4; use 1, 2, 3");
        assert_eq!(error("@leader:or-ders-1"), "partition or-ders-1 has no leader: it is offline");
        assert_eq!(error("@follower:or-ders-2"), "partition or-ders-2 has no follower: it is unknown");
        assert_eq!(error("@rack:c"), "rack \"c\" has no brokers");
        for malformed in
            ["", "two", "@leader:orders", "@leader:-0", "@boss", "@coordinator:", "@rack:", "@controller:1"]
        {
            assert!(matches!(malformed.parse::<Target>(), Err(TargetError::Malformed(_))), "{malformed}");
        }
    }
}
