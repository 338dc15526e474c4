//! Global options that a line has more than once. clap joins the lists on one side of the command, and otherwise keeps only the
//! later values.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{ArgMatches, Args as _, Command, FromArgMatches as _};
use kr_os::path::canonical;

use crate::args::{self, GlobalArgs};
use crate::config::are_among;
use crate::error::CliError;

/// Completes the options that clap has parsed: it restores the earlier `-X` and `--address-map`, and notes each other option
/// that is repeated with another value.
///
/// Returns a usage error for two different contexts.
pub(crate) fn merge(
    args: &[OsString],
    matches: &ArgMatches,
    global: &mut GlobalArgs,
) -> Result<(), CliError> {
    let (path, own) = args::innermost(matches);
    let mut repeated = Vec::new();
    for (id, option) in [("bootstrap", "-b"), ("bootstrap_controllers", "--bootstrap-controller")] {
        if has_different_lists(own, id) {
            repeated.push(option);
        }
    }

    global.bootstrap.dedup();

    for earlier in leading_options(args, path.split(' ').count()).into_iter().rev() {
        if let (Some(first), Some(last)) = (&earlier.context, &global.context)
            && first != last
        {
            let message = format!("-c names two contexts: \"{first}\" and \"{last}\"");
            return Err(CliError::usage(message).hint("use only one of them"));
        }

        for ((option, first), (_, last)) in target_options(&earlier).into_iter().zip(target_options(global)) {
            let is_same = first.iter().all(|value| last.contains(value))
                || option.starts_with("-b") && are_among(&first, &last);
            if !is_same && !repeated.contains(&option) {
                repeated.push(option);
            }
        }
        prepend(earlier.properties, &mut global.properties);
        prepend(earlier.address_map, &mut global.address_map);
    }

    global
        .contradictions
        .extend(repeated.iter().map(|option| format!("{option} is given twice, with different values")));
    Ok(())
}

/// Returns true if a list of addresses is given twice on one side of the command, and the first lacks one of the second.
fn has_different_lists(matches: &ArgMatches, id: &str) -> bool {
    let occurrences = matches.try_get_occurrences::<String>(id).ok().flatten().into_iter().flatten();
    let lists: Vec<Vec<String>> = occurrences.map(|values| values.cloned().collect()).collect();
    lists.iter().any(|list| *list != lists[0] && !are_among(list, &lists[0]))
}

/// Puts the earlier values first, unless clap has kept them.
fn prepend(mut earlier: Vec<String>, values: &mut Vec<String>) {
    earlier.retain(|value| !values.contains(value));
    values.splice(0..0, earlier);
}

/// Returns the options before each word of the command.
fn leading_options(args: &[OsString], depth: usize) -> Vec<GlobalArgs> {
    let has_none = args.iter().skip(1).take(depth).all(|word| !word.to_string_lossy().starts_with('-'));
    if has_none {
        return Vec::new();
    }

    let mut found = Vec::new();
    let mut words = args.to_vec();
    for _ in 0..depth {
        let parser = GlobalArgs::augment_args(Command::new("kr")).allow_external_subcommands(true);
        let Ok(matches) = parser.try_get_matches_from(&words) else { break };
        let Some((word, rest)) = matches.subcommand() else { break };
        found.extend(GlobalArgs::from_arg_matches(&matches));
        words = [word.into()]
            .into_iter()
            .chain(rest.get_many::<OsString>("").into_iter().flatten().cloned())
            .collect();
    }
    found
}

/// Returns the options other than `-c` that cannot be merged and that select a cluster or say how to reach it, each with its values.
fn target_options(global: &GlobalArgs) -> [(&'static str, Vec<String>); 8] {
    let text = |value: &Option<String>| Vec::from_iter(value.clone());
    let path = |value: &Option<PathBuf>| {
        value
            .iter()
            .map(|path| canonical(path).unwrap_or_else(|_| path.clone()).display().to_string())
            .collect()
    };
    [
        ("-b", global.bootstrap.clone()),
        ("--bootstrap-controller", global.bootstrap_controllers.clone()),
        ("--config", path(&global.config)),
        ("--command-config", path(&global.command_config)),
        ("--proxy", text(&global.proxy)),
        ("--proxy-command", text(&global.proxy_command)),
        ("--schema-registry-url", text(&global.schema_registry_url)),
        ("--connect-url", text(&global.connect_url)),
    ]
}
