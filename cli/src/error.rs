//! Exit codes of commands, and the output of their errors.
//!
//! Exit codes: 0 success, 1 at least one item failed, 2 usage or configuration error, 3 condition not met, 4 cluster
//! unreachable or timeout, 5 not authenticated or not authorised, 6 refused by a safety rule, 130 interrupted.

use std::io;
use std::path::Path;
use std::process::ExitCode;

use kr_ops::error::{Kind, OpsError};
use kr_ops::report::Report;
use kr_text::causes::with_causes;
use kr_text::escape::escape;
use kr_text::message::{Level, Message};

use crate::process::io::Io;

/// Error of a command. Commands pass the errors of operations on unchanged, so both have the same type.
pub type CliError = OpsError;

/// Returns advice if this user is denied access to an existing path below a directory of their own. The usual cause is
/// `sudo`, which on macOS keeps the user's home directory. A path elsewhere may rightly belong to somebody else.
pub(crate) fn ownership_hint(path: &Path, error: &io::Error) -> Option<String> {
    let is_denied = error.kind() == io::ErrorKind::PermissionDenied && path.exists();
    (is_denied && cfg!(unix) && path.ancestors().skip(1).any(kr_os::file::is_own_dir)).then(|| {
        let path = kr_text::shell::operand(&path.to_string_lossy());
        format!("if kr has run with sudo, take the files back with `sudo chown -R \"$USER\" {path}`")
    })
}

/// Fails on Windows for a feature that needs Unix. `instead` tells the user what to do.
pub(crate) fn require_unix(feature: &str, instead: &str) -> Result<(), CliError> {
    if cfg!(unix) {
        Ok(())
    } else {
        Err(CliError::usage(format!("{feature} is not available on Windows")).hint(instead))
    }
}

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

    /// Returns the exit code of a report: 1 if some items failed. If all failed for the same kind of reason, the code of
    /// that kind.
    pub fn of<T>(report: &Report<T>) -> Self {
        let Some(first) = report.failures.first() else { return Self::DONE };
        let is_all =
            report.items.is_empty() && report.failures.iter().all(|failure| failure.kind == first.kind);
        if is_all { first.kind.into() } else { Self::FAILED }
    }
}

impl From<Kind> for Exit {
    fn from(kind: Kind) -> Self {
        match kind {
            Kind::Usage | Kind::Config => Self::USAGE,
            Kind::Failed | Kind::Internal => Self::FAILED,
            Kind::Condition => Self::CONDITION,
            Kind::Unreachable => Self::UNREACHABLE,
            Kind::Denied => Self::DENIED,
            Kind::Refused => Self::REFUSED,
            Kind::Interrupted => Self::INTERRUPTED,
            Kind::ClosedPipe => Self::DONE,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        ExitCode::from(exit.0)
    }
}

/// Converts an error while reading the answer to a question. Ctrl-C ends the command as usual.
pub fn unanswered(error: io::Error) -> CliError {
    match error.kind() {
        io::ErrorKind::Interrupted => CliError::new(Kind::Interrupted, "interrupted"),
        _ => CliError::failed("cannot read the answer").caused_by(error),
    }
}

/// Converts the error of a write to stdout. A closed pipe is not reported and counts as success.
pub fn stdout_error(error: io::Error) -> CliError {
    let closed = error.kind() == io::ErrorKind::BrokenPipe;
    let kind = if closed { Kind::ClosedPipe } else { Kind::Failed };
    CliError::new(kind, "cannot write to standard output").caused_by(error)
}

/// Lets a command continue to its own exit code after the reader of its output has ended.
pub fn ignore_closed_pipe(written: Result<(), CliError>) -> Result<(), CliError> {
    match written {
        Err(error) if error.kind == Kind::ClosedPipe => Ok(()),
        other => other,
    }
}

/// Prints the error to stderr and returns the exit code.
pub fn report(error: CliError, io: &mut Io) -> Exit {
    // Output from before the failure must appear before the message.
    let _ = io.flush();
    for message in messages(&error) {
        io.print_stderr(&escape(&message.to_string()));
    }
    Exit::from(error.kind)
}

/// Returns the error and its hints.
pub(crate) fn messages(error: &CliError) -> Vec<Message> {
    // A user who presses Ctrl-C needs no message, unless something is left behind.
    if error.kind == Kind::ClosedPipe || error.kind == Kind::Interrupted && error.hints.is_empty() {
        return Vec::new();
    }
    let hints = error.hints.iter().map(|hint| Level::Hint.message(hint));
    [Level::Error.message(with_causes(error))].into_iter().chain(hints).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ownership_is_advised_only_for_a_denied_path_below_an_own_directory() {
        let home = tempfile::tempdir().unwrap();
        let data = home.path().join("data");
        std::fs::create_dir(&data).unwrap();

        let hint = |path: &Path, kind: io::ErrorKind| ownership_hint(path, &kind.into());
        assert!(hint(&data, io::ErrorKind::PermissionDenied).unwrap().contains("sudo chown -R"));
        assert_eq!(hint(&data, io::ErrorKind::StorageFull), None);
        assert_eq!(hint(&data.join("new"), io::ErrorKind::PermissionDenied), None);
        assert_eq!(hint(Path::new("/"), io::ErrorKind::PermissionDenied), None);
    }
}
