//! Verifies certificates that webpki rejects because of their format, but Java accepts: X.509 version 1, as
//! created by `openssl x509 -req`, and certificates of peers that are also marked as an authority.
//!
//! The rules are those of Java's PKIX validator (RFC 5280, 6.1) or stricter. Issuers outside the trust store must be
//! authorities with version 3 that are currently valid. Name constraints and policy constraints are not evaluated, so
//! a chain that has them is rejected. Revocation is not checked.

use rustls::CertificateError;
use rustls::pki_types::{CertificateDer, SignatureVerificationAlgorithm};
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::{ExtendedKeyUsage, ParsedExtension, X509Extension};
use x509_parser::oid_registry::OID_X509_EXT_POLICY_CONSTRAINTS;
use x509_parser::prelude::{ASN1Time, FromDer, X509Version};

use super::der::{Elements, SEQUENCE};

/// Maximum number of authorities between a peer's certificate and the trust store.
pub const MAX_AUTHORITIES: u32 = 8;

/// Maximum number of signatures to check per peer, which limits the time that a chain can take.
const MAX_SIGNATURES: u32 = 64;

/// Accepted signature algorithms.
pub type Algorithms = &'static [&'static dyn SignatureVerificationAlgorithm];

/// Side of a connection that a certificate must be valid for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// `serverAuth`.
    Server,
    /// `clientAuth`.
    Client,
}

/// Requirements for a certificate.
#[derive(Clone, Copy)]
pub struct Policy<'a> {
    /// Certificates in the trust store.
    pub trusted: &'a [CertificateDer<'a>],
    /// Accepted signature algorithms.
    pub algorithms: Algorithms,
    /// Required purpose.
    pub purpose: Purpose,
}

/// Returns true if webpki rejects the format of a certificate, whatever its chain.
pub fn is_needed(end_entity: &CertificateDer<'_>) -> bool {
    parsed(end_entity).is_some_and(|certificate| is_old(&certificate) || certificate.is_ca())
}

/// Verifies dates, purpose and chain of a certificate, but not its name.
pub fn verify(
    end_entity: &CertificateDer<'_>,
    shown: &[CertificateDer<'_>],
    policy: Policy<'_>,
    now: i64,
) -> Result<(), CertificateError> {
    let Policy { trusted, algorithms, purpose } = policy;
    let now = ASN1Time::from_timestamp(now).map_err(|_| CertificateError::Expired)?;
    let leaf = parsed(end_entity).ok_or(CertificateError::BadEncoding)?;
    if !leaf.validity().is_valid_at(now) {
        return Err(CertificateError::Expired);
    }
    if !has_known_extensions(&leaf) {
        return Err(CertificateError::UnhandledCriticalExtension);
    }
    if !may_authenticate(&leaf, purpose) {
        return Err(CertificateError::InvalidPurpose);
    }
    let shown: Vec<X509Certificate<'_>> = shown.iter().filter_map(parsed).collect();
    let trusted: Vec<X509Certificate<'_>> = trusted.iter().filter_map(parsed).collect();
    let mut search =
        Search { shown: &shown, trusted: &trusted, algorithms, purpose, now, signatures: MAX_SIGNATURES };
    if search.leads_to_trust(&leaf, 0) {
        return Ok(());
    }
    let is_out_of_date = shown.iter().any(|issuer| !issuer.validity().is_valid_at(now));
    Err(if is_out_of_date { CertificateError::Expired } else { CertificateError::UnknownIssuer })
}

/// Returns true if a possible issuer of a certificate restricts the names below it. webpki applies the restriction only
/// to alternative names, so the common name must then not count as a host name.
pub fn has_name_constraints(
    end_entity: &CertificateDer<'_>,
    shown: &[CertificateDer<'_>],
    trusted: &[CertificateDer<'_>],
) -> bool {
    // A certificate that cannot be read here may still be an issuer for webpki.
    let (Some(leaf), Some(shown)) = (read(end_entity), shown.iter().map(read).collect::<Option<Vec<_>>>())
    else {
        return true;
    };

    let is_named = |root: &X509Certificate<'_>| {
        shown.iter().chain([&leaf]).any(|below| below.issuer().as_raw() == root.subject().as_raw())
    };
    shown.iter().any(restricts_names)
        || trusted.iter().filter_map(read).any(|root| is_named(&root) && restricts_names(&root))
}

fn restricts_names(issuer: &X509Certificate<'_>) -> bool {
    !matches!(issuer.name_constraints(), Ok(None))
}

fn read<'a>(der: &'a CertificateDer<'_>) -> Option<X509Certificate<'a>> {
    let (rest, certificate) = X509Certificate::from_der(der).ok()?;
    rest.is_empty().then_some(certificate)
}

/// Reads a certificate whose version is known and agrees with its extensions, none of which occurs twice.
fn parsed<'a>(der: &'a CertificateDer<'_>) -> Option<X509Certificate<'a>> {
    read(der).filter(|certificate| match certificate.version() {
        X509Version::V1 | X509Version::V2 => certificate.extensions().is_empty(),
        X509Version::V3 => certificate.extensions_map().is_ok(),
        _ => false,
    })
}

/// Returns true if the version is below 3. Older versions have no extensions.
fn is_old(certificate: &X509Certificate<'_>) -> bool {
    certificate.version() != X509Version::V3
}

/// Search for a path from a certificate to the trust store.
struct Search<'a> {
    shown: &'a [X509Certificate<'a>],
    trusted: &'a [X509Certificate<'a>],
    algorithms: Algorithms,
    purpose: Purpose,
    now: ASN1Time,
    /// Remaining number of signature checks.
    signatures: u32,
}

