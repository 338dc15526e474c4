//! Verifies the broker's certificate. Errors name the certificate that failed and the reason.
//!
//! rustls verifies most certificates. Where it is stricter than Java, Java's rules apply: a certificate that is itself
//! in the trust store is trusted, the formats described in [`super::path`] are accepted, and the common name is used as
//! the host name if there is no DNS name. The check of the host name can be disabled separately.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, ServerName, SubjectPublicKeyInfoDer, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, OtherError, RootCertStore, SignatureScheme};
use x509_parser::prelude::{FromDer, X509Certificate};

use super::certificate::{CertificateView, is_name_of};
use super::{algorithms, path};
use crate::security_error::SecurityError;

/// Certificate verifier.
#[derive(Debug)]
pub struct CertificateVerifier {
    /// Trusted certificates; `None` to accept any certificate.
    chain: Option<ChainVerifier>,
    check_host: bool,
    provider: Arc<CryptoProvider>,
}

#[derive(Debug)]
struct ChainVerifier {
    verifier: Arc<WebPkiServerVerifier>,
    trusted: Vec<CertificateDer<'static>>,
    /// Description of the source of trusted certificates.
    location: String,
    algorithms: path::Algorithms,
}

impl CertificateVerifier {
    /// Creates a verifier for the chain and, optionally, the host name.
    pub fn of(
        trusted: Vec<CertificateDer<'static>>,
        location: String,
        check_host: bool,
        provider: Arc<CryptoProvider>,
    ) -> Result<Self, String> {
        let mut roots = RootCertStore::empty();
        let (taken, _) = roots.add_parsable_certificates(trusted.iter().cloned());
        if taken == 0 {
            return Err("none of its certificates is usable".to_owned());
        }
        let verifier =
            WebPkiServerVerifier::builder_with_provider(Arc::new(roots), Arc::clone(&provider)).build();
        let verifier = verifier.map_err(|error| error.to_string())?;
        let algorithms = provider.signature_verification_algorithms.all;
        Ok(Self {
            chain: Some(ChainVerifier { verifier, trusted, location, algorithms }),
            check_host,
            provider,
        })
    }

    /// Creates a verifier that accepts any certificate.
    pub fn accepting_any(provider: Arc<CryptoProvider>) -> Self {
        Self { chain: None, check_host: false, provider }
    }

    /// Replaces the error of a handshake signature if the key that made it is not supported.
    fn explain_signature(&self, error: Error, certificate: &CertificateDer<'_>) -> Error {
        let supported = self.provider.signature_verification_algorithms.all;
        algorithms::unsupported_key(certificate, supported).map_or(error, wrap)
    }
}

impl ServerCertVerifier for CertificateVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(chain) = &self.chain else { return Ok(ServerCertVerified::assertion()) };
        let shown = PresentedChain { end_entity, intermediates, server_name, now };
        let verified = shown
            .verify_chain(chain, ocsp_response)
            .and_then(|()| if self.check_host { shown.verify_host(chain) } else { Ok(()) });
        match verified {
            Ok(()) => Ok(ServerCertVerified::assertion()),
            Err(error) => Err(shown.explain(error, chain)),
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        if !path::is_needed(cert) {
            return rustls::crypto::verify_tls12_signature(message, cert, dss, algorithms)
                .map_err(|error| self.explain_signature(error, cert));
        }

        let bad = || Error::InvalidCertificate(CertificateError::BadSignature);
        let (_, parsed) = X509Certificate::from_der(cert).map_err(|_| bad())?;
        let key = parsed.public_key();
        let named = path::algorithm_of_key(key.raw).ok_or_else(bad)?;
        let of_scheme = algorithms.mapping.iter().find(|(scheme, _)| *scheme == dss.scheme);
        let mut fitting = of_scheme
            .into_iter()
            .flat_map(|(_, algorithms)| algorithms.iter())
            .filter(|algorithm| algorithm.public_key_alg_id().as_ref() == named);

        let key = &key.subject_public_key.data;
        let signature = dss.signature();
        let is_valid = fitting.any(|algorithm| algorithm.verify_signature(key, message, signature).is_ok());
        if is_valid {
            Ok(HandshakeSignatureValid::assertion())
        } else {
            Err(self.explain_signature(bad(), cert))
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        if !path::is_needed(cert) {
            return rustls::crypto::verify_tls13_signature(message, cert, dss, algorithms)
                .map_err(|error| self.explain_signature(error, cert));
        }
        let bad = |_| Error::InvalidCertificate(CertificateError::BadEncoding);
        let (_, parsed) = X509Certificate::from_der(cert).map_err(bad)?;
        let key = SubjectPublicKeyInfoDer::from(parsed.public_key().raw);
        rustls::crypto::verify_tls13_signature_with_raw_key(message, &key, dss, algorithms)
            .map_err(|error| self.explain_signature(error, cert))
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}

fn is_wrong_host(error: &Error) -> bool {
    let Error::InvalidCertificate(error) = error else { return false };
    matches!(error, CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. })
}

/// Certificates that the broker sent.
struct PresentedChain<'a> {
    end_entity: &'a CertificateDer<'a>,
    intermediates: &'a [CertificateDer<'a>],
    server_name: &'a ServerName<'a>,
    now: UnixTime,
}

