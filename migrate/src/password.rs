//! Passwords in the dynamic configuration of brokers: encrypted in ZooKeeper, in clear in the metadata log.
//!
//! ```text
//! keyFactoryAlgorithm:PBKDF2WithHmacSHA512,cipherAlgorithm:AES/CBC/PKCS5Padding,keyLength:128,iterations:4096,
//! salt:<base64>,initializationVector:<base64>,encryptedPassword:<base64>,passwordLength:8        (in any order)
//! ```
//! The key is derived from `password.encoder.secret`. A wrong secret is detected by the padding and the length (Kafka:
//! `EncryptingPasswordEncoder`). Ciphers: AES in CBC and GCM.

use std::collections::BTreeMap;
use std::num::NonZeroU32;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use cbc::cipher::block_padding::Pkcs7;
use cbc::cipher::{BlockModeDecrypt, BlockModeEncrypt, KeyIvInit};
use kr_client::options::Secret;
use kr_kafka::java;
use ring::aead::{AES_128_GCM, AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use ring::pbkdf2;

/// Limit for the iteration count, far above real values, so that bad input cannot stall the reader.
const MAX_ITERATIONS: u32 = 10_000_000;

/// Returns true if a key of a broker's or topic's configuration is a password (Kafka: `DynamicBrokerConfig`).
pub fn is_password(key: &str) -> bool {
    const ENDINGS: [&str; 7] = [
        "ssl.keystore.password",
        "ssl.key.password",
        "ssl.truststore.password",
        "ssl.keystore.key",
        "ssl.keystore.certificate.chain",
        "ssl.truststore.certificates",
        "sasl.jaas.config",
    ];
    ENDINGS.iter().any(|ending| key.ends_with(ending))
}

/// Reason why a password cannot be decoded. Messages never contain any part of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PasswordError {
    /// It is not an encoded password.
    #[error("is not an encrypted password")]
    Form,
    /// It is encrypted in a way that is not built in.
    #[error("is encrypted with an unsupported cipher")]
    Cipher,
    /// The secret is not the one it was encrypted with.
    #[error("cannot be decrypted with this password.encoder.secret")]
    Secret,
}

/// Decrypts a password as it is stored in ZooKeeper.
///
/// # Errors
/// The value is not an encrypted password, the cipher is unsupported, or the secret is wrong.
pub fn decode(encoded: &str, secret: &Secret) -> Result<String, PasswordError> {
    let fields = encoded.split(',').map(|field| field.rsplit_once(':').ok_or(PasswordError::Form));
    let fields: BTreeMap<&str, &str> =
        fields.map(|field| field.map(|(key, value)| (key.trim(), value.trim()))).collect::<Result<_, _>>()?;
    let text = |name: &str| fields.get(name).copied().ok_or(PasswordError::Form);
    let number = |name: &str| text(name)?.parse::<u32>().map_err(|_| PasswordError::Form);
    let bytes = |name: &str| java::base64_decode(text(name)?).ok_or(PasswordError::Form);

    let algorithm = match fields.get("keyFactoryAlgorithm").copied() {
        None | Some("PBKDF2WithHmacSHA512") => pbkdf2::PBKDF2_HMAC_SHA512,
        Some("PBKDF2WithHmacSHA384") => pbkdf2::PBKDF2_HMAC_SHA384,
        Some("PBKDF2WithHmacSHA256") => pbkdf2::PBKDF2_HMAC_SHA256,
        Some("PBKDF2WithHmacSHA1") => pbkdf2::PBKDF2_HMAC_SHA1,
        Some(_) => return Err(PasswordError::Cipher),
    };
    let mut key = match number("keyLength")? {
        length @ (128 | 192 | 256) => vec![0; length as usize / 8],
        _ => return Err(PasswordError::Cipher),
    };
    let iterations = number("iterations")?;
    let rounds = NonZeroU32::new(iterations).filter(|rounds| rounds.get() <= MAX_ITERATIONS);
    let rounds = rounds.ok_or(PasswordError::Form)?;
    pbkdf2::derive(algorithm, rounds, &bytes("salt")?, secret.expose().as_bytes(), &mut key);

    let iv = bytes("initializationVector")?;
    let mut data = bytes("encryptedPassword")?;
    let plain = match text("cipherAlgorithm")? {
        "AES/CBC/PKCS5Padding" => decrypt_cbc(&key, &iv, &mut data)?,
        "AES/GCM/NoPadding" => decrypt_gcm(&key, &iv, &mut data)?,
        _ => return Err(PasswordError::Cipher),
    };

    let password = std::str::from_utf8(plain).map_err(|_| PasswordError::Secret)?;
    let length = usize::try_from(number("passwordLength")?).unwrap_or(usize::MAX);
    // A wrong secret can yield valid text by chance, so the length is checked too. Java counts in UTF-16 units.
    if password.encode_utf16().count() == length {
        Ok(password.to_owned())
    } else {
        Err(PasswordError::Secret)
    }
}

