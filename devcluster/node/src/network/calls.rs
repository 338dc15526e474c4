//! Requests to other brokers for transactions, share groups and unclean recoveries. Requests to this broker itself are
//! handled without a connection.

use std::net::SocketAddr;
use std::time::Duration;

use kr_wire::ids::NodeId;
use kr_wire::message::RequestKind;

use super::conns::{Origin, Pending};
use super::links::{Call, CallBody, CallTag, Purpose};
use super::request::Context;
use crate::event::{BROKER_LISTENER, Listener};
use crate::node::Node;

/// Timeout of a request.
const TIMEOUT: Duration = Duration::from_secs(5);

impl Node {
    /// Sends a request to a broker. Returns `false` if its address is unknown.
    ///
    /// The response is passed to [`Node::call_ended`] with the same tag.
    pub(crate) fn call_broker(&mut self, purpose: Purpose, tag: CallTag, request: RequestKind) -> bool {
        let id = purpose.peer();
        if id == self.config.node_id {
            self.call_own_broker(tag, request);
            return true;
        }
        let Some((host, port)) = self.broker_address(id) else { return false };
        let call = Call { tag, body: CallBody::message(request), timeout: TIMEOUT };
        if let Some(ended) = self.links.call(purpose, (&host, port), call, self.now, &mut self.out) {
            self.call_ended(ended.tag, ended.result);
        }
        true
    }

    fn broker_address(&self, id: NodeId) -> Option<(String, u16)> {
        let broker = self.quorum.image().broker(id).filter(|broker| !broker.fenced)?;
        broker.endpoint(BROKER_LISTENER).map(|endpoint| (endpoint.host.clone(), endpoint.port))
    }

    fn call_own_broker(&mut self, tag: CallTag, request: RequestKind) {
        let api_key = kr_wire::message::request_key(&request);
        let api_version = kr_wire::api::row(api_key).map_or(0, |row| row.max);
        let pending =
            Pending { origin: Origin::Local { call: tag }, api_key, api_version, correlation_id: 0 };
        let token = self.conns.name(pending);
        let here = SocketAddr::from(([127, 0, 0, 1], self.config.broker_port));
        let ctx = Context {
            token,
            api_key,
            version: api_version,
            correlation_id: 0,
            listener: Listener::Broker,
            client_id: self.config.node_id.to_string(),
            client: here.ip(),
            local: here,
        };
        let answer = self.dispatch(&ctx, request);
        self.answer(token, answer);
    }
}
