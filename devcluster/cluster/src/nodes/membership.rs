//! Rules for adding a node to a running cluster, removing one, and replacing its disk. Pure functions.
//!
//! A change that could lose records or the quorum is refused, with the commands that make it safe. Voters and replicas
//! are never changed here: that is left to Kafka's own APIs, as on any cluster.

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use kr_node::Roles;
use kr_text::count::counted;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::error::UpError;
use crate::plan::error::PlanError;
use crate::plan::node_ids::{check_count, listed, next_id};
use crate::plan::properties;
use crate::plan::{self, NodePlan, Plan, PortRule};
use crate::spec::{MAX_NODES, Spec};
use crate::state_file::{NodeState, State};
use crate::status::NodeView;

/// Maximum number of partitions in a message.
const NAMED_PARTITIONS: usize = 3;

/// Node to add.
#[derive(Clone, Debug, Default, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct NewNode {
    /// `node.id`; absent for the next free one.
    pub id: Option<i32>,
    /// True if it is a controller.
    pub is_controller: bool,
    /// True if it is a broker. A node that is not a controller always is.
    pub is_broker: bool,
    /// `broker.rack`; absent for the rack with the fewest brokers.
    pub rack: Option<String>,
    /// Port of its first listener, or 0 for any; absent for the next free port after those of the other nodes.
    pub port: Option<u16>,
    /// Kafka properties of this node.
    pub properties: BTreeMap<String, String>,
}

/// Change of the nodes of a running cluster.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NodeChange {
    /// Start a node with empty directories. A controller begins as an observer.
    Add(NewNode),
    /// Stop and unregister a node, and delete its directories.
    Remove {
        /// `node.id`
        node: i32,
    },
    /// Stop a node, delete its directories, and start it with empty ones.
    ReplaceDisk {
        /// `node.id`
        node: i32,
        /// True if records or the quorum may be lost.
        force: bool,
    },
}

/// Result of a [`NodeChange`].
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct ChangedNode {
    /// Node that was changed.
    pub node: NodeView,
    /// Next steps, for the user.
    pub notes: Vec<String>,
    /// Problems that the cluster has now.
    pub warnings: Vec<String>,
}

/// Reason why the nodes were not changed.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct NodeChangeError {
    /// Description of the problem.
    pub message: String,
    /// Advice for the user.
    pub hints: Vec<String>,
    /// True if the change was refused because it could lose records or the quorum.
    pub is_unsafe: bool,
}

impl NodeChangeError {
    pub(crate) fn failed(message: String, hint: impl Into<String>) -> Self {
        Self { message, hints: vec![hint.into()], is_unsafe: false }
    }
}

impl From<UpError> for NodeChangeError {
    fn from(error: UpError) -> Self {
        Self { message: error.to_string(), hints: error.hint().into_iter().collect(), is_unsafe: false }
    }
}

impl From<PlanError> for NodeChangeError {
    fn from(error: PlanError) -> Self {
        UpError::from(error).into()
    }
}

/// Replicas of a partition.
#[derive(Clone, Debug)]
pub(crate) struct Assignment {
    /// `TOPIC-PARTITION`
    pub(crate) name: String,
    pub(crate) replicas: Vec<i32>,
    pub(crate) isr: Vec<i32>,
}

/// Voters of the quorum.
#[derive(Clone, Debug, Default)]
pub(crate) struct Voters {
    pub(crate) is_dynamic: bool,
    pub(crate) all: BTreeSet<i32>,
    /// Those that run with their own disk and reach the active controller.
    pub(crate) following: BTreeSet<i32>,
}

const UPGRADE_HINT: &str = "make the quorum dynamic with `kr feature upgrade kraft.version=1`";

/// Returns the node with this id.
pub(crate) fn existing(state: &State, id: i32) -> Result<NodeState, NodeChangeError> {
    let hint = || format!("the nodes are {}", listed(state.nodes.iter().map(|node| node.id)));
    state.node(id).cloned().ok_or_else(|| NodeChangeError::failed(format!("there is no node {id}"), hint()))
}

