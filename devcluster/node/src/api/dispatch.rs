//! Dispatch of received frames: header, version check, decoding, and the call of the handler.
//!
//! Nodes advertise exactly the APIs that are dispatched here. A test compares `kr_wire::api` with this table.

use bytes::Bytes;
use kr_log::Piece;
use kr_wire::api::{self, ApiRow};
use kr_wire::error_code::ErrorCode;
use kr_wire::frame::{Frame, LENGTH_BYTES};
use kr_wire::header::{self, RequestHeader};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::messages::ApiKey;
use kr_wire::primitives::DecodeError;

use super::action::Action;
use super::unserved::{self, Unserved};
use super::{handlers, table};
use crate::event::{ConnId, Listener};
use crate::network::conns::{Origin, Pending, Token};
use crate::network::refusals::refuse;
use crate::network::request::{Answer, Context};
use crate::node::Node;
use crate::output::{Level, Output};

impl Node {
    /// Handles a complete frame of an inbound connection.
    pub(crate) fn frame(&mut self, conn: ConnId, frame: Bytes) {
        let Some(state) = self.conns.get(conn) else { return };
        let (listener, local, client) = (state.listener, state.local, state.remote.ip());
        let frame = match listener {
            Listener::Broker => self.keep_early(conn, frame),
            Listener::Controller => Some(frame),
        };
        let Some(frame) = frame else { return };
        let (header, length) = match RequestHeader::decode(&frame) {
            Ok(read) => read,
            Err(DecodeError::Api { key }) => return self.refuse_unknown_api(conn, key),
            Err(error) => {
                return self.hang_up(conn, &format!("unreadable request header from {client}: {error}"));
            }
        };
        let (api_key, version) = (header.api_key, header.api_version);
        let Some(row) = served(api_key, listener) else {
            return self.refuse_unserved(conn, listener, &header, frame.slice(length..));
        };
        let (min, max) = table::versions(row);
        let is_served = (min..=max).contains(&version);
        // A client that sent an unknown version of ApiVersions can only read a response in version 0 (KIP-511).
        let answered_in = if is_served { version } else { 0 };
        let Some(token) = self.conns.request(conn, api_key, answered_in, header.correlation_id) else {
            return;
        };
        if !is_served {
            if api_key == ApiKey::ApiVersions as i16 {
                return self.answer(token, Answer::now(handlers::api_versions::unsupported_version(row)));
            }
            return self.refuse_version(conn, &header, row);
        }
        let ctx = Context {
            token,
            api_key,
            version,
            correlation_id: header.correlation_id,
            listener,
            client_id: header.client_id.unwrap_or_default(),
            client,
            local,
        };
        let body = frame.slice(length..);
        let answer = self.route(&ctx, row, body, frame);
        self.answer(token, answer);
    }

    fn route(&mut self, ctx: &Context, row: &ApiRow, body: Bytes, whole: Bytes) -> Answer {
        if row.forwardable && ctx.listener == Listener::Broker {
            // Invalid requests are rejected here, where the sender is known, and not by the controller.
            return match message::decode_request(ctx.api_key, ctx.version, body) {
                Ok(request) => {
                    handlers::constant(&request).unwrap_or_else(|| self.forward(ctx, request, whole))
                }
                Err(error) => Answer::HangUp(format!("unreadable {} from {}: {error}", row.name, ctx.client)),
            };
        }
        match handlers::hot(self, ctx, &body) {
            Some(action) => self.perform_action(ctx, action),
            None => match message::decode_request(ctx.api_key, ctx.version, body) {
                Ok(request) => self.dispatch(ctx, request),
                Err(error) => Answer::HangUp(format!("unreadable {} from {}: {error}", row.name, ctx.client)),
            },
        }
    }

    /// Passes a decoded request to the handlers of its listener.
    pub(crate) fn dispatch(&mut self, ctx: &Context, request: RequestKind) -> Answer {
        if let Some(answer) = handlers::constant(&request) {
            return answer;
        }
        let action = match ctx.listener {
            Listener::Broker => handlers::broker(self, ctx, request),
            Listener::Controller => handlers::controller(self, ctx, request),
        };
        self.perform_action(ctx, action)
    }

