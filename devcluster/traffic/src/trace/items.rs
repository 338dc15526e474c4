//! Objects of a message as JSON, each with the topic, partition, group or other resource that it belongs to.
//!
//! Kafka's messages use a few field names for these, so one walk serves all APIs.

use serde_json::{Map, Value};

/// Fields that name a resource, the best one first.
const NAME_FIELDS: [&str; 10] = [
    "name",
    "topic",
    "topic_name",
    "resource_name",
    "group_id",
    "transactional_id",
    "key",
    "user",
    "entity_name",
    "topic_id",
];
const PARTITION_FIELDS: [&str; 3] = ["partition_index", "index", "partition"];

/// Object in a message.
#[derive(Clone, Copy, Debug)]
pub(super) struct MessageItem<'a> {
    pub(super) fields: &'a Map<String, Value>,
    /// Name of the object or of the closest one around it.
    pub(super) name: Option<&'a str>,
    pub(super) partition: Option<i64>,
    /// Number of objects around it.
    pub(super) depth: usize,
}

impl<'a> MessageItem<'a> {
    /// Returns the name with the partition, such as `orders-0`.
    pub(super) fn label(&self) -> Option<String> {
        let name = self.name?;
        Some(self.partition.map_or_else(|| name.to_owned(), |partition| format!("{name}-{partition}")))
    }

    /// Returns a text field unless it is empty.
    pub(super) fn text(&self, field: &str) -> Option<&'a str> {
        self.fields.get(field)?.as_str().filter(|text| !text.is_empty())
    }

    pub(super) fn number(&self, field: &str) -> Option<i64> {
        self.fields.get(field)?.as_i64()
    }
}

/// Returns all objects of a message in their order, without record batches.
pub(super) fn items(message: &Value) -> Vec<MessageItem<'_>> {
    let mut items = Vec::new();
    collect(message, None, &mut items);
    items
}

fn collect<'a>(value: &'a Value, outer: Option<MessageItem<'a>>, items: &mut Vec<MessageItem<'a>>) {
    match value {
        Value::Array(values) => values.iter().for_each(|value| collect(value, outer, items)),
        Value::Object(fields) => {
            let depth = outer.map_or(0, |outer| outer.depth + 1);
            let mut item = MessageItem { fields, name: None, partition: None, depth };
            item.name =
                NAME_FIELDS.iter().find_map(|field| item.text(field)).or(outer.and_then(|outer| outer.name));
            item.partition = PARTITION_FIELDS.iter().find_map(|field| item.number(field));
            items.push(item);
            for (_, inner) in fields.iter().filter(|(name, _)| *name != "records") {
                collect(inner, Some(item), items);
            }
        }
        _ => {}
    }
}
