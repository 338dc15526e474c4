//! Key of a share partition.

use std::sync::Arc;

use crate::partition_key::PartitionKey;

/// A partition as one share group consumes it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ShareKey {
    pub(crate) partition: PartitionKey,
    pub(crate) group: Arc<str>,
}
