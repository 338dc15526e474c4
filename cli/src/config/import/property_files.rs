//! Imports properties files of Java, librdkafka and kcat. This client supports their property names.

use kr_client::options::properties;

use super::{FoundSecret, ImportedContext};
use crate::config::paths::{PathBase, with_paths};
use crate::config::property_file::{self, Syntax};
use crate::config::secrets::{self, SecretReference};
use crate::config::{providers, split, topic_formats};

/// Settings that are taken from a file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Extent {
    /// Those that `--command-config` applies.
    Connection,
    /// Also the partitioner.
    WithFormat,
}

/// Reads the cluster in the file, and separates plain secrets from the other properties.
///
/// Properties without an effect are left out, because they may be secrets of others.
pub fn read(text: &str, syntax: Syntax, base: PathBase<'_>, extent: Extent) -> ImportedContext {
    let mut imported = ImportedContext { is_current: true, ..ImportedContext::default() };
    let (pairs, repeated) = property_file::last_values(syntax.parse(text));
    imported.notes = repeated;

    let mut ignored = Vec::new();
    for (key, value) in pairs {
        let has_effect = properties::find(&key).is_some_and(|known| known.has_effect_in_file(&value));
        let is_plain_secret = secrets::is_literal(&key, &value);
        if matches!(key.as_str(), "bootstrap.servers" | "metadata.broker.list") {
            imported.servers = split(&base.absolute(&key, &value));
        } else if extent == Extent::WithFormat
            && matches!(key.as_str(), "partitioner" | "topic.partitioner")
            && let Ok(partitioner) = topic_formats::partitioner_named(value.trim())
        {
            imported.format.partitioner = Some(partitioner);
        } else if providers::is_setting(&key) && !is_plain_secret {
            imported.set(&key, value);
        } else if !has_effect {
            ignored.push(property_file::shown_key(&key, &value).to_owned());
        } else if is_plain_secret {
            imported.secrets.push(found_secret(key, &value, text, base));
        } else {
            // The value may be a reference to a secret in another file, whose path must become absolute too.
            let value = SecretReference::with_paths(&key, &value, &|path| base.locate_beside(path));
            imported.set(&key, base.absolute(&key, &value));
        }
    }

    if !ignored.is_empty() {
        imported.note(format!("ignored properties without effect here: {}", ignored.join(", ")));
    }
    imported
}

/// Describes a plain secret in the file with this text.
///
/// It gets a location, and so can stay in the file, only if a reference to it yields the same value and the same paths.
fn found_secret(key: String, value: &str, text: &str, base: PathBase<'_>) -> FoundSecret {
    let absolute = base.absolute(&key, value);
    let has_same_paths = absolute == with_paths(&key, value, &|path| base.locate_beside(path));
    // A reference is resolved in the syntax that the names in the file indicate, which may not be that of the import.
    let has_same_value = property_file::parse(text).iter().any(|pair| pair.0 == key && pair.1 == value);

    let location = (has_same_paths && has_same_value).then(|| key.clone());
    FoundSecret { property: key, value: absolute, location }
}
