//! Token endpoint of `--secure oauth`: the client credentials grant of RFC 6749, over HTTP.
//!
//! `POST /token` exchanges the name and the password of a user for a JWT signed with ES256. `GET /jwks` returns the
//! public key. Each connection serves one request.

use std::io;
use std::net::TcpListener;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use kr_node::Level;
use ring::digest::{SHA256, digest};
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::{Semaphore, watch};

use super::files::{self, SecurityDir};
use crate::cluster_dir::ClusterDir;
use crate::error::UpError;
use crate::logs;
use crate::secure_properties::{AUDIENCE, ISSUER};
use crate::spec::is_valid_name;

const KEY_ID: &str = "kr-dev";
const TOKEN_LIFETIME: Duration = Duration::from_secs(3600);
const REQUEST_MAX_BYTES: u64 = 16 << 10;
const MAX_HEADERS: usize = 64;
/// Maximum time for one connection.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of open connections per socket. More wait in the backlog.
const MAX_CONNECTIONS: usize = 64;
/// Pause after a failed `accept`, for example without free file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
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

/// Parts of an HTTP request that the endpoint uses.
#[derive(Debug, Default)]
struct Request {
    method: String,
    path: String,
    authorization: Option<String>,
    body: String,
}

/// HTTP status line and body.
type Response = (&'static str, Value);

impl TokenEndpoint {
    /// Reads or creates the signing key, and writes the key set for the brokers. The key is kept, so that tokens stay
    /// valid after a restart.
    pub(crate) fn open(cluster_dir: &ClusterDir) -> Result<Self, UpError> {
        let dir = SecurityDir::of(cluster_dir);
        let path = dir.path().join("token.key");
        if !path.exists() {
            files::write_private(&path, &rcgen::KeyPair::generate()?.serialize_pem())?;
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
        files::write_public(&dir.key_set(), &endpoint.key_set().to_string())?;
        Ok(endpoint)
    }

    /// Answers requests on these sockets until the cluster ends.
    pub(crate) fn spawn<End: Send + Sync + 'static>(
        self,
        sockets: Vec<TcpListener>,
        ended: &watch::Sender<Option<End>>,
    ) -> io::Result<()> {
        let endpoint = Arc::new(self);
        for socket in sockets {
            socket.set_nonblocking(true)?;
            let serving = endpoint.clone().serve(tokio::net::TcpListener::from_std(socket)?);
            let mut ended = ended.subscribe();
            tokio::spawn(async move {
                tokio::select! {
                    () = serving => {}
                    _ = ended.changed() => {}
                }
            });
        }
        Ok(())
    }

    async fn serve(self: Arc<Self>, socket: tokio::net::TcpListener) {
        let slots = Arc::new(Semaphore::new(MAX_CONNECTIONS));
        while let Ok(slot) = slots.clone().acquire_owned().await {
            let Ok((stream, _)) = socket.accept().await else {
                tokio::time::sleep(ACCEPT_PAUSE).await;
                continue;
            };
            let endpoint = self.clone();
            tokio::spawn(async move {
                // A client that is too slow or has left needs no answer.
                let _ = tokio::time::timeout(REQUEST_TIMEOUT, endpoint.exchange(stream)).await;
                drop(slot);
            });
        }
    }

    async fn exchange(&self, mut stream: TcpStream) -> io::Result<()> {
        let mut bytes = Vec::new();
        let mut limited = (&mut stream).take(REQUEST_MAX_BYTES);
        let (status, body) = loop {
            let is_at_end = limited.read_buf(&mut bytes).await? == 0;
            match parse(&bytes) {
                Ok(Some(request)) => break self.answer(&request),
                Ok(None) if !is_at_end => {}
                _ => break ("400 Bad Request", json!({ "error": "invalid_request" })),
            }
        };
        let body = body.to_string();
        let head = "Content-Type: application/json\r\nCache-Control: no-store\r\nConnection: close";
        let response = format!("HTTP/1.1 {status}\r\n{head}\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        stream.write_all(response.as_bytes()).await
    }

    fn answer(&self, request: &Request) -> Response {
        match (request.method.as_str(), request.path.as_str()) {
            ("GET", "/jwks") => ("200 OK", self.key_set()),
            ("POST", "/token") if request.field("grant_type") != Some("client_credentials") => {
                self.log_refusal("grant_type is not client_credentials".to_owned());
                ("400 Bad Request", json!({ "error": "unsupported_grant_type" }))
            }
            ("POST", "/token") => match self.authenticate(request) {
                Ok(user) => self.issue(&user),
                Err(cause) => {
                    self.log_refusal(cause);
                    ("401 Unauthorized", json!({ "error": "invalid_client" }))
                }
            },
            _ => ("404 Not Found", json!({ "error": "use POST /token or GET /jwks" })),
        }
    }

    /// Returns the user, or the cause of the refusal.
    fn authenticate(&self, request: &Request) -> Result<String, String> {
        let (user, secret) = request.credentials().ok_or("the request has no client id and secret")?;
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

    fn issue(&self, user: &str) -> Response {
        let (now, lifetime) = (UNIX_EPOCH.elapsed().unwrap_or_default().as_secs(), TOKEN_LIFETIME.as_secs());
        let header = json!({ "alg": "ES256", "typ": "JWT", "kid": KEY_ID });
        let claims =
            json!({ "iss": ISSUER, "aud": AUDIENCE, "sub": user, "iat": now, "exp": now + lifetime });
        let signed = [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let Ok(signature) = self.key.sign(&SystemRandom::new(), signed.as_bytes()) else {
            return ("500 Internal Server Error", json!({ "error": "server_error" }));
        };
        let token = format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature));
        ("200 OK", json!({ "access_token": token, "token_type": "Bearer", "expires_in": lifetime }))
    }

    fn key_set(&self) -> Value {
        // The public key is a format byte followed by the two coordinates.
        let (x, y) = self.key.public_key().as_ref()[1..].split_at(32);
        let (x, y) = (URL_SAFE_NO_PAD.encode(x), URL_SAFE_NO_PAD.encode(y));
        json!({ "keys": [{ "kty": "EC", "crv": "P-256", "alg": "ES256", "use": "sig", "kid": KEY_ID, "x": x, "y": y }] })
    }

    fn log_refusal(&self, cause: String) {
        let mut logged = self.logged.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        logged.retain(|(_, time)| time.elapsed() < LOG_INTERVAL);
        if logged.len() < MAX_LOG_LINES && logged.iter().all(|(known, _)| *known != cause) {
            let line = format!("login failed at the token endpoint: {cause}");
            logs::sink(&self.cluster_dir.logs(), logs::SUPERVISOR)(Level::Warn, &line);
            logged.push((cause, std::time::Instant::now()));
        }
    }
}

impl Request {
    /// Returns a field of the form. Valid names and secrets contain nothing that a client would encode.
    fn field(&self, name: &str) -> Option<&str> {
        self.body.trim().split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
    }

    /// Returns the client id and secret from the header or from the form.
    fn credentials(&self) -> Option<(String, String)> {
        let Some(header) = &self.authorization else {
            return Some((self.field("client_id")?.to_owned(), self.field("client_secret")?.to_owned()));
        };
        let (_, encoded) =
            header.split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("basic"))?;
        let decoded = String::from_utf8(STANDARD.decode(encoded.trim()).ok()?).ok()?;
        decoded.split_once(':').map(|(user, secret)| (user.to_owned(), secret.to_owned()))
    }
}

/// Parses a request. Returns `None` if it is incomplete.
fn parse(bytes: &[u8]) -> Result<Option<Request>, httparse::Error> {
    let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
    let mut head = httparse::Request::new(&mut headers);
    let httparse::Status::Complete(start) = head.parse(bytes)? else { return Ok(None) };
    let header = |name: &str| {
        let found = head.headers.iter().find(|header| header.name.eq_ignore_ascii_case(name));
        found.map(|header| String::from_utf8_lossy(header.value).trim().to_owned())
    };
    let length = header("content-length").map_or(Ok(0), |length| length.parse::<usize>());
    let Some(body) = bytes[start..].get(..length.map_err(|_| httparse::Error::HeaderValue)?) else {
        return Ok(None);
    };
    Ok(Some(Request {
        method: head.method.unwrap_or_default().to_owned(),
        path: head.path.unwrap_or_default().to_owned(),
        authorization: header("authorization"),
        body: String::from_utf8_lossy(body).into_owned(),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn request_is_complete_only_with_its_whole_body() {
        let request = b"POST /token HTTP/1.1\r\nContent-Length: 3\r\n\r\na=b";
        for end in 0..request.len() {
            assert!(parse(&request[..end]).expect("a valid start").is_none(), "{end}");
        }
        assert_eq!(parse(request).expect("valid").expect("complete").field("a"), Some("b"));
        assert!(parse(b"POST /token HTTP/1.1\r\nContent-Length: -1\r\n\r\n").is_err());
    }

    #[test]
    fn only_a_user_with_its_password_gets_a_token() {
        let root = tempfile::tempdir().expect("a directory");
        let cluster_dir = ClusterDir::of(root.path(), "dev");
        cluster_dir.create().expect("created");
        let endpoint = TokenEndpoint::open(&cluster_dir).expect("opened");
        let password = files::secret(&SecurityDir::of(&cluster_dir).password("bob")).expect("written");
        let status = |user: &str, secret: &str| {
            let body = format!("grant_type=client_credentials&client_id={user}&client_secret={secret}");
            let (method, path) = ("POST".to_owned(), "/token".to_owned());
            endpoint.answer(&Request { method, path, authorization: None, body }).0
        };
        assert_eq!(status("bob", &password), "200 OK");
        for (user, secret) in [("bob", ""), ("eve", password.as_str()), ("../users/bob", password.as_str())] {
            assert_eq!(status(user, secret), "401 Unauthorized", "{user}");
        }
    }
}
