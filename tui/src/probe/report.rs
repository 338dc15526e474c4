//! Report of the probe, which the Lab shows.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_with::As;

use crate::snapshot::Time;
use crate::stored_as::Micros;

use super::ledger::Counts;
use super::pulse::Pause;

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
}
