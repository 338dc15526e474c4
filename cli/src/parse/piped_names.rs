//! Replaces the argument `-` with the names on standard input, wherever a command takes names.
//!
//! This happens before the line is parsed, so that the names are checked like typed ones. Lists of topics and groups
//! are read by the commands ([`names`]), which combine them with patterns.

use std::ffi::OsString;

use clap::{Arg, ArgAction};

use crate::error::CliError;
use crate::inputs::selection::names;
use crate::parse::tree;
use crate::process::io::Io;
use crate::syntax::split_line::SplitLine;

/// Placeholders of the arguments that `-o name` prints, apart from topics and groups.
const NAMES: [&str; 10] =
    ["PARTITION", "BROKER", "NODE", "ID", "NAME", "NAMES", "SUBJECT", "CONNECTOR", "SNAPSHOT", "TARGET"];

/// Commands that take a list of topics or groups without [`names`].
const WITH_PLAIN_LIST: [&str; 4] = ["consume", "tail", "topic consume", "dev rebalance"];

/// Commands that give `-` a meaning of their own in place of a single topic.
const WITH_OWN_DASH: [&str; 3] = ["produce", "topic produce", "topic config unset"];

/// Argument that is valid for each of these placeholders.
const PLACEHOLDER: &str = "0";

/// Command line without `-`.
pub(crate) struct ExpandedLine {
    pub(crate) args: Vec<OsString>,
    /// True if the input had no names, and the line has no others. It then has a placeholder, so that its options can be
    /// checked, and must not run.
    pub(crate) selects_nothing: bool,
}

/// Argument `-` that stands for names.
struct Dash {
    /// Index among the words of the line.
    position: usize,
    /// True if the command takes any number of names there.
    is_list: bool,
    /// True if the same list also has typed names.
    has_neighbours: bool,
}

/// Reads standard input if the line has `-` in place of a name.
pub(crate) fn expand(mut args: Vec<OsString>, io: &mut Io) -> Result<ExpandedLine, CliError> {
    let Some(dash) = find_dash(&args) else { return Ok(ExpandedLine { args, selects_nothing: false }) };

    let mut names = names::lines(io)?;
    let selects_nothing = names.is_empty() && !dash.has_neighbours;
    if selects_nothing {
        names.push(PLACEHOLDER.to_owned());
    }

    if dash.is_list {
        args.remove(dash.position);
        // A name may look like an option.
        if !args.iter().any(|word| word == "--") {
            args.push("--".into());
        }
        args.extend(names.into_iter().map(OsString::from));
    } else {
        args[dash.position] = single_name(&names)?.into();
    }
    Ok(ExpandedLine { args, selects_nothing })
}

fn single_name(names: &[String]) -> Result<&str, CliError> {
    match names {
        [name] if name.starts_with('-') => {
            Err(CliError::usage(format!("the name \"{name}\" looks like an option"))
                .hint("type it on the command line, after --"))
        }
        [name] => Ok(name),
        _ => Err(CliError::usage(format!(
            "this command takes one name, but standard input has {}",
            names.len()
        ))
        .hint("run it once for each name, for example with xargs")),
    }
}

fn find_dash(args: &[OsString]) -> Option<Dash> {
    // Building the tree takes long.
    if args.iter().all(|word| word != "-") {
        return None;
    }
    let root = tree::full();
    let words: Vec<String> = args.iter().map(|word| word.to_string_lossy().into_owned()).collect();
    let line = SplitLine::of(&root, words.get(1..)?);

    let start = words.len() - line.rest.len();
    let operands: Vec<usize> = line.operands(&root).into_iter().map(|index| start + index).collect();
    let index = operands.iter().position(|position| words[*position] == "-")?;
    let positionals: Vec<&Arg> = line.command.get_positionals().collect();
    let argument = positionals.get(index).or(positionals.last())?;
    let is_list = matches!(argument.get_action(), ArgAction::Append);
    takes_names(&line.path.join(" "), argument, is_list).then(|| Dash {
        position: operands[index],
        is_list,
        has_neighbours: is_list && operands.len() > positionals.len(),
    })
}

fn takes_names(command: &str, argument: &Arg, is_list: bool) -> bool {
    let Some([placeholder]) = argument.get_value_names() else { return false };
    match placeholder.as_str() {
        "TOPIC" | "GROUP" if is_list => WITH_PLAIN_LIST.contains(&command),
        "TOPIC" | "GROUP" => !WITH_OWN_DASH.contains(&command),
        other => NAMES.contains(&other),
    }
}
