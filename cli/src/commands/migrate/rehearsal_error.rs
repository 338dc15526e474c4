//! Errors of `kr migrate rehearse`, with their hints.

use kr_rehearsal::Error;

use crate::commands::prelude::*;

/// Converts an error of a rehearsal.
pub(super) fn rehearsal_error(error: Error) -> CliError {
    let message = error.to_string();
    match error {
        Error::NoDistribution(_) => CliError::usage(message)
            .hint("use the directory of an unpacked Kafka 3.9, which contains bin and libs"),
        Error::NotEmpty(_) => {
            CliError::usage(message).hint("specify a new directory: existing files are never overwritten")
        }
        Error::NoBroker | Error::Files(_) => CliError::failed(message)
            .hint("specify the brokers' current server.properties with --properties FILES"),
        Error::Port { source, .. } => CliError::failed(message)
            .caused_by(source)
            .hint("use --port to specify the start of a range of free ports"),
        Error::NotStarted(output) => CliError::failed(message).hint(output),
        Error::Failed { source, .. } => CliError { source: Some(source), ..CliError::failed(message) },
    }
}
