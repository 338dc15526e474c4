//! Encodes the JSON keys and values of `kr produce`. It only reads from the registry.
//!
//! The schema of a field is the first of these: the one on the command line, the one that its JSON line names, and with
//! `--encode` the latest of its topic. A line may come from another registry, so with `--encode` its id counts only if the subject
//! of the topic has that schema or does not exist. Null keys and tombstones stay null.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use kr_client::{Header, NewRecord};
use kr_registry::files::LocalSchema;
use kr_registry::{Registry, Version};
use kr_schema::{DataError, Format, JsonStyle, Message, Schema, SchemaError, SchemaId};

use super::decoded::{Decoded, Fields, Outcome, RecordField};
use super::framed::FramedSchema;
use super::name::NamedSchema;
use crate::json_text;
use crate::number::NumberType;

/// Size of the memory that consecutive fields share.
const SHARED_BYTES: usize = 32 * 1024;

/// Place of the schema id in a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IdPlace {
    /// Before the data.
    Prefix,
    /// In a header.
    Header,
    /// The record has no id.
    Nowhere,
}

/// Note of `kr consume -J` on a key or value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FieldMark {
    /// It is the JSON of data with a schema.
    Decoded {
        /// Id in its frame, if it had one.
        id: Option<SchemaId>,
        /// Name of its Protobuf message.
        message: Option<String>,
        /// Spelling of its values.
        style: JsonStyle,
    },
    /// It is the text of a binary number of this type.
    Number(NumberType),
    /// It could not be decoded, and is written as it was stored.
    Undecoded,
}

/// Notes on key and value. Few lines have any, so they are boxed.
pub type FieldMarks = Fields<Option<Box<FieldMark>>>;

/// Schema that the command line selects for keys or values.
#[derive(Debug, Default)]
pub enum SchemaChoice {
    /// None. Only the lines can name one.
    #[default]
    OfLine,
    /// The latest version of the subject of the topic. Keys may have none.
    OfTopic,
    /// A schema of the registry.
    Registered(NamedSchema),
    /// A file. If there is a registry, its id is looked up in the subject of the topic.
    File(LocalSchema),
    /// No schema, but a binary number.
    Number(NumberType),
}

/// Origin of a rule. The format in a context gives way to what the input says about itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RuleSource {
    /// The command line.
    #[default]
    Options,
    /// The context.
    Context,
    /// The context, for lines of `-J`. These may hold data that is encoded already.
    ContextForJsonLines,
}

/// Rule for keys or values.
#[derive(Debug, Default)]
pub struct FieldRule {
    /// Schema.
    pub schema: SchemaChoice,
    /// Name of the Protobuf message. It replaces that of a line.
    pub message: Option<String>,
    /// Origin.
    pub source: RuleSource,
}

/// Rules for all records.
#[derive(Debug, Default)]
pub struct EncoderOptions {
    /// Registry, if one is configured.
    pub registry: Option<Registry>,
    /// Rules for keys and values.
    pub rules: Fields<FieldRule>,
    /// Place of the ids. By default, it is the header if the record has it, or else the prefix if there is an id.
    pub place: Option<IdPlace>,
    /// Spelling of the values that no line describes.
    pub style: JsonStyle,
}

