//! Records as lines of JSON, the output of `kr consume -J` and input of `kr produce -J`. All bytes are preserved.
//!
//! ```json
//! {"topic":"t","partition":0,"offset":7,"timestamp":1700000000000,"timestamp_type":"create","key":"k","value":{"base64":"/w=="},"headers":[{"key":"h","value":null}]}
//! ```
//! Valid UTF-8 is written as a string, other bytes as an object with their base64 form. With `--json-values`, valid
//! JSON is embedded unchanged as `{"json": ...}`. Null stands for a missing key, a tombstone, or a header without a
//! value. When reading, `offset` and `timestamp_type` are ignored, and `topic` is used only if none was specified. The
//! field names of kcat (`payload`, `ts`, `tstype`, `broker`) are accepted as well.
//!
//! Input may also have plain JSON as a key or value; `data_in` has the rules.
//!
//! An uncommitted record also has `"transaction":"aborted"` or `"pending"`.
//!
//! Data with a schema is `{"json": ..., "schema": {"id": 7}}`, or `{"base64": "..", "error": ".."}` if it cannot be decoded.

mod data_in;

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use kr_client::{Header, NewRecord, RecordRef};
use kr_schema::SchemaId;
use kr_wire::batch::TimestampType;
use kr_wire::ids::PartitionId;
use serde::de::{self, MapAccess, Visitor};
use serde::ser::{SerializeMap, SerializeSeq};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;

use kr_text::escape::is_unsafe;
use kr_text::json;
use kr_text::whole::Whole;

use crate::number::NumberType;
use crate::schemas::{Decoded, DecodedRecord, FieldMark, FieldMarks, Fields, Outcome};

use data_in::DataIn;

/// First fields of each printed record, and so the first columns of its CSV.
pub const POSITION_FIELDS: [&str; 5] = ["topic", "partition", "offset", "timestamp", "timestamp_type"];

/// Selection of the fields to write.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct JsonStyle {
    /// True if keys and values that are JSON are embedded.
    pub embeds_json: bool,
    /// True if the value is omitted.
    pub no_value: bool,
    /// True if key and value are omitted.
    pub headers_only: bool,
}

impl JsonStyle {
    /// Returns the fields that a line contains.
    pub fn fields(self) -> Fields<bool> {
        Fields { key: !self.headers_only, value: !self.headers_only && !self.no_value }
    }
}

