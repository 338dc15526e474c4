//! Documents that carry a schema in the field `schema`: the bodies of the registry's API, and the output of
//! `kr schema show -o json`. Read as a schema, such a document would be a JSON Schema that accepts everything.

use kr_schema::Format;
use serde_json::Value;

/// Keywords that make a document a JSON Schema, even if it also has a field `schema`.
const JSON_SCHEMA_KEYWORDS: &[&str] = &[
    "$schema",
    "$id",
    "$ref",
    "$defs",
    "definitions",
    "type",
    "properties",
    "patternProperties",
    "additionalProperties",
    "required",
    "items",
    "enum",
    "const",
    "allOf",
    "anyOf",
    "oneOf",
    "not",
    "if",
];

/// Fields beside `schema` that a schema file cannot express.
const EXTRA_FIELDS: [&str; 3] = ["references", "metadata", "ruleSet"];

/// Schema inside another document.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct InnerSchema {
    pub text: String,
    pub format: Format,
}

/// Returns the schema inside a document, or `None` if the text is not such a document.
///
/// # Errors
/// Returns the reason if the document is not just one schema.
pub(crate) fn unwrap(text: &str) -> Result<Option<InnerSchema>, String> {
    let Ok(document) = serde_json::from_str::<Value>(text) else { return Ok(None) };
    let is_output = document["kind"].as_str().is_some_and(|kind| kind.starts_with("kr."));
    if is_output {
        return match document["items"].as_array().map(Vec::as_slice) {
            Some([item]) if item["schema"].is_string() => inner_schema(item, ".items[0].schema").map(Some),
            _ => Err("it is output of kr, but not that of `kr schema show` for one schema".to_owned()),
        };
    }

    let has_schema = document["schema"].is_string() || document["schema"].is_object();
    if has_schema && !has_keyword(&document) {
        inner_schema(&document, ".schema").map(Some)
    } else {
        Ok(None)
    }
}

/// Returns true for an object with fields of which none belongs to a schema, such as a sample record.
pub(crate) fn is_other_object(text: &str) -> bool {
    serde_json::from_str::<Value>(text).is_ok_and(|document| {
        document.as_object().is_some_and(|fields| !fields.is_empty()) && !has_keyword(&document)
    })
}

fn has_keyword(document: &Value) -> bool {
    JSON_SCHEMA_KEYWORDS.iter().any(|keyword| document.get(keyword).is_some())
}

/// Returns the schema of an object. `filter` is its path for `jq`.
fn inner_schema(object: &Value, filter: &str) -> Result<InnerSchema, String> {
    let is_set = |value: &Value| !value.is_null() && !value.as_array().is_some_and(Vec::is_empty);
    if let Some(field) = EXTRA_FIELDS.into_iter().find(|field| is_set(&object[field])) {
        return Err(format!(
            "it has \"{field}\" beside the schema, which would be lost; extract the schema with `jq -r '{filter}'`"
        ));
    }

    let format = match object["schemaType"].as_str().or(object["format"].as_str()) {
        Some(name) => {
            Format::from_schema_type(name).ok_or_else(|| format!("\"{name}\" is not a schema type"))?
        }
        // This is the default of the API.
        None => Format::Avro,
    };
    let schema = &object["schema"];
    let text = schema.as_str().map_or_else(|| schema.to_string(), str::to_owned);
    Ok(InnerSchema { text, format })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn schema_is_taken_from_a_request_a_response_or_the_output_of_show() {
        let item = json!({"format": "JSON", "references": [], "schema": "S"});
        for (document, format) in [
            (json!({"schema": "S"}), Format::Avro),
            (json!({"subject": "a", "id": 1, "schemaType": "PROTOBUF", "schema": "S"}), Format::Protobuf),
            (json!({"kind": "kr.schema.show/v1", "items": [item]}), Format::Json),
            (item, Format::Json),
        ] {
            assert_eq!(unwrap(&document.to_string()), Ok(Some(InnerSchema { text: "S".to_owned(), format })));
        }
    }

    #[test]
    fn object_without_a_keyword_is_no_schema() {
        assert!(is_other_object(r#"{"name": "X", "fields": []}"#) && is_other_object(r#"{"id": 1}"#));
        assert!(
            !is_other_object(r#"{"required": ["id"]}"#) && !is_other_object("{}") && !is_other_object("true")
        );
    }

    #[test]
    fn document_that_is_not_just_one_schema_is_refused() {
        for (document, reason) in [
            (json!({"schema": "S", "references": [{"name": "a"}]}), "jq -r '.schema'"),
            (json!({"schema": "S", "schemaType": "XML"}), "not a schema type"),
            (json!({"kind": "kr.schema.list/v1", "items": [{"subject": "a"}]}), "output of kr"),
        ] {
            assert!(unwrap(&document.to_string()).unwrap_err().contains(reason), "{document}");
        }
    }

    #[test]
    fn schema_that_mentions_a_schema_is_not_unwrapped() {
        for text in [
            "{}",
            "true",
            r#""string""#,
            r#"{"type": "object", "schema": "a"}"#,
            r#"{"properties": {"schema": {}}}"#,
        ] {
            assert_eq!(unwrap(text), Ok(None), "{text}");
        }
    }
}
