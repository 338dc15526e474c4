//! The `simple` assignor. If there are more members than partitions, members share partitions. Kafka: `SimpleAssignor`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use kr_maps::CollectMap;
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
    // A slot is one partition for one member.
    let mut free_slots: FreeSlots = partitions.iter().map(|at| (*at, readers_per_partition)).collect_map();
    let slots = readers_per_partition * partitions.len();
    // The quotas add up to `slots`, and differ by at most one.
    let slots_of_first = |count: usize| (slots * count).div_ceil(members.len());

    let mut shares = Vec::new();
    for (index, member) in members.iter().enumerate() {
        let quota = slots_of_first(index + 1) - slots_of_first(index);
        let mut share = MemberShare { quota, partitions: BTreeSet::new() };
        share.keep_previous(&member.previous, &mut free_slots);
        shares.push(share);
    }
    fill_in_turn(&mut shares, free_slots);

    for (member, share) in members.iter().zip(shares) {
        let target = targets.entry(member.id.clone()).or_default();
        for (topic, partition) in share.partitions {
            target.entry(topic).or_default().insert(partition);
        }
    }
}

/// Number of further members that each partition can be assigned to.
type FreeSlots = BTreeMap<TopicPartition, usize>;

/// Partitions of one member during a distribution.
struct MemberShare {
    /// Number of partitions that the member should get.
    quota: usize,
    partitions: BTreeSet<TopicPartition>,
}

impl MemberShare {
    fn is_below_quota(&self) -> bool {
        self.partitions.len() < self.quota
    }

    /// Takes the previous partitions of the member that still have a free slot, up to its quota.
    fn keep_previous(&mut self, previous: &Partitions, free_slots: &mut FreeSlots) {
        for partition in previous.iter().flat_map(|(topic, set)| set.iter().map(|at| (*topic, *at))) {
            if self.is_below_quota()
                && let Some(free) = free_slots.get_mut(&partition)
                && *free > 0
            {
                *free -= 1;
                self.partitions.insert(partition);
            }
        }
    }
}

/// Gives the free slots to the members below their quota, in turn. Each partition is offered to a member at most once.
fn fill_in_turn(shares: &mut [MemberShare], free_slots: FreeSlots) {
    let mut queue: VecDeque<&mut MemberShare> =
        shares.iter_mut().filter(|share| share.is_below_quota()).collect();
    for (partition, mut free) in free_slots {
        for _ in 0..queue.len() {
            if free == 0 {
                break;
            }
            let Some(share) = queue.pop_front() else { break };
            let is_new_to_member = share.partitions.insert(partition);
            if is_new_to_member {
                free -= 1;
            }
            if share.is_below_quota() {
                queue.push_back(share);
            }
        }
    }
}

#[cfg(test)]
mod tests;