/// Reason why a key or value cannot be encoded.
#[derive(Debug, thiserror::Error)]
pub enum EncodeError {
    /// The JSON does not match the schema.
    #[error("invalid {0}: {1}")]
    Data(RecordField, DataError),
    /// The text is empty.
    #[error("the {0} is empty, which is not JSON")]
    Empty(RecordField),
    /// The text is no number, or does not fit.
    #[error("the {field} is not a number of the type {}", number.name())]
    Number {
        /// Key or value.
        field: RecordField,
        /// Expected type.
        number: NumberType,
    },
    /// The text has the length of the binary number, and consists of digits.
    #[error("the {0} can be the digits of a number, or its stored bytes")]
    AmbiguousNumber(RecordField, NumberType),
    /// The schema has no such message.
    #[error("no Protobuf message for the {0}: {1}")]
    Message(RecordField, SchemaError),
    /// The line names a schema id, but there is no registry.
    #[error("the {0} needs a schema registry, but none is configured")]
    NoRegistry(RecordField),
    /// The line was decoded from data without a frame.
    #[error("the {0} was decoded with a schema that has no id")]
    NoSchema(RecordField),
    /// The local schema has no id.
    #[error("the schema of the {0} is not registered in subject \"{1}\"")]
    NotRegistered(RecordField, String),
    /// The registry has failed, or lacks the schema.
    #[error(transparent)]
    Registry(#[from] kr_registry::Error),
}

/// Encoder with the schemas that it has loaded.
#[derive(Debug, Default)]
pub struct RecordEncoder {
    options: EncoderOptions,
    by_id: BTreeMap<(RecordField, Arc<str>, SchemaId), NamedSchema>,
    by_topic: Fields<BTreeMap<Arc<str>, Option<NamedSchema>>>,
    /// Buffer for one field.
    scratch: Vec<u8>,
    /// Memory that consecutive fields share, which saves an allocation for each.
    copies: BytesMut,
}

impl RecordEncoder {
    /// Creates an encoder that has loaded nothing.
    pub fn new(options: EncoderOptions) -> Self {
        Self { options, ..Self::default() }
    }

    /// Returns true if a record with these marks may need to be encoded.
    pub fn applies_to(&self, marks: &FieldMarks) -> bool {
        let applies = |field| {
            marks[field].is_some() || !matches!(self.options.rules[field].schema, SchemaChoice::OfLine)
        };
        RecordField::BOTH.into_iter().any(applies)
    }

    /// Loads the schemas that the command line selects for a topic, and checks the names of their messages.
    pub async fn prepare(&mut self, topic: &Arc<str>) -> Result<(), EncodeError> {
        for field in RecordField::BOTH {
            match self.selected(topic, field).await? {
                Some(named) => _ = message(&named, field, self.options.rules[field].message.as_deref())?,
                None if self.options.rules[field].message.is_some() => {
                    let reason = format!("subject \"{}\" does not exist", field.subject(topic));
                    return Err(EncodeError::Message(field, SchemaError::Invalid(reason)));
                }
                None => {}
            }
        }
        Ok(())
    }

    /// Returns true if the [prepared](RecordEncoder::prepare) schema for the values of a topic allows no JSON array.
    pub fn refuses_arrays(&self, topic: &str) -> bool {
        let Some(Some(named)) = self.by_topic.value.get(topic) else { return false };
        message(named, RecordField::Value, self.options.rules.value.message.as_deref())
            .is_ok_and(|message| !named.may_be_array(&message, self.options.style))
    }

    /// Replaces the JSON of key and value by encoded data. The schema id goes before the data or into a header.
    pub async fn encode(&mut self, record: &mut NewRecord, marks: &FieldMarks) -> Result<(), EncodeError> {
        for (field, data) in [(RecordField::Key, &mut record.key), (RecordField::Value, &mut record.value)] {
            let Some(json) = data else { continue };
            let mark = marks[field].as_deref();
            if mark.is_none() && self.is_encoded(field, json)? {
                continue;
            }
            if let Some(number) = self.number_for(field, mark) {
                *json = number.encode(json).ok_or(EncodeError::Number { field, number })?.into();
                continue;
            }

            let Some(named) = self.schema_for(&record.topic, field, mark).await? else { continue };
            let message = self.message_for(&named, field, mark)?;
            let style = match mark {
                Some(FieldMark::Decoded { style, .. }) => *style,
                _ => self.options.style,
            };

            self.scratch.clear();
            self.write_id(&named, field, &message, &mut record.headers)?;

            let invalid = |error| EncodeError::Data(field, error);
            let encoded = &mut self.scratch;
            match mark {
                // The JSON was decoded with this very schema.
                Some(FieldMark::Decoded { id, .. }) if *id == named.id => {
                    named.schema.encode_again(json, &message, style, encoded).map_err(invalid)?
                }
                Some(_) => named.schema.encode(json, &message, style, encoded).map_err(invalid)?,
                None => encode_text(&named.schema, field, json, (&message, style), encoded)?,
            }
            *json = self.copy_of_scratch();
        }
        Ok(())
    }

