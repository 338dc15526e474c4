//! Decodes records of Kafka's internal topics: `__consumer_offsets`, `__transaction_state`, `__share_group_state` and
//! `__cluster_metadata`.
//!
//! A record that cannot be decoded is shown as bytes with the reason. Formats change, and missing records in the output
//! would be worse.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use jiff::Timestamp;
use kr_client::RecordRef;
use kr_client::options::secret::shown_config;
use kr_wire::display_value::DisplayValue;
use kr_wire::group_records::GroupRecord;
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::share_records::ShareRecord;
use kr_wire::txn_records::TxnRecord;
use serde_json::{Map, Value, json};

use kr_text::escape::escape;
use kr_text::json;

/// Topics whose records can be decoded.
pub const TOPICS: [&str; 4] =
    ["__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata"];

/// Decoded content of a record.
#[derive(Debug, PartialEq)]
struct Decoded {
    /// Name of the record type, if known.
    name: Option<&'static str>,
    key: Value,
    value: Value,
    /// Reason why the record could not be decoded.
    error: Option<String>,
}

/// Formats a record as a line of JSON.
pub fn json(record: &RecordRef<'_>) -> serde_json::Result<Vec<u8>> {
    let Decoded { name, key, value, error } = decode(record);
    let mut line = json!({
        "topic": &**record.topic,
        "partition": record.partition.0,
        "offset": record.offset.0,
        "timestamp": record.timestamp_ms,
        "type": name,
        "key": key,
        "value": value,
    });

    if let (Some(error), Some(fields)) = (error, line.as_object_mut()) {
        fields.insert("error".to_owned(), error.into());
    }
    json::line(&line)
}

/// Returns key and value of a record of an internal topic as JSON, with the record type in the key. Returns `None` for
/// other records.
pub(crate) fn fields(record: &RecordRef<'_>) -> Option<(Value, Value)> {
    if !TOPICS.contains(&&**record.topic) {
        return None;
    }
    let Decoded { name, key, value, .. } = decode(record);
    let mut typed = Map::from_iter([("type".to_owned(), name?.into())]);
    if let Value::Object(fields) = key {
        typed.extend(fields);
    }
    Some((Value::Object(typed), value))
}

/// Formats a record as a line of text: partition, offset, time, type, key and value.
pub fn text(record: &RecordRef<'_>) -> String {
    let Decoded { name, key, value, error } = decode(record);
    let time = record.timestamp_ms.and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let time = time.map_or_else(|| "-".to_owned(), |time| time.to_string());
    let name = name.unwrap_or("?");
    let value = if value.is_null() { "(deleted)".to_owned() } else { pairs(&value) };
    let error = error.map(|error| format!("  ({error})")).unwrap_or_default();
    let position = format!("{}/{}", record.partition, record.offset);
    let line = format!("{position:<10} {time:<24} {name}  {}  {value}{error}", pairs(&key));
    format!("{}\n", escape(&line))
}

/// Formats fields as `a=1 b="text" c=[..]`.
pub fn pairs(value: &Value) -> String {
    match value {
        Value::Object(fields) => {
            fields.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" ")
        }
        Value::Null => String::new(),
        other => other.to_string(),
    }
}

/// Decodes a record in the format of its topic. If that fails, returns its bytes with the reason.
fn decode(record: &RecordRef<'_>) -> Decoded {
    let raw = |error: String| Decoded {
        name: None,
        key: bytes(record.key),
        value: bytes(record.value),
        error: Some(error),
    };

    let found = match &**record.topic {
        "__cluster_metadata" => {
            let decoded = MetadataRecord::decode(record.value.unwrap_or_default());
            decoded.map(|(record, _)| Some((record.name(), Value::Null, tree(without_secret(record).show()))))
        }
        topic => {
            let Some(key) = record.key else { return raw("the record has no key".to_owned()) };
            let as_json = |name, (key, value): (DisplayValue, DisplayValue)| (name, tree(key), tree(value));
            match topic {
                "__consumer_offsets" => GroupRecord::decode(key, record.value)
                    .map(|record| record.map(|record| as_json(record.name(), record.show()))),
                "__transaction_state" => TxnRecord::decode(key, record.value)
                    .map(|record| record.map(|record| as_json(record.name(), record.show()))),
                "__share_group_state" => ShareRecord::decode(key, record.value)
                    .map(|record| record.map(|record| as_json(record.name(), record.show()))),
                _ => return raw("this topic does not contain Kafka's internal records".to_owned()),
            }
        }
    };

    match found {
        Ok(Some((name, key, value))) => Decoded { name: Some(name), key, value, error: None },
        Ok(None) => raw("unknown record type".to_owned()),
        Err(error) => raw(error.to_string()),
    }
}

