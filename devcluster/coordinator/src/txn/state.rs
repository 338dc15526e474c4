//! State of a transactional id, as stored in its `__transaction_state` record.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_wire::ids::{PartitionId, ProducerId};
use kr_wire::time::Now;
use kr_wire::txn_records::{
    KeyValue, TransactionLogKey, TransactionLogValue, TransactionPartitions, TxnRecord,
};

/// Highest epoch that a producer may use. The next one is reserved for fencing.
const LAST_EPOCH: i16 = i16::MAX - 1;

/// Partition, identified by its topic name and index.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TopicPartition {
    /// Topic name.
    pub topic: String,
    /// Partition index.
    pub partition: PartitionId,
}

/// Producer id and epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Producer {
    /// Producer id.
    pub id: ProducerId,
    /// Producer epoch.
    pub epoch: i16,
}

impl Producer {
    /// Returns true if the producer has used all epochs and needs a new producer id.
    pub(crate) fn is_exhausted(self) -> bool {
        self.epoch >= LAST_EPOCH
    }

    /// Returns the producer with its epoch incremented.
    pub(crate) fn bumped(self) -> Self {
        Self { epoch: self.epoch.saturating_add(1), ..self }
    }
}

/// Outcome of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ending {
    /// The records become visible.
    Commit,
    /// Consumers skip the records.
    Abort,
}

/// State of a transactional id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    /// The producer is initialized and has no transaction.
    Empty,
    /// A transaction is open and has partitions.
    Ongoing,
    /// The outcome is decided. Markers are being written.
    Prepare(Ending),
    /// All markers were written.
    Complete(Ending),
}

impl State {
    const ALL: [Self; 6] = [
        Self::Empty,
        Self::Ongoing,
        Self::Prepare(Ending::Commit),
        Self::Prepare(Ending::Abort),
        Self::Complete(Ending::Commit),
        Self::Complete(Ending::Abort),
    ];

    /// Returns the number of the state in records.
    fn id(self) -> i8 {
        match self {
            Self::Empty => 0,
            Self::Ongoing => 1,
            Self::Prepare(Ending::Commit) => 2,
            Self::Prepare(Ending::Abort) => 3,
            Self::Complete(Ending::Commit) => 4,
            Self::Complete(Ending::Abort) => 5,
        }
    }

    fn from_id(id: i8) -> Option<Self> {
        Self::ALL.into_iter().find(|state| state.id() == id)
    }

    /// Returns the name that Kafka's tools show.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Empty => "Empty",
            Self::Ongoing => "Ongoing",
            Self::Prepare(Ending::Commit) => "PrepareCommit",
            Self::Prepare(Ending::Abort) => "PrepareAbort",
            Self::Complete(Ending::Commit) => "CompleteCommit",
            Self::Complete(Ending::Abort) => "CompleteAbort",
        }
    }
}

/// Transactional id with its producer and its latest transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Transaction {
    pub(crate) state: State,
    pub(crate) producer: Producer,
    /// Producer id before the latest change.
    pub(crate) previous_id: Option<ProducerId>,
    /// Producer id to use after this transaction, if the current one has no epochs left.
    pub(crate) next_id: Option<ProducerId>,
    /// Epoch before the latest increment, which identifies retried requests. It is not recorded.
    pub(crate) last_epoch: Option<i16>,
    pub(crate) timeout_ms: i32,
    pub(crate) partitions: BTreeSet<TopicPartition>,
    pub(crate) started_ms: Option<i64>,
    pub(crate) updated_ms: i64,
    /// Transaction protocol version (`transaction.version`) of the client.
    pub(crate) client_version: i16,
}

impl Transaction {
    /// Returns a copy with another state.
    pub(crate) fn enter(&self, state: State, now: Now) -> Self {
        Self { state, previous_id: Some(self.producer.id), updated_ms: now.wall_ms, ..self.clone() }
    }

    /// Returns the remaining time of an open transaction. It never exceeds the timeout, even if the wall clock was set
    /// back.
    pub(crate) fn time_left(&self, now: Now) -> Duration {
        let timeout = i64::from(self.timeout_ms);
        let age = self.started_ms.map_or(0, |started| now.wall_ms.saturating_sub(started));
        Duration::from_millis(timeout.saturating_sub(age).clamp(0, timeout.max(0)).unsigned_abs())
    }

