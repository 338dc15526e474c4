//! Brokers of Apache Kafka in a cluster of this program: their sessions and cordoned log directories.

use super::*;

/// Registers and unfences a broker with the features of Apache Kafka.
fn join(cluster: &mut TestCluster, broker: i32) {
    let mut request = cluster.registration(broker, 0xa000);
    request
        .features
        .push(Feature::default().with_name(s(features::KRAFT_VERSION)).with_max_supported_version(1));
    assert_eq!(cluster.register(&request).error_code, 0);
    let heartbeat = cluster.heartbeat_of(broker);
    assert!(!cluster.send_heartbeat(&heartbeat).is_fenced);
}

#[test]
fn apache_broker_keeps_the_default_session_if_sessions_are_short() {
    let config = ControllerConfig { session_timeout: Duration::from_secs(1), ..TestCluster::config() };
    let mut cluster = TestCluster::with_config(config, 33, &[]);
    cluster.start_brokers(&[1]);
    join(&mut cluster, 4);
    cluster.controller.broker_lost(NodeId(4), cluster.now);
    let mut fenced_after = |seconds| {
        cluster.advance(Duration::from_secs(seconds));
        cluster.tick();
        cluster.image().brokers().filter(|b| b.fenced).map(|b| b.id.0).collect::<Vec<_>>()
    };
    assert_eq!(fenced_after(8), [1]);
    assert_eq!(fenced_after(1), [1, 4]);
}

#[test]
fn broker_with_only_cordoned_directories_gets_no_new_replicas() {
    let mut cluster = TestCluster::with_features(33, &[]);
    cluster.start_brokers(&[1]);
    join(&mut cluster, 4);
    let report = |cluster: &mut TestCluster, cordoned: Vec<Uuid>| {
        let before = cluster.log.len();
        let heartbeat = cluster.heartbeat_of(4).with_cordoned_log_dirs(Some(cordoned));
        cluster.send_heartbeat(&heartbeat);
        cluster.log.len() - before
    };
    assert_eq!(report(&mut cluster, vec![directory(4).0]), 1);
    assert_eq!(report(&mut cluster, vec![directory(4).0]), 0);
    let snapshot = crate::snapshot::of_image(cluster.image(), kr_wire::ids::LeaderEpoch(1), 0);
    let restored = crate::snapshot::Snapshot::read(&snapshot).unwrap().image().unwrap();
    assert!(restored.broker(NodeId(4)).unwrap().is_cordoned());
    let create = |cluster: &mut TestCluster| {
        ErrorCode(cluster.create_topics(vec![placed("t", 1, 2)]).topics[0].error_code)
    };
    assert_eq!(create(&mut cluster), ErrorCode::INVALID_REPLICATION_FACTOR);
    assert_eq!(report(&mut cluster, Vec::new()), 1);
    assert_eq!(create(&mut cluster), ErrorCode::NONE);
}