impl PresentedChain<'_> {
    /// Verifies dates, purpose and issuers of the certificate.
    fn verify_chain(&self, chain: &ChainVerifier, ocsp_response: &[u8]) -> Result<(), Error> {
        let Self { end_entity, intermediates, server_name, now } = *self;
        if chain.trusted.iter().any(|trusted| trusted == end_entity) {
            return match self.out_of_date() {
                Some(_) => Err(Error::InvalidCertificate(CertificateError::Expired)),
                None => Ok(()),
            };
        }

        if path::is_needed(end_entity) {
            let policy = path::Policy {
                trusted: &chain.trusted[..],
                algorithms: chain.algorithms,
                purpose: path::Purpose::Server,
            };
            let verified = path::verify(end_entity, intermediates, policy, self.seconds());
            return verified.map_err(Error::InvalidCertificate);
        }

        match chain.verifier.verify_server_cert(end_entity, intermediates, server_name, ocsp_response, now) {
            // rustls checks the name last, so if only the name is wrong, the chain is valid.
            Err(error) if !is_wrong_host(&error) => Err(error),
            _ => Ok(()),
        }
    }

    /// Verifies that the certificate is valid for the requested host, like Java's `HostnameChecker`.
    fn verify_host(&self, chain: &ChainVerifier) -> Result<(), Error> {
        let wrong = Error::InvalidCertificate(CertificateError::NotValidForName);
        // Certificates of version 1 have no alternative names, and rustls cannot parse them.
        let by_alternative_name = match ParsedCertificate::try_from(self.end_entity) {
            Ok(parsed) => verify_server_name(&parsed, self.server_name),
            Err(_) => Err(wrong),
        };
        let ServerName::DnsName(host) = self.server_name else { return by_alternative_name };
        by_alternative_name.or_else(|error| {
            let common_name = CertificateView::of(self.end_entity).and_then(|view| view.common_name);
            let is_named = common_name.is_some_and(|name| is_name_of(&name, host.as_ref()));
            let is_restricted =
                path::has_name_constraints(self.end_entity, self.intermediates, &chain.trusted);
            if is_named && !is_restricted { Ok(()) } else { Err(error) }
        })
    }

    fn seconds(&self) -> i64 {
        i64::try_from(self.now.as_secs()).unwrap_or(i64::MAX)
    }

    fn views(&self) -> impl Iterator<Item = CertificateView> {
        std::iter::once(self.end_entity).chain(self.intermediates).filter_map(CertificateView::of)
    }

    /// Returns an error for the first certificate that has expired or is not valid yet.
    fn out_of_date(&self) -> Option<SecurityError> {
        self.views().find_map(|view| {
            view.invalid_at(self.seconds()).map(|what| SecurityError::Expired { subject: view.subject, what })
        })
    }

    /// Converts an error of rustls to one that names the certificates.
    fn explain(&self, error: Error, chain: &ChainVerifier) -> Error {
        let leaf = self.views().next();
        let subject = leaf.as_ref().map_or("?", |leaf| leaf.subject.as_str()).to_owned();
        let explained = match &error {
            error if is_wrong_host(error) => {
                let mut names: Vec<String> =
                    leaf.iter().flat_map(CertificateView::hosts).map(str::to_owned).collect();
                if names.is_empty() {
                    names.push(format!("no host (its subject is \"{subject}\")"));
                }
                SecurityError::WrongHost { wanted: self.server_name.to_str().into_owned(), names }
            }
            Error::InvalidCertificate(error) => match self.out_of_date() {
                Some(expired) if is_expiry(error) => expired,
                _ if is_about_issuer(error) => self.explain_issuer(subject, chain),
                _ => SecurityError::Certificate { subject, problem: problem(error) },
            },
            _ => SecurityError::Certificate { subject, problem: "cannot be read" },
        };
        wrap(explained)
    }

    fn explain_issuer(&self, subject: String, chain: &ChainVerifier) -> SecurityError {
        let Self { end_entity, intermediates, .. } = *self;
        if let Some(error) =
            algorithms::unsupported_in_chain(end_entity, intermediates, &chain.trusted, chain.algorithms)
        {
            return error;
        }

        let issuer = self.views().last().map_or_else(|| "?".to_owned(), |last| last.issuer);
        let trust = chain.location.clone();
        let mut trusted = chain.trusted.iter().filter_map(CertificateView::of);
        if trusted.any(|trusted| trusted.subject == issuer) {
            SecurityError::OtherAuthority { subject, issuer, trust }
        } else {
            SecurityError::UnknownAuthority { subject, issuer, trust }
        }
    }
}

fn is_about_issuer(error: &CertificateError) -> bool {
    use CertificateError as Wrong;
    matches!(
        error,
        Wrong::UnknownIssuer
            | Wrong::BadSignature
            | Wrong::UnsupportedSignatureAlgorithmContext { .. }
            | Wrong::UnsupportedSignatureAlgorithmForPublicKeyContext { .. }
    )
}

fn is_expiry(error: &CertificateError) -> bool {
    use CertificateError as Wrong;
    matches!(
        error,
        Wrong::Expired | Wrong::ExpiredContext { .. } | Wrong::NotValidYet | Wrong::NotValidYetContext { .. }
    )
}

/// Describes the problem of a certificate whose dates, issuer and host name are valid.
fn problem(error: &CertificateError) -> &'static str {
    use CertificateError as Wrong;
    match error {
        Wrong::BadEncoding => "cannot be read",
        Wrong::Revoked => "was revoked",
        Wrong::UnhandledCriticalExtension => "has a critical extension that is not supported",
        Wrong::InvalidPurpose | Wrong::InvalidPurposeContext { .. } => {
            "is not a server certificate (key usage or extended key usage)"
        }
        _ => "is invalid, or its issuer's certificate is",
    }
}

/// Wraps an error so that it passes through rustls.
pub fn wrap(error: SecurityError) -> Error {
    Error::InvalidCertificate(CertificateError::Other(OtherError(Arc::new(error))))
}

/// Extracts this module's error from an error of rustls.
pub fn explained(error: &Error) -> Option<SecurityError> {
    let Error::InvalidCertificate(CertificateError::Other(OtherError(inner))) = error else { return None };
    inner.downcast_ref::<SecurityError>().cloned()
}
