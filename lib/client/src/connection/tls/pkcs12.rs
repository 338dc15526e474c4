//! Reads the keys and certificates of PKCS12 stores (RFC 7292). Other entries, such as secret keys, are skipped.
//!
//! ```text
//! PFX          version ContentInfo { ContentInfo* } MacData?
//! ContentInfo  type [0] { SafeBag*, plain or encrypted }
//! SafeBag      type [0] value attributes?
//! ```
//! A key is decrypted only when it is needed, so it may have its own password.

use ::pkcs12::kdf::{Pkcs12KeyType, derive_key};
use hmac::digest::FixedOutputReset;
use hmac::digest::block_api::BlockSizeUser;
use hmac::{KeyInit, Mac, SimpleHmac};
use sha2::Digest;

use super::der::{self, Elements, FIELD_0, OCTET_STRING, SEQUENCE};
use super::encryption::DecryptError::{Damaged, Unsupported, WrongPassword};
use super::encryption::{self, Budget, DecryptError};

const DATA: &str = "1.2.840.113549.1.7.1";
const ENCRYPTED_DATA: &str = "1.2.840.113549.1.7.6";
const KEY_BAG: &str = "1.2.840.113549.1.12.10.1.1";
const ENCRYPTED_KEY_BAG: &str = "1.2.840.113549.1.12.10.1.2";
const CERTIFICATE_BAG: &str = "1.2.840.113549.1.12.10.1.3";
const LOCAL_KEY_ID: &str = "1.2.840.113549.1.9.21";

const SET: u8 = 0x31;
/// Tag of `[0] IMPLICIT OCTET STRING`.
const ENCRYPTED_CONTENT: u8 = 0x80;

/// Content of a store.
#[derive(Default)]
pub struct Archive {
    /// Certificates, in the order of the file.
    pub certificates: Vec<Bag>,
    /// First private key.
    pub key: Option<Bag>,
    is_key_encrypted: bool,
    password: String,
    budget: Budget,
}

/// Key or certificate.
pub struct Bag {
    /// Encoded value.
    pub der: Vec<u8>,
    /// Id that a key shares with its certificate.
    pub key_id: Option<Vec<u8>>,
}

impl Archive {
    /// Verifies the checksum of a store, if it has one, and reads its entries.
    pub fn read(data: &[u8], password: &str) -> Result<Self, DecryptError> {
        let mut archive = Self { password: password.to_owned(), ..Self::default() };
        let mut pfx = Elements(data).nested(SEQUENCE).ok_or(Damaged)?;
        pfx.number().filter(|version| *version == 3).ok_or(Damaged)?;
        let (_, mut content) = typed_value(&mut pfx.nested(SEQUENCE).ok_or(Damaged)?).ok_or(Damaged)?;
        let content = content.string(OCTET_STRING).ok_or(Damaged)?;
        if !pfx.is_empty() {
            archive.verify_mac(pfx.nested(SEQUENCE).ok_or(Damaged)?, &content)?;
        }

        let mut safes = Elements(&content).nested(SEQUENCE).ok_or(Damaged)?;
        while !safes.is_empty() {
            archive.add_safe(safes.nested(SEQUENCE).ok_or(Damaged)?)?;
        }
        Ok(archive)
    }

    /// Returns the key as PKCS8. `own_password` is tried if the password of the store does not open it.
    pub fn decrypt(&self, key: &Bag, own_password: Option<&str>) -> Result<Vec<u8>, DecryptError> {
        if !self.is_key_encrypted {
            return Ok(key.der.clone());
        }
        match (encryption::decrypt_pkcs8(&key.der, &self.password, self.budget), own_password) {
            (Err(WrongPassword), Some(own)) => encryption::decrypt_pkcs8(&key.der, own, self.budget),
            (result, _) => result,
        }
    }

