//! The folder of a migration, which `kr migrate prepare` writes and the other commands take in place of their options.
//!
//! The caller reads the files of nodes, because their values may refer to config providers.

mod error;
mod options;
mod write;

use std::path::{Path, PathBuf};

use kr_kafka::finding::Symptom;
use kr_kafka::image_release::image_release;
use kr_kafka::properties::Properties;
use kr_os::path::canonical;
use kr_text::causes::with_causes;
use kr_text::file::ReadError;
use serde::{Deserialize, Serialize};

pub use self::error::FolderError;
pub use self::options::{Input, OptionValues, split_node_id};
use crate::compose::phase_file_path;
use crate::config::Stage;
use crate::folder::{Fingerprints, PhaseFile, changed_sources, fingerprints};
use crate::inputs::FolderInputs;
use crate::model::Model;
use crate::runbook::Upgrade;

/// Name of the file with the inputs.
pub const FILE: &str = "migration.toml";
/// Name of the script of the migration.
pub const PLAN: &str = "plan.sh";
/// Name of the script of the rollback.
pub const ROLLBACK: &str = "rollback.sh";
/// Name of the file that `plan.sh` creates before it sets up a controller.
pub(crate) const STARTED: &str = ".started";
/// Version of the format of [`FILE`].
const VERSION: u32 = 1;
/// Advice for a changed Compose file if the folder contains `upgrade.sh`.
const PREPARE_AFTER_UPGRADE: &str =
    "if upgrade.sh made this change, finish its steps first; then run `kr migrate prepare` again";

/// Function that reads the first node in a file.
pub type NodeReader = fn(&Path) -> Result<Properties, ReadError>;

/// Content of [`FILE`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Stored {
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
    /// Fingerprints of the env files from which the Compose files were made, with the user's edits.
    #[serde(skip_serializing_if = "Fingerprints::is_empty")]
    pub applied: Fingerprints,
}

/// Folder of a migration.
#[derive(Clone, Debug)]
pub struct Folder {
    /// Path as the user typed it.
    pub path: PathBuf,
    /// Content of its file with the inputs.
    pub stored: Stored,
}

/// Folder that a command uses, with its files.
#[derive(Clone, Debug)]
pub struct OpenFolder {
    /// The folder.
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
        FolderInputs {
            path: self.folder.path.clone(),
            files: self.files.clone(),
            unedited: names.filter(|name| self.folder.is_unedited(name)).cloned().collect(),
            file_fingerprints: stored.files.clone(),
            sources: self.sources.clone(),
            source_fingerprints: stored.sources.clone(),
            outdated: self.outdated.clone(),
            voters: stored.options.voters(),
            controller_dir: stored.options.get(Input::ControllerDir).first().cloned(),
            has_compose_files: self.folder.has_compose_files(),
        }
    }
}

/// Need of a command for running nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// The command connects to the cluster only if the options name a running part of it.
    AsPrepared,
    /// Without a source of ZooKeeper's data, the command connects to the addresses in the files.
    Cluster,
}

impl Folder {
    /// Reads a folder. Returns `None` if it was never prepared.
    ///
    /// # Errors
    /// Fails if its file is unreadable, damaged, or from a newer release.
    pub fn open(path: &Path) -> Result<Option<Self>, FolderError> {
        #[derive(Deserialize)]
        struct Header {
            version: u32,
        }
        let file = path.join(FILE);
        if !file.exists() {
            return Ok(None);
        }
        let invalid = |why: String, hint| FolderError::Invalid { file: file.clone(), why, hint };
        let damaged = |error: toml_edit::de::Error| {
            let hint = "repair the file, or delete it and run `kr migrate prepare` with all inputs";
            invalid(error.message().to_owned(), Some(hint))
        };

        let text = kr_text::file::read_toml(&file).map_err(|error| invalid(with_causes(&error), None))?;
        let Header { version } = toml_edit::de::from_str(&text).map_err(damaged)?;
        if version != VERSION {
            let why = format!("it has version {version}, and this kr reads version {VERSION}");
            return Err(invalid(why, Some("use the release of kr that prepared the folder")));
        }

        let mut stored: Stored = toml_edit::de::from_str(&text).map_err(damaged)?;
        if let Ok(directory) = canonical(path) {
            stored.options.relocate(&stored.directory, &directory);
            stored.addresses.relocate(&stored.directory, &directory);
        }
        Ok(Some(Self { path: path.to_owned(), stored }))
    }

    /// Returns the absolute path.
    pub fn absolute(&self) -> PathBuf {
        let path: PathBuf =
            std::path::absolute(&self.path).unwrap_or_else(|_| self.path.clone()).components().collect();
        canonical(&path).unwrap_or(path)
    }

    /// Checks that ZooKeeper belongs to the cluster of the folder.
    ///
    /// # Errors
    /// Fails with [`FolderError::OtherCluster`].
    pub fn require_cluster(&self, model: Option<&Model>) -> Result<(), FolderError> {
        let found = model.and_then(|model| model.cluster_id.clone()?.ok());
        match self.stored.cluster_id.clone().zip(found) {
            Some((own, found)) if own != found => {
                Err(FolderError::OtherCluster { folder: self.path.clone(), own, found })
            }
            _ => Ok(()),
        }
    }

    /// Returns the stored options, with typed ones that take precedence.
    pub fn options_for(&self, typed: &OptionValues, reach: Reach) -> OptionValues {
        self.stored_options_for(typed, reach).overridden_by(typed)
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
            addresses.remove(Input::ZooKeeper);
        }
        if !uses_ensemble {
            addresses.remove(Input::ZkConfig);
        }
        if merged.has(Input::BootstrapController) {
            addresses.remove(Input::BootstrapServer);
        }

