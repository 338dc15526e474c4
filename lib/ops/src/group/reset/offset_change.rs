//! Change of the committed offset of one partition.

use kr_client::admin::TopicPartition;
use kr_wire::ids::PartitionId;
use schemars::JsonSchema;
use serde::Serialize;

/// Change in one partition of one group. Record counts are upper bounds, because offsets may have gaps.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct OffsetChange {
    pub group: String,
    pub topic: String,
    pub partition: i32,
    /// Committed offset before; null if there was none.
    pub current: Option<i64>,
    /// New committed offset.
    pub new: i64,
    /// Requested offset, if it was outside the log and `new` is the nearest valid one.
    pub out_of_range: Option<i64>,
    /// The first offset of the log.
    pub start: i64,
    /// The high watermark.
    pub end: i64,
    /// Records that are read again; null when nothing was committed, or if a share group has acknowledged later ones.
    pub read_again: Option<i64>,
    /// Records that are skipped; null when nothing was committed.
    pub skipped: Option<i64>,
    /// Timestamp of the record the group was about to read, milliseconds since 1970; null without one.
    pub current_record_ms: Option<i64>,
    /// Timestamp of the record that the group reads next, milliseconds since 1970; null at the end of the log.
    pub new_record_ms: Option<i64>,
    /// True if it was read back after the change; null when nothing was changed.
    pub verified: Option<bool>,
    /// True if a share group may get acknowledged records again.
    #[serde(skip)]
    pub redelivers: bool,
}

impl OffsetChange {
    /// Returns the name of the partition.
    pub fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }

    /// Returns the partition.
    pub fn topic_partition(&self) -> TopicPartition {
        TopicPartition::new(self.topic.as_str(), PartitionId(self.partition))
    }
}
