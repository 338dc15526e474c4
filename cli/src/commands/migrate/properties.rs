//! Option with the settings of the nodes: properties files, env files and Compose files.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use kr_client::options::Secret;
use kr_kafka::properties::Properties;
use kr_maps::CollectMap;
use kr_migrate::config::JaasFiles;
use kr_migrate::prepared::split_node_id;
use kr_text::env_file::Variables;
use kr_text::file::ReadError;
use kr_text::settings_file::SettingsFile;

use super::files::expand;
use crate::commands::prelude::*;
use crate::config::paths::PathBase;
use crate::config::providers::{self, Providers};
use crate::process::environment::Environment;

/// Files with the settings of the nodes.
#[derive(Debug, Args)]
pub struct PropertiesArgs {
    /// server.properties of brokers and planned controllers or their directories, env or Compose files with their
    /// KAFKA_* variables, or patterns such as 'nodes/*'
    #[arg(long = "properties", value_name = "FILES", num_args = 1.., help_heading = "Input")]
    #[arg(add = Names::Paths)]
    pub(super) node_files: Vec<String>,
    /// JAAS file of the brokers, or ID=FILE for that of one broker; may be repeated [default: the file of --zk-jaas]
    #[arg(long, value_name = "FILE", help_heading = "Input")]
    #[arg(add = Names::Paths)]
    jaas: Vec<String>,
}

impl PropertiesArgs {
    /// Reads the nodes in the files, sorted by file name and without duplicates.
    ///
    /// Returns an error for a name without a match or a file that cannot be read.
    pub fn read(&self, context: &Context) -> Result<Vec<Properties>, CliError> {
        read_nodes(&self.node_files, context)
    }

    /// Reads the JAAS files of the brokers.
    ///
    /// Returns an error if a file of `--jaas` cannot be read, or if a broker has two.
    pub(super) fn jaas_files(&self, zk_jaas: Option<&Path>) -> Result<JaasFiles, CliError> {
        let mut files = JaasFiles::default();
        for (id, path) in self.jaas.iter().map(|value| split_node_id(value)) {
            let path = Path::new(path);
            let text = kr_text::file::read(path).map_err(|error| unreadable(ReadError::at(path)(error)))?;
            let earlier = match id {
                Some(id) => files.by_node.insert(id, Secret::new(text)),
                None => files.shared.replace(Secret::new(text)),
            };
            if earlier.is_some() {
                let error = CliError::usage("--jaas names two files for the same broker");
                return Err(error.hint("name the broker of each file: --jaas ID=FILE"));
            }
        }
        // The file of --zk-jaas may be a pipe, or exist only on the machine that runs the script.
        let fallback = zk_jaas.filter(|path| path.is_file()).and_then(|path| kr_text::file::read(path).ok());
        Ok(JaasFiles { shared: files.shared.or(fallback.map(Secret::new)), ..files })
    }

    /// Returns `--jaas` as words of a command line.
    pub(super) fn jaas_words(&self) -> impl Iterator<Item = String> {
        self.jaas.iter().map(|value| format!("--jaas={value}"))
    }
}

/// Like [`PropertiesArgs::read`], for these names and patterns.
pub(super) fn read_nodes(names: &[String], context: &Context) -> Result<Vec<Properties>, CliError> {
    let paths = expand(names).map_err(|error| error.hint("specify the server.properties of every broker"))?;
    let shell = context.environment.variables().map(|(name, value)| (name.to_owned(), value.to_owned()));
    let shell: Variables = shell.collect_map();
    let mut nodes: Vec<Properties> = Vec::new();
    for path in paths {
        let found = if path.is_dir() {
            nodes_in_directory(&path, &shell)?
        } else {
            open_nodes(&path, &shell)
                .map_err(|error| kubernetes_error(&path).unwrap_or_else(|| unreadable(error)))?
        };
        for node in found {
            if nodes.iter().all(|known| known.name != node.name) {
                nodes.push(node);
            }
        }
    }
    forget_values_of_one_machine(&mut nodes);
    Ok(nodes)
}

