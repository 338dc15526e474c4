//! Tests of registration, heartbeats, fencing and controlled shutdown.

use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Uuid};
use kr_wire::messages::{
    BrokerId, ControllerRegistrationRequest, UnregisterBrokerRequest, UnregisterControllerRequest,
};
use kr_wire::metadata_records::MetadataRecord;

use super::{SESSION, TestCluster, directory, nodes, placed, s};

#[test]
fn broker_is_fenced_until_it_has_read_its_registration() {
    let mut cluster = TestCluster::new();
    let expected = cluster.next_offset;
    let request = cluster.registration(1, 1);
    assert_eq!(cluster.register(&request).broker_epoch, expected.0);
    assert!(cluster.image().broker(NodeId(1)).unwrap().fenced);

    let behind = cluster.heartbeat_of(1).with_current_metadata_offset(expected.0 - 1);
    let answer = cluster.send_heartbeat(&behind);
    assert_eq!((answer.is_caught_up, answer.is_fenced), (false, true));
    let caught_up = cluster.heartbeat_of(1);
    let answer = cluster.send_heartbeat(&caught_up);
    assert_eq!((answer.is_caught_up, answer.is_fenced), (true, false));
    assert!(!cluster.image().broker(NodeId(1)).unwrap().fenced);
}

#[test]
fn broker_stays_fenced_if_it_asks_for_it() {
    let mut cluster = TestCluster::new();
    let request = cluster.registration(1, 1);
    cluster.register(&request);
    let wants = cluster.heartbeat_of(1).with_want_fence(true);
    assert!(cluster.send_heartbeat(&wants).is_fenced);
}

#[test]
fn late_heartbeat_from_the_start_does_not_fence_a_broker() {
    let mut cluster = TestCluster::new();
    let request = cluster.registration(1, 1);
    cluster.register(&request);
    let caught_up = cluster.heartbeat_of(1);
    let behind = caught_up.current_metadata_offset - 1;
    let starting = caught_up.clone().with_current_metadata_offset(behind).with_want_fence(true);
    assert!(!cluster.send_heartbeat(&caught_up).is_fenced);
    for _ in 0..2 {
        assert!(!cluster.send_heartbeat(&starting).is_fenced);
        assert!(!cluster.image().broker(NodeId(1)).unwrap().fenced);
    }
    let current = cluster.heartbeat_of(1).with_want_fence(true);
    assert!(cluster.send_heartbeat(&current).is_fenced);
}

#[test]
fn registration_with_another_cluster_id_is_rejected() {
    let mut cluster = TestCluster::new();
    let request = cluster.registration(1, 1).with_cluster_id(s("other"));
    let answer = cluster.register(&request);
    assert_eq!(ErrorCode(answer.error_code), ErrorCode::INCONSISTENT_CLUSTER_ID);
    assert_eq!(answer.broker_epoch, -1);
}

#[test]
fn second_process_of_a_broker_is_rejected_until_the_session_expires() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1]);
    let other = cluster.registration(1, 99);
    assert_eq!(ErrorCode(cluster.register(&other).error_code), ErrorCode::DUPLICATE_BROKER_REGISTRATION);
    cluster.advance(SESSION);
    assert_eq!(cluster.register(&other).error_code, 0);
    assert_eq!(cluster.image().broker(NodeId(1)).unwrap().incarnation, Uuid::from_u128(99));
}

/// After a restart of the whole cluster, brokers must not wait until the sessions of their previous processes expire.
#[test]
fn new_controller_lets_a_restarted_broker_register_immediately() {
    for (takes_hints, sends_heartbeat, accepted) in
        [(true, false, true), (true, true, false), (false, false, false)]
    {
        let mut cluster = TestCluster::new();
        cluster.start_brokers(&[1]);
        cluster.controller.resign();
        cluster.request(0, |c, call| c.activate(&[], call));
        if !takes_hints {
            cluster.controller.config.lost_grace = None;
        }
        if sends_heartbeat {
            let heartbeat = cluster.heartbeat_of(1);
            cluster.send_heartbeat(&heartbeat);
        }
        let other = cluster.registration(1, 99);
        let code = ErrorCode(cluster.register(&other).error_code);
        let expected = if accepted { ErrorCode::NONE } else { ErrorCode::DUPLICATE_BROKER_REGISTRATION };
        assert_eq!(code, expected, "hints {takes_hints}, heartbeat {sends_heartbeat}");
    }
}

#[test]
fn repeated_registration_of_a_process_keeps_the_epoch() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1]);
    let (epoch, again) = (cluster.epoch(1), cluster.registration(1, 0x1001));
    assert_eq!(cluster.register(&again).broker_epoch, epoch.0);
    assert!(!cluster.image().broker(NodeId(1)).unwrap().fenced);
}

