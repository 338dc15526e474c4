//! Converts between the options of a command line and the values that a folder stores.
//!
//! The options are those that [`FolderOptions`] declares. There is no second list of them.

use std::path::{Path, PathBuf};

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, CommandFactory as _, Parser};
use kr_migrate::prepared::{FILE, Input, OptionValues, split_node_id};
use kr_text::causes::with_causes;

use crate::args::GlobalArgs;
use crate::commands::migrate::config::ControllerLayoutArgs;
use crate::commands::migrate::inputs::InputArgs;
use crate::commands::migrate::machines::MachineArgs;
use crate::commands::migrate::runbook::without_controllers;
use crate::commands::prelude::*;
use crate::config::paths::PathBase;
use crate::config::secrets::{SecretReference, is_literal};
use crate::process::environment::Environment;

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

impl FolderOptions {
    /// Parses stored options like a command line.
    ///
    /// Returns a usage error if one is unknown or invalid, or if two conflict.
    pub fn from_values(values: &OptionValues) -> Result<Self, CliError> {
        let options = values.0.iter();
        let words =
            options.flat_map(|(name, values)| values.iter().map(move |value| format!("--{name}={value}")));
        Self::try_parse_from(words).map_err(|error| {
            let text = with_causes(&error);
            let why = text.lines().next().unwrap_or_default().trim_start_matches("error: ");
            CliError::usage(format!("cannot use the options saved in the migration folder: {why}"))
                .hint(format!("correct them in its file {FILE}"))
        })
    }
}

/// Returns the options that the user typed and that a folder can store.
pub(in crate::commands::migrate) fn typed_options(matches: &ArgMatches) -> OptionValues {
    let command = FolderOptions::command();
    let is_typed = |arg: &&Arg| {
        let id = arg.get_id();
        matches.ids().any(|own| own == id)
            && matches.value_source(id.as_str()) == Some(ValueSource::CommandLine)
    };
    let mut typed = OptionValues::default();
    for arg in command.get_arguments().filter(|arg| arg.get_action().takes_values()).filter(is_typed) {
        let Some(name) = arg.get_long().filter(|name| *name != "timeout") else { continue };
        let values = matches.get_raw(arg.get_id().as_str()).into_iter().flatten();
        typed.0.insert(name.to_owned(), values.map(|value| value.to_string_lossy().into_owned()).collect());
    }
    typed
}

/// Returns the options in a form that can be stored: with paths that work in every directory.
///
/// Returns a usage error for a secret, or for a pipe in place of a file.
pub(in crate::commands::migrate) fn lasting(
    options: &OptionValues,
    environment: &Environment,
) -> Result<OptionValues, CliError> {
    let command = FolderOptions::command();
    let base = PathBase { environment, beside: None };

    let mut lasting = options.clone();
    for (name, values) in &mut lasting.0 {
        let arg = command.get_arguments().find(|arg| arg.get_long() == Some(name));
        let kind = arg.and_then(|arg| arg.get_value_names()?.first()).map_or("", |kind| kind.as_str());
        for value in values {
            *value = match (name.as_str(), kind) {
                // This is a directory on the machines of the controllers.
                _ if name == Input::ControllerDir.name() => continue,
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
pub(in crate::commands::migrate) fn without_secrets(
    options: &OptionValues,
    environment: &Environment,
) -> OptionValues {
    let mut safe = options.clone();
    safe.0.retain(|name, values| {
        lasting(&OptionValues([(name.clone(), values.clone())].into()), environment).is_ok()
    });
    safe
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
fn absolute(path: &Path, base: PathBase<'_>) -> PathBuf {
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
        let error = CliError::usage(format!(
            "--{option} contains a secret, and secrets are not saved in the migration folder"
        ));
        return Err(error.hint("use a reference such as file:PATH or env:NAME, or a context"));
    }
    let located = SecretReference::with_paths(key, &base.absolute(key, rest), &|path| absolute(path, base));
    Ok(format!("{}{located}", &value[..value.len() - rest.len()]))
}
