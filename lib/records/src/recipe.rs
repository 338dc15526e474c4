//! Converts input to records, using the options for all records and the fields of each one.

use std::path::Path;
use std::sync::Arc;

use bytes::{Buf, Bytes};
use kr_client::{Header, NewRecord};
use kr_wire::ids::PartitionId;

use crate::console::LineSyntax;
use crate::delimiter::find;
use crate::format::read::Fields;
use crate::input::JsonLayout;
use crate::json::{self, LineNotes};
use crate::key_field::KeyField;

/// A field of the input that is not written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ignored {
    /// Partitions: the key selects the partition.
    Partition,
    /// Timestamps: records get the current time.
    Timestamp,
    /// Headers.
    Headers,
}

/// Part of the path of a file that is the key of its record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileKey {
    /// Name without the directory.
    Name,
    /// Name without the directory and the extension.
    Stem,
    /// Path as given.
    Path,
}

impl FileKey {
    /// Returns the key for a file.
    pub fn of(self, path: &Path) -> Option<Bytes> {
        let part = match self {
            Self::Name => path.file_name()?,
            Self::Stem => path.file_stem()?,
            Self::Path => path.as_os_str(),
        };
        Some(Bytes::copy_from_slice(part.as_encoded_bytes()))
    }
}

/// Rules that turn input into records.
#[derive(Clone, Debug, Default)]
pub struct Recipe {
    /// Topic of all records.
    pub topic: Option<Arc<str>>,
    /// Key of records without their own.
    pub key: Option<Bytes>,
    /// Part of the path of each file that replaces `key`.
    pub file_key: Option<FileKey>,
    /// Field of each value that replaces the key.
    pub key_field: Option<KeyField>,
    /// Delimiter between key and value.
    pub key_delimiter: Option<Vec<u8>>,
    /// Syntax of Kafka's console producer, which replaces `key_delimiter`.
    pub line_syntax: Option<LineSyntax>,
    /// Headers that are appended to those of each record.
    pub headers: Vec<Header>,
    /// Partition of all records.
    pub partition: Option<PartitionId>,
    /// Timestamp of all records in milliseconds since 1970.
    pub timestamp_ms: Option<i64>,
    /// True if empty keys and values are null.
    pub empty_is_null: bool,
    /// True if the input is JSON.
    pub is_json: bool,
    /// Input fields to ignore.
    pub ignored: Vec<Ignored>,
    /// True if values are encoded with a schema, so that a blank line is not a value.
    pub encodes_values: bool,
    /// Forms of JSON in input that is split at line ends.
    pub json_layout: JsonLayout,
    /// True if the input is written unchanged.
    pub is_binary: bool,
    /// True to read lines as Kafka's console producer does: each is a record, and loses only the CR at its end.
    pub reads_like_kafka: bool,
    /// True if an empty line or file is not a record.
    pub skips_empty: bool,
}

impl Recipe {
    /// Creates rules that use the whole input as the value.
    #[cfg(test)]
    pub fn plain(topic: &str) -> Self {
        Self { topic: Some(topic.into()), ..Self::default() }
    }

    /// Returns true for a blank line that cannot be a record. Without -K, -J, --key-field and a schema, it is an empty value.
    pub fn skips(&self, line: &[u8]) -> bool {
        if self.reads_like_kafka || !line.trim_ascii().is_empty() {
            return false;
        }
        if self.is_json || self.key_field.is_some() || (self.skips_empty && line.is_empty()) {
            return true;
        }
        match (&self.line_syntax, &self.key_delimiter) {
            (Some(syntax), _) => syntax.fields(Bytes::copy_from_slice(line)).is_err(),
            (None, Some(delimiter)) => find(line, delimiter).is_none(),
            (None, None) => self.encodes_values && !self.empty_is_null,
        }
    }

    /// Converts a line or another piece of input to a record, with the notes of a JSON line.
    pub fn record(&self, mut line: Bytes) -> Result<(NewRecord, LineNotes), String> {
        if self.reads_like_kafka && line.ends_with(b"\r") {
            line.truncate(line.len() - 1);
        }
        if self.is_json {
            let (mut record, mut notes) = json::read(&line, self.topic.as_ref())?;
            self.finish(&mut record, &mut notes)?;
            return Ok((record, notes));
        }
        if let Some(syntax) = &self.line_syntax {
            return self.of_fields(syntax.fields(line)?);
        }

        let (key, value) = match &self.key_delimiter {
            None => (None, line),
            Some(delimiter) => {
                let at = find(&line, delimiter).ok_or_else(|| {
                    format!("it has no \"{}\" between key and value", delimiter.escape_ascii())
                })?;
                if !self.is_binary && is_within_json(&line, at) {
                    return Err(format!(
                        "its first \"{}\" is inside JSON: name another separator with -K, or use -J; --binary splits it there",
                        delimiter.escape_ascii()
                    ));
                }
                let key = line.split_to(at);
                line.advance(delimiter.len());
                (Some(key), line)
            }
        };
        self.of_fields(Fields { key, value: Some(value), ..Fields::default() })
    }

