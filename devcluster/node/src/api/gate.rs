//! Gate in front of all APIs: it handles the frames of a login, and refuses every other request before the login.
//!
//! Error codes and messages are those of Kafka's `SaslServerAuthenticator`. The log has the precise cause.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kr_metadata::image::Image;
use kr_wire::api;
use kr_wire::error_code::ErrorCode;
use kr_wire::header::RequestHeader;
use kr_wire::message::{self, RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::{ApiKey, SaslAuthenticateResponse, SaslHandshakeResponse};
use rand_chacha::rand_core::Rng;

use crate::access::principal::Principal;
use crate::config::listeners::ListenerConfig;
use crate::config::node_secret::offered_secret;
use crate::env::Env;
use crate::event::ConnId;
use crate::network::login::advance;
use crate::network::login::failures::{DelayedClose, quoted};
use crate::network::login::sasl::{Exchange, Identity, LoginInputs, Rejection, Step};
use crate::network::login::stage::{Attempt, Session, Stage};
use crate::output::{Level, Output};
use crate::request::refusals::refuse;

/// Minimum time between two re-authentications of a connection, as in Kafka.
const MIN_RENEWAL_INTERVAL: Duration = Duration::from_secs(1);
/// Longest session, which keeps its end within the range of the clock.
const MAX_SESSION: Duration = Duration::from_secs(100 * 365 * 24 * 3600);

/// Login of one connection, with the parts of the node that it uses.
pub(crate) struct Gate<'a> {
    env: &'a mut Env,
    image: &'a Image,
    conn: ConnId,
    /// Header of the current request. Empty for a frame without one.
    header: RequestHeader,
}

impl<'a> Gate<'a> {
    pub(crate) fn new(env: &'a mut Env, image: &'a Image, conn: ConnId) -> Self {
        let header = RequestHeader { api_key: -1, api_version: 0, correlation_id: 0, client_id: None };
        Self { env, image, conn, header }
    }

    /// Returns true if a frame may pass to its handler. Otherwise, the gate has handled it.
    pub(crate) fn admit(mut self, frame: &Bytes) -> bool {
        let Some(state) = self.env.conns.get_mut(self.conn) else { return false };
        // A connection stays in the stage `Failed` unless a step sets another one.
        let stage = std::mem::replace(&mut state.stage, Stage::Failed);
        match (stage, offered_secret(frame)) {
            (Stage::Failed, _) => {}
            (_, Some(secret)) => self.log_in_node(secret),
            (Stage::Tls, None) => self.fail("the client does not use TLS", None),
            (Stage::Exchange(attempt), None) if attempt.is_raw => self.exchange(*attempt, frame),
            (stage, None) => match RequestHeader::decode(frame) {
                Ok((header, length)) => {
                    self.header = header;
                    return self.request(stage, frame.slice(length..));
                }
                Err(_) => self.fail("the client sent something that is not a Kafka request", None),
            },
        }
        false
    }

    /// Handles the end of the TLS handshake. `subject` is the distinguished name of the client certificate.
    pub(crate) fn tls_established(mut self, subject: Option<String>) {
        let Some(listener) = self.listener() else { return };
        let stage = Stage::after_tls(listener.protocol);
        let tls = if listener.sasl.is_none() { listener.tls.as_ref() } else { None };
        let (Some(tls), Some(subject)) = (tls, subject) else { return self.set_stage(stage) };
        match tls.principal_rules.apply(&subject) {
            Some(user) => self.log_in(Principal::user(&user), stage),
            None => {
                let subject = quoted(&subject);
                self.fail(&format!("no rule of ssl.principal.mapping.rules matches {subject}"), None);
            }
        }
    }

