//! Compares plans for small clusters with the best of all allowed assignments. The scores share no code with the planner.

use proptest::collection::vec;
use proptest::prelude::{Just, prop_assert, prop_assert_eq, prop_oneof, proptest};
use proptest::sample::subsequence;
use proptest::strategy::Strategy as Generator;

use super::*;

/// Limit of the assignments that one search tries.
const MAX_ASSIGNMENTS: usize = 8_000;

/// Generates 3 to 6 brokers, in unequal racks or in none, of which one may be dead. Replication factors are mixed.
pub fn any_cluster(max_partitions: usize) -> impl Generator<Value = PlanCluster> {
    (3..=6i32, 0..=3usize, prop_oneof![Just(1), Just(3), Just(100)], 0..=2i32).prop_flat_map(
        move |(brokers, racks, topics, empty)| {
            let replicas = subsequence(Vec::from_iter(1..=(brokers - empty).max(3)), 1..=3).prop_shuffle();
            let partitions = vec((0..topics, replicas, 0..1000u64), 1..=max_partitions);
            (vec(0..racks.max(1), brokers as usize), 1..20, partitions).prop_map(
                move |(rack_of, dead, partitions)| {
                    let mut cluster = PlanCluster::default();
                    for (id, rack) in (1..).zip(rack_of) {
                        let rack = (racks > 0).then(|| rack.to_string());
                        cluster.brokers.insert(
                            NodeId(id),
                            PlanBroker { rack, is_usable: id != dead, ..PlanBroker::default() },
                        );
                    }
                    for (topic, replicas, bytes) in partitions {
                        push(&mut cluster, &format!("t{topic}"), &replicas, bytes);
                    }
                    cluster
                },
            )
        },
    )
}

pub fn strategies(cluster: &PlanCluster) -> Vec<Strategy> {
    let last = cluster.brokers.len() as i32;
    let resized = (1..=3).map(SetReplicationFactor);
    [Rebalance, Racks, Leaders, Add(set(&[last])), Add(set(&[last - 1, last])), drain(&[1]), drain(&[1, 2])]
        .into_iter()
        .chain(resized)
        .collect()
}

/// Returns every set of brokers that a strategy allows for a partition, as the manual describes it.
fn allowed_sets(cluster: &PlanCluster, strategy: &Strategy, before: &[NodeId]) -> Vec<Vec<NodeId>> {
    let is_live = |id: &NodeId| cluster.brokers[id].is_usable;
    let factor = if let SetReplicationFactor(factor) = strategy { *factor } else { before.len() };
    let in_use = replica_lists(cluster).concat();

    let mut sets = Vec::new();
    for mask in 0..1u32 << cluster.brokers.len() {
        let after: Vec<NodeId> =
            cluster.brokers.keys().copied().filter(|id| mask & 1 << (id.0 - 1) != 0).collect();
        let added: Vec<NodeId> = after.iter().copied().filter(|id| !before.contains(id)).collect();
        let removed: Vec<NodeId> = before.iter().copied().filter(|id| !after.contains(id)).collect();
        let is_allowed = match strategy {
            Drain { from, .. } => {
                removed.iter().all(|id| from.contains(id)) && !after.iter().any(|id| from.contains(id))
            }
            Add(new) if !new.iter().any(is_live) => added.is_empty(),
            Add(new) => {
                added.iter().all(|id| new.contains(id) || in_use.contains(id)) && removed.iter().all(is_live)
            }
            Rebalance => removed.iter().all(is_live),
            SetReplicationFactor(_) => removed.is_empty() || added.is_empty() && after.iter().all(is_live),
            Racks => true,
            Leaders => added.is_empty(),
        };
        if is_allowed && after.len() == factor && added.iter().all(is_live) {
            sets.push(after);
        }
    }
    sets
}

