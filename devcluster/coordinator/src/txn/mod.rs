//! Transaction coordinator as a replicated state machine (KIP-98, KIP-360, KIP-890). A shard manages the transactional
//! ids of one `__transaction_state` partition. Kafka: `TransactionCoordinator`.
//!
//! ```text
//!            partitions added          EndTxn, timeout, new producer
//!   Empty -------------------> Ongoing -----------------------------> PrepareCommit, PrepareAbort
//!     ^                           ^                                         |
//!     | InitProducerId            | partitions added                        | all markers written
//!     +-------------------------- CompleteCommit, CompleteAbort <-----------+
//! ```
//!
//! Each transactional id has one record with its whole state. A change takes effect after its record is replicated.
//! Until then, no other change is accepted. The broker finds partition leaders and checks that topics exist.

mod add;
mod config;
mod end;
mod init;
mod list;
mod load;
mod markers;
mod mutants;
mod request;
mod shard;
mod state;

#[cfg(test)]
mod tests;

pub use config::TxnConfig;
pub use markers::Markers;
#[cfg(any(test, feature = "mutants"))]
pub use mutants::TxnMutants;
pub use request::{AddPartitions, EndTransaction, InitProducer, TxnRequest, TxnResponse};
pub use shard::{TxnOutput, TxnShard};
pub use state::{Ending, Producer, TopicPartition};
