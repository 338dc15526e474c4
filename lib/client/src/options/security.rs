//! Security settings as defined by the properties. No files are read here.
//!
//! [`crate::connection`] loads the certificate stores and keys, once for all connections.

use std::any::Any;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use kr_kafka::listener::SecurityProtocol;

use super::Secret;
use super::aws::AwsOptions;
use super::kerberos::{self, KerberosOptions};
use super::strimzi::StrimziOptions;

pub use super::tls::{Material, MaterialLocation, TlsOptions};

/// SASL properties.
#[derive(Clone, Debug, Default)]
pub struct SaslOptions {
    /// `sasl.mechanism`.
    pub mechanism: Option<String>,
    /// User name.
    pub username: Option<String>,
    /// Password.
    pub password: Option<Secret>,
    /// True if username and password are id and HMAC of a delegation token (KIP-48).
    pub is_delegation_token: bool,
    /// Options for OAUTHBEARER.
    pub oauth: OauthOptions,
    /// Options for IAM authentication with Amazon MSK.
    pub aws: AwsOptions,
    /// Options for GSSAPI.
    pub kerberos: KerberosOptions,
    /// Descriptions of the classes and JAAS options that are set but not supported.
    pub unsupported: Vec<String>,
}

impl SaslOptions {
    /// Returns `sasl.mechanism`. Its default is GSSAPI, as in other clients, but only with some setting for Kerberos.
    pub fn mechanism_name(&self) -> Option<&str> {
        let has_kerberos = self.kerberos != KerberosOptions::default() && self.username.is_none();
        self.mechanism.as_deref().or(has_kerberos.then_some(kerberos::MECHANISM))
    }
}

/// Java class that gets the tokens of OAUTHBEARER (`sasl.login.callback.handler.class`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LoginHandler {
    /// None is set, or the one for unsecured tokens.
    #[default]
    Unset,
    /// Kafka's class for token endpoints, or librdkafka's method `oidc`.
    Kafka,
    /// Strimzi's class.
    Strimzi,
}

/// Properties of SASL OAUTHBEARER (KIP-255, KIP-768).
#[derive(Clone, Debug, Default)]
pub struct OauthOptions {
    /// `sasl.oauthbearer.token.endpoint.url`: `https:`, `http:`, or `file:` for a file with the token.
    pub endpoint: Option<String>,
    /// Client id for the endpoint.
    pub client_id: Option<String>,
    /// Client secret for the endpoint.
    pub client_secret: Option<Secret>,
    /// `sasl.oauthbearer.header.urlencode`: true to URL-encode id, secret and scope as required by RFC 6749.
    pub encode_credentials: bool,
    /// Scope of the token.
    pub scope: Option<String>,
    /// Options for authenticating with an assertion instead of a secret.
    pub assertion: AssertionOptions,
    /// Fixed token.
    pub token: Option<Secret>,
    /// Command that prints a token.
    pub command: Option<String>,
    /// Principal of an unsecured token (RFC 7515 `alg: none`), for test clusters.
    pub unsecured_subject: Option<String>,
    /// SASL extensions to send with the token (KIP-342).
    pub extensions: Vec<(String, String)>,
    /// TLS settings for the endpoint: `https.ca.*`, and `ssl.*` in `sasl.jaas.config`.
    pub endpoint_tls: TlsOptions,
    /// Class that decides which of the options apply.
    pub handler: LoginHandler,
    /// Options of Strimzi's client.
    pub strimzi: StrimziOptions,
    /// Options of the login module that do not apply, because their properties are set.
    pub replaced_options: Vec<&'static str>,
}

impl OauthOptions {
    /// Returns true if the token comes from Strimzi's options.
    pub fn uses_strimzi(&self) -> bool {
        let is_only_source = self.endpoint.is_none() && self.strimzi.entries().next().is_some();
        (self.handler == LoginHandler::Strimzi || is_only_source)
            && self.token.is_none()
            && self.command.is_none()
    }

    /// Returns these options for setting a property that replaces this option of the login module.
    pub(super) fn replacing(&mut self, option: &'static str) -> &mut Self {
        self.replaced_options.push(option);
        self
    }
}

