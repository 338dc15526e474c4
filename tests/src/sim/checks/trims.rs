//! Checks of log start offsets: an acknowledged trim survives the end of a process, and a recreated topic does not
//! inherit the trims of the deleted one (I27).

use std::collections::BTreeMap;

use kr_metadata::Image;
use kr_node::ReplicaView;
use kr_wire::ids::Offset;

use super::{Checks, PartitionName};
use crate::sim::plan::SCRATCH;

/// Bounds that DeleteRecords requests set for log start offsets.
#[derive(Debug, Default)]
pub struct Trims {
    /// Highest requested offset for each partition of [`SCRATCH`].
    requested: BTreeMap<PartitionName, Offset>,
    /// Offsets of requests that may still arrive. They have no topic id, so they can trim a later topic.
    under_way: Vec<Offset>,
    /// Acknowledged log start offset by node and partition.
    acknowledged: BTreeMap<(i32, PartitionName), Offset>,
}

impl Trims {
    /// Notes a request to trim a partition of [`SCRATCH`].
    pub fn sent(&mut self, name: PartitionName, offset: Offset) {
        let highest = self.requested.entry(name).or_default();
        *highest = offset.max(*highest);
        self.under_way.push(offset);
    }

    /// Notes that the latest request was answered and has no duplicate.
    pub fn answered(&mut self) {
        self.under_way.pop();
    }

    /// Forgets the trims of a node that has lost unflushed data.
    pub(super) fn forget_node(&mut self, id: i32) {
        self.acknowledged.retain(|(node, _), _| *node != id);
    }

    /// Forgets the trims of replicas that were deleted or moved away.
    pub(super) fn forget_removed_replicas(&mut self, image: &Image) {
        self.acknowledged.retain(|&(node, (topic, index)), _| {
            image.partition(topic, index.into()).is_some_and(|partition| partition.is_replica(node.into()))
        });
    }
}

impl Checks {
    /// Notes an acknowledged trim. As in Kafka, it does not bind a replica that is down or fenced.
    pub fn trim_acknowledged(&mut self, topic: &str, partition: i32, offset: Offset) {
        let Some(topic) = self.image.1.topic_by_name(topic) else { return };
        let name = (topic.id, partition);

        for (id, memo) in &self.nodes {
            if let Some(replica) = memo.replicas.get(&name)
                && self.is_in_sync(*id, name)
            {
                let lowest = self.trims.acknowledged.entry((*id, name)).or_default();
                *lowest = offset.min(replica.start).max(*lowest);
            }
        }
    }

    pub(super) fn check_log_start(
        &self,
        id: i32,
        name: PartitionName,
        replica: &ReplicaView<'_>,
    ) -> Result<(), String> {
        let start = replica.log().start_offset();
        if start > replica.high_watermark() {
            let high_watermark = replica.high_watermark();
            return Err(format!("I9: the log starts at {start}, above the high watermark {high_watermark}"));
        }

        let lowest = self.trims.acknowledged.get(&(id, name)).copied().unwrap_or_default();
        if replica.leads() && start < lowest {
            return Err(format!("I27: the log starts at {start}, but a trim to {lowest} was acknowledged"));
        }

        // Retention may delete the records of the other topics.
        if self.image.1.topic_by_name(SCRATCH).is_none_or(|topic| topic.id != name.0) {
            return Ok(());
        }
        let requested = self.trims.under_way.iter().chain(self.trims.requested.get(&name));
        let highest = requested.max().copied().unwrap_or_default();
        if start > highest {
            return Err(format!("I27: the log starts at {start}, but no client trimmed it beyond {highest}"));
        }
        Ok(())
    }
}
