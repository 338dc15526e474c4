//! Examples of each strategy, goal and caveat.

mod exhaustive;
mod selection;

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_wire::ids::{NodeId, PartitionId};

use super::Strategy::*;
use super::*;

fn nodes(ids: &[i32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

fn set(ids: &[i32]) -> BTreeSet<NodeId> {
    nodes(ids).into_iter().collect()
}

fn drain(ids: &[i32]) -> Strategy {
    Drain { from: set(ids) }
}

fn by_bytes(strategy: Strategy) -> PlanRequest {
    PlanRequest { measure: BalanceMeasure::Bytes, ..strategy.into() }
}

fn moves(cluster: &PlanCluster, request: impl Into<PlanRequest>) -> Vec<Move> {
    plan(cluster, &request.into()).unwrap().moves
}

fn caveats(cluster: &PlanCluster, request: impl Into<PlanRequest>) -> Vec<Caveat> {
    plan(cluster, &request.into()).unwrap().caveats
}

/// Returns the cluster after the moves.
fn executed(cluster: &PlanCluster, moves: &[Move]) -> PlanCluster {
    let mut after = cluster.clone();
    for change in moves {
        let partition =
            PlanPartition { replicas: change.to.clone(), isr: change.to.clone(), bytes: change.bytes };
        after.partitions.insert(change.partition.clone(), partition);
    }
    after
}

/// Adds a partition whose replicas are in sync.
fn push(cluster: &mut PlanCluster, topic: &str, replicas: &[i32], bytes: u64) {
    let name = TopicPartition::new(topic, PartitionId(cluster.partitions.len() as i32));
    cluster
        .partitions
        .insert(name, PlanPartition { replicas: nodes(replicas), isr: nodes(replicas), bytes: Some(bytes) });
}

fn broker(cluster: &mut PlanCluster, id: i32) -> &mut PlanBroker {
    cluster.brokers.get_mut(&NodeId(id)).unwrap()
}

/// Creates four brokers, of which the first three hold four topics of 12 partitions.
fn grown_cluster(bytes: impl Fn(u64) -> u64) -> PlanCluster {
    let mut cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-"), (4, "-")], &[]);
    for number in 0..48 {
        let replicas = [0, 1, 2].map(|step| (number + step) % 3 + 1);
        push(&mut cluster, &format!("t{}", number / 12), &replicas, bytes(number as u64));
    }
    cluster
}

/// Returns how often each key occurs, in the order of the keys.
fn counts<K: Ord>(keys: impl Iterator<Item = K>) -> Vec<usize> {
    let mut counts = BTreeMap::new();
    for key in keys {
        *counts.entry(key).or_default() += 1;
    }
    counts.into_values().collect()
}

/// Creates a cluster from brokers as `(id, rack)`, where "-" means no rack, and the partitions of topic `t`. All
/// replicas are in sync.
fn plan_cluster(brokers: &[(i32, &str)], partitions: &[&[i32]]) -> PlanCluster {
    let broker = |(id, rack): &(i32, &str)| {
        let rack = (*rack != "-").then(|| (*rack).to_owned());
        (NodeId(*id), PlanBroker { rack, is_usable: true, ..PlanBroker::default() })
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
    let moves = moves(&plan_cluster, drain(&[3]));
    assert_eq!(lists(&moves), [(0, vec![1, 4, 2]), (1, vec![2, 1, 4]), (2, vec![4, 1, 2])]);
}

#[test]
fn drain_keeps_racks_apart() {
    let plan_cluster = plan_cluster(&[(1, "a"), (2, "b"), (3, "c"), (4, "a"), (5, "c")], &[&[1, 2, 3]]);
    let moves = moves(&plan_cluster, drain(&[3]));
    assert_eq!(lists(&moves), [(0, vec![1, 2, 5])]);
}

#[test]
fn drain_fails_with_too_few_brokers() {
    let plan_cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-")], &[&[1, 2, 3]]);
    let error = plan(&plan_cluster, &drain(&[3]).into()).unwrap_err();
    assert_eq!(error.to_string(), "t-0 needs 3 brokers, but only 2 are available");
    let error = plan(&plan_cluster, &drain(&[9]).into()).unwrap_err();
    assert_eq!(error, PlanError::UnknownBroker(NodeId(9)));
}

#[test]
fn new_broker_gets_only_its_fair_share() {
    let plan_cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-")], &[&[1], &[2], &[1], &[2], &[1], &[2]]);
    let moves = moves(&plan_cluster, Add(set(&[3])));
    assert_eq!(moves.len(), 2);
    assert!(moves.iter().all(|change| change.to == nodes(&[3])));
}

#[test]
fn balanced_cluster_is_not_changed() {
    let even = plan_cluster(&[(1, "-"), (2, "-")], &[&[1], &[2], &[1], &[2]]);
    assert_eq!(moves(&even, Rebalance), []);
    assert_eq!(moves(&even, Leaders), []);
    assert_eq!(moves(&even, Racks), []);
}

#[test]
fn rebalance_by_bytes_balances_bytes_instead_of_replica_counts() {
    let mut uneven = plan_cluster(&[(1, "-"), (2, "-")], &[&[1], &[1], &[2], &[2]]);
    for (name, bytes) in [(0, 900), (1, 300), (2, 10), (3, 10)] {
        let name = TopicPartition::new("t", PartitionId(name));
        uneven.partitions.get_mut(&name).unwrap().bytes = Some(bytes);
    }
    assert_eq!(lists(&moves(&uneven, by_bytes(Rebalance))), [(1, vec![2])]);
    assert_eq!(moves(&uneven, Rebalance), []);
}

/// The replication factor can be lowered while brokers are down. Dead replicas are removed first.
#[test]
fn lower_replication_factor_drops_dead_replicas_first() {
    let mut plan_cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-")], &[&[1, 2, 3], &[2, 3, 1]]);
    plan_cluster.brokers.get_mut(&NodeId(2)).unwrap().is_usable = false;
    let moves = moves(&plan_cluster, SetReplicationFactor(2));
    assert_eq!(lists(&moves), [(0, vec![1, 3]), (1, vec![3, 1])]);
}

#[test]
fn lower_replication_factor_keeps_in_sync_replicas_and_the_preferred_leader() {
    let mut plan_cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-")], &[&[1, 2, 3]]);
    plan_cluster.partitions.values_mut().next().unwrap().isr = nodes(&[1, 3]);
    assert_eq!(lists(&moves(&plan_cluster, SetReplicationFactor(2))), [(0, vec![1, 3])]);
    assert_eq!(lists(&moves(&plan_cluster, SetReplicationFactor(1))), [(0, vec![1])]);
}

#[test]
fn higher_replication_factor_uses_unused_racks() {
    let plan_cluster = plan_cluster(&[(1, "a"), (2, "a"), (3, "b"), (4, "b")], &[&[1], &[3]]);
    let moves = moves(&plan_cluster, SetReplicationFactor(2));
    assert_eq!(lists(&moves), [(0, vec![1, 4]), (1, vec![3, 2])]);
    let error = plan(&plan_cluster, &SetReplicationFactor(5).into()).unwrap_err();
    assert_eq!(error.to_string(), "t-0 needs 5 brokers, but only 4 are available");
}

#[test]
fn replicas_that_share_a_rack_are_separated() {
    let plan_cluster = plan_cluster(&[(1, "a"), (2, "a"), (3, "b"), (4, "c")], &[&[1, 2, 3], &[1, 3, 4]]);
    // Of the two brokers in one rack, the fuller one gives.
    assert_eq!(lists(&moves(&plan_cluster, Racks)), [(0, vec![4, 2, 3])]);
}

#[test]
fn leaders_are_balanced_without_moving_data() {
    let plan_cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-")], &[&[1, 2], &[1, 3], &[1, 2]]);
    let moves = moves(&plan_cluster, Leaders);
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
    let moves = moves(&plan_cluster, drain(&[2]));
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

/// Searching all partitions for each move would take hundreds of millions of steps at this size.
#[test]
fn large_cluster_is_balanced() {
    let plan_cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-"), (4, "-")], &vec![&[1, 2][..]; 20_000]);
    assert_eq!(cost(&moves(&plan_cluster, Rebalance)).replicas, 20_000);
    assert_eq!(moves(&plan_cluster, Leaders).len(), 10_000);
}

#[test]
fn new_broker_gets_replicas_and_leaders_of_every_topic() {
    let planned = plan(&grown_cluster(|_| 100), &Add(set(&[4])).into()).unwrap();

    assert_eq!(
        counts(planned.moves.iter().flat_map(|one| one.adding().map(|_| &one.partition.topic))),
        [9; 4]
    );
    let with_new_leader = planned.moves.iter().filter(|one| one.to[0] != one.from[0]);
    assert_eq!(counts(with_new_leader.map(|one| (&one.partition.topic, one.to[0]))), [3; 4]);
    assert_eq!(planned.caveats, []);
}

#[test]
fn leaderships_of_a_failed_broker_spread_over_all_others() {
    let single: Vec<&[i32]> = [&[1][..], &[2], &[3], &[4]].repeat(24);
    let cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-"), (4, "-")], &single);

    let moves = moves(&cluster, SetReplicationFactor(3));

    assert_eq!(counts(moves.iter().map(|one| (one.to[0], one.to[1]))), [8; 12]);
}

#[test]
fn skewed_sizes_end_even_by_bytes_and_also_by_count() {
    let cluster = grown_cluster(|number| 1_000_000 / (number * 7 % 48 + 4));
    let mean = cluster.partitions.values().filter_map(|partition| partition.bytes).sum::<u64>() * 3 / 4;

    for request in [by_bytes(Add(set(&[4]))), by_bytes(Rebalance), Add(set(&[4])).into()] {
        let after = executed(&cluster, &moves(&cluster, request.clone()));
        for id in cluster.brokers.keys() {
            let held = after.partitions.values().filter(|partition| partition.replicas.contains(id));
            let bytes: u64 = held.filter_map(|partition| partition.bytes).sum();
            assert!(bytes.abs_diff(mean) <= mean / 20, "{request:?}: {bytes} of {mean} on {id}");
        }
    }
}

#[test]
fn replicas_are_swapped_if_no_single_move_helps() {
    let mut cluster = plan_cluster(&[(1, "-"), (2, "-")], &[]);
    for (id, bytes) in [(1, 600), (1, 600), (2, 400), (2, 400)] {
        push(&mut cluster, "t", &[id], bytes);
    }
    assert_eq!(cost(&moves(&cluster, by_bytes(Rebalance))).bytes, Some(1000));
    assert_eq!(caveats(&cluster, by_bytes(Rebalance)), []);

    push(&mut cluster, "t", &[1], 9000);
    assert_eq!(caveats(&cluster, by_bytes(Rebalance)), [Caveat::Uneven(Obstacle::PartitionSizes)]);
}

#[test]
fn limit_is_shared_by_all_topics() {
    let cluster = grown_cluster(|_| 100);
    let limited = |max_bytes| PlanRequest { max_bytes: Some(max_bytes), ..Add(set(&[4])).into() };

    let moves = moves(&cluster, limited(850));

    assert_eq!(counts(moves.iter().flat_map(|one| one.adding().map(|_| &one.partition.topic))), [2; 4]);
    assert_eq!(
        caveats(&cluster, limited(850)),
        [Caveat::Shortened { moves: 28, max_bytes: 850, largest_bytes: 100 }]
    );
    assert!(caveats(&cluster, limited(99))[0].to_string().ends_with("the largest alone copies 100 B"));
    assert_eq!(caveats(&cluster, limited(3600)), []);
}

#[test]
fn disk_is_overfilled_only_if_replicas_must_move() {
    let mut cluster = grown_cluster(|_| 100);
    broker(&mut cluster, 4).room_bytes = Some(3600);
    assert_eq!(caveats(&cluster, Rebalance), []);

    broker(&mut cluster, 4).room_bytes = Some(1050);
    assert_eq!(cost(&moves(&cluster, Rebalance)).bytes, Some(1000));
    assert_eq!(caveats(&cluster, Rebalance), [Caveat::Uneven(Obstacle::FullDisk(NodeId(4)))]);
    assert_eq!(
        caveats(&cluster, drain(&[1])),
        [Caveat::Overfull { broker: NodeId(4), incoming: 4800, room: 1050 }]
    );
}

#[test]
fn racks_that_prevent_a_goal_are_reported() {
    let mut cluster = grown_cluster(|_| 100);
    for (id, rack) in [(1, "a"), (2, "b"), (3, "c")] {
        broker(&mut cluster, id).rack = Some(rack.to_owned());
    }
    assert_eq!(caveats(&cluster, Rebalance), [Caveat::UnknownRack(NodeId(4))]);

    broker(&mut cluster, 4).rack = Some("a".to_owned());
    assert_eq!(caveats(&cluster, Add(set(&[4]))), [Caveat::Uneven(Obstacle::UnequalRacks)]);
    assert_eq!(caveats(&cluster, drain(&[3])), [Caveat::FewerRacks(48)]);
    assert_eq!(caveats(&cluster, drain(&[1])), []);
}

#[test]
fn dead_or_cordoned_broker_gets_nothing() {
    for (is_usable, is_cordoned) in [(false, false), (true, true)] {
        let mut cluster = grown_cluster(|_| 100);
        *broker(&mut cluster, 4) = PlanBroker { is_usable, is_cordoned, ..PlanBroker::default() };

        assert_eq!(moves(&cluster, Add(set(&[4]))), []);
        assert_eq!(caveats(&cluster, Add(set(&[4])))[0], Caveat::UnavailableTarget(NodeId(4)));
    }
}

#[test]
fn no_new_list_keeps_a_cordoned_broker() {
    let mut cluster = grown_cluster(|_| 100);
    broker(&mut cluster, 1).is_cordoned = true;

    let planned = moves(&cluster, Rebalance);

    assert_eq!(moves(&executed(&cluster, &planned), Rebalance), []);
    assert_eq!(planned.len(), 24);
    assert!(planned.iter().all(|one| !one.to.contains(&NodeId(1))));
}

/// The last change of leader pays only after another chain has relieved its taker.
#[test]
fn second_plan_is_empty_when_chains_depend_on_each_other() {
    let mut cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-"), (4, "-"), (5, "-")], &[]);
    broker(&mut cluster, 2).is_usable = false;
    let partitions: [(&str, &[i32], u64); 11] = [
        ("a", &[1], 0),
        ("b", &[5], 0),
        ("c", &[2, 3, 4], 629),
        ("d", &[3, 2, 4], 0),
        ("e", &[3, 4, 1], 0),
        ("e", &[2, 1], 518),
        ("e", &[2, 1], 506),
        ("f", &[5, 4], 2),
        ("g", &[3], 0),
        ("h", &[3, 4], 0),
        ("i", &[5], 506),
    ];
    for (topic, replicas, bytes) in partitions {
        push(&mut cluster, topic, replicas, bytes);
    }

    assert_eq!(moves(&executed(&cluster, &moves(&cluster, Rebalance)), Rebalance), []);
}

#[test]
fn plan_that_takes_from_a_dead_broker_warns_unless_it_is_a_drain() {
    let mut cluster = grown_cluster(|_| 100);
    broker(&mut cluster, 1).is_usable = false;

    for strategy in [Leaders, SetReplicationFactor(2)] {
        assert_eq!(
            caveats(&cluster, strategy),
            [Caveat::DeadGiver(NodeId(1)), Caveat::Uneven(Obstacle::DeadBroker(NodeId(1)))]
        );
    }
    assert_eq!(caveats(&cluster, Rebalance), []);
    assert_eq!(caveats(&cluster, drain(&[1])), []);
}

#[test]
fn add_by_bytes_also_fills_a_light_broker_but_no_empty_one() {
    let mut cluster = plan_cluster(&[(1, "-"), (2, "-"), (3, "-")], &[&[1][..]; 29]);
    assert!(moves(&cluster, by_bytes(Add(set(&[3])))).iter().all(|one| one.to == nodes(&[3])));

    push(&mut cluster, "t", &[2], 100);
    assert_eq!(counts(moves(&cluster, by_bytes(Add(set(&[3])))).iter().map(|one| one.to[0])), [9, 10]);
}
