//! Looks for an unknown word in the command tree: in another place, under a synonym, or with a typing error.

use clap::Command;
use kr_text::spelling::is_typo;

use super::rules::{self, Rewritten};
use super::{scripts, words};
use crate::syntax::split_line::{SplitLine, option_in};

/// Verbs with the same meaning. A noun has at most one of each list as its own.
const SYNONYMS: [&[&str]; 5] = [
    &["list", "ls", "get"],
    &["describe", "show", "info", "inspect", "status", "get", "view"],
    &["create", "add", "new"],
    &["delete", "del", "drop"],
    &["set", "alter", "update", "edit"],
];

/// Nouns with the words that go before a name without a verb, as in `kr offsets orders`.
const BEFORE_A_NAME: [(&str, &str); 8] = [
    ("offset", "offset list"),
    ("partition", "partition list"),
    ("group offsets", "offset list --group"),
    ("group member", "group describe --section members"),
    ("topic config", "topic config get"),
    ("broker config", "broker config get"),
    ("group config", "group config get"),
    ("undo", "undo apply"),
];

/// Nouns that people put after a verb such as `start` or `stop`.
const NOUNS_OF_NODES: [&str; 8] =
    ["cluster", "kafka", "container", "broker", "brokers", "node", "nodes", "controller"];

/// Returns the lines that may be meant by one that ends at a noun. They start with their command.
pub(super) fn commands(root: &Command, line: &SplitLine<'_>) -> Vec<Vec<String>> {
    let SplitLine { command, path, rest, .. } = line;
    let below_path = |start: &str, rest: &[String]| vec![[path, &words(start)[..], rest].concat()];
    let has_verb = |verb: &&str| command.find_subcommand(verb).is_some();
    let Some((word, after)) = rest.split_first().filter(|(word, _)| !word.starts_with('-')) else {
        // The verb is missing, so one that only reads is assumed.
        let default_verb = ["list", "status", "info"].into_iter().find(has_verb);
        return default_verb.map(|verb| below_path(verb, rest)).unwrap_or_default();
    };

    // The word may be one of Kafka's scripts, a synonym of a verb, or `help`.
    let synonyms = SYNONYMS.iter().filter(|verbs| verbs.contains(&word.as_str())).copied().flatten().copied();
    let script = if path.is_empty() { scripts::command_of(word) } else { None };
    if let Some(name) = script.or(synonyms.clone().find(has_verb)).or((word == "help").then_some("--help")) {
        return below_path(name, after);
    }

    // The verb may come before the noun, as in kubectl.
    if path.is_empty()
        && let Some(swapped) = noun_first(root, word, after)
    {
        return vec![swapped];
    }
    // rpk has many nouns below `cluster`.
    if path == &["cluster"] && root.find_subcommand(word).is_some() {
        return vec![rest.clone()];
    }

    // The word may name a command further down in the tree.
    let below = named_below(command, word);
    // In `kr stop broker 2`, the second word is a noun, which a verb of `kr dev` would take for a node.
    let has_noun = after.first().is_some_and(|word| NOUNS_OF_NODES.contains(&word.as_str()));
    if has_noun && below.iter().any(|found| found.starts_with(" dev ")) {
        let swapped = [&after[..1], &rest[..1], &after[1..]].concat();
        let is_whole_cluster = ["cluster", "container"].contains(&swapped[0].as_str());
        return if is_whole_cluster { vec![swapped] } else { Vec::new() };
    }
    if !below.is_empty() {
        return below.iter().flat_map(|found| below_path(found, after)).collect();
    }

    let names = command.get_subcommands().filter(|inner| !inner.is_hide_set()).map(Command::get_name);
    let typos: Vec<&str> = names.filter(|name| is_typo(word, name)).collect();
    if !typos.is_empty() {
        return typos.iter().flat_map(|name| below_path(name, after)).collect();
    }

    // Some nouns have a default command, as in `kr offsets orders`.
    let Some((noun, default_command)) = BEFORE_A_NAME.iter().find(|(noun, _)| *noun == path.join(" ")) else {
        return Vec::new();
    };
    if noun.ends_with(" config") && rest.iter().any(|word| is_pair(word)) {
        return below_path("set", rest);
    }
    let is_verb = synonyms.count() > 0;
    let operands = if is_verb { after } else { rest };
    vec![[&words(default_command)[..], operands].concat()]
}

/// Returns true for `KEY=VALUE`.
fn is_pair(word: &str) -> bool {
    !word.starts_with('-') && word.contains('=')
}

/// Reorders a line in the style of kubectl, such as `get topics` or `describe topic/orders`.
fn noun_first(root: &Command, verb: &str, after: &[String]) -> Option<Vec<String>> {
    let (target, rest) = after.split_first()?;
    let target: Vec<String> = target.splitn(2, '/').map(str::to_owned).collect();
    let noun = match rules::apply(&target[..1]) {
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
    let renamed = |name| Some([words(name), rest.clone()].concat());
    match (path.join(" ").as_str(), rest.split_last()) {
        ("dev start", _) if has_no_operand => return renamed("dev up"),
        ("topic describe", _) if rest.chunks(2).all(is_global) => return renamed("partition list"),
        ("migrate prepare", None) => return renamed("migrate prepare --sample"),
        ("dev stop", _) if rest.is_empty() => return renamed("dev down"),
        ("consume" | "tail", Some((last, before))) if last == "-f" => {
            return Some([path, before, &words("--follow")].concat());
        }
        ("topic describe", Some((last, before))) if last == "-c" => {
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
