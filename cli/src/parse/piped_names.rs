//! Replaces the argument `-` with the names on standard input, where an operand or an option declares [`Dash::PipedNames`].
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
use crate::syntax::split_line::{SplitLine, option_in};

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
    place: Place,
    /// True if the same list also has typed names.
    has_neighbours: bool,
}

/// Kind of argument that has the dash.
enum Place {
    /// Operand that takes one name.
    Single,
    /// Operand that takes any number of names.
    List,
    /// Value of the option with this long name, which may be repeated. It stands in a word of its own, or after `=`.
    Option { name: String, is_own_word: bool },
}

/// Reads standard input if the line has `-` in place of a name.
pub(crate) fn expand(mut args: Vec<OsString>, io: &mut Io) -> Result<ExpandedLine, CliError> {
    let Some(dash) = find_dash(&args)? else { return Ok(ExpandedLine { args, selects_nothing: false }) };

    let mut names = names::lines(io)?;
    let selects_nothing = names.is_empty() && !dash.has_neighbours;
    if selects_nothing {
        names.push(PLACEHOLDER.to_owned());
    }

    match dash.place {
        Place::Single => args[dash.position] = single_name(&names)?.into(),
        Place::List => {
            args.remove(dash.position);
            // A name may look like an option.
            if !args.iter().any(|word| word == "--") {
                args.push("--".into());
            }
            args.extend(names.into_iter().map(OsString::from));
        }
        Place::Option { name: option, is_own_word } => {
            let start = dash.position - usize::from(is_own_word);
            args.splice(start..=dash.position, names.iter().map(|name| format!("--{option}={name}").into()));
        }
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

fn find_dash(args: &[OsString]) -> Result<Option<TypedDash>, CliError> {
    let words: Vec<String> = args.iter().map(|word| word.to_string_lossy().into_owned()).collect();
    // Building the tree takes long.
    if words.iter().skip(1).all(|word| word != "-" && !word.ends_with("=-")) {
        return Ok(None);
    }

    let root = tree::for_line(&words[1..]);
    let line = SplitLine::of(&root, &words[1..]);
    let start = words.len() - line.rest.len();
    let operands = line.operands(&root);
    let dash = match dash_in_option(&line, &operands) {
        Some(_) if operands.iter().any(|index| line.rest[*index] == "-") => {
            return Err(CliError::usage("only one argument can be -, because standard input is read once"));
        }
        Some(dash) => Some(dash),
        None => dash_in_operands(&line, &operands),
    };
    Ok(dash.map(|dash| TypedDash { position: start + dash.position, ..dash }))
}

fn takes_names(argument: &Arg) -> bool {
    argument.get::<Dash>() == Some(&Dash::PipedNames)
}

/// Returns the first dash among the operands, with its index in the rest of the line.
fn dash_in_operands(line: &SplitLine<'_>, operands: &[usize]) -> Option<TypedDash> {
    let index = operands.iter().position(|position| line.rest[*position] == "-")?;
    let positionals: Vec<&Arg> = line.command.get_positionals().collect();
    let argument = positionals.get(index).or(positionals.last())?;
    let is_list = matches!(argument.get_action(), ArgAction::Append);
    takes_names(argument).then(|| TypedDash {
        position: operands[index],
        place: if is_list { Place::List } else { Place::Single },
        has_neighbours: is_list && operands.len() > positionals.len(),
    })
}

/// Returns the first dash among the values of options, with its index in the rest of the line.
fn dash_in_option(line: &SplitLine<'_>, operands: &[usize]) -> Option<TypedDash> {
    let words = line.rest.iter().enumerate().filter(|(index, _)| !operands.contains(index));
    let options = words.filter_map(|(index, word)| Some((index, option_in(line.command, word)?)));
    let options = Vec::from_iter(options.filter(|(_, (option, _))| takes_names(option)));

    options.iter().find_map(|(index, (option, length))| {
        let is_own_word = *length == 2;
        let position = index + length - 1;
        let word = line.rest.get(position)?;
        let is_dash = if is_own_word { word == "-" } else { word.ends_with("=-") };

        let uses = options.iter().filter(|(_, (other, _))| other.get_id() == option.get_id()).count();
        let place = Place::Option { name: option.get_long()?.to_owned(), is_own_word };
        is_dash.then_some(TypedDash { position, place, has_neighbours: uses > 1 })
    })
}
