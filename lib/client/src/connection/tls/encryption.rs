//! Decrypts keys and certificates that a password protects: PBES2, the older schemes of PKCS5 and PKCS12, and
//! OpenSSL's traditional PEM. The ciphers and hash functions come from other crates.
//!
//! A file chooses the cost of its key derivation, so [`Budget`] limits that cost before any work is done.

use aes::{Aes128Dec, Aes192Dec, Aes256Dec};
use cbc::cipher::block_padding::Pkcs7;
use cbc::cipher::{BlockCipherDecrypt, BlockModeDecrypt, KeyInit, KeyIvInit, StreamCipher};
use md5::{Digest, Md5};
use pkcs8::der::{AnyRef, Decode};
use pkcs8::pkcs5::pbes2;
use pkcs8::{AlgorithmIdentifierRef, ObjectIdentifier};
use pkcs12::kdf::{Pkcs12KeyType, derive_key};

use super::der::{self, Elements, INTEGER, OCTET_STRING, SEQUENCE};

/// Maximum number of iterations for one file. Java allows 5 million each for the checksum, the certificates and the key.
const MAX_ITERATIONS: u64 = 15_000_000;

/// Maximum memory of scrypt in MiB. OpenSSL allows 32.
const MAX_SCRYPT_MIB: u64 = 256;

/// Reason why data cannot be decrypted.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecryptError {
    /// The result is invalid. Damaged ciphertext looks the same.
    #[error("the password is wrong, or the file is damaged")]
    WrongPassword,
    /// The unencrypted structure is invalid.
    #[error("the file is damaged")]
    Damaged,
    /// The named algorithm is not supported.
    #[error("the file is protected with {0}, which is not supported")]
    Unsupported(String),
    /// The key derivation would take too long.
    #[error("the key derivation exceeds the limit of {MAX_ITERATIONS} iterations")]
    TooManyIterations,
    /// The key derivation would take too much memory.
    #[error("the key derivation with scrypt exceeds the limit of {MAX_SCRYPT_MIB} MiB")]
    TooMuchMemory,
}

use DecryptError::{Damaged, Unsupported, WrongPassword};

/// Iterations that the key derivations of a file have used.
#[derive(Clone, Copy, Default)]
pub struct Budget(u64);

impl Budget {
    /// Accounts for a key derivation, and returns its iterations.
    pub fn spend(&mut self, iterations: u64) -> Result<i32, DecryptError> {
        self.0 = self.0.saturating_add(iterations);
        match i32::try_from(iterations) {
            Ok(0) => Err(Damaged),
            Ok(iterations) if self.0 <= MAX_ITERATIONS => Ok(iterations),
            _ => Err(DecryptError::TooManyIterations),
        }
    }
}

/// Decrypts an `EncryptedPrivateKeyInfo` to PKCS8.
pub fn decrypt_pkcs8(info: &[u8], password: &str, mut budget: Budget) -> Result<Vec<u8>, DecryptError> {
    let mut info = Elements(info).nested(SEQUENCE).ok_or(Damaged)?;
    let algorithm = info.nested(SEQUENCE).ok_or(Damaged)?;
    let data = info.string(OCTET_STRING).ok_or(Damaged)?;
    decrypt(algorithm, &data, password, &mut budget).and_then(checked_key)
}

/// Decrypts a key with a header such as `DEK-Info: AES-256-CBC,IV`, given the value of the header.
pub fn decrypt_traditional(dek_info: &str, data: &[u8], password: &str) -> Result<Vec<u8>, DecryptError> {
    let (name, iv) = dek_info.split_once(',').unwrap_or((dek_info, ""));
    let (cipher, key_bytes) = match name.to_ascii_uppercase().as_str() {
        "AES-128-CBC" => (Cipher::Aes128, 16),
        "AES-192-CBC" => (Cipher::Aes192, 24),
        "AES-256-CBC" => (Cipher::Aes256, 32),
        "DES-EDE3-CBC" => (Cipher::TripleDes, 24),
        "DES-CBC" => (Cipher::Des, 8),
        _ => return Err(Unsupported(name.escape_debug().to_string())),
    };
    let iv = hex::decode(iv).map_err(|_| Damaged)?;
    let salt = iv.get(..8).ok_or(Damaged)?;

    // OpenSSL's EVP_BytesToKey with one iteration.
    let first = md5(&[password.as_bytes(), salt]);
    let second = md5(&[&first, password.as_bytes(), salt]);
    let key = [first, second].concat();
    cipher.decrypt(&key[..key_bytes], &iv, data).and_then(checked_key)
}

