//! Path of a request through a node:
//!
//! ```text
//! frame -> mute -> login -> header -> row -> quota -> decode -> faults -> serve -> access rules -> handler -> answer
//!                                                                           ^
//!                             request in an Envelope, request of this node -'
//! ```
//!
//! Every decoded request passes [`Node::serve`], so a step that applies to all APIs belongs there. A handler that has to
//! wait returns [`Answer::Later`], and its part calls `Env::answer` with the token of the request.

use std::net::IpAddr;

use bytes::Bytes;
use kr_wire::api::{self, ApiRow};
use kr_wire::error_code::ErrorCode;
use kr_wire::header::RequestHeader;
use kr_wire::items::{self, RejectedItem};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::primitives::DecodeError;

use super::body::Body;
use super::handlers::{api_versions, envelope, produce};
use super::route::{Precheck, Route};
use super::row::Row;
use super::subjects::subjects;
use super::unserved::{self, Unserved};
use super::{access, faults, table};
use crate::broker::replica::DIRECTORY_RETRY;
use crate::config::node_secret::offered_secret;
use crate::controller::{ControllerMethod, not_controller};
use crate::env::responses::failed_envelope;
use crate::event::{ConnId, Listener};
use crate::network::conns::Origin;
use crate::network::login::Stage;
use crate::node::Node;
use crate::observation::ObservedDetail;
use crate::output::Level;
use crate::request::refusals::refuse;
use crate::request::response_changes::ResponseChanges;
use crate::request::{Answer, Context};

/// Listener and client address of a connection.
#[derive(Clone, Copy)]
struct Peer {
    listener: Listener,
    client: IpAddr,
}

/// Form in which a frame was passed to the observer.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reported {
    /// The frame was only counted. The records of a Produce request are counted once it is decoded.
    AsCount,
    InFull,
}

impl Node {
    /// Handles a complete frame of an inbound connection.
    pub(crate) fn frame(&mut self, conn: ConnId, frame: Bytes) {
        if let Some(frame) = self.env.mutes.hold(conn, frame) {
            self.unmuted_frame(conn, frame);
        }
    }

    /// Handles a frame that does not have to wait for a throttle time. A write to a recreated topic mutes its connection
    /// until the old directory is renamed, because it would block the whole node.
    pub(crate) fn unmuted_frame(&mut self, conn: ConnId, frame: Bytes) {
        if self.awaits_directory(conn, &frame) {
            return self.env.mutes.put_back(
                conn,
                frame,
                self.env.now.mono + DIRECTORY_RETRY,
                &mut self.env.out,
            );
        }
        self.frame_without_delay(conn, frame);
    }

    /// Returns true for a Produce request to a partition whose directory cannot be created yet.
    fn awaits_directory(&self, conn: ConnId, frame: &Bytes) -> bool {
        let Some(broker) = &self.broker else { return false };
        // A starting broker keeps requests in its own queue. This one must not overtake them, and is checked later.
        if !broker.answers_clients() || !broker.replicas.is_removing_logs() {
            return false;
        }

        let is_logged_in =
            self.env.conns.get(conn).is_some_and(|state| matches!(state.stage, Stage::LoggedIn));
        is_logged_in && produce::awaits_directory(self.quorum.image(), &broker.replicas, frame)
    }

    /// Reports a frame to the observer, checks the login, and passes it on as a request.
    pub(crate) fn frame_without_delay(&mut self, conn: ConnId, frame: Bytes) {
        let Some(state) = self.env.conns.get(conn) else { return };
        let listener = state.listener;
        let client = state.remote.ip();
        // A node may log in on a connection that needs no other login.
        let needs_login_step = !matches!(state.stage, Stage::LoggedIn)
            || (self.env.settings.listeners.accepts_node_logins() && offered_secret(&frame).is_some());

        // The frame is handled later, as soon as the broker answers clients.
        if listener == Listener::Broker
            && let Some(broker) = self.broker.as_mut()
            && !broker.answers_clients()
        {
            return broker.keep_early(conn, frame);
        }

        let reported = self.report_frame(conn, &frame);
        if needs_login_step {
            let is_admitted = self.gate(conn).admit(&frame);
            if !is_admitted {
                return self.env.conns.observe_refusal(conn);
            }
        }
        self.admitted_frame(conn, frame, Peer { listener, client }, reported);
    }

