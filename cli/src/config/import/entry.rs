//! Part of a YAML or TOML document that describes one cluster. It tracks which settings were read, so that all others
//! are reported.

use std::collections::BTreeSet;
use std::path::PathBuf;

use kr_client::options::secret::redact;
use kr_kafka::listener::SecurityProtocol;
use serde_json::Value;

use super::{FoundSecret, ImportedContext};

/// Settings of one cluster in a document, and the context that is built from them.
pub struct ClusterEntry<'a> {
    /// Settings that are not empty, in the order of the document.
    settings: Vec<Setting<'a>>,
    ignores_case: bool,
    used: BTreeSet<usize>,
    has_tls: bool,
    has_sasl: bool,
    /// Context so far.
    pub imported: ImportedContext,
}

/// Value or section.
struct Setting<'a> {
    /// Keys from the entry to the value, separated by dots.
    name: String,
    /// Pointer from the root of the document, for references to secrets.
    pointer: String,
    value: &'a Value,
}

/// Appends a key to a JSON pointer.
pub fn child(pointer: &str, key: &str) -> String {
    format!("{pointer}/{}", key.replace('~', "~0").replace('/', "~1"))
}

/// Returns the text of a scalar that is not empty.
pub fn scalar(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()).filter(|text| !text.is_empty()),
        Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
        _ => None,
    }
}

fn collect<'a>(section: &'a Value, prefix: &str, pointer: &str, settings: &mut Vec<Setting<'a>>) {
    for (key, value) in section.as_object().into_iter().flatten() {
        if !value.is_null() && *value != "" && !value.as_array().is_some_and(Vec::is_empty) {
            let name = format!("{prefix}{key}");
            let pointer = child(pointer, key);
            collect(value, &format!("{name}."), &pointer, settings);
            settings.push(Setting { name, pointer, value });
        }
    }
}

impl<'a> ClusterEntry<'a> {
    /// Creates the entry for the part of a document at `pointer`.
    pub fn new(entry: &'a Value, pointer: &str) -> Self {
        let mut settings = Vec::new();
        collect(entry, "", pointer, &mut settings);
        let (used, imported) = Default::default();
        Self { settings, ignores_case: false, used, has_tls: false, has_sasl: false, imported }
    }

    /// Reads keys in any case, as some tools do.
    #[must_use]
    pub fn ignoring_case(self) -> Self {
        Self { ignores_case: true, ..self }
    }

    /// Removes the keys that do not belong to the cluster.
    #[must_use]
    pub fn without(mut self, keys: &[&str]) -> Self {
        self.settings.retain(|setting| !keys.contains(&setting.name.split('.').next().unwrap_or_default()));
        self
    }

