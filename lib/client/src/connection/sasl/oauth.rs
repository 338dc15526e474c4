//! SASL OAUTHBEARER (RFC 7628): the sources of tokens and the message exchange.
//!
//! A token can come from an endpoint that accepts client credentials (RFC 6749, 4.4), a file, a command, or the
//! configuration. For test clusters, this client can also create an unsecured token. Tokens are cached until shortly
//! before they expire. Their signature is checked only by the broker.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Deserialize;

use super::assertion::Assertion;
use super::exchange::ClientMessage;
use super::strimzi::{self, StrimziClient};
use crate::BoxFuture;
use crate::connection::tls::Tls;
use crate::connection::token_endpoint::{self, Endpoint, OauthClient, TokenError};
use crate::options::Options;
use crate::options::secret::{Secret, redact};
use crate::options::security::{LoginHandler, OauthOptions, TlsOptions};
use crate::options::strimzi::{EXTENSION_PREFIX, StrimziOptions};
use crate::security_error::{PrepareError, SecurityError};

const MECHANISM: &str = "OAUTHBEARER";

/// Time before its expiry from which on a token is no longer used, so that it does not expire in transit.
const EXPIRY_MARGIN: Duration = Duration::from_secs(30);

/// Lifetime of a cached token without an expiry date.
const DEFAULT_LIFETIME: Duration = Duration::from_secs(60);

/// Lifetime of an unsecured token, as in Java.
const UNSECURED: Duration = Duration::from_secs(3600);

/// Maximum size of a token in bytes.
const MAX_TOKEN_BYTES: u64 = 256 * 1024;

/// Token with its expiry time.
#[derive(Clone, Debug)]
pub struct Token {
    /// Token as sent to the broker.
    pub value: Secret,
    expires: SystemTime,
}

impl Token {
    /// Returns true if the token can still be used.
    pub fn is_fresh(&self) -> bool {
        SystemTime::now() + EXPIRY_MARGIN < self.expires
    }

    /// Creates a token. Its lifetime is `lifetime`, or the one in the token itself.
    pub fn new(value: &str, lifetime: Option<Duration>) -> Result<Self, String> {
        let value = value.trim();
        let is_clean = !value.is_empty() && value.bytes().all(|byte| (0x21..0x7F).contains(&byte));
        if !is_clean {
            return Err("the response is not a token".to_owned());
        }
        let expires = match lifetime {
            Some(lifetime) => SystemTime::now().checked_add(lifetime),
            None => expiry(value).and_then(|seconds| UNIX_EPOCH.checked_add(Duration::from_secs(seconds))),
        };
        let expires = expires.unwrap_or_else(|| SystemTime::now() + DEFAULT_LIFETIME + EXPIRY_MARGIN);
        Ok(Self { value: Secret::new(value), expires })
    }
}

/// Returns the claim `exp` of a JSON web token.
fn expiry(token: &str) -> Option<u64> {
    #[derive(Deserialize)]
    struct Claims {
        exp: f64,
    }
    let claims = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?.trim_end_matches('=')).ok()?;
    let claims: Claims = serde_json::from_slice(&claims).ok()?;
    (claims.exp >= 0.0).then_some(claims.exp as u64)
}

/// Source of tokens, and SASL extensions to send with them.
#[derive(Clone, Debug)]
pub struct TokenSource {
    from: From,
    extensions: Vec<(String, String)>,
}

#[derive(Clone, Debug)]
enum From {
    Endpoint(Endpoint),
    File(PathBuf),
    Command(String),
    Fixed(Secret),
    Unsecured(String),
}

