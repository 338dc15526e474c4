//! Declarations of an argument, which `#[arg(add = ...)]` attaches to it: its names, and the meaning of `-`.

use clap::builder::{ArgExt, CommandExt};

kr_text::named_enum! {
    /// Names that a cluster or one of its services lists.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Listing {
        /// Topics.
        Topics = "topic",
        /// Partitions, as `TOPIC-NUMBER`.
        Partitions = "partition",
        /// Groups of all types.
        Groups = "group",
        /// Ids of brokers.
        Brokers = "broker",
        /// Ids of brokers and controllers.
        Nodes = "node",
        /// Transactional ids.
        Transactions = "transaction",
        /// Users with credentials, ACLs or quotas.
        Users = "user",
        /// Client ids with quotas.
        ClientIds = "client-id",
        /// Ids of delegation tokens.
        Tokens = "token",
        /// Subscriptions to client metrics.
        Subscriptions = "subscription",
        /// Loggers of the first broker.
        Loggers = "logger",
        /// Subjects of the schema registry.
        Subjects = "subject",
        /// Connectors of Kafka Connect.
        Connectors = "connector",
    }

    /// Returns the name in the file name of the cache.
    pub fn name;
}

/// Names that an argument takes, which the shell completes.
#[derive(Clone, Copy, Debug)]
pub enum Names {
    /// A new name, or another value that cannot be completed.
    FreeText,
    AnyOf(&'static [Names]),
    Listed(Listing),
    Words(&'static [&'static str]),
    /// Names after a fixed text, such as `@leader:`.
    After(&'static str, &'static Names),
    /// Keys of `KEY=VALUE`, and then their values.
    Pairs(&'static Names),
    /// Names that only follow another value of the same command.
    Later(&'static Names),
    Paths,
    /// Words of a command of `kr`.
    Commands,
    Contexts,
    /// Ids of the changes in the journal.
    Changes,
    /// Fields of the items that the command prints.
    Fields,
    DevClusters,
    DevNodes,
    DevRacks,
    DevUsers,
    DevSnapshots,
    TopicConfigs,
    GroupConfigs,
    BrokerConfigs,
    ClientProperties,
    /// Client properties, and the [`OwnProperties`] of the command.
    Properties,
    Quotas,
    Features,
    Releases,
    MetadataVersions,
    AclOperations,
    ResourceTypes,
    /// Operations that a context can protect.
    Operations,
    Apis,
    Errors,
    ChaosFaults,
    ClientFindings,
    DoctorChecks,
    MigrationChecks,
    MigrationPhases,
}

impl ArgExt for Names {}

impl Names {
    pub const TOPICS: Self = Self::Listed(Listing::Topics);
    pub const PARTITIONS: Self = Self::Listed(Listing::Partitions);
    pub const GROUPS: Self = Self::Listed(Listing::Groups);
    pub const BROKERS: Self = Self::Listed(Listing::Brokers);
    pub const NODES: Self = Self::Listed(Listing::Nodes);
    pub const TRANSACTIONS: Self = Self::Listed(Listing::Transactions);
    pub const USERS: Self = Self::Listed(Listing::Users);
    pub const CLIENT_IDS: Self = Self::Listed(Listing::ClientIds);
    pub const TOKENS: Self = Self::Listed(Listing::Tokens);
    pub const SUBSCRIPTIONS: Self = Self::Listed(Listing::Subscriptions);
    pub const LOGGERS: Self = Self::Listed(Listing::Loggers);
    pub const SUBJECTS: Self = Self::Listed(Listing::Subjects);
    pub const CONNECTORS: Self = Self::Listed(Listing::Connectors);

    /// Users, with or without their type.
    pub const PRINCIPALS: Self = Self::AnyOf(&[Self::USERS, Self::After("User:", &Self::USERS)]);

    /// Resources that ACLs apply to, as `TYPE:NAME`.
    pub const ACL_RESOURCES: Self = Self::AnyOf(&[
        Self::Words(&["cluster"]),
        Self::After("topic:", &Self::TOPICS),
        Self::After("group:", &Self::GROUPS),
        Self::After("txn:", &Self::TRANSACTIONS),
        Self::After("token:", &Self::TOKENS),
        Self::After("user:", &Self::USERS),
    ]);

    /// Nodes of a local cluster, by id or by role.
    pub const DEV_TARGETS: Self = Self::AnyOf(&[
        Self::DevNodes,
        Self::Words(&["all", "@controller"]),
        Self::After("@leader:", &Self::PARTITIONS),
        Self::After("@follower:", &Self::PARTITIONS),
        Self::After("@coordinator:", &Self::GROUPS),
        Self::After("@rack:", &Self::DevRacks),
    ]);
}

/// Meaning of `-` as the value of an argument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dash {
    /// The names on standard input replace it before the line is parsed.
    PipedNames,
    /// The command gets it unchanged, and may read standard input itself.
    AsTyped,
}

impl ArgExt for Dash {}

/// Keys that the global option `--property` takes for one command. `#[command(add = ...)]` attaches them.
#[derive(Clone, Copy, Debug)]
pub struct OwnProperties(pub &'static [&'static str]);

impl CommandExt for OwnProperties {}

/// Long names of the options with which `--help` of a large command begins, each with a few words.
#[derive(Clone, Copy, Debug)]
pub struct EverydayOptions(pub &'static [(&'static str, &'static str)]);

impl CommandExt for EverydayOptions {}
