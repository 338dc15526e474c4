//! Options of a cluster as the user wrote them. An absent option means the existing value, or the default for a new
//! cluster.

pub(crate) mod declared;
pub(crate) mod listen;
pub(crate) mod naming;
pub(crate) mod scram_credential;
pub(crate) mod secure_mode;
pub(crate) mod secure_properties;

use std::collections::BTreeMap;
use std::fmt;
use std::net::IpAddr;
use std::path::PathBuf;
use std::str::FromStr;

use kr_node::Profile;
use kr_os::path::is_reserved;
use serde::{Deserialize, Serialize};

use crate::spec::declared::Declared;
use crate::spec::listen::AdvertisedAddress;
use crate::spec::naming::Naming;
use crate::spec::scram_credential::ScramCredential;
use crate::spec::secure_mode::{CertificateDefect, SecureMode};

/// Maximum number of nodes. They share a process, and the ids of separate controllers start above this number.
pub const MAX_NODES: u32 = 100;

/// Distribution of the controller and broker roles over nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Layout {
    /// The first nodes are both brokers and controllers.
    #[default]
    Combined,
    /// Controllers are separate nodes, with ids from 101.
    Separate,
}

/// Request to run a cluster with or without a schema registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RegistryChoice {
    /// No registry.
    Off,
    /// A registry on the port that it has, or on a free one.
    On,
    /// A registry on this port.
    OnPort(u16),
}

impl RegistryChoice {
    /// Returns the new value of [`State::registry_port`](crate::State::registry_port).
    pub(crate) fn port(self, before: Option<u16>) -> Option<u16> {
        match self {
            Self::Off => None,
            Self::On => before.or(Some(0)),
            Self::OnPort(port) => Some(port),
        }
    }
}

/// Cluster that a user requests.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Spec {
    /// Name of the cluster, which selects its directory.
    pub name: String,
    /// Number of brokers.
    pub nodes: Option<u32>,
    /// Number of controllers.
    pub controllers: Option<u32>,
    /// Ids of the brokers, in ascending order. If empty, they start at 1.
    pub node_ids: Vec<i32>,
    /// Ids of the controllers, in ascending order. A broker's id makes that node combined. If empty, the layout decides.
    pub controller_ids: Vec<i32>,
    /// Combined or separate roles.
    pub layout: Option<Layout>,
    /// Number of log directories of each broker.
    pub log_dirs: Option<u32>,
    /// Racks, assigned to the brokers in turn.
    pub racks: Vec<String>,
    /// Port of the first broker; the next brokers have the next ports. 0 selects any free ports.
    pub port: Option<u16>,
    /// Ports of the second and further brokers of a new cluster, instead of the next ones. 0 selects a free port.
    pub further_ports: Vec<u16>,
    /// Port of the first controller, if it is free; the others take the next free ones.
    pub controller_port: Option<u16>,
    /// Address on which brokers listen in addition to 127.0.0.1 and ::1. Applies to this run only.
    pub listen: Option<IpAddr>,
    /// Address for clients that do not connect through 127.0.0.1 or ::1. Applies to this run only.
    pub advertise: Option<AdvertisedAddress>,
    /// Profile, which selects the timeouts.
    #[serde(with = "is_real")]
    pub profile: Option<Profile>,
    /// Kafka properties of every node.
    pub properties: BTreeMap<String, String>,
    /// Kafka properties of single nodes, by node id. They override those of every node.
    pub node_properties: BTreeMap<i32, BTreeMap<String, String>>,
    /// Feature levels of a new cluster, including `metadata.version`. Level 1 of `kraft.version` gives it a dynamic
    /// quorum.
    pub feature_levels: BTreeMap<String, i16>,
    /// Way in which clients log in.
    pub secure: Option<SecureMode>,
    /// Deliberate defect of the brokers' certificate. Applies to this run only.
    pub wrong_certificate: Option<CertificateDefect>,
    /// True if the nodes allow everything and record the ACLs that it needs. Applies to this run only.
    pub learn_acls: bool,
    /// Schema registry.
    pub registry: Option<RegistryChoice>,
    /// True if the data is deleted when the cluster ends. Only a new cluster can be ephemeral.
    pub ephemeral: bool,
    /// Request to delete existing data before the start, with the way in which the user has selected the cluster. The nodes
    /// and settings stay, unless they come from a snapshot.
    pub fresh: Option<Naming>,
    /// True if an existing cluster keeps no properties, ports, racks, profile or registry of its earlier runs.
    pub replaces_settings: bool,
    /// SCRAM credentials of a new cluster.
    pub scram_credentials: Vec<ScramCredential>,
    /// Topics to create if they do not exist.
    pub topics: Vec<TopicSpec>,
    /// Metadata snapshot that a new cluster begins with: its brokers, racks, topics, configurations, users, ACLs and
    /// quotas.
    pub metadata: Option<PathBuf>,
    /// Id of a new cluster. It counts as a copy, because another cluster may have the same id.
    pub copy_of: Option<String>,
    /// Options that come from a cluster file. They replace those of an earlier one.
    pub declared: Option<Declared>,
}

