//! SCRAM credential of a user that a new cluster begins with. It has no password, so it can be stored.

use std::num::NonZeroU32;

use kr_kafka::scram::{Hash, MIN_ITERATIONS};
use kr_wire::metadata_records::{MetadataRecord, UserScramCredentialRecord};
use serde::{Deserialize, Serialize};

/// Credential for one mechanism, as brokers store it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ScramCredential {
    /// Name of the user.
    pub name: String,
    /// Number of the mechanism.
    pub mechanism: i8,
    salt: Vec<u8>,
    stored_key: Vec<u8>,
    server_key: Vec<u8>,
    iterations: i32,
}

impl ScramCredential {
    /// Derives a credential with a random salt.
    pub fn new(name: &str, hash: Hash, password: &str, iterations: NonZeroU32) -> Self {
        let salt = rand::random::<[u8; 16]>();
        let salted = hash.salted_password(password, &salt, iterations);
        let record = hash.credential(name, &salted, &salt, iterations.get().cast_signed());
        Self {
            name: record.name,
            mechanism: record.mechanism,
            salt: salt.to_vec(),
            stored_key: record.stored_key.to_vec(),
            server_key: record.server_key.to_vec(),
            iterations: record.iterations,
        }
    }

    /// Derives the credentials for both mechanisms.
    pub fn both(name: &str, password: &str) -> [Self; 2] {
        Hash::ALL.map(|hash| Self::new(name, hash, password, MIN_ITERATIONS))
    }

    pub(crate) fn record(&self) -> MetadataRecord {
        let Self { name, mechanism, salt, stored_key, server_key, iterations } = self.clone();
        UserScramCredentialRecord {
            name,
            mechanism,
            salt: salt.into(),
            stored_key: stored_key.into(),
            server_key: server_key.into(),
            iterations,
        }
        .into()
    }
}
