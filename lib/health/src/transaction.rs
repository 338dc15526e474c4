//! Transactions that block consumers with `read_committed` for longer than Kafka allows (KIP-664).

use std::time::Duration;

use kr_text::count::counted;
use kr_text::shell::{operand, option};
use serde::{Deserialize, Serialize};

use super::Confidence;
use kr_client::admin::{OpenTransaction, TopicPartition, TransactionVerdict};

/// Transaction that hangs or may hang. Recordings of the screen store it, so its fields must not change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BlockingTransaction {
    /// Partition.
    pub topic_partition: TopicPartition,
    /// Id of the producer.
    pub producer_id: i64,
    /// Last stable offset of the partition.
    pub last_stable_offset: i64,
    /// Number of offsets from there to the high watermark.
    pub held_back: i64,
    /// Reason why it is unknown whether a coordinator will end it; `None` if none will.
    pub doubt: Option<String>,
}

impl BlockingTransaction {
    /// Time since the last write from which a transaction is examined: the default of `transaction.max.timeout.ms`.
    pub const AFTER: Duration = Duration::from_secs(15 * 60);

    /// Converts an open transaction. Returns `None` if its coordinator will end it.
    pub fn of(open: OpenTransaction, last_stable_offset: i64, held_back: i64) -> Option<Self> {
        let doubt = match open.verdict {
            TransactionVerdict::Alive => return None,
            TransactionVerdict::Hanging(_) => None,
            TransactionVerdict::Unknown(why) => Some(why),
        };
        Some(Self {
            topic_partition: open.topic_partition,
            producer_id: open.producer.id,
            last_stable_offset,
            held_back,
            doubt,
        })
    }

    /// Returns true if no coordinator will end the transaction.
    pub fn is_hanging(&self) -> bool {
        self.doubt.is_none()
    }

    /// Returns the confidence that the transaction hangs.
    pub fn confidence(&self) -> Confidence {
        if self.is_hanging() { Confidence::Certain } else { Confidence::Possible }
    }

    /// Describes the effect on consumers.
    pub fn effect(&self) -> String {
        format!(
            "read_committed consumers stop at offset {}, {} before the end",
            self.last_stable_offset,
            counted(self.held_back, "record")
        )
    }

    /// Describes the finding in a sentence.
    pub fn describe(&self) -> String {
        let producer = self.producer_id;
        match &self.doubt {
            None => format!("the transaction of producer {producer} hangs: no coordinator will end it"),
            Some(why) => format!("the transaction of producer {producer} may hang: {why}"),
        }
    }

    /// Returns the recommended next step.
    pub fn next(&self) -> String {
        if self.is_hanging() {
            return format!(
                "abort it with `kr txn hung {} --abort`",
                option("--topic", &self.topic_partition.topic)
            );
        }
        format!(
            "it hangs if its last write is older than transaction.max.timeout.ms; see `kr topic producers -p {} {}`, and `kr txn abort --help`",
            self.topic_partition.partition,
            operand(&self.topic_partition.topic)
        )
    }
}
