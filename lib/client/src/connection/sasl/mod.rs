//! SASL authentication: credentials and message exchange of each mechanism.
//!
//! A mechanism does no I/O: it receives the broker's message and returns the next one. [`super::opening`] sends and
//! receives the frames. GSSAPI is not supported.

pub mod assertion;
pub mod aws;
mod exchange;
pub mod oauth;
pub mod scram;

use std::sync::Arc;

use crate::options::security::SaslOptions;
use crate::security_error::{PrepareError, SecurityError};
use aws::MskIam;
pub use exchange::{ClientMessage, Credentials};
use kr_kafka::sasl;
use kr_kafka::scram::Hash;
use oauth::TokenSource;
use scram::Scram;

/// SASL mechanism with its credentials.
#[derive(Clone, Debug)]
pub enum Mechanism {
    /// RFC 4616.
    Plain(Credentials),
    /// RFC 5802 and RFC 7677.
    Scram(Hash, Credentials),
    /// RFC 7628.
    OauthBearer(Arc<TokenSource>),
    /// IAM of Amazon MSK, as `AWS_MSK_IAM` or OAUTHBEARER.
    MskIam(Arc<MskIam>),
}

impl Mechanism {
    /// Creates the mechanism that the properties select, with its credentials.
    pub fn of(options: &SaslOptions) -> Result<Self, PrepareError> {
        let Some(named) = &options.mechanism else {
            // GSSAPI is Java's default. Without this error, it would look like a wrong password.
            return Err(PrepareError::Missing {
                wanted: "sasl.mechanism",
                reason: "security.protocol requires SASL, and Java's default mechanism GSSAPI is not supported",
            });
        };
        match sasl::Mechanism::named(named) {
            Some(sasl::Mechanism::Plain) => Ok(Self::Plain(credentials(options)?)),
            Some(sasl::Mechanism::Scram(hash)) => Ok(Self::Scram(hash, credentials(options)?)),
            None if named.eq_ignore_ascii_case("AWS_MSK_IAM") => {
                Ok(Self::MskIam(Arc::new(MskIam::new(&options.aws, false))))
            }
            Some(sasl::Mechanism::OauthBearer) if options.aws.signs_tokens => {
                Ok(Self::MskIam(Arc::new(MskIam::new(&options.aws, true))))
            }
            Some(sasl::Mechanism::OauthBearer) => {
                Ok(Self::OauthBearer(Arc::new(TokenSource::of(&options.oauth)?)))
            }
            None => Err(PrepareError::Mechanism { named: named.clone() }),
        }
    }

    /// Returns the registered name.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Plain(_) => sasl::Mechanism::Plain.name(),
            Self::Scram(hash, _) => hash.mechanism().name(),
            Self::OauthBearer(_) => sasl::Mechanism::OauthBearer.name(),
            Self::MskIam(iam) => iam.name(),
        }
    }
}

fn credentials(options: &SaslOptions) -> Result<Credentials, PrepareError> {
    let missing = |wanted| PrepareError::Missing { wanted, reason: "the SASL mechanism requires it" };
    Ok(Credentials {
        username: options.username.clone().ok_or_else(|| missing("sasl.username (or sasl.jaas.config)"))?,
        password: options.password.clone().ok_or_else(|| missing("sasl.password (or sasl.jaas.config)"))?,
        is_delegation_token: options.is_delegation_token,
    })
}

/// State of a running authentication.
pub enum Authentication {
    /// One message.
    Single(Option<Vec<u8>>),
    /// Three messages.
    Scram(Box<Scram>),
    /// One message, and a second one if the broker rejects the token.
    OauthBearer(oauth::Exchange),
}

impl Authentication {
    /// Returns the next message in response to that of the broker, which is empty at the start.
    pub async fn next(&mut self, received: &[u8]) -> Result<ClientMessage, SecurityError> {
        match self {
            Self::Single(message) => Ok(message.take().map_or(ClientMessage::Done, ClientMessage::Send)),
            Self::Scram(scram) => scram.next(received).await,
            Self::OauthBearer(exchange) => exchange.next(received),
        }
    }
}

/// Returns the message of PLAIN: an empty authorization id, user and password, separated by zero bytes.
pub fn plain(credentials: &Credentials) -> Vec<u8> {
    format!("\0{}\0{}", credentials.username, credentials.password.expose()).into_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::Secret;

    fn options(mechanism: Option<&str>) -> SaslOptions {
        SaslOptions { mechanism: mechanism.map(str::to_owned), ..SaslOptions::default() }
    }

    #[test]
    fn unsupported_and_missing_mechanisms_are_rejected() {
        for named in ["GSSAPI", "DIGEST-MD5"] {
            let error = Mechanism::of(&options(Some(named))).unwrap_err();
            let start = format!("sasl.mechanism {named} is not supported; use PLAIN, SCRAM-SHA-256");
            assert!(error.to_string().starts_with(&start), "{error}");
        }
        let error = Mechanism::of(&options(None)).unwrap_err().to_string();
        assert!(error.starts_with("sasl.mechanism is missing"), "{error}");
    }

    #[test]
    fn error_names_the_missing_credentials() {
        let mut options = options(Some("scram-sha-256"));
        let reason = |options: &SaslOptions| Mechanism::of(options).unwrap_err().to_string();
        assert!(reason(&options).starts_with("sasl.username"), "{}", reason(&options));
        options.username = Some("x".to_owned());
        assert!(reason(&options).starts_with("sasl.password"), "{}", reason(&options));
    }

    #[test]
    fn plain_message_has_the_format_of_rfc_4616() {
        let password = Secret::new("y");
        let credentials = Credentials { username: "x".into(), password, is_delegation_token: false };
        assert_eq!(plain(&credentials), b"\0x\0y");
    }
}
