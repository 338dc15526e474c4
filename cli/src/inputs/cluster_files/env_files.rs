//! `--env-file`: the variables of cluster files. They fill references in these files, and configure nothing else.

use clap::Args;
use kr_maps::CollectMap;
use kr_text::interpolation::Interpolator;
use kr_text::list::first_few;
use kr_text::shell;

use super::NAMES_MAX;
use crate::context::Context;
use crate::declaration::Names;
use crate::error::CliError;
use crate::inputs::files::read_text;

/// Option of the commands that read cluster files.
#[derive(Clone, Debug, Default, Args)]
pub struct EnvFileArgs {
    /// Read the variables of cluster files from NAME=VALUE lines; may be repeated
    #[arg(long = "env-file", value_name = "FILE", add = Names::Paths)]
    env_files: Vec<String>,
}

impl EnvFileArgs {
    /// Returns the variables of the environment and the files.
    pub(super) fn read(&self, context: &mut Context) -> Result<Interpolator, CliError> {
        let environment = context.environment.variables();
        let mut variables = Interpolator::new(
            environment.map(|(name, value)| (name.to_owned(), value.to_owned())).collect_map(),
        );
        for path in &self.env_files {
            let text = read_text(path, context)?;
            variables.add_env_file(path, &text).map_err(|why| CliError::usage(format!("{path}: {why}")))?;
        }

        if let Some(name) = variables.changed_by_files("KR_") {
            return Err(CliError::usage(format!(
                "--env-file sets {name}, but kr reads that only from its environment"
            ))
            .hint(format!("export {name} with the same value, or remove the line")));
        }
        Ok(variables)
    }

    /// Fails if the option is given. Call this if the command reads no cluster file.
    pub fn refuse(&self) -> Result<(), CliError> {
        if self.env_files.is_empty() {
            return Ok(());
        }
        Err(CliError::usage("--env-file applies only to cluster files, but none is specified"))
    }

    /// Returns the options for a suggested command that reads the same files.
    pub fn options(&self) -> impl Iterator<Item = String> {
        self.env_files.iter().map(|path| shell::option("--env-file", path))
    }
}

/// Fails if the files have not used a value of an env file: its name is misspelled, or the environment has another value,
/// which may be left over from another cluster.
pub(super) fn refuse_ignored(variables: &Interpolator) -> Result<(), CliError> {
    if let Some((name, meant)) = variables.misspelled() {
        return Err(CliError::usage(format!("--env-file sets {name}, which the files do not use"))
            .hint(format!("did you mean {meant}? If not, set that too")));
    }

    let conflicts = Vec::from_iter(variables.conflicts());
    if conflicts.is_empty() {
        return Ok(());
    }
    let names = first_few(&conflicts, NAMES_MAX);
    Err(CliError::usage(format!("the environment and --env-file have different values for {names}"))
        .hint("unset the variable in the shell; to override a value, add a second --env-file"))
}
