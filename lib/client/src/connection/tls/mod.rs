//! TLS connections to brokers and HTTP servers. Certificate stores are read only once, and errors name the
//! certificate and the cause.
//!
//! Revocation lists, OCSP and TLS versions below 1.2 are not supported.

mod algorithms;
pub mod certificate;
mod der;
mod encryption;
mod jks;
mod key;
mod path;
mod pem;
mod pkcs12;
pub(super) mod probe;
pub mod server;
mod store;
mod verify;

#[cfg(test)]
mod tests;

use std::io;
use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::sign::SingleCertAndKey;
use rustls::{
    AlertDescription, ClientConfig, PeerIncompatible, SupportedCipherSuite, SupportedProtocolVersion,
};
use tokio_rustls::client::TlsStream;
use tokio_rustls::{Connect, TlsConnector};

use super::dial::Duplex;
use crate::options::security::TlsOptions;
use crate::security_error::{PrepareError, SecurityError};
use certificate::CertificateView;
use key::certified_key;
use verify::CertificateVerifier;

pub use store::{authorities, identity, private_key};

/// TLS settings that are ready for use. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Tls {
    config: Arc<ClientConfig>,
    /// Description of the client certificate and its source.
    identity: Option<Arc<str>>,
    /// Enabled versions, for error messages.
    versions: Arc<str>,
}

impl Tls {
    /// Reads the certificate stores and checks that they can be used.
    pub fn prepare(options: &TlsOptions) -> Result<Self, PrepareError> {
        let provider = Arc::new(provider(&options.cipher_suites)?);
        let checker = checker(options, &provider)?;
        let versions = versions(&options.versions);
        let names: Vec<&str> = versions.iter().map(|version| name_of(version)).collect();
        let enabled = Arc::from(names.join(", "));
        let builder =
            ClientConfig::builder_with_provider(Arc::clone(&provider)).with_protocol_versions(&versions);
        let unusable = |error: rustls::Error| PrepareError::Store {
            location: "ssl.cipher.suites".to_owned(),
            reason: error.to_string(),
        };
        let builder =
            builder.map_err(unusable)?.dangerous().with_custom_certificate_verifier(Arc::new(checker));
        let Some(identity) = store::identity(options)? else {
            let config = Arc::new(builder.with_no_client_auth());
            return Ok(Self { config, identity: None, versions: enabled });
        };
        let words = describe(&identity.chain, &identity.location);
        let location = identity.location.clone();
        let key =
            certified_key(identity, &provider).map_err(|reason| PrepareError::Store { location, reason })?;
        let config = builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(key)));
        Ok(Self { config: Arc::new(config), identity: Some(words.into()), versions: enabled })
    }

    /// Starts the TLS handshake on a connection. [`Tls::explain`] explains the error of the returned future.
    pub fn connect(
        &self,
        stream: Box<dyn Duplex>,
        host: &str,
    ) -> Result<Connect<Box<dyn Duplex>>, SecurityError> {
        let name = ServerName::try_from(host.to_owned()).map_err(|_| SecurityError::Tls {
            reason: format!("a certificate cannot contain the host name \"{host}\""),
        })?;
        Ok(TlsConnector::from(Arc::clone(&self.config)).connect(name, stream))
    }

    /// Explains an error of a TLS stream, during the handshake or later. The original message of the library is logged.
    pub fn explain(&self, error: &io::Error, during_handshake: bool) -> SecurityError {
        tracing::debug!(%error, during_handshake, "TLS failed");
        let is_closed = is_closed(error);
        match error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) {
            Some(tls) => verify::explained(tls).unwrap_or_else(|| self.cause(tls, during_handshake)),
            None if is_closed && during_handshake => SecurityError::ClosedDuringTls,
            None if is_closed => {
                SecurityError::Interrupted { reason: "the broker closed the connection".to_owned() }
            }
            None => SecurityError::Interrupted { reason: error.to_string() },
        }
    }

    /// Converts errors of rustls to their causes, except problems with the broker's certificate, which [`verify`]
    /// explains.
    fn cause(&self, error: &rustls::Error, during_handshake: bool) -> SecurityError {
        use rustls::Error as Tls;
        let other = |reason: &str| SecurityError::Tls { reason: reason.to_owned() };
        match error {
            Tls::AlertReceived(AlertDescription::ProtocolVersion)
            | Tls::PeerIncompatible(
                PeerIncompatible::ServerDoesNotSupportTls12Or13
                | PeerIncompatible::ServerTlsVersionIsDisabledByOurConfig,
            ) => SecurityError::Version { enabled: self.versions.to_string() },
            Tls::InvalidMessage(_) | Tls::PeerSentOversizedRecord if during_handshake => {
                SecurityError::NoTls { reason: "the response is not TLS".to_owned() }
            }
            Tls::AlertReceived(alert) if is_about_our_certificate(*alert) => {
                let (certificate, alert) = match &self.identity {
                    Some(identity) => (format!("client certificate {identity}"), describe_alert(*alert)),
                    // Brokers written in Java also report a missing client certificate as a bad certificate.
                    None => (
                        "a client without a certificate (ssl.keystore.location is not set)".to_owned(),
                        "the broker requires one".to_owned(),
                    ),
                };
                SecurityError::CertificateRefused { certificate, alert }
            }
            Tls::AlertReceived(alert) => SecurityError::Tls {
                reason: format!("the broker rejected the connection: {}", describe_alert(*alert)),
            },
            Tls::NoCertificatesPresented => other("the broker sent no certificate"),
            Tls::PeerIncompatible(_) => {
                other("the broker and this client have no cipher suite or key exchange in common")
            }
            Tls::PeerMisbehaved(_)
            | Tls::InappropriateMessage { .. }
            | Tls::InappropriateHandshakeMessage { .. } => other("the broker violates the TLS protocol"),
            Tls::DecryptError | Tls::InvalidMessage(_) | Tls::PeerSentOversizedRecord => {
                other("the connection was corrupted")
            }
            _ => other("cannot secure the connection; -v shows details"),
        }
    }
}