/// Appends a record as one line. The line is built piece by piece, so that decoded JSON is not parsed again.
pub fn write(
    out: &mut Vec<u8>,
    record: &RecordRef<'_>,
    decoded: &DecodedRecord,
    style: JsonStyle,
) -> serde_json::Result<()> {
    let start = out.len();
    field(out, r#"{"topic":"#, &&**record.topic)?;
    field(out, r#","partition":"#, &record.partition.0)?;
    field(out, r#","offset":"#, &record.offset.0)?;
    field(out, r#","timestamp":"#, &record.timestamp_ms)?;
    out.extend_from_slice(match record.timestamp_type() {
        TimestampType::CreateTime => br#","timestamp_type":"create""#,
        TimestampType::LogAppendTime => br#","timestamp_type":"log_append""#,
    });
    let data = |bytes| DataOut { bytes, embeds_json: style.embeds_json };
    if style.fields().key {
        data_field(out, r#","key":"#, record.key.map(data), &decoded.key)?;
    }
    if style.fields().value {
        data_field(out, r#","value":"#, record.value.map(data), &decoded.value)?;
    }
    field(out, r#","headers":"#, &HeadersOut(record))?;
    if let Some(mark) = record.batch.transaction.mark() {
        field(out, r#","transaction":"#, &mark)?;
    }
    json::escape_from(out, start);
    out.extend_from_slice(b"}\n");
    Ok(())
}

fn field(out: &mut Vec<u8>, prefix: &str, value: &impl Serialize) -> serde_json::Result<()> {
    out.extend_from_slice(prefix.as_bytes());
    serde_json::to_writer(out, value)
}

fn data_field(
    out: &mut Vec<u8>,
    prefix: &str,
    stored: Option<DataOut<'_>>,
    decoded: &Decoded,
) -> serde_json::Result<()> {
    let Some(text) = decoded.text() else { return field(out, prefix, &stored) };
    out.extend_from_slice(prefix.as_bytes());
    let note = match &decoded.outcome {
        Outcome::Json { id, message, style, .. } => {
            let (id, guid) = match id {
                Some(SchemaId::Number(id)) => (Some(*id), None),
                guid => (None, guid.map(|guid| guid.to_string())),
            };
            let standard = *style == kr_schema::JsonStyle::Standard;
            SchemaNote { id, guid, message: message.name().map(Cow::Borrowed), standard, number: None }
        }
        Outcome::Number(number) => SchemaNote { number: Some(number.name().into()), ..SchemaNote::default() },
        Outcome::Stored | Outcome::Failed(_) => {
            out.extend_from_slice(text);
            return Ok(());
        }
    };

    out.extend_from_slice(br#"{"json":"#);
    out.extend_from_slice(text);
    field(out, r#","schema":"#, &note)?;
    out.push(b'}');
    Ok(())
}

/// Schema of decoded data.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct SchemaNote<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    guid: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<Cow<'a, str>>,
    /// True for the JSON encoding of the format itself.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    standard: bool,
    /// Type of a binary number, which has no other schema.
    #[serde(rename = "type", skip_serializing_if = "Option::is_none")]
    number: Option<Cow<'a, str>>,
}

impl SchemaNote<'_> {
    fn into_mark(self) -> Result<FieldMark, String> {
        if let Some(name) = self.number {
            return NumberType::named(&name)
                .map(FieldMark::Number)
                .ok_or_else(|| format!("`type` is invalid: {name}"));
        }

        let guid = self
            .guid
            .map(|guid| guid.parse().map_err(|_| format!("`guid` is invalid: {guid}")))
            .transpose()?;
        Ok(FieldMark::Decoded {
            id: guid.map(SchemaId::Guid).or(self.id.map(SchemaId::Number)),
            message: self.message.map(Cow::into_owned),
            style: if self.standard {
                kr_schema::JsonStyle::Standard
            } else {
                kr_schema::JsonStyle::Readable
            },
        })
    }
}

/// Converts bytes to a string, or to an object with their base64 form.
pub fn data(bytes: &[u8]) -> serde_json::Value {
    match std::str::from_utf8(bytes) {
        Ok(text) => text.into(),
        Err(_) => serde_json::json!({ "base64": STANDARD.encode(bytes) }),
    }
}

struct HeadersOut<'a>(&'a RecordRef<'a>);

impl Serialize for HeadersOut<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let data = |bytes| DataOut { bytes, embeds_json: false };
        let mut headers = serializer.serialize_seq(Some(self.0.headers.len()))?;
        for (key, value) in self.0.headers.clone() {
            headers.serialize_element(&HeaderOut { key: data(key), value: value.map(data) })?;
        }
        headers.end()
    }
}

#[derive(Serialize)]
struct HeaderOut<'a> {
    key: DataOut<'a>,
    value: Option<DataOut<'a>>,
}

/// Bytes to serialize.
#[derive(Clone, Copy)]
struct DataOut<'a> {
    bytes: &'a [u8],
    embeds_json: bool,
}

impl Serialize for DataOut<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Ok(text) = std::str::from_utf8(self.bytes) else {
            let mut object = serializer.serialize_map(Some(1))?;
            object.serialize_entry("base64", &STANDARD.encode(self.bytes))?;
            return object.end();
        };
        // Embedded JSON is written unchanged, so it must be a single line and safe for a terminal.
        if self.embeds_json
            && !text.contains(is_unsafe)
            && text.trim() == text
            && let Ok(raw) = serde_json::from_str::<&RawValue>(text)
        {
            let mut object = serializer.serialize_map(Some(1))?;
            object.serialize_entry("json", raw)?;
            return object.end();
        }
        serializer.serialize_str(text)
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct HeaderIn {
    key: DataIn,
    value: Option<DataIn>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct In {
    topic: Option<String>,
    partition: Option<Whole<i32>>,
    offset: Option<de::IgnoredAny>,
    #[serde(alias = "ts")]
    timestamp: Option<Whole<i64>>,
    #[serde(default, rename = "timestamp_type", alias = "tstype")]
    _timestamp_type: de::IgnoredAny,
    #[serde(default, rename = "broker")]
    _broker: de::IgnoredAny,
    key: Option<DataIn>,
    /// A missing field differs from null. Otherwise, a line without a value would be a tombstone and delete data.
    #[serde(default, alias = "payload", deserialize_with = "present")]
    value: Option<Option<DataIn>>,
    #[serde(default)]
    headers: HeadersIn,
    transaction: Option<de::IgnoredAny>,
}

/// Headers as a list of objects, as one object of names and values, or as in kcat: a list of alternating names and values.
#[derive(Debug, Default)]
struct HeadersIn(Vec<HeaderIn>);

impl<'de> Deserialize<'de> for HeadersIn {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(HeadersVisitor)
    }
}

struct HeadersVisitor;

impl<'de> Visitor<'de> for HeadersVisitor {
    type Value = HeadersIn;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("headers as a list, or as an object of names and values")
    }

    fn visit_unit<E: de::Error>(self) -> Result<HeadersIn, E> {
        Ok(HeadersIn::default())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<HeadersIn, A::Error> {
        let mut headers = Vec::new();
        while let Some((name, value)) = map.next_entry::<String, Option<DataIn>>()? {
            headers.push(HeaderIn { key: DataIn(name.into_bytes(), None), value });
        }
        Ok(HeadersIn(headers))
    }

    fn visit_seq<A: de::SeqAccess<'de>>(self, mut parts: A) -> Result<HeadersIn, A::Error> {
        let mut headers = Vec::new();
        while let Some(part) = parts.next_element()? {
            headers.push(match part {
                HeaderPart::Whole(header) => header,
                HeaderPart::Half(Some(key)) => match parts.next_element()? {
                    Some(HeaderPart::Half(value)) => HeaderIn { key, value },
                    _ => return Err(de::Error::custom("a header has no value")),
                },
                HeaderPart::Half(None) => return Err(de::Error::custom("a header has no name")),
            });
        }
        Ok(HeadersIn(headers))
    }
}

/// Complete header, or only its name or value.
#[derive(Debug)]
enum HeaderPart {
    Whole(HeaderIn),
    Half(Option<DataIn>),
}

impl<'de> Deserialize<'de> for HeaderPart {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(HeaderPartVisitor)
    }
}

struct HeaderPartVisitor;

impl<'de> Visitor<'de> for HeaderPartVisitor {
    type Value = HeaderPart;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a header with key and value")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<HeaderPart, E> {
        Ok(HeaderPart::Half(Some(DataIn(text.as_bytes().to_vec(), None))))
    }

    fn visit_unit<E: de::Error>(self) -> Result<HeaderPart, E> {
        Ok(HeaderPart::Half(None))
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<HeaderPart, A::Error> {
        HeaderIn::deserialize(de::value::MapAccessDeserializer::new(map)).map(HeaderPart::Whole)
    }
}

fn present<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Option<DataIn>>, D::Error> {
    Option::deserialize(deserializer).map(Some)
}

/// Facts in a line that are not written to its record.
#[derive(Debug, Default)]
pub struct LineNotes {
    /// Schemas of key and value.
    pub schemas: FieldMarks,
    /// True if the line has an offset, so that a consumer has printed it.
    pub was_consumed: bool,
    /// Topic that the line names, if the record goes to another one.
    pub source_topic: Option<Box<str>>,
    /// True if the record is marked as aborted or pending.
    pub is_uncommitted: bool,
}

/// Parses a record from one line. `topic` takes precedence over the one in the line.
/// Also returns the line's notes on the schemas of key and value.
pub fn read(line: &[u8], topic: Option<&Arc<str>>) -> Result<(NewRecord, LineNotes), String> {
    let mut line: In =
        serde_json::from_slice(line).map_err(|error| match line.trim_ascii_start().first() {
            Some(b'[') => {
                "it begins a JSON array: write one record per line, for example with `jq -c '.[]'`".to_owned()
            }
            _ => error.to_string(),
        })?;

    let topic = match (topic, &line.topic) {
        (Some(topic), _) => Arc::clone(topic),
        (None, Some(topic)) => topic.as_str().into(),
        (None, None) => {
            return Err("no topic: add `topic` to the line, or name one on the command line".to_owned());
        }
    };
    let mut value = line.value.ok_or("`value` is missing; use null for a tombstone")?;
    let timestamp_ms = line.timestamp.map(|timestamp| timestamp.0);
    if let Some(timestamp) = timestamp_ms.filter(|timestamp| *timestamp < 0) {
        return Err(format!("the timestamp {timestamp} is before 1970"));
    }

    let bytes = |data: DataIn| Bytes::from(data.0);
    let header = |header: HeaderIn| Header { key: bytes(header.key), value: header.value.map(bytes) };
    let take_mark = |data: &mut Option<DataIn>| data.as_mut()?.1.take();
    let notes = LineNotes {
        schemas: Fields { key: take_mark(&mut line.key), value: take_mark(&mut value) },
        source_topic: line.topic.filter(|source| **source != *topic).map(String::into_boxed_str),
        was_consumed: line.offset.is_some(),
        is_uncommitted: line.transaction.is_some(),
    };
    let record = NewRecord {
        topic,
        partition: line.partition.map(|id| PartitionId(id.0)),
        key: line.key.map(bytes),
        value: value.map(bytes),
        headers: line.headers.0.into_iter().map(header).collect(),
        timestamp_ms,
    };
    Ok((record, notes))
}

/// Returns true for a line as `kr consume -J` or `kcat -J` prints it. Other JSON lacks the type of the timestamp.
pub(crate) fn is_line(data: &[u8]) -> bool {
    let has = |name: &str| memchr::memmem::find(data, name.as_bytes()).is_some();
    data.starts_with(br#"{"topic":"#)
        && (has(r#""timestamp_type":"#) || has(r#""tstype":"#))
        && read(data, None).is_ok()
}

#[cfg(test)]
mod tests {
    use kr_client::{BatchFacts, ConsumedRecord};
    use kr_wire::ids::Offset;
    use proptest::prelude::*;

    use super::*;

    fn bytes() -> impl Strategy<Value = Option<Bytes>> {
        let any = prop_oneof![
            prop::collection::vec(any::<u8>(), 0..40),
            any::<String>().prop_map(String::into_bytes),
            r#" ?\{"a" ?: ?\[[0-9]{1,20}, ?"\\u001b", null, 1\.50\]\} ?"#.prop_map(String::into_bytes),
            r#"\{"(json|base64|jsno)":(null|"YQ==")(,"(error|schema|id)":"x")?\}|null|true|7"#
                .prop_map(String::into_bytes),
        ];
        prop::option::of(any.prop_map(Bytes::from))
    }

    proptest! {
        /// `kr produce -J` reads the output of `kr consume -J`, with repeated headers in order.
        #[test]
        fn json_line_round_trip_preserves_every_byte(
            key in bytes(),
            value in bytes(),
            headers in prop::collection::vec((bytes(), bytes()), 0..3),
            timestamp in prop::option::of(0i64..=i64::MAX),
            embeds_json in any::<bool>(),
        ) {
            let headers: Vec<Header> = headers
                .into_iter()
                .map(|(key, value)| Header { key: key.unwrap_or_default(), value })
                .collect();
            let record = ConsumedRecord {
                topic: "t".into(),
                partition: PartitionId(3),
                offset: Offset(9),
                timestamp_ms: timestamp,
                batch: BatchFacts::default(),
                key: key.clone(),
                value: value.clone(),
                headers: headers.clone(),
            };
            let line = written(&record, JsonStyle { embeds_json, ..JsonStyle::default() });
            prop_assert_eq!(line.iter().filter(|byte| **byte == b'\n').count(), 1);
            let text = std::str::from_utf8(&line).unwrap();
            prop_assert!(!text.trim_end_matches('\n').contains(is_unsafe), "{}", text);
            let (back, _) = read(&line, None).unwrap();
            let expected = NewRecord {
                topic: "t".into(),
                partition: Some(PartitionId(3)),
                key,
                value,
                headers,
                timestamp_ms: timestamp,
            };
            prop_assert_eq!(back, expected);
        }
    }

    fn written(record: &ConsumedRecord, style: JsonStyle) -> Vec<u8> {
        let mut line = Vec::new();
        write(&mut line, &record.borrow(), &DecodedRecord::default(), style).unwrap();
        line
    }

    fn line_of(value: &'static [u8], style: JsonStyle) -> String {
        let record = ConsumedRecord {
            topic: "t".into(),
            partition: PartitionId(0),
            offset: Offset(0),
            timestamp_ms: Some(1),
            batch: BatchFacts::default(),
            key: Some(Bytes::from_static(b"k")),
            value: Some(Bytes::from_static(value)),
            headers: Vec::new(),
        };
        String::from_utf8(written(&record, style)).unwrap()
    }

    #[test]
    fn json_writes_bytes_as_text_or_base64() {
        let binary = line_of(b"ab\xff", JsonStyle::default());
        assert!(binary.contains(r#""value":{"base64":"YWL/"}"#), "{binary}");
        let text = line_of("aä\u{202e}".as_bytes(), JsonStyle::default());
        assert!(text.contains("\"value\":\"aä\\u202e\""), "{text}");
    }

    #[test]
    fn json_values_are_embedded_unchanged() {
        let style = JsonStyle { embeds_json: true, ..JsonStyle::default() };
        assert!(line_of(br#"{"a": 1.50}"#, style).contains(r#""value":{"json":{"a": 1.50}},"#));
        assert!(line_of(b"not json", style).contains(r#""value":"not json","#));
        assert!(
            line_of(b"[1,\n2]", style).contains(r#""value":"[1,\n2]","#),
            "JSON with line breaks is not embedded"
        );
    }

    #[test]
    fn json_of_kcat_is_accepted() {
        let line = r#"{"topic":"pv","partition":0,"offset":1,"tstype":"create","ts":5,"broker":1,"headers":["a","1","b",null],"key":"k","payload":"v"}"#;
        let (record, _) = read(line.as_bytes(), None).unwrap();
        assert_eq!((record.value.as_deref(), record.timestamp_ms), (Some(&b"v"[..]), Some(5)));
        let header = |key: &'static str, value: Option<&'static str>| Header {
            key: Bytes::from_static(key.as_bytes()),
            value: value.map(|value| Bytes::from_static(value.as_bytes())),
        };
        assert_eq!(record.headers, [header("a", Some("1")), header("b", None)]);
        assert!(read(br#"{"topic":"t","value":"v","headers":["a"]}"#, None).is_err());
    }

    #[test]
    fn line_without_value_is_not_read_as_a_tombstone() {
        let line = line_of(b"v", JsonStyle { no_value: true, ..JsonStyle::default() });
        assert!(line.contains(r#""key":"k","headers""#), "{line}");
        assert_eq!(read(line.as_bytes(), None).unwrap_err(), "`value` is missing; use null for a tombstone");
        let line = line_of(b"v", JsonStyle { headers_only: true, ..JsonStyle::default() });
        assert!(!line.contains("key\":\"k") && line.contains("headers"), "{line}");
    }

    #[test]
    fn invalid_lines_are_explained() {
        for (line, why) in [
            (r#"{"value":"x"}"#, "no topic: add `topic` to the line, or name one on the command line"),
            (r#"{"topic":"t","valeu":"x"}"#, "unknown field `valeu`"),
            (r#"{"topic":"t","value":{"base64":"*"}}"#, "`base64` is invalid"),
            ("[", "it begins a JSON array: write one record per line"),
        ] {
            let error = read(line.as_bytes(), None).unwrap_err();
            assert!(error.starts_with(why), "{error}");
        }
    }
}
