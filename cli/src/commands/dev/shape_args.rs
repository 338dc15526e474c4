//! Options that `kr dev up` and `kr dev run` share: the nodes, addresses and settings of a cluster.

use std::collections::BTreeSet;
use std::net::IpAddr;

use kr_devcluster::{
    AdvertisedAddress, Profile, RegistryChoice, Spec, State, TopicSpec, has_setting, parse_cluster_id,
    parse_feature_level, too_few_brokers, without_effect,
};
use kr_kafka::features::{KRAFT_VERSION, METADATA_VERSION, split_name_and_level};
use kr_maps::CollectMap;

use super::cluster_file::ClusterFiles;
use super::foreign_settings::{EXISTING, ForeignSettingsArgs};
use crate::commands::prelude::*;
use crate::inputs::dev_options::section::DeclaredCluster;
use crate::inputs::dev_options::set_option::{self, Property};
use crate::inputs::dev_options::{DeclarableArgs, NODES};
use crate::inputs::selection::brokers::BrokerSet;

/// Property that a cluster from an import or a snapshot sets to a long time, so that it keeps old records.
const RETENTION_CHECK: &str = "log.retention.check.interval.ms";

/// Property with the default retention of topics.
pub(super) const RETENTION: &str = "log.retention.ms";

// Heading in the help.
pub(super) const NETWORK: &str = "Containers and other machines";

/// Nodes, addresses and settings of a cluster.
#[derive(Clone, Debug, Default, Args)]
pub struct ShapeArgs {
    #[command(flatten)]
    pub declarable: DeclarableArgs,

    /// Ids of the brokers, such as 0-2 or 10,20,30 [default: from 1]
    #[arg(long, value_name = "IDS", help_heading = NODES)]
    #[arg(add = Names::FreeText)]
    pub node_ids: Option<BrokerSet>,

    /// Ids of the controllers; one that is also a broker's id makes that node both [default: as --roles decides]
    #[arg(long, value_name = "IDS", help_heading = NODES)]
    #[arg(add = Names::FreeText)]
    pub controller_ids: Option<BrokerSet>,

    /// Id of a new cluster [default: a random one]
    #[arg(long, value_name = "ID", value_parser = parse_cluster_id, allow_hyphen_values = true, conflicts_with = "snapshot")]
    #[arg(help_heading = NODES)]
    #[arg(add = Names::FreeText)]
    pub cluster_id: Option<String>,

    /// Kind of metadata quorum of a new cluster [default: static]
    #[arg(long, value_enum, value_name = "KIND", help_heading = NODES)]
    pub quorum: Option<QuorumArg>,

    /// Level of a feature in a new cluster, such as group.version=0; may be repeated
    #[arg(long = "feature", value_name = "NAME=LEVEL", value_parser = feature_level, help_heading = NODES)]
    #[arg(add = Names::Pairs(&Names::Features))]
    pub features: Vec<(String, i16)>,

    /// Start a new cluster with the nodes, settings and data of a snapshot, on free ports; see `kr dev snapshot`
    #[arg(long, value_name = "SNAPSHOT", help_heading = EXISTING)]
    #[arg(add = Names::DevSnapshots)]
    pub snapshot: Option<String>,

    /// Number of log directories of each broker [default: 1]
    #[arg(long, value_name = "COUNT", help_heading = NODES)]
    pub log_dirs: Option<u32>,

    /// Listen on this address too, for clients in containers and on other machines; 0.0.0.0 is every address.
    /// Without --secure, anyone who can reach the cluster has full access
    #[arg(long, value_name = "ADDRESS", help_heading = NETWORK)]
    pub listen: Option<IpAddr>,

    /// Address that clients from elsewhere connect to, or that of a local proxy if the brokers listen only on loopback. A port
    /// is that of the first broker; the others follow [default: the address that the client connected to]
    #[arg(long, value_name = "HOST[:PORT]", help_heading = NETWORK)]
    #[arg(add = Names::FreeText)]
    pub advertise: Option<AdvertisedAddress>,

    /// Timers: `fast` reacts to failures within milliseconds, `real` uses Kafka's defaults [default: fast]
    #[arg(long, value_enum, value_name = "PROFILE", help_heading = NODES)]
    pub profile: Option<ProfileArg>,

    #[command(flatten)]
    pub foreign: ForeignSettingsArgs,

    /// Create this topic if it does not exist; may be repeated
    #[arg(long = "topic", value_name = "NAME[:PARTITIONS[:RF]]", add = Names::FreeText)]
    pub topics: Vec<TopicSpec>,

    /// Options of the cluster files.
    #[arg(skip)]
    pub of_files: Option<DeclaredCluster>,
}

/// `--quorum`
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum QuorumArg {
    /// The controllers are the voters (kraft.version 0)
    Static,
    /// Voters can be added and removed (kraft.version 1)
    Dynamic,
}

/// `--profile`
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ProfileArg {
    /// React to failures within milliseconds
    Fast,
    /// Use Kafka's default timers
    Real,
}

