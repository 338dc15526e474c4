//! Outbound connections to other nodes and their pending requests.
//!
//! A connection is opened by the first request. It logs in if the cluster is secured, queries the supported versions with
//! ApiVersions, then sends requests in order without waiting for responses. When it ends, all its pending requests fail,
//! and their senders decide about retries.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::{Buf as _, Bytes};
use kr_maps::CollectMap;
use kr_wire::fetch::{FetchRequest, FetchResponse};
use kr_wire::frame;
use kr_wire::header::{self, RequestHeader};
use kr_wire::ids::{NodeId, ProducerId};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::messages::{ApiKey, ApiVersionsRequest};
use kr_wire::time::{Mono, Now};

use crate::config::node_secret::NodeSecret;
use crate::config::patience::ExtraTime;
use crate::event::{LinkDownReason, LinkId};
use crate::output::Output;
use crate::request::Token;
use crate::selection::NODE_SOFTWARE;

/// Purpose of a connection. Requests that may wait for a long time have separate connections, so that they do not delay
/// others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Purpose {
    /// Vote, BeginQuorumEpoch, EndQuorumEpoch and UpdateRaftVoter requests.
    Raft(NodeId),
    /// Fetches of the metadata log, which wait for new records.
    RaftFetch(NodeId),
    /// Requests of this broker to the active controller.
    Controller(NodeId),
    /// Client requests that this broker forwards to the active controller.
    Forward(NodeId),
    /// Fetches of partitions that the other broker leads.
    Replica(NodeId),
    /// Requests to a transaction coordinator.
    Transactions(NodeId),
    /// Transaction markers. The response is delayed until they are replicated.
    Markers(NodeId),
    /// Requests to the share coordinator, and for the lag of share groups.
    ShareState(NodeId),
    /// Dead letters of share groups. The response is delayed until they are replicated.
    DeadLetters(NodeId),
    /// Requests of the active controller for the log ends of a broker.
    LogEnds(NodeId),
}

impl Purpose {
    pub(crate) fn peer(self) -> NodeId {
        match self {
            Self::Raft(id)
            | Self::RaftFetch(id)
            | Self::Controller(id)
            | Self::Forward(id)
            | Self::Replica(id)
            | Self::Transactions(id)
            | Self::Markers(id)
            | Self::ShareState(id)
            | Self::DeadLetters(id)
            | Self::LogEnds(id) => id,
        }
    }

    /// Returns true if the connection goes to a broker listener instead of a controller listener.
    fn is_to_broker(self) -> bool {
        !matches!(self, Self::Raft(_) | Self::RaftFetch(_) | Self::Controller(_) | Self::Forward(_))
    }

    /// Returns true if the connection is in permanent use. Its end is then a hint that the other node has failed. Other
    /// connections are closed after a long idle time.
    pub(crate) fn is_always_used(self) -> bool {
        !matches!(
            self,
            Self::Transactions(_)
                | Self::Markers(_)
                | Self::ShareState(_)
                | Self::DeadLetters(_)
                | Self::LogEnds(_)
        )
    }
}

/// Sender of a request within this node, which receives the response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CallTag {
    /// Raft state machine.
    Raft { call: kr_raft::CallId },
    /// BrokerRegistration request of this node.
    RegisterBroker,
    /// BrokerHeartbeat request of this node.
    Heartbeat,
    /// ControllerRegistration request of this node.
    RegisterController,
    /// AlterPartition request for partitions that this node leads.
    AlterPartition,
    /// AssignReplicasToDirs request for replicas of this node.
    Placements,
    /// AllocateProducerIds request.
    ProducerIds,
    /// CreateTopics request for automatic topic creation.
    AutoCreate,
    /// Forwarded client request.
    Forward { token: Token },
    /// AddPartitionsToTxn request before the first write of a transaction.
    TxnPartitions { producer: ProducerId, call: u64 },
    /// WriteTxnMarkers request.
    TxnMarkers { call: u64 },
    /// Request to a share coordinator.
    ShareState { call: u64 },
    /// ListOffsets request for the lag of a share group.
    ShareEndOffsets { request: Token },
    /// Produce request with dead letters of a share group.
    DeadLetters { copy: u64 },
    /// OffsetForLeaderEpoch request for an unclean recovery.
    LogEnds { broker: NodeId },
    /// ApiVersions request of a follower, which ends the wait of its fetch on the same connection.
    InterruptFetch,
    /// Fetch request of a follower.
    ReplicaFetch { leader: NodeId, generation: u64 },
}

/// Request to send.
#[derive(Clone, Debug)]
pub(crate) enum CallBody {
    Message(Box<RequestKind>),
    Fetch(Box<FetchRequest>),
}

