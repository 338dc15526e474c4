//! Tests of replication throttles, with a follower that catches up after a restart.

use std::time::Duration;

use kr_node::NodeSecret;
use kr_wire::batch::BatchBuilder;
use kr_wire::ids::Offset;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use kr_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kr_wire::messages::{IncrementalAlterConfigsRequest, ProduceRequest, TopicName};

use super::bench::Bench;
use super::in_sync::{TOPIC, partition};

/// Resource types of configs.
const OF_TOPIC: (i8, &str) = (2, TOPIC);
const OF_ALL_BROKERS: (i8, &str) = (4, "");

fn set(bench: &mut Bench, through: i32, (kind, name): (i8, &'static str), key: String, value: String) {
    let config = AlterableConfig::default().with_name(key.into()).with_value(Some(value.into()));
    let resource = AlterConfigsResource::default().with_resource_type(kind).with_resource_name(name.into());
    let request =
        IncrementalAlterConfigsRequest::default().with_resources(vec![resource.with_configs(vec![config])]);
    let response = bench.ask(through, 1, &RequestKind::IncrementalAlterConfigs(request));
    assert!(matches!(response, ResponseKind::IncrementalAlterConfigs(r) if r.responses[0].error_code == 0));
}

/// Starts a follower that is 1 MB behind, with a throttle on one side. Returns the cluster and the leader.
fn behind(is_enforced: bool, side: &str, rate: u32) -> (Bench, i32) {
    let mut bench = Bench::start_with(|config| {
        config.properties.insert("kr.quotas.enforce".to_owned(), is_enforced.to_string());
        config.properties.insert("replica.fetch.max.bytes".to_owned(), "25000".to_owned());
        config.node_secret = Some(NodeSecret::new([7; 32]));
    });
    bench.create_topic(1, TOPIC);
    let leader = partition(&mut bench, 1).leader_id.0;
    let follower = if leader == 1 { 2 } else { 1 };
    let replicas = if side == "leader" { format!("0:{leader}") } else { "*".to_owned() };
    set(&mut bench, leader, OF_TOPIC, format!("{side}.replication.throttled.replicas"), replicas);
    bench.kill(follower);
    bench.run_until("the follower has left the ISR", |bench| partition(bench, leader).isr_nodes.len() == 2);
    for _ in 0..100 {
        let mut batch = BatchBuilder::new(Offset::ZERO);
        batch.push(1_700_000_000_000, None, Some(&[0; 10_000]), &[]);
        let data = vec![PartitionProduceData::default().with_records(Some(batch.build()))];
        let topic = TopicProduceData::default().with_name(TopicName(TOPIC.into())).with_partition_data(data);
        let request =
            ProduceRequest::default().with_transactional_id(None).with_acks(-1).with_timeout_ms(1000);
        bench.ask(leader, 9, &RequestKind::Produce(request.with_topic_data(vec![topic])));
    }
    set(&mut bench, leader, OF_ALL_BROKERS, format!("{side}.replication.throttled.rate"), rate.to_string());
    bench.start_node(follower);
    (bench, leader)
}

fn seconds_to_catch_up(bench: &mut Bench, leader: i32) -> f64 {
    let begin = bench.now();
    bench.run_until("the follower is in sync", |bench| {
        bench.run_for(Duration::from_millis(100));
        partition(bench, leader).isr_nodes.len() == 3
    });
    (bench.now() - begin).as_secs_f64()
}

#[test]
fn follower_catches_up_at_the_throttled_rate() {
    for side in ["leader", "follower"] {
        let (mut bench, leader) = behind(true, side, 50_000);
        let seconds = seconds_to_catch_up(&mut bench, leader);
        assert!((18.0..22.0).contains(&seconds), "{side}: {seconds} s");
    }
}

#[test]
fn higher_rate_applies_to_a_waiting_follower() {
    for side in ["leader", "follower"] {
        let (mut bench, leader) = behind(true, side, 1);
        bench.run_for(Duration::from_secs(5));
        assert_eq!(partition(&mut bench, leader).isr_nodes.len(), 2);
        let key = format!("{side}.replication.throttled.rate");
        set(&mut bench, leader, OF_ALL_BROKERS, key, "100000000".to_owned());
        assert!(seconds_to_catch_up(&mut bench, leader) < 3.0, "{side}");
    }
}

#[test]
fn throttle_has_no_effect_unless_quotas_are_enforced() {
    let (mut bench, leader) = behind(false, "leader", 1);
    assert!(seconds_to_catch_up(&mut bench, leader) < 3.0);
}
