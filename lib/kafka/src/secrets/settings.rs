//! Secrets in the settings of connectors. Their keys are not known in advance, so names and values are the evidence.

use super::names::{is_name_char, is_public_jaas_option, is_secret_in_headers, normalized};
use super::references::{blank_references, has_reference, is_only_references, is_referenced_login};
use super::text::{credentials, is_trivial, secret_ranges};
use super::{HIDDEN, is_secret_name, redact};
use crate::jaas;

/// Returns a value without its secrets. `is_password` is true if the plugin declares the key as a password.
pub fn masked_setting(key: &str, value: &str, is_password: bool) -> String {
    if is_wholly_secret(key, value, is_password) { HIDDEN.to_owned() } else { redact(value).into_owned() }
}

/// Returns the texts that [`masked_setting`] hides and the passwords inside them, which an error may quote.
pub fn secrets_of_setting<'a>(key: &str, value: &'a str, is_password: bool) -> Vec<&'a str> {
    let mut secrets: Vec<&str> = secret_ranges(value).into_iter().map(|range| &value[range]).collect();
    if is_wholly_secret(key, value, is_password) {
        secrets.push(value);
    }

    let logins = secrets.iter().filter_map(|secret| secret.split_once(':'));
    let passwords: Vec<&str> = logins.map(|(_user, password)| password.trim()).collect();
    [secrets, passwords].concat()
}

fn is_wholly_secret(key: &str, value: &str, is_password: bool) -> bool {
    let blanked = blank_references(value);
    if is_trivial(value) || is_only_references(&blanked) {
        return false;
    }

    let name = normalized(key);
    if !is_password && !is_secret_name(key) {
        let is_secret_webhook = name.contains("webhook") && has_literal_path(&blanked);
        return is_secret_webhook || name.contains("header") && has_secret_header(&blanked);
    }
    if name.ends_with("jaasconfig") {
        return !is_public_jaas_entry(value);
    }
    if name.ends_with("userinfo") {
        return !is_referenced_login(&blanked);
    }
    if !is_url(value) {
        return true;
    }

    let found = credentials(value);
    if found.is_empty() {
        // The URL itself can be the secret, as that of a webhook is.
        return is_password || !name.ends_with("connectionstring");
    }
    found.iter().any(|credential| !credential.is_reference)
}

fn is_url(value: &str) -> bool {
    let is_scheme_char = |c: char| is_name_char(c) || matches!(c, ':' | '+' | '=');
    value.split_once("://").is_some_and(|(scheme, _)| scheme.chars().all(is_scheme_char))
}

/// Returns true if a blanked text is a URL whose path has no reference. The path of a webhook is its credential.
fn has_literal_path(blanked: &str) -> bool {
    let path = blanked.split_once("://").and_then(|(_scheme, rest)| rest.split_once('/'));
    path.is_some_and(|(_host, path)| !path.is_empty() && !has_reference(path))
}

/// Returns true if a blanked list of HTTP headers has a login. Each plugin has its own format for such a list.
fn has_secret_header(blanked: &str) -> bool {
    let mut rest = blanked;
    while let Some((word, after)) = rest.split_once(|c| !is_name_char(c)) {
        rest = after;
        if !is_secret_in_headers(word) {
            continue;
        }

        let mut values = after.trim_start_matches([':', '=', ' ', '"']).split(['|', ',', '\n', '"']);
        if !values.next().is_some_and(is_only_references) {
            return true;
        }
    }
    false
}

/// Returns true if all options of a JAAS entry are references or known to be harmless.
fn is_public_jaas_entry(text: &str) -> bool {
    // The parser skips comments and further entries, which may contain passwords.
    let mut unquoted = text.trim_end().trim_end_matches(';').split('"').step_by(2);
    if text.contains("\\\"") || unquoted.any(|part| ["/*", "//", ";"].iter().any(|mark| part.contains(mark)))
    {
        return false;
    }

    let Ok(entry) = jaas::parse(text) else { return false };
    entry.options.iter().all(|(name, value)| {
        is_public_jaas_option(name) || is_trivial(value) || is_only_references(&blank_references(value))
    })
}
