//! Tests of the snapshot and the values derived from it.

use kr_wire::ids::{LeaderEpoch, Offset};

use super::*;
use crate::explain;
use crate::requests::Failure;
use crate::snapshot::QuorumReplica;

#[test]
fn responding_broker_is_reachable_again() {
    let id = NodeId(2);
    let trip = Duration::from_millis(1);
    let pulse = BrokerPulse { id, applied: Ok(Offset(7)), round_trip: Ok(trip) };
    let mut cluster = ClusterState::default();
    let reach = |cluster: &ClusterState| cluster.reach.get(&id).map(|seen| seen.value.clone());
    cluster.observe(Observation::Pulses(ObservedValue::new(
        vec![pulse.clone()],
        Time(1),
        Source::ApiVersions,
    )));
    assert_eq!(reach(&cluster), None);
    cluster.observe(Observation::Reach(ObservedValue::new(
        (id, Reachability::Refused),
        Time(2),
        Source::Probe,
    )));
    // This response is older than the refused connection.
    cluster.observe(Observation::Pulses(ObservedValue::new(
        vec![pulse.clone()],
        Time(1),
        Source::ApiVersions,
    )));
    assert_eq!(reach(&cluster), Some(Reachability::Refused));
    cluster.observe(Observation::Pulses(ObservedValue::new(vec![pulse], Time(3), Source::ApiVersions)));
    assert_eq!(reach(&cluster), Some(Reachability::Answers(trip)));
}

fn quorum(epoch: i32) -> Observation {
    let replica = |id| QuorumReplica {
        id: NodeId(id),
        directory: None,
        end: Some(Offset(9)),
        last_fetch: Some(Time(1)),
        last_caught_up: Some(Time(1)),
        address: None,
    };
    let quorum = Quorum {
        leader: Some(NodeId(1)),
        epoch: Some(LeaderEpoch(epoch)),
        high_watermark: Some(Offset(9)),
        voters: [1, 2, 3].map(replica).into(),
        observers: Vec::new(),
    };
    Observation::Quorum(ObservedValue::new(Ok(quorum), Time(1), Source::Quorum))
}

#[test]
fn unresponsive_quorum_with_silent_brokers_has_no_majority() {
    let mut cluster = ClusterState::default();
    cluster.observe(quorum(4));
    let silent = UnknownReason::Unreachable("refused".into());
    let pulse = |id| BrokerPulse {
        id: NodeId(id),
        applied: Err(silent.clone()),
        round_trip: if id == 1 { Ok(Duration::ZERO) } else { Err(silent.clone()) },
    };
    cluster.observe(Observation::Pulses(ObservedValue::new(
        [1, 2, 3].map(pulse).into(),
        Time(2),
        Source::ApiVersions,
    )));
    cluster.tick(Time(9_001));
    assert_eq!(explain::margin(&cluster).unwrap().can_fail(), Some(1), "the quorum responds");
    let (purpose, error) = (Purpose::Quorum, "no answer".into());
    cluster.fail(Failure { at: Time(9_000), purpose, node: None, error, is_total: false });
    assert_eq!(cluster.quorum_lost_since(), Some(Time(1)));
    assert_eq!(explain::margin(&cluster).unwrap().can_fail(), None);
    assert_eq!(explain::margin(&cluster).unwrap().lost, [NodeId(2), NodeId(3)]);
    let change = Change::Unfence(BrokerChange { broker: NodeId(2), epoch: None });
    let (when, source) = (EventTime::At(Time(9_002)), Source::MetadataLog);
    cluster.apply_events(vec![Event { when, source, offset: None, batch: 1, change }]);
    assert!(!cluster.is_silent(NodeId(2)) && cluster.is_silent(NodeId(3)));
    cluster.observe(quorum(5));
    assert_eq!(cluster.quorum_lost_since(), None);
}

#[test]
fn log_corrects_the_start_of_a_known_leader_term() {
    let mut cluster = ClusterState::default();
    cluster.observe(quorum(4));
    cluster.observe(quorum(5));
    let term = |leader, epoch, at| {
        Observation::LeaderTerm(ObservedValue::new(
            (NodeId(leader), LeaderEpoch(epoch)),
            Time(at),
            Source::MetadataLog,
        ))
    };
    cluster.observe(term(1, 5, 700));
    assert_eq!(cluster.terms[0].since, EventTime::At(Time(700)));
    // The log reports the next controller before the quorum does.
    cluster.observe(term(3, 6, 900));
    assert_eq!((cluster.controller(), cluster.terms.len()), (Some(NodeId(3)), 3));
}

/// Kafka 3.7 and newer accept acks=all with a single replica, whatever the minimum is.
#[test]
fn minimum_above_the_replica_count_is_an_alarm_only_before_kafka_3_7() {
    let nodes = [NodeId(1)];
    let mut topic = TopicColumns::new("audit", None, false);
    let (leader, epoch) = (Some(NodeId(1)), Some(LeaderEpoch(0)));
    topic.push(Partition { leader, epoch, replicas: &nodes, isr: &nodes, offline: &[] });
    let topics = Topics { is_complete: true, topics: vec![Arc::new(topic)], gone: Vec::new() };
    let config = TopicConfig { topic: "audit".into(), min_isr: Ok(2), overrides: Vec::new() };
    let mut state = ClusterState::default();
    state.observe(Observation::Topics(ObservedValue::new(topics, Time(1), Source::Metadata)));
    state.settle();
    state.observe(Observation::Configs(ObservedValue::new(vec![config], Time(1), Source::Configs)));
    for (release, under_min) in [("4.1", 0), ("3.5", 1), ("3.7", 0)] {
        let cluster = Cluster {
            id: None,
            mode: None,
            release: Some(release.into()),
            metadata_version: None,
            zookeeper_controller: None,
            brokers: Vec::new(),
        };
        state.observe(Observation::Cluster(ObservedValue::new(cluster, Time(2), Source::Cluster)));
        state.settle();
        assert_eq!(state.counts.under_min, under_min, "{release}");
    }
}

