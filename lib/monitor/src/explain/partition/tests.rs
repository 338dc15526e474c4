//! Tests of the explanations and their evidence.

use std::sync::Arc;

use kr_health::nodes::{Disk, NodeFacts};
use kr_wire::ids::{BrokerEpoch, PartitionId};

use super::*;
use crate::event::{BrokerChange, EventTime};
use crate::snapshot::{
    Broker, Cluster, Observation, ObservedValue, OngoingReassignment, PartitionElr, PartitionEnds,
    Reachability, Time, TopicColumns, TopicConfig, Topics,
};

#[test]
fn shut_down_broker_did_not_miss_heartbeats() {
    let change = |epoch| BrokerChange { broker: NodeId(2), epoch: Some(BrokerEpoch(epoch)) };
    let event = |second: i64, change| Event {
        when: EventTime::At(Time(second * 1_000)),
        source: Source::MetadataLog,
        offset: None,
        batch: second.unsigned_abs(),
        change,
    };
    let told = |events: Vec<Event>| {
        let mut cluster = ClusterState::default();
        cluster.apply_events(events);
        let facts = ReplicaFacts { broker: cluster.broker_state(NodeId(2)), ..ReplicaFacts::default() };
        let finding = PartitionFinding { broker: Some(NodeId(2)), cause: Reason::of(&facts) };
        (fenced(&cluster, NodeId(2), None).last().unwrap().text.clone(), finding.describe())
    };
    let (evidence, conclusion) =
        told(vec![event(1, Change::Shutdown(change(7))), event(2, Change::Fence(change(7)))]);
    assert_eq!(evidence, "the controller fenced broker 2: it had shut down cleanly");
    assert_eq!(conclusion, "broker 2 was shut down cleanly");
    // This shutdown belongs to an earlier broker epoch.
    let mut events = vec![event(1, Change::Shutdown(change(7))), event(2, Change::Fence(change(9)))];
    let (evidence, _) = told(events.clone());
    assert_eq!(evidence, "the controller fenced broker 2: it was shut down, or sent no heartbeat in time");
    // A broker that shuts down has already handed over its leaderships.
    let topic_partition = TopicPartition::new("orders", PartitionId(0));
    let (from, to) = (Some(NodeId(2)), Some(NodeId(1)));
    let lead = Change::Leader {
        topic_partition,
        from,
        to,
        from_epoch: None,
        to_epoch: None,
        is_unclean: Some(false),
    };
    events.push(event(2, lead));
    let (evidence, _) = told(events);
    assert_eq!(evidence, "the controller fenced broker 2: no heartbeat in time");
}

#[test]
fn offline_partitions_do_not_count_as_moved_leaders() {
    let replicas = [1, 2].map(NodeId);
    let mut topic = TopicColumns::new("orders", None, false);
    for isr in [&replicas[..], &replicas[..], &replicas[..1]] {
        let partition =
            Partition { leader: Some(NodeId(1)), epoch: None, replicas: &replicas, isr, offline: &[] };
        topic.push(partition);
    }
    let topics = Topics { is_complete: true, topics: vec![Arc::new(topic)], gone: Vec::new() };
    let mut cluster = ClusterState::default();
    cluster.observe(Observation::Topics(ObservedValue::new(topics, Time(1), Source::Metadata)));
    cluster.settle();
    let effect = cluster.failure_tallies(NodeId(1));
    assert_eq!((effect.new_leaders.at_least(), effect.offline.at_least()), (Some(2), Some(1)));
}

/// An unclean election loses records needlessly if an eligible replica could be started instead.
#[test]
fn with_an_empty_isr_eligible_replicas_should_be_started() {
    let mut topic = TopicColumns::new("orders", None, false);
    let replicas = [1, 2, 3].map(NodeId);
    topic.push(Partition { leader: None, epoch: None, replicas: &replicas, isr: &[], offline: &[] });
    let topics = Topics { is_complete: true, topics: vec![Arc::new(topic)], gone: Vec::new() };
    let mut state = ClusterState::default();
    state.observe(Observation::Topics(ObservedValue::new(topics, Time(1), Source::Metadata)));
    let topic_partition = TopicPartition::new("orders", PartitionId(0));
    let next = |state: &ClusterState| explain(state, &topic_partition).remove(0).next.remove(0);
    observe_brokers(&mut state, &replicas, true);
    assert_eq!(next(&state), "bring brokers 1,2,3 back, first the one that stopped last");
    let eligible = Ok(vec![NodeId(2), NodeId(3)]);
    let elr = PartitionElr { topic_partition: topic_partition.clone(), eligible, last_known: Ok(Vec::new()) };
    state.observe(Observation::Elr(ObservedValue::new(vec![elr], Time(1), Source::MetadataLog)));
    assert_eq!(next(&state), "bring one of brokers 2,3 back");
    let mut next_for_1 = |reach| {
        state.observe(Observation::Reach(ObservedValue::new((NodeId(1), reach), Time(1), Source::Probe)));
        state.settle();
        explain(&state, &topic_partition).remove(1).next.remove(0)
    };
    assert_eq!(next_for_1(Reachability::Refused), "start broker 1, then `kr wait --for isr-full`");
    let answers = Reachability::Answers(std::time::Duration::ZERO);
    assert_eq!(
        next_for_1(answers),
        "check the link from broker 1 to the controller, then `kr wait --for isr-full`"
    );
}

