//! Tests of the dynamic quorum (KIP-853) with requests that brokers forward.

use std::time::Duration;

use kr_node::{NodeConfig, QuorumMode};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{DirectoryId, NodeId, Uuid};
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::add_raft_voter_request::Listener;
use kr_wire::messages::describe_quorum_request::{PartitionData, TopicData};
use kr_wire::messages::update_features_request::FeatureUpdateKey;
use kr_wire::messages::{
    AddRaftVoterRequest, DescribeQuorumRequest, DescribeQuorumResponse, RemoveRaftVoterRequest, TopicName,
    UpdateFeaturesRequest,
};

use crate::several::bench::Bench;

fn directory(id: i32) -> Uuid {
    Uuid::from_u128((id as u128) << 64)
}

/// Makes the nodes 1 and 2 the initial voters. Node 3 is an observer.
fn two_voters(config: &mut NodeConfig) {
    let initial_voters = (1..=2).map(|id| (NodeId(id), DirectoryId(directory(id)))).collect();
    config.quorum = QuorumMode::Dynamic { initial_voters };
}

fn addition(id: i32) -> AddRaftVoterRequest {
    let listener =
        Listener::default().with_name("CONTROLLER".into()).with_host("h".into()).with_port(9500 + id as u16);
    AddRaftVoterRequest::default()
        .with_cluster_id(None)
        .with_voter_id(id)
        .with_voter_directory_id(directory(id))
        .with_listeners(vec![listener])
}

fn add(bench: &mut Bench, request: AddRaftVoterRequest) -> ErrorCode {
    let ResponseKind::AddRaftVoter(response) = bench.ask(3, 1, &RequestKind::AddRaftVoter(request)) else {
        panic!("another answer")
    };
    ErrorCode(response.error_code)
}

fn remove(bench: &mut Bench, id: i32) -> ErrorCode {
    let request = RemoveRaftVoterRequest::default()
        .with_cluster_id(None)
        .with_voter_id(id)
        .with_voter_directory_id(directory(id));
    let ResponseKind::RemoveRaftVoter(response) = bench.ask(3, 0, &RequestKind::RemoveRaftVoter(request))
    else {
        panic!("another answer")
    };
    ErrorCode(response.error_code)
}

fn upgrade(bench: &mut Bench, validate_only: bool) -> ErrorCode {
    let update = FeatureUpdateKey::default()
        .with_feature("kraft.version".into())
        .with_max_version_level(1)
        .with_upgrade_type(1);
    let request =
        UpdateFeaturesRequest::default().with_feature_updates(vec![update]).with_validate_only(validate_only);
    let ResponseKind::UpdateFeatures(response) = bench.ask(3, 2, &RequestKind::UpdateFeatures(request))
    else {
        panic!("another answer")
    };
    ErrorCode(response.error_code)
}

fn describe(bench: &mut Bench, id: i32) -> DescribeQuorumResponse {
    let topic = TopicData::default()
        .with_topic_name(TopicName("__cluster_metadata".into()))
        .with_partitions(vec![PartitionData::default()]);
    let request = RequestKind::DescribeQuorum(DescribeQuorumRequest::default().with_topics(vec![topic]));
    let ResponseKind::DescribeQuorum(response) = bench.ask(id, 2, &request) else { panic!("another answer") };
    response
}

/// Returns the milliseconds since the last fetch of the only observer, by the clock that the leader reports.
fn fetch_age_of_observer(bench: &mut Bench) -> i64 {
    let response = describe(bench, 1);
    let quorum = &response.topics[0].partitions[0];
    let leader = quorum.current_voters.iter().find(|voter| voter.replica_id == quorum.leader_id);
    leader.expect("a voter leads").last_fetch_timestamp - quorum.observers[0].last_fetch_timestamp
}

fn voters(bench: &Bench, id: i32) -> Vec<i32> {
    bench.node(id).status().quorum.voters.keys().map(|id| id.0).collect()
}

fn active_controller(bench: &Bench) -> Option<i32> {
    (1..=3).find(|id| bench.node(*id).status().active_controller)
}

#[test]
fn controller_that_does_not_lead_refuses_describe_quorum_in_the_partition() {
    let mut bench = Bench::start_with(two_voters);
    bench.connect_to_controller(3);
    let response = describe(&mut bench, 3);
    let errors = [response.error_code, response.topics[0].partitions[0].error_code].map(ErrorCode);
    assert_eq!(errors, [ErrorCode::NONE, ErrorCode::NOT_LEADER_OR_FOLLOWER]);
}

