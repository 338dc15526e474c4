//! Translates the names and flags of Apache Kafka's scripts with the table behind `docs/reference/parity.md`.
//!
//! Whole lines of the scripts that `kr` runs are not translated, because replacing flags does not keep their meaning.

use clap::Command;

use super::is_pair;
use super::rules::with_value;
use crate::args::is_below;
use crate::syntax::split_line::{SplitLine, option_in};

const PARITY: &str = include_str!("../../../../docs/reference/parity.tsv");

/// Stands for the value of a flag in the table.
const VALUE: &str = "VALUE";

/// Scripts with the commands that take their flags. The first command of a script replaces its name.
const SCRIPTS: [(&str, &str); 28] = [
    ("acls", "acl"),
    ("broker-api-versions", "cluster api-versions"),
    ("client-metrics", "client-metrics"),
    ("cluster", "cluster"),
    ("configs", "topic config"),
    ("console-consumer", "consume"),
    ("console-consumer", "tail"),
    ("console-producer", "produce"),
    ("consumer-groups", "group"),
    ("delegation-tokens", "token"),
    ("delete-records", "topic trim"),
    ("dump-log", "decode"),
    ("features", "feature"),
    ("get-offsets", "offset list"),
    ("consumer-groups", "offset"),
    ("groups", "group"),
    ("leader-election", "partition leaders elect"),
    ("log-dirs", "logdir"),
    ("metadata-quorum", "quorum"),
    ("producer-perf-test", "perf"),
    ("consumer-perf-test", "perf"),
    ("e2e-latency", "perf"),
    ("reassign-partitions", "reassign"),
    ("replica-verification", "partition verify"),
    ("share-groups", "group"),
    ("streams-groups", "group"),
    ("topics", "topic"),
    ("transactions", "txn"),
];

/// Scripts whose lines are run, and never translated.
const ONLY_RUN: [&str; 9] = [
    "acls",
    "configs",
    "console-consumer",
    "console-producer",
    "consumer-groups",
    "get-offsets",
    "leader-election",
    "reassign-partitions",
    "topics",
];

/// Flags with which these scripts select their action.
const ACTIONS: [&str; 8] =
    ["--add", "--alter", "--create", "--delete", "--describe", "--list", "--remove", "--reset-offsets"];

/// Returns true if a word names a script whose lines are run, and never translated.
pub(crate) fn is_only_run(word: &str) -> bool {
    ONLY_RUN.contains(&script_name(word))
}

/// Points to the script for a line that lacks its full name, such as `kr topics --list` or `kr console-consumer`.
pub(super) fn advice_to_run(root: &Command, line: &SplitLine<'_>) -> Option<String> {
    let first = line.rest.first()?;
    let (script, command) =
        SCRIPTS.iter().filter(|(script, _)| is_only_run(script)).find(|(script, command)| {
            if line.path.is_empty() {
                // A verb may follow, as in `kr consumer-groups list`.
                return script_name(first) == *script
                    && line.rest.get(1).is_none_or(|next| next.starts_with('-'));
            }
            let has_flag_for_verb = line.command.has_subcommands() && foreign_flags(root, line).contains(&0);
            let has_action = line.rest.iter().any(|word| ACTIONS.contains(&word.as_str()));
            line.path == [*command] && has_flag_for_verb && has_action
        })?;

    let action = line.rest.iter().find(|word| ACTIONS.contains(&word.as_str()));
    let start = action.map_or(format!("kafka-{script}"), |action| format!("kafka-{script} {action}"));
    Some(format!("put the options of Kafka's script after `kr {start}`, or see `kr {command} --help`"))
}

/// Returns the flags of a script with their equivalents.
fn rows(script: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    PARITY.lines().filter_map(move |line| {
        let (tool, rest) = line.strip_prefix("kafka-")?.split_once('\t')?;
        if is_below(tool, script) { rest.split_once('\t') } else { None }
    })
}

fn script_name(word: &str) -> &str {
    word.rsplit(std::path::is_separator)
        .next()
        .unwrap_or(word)
        .trim_start_matches("kafka-")
        .trim_end_matches(".sh")
        .trim_end_matches(".bat")
}

/// Returns the command for a word such as `kafka-topics.sh` or `log-dirs`.
pub(super) fn command_of(word: &str) -> Option<&'static str> {
    SCRIPTS.iter().find(|(script, _)| *script == script_name(word)).map(|(_, command)| *command)
}

