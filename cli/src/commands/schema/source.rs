//! Schemas that the command line names: files, ids and versions of subjects.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use kr_records::schemas::SchemaName;
use kr_registry::api::code;
use kr_registry::files::{FileError, Loader, LocalSchema};
use kr_registry::{Deleted, ErrorKind, GivenReferences, Registry, SchemaSource, SubjectVersion, Version};
use kr_schema::{Format, Import, Reference, Schema, SchemaError, SchemaId};
use kr_text::spelling::nearest;

use crate::commands::prelude::*;

/// Name of the file that stands for standard input.
const STDIN: &str = "-";

/// Options for reading schema files.
#[derive(Clone, Debug, Default, Args)]
pub struct FileArgs {
    /// Directory with the files that a schema file refers to; may be repeated
    #[arg(short = 'I', long = "include", value_name = "DIR")]
    includes: Vec<PathBuf>,
    /// Take an import from the registry instead of a file; may be repeated
    #[arg(long = "reference", value_name = "NAME=SUBJECT[@VERSION]", value_parser = parse_reference)]
    #[arg(add = Names::FreeText)]
    references: Vec<(String, String, Version)>,
    /// Format of schema files [default: detected from name and content]
    #[arg(long = "type", value_enum, value_name = "FORMAT", ignore_case = true)]
    format: Option<FormatArg>,
    /// True if the imports go to the registry.
    #[arg(skip)]
    is_for_upload: bool,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum FormatArg {
    Avro,
    Protobuf,
    Json,
}

fn parse_reference(text: &str) -> Result<(String, String, Version), String> {
    match text.split_once('=').map(|(name, target)| (name, Version::split(target))) {
        Some((name, (subject, version))) if !name.is_empty() && !subject.is_empty() => {
            Ok((name.to_owned(), subject.to_owned(), version.unwrap_or(Version::Latest)))
        }
        _ => {
            Err("use NAME=SUBJECT or NAME=SUBJECT@VERSION, such as com.acme.Address=address-value@2"
                .to_owned())
        }
    }
}

/// Rejects the empty name, which is usually an empty variable of a script.
pub fn parse_subject(text: &str) -> Result<String, String> {
    if text.is_empty() { Err("the subject is empty".to_owned()) } else { Ok(text.to_owned()) }
}

impl FileArgs {
    /// Rejects options that have no file to apply to.
    pub fn check<'a>(&self, names: impl IntoIterator<Item = &'a SchemaName>) -> Result<(), CliError> {
        let is_set = !self.includes.is_empty() || !self.references.is_empty() || self.format.is_some();
        match is_set && !names.into_iter().any(|name| matches!(name, SchemaName::File(_))) {
            true => Err(CliError::usage("-I, --reference and --type apply only to schema files")),
            false => Ok(()),
        }
    }

    /// Returns the options for a schema of this subject, whose references are in its context.
    pub fn for_subject(&self, parent: &str) -> Self {
        let mut options = self.clone();
        for (_, subject, _) in &mut options.references {
            *subject = kr_registry::in_context_of(parent, subject);
        }
        options
    }

    /// Returns the options for a schema that is registered with its imports.
    pub fn for_upload(self) -> Self {
        Self { is_for_upload: true, ..self }
    }

    /// Loads a file, or standard input for `-`, with its imports. Also returns the schemas of `--reference`, which it
    /// reads from the registry.
    pub async fn load(
        &self,
        path: &Path,
        context: &mut Context,
    ) -> Result<(LocalSchema, GivenReferences), CliError> {
        let mut given = GivenReferences::default();
        if !self.references.is_empty() {
            let registry = context.required_registry()?;
            for (name, subject, version) in &self.references {
                let SubjectVersion { version, .. } = find_version(&registry, subject, *version).await?;
                given.references.push(Reference { name: name.clone(), subject: subject.clone(), version });
            }
            given.imports = registry.imports(&given.references).await?;
        }

        let format = self.format.map(|format| match format {
            FormatArg::Avro => Format::Avro,
            FormatArg::Protobuf => Format::Protobuf,
            FormatArg::Json => Format::Json,
        });
        let loader = Loader {
            includes: &self.includes,
            format,
            known: &given.imports,
            is_for_upload: self.is_for_upload,
        };
        let loaded = if path.as_os_str() == STDIN {
            loader.load_bytes(path, read_stdin(context)?)
        } else {
            loader.load(path)
        };

        match loaded {
            Ok(local) => Ok((local, given)),
            Err(error @ FileError::Schema { error: SchemaError::MissingImport(_), .. }) => {
                Err(CliError::from(error)
                    .hint("to take the missing import from the registry, use --reference NAME=SUBJECT"))
            }
            Err(error) => Err(error.into()),
        }
    }
}

