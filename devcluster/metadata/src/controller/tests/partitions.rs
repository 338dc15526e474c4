//! Tests of AlterPartition, reassignments and log directories.

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, PartitionId};
use kr_wire::messages::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use kr_wire::messages::alter_partition_request::{BrokerState, PartitionData, TopicData};
use kr_wire::messages::alter_partition_response::PartitionData as Altered;
use kr_wire::messages::assign_replicas_to_dirs_request as assign;
use kr_wire::messages::{
    AlterPartitionReassignmentsRequest, AlterPartitionRequest, AssignReplicasToDirsRequest, BrokerId,
    ListPartitionReassignmentsRequest,
};

use super::{TestCluster, broker_ids, directory, name, nodes};

/// Returns the request of the leader of `t-0` for a new ISR, with the current epochs.
fn isr_request(cluster: &TestCluster, isr: &[i32]) -> PartitionData {
    let partition = cluster.partition("t", 0);
    let state = |id: &i32| {
        let epoch = cluster.image().broker(NodeId(*id)).map_or(-1, |b| b.epoch.0);
        BrokerState::default().with_broker_id(BrokerId(*id)).with_broker_epoch(epoch)
    };
    PartitionData::default()
        .with_leader_epoch(partition.leader_epoch.0)
        .with_partition_epoch(partition.partition_epoch)
        .with_new_isr_with_epochs(isr.iter().map(state).collect())
}

fn alter(cluster: &mut TestCluster, sender: i32, data: PartitionData) -> Altered {
    let id = cluster.image().topic_by_name("t").unwrap().id;
    let request = AlterPartitionRequest::default()
        .with_broker_id(BrokerId(sender))
        .with_broker_epoch(cluster.epoch(sender).0)
        .with_topics(vec![TopicData::default().with_topic_id(id.0).with_partitions(vec![data])]);
    let answer = cluster.request(3, |c, call| c.alter_partition(&request, call));
    assert_eq!(answer.error_code, 0);
    answer.topics[0].partitions[0].clone()
}

fn code(cluster: &mut TestCluster, sender: i32, data: PartitionData) -> ErrorCode {
    ErrorCode(alter(cluster, sender, data).error_code)
}

/// Creates three brokers and `t-0` with replicas on all of them. Broker 1 is the leader.
fn topic_on_three_brokers() -> TestCluster {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2, 3]);
    cluster.create_topic("t", &[&[1, 2, 3]]);
    cluster
}

#[test]
fn leader_shrinks_and_grows_the_isr() {
    let mut cluster = topic_on_three_brokers();
    let shrink = isr_request(&cluster, &[1, 2]);
    let answer = alter(&mut cluster, 1, shrink);
    assert_eq!((answer.error_code, answer.leader_id.0, answer.partition_epoch), (0, 1, 1));
    assert_eq!(answer.isr, broker_ids(&[1, 2]));
    let grow = isr_request(&cluster, &[1, 2, 3]);
    assert_eq!(alter(&mut cluster, 1, grow).isr, broker_ids(&[1, 2, 3]));
    assert_eq!(cluster.partition("t", 0).leader_epoch.0, 0);
}

#[test]
fn alter_partition_without_a_change_returns_the_current_isr() {
    let mut cluster = topic_on_three_brokers();
    let (same, records) = (isr_request(&cluster, &[1, 2, 3]), cluster.log.len());
    let answer = alter(&mut cluster, 1, same);
    assert_eq!((answer.error_code, answer.partition_epoch, cluster.log.len()), (0, 0, records));
}

#[test]
fn alter_partition_rejects_old_and_future_epochs() {
    let mut cluster = topic_on_three_brokers();
    let shrink = isr_request(&cluster, &[1, 2]);
    alter(&mut cluster, 1, shrink.clone());
    assert_eq!(code(&mut cluster, 1, shrink), ErrorCode::INVALID_UPDATE_VERSION);
    let ahead = isr_request(&cluster, &[1]).with_partition_epoch(9);
    assert_eq!(code(&mut cluster, 1, ahead), ErrorCode::NOT_CONTROLLER);
    let ahead = isr_request(&cluster, &[1]).with_leader_epoch(9);
    assert_eq!(code(&mut cluster, 1, ahead), ErrorCode::NOT_CONTROLLER);
    cluster.expire_session(1);
    let deposed = isr_request(&cluster, &[1]).with_leader_epoch(0);
    assert_eq!(code(&mut cluster, 1, deposed), ErrorCode::FENCED_LEADER_EPOCH);
}

