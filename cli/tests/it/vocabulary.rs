//! Checks over the command tree that each thing has one word, and that released spellings keep working.

use clap::{Arg, Command};
use kr::parse::tree::{self, Leaf};
use kr::syntax::vocabulary::{DELETE, OPTIONS, long_names};

/// Options that look like another spelling of a word, but mean something else.
const OTHER_MEANINGS: [(&str, &str); 4] = [
    ("perf", "partitions"),
    ("topic create", "partitions"),
    ("key partition", "partitions"),
    ("topic list", "count"),
];

/// Released commands that repeat another one, each with the command that help shows.
const NEAR_DUPLICATES: [(&str, &str); 8] = [
    ("cluster nodes", "broker list"),
    ("config set", "topic config set"),
    ("offset reset", "group reset"),
    ("txn producers", "topic producers"),
    ("undo apply", "undo"),
    ("undo list", "journal"),
    ("undo show", "undo"),
    ("user describe", "user list"),
];

fn shown_leaves(root: &Command) -> impl Iterator<Item = Leaf<'_>> {
    tree::leaves(root).into_iter().filter(|leaf| !leaf.is_hidden)
}

fn shown_options(command: &Command) -> impl Iterator<Item = (&str, &Arg)> {
    command.get_arguments().filter(|arg| !arg.is_hide_set()).filter_map(|arg| Some((arg.get_long()?, arg)))
}

/// Returns the command with this path, which may begin with `kr`.
pub fn find<'a>(root: &'a Command, path: &str) -> &'a Command {
    let words = path.split(' ').skip_while(|word| *word == "kr");
    words.fold(root, |command, word| command.find_subcommand(word).expect(path))
}

fn all_commands(command: &Command) -> Vec<&Command> {
    command.get_subcommands().flat_map(all_commands).chain([command]).collect()
}

#[test]
fn help_shows_one_word_for_each_thing() {
    let root = tree::full();
    let others = OPTIONS.iter().flat_map(|(_, others)| others.iter().copied());
    let others: Vec<&str> = others.chain(["fail", "check"]).collect();
    for leaf in shown_leaves(&root) {
        for (name, arg) in shown_options(leaf.command) {
            let has_other_meaning = OTHER_MEANINGS.contains(&(leaf.path.as_str(), name));
            assert!(!others.contains(&name) || has_other_meaning, "kr {} shows --{name}", leaf.path);
            assert_eq!(arg.get_visible_aliases().unwrap_or_default(), [""; 0], "kr {} --{name}", leaf.path);
            // A new guard gets the same word.
            let is_change = leaf.command.get_arguments().any(|arg| arg.get_id() == "yes");
            let overrides_a_guard =
                is_change && arg.get_help().is_some_and(|help| help.to_string().contains(" even if "));
            assert!(!overrides_a_guard || name == "unsafe", "kr {} --{name} should be --unsafe", leaf.path);
        }
    }
    for command in all_commands(&root) {
        assert_eq!(command.get_visible_aliases().next(), None, "{}", command.get_name());
    }
}

#[test]
fn other_spellings_are_accepted_wherever_their_word_is() {
    let root = tree::full();
    for leaf in tree::leaves(&root) {
        let accepted: Vec<&str> = leaf.command.get_arguments().flat_map(long_names).collect();
        for (word, others) in OPTIONS.iter().filter(|(word, _)| accepted.contains(word)) {
            assert!(others.iter().all(|other| accepted.contains(other)), "kr {} --{word}", leaf.path);
        }
    }
    let parsed = |line: &str| {
        let (cli, _) = tree::parse(&line.split(' ').map(Into::into).collect::<Vec<_>>()).expect(line);
        format!("{cli:?}")
    };
    for (line, other) in [
        ("kr consume t --partition 0 --limit 1", "kr consume t --partitions 0 --max-messages 1"),
        ("kr offset list t --partition 0", "kr offset list t --partitions 0"),
        ("kr reassign plan rebalance --topic a,b", "kr reassign plan rebalance --topics a,b"),
        ("kr produce t --transactional-id p", "kr produce t --txn p"),
        ("kr group lag g --per-partition", "kr group lag g --partitions"),
        ("kr topic delete t", "kr topic remove t"),
        ("kr dev fault remove 1", "kr dev fault delete 1"),
    ] {
        assert_eq!(parsed(line), parsed(other));
    }
}

#[test]
fn delete_and_remove_accept_each_other() {
    for noun in all_commands(&tree::full()) {
        let verbs: Vec<&str> = noun.get_subcommands().map(Command::get_name).collect();
        let Some(shown) = verbs.iter().find(|verb| DELETE.contains(verb)) else { continue };
        for spelling in DELETE {
            assert_eq!(
                noun.find_subcommand(spelling).map(Command::get_name),
                Some(*shown),
                "{}",
                noun.get_name()
            );
        }
        // Members join a group by themselves.
        let expected =
            if verbs.contains(&"add") || noun.get_name() == "member" { "remove" } else { "delete" };
        assert_eq!(*shown, expected, "{}", noun.get_name());
    }
}

#[test]
fn near_duplicate_commands_exist_but_are_hidden() {
    let root = tree::full();
    let is_hidden =
        |path: &str| tree::leaves(&root).iter().find(|leaf| leaf.path == path).expect(path).is_hidden;
    for (released, shown) in NEAR_DUPLICATES {
        assert!(is_hidden(released) && !is_hidden(shown), "{released}");
    }
}

#[test]
fn help_shows_no_two_commands_with_the_same_description() {
    let root = tree::full();
    let mut seen = std::collections::BTreeMap::new();
    for leaf in shown_leaves(&root) {
        let title = leaf.command.get_about().map(ToString::to_string).unwrap_or_default();
        assert!(!title.starts_with("Same as"), "hide `kr {}`", leaf.path);
        assert_eq!(seen.insert(title, leaf.path.clone()), None, "hide it or `kr {}`", leaf.path);
    }
}

#[test]
fn every_command_has_an_example() {
    let root = tree::full();
    let has_example = |leaf: &Leaf<'_>| {
        let text = leaf.command.get_after_help().map(ToString::to_string).unwrap_or_default();
        text.lines().any(|line| line.starts_with("  ") && line.contains("kr ") && line.contains(&leaf.path))
    };
    let missing: Vec<String> =
        shown_leaves(&root).filter(|leaf| !has_example(leaf)).map(|leaf| leaf.path).collect();
    assert_eq!(missing, [""; 0]);
}

#[test]
fn help_of_dev_lists_no_option_that_it_cannot_use() {
    let root = tree::full();
    for leaf in shown_leaves(&root).filter(|leaf| leaf.path.starts_with("dev ")) {
        let words: Vec<String> = leaf.path.split(' ').chain(["--help"]).map(str::to_owned).collect();
        let help = kr::syntax::help::page(&root, &words, None);
        let unused: Vec<&str> = kr::commands::dev::unused_options(&leaf.path)
            .iter()
            .flat_map(|unused| unused.names)
            .copied()
            .collect();
        assert!(unused.contains(&"command-config"), "{}", leaf.path);
        for name in unused.iter().chain(&["context", "bootstrap-server"]) {
            assert_eq!(
                help.contains(&format!("--{name} <")),
                !unused.contains(name),
                "kr {} --{name}",
                leaf.path
            );
        }
    }
}
