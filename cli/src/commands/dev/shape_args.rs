//! Options that `kr dev up` and `kr dev run` share: the nodes, addresses and settings of a cluster.

use std::collections::BTreeSet;
use std::net::IpAddr;

use kr_devcluster::{
    AdvertisedAddress, Layout, Profile, Spec, State, TopicSpec, parse_cluster_id, parse_feature_level,
    too_few_brokers, without_effect,
};
use kr_kafka::features::{KRAFT_VERSION, METADATA_VERSION, split_name_and_level};
use kr_maps::CollectMap;

use super::cluster_file::ClusterFiles;
use super::foreign_settings::{EXISTING, ForeignSettingsArgs};
use super::registry_args::RegistryArgs;
use super::security_args::SecurityArgs;
use super::set_option::{self, Property};
use crate::commands::prelude::*;
use crate::inputs::selection::brokers::BrokerSet;

/// Property that a cluster from an import or a snapshot sets to a long time, so that it keeps old records.
const RETENTION_CHECK: &str = "log.retention.check.interval.ms";

/// Property with the default retention of topics.
pub(super) const RETENTION: &str = "log.retention.ms";

// Headings in the help.
const NODES: &str = "Nodes and metadata";
pub(super) const NETWORK: &str = "Containers and other machines";

/// Nodes, addresses and settings of a cluster.
#[derive(Clone, Debug, Default, Args)]
pub struct ShapeArgs {
    /// Number of brokers [default: 3]
    #[arg(short = 'n', long, value_name = "COUNT")]
    pub nodes: Option<u32>,

    /// Number of controllers [default: 3, or 1 with fewer than 3 brokers]
    #[arg(long, value_name = "COUNT", help_heading = NODES)]
    pub controllers: Option<u32>,

    /// Run controllers in the broker nodes, or in nodes of their own [default: combined]
    #[arg(long, value_enum, value_name = "LAYOUT", help_heading = NODES)]
    pub roles: Option<RolesArg>,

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

    /// Metadata version of a new cluster, such as 3.9 or 4.1-IV1; it also selects the default feature levels [default:
    /// the latest]
    #[arg(long, value_name = "VERSION", value_parser = |text: &str| parse_feature_level(METADATA_VERSION, text))]
    #[arg(help_heading = NODES)]
    #[arg(add = Names::MetadataVersions)]
    pub metadata_version: Option<i16>,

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

    /// Rack names, assigned to the brokers in turn
    #[arg(long, value_name = "RACK,...", value_delimiter = ',', help_heading = NODES)]
    #[arg(add = Names::FreeText)]
    pub racks: Vec<String>,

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

    /// Set a Kafka property on every node, or with ID:KEY=VALUE on one; times and sizes may have units, such as 7d or 1Gi; a secret may be env:NAME or
    /// file:PATH; may be repeated
    #[arg(long = "set", value_name = "KEY=VALUE", add = Names::Pairs(&Names::BrokerConfigs))]
    pub set: Vec<Property>,

    #[command(flatten)]
    pub foreign: ForeignSettingsArgs,

    /// Create this topic if it does not exist; may be repeated
    #[arg(long = "topic", value_name = "NAME[:PARTITIONS[:RF]]", add = Names::FreeText)]
    pub topics: Vec<TopicSpec>,

    #[command(flatten)]
    pub registry: RegistryArgs,
    #[command(flatten)]
    pub security: SecurityArgs,
}

/// `--roles`
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum RolesArg {
    /// The first nodes are both broker and controller
    Combined,
    /// Controllers run in nodes of their own
    Separate,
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
        set_option::resolve(&mut self.set, context)?;
        self.set.splice(..0, self.foreign.read(context)?);
        Ok(())
    }

    /// Turns off the default retention if the files need that, unless the user sets one. Otherwise test data would stop loading,
    /// or vanish, once it is a week old.
    pub(super) fn keep_old_records(&mut self, files: Option<&ClusterFiles>) {
        let keys = [RETENTION, "log.retention.minutes", "log.retention.hours"];
        let has_retention = self.set.iter().any(|property| keys.contains(&property.key.as_str()));
        if files.is_some_and(ClusterFiles::may_bring_old_records) && !has_retention {
            self.set.push(Property { node: None, key: RETENTION.to_owned(), value: "-1".to_owned() });
        }
    }

    fn feature_levels(&self) -> Vec<(String, i16)> {
        let quorum =
            self.quorum.map(|quorum| (KRAFT_VERSION.to_owned(), i16::from(quorum == QuorumArg::Dynamic)));
        let version = self.metadata_version.map(|level| (METADATA_VERSION.to_owned(), level));
        self.features.iter().cloned().chain(quorum).chain(version).collect()
    }

    /// Returns the specification of the cluster with this name.
    pub fn spec(&self, name: &str) -> Spec {
        let nodes = self.set.iter().filter_map(|set| set.node);
        let spec = Spec {
            name: name.to_owned(),
            nodes: self.nodes,
            controllers: self.controllers,
            layout: self.roles.map(|roles| match roles {
                RolesArg::Combined => Layout::Combined,
                RolesArg::Separate => Layout::Separate,
            }),
            node_ids: sorted_ids(self.node_ids.as_ref()),
            controller_ids: sorted_ids(self.controller_ids.as_ref()),
            feature_levels: self.feature_levels().into_iter().collect_map(),
            copy_of: self.cluster_id.clone(),
            log_dirs: self.log_dirs,
            racks: self.racks.clone(),
            listen: self.listen,
            advertise: self.advertise.clone(),
            profile: self.profile.map(|profile| match profile {
                ProfileArg::Fast => Profile::Fast,
                ProfileArg::Real => Profile::Real,
            }),
            properties: set_option::of_node(&self.set, None),
            node_properties: nodes.map(|id| (id, set_option::of_node(&self.set, Some(id)))).collect_map(),
            topics: self.topics.clone(),
            registry: self.registry.choice(),
            ..Spec::default()
        };
        self.security.applied_to(spec)
    }

    /// Names the settings of a started cluster that do not have the effect that the user may expect.
    pub(super) fn note_settings(&self, state: &State, context: &mut Context) {
        note_unused_properties(&self.set, context);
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
