//! Tests with the keys and certificates that `testdata/keys/generate` writes.

use std::path::{Path, PathBuf};

use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::UnixTime;
use rustls::sign::CertifiedKey;

use super::der::{INTEGER, OCTET_STRING, OID, SEQUENCE};
use super::encryption::{Budget, DecryptError, decrypt_pkcs8};
use super::*;
use crate::options::Secret;
use crate::options::security::{Material, MaterialLocation};

const PASSWORD: &str = "changeit";

fn data(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/keys").join(name)
}

fn files(directory: &str) -> Vec<PathBuf> {
    let files: Vec<_> = data(directory).read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
    assert!(!files.is_empty());
    files
}

fn material(file: &Path) -> Material {
    Material { property: "ssl.x", location: MaterialLocation::File(file.to_owned()) }
}

fn certificates(name: &str) -> Vec<CertificateDer<'static>> {
    authorities(&material(&data(name)), None).unwrap()
}

fn open(key: &Path, certificate: Option<&str>, password: &str) -> Result<CertifiedKey, String> {
    let options = TlsOptions {
        key: Some(material(key)),
        certificate: certificate.map(|name| material(&data(name))),
        key_store_password: Some(Secret::new(password)),
        ..TlsOptions::default()
    };
    let identity = identity(&options).map_err(|error| error.to_string())?.unwrap();
    certified_key(identity, &super::algorithms())
}

#[test]
fn supported_encryption_opens_with_its_password() {
    for file in files("supported") {
        let key = open(&file, Some("p256.pem"), PASSWORD);
        assert!(key.is_ok_and(|key| key.keys_match().is_ok()), "{}", file.display());
    }
}

/// With this many passwords, some yield a valid padding.
#[test]
fn wrong_password_is_always_named() {
    for file in files("supported") {
        for number in 0..1000 {
            let error = open(&file, Some("p256.pem"), &number.to_string()).unwrap_err();
            assert!(error.contains(" is wrong"), "{error}");
        }
    }
}

#[test]
fn unsupported_encryption_is_named() {
    for file in files("unsupported") {
        let name = file.file_stem().unwrap().display();
        let error = open(&file, Some("p256.pem"), PASSWORD).unwrap_err();
        assert!(error.ends_with(&format!("protected with {name}, which is not supported")), "{error}");
    }
}

#[test]
fn traditional_key_opens_on_one_line() {
    let text = std::fs::read_to_string(data("supported/traditional-des3.pem")).unwrap().replace('\n', " ");
    let inline = Material { property: "ssl.x", location: MaterialLocation::Text(Secret::new(&text)) };
    assert!(private_key(&inline, Some(&Secret::new(PASSWORD)), "ssl.key.password").is_ok());
}

#[test]
fn key_in_pkcs12_can_have_its_own_password() {
    let archive =
        pkcs12::Archive::read(&std::fs::read(data("only-key-protected.p12")).unwrap(), "store").unwrap();
    let key = archive.key.as_ref().unwrap();
    assert!(archive.decrypt(key, Some(PASSWORD)).is_ok());
    assert_eq!(archive.decrypt(key, Some("other")), Err(DecryptError::WrongPassword));
}

#[test]
fn store_in_ber_opens_only_with_its_password() {
    assert_eq!(std::fs::read(data("nss.p12")).unwrap()[..2], [SEQUENCE, 0x80], "the length is indefinite");
    assert!(open(&data("nss.p12"), None, PASSWORD).unwrap().keys_match().is_ok());
    assert!(open(&data("nss.p12"), None, "other").unwrap_err().contains(" is wrong"));
}

#[test]
fn ec_key_without_public_key_fits_only_its_own_certificate() {
    assert!(open(&data("keytool-ec.p12"), None, PASSWORD).unwrap().keys_match().is_ok());
    for key in ["keytool-ec.p12", "rsa2048.pem"] {
        let error = open(&data(key), Some("p256.pem"), PASSWORD).unwrap_err();
        assert_eq!(error, "the key does not belong to the certificate");
    }
}

#[test]
fn unsupported_key_is_named() {
    let supported = super::algorithms().signature_verification_algorithms.all;
    for (file, name) in [("p521.pem", "P-521"), ("ed448.pem", "Ed448"), ("rsa1024.pem", "RSA with 1024 bits")]
    {
        let own = open(&data(file), None, PASSWORD).unwrap_err();
        let of_broker = algorithms::unsupported_key(&certificates(file)[0], supported).unwrap().to_string();
        for error in [own, of_broker] {
            assert!(error.contains(&format!(" uses {name}, which")), "{error}");
        }
    }
    for file in ["p256.pem", "rsa2048.pem"] {
        assert!(open(&data(file), None, PASSWORD).is_ok());
        assert_eq!(algorithms::unsupported_key(&certificates(file)[0], supported), None);
    }
}

/// Probes a server that presents a certificate. The probe stops before it checks the signature, so any key will do.
async fn probe(certificate: &str) -> Option<String> {
    let key = open(&data("p256.pem"), None, PASSWORD).unwrap().key;
    let resolver = SingleCertAndKey::from(CertifiedKey::new(certificates(certificate), key));
    let builder = rustls::ServerConfig::builder_with_provider(Arc::new(super::algorithms()));
    let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(builder.with_cert_resolver(Arc::new(resolver))));

    let (client, server) = tokio::io::duplex(1 << 16);
    let (error, accepted) =
        tokio::join!(probe::unsupported_key(Box::new(client), "localhost"), acceptor.accept(server));
    assert!(accepted.is_err(), "the probe must not complete a handshake");
    error.as_ref().map(ToString::to_string)
}

