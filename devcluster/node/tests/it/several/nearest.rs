//! Tests of consumers that read from a replica in their rack (KIP-392).

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use kr_wire::messages::fetch_response::PartitionData;
use kr_wire::messages::{BrokerId, FetchRequest, TopicName};

use super::bench::Bench;
use super::in_sync::{TOPIC, partition, produce};

/// Last version that identifies topics by name.
const FETCH_VERSION: i16 = 12;

/// Reads the first record from `node` as a consumer in `rack`.
fn read(bench: &mut Bench, node: i32, rack: &str) -> PartitionData {
    let wanted = FetchPartition::default().with_partition_max_bytes(1_000);
    let topic = FetchTopic::default().with_topic(TopicName(TOPIC.into())).with_partitions(vec![wanted]);
    let request = FetchRequest::default()
        .with_replica_id(BrokerId(-1))
        .with_max_wait_ms(1_000)
        .with_min_bytes(1)
        .with_max_bytes(1_000)
        .with_session_epoch(-1)
        .with_topics(vec![topic])
        .with_rack_id(rack.to_owned().into());
    let ResponseKind::Fetch(response) = bench.ask(node, FETCH_VERSION, &RequestKind::Fetch(request)) else {
        panic!("another answer")
    };
    response.responses[0].partitions[0].clone()
}

fn has_records(read: &PartitionData) -> bool {
    read.records.as_ref().is_some_and(|records| !records.is_empty())
}

#[test]
fn consumer_is_sent_to_the_replica_in_its_rack() {
    let mut bench = Bench::start_with(|config| {
        config.rack = Some(format!("rack-{}", config.node_id.0));
        let selector = "org.apache.kafka.common.replica.RackAwareReplicaSelector";
        config.properties.insert("replica.selector.class".to_owned(), selector.to_owned());
    });
    bench.create_topic(1, TOPIC);
    let leader = partition(&mut bench, 1).leader_id.0;
    assert_eq!(produce(&mut bench, leader, -1), ErrorCode::NONE);
    let follower = leader % 3 + 1;

    let sent_away = read(&mut bench, leader, &format!("rack-{follower}"));
    assert_eq!((sent_away.preferred_read_replica.0, has_records(&sent_away)), (follower, false));
    assert!(has_records(&read(&mut bench, follower, &format!("rack-{follower}"))));

    for rack in [format!("rack-{leader}"), "elsewhere".to_owned(), String::new()] {
        let kept = read(&mut bench, leader, &rack);
        assert_eq!((kept.preferred_read_replica.0, has_records(&kept)), (-1, true), "rack {rack:?}");
    }
}

#[test]
fn consumers_read_from_the_leader_by_default() {
    let mut bench = Bench::start_with(|config| config.rack = Some(format!("rack-{}", config.node_id.0)));
    bench.create_topic(1, TOPIC);
    let leader = partition(&mut bench, 1).leader_id.0;
    assert_eq!(produce(&mut bench, leader, -1), ErrorCode::NONE);
    let kept = read(&mut bench, leader, &format!("rack-{}", leader % 3 + 1));
    assert_eq!((kept.preferred_read_replica.0, has_records(&kept)), (-1, true));
}