impl TokenSource {
    /// Creates the source that the properties define.
    pub fn of(options: &OauthOptions) -> Result<Self, PrepareError> {
        let mut extensions = options.extensions.clone();
        if options.uses_strimzi() {
            let extension = |(name, value): (&str, &str)| {
                Some((name.strip_prefix(EXTENSION_PREFIX)?.to_owned(), value.to_owned()))
            };
            extensions = options.strimzi.entries().filter_map(extension).collect();
        }
        for (key, value) in &extensions {
            // Syntax of RFC 7628, section 3.1. `auth` is reserved for the token.
            let is_key =
                key != "auth" && !key.is_empty() && key.bytes().all(|byte| byte.is_ascii_alphabetic());
            let is_value = value.bytes().all(|byte| (0x20..0x7F).contains(&byte));
            if !is_key || !is_value {
                return Err(PrepareError::Store {
                    location: "the extensions of OAUTHBEARER".to_owned(),
                    reason: format!("\"{key}\" must consist of letters and have a plain text value"),
                });
            }
        }
        Ok(Self { from: Self::origin(options)?, extensions })
    }

    /// Selects the source of tokens. The first that is configured wins: a fixed token, a command, Strimzi's options, an
    /// endpoint or file, an unsecured token.
    fn origin(options: &OauthOptions) -> Result<From, PrepareError> {
        if let Some(token) = &options.token {
            return Ok(From::Fixed(token.clone()));
        }
        if let Some(command) = &options.command {
            return Ok(From::Command(command.clone()));
        }
        if options.uses_strimzi() {
            return of_strimzi(&options.strimzi);
        }

        // Without a handler class, Java creates an unsecured token even if there is an endpoint.
        let is_unsecured = options.handler == LoginHandler::Unset && options.unsecured_subject.is_some();
        if !is_unsecured && let Some(url) = &options.endpoint {
            if let Some(file) = kr_text::file_url::to_path(url) {
                return Ok(From::File(file.into()));
            }
            let (url, tls) = locate("sasl.oauthbearer.token.endpoint.url", url, &options.endpoint_tls)?;
            return Ok(From::Endpoint(Endpoint {
                url,
                client: client(options)?,
                scope: options.scope.clone(),
                tls,
            }));
        }

        match &options.unsecured_subject {
            Some(subject) => Ok(From::Unsecured(subject.clone())),
            None => Err(PrepareError::Missing {
                wanted: "sasl.oauthbearer.token.endpoint.url",
                reason: "OAUTHBEARER requires a source of tokens \
        (or sasl.oauthbearer.token.command, or sasl.oauthbearer.token)",
            }),
        }
    }

    /// Requests a token from the source.
    pub fn token<'a>(&'a self, options: &'a Options) -> BoxFuture<'a, Result<Token, SecurityError>> {
        Box::pin(async move {
            let got = self.request_token(options).await;
            got.map_err(|TokenError { kind, reason }| SecurityError::Token {
                source_of: self.describe(),
                reason,
                kind,
            })
        })
    }

    async fn request_token(&self, options: &Options) -> Result<Token, TokenError> {
        Ok(match &self.from {
            From::Endpoint(endpoint) => token_endpoint::request_token(endpoint, options).await?,
            From::File(file) => Token::new(&read_token_file(file).await?, None)?,
            From::Command(command) => of_command(command).await?,
            From::Fixed(token) => Token::new(token.expose(), None)?,
            From::Unsecured(subject) => Token::new(&unsecured(subject, SystemTime::now()), Some(UNSECURED))?,
        })
    }

    fn describe(&self) -> String {
        match &self.from {
            From::Endpoint(endpoint) => redact(&endpoint.url.to_string()).into_owned(),
            From::File(file) => file.display().to_string(),
            From::Command(_) => "sasl.oauthbearer.token.command".to_owned(),
            From::Fixed(_) => "sasl.oauthbearer.token".to_owned(),
            From::Unsecured(_) => "this client".to_owned(),
        }
    }

    /// Starts an authentication with a token.
    pub fn begin(&self, token: &Token) -> Exchange {
        Exchange::new(token.value.expose(), &self.extensions)
    }
}

/// Parses the URL in a setting, and prepares TLS if it needs that.
fn locate(setting: &str, url: &str, tls: &TlsOptions) -> Result<(hyper::Uri, Option<Tls>), PrepareError> {
    let url = token_endpoint::parse(url).map_err(|reason| PrepareError::Store {
        location: format!("{setting} {}", redact(url)),
        reason: reason.to_owned(),
    })?;
    let tls = (url.scheme_str() == Some("https")).then(|| Tls::prepare(tls)).transpose()?;
    Ok((url, tls))
}

