//! Options that have no effect with or without certain others. Scripts have such lines, so they only get a warning.
//!
//! An option whose loss could do damage does not belong here: its command refuses it.

use clap::ArgMatches;
use clap::parser::ValueSource;

use super::tree;
use crate::args::is_below;

/// Options that have no effect for the same reason.
///
/// Options are named by their ids. In a condition, `ID` means that the option was typed, and `ID=A|B` that it has one of
/// these values, even by default.
struct Rule {
    /// Commands with their subcommands; none for all.
    commands: &'static [&'static str],
    options: &'static [&'static str],
    /// The rule applies only if one of these conditions holds, or if there are none.
    with: &'static [&'static str],
    /// The rule applies only if none of these conditions holds.
    without: &'static [&'static str],
    reason: &'static str,
}

const ANY: Rule = Rule { commands: &[], options: &[], with: &[], without: &[], reason: "" };

const ACL_ADD: Rule = Rule { commands: &["acl add"], ..ANY };
const CONSUME: Rule = Rule { commands: &["consume", "tail", "topic consume"], ..ANY };
const EXPORT: Rule = Rule { commands: &["offset export", "group export"], ..ANY };
const PRODUCE: Rule = Rule { commands: &["produce", "topic produce"], ..ANY };

/// Ways to make `kr consume` print JSON.
const JSON_RECORDS: &[&str] = &["json", "output=json|jsonl", "format=json|jsonl|ndjson"];

const ZOOKEEPER_FILES: &[&str] = &["zk_dump", "zk_data"];

const READS_FILES: &str = "the data of ZooKeeper is read from files";
const NEWEST_RECORDS: &str = "the newest records are printed; for a range, use -o with --until";