fn observe_brokers(state: &mut ClusterState, ids: &[NodeId], is_fenced: bool) {
    let broker = |id| Broker { id, address: "h:1".into(), rack: None, is_fenced, epoch: None };
    let cluster = Cluster {
        id: None,
        mode: None,
        release: None,
        metadata_version: None,
        zookeeper_controller: None,
        brokers: ids.iter().copied().map(broker).collect(),
    };
    state.observe(Observation::Cluster(ObservedValue::new(cluster, Time(1), Source::Cluster)));
}

fn nodes(ids: &[i32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

fn topic_partition() -> TopicPartition {
    TopicPartition::new("orders", PartitionId(0))
}

/// Creates a cluster with one partition.
fn cluster_with(leader: Option<i32>, isr: &[i32], replicas: &[i32]) -> ClusterState {
    let mut topic = TopicColumns::new("orders", None, false);
    let (replicas, isr) = (nodes(replicas), nodes(isr));
    let leader = leader.map(NodeId);
    topic.push(Partition { leader, epoch: None, replicas: &replicas, isr: &isr, offline: &[] });
    let topics = Topics { is_complete: true, topics: vec![Arc::new(topic)], gone: Vec::new() };
    let mut cluster = ClusterState::default();
    cluster.observe(Observation::Topics(ObservedValue::new(topics, Time(1), Source::Metadata)));
    cluster
}

#[test]
fn next_failure_includes_requests_that_are_already_rejected() {
    let said = |leader, isr: &[i32], min: Option<i32>| {
        let mut cluster = cluster_with(leader, isr, &[1, 2, 3]);
        if let Some(min) = min {
            let config = TopicConfig { topic: "orders".into(), min_isr: Ok(min), overrides: Vec::new() };
            cluster.observe(Observation::Configs(ObservedValue::new(vec![config], Time(1), Source::Configs)));
        }
        next_failure(&cluster, &topic_partition()).unwrap()
    };
    let one = Some(1);
    assert_eq!(
        said(one, &[1, 2, 3], Some(2)),
        "tolerates one more failure (3 in sync, min.insync.replicas 2)"
    );
    assert_eq!(
        said(one, &[1, 2, 3], Some(1)),
        "tolerates 2 more failures (3 in sync, min.insync.replicas 1)"
    );
    assert_eq!(
        said(one, &[1, 2], Some(2)),
        "if one of brokers 1,2 fails, writes with acks=all are refused (2 in sync, min.insync.replicas 2)"
    );
    assert_eq!(
        said(one, &[1, 2], Some(3)),
        "writes with acks=all are refused (2 in sync, min.insync.replicas 3)"
    );
    assert_eq!(
        said(one, &[1], Some(2)),
        "writes with acks=all are refused (1 in sync, min.insync.replicas 2); if broker 1 fails, it goes offline"
    );
    assert_eq!(said(one, &[1], Some(1)), "if broker 1 fails, it goes offline");
    assert_eq!(said(one, &[1], None), "if broker 1 fails, it goes offline");
    assert_eq!(said(one, &[1, 2], None), "2 in sync; min.insync.replicas is not known yet");
    assert_eq!(said(None, &[1], Some(2)), "offline: it can be neither read nor written");
}

#[test]
fn replica_being_added_is_not_missing() {
    let mut cluster = cluster_with(Some(1), &[1, 2], &[4, 1, 2]);
    let moving = OngoingReassignment {
        topic_partition: topic_partition(),
        adding: nodes(&[4]),
        removing: nodes(&[2]),
    };
    cluster.observe(Observation::OngoingReassignment(ObservedValue::new(
        Ok(vec![moving]),
        Time(1),
        Source::Reassignments,
    )));
    let end = |offset| Ok(kr_wire::ids::Offset(offset));
    let ends = PartitionEnds {
        topic_partition: topic_partition(),
        high_watermark: end(900),
        start: end(0),
        ends: vec![(NodeId(1), end(900)), (NodeId(4), end(300))],
    };
    cluster.observe(Observation::Ends(ObservedValue::new(vec![ends], Time(1), Source::ListOffsets)));
    let findings = explain(&cluster, &topic_partition());
    assert_eq!(findings.len(), 1);
    assert_eq!(findings[0].evidence[1].text, "broker 4 still has 600 records to copy");
}

#[test]
fn replica_on_a_failed_disk_is_explained_by_that_disk() {
    let mut cluster = cluster_with(Some(1), &[1], &[1, 2]);
    observe_brokers(&mut cluster, &nodes(&[1, 2]), false);
    let disk = Disk {
        path: "/data".to_owned(),
        failure: Some("error".to_owned()),
        total_bytes: None,
        usable_bytes: None,
    };
    let answers = NodeFacts { log_dirs: [(NodeId(2), vec![disk])].into(), ..NodeFacts::default() };
    cluster.observe(Observation::Nodes(Box::new(ObservedValue::new(
        (answers, None),
        Time(1),
        Source::Probe,
    ))));
    cluster.settle();

    let conclusion = explain(&cluster, &topic_partition()).remove(0).conclusion;
    assert_eq!(conclusion, "broker 2 cannot use this replica: log directory /data is offline");
}
