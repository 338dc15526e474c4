//! The option `--watch`, and the commands that get it.

use std::time::Duration;

use clap::{Arg, ArgMatches, Command};
use kr_text::duration::parse_duration;

use super::options::HEADING;
use crate::args::innermost;

/// Id of the option in clap.
pub(crate) const ID: &str = "watch";

/// Default interval between runs.
const INTERVAL: &str = "2s";

/// Subcommands that print items but have nothing to watch, or that end only by themselves.
const NEVER: [&str; 15] = [
    "add",
    "edit",
    "env",
    "export",
    "heal",
    "import",
    "kill",
    "partition",
    "pause",
    "restart",
    "resume",
    "start",
    "stop",
    "supervise",
    "up",
];

/// Returns true if a command can be watched: it prints items and changes nothing.
pub(crate) fn can_be_watched(path: &[String], command: &Command) -> bool {
    let has = |id: &str| command.get_arguments().any(|arg| arg.get_id() == id);
    let verb = path.last().map_or("", String::as_str);
    has("output_schema")
        && !has("dry_run")
        && !has("yes")
        && !NEVER.contains(&verb)
        && !matches!(verb, "produce" | "wait")
}

/// Returns the definition of the option `--watch`.
pub(crate) fn arg() -> Arg {
    // An equals sign is required before the interval, because a name may follow the option, as in `kr topic list -w
    // orders`.
    Arg::new(ID)
        .short('w')
        .long("watch")
        .value_name("INTERVAL")
        .num_args(0..=1)
        .require_equals(true)
        .default_missing_value(INTERVAL)
        .value_parser(parse_interval)
        .help_heading(HEADING)
        .help(
            "Repeat the command every 2s, or every INTERVAL, and highlight changes; with -o jsonl, print changes as events",
        )
}

fn parse_interval(text: &str) -> Result<Duration, String> {
    match parse_duration(text)? {
        span if span < Duration::from_millis(100) => Err("is shorter than 100ms".to_owned()),
        span => Ok(span),
    }
}

/// Returns the interval if the user requested `--watch`.
pub(crate) fn interval(matches: &ArgMatches) -> Option<Duration> {
    let (_, leaf) = innermost(matches);
    leaf.try_get_one::<Duration>(ID).ok().flatten().copied()
}
