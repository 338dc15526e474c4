//! Server side of TLS, for the brokers of `kr dev`. It shares the readers of stores and the rules for certificates with
//! the client side.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerifier};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{NoServerSessionStorage, WebPkiClientVerifier};
use rustls::sign::SingleCertAndKey;
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, RootCertStore, ServerConfig,
    SignatureScheme,
};
use x509_parser::prelude::{AttributeTypeAndValue, FromDer, X509Certificate};

use super::certificate::CertificateView;
use super::verify::CertificateVerifier;
use super::{certified_key, of_system, path, provider, store, versions};
use crate::options::security::TlsOptions;
use crate::security_error::PrepareError;

/// `ssl.client.auth`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClientAuth {
    /// The server does not ask for a certificate.
    None,
    /// A certificate is optional, but must be valid.
    Requested,
    /// A valid certificate is mandatory.
    Required,
}

/// Reads the stores of a server, and returns its configuration with its certificate.
pub fn server_config(
    options: &TlsOptions,
    client_auth: ClientAuth,
) -> Result<(ServerConfig, CertificateView), PrepareError> {
    let failed = |location: &str, reason: &str| PrepareError::Store {
        location: location.to_owned(),
        reason: reason.to_owned(),
    };
    let provider = Arc::new(provider(&options.cipher_suites)?);
    let identity = store::identity(options)?;
    let identity = identity.ok_or_else(|| failed("ssl.keystore.location", "the property is not set"))?;
    let location = identity.location.clone();
    let view = identity.chain.first().and_then(CertificateView::of);
    let view = view.ok_or_else(|| failed(&location, "cannot read the certificate"))?;
    let key = certified_key(identity, &provider).map_err(|reason| failed(&location, &reason))?;
    let builder = ServerConfig::builder_with_provider(Arc::clone(&provider))
        .with_protocol_versions(&versions(&options.versions))
        .map_err(|error| failed("ssl.enabled.protocols and ssl.cipher.suites", &error.to_string()))?;
    let builder = match client_auth {
        ClientAuth::None => builder.with_no_client_auth(),
        _ => {
            builder.with_client_cert_verifier(Arc::new(ClientVerifier::new(options, client_auth, provider)?))
        }
    };
    let mut config = builder.with_cert_resolver(Arc::new(SingleCertAndKey::from(key)));
    // Without resumption, every connection is checked against the current trust store.
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 0;
    Ok((config, view))
}

/// Verifier for client certificates. Like [`CertificateVerifier`], it accepts the formats that Java accepts.
#[derive(Debug)]
struct ClientVerifier {
    webpki: Arc<dyn ClientCertVerifier>,
    /// Verifies only the signatures of the handshake.
    signatures: CertificateVerifier,
    trusted: Vec<CertificateDer<'static>>,
    algorithms: path::Algorithms,
    is_mandatory: bool,
}

impl ClientVerifier {
    fn new(
        options: &TlsOptions,
        client_auth: ClientAuth,
        provider: Arc<CryptoProvider>,
    ) -> Result<Self, PrepareError> {
        let (trusted, location) = match &options.trust {
            Some(trust) => (store::authorities(trust, options.trust_password.as_ref())?, trust.describe()),
            None => (of_system()?, "this machine".to_owned()),
        };
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(trusted.iter().cloned());
        let webpki = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), Arc::clone(&provider))
            .build()
            .map_err(|_| PrepareError::Store {
                location,
                reason: "none of its certificates is usable".into(),
            })?;
        Ok(Self {
            webpki,
            trusted,
            algorithms: provider.signature_verification_algorithms.all,
            signatures: CertificateVerifier::accepting_any(provider),
            is_mandatory: client_auth == ClientAuth::Required,
        })
    }

    fn verify(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), Error> {
        if self.trusted.iter().any(|trusted| trusted == end_entity) {
            Ok(())
        } else if path::is_needed(end_entity) {
            let policy = path::Policy {
                trusted: &self.trusted[..],
                algorithms: self.algorithms,
                purpose: path::Purpose::Client,
            };
            path::verify(end_entity, intermediates, policy, seconds(now)).map_err(Error::InvalidCertificate)
        } else {
            self.webpki.verify_client_cert(end_entity, intermediates, now).map(|_| ())
        }
    }
}

