//! Tests of requests that wait for an active controller.

use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::metadata_request::MetadataRequestTopic;
use kr_wire::messages::{MetadataRequest, TopicName};

use super::bench::{Bench, Delivery, topic};

#[test]
fn create_topics_waits_for_an_active_controller() {
    let mut bench = Bench::start();
    bench.kill(2);
    bench.kill(3);
    bench.run_until("no controller is known", |bench| bench.node(1).status().quorum.leader.is_none());
    let request = topic("orders");
    bench.send(1, 7, &request);
    bench.run_for(Duration::from_secs(2));
    assert!(bench.answer(7, &request).is_none(), "no controller can create it");

    bench.start_node(2);
    bench.start_node(3);
    bench.run_until("two brokers serve again", |bench| bench.is_unfenced(2) && bench.is_unfenced(3));
    let known = bench.now();
    let mut answer = None;
    bench.run_until("the topic is created", |bench| {
        answer = bench.answer(7, &request);
        answer.is_some()
    });
    let Some(ResponseKind::CreateTopics(response)) = answer else { panic!("another answer") };
    assert!(bench.now() <= known + Duration::from_millis(100), "it waited for more than a controller");
    // Node 1 may not have sent a heartbeat to the new controller yet. In this case, there are too few brokers, which is
    // also a valid result.
    let code = ErrorCode(response.topics[0].error_code);
    assert!([ErrorCode::NONE, ErrorCode::INVALID_REPLICATION_FACTOR].contains(&code), "{code}");
}

#[test]
fn request_to_the_node_of_the_controller_is_repeated_after_it_resigns() {
    let mut bench = Bench::start();
    let leader = bench.node(1).status().quorum.leader.expect("the cluster has started").0;
    bench.intercept(|_| Delivery::Lost);
    let request = topic("orders");
    bench.send(leader, 7, &request);
    bench.run_until("the controller resigns", |bench| bench.node(leader).status().quorum.leader.is_none());
    bench.run_for(Duration::from_millis(100));
    assert!(bench.answer(7, &request).is_none(), "the request waits for the next controller");

    bench.intercept(|_| Delivery::Arrives);
    let mut answer = None;
    bench.run_until("the request is answered", |bench| {
        answer = bench.answer(7, &request);
        answer.is_some()
    });
    let Some(ResponseKind::CreateTopics(response)) = answer else { panic!("another answer") };
    // The records of the first attempt survive if the same node is elected again.
    let code = ErrorCode(response.topics[0].error_code);
    assert!([ErrorCode::NONE, ErrorCode::TOPIC_ALREADY_EXISTS].contains(&code), "{code}");
}

#[test]
fn broker_without_defaults_creates_topics_with_those_of_the_controller() {
    let mut bench = Bench::start_with(|config| {
        // Node 3 is no voter, so it never is the controller.
        config.voters.truncate(2);
        if config.node_id.0 == 3 {
            config.roles = kr_node::Roles::Broker;
        } else {
            config.properties.insert("num.partitions".to_owned(), "4".to_owned());
            config.properties.insert("default.replication.factor".to_owned(), "2".to_owned());
        }
    });
    let asked = MetadataRequestTopic::default().with_name(Some(TopicName("orders".into())));
    let request = RequestKind::Metadata(MetadataRequest::default().with_topics(Some(vec![asked])));
    let mut replicas = Vec::new();
    bench.run_until("the topic exists", |bench| {
        let ResponseKind::Metadata(response) = bench.ask(3, 12, &request) else { panic!("another answer") };
        replicas = response.topics[0].partitions.iter().map(|p| p.replica_nodes.len()).collect();
        !replicas.is_empty()
    });
    assert_eq!(replicas, [2; 4]);
}
