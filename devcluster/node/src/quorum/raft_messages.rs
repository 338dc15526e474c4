//! Conversion between the raft state machine's types and protocol messages for votes, quorum epochs, snapshots
//! and updates of voters. Fetch messages are in [`super::raft_fetch`].

use bytes::Bytes;
use kr_raft::{
    BeginQuorumEpochRequest, EndQuorumEpochRequest, Endpoint, FetchSnapshotRequest, FetchSnapshotResponse,
    Head, Refusal, ReplicaKey, Request, Response, SnapshotId, UpdateVoterRequest, VoteRequest, VoteResponse,
    Voter,
};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{DirectoryId, LeaderEpoch, NodeId, Offset, Uuid};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::{
    self, begin_quorum_epoch_request as begin, begin_quorum_epoch_response as begun,
    end_quorum_epoch_request as end, end_quorum_epoch_response as ended, fetch_snapshot_request as ask,
    fetch_snapshot_response as part, update_raft_voter_request as update, vote_request as vote,
    vote_response as voted,
};

/// Name of the topic with the metadata log.
pub(crate) const METADATA_TOPIC: &str = "__cluster_metadata";

/// Reason why a request cannot be passed to the raft state machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refused {
    /// The request is not for partition 0 of the metadata topic alone.
    WrongTopic,
    /// The request contains an invalid value.
    Invalid,
}

fn text(value: &str) -> StrBytes {
    StrBytes::from_string(value.to_owned())
}

fn topic_name() -> messages::TopicName {
    StrBytes::from_static_str(METADATA_TOPIC).into()
}

/// Converts a directory id, which is all zeros if it is unknown.
pub(crate) fn directory(id: Uuid) -> Option<DirectoryId> {
    (!id.is_nil()).then_some(DirectoryId(id))
}

fn directory_to_wire(key: ReplicaKey) -> Uuid {
    key.directory.map_or(Uuid::nil(), |d| d.0)
}

pub(crate) fn cluster_id(id: Option<&StrBytes>) -> Option<std::sync::Arc<str>> {
    id.map(|id| std::sync::Arc::from(id.as_str()))
}

/// Returns the element of a list that must have exactly one.
fn only<T>(mut list: Vec<T>) -> Result<T, Refused> {
    match (list.pop(), list.is_empty()) {
        (Some(item), true) => Ok(item),
        _ => Err(Refused::WrongTopic),
    }
}

fn only_metadata<T>(name: &messages::TopicName, index: i32, item: T) -> Result<T, Refused> {
    if name.as_str() == METADATA_TOPIC && index == 0 { Ok(item) } else { Err(Refused::WrongTopic) }
}

/// Builds the message for a request. Returns `None` for Fetch and for the requests of administrators.
pub(crate) fn request(request: &Request) -> Option<RequestKind> {
    match request {
        Request::Vote(r) => Some(RequestKind::Vote(vote_request(r))),
        Request::BeginQuorumEpoch(r) => Some(RequestKind::BeginQuorumEpoch(begin_request(r))),
        Request::EndQuorumEpoch(r) => Some(RequestKind::EndQuorumEpoch(end_request(r))),
        Request::FetchSnapshot(r) => Some(RequestKind::FetchSnapshot(snapshot_request(r))),
        Request::UpdateVoter(r) => Some(RequestKind::UpdateRaftVoter(update_request(r))),
        Request::Fetch(_) | Request::AddVoter(_) | Request::RemoveVoter(_) => None,
    }
}

fn vote_request(r: &VoteRequest) -> messages::VoteRequest {
    let partition = vote::PartitionData::default()
        .with_replica_epoch(r.epoch.0)
        .with_replica_id(r.candidate.id.0.into())
        .with_replica_directory_id(directory_to_wire(r.candidate))
        .with_voter_directory_id(r.voter.map_or(Uuid::nil(), directory_to_wire))
        .with_last_offset_epoch(r.last_epoch.0)
        .with_last_offset(r.last_offset.0)
        .with_pre_vote(r.pre_vote);
    let topic = vote::TopicData::default().with_topic_name(topic_name()).with_partitions(vec![partition]);
    messages::VoteRequest::default()
        .with_cluster_id(r.cluster_id.as_deref().map(text))
        .with_voter_id(r.voter.map_or(-1, |v| v.id.0).into())
        .with_topics(vec![topic])
}