#[test]
fn registration_rejects_invalid_log_directories() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1]);
    let dir = directory(2).0;
    for dirs in [vec![], vec![dir, dir], vec![Uuid::from_u128(5)], vec![directory(1).0]] {
        let request = cluster.registration(2, 2).with_log_dirs(dirs.clone());
        let answer = cluster.register(&request);
        assert_eq!(ErrorCode(answer.error_code), ErrorCode::INVALID_REGISTRATION, "{dirs:?}");
    }
}

#[test]
fn broker_must_support_all_finalized_features() {
    let mut cluster = TestCluster::with_elr();
    let mut request = cluster.registration(1, 1);
    request.features.retain(|f| &*f.name != "eligible.leader.replicas.version");
    assert_eq!(ErrorCode(cluster.register(&request).error_code), ErrorCode::UNSUPPORTED_VERSION);
    request.features.retain(|f| &*f.name != "metadata.version");
    assert_eq!(ErrorCode(cluster.register(&request).error_code), ErrorCode::INVALID_REGISTRATION);
}

#[test]
fn heartbeat_with_an_old_epoch_is_rejected() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1]);
    let stale = cluster.heartbeat_of(1).with_broker_epoch(cluster.epoch(1).0 - 1);
    assert_eq!(ErrorCode(cluster.send_heartbeat(&stale).error_code), ErrorCode::STALE_BROKER_EPOCH);
    let unknown = cluster.heartbeat_of(1).with_broker_id(BrokerId(9));
    assert_eq!(ErrorCode(cluster.send_heartbeat(&unknown).error_code), ErrorCode::STALE_BROKER_EPOCH);
}

#[test]
fn broker_without_heartbeats_is_fenced_and_loses_leadership() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2, 3]);
    cluster.create_topic("t", &[&[1, 2, 3], &[2, 3, 1]]);
    cluster.advance(SESSION - Duration::from_millis(1));
    for broker in [2, 3] {
        let heartbeat = cluster.heartbeat_of(broker);
        cluster.send_heartbeat(&heartbeat);
    }
    cluster.tick();
    assert!(!cluster.image().broker(NodeId(1)).unwrap().fenced);
    cluster.advance(Duration::from_millis(1));
    cluster.tick();
    assert!(cluster.image().broker(NodeId(1)).unwrap().fenced);
    let moved = cluster.partition("t", 0);
    assert_eq!((moved.leader, &*moved.isr, moved.leader_epoch.0), (Some(NodeId(2)), &*nodes(&[2, 3]), 1));
    let kept = cluster.partition("t", 1);
    assert_eq!((kept.leader, kept.leader_epoch.0, kept.partition_epoch), (Some(NodeId(2)), 0, 1));
}

#[test]
fn waiting_request_of_a_broker_extends_its_session() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2]);
    let epoch = cluster.image().broker(NodeId(1)).unwrap().epoch;
    cluster.advance(SESSION - Duration::from_millis(1));
    cluster.controller.broker_waits(NodeId(1), epoch, cluster.now);
    cluster.controller.broker_waits(NodeId(2), epoch, cluster.now);
    cluster.advance(Duration::from_millis(1));
    cluster.tick();
    assert!(!cluster.image().broker(NodeId(1)).unwrap().fenced);
    assert!(
        cluster.image().broker(NodeId(2)).unwrap().fenced,
        "the waiting request came from another process"
    );
    cluster.advance(SESSION);
    cluster.tick();
    assert!(cluster.image().broker(NodeId(1)).unwrap().fenced);
}

#[test]
fn closed_connection_shortens_the_session_until_the_next_heartbeat() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2]);
    cluster.controller.broker_lost(NodeId(1), cluster.now);
    cluster.advance(Duration::from_millis(50));
    let heartbeat = cluster.heartbeat_of(1);
    cluster.send_heartbeat(&heartbeat);
    cluster.advance(Duration::from_millis(50));
    cluster.tick();
    assert!(!cluster.image().broker(NodeId(1)).unwrap().fenced);
    cluster.controller.broker_lost(NodeId(1), cluster.now);
    cluster.advance(Duration::from_millis(100));
    cluster.tick();
    assert!(cluster.image().broker(NodeId(1)).unwrap().fenced);
    assert!(!cluster.image().broker(NodeId(2)).unwrap().fenced);
}

