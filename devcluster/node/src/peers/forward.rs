//! Client requests that a broker forwards to the active controller (KIP-590).
//!
//! They are sent in an Envelope, even if this node is the active controller, and are repeated if the controller
//! changes. While there is no active controller, a limited number of requests waits for one.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use bytes::Bytes;
use kr_wire::error_code::ErrorCode;
use kr_wire::frame::LENGTH_BYTES;
use kr_wire::header;
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::messages::EnvelopeRequest;
use kr_wire::time::Mono;

use crate::env::Env;
use crate::event::Listener;
use crate::network::links::{Call, CallBody, CallFailure, CallReply, CallTag, Purpose};
use crate::quorum::Quorum;
use crate::request::{Answer, Context, Token, refusals};

/// Maximum time for which a request waits for a controller.
const MAX_WAIT: Duration = Duration::from_secs(30);

/// Maximum number of requests that wait for an election. Those that were sent are limited for each connection.
const MAX_WAITING: usize = 1000;

/// Forwarded requests without a response.
#[derive(Default)]
pub(crate) struct Forwards {
    waiting: BTreeMap<Token, Forward>,
    retry_at: Option<Mono>,
}

struct Forward {
    ctx: Context,
    request: RequestKind,
    /// Header and body in the client's encoding.
    whole: Bytes,
    deadline: Mono,
    in_flight: bool,
}

impl Forwards {
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        let retry = if self.waiting.is_empty() { None } else { self.retry_at };
        self.waiting.values().map(|f| f.deadline).chain(retry).min()
    }
}

/// Forwarded requests with the parts of the node that they use.
pub(crate) struct ForwardDriver<'a> {
    pub(crate) forwards: &'a mut Forwards,
    pub(crate) is_active_controller: bool,
    pub(crate) quorum: &'a Quorum,
    pub(crate) env: &'a mut Env,
}

impl ForwardDriver<'_> {
    /// Sends a client's request to the active controller, as soon as there is one. `frame` has the header and body in the
    /// client's encoding, unless the request was changed.
    pub(crate) fn add(&mut self, ctx: &Context, request: RequestKind, frame: Option<Bytes>) -> Answer {
        if self.quorum.leader().is_none() && self.forwards.waiting.len() >= MAX_WAITING {
            return refusals::answer(
                &request,
                ErrorCode::REQUEST_TIMED_OUT,
                "too many requests wait for a controller",
            );
        }
        let whole = match frame {
            Some(frame) => frame,
            None => match message::encode_request(&ctx.header(), &request) {
                Ok(frame) => Bytes::from(frame.concat()).slice(LENGTH_BYTES..),
                Err(error) => return Answer::HangUp(error.to_string()),
            },
        };
        let deadline = self.env.now.mono + MAX_WAIT;
        let forward = Forward { ctx: ctx.clone(), request, whole, deadline, in_flight: false };
        self.forwards.waiting.insert(ctx.token, forward);
        self.send_forward(ctx.token);
        Answer::Later
    }

    fn send_forward(&mut self, token: Token) {
        if !self.env.conns.is_waiting(token) {
            self.forwards.waiting.remove(&token);
            return;
        }

        let leader = self.quorum.leader().filter(|id| *id != self.env.config.node_id);
        let remote = leader.and_then(|leader| Some((leader, self.quorum.address(leader)?)));
        // No active controller is known, or this node is about to become it. A timer is needed, because no other event
        // may cause a retry.
        if remote.is_none() && !self.is_active_controller {
            return self.retry_later();
        }

        let Some(forward) = self.forwards.waiting.get_mut(&token).filter(|f| !f.in_flight) else { return };
        forward.in_flight = true;
        let mut request = EnvelopeRequest::default();
        request.request_data = forward.whole.clone();
        request.request_principal = Some(forward.ctx.principal.encode());
        request.client_host_address = address_bytes(forward.ctx.client);
        let request = RequestKind::Envelope(request);

        let tag = CallTag::Forward { token };
        let Some((leader, (host, port))) = remote else {
            return self.env.call_self(Listener::Controller, tag, request);
        };
        let call = Call { tag, body: CallBody::message(request), timeout: MAX_WAIT };
        self.env.call(Purpose::Forward(leader), (&host, port), call);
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
                let body = header::decode_response_header(key, forward.ctx.version, &data).ok().and_then(
                    |(_, length)| {
                        message::decode_response(key, forward.ctx.version, data.slice(length..)).ok()
                    },
                );
                match body {
                    Some(response) => self.env.respond(token, response),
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
        self.env.answer(token, answer);
    }

    fn retry_later(&mut self) {
        self.forwards.retry_at = Some(self.env.now.mono + self.env.settings.quorum_retry_backoff);
    }

    /// Sends all requests that are not already being sent.
    pub(crate) fn send_idle(&mut self) {
        self.forwards.retry_at = None;
        let idle: Vec<Token> =
            self.forwards.waiting.iter().filter(|(_, f)| !f.in_flight).map(|(token, _)| *token).collect();
        for token in idle {
            self.send_forward(token);
        }
    }

    /// Rejects requests that have timed out, and sends others again if a retry is due.
    pub(crate) fn tick(&mut self) {
        let now = self.env.now.mono;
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
            self.send_idle();
        }
    }
}

/// Returns an IP address as four or sixteen bytes, as required in an envelope.
fn address_bytes(address: IpAddr) -> Bytes {
    match address {
        IpAddr::V4(v4) => Bytes::copy_from_slice(&v4.octets()),
        IpAddr::V6(v6) => Bytes::copy_from_slice(&v6.octets()),
    }
}