/// Plans another node. The plan has only this node, and the state of the cluster without it.
pub(crate) fn plan_addition(new: &NewNode, state: &State, voters: &Voters) -> Result<Plan, NodeChangeError> {
    let roles = match (new.is_controller, new.is_broker) {
        (true, true) => Roles::Combined,
        (true, false) => Roles::Controller,
        (false, _) => Roles::Broker,
    };

    properties::check_of_node(&new.properties)?;
    if roles.is_controller() && !voters.is_dynamic {
        return Err(NodeChangeError::failed(
            "cannot add a controller: the quorum is static".to_owned(),
            UPGRADE_HINT,
        ));
    }
    check_count("brokers", state.brokers().count() as u32 + u32::from(roles.is_broker()), MAX_NODES)?;
    check_count(
        "controllers",
        state.controllers().count() as u32 + u32::from(roles.is_controller()),
        MAX_NODES,
    )?;

    let by_id = state.nodes.iter().map(|node| (node.id, node.roles)).collect_map();
    let id = new.id.unwrap_or_else(|| next_id(&by_id, roles));
    if state.node(id).is_some() {
        return Err(NodeChangeError::failed(
            format!("node {id} exists"),
            "choose another --id, or leave it out",
        ));
    }

    // The requested port goes to the broker listener, or to the controller listener of a node that is no broker.
    let mut requested_port =
        new.port.map(|port| if port == 0 { PortRule::Any } else { PortRule::Exactly(port) });
    let mut planned = NodePlan::new(id, roles);
    let mut more_listeners = Vec::new();
    if roles.is_broker() {
        let next_port = after_highest(state.brokers().map(|node| node.broker_port));
        planned.broker_port = Some(requested_port.take().unwrap_or(next_port));
        planned.node.rack = new.rack.clone().or_else(|| smallest_rack(state));
        more_listeners = ports_of_more_listeners(state)?;
    }
    if roles.is_controller() {
        let next_port = after_highest(state.controllers().map(|node| node.controller_port));
        planned.controller_port = Some(requested_port.unwrap_or(next_port));
    }
    Ok(Plan { state: state.clone(), nodes: vec![planned], more_listeners })
}

/// Returns the name and the port rule of each listener of a new broker after the first one.
fn ports_of_more_listeners(state: &State) -> Result<Vec<(String, PortRule)>, PlanError> {
    let mut rules = Vec::new();
    for listener in plan::listeners(&Spec::default(), Some(state))?.brokers.iter().skip(1) {
        let ports = state.brokers().filter_map(|node| node.listener_ports.get(&listener.name).copied());
        rules.push((listener.name.clone(), after_highest(ports)));
    }
    Ok(rules)
}

/// Returns the rule for the first free port above all of these.
fn after_highest(ports: impl Iterator<Item = u16>) -> PortRule {
    ports.max().and_then(|last| last.checked_add(1)).map_or(PortRule::Any, PortRule::From)
}

/// Returns the rack with the fewest brokers. Kafka cannot place replicas well if only some brokers have a rack.
fn smallest_rack(state: &State) -> Option<String> {
    let racks = || state.brokers().filter_map(|node| node.rack.as_ref());
    racks().min_by_key(|rack| racks().filter(|other| other == rack).count()).cloned()
}