#[test]
fn only_a_running_controller_with_the_requested_port_and_directory_is_added() {
    let mut bench = Bench::start_with(two_voters);
    assert_eq!(bench.node(3).status().quorum.state, "observer");
    // Gives the controllers time to register, on the simulated clock.
    bench.run_for(Duration::from_secs(1));
    let mut wrong_port = addition(3);
    wrong_port.listeners[0].port += 1;
    for (request, expected) in [
        (wrong_port, ErrorCode::INVALID_REQUEST),
        (addition(4), ErrorCode::REQUEST_TIMED_OUT),
        (addition(3).with_voter_directory_id(directory(9)), ErrorCode::REQUEST_TIMED_OUT),
        (addition(3).with_voter_directory_id(Uuid::nil()), ErrorCode::INVALID_REQUEST),
        (addition(3).with_listeners(Vec::new()), ErrorCode::INVALID_REQUEST),
        (addition(3).with_cluster_id(Some("other".into())), ErrorCode::INCONSISTENT_CLUSTER_ID),
        (addition(2), ErrorCode::DUPLICATE_VOTER),
    ] {
        assert_eq!(add(&mut bench, request.clone()), expected, "{request:?}");
        assert_eq!(voters(&bench, 1), [1, 2]);
    }
    assert_eq!(add(&mut bench, addition(3)), ErrorCode::NONE);
    bench.run_until("node 3 is a voter", |bench| bench.node(3).status().quorum.state == "follower");
}

#[test]
fn leader_reports_fetch_ages_from_the_current_time() {
    let mut bench = Bench::start_with(two_voters);
    bench.kill(3);
    bench.run_for(Duration::from_millis(10));
    let (began, first_age) = (bench.now(), fetch_age_of_observer(&mut bench));
    for _ in 0..20 {
        bench.run_for(Duration::from_millis(110));
        let growth = Duration::from_millis((fetch_age_of_observer(&mut bench) - first_age) as u64);
        assert_eq!(began + growth, bench.now());
    }
}

#[test]
fn removed_leader_hands_over_and_follows_as_an_observer() {
    let mut bench = Bench::start_with(two_voters);
    let leader = active_controller(&bench).expect("brokers are unfenced");
    assert_eq!(remove(&mut bench, leader), ErrorCode::NONE);
    bench.run_until("the other voter leads", |bench| active_controller(bench) == Some(3 - leader));
    bench.run_until("it is an observer", |bench| bench.node(leader).status().quorum.state == "observer");
    bench.create_topic(leader, "orders");
    assert_eq!(remove(&mut bench, leader), ErrorCode::VOTER_NOT_FOUND);
}

#[test]
fn upgraded_quorum_keeps_its_voters_after_a_restart_with_the_static_configuration() {
    // With the low limit, the voters are read from a snapshot, otherwise from the log.
    for snapshot_bytes in ["1", "1000000"] {
        let mut bench = Bench::start_with(|config| {
            let name = "metadata.log.max.record.bytes.between.snapshots";
            config.properties.insert(name.to_owned(), snapshot_bytes.to_owned());
        });
        assert_eq!(upgrade(&mut bench, true), ErrorCode::NONE);
        assert_eq!(remove(&mut bench, 3), ErrorCode::UNSUPPORTED_VERSION);
        assert_eq!(upgrade(&mut bench, false), ErrorCode::NONE);
        assert_eq!(remove(&mut bench, 3), ErrorCode::NONE);
        bench.create_topic(1, "orders");
        (1..=3).for_each(|id| bench.kill(id));
        bench.run_for(Duration::from_millis(10));
        for id in 1..=3 {
            bench.start_node(id);
            assert_eq!(voters(&bench, id), [1, 2], "node {id}");
        }
        bench.run_until("all know the level", |bench| {
            (1..=3).all(|id| bench.node(id).status().quorum.kraft_version == 1)
        });
    }
}

#[test]
fn broker_with_a_new_disk_rejoins_the_isr() {
    let mut bench = Bench::start_with(two_voters);
    bench.create_topic(1, "orders");
    let under_replicated = |bench: &Bench| -> usize {
        (1..=2).filter_map(|id| bench.node(id).status().broker).map(|broker| broker.under_replicated).sum()
    };
    bench.kill(3);
    bench.run_until("node 3 has left the ISR", |bench| under_replicated(bench) == 1);
    bench.replace_disk(3, directory(9));
    bench.start_node(3);
    bench.run_until("node 3 is in the ISR", |bench| under_replicated(bench) == 0);
}

#[test]
fn voter_is_added_with_the_configured_name_of_its_listener() {
    let mut bench = Bench::start_with(|config| {
        two_voters(config);
        config.properties.insert("controller.listener.names".to_owned(), "CTRL".to_owned());
    });
    assert_eq!(add(&mut bench, addition(3)), ErrorCode::INVALID_REQUEST);
    let mut request = addition(3);
    request.listeners[0].name = "CTRL".into();
    assert_eq!(add(&mut bench, request), ErrorCode::NONE);
}