/// Returns the lowest score of all combinations of choices, or `None` if there are too many.
fn lowest<S: Ord>(choices: &[Vec<Vec<NodeId>>], score: impl Fn(&[&[NodeId]]) -> S) -> Option<S> {
    let combinations: usize = choices.iter().map(Vec::len).product();
    if combinations > MAX_ASSIGNMENTS {
        return None;
    }
    let scores = (0..combinations).map(|mut number| {
        let mut assignment = Vec::new();
        for options in choices {
            assignment.push(&options[number % options.len()][..]);
            number /= options.len();
        }
        score(&assignment)
    });
    scores.min()
}

/// Returns the sums of the squared counts: of each topic on each broker, and of the brokers' totals.
fn squares(topics: &[&str], assignment: &[&[NodeId]]) -> [usize; 2] {
    let mut sums = [0; 2];
    let mut in_topic = [0; 7];
    let mut totals = [0; 7];
    for (index, brokers) in assignment.iter().enumerate() {
        if index > 0 && topics[index] != topics[index - 1] {
            in_topic = [0; 7];
        }
        for id in *brokers {
            let broker = id.0 as usize;
            sums = [sums[0] + 2 * in_topic[broker] + 1, sums[1] + 2 * totals[broker] + 1];
            in_topic[broker] += 1;
            totals[broker] += 1;
        }
    }
    sums
}

fn pairs_in_a_rack(racks: &[Option<&str>], replicas: &[NodeId]) -> usize {
    let rack = |position: usize| racks[replicas[position].0 as usize - 1];
    (0..replicas.len())
        .map(|one| (0..one).filter(|other| rack(one).is_some() && rack(one) == rack(*other)).count())
        .sum()
}

fn growth_of_old_brokers(strategy: &Strategy, before: &[&[NodeId]], after: &[&[NodeId]]) -> usize {
    let Add(new) = strategy else { return 0 };
    let count = |lists: &[&[NodeId]], id| lists.iter().filter(|list| list.contains(&id)).count();
    (1..=6)
        .map(NodeId)
        .filter(|id| !new.contains(id))
        .map(|id| count(after, id).saturating_sub(count(before, id)))
        .sum()
}

fn replica_lists(cluster: &PlanCluster) -> Vec<&[NodeId]> {
    cluster.partitions.values().map(|partition| &partition.replicas[..]).collect()
}

fn topic_names(cluster: &PlanCluster) -> Vec<&str> {
    cluster.partitions.keys().map(|name| &*name.topic).collect()
}

fn rack_names(cluster: &PlanCluster) -> Vec<Option<&str>> {
    cluster.brokers.values().map(|broker| broker.rack.as_deref()).collect()
}

const RANDOM_CASES: u32 = if option_env!("KR_TEST_LONG").is_some() { 96 } else { 24 };