    fn verify_mac(&mut self, mut mac: Elements<'_>, content: &[u8]) -> Result<(), DecryptError> {
        let mut digest = mac.nested(SEQUENCE).ok_or(Damaged)?;
        let hash = digest.nested(SEQUENCE).and_then(|mut algorithm| algorithm.oid()).ok_or(Damaged)?;
        let is_valid = match hash.to_string().as_str() {
            "1.3.14.3.2.26" => Checksum::is_valid::<sha1::Sha1>,
            "2.16.840.1.101.3.4.2.1" => Checksum::is_valid::<sha2::Sha256>,
            "2.16.840.1.101.3.4.2.2" => Checksum::is_valid::<sha2::Sha384>,
            "2.16.840.1.101.3.4.2.3" => Checksum::is_valid::<sha2::Sha512>,
            "2.16.840.1.101.3.4.2.4" => Checksum::is_valid::<sha2::Sha224>,
            "2.16.840.1.101.3.4.2.5" => Checksum::is_valid::<sha2::Sha512_224>,
            "2.16.840.1.101.3.4.2.6" => Checksum::is_valid::<sha2::Sha512_256>,
            _ => return Err(Unsupported(der::name(hash))),
        };
        let checksum = Checksum {
            expected: digest.content(OCTET_STRING).ok_or(Damaged)?,
            salt: mac.content(OCTET_STRING).ok_or(Damaged)?,
            iterations: self.budget.spend(mac.number().unwrap_or(1))?,
        };
        if is_valid(&checksum, &self.password, content) { Ok(()) } else { Err(WrongPassword) }
    }

    fn add_safe(&mut self, mut safe: Elements<'_>) -> Result<(), DecryptError> {
        let (kind, mut content) = typed_value(&mut safe).ok_or(Damaged)?;
        match kind.as_str() {
            DATA => content.string(OCTET_STRING).and_then(|bags| self.add_bags(&bags)).ok_or(Damaged),
            ENCRYPTED_DATA => {
                let (algorithm, mut rest) = encrypted_content(content).ok_or(Damaged)?;
                if rest.is_empty() {
                    return Ok(());
                }
                let data = rest.string(ENCRYPTED_CONTENT).ok_or(Damaged)?;
                let bags = encryption::decrypt(algorithm, &data, &self.password, &mut self.budget)?;
                self.add_bags(&bags).ok_or(WrongPassword)
            }
            _ => Err(Unsupported(format!("OID {kind}"))),
        }
    }

    fn add_bags(&mut self, encoded: &[u8]) -> Option<()> {
        let mut rest = Elements(encoded);
        let mut bags = rest.nested(SEQUENCE).filter(|_| rest.is_empty())?;
        while !bags.is_empty() {
            let mut bag = bags.nested(SEQUENCE)?;
            let (kind, mut value) = typed_value(&mut bag)?;
            let key_id = bag.nested(SET).and_then(key_id);
            match kind.as_str() {
                KEY_BAG | ENCRYPTED_KEY_BAG if self.key.is_none() => {
                    self.key = Some(Bag { der: value.0.to_vec(), key_id });
                    self.is_key_encrypted = kind == ENCRYPTED_KEY_BAG;
                }
                CERTIFICATE_BAG => {
                    let (_, mut certificate) = typed_value(&mut value.nested(SEQUENCE)?)?;
                    self.certificates.push(Bag { der: certificate.string(OCTET_STRING)?, key_id });
                }
                _ => {}
            }
        }
        Some(())
    }
}

/// HMAC of the content of a store.
struct Checksum<'a> {
    expected: &'a [u8],
    salt: &'a [u8],
    iterations: i32,
}

impl Checksum<'_> {
    fn is_valid<D: Digest + FixedOutputReset + BlockSizeUser>(&self, password: &str, content: &[u8]) -> bool {
        let password = encryption::pkcs12_password(password);
        let length = <D as Digest>::output_size();
        let key = derive_key::<D>(&password, self.salt, Pkcs12KeyType::Mac, self.iterations, length);
        let Ok(key) = key else { return false };
        SimpleHmac::<D>::new_from_slice(&key)
            .is_ok_and(|mac| mac.chain_update(content).verify_slice(self.expected).is_ok())
    }
}

/// Reads an object identifier and the value that it describes.
fn typed_value<'a>(fields: &mut Elements<'a>) -> Option<(String, Elements<'a>)> {
    Some((fields.oid()?.to_string(), fields.nested(FIELD_0)?))
}

/// Returns the algorithm of an `EncryptedData`, and the fields after it.
fn encrypted_content(mut encoded: Elements<'_>) -> Option<(Elements<'_>, Elements<'_>)> {
    let mut data = encoded.nested(SEQUENCE)?;
    data.number()?;
    let mut info = data.nested(SEQUENCE)?;
    info.oid()?;
    Some((info.nested(SEQUENCE)?, info))
}

fn key_id(mut attributes: Elements<'_>) -> Option<Vec<u8>> {
    loop {
        let mut attribute = attributes.nested(SEQUENCE)?;
        if attribute.oid().is_some_and(|oid| oid.to_string() == LOCAL_KEY_ID) {
            return attribute.nested(SET)?.string(OCTET_STRING);
        }
    }
}
