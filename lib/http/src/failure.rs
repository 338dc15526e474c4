//! Errors for requests that got no response or a rejection: the meaning of each HTTP status, and advice for the user.

use std::time::Duration;

use bytes::Bytes;
use hyper::header::LOCATION;
use hyper::{Response, StatusCode};
use kr_client::connection::SecurityError;
use kr_client::connection::http::{self, HttpError};
use kr_client::options::secret::redact;
use kr_client::options::service::{Service, ServiceUrl};
use kr_text::duration::show_duration;

use crate::api::{Api, ErrorBody};
use crate::error::{Error, ErrorKind, UNKNOWN_PATH};
use crate::login::Login;

/// Number of characters that an error quotes of the server's message.
const MAX_MESSAGE_CHARS: usize = 1000;

pub(crate) fn check_url(service: Service) -> String {
    format!("check scheme, port and path of {}", service.url_property())
}

pub(crate) fn shortened(message: &str) -> String {
    kr_text::shorten::shorten(message, MAX_MESSAGE_CHARS)
}

pub(crate) fn timed_out(service: Service, url: &ServiceUrl, after: Duration) -> Error {
    let message = format!("the {} {url} did not respond within {}", service.name(), show_duration(after));
    Error::new(ErrorKind::TimedOut, message)
        .with_hint(format!("check the {}, or allow more time with --timeout", service.noun()))
        .with_unknown_outcome()
}

/// Joins the errors of all servers.
pub(crate) fn combined(service: Service, failures: Vec<Error>) -> Error {
    let join = |first: Error, next: Error| Error {
        message: format!("{}; {}", first.message, next.message),
        ..first
    };
    let no_server = || Error::new(ErrorKind::Config, format!("{} is empty", service.url_property()));
    failures.into_iter().reduce(join).unwrap_or_else(no_server)
}

/// Converts a failure of the connection or of HTTP to an error with advice. The error tells whether the server may have
/// carried out the request.
pub(crate) fn without_response(service: Service, url: &ServiceUrl, error: HttpError) -> Error {
    let server = format!("the {} {url}", service.name());
    let noun = service.noun();
    match error {
        HttpError::Connect { reason, hint } => {
            let usual_hint = format!("check {}, and that the {noun} is running", service.url_property());
            Error::new(ErrorKind::Unreachable, format!("{server} is unreachable: {reason}"))
                .with_hint(hint.map_or(usual_hint, str::to_owned))
        }
        HttpError::Tls(error) => {
            let (kind, hint) = explain_tls(service, &error);
            Error {
                kind,
                message: format!("{server}: {}", error.describe_for(&format!("the {noun}"))),
                hint,
                may_have_been_done: matches!(error, SecurityError::Interrupted { .. }),
            }
        }
        HttpError::Interrupted(reason) => {
            let message = format!("{server} sent no complete response: {reason}");
            Error::new(ErrorKind::Unreachable, message).with_hint(check_url(service)).with_unknown_outcome()
        }
        HttpError::NotHttp => {
            let hint = if url.is_tls() {
                check_url(service)
            } else {
                format!("if the {noun} has TLS, use https://; also check the port")
            };
            Error::new(ErrorKind::InvalidResponse, format!("the response of {url} is not HTTP"))
                .with_hint(hint)
        }
        error @ HttpError::TooLarge(_) => {
            Error::new(ErrorKind::InvalidContent, format!("{server}: {error}")).with_unknown_outcome()
        }
    }
}

/// Returns the kind of a failed handshake, and advice.
fn explain_tls(service: Service, error: &SecurityError) -> (ErrorKind, Option<String>) {
    let without_tls = format!("if the {} has no TLS, use http://", service.noun());
    match error {
        SecurityError::Interrupted { .. } => (ErrorKind::Unreachable, None),
        SecurityError::ClosedDuringTls => (ErrorKind::Unreachable, Some(without_tls)),
        SecurityError::NoTls { .. } => (ErrorKind::Tls, Some(without_tls)),
        SecurityError::CertificateRefused { .. } => {
            let property = service.property("ssl.keystore.location");
            (
                ErrorKind::NotAuthenticated,
                Some(format!("set {property} to a client certificate that it trusts")),
            )
        }
        SecurityError::UnknownAuthority { .. } | SecurityError::OtherAuthority { .. } => {
            let property = service.property("ssl.truststore.location");
            (ErrorKind::Tls, Some(format!("set {property} to a file with that authority")))
        }
        SecurityError::WrongHost { .. } => (
            ErrorKind::Tls,
            Some(format!("use a host name from the certificate in {}", service.url_property())),
        ),
        _ => (ErrorKind::Tls, None),
    }
}

