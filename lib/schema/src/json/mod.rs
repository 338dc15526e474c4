//! JSON Schema. The data is JSON text, so reading needs no schema, and writing only validates.
//!
//! `jsonschema` validates, and its crate `referencing` resolves `$ref`. Neither fetches anything: a reference must be
//! one of the imports.

mod compatibility;
mod documents;
mod keywords;
mod subschema;
#[cfg(test)]
mod tests;

use std::sync::OnceLock;

use jsonschema::error::ValidationErrorKind;
use jsonschema::paths::LocationSegment;
use jsonschema::{ValidationError, Validator};
use serde_json::Value;

use self::documents::Documents;
use crate::compatibility::Incompatibility;
use crate::error::{DataError, SchemaError, shortened};
use crate::json_text;
use crate::reference::Import;

#[derive(Debug)]
pub(crate) struct JsonSchema {
    /// The schema as it was given.
    value: Value,
    documents: Documents,
    /// Built on first use. Registries hold schemas that break the specification, and their data is still readable.
    validator: OnceLock<Result<Validator, SchemaError>>,
}

impl JsonSchema {
    pub(crate) fn parse(text: &str, imports: &[Import]) -> Result<JsonSchema, SchemaError> {
        let value = documents::parse(text)?;
        Ok(JsonSchema { documents: Documents::new(&value, imports)?, value, validator: OnceLock::new() })
    }

    fn validator(&self) -> Result<&Validator, SchemaError> {
        self.validator.get_or_init(|| self.documents.validator()).as_ref().map_err(Clone::clone)
    }

    pub(crate) fn verify(&self) -> Result<(), SchemaError> {
        self.validator().map(drop)
    }

    pub(crate) fn text(&self) -> String {
        self.value.to_string()
    }

    pub(crate) fn normalized_text(&self) -> String {
        let mut sorted = self.value.clone();
        sorted.sort_all_objects();
        sorted.to_string()
    }

    pub(crate) fn direct_imports(&self) -> Vec<String> {
        self.documents.direct_imports()
    }

    pub(crate) fn title(&self) -> Option<String> {
        self.value.get("title")?.as_str().map(str::to_owned)
    }

    pub(crate) fn decode(data: &[u8], out: &mut Vec<u8>) -> Result<(), DataError> {
        json_text::write_compact(json_text::parse(data)?, out);
        Ok(())
    }

    pub(crate) fn encode(&self, json: &[u8], out: &mut Vec<u8>) -> Result<(), DataError> {
        let text = json_text::parse(json)?;
        let value: Value = serde_json::from_str(text.get()).map_err(DataError::new)?;
        let validator =
            self.validator().map_err(|error| DataError::new(format!("the schema is invalid: {error}")))?;
        validator.validate(&value).map_err(|error| data_error(&error))?;
        json_text::write_compact(text, out);
        Ok(())
    }

    pub(crate) fn incompatibilities_with_writer(&self, writer: &JsonSchema) -> Vec<Incompatibility> {
        compatibility::compare(self.documents.root(), writer.documents.root())
    }
}

fn data_error(error: &ValidationError<'_>) -> DataError {
    let reason = match error.kind() {
        ValidationErrorKind::Required { property: Value::String(name) } => {
            DataError::new("it is required").in_field(name)
        }
        _ => DataError::new(error.masked_with(shortened(&error.instance().to_string()))),
    };
    error.instance_path().iter().rev().fold(reason, |error, segment| match segment {
        LocationSegment::Property(name) => error.in_field(&name),
        LocationSegment::Index(index) => error.in_item(index),
    })
}
