//! Secrets inside a text: private keys, logins in URLs, webhooks, parameters, fields of JSON and HTTP headers.
//!
//! Passwords are often not escaped. If the end of one is unclear, more is hidden.

use std::borrow::Cow;
use std::ops::Range;

use super::names::{is_name_char, is_secret_in_headers, is_secret_in_query};
use super::references::{blank_references, has_reference, is_only_references, is_referenced_login};
use super::{HIDDEN, is_secret_name};

/// Quotes around a value. The first is that of JSON inside a JSON string.
const QUOTES: [&str; 3] = ["\\\"", "\"", "'"];

/// Starts of the URLs whose remaining path is the only credential: the webhooks and bots of chat services.
const WEBHOOKS: [&str; 6] = [
    "://hooks.slack.com/",
    "://discord.com/api/webhooks/",
    "://discordapp.com/api/webhooks/",
    ".webhook.office.com/",
    "://api.telegram.org/bot",
    "://hooks.zapier.com/",
];

/// Part of a text that holds a secret, or a reference to one.
pub(super) struct Credential {
    range: Range<usize>,
    pub(super) is_reference: bool,
}

/// Hides the secrets inside a text, such as `USER:PASSWORD@HOST`, `client_secret=VALUE` and `"password":"VALUE"`.
pub fn redact(text: &str) -> Cow<'_, str> {
    redact_with(text, |_| HIDDEN.to_owned())
}

/// Like [`redact`], with a function that returns the placeholder for a secret.
pub fn redact_with(text: &str, placeholder: impl Fn(&str) -> String) -> Cow<'_, str> {
    replace_ranges(text, secret_ranges(text), placeholder)
}

/// Replaces parts of a text, which are ascending and do not overlap.
pub(super) fn replace_ranges(
    text: &str,
    ranges: Vec<Range<usize>>,
    placeholder: impl Fn(&str) -> String,
) -> Cow<'_, str> {
    let mut shown = String::new();
    let mut end = 0;
    for range in ranges {
        shown.push_str(&text[end..range.start]);
        end = range.end;
        shown.push_str(&placeholder(&text[range]));
    }
    if end == 0 { text.into() } else { (shown + &text[end..]).into() }
}

/// Returns true for a value that is no secret under any name.
pub(super) fn is_trivial(value: &str) -> bool {
    ["", "true", "false"].contains(&value)
}

/// Returns the positions of the secrets, ascending and without overlaps.
pub(super) fn secret_ranges(text: &str) -> Vec<Range<usize>> {
    let secrets = credentials(text).into_iter().filter(|credential| !credential.is_reference);
    merge(secrets.map(|credential| credential.range).collect())
}

/// Sorts positions, joins those that overlap, and drops the empty ones.
pub(super) fn merge(mut ranges: Vec<Range<usize>>) -> Vec<Range<usize>> {
    ranges.retain(|range| !range.is_empty());
    ranges.sort_by_key(|range| range.start);

    let mut merged: Vec<Range<usize>> = Vec::new();
    for range in ranges {
        match merged.last_mut() {
            Some(last) if range.start <= last.end => last.end = last.end.max(range.end),
            _ => merged.push(range),
        }
    }
    merged
}

/// Finds parameters and logins independently, because a password of one kind can look like the other.
pub(super) fn credentials(text: &str) -> Vec<Credential> {
    if text.contains("PRIVATE KEY-----") {
        return vec![Credential { range: 0..text.len(), is_reference: false }];
    }

    let blanked = blank_references(text);
    let mut found = Vec::new();
    for range in parameters(&blanked) {
        found.push(Credential { is_reference: is_only_references(&blanked[range.clone()]), range });
    }
    for range in url_logins(&blanked).into_iter().chain(address_logins(&blanked)) {
        found.push(Credential { is_reference: is_referenced_login(&blanked[range.clone()]), range });
    }
    for range in webhook_paths(&blanked) {
        found.push(Credential { is_reference: has_reference(&blanked[range.clone()]), range });
    }
    found
}

/// Returns the positions of the paths that follow one of [`WEBHOOKS`].
fn webhook_paths(text: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    for (index, known) in WEBHOOKS.iter().flat_map(|known| text.match_indices(known)) {
        let start = index + known.len();
        let length = text[start..].find([' ', '\n', ',', '"', '\'', '\\']);
        ranges.push(start..length.map_or(text.len(), |length| start + length));
    }
    ranges
}

/// Returns the positions of the values that follow a secret name.
fn parameters(text: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut position = 0;
    while let Some(distance) = text[position..].find(['=', ':']) {
        let (before, rest) = text.split_at(position + distance);
        let after = rest[1..].trim_start_matches(' ');
        let start = text.len() - after.len();
        let value =
            if rest.starts_with('=') { parameter_value(before, after) } else { field_value(before, after) };

        position = start;
        if let Some(value) = value.filter(|value| !is_trivial(&after[value.clone()])) {
            position += value.end;
            ranges.push(start + value.start..position);
        }
    }
    ranges
}

/// Splits a text before the name at its end.
fn split_name(text: &str) -> (&str, &str) {
    text.split_at(text.trim_end_matches(is_name_char).len())
}

