//! A generated authority and a certificate for the stand-ins, as PEM and as PKCS12.
//!
//! Java also reads a PKCS12 file as a store of type JKS, so these two formats replace stores of all usual types.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use p12_keystore::{Certificate, KeyStore, KeyStoreEntry, PrivateKey, PrivateKeyChain};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DistinguishedName, DnType, IsCa, KeyPair};

use super::node::USER;
use crate::error::Error;
use crate::layout::HOST;

const FAILED: &str = "cannot generate a keystore";

/// Generated key with its certificates, and all certificates that the stand-ins trust.
pub(super) struct Certificates {
    key: KeyPair,
    /// Certificate of the key and of the authority, in DER.
    chain: [Vec<u8>; 2],
    /// Trusted certificates in DER.
    trusted: Vec<Vec<u8>>,
}

impl Certificates {
    /// Generates a key. The stand-ins trust it and the given certificates.
    pub(super) fn generate(mut trusted: Vec<Vec<u8>>) -> Result<Self, Error> {
        let (key, chain) = issue().map_err(Error::failed(FAILED))?;
        trusted.push(chain[1].clone());
        Ok(Self { key, chain, trusted })
    }

    /// Returns the key as PEM.
    pub(super) fn key_pem(&self) -> String {
        self.key.serialize_pem()
    }

    /// Returns the certificates of the key as PEM.
    pub(super) fn chain_pem(&self) -> String {
        pem(&self.chain)
    }

    /// Returns the trusted certificates as PEM.
    pub(super) fn trusted_pem(&self) -> String {
        pem(&self.trusted)
    }

    /// Returns a keystore with the key.
    pub(super) fn keystore(&self, password: &str) -> Result<Vec<u8>, Error> {
        let key = PrivateKey::from_der(&self.key.serialize_der()).map_err(Error::failed(FAILED))?;
        let entry = PrivateKeyChain::new(USER, key, parse(&self.chain)?);
        pkcs12([KeyStoreEntry::PrivateKeyChain(entry)], password)
    }

    /// Returns a truststore with the trusted certificates.
    pub(super) fn truststore(&self, password: &str) -> Result<Vec<u8>, Error> {
        pkcs12(parse(&self.trusted)?.into_iter().map(KeyStoreEntry::Certificate), password)
    }
}

fn issue() -> Result<(KeyPair, [Vec<u8>; 2]), rcgen::Error> {
    let named = |name: &str, hosts: Vec<String>| {
        let mut params = CertificateParams::new(hosts)?;
        params.distinguished_name = DistinguishedName::new();
        params.distinguished_name.push(DnType::CommonName, name);
        Ok::<_, rcgen::Error>(params)
    };
    let mut authority = named(&format!("{USER}-authority"), Vec::new())?;
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate()?)?;
    let key = KeyPair::generate()?;
    let certificate = named(USER, vec![HOST.to_owned()])?.signed_by(&key, &authority)?;
    Ok((key, [certificate.der().to_vec(), authority.der().to_vec()]))
}

fn pem(certificates: &[Vec<u8>]) -> String {
    const LINE_BYTES: usize = 48;
    let section = |der: &Vec<u8>| {
        let lines: Vec<String> = der.chunks(LINE_BYTES).map(|line| STANDARD.encode(line)).collect();
        format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"))
    };
    certificates.iter().map(section).collect()
}

fn parse(certificates: &[Vec<u8>]) -> Result<Vec<Certificate>, Error> {
    certificates.iter().map(|der| Certificate::from_der(der).map_err(Error::failed(FAILED))).collect()
}

fn pkcs12(entries: impl IntoIterator<Item = KeyStoreEntry>, password: &str) -> Result<Vec<u8>, Error> {
    let mut store = KeyStore::new();
    for (index, entry) in entries.into_iter().enumerate() {
        store.add_entry(&format!("{USER}-{index}"), entry);
    }
    store.writer(password).write().map_err(Error::failed(FAILED))
}
