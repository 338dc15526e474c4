//! Generates certificates for tests.

use std::io::Write;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, date_time_ymd};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ServerConfig, SupportedProtocolVersion};

/// Certificate authority.
pub struct Authority {
    issuer: CertifiedIssuer<'static, KeyPair>,
}

/// A certificate and its key.
pub struct Leaf {
    pub certificate: CertificateDer<'static>,
    /// Intermediate certificates that a server sends.
    pub chain: Vec<CertificateDer<'static>>,
    pub pem: String,
    pub key: KeyPair,
}

pub fn named(name: &str, hosts: &[&str]) -> CertificateParams {
    let hosts: Vec<String> = hosts.iter().map(|host| (*host).to_owned()).collect();
    let mut params = CertificateParams::new(hosts).unwrap();
    params.distinguished_name = rcgen::DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, name);
    params
}

impl Authority {
    pub fn new(name: &str) -> Self {
        let mut params = named(name, &[]);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Self {
            issuer: CertifiedIssuer::self_signed(
                params,
                KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap(),
            )
            .unwrap(),
        }
    }

    /// Creates an intermediate authority.
    pub fn under(name: &str, root: &Self) -> Self {
        let mut params = named(name, &[]);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        Self { issuer: CertifiedIssuer::signed_by(params, key, &root.issuer).unwrap() }
    }

    pub fn key(&self) -> &KeyPair {
        self.issuer.key()
    }

    /// Issues a certificate for a key.
    pub fn sign_for(&self, params: CertificateParams, key: &KeyPair) -> CertificateDer<'static> {
        params.signed_by(key, &self.issuer).unwrap().der().clone()
    }

    /// The authority's certificate as PEM.
    pub fn pem(&self) -> String {
        self.issuer.pem()
    }

    /// The authority's certificate in a file.
    pub fn file(&self) -> tempfile::NamedTempFile {
        file(&self.pem())
    }

    pub fn issue(&self, name: &str, hosts: &[&str]) -> Leaf {
        self.issue_as(named(name, hosts))
    }

    pub fn issue_not_yet_valid(&self, name: &str, hosts: &[&str]) -> Leaf {
        let mut params = named(name, hosts);
        params.not_before = date_time_ymd(4001, 2, 3);
        params.not_after = date_time_ymd(4002, 1, 1);
        self.issue_as(params)
    }

    pub fn issue_expired(&self, name: &str, hosts: &[&str]) -> Leaf {
        let mut params = named(name, hosts);
        params.not_before = date_time_ymd(2001, 1, 1);
        params.not_after = date_time_ymd(2002, 2, 3);
        self.issue_as(params)
    }

    pub fn issue_as(&self, params: CertificateParams) -> Leaf {
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        let certificate = params.signed_by(&key, &self.issuer).unwrap();
        Leaf { certificate: certificate.der().clone(), chain: Vec::new(), pem: certificate.pem(), key }
    }
}

/// Creates a self-signed certificate.
pub fn self_signed(name: &str, hosts: &[&str]) -> Leaf {
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
    let certificate = named(name, hosts).self_signed(&key).unwrap();
    Leaf { certificate: certificate.der().clone(), chain: Vec::new(), pem: certificate.pem(), key }
}

/// A certificate as PEM.
pub fn pem_of(certificate: &CertificateDer<'_>) -> String {
    let text = STANDARD.encode(certificate);
    format!("-----BEGIN CERTIFICATE-----\n{text}\n-----END CERTIFICATE-----\n")
}

impl Leaf {
    pub fn pem_of_certificate(&self) -> String {
        pem_of(&self.certificate)
    }

    /// Returns a server config with this certificate. With an authority, it requires client certificates issued by it.
    pub fn server(&self, clients: Option<&CertificateDer<'static>>) -> Arc<ServerConfig> {
        self.server_of(rustls::ALL_VERSIONS, clients)
    }

    /// Like [`server`], but limited to these TLS versions.
    pub fn server_of(
        &self,
        versions: &[&'static SupportedProtocolVersion],
        clients: Option<&CertificateDer<'static>>,
    ) -> Arc<ServerConfig> {
        let provider = Arc::new(kr_client::connection::algorithms());
        let builder = ServerConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(versions)
            .unwrap();
        let builder = match clients {
            None => builder.with_no_client_auth(),
            Some(authority) => {
                let mut roots = rustls::RootCertStore::empty();
                roots.add(authority.clone()).unwrap();
                let verifier =
                    WebPkiClientVerifier::builder_with_provider(Arc::new(roots), Arc::clone(&provider));
                let verifier = verifier.build().unwrap();
                builder.with_client_cert_verifier(verifier)
            }
        };
        let key = PrivatePkcs8KeyDer::from(self.key.serialize_der());
        let key = provider.key_provider.load_private_key(key.into()).unwrap();
        let chain = [std::slice::from_ref(&self.certificate), &self.chain].concat();
        // Skip the checks of the builder, which reject X.509 version 1.
        Arc::new(builder.with_cert_resolver(Arc::new(SingleCertAndKey::from(CertifiedKey::new(chain, key)))))
    }
}

impl Authority {
    pub fn der(&self) -> CertificateDer<'static> {
        self.issuer.der().clone()
    }
}

pub fn file(text: &str) -> tempfile::NamedTempFile {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(text.as_bytes()).unwrap();
    file
}