#[tokio::test]
async fn probe_names_only_an_unsupported_key() {
    assert!(probe("p521.pem").await.unwrap().contains("uses P-521"));
    assert_eq!(probe("p256.pem").await, None);
}

fn verify(certificate: &str, trusted: &str) -> Option<String> {
    let provider = Arc::new(super::algorithms());
    let verifier = CertificateVerifier::of(certificates(trusted), "FILE".to_owned(), true, provider).unwrap();
    let host = ServerName::try_from("localhost").unwrap();
    let in_2096 = UnixTime::since_unix_epoch(std::time::Duration::from_secs(4_000_000_000));
    let error = verifier.verify_server_cert(&certificates(certificate)[0], &[], &host, &[], in_2096).err()?;
    Some(verify::explained(&error).unwrap().to_string())
}

#[test]
fn chain_fails_with_its_own_cause() {
    for version in ["v1", "v3"] {
        assert_eq!(verify(&format!("p256-sha256-{version}.crt"), "p256.pem"), None);
        for (certificate, trusted, cause) in [
            ("p521-sha512", "p521.pem", "key of certificate \"CN=p521\" uses P-521,"),
            ("rsa1024-sha256", "rsa1024.pem", "key of certificate \"CN=rsa1024\" uses RSA with 1024 bits,"),
            ("rsa2048-sha1", "rsa2048.pem", "signature of certificate \"CN=localhost\" uses RSA with SHA-1,"),
            ("p256-sha512", "p256.pem", "uses ECDSA with SHA-512,"),
            ("p256-sha256", "same-name.crt", "not signed by the authority with this name"),
            ("p256-sha256", "p521.pem", "which is not in FILE"),
            ("rsa2048-sha1", "p256.pem", "which is not in FILE"),
        ] {
            let error = verify(&format!("{certificate}-{version}.crt"), trusted).unwrap();
            assert!(error.contains(cause), "{certificate}-{version}: {error}");
        }
    }
}

fn encode(tag: u8, parts: &[&[u8]]) -> Vec<u8> {
    let content = parts.concat();
    [&[tag, u8::try_from(content.len()).unwrap()], &content[..]].concat()
}

fn algorithm(oid: &str, parameters: &[u8]) -> Vec<u8> {
    let oid = pkcs8::ObjectIdentifier::new_unwrap(oid);
    encode(SEQUENCE, &[&encode(OID, &[oid.as_bytes()]), parameters])
}

/// Encodes a key derivation with a salt and numbers.
fn derivation(oid: &str, numbers: &[&[u8]]) -> Vec<u8> {
    let numbers: Vec<u8> = numbers.iter().flat_map(|number| encode(INTEGER, &[number])).collect();
    algorithm(oid, &encode(SEQUENCE, &[&encode(OCTET_STRING, &[&[7; 8]]), &numbers]))
}

fn pbes2(derivation: &[u8]) -> Vec<u8> {
    let aes = algorithm("2.16.840.1.101.3.4.1.2", &encode(OCTET_STRING, &[&[7; 16]]));
    algorithm("1.2.840.113549.1.5.13", &encode(SEQUENCE, &[derivation, &aes]))
}

#[test]
fn cost_of_key_derivation_is_limited() {
    const SCRYPT: &str = "1.3.6.1.4.1.11591.4.11";
    let huge: &[u8] = &[0x40, 0, 0, 0];
    for (scheme, expected) in [
        (derivation("1.2.840.113549.1.5.3", &[huge]), DecryptError::TooManyIterations),
        (derivation("1.2.840.113549.1.12.1.3", &[&[1; 12]]), DecryptError::TooManyIterations),
        (pbes2(&derivation("1.2.840.113549.1.5.12", &[huge])), DecryptError::TooManyIterations),
        (pbes2(&derivation(SCRYPT, &[huge, &[8], &[1]])), DecryptError::TooMuchMemory),
        (pbes2(&derivation(SCRYPT, &[&[0x40, 0], &[8], &[0x40, 0]])), DecryptError::TooManyIterations),
        (pbes2(&derivation(SCRYPT, &[&[0], &[8], &[1]])), DecryptError::Damaged),
        (pbes2(&derivation(SCRYPT, &[&[2], &[8], &[1]])), DecryptError::WrongPassword),
    ] {
        let info = encode(SEQUENCE, &[&scheme, &encode(OCTET_STRING, &[&[7; 16]])]);
        assert_eq!(decrypt_pkcs8(&info, PASSWORD, Budget::default()), Err(expected));
    }
}

#[test]
fn derivations_of_one_file_share_the_limit() {
    let mut budget = Budget::default();
    for _ in 0..3 {
        assert!(budget.spend(5_000_000).is_ok());
    }
    assert_eq!(budget.spend(1), Err(DecryptError::TooManyIterations));
}

#[test]
fn damaged_keys_and_stores_cause_no_panic() {
    for file in files("supported") {
        let bytes = std::fs::read(&file).unwrap();
        let sections = pem::sections(&String::from_utf8_lossy(&bytes)).unwrap().pop();
        let original = sections.map_or(bytes, |section| section.der);
        for (index, value) in (0..original.len()).flat_map(|index| [(index, 0), (index, 0x81)]) {
            let mut damaged = original.clone();
            damaged[index] = value;
            _ = decrypt_pkcs8(&damaged, PASSWORD, Budget::default());
            if let Ok(archive) = pkcs12::Archive::read(&damaged, PASSWORD) {
                _ = archive.key.as_ref().map(|key| archive.decrypt(key, None));
            }
        }
    }
}
