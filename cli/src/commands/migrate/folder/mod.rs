//! The argument that names the folder of a migration, in place of the inputs.
//!
//! [`FolderArg::resolve`] turns a folder into the ordinary arguments, so that a command works the same with both.

mod options;

use std::path::PathBuf;

use clap::{Arg, ArgMatches, Command, FromArgMatches};
use kr_migrate::folder::PREPARE_AGAIN;
use kr_migrate::prepared::{FILE, Folder, FolderError, Input, OptionValues, Reach};
use kr_text::causes::with_causes;

pub(super) use options::{FolderOptions, lasting, typed_options, without_secrets};

use super::properties::{open_node, read_nodes};
use super::sample;
use crate::args::GlobalArgs;
use crate::commands::prelude::*;

/// Options that only `kr migrate prepare` can change, because the files of the nodes depend on them.
const OF_NODE_FILES: [Input; 3] = [Input::Properties, Input::Voters, Input::ControllerDir];
/// Id of the argument with the folder.
pub(super) const ARG: &str = "folder";

/// Argument with the folder, and the options on the same command line, which take precedence over the stored ones.
#[derive(Clone, Debug, Default)]
pub struct FolderArg {
    pub(super) path: Option<PathBuf>,
    pub(super) typed: OptionValues,
}

impl Args for FolderArg {
    fn augment_args(command: Command) -> Command {
        let help = "Folder of `kr migrate prepare`, in place of the inputs; options override it";
        let arg = Arg::new(ARG).value_name("DIR").value_parser(clap::value_parser!(PathBuf)).help(help);
        command.arg(arg.help_heading(None))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for FolderArg {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let path: Option<PathBuf> = matches.get_one(ARG).cloned();
        Ok(Self { typed: typed_options(matches), path })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|parsed| *self = parsed)
    }
}

/// Further files after the first one, as a shell expands a pattern.
#[derive(Debug, Args)]
pub struct MoreFiles {
    /// Further files of nodes, if DIR is such a file
    #[arg(value_name = "FILES", help_heading = None, add = Names::Paths, add = Dash::AsTyped)]
    more_files: Vec<String>,
}

impl FolderArg {
    /// Returns the values for `--properties`, if the arguments name files with nodes in place of a prepared folder.
    pub(super) fn node_files(&self, more: &MoreFiles) -> Vec<String> {
        let Some(path) = &self.path else { return Vec::new() };
        let first = path.display().to_string();
        let is_pattern = !path.exists() && first.contains(['*', '?', '[']);
        if is_pattern || !more.more_files.is_empty() {
            return [first].into_iter().chain(more.more_files.iter().cloned()).collect();
        }
        self.node_file().into_iter().collect()
    }

    fn node_file(&self) -> Option<String> {
        const COMPOSE_FILES: [&str; 4] =
            ["compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"];
        let path = self.path.as_ref().filter(|path| !path.ends_with(FILE) && !path.join(FILE).exists())?;

        let mut entries = path.read_dir().into_iter().flatten().flatten();
        let has_properties =
            entries.any(|entry| entry.path().extension().is_some_and(|ending| ending == "properties"));
        let compose_file = COMPOSE_FILES.into_iter().map(|name| path.join(name)).find(|file| file.is_file());
        let found = compose_file.or_else(|| (path.is_file() || has_properties).then(|| path.clone()))?;
        Some(found.display().to_string())
    }

