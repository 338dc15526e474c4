//! Tests that work for many partitions is split into turns, or avoided. A node that handled all partitions of a large
//! cluster in one turn would stop responding, and the quorum would elect another leader.

use kr_node::{Listener, Seed};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, NodeId, PartitionId, TopicId, Uuid};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::elect_leaders_request::TopicPartitions;
use kr_wire::messages::{ElectLeadersRequest, TopicName};
use kr_wire::metadata_records::{FeatureLevelRecord, MetadataRecord, PartitionRecord, TopicRecord};

use super::solo::Solo;

const PARTITIONS: i32 = 12_000;

/// Maximum number of records in a turn. Far fewer than there are partitions.
const TURN: i64 = 3_000;

/// Returns the metadata of a cluster with a large topic.
fn seed(leader: Option<i32>) -> Seed {
    let id = TopicId(Uuid::from_u128(77 << 64));
    let mut records: Vec<MetadataRecord> = vec![
        FeatureLevelRecord { name: "metadata.version".to_owned(), feature_level: 21 }.into(),
        TopicRecord { name: "large".to_owned(), topic_id: id }.into(),
    ];
    records.extend((0..PARTITIONS).map(|index| {
        MetadataRecord::from(PartitionRecord {
            partition_id: PartitionId(index),
            topic_id: id,
            replicas: vec![NodeId(1)],
            isr: vec![NodeId(1)],
            leader: leader.map(NodeId),
            leader_epoch: LeaderEpoch(0),
            ..PartitionRecord::default()
        })
    }));
    Seed { brokers: [(1, None)].into(), records }
}

#[test]
fn partitions_are_assigned_and_get_leaders_in_many_turns() {
    let mut solo = Solo::boot(&[], &[], Some(seed(None)));
    let first = solo.quorum();
    let (mut last, mut hosted) = (solo.quorum(), 0);
    solo.run_until("the broker is unfenced", |solo| {
        let now = solo.quorum();
        let (written, applied) = (now.log_end.0 - last.log_end.0, now.applied.0 - last.applied.0);
        assert!(written <= TURN && applied <= TURN, "{written} written and {applied} applied in a turn");
        let assigned = solo.hosted() - hosted;
        assert!(assigned <= TURN as usize, "{assigned} partitions assigned in a turn");
        (last, hosted) = (now, solo.hosted());
        solo.is_unfenced()
    });
    assert!(last.applied.0 > first.applied.0 + i64::from(PARTITIONS), "{first:?}, then {last:?}");
    assert_eq!(hosted, PARTITIONS as usize);
}

#[test]
fn new_cluster_starts_with_its_partitions_without_writing_them() {
    let seed = seed(Some(1));
    let records = seed.records.len() as i64;
    let mut solo = Solo::boot(&[], &[], Some(seed));
    assert!(solo.quorum().applied.0 >= records, "the first snapshot contains them");
    solo.run_until("the broker is unfenced", Solo::is_unfenced);
    assert_eq!(solo.hosted(), PARTITIONS as usize);
    let (written, accesses) = (solo.quorum().log_end.0 - records, solo.disk_accesses());
    assert!(written < 100, "{written} records were written");
    assert!(accesses < 1000, "{accesses} disk accesses, although no partition has records");
}

#[test]
fn request_during_a_long_write_is_answered_afterwards() {
    let mut solo = Solo::boot(&[], &[], Some(seed(None)));
    let first = solo.quorum().log_end.0;
    solo.run_until("the first leaders are elected", |solo| solo.quorum().log_end.0 > first + 100);
    assert!(solo.quorum().log_end.0 < first + i64::from(PARTITIONS), "the others follow later");
    let topic = TopicPartitions::default()
        .with_topic(TopicName(StrBytes::from_static_str("large")))
        .with_partitions(vec![PARTITIONS - 1]);
    let request =
        ElectLeadersRequest::default().with_topic_partitions(Some(vec![topic])).with_timeout_ms(1000);
    let response = solo.call(Listener::Controller, 2, &RequestKind::ElectLeaders(request));
    let ResponseKind::ElectLeaders(response) = response else { panic!("{response:?}") };
    let result = &response.replica_election_results[0].partition_result[0];
    // The leader was still being elected when the request arrived.
    assert_eq!(ErrorCode(result.error_code), ErrorCode::ELECTION_NOT_NEEDED);
}
