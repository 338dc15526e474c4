//! Reads the cluster files and folders of a command line, and reports their mistakes.

mod env_files;
pub mod passwords;

use std::path::Path;

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use kr_ops::apply::positions::{POSITIONS_MAX, file_error};
use kr_ops::manifest::{FileError, Folder, Loaded, Object, Section, Source, TEXT_BYTES_MAX, schemas};
use kr_text::count::counted;
use kr_text::interpolation::Interpolator;

pub use self::env_files::EnvFileArgs;
use crate::config::secrets::SecretReference;
use crate::context::Context;
use crate::error::CliError;
use crate::inputs::files::read_text;

/// Maximum number of names in a note.
pub const NAMES_MAX: usize = 10;

/// Option that selects sections of a cluster file.
#[derive(Clone, Debug, Args)]
pub struct SectionArgs {
    /// Only these sections, separated by commas [default: all]
    #[arg(long = "section", value_name = "SECTION", value_delimiter = ',')]
    #[arg(value_parser = PossibleValuesParser::new(Section::ALL.map(Section::name)).try_map(section))]
    sections: Vec<Section>,
}

fn section(name: String) -> Result<Section, String> {
    Section::ALL.into_iter().find(|section| section.name() == name).ok_or(name)
}

impl SectionArgs {
    /// Returns true if the user has named no section.
    pub fn is_default(&self) -> bool {
        self.sections.is_empty()
    }

    /// Returns true if the section is selected.
    pub fn contains(&self, section: Section) -> bool {
        self.sections.is_empty() || self.sections.contains(&section)
    }
}

/// Reads files and folders as one manifest. The path `-` is standard input. Any mistake is a usage error.
pub fn load(
    paths: &[impl AsRef<Path>],
    variables: &EnvFileArgs,
    context: &mut Context,
) -> Result<Loaded, CliError> {
    let loaded = read(paths, variables, context)?;
    print_omissions(&loaded, context);
    Ok(loaded)
}

/// Like [`load`], without Kafka's internal topics, for a local copy of a cluster.
pub fn load_to_copy(
    paths: &[impl AsRef<Path>],
    variables: &EnvFileArgs,
    context: &mut Context,
) -> Result<Loaded, CliError> {
    let mut loaded = read(paths, variables, context)?;
    loaded.skip_internal_topics();
    print_omissions(&loaded, context);
    require_none(schemas::mistakes(&loaded), context)?;
    Ok(loaded)
}

/// Reads and merges the cluster files in these files and folders. Fails if they are too large or invalid, or contain a
/// plain password.
fn read(
    paths: &[impl AsRef<Path>],
    variables: &EnvFileArgs,
    context: &mut Context,
) -> Result<Loaded, CliError> {
    parse(paths, variables, context)?.map_err(|errors| report(errors, context))
}

/// Returns the merged content of cluster files, or else their mistakes. Fails only if the files cannot be read.
pub fn parse(
    paths: &[impl AsRef<Path>],
    variables: &EnvFileArgs,
    context: &mut Context,
) -> Result<Result<Loaded, Vec<FileError>>, CliError> {
    let variables = variables.read(context)?;

    let mut sources = Vec::new();
    let mut incomplete = Vec::new();
    let mut total_bytes = 0;
    for path in paths.iter().map(AsRef::<Path>::as_ref) {
        let folder = list_files(path)?;
        incomplete.extend(folder.incomplete);

        for name in folder.files.iter().map(|file| file.to_string_lossy()) {
            let text = read_text(&name, context)?;
            total_bytes += text.len();
            if total_bytes > TEXT_BYTES_MAX {
                return Err(CliError::usage(format!(
                    "the files have more than {} MiB",
                    TEXT_BYTES_MAX >> 20
                ))
                .hint("split the files among several commands"));
            }
            sources.push(Source::new(if name == "-" { "standard input" } else { &*name }, text));
        }
    }

    let loaded = kr_ops::manifest::read_with_variables(sources, &variables);
    env_files::refuse_ignored(&variables)?;
    Ok(loaded.and_then(|mut loaded| {
        loaded.incomplete.extend(incomplete);
        let errors = password_errors(&loaded, &variables);
        if errors.is_empty() { Ok(loaded) } else { Err(errors) }
    }))
}

/// Returns the cluster files in a folder, or else the path itself. A folder without any is an error.
fn list_files(path: &Path) -> Result<Folder, CliError> {
    let unreadable = |error| CliError::usage(format!("cannot read {}", path.display())).caused_by(error);
    let folder = if path.is_dir() {
        Folder::read(path).map_err(unreadable)?
    } else {
        Folder { files: vec![path.into()], incomplete: Vec::new() }
    };
    if folder.files.is_empty() {
        return Err(CliError::usage(format!("{} contains no .yaml, .yml or .json file", path.display()))
                .hint("`kr export` writes a cluster file, also from a cluster that Terraform or another tool manages"));
    }
    Ok(folder)
}

/// Returns an error for each user whose password is not a reference to a secret, or relies on `--env-file`.
fn password_errors(loaded: &Loaded, variables: &Interpolator) -> Vec<FileError> {
    let mut errors = Vec::new();
    for (name, user) in loaded.manifest.users.iter().flatten() {
        let Some(password) = &user.password else { continue };
        let Some(origin) = loaded.origins.get(&Object::User(name.clone())) else { continue };
        let origin = origin.key("password");

        if SecretReference::parse(password).is_none() {
            let error = origin.error("a password must be a reference to a secret");
            errors.push(error.hint("use env:NAME, file:PATH, cmd:COMMAND or keyring:SERVICE/USER"));
        } else if let Some(variable) = variables_of(password).find(|name| variables.is_only_in_files(name)) {
            // The shell of a `cmd:` reference would insert nothing for it, and read another secret.
            let error = origin.error(format!("a password cannot use {variable} from --env-file"));
            errors.push(error.hint(format!("export {variable} in the environment")));
        }
    }
    errors
}

