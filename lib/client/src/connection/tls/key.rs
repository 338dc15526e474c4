//! Combines a private key with its certificate, which may have any X.509 version.

use pkcs8::der::{AnyRef, Encode, Tag, TagNumber};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::CertifiedKey;
use x509_parser::prelude::{FromDer, X509Certificate};

use super::algorithms::private_key_name;
use super::der::{Elements, INTEGER, OCTET_STRING, SEQUENCE};
use super::store::Identity;

const OTHER_KEY: &str = "the key does not belong to the certificate";

/// Returns the key for handshakes, or the reason why it cannot be used.
pub fn certified_key(identity: Identity, provider: &CryptoProvider) -> Result<CertifiedKey, String> {
    let certificate = identity.chain.first().and_then(|der| X509Certificate::from_der(der).ok());
    let (_, certificate) = certificate.ok_or("cannot read the certificate")?;
    let public = certificate.public_key();

    let loader = provider.key_provider;
    let key = loader.load_private_key(identity.key.clone_key()).ok().or_else(|| {
        let completed = with_public_key(&identity.key, &public.subject_public_key.data)?;
        loader.load_private_key(completed).ok()
    });
    let key = key.ok_or_else(|| explain_rejection(&identity.key))?;
    if key.public_key().is_some_and(|own| own.as_ref() != public.raw) {
        return Err(OTHER_KEY.to_owned());
    }
    Ok(CertifiedKey::new(identity.chain, key))
}

fn explain_rejection(key: &PrivateKeyDer<'_>) -> String {
    match private_key_name(key).as_deref() {
        None => "the key is damaged".to_owned(),
        Some("P-256" | "P-384") => OTHER_KEY.to_owned(),
        Some(name @ ("Ed25519" | "RSA with 2048 bits" | "RSA with 3072 bits" | "RSA with 4096 bits")) => {
            format!("the key ({name}) is damaged, or has unsupported parameters")
        }
        Some(name) => format!(
            "the key uses {name}, which is not supported; use RSA with 2048, 3072 or 4096 bits, P-256, P-384 or Ed25519"
        ),
    }
}

/// Adds the public key to an EC key (RFC 5915). keytool omits it, but ring requires it, and checks that it fits.
fn with_public_key(key: &PrivateKeyDer<'_>, public: &[u8]) -> Option<PrivateKeyDer<'static>> {
    let mut fields = Elements(key.secret_der()).nested(SEQUENCE)?;
    fields.content(INTEGER)?;
    if let PrivateKeyDer::Pkcs8(_) = key {
        fields.content(SEQUENCE)?;
        return with_public_key(&PrivateKeyDer::Sec1(fields.content(OCTET_STRING)?.into()), public);
    }

    let no_unused_bits = [0].as_slice();
    let public = encode(Tag::BitString, &[no_unused_bits, public].concat())?;
    let fields = [
        encode(Tag::Integer, &[1])?,
        encode(Tag::OctetString, fields.content(OCTET_STRING)?)?,
        encode(Tag::ContextSpecific { constructed: true, number: TagNumber(1) }, &public)?,
    ];
    Some(PrivateKeyDer::Sec1(encode(Tag::Sequence, &fields.concat())?.into()))
}

fn encode(tag: Tag, content: &[u8]) -> Option<Vec<u8>> {
    AnyRef::new(tag, content).ok()?.to_der().ok()
}
