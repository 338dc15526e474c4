//! Options of a command line as data, so that a folder can store them and a later command can parse them again.
//!
//! The options are those that [`FolderOptions`] declares. There is no second list of them.

use std::collections::BTreeMap;
use std::path::{MAIN_SEPARATOR_STR, Path, PathBuf};

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, CommandFactory as _, Parser};
use kr_text::causes::with_causes;
use serde::Deserialize;

use crate::args::GlobalArgs;
use crate::commands::migrate::config::ControllerLayoutArgs;
use crate::commands::migrate::inputs::InputArgs;
use crate::commands::migrate::machines::MachineArgs;
use crate::commands::migrate::properties::split_node_id;
use crate::commands::migrate::runbook::without_controllers;
use crate::commands::prelude::*;
use crate::config::paths::PathBase;
use crate::config::secrets::{SecretReference, is_literal};
use crate::process::environment::Environment;

/// Options that select ZooKeeper's data. One that is typed replaces the other stored ones.
const SOURCES: [&str; 4] = ["zookeeper", "zk-config", "zk-data", "zk-dump"];
/// Options that select the brokers.
const BROKERS: [&str; 4] = ["bootstrap-server", "bootstrap-controller", "context", "command-config"];
/// Stored options that a typed one replaces, besides itself.
const REPLACED: [(&str, &[&str]); 7] = [
    ("zookeeper", &["zk-data", "zk-dump", "chroot"]),
    ("zk-config", &["zk-data", "zk-dump", "chroot"]),
    ("zk-data", &SOURCES),
    ("zk-dump", &SOURCES),
    ("bootstrap-controller", &["bootstrap-server"]),
    ("context", &BROKERS),
    ("command-config", &["context"]),
];
/// Option with a directory on the machines of the controllers.
const REMOTE_DIRECTORY: &str = "controller-dir";
/// Options whose values can be patterns.
const PATTERNS: [&str; 4] = ["properties", "logs", "scan", "certificates"];

/// Everything that a folder can store.
#[derive(Debug, Parser)]
#[command(name = "kr migrate", no_binary_name = true, mut_arg("controller_config", without_controllers))]
pub(in crate::commands::migrate) struct FolderOptions {
    #[command(flatten)]
    pub inputs: InputArgs,
    #[command(flatten)]
    pub layout: ControllerLayoutArgs,
    #[command(flatten)]
    pub machines: MachineArgs,
    #[command(flatten)]
    pub global: GlobalArgs,
}

/// Values by the long name of their option.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(in crate::commands::migrate) struct OptionValues(BTreeMap<String, Vec<String>>);

impl OptionValues {
    /// Returns the options that the user typed and that a folder can store.
    pub fn typed(matches: &ArgMatches) -> Self {
        let command = FolderOptions::command();
        let is_typed = |arg: &&Arg| {
            let id = arg.get_id();
            matches.ids().any(|own| own == id)
                && matches.value_source(id.as_str()) == Some(ValueSource::CommandLine)
        };
        let mut typed = Self::default();
        for arg in command.get_arguments().filter(|arg| arg.get_action().takes_values()).filter(is_typed) {
            let Some(name) = arg.get_long().filter(|name| *name != "timeout") else { continue };
            let values = matches.get_raw(arg.get_id().as_str()).into_iter().flatten();
            typed
                .0
                .insert(name.to_owned(), values.map(|value| value.to_string_lossy().into_owned()).collect());
        }
        typed
    }

    /// Returns the long names of the options.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Returns the values of an option.
    pub fn get(&self, name: &str) -> &[String] {
        self.0.get(name).map_or(&[], Vec::as_slice)
    }

    /// Sets an option, if there is a value.
    pub fn set(&mut self, name: &str, value: Option<&str>) {
        self.0.extend(value.map(|value| (name.to_owned(), vec![value.to_owned()])));
    }

    /// Removes an option.
    pub fn remove(&mut self, name: &str) {
        self.0.remove(name);
    }

    /// Returns true if the options select ZooKeeper's data.
    pub fn has_source(&self) -> bool {
        self.has_any(&SOURCES)
    }

    /// Returns true if ZooKeeper's data comes from a running ensemble.
    pub fn has_ensemble(&self) -> bool {
        self.has_any(&SOURCES[..2])
    }

    /// Returns true if the options select running brokers.
    pub fn has_brokers(&self) -> bool {
        self.has_any(&BROKERS)
    }

    fn has_any(&self, names: &[&str]) -> bool {
        names.iter().any(|name| self.0.contains_key(*name))
    }

    /// Returns these options with others that take precedence.
    pub fn overridden_by(&self, others: &Self) -> Self {
        let mut all = self.clone();
        let replaced = REPLACED.iter().filter(|(name, _)| others.0.contains_key(*name));
        replaced.flat_map(|(_, names)| *names).for_each(|name| all.remove(name));
        all.0.extend(others.0.clone());
        all
    }

