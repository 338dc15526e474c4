//! Tests of client quotas on the simulated clock. The client is the user `ANONYMOUS` with the client id `tests`. It
//! ignores throttle times, so only the muted connection slows it down.

use bytes::Bytes;
use kr_node::{Event, Listener};
use kr_wire::batch::BatchBuilder;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartition, FetchRequest, FetchResponse, FetchTopic};
use kr_wire::header::{RequestHeader, decode_response_header};
use kr_wire::ids::Offset;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::{self as m, TopicName};
use kr_wire::produce::{ProducePartition, ProduceRequest, ProduceResponse, ProduceTopic};
use kr_wire::topic_ref::TopicRef;

use crate::answers::access::STANDARD;
use crate::answers::queries::created;
use crate::answers::solo::Solo;

const ENFORCED: (&str, &str) = ("kr.quotas.enforce", "true");
const USER: (&str, Option<&str>) = ("user", Some("ANONYMOUS"));
const CLIENT: (&str, Option<&str>) = ("client-id", Some("tests"));
const BATCH_BYTES: usize = 10_000;

fn text(text: &str) -> StrBytes {
    text.to_owned().into()
}

/// Starts a node with the topic `orders` and one quota.
fn start(properties: &[(&str, &str)], entity: (&str, Option<&str>), key: &str, value: f64) -> Solo {
    use m::alter_client_quotas_request::{EntityData, EntryData, OpData};
    let mut solo = Solo::start(properties);
    created(&mut solo, "orders");
    let entity = EntityData::default().with_entity_type(text(entity.0)).with_entity_name(entity.1.map(text));
    let change = OpData::default().with_key(text(key)).with_value(value);
    let entry = EntryData::default().with_entity(vec![entity]).with_ops(vec![change]);
    let request = m::AlterClientQuotasRequest::default().with_entries(vec![entry]);
    let response = solo.call(Listener::Broker, 1, &RequestKind::AlterClientQuotas(request));
    assert!(matches!(response, ResponseKind::AlterClientQuotas(r) if r.entries[0].error_code == 0));
    solo
}

fn produce_request(acks: i16) -> ProduceRequest {
    let mut batch = BatchBuilder::new(Offset(0));
    batch.push(1_700_000_000_000, None, Some(&[0; BATCH_BYTES]), &[]);
    let partitions = vec![ProducePartition { index: 0.into(), records: Some(batch.build()) }];
    let topics = vec![ProduceTopic { topic: TopicRef::Name(text("orders")), partitions }];
    ProduceRequest { acks, timeout_ms: 5000, topics, transactional_id: None }
}

fn body(key: i16, version: i16, frame: &Bytes) -> Bytes {
    frame.slice(decode_response_header(key, version, frame).unwrap().1..)
}

fn produce(solo: &mut Solo) -> ProduceResponse {
    let frame = solo.call_raw(Listener::Broker, 0, 9, |header| produce_request(-1).encode(header));
    ProduceResponse::decode(9, &body(0, 9, &frame)).unwrap()
}

fn fetch(solo: &mut Solo, offset: usize) -> FetchResponse {
    let fetch_offset = Offset(offset as i64);
    let partitions = vec![FetchPartition { fetch_offset, max_bytes: 1 << 20, ..FetchPartition::default() }];
    let topics = vec![FetchTopic { topic: TopicRef::Name(text("orders")), partitions }];
    let request = FetchRequest { topics, max_bytes: 1 << 20, session_epoch: -1, ..FetchRequest::default() };
    let frame = solo.call_raw(Listener::Broker, 1, 12, |header| request.encode(header));
    FetchResponse::decode(12, &body(1, 12, &frame)).unwrap()
}

#[track_caller]
fn assert_rate(amount: usize, millis: i64, quota: f64) {
    let rate = amount as f64 * 1000.0 / millis as f64;
    assert!((0.9..1.1).contains(&(rate / quota)), "{rate} per second with a quota of {quota}");
}

#[test]
fn producer_gets_its_rate_with_quotas_of_users_and_client_ids() {
    let with_authorizer = [STANDARD, ("super.users", "User:ANONYMOUS")];
    for (properties, entity) in
        [(&[ENFORCED][..], USER), (&[ENFORCED], ("client-id", None)), (&with_authorizer, CLIENT)]
    {
        let mut solo = start(properties, entity, "producer_byte_rate", 50_000.0);
        let begin = solo.wall_ms();
        let times: Vec<i32> = (0..100).map(|_| produce(&mut solo).throttle_time_ms).collect();
        assert_rate(100 * BATCH_BYTES, solo.wall_ms() - begin, 50_000.0);
        assert_eq!(times[0], 0);
        assert!((200..210).contains(&times[99]), "{times:?}");
    }
}

#[test]
fn quota_has_no_effect_on_an_open_cluster_or_another_client() {
    for (properties, entity) in [(&[][..], CLIENT), (&[ENFORCED], ("client-id", Some("other")))] {
        let mut solo = start(properties, entity, "producer_byte_rate", 1000.0);
        let begin = solo.wall_ms();
        assert!((0..5).all(|_| produce(&mut solo).throttle_time_ms == 0));
        assert_eq!(solo.wall_ms(), begin);
    }
}