#[cfg(feature = "mutants")]
#[test]
fn mutant_accepts_isr_changes_with_old_epochs() {
    let mut cluster = topic_on_three_brokers();
    cluster.controller.config.mutants.alter_partition_ignores_epochs = true;
    let stale = isr_request(&cluster, &[1, 2]);
    alter(&mut cluster, 1, stale.clone());
    assert_eq!(code(&mut cluster, 1, stale), ErrorCode::NONE);
}

#[test]
fn only_the_leader_can_change_the_isr() {
    let mut cluster = topic_on_three_brokers();
    let data = isr_request(&cluster, &[1, 2]);
    assert_eq!(code(&mut cluster, 2, data), ErrorCode::INVALID_REQUEST);
}

#[test]
fn isr_must_contain_distinct_replicas_and_the_leader() {
    let mut cluster = topic_on_three_brokers();
    cluster.start_brokers(&[4]);
    for isr in [&[1, 4][..], &[1, 1], &[2, 3]] {
        let data = isr_request(&cluster, isr);
        assert_eq!(code(&mut cluster, 1, data), ErrorCode::INVALID_REQUEST, "{isr:?}");
    }
}

#[test]
fn fenced_and_restarted_brokers_cannot_join_the_isr() {
    let mut cluster = topic_on_three_brokers();
    cluster.expire_session(3);
    let data = isr_request(&cluster, &[1, 2, 3]);
    assert_eq!(code(&mut cluster, 1, data), ErrorCode::INELIGIBLE_REPLICA);

    let mut cluster = topic_on_three_brokers();
    let old = isr_request(&cluster, &[1, 2, 3]).new_isr_with_epochs;
    cluster.expire_session(3);
    let restarted = cluster.registration(3, 33);
    cluster.register(&restarted);
    let heartbeat = cluster.heartbeat_of(3);
    cluster.send_heartbeat(&heartbeat);
    let data = isr_request(&cluster, &[]).with_new_isr_with_epochs(old);
    assert_eq!(code(&mut cluster, 1, data), ErrorCode::INELIGIBLE_REPLICA);
    let mut data = isr_request(&cluster, &[1, 2, 3]);
    data.new_isr_with_epochs[2].broker_epoch = -1;
    assert_eq!(code(&mut cluster, 1, data), ErrorCode::NONE, "an unknown epoch is not compared");
}

#[test]
fn recovered_partition_cannot_return_to_recovering() {
    let mut cluster = topic_on_three_brokers();
    let data = isr_request(&cluster, &[1]).with_leader_recovery_state(1);
    assert_eq!(code(&mut cluster, 1, data), ErrorCode::INVALID_REQUEST);
}

#[test]
fn old_broker_epoch_fails_the_whole_request() {
    let mut cluster = topic_on_three_brokers();
    let request = AlterPartitionRequest::default()
        .with_broker_id(BrokerId(1))
        .with_broker_epoch(cluster.epoch(1).0 + 1);
    let answer = cluster.request(3, |c, call| c.alter_partition(&request, call));
    assert_eq!(ErrorCode(answer.error_code), ErrorCode::STALE_BROKER_EPOCH);
}

fn reassign(cluster: &mut TestCluster, replicas: Option<&[i32]>, any_size: bool) -> ErrorCode {
    let partition = ReassignablePartition::default().with_replicas(replicas.map(broker_ids));
    let topic = ReassignableTopic::default().with_name(name("t")).with_partitions(vec![partition]);
    let request = AlterPartitionReassignmentsRequest::default()
        .with_allow_replication_factor_change(any_size)
        .with_topics(vec![topic]);
    let answer = cluster.request(1, |c, call| c.alter_partition_reassignments(&request, call));
    ErrorCode(answer.responses[0].partitions[0].error_code)
}

fn ongoing(cluster: &mut TestCluster) -> usize {
    let request = ListPartitionReassignmentsRequest::default().with_topics(None);
    cluster.request(0, |c, call| c.list_partition_reassignments(&request, call)).topics.len()
}

#[test]
fn reassignment_completes_when_all_new_replicas_are_in_sync() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2, 3, 4]);
    cluster.create_topic("t", &[&[1, 2]]);
    assert_eq!(reassign(&mut cluster, Some(&[3, 4]), true), ErrorCode::NONE);
    let during = cluster.partition("t", 0);
    assert_eq!((&*during.replicas, &*during.adding), (&*nodes(&[3, 4, 1, 2]), &*nodes(&[3, 4])));
    assert_eq!((&*during.removing, &*during.isr), (&*nodes(&[1, 2]), &*nodes(&[1, 2])));
    assert_eq!(ongoing(&mut cluster), 1);
    let grow = isr_request(&cluster, &[1, 2, 3]);
    assert_eq!(code(&mut cluster, 1, grow), ErrorCode::NONE);
    let complete = isr_request(&cluster, &[1, 2, 3, 4]);
    let answer = alter(&mut cluster, 1, complete);
    assert_eq!(ErrorCode(answer.error_code), ErrorCode::NEW_LEADER_ELECTED);
    let after = cluster.partition("t", 0);
    assert_eq!(
        (&*after.replicas, &*after.isr, after.leader),
        (&*nodes(&[3, 4]), &*nodes(&[3, 4]), Some(NodeId(3)))
    );
    assert_eq!((after.leader_epoch.0, ongoing(&mut cluster)), (1, 0));
}