impl Spec {
    /// Returns the options for a cluster with this name and defaults for everything else.
    pub fn named(name: impl Into<String>) -> Self {
        Self { name: name.into(), ..Self::default() }
    }
}

/// Topic to create: `NAME[:PARTITIONS[:REPLICATION_FACTOR]]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicSpec {
    /// Name of the topic.
    pub name: String,
    /// Number of partitions; absent for the cluster's default.
    pub partitions: Option<i32>,
    /// Number of replicas per partition; absent for the cluster's default.
    pub replication_factor: Option<i16>,
    /// `cleanup.policy`; absent for the cluster's default. The text form does not have it.
    pub cleanup_policy: Option<String>,
}

/// Error for a topic with invalid syntax.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("topic {0:?} is not NAME[:PARTITIONS[:REPLICATION-FACTOR]]")]
pub struct BadTopic(String);

impl FromStr for TopicSpec {
    type Err = BadTopic;

    fn from_str(text: &str) -> Result<Self, BadTopic> {
        let bad = || BadTopic(text.to_owned());
        let mut parts = text.split(':');
        let name = parts.next().filter(|name| !name.is_empty()).ok_or_else(bad)?.to_owned();
        let partitions = match parts.next() {
            Some(number) => Some(number.parse().ok().filter(|n: &i32| *n > 0).ok_or_else(bad)?),
            None => None,
        };
        let replication_factor = match parts.next() {
            Some(number) => Some(number.parse().ok().filter(|n: &i16| *n > 0).ok_or_else(bad)?),
            None => None,
        };
        if parts.next().is_some() {
            return Err(bad());
        }
        Ok(Self { name, partitions, replication_factor, cleanup_policy: None })
    }
}

impl fmt::Display for TopicSpec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)?;
        let mut numbers = self.partitions.into_iter().chain(self.replication_factor.map(i32::from));
        numbers.try_for_each(|number| write!(f, ":{number}"))
    }
}

/// Serializes an optional profile as an optional flag.
mod is_real {
    use kr_node::Profile;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(super) fn serialize<S: Serializer>(profile: &Option<Profile>, to: S) -> Result<S::Ok, S::Error> {
        profile.map(|profile| profile == Profile::Real).serialize(to)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Profile>, D::Error> {
        let is_real = Option::<bool>::deserialize(from)?;
        Ok(is_real.map(|is_real| if is_real { Profile::Real } else { Profile::Fast }))
    }
}

/// Returns the name of a profile, as in the option `--profile`.
pub fn profile_name(profile: Profile) -> &'static str {
    match profile {
        Profile::Fast => "fast",
        Profile::Real => "real",
    }
}

/// Returns true if the name is valid for a cluster, and thus for a directory and a context.
pub fn is_valid_name(name: &str) -> bool {
    let allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    (1..=64).contains(&name.len())
        && name.chars().all(allowed)
        && !name.starts_with(['.', '-'])
        && !is_reserved(name)
}

/// Returns advice for a name that is not valid.
pub fn name_hint(name: &str) -> &'static str {
    match is_reserved(name) {
        true => "Windows reserves this name for a device, or drops its final dot; choose another one",
        false => "use 1 to 64 letters, digits, dots, dashes and underscores, and begin with no dot or dash",
    }
}

/// Returns the text if it can be the id of a cluster. Kafka generates UUIDs, but accepts other ids.
pub fn parse_cluster_id(text: &str) -> Result<String, String> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.=".contains(c);
    match (1..=64).contains(&text.len()) && text.chars().all(is_allowed) {
        true => Ok(text.to_owned()),
        false => Err("a cluster id has 1 to 64 letters, digits, dots, dashes and underscores".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn topic_takes_one_to_three_parts() {
        let topic = |partitions, replication_factor| TopicSpec {
            name: "orders".to_owned(),
            partitions,
            replication_factor,
            cleanup_policy: None,
        };
        assert_eq!("orders".parse(), Ok(topic(None, None)));
        assert_eq!("orders:6".parse(), Ok(topic(Some(6), None)));
        assert_eq!("orders:6:3".parse(), Ok(topic(Some(6), Some(3))));
        assert_eq!(topic(Some(6), Some(3)).to_string(), "orders:6:3");
        for bad in ["", ":6", "orders:", "orders:0", "orders:six", "orders:6:3:1", "orders:6:-1"] {
            assert!(bad.parse::<TopicSpec>().is_err(), "{bad}");
        }
    }

    #[test]
    fn names_stay_within_one_directory() {
        for good in ["dev", "a", "my-cluster_2.x"] {
            assert!(is_valid_name(good), "{good}");
        }
        for bad in ["", ".", "..", "a/b", "-x", "ü", "a b", &"x".repeat(65)] {
            assert!(!is_valid_name(bad), "{bad}");
        }
    }
}
