//! Parses schemas with the versions that they refer to, and prints them in answers.

use kr_schema::{Format, Import, ImportWalk, Reference, Schema};
use serde_json::{Map, Value};

use super::call::Call;
use crate::error::{ApiError, Code};
use crate::record::Content;
use crate::state::{State, Version};

/// Parses a schema. Fails with the reason.
pub(super) fn parse(state: &State, content: &Content) -> Result<Schema, String> {
    let imports = imports(state, &content.references)?;
    Schema::parse(content.format, &content.text, &imports).map_err(|error| error.to_string())
}

/// Parses a stored version. This can fail for a version from a dump, or after its references were deleted.
pub(super) fn parse_stored(state: &State, version: &Version) -> Result<Schema, ApiError> {
    parse(state, version.content()).map_err(|reason| {
        let number = version.record.version;
        let subject = &version.record.subject;
        Code::INVALID_SCHEMA
            .because(format!("cannot parse version {number} of subject {subject:?}: {reason}"))
    })
}

/// Returns the texts of all schemas that the references lead to.
fn imports(state: &State, references: &[Reference]) -> Result<Vec<Import>, String> {
    let mut walk = ImportWalk::new(references);
    while let Some(reference) = walk.next_reference() {
        let version = state.version(&reference.subject, reference.version);
        let content = version.ok_or_else(|| missing(&reference))?.content();
        walk.add(reference.name, &content.text, &content.references).map_err(|error| error.to_string())?;
    }
    Ok(walk.into_imports())
}

/// Describes a reference that leads nowhere.
pub(super) fn missing(Reference { name, subject, version }: &Reference) -> String {
    format!("No schema reference found for subject \"{subject}\" and version {version}, which {name:?} names")
}

/// Returns true if a stored version is this schema, apart from the layout of its text.
pub(super) fn is_same(state: &State, version: &Version, wanted: &Content) -> bool {
    let stored = version.content();
    if stored.format != wanted.format || stored.references != wanted.references {
        return false;
    }
    if stored.text != wanted.text
        && version.printed.get().is_none()
        && let Ok(schema) = parse(state, stored)
    {
        version.printed.get_or_init(|| schema.text());
    }
    stored.text == wanted.text || version.printed.get() == Some(&wanted.text)
}

/// Returns the text of a version as the parameter `format` selects it.
pub(super) fn formatted(call: &Call<'_>, version: &Version) -> Result<String, ApiError> {
    let content = version.content();
    let format = call.parameter("format").unwrap_or_default().to_ascii_lowercase();
    let text = match (content.format, format.as_str()) {
        (Format::Protobuf, "serialized") => parse_stored(call.state, version)?.serialized(),
        (Format::Protobuf, "ignore_extensions") => {
            return Err(ApiError::unsupported("format=ignore_extensions"));
        }
        (Format::Avro, "resolved") if !content.references.is_empty() => {
            return Err(ApiError::unsupported("format=resolved"));
        }
        _ => None,
    };
    Ok(text.unwrap_or_else(|| content.text.clone()))
}

/// Returns the fields of a schema in an answer, without its subject.
pub(super) fn schema_fields(call: &Call<'_>, version: &Version) -> Result<Map<String, Value>, ApiError> {
    let is_qualified =
        call.parameter("referenceFormat").is_some_and(|name| name.eq_ignore_ascii_case("qualified"));
    if is_qualified && !version.content().references.is_empty() {
        return Err(ApiError::unsupported("referenceFormat=qualified"));
    }
    if call.parameter("findTags").is_some() {
        return Err(ApiError::unsupported("the parameter findTags"));
    }
    let mut fields = Map::from_iter([("guid".to_owned(), version.guid.as_str().into())]);
    version.content().add_fields(&formatted(call, version)?, &mut fields);
    Ok(fields)
}

/// Returns a version as in answers.
pub(super) fn version_fields(call: &Call<'_>, version: &Version) -> Result<Map<String, Value>, ApiError> {
    let record = &version.record;
    let own: [(_, Value); 3] = [
        ("subject", record.subject.as_str().into()),
        ("version", record.version.into()),
        ("id", record.id.into()),
    ];
    let mut fields: Map<_, _> = own.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
    fields.extend(schema_fields(call, version)?);
    fields.extend(record.is_deleted.then(|| ("deleted".to_owned(), true.into())));
    Ok(fields)
}
