//! Imports contexts from the files of other tools.
//!
//! This module does not change the configuration. Plain secrets remain in the original file, and the context refers to
//! them, unless the user wants separate files.

mod documents;
mod entry;
mod property_files;

use std::path::{Path, PathBuf};

use kr_client::options::properties;
use kr_client::options::secret::redact;
use kr_ops::error::Kind;
use kr_os::path::canonical;
use kr_records::topic_format::TopicFormat;
use serde_json::Value;

use self::property_files::Extent;
use super::paths::PathBase;
use super::property_file::{self, Syntax};
use super::secret_files::SecretFiles;
use super::{ContextEntry, Store, overlap};
use super::{Safety, secrets};
use crate::error::CliError;
use crate::process::environment::Environment;

/// Client or tool that the imported file belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum ImportFormat {
    /// client.properties of Java
    Java,
    /// Configuration of librdkafka
    Librdkafka,
    /// kcat.conf (librdkafka's properties)
    Kcat,
    /// config.yml of kafkactl
    Kafkactl,
    /// rpk.yaml
    Rpk,
    /// config.toml of kcl
    Kcl,
    /// config of kaf
    Kaf,
}

/// Context in an imported file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ImportedContext {
    /// Name; absent if the file contains a single cluster without a name.
    pub name: Option<String>,
    /// True if it is the current context of the tool.
    pub is_current: bool,
    /// Bootstrap servers.
    pub servers: Vec<String>,
    /// Properties without secrets.
    pub properties: Vec<(String, String)>,
    /// Secrets with their locations.
    pub secrets: Vec<FoundSecret>,
    /// Format of all topics.
    pub format: TopicFormat,
    /// Settings that could not be imported.
    pub notes: Vec<String>,
}

/// Secret with its location.
#[derive(Clone, PartialEq, Eq)]
pub struct FoundSecret {
    /// Name of the property.
    pub property: String,
    /// Secret value.
    pub value: String,
    /// Key of a properties file or JSON pointer, as in `file:PATH#KEY`. `None` if a reference would not work.
    pub location: Option<String>,
}

impl std::fmt::Debug for FoundSecret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("FoundSecret").field("property", &self.property).finish_non_exhaustive()
    }
}

impl ImportedContext {
    fn set(&mut self, key: &str, value: impl Into<String>) {
        self.properties.push((key.to_owned(), value.into()));
    }

    fn note(&mut self, note: impl Into<String>) {
        self.notes.push(note.into());
    }
}

/// Reads the contexts in a file. Their paths are absolute.
pub fn read(
    format: ImportFormat,
    file: &Path,
    environment: &Environment,
) -> Result<Vec<ImportedContext>, CliError> {
    let read_properties = |syntax| -> Result<_, CliError> {
        let base = PathBase { environment, beside: file.parent() };
        let text = property_file::read(file)?;
        refuse_safety_rules(&text)?;
        Ok(vec![property_files::read(&text, syntax, base, Extent::WithFormat)])
    };
    let read_document: fn(&Value, &str) -> Vec<ImportedContext> = match format {
        ImportFormat::Java => return read_properties(Syntax::Java),
        ImportFormat::Librdkafka | ImportFormat::Kcat => return read_properties(Syntax::Librdkafka),
        ImportFormat::Kafkactl => documents::kafkactl,
        ImportFormat::Rpk => documents::rpk,
        ImportFormat::Kcl => documents::kcl,
        ImportFormat::Kaf => documents::kaf,
    };

    let failed =
        |why: String| CliError::new(Kind::Config, format!("cannot import {}: {why}", file.display()));
    let is_properties = false;
    let text = property_file::read_secret_file(file, is_properties).map_err(failed)?;
    let mut found = Vec::new();
    for (index, document) in secrets::documents(file, &text).map_err(failed)?.iter().enumerate() {
        // A YAML file may hold several documents. References to secrets name all but the first by their index.
        let pointer = if index == 0 { String::new() } else { format!("/{index}") };
        found.extend(read_document(document, &pointer));
    }
    if format == ImportFormat::Kafkactl {
        documents::select_kafkactl_context(&mut found, file);
    }

    let base = PathBase { environment, beside: file.parent() };
    for imported in &mut found {
        imported.properties.iter_mut().for_each(|(key, value)| *value = base.absolute(key, value));
        locate_schemas(imported, base);
    }
    if found.is_empty() { Err(failed("the file defines no cluster".to_owned())) } else { Ok(found) }
}

/// Makes the paths of a format absolute. As for `protoc`, a file may be named relative to a directory of imports.
fn locate_schemas(imported: &mut ImportedContext, base: PathBase<'_>) {
    let TopicFormat { includes, proto_files, .. } = &mut imported.format;
    includes.iter_mut().for_each(|dir| *dir = base.locate(dir));
    for file in &mut *proto_files {
        let included = includes.iter().map(|dir| dir.join(&*file)).find(|path| path.exists());
        *file = included.unwrap_or_else(|| base.locate(file));
    }
    if !proto_files.is_empty() {
        imported.note(
            "its Protobuf files are imported; select a message type with --value-message or --key-message",
        );
    }
}

