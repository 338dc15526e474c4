//! Tests of the in-sync replicas.

use std::time::Duration;

use kr_wire::batch::BatchBuilder;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset};
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::create_topics_request::CreatableTopicConfig;
use kr_wire::messages::fetch_request::{FetchPartition, FetchTopic, ReplicaState};
use kr_wire::messages::metadata_response::MetadataResponsePartition;
use kr_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kr_wire::messages::{BrokerId, FetchRequest, MetadataRequest, ProduceRequest, TopicName};

use super::bench::{Bench, Delivery, topic};
use super::following::fetch;

pub const TOPIC: &str = "orders";

pub fn partition(bench: &mut Bench, through: i32) -> MetadataResponsePartition {
    let all = RequestKind::Metadata(MetadataRequest::default().with_topics(None));
    let ResponseKind::Metadata(metadata) = bench.ask(through, 9, &all) else { panic!("another answer") };
    metadata.topics[0].partitions[0].clone()
}

fn write_request(acks: i16, timeout: Duration) -> RequestKind {
    batch_request(1, acks, timeout)
}

pub fn batch_request(records: usize, acks: i16, timeout: Duration) -> RequestKind {
    let mut batch = BatchBuilder::new(Offset::ZERO);
    for _ in 0..records {
        batch.push(1, None, Some(b"v"), &[]);
    }
    let partition = PartitionProduceData::default().with_records(Some(batch.build()));
    let topic =
        TopicProduceData::default().with_name(TopicName(TOPIC.into())).with_partition_data(vec![partition]);
    let request = ProduceRequest::default()
        .with_transactional_id(None)
        .with_acks(acks)
        .with_timeout_ms(timeout.as_millis() as i32)
        .with_topic_data(vec![topic]);
    RequestKind::Produce(request)
}

fn written(response: &ResponseKind) -> ErrorCode {
    let ResponseKind::Produce(response) = response else { panic!("another answer") };
    ErrorCode(response.responses[0].partition_responses[0].error_code)
}

/// Writes a record and returns the error code.
pub fn produce(bench: &mut Bench, leader: i32, acks: i16) -> ErrorCode {
    written(&bench.ask(leader, 9, &write_request(acks, Duration::from_secs(1))))
}

/// The leader appends nothing else and the remaining follower has nothing to fetch, so only the smaller ISR completes
/// the write.
#[test]
fn write_that_waits_for_a_failed_follower_is_complete_when_it_leaves_the_isr() {
    let mut bench = Bench::start();
    bench.create_topic(1, TOPIC);
    let leader = partition(&mut bench, 1).leader_id.0;
    let failed = if leader == 1 { 2 } else { 1 };
    bench.intercept(move |asked| match fetch(asked).is_some() && asked.from == failed {
        true => Delivery::Lost,
        false => Delivery::Arrives,
    });
    let request = write_request(-1, Duration::from_secs(50));
    bench.send(leader, 9, &request);
    bench.run_for(Duration::from_millis(100));
    assert!(bench.answer(9, &request).is_none());
    bench.kill(failed);
    let mut answer = None;
    bench.run_until("the write is complete", |bench| {
        answer = bench.answer(9, &request);
        answer.is_some()
    });
    assert_eq!(answer.as_ref().map(written), Some(ErrorCode::NONE));
}

/// Writes a record that one follower gets and the other does not. Returns the leader and these followers.
fn write_with_stalled_follower(bench: &mut Bench) -> [i32; 3] {
    bench.create_topic(1, TOPIC);
    let leader = partition(bench, 1).leader_id.0;
    let (fast, stalled) = (leader % 3 + 1, (leader + 1) % 3 + 1);
    bench.intercept(move |asked| match fetch(asked).is_some() && asked.from == stalled {
        true => Delivery::Lost,
        false => Delivery::Arrives,
    });
    assert_eq!(produce(bench, leader, 1), ErrorCode::NONE);
    bench.run_for(Duration::from_millis(10));
    [leader, fast, stalled]
}

