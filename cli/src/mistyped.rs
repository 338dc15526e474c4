//! Suggestions for command lines that clap rejects but whose meaning is obvious: `kr up`, `kr create topic`, misspelled
//! commands, and the options of Kafka's tools and kcat. A command line is only suggested if it parses.

use std::ffi::OsString;

use clap::Command;
use clap::error::ErrorKind;
use kr_client::options::properties::is_secret;
use kr_text::{shell, spelling};

use crate::{tree, vocabulary};

/// Subcommands of `kr dev` that users type without `dev`.
const OF_DEV: [&str; 10] = ["up", "down", "run", "kill", "start", "stop", "pause", "resume", "heal", "logs"];

/// Options of other tools that correspond to a subcommand: `kr topic --list`.
const VERBS: [(&str, &str); 5] = [
    ("--list", "list"),
    ("--describe", "describe"),
    ("--create", "create"),
    ("--delete", "delete"),
    ("--alter", "alter"),
];

/// Options of other tools, with the advice to print.
const OPTIONS: [(&str, &str); 9] = [
    ("--to-earliest", "use `--to earliest`"),
    ("--to-latest", "use `--to latest`"),
    ("--to-datetime", "use `--to TIME`"),
    ("--to-offset", "use `--to OFFSET`"),
    ("--shift-by", "use `--to +N` or `--to -N`"),
    ("--from-beginning", "leave it out: `kr consume` starts at the beginning"),
    ("-C", "to read records, use `kr consume TOPIC`"),
    ("-P", "to write records, use `kr produce TOPIC`"),
    ("-L", "to list topics and brokers, use `kr topic list` and `kr broker list`"),
];

/// Proposes the command with the most similar name for an unknown one, or the help that lists the commands.
pub fn similar_command(words: &[String], unknown: &str) -> Option<String> {
    let root = tree::full();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let (command, path, rest) = descend(&root, &words);
    let at = words.len() - rest.len() + rest.iter().position(|word| *word == unknown)?;
    let names = command.get_subcommands().filter(|inner| !inner.is_hide_set()).map(Command::get_name);
    Some(match spelling::nearest(unknown, names) {
        Some(near) => propose(&root, &[&words[..at], &[near], &words[at + 1..]].concat()),
        None => format!("list the commands with `kr {path}--help`"),
    })
}

/// Returns advice for a rejected command line. `words` does not contain the program's name.
pub fn advice(words: &[String]) -> Option<String> {
    let root = tree::full();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let own = after_global_options(&root, &words);
    if own.first() == Some(&"status") {
        return Some("use `kr pulse` for any cluster, or `kr dev status` for a local one".to_owned());
    }
    let advice = |word: &&str| OPTIONS.iter().find(|(name, _)| name == word);
    match corrected(&root, own) {
        Some(meant) => Some(propose(&root, &[&words[..words.len() - own.len()], &meant[..]].concat())),
        None => words.iter().find_map(advice).map(|(_, advice)| (*advice).to_owned()),
    }
}

/// Returns the words that the user meant by a line that starts with a command.
fn corrected<'a>(root: &Command, words: &[&'a str]) -> Option<Vec<&'a str>> {
    let has = |noun: &str, verb: &str| {
        root.find_subcommand(noun).is_some_and(|n| n.find_subcommand(verb).is_some())
    };
    let verb_of = |option: &str| VERBS.iter().find(|(name, _)| *name == option).map(|(_, verb)| *verb);
    let (noun, verb, rest) = match *words {
        ["version"] => return Some(vec!["--version"]),
        [noun, "help"] => return Some(vec![noun, "--help"]),
        [verb, ..] if OF_DEV.contains(&verb) => return Some([&["dev"][..], words].concat()),
        [verb, noun, ref rest @ ..] if verb == "alter" || has(noun, verb) => (noun, verb, rest),
        [noun, "alter", ref rest @ ..] => (noun, "alter", rest),
        [noun, option, ref rest @ ..] => (noun, verb_of(option)?, rest),
        _ => return None,
    };
    root.find_subcommand(noun)?;
    let is_operand = |word: &&str| !matches!(*word, "--topic" | "--partitions" | "--config" | "--add-config");
    let operands = rest.iter().copied().filter(is_operand);
    let has_config = rest.iter().any(|word| word.contains('='));
    Some(match verb {
        "alter" if has(noun, "add-partitions") && rest.contains(&"--partitions") => {
            [noun, "add-partitions"].into_iter().chain(operands).collect()
        }
        "alter" if has(noun, "config") && has_config => {
            [noun, "config", "set"].into_iter().chain(operands).collect()
        }
        "alter" if has(noun, "config") => vec![noun, "config", "set", "--help"],
        "alter" => [&[noun, "set"][..], rest].concat(),
        _ => [&[noun, verb][..], rest].concat(),
    })
}