    /// Reports a frame to the observer, as cheaply as possible.
    fn report_frame(&mut self, conn: ConnId, frame: &Bytes) -> Reported {
        // The hit of a fault rule is reported with its request, so counting is not enough while a rule may fire.
        if !self.env.config.fault_rules.may_fire() && self.env.conns.count_frame(conn, frame) {
            return Reported::AsCount;
        }
        self.env.conns.observer.learn_topic_names(self.quorum.image(), self.quorum.applied());
        self.env.conns.observe_frame(conn, frame, self.env.now);
        Reported::InFull
    }

    /// Handles a frame that has passed the login. Checks its API and version, charges the quota, decodes the request, and
    /// passes it on to the fault rules and its handler.
    fn admitted_frame(&mut self, conn: ConnId, frame: Bytes, peer: Peer, reported: Reported) {
        let Peer { listener, client } = peer;
        let (header, length) = match RequestHeader::decode(&frame) {
            Ok(read) => read,
            Err(DecodeError::Api { key }) => return self.refuse_unknown_api(conn, key),
            Err(error) => {
                return self.env.hang_up(conn, &format!("unreadable request header from {client}: {error}"));
            }
        };
        let body = frame.slice(length..);
        let Some((api, row)) = api::row(header.api_key).zip(table::find_on(header.api_key, listener)) else {
            return self.refuse_unserved(conn, listener, &header, body);
        };
        if !api.has_version(header.api_version) {
            return self.refuse_version(conn, header, api);
        }

        // A follower with new partitions sends another request to have its waiting fetch answered.
        if self.env.conns.get(conn).is_some_and(|state| state.is_waiting_node()) {
            self.with_broker(|broker| broker.replica_driver().interrupt_fetch(conn));
        }

        let Some(mut ctx) = self.env.conns.request(conn, header) else { return };
        self.env.charge_request(conn, &mut ctx, row.options.quota, frame.len());
        match Body::decode(ctx.api_key, ctx.version, body) {
            Ok(body) => {
                if reported == Reported::AsCount
                    && let Body::Produce(request) = &body
                {
                    self.env.conns.count_records(conn, request);
                }
                self.inject_faults(row, conn, ctx, body, frame);
            }
            Err(error) => {
                let reason = format!("unreadable {} from {client}: {error}", api.name);
                self.env.answer(ctx.token, Answer::HangUp(reason));
            }
        }
    }

    /// Applies the fault rules to the request of a connection, and serves what they leave of it.
    fn inject_faults(&mut self, row: &Row, conn: ConnId, mut ctx: Context, mut body: Body, frame: Bytes) {
        if self.env.conns.observer.detail >= ObservedDetail::Trace
            && let Some(served) = self.env.conns.last_observed(conn)
        {
            served.subjects = subjects(row, self.quorum.image(), self.broker.as_ref(), &ctx, &body);
        }
        if self.env.held.drops_requests(conn) {
            self.env.conns.observe_silence(conn);
            return self.env.answer(ctx.token, Answer::Nothing);
        }
        let state = (self.quorum.image(), self.broker.as_ref());
        let Some(effects) = faults::fire(&mut self.env, state, row, conn, &ctx, &body) else {
            return self.serve(&ctx, body, Some(frame));
        };
        match faults::apply(&mut self.env, row, effects, conn, &mut ctx, &mut body) {
            Ok(rejected) if rejected.is_empty() => self.serve(&ctx, body, Some(frame)),
            Ok(rejected) => {
                let remainder = self.register_without(&ctx, rejected);
                self.serve(&remainder, body, None);
            }
            Err(answer) => self.env.answer(ctx.token, answer),
        }
    }

