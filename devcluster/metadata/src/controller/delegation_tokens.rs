//! Ids of new delegation tokens, and the removal of expired ones. The node handles the requests for tokens, because they
//! depend on the sender and the secret key.

use std::time::Duration;

use kr_wire::ids::uuid_text;
use kr_wire::metadata_records::{MetadataRecord, RemoveDelegationTokenRecord};

use super::Controller;
use crate::chance;

impl Controller {
    /// Returns a random id for a delegation token.
    pub fn new_token_id(&mut self) -> String {
        uuid_text(chance::uuid(&mut self.rng))
    }

    /// Returns the interval between removals of expired tokens, or `None` if tokens are disabled.
    pub(super) fn token_check_interval(&self) -> Option<Duration> {
        let scope = self.scope();
        let ms = scope.broker_i64("delegation.token.expiry.check.interval.ms");
        let interval = Duration::from_millis(u64::try_from(ms).unwrap_or_default().max(1));
        scope.broker("delegation.token.secret.key").map(|_| interval)
    }

    /// Returns the records that remove all expired tokens.
    pub(super) fn remove_expired_tokens(&self, wall_ms: i64) -> Vec<MetadataRecord> {
        let expired = self.image.tokens().values().filter(|token| token.expiration_timestamp < wall_ms);
        expired.map(|token| RemoveDelegationTokenRecord { token_id: token.token_id.clone() }.into()).collect()
    }
}
