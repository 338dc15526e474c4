//! Offers to run the translation of a guess. Only a person at a terminal is asked, so that guesses do not become an interface.

use std::ffi::OsString;

use clap::ArgMatches;
use clap::error::ErrorKind;

use crate::args::{GlobalArgs, innermost};
use crate::parse::tree::Parsed;
use crate::process::io::Io;
use crate::syntax::split_line::{SplitLine, option_in};

/// Options that switch off a question or a guard. A translation may keep them, but never adds them.
const OVERRIDES: [&str; 2] = ["yes", "unsafe"];

/// Line that has exactly the meaning of a guess.
#[derive(Debug)]
pub(crate) struct Offer {
    /// Arguments, beginning with the program.
    pub args: Vec<OsString>,
    /// The line for a shell, without its secrets.
    pub shown: String,
}

impl Offer {
    /// Shows the line, and asks whether to run it.
    pub(crate) fn is_accepted(&self, io: &mut Io) -> bool {
        io.print_stderr(&format!("In kr, that is:  {}", self.shown));
        // A terminal that cannot be read has not said yes.
        io.ask.accept("Run it?").unwrap_or(false)
    }
}

/// Returns true if a line cannot run as it is, and may be meant for another tool.
pub(crate) fn is_guess(parsed: &Parsed) -> bool {
    match parsed {
        Ok((cli, matches)) => has_foreign_value(&cli.global) || is_refused_habit(matches),
        Err(error) => {
            error.use_stderr() && error.kind() != ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand
        }
    }
}

/// Returns true if `-c`, `--config` or `--brokers` has a value that fits its meaning in another tool: a number, or a config.
pub(crate) fn has_foreign_value(global: &GlobalArgs) -> bool {
    let file = global.config.as_ref().filter(|file| !file.exists()).map(|file| file.display().to_string());
    let mut values = global.context.iter().chain(&file).chain(&global.bootstrap);
    values.any(|value| value.contains('=') || value.parse::<u64>().is_ok())
}

/// Returns true for the habits that parse, but that their command refuses.
fn is_refused_habit(matches: &ArgMatches) -> bool {
    let (command, arguments) = innermost(matches);
    let has = |id: &str, values: &[&str]| {
        arguments.get_raw(id).into_iter().flatten().any(|value| values.iter().any(|known| value == *known))
    };
    match command.as_str() {
        "consume" | "tail" | "topic consume" => has("offset", &["json"]),
        "group reset" | "offset reset" => {
            has("to", &["earliest", "latest", "start", "end"])
                && !arguments.contains_id("topics")
                && !arguments.get_flag("all_topics")
        }
        _ => false,
    }
}

/// Returns true if a translation has one of the [`OVERRIDES`] that the user has not typed.
pub(super) fn adds_override(line: &SplitLine<'_>, typed: &[String]) -> bool {
    let added = line.rest.iter().filter(|word| !typed.contains(word));
    added.filter_map(|word| option_in(line.command, word)?.0.get_long()).any(|name| OVERRIDES.contains(&name))
}
