//! Asks the KRaft controllers for their versions and the state of their quorum.

use kr_client::admin::{QuorumNode, QuorumStatus};
use kr_client::{Address, Client, ErrorClass};
use kr_text::causes::with_causes;
use kr_wire::ids::NodeId;

use super::nodes::{self, NODE_WAIT};
use crate::phase::{Node, Quorum};

/// Rule that returns the voters that do not follow their leader. It belongs to the diagnosis of clusters.
pub type LostVoters = fn(&QuorumStatus) -> Vec<NodeId>;

/// Responses of the controllers.
pub(super) struct ControllerResponses {
    pub(super) quorum: Quorum,
    pub(super) nodes: Vec<Node>,
}

/// Sends requests to the specified controllers, and to the other voters if the quorum reports their addresses (Kafka
/// 3.9).
pub(super) async fn query_controllers(client: &Client, lost_voters: LostVoters) -> ControllerResponses {
    let specified = client.options().bootstrap.iter().map(|address| (None, address.clone())).collect();
    let nodes = controller_versions(client, specified).await;

    // A rollback asks while all controllers are stopped and no leaders are elected, so it must not wait for them.
    if nodes.iter().all(|node| node.seen.is_err()) {
        let refusing = nodes.iter().find(|node| node.is_refusing);
        let reason = refusing.and_then(|node| node.seen.as_ref().err());
        let quorum = reason.map_or_else(Quorum::default, |reason| refused_quorum(reason));
        return ControllerResponses { quorum, nodes };
    }

    match tokio::time::timeout(client.patience(NODE_WAIT), client.describe_quorum()).await {
        Ok(Ok(status)) => {
            let quorum = quorum_of(&status, lost_voters);
            let voters: Vec<_> = status.nodes.into_iter().filter_map(id_and_address).collect();
            let nodes = if voters.is_empty() { nodes } else { controller_versions(client, voters).await };
            ControllerResponses { quorum, nodes }
        }
        Ok(Err(error)) if error.class() == ErrorClass::Denied => {
            ControllerResponses { quorum: refused_quorum(&with_causes(&error)), nodes }
        }
        // The state of the quorum is unknown after another error or a timeout.
        Ok(Err(_)) | Err(_) => ControllerResponses { quorum: Quorum::default(), nodes },
    }
}

/// Requests the API versions of controllers.
async fn controller_versions(client: &Client, controllers: Vec<(Option<NodeId>, Address)>) -> Vec<Node> {
    let nodes = nodes::versions(client, controllers).await;
    nodes.into_iter().map(|node| Node { is_controller: true, ..node }).collect()
}

/// Returns the id of a voter and the address of its first listener, if it has one.
fn id_and_address(voter: QuorumNode) -> Option<(Option<NodeId>, Address)> {
    let (_, address) = voter.listeners.into_iter().next()?;
    Some((Some(voter.id), address))
}

fn quorum_of(status: &QuorumStatus, lost_voters: LostVoters) -> Quorum {
    Quorum {
        leader: status.leader.map(|id| id.0),
        epoch: status.leader_epoch.map(|epoch| epoch.0),
        high_watermark: status.high_watermark.map(|offset| offset.0),
        absent: lost_voters(status).into_iter().map(|id| id.0).collect(),
        refusal: None,
    }
}

/// Returns a quorum that the controllers refused to describe.
fn refused_quorum(reason: &str) -> Quorum {
    Quorum { refusal: Some(format!("the controllers refused the request: {reason}")), ..Quorum::default() }
}