/// Proposes a command line if it parses, and otherwise the help of its command.
fn propose(root: &Command, words: &[&str]) -> String {
    let parsed = tree::parse(&["kr"].iter().chain(words).map(OsString::from).collect::<Vec<_>>());
    let is_wanted =
        |error: clap::Error| matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion);
    if parsed.err().is_none_or(is_wanted) {
        let shown: Vec<String> = words.iter().copied().map(shown_word).collect();
        return format!("did you mean `kr {}`?", shown.join(" "));
    }
    format!("see `kr {}--help`", descend(root, words).1)
}

/// Quotes a word, and hides the value of a secret property.
fn shown_word(word: &str) -> String {
    let key = word.strip_prefix("--property=").or_else(|| word.strip_prefix("-X")).unwrap_or(word);
    match key.split_once('=') {
        Some((key, value)) if is_secret(key) => shell::word(&word[..word.len() - value.len()]) + "SECRET",
        _ => shell::word(word),
    }
}

/// Returns the innermost command that a line names, its path with a blank after each word, and the remaining words.
fn descend<'c, 'w>(root: &'c Command, words: &'w [&'w str]) -> (&'c Command, String, &'w [&'w str]) {
    let (mut command, mut path, mut rest) = (root, String::new(), after_global_options(root, words));
    while let Some(inner) = rest.first().and_then(|word| command.find_subcommand(word)) {
        path.extend([inner.get_name(), " "]);
        (command, rest) = (inner, after_global_options(root, &rest[1..]));
    }
    (command, path, rest)
}

/// Skips the global options at the start of the words, together with their values.
fn after_global_options<'w, 'a>(root: &Command, mut words: &'w [&'a str]) -> &'w [&'a str] {
    while let Some(word) = words.first() {
        let length = root.get_arguments().find_map(|arg| {
            let longs = vocabulary::long_names(arg);
            let mut names =
                longs.map(|long| format!("--{long}")).chain(arg.get_short().map(|c| format!("-{c}")));
            let has_value = arg.get_action().takes_values();
            names.find_map(|name| match word.strip_prefix(name.as_str())? {
                "" if has_value => Some(2),
                rest if rest.is_empty() || rest.starts_with('=') || name.len() == 2 => Some(1),
                _ => None,
            })
        });
        let Some(length) = length else { break };
        words = &words[length.min(words.len())..];
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_lines_with_an_obvious_meaning_get_advice() {
        for (line, wanted) in [
            ("up -d", "did you mean `kr dev up -d`?"),
            ("create topic orders", "did you mean `kr topic create orders`?"),
            ("list topics", "did you mean `kr topics list`?"),
            ("topic help", "did you mean `kr topic --help`?"),
            ("version", "did you mean `kr --version`?"),
            ("topic --list", "did you mean `kr topic list`?"),
            (
                "topic alter orders retention.ms=1d",
                "did you mean `kr topic config set orders retention.ms=1d`?",
            ),
            ("topic alter orders --partitions 6", "did you mean `kr topic add-partitions orders 6`?"),
            (
                "topics --alter --topic orders --partitions 6",
                "did you mean `kr topics add-partitions orders 6`?",
            ),
            ("-c dev topic alter orders", "did you mean `kr -c dev topic config set --help`?"),
            ("cluster alter", "see `kr cluster --help`"),
            ("-vv -b a:1 describe group $(x)", "did you mean `kr -vv -b a:1 group describe '$(x)'`?"),
            ("list topics -X sasl.password=a", "did you mean `kr topics list -X sasl.password=SECRET`?"),
            ("up --no-such-option", "see `kr dev up --help`"),
            ("group reset billing --to-earliest", "use `--to earliest`"),
            ("consume orders --from-beginning", "leave it out: `kr consume` starts at the beginning"),
            ("-C -t orders", "to read records, use `kr consume TOPIC`"),
        ] {
            let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
            assert_eq!(advice(&words).as_deref(), Some(wanted), "{line}");
        }
    }

    #[test]
    fn unknown_command_gets_the_most_similar_one() {
        for (line, unknown, wanted) in [
            ("tpoic list", "tpoic", "did you mean `kr topic list`?"),
            ("-c prod topics lst", "lst", "did you mean `kr -c prod topics list`?"),
            ("-c dev frobnicate", "frobnicate", "list the commands with `kr --help`"),
            ("-c tpoic tpoic list", "tpoic", "did you mean `kr -c tpoic topic list`?"),
            ("list", "list", "list the commands with `kr --help`"),
            ("topic frobnicate", "frobnicate", "list the commands with `kr topic --help`"),
        ] {
            let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
            assert_eq!(similar_command(&words, unknown).as_deref(), Some(wanted), "{line}");
        }
    }

    #[test]
    fn other_command_lines_get_no_advice() {
        for line in ["topik list", "topic list --no-such-option", "consume"] {
            let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
            assert_eq!(advice(&words), None, "{line}");
        }
    }
}
