//! Reads and modifies the configuration file without affecting the parts written by the user.
//!
//! Changes preserve comments and order, and the file is replaced atomically. Contexts created by `kr dev` are marked
//! with `managed_by`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind::{NotADirectory, NotFound};
use std::path::{Path, PathBuf};
use std::time::Duration;

use kr_client::options::secret::redact;
use kr_client::safety::Operation;
use kr_health::{Data, Expectations};
use kr_ops::error::Kind;
use kr_os::lock::UpdateLock;
use kr_os::path::canonical;
use kr_records::topic_format::TopicFormats;
use kr_text::duration::parse_with_unit;
use toml_edit::{DocumentMut, Item, Table, TableLike, Value, value};

use super::dev_context::{DATA_DIRS_KEY, DevBinding};
use super::servers::overlap;
use super::{Safety, secrets, split, topic_formats};
use crate::error::{CliError, ownership_hint};
use crate::process::environment::Environment;

/// Name of the configuration file of a project.
pub const PROJECT_FILE: &str = ".kr.toml";

/// Value of `managed_by` for contexts of development clusters.
pub(super) const DEV: &str = "kr dev";

/// Keys of the expectations and formats. A user may set them even in the context of a development cluster.
pub const USER_KEYS: [&str; 5] =
    ["ignore_groups", "ignore_topics", "max_lag", "expect_denied", topic_formats::KEY];

/// Returns true for a property of Kafka Connect. A development cluster has no workers, so its context keeps those of the user.
pub fn is_connect_property(key: &str) -> bool {
    key.starts_with("connect.")
}

/// Context in the configuration file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ContextEntry {
    /// Bootstrap servers.
    pub bootstrap_servers: Vec<String>,
    /// Owner of the entry; `None` if a user wrote it.
    pub managed_by: Option<String>,
    /// Data directories whose development clusters share the context; empty for the default directory alone.
    pub data_dirs: Vec<PathBuf>,
    /// Development cluster that the context stands for in this process.
    pub dev: DevBinding,
    /// Kafka client properties.
    pub properties: BTreeMap<String, String>,
    /// Safety rules.
    pub safety: Safety,
    /// Expectations of the context for groups and topics.
    pub expectations: Expectations,
    /// Formats of topics.
    pub topic_formats: TopicFormats,
    /// Colour in which the context is displayed.
    pub color: Option<Color>,
    /// File that contains the entry.
    pub file: PathBuf,
}

/// Colour of a context.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Color {
    /// For production, for example.
    Red,
    /// For staging, for example.
    Yellow,
    /// For development, for example.
    Green,
    /// No meaning of its own.
    Blue,
    /// No meaning of its own.
    Magenta,
    /// No meaning of its own.
    Cyan,
}

impl Color {
    const ALL: [(Self, &str, &str); 6] = [
        (Self::Red, "red", "31"),
        (Self::Yellow, "yellow", "33"),
        (Self::Green, "green", "32"),
        (Self::Blue, "blue", "34"),
        (Self::Magenta, "magenta", "35"),
        (Self::Cyan, "cyan", "36"),
    ];

    /// Returns the name.
    pub fn name(self) -> &'static str {
        Self::ALL.iter().find(|(color, _, _)| *color == self).map_or("", |(_, name, _)| name)
    }

    fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().find(|(_, known, _)| *known == name).map(|(color, _, _)| *color)
    }

    /// Adds the escape sequences of the colour to a text.
    pub fn paint(self, text: &str) -> String {
        let code = Self::ALL.iter().find(|(color, _, _)| *color == self).map_or("", |(_, _, code)| code);
        format!("\u{1b}[{code}m{text}\u{1b}[0m")
    }
}

impl ContextEntry {
    /// Returns the bootstrap servers without logins, which some users write into addresses.
    pub fn shown_servers(&self) -> Vec<String> {
        self.bootstrap_servers.iter().map(|server| redact(server).into_owned()).collect()
    }