    /// Returns the schema and the frame for a new field. Unless the rules name a Protobuf message, it has that of `similar`.
    pub(super) async fn framed_schema(
        &mut self,
        topic: &Arc<str>,
        field: RecordField,
        similar: &Decoded,
    ) -> Result<Option<FramedSchema>, EncodeError> {
        let Some(named) = self.selected(topic, field).await? else { return Ok(None) };
        let name = if let Outcome::Json { message, .. } = &similar.outcome { message.name() } else { None };
        let mark =
            FieldMark::Decoded { id: None, message: name.map(str::to_owned), style: self.options.style };
        let message = self.message_for(&named, field, Some(&mark))?;

        let mut headers = Vec::new();
        self.scratch.clear();
        self.write_id(&named, field, &message, &mut headers)?;
        Ok(Some(FramedSchema {
            schema: named.schema,
            message,
            id: named.id,
            prefix: self.scratch.clone(),
            header: headers.pop(),
            data: None,
        }))
    }

    /// Returns true for the stored bytes in a line of `kr consume -J`, which the format of a context must not encode again.
    fn is_encoded(&self, field: RecordField, data: &[u8]) -> Result<bool, EncodeError> {
        let rule = &self.options.rules[field];
        match rule.schema {
            _ if rule.source != RuleSource::ContextForJsonLines => Ok(false),
            SchemaChoice::Number(number) if data.len() != number.size() => Ok(false),
            SchemaChoice::Number(number) if number.encode(data).is_some() => {
                Err(EncodeError::AmbiguousNumber(field, number))
            }
            SchemaChoice::Number(_) => Ok(true),
            _ if json_text::is_json(data) => Ok(false),
            // Other text is the input for a schema of strings or numbers, or a mistake, unless it is valid data.
            SchemaChoice::File(LocalSchema { ref schema, .. })
            | SchemaChoice::Registered(NamedSchema { ref schema, .. }) => {
                let is_text = str::from_utf8(data).is_ok_and(|text| !text.contains(char::is_control));
                let message =
                    rule.message.as_ref().and_then(|name| schema.message(name).ok()).unwrap_or_default();
                Ok(!is_text || schema.decode(data, &message, self.options.style, &mut Vec::new()).is_ok())
            }
            SchemaChoice::OfLine | SchemaChoice::OfTopic => Ok(false),
        }
    }

    /// Returns the Protobuf message of a field: the one on the command line, or else the one that its line names.
    fn message_for(
        &self,
        named: &NamedSchema,
        field: RecordField,
        mark: Option<&FieldMark>,
    ) -> Result<Message, EncodeError> {
        let of_line = match mark {
            // The message of a line may be unknown to another schema.
            Some(FieldMark::Decoded { message: Some(name), .. }) if named.schema.message(name).is_ok() => {
                Some(name.as_str())
            }
            _ => None,
        };
        message(named, field, self.options.rules[field].message.as_deref().or(of_line))
    }

