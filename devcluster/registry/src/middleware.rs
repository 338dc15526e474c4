//! Step around each request, with which the cluster applies its fault rules and feeds its trace.

use std::net::{Ipv4Addr, SocketAddr};

use hyper::header::USER_AGENT;
use kr_client::BoxFuture;
use percent_encoding::percent_decode_str;

use crate::error::Code;
use crate::http::{Request, Response};

/// Function that gets each request. It returns the response, or `None` to close the connection. Its future is dropped if
/// the client leaves.
pub type Middleware = Box<dyn for<'a> Fn(Exchange<'a>) -> BoxFuture<'a, Option<Response>> + Send + Sync>;

/// Request whose login has been checked.
pub struct Exchange<'a> {
    /// The request. Its headers may contain credentials.
    pub request: &'a Request,
    /// Name of the user, if a password was accepted.
    pub user: Option<String>,
    /// True if the login has failed, so that `answer` only reports that.
    pub is_refused: bool,
    /// The work of the registry, which starts when it is awaited.
    pub answer: BoxFuture<'a, Response>,
}

impl Exchange<'_> {
    /// Returns the method and the decoded path, such as `GET /subjects`.
    pub fn line(&self) -> String {
        format!(
            "{} {}",
            self.request.method(),
            percent_decode_str(self.request.uri().path()).decode_utf8_lossy()
        )
    }

    /// Returns the first product in the header `User-Agent`, without its version.
    pub fn software(&self) -> Option<&str> {
        self.request.headers().get(USER_AGENT)?.to_str().ok()?.split(['/', ' ']).next()
    }

    /// Returns the address of the client.
    pub fn address(&self) -> SocketAddr {
        self.request.extensions().get().copied().unwrap_or((Ipv4Addr::UNSPECIFIED, 0).into())
    }
}

/// Creates the response for an HTTP status, or for an error code that starts with one.
pub fn error_response(code: u16, message: &str) -> Response {
    Code(code.into()).because(message).response()
}