/// Decrypts data, given the content of its `AlgorithmIdentifier`. A wrong password can yield garbage.
pub fn decrypt(
    mut algorithm: Elements<'_>,
    data: &[u8],
    password: &str,
    budget: &mut Budget,
) -> Result<Vec<u8>, DecryptError> {
    let oid = algorithm.oid().ok_or(Damaged)?;
    // RFC 8018, appendix A, and RFC 7292, appendix C.
    let (cipher, key_bytes) = match oid.to_string().as_str() {
        "1.2.840.113549.1.5.13" => return decrypt_pbes2(algorithm, data, password, budget),
        "1.2.840.113549.1.5.3" => return decrypt_md5_des(algorithm, data, password, budget),
        "1.2.840.113549.1.12.1.1" => (Cipher::Rc4, 16),
        "1.2.840.113549.1.12.1.2" => (Cipher::Rc4, 5),
        "1.2.840.113549.1.12.1.3" => (Cipher::TripleDes, 24),
        "1.2.840.113549.1.12.1.4" => (Cipher::TwoKeyTripleDes, 16),
        "1.2.840.113549.1.12.1.5" => (Cipher::Rc2, 16),
        "1.2.840.113549.1.12.1.6" => (Cipher::Rc2, 5),
        _ => return Err(Unsupported(der::name(oid))),
    };

    let (salt, iterations) = salt_and_iterations(algorithm, budget)?;
    let password = pkcs12_password(password);
    let derive = |kind, length| {
        derive_key::<sha1::Sha1>(&password, salt, kind, iterations, length).map_err(|_| Damaged)
    };
    cipher.decrypt(&derive(Pkcs12KeyType::EncryptionKey, key_bytes)?, &derive(Pkcs12KeyType::Iv, 8)?, data)
}

/// Encodes a password for the key derivation of PKCS12: UTF-16BE with a terminator.
pub fn pkcs12_password(password: &str) -> Vec<u8> {
    password.encode_utf16().chain([0]).flat_map(u16::to_be_bytes).collect()
}

fn salt_and_iterations<'a>(
    mut parameters: Elements<'a>,
    budget: &mut Budget,
) -> Result<(&'a [u8], i32), DecryptError> {
    let mut fields = parameters.nested(SEQUENCE).ok_or(Damaged)?;
    let salt = fields.content(OCTET_STRING).ok_or(Damaged)?;
    Ok((salt, budget.spend(fields.number().ok_or(Damaged)?)?))
}

fn decrypt_md5_des(
    parameters: Elements<'_>,
    data: &[u8],
    password: &str,
    budget: &mut Budget,
) -> Result<Vec<u8>, DecryptError> {
    let (salt, iterations) = salt_and_iterations(parameters, budget)?;

    // PBKDF1.
    let derived = (1..iterations).fold(md5(&[password.as_bytes(), salt]), |hash, _| md5(&[&hash]));
    let (key, iv) = derived.split_at(8);
    Cipher::Des.decrypt(key, iv, data)
}

fn decrypt_pbes2(
    encoded: Elements<'_>,
    data: &[u8],
    password: &str,
    budget: &mut Budget,
) -> Result<Vec<u8>, DecryptError> {
    let unreadable = |_| unsupported_in_pbes2(encoded).map_or(Damaged, |oid| Unsupported(der::name(oid)));
    let parameters = AnyRef::from_der(encoded.0).and_then(pbes2::Parameters::try_from).map_err(unreadable)?;
    let iterations = match &parameters.kdf {
        pbes2::Kdf::Pbkdf2(pbkdf2) => pbkdf2.iteration_count.into(),
        pbes2::Kdf::Scrypt(scrypt) => scrypt_iterations(scrypt)?,
        _ => return Err(Unsupported(der::name(parameters.kdf.oid()))),
    };
    budget.spend(iterations)?;

    parameters.decrypt(password, data).map_err(|error| match error {
        pkcs8::pkcs5::Error::DecryptFailed => WrongPassword,
        _ => Damaged,
    })
}