/// Returns true if the server ended the handshake without a specific reason, which [`probe`] may find.
pub(super) fn is_unexplained_refusal(error: &io::Error) -> bool {
    let cause = error.get_ref().and_then(|inner| inner.downcast_ref());
    is_closed(error)
        || matches!(cause, Some(rustls::Error::AlertReceived(AlertDescription::HandshakeFailure)))
}

fn is_closed(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset | io::ErrorKind::ConnectionAborted
    )
}

/// Facts about a TLS connection, for `kr doctor`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsView {
    /// `TLSv1.3`.
    pub version: String,
    /// IANA name of the cipher suite.
    pub cipher_suite: String,
    /// Certificates that the broker sent, its own first.
    pub chain: Vec<CertificateView>,
}

/// Returns the facts about a TLS connection.
pub fn view(stream: &TlsStream<Box<dyn Duplex>>) -> TlsView {
    let (_, session) = stream.get_ref();
    let version = session.protocol_version().and_then(|version| version.as_str().map(str::to_owned));
    let suite = session.negotiated_cipher_suite();
    TlsView {
        version: version.unwrap_or_default().replace("TLSv1_", "TLSv1."),
        cipher_suite: suite.map(|suite| format!("{:?}", suite.suite())).unwrap_or_default(),
        chain: session
            .peer_certificates()
            .unwrap_or_default()
            .iter()
            .filter_map(CertificateView::of)
            .collect(),
    }
}

