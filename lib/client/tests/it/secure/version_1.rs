//! Creates X.509 version 1 certificates like those of `openssl x509 -req`, by removing fields from a version 3
//! certificate and signing it again.

use rcgen::{KeyPair, SigningKey};
use rustls::pki_types::CertificateDer;

/// Tags of the parts that version 1 does not have: the version and the extensions.
const NEWER: [u8; 2] = [0xA0, 0xA3];

/// The same certificate in version 1; `key` is that of its issuer.
pub fn version_1(certificate: &CertificateDer<'_>, key: &KeyPair) -> CertificateDer<'static> {
    let (_, whole) = parts(contents(certificate)).into_iter().next().unwrap();
    let algorithm = parts(contents(certificate))[1].1;
    let kept: Vec<u8> = parts(contents(whole))
        .into_iter()
        .filter(|(tag, _)| !NEWER.contains(tag))
        .flat_map(|(_, part)| part.iter().copied())
        .collect();
    let signed = element(0x30, &kept);
    let mut signature = vec![0];
    signature.extend(key.sign(&signed).unwrap());
    element(0x30, &[&signed, algorithm, &element(0x03, &signature)].concat()).into()
}

fn element(tag: u8, contents: &[u8]) -> Vec<u8> {
    let length = u16::try_from(contents.len()).unwrap().to_be_bytes();
    // DER requires the shortest encoding of a length.
    let head = match length {
        [0, short @ 0..=0x7F] => vec![tag, short],
        [0, low] => vec![tag, 0x81, low],
        [high, low] => vec![tag, 0x82, high, low],
    };
    [&head, contents].concat()
}

/// Returns the bytes after tag and length.
fn contents(der: &[u8]) -> &[u8] {
    &der[header(der)..]
}

/// Length of tag and length bytes.
fn header(der: &[u8]) -> usize {
    if der[1] < 0x80 { 2 } else { 2 + usize::from(der[1] & 0x7F) }
}

/// Splits bytes into consecutive elements, including their tags.
fn parts(mut der: &[u8]) -> Vec<(u8, &[u8])> {
    let mut parts = Vec::new();
    while !der.is_empty() {
        let header = header(der);
        let length = match header {
            2 => usize::from(der[1]),
            _ => der[2..header].iter().fold(0, |sum, byte| sum << 8 | usize::from(*byte)),
        };
        let (part, rest) = der.split_at(header + length);
        parts.push((part[0], part));
        der = rest;
    }
    parts
}
