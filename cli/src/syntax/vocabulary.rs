//! One word for each thing on the command line.
//!
//! Help, completion and the manual show only that word. Its other spellings are accepted wherever the word is, unless a
//! command uses one of them for something else.

use clap::{Arg, Command};

/// Long options, each with its other spellings.
pub const OPTIONS: [(&str, &[&str]); 13] = [
    ("topic", &["topics"]),
    ("exclude-topic", &["exclude-topics"]),
    ("exclude-broker", &["exclude-brokers"]),
    ("partition", &["partitions"]),
    ("transactional-id", &["txn"]),
    ("transaction-timeout", &["txn-timeout"]),
    ("file", &["from-file"]),
    ("include-internal", &["internal"]),
    ("release", &["kafka-release", "release-version"]),
    ("metadata-version", &["target-mv"]),
    ("limit", &["count", "max-messages", "max-requests", "num"]),
    ("where", &["filter"]),
    ("sort-by", &["sort"]),
];

/// Spellings of the verb that removes something. Help shows `remove` beside `add`, and otherwise `delete`.
pub const DELETE: [&str; 3] = ["delete", "remove", "rm"];

/// Makes a command accept the other spellings of its options and of its subcommands.
pub(crate) fn accept_other_spellings(command: Command) -> Command {
    let options: Vec<String> = command.get_arguments().flat_map(long_names).map(str::to_owned).collect();
    let verbs: Vec<String> = command.get_subcommands().flat_map(verb_names).map(str::to_owned).collect();
    let is_free = |taken: &[String], name: &str| !taken.iter().any(|taken| taken == name);
    let command =
        command.mut_args(|arg| match OPTIONS.iter().find(|(word, _)| arg.get_long() == Some(word)) {
            Some((_, others)) => arg.aliases(others.iter().filter(|name| is_free(&options, name))),
            None => arg,
        });
    command.mut_subcommands(|verb| {
        if DELETE.contains(&verb.get_name()) {
            verb.aliases(DELETE.into_iter().filter(|name| is_free(&verbs, name)))
        } else {
            verb
        }
    })
}

/// Returns the long name of an option and its aliases.
pub fn long_names(arg: &Arg) -> impl Iterator<Item = &str> {
    arg.get_long().into_iter().chain(arg.get_all_aliases().unwrap_or_default())
}

fn verb_names(command: &Command) -> impl Iterator<Item = &str> {
    std::iter::once(command.get_name()).chain(command.get_all_aliases())
}
