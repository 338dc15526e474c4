//! Entries of `sasl.jaas.config`, and the options in them that are secret.

pub use kr_kafka::jaas::{JaasEntry, parse, section, write};

use super::secret::is_secret_name;

/// Returns true if the value of this option is secret.
pub fn is_secret(name: &str) -> bool {
    // The options `user_NAME` contain the passwords that a broker accepts.
    is_secret_name(name) || name.starts_with("user_")
}