proptest! {
    #![proptest_config(proptest::test_runner::Config { cases: RANDOM_CASES, ..Default::default() })]

    #[test]
    fn no_allowed_assignment_has_better_replicas(cluster in any_cluster(6)) {
        let before = replica_lists(&cluster);
        let topics = topic_names(&cluster);
        let racks = rack_names(&cluster);
        for strategy in strategies(&cluster) {
            let choices: Vec<_> = before.iter().map(|replicas| allowed_sets(&cluster, &strategy, replicas)).collect();
            let score = |assignment: &[&[NodeId]]| {
                let shared = assignment.iter().map(|replicas| pairs_in_a_rack(&racks, replicas)).sum();
                let copies = assignment.iter().zip(&before).map(|(new, old)| new.iter().filter(|id| !old.contains(id)).count()).sum();
                let [by_topic, in_total] = squares(&topics, assignment);
                let unwanted = if strategy == Racks { copies } else { growth_of_old_brokers(&strategy, &before, assignment) };
                [shared, unwanted, by_topic, in_total, copies]
            };

            let planned = plan(&cluster, &strategy.clone().into());
            prop_assert_eq!(planned.is_err(), choices.iter().any(Vec::is_empty), "{:?}", strategy);
            if let (Ok(planned), Some(best)) = (planned, lowest(&choices, score)) {
                prop_assert_eq!(score(&replica_lists(&executed(&cluster, &planned.moves))), best, "{:?}", strategy);
            }
        }
    }

    #[test]
    fn no_assignment_is_better_without_the_excluded_broker(cluster in any_cluster(6), excluded in 2..=3i32) {
        let before = replica_lists(&cluster);
        let topics = topic_names(&cluster);
        let racks = rack_names(&cluster);
        let score = |assignment: &[&[NodeId]]| {
            let shared: usize = assignment.iter().map(|replicas| pairs_in_a_rack(&racks, replicas)).sum();
            (shared, squares(&topics, assignment))
        };

        for strategy in [Rebalance, drain(&[1]), SetReplicationFactor(3)] {
            let mut choices = Vec::new();
            for old in &before {
                let mut sets = allowed_sets(&cluster, &strategy, old);
                sets.retain(|new| new.contains(&NodeId(excluded)) == old.contains(&NodeId(excluded)));
                choices.push(sets);
            }

            let planned = plan(&cluster, &selection::excluding(strategy, &[excluded], &[]));
            prop_assert_eq!(planned.is_err(), choices.iter().any(Vec::is_empty));
            if let (Ok(planned), Some(best)) = (planned, lowest(&choices, score)) {
                prop_assert_eq!(score(&replica_lists(&executed(&cluster, &planned.moves))), best);
            }
        }
    }

    #[test]
    fn no_order_has_better_leaders(cluster in any_cluster(8)) {
        let before = replica_lists(&cluster);
        let topics = topic_names(&cluster);
        let score = |leaders: &[&[NodeId]]| {
            let dead = leaders.iter().filter(|leader| !cluster.brokers[&leader[0]].is_usable).count();
            let changes = leaders.iter().zip(&before).filter(|(new, old)| new[0] != old[0]).count();
            (dead, squares(&topics, leaders), changes)
        };

        let is_healthy = cluster.brokers.values().all(|broker| broker.is_usable);
        for strategy in [Leaders].into_iter().chain(is_healthy.then_some(Rebalance)) {
            let after = executed(&cluster, &moves(&cluster, strategy));
            let lists = replica_lists(&after);
            let choices: Vec<Vec<_>> = lists.iter().map(|list| list.iter().map(|id| vec![*id]).collect()).collect();
            let leaders: Vec<&[NodeId]> = lists.iter().map(|list| &list[..1]).collect();
            prop_assert_eq!(Some(score(&leaders)), lowest(&choices, score));
        }
    }

    #[test]
    fn plan_makes_only_allowed_moves_and_the_next_is_empty(cluster in any_cluster(40), is_by_bytes: bool, has_topics: bool) {
        let racks = rack_names(&cluster);
        for strategy in strategies(&cluster) {
            let measure = if is_by_bytes { BalanceMeasure::Bytes } else { BalanceMeasure::Count };
            let request = PlanRequest { measure, topics: has_topics.then(|| ["t0".to_owned()].into()), ..strategy.into() };
            let Ok(planned) = plan(&cluster, &request) else { continue };

            for Move { partition, from, to, .. } in &planned.moves {
                let mut sorted = to.clone();
                sorted.sort();
                let allowed = allowed_sets(&cluster, &request.strategy, from);
                prop_assert!(allowed.contains(&sorted), "{:?}", request);
                let fewest_pairs = allowed.iter().map(|other| pairs_in_a_rack(&racks, other)).min().unwrap();
                prop_assert!(pairs_in_a_rack(&racks, to) == fewest_pairs, "{:?}", request);
                prop_assert!(!has_topics || &*partition.topic == "t0");
            }
            let after = executed(&cluster, &planned.moves);
            prop_assert_eq!(moves(&after, request.clone()), [], "{:?}", request);
        }
    }
}
