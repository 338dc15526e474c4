//! Tests of the assignors: each partition is assigned once, loads are even, and members keep their partitions.

use kr_wire::ids::{PartitionId, Uuid};

use super::*;

fn id(topic: u128) -> TopicId {
    TopicId(Uuid::from_u128(topic))
}

/// Creates cluster metadata with topics 1, 2, ... that have these numbers of partitions.
fn cluster(partitions: &[usize]) -> ClusterMetadata {
    let topics = (1..).zip(partitions).map(|(topic, count)| (format!("topic-{topic}"), id(topic), *count));
    ClusterMetadata::default().with_topics(1, topics)
}

fn member(name: &str, topics: &[u128]) -> Subscriber {
    let topics = Arc::new(topics.iter().map(|topic| id(*topic)).collect());
    Subscriber {
        id: name.into(),
        instance_id: None,
        topics,
        missing_topics: Default::default(),
        previous: Arc::default(),
    }
}

/// Returns the members with their new target assignment as the previous one.
fn after(members: &[Subscriber], targets: &Targets) -> Vec<Subscriber> {
    let with = |member: &Subscriber| Subscriber {
        previous: Arc::new(targets.get(&member.id).cloned().unwrap_or_default()),
        ..member.clone()
    };
    members.iter().map(with).collect()
}

fn indexes(targets: &Targets, member: &str, topic: u128) -> Vec<i32> {
    let partitions = targets.get(member).and_then(|target| target.get(&id(topic)));
    partitions.into_iter().flatten().map(|partition| partition.0).collect()
}

fn load(targets: &Targets, member: &str) -> usize {
    targets.get(member).map_or(0, |target| target.values().map(BTreeSet::len).sum())
}

fn assert_each_partition_has_one_subscriber(members: &[Subscriber], targets: &Targets, partitions: &[usize]) {
    let mut owners = BTreeMap::<(TopicId, PartitionId), &str>::new();
    for member in members {
        for (topic, partitions) in targets.get(&member.id).into_iter().flatten() {
            assert!(member.topics.contains(topic), "{} does not subscribe to {topic}", member.id);
            for partition in partitions {
                assert_eq!(owners.insert((*topic, *partition), &member.id), None, "{topic}-{partition}");
            }
        }
    }
    assert_eq!(owners.len(), partitions.iter().sum::<usize>());
}

#[test]
fn range_assigns_consecutive_partitions_and_aligns_topics_of_equal_size() {
    let members = [member("a", &[1, 2]), member("b", &[1, 2])];
    let targets = assign(Assignor::Range, &members, &cluster(&[3, 3]));
    for topic in [1, 2] {
        assert_eq!(indexes(&targets, "a", topic), [0, 1]);
        assert_eq!(indexes(&targets, "b", topic), [2]);
    }
}

#[test]
fn range_orders_static_members_by_instance_id() {
    let mut members = [member("a", &[1]), member("z", &[1])];
    members[1].instance_id = Some("i".into());
    let targets = assign(Assignor::Range, &members, &cluster(&[3]));
    assert_eq!(indexes(&targets, "z", 1), [0, 1]);
}

#[test]
fn uniform_fills_one_member_after_the_other() {
    let members = [member("a", &[1]), member("b", &[1])];
    let targets = assign(Assignor::Uniform, &members, &cluster(&[5]));
    assert_eq!(indexes(&targets, "a", 1), [0, 1]);
    assert_eq!(indexes(&targets, "b", 1), [2, 3, 4]);
}

#[test]
fn uniform_moves_no_more_partitions_than_a_new_member_needs() {
    let topics = cluster(&[6]);
    let mut members = vec![member("a", &[1]), member("b", &[1])];
    let before = assign(Assignor::Uniform, &members, &topics);
    members = after(&members, &before);
    members.push(member("c", &[1]));
    let targets = assign(Assignor::Uniform, &members, &topics);
    assert_eq!(indexes(&targets, "a", 1), [0, 1]);
    assert_eq!(indexes(&targets, "b", 1), [3, 4]);
    assert_eq!(indexes(&targets, "c", 1), [2, 5]);
}

#[test]
fn uniform_balances_members_with_different_subscriptions() {
    let partitions = [4, 4, 2];
    let topics = cluster(&partitions);
    let mut members = vec![member("a", &[1, 2, 3]), member("b", &[1]), member("c", &[2])];
    for _ in 0..2 {
        let targets = assign(Assignor::Uniform, &members, &topics);
        assert_each_partition_has_one_subscriber(&members, &targets, &partitions);
        let loads = ["a", "b", "c"].map(|member| load(&targets, member));
        assert!(loads.iter().all(|load| (3..=4).contains(load)), "{loads:?}");
        members = after(&members, &targets);
    }
    let settled = assign(Assignor::Uniform, &members, &topics);
    assert_eq!(after(&members, &settled).iter().map(|m| &m.previous).collect::<Vec<_>>(), {
        members.iter().map(|m| &m.previous).collect::<Vec<_>>()
    });
}

#[test]
fn groups_without_members_or_topics_get_nothing() {
    for assignor in [Assignor::Uniform, Assignor::Range] {
        assert!(assign(assignor, &[], &cluster(&[1])).is_empty());
        let targets = assign(assignor, &[member("a", &[])], &cluster(&[1]));
        assert_eq!(load(&targets, "a"), 0);
        // The topic does not exist.
        let targets = assign(assignor, &[member("a", &[9])], &cluster(&[1]));
        assert_eq!(load(&targets, "a"), 0);
    }
}

#[test]
fn uniform_moves_nothing_between_members_whose_shares_differ_by_one() {
    let mut members = [member("a", &[1]), member("b", &[1])];
    members[0].previous = Arc::new([(id(1), [0, 1].map(PartitionId).into())].into());
    members[1].previous = Arc::new([(id(1), [2, 3, 4].map(PartitionId).into())].into());
    let targets = assign(Assignor::Uniform, &members, &cluster(&[5]));
    assert_eq!((indexes(&targets, "a", 1), indexes(&targets, "b", 1)), (vec![0, 1], vec![2, 3, 4]));
}
