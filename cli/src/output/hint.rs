//! Makes the commands in hints act on the cluster that the user meant.
//!
//! A message names a command in backticks, with quoted names and without options that select a cluster. [`Target`] adds
//! these when the message is printed: after `kr -c prod topic delete orders`, the hint `kr undo 7` becomes
//! `kr undo 7 -c prod`.

use std::path::Path;

use kr_devcluster::ClusterDir;
use kr_text::shell::{option, word};
use serde_json::Value;

use crate::args::{GlobalArgs, is_below};
use crate::config::dev_login::{DEFAULT_NAME, NAME_VARIABLE, admin_of};
use crate::config::suggested::{cluster_options, config_option};
use crate::config::{Config, ValueSource};
use crate::declaration::{Declaration, Selects};
use crate::process::environment::Environment;

/// Start of a command in a message.
const START: &str = "`kr ";

/// Options that select a cluster.
const SELECTION: [&str; 5] = ["-b", "--bootstrap-server", "--bootstrap-controller", "-c", "--context"];

/// Options with which a command uses no cluster.
const WITHOUT_CLUSTER: [&str; 4] = ["--help", "--list", "--sample", "--version"];

/// Advice for a command that asks a broker in migration mode about the controllers.
pub(crate) const MIGRATION_HINT: &str =
    "brokers in migration mode do not report the controllers; `kr migrate status DIR` shows them";

/// Fields and columns whose text is written by `kr`. All others may contain data, which must not be changed.
const ADVICE_FIELDS: [&str; 19] = [
    "advice",
    "broker_remedy",
    "condition",
    "detail",
    "evidence",
    "finding",
    "findings",
    "fix",
    "hint",
    "message",
    "next",
    "note",
    "notes",
    "remedy",
    "trouble",
    "warnings",
    "way_back",
    "what to do",
    "why",
];

/// Options that suggested commands need to act on one cluster. Each option follows a blank.
#[derive(Clone, Debug, Default)]
pub(crate) struct Target {
    /// Selects the configuration file.
    config: String,
    /// Select the cluster and the login.
    cluster: String,
    /// Selects the cluster in the verbs of `kr dev`.
    dev: String,
    /// Folder of a migration, which replaces the other options in the verbs of `kr migrate` that take one.
    migration: Option<String>,
}

impl Target {
    /// Returns the target of a command that connects to the selected cluster.
    pub(crate) fn of(global: &GlobalArgs, config: &Config, environment: &Environment) -> Self {
        let chosen = config.context.as_ref();
        // The variable may have been set for this command only.
        let is_from_variable = chosen.is_some_and(|chosen| matches!(chosen.source, ValueSource::Variable(_)))
            && !matches!(config.bootstrap.source, ValueSource::Variable(_) | ValueSource::File(_))
            && global.properties.is_empty();
        let of_variable = if is_from_variable { config.context_name().map(str::to_owned) } else { None };
        let global = GlobalArgs { context: global.context.clone().or(of_variable), ..global.clone() };

        let dev = match chosen.filter(|chosen| chosen.value.is_dev) {
            _ if !global.bootstrap.is_empty() => format!(" {}", option("-b", &global.bootstrap.join(","))),
            Some(chosen) if config.other_data_dir(environment).is_some() => {
                format!(" {}", option("-c", &chosen.value.name))
            }
            Some(chosen) => name_option(chosen.value.cluster(), environment),
            None => String::new(),
        };
        Self { config: config_option(&global), cluster: cluster_options(&global), dev, migration: None }
    }

    /// Returns the target of a verb of `kr dev`. Other commands log in as the administrator, whatever the shell selects.
    pub(crate) fn of_dev_cluster(
        name: &str,
        global: &GlobalArgs,
        config: &Config,
        environment: &Environment,
    ) -> Self {
        Self {
            config: config_option(global),
            cluster: cluster_options(&admin_of(name, global, &config.store, environment)),
            // Unlike the name, the context also finds a cluster in another data directory.
            dev: match &global.context {
                Some(context) => format!(" {}", option("-c", context)),
                None => name_option(name, environment),
            },
            migration: None,
        }
    }

    /// Adds the folder of a migration.
    pub(crate) fn with_migration(self, folder: Option<&Path>) -> Self {
        let operand =
            |path: &str| if path.starts_with('-') { word(&format!("./{path}")) } else { word(path) };
        Self { migration: folder.map(|folder| operand(&folder.to_string_lossy())), ..self }
    }

    /// Returns the options for a command that connects to the cluster.
    pub(crate) fn options(&self) -> String {
        format!("{}{}", self.config, self.cluster)
    }

