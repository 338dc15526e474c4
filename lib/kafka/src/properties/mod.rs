//! Settings in a node's `server.properties`, together with the original text.
//!
//! The syntax is that of Java property files ([`kr_text::properties`]) in ISO 8859-1. The order of the lines and the
//! comments are preserved. Nodes in containers, which have `KAFKA_*` variables instead of a file, get the same form.
//!
//! A value can contain placeholders, such as `${file:/etc/kafka/secrets:password}`. [`Properties::get`] returns the
//! resolved value if there is one. Otherwise the value is unknown, and checks must not judge it.

use std::collections::BTreeMap;
use std::io;

use kr_text::env_file::Variables;
use kr_text::file::ReadError;
use kr_text::properties;
use kr_text::settings_file::SettingsFile;

mod container;
mod edit;
pub mod image_logins;
pub mod image_variables;
pub mod keys;
mod node;

use container::Container;
pub use node::PROTOCOL_MAP;
pub use node::{listener_prefix, login_key};

/// Settings of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Properties {
    /// Path of the file, which is used as the name of the node.
    pub name: String,
    lines: Vec<Line>,
    /// Position in `lines` of the last line of each key, which is the one that applies.
    positions: BTreeMap<String, usize>,
    /// Resolved values, by the written value with its placeholders.
    resolved: BTreeMap<String, String>,
    container: Option<Container>,
}

/// Logical line: the original text, including continuation lines.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Line {
    text: String,
    entry: Option<(String, String)>,
}

impl Properties {
    /// Parses a properties file. A file that an editor saved as UTF-16 or with a byte-order mark is converted to ISO
    /// 8859-1.
    ///
    /// # Errors
    /// Returns an error if the file is damaged UTF-16. There are no syntax errors.
    pub fn of_file(file: SettingsFile) -> Result<Self, ReadError> {
        Ok(Self::parse(file.path.display().to_string(), &file.latin1()?))
    }

    /// Returns the nodes in a properties file, an env file or a Compose file.
    ///
    /// # Errors
    /// Returns an error if the file is not text, or if it is a Compose file without a Kafka service.
    pub fn nodes_in(file: SettingsFile) -> Result<Vec<Self>, ReadError> {
        let name = file.path.display().to_string();
        if let Some(services) = file.services {
            let nodes: Vec<Self> =
                services.into_iter().filter_map(|service| Container::read_service(&name, service)).collect();
            if nodes.is_empty() {
                let why = "no service has KAFKA_ZOOKEEPER_CONNECT or KAFKA_PROCESS_ROLES, with or without CFG_; \
                    for other images, use the server.properties in the container";
                return Err(ReadError::at(&file.path)(io::Error::other(why)));
            }
            return Ok(nodes);
        }
        if container::is_env_file(&file.outline()?) {
            return Ok(vec![Container::read_env_file(name, &file.text()?)]);
        }
        Ok(vec![Self::of_file(file)?])
    }

    /// Converts variables to settings, as the image does whose spelling they have.
    pub fn of_variables(name: impl Into<String>, variables: Variables) -> Self {
        let vendor = image_variables::vendor_by_spelling(&variables);
        Container::settings(name.into(), variables, vendor, false)
    }

    /// Converts `KAFKA_*` and `KAFKA_CFG_*` variables to settings, including those that the image of a vendor ignores.
    pub fn from_any_spelling(name: impl Into<String>, variables: Variables) -> Self {
        Container::settings(name.into(), variables, None, false)
    }

    /// Parses settings.
    pub fn parse(name: impl Into<String>, bytes: &[u8]) -> Self {
        let text: String = bytes.iter().map(|byte| char::from(*byte)).collect();
        let lines =
            properties::lines(&text).map(|line| Line { text: line.text.to_owned(), entry: line.entry });
        let lines: Vec<Line> = lines.collect();
        let positions = positions_of_keys(&lines);
        Self { name: name.into(), lines, positions, resolved: BTreeMap::new(), container: None }
    }

    /// Resolves placeholders. `expand` returns a value with its placeholders replaced, or `None` if it cannot.
    pub fn resolve(&mut self, expand: impl Fn(&str) -> Option<String>) {
        let values = self.entries().map(|(_, value)| value.trim()).filter(|value| has_placeholder(value));
        self.resolved = values.filter_map(|value| Some((value.to_owned(), expand(value)?))).collect();
    }

    /// Returns a copy in which resolved values are written out.
    pub fn resolved(&self) -> Self {
        let mut copy = self.clone();
        for (key, _) in self.entries() {
            if let Some(value) = self.written(key).and_then(|value| self.resolved.get(value)) {
                copy.set(key, value, None);
            }
        }
        copy
    }