        let mut values = addresses.overridden_by(options);
        // The stored list of all brokers wins over the stored option, because a single broker is down during its restart.
        values.set(Input::BootstrapServer, addresses.first(Input::BootstrapServer));
        // The stored map includes the rules of the option.
        values.set(Input::AddressMap, addresses.first(Input::AddressMap));
        values
    }

    /// Drops the stored release, once `upgrade.sh` has given the nodes images that name their own. `read_sources` is called
    /// only if that may be so.
    pub fn forget_upgraded_release(
        &mut self,
        read_sources: impl FnOnce(&[String]) -> Option<Vec<Properties>>,
    ) {
        let options = &self.stored.options;
        if self.has_upgrade_script()
            && options.has(Input::Release)
            && let Some(nodes) = read_sources(options.get(Input::Properties))
            && fingerprints(&nodes) != self.stored.sources
            && nodes.iter().all(|node| node.image().and_then(image_release).is_some())
        {
            self.stored.options.remove(Input::Release);
        }
    }

    fn has_upgrade_script(&self) -> bool {
        self.stored.files.contains_key(Upgrade::SCRIPT)
    }

    /// Returns true if the scripts have ever changed a node. Those of earlier releases left only the files that they
    /// replaced, such as `broker-1.1`.
    pub fn has_changed_nodes(&self) -> bool {
        let is_node_file = |name: &str| {
            let numbers = name.strip_prefix("broker-").or_else(|| name.strip_prefix("controller-"));
            numbers.is_some_and(|numbers| numbers.split('.').all(|number| number.parse::<u32>().is_ok()))
        };
        let mut replaced = self.path.join("replaced").read_dir().into_iter().flatten().flatten();
        self.path.join(STARTED).exists()
            || replaced.any(|entry| is_node_file(&entry.file_name().to_string_lossy()))
    }

    /// Returns true if the folder has the Compose files of the phases.
    pub fn has_compose_files(&self) -> bool {
        self.stored.files.contains_key(&phase_file_path(Stage::Controllers))
    }

    /// Returns the paths of the generated files of the nodes, relative to the folder.
    pub fn node_files(&self) -> impl Iterator<Item = (Stage, &String)> {
        Stage::ALL.into_iter().flat_map(|stage| {
            let names = self.stored.files.keys();
            names
                .filter(move |name| {
                    Path::new(name).starts_with(stage.directory()) && **name != phase_file_path(stage)
                })
                .map(move |name| (stage, name))
        })
    }

    /// Reads the files of all phases. Of a node in a container, it reads the env file, which the node runs with.
    ///
    /// # Errors
    /// Fails if one is missing or unreadable.
    pub fn phase_files(&self, reader: NodeReader) -> Result<Vec<PhaseFile>, FolderError> {
        let has_env_file = |name: &str| {
            name.strip_suffix(".properties")
                .is_some_and(|node| self.stored.files.contains_key(&format!("{node}.env")))
        };
        let read = |(stage, name): (Stage, &String)| {
            let properties = self.read_node(name, reader)?;
            let properties = self.planned_kraft_node(&properties, reader).unwrap_or(properties);
            Ok(PhaseFile { stage, properties })
        };
        self.node_files().filter(|(_, name)| !has_env_file(name)).map(read).collect()
    }

    fn read_node(&self, name: &str, reader: NodeReader) -> Result<Properties, FolderError> {
        let mut node = reader(&self.path.join(name)).map_err(FolderError::NodeFile)?;
        // Findings and waivers name a file in the same way in every directory.
        name.clone_into(&mut node.name);
        Ok(node)
    }

    /// Returns the properties beside an env file that does not select KRaft mode yet. Debezium's image selects it by the
    /// cluster id, which is unknown until ZooKeeper was read.
    fn planned_kraft_node(&self, env_file: &Properties, reader: NodeReader) -> Option<Properties> {
        if self.stored.cluster_id.is_some() || env_file.is_kraft() {
            return None;
        }
        let node = env_file.name.strip_suffix(".env")?;
        self.read_node(&format!("{node}.properties"), reader).ok().filter(Properties::is_kraft)
    }

    /// Reads the files of the nodes, and compares them with the current `sources`, or with the reason why those are unreadable.
    ///
    /// # Errors
    /// Fails like [`Folder::phase_files`].
    pub fn with_files(
        &self,
        sources: Result<Vec<Properties>, String>,
        reader: NodeReader,
    ) -> Result<OpenFolder, FolderError> {
        let files = self.phase_files(reader)?;
        let (sources, mut outdated) = match sources {
            Ok(sources) => {
                let mut changed = changed_sources(&sources, &self.stored.sources, &files);
                if self.has_upgrade_script() {
                    changed.iter_mut().for_each(|symptom| symptom.fix = Some(PREPARE_AFTER_UPGRADE));
                }
                (sources, changed)
            }
            Err(why) => (Vec::new(), vec![Symptom::of("--properties", format!("cannot be read: {why}"))]),
        };
        if self.absolute() != self.stored.directory {
            let evidence = format!("uses the files in {}", self.stored.directory.display());
            outdated.push(Symptom::of(PLAN, evidence).with_fix("run `kr migrate prepare` again"));
        }
        outdated.extend(self.unmerged_files().chain(self.unapplied_files()));
        Ok(OpenFolder { folder: self.clone(), files, sources, outdated })
    }
}
