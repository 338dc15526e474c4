//! Requests tokens from an OAuth 2 endpoint over `https:` or `http:`. Supports client credentials (RFC 6749, 4.4), with
//! a secret or an assertion, and the exchange of an assertion for a token (RFC 7523). Temporary failures are retried.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hyper::body::Bytes;
use hyper::header::{ACCEPT, AUTHORIZATION, CACHE_CONTROL, CONTENT_TYPE, HeaderValue};
use hyper::{Request, StatusCode, Uri};
use serde::Deserialize;
use serde_json::Value;
use tokio::time::timeout;

use super::http::{self, HttpError};
use super::sasl::assertion::Assertion;
use super::sasl::oauth::Token;
use super::sasl::strimzi::StrimziClient;
use super::tls::Tls;
use crate::options::Options;
use crate::options::secret::{HIDDEN, Secret};
use crate::security_error::TokenFailure;

/// Pauses before the retries of a request, in milliseconds.
const PAUSES_MS: [u64; 4] = [100, 200, 400, 800];

/// Maximum time for a request with its retries.
const LIMIT: Duration = Duration::from_secs(10);

/// Maximum size of a response in bytes.
const MAX_ANSWER_BYTES: usize = 256 * 1024;

/// Type of an assertion that replaces the client secret.
pub(super) const JWT_ASSERTION: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

/// Token endpoint and the identity to use.
#[derive(Clone, Debug)]
pub struct Endpoint {
    /// URL of the endpoint.
    pub url: Uri,
    /// Identity of the client.
    pub client: OauthClient,
    /// Scope of the token.
    pub scope: Option<String>,
    /// TLS settings for `https:`.
    pub tls: Option<Tls>,
}

/// Identity of the client with its proof.
#[derive(Clone, Debug)]
pub enum OauthClient {
    /// Client id and secret.
    Secret {
        /// Client id.
        id: String,
        /// Client secret.
        secret: Secret,
        /// True if id, secret and scope are URL-encoded (RFC 6749). By default, Kafka's clients send them unchanged.
        is_encoded: bool,
    },
    /// Client id with an assertion instead of the secret.
    Asserted {
        /// Client id, unless the assertion contains it.
        id: Option<String>,
        /// Assertion of the client's identity.
        assertion: Assertion,
    },
    /// Assertion that is exchanged for a token.
    Grant(Assertion),
    /// Client with Strimzi's options.
    Strimzi(StrimziClient),
}

/// Content of a request for a token.
#[derive(Default)]
pub(super) struct TokenRequest {
    /// `NAME=VALUE` as they are sent.
    fields: Vec<String>,
    /// `ID:SECRET` for basic authentication.
    login: Option<String>,
    /// Values that errors must not show.
    secrets: Vec<String>,
    /// True to send no header `Accept`.
    pub(super) omits_accept: bool,
}

impl TokenRequest {
    /// Adds a field of the form.
    pub(super) fn add(&mut self, name: &str, value: &str) {
        self.fields.push(format!("{name}={}", form(value)));
    }

    /// Adds a field with a secret.
    pub(super) fn add_secret(&mut self, name: &str, value: &str) {
        self.add(name, value);
        self.secrets.extend([value.to_owned(), form(value)]);
    }

    /// Adds basic authentication.
    pub(super) fn log_in(&mut self, id: &str, secret: &str, encode: fn(&str) -> String) {
        self.login = Some(format!("{}:{}", encode(id), encode(secret)));
        self.secrets.extend([secret.to_owned(), encode(secret)]);
    }

    fn to_http(&self, url: &Uri) -> Result<Request<Bytes>, String> {
        let mut request = Request::post(url.clone())
            .header(CACHE_CONTROL, "no-cache")
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded");
        if !self.omits_accept {
            request = request.header(ACCEPT, "application/json");
        }
        if let Some(login) = &self.login {
            let mut value = HeaderValue::try_from(format!("Basic {}", STANDARD.encode(login)))
                .map_err(|_| "cannot encode the client id and secret".to_owned())?;
            value.set_sensitive(true);
            request = request.header(AUTHORIZATION, value);
        }
        request.body(Bytes::from(self.fields.join("&"))).map_err(|error| error.to_string())
    }
}

/// Reason why there is no token.
#[derive(Debug)]
pub struct TokenError {
    /// Kind of the failure.
    pub kind: TokenFailure,
    /// Description without secrets.
    pub reason: String,
}

