//! Messages as JSON without credentials.
//!
//! Everything that can hold a secret is hidden unless this file names it as harmless, so a new API or field is safe:
//!
//! - Bytes are hidden, except records on a broker's listener and the subscriptions and assignments of consumers. This
//!   covers SASL messages, SCRAM salts and passwords, token HMACs, envelopes, and the metadata log with its snapshots.
//! - A text in a field `value` is hidden, except that of a known config which is not a password.
//! - Error messages are hidden if the request had a hidden value, which they might quote.

use std::collections::BTreeMap;

use kr_client::consumer_protocol::{decode_assignment, decode_subscription};
use kr_kafka::secrets::is_secret_config;
use kr_wire::display_value::DisplayValue;
use kr_wire::ids::{TopicId, parse_uuid_text};
use serde_json::{Map, Value, json};

use super::records::RecordBudget;

/// Replacement of a value that may be a credential.
pub(super) const HIDDEN: &str = "[hidden]";

/// Converter for a request and then its response.
pub(super) struct Redactor<'a> {
    topic_names: &'a BTreeMap<TopicId, String>,
    /// `None` if records are hidden. Those on the listener of a controller are metadata, which contains credentials.
    records: Option<RecordBudget>,
    has_hidden_value: bool,
}

impl<'a> Redactor<'a> {
    pub(super) fn new(
        topic_names: &'a BTreeMap<TopicId, String>,
        is_broker: bool,
        with_records: bool,
    ) -> Self {
        Self {
            topic_names,
            records: is_broker.then(|| RecordBudget::new(with_records)),
            has_hidden_value: false,
        }
    }

    /// Converts a message.
    pub(super) fn json(&mut self, tree: DisplayValue) -> Value {
        match tree {
            DisplayValue::Null => Value::Null,
            DisplayValue::Bool(value) => value.into(),
            DisplayValue::Integer(value) => value.into(),
            DisplayValue::Float(value) => value.into(),
            DisplayValue::Text(text) => text.into(),
            DisplayValue::Bytes(_) => HIDDEN.into(),
            DisplayValue::List(values) => values.into_iter().map(|value| self.json(value)).collect(),
            DisplayValue::Struct(fields) => self.object(fields).into(),
        }
    }

    fn object(&mut self, fields: Vec<(&'static str, DisplayValue)>) -> Map<String, Value> {
        let mut object = Map::new();
        for (name, value) in fields {
            let value = match (name, value) {
                ("records", DisplayValue::Bytes(bytes)) => {
                    self.records.as_mut().map_or_else(|| HIDDEN.into(), |budget| budget.json(&bytes))
                }
                ("metadata" | "member_metadata", DisplayValue::Bytes(bytes)) => subscription(&bytes),
                ("assignment" | "member_assignment", DisplayValue::Bytes(bytes)) => assignment(&bytes),
                ("value", DisplayValue::Text(text)) if is_secret_config(config_name(&object), &text) => {
                    self.has_hidden_value = true;
                    HIDDEN.into()
                }
                ("error_message", DisplayValue::Text(text)) if self.has_hidden_value && !text.is_empty() => {
                    HIDDEN.into()
                }
                (_, value) => self.json(value),
            };

            let topic = if name == "topic_id" { self.topic_name(&value) } else { None };
            object.insert(name.to_owned(), value);
            if let Some(topic) = topic
                && !object.contains_key("name")
            {
                object.insert("topic_name".to_owned(), topic.into());
            }
        }
        object
    }

    fn topic_name(&self, id: &Value) -> Option<&'a str> {
        self.topic_names.get(&TopicId(parse_uuid_text(id.as_str()?)?)).map(String::as_str)
    }
}

fn config_name(object: &Map<String, Value>) -> &str {
    object.get("name").and_then(Value::as_str).unwrap_or_default()
}

/// Returns the topics of a subscription. The data of other protocols, such as that of Kafka Connect, is hidden.
fn subscription(bytes: &[u8]) -> Value {
    decode_subscription(bytes).map_or_else(|_| HIDDEN.into(), |topics| json!({ "topics": topics }))
}

/// Returns the partitions of an assignment, likewise.
fn assignment(bytes: &[u8]) -> Value {
    let Ok(partitions) = decode_assignment(bytes) else { return HIDDEN.into() };
    let topics = partitions.chunk_by(|a, b| a.topic == b.topic).map(|same| {
        let indexes: Vec<i32> = same.iter().map(|partition| partition.partition.0).collect();
        json!({ "topic": &*same[0].topic, "partitions": indexes })
    });
    json!({ "topic_partitions": topics.collect::<Vec<_>>() })
}