/// Returns the error for a 404 that does not come from the service itself. Its web server starts before it.
pub(crate) fn not_started(service: Service, url: &ServiceUrl, response: &Response<Bytes>) -> Option<Error> {
    let status = response.status();
    if status != StatusCode::NOT_FOUND || serde_json::from_slice::<ErrorBody>(response.body()).is_ok() {
        return None;
    }

    let message =
        format!("the {} {url} answered {status}: it is still starting, or the URL is wrong", service.name());
    let hint = format!("allow more time with --timeout, or {}", check_url(service));
    Some(Error::new(ErrorKind::Busy, message).with_hint(hint))
}

/// Converts an unsuccessful response to an error with advice. A special meaning in the API takes precedence over the status.
pub(crate) fn rejection(api: &Api, url: &ServiceUrl, login: &Login, response: &Response<Bytes>) -> Error {
    let service = api.service;
    let status = response.status();
    let body: Option<ErrorBody> = serde_json::from_slice(response.body()).ok();
    if let Some(error) = body.as_ref().and_then(|body| (api.rejection)(status, body)) {
        return error;
    }

    let detail =
        body.as_ref().map(|body| format!(": {} (error {})", shortened(&body.message), body.error_code));
    let answered = |kind| {
        let detail = detail.as_deref().unwrap_or_default();
        Error::new(kind, format!("the {} {url} answered {status}{detail}", service.name()))
    };
    match (status, &body) {
        (StatusCode::UNAUTHORIZED, _) => {
            answered(ErrorKind::NotAuthenticated).with_hint(login.advice(service))
        }
        (StatusCode::FORBIDDEN, _) => answered(ErrorKind::Forbidden)
            .with_hint(format!("check the permissions of this user in the {}", service.noun())),
        (StatusCode::PROXY_AUTHENTICATION_REQUIRED, _) => answered(ErrorKind::NotAuthenticated).with_hint(
            "the HTTP proxy requires authentication, which is not supported; use proxy.command instead",
        ),
        // Unlike after other temporary failures, the server has not carried out the request.
        (StatusCode::TOO_MANY_REQUESTS, _) => answered(ErrorKind::Failing),
        _ if http::is_temporary(status) => answered(ErrorKind::Failing).with_unknown_outcome(),
        _ if status.is_redirection() => {
            answered(ErrorKind::InvalidResponse).with_hint(redirect_hint(service, response))
        }
        (_, Some(body)) if !means_unknown_call(body.error_code) => {
            let message = format!("{} (error {})", shortened(&body.message), body.error_code);
            Error::new(ErrorKind::Rejected(body.error_code), message)
        }
        (StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED | StatusCode::NOT_IMPLEMENTED, _) => {
            answered(ErrorKind::Rejected(UNKNOWN_PATH)).with_hint(format!(
                "{}; the {} may also lack this feature",
                check_url(service),
                service.noun()
            ))
        }
        (_, Some(_)) => answered(ErrorKind::Rejected(status.as_u16().into())),
        (_, None) => answered(ErrorKind::InvalidResponse).with_hint(check_url(service)),
    }
}

/// Returns true if the code in an error body only means that the server lacks the path or the method.
fn means_unknown_call(error_code: i32) -> bool {
    const UNKNOWN_METHOD: i32 = 405;
    // Apicurio 2 has the code 0 for both.
    [0, UNKNOWN_PATH, UNKNOWN_METHOD].contains(&error_code)
}

/// Returns the advice for a redirect.
fn redirect_hint(service: Service, response: &Response<Bytes>) -> String {
    let location = response.headers().get(LOCATION).and_then(|value| value.to_str().ok());
    let location = redact(location.unwrap_or("another URL"));
    format!("it redirects to {location}; redirects are not followed, so correct {}", service.url_property())
}