    /// Continues a request after its handler has run.
    pub(crate) fn perform_action(&mut self, ctx: &Context, action: Action) -> Answer {
        self.handle_storage_errors();
        match action {
            Action::Answer(answer) => return answer,
            Action::InitIdempotentProducer => return self.producer_id(ctx.token),
            Action::InitTransactionalProducer(request) => {
                return self.transactional_producer_id(ctx, request);
            }
            Action::MoveLogs(moves, answer) => {
                moves.into_iter().for_each(|(key, to)| self.move_log(key, &to));
                return answer;
            }
            Action::AskGroups(api, requests) => self.ask_group_coordinators(ctx, api, requests),
            Action::ListGroups(request) => self.list_groups(ctx, &request),
            Action::AskTransactions(api, parts) => self.ask_transaction_coordinators(ctx, api, parts),
            Action::ListTransactions(api, request) => self.list_transactions(ctx, api, &request),
            Action::AskShareStates(requests) => {
                for (place, request) in requests.into_iter().enumerate() {
                    self.ask_share_state(request, (ctx.token, place));
                }
            }
            Action::AskRaft(request) => {
                let id = kr_raft::RequestId(ctx.token.0);
                self.raft_event(kr_raft::Event::Request { id, request: *request });
            }
            Action::WriteInTransaction(write) => self.write_in_transaction(*write),
            Action::Share(request) => self.begin_share_request(ctx.token, *request),
            Action::Dispatch(inner) => {
                let (ctx, request) = *inner;
                let answer = self.dispatch(&ctx, request);
                self.answer(ctx.token, answer);
            }
        }
        Answer::Later
    }

    /// Sends an answer to the client of a request.
    pub(crate) fn answer(&mut self, token: Token, answer: Answer) {
        match answer {
            Answer::Now(response) => self.respond(token, *response),
            Answer::Frame(frame) => self.respond_frame(token, frame),
            Answer::Nothing => self.respond_frame(token, Vec::new()),
            Answer::Later => {}
            Answer::HangUp(reason) => match self.conns.take(token).map(|p| p.origin) {
                Some(Origin::Conn { conn, .. }) => self.hang_up(conn, &reason),
                Some(Origin::Envelope { outer }) => {
                    let response = handlers::envelope::failed(ErrorCode::INVALID_REQUEST);
                    self.respond(outer, response);
                }
                Some(Origin::Rest { outer, .. }) => self.answer(outer, Answer::HangUp(reason)),
                Some(Origin::Local { .. }) | None => self.log(Level::Error, reason),
            },
        }
    }

    /// Sends the response to a request.
    pub(crate) fn respond(&mut self, token: Token, response: ResponseKind) {
        let Some(pending) = self.conns.take(token) else { return };
        let Pending { origin, api_key, api_version, correlation_id } = pending;
        let origin = match origin {
            Origin::Local { call } => return self.local_reply(call, response),
            Origin::Rest { outer, refused } => {
                return self.respond(outer, handlers::alter_configs::with_refused(response, refused));
            }
            origin => origin,
        };
        let frame = match message::encode_response(correlation_id, api_key, api_version, &response) {
            Ok(frame) => frame,
            Err(error) => {
                // This is a bug in this program, but it only affects the client that sent the request.
                let reason = format!("an answer cannot be encoded: {error}");
                self.log(Level::Error, reason.clone());
                return match origin {
                    Origin::Conn { conn, .. } => self.hang_up(conn, &reason),
                    Origin::Envelope { outer } => {
                        self.respond(outer, handlers::envelope::failed(ErrorCode::UNKNOWN_SERVER_ERROR));
                    }
                    Origin::Local { .. } | Origin::Rest { .. } => {}
                };
            }
        };
        match origin {
            Origin::Conn { conn, place } => {
                let frame = frame.into_iter().map(Piece::from).collect();
                self.conns.answer(conn, place, frame, &mut self.out);
            }
            Origin::Envelope { outer } => {
                let wrapped = handlers::envelope::wrapped(&response, &frame);
                self.respond(outer, wrapped);
            }
            Origin::Local { .. } | Origin::Rest { .. } => unreachable!("these were answered above"),
        }
    }