/// Checks the memory of scrypt, and returns the number of its mixing steps, each of which counts as an iteration.
fn scrypt_iterations(scrypt: &pbes2::ScryptParams) -> Result<u64, DecryptError> {
    const BLOCKS_PER_MIB: u64 = 1024 * 1024 / 128;
    let lanes = u64::from(scrypt.parallelization);
    let block_size = u64::from(scrypt.block_size);
    if scrypt.cost_parameter.max(lanes).saturating_mul(block_size) > MAX_SCRYPT_MIB * BLOCKS_PER_MIB {
        return Err(DecryptError::TooMuchMemory);
    }
    Ok(scrypt.cost_parameter * block_size * lanes)
}

/// Returns the key derivation, hash function or cipher in the parameters of PBES2 that is not supported.
fn unsupported_in_pbes2(mut parameters: Elements<'_>) -> Option<ObjectIdentifier> {
    const CIPHERS: [ObjectIdentifier; 7] = [
        pbes2::AES_128_CBC_OID,
        pbes2::AES_192_CBC_OID,
        pbes2::AES_256_CBC_OID,
        pbes2::AES_128_GCM_OID,
        pbes2::AES_256_GCM_OID,
        pbes2::DES_CBC_OID,
        pbes2::DES_EDE3_CBC_OID,
    ];
    let mut fields = parameters.nested(SEQUENCE)?;
    let mut derivation = fields.nested(SEQUENCE)?;
    let cipher = fields.nested(SEQUENCE)?.oid()?;
    if !CIPHERS.contains(&cipher) {
        return Some(cipher);
    }
    let function = derivation.oid()?;
    if function != pbes2::PBKDF2_OID {
        return (function != pbes2::SCRYPT_OID).then_some(function);
    }

    let mut pbkdf2 = derivation.nested(SEQUENCE)?;
    pbkdf2.content(OCTET_STRING)?;
    while pbkdf2.content(INTEGER).is_some() {}
    let oid = pbkdf2.nested(SEQUENCE)?.oid()?;
    let hash = AlgorithmIdentifierRef { oid, parameters: Some(AnyRef::NULL) };
    pbes2::Pbkdf2Prf::try_from(hash).is_err().then_some(oid)
}

/// Rejects the garbage of a wrong password, whose padding is valid once in 256 times. Every format of keys is one
/// sequence that begins with a version.
fn checked_key(plain: Vec<u8>) -> Result<Vec<u8>, DecryptError> {
    let mut rest = Elements(&plain);
    let version = rest.nested(SEQUENCE).and_then(|mut key| key.content(INTEGER));
    if matches!(version, Some([0 | 1])) && rest.is_empty() { Ok(plain) } else { Err(WrongPassword) }
}

#[derive(Clone, Copy)]
enum Cipher {
    Aes128,
    Aes192,
    Aes256,
    Des,
    TripleDes,
    TwoKeyTripleDes,
    Rc2,
    Rc4,
}

impl Cipher {
    fn decrypt(self, key: &[u8], iv: &[u8], data: &[u8]) -> Result<Vec<u8>, DecryptError> {
        match self {
            Self::Aes128 => decrypt_cbc::<Aes128Dec>(key, iv, data),
            Self::Aes192 => decrypt_cbc::<Aes192Dec>(key, iv, data),
            Self::Aes256 => decrypt_cbc::<Aes256Dec>(key, iv, data),
            Self::Des => decrypt_cbc::<des::Des>(key, iv, data),
            Self::TripleDes => decrypt_cbc::<des::TdesEde3>(key, iv, data),
            Self::TwoKeyTripleDes => decrypt_cbc::<des::TdesEde2>(key, iv, data),
            Self::Rc2 => decrypt_cbc::<rc2::Rc2>(key, iv, data),
            Self::Rc4 => {
                let mut plain = data.to_vec();
                rc4::Rc4::new_from_slice(key).map_err(|_| Damaged)?.apply_keystream(&mut plain);
                Ok(plain)
            }
        }
    }
}

fn decrypt_cbc<C: BlockCipherDecrypt + KeyInit>(
    key: &[u8],
    iv: &[u8],
    data: &[u8],
) -> Result<Vec<u8>, DecryptError> {
    let decryptor = cbc::Decryptor::<C>::new_from_slices(key, iv).map_err(|_| Damaged)?;
    let mut buffer = data.to_vec();
    decryptor.decrypt_padded::<Pkcs7>(&mut buffer).map(<[u8]>::to_vec).map_err(|_| WrongPassword)
}

fn md5(parts: &[&[u8]]) -> [u8; 16] {
    parts.iter().fold(Md5::new(), Md5::chain_update).finalize().into()
}
