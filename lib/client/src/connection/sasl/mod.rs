//! SASL authentication: credentials and message exchange of each mechanism.
//!
//! A mechanism does no I/O: it receives the broker's message and returns the next one. [`super::opening`] sends and
//! receives the frames.

pub mod assertion;
pub mod aws;
mod exchange;
pub mod kerberos;
pub mod oauth;
pub mod scram;
pub mod strimzi;

use std::sync::Arc;

use crate::options::kerberos::MECHANISM as GSSAPI;
use crate::options::security::SaslOptions;
use crate::security_error::{PrepareError, SecurityError};
use aws::MskIam;
pub use exchange::{ClientMessage, Credentials};
use kerberos::{Kerberos, KerberosExchange};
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
    /// RFC 4752.
    Gssapi(Kerberos),
    /// RFC 7628.
    OauthBearer(Arc<TokenSource>),
    /// IAM of Amazon MSK, as `AWS_MSK_IAM` or OAUTHBEARER.
    MskIam(Arc<MskIam>),
}

impl Mechanism {
    /// Creates the mechanism that the properties select, with its credentials.
    pub fn of(options: &SaslOptions) -> Result<Self, PrepareError> {
        let Some(named) = options.mechanism_name() else {
            return Err(PrepareError::Missing {
                wanted: "sasl.mechanism",
                reason: "security.protocol requires SASL",
            });
        };
        match sasl::Mechanism::named(named) {
            Some(sasl::Mechanism::Plain) => Ok(Self::Plain(credentials(options)?)),
            Some(sasl::Mechanism::Scram(hash)) => Ok(Self::Scram(hash, credentials(options)?)),
            None if named.eq_ignore_ascii_case(GSSAPI) => Ok(Self::Gssapi(Kerberos::new(&options.kerberos)?)),
            None if named.eq_ignore_ascii_case("AWS_MSK_IAM") => {
                Ok(Self::MskIam(Arc::new(MskIam::new(&options.aws, false))))
            }
            Some(sasl::Mechanism::OauthBearer) if options.aws.signs_tokens => {
                Ok(Self::MskIam(Arc::new(MskIam::new(&options.aws, true))))
            }
            Some(sasl::Mechanism::OauthBearer) => {
                Ok(Self::OauthBearer(Arc::new(TokenSource::of(&options.oauth)?)))
            }
            None => Err(PrepareError::Mechanism { named: named.to_owned() }),
        }
    }

    /// Returns the registered name.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Plain(_) => sasl::Mechanism::Plain.name(),
            Self::Scram(hash, _) => hash.mechanism().name(),
            Self::OauthBearer(_) => sasl::Mechanism::OauthBearer.name(),
            Self::Gssapi(_) => GSSAPI,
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
    /// Three messages.
    Gssapi(Box<KerberosExchange>),
    /// One message, and a second one if the broker rejects the token.
    OauthBearer(oauth::Exchange),
}

impl Authentication {
    /// Returns the next message in response to that of the broker, which is empty at the start.
    pub async fn next(&mut self, received: &[u8]) -> Result<ClientMessage, SecurityError> {
        match self {
            Self::Single(message) => Ok(message.take().map_or(ClientMessage::Done, ClientMessage::Send)),
            Self::Scram(scram) => scram.next(received).await,
            Self::Gssapi(exchange) => exchange.respond(received),
            Self::OauthBearer(exchange) => exchange.next(received),
        }
    }

    /// Returns what the client can add to the broker's message if that rejects the login.
    pub fn detail(&self) -> Option<String> {
        match self {
            Self::OauthBearer(exchange) => exchange.refused().map(str::to_owned),
            Self::Gssapi(exchange) => Some(format!("the ticket is for {}", exchange.server())),
            Self::Single(_) | Self::Scram(_) => None,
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
        let error = Mechanism::of(&options(Some("DIGEST-MD5"))).unwrap_err().to_string();
        assert!(error.starts_with("sasl.mechanism DIGEST-MD5 is not supported; use PLAIN, SCRAM"), "{error}");
        let error = Mechanism::of(&options(None)).unwrap_err().to_string();
        assert!(error.starts_with("sasl.mechanism is missing"), "{error}");
    }

    #[test]
    fn gssapi_is_the_default_with_a_service_name_and_without_a_user() {
        let mut options = options(None);
        options.kerberos.service = Some("kafka".to_owned());
        assert_eq!(Mechanism::of(&options).unwrap().name(), "GSSAPI");
        options.username = Some("x".to_owned());
        assert!(Mechanism::of(&options).is_err());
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
