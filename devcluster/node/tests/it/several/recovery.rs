//! Tests of the state of replicas: after all nodes crashed together, and as followers report it.

use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::describe_producers_request::TopicRequest;
use kr_wire::messages::{DescribeProducersRequest, TopicName};

use super::bench::Bench;
use super::in_sync::{TOPIC, partition, produce};

#[test]
fn acknowledged_records_survive_if_all_nodes_crash_and_one_loses_its_tail() {
    for torn in 1..=3 {
        let mut bench = Bench::start();
        bench.create_topic(1, TOPIC);
        let leader = partition(&mut bench, 1).leader_id.0;
        (0..5).for_each(|_| assert_eq!(produce(&mut bench, leader, -1), ErrorCode::NONE));
        (1..=3).for_each(|id| bench.kill(id));
        bench.run_for(Duration::from_millis(100));
        bench.shorten_file(torn, "/data/orders-0/00000000000000000000.log", 100);
        (1..=3).for_each(|id| bench.start_node(id));
        bench.run_until("all brokers are unfenced", |bench| (1..=3).all(|id| bench.is_unfenced(id)));
        bench.run_for(Duration::from_secs(1));
        assert_eq!(partition(&mut bench, 1).isr_nodes.len(), 3);
        for id in 1..=3 {
            let ends: Vec<i64> =
                bench.node(id).inspect().replicas().map(|r| r.log().end_offset().0).collect();
            assert_eq!(ends, [5], "node {id} after node {torn} lost its tail");
        }
    }
}

#[test]
fn every_replica_describes_its_producers() {
    let mut bench = Bench::start();
    bench.create_topic(1, TOPIC);
    let topic = TopicRequest::default().with_name(TopicName(TOPIC.into())).with_partition_indexes(vec![0]);
    let request =
        RequestKind::DescribeProducers(DescribeProducersRequest::default().with_topics(vec![topic]));
    for id in 1..=3 {
        let ResponseKind::DescribeProducers(answer) = bench.ask(id, 0, &request) else {
            panic!("another answer")
        };
        assert_eq!(ErrorCode(answer.topics[0].partitions[0].error_code), ErrorCode::NONE, "node {id}");
    }
}
