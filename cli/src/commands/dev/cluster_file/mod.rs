//! `--file` of `kr dev up`, `kr dev run` and the fixtures: reads cluster files before their cluster starts.
//!
//! [`apply`] then brings the cluster to them.

mod apply;
mod logins;

use std::path::{Path, PathBuf};

use kr_copy::archive::is_archive;
use kr_devcluster::{State, TopicSpec, has_setting};
use kr_kafka::topic_name::system_owner;
use kr_ops::apply::positions::file_error;
use kr_ops::manifest::{Loaded, Manifest, check};
use kr_ops::passwords::{PasswordSource, Passwords};

use super::record_files;
use super::shape_args::RETENTION;
use crate::commands::prelude::*;
use crate::context::dev_clusters::cluster_directory;
use crate::inputs::cluster_files::{EnvFileArgs, load_to_copy, passwords, report, require_none};
use crate::inputs::dev_options::section::DeclaredCluster;
use crate::inputs::dev_options::set_option;

/// Cluster files of a new or running cluster.
#[derive(Clone, Debug, Default, Args)]
pub struct FileArgs {
    /// Take the options, topics, schemas, ACLs, quotas, users, records and offsets of a cluster file or folder, or load an
    /// archive of `kr copy`; may be repeated
    #[arg(long = "file", value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    variables: EnvFileArgs,
}

/// Cluster files that were read.
#[derive(Default)]
pub(super) struct ClusterFiles {
    /// Section `dev`.
    pub(super) declared: Option<DeclaredCluster>,
    loaded: Loaded,
    /// Files and folders as the user has named them, without the archives.
    paths: Vec<PathBuf>,
    /// Archives of `kr copy`.
    archives: Vec<PathBuf>,
    /// Passwords that the files or the environment give.
    passwords: Passwords,
    /// True if the cluster does not exist before this command.
    is_new: bool,
    /// State of a cluster that keeps its data, before this command.
    earlier: Option<State>,
    /// True if the user has given the cluster a retention on a command line.
    has_own_retention: bool,
}

impl FileArgs {
    /// Returns true if a cluster has all that these options would give it.
    pub(super) fn are_applied_to(&self, state: &State) -> bool {
        let is_applied = |path: &PathBuf| {
            state
                .declared
                .as_ref()
                .is_some_and(|declared| path.canonicalize().is_ok_and(|path| path == declared.file))
        };
        self.files.iter().all(is_applied) && self.variables.refuse().is_ok()
    }

    /// Reads the files and their passwords, so that a mistake is reported before a cluster starts.
    pub(super) async fn read(
        &self,
        is_new: bool,
        context: &mut Context,
    ) -> Result<Option<ClusterFiles>, CliError> {
        let (archives, paths): (Vec<_>, Vec<_>) =
            self.files.iter().cloned().partition(|path| is_archive(path));
        if paths.is_empty() {
            self.variables.refuse()?;
        }
        if self.files.is_empty() {
            return Ok(None);
        }

        let loaded = if paths.is_empty() {
            Loaded::default()
        } else {
            load_to_copy(&paths, &self.variables, context)?
        };
        let mut declared =
            DeclaredCluster::from_files(&loaded).map_err(|mistakes| report(mistakes, context))?;
        if let Some(declared) = &mut declared {
            set_option::resolve(&mut declared.options.set, context)?;
        }
        record_files::check(&loaded).await?;

        let mut passwords = Passwords::new();
        for name in passwords::given(&loaded, context)? {
            match passwords::resolve(&PasswordSource::of(&loaded, &name), &name, context) {
                Ok(password) => drop(passwords.insert(name, password)),
                Err(error) => context.note(format!("{}; `kr dev` generates one", error.message)),
            }
        }
        Ok(Some(ClusterFiles {
            declared,
            loaded,
            paths,
            archives,
            passwords,
            is_new,
            ..ClusterFiles::default()
        }))
    }
}

impl ClusterFiles {
    /// Creates the files for objects that a cluster lacks.
    pub(super) fn from_loaded(loaded: Loaded) -> Self {
        Self { loaded, is_new: true, ..Self::default() }
    }

    /// Looks at the cluster of `kr dev up` before it starts. `is_chosen` is true if the command line has its name.
    pub(super) fn prepare_for(
        &mut self,
        name: &str,
        is_chosen: bool,
        is_fresh: bool,
        context: &mut Context,
    ) -> Result<(), CliError> {
        // The start reports a state that cannot be read.
        let earlier = cluster_directory(context, name).ok().and_then(|dir| dir.state().ok()?);
        self.is_new = is_fresh || earlier.is_none();

        self.has_own_retention =
            earlier.as_ref().is_some_and(|state| has_setting(&state.undeclared_properties(), RETENTION));

        if let Some(file) = earlier.as_ref().and_then(|state| Some(&state.declared.as_ref()?.file)) {
            if self.has_file(file) {
                // A file that has lost its whole section declares no option any more.
                self.declared.get_or_insert_with(|| DeclaredCluster {
                    file: file.clone(),
                    ..DeclaredCluster::default()
                });
            } else if !is_chosen
                && file.exists()
                && self.declared.as_ref().map_or(is_fresh, |own| own.name.is_none())
            {
                let message = format!("cluster \"{name}\" belongs to {}", file.display());
                return Err(CliError::new(Kind::Refused, message)
                    .hint(format!("give this project a name of its own with `dev: {{name: NAME}}`, or take the cluster with --name {name}")));
            } else if self.declared.is_some() {
                context.note(format!("cluster \"{name}\" was last started from {}", file.display()));
            }
        }

        if is_fresh && earlier.is_some() {
            // The cluster could reject the files only after its data is deleted.
            return require_none(check::mistakes(&self.loaded), context);
        }
        self.earlier = earlier;
        Ok(())
    }

    pub(super) fn manifest(&self) -> &Manifest {
        &self.loaded.manifest
    }

    /// Fails if the test data of a new cluster names a topic that is neither in the files nor in `others`.
    pub(super) fn require_topics_of_test_data(&self, others: &[TopicSpec]) -> Result<(), CliError> {
        if !self.is_new || !self.archives.is_empty() {
            return Ok(());
        }

        let Manifest { topics, records, offsets, .. } = &self.loaded.manifest;
        let exists = |name: &String| {
            topics.as_ref().is_some_and(|topics| topics.contains_key(name))
                || others.iter().any(|other| other.name == *name)
                || system_owner(name).is_some()
        };
        let names =
            records.iter().map(|records| &records.topic).chain(offsets.iter().map(|offset| &offset.topic));
        let origins = self.loaded.record_origins.iter().chain(&self.loaded.offset_origins);
        let Some((name, origin)) = names.zip(origins).find(|(name, _)| !exists(name)) else { return Ok(()) };
        Err(file_error(
            origin.key("topic").error(format!("there is no topic \"{name}\"")).hint("list it under topics"),
        ))
    }

    /// Returns true if this real path is one of the files, or is in one of the folders.
    fn has_file(&self, file: &Path) -> bool {
        self.paths.iter().any(|path| path.canonicalize().is_ok_and(|path| file.starts_with(path)))
    }

    /// Returns true if a new cluster gets records with their own timestamps, which may be older than the default retention.
    pub(super) fn needs_endless_retention(&self) -> bool {
        let has_timestamps =
            !self.archives.is_empty() || self.loaded.manifest.records.iter().any(|records| records.is_json);
        self.is_new && has_timestamps && !self.has_own_retention
    }
}
