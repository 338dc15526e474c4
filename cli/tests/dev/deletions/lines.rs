//! Random command lines of `kr dev`. The commands and options come from the command tree, so new ones take part at once.

use clap::{Arg, Command};
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

pub(super) const CLUSTERS: [&str; 3] = ["dev", "shop", "third"];
pub(super) const SNAPSHOTS: [&str; 2] = ["first", "second"];
/// Directory with the export of a cluster, and a cluster file. Both are in the working directory.
pub(super) const EXPORT: &str = "exported";
pub(super) const CLUSTER_FILE: &str = "topics.yaml";

/// Options that are chosen more often than the others, with their probability.
const FREQUENT_OPTIONS: [(&str, f64); 8] = [
    ("yes", 0.9),
    ("detach", 0.8),
    ("replace", 0.7),
    ("unsafe", 0.7),
    ("delete", 0.4),
    ("fresh", 0.4),
    ("ephemeral", 0.4),
    ("topic", 0.3),
];

/// A command with its options and operands.
#[derive(Debug)]
pub(super) struct Line {
    /// Words after `kr dev`, such as `snapshot save`.
    pub(super) verb: String,
    /// Long names of the options, each with its value.
    options: Vec<(String, Option<String>)>,
    pub(super) operands: Vec<String>,
    /// True if the command acts on one cluster that the user can select.
    pub(super) takes_name: bool,
    /// True if the command runs until it is ended.
    pub(super) is_endless: bool,
}

impl Line {
    pub(super) fn has(&self, option: &str) -> bool {
        self.options.iter().any(|(name, _)| name == option)
    }

    pub(super) fn value(&self, option: &str) -> Option<&str> {
        self.options.iter().find(|(name, _)| name == option)?.1.as_deref()
    }

    /// Returns the words after `kr`.
    pub(super) fn words(&self) -> Vec<String> {
        let mut words: Vec<String> =
            ["dev"].into_iter().chain(self.verb.split(' ')).map(str::to_owned).collect();
        words.extend(self.options.iter().map(|(name, value)| match value {
            Some(value) => format!("--{name}={value}"),
            None => format!("--{name}"),
        }));
        words.extend(self.operands.iter().cloned());
        words
    }

    fn add(&mut self, option: &str, value: &str) {
        if !self.has(option) {
            self.options.push((option.to_owned(), Some(value.to_owned())));
        }
    }
}

/// Generator of command lines.
pub(super) struct Lines {
    verbs: Vec<(String, Command)>,
    /// Options that select the output or the connection. `kr dev list` has no others.
    shared_options: Vec<String>,
    /// Port that another program listens on.
    taken_port: String,
}

impl Lines {
    pub(super) fn new(taken_port: u16) -> Self {
        let mut tree = kr::parse::tree::full();
        tree.build();
        let dev = tree.find_subcommand("dev").expect("the command exists");
        let list = dev.find_subcommand("list").expect("the command exists");
        let shared_options = list.get_arguments().filter_map(Arg::get_long).map(str::to_owned).collect();
        Self { verbs: verbs(dev), shared_options, taken_port: taken_port.to_string() }
    }

    /// Returns a line. Most have a command that starts a cluster or asks for confirmation.
    pub(super) fn random(&self, random: &mut StdRng) -> Line {
        let (verb, command) = self.verbs.choose_weighted(random, |(_, command)| weight(command)).unwrap();
        let mut line = Line {
            verb: verb.clone(),
            options: Vec::new(),
            operands: Vec::new(),
            takes_name: takes(command, "name"),
            is_endless: false,
        };

        let own: Vec<&Arg> = command.get_arguments().filter(|arg| self.is_own(arg)).collect();
        let usual_probability = 1.0 / (own.len() + 5) as f64;
        for arg in own {
            let frequent = FREQUENT_OPTIONS.iter().find(|(name, _)| arg.get_long() == Some(name));
            let probability = frequent.map_or(usual_probability, |(_, probability)| *probability);
            if arg.is_required_set() || random.random_bool(probability) {
                let value = arg.get_action().takes_values().then(|| self.value(arg, random));
                match arg.get_long() {
                    Some(name) => line.options.push((name.to_owned(), value)),
                    None => line.operands.extend(value),
                }
            }
        }

        if line.takes_name && random.random_bool(0.35) {
            line.add(["name", "context"].choose(random).unwrap(), CLUSTERS.choose(random).unwrap());
        }
        keep_small_and_local(&mut line, command);

        let is_foreground = takes(command, "detach") && !line.has("detach");
        line.is_endless = is_foreground || line.has("follow") || ["trace", "run"].contains(&verb.as_str());
        line
    }

    fn is_own(&self, arg: &Arg) -> bool {
        arg.get_long()
            .is_none_or(|name| name != "name" && !self.shared_options.iter().any(|shared| shared == name))
    }

    /// Returns a value for an option or operand. Some of the values let a start fail.
    fn value(&self, arg: &Arg, random: &mut StdRng) -> String {
        if let Some(possible) = arg.get_possible_values().choose(random) {
            return possible.get_name().to_owned();
        }
        let kind = arg.get_value_names().and_then(<[_]>::first).map_or("", |name| name.as_str());
        let values: &[&str] = match kind {
            "SNAPSHOT" => &SNAPSHOTS,
            "DIR" if arg.is_positional() => &[EXPORT],
            "FILE" => &[CLUSTER_FILE, "missing"],
            "PORT" => &["0", &self.taken_port],
            "ADDRESS" | "HOST[:PORT]" => &["127.0.0.1"],
            "COMMAND" => &["true", "false"],
            "DURATION" => &["1ms", "1s"],
            "KEY=VALUE" => &["num.partitions=2", "no.such.property=1"],
            "NAME[:PARTITIONS[:RF]]" => &["extra", "too-wide:1:9"],
            "TOPIC" => &["orders"],
            "NAME=LEVEL" => &["group.version=0"],
            "VERSION" => &["3.9"],
            _ => &["1"],
        };
        (*values.choose(random).unwrap()).to_owned()
    }
}

/// Adds the options for a cluster with one node on free local ports, and for a short wait if it cannot become ready.
fn keep_small_and_local(line: &mut Line, command: &Command) {
    for (option, value) in [("nodes", "1"), ("port", "0")] {
        if takes(command, option) {
            line.add(option, value);
        }
    }
    if line.has("container") {
        line.add("listen", "127.0.0.1");
    }
    // After a timeout of these commands, the cluster would stop during a later step.
    let stops_cluster = ["down", "snapshot restore"].contains(&line.verb.as_str()) || line.has("file");
    if !stops_cluster {
        line.add("timeout", "3s");
    }
}

/// Returns the commands below a noun that have no subcommands, each with the words that lead to it.
fn verbs(noun: &Command) -> Vec<(String, Command)> {
    let mut found = Vec::new();
    for command in noun.get_subcommands().filter(|command| command.get_name() != "help") {
        let name = command.get_name();
        if command.has_subcommands() {
            found.extend(verbs(command).into_iter().map(|(verb, leaf)| (format!("{name} {verb}"), leaf)));
        } else {
            found.push((name.to_owned(), command.clone()));
        }
    }
    found
}

fn weight(command: &Command) -> u32 {
    match command.get_name() {
        "up" => 50,
        _ if takes(command, "detach") || takes(command, "delete") => 20,
        _ if takes(command, "yes") => 6,
        _ => 1,
    }
}

fn takes(command: &Command, option: &str) -> bool {
    command.get_arguments().any(|arg| arg.get_long() == Some(option))
}
