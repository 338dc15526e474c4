//! The folder of a migration, which `kr migrate prepare` writes and the other commands take in place of their options.
//!
//! [`FolderArg::resolve`] turns a folder into the ordinary arguments, so that a command works the same with both.

mod options;
mod write;

use std::path::{Path, PathBuf};

use clap::{Arg, ArgMatches, Command, FromArgMatches};
use kr_kafka::finding::Symptom;
use kr_kafka::image_release::image_release;
use kr_kafka::properties::Properties;
use kr_migrate::compose::override_path;
use kr_migrate::config::Stage;
use kr_migrate::folder::{Fingerprints, PREPARE_AGAIN, PhaseFile, changed_sources, fingerprints};
use kr_migrate::inputs::FolderInputs;
use kr_migrate::model::Model;
use kr_migrate::runbook::Upgrade;
use kr_os::path::canonical;
use kr_text::causes::with_causes;
use serde::Deserialize;

pub(super) use options::{FolderOptions, OptionValues};

use super::properties::{open_node, read_nodes};
use super::sample;
use crate::args::GlobalArgs;
use crate::commands::prelude::*;
use crate::config::Config;
use crate::config::paths::PathBase;

/// Name of the file with the inputs.
const FILE: &str = "migration.toml";
/// Name of the script of the migration.
pub(super) const PLAN: &str = "plan.sh";
/// Name of the script of the rollback.
pub(super) const ROLLBACK: &str = "rollback.sh";
/// Version of the format of that file.
const VERSION: u32 = 1;
/// Options that only `kr migrate prepare` can change, because the files of the nodes depend on them.
const OF_NODE_FILES: [&str; 3] = ["properties", "voters", "controller-dir"];
/// Advice for a changed Compose file if the folder contains `upgrade.sh`.
const PREPARE_AFTER_UPGRADE: &str =
    "if upgrade.sh made this change, finish its steps first; then run `kr migrate prepare` again";
/// Id of the argument with the folder.
pub(super) const ARG: &str = "folder";

/// Content of [`FILE`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Stored {
    version: u32,
    /// Absolute path of the folder, as the scripts use it.
    directory: PathBuf,
    /// Id of the cluster, if ZooKeeper was read.
    pub cluster_id: Option<String>,
    /// True if the inputs are a copy of the sample cluster.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_sample: bool,
    /// Number of nodes from which the stored voters were proposed; absent if the user chose them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub voters_proposed_from: Option<usize>,
    /// Options of `kr migrate prepare`.
    pub options: OptionValues,
    /// Options that reach the running nodes, derived from their files as in the scripts.
    pub addresses: OptionValues,
    /// Fingerprints of the nodes in `--properties`, by name.
    pub sources: Fingerprints,
    /// Fingerprints of the generated files as they were generated, by their path in the folder.
    pub files: Fingerprints,
    /// Fingerprints of the env files from which the overrides were made, with the user's edits.
    #[serde(skip_serializing_if = "Fingerprints::is_empty")]
    pub applied: Fingerprints,
}

/// Folder of a migration.
#[derive(Clone, Debug)]
pub(super) struct Folder {
    /// Path as the user typed it.
    pub path: PathBuf,
    pub stored: Stored,
}

/// Folder that a command uses, with its files.
#[derive(Clone, Debug)]
pub(super) struct OpenFolder {
    pub folder: Folder,
    /// Settings of the nodes in each phase, with the user's edits.
    pub files: Vec<PhaseFile>,
    /// Current content of the files that they were made from.
    pub sources: Vec<Properties>,
    /// Reasons why the folder is out of date, as far as files show them.
    pub outdated: Vec<Symptom>,
}

impl OpenFolder {
    /// Returns the content that the checks need.
    pub fn inputs(&self) -> FolderInputs {
        let stored = &self.folder.stored;
        let names = self.files.iter().map(|file| &file.properties.name);
        let voters = stored.options.get("voters").iter().flat_map(|list| list.split(','));
        FolderInputs {
            path: self.folder.path.clone(),
            files: self.files.clone(),
            unedited: names.filter(|name| self.folder.is_unedited(name)).cloned().collect(),
            file_fingerprints: stored.files.clone(),
            sources: self.sources.clone(),
            source_fingerprints: stored.sources.clone(),
            outdated: self.outdated.clone(),
            voters: voters.flat_map(str::parse).collect(),
            controller_dir: stored.options.get("controller-dir").first().cloned(),
            has_overrides: self.folder.has_overrides(),
        }
    }
}

/// Need of a command for running nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reach {
    /// The command connects to the cluster only if the options name a running part of it.
    AsPrepared,
    /// Without a source of ZooKeeper's data, the command connects to the addresses in the files.
    Cluster,
}

