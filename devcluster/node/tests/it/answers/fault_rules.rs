//! Tests of fault rules on the simulated clock: their effects on logs, connections and the order of responses.

use std::time::Duration;

use bytes::Bytes;
use kr_node::{ConnId, ErrorName, Event, FaultAction, FaultRule, FaultRules, Listener, Selector, Source};
use kr_wire::batch::BatchBuilder;
use kr_wire::error_code::ErrorCode;
use kr_wire::header::RequestHeader;
use kr_wire::ids::{Offset, Uuid};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::messages::{self as m, ApiKey, TopicName};

use crate::answers::queries::{created, metadata};
use crate::answers::solo::Solo;

/// Node with fault rules and the topic `orders`, which has two partitions.
pub struct Faulty {
    pub solo: Solo,
    pub rules: FaultRules,
    pub topic_id: Uuid,
}

pub fn orders() -> TopicName {
    TopicName("orders".into())
}

pub fn error(code: ErrorCode) -> FaultAction {
    FaultAction::Error(ErrorName(code))
}

pub fn of_api(api: ApiKey) -> Selector {
    Selector { apis: vec![api.into()], ..Selector::default() }
}

/// Selects partition 1 of `orders`.
pub fn second_partition(api: ApiKey) -> Selector {
    Selector { topics: vec!["orders".to_owned()], partitions: vec![1], ..of_api(api) }
}

impl Faulty {
    pub fn start() -> Self {
        let rules = FaultRules::default();
        let properties = [
            ("num.partitions", "2"),
            ("offsets.topic.replication.factor", "1"),
            ("offsets.topic.num.partitions", "1"),
        ];
        let mut solo = Solo::start_with(&properties, |config| config.fault_rules = rules.clone());
        created(&mut solo, "orders");
        let topic_id = metadata(&mut solo, "orders", false).topics[0].topic_id;
        Self { solo, rules, topic_id }
    }

    pub fn add(&mut self, rule: FaultRule) {
        self.rules.add(rule, self.solo.mono()).expect("a valid rule");
    }

    pub fn add_once(&mut self, selector: Selector, action: FaultAction) {
        self.add(FaultRule { times: Some(1), ..FaultRule::new(selector, action) });
    }

    /// Removes all rules, and returns the sum of their hits.
    pub fn remove_all(&mut self) -> u64 {
        let removed = self.rules.remove(|_| true, self.solo.mono());
        self.solo.handle(Event::FaultRulesRemoved);
        removed.iter().map(|status| status.hits).sum()
    }

    /// Builds a request with one record for each partition.
    pub fn produce_request(&self, acks: i16) -> RequestKind {
        use m::produce_request::{PartitionProduceData, TopicProduceData};
        let partitions = [0, 1].map(|index| {
            let mut batch = BatchBuilder::new(Offset(0));
            batch.push(1_700_000_000_000, None, Some(b"value"), &[]);
            PartitionProduceData::default().with_index(index).with_records(Some(batch.build()))
        });
        let topic = TopicProduceData::default().with_name(orders()).with_topic_id(self.topic_id);
        let topics = vec![topic.with_partition_data(partitions.to_vec())];
        m::ProduceRequest::default().with_acks(acks).with_timeout_ms(5000).with_topic_data(topics).into()
    }

    pub fn fetch_request(&self) -> m::FetchRequest {
        use m::fetch_request::{FetchPartition, FetchTopic};
        let partition =
            |index| FetchPartition::default().with_partition(index).with_partition_max_bytes(1 << 20);
        let topic = FetchTopic::default().with_topic(orders()).with_topic_id(self.topic_id);
        m::FetchRequest::default().with_topics(vec![topic.with_partitions(vec![partition(0), partition(1)])])
    }

    fn produce(&mut self, version: i16) -> m::ProduceResponse {
        let request = self.produce_request(-1);
        match self.solo.call(Listener::Broker, version, &request) {
            ResponseKind::Produce(response) => response,
            other => panic!("unexpected answer {other:?}"),
        }
    }

    fn fetch(&mut self, request: m::FetchRequest) -> m::FetchResponse {
        match self.solo.call(Listener::Broker, 17, &request.into()) {
            ResponseKind::Fetch(response) => response,
            other => panic!("unexpected answer {other:?}"),
        }
    }

    fn end_offsets(&mut self) -> Vec<i64> {
        let response = self.fetch(self.fetch_request());
        response.responses[0].partitions.iter().map(|partition| partition.high_watermark).collect()
    }

