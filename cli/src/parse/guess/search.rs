//! Looks for an unknown word in the command tree: in another place, under a synonym, or with a typing error.
//!
//! A command that only shares a word may do something else, so only its help is offered.

use clap::Command;
use kr_text::spelling::is_typo;

use super::rules::{self, Rewritten};
use super::{SUGGESTIONS_MAX, is_pair, scripts, words};
use crate::syntax::split_line::{SplitLine, option_in};

/// Verbs with the same meaning. A noun has at most one of each list as its own.
const SYNONYMS: [&[&str]; 5] = [
    &["list", "ls", "get"],
    &["describe", "show", "info", "inspect", "status", "get", "view"],
    &["create", "add", "new"],
    &["delete", "del", "drop", "revoke"],
    &["set", "alter", "update", "edit"],
];

/// Nouns with the words that go before a name without a verb, as in `kr offsets orders`.
const BEFORE_A_NAME: [(&str, &str); 6] = [
    ("offset", "offset list"),
    ("partition", "partition list"),
    ("group member", "group describe --section members"),
    ("topic config", "topic config get"),
    ("broker config", "broker config get"),
    ("group config", "group config get"),
];

/// Returns the lines that may be meant by one that ends at a noun. They start with their command.
pub(super) fn commands(root: &Command, line: &SplitLine<'_>) -> Rewritten {
    let SplitLine { command, path, rest, .. } = line;
    let has_verb = |verb: &&str| command.find_subcommand(verb).is_some();
    let Some((word, after)) = rest.split_first().filter(|(word, _)| !word.starts_with('-')) else {
        // The verb is missing, so one that only reads is assumed.
        let default_verb = ["list", "status", "info"].into_iter().find(has_verb);
        return Rewritten::Lines(Vec::from_iter(default_verb.map(|verb| join_line(path, verb, rest))));
    };

    // The word may be one of Kafka's scripts, a synonym of a verb, or `help`.
    if path.is_empty()
        && let Some(name) = scripts::command_of(word)
    {
        return Rewritten::Lines(vec![join_line(path, name, after)]);
    }
    if let Some(verb) = synonyms_of(word).find(has_verb) {
        return Rewritten::Lines(vec![join_line(path, verb, after)]);
    }
    if word == "describe" && has_verb(&"list") && with_default_command(path, rest).is_none() {
        return Rewritten::Lines(vec![join_line(path, "list", after)]);
    }
    if word == "help" {
        return Rewritten::Lines(vec![join_line(path, "--help", after)]);
    }

    // The verb may come before the noun, as in kubectl.
    if path.is_empty()
        && let Some(swapped) = noun_first(root, word, after)
    {
        return Rewritten::Lines(vec![swapped]);
    }
    // The word may be a command at the top level, as the many nouns that rpk has below `cluster`.
    if matches!(&path[..], [noun] if noun != "dev" && noun != "migrate")
        && root.find_subcommand(word).is_some()
    {
        return Rewritten::Lines(vec![rest.clone()]);
    }

    // The word may name a command further down in the tree.
    let nested = named_below(command, word);
    if !nested.is_empty() {
        return Rewritten::Advice(help_of_nested(path, &nested));
    }

    let names = command.get_subcommands().filter(|inner| !inner.is_hide_set()).map(Command::get_name);
    let similar_names: Vec<&str> = names.filter(|name| is_typo(word, name)).collect();
    if !similar_names.is_empty() {
        return Rewritten::Lines(similar_names.iter().map(|name| join_line(path, name, after)).collect());
    }

    Rewritten::Lines(Vec::from_iter(with_default_command(path, rest)))
}

/// Returns the words of a noun's path, of a command below it, and of the arguments.
fn join_line(path: &[String], command: &str, arguments: &[String]) -> Vec<String> {
    [path, &words(command)[..], arguments].concat()
}

/// Returns the verbs with the same meaning as a word, including itself. There are none for an unknown word.
fn synonyms_of(word: &str) -> impl Iterator<Item = &'static str> {
    SYNONYMS.into_iter().filter(move |verbs| verbs.contains(&word)).flatten().copied()
}

/// Points to the help of the `nested` commands below `path`, and to the list of all commands.
fn help_of_nested(path: &[String], nested: &[String]) -> String {
    let help = |command: &str| format!("`kr {}`", join_line(path, command, &words("--help")).join(" "));
    let mut nested: Vec<&String> = nested.iter().collect();
    // Most lines are about topics and groups.
    nested.sort_by_key(|command| !command.starts_with(" topic ") && !command.starts_with(" group "));
    let pages: Vec<String> = nested.iter().take(SUGGESTIONS_MAX).map(|command| help(command)).collect();
    format!("see {}, or list the commands with {}", pages.join(", "), help(""))
}

