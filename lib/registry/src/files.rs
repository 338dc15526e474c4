//! Schemas in local files, with the files that they refer to. Text may be UTF-8 or UTF-16, as Windows saves it.
//!
//! Imports are searched in the include directories, then beside the file. Protobuf and JSON Schema name a path. Avro
//! names a type, so the `.avsc` files of these directories are searched for its definition.
//!
//! A schema may come from a stranger, and name any file. So imports that will be uploaded must be in a directory that the
//! user has offered, or be `.proto` files of the same project.

use std::io;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use kr_schema::limits::MAX_SCHEMA_BYTES;
use kr_schema::{Format, Import, Schema, SchemaError};
use serde_json::Value;

use crate::envelope::{self, InnerSchema};

/// Endings of files with a `FileDescriptorSet`.
const DESCRIPTOR_EXTENSIONS: [&str; 6] = ["desc", "dsc", "pb", "binpb", "protoset", "fds"];

/// Number of entries that are examined below one include directory.
const MAX_DIRECTORY_ENTRIES: usize = 20_000;

/// Schema from a file.
#[derive(Clone, Debug)]
pub struct LocalSchema {
    /// Parsed schema with its imports.
    pub schema: Arc<Schema>,
    /// Text of the file; for a descriptor set, that of its last file.
    pub text: String,
    /// Other files that it needs, directly or not.
    pub imports: Vec<Import>,
}

/// Reason why a schema file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    /// A file or directory cannot be read.
    #[error("cannot read {}: {error}", path.display())]
    Read {
        /// Path of the file.
        path: PathBuf,
        /// Cause.
        error: io::Error,
    },
    /// The schema is invalid, or refers to something that no file defines.
    #[error("cannot use {}: {error}", path.display())]
    Schema {
        /// Path of the file.
        path: PathBuf,
        /// Cause.
        error: SchemaError,
    },
    /// The file is JSON, but not just one schema.
    #[error("cannot use {}: {reason}", path.display())]
    Envelope {
        /// Path of the file.
        path: PathBuf,
        /// Cause, as a clause.
        reason: String,
    },
    /// An import is not in a directory that the user has offered.
    #[error("cannot use the import {name}: {} is not below the directory of the schema, of -I, or the working directory", path.display())]
    NotOffered {
        /// Name of the import.
        name: String,
        /// Path of its file, without links.
        path: PathBuf,
    },
    /// Several files define an Avro type in different ways.
    #[error("both {} and {} define {name}", files[0].display(), files[1].display())]
    Ambiguous {
        /// Full name of the type.
        name: String,
        /// Two of the files.
        files: [PathBuf; 2],
    },
}

impl FileError {
    /// Returns advice for the user.
    pub fn hint(&self) -> Option<&'static str> {
        match self {
            Self::Schema { error: SchemaError::MissingImport(_), .. } => {
                Some("check the name, or add the directory with its definition with -I DIR")
            }
            Self::NotOffered { .. } => {
                Some("if the file belongs in the registry, name its directory with -I DIR")
            }
            Self::Ambiguous { .. } => {
                Some("put the right file into a directory of its own, and name that with -I DIR")
            }
            _ => None,
        }
    }
}

/// Loads a schema whose format follows from the name or the content of its file.
pub fn load(path: &Path, includes: &[PathBuf]) -> Result<LocalSchema, FileError> {
    Loader { includes, format: None, known: &[], is_for_upload: false }.load(path)
}

/// Settings for loading schemas.
#[derive(Clone, Copy, Debug)]
pub struct Loader<'a> {
    /// Directories with imports.
    pub includes: &'a [PathBuf],
    /// Format, if it is not to be detected.
    pub format: Option<Format>,
    /// Imports that need no file, such as those from a registry.
    pub known: &'a [Import],
    /// True if imports must be below `includes`, the directory of the schema or the working directory.
    pub is_for_upload: bool,
}