    fn send(
        &mut self,
        conn: ConnId,
        correlation_id: i32,
        client_id: &str,
        (api_version, request): (i16, &RequestKind),
    ) {
        let (api_key, client_id) = (message::request_key(request), Some(client_id.to_owned()));
        let header = RequestHeader { api_key, api_version, correlation_id, client_id };
        let frame = Bytes::from(message::encode_request(&header, request).expect("encodes").concat());
        self.solo.handle(Event::Frame { conn, frame: frame.slice(4..) });
    }

    /// Opens a connection and sends three Produce requests at once. The rule applies to the second one.
    fn pipeline(&mut self, rule: FaultRule) -> ConnId {
        self.add(FaultRule { skip: 1, times: Some(1), ..rule });
        let (conn, request) = (self.solo.open((Listener::Broker, 9092)), self.produce_request(-1));
        for correlation_id in 1..=3 {
            self.send(conn, correlation_id, "app", (13, &request));
        }
        conn
    }
}

fn produce_rule(action: FaultAction) -> FaultRule {
    FaultRule::new(of_api(ApiKey::Produce), action)
}

fn produce_errors(response: &m::ProduceResponse) -> Vec<ErrorCode> {
    response.responses[0].partition_responses.iter().map(|p| ErrorCode(p.error_code)).collect()
}

#[test]
fn rejected_partition_is_not_appended_whether_named_by_name_or_id() {
    let mut node = Faulty::start();
    for version in [9, 13] {
        node.add_once(second_partition(ApiKey::Produce), error(ErrorCode::NOT_ENOUGH_REPLICAS));
        assert_eq!(produce_errors(&node.produce(version)), [ErrorCode::NONE, ErrorCode::NOT_ENOUGH_REPLICAS]);
    }
    assert_eq!(node.end_offsets(), [2, 0]);
    assert_eq!(produce_errors(&node.produce(13)), [ErrorCode::NONE; 2]);
}

#[test]
fn errors_after_the_append_keep_the_records() {
    let mut node = Faulty::start();
    for code in [ErrorCode::REQUEST_TIMED_OUT, ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND] {
        node.add_once(second_partition(ApiKey::Produce), error(code));
        let response = node.produce(13);
        assert_eq!(produce_errors(&response), [ErrorCode::NONE, code]);
        assert_eq!(response.responses[0].partition_responses[1].base_offset, -1);
    }
    assert_eq!(node.end_offsets(), [2, 2]);
}

#[test]
fn error_of_a_write_without_acknowledgement_closes_the_connection() {
    let mut node = Faulty::start();
    node.add_once(second_partition(ApiKey::Produce), error(ErrorCode::NOT_LEADER_OR_FOLLOWER));
    let (conn, request) = (node.solo.open((Listener::Broker, 9092)), node.produce_request(0));
    node.send(conn, 1, "app", (13, &request));
    assert!(node.solo.is_closed(conn));
    assert_eq!(node.end_offsets(), [1, 0]);
}

#[test]
fn closing_answers_earlier_requests_and_drops_later_ones() {
    for (action, appended) in [(FaultAction::CloseBefore, 1), (FaultAction::CloseAfter, 2)] {
        let mut node = Faulty::start();
        // The first response is still missing when the second request arrives.
        node.add_once(of_api(ApiKey::Produce), FaultAction::Delay { ms: 100 });
        let conn = node.pipeline(produce_rule(action));
        assert!(!node.solo.is_closed(conn));
        node.solo.run_until("the connection is closed", |solo| solo.is_closed(conn));
        assert_eq!(node.solo.take_correlation_ids(), [1], "{action}");
        assert_eq!(node.end_offsets(), [appended; 2], "{action}");
    }
}

#[test]
fn delayed_response_holds_back_later_ones() {
    let mut node = Faulty::start();
    node.pipeline(produce_rule(FaultAction::Delay { ms: 2000 }));
    let began = node.solo.mono();
    assert_eq!(node.solo.take_correlation_ids(), [1]);
    assert_eq!(node.end_offsets(), [3, 3]);
    let mut answered = Vec::new();
    node.solo.run_until("the delay is over", |solo| {
        answered = solo.take_correlation_ids();
        !answered.is_empty()
    });
    assert_eq!((answered, node.solo.mono() - began), (vec![2, 3], Duration::from_secs(2)));
}