    /// Writes the schema id of a field to the scratch buffer as a prefix, or to the headers. Unless the user has chosen
    /// the place, it goes into a header only if the record had one for it.
    fn write_id(
        &mut self,
        named: &NamedSchema,
        field: RecordField,
        message: &Message,
        headers: &mut Vec<Header>,
    ) -> Result<(), EncodeError> {
        // Readers prefer the header, so an old one must not remain.
        let header_count = headers.len();
        headers.retain(|header| header.key != field.header());
        let had_id_header = headers.len() < header_count;
        let default_place = if had_id_header { IdPlace::Header } else { IdPlace::Prefix };

        let invalid = |error| EncodeError::Data(field, error);
        match (self.options.place.unwrap_or(default_place), named.id) {
            (IdPlace::Nowhere, _) => Ok(()),
            // A schema without an id is an error only if the user has asked for the id.
            (_, None) if self.options.place.is_some() => Err(EncodeError::NoRegistry(field)),
            (_, None) => Ok(()),
            (IdPlace::Prefix, Some(id)) => {
                named.schema.write_frame(id, message, &mut self.scratch).map_err(invalid)
            }
            (IdPlace::Header, Some(id)) => {
                let mut frame = Vec::new();
                named.schema.write_frame(named.guid.unwrap_or(id), message, &mut frame).map_err(invalid)?;
                headers.push(Header { key: field.header().into(), value: Some(frame.into()) });
                Ok(())
            }
        }
    }

    /// Copies the scratch buffer into the memory that consecutive fields share.
    fn copy_of_scratch(&mut self) -> Bytes {
        if self.copies.capacity() < self.scratch.len() {
            self.copies = BytesMut::with_capacity(self.scratch.len().max(SHARED_BYTES));
        }
        self.copies.extend_from_slice(&self.scratch);
        self.copies.split().freeze()
    }

    /// Returns the type of a field that is written as a binary number.
    fn number_for(&self, field: RecordField, mark: Option<&FieldMark>) -> Option<NumberType> {
        match (mark, &self.options.rules[field].schema) {
            (Some(FieldMark::Undecoded), _) => None,
            (_, SchemaChoice::Number(number))
            | (Some(FieldMark::Number(number)), SchemaChoice::OfLine | SchemaChoice::OfTopic) => {
                Some(*number)
            }
            _ => None,
        }
    }

    /// Returns the schema of a field, or `None` if it is written as it is.
    async fn schema_for(
        &mut self,
        topic: &Arc<str>,
        field: RecordField,
        mark: Option<&FieldMark>,
    ) -> Result<Option<NamedSchema>, EncodeError> {
        use SchemaChoice::{File, OfLine, OfTopic};
        let rule = &self.options.rules[field];
        let follows_line = rule.source != RuleSource::Options;
        let has_id =
            matches!(mark, Some(FieldMark::Decoded { id: Some(_), .. })) && self.options.registry.is_some();
        match (mark, if follows_line && has_id { &OfLine } else { &rule.schema }) {
            (Some(FieldMark::Undecoded), _) => Ok(None),
            (Some(FieldMark::Decoded { id: None, .. }), _)
                if follows_line && self.options.place.is_none() =>
            {
                Ok(self.selected(topic, field).await?.map(|named| NamedSchema { id: None, ..named }))
            }
            (Some(FieldMark::Decoded { id: None, .. }), OfLine) => Err(EncodeError::NoSchema(field)),
            (Some(FieldMark::Decoded { id: Some(id), .. }), OfLine | OfTopic) => {
                let key = (field, Arc::clone(topic), *id);
                if !self.by_id.contains_key(&key) {
                    let named = self.of_line(topic, field, *id).await?;
                    self.by_id.insert(key.clone(), named);
                }
                Ok(self.by_id.get(&key).cloned())
            }
            (Some(FieldMark::Decoded { id, .. }), File(file)) if self.options.registry.is_none() => {
                Ok(Some(NamedSchema { schema: Arc::clone(&file.schema), id: *id, guid: None }))
            }
            _ => self.selected(topic, field).await,
        }
    }

    /// Loads the schema for a line that names an id.
    async fn of_line(
        &self,
        topic: &str,
        field: RecordField,
        id: SchemaId,
    ) -> Result<NamedSchema, EncodeError> {
        let registry = self.options.registry.as_ref().ok_or(EncodeError::NoRegistry(field))?;
        let subject = field.subject(topic);
        let named = NamedSchema::of_id(registry, id, Some(&subject)).await;
        let is_final = match &named {
            _ if !matches!(self.options.rules[field].schema, SchemaChoice::OfTopic) => true,
            Ok(named) => registry.find(&subject, &named.schema).await?.is_some(),
            Err(error) => !error.is_not_found(),
        };
        if is_final {
            return Ok(named?);
        }
        match NamedSchema::of_subject(registry, &subject, Version::Latest).await {
            Err(error) if error.is_not_found() => Ok(named?),
            latest => Ok(latest?),
        }
    }

