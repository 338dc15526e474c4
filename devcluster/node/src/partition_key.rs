//! Key of a partition in the tables of a node.

use kr_wire::ids::{PartitionId, TopicId};

/// Topic id and index of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PartitionKey {
    pub(crate) topic: TopicId,
    pub(crate) partition: PartitionId,
}
