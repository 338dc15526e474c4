//! The kinds of input that a check can need, and the options that provide them.

/// Input of a check. With "or", either input is enough.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Input {
    /// The tree in ZooKeeper.
    ZooKeeper,
    /// The metadata log of the controllers.
    MetadataLog,
    /// Properties files of the nodes.
    Properties,
    /// Properties files of planned controllers.
    ControllerProperties,
    /// The tree or the files.
    ZooKeeperOrProperties,
    /// The metadata log or controllers that answer.
    MetadataLogOrControllers,
    /// Files of controllers or controllers that answer.
    PropertiesOrControllers,
    /// Log directories of formatted controllers or controllers that answer.
    DisksOrControllers,
    /// Log directories on a disk.
    Disks,
    /// Log directories, on a disk or as reported by a broker.
    DisksOrNodes,
    /// Mounted file systems of a broker's machine.
    Mounts,
    /// Kafka's nodes.
    Nodes,
    /// Release of the nodes, from any source.
    Release,
    /// Exact patch release of the nodes.
    PatchRelease,
    /// ZooKeeper's servers.
    ZkServers,
    /// The nodes' logs.
    Logs,
    /// Scripts, runbooks, alert rules, dashboards.
    Texts,
    /// Certificates of controllers.
    Certificates,
}

impl Input {
    /// Name for messages.
    pub fn name(self) -> &'static str {
        match self {
            Self::ZooKeeper => "the ZooKeeper tree",
            Self::MetadataLog => "the controllers' metadata log",
            Self::Properties => "the nodes' server.properties",
            Self::ControllerProperties => "the planned controllers' server.properties",
            Self::ZooKeeperOrProperties => "the ZooKeeper tree or the nodes' server.properties",
            Self::MetadataLogOrControllers => "the controllers' metadata log or their addresses",
            Self::PropertiesOrControllers => "the controllers' server.properties or their addresses",
            Self::DisksOrControllers => "a controller's log directory or its address",
            Self::Disks => "a broker's log directories",
            Self::DisksOrNodes => "a broker's log directories or the brokers' addresses",
            Self::Mounts => "a broker's log directories, read on its machine",
            Self::Nodes => "the brokers' addresses",
            Self::Release => "the release of Kafka, the nodes' logs or their addresses",
            Self::PatchRelease => "the release of Kafka or the nodes' logs",
            Self::ZkServers => "the addresses of ZooKeeper's servers",
            Self::Logs => "the nodes' logs",
            Self::Texts => "scripts, alert rules and dashboards",
            Self::Certificates => "the controllers' certificates",
        }
    }

    /// The options of `kr migrate check` that provide this input.
    pub fn options(self) -> &'static str {
        match self {
            Self::ZooKeeper => "--zookeeper or --zk-data",
            Self::MetadataLog => "--controllers or --metadata-dir",
            Self::Properties | Self::ControllerProperties => "--properties",
            Self::ZooKeeperOrProperties => "--zookeeper, --zk-data or --properties",
            Self::MetadataLogOrControllers => "--controllers, --metadata-dir or --bootstrap-controller",
            Self::PropertiesOrControllers => "--properties or --bootstrap-controller",
            Self::DisksOrControllers => "--fs or --bootstrap-controller",
            Self::Disks | Self::Mounts => "--fs",
            Self::DisksOrNodes => "--fs or --bootstrap-server",
            Self::Nodes => "--bootstrap-server",
            Self::Release => "--release, --logs or --bootstrap-server",
            Self::PatchRelease => "--release or --logs",
            Self::ZkServers => "--zk-servers",
            Self::Logs => "--logs",
            Self::Texts => "--scan",
            Self::Certificates => "--certificates",
        }
    }
}
