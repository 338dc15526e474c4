//! Tests of the causes that follow from polls and events.

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_wire::ids::{LeaderEpoch, NodeId, PartitionId};

use crate::event::{Change, Event, EventTime};
use crate::requests::{Failure, Purpose};
use crate::snapshot::{
    Broker, Cluster, Observation, ObservedValue, OngoingReassignment, Partition, Quorum, QuorumReplica,
    Source, Time, TopicColumns, Topics, UnknownReason,
};
use crate::state::ClusterState;

fn texts(cluster: &ClusterState) -> Vec<String> {
    cluster.alarms().iter().map(kr_health::Cause::summary).collect()
}

/// Sets the leader and ISR of partitions with replicas on brokers 1, 2 and 3.
fn with_partitions(cluster: &mut ClusterState, partitions: &[(Option<i32>, &[i32])]) {
    let nodes = |ids: &[i32]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
    let mut topic = TopicColumns::new("orders", None, false);
    for (leader, isr) in partitions {
        topic.push(Partition {
            leader: leader.map(NodeId),
            epoch: None,
            replicas: &nodes(&[1, 2, 3]),
            isr: &nodes(isr),
            offline: &[],
        });
    }
    let topics = Topics { is_complete: true, topics: vec![Arc::new(topic)], gone: Vec::new() };
    cluster.observe(Observation::Topics(ObservedValue::new(topics, Time(1), Source::Metadata)));
    cluster.settle();
}

fn with_brokers(state: &mut ClusterState, brokers: &[(i32, bool)]) {
    let broker = |(id, is_fenced): &(i32, bool)| Broker {
        id: NodeId(*id),
        address: "".into(),
        rack: None,
        is_fenced: *is_fenced,
        epoch: None,
    };
    let cluster = Cluster {
        id: None,
        mode: None,
        release: None,
        metadata_version: None,
        zookeeper_controller: None,
        brokers: brokers.iter().map(broker).collect(),
    };
    state.observe(Observation::Cluster(ObservedValue::new(cluster, Time(1), Source::Cluster)));
    state.settle();
}

/// Sets the voters with the time since the last fetch of each. The first voter is the leader.
fn with_quorum(cluster: &mut ClusterState, epoch: i32, at: i64, voters: &[(i32, i64)]) {
    let replica = |(id, ago): &(i32, i64)| QuorumReplica {
        id: NodeId(*id),
        directory: None,
        end: Some(kr_wire::ids::Offset(9)),
        last_fetch: Some(Time(at - ago)),
        last_caught_up: Some(Time(at - ago)),
        address: None,
    };
    let quorum = Quorum {
        leader: Some(NodeId(voters[0].0)),
        epoch: Some(LeaderEpoch(epoch)),
        high_watermark: None,
        voters: voters.iter().map(replica).collect(),
        observers: Vec::new(),
    };
    cluster.now = Time(at);
    cluster.observe(Observation::Quorum(ObservedValue::new(Ok(quorum), Time(at), Source::Quorum)));
}

#[test]
fn healthy_cluster_of_any_size_has_no_alarm() {
    for voters in [&[(1, 0)][..], &[(1, 0), (2, 10)], &[(1, 0), (2, 10), (3, 10)]] {
        let mut cluster = ClusterState::default();
        with_partitions(&mut cluster, &[(Some(1), &[1, 2, 3]), (Some(2), &[1, 2, 3])]);
        // Broker 9 was taken out of service.
        with_brokers(&mut cluster, &[(1, false), (2, false), (3, false), (9, true)]);
        with_quorum(&mut cluster, 4, 9_000, voters);
        assert_eq!(texts(&cluster), [""; 0], "{voters:?}");
    }
}

#[test]
fn symptoms_of_a_fenced_broker_are_one_alarm() {
    let mut cluster = ClusterState::default();
    with_partitions(&mut cluster, &[(Some(1), &[1, 3]), (None, &[2]), (Some(1), &[1, 3])]);
    with_brokers(&mut cluster, &[(1, false), (2, true), (3, false)]);
    with_quorum(&mut cluster, 4, 9_000, &[(1, 0), (2, 8_000), (3, 10)]);
    assert_eq!(texts(&cluster), ["broker 2 is fenced: 1 partition offline, 2 partitions under-replicated"]);
    with_quorum(&mut cluster, 4, 12_000, &[(1, 0), (2, 11_000), (3, 11_000)]);
    assert!(texts(&cluster)[0].starts_with("no majority of controllers"));
}