/// Returns the position of the secret of `NAME=VALUE` in the text after the sign.
fn parameter_value(before: &str, after: &str) -> Option<Range<usize>> {
    let (prefix, name) = split_name(before.trim_end_matches(' '));
    let separator = prefix.trim_end_matches(' ').chars().next_back();
    let is_secret =
        if prefix.ends_with(['?', '&']) { is_secret_in_query(name) } else { is_secret_name(name) };
    let is_sql_comparison = before.ends_with(' ') && separator != Some(';') && !after.starts_with('"');
    if !is_secret || is_sql_comparison {
        return None;
    }

    // The character before the name shows the kind of the list. The separators of other kinds can be part of a password.
    let separators: &[char] = match separator {
        Some('?' | '&') => &['&'],
        Some(';') => &[';'],
        Some(',') => &[','],
        _ => &['&', ';', ',', ' '],
    };
    quoted(after).or_else(|| Some(0..unquoted_len(after, separators)))
}

/// Returns the position of the secret of `"NAME": VALUE` or of an HTTP header in the text after the colon.
fn field_value(before: &str, after: &str) -> Option<Range<usize>> {
    let until = |ends: &[char]| 0..after.find(ends).unwrap_or(after.len());
    if let Some(unquoted) = QUOTES.iter().find_map(|quote| before.trim_end().strip_suffix(quote)) {
        let (_, name) = split_name(unquoted);
        if !is_secret_name(name) {
            return None;
        }
        let is_nested = after.starts_with(['{', '[']);
        return quoted(after).or_else(|| Some(if is_nested { 0..after.len() } else { until(&[',', '}']) }));
    }

    // A colon also follows the names of hosts and exceptions.
    let name = split_name(before).1.to_ascii_lowercase();
    let is_header =
        name.starts_with("x-") || ["authorization", "proxy-authorization"].contains(&name.as_str());
    let is_secret = is_header && is_secret_in_headers(&name) && !is_port(&after[until(&[',', '/', ' '])]);
    is_secret.then(|| until(&['|', '\n']))
}

/// Returns the position of the content if a text starts with a quote.
fn quoted(text: &str) -> Option<Range<usize>> {
    let quote = QUOTES.into_iter().find(|quote| text.starts_with(quote))?;
    let mut rest = &text[quote.len()..];
    loop {
        rest = match rest.strip_prefix(quote).map(|after| after.strip_prefix(quote)) {
            // ODBC escapes a quote by doubling it.
            Some(Some(after)) => after,
            None if !rest.is_empty() => {
                let mut chars = rest.strip_prefix('\\').unwrap_or(rest).chars();
                chars.next();
                chars.as_str()
            }
            _ => return Some(quote.len()..text.len() - rest.len()),
        };
    }
}

/// Returns the length of the value at the start of a text. It ends before the next parameter, or with its line.
fn unquoted_len(text: &str, separators: &[char]) -> usize {
    // The end of a secret that is already masked is known, so the rest of a message stays readable.
    if text.strip_prefix(HIDDEN).is_some_and(|rest| rest.starts_with(' ')) {
        return HIDDEN.len();
    }

    // SQL Server quotes with braces, in which `}}` stands for `}`.
    let mut is_in_braces = text.starts_with('{');
    let has_braces = is_in_braces;
    for (index, c) in text.char_indices() {
        let rest = &text[index + c.len_utf8()..];
        let is_separator = !is_in_braces && separators.contains(&c);
        if c == '\n' || is_separator && (rest.is_empty() || starts_with_parameter(rest)) {
            return index;
        }
        if has_braces && c == '}' {
            is_in_braces = !is_in_braces;
        }
    }
    text.len()
}

fn starts_with_parameter(text: &str) -> bool {
    let text = text.strip_prefix(' ').unwrap_or(text);
    text.starts_with(is_name_char) && text.trim_start_matches(is_name_char).starts_with('=')
}

fn is_port(text: &str) -> bool {
    text.parse::<u16>().is_ok() || is_only_references(text)
}

/// Returns the positions of the logins in `SCHEME://LOGIN@HOST`. A password may contain separators and `@`.
fn url_logins(text: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    for (index, mark) in text.match_indices("://") {
        let start = index + mark.len();
        let until_next_url = text[start..].split(mark).next().unwrap_or_default();
        let url = until_next_url.split(char::is_whitespace).next().unwrap_or_default();
        let Some((login, _host)) = url.rsplit_once('@') else { continue };

        // After a host with an optional port, the `@` belongs to the path or to a parameter.
        let authority = authority(login);
        let has_password = authority.rsplit_once(':').is_some_and(|(_, port)| !is_port(port));
        if authority == login || has_password || authority.contains('@') {
            ranges.push(start..start + login.len());
        }
    }
    ranges
}

/// Returns the start of a URL without its scheme, up to its path, its parameters or a closing quote.
fn authority(url: &str) -> &str {
    let is_end = |(index, c): &(usize, char)| match c {
        '/' | '"' => true,
        ';' | '?' => starts_with_parameter(&url[index + 1..]),
        _ => false,
    };
    url.char_indices().find(is_end).map_or(url, |(index, _)| &url[..index])
}

/// Returns the positions of the logins in `USER:PASSWORD@HOST` and `jdbc:oracle:thin:USER/PASSWORD@HOST`.
fn address_logins(text: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::from_iter(oracle_password(text));
    let mut start = 0;
    for word in text.split([',', ' ', '\n']) {
        if let Some((login, _host)) = word.rsplit_once('@') {
            let is_json = login.contains("\":");
            if login.contains(':') && !login.contains('/') && !login.contains("jdbc:oracle:") && !is_json {
                ranges.push(start..start + login.len());
            }
        }
        start += word.len() + 1;
    }
    ranges
}

fn oracle_password(text: &str) -> Option<Range<usize>> {
    let start = text.find("jdbc:oracle:")?;
    let (login, _host) = text[start..].rsplit_once('@')?;
    let (user, _password) = login.split_once('/').filter(|(user, _)| !user.contains('@'))?;
    Some(start + user.len() + 1..start + login.len())
}
