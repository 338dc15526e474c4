//! Client requests that a broker forwards to the active controller (KIP-590).
//!
//! If this node is the active controller, it handles them itself. Otherwise they are sent in an Envelope. While there
//! is no active controller, a limited number of requests waits for one.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use bytes::Bytes;
use kr_wire::error_code::ErrorCode;
use kr_wire::frame::LENGTH_BYTES;
use kr_wire::header::{self, RequestHeader};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::messages::EnvelopeRequest;
use kr_wire::primitives::Writer;
use kr_wire::time::Mono;

use super::conns::{Origin, Pending, Token};
use super::links::{Call, CallBody, CallFailure, CallReply, CallTag, Purpose};
use super::refusals;
use super::request::{Answer, Context};
use crate::api::handlers::alter_configs;
use crate::event::Listener;
use crate::node::Node;

/// Maximum time for which a request waits for a controller.
const MAX_WAIT: Duration = Duration::from_secs(30);

/// Maximum number of requests that wait at the same time.
const MAX_WAITING: usize = 1000;

/// Forwarded requests without a response.
#[derive(Default)]
pub(crate) struct Forwards {
    waiting: BTreeMap<Token, Forward>,
    retry_at: Option<Mono>,
}

struct Forward {
    request: RequestKind,
    version: i16,
    /// Header and body in the client's encoding.
    whole: Bytes,
    client: IpAddr,
    deadline: Mono,
    in_flight: bool,
}

impl Forwards {
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        let retry = self.retry_at.filter(|_| !self.waiting.is_empty());
        self.waiting.values().map(|f| f.deadline).chain(retry).min()
    }
}

impl Node {
    /// Forwards a client's request to the active controller.
    pub(crate) fn forward(&mut self, ctx: &Context, mut request: RequestKind, whole: Bytes) -> Answer {
        let refused = alter_configs::take_refused(&self.view().configs(), &mut request);
        if refused.is_empty() {
            return self.forward_whole(ctx, request, whole);
        }
        if let Some(response) = alter_configs::empty_response(&request) {
            return Answer::now(alter_configs::with_refused(response, refused));
        }
        let (api_key, api_version, correlation_id) = (ctx.api_key, ctx.version, ctx.correlation_id);
        let client_id = Some(ctx.client_id.clone());
        let header = RequestHeader { api_key, api_version, correlation_id, client_id };
        let frame = match message::encode_request(&header, &request) {
            Ok(frame) => Bytes::from(frame.concat()).slice(LENGTH_BYTES..),
            Err(error) => return Answer::HangUp(error.to_string()),
        };
        let origin = Origin::Rest { outer: ctx.token, refused };
        let token = self.conns.name(Pending { origin, api_key, api_version, correlation_id });
        let answer = self.forward_whole(&Context { token, ..ctx.clone() }, request, frame);
        self.answer(token, answer);
        Answer::Later
    }

    /// Forwards a request without further checks.
    fn forward_whole(&mut self, ctx: &Context, request: RequestKind, whole: Bytes) -> Answer {
        if self.is_active_controller() {
            let ctx = Context { listener: Listener::Controller, ..ctx.clone() };
            return self.dispatch(&ctx, request);
        }
        if self.forwards.waiting.len() >= MAX_WAITING {
            return refusals::answer(
                &request,
                ErrorCode::NOT_CONTROLLER,
                "too many requests wait for a controller",
            );
        }
        let deadline = self.now.mono + MAX_WAIT;
        let forward =
            Forward { request, version: ctx.version, whole, client: ctx.client, deadline, in_flight: false };
        self.forwards.waiting.insert(ctx.token, forward);
        self.send_forward(ctx.token);
        Answer::Later
    }

    fn send_forward(&mut self, token: Token) {
        if !self.conns.is_waiting(token) {
            self.forwards.waiting.remove(&token);
            return;
        }
        if self.is_active_controller() {
            return self.serve_forward_here(token);
        }
        // No active controller is known, or this node is about to become it. A timer is needed, because no other event
        // may cause a retry.
        let leader = self.quorum.leader().filter(|id| *id != self.config.node_id);
        let found = leader.and_then(|leader| Some((leader, self.quorum.address(leader)?)));
        let Some((leader, (host, port))) = found else { return self.retry_later() };
        let Some(forward) = self.forwards.waiting.get_mut(&token).filter(|f| !f.in_flight) else { return };
        forward.in_flight = true;
        let mut request = EnvelopeRequest::default();
        request.request_data = forward.whole.clone();
        request.request_principal = Some(anonymous_principal());
        request.client_host_address = address_bytes(forward.client);
        let call = Call {
            tag: CallTag::Forward { token },
            body: CallBody::message(RequestKind::Envelope(request)),
            timeout: MAX_WAIT,
        };
        let purpose = Purpose::Forward(leader);
        if let Some(ended) = self.links.call(purpose, (&host, port), call, self.now, &mut self.out) {
            self.call_ended(ended.tag, ended.result);
        }
    }