fn begin_request(r: &BeginQuorumEpochRequest) -> messages::BeginQuorumEpochRequest {
    let partition = begin::PartitionData::default()
        .with_voter_directory_id(r.voter.map_or(Uuid::nil(), directory_to_wire))
        .with_leader_id(r.leader.0.into())
        .with_leader_epoch(r.epoch.0);
    let topic = begin::TopicData::default().with_topic_name(topic_name()).with_partitions(vec![partition]);
    let endpoints = r.endpoints.iter().map(|e| {
        begin::LeaderEndpoint::default()
            .with_name(text(&e.listener))
            .with_host(text(&e.host))
            .with_port(e.port)
    });
    messages::BeginQuorumEpochRequest::default()
        .with_cluster_id(r.cluster_id.as_deref().map(text))
        .with_voter_id(r.voter.map_or(-1, |v| v.id.0).into())
        .with_topics(vec![topic])
        .with_leader_endpoints(endpoints.collect())
}

fn end_request(r: &EndQuorumEpochRequest) -> messages::EndQuorumEpochRequest {
    let candidates = r.successors.iter().map(|s| {
        end::ReplicaInfo::default()
            .with_candidate_id(s.id.0.into())
            .with_candidate_directory_id(directory_to_wire(*s))
    });
    let partition = end::PartitionData::default()
        .with_leader_id(r.leader.0.into())
        .with_leader_epoch(r.epoch.0)
        .with_preferred_candidates(candidates.collect());
    let topic = end::TopicData::default().with_topic_name(topic_name()).with_partitions(vec![partition]);
    messages::EndQuorumEpochRequest::default()
        .with_cluster_id(r.cluster_id.as_deref().map(text))
        .with_topics(vec![topic])
}

fn snapshot_request(r: &FetchSnapshotRequest) -> messages::FetchSnapshotRequest {
    let mut partition = ask::PartitionSnapshot::default()
        .with_current_leader_epoch(r.epoch.0)
        .with_position(r.position)
        .with_replica_directory_id(r.replica.map_or(Uuid::nil(), directory_to_wire));
    partition.snapshot_id.end_offset = r.snapshot.end.0;
    partition.snapshot_id.epoch = r.snapshot.epoch.0;
    let topic = ask::TopicSnapshot::default().with_name(topic_name()).with_partitions(vec![partition]);
    messages::FetchSnapshotRequest::default()
        .with_cluster_id(r.cluster_id.as_deref().map(text))
        .with_replica_id(r.replica.map_or(-1, |k| k.id.0).into())
        .with_max_bytes(r.max_bytes)
        .with_topics(vec![topic])
}

fn update_request(r: &UpdateVoterRequest) -> messages::UpdateRaftVoterRequest {
    let listeners = r.voter.endpoints.iter().map(|e| {
        update::Listener::default().with_name(text(&e.listener)).with_host(text(&e.host)).with_port(e.port)
    });
    let mut request = messages::UpdateRaftVoterRequest::default()
        .with_cluster_id(r.cluster_id.as_deref().map(text))
        .with_current_leader_epoch(r.epoch.0)
        .with_voter_id(r.id.0)
        .with_voter_directory_id(r.voter.directory.map_or(Uuid::nil(), |directory| directory.0))
        .with_listeners(listeners.collect());
    let range = &mut request.k_raft_version_feature;
    (range.min_supported_version, range.max_supported_version) = r.voter.kraft_versions;
    request
}

/// Converts a request of another node. Returns `None` if it is not for the raft state machine.
pub(crate) fn read_request(request: RequestKind) -> Option<Result<Request, Refused>> {
    match request {
        RequestKind::Vote(r) => Some(read_vote(r).map(Request::Vote)),
        RequestKind::BeginQuorumEpoch(r) => Some(read_begin(r).map(Request::BeginQuorumEpoch)),
        RequestKind::EndQuorumEpoch(r) => Some(read_end(r).map(Request::EndQuorumEpoch)),
        RequestKind::FetchSnapshot(r) => Some(read_snapshot(r).map(Request::FetchSnapshot)),
        RequestKind::UpdateRaftVoter(r) => Some(Ok(Request::UpdateVoter(read_update(&r)))),
        _ => None,
    }
}

