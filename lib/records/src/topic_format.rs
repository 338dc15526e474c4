//! The format of a topic: how its keys and values are decoded and encoded, and where a key is written.
//!
//! Options and the settings of a context both become a [`TopicFormat`]. The decoder and the encoder take nothing else.

use std::path::{Path, PathBuf};

use kr_client::produce::partitioner::Partitioner;
use kr_registry::files::{self, FileError, LocalSchema};
use kr_registry::{Registry, Version};
use kr_schema::{Message, Schema, SchemaError};
use kr_text::wildcard;

use crate::number::NumberType;
use crate::schemas::{
    FieldDecoding, Fields, FixedSchema, IdPlace, NamedSchema, RecordField, SchemaChoice, SchemaName,
    describe_default_message,
};

/// Format of keys, or of values. By default, only a schema id in the data says what it is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FieldFormat {
    /// Schema.
    pub schema: Option<SchemaName>,
    /// Type of a binary number, which has no schema.
    pub number: Option<NumberType>,
    /// Name of the Protobuf message.
    pub message: Option<String>,
}

/// Format of the records of a topic.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TopicFormat {
    /// Keys and values.
    pub fields: Fields<FieldFormat>,
    /// Directories with the imports of schema files.
    pub includes: Vec<PathBuf>,
    /// Files in which a message is looked up if its field has no schema.
    pub proto_files: Vec<PathBuf>,
    /// Place of the schema id in new records.
    pub id_place: Option<IdPlace>,
    /// Partitioner of the producers.
    pub partitioner: Option<Partitioner>,
}

