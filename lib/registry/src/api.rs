//! Bodies and error codes of the REST API. Unknown fields are ignored.

use std::fmt;

pub use kr_http::ErrorBody;
use kr_schema::{Format, Reference};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::context::in_context_of;

/// Media type of requests and responses.
pub const MEDIA_TYPE: &str = "application/vnd.schemaregistry.v1+json";

/// Error codes. Their first three digits are the HTTP status.
pub mod code {
    /// The server does not know the path.
    pub const UNKNOWN_PATH: i32 = kr_http::UNKNOWN_PATH;
    /// There is no such subject.
    pub const SUBJECT_NOT_FOUND: i32 = 40401;
    /// The subject has no such version.
    pub const VERSION_NOT_FOUND: i32 = 40402;
    /// There is no such id, or the subject lacks the schema.
    pub const SCHEMA_NOT_FOUND: i32 = 40403;
    /// The subject has no compatibility level of its own.
    pub const LEVEL_NOT_FOUND: i32 = 40408;
    /// Another schema refers to the version.
    pub const STILL_REFERENCED: i32 = 42206;
}

/// Schema as a registry stores it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SchemaSource {
    /// Format. Servers before 8.0 leave out Avro.
    #[serde(
        rename = "schemaType",
        default = "avro",
        serialize_with = "write_format",
        deserialize_with = "read_format"
    )]
    pub format: Format,
    /// Schemas that this one refers to directly.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "null_as_empty")]
    pub references: Vec<Reference>,
    /// Text of the schema.
    #[serde(rename = "schema")]
    pub text: String,
    /// Subject that the registry has named with the schema, if any. Its context is that of the references.
    #[serde(default, skip_serializing, deserialize_with = "null_as_empty")]
    subject: String,
}

impl SchemaSource {
    /// Creates a schema that has no subject yet.
    pub fn new(format: Format, references: Vec<Reference>, text: String) -> Self {
        Self { format, references, text, subject: String::new() }
    }

    /// Returns the references with subjects that name their context.
    pub fn qualified_references(&self) -> Vec<Reference> {
        self.references_from(&self.subject)
    }

    /// Returns the references as they apply in a schema of this subject.
    pub(crate) fn references_from(&self, subject: &str) -> Vec<Reference> {
        // The registry may have found a plain name in another context.
        let subject = &in_context_of(subject, &self.subject);
        let qualified =
            |to: &Reference| Reference { subject: in_context_of(subject, &to.subject), ..to.clone() };
        self.references.iter().map(qualified).collect()
    }
}

fn avro() -> Format {
    Format::Avro
}

fn write_format<S: Serializer>(format: &Format, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(format.schema_type())
}

fn read_format<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Format, D::Error> {
    let Some(name) = Option::<String>::deserialize(deserializer)? else { return Ok(avro()) };
    Format::from_schema_type(&name).ok_or_else(|| D::Error::custom(format!("unknown schema type {name:?}")))
}

fn null_as_empty<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(
    deserializer: D,
) -> Result<T, D::Error> {
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}

/// Version of a subject with its schema.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(from = "VersionBody")]
pub struct SubjectVersion {
    /// Name of the subject.
    pub subject: String,
    /// Number of the version, starting at 1.
    pub version: i32,
    /// Id of the schema, which all versions with equal content share.
    pub id: i32,
    /// GUID of the schema. Servers before 8.0 have none.
    pub guid: Option<String>,
    /// Schema.
    pub source: SchemaSource,
}

#[derive(Deserialize)]
struct VersionBody {
    subject: String,
    version: i32,
    id: i32,
    guid: Option<String>,
    #[serde(flatten)]
    source: SchemaSource,
}

impl From<VersionBody> for SubjectVersion {
    fn from(VersionBody { subject, version, id, guid, source }: VersionBody) -> Self {
        Self { source: SchemaSource { subject: subject.clone(), ..source }, subject, version, id, guid }
    }
}

/// Name of a version, displayed as `SUBJECT@VERSION`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct VersionName {
    /// Name of the subject.
    pub subject: String,
    /// Number of the version.
    pub version: i32,
}

impl fmt::Display for VersionName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.subject, self.version)
    }
}

/// Selection of a version of a subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Version {
    /// The highest version that is not deleted.
    Latest,
    /// The version with this number.
    Number(i32),
}

impl Version {
    /// Splits `SUBJECT[@VERSION]`, where the version is a number or `latest`. Any other `@` is part of the subject.
    pub fn split(name: &str) -> (&str, Option<Self>) {
        let version = |text: &str| match text {
            "latest" => Some(Self::Latest),
            _ => text.parse().ok().filter(|number| *number >= 0).map(Self::Number),
        };
        match name.rsplit_once('@').map(|(subject, text)| (subject, version(text))) {
            Some((subject, Some(version))) => (subject, Some(version)),
            _ => (name, None),
        }
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Latest => f.write_str("latest"),
            Self::Number(number) => number.fmt(f),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_and_null_fields_have_defaults() {
        for body in [r#"{"schema":"1"}"#, r#"{"schema":"1","schemaType":null,"references":null,"ts":5}"#] {
            let source: SchemaSource = serde_json::from_str(body).unwrap();
            assert_eq!(source, SchemaSource::new(Format::Avro, Vec::new(), "1".into()));
        }
        assert!(serde_json::from_str::<SchemaSource>(r#"{"schema":"1","schemaType":"XSD"}"#).is_err());
    }

    #[test]
    fn only_a_number_or_latest_is_a_version() {
        assert_eq!(Version::split("a@b@3"), ("a@b", Some(Version::Number(3))));
        assert_eq!(Version::split("a@3@latest"), ("a@3", Some(Version::Latest)));
        assert_eq!(Version::split("a@b"), ("a@b", None));
    }
}