    /// Converts the fields of formatted input to a record.
    #[inline]
    pub fn of_fields(&self, fields: Fields) -> Result<(NewRecord, LineNotes), String> {
        let topic = match (&self.topic, fields.topic) {
            (Some(topic), _) => Arc::clone(topic),
            (None, Some(topic)) => topic.into(),
            (None, None) => return Err("name a topic: `kr produce TOPIC`".to_owned()),
        };
        let mut record = NewRecord {
            topic,
            partition: fields.partition.map(PartitionId),
            key: fields.key.or_else(|| self.key.clone()),
            value: fields.value,
            headers: fields.headers,
            timestamp_ms: fields.timestamp_ms,
        };
        let mut notes = LineNotes::default();
        self.finish(&mut record, &mut notes)?;
        Ok((record, notes))
    }

    /// Applies the options for all records, which override the input; headers are added.
    fn finish(&self, record: &mut NewRecord, notes: &mut LineNotes) -> Result<(), String> {
        if let Some(field) = &self.key_field {
            record.key = Some(field.key_of(record.value.as_deref())?);
            // The schema, and the partition of a consumed record, belong to the old key.
            notes.schemas.key = None;
            if notes.was_consumed {
                record.partition = None;
            }
        }

        for ignored in &self.ignored {
            match ignored {
                Ignored::Partition => record.partition = None,
                Ignored::Timestamp => record.timestamp_ms = None,
                Ignored::Headers => record.headers.clear(),
            }
        }
        record.headers.extend_from_slice(&self.headers);
        record.partition = self.partition.or(record.partition);
        record.timestamp_ms = self.timestamp_ms.or(record.timestamp_ms);
        if self.empty_is_null {
            record.key.take_if(|key| key.is_empty());
            record.value.take_if(|value| value.is_empty());
        }
        Ok(())
    }
}

/// Returns true if a line starts with a JSON object or array that ends after a position.
fn is_within_json(line: &[u8], position: usize) -> bool {
    if !matches!(line.trim_ascii_start(), [b'{' | b'[', ..]) {
        return false;
    }
    let mut values = serde_json::Deserializer::from_slice(line).into_iter::<serde::de::IgnoredAny>();
    matches!(values.next(), Some(Ok(_))) && values.byte_offset() > position
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_is_split_at_the_first_delimiter() {
        let recipe = Recipe { key_delimiter: Some(b":".to_vec()), ..Recipe::plain("t") };
        let (made, _) = recipe.record("k:v:w".into()).unwrap();
        assert_eq!((made.key.as_deref(), made.value.as_deref()), (Some(&b"k"[..]), Some(&b"v:w"[..])));
        assert!(recipe.record("no key".into()).is_err());
    }

    #[test]
    fn key_field_replaces_the_key_and_partition_of_a_consumed_record() {
        let recipe = Recipe { is_json: true, key_field: "id".parse().ok(), ..Recipe::plain("t") };
        let consumed =
            r#"{"partition":1,"offset":7,"key":{"json":1,"schema":{"id":3}},"value":"{\"id\":2}"}"#;
        let (made, notes) = recipe.record(consumed.into()).unwrap();
        assert_eq!((made.key.as_deref(), made.partition), (Some(&b"2"[..]), None));
        assert!(notes.schemas.key.is_none());

        let (made, _) = recipe.record(r#"{"partition":1,"value":{"id":2}}"#.into()).unwrap();
        assert_eq!(made.partition, Some(PartitionId(1)));
        assert!(recipe.record(r#"{"key":"k","value":null}"#.into()).unwrap_err().contains("tombstone"));
    }

    #[test]
    fn empty_values_are_null_only_on_request() {
        assert_eq!(Recipe::plain("t").record("".into()).unwrap().0.value.as_deref(), Some(&b""[..]));
        let recipe = Recipe { empty_is_null: true, key_delimiter: Some(b":".to_vec()), ..Recipe::plain("t") };
        let (made, _) = recipe.record(":".into()).unwrap();
        assert_eq!((made.key, made.value), (None, None));
    }

    #[test]
    fn options_for_all_records_override_the_input() {
        let line = br#"{"topic":"u","partition":1,"timestamp":5,"key":null,"value":"v","headers":[{"key":"a","value":"1"}]}"#;
        let header = |key: &'static str| Header { key: Bytes::from_static(key.as_bytes()), value: None };
        let recipe = Recipe {
            is_json: true,
            partition: Some(PartitionId(3)),
            headers: vec![header("b")],
            ..Recipe::plain("t")
        };
        let (made, _) = recipe.record(Bytes::from_static(line)).unwrap();
        assert_eq!((&*made.topic, made.partition, made.timestamp_ms), ("t", Some(PartitionId(3)), Some(5)));
        assert_eq!(made.headers.iter().map(|header| &*header.key).collect::<Vec<_>>(), [b"a", b"b"]);
        let ignored = vec![Ignored::Partition, Ignored::Timestamp, Ignored::Headers];
        let (made, _) =
            Recipe { is_json: true, ignored, ..Recipe::default() }.record(Bytes::from_static(line)).unwrap();
        assert_eq!(
            (&*made.topic, made.partition, made.timestamp_ms, made.headers.len()),
            ("u", None, None, 0)
        );
    }
}