#[test]
fn unfenced_broker_becomes_leader_of_leaderless_partitions() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2]);
    cluster.create_topic("t", &[&[1]]);
    cluster.expire_session(1);
    assert_eq!(cluster.partition("t", 0).leader, None);
    let heartbeat = cluster.heartbeat_of(1);
    cluster.send_heartbeat(&heartbeat);
    let back = cluster.partition("t", 0);
    assert_eq!((back.leader, back.leader_epoch.0), (Some(NodeId(1)), 2));
}

#[test]
fn controlled_shutdown_waits_until_other_brokers_have_read_the_changes() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2, 3]);
    cluster.create_topic("t", &[&[1, 2, 3]]);
    let leave = cluster.heartbeat_of(1).with_want_shut_down(true);
    let answer = cluster.send_heartbeat(&leave);
    assert_eq!((answer.is_fenced, answer.should_shut_down), (false, false));
    let after = cluster.partition("t", 0);
    assert_eq!((after.leader, &*after.isr), (Some(NodeId(2)), &*nodes(&[2, 3])));
    assert!(cluster.image().broker(NodeId(1)).unwrap().in_controlled_shutdown);

    assert!(!cluster.send_heartbeat(&leave).should_shut_down, "the others have not seen the change yet");
    for broker in [2, 3] {
        let heartbeat = cluster.heartbeat_of(broker);
        cluster.send_heartbeat(&heartbeat);
    }
    let answer = cluster.send_heartbeat(&leave);
    assert_eq!((answer.is_fenced, answer.should_shut_down), (true, true));
    assert!(cluster.image().broker(NodeId(1)).unwrap().fenced);
    let restarted = cluster.registration(1, 77);
    assert_eq!(cluster.register(&restarted).error_code, 0, "a stopped broker can register immediately");
}

#[test]
fn broker_gets_new_replicas_after_its_shutdown_but_not_during_it() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2, 3]);
    cluster.create_topic("t", &[&[1, 2, 3]]);
    let leave = cluster.heartbeat_of(1).with_want_shut_down(true);
    cluster.send_heartbeat(&leave);
    let during = cluster.create_topics(vec![placed("u", 1, 3)]);
    assert_eq!(during.topics[0].error_code, ErrorCode::INVALID_REPLICATION_FACTOR.0);

    for broker in [2, 3] {
        let heartbeat = cluster.heartbeat_of(broker);
        cluster.send_heartbeat(&heartbeat);
    }
    assert!(cluster.send_heartbeat(&leave).should_shut_down);
    assert_eq!(cluster.create_topics(vec![placed("u", 1, 3)]).topics[0].error_code, 0);
    let created = cluster.partition("u", 0);
    assert_eq!((created.replicas.len(), created.isr.len()), (3, 2));
    assert!(!created.isr.contains(&NodeId(1)));
}

#[test]
fn controlled_shutdown_of_a_broker_without_leaders_is_immediate() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2]);
    let leave = cluster.heartbeat_of(1).with_want_shut_down(true);
    assert!(cluster.send_heartbeat(&leave).should_shut_down);
}

#[test]
fn restarted_broker_is_removed_from_isrs() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2, 3]);
    cluster.create_topic("t", &[&[1, 2, 3]]);
    cluster.advance(SESSION);
    let restarted = cluster.registration(1, 42);
    cluster.register(&restarted);
    assert_eq!(cluster.partition("t", 0).isr, nodes(&[2, 3]).into());
}

#[test]
fn broker_leaves_the_elr_after_an_unclean_shutdown() {
    for (clean, eligible) in [(true, vec![2, 3]), (false, vec![2])] {
        let mut cluster = TestCluster::with_elr();
        cluster.start_brokers(&[1, 2, 3]);
        cluster.create_topic("t", &[&[1, 2, 3]]);
        cluster.expire_session(2);
        cluster.expire_session(3);
        assert_eq!(
            cluster.partition("t", 0).elr,
            nodes(&[3]).into(),
            "2 left while the ISR was large enough"
        );
        cluster.expire_session(1);
        let before = cluster.partition("t", 0);
        assert_eq!((before.leader, before.isr.len(), &*before.elr), (None, 0, &*nodes(&[1, 3])));

        let epoch = if clean { cluster.epoch(3).0 } else { -1 };
        let restarted = cluster.registration(3, 42).with_previous_broker_epoch(epoch);
        cluster.register(&restarted);
        let expected = if eligible.len() == 2 { nodes(&[1, 3]) } else { nodes(&[1]) };
        assert_eq!(cluster.partition("t", 0).elr, expected.into());
    }
}