fn read_stdin(context: &mut Context) -> Result<Vec<u8>, CliError> {
    let stdin =
        context.io.stdin.take().ok_or_else(|| CliError::usage("standard input can be read only once"))?;
    kr_text::file::read_stream(stdin)
        .map_err(|error| CliError::failed("cannot read standard input").caused_by(error))
}

/// Origin of a schema.
#[derive(Debug)]
pub enum Origin {
    /// A file, with true if it imports other files.
    File {
        has_local_imports: bool,
    },
    Id(SchemaId),
    Version(Box<SubjectVersion>),
}

/// Schema as text.
#[derive(Debug)]
pub struct LoadedSchema {
    /// Name for messages: the path, `schema ID` or `SUBJECT@VERSION`.
    pub label: String,
    pub origin: Origin,
    pub source: SchemaSource,
    /// The schema of a file, with its imports.
    local: Option<(Arc<Schema>, Vec<Import>)>,
}

impl LoadedSchema {
    pub fn of_version(version: SubjectVersion) -> Self {
        let label = format!("{}@{}", version.subject, version.version);
        let source = version.source.clone();
        Self { label, origin: Origin::Version(Box::new(version)), source, local: None }
    }

    /// Loads a schema from the registry or from a file.
    ///
    /// The error for a missing file mentions subjects, because those of Protobuf imports are paths.
    pub async fn load(name: &SchemaName, files: &FileArgs, context: &mut Context) -> Result<Self, CliError> {
        let path = match name {
            SchemaName::Id(id) => {
                let source = context.required_registry()?.source(*id).await?;
                return Ok(Self {
                    label: format!("schema {id}"),
                    origin: Origin::Id(*id),
                    source,
                    local: None,
                });
            }
            SchemaName::Subject(subject, version) => {
                return Ok(Self::of_version(
                    find_version(&context.required_registry()?, subject, *version).await?,
                ));
            }
            SchemaName::File(path) => path,
        };

        let (local, given) = match files.load(path, context).await {
            Err(error) if !path.exists() && path.as_os_str() != STDIN => {
                let subject = kr_text::shell::operand(&format!("{}@latest", path.display()));
                let may_be_subject = context.config.has_registry() && path.is_relative();
                return Err(if may_be_subject {
                    error.hint(format!("if it is a subject, write {subject}"))
                } else {
                    error
                });
            }
            loaded => loaded?,
        };

        Ok(Self {
            label: if path.as_os_str() == STDIN {
                "standard input".to_owned()
            } else {
                path.display().to_string()
            },
            origin: Origin::File { has_local_imports: !local.imports.is_empty() },
            source: SchemaSource::new(local.schema.format(), given.references, local.text),
            local: Some((local.schema, [local.imports, given.imports].concat())),
        })
    }

    /// Returns the parsed schema and all that it imports.
    pub async fn parse(&self, context: &mut Context) -> Result<(Arc<Schema>, Vec<Import>), CliError> {
        if let Some(local) = &self.local {
            return Ok(local.clone());
        }
        let registry = context.required_registry()?;
        Ok((
            registry.parse(&self.source).await?,
            registry.imports(&self.source.qualified_references()).await?,
        ))
    }
}

/// Returns a version. If it is missing, the error says what exists instead.
pub async fn find_version(
    registry: &Registry,
    subject: &str,
    version: Version,
) -> Result<SubjectVersion, CliError> {
    let error = match registry.version(subject, version).await {
        Err(error) if error.is_not_found() => error,
        found => return Ok(found?),
    };
    let hint = if error.kind() == ErrorKind::Rejected(code::VERSION_NOT_FOUND) && version != Version::Latest {
        Some(format!("list its versions with `kr schema list {}`", kr_text::shell::operand(subject)))
    } else {
        similar_subject(registry, subject).await
    };
    Err(hint.into_iter().fold(CliError::from(error), CliError::hint))
}

/// Suggests a subject for one that does not exist, which may also be the name of a topic.
pub async fn similar_subject(registry: &Registry, subject: &str) -> Option<String> {
    let subjects = registry.subjects(Deleted::Hidden).await.ok()?.items;
    let of_topic =
        subjects.iter().map(String::as_str).find(|name| name.strip_suffix("-value") == Some(subject));
    let near = of_topic.or_else(|| nearest(subject, subjects.iter().map(String::as_str)))?;
    Some(format!("did you mean \"{near}\"?"))
}
