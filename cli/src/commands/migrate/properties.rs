//! Option with the settings of the nodes: properties files, env files and Compose files.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use kr_client::options::Secret;
use kr_kafka::properties::Properties;
use kr_maps::CollectMap;
use kr_migrate::compose::{EditConflict, original_text};
use kr_migrate::config::JaasFiles;
use kr_migrate::prepared::{Folder, split_node_id};
use kr_text::env_file::Variables;
use kr_text::file::ReadError;
use kr_text::settings_file::SettingsFile;

use super::files::expand;
use crate::commands::prelude::*;
use crate::config::paths::PathBase;
use crate::config::providers::{self, Providers};
use crate::process::environment::Environment;
use kr_text::message::Level;

/// Endings that editors, package managers and operators give to backup copies.
const BACKUP_ENDINGS: [&str; 12] = [
    "~",
    ".bak",
    ".backup",
    ".old",
    ".orig",
    ".save",
    ".swp",
    ".rpmnew",
    ".rpmsave",
    ".dpkg-dist",
    ".dpkg-new",
    ".dpkg-old",
];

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
    /// Reads the nodes in the files, sorted by file name and without duplicates. Of several files, it leaves out backup
    /// copies and those that configure no node, and prints a note.
    ///
    /// Returns an error for a name without a match or a file that cannot be read.
    pub fn read(&self, context: &mut Context) -> Result<Vec<Properties>, CliError> {
        read_nodes_with_note(&self.node_files, context)
    }

    /// Like [`Self::read`], but a Compose file lacks the edits that the scripts of the folder have made.
    pub(super) fn read_originals(
        &self,
        folder: &Folder,
        context: &mut Context,
    ) -> Result<Vec<Properties>, CliError> {
        Ok(Selection::read(&self.node_files, Some(&folder.path), context)?.with_note(context))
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
pub(super) fn read_nodes_with_note(
    names: &[String],
    context: &mut Context,
) -> Result<Vec<Properties>, CliError> {
    Ok(Selection::read(names, None, context)?.with_note(context))
}

/// Like [`PropertiesArgs::read_originals`], but silent, for the names that a folder has stored.
pub(super) fn read_nodes(
    names: &[String],
    folder: &Path,
    context: &Context,
) -> Result<Vec<Properties>, CliError> {
    Ok(Selection::read(names, Some(folder), context)?.nodes)
}

/// Nodes in a list of files and directories, and the files that were left out.
#[derive(Default)]
struct Selection {
    nodes: Vec<Properties>,
    other_files: Vec<PathBuf>,
    backups: Vec<PathBuf>,
}

impl Selection {
    fn read(names: &[String], folder: Option<&Path>, context: &Context) -> Result<Self, CliError> {
        const HINT: &str = "specify the server.properties of every broker";
        let mut paths = expand(names).map_err(|error| error.hint(HINT))?;
        let shell = context.environment.variables().map(|(name, value)| (name.to_owned(), value.to_owned()));
        let shell: Variables = shell.collect_map();
        let is_list = paths.len() > 1;

        let mut selection = Self::default();
        if !paths.iter().all(|path| has_backup_ending(path)) {
            selection.backups.extend(paths.extract_if(.., |path| has_backup_ending(path)));
        }
        for path in paths {
            if path.is_dir() {
                selection.add(nodes_in_directory(&path, &shell)?);
                continue;
            }
            let mut file = SettingsFile::read_with_services(&path, &shell);
            if let (Ok(file), Some(folder)) = (&mut file, folder) {
                restore_original(file, folder)?;
            }
            match file.and_then(nodes_in) {
                Ok(nodes) if is_list && !nodes.iter().any(is_node) => selection.other_files.push(path),
                Ok(nodes) if nodes.iter().all(|node| selection.has_original_of(node)) => {
                    selection.backups.push(path)
                }
                Ok(nodes) if nodes.iter().any(is_template) => return Err(template_error(&path)),
                Ok(nodes) => selection.add(nodes),
                Err(error) if is_list && is_foreign_content(&path, &error) => {
                    selection.other_files.push(path)
                }
                Err(error) => return Err(kubernetes_error(&path).unwrap_or_else(|| unreadable(error))),
            }
        }

        if is_list && selection.nodes.is_empty() {
            let message =
                format!("none of these files configures a node: {}", path_list(&selection.other_files));
            return Err(CliError::usage(message).hint(HINT));
        }
        forget_values_of_one_machine(&mut selection.nodes);
        Ok(selection)
    }

    /// Names the files that were left out, and returns the nodes.
    fn with_note(self, context: &mut Context) -> Vec<Properties> {
        for (paths, reason) in [(&self.other_files, "no settings of a node"), (&self.backups, "backup copy")]
        {
            if !paths.is_empty() {
                context
                    .print_once(&Level::Note.message(format!("left out ({reason}): {}", path_list(paths))));
            }
        }
        self.nodes
    }

    fn add(&mut self, nodes: Vec<Properties>) {
        for node in nodes {
            if self.nodes.iter().all(|known| known.name != node.name) {
                self.nodes.push(node);
            }
        }
    }

    /// Returns true for a file such as `server.properties.2024-05-01` with the id of `server.properties`, which sorts first.
    fn has_original_of(&self, node: &Properties) -> bool {
        self.nodes.iter().any(|known| {
            let is_longer_name = node.name.strip_prefix(&known.name).is_some_and(|ending| !ending.is_empty());
            let has_same_id = node.node_id().is_some() && node.node_id() == known.node_id();
            is_longer_name && has_same_id && has_settings_extension(Path::new(&known.name))
        })
    }
}

/// Gives a Compose file the services that it would have without the migration.
fn restore_original(file: &mut SettingsFile, folder: &Path) -> Result<(), CliError> {
    let Some(document) = file.compose_document() else { return Ok(()) };
    let conflict = |conflict: EditConflict| {
        let unedited = conflict.unedited.display();
        CliError::failed(conflict.to_string())
            .hint(format!("undo them, as in {unedited}, and make them after the migration"))
    };
    if let Some(text) = original_text(document, folder).map_err(conflict)? {
        file.services = Some(document.services_with_text(&text).map_err(unreadable)?);
    }
    Ok(())
}

/// Returns true if a file has a setting that only a broker or a controller needs.
fn is_node(file: &Properties) -> bool {
    let keys = ["zookeeper.connect", "process.roles", "broker.id", "node.id"];
    // Each log directory has this file, with the id of its node.
    !Path::new(&file.name).ends_with("meta.properties") && keys.iter().any(|key| file.get(key).is_some())
}

/// Returns true if a file has the placeholders of Jinja, Go or ERB in a setting that identifies a node, or their statements.
fn is_template(node: &Properties) -> bool {
    let keys = ["broker.id", "node.id", "zookeeper.connect", "listeners", "advertised.listeners", "log.dirs"];
    let has_placeholder = |value: &str| value.contains("{{") || value.contains("<%");
    node.service().is_none()
        && node.entries().any(|(key, value)| {
            ["{%", "{{", "<%"].iter().any(|start| key.starts_with(start))
                || keys.contains(&key) && has_placeholder(value)
        })
}

fn template_error(path: &Path) -> CliError {
    CliError::failed(format!(
        "{} is a template, which does not show the settings of a broker",
        path.display()
    ))
    .hint("copy the finished server.properties from each broker")
    .hint("or leave out the files, and use -b BROKER:PORT and --zookeeper HOST:PORT")
}

fn has_backup_ending(path: &Path) -> bool {
    !path.is_dir() && BACKUP_ENDINGS.iter().any(|ending| path.to_string_lossy().ends_with(ending))
}

fn has_settings_extension(path: &Path) -> bool {
    path.extension().is_some_and(|own| ["properties", "env", "yml", "yaml"].iter().any(|known| own == *known))
}

/// Returns true for an unreadable file of another program, such as a keystore or `log4j2.yaml`. A damaged file with
/// settings remains an error.
fn is_foreign_content(path: &Path, error: &ReadError) -> bool {
    let is_document =
        path.extension().is_some_and(|own| ["yml", "yaml", "json"].iter().any(|known| own == *known));
    if is_document {
        let has_no_services = kr_text::file::read(path).is_ok_and(|text| !text.contains("services"));
        return has_no_services && kubernetes_error(path).is_none();
    }
    matches!(error.source.kind(), ErrorKind::InvalidData | ErrorKind::FileTooLarge)
        && !has_settings_extension(path)
}

fn path_list(paths: &[PathBuf]) -> String {
    paths.iter().map(|path| path.display().to_string()).collect::<Vec<_>>().join(", ")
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
    nodes.retain(is_node);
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
    SettingsFile::read_with_services(path, shell).and_then(nodes_in)
}

fn nodes_in(file: SettingsFile) -> Result<Vec<Properties>, ReadError> {
    let path = file.path.clone();
    let mut nodes = Properties::nodes_in(file)?;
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
