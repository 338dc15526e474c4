//! Inputs that a folder stores. They have the names and the syntax of the options of `kr migrate prepare`.
//!
//! [`Input`] lists those on which the folder itself depends. Others, such as the settings of TLS, are only passed on.

use std::collections::BTreeMap;
use std::path::{MAIN_SEPARATOR_STR, Path};

use serde::{Deserialize, Serialize};

use crate::config::Voter;

/// Input of a migration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Input {
    /// `--properties`
    Properties,
    /// `--zookeeper`
    ZooKeeper,
    /// `--zk-config`
    ZkConfig,
    /// `--zk-data`
    ZkData,
    /// `--zk-dump`
    ZkDump,
    /// `--chroot`
    Chroot,
    /// `--bootstrap-server`
    BootstrapServer,
    /// `--bootstrap-controller`
    BootstrapController,
    /// `--context`
    Context,
    /// `--command-config`
    CommandConfig,
    /// `--address-map`
    AddressMap,
    /// `--controllers`
    Controllers,
    /// `--controller-config`
    ControllerConfig,
    /// `--password-encoder-secret`
    PasswordEncoderSecret,
    /// `--release`
    Release,
    /// `--voters`
    Voters,
    /// `--controller-dir`
    ControllerDir,
    /// `--metadata-version`
    MetadataVersion,
}

impl Input {
    /// Returns the name of its option, without dashes.
    pub fn name(self) -> &'static str {
        match self {
            Self::Properties => "properties",
            Self::ZooKeeper => "zookeeper",
            Self::ZkConfig => "zk-config",
            Self::ZkData => "zk-data",
            Self::ZkDump => "zk-dump",
            Self::Chroot => "chroot",
            Self::BootstrapServer => "bootstrap-server",
            Self::BootstrapController => "bootstrap-controller",
            Self::Context => "context",
            Self::CommandConfig => "command-config",
            Self::AddressMap => "address-map",
            Self::Controllers => "controllers",
            Self::ControllerConfig => "controller-config",
            Self::PasswordEncoderSecret => "password-encoder-secret",
            Self::Release => "release",
            Self::Voters => "voters",
            Self::ControllerDir => "controller-dir",
            Self::MetadataVersion => "metadata-version",
        }
    }
}

/// Inputs that select ZooKeeper's data.
const SOURCES: [Input; 4] = [Input::ZooKeeper, Input::ZkConfig, Input::ZkData, Input::ZkDump];
/// Inputs that select the brokers.
const BROKERS: [Input; 4] =
    [Input::BootstrapServer, Input::BootstrapController, Input::Context, Input::CommandConfig];
/// Stored inputs that a typed one replaces, besides itself.
const REPLACED: [(Input, &[Input]); 7] = [
    (Input::ZooKeeper, &[Input::ZkData, Input::ZkDump, Input::Chroot]),
    (Input::ZkConfig, &[Input::ZkData, Input::ZkDump, Input::Chroot]),
    (Input::ZkData, &SOURCES),
    (Input::ZkDump, &SOURCES),
    (Input::BootstrapController, &[Input::BootstrapServer]),
    (Input::Context, &BROKERS),
    (Input::CommandConfig, &[Input::Context]),
];

/// Values by the long name of their option.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct OptionValues(pub BTreeMap<String, Vec<String>>);

impl OptionValues {
    /// Returns the long names of the options.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Returns the values of an input.
    pub fn get(&self, input: Input) -> &[String] {
        self.0.get(input.name()).map_or(&[], Vec::as_slice)
    }

    /// Returns the first value of an input.
    pub fn first(&self, input: Input) -> Option<&str> {
        self.get(input).first().map(String::as_str)
    }

    /// Returns true if an input is given.
    pub fn has(&self, input: Input) -> bool {
        self.0.contains_key(input.name())
    }

    /// Sets an input, if there is a value.
    pub fn set(&mut self, input: Input, value: Option<&str>) {
        self.0.extend(value.map(|value| (input.name().to_owned(), vec![value.to_owned()])));
    }

    /// Adds a value to an input.
    pub fn push(&mut self, input: Input, value: String) {
        self.0.entry(input.name().to_owned()).or_default().push(value);
    }

    /// Removes an input.
    pub fn remove(&mut self, input: Input) {
        self.0.remove(input.name());
    }

    /// Returns the controllers.
    pub fn voters(&self) -> Vec<Voter> {
        self.get(Input::Voters).iter().flat_map(|list| list.split(',')).flat_map(str::parse).collect()
    }

    /// Returns true if the options select ZooKeeper's data.
    pub fn has_source(&self) -> bool {
        SOURCES.into_iter().any(|input| self.has(input))
    }

    /// Returns true if ZooKeeper's data comes from a running ensemble.
    pub fn has_ensemble(&self) -> bool {
        self.has(Input::ZooKeeper) || self.has(Input::ZkConfig)
    }

    /// Returns true if the options select running brokers.
    pub fn has_brokers(&self) -> bool {
        BROKERS.into_iter().any(|input| self.has(input))
    }

    /// Returns these options with others that take precedence.
    pub fn overridden_by(&self, others: &Self) -> Self {
        let mut all = self.clone();
        let replaced = REPLACED.iter().filter(|(input, _)| others.has(*input));
        replaced.flat_map(|(_, inputs)| *inputs).for_each(|input| all.remove(*input));
        all.0.extend(others.0.clone());
        all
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

    /// Makes the paths into a folder that was moved or copied refer to its new place.
    pub(super) fn relocate(&mut self, from: &Path, to: &Path) {
        let [from, to] = [from, to].map(|directory| format!("{}{MAIN_SEPARATOR_STR}", directory.display()));
        for (_, values) in self
            .0
            .iter_mut()
            .filter(|(name, _)| *name != Input::ControllerDir.name() && from != MAIN_SEPARATOR_STR)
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
}

/// Splits `ID=FILE`, in which the id is optional.
pub fn split_node_id(value: &str) -> (Option<i32>, &str) {
    let split = value.split_once('=').and_then(|(id, path)| Some((Some(id.parse().ok()?), path)));
    split.unwrap_or((None, value))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(values: &[(Input, &str)]) -> OptionValues {
        let mut options = OptionValues::default();
        values.iter().for_each(|(input, value)| options.set(*input, Some(value)));
        options
    }

    #[test]
    fn typed_source_replaces_the_stored_one_and_keeps_the_rest() {
        let stored = options(&[(Input::ZkDump, "zk.json"), (Input::Release, "3.9")]);
        let merged = stored.overridden_by(&options(&[(Input::ZooKeeper, "zk:2181")]));
        assert_eq!(merged.words(), " --release 3.9 --zookeeper zk:2181");
    }
}