fn read_vote(r: messages::VoteRequest) -> Result<VoteRequest, Refused> {
    let topic = only(r.topics)?;
    let p = only(topic.partitions)?;
    let p = only_metadata(&topic.topic_name, p.partition_index, p)?;
    let candidate = NodeId::from_wire(p.replica_id.0).ok_or(Refused::Invalid)?;
    Ok(VoteRequest {
        cluster_id: cluster_id(r.cluster_id.as_ref()),
        voter: voter(r.voter_id.0, p.voter_directory_id),
        candidate: ReplicaKey { id: candidate, directory: directory(p.replica_directory_id) },
        epoch: LeaderEpoch(p.replica_epoch),
        last_epoch: LeaderEpoch(p.last_offset_epoch),
        last_offset: Offset(p.last_offset),
        pre_vote: p.pre_vote,
    })
}

fn voter(id: i32, directory_id: Uuid) -> Option<ReplicaKey> {
    NodeId::from_wire(id).map(|id| ReplicaKey { id, directory: directory(directory_id) })
}

fn read_begin(r: messages::BeginQuorumEpochRequest) -> Result<BeginQuorumEpochRequest, Refused> {
    let topic = only(r.topics)?;
    let p = only(topic.partitions)?;
    let p = only_metadata(&topic.topic_name, p.partition_index, p)?;
    Ok(BeginQuorumEpochRequest {
        cluster_id: cluster_id(r.cluster_id.as_ref()),
        voter: voter(r.voter_id.0, p.voter_directory_id),
        leader: NodeId::from_wire(p.leader_id.0).ok_or(Refused::Invalid)?,
        epoch: LeaderEpoch(p.leader_epoch),
        endpoints: r
            .leader_endpoints
            .iter()
            .map(|e| Endpoint {
                listener: e.name.as_str().to_owned(),
                host: e.host.as_str().to_owned(),
                port: e.port,
            })
            .collect(),
    })
}

fn read_end(r: messages::EndQuorumEpochRequest) -> Result<EndQuorumEpochRequest, Refused> {
    let topic = only(r.topics)?;
    let p = only(topic.partitions)?;
    let p = only_metadata(&topic.topic_name, p.partition_index, p)?;
    let successors = if p.preferred_candidates.is_empty() {
        p.preferred_successors.iter().map(|id| ReplicaKey::of(NodeId(*id))).collect()
    } else {
        p.preferred_candidates
            .iter()
            .map(|c| ReplicaKey {
                id: NodeId(c.candidate_id.0),
                directory: directory(c.candidate_directory_id),
            })
            .collect()
    };
    Ok(EndQuorumEpochRequest {
        cluster_id: cluster_id(r.cluster_id.as_ref()),
        leader: NodeId::from_wire(p.leader_id.0).ok_or(Refused::Invalid)?,
        epoch: LeaderEpoch(p.leader_epoch),
        successors,
    })
}

fn read_snapshot(r: messages::FetchSnapshotRequest) -> Result<FetchSnapshotRequest, Refused> {
    let topic = only(r.topics)?;
    let p = only(topic.partitions)?;
    let p = only_metadata(&topic.name, p.partition, p)?;
    Ok(FetchSnapshotRequest {
        cluster_id: cluster_id(r.cluster_id.as_ref()),
        replica: voter(r.replica_id.0, p.replica_directory_id),
        epoch: LeaderEpoch(p.current_leader_epoch),
        snapshot: SnapshotId {
            end: Offset(p.snapshot_id.end_offset),
            epoch: LeaderEpoch(p.snapshot_id.epoch),
        },
        position: p.position,
        max_bytes: r.max_bytes,
    })
}

fn read_update(r: &messages::UpdateRaftVoterRequest) -> UpdateVoterRequest {
    let endpoints = r.listeners.iter().map(|listener| Endpoint {
        listener: listener.name.to_string(),
        host: listener.host.to_string(),
        port: listener.port,
    });
    let range = &r.k_raft_version_feature;
    UpdateVoterRequest {
        cluster_id: cluster_id(r.cluster_id.as_ref()),
        epoch: LeaderEpoch(r.current_leader_epoch),
        id: NodeId(r.voter_id),
        voter: Voter {
            directory: directory(r.voter_directory_id),
            endpoints: endpoints.collect(),
            kraft_versions: (range.min_supported_version, range.max_supported_version),
        },
    }
}

/// Splits an error into a top-level error code and a partition error code.
fn codes(error: Option<Refusal>) -> (i16, i16) {
    match error {
        None => (0, 0),
        Some(e) if e.is_top_level() => (e.code(), 0),
        Some(e) => (0, e.code()),
    }
}

