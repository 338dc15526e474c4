//! Reasons why the options of a cluster cannot be planned, each with advice for the user.

/// Reason why the requested cluster is not possible.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlanError {
    /// The name is not valid for a directory.
    #[error("cluster name {0:?} is not valid: {hint}", hint = crate::spec::name_hint(.0))]
    Name(String),
    /// The number of nodes is too low or too high.
    #[error("a cluster cannot have {count} {what}; use 1 to {max}")]
    Count {
        /// Kind of node.
        what: &'static str,
        /// Requested number.
        count: u32,
        /// Maximum number.
        max: u32,
    },
    /// The new cluster could not create a requested topic.
    #[error("cannot create topic {name:?}: {reason}")]
    Topic {
        /// Name of the topic.
        name: String,
        /// Description of the problem.
        reason: String,
    },
    /// The number of brokers would decrease. Brokers hold data, so they are never removed this way.
    #[error("cluster \"{name}\" has {has} brokers; this number cannot be reduced to {wanted}")]
    Shrink {
        /// Name of the cluster.
        name: String,
        /// Current number of brokers.
        has: usize,
        /// Requested number of brokers.
        wanted: u32,
    },
    /// The number of log directories would decrease. They hold data, so they are never removed this way.
    #[error(
        "the brokers of cluster \"{name}\" have {has} log directories; this number cannot be reduced to {wanted}"
    )]
    LogDirs {
        /// Name of the cluster.
        name: String,
        /// Current number of log directories of a broker.
        has: u32,
        /// Requested number of log directories.
        wanted: u32,
    },
    /// The controllers would change, which is possible only while the cluster runs.
    #[error("cluster \"{name}\" has {has}; `kr dev up` cannot change its quorum")]
    Quorum {
        /// Name of the cluster.
        name: String,
        /// Description of the current quorum.
        has: String,
    },
    /// The ports would change, but the brokers would still advertise an old one.
    #[error("cannot move cluster \"{name}\" to other ports: advertised.listeners names its port {port}")]
    AdvertisedPort {
        /// Name of the cluster.
        name: String,
        /// Advertised port.
        port: u16,
    },
    /// The racks would change. They are fixed when the broker is created.
    #[error("the racks of cluster \"{name}\" cannot be changed after it was created")]
    Racks {
        /// Name of the cluster.
        name: String,
    },
    /// The way in which clients log in would change. The first users are created with the cluster.
    #[error("cluster \"{name}\" was created {has}; this cannot be changed")]
    SecureMode {
        /// Name of the cluster.
        name: String,
        /// Description of the current mode.
        has: String,
    },
    /// A wrong certificate was requested, but the cluster has no generated one.
    #[error("--wrong-certificate needs a cluster with --secure")]
    WrongCertificateWithoutSecure,
    /// A metadata snapshot was given, but the cluster already exists.
    #[error("cluster \"{name}\" exists; only a new cluster can start from a metadata snapshot")]
    Metadata {
        /// Name of the cluster.
        name: String,
    },
    /// An option conflicts with the content of the metadata snapshot.
    #[error("the metadata snapshot defines the brokers and the feature levels; leave out {0}")]
    ConflictsWithMetadata(&'static str),
    /// An option applies only to a new cluster, and the existing one differs.
    #[error("cannot apply {option}: cluster \"{name}\" exists{has}")]
    OnlyWhenNew {
        /// Name of the cluster.
        name: String,
        /// Option with its value.
        option: String,
        /// Current value: a phrase that starts with a space.
        has: String,
    },
    /// A cluster file differs from its cluster in something that is fixed when a cluster is created.
    #[error("cluster \"{name}\" has {has}, but the file means {wanted}; this change needs --fresh")]
    NeedsFresh {
        /// Name of the cluster.
        name: String,
        /// Current value.
        has: String,
        /// Value of the file, or the default if it has none.
        wanted: String,
        /// True if the difference is the number of controllers, which the file may not state.
        is_of_controllers: bool,
    },
    /// A cluster file has a property that could open the cluster to the network, or delete data.
    #[error("a file cannot set {0}")]
    NotForFiles(String),
    /// Options contradict each other, or a feature level is not possible.
    #[error("{0}")]
    Conflict(String),
    /// A property is set for a node that the cluster does not have.
    #[error("cannot set properties of node {id}: the nodes are {nodes}")]
    NoSuchNode {
        /// Id in the option.
        id: i32,
        /// Ids that exist.
        nodes: String,
    },
    /// A property of the listeners or the authorizer is set for a single node.
    #[error("property {0} must be the same on all nodes")]
    SharedProperty(String),
    /// A property that is mistyped, or that belongs to a plugin or another release of Kafka.
    #[error("`kr dev` does not support the broker property \"{0}\"")]
    UnknownProperty(String),
    /// The cluster sets this property for each node itself.
    #[error("the cluster sets property {name} of each node itself; use {option}")]
    OwnProperty {
        /// Name of the property.
        name: String,
        /// Option of `kr dev up` that influences the property.
        option: &'static str,
    },
    /// The value of a property is invalid.
    #[error("{reason}")]
    PropertyValue {
        /// Names the property and its value, and describes the error.
        reason: String,
    },
    /// The advertised address may be that of another machine, but the brokers listen only on loopback.
    #[error("the brokers listen only on loopback, but the advertised address is not on loopback")]
    AdvertiseWithoutListen,
    /// The ports would exceed 65535.
    #[error("{count} ports do not fit after {first}")]
    PortRange {
        /// First port.
        first: u16,
        /// Number of ports.
        count: u32,
    },
}

