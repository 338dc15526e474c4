//! Errors of commands: kind (which determines the exit code), message, cause and hints.
//!
//! Exit codes: 0 success, 1 at least one item failed, 2 usage or configuration error, 3 condition not met, 4 cluster
//! unreachable or timeout, 5 not authenticated or not authorised, 6 refused by a safety rule, 130 interrupted.

use std::error::Error as StdError;
use std::io;
use std::process::ExitCode;

use kr_client::ErrorClass;
use kr_text::causes::with_causes;
use kr_text::escape::escape;

use crate::io::Io;

/// The exit code of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exit(pub u8);

impl Exit {
    /// The command succeeded.
    pub const DONE: Self = Self(0);
    /// At least one item failed. All failures were printed.
    pub const FAILED: Self = Self(1);
    /// The command line or the configuration is wrong.
    pub const USAGE: Self = Self(2);
    /// A condition that the user asked to check or wait for is not met.
    pub const CONDITION: Self = Self(3);
    /// The cluster cannot be reached or did not respond in time.
    pub const UNREACHABLE: Self = Self(4);
    /// Not authenticated or not authorised.
    pub const DENIED: Self = Self(5);
    /// A safety rule refused the command: confirmation was not possible, or a limit was exceeded.
    pub const REFUSED: Self = Self(6);
    /// The user interrupted the command (Ctrl-C).
    pub const INTERRUPTED: Self = Self(130);
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        ExitCode::from(exit.0)
    }
}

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

    /// Returns the exit code for this kind.
    pub fn exit(self) -> Exit {
        match self {
            Self::Usage | Self::Config => Exit::USAGE,
            Self::Failed | Self::Internal => Exit::FAILED,
            Self::Condition => Exit::CONDITION,
            Self::Unreachable => Exit::UNREACHABLE,
            Self::Denied => Exit::DENIED,
            Self::Refused => Exit::REFUSED,
            Self::Interrupted => Exit::INTERRUPTED,
            Self::ClosedPipe => Exit::DONE,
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

/// Error of a command, as it is shown to the user.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct CliError {
    /// Category of the error.
    pub kind: Kind,
    /// Description of the failure and its object: lower-case, no full stop.
    pub message: String,
    /// The cause, if it is known.
    pub source: Option<Box<dyn StdError + Send + Sync>>,
    /// Advice for the user.
    pub hints: Vec<String>,
}

impl CliError {
    /// Creates an error of this kind.
    pub fn new(kind: Kind, message: impl Into<String>) -> Self {
        Self { kind, message: message.into(), source: None, hints: Vec::new() }
    }

    /// Creates an error for an invalid command line.
    pub fn usage(message: impl Into<String>) -> Self {
        Self::new(Kind::Usage, message)
    }

    /// Creates an error for a failed operation.
    pub fn failed(message: impl Into<String>) -> Self {
        Self::new(Kind::Failed, message)
    }

    /// Converts an error while reading the answer to a question. Ctrl-C ends the command as usual.
    pub fn unanswered(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::Interrupted => Self::new(Kind::Interrupted, "interrupted"),
            _ => Self::failed("cannot read the answer").caused_by(error),
        }
    }

    /// Creates an error for a bug in `kr` or for exhausted resources of the machine.
    pub fn internal(message: impl Into<String>) -> Self {
        Self::new(Kind::Internal, message)
    }

    /// Creates an error for a failed write to stdout. A closed pipe is not reported and counts as success.
    pub fn stdout(error: io::Error) -> Self {
        let closed = error.kind() == io::ErrorKind::BrokenPipe;
        let kind = if closed { Kind::ClosedPipe } else { Kind::Failed };
        Self::new(kind, "cannot write to standard output").caused_by(error)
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

impl From<kr_client::Error> for CliError {
    fn from(error: kr_client::Error) -> Self {
        let kind = error.class().into();
        let hints = error.hint().map(str::to_owned).into_iter().collect();
        Self { kind, message: error.to_string(), source: Some(Box::new(error)), hints }
    }
}

impl From<kr_registry::Error> for CliError {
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
        }
    }
}

impl From<kr_registry::files::FileError> for CliError {
    fn from(error: kr_registry::files::FileError) -> Self {
        error.hint().into_iter().fold(Self::usage(error.to_string()), Self::hint)
    }
}

/// Prints the error to stderr and returns the exit code.
pub fn report(error: CliError, io: &mut Io) -> Exit {
    if error.kind != Kind::ClosedPipe {
        // Output from before the failure must appear before the message.
        let _ = io.flush();
        // A user who presses Ctrl-C needs no message, unless something is left behind.
        if error.kind != Kind::Interrupted || !error.hints.is_empty() {
            io.print_stderr(&format!("error: {}", escape(&with_causes(&error))));
        }
        for hint in &error.hints {
            io.print_stderr(&format!("hint: {}", escape(hint)));
        }
    }
    error.kind.exit()
}