/// Refuses to remove a voter, the last broker, or a broker with replicas.
pub(crate) fn check_removal(
    node: &NodeState,
    state: &State,
    voters: &Voters,
    partitions: &[Assignment],
) -> Result<(), NodeChangeError> {
    let id = node.id;
    let brokers = state.brokers().count();
    let mut reasons = Vec::new();
    let mut hints = Vec::new();

    let hosted: Vec<&Assignment> =
        partitions.iter().filter(|partition| partition.replicas.contains(&id)).collect();
    let is_last_broker = node.roles.is_broker() && brokers == 1;
    if is_last_broker {
        reasons.push("it is the only broker".to_owned());
    } else if !hosted.is_empty() {
        reasons.push(format!("it has replicas of {}", named(&hosted)));
    }
    let needs_every_broker = hosted.iter().any(|partition| partition.replicas.len() >= brokers);
    if is_last_broker || needs_every_broker {
        hints.push("add a broker to replace it with `kr dev node add`".to_owned());
    }
    if !hosted.is_empty() {
        hints.push(format!(
            "move its replicas with `kr reassign plan drain {id} --out - | kr reassign run - --yes`"
        ));
    }

    if voters.all.contains(&id) {
        reasons.push("it is a voter".to_owned());
        if !voters.is_dynamic {
            hints.push(UPGRADE_HINT.to_owned());
        }
        if voters.all.len() == 1 {
            hints
                .push("add a voter with `kr dev node add --roles controller` and `kr quorum add`".to_owned());
        }
        hints.push(format!("remove it from the quorum with `kr quorum remove {id}`"));
    }
    refuse_if_any(&format!("remove node {id}"), &reasons, hints)
}

/// Refuses to delete the last in-sync replica of a partition, or the metadata of a voter that the quorum needs.
pub(crate) fn check_disk_replacement(
    id: i32,
    voters: &Voters,
    partitions: &[Assignment],
) -> Result<(), NodeChangeError> {
    let mut reasons = Vec::new();
    let mut hints = Vec::new();

    let is_last_copy = |partition: &&Assignment| {
        partition.replicas.contains(&id) && partition.isr.iter().all(|other| *other == id)
    };
    let lost: Vec<&Assignment> = partitions.iter().filter(is_last_copy).collect();
    if !lost.is_empty() {
        reasons.push(format!("no other broker has all records of {}", named(&lost)));
        hints.push(
            "give these partitions another in-sync replica; `kr explain -v` shows their state".to_owned(),
        );
    }

    if voters.all.contains(&id) {
        let others = voters.following.iter().filter(|other| **other != id).count();
        if !voters.is_dynamic {
            reasons.push(
                "it is a voter of a static quorum, which cannot tell a new disk from the old one".to_owned(),
            );
            hints.push(UPGRADE_HINT.to_owned());
        } else if others * 2 <= voters.all.len() {
            reasons.push(format!(
                "only {others} of the {} voters would follow, which is no majority",
                voters.all.len()
            ));
            hints.push("bring the other voters back or add some; see `kr quorum status`".to_owned());
        }
    }

    hints.push("to see what this loss does to the cluster, use --unsafe".to_owned());
    refuse_if_any(&format!("replace the disk of node {id}"), &reasons, hints)
}

fn refuse_if_any(action: &str, reasons: &[String], hints: Vec<String>) -> Result<(), NodeChangeError> {
    if reasons.is_empty() {
        return Ok(());
    }
    Err(NodeChangeError {
        message: format!("did not {action}: {}", reasons.join(", and ")),
        hints,
        is_unsafe: true,
    })
}

/// Describes partitions, such as `5 partitions (a-0, a-1, a-2, ...)`.
fn named(partitions: &[&Assignment]) -> String {
    let names: Vec<&str> =
        partitions.iter().take(NAMED_PARTITIONS).map(|found| found.name.as_str()).collect();
    let more = if partitions.len() > names.len() { ", ..." } else { "" };
    format!("{} ({}{more})", counted(partitions.len(), "partition"), names.join(", "))
}

#[cfg(test)]
mod tests {
    use kr_node::Profile;

    use super::*;

