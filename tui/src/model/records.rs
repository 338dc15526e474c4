//! Page of a partition's records. They are displayed but never recorded.

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_wire::ids::Offset;

use crate::snapshot::{Known, Time};

/// Displayed record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DisplayedRecord {
    /// Offset.
    pub offset: Offset,
    /// Timestamp.
    pub at: Option<Time>,
    /// Start of the key; absent if the key is null.
    pub key: Option<Arc<str>>,
    /// Start of the value; absent if the value is null.
    pub value: Option<Arc<str>>,
    /// Size of the whole value in bytes.
    pub value_bytes: usize,
    /// Number of headers.
    pub headers: usize,
}

/// Consecutive records of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Records {
    /// Partition.
    pub topic_partition: TopicPartition,
    /// Log start offset.
    pub start: Option<Offset>,
    /// Log end offset.
    pub end: Option<Offset>,
    /// Records in order, or the reason why they cannot be read.
    pub records: Known<Vec<DisplayedRecord>>,
}
