//! Stores of certificates and keys: PEM, PKCS12 and JKS, detected by their first bytes.
//!
//! Errors name the file, the property and, if there are several, the entry.

use std::path::Path;

use rustls_pki_types::{
    CertificateDer, PrivateKeyDer, PrivatePkcs1KeyDer, PrivatePkcs8KeyDer, PrivateSec1KeyDer,
};

use super::certificate::CertificateView;
use super::encryption::{self, Budget, DecryptError};
use super::{der, jks, pem, pkcs12};
use crate::options::Secret;
use crate::options::security::{Material, MaterialLocation, TlsOptions};
use crate::security_error::PrepareError;

/// Client certificate with its chain and private key.
pub struct Identity {
    /// Certificates, beginning with that of the client.
    pub chain: Vec<CertificateDer<'static>>,
    /// Private key.
    pub key: PrivateKeyDer<'static>,
    /// Description of their source.
    pub location: String,
}

/// Maximum size of a store in bytes.
const MAX_BYTES: u64 = 16 * 1024 * 1024;

/// Reads the authorities in a trust store.
pub fn authorities(
    material: &Material,
    password: Option<&Secret>,
) -> Result<Vec<CertificateDer<'static>>, PrepareError> {
    let failed = |reason: String| PrepareError::Store { location: material.describe(), reason };
    let found = match &material.location {
        MaterialLocation::File(dir) if dir.is_dir() => directory(dir).map_err(failed)?,
        _ => contents(material, password)?.certificates().map_err(failed)?,
    };
    if found.is_empty() {
        return Err(failed("the file contains no certificates".to_owned()));
    }
    Ok(found)
}

/// Reads all PEM files in a directory, like OpenSSL's `CApath`.
fn directory(dir: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let mut found = Vec::new();
    let entries = std::fs::read_dir(dir).map_err(|error| error.to_string())?;
    for entry in entries.flatten() {
        let Ok(text) = kr_text::file::read_lossy(&entry.path()) else { continue };
        found.extend(pem_certificates(&text).map_err(|why| format!("{}: {why}", entry.path().display()))?);
    }
    Ok(found)
}

/// Reads the client's key and certificate. Returns `None` if none is configured.
pub fn identity(options: &TlsOptions) -> Result<Option<Identity>, PrepareError> {
    let Some(key_material) = &options.key else {
        return match &options.certificate {
            Some(certificate) => Err(PrepareError::Store {
                location: certificate.describe(),
                reason: "the key is missing (ssl.key.location or ssl.keystore.key)".to_owned(),
            }),
            None => Ok(None),
        };
    };
    let location = key_material.describe();
    let failed = |reason: String| PrepareError::Store { location: location.clone(), reason };
    let store_password = options.key_store_password.as_ref();
    let key_password = options.key_password.as_ref().or(store_password);
    let contents = contents(key_material, store_password)?;
    let (mut chain, key) = contents.key(key_password).map_err(failed)?;
    if let Some(certificate) = &options.certificate {
        chain = authorities(certificate, None)?;
    }
    if chain.is_empty() {
        return Err(failed("the certificate is missing".to_owned()));
    }
    Ok(Some(Identity { chain, key, location }))
}

/// Reads a private key. `password_property` is the property with its password, for error messages.
pub fn private_key(
    material: &Material,
    password: Option<&Secret>,
    password_property: &str,
) -> Result<PrivateKeyDer<'static>, PrepareError> {
    let key = match contents(material, password)? {
        Contents::Pem(text) => pem_key(&text, password, password_property),
        other => other.key(password).map(|(_, key)| key),
    };
    key.map_err(|reason| PrepareError::Store { location: material.describe(), reason })
}