fn feature_level(text: &str) -> Result<(String, i16), String> {
    let (name, level) = split_name_and_level(text)?;
    Ok((name.to_owned(), parse_feature_level(name, level)?))
}

fn sorted_ids(set: Option<&BrokerSet>) -> Vec<i32> {
    let ids: BTreeSet<i32> = BrokerSet::ids(set.cloned().as_slice()).iter().map(|id| id.0).collect();
    ids.into_iter().collect()
}

/// Says if a cluster with old data deletes it.
pub(super) fn note_retention(state: &State, context: &mut Context) {
    context.status(&match state.properties.contains_key(RETENTION_CHECK) {
        true => format!("retention applies to the old records, because {RETENTION_CHECK} is set"),
        false => format!("retention is paused; to resume it, use --set {RETENTION_CHECK}=5m"),
    });
}

impl ShapeArgs {
    /// Reads the secrets, files and variables that the options refer to.
    pub(super) fn resolve(&mut self, context: &mut Context) -> Result<(), CliError> {
        let levels = self.feature_levels();
        let has_two =
            |(name, level): &&(String, i16)| levels.iter().any(|other| other.0 == *name && other.1 != *level);
        if let Some((name, _)) = levels.iter().find(has_two) {
            return Err(CliError::usage(format!(
                "the options set the feature {name} to two different levels"
            )));
        }
        set_option::resolve(&mut self.declarable.set, context)?;
        self.declarable.set.splice(..0, self.foreign.read(context)?);
        Ok(())
    }

    /// Takes the section `dev` of the files, and adds what their other sections need.
    pub(super) fn add_files(&mut self, files: Option<&ClusterFiles>) -> Result<(), CliError> {
        let Some(files) = files else { return Ok(()) };
        self.of_files.clone_from(&files.declared);
        files.require_topics_of_test_data(&self.topics)?;

        if files.manifest().has_schemas() {
            if self.declarable.registry.choice() == Some(RegistryChoice::Off) {
                return Err(
                    CliError::usage("the section schemas needs a registry").hint("omit --no-schema-registry")
                );
            }
            self.of_files.as_mut().map_or(&mut self.declarable, |file| &mut file.options).registry.turn_on();
        }

        // Otherwise test data would stop loading, or vanish, once it is a week old.
        let given = set_option::of_node(&Vec::from_iter(self.properties().cloned()), None);
        if files.needs_endless_retention() && !has_setting(&given, RETENTION) {
            let endless = Property { node: None, key: RETENTION.to_owned(), value: "-1".to_owned() };
            self.declarable.set.push(endless);
        }
        Ok(())
    }

    /// Returns the properties of the files, and then those of the command line.
    fn properties(&self) -> impl Iterator<Item = &Property> {
        self.of_files.iter().flat_map(|file| &file.options.set).chain(&self.declarable.set)
    }

    /// Adds the options of the files that a specification lacks.
    pub(super) fn with_files(&self, spec: Spec) -> Spec {
        match &self.of_files {
            Some(declared) => spec.with_file(declared.file.clone(), &declared.spec()),
            None => spec,
        }
    }

    fn feature_levels(&self) -> Vec<(String, i16)> {
        let quorum =
            self.quorum.map(|quorum| (KRAFT_VERSION.to_owned(), i16::from(quorum == QuorumArg::Dynamic)));
        let version = self.declarable.metadata_version.map(|level| (METADATA_VERSION.to_owned(), level));
        self.features.iter().cloned().chain(quorum).chain(version).collect()
    }

    /// Returns the specification that the command line gives the cluster with this name.
    pub fn spec(&self, name: &str) -> Spec {
        Spec {
            node_ids: sorted_ids(self.node_ids.as_ref()),
            controller_ids: sorted_ids(self.controller_ids.as_ref()),
            feature_levels: self.feature_levels().into_iter().collect_map(),
            copy_of: self.cluster_id.clone(),
            log_dirs: self.log_dirs,
            listen: self.listen,
            advertise: self.advertise.clone(),
            profile: self.profile.map(|profile| match profile {
                ProfileArg::Fast => Profile::Fast,
                ProfileArg::Real => Profile::Real,
            }),
            topics: self.topics.clone(),
            ..self.declarable.spec(name)
        }
    }

    /// Names the settings of a started cluster that do not have the effect that the user may expect.
    pub(super) fn note_settings(&self, state: &State, context: &mut Context) {
        note_unused_properties(&Vec::from_iter(self.properties().cloned()), context);
        if let Some(warning) = too_few_brokers(&state.properties, state.brokers().count()) {
            context.warning(warning);
        }
        if self.snapshot.is_some() {
            note_retention(state, context);
        }
    }
}

/// Names the properties that the nodes accept but ignore.
pub(super) fn note_unused_properties(properties: &[Property], context: &mut Context) {
    let properties = properties.iter().map(|set| (set.key.clone(), set.value.clone())).collect_map();
    match without_effect(&properties).collect::<Vec<_>>().as_slice() {
        [] => {}
        [name] => context.status(format!("property {name} has no effect here")),
        names => context.status(format!("properties {} have no effect here", names.join(", "))),
    }
}
