//! Inbound connections and their unanswered requests.
//!
//! Kafka's protocol requires that the requests of a connection are answered in order. Responses that are ready early
//! therefore wait here.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use kr_log::Piece;
use kr_wire::frame::Frame;
use kr_wire::header::RequestHeader;
use kr_wire::ids::NodeId;

use super::login::Stage;
use crate::access::principal::Principal;
use crate::event::{ConnId, Listener};
use crate::fault_rules::effects::ResponseFault;
use crate::observation::{Counter, Observer};
use crate::output::Output;
use crate::quota::RequestQuota;
use crate::request::endpoint::LocalEndpoint;
use crate::request::response_changes::ResponseChanges;
use crate::request::{Context, Sender, Token};
use crate::selection::{NODE_SOFTWARE, Source};

/// Source of a request, which determines the recipient of the response.
#[derive(Clone, Debug)]
pub(crate) enum Origin {
    /// Connection. `position` is the index of the request on this connection, starting at 0.
    Conn { conn: ConnId, position: u64 },
    /// Request inside an Envelope. The response is wrapped in the response to the outer request.
    Envelope {
        outer: Token,
        /// True if the broker sends the request to the next controller after NOT_CONTROLLER.
        is_retried: bool,
    },
    /// Remainder of a request after some of its items were rejected, or a request whose response is filtered.
    Remainder { outer: Token, changes: Box<ResponseChanges> },
    /// This node itself, because it is both broker and active controller.
    Local { call: crate::network::links::CallTag },
}

/// Unanswered request, with the data needed to answer it.
#[derive(Clone, Debug)]
pub(crate) struct Pending {
    pub(crate) origin: Origin,
    pub(crate) api_key: i16,
    pub(crate) api_version: i16,
    pub(crate) correlation_id: i32,
    pub(crate) quota: RequestQuota,
    pub(crate) fault: Option<Box<ResponseFault>>,
}

/// Inbound connection.
#[derive(Debug)]
pub(crate) struct Conn {
    pub(crate) listener: Listener,
    pub(crate) local: Arc<LocalEndpoint>,
    pub(crate) remote: SocketAddr,
    pub(crate) principal: Arc<Principal>,
    pub(crate) stage: Stage,
    /// Name and version of the client library, if the client has sent them (KIP-511).
    software: Option<String>,
    /// Broker that sends its heartbeats on this connection.
    peer: Option<NodeId>,
    /// Unsent responses, oldest first. `None` if a response is not ready.
    answers: VecDeque<Option<Frame<Piece>>>,
    /// Index of the first request in `answers`.
    first_position: u64,
    /// Index of the request whose response a fault rule replaces by closing the connection.
    closes_at: Option<u64>,
    pub(crate) counter: Counter,
    /// Kind of sender and client id of the last request that was observed.
    pub(crate) sender: Option<(Source, Option<String>)>,
}

impl Conn {
    /// Returns the index of the next request.
    pub(crate) fn next_position(&self) -> u64 {
        self.first_position + self.answers.len() as u64
    }

    /// Returns the name of the client library, if the client has sent it.
    pub(crate) fn software_name(&self) -> Option<&str> {
        self.software.as_deref()?.split(' ').next()
    }

    /// Returns true if another node has opened the connection and waits for a response.
    pub(crate) fn is_waiting_node(&self) -> bool {
        !self.answers.is_empty() && self.software_name() == Some(NODE_SOFTWARE)
    }
}

/// Connection that was closed.
pub(crate) struct ClosedConn {
    pub(crate) conn: ConnId,
    /// Broker that sent its heartbeats on this connection.
    pub(crate) peer: Option<NodeId>,
    pub(crate) unanswered: Vec<Token>,
}

/// All inbound connections of a node.
#[derive(Debug, Default)]
pub(crate) struct Conns {
    conns: BTreeMap<ConnId, Conn>,
    pending: BTreeMap<Token, Pending>,
    next_token: u64,
    pub(crate) observer: Observer,
}

impl Conns {
    /// Adds a new connection.
    pub(crate) fn accepted(
        &mut self,
        conn: ConnId,
        listener: Listener,
        local: LocalEndpoint,
        remote: SocketAddr,
    ) {
        let stage = Stage::first(local.protocol);
        let state = Conn {
            listener,
            local: Arc::new(local),
            remote,
            principal: Arc::new(Principal::anonymous()),
            stage,
            software: None,
            peer: None,
            answers: VecDeque::new(),
            first_position: 0,
            closes_at: None,
            counter: Counter::default(),
            sender: None,
        };
        self.conns.insert(conn, state);
    }