impl<'a> Search<'a> {
    /// Returns true if a certificate is signed by a trusted authority, directly or through others. `below` is the
    /// number of authorities below the certificate.
    fn leads_to_trust(&mut self, certificate: &X509Certificate<'_>, below: u32) -> bool {
        let shown = self.shown;
        let trusted = self.trusted;
        let is_issuer = |issuer: &&X509Certificate<'_>| {
            issuer.subject().as_raw() == certificate.issuer().as_raw() && may_issue(issuer, below)
        };
        // A trusted authority of version 1 has no mark as an authority. It is accepted because it is in the trust
        // store.
        if trusted.iter().filter(is_issuer).any(|issuer| self.is_signed_by(certificate, issuer)) {
            return true;
        }

        let now = self.now;
        let purpose = self.purpose;
        let is_usable = |issuer: &&X509Certificate<'_>| {
            !is_old(issuer)
                && issuer.validity().is_valid_at(now)
                && has_known_extensions(issuer)
                && has_purpose(issuer, purpose)
        };
        below < MAX_AUTHORITIES
            && shown.iter().filter(is_issuer).filter(is_usable).any(|issuer| {
                self.is_signed_by(certificate, issuer) && self.leads_to_trust(issuer, below + 1)
            })
    }

    fn is_signed_by(&mut self, certificate: &X509Certificate<'_>, issuer: &X509Certificate<'_>) -> bool {
        let Some(left) = self.signatures.checked_sub(1) else { return false };
        self.signatures = left;
        let signature_algorithm = &certificate.signature_algorithm;
        // The signed part must name the same algorithm as the field next to the signature.
        if *signature_algorithm != certificate.tbs_certificate.signature {
            return false;
        }

        let key = issuer.public_key();
        let Some(key_algorithm) = algorithm_of_key(key.raw) else { return false };
        let message = certificate.tbs_certificate.as_ref();
        let Some(named) = algorithm_of_signature(certificate.as_raw(), message) else { return false };

        let fits = |algorithm: &&&dyn SignatureVerificationAlgorithm| {
            algorithm.signature_alg_id().as_ref() == named
                && algorithm.public_key_alg_id().as_ref() == key_algorithm
        };
        let signature: &[u8] = &certificate.signature_value.data;
        let key = &key.subject_public_key.data;
        let mut algorithms = self.algorithms.iter().filter(fits);
        algorithms.any(|algorithm| algorithm.verify_signature(key, message, signature).is_ok())
    }
}

/// Returns true if the issuer may sign a certificate with `below` authorities below it.
fn may_issue(issuer: &X509Certificate<'_>, below: u32) -> bool {
    if is_old(issuer) {
        return true;
    }
    let Ok(Some(constraints)) = issuer.basic_constraints() else { return false };
    let signs_certificates = match issuer.key_usage() {
        Ok(usage) => usage.is_none_or(|usage| usage.value.key_cert_sign()),
        Err(_) => false,
    };
    let has_room = constraints.value.path_len_constraint.is_none_or(|most| below <= most);
    constraints.value.ca && signs_certificates && !restricts_names(issuer) && has_room
}

/// Returns true if all extensions that must not be ignored are evaluated here: critical ones and policy constraints.
fn has_known_extensions(certificate: &X509Certificate<'_>) -> bool {
    let is_binding = |extension: &&X509Extension<'_>| {
        extension.critical || extension.oid == OID_X509_EXT_POLICY_CONSTRAINTS
    };
    certificate.extensions().iter().filter(is_binding).all(|extension| {
        matches!(
            extension.parsed_extension(),
            ParsedExtension::BasicConstraints(_)
                | ParsedExtension::KeyUsage(_)
                | ParsedExtension::ExtendedKeyUsage(_)
                | ParsedExtension::SubjectAlternativeName(_)
        )
    })
}

/// Returns true if the certificate may authenticate this side of a connection.
fn may_authenticate(certificate: &X509Certificate<'_>, purpose: Purpose) -> bool {
    let signs = match certificate.key_usage() {
        Ok(usage) => usage.is_none_or(|usage| usage.value.digital_signature()),
        Err(_) => false,
    };
    signs && has_purpose(certificate, purpose)
}

fn has_purpose(certificate: &X509Certificate<'_>, purpose: Purpose) -> bool {
    let includes_purpose = |usage: &ExtendedKeyUsage<'_>| match purpose {
        Purpose::Server => usage.server_auth || usage.any,
        Purpose::Client => usage.client_auth || usage.any,
    };
    match certificate.extended_key_usage() {
        Ok(usage) => usage.is_none_or(|usage| includes_purpose(usage.value)),
        Err(_) => false,
    }
}

/// Returns the algorithm of a `SubjectPublicKeyInfo` without the outer tag and length, as webpki compares it.
pub fn algorithm_of_key(info: &[u8]) -> Option<&[u8]> {
    Elements(info).nested(SEQUENCE)?.content(SEQUENCE)
}

/// Returns the algorithm field between the signed part and the signature.
pub fn algorithm_of_signature<'a>(certificate: &'a [u8], signed: &[u8]) -> Option<&'a [u8]> {
    let fields = Elements(certificate).content(SEQUENCE)?;
    Elements(fields.get(signed.len()..)?).content(SEQUENCE)
}

#[cfg(test)]
mod tests;
