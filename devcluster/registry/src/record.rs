//! Records of the topic `_schemas`, in the format of Confluent's registry.
//!
//! Keys and values are JSON. Compaction compares the bytes of keys, so their fields keep Confluent's order.

use kr_schema::{Format, Level, Reference};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// Subject in the key of [`Record::HighestId`].
const HIGHEST_ID: &str = "__highest_id";

/// Fields of a schema that this registry does not accept. If a dump has them, it keeps them and returns them.
pub(crate) const CONTRACT_FIELDS: [&str; 2] = ["metadata", "ruleSet"];

kr_text::named_enum! {
    /// Changes that a subject or the whole registry accepts.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub enum Mode {
        /// All changes; the registry chooses ids and versions.
        #[default]
        ReadWrite = "READWRITE",
        /// No changes.
        ReadOnly = "READONLY",
        /// No changes, even in subjects with a mode of their own.
        ReadOnlyOverride = "READONLY_OVERRIDE",
        /// The client chooses ids and versions, and compatibility is not checked.
        Import = "IMPORT",
    }

    /// Returns the name in the API and in records.
    pub fn name;
}

impl Mode {
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|mode| mode.name().eq_ignore_ascii_case(name))
    }
}

/// Settings of a subject or of the whole registry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Config {
    pub(crate) level: Option<Level>,
    /// True if all schemas are normalized, as with the parameter `normalize`.
    pub(crate) normalize: Option<bool>,
}

impl Config {
    /// Returns these settings, with those of `other` where they are missing.
    pub(crate) fn or(self, other: Self) -> Self {
        Self { level: self.level.or(other.level), normalize: self.normalize.or(other.normalize) }
    }

    /// Returns the fields of the settings that are present. The level has different names in different messages.
    pub(crate) fn fields(self, level_name: &str) -> Map<String, Value> {
        let level = self.level.map(|level| (level_name.to_owned(), level.name().into()));
        level.into_iter().chain(self.normalize.map(|is| ("normalize".to_owned(), is.into()))).collect()
    }
}

/// Schema as it is stored. Equal contents share an id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Content {
    pub(crate) format: Format,
    pub(crate) text: String,
    pub(crate) references: Vec<Reference>,
    /// [`CONTRACT_FIELDS`] from a dump.
    pub(crate) contract: Map<String, Value>,
}

impl Content {
    /// Adds the fields of the schema to a record or an answer, with `text` as its text.
    pub(crate) fn add_fields(&self, text: &str, fields: &mut Map<String, Value>) {
        if self.format != Format::Avro {
            fields.insert("schemaType".to_owned(), self.format.schema_type().into());
        }
        if !self.references.is_empty() {
            fields.insert("references".to_owned(), json!(self.references));
        }
        fields.extend(self.contract.clone());
        fields.insert("schema".to_owned(), text.into());
    }

    /// Returns the GUID that follows from the text and the references.
    pub(crate) fn guid(&self) -> String {
        kr_schema::guid(&self.text, &self.references).to_string()
    }
}

/// Version of a subject.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SchemaRecord {
    pub(crate) subject: String,
    pub(crate) version: i32,
    pub(crate) id: i32,
    /// GUID from a dump, which may not follow from the content.
    pub(crate) guid: Option<String>,
    pub(crate) content: Content,
    pub(crate) is_deleted: bool,
}

/// Change of the state. A missing subject stands for the whole registry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Record {
    /// Adds or replaces a version.
    Schema(Box<SchemaRecord>),
    /// Deletes a version permanently.
    RemoveSchema { subject: String, version: i32 },
    /// Sets or removes settings.
    Config { subject: Option<String>, config: Option<Config> },
    /// Sets or removes a mode.
    Mode { subject: Option<String>, mode: Option<Mode> },
    /// Soft-deletes the versions up to this one.
    DeleteSubject { subject: String, version: i32 },
    /// Removes the soft-deleted versions before an import.
    ClearSubject { subject: Option<String> },
    /// Keeps the highest id from being used again after compaction has removed its schema. It has the type `NOOP`, so
    /// Confluent's registry skips it.
    HighestId(i32),
    /// Changes nothing.
    Noop,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "keytype", rename_all = "SCREAMING_SNAKE_CASE")]
enum Key {
    Schema {
        subject: String,
        version: i32,
    },
    Config {
        subject: Option<String>,
    },
    Mode {
        subject: Option<String>,
    },
    DeleteSubject {
        subject: String,
    },
    ClearSubject {
        subject: Option<String>,
    },
    Noop {
        #[serde(skip_serializing_if = "Option::is_none")]
        subject: Option<String>,
    },
    #[serde(other)]
    Other,
}

impl Record {
    /// Returns the key and the value.
    pub(crate) fn encode(&self) -> (String, Option<String>) {
        let (key, value) = self.clone().into_parts();
        let mut fields = json!(key);
        fields["magic"] = i32::from(matches!(key, Key::Schema { .. })).into();
        (fields.to_string(), value.map(|value| value.to_string()))
    }