    /// Returns true if the data of a schema file gets an id. A context may have a registry for its other topics.
    async fn needs_id(
        &self,
        registry: &Registry,
        field: RecordField,
        subject: &str,
    ) -> Result<bool, EncodeError> {
        Ok(match self.options.place {
            Some(place) => place != IdPlace::Nowhere,
            None => {
                self.options.rules[field].source == RuleSource::Options
                    || registry.has_subject(subject).await?
            }
        })
    }

    /// Returns the schema that the command line selects for a field of a topic. The result is cached for each topic.
    async fn selected(
        &mut self,
        topic: &Arc<str>,
        field: RecordField,
    ) -> Result<Option<NamedSchema>, EncodeError> {
        if let Some(known) = self.by_topic[field].get(topic) {
            return Ok(known.clone());
        }

        let subject = field.subject(topic);
        let registry = self.options.registry.as_ref();
        let named = match &self.options.rules[field].schema {
            SchemaChoice::OfLine | SchemaChoice::Number(_) => None,
            SchemaChoice::Registered(named) => Some(named.clone()),
            SchemaChoice::OfTopic => {
                let registry = registry.ok_or(EncodeError::NoRegistry(field))?;
                match NamedSchema::of_subject(registry, &subject, Version::Latest).await {
                    // Many topics have a schema only for their values.
                    Err(error) if field == RecordField::Key && error.is_not_found() => None,
                    found => Some(found?),
                }
            }
            SchemaChoice::File(file) => Some(match registry {
                Some(registry) if self.needs_id(registry, field, &subject).await? => {
                    let version = registry.find(&subject, &file.schema).await?;
                    let version = version.ok_or(EncodeError::NotRegistered(field, subject))?;
                    NamedSchema::of_version(registry, &version).await?
                }
                _ => NamedSchema { schema: Arc::clone(&file.schema), id: None, guid: None },
            }),
        };

        self.by_topic[field].insert(Arc::clone(topic), named.clone());
        Ok(named)
    }
}

fn message(named: &NamedSchema, field: RecordField, name: Option<&str>) -> Result<Message, EncodeError> {
    name.map_or(Ok(Message::default()), |name| named.schema.message(name))
        .map_err(|error| EncodeError::Message(field, error))
}

/// Encodes JSON, or text without quotes as a string.
///
/// A number or boolean that the schema refuses is an error. It is text only if the schema has nothing but strings, so that
/// a key such as `123` needs no quotes. Values of a JSON Schema are exempt, because they are documents to validate.
pub(crate) fn encode_text(
    schema: &Schema,
    field: RecordField,
    text: &[u8],
    (message, style): (&Message, JsonStyle),
    out: &mut Vec<u8>,
) -> Result<(), EncodeError> {
    if text.is_empty() {
        return Err(EncodeError::Empty(field));
    }
    let Err(error) = schema.encode(text, message, style, out) else { return Ok(()) };
    let is_plain = |text: &&str| !text.trim_start().starts_with(['{', '[', '"']) && text.trim() != "null";
    let Some(plain) = std::str::from_utf8(text).ok().filter(is_plain) else {
        return Err(EncodeError::Data(field, error));
    };
    let is_string =
        schema.has_only_strings() && (field == RecordField::Key || schema.format() != Format::Json);
    if !is_string && serde_json::from_str::<serde::de::IgnoredAny>(plain).is_ok() {
        return Err(EncodeError::Data(field, error));
    }
    let quoted = serde_json::Value::from(plain).to_string();
    let encoded = schema.encode(quoted.as_bytes(), message, style, out);
    encoded.map_err(|as_string| EncodeError::Data(field, if is_string { as_string } else { error }))
}
