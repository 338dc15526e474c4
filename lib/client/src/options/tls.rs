//! TLS settings as defined by the properties. No files are read here.

use std::path::PathBuf;

use super::Secret;

/// Source of certificates or of a key, with the property that defines it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Material {
    /// Name of the property.
    pub property: &'static str,
    /// File or text.
    pub location: MaterialLocation,
}

/// File or text with certificates or a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MaterialLocation {
    /// File in PEM, PKCS12 or JKS format. For authorities, also a directory of PEM files.
    File(PathBuf),
    /// PEM in the property itself.
    Text(Secret),
}

impl Material {
    /// Describes the source with the name of the file and the property.
    pub fn describe(&self) -> String {
        match &self.location {
            MaterialLocation::File(file) => format!("{} ({})", file.display(), self.property),
            MaterialLocation::Text(_) => self.property.to_owned(),
        }
    }
}

/// TLS properties.
#[derive(Clone, Debug)]
pub struct TlsOptions {
    /// Trusted authorities; by default, those of the system.
    pub trust: Option<Material>,
    /// True to trust the authorities of the system in addition to these.
    pub also_trusts_system: bool,
    /// `ssl.truststore.password`.
    pub trust_password: Option<Secret>,
    /// Client certificate with its chain, if it is not stored with the key.
    pub certificate: Option<Material>,
    /// Private key of the client, or a store with key and certificates.
    pub key: Option<Material>,
    /// `ssl.keystore.password`.
    pub key_store_password: Option<Secret>,
    /// `ssl.key.password`.
    pub key_password: Option<Secret>,
    /// `enable.ssl.certificate.verification` (librdkafka): false to accept any certificate of the broker.
    pub verify_certificate: bool,
    /// `ssl.endpoint.identification.algorithm`: true to verify that the certificate is valid for the host name.
    pub verify_host: bool,
    /// `ssl.enabled.protocols`: `TLSv1.2`, `TLSv1.3`. Empty for all.
    pub versions: Vec<String>,
    /// `ssl.cipher.suites` with IANA names. Empty for all.
    pub cipher_suites: Vec<String>,
}

impl Default for TlsOptions {
    fn default() -> Self {
        Self {
            trust: None,
            also_trusts_system: false,
            trust_password: None,
            certificate: None,
            key: None,
            key_store_password: None,
            key_password: None,
            verify_certificate: true,
            verify_host: true,
            versions: Vec::new(),
            cipher_suites: Vec::new(),
        }
    }
}
