//! Recognises the command lines that `kr` cannot run as they are, although some of them parse.

use clap::ArgMatches;
use clap::error::ErrorKind;

use crate::args::{GlobalArgs, innermost};
use crate::config::is_brokers_of_rpk;
use crate::parse::tree::Parsed;

/// Returns true if a line cannot run as it is, and may be meant for another tool.
pub(crate) fn is_guess(parsed: &Parsed) -> bool {
    match parsed {
        Ok((cli, matches)) => has_foreign_value(&cli.global) || is_refused_habit(matches),
        Err(error) => {
            error.use_stderr() && error.kind() != ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand
        }
    }
}

/// Returns true if `-c`, `--config`, `--brokers` or `-X` has a value that fits its meaning in another tool.
pub(crate) fn has_foreign_value(global: &GlobalArgs) -> bool {
    let file = global.config.as_ref().filter(|file| !file.exists()).map(|file| file.display().to_string());
    let mut values = global.context.iter().chain(&file).chain(&global.bootstrap);
    values.any(|value| value.contains('=') || value.parse::<u64>().is_ok())
        || global.properties.iter().any(|pair| is_brokers_of_rpk(pair))
}

/// Returns true for the habits that parse, but that their command refuses.
fn is_refused_habit(matches: &ArgMatches) -> bool {
    let (command, arguments) = innermost(matches);
    let has = |id: &str, values: &[&str]| {
        arguments.get_raw(id).into_iter().flatten().any(|value| values.iter().any(|known| value == *known))
    };
    match command.as_str() {
        "group reset" | "offset reset" => {
            has("to", &["earliest", "latest", "start", "end"])
                && !arguments.contains_id("topics")
                && !arguments.get_flag("all_topics")
        }
        _ => false,
    }
}