    /// Returns the arguments that the folder stands for, and selects its brokers. Warns if it is out of date. Returns
    /// `None` without a folder.
    ///
    /// Returns an error if the folder or one of its files cannot be read.
    pub(super) fn resolve(
        &self,
        reach: Reach,
        context: &mut Context,
    ) -> Result<Option<FolderOptions>, CliError> {
        let Some(path) = &self.path else { return Ok(None) };
        if path.is_file() {
            let error = CliError::usage(format!("{} is a file, not a migration folder", path.display()));
            return Err(error.hint(
                "specify the folder, or create one with `kr migrate prepare migration --properties FILES --zookeeper SERVERS`",
            ));
        }

        context.ui.migration_folder = Some(path.clone());
        let mut folder = Folder::open(path).map_err(folder_error)?.ok_or_else(|| {
            if !path.exists() && path.extension().is_some() {
                return CliError::usage(format!("{} does not exist", path.display()));
            }
            CliError::usage(format!("{} is not a migration folder: it has no {FILE}", path.display()))
                .hint("create it with `kr migrate prepare --properties FILES --zookeeper SERVERS`")
        })?;
        if let Some(name) = OF_NODE_FILES.into_iter().find(|input| self.typed.has(*input)).map(Input::name) {
            let message = format!(
                "--{name} cannot be used with a migration folder, which already has the nodes' config files"
            );
            return Err(CliError::usage(message).hint("change them with `kr migrate prepare`"));
        }

        if folder.stored.is_sample {
            if reach == Reach::Cluster {
                let error =
                    CliError::usage("the sample cluster has no running nodes, which this command needs");
                return Err(
                    error.hint("use the folder of the sample with dry-run, prepare, check or rehearse")
                );
            }
            sample::select(self.typed.names(), context)?;
        } else if !self.typed.has_source()
            && let [export] = folder.stored.options.get(Input::ZkDump)
        {
            let source = format!("ZooKeeper is read from the export {export}");
            let advice = "use --zookeeper for its current state";
            if folder.has_changed_nodes() {
                context.warning(format!(
                    "plan.sh has changed nodes, but {source}, so the phase may be outdated; {advice}"
                ));
            } else {
                context.note(format!("{source}; {advice}"));
            }
        }

        folder.forget_upgraded_release(|names| read_nodes(names, path, context).ok());
        let options = resolve(&folder, &self.typed, reach, context)?;
        if let Some(first) = options.inputs.open_folder.iter().flat_map(|open| &open.outdated).next() {
            context.warning(format!(
                "the migration folder is out of date: {} {}",
                first.subject, first.evidence
            ));
            context.hint(first.fix.unwrap_or(PREPARE_AGAIN));
        }
        Ok(Some(options))
    }
}

/// Merges the stored options with the typed ones, which take precedence, and selects their brokers. Unlike
/// [`FolderArg::resolve`], prints no warnings.
pub(super) fn resolve(
    folder: &Folder,
    typed: &OptionValues,
    reach: Reach,
    context: &mut Context,
) -> Result<FolderOptions, CliError> {
    let mut resolved = FolderOptions::from_values(&folder.options_for(typed, reach))?;
    select_brokers(&resolved.global, context)?;
    if folder.stored.is_sample {
        sample::deselect_context(context);
    }

    // Controllers that only the folder names may not be running yet.
    resolved.inputs.metadata.is_planned = !typed.has(Input::Controllers);
    let sources = read_nodes(folder.stored.options.get(Input::Properties), &folder.path, context)
        .map_err(|error| with_causes(&error));
    resolved.inputs.open_folder = Some(folder.with_files(sources, open_node).map_err(folder_error)?);
    Ok(resolved)
}

/// Converts the error of a folder, with its hint.
pub(super) fn folder_error(error: FolderError) -> CliError {
    let kind = match error {
        FolderError::Invalid { .. } => Kind::Config,
        FolderError::OtherCluster { .. } => Kind::Usage,
        FolderError::NodeFile(_) | FolderError::File { .. } => Kind::Failed,
    };
    error.hint().into_iter().fold(CliError::new(kind, with_causes(&error)), CliError::hint)
}

/// Makes an option conflict with the folder.
pub(super) fn without_folder(option: Arg) -> Arg {
    option.conflicts_with(ARG)
}

/// Makes the command use the brokers and credentials of these options.
///
/// Returns an error if a context or a file does not exist.
pub(super) fn select_brokers(options: &GlobalArgs, context: &mut Context) -> Result<(), CliError> {
    let GlobalArgs { sasl_password_stdin, timeout, utc, verbose, quiet, no_color, .. } = context.global;
    context.global =
        GlobalArgs { sasl_password_stdin, timeout, utc, verbose, quiet, no_color, ..options.clone() };
    // A pipe on the command line has been read already.
    if options.command_config.as_ref().is_some_and(|file| file.exists() && !file.is_file()) {
        return Err(CliError::usage("--command-config must be a file if you specify a migration folder"));
    }
    context.config = context.config.select(&context.global, &context.environment)?;
    Ok(())
}
