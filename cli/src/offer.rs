//! Offers to run the translation of a guess. Only a person at a terminal is asked, so that guesses do not become an interface.

use std::ffi::OsString;
use std::io::ErrorKind;

use clap::ArgMatches;

use crate::args::{GlobalArgs, innermost};
use crate::commands::dev;
use crate::config::{Config, reads_pipe};
use crate::context::Context;
use crate::context::program::Program;
use crate::declaration::{Declaration, Selects};
use crate::error::{CliError, Exit};
use crate::kafka_scripts::Invocation;
use crate::output::escape::escape;
use crate::parse::guess::{Guess, Surroundings, has_foreign_value, shown_line, with_program};
use crate::parse::tree::{self, Parsed};
use crate::process::environment::Environment;
use crate::process::io::Io;

/// Line that has exactly the meaning of a guess.
#[derive(Debug)]
pub(crate) struct Offer {
    /// Arguments, beginning with the program.
    args: Vec<OsString>,
    /// The line for a shell, without its secrets.
    shown: String,
    /// Cluster that the line acts on, unless it needs none.
    cluster: Option<String>,
}

impl Offer {
    /// Returns the offer for a guess, if it has an exact translation whose cluster is known.
    pub(crate) fn new(
        args: &[OsString],
        parsed: &Parsed,
        program: Program,
        surroundings: Surroundings<'_>,
    ) -> Option<Self> {
        let environment = surroundings.environment;
        // A context may really be named like a number.
        if let Ok((cli, _)) = parsed
            && has_foreign_value(&cli.global)
            && (reads_pipe(&cli.global, environment) || Config::load(&cli.global, environment).is_ok())
        {
            return None;
        }

        let typed: Vec<String> =
            args.iter().skip(1).map(|word| word.to_str().map(str::to_owned)).collect::<Option<_>>()?;
        let words = Guess::of(&tree::full(), &typed, surroundings).equivalent?;
        let args = with_program(&words);
        // After an error, the user gets the translation as a hint. Running it explains the error.
        let cluster = cluster_of_line(&args, program, environment).ok()?;
        Some(Self { args, shown: shown_line(&words), cluster })
    }

    /// Shows the line with its cluster, and asks whether to run it. Returns its arguments, or else the exit code.
    pub(crate) fn ask(self, io: &mut Io) -> Result<Vec<OsString>, Exit> {
        io.print_stderr(&format!("In kr, that is:  {}", self.shown));
        if let Some(cluster) = &self.cluster {
            io.print_stderr(&format!("It acts on:      {}", escape(cluster)));
        }

        match io.ask.accept("Run it?") {
            Ok(true) => Ok(self.args),
            Err(error) if error.kind() == ErrorKind::Interrupted => Err(Exit::INTERRUPTED),
            // A terminal that cannot be read has not said yes.
            Ok(false) | Err(_) => Err(Exit::USAGE),
        }
    }
}

/// Names the cluster that a command line selects. Returns `None` if its command needs none.
fn cluster_of_line(
    args: &[OsString],
    program: Program,
    environment: &Environment,
) -> Result<Option<String>, CliError> {
    if let Some(script) = Invocation::from_command(args) {
        return describe_cluster(&script.selected_cluster(), environment).map(Some);
    }
    // A line that does not parse asks for help or the version.
    let Ok((cli, matches)) = tree::parse(args) else { return Ok(None) };

    match Declaration::find(&innermost(&matches).0).map(|declaration| declaration.selects) {
        Some(Selects::ConfigFile | Selects::Nothing) => Ok(None),
        Some(Selects::DevCluster) => {
            describe_dev_cluster(cli.global, &matches, program, environment).map(Some)
        }
        Some(Selects::Cluster | Selects::Migration) | None => {
            describe_cluster(&cli.global, environment).map(Some)
        }
    }
}

fn describe_cluster(global: &GlobalArgs, environment: &Environment) -> Result<String, CliError> {
    if !global.bootstrap_controllers.is_empty() {
        return Ok(format!("the controllers at {}", global.bootstrap_controllers.join(",")));
    }

    let config = load_config(global, environment)?;
    config.check()?;
    let servers = config.bootstrap.value.join(",");
    Ok(match config.context_name() {
        Some(name) => format!("context \"{name}\" at {servers}"),
        None => format!("the cluster at {servers}"),
    })
}

fn describe_dev_cluster(
    global: GlobalArgs,
    matches: &ArgMatches,
    program: Program,
    environment: &Environment,
) -> Result<String, CliError> {
    let config = load_config(&global, environment)?;
    let context = Context::new(program, global, config, environment.clone(), Io::behind_screen());
    let (command, arguments) = innermost(matches);
    Ok(format!("local cluster \"{}\"", dev::cluster_name(&command, arguments, &context)?))
}

/// Loads the configuration, unless the command could then not load it again.
fn load_config(global: &GlobalArgs, environment: &Environment) -> Result<Config, CliError> {
    if reads_pipe(global, environment) {
        return Err(CliError::usage("a pipe with settings can be read only once"));
    }
    Config::load(global, environment)
}