    /// Builds the record of the state for a level of `transaction.version`.
    pub(crate) fn record(&self, transactional_id: &str, transaction_version: i16) -> KeyValue {
        let mut topics = BTreeMap::<&str, Vec<PartitionId>>::new();
        for TopicPartition { topic, partition } in &self.partitions {
            topics.entry(topic).or_default().push(*partition);
        }
        let partitions = topics
            .into_iter()
            .map(|(topic, partition_ids)| TransactionPartitions { topic: topic.to_owned(), partition_ids });
        let value = TransactionLogValue {
            producer_id: self.producer.id,
            previous_producer_id: self.previous_id,
            next_producer_id: self.next_id,
            producer_epoch: self.producer.epoch,
            next_producer_epoch: -1,
            transaction_timeout_ms: self.timeout_ms,
            transaction_status: self.state.id(),
            transaction_partitions: (self.state != State::Empty).then(|| partitions.collect()),
            transaction_last_update_timestamp_ms: self.updated_ms,
            transaction_start_timestamp_ms: self.started_ms.unwrap_or(-1),
            client_transaction_version: self.client_version,
        };
        let key = TransactionLogKey { transactional_id: transactional_id.to_owned() };
        TxnRecord::TransactionLog(key, Some(value)).encode_at(TxnRecord::version_for(transaction_version))
    }

    /// Restores the state from a record. Returns `None` if the record contains an unknown state.
    pub(crate) fn restore(value: TransactionLogValue) -> Option<Self> {
        let partitions = value.transaction_partitions.into_iter().flatten().flat_map(|topic| {
            let TransactionPartitions { topic, partition_ids } = topic;
            partition_ids.into_iter().map(move |partition| TopicPartition { topic: topic.clone(), partition })
        });
        Some(Self {
            state: State::from_id(value.transaction_status)?,
            producer: Producer { id: value.producer_id, epoch: value.producer_epoch },
            previous_id: value.previous_producer_id,
            next_id: value.next_producer_id,
            last_epoch: None,
            timeout_ms: value.transaction_timeout_ms,
            partitions: partitions.collect(),
            started_ms: Some(value.transaction_start_timestamp_ms).filter(|ms| *ms >= 0),
            updated_ms: value.transaction_last_update_timestamp_ms,
            client_version: value.client_transaction_version,
        })
    }
}

/// Builds the record that deletes a transactional id.
pub(crate) fn tombstone(transactional_id: &str) -> KeyValue {
    let key = TransactionLogKey { transactional_id: transactional_id.to_owned() };
    TxnRecord::TransactionLog(key, None).encode_at(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn state_is_restored_from_its_record() {
        let partition = |topic: &str, partition| TopicPartition {
            topic: topic.to_owned(),
            partition: PartitionId(partition),
        };
        for state in State::ALL {
            let is_empty = state == State::Empty;
            let written = Transaction {
                state,
                producer: Producer { id: ProducerId(4001), epoch: 7 },
                previous_id: Some(ProducerId(4000)),
                next_id: Some(ProducerId(5000)),
                last_epoch: None,
                timeout_ms: 60_000,
                partitions: [partition("a", 0), partition("a", 3), partition("b", 1)]
                    .into_iter()
                    .filter(|_| !is_empty)
                    .collect(),
                started_ms: (!is_empty).then_some(1_700_000_000_000),
                updated_ms: 1_700_000_000_123,
                client_version: 2,
            };
            let (key, value) = written.record("t", 2);
            let Ok(Some(TxnRecord::TransactionLog(key, Some(value)))) =
                TxnRecord::decode(&key, value.as_deref())
            else {
                panic!("another record");
            };
            assert_eq!(key.transactional_id, "t");
            assert_eq!(Transaction::restore(value), Some(written), "{}", state.name());
        }
    }

    #[test]
    fn unknown_state_is_not_restored() {
        let value = TransactionLogValue { transaction_status: 7, ..TransactionLogValue::default() };
        assert_eq!(Transaction::restore(value), None);
    }
}
