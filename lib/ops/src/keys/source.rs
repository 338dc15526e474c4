//! Decides if the record that a new one copies or corrects is outdated on a compacted topic. Does no I/O.
//!
//! A dead letter is current only while its original is the newest record of its key. Its headers cannot prove that alone:
//! they may be missing, and a copy of the topic has other offsets. So the value decides first.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use kr_client::ConsumedRecord;
use kr_wire::ids::{Offset, PartitionId};
use serde_json::value::RawValue;

use super::placement::Doubt;

/// Depth below which JSON is compared as text.
const DEPTH_MAX: usize = 16;

/// Record that a new one with the same key copies or corrects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeySource {
    /// Record of the target topic, at this offset of the new record's partition.
    Stored(Offset),
    /// Record of another topic.
    Letter(LetterFacts),
}

/// Evidence about the original of a dead letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LetterFacts {
    /// Result of [`hash_value`] for the value before any edit.
    pub(crate) value_hash: u64,
    /// Timestamp of the original, or else the later one of the failure.
    pub(crate) timestamp_ms: Option<i64>,
    /// Offset of the original in the target, according to the headers.
    pub(crate) offset: Option<Offset>,
    /// True if the headers place the original in another topic than the target.
    pub(crate) is_redirected: bool,
}

/// Returns a hash that stands for a value, so that a plan need not keep the values of its records.
pub(crate) fn hash_value(value: Option<&[u8]>) -> u64 {
    let mut hasher = DefaultHasher::new();
    match value.map(serde_json::from_slice::<&RawValue>) {
        Some(Ok(json)) => hash_json(json.get(), 0, &mut hasher),
        _ => value.hash(&mut hasher),
    }
    hasher.finish()
}

/// Ignores blanks, the order of members, and members that are null, because Spring and Quarkus can serialize a value
/// again. Numbers keep all their digits.
fn hash_json(json: &str, depth: usize, hasher: &mut DefaultHasher) {
    let opening = json.chars().next().filter(|_| depth < DEPTH_MAX);
    opening.hash(hasher);
    if opening == Some('{')
        && let Ok(mut members) = serde_json::from_str::<BTreeMap<String, &RawValue>>(json)
    {
        members.retain(|_, value| value.get() != "null");
        members.len().hash(hasher);
        for (name, value) in members {
            name.hash(hasher);
            hash_json(value.get(), depth + 1, hasher);
        }
    } else if opening == Some('[')
        && let Ok(items) = serde_json::from_str::<Vec<&RawValue>>(json)
    {
        items.len().hash(hasher);
        items.iter().for_each(|item| hash_json(item.get(), depth + 1, hasher));
    } else {
        json.hash(hasher);
    }
}

impl KeySource {
    /// Compares the source, which was in `partition` if that is known, with the `newest` record of its key.
    pub(super) fn compare(self, partition: Option<PartitionId>, newest: &ConsumedRecord) -> Option<Doubt> {
        let is_same_partition = partition == Some(newest.partition);
        let is_known_newer = match self {
            Self::Stored(offset) if is_same_partition && offset >= newest.offset => return None,
            Self::Stored(_) => true,
            Self::Letter(letter) => {
                let offset = letter.offset.filter(|_| is_same_partition);
                let is_after_letter =
                    letter.timestamp_ms.is_some() && newest.timestamp_ms > letter.timestamp_ms;
                // After a copy, another version of the key can have the offset of the original.
                let is_named_record = offset == Some(newest.offset)
                    && newest.timestamp_ms == letter.timestamp_ms
                    && newest.value.is_some();
                if is_named_record || hash_value(newest.value.as_deref()) == letter.value_hash {
                    return None;
                }
                is_after_letter || offset.is_some_and(|offset| offset < newest.offset)
            }
        };

        Some(match newest.value {
            None => Doubt::Deleted(newest.partition, newest.offset),
            Some(_) if is_known_newer => Doubt::Outdated(newest.partition, newest.offset),
            Some(_) => Doubt::OtherValue(newest.partition, newest.offset),
        })
    }

    /// Returns true for a dead letter whose original may have been in the target.
    pub(super) fn expects_original(self) -> bool {
        matches!(self, Self::Letter(letter) if !letter.is_redirected)
    }
}
