//! Undo of SCRAM credentials that were created.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_kafka::scram::ScramMechanism;

use crate::error::OpsError;
use crate::restored_value::RestoredValue;
use crate::send::Target;

/// Returns the credentials of all users, each with the number of its mechanism.
pub async fn existing(client: &Client) -> Result<BTreeSet<(String, i8)>, OpsError> {
    let mut existing = BTreeSet::new();
    for (user, credentials) in client.describe_users(None).await? {
        existing.extend(credentials?.iter().map(|credential| (user.clone(), credential.mechanism.to_wire())));
    }
    Ok(existing)
}

/// Describes the deletion of credentials that exist. Kafka does not tell whether their passwords have changed since.
pub fn describe(credentials: &[(String, i8)]) -> Vec<RestoredValue> {
    let step = |(user, mechanism): &(String, i8)| RestoredValue {
        target: format!("{} of user \"{user}\"", ScramMechanism::from_wire(*mechanism).name()),
        object: Target::User(user.clone()),
        now: "exists".to_owned(),
        then: "deleted".to_owned(),
        is_as_left: true,
    };
    credentials.iter().map(step).collect()
}
