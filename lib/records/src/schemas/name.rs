//! Names of schemas on the command line: a file, an id, or a subject with an optional version.

use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::sync::Arc;

use kr_registry::{Registry, SubjectVersion, Version};
use kr_schema::{Format, JsonStyle, Message, Schema, SchemaId};
use serde_json::Value;

/// Extensions that make a name a file, even if it does not exist.
const EXTENSIONS: [&str; 7] = ["avsc", "proto", "json", "desc", "pb", "binpb", "protoset"];

/// Name of a schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SchemaName {
    /// Local file, or `-` for standard input.
    File(PathBuf),
    /// Id or GUID in the registry.
    Id(SchemaId),
    /// Version of a subject.
    Subject(String, Version),
}

impl FromStr for SchemaName {
    type Err = String;

    /// Parses `FILE`, `ID` or `SUBJECT[@VERSION]`. A subject that looks like a file or an id needs its version.
    fn from_str(text: &str) -> Result<Self, String> {
        let path = Path::new(text);
        let has_extension =
            |known: &&str| path.extension().is_some_and(|found| found.eq_ignore_ascii_case(known));
        if text == "-"
            || EXTENSIONS.iter().any(has_extension)
            || (text.contains(std::path::is_separator) && !text.contains('@'))
        {
            return Ok(Self::File(path.to_owned()));
        }
        match Version::split(text) {
            ("", _) => Err("name a file, an id or a subject".to_owned()),
            (subject, Some(version)) => Ok(Self::Subject(subject.to_owned(), version)),
            (_, None) => Ok(match (text.parse(), text.parse()) {
                (Ok(number), _) => Self::Id(SchemaId::Number(number)),
                (_, Ok(guid)) => Self::Id(SchemaId::Guid(guid)),
                _ => Self::Subject(text.to_owned(), Version::Latest),
            }),
        }
    }
}

impl fmt::Display for SchemaName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(path) => write!(f, "{}", path.display()),
            Self::Id(id) => write!(f, "{id}"),
            Self::Subject(subject, _) if subject.parse().as_ref() == Ok(self) => f.write_str(subject),
            Self::Subject(subject, version) => write!(f, "{subject}@{version}"),
        }
    }
}

/// Schema with the ids that its registry has given it.
#[derive(Clone, Debug)]
pub struct NamedSchema {
    /// The schema.
    pub schema: Arc<Schema>,
    /// Id for a prefix; `None` for a file.
    pub id: Option<SchemaId>,
    /// GUID, which a header has if the registry knows it.
    pub guid: Option<SchemaId>,
}

impl NamedSchema {
    /// Loads the schema with an id, in the context of a subject if one is known.
    pub async fn of_id(
        registry: &Registry,
        id: SchemaId,
        subject: Option<&str>,
    ) -> Result<Self, kr_registry::Error> {
        Ok(Self { schema: registry.schema(id, subject).await?, id: Some(id), guid: None })
    }

    /// Returns true if a whole key or value can be a JSON array.
    pub(super) fn may_be_array(&self, message: &Message, style: JsonStyle) -> bool {
        if self.schema.encode(b"[]", message, style, &mut Vec::new()).is_ok() {
            return true;
        }
        // A JSON Schema can require items.
        let text = self.schema.text();
        let root = serde_json::from_str::<Value>(&text).unwrap_or_default();
        self.schema.format() == Format::Json
            && root.get("type").map_or(text, Value::to_string).contains("\"array\"")
    }

    /// Loads a version of a subject.
    pub async fn of_subject(
        registry: &Registry,
        subject: &str,
        version: Version,
    ) -> Result<Self, kr_registry::Error> {
        Self::of_version(registry, &registry.version(subject, version).await?).await
    }

    pub(super) async fn of_version(
        registry: &Registry,
        version: &SubjectVersion,
    ) -> Result<Self, kr_registry::Error> {
        let guid = version.guid.as_ref().and_then(|guid| guid.parse().ok()).map(SchemaId::Guid);
        Ok(Self {
            schema: registry.parse(&version.source).await?,
            id: Some(SchemaId::Number(version.id)),
            guid,
        })
    }
}