#[test]
fn only_an_existing_quorum_can_cause_an_alarm_by_silence() {
    let silent = "the controller quorum does not answer";
    let cases: [(UnknownReason, &[&str]); 3] = [
        (UnknownReason::Failed("slow".into()), &[]),
        (UnknownReason::Unreachable("refused".into()), &[silent]),
        (UnknownReason::Unsupported("ZooKeeper".into()), &[]),
    ];
    for (gap, expected) in cases {
        let mut cluster = ClusterState::default();
        cluster.observe(Observation::Quorum(ObservedValue::new(Err(gap), Time(1), Source::Quorum)));
        assert_eq!(texts(&cluster), expected);
    }
}

#[test]
fn quorum_changes_between_lost_and_slow() {
    let mut cluster = ClusterState::default();
    for start in [0, 10_000] {
        cluster.tick(Time(start));
        let error = "no answer".into();
        cluster.fail(Failure {
            at: cluster.now,
            purpose: Purpose::Quorum,
            node: None,
            error,
            is_total: false,
        });
        assert_eq!(texts(&cluster), ["the controller quorum does not answer"]);
        assert_eq!(cluster.gaps(), [""; 0]);

        let slow = Err(UnknownReason::Failed("slow".into()));
        cluster.observe(Observation::Quorum(ObservedValue::new(slow, cluster.now, Source::Quorum)));
        cluster.tick(Time(start + 5_000));
        assert_eq!(texts(&cluster), [""; 0]);
        assert_eq!(cluster.gaps(), ["the quorum is unknown: slow"]);
    }
}

#[test]
fn replicas_being_added_cause_no_alarm() {
    let mut cluster = ClusterState::default();
    with_partitions(&mut cluster, &[(Some(1), &[1, 2])]);
    assert_eq!(texts(&cluster), ["broker 3 does not keep up with its leaders: 1 partition under-replicated"]);
    let topic_partition = TopicPartition::new("orders", PartitionId(0));
    let moving = OngoingReassignment { topic_partition, adding: vec![NodeId(3)], removing: Vec::new() };
    cluster.observe(Observation::OngoingReassignment(ObservedValue::new(
        Ok(vec![moving]),
        Time(1),
        Source::Reassignments,
    )));
    cluster.settle();
    assert_eq!(texts(&cluster), [""; 0]);
}

#[test]
fn unclean_elections_are_an_alarm_for_an_hour() {
    let mut cluster = ClusterState::default();
    let elected = |at, partition, is_unclean| Event {
        when: EventTime::At(Time(at)),
        source: Source::MetadataLog,
        offset: None,
        batch: 1,
        change: Change::Leader {
            topic_partition: TopicPartition::new("orders", PartitionId(partition)),
            from: None,
            to: Some(NodeId(2)),
            from_epoch: None,
            to_epoch: None,
            is_unclean,
        },
    };
    cluster.now = Time(10_000);
    cluster.apply_events(vec![
        elected(1_000, 0, Some(true)),
        elected(2_000, 1, Some(false)),
        elected(3_000, 2, None),
    ]);
    assert_eq!(texts(&cluster), ["unclean leader election of orders-0: records may be lost"]);
    cluster.apply_events(vec![elected(4_000, 1, Some(true))]);
    assert_eq!(texts(&cluster), ["2 unclean leader elections, the last of orders-1: records may be lost"]);
    cluster.tick(Time(3_700_000));
    assert_eq!(texts(&cluster), [""; 0]);
}

#[test]
fn late_answer_of_a_replaced_controller_is_not_a_change() {
    let mut cluster = ClusterState::default();
    let voters = [[(1, 0), (2, 0), (3, 0)], [(2, 0), (1, 0), (3, 0)]];
    for (second, epoch) in (1..).zip([1, 2, 1, 2]) {
        with_quorum(&mut cluster, epoch, second * 1_000, &voters[epoch as usize % 2]);
    }
    assert_eq!(cluster.facts().history.controller_changes, 1);
}

#[test]
fn more_controller_changes_than_voters_are_an_alarm() {
    let mut cluster = ClusterState::default();
    let voters = [[(1, 0), (2, 0), (3, 0)], [(2, 0), (1, 0), (3, 0)]];
    for epoch in 1..=5 {
        assert_eq!(texts(&cluster), [""; 0], "{epoch}");
        with_quorum(&mut cluster, epoch, i64::from(epoch) * 60_000, &voters[epoch as usize % 2]);
    }
    assert_eq!(texts(&cluster), ["4 controller changes in 10 minutes"]);
    with_quorum(&mut cluster, 5, 900_000, &voters[1]);
    assert_eq!(texts(&cluster), [""; 0]);
}
