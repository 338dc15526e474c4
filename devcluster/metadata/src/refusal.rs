//! Rejection of a request, with the error code and message for its response.

use std::fmt;

use kr_wire::error_code::ErrorCode;
use kr_wire::message::StrBytes;

/// Reason why a request, or one item of it, was rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// Error code for the response.
    pub code: ErrorCode,
    /// Error message, for responses that have a field for it.
    pub message: Option<String>,
}

impl Refusal {
    pub(crate) fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self { code, message: Some(message.into()) }
    }

    /// Returns the error message for a response.
    pub fn text(&self) -> Option<StrBytes> {
        self.message.clone().map(StrBytes::from)
    }
}

impl From<ErrorCode> for Refusal {
    fn from(code: ErrorCode) -> Self {
        Self { code, message: None }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.message {
            Some(message) => write!(f, "{}: {message}", self.code),
            None => write!(f, "{}", self.code),
        }
    }
}

impl std::error::Error for Refusal {}
