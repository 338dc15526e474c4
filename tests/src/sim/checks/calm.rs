//! Check that no broker is fenced and no ISR shrinks while there is no fault (I26).

use std::collections::{BTreeMap, BTreeSet};

use kr_metadata::Image;
use kr_wire::ids::{NodeId, PartitionId, TopicId};

/// Unfenced brokers and ISRs at the last check.
#[derive(Debug, Default)]
pub struct Calm {
    unfenced: BTreeSet<NodeId>,
    isrs: BTreeMap<(TopicId, PartitionId), Vec<NodeId>>,
}

impl Calm {
    /// Describes a failover since the last call, or returns `None`.
    pub fn failover(&mut self, image: &Image) -> Option<String> {
        for broker in image.brokers() {
            if !broker.fenced {
                self.unfenced.insert(broker.id);
            } else if self.unfenced.contains(&broker.id) {
                return Some(format!("broker {} was fenced", broker.id));
            }
        }
        for topic in image.topics() {
            for (index, partition) in &topic.partitions {
                let before = self.isrs.insert((topic.id, *index), partition.isr.to_vec());
                let has_left = |id: &&NodeId| partition.replicas.contains(id) && !partition.isr.contains(id);
                if let Some(id) = before.iter().flatten().find(has_left) {
                    return Some(format!("broker {id} left the ISR of {}-{index}", topic.name));
                }
            }
        }
        None
    }
}