    /// Returns the value of a key without surrounding blanks, with its placeholders replaced if they were resolved.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.written(key).map(|value| self.resolved.get(value).map_or(value, |resolved| resolved.trim()))
    }

    /// Returns true if the value of a key is unknown, because it still has a placeholder.
    pub fn is_unresolved(&self, key: &str) -> bool {
        self.get(key).is_some_and(has_placeholder)
    }

    /// Returns the value of a key as it is written. If the key occurs several times, the last line applies.
    pub fn written(&self, key: &str) -> Option<&str> {
        self.untrimmed(key).map(str::trim)
    }

    fn untrimmed(&self, key: &str) -> Option<&str> {
        let (_, value) = self.lines[*self.positions.get(key)?].entry.as_ref()?;
        Some(value)
    }

    /// Returns keys and written values in the order of the file.
    pub fn entries(&self) -> impl Iterator<Item = (&str, &str)> {
        self.lines.iter().filter_map(|line| line.entry.as_ref()).map(|(key, value)| (&**key, &**value))
    }

    /// Returns the parts of a comma-separated value.
    pub fn list(&self, key: &str) -> Vec<&str> {
        let parts = self.get(key).unwrap_or_default().split(',').map(str::trim);
        parts.filter(|part| !part.is_empty()).collect()
    }

    /// Returns true if the value of the key is `true`.
    pub fn is_true(&self, key: &str) -> bool {
        self.get(key).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    /// Returns the original text.
    pub fn text(&self) -> Vec<u8> {
        let text = self.lines.iter().flat_map(|line| line.text.chars());
        text.map(|c| u8::try_from(c).expect("every character was created from a byte")).collect()
    }
}

fn positions_of_keys(lines: &[Line]) -> BTreeMap<String, usize> {
    let mut positions = BTreeMap::new();
    for (position, line) in lines.iter().enumerate() {
        if let Some((key, _)) = &line.entry {
            positions.insert(key.clone(), position);
        }
    }
    positions
}

/// Returns true if a value contains `${...}`.
pub fn has_placeholder(value: &str) -> bool {
    value.split_once("${").is_some_and(|(_, rest)| rest.contains('}'))
}

#[cfg(test)]
mod container_tests;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholder_is_resolved_or_unknown_and_stays_in_the_text() {
        let text = "a=${file:/s:a}\nb=${vault:b}\nc=$5\n";
        let mut properties = parse(text);
        properties.resolve(|value| value.starts_with("${file:").then(|| "1".to_owned()));
        assert_eq!((properties.get("a"), properties.written("a")), (Some("1"), Some("${file:/s:a}")));
        assert_eq!(["a", "b", "c"].map(|key| properties.is_unresolved(key)), [false, true, false]);
        assert_eq!(properties.text(), text.as_bytes());
        assert_eq!(properties.resolved().text(), b"a=1\nb=${vault:b}\nc=$5\n");
    }

    fn parse(text: &str) -> Properties {
        Properties::parse("n", text.as_bytes())
    }

    #[test]
    fn keys_and_values_are_parsed_like_in_java() {
        let properties = parse(concat!(
            "# a comment \\\n",
            "! another\n",
            "\n",
            "  a = 1 \n",
            "b:2\n",
            "c 3\r\n",
            "d\n",
            "e=one,\\\n    two\n",
            "f\\=g=h\\u0041\\t.\n",
            "a=last\n",
            "path=C:\\\\x\n",
            "end=C:\\\\\n",
        ));
        let expected = [
            ("a", "1 "),
            ("b", "2"),
            ("c", "3"),
            ("d", ""),
            ("e", "one,two"),
            ("f=g", "hA\t."),
            ("a", "last"),
            ("path", "C:\\x"),
            ("end", "C:\\"),
        ];
        assert_eq!(properties.entries().collect::<Vec<_>>(), expected);
        assert_eq!(properties.get("a"), Some("last"));
        assert_eq!(properties.list("e"), ["one", "two"]);
        assert_eq!(properties.get("none"), None);
    }

    #[test]
    fn files_saved_on_windows_have_the_same_settings() {
        let file = tempfile::NamedTempFile::new().expect("the file can be written");
        let text = "\u{feff}# Kafka\r\nbroker.id=1\r\n";
        for bytes in [text.as_bytes().to_vec(), text.encode_utf16().flat_map(u16::to_le_bytes).collect()] {
            std::fs::write(file.path(), bytes).expect("the file can be written");
            let properties =
                SettingsFile::read(file.path()).and_then(Properties::of_file).expect("the file can be read");
            assert_eq!(properties.get("broker.id"), Some("1"));
            assert_eq!(properties.text(), b"# Kafka\r\nbroker.id=1\r\n");
        }
    }

    #[test]
    fn text_is_preserved_byte_for_byte() {
        let text = b"# x\xe4\r\na=1\\\r\n  2\r\n\n!b\nlast=\\";
        assert_eq!(Properties::parse("n", text).text(), text);
    }

    proptest::proptest! {
        #[test]
        fn any_bytes_can_be_parsed(bytes: Vec<u8>) {
            proptest::prop_assert_eq!(Properties::parse("n", &bytes).text(), bytes);
        }
    }
}