    /// Returns true if `kr dev` manages the context.
    pub fn is_dev(&self) -> bool {
        self.managed_by.as_deref() == Some(DEV)
    }
}

/// Content of the configuration file.
#[derive(Clone, Debug, Default)]
pub struct Store {
    /// Default context.
    pub current: Option<String>,
    /// All contexts by name.
    pub contexts: BTreeMap<String, ContextEntry>,
    document: DocumentMut,
}

/// Returns the path of the file: `--config`, `$KR_CONFIG` or `~/.config/kr/config.toml`. `None` without a home
/// directory.
pub fn path(flag: Option<&Path>, environment: &Environment) -> Option<PathBuf> {
    if let Some(path) = flag {
        return Some(path.to_path_buf());
    }
    match environment.var("KR_CONFIG") {
        Some(path) => Some(PathBuf::from(path)),
        None => Some(environment.config_dir()?.join("config.toml")),
    }
}

/// Returns true if a file seems to hold the properties of a Kafka client or broker.
fn is_properties_file(file: &Path, text: &str) -> bool {
    const KEYS: [&str; 3] = ["bootstrap.servers", "security.protocol", "zookeeper.connect"];
    match file.extension().and_then(|extension| extension.to_str()) {
        Some("properties") => true,
        Some("toml") => false,
        _ => text.lines().any(|line| KEYS.iter().any(|key| line.starts_with(key))),
    }
}

fn write_error(file: &Path, error: std::io::Error) -> CliError {
    CliError::new(Kind::Config, format!("cannot write the configuration {}", file.display())).caused_by(error)
}

impl Store {
    /// Reads the file in order to change it. Other commands wait until [`Store::write`] releases the lock.
    pub fn read_locked(file: &Path) -> Result<(Self, UpdateLock), CliError> {
        let lock = UpdateLock::for_file(file).map_err(|error| write_error(file, error))?;
        Ok((Self::read(file, false)?, lock))
    }

    /// Reads the file. A missing file is treated as empty unless `must_exist` is true.
    pub fn read(file: &Path, must_exist: bool) -> Result<Self, CliError> {
        let text = match kr_text::file::read_toml(file) {
            Ok(text) => text,
            Err(error) if matches!(error.kind(), NotFound | NotADirectory) && !must_exist => String::new(),
            Err(error) => {
                let message = format!("cannot read the configuration {}", file.display());
                let hints = Vec::from_iter(ownership_hint(file, &error));
                let wrong = CliError { hints, ..CliError::new(Kind::Config, message).caused_by(error) };
                let is_pair = must_exist && file.to_string_lossy().contains('=');
                let hint = "--config selects the configuration file of kr, not a config of a topic";
                return Err(if is_pair { wrong.hint(hint) } else { wrong });
            }
        };
        Self::of_text(&text, file).map_err(|error| {
            if is_properties_file(file, &text) {
                error.hint("--config selects the TOML file of kr; for a client's properties, use --command-config")
                    .hint("the migrate commands take a broker's server.properties with --properties")
            } else {
                error
            }
        })
    }

    /// Parses the content of a file.
    pub fn of_text(text: &str, file: &Path) -> Result<Self, CliError> {
        let mut store = Self::parse(text).and_then(|store| store.with_servers(file)).map_err(|why| {
            CliError::new(Kind::Config, format!("cannot use the configuration {}: {why}", file.display()))
        })?;
        for entry in store.contexts.values_mut() {
            entry.file = file.to_path_buf();
            for (_, format) in &mut entry.topic_formats.0 {
                format.map_paths(|path| {
                    if path.starts_with("~") {
                        path.to_owned()
                    } else {
                        file.with_file_name(path).components().collect()
                    }
                });
            }
        }
        Ok(store)
    }

    /// Checks that all contexts have servers. A project may also add only formats to a context of its user.
    fn with_servers(self, file: &Path) -> Result<Self, String> {
        for (name, entry) in &self.contexts {
            let only_formats =
                ContextEntry { topic_formats: entry.topic_formats.clone(), ..ContextEntry::default() };
            if entry.bootstrap_servers.is_empty() && !(file.ends_with(PROJECT_FILE) && *entry == only_formats)
            {
                return Err(format!("context \"{name}\": `bootstrap_servers` is missing"));
            }
        }
        Ok(self)
    }

