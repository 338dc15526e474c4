//! Errors of a service. They are cheap to keep and to repeat, and contain no secrets.

use kr_client::ErrorClass;

/// Code of [`ErrorKind::Rejected`] for a request that the server does not know.
pub const UNKNOWN_PATH: i32 = 404;
/// First of its codes for an object that does not exist.
pub const NOT_FOUND: i32 = 40401;

/// Kind of an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// The settings of the service are wrong or incomplete.
    Config,
    /// No connection was possible, or it ended too early.
    Unreachable,
    /// TLS failed in a way that a retry does not help with.
    Tls,
    /// There was no response in time.
    TimedOut,
    /// The server reports a temporary failure, such as status 500 or 429.
    Failing,
    /// The server cannot take the request at the moment, but will soon. It is repeated until the time is up.
    Busy,
    /// The login is missing or was rejected.
    NotAuthenticated,
    /// The user lacks a right.
    Forbidden,
    /// The response is not that of the service.
    InvalidResponse,
    /// The server rejected the request with this code.
    Rejected(i32),
    /// A response exceeds a limit, or a schema in it cannot be parsed.
    InvalidContent,
    /// A safety rule blocked the request.
    Refused,
}

/// Error of a call.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    pub(crate) kind: ErrorKind,
    pub(crate) message: String,
    pub(crate) hint: Option<String>,
    /// True if a request was sent, and the response leaves open what the server did.
    pub(crate) may_have_been_done: bool,
}

impl Error {
    /// Creates an error without a hint.
    pub fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), hint: None, may_have_been_done: false }
    }

    /// Sets the advice for the user.
    #[must_use]
    pub fn with_hint(self, hint: impl Into<String>) -> Self {
        Self { hint: Some(hint.into()), ..self }
    }

    /// Marks that the server may have made the change.
    #[must_use]
    pub fn with_unknown_outcome(self) -> Self {
        Self { may_have_been_done: true, ..self }
    }

    /// Starts the message with the action that failed.
    #[must_use]
    pub fn during(self, action: &str) -> Self {
        Self { message: format!("cannot {action}: {}", self.message), ..self }
    }

    /// Changes the message, for example to hide secrets in it.
    #[must_use]
    pub fn map_message(self, change: impl FnOnce(&str) -> String) -> Self {
        Self { message: change(&self.message), ..self }
    }

    /// Returns the kind.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// Returns advice for the user.
    pub fn hint(&self) -> Option<String> {
        self.hint.clone()
    }

    /// Returns the class, which decides the exit code.
    pub fn class(&self) -> ErrorClass {
        match self.kind {
            ErrorKind::Unreachable | ErrorKind::Tls => ErrorClass::Unreachable,
            ErrorKind::TimedOut => ErrorClass::TimedOut,
            ErrorKind::Failing | ErrorKind::Busy => ErrorClass::Temporary,
            ErrorKind::NotAuthenticated | ErrorKind::Forbidden => ErrorClass::Denied,
            ErrorKind::InvalidResponse | ErrorKind::InvalidContent => ErrorClass::Peer,
            ErrorKind::Config | ErrorKind::Rejected(_) => ErrorClass::Caller,
            ErrorKind::Refused => ErrorClass::Refused,
        }
    }

    /// Returns true if the server has no such subject, version, schema or connector.
    pub fn is_not_found(&self) -> bool {
        matches!(self.kind, ErrorKind::Rejected(NOT_FOUND..=40499))
    }

    /// Returns true if the server lacks the call.
    pub fn is_unsupported(&self) -> bool {
        self.kind == ErrorKind::Rejected(UNKNOWN_PATH)
    }

    /// Returns true if the error concerns the whole service, so that other requests would fail as well.
    pub fn is_unavailable(&self) -> bool {
        self.is_temporary()
            || matches!(self.kind, ErrorKind::Tls | ErrorKind::NotAuthenticated | ErrorKind::InvalidResponse)
    }

    /// Returns true if no server has answered.
    pub fn is_unanswered(&self) -> bool {
        matches!(self.kind, ErrorKind::Unreachable | ErrorKind::TimedOut | ErrorKind::Tls)
    }

    /// Returns true if another attempt or another server may succeed.
    pub fn is_temporary(&self) -> bool {
        matches!(
            self.kind,
            ErrorKind::Unreachable | ErrorKind::TimedOut | ErrorKind::Failing | ErrorKind::Busy
        )
    }

    /// Returns true if the server may have made a change although the call failed.
    pub fn may_have_been_done(&self) -> bool {
        self.may_have_been_done
    }
}
