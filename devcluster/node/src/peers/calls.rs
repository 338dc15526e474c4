//! Requests of this node to the active controller and to brokers.
//!
//! A request to this node itself needs no connection. In every case, the result arrives with the same [`CallTag`], and
//! never before the method has returned.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use kr_wire::header::RequestHeader;
use kr_wire::ids::NodeId;
use kr_wire::message::{RequestKind, ResponseKind};

use crate::access::principal::Principal;
use crate::env::{Env, LocalEvent};
use crate::event::Listener;
use crate::network::advertised::node_endpoint;
use crate::network::conns::Origin;
use crate::network::links::{Call, CallBody, CallFailure, CallReply, CallTag, Purpose};
use crate::quorum::Quorum;
use crate::request::Sender;
use crate::request::endpoint::LocalEndpoint;

/// Timeout of a request to the active controller.
const CONTROLLER_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout of a request to a broker.
const BROKER_TIMEOUT: Duration = Duration::from_secs(5);

impl Env {
    /// Sends a request to the active controller. Returns `false` if the controller is unknown.
    pub(crate) fn call_controller(&mut self, quorum: &Quorum, tag: CallTag, request: RequestKind) -> bool {
        let Some(leader) = quorum.leader() else { return false };
        if leader == self.config.node_id {
            self.call_self(Listener::Controller, tag, request);
            return true;
        }
        let Some((host, port)) = quorum.address(leader) else { return false };
        let call = Call { tag, body: CallBody::message(request), timeout: CONTROLLER_TIMEOUT };
        self.call(Purpose::Controller(leader), (&host, port), call);
        true
    }

    /// Sends a request to a broker. Returns `false` if it is fenced or its address is unknown.
    pub(crate) fn call_broker(
        &mut self,
        quorum: &Quorum,
        purpose: Purpose,
        tag: CallTag,
        request: RequestKind,
    ) -> bool {
        let id = purpose.peer();
        if id == self.config.node_id {
            self.call_self(Listener::Broker, tag, request);
            return true;
        }
        let broker = quorum.image().broker(id).filter(|broker| !broker.fenced);
        let Some(endpoint) = broker.and_then(node_endpoint) else { return false };
        let call = Call { tag, body: CallBody::message(request), timeout: BROKER_TIMEOUT };
        self.call(purpose, (&endpoint.host, endpoint.port), call);
        true
    }

    /// Closes the connections to those of these brokers that have registered another address.
    pub(crate) fn disconnect_moved_brokers(&mut self, quorum: &Quorum, brokers: &[NodeId]) {
        for id in brokers {
            let Some(endpoint) = quorum.image().broker(*id).and_then(node_endpoint) else { continue };
            let ended = self.links.leave_old_addresses(*id, (&endpoint.host, endpoint.port), &mut self.out);
            self.local_events.extend(ended.into_iter().map(LocalEvent::CallEnded));
        }
    }

    /// Sends a request to a listener of this node.
    pub(super) fn call_self(&mut self, listener: Listener, tag: CallTag, request: RequestKind) {
        let api_key = kr_wire::message::request_key(&request);
        let api_version = kr_wire::api::row(api_key).map_or(0, |row| row.max);
        let client_id = Some(self.config.node_id.to_string());
        let header = RequestHeader { api_key, api_version, correlation_id: 0, client_id };
        let port = match listener {
            Listener::Broker => self.config.broker_port,
            Listener::Controller => self.config.controller_port,
        };
        let address = SocketAddr::from(([127, 0, 0, 1], port));
        let local = Arc::new(LocalEndpoint::new(&self.settings.listeners, listener, address));
        let sender = Sender { listener, client: address.ip(), local, principal: Arc::new(Principal::node()) };
        let ctx = self.conns.register(Origin::Local { call: tag }, header, sender);
        self.local_events.push_back(LocalEvent::Request(Box::new((ctx, request))));
    }
}

/// Returns the response of a call, or `None` if the call failed.
pub(crate) fn response_of(result: Result<CallReply, CallFailure>) -> Option<ResponseKind> {
    match result {
        Ok(CallReply::Message { response }) => Some(*response),
        Ok(CallReply::Fetch(_)) | Err(_) => None,
    }
}
