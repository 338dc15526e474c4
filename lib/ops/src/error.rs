//! The error of operations and commands: kind, message, cause and hints.
//!
//! The kind determines the exit code of a command. [`crate::report::Failure`] is the error of one target among several.

use std::error::Error as StdError;

use kr_client::ErrorClass;
use kr_text::time::TimeError;

/// Hint for a response that has not arrived. The client cannot tell if it would have.
pub const SLOW_OR_BROKEN: &str =
    "if the cluster is only slow, allow more time with --timeout; otherwise see `kr doctor`";

/// Hint for an error that leaves open whether the cluster made the change.
pub const UNKNOWN_OUTCOME: &str = "the cluster may have made the change anyway: check before you repeat it";

/// Category of an error. It determines the exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The command line is wrong.
    Usage,
    /// The configuration is wrong.
    Config,
    /// The operation failed.
    Failed,
    /// A condition that the user asked to check or wait for is not met.
    Condition,
    /// The cluster cannot be reached or did not respond in time.
    Unreachable,
    /// Not authenticated or not authorised.
    Denied,
    /// A safety rule refused the command.
    Refused,
    /// The user interrupted the command.
    Interrupted,
    /// The reader of stdout closed the pipe. This counts as success, and nothing is printed.
    ClosedPipe,
    /// A bug in `kr`.
    Internal,
}

impl Kind {
    /// Returns the name of this kind in JSON documents.
    pub fn name(self) -> &'static str {
        match self {
            Self::Usage => "USAGE",
            Self::Config => "CONFIG",
            Self::Failed => "FAILED",
            Self::Condition => "CONDITION",
            Self::Unreachable => "UNREACHABLE",
            Self::Denied => "DENIED",
            Self::Refused => "REFUSED",
            Self::Interrupted => "INTERRUPTED",
            Self::ClosedPipe => "CLOSED_PIPE",
            Self::Internal => "INTERNAL",
        }
    }
}

impl From<ErrorClass> for Kind {
    fn from(fault: ErrorClass) -> Self {
        match fault {
            ErrorClass::Unreachable | ErrorClass::TimedOut => Self::Unreachable,
            ErrorClass::Denied => Self::Denied,
            ErrorClass::Refused => Self::Refused,
            ErrorClass::Caller | ErrorClass::Peer | ErrorClass::Temporary => Self::Failed,
        }
    }
}

/// Error of an operation or a command, as it is shown to the user.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct OpsError {
    /// Category of the error.
    pub kind: Kind,
    /// Description of the failure and its object: lower-case, no full stop.
    pub message: String,
    /// The cause, if it is known.
    pub source: Option<Box<dyn StdError + Send + Sync>>,
    /// Advice for the user.
    pub hints: Vec<String>,
    /// True if an earlier request of the failed change got no response.
    pub may_have_succeeded: bool,
}

impl OpsError {
    /// Returns the cause if it is an error of the Kafka client.
    pub fn client_error(&self) -> Option<&kr_client::Error> {
        self.source.as_ref()?.downcast_ref()
    }

    /// Marks the error of a change that the cluster may have made.
    #[must_use]
    pub fn with_unknown_outcome(self) -> Self {
        Self { may_have_succeeded: true, ..self }
    }

    /// Returns true if the cluster or a service may have made the change although it has failed.
    pub fn is_unknown_outcome(&self) -> bool {
        let of_service = self.source.as_ref().and_then(|cause| cause.downcast_ref::<kr_registry::Error>());
        self.may_have_succeeded
            || self.client_error().is_some_and(kr_client::Error::may_have_been_done)
            || of_service.is_some_and(kr_registry::Error::may_have_been_done)
    }

    /// Creates an error of this kind.
    pub fn new(kind: Kind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), source: None, hints: Vec::new(), may_have_succeeded: false }
    }

    /// Creates an error for an invalid command line.
    pub fn usage(message: impl Into<String>) -> Self {
        Self::new(Kind::Usage, message)
    }

    /// Creates an error for a failed operation.
    pub fn failed(message: impl Into<String>) -> Self {
        Self::new(Kind::Failed, message)
    }

    /// Creates an error for a bug in `kr` or for exhausted resources of the machine.
    pub fn internal(message: impl Into<String>) -> Self {
        Self::new(Kind::Internal, message)
    }

    /// Creates an error for a value that cannot be written as JSON.
    pub fn json(error: serde_json::Error) -> Self {
        Self::internal("cannot write JSON").caused_by(error)
    }

    /// Attaches the cause.
    #[must_use]
    pub fn caused_by(mut self, source: impl StdError + Send + Sync + 'static) -> Self {
        self.source = Some(Box::new(source));
        self
    }

    /// Adds advice for the user.
    #[must_use]
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.hints.push(hint.into());
        self
    }
}

impl From<kr_client::Error> for OpsError {
    fn from(error: kr_client::Error) -> Self {
        let kind = error.class().into();
        let hints = error.hint().map(str::to_owned).into_iter().collect();
        Self {
            kind,
            message: error.to_string(),
            source: Some(Box::new(error)),
            hints,
            may_have_succeeded: false,
        }
    }
}

impl From<kr_registry::Error> for OpsError {
    fn from(error: kr_registry::Error) -> Self {
        let kind = match error.kind() {
            kr_registry::ErrorKind::Config => Kind::Config,
            _ => error.class().into(),
        };
        Self {
            kind,
            message: error.to_string(),
            hints: Vec::from_iter(error.hint()),
            source: Some(Box::new(error)),
            may_have_succeeded: false,
        }
    }
}

impl From<kr_registry::files::FileError> for OpsError {
    fn from(error: kr_registry::files::FileError) -> Self {
        error.hint().into_iter().fold(Self::usage(error.to_string()), Self::hint)
    }
}

impl From<TimeError> for OpsError {
    fn from(error: TimeError) -> Self {
        Self::usage(error.to_string())
    }
}
