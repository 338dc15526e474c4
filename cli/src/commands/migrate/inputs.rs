//! The inputs of every command that judges a cluster. With the same options, all of them get the same verdict.

use std::path::PathBuf;

use jiff::Timestamp;
use kr_kafka::finding::Symptom;
use kr_kafka::properties::Properties;
use kr_migrate::checks::{self, Check, Facts, Verdict, Waiver};
use kr_migrate::config::effective::encoder_secrets;
use kr_migrate::config::{ConfigOptions, Files, JaasFiles, Stage, files};
use kr_migrate::convert::Settings;
use kr_migrate::deployment::Deployment;
use kr_migrate::folder::{
    brokers_without_files, changed_by_cluster, fingerprints, has_begun, is_before_migration, of_stages,
};
use kr_migrate::model::Model;
use kr_migrate::runbook::Route;
use kr_migrate::secrets::Mask;
use kr_migrate::source::dump::Dump;
use kr_migrate::source::kafka::KafkaNode;
use kr_migrate::source::metadata_log::MetadataLog;
use kr_text::causes::with_causes;

use super::evidence::{Evidence, EvidenceArgs};
use super::folder::{FolderArg, FolderOptions, OpenFolder, OptionValues, Reach};
use super::metadata::MetadataArgs;
use super::properties::{PropertiesArgs, read_nodes};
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

/// Content of ZooKeeper, and its parsed model.
pub(super) type ZooKeeperData = (Dump, Model);

/// Everything that was read for the checks.
pub(super) struct Inputs {
    /// Planned setup of the controllers.
    pub(super) settings: Settings,
    /// Files of the nodes. With a folder, those of the brokers before the migration and those of the controllers.
    pub(super) properties: Vec<Properties>,
    /// JAAS files of the brokers.
    pub(super) jaas: JaasFiles,
    /// Data of ZooKeeper.
    pub(super) zookeeper: Option<ZooKeeperData>,
    /// Metadata log of the controllers.
    pub(super) log: Option<MetadataLog>,
    /// Nodes that responded.
    pub(super) nodes: Vec<KafkaNode>,
    /// Folder of the migration.
    pub(super) folder: Option<OpenFolder>,
    /// True for the sample cluster, embedded or in a folder.
    pub(super) is_sample: bool,
    /// True if the question is whether the migration can be finalized now.
    pub(super) is_finalizing: bool,
    /// Value of `--metadata-version`.
    version: String,
    installed: Vec<Properties>,
    has_asked_brokers: bool,
    has_live_properties: bool,
    evidence: Evidence,
    waivers: Vec<Waiver>,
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
        let files = self.open_folder.as_ref().map(|open| open.folder.absolute(context).display().to_string());
        Ok(files.map(|files| RunbookArgs { layout, files, machines }))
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
        inputs.require_own_cluster()?;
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
            let tree = self.source.tree(context).await;
            // Files that cannot be read give no hint, and the first error stays.
            tree.map_err(|error| with_port_hint(error, &self.properties.read(context).unwrap_or_default()))?
        } else {
            return Ok(None);
        };
        let model = Model::read(&dump.tree);
        Ok(Some((dump, model)))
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
            context.warn(&format!("warning: the metadata log was not read: {}", with_causes(&error)));
            None
        }))
    }

    /// Reads all inputs except ZooKeeper, the metadata log and the nodes, for callers that tolerate their outages.
    ///
    /// Returns an error if an input cannot be read.
    pub(super) async fn read_without_cluster_state(&self, context: &mut Context) -> Result<Inputs, CliError> {
        let waivers = self.waivers.as_deref().map(|path| waivers::read(path, context)).transpose()?;
        let properties = match &self.open_folder {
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
            folder: self.open_folder.clone(),
            is_sample: self.uses_embedded_sample
                || self.open_folder.as_ref().is_some_and(|open| open.folder.stored.is_sample),
            version: self.target.name().to_owned(),
            evidence: Evidence::gather(&self.evidence, context).await?,
            waivers: waivers.unwrap_or_default(),
            installed: read_nodes(&self.installed, context)?,
            has_asked_brokers: false,
            has_live_properties: false,
            is_finalizing: false,
            zookeeper: None,
            log: None,
            nodes: Vec::new(),
        })
    }
}

impl Inputs {
    /// Uses the settings that the brokers report in place of their files, if no files were given.
    pub(super) fn use_live_properties(&mut self, context: &mut Context) {
        if !self.properties.is_empty() {
            return;
        }
        self.properties = self.live_properties();
        self.has_live_properties = !self.properties.is_empty();
        if self.has_live_properties {
            context.note("note: without --properties, the checks use the settings that the brokers report");
        }
    }

    /// Returns the settings with which the brokers were started, as far as they report them.
    fn live_properties(&self) -> Vec<Properties> {
        self.nodes.iter().filter_map(|node| Some(node.running.as_ref()?.file.clone())).collect()
    }