    /// Logs the cause of a failed login.
    pub(crate) fn report(&mut self, cause: &str) {
        self.env.conns.observe_failed_login(self.conn, cause, self.env.now);
        let Some(listener) = self.listener() else { return };
        let client_id: String = self.header.client_id.iter().flat_map(|id| id.chars()).take(100).collect();
        let client = match self.env.conns.get(self.conn) {
            // A client that fails in the TLS handshake has not sent its name.
            Some(state) if client_id.is_empty() => {
                format!("a client at {}", state.remote.ip())
            }
            _ => self.env.conns.client(self.conn, &client_id),
        };
        let line = format!("authentication failed on listener {} for {client}: {cause}", listener.name);
        if self.env.login_failures.is_new(&line, self.env.now.mono) {
            self.env.log(Level::Warn, line);
        }
    }

    /// Returns true if a request may pass to its handler in this stage of the login. Otherwise, handles it as a step of
    /// the login or refuses it.
    ///
    /// The caller has taken `stage` out of the connection, which stays `Failed` unless a stage is set again.
    fn request(&mut self, stage: Stage, body: Bytes) -> bool {
        let key = self.header.api_key;
        let now = self.env.now.mono;
        let is_api_versions = key == ApiKey::ApiVersions as i16;
        let is_handshake = key == ApiKey::SaslHandshake as i16;
        let may_renew = |session: &Session| session.renewed.is_none_or(|at| at + MIN_RENEWAL_INTERVAL <= now);

        match stage {
            Stage::Handshake { version_requests_left: left @ 1.. } if is_api_versions => {
                self.set_stage(Stage::Handshake { version_requests_left: left - 1 });
                return true;
            }
            Stage::Handshake { .. } if is_api_versions => {
                self.fail("the client repeated ApiVersions instead of authenticating", None);
            }
            Stage::Handshake { .. } if is_handshake => self.handshake(body, None),
            // A handshake during a session starts a re-authentication.
            Stage::Session(session) if is_handshake && may_renew(&session) => {
                self.handshake(body, Some(Session { renewed: Some(now), ..session }));
            }
            Stage::Session(session) if session.expires <= now => {
                self.report("the session has expired, and the client did not authenticate again");
                self.env.close(self.conn);
            }
            Stage::Session(_) | Stage::LoggedIn => {
                self.set_stage(stage);
                return true;
            }
            Stage::Exchange(attempt) => self.authenticate(*attempt, body),
            Stage::Handshake { .. } | Stage::Tls | Stage::Failed => {
                let protocol = self.listener().map_or("", |listener| listener.protocol.name());
                let name = self.api_name();
                self.fail(
                    &format!(
                        "the client sent {name} before authenticating; use security.protocol={protocol}"
                    ),
                    None,
                );
            }
        }
        false
    }

    /// Handles a request during a SASL exchange, in which only SaslAuthenticate is allowed.
    fn authenticate(&mut self, attempt: Attempt, body: Bytes) {
        match self.decode(body) {
            Some(RequestKind::SaslAuthenticate(request)) => self.exchange(attempt, &request.auth_bytes),
            other => {
                let cause = format!("the client sent {} instead of SaslAuthenticate", self.api_name());
                let response = other.and_then(|other| refuse(&other, ErrorCode::ILLEGAL_SASL_STATE, &cause));
                self.fail(&cause, response);
            }
        }
    }

    fn handshake(&mut self, body: Bytes, previous: Option<Session>) {
        let Some(RequestKind::SaslHandshake(request)) = self.decode(body) else {
            return self.fail("the client sent an invalid SaslHandshake request", None);
        };
        let sasl = self.listener().and_then(|listener| listener.sasl.as_ref());
        let offered = sasl.map_or(&[][..], |sasl| &sasl.enabled);
        let names: Vec<&'static str> = offered.iter().map(|enabled| enabled.mechanism.name()).collect();
        let response = SaslHandshakeResponse::default()
            .with_mechanisms(names.iter().copied().map(StrBytes::from_static_str).collect());
        let wanted = request.mechanism.as_str();
        let Some(enabled) = offered.iter().copied().find(|enabled| enabled.mechanism.name() == wanted) else {
            let cause = format!("mechanism {} is not enabled; use {}", quoted(wanted), names.join(" or "));
            let response = response.with_error_code(ErrorCode::UNSUPPORTED_SASL_MECHANISM.0);
            return self.fail(&cause, Some(ResponseKind::SaslHandshake(response)));
        };
        self.respond(ResponseKind::SaslHandshake(response));
        let exchange = match previous.filter(|previous| previous.mechanism != enabled.mechanism) {
            Some(previous) => {
                let cause =
                    format!("re-authentication must keep the mechanism {}", previous.mechanism.name());
                Exchange::Doomed(Rejection::because(&cause).with_message(cause))
            }
            None => Exchange::First(enabled.mechanism),
        };
        let is_raw = self.header.api_version == 0;
        self.set_stage(Stage::Exchange(Box::new(Attempt { enabled, exchange, is_raw, previous })));
    }