    /// Converts the record to its key and its JSON value. A record without a value is a tombstone.
    fn into_parts(self) -> (Key, Option<Value>) {
        let with_subject = |subject: &Option<String>, fields: Map<String, Value>| -> Value {
            let subject = subject.iter().map(|subject| ("subject".to_owned(), json!(subject)));
            subject.chain(fields).collect()
        };
        let single_field = |name: &str, value: Value| Map::from_iter([(name.to_owned(), value)]);

        match self {
            Self::Schema(record) => {
                let SchemaRecord { subject, version, id, guid, content, is_deleted } = *record;
                let mut fields = single_field("subject", json!(subject));
                fields.extend([("version".to_owned(), json!(version)), ("id".to_owned(), json!(id))]);
                fields.extend(guid.map(|guid| ("guid".to_owned(), guid.into())));
                content.add_fields(&content.text, &mut fields);
                fields.insert("deleted".to_owned(), is_deleted.into());
                (Key::Schema { subject, version }, Some(fields.into()))
            }
            Self::RemoveSchema { subject, version } => (Key::Schema { subject, version }, None),
            Self::Config { subject, config } => {
                let value = config.map(|config| with_subject(&subject, config.fields("compatibilityLevel")));
                (Key::Config { subject }, value)
            }
            Self::Mode { subject, mode } => {
                let value = mode.map(|mode| with_subject(&subject, single_field("mode", mode.name().into())));
                (Key::Mode { subject }, value)
            }
            Self::DeleteSubject { subject, version } => {
                let value = json!({ "subject": subject, "version": version });
                (Key::DeleteSubject { subject }, Some(value))
            }
            Self::ClearSubject { subject } => {
                let value = with_subject(&subject, Map::new());
                (Key::ClearSubject { subject }, Some(value))
            }
            Self::HighestId(id) => {
                (Key::Noop { subject: Some(HIGHEST_ID.to_owned()) }, Some(json!({ "id": id })))
            }
            Self::Noop => (Key::Noop { subject: None }, None),
        }
    }

    /// Reads a record. Types that this registry does not use become [`Record::Noop`].
    ///
    /// Fails with the reason if the record is invalid or belongs to a context, whose ids are its own.
    pub(crate) fn decode(key: Option<&[u8]>, value: Option<&[u8]>) -> Result<Self, String> {
        let key: Key = serde_json::from_slice(key.unwrap_or_default())
            .map_err(|error| format!("its key is invalid: {error}"))?;
        if key.subject().is_some_and(|subject| subject.starts_with(":.")) {
            return Err("it belongs to a context".to_owned());
        }

        // The value is parsed only for the types that need it. A tombstone has no fields.
        let fields = || -> Result<Option<Fields>, String> {
            let parsed = value.map(serde_json::from_slice).transpose();
            Ok(parsed.map_err(|error| format!("its value is invalid: {error}"))?.map(Fields))
        };
        Ok(match key {
            Key::Schema { subject, version } => match fields()? {
                Some(fields) => Self::Schema(Box::new(fields.schema(subject, version)?)),
                None => Self::RemoveSchema { subject, version },
            },
            Key::Config { subject } => {
                Self::Config { subject, config: fields()?.map(Fields::config).transpose()? }
            }
            Key::Mode { subject } => Self::Mode { subject, mode: fields()?.map(Fields::mode).transpose()? },
            Key::DeleteSubject { subject } => match fields()? {
                Some(mut fields) => Self::DeleteSubject { subject, version: fields.take("version")? },
                None => Self::Noop,
            },
            Key::ClearSubject { subject } if value.is_some() => Self::ClearSubject { subject },
            Key::Noop { subject } if subject.as_deref() == Some(HIGHEST_ID) => match fields()? {
                Some(mut fields) => Self::HighestId(fields.take("id")?),
                None => Self::Noop,
            },
            Key::ClearSubject { .. } | Key::Noop { .. } | Key::Other => Self::Noop,
        })
    }
}

impl Key {
    fn subject(&self) -> Option<&str> {
        match self {
            Self::Schema { subject, .. } | Self::DeleteSubject { subject } => Some(subject),
            Self::Config { subject } | Self::Mode { subject } | Self::ClearSubject { subject } => {
                subject.as_deref()
            }
            Self::Noop { .. } | Self::Other => None,
        }
    }
}

/// Value of a record.
struct Fields(Map<String, Value>);

impl Fields {
    fn take<T: DeserializeOwned>(&mut self, name: &str) -> Result<T, String> {
        let value = self.0.remove(name).unwrap_or_default();
        serde_json::from_value(value).map_err(|error| format!("its field {name} is invalid: {error}"))
    }

