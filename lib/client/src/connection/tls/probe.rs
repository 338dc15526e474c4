//! Finds out if a broker ended the handshake because its key is not supported.
//!
//! A broker sends its certificate only to a client that offers the algorithm of its key. Otherwise, Apache Kafka closes
//! the connection like a PLAINTEXT listener. The probe also offers the missing algorithms, and always ends its handshake
//! at the certificate. A real handshake cannot offer them, because a broker with a choice might select one.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{ActiveKeyExchange, SupportedKxGroup};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, Error, NamedGroup, SignatureScheme};
use tokio_rustls::TlsConnector;

use super::{algorithms, verify};
use crate::connection::dial::Duplex;
use crate::security_error::SecurityError;

/// `ecdsa_secp521r1_sha512`, `ed448` and the three `rsa_pss_pss` of RFC 8446, 4.2.3.
const MISSING_SCHEMES: [u16; 5] = [0x0603, 0x0808, 0x0809, 0x080A, 0x080B];

const STOP: Error = Error::InvalidCertificate(CertificateError::ApplicationVerificationFailure);

/// Returns an error if the server at the other end of a new connection has an unsupported key.
pub async fn unsupported_key(stream: Box<dyn Duplex>, host: &str) -> Option<SecurityError> {
    let mut provider = super::algorithms();
    provider.kx_groups.push(&P521);
    let builder = ClientConfig::builder_with_provider(Arc::new(provider));
    let builder = builder.with_safe_default_protocol_versions().ok()?.dangerous();
    let config = builder.with_custom_certificate_verifier(Arc::new(KeyInspector)).with_no_client_auth();

    let name = ServerName::try_from(host.to_owned()).ok()?;
    let error = TlsConnector::from(Arc::new(config)).connect(name, stream).await.err()?;
    verify::explained(error.get_ref()?.downcast_ref()?)
}

/// Offer of the curve, which TLS 1.2 requires for the key of the certificate too.
#[derive(Debug)]
struct P521;

impl SupportedKxGroup for P521 {
    fn start(&self) -> Result<Box<dyn ActiveKeyExchange>, Error> {
        Err(STOP)
    }

    fn name(&self) -> NamedGroup {
        NamedGroup::secp521r1
    }
}

/// Verifier that rejects every certificate.
#[derive(Debug)]
struct KeyInspector;

impl ServerCertVerifier for KeyInspector {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let supported = super::algorithms().signature_verification_algorithms.all;
        Err(algorithms::unsupported_key(end_entity, supported).map_or(STOP, verify::wrap))
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Err(STOP)
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Err(STOP)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        let mut schemes = super::algorithms().signature_verification_algorithms.supported_schemes();
        schemes.extend(MISSING_SCHEMES.map(SignatureScheme::from));
        schemes
    }
}
