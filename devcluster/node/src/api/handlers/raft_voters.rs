//! AddRaftVoter and RemoveRaftVoter: changes of the voters, which the leader of the quorum makes one at a time.
//!
//! versions: 0-1 (AddRaftVoter), 0 (RemoveRaftVoter)
//! behaviours: UNSUPPORTED_VERSION at kraft.version 0; a new voter must be registered as a controller with the requested
//! port, and must catch up after the request has arrived; the response waits for the commit, unless the request declines
//! that (v1); a leader that removes itself resigns after the commit
//! kips: 853, 1186
//! left out: controllers that join automatically (`controller.quorum.auto.join.enable`)

use std::time::Duration;

use kr_kafka::features::KRAFT_VERSION;
use kr_raft::{
    AddVoterRequest, Endpoint, Refusal, RemoveVoterRequest, ReplicaKey, Request, Voter, VoterChangeError,
};
use kr_wire::ids::NodeId;
use kr_wire::messages::{AddRaftVoterRequest, RemoveRaftVoterRequest};

use crate::quorum::raft_messages::{cluster_id, directory};
use crate::view::ClusterView;

/// Converts AddRaftVoter for the raft state machine.
pub(crate) fn add(view: &ClusterView<'_>, request: &AddRaftVoterRequest) -> Request {
    let timeout = u64::try_from(request.timeout_ms).ok().filter(|ms| *ms > 0);
    Request::AddVoter(AddVoterRequest {
        cluster_id: cluster_id(request.cluster_id.as_ref()),
        replica: ReplicaKey {
            id: NodeId(request.voter_id),
            directory: directory(request.voter_directory_id),
        },
        voter: registered_voter(view, request),
        timeout: timeout.map(Duration::from_millis),
        ack_when_committed: request.ack_when_committed,
    })
}

/// Converts RemoveRaftVoter for the raft state machine.
pub(crate) fn remove(_: &ClusterView<'_>, request: &RemoveRaftVoterRequest) -> Request {
    Request::RemoveVoter(RemoveVoterRequest {
        cluster_id: cluster_id(request.cluster_id.as_ref()),
        replica: ReplicaKey {
            id: NodeId(request.voter_id),
            directory: directory(request.voter_directory_id),
        },
    })
}

/// Returns the new voter as it has registered itself.
///
/// Kafka connects to the requested address instead. Here, a node logs in on each connection with the secret of the
/// cluster, which must not be sent to an address that a client chose.
fn registered_voter(
    view: &ClusterView<'_>,
    request: &AddRaftVoterRequest,
) -> Result<Voter, VoterChangeError> {
    let id = NodeId(request.voter_id);
    let name = &view.settings.listeners.controller.name;
    let Some(requested) = request.listeners.iter().find(|listener| listener.name.eq_ignore_ascii_case(name))
    else {
        let message = format!("the request has no address of the listener {name}");
        return Err(VoterChangeError::new(Refusal::InvalidRequest, message));
    };

    let registered = view.image.controller(id).and_then(|controller| {
        Some((controller, controller.endpoints.iter().find(|endpoint| endpoint.name == *name)?))
    });
    // A controller that has just started registers soon, so the client may try again.
    let (controller, endpoint) = registered.ok_or_else(|| {
        VoterChangeError::new(Refusal::RequestTimedOut, format!("node {id} is not running as a controller"))
    })?;
    if endpoint.port != requested.port {
        let message = format!("controller {id} listens on port {}, not {}", endpoint.port, requested.port);
        return Err(VoterChangeError::new(Refusal::InvalidRequest, message));
    }

    Ok(Voter {
        directory: directory(request.voter_directory_id),
        endpoints: vec![Endpoint {
            listener: endpoint.name.clone(),
            host: endpoint.host.clone(),
            port: endpoint.port,
        }],
        kraft_versions: controller.features.get(KRAFT_VERSION).copied().unwrap_or_default(),
    })
}
