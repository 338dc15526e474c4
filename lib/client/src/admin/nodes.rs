//! Lists all nodes of a cluster: brokers and controllers with their roles in the quorum. This includes ghosts:
//! controllers that are still registered but no longer exist, which prevent upgrades of features.
//!
//! Brokers do not report which controllers are registered, so this information is requested from a controller if one is
//! reachable.

use std::collections::BTreeMap;
use std::time::Duration;

use kafka_protocol::messages::DescribeClusterRequest;
use kr_kafka::profile::MetadataStore;
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::ids::{DirectoryId, NodeId};

use super::cluster::{ClusterNode, cluster_node};
use super::quorum::{QuorumNode, QuorumStatus};
use super::{all_results, check_code};
use crate::Client;
use crate::error::{Error, ErrorClass};
use crate::metadata_request::CONTROLLERS;
use crate::options::Address;
use crate::pool::ConnectionUse;
use crate::routing::Route;
use crate::task_set::TaskSet;
use crate::versions::Feature;

/// Maximum time to wait for a controller, which clients often cannot reach.
const CONTROLLER_WAIT: Duration = Duration::from_secs(3);

kr_text::named_enum! {
    /// Role of a node in the metadata quorum.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum QuorumRole {
        /// Leader of the quorum.
        Leader = "leader",
        /// Voter.
        Voter = "voter",
        /// Replicates the metadata log without a vote.
        Observer = "observer",
    }

    /// Returns the name in output.
    pub fn name;
}

/// Node of a cluster.
#[derive(Clone, Debug)]
pub struct Node {
    /// Its id.
    pub id: NodeId,
    /// Its registration as a broker, if there is one.
    pub broker: Option<ClusterNode>,
    /// True if the node is registered as a controller; `None` if no controller could be asked.
    pub is_registered_controller: Option<bool>,
    /// Address of its controller listener.
    pub controller_address: Option<Address>,
    /// Role in the quorum, if any.
    pub quorum: Option<QuorumRole>,
    /// Id of its metadata directory.
    pub directory: Option<DirectoryId>,
    /// Supported features; `None` if the node was not asked or did not respond.
    pub features: Option<Vec<Feature>>,
}

impl Node {
    fn of(id: NodeId) -> Self {
        Self {
            id,
            broker: None,
            is_registered_controller: None,
            controller_address: None,
            quorum: None,
            directory: None,
            features: None,
        }
    }

    /// Returns true if the node is known to be a controller: it is a voter, is registered as a controller, or is an
    /// observer without being a broker.
    pub fn is_controller(&self) -> bool {
        self.is_registered_controller == Some(true)
            || matches!(self.quorum, Some(QuorumRole::Leader | QuorumRole::Voter))
            || self.quorum.is_some() && self.broker.is_none()
    }

    /// Returns true if the node is registered as a controller but not part of the quorum.
    pub fn is_ghost(&self) -> bool {
        self.is_registered_controller == Some(true) && self.quorum.is_none()
    }
}

/// All nodes and the quorum.
#[derive(Clone, Debug)]
pub struct Nodes {
    /// All nodes, ascending by id.
    pub nodes: Vec<Node>,
    /// Status of the quorum; `None` on clusters with ZooKeeper, or without permission to see it.
    pub quorum: Option<QuorumStatus>,
    /// True if a controller has reported the registered controllers.
    pub knows_controllers: bool,
}

impl Client {
    /// Describes all nodes. With `with_features`, asks each of them for its supported features.
    pub async fn describe_nodes(&self, with_features: bool) -> Result<Nodes, Error> {
        let cluster = self.describe_cluster().await?;
        let quorum = self.describe_quorum().await;
        self.note_denials("controllers", [&quorum]);
        let quorum = match quorum {
            Ok(quorum) => Some(quorum),
            Err(Error::Unsupported { .. }) => {
                if self.profile().await.store == MetadataStore::Undisclosed {
                    self.note_gap("controllers", "the cluster does not disclose them".to_owned());
                }
                None
            }
            Err(error) if error.class() == ErrorClass::Denied => None,
            Err(error) => return Err(error),
        };
        let (brokers, controllers) = if self.options().controllers {
            (Vec::new(), Some(cluster.brokers))
        } else {
            let voters = quorum.as_ref().map(|quorum| quorum.nodes.as_slice()).unwrap_or_default();
            (cluster.brokers, self.registered_controllers(voters).await)
        };
        let mut picture = Nodes {
            nodes: merge(&brokers, controllers.as_deref(), quorum.as_ref()),
            knows_controllers: controllers.is_some(),
            quorum,
        };
        if with_features {
            self.ask_for_features(&mut picture.nodes).await;
        }
        Ok(picture)
    }

    /// Returns the registered controllers as reported by the first voter that responds, or `None` if none can be
    /// reached.
    async fn registered_controllers(&self, voters: &[QuorumNode]) -> Option<Vec<ClusterNode>> {
        let mut asked = TaskSet::new();
        for (_, address) in voters.iter().flat_map(|voter| &voter.listeners) {
            let client = self.clone();
            let address = address.clone();
            asked.spawn(async move { client.controllers_at(&address).await });
        }

        let answered = async {
            while let Some(answer) = asked.join_next().await {
                match answer {
                    Ok(Ok(controllers)) => return Some(controllers),
                    Ok(Err(error)) => tracing::debug!(%error, "a controller cannot answer this"),
                    Err(_) => {}
                }
            }
            None
        };
        tokio::time::timeout(self.patience(CONTROLLER_WAIT), answered).await.ok().flatten()
    }