/// Returns the variables that the reference of a password names, as `env:NAME` or `${NAME}`.
fn variables_of(reference: &str) -> impl Iterator<Item = &str> {
    let starts = reference.strip_prefix("env:").into_iter().chain(reference.split("${").skip(1));
    starts.filter_map(|start| start.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').next())
}

/// Names the parts of the files that are not used.
fn print_omissions(loaded: &Loaded, context: &mut Context) {
    for doubt in loaded.truncated.iter().chain(&loaded.mixed_clusters()) {
        context.note(doubt);
        doubt.hint.iter().for_each(|hint| context.tip(hint));
    }
    let mut skipped = loaded.incomplete.iter().chain(&loaded.skipped);
    skipped.by_ref().take(POSITIONS_MAX).for_each(|part| context.status(format!("skipped {part}")));
    let more = skipped.count();
    if more > 0 {
        context.status(format!("skipped {more} more"));
    }
}

/// Fails if the files may lack objects that they were meant to list. Pruning would delete these objects.
pub fn require_complete(loaded: &Loaded, context: &mut Context) -> Result<(), CliError> {
    let gaps: Vec<FileError> = loaded.truncated.iter().chain(&loaded.incomplete).cloned().collect();
    if gaps.is_empty() {
        return Ok(());
    }
    let error = report(gaps, context);
    Err(CliError { message: format!("cannot prune with incomplete files: {}", error.message), ..error })
}

/// Like [`load`], for a comparison with a cluster: keeps only the selected sections, of which there must be one. The
/// files must belong to one cluster. To prune, they must also have a scope.
pub fn load_sections(
    paths: &[impl AsRef<Path>],
    variables: &EnvFileArgs,
    is_selected: impl Fn(Section) -> bool,
    prunes: bool,
    context: &mut Context,
) -> Result<Loaded, CliError> {
    let mut loaded = read(paths, variables, context)?;
    select_sections(&mut loaded, is_selected, prunes, context)?;
    require_none(schemas::mistakes(&loaded), context)?;
    Ok(loaded)
}

/// Does the work of [`load_sections`] for files that were parsed.
pub fn select_sections(
    loaded: &mut Loaded,
    is_selected: impl Fn(Section) -> bool,
    prunes: bool,
    context: &mut Context,
) -> Result<(), CliError> {
    if let Some(error) = loaded.mixed_clusters() {
        return Err(file_error(error));
    }
    loaded.skip_internal_topics();
    print_omissions(loaded, context);

    keep_sections(loaded, is_selected)?;

    let manifest = &loaded.manifest;
    if prunes && manifest.scope.included.is_empty() {
        return Err(CliError::usage(
            "--prune needs a `scope` that limits what it may delete, but the files declare none",
        )
        .hint("add one, such as `scope: {topics: [billing.*]}`"));
    }
    for section in manifest.scope.included.keys().filter(|section| !manifest.has(**section)) {
        let name = section.name();
        context.note(format!(
            "{name} have a scope but no list, so they are not managed; an empty list is `{name}: []`"
        ));
    }

    if !manifest.records.is_empty() || !manifest.offsets.is_empty() {
        context.status("skipped records and offsets: they are test data for a local cluster");
    }
    Ok(())
}

/// Removes the sections that are not selected. Fails if the files have none of the others.
fn keep_sections(loaded: &mut Loaded, is_selected: impl Fn(Section) -> bool) -> Result<(), CliError> {
    // Strimzi users that need nothing in the cluster are not in the manifest, but still count as a section of users.
    let has_unmanaged_users =
        !loaded.certificate_users.is_empty() || loaded.manifest.scope.unmanaged.contains_key(&Section::Users);
    let manifest = &mut loaded.manifest;
    for section in Section::ALL {
        if !is_selected(section) {
            manifest.remove(section);
        }
    }

    let is_present = |section| {
        manifest.has(section) || (section == Section::Users && has_unmanaged_users && is_selected(section))
    };
    let describes_cluster = loaded.dev.is_some() && Section::ALL.into_iter().all(&is_selected);
    if !describes_cluster && !Section::ALL.into_iter().any(is_present) {
        let selected: Vec<&str> =
            Section::ALL.into_iter().filter(|s| is_selected(*s)).map(Section::name).collect();
        return Err(CliError::usage(format!(
            "the files have none of these sections: {}",
            selected.join(", ")
        ))
        .hint("`kr export` prints a cluster file to start from"));
    }
    Ok(())
}

/// Fails if there are mistakes.
pub fn require_none(mistakes: Vec<FileError>, context: &mut Context) -> Result<(), CliError> {
    if mistakes.is_empty() { Ok(()) } else { Err(report(mistakes, context)) }
}

/// Returns the error of the command. If there are several mistakes, they are printed first.
pub fn report(errors: Vec<FileError>, context: &mut Context) -> CliError {
    let errors = match <[FileError; 1]>::try_from(errors) {
        Ok([error]) => return file_error(error),
        Err(errors) => errors,
    };
    for error in errors.iter().take(POSITIONS_MAX) {
        context.error(error);
        error.hint.iter().for_each(|hint| context.hint(hint));
    }
    let shown = if errors.len() > POSITIONS_MAX {
        format!("; the first {POSITIONS_MAX} are shown")
    } else {
        String::new()
    };
    CliError::usage(format!("found {}{shown}", counted(errors.len(), "mistake")))
}
