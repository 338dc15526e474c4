//! Limits for all files of a command together, so that short files cannot stand for more than fits into memory.

use kr_text::document::COLLECTION_VALUES;
use serde_json::Value;

/// Maximum size of the texts in bytes.
pub const TEXT_BYTES_MAX: usize = 64 << 20;

/// Number of mistakes after which the files are not read further.
pub(super) const MISTAKES_MAX: usize = 200;

/// Size that a value counts in addition to its text. No text without aliases has more values than bytes.
const VALUE_BYTES: usize = 16;

/// Resource that files use.
#[derive(Clone, Copy)]
pub(super) enum Limit {
    /// Bytes that YAML aliases add.
    AliasBytes,
    /// Bytes that default configs add to topics.
    DefaultBytes,
    /// Keys and values.
    Values,
    /// ACLs, after lists are expanded.
    Acls,
    /// Bytes of the names in these ACLs.
    AclBytes,
    /// Partitions of all topics.
    Partitions,
    /// Patterns of all scopes. Each is compared with each object.
    Patterns,
}

impl Limit {
    /// Returns the maximum, and the unit for a message.
    fn maximum(self) -> (usize, &'static str) {
        match self {
            Self::AliasBytes => (16 << 20, "bytes from aliases"),
            Self::DefaultBytes => (32 << 20, "bytes from defaults"),
            Self::Values => (2_000_000, "keys and values"),
            Self::Acls => (250_000, "ACLs"),
            Self::AclBytes => (32 << 20, "bytes of names in ACLs"),
            Self::Partitions => (2_000_000, "partitions"),
            Self::Patterns => (10_000, "patterns in scopes"),
        }
    }
}

/// Amounts that the files have used so far.
#[derive(Default)]
pub(super) struct Budget {
    used: [usize; 7],
    /// True after a limit was exceeded. Nothing more is read then.
    pub(super) is_exceeded: bool,
}

impl Budget {
    /// Adds an amount. Returns the message of an error if the sum exceeds the limit.
    pub(super) fn spend(&mut self, limit: Limit, amount: usize) -> Result<(), String> {
        let (maximum, unit) = limit.maximum();
        let used = &mut self.used[limit as usize];
        *used = used.saturating_add(amount);
        if *used <= maximum {
            return Ok(());
        }
        self.is_exceeded = true;
        Err(format!("the files stand for more than {maximum} {unit}"))
    }
}

/// Returns the size of the documents beyond what their text could hold without aliases.
pub(super) fn alias_bytes(text: &str, documents: &[Value]) -> usize {
    documents.iter().map(size).sum::<usize>().saturating_sub(text.len() * VALUE_BYTES)
}

/// Returns the number of keys and values, counted as for a single file.
pub(super) fn values(value: &Value) -> usize {
    match value {
        Value::Array(list) => COLLECTION_VALUES + list.iter().map(values).sum::<usize>(),
        Value::Object(mapping) => {
            COLLECTION_VALUES + mapping.len() + mapping.values().map(values).sum::<usize>()
        }
        _ => 1,
    }
}

/// Returns the approximate size of a value in memory.
pub(super) fn size(value: &Value) -> usize {
    let content = match value {
        Value::String(text) => text.len(),
        Value::Array(list) => list.iter().map(size).sum(),
        Value::Object(mapping) => mapping.iter().map(|(key, value)| key.len() + size(value)).sum(),
        _ => 0,
    };
    VALUE_BYTES + content
}