/// Returns the equivalents of a flag in the scripts of a command.
fn equivalents(line: &SplitLine<'_>, flag: &str) -> Vec<&'static str> {
    let path = line.path.join(" ");
    let scripts = SCRIPTS.iter().filter(|(_, command)| is_below(&path, command)).map(|(script, _)| *script);
    let typed = if path.is_empty() { line.rest.first().map(|word| script_name(word)) } else { None };
    let name = flag.split('=').next().unwrap_or(flag);
    scripts
        .chain(typed)
        .flat_map(rows)
        .filter(|(known, _)| *known == name)
        .map(|(_, equivalent)| equivalent)
        .collect()
}

/// Returns the positions of the flags that the command does not have.
fn foreign_flags(root: &Command, line: &SplitLine<'_>) -> Vec<usize> {
    let is_foreign = |word: &str| {
        // clap adds `--help` only when it parses a line.
        word.starts_with("--")
            && word != "--help"
            && option_in(line.command, word).or(option_in(root, word)).is_none()
    };
    (0..line.rest.len()).filter(|at| is_foreign(&line.rest[*at])).collect()
}

/// Translates one flag. A flag that is not needed is left out, with a note. Leaving out an unsupported one would change
/// the result.
pub(super) fn translate_flag(
    root: &Command,
    line: &SplitLine<'_>,
    notes: &mut Vec<String>,
) -> Option<Vec<String>> {
    if line.path.is_empty() {
        return None;
    }

    for at in foreign_flags(root, line) {
        // This flag takes several values, and `-X` only one.
        if let [flag, _, second, ..] = &line.rest[at..]
            && flag == "--producer-props"
            && is_pair(second)
        {
            let mut rest = line.rest.clone();
            rest.insert(at + 2, flag.clone());
            return Some([line.path.clone(), rest].concat());
        }

        for equivalent in equivalents(line, &line.rest[at]) {
            if let Some(rewritten) =
                equivalent.strip_prefix("kr ").and_then(|text| replaced(root, line, at, text))
            {
                return Some(rewritten);
            }
            if !line.command.has_subcommands()
                && let Some(reason) = equivalent.strip_prefix("unneeded: ")
            {
                let (flag, _, length) = with_value(&line.rest[at..]).unwrap_or((&line.rest[at], "", 1));
                notes.push(format!("{flag} is not needed: {reason}"));
                return Some([&line.path, &line.rest[..at], &line.rest[at + length..]].concat());
            }
        }
    }
    None
}

/// Replaces the flag at a position with its equivalent, if that fits the command of the line.
fn replaced(root: &Command, line: &SplitLine<'_>, at: usize, equivalent: &str) -> Option<Vec<String>> {
    let new = SplitLine::of(root, &super::words(equivalent));
    let arguments = [new.leading, new.rest].concat();
    let takes_value = equivalent.contains(VALUE);
    let value = with_value(&line.rest[at..]).filter(|(_, value, _)| takes_value || !value.starts_with('-'));

    let option_of = |command| arguments.first().and_then(|word| option_in(command, word));
    let is_change = |command| option_in(command, "--dry-run").is_some();
    let is_command_group = line.command.has_subcommands();
    // One flag can select another command that reads, but never turns a line into another change.
    let may_switch = is_command_group || (!is_change(line.command) && !is_change(new.command));
    let has_unused_value = !takes_value && arguments.len() < 2 && value.is_some();
    let path = match option_of(new.command) {
        // The table names the option, but its values differ.
        Some((_, length)) if length > arguments.len() => return None,
        _ if has_unused_value && is_change(line.command) => return None,
        _ if arguments.is_empty() && value.is_some() && !is_command_group => return None,
        _ if arguments.is_empty() && (may_switch || new.path == line.path) => &new.path,
        _ if arguments.is_empty() || is_command_group => return None,
        Some(_) if option_of(line.command).or(option_of(root)).is_none() => {
            may_switch.then_some(&new.path)?
        }
        _ => &line.path,
    };

    let (_, value, length) = if takes_value { value? } else { ("", "", 1) };
    let arguments: Vec<String> =
        arguments.iter().map(|word| word.replace(VALUE, value).replace("+-", "-")).collect();
    Some([path, &line.rest[..at], &arguments, &line.rest[at + length..]].concat())
}

/// Names the equivalent of the first flag that could not be translated.
pub(super) fn explain_flag(root: &Command, line: &SplitLine<'_>) -> Option<String> {
    foreign_flags(root, line).into_iter().find_map(|at| {
        let flag = line.rest[at].split('=').next()?;
        // Several verbs of a script can have the flag, such as `upgrade` and `downgrade`.
        let equivalents = equivalents(line, flag);
        let command = format!("kr {}", line.path.join(" "));
        let of_command = equivalents.iter().find(|equivalent| is_below(equivalent, &command));
        Some(flag_hint(flag, of_command.or(equivalents.first())?))
    })
}

/// Names the equivalent of one flag of a script.
pub(crate) fn script_flag_hint(script: &str, flag: &str) -> Option<String> {
    let (_, equivalent) = rows(script_name(script)).find(|(known, _)| *known == flag)?;
    Some(flag_hint(flag, equivalent))
}

fn flag_hint(flag: &str, equivalent: &str) -> String {
    match equivalent.strip_prefix("no: ").or(equivalent.strip_prefix("unneeded: ")) {
        Some(reason) => format!("{flag} has no equivalent: {reason}"),
        None => format!("for {flag}, use `{equivalent}`"),
    }
}