/// Content of a store before its key is decrypted.
enum Contents {
    Pem(String),
    Certificate(CertificateDer<'static>),
    Pkcs12(pkcs12::Archive),
    Jks(Vec<jks::Entry>),
}

type ChainAndKey = (Vec<CertificateDer<'static>>, PrivateKeyDer<'static>);

fn contents(material: &Material, password: Option<&Secret>) -> Result<Contents, PrepareError> {
    let failed = |reason: String| PrepareError::Store { location: material.describe(), reason };
    let file = match &material.location {
        MaterialLocation::Text(text) => return Ok(Contents::Pem(text.expose().to_owned())),
        MaterialLocation::File(file) => file,
    };
    let data = kr_text::file::read_at_most(file, MAX_BYTES).map_err(|error| failed(error.to_string()))?;
    parse(data, password.map(Secret::expose)).map_err(failed)
}

fn parse(data: Vec<u8>, password: Option<&str>) -> Result<Contents, String> {
    if data.starts_with(&jks::MAGIC) {
        return Ok(Contents::Jks(jks::read(&data, password)?));
    }
    if data.starts_with(&jks::JCEKS_MAGIC) {
        return Err(
            "JCEKS is not supported; convert the store to PKCS12 with `keytool -importkeystore`".to_owned()
        );
    }
    if data.first() == Some(&der::SEQUENCE) {
        let certificate = CertificateDer::from(data.as_slice());
        if CertificateView::of(&certificate).is_some() {
            return Ok(Contents::Certificate(certificate.into_owned()));
        }
        let archive = pkcs12::Archive::read(&data, password.unwrap_or_default());
        return archive.map(Contents::Pkcs12).map_err(|error| explain_pkcs12(&error, password));
    }
    // The text around the sections can contain names in any encoding.
    let text = kr_text::file::decode_lossy(&data);
    if text.contains("-----BEGIN ") {
        Ok(Contents::Pem(text))
    } else {
        Err("the file is neither PEM nor PKCS12 nor JKS".to_owned())
    }
}

fn explain_pkcs12(error: &DecryptError, password: Option<&str>) -> String {
    match (error, password) {
        (DecryptError::WrongPassword, None) => {
            "the file requires a password (ssl.truststore.password or ssl.keystore.password)".to_owned()
        }
        (DecryptError::Damaged, _) => {
            "cannot read the file as a PKCS12 store or a certificate in DER".to_owned()
        }
        (other, _) => other.to_string(),
    }
}

impl Contents {
    fn certificates(self) -> Result<Vec<CertificateDer<'static>>, String> {
        Ok(match self {
            Self::Pem(text) => pem_certificates(&text)?,
            Self::Certificate(certificate) => vec![certificate],
            Self::Pkcs12(archive) => archive.certificates.into_iter().map(|bag| bag.der.into()).collect(),
            Self::Jks(entries) => {
                let certificate = |entry| match entry {
                    jks::Entry::Certificate(der) => Some(CertificateDer::from(der)),
                    jks::Entry::Key { .. } => None,
                };
                entries.into_iter().filter_map(certificate).collect()
            }
        })
    }

    fn key(self, password: Option<&Secret>) -> Result<ChainAndKey, String> {
        match self {
            Self::Pem(text) => Ok((pem_certificates(&text)?, pem_key(&text, password, "ssl.key.password")?)),
            Self::Certificate(_) => Err("the file contains a certificate but no key".to_owned()),
            Self::Pkcs12(archive) => pkcs12_key(&archive, password.map(Secret::expose)),
            Self::Jks(entries) => {
                let mut keys = entries.into_iter().filter_map(|entry| match entry {
                    jks::Entry::Key { alias, encrypted, chain } => Some((alias, encrypted, chain)),
                    jks::Entry::Certificate(_) => None,
                });
                let (alias, encrypted, chain) = keys.next().ok_or("the file contains no key")?;
                let password = password.ok_or("the file requires a password (ssl.keystore.password)")?;
                let key = jks::decrypt(&encrypted, password.expose())
                    .map_err(|why| format!("entry \"{alias}\": {why}"))?;
                let chain = chain.into_iter().map(CertificateDer::from).collect();
                Ok((chain, PrivatePkcs8KeyDer::from(key).into()))
            }
        }
    }
}

/// Returns the first key with its certificate and the certificates of its issuers.
fn pkcs12_key(archive: &pkcs12::Archive, password: Option<&str>) -> Result<ChainAndKey, String> {
    let key = archive.key.as_ref().ok_or("the file contains no key")?;
    let plain = archive.decrypt(key, password).map_err(|error| match (error, password) {
        (DecryptError::WrongPassword, Some(_)) => "the password of the key is wrong".to_owned(),
        (other, _) => explain_pkcs12(&other, password),
    })?;

    let own = archive.certificates.iter().position(|bag| bag.key_id.is_some() && bag.key_id == key.key_id);
    let parse = |bag: &pkcs12::Bag| {
        let der = CertificateDer::from(bag.der.clone());
        CertificateView::of(&der).map(|view| (der, view))
    };
    let unused: Option<Vec<_>> = archive.certificates.iter().map(parse).collect();
    let mut unused = unused.ok_or("cannot read the certificate")?;
    let mut next = own.or((!unused.is_empty()).then_some(0));
    let mut chain = Vec::new();
    while let Some(index) = next {
        let (der, view) = unused.remove(index);
        chain.push(der);
        next = unused.iter().position(|(_, issuer)| issuer.subject == view.issuer);
    }
    Ok((chain, PrivatePkcs8KeyDer::from(plain).into()))
}

fn pem_certificates(text: &str) -> Result<Vec<CertificateDer<'static>>, String> {
    let is_certificate =
        |label: &str| matches!(label, "CERTIFICATE" | "TRUSTED CERTIFICATE" | "X509 CERTIFICATE");
    let sections = pem::sections(text)?;
    Ok(sections
        .into_iter()
        .filter(|s| is_certificate(&s.label))
        .map(|s| CertificateDer::from(s.der))
        .collect())
}

