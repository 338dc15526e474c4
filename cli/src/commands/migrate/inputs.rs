//! Options that name the inputs of every command that judges a cluster, and the reading of those inputs.

use std::path::PathBuf;

use kr_migrate::checks::ReleaseEvidence;
use kr_migrate::config::Stage;
use kr_migrate::config::effective::encoder_secrets;
use kr_migrate::folder::{is_before_migration, of_stages};
use kr_migrate::inputs::{Inputs, ZooKeeperData, are_final};
use kr_migrate::model::Model;
use kr_migrate::prepared::{Input, OpenFolder, Reach};
use kr_migrate::source::dump::Dump;
use kr_migrate::source::kafka::KafkaNode;
use kr_migrate::source::metadata_log::MetadataLog;
use kr_text::causes::with_causes;

use super::evidence::EvidenceArgs;
use super::folder::{FolderArg, FolderOptions, folder_error};
use super::metadata::MetadataArgs;
use super::properties::{PropertiesArgs, read_nodes_with_note};
use super::runbook::RunbookArgs;
use super::source::{self, HEADING, SourceArgs, TargetArgs};
use super::zookeeper::with_port_hint;
use super::{nodes, sample, waivers};
use crate::commands::prelude::*;

/// Options that name the inputs of the checks.
#[derive(Debug, Args)]
pub struct InputArgs {
    // The first field sees all typed options, before the others have taken theirs.
    #[command(flatten)]
    pub(super) folder: FolderArg,
    /// The folder, after it was resolved into the other fields.
    #[arg(skip)]
    pub(super) open_folder: Option<OpenFolder>,
    /// True if the embedded sample replaces ZooKeeper and the files of the brokers.
    #[arg(skip)]
    uses_embedded_sample: bool,
    #[command(flatten)]
    pub(super) source: SourceArgs,
    #[command(flatten)]
    pub(super) target: TargetArgs,
    #[command(flatten)]
    pub(super) properties: PropertiesArgs,
    #[command(flatten)]
    pub(super) metadata: MetadataArgs,
    #[command(flatten)]
    pub(super) evidence: EvidenceArgs,
    /// Fresh copy of the file on a node's machine, to compare the values that brokers hide; may be repeated
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    #[arg(add = Names::Paths)]
    installed: Vec<String>,
    /// TOML file with accepted findings; see `kr migrate check --help`
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    pub(super) waivers: Option<PathBuf>,
}

impl InputArgs {
    /// Replaces the folder, if there is one, by the arguments that it stands for. Returns those of its runbooks.
    ///
    /// Returns an error if the folder cannot be read.
    pub(super) fn resolve_folder(
        &mut self,
        reach: Reach,
        context: &mut Context,
    ) -> Result<Option<RunbookArgs>, CliError> {
        let Some(FolderOptions { inputs, layout, machines, .. }) = self.folder.resolve(reach, context)?
        else {
            return Ok(None);
        };
        *self = inputs;
        let files = self.open_folder.as_ref().map(|open| open.folder.absolute().display().to_string());
        Ok(files.map(|files| RunbookArgs { layout, files, machines }))
    }

    /// Takes files in place of the folder, as if they were given with `--properties`.
    pub(super) fn use_node_files(&mut self, files: Vec<String>) {
        self.folder.path = None;
        for file in files {
            self.folder.typed.push(Input::Properties, file.clone());
            self.properties.node_files.push(file);
        }
    }

    /// Makes the embedded sample the input.
    ///
    /// Returns a usage error if an input of a real cluster was specified.
    pub(super) fn use_sample(&mut self, context: &mut Context) -> Result<(), CliError> {
        self.uses_embedded_sample = true;
        sample::select(self.folder.typed.names(), context)
    }

    /// Reads all inputs.
    ///
    /// Returns an error if no input was specified, or if one cannot be read.
    pub(super) async fn read(&self, context: &mut Context) -> Result<Inputs, CliError> {
        self.read_besides(None, context).await
    }

    /// Like [`InputArgs::read`], but does not read ZooKeeper again if its data is given.
    pub(super) async fn read_besides(
        &self,
        zookeeper: Option<ZooKeeperData>,
        context: &mut Context,
    ) -> Result<Inputs, CliError> {
        let nodes = match self.open_folder {
            Some(_) => nodes::request_nodes_or_warn(context).await,
            None => nodes::request_nodes(context).await?,
        };
        self.read_rest(nodes, zookeeper, context).await
    }

    /// Reads all inputs besides the given answers of the nodes and data of ZooKeeper.
    ///
    /// Returns the same errors as [`InputArgs::read`].
    pub(super) async fn read_rest(
        &self,
        nodes: Vec<KafkaNode>,
        zookeeper: Option<ZooKeeperData>,
        context: &mut Context,
    ) -> Result<Inputs, CliError> {
        let mut inputs = Inputs { nodes, zookeeper, ..self.read_without_cluster_state(context).await? };
        inputs.has_asked_brokers = nodes::is_named(context);
        // Read ZooKeeper first, so that the log is at least as recent.
        if inputs.zookeeper.is_none() {
            inputs.zookeeper = self.read_zookeeper_if_given(context).await?;
        }
        let has_others = self.metadata.is_given()
            || !inputs.properties.is_empty()
            || !inputs.evidence.is_empty()
            || !inputs.nodes.is_empty();
        if inputs.zookeeper.is_none() && !has_others {
            return Err(source::not_specified());
        }
        if let Some(open) = &self.open_folder {
            open.folder.require_cluster(inputs.model()).map_err(folder_error)?;
        }
        inputs.log = self.read_log(inputs.model(), context).await?;
        inputs.adopt_version_in_use();
        Ok(inputs)
    }