/// Reads the `server.properties` in a directory. Without one, it reads all `*.properties` that configure a node.
fn nodes_in_directory(directory: &Path, shell: &Variables) -> Result<Vec<Properties>, CliError> {
    let usual = directory.join("server.properties");
    if usual.exists() {
        return open_nodes(&usual, shell).map_err(unreadable);
    }
    let entries =
        std::fs::read_dir(directory).map_err(|error| unreadable(ReadError::at(directory)(error)))?;
    let paths: BTreeSet<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    let mut nodes = Vec::new();
    for path in paths.iter().filter(|path| path.extension().is_some_and(|ending| ending == "properties")) {
        nodes.extend(open_nodes(path, shell).map_err(unreadable)?);
    }
    nodes.retain(|node| node.is_kraft() || node.get("zookeeper.connect").is_some());
    if nodes.is_empty() {
        let error = CliError::usage(format!("{} contains no properties file of a node", directory.display()));
        return Err(error.hint("specify the files, or only the directories of the nodes"));
    }
    Ok(nodes)
}

/// Returns an error with the way to a check if a file is a Kubernetes resource, or the values of a Helm chart.
fn kubernetes_error(path: &Path) -> Option<CliError> {
    let text = kr_text::file::read(path).ok()?;
    let has_field = |name| text.lines().any(|line| line.starts_with(name));
    let is_named_values = path.file_name()?.to_string_lossy().contains("values");

    let kind = if has_field("apiVersion:") && has_field("kind:") {
        "is a Kubernetes resource, which does not"
    } else if !has_field("services:") && (is_named_values || has_field("replicaCount:")) {
        "has the values of a Helm chart, which do not"
    } else {
        return None;
    };
    let error = CliError::failed(format!("{} {kind} show all settings of a broker", path.display()))
        .hint("leave out --properties and run check or dry-run with -b BROKER:PORT and --zookeeper HOST:PORT, in a pod if necessary")
        .hint("or copy the file of each broker: `kubectl exec POD -- cat FILE`; Strimzi has it in /tmp/strimzi.properties");
    Some(error)
}

fn unreadable(error: ReadError) -> CliError {
    CliError::failed("cannot read the settings of the nodes").caused_by(error)
}

/// Reads the first node in a file, like [`open_nodes`].
pub(super) fn open_node(path: &Path) -> Result<Properties, ReadError> {
    Ok(open_nodes(path, &Variables::new())?.swap_remove(0))
}

/// Reads the nodes in a file, at least one, and resolves the placeholders whose values are available on this machine.
fn open_nodes(path: &Path, shell: &Variables) -> Result<Vec<Properties>, ReadError> {
    let mut nodes = SettingsFile::read_with_services(path, shell).and_then(Properties::nodes_in)?;
    for node in &mut nodes {
        let written = node.clone();
        let providers = Providers::of(written.entries());
        // The environment of a node is not that of this process, and the files of a container are not on this machine.
        let environment = Environment::of(written.variables().cloned().unwrap_or_default());
        let base = PathBase { environment: &environment, beside: path.parent() };
        let is_available = |value: &str| written.variables().is_none() || !providers::refers_to_files(value);
        node.resolve(|value| is_available(value).then(|| providers.expand(value, base).ok()).flatten());
    }
    Ok(nodes)
}

/// Nodes that get one id or address from the same placeholder have a file each on their own machines. The values on this
/// machine are those of at most one node, so all are unknown.
fn forget_values_of_one_machine(nodes: &mut [Properties]) {
    let is_shared = |key: &&str| {
        let from_files =
            nodes.iter().filter(|node| node.written(key).is_some_and(providers::refers_to_files));
        let values: Vec<_> = from_files.map(|node| (node.written(key), node.is_kraft())).collect();
        values.iter().enumerate().any(|(at, value)| values[..at].contains(value))
    };
    if ["broker.id", "node.id", "advertised.listeners"].iter().any(is_shared) {
        nodes.iter_mut().for_each(|node| node.resolve(|_| None));
    }
}
