//! Errors for requests that got no response or a rejection: the meaning of each HTTP status, and advice for the user.

use std::time::Duration;

use bytes::Bytes;
use hyper::header::LOCATION;
use hyper::{Response, StatusCode};
use kr_client::connection::SecurityError;
use kr_client::connection::http::{self, HttpError};
use kr_client::options::registry::RegistryUrl;
use kr_client::options::secret::redact;
use kr_text::duration::show_duration;

use crate::api::{ErrorBody, code};
use crate::error::{Error, ErrorKind};
use crate::login::Login;

/// Number of characters that an error quotes of the registry's message.
const MAX_MESSAGE_CHARS: usize = 1000;

pub(crate) const CHECK_URL: &str = "check scheme, port and path of schema.registry.url";

pub(crate) fn shortened(message: &str) -> String {
    kr_text::shorten::shorten(message, MAX_MESSAGE_CHARS)
}

pub(crate) fn timed_out(url: &RegistryUrl, after: Duration) -> Error {
    let message = format!("the schema registry {url} did not respond within {}", show_duration(after));
    Error::new(ErrorKind::TimedOut, message)
        .with_hint("check the registry, or allow more time with --timeout")
        .with_unknown_outcome()
}

/// Joins the errors of all servers.
pub(crate) fn combined(failures: Vec<Error>) -> Error {
    let join = |first: Error, next: Error| Error {
        message: format!("{}; {}", first.message, next.message),
        ..first
    };
    failures
        .into_iter()
        .reduce(join)
        .unwrap_or_else(|| Error::new(ErrorKind::Config, "schema.registry.url is empty"))
}

pub(crate) fn without_response(url: &RegistryUrl, error: HttpError) -> Error {
    match error {
        HttpError::Connect(reason) => {
            let message = format!("the schema registry {url} is unreachable: {reason}");
            Error::new(ErrorKind::Unreachable, message)
                .with_hint("check schema.registry.url, and that the registry is running")
        }
        HttpError::Tls(error) => {
            let (kind, hint) = match &error {
                SecurityError::Interrupted { .. } => (ErrorKind::Unreachable, None),
                SecurityError::ClosedDuringTls => {
                    (ErrorKind::Unreachable, Some("if the registry has no TLS, use http://"))
                }
                SecurityError::NoTls { .. } => {
                    (ErrorKind::Tls, Some("if the registry has no TLS, use http://"))
                }
                SecurityError::CertificateRefused { .. } => (
                    ErrorKind::NotAuthenticated,
                    Some("set schema.registry.ssl.keystore.location to a client certificate that it trusts"),
                ),
                SecurityError::UnknownAuthority { .. } | SecurityError::OtherAuthority { .. } => (
                    ErrorKind::Tls,
                    Some("set schema.registry.ssl.truststore.location to a file with that authority"),
                ),
                SecurityError::WrongHost { .. } => {
                    (ErrorKind::Tls, Some("use a host name from the certificate in schema.registry.url"))
                }
                _ => (ErrorKind::Tls, None),
            };
            Error {
                kind,
                message: format!("the schema registry {url}: {}", error.describe_for("the registry")),
                hint: hint.map(str::to_owned),
                may_have_been_done: matches!(error, SecurityError::Interrupted { .. }),
            }
        }
        HttpError::Interrupted(reason) => {
            let message = format!("the schema registry {url} sent no complete response: {reason}");
            Error::new(ErrorKind::Unreachable, message).with_hint(CHECK_URL).with_unknown_outcome()
        }
        HttpError::NotHttp => {
            let hint = if url.is_tls() {
                CHECK_URL
            } else {
                "if the registry has TLS, use https://; also check the port"
            };
            Error::new(ErrorKind::InvalidResponse, format!("the response of {url} is not HTTP"))
                .with_hint(hint)
        }
        error @ HttpError::TooLarge(_) => {
            Error::new(ErrorKind::InvalidSchema, format!("the schema registry {url}: {error}"))
                .with_unknown_outcome()
        }
    }
}

pub(crate) fn rejection(url: &RegistryUrl, login: &Login, response: &Response<Bytes>) -> Error {
    let status = response.status();
    let body: Option<ErrorBody> = serde_json::from_slice(response.body()).ok();
    let detail =
        body.as_ref().map(|body| format!(": {} (error {})", shortened(&body.message), body.error_code));
    let answered = |kind| {
        Error::new(
            kind,
            format!("the schema registry {url} answered {status}{}", detail.as_deref().unwrap_or_default()),
        )
    };
    match (status, &body) {
        (StatusCode::UNAUTHORIZED, _) => answered(ErrorKind::NotAuthenticated).with_hint(login.advice()),
        (StatusCode::FORBIDDEN, _) => {
            answered(ErrorKind::Forbidden).with_hint("check the rights of this user in the registry")
        }
        (StatusCode::PROXY_AUTHENTICATION_REQUIRED, _) => answered(ErrorKind::NotAuthenticated)
            .with_hint("the HTTP proxy requires a login, which is not supported; use proxy.command instead"),
        (StatusCode::TOO_MANY_REQUESTS, _) => answered(ErrorKind::Failing),
        _ if http::is_temporary(status) => answered(ErrorKind::Failing).with_unknown_outcome(),
        _ if status.is_redirection() => {
            let location = response
                .headers()
                .get(LOCATION)
                .and_then(|value| value.to_str().ok())
                .unwrap_or("another URL");
            let hint = format!(
                "it redirects to {}; redirects are not followed, so correct schema.registry.url",
                redact(location)
            );
            answered(ErrorKind::InvalidResponse).with_hint(hint)
        }
        // Apicurio 2 has the code 0 for a path or method that it lacks.
        (_, Some(body)) if ![0, code::UNKNOWN_PATH, 405].contains(&body.error_code) => {
            let message = format!("{} (error {})", shortened(&body.message), body.error_code);
            Error::new(ErrorKind::Rejected(body.error_code), message)
        }
        (StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED | StatusCode::NOT_IMPLEMENTED, _) => {
            answered(ErrorKind::Rejected(code::UNKNOWN_PATH))
                .with_hint(format!("{CHECK_URL}; the registry may also lack this feature"))
        }
        (_, Some(_)) => answered(ErrorKind::Rejected(status.as_u16().into())),
        (_, None) => answered(ErrorKind::InvalidResponse).with_hint(CHECK_URL),
    }
}