    fn take(&mut self, name: &str) -> Option<&Setting<'a>> {
        let is_it = |setting: &Setting<'_>| {
            setting.name == name || self.ignores_case && setting.name.eq_ignore_ascii_case(name)
        };
        let at = self.settings.iter().position(is_it)?;
        self.used.insert(at);
        self.settings.get(at)
    }

    /// Returns true if a section or value exists.
    pub fn has(&mut self, name: &str) -> bool {
        self.take(name).is_some()
    }

    /// Returns the text of a setting.
    pub fn text(&mut self, name: &str) -> Option<String> {
        scalar(self.take(name)?.value)
    }

    /// Returns the elements of a list, or the words of a text.
    pub fn list(&mut self, name: &str) -> Vec<String> {
        let texts = match self.take(name).map(|setting| setting.value) {
            Some(Value::Array(values)) => values.iter().filter_map(scalar).collect(),
            value => Vec::from_iter(value.and_then(scalar)),
        };
        let words = texts.iter().flat_map(|text| text.split([',', ' ']));
        words.filter(|word| !word.is_empty()).map(str::to_owned).collect()
    }

    /// Returns true if a flag is set, in any spelling of YAML and Go.
    pub fn is_on(&mut self, name: &str) -> bool {
        let text = self.text(name).unwrap_or_default().to_ascii_lowercase();
        matches!(text.as_str(), "true" | "t" | "yes" | "y" | "on" | "1")
    }

    /// Imports a setting as a property. A value with a secret inside is handled like a secret.
    pub fn plain(&mut self, name: &str, property: &str) {
        match self.text(name) {
            Some(value) if redact(&value) == value => self.imported.set(property, value),
            Some(value) => {
                self.imported.secrets.push(FoundSecret {
                    property: property.to_owned(),
                    value,
                    location: None,
                });
            }
            None => {}
        }
    }

    /// Imports a setting as a secret property.
    pub fn secret(&mut self, name: &str, property: &str) {
        let Some(setting) = self.take(name) else { return };
        let Some(value) = scalar(setting.value) else { return };
        let location = Some(setting.pointer.clone());
        self.imported.secrets.push(FoundSecret { property: property.to_owned(), value, location });
    }

    /// Imports TLS settings. `keys` are the names of CA certificate, certificate, key, and the flag that disables
    /// verification.
    pub fn tls(&mut self, section: &str, keys: [&str; 4]) {
        self.has_tls = true;
        let [authority, certificate, key, insecure] = keys.map(|key| format!("{section}.{key}"));
        self.plain(&authority, "ssl.ca.location");
        self.plain(&certificate, "ssl.certificate.location");
        self.plain(&key, "ssl.key.location");
        if self.is_on(&insecure) {
            self.imported.set("enable.ssl.certificate.verification", "false");
        }
    }

    /// Imports the addresses of a schema registry, which may lack their scheme. Returns false if there are none.
    pub fn registry(&mut self, name: &str, has_tls: bool) -> bool {
        let scheme = if has_tls { "https" } else { "http" };
        let url =
            |address: String| if address.contains("://") { address } else { format!("{scheme}://{address}") };
        let urls = Vec::from_iter(self.list(name).into_iter().map(url)).join(",");
        if urls.is_empty() {
            return false;
        }
        if redact(&urls) == urls {
            self.imported.set("schema.registry.url", urls);
        } else {
            self.secret(name, "schema.registry.url");
        }
        true
    }

    /// Imports the TLS settings of a schema registry, with the `keys` of [`ClusterEntry::tls`] for the three files.
    pub fn registry_tls(&mut self, section: &str, keys: [&str; 3]) {
        for (key, file) in keys.into_iter().zip(["ca", "certificate", "key"]) {
            self.plain(&format!("{section}.{key}"), &format!("schema.registry.ssl.{file}.location"));
        }
    }

    /// Imports the `username` and `password` of a schema registry.
    pub fn registry_login(&mut self, section: &str) {
        self.plain(&format!("{section}.username"), "schema.registry.username");
        self.secret(&format!("{section}.password"), "schema.registry.password");
    }

    /// Returns the paths in a list. They may contain blanks.
    pub fn paths(&mut self, name: &str) -> Vec<PathBuf> {
        let Some(Setting { value, .. }) = self.take(name) else { return Vec::new() };
        let values = value.as_array().map_or(std::slice::from_ref(*value), Vec::as_slice);
        values.iter().filter_map(scalar).map(PathBuf::from).collect()
    }

    /// Imports SASL settings. `keys` are the names of mechanism, user and password.
    pub fn sasl(&mut self, section: &str, keys: [&str; 3], default_mechanism: &str) {
        self.has_sasl = true;
        let [mechanism, user, password] = keys.map(|key| format!("{section}.{key}"));
        let named = self.text(&mechanism).unwrap_or_else(|| default_mechanism.to_owned());
        let mechanism = match named.replace(['-', '_'], "").to_uppercase().as_str() {
            "PLAIN" | "PLAINTEXT" => "PLAIN",
            "SCRAMSHA256" => "SCRAM-SHA-256",
            "SCRAMSHA512" => "SCRAM-SHA-512",
            "OAUTH" | "OAUTHBEARER" => "OAUTHBEARER",
            "AWSMSKIAM" => "AWS_MSK_IAM",
            _ => {
                self.imported.note(format!("the SASL mechanism {named} is not supported"));
                named.as_str()
            }
        };
        self.imported.set("sasl.mechanism", mechanism);
        self.plain(&user, "sasl.username");
        self.secret(&password, "sasl.password");
    }

    /// Returns the context, with a note that names all settings that were not read.
    pub fn finish(mut self) -> ImportedContext {
        let unused = self.settings.iter().enumerate().filter(|(at, _)| !self.used.contains(at));
        let ignored = unused.filter(|(_, setting)| !setting.value.is_object());
        let ignored: Vec<&str> = ignored.map(|(_, setting)| setting.name.as_str()).collect();
        if !ignored.is_empty() {
            self.imported.note(format!("ignored settings: {}", ignored.join(", ")));
        }
        let protocol = match (self.has_sasl, self.has_tls) {
            (true, true) => SecurityProtocol::SaslSsl,
            (true, false) => SecurityProtocol::SaslPlaintext,
            (false, true) => SecurityProtocol::Ssl,
            (false, false) => return self.imported,
        };
        self.imported.properties.insert(0, ("security.protocol".to_owned(), protocol.to_string()));
        self.imported
    }
}