    /// Adds the contexts of a file with lower precedence. They are not written.
    pub fn underlay(&mut self, weaker: Self) {
        self.current = self.current.take().or(weaker.current);
        for (name, entry) in weaker.contexts {
            self.contexts.entry(name).or_insert(entry);
        }
    }

    /// Adds the contexts of a project. They are not written. Each keeps the safety rules of the context with its name, and of
    /// the current one that it displaces for the same brokers.
    pub fn overlay(&mut self, project: Self) {
        let old_current = self.current.as_ref().and_then(|name| self.contexts.get(name)).cloned();
        for (name, mut entry) in project.contexts {
            if entry.bootstrap_servers.is_empty() {
                if let Some(known) = self.contexts.get_mut(&name) {
                    known.topic_formats.0.extend(entry.topic_formats.0);
                }
                continue;
            }

            let is_current = project.current.as_ref() == Some(&name);
            let displaced = old_current
                .as_ref()
                .filter(|old| is_current && overlap(&old.bootstrap_servers, &entry.bootstrap_servers));
            for old in self.contexts.get(&name).into_iter().chain(displaced) {
                // The TUI may always delete in a dev cluster.
                entry.safety.add(&Safety {
                    tui_deletes: old.safety.tui_deletes || old.is_dev(),
                    ..old.safety.clone()
                });
            }
            self.contexts.insert(name, entry);
        }
        self.current = project.current.or_else(|| self.current.take());
    }

    /// Returns the error for a missing context.
    pub fn unknown(&self, name: &str, file: &Path) -> CliError {
        let message = format!("there is no context \"{name}\" in {}", file.display());
        let error = CliError::new(Kind::Config, message);
        if self.contexts.is_empty() {
            return error;
        }
        let known: Vec<&str> = self.contexts.keys().map(String::as_str).collect();
        error.hint(format!("available contexts: {}", known.join(", ")))
    }

    /// Returns the table of a context. It is created if it does not exist.
    pub fn table(&mut self, name: &str) -> Result<&mut dyn TableLike, CliError> {
        let entry = self.all_tables()?.entry(name).or_insert_with(|| Item::Table(Table::new()));
        entry.as_table_like_mut().ok_or_else(|| CliError::internal("the context is not a table"))
    }

    /// Returns the table that contains the contexts. It is created if it does not exist.
    fn all_tables(&mut self) -> Result<&mut dyn TableLike, CliError> {
        let contexts = self.document.entry("contexts").or_insert_with(|| {
            let mut table = Table::new();
            table.set_implicit(true);
            Item::Table(table)
        });
        contexts.as_table_like_mut().ok_or_else(|| CliError::internal("`contexts` is not a table"))
    }

    /// Returns the new content of the file.
    pub fn text(&self) -> String {
        self.document.to_string()
    }

    /// Renames a context.
    pub fn rename(&mut self, from: &str, to: &str) {
        if let Some(contexts) = self.document.get_mut("contexts").and_then(Item::as_table_like_mut)
            && let Some(item) = contexts.remove(from)
        {
            contexts.insert(to, item);
        }
        if let Some(entry) = self.contexts.remove(from) {
            self.contexts.insert(to.to_owned(), entry);
        }
        if self.current.as_deref() == Some(from) {
            self.set_current(to);
        }
    }