fn of_strimzi(options: &StrimziOptions) -> Result<From, PrepareError> {
    const ENDPOINT: &str = "oauth.token.endpoint.uri";
    if let Some(file) = options.get("oauth.access.token.location") {
        return Ok(From::File(PathBuf::from(file)));
    }
    if let Some(token) = options.get("oauth.access.token") {
        return Ok(From::Fixed(Secret::new(token)));
    }
    let url = options.get(ENDPOINT).ok_or_else(|| strimzi::missing(ENDPOINT))?;
    let (url, tls) = locate(ENDPOINT, url, &strimzi::tls_options(options))?;
    Ok(From::Endpoint(Endpoint {
        url,
        client: OauthClient::Strimzi(StrimziClient::of(options)?),
        scope: None,
        tls,
    }))
}

/// Selects the identity for the token endpoint. As in Java, an assertion takes precedence over a secret if it is in a
/// file or has the property for its issuer.
fn client(options: &OauthOptions) -> Result<OauthClient, PrepareError> {
    let missing = |wanted, reason| PrepareError::Missing { wanted, reason };
    let id = options.client_id.clone();
    let assertion = Assertion::of(&options.assertion)?;
    if options.assertion.is_grant {
        let wanted = "sasl.oauthbearer.assertion.private.key.file or sasl.oauthbearer.assertion.file";
        let assertion = assertion.ok_or_else(|| missing(wanted, "JwtBearerJwtRetriever requires it"))?;
        return Ok(OauthClient::Grant(assertion));
    }

    let is_selected = options.assertion.file.is_some() || options.assertion.issuer.is_some();
    if let Some(assertion) = assertion
        && (is_selected || options.client_secret.is_none())
    {
        return Ok(OauthClient::Asserted { id, assertion });
    }

    let needed = "the token endpoint requires it";
    Ok(OauthClient::Secret {
        id: id.ok_or_else(|| missing("the client id (clientId in sasl.jaas.config)", needed))?,
        secret: (options.client_secret.clone())
            .ok_or_else(|| missing("the client secret (clientSecret in sasl.jaas.config)", needed))?,
        is_encoded: options.encode_credentials,
    })
}

/// Reads a file with a token or an assertion.
pub(super) async fn read_token_file(file: &Path) -> Result<String, String> {
    let file = file.to_owned();
    let read = tokio::task::spawn_blocking(move || kr_text::file::read_at_most(&file, MAX_TOKEN_BYTES));
    let bytes = read.await.map_err(|error| error.to_string())?.map_err(|error| error.to_string())?;
    kr_text::file::decode(bytes).map_err(|error| error.to_string())
}

/// Runs a shell command. Its output is the token, or JSON with the token in `token` or `access_token`.
async fn of_command(command: &str) -> Result<Token, String> {
    let mut shell = tokio::process::Command::from(kr_os::process::shell(command));
    shell.stdin(std::process::Stdio::null()).stderr(std::process::Stdio::inherit());
    let output = shell.kill_on_drop(true).output().await.map_err(|error| error.to_string())?;
    if !output.status.success() {
        return Err(format!("the command failed: {}", output.status));
    }
    let text = kr_text::file::decode(output.stdout).map_err(|error| format!("its output: {error}"))?;
    if text.trim_start().starts_with('{') {
        token_endpoint::token_of_json(text.as_bytes())
    } else {
        Token::new(&text, None)
    }
}