/// Returns an error if a properties file has a safety rule, which the context would not get.
pub fn refuse_safety_rules(text: &str) -> Result<(), CliError> {
    property_file::parse(text).iter().try_for_each(|(key, _)| Safety::refuse_as_property(key))
}

/// Returns the connection settings in the text of a properties file.
pub fn of_properties(file: &Path, text: &str, syntax: Syntax, environment: &Environment) -> ImportedContext {
    property_files::read(text, syntax, PathBase { environment, beside: file.parent() }, Extent::Connection)
}

/// Returns an error for an address with a login, which Kafka does not use and which must not be stored.
pub fn check_servers(servers: &[String]) -> Result<(), CliError> {
    let Some(server) = servers.iter().find(|server| redact(server) != server.as_str()) else { return Ok(()) };
    Err(CliError::new(Kind::Config, format!("\"{}\" is not HOST:PORT", redact(server)))
        .hint("set the user with sasl.username and the password with sasl.password"))
}

/// Destination of secrets.
#[derive(Clone, Debug)]
pub enum SecretDestination {
    /// Secrets remain in the original file.
    Stay(PathBuf),
    /// Secrets are written to separate files in this directory.
    Directory(PathBuf),
}

impl SecretDestination {
    /// Selects the directory if there is one, and otherwise the original file.
    pub fn of(dir: Option<&Path>, file: &Path) -> Self {
        dir.map_or_else(|| Self::Stay(file.to_owned()), |dir| Self::Directory(dir.to_owned()))
    }
}

/// Returns the properties of a context with references to its secrets. If separate files were requested, they are
/// added to `files`.
pub fn place_secrets(
    imported: &ImportedContext,
    name: &str,
    to: &SecretDestination,
    files: &mut SecretFiles,
) -> Result<Vec<(String, String)>, CliError> {
    let mut properties = imported.properties.clone();
    for secret in &imported.secrets {
        let key = &secret.property;
        let reference = match (to, &secret.location) {
            (SecretDestination::Stay(file), Some(pointer)) if can_refer_to(file) => {
                format!("file:{}#{pointer}", canonical(file).unwrap_or_else(|_| file.clone()).display())
            }
            (SecretDestination::Stay(file), _) => {
                let message = format!("context \"{name}\" cannot refer to {key} in {}", file.display());
                return Err(
                    CliError::new(Kind::Config, message).hint("copy the secrets with --secrets-to DIR")
                );
            }
            (SecretDestination::Directory(dir), _) => {
                // Only a secret property can refer to a whole file. Others can refer only to a key of a properties file.
                let (content, fragment) = if properties::is_secret(key) {
                    (secret.value.clone(), String::new())
                } else {
                    (format!("{key}={}\n", super::export::escaped(&secret.value)), format!("#{key}"))
                };

                format!("file:{}{fragment}", files.plan(dir, name, key, &content).display())
            }
        };
        properties.push((secret.property.clone(), reference));
    }
    Ok(properties)
}

/// Refuses references to secrets that a context of another cluster has too. Its file was probably replaced by that of this
/// cluster, so each would get the credentials of the other.
pub fn refuse_shared_secrets(
    name: &str,
    imported: &ImportedContext,
    properties: &[(String, String)],
    store: &Store,
) -> Result<(), CliError> {
    // A file without brokers may be meant for several clusters.
    if imported.servers.is_empty() {
        return Ok(());
    }

    let is_of_file = |key: &str| imported.secrets.iter().any(|secret| secret.property == key);
    let references =
        Vec::from_iter(properties.iter().filter(|(key, _)| is_of_file(key)).map(|(_, value)| value));
    let is_repeated = |own: &ContextEntry| {
        overlap(&own.bootstrap_servers, &imported.servers)
            && own.properties.values().any(|value| references.contains(&value))
    };
    if store.contexts.get(name).is_some_and(is_repeated) {
        return Ok(());
    }

    for (other, entry) in &store.contexts {
        let is_other_cluster = other != name && !overlap(&entry.bootstrap_servers, &imported.servers);
        let shared = entry.properties.values().find(|value| references.contains(value));
        if is_other_cluster && let Some(reference) = shared {
            let message =
                format!("context \"{other}\" has other brokers, but reads its secret from {reference} too");
            return Err(CliError::new(Kind::Config, message)
                .hint(format!("if you have replaced that file, restore it, because \"{other}\" now sends these credentials"))
                .hint("give each cluster its own file, or copy the secrets with --secrets-to DIR"));
        }
    }
    Ok(())
}

/// Returns false for a pipe, and for a path in which `#` would be read as the start of the key.
fn can_refer_to(file: &Path) -> bool {
    canonical(file).is_ok_and(|file| file.is_file() && !file.to_string_lossy().contains('#'))
}
