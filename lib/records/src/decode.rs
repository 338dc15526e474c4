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
use kr_wire::control::{ControlRecord, Voter};
use kr_wire::display_value::{DisplayValue, ToDisplayValue};
use kr_wire::group_records::GroupRecord;
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::share_records::ShareRecord;
use kr_wire::txn_records::TxnRecord;
use serde_json::{Map, Value, json};

use kr_text::count::counted;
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

/// Formats records as lines of text, and folds each run of no-op records into one line. An idle controller writes two
/// of them per second.
#[derive(Debug, Default)]
pub struct TextLines {
    run: Option<NoOpRun>,
}

/// No-op records that follow each other in the output.
#[derive(Debug)]
struct NoOpRun {
    first_line: String,
    last: Offset,
    count: u64,
}

impl TextLines {
    /// Returns the lines that are complete with this record. Those of no-op records follow when their run ends.
    pub fn push(&mut self, record: &RecordRef<'_>) -> String {
        let decoded = decode(record);
        if decoded.name != Some(MetadataRecord::NoOp(Default::default()).name()) {
            return self.finish() + &text(record, decoded) + "\n";
        }

        let run = self.run.get_or_insert_with(|| NoOpRun {
            first_line: text(record, decoded),
            last: record.offset,
            count: 0,
        });
        run.last = record.offset;
        run.count += 1;
        String::new()
    }

    /// Returns the line of the no-op records that were pushed last, or an empty text.
    pub fn finish(&mut self) -> String {
        match self.run.take() {
            None => String::new(),
            Some(NoOpRun { first_line, count: 1, .. }) => first_line + "\n",
            Some(NoOpRun { first_line, last, count }) => {
                format!("{}  ({}, up to offset {last})\n", first_line.trim_end(), counted(count, "record"))
            }
        }
    }
}

/// Formats partition, offset, time, type, key and value of a record.
fn text(record: &RecordRef<'_>, Decoded { name, key, value, error }: Decoded) -> String {
    let time = record.timestamp_ms.and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let time = time.map_or_else(|| "-".to_owned(), |time| time.to_string());
    let name = name.unwrap_or("?");
    let value = if value.is_null() { "(deleted)".to_owned() } else { pairs(&value) };
    let error = error.map(|error| format!("  ({error})")).unwrap_or_default();

    let position = format!("{}/{}", record.partition, record.offset);
    let line = format!("{position:<10} {time:<24} {name}  {}  {value}{error}", pairs(&key));
    escape(&line).into_owned()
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
        _ if record.batch.attributes.is_control() => {
            let decoded = ControlRecord::decode(record.key, record.value);
            let shown = decoded.map(|control| quorum_record(&control, record.batch.leader_epoch));
            shown.map(|shown| shown.map(|(name, value)| (name, Value::Null, value)))
        }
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

/// Returns the name that Kafka gives a control record of the quorum, and its fields. `epoch` is that of its batch.
fn quorum_record(record: &ControlRecord, epoch: Option<LeaderEpoch>) -> Option<(&'static str, Value)> {
    let ids = |voters: &[Voter]| voters.iter().map(|voter| voter.voter_id.0).collect::<Vec<_>>();
    Some(match record {
        ControlRecord::LeaderChange(change) => {
            let fields = json!({
                "leader_id": change.leader_id.0,
                "leader_epoch": epoch.map(|epoch| epoch.0),
                "voters": ids(&change.voters),
                "granting_voters": ids(&change.granting_voters),
            });
            ("LeaderChange", fields)
        }
        ControlRecord::KraftVersion(version) => ("KRaftVersion", tree(version.show())),
        ControlRecord::KraftVoters(voters) => ("KRaftVoters", tree(voters.show())),
        ControlRecord::SnapshotHeader(_)
        | ControlRecord::SnapshotFooter(_)
        | ControlRecord::Abort(_)
        | ControlRecord::Commit(_) => return None,
    })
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
    use kr_wire::batch::Attributes;
    use kr_wire::control::LeaderChange;
    use kr_wire::group_records::{OffsetCommitKey, OffsetCommitValue};
    use kr_wire::ids::{NodeId, PartitionId};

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
        let tombstone = TextLines::default().push(&record("__consumer_offsets", Some(key), None).borrow());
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
    fn election_is_shown_with_its_epoch_and_voters() {
        let voters = |ids: &[i32]| ids.iter().map(|id| Voter { voter_id: NodeId(*id) }).collect();
        let change = LeaderChange {
            leader_id: NodeId(2),
            voters: voters(&[1, 2, 3]),
            granting_voters: voters(&[2, 3]),
        };
        let (key, value) = ControlRecord::LeaderChange(change).encode();
        let mut election = record("__cluster_metadata", Some(key), Some(value));
        let control_flag = 1 << 5;
        election.batch.attributes = Attributes(control_flag);
        election.batch.leader_epoch = Some(LeaderEpoch(5));

        let line = TextLines::default().push(&election.borrow());
        let wanted = "LeaderChange    leader_id=2 leader_epoch=5 voters=[1,2,3] granting_voters=[2,3]\n";
        assert!(line.ends_with(wanted), "{line}");
    }

    #[test]
    fn only_runs_of_no_op_records_are_folded() {
        let no_op = MetadataRecord::NoOp(Default::default());
        let topic = MetadataRecord::Topic(Default::default());

        let mut lines = TextLines::default();
        let mut text = String::new();
        for (offset, metadata) in (0..).zip([&no_op, &topic, &topic, &no_op, &no_op, &no_op]) {
            let record = record("__cluster_metadata", None, Some(metadata.encode(0)));
            text += &lines.push(&ConsumedRecord { offset: Offset(offset), ..record }.borrow());
        }
        text += &lines.finish();

        let lines: Vec<&str> = text.lines().map(str::trim_end).collect();
        assert_eq!(lines.len(), 4, "{text}");
        assert_eq!(lines[0], "3/0        1970-01-01T00:00:00Z     NoOpRecord");
        assert_eq!(lines[3], "3/3        1970-01-01T00:00:00Z     NoOpRecord  (3 records, up to offset 5)");
    }

    #[test]
    fn unknown_record_is_shown_with_the_reason() {
        let line = line(&record("__consumer_offsets", Some(vec![0, 99]), Some(vec![1])));
        assert_eq!((&line["type"], &line["error"]), (&Value::Null, &json!("unknown record type")));
        assert_eq!(line["value"], json!({"base64": "AQ=="}));
    }
}
