//! Entries of `sasl.jaas.config`, and the options in them that are secret.

pub use kr_kafka::jaas::{JaasEntry, parse, section, write};
pub use kr_kafka::secrets::is_secret_jaas_option as is_secret;
