//! Reads cluster files. Each YAML or JSON document is recognized by its content:
//!
//! | document | reader |
//! |---|---|
//! | sections such as `topics:` and `acls:` | [`sections`], [`scope`], [`test_data`] |
//! | a list of topics, or a single one | [`sections`] |
//! | a Kubernetes resource | [`strimzi`] |
//! | the output of another command | [`listings`] |

mod field;
mod listings;
mod loaded;
mod scope;
mod sections;
mod strimzi;
mod test_data;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use kr_text::document::{self, YamlError};
use serde::de::IgnoredAny;

use self::field::{Field, NO_BREAK_HINT, Parsed};
use self::loaded::Collector;
pub use self::loaded::Loaded;
pub use self::sections::parse_assignment;
use crate::manifest::model::KIND;
use crate::manifest::origin::{FileError, Origin, Source};

/// Keys of a document.
const KEYS: [&str; 8] = ["kind", "scope", "topics", "acls", "quotas", "users", "records", "offsets"];

/// Extensions of the files that are read from a folder.
const EXTENSIONS: [&str; 3] = ["yaml", "yml", "json"];

/// Maximum depth of folders. It also ends a cycle of symbolic links.
const FOLDER_DEPTH_MAX: usize = 16;

/// Reads files as one manifest. Returns all mistakes, at most one per entry.
pub fn read(sources: Vec<Source>) -> Result<Loaded, Vec<FileError>> {
    let mut collector = Collector::default();
    for source in sources.into_iter().map(with_yaml_escapes).map(Arc::new) {
        let documents = match document::yaml_values(&source.text) {
            Ok(documents) => documents,
            Err(error) => {
                collector.errors.push(syntax_error(&source, &error));
                continue;
            }
        };
        if documents.is_empty() {
            collector.loaded.skipped.push(Origin::of(&source, None).error("the file is empty"));
        }
        for (index, value) in documents.iter().enumerate() {
            let result =
                read_document(&mut collector, &Field { value, origin: Origin::of(&source, Some(index)) });
            collector.errors.extend(result.err());
            collector.loaded.manifest.scope.extend(std::mem::take(&mut collector.scope));
        }
    }
    if collector.errors.is_empty() { Ok(collector.loaded) } else { Err(collector.errors) }
}

/// Rewrites the pairs of `\u` escapes with which JSON writes a character beyond U+FFFF. YAML has one escape for it.
fn with_yaml_escapes(source: Source) -> Source {
    let has_pairs = source.text.contains("\\ud") || source.text.contains("\\uD");
    if !has_pairs || serde_json::from_str::<IgnoredAny>(&source.text).is_err() {
        return source;
    }
    let (mut text, mut rest) = (String::new(), source.text.as_str());
    while let Some(at) = rest.find('\\') {
        let unit =
            |start: usize| u16::from_str_radix(rest.get(start..start + 6)?.strip_prefix("\\u")?, 16).ok();
        let decoded =
            unit(at).zip(unit(at + 6)).and_then(|(high, low)| char::decode_utf16([high, low]).next()?.ok());
        let (escape, length) = match decoded.filter(|c| c.len_utf16() == 2) {
            Some(c) => (format!("\\U{:08x}", u32::from(c)), 12),
            None => (rest[at..at + 2].to_owned(), 2),
        };
        text.extend([&rest[..at], escape.as_str()]);
        rest = &rest[at + length..];
    }
    Source::new(source.name.clone(), text + rest)
}

fn read_document(collector: &mut Collector, document: &Field<'_>) -> Parsed<()> {
    if document.value.is_array() {
        collector.loaded.manifest.topics.get_or_insert_default();
        collector.each(document, sections::topic);
        return Ok(());
    }
    if document.get("apiVersion").is_some() {
        return strimzi::resource(collector, document);
    }
    match document.optional("kind", Field::text)? {
        None if document.get("name").is_some() => sections::topic(collector, document),
        None if document.get("items").is_none() => read_sections(collector, document),
        Some(KIND) => read_sections(collector, document),
        kind => listings::listing(collector, document, kind),
    }
}

fn read_sections(collector: &mut Collector, document: &Field<'_>) -> Parsed<()> {
    // Keys that begin with `x-` hold anchors, as in Compose files.
    document.allow_also(&KEYS, |key| key.starts_with("x-") || key == "$schema")?;
    collector.scope = document.optional("scope", scope::scope)?.unwrap_or_default();
    if let Some(list) = document.get("topics") {
        collector.loaded.manifest.topics.get_or_insert_default();
        collector.each(&list, sections::topic);
    }
    if let Some(list) = document.get("acls") {
        collector.loaded.manifest.acls.get_or_insert_default();
        collector.each(&list, sections::acls);
    }
    if let Some(list) = document.get("quotas") {
        collector.loaded.manifest.quotas.get_or_insert_default();
        collector.each(&list, sections::quota);
    }
    if let Some(list) = document.get("users") {
        collector.loaded.manifest.users.get_or_insert_default();
        collector.each(&list, sections::user);
    }
    if let Some(list) = document.get("records") {
        collector.each(&list, test_data::record_file);
    }
    if let Some(list) = document.get("offsets") {
        collector.each(&list, test_data::group_offset);
    }
    Ok(())
}

/// Converts an error of the parser, with advice for the usual causes.
fn syntax_error(source: &Arc<Source>, error: &YamlError) -> FileError {
    let line = error.location().map(|location| location.line());
    let text = line.and_then(|line| source.text.lines().nth(line.saturating_sub(1))).unwrap_or_default();
    let message = error.to_string();
    // The parser often notices a wrong key only in the next line.
    let has_other_space = source
        .text
        .lines()
        .take(line.unwrap_or(0))
        .skip(line.unwrap_or(0).saturating_sub(3))
        .any(|l| l.contains('\u{a0}'));
    let hint = if text.trim_start_matches(' ').starts_with('\t') {
        Some("indent with spaces: YAML does not allow tabs there")
    } else if has_other_space {
        Some(NO_BREAK_HINT)
    } else if text.contains("{{") {
        Some("the file is a template; render it first")
    } else if text.contains('*') && (message.contains("alias") || message.contains("anchor")) {
        Some("put a value that begins with * in quotes: \"*\"")
    } else if source.text.lines().any(|line| line.starts_with("<<<<<<< ")) {
        Some("the file contains the markers of a merge conflict")
    } else {
        None
    };
    let mut error = Origin::of(source, None).error(message);
    (error.line, error.hint) = (line, hint.map(str::to_owned));
    error
}

/// Returns the YAML and JSON files in a folder and its subfolders, sorted by path. Hidden ones are left out.
pub fn files_in(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    let mut folders = vec![(folder.to_owned(), 0)];
    while let Some((folder, depth)) = folders.pop() {
        if depth > FOLDER_DEPTH_MAX {
            return Err(io::Error::other(format!("{} is nested too deeply", folder.display())));
        }
        for entry in fs::read_dir(&folder)? {
            let entry = entry?;
            if entry.file_name().to_string_lossy().starts_with('.') {
                continue;
            }
            let path = entry.path();
            if path.is_dir() {
                folders.push((path, depth + 1));
            } else if path
                .extension()
                .is_some_and(|end| EXTENSIONS.iter().any(|e| end.eq_ignore_ascii_case(e)))
            {
                files.push(path);
            }
        }
    }
    files.sort();
    Ok(files)
}