fn node_id_to_wire(id: Option<NodeId>) -> messages::BrokerId {
    NodeId::to_wire(id).into()
}

/// Builds the `NodeEndpoints` of a response.
macro_rules! endpoints {
    ($module:ident, $head:expr) => {
        match ($head.leader, $head.endpoints.first()) {
            (Some(leader), Some(e)) => {
                let endpoint = $module::NodeEndpoint::default().with_node_id(leader.0.into());
                vec![endpoint.with_host(text(&e.host)).with_port(e.port)]
            }
            _ => Vec::new(),
        }
    };
}

/// Builds the response to Vote, BeginQuorumEpoch or EndQuorumEpoch. The last part sets other fields of the partition.
macro_rules! epoch_response {
    ($module:ident, $name:ident, $head:expr $(, $field:ident: $value:expr)*) => {{
        let (top, code) = codes($head.error);
        let mut response = messages::$name::default().with_error_code(top);
        if top == 0 {
            let mut partition = $module::PartitionData::default();
            partition.error_code = code;
            partition.leader_id = node_id_to_wire($head.leader);
            partition.leader_epoch = $head.epoch.0;
            $(partition.$field = $value;)*
            let topic = $module::TopicData::default().with_topic_name(topic_name());
            response.topics = vec![topic.with_partitions(vec![partition])];
            response.node_endpoints = endpoints!($module, $head);
        }
        response.into()
    }};
}

/// Builds the message for a response. Returns `None` for Fetch.
///
/// For FetchSnapshot, `bytes` is the part of the snapshot to send.
pub(crate) fn response(response: &Response, bytes: Bytes) -> Option<ResponseKind> {
    match response {
        Response::Vote(r) => Some(epoch_response!(voted, VoteResponse, r.head, vote_granted: r.granted)),
        Response::BeginQuorumEpoch(head) => Some(epoch_response!(begun, BeginQuorumEpochResponse, head)),
        Response::EndQuorumEpoch(head) => Some(epoch_response!(ended, EndQuorumEpochResponse, head)),
        Response::FetchSnapshot(r) => Some(snapshot_response(r, bytes)),
        Response::AddVoter(head, message) => {
            let response = messages::AddRaftVoterResponse::default().with_error_code(error_code(head));
            Some(ResponseKind::AddRaftVoter(response.with_error_message(message.as_deref().map(text))))
        }
        Response::RemoveVoter(head, message) => {
            let response = messages::RemoveRaftVoterResponse::default().with_error_code(error_code(head));
            Some(ResponseKind::RemoveRaftVoter(response.with_error_message(message.as_deref().map(text))))
        }
        Response::UpdateVoter(head) => Some(update_response(head)),
        Response::Fetch(_) => None,
    }
}

fn error_code(head: &Head) -> i16 {
    head.error.map_or(0, Refusal::code)
}

fn update_response(head: &Head) -> ResponseKind {
    let mut response = messages::UpdateRaftVoterResponse::default().with_error_code(error_code(head));
    let leader = &mut response.current_leader;
    leader.leader_id = node_id_to_wire(head.leader);
    leader.leader_epoch = head.epoch.0;
    if let Some(endpoint) = head.endpoints.first() {
        (leader.host, leader.port) = (text(&endpoint.host), endpoint.port.into());
    }
    ResponseKind::UpdateRaftVoter(response)
}

fn snapshot_response(r: &FetchSnapshotResponse, bytes: Bytes) -> ResponseKind {
    let (top, code) = codes(r.head.error);
    let mut response = messages::FetchSnapshotResponse::default();
    response.error_code = top;
    if top == 0 {
        let mut partition = part::PartitionSnapshot::default();
        partition.error_code = code;
        partition.snapshot_id.end_offset = r.snapshot.end.0;
        partition.snapshot_id.epoch = r.snapshot.epoch.0;
        partition.current_leader.leader_id = node_id_to_wire(r.head.leader);
        partition.current_leader.leader_epoch = r.head.epoch.0;
        partition.size = r.size;
        partition.position = r.position;
        partition.unaligned_records = bytes;
        let topic = part::TopicSnapshot::default().with_name(topic_name());
        response.topics = vec![topic.with_partitions(vec![partition])];
        response.node_endpoints = endpoints!(part, r.head);
    }
    ResponseKind::FetchSnapshot(response)
}

