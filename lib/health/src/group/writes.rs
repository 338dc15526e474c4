//! Follows the producers whose open transactions a group waits for. Pure.
//!
//! An old timestamp does not show that a producer is silent, because stream processors keep the time of their input.

use std::collections::BTreeMap;

use kr_client::admin::{ActiveProducer, TopicPartition};

use super::{COMMIT_INTERVAL_MS, GroupEvidence, LastWrite, NAMED_AFTER_MS, Since};

/// Distance from the present within which a timestamp shows a write.
const JUST_WRITTEN_MS: i64 = 20_000;

impl GroupEvidence {
    /// Compares the producers in [`Self::open`] with those of the previous call.
    pub fn follow_writes(&mut self) {
        let now_ms = self.second.at_ms;
        let mut writes = BTreeMap::new();
        for partition in self.open.keys() {
            let Some(producer) = self.oldest_open(partition) else { continue };
            let Some(sequence) = producer.last_sequence else { continue };

            let since = match self.writes.get(partition).filter(|before| before.producer == producer.id) {
                Some(before) if before.sequence == sequence => before.since,
                before => Since { at_ms: now_ms, is_exact: before.is_some() },
            };
            writes.insert(partition.clone(), LastWrite { producer: producer.id, sequence, since });
        }
        self.writes = writes;
    }

    /// Returns the producer whose transaction holds the last stable offset.
    pub(crate) fn oldest_open(&self, partition: &TopicPartition) -> Option<&ActiveProducer> {
        self.open.get(partition)?.iter().min_by_key(|producer| producer.transaction_start)
    }

    /// Returns true if that producer seems to write to the partition.
    pub(crate) fn is_written(&self, partition: &TopicPartition) -> bool {
        let seen = &self.second;
        let timestamp_ms = self.oldest_open(partition).and_then(|producer| producer.last_timestamp_ms);
        if timestamp_ms
            .is_some_and(|at_ms| seen.at_ms.saturating_sub(at_ms).saturating_abs() < JUST_WRITTEN_MS)
        {
            return true;
        }

        let since = self.writes.get(partition).map(|write| write.since);
        let quiet_ms = since.map_or(0, |since| seen.at_ms - since.at_ms);
        if since.is_some_and(|since| since.is_exact) {
            return quiet_ms < NAMED_AFTER_MS;
        }

        // Other producers move the end as well, and must not hide a dead one for long.
        let is_outrun =
            quiet_ms >= COMMIT_INTERVAL_MS && seen.unread_age_ms(partition) >= Some(NAMED_AFTER_MS);
        self.oldest().log(partition).end < seen.log(partition).end && !is_outrun
    }
}
