//! Errors of the REST API, with the codes of Confluent's registry.
//!
//! Tests of applications match the phrases of its errors, so messages start with those. Clients compare the messages
//! for missing subjects, versions and schemas as a whole, so nothing may be added to them.

use hyper::header::{HeaderValue, WWW_AUTHENTICATE};
use kr_registry::api::{ErrorBody, MEDIA_TYPE, code};

use crate::http::{self, Response, StatusCode};

/// Value of `error_code`. Its first three digits are the HTTP status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Code(pub(crate) i32);

impl Code {
    pub(crate) const BAD_REQUEST: Self = Self(400);
    pub(crate) const UNAUTHORIZED: Self = Self(401);
    pub(crate) const UNKNOWN_PATH: Self = Self(code::UNKNOWN_PATH);
    pub(crate) const WRONG_METHOD: Self = Self(405);
    pub(crate) const INCOMPATIBLE: Self = Self(409);
    pub(crate) const WRONG_MEDIA_TYPE: Self = Self(415);
    pub(crate) const INTERNAL: Self = Self(500);
    pub(crate) const UNAVAILABLE: Self = Self(503);
    pub(crate) const SUBJECT_NOT_FOUND: Self = Self(code::SUBJECT_NOT_FOUND);
    pub(crate) const VERSION_NOT_FOUND: Self = Self(code::VERSION_NOT_FOUND);
    pub(crate) const SCHEMA_NOT_FOUND: Self = Self(code::SCHEMA_NOT_FOUND);
    pub(crate) const SUBJECT_SOFT_DELETED: Self = Self(40404);
    pub(crate) const SUBJECT_NOT_SOFT_DELETED: Self = Self(40405);
    pub(crate) const VERSION_SOFT_DELETED: Self = Self(40406);
    pub(crate) const VERSION_NOT_SOFT_DELETED: Self = Self(40407);
    pub(crate) const NO_SUBJECT_LEVEL: Self = Self(code::LEVEL_NOT_FOUND);
    pub(crate) const NO_SUBJECT_MODE: Self = Self(40409);
    pub(crate) const INVALID_SCHEMA: Self = Self(42201);
    pub(crate) const INVALID_VERSION: Self = Self(42202);
    pub(crate) const INVALID_LEVEL: Self = Self(42203);
    pub(crate) const INVALID_MODE: Self = Self(42204);
    pub(crate) const NOT_PERMITTED: Self = Self(42205);
    pub(crate) const STILL_REFERENCED: Self = Self(code::STILL_REFERENCED);
    pub(crate) const INVALID_SUBJECT: Self = Self(42208);
    pub(crate) const TOO_LARGE: Self = Self(42209);
    pub(crate) const STORE_FAILED: Self = Self(50001);
    pub(crate) const STORE_TIMED_OUT: Self = Self(50002);

    /// Returns the HTTP status.
    pub(crate) fn status(self) -> u16 {
        (if self.0 < 1000 { self.0 } else { self.0 / 100 }) as u16
    }

    /// Creates an error with this code.
    pub(crate) fn because(self, message: impl Into<String>) -> ApiError {
        ApiError { code: self, message: message.into() }
    }
}

/// Reason why a request failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ApiError {
    pub(crate) code: Code,
    pub(crate) message: String,
}

impl ApiError {
    /// Creates the error for a feature of Confluent's registry that this one lacks.
    pub(crate) fn unsupported(feature: &str) -> Self {
        Code::NOT_PERMITTED.because(format!("the schema registry of `kr dev` does not support {feature}"))
    }

    pub(crate) fn subject_not_found(subject: &str) -> Self {
        Code::SUBJECT_NOT_FOUND.because(format!("Subject '{subject}' not found."))
    }

    /// Returns the response that reports the error.
    pub(crate) fn response(&self) -> Response {
        let body = serde_json::json!(ErrorBody { error_code: self.code.0, message: self.message.clone() });
        let status = StatusCode::from_u16(self.code.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let mut response = http::response(status, MEDIA_TYPE, body.to_string());
        if status == StatusCode::UNAUTHORIZED {
            response
                .headers_mut()
                .insert(WWW_AUTHENTICATE, HeaderValue::from_static("Basic realm=\"kr dev\""));
        }
        response
    }
}