/// Argument with the folder, and the options on the same command line, which take precedence over the stored ones.
#[derive(Clone, Debug, Default)]
pub struct FolderArg {
    pub(super) path: Option<PathBuf>,
    pub(super) typed: OptionValues,
}

impl Args for FolderArg {
    fn augment_args(command: Command) -> Command {
        let help = "Folder of `kr migrate prepare`, in place of the inputs; options override what it stores";
        let arg = Arg::new(ARG).value_name("DIR").value_parser(clap::value_parser!(PathBuf)).help(help);
        command.arg(arg.help_heading(None))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for FolderArg {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let path: Option<PathBuf> = matches.get_one(ARG).cloned();
        Ok(Self { typed: OptionValues::typed(matches), path })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|parsed| *self = parsed)
    }
}

/// Further files after the first one, as a shell expands a pattern.
#[derive(Debug, Args)]
pub struct MoreFiles {
    /// Further files of nodes, if DIR is such a file
    #[arg(value_name = "FILES", help_heading = None, add = Names::Paths)]
    more_files: Vec<String>,
}

impl FolderArg {
    /// Returns the values for `--properties`, if the arguments name files with nodes in place of a prepared folder.
    pub(super) fn node_files(&self, more: &MoreFiles) -> Vec<String> {
        let Some(path) = &self.path else { return Vec::new() };
        let first = path.display().to_string();
        let is_pattern = !path.exists() && first.contains(['*', '?', '[']);
        if is_pattern || !more.more_files.is_empty() {
            return [first].into_iter().chain(more.more_files.iter().cloned()).collect();
        }
        self.node_file().into_iter().collect()
    }

    fn node_file(&self) -> Option<String> {
        const COMPOSE_FILES: [&str; 4] =
            ["compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"];
        let path = self.path.as_ref().filter(|path| !path.ends_with(FILE) && !path.join(FILE).exists())?;

        let mut entries = path.read_dir().into_iter().flatten().flatten();
        let has_properties =
            entries.any(|entry| entry.path().extension().is_some_and(|ending| ending == "properties"));
        let compose_file = COMPOSE_FILES.into_iter().map(|name| path.join(name)).find(|file| file.is_file());
        let found = compose_file.or_else(|| (path.is_file() || has_properties).then(|| path.clone()))?;
        Some(found.display().to_string())
    }

    /// Returns the arguments that the folder stands for, and selects its brokers. Warns if it is out of date. Returns
    /// `None` without a folder.
    ///
    /// Returns an error if the folder or one of its files cannot be read.
    pub(super) fn resolve(
        &self,
        reach: Reach,
        context: &mut Context,
    ) -> Result<Option<FolderOptions>, CliError> {
        let Some(path) = &self.path else { return Ok(None) };
        if path.is_file() {
            let error =
                CliError::usage(format!("{} is a file, not the folder of a migration", path.display()));
            return Err(error.hint(
                "specify the folder, or create one with `kr migrate prepare migration --properties FILES --zookeeper SERVERS`",
            ));
        }

        context.migration_folder = Some(path.clone());
        let mut folder = Folder::open(path)?.ok_or_else(|| {
            if !path.exists() && path.extension().is_some() {
                return CliError::usage(format!("{} does not exist", path.display()));
            }
            CliError::usage(format!("{} is not the folder of a migration: it has no {FILE}", path.display()))
                .hint("create it with `kr migrate prepare --properties FILES --zookeeper SERVERS`")
        })?;
        if let Some(name) = OF_NODE_FILES.iter().find(|name| !self.typed.get(name).is_empty()) {
            let message = format!("--{name} cannot be used with a folder, which has the files of the nodes");
            return Err(CliError::usage(message).hint("change them with `kr migrate prepare`"));
        }

        if folder.stored.is_sample {
            if reach == Reach::Cluster {
                let error =
                    CliError::usage("the sample cluster has no running nodes, which this command needs");
                return Err(
                    error.hint("use the folder of the sample with dry-run, prepare, check or rehearse")
                );
            }
            sample::select(self.typed.names(), context)?;
        } else if !self.typed.has_source()
            && let [export] = folder.stored.options.get("zk-dump")
        {
            context.note(&format!(
                "note: ZooKeeper is read from the export {export}; use --zookeeper for its current state"
            ));
        }

        folder.forget_upgraded_release(context);
        let options = folder.resolve(&self.typed, reach, context)?;
        if let Some(first) = options.inputs.open_folder.iter().flat_map(|open| &open.outdated).next() {
            context
                .warn(&format!("warning: the folder is out of date: {} {}", first.subject, first.evidence));
            context.warn(&format!("hint: {}", first.fix.unwrap_or(PREPARE_AGAIN)));
        }
        Ok(Some(options))
    }
}

