//! The alarms of a group, which a running view carries from one observation to the next. Pure.

use std::time::Duration;

use kr_client::admin::TopicPartition;

use super::finding::GroupFinding;

/// Time for which an alarm about retention outlasts its evidence. Consumers skip a gap within seconds, and alerting rules
/// commonly wait for a minute or more.
const RETENTION_ALARM_MS: i64 = 300_000;

/// Time for which the records of a group may wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Limit {
    /// The context has a `max_lag` for the group.
    Declared(Duration),
    /// The group has members. Sinks that write files often commit only every ten minutes.
    WithMembers,
    /// The group has lost its members after a long run.
    Stopped,
}

impl Limit {
    /// Returns the limit in milliseconds.
    pub fn ms(self) -> i64 {
        match self {
            Self::Declared(limit) => i64::try_from(limit.as_millis()).unwrap_or(i64::MAX),
            Self::WithMembers => 720_000,
            Self::Stopped => 120_000,
        }
    }
}

/// Alarm of a late group.
#[derive(Clone, Debug)]
pub(crate) struct LateAlarm {
    pub limit: Limit,
    pub raised_ms: i64,
    /// Partitions that were over the limit and have not been seen within it since, the longest wait first.
    pub partitions: Vec<TopicPartition>,
}

/// Alarms of a group.
#[derive(Clone, Debug, Default)]
pub struct GroupAlarms {
    pub(crate) late: Option<LateAlarm>,
    /// Findings about lost and expiring records, each with the last time at which it was true.
    pub(crate) retention: Vec<(GroupFinding, i64)>,
}

impl GroupAlarms {
    pub(crate) fn is_empty(&self) -> bool {
        self.late.is_none() && self.retention.is_empty()
    }

    /// Returns the alarms about retention that still count.
    pub(crate) fn recent_retention(&self, now_ms: i64) -> impl Iterator<Item = &(GroupFinding, i64)> {
        self.retention.iter().filter(move |(_, true_ms)| now_ms - true_ms < RETENTION_ALARM_MS)
    }
}
