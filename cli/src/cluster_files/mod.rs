//! Reads the cluster files and folders of a command line, and reports their mistakes.

pub mod passwords;

use std::path::Path;

use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use kr_ops::apply::positions::{POSITIONS_MAX, file_error};
use kr_ops::manifest::{FileError, Loaded, Object, Section, Source};
use kr_text::count::counted;

use crate::config::secrets::SecretReference;
use crate::context::Context;
use crate::error::CliError;
use crate::input::read_text;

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
    /// Returns true if the section is selected.
    pub fn contains(&self, section: Section) -> bool {
        self.sections.is_empty() || self.sections.contains(&section)
    }
}

/// Reads files and folders as one manifest. The path `-` is standard input. Any mistake is a usage error.
pub fn load(paths: &[impl AsRef<Path>], context: &mut Context) -> Result<Loaded, CliError> {
    let mut sources = Vec::new();
    for path in paths.iter().map(AsRef::<Path>::as_ref) {
        let unreadable = |error| CliError::usage(format!("cannot read {}", path.display())).caused_by(error);
        let files = if path.is_dir() {
            kr_ops::manifest::files_in(path).map_err(unreadable)?
        } else {
            vec![path.into()]
        };
        if files.is_empty() {
            return Err(CliError::usage(format!("{} contains no .yaml, .yml or .json file", path.display())));
        }
        for name in files.iter().map(|file| file.to_string_lossy()) {
            let text = read_text(&name, context)?;
            sources.push(Source::new(if name == "-" { "standard input" } else { &*name }, text));
        }
    }
    let loaded = kr_ops::manifest::read(sources).map_err(|errors| report(errors, context))?;
    let users = loaded.manifest.users.iter().flatten();
    let literal = users
        .filter(|(_, user)| user.password.as_deref().is_some_and(|p| SecretReference::parse(p).is_none()));
    let errors: Vec<FileError> = literal
        .filter_map(|(name, _)| loaded.origins.get(&Object::User(name.clone())))
        .map(|origin| origin.key("password").error("a password must be a reference to a secret"))
        .map(|error| error.hint("use env:NAME, file:PATH, cmd:COMMAND or keyring:SERVICE/USER"))
        .collect();
    if !errors.is_empty() {
        return Err(report(errors, context));
    }
    for skipped in loaded.skipped.iter().take(POSITIONS_MAX) {
        context.note(&format!("skipped {skipped}"));
    }
    Ok(loaded)
}

/// Like [`load`], for a comparison with a cluster: keeps only the selected sections, of which there must be one.
pub fn load_sections(
    paths: &[impl AsRef<Path>],
    is_selected: impl Fn(Section) -> bool,
    context: &mut Context,
) -> Result<Loaded, CliError> {
    let mut loaded = load(paths, context)?;
    let manifest = &mut loaded.manifest;
    Section::ALL
        .into_iter()
        .filter(|section| !is_selected(*section))
        .for_each(|section| manifest.remove(section));
    if !Section::ALL.into_iter().any(|section| manifest.has(section)) {
        let selected: Vec<&str> =
            Section::ALL.into_iter().filter(|s| is_selected(*s)).map(Section::name).collect();
        return Err(CliError::usage(format!(
            "the files have none of these sections: {}",
            selected.join(", ")
        ))
        .hint("`kr export` prints a cluster file to start from"));
    }
    for section in manifest.scope.included.keys().filter(|section| !manifest.has(**section)) {
        let name = section.name();
        context.note(&format!(
            "{name} have a scope but no list, so they are not managed; an empty list is `{name}: []`"
        ));
    }
    if !manifest.records.is_empty() || !manifest.offsets.is_empty() {
        context.note("records and offsets are loaded only by `kr dev up --file` and `kr dev run --file`");
    }
    Ok(loaded)
}

/// Returns the error of the command. If there are several mistakes, they are printed first.
fn report(errors: Vec<FileError>, context: &mut Context) -> CliError {
    let errors = match <[FileError; 1]>::try_from(errors) {
        Ok([error]) => return file_error(error),
        Err(errors) => errors,
    };
    for error in errors.iter().take(POSITIONS_MAX) {
        context.warn(&format!("error: {error}"));
        error.hint.iter().for_each(|hint| context.warn(&format!("hint: {hint}")));
    }
    let shown = if errors.len() > POSITIONS_MAX {
        format!("; the first {POSITIONS_MAX} are shown")
    } else {
        String::new()
    };
    CliError::usage(format!("found {}{shown}", counted(errors.len(), "mistake")))
}