    /// Handles a pending request on this node, because it has become the active controller.
    fn serve_forward_here(&mut self, token: Token) {
        let Some(forward) = self.forwards.waiting.remove(&token) else { return };
        let Some((correlation_id, version)) = self.conns.header(token) else { return };
        let local = std::net::SocketAddr::from(([127, 0, 0, 1], self.config.broker_port));
        let ctx = Context {
            token,
            api_key: message::request_key(&forward.request),
            version,
            correlation_id,
            listener: Listener::Controller,
            client_id: String::new(),
            client: forward.client,
            local,
        };
        let answer = self.dispatch(&ctx, forward.request);
        self.answer(token, answer);
    }

    /// Handles the response of the controller, or the failure of the request.
    pub(crate) fn forward_ended(&mut self, token: Token, result: Result<CallReply, CallFailure>) {
        let Some(forward) = self.forwards.waiting.get_mut(&token) else { return };
        forward.in_flight = false;
        let Ok(CallReply::Message { response }) = result else { return self.retry_later() };
        let ResponseKind::Envelope(envelope) = *response else { return self.retry_later() };
        match (ErrorCode(envelope.error_code), envelope.response_data) {
            (ErrorCode::NONE, Some(data)) => {
                let Some(forward) = self.forwards.waiting.remove(&token) else { return };
                let key = message::request_key(&forward.request);
                let body = header::decode_response_header(key, forward.version, &data).ok().and_then(
                    |(_, length)| message::decode_response(key, forward.version, data.slice(length..)).ok(),
                );
                match body {
                    Some(response) => self.respond(token, response),
                    None => self.refuse_forward(token, &forward.request, ErrorCode::UNKNOWN_SERVER_ERROR),
                }
            }
            (ErrorCode::NOT_CONTROLLER, _) => self.retry_later(),
            (code, _) => {
                if let Some(forward) = self.forwards.waiting.remove(&token) {
                    self.refuse_forward(token, &forward.request, code);
                }
            }
        }
    }

    fn refuse_forward(&mut self, token: Token, request: &RequestKind, code: ErrorCode) {
        let answer = refusals::answer(request, code, "the controller could not be asked");
        self.answer(token, answer);
    }

    fn retry_later(&mut self) {
        self.forwards.retry_at = Some(self.now.mono + self.settings.quorum_retry_backoff);
    }

    /// Sends all requests that are not already being sent.
    pub(crate) fn forwards_retry(&mut self) {
        self.forwards.retry_at = None;
        let idle: Vec<Token> =
            self.forwards.waiting.iter().filter(|(_, f)| !f.in_flight).map(|(token, _)| *token).collect();
        for token in idle {
            self.send_forward(token);
        }
    }

    /// Rejects requests that have timed out, and sends others again if a retry is due.
    pub(crate) fn tick_forwards(&mut self) {
        let now = self.now.mono;
        let late: Vec<Token> = self
            .forwards
            .waiting
            .iter()
            .filter(|(_, f)| f.deadline <= now)
            .map(|(token, _)| *token)
            .collect();
        for token in late {
            if let Some(forward) = self.forwards.waiting.remove(&token) {
                self.refuse_forward(token, &forward.request, ErrorCode::REQUEST_TIMED_OUT);
            }
        }
        if self.forwards.retry_at.is_some_and(|at| at <= now) {
            self.forwards_retry();
        }
    }
}

/// Version of the serialized principal (Kafka: `DefaultKafkaPrincipalBuilder`).
pub(crate) const PRINCIPAL_VERSION: i16 = 0;

/// Returns the serialized principal `User:ANONYMOUS` (Kafka: `DefaultPrincipalData`).
fn anonymous_principal() -> Bytes {
    let mut writer = Writer::new(true);
    writer.i16(PRINCIPAL_VERSION);
    writer.string("User");
    writer.string("ANONYMOUS");
    writer.bool(false);
    writer.no_tags();
    writer.into_vec().into()
}

/// Returns an IP address as four or sixteen bytes, as required in an envelope.
fn address_bytes(address: IpAddr) -> Bytes {
    match address {
        IpAddr::V4(v4) => Bytes::copy_from_slice(&v4.octets()),
        IpAddr::V6(v6) => Bytes::copy_from_slice(&v6.octets()),
    }
}
