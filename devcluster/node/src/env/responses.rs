//! Delivery of responses: to a connection, into an Envelope, or to the part of this node that sent the request.

use bytes::Bytes;
use kr_log::Piece;
use kr_wire::error_code::ErrorCode;
use kr_wire::frame::{Frame, LENGTH_BYTES};
use kr_wire::header;
use kr_wire::message::{self, ResponseKind};
use kr_wire::messages::EnvelopeResponse;

use super::{Env, LocalEvent};
use crate::event::ConnId;
use crate::fault_rules::effects::ResponseFault;
use crate::fault_rules::held::DelayedResponse;
use crate::network::conns::{Origin, Pending};
use crate::network::links::{CallReply, CallTag, Ended};
use crate::observation::RequestOutcome;
use crate::output::{Level, Output};
use crate::request::{Answer, Token};

impl Env {
    /// Sends an answer to the client of a request.
    pub(crate) fn answer(&mut self, token: Token, answer: Answer) {
        match answer {
            Answer::Now(response) => self.respond(token, *response),
            Answer::Frame(frame) => self.respond_frame(token, frame),
            Answer::WithErrors(errors, answer) => {
                self.conns.observe_errors(token, errors, &answer, self.now);
                self.answer(token, *answer);
            }
            Answer::Throttled(time, answer) => {
                if let Some(conn) = self.conns.conn_of(token) {
                    self.mute(conn, time);
                }
                self.answer(token, *answer);
            }
            Answer::Nothing => self.respond_frame(token, Vec::new()),
            Answer::Later => {}
            Answer::HangUp(reason) => match self.conns.take(token).map(|p| p.origin) {
                Some(Origin::Conn { conn, .. }) => self.hang_up(conn, &reason),
                Some(Origin::Envelope { outer, .. }) => {
                    let response = failed_envelope(ErrorCode::INVALID_REQUEST);
                    self.respond(outer, response);
                }
                Some(Origin::Remainder { outer, .. }) => self.answer(outer, Answer::HangUp(reason)),
                Some(Origin::Local { .. }) | None => self.log(Level::Error, reason),
            },
        }
    }

    /// Sends the response to a request to its origin.
    pub(crate) fn respond(&mut self, token: Token, response: ResponseKind) {
        let Some(pending) = self.conns.take(token) else { return };
        match pending.origin {
            Origin::Conn { conn, position } => self.respond_on_conn(conn, position, pending, response),
            Origin::Envelope { outer, is_retried } => {
                let envelope = self.envelope_response(&pending, is_retried, response);
                self.respond(outer, envelope);
            }
            Origin::Remainder { outer, changes } => {
                self.respond(outer, changes.apply(&self.authorizer, response))
            }
            Origin::Local { call } => self.local_reply(call, response),
        }
    }

    /// Sends the response to the request at this position of a connection, with its injected errors and throttle time.
    /// The response is reported to the observer, and may be delayed by a fault rule.
    fn respond_on_conn(&mut self, conn: ConnId, position: u64, pending: Pending, mut response: ResponseKind) {
        inject_late_errors(&pending, &mut response);
        self.throttle_response(conn, &pending.quota, &mut response);
        let frame = match self.encode_or_log(&pending, &response) {
            Ok(frame) => frame.into_iter().map(Piece::from).collect(),
            Err(reason) => return self.hang_up(conn, &reason),
        };

        let errors = self.conns.observer.responded(conn, position, pending.api_version, &response);
        if !errors.is_empty() {
            let api = (pending.api_key, pending.api_version);
            self.conns.report_refusal((conn, position), api, errors, &frame, self.now);
        }
        self.send_or_delay(conn, position, frame, pending.fault);
    }

    /// Wraps the response to a forwarded request, with its injected errors, in the response to the Envelope.
    fn envelope_response(
        &mut self,
        pending: &Pending,
        is_retried: bool,
        mut response: ResponseKind,
    ) -> ResponseKind {
        inject_late_errors(pending, &mut response);
        // With the error in the Envelope itself, the broker sends the request to the next controller.
        if is_retried && response.leading_error() == Some(ErrorCode::NOT_CONTROLLER) {
            return failed_envelope(ErrorCode::NOT_CONTROLLER);
        }

        match self.encode_or_log(pending, &response) {
            Ok(frame) => wrapped(&frame),
            Err(_) => failed_envelope(ErrorCode::UNKNOWN_SERVER_ERROR),
        }
    }

