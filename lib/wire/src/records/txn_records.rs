//! Records of `__transaction_state`. Each contains the complete state of a transactional id.
//!
//! The transaction coordinator interprets the records.

use crate::ids::{PartitionId, ProducerId};
use crate::primitives::{Decoded, Reader};

use super::coordinator::{self, ValueVersions, coordinator_records};
use super::display_value::{DisplayValue, ToDisplayValue};
use super::schema::structs;

pub use super::coordinator::KeyValue;

coordinator_records! {
    /// Record of a transaction coordinator.
    enum TxnRecord {
        /// State of a transactional id. A tombstone removes it.
        0 TransactionLog(TransactionLogKey, TransactionLogValue) 0..=1, flexible 1;
    }
}

impl TxnRecord {
    /// Returns the version of the value to write at a level of `transaction.version`: 0 for level 0, otherwise 1.
    pub fn version_for(transaction_version: i16) -> i16 {
        i16::from(transaction_version > 0)
    }
}

structs! {
    /// Key of a transactional id.
    struct TransactionLogKey {
        /// Transactional id.
        transactional_id: String;
    }

    /// State of a transactional id.
    struct TransactionLogValue {
        /// Id of the producer.
        producer_id: ProducerId;
        /// Producer id of the last committed transaction (KIP-360).
        previous_producer_id: Option<ProducerId>, since 1, tag 0;
        /// Producer id that the client received last (KIP-890).
        next_producer_id: Option<ProducerId>, since 1, tag 1;
        /// Epoch of the producer.
        producer_epoch: i16;
        /// Epoch for the next producer id; -1 if there is none.
        next_producer_epoch: i16 = -1, since 1, tag 3;
        /// Transaction timeout in milliseconds.
        transaction_timeout_ms: i32;
        /// 0 Empty, 1 Ongoing, 2 PrepareCommit, 3 PrepareAbort, 4 CompleteCommit, 5 CompleteAbort.
        transaction_status: i8;
        /// Partitions in the transaction. Absent in state Empty.
        transaction_partitions: Option<Vec<TransactionPartitions>>;
        /// Time of the last update in milliseconds since 1970.
        transaction_last_update_timestamp_ms: i64;
        /// Start of the transaction in milliseconds since 1970; -1 if there is none.
        transaction_start_timestamp_ms: i64;
        /// `transaction.version` of the client.
        client_transaction_version: i16, since 1, tag 2;
    }

    /// Partitions of a topic in a transaction.
    struct TransactionPartitions {
        /// Name of the topic.
        topic: String;
        /// Indexes of the partitions.
        partition_ids: Vec<PartitionId>;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_record_can_be_decoded_again() {
        for record in TxnRecord::one_of_each() {
            for version in 0..=1 {
                let (key, value) = record.encode_at(version);
                assert_eq!(TxnRecord::decode(&key, value.as_deref()), Ok(Some(record.clone())));
            }
        }
        assert_eq!(TxnRecord::decode(&[0, 9], None), Ok(None));
    }
}