fn pem_key(
    text: &str,
    password: Option<&Secret>,
    password_property: &str,
) -> Result<PrivateKeyDer<'static>, String> {
    let sections = pem::sections(text)?;
    let section = sections.into_iter().find(|section| section.label.ends_with("PRIVATE KEY"));
    let section = section.ok_or("the file contains no private key")?;

    let password = password.map(Secret::expose);
    let password =
        password.ok_or_else(|| format!("the key is encrypted, but {password_property} is not set"));
    let der = match &section.dek_info {
        Some(dek_info) => encryption::decrypt_traditional(dek_info, &section.der, password?),
        None if section.label == "ENCRYPTED PRIVATE KEY" => {
            encryption::decrypt_pkcs8(&section.der, password?, Budget::default())
        }
        None => Ok(section.der),
    };
    let der = der.map_err(|error| match error {
        DecryptError::WrongPassword => format!("{password_property} is wrong, or the key is damaged"),
        other => other.to_string(),
    })?;

    match section.label.as_str() {
        "PRIVATE KEY" | "ENCRYPTED PRIVATE KEY" => Ok(PrivatePkcs8KeyDer::from(der).into()),
        "RSA PRIVATE KEY" => Ok(PrivatePkcs1KeyDer::from(der).into()),
        "EC PRIVATE KEY" => Ok(PrivateSec1KeyDer::from(der).into()),
        other => Err(format!("unsupported kind of key: {other}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn material(file: &str) -> Material {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/stores").join(file);
        Material { property: "ssl.x", location: MaterialLocation::File(file) }
    }

    fn secret(text: &str) -> Option<Secret> {
        Some(Secret::new(text))
    }

    fn own(file: &str, store_password: Option<&str>, key_password: Option<&str>) -> Result<Identity, String> {
        let options = TlsOptions {
            key: Some(material(file)),
            key_store_password: store_password.map(Secret::new),
            key_password: key_password.map(Secret::new),
            ..TlsOptions::default()
        };
        let dir = format!("{}/testdata/stores/", env!("CARGO_MANIFEST_DIR"));
        let identity = identity(&options).map_err(|error| error.to_string().replace(&dir, ""))?;
        Ok(identity.expect("a key was named"))
    }

    #[test]
    fn authorities_are_read_from_every_format() {
        let pem = authorities(&material("ca.pem"), None).unwrap();
        assert_eq!(pem.len(), 1);
        for (file, password) in [
            ("trust.p12", secret("changeit")),
            ("trust.jks", secret("changeit")),
            // Java also reads a JKS trust store without its password.
            ("trust.jks", None),
        ] {
            assert_eq!(authorities(&material(file), password.as_ref()).unwrap(), pem, "{file}");
        }
        let der = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(der.path(), &pem[0]).unwrap();
        let der = Material { property: "ssl.x", location: MaterialLocation::File(der.path().to_path_buf()) };
        assert_eq!(authorities(&der, None).unwrap(), pem);
    }

    #[test]
    fn key_and_chain_are_read_from_every_format() {
        let pem = own("client.pem", None, None).unwrap();
        for (file, store, key) in [
            ("client.p12", Some("changeit"), None),
            ("openssl.p12", Some("changeit"), None),
            ("client.jks", Some("changeit"), None),
            ("client-key.jks", Some("changeit"), Some("keypass1")),
            ("client-encrypted.pem", None, Some("changeit")),
        ] {
            let identity = own(file, store, key).unwrap();
            assert_eq!(identity.chain[0], pem.chain[0], "{file}");
            let provider = crate::connection::algorithms();
            let signing = provider.key_provider.load_private_key(identity.key).unwrap();
            assert!(rustls::sign::CertifiedKey::new(identity.chain, signing).keys_match().is_ok(), "{file}");
        }
    }

    #[test]
    fn errors_name_the_file_and_the_property() {
        for (file, store, key, reason) in [
            ("client.p12", Some("x"), None, "the password is wrong, or the file is damaged"),
            (
                "client.p12",
                None,
                None,
                "the file requires a password (ssl.truststore.password or ssl.keystore.password)",
            ),
            ("client.jks", Some("x"), None, "the password is wrong, or the file is damaged"),
            ("client.jks", None, None, "the file requires a password (ssl.keystore.password)"),
            (
                "client-key.jks",
                Some("changeit"),
                None,
                "entry \"kr-client\": the password of the key is wrong",
            ),
            ("client-encrypted.pem", None, None, "the key is encrypted, but ssl.key.password is not set"),
            ("client-encrypted.pem", None, Some("x"), "ssl.key.password is wrong, or the key is damaged"),
            ("ca.pem", None, None, "the file contains no private key"),
            ("trust.jks", Some("changeit"), None, "the file contains no key"),
            ("trust.p12", Some("changeit"), None, "the file contains no key"),
            ("missing.pem", None, None, "No such file or directory (os error 2)"),
            ("README.md", None, None, "the file is neither PEM nor PKCS12 nor JKS"),
        ] {
            let error = own(file, store, key).err().unwrap();
            assert_eq!(error, format!("cannot use {file} (ssl.x): {reason}"));
        }
    }

    #[test]
    fn truncated_stores_are_rejected_without_panic() {
        for file in ["client.p12", "client.jks", "openssl.p12", "trust.jks"] {
            let MaterialLocation::File(path) = material(file).location else { continue };
            let data = std::fs::read(path).unwrap();
            for length in 0..data.len() {
                assert!(parse(data[..length].to_vec(), Some("changeit")).is_err(), "{file} cut at {length}");
            }
        }
    }
}
