//! Uniform assignor for groups in which all members subscribe to the same topics. Kafka:
//! `UniformHomogeneousAssignmentBuilder`.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::ids::{PartitionId, TopicId};

use super::{Subscriber, Targets};
use kr_kafka::coordinator::java_hash;

/// Gives every member an equal number of partitions, preferably its previous ones. If they cannot be distributed
/// evenly, some members get one more: first those that had it before, then the last ones.
pub(super) fn assign(members: &[Subscriber], topics: &BTreeMap<TopicId, i32>) -> Targets {
    let mut unclaimed: BTreeSet<(TopicId, PartitionId)> = topics
        .iter()
        .flat_map(|(topic, count)| (0..*count).map(|partition| (*topic, PartitionId(partition))))
        .collect();
    let Some(min_quota) = unclaimed.len().checked_div(members.len()) else { return Targets::new() };
    let mut extras_left = unclaimed.len() % members.len();
    let owned: BTreeSet<_> = members.iter().flat_map(previous).collect();
    let mut free: Vec<_> = unclaimed.difference(&owned).copied().collect();

    // Members keep their previous partitions, up to their quota.
    let mut targets = Targets::new();
    let mut vacancies = Vec::new();
    for (index, member) in in_kafkas_order(members).into_iter().enumerate() {
        // A partition cannot be claimed if it is not in `topics`, or if an earlier member has claimed it.
        let mut kept: Vec<_> = previous(member).filter(|partition| unclaimed.remove(partition)).collect();

        let had_extra = kept.len() > min_quota;
        let later_members = members.len() - index - 1;
        let gets_extra = extras_left > 0 && (had_extra || later_members < extras_left);
        let quota = min_quota + usize::from(gets_extra);
        extras_left -= usize::from(gets_extra);

        if kept.len() > quota {
            free.extend(kept.drain(quota..));
        }
        vacancies.push((member.id.clone(), quota - kept.len()));
        let target = targets.entry(member.id.clone()).or_default();
        for (topic, partition) in kept {
            target.entry(topic).or_default().insert(partition);
        }
    }

    // The free partitions fill the rest of each quota.
    let mut free = free.into_iter();
    for (member, vacant) in vacancies {
        for (topic, partition) in free.by_ref().take(vacant) {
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
    members.sort_by_cached_key(bucket);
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
            topics: Default::default(),
            missing_topics: Default::default(),
            previous: Default::default(),
        };
        let members = ["range", "uniform"].map(member);
        let order: Vec<&str> = in_kafkas_order(&members).into_iter().map(|member| &*member.id).collect();
        assert_eq!(order, ["uniform", "range"], "their buckets are 1 and 9");
    }
}