#[test]
fn failed_log_directory_removes_its_replicas_from_isrs() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2, 3]);
    let second = Uuid::from_u128(0xd111);
    cluster.advance(SESSION);
    let two = cluster.registration(4, 4).with_log_dirs(vec![directory(4).0, second]);
    cluster.register(&two);
    let heartbeat = cluster.heartbeat_of(4);
    cluster.send_heartbeat(&heartbeat);
    cluster.create_topic("t", &[&[4, 1, 2]]);
    assign(&mut cluster, 4, directory(4).0, "t");
    let failed = cluster.heartbeat_of(4).with_offline_log_dirs(vec![directory(4).0]);
    cluster.send_heartbeat(&failed);
    let after = cluster.partition("t", 0);
    assert_eq!((after.leader, &*after.isr), (Some(NodeId(1)), &*nodes(&[1, 2])));
    assert_eq!(cluster.image().broker(NodeId(4)).unwrap().directories.len(), 1);
    let records = cluster.log.len();
    cluster.send_heartbeat(&failed);
    assert_eq!(cluster.log.len(), records, "the failure is recorded only once");
}

fn assign(cluster: &mut TestCluster, broker: i32, dir: Uuid, topic: &str) {
    use kr_wire::messages::AssignReplicasToDirsRequest;
    use kr_wire::messages::assign_replicas_to_dirs_request::{DirectoryData, PartitionData, TopicData};
    let id = cluster.image().topic_by_name(topic).unwrap().id;
    let topics =
        vec![TopicData::default().with_topic_id(id.0).with_partitions(vec![PartitionData::default()])];
    let request = AssignReplicasToDirsRequest::default()
        .with_broker_id(BrokerId(broker))
        .with_broker_epoch(cluster.epoch(broker).0)
        .with_directories(vec![DirectoryData::default().with_id(dir).with_topics(topics)]);
    let answer = cluster.request(0, |c, call| c.assign_replicas_to_dirs(&request, call));
    assert_eq!((answer.error_code, answer.directories[0].topics[0].partitions[0].error_code), (0, 0));
}

#[test]
fn unregistered_broker_leaves_isrs_but_keeps_its_replicas() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2, 3]);
    cluster.create_topic("t", &[&[1, 2, 3]]);
    let request = UnregisterBrokerRequest::default().with_broker_id(BrokerId(1));
    assert_eq!(cluster.request(0, |c, call| c.unregister_broker(&request, call)).error_code, 0);
    let after = cluster.partition("t", 0);
    assert_eq!((&*after.replicas, &*after.isr), (&*nodes(&[1, 2, 3]), &*nodes(&[2, 3])));
    let again = cluster.request(0, |c, call| c.unregister_broker(&request, call));
    assert_eq!(ErrorCode(again.error_code), ErrorCode::BROKER_ID_NOT_REGISTERED);
}

#[test]
fn controller_registration_needs_metadata_version_3_7() {
    let request = ControllerRegistrationRequest::default().with_controller_id(2);
    let mut cluster = TestCluster::new();
    assert_eq!(cluster.request(0, |c, call| c.register_controller(&request, call)).error_code, 0);
    assert!(cluster.image().controller(NodeId(2)).is_some());
    let mut old = TestCluster::with_features(14, &[]);
    let answer = old.request(0, |c, call| c.register_controller(&request, call));
    assert_eq!(ErrorCode(answer.error_code), ErrorCode::UNSUPPORTED_VERSION);
}

#[test]
fn only_known_inactive_controllers_can_be_unregistered() {
    let unregister = |cluster: &mut TestCluster, id| {
        let request = UnregisterControllerRequest::default().with_controller_id(id);
        ErrorCode(cluster.request(0, |c, call| c.unregister_controller(&request, call)).error_code)
    };
    let register = ControllerRegistrationRequest::default().with_controller_id(2);
    let mut cluster = TestCluster::with_features(33, &[]);
    cluster.request(0, |c, call| c.register_controller(&register, call));
    assert_eq!(unregister(&mut cluster, 1), ErrorCode::INVALID_REQUEST);
    assert_eq!(unregister(&mut cluster, 3), ErrorCode::CONTROLLER_ID_NOT_REGISTERED);
    assert_eq!(unregister(&mut cluster, 2), ErrorCode::NONE);
    assert!(cluster.image().controller(NodeId(2)).is_none());
    assert_eq!(unregister(&mut TestCluster::with_features(32, &[]), 2), ErrorCode::UNSUPPORTED_VERSION);
}

#[test]
fn fencing_writes_partition_changes_before_the_broker_change() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2]);
    cluster.create_topic("t", &[&[1, 2]]);
    let from = cluster.log.len();
    cluster.expire_session(1);
    let kinds: Vec<_> = cluster.log[from..].iter().map(MetadataRecord::name).collect();
    assert_eq!(kinds, ["PartitionChangeRecord", "BrokerRegistrationChangeRecord"]);
}
