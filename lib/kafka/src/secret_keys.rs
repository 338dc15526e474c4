//! Recognizes the broker configs whose values are secrets, by their names.

/// Parts of the names of settings whose values are secrets. Kafka treats certificates as passwords, too.
const NAMES: [&str; 10] = [
    "password",
    "passphrase",
    "secret",
    "jaas.config",
    "credential",
    "token.master.key",
    "keystore.key",
    "private.key",
    "certificate.chain",
    "truststore.certificates",
];
/// Password encoder settings that are not secret.
const ENCODER: &str = "password.encoder.";

/// Returns true if the value of a setting is a secret.
pub fn is_secret(key: &str) -> bool {
    let key = key.to_ascii_lowercase();
    match key.strip_prefix(ENCODER) {
        Some(rest) => rest.ends_with("secret"),
        None => NAMES.iter().any(|name| key.contains(name)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn password_settings_are_secrets() {
        for key in ["listener.name.x.ssl.key.password", "delegation.token.master.key", "Sasl.Jaas.Config"] {
            assert!(is_secret(key), "{key}");
        }
        for key in ["password.encoder.iterations", "ssl.keystore.location", "super.users"] {
            assert!(!is_secret(key), "{key}");
        }
    }
}
