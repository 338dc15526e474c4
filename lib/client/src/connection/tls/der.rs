//! Steps through the elements of keys and stores, and names object identifiers. The meaning of the elements is left to the caller.
//!
//! The crate `asn1-rs` decodes them as BER, which includes DER. Bouncy Castle and NSS write stores with indefinite lengths and
//! split strings.

use pkcs8::ObjectIdentifier;
use x509_parser::asn1_rs::{Any, FromBer};

pub const INTEGER: u8 = 0x02;
pub const OCTET_STRING: u8 = 0x04;
pub const OID: u8 = 0x06;
pub const SEQUENCE: u8 = 0x30;
/// Tag of `[0] EXPLICIT`.
pub const FIELD_0: u8 = 0xA0;
/// Bit of a tag whose content consists of other elements.
const CONSTRUCTED: u8 = 0x20;

/// Maximum depth to which the parts of a string are split again. NSS uses two levels.
const STRING_DEPTH_MAX: usize = 8;

/// Names of the algorithms that errors mention, as OpenSSL and keytool print them.
const NAMES: &[(&str, &str)] = &[
    ("1.2.410.200046.1.1.2", "ARIA-128-CBC"),
    ("1.2.410.200046.1.1.7", "ARIA-192-CBC"),
    ("1.2.410.200046.1.1.12", "ARIA-256-CBC"),
    ("1.2.392.200011.61.1.1.1.2", "CAMELLIA-128-CBC"),
    ("1.2.392.200011.61.1.1.1.3", "CAMELLIA-192-CBC"),
    ("1.2.392.200011.61.1.1.1.4", "CAMELLIA-256-CBC"),
    ("1.2.840.113549.3.2", "RC2-CBC"),
    ("1.2.840.113549.1.5.6", "PBE-MD5-RC2-64"),
    ("1.2.840.113549.1.5.10", "PBE-SHA1-DES"),
    ("1.2.840.113549.1.5.11", "PBE-SHA1-RC2-64"),
    ("1.2.840.113549.1.5.14", "PBMAC1"),
    ("1.2.840.113549.2.5", "MD5"),
    ("1.2.840.113549.2.6", "hmacWithMD5"),
    ("1.2.840.113549.2.12", "hmacWithSHA512-224"),
    ("1.2.840.113549.2.13", "hmacWithSHA512-256"),
    ("1.2.840.10045.3.1.7", "P-256"),
    ("1.3.132.0.10", "secp256k1"),
    ("1.3.132.0.33", "P-224"),
    ("1.3.132.0.34", "P-384"),
    ("1.3.132.0.35", "P-521"),
    ("1.3.36.3.3.2.8.1.1.7", "brainpoolP256r1"),
    ("1.3.36.3.3.2.8.1.1.11", "brainpoolP384r1"),
    ("1.3.36.3.3.2.8.1.1.13", "brainpoolP512r1"),
    ("1.3.101.112", "Ed25519"),
    ("1.3.101.113", "Ed448"),
    ("1.2.840.10040.4.1", "DSA"),
    ("1.2.840.113549.1.1.10", "RSA-PSS"),
    ("1.2.840.113549.1.1.4", "RSA with MD5"),
    ("1.2.840.113549.1.1.5", "RSA with SHA-1"),
    ("1.2.840.113549.1.1.14", "RSA with SHA-224"),
    ("1.2.840.10045.4.1", "ECDSA with SHA-1"),
    ("1.2.840.10045.4.3.1", "ECDSA with SHA-224"),
    ("1.2.840.10045.4.3.4", "ECDSA with SHA-512"),
];

/// Returns the name of an algorithm, or its number.
pub fn name(oid: ObjectIdentifier) -> String {
    let number = oid.to_string();
    let known = NAMES.iter().find(|(known, _)| *known == number);
    known.map_or_else(|| format!("OID {number}"), |(_, name)| (*name).to_owned())
}

/// Consecutive elements. A method returns `None`, and consumes nothing, if the next element has another tag.
#[derive(Clone, Copy)]
pub struct Elements<'a>(pub &'a [u8]);

impl<'a> Elements<'a> {
    /// Returns true if no element is left.
    pub fn is_empty(self) -> bool {
        self.0.is_empty()
    }

    /// Reads the content of the next element.
    pub fn content(&mut self, tag: u8) -> Option<&'a [u8]> {
        let (rest, element) = Any::from_ber(self.0).ok().filter(|_| self.0.first() == Some(&tag))?;
        self.0 = rest;
        Some(element.data)
    }

    /// Reads a string of bytes, and joins its parts if it is split.
    pub fn string(&mut self, tag: u8) -> Option<Vec<u8>> {
        self.joined(tag, STRING_DEPTH_MAX)
    }

    fn joined(&mut self, tag: u8, depth: usize) -> Option<Vec<u8>> {
        if let Some(whole) = self.content(tag) {
            return Some(whole.to_vec());
        }
        let mut parts = self.nested(tag | CONSTRUCTED)?;
        let mut joined = Vec::new();
        while !parts.is_empty() {
            joined.extend(parts.joined(OCTET_STRING, depth.checked_sub(1)?)?);
        }
        Some(joined)
    }

    /// Reads an element that consists of other elements.
    pub fn nested(&mut self, tag: u8) -> Option<Self> {
        self.content(tag).map(Self)
    }

    /// Reads an object identifier.
    pub fn oid(&mut self) -> Option<ObjectIdentifier> {
        ObjectIdentifier::from_bytes(self.content(OID)?).ok()
    }

    /// Reads an integer as unsigned. Larger ones become `u64::MAX`.
    pub fn number(&mut self) -> Option<u64> {
        let append = |number: u64, digit: &u8| number.saturating_mul(256).saturating_add(u64::from(*digit));
        Some(self.content(INTEGER)?.iter().fold(0, append))
    }
}
