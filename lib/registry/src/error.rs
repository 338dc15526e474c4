//! Errors of a registry. They are cheap to keep and to repeat, and contain no secrets.

use kr_client::ErrorClass;

/// Kind of an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// The settings of the registry are wrong or incomplete.
    Config,
    /// No connection was possible, or it ended too early.
    Unreachable,
    /// TLS failed in a way that a retry does not help with.
    Tls,
    /// There was no response in time.
    TimedOut,
    /// The server reports a temporary failure, such as status 500 or 429.
    Failing,
    /// The login is missing or was rejected.
    NotAuthenticated,
    /// The user lacks a right.
    Forbidden,
    /// The response is not that of a registry.
    InvalidResponse,
    /// The registry rejected the request with this [`code`](crate::api::code).
    Rejected(i32),
    /// A schema of the registry cannot be parsed, or exceeds a limit.
    InvalidSchema,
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
    pub(crate) fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), hint: None, may_have_been_done: false }
    }

    pub(crate) fn with_hint(self, hint: impl Into<String>) -> Self {
        Self { hint: Some(hint.into()), ..self }
    }

    pub(crate) fn with_unknown_outcome(self) -> Self {
        Self { may_have_been_done: true, ..self }
    }

    /// Starts the message with the action that failed.
    pub(crate) fn during(self, action: &str) -> Self {
        Self { message: format!("cannot {action}: {}", self.message), ..self }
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
            ErrorKind::Failing => ErrorClass::Temporary,
            ErrorKind::NotAuthenticated | ErrorKind::Forbidden => ErrorClass::Denied,
            ErrorKind::InvalidResponse | ErrorKind::InvalidSchema => ErrorClass::Peer,
            ErrorKind::Config | ErrorKind::Rejected(_) => ErrorClass::Caller,
            ErrorKind::Refused => ErrorClass::Refused,
        }
    }

    /// Returns true if the registry has no such subject, version or schema.
    pub fn is_not_found(&self) -> bool {
        matches!(self.kind, ErrorKind::Rejected(40401..=40499))
    }

    /// Returns true if the server lacks the call.
    pub(crate) fn is_unsupported(&self) -> bool {
        self.kind == ErrorKind::Rejected(crate::api::code::UNKNOWN_PATH)
    }

    /// Returns true if the error concerns the whole registry, so that other requests would fail as well.
    pub fn is_unavailable(&self) -> bool {
        self.is_temporary()
            || matches!(self.kind, ErrorKind::Tls | ErrorKind::NotAuthenticated | ErrorKind::InvalidResponse)
    }

    /// Returns true if another attempt or another server may succeed.
    pub(crate) fn is_temporary(&self) -> bool {
        matches!(self.kind, ErrorKind::Unreachable | ErrorKind::TimedOut | ErrorKind::Failing)
    }

    /// Returns true if the registry may have made a change although the call failed.
    pub fn may_have_been_done(&self) -> bool {
        self.may_have_been_done
    }
}
