//! State of a single partition, and the reasons why it has no leader or lacks replicas.

mod explanation;
mod finding;
mod health;
mod replication;
mod survivors;

pub use crate::broker::BrokerState;
pub use explanation::{Evidence, PartitionEvidence, ReplicaObservations, ReplicaRow, State};
pub use finding::{Candidates, Confidence, PartitionFinding, Reason, ReplicaFacts, findings};
pub use health::Health;
pub use replication::{MinIsr, Replication};
pub use survivors::{best_instead_of, describe_survivors, most_complete};