    /// Returns the way in which the nodes run. The scripts of a folder without overrides do not use Compose.
    pub(super) fn deployment(&self) -> Deployment {
        if self.folder.as_ref().is_some_and(|open| open.folder.has_overrides()) {
            Deployment::Compose
        } else {
            Deployment::from_nodes(&self.properties)
        }
    }

    /// Returns the way of the cluster to Kafka 4.
    pub(super) fn route(&self) -> Route {
        let facts = self.facts();
        let reported = self.live_properties();
        let known = [facts.sources, facts.properties, &reported].into_iter().find(|files| !files.is_empty());
        Route::of(&Facts { properties: known.unwrap_or_default(), ..facts })
    }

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
            jaas: &self.jaas,
            sources: self.folder.as_ref().map_or(&[], |open| &open.sources),
            installed: &self.installed,
            has_asked_brokers: self.has_asked_brokers,
            has_live_properties: self.has_live_properties,
            waivers: &self.waivers,
            is_finalizing: self.is_finalizing,
            ..self.evidence.facts(&self.settings, Timestamp::now().as_millisecond())
        }
    }

    /// Runs all checks.
    pub(super) fn verdict(&self) -> Verdict {
        self.verdict_of(&checks::all().collect::<Vec<_>>(), None)
    }

    /// Runs these checks. Without a folder, they also judge the files that `kr migrate config` would write: the given
    /// ones, or those with proposed controllers.
    pub(super) fn verdict_of(&self, checks: &[&'static Check], derived: Option<&Files>) -> Verdict {
        if let Some(open) = &self.folder {
            let now = self.derive(&open.sources, &open.folder.stored.options);
            let unfinished = &now.as_ref().map(|now| now.unfinished(&open.files)).unwrap_or_default();
            let facts = Facts { outdated: &self.outdated(open, now.as_ref()), unfinished, ..self.facts() };
            return Verdict::of_phases(&facts, &open.files, checks)
                .with_origins(&open.origins(self.model()), &self.waivers);
        }
        match derived.cloned().or_else(|| self.derive(&self.properties, &OptionValues::default())) {
            // The sample takes no further inputs, so its skipped checks are shown like those of a folder.
            Some(files) => Verdict {
                has_all_phases: self.is_sample,
                ..Verdict::with_derived(
                    &Facts { unfinished: &files.unfinished(&[]), ..self.facts() },
                    &files.phase_files(),
                    checks,
                )
            },
            None => Verdict::before_upgrade(&self.facts(), checks)
                .unwrap_or_else(|| Verdict::of_checks(&self.facts(), checks.iter().copied())),
        }
    }

    /// Returns true if the folder has proposed controllers, although it knows no host for them.
    pub(super) fn folder_has_invented_hosts(&self) -> bool {
        let files =
            self.folder.as_ref().and_then(|open| self.derive(&open.sources, &open.folder.stored.options));
        files.is_some_and(|files| files.has_invented_hosts)
    }

    /// Prints the next step in the repair of the sample. Prints nothing for a real cluster.
    pub(super) fn suggest_repair_of_sample(&self, context: &mut Context) {
        if self.is_sample {
            context.note(&sample::repair_hint(self.folder.as_ref().map(|open| open.folder.path.as_path())));
        }
    }

    /// Returns an error if ZooKeeper belongs to another cluster than the folder.
    pub(super) fn require_own_cluster(&self) -> Result<(), CliError> {
        self.folder.as_ref().map_or(Ok(()), |open| open.folder.require_cluster(self.model()))
    }

    /// Generates the files of all phases. Returns `None` if that is impossible, or if the migration has begun.
    fn derive(&self, sources: &[Properties], options: &OptionValues) -> Option<Files> {
        if self.has_live_properties || self.log.is_some() || has_begun(sources, self.model()) {
            return None;
        }
        let options = ConfigOptions {
            controllers: options
                .get("voters")
                .iter()
                .flat_map(|list| list.split(','))
                .flat_map(str::parse)
                .collect(),
            directory: options.get("controller-dir").first().cloned(),
            version: self.version.clone(),
            model: self.model(),
            password_secret: self.settings.password_secret.clone(),
            jaas: self.jaas.clone(),
        };
        files(sources, &options, &Mask::default()).ok()
    }

    /// Returns the reasons why the folder is out of date, including those that the cluster shows.
    fn outdated(&self, open: &OpenFolder, now: Option<&Files>) -> Vec<Symptom> {
        let stored = &open.folder.stored;
        let mut found = open.outdated.clone();
        let Some(model) = self.model() else { return found };
        found.extend(brokers_without_files(model, &open.files));
        if is_before_migration(model) && fingerprints(&open.sources) == stored.sources {
            found.extend(now.and_then(|now| changed_by_cluster(now, &stored.files)));
        }
        found
    }
}
