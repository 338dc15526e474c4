//! Key of a partition in the tables of a node.

use kr_wire::ids::{PartitionId, TopicId};

/// Topic and index of a partition. Fetch sessions identify the topic as their client does, and all others by id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PartitionKey<T = TopicId> {
    pub(crate) topic: T,
    pub(crate) partition: PartitionId,
}
