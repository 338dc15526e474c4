//! Environment variables as a map, so that tests can define their own.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use kr_maps::CollectMap;
use kr_os::user_dirs::UserDir;
use tokio::runtime::{Builder, Runtime};

/// Environment variables and the directories derived from them.
#[derive(Clone, Debug, Default)]
pub struct Environment {
    variables: BTreeMap<String, String>,
    current_dir: Option<PathBuf>,
    system_config: Option<PathBuf>,
    new_runtime: Option<fn() -> io::Result<Runtime>>,
}

impl Environment {
    /// Reads the variables of this process. Those that are not valid UTF-8 are skipped, except variables of `kr` and
    /// Kafka, because one that selects a cluster must not be ignored.
    pub fn of_process() -> Self {
        let text = |(name, value): (std::ffi::OsString, std::ffi::OsString)| {
            let name = name.into_string().ok()?;
            let is_ours = name.starts_with("KR_") || name.starts_with("KAFKA_");
            let value = value
                .into_string()
                .or_else(|value| is_ours.then(|| value.to_string_lossy().into_owned()).ok_or(value));
            Some((name, value.ok()?))
        };
        Self {
            variables: std::env::vars_os().filter_map(text).collect_map(),
            current_dir: std::env::current_dir().ok(),
            system_config: kr_os::habits::system_config_dir().map(|dir| dir.join("config.toml")),
            new_runtime: None,
        }
    }

    /// Creates an environment with exactly these variables.
    pub fn of(variables: impl IntoIterator<Item = (String, String)>) -> Self {
        Self { variables: variables.into_iter().collect_map(), ..Self::default() }
    }

    /// Sets the current directory.
    #[must_use]
    pub fn in_dir(self, dir: PathBuf) -> Self {
        Self { current_dir: Some(dir), ..self }
    }

    /// Replaces the runtime of commands, so that tests can control their clock.
    #[must_use]
    pub fn with_runtime(self, new_runtime: fn() -> io::Result<Runtime>) -> Self {
        Self { new_runtime: Some(new_runtime), ..self }
    }

    /// Creates the runtime of a command.
    pub(crate) fn new_runtime(&self) -> io::Result<Runtime> {
        self.new_runtime.map_or_else(|| Builder::new_current_thread().enable_all().build(), |new| new())
    }

    /// Returns the directory in which the command was started.
    pub fn current_dir(&self) -> Option<&Path> {
        self.current_dir.as_deref()
    }

    /// Returns the path of the configuration file for all users of this machine.
    pub fn system_config(&self) -> Option<&Path> {
        self.system_config.as_deref()
    }

    /// Returns the value of a variable, or `None` if it is unset or empty. Windows ignores the case of names.
    pub fn var(&self, name: &str) -> Option<&str> {
        let in_other_case =
            || self.variables().find(|(other, _)| cfg!(windows) && other.eq_ignore_ascii_case(name));
        self.variables
            .get(name)
            .map(String::as_str)
            .or_else(|| Some(in_other_case()?.1))
            .filter(|value| !value.is_empty())
    }

    /// Sets a variable for the rest of the command, and for the command of `kr dev run`.
    pub(crate) fn set(&mut self, name: &str, value: String) {
        self.variables.insert(name.to_owned(), value);
    }

    /// Returns true if a variable is set to an empty value.
    pub fn is_empty(&self, name: &str) -> bool {
        self.variables.get(name).is_some_and(|value| value.trim().is_empty())
    }

    /// Returns all variables, sorted by name.
    pub fn variables(&self) -> impl Iterator<Item = (&str, &str)> {
        self.variables.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Returns the user's home directory (`$HOME`, or `%USERPROFILE%` on Windows).
    pub fn home(&self) -> Option<PathBuf> {
        self.var("HOME").or_else(|| self.var("USERPROFILE")).map(PathBuf::from)
    }

    fn user_dir(&self, dir: UserDir) -> Option<PathBuf> {
        dir.locate(self.home().as_deref(), |name| self.var(name))
    }

    /// Returns the directory of the configuration.
    pub fn config_dir(&self) -> Option<PathBuf> {
        self.user_dir(UserDir::Config)
    }

    /// Returns the directory of the data.
    pub fn data_dir(&self) -> Option<PathBuf> {
        self.user_dir(UserDir::Data)
    }

    /// Returns the directory of the clusters of `kr dev`: `$KR_DATA_DIR`, or the data directory.
    pub fn clusters_dir(&self) -> Option<PathBuf> {
        self.var("KR_DATA_DIR").map(PathBuf::from).or_else(|| self.data_dir())
    }

    /// Returns the directory of the journal.
    pub fn state_dir(&self) -> Option<PathBuf> {
        self.user_dir(UserDir::State)
    }

    /// Returns the path of the journal.
    pub fn journal_file(&self) -> Option<PathBuf> {
        Some(self.state_dir()?.join("journal.jsonl"))
    }

    /// Returns the directory of disposable files.
    pub fn cache_dir(&self) -> Option<PathBuf> {
        self.user_dir(UserDir::Cache)
    }
}