fn describe(chain: &[CertificateDer<'static>], location: &str) -> String {
    let view = chain.first().and_then(CertificateView::of);
    view.map_or_else(
        || format!("of {location}"),
        |view| format!("\"{}\" of {location}, valid until {}", view.subject, view.valid_until),
    )
}

fn checker(
    options: &TlsOptions,
    provider: &Arc<CryptoProvider>,
) -> Result<CertificateVerifier, PrepareError> {
    if !options.verify_certificate {
        return Ok(CertificateVerifier::accepting_any(Arc::clone(provider)));
    }
    let (trusted, location) = match &options.trust {
        Some(material) => {
            let mut trusted = store::authorities(material, options.trust_password.as_ref())?;
            if options.also_trusts_system {
                trusted.extend(of_system().unwrap_or_default());
            }
            (trusted, material.describe())
        }
        None => (of_system()?, "this machine".to_owned()),
    };
    CertificateVerifier::of(trusted, location.clone(), options.verify_host, Arc::clone(provider))
        .map_err(|reason| PrepareError::Store { location, reason })
}

/// Returns the authorities that the operating system trusts.
fn of_system() -> Result<Vec<CertificateDer<'static>>, PrepareError> {
    let found = rustls_native_certs::load_native_certs();
    if !found.certs.is_empty() {
        return Ok(found.certs);
    }
    let why = found.errors.first().map_or_else(|| "none were found".to_owned(), ToString::to_string);
    let location = "the trusted authorities of this machine".to_owned();
    Err(PrepareError::Store { location, reason: format!("{why}; set ssl.truststore.location") })
}

/// Returns all algorithms of TLS that `kr` has.
#[expect(
    deprecated,
    reason = "ring lacks post-quantum key exchange, as Java 25 does, and builds far faster than AWS-LC"
)]
pub fn algorithms() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

/// Returns the crypto provider with only the given cipher suites, or with all if the list is empty. Suites that only
/// Java or OpenSSL support are ignored. It is an error if none is left.
fn provider(suites: &[String]) -> Result<CryptoProvider, PrepareError> {
    let mut provider = algorithms();
    if suites.is_empty() {
        return Ok(provider);
    }
    let is_wanted = |suite: &SupportedCipherSuite| {
        let name = format!("{:?}", suite.suite()).replace("TLS13_", "TLS_");
        suites.contains(&name)
    };
    provider.cipher_suites.retain(is_wanted);
    if provider.cipher_suites.is_empty() {
        return Err(PrepareError::Store {
            location: "ssl.cipher.suites".to_owned(),
            reason: "no supported cipher suite".to_owned(),
        });
    }
    Ok(provider)
}

fn versions(named: &[String]) -> Vec<&'static SupportedProtocolVersion> {
    let is_wanted = |name: &str| named.is_empty() || named.iter().any(|version| version == name);
    let all = [("TLSv1.3", &rustls::version::TLS13), ("TLSv1.2", &rustls::version::TLS12)];
    all.into_iter().filter(|(name, _)| is_wanted(name)).map(|(_, version)| version).collect()
}

fn name_of(version: &SupportedProtocolVersion) -> &'static str {
    if version.version == rustls::ProtocolVersion::TLSv1_3 { "TLSv1.3" } else { "TLSv1.2" }
}

fn is_about_our_certificate(alert: AlertDescription) -> bool {
    use AlertDescription as Alert;
    matches!(
        alert,
        Alert::BadCertificate
            | Alert::UnsupportedCertificate
            | Alert::CertificateRevoked
            | Alert::CertificateExpired
            | Alert::CertificateUnknown
            | Alert::CertificateRequired
            | Alert::NoCertificate
            | Alert::UnknownCA
            | Alert::AccessDenied
    )
}

fn describe_alert(alert: AlertDescription) -> String {
    use AlertDescription as Alert;
    match alert {
        Alert::CertificateRequired | Alert::NoCertificate => "the broker requires one".to_owned(),
        Alert::UnknownCA => "unknown issuer".to_owned(),
        Alert::CertificateExpired => "the certificate expired".to_owned(),
        Alert::CertificateRevoked => "the certificate was revoked".to_owned(),
        Alert::BadCertificate | Alert::CertificateUnknown => "the certificate is not trusted".to_owned(),
        Alert::HandshakeFailure => {
            "no cipher suite in common, or it requires a client certificate".to_owned()
        }
        Alert::DecryptError => "the broker cannot verify the signature".to_owned(),
        Alert::UnrecognisedName => "the broker does not know this host name".to_owned(),
        Alert::InternalError => "the broker failed; see its log".to_owned(),
        other => format!("TLS alert {}", u8::from(other)),
    }
}
