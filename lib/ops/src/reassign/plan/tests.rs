//! Properties that every plan must have, and regression tests.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_wire::ids::{NodeId, PartitionId};
use proptest::prelude::*;

use super::*;

fn nodes(ids: &[i32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

fn set(ids: &[i32]) -> BTreeSet<NodeId> {
    nodes(ids).into_iter().collect()
}

fn topics(names: &[&str]) -> BTreeSet<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

/// Creates a cluster from brokers as `(id, rack)`, where "-" means no rack, and the partitions of topic `t`. All
/// replicas are in sync.
fn plan_cluster(brokers: &[(i32, &str)], partitions: &[&[i32]]) -> PlanCluster {
    let broker = |(id, rack): &(i32, &str)| {
        let rack = (*rack != "-").then(|| (*rack).to_owned());
        (NodeId(*id), PlanBroker { rack, is_usable: true, is_cordoned: false })
    };
    let partition = |(index, replicas): (usize, &&[i32])| {
        let index = i32::try_from(index).unwrap();
        let replicas = nodes(replicas);
        let isr = replicas.clone();
        (TopicPartition::new("t", PartitionId(index)), PlanPartition { replicas, isr, bytes: Some(100) })
    };
    PlanCluster {
        brokers: brokers.iter().map(broker).collect(),
        partitions: partitions.iter().enumerate().map(partition).collect(),
        ..PlanCluster::default()
    }
}

fn lists(moves: &[Move]) -> Vec<(i32, Vec<i32>)> {
    moves
        .iter()
        .map(|change| (change.partition.partition.0, change.to.iter().map(|node| node.0).collect()))
        .collect()
}

/// `kr broker drain N` moves only that broker's replicas.
#[test]
fn drain_moves_only_replicas_of_that_broker() {
    let plan_cluster = plan_cluster(
        &[(1, "-"), (2, "-"), (3, "-"), (4, "-")],
        &[&[1, 2, 3], &[2, 3, 4], &[3, 1, 2], &[4, 2, 1]],
    );
    let moves = drain(&plan_cluster, &set(&[3]), &set(&[]), None, BalanceMeasure::Count).unwrap();
    assert_eq!(lists(&moves), [(0, vec![1, 2, 4]), (1, vec![2, 1, 4]), (2, vec![4, 1, 2])]);
}

#[test]
fn drain_keeps_racks_apart() {
    let plan_cluster = plan_cluster(&[(1, "a"), (2, "b"), (3, "c"), (4, "a"), (5, "c")], &[&[1, 2, 3]]);
    let moves = drain(&plan_cluster, &set(&[3]), &set(&[]), None, BalanceMeasure::Count).unwrap();
    assert_eq!(lists(&moves), [(0, vec![1, 2, 5])]);
}

#[test]
fn drain_fails_with_too_few_brokers() {
    let plan_cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-")], &[&[1, 2, 3]]);
    let error = drain(&plan_cluster, &set(&[3]), &set(&[]), None, BalanceMeasure::Count).unwrap_err();
    assert_eq!(error.to_string(), "t-0 needs 3 brokers, but only 2 are available");
    let error = drain(&plan_cluster, &set(&[9]), &set(&[]), None, BalanceMeasure::Count).unwrap_err();
    assert_eq!(error, PlanError::UnknownBroker(NodeId(9)));
}

#[test]
fn new_broker_gets_only_its_fair_share() {
    let plan_cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-")], &[&[1], &[2], &[1], &[2], &[1], &[2]]);
    let moves = add(&plan_cluster, &set(&[3]), None, BalanceMeasure::Count).unwrap();
    assert_eq!(moves.len(), 2);
    assert!(moves.iter().all(|change| change.to == nodes(&[3])));
}

#[test]
fn balanced_cluster_is_not_changed() {
    let even = plan_cluster(&[(1, "-"), (2, "-")], &[&[1], &[2], &[1], &[2]]);
    assert_eq!(rebalance(&even, None, BalanceMeasure::Count), []);
    assert_eq!(leaders(&even, None), []);
    assert_eq!(racks(&even, None, BalanceMeasure::Count), []);
}

#[test]
fn rebalance_by_bytes_balances_bytes_instead_of_replica_counts() {
    let mut uneven = plan_cluster(&[(1, "-"), (2, "-")], &[&[1], &[1], &[2], &[2]]);
    for (name, bytes) in [(0, 900), (1, 300), (2, 10), (3, 10)] {
        let name = TopicPartition::new("t", PartitionId(name));
        uneven.partitions.get_mut(&name).unwrap().bytes = Some(bytes);
    }
    assert_eq!(lists(&rebalance(&uneven, None, BalanceMeasure::Bytes)), [(0, vec![2])]);
    assert_eq!(rebalance(&uneven, None, BalanceMeasure::Count), []);
}

/// The replication factor can be lowered while brokers are down. Dead replicas are removed first.
#[test]
fn lower_replication_factor_drops_dead_replicas_first() {
    let mut plan_cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-")], &[&[1, 2, 3], &[2, 3, 1]]);
    plan_cluster.brokers.get_mut(&NodeId(2)).unwrap().is_usable = false;
    let moves = replication(&plan_cluster, &topics(&["t"]), 2, BalanceMeasure::Count).unwrap();
    assert_eq!(lists(&moves), [(0, vec![1, 3]), (1, vec![3, 1])]);
}

#[test]
fn lower_replication_factor_keeps_in_sync_replicas_and_the_preferred_leader() {
    let mut plan_cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-")], &[&[1, 2, 3]]);
    plan_cluster.partitions.values_mut().next().unwrap().isr = nodes(&[1, 3]);
    assert_eq!(
        lists(&replication(&plan_cluster, &topics(&["t"]), 2, BalanceMeasure::Count).unwrap()),
        [(0, vec![1, 3])]
    );
    assert_eq!(
        lists(&replication(&plan_cluster, &topics(&["t"]), 1, BalanceMeasure::Count).unwrap()),
        [(0, vec![1])]
    );
}

#[test]
fn higher_replication_factor_uses_unused_racks() {
    let plan_cluster = plan_cluster(&[(1, "a"), (2, "a"), (3, "b"), (4, "b")], &[&[1], &[3]]);
    let moves = replication(&plan_cluster, &topics(&["t"]), 2, BalanceMeasure::Count).unwrap();
    assert_eq!(lists(&moves), [(0, vec![1, 4]), (1, vec![3, 2])]);
    let error = replication(&plan_cluster, &topics(&["t"]), 5, BalanceMeasure::Count).unwrap_err();
    assert_eq!(error.to_string(), "t-0 needs 5 brokers, but only 4 are available");
}

#[test]
fn replicas_that_share_a_rack_are_separated() {
    let plan_cluster = plan_cluster(&[(1, "a"), (2, "a"), (3, "b"), (4, "c")], &[&[1, 2, 3], &[1, 3, 4]]);
    assert_eq!(lists(&racks(&plan_cluster, None, BalanceMeasure::Count)), [(0, vec![1, 4, 3])]);
}

#[test]
fn leaders_are_balanced_without_moving_data() {
    let plan_cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-")], &[&[1, 2], &[1, 3], &[1, 2]]);
    let moves = leaders(&plan_cluster, None);
    assert!(moves.iter().all(|change| change.adding().count() == 0));
    let mut firsts: Vec<i32> = plan_cluster
        .partitions
        .iter()
        .map(|(name, now)| {
            let to = moves.iter().find(|change| change.partition == *name).map(|change| &change.to);
            to.unwrap_or(&now.replicas)[0].0
        })
        .collect();
    firsts.sort_unstable();
    assert_eq!(firsts, [1, 2, 3]);
}

#[test]
fn cost_counts_the_data_of_new_replicas() {
    let plan_cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-")], &[&[1, 2]]);
    let moves = drain(&plan_cluster, &set(&[2]), &set(&[]), None, BalanceMeasure::Count).unwrap();
    let cost = cost(&moves);
    assert_eq!((cost.replicas, cost.bytes), (1, Some(100)));
    assert_eq!(cost.incoming, BTreeMap::from([(NodeId(3), 100)]));
    assert_eq!(cost.outgoing, BTreeMap::from([(NodeId(1), 100)]));
}

#[test]
fn written_plan_file_can_be_read_and_invalid_files_are_rejected() {
    let name = TopicPartition::new("orders", PartitionId(0));
    let replicas = nodes(&[1, 2]);
    let text = write_file(&[Move {
        partition: name.clone(),
        from: vec![NodeId(7)],
        to: replicas.clone(),
        bytes: None,
    }]);
    assert_eq!(
        text,
        r#"{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1,2],"log_dirs":["any","any"],"planned_from":[7]}]}"#
    );
    let wanted = RequestedReplicas { planned_from: Some(vec![NodeId(7)]), ..replicas.into() };
    let wanted = BTreeMap::from([(name, wanted)]);
    assert_eq!(read_file(&text).unwrap(), wanted);
    let printed = format!(
        "Current partition replica assignment\n{{}}\n\nProposed partition reassignment configuration\n{text}\n"
    );
    assert_eq!(read_file(&printed).unwrap(), wanted);
    let row =
        |fields: &str| format!(r#"{{"version":1,"partitions":[{{"topic":"t","partition":0,{fields}}}]}}"#);
    for (text, why) in [
        (row(r#""replicas":[]"#), "t-0 has no replicas"),
        (row(r#""replicas":[1,1]"#), "t-0 has broker 1 twice"),
        (row(r#""replicas":[1,2],"log_dirs":["any"]"#), "t-0 has 2 replicas and 1 log_dirs"),
        (r#"{"version":2,"partitions":[]}"#.to_owned(), "unsupported version 2; only 1 is supported"),
    ] {
        assert_eq!(read_file(&text).unwrap_err().to_string(), why);
    }
    assert!(read_file(&write_file(&[])).unwrap().is_empty());
    assert!(matches!(read_file("[]"), Err(FileError::Json(_))));
}

prop_compose! {
    /// Generates up to 8 brokers on up to 3 racks, of which one may be dead, and up to 20 partitions.
    fn any_cluster()(
        racks in proptest::collection::vec(0usize..4, 3..8),
        dead in proptest::option::of(0usize..8),
        partitions in proptest::collection::vec((0usize..64, 1usize..4, 0u64..1000), 0..20),
    ) -> PlanCluster {
        let names = ["-", "a", "b", "c"];
        let brokers: Vec<(i32, &str)> = (1i32..).zip(racks).map(|(id, rack)| (id, names[rack])).collect();
        let count = brokers.len();
        let mut plan_cluster = plan_cluster(&brokers, &[]);
        for (index, (first, factor, bytes)) in (0i32..).zip(partitions) {
            let replicas: Vec<NodeId> =
                (0..factor).map(|step| NodeId(i32::try_from((first + step) % count).unwrap() + 1)).collect();
            let partition = PlanPartition { isr: replicas.clone(), replicas, bytes: Some(bytes) };
            plan_cluster.partitions.insert(TopicPartition::new("t", PartitionId(index)), partition);
        }
        if let Some(broker) = dead.and_then(|slot| plan_cluster.brokers.values_mut().nth(slot)) {
            broker.is_usable = false;
        }
        plan_cluster
    }
}

/// Checks the properties that every plan must have.
fn is_sound(plan_cluster: &PlanCluster, moves: &[Move]) -> Result<(), TestCaseError> {
    for change in moves {
        prop_assert_eq!(&plan_cluster.partitions[&change.partition].replicas, &change.from);
        prop_assert_ne!(&change.from, &change.to);
        prop_assert!(!change.to.is_empty());
        let unlike: BTreeSet<NodeId> = change.to.iter().copied().collect();
        prop_assert_eq!(unlike.len(), change.to.len());
        for node in change.adding() {
            prop_assert!(plan_cluster.brokers[&node].is_usable);
        }
    }
    Ok(())
}

proptest! {
    #[test]
    fn every_plan_is_sound(plan_cluster in any_cluster(), factor in 1usize..4, by_bytes in any::<bool>()) {
        let weigh = if by_bytes { BalanceMeasure::Bytes } else { BalanceMeasure::Count };
        let evened = rebalance(&plan_cluster, None, weigh);
        is_sound(&plan_cluster, &evened)?;
        prop_assert!(evened.iter().all(|change| change.to.len() == change.from.len()));
        is_sound(&plan_cluster, &racks(&plan_cluster, None, weigh))?;
        is_sound(&plan_cluster, &leaders(&plan_cluster, None))?;
        if let Ok(moves) = replication(&plan_cluster, &topics(&["t"]), factor, weigh) {
            is_sound(&plan_cluster, &moves)?;
            prop_assert!(moves.iter().all(|change| change.to.len() == factor));
        }
        if let Ok(moves) = drain(&plan_cluster, &set(&[1]), &set(&[]), None, weigh) {
            is_sound(&plan_cluster, &moves)?;
            prop_assert!(moves.iter().all(|change| !change.to.contains(&NodeId(1))));
            prop_assert!(moves.iter().all(|change| change.removing().eq([NodeId(1)])));
        }
    }

    #[test]
    fn executed_plan_leaves_nothing_to_do(plan_cluster in any_cluster()) {
        let moves = racks(&plan_cluster, None, BalanceMeasure::Count);
        let mut after = plan_cluster.clone();
        for change in &moves {
            after.partitions.get_mut(&change.partition).unwrap().replicas = change.to.clone();
        }
        prop_assert_eq!(racks(&after, None, BalanceMeasure::Count), []);
    }
}

/// Searching all partitions for each move would take hundreds of millions of steps at this size.
#[test]
fn large_cluster_is_balanced() {
    let plan_cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-"), (4, "-")], &vec![&[1, 2][..]; 20_000]);
    assert_eq!(rebalance(&plan_cluster, None, BalanceMeasure::Count).len(), 20_000);
    assert_eq!(leaders(&plan_cluster, None).len(), 10_000);
}