/// Reason why a format cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FormatError {
    /// A schema file is missing or invalid.
    #[error(transparent)]
    File(#[from] FileError),
    /// The registry has failed, or lacks the schema.
    #[error(transparent)]
    Registry(#[from] kr_registry::Error),
    /// The schema is an id or a subject.
    #[error("the schema of the {0}s needs a schema registry, but none is configured")]
    NoRegistry(RecordField),
    /// No schema has the message.
    #[error("--{0}-message: {1}")]
    Message(RecordField, SchemaError),
}

impl TopicFormat {
    /// Fills in what this format leaves open. A schema or a type replaces all that the weaker format says of its field.
    #[must_use]
    pub fn or(mut self, weaker: &Self) -> Self {
        for field in RecordField::BOTH {
            let (own, weaker) = (&mut self.fields[field], weaker.fields[field].clone());
            if own.schema.is_none() && own.number.is_none() {
                *own = FieldFormat { message: own.message.take().or(weaker.message), ..weaker };
            }
        }
        self.includes.extend_from_slice(&weaker.includes);
        self.proto_files.extend_from_slice(&weaker.proto_files);
        self.id_place = self.id_place.or(weaker.id_place);
        self.partitioner = self.partitioner.or(weaker.partitioner);
        self
    }

    /// Replaces each path, for example by an absolute one.
    pub fn map_paths(&mut self, replace: impl Fn(&Path) -> PathBuf) {
        for field in RecordField::BOTH {
            if let Some(SchemaName::File(path)) = &mut self.fields[field].schema {
                *path = replace(path);
            }
        }
        for path in self.includes.iter_mut().chain(&mut self.proto_files) {
            *path = replace(path);
        }
    }

    /// Returns true if the schema of a field is in a file.
    pub fn has_file(&self, field: RecordField) -> bool {
        match &self.fields[field] {
            FieldFormat { schema: Some(name), .. } => matches!(name, SchemaName::File(_)),
            FieldFormat { message, number, .. } => {
                message.is_some() && number.is_none() && !self.proto_files.is_empty()
            }
        }
    }

    /// Returns true if a field has a schema.
    pub fn has_schema(&self, field: RecordField) -> bool {
        self.fields[field].schema.is_some() || self.has_file(field)
    }

    /// Returns true if keys or values have a schema.
    pub fn names_schema(&self) -> bool {
        RecordField::BOTH.into_iter().any(|field| self.has_schema(field))
    }

    /// Returns true if a field has a schema or a type.
    pub fn describes(&self, field: RecordField) -> bool {
        self.has_schema(field) || self.fields[field].number.is_some()
    }

    /// Returns true if keys or values have a schema or a type.
    pub fn describes_data(&self) -> bool {
        RecordField::BOTH.into_iter().any(|field| self.describes(field))
    }

    /// Loads the schema of a field. An id is looked up in the schema context of the topic.
    pub async fn load(
        &self,
        field: RecordField,
        topic: Option<&str>,
        registry: Option<&Registry>,
    ) -> Result<Option<SchemaChoice>, FormatError> {
        let registry = || registry.ok_or(FormatError::NoRegistry(field));
        let named = match &self.fields[field].schema {
            Some(SchemaName::Id(id)) => {
                let subject = topic.map(|topic| field.subject(topic));
                NamedSchema::of_id(registry()?, *id, subject.as_deref()).await?
            }
            Some(SchemaName::Subject(subject, version)) => {
                NamedSchema::of_subject(registry()?, subject, *version).await?
            }
            Some(SchemaName::File(_)) | None => {
                let number = self.fields[field].number.map(SchemaChoice::Number);
                return Ok(self.file(field)?.map(SchemaChoice::File).or(number));
            }
        };
        Ok(Some(SchemaChoice::Registered(named)))
    }

    fn file(&self, field: RecordField) -> Result<Option<LocalSchema>, FormatError> {
        match &self.fields[field] {
            FieldFormat { schema: Some(SchemaName::File(path)), .. } => {
                Ok(Some(files::load(path, &self.includes)?))
            }
            FieldFormat { message: Some(message), .. } if self.has_file(field) => {
                self.file_with(message, field).map(Some)
            }
            _ => Ok(None),
        }
    }

    /// Returns the first of the `proto_files` that has a message. One that cannot be read matters only if none has it.
    fn file_with(&self, message: &str, field: RecordField) -> Result<LocalSchema, FormatError> {
        let reason = format!("none of the proto-files of the context has the message {message}");
        let mut failure = FormatError::Message(field, SchemaError::Invalid(reason));
        for path in &self.proto_files {
            match files::load(path, &self.includes) {
                Ok(file) if file.schema.message(message).is_ok() => return Ok(file),
                Ok(_) => {}
                Err(error) => failure = error.into(),
            }
        }
        Err(failure)
    }

    /// Checks that the schema files can be read, and have the messages. It sends no request. Returns a note for each
    /// message that was left open.
    pub fn check_files(&self) -> Result<Vec<String>, FormatError> {
        let mut notes = Vec::new();
        for field in RecordField::BOTH {
            if let Some(file) = self.file(field)? {
                notes.extend(describe_default_message(
                    &file.schema,
                    &self.message(field, &file.schema)?,
                    field,
                ));
            }
        }
        Ok(notes)
    }

    fn message(&self, field: RecordField, schema: &Schema) -> Result<Message, FormatError> {
        let Some(name) = &self.fields[field].message else { return Ok(Message::default()) };
        schema.message(name).map_err(|error| FormatError::Message(field, error))
    }

    /// Loads what a decoder needs for keys and values.
    pub async fn decoding(&self, registry: Option<&Registry>) -> Result<Fields<FieldDecoding>, FormatError> {
        let mut decoding = Fields::<FieldDecoding>::default();
        for field in RecordField::BOTH {
            let format = &self.fields[field];
            decoding[field].number = format.number;
            let (schema, id) = match self.load(field, None, registry).await? {
                Some(SchemaChoice::File(file)) => (file.schema, None),
                Some(SchemaChoice::Registered(named)) => (named.schema, named.id),
                _ => continue,
            };

            let message = self.message(field, &schema)?;
            let is_any_version = matches!(format.schema, Some(SchemaName::Subject(_, Version::Latest)));
            decoding[field].schema = Some(FixedSchema { schema, message, id, is_any_version });
        }
        Ok(decoding)
    }
}

/// Formats with the names or patterns of their topics. Of two equal patterns, the later one is stronger.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TopicFormats(pub Vec<(String, TopicFormat)>);

impl TopicFormats {
    /// Combines the formats that match a topic. The most specific pattern is the strongest.
    ///
    /// A leading `*` does not match the underscore of internal topics.
    pub fn of(&self, topic: &str) -> TopicFormat {
        let matches = |pattern: &str| {
            wildcard::matches(pattern, topic) && pattern.starts_with('_') == topic.starts_with('_')
        };
        let mut matching: Vec<_> = self.0.iter().filter(|(pattern, _)| matches(pattern)).collect();
        matching.sort_by_key(|(pattern, _)| wildcard::specificity(pattern));
        matching.into_iter().rfold(TopicFormat::default(), |stronger, (_, weaker)| stronger.or(weaker))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_values(schema: Option<&str>, message: Option<&str>) -> TopicFormat {
        let mut format = TopicFormat::default();
        format.fields.value.schema = schema.map(|name| name.parse().unwrap());
        format.fields.value.message = message.map(str::to_owned);
        format
    }

    #[test]
    fn specific_pattern_completes_or_replaces_a_general_one() {
        let formats = TopicFormats(vec![
            ("parcels-*".into(), of_values(None, Some("Parcel"))),
            ("parcels-old".into(), of_values(Some("old.avsc"), None)),
            ("*".into(), of_values(Some("shop.proto"), Some("Order"))),
        ]);
        assert_eq!(formats.of("orders"), of_values(Some("shop.proto"), Some("Order")));
        assert_eq!(formats.of("parcels-eu"), of_values(Some("shop.proto"), Some("Parcel")));
        assert_eq!(formats.of("parcels-old"), of_values(Some("old.avsc"), None));
        assert_eq!(formats.of("__consumer_offsets"), TopicFormat::default());
    }
}
