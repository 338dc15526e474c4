//! Uniform assignor for groups in which all members subscribe to the same topics. Kafka:
//! `UniformHomogeneousAssignmentBuilder`.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::ids::{PartitionId, TopicId};

use super::{Subscriber, Targets};
use kr_kafka::coordinator::java_hash;

/// Gives every member an equal number of partitions, preferably its previous ones. If they cannot be distributed
/// evenly, some members get one more: first those that had it before.
pub(super) fn assign(members: &[Subscriber], topics: &BTreeMap<TopicId, i32>) -> Targets {
    let mut unvisited: BTreeSet<(TopicId, PartitionId)> = topics
        .iter()
        .flat_map(|(topic, count)| (0..*count).map(|partition| (*topic, PartitionId(partition))))
        .collect();
    let Some(min_quota) = unvisited.len().checked_div(members.len()) else { return Targets::new() };
    let mut extras_left = unvisited.len() % members.len();
    let owned: BTreeSet<_> = members.iter().flat_map(previous).collect();
    let mut free: Vec<_> = unvisited.difference(&owned).copied().collect();

    // Members keep their previous partitions, up to their quota.
    let mut targets = Targets::new();
    let mut unfilled = Vec::new();
    for (index, member) in in_kafkas_order(members).into_iter().enumerate() {
        let may_take_extra = extras_left > 0;
        let mut quota = min_quota + usize::from(may_take_extra);
        let target = targets.entry(member.id.clone()).or_default();
        // The filter skips partitions that are not in `topics`, or that an earlier member had too.
        for (topic, partition) in previous(member).filter(|previous| unvisited.remove(previous)) {
            if quota > 0 {
                target.entry(topic).or_default().insert(partition);
                quota -= 1;
            } else {
                free.push((topic, partition));
            }
        }

        // A member that has no extra partition yet leaves it to later members, if there are enough of them.
        let later_members_suffice = members.len() - index > extras_left;
        if may_take_extra && quota > 0 && later_members_suffice {
            quota -= 1;
        } else if may_take_extra {
            extras_left -= 1;
        }
        unfilled.push((member.id.clone(), quota));
    }

    // The free partitions fill the rest of each quota.
    let mut free = free.into_iter();
    for (member, quota) in unfilled {
        for (topic, partition) in free.by_ref().take(quota) {
            targets.entry(member.clone()).or_default().entry(topic).or_default().insert(partition);
        }
    }
    targets
}

fn previous(member: &Subscriber) -> impl Iterator<Item = (TopicId, PartitionId)> {
    member.previous.iter().flat_map(|(topic, partitions)| partitions.iter().map(|at| (*topic, *at)))
}

/// Sorts members like the `HashMap` that Kafka keeps them in, so that each gets the same partitions as from Kafka.
pub(super) fn in_kafkas_order(members: &[Subscriber]) -> Vec<&Subscriber> {
    let mut buckets = 16usize;
    while members.len() > buckets / 4 * 3 {
        buckets *= 2;
    }
    let bucket = |member: &&Subscriber| {
        let hash = java_hash(&member.id).cast_unsigned();
        (hash ^ hash >> 16) as usize & (buckets - 1)
    };
    let mut members: Vec<&Subscriber> = members.iter().collect();
    members.sort_by_key(bucket);
    members
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_are_in_the_order_of_a_java_hash_map() {
        let member = |id: &str| Subscriber {
            id: id.into(),
            instance_id: None,
            topics: BTreeSet::new(),
            missing_topics: BTreeSet::new(),
            previous: Default::default(),
        };
        let members = ["range", "uniform"].map(member);
        let order: Vec<&str> = in_kafkas_order(&members).into_iter().map(|member| &*member.id).collect();
        assert_eq!(order, ["uniform", "range"], "their buckets are 1 and 9");
    }
}
