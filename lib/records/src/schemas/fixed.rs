//! Decodes keys or values with the schema that the user has named.
//!
//! Data that was written with another schema can be misread without any error, for example if two fields have changed places.
//! So the schema of each id is loaded too. It replaces another version of a subject, and otherwise leads to a warning: the
//! user may have named a schema because the ids belong to another registry.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kr_registry::Registry;
use kr_schema::{DataError, Format, Frame, FrameError, JsonStyle, Message, Schema, SchemaId};

use super::decoded::{Outcome, RecordField};
use super::glue;

/// Number of ids that are compared with the named schema. Data without a frame can look like a new id again and again.
const IDS_MAX: usize = 100;

/// Time for a request whose only purpose is a warning. A file is often named because the registry does not work.
const CHECK_TIMEOUT: Duration = Duration::from_secs(3);

/// Schema for all keys or all values.
#[derive(Clone, Debug)]
pub struct FixedSchema {
    /// The schema.
    pub schema: Arc<Schema>,
    /// Protobuf message. By default, it is the one that the frame names, or else the first.
    pub message: Message,
    /// Its id, unless it is a file.
    pub id: Option<SchemaId>,
    /// True if a subject was named without a version, so that a record is decoded with its own version.
    pub is_any_version: bool,
}

/// Names the Protobuf message that is used because none was chosen, and says how to choose one.
pub(crate) fn describe_default_message(
    schema: &Schema,
    message: &Message,
    field: RecordField,
) -> Option<String> {
    let is_default = schema.format() == Format::Protobuf && message.name().is_none();
    let name = schema.record_name(message).filter(|_| is_default)?;
    Some(format!("{name} is the first message of the schema, and --{field}-message selects another"))
}

/// Relation of the schema of an id to the named one.
#[derive(Debug)]
enum Relation {
    Same,
    /// It describes the same record, and is used instead.
    Version(Arc<Schema>, Message),
    Different,
    /// The registry did not provide it.
    Unknown,
}

/// Decoder for keys or for values.
#[derive(Debug)]
pub(super) struct FixedDecoder {
    fixed: FixedSchema,
    /// Relations by id and topic.
    relations: BTreeMap<SchemaId, BTreeMap<Arc<str>, Relation>>,
    /// Number of ids that the registry did not provide; [`IDS_MAX`] once it is unavailable.
    unknown_ids: usize,
    /// True if the last data had no frame.
    is_unframed: bool,
    /// Id that the named schema is taken to have: its own, or else that of the first record.
    expected_id: Option<SchemaId>,
    /// First id of data that may have been misread.
    pub doubtful_id: Option<SchemaId>,
}

impl FixedDecoder {
    pub(super) fn new(fixed: FixedSchema) -> Self {
        let expected_id = fixed.id;
        Self {
            fixed,
            relations: BTreeMap::new(),
            unknown_ids: 0,
            is_unframed: false,
            expected_id,
            doubtful_id: None,
        }
    }

    fn relation(&self, topic: &str, id: SchemaId) -> Option<&Relation> {
        // The JSON of a JSON Schema is the data itself.
        if self.fixed.id == Some(id) || self.fixed.schema.format() == Format::Json {
            return Some(&Relation::Same);
        }
        self.relations.get(&id)?.get(topic)
    }

    /// Returns the schema that decodes data with this id.
    pub(super) fn schema_for(&self, topic: &str, id: Option<SchemaId>) -> Arc<Schema> {
        match id.and_then(|id| self.relation(topic, id)) {
            Some(Relation::Version(version, _)) => Arc::clone(version),
            _ => Arc::clone(&self.fixed.schema),
        }
    }

    /// Returns true if the schema of this id should be [loaded](FixedDecoder::load).
    pub(super) fn needs(&self, topic: &str, id: SchemaId) -> bool {
        self.unknown_ids < IDS_MAX && self.relation(topic, id).is_none()
    }

    /// Compares the schema of an id with the named one. Cancel safe.
    pub(super) async fn load(
        &mut self,
        registry: &Registry,
        topic: Arc<str>,
        field: RecordField,
        id: SchemaId,
    ) {
        let subject = field.subject(&topic);
        let request = registry.schema(id, Some(&subject));
        let found = if self.fixed.is_any_version {
            Some(request.await)
        } else {
            tokio::time::timeout(CHECK_TIMEOUT, request).await.ok()
        };
        let relation = match found {
            Some(Ok(own)) => self.compare(own),
            failed => {
                let is_available = matches!(failed, Some(Err(error)) if !error.is_unavailable());
                self.unknown_ids = if is_available { self.unknown_ids + 1 } else { IDS_MAX };
                Relation::Unknown
            }
        };
        self.relations.entry(id).or_default().insert(topic, relation);
    }