    /// Reads a field with one of the names that `find` knows.
    fn named<T>(&mut self, field: &str, find: fn(&str) -> Option<T>) -> Result<Option<T>, String> {
        let known =
            |name: String| find(&name).ok_or_else(|| format!("its {field} {name:?} is not supported"));
        self.take::<Option<String>>(field)?.map(known).transpose()
    }

    fn schema(mut self, subject: String, version: i32) -> Result<SchemaRecord, String> {
        let contract = CONTRACT_FIELDS.into_iter().filter_map(|name| self.0.remove_entry(name));
        let content = Content {
            contract: contract.filter(|(_, value)| !value.is_null()).collect(),
            format: self.named("schemaType", Format::from_schema_type)?.unwrap_or(Format::Avro),
            text: self.take("schema")?,
            references: self.take::<Option<_>>("references")?.unwrap_or_default(),
        };
        let is_deleted = self.take::<Option<_>>("deleted")?.unwrap_or_default();
        Ok(SchemaRecord {
            subject,
            version,
            id: self.take("id")?,
            guid: self.take("guid")?,
            content,
            is_deleted,
        })
    }

    fn config(mut self) -> Result<Config, String> {
        Ok(Config {
            level: self.named("compatibilityLevel", Level::from_name)?,
            normalize: self.take("normalize")?,
        })
    }

    fn mode(mut self) -> Result<Mode, String> {
        self.named("mode", Mode::from_name)?.ok_or_else(|| "it has no mode".to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decode(key: &str, value: &str) -> Result<Record, String> {
        Record::decode(Some(key.as_bytes()), Some(value.as_bytes()).filter(|value| !value.is_empty()))
    }

    #[test]
    fn records_keep_the_bytes_of_confluent() {
        let schema = r#"{"keytype":"SCHEMA","subject":"a/b","version":3,"magic":1}"#;
        let mode = r#"{"keytype":"MODE","subject":"a","magic":0}"#;
        for (key, value) in [
            (schema, r#"{"subject":"a/b","version":3,"id":8,"schema":"\"int\"","deleted":false}"#),
            (
                schema,
                r#"{"subject":"a/b","version":3,"id":8,"schemaType":"JSON","references":[{"name":"n","subject":"s","version":2}],"ruleSet":{"domainRules":[1]},"schema":"{}","deleted":true}"#,
            ),
            (schema, ""),
            (
                r#"{"keytype":"CONFIG","subject":"a","magic":0}"#,
                r#"{"subject":"a","compatibilityLevel":"FULL"}"#,
            ),
            (r#"{"keytype":"CONFIG","subject":null,"magic":0}"#, r#"{"normalize":true}"#),
            (mode, r#"{"subject":"a","mode":"IMPORT"}"#),
            (mode, ""),
            (r#"{"keytype":"DELETE_SUBJECT","subject":"a","magic":0}"#, r#"{"subject":"a","version":4}"#),
            (r#"{"keytype":"CLEAR_SUBJECT","subject":"a","magic":0}"#, r#"{"subject":"a"}"#),
            (r#"{"keytype":"NOOP","magic":0}"#, ""),
            (r#"{"keytype":"NOOP","subject":"__highest_id","magic":0}"#, r#"{"id":9}"#),
        ] {
            let (written_key, written_value) = decode(key, value).expect("valid").encode();
            assert_eq!((written_key.as_str(), written_value.unwrap_or_default().as_str()), (key, value));
        }
    }

    #[test]
    fn unknown_types_and_fields_are_skipped() {
        assert_eq!(decode(r#"{"keytype":"ASSOC","resourceName":"t","magic":0}"#, "?"), Ok(Record::Noop));
        let key = r#"{"magic":1,"version":1,"subject":"a","keytype":"SCHEMA"}"#;
        let plain = decode(key, r#"{"id":1,"schema":"x"}"#).expect("valid");
        assert_eq!(decode(key, r#"{"id":1,"md5":"AA==","ts":5,"metadata":null,"schema":"x"}"#), Ok(plain));
    }

    #[test]
    fn invalid_records_and_contexts_are_refused_with_the_reason() {
        let reason = |key, value| decode(key, value).expect_err("invalid");
        let key = r#"{"keytype":"SCHEMA","subject":"a","version":1,"magic":1}"#;
        assert!(reason("hello", "").starts_with("its key is invalid"));
        assert!(reason(key, "[]").starts_with("its value is invalid"));
        assert!(reason(key, r#"{"schema":"x"}"#).starts_with("its field id is invalid"));
        assert_eq!(reason(key, r#"{"schemaType":"XML"}"#), "its schemaType \"XML\" is not supported");
        let in_context = r#"{"keytype":"SCHEMA","subject":":.eu:a","version":1,"magic":1}"#;
        assert_eq!(reason(in_context, r#"{"id":1,"schema":"x"}"#), "it belongs to a context");
    }
}
