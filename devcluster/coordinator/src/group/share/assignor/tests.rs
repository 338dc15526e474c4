//! Tests of the `simple` assignor: all partitions are assigned, loads are even, and members keep their partitions.

use kr_wire::ids::{PartitionId, TopicId, Uuid};

use super::*;

fn id(topic: u128) -> TopicId {
    TopicId(Uuid::from_u128(topic))
}

/// Topics 1, 2, ... with these numbers of partitions.
fn topics(partitions: &[i32]) -> Partitions {
    (1..).zip(partitions).map(|(topic, count)| (id(topic), (0..*count).map(PartitionId).collect())).collect()
}

fn members(subscriptions: &[&[u128]]) -> Vec<Subscriber> {
    let member = |(index, topics): (usize, &&[u128])| Subscriber {
        id: format!("m{index}").into(),
        topics: topics.iter().map(|topic| id(*topic)).collect(),
        previous: Partitions::new(),
    };
    subscriptions.iter().enumerate().map(member).collect()
}

/// Returns the members with their new target assignment as the previous one.
fn after(members: &[Subscriber], targets: &Targets) -> Vec<Subscriber> {
    let with = |member: &Subscriber| Subscriber {
        previous: targets.get(&member.id).cloned().unwrap_or_default(),
        ..member.clone()
    };
    members.iter().map(with).collect()
}

/// Number of partitions of each member.
fn loads(members: &[Subscriber], targets: &Targets) -> Vec<usize> {
    let load = |member: &Subscriber| {
        targets.get(&member.id).map_or(0, |target| target.values().map(BTreeSet::len).sum())
    };
    members.iter().map(load).collect()
}

/// Number of members of each partition.
fn readers(targets: &Targets, partitions: &Partitions) -> Vec<usize> {
    let all = partitions.iter().flat_map(|(topic, set)| set.iter().map(move |at| (topic, at)));
    let has = |target: &Partitions, topic: &TopicId, at: &PartitionId| {
        target.get(topic).is_some_and(|set| set.contains(at))
    };
    all.map(|(topic, at)| targets.values().filter(|target| has(target, topic, at)).count()).collect()
}

#[test]
fn members_split_the_partitions_if_there_are_enough() {
    let (members, partitions) = (members(&[&[1], &[1], &[1]]), topics(&[6]));
    let targets = assign(&members, &partitions);
    assert_eq!((loads(&members, &targets), readers(&targets, &partitions)), (vec![2, 2, 2], vec![1; 6]));
}

#[test]
fn members_share_partitions_if_there_are_too_few() {
    let (members, partitions) = (members(&[&[1][..]; 5]), topics(&[2]));
    let targets = assign(&members, &partitions);
    assert_eq!(readers(&targets, &partitions), [3, 3]);
    assert!(loads(&members, &targets).iter().all(|load| (1..=2).contains(load)));
}

#[test]
fn different_subscriptions_are_assigned_topic_by_topic() {
    let (members, partitions) = (members(&[&[1, 2], &[1], &[2]]), topics(&[2, 3]));
    let targets = assign(&members, &partitions);
    assert_eq!(readers(&targets, &partitions), [1; 5]);
    assert!(!targets["m1"].contains_key(&id(2)) && !targets["m2"].contains_key(&id(1)));
}

#[test]
fn settled_assignment_does_not_change() {
    for subscriptions in [vec![&[1u128, 2][..]; 3], vec![&[1, 2], &[1], &[2], &[1, 2]], vec![&[1]; 7]] {
        let (members, partitions) = (members(&subscriptions), topics(&[4, 3]));
        let targets = assign(&members, &partitions);
        assert_eq!(assign(&after(&members, &targets), &partitions), targets);
    }
}

#[test]
fn every_partition_is_assigned_regardless_of_the_previous_assignment() {
    let partitions = topics(&[5, 2]);
    for before in 1..8 {
        for now in 1..8 {
            let old = members(&vec![&[1u128, 2][..]; before]);
            let old = after(&old, &assign(&old, &partitions));
            let mut current = members(&vec![&[1u128, 2][..]; now]);
            for (member, old) in current.iter_mut().zip(old.iter().rev()) {
                member.previous = old.previous.clone();
            }
            let targets = assign(&current, &partitions);
            assert!(readers(&targets, &partitions).iter().all(|readers| *readers > 0), "{before} to {now}");
            assert!(loads(&current, &targets).iter().all(|load| *load > 0), "{before} to {now}");
        }
    }
}

#[test]
fn partitions_without_state_and_unknown_topics_are_not_assigned() {
    let members = members(&[&[1, 9]]);
    assert_eq!(loads(&members, &assign(&members, &topics(&[0]))), [0]);
    assert!(assign(&[], &topics(&[1])).is_empty());
}
