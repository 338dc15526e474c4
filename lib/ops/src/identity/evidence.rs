//! Facts by which objects with equal names are told apart.

use std::collections::BTreeMap;

use kr_client::admin::{QuotaValues, ScramCredential, TopicPartition};
use kr_wire::ids::{NodeId, Offset, TopicId};

use crate::target::Target;

/// Identities of the targets that could be read.
pub(super) type Found = BTreeMap<Target, Identity>;

/// Evidence that distinguishes an object from another one with its name.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Identity {
    Absent,
    TopicId(TopicId),
    /// Number of partitions of a topic without an id, as before Kafka 2.8.
    Partitions(usize),
    /// Any number of records. Only the first one matters, because a topic that is in use gets more all the time.
    SomeRecords,
    /// Replicas that a partition has, or is moving to. One that is already as a change wants it counts as absent.
    Replicas(Vec<NodeId>),
    Offsets(BTreeMap<TopicPartition, Offset>),
    /// Values that are set on a resource. A secret has none.
    Configs(BTreeMap<String, Option<String>>),
    /// Fingerprint of the config of a connector.
    Connector(u64),
    Credentials(Vec<ScramCredential>),
    Quotas(QuotaValues),
    RunningBroker,
    /// Schema id by version.
    Versions(BTreeMap<i32, i32>),
    /// Producer, with the start of its transaction unless that has ended. The start is a time, or an offset in a partition.
    Transaction {
        producer_id: i64,
        epoch: i32,
        start: Option<i64>,
    },
}