    /// Reads ZooKeeper, if it was specified.
    ///
    /// Returns an error if it cannot be read.
    pub(super) async fn read_zookeeper_if_given(
        &self,
        context: &mut Context,
    ) -> Result<Option<ZooKeeperData>, CliError> {
        let dump = if self.uses_embedded_sample {
            sample::dump()
        } else if self.source.has_tree() {
            match self.source.tree(context).await {
                Ok(dump) => dump,
                Err(error) => return self.without_zookeeper(error, context).map(|()| None),
            }
        } else {
            return Ok(None);
        };
        let model = Model::read(&dump.tree);
        Ok(Some((dump, model)))
    }

    /// Succeeds if ZooKeeper is no longer needed, because the folder's migration has ended. Otherwise returns its `error`.
    fn without_zookeeper(&self, error: CliError, context: &mut Context) -> Result<(), CliError> {
        // Files that cannot be read give no hint, and the first error stays.
        let files = self.properties.read(context).unwrap_or_default();
        if context.ui.migration_folder.is_some() && are_final(&files) {
            return Ok(());
        }
        Err(with_port_hint(error, &files))
    }

    /// Reads the metadata log. The controllers of a folder are asked only during a migration, and may be down.
    async fn read_log(
        &self,
        model: Option<&Model>,
        context: &mut Context,
    ) -> Result<Option<MetadataLog>, CliError> {
        if !self.metadata.is_planned || !self.metadata.is_live() {
            return self.metadata.read_if_given(context).await;
        }
        if model.is_none_or(is_before_migration) {
            return Ok(None);
        }
        Ok(self.metadata.read_if_given(context).await.unwrap_or_else(|error| {
            context.warning(format!("the metadata log was not read: {}", with_causes(&error)));
            None
        }))
    }

    /// Reads all inputs except ZooKeeper, the metadata log and the nodes, for callers that tolerate their outages.
    ///
    /// Returns an error if an input cannot be read.
    pub(super) async fn read_without_cluster_state(&self, context: &mut Context) -> Result<Inputs, CliError> {
        let waivers = self.waivers.as_deref().map(|path| waivers::read(path, context)).transpose()?;
        let properties = match &self.open_folder {
            // The nodes of a Compose project may get their files only after its upgrade.
            Some(open) if open.files.is_empty() => open.sources.clone(),
            Some(open) => of_stages(&open.files, &[Stage::Rollback, Stage::Controllers]),
            None if self.uses_embedded_sample => sample::brokers(),
            None => self.properties.read(context)?,
        };

        let mut settings = self.target.settings(&self.source, context)?;
        // Unless a secret was given, use the password encoder secret of the files if they have exactly one.
        if let ([only], None) = (&encoder_secrets(&properties, None)[..], &settings.password_secret) {
            settings.password_secret = Some(only.clone());
        }

        Ok(Inputs {
            settings,
            properties,
            jaas: self.properties.jaas_files(self.source.zookeeper.zk_jaas.as_deref())?,
            folder: self.open_folder.as_ref().map(OpenFolder::inputs),
            is_sample: self.uses_embedded_sample
                || self.open_folder.as_ref().is_some_and(|open| open.folder.stored.is_sample),
            version: self.target.name().to_owned(),
            evidence: self.evidence.read(context).await?,
            waivers: waivers.unwrap_or_default(),
            installed: read_nodes_with_note(&self.installed, context)?,
            has_asked_brokers: false,
            has_live_properties: false,
            is_finalizing: false,
            zookeeper: None,
            log: None,
            nodes: Vec::new(),
        })
    }
}

/// Uses the settings that the brokers report if no files were given, and notes that.
pub(super) fn use_live_properties(inputs: &mut Inputs, context: &mut Context) {
    inputs.use_live_properties();
    if inputs.has_live_properties {
        context.note("without --properties, the checks use the settings that the brokers report");
    }
}

/// Returns the content of ZooKeeper, or a usage error if it was not specified.
pub(super) fn require_zookeeper(inputs: &Inputs) -> Result<(&Dump, &Model), CliError> {
    inputs.zookeeper.as_ref().map(|(dump, model)| (dump, model)).ok_or_else(source::not_specified)
}

/// Notes the facts that a result takes for granted, unless an answer has named them.
pub(super) fn note_assumptions(inputs: &Inputs, context: &mut Context) {
    if context.wants_answer() {
        return;
    }

    match inputs.facts().release_evidence() {
        ReleaseEvidence::Known => {}
        ReleaseEvidence::Image(image) => {
            context.note(format!("the release is taken from the image {image}; --release overrides it"));
        }
        ReleaseEvidence::None => {
            context.warning("this assumes Kafka 3.9, as the release is unknown; specify it with --release")
        }
    }
    if inputs.folder_has_invented_hosts() {
        context
            .warning("the hosts of the controllers are placeholders; give --voters to `kr migrate prepare`");
    }
}