/// The first rule that applies to an option gives the reason. Some repeat a `requires` of an option, which clap drops
/// if the required option conflicts with another one of the line.
const RULES: &[Rule] = &[
    Rule { options: &["truncate"], with: JSON_RECORDS, reason: "JSON has whole records", ..CONSUME },
    Rule { options: &["json_values"], without: JSON_RECORDS, reason: "it needs -J", ..CONSUME },
    Rule {
        options: &["no_value", "headers_only"],
        with: &["format"],
        without: JSON_RECORDS,
        reason: "-f selects the fields",
        ..CONSUME
    },
    Rule {
        options: &["output"],
        with: &["json"],
        without: &["output=json|jsonl"],
        reason: "-J selects the format",
        ..CONSUME
    },
    Rule {
        options: &["commit", "no_start_commit", "instance_id"],
        without: &["group"],
        reason: "it needs -g",
        ..CONSUME
    },
    Rule { options: &["ack"], without: &["share"], reason: "it needs --share", ..CONSUME },
    Rule {
        options: &["partitioner"],
        with: &["partitions", "group", "share"],
        reason: "-p or the group selects the partitions",
        ..CONSUME
    },
    Rule {
        commands: &["consume", "topic consume", "decode"],
        options: &["until"],
        with: &["tail"],
        without: &["follow", "sources=__cluster_metadata"],
        reason: NEWEST_RECORDS,
    },
    Rule {
        commands: &["tail"],
        options: &["until"],
        with: &["stops_at_end"],
        without: &["offset", "from_beginning", "latest_per_key", "properties"],
        reason: NEWEST_RECORDS,
    },
    Rule {
        commands: &["decode"],
        options: &["value_message", "key_message", "includes"],
        with: &["sources=__consumer_offsets|__transaction_state|__share_group_state|__cluster_metadata"],
        reason: "it works only with files",
        ..ANY
    },
    Rule {
        options: &["txn_timeout"],
        without: &["txn", "properties"],
        reason: "it needs --transactional-id",
        ..PRODUCE
    },
    Rule {
        options: &["ignore"],
        without: &["json", "format", "properties"],
        reason: "only the input of -J and -f has these fields",
        ..PRODUCE
    },
    Rule { options: &["partitioner"], with: &["partition"], reason: "-p selects the partition", ..PRODUCE },
    Rule {
        options: &["columns", "sort_by", "no_headers"],
        with: &["output=table"],
        without: &["json"],
        reason: "the file of offsets has a fixed form; use -o csv",
        ..EXPORT
    },
    Rule { options: &["csv"], without: &["output=table|csv"], reason: "-o selects the format", ..EXPORT },
    Rule {
        options: &["output"],
        with: &["json"],
        without: &["output=json"],
        reason: "--json selects the format",
        ..EXPORT
    },
    Rule {
        options: &["producer"],
        without: &["topics", "transactional_ids", "idempotent"],
        reason: "it needs --topic or --transactional-id",
        ..ACL_ADD
    },
    Rule {
        options: &["consumer"],
        without: &["topics", "groups"],
        reason: "it needs --topic or --group",
        ..ACL_ADD
    },
    Rule {
        commands: &["acl remove"],
        options: &["all"],
        with: ACL_FILTERS,
        reason: "only the ACLs that match the other options are removed",
        ..ANY
    },
    Rule {
        commands: &["context export"],
        options: &["replace"],
        without: &["out"],
        reason: "it needs --out",
        ..ANY
    },
    Rule {
        commands: &["context add", "context edit"],
        options: &["secrets_to"],
        without: &["ask_password", "sasl_password_stdin", "command_config"],
        reason: "it needs --ask-password, --sasl-password-stdin or --command-config",
        ..ANY
    },
    Rule {
        commands: &["doctor", "migrate check"],
        options: &["fail_on"],
        with: &["list"],
        reason: "--list runs no checks",
        ..ANY
    },
    Rule {
        commands: &["group describe"],
        options: &["section"],
        without: &["output=table|wide"],
        reason: "it selects parts of a table; use --columns",
        ..ANY
    },
    Rule {
        commands: &["topic describe"],
        options: &["all_configs"],
        with: &["sections"],
        without: &["sections=configs"],
        reason: "--section leaves out the configs",
    },
    Rule {
        commands: &["schema show"],
        options: &["columns", "sort_by"],
        with: &["text"],
        reason: "--text prints no table",
        ..ANY
    },
    Rule {
        commands: &["migrate export", "migrate rollback epoch"],
        options: &["zk_jaas"],
        with: ZOOKEEPER_FILES,
        reason: READS_FILES,
        ..ANY
    },
    // The other verbs may write these options into their runbooks.
    Rule {
        commands: &[
            "migrate check",
            "migrate config",
            "migrate export",
            "migrate verify",
            "migrate rollback epoch",
        ],
        options: &["zk_auth", "zk_tls_ca", "zk_tls_cert", "zk_tls_key", "zk_in_flight"],
        with: ZOOKEEPER_FILES,
        reason: READS_FILES,
        ..ANY
    },
    Rule { options: &["columns"], with: &["output=name"], reason: "-o name prints only names", ..ANY },
];

/// Options that make `kr acl remove` leave some ACLs.
const ACL_FILTERS: &[&str] = &[
    "principals",
    "allow",
    "deny",
    "operations",
    "topics",
    "groups",
    "cluster",
    "transactional_ids",
    "tokens",
    "users",
    "types",
    "hosts",
    "producer",
    "consumer",
];