    /// Returns the combined nodes 1 to 3 in the racks a, b and a.
    fn state() -> State {
        let mut state = State::new("dev".to_owned(), "id".to_owned(), Profile::Fast, false);
        state.nodes.extend([(1, "a"), (2, "b"), (3, "a")].map(|(id, rack): (u16, &str)| NodeState {
            rack: Some(rack.to_owned()),
            broker_port: 9091 + id,
            controller_port: 19091 + id,
            ..NodePlan::new(id.into(), Roles::Combined).node
        }));
        state
    }

    fn voters(is_dynamic: bool, all: &[i32], following: &[i32]) -> Voters {
        Voters {
            is_dynamic,
            all: all.iter().copied().collect(),
            following: following.iter().copied().collect(),
        }
    }

    fn partition(replicas: &[i32], isr: &[i32]) -> [Assignment; 1] {
        [Assignment { name: "orders-0".to_owned(), replicas: replicas.to_vec(), isr: isr.to_vec() }]
    }

    #[test]
    fn added_broker_gets_the_next_id_and_port_and_the_smallest_rack() {
        let plan = plan_addition(&NewNode::default(), &state(), &Voters::default()).expect("a plan");
        let [NodePlan { node, broker_port, controller_port }] = &plan.nodes[..] else { panic!("one node") };
        assert_eq!((node.id, node.roles, node.rack.as_deref()), (4, Roles::Broker, Some("b")));
        assert_eq!((*broker_port, *controller_port), (Some(PortRule::From(9095)), None));
        let taken = NewNode { id: Some(2), ..NewNode::default() };
        assert!(plan_addition(&taken, &state(), &Voters::default()).is_err());
    }

    #[test]
    fn controller_is_added_only_to_a_dynamic_quorum() {
        let new = NewNode { is_controller: true, port: Some(7000), ..NewNode::default() };
        let error = plan_addition(&new, &state(), &voters(false, &[1], &[1])).expect_err("refused");
        assert_eq!(error.hints, [UPGRADE_HINT]);
        let planned =
            plan_addition(&new, &state(), &voters(true, &[1], &[1])).expect("a plan").nodes.remove(0);
        assert_eq!((planned.node.id, planned.node.rack), (101, None));
        assert_eq!((planned.broker_port, planned.controller_port), (None, Some(PortRule::Exactly(7000))));
    }

    #[test]
    fn removal_lists_every_step_that_must_come_first() {
        let state = state();
        let check = |voters, partitions: [Assignment; 1]| {
            check_removal(&state.nodes[2], &state, &voters, &partitions)
        };
        let error = check(voters(false, &[1, 2, 3], &[]), partition(&[1, 2, 3], &[1])).expect_err("refused");
        assert_eq!(
            error.message,
            "did not remove node 3: it has replicas of 1 partition (orders-0), and it is a voter"
        );
        let steps = ["dev node add", "plan drain 3", "kraft.version=1", "quorum remove 3"];
        assert!(
            error.hints.len() == 4 && error.hints.iter().zip(steps).all(|(hint, step)| hint.contains(step))
        );
        assert_eq!(check(voters(true, &[1, 2], &[]), partition(&[1, 2], &[1])), Ok(()));
    }

    #[test]
    fn disk_is_replaced_only_if_records_and_majority_remain() {
        let is_safe =
            |voters, partitions: [Assignment; 1]| check_disk_replacement(3, &voters, &partitions).is_ok();
        let (all, replicated) = ([1, 2, 3], || partition(&[2, 3], &[2, 3]));
        assert!(is_safe(voters(true, &all, &all), replicated()));
        assert!(is_safe(voters(false, &[1], &[1]), replicated()));
        assert!(!is_safe(voters(false, &all, &all), replicated()));
        assert!(!is_safe(voters(true, &all, &[1, 3]), replicated()));
        assert!(!is_safe(voters(true, &[1, 3], &[1, 3]), replicated()));
        assert!(!is_safe(voters(true, &all, &all), partition(&[2, 3], &[3])));
        assert!(!is_safe(voters(true, &all, &all), partition(&[2, 3], &[])));
    }
}
