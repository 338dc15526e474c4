//! Describes a line of a script for shell completion. The options are those that the script parses.

use std::ffi::OsString;

use clap::{Arg, ArgAction, Command};
use kr_records::console::{Formatter, LineSyntax};

use super::call::take_connection;
use super::options::{KnownOption, ScriptOptions, Value, known_options};
use super::{Invocation, cluster, configs};
use crate::args::GlobalArgs;
use crate::declaration::Names;

/// Stands for the word at the cursor. No argument of a process can contain it.
const CURSOR: &str = "\0";

/// Options that select a cluster only inside the image. After `kr`, the scripts refuse them.
const ZOOKEEPER_OPTIONS: [&str; 3] = ["zookeeper", "z", "authorizer-properties"];

const OPERATIONS: [&str; 13] = [
    "All",
    "Alter",
    "AlterConfigs",
    "ClusterAction",
    "Create",
    "CreateTokens",
    "Delete",
    "Describe",
    "DescribeConfigs",
    "DescribeTokens",
    "IdempotentWrite",
    "Read",
    "Write",
];

const GROUP_STATES: [&str; 7] =
    ["Assigning", "CompletingRebalance", "Dead", "Empty", "PreparingRebalance", "Reconciling", "Stable"];

/// Everything that may stand at the cursor.
pub(crate) struct ScriptCompletion {
    /// Options and subcommands of the script. Options with a value have their [`Names`].
    pub(crate) command: Command,
    /// Option whose value is at the cursor, with its dashes.
    pub(crate) open_option: Option<String>,
}

impl Invocation<'_> {
    /// Describes the word `current`, which follows the words of this call. `later` follows the cursor.
    pub(crate) fn completion(&self, current: &str, later: &[OsString]) -> ScriptCompletion {
        let cursor = if current.starts_with('-') { format!("-{CURSOR}") } else { CURSOR.to_owned() };
        let mut line = self.typed_options(&[self.words, &[cursor.as_str().into()], later].concat());
        let open_option = line.option_with_value(&cursor);
        let needs_subcommand = line.operand().is_some_and(|first| first == cursor);

        let mut command = Command::new("kr").disable_help_flag(true).disable_help_subcommand(true);
        // clap would continue `-y` as `-yy`, but scripts do not combine letters.
        let has_letter = current.strip_prefix('-').is_some_and(|rest| rest.starts_with(char::is_alphabetic));
        if has_letter {
            return ScriptCompletion { command, open_option: None };
        }

        // The only work of `kafka-storage` outside the image takes no options.
        let known = if self.script.name == "kafka-storage" { "" } else { self.known() };
        let offered = known_options(known).filter(|option| !ZOOKEEPER_OPTIONS.contains(&option.name));
        command = command.args(offered.map(|option| argument(self.script.name, option, &line)));
        if self.words.is_empty() {
            command = command.args(known_options("help version").map(|option| flag(option.name)));
        }
        if needs_subcommand {
            command = command.subcommands(subcommands(self.script.name).iter().copied().map(Command::new));
        }
        ScriptCompletion { command, open_option }
    }

    /// Returns the options of `kr` with the cluster and the credentials that an incomplete line selects.
    pub(crate) fn selected_cluster(&self) -> GlobalArgs {
        let mut options = self.typed_options(self.words);
        options.rename("admin.config", "command-config");
        match self.script.name {
            "cub" | "kafka-cluster" => options.rename("config", "command-config"),
            // This script takes the ids of brokers there.
            "kafka-reassign-partitions" => drop(options.values("broker-list")),
            _ => {}
        }

        let mut global = self.global.clone();
        // A line with two addresses cannot run, so its names do not matter.
        let _ = take_connection(&mut options, &mut global);
        global
    }

    fn known(&self) -> &'static str {
        self.script.implementation.map_or("", |(known, _)| known)
    }

    fn typed_options(&self, words: &[OsString]) -> ScriptOptions {
        ScriptOptions::parse_incomplete(self.script.name, self.known(), words)
    }
}

fn subcommands(script: &str) -> &'static [&'static str] {
    match script {
        "cub" => cluster::READY_COMMANDS,
        "kafka-cluster" => cluster::COMMANDS,
        "kafka-metadata-quorum" => super::quorum::COMMANDS,
        "kafka-storage" => &["random-uuid"],
        _ => &[],
    }
}

fn flag(name: &'static str) -> Arg {
    let arg = Arg::new(name).action(ArgAction::SetTrue);
    match name.parse::<char>() {
        Ok(letter) => arg.short(letter),
        Err(_) => arg.long(name),
    }
}

fn argument(script: &str, option: KnownOption, line: &ScriptOptions) -> Arg {
    let least = match option.value {
        Value::Never => return flag(option.name),
        Value::Optional => 0,
        Value::Required => 1,
    };
    let names = values_of(script, option.name, line).unwrap_or(Names::FreeText);
    flag(option.name).action(ArgAction::Append).num_args(least..=1).add(names)
}

/// Returns the values of an option, which may depend on the rest of the line. Returns `None` for an unknown option.
fn values_of(script: &str, option: &str, line: &ScriptOptions) -> Option<Names> {
    Some(match (script, option) {
        (_, "topic") if line.has("create") => Names::FreeText,
        (_, "state") if line.has("describe") => Names::FreeText,
        ("kafka-topics", "config") => Names::Pairs(&Names::TopicConfigs),
        ("kafka-reassign-partitions", "broker-list") => Names::BROKERS,
        ("kafka-console-producer", "property" | "reader-property") => {
            Names::Pairs(&Names::Words(&LineSyntax::PROPERTIES))
        }
        (_, "property" | "formatter-property") => Names::Pairs(&Names::Words(&Formatter::PROPERTIES)),
        (_, "entity-name") => entity_kind(line).and_then(names_in_cluster).unwrap_or(Names::FreeText),
        (_, "add-config") => config_keys(line).map_or(Names::FreeText, Names::Pairs),
        (_, "delete-config") => config_keys(line).copied().unwrap_or(Names::FreeText),
        _ => return names_in_cluster(option).or_else(|| fixed_values(option)),
    })
}

