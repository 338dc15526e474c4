//! Connections of a client, and its pending requests.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use kr_node::Listener;
use kr_wire::fetch::{FetchRequest, FetchResponse};
use kr_wire::frame::{Frame, LENGTH_BYTES};
use kr_wire::header::{RequestHeader, decode_response_header};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::produce::{ProduceRequest, ProduceResponse};

use super::Context;
use crate::sim::agenda::MS;
use crate::sim::machine::{broker_port, node_of_port};
use crate::sim::net::{CLIENTS, ConnectionId, Dialler, Parcel, Way};

/// Request to a node.
pub enum Body {
    /// Any API without its own codec.
    Message(Box<RequestKind>),
    /// Produce.
    Produce(ProduceRequest),
    /// Fetch.
    Fetch(FetchRequest),
}

/// Response from a node.
pub enum Reply {
    /// Any API without its own codec.
    Message(Box<ResponseKind>),
    /// Produce.
    Produce(ProduceResponse),
    /// Fetch.
    Fetch(FetchResponse),
}

/// Response, or `None` if the request failed or its result is unknown.
pub type Outcome = Option<Reply>;

struct InFlight {
    tag: u64,
    key: i16,
    version: i16,
    correlation: i32,
    deadline: u64,
}

struct NodeConnection {
    id: ConnectionId,
    is_up: bool,
    unsent: Vec<Bytes>,
    in_flight: VecDeque<InFlight>,
}

/// Connections of a client, one per node.
#[derive(Default)]
pub struct Calls {
    connections: BTreeMap<i32, NodeConnection>,
    correlation: i32,
    next_tag: u64,
    /// True if the latest request is sent twice. The client never sees the response to the duplicate.
    pub is_repeated: bool,
}

/// Maximum time that a client waits for a response.
const REQUEST_TIMEOUT: u64 = 1500 * MS;

const PRODUCE: i16 = 0;
const FETCH: i16 = 1;

impl Calls {
    /// Sends a request to a node. Returns a tag that identifies the outcome.
    pub fn call(&mut self, node: i32, version: i16, body: &Body, ctx: &mut Context<'_>) -> u64 {
        self.correlation += 1;
        self.next_tag += 1;
        let key = match body {
            Body::Message(request) => message::request_key(request),
            Body::Produce(_) => PRODUCE,
            Body::Fetch(_) => FETCH,
        };
        let header = RequestHeader {
            api_key: key,
            api_version: version,
            correlation_id: self.correlation,
            client_id: Some(format!("client-{}", ctx.index)),
        };
        let frame = match body {
            Body::Message(request) => message::encode_request(&header, request),
            Body::Produce(request) => request.encode(&header),
            Body::Fetch(request) => request.encode(&header),
        };
        let frame = strip(&frame.expect("the client chooses versions that have its fields"));
        let Context { agenda, net, chance, index, .. } = ctx;
        self.is_repeated = net.maybe_repeat(CLIENTS, node, Listener::Broker, &frame, chance, agenda);
        let conn = self.connections.entry(node).or_insert_with(|| {
            let id = net.dial(Dialler::Client(*index), node, Listener::Broker, chance, agenda);
            NodeConnection { id, is_up: false, unsent: Vec::new(), in_flight: VecDeque::new() }
        });
        conn.in_flight.push_back(InFlight {
            tag: self.next_tag,
            key,
            version,
            correlation: self.correlation,
            deadline: agenda.now() + REQUEST_TIMEOUT,
        });
        if conn.is_up {
            net.send(conn.id, Way::ToServer, Parcel::Frame(frame), chance, agenda);
        } else {
            conn.unsent.push(frame);
        }
        self.next_tag
    }