    fn parse(text: &str) -> Result<Self, String> {
        let document: DocumentMut = text.parse().map_err(|error: toml_edit::TomlError| {
            secrets::toml_error(text, error.span(), error.message())
        })?;
        if let Some((key, _)) = document.iter().find(|(key, _)| !["current", "contexts"].contains(key)) {
            return Err(format!("unknown key `{key}`: only `current` and `contexts` are allowed"));
        }
        let current = match document.get("current") {
            Some(item) => Some(item.as_str().ok_or("`current` is not a string")?.to_owned()),
            None => None,
        };
        let mut contexts = BTreeMap::new();
        if let Some(item) = document.get("contexts") {
            let table = item.as_table_like().ok_or("`contexts` is not a table")?;
            for (name, item) in table.iter() {
                let entry = parse_entry(item).map_err(|why| format!("context \"{name}\": {why}"))?;
                contexts.insert(name.to_owned(), entry);
            }
        }
        Ok(Self { current, contexts, document })
    }

    /// Sets the default context, which must exist.
    pub fn set_current(&mut self, name: &str) {
        self.current = Some(name.to_owned());
        set_value(self.document.as_table_mut(), "current", value(name));
    }

    /// Atomically replaces the file by one that only its owner can read.
    pub fn write(&self, file: &Path, _lock: UpdateLock) -> Result<(), CliError> {
        let failed = |error| write_error(file, error);
        if let Some(dir) = file.parent() {
            std::fs::create_dir_all(dir).map_err(failed)?;
        }
        // Follow symbolic links, so that the link itself is not replaced.
        let file = canonical(file).unwrap_or_else(|_| file.to_path_buf());
        // The file may contain the locations of secrets.
        secrets::write_private(&file, self.document.to_string()).map_err(failed)
    }

    /// Removes a context. If it was the default one, there is no default any more.
    pub fn remove(&mut self, name: &str) {
        self.contexts.remove(name);
        if let Some(table) = self.document.get_mut("contexts").and_then(Item::as_table_like_mut) {
            table.remove(name);
        }
        if self.current.as_deref() == Some(name) {
            self.current = None;
            self.document.remove("current");
        }
    }
}

/// Parses the table of one context. Unknown keys are errors.
fn parse_entry(item: &Item) -> Result<ContextEntry, String> {
    let table = item.as_table_like().ok_or("is not a table")?;
    let mut entry = ContextEntry::default();
    for (key, item) in table.iter() {
        match key {
            "bootstrap_servers" => entry.bootstrap_servers = servers(item)?,
            "managed_by" => entry.managed_by = item.as_str().map(str::to_owned),
            DATA_DIRS_KEY => entry.data_dirs = patterns(key, item)?.into_iter().map(PathBuf::from).collect(),
            "properties" => {
                let table = item.as_table_like().ok_or("`properties` is not a table")?;
                for (key, item) in table.iter() {
                    let value = item.as_value().ok_or_else(|| format!("property `{key}` is not a value"))?;
                    entry.properties.insert(key.to_owned(), scalar(value));
                }
            }
            "read_only" => {
                entry.safety.read_only = item.as_bool().ok_or("`read_only` must be true or false")?
            }
            "tui_deletes" => {
                entry.safety.tui_deletes = item.as_bool().ok_or("`tui_deletes` must be true or false")?;
            }
            "confirm" => {
                entry.safety.type_name = match item.as_str() {
                    Some("type-name") => true,
                    Some("ask") => false,
                    _ => return Err("`confirm` must be \"ask\" or \"type-name\"".to_owned()),
                }
            }
            "max_blast" => {
                let limit = item
                    .as_integer()
                    .and_then(|limit| usize::try_from(limit).ok())
                    .filter(|limit| *limit > 0);
                entry.safety.max_blast = Some(limit.ok_or("`max_blast` must be a positive number")?);
            }
            "color" => {
                let color = item.as_str().and_then(Color::named);
                entry.color = Some(color.ok_or("`color` must be red, yellow, green, blue, magenta or cyan")?);
            }
            "ignore_groups" => entry.expectations.ignored_groups = patterns(key, item)?,
            "ignore_topics" => entry.expectations.ignored_topics = patterns(key, item)?,
            "expect_denied" => entry.expectations.denied = expected_denials(item)?,
            topic_formats::KEY => entry.topic_formats = topic_formats::parse(item)?,
            "max_lag" => entry.expectations.max_lag = max_lag(item)?,
            "protected" => entry.safety.protected = protected(item)?,
            "expect_cluster_id" => {
                let id = item.as_str().ok_or("`expect_cluster_id` is not a string")?;
                entry.safety.expect_cluster_id = Some(id.to_owned());
            }
            other => return Err(format!("unknown key `{other}`")),
        }
    }
    Ok(entry)
}

