//! Secret text, such as passwords, tokens and private keys, and the rules that recognize it in settings.

use std::borrow::Cow;
use std::fmt;

/// Placeholder for a secret in output.
pub const HIDDEN: &str = "(hidden)";

/// Parts of the names of secrets, in lower case and without separators.
const SECRET_PARTS: [&str; 14] = [
    "password",
    "passwd",
    "passphrase",
    "secret",
    "credential",
    "jaasconfig",
    "userinfo",
    "apikey",
    "accesskey",
    "privatekey",
    "keystorekey",
    "keypem",
    "authorization",
    "license",
];

/// Endings of the names of secrets.
const SECRET_ENDINGS: [&str; 6] = ["token", "pass", "pwd", "hmac", "assertion", "masterkey"];

/// Endings of settings that describe a secret without containing it.
const PUBLIC_ENDINGS: [&str; 6] = ["source", "class", "location", "file", "path", "clientid"];

/// Returns true if the name of a setting of any client indicates a secret.
pub fn is_secret_name(name: &str) -> bool {
    let name = name.replace(|c: char| !c.is_ascii_alphanumeric(), "").to_ascii_lowercase();
    let ends_in = |endings: &[&str]| endings.iter().any(|ending| name.ends_with(ending));
    !ends_in(&PUBLIC_ENDINGS)
        && (ends_in(&SECRET_ENDINGS) || SECRET_PARTS.iter().any(|part| name.contains(part)))
}

/// Hides the secrets inside a value: private keys, `USER:PASSWORD@HOST`, and parameters such as `client_secret=VALUE`.
pub fn redact(value: &str) -> Cow<'_, str> {
    if value.contains("PRIVATE KEY-----") {
        return HIDDEN.into();
    }
    let words = value.split_inclusive([',', ' ']).map(without_login).collect::<String>();
    let parameter = |part: &str| match part.split_once('=') {
        Some((name, rest)) if is_secret_name(name) => {
            let separator = &rest[rest.trim_end_matches(SEPARATORS).len()..];
            format!("{name}={HIDDEN}{separator}")
        }
        _ => part.to_owned(),
    };
    let redacted: String = words.split_inclusive(SEPARATORS).map(parameter).collect();
    if redacted == value { value.into() } else { redacted.into() }
}

/// Characters between the parameters of a URL or a list.
const SEPARATORS: [char; 5] = ['?', '&', ';', ',', ' '];

/// Hides the login in a URL or an address. A password may contain `/` and `@`.
fn without_login(word: &str) -> String {
    let start = word.find("://").map_or(0, |at| at + "://".len());
    let (scheme, rest) = word.split_at(start);
    let Some((login, host)) = rest.rsplit_once('@') else { return word.to_owned() };
    let is_login = match login.split_once('/') {
        None => start > 0 || login.contains(':'),
        // After a host with an optional port, the `@` belongs to the path.
        Some((before, _)) => {
            before.rsplit_once(':').is_some_and(|(_, port)| start > 0 && port.parse::<u16>().is_err())
        }
    };
    if is_login { format!("{scheme}{HIDDEN}@{host}") } else { word.to_owned() }
}

/// Secret text. `Debug` does not show it, there is no `Display`, and no error of this crate contains it.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    /// Wraps a text.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// Returns the text, for the code that sends or uses it.
    pub fn expose(&self) -> &str {
        &self.0
    }

    /// Returns true if the text is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn debug_does_not_show_the_secret() {
        assert_eq!(format!("{:?}", Some(Secret::new("geheim"))), "Some(Secret(..))");
    }

    #[test]
    fn secrets_of_other_clients_are_recognized_by_name() {
        for name in [
            "basic.auth.user.info",
            "schema.registry.basic.auth.user.info",
            "bearer.auth.token",
            "producer.sasl.jaas.config",
            "schema.registry.ssl.keystore.key",
            "consumer.ssl.key.pem",
            "awsSecretAccessKey",
            "SASL_PASSWORD",
        ] {
            assert!(is_secret_name(name), "{name}");
        }
        for name in ["basic.auth.credentials.source", "key.serializer", "tokenauth", "bearer.auth.client.id"]
        {
            assert!(!is_secret_name(name), "{name}");
        }
    }

    #[test]
    fn secrets_inside_values_are_hidden() {
        for (value, shown) in [
            ("https://a:geheim@x/y,http://b:ge/he@im@z", "https://(hidden)@x/y,http://(hidden)@z"),
            ("a:geheim@broker:9092", "(hidden)@broker:9092"),
            ("https://idp/t?client_secret=geheim&a=b", "https://idp/t?client_secret=(hidden)&a=b"),
            ("-----BEGIN PRIVATE KEY-----", "(hidden)"),
        ] {
            assert_eq!(redact(value), shown);
        }
        for value in ["me@example.com", "https://idp:8443/u@x", "file:///a@b/c", "/x@y/ca.pem", "a=b, c"] {
            assert_eq!(redact(value), value);
        }
    }
}
