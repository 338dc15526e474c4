//! Table of the kinds of name that each argument takes.

use clap::Arg;

use self::Kind::{After, Later, Listed, Pairs, Words};
use crate::args::is_below;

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

/// Kind of name.
#[derive(Clone, Copy, Debug)]
pub(super) enum Kind {
    Listed(Listing),
    Words(&'static [&'static str]),
    /// Names after a fixed text, such as `@leader:`.
    After(&'static str, &'static Kind),
    /// Keys of `KEY=VALUE`, and then their values.
    Pairs(&'static Kind),
    /// Names that only follow another value of the same command.
    Later(&'static Kind),
    Paths,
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

const TOPICS: Kind = Listed(Listing::Topics);
const PARTITIONS: Kind = Listed(Listing::Partitions);
const GROUPS: Kind = Listed(Listing::Groups);
const BROKERS: Kind = Listed(Listing::Brokers);
const NODES: Kind = Listed(Listing::Nodes);
const TRANSACTIONS: Kind = Listed(Listing::Transactions);
const USERS: Kind = Listed(Listing::Users);
const TOKENS: Kind = Listed(Listing::Tokens);
const LOGGERS: Kind = Listed(Listing::Loggers);
const SUBJECTS: Kind = Listed(Listing::Subjects);

const CONNECTORS: Kind = Listed(Listing::Connectors);

const TARGETS: &[Kind] = &[
    Kind::DevNodes,
    Words(&["all", "@controller"]),
    After("@leader:", &PARTITIONS),
    After("@follower:", &PARTITIONS),
    After("@coordinator:", &GROUPS),
    After("@rack:", &Kind::DevRacks),
];

const RESOURCES: &[Kind] = &[
    Words(&["cluster"]),
    After("topic:", &TOPICS),
    After("group:", &GROUPS),
    After("txn:", &TRANSACTIONS),
    After("token:", &TOKENS),
    After("user:", &USERS),
];

const CONDITIONS: &[Kind] = &[
    Words(&["brokers=", "isr-full", "quorum", "reassign=done"]),
    After("broker=", &BROKERS),
    After("connector=", &CONNECTORS),
    After("feature=", &Kind::Features),
    After("group=", &GROUPS),
    After("isr-full=", &TOPICS),
    After("lag=", &GROUPS),
    After("topic=", &TOPICS),
];

const ENDS: Kind = Words(&["earliest", "latest"]);
const RESET_POSITIONS: &[Kind] = &[ENDS, Words(&["current", "file:"]), After("group:", &GROUPS)];

/// Stands for all commands.
const ANY: &str = "";

/// A command with its subcommands, arguments by option or placeholder, and their names. The first matching row applies.
/// A row without kinds is for arguments that take a new name or free text.
const ARGUMENTS: &[(&str, &[&str], &[Kind])] = &[
    (ANY, &["--context"], &[Kind::Contexts]),
    (ANY, &["--property"], &[Pairs(&Kind::ClientProperties)]),
    (ANY, &["--columns", "--sort-by"], &[Kind::Fields]),
    (ANY, &["--transactional-id"], &[TRANSACTIONS]),
    (ANY, &["--broker", "--leader"], &[BROKERS]),
    (ANY, &["--client-id"], &[Listed(Listing::ClientIds)]),
    (ANY, &["--metadata-version"], &[Kind::MetadataVersions]),
    (ANY, &["--release", "RELEASE"], &[Kind::Releases]),
    (ANY, &["NAME=LEVEL"], &[Pairs(&Kind::Features)]),
    ("acl", &["--token"], &[TOKENS]),
    ("acl", &["--type"], &[Kind::ResourceTypes]),
    ("acl", &["OPERATION"], &[Kind::AclOperations]),
    ("acl", &["RESOURCE"], RESOURCES),
    ("broker", &["ID"], &[BROKERS]),
    ("broker can-stop", &["BROKER"], &[NODES]),
    ("broker config", &["[ID] KEY=VALUE"], &[BROKERS, Pairs(&Kind::BrokerConfigs)]),
    ("broker config", &["[ID] KEY"], &[BROKERS, Kind::BrokerConfigs]),
    ("broker config", &["KEY"], &[Kind::BrokerConfigs]),
    ("broker logger", &["LOGGER"], &[LOGGERS]),
    ("broker logger", &["LOGGER=LEVEL"], &[Pairs(&LOGGERS)]),
    ("client-metrics", &["NAME"], &[Listed(Listing::Subscriptions)]),
    ("connect", &["CONNECTOR", "PATTERN"], &[CONNECTORS]),
    ("context add", &["NAME"], &[]),
    ("context import", &["--name"], &[]),
    ("copy", &["--from", "--to"], &[Kind::Contexts]),
    ("copy", &["--exclude-config"], &[Kind::TopicConfigs]),
    ("copy", &["--as"], &[]),
    ("copy", &["KEY=VALUE"], &[Pairs(&Kind::TopicConfigs)]),
    ("context", &["NAME", "NAMES", "FROM"], &[Kind::Contexts]),
    ("context", &["--protect"], &[Kind::Operations]),
    ("context", &["--unset"], &[Kind::ClientProperties]),
    ("controller", &["ID"], &[NODES]),
    ("dev up", &["--topic"], &[]),
    ("dev run", &["--topic"], &[]),
    ("dev fixture start", &["--topic"], &[]),
    ("dev run", &["--faults"], &[Kind::ChaosFaults]),
    ("dev clients", &["--ignore"], &[Kind::ClientFindings]),
    ("dev partition", &["GROUP"], TARGETS),
    ("dev", &["--name"], &[Kind::DevClusters]),
    ("dev", &["--user", "USER", "PRINCIPAL"], &[Kind::DevUsers]),
    ("dev", &["--set", "--broker-property"], &[Pairs(&Kind::BrokerConfigs)]),
    ("dev", &["API"], &[Kind::Apis]),
    ("dev", &["ERROR"], &[Kind::Errors]),
    ("dev", &["NODE"], &[Kind::DevNodes]),
    ("dev", &["RACK"], &[Kind::DevRacks]),
    ("dev", &["SNAPSHOT"], &[Kind::DevSnapshots]),
    ("dev", &["TARGET"], TARGETS),
    ("decode", &["TOPIC|FILE"], &[Words(&kr_records::decode::TOPICS), Kind::Paths]),
    ("diff", &["FILE|CONTEXT", "OTHER"], &[Kind::Contexts, Kind::Paths]),
    ("doctor", &["--only"], &[Kind::DoctorChecks]),
    ("explain", &["NAME"], &[TOPICS, GROUPS, Listed(Listing::Brokers)]),
    ("group config", &["KEY"], &[Kind::GroupConfigs]),
    ("group config", &["KEY=VALUE"], &[Pairs(&Kind::GroupConfigs)]),
    ("group list", &["PATTERN"], &[GROUPS]),
    ("context", &["--ignore-group"], &[GROUPS]),
    ("context", &["--ignore-topic"], &[TOPICS]),
    ("group list", &["--protocol"], &[Words(&["connect", "consumer", "share", "streams"])]),
    ("group clone", &["FROM", "TO"], &[GROUPS]),
    ("group create", &["--to"], &[ENDS]),
    ("group reset", &["--to"], RESET_POSITIONS),
    ("offset reset", &["--to"], RESET_POSITIONS),
    ("offset list", &["--at"], &[ENDS, Words(&["local", "max-timestamp", "stable", "tiered"])]),
    ("topic trim", &["--to"], &[Words(&["end"])]),
    ("logdir move", &["MOVE"], &[PARTITIONS]),
    ("migrate", &["--name"], &[Kind::DevClusters]),
    ("migrate", &["--only", "--skip"], &[Kind::MigrationChecks]),
    ("migrate gate", &["--without"], &[]),
    ("migrate status", &["--wait"], &[Kind::MigrationPhases]),
    ("quorum", &["--directory-id"], &[]),
    ("quorum", &["ID"], &[NODES]),
    ("quota", &["KEY"], &[Kind::Quotas]),
    ("quota", &["KEY=VALUE"], &[Pairs(&Kind::Quotas)]),
    ("reassign", &["--to"], &[BROKERS]),
    ("token", &["ID"], &[TOKENS]),
    ("topic config", &["TOPIC.. KEY=VALUE.."], &[TOPICS, Later(&Pairs(&Kind::TopicConfigs))]),
    ("topic config", &["KEY"], &[Kind::TopicConfigs]),
    ("topic config", &["OTHER"], &[TOPICS]),
    ("topic create", &["KEY=VALUE"], &[Pairs(&Kind::TopicConfigs)]),
    ("topic list", &["NAME"], &[TOPICS]),
    ("txn", &["--producer-id"], &[]),
    ("txn", &["ID"], &[TRANSACTIONS]),
    ("undo", &["ID"], &[Words(&["last"]), Kind::Changes]),
    ("user", &["NAME"], &[USERS]),
    ("wait", &["CONDITION"], CONDITIONS),
    (ANY, &["--topic", "TOPIC", "TOPICS"], &[TOPICS]),
    (ANY, &["--offset"], &[Words(&["start", "end"])]),
    (ANY, &["--group", "GROUP"], &[GROUPS]),
    (ANY, &["PARTITION"], &[PARTITIONS]),
    (ANY, &["BROKER"], &[BROKERS]),
    (ANY, &["--node", "NODE"], &[NODES]),
    (ANY, &["PRINCIPAL"], &[USERS, After("User:", &USERS)]),
    (ANY, &["--user"], &[USERS]),
    (ANY, &["SUBJECT"], &[SUBJECTS]),
    (ANY, &["SCHEMA"], &[SUBJECTS, Kind::Paths]),
    (ANY, &["FILE", "FILES", "DIR", "DIRS"], &[Kind::Paths]),
];

/// Returns the kinds of name that an argument of a command takes, or `None` if the table has no row for it.
pub(super) fn of(command: &str, arg: &Arg) -> Option<&'static [Kind]> {
    let placeholder = arg.get_value_names().and_then(<[_]>::first);
    let is_named = |name: &&str| match name.strip_prefix("--") {
        Some(long) => arg.get_long() == Some(long),
        None => placeholder.is_some_and(|placeholder| placeholder == name),
    };
    let row = ARGUMENTS
        .iter()
        .find(|(above, names, _)| (*above == ANY || is_below(command, above)) && names.iter().any(is_named));
    row.map(|row| row.2)
}

#[cfg(test)]
mod tests {
    use clap::ValueHint;
    use clap_complete::{ArgValueCandidates, ArgValueCompleter};

    use super::*;
    use crate::parse::tree;

    /// Placeholders of numbers, times, addresses, expressions and other values that are no names.
    const NO_NAMES: &str = "ADDRESS BROKERS BYTES BYTES/S COMMAND CONTROLLERS COUNT DURATION ENDPOINT EXPR FD FIELDS \
        FORMAT FROM=TO HOST[:PORT] INTERVAL MESSAGE MINUTES MS N NAME=REGEX NAME=SUBJECT[@VERSION] NUMBER OFFSET \
        PARTITION:OFFSET PARTITIONS PATH PORT POSITION PREFIXES RACK,... RATE RECORDS REFERENCE REGEX REPLICAS REQUEST \
        SCHEME:REFERENCE SERVERS SHARE SIZE TEXT TIME URL VOTERS CONNECTOR:KEY=REF";

    /// Arguments that take free text, a new name or a generated id, although their placeholder can stand for a name.
    const FREE_TEXT: &[&str] = &[
        "--broker-service",
        "--cluster-id",
        "--controller-ids",
        "--controller-service",
        "--expect-cluster-id",
        "--max-lag",
        "--header",
        "--id",
        "--instance",
        "--instance-id",
        "--key",
        "--member",
        "--node-ids",
        "--press",
        "--rack",
        "--rule",
        "--service-user",
        "--ssh-user",
        "context rename TO",
        "--listen",
        "dev fault remove ID",
        "dev fault wait ID",
        "group regex check PATTERN",
        "key partition KEY",
    ];

    #[test]
    fn every_argument_that_takes_a_name_completes_it() {
        let mut root = tree::full();
        root.build();
        let mut missing = Vec::new();
        for leaf in tree::leaves(&root).iter().filter(|leaf| !leaf.is_hidden) {
            for arg in leaf.command.get_arguments().filter(|arg| arg.get_action().takes_values()) {
                let placeholder =
                    arg.get_value_names().and_then(<[_]>::first).map_or("", |name| name.as_str());
                let name = match arg.get_long() {
                    Some(long) => format!("--{long}"),
                    None => format!("{} {placeholder}", leaf.path),
                };
                let completes = of(&leaf.path, arg).is_some()
                    || !arg.get_possible_values().is_empty()
                    || arg.get_value_hint() == ValueHint::AnyPath
                    || arg.get::<ArgValueCandidates>().is_some()
                    || arg.get::<ArgValueCompleter>().is_some();
                let takes_no_name = NO_NAMES.split(' ').any(|known| known == placeholder)
                    || FREE_TEXT.contains(&name.as_str());
                if !completes && !takes_no_name && !arg.is_hide_set() {
                    missing.push(format!("{}: {name} {placeholder}", leaf.path));
                }
            }
        }
        assert!(missing.is_empty(), "add a row to ARGUMENTS for: {missing:#?}");
    }
}