    /// Removes a connection. Later responses to its requests are dropped.
    pub(crate) fn closed(&mut self, conn: ConnId) -> ClosedConn {
        let peer = self.conns.remove(&conn).and_then(|state| state.peer);
        let of_conn = |p: &Pending| matches!(p.origin, Origin::Conn { conn: c, .. } if c == conn);
        let unanswered: Vec<Token> =
            self.pending.iter().filter(|(_, p)| of_conn(p)).map(|(token, _)| *token).collect();
        for token in &unanswered {
            self.pending.remove(token);
        }
        ClosedConn { conn, peer, unanswered }
    }

    /// Records which broker sends its heartbeats on the connection of a request.
    pub(crate) fn heartbeat_received(&mut self, token: Token, broker: NodeId) {
        if let Some(Pending { origin: Origin::Conn { conn, .. }, .. }) = self.pending.get(&token)
            && let Some(state) = self.conns.get_mut(conn)
        {
            state.peer = Some(broker);
        }
    }

    /// Records the client library on the connection of a request.
    pub(crate) fn introduced(&mut self, token: Token, software: String) {
        if let Some(Pending { origin: Origin::Conn { conn, .. }, .. }) = self.pending.get(&token)
            && let Some(state) = self.conns.get_mut(conn)
        {
            state.software = Some(software);
        }
    }

    /// Describes a client for the log: client id, library and address.
    pub(crate) fn client(&self, conn: ConnId, client_id: &str) -> String {
        let state = self.conns.get(&conn);
        let software = state.and_then(|state| state.software.as_deref()).unwrap_or("unknown library");
        let address = state.map_or_else(String::new, |state| format!(" at {}", state.remote.ip()));
        format!("client {client_id:?} ({software}){address}")
    }

    /// Returns a connection together with the observer.
    pub(crate) fn with_observer(&mut self, conn: ConnId) -> Option<(&mut Conn, &mut Observer)> {
        Some((self.conns.get_mut(&conn)?, &mut self.observer))
    }

    /// Returns the connection of an unanswered request, its index there and its API key and version.
    pub(crate) fn place_of(&self, token: Token) -> Option<(ConnId, u64, (i16, i16))> {
        let pending = self.pending.get(&token)?;
        let Origin::Conn { conn, position } = pending.origin else { return None };
        Some((conn, position, (pending.api_key, pending.api_version)))
    }

    /// Returns the ids of all connections.
    pub(crate) fn ids(&self) -> Vec<ConnId> {
        self.conns.keys().copied().collect()
    }

    pub(crate) fn get(&self, conn: ConnId) -> Option<&Conn> {
        self.conns.get(&conn)
    }

    pub(crate) fn get_mut(&mut self, conn: ConnId) -> Option<&mut Conn> {
        self.conns.get_mut(&conn)
    }

    /// Registers a request of a connection, and reserves a position for its response.
    pub(crate) fn request(&mut self, conn: ConnId, header: RequestHeader) -> Option<Context> {
        let state = self.conns.get_mut(&conn)?;
        let position = state.next_position();
        state.answers.push_back(None);
        let sender = Sender {
            listener: state.listener,
            client: state.remote.ip(),
            local: state.local.clone(),
            principal: state.principal.clone(),
        };
        Some(self.register(Origin::Conn { conn, position }, header, sender))
    }

    /// Registers a request of any origin until it is answered. The context of every request is built here.
    pub(crate) fn register(&mut self, origin: Origin, header: RequestHeader, sender: Sender) -> Context {
        let token = Token(self.next_token);
        self.next_token += 1;
        let RequestHeader { api_key, api_version, correlation_id, client_id } = header;
        let quota = RequestQuota::default();
        self.pending
            .insert(token, Pending { origin, api_key, api_version, correlation_id, quota, fault: None });
        let Sender { listener, client, local, principal } = sender;
        let client_id = client_id.unwrap_or_default();
        Context {
            token,
            conn: self.conn_of(token),
            api_key,
            version: api_version,
            correlation_id,
            listener,
            client_id,
            client,
            local,
            principal,
            throttle_time: Duration::ZERO,
            injected_errors: None,
        }
    }

    /// Keeps the quota state of a request for its response.
    pub(crate) fn set_quota(&mut self, token: Token, quota: RequestQuota) {
        if let Some(pending) = self.pending.get_mut(&token) {
            pending.quota = quota;
        }
    }

    /// Keeps the effects of fault rules for the response to a request.
    pub(crate) fn set_fault(&mut self, token: Token, fault: ResponseFault, throttle_time: Duration) {
        if let Some(pending) = self.pending.get_mut(&token) {
            pending.fault = Some(Box::new(fault));
            pending.quota.throttle_time = throttle_time;
        }
    }