#[test]
fn removing_a_rule_sends_the_responses_that_it_delays() {
    let mut node = Faulty::start();
    node.pipeline(produce_rule(FaultAction::Delay { ms: 3_600_000 }));
    node.remove_all();
    assert_eq!(node.solo.take_correlation_ids(), [1, 2, 3]);
}

#[test]
fn silenced_connection_stays_open_until_its_rule_is_removed() {
    let mut node = Faulty::start();
    let conn = node.pipeline(produce_rule(FaultAction::Silence));
    node.solo.run_for(Duration::from_secs(40));
    assert_eq!((node.solo.take_correlation_ids(), node.solo.is_closed(conn)), (vec![1], false));
    assert_eq!(node.end_offsets(), [1, 1]);
    assert_eq!(node.remove_all(), 1);
    assert!(node.solo.is_closed(conn));
}

#[test]
fn silenced_connection_is_closed_when_its_rule_expires() {
    let mut node = Faulty::start();
    let began = node.solo.mono();
    let conn = node.pipeline(FaultRule { duration_ms: Some(3000), ..produce_rule(FaultAction::Silence) });
    node.solo.run_until("the connection is closed", |solo| solo.is_closed(conn));
    assert_eq!(node.solo.mono() - began, Duration::from_secs(3));
}

#[test]
fn throttled_client_gets_the_time_and_has_to_wait() {
    let mut node = Faulty::start();
    node.add_once(Selector::default(), FaultAction::Throttle { ms: 700 });
    let began = node.solo.mono();
    assert_eq!(node.produce(13).throttle_time_ms, 700);
    assert_eq!(node.produce(13).throttle_time_ms, 0);
    assert_eq!(node.solo.mono() - began, Duration::from_millis(700));
    node.add_once(Selector::default(), FaultAction::Throttle { ms: 300 });
    assert_eq!(metadata(&mut node.solo, "orders", false).throttle_time_ms, 300);
}

#[test]
fn incremental_fetch_matches_the_partitions_of_its_session() {
    let mut node = Faulty::start();
    let session_id = node.fetch(node.fetch_request().with_session_epoch(0)).session_id;
    let next = |epoch| m::FetchRequest::default().with_session_id(session_id).with_session_epoch(epoch);
    node.add(FaultRule::new(second_partition(ApiKey::Fetch), error(ErrorCode::FENCED_LEADER_EPOCH)));
    let response = node.fetch(next(1));
    let results: Vec<_> =
        response.responses[0].partitions.iter().map(|p| (p.partition_index, p.error_code)).collect();
    assert_eq!(results, [(1, ErrorCode::FENCED_LEADER_EPOCH.0)]);
    let forgotten =
        m::fetch_request::ForgottenTopic::default().with_topic_id(node.topic_id).with_partitions(vec![1]);
    assert!(node.fetch(next(2).with_forgotten_topics_data(vec![forgotten])).responses.is_empty());
    assert_eq!(node.remove_all(), 1);
}

#[test]
fn rule_outlives_a_restart_and_spares_the_node_itself() {
    let mut node = Faulty::start();
    node.add_once(Selector::default(), error(ErrorCode::UNKNOWN_SERVER_ERROR));
    node.solo.restart();
    node.solo.run_until("the broker is unfenced", Solo::is_unfenced);
    assert_eq!(produce_errors(&node.produce(13)), [ErrorCode::UNKNOWN_SERVER_ERROR; 2]);
}

#[test]
fn commands_and_nodes_are_hit_only_on_request() {
    let mut node = Faulty::start();
    for (from, hits) in [(vec![], [2, 0, 0]), (vec![Source::Kr], [0, 2, 0]), (vec![Source::Node], [0, 0, 2])]
    {
        let senders = [("app", "sarama"), ("kr", "kr"), ("2", "kr-node")];
        let found = senders.map(|(client_id, software)| {
            node.add(FaultRule::new(
                Selector { from: from.clone(), ..Selector::default() },
                FaultAction::Delay { ms: 0 },
            ));
            let conn = node.solo.open((Listener::Broker, 9092));
            let versions = m::ApiVersionsRequest::default().with_client_software_name(software.into());
            node.send(conn, 1, client_id, (3, &versions.with_client_software_version("1".into()).into()));
            node.send(conn, 2, client_id, (12, &m::MetadataRequest::default().into()));
            node.remove_all()
        });
        assert_eq!(found, hits, "{from:?}");
    }
}