fn patterns(key: &str, item: &Item) -> Result<Vec<String>, String> {
    let texts = item
        .as_array()
        .and_then(|array| array.iter().map(|value| value.as_str().map(str::to_owned)).collect());
    texts.ok_or_else(|| format!("`{key}` must be a list of names or patterns, such as [\"test-*\"]"))
}

fn expected_denials(item: &Item) -> Result<BTreeSet<Data>, String> {
    let kinds =
        item.as_array().and_then(|names| names.iter().map(|name| Data::deniable(name.as_str()?)).collect());
    kinds.ok_or_else(|| {
        format!("`expect_denied` must be a list with some of: {}", Data::DENIABLE.map(Data::name).join(", "))
    })
}

fn max_lag(item: &Item) -> Result<BTreeMap<String, Duration>, String> {
    const EXPECTED: &str =
        "`max_lag` must have a duration for each pattern of groups, such as { billing = \"5m\" }";

    let limit = |(pattern, item): (&str, &Item)| {
        let allowed = parse_with_unit(item.as_str().ok_or(EXPECTED)?);
        Ok((pattern.to_owned(), allowed.map_err(|why| format!("`max_lag` of \"{pattern}\": {why}"))?))
    };
    item.as_table_like().ok_or(EXPECTED)?.iter().map(limit).collect()
}

/// Parses the list of protected operations. Unknown operations are rejected, because a typing error would remove the
/// protection.
fn protected(item: &Item) -> Result<Vec<String>, String> {
    let array = item.as_array().ok_or("`protected` is not a list")?;
    let rule = |value: &Value| {
        let rule = value.as_str().ok_or("`protected` contains something other than strings")?;
        if Operation::ALL.iter().any(|operation| operation.is_named_by(rule)) {
            Ok(rule.to_owned())
        } else {
            Err(format!("unknown operation in `protected`: \"{rule}\""))
        }
    };
    array.iter().map(rule).collect()
}

/// Parses a list of strings, or a comma-separated string.
fn servers(item: &Item) -> Result<Vec<String>, String> {
    if let Some(text) = item.as_str() {
        return Ok(split(text));
    }
    let array = item.as_array().ok_or("`bootstrap_servers` must be a string or a list")?;
    array
        .iter()
        .map(|value| {
            value
                .as_str()
                .map(str::to_owned)
                .ok_or_else(|| "`bootstrap_servers` contains something other than strings".to_owned())
        })
        .collect()
}

fn scalar(value: &Value) -> String {
    match value {
        Value::String(text) => text.value().clone(),
        other => other.to_string().trim().to_owned(),
    }
}

/// Sets a key of a table, and keeps the comments above and beside it.
pub fn set_value(table: &mut dyn TableLike, key: &str, mut item: Item) {
    let Some(old) = table.get_mut(key).filter(|old| old.is_value()) else {
        table.insert(key, item);
        return;
    };
    if let (Some(old), Some(new)) = (old.as_value(), item.as_value_mut()) {
        new.decor_mut().clone_from(old.decor());
    }
    *old = item;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_file_is_reported_with_the_reason() {
        for (text, why) in [
            ("current = 1", "`current` is not a string"),
            ("\n\"sasl.password\" = \"geheim", "line 2: invalid basic string, expected `\"`"),
            ("[contexts.a]\n", "context \"a\": `bootstrap_servers` is missing"),
            ("[contexts.a]\nbootstrap = \"x\"\n", "context \"a\": unknown key `bootstrap`"),
        ] {
            let error = Store::of_text(text, Path::new("config.toml")).unwrap_err();
            assert_eq!(error.message, format!("cannot use the configuration config.toml: {why}"));
        }
    }
}
