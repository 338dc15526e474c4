//! Requests, before they get a server and a login.

use bytes::Bytes;
use hyper::Method;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// Encodes a name as a segment of a path, or as the value of a parameter.
pub fn segment(name: &str) -> String {
    let is_dots = name.bytes().all(|byte| byte == b'.');
    utf8_percent_encode(name, if is_dots { NON_ALPHANUMERIC } else { ESCAPED }).to_string()
}

/// Request to any server of a service.
pub struct Call {
    pub(crate) method: Method,
    /// Path below the URL of a service, with parameters.
    pub(crate) path: String,
    pub(crate) body: Bytes,
    /// True if the path belongs to another API of Apicurio.
    pub(crate) is_below_root: bool,
    /// False if each server gets only one attempt.
    pub(crate) is_retried: bool,
    /// True if every server has the path as soon as it has started.
    pub(crate) awaits_start: bool,
    /// Index of the only server to ask.
    pub(crate) server: Option<usize>,
}

impl Call {
    /// Creates a request that reads.
    pub fn get(path: String) -> Self {
        Self {
            method: Method::GET,
            path,
            body: Bytes::new(),
            is_below_root: false,
            is_retried: true,
            awaits_start: false,
            server: None,
        }
    }

    /// Creates a request that deletes.
    pub fn delete(path: String) -> Self {
        Self::new(Method::DELETE, path)
    }

    /// Creates a request without a body.
    pub fn new(method: Method, path: String) -> Self {
        Self { method, ..Self::get(path) }
    }

    /// Creates a request with a body of JSON.
    pub fn with_body(method: Method, path: String, body: &impl Serialize) -> Self {
        Self {
            method,
            body: serde_json::to_vec(body).expect("bodies have only string keys").into(),
            ..Self::get(path)
        }
    }

    /// Sends the request to another API of the server.
    pub fn below_root(self) -> Self {
        Self { is_below_root: true, ..self }
    }

    /// Repeats the request while the web server of the service answers that it does not know the path.
    pub fn awaiting_start(self) -> Self {
        Self { awaits_start: true, ..self }
    }

    /// Gives each server only one attempt.
    pub fn once(self) -> Self {
        Self { is_retried: false, ..self }
    }

    /// Gives only this server one attempt.
    pub fn once_at(self, server: usize) -> Self {
        Self { server: Some(server), ..self.once() }
    }

    /// Returns the method, and the segments of the path.
    pub fn route(&self) -> (&str, Vec<&str>) {
        let path = self.path.split('?').next().unwrap_or_default();
        (self.method.as_str(), path.split('/').skip(1).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_stay_one_segment() {
        assert_eq!([":.c:a/b ?.proto", ".."].map(segment), ["%3A.c%3Aa%2Fb%20%3F.proto", "%2E%2E"]);
    }
}
