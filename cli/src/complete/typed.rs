//! The command that the user has typed so far, with the cluster that it selects.

use clap::FromArgMatches;
use clap::parser::ValueSource;

use crate::args::{GlobalArgs, innermost, is_below};
use crate::config::Config;
use crate::config::dev_login::{DEFAULT_NAME, NAME_VARIABLE, admin_of};
use crate::declaration::OwnProperties;
use crate::kafka_scripts::Invocation;
use crate::parse::{config_pair, tree};
use crate::process::environment::Environment;

/// Command line before the word to complete.
pub(super) struct TypedCommand {
    /// Finished words, beginning with the program.
    pub(super) words: Vec<String>,
    /// Subcommands, such as `topic list`.
    pub(super) path: String,
    /// Options that select the cluster and the login.
    pub(super) global: GlobalArgs,
    /// Cluster of a verb of `kr dev`.
    pub(super) dev_cluster: Option<String>,
    /// True if the command already has an operand or `--topic`.
    pub(super) has_values: bool,
    /// Values of the positional arguments.
    pub(super) operands: Vec<String>,
    /// Keys of `--property` that only this command takes.
    pub(super) own_properties: &'static [&'static str],
    pub(super) environment: Environment,
}

impl TypedCommand {
    /// Reads as much of an incomplete command line as possible.
    pub(super) fn parse(words: &[String], environment: &Environment) -> Self {
        let args: Vec<_> = words.iter().map(Into::into).collect();
        if let Some(script) = Invocation::from_command(&args) {
            return Self {
                words: words.to_vec(),
                path: String::new(),
                global: script.selected_cluster(),
                dev_cluster: None,
                has_values: false,
                operands: Vec::new(),
                own_properties: &[],
                environment: environment.clone(),
            };
        }

        let root = tree::for_line(words.get(1..).unwrap_or_default()).ignore_errors(true);
        let matches = root
            .clone()
            .try_get_matches_from(config_pair::renamed(&args, tree::for_line))
            .unwrap_or_default();
        let (path, arguments) = innermost(&matches);
        let command = path.split(' ').try_fold(&root, |command, word| command.find_subcommand(word));
        let has_values = command.into_iter().flat_map(clap::Command::get_arguments).any(|arg| {
            (arg.is_positional() || arg.get_long() == Some("topic"))
                && arguments.value_source(arg.get_id().as_str()) == Some(ValueSource::CommandLine)
        });

        let positionals = command.into_iter().flat_map(clap::Command::get_positionals);
        let operands = positionals.filter_map(|arg| arguments.get_raw(arg.get_id().as_str())).flatten();
        let own_properties = command.and_then(clap::Command::get::<OwnProperties>).map(|own| own.0);

        // If the last words are incomplete, those before them still select the cluster.
        let global = match GlobalArgs::from_arg_matches(&matches) {
            Ok(global) => global,
            Err(_) if words.len() > 1 => Self::parse(&words[..words.len() - 1], environment).global,
            Err(_) => GlobalArgs::default(),
        };

        // Commands below `kr dev` select their cluster with `--name`. Without `-b`, they connect as its administrator.
        let dev_cluster = is_below(&path, "dev").then(|| {
            let name = arguments.try_get_one::<String>("name").ok().flatten().cloned();
            name.unwrap_or_else(|| default_dev_cluster(&global, environment))
        });
        let global = match &dev_cluster {
            Some(name) if global.bootstrap.is_empty() => {
                let plain = GlobalArgs { config: global.config.clone(), ..GlobalArgs::default() };
                let store = Config::load(&plain, environment).map(|config| config.store).unwrap_or_default();
                admin_of(name, &global, &store, environment)
            }
            _ => global,
        };

        Self {
            words: words.to_vec(),
            path,
            global,
            dev_cluster,
            has_values,
            operands: operands.map(|operand| operand.to_string_lossy().into_owned()).collect(),
            own_properties: own_properties.unwrap_or_default(),
            environment: environment.clone(),
        }
    }
}

/// Returns the cluster of a verb of `kr dev` without `--name`.
fn default_dev_cluster(global: &GlobalArgs, environment: &Environment) -> String {
    if global.context.is_none()
        && let Some(name) = environment.var(NAME_VARIABLE)
    {
        return name.to_owned();
    }

    let of_context = || {
        let chosen = Config::load(global, environment).ok()?.context?.value;
        chosen.is_dev.then(|| chosen.cluster().to_owned())
    };
    of_context().unwrap_or_else(|| DEFAULT_NAME.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> TypedCommand {
        TypedCommand::parse(&line.split(' ').map(str::to_owned).collect::<Vec<_>>(), &Environment::default())
    }

    #[test]
    fn cluster_in_the_typed_command_is_used() {
        for line in ["kr topic describe -b one:1,two:2", "kr -b one:1,two:2 group reset billing --topic"] {
            assert_eq!(parse(line).global.bootstrap, ["one:1", "two:2"], "{line}");
        }
        assert_eq!(parse("kr dev trace --name test --topic").global.context.as_deref(), Some("test"));
    }
}