#[test]
fn repeated_reassignment_still_waits_for_its_new_replicas() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2, 3]);
    cluster.create_topic("t", &[&[1, 2]]);
    assert_eq!(reassign(&mut cluster, Some(&[1, 2, 3]), true), ErrorCode::NONE);
    let before = cluster.partition("t", 0);
    assert_eq!(reassign(&mut cluster, Some(&[1, 2, 3]), false), ErrorCode::NONE);
    assert_eq!((cluster.partition("t", 0), ongoing(&mut cluster)), (before, 1));
}

#[test]
fn reassignment_that_only_reorders_replicas_completes_immediately() {
    let mut cluster = topic_on_three_brokers();
    assert_eq!(reassign(&mut cluster, Some(&[3, 2, 1]), true), ErrorCode::NONE);
    let after = cluster.partition("t", 0);
    assert_eq!(
        (&*after.replicas, after.leader, after.leader_epoch.0),
        (&*nodes(&[3, 2, 1]), Some(NodeId(1)), 0)
    );
    assert!(!after.is_reassigning());
}

#[test]
fn cancelled_reassignment_restores_the_previous_replicas() {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2, 3]);
    cluster.create_topic("t", &[&[1, 2]]);
    assert_eq!(reassign(&mut cluster, None, true), ErrorCode::NO_REASSIGNMENT_IN_PROGRESS);
    reassign(&mut cluster, Some(&[3]), true);
    assert_eq!(reassign(&mut cluster, None, true), ErrorCode::NONE);
    let after = cluster.partition("t", 0);
    assert_eq!((&*after.replicas, &*after.isr), (&*nodes(&[1, 2]), &*nodes(&[1, 2])));
    assert!(!after.is_reassigning());
}

#[test]
fn reassignment_can_forbid_a_change_of_the_replication_factor() {
    let mut cluster = topic_on_three_brokers();
    assert_eq!(reassign(&mut cluster, Some(&[1, 2]), false), ErrorCode::INVALID_REPLICATION_FACTOR);
    assert_eq!(reassign(&mut cluster, Some(&[1, 2, 9]), true), ErrorCode::INVALID_REPLICA_ASSIGNMENT);
    assert_eq!(reassign(&mut cluster, Some(&[1, 2]), true), ErrorCode::NONE);
    assert_eq!(cluster.partition("t", 0).replicas, nodes(&[1, 2]).into());
}

#[test]
fn replica_in_an_offline_directory_leaves_the_isr() {
    let mut cluster = topic_on_three_brokers();
    let topic = cluster.image().topic_by_name("t").unwrap().id.0;
    let mut assign_one = |sender: i32, index: i32, dir| {
        let partition = assign::PartitionData::default().with_partition_index(index);
        let data = assign::TopicData::default().with_topic_id(topic).with_partitions(vec![partition]);
        let dirs = vec![assign::DirectoryData::default().with_id(dir).with_topics(vec![data])];
        let request = AssignReplicasToDirsRequest::default()
            .with_broker_id(BrokerId(sender))
            .with_broker_epoch(cluster.epoch(sender).0)
            .with_directories(dirs);
        let answer = cluster.request(0, |c, call| c.assign_replicas_to_dirs(&request, call));
        let result = ErrorCode(answer.directories[0].topics[0].partitions[0].error_code);
        (result, cluster.image().partition_by_name("t", PartitionId(0)).cloned().unwrap())
    };
    let records = assign_one(2, 0, directory(2).0);
    assert_eq!(
        (records.0, records.1.partition_epoch),
        (ErrorCode::NONE, 0),
        "the directory was assigned before"
    );
    assert_eq!(assign_one(2, 5, directory(2).0).0, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    let (code, after) = assign_one(1, 0, kr_wire::ids::Uuid::from_u128(0xbad));
    assert_eq!(code, ErrorCode::NONE);
    assert_eq!((after.leader, &*after.isr), (Some(NodeId(2)), &*nodes(&[2, 3])), "the directory is offline");
}
