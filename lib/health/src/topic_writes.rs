//! Changes of the configs of topics, and the writes around them. Pure.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// Size below which a limit rejects batches of producers with default settings.
const PRODUCED_BATCH_BYTES_MAX: i64 = 1_000_000;
/// Default of `message.timestamp.after.max.ms` since Kafka 4.0.
const DEFAULT_AHEAD_MAX_MS: i64 = 3_600_000;

/// Time in which a change reaches all brokers, including the difference between the clocks of producers and controllers.
const PROPAGATION_MS: i64 = 10_000;
/// Shortest time without writes that counts as their end.
const SILENCE_MIN_MS: i64 = 30_000;
/// Number of usual pauses between two records that it must also exceed.
const SILENT_PAUSES: i64 = 10;
/// Number of records, and the time that they must cover, from which a topic was written steadily.
const STEADY: (i64, i64) = (5, 5_000);

/// Change of a config of an existing topic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigChange {
    /// Name of the topic.
    pub topic: String,
    /// Name of the config.
    pub key: String,
    /// New value; `None` if it was unset.
    pub value: Option<String>,
    /// Time in milliseconds since 1970.
    pub at_ms: i64,
}

impl ConfigChange {
    /// Time for which a change is suspected of having stopped the writes.
    const SUSPECT_FOR_MS: i64 = 3_600_000;

    /// Returns true if the new value can make brokers reject records. `min.insync.replicas` has its own cause.
    pub fn can_reject_writes(&self) -> bool {
        let Some(value) = &self.value else { return false };
        let is_below = |limit: i64| value.parse().is_ok_and(|number: i64| number < limit);
        match self.key.as_str() {
            "max.message.bytes" | "segment.bytes" => is_below(PRODUCED_BATCH_BYTES_MAX),
            "cleanup.policy" => value.contains("compact"),
            "message.timestamp.after.max.ms" => is_below(DEFAULT_AHEAD_MAX_MS),
            "message.timestamp.before.max.ms" | "message.timestamp.difference.max.ms" => is_below(i64::MAX),
            _ => false,
        }
    }

    /// Returns true if no record is known to have been accepted under the new value.
    pub fn precedes_silence(&self, last_write_ms: i64) -> bool {
        last_write_ms <= self.at_ms + PROPAGATION_MS
    }

    /// States the change, such as `max.message.bytes was set to 100`.
    pub fn describe(&self) -> String {
        match &self.value {
            Some(value) => format!("{} was set to {value}", self.key),
            None => format!("{} was unset", self.key),
        }
    }
}

/// Newest change of each config of each topic.
#[derive(Clone, Debug, Default)]
pub struct ConfigChanges(BTreeMap<String, BTreeMap<String, ConfigChange>>);

impl ConfigChanges {
    /// Adds a change, which replaces an earlier one of the same config.
    pub fn add(&mut self, change: ConfigChange) {
        self.0.entry(change.topic.clone()).or_default().insert(change.key.clone(), change);
    }

    /// Drops the changes of a topic that no longer exists.
    pub fn forget(&mut self, topic: &str) {
        self.0.remove(topic);
    }

    /// Returns the changes of a topic.
    pub fn of_topic(&self, topic: &str) -> impl Iterator<Item = &ConfigChange> {
        self.0.get(topic).into_iter().flat_map(BTreeMap::values)
    }

    /// Returns the changes that may have stopped the writes to their topic at this time, the oldest first.
    pub fn suspects(&self, now_ms: i64) -> Vec<ConfigChange> {
        let ages_ms = SILENCE_MIN_MS - PROPAGATION_MS..ConfigChange::SUSPECT_FOR_MS;
        let is_suspect =
            |change: &&ConfigChange| change.can_reject_writes() && ages_ms.contains(&(now_ms - change.at_ms));
        let mut suspects =
            Vec::from_iter(self.0.values().flat_map(BTreeMap::values).filter(is_suspect).cloned());
        suspects.sort_by_key(|change| change.at_ms);
        suspects
    }
}

/// Last writes to a topic whose config has changed. Times are in milliseconds since 1970.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WritesBeforeChange {
    /// The change.
    pub change: ConfigChange,
    /// Number of records in the last [`Self::PERIOD_MS`] of writing.
    pub records: i64,
    /// Timestamp of the first of them.
    pub first_ms: i64,
    /// Timestamp of the last one.
    pub last_ms: i64,
    /// Time at which they were looked up.
    pub seen_ms: i64,
}

impl WritesBeforeChange {
    /// Period that shows how often a topic was written.
    pub const PERIOD_MS: i64 = 600_000;

    /// Returns true if steady writes ended with the change, for far longer than their usual pause.
    pub fn have_stopped(&self) -> bool {
        let span_ms = self.last_ms - self.first_ms;
        if self.records < STEADY.0 || span_ms < STEADY.1 {
            return false;
        }
        let pause_ms = span_ms / (self.records - 1);
        self.change.precedes_silence(self.last_ms)
            && self.change.at_ms - self.last_ms <= PROPAGATION_MS.max(3 * pause_ms)
            && self.seen_ms - self.last_ms >= SILENCE_MIN_MS.max(SILENT_PAUSES * pause_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_restriction_that_is_still_in_effect_is_a_suspect() {
        for (steps, is_suspect) in [
            ("max.message.bytes=100", true),
            ("max.message.bytes=10000000", false),
            ("max.message.bytes=100 max.message.bytes", false),
            ("max.message.bytes=100 retention.ms=1", true),
            ("max.message.bytes=100 deleted", false),
            ("cleanup.policy=compact,delete", true),
            ("cleanup.policy=delete", false),
            ("message.timestamp.before.max.ms=1000", true),
            ("max.message.bytes=1000000", false),
            ("message.timestamp.before.max.ms=9223372036854775807", false),
            ("message.timestamp.after.max.ms=86400000", false),
            ("message.timestamp.type=CreateTime", false),
        ] {
            let mut changes = ConfigChanges::default();
            for step in steps.split(' ') {
                let (key, value) =
                    step.split_once('=').map_or((step, None), |(key, value)| (key, Some(value.into())));
                match key {
                    "deleted" => changes.forget("t"),
                    _ => changes.add(ConfigChange { topic: "t".into(), key: key.into(), value, at_ms: 0 }),
                }
            }
            assert_eq!(changes.suspects(60_000).len(), usize::from(is_suspect), "{steps}");
        }
    }
}