    /// Handles one SASL message of the client, which continues, completes or fails the login.
    fn exchange(&mut self, attempt: Attempt, message: &[u8]) {
        let Attempt { enabled, exchange, is_raw, previous } = attempt;
        let name = enabled.mechanism.name();
        let is_renewal = previous.is_some();

        match self.step(exchange, message, is_renewal) {
            Ok(Step::Continue(reply, exchange)) => {
                // The reply has an error that the client should acknowledge. Some clients close the connection
                // instead, so the cause is logged now.
                if let Exchange::Doomed(rejection) = &exchange {
                    self.report(&format!("{name}: {}", rejection.cause));
                }
                self.reply(is_raw, reply, Duration::ZERO);
                self.set_stage(Stage::Exchange(Box::new(Attempt { enabled, exchange, is_raw, previous })));
            }
            Ok(Step::Done(reply, Identity { principal, expires_ms })) => {
                let lifetime = self.session_lifetime(expires_ms, enabled.max_session);
                let stage = match lifetime {
                    None => Stage::LoggedIn,
                    Some(lifetime) => Stage::Session(Session {
                        mechanism: enabled.mechanism,
                        expires: self.env.now.mono + lifetime.min(MAX_SESSION),
                        renewed: previous.and_then(|previous| previous.renewed),
                    }),
                };
                self.log_in(principal, stage);
                self.reply(is_raw, reply, lifetime.unwrap_or_default());
            }
            Err(Rejection { cause, message }) => {
                let phase = if is_renewal { "re-authentication" } else { "authentication" };
                let message = message.unwrap_or_else(|| {
                    format!("Authentication failed during {phase} due to invalid credentials with SASL mechanism {name}")
                });
                let response = SaslAuthenticateResponse::default()
                    .with_error_code(ErrorCode::SASL_AUTHENTICATION_FAILED.0)
                    .with_error_message(Some(StrBytes::from_string(message)));
                // An exchange without Kafka headers has no response that could carry the error.
                let response = if is_raw { None } else { Some(ResponseKind::SaslAuthenticate(response)) };
                self.fail(&format!("{name}: {cause}"), response);
            }
        }
    }

    /// Returns the time until the credential expires or the listener's limit is reached, or `None` if there is neither.
    fn session_lifetime(
        &self,
        credential_expires_ms: Option<i64>,
        limit: Option<Duration>,
    ) -> Option<Duration> {
        let Some(expires_ms) = credential_expires_ms else { return limit };
        let left_ms = expires_ms.saturating_sub(self.env.now.wall_ms).max(0).unsigned_abs();
        let left = Duration::from_millis(left_ms);
        Some(limit.map_or(left, |limit| limit.min(left)))
    }

