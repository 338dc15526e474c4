//! Producers that may start a transaction in a partition (KIP-890; Kafka: `VerificationStateEntry`).
//!
//! Before the first write of a transaction is appended, the transaction coordinator confirms that the partition belongs
//! to the transaction. A transaction marker invalidates the confirmation. Otherwise a delayed write could start a
//! transaction that is never completed.

use std::collections::BTreeMap;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::ProducerId;

use crate::partition_key::PartitionKey;

/// Errors from the transaction coordinator, by partition.
pub(crate) type RefusedPartitions = BTreeMap<PartitionKey, ErrorCode>;

/// Producers with a requested or confirmed verification.
#[derive(Debug, Default)]
pub(crate) struct VerifiedProducers {
    producers: BTreeMap<ProducerId, Verification>,
}

#[derive(Clone, Copy, Debug)]
struct Verification {
    epoch: i16,
    /// Lowest sequence number among the waiting writes. Writes with higher ones must wait for it.
    lowest_sequence: i32,
    /// Value of the first write that was verified since the last transaction.
    begins_at_zero: bool,
}

/// First batch of a transaction that a producer writes to a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FirstWrite {
    pub(crate) producer: ProducerId,
    pub(crate) epoch: i16,
    pub(crate) sequence: i32,
    /// True if the first sequence number of a new producer must be 0 (`transaction.version` 2).
    pub(crate) begins_at_zero: bool,
}

impl VerifiedProducers {
    /// Records that a verification was requested from the coordinator.
    pub(crate) fn begin(&mut self, write: FirstWrite) {
        let FirstWrite { producer, epoch, sequence, begins_at_zero } = write;
        let new = Verification { epoch, lowest_sequence: sequence, begins_at_zero };
        let known = self.producers.entry(producer).or_insert(new);
        if epoch > known.epoch {
            (known.epoch, known.lowest_sequence) = (epoch, sequence);
        } else if epoch == known.epoch {
            known.lowest_sequence = known.lowest_sequence.min(sequence);
        }
    }

    /// Checks a write that starts a transaction, after the coordinator has confirmed it. `has_batches` is true if the
    /// log contains batches of the producer.
    pub(crate) fn check(&self, write: FirstWrite, has_batches: bool) -> Result<(), ErrorCode> {
        // A rejected write with a later epoch does not invalidate the confirmation.
        let known = self.producers.get(&write.producer).filter(|known| write.epoch <= known.epoch);
        let known = known.ok_or(ErrorCode::INVALID_TXN_STATE)?;
        if write.sequence > known.lowest_sequence
            || known.begins_at_zero && !has_batches && write.sequence > 0
        {
            return Err(ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER);
        }
        Ok(())
    }

    /// Removes the verification after the transaction has started in the log. Further writes do not need it.
    pub(crate) fn transaction_began(&mut self, producer: ProducerId) {
        self.producers.remove(&producer);
    }

    /// Removes the verification after a transaction marker was written.
    pub(crate) fn transaction_ended(&mut self, producer: ProducerId) {
        self.producers.remove(&producer);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(sequence: i32) -> FirstWrite {
        FirstWrite { producer: ProducerId(1), epoch: 3, sequence, begins_at_zero: false }
    }

    #[test]
    fn unconfirmed_write_begins_no_transaction() {
        let mut verified = VerifiedProducers::default();
        assert_eq!(verified.check(write(0), false), Err(ErrorCode::INVALID_TXN_STATE));
        verified.begin(write(0));
        assert_eq!(verified.check(write(0), false), Ok(()));
        let other = FirstWrite { epoch: 4, ..write(0) };
        assert_eq!(verified.check(other, false), Err(ErrorCode::INVALID_TXN_STATE));
    }

    #[test]
    fn marker_voids_the_confirmation_of_a_late_write() {
        let mut verified = VerifiedProducers::default();
        verified.begin(write(0));
        verified.transaction_ended(ProducerId(1));
        assert_eq!(verified.check(write(0), false), Err(ErrorCode::INVALID_TXN_STATE));
    }

    #[test]
    fn later_batch_does_not_overtake_the_first() {
        let mut verified = VerifiedProducers::default();
        verified.begin(write(5));
        verified.begin(write(9));
        assert_eq!(verified.check(write(9), false), Err(ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER));
        assert_eq!(verified.check(write(5), false), Ok(()));
    }

    #[test]
    fn producer_without_batches_begins_at_zero() {
        let mut verified = VerifiedProducers::default();
        let late = FirstWrite { begins_at_zero: true, ..write(5) };
        verified.begin(late);
        assert_eq!(verified.check(late, false), Err(ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER));
        assert_eq!(verified.check(late, true), Ok(()));
    }
}
