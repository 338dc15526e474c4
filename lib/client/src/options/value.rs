//! Values of properties, and their errors.

use super::secret::Secret;
use crate::security_error::PrepareError;

/// Error in an option.
#[derive(Debug, thiserror::Error)]
pub enum OptionsError {
    /// No broker was specified.
    #[error("specify a broker")]
    NoBroker,
    /// The address is invalid.
    #[error("\"{text}\" is not HOST:PORT")]
    Address { text: String },
    /// The property is unknown.
    #[error("unknown client property \"{key}\"")]
    Unknown { key: String },
    /// The property requests a feature that this client does not support.
    #[error("{key}={value} is not supported: {reason}")]
    Unsupported { key: String, value: String, reason: &'static str },
    /// The value is invalid.
    #[error("{key}={value} is invalid: expected {wanted}")]
    Invalid { key: String, value: String, wanted: &'static str },
    /// Certificates, keys or credentials cannot be used.
    #[error(transparent)]
    Security(#[from] PrepareError),
}

/// Error in a value.
pub(super) enum InvalidValue {
    Wanted(&'static str),
    Refused(&'static str),
}

pub(super) fn filled(value: &str) -> Option<String> {
    Some(value.trim()).filter(|value| !value.is_empty()).map(str::to_owned)
}

pub(super) fn hidden(value: &str) -> Option<Secret> {
    (!value.is_empty()).then(|| Secret::new(value))
}