#[test]
fn client_without_an_id_has_no_quota_for_client_ids() {
    for (entity, is_throttled) in [(("client-id", None), false), (USER, true)] {
        let mut solo = start(&[ENFORCED], entity, "producer_byte_rate", 1000.0);
        let frame = solo.call_raw(Listener::Broker, 0, 9, |header| {
            produce_request(-1).encode(&RequestHeader { client_id: None, ..header.clone() })
        });
        assert_eq!(
            ProduceResponse::decode(9, &body(0, 9, &frame)).unwrap().throttle_time_ms > 0,
            is_throttled
        );
    }
}

#[test]
fn requests_without_acks_are_appended_when_their_muted_connection_closes() {
    let mut solo = start(&[ENFORCED], USER, "producer_byte_rate", 1000.0);
    let conn = solo.open((Listener::Broker, 9092));
    let header = RequestHeader { api_key: 0, api_version: 9, correlation_id: 0, client_id: None };
    let frame = Bytes::from(produce_request(0).encode(&header).unwrap().concat()).slice(4..);
    let end_offset = |solo: &mut Solo| {
        solo.forget_responses();
        fetch(solo, 0).topics[0].partitions[0].high_watermark
    };
    for _ in 0..3 {
        solo.handle(Event::Frame { conn, frame: frame.clone() });
    }
    assert_eq!(end_offset(&mut solo), Some(Offset(1)));
    solo.handle(Event::Closed { conn });
    assert_eq!(end_offset(&mut solo), Some(Offset(3)));
}

#[test]
fn consumer_gets_its_rate_and_empty_responses_in_between() {
    let mut solo = start(&[ENFORCED], CLIENT, "consumer_byte_rate", 50_000.0);
    (0..100).for_each(|_| drop(produce(&mut solo)));
    let (begin, mut offset) = (solo.wall_ms(), 0);
    while offset < 100 {
        let response = fetch(&mut solo, offset);
        assert_eq!(response.topics.is_empty(), response.throttle_time_ms > 0);
        let records = response.topics.first().and_then(|topic| topic.partitions[0].records.as_ref());
        offset += records.map_or(0, |records| records.len() / BATCH_BYTES);
    }
    assert_rate(100 * BATCH_BYTES, solo.wall_ms() - begin, 50_000.0);
}

#[test]
fn request_time_is_limited_for_any_api() {
    // A request counts as 0.1 ms, so this is 10 requests per second.
    let mut solo = start(&[ENFORCED], USER, "request_percentage", 0.1);
    let request = RequestKind::ListGroups(m::ListGroupsRequest::default());
    let begin = solo.wall_ms();
    let last = (0..200).map(|_| solo.call(Listener::Broker, 4, &request)).fold(None, |_, last| Some(last));
    assert_rate(200, solo.wall_ms() - begin, 10.0);
    assert!(matches!(last, Some(ResponseKind::ListGroups(r)) if (90..110).contains(&r.throttle_time_ms)));
}

/// Creates topics with 20 partitions each. Returns the error codes and the throttle time.
fn create(solo: &mut Solo, version: i16, names: &[&str]) -> (Vec<i16>, i32) {
    let topic = |name: &&str| {
        let topic = m::create_topics_request::CreatableTopic::default().with_name(TopicName(text(name)));
        topic.with_num_partitions(20).with_replication_factor(1)
    };
    let request = m::CreateTopicsRequest::default().with_topics(names.iter().map(topic).collect());
    match solo.call(Listener::Broker, version, &RequestKind::CreateTopics(request)) {
        ResponseKind::CreateTopics(r) => {
            (r.topics.iter().map(|t| t.error_code).collect(), r.throttle_time_ms)
        }
        other => panic!("unexpected {other:?}"),
    }
}

#[test]
fn topics_are_rejected_while_the_mutation_quota_is_exceeded() {
    let exceeded = ErrorCode::THROTTLING_QUOTA_EXCEEDED.0;
    // The window allows 11 partitions at once.
    let mut solo = start(&[ENFORCED], USER, "controller_mutation_rate", 1.0);
    assert_eq!(create(&mut solo, 7, &["a", "b"]), (vec![0, exceeded], 9000));
    // This request waits for the 9 seconds, because the connection is muted.
    assert_eq!(create(&mut solo, 7, &["b"]), (vec![0], 0));
    let request = m::DeleteTopicsRequest::default().with_topic_names(vec![TopicName(text("a"))]);
    let response = solo.call(Listener::Broker, 5, &RequestKind::DeleteTopics(request));
    assert!(matches!(response, ResponseKind::DeleteTopics(r) if r.responses[0].error_code == exceeded));
}

#[test]
fn old_versions_only_get_a_throttle_time_for_mutations() {
    let mut solo = start(&[ENFORCED], USER, "controller_mutation_rate", 1.0);
    assert_eq!(create(&mut solo, 5, &["a", "b"]), (vec![0, 0], 29_000));
}