/// Sends a fetch in the name of a follower, with a broker epoch that is `age` below its current one.
fn fetch_as(bench: &mut Bench, leader: i32, follower: i32, age: i64, offset: i64) {
    let image = bench.node(leader).inspect().image();
    let epoch = image.broker(NodeId(follower)).expect("is registered").epoch.0 - age;
    let topic = FetchTopic::default()
        .with_topic_id(image.topic_by_name(TOPIC).expect("exists").id.0)
        .with_partitions(vec![FetchPartition::default().with_fetch_offset(offset)]);
    let state = ReplicaState::default().with_replica_id(BrokerId(follower)).with_replica_epoch(epoch);
    let request = FetchRequest::default().with_replica_state(state).with_topics(vec![topic]);
    bench.ask(leader, 15, &RequestKind::Fetch(request));
}

fn high_watermark(bench: &Bench, node: i32) -> Offset {
    bench.node(node).inspect().replicas().next().expect("has a replica").high_watermark()
}

/// The follower has nothing more to fetch, so its session does not repeat the offset by itself.
#[test]
fn late_fetch_from_an_earlier_connection_does_not_hold_back_the_high_watermark() {
    let mut bench = Bench::start();
    let [leader, fast, stalled] = write_with_stalled_follower(&mut bench);
    fetch_as(&mut bench, leader, fast, 0, 0);
    bench.kill(stalled);
    bench.run_until("the record is committed", |bench| {
        assert!(partition(bench, leader).isr_nodes.contains(&BrokerId(fast)), "it has all records");
        high_watermark(bench, leader) == Offset(1)
    });
}

/// The follower may have lost the record since then.
#[test]
fn late_fetch_from_before_a_restart_commits_nothing() {
    let mut bench = Bench::start();
    let [leader, _, stalled] = write_with_stalled_follower(&mut bench);
    fetch_as(&mut bench, leader, stalled, 1, 1);
    assert_eq!(high_watermark(&bench, leader), Offset(0));
    fetch_as(&mut bench, leader, stalled, 0, 1);
    assert_eq!(high_watermark(&bench, leader), Offset(1));
}

/// The follower has fetched recently and its broker is active, but it cannot return to the ISR.
#[test]
fn writes_do_not_wait_for_a_replica_in_a_failed_log_directory() {
    const SECOND: &str = "/data2";
    let mut bench = Bench::start_with(|config| config.more_log_dirs = vec![SECOND.into()]);
    // New logs alternate between the directories.
    bench.create_topic(1, "payments");
    bench.create_topic(1, TOPIC);
    bench.run_until("all replicas are in sync", |bench| partition(bench, 1).isr_nodes.len() == 3);
    let leader = partition(&mut bench, 1).leader_id.0;
    assert_eq!(produce(&mut bench, leader, -1), ErrorCode::NONE);
    bench.lose_dir(if leader == 1 { 2 } else { 1 }, SECOND);
    // The failure is noticed at the next write.
    produce(&mut bench, leader, -1);
    bench.run_until("the replica has left the ISR", |bench| partition(bench, leader).isr_nodes.len() == 2);
    assert_eq!(produce(&mut bench, leader, -1), ErrorCode::NONE);
}

/// The high watermark does not advance in this state, so even failed followers seem to have caught up.
#[test]
fn isr_stays_below_its_minimum_while_followers_are_cut_off() {
    let mut bench = Bench::start();
    let RequestKind::CreateTopics(mut request) = topic(TOPIC) else { panic!("another request") };
    let config =
        CreatableTopicConfig::default().with_name("min.insync.replicas".into()).with_value(Some("2".into()));
    request.topics[0].configs = vec![config];
    bench.create(1, &RequestKind::CreateTopics(request));
    let leader = partition(&mut bench, 1).leader_id.0;
    assert_eq!(produce(&mut bench, leader, -1), ErrorCode::NONE);

    bench.intercept(|asked| if fetch(asked).is_some() { Delivery::Lost } else { Delivery::Arrives });
    assert_eq!(produce(&mut bench, leader, 1), ErrorCode::NONE);
    let isr =
        |bench: &mut Bench| partition(bench, leader).isr_nodes.iter().map(|id| id.0).collect::<Vec<_>>();
    bench.run_until("the followers have left", |bench| isr(bench) == [leader]);
    for _ in 0..100 {
        bench.run_for(Duration::from_millis(100));
        assert_eq!(isr(&mut bench), [leader]);
    }
    assert_eq!(produce(&mut bench, leader, -1), ErrorCode::NOT_ENOUGH_REPLICAS);

    bench.intercept(|_| Delivery::Arrives);
    bench.run_until("they are back", |bench| isr(bench).len() == 3);
    assert_eq!(produce(&mut bench, leader, -1), ErrorCode::NONE);
}