    /// Has the connection of a request closed when its response would be sent, which is after all earlier responses.
    pub(crate) fn close_instead_of_response(&mut self, token: Token) {
        if let Some(Pending { origin: Origin::Conn { conn, position }, .. }) = self.pending.get(&token)
            && let Some(state) = self.conns.get_mut(conn)
        {
            state.closes_at = Some(*position);
        }
    }

    /// Returns true if a client still waits for the response.
    pub(crate) fn is_waiting(&self, token: Token) -> bool {
        self.pending.contains_key(&token)
    }

    /// Returns the connection on which a request came in.
    pub(crate) fn conn_of(&self, token: Token) -> Option<ConnId> {
        match self.pending.get(&token)?.origin {
            Origin::Conn { conn, .. } => Some(conn),
            _ => None,
        }
    }

    /// Returns the correlation id and version of an unanswered request.
    pub(crate) fn header(&self, token: Token) -> Option<(i32, i16)> {
        self.pending.get(&token).map(|p| (p.correlation_id, p.api_version))
    }

    /// Removes and returns a request. Returns `None` if its connection was closed.
    pub(crate) fn take(&mut self, token: Token) -> Option<Pending> {
        self.pending.remove(&token)
    }

    /// Stores a response and sends all responses whose turn has come. Returns true if the connection must be closed now.
    ///
    /// An empty frame ends a request that has no response (Produce with acks=0). The driver sends nothing for it, but
    /// counts the request as completed.
    pub(crate) fn answer(
        &mut self,
        conn: ConnId,
        position: u64,
        frame: Frame<Piece>,
        out: &mut VecDeque<Output>,
    ) -> bool {
        let Some(state) = self.conns.get_mut(&conn) else { return false };
        let index =
            usize::try_from(position - state.first_position).expect("a position is not behind the front");
        state.answers[index] = Some(frame);
        while let Some(Some(_)) = state.answers.front() {
            if state.closes_at == Some(state.first_position) {
                return true;
            }
            let frame = state.answers.pop_front().flatten().expect("the front was just seen to be ready");
            self.observer.sent(conn, state.first_position, &frame, &mut state.counter);
            state.first_position += 1;
            out.push_back(Output::Send { conn, frame });
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    fn sent(out: &mut VecDeque<Output>) -> Vec<u8> {
        out.drain(..)
            .flat_map(|o| match o {
                Output::Send { frame, .. } => frame
                    .into_iter()
                    .flat_map(|piece| piece.into_bytes().expect("in memory"))
                    .collect::<Vec<_>>(),
                _ => Vec::new(),
            })
            .collect()
    }

    fn header(correlation_id: i32) -> RequestHeader {
        RequestHeader { api_key: 0, api_version: 9, correlation_id, client_id: None }
    }

    fn open() -> (Conns, ConnId) {
        let mut conns = Conns::default();
        let address = SocketAddr::from(([127, 0, 0, 1], 9092));
        let listeners = crate::Listeners::read(&BTreeMap::new()).expect("the defaults are valid");
        let local = LocalEndpoint::new(&listeners, Listener::Broker, address);
        conns.accepted(ConnId(1), Listener::Broker, local, address);
        (conns, ConnId(1))
    }

    fn position(conns: &mut Conns, token: Token) -> u64 {
        match conns.take(token).expect("pending").origin {
            Origin::Conn { position, .. } => position,
            other => panic!("unexpected {other:?}"),
        }
    }

    #[test]
    fn answers_leave_in_the_order_of_their_requests() {
        let (mut conns, conn) = open();
        let first = conns.request(conn, header(1)).expect("open").token;
        let second = conns.request(conn, header(2)).expect("open").token;
        let third = conns.request(conn, header(3)).expect("open").token;
        let mut out = VecDeque::new();
        for (token, byte) in [(second, b"2"), (third, b"3")] {
            let position = position(&mut conns, token);
            conns.answer(conn, position, vec![Bytes::from_static(byte).into()], &mut out);
        }
        assert!(sent(&mut out).is_empty());
        let position = position(&mut conns, first);
        conns.answer(conn, position, vec![Bytes::from_static(b"1").into()], &mut out);
        assert_eq!(sent(&mut out), b"123");
    }

    #[test]
    fn requests_of_a_closed_connection_are_forgotten() {
        let (mut conns, conn) = open();
        let token = conns.request(conn, header(1)).expect("open").token;
        conns.closed(conn);
        assert!(!conns.is_waiting(token));
        assert!(conns.take(token).is_none());
        assert!(conns.request(conn, header(2)).is_none());
    }
}
