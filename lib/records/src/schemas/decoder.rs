//! Decodes keys and values to JSON, for `kr consume` and for the search of `kr tui`.
//!
//! Decoding never waits. The caller asks for the [missing](RecordDecoder::missing) schema of a record, and
//! [loads](RecordDecoder::load) it first. Each schema is requested once per topic, whether the registry has it or not.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use kr_client::{ErrorClass, RecordRef};
use kr_registry::{Registry, Version};
use kr_schema::{Format, Frame, FrameError, JsonStyle, Message, Schema, SchemaId};

use super::decoded::{DecodedRecord, Fields, Outcome, RecordField};
use super::fixed::{FixedDecoder, FixedSchema};
use crate::binary::{may_be_text, starts_like_binary};
use crate::decode::TOPICS;
use crate::number::NumberType;

/// Number of unknown ids after which no further ids of keys, or of values, are requested. Other binary data looks like a
/// frame with a new id again and again.
const UNKNOWN_IDS_MAX: usize = 100;

/// Pause before a reader that follows asks an unavailable registry again. The client pauses longer after a timeout.
const RETRY_PAUSE: Duration = Duration::from_secs(10);

/// Sizes of a 64-bit number and of a UUID. Such keys often start like a frame.
const BINARY_KEY_BYTES: [usize; 2] = [8, 16];

/// Headers in which Apicurio 2 has its ids.
const APICURIO_HEADERS: Fields<&str> =
    Fields { key: "apicurio.key.globalId", value: "apicurio.value.globalId" };

/// Sources of schemas, and the form of the results. The default decodes nothing.
#[derive(Clone, Debug, Default)]
pub struct DecoderOptions {
    /// Registry of the ids in the records.
    pub registry: Option<Registry>,
    /// Schemas of the ids in the records, if there is no registry.
    pub known: BTreeMap<SchemaId, Arc<Schema>>,
    /// Spelling of values.
    pub style: JsonStyle,
    /// True if a binary value without a schema id is a failure.
    pub expects_schemas: bool,
    /// True if an unavailable registry is asked again later.
    pub retries: bool,
}

/// Loaded format of keys or values. The default follows the schema ids in the data.
#[derive(Clone, Debug, Default)]
pub struct FieldDecoding {
    /// Schema that the user has named.
    pub schema: Option<FixedSchema>,
    /// Type of a binary number, which has no schema.
    pub number: Option<NumberType>,
}

/// State for the topics that share a format.
#[derive(Debug, Default)]
struct FormatDecoder {
    fixed: Fields<Option<FixedDecoder>>,
    numbers: Fields<Option<NumberType>>,
}

/// Formats of all topics.
#[derive(Debug, Default)]
struct FormatDecoders {
    /// Position in `of_topics` by topic.
    positions: BTreeMap<Arc<str>, usize>,
    of_topics: Vec<FormatDecoder>,
    of_others: FormatDecoder,
}

impl FormatDecoders {
    fn of(&self, topic: &str) -> &FormatDecoder {
        self.positions.get(topic).map_or(&self.of_others, |at| &self.of_topics[*at])
    }

    fn of_mut(&mut self, topic: &str) -> &mut FormatDecoder {
        self.positions.get(topic).map_or(&mut self.of_others, |at| &mut self.of_topics[*at])
    }
}

/// Schema that a record needs. The same id can mean another schema in another topic, which has another schema context.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MissingSchema {
    topic: Arc<str>,
    field: RecordField,
    id: SchemaId,
}

/// Schemas by topic, or the reasons why the registry did not provide them.
type SchemasOfId = BTreeMap<Arc<str>, Result<Arc<Schema>, String>>;

/// Decoder with the schemas that it has loaded, and the result for the last record.
#[derive(Debug, Default)]
pub struct RecordDecoder {
    options: DecoderOptions,
    schemas: BTreeMap<(RecordField, SchemaId), SchemasOfId>,
    unknown_ids: Fields<usize>,
    /// Last error of the registry with its time, unless it has answered since.
    outage: Option<(kr_registry::Error, Instant)>,
    /// True if the registry has denied access to the schema of a value.
    is_denied: bool,
    formats: FormatDecoders,
    skipped_frames: Fields<bool>,
    /// First topic in which a binary value had neither a schema id nor a format.
    unknown_binary: Option<Arc<str>>,
    /// Type that a key or value probably has, although none was named.
    guessed_numbers: Fields<Option<NumberType>>,
    decoded: DecodedRecord,
}

impl RecordDecoder {
    /// Creates a decoder that has loaded nothing.
    pub fn new(options: DecoderOptions) -> Self {
        Self { options, ..Self::default() }
    }

