//! Names the algorithms of keys and signatures that are not supported.
//!
//! These functions only explain a failure. They never decide that a certificate is accepted.

use std::ops::RangeInclusive;

use pkcs8::ObjectIdentifier;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use x509_parser::prelude::{FromDer, X509Certificate};

use super::der::{self, Elements, FIELD_0, INTEGER, OCTET_STRING, SEQUENCE};
use super::path::{self, Algorithms};
use crate::security_error::SecurityError;

const RSA: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.1.1");
const RSA_PSS: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.1.10");
const EC: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.10045.2.1");

/// Sizes of the RSA keys whose signatures ring verifies.
const RSA_BITS: RangeInclusive<usize> = 2048..=8192;

/// Returns an error if the key in a certificate is not supported.
pub fn unsupported_key(certificate: &CertificateDer<'_>, supported: Algorithms) -> Option<SecurityError> {
    key_error(&parsed(certificate)?, supported)
}

/// Returns an error for the first unsupported signature or issuer's key between a certificate and the trust store.
/// Returns `None` if the names of the issuers do not lead there, because the authority is then unknown.
pub fn unsupported_in_chain(
    end_entity: &CertificateDer<'_>,
    shown: &[CertificateDer<'_>],
    trusted: &[CertificateDer<'_>],
    supported: Algorithms,
) -> Option<SecurityError> {
    let mut certificate = parsed(end_entity)?;
    let mut first_error = None;
    for _ in 0..=path::MAX_AUTHORITIES {
        let mut issuers = issuers_of(&certificate, trusted);
        let is_last = !issuers.is_empty();
        if !is_last {
            issuers = issuers_of(&certificate, shown);
        }

        // A renewed authority has several certificates, and one supported key among them may be the right one.
        let key_errors: Option<Vec<_>> = issuers.iter().map(|issuer| key_error(issuer, supported)).collect();
        first_error =
            first_error.or_else(|| key_errors?.pop()).or_else(|| signature_error(&certificate, supported));
        if is_last {
            return first_error;
        }
        certificate = issuers.pop()?;
    }
    None
}

/// Returns the algorithm of a private key, such as `P-521` or `RSA with 1024 bits`.
pub fn private_key_name(key: &PrivateKeyDer<'_>) -> Option<String> {
    let mut fields = Elements(key.secret_der()).nested(SEQUENCE)?;
    fields.content(INTEGER)?;
    match key {
        PrivateKeyDer::Pkcs1(_) => rsa_bits(fields).map(rsa_name),
        PrivateKeyDer::Sec1(_) => {
            fields.content(OCTET_STRING)?;
            fields.nested(FIELD_0).map(curve_name)
        }
        _ => {
            let mut algorithm = fields.nested(SEQUENCE)?;
            match algorithm.oid()? {
                RSA => private_key_name(&PrivateKeyDer::Pkcs1(fields.content(OCTET_STRING)?.into())),
                EC => Some(curve_name(algorithm)),
                other => Some(der::name(other)),
            }
        }
    }
}

fn parsed<'a>(der: &'a CertificateDer<'_>) -> Option<X509Certificate<'a>> {
    X509Certificate::from_der(der).ok().map(|(_, certificate)| certificate)
}

fn issuers_of<'a>(below: &X509Certificate<'_>, among: &'a [CertificateDer<'_>]) -> Vec<X509Certificate<'a>> {
    among
        .iter()
        .filter_map(parsed)
        .filter(|issuer| issuer.subject().as_raw() == below.issuer().as_raw())
        .collect()
}

fn key_error(certificate: &X509Certificate<'_>, supported: Algorithms) -> Option<SecurityError> {
    let key = certificate.public_key();
    let mut algorithm = Elements(path::algorithm_of_key(key.raw)?);
    if supported.iter().any(|known| known.public_key_alg_id().as_ref() == algorithm.0) {
        algorithm.oid().filter(|oid| *oid == RSA)?;
        let bits = rsa_bits(Elements(&key.subject_public_key.data).nested(SEQUENCE)?)?;
        let is_supported = RSA_BITS.contains(&bits.next_multiple_of(8));
        return (!is_supported).then(|| error(certificate, "key", rsa_name(bits)));
    }

    let name = match algorithm.oid()? {
        EC => curve_name(algorithm),
        other => der::name(other),
    };
    Some(error(certificate, "key", name))
}

fn signature_error(certificate: &X509Certificate<'_>, supported: Algorithms) -> Option<SecurityError> {
    let algorithm = path::algorithm_of_signature(certificate.as_raw(), certificate.tbs_certificate.as_ref())?;
    if supported.iter().any(|known| known.signature_alg_id().as_ref() == algorithm) {
        return None;
    }
    let name = match Elements(algorithm).oid()? {
        RSA_PSS => "RSA-PSS with this hash function and salt length".to_owned(),
        other => der::name(other),
    };
    Some(error(certificate, "signature", name))
}

fn error(certificate: &X509Certificate<'_>, part: &'static str, algorithm: String) -> SecurityError {
    SecurityError::UnsupportedAlgorithm { subject: certificate.subject().to_string(), part, algorithm }
}

/// Returns the size of the modulus, which is the next field.
fn rsa_bits(mut fields: Elements<'_>) -> Option<usize> {
    let modulus = fields.content(INTEGER)?;
    let leading_zeros = usize::try_from(modulus.first()?.leading_zeros()).ok()?;
    Some(modulus.len() * 8 - leading_zeros)
}

fn rsa_name(bits: usize) -> String {
    format!("RSA with {bits} bits")
}

fn curve_name(mut parameters: Elements<'_>) -> String {
    parameters.oid().map_or_else(|| "EC with explicit curve parameters".to_owned(), der::name)
}