/// Returns a warning for each typed option that has no effect. `matches` has the arguments of the command at `path`.
pub(crate) fn warnings(path: &str, matches: &ArgMatches) -> Vec<String> {
    let mut found: Vec<(&str, &str)> = Vec::new();
    for rule in RULES.iter().filter(|rule| rule.is_for(path) && rule.applies(matches)) {
        for id in rule.options.iter().filter(|id| holds(id, matches)) {
            if found.iter().all(|(known, _)| known != id) {
                found.push((*id, rule.reason));
            }
        }
    }
    if found.is_empty() {
        return Vec::new();
    }

    // Only the tree has the names of options, and it takes time to build.
    let root = tree::full();
    let command = path.split(' ').try_fold(&root, |command, word| command.find_subcommand(word));
    let warning = |(id, reason): (&str, &str)| {
        let arg = command?.get_arguments().find(|arg| arg.get_id() == id)?;
        let name =
            arg.get_long().map(|long| format!("--{long}")).or(arg.get_short().map(|c| format!("-{c}")))?;
        Some(format!("{name} has no effect: {reason}"))
    };
    found.into_iter().filter_map(warning).collect()
}

impl Rule {
    fn is_for(&self, path: &str) -> bool {
        self.commands.is_empty() || self.commands.iter().any(|command| is_below(path, command))
    }

    fn applies(&self, matches: &ArgMatches) -> bool {
        let any = |conditions: &[&str]| conditions.iter().any(|condition| holds(condition, matches));
        (self.with.is_empty() || any(self.with)) && !any(self.without)
    }
}

fn holds(condition: &str, matches: &ArgMatches) -> bool {
    let Some((id, wanted)) = condition.split_once('=') else {
        let is_present = matches.try_contains_id(condition).unwrap_or(false);
        return is_present && matches.value_source(condition) == Some(ValueSource::CommandLine);
    };
    // The name of a format precedes its expression, as in `jsonpath=$.kind`.
    let mut values = matches.try_get_raw(id).ok().flatten().into_iter().flatten();
    values.any(|value| wanted.split('|').any(|name| value.to_string_lossy().split('=').next() == Some(name)))
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use super::*;
    use crate::args::innermost;

    fn warnings_of(line: &str) -> Vec<String> {
        let words: Vec<OsString> = ["kr"].into_iter().chain(line.split(' ')).map(Into::into).collect();
        let (_, matches) = tree::parse(&words).unwrap_or_else(|error| panic!("{line}: {error}"));
        let (path, matches) = innermost(&matches);
        warnings(&path, matches)
    }

    #[test]
    fn rules_name_only_options_of_their_commands() {
        let root = tree::full();
        let leaves = tree::leaves(&root);
        for rule in RULES {
            let commands = leaves.iter().filter(|leaf| rule.is_for(&leaf.path));
            let ids: Vec<&str> = commands
                .flat_map(|leaf| leaf.command.get_arguments())
                .chain(root.get_arguments())
                .map(|arg| arg.get_id().as_str())
                .collect();
            for condition in [rule.options, rule.with, rule.without].concat() {
                let id = condition.split('=').next().unwrap();
                assert!(ids.contains(&id), "{:?} have no option {id}", rule.commands);
            }
        }
    }

    #[test]
    fn option_is_warned_of_only_where_it_has_no_effect() {
        for (line, option, healthy) in [
            ("consume t --truncate 5 --output json", "--truncate", "consume t --truncate 5 --output value"),
            ("tail t --no-value -f %v", "--no-value", "tail t --no-value -f json"),
            ("consume t --json-values", "--json-values", "consume t --json-values --output jsonl"),
            ("offset export g --sort-by offset", "--sort-by", "offset export g --sort-by offset -o csv"),
            ("offset export g --csv -o json", "--csv", "offset export g --csv"),
            ("consume t --tail 5 --until 9", "--until", "consume t -o 4 --until 9"),
            ("consume t -p 0 --commit", "--commit", "consume t -g g --commit"),
            ("acl remove --all -t t", "--all", "acl remove --all --prefix"),
            ("topic list -o name --columns name", "--columns", "topic list -o name --no-headers"),
        ] {
            let warnings = warnings_of(line);
            assert!(
                warnings.len() == 1 && warnings[0].starts_with(&format!("{option} has no effect: ")),
                "{line}"
            );
            assert_eq!(warnings_of(healthy), Vec::<String>::new(), "{healthy}");
        }
    }
}