    /// Sets the format of some topics. Without topics, it applies to all that have no other.
    pub fn set_format(&mut self, topics: &[Arc<str>], Fields { key, value }: Fields<FieldDecoding>) {
        let decoder = FormatDecoder {
            fixed: Fields {
                key: key.schema.map(FixedDecoder::new),
                value: value.schema.map(FixedDecoder::new),
            },
            numbers: Fields { key: key.number, value: value.number },
        };
        let FormatDecoders { positions, of_topics, of_others } = &mut self.formats;
        if topics.is_empty() {
            *of_others = decoder;
        } else {
            positions.extend(topics.iter().map(|topic| (Arc::clone(topic), of_topics.len())));
            of_topics.push(decoder);
        }
    }

    /// Returns a topic in which a value was binary, and neither a schema id nor a format said what it is.
    pub fn unknown_binary(&self) -> Option<&str> {
        self.unknown_binary.as_deref()
    }

    /// Returns the text of a key without its record, if the format of the topic describes it.
    pub fn key_text(&mut self, topic: &str, key: &[u8]) -> Option<String> {
        let format = self.formats.of_mut(topic);
        if let Some(number) = format.numbers.key {
            return number.decode(key);
        }
        let mut json = Vec::new();
        format
            .fixed
            .key
            .as_mut()?
            .decode(topic, (key, Frame::read(key, None)), self.options.style, &mut json)
            .ok()?;
        String::from_utf8(json).ok()
    }

    /// Returns the result of the last calls of [`RecordDecoder::decode`].
    pub fn decoded(&self) -> &DecodedRecord {
        &self.decoded
    }

    /// Returns the error of the registry while it is unavailable.
    pub fn outage(&self) -> Option<&kr_registry::Error> {
        self.outage.as_ref().map(|(error, _)| error)
    }

    /// Returns true if a value had a schema id, but there is no registry.
    pub fn has_skipped_frames(&self) -> bool {
        self.skipped_frames.value
    }

    /// Returns true if a key started like a schema id, but there is no registry. Some numbers and UUIDs do so too.
    pub fn has_skipped_key_frames(&self) -> bool {
        self.skipped_frames.key
    }

    /// Returns a field that was left as it is stored although it looked like a binary number, with its probable type.
    pub fn guessed_number(&self) -> Option<(RecordField, NumberType)> {
        RecordField::BOTH.into_iter().find_map(|field| Some((field, self.guessed_numbers[field]?)))
    }

    /// Returns a warning for keys and for values if the named schema may have misread some.
    pub fn doubts(&self) -> impl Iterator<Item = String> {
        RecordField::BOTH.into_iter().filter_map(|field| {
            let mut formats = self.formats.of_topics.iter().chain([&self.formats.of_others]);
            let id = formats.find_map(|format| format.fixed[field].as_ref()?.doubtful_id)?;
            Some(format!(
                "{field}s with schema id {id} were decoded with --{field}-schema, so their fields may be wrong; \
                 use --decode instead for the schema of each record"
            ))
        })
    }

    /// Returns true if the keys of a topic are known to have a schema. Fails if the registry is unavailable.
    pub async fn decodes_keys_of(&mut self, topic: &str) -> Result<bool, kr_registry::Error> {
        let format = self.formats.of(topic);
        if format.numbers.key.is_some() {
            return Ok(false);
        }
        let (None, Some(registry)) = (&format.fixed.key, &self.options.registry) else {
            return Ok(format.fixed.key.is_some());
        };

        match registry.version(&RecordField::Key.subject(topic), Version::Latest).await {
            Err(error) if error.is_unavailable() => {
                self.outage = Some((error.clone(), Instant::now()));
                Err(error)
            }
            found => Ok(found.is_ok()),
        }
    }

    /// Returns a schema that must be loaded before these fields of a record can be decoded.
    pub fn missing(&self, record: &RecordRef<'_>, fields: Fields<bool>) -> Option<MissingSchema> {
        self.options.registry.as_ref()?;
        let format = self.formats.of(record.topic);
        let is_paused = |(_, since): &(_, Instant)| !self.options.retries || since.elapsed() < RETRY_PAUSE;
        RecordField::BOTH.into_iter().find_map(|field| {
            let may_have_schema = fields[field] && format.numbers[field].is_none();
            if !may_have_schema || self.unknown_ids[field] >= UNKNOWN_IDS_MAX {
                return None;
            }

            let data = field.of(record)?;
            let id = frame(record, field, data).ok()?.id;
            let is_loaded =
                || self.schemas.get(&(field, id)).is_some_and(|topics| topics.contains_key(record.topic));
            let is_missing = match &format.fixed[field] {
                Some(fixed) => fixed.needs(record.topic, id),
                None => !is_loaded() && !self.outage.as_ref().is_some_and(is_paused),
            };
            (is_missing && !is_internal(record)).then(|| MissingSchema {
                topic: Arc::clone(record.topic),
                field,
                id,
            })
        })
    }

