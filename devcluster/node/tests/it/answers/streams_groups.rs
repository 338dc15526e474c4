//! Tests of streams groups (KIP-1071) on a node: the broker creates the internal topics of a topology.

use kr_node::Listener;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages as m;
use kr_wire::messages::streams_group_heartbeat_request::{KeyValue, Subtopology, TopicInfo, Topology};
use kr_wire::messages::{GroupId, TopicName};

use crate::answers::queries::created;
use crate::answers::solo::Solo;

fn text(text: &'static str) -> StrBytes {
    StrBytes::from_static_str(text)
}

/// Heartbeat of a member that joins with a topology: it counts the records of topic `orders` in a store.
pub(crate) fn joining(group: &'static str, member: &'static str) -> m::StreamsGroupHeartbeatRequest {
    let compacted = KeyValue::default().with_key(text("cleanup.policy")).with_value(text("compact"));
    let changelog = TopicInfo::default()
        .with_name(TopicName(text("orders-count-changelog")))
        .with_replication_factor(1)
        .with_topic_configs(vec![compacted]);
    let count = Subtopology::default()
        .with_subtopology_id(text("0"))
        .with_source_topics(vec![TopicName(text("orders"))])
        .with_state_changelog_topics(vec![changelog]);
    m::StreamsGroupHeartbeatRequest::default()
        .with_group_id(GroupId(text(group)))
        .with_member_id(text(member))
        .with_process_id(Some(text(member)))
        .with_rebalance_timeout_ms(10_000)
        .with_topology(Some(Topology::default().with_subtopologies(vec![count])))
        .with_active_tasks(Some(Vec::new()))
        .with_standby_tasks(Some(Vec::new()))
        .with_warmup_tasks(Some(Vec::new()))
}

fn heartbeat(solo: &mut Solo, request: m::StreamsGroupHeartbeatRequest) -> m::StreamsGroupHeartbeatResponse {
    let answer = solo.call(Listener::Broker, 1, &RequestKind::StreamsGroupHeartbeat(request));
    let ResponseKind::StreamsGroupHeartbeat(answer) = answer else { panic!("unexpected answer") };
    answer
}

/// Starts a node with topic `orders` and a coordinator for group `counting`.
fn prepared() -> Solo {
    let properties =
        [("offsets.topic.replication.factor", "1"), ("group.streams.initial.rebalance.delay.ms", "0")];
    let mut solo = Solo::start(&properties);
    created(&mut solo, "orders");
    let coordinator = m::FindCoordinatorRequest::default().with_coordinator_keys(vec![text("counting")]);
    solo.run_until("the coordinator is available", |solo| {
        solo.call(Listener::Broker, 6, &RequestKind::FindCoordinator(coordinator.clone()));
        heartbeat(solo, joining("counting", "one")).error_code == 0
    });
    solo
}

#[test]
fn member_gets_tasks_once_the_broker_has_created_the_changelog_topic() {
    let mut solo = prepared();
    solo.run_until("the member has a task", |solo| {
        let answer = heartbeat(solo, joining("counting", "one"));
        answer.active_tasks.is_some_and(|tasks| !tasks.is_empty())
    });
    let resource = m::describe_configs_request::DescribeConfigsResource::default()
        .with_resource_type(2)
        .with_resource_name(text("orders-count-changelog"))
        .with_configuration_keys(Some(vec![text("cleanup.policy")]));
    let describe = m::DescribeConfigsRequest::default().with_resources(vec![resource]);
    let answer = solo.call(Listener::Broker, 4, &RequestKind::DescribeConfigs(describe));
    let ResponseKind::DescribeConfigs(answer) = answer else { panic!("unexpected answer") };
    assert_eq!(answer.results[0].configs[0].value.as_deref(), Some("compact"));
}

#[test]
fn topology_with_internal_topics_of_kafka_is_rejected() {
    let mut solo = prepared();
    for name in ["__consumer_offsets", "not/legal"] {
        let mut request = joining("counting", "two");
        let topology = request.topology.as_mut().expect("a topology");
        topology.subtopologies[0].source_topics.push(TopicName(text(name)));
        let refused = heartbeat(&mut solo, request);
        assert_eq!(ErrorCode(refused.error_code), ErrorCode::STREAMS_INVALID_TOPOLOGY, "{name}");
    }
}

#[test]
fn streams_protocol_is_refused_while_its_feature_is_disabled() {
    let mut solo = prepared();
    let update = m::update_features_request::FeatureUpdateKey::default()
        .with_feature(text("streams.version"))
        .with_max_version_level(0)
        .with_upgrade_type(2);
    let update = m::UpdateFeaturesRequest::default().with_feature_updates(vec![update]);
    let answer = solo.call(Listener::Broker, 1, &RequestKind::UpdateFeatures(update));
    let ResponseKind::UpdateFeatures(answer) = answer else { panic!("unexpected answer") };
    assert_eq!(answer.error_code, 0, "{:?}", answer.error_message);
    let refused = heartbeat(&mut solo, joining("counting", "one"));
    assert_eq!(ErrorCode(refused.error_code), ErrorCode::UNSUPPORTED_VERSION);
    assert!(refused.error_message.is_some_and(|text| text.contains("streams.version=1")));
}