kr_text::named_enum! {
    /// Signature algorithm of an assertion.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub enum Algorithm {
        /// RSA with SHA-256.
        #[default]
        Rs256 = "RS256",
        /// ECDSA on P-256 with SHA-256.
        Es256 = "ES256",
    }

    /// Returns the name in JSON web tokens.
    pub fn name;
}

impl Algorithm {
    /// Finds an algorithm by its name in JSON web tokens.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|known| known.name().eq_ignore_ascii_case(name.trim()))
    }
}

/// Properties that begin with `sasl.oauthbearer.assertion.` (KIP-1139).
#[derive(Clone, Debug)]
pub struct AssertionOptions {
    /// True if the assertion is exchanged for a token (`JwtBearerJwtRetriever`). Otherwise, it only replaces the client
    /// secret.
    pub is_grant: bool,
    /// File with a signed assertion.
    pub file: Option<PathBuf>,
    /// File with the private key that signs assertions.
    pub key: Option<PathBuf>,
    /// Password of the key.
    pub passphrase: Option<Secret>,
    /// JSON file with additional fields for header and payload.
    pub template: Option<PathBuf>,
    /// Signature algorithm of assertions.
    pub algorithm: Algorithm,
    /// Claim `aud`.
    pub audience: Option<String>,
    /// Claim `iss`.
    pub issuer: Option<String>,
    /// Claim `sub`.
    pub subject: Option<String>,
    /// Lifetime of an assertion in seconds, for claim `exp`.
    pub lifetime_s: u64,
    /// Time before its creation from which an assertion is valid, for claim `nbf`.
    pub leeway_s: u64,
    /// True to add an id (`jti`) to each assertion.
    pub has_id: bool,
}

impl Default for AssertionOptions {
    fn default() -> Self {
        Self {
            is_grant: false,
            file: None,
            key: None,
            passphrase: None,
            template: None,
            algorithm: Algorithm::default(),
            audience: None,
            issuer: None,
            subject: None,
            lifetime_s: 300,
            leeway_s: 60,
            has_id: false,
        }
    }
}

/// Cell in which connections keep the state that they compute from the settings. Only they know its type.
pub(crate) type DerivedState = OnceLock<Box<dyn Any + Send + Sync>>;

/// Security settings of connections.
///
/// Derived state is recomputed after a change; unchanged clones share it.
#[derive(Clone, Debug, Default)]
pub struct Security {
    protocol: SecurityProtocol,
    tls: TlsOptions,
    sasl: SaslOptions,
    derived: Arc<DerivedState>,
}

impl Security {
    /// `security.protocol`.
    pub fn protocol(&self) -> SecurityProtocol {
        self.protocol
    }

    /// Returns the TLS properties.
    pub fn tls(&self) -> &TlsOptions {
        &self.tls
    }

    /// Returns the SASL properties.
    pub fn sasl(&self) -> &SaslOptions {
        &self.sasl
    }

    /// Sets `security.protocol`.
    pub fn set_protocol(&mut self, protocol: SecurityProtocol) {
        self.protocol = protocol;
        self.forget();
    }

    /// Returns the TLS properties for changes.
    pub fn tls_mut(&mut self) -> &mut TlsOptions {
        self.forget();
        &mut self.tls
    }

    /// Returns the SASL properties for changes.
    pub fn sasl_mut(&mut self) -> &mut SaslOptions {
        self.forget();
        &mut self.sasl
    }

    /// Returns the cell for the state that is computed from the properties.
    pub(crate) fn derived(&self) -> &DerivedState {
        &self.derived
    }

    fn forget(&mut self) {
        self.derived = Arc::default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_do_not_show_in_debug() {
        let mut security = Security::default();
        security.sasl_mut().password = Some(Secret::new("geheim"));
        security.sasl_mut().oauth.client_secret = Some(Secret::new("geheim"));
        security.sasl_mut().oauth.token = Some(Secret::new("geheim"));
        security.tls_mut().key_password = Some(Secret::new("geheim"));
        security.tls_mut().key = Some(Material {
            property: "ssl.keystore.key",
            location: MaterialLocation::Text(Secret::new("geheim")),
        });
        assert!(!format!("{security:?}").contains("geheim"));
    }
}
