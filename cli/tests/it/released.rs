//! Checks that the commands and options of earlier releases are still accepted, whether or not help shows them.

use clap::Command;
use clap::error::ErrorKind;
use kr::parse::tree;
use kr::syntax::vocabulary::long_names;

use crate::vocabulary::find;

const RELEASED: &str = include_str!("../data/released.txt");

/// Returns the two halves of each line about a command that has this separator.
fn entries(separator: &str) -> Vec<(&'static str, &'static str)> {
    RELEASED
        .lines()
        .filter(|line| line.starts_with("kr"))
        .filter_map(|line| line.split_once(separator))
        .collect()
}

/// Returns the options of a line, with those that GLOBAL and OUTPUT stand for.
fn options(text: &str) -> Vec<&str> {
    let group = |name: &str| RELEASED.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
    text.split_whitespace().flat_map(|word| group(word).unwrap_or(word).split_whitespace()).collect()
}

/// Returns true if a command accepts an option as the file describes it.
fn accepts(command: &Command, line: &str, option: &str) -> bool {
    let (names, values) =
        option.split_once('=').map_or((option, None), |(names, values)| (names, Some(values)));
    let (long, short) = names.split_once(",-").unwrap_or((names, ""));
    let Some(arg) = command.get_arguments().find(|arg| long_names(arg).any(|name| name == &long[2..])) else {
        return false;
    };
    let shorts: Vec<char> =
        arg.get_short().into_iter().chain(arg.get_all_short_aliases().unwrap_or_default()).collect();
    let range = arg.get_num_args().expect("the tree is built");
    let is_parsed = |value: &str| {
        let words: Vec<_> = format!("{line} {long}={value} --help").split(' ').map(Into::into).collect();
        tree::parse(&words).is_err_and(|error| error.kind() == ErrorKind::DisplayHelp)
    };
    short.chars().all(|short| shorts.contains(&short))
        && match values {
            None => range.min_values() == 0,
            Some(values) => range.takes_values() && values.split_terminator('|').all(is_parsed),
        }
}

#[test]
fn released_options_are_accepted() {
    let mut root = tree::full();
    root.build();
    let mut lost = Vec::new();
    let lines = entries(":");
    assert!(lines.len() > 200, "only {} commands were read", lines.len());
    for (line, listed) in lines {
        let command = find(&root, line);
        let refused = options(listed).into_iter().filter(|option| !accepts(command, line, option));
        lost.extend(refused.map(|option| format!("{line} {option}")));
    }
    assert_eq!(lost, [""; 0]);
}

#[test]
fn released_aliases_mean_the_same_commands() {
    let root = tree::full();
    let aliases = entries(" = ");
    assert!(aliases.len() > 100, "only {} aliases were read", aliases.len());
    for (alias, meant) in aliases {
        assert!(std::ptr::eq(find(&root, alias), find(&root, meant)), "{alias}");
    }
}

#[test]
fn changed_option_is_noticed() {
    let mut root = tree::full();
    root.build();
    let line = "kr logdir list";
    let accepts = |option| accepts(find(&root, line), line, option);
    assert!(accepts("--output,-o=json|yaml"));
    for changed in ["--outputs=", "--output,-O=", "--output", "--output=json|xml", "--no-headers="] {
        assert!(!accepts(changed), "{changed}");
    }
}
