//! Range assignor: assigns consecutive partitions of each topic to each member. Kafka: `RangeAssignor`.

use std::collections::BTreeMap;

use kr_wire::ids::{PartitionId, TopicId};

use super::{Subscriber, Targets};

/// Distributes the partitions of each topic separately. If they cannot be distributed evenly, the first members get one
/// more.
pub(super) fn assign(members: &[Subscriber], topics: &BTreeMap<TopicId, i32>) -> Targets {
    let mut targets = Targets::new();
    for (topic, partitions) in topics {
        let mut subscribers: Vec<&Subscriber> =
            members.iter().filter(|member| member.topics.contains(topic)).collect();
        // Static members come first, ordered by instance id. The instance id survives a restart, so they get the same
        // partitions again.
        subscribers.sort_by_key(|member| (member.instance_id.is_none(), &member.instance_id, &member.id));
        let count = i32::try_from(subscribers.len()).unwrap_or(i32::MAX);
        let mut start = 0;
        for (index, member) in (0..).zip(subscribers) {
            let end = start + partitions / count + i32::from(index < partitions % count);
            if start < end {
                let target = targets.entry(member.id.clone()).or_default();
                target.insert(*topic, (start..end).map(PartitionId).collect());
            }
            start = end;
        }
    }
    targets
}
