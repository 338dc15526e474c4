//! Mechanisms and arithmetic of SCRAM (RFC 5802) for clients, brokers and the controller. Messages are parsed by their users.

use std::num::NonZeroU32;

use kr_wire::metadata_records::UserScramCredentialRecord;
use ring::{digest, hmac, pbkdf2};

use crate::wire_enum;

/// Minimum number of iterations, as in RFC 7677 and Kafka. With fewer, an attacker could guess the password.
pub const MIN_ITERATIONS: NonZeroU32 = NonZeroU32::new(4096).expect("it is not zero");

wire_enum! {
    /// Mechanism of a credential (`ScramMechanism`).
    ScramMechanism {
        /// SCRAM with SHA-256.
        Sha256 = 1 "SCRAM-SHA-256";
        /// SCRAM with SHA-512.
        Sha512 = 2 "SCRAM-SHA-512";
        _ = "UNKNOWN";
    }
}

impl ScramMechanism {
    /// Finds a mechanism by its name, ignoring case and surrounding spaces.
    pub fn named(name: &str) -> Option<Self> {
        Self::KNOWN.iter().copied().find(|mechanism| mechanism.name().eq_ignore_ascii_case(name.trim()))
    }

    /// Salts a password with the hash function of the mechanism. Returns `None` for an unknown mechanism.
    pub fn salted(self, password: &str, salt: &[u8], iterations: NonZeroU32) -> Option<Vec<u8>> {
        Some(Hash::from_wire(self.to_wire())?.salted_password(password, salt, iterations))
    }
}

/// Hash function of a known [`ScramMechanism`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hash {
    /// SHA-256.
    Sha256,
    /// SHA-512.
    Sha512,
}

impl Hash {
    /// All hash functions that Kafka supports.
    pub const ALL: [Self; 2] = [Self::Sha256, Self::Sha512];

    /// Returns the hash function of a mechanism number.
    pub fn from_wire(mechanism: i8) -> Option<Self> {
        Self::ALL.into_iter().find(|hash| hash.mechanism().to_wire() == mechanism)
    }

    /// Returns the mechanism that uses the hash function.
    pub fn mechanism(self) -> ScramMechanism {
        match self {
            Self::Sha256 => ScramMechanism::Sha256,
            Self::Sha512 => ScramMechanism::Sha512,
        }
    }

    /// Computes the salted password. This takes milliseconds by design.
    pub fn salted_password(self, password: &str, salt: &[u8], iterations: NonZeroU32) -> Vec<u8> {
        let algorithm = match self {
            Self::Sha256 => pbkdf2::PBKDF2_HMAC_SHA256,
            Self::Sha512 => pbkdf2::PBKDF2_HMAC_SHA512,
        };
        let mut salted = vec![0; self.hmac().digest_algorithm().output_len()];
        pbkdf2::derive(algorithm, iterations, salt, password.as_bytes(), &mut salted);
        salted
    }

    /// Derives the credential that brokers store. It does not suffice to log in.
    pub fn credential(
        self,
        user: &str,
        salted_password: &[u8],
        salt: &[u8],
        iterations: i32,
    ) -> UserScramCredentialRecord {
        UserScramCredentialRecord {
            name: user.to_owned(),
            mechanism: self.mechanism().to_wire(),
            salt: salt.to_vec().into(),
            stored_key: self.digest(&self.client_key(salted_password)).into(),
            server_key: self.server_key(salted_password).into(),
            iterations,
        }
    }

    /// Derives the credential for a password, with the minimum number of iterations.
    pub fn credential_for(self, user: &str, password: &str, salt: &[u8]) -> UserScramCredentialRecord {
        let salted = self.salted_password(password, salt, MIN_ITERATIONS);
        self.credential(user, &salted, salt, MIN_ITERATIONS.get().cast_signed())
    }

    /// Returns the key with which a broker signs the exchange.
    pub fn server_key(self, salted_password: &[u8]) -> Vec<u8> {
        self.sign(salted_password, "Server Key")
    }

    /// Returns the HMAC of a message.
    pub fn sign(self, key: &[u8], message: &str) -> Vec<u8> {
        hmac::sign(&hmac::Key::new(self.hmac(), key), message.as_bytes()).as_ref().to_vec()
    }

    /// Returns the proof that a client knows the password. `auth_message` consists of the messages so far.
    pub fn proof(self, salted_password: &[u8], auth_message: &str) -> Vec<u8> {
        let client_key = self.client_key(salted_password);
        xor(&client_key, &self.sign(&self.digest(&client_key), auth_message))
    }

    /// Returns true if the proof of a client matches the stored key.
    pub fn is_valid_proof(self, stored_key: &[u8], auth_message: &str, proof: &[u8]) -> bool {
        let signature = self.sign(stored_key, auth_message);
        proof.len() == signature.len() && is_same_secret(&self.digest(&xor(proof, &signature)), stored_key)
    }

    fn client_key(self, salted_password: &[u8]) -> Vec<u8> {
        self.sign(salted_password, "Client Key")
    }

    fn digest(self, bytes: &[u8]) -> Vec<u8> {
        digest::digest(self.hmac().digest_algorithm(), bytes).as_ref().to_vec()
    }

    fn hmac(self) -> hmac::Algorithm {
        match self {
            Self::Sha256 => hmac::HMAC_SHA256,
            Self::Sha512 => hmac::HMAC_SHA512,
        }
    }
}

/// Returns the HMAC of a delegation token (KIP-48). In base64, it is the token's SCRAM password.
pub fn token_hmac(secret_key: &str, token_id: &str) -> Vec<u8> {
    Hash::Sha512.sign(secret_key.as_bytes(), token_id)
}

/// Compares two secrets by their digests, so that the duration does not reveal a common prefix.
pub fn is_same_secret(left: &[u8], right: &[u8]) -> bool {
    Hash::Sha256.digest(left) == Hash::Sha256.digest(right)
}

fn xor(left: &[u8], right: &[u8]) -> Vec<u8> {
    left.iter().zip(right).map(|(left, right)| left ^ right).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proof_is_valid_only_for_its_password_message_and_length() {
        for hash in Hash::ALL {
            let stored = hash.credential_for("alice", "right", b"salt").stored_key;
            let proof = |password| hash.proof(&hash.salted_password(password, b"salt", MIN_ITERATIONS), "a");
            let right = proof("right");
            assert!(hash.is_valid_proof(&stored, "a", &right));
            assert!(!hash.is_valid_proof(&stored, "b", &right));
            assert!(!hash.is_valid_proof(&stored, "a", &proof("wrong")));
            assert!(!hash.is_valid_proof(&stored, "a", &[&right[..], b"x"].concat()));
            assert!(!hash.is_valid_proof(&stored, "a", b""));
        }
    }
}
