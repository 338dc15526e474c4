//! Names that indicate a secret. All lists are in lower case and without separators.

/// Parts of the names of secrets.
const SECRET_PARTS: [&str; 19] = [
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
    "accountkey",
    "sharedkey",
    "saskey",
    "accesssignature",
    "connectionstring",
];

/// Endings of the names of secrets.
const SECRET_ENDINGS: [&str; 8] =
    ["token", "pass", "pwd", "hmac", "assertion", "masterkey", "functionkey", "clientkey"];

/// Endings of the names of cryptographic keys. The ending `key` alone usually means the key of a record.
const KEY_ENDINGS: [&str; 11] = [
    "cipherdatakeys",
    "cipherkey",
    "encryptionkey",
    "encryptionkeys",
    "decryptionkey",
    "signingkey",
    "aeskey",
    "hmackey",
    "ssecustomerkey",
    "keymaterial",
    "kekconfig",
];

/// Endings of settings that describe a secret without containing it.
const PUBLIC_ENDINGS: [&str; 10] =
    ["source", "class", "location", "file", "path", "clientid", "provider", "arn", "sessionname", "region"];

/// Names that are secret only in the query of a URL.
const QUERY_SECRETS: [&str; 7] =
    ["sig", "signature", "xamzsignature", "xgoogsignature", "code", "key", "auth"];

/// Words that precede a secret only in HTTP headers.
const HEADER_SECRETS: [&str; 4] = ["bearer", "basic", "cookie", "xauth"];

/// Endings of the JAAS options that name a user or a service.
const PUBLIC_JAAS_ENDINGS: [&str; 9] =
    ["name", "id", "scope", "audience", "principal", "keytab", "cluster", "uri", "url"];

/// Returns a name in the form of the lists.
pub(super) fn normalized(name: &str) -> String {
    name.replace(|c: char| !c.is_ascii_alphanumeric(), "").to_ascii_lowercase()
}

/// Returns true if a character can be part of the name of a parameter or a header.
pub(super) fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '_' | '.' | '-')
}

pub(super) fn ends_in(name: &str, endings: &[&str]) -> bool {
    endings.iter().any(|ending| name.ends_with(ending))
}

/// Returns true if the name of a setting of any client or plugin indicates a secret.
pub fn is_secret_name(name: &str) -> bool {
    let name = normalized(name);
    let has_secret_ending = ends_in(&name, &SECRET_ENDINGS) || ends_in(&name, &KEY_ENDINGS);
    !ends_in(&name, &PUBLIC_ENDINGS)
        && (has_secret_ending || SECRET_PARTS.iter().any(|part| name.contains(part)))
}

/// Returns true if the name of an option in a JAAS entry indicates a secret.
pub fn is_secret_jaas_option(name: &str) -> bool {
    // The options `user_NAME` contain the passwords that a broker accepts.
    is_secret_name(name) || name.starts_with("user_")
}

pub(super) fn is_public_jaas_option(name: &str) -> bool {
    let normal = normalized(name);
    !is_secret_jaas_option(name)
        && (ends_in(&normal, &PUBLIC_ENDINGS) || ends_in(&normal, &PUBLIC_JAAS_ENDINGS))
}

pub(super) fn is_secret_in_query(name: &str) -> bool {
    is_secret_name(name) || QUERY_SECRETS.contains(&normalized(name).as_str())
}

pub(super) fn is_secret_in_headers(word: &str) -> bool {
    is_secret_name(word)
        || HEADER_SECRETS.contains(&normalized(word).as_str())
        || word.to_ascii_lowercase().ends_with("-key")
}