impl PlanError {
    /// Returns true if an option would be valid for a new cluster.
    pub fn is_about_existing_cluster(&self) -> bool {
        matches!(
            self,
            Self::Shrink { .. }
                | Self::LogDirs { .. }
                | Self::Quorum { .. }
                | Self::AdvertisedPort { .. }
                | Self::Racks { .. }
                | Self::SecureMode { .. }
                | Self::Metadata { .. }
                | Self::OnlyWhenNew { .. }
        )
    }

    /// Advice for the user.
    pub fn hint(&self) -> Option<&'static str> {
        match self {
            Self::Shrink { .. } | Self::Quorum { .. } => Some(
                "leave out the option and use `kr dev node` while the cluster runs, or delete its data with --fresh",
            ),
            Self::OnlyWhenNew { option, .. } if option.starts_with("--feature") => {
                Some("leave out the option and use `kr feature upgrade`, or delete its data with --fresh")
            }
            Self::LogDirs { .. }
            | Self::OnlyWhenNew { .. }
            | Self::Racks { .. }
            | Self::SecureMode { .. }
            | Self::Metadata { .. } => {
                Some("leave out the option, use another --name, or delete its data with --fresh")
            }
            Self::NeedsFresh { is_of_controllers: true, .. } => {
                Some("to keep the data, write the current number as `controllers`; to delete it, add --fresh")
            }
            Self::NeedsFresh { .. } => {
                Some("to keep the data, restore the value in the file; to delete it, add --fresh")
            }
            Self::NotForFiles(_) => {
                Some("use `port` and `secure`; for other addresses or logins, use `kr dev up --set`")
            }
            Self::UnknownProperty(_) => Some(
                "list the properties with `kr broker config get 1 --all`; to skip unknown ones as Kafka does, \
                 put the settings into a file for `kr dev up --server-properties FILE`",
            ),
            Self::AdvertisedPort { .. } => {
                Some("use --port N, and name the new ports with --set advertised.listeners=LISTENERS")
            }
            Self::SharedProperty(_) => Some("set it for all nodes with `kr dev up --set KEY=VALUE`"),
            Self::ConflictsWithMetadata(_) | Self::Conflict(_) | Self::NoSuchNode { .. } => None,
            Self::Name(_) | Self::Count { .. } | Self::OwnProperty { .. } | Self::PropertyValue { .. } => {
                None
            }
            Self::WrongCertificateWithoutSecure => Some("add --secure, for example --secure tls"),
            Self::AdvertiseWithoutListen => {
                Some("add --listen 0.0.0.0 for other machines, or --listen 127.0.0.1 for a proxy on this one")
            }
            Self::Topic { .. } => Some("correct --topic; no data was deleted"),
            Self::PortRange { .. } => Some("choose a lower --port, or --port 0 for any free ones"),
        }
    }
}