    fn step(&mut self, exchange: Exchange, message: &[u8], is_renewal: bool) -> Result<Step, Rejection> {
        let random = u128::from(self.env.rng.next_u64()) << 64 | u128::from(self.env.rng.next_u64());
        let settings = self.listener().and_then(|listener| listener.sasl.as_ref());
        let settings = settings.expect("only connections of a SASL listener have an exchange");
        let inputs = LoginInputs {
            settings,
            image: self.image,
            disk: &*self.env.disk,
            wall_ms: self.env.now.wall_ms,
            random,
        };
        let step = advance(exchange, message, &inputs)?;

        if let Step::Done(_, Identity { principal: new, .. }) = &step
            && let Some(old) = self.env.conns.get(self.conn).map(|state| &state.principal)
            && is_renewal
            && old.as_str() != new.as_str()
        {
            let old = old.name();
            let new = new.name();
            let cause = format!("re-authentication changes the user from {} to {}", quoted(old), quoted(new));
            let message =
                format!("Cannot change principals during re-authentication from User.{old}: User.{new}");
            return Err(Rejection::because(cause).with_message(message));
        }
        Ok(step)
    }

    fn log_in_node(&mut self, secret: &[u8]) {
        if !self.env.config.node_secret.as_ref().is_some_and(|own| own.matches(secret)) {
            return self.fail("the client is not a node of this cluster", None);
        }
        if let Some(state) = self.env.conns.get_mut(self.conn) {
            Arc::make_mut(&mut state.local).is_node = true;
        }
        self.log_in(Principal::node(), Stage::LoggedIn);
        self.send_raw(Vec::new());
    }

    fn log_in(&mut self, principal: Principal, stage: Stage) {
        let Some(state) = self.env.conns.get_mut(self.conn) else { return };
        (state.principal, state.stage) = (Arc::new(principal), stage);
        self.env.out.push_back(Output::LoggedIn { conn: self.conn });
    }

    /// Logs the cause. After a delay, sends the response and closes the connection.
    fn fail(&mut self, cause: &str, response: Option<ResponseKind>) {
        self.set_stage(Stage::Failed);
        self.report(cause);
        let pending =
            |response| Some((self.env.conns.request(self.conn, self.header.clone())?.token, response));
        let response = response.and_then(pending);
        let at = self.env.now.mono + self.env.settings.failed_login_delay;
        self.env.login_failures.delayed.push_back(DelayedClose { at, conn: self.conn, response });
    }

    fn reply(&mut self, is_raw: bool, reply: Vec<u8>, lifetime: Duration) {
        if is_raw {
            let length = (reply.len() as u32).to_be_bytes();
            return self.send_raw([&length[..], &reply].concat());
        }
        let response = SaslAuthenticateResponse::default()
            .with_auth_bytes(reply.into())
            .with_session_lifetime_ms(i64::try_from(lifetime.as_millis()).unwrap_or(i64::MAX));
        self.respond(ResponseKind::SaslAuthenticate(response));
    }

    fn respond(&mut self, response: ResponseKind) {
        if let Some(ctx) = self.env.conns.request(self.conn, self.header.clone()) {
            self.env.respond(ctx.token, response);
        }
    }

    /// Answers a frame that is not a Kafka request.
    fn send_raw(&mut self, bytes: Vec<u8>) {
        if let Some(ctx) = self.env.conns.request(self.conn, self.header.clone()) {
            let frame = if bytes.is_empty() { Vec::new() } else { vec![Bytes::from(bytes).into()] };
            self.env.respond_frame(ctx.token, frame);
        }
    }

    fn decode(&self, body: Bytes) -> Option<RequestKind> {
        let RequestHeader { api_key, api_version, .. } = self.header;
        api::row(api_key).filter(|row| (row.min..=row.max).contains(&api_version))?;
        message::decode_request(api_key, api_version, body).ok()
    }

    fn api_name(&self) -> &'static str {
        api::row(self.header.api_key).map_or("an unknown request", |row| row.name)
    }

    fn listener(&self) -> Option<&ListenerConfig> {
        let name = &self.env.conns.get(self.conn)?.local.listener;
        self.env.settings.listeners.all().find(|listener| listener.name == *name)
    }

    fn set_stage(&mut self, stage: Stage) {
        if let Some(state) = self.env.conns.get_mut(self.conn) {
            state.stage = stage;
        }
    }
}