impl Folder {
    /// Reads a folder. Returns `None` if it was never prepared.
    ///
    /// Returns an error if its file is unreadable, damaged, or from a newer release.
    pub fn open(path: &Path) -> Result<Option<Self>, CliError> {
        #[derive(Deserialize)]
        struct Header {
            version: u32,
        }
        let file = path.join(FILE);
        if !file.exists() {
            return Ok(None);
        }
        let invalid =
            |why: &str| CliError::new(Kind::Config, format!("cannot use {}: {why}", file.display()));
        let damaged = |error: toml_edit::de::Error| {
            invalid(error.message())
                .hint("repair the file, or delete it and run `kr migrate prepare` with all inputs")
        };
        let text = kr_text::file::read_toml(&file).map_err(|error| invalid(&with_causes(&error)))?;
        let Header { version } = toml_edit::de::from_str(&text).map_err(damaged)?;
        if version != VERSION {
            return Err(invalid(&format!("it has version {version}, and this kr reads version {VERSION}"))
                .hint("use the release of kr that prepared the folder"));
        }
        let mut stored: Stored = toml_edit::de::from_str(&text).map_err(damaged)?;
        if let Ok(directory) = canonical(path) {
            stored.options.relocate(&stored.directory, &directory);
            stored.addresses.relocate(&stored.directory, &directory);
        }
        Ok(Some(Self { path: path.to_owned(), stored }))
    }

    /// Returns the absolute path.
    pub fn absolute(&self, context: &Context) -> PathBuf {
        let path =
            options::absolute(&self.path, PathBase { environment: &context.environment, beside: None });
        canonical(&path).unwrap_or(path)
    }

    /// Returns an error if ZooKeeper belongs to another cluster than the folder.
    pub fn require_cluster(&self, model: Option<&Model>) -> Result<(), CliError> {
        let found = model.and_then(|model| model.cluster_id.as_ref()?.as_ref().ok());
        let Some((own, found)) =
            self.stored.cluster_id.as_ref().zip(found).filter(|(own, found)| own != found)
        else {
            return Ok(());
        };
        let message =
            format!("the folder {} belongs to cluster {own}, but ZooKeeper to {found}", self.path.display());
        Err(CliError::usage(message)
            .hint("check the address and the chroot; use a new folder for another cluster"))
    }

    /// Merges the stored options with the typed ones, which take precedence, and selects their brokers. Unlike
    /// [`FolderArg::resolve`], prints no warnings.
    pub fn resolve(
        &self,
        typed: &OptionValues,
        reach: Reach,
        context: &mut Context,
    ) -> Result<FolderOptions, CliError> {
        let mut resolved = self.stored_options_for(typed, reach).overridden_by(typed).parse()?;
        select_brokers(&resolved.global, context)?;
        if self.stored.is_sample {
            sample::deselect_context(context);
        }

        // Controllers that only the folder names may not be running yet.
        resolved.inputs.metadata.is_planned = typed.get("controllers").is_empty();
        resolved.inputs.open_folder = Some(self.with_files(context)?);
        Ok(resolved)
    }

    /// Returns the stored options. For a run that uses the live ensemble or brokers, adds the stored addresses of the nodes.
    fn stored_options_for(&self, typed: &OptionValues, reach: Reach) -> OptionValues {
        let Stored { options, addresses, .. } = &self.stored;
        let merged = options.overridden_by(typed);
        let uses_ensemble = merged.has_ensemble() || (reach == Reach::Cluster && !merged.has_source());
        if !uses_ensemble && !merged.has_brokers() {
            return options.clone();
        }

        // Drop the stored addresses that the options replace or do not need.
        let mut addresses = addresses.clone();
        if merged.has_source() {
            addresses.remove("zookeeper");
        }
        if !uses_ensemble {
            addresses.remove("zk-config");
        }
        if !merged.get("bootstrap-controller").is_empty() {
            addresses.remove("bootstrap-server");
        }

        let mut values = addresses.overridden_by(options);
        // The stored list of all brokers wins over the stored option, because a single broker is down during its restart.
        values.set("bootstrap-server", addresses.get("bootstrap-server").first().map(String::as_str));
        // The stored map includes the rules of the option.
        values.set("address-map", addresses.get("address-map").first().map(String::as_str));
        values
    }

    /// Drops the stored release, once `upgrade.sh` has given the nodes images that name their own.
    pub fn forget_upgraded_release(&mut self, context: &Context) {
        let options = &self.stored.options;
        if self.has_upgrade_script()
            && !options.get("release").is_empty()
            && let Ok(nodes) = read_nodes(options.get("properties"), context)
            && fingerprints(&nodes) != self.stored.sources
            && nodes.iter().all(|node| node.image().and_then(image_release).is_some())
        {
            self.stored.options.remove("release");
        }
    }

