//! Replaces the argument `-` with the names on standard input, where an operand declares [`Dash::PipedNames`].
//!
//! This happens before the line is parsed, so that the names are checked like typed ones. Lists of topics and groups
//! are read by the commands ([`names`]), which combine them with patterns.

use std::ffi::OsString;

use clap::{Arg, ArgAction};

use crate::declaration::Dash;
use crate::error::CliError;
use crate::inputs::selection::names;
use crate::parse::tree;
use crate::process::io::Io;
use crate::syntax::split_line::SplitLine;

/// Argument that is valid for every kind of name.
const PLACEHOLDER: &str = "0";

/// Command line without `-`.
pub(crate) struct ExpandedLine {
    pub(crate) args: Vec<OsString>,
    /// True if the input had no names, and the line has no others. It then has a placeholder, so that its options can be
    /// checked, and must not run.
    pub(crate) selects_nothing: bool,
}

/// Argument `-` that stands for names.
struct TypedDash {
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

fn find_dash(args: &[OsString]) -> Option<TypedDash> {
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
    let takes_names = argument.get::<Dash>() == Some(&Dash::PipedNames);
    takes_names.then(|| TypedDash {
        position: operands[index],
        is_list,
        has_neighbours: is_list && operands.len() > positionals.len(),
    })
}