    /// Sends an encoded response to a request.
    pub(crate) fn respond_frame(&mut self, token: Token, frame: Frame<Piece>) {
        let Some(pending) = self.conns.take(token) else { return };
        match pending.origin {
            Origin::Conn { conn, place } => self.conns.answer(conn, place, frame, &mut self.out),
            Origin::Local { call } => match decoded(&pending, frame) {
                Some(response) => self.local_reply(call, response),
                None => unreachable!("this node has encoded the response itself"),
            },
            Origin::Envelope { .. } | Origin::Rest { .. } => {
                unreachable!("hot requests are never forwarded")
            }
        }
    }

    #[track_caller]
    fn hang_up(&mut self, conn: ConnId, reason: &str) {
        self.log(Level::Warn, format!("closing a connection: {reason}"));
        self.close(conn);
    }

    /// Closes the connection of a client.
    pub(crate) fn close(&mut self, conn: ConnId) {
        self.connection_gone(conn);
        self.out.push_back(Output::Close { conn });
    }

    fn report_once(&mut self, client: &str, part: Unserved) {
        let Unserved { what, advice } = part;
        if self.refused_clients.is_first_time(client, what) {
            let line = format!("{client} asked for {what}, which kr dev does not support: {advice}");
            self.log(Level::Warn, line);
        }
    }

    /// Rejects a request whose API the listener does not support. Sends an error if the response has a field for it,
    /// otherwise closes the connection, as Kafka does.
    fn refuse_unserved(&mut self, conn: ConnId, listener: Listener, header: &RequestHeader, body: Bytes) {
        let (key, version) = (header.api_key, header.api_version);
        let client = self.conns.client(conn, header.client_id.as_deref().unwrap_or_default());
        let part = unserved::part_of(key).filter(|_| listener == Listener::Broker);
        if let Some(part) = part {
            self.report_once(&client, part);
            let request = message::decode_request(key, version, body).ok();
            let response = request.and_then(|r| refuse(&r, ErrorCode::UNSUPPORTED_VERSION, &part.message()));
            if let Some(response) = response
                && let Some(token) = self.conns.request(conn, key, version, header.correlation_id)
            {
                return self.answer(token, Answer::now(response));
            }
            return self.close(conn);
        }
        let name = api::row(key).map_or("unknown", |row| row.name);
        self.close_refused(conn, &client, &format!("{name} requests, which this listener does not serve"));
    }

    /// Closes the connection of a client that sent an unknown API key, as Kafka does.
    fn refuse_unknown_api(&mut self, conn: ConnId, key: i16) {
        let client = self.conns.client(conn, "");
        self.close_refused(conn, &client, &format!("requests with API key {key}, which Kafka does not have"));
    }

    /// Closes the connection of a client that sent an unsupported version, as Kafka does.
    fn refuse_version(&mut self, conn: ConnId, header: &RequestHeader, row: &ApiRow) {
        let client = self.conns.client(conn, header.client_id.as_deref().unwrap_or_default());
        let (name, version) = (row.name, header.api_version);
        let (min, max) = table::versions(row);
        let what = format!("{name} requests of version {version}; versions {min} to {max} are served");
        self.close_refused(conn, &client, &what);
    }

    fn close_refused(&mut self, conn: ConnId, client: &str, what: &str) {
        if self.refused_clients.is_first_time(client, what) {
            self.log(Level::Warn, format!("closing connections of {client}: it sends {what}"));
        }
        self.close(conn);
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

/// Returns the API's row if a listener supports it.
pub(crate) fn served(api_key: i16, listener: Listener) -> Option<&'static ApiRow> {
    api::row(api_key).filter(|_| table::serves(api_key, listener))
}
