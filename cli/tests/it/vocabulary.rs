//! Checks over the command tree that each thing has one word, and that the manual lists every other name.

use std::collections::BTreeSet;

use clap::{Arg, Command};
use kr::parse::tree::{self, Leaf};
use kr::syntax::vocabulary::DELETE;

/// Hidden names that only `kr` itself types.
const INTERNAL: [&str; 2] = ["supervise", "--copy-of"];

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
    for leaf in shown_leaves(&root) {
        for (name, arg) in shown_options(leaf.command) {
            assert_eq!(arg.get_visible_aliases().unwrap_or_default(), [""; 0], "kr {} --{name}", leaf.path);
            // A new guard gets the same word.
            let is_change = leaf.command.get_arguments().any(|arg| arg.get_id() == "yes");
            let overrides_a_guard =
                is_change && arg.get_help().is_some_and(|help| help.to_string().contains(" even if "));
            assert!(!overrides_a_guard || name == "unsafe", "kr {} --{name} should be --unsafe", leaf.path);
        }
    }
    let shown: Vec<&str> = all_commands(&root).into_iter().flat_map(Command::get_visible_aliases).collect();
    assert_eq!(shown, ["consumer-group"]);
}

/// Returns the names that work in a command, but that its help does not show.
fn hidden_names(command: &Command) -> Vec<String> {
    let mut names: Vec<String> = command.get_aliases().map(str::to_owned).collect();
    names.extend(command.is_hide_set().then(|| command.get_name().to_owned()));
    for arg in command.get_arguments() {
        let own = arg.get_long().filter(|_| arg.is_hide_set());
        names.extend(
            own.into_iter().chain(arg.get_aliases().unwrap_or_default()).map(|name| format!("--{name}")),
        );
        let own = arg.get_short().filter(|_| arg.is_hide_set());
        names.extend(
            own.into_iter()
                .chain(arg.get_all_short_aliases().unwrap_or_default())
                .map(|name| format!("-{name}")),
        );
        for value in arg.get_possible_values() {
            names.extend(
                value.get_name_and_aliases().skip(usize::from(!value.is_hide_set())).map(str::to_owned),
            );
        }
    }
    names
}

#[test]
fn manual_lists_exactly_the_hidden_names() {
    let manual =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/command-line.md"))
            .unwrap();
    let section = manual.split("\n## ").find(|section| section.starts_with("Habits")).unwrap();
    let rows = section.lines().filter(|line| line.starts_with('|'));
    let listed: BTreeSet<&str> =
        rows.flat_map(|row| row.split('`').skip(1).step_by(2)).chain(INTERNAL).collect();

    // A verb hides the options of its noun that it refuses, and the global ones that it cannot use.
    let root = tree::full();
    let is_refused = |command: &Command, name: &str| {
        let has_it = |owner: &Command| {
            shown_options(owner).any(|(long, arg)| {
                name == format!("--{long}")
                    || arg.get_short().is_some_and(|short| name == format!("-{short}"))
            })
        };
        let is_own_habit = ["-t", "--topic", "-g", "--group"].contains(&name);
        let owners = [&root, find(&root, "migrate dry-run")]
            .into_iter()
            .chain(find(&root, "reassign plan").get_subcommands());
        let hides_it = command.get_arguments().any(|arg| arg.is_hide_set());
        hides_it && !is_own_habit && owners.into_iter().any(has_it)
    };
    let hidden: BTreeSet<String> = all_commands(&root)
        .into_iter()
        .flat_map(|command| hidden_names(command).into_iter().filter(move |name| !is_refused(command, name)))
        .collect();
    let hidden: BTreeSet<&str> = hidden.iter().map(String::as_str).collect();
    assert_eq!(Vec::from_iter(hidden.symmetric_difference(&listed)), [&""; 0]);
}

#[test]
fn first_help_fits_one_screen_and_names_every_command() {
    let root = tree::full();
    let help = kr::syntax::help::page(&root, &["--help".to_owned()], Some(80));
    assert!(help.lines().count() <= 40, "{help}");

    let described = help.split("Commands:\n").nth(1).unwrap().lines().filter(|line| !line.starts_with("   "));
    let first: Vec<&str> = described.filter_map(|line| line.split_whitespace().next()).take(7).collect();
    assert_eq!(first, ["dev", "topic", "partition", "group", "offset", "tui", "migrate"]);
    for name in root.get_subcommands().map(Command::get_name) {
        assert!(help.split_whitespace().any(|word| word == name), "{name}");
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