/// Creates an unsigned token: `{"alg":"none"}.{"sub":..,"iat":..,"exp":..}.`
fn unsecured(subject: &str, now: SystemTime) -> String {
    let now = now.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    let claims = serde_json::json!({ "sub": subject, "iat": now, "exp": now + UNSECURED.as_secs() });
    let encode = |text: &str| URL_SAFE_NO_PAD.encode(text);
    format!("{}.{}.", encode(r#"{"alg":"none"}"#), encode(&claims.to_string()))
}

/// State of an authentication. After a rejected token, the client must send another message to end it.
pub struct Exchange {
    message: Option<Vec<u8>>,
    refusal: Option<String>,
}

impl Exchange {
    /// Starts an authentication with a token and SASL extensions.
    pub fn new(token: &str, extensions: &[(String, String)]) -> Self {
        let mut message = format!("n,,\u{1}auth=Bearer {token}\u{1}");
        for (key, value) in extensions {
            message.push_str(&format!("{key}={value}\u{1}"));
        }
        message.push('\u{1}');
        Self { message: Some(message.into_bytes()), refusal: None }
    }

    /// Returns the next message. If the broker rejects the token with a JSON message, this is a single byte, and the
    /// next call returns the error.
    pub fn next(&mut self, received: &[u8]) -> Result<ClientMessage, SecurityError> {
        if let Some(message) = self.message.take() {
            return Ok(ClientMessage::Send(message));
        }
        if let Some(reason) = self.refusal.take() {
            return Err(SecurityError::Denied { mechanism: MECHANISM, reason });
        }
        if received.is_empty() {
            return Ok(ClientMessage::Done);
        }
        self.refusal = Some(refusal(received));
        Ok(ClientMessage::Send(vec![1]))
    }

    /// Returns the broker's error message about the token, if there is one.
    pub fn refused(&self) -> Option<&str> {
        self.refusal.as_deref()
    }
}

fn refusal(json: &[u8]) -> String {
    #[derive(Deserialize)]
    struct Refusal {
        status: String,
    }
    let read: Result<Refusal, _> = serde_json::from_slice(json);
    read.map_or_else(|_| "the broker rejected the token".to_owned(), |refusal| refusal.status)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the login and the body of the request for these properties, which may use `JAAS` for the login module.
    async fn request(properties: &[&str]) -> String {
        let mut options = Options::default();
        options.set_property("sasl.oauthbearer.token.endpoint.url", "http://idp/token").unwrap();
        for line in properties {
            let line = line.replace("JAAS", "sasl.jaas.config=OAuthBearerLoginModule required");
            let (key, value) = line.split_once('=').unwrap();
            options.set_property(key, value).unwrap();
        }
        assert_eq!(options.security.sasl().unsupported, [""; 0]);
        match TokenSource::of(&options.security.sasl().oauth) {
            Ok(TokenSource { from: From::Endpoint(endpoint), .. }) => {
                token_endpoint::request(&endpoint).await.unwrap().describe()
            }
            Ok(other) => other.describe(),
            Err(error) => error.to_string(),
        }
    }

    #[tokio::test]
    async fn properties_precede_the_login_module_in_any_order() {
        let mut lines = [
            "sasl.oauthbearer.client.credentials.client.id=new",
            "sasl.oauthbearer.scope=",
            "JAAS clientId=old clientSecret='pw ' scope=old;",
        ];
        assert_eq!(request(&lines).await, "new:pw grant_type=client_credentials");
        lines.reverse();
        assert_eq!(request(&lines).await, "new:pw grant_type=client_credentials");
    }

    #[tokio::test]
    async fn id_secret_and_scope_are_encoded_only_on_request() {
        let lines =
            ["JAAS clientId=a+b clientSecret=c/d scope=e%20f;", "sasl.oauthbearer.header.urlencode=true"];
        assert_eq!(request(&lines[..1]).await, "a+b:c/d grant_type=client_credentials&scope=e%20f");
        assert_eq!(request(&lines).await, "a%2Bb:c%2Fd grant_type=client_credentials&scope=e%2520f");
    }

    #[tokio::test]
    async fn unsecured_token_precedes_an_endpoint_without_a_handler() {
        let lines = [
            "JAAS unsecuredLoginStringClaim_sub=me clientId=a clientSecret=b;",
            "sasl.oauthbearer.method=oidc",
        ];
        assert_eq!(request(&lines[..1]).await, "this client");
        assert_eq!(request(&lines).await, "a:b grant_type=client_credentials");
    }

    #[tokio::test]
    async fn strimzi_options_select_the_grant() {
        let handler = format!("sasl.login.callback.handler.class={}", crate::options::strimzi::HANDLER);
        for (options, expected) in [
            (
                "oauth.client.secret=c/d oauth.audience='x y'",
                "a:c%2Fd grant_type=client_credentials&audience=x+y",
            ),
            ("oauth.refresh.token=r", "- grant_type=refresh_token&refresh_token=r&client_id=a"),
            (
                "oauth.password.grant.username=u oauth.password.grant.password=p",
                "a: grant_type=password&username=u&password=p",
            ),
            ("oauth.access.token.location=/token oauth.client.secret=s", "/token"),
            (
                "oauth.password.grant.username=u",
                "oauth.password.grant.password is missing: Strimzi's OAuth client requires it in sasl.jaas.config",
            ),
        ] {
            let login = format!("JAAS oauth.token.endpoint.uri='http://own/t' oauth.client.id=a {options};");
            assert_eq!(request(&[&handler, &login]).await, expected);
        }
    }

    fn source(token: &str, extensions: &[(&str, &str)]) -> Result<TokenSource, PrepareError> {
        let extensions = extensions.iter().map(|(k, v)| ((*k).to_owned(), (*v).to_owned())).collect();
        TokenSource::of(&OauthOptions {
            token: Some(Secret::new(token)),
            extensions,
            ..OauthOptions::default()
        })
    }

    #[tokio::test]
    async fn message_carries_token_and_extensions() {
        let source = source("abc.def.ghi\n", &[("lkc", "7"), ("pool", "x y")]).unwrap();
        let token = source.token(&Options::default()).await.unwrap();
        let Ok(ClientMessage::Send(message)) = source.begin(&token).next(b"") else { panic!() };
        assert_eq!(message, b"n,,\x01auth=Bearer abc.def.ghi\x01lkc=7\x01pool=x y\x01\x01");
    }

    #[test]
    fn extensions_with_invalid_syntax_are_rejected() {
        for extension in [("auth", "x"), ("a1", "x"), ("a", "x\u{1}y"), ("", "x")] {
            assert!(source("t", &[extension]).is_err(), "{extension:?}");
        }
    }

    #[test]
    fn a_rejected_token_is_acknowledged_and_then_reported() {
        let mut exchange = Exchange { message: None, refusal: None };
        assert!(
            matches!(exchange.next(br#"{"status":"invalid_token"}"#), Ok(ClientMessage::Send(sent)) if sent == [1])
        );
        let error = exchange.next(b"").err().unwrap();
        assert_eq!(error.to_string(), "SASL OAUTHBEARER: authentication failed: invalid_token");
    }

    #[test]
    fn expiry_time_is_read_from_the_token() {
        let now = SystemTime::now();
        let token = Token::new(&unsecured("me", now), None).unwrap();
        assert!(token.is_fresh());
        let stale = Token::new(&unsecured("me", now - Duration::from_secs(3590)), None).unwrap();
        assert!(!stale.is_fresh());
        assert!(Token::new("opaque", None).unwrap().is_fresh());
        assert!(!Token::new("opaque", Some(Duration::from_secs(5))).unwrap().is_fresh());
        for wrong in ["", "a b", "a\u{1}b", "ä"] {
            assert!(Token::new(wrong, None).is_err(), "{wrong:?}");
        }
    }

    #[tokio::test]
    async fn tokens_are_read_from_commands_and_files() {
        let of = |command: Option<&str>, endpoint: Option<String>| {
            let command = command.map(str::to_owned);
            TokenSource::of(&OauthOptions { command, endpoint, ..OauthOptions::default() }).unwrap()
        };
        let value = |token: Token| token.value.expose().to_owned();
        assert_eq!(value(of(Some("echo abc"), None).token(&Options::default()).await.unwrap()), "abc");
        let json = r#"echo '{"access_token":"x.y.z","expires_in":600}'"#;
        assert_eq!(value(of(Some(json), None).token(&Options::default()).await.unwrap()), "x.y.z");
        let error = of(Some("exit 3"), None).token(&Options::default()).await.unwrap_err().to_string();
        assert!(error.contains("exit status: 3"), "{error}");
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "tok\n").unwrap();
        let endpoint = format!("file://{}", file.path().display());
        assert_eq!(value(of(None, Some(endpoint)).token(&Options::default()).await.unwrap()), "tok");
    }
}