/// Received response.
#[derive(Debug)]
pub(crate) enum CallReply {
    Message { response: Box<ResponseKind> },
    Fetch(Box<FetchResponse>),
}

/// Reason why there is no response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CallFailure {
    /// The connection was refused.
    Refused,
    /// The connection ended before the response.
    Disconnected,
    /// The request timed out. The connection was closed.
    TimedOut,
    /// The other node does not support the API, or no version in common.
    Unsupported,
    /// The response is invalid.
    Garbled,
}

/// Request to another node.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub(crate) tag: CallTag,
    pub(crate) body: CallBody,
    pub(crate) timeout: Duration,
}

/// Completed request.
#[derive(Debug)]
pub(crate) struct Ended {
    pub(crate) tag: CallTag,
    pub(crate) result: Result<CallReply, CallFailure>,
}

#[derive(Debug)]
struct InFlight {
    /// Sender of the request. `None` for the ApiVersions request of the connection itself.
    tag: Option<CallTag>,
    api_key: i16,
    version: i16,
    correlation_id: i32,
    deadline: Mono,
}

#[derive(Debug, PartialEq, Eq)]
enum Stage {
    Dialling,
    Negotiating,
    Up,
}

#[derive(Debug)]
struct Link {
    id: LinkId,
    host: String,
    port: u16,
    stage: Stage,
    waiting: VecDeque<(Call, Mono)>,
    in_flight: VecDeque<InFlight>,
    versions: BTreeMap<i16, (i16, i16)>,
    next_correlation: i32,
}

/// Maximum time to connect and to query the supported versions.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// All outbound connections of a node.
#[derive(Debug)]
pub(crate) struct Links {
    node_id: NodeId,
    /// Secret for the login, if the cluster is secured.
    secret: Option<NodeSecret>,
    /// Time that is added to the timeouts of requests.
    pub(crate) patience: ExtraTime,
    links: BTreeMap<Purpose, Link>,
    by_id: BTreeMap<LinkId, Purpose>,
    next_id: u64,
}

impl Links {
    pub(crate) fn new(node_id: NodeId, secret: Option<NodeSecret>, patience: ExtraTime) -> Self {
        Self { node_id, secret, patience, links: BTreeMap::new(), by_id: BTreeMap::new(), next_id: 0 }
    }

    /// Sends a request. Opens the connection first if necessary, and queues the request until it is up. The result is
    /// returned later as [`Ended`], or by this call if the request cannot be sent.
    pub(crate) fn call(
        &mut self,
        purpose: Purpose,
        address: (&str, u16),
        call: Call,
        now: Now,
        out: &mut VecDeque<Output>,
    ) -> Option<Ended> {
        let deadline = now.mono + call.timeout;
        let link = match self.links.entry(purpose) {
            std::collections::btree_map::Entry::Occupied(entry) => entry.into_mut(),
            std::collections::btree_map::Entry::Vacant(entry) => {
                let id = LinkId(self.next_id);
                self.next_id += 1;
                self.by_id.insert(id, purpose);
                out.push_back(Output::Dial { link: id, host: address.0.to_owned(), port: address.1 });
                entry.insert(Link {
                    id,
                    host: address.0.to_owned(),
                    port: address.1,
                    stage: Stage::Dialling,
                    waiting: VecDeque::new(),
                    in_flight: VecDeque::new(),
                    versions: BTreeMap::new(),
                    next_correlation: 0,
                })
            }
        };

        if link.stage != Stage::Up {
            let dial_deadline = now.mono + call.timeout.min(CONNECT_TIMEOUT);
            link.waiting.push_back((call, dial_deadline));
            return None;
        }

        let tag = call.tag;
        match link.send(self.node_id, call, deadline, out) {
            Ok(()) => None,
            Err(failure) => Some(Ended { tag, result: Err(failure) }),
        }
    }

    /// Handles an established connection: logs in and queries the supported versions.
    pub(crate) fn up(&mut self, id: LinkId, now: Now, out: &mut VecDeque<Output>) {
        let node_id = self.node_id;
        let login = self.secret.as_ref().map(|secret| Output::LinkSend { link: id, frame: secret.frame() });
        let Some(link) = self.find(id) else { return };
        out.extend(login);
        link.stage = Stage::Negotiating;
        link.transmit(node_id, None, &CallBody::api_versions(), 3, now.mono + CONNECT_TIMEOUT, out)
            .expect("ApiVersions has a version 3");
    }

