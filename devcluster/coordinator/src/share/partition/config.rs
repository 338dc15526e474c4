//! Configuration of a share group that the leaders of its partitions apply.

use std::time::Duration;

use super::dead_letters::DeadLetterCause;
use super::state::DeliveryState;
use crate::mutants::mutant;

/// Configuration of a share group for one partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareConfig {
    /// Time for which acquired records are locked (`share.record.lock.duration.ms`).
    pub lock_duration: Duration,
    /// Deliveries after which a record is archived (`share.delivery.count.limit`).
    pub delivery_limit: i16,
    /// Maximum number of records in flight (`share.partition.max.record.locks`).
    pub max_record_locks: i64,
    /// Allows members to extend their locks (`share.renew.acknowledge.enable`).
    pub allows_renewal: bool,
    /// Archived records are copied to a dead-letter topic (`errors.deadletterqueue.topic.name`).
    pub has_dead_letter_topic: bool,
    /// Planted bugs.
    #[cfg(any(test, feature = "mutants"))]
    pub mutants: crate::Mutants,
}

impl Default for ShareConfig {
    fn default() -> Self {
        Self {
            lock_duration: Duration::from_secs(30),
            delivery_limit: 5,
            max_record_locks: 2000,
            allows_renewal: true,
            has_dead_letter_topic: false,
            #[cfg(any(test, feature = "mutants"))]
            mutants: crate::Mutants::default(),
        }
    }
}

impl ShareConfig {
    /// Returns the state of a record that is released after this many deliveries.
    pub(super) fn released(&self, deliveries: i16) -> DeliveryState {
        let is_last = deliveries >= self.delivery_limit || mutant!(self, share_release_loses_records);
        if is_last { self.discarded(DeadLetterCause::DeliveryLimit) } else { DeliveryState::Available }
    }

    /// State of a record that is not delivered again.
    pub(super) fn discarded(&self, cause: DeadLetterCause) -> DeliveryState {
        if self.has_dead_letter_topic { DeliveryState::Archiving(cause) } else { DeliveryState::Archived }
    }

    /// Number of records of a batch that may be delivered together, if it has failed often. A record that the consumer
    /// cannot process must not use up the deliveries of its neighbours.
    pub(super) fn throttled(&self, deliveries: i16, batch_len: i64) -> Option<i64> {
        let from = 2.max((self.delivery_limit + 1) / 2);
        if deliveries < from {
            return None;
        }
        let is_last = self.delivery_limit > 2 && deliveries == self.delivery_limit - 1;
        let halvings = u32::try_from(deliveries - from + 1).unwrap_or(0).min(62);
        Some(if is_last { 1 } else { (batch_len >> halvings).max(1) })
    }
}