    /// Returns the registered controllers as reported by one controller, without retries.
    pub async fn controllers_at(&self, address: &Address) -> Result<Vec<ClusterNode>, Error> {
        let build = |_| DescribeClusterRequest::default().with_endpoint_type(CONTROLLERS);
        let wait = self.patience(CONTROLLER_WAIT);
        let answer = self.once(Route::At(address), ConnectionUse::Control, wait, build).await?;
        let response = answer.response;
        check_code(
            ApiKey::DescribeCluster,
            "list the controllers",
            response.error_code,
            response.error_message.as_ref(),
        )?;
        Ok(response.brokers.iter().filter_map(|node| cluster_node(node, false)).collect())
    }

    /// Requests the supported features from each reachable node.
    async fn ask_for_features(&self, nodes: &mut [Node]) {
        let asked = nodes.iter().filter_map(|node| {
            let is_up = node.broker.as_ref().is_some_and(ClusterNode::is_in_service);
            let address = match (&node.broker, &node.controller_address) {
                (Some(broker), _) if is_up => broker.address.clone(),
                (_, Some(address)) if !node.is_ghost() => address.clone(),
                _ => return None,
            };

            let client = self.clone();
            let id = node.id;
            Some(async move {
                let wait = client.patience(CONTROLLER_WAIT);
                let answered = tokio::time::timeout(wait, client.node_versions(Route::At(&address))).await;
                (id, answered.ok().and_then(Result::ok).map(|versions| versions.features))
            })
        });

        let mut found: BTreeMap<NodeId, Option<Vec<Feature>>> =
            all_results(asked.collect()).await.into_iter().collect_map();
        for node in nodes {
            node.features = found.remove(&node.id).flatten();
        }
    }
}

/// Combines the reports of brokers, controllers and the quorum, ascending by node id. `None` means that a report is
/// not available.
fn merge(
    brokers: &[ClusterNode],
    controllers: Option<&[ClusterNode]>,
    quorum: Option<&QuorumStatus>,
) -> Vec<Node> {
    let mut nodes: BTreeMap<NodeId, Node> = BTreeMap::new();
    for broker in brokers {
        nodes.entry(broker.id).or_insert_with(|| Node::of(broker.id)).broker = Some(broker.clone());
    }

    if let Some(quorum) = quorum {
        // Voters come last, so that their role wins if a node is in both lists.
        for (replicas, role) in
            [(&quorum.observers, QuorumRole::Observer), (&quorum.voters, QuorumRole::Voter)]
        {
            for replica in replicas {
                let node = nodes.entry(replica.id).or_insert_with(|| Node::of(replica.id));
                let is_leader = Some(replica.id) == quorum.leader;
                node.quorum = Some(if is_leader { QuorumRole::Leader } else { role });
                node.directory = replica.directory;
            }
        }
        for voter in &quorum.nodes {
            if let (Some(node), Some((_, address))) = (nodes.get_mut(&voter.id), voter.listeners.first()) {
                node.controller_address = Some(address.clone());
            }
        }
    }

    for controller in controllers.unwrap_or_default() {
        let node = nodes.entry(controller.id).or_insert_with(|| Node::of(controller.id));
        node.is_registered_controller = Some(true);
        node.controller_address.get_or_insert_with(|| controller.address.clone());
    }
    // Without the list of controllers, the registration stays unknown.
    if controllers.is_some() {
        for node in nodes.values_mut() {
            node.is_registered_controller.get_or_insert(false);
        }
    }
    nodes.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::super::quorum::QuorumReplica;
    use super::*;

    fn member(id: i32) -> ClusterNode {
        let address = Address { host: "h".to_owned(), port: 9000 };
        ClusterNode { id: NodeId(id), address, rack: None, is_fenced: Some(false) }
    }

    fn quorum(voters: &[i32], observers: &[i32]) -> QuorumStatus {
        let replica = |id: &i32| QuorumReplica {
            id: NodeId(*id),
            directory: None,
            log_end_offset: None,
            last_fetch_ms: None,
            last_caught_up_ms: None,
        };
        QuorumStatus {
            leader: voters.first().map(|id| NodeId(*id)),
            leader_epoch: None,
            high_watermark: None,
            voters: voters.iter().map(replica).collect(),
            observers: observers.iter().map(replica).collect(),
            nodes: Vec::new(),
        }
    }

    /// A replaced controller stays registered.
    #[test]
    fn a_registered_controller_outside_the_quorum_is_a_ghost() {
        let controllers = [member(101), member(102), member(103)];
        let nodes = merge(&[member(1)], Some(&controllers), Some(&quorum(&[101, 102], &[1])));
        let ghosts: Vec<i32> = nodes.iter().filter(|node| node.is_ghost()).map(|node| node.id.0).collect();
        assert_eq!(ghosts, [103]);
        let controllers: Vec<i32> = nodes.iter().filter(|n| n.is_controller()).map(|n| n.id.0).collect();
        assert_eq!(controllers, [101, 102, 103]);
    }

    #[test]
    fn there_are_no_ghosts_without_a_report_of_a_controller() {
        let nodes = merge(&[member(1), member(2)], None, Some(&quorum(&[1], &[2, 3])));
        assert!(nodes.iter().all(|node| !node.is_ghost() && node.is_registered_controller.is_none()));
        let controllers: Vec<i32> = nodes.iter().filter(|n| n.is_controller()).map(|n| n.id.0).collect();
        // Node 3 is an observer and no broker, so it is a controller that is not a voter yet.
        assert_eq!(controllers, [1, 3]);
    }
}