    /// Authorizes a request, passes it to its handler and sends the answer. `frame` has the header and body as the client encoded
    /// them, if the request came from a connection.
    pub(crate) fn serve(&mut self, ctx: &Context, mut body: Body, frame: Option<Bytes>) {
        self.env.authorizer.prepare(&ctx.principal, self.quorum.image(), &*self.env.disk);
        let Some(row) = table::find(ctx.api_key) else { return self.env.answer(ctx.token, not_served(ctx)) };
        let Body::Message(request) = &mut body else { return self.route(row, ctx, body, frame) };
        let rules = row.access_rules(ctx.listener);
        match access::authorize(rules, row.options.denial, &self.quorum.view(&self.env), ctx, request) {
            Ok(None) => self.route(row, ctx, body, frame),
            Ok(Some(changes)) => {
                let remainder = self.register_remainder(ctx, changes);
                self.route(row, &remainder, body, None);
            }
            Err(answer) => self.env.answer(ctx.token, answer),
        }
    }

    /// Returns the context for the rest of a request. Its response is changed and then answers the original request.
    fn register_remainder(&mut self, ctx: &Context, changes: ResponseChanges) -> Context {
        let origin = Origin::Remainder { outer: ctx.token, changes: Box::new(changes) };
        self.env.conns.register(origin, ctx.header(), ctx.sender())
    }

    /// Returns the context for a request without its rejected items.
    fn register_without(&mut self, ctx: &Context, rejected: Vec<RejectedItem>) -> Context {
        let client = (ctx.principal.clone(), ctx.client);
        self.register_remainder(ctx, ResponseChanges { rejected, filters: Vec::new(), client })
    }

    fn route(&mut self, row: &Row, ctx: &Context, body: Body, frame: Option<Bytes>) {
        let answer = match row.route(ctx.listener) {
            Some(Route::Node(handle)) => handle(&mut self.env, &self.quorum, ctx, body),
            Some(Route::Broker(handle)) => {
                let answer = self.with_broker(|broker| {
                    let answer = handle(broker, ctx, body);
                    broker.replica_driver().handle_storage_errors();
                    answer
                });
                answer.unwrap_or_else(|| Answer::HangUp("not a broker".to_owned()))
            }
            Some(Route::Raft(convert)) => match convert(&self.quorum.view(&self.env), ctx, body) {
                Ok(request) => {
                    self.raft_event(kr_raft::Event::Request { id: kr_raft::RequestId(ctx.token.0), request });
                    Answer::Later
                }
                Err(answer) => answer,
            },
            Some(Route::Controller(decide)) => {
                let method = ControllerMethod { decide, charge: row.options.quota };
                self.ask_controller(ctx, body.into_message(), method)
            }
            Some(Route::Forward(precheck)) => {
                self.check_and_forward(ctx, precheck, body.into_message(), frame)
            }
            Some(Route::Envelope) => self.open_envelope(ctx, &body.into_message()),
            None => not_served(ctx),
        };
        self.env.answer(ctx.token, answer);
    }

    fn ask_controller(&mut self, ctx: &Context, request: RequestKind, method: ControllerMethod) -> Answer {
        if self.controller.is_none() {
            return not_controller(&self.quorum, &request);
        }
        self.with_controller(|controller| controller.request(ctx, request, method)).unwrap_or(Answer::Later)
    }

    /// Forwards a request to the active controller, without the items that this broker rejects.
    fn check_and_forward(
        &mut self,
        ctx: &Context,
        precheck: Option<Precheck>,
        mut request: RequestKind,
        frame: Option<Bytes>,
    ) -> Answer {
        let view = self.quorum.view(&self.env);
        let decisions = precheck.map(|check| check(&view, &request)).unwrap_or_default();
        let count = decisions.len();
        let mut rejected = Vec::new();
        if decisions.iter().any(Result::is_err) {
            let mut decisions = decisions.into_iter();
            let mut check = |_: &[_]| decisions.next().expect("there is one decision for each item");
            rejected = request.take_rejected(ctx.version, items::Level::Entries, &mut check);
        }
        if rejected.is_empty() {
            self.forward(ctx, request, frame);
        } else if rejected.len() == count {
            return Answer::now(ResponseKind::of_rejected(request.key(), &rejected));
        } else {
            let remainder = self.register_without(ctx, rejected);
            self.forward(&remainder, request, None);
        }
        Answer::Later
    }

