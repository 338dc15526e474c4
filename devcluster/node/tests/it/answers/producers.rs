//! Tests of the expiration of producer ids.

use std::time::Duration;

use kr_node::Listener;
use kr_wire::batch::BatchBuilder;
use kr_wire::ids::{Offset, ProducerId};
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::describe_producers_request::TopicRequest;
use kr_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kr_wire::messages::{DescribeProducersRequest, ProduceRequest, TopicName};

use crate::answers::queries::created;
use crate::answers::solo::Solo;

fn active_producers(solo: &mut Solo) -> usize {
    let topic = TopicRequest::default().with_name(TopicName("orders".into())).with_partition_indexes(vec![0]);
    let request =
        RequestKind::DescribeProducers(DescribeProducersRequest::default().with_topics(vec![topic]));
    let ResponseKind::DescribeProducers(answer) = solo.call(Listener::Broker, 0, &request) else {
        panic!("unexpected answer")
    };
    answer.topics[0].partitions[0].active_producers.len()
}

#[test]
fn idle_producer_is_removed_at_the_first_check_after_its_expiration() {
    let mut solo = Solo::start(&[
        ("producer.id.expiration.ms", "5000"),
        ("producer.id.expiration.check.interval.ms", "500"),
    ]);
    created(&mut solo, "orders");
    let mut batch = BatchBuilder::new(Offset::ZERO).producer(ProducerId(7), 0, Some(0));
    batch.push(solo.wall_ms(), None, Some(b"value"), &[]);
    let partition = PartitionProduceData::default().with_records(Some(batch.build()));
    let topic = TopicProduceData::default()
        .with_name(TopicName("orders".into()))
        .with_partition_data(vec![partition]);
    let request =
        ProduceRequest::default().with_transactional_id(None).with_acks(1).with_topic_data(vec![topic]);
    solo.call(Listener::Broker, 9, &RequestKind::Produce(request));
    solo.run_for(Duration::from_secs(4));
    assert_eq!(active_producers(&mut solo), 1);
    solo.run_for(Duration::from_secs(2));
    assert_eq!(active_producers(&mut solo), 0);
}