impl From<String> for TokenError {
    fn from(reason: String) -> Self {
        Self { kind: TokenFailure::NoToken, reason }
    }
}

fn unavailable(reason: impl ToString) -> TokenError {
    TokenError { kind: TokenFailure::Unavailable, reason: reason.to_string() }
}

/// Parses the URL of an endpoint.
pub fn parse(url: &str) -> Result<Uri, &'static str> {
    let uri: Uri = url.trim().parse().map_err(|_| "it is not a valid URL")?;
    let is_http = matches!(uri.scheme_str(), Some("http" | "https"));
    let has_secret = uri.authority().is_some_and(|authority| authority.as_str().contains('@'));
    match (is_http, uri.host(), has_secret) {
        (false, _, _) | (_, None, _) => Err("use https://, http:// or file://"),
        (_, _, true) => Err("it must not contain credentials"),
        (true, Some(_), false) => Ok(uri),
    }
}

/// Requests a token.
pub async fn request_token(endpoint: &Endpoint, options: &Options) -> Result<Token, TokenError> {
    let attempts = async {
        for pause_ms in PAUSES_MS {
            match send_request(endpoint, options).await {
                Err(TokenError { kind: TokenFailure::Unavailable, reason }) => {
                    tracing::debug!(%reason, "retry the token request");
                    tokio::time::sleep(Duration::from_millis(pause_ms)).await;
                }
                outcome => return outcome,
            }
        }
        send_request(endpoint, options).await
    };

    let limit = options.lengthened(LIMIT);
    timeout(limit, attempts)
        .await
        .unwrap_or_else(|_| Err(unavailable(format!("no token within {limit:.0?}"))))
}

/// Requests a token once, and records in the login history whether the endpoint accepted the credentials. Fails
/// without a request if that history forbids sending them again.
async fn send_request(endpoint: &Endpoint, options: &Options) -> Result<Token, TokenError> {
    let request = request(endpoint).await?;
    let url = endpoint.url.to_string();
    let history = match &endpoint.client {
        // Each request has a new signature, but the key stays the same.
        OauthClient::Asserted { id, assertion: Assertion::Signed(_) } => {
            options.logins.of((&url, id, &endpoint.scope))
        }
        OauthClient::Grant(Assertion::Signed(_)) => options.logins.of((&url, &endpoint.scope)),
        _ => options.logins.of((&url, &request.login, &request.fields)),
    };
    history.check(&url).map_err(|reason| TokenError { kind: TokenFailure::Rejected, reason })?;

    let sent =
        http::send(request.to_http(&endpoint.url)?, endpoint.tls.as_ref(), &options.tunnel, MAX_ANSWER_BYTES)
            .await;
    let response = sent.map_err(|error| match error {
        HttpError::Tls(error) => TokenError {
            kind: if error.is_temporary() { TokenFailure::Unavailable } else { TokenFailure::Tls },
            reason: error.describe_for("the token endpoint"),
        },
        other => unavailable(other),
    })?;

    let status = response.status();
    let body = response.into_body();
    if status.is_success() {
        history.record_success(&url);
        return Ok(token_of_json(&body)?);
    }

    let mut reason = refusal(status, &body);
    // Some servers repeat the request in their error.
    for secret in request.secrets.iter().filter(|secret| !secret.is_empty()) {
        reason = reason.replace(secret, HIDDEN);
    }
    if rejects_credentials(status, &body) {
        history.record_rejection(&url, &reason);
    }
    Err(TokenError {
        kind: if http::is_temporary(status) { TokenFailure::Unavailable } else { TokenFailure::Rejected },
        reason,
    })
}

/// Creates the request that Java's client sends.
pub(super) async fn request(endpoint: &Endpoint) -> Result<TokenRequest, String> {
    let mut request = TokenRequest::default();
    let mut encode: fn(&str) -> String = form;
    match &endpoint.client {
        OauthClient::Secret { id, secret, is_encoded } => {
            if !is_encoded {
                encode = str::to_owned;
            }
            request.add("grant_type", "client_credentials");
            request.log_in(id, secret.expose().trim(), encode);
        }
        OauthClient::Asserted { id, assertion } => {
            request.add("client_assertion_type", JWT_ASSERTION);
            request.add_secret("client_assertion", &assertion.text().await?);
            request.add("grant_type", "client_credentials");
            if let Some(id) = id {
                request.add("client_id", id);
            }
        }
        OauthClient::Grant(assertion) => {
            request.add("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer");
            request.add_secret("assertion", &assertion.text().await?);
        }
        OauthClient::Strimzi(client) => return client.request().await,
    }
    request.fields.extend(endpoint.scope.as_deref().map(|scope| format!("scope={}", encode(scope))));
    Ok(request)
}