    fn has_upgrade_script(&self) -> bool {
        self.stored.files.contains_key(Upgrade::SCRIPT)
    }

    /// Returns true if the folder has overrides for a Compose file.
    pub fn has_overrides(&self) -> bool {
        self.stored.files.contains_key(&override_path(Stage::Controllers))
    }

    /// Returns the paths of the generated files of the nodes, relative to the folder.
    pub fn node_files(&self) -> impl Iterator<Item = (Stage, &String)> {
        Stage::ALL.into_iter().flat_map(|stage| {
            let names = self.stored.files.keys();
            names
                .filter(move |name| {
                    Path::new(name).starts_with(stage.directory()) && **name != override_path(stage)
                })
                .map(move |name| (stage, name))
        })
    }

    /// Reads the files of all phases. Of a node in a container, it reads the env file, which the node runs with.
    ///
    /// Returns an error if one is missing or unreadable.
    pub fn phase_files(&self) -> Result<Vec<PhaseFile>, CliError> {
        let has_env_file = |name: &str| {
            name.strip_suffix(".properties")
                .is_some_and(|node| self.stored.files.contains_key(&format!("{node}.env")))
        };
        let read = |(stage, name): (Stage, &String)| {
            let properties = self.read_node(name)?;
            let properties = self.planned_kraft_node(&properties).unwrap_or(properties);
            Ok(PhaseFile { stage, properties })
        };
        self.node_files().filter(|(_, name)| !has_env_file(name)).map(read).collect()
    }

    fn read_node(&self, name: &str) -> Result<Properties, CliError> {
        let mut node = open_node(&self.path.join(name)).map_err(|error| {
            let error = CliError::failed("cannot read the files of the migration").caused_by(error);
            error.hint("restore the file; before the migration, `kr migrate prepare` writes it again")
        })?;
        // Findings and waivers name a file in the same way in every directory.
        name.clone_into(&mut node.name);
        Ok(node)
    }

    /// Returns the properties beside an env file that does not select KRaft mode yet. Debezium's image selects it by the
    /// cluster id, which is unknown until ZooKeeper was read.
    fn planned_kraft_node(&self, env_file: &Properties) -> Option<Properties> {
        if self.stored.cluster_id.is_some() || env_file.is_kraft() {
            return None;
        }
        let node = env_file.name.strip_suffix(".env")?;
        self.read_node(&format!("{node}.properties")).ok().filter(Properties::is_kraft)
    }

    fn with_files(&self, context: &Context) -> Result<OpenFolder, CliError> {
        let files = self.phase_files()?;
        let (sources, mut outdated) = match read_nodes(self.stored.options.get("properties"), context) {
            Ok(sources) => {
                let mut changed = changed_sources(&sources, &self.stored.sources, &files);
                if self.has_upgrade_script() {
                    changed.iter_mut().for_each(|symptom| symptom.fix = Some(PREPARE_AFTER_UPGRADE));
                }
                (sources, changed)
            }
            Err(error) => (
                Vec::new(),
                vec![Symptom::of("--properties", format!("cannot be read: {}", with_causes(&error)))],
            ),
        };
        if self.absolute(context) != self.stored.directory {
            let evidence = format!("uses the files in {}", self.stored.directory.display());
            outdated.push(Symptom::of(PLAN, evidence).with_fix("run `kr migrate prepare` again"));
        }
        outdated.extend(self.unmerged_files().chain(self.unapplied_files()));
        Ok(OpenFolder { folder: self.clone(), files, sources, outdated })
    }
}

/// Makes an option conflict with the folder.
pub(super) fn without_folder(option: Arg) -> Arg {
    option.conflicts_with(ARG)
}

/// Makes the command use the brokers and credentials of these options.
///
/// Returns an error if a context or a file does not exist.
pub(super) fn select_brokers(options: &GlobalArgs, context: &mut Context) -> Result<(), CliError> {
    let GlobalArgs { sasl_password_stdin, timeout, utc, verbose, quiet, no_color, .. } = context.global;
    context.global =
        GlobalArgs { sasl_password_stdin, timeout, utc, verbose, quiet, no_color, ..options.clone() };
    // A pipe on the command line has been read already.
    if options.command_config.as_ref().is_some_and(|file| file.exists() && !file.is_file()) {
        return Err(CliError::usage("--command-config must be a file if you specify a folder"));
    }
    context.config = Config::load(&context.global, &context.environment)?;
    Ok(())
}
