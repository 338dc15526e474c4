//! Token endpoint of `--secure oauth`: the client credentials grant of RFC 6749, over HTTP.
//!
//! `POST /token` exchanges the name and the password of a user for a JWT signed with ES256. `GET /jwks` returns the
//! public key. Each connection serves one request.

use std::net::TcpListener;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use kr_node::Level;
use kr_registry_server::http::header::{AUTHORIZATION, CACHE_CONTROL, CONNECTION, HeaderValue};
use kr_registry_server::http::{self, Limits, Request, Response, StatusCode};
use ring::digest::{SHA256, digest};
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use serde_json::{Value, json};
use tokio::sync::watch;

use super::files::{self, SecurityDir};
use crate::cluster_dir::ClusterDir;
use crate::error::UpError;
use crate::logs;
use crate::names::{SUPERVISOR, TOKEN_KEY_FILE};
use crate::spec::is_valid_name;
use crate::spec::secure_properties::{AUDIENCE, ISSUER};

const KEY_ID: &str = "kr-dev";
const TOKEN_LIFETIME: Duration = Duration::from_secs(3600);
/// Minimum interval between two log lines with the same text.
const LOG_INTERVAL: Duration = Duration::from_secs(60);
/// Maximum number of different log lines in that interval.
const MAX_LOG_LINES: usize = 32;

/// Issuer of the tokens of one cluster.
pub(crate) struct TokenEndpoint {
    cluster_dir: ClusterDir,
    key: EcdsaKeyPair,
    /// Recent refusals, with the time at which each was logged.
    logged: std::sync::Mutex<Vec<(String, std::time::Instant)>>,
}

impl http::Service for TokenEndpoint {
    const LIMITS: Limits = Limits::with_body_bytes(16 << 10);

    type Session = ();

    async fn answer(&self, (): &(), request: Request) -> Response {
        response(self.decide(&request))
    }

    fn refusal(&self, status: StatusCode, _: &str) -> Response {
        response((status, json!({ "error": "invalid_request" })))
    }
}

impl TokenEndpoint {
    /// Reads or creates the signing key, and writes the key set for the brokers. The key is kept, so that tokens stay
    /// valid after a restart.
    pub(crate) fn open(cluster_dir: &ClusterDir) -> Result<Self, UpError> {
        let dir = SecurityDir::of(cluster_dir);
        let path = dir.path().join(TOKEN_KEY_FILE);
        if !path.exists() {
            dir.write_private(
                &path,
                &rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?.serialize_pem(),
            )?;
        }
        let unusable = |why: String| UpError::State { path: path.clone(), why };
        let pem =
            rcgen::KeyPair::from_pem(&files::read(&path)?).map_err(|error| unusable(error.to_string()))?;
        let key = EcdsaKeyPair::from_pkcs8(
            &ECDSA_P256_SHA256_FIXED_SIGNING,
            pem.serialized_der(),
            &SystemRandom::new(),
        )
        .map_err(|error| unusable(error.to_string()))?;
        let endpoint = Self { cluster_dir: cluster_dir.clone(), key, logged: Default::default() };
        dir.write_public(&dir.key_set(), &endpoint.key_set().to_string())?;
        Ok(endpoint)
    }