#[cfg(test)]
impl TokenRequest {
    /// Returns the login and the body.
    pub(super) fn describe(&self) -> String {
        format!("{} {}", self.login.as_deref().unwrap_or("-"), self.fields.join("&"))
    }
}

/// Encodes a value of `application/x-www-form-urlencoded`.
pub(super) fn form(text: &str) -> String {
    let encode = |byte: u8| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'*' => char::from(byte).to_string(),
        b' ' => "+".to_owned(),
        other => format!("%{other:02X}"),
    };
    text.bytes().map(encode).collect()
}

/// Extracts the token from a response: `access_token`, or else `id_token` as in Java, or else `token`.
pub fn token_of_json(body: &[u8]) -> Result<Token, String> {
    let body = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body);
    let answer: Value = serde_json::from_slice(body).map_err(|_| "the response is not JSON".to_owned())?;
    let text = |name: &str| answer.get(name)?.as_str().map(str::trim).filter(|text| !text.is_empty());
    let token = ["access_token", "id_token", "token"].into_iter().find_map(text);
    let token = token.ok_or_else(|| "the response contains no access_token".to_owned())?;
    let seconds = answer["expires_in"].as_f64().or_else(|| text("expires_in")?.parse().ok());
    let lifetime = seconds.filter(|seconds| (0.0..1e9).contains(seconds));
    Token::new(token, lifetime.map(Duration::from_secs_f64))
}

/// Returns true if the endpoint has checked the credentials (RFC 6749, 5.2). Other errors may be those of a gateway.
fn rejects_credentials(status: StatusCode, body: &[u8]) -> bool {
    let body: Value = serde_json::from_slice(body).unwrap_or_default();
    status == StatusCode::UNAUTHORIZED
        || matches!(body["error"].as_str(), Some("invalid_client" | "invalid_grant" | "unauthorized_client"))
            && !http::is_temporary(status)
}

fn refusal(status: StatusCode, body: &[u8]) -> String {
    #[derive(Deserialize)]
    struct Refusal {
        error: String,
        error_description: Option<String>,
    }
    let reason: Option<Refusal> = serde_json::from_slice(body).ok();
    let reason = reason.map(|reason| match reason.error_description {
        Some(description) => format!(": {} ({description})", reason.error),
        None => format!(": {}", reason.error),
    });
    format!("the response is {status}{}", reason.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_are_validated() {
        assert_eq!(parse("https://idp:8443/token?x=1").unwrap().port_u16(), Some(8443));
        for wrong in ["ftp://x/y", "idp/token", "https://user:geheim@idp/token", "", "https://"] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn values_are_encoded_for_forms() {
        assert_eq!(form("a b&c=ä:"), "a+b%26c%3D%C3%A4%3A");
    }

    #[test]
    fn tokens_are_read_from_responses() {
        let token =
            token_of_json(br#"{"access_token":"abc","token_type":"Bearer","expires_in":300}"#).unwrap();
        assert_eq!(token.value.expose(), "abc");
        assert!(token_of_json(b"{}").is_err());
        assert_eq!(
            refusal(
                hyper::StatusCode::UNAUTHORIZED,
                br#"{"error":"invalid_client","error_description":"no"}"#
            ),
            "the response is 401 Unauthorized: invalid_client (no)"
        );
    }

    #[test]
    fn access_token_is_preferred_and_its_lifetime_may_be_text() {
        for (body, value, is_fresh) in [
            (r#"{"id_token":"id","access_token":"a","token":{},"expires_in":"3599"}"#, "a", true),
            (r#"{"access_token":"","id_token":"id","expires_in":"5"}"#, "id", false),
            (r#"{"access_token":null,"token":"t","expires_in":"soon"}"#, "t", true),
        ] {
            let token = token_of_json(body.as_bytes()).unwrap();
            assert_eq!((token.value.expose(), token.is_fresh()), (value, is_fresh), "{body}");
        }
        assert_eq!(token_of_json(b"<html>").unwrap_err(), "the response is not JSON");
    }
}