    /// Handles a received frame. An unexpected or invalid frame closes the connection.
    pub(crate) fn frame(&mut self, id: LinkId, frame: Vec<Bytes>, out: &mut VecDeque<Output>) -> Vec<Ended> {
        let node_id = self.node_id;
        let Some(purpose) = self.by_id.get(&id).copied() else { return Vec::new() };
        let Some(link) = self.links.get_mut(&purpose) else { return Vec::new() };
        let Some(flight) = link.in_flight.pop_front() else {
            return self.close(id, CallFailure::Garbled, out);
        };
        match (read(&flight, frame), flight.tag) {
            (Some(reply), Some(tag)) => vec![Ended { tag, result: Ok(reply) }],
            (Some(CallReply::Message { response, .. }), None) => match *response {
                ResponseKind::ApiVersions(versions) if versions.error_code == 0 => {
                    link.versions = versions
                        .api_keys
                        .iter()
                        .map(|row| (row.api_key, (row.min_version, row.max_version)))
                        .collect_map();
                    link.stage = Stage::Up;
                    link.drain(node_id, out)
                }
                _ => self.close(id, CallFailure::Garbled, out),
            },
            (_, tag) => {
                let mut ended = self.close(id, CallFailure::Garbled, out);
                ended.extend(tag.map(|tag| Ended { tag, result: Err(CallFailure::Garbled) }));
                ended
            }
        }
    }

    /// Handles the end of a connection. Its pending requests fail.
    pub(crate) fn down(&mut self, id: LinkId, reason: LinkDownReason) -> Option<(Purpose, Vec<Ended>)> {
        let purpose = self.by_id.remove(&id)?;
        let failure = match reason {
            LinkDownReason::Refused => CallFailure::Refused,
            LinkDownReason::Closed | LinkDownReason::Unreachable => CallFailure::Disconnected,
        };
        let link = self.links.remove(&purpose)?;
        Some((purpose, link.fail(failure)))
    }

    /// Closes the connections to all controllers except the active one. Their requests fail.
    ///
    /// Otherwise, requests to a paused controller would wait although there is a new one.
    pub(crate) fn leave_controllers(&mut self, active: NodeId, out: &mut VecDeque<Output>) -> Vec<Ended> {
        let is_old = |purpose: &Purpose| matches!(purpose, Purpose::Controller(id) | Purpose::Forward(id) if *id != active);
        let old: Vec<LinkId> =
            self.links.iter().filter(|(purpose, _)| is_old(purpose)).map(|(_, link)| link.id).collect();
        old.into_iter().flat_map(|id| self.close(id, CallFailure::Disconnected, out)).collect()
    }

    /// Closes the connections to earlier addresses of a broker, where another program may listen now. Their requests fail.
    pub(crate) fn leave_old_addresses(
        &mut self,
        broker: NodeId,
        address: (&str, u16),
        out: &mut VecDeque<Output>,
    ) -> Vec<Ended> {
        let to_broker =
            self.links.iter().filter(|(purpose, _)| purpose.is_to_broker() && purpose.peer() == broker);
        let old: Vec<LinkId> = to_broker
            .filter(|(_, link)| (link.host.as_str(), link.port) != address)
            .map(|(_, link)| link.id)
            .collect();
        old.into_iter().flat_map(|id| self.close(id, CallFailure::Disconnected, out)).collect()
    }

    /// Closes connections on which a request has timed out.
    pub(crate) fn expire(&mut self, now: Now, out: &mut VecDeque<Output>) -> Vec<Ended> {
        let late: Vec<LinkId> =
            self.deadlines().filter(|(at, _)| *at <= now.mono).map(|(_, id)| id).collect();
        late.into_iter().flat_map(|id| self.close(id, CallFailure::TimedOut, out)).collect()
    }

    /// Returns the earliest deadline of all pending requests.
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        self.deadlines().map(|(at, _)| at).min()
    }

    fn deadlines(&self) -> impl Iterator<Item = (Mono, LinkId)> {
        self.links.iter().filter_map(|(purpose, link)| {
            Some((
                link.deadline()? + self.patience.get(&purpose.peer()).copied().unwrap_or_default(),
                link.id,
            ))
        })
    }

    fn find(&mut self, id: LinkId) -> Option<&mut Link> {
        let purpose = self.by_id.get(&id)?;
        self.links.get_mut(purpose)
    }

    fn close(&mut self, id: LinkId, failure: CallFailure, out: &mut VecDeque<Output>) -> Vec<Ended> {
        let Some(purpose) = self.by_id.remove(&id) else { return Vec::new() };
        out.push_back(Output::LinkClose { link: id });
        let link = self.links.remove(&purpose).expect("every named link is in the table");
        link.fail(failure)
    }
}

