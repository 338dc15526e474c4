//! Adds positions in cluster files to errors and failures.

use crate::error::OpsError;
use crate::manifest::{FileError, Loaded, Object, Origin};
use crate::report::Failure;

/// Maximum number of positions in files that a command prints. Each takes a pass over its file.
pub const POSITIONS_MAX: usize = 20;

/// Converts a mistake in a file.
pub fn file_error(error: FileError) -> OpsError {
    let usage = OpsError::usage(error.to_string());
    error.hint.into_iter().fold(usage, OpsError::hint)
}

/// Adds the position of the entry that has caused an error.
pub fn at(error: OpsError, origin: &Origin) -> OpsError {
    OpsError { message: format!("{origin}: {}", error.message), ..error }
}

/// Converts the failures of objects. The first ones begin with the position at which the object is declared.
pub fn located(failures: Vec<(Object, Failure)>, loaded: &Loaded) -> Vec<Failure> {
    let locate = |(index, (object, failure)): (usize, (Object, Failure))| match loaded.origins.get(&object) {
        Some(origin) if index < POSITIONS_MAX => {
            Failure { message: format!("{origin}: {}", failure.message), ..failure }
        }
        _ => failure,
    };
    failures.into_iter().enumerate().map(locate).collect()
}