    fn forward(&mut self, ctx: &Context, request: RequestKind, frame: Option<Bytes>) {
        let answer = self.forward_driver().add(ctx, request, frame);
        self.env.answer(ctx.token, answer);
    }

    /// Serves the request that a broker has forwarded.
    fn open_envelope(&mut self, ctx: &Context, request: &RequestKind) -> Answer {
        match envelope::open(self.is_active_controller(), &mut self.env.conns, ctx, request) {
            Ok((inner, request)) => {
                self.serve(&inner, request.into(), None);
                Answer::Later
            }
            Err(code) => Answer::now(failed_envelope(code)),
        }
    }

    fn report_once(&mut self, client: &str, part: Unserved) {
        let Unserved { what, advice } = part;
        if self.refused_clients.is_first_time(client, what) {
            let line = format!("{client} asked for {what}, which kr dev does not support: {advice}");
            self.env.log(Level::Warn, line);
        }
    }

    /// Rejects a request whose API the listener does not support. Sends an error if the response has a field for it,
    /// otherwise closes the connection, as Kafka does.
    fn refuse_unserved(&mut self, conn: ConnId, listener: Listener, header: &RequestHeader, body: Bytes) {
        let key = header.api_key;
        let version = header.api_version;
        let client = self.env.conns.client(conn, header.client_id.as_deref().unwrap_or_default());

        if listener == Listener::Broker
            && let Some(part) = unserved::part_of(key)
        {
            self.report_once(&client, part);
            self.env.conns.observer.explain(conn, &part.message());
            let request = message::decode_request(key, version, body).ok();
            let response = request.and_then(|r| refuse(&r, ErrorCode::UNSUPPORTED_VERSION, &part.message()));
            if let Some(response) = response
                && let Some(ctx) = self.env.conns.request(conn, header.clone())
            {
                return self.env.respond(ctx.token, response);
            }
            return self.env.close(conn);
        }

        let name = api::row(key).map_or("unknown", |row| row.name);
        self.close_refused(conn, &client, &format!("{name} requests, which this listener does not serve"));
    }

    /// Closes the connection of a client that sent an unknown API key, as Kafka does.
    fn refuse_unknown_api(&mut self, conn: ConnId, key: i16) {
        let client = self.env.conns.client(conn, "");
        self.close_refused(conn, &client, &format!("requests with API key {key}, which Kafka does not have"));
    }

    fn close_refused(&mut self, conn: ConnId, client: &str, what: &str) {
        if self.refused_clients.is_first_time(client, what) {
            self.env.log(Level::Warn, format!("closing connections of {client}: it sends {what}"));
        }
        self.env.conns.observer.explain(conn, &format!("the client sends {what}"));
        self.env.close(conn);
    }

    /// Closes the connection of a client that sent an unsupported version, as Kafka does. Only ApiVersions is answered.
    fn refuse_version(&mut self, conn: ConnId, header: RequestHeader, row: &ApiRow) {
        if let Some(response) = api_versions::unsupported_version(row) {
            // The client can only read a response in version 0 (KIP-511).
            if let Some(ctx) = self.env.conns.request(conn, RequestHeader { api_version: 0, ..header }) {
                self.env.respond(ctx.token, response);
            }
            return;
        }

        let client = self.env.conns.client(conn, header.client_id.as_deref().unwrap_or_default());
        let ApiRow { name, min, max, .. } = row;
        let version = header.api_version;
        let what = format!("{name} requests of version {version}; versions {min} to {max} are served");
        self.close_refused(conn, &client, &what);
    }
}

fn not_served(ctx: &Context) -> Answer {
    Answer::HangUp(format!("API key {} is not served on this listener", ctx.api_key))
}