    /// Requests a missing schema. Cancel safe.
    ///
    /// Fails if the records are not at fault: when the registry becomes unavailable, and when it first denies access.
    pub async fn load(
        &mut self,
        MissingSchema { topic, field, id }: MissingSchema,
    ) -> Result<(), kr_registry::Error> {
        let Some(registry) = &self.options.registry else { return Ok(()) };
        if let Some(fixed) = &mut self.formats.of_mut(&topic).fixed[field] {
            fixed.load(registry, topic, field, id).await;
            return Ok(());
        }
        let found = registry.schema(id, Some(&field.subject(&topic))).await;
        if let Some(error) = found.as_ref().err().filter(|error| error.is_unavailable()) {
            let is_new = self.outage.replace((error.clone(), Instant::now())).is_none();
            return if is_new { Err(error.clone()) } else { Ok(()) };
        }
        self.outage = None;
        self.unknown_ids[field] += usize::from(found.is_err());
        self.schemas
            .entry((field, id))
            .or_default()
            .insert(topic, found.clone().map_err(|error| error.to_string()));
        match found {
            Err(error)
                if error.class() == ErrorClass::Denied && field == RecordField::Value && !self.is_denied =>
            {
                self.is_denied = true;
                Err(error)
            }
            _ => Ok(()),
        }
    }

    /// Loads all schemas that these fields of a record need. Returns the first error of [`RecordDecoder::load`].
    pub async fn load_for(
        &mut self,
        record: &RecordRef<'_>,
        fields: Fields<bool>,
    ) -> Result<(), kr_registry::Error> {
        let mut result = Ok(());
        while let Some(schema) = self.missing(record, fields) {
            result = result.and(self.load(schema).await);
        }
        result
    }

    /// Returns the schema that has decoded a field of the last record.
    pub(crate) fn schema_of(&self, topic: &str, field: RecordField) -> Option<Arc<Schema>> {
        let Outcome::Json { id, .. } = self.decoded[field].outcome else { return None };
        match &self.formats.of(topic).fixed[field] {
            Some(fixed) => Some(fixed.schema_for(topic, id)),
            None => match self.schemas.get(&(field, id?)).and_then(|topics| topics.get(topic)) {
                Some(loaded) => loaded.as_ref().ok().cloned(),
                None => self.options.known.get(&id?).cloned(),
            },
        }
    }

    /// Decodes these fields of a record. The result for the other field remains as it is.
    pub fn decode(&mut self, record: &RecordRef<'_>, fields: Fields<bool>) -> &DecodedRecord {
        for field in RecordField::BOTH.into_iter().filter(|field| fields[*field]) {
            self.decoded[field].json.clear();
            self.decoded[field].outcome = Outcome::Stored;
            let Some(data) = field.of(record) else { continue };
            let format = self.formats.of_mut(record.topic);
            let outcome = if let Some(number) = format.numbers[field] {
                let json = number.to_json(data);
                json.map(|json| self.decoded[field].json.extend(json.as_bytes()))
                    .map(|()| Outcome::Number(number))
            } else if let Some(fixed) = &mut format.fixed[field] {
                let framed = (data, frame(record, field, data));
                let outcome =
                    fixed.decode(record.topic, framed, self.options.style, &mut self.decoded[field].json);
                outcome.map_err(|reason| if framed.1.is_ok() { reason } else { fixed.explain(reason, field) })
            } else {
                self.with_registry(record, field, data)
            };
            if matches!(outcome, Ok(Outcome::Stored)) && !is_internal(record) {
                self.guessed_numbers[field] = NumberType::guess(data).or(self.guessed_numbers[field]);
            }

            let decoded = &mut self.decoded[field];
            match outcome {
                Ok(outcome) => decoded.outcome = outcome,
                Err(reason) => decoded.fail(data, reason),
            }
            kr_text::json::escape_from(&mut decoded.json, 0);

            let is_avro = matches!(decoded.outcome, Outcome::Json { format: Format::Avro, .. });
            self.decoded[field].avro_schema =
                if is_avro { self.schema_of(record.topic, field) } else { None };
        }
        &self.decoded
    }