    /// Answers requests on these sockets until the cluster ends.
    pub(crate) fn spawn<End: Send + Sync + 'static>(
        self,
        sockets: Vec<TcpListener>,
        ended: &watch::Sender<Option<End>>,
    ) {
        let endpoint = Arc::new(self);
        for socket in sockets {
            let serving = http::serve(endpoint.clone(), socket);
            let mut ended = ended.subscribe();
            tokio::spawn(async move {
                tokio::select! {
                    _ = serving => {}
                    _ = ended.changed() => {}
                }
            });
        }
    }

    fn decide(&self, request: &Request) -> (StatusCode, Value) {
        match (request.method().as_str(), request.uri().path()) {
            ("GET", "/jwks") => (StatusCode::OK, self.key_set()),
            ("POST", "/token") if field(request, "grant_type") != Some("client_credentials") => {
                self.log_refusal("grant_type is not client_credentials".to_owned());
                (StatusCode::BAD_REQUEST, json!({ "error": "unsupported_grant_type" }))
            }
            ("POST", "/token") => match self.authenticate(request) {
                Ok(user) => self.issue(&user),
                Err(cause) => {
                    self.log_refusal(cause);
                    (StatusCode::UNAUTHORIZED, json!({ "error": "invalid_client" }))
                }
            },
            _ => (StatusCode::NOT_FOUND, json!({ "error": "use POST /token or GET /jwks" })),
        }
    }

    /// Returns the user, or the cause of the refusal.
    fn authenticate(&self, request: &Request) -> Result<String, String> {
        let (user, secret) = credentials(request).ok_or("the request has no client id and secret")?;
        // The name becomes part of a path and of a log line.
        if !is_valid_name(&user) {
            return Err("the client id is not a valid user name".to_owned());
        }
        let password = files::read(&SecurityDir::of(&self.cluster_dir).password(&user))
            .map_err(|_| format!("unknown client id \"{user}\""))?;
        // Comparing hashes keeps the time independent of the password.
        if digest(&SHA256, password.as_bytes()).as_ref() != digest(&SHA256, secret.as_bytes()).as_ref() {
            return Err(format!("wrong secret for client id \"{user}\""));
        }
        Ok(user)
    }

    fn issue(&self, user: &str) -> (StatusCode, Value) {
        let now = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        let lifetime = TOKEN_LIFETIME.as_secs();
        let header = json!({ "alg": "ES256", "typ": "JWT", "kid": KEY_ID });
        let claims =
            json!({ "iss": ISSUER, "aud": AUDIENCE, "sub": user, "iat": now, "exp": now + lifetime });

        let signed = [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let Ok(signature) = self.key.sign(&SystemRandom::new(), signed.as_bytes()) else {
            return (StatusCode::INTERNAL_SERVER_ERROR, json!({ "error": "server_error" }));
        };
        let token = format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature));
        (StatusCode::OK, json!({ "access_token": token, "token_type": "Bearer", "expires_in": lifetime }))
    }

    fn key_set(&self) -> Value {
        // The public key is a format byte followed by the two coordinates.
        let (x, y) = self.key.public_key().as_ref()[1..].split_at(32);
        let x = URL_SAFE_NO_PAD.encode(x);
        let y = URL_SAFE_NO_PAD.encode(y);
        json!({ "keys": [{ "kty": "EC", "crv": "P-256", "alg": "ES256", "use": "sig", "kid": KEY_ID, "x": x, "y": y }] })
    }

    fn log_refusal(&self, cause: String) {
        let mut logged = self.logged.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        logged.retain(|(_, time)| time.elapsed() < LOG_INTERVAL);
        if logged.len() < MAX_LOG_LINES && logged.iter().all(|(known, _)| *known != cause) {
            let line = format!("authentication failed at the token endpoint: {cause}");
            logs::sink(&self.cluster_dir, SUPERVISOR)(Level::Warn, &line);
            logged.push((cause, std::time::Instant::now()));
        }
    }
}

/// Returns a field of the form. Valid names and secrets contain nothing that a client would encode.
fn field<'a>(request: &'a Request, name: &str) -> Option<&'a str> {
    let form = std::str::from_utf8(request.body()).ok()?;
    form.trim().split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
}

/// Returns the client id and secret from the header or from the form.
fn credentials(request: &Request) -> Option<(String, String)> {
    if request.headers().contains_key(AUTHORIZATION) {
        return http::basic_credentials(request.headers());
    }
    Some((field(request, "client_id")?.to_owned(), field(request, "client_secret")?.to_owned()))
}

fn response((status, body): (StatusCode, Value)) -> Response {
    let mut response = http::response(status, "application/json", body.to_string());
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_user_with_its_password_gets_a_token() {
        let root = tempfile::tempdir().expect("a directory");
        let cluster_dir = ClusterDir::of(root.path(), "dev");
        cluster_dir.create().expect("created");
        let endpoint = TokenEndpoint::open(&cluster_dir).expect("opened");
        let password = SecurityDir::of(&cluster_dir)
            .secret(&SecurityDir::of(&cluster_dir).password("bob"))
            .expect("written");
        let status = |user: &str, secret: &str| {
            let body = format!("grant_type=client_credentials&client_id={user}&client_secret={secret}");
            let mut request = Request::new(body.into());
            *request.method_mut() = "POST".parse().expect("a method");
            *request.uri_mut() = "/token".parse().expect("a path");
            endpoint.decide(&request).0
        };
        assert_eq!(status("bob", &password), StatusCode::OK);
        for (user, secret) in [("bob", ""), ("eve", password.as_str()), ("../users/bob", password.as_str())] {
            assert_eq!(status(user, secret), StatusCode::UNAUTHORIZED, "{user}");
        }
    }
}