/// Removes the address of the leader from a response, because version 0 cannot encode it.
pub(crate) fn remove_endpoints(response: &mut ResponseKind) {
    match response {
        ResponseKind::Vote(r) => r.node_endpoints.clear(),
        ResponseKind::BeginQuorumEpoch(r) => r.node_endpoints.clear(),
        ResponseKind::EndQuorumEpoch(r) => r.node_endpoints.clear(),
        ResponseKind::FetchSnapshot(r) => r.node_endpoints.clear(),
        _ => {}
    }
}

/// Returns the error code for an invalid request that was not passed to the raft state machine.
pub(crate) fn code_of(request: &RequestKind, refused: Refused) -> ErrorCode {
    match (request, refused) {
        // Kafka returns this code if the request is not for the metadata partition.
        (RequestKind::FetchSnapshot(_), Refused::WrongTopic) => ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        _ => ErrorCode(Refusal::InvalidRequest.code()),
    }
}

/// Converts the response of another node. Also returns the snapshot bytes in it. Returns `None` for other types of
/// responses.
pub(crate) fn read_response(response: ResponseKind) -> Option<(Response, Bytes)> {
    /// Reads the fields that the responses to Vote, BeginQuorumEpoch and EndQuorumEpoch have in common.
    macro_rules! head {
        ($response:ident) => {{
            let partition = $response.topics.first().and_then(|t| t.partitions.first());
            let endpoints = $response.node_endpoints.iter().map(|e| (e.host.as_str(), e.port));
            let seen = partition.map(|p| (p.error_code, p.leader_id.0, p.leader_epoch));
            head($response.error_code, seen, endpoints)?
        }};
    }

    let response = match response {
        ResponseKind::Vote(r) => {
            let granted = r.topics.first().and_then(|t| t.partitions.first()).is_some_and(|p| p.vote_granted);
            Response::Vote(VoteResponse { head: head!(r), granted })
        }
        ResponseKind::BeginQuorumEpoch(r) => Response::BeginQuorumEpoch(head!(r)),
        ResponseKind::EndQuorumEpoch(r) => Response::EndQuorumEpoch(head!(r)),
        ResponseKind::FetchSnapshot(r) => return read_snapshot_response(r),
        ResponseKind::UpdateRaftVoter(r) => {
            let leader = &r.current_leader;
            let port = if leader.host.is_empty() { None } else { u16::try_from(leader.port).ok() };
            let endpoint = port.map(|port| (leader.host.as_str(), port));
            let seen = Some((r.error_code, leader.leader_id.0, leader.leader_epoch));
            Response::UpdateVoter(head(0, seen, endpoint.into_iter())?)
        }
        _ => return None,
    };
    Some((response, Bytes::new()))
}

fn read_snapshot_response(r: messages::FetchSnapshotResponse) -> Option<(Response, Bytes)> {
    let endpoints = r.node_endpoints.iter().map(|e| (e.host.as_str(), e.port));
    let p = r.topics.first().and_then(|t| t.partitions.first());
    let seen = p.map(|p| (p.error_code, p.current_leader.leader_id.0, p.current_leader.leader_epoch));
    let head = head(r.error_code, seen, endpoints)?;
    let empty = part::PartitionSnapshot::default();
    let p = p.unwrap_or(&empty);
    let bytes = p.unaligned_records.clone();
    let response = FetchSnapshotResponse {
        head,
        snapshot: SnapshotId {
            end: Offset(p.snapshot_id.end_offset),
            epoch: LeaderEpoch(p.snapshot_id.epoch),
        },
        size: p.size,
        position: p.position,
        bytes: bytes.len() as i64,
    };
    Some((Response::FetchSnapshot(response), bytes))
}

/// Converts the fields that all responses have. Returns `None` if a response has neither an error nor a partition.
pub(crate) fn head<'a>(
    top: i16,
    partition: Option<(i16, i32, i32)>,
    endpoints: impl Iterator<Item = (&'a str, u16)>,
) -> Option<Head> {
    let endpoints = endpoints
        .map(|(host, port)| Endpoint { listener: "CONTROLLER".to_owned(), host: host.to_owned(), port })
        .collect();
    match (Refusal::from_code(top), partition) {
        (Some(error), _) => Some(Head { error: Some(error), leader: None, epoch: LeaderEpoch(0), endpoints }),
        (None, Some((code, leader, epoch))) => Some(Head {
            error: Refusal::from_code(code),
            leader: NodeId::from_wire(leader),
            epoch: LeaderEpoch(epoch),
            endpoints,
        }),
        (None, None) => None,
    }
}
