//! Parses properties files of Java and librdkafka clients. The names in the file determine the format.
//!
//! Java's format has escape sequences, continued lines and three separators. In librdkafka's format (`key=value` lines,
//! also used by kcat), a backslash has no special meaning, which matters in passwords and Windows paths.
//! [`kr_text::properties`] parses Java's format.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use kr_ops::error::Kind;
use kr_text::file;
use kr_text::properties;

use crate::error::CliError;

/// Maximum size of the file of a client.
const MAX_BYTES: u64 = 4 * 1024 * 1024;
/// Maximum size of a file with secrets.
const SECRET_MAX_BYTES: u64 = 1024 * 1024;

/// Property names that exist only in librdkafka.
const LIBRDKAFKA: &[&str] = &[
    "enable.ssl.certificate.verification",
    "https.ca.location",
    "metadata.broker.list",
    "sasl.mechanisms",
    "sasl.oauthbearer.client.id",
    "sasl.oauthbearer.client.secret",
    "sasl.oauthbearer.method",
    "sasl.password",
    "sasl.username",
    "ssl.ca.location",
    "ssl.ca.pem",
    "ssl.certificate.location",
    "ssl.certificate.pem",
    "ssl.key.location",
    "ssl.key.pem",
];

/// Property names that exist only in Java. A single one determines the format.
const JAVA: &[&str] =
    &["sasl.jaas.config", "ssl.keystore.type", "ssl.truststore.location", "ssl.truststore.type"];

/// Format of a properties file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Syntax {
    /// `java.util.Properties`.
    Java,
    /// Format of librdkafka and kcat.
    Librdkafka,
}

impl Syntax {
    /// Determines the format by the names in the file. The default is Java's.
    pub fn of(text: &str) -> Self {
        let pairs = parse_plain_lines(text);
        let has = |names: &[&str]| pairs.iter().any(|(key, _)| names.contains(&key.as_str()));
        if has(LIBRDKAFKA) && !has(JAVA) { Self::Librdkafka } else { Self::Java }
    }

    /// Returns keys and values in the order of the file.
    pub fn parse(self, text: &str) -> Vec<(String, String)> {
        match self {
            Self::Java => properties::parse(text),
            Self::Librdkafka => parse_plain_lines(text),
        }
    }
}

/// Reads the text of a properties file.
pub fn read(path: &Path) -> Result<String, CliError> {
    let text = file::read_at_most(path, MAX_BYTES).and_then(|bytes| Ok(file::decode_settings(bytes)?));
    text.map_err(|error| {
        CliError::new(Kind::Config, format!("cannot read {}", path.display())).caused_by(error)
    })
}

/// Keeps the last value of each key, as Java and librdkafka do. Also returns a warning for each key that has different
/// values, or a path that has lost its backslashes.
pub fn last_values(pairs: Vec<(String, String)>) -> (Vec<(String, String)>, Vec<String>) {
    let mut last = BTreeMap::new();
    let mut repeated = BTreeSet::new();
    let mut kept = Vec::new();
    for (key, value) in pairs.into_iter().rev() {
        match last.get(&key) {
            Some(later) if *later != value => _ = repeated.insert(shown_key(&key, &value).to_owned()),
            Some(_) => {}
            None => {
                last.insert(key.clone(), value.clone());
                kept.push((key, value));
            }
        }
    }
    kept.reverse();

    let warning = |key| format!("{key} is set more than once; the last value applies");
    let of_paths = kept.iter().filter_map(|(key, value)| properties::lost_backslashes(key, value));
    let warnings = repeated.into_iter().map(warning).chain(of_paths).collect();
    (kept, warnings)
}

/// Returns the key of an unknown property for a message. A line that is no property may be part of a secret, for
/// example of a key whose line ends lack the backslash.
pub fn shown_key<'a>(key: &'a str, value: &str) -> &'a str {
    let is_name = key.len() <= 200 && key.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c));
    let has_value = !value.trim_matches('=').is_empty();
    if is_name && (has_value || key.contains('.')) { key } else { "(a line that is not KEY=VALUE)" }
}

/// Parses a properties file. The names in it determine the format.
pub fn parse(text: &str) -> Vec<(String, String)> {
    Syntax::of(text).parse(text)
}

/// Parses lines of the form `key=value` without escape sequences. `#` starts a comment.
fn parse_plain_lines(text: &str) -> Vec<(String, String)> {
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    let pair = |line: &str| {
        let (key, value) = line.split_once('=').unwrap_or((line, ""));
        (key.trim_end().to_owned(), value.trim_start().to_owned())
    };
    lines.map(pair).collect()
}

/// Reads a file with secrets.
pub fn read_secret_file(path: &Path, is_properties: bool) -> Result<String, String> {
    let bytes = file::read_at_most(path, SECRET_MAX_BYTES).map_err(|error| error.to_string())?;
    let decode = if is_properties { file::decode_settings } else { file::decode };
    decode(bytes).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn value(text: &str, key: &str) -> Option<String> {
        parse(text).into_iter().find(|(name, _)| name == key).map(|(_, value)| value)
    }

    #[test]
    fn backslash_has_no_special_meaning_for_librdkafka() {
        let text = "# kcat\nmetadata.broker.list = a:1\nsasl.username=me\nsasl.password=a\\tb\\\nssl.key.location=C:\\new\\key\n";
        assert_eq!(value(text, "sasl.password").as_deref(), Some("a\\tb\\"));
        assert_eq!(value(text, "ssl.key.location").as_deref(), Some("C:\\new\\key"));
        assert_eq!(value(text, "metadata.broker.list").as_deref(), Some("a:1"));
    }

    #[test]
    fn escape_sequences_are_replaced_for_java() {
        for text in [
            "ssl.keystore.location=C:\\\\keys\n",
            "sasl.username=me\nsasl.jaas.config=x\nssl.keystore.location=C:\\\\keys\n",
        ] {
            assert_eq!(value(text, "ssl.keystore.location").as_deref(), Some("C:\\keys"), "{text}");
        }
    }

    #[test]
    fn last_value_of_a_key_applies_with_a_warning() {
        let (pairs, warnings) = last_values(parse("a.b=1\nc=2\na.b=3\nc=2\n"));
        assert_eq!(pairs, parse("a.b=3\nc=2"));
        assert_eq!(warnings, ["a.b is set more than once; the last value applies"]);
    }
}