    /// Adds the options to all commands in backticks.
    pub(crate) fn in_text(&self, text: &str) -> String {
        let mut result = String::with_capacity(text.len());
        let mut rest = text;
        while let Some(at) = rest.find(START) {
            let (before, command) = rest.split_at(at + 1);
            let words = words(command);
            let Some(after) = command[words.join(" ").len()..].strip_prefix('`') else { break };
            result.extend([before, &self.in_pipe(&words), "`"]);
            rest = after;
        }
        result + rest
    }

    /// Adds the options to a command line without backticks.
    pub(crate) fn in_command(&self, command: &str) -> String {
        self.in_pipe(&words(command))
    }

    /// Adds the options to the commands in the advice of an item.
    pub(crate) fn in_item(&self, item: &mut Value) {
        self.in_value(item, false);
    }

    pub(crate) fn in_value(&self, value: &mut Value, is_in_advice: bool) {
        match value {
            Value::String(text) if is_in_advice => *text = self.in_text(text),
            Value::Array(values) => values.iter_mut().for_each(|value| self.in_value(value, is_in_advice)),
            Value::Object(fields) => {
                let with_text = fields.iter_mut().filter(|(_, value)| !value.is_number() && !value.is_null());
                with_text.for_each(|(name, value)| self.in_value(value, is_advice(name)));
            }
            _ => {}
        }
    }

    fn in_pipe(&self, words: &[&str]) -> String {
        let commands = words.split(|word| *word == "|").map(|command| {
            if let Some(command) = self.with_folder(command) {
                return command;
            }
            // Options must come before `--`.
            let end = command.iter().position(|word| *word == "--").unwrap_or(command.len());
            let (own, operands) = command.split_at(end);
            let start = own.join(" ") + &self.missing_options(own);
            [&[start.as_str()], operands].concat().join(" ")
        });
        commands.collect::<Vec<_>>().join(" | ")
    }

    /// Returns a command of `kr migrate` with the folder after its verb, or `None` if it takes no folder.
    fn with_folder(&self, words: &[&str]) -> Option<String> {
        let folder = self.migration.as_deref()?;
        let (selects, length) = find_command(words);
        if selects != Selects::Migration || words.iter().any(|word| WITHOUT_CLUSTER.contains(word)) {
            return None;
        }

        // The name of a gate comes before the folder.
        let has_gate = words[..length].ends_with(&["gate"])
            && words.get(length).is_some_and(|word| !word.starts_with('-'));
        let (verb, rest) = words.split_at(length + usize::from(has_gate));
        let rest = rest.strip_prefix(&["DIR"]).unwrap_or(rest);
        let has_folder = rest.first().is_some_and(|word| *word == "--" || !word.starts_with('-'));
        Some(if has_folder { words.join(" ") } else { [verb, &[folder], rest].concat().join(" ") })
    }

    /// Returns the options that a command takes and does not have yet.
    fn missing_options(&self, words: &[&str]) -> String {
        let has = |options: &[&str]| {
            words.iter().any(|word| options.contains(&word.split_once('=').map_or(*word, |(name, _)| name)))
        };
        if has(&WITHOUT_CLUSTER) {
            return String::new();
        }

        let (selects, _) = find_command(words);
        let selection = match selects {
            Selects::Nothing => return String::new(),
            _ if has(&SELECTION) => "",
            Selects::ConfigFile => "",
            Selects::DevCluster if has(&["--name"]) => "",
            Selects::DevCluster => &self.dev,
            Selects::Cluster | Selects::Migration => &self.cluster,
        };
        let config = if has(&["--config"]) { "" } else { &self.config };
        format!("{config}{selection}")
    }
}

/// Returns what the command at the start of a line selects, and the number of its words, including `kr`.
fn find_command(words: &[&str]) -> (Selects, usize) {
    if words.first() != Some(&"kr") {
        return (Selects::Nothing, 0);
    }

    // An alias or a leading option ends the search, and most commands select a cluster.
    let mut found = (Selects::Cluster, 1);
    for length in 2..=words.len() {
        let Some(selects) = selected_by(&words[1..length].join(" ")) else { break };
        found = (selects, length);
    }
    found
}

/// Returns what a command or a noun selects, or `None` if it does not exist.
fn selected_by(command: &str) -> Option<Selects> {
    if let Some(declaration) = Declaration::find(command) {
        return Some(declaration.selects);
    }

    // A noun such as `kr acl` stands for its verbs if they all connect in one way. `kr dev` only names a part of `kr`.
    let mut verbs =
        Declaration::all().filter(|(path, _)| is_below(path, command)).map(|(_, verb)| verb.selects);
    let first = verbs.next()?;
    let all_connect =
        matches!(first, Selects::Cluster | Selects::Migration) && verbs.all(|other| other == first);
    Some(if all_connect { Selects::Cluster } else { Selects::Nothing })
}

/// Returns true if a field or a column with this name contains advice.
pub(crate) fn is_advice(name: &str) -> bool {
    ADVICE_FIELDS.iter().any(|field| field.eq_ignore_ascii_case(name))
}

