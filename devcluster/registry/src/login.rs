//! Checks the credentials of a request by logging in to a broker with them. The registry has no users of its own.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use hyper::header::{AUTHORIZATION, HeaderValue};
use kr_client::options::{Secret, Security};
use kr_client::{Client, ErrorClass, Options};
use kr_kafka::listener::SecurityProtocol;

use crate::error::{ApiError, Code};
use crate::http::{HeaderMap, authorization, basic_credentials};

const OAUTHBEARER: &str = "OAUTHBEARER";

/// Time for which a connection may repeat accepted credentials without another check.
const SESSION_LIFETIME: Duration = Duration::from_secs(60);

/// Maximum time for each step of a login. Two mechanisms can be tried before the request times out.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(4);

/// SASL listener of the brokers, whose users are those of the registry.
#[derive(Clone, Debug)]
pub struct Login {
    /// Protocol of the listener.
    pub protocol: SecurityProtocol,
    /// Names of its mechanisms.
    pub mechanisms: Vec<&'static str>,
    /// Endpoint that exchanges a user and a password for a token, for clients that have only HTTP basic authentication.
    pub token_url: Option<String>,
}

/// Credentials that were last accepted on a connection, with the time.
#[derive(Default)]
pub(crate) struct Session(Mutex<Option<(HeaderValue, Instant)>>);

impl Session {
    fn has_accepted(&self, credentials: Option<&HeaderValue>) -> bool {
        let accepted = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        accepted
            .as_ref()
            .is_some_and(|(known, at)| Some(known) == credentials && at.elapsed() < SESSION_LIFETIME)
    }

    fn accept(&self, credentials: Option<&HeaderValue>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) =
            credentials.map(|header| (header.clone(), Instant::now()));
    }
}

impl Login {
    /// Succeeds if the brokers in `options` accept the credentials in the headers. Each mechanism that can use them is
    /// tried. The session remembers accepted credentials for `SESSION_LIFETIME`.
    pub(crate) async fn check(
        &self,
        session: &Session,
        headers: &HeaderMap,
        options: impl FnOnce() -> Options,
    ) -> Result<(), ApiError> {
        let credentials = headers.get(AUTHORIZATION);
        if session.has_accepted(credentials) {
            return Ok(());
        }

        let options = Options { request_timeout: LOGIN_TIMEOUT, node_login: None, ..options() };
        let mut error =
            Code::UNAUTHORIZED.because("the schema registry needs the credentials of a user of the cluster");
        for security in self.attempts(headers) {
            // Each request is a new attempt by its sender, whose user may have been created since the last one.
            let logins = kr_client::login_history::LoginHistory::default();
            let cause = match Client::connect(Options { security, logins, ..options.clone() }).await {
                Ok(_) => {
                    session.accept(credentials);
                    return Ok(());
                }
                Err(cause) => cause,
            };

            // A failure other than a refusal leaves open whether the credentials are valid, so a later refusal does
            // not replace it. The next mechanism is still tried: one frozen broker can hide that the others refused.
            let is_refusal = matches!(cause.class(), ErrorClass::Denied | ErrorClass::Caller);
            if !is_refusal {
                error = Code::UNAVAILABLE
                    .because(format!("cannot check the credentials: {}", cause.with_causes()));
            } else if error.code != Code::UNAVAILABLE {
                error = Code::UNAUTHORIZED.because("the cluster does not accept these credentials");
            }
        }
        Err(error)
    }

    /// Returns the settings for each mechanism that can use the credentials.
    fn attempts(&self, headers: &HeaderMap) -> Vec<Security> {
        let attempt = |mechanism: &&str| {
            let mut security = Security::default();
            security.set_protocol(self.protocol);
            // The certificate may be wrong on purpose. The cluster holds these loopback ports even while a node is down.
            security.tls_mut().verify_certificate = false;
            let sasl = security.sasl_mut();
            sasl.mechanism = Some((*mechanism).to_owned());
            match (*mechanism, basic_credentials(headers)) {
                (OAUTHBEARER, None) => {
                    sasl.oauth.token = Some(Secret::new(authorization(headers, "bearer")?))
                }
                (OAUTHBEARER, Some((user, password))) => {
                    sasl.oauth.endpoint = Some(self.token_url.clone()?);
                    (sasl.oauth.client_id, sasl.oauth.client_secret) =
                        (Some(user), Some(Secret::new(password)));
                }
                (_, Some((user, password))) => {
                    (sasl.username, sasl.password) = (Some(user), Some(Secret::new(password)))
                }
                (_, None) => return None,
            }
            Some(security)
        };
        // SCRAM-SHA-512 is the default of `kr user set`. Trying another one first would log a failed login.
        let mut mechanisms = self.mechanisms.clone();
        mechanisms.sort_by_key(|name| *name != "SCRAM-SHA-512");
        mechanisms.iter().filter_map(attempt).collect()
    }
}
