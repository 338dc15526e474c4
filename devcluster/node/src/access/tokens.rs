//! Secret key of delegation tokens, and the search for a token by its HMAC (Kafka: `DelegationTokenCache`).
//!
//! The metadata has no HMACs, because only nodes know the secret key.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::scram::token_hmac;
use kr_metadata::image::Image;
use ring::digest::{SHA256, digest};

/// Ids of the committed tokens by their HMACs.
pub(crate) struct TokenIndex {
    secret_key: Option<String>,
    /// The keys are digests, so that the time of a search does not reveal an HMAC.
    ids: BTreeMap<Vec<u8>, String>,
}

impl TokenIndex {
    pub(crate) fn new(properties: &BTreeMap<String, String>) -> Self {
        let secret_key = properties.get("delegation.token.secret.key").map(|secret| secret.trim().to_owned());
        Self { secret_key: secret_key.filter(|secret| !secret.is_empty()), ids: BTreeMap::new() }
    }

    /// Returns `delegation.token.secret.key`, or `None` if tokens are disabled.
    pub(crate) fn secret_key(&self) -> Option<&str> {
        self.secret_key.as_deref()
    }

    /// Takes over the tokens that have changed in the metadata.
    pub(crate) fn changed(&mut self, ids: &BTreeSet<String>, image: &Image) {
        let Some(secret) = &self.secret_key else { return };
        for id in ids {
            let key = hmac_digest(&token_hmac(secret, id));
            if image.tokens().contains_key(id) {
                self.ids.insert(key, id.clone());
            } else {
                self.ids.remove(&key);
            }
        }
    }

    /// Returns the id of the token with this HMAC.
    pub(crate) fn find(&self, hmac: &[u8]) -> Option<&str> {
        self.ids.get(&hmac_digest(hmac)).map(String::as_str)
    }
}

fn hmac_digest(hmac: &[u8]) -> Vec<u8> {
    digest(&SHA256, hmac).as_ref().to_vec()
}