    /// Returns the options in a form that can be stored: with paths that work in every directory.
    ///
    /// Returns a usage error for a secret, or for a pipe in place of a file.
    pub fn lasting(&self, environment: &Environment) -> Result<Self, CliError> {
        let command = FolderOptions::command();
        let base = PathBase { environment, beside: None };

        let mut lasting = self.clone();
        for (name, values) in &mut lasting.0 {
            let arg = command.get_arguments().find(|arg| arg.get_long() == Some(name));
            let kind = arg.and_then(|arg| arg.get_value_names()?.first()).map_or("", |kind| kind.as_str());
            for value in values {
                *value = match (name.as_str(), kind) {
                    (REMOTE_DIRECTORY, _) => continue,
                    ("jaas", _) => match split_node_id(value) {
                        (Some(id), path) => format!("{id}={}", lasting_path(name, path, base)?),
                        (None, path) => lasting_path(name, path, base)?,
                    },
                    (_, "FILE" | "FILES" | "DIR" | "DIRS") => lasting_path(name, value, base)?,
                    _ => without_secret(name, value, base)?,
                };
            }
        }
        Ok(lasting)
    }

    /// Returns the options that a message may repeat.
    pub fn without_secrets(&self, environment: &Environment) -> Self {
        let mut safe = self.clone();
        safe.0.retain(|name, values| {
            Self([(name.clone(), values.clone())].into()).lasting(environment).is_ok()
        });
        safe
    }

    /// Returns the options for a command line. Each follows a blank.
    pub fn words(&self) -> String {
        let mut words = String::new();
        for (name, values) in &self.0 {
            for value in values {
                words.extend([" ", &kr_text::shell::option(&format!("--{name}"), value)]);
            }
        }
        words
    }

    /// Adds a value to an option.
    pub fn push(&mut self, name: &str, value: String) {
        self.0.entry(name.to_owned()).or_default().push(value);
    }

    /// Makes the paths into a folder that was moved or copied refer to its new place.
    pub fn relocate(&mut self, from: &Path, to: &Path) {
        let [from, to] = [from, to].map(|directory| format!("{}{MAIN_SEPARATOR_STR}", directory.display()));
        for (_, values) in
            self.0.iter_mut().filter(|(name, _)| *name != REMOTE_DIRECTORY && from != MAIN_SEPARATOR_STR)
        {
            for value in values {
                let path = value.strip_prefix("file:").unwrap_or(split_node_id(value).1);
                let scheme = &value[..value.len() - path.len()];
                if let Some(rest) = path.strip_prefix(&from) {
                    *value = format!("{scheme}{to}{rest}");
                }
            }
        }
    }

    /// Parses the options like a command line.
    ///
    /// Returns a usage error if one is unknown or invalid, or if two conflict.
    pub fn parse(&self) -> Result<FolderOptions, CliError> {
        let options = self.0.iter();
        let words =
            options.flat_map(|(name, values)| values.iter().map(move |value| format!("--{name}={value}")));
        FolderOptions::try_parse_from(words).map_err(|error| {
            let text = with_causes(&error);
            let why = text.lines().next().unwrap_or_default().trim_start_matches("error: ");
            CliError::usage(format!("cannot use the options of the folder: {why}"))
                .hint(format!("correct them in its file {}", super::FILE))
        })
    }
}

fn lasting_path(option: &str, value: &str, base: PathBase<'_>) -> Result<String, CliError> {
    let path = absolute(Path::new(value), base);
    let is_stream = path.exists() && !path.is_file() && !path.is_dir();
    if is_stream || ["/dev/fd", "/dev/stdin", "/proc/self"].iter().any(|stream| path.starts_with(stream)) {
        let error = CliError::usage(format!("--{option} {value} is not a file that can be read again"));
        return Err(error.hint("save its content to a file, and specify that file"));
    }
    if PATTERNS.contains(&option) && !path.exists() && Path::new(value).is_relative() {
        // The name of the current directory is not part of the pattern.
        let directory = glob::Pattern::escape(&absolute(Path::new(""), base).display().to_string());
        return Ok(Path::new(&directory).join(value).display().to_string());
    }
    Ok(path.display().to_string())
}

/// Returns the absolute form of a path, without `.` and a final slash.
pub(super) fn absolute(path: &Path, base: PathBase<'_>) -> PathBuf {
    let path = base.locate_beside(path);
    std::path::absolute(&path).unwrap_or(path).components().collect()
}

/// Returns a value with absolute paths in its references, or an error if it contains a secret.
fn without_secret(option: &str, value: &str, base: PathBase<'_>) -> Result<String, CliError> {
    // References of options have the same form as those of a secret property.
    const SECRET: &str = "sasl.password";
    let (key, rest) = match option {
        "property" => value.split_once('=').unwrap_or(("", value)),
        "zk-auth" => (SECRET, value.split_once(':').map_or(value, |(_, reference)| reference)),
        "password-encoder-secret" => (SECRET, value),
        "proxy-command" => return Ok(value.to_owned()),
        _ => ("", value),
    };
    if is_literal(key, rest) {
        let error = CliError::usage(format!("--{option} contains a secret, which a folder does not store"));
        return Err(error.hint("use a reference such as file:PATH or env:NAME, or a context"));
    }
    let located = SecretReference::with_paths(key, &base.absolute(key, rest), &|path| absolute(path, base));
    Ok(format!("{}{located}", &value[..value.len() - rest.len()]))
}
