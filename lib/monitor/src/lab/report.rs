//! Report of the probe, which the Lab shows.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_with::As;

use crate::snapshot::Time;
use crate::stored_as::Micros;

/// Report of the probe.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// Time of the report.
    pub as_of: Time,
    /// Results of the records.
    pub counts: Counts,
    /// Median latency of acknowledgements.
    #[serde(with = "As::<Option<Micros>>")]
    pub median: Option<Duration>,
    /// 99th percentile of the latency.
    #[serde(with = "As::<Option<Micros>>")]
    pub p99: Option<Duration>,
    /// Pauses between acknowledgements, oldest first.
    pub write_pauses: Vec<Pause>,
    /// Longest pause between acknowledgements.
    pub longest_write: Option<Pause>,
    /// Longest pause between records that were read.
    pub longest_read: Option<Pause>,
    /// Number of acknowledgements in each of the last seconds, newest last.
    pub per_second: Vec<u32>,
    /// Last error.
    pub error: Option<Arc<str>>,
    /// Time of the last acknowledgement.
    #[serde(skip)]
    pub acknowledged_at: Option<Time>,
    /// Time before which every acknowledged record has been read or counted as lost.
    #[serde(skip)]
    pub checked_until: Time,
}

/// Number of records in each state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    /// Records passed to the producer.
    pub sent: u64,
    /// Records that were acknowledged.
    pub acknowledged: u64,
    /// Records that the producer gave up. They may have been written nevertheless.
    pub failed: u64,
    /// Records read, each counted once.
    pub read: u64,
    /// Acknowledged records that are missing in the log.
    pub lost: u64,
    /// Records read more than once.
    pub duplicated: u64,
    /// Records read after one that was sent later.
    pub reordered: u64,
}

/// Time without the expected events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pause {
    /// Start of the pause.
    pub since: Time,
    /// Length, up to now if the pause has not ended.
    #[serde(with = "As::<Micros>")]
    pub span: Duration,
    /// True if the pause has not ended.
    pub is_open: bool,
}
