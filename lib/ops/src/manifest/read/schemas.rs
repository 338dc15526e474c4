//! Reads the entries of the section `schemas`. [`crate::manifest::schemas`] loads their texts.

use std::collections::BTreeSet;
use std::path::Path;

use kr_registry::{Version, in_context_of};
use kr_schema::{Format, Level};
use kr_text::list::comma_separated;

use super::field::{Field, Parsed};
use super::loaded::Collector;
use crate::manifest::model::{DeclaredSchema, Manifest, SchemaContent, SchemaReference};
use crate::manifest::origin::FileError;

pub(super) fn schema(collector: &mut Collector, entry: &Field<'_>) -> Parsed<()> {
    entry.allow(&["subject", "file", "schema", "format", "references", "compatibility"])?;
    entry.refuse_empty_values_except(&["references"])?;
    let subject = subject(&entry.require("subject")?)?;

    let content = match (entry.get("file"), entry.get("schema")) {
        (Some(file), None) => SchemaContent::File(entry.origin.directory().join(file.name()?)),
        // The scalars of YAML are read as text, so a default of 0 would become "0".
        (None, Some(text)) => SchemaContent::Text(
            text.name().map_err(|error| error.hint("write the schema as text, after `schema: |`"))?,
        ),
        _ => return Err(entry.error("use either file or schema")),
    };

    let mut references: Vec<SchemaReference> = Vec::new();
    for field in entry.optional("references", |list| Ok(Vec::from_iter(list.list()?)))?.unwrap_or_default() {
        let reference = reference(&field, &subject)?;
        if references.iter().any(|earlier| earlier.name == reference.name) {
            return Err(field.error(format!("{} is given twice", reference.name)));
        }
        references.push(reference);
    }

    let format = entry.optional("format", format)?;
    let compatibility = entry.optional("compatibility", level)?;
    collector.add_schema(subject, DeclaredSchema { content, format, references, compatibility }, entry)
}

fn subject(field: &Field<'_>) -> Parsed<String> {
    let name = field.name()?;
    match Version::split(&name) {
        (_, None) => Ok(name),
        (subject, Some(_)) => Err(field.error("a subject has no version").hint(format!("write {subject}"))),
    }
}

fn reference(field: &Field<'_>, parent: &str) -> Parsed<SchemaReference> {
    field.allow(&["name", "subject", "version"])?;
    field.refuse_empty_values()?;
    Ok(SchemaReference {
        name: field.require("name")?.name()?,
        subject: in_context_of(parent, &subject(&field.require("subject")?)?),
        version: field.optional("version", |version| version.whole(1..=i32::MAX))?,
    })
}

fn format(field: &Field<'_>) -> Parsed<Format> {
    let text = field.text()?;
    Format::from_schema_type(text)
        .ok_or_else(|| field.error(format!("`{text}` is not avro, protobuf or json")))
}

fn level(field: &Field<'_>) -> Parsed<Level> {
    let text = field.text()?;
    Level::from_name(text).ok_or_else(|| {
        let names = comma_separated(Level::ALL.map(|level| level.name().to_lowercase()));
        field.error(format!("`{text}` is not a compatibility level")).hint(format!("use one of {names}"))
    })
}

/// Forgets that the declared schemas are no cluster files. A folder offers all its `.json` files as such.
pub(super) fn remove_errors_of_schema_files(errors: &mut Vec<FileError>, manifest: &Manifest) {
    if errors.is_empty() {
        return;
    }

    let files = manifest.schemas.iter().flatten().filter_map(|(_, schema)| match &schema.content {
        SchemaContent::File(path) if path.extension().is_some_and(|end| end == "json") => {
            path.canonicalize().ok()
        }
        _ => None,
    });
    let files = BTreeSet::from_iter(files);
    errors.retain(|error| !Path::new(error.file()).canonicalize().is_ok_and(|file| files.contains(&file)));
}