/// Inserts the default command of a noun, if it has one, as in `kr offsets orders`. If both only read, it replaces a verb
/// that the noun lacks.
fn with_default_command(path: &[String], rest: &[String]) -> Option<Vec<String>> {
    let (noun, default_command) = BEFORE_A_NAME.iter().find(|(noun, _)| *noun == path.join(" "))?;
    let (word, after) = rest.split_first()?;
    if synonyms_of(word).next().is_some() {
        let only_reads = synonyms_of(word).any(|verb| verb == "get");
        return only_reads.then(|| join_line(&[], default_command, after));
    }

    // A word before another name is an unknown verb. Only the key of a config follows a name.
    let is_config = noun.ends_with(" config");
    let is_name = |next: &String| !(next.starts_with('-') || is_config && next.contains('.'));
    if after.first().is_some_and(is_name) {
        return None;
    }
    if is_config && rest.iter().any(|word| is_pair(word)) {
        return Some(join_line(path, "set", rest));
    }
    Some(join_line(&[], default_command, rest))
}

/// Reorders a line in the style of kubectl, such as `get topics` or `describe topic/orders`.
fn noun_first(root: &Command, verb: &str, after: &[String]) -> Option<Vec<String>> {
    let (target, rest) = after.split_first()?;
    let target: Vec<String> = target.splitn(2, '/').map(str::to_owned).collect();
    let noun = match rules::apply(&[], &target[..1]) {
        Some((_, Rewritten::Lines(lines))) if lines.concat().len() == 1 => root.find_subcommand(&lines[0][0]),
        _ => root.find_subcommand(&target[0]),
    };
    // In `kr use dev` and `kr describe t`, the second word is a name.
    let is_general = SYNONYMS.concat().contains(&verb) || named_below(root, verb).is_empty();
    let noun = noun.filter(|noun| target[0].len() > 1 && (is_general || !named_below(noun, verb).is_empty()));
    let rest = [&target[1..], rest].concat();
    let is_listing = ["get", "show", "list"].contains(&verb);
    let start = match noun {
        Some(noun) if noun.has_subcommands() => match rest.first().filter(|word| !word.starts_with('-')) {
            None if is_listing => vec![noun.get_name()],
            Some(_) if verb == "get" && ["topic", "group"].contains(&noun.get_name()) => {
                vec![noun.get_name(), "describe"]
            }
            _ => vec![noun.get_name(), verb],
        },
        _ if is_listing && (noun.is_some() || !named_below(root, &target[0]).is_empty()) => {
            vec![target[0].as_str()]
        }
        _ if verb == "get" => vec!["describe", target[0].as_str()],
        _ => return None,
    };
    Some(start.into_iter().map(str::to_owned).chain(rest).collect())
}

/// Returns the paths of the nearest commands with a name or alias below a noun.
fn named_below(noun: &Command, word: &str) -> Vec<String> {
    let mut level = vec![(String::new(), noun)];
    while !level.is_empty() {
        let children = level.iter().flat_map(|(path, command)| {
            let visible = command.get_subcommands().filter(|inner| !inner.is_hide_set());
            visible.map(move |inner| (format!("{path} {}", inner.get_name()), inner))
        });
        level = children.collect();
        let has_name = level.iter().any(|(_, command)| command.get_name() == word);
        let is_named = |command: &Command| {
            command.get_name() == word || !has_name && command.get_all_aliases().any(|alias| alias == word)
        };
        let found: Vec<String> =
            level.iter().filter(|(_, command)| is_named(command)).map(|(path, _)| path.clone()).collect();
        if !found.is_empty() {
            return found;
        }
    }
    Vec::new()
}

/// Corrects the arguments of a known command.
pub(super) fn arguments(root: &Command, line: &SplitLine<'_>) -> Option<Vec<String>> {
    let SplitLine { command, path, rest, .. } = line;
    let has_no_operand = rest.first().is_none_or(|word| word.starts_with('-'));
    let is_global =
        |pair: &[String]| option_in(root, &pair[0]).is_some_and(|(_, length)| length == pair.len());
    let renamed = |name| Some(join_line(&[], name, rest));
    match (path.join(" ").as_str(), rest.split_last()) {
        ("dev start", _) if has_no_operand => return renamed("dev up"),
        ("topic describe", _) if rest.chunks(2).all(is_global) => return renamed("partition list"),
        ("consume" | "tail", Some((last, before))) if last == "-f" => {
            return Some([path, before, &words("--follow")].concat());
        }
        ("topic describe", Some((last, before))) if last == "-c" || last == "--config" => {
            return Some([path, before, &words("--section configs")].concat());
        }
        _ => {}
    }

    let mut unknown = rest
        .iter()
        .enumerate()
        .filter(|(_, word)| option_in(command, word).or(option_in(root, word)).is_none());
    unknown.find_map(|(at, word)| {
        let typed = word.strip_prefix("--")?.split('=').next()?;
        let shown = command.get_arguments().chain(root.get_arguments()).filter(|arg| !arg.is_hide_set());
        let name = shown.filter_map(clap::Arg::get_long).find(|name| is_typo(typed, name))?;
        Some([path, &rest[..at], &[word.replacen(typed, name, 1)], &rest[at + 1..]].concat())
    })
}
