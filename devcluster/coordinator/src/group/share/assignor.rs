//! The `simple` assignor. If there are more members than partitions, members share partitions. Kafka: `SimpleAssignor`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use kr_wire::ids::{PartitionId, TopicId};

use crate::group::consumer::Partitions;

/// Name of the assignor in ShareGroupDescribe.
pub(super) const SIMPLE: &str = "simple";

/// Input of the assignor for a member.
#[derive(Clone, Debug)]
pub(super) struct Subscriber {
    pub(super) id: Arc<str>,
    /// Subscribed topics that exist.
    pub(super) topics: BTreeSet<TopicId>,
    /// Previous target assignment.
    pub(super) previous: Partitions,
}

/// Target assignments by member id. A member without partitions can be missing.
pub(super) type Targets = BTreeMap<Arc<str>, Partitions>;

type TopicPartition = (TopicId, PartitionId);

/// Assigns the partitions that have state.
///
/// If all members subscribe to the same topics, their partitions are distributed together, otherwise topic by topic.
pub(super) fn assign(members: &[Subscriber], partitions: &Partitions) -> Targets {
    let all = |topic: TopicId| {
        let partitions = partitions.get(&topic).into_iter().flatten();
        partitions.map(move |partition| (topic, *partition))
    };
    let mut targets = Targets::new();
    let Some(first) = members.first() else { return targets };
    if members.iter().all(|member| member.topics == first.topics) {
        let subscribers: Vec<&Subscriber> = members.iter().collect();
        let shared = first.topics.iter().flat_map(|topic| all(*topic)).collect();
        distribute(&subscribers, &shared, &mut targets);
        return targets;
    }
    let topics: BTreeSet<TopicId> = members.iter().flat_map(|member| &member.topics).copied().collect();
    for topic in topics {
        let subscribers: Vec<&Subscriber> =
            members.iter().filter(|member| member.topics.contains(&topic)).collect();
        distribute(&subscribers, &all(topic).collect(), &mut targets);
    }
    targets
}

/// Assigns each partition to the same number of members, and the same number of partitions to each member, or one more.
/// Members keep as many of their previous partitions as possible.
fn distribute(members: &[&Subscriber], partitions: &BTreeSet<TopicPartition>, targets: &mut Targets) {
    if partitions.is_empty() {
        return;
    }

    let readers_per_partition = members.len().div_ceil(partitions.len());
    // A slot is one partition for one member. The quotas add up to `slots`, and differ by at most one.
    let slots = readers_per_partition * partitions.len();
    let quota = |index: usize| {
        (slots * (index + 1)).div_ceil(members.len()) - (slots * index).div_ceil(members.len())
    };

    // Members keep their previous partitions, up to their quota.
    let mut free_slots: BTreeMap<TopicPartition, usize> =
        partitions.iter().map(|at| (*at, readers_per_partition)).collect();
    let mut assigned: Vec<BTreeSet<TopicPartition>> = Vec::new();
    for (index, member) in members.iter().enumerate() {
        let previous = member.previous.iter().flat_map(|(topic, set)| set.iter().map(|at| (*topic, *at)));
        let mut kept = BTreeSet::new();
        for partition in previous {
            if kept.len() < quota(index)
                && let Some(left) = free_slots.get_mut(&partition).filter(|left| **left > 0)
            {
                *left -= 1;
                kept.insert(partition);
            }
        }
        assigned.push(kept);
    }

    // The remaining slots go to the members below their quota, in turn.
    let mut unfilled: VecDeque<usize> =
        (0..members.len()).filter(|index| assigned[*index].len() < quota(*index)).collect();
    for (partition, mut left) in free_slots {
        for _ in 0..unfilled.len() {
            if left == 0 {
                break;
            }
            let Some(index) = unfilled.pop_front() else { break };
            if assigned[index].insert(partition) {
                left -= 1;
            }
            if assigned[index].len() < quota(index) {
                unfilled.push_back(index);
            }
        }
    }

    for (member, assigned) in members.iter().zip(assigned) {
        let target = targets.entry(member.id.clone()).or_default();
        for (topic, partition) in assigned {
            target.entry(topic).or_default().insert(partition);
        }
    }
}

#[cfg(test)]
mod tests;