fn without_secret(mut record: MetadataRecord) -> MetadataRecord {
    if let MetadataRecord::Config(config) = &mut record {
        config.value = shown_config(config).map(str::to_owned);
    }
    record
}

fn tree(shown: DisplayValue) -> Value {
    match shown {
        DisplayValue::Null => Value::Null,
        DisplayValue::Bool(value) => value.into(),
        DisplayValue::Integer(value) => value.into(),
        DisplayValue::Float(value) => value.into(),
        DisplayValue::Text(text) => text.into(),
        DisplayValue::Bytes(content) => bytes(Some(&content)),
        DisplayValue::List(values) => values.into_iter().map(tree).collect(),
        DisplayValue::Struct(fields) => {
            let fields = fields.into_iter().map(|(name, value)| (name.to_owned(), tree(value)));
            Value::Object(fields.collect::<Map<_, _>>())
        }
    }
}

fn bytes(bytes: Option<&[u8]>) -> Value {
    bytes.map_or(Value::Null, |bytes| json!({ "base64": STANDARD.encode(bytes) }))
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use kr_client::{BatchFacts, ConsumedRecord};
    use kr_wire::group_records::{OffsetCommitKey, OffsetCommitValue};
    use kr_wire::ids::{Offset, PartitionId};

    use super::*;

    fn record(topic: &str, key: Option<Vec<u8>>, value: Option<Vec<u8>>) -> ConsumedRecord {
        ConsumedRecord {
            topic: topic.into(),
            partition: PartitionId(3),
            offset: Offset(7),
            timestamp_ms: Some(0),
            batch: BatchFacts::default(),
            key: key.map(Bytes::from),
            value: value.map(Bytes::from),
            headers: Vec::new(),
        }
    }

    fn line(record: &ConsumedRecord) -> Value {
        serde_json::from_slice(&json(&record.borrow()).unwrap()).unwrap()
    }

    #[test]
    fn committed_offset_is_decoded() {
        let key = OffsetCommitKey { group: "g".into(), topic: "t".into(), partition: PartitionId(2) };
        let value = OffsetCommitValue { offset: Offset(5), commit_timestamp: 9, ..Default::default() };
        let (key, value) = GroupRecord::OffsetCommit(key, Some(value)).encode();
        let line = line(&record("__consumer_offsets", Some(key.clone()), value));
        assert_eq!(line["type"], "OffsetCommit");
        assert_eq!(line["key"], json!({"group": "g", "topic": "t", "partition": 2}));
        assert_eq!((&line["value"]["offset"], &line["value"]["leader_epoch"]), (&json!(5), &Value::Null));
        let tombstone = text(&record("__consumer_offsets", Some(key), None).borrow());
        assert_eq!(
            tombstone,
            "3/7        1970-01-01T00:00:00Z     OffsetCommit  group=\"g\" topic=\"t\" partition=2  (deleted)\n"
        );
    }

    #[test]
    fn every_record_of_every_topic_is_decoded() {
        for (key, value) in GroupRecord::one_of_each().iter().map(GroupRecord::encode) {
            assert!(line(&record("__consumer_offsets", Some(key), value))["type"].is_string());
        }
        for (key, value) in TxnRecord::one_of_each().iter().map(|record| record.encode_at(1)) {
            assert!(line(&record("__transaction_state", Some(key), value))["type"].is_string());
        }
        for (key, value) in ShareRecord::one_of_each().iter().map(ShareRecord::encode) {
            assert!(line(&record("__share_group_state", Some(key), value))["type"].is_string());
        }
        for metadata in MetadataRecord::one_of_each() {
            let line = line(&record("__cluster_metadata", None, Some(metadata.encode(0))));
            assert_eq!(line["type"], metadata.name());
        }
    }

    #[test]
    fn unknown_record_is_shown_with_the_reason() {
        let line = line(&record("__consumer_offsets", Some(vec![0, 99]), Some(vec![1])));
        assert_eq!((&line["type"], &line["error"]), (&Value::Null, &json!("unknown record type")));
        assert_eq!(line["value"], json!({"base64": "AQ=="}));
    }
}
