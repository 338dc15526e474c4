//! State of the login of one connection.

use kr_kafka::listener::SecurityProtocol;
use kr_kafka::sasl::Mechanism;
use kr_wire::time::Mono;

use super::sasl::Exchange;
use crate::config::login::EnabledMechanism;

/// Number of ApiVersions requests before a login. Clients send another one if the previous one has failed.
const MAX_VERSION_REQUESTS: u8 = 3;

/// Stage of a login.
#[derive(Debug)]
pub(crate) enum Stage {
    /// The driver has not completed the TLS handshake.
    Tls,
    /// The client may send ApiVersions, and then SaslHandshake.
    Handshake { version_requests_left: u8 },
    /// The client sends the messages of its mechanism.
    Exchange(Box<Attempt>),
    /// The principal is known until the connection ends.
    LoggedIn,
    /// The principal is known until the session expires.
    Session(Session),
    /// The login has failed, and the connection is about to be closed.
    Failed,
}

/// SASL login in progress.
#[derive(Debug)]
pub(crate) struct Attempt {
    pub(crate) enabled: EnabledMechanism,
    pub(crate) exchange: Exchange,
    /// True if the messages are not wrapped in SaslAuthenticate requests (SaslHandshake version 0).
    pub(crate) is_raw: bool,
    /// Session that this login renews.
    pub(crate) previous: Option<Session>,
}

/// SASL login that expires.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Session {
    pub(crate) mechanism: Mechanism,
    pub(crate) expires: Mono,
    /// Start of the latest re-authentication.
    pub(crate) renewed: Option<Mono>,
}

impl Stage {
    /// Returns the stage of a new connection.
    pub(crate) fn first(protocol: SecurityProtocol) -> Self {
        if protocol.is_tls() { Self::Tls } else { Self::after_tls(protocol) }
    }

    /// Notes that the client has learned the versions. As in Kafka, it may not ask again before its login.
    pub(crate) fn versions_sent(&mut self) {
        if let Self::Handshake { version_requests_left } = self {
            *version_requests_left = 0;
        }
    }

    /// Returns true if the next frame is a SASL message without a header.
    pub(crate) fn expects_raw_message(&self) -> bool {
        matches!(self, Self::Exchange(attempt) if attempt.is_raw)
    }

    pub(crate) fn after_tls(protocol: SecurityProtocol) -> Self {
        if protocol.is_sasl() {
            Self::Handshake { version_requests_left: MAX_VERSION_REQUESTS }
        } else {
            Self::LoggedIn
        }
    }
}