/// Returns `--name`, unless no other cluster than the default one can be selected.
fn name_option(name: &str, environment: &Environment) -> String {
    let is_only_cluster = |root: std::path::PathBuf| {
        ClusterDir::all(&root).iter().all(|other| other.dir() == ClusterDir::of(&root, name).dir())
    };
    let is_implied = name == DEFAULT_NAME
        && environment.var(NAME_VARIABLE).is_none_or(|selected| selected == name)
        && environment.clusters_dir().is_none_or(is_only_cluster);
    if is_implied { String::new() } else { format!(" {}", option("--name", name)) }
}

/// Returns the words up to the end of the text or the first backtick outside quotes. They keep their quotes.
fn words(command: &str) -> Vec<&str> {
    let mut words = Vec::new();
    let mut start = 0;
    let mut is_quoted = false;
    let mut chars = command.char_indices();
    while let Some((at, c)) = chars.next() {
        match c {
            '\'' => is_quoted = !is_quoted,
            '\\' if !is_quoted => _ = chars.next(),
            ' ' | '`' if !is_quoted => {
                words.push(&command[start..at]);
                start = at + 1;
                if c == '`' {
                    return words;
                }
            }
            _ => {}
        }
    }
    words.push(&command[start..]);
    words
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn target() -> Target {
        Target { cluster: " -c 'my prod'".to_owned(), dev: " --name test".to_owned(), ..Target::default() }
    }

    #[test]
    fn folder_of_a_migration_follows_the_verb() {
        let target = target().with_migration(Some(Path::new("-a b")));
        for (command, wanted) in [
            ("kr migrate prepare --logs a", "kr migrate prepare './-a b' --logs a"),
            ("kr migrate gate finalize", "kr migrate gate finalize './-a b'"),
            ("kr migrate prepare DIR", "kr migrate prepare './-a b'"),
            ("kr migrate check other", "kr migrate check other"),
            ("kr migrate check --list", "kr migrate check --list"),
            ("kr wait", "kr wait -c 'my prod'"),
        ] {
            assert_eq!(target.in_command(command), wanted);
        }
    }

    #[test]
    fn each_command_gets_the_options_that_select_its_cluster() {
        for (hint, wanted) in [
            ("see `kr doctor` or `kr pulse`", "see `kr doctor -c 'my prod'` or `kr pulse -c 'my prod'`"),
            ("`kr group describe -- -x`", "`kr group describe -c 'my prod' -- -x`"),
            (r"`kr group lag 'a`b'\'' -- -c '`", r"`kr group lag 'a`b'\'' -- -c ' -c 'my prod'`"),
            ("`kr export | sort | kr apply -`", "`kr export -c 'my prod' | sort | kr apply - -c 'my prod'`"),
            ("`kr group lag 'a | kr b'`", "`kr group lag 'a | kr b' -c 'my prod'`"),
            ("`kr acl`", "`kr acl -c 'my prod'`"),
            ("`kr context doctor`", "`kr context doctor -c 'my prod'`"),
            ("`kr dev heal`", "`kr dev heal --name test`"),
            ("`kr migrate status`", "`kr migrate status -c 'my prod'`"),
        ] {
            assert_eq!(target().in_text(hint), wanted);
            assert_eq!(target().in_text(wanted), wanted);
        }
        for hint in [
            "`kr dev` has",
            "`kr dev up --name a`",
            "`kr wait --help`",
            "`kr topic list -b a:1`",
            "`kr topic list -c=-x`",
            "`kr context add`",
            "`kr dev import a`",
            "`kr dev snapshot`",
            "`kr journal`",
            "`kr migrate`",
            "`kr topic",
            "kr doctor",
        ] {
            assert_eq!(target().in_text(hint), hint);
        }
    }

    #[test]
    fn properties_are_repeated_unless_they_may_contain_a_secret() {
        let properties =
            ["bootstrap.servers=a:1", "sasl.password=env:P", "ssl.key.password=cmd:echo s", "token=s"];
        let global = GlobalArgs { properties: properties.map(str::to_owned).into(), ..GlobalArgs::default() };
        assert_eq!(
            cluster_options(&global),
            " -X bootstrap.servers=a:1 -X sasl.password=env:P -X ssl.key.password=prompt:"
        );
    }

    #[test]
    fn names_and_values_of_items_stay_as_they_are() {
        let mut item =
            json!({"group": "`kr pulse`", "findings": [{"value": "`kr pulse`", "next": ["`kr pulse`"]}]});
        target().in_item(&mut item);
        let finding = json!({"value": "`kr pulse`", "next": ["`kr pulse -c 'my prod'`"]});
        assert_eq!(item, json!({"group": "`kr pulse`", "findings": [finding]}));
    }
}
