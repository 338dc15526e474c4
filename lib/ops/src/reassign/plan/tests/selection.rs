//! Plans that cannot use every broker or topic: exclusions, targets, cordons, full disks and running moves.

use proptest::collection::vec;
use proptest::prelude::{prop_assert, prop_assert_eq, proptest};
use proptest::sample::subsequence;

use super::exhaustive::{any_cluster, strategies};
use super::*;

pub fn excluding(strategy: Strategy, brokers: &[i32], topics: &[&str]) -> PlanRequest {
    let topics = topics.iter().map(ToString::to_string).collect();
    PlanRequest { exclusions: Exclusions { brokers: set(brokers), topics }, ..strategy.into() }
}

fn three_brokers(partitions: &[&[i32]]) -> PlanCluster {
    plan_cluster(&[(1, "-"), (2, "-"), (3, "-")], partitions)
}

#[test]
fn filling_an_empty_broker_needs_no_caveat() {
    assert_eq!(caveats(&grown_cluster(|_| 100), Rebalance), []);
}

#[test]
fn demoted_broker_is_reported_unless_it_has_too_few_replicas_to_tell() {
    let demoted = three_brokers(&[&[1, 3], &[1, 3], &[2, 1]]);
    assert_eq!(caveats(&demoted, Leaders), [Caveat::PromotesDemoted(set(&[3]))]);
    assert_eq!(moves(&demoted, excluding(Leaders, &[3], &[])), []);

    assert_eq!(caveats(&three_brokers(&[&[1, 3], &[1, 2], &[2, 1]]), Leaders), []);
}

#[test]
fn only_in_sync_replica_stays_although_its_broker_is_excluded() {
    let mut cluster = three_brokers(&[&[1, 2]]);
    let request = excluding(SetReplicationFactor(1), &[2], &[]);
    assert_eq!(caveats(&cluster, request.clone()), []);

    cluster.partitions.values_mut().next().unwrap().isr = nodes(&[2]);
    assert_eq!(caveats(&cluster, request), [Caveat::ExcludedLeader(NodeId(2))]);
}

#[test]
fn drain_reports_uneven_leaders_only_if_reordering_helps() {
    let uneven = three_brokers(&[&[1, 2], &[1, 2], &[1, 2], &[1, 2], &[2, 3]]);
    assert_eq!(caveats(&uneven, drain(&[3])), [Caveat::UnevenLeaders(3)]);

    let fixed = three_brokers(&[&[1], &[1], &[1], &[1], &[2, 3]]);
    assert_eq!(caveats(&fixed, drain(&[3])), [Caveat::Uneven(Obstacle::DrainOnly)]);
}

/// Makes the last replica of some partitions the target of a running move, which is not in sync yet.
fn start_moves(cluster: &mut PlanCluster, positions: &[usize]) {
    for &position in positions {
        let Some(partition) = cluster.partitions.values_mut().nth(position) else { continue };
        let Some(source) = cluster.brokers.keys().find(|id| !partition.replicas.contains(id)) else {
            continue;
        };
        *partition.isr.last_mut().unwrap() = *source;
    }
}

const RANDOM_CASES: u32 = if option_env!("KR_TEST_LONG").is_some() { 96 } else { 24 };

proptest! {
    #![proptest_config(proptest::test_runner::Config { cases: RANDOM_CASES, ..Default::default() })]

    #[test]
    fn plan_respects_every_restriction(
        mut cluster in any_cluster(30),
        excluded in subsequence(vec![1, 2, 3], 0..=2),
        (cordoned, full, room) in (1..10i32, 1..8i32, 0..2000u64),
        moving in vec(0..30usize, 0..5),
        is_by_bytes: bool,
        has_targets: bool,
    ) {
        push(&mut cluster, "kept", &[1, 2], 500);
        start_moves(&mut cluster, &moving);
        for (id, broker) in &mut cluster.brokers {
            broker.is_cordoned = id.0 == cordoned;
            broker.room_bytes = (id.0 == full).then_some(room);
        }

        for strategy in strategies(&cluster) {
            let is_balancing = matches!(strategy, Add(_) | Rebalance | Leaders);
            let mut request = excluding(strategy, &excluded, &["k*"]);
            request.measure = if is_by_bytes { BalanceMeasure::Bytes } else { BalanceMeasure::Count };
            if has_targets && !matches!(request.strategy, Add(_)) {
                request.targets = cluster.brokers.keys().copied().filter(|id| id.0 > 3).collect();
            }
            let Ok(planned) = plan(&cluster, &request) else { continue };

            for one in &planned.moves {
                prop_assert!(&*one.partition.topic != "kept");
                for id in one.adding() {
                    prop_assert!(id.0 != cordoned && !excluded.contains(&id.0), "{:?}", request);
                    prop_assert!(request.targets.is_empty() || id.0 > 3, "{:?}", request);
                }
                if is_balancing {
                    prop_assert!(!one.to.contains(&NodeId(cordoned)), "{:?}", request);
                    prop_assert!(one.removing().all(|id| !excluded.contains(&id.0)), "{:?}", request);
                }
                if one.to[0] != one.from[0] && excluded.contains(&one.to[0].0) {
                    prop_assert!(!cluster.brokers[&one.from[0]].is_usable, "{:?}", request);
                    prop_assert!(planned.caveats.contains(&Caveat::ExcludedLeader(one.to[0])));
                }
            }
            let to_full = planned.moves.iter().filter(|one| one.adding().any(|id| id.0 == full));
            let overfills = to_full.filter_map(|one| one.bytes).sum::<u64>() > room;
            prop_assert_eq!(overfills, planned.caveats.iter().any(|caveat| matches!(caveat, Caveat::Overfull { .. })));
            prop_assert!(!(overfills && is_balancing), "{:?}", request);
        }
    }

    #[test]
    fn second_plan_is_empty_with_a_cordon_and_an_exclusion(
        mut cluster in any_cluster(30),
        excluded in subsequence(vec![1, 2, 3], 0..=1),
        is_by_bytes: bool,
    ) {
        broker(&mut cluster, 1).is_cordoned = true;
        for strategy in strategies(&cluster) {
            let measure = if is_by_bytes { BalanceMeasure::Bytes } else { BalanceMeasure::Count };
            let request = PlanRequest { measure, ..excluding(strategy, &excluded, &[]) };
            let Ok(planned) = plan(&cluster, &request) else { continue };
            prop_assert_eq!(moves(&executed(&cluster, &planned.moves), request.clone()), [], "{:?}", request);
        }
    }
}
