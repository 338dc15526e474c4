//! SCRAM credentials. A password is salted locally, and only its hash is sent to the cluster.

use std::num::NonZeroU32;

use kr_client::admin::CredentialChange;
use kr_kafka::scram::ScramMechanism;

/// Length of a salt in bytes, as in Kafka's own tools.
const SALT_BYTES: usize = 26;

/// Returns the change that sets a password with a random salt, or `None` if the mechanism is unknown.
pub fn new_credential(
    mechanism: ScramMechanism,
    password: &str,
    iterations: NonZeroU32,
) -> Option<CredentialChange> {
    let salt = rand::random::<[u8; SALT_BYTES]>().to_vec();
    let salted_password = mechanism.salted(password, &salt, iterations)?;
    Some(CredentialChange::Set { mechanism, iterations, salt, salted_password })
}