#[test]
fn failure_is_cleared_by_the_next_response() {
    let failure =
        |purpose| Failure { at: Time(1), purpose, node: None, error: "no answer".into(), is_total: false };
    let mut cluster = ClusterState::default();
    [Purpose::Quorum, Purpose::Reassignments].into_iter().for_each(|purpose| cluster.fail(failure(purpose)));
    cluster.observe(Observation::Quorum(ObservedValue::new(
        Err(UnknownReason::NotAsked),
        Time(2),
        Source::Quorum,
    )));
    assert_eq!(cluster.failures.len(), 2);
    let quorum =
        Quorum { leader: None, epoch: None, high_watermark: None, voters: Vec::new(), observers: Vec::new() };
    cluster.observe(Observation::Quorum(ObservedValue::new(Ok(quorum), Time(3), Source::Quorum)));
    assert_eq!(cluster.failures.keys().copied().collect::<Vec<_>>(), [Purpose::Reassignments]);
}

/// Creates a topic with one partition on brokers 1, 2 and 3, of which 1 and 2 are in sync.
fn short_of_one(name: &str) -> Arc<TopicColumns> {
    let nodes = [1, 2, 3].map(NodeId);
    let mut topic = TopicColumns::new(name, None, name.starts_with("__"));
    topic.push(Partition {
        leader: Some(NodeId(1)),
        epoch: None,
        replicas: &nodes,
        isr: &nodes[..2],
        offline: &[],
    });
    Arc::new(topic)
}

fn with_topics(names: &[&str]) -> ClusterState {
    let topics = names.iter().map(|name| short_of_one(name)).collect();
    let topics = Topics { is_complete: true, topics, gone: Vec::new() };
    let mut cluster = ClusterState::default();
    cluster.observe(Observation::Topics(ObservedValue::new(topics, Time(1), Source::Metadata)));
    cluster
}

/// The next response with configs may be minutes away.
#[test]
fn event_about_the_minimum_takes_effect_immediately() {
    let mut cluster = with_topics(&["audit", "orders"]);
    let config = |topic: &str, own: Option<&str>| TopicConfig {
        topic: topic.into(),
        min_isr: Ok(2),
        overrides: own.iter().map(|own| ("min.insync.replicas".into(), Some((*own).into()))).collect(),
    };
    let configs = vec![config("audit", None), config("orders", Some("2"))];
    cluster.observe(Observation::Configs(ObservedValue::new(configs, Time(1), Source::Configs)));
    let mut after = |resource: &str, value: Option<&str>| {
        let change = Change::Config {
            resource: resource.into(),
            key: "min.insync.replicas".into(),
            value: value.map(Arc::from),
        };
        let (when, source) = (EventTime::At(Time(2)), Source::MetadataLog);
        cluster.apply_events(vec![Event { when, source, offset: None, batch: 1, change }]);
        cluster.settle();
        let own = cluster.configs["orders"].value.overrides.iter().find_map(|(_, value)| value.clone());
        (cluster.counts.under_min, cluster.counts.unknown_min, own.as_deref().map(str::to_owned))
    };
    assert_eq!(after("topic orders", Some("3")), (1, 0, Some("3".to_owned())));
    // The default applies to topics without their own minimum.
    assert_eq!(after("brokers", Some("3")), (2, 0, Some("3".to_owned())));
    assert_eq!(after("topic orders", Some("1")), (1, 0, Some("1".to_owned())));
    // Only a broker can report which default applies then.
    assert_eq!(after("topic orders", None), (1, 1, None));
}

#[test]
fn recreated_topic_does_not_inherit_configs() {
    let mut cluster = with_topics(&["orders"]);
    let config = TopicConfig { topic: "orders".into(), min_isr: Ok(2), overrides: Vec::new() };
    cluster.observe(Observation::Configs(ObservedValue::new(vec![config], Time(1), Source::Configs)));
    let change = Change::TopicDeleted { topic: "orders".into() };
    let (when, source) = (EventTime::At(Time(2)), Source::MetadataLog);
    cluster.apply_events(vec![Event { when, source, offset: None, batch: 1, change }]);
    assert!(cluster.configs.is_empty());
}

#[test]
fn internal_topics_come_last() {
    let cluster = with_topics(&["__consumer_offsets", "audit", "orders"]);
    let names: Vec<&str> =
        cluster.topics_in_order().map(|index| &*cluster.topics[index].columns.name).collect();
    assert_eq!(names, ["audit", "orders", "__consumer_offsets"]);
}

#[test]
fn failure_of_the_metadata_log_ends_when_the_log_is_followed_again() {
    let mut cluster = ClusterState::default();
    cluster.fail(Failure {
        at: Time(1),
        purpose: Purpose::MetadataLog,
        node: None,
        error: "no leader".into(),
        is_total: false,
    });

    cluster.record_traffic(TrafficSummary::default());
    assert_eq!(cluster.failures.len(), 1);

    cluster.record_traffic(TrafficSummary { is_exact: true, ..TrafficSummary::default() });
    assert!(cluster.failures.is_empty());
}