    /// Handles data from a connection. Returns the outcomes that it decides.
    ///
    /// # Errors
    /// Fails if a response is malformed or does not match its request.
    pub fn arrived(
        &mut self,
        id: ConnectionId,
        parcel: Parcel,
        ctx: &mut Context<'_>,
    ) -> Result<Vec<(u64, Outcome)>, String> {
        let Some((node, conn)) = self.connections.iter_mut().find(|(_, conn)| conn.id == id) else {
            return Ok(Vec::new());
        };
        match parcel {
            Parcel::Accepted => {
                conn.is_up = true;
                for frame in conn.unsent.drain(..) {
                    let Context { net, chance, agenda, .. } = ctx;
                    net.send(id, Way::ToServer, Parcel::Frame(frame), chance, agenda);
                }
                Ok(Vec::new())
            }
            Parcel::Frame(frame) => {
                let Some(asked) = conn.in_flight.pop_front() else {
                    return Err(format!("node {node} sent a response without a request"));
                };
                let reply = read(&asked, &frame).map_err(|what| {
                    format!("node {node} answered request {} version {}: {what}", asked.key, asked.version)
                })?;
                Ok(vec![(asked.tag, Some(reply))])
            }
            Parcel::End => {
                let node = *node;
                Ok(self.drop_connection(node))
            }
        }
    }

    /// Returns the current connection to a node.
    pub fn connection(&self, node: i32) -> Option<ConnectionId> {
        self.connections.get(&node).map(|conn| conn.id)
    }

    /// Closes all connections. Their pending requests have no outcome.
    pub fn disconnect_all(&mut self, ctx: &mut Context<'_>) {
        for node in self.connections.keys().copied().collect::<Vec<_>>() {
            self.disconnect(node, ctx);
            self.drop_connection(node);
        }
    }

    /// Closes connections with an overdue response. Returns the outcomes of their requests.
    pub fn expire(&mut self, ctx: &mut Context<'_>) -> Vec<(u64, Outcome)> {
        let now = ctx.agenda.now();
        let late: Vec<i32> = self
            .connections
            .iter()
            .filter(|(_, conn)| conn.in_flight.front().is_some_and(|in_flight| in_flight.deadline <= now))
            .map(|(node, _)| *node)
            .collect();
        let mut lost = Vec::new();
        for node in late {
            self.disconnect(node, ctx);
            lost.extend(self.drop_connection(node));
        }
        lost
    }

    fn disconnect(&mut self, node: i32, ctx: &mut Context<'_>) {
        let Some(conn) = self.connections.get(&node) else { return };
        let Context { net, chance, agenda, .. } = ctx;
        if let Some(connection) = net.get_mut(conn.id) {
            connection.closed.1 = true;
        }
        net.send(conn.id, Way::ToServer, Parcel::End, chance, agenda);
    }

    fn drop_connection(&mut self, node: i32) -> Vec<(u64, Outcome)> {
        let conn = self.connections.remove(&node);
        conn.into_iter().flat_map(|conn| conn.in_flight).map(|in_flight| (in_flight.tag, None)).collect()
    }
}

/// Returns a random broker, for a first request.
pub fn any_broker(ctx: &mut Context<'_>) -> i32 {
    let first = if ctx.plan.combined { 1 } else { ctx.plan.controllers + 1 };
    ctx.chance.between(first as u64, ctx.plan.nodes as u64) as i32
}

/// Returns the node with this broker port, or `None` if no broker has it.
pub fn broker_at(port: i32) -> Option<i32> {
    let node = node_of_port(u16::try_from(port).ok()?);
    (i32::from(broker_port(node)) == port).then_some(node)
}

/// Joins the pieces of a frame and removes its length field.
pub fn strip(frame: &Frame) -> Bytes {
    match frame.as_slice() {
        [only] => only.slice(LENGTH_BYTES..),
        pieces => Bytes::from(pieces.concat()).slice(LENGTH_BYTES..),
    }
}

fn read(asked: &InFlight, frame: &Bytes) -> Result<Reply, String> {
    let (correlation, taken) =
        decode_response_header(asked.key, asked.version, frame).map_err(|e| e.to_string())?;
    if correlation != asked.correlation {
        return Err(format!("correlation id {correlation} instead of {}", asked.correlation));
    }
    let body = frame.slice(taken..);
    let reply = match asked.key {
        PRODUCE => ProduceResponse::decode(asked.version, &body).map(Reply::Produce),
        FETCH => FetchResponse::decode(asked.version, &body).map(Reply::Fetch),
        key => message::decode_response(key, asked.version, body).map(|r| Reply::Message(Box::new(r))),
    };
    reply.map_err(|e| e.to_string())
}
