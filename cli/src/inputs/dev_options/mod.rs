//! Options of a local cluster that the section `dev` of a cluster file can have too. One definition serves both.

pub mod registry_args;
pub mod section;
pub mod security_args;
pub mod set_option;

use clap::{Args, ValueEnum};
use kr_devcluster::{Layout, Spec, parse_feature_level};
use kr_kafka::features::METADATA_VERSION;
use kr_maps::CollectMap;

use self::registry_args::RegistryArgs;
use self::security_args::SecurityArgs;
use self::set_option::Property;
use crate::declaration::Names;

/// Heading in the help.
pub const NODES: &str = "Nodes and metadata";

/// Nodes, settings, registry and security of a cluster.
#[derive(Clone, Debug, Default, Args)]
pub struct DeclarableArgs {
    /// Number of brokers [default: 3]
    #[arg(short = 'n', long, value_name = "COUNT")]
    pub nodes: Option<u32>,

    /// Number of controllers [default: 3, or 1 with fewer than 3 brokers]
    #[arg(long, value_name = "COUNT", help_heading = NODES)]
    pub controllers: Option<u32>,

    /// Run controllers in the broker nodes, or in nodes of their own [default: combined]
    #[arg(long, value_enum, value_name = "LAYOUT", help_heading = NODES)]
    pub roles: Option<RolesArg>,

    /// Metadata version of a new cluster, such as 3.9 or 4.1-IV1; it also selects the default feature levels [default:
    /// the latest]
    #[arg(long, value_name = "VERSION", value_parser = |text: &str| parse_feature_level(METADATA_VERSION, text))]
    #[arg(help_heading = NODES)]
    #[arg(add = Names::MetadataVersions)]
    pub metadata_version: Option<i16>,

    /// Rack names, assigned to the brokers in turn
    #[arg(long, value_name = "RACK,...", value_delimiter = ',', help_heading = NODES)]
    #[arg(add = Names::FreeText)]
    pub racks: Vec<String>,

    /// Set a Kafka property on every node, or with ID:KEY=VALUE on one; times and sizes may have units, such as 7d or 1Gi; a secret may be env:NAME or
    /// file:PATH; may be repeated
    #[arg(long = "set", value_name = "KEY=VALUE", add = Names::Pairs(&Names::BrokerConfigs))]
    pub set: Vec<Property>,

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

impl DeclarableArgs {
    /// Returns the specification of the cluster with this name.
    pub fn spec(&self, name: &str) -> Spec {
        let nodes = self.set.iter().filter_map(|set| set.node);
        let spec = Spec {
            nodes: self.nodes,
            controllers: self.controllers,
            layout: self.roles.map(|roles| match roles {
                RolesArg::Combined => Layout::Combined,
                RolesArg::Separate => Layout::Separate,
            }),
            feature_levels: self
                .metadata_version
                .map(|level| (METADATA_VERSION.to_owned(), level))
                .into_iter()
                .collect_map(),
            racks: self.racks.clone(),
            properties: set_option::of_node(&self.set, None),
            node_properties: nodes.map(|id| (id, set_option::of_node(&self.set, Some(id)))).collect_map(),
            registry: self.registry.choice(),
            ..Spec::named(name)
        };
        self.security.applied_to(spec)
    }
}