impl Link {
    /// Sends the requests that waited for the supported versions. Requests that the other node does not support fail.
    fn drain(&mut self, node_id: NodeId, out: &mut VecDeque<Output>) -> Vec<Ended> {
        let mut ended = Vec::new();
        while let Some((call, deadline)) = self.waiting.pop_front() {
            let tag = call.tag;
            if let Err(failure) = self.send(node_id, call, deadline, out) {
                ended.push(Ended { tag, result: Err(failure) });
            }
        }
        ended
    }

    fn send(
        &mut self,
        node_id: NodeId,
        call: Call,
        deadline: Mono,
        out: &mut VecDeque<Output>,
    ) -> Result<(), CallFailure> {
        let api_key = call.body.api_key();
        let ours = kr_wire::api::row(api_key).ok_or(CallFailure::Unsupported)?;
        let (min, max) = self.versions.get(&api_key).copied().ok_or(CallFailure::Unsupported)?;
        let version = max.min(ours.max);
        if version < min.max(ours.min) || !call.body.fits(version) {
            return Err(CallFailure::Unsupported);
        }
        self.transmit(node_id, Some(call.tag), &call.body, version, deadline, out)
    }

    fn transmit(
        &mut self,
        node_id: NodeId,
        tag: Option<CallTag>,
        body: &CallBody,
        version: i16,
        deadline: Mono,
        out: &mut VecDeque<Output>,
    ) -> Result<(), CallFailure> {
        let correlation_id = self.next_correlation;
        self.next_correlation = self.next_correlation.wrapping_add(1);
        let api_key = body.api_key();
        let client_id = match tag {
            Some(CallTag::Raft { .. }) => format!("raft-client-{node_id}"),
            Some(CallTag::ReplicaFetch { leader, .. }) => format!("broker-{node_id}-fetcher-{leader}"),
            _ => node_id.to_string(),
        };
        let header =
            RequestHeader { api_key, api_version: version, correlation_id, client_id: Some(client_id) };
        let frame = match body {
            CallBody::Message(request) => message::encode_request(&header, request),
            CallBody::Fetch(request) => request.encode(&header),
        };
        let frame = frame.map_err(|_| CallFailure::Unsupported)?;
        self.in_flight.push_back(InFlight { tag, api_key, version, correlation_id, deadline });
        out.push_back(Output::LinkSend { link: self.id, frame });
        Ok(())
    }

    fn deadline(&self) -> Option<Mono> {
        let waiting = self.waiting.iter().map(|(_, deadline)| *deadline);
        self.in_flight.iter().map(|flight| flight.deadline).chain(waiting).min()
    }

    fn fail(self, failure: CallFailure) -> Vec<Ended> {
        let sent = self.in_flight.into_iter().filter_map(|flight| flight.tag);
        sent.chain(self.waiting.into_iter().map(|(call, _)| call.tag))
            .map(|tag| Ended { tag, result: Err(failure) })
            .collect()
    }
}

impl CallBody {
    pub(crate) fn message(request: RequestKind) -> Self {
        Self::Message(Box::new(request))
    }

    /// Returns the ApiVersions request with which a node introduces itself.
    pub(crate) fn api_versions() -> Self {
        let mut request = ApiVersionsRequest::default();
        request.client_software_name = NODE_SOFTWARE.into();
        request.client_software_version = env!("CARGO_PKG_VERSION").into();
        Self::message(RequestKind::ApiVersions(request))
    }

    fn api_key(&self) -> i16 {
        match self {
            Self::Message(request) => message::request_key(request),
            Self::Fetch(_) => ApiKey::Fetch as i16,
        }
    }

    /// Returns true if the request can be expressed in a version.
    fn fits(&self, version: i16) -> bool {
        match self {
            // A voter that does not know pre-votes would treat a pre-vote as a vote (KIP-996).
            Self::Message(request) => match &**request {
                RequestKind::Vote(vote) => {
                    version >= 2 || !vote.topics.iter().any(|t| t.partitions.iter().any(|p| p.pre_vote))
                }
                _ => true,
            },
            Self::Fetch(_) => true,
        }
    }
}

fn read(flight: &InFlight, mut pieces: Vec<Bytes>) -> Option<CallReply> {
    let first = pieces.first_mut()?;
    let (correlation_id, length) =
        header::decode_response_header(flight.api_key, flight.version, first).ok()?;
    if correlation_id != flight.correlation_id {
        return None;
    }
    first.advance(length);

    if flight.api_key == ApiKey::Fetch as i16 {
        let response = FetchResponse::decode_pieces(flight.version, &pieces).ok()?;
        return Some(CallReply::Fetch(Box::new(response)));
    }
    let response = message::decode_response(flight.api_key, flight.version, frame::join(&pieces)).ok()?;
    Some(CallReply::Message { response: Box::new(response) })
}