    fn compare(&self, own: Arc<Schema>) -> Relation {
        let FixedSchema { schema, message, is_any_version, .. } = &self.fixed;
        if own.format() != schema.format() {
            return Relation::Different;
        }
        if own.normalized_text() == schema.normalized_text() {
            return Relation::Same;
        }
        let has_record = match own.format() {
            Format::Protobuf => schema.record_name(message).is_some_and(|name| own.message(&name).is_ok()),
            Format::Avro | Format::Json => own.record_name(message) == schema.record_name(message),
        };
        match message.name().map_or(Ok(Message::default()), |name| own.message(name)) {
            Ok(message) if *is_any_version && has_record => Relation::Version(own, message),
            _ => Relation::Different,
        }
    }

    /// Adds the message to the reason for a failure, if that was not chosen.
    pub(super) fn explain(&self, reason: String, field: RecordField) -> String {
        match describe_default_message(&self.fixed.schema, &self.fixed.message, field) {
            Some(message) => format!("{reason}; {message}"),
            None => reason,
        }
    }

    /// Decodes data with or without a frame. Avro without one can start like a frame, so the form of the previous record is
    /// tried first.
    /// Also notes the first id whose data may have been misread, for a warning.
    pub(super) fn decode(
        &mut self,
        topic: &str,
        (data, frame): (&[u8], Result<Frame<'_>, FrameError>),
        style: JsonStyle,
        json: &mut Vec<u8>,
    ) -> Result<Outcome, String> {
        let FixedSchema { schema, message, .. } = &self.fixed;
        // Avro without a frame can start like a frame of AWS Glue, so a failure here is not final.
        if let Some(inner) = glue::data_of(data)
            && schema.decode(&inner, message, style, json).is_ok()
        {
            return Ok(Outcome::Json { id: None, format: schema.format(), message: message.clone(), style });
        }

        let relation = frame.ok().and_then(|frame| self.relation(topic, frame.id));
        let mut decode_as = |frame: Option<&Frame<'_>>| self.decode_once(data, frame, relation, style, json);
        // If both attempts fail, the error is that of the framed one.
        let outcome = match frame {
            Ok(frame) if self.is_unframed => decode_as(None).or_else(|_| decode_as(Some(&frame))),
            Ok(frame) => decode_as(Some(&frame)).or_else(|error| decode_as(None).map_err(|_| error)),
            Err(FrameError::Absent) => decode_as(None),
            Err(other) => decode_as(None)
                .map_err(|error| DataError { reason: format!("{}; {other}", error.reason), ..error }),
        };

        if let Ok(Outcome::Json { id, .. }) = outcome {
            if self.may_be_misread(id, relation) {
                self.doubtful_id = self.doubtful_id.or(id);
            }
            self.is_unframed = id.is_none();
            self.expected_id = self.expected_id.or(id);
        }
        outcome.map_err(|error| format!("the data does not match the schema: {error}"))
    }

    /// Decodes the content of a frame, or all of `data` if there is none. `relation` is that of the frame's id.
    fn decode_once(
        &self,
        data: &[u8],
        frame: Option<&Frame<'_>>,
        relation: Option<&Relation>,
        style: JsonStyle,
        json: &mut Vec<u8>,
    ) -> Result<Outcome, DataError> {
        let FixedSchema { schema, message, .. } = &self.fixed;
        let message = match (frame, relation) {
            (Some(frame), Some(Relation::Version(version, message))) => {
                version.decode_frame(frame, message, style, json)?
            }
            (Some(frame), _) => schema.decode_frame(frame, message, style, json)?,
            (None, _) => schema.decode(data, message, style, json).map(|()| message.clone())?,
        };
        Ok(Outcome::Json { id: frame.map(|frame| frame.id), format: schema.format(), message, style })
    }

    /// Returns true if data with this id was probably written with another schema than the one that has decoded it.
    fn may_be_misread(&self, id: Option<SchemaId>, relation: Option<&Relation>) -> bool {
        match relation {
            Some(Relation::Same | Relation::Version(..)) => false,
            Some(Relation::Different) => true,
            // Protobuf has the numbers of its fields in the data, so other versions are rarely misread.
            Some(Relation::Unknown) | None => {
                let is_unexpected = self.expected_id.is_some_and(|expected| Some(expected) != id);
                self.fixed.schema.format() == Format::Avro && is_unexpected
            }
        }
    }
}