fn names_in_cluster(option: &str) -> Option<Names> {
    Some(match option {
        "topic" | "topic-partitions" | "include" | "whitelist" => Names::TOPICS,
        "group" => Names::GROUPS,
        "broker" | "broker-logger" => Names::BROKERS,
        "client-metrics" => Names::SUBSCRIPTIONS,
        "user" => Names::USERS,
        "client" => Names::CLIENT_IDS,
        "transactional-id" => Names::TRANSACTIONS,
        "delegation-token" => Names::TOKENS,
        "principal" | "allow-principal" | "deny-principal" | "user-principal" => {
            Names::After("User:", &Names::USERS)
        }
        _ => return None,
    })
}

fn fixed_values(option: &str) -> Option<Names> {
    const FILES: &str = "command-config config c admin.config producer.config consumer.config from-file \
        path-to-json-file reassignment-json-file topics-to-move-json-file";
    const FREE_TEXTS: &str = "bootstrap-server bootstrap-controller broker-list b C ip allow-host deny-host cluster partition \
        partitions replication-factor replica-assignment max-messages timeout timeout-ms to-offset to-datetime by-duration \
        shift-by throttle replica-alter-log-dirs-throttle formatter key-deserializer value-deserializer topic-id unsafe";
    let is_among = |names: &str| names.split(' ').any(|name| name == option);

    Some(match option {
        "command-property" | "producer-property" | "consumer-property" => {
            Names::Pairs(&Names::ClientProperties)
        }
        "compression-codec" => Names::Words(&["gzip", "lz4", "none", "snappy", "zstd"]),
        "election-type" => Names::Words(&["preferred", "unclean"]),
        "entity-type" => Names::Words(&[
            "broker-loggers",
            "brokers",
            "client-metrics",
            "clients",
            "groups",
            "ips",
            "topics",
            "users",
        ]),
        "isolation-level" => Names::Words(&["read_committed", "read_uncommitted"]),
        "offset" => Names::Words(&["earliest", "latest"]),
        "operation" => Names::Words(&OPERATIONS),
        "request-required-acks" => Names::Words(&["0", "1", "all"]),
        "resource-pattern-type" => Names::Words(&["any", "literal", "match", "prefixed"]),
        "state" => Names::Words(&GROUP_STATES),
        "time" => Names::Words(&["earliest", "earliest-local", "latest", "latest-tiered", "max-timestamp"]),
        "type" => Names::Words(&["classic", "consumer"]),
        _ if is_among(FILES) => Names::Paths,
        _ if is_among(FREE_TEXTS) => Names::FreeText,
        _ => return None,
    })
}

/// Returns the kind of entity that a line of `kafka-configs` selects, such as `topic`.
fn entity_kind(line: &ScriptOptions) -> Option<&'static str> {
    configs::KINDS.into_iter().find(|kind| {
        let has_type = line.option_with_value(&format!("{}s", configs::singular(kind))).as_deref()
            == Some("--entity-type");
        has_type || line.has(kind) || line.has(&format!("{kind}-defaults"))
    })
}

fn config_keys(line: &ScriptOptions) -> Option<&'static Names> {
    Some(match entity_kind(line)? {
        "topic" => &Names::TopicConfigs,
        "broker" => &Names::BrokerConfigs,
        "group" => &Names::GroupConfigs,
        "user" => &Names::AnyOf(&[Names::Quotas, Names::Words(&["SCRAM-SHA-256", "SCRAM-SHA-512"])]),
        _ => &Names::Quotas,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kafka_scripts::SCRIPTS;

    #[test]
    fn every_offered_option_with_a_value_says_how_it_is_completed() {
        for script in SCRIPTS.into_iter().filter(|script| script.name != "kafka-storage") {
            let Some((known, _)) = script.implementation else { continue };
            let line = ScriptOptions::parse_incomplete(script.name, known, &[]);
            for KnownOption { name, value } in known_options(known) {
                let needs_values = value != Value::Never && !ZOOKEEPER_OPTIONS.contains(&name);
                assert!(!needs_values || values_of(script.name, name, &line).is_some(), "{name}");
            }
        }
    }

    #[test]
    fn incomplete_line_selects_the_cluster_as_the_script_would() {
        for (line, address, file) in [
            ("kr -b a:1 kafka-topics --topic", "a:1", None),
            ("kr -b a:1 kafka-topics.sh --wrong -bootstrap=b:2 --config x=1 --topic", "b:2", None),
            ("kr kafka-console-producer --broker-list :2 --producer.config f", "localhost:2", Some("f")),
            ("kr -b a:1 kafka-reassign-partitions --broker-list 1,2", "a:1", None),
            ("kr kafka-cluster cluster-id -b b:2 --config f", "b:2", Some("f")),
        ] {
            let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            let global = Invocation::from_command(&words).unwrap().selected_cluster();
            assert_eq!(global.bootstrap, [address], "{line}");
            assert_eq!(global.command_config, file.map(Into::into), "{line}");
        }
    }
}