    /// Decodes a key or value with the schema that its frame names. Returns [`Outcome::Stored`] for data that seems to have
    /// no schema. Without any source of schemas, it only notes that the data had a frame.
    fn with_registry(
        &mut self,
        record: &RecordRef<'_>,
        field: RecordField,
        data: &[u8],
    ) -> Result<Outcome, String> {
        let frame = frame(record, field, data);
        if field == RecordField::Value
            && matches!(frame, Err(FrameError::Absent))
            && starts_like_binary(data)
            && !is_internal(record)
        {
            self.unknown_binary.get_or_insert_with(|| Arc::clone(record.topic));
        }
        if self.options.registry.is_none() && self.options.known.is_empty() {
            self.skipped_frames[field] |= frame.is_ok() && !is_internal(record);
            return Ok(Outcome::Stored);
        }
        if is_internal(record) {
            return Ok(Outcome::Stored);
        }

        let expects_schema = self.options.expects_schemas && field == RecordField::Value;
        let reason = match frame {
            Ok(frame) => match self.with_id(&frame, record.topic, field) {
                Ok(outcome) => return Ok(outcome),
                Err(reason) => reason,
            },
            Err(FrameError::Absent) if last_header(record, APICURIO_HEADERS[field]).is_some() => {
                return Err("the schema id is in a header of Apicurio 2, which is not supported".to_owned());
            }
            Err(FrameError::Absent) if !expects_schema || may_be_text(data) => return Ok(Outcome::Stored),
            Err(error @ FrameError::Absent) => {
                self.unknown_binary.get_or_insert_with(|| Arc::clone(record.topic));
                error.to_string()
            }
            // A small binary number starts with zeros, like a frame with the id 0.
            Err(FrameError::IdZero) if !expects_schema && data.len() <= 8 => return Ok(Outcome::Stored),
            Err(error) => error.to_string(),
        };

        // Keys that are a 64-bit number or a UUID often start like a frame.
        let is_plain_key = field == RecordField::Key
            && BINARY_KEY_BYTES.contains(&data.len())
            && last_header(record, field.header()).is_none();
        if is_plain_key { Ok(Outcome::Stored) } else { Err(reason) }
    }

    fn with_id(&mut self, frame: &Frame<'_>, topic: &str, field: RecordField) -> Result<Outcome, String> {
        let id = frame.id;
        let style = self.options.style;
        let loaded = self.schemas.get(&(field, id)).and_then(|topics| topics.get(topic));
        match loaded.map(Result::as_ref).or_else(|| self.options.known.get(&id).map(Ok)) {
            Some(Ok(schema)) => {
                let message =
                    schema.decode_frame(frame, &Message::default(), style, &mut self.decoded[field].json);
                let message =
                    message.map_err(|error| format!("the data does not match schema {id}: {error}"))?;
                Ok(Outcome::Json { id: Some(id), format: schema.format(), message, style })
            }
            Some(Err(reason)) => Err(reason.clone()),
            None if self.outage.is_some() => {
                Err(format!("cannot load schema {id}: the registry is unavailable"))
            }
            None => {
                Err(format!("schema {id} was not requested, because {UNKNOWN_IDS_MAX} other ids have failed"))
            }
        }
    }
}

impl RecordField {
    /// Returns this field of a record with its schema id, if it has one.
    pub fn frame<'a>(self, record: &RecordRef<'a>) -> Option<Frame<'a>> {
        frame(record, self, self.of(record)?).ok()
    }
}

/// Returns true if the key of a record has a schema id, but was not decoded. Numbers and UUIDs only look like that.
pub(crate) fn has_undecoded_key(record: &RecordRef<'_>, decoded: &DecodedRecord) -> bool {
    let may_be_plain = record.key.is_some_and(|key| BINARY_KEY_BYTES.contains(&key.len()));
    decoded.key.outcome == Outcome::Stored
        && RecordField::Key.frame(record).is_some()
        && !may_be_plain
        && !is_internal(record)
}

fn frame<'a>(record: &RecordRef<'a>, field: RecordField, data: &'a [u8]) -> Result<Frame<'a>, FrameError> {
    Frame::read(data, last_header(record, field.header()))
}

fn last_header<'a>(record: &RecordRef<'a>, name: &str) -> Option<&'a [u8]> {
    record.headers.clone().filter(|(key, _)| *key == name.as_bytes()).last()?.1
}

/// Returns true for Kafka's internal topics, whose keys and values start with a version that looks like a frame.
fn is_internal(record: &RecordRef<'_>) -> bool {
    record.topic.starts_with("__") && TOPICS.contains(&&**record.topic)
}