impl Loader<'_> {
    /// Loads a schema and its imports.
    pub fn load(&self, path: &Path) -> Result<LocalSchema, FileError> {
        self.load_bytes(path, kr_text::file::read_bytes(path).map_err(unreadable(path))?)
    }

    /// Loads a schema whose file has been read, and its imports.
    pub fn load_bytes(&self, path: &Path, bytes: Vec<u8>) -> Result<LocalSchema, FileError> {
        let invalid = |error| FileError::Schema { path: path.to_owned(), error };
        if DESCRIPTOR_EXTENSIONS.contains(&extension(path).as_str()) || is_descriptor_set(&bytes) {
            let schema = Schema::from_descriptor_set(&bytes).map_err(invalid)?;
            return Ok(LocalSchema { text: schema.text(), schema: Arc::new(schema), imports: Vec::new() });
        }

        let text = kr_text::file::decode(bytes).map_err(|error| unreadable(path)(error.into()))?;
        let inner = envelope::unwrap(&text)
            .map_err(|reason| FileError::Envelope { path: path.to_owned(), reason })?;
        let InnerSchema { text, format } =
            inner.unwrap_or_else(|| InnerSchema { format: format_of(path, &text), text });
        if self.format.is_none() && format == Format::Json && envelope::is_other_object(&text) {
            let reason =
                "it has no \"type\" or other keyword, so as a JSON Schema it would accept everything"
                    .to_owned();
            return Err(FileError::Envelope { path: path.to_owned(), reason });
        }
        let format = self.format.unwrap_or(format);

        let mut imports = self.known.to_vec();
        let mut files = vec![path.to_owned()];

        // The parser names one missing import at a time. Each round adds it, and the parser limits their number.
        loop {
            let name = match Schema::parse(format, &text, &imports) {
                Ok(schema) => {
                    return Ok(LocalSchema {
                        schema: Arc::new(schema),
                        text,
                        imports: imports.split_off(self.known.len()),
                    });
                }
                Err(SchemaError::MissingImport(name)) => name,
                Err(error) => return Err(invalid(error)),
            };

            // If an earlier round has added this import, adding it again would not help.
            if imports.iter().any(|import| import.name == name) {
                return Err(invalid(SchemaError::MissingImport(name)));
            }
            let found = match format {
                Format::Avro => self.find_type(&name, path)?,
                Format::Protobuf | Format::Json => self.find_path(&name, &files),
            };
            let Some(file) = found else { return Err(invalid(SchemaError::MissingImport(name))) };

            // A plain import of a `.proto` file may start at the root of the project, above the allowed directories.
            let is_plain_proto_import = format == Format::Protobuf && is_proto_import(&name, &file);
            if !is_plain_proto_import && !self.may_import(&file, path) {
                return Err(FileError::NotOffered { name, path: file.canonicalize().unwrap_or(file) });
            }
            imports.push(Import { name, text: kr_text::file::read(&file).map_err(unreadable(&file))? });
            files.push(file);
        }
    }

    /// Returns true if the schema at `root` may import a file. Links and `..` count by their targets.
    fn may_import(&self, file: &Path, root: &Path) -> bool {
        if !self.is_for_upload {
            return true;
        }
        let Ok(file) = file.canonicalize() else { return false };
        let is_above = |directory: &Path| directory.canonicalize().is_ok_and(|found| file.starts_with(found));
        // Jobs in containers often start in `/`, which is nobody's choice.
        let working = std::env::current_dir().ok().filter(|directory| directory.parent().is_some());
        self.includes.iter().chain(&working).any(|directory| is_above(directory))
            || is_above(directory_of(root))
    }

    /// Finds the file of an `import` or `$ref`. `files` are those loaded so far, the schema itself first.
    fn find_path(&self, name: &str, files: &[PathBuf]) -> Option<PathBuf> {
        let relative = if name.contains("://") { name.rsplit('/').next()? } else { name };
        let beside =
            files.iter().filter_map(|file| Some(std::path::absolute(file).ok()?.parent()?.to_owned()));
        let beside: Vec<PathBuf> = beside.collect();

        // Paths with directories usually start at the root of a project, which is above the file.
        let ancestors = beside.first()?.ancestors();
        let above = if relative.contains('/') { ancestors.collect() } else { Vec::new() };
        let directories = self.includes.iter().chain(&beside).map(PathBuf::as_path).chain(above);
        directories.map(|directory| directory.join(relative)).find(|file| file.is_file())
    }

    /// Finds the file that defines an Avro type, in the first directory that has any.
    fn find_type(&self, name: &str, root: &Path) -> Result<Option<PathBuf>, FileError> {
        let beside = directory_of(root);
        for (directory, is_recursive) in
            self.includes.iter().map(|directory| (directory.as_path(), true)).chain([(beside, false)])
        {
            let definition = |file: PathBuf| Some((Definition::of(name, &file)?, file));
            let mut found: Vec<_> =
                avro_files(directory, is_recursive)?.into_iter().filter_map(definition).collect();
            found.sort();
            let Some((best, file)) = found.first() else { continue };
            if let Some((_, other)) = found.iter().find(|(other, _)| {
                other.rank == best.rank && best.rank != Rank::Nested && other.json != best.json
            }) {
                return Err(FileError::Ambiguous {
                    name: name.to_owned(),
                    files: [file.clone(), other.clone()],
                });
            }
            return Ok(Some(file.clone()));
        }
        Ok(None)
    }
}

