//! Options that `kr dev up` and `kr dev run` share: the nodes, addresses and settings of a cluster.

use std::net::IpAddr;

use kr_devcluster::{AdvertisedAddress, Layout, Profile, Spec, TopicSpec, without_effect};

use super::registry_args::RegistryArgs;
use super::security_args::SecurityArgs;
use super::set_option::Property;
use crate::commands::prelude::*;

/// Nodes, addresses and settings of a cluster.
#[derive(Clone, Debug, Default, Args)]
pub struct ShapeArgs {
    /// Number of brokers [default: 3]
    #[arg(short = 'n', long, value_name = "COUNT")]
    pub nodes: Option<u32>,

    /// Number of controllers [default: 3, or 1 with fewer than 3 brokers]
    #[arg(long, value_name = "COUNT")]
    pub controllers: Option<u32>,

    /// Run controllers in the broker nodes, or in nodes of their own [default: combined]
    #[arg(long, value_enum, value_name = "LAYOUT")]
    pub roles: Option<RolesArg>,

    /// Number of log directories of each broker [default: 1]
    #[arg(long, value_name = "COUNT")]
    pub log_dirs: Option<u32>,

    /// Rack names, assigned to the brokers in turn
    #[arg(long, value_name = "RACK,...", value_delimiter = ',')]
    pub racks: Vec<String>,

    /// Listen on this address too, for clients in containers and on other machines; 0.0.0.0 is every address.
    /// Without --secure, anyone who can reach the cluster has full access
    #[arg(long, value_name = "ADDRESS")]
    pub listen: Option<IpAddr>,

    /// Address that clients from elsewhere connect to. A port is that of the first broker; the others follow [default:
    /// the address that the client connected to]
    #[arg(long, value_name = "HOST[:PORT]")]
    pub advertise: Option<AdvertisedAddress>,

    /// Timers: `fast` reacts to failures within milliseconds, `real` uses Kafka's defaults [default: fast]
    #[arg(long, value_enum, value_name = "PROFILE")]
    pub profile: Option<ProfileArg>,

    /// Set a Kafka property on every node; times and sizes may have units, such as 7d or 1Gi; a secret may be env:NAME or
    /// file:PATH; may be repeated
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<Property>,

    /// Create this topic if it does not exist; may be repeated
    #[arg(long = "topic", value_name = "NAME[:PARTITIONS[:RF]]")]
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

/// `--profile`
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ProfileArg {
    /// React to failures within milliseconds
    Fast,
    /// Use Kafka's default timers
    Real,
}

impl ShapeArgs {
    /// Returns the specification of the cluster with this name.
    pub fn spec(&self, name: &str) -> Spec {
        let spec = Spec {
            name: name.to_owned(),
            nodes: self.nodes,
            controllers: self.controllers,
            layout: self.roles.map(|roles| match roles {
                RolesArg::Combined => Layout::Combined,
                RolesArg::Separate => Layout::Separate,
            }),
            log_dirs: self.log_dirs,
            racks: self.racks.clone(),
            listen: self.listen,
            advertise: self.advertise.clone(),
            profile: self.profile.map(|profile| match profile {
                ProfileArg::Fast => Profile::Fast,
                ProfileArg::Real => Profile::Real,
            }),
            properties: self.set.iter().map(|set| (set.key.clone(), set.value.clone())).collect(),
            topics: self.topics.clone(),
            registry: self.registry.choice(),
            ..Spec::default()
        };
        self.security.applied_to(spec)
    }

    /// Names the properties that the nodes accept but ignore.
    pub(super) fn note_unused_properties(&self, context: &mut Context) {
        for name in without_effect(&self.spec("").properties) {
            context.note(&format!("property {name} has no effect here"));
        }
    }
}