/// Encrypts a password with Kafka's default settings.
pub fn encode(password: &str, secret: &Secret) -> String {
    const ITERATIONS: NonZeroU32 = NonZeroU32::new(4096).expect("it is not zero");
    const BLOCK: usize = 16;
    let (salt, iv): ([u8; 32], [u8; BLOCK]) = (rand::random(), rand::random());
    let mut key = [0; 16];
    pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA512, ITERATIONS, &salt, secret.expose().as_bytes(), &mut key);
    let cipher =
        cbc::Encryptor::<aes::Aes128>::new_from_slices(&key, &iv).expect("both have the size of AES-128");
    let mut buffer = [password.as_bytes(), &[0; BLOCK]].concat();
    let encrypted =
        cipher.encrypt_padded::<Pkcs7>(&mut buffer, password.len()).expect("the padding fits into a block");
    format!(
        "keyFactoryAlgorithm:PBKDF2WithHmacSHA512,cipherAlgorithm:AES/CBC/PKCS5Padding,keyLength:128,\
         iterations:{ITERATIONS},salt:{},initializationVector:{},encryptedPassword:{},passwordLength:{}",
        STANDARD.encode(salt),
        STANDARD.encode(iv),
        STANDARD.encode(encrypted),
        password.encode_utf16().count(),
    )
}

fn decrypt_cbc<'a>(key: &[u8], iv: &[u8], data: &'a mut [u8]) -> Result<&'a [u8], PasswordError> {
    fn with<C: KeyIvInit + BlockModeDecrypt>(
        cipher: Result<C, impl Sized>,
        data: &mut [u8],
    ) -> Result<&[u8], PasswordError> {
        let cipher = cipher.map_err(|_| PasswordError::Form)?;
        cipher.decrypt_padded::<Pkcs7>(data).map_err(|_| PasswordError::Secret)
    }
    match key.len() {
        16 => with(cbc::Decryptor::<aes::Aes128>::new_from_slices(key, iv), data),
        24 => with(cbc::Decryptor::<aes::Aes192>::new_from_slices(key, iv), data),
        _ => with(cbc::Decryptor::<aes::Aes256>::new_from_slices(key, iv), data),
    }
}

fn decrypt_gcm<'a>(key: &[u8], iv: &[u8], data: &'a mut [u8]) -> Result<&'a [u8], PasswordError> {
    let algorithm = match key.len() {
        16 => &AES_128_GCM,
        32 => &AES_256_GCM,
        _ => return Err(PasswordError::Cipher),
    };
    let key = UnboundKey::new(algorithm, key).map_err(|_| PasswordError::Cipher)?;
    let nonce = Nonce::try_assume_unique_for_key(iv).map_err(|_| PasswordError::Cipher)?;
    let plain = LessSafeKey::new(key).open_in_place(nonce, Aad::empty(), data);
    plain.map(|plain| &*plain).map_err(|_| PasswordError::Secret)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Written by Apache Kafka 3.9.2 in three ways.
    const ENCODED: &str = include_str!("../testdata/passwords.txt");

    #[test]
    fn passwords_of_kafka_are_decoded_with_the_right_secret_only() {
        let (right, wrong) = (Secret::new("encoder-secret"), Secret::new("another"));
        for line in ENCODED.lines() {
            assert_eq!(decode(line, &right).as_deref(), Ok("zo\u{eb}'s password"));
            assert_eq!(decode(line, &wrong), Err(PasswordError::Secret));
        }
        assert_eq!(ENCODED.lines().count(), 3);
    }

    #[test]
    fn encoded_password_is_decoded() {
        let secret = Secret::new("s");
        for password in ["", "sixteen bytes ..", "zo\u{eb} \u{1f511}"] {
            assert_eq!(decode(&encode(password, &secret), &secret).as_deref(), Ok(password));
        }
    }

    #[test]
    fn malformed_password_is_rejected() {
        let secret = Secret::new("s");
        for text in ["", "plain", "a:b", "keyLength:128,iterations:0,salt:AA=="] {
            assert_eq!(decode(text, &secret), Err(PasswordError::Form), "{text}");
        }
        let line = ENCODED.lines().next().expect("three lines").replace("AES/CBC", "DES/CBC");
        assert_eq!(decode(&line, &secret), Err(PasswordError::Cipher));
    }

    proptest::proptest! {
        #[test]
        fn damaged_passwords_never_panic(at: proptest::sample::Index, byte in 32_u8..127, line in 0_usize..3) {
            let mut text = ENCODED.lines().nth(line).expect("three lines").as_bytes().to_vec();
            let at = at.index(text.len());
            text[at] = byte;
            let text = String::from_utf8_lossy(&text).replace("iterations:4096", "iterations:2");
            let _ = decode(&text, &Secret::new("encoder-secret"));
        }
    }
}
