//! Replaces the argument `-` with the names on standard input, for every command that takes a list of names.
//!
//! This happens before the line is parsed, so that the names are checked like typed ones. The commands for topics and groups
//! read their names themselves ([`names`]), because they combine them with patterns.

use std::ffi::OsString;

use clap::Command;

use crate::error::CliError;
use crate::io::Io;
use crate::selection::names;
use crate::split_line::{SplitLine, option_in};
use crate::tree;

/// Placeholders of the arguments that `-o name` prints.
const LISTS: [&str; 9] =
    ["PARTITION", "BROKER", "NODE", "ID", "NAME", "NAMES", "SUBJECT", "SNAPSHOT", "TARGET"];

/// Commands that take topics or groups without [`names`].
const OTHER_COMMANDS: [&str; 4] = ["consume", "tail", "topic consume", "dev rebalance"];

/// Argument that is valid in each of these lists.
const PLACEHOLDER: &str = "0";

/// Command line without `-`.
pub(crate) struct ExpandedLine {
    pub(crate) args: Vec<OsString>,
    /// True if the only list was empty. The line then has a placeholder, so that its options can be checked, and must not
    /// run.
    pub(crate) selects_nothing: bool,
}

/// Reads standard input if the line has `-` in a list of names.
pub(crate) fn expand(mut args: Vec<OsString>, io: &mut Io) -> Result<ExpandedLine, CliError> {
    let operands = if args.iter().any(|word| word == "-") { listed_names(&args) } else { Vec::new() };
    let Some(&dash) = operands.iter().find(|at| args[**at] == "-") else {
        return Ok(ExpandedLine { args, selects_nothing: false });
    };

    let mut names = names::lines(io)?;
    let selects_nothing = names.is_empty() && operands.len() == 1;
    if selects_nothing {
        names.push(PLACEHOLDER.to_owned());
    }

    args.remove(dash);
    // A name may look like an option.
    if !args.iter().any(|word| word == "--") {
        args.push("--".into());
    }
    args.extend(names.into_iter().map(OsString::from));
    Ok(ExpandedLine { args, selects_nothing })
}

/// Returns the positions of the arguments that are not options, if the command takes a list of names.
fn listed_names(args: &[OsString]) -> Vec<usize> {
    let root = tree::full();
    let words = args.iter().skip(1).map(|word| word.to_string_lossy().into_owned()).collect::<Vec<_>>();
    let line = SplitLine::of(&root, &words);
    if !takes_list(line.command) && !OTHER_COMMANDS.contains(&line.path.join(" ").as_str()) {
        return Vec::new();
    }

    let mut operands = Vec::new();
    let mut rest = line.rest.iter().zip(args.len() - line.rest.len()..);
    while let Some((word, position)) = rest.next() {
        match option_in(line.command, word).or(option_in(&root, word)) {
            Some((_, 2)) => drop(rest.next()),
            Some(_) => {}
            None if word == "--" => operands.extend(rest.by_ref().map(|(_, position)| position)),
            None => operands.push(position),
        }
    }
    operands
}

fn takes_list(command: &Command) -> bool {
    let [list] = command.get_positionals().collect::<Vec<_>>()[..] else { return false };
    let Some([placeholder]) = list.get_value_names() else { return false };
    matches!(list.get_action(), clap::ArgAction::Append) && LISTS.contains(&placeholder.as_str())
}