    /// Encodes a response, or logs and returns the reason why that fails. A failure is a bug in this program, but it only
    /// affects the client that sent the request.
    fn encode_or_log(&mut self, pending: &Pending, response: &ResponseKind) -> Result<Frame, String> {
        let Pending { correlation_id, api_key, api_version, .. } = *pending;
        message::encode_response(correlation_id, api_key, api_version, response).map_err(|error| {
            let reason = format!("an answer cannot be encoded: {error}");
            self.log(Level::Error, reason.clone());
            reason
        })
    }

    /// Sends an encoded response to a request.
    pub(crate) fn respond_frame(&mut self, token: Token, frame: Frame<Piece>) {
        let Some(pending) = self.conns.take(token) else { return };
        match pending.origin {
            Origin::Conn { conn, position } => self.send_or_delay(conn, position, frame, pending.fault),
            Origin::Local { call } => match decoded(&pending, frame) {
                Some(response) => self.local_reply(call, response),
                None => unreachable!("this node has encoded the response itself"),
            },
            Origin::Envelope { .. } | Origin::Remainder { .. } => {
                unreachable!("Produce and Fetch are never forwarded")
            }
        }
    }

    fn send_or_delay(
        &mut self,
        conn: ConnId,
        position: u64,
        frame: Frame<Piece>,
        fault: Option<Box<ResponseFault>>,
    ) {
        match fault.map(|fault| fault.delays).filter(|delays| !delays.is_empty()) {
            Some(delays) => {
                self.held.delay(DelayedResponse { conn, position, frame, ready_at: self.now.mono, delays })
            }
            None => self.send_response(conn, position, frame),
        }
    }

    /// Sends a response on a connection as soon as the earlier ones have been sent.
    fn send_response(&mut self, conn: ConnId, position: u64, frame: Frame<Piece>) {
        if self.conns.answer(conn, position, frame, &mut self.out) {
            self.close(conn);
        }
    }

    /// Sends the responses whose injected delay has passed, and closes the connections whose silence has ended.
    pub(crate) fn release_held(&mut self) {
        while let Some(DelayedResponse { conn, position, frame, .. }) = self.held.next_due(self.now.mono) {
            self.send_response(conn, position, frame);
        }
        while let Some(conn) = self.held.next_to_close(self.now.mono) {
            if self.conns.get(conn).is_some() {
                self.close(conn);
            }
        }
    }

    #[track_caller]
    pub(crate) fn hang_up(&mut self, conn: ConnId, reason: &str) {
        self.log(Level::Warn, format!("closing a connection: {reason}"));
        self.conns.observer.explain(conn, reason);
        self.close(conn);
    }

    /// Closes the connection of a client.
    pub(crate) fn close(&mut self, conn: ConnId) {
        self.conns.observe_close(conn, RequestOutcome::ClosedByNode);
        let closed = self.conns.closed(conn);
        self.local_events.push_back(LocalEvent::Closed(closed));
        self.out.push_back(Output::Close { conn });
    }

    fn local_reply(&mut self, tag: CallTag, response: ResponseKind) {
        let result = Ok(CallReply::Message { response: Box::new(response) });
        self.local_events.push_back(LocalEvent::CallEnded(Ended { tag, result }));
    }
}

/// Adds the errors that fault rules inject after the handler has run.
fn inject_late_errors(pending: &Pending, response: &mut ResponseKind) {
    if let Some(fault) = &pending.fault {
        (fault.late_errors)(&fault.errors, response);
    }
}

/// Decodes the response to a request of this node to itself.
fn decoded(pending: &Pending, frame: Frame<Piece>) -> Option<ResponseKind> {
    let parts = frame.into_iter().map(Piece::into_bytes).collect::<Result<Vec<_>, _>>().ok()?;
    let frame = Bytes::from(parts.concat()).slice(LENGTH_BYTES..);
    let Pending { api_key, api_version, .. } = *pending;
    let (_, length) = header::decode_response_header(api_key, api_version, &frame).ok()?;
    message::decode_response(api_key, api_version, frame.slice(length..)).ok()
}

/// Builds the response to an Envelope without an inner response.
pub(crate) fn failed_envelope(code: ErrorCode) -> ResponseKind {
    ResponseKind::Envelope(EnvelopeResponse::default().with_error_code(code.0))
}

/// Wraps an inner response. `frame` contains four length bytes, then its header and body.
fn wrapped(frame: &Frame) -> ResponseKind {
    let whole: Vec<u8> = frame.iter().flat_map(|piece| piece.iter().copied()).collect();
    let data = Bytes::from(whole).slice(LENGTH_BYTES..);
    ResponseKind::Envelope(EnvelopeResponse::default().with_response_data(Some(data)))
}
