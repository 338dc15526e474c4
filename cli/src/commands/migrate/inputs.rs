//! The inputs of every command that judges a cluster. With the same options, all of them get the same verdict.

use std::path::PathBuf;

use jiff::Timestamp;
use kr_kafka::properties::Properties;
use kr_migrate::checks::{self, Facts, Verdict, Waiver};
use kr_migrate::config::effective::encoder_secrets;
use kr_migrate::convert::Settings;
use kr_migrate::model::Model;
use kr_migrate::source::dump::Dump;
use kr_migrate::source::kafka::KafkaNode;
use kr_migrate::source::metadata_log::MetadataLog;

use super::evidence::{Evidence, EvidenceArgs};
use super::metadata::MetadataArgs;
use super::properties::PropertiesArgs;
use super::source::{self, HEADING, SourceArgs, TargetArgs};
use super::{nodes, waivers};
use crate::commands::prelude::*;

/// Options that name the inputs of the checks.
#[derive(Debug, Args)]
pub struct InputArgs {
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
    /// TOML file with accepted findings; see `kr migrate check --help`
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    pub(super) waivers: Option<PathBuf>,
}

/// Everything that was read for the checks.
pub(super) struct Inputs {
    /// Planned setup of the controllers.
    pub(super) settings: Settings,
    /// Files of the nodes.
    pub(super) properties: Vec<Properties>,
    /// Content of ZooKeeper, and its parsed model.
    pub(super) zookeeper: Option<(Dump, Model)>,
    /// Metadata log of the controllers.
    pub(super) log: Option<MetadataLog>,
    /// Nodes that responded.
    pub(super) nodes: Vec<KafkaNode>,
    evidence: Evidence,
    waivers: Vec<Waiver>,
}

impl InputArgs {
    /// Reads all inputs.
    ///
    /// Returns an error if no input was specified, or if one cannot be read.
    pub(super) async fn read(&self, context: &mut Context) -> Result<Inputs, CliError> {
        let nodes = nodes::request_nodes(context).await?;
        self.read_with_nodes(nodes, context).await
    }

    /// Reads all inputs besides the given answers of the nodes.
    ///
    /// Returns the same errors as [`InputArgs::read`].
    pub(super) async fn read_with_nodes(
        &self,
        nodes: Vec<KafkaNode>,
        context: &mut Context,
    ) -> Result<Inputs, CliError> {
        let mut inputs = Inputs { nodes, ..self.read_without_cluster_state(context).await? };
        let has_others = self.metadata.is_given()
            || !inputs.properties.is_empty()
            || !inputs.evidence.is_empty()
            || !inputs.nodes.is_empty();
        // Read ZooKeeper first, so that the log is at least as recent.
        if self.source.has_tree() || !has_others {
            let dump = self.source.tree(context).await?;
            let model = Model::read(&dump.tree);
            inputs.zookeeper = Some((dump, model));
        }
        inputs.log = self.metadata.read_if_given(context).await?;
        inputs.adopt_version_in_use();
        Ok(inputs)
    }

    /// Reads all inputs except ZooKeeper, the metadata log and the nodes, for callers that tolerate their outages.
    ///
    /// Returns an error if an input cannot be read.
    pub(super) async fn read_without_cluster_state(&self, context: &mut Context) -> Result<Inputs, CliError> {
        let waivers = self.waivers.as_deref().map(|path| waivers::read(path, context)).transpose()?;
        let properties = self.properties.read(context)?;
        let mut settings = self.target.settings(&self.source, context)?;
        if let ([only], None) = (&encoder_secrets(&properties, None)[..], &settings.password_secret) {
            settings.password_secret = Some(only.clone());
        }
        Ok(Inputs {
            settings,
            properties,
            evidence: Evidence::gather(&self.evidence, context).await?,
            waivers: waivers.unwrap_or_default(),
            zookeeper: None,
            log: None,
            nodes: Vec::new(),
        })
    }
}

impl Inputs {
    /// Replaces the default of `--metadata-version` by the version of the migration that has begun.
    pub(super) fn adopt_version_in_use(&mut self) {
        if self.settings.metadata_version == Settings::default().metadata_version
            && let Some(level) = checks::version_in_use(&self.facts())
        {
            self.settings.metadata_version = level;
        }
    }

    /// Returns the content of ZooKeeper, or a usage error if it was not specified.
    pub(super) fn require_zookeeper(&self) -> Result<(&Dump, &Model), CliError> {
        self.zookeeper.as_ref().map(|(dump, model)| (dump, model)).ok_or_else(source::not_specified)
    }

    /// Returns the model of ZooKeeper, if it was read.
    pub(super) fn model(&self) -> Option<&Model> {
        self.zookeeper.as_ref().map(|(_, model)| model)
    }

    /// Returns the inputs in the form that the checks require.
    pub(super) fn facts(&self) -> Facts<'_> {
        Facts {
            zookeeper: self.zookeeper.as_ref().map(|(dump, model)| (&dump.tree, model)),
            metadata_log: self.log.as_ref(),
            properties: &self.properties,
            nodes: &self.nodes,
            waivers: &self.waivers,
            ..self.evidence.facts(&self.settings, Timestamp::now().as_millisecond())
        }
    }

    /// Runs all checks.
    pub(super) fn verdict(&self) -> Verdict {
        Verdict::of(&self.facts())
    }
}
