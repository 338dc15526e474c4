//! Global options that a line has both before and after its command. clap keeps only the later values.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{Args as _, Command, FromArgMatches as _};

use super::tree::OTHER_NAMES;
use crate::args::GlobalArgs;
use crate::error::CliError;

/// Returns a warning for each option that selects a target and is overridden by a later one. `depth` is the number of words
/// that name the command, and `effective` has the values that apply.
///
/// Returns a usage error for two different contexts.
pub(crate) fn check(
    args: &[OsString],
    depth: usize,
    effective: &GlobalArgs,
) -> Result<Vec<String>, CliError> {
    let mut warnings = Vec::new();
    for earlier in leading_options(args, depth) {
        if let (Some(first), Some(last)) = (&earlier.context, &effective.context)
            && first != last
        {
            let message = format!("-c names two contexts: \"{first}\" and \"{last}\"");
            return Err(CliError::usage(message).hint("use only one of them"));
        }

        for ((option, first), (_, last)) in
            target_options(&earlier).into_iter().zip(target_options(effective))
        {
            if first.iter().any(|value| !last.contains(value)) {
                warnings.push(format!(
                    "{option} before the command has no effect, because a later {option} replaces it"
                ));
            }
        }
    }
    Ok(warnings)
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
        let parser = parser.mut_arg("context", |arg| arg.aliases(OTHER_NAMES));
        // This fails only for an option of the noun itself, as in `kr undo --yes apply`.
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

/// Returns the options other than `-c` that select a cluster or say how to reach it, each with its values.
fn target_options(global: &GlobalArgs) -> [(&'static str, Vec<String>); 10] {
    let text = |value: &Option<String>| Vec::from_iter(value.clone());
    let path = |value: &Option<PathBuf>| value.iter().map(|path| path.display().to_string()).collect();
    [
        ("-b", global.bootstrap.clone()),
        ("--bootstrap-controller", global.bootstrap_controllers.clone()),
        ("--config", path(&global.config)),
        ("--command-config", path(&global.command_config)),
        ("-X", global.properties.clone()),
        ("--address-map", global.address_map.clone()),
        ("--proxy", text(&global.proxy)),
        ("--proxy-command", text(&global.proxy_command)),
        ("--schema-registry-url", text(&global.schema_registry_url)),
        ("--connect-url", text(&global.connect_url)),
    ]
}