/// Relation of a file to an Avro type, the closest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// The file is the type, and is named after it.
    Named,
    /// The file is the type.
    Whole,
    /// The type is defined inside another one.
    Nested,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Definition {
    rank: Rank,
    /// Content of the file without its layout.
    json: String,
}

impl Definition {
    fn of(name: &str, file: &Path) -> Option<Self> {
        let (namespace, short) = name.rsplit_once('.').unwrap_or(("", name));
        let stem = file.file_stem()?.to_str()?;
        let is_named = stem.eq_ignore_ascii_case(short) || stem == name;
        let bytes = kr_text::file::read_at_most(file, 2 * MAX_SCHEMA_BYTES as u64).ok()?;
        let text = kr_text::file::decode(bytes).ok().filter(|text| text.contains(short))?;
        let Ok(json) = serde_json::from_str::<Value>(&kr_schema::without_comments(&text)) else {
            // The error of the parser says more than "not defined".
            return is_named.then_some(Self { rank: Rank::Nested, json: text });
        };
        let is_whole = json["name"] == name
            || json["name"] == short && json["namespace"].as_str().unwrap_or_default() == namespace;
        let rank = match (is_whole, is_named) {
            (true, true) => Rank::Named,
            (true, false) => Rank::Whole,
            (false, _) => {
                let import = [Import { name: name.to_owned(), text }];
                match Schema::parse(Format::Avro, &Value::from(name).to_string(), &import) {
                    Ok(_) => Rank::Nested,
                    Err(SchemaError::MissingImport(other)) if other != name => Rank::Nested,
                    Err(_) => return None,
                }
            }
        };
        Some(Self { rank, json: json.to_string() })
    }
}

/// Returns true if an import names a `.proto` file from the root of a project: without `..`, and not through a link.
fn is_proto_import(name: &str, file: &Path) -> bool {
    Path::new(name).components().all(|part| matches!(part, Component::Normal(_)))
        && file.canonicalize().is_ok_and(|file| file.ends_with(name) && extension(&file) == "proto")
}

fn directory_of(file: &Path) -> &Path {
    file.parent().filter(|directory| *directory != Path::new("")).unwrap_or(Path::new("."))
}

fn unreadable(path: &Path) -> impl Fn(io::Error) -> FileError {
    move |error| FileError::Read { path: path.to_owned(), error }
}

fn extension(path: &Path) -> String {
    path.extension().unwrap_or_default().to_string_lossy().to_ascii_lowercase()
}

/// Returns the `.avsc` files of a directory. Links to directories are not followed.
fn avro_files(directory: &Path, is_recursive: bool) -> Result<Vec<PathBuf>, FileError> {
    let mut files = Vec::new();
    let mut directories = vec![directory.to_owned()];
    let mut examined = 0;
    while let Some(directory) = directories.pop() {
        for entry in directory.read_dir().map_err(unreadable(&directory))?.flatten() {
            examined += 1;
            if examined > MAX_DIRECTORY_ENTRIES {
                return Ok(files);
            }

            let path = entry.path();
            if is_recursive && entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                directories.push(path);
            } else if extension(&path) == "avsc" && path.is_file() {
                files.push(path);
            }
        }
    }
    Ok(files)
}

/// Returns true if the bytes start with field 1 of a message, and contain control characters that no text has.
fn is_descriptor_set(bytes: &[u8]) -> bool {
    bytes.starts_with(b"\n")
        && !bytes.starts_with(b"\n\0")
        && bytes.iter().any(|byte| matches!(byte, 1..=8 | 0x0e..=0x1f))
}

fn format_of(path: &Path, text: &str) -> Format {
    match extension(path).as_str() {
        "avsc" => return Format::Avro,
        "proto" => return Format::Protobuf,
        _ => {}
    }
    match serde_json::from_str(&kr_schema::without_comments(text)) {
        Ok(Value::String(_) | Value::Array(_)) => Format::Avro,
        Ok(json) if ["record", "enum", "fixed", "map"].iter().any(|keyword| json["type"] == *keyword) => {
            Format::Avro
        }
        Ok(_) => Format::Json,
        Err(_) if extension(path) == "json" || text.trim_start().starts_with(['{', '[']) => Format::Json,
        Err(_) => Format::Protobuf,
    }
}