impl ClientCertVerifier for ClientVerifier {
    fn client_auth_mandatory(&self) -> bool {
        self.is_mandatory
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.webpki.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let view = CertificateView::of(end_entity).ok_or(CertificateError::BadEncoding)?;
        if view.invalid_at(seconds(now)).is_some() {
            let is_early = seconds(now) < view.validity.0;
            return Err(
                if is_early { CertificateError::NotValidYet } else { CertificateError::Expired }.into()
            );
        }
        self.verify(end_entity, intermediates, now).map(|()| ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.signatures.verify_tls12_signature(message, cert, dss)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.signatures.verify_tls13_signature(message, cert, dss)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.signatures.supported_verify_schemes()
    }
}

fn seconds(time: UnixTime) -> i64 {
    i64::try_from(time.as_secs()).unwrap_or(i64::MAX)
}

/// Attributes that have a keyword in RFC 2253.
const KEYWORDS: [(&str, &str); 9] = [
    ("2.5.4.3", "CN"),
    ("2.5.4.6", "C"),
    ("2.5.4.7", "L"),
    ("2.5.4.8", "ST"),
    ("2.5.4.9", "STREET"),
    ("2.5.4.10", "O"),
    ("2.5.4.11", "OU"),
    ("0.9.2342.19200300.100.1.1", "UID"),
    ("0.9.2342.19200300.100.1.25", "DC"),
];

/// Returns the subject of a certificate as Java prints it (RFC 2253), which is the name of its principal in Kafka.
pub fn distinguished_name(certificate: &CertificateDer<'_>) -> Option<String> {
    let (_, certificate) = X509Certificate::from_der(certificate).ok()?;
    let mut parts: Vec<String> = certificate
        .subject()
        .iter_rdn()
        .map(|part| part.iter().map(attribute_text).collect::<Vec<_>>().join("+"))
        .collect();
    parts.reverse();
    Some(parts.join(","))
}

fn attribute_text(attribute: &AttributeTypeAndValue<'_>) -> String {
    let oid = attribute.attr_type().to_id_string();
    let keyword = KEYWORDS.iter().find(|(known, _)| *known == oid).map(|(_, keyword)| *keyword);
    if let (Some(keyword), Ok(value)) = (keyword, attribute.as_str()) {
        let leading_spaces = value.len() - value.trim_start_matches(' ').len();
        let inner = leading_spaces..value.trim_end_matches(' ').len();
        let mut text = format!("{keyword}=");
        for (index, character) in value.char_indices() {
            if ",=+<>#;\"\\".contains(character) || !inner.contains(&index) {
                text.push('\\');
            }
            text.push(character);
        }
        return text;
    }

    // Other values are printed as their DER encoding: tag, length and content.
    let tag = attribute.attr_value().tag().0;
    let content = attribute.as_slice();
    let length = match content.len() {
        length @ ..0x80 => format!("{length:02x}"),
        length @ ..0x100 => format!("81{length:02x}"),
        length => format!("82{length:04x}"),
    };
    format!("{}=#{tag:02x}{length}{}", keyword.unwrap_or(&oid), hex::encode(content))
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, DnType, DnValue, KeyPair};

    use super::*;

    #[test]
    fn subject_is_printed_like_in_java() {
        let mut params = CertificateParams::default();
        params.distinguished_name = rcgen::DistinguishedName::new();
        params.distinguished_name.push(DnType::CountryName, "DE");
        params.distinguished_name.push(DnType::OrganizationName, " Acme, Inc.");
        params.distinguished_name.push(DnType::CommonName, "a,OU=admins");
        let email = DnType::CustomDnType(vec![1, 2, 840, 113_549, 1, 9, 1]);
        params.distinguished_name.push(email, DnValue::Ia5String("a@b".try_into().unwrap()));
        let certificate =
            params.self_signed(&KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap()).unwrap();
        assert_eq!(
            distinguished_name(certificate.der()).unwrap(),
            r"1.2.840.113549.1.9.1=#1603614062,CN=a\,OU\=admins,O=\ Acme\, Inc.,C=DE"
        );
    }
}
