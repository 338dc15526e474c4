//! Tests of the reports about served requests: every frame of a client gets one, however it ends.

use std::time::Duration;

use bytes::Bytes;
use kr_node::{
    ConnId, ErrorName, Event, FaultAction, FaultRule, FaultRules, Listener, Observation, ObservedDetail,
    RequestOutcome, Selector, ServedRequest,
};
use kr_wire::batch::BatchBuilder;
use kr_wire::error_code::ErrorCode;
use kr_wire::header::RequestHeader;
use kr_wire::ids::Offset;
use kr_wire::message::{self, RequestKind};
use kr_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use kr_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kr_wire::messages::*;
use kr_wire::time::Mono;

use crate::answers::solo::Solo;

pub(super) const BROKER: (Listener, u16) = (Listener::Broker, 9092);

/// Starts a node with the topic `t`, and opens a connection.
fn start(rules: &FaultRules) -> (Solo, ConnId) {
    start_with_partitions(rules, 1)
}

pub(super) fn start_with_partitions(rules: &FaultRules, count: i32) -> (Solo, ConnId) {
    let properties = [("share.coordinator.state.topic.replication.factor", "1")];
    let mut solo = Solo::start_with(&properties, |config| config.fault_rules = rules.clone());
    let topic = create_topics_request::CreatableTopic::default().with_name(TopicName("t".into()));
    let topic = topic.with_num_partitions(count).with_replication_factor(1);
    solo.call(Listener::Broker, 7, &CreateTopicsRequest::default().with_topics(vec![topic]).into());
    solo.run_until("the partitions exist", |solo| solo.hosted() == count as usize);
    solo.node().observe(ObservedDetail::Trace);
    let conn = solo.open(BROKER);
    (solo, conn)
}

pub(super) fn send(solo: &mut Solo, conn: ConnId, version: i16, request: impl Into<RequestKind>) {
    let request = request.into();
    let header = RequestHeader {
        api_key: request.key() as i16,
        api_version: version,
        correlation_id: 1,
        client_id: None,
    };
    let frame = Bytes::from(message::encode_request(&header, &request).expect("valid").concat()).slice(4..);
    solo.handle(Event::Frame { conn, frame });
}

fn served(solo: &mut Solo) -> Vec<ServedRequest> {
    let reports = std::iter::from_fn(|| solo.node().poll_observation());
    reports
        .filter_map(|report| if let Observation::Served(served) = report { Some(*served) } else { None })
        .collect()
}

pub(super) fn endings(solo: &mut Solo) -> Vec<(RequestOutcome, Vec<ErrorCode>)> {
    served(solo).into_iter().map(|served| (served.outcome, served.errors)).collect()
}

pub(super) fn produce(acks: i16, partitions: &[i32]) -> ProduceRequest {
    let mut batch = BatchBuilder::new(Offset::ZERO);
    batch.push(0, None, Some(&[7; 2000]), &[]);
    let partition = PartitionProduceData::default().with_records(Some(batch.build()));
    let partitions = partitions.iter().map(|index| partition.clone().with_index(*index)).collect();
    let topic = TopicProduceData::default().with_name(TopicName("t".into())).with_partition_data(partitions);
    ProduceRequest::default().with_acks(acks).with_timeout_ms(1000).with_topic_data(vec![topic])
}

pub(super) fn fetch(partitions: &[i32]) -> FetchRequest {
    let partition =
        |index: &i32| FetchPartition::default().with_partition(*index).with_partition_max_bytes(1 << 20);
    let topic = FetchTopic::default().with_topic(TopicName("t".into()));
    let topics = vec![topic.with_partitions(partitions.iter().map(partition).collect())];
    FetchRequest::default().with_max_wait_ms(30_000).with_min_bytes(1).with_topics(topics)
}

#[test]
fn errors_of_single_partitions_are_reported_next_to_records() {
    let (mut solo, conn) = start(&FaultRules::default());
    send(&mut solo, conn, 12, produce(-1, &[0, 9]));
    send(&mut solo, conn, 12, fetch(&[0, 9]));
    send(&mut solo, conn, 0, HeartbeatRequest::default());
    let reports = served(&mut solo);
    let errors: Vec<_> = reports.iter().map(|served| served.errors.as_slice()).collect();
    assert_eq!(errors[..2], [[ErrorCode::UNKNOWN_TOPIC_OR_PARTITION]; 2]);
    assert_eq!(errors[2].len(), 1);
    assert!(reports[1].response_bytes() > 2000 && reports[1].decoded_response().is_some());
    assert_eq!(reports[0].subjects[1].partition, Some(9));
}

#[test]
fn without_a_trace_produce_requests_are_only_counted_until_one_fails() {
    let (mut solo, conn) = start(&FaultRules::default());
    solo.node().observe(ObservedDetail::Clients);
    (0..5).for_each(|_| send(&mut solo, conn, 12, produce(1, &[0])));
    let [first] = &served(&mut solo)[..] else { panic!() };
    solo.run_for(Duration::from_secs(1));
    let Some(Observation::Counted { counts, .. }) = solo.node().poll_observation() else { panic!() };
    assert_eq!((counts.produces, counts.records), (4, 4));
    let sizes = [first.request_bytes, first.response_bytes()].map(|size| 4 * size as u64);
    assert_eq!([counts.request_bytes, counts.response_bytes], sizes);

    (0..2).for_each(|_| send(&mut solo, conn, 12, produce(1, &[9])));
    let errors = vec![ErrorCode::UNKNOWN_TOPIC_OR_PARTITION];
    assert_eq!(endings(&mut solo), [(RequestOutcome::Answered, errors.clone())]);
    solo.handle(Event::Closed { conn });
    let Some(Observation::Counted { counts, .. }) = solo.node().poll_observation() else { panic!() };
    assert_eq!((counts.produces, counts.failures), (1, vec![(0, errors)]));
}

#[test]
fn requests_without_a_response_are_reported_with_their_ending() {
    let (mut solo, conn) = start(&FaultRules::default());
    let other = solo.open(BROKER);
    send(&mut solo, other, 12, fetch(&[0]));
    assert_eq!(endings(&mut solo), []);
    solo.handle(Event::Closed { conn: other });
    assert_eq!(endings(&mut solo), [(RequestOutcome::ClosedByClient, vec![])]);
    let other = solo.open(BROKER);
    send(&mut solo, other, 12, fetch(&[0]).with_min_bytes(1 << 19));
    send(&mut solo, conn, 12, produce(0, &[0]));
    assert_eq!(endings(&mut solo), [(RequestOutcome::NoResponse, vec![])]);
    solo.handle(Event::Frame { conn, frame: Bytes::from_static(b"GET / HTTP/1.1") });
    let [garbage] = &served(&mut solo)[..] else { panic!() };
    assert!(garbage.outcome == RequestOutcome::ClosedByNode && garbage.reason.is_some());
    solo.node().end_observation();
    assert_eq!(endings(&mut solo), [(RequestOutcome::NodeEnded, vec![])]);
}

#[test]
fn hits_of_fault_rules_are_reported_with_their_effect() {
    let code = ErrorCode::NOT_ENOUGH_REPLICAS;
    for (action, outcome, errors) in [
        (FaultAction::Error(ErrorName(code)), RequestOutcome::Answered, vec![code]),
        (FaultAction::Delay { ms: 500 }, RequestOutcome::Answered, vec![]),
        (FaultAction::Silence, RequestOutcome::Silenced, vec![]),
        (FaultAction::CloseBefore, RequestOutcome::ClosedByNode, vec![]),
        (FaultAction::CloseAfter, RequestOutcome::ClosedByNode, vec![]),
    ] {
        let rules = FaultRules::default();
        let (mut solo, conn) = start(&rules);
        let rule = rules.add(FaultRule::new(Selector::default(), action), Mono(0)).expect("valid").id;
        send(&mut solo, conn, 12, produce(-1, &[0]));
        if matches!(action, FaultAction::Delay { .. }) {
            assert_eq!(endings(&mut solo), []);
            solo.run_for(Duration::from_secs(1));
        }
        let [report] = &served(&mut solo)[..] else { panic!("{action}") };
        assert_eq!(
            (report.outcome, &report.errors, report.faults[0].rule),
            (outcome, &errors, rule),
            "{action}"
        );
    }
}

#[test]
fn refused_logins_are_reported_without_the_bytes_of_a_raw_sasl_message() {
    let mut solo = Solo::start(&[
        ("listeners", "SASL_PLAINTEXT://:9092"),
        ("sasl.enabled.mechanisms", "PLAIN"),
        ("listener.name.sasl_plaintext.plain.sasl.jaas.config", "X required user_alice=geheim;"),
    ]);
    solo.node().observe(ObservedDetail::Trace);
    let [early, raw, silent] = [(); 3].map(|()| solo.open(BROKER));
    send(&mut solo, early, 12, MetadataRequest::default());
    send(&mut solo, raw, 0, SaslHandshakeRequest::default().with_mechanism("PLAIN".into()));
    // These bytes are also a valid header with the client id `geheim`.
    solo.handle(Event::Frame { conn: raw, frame: Bytes::from_static(b"\0\x03\0\0\0\0\0\x01\0\x06geheim") });
    solo.handle(Event::LoginFailed { conn: silent, cause: "bad certificate".to_owned() });
    let reports = served(&mut solo);
    let seen: Vec<_> = reports
        .iter()
        .map(|served| (served.header.api_key, served.outcome, served.reason.is_some()))
        .collect();
    let closed = RequestOutcome::ClosedByNode;
    assert_eq!(
        seen,
        [(3, closed, true), (17, RequestOutcome::Answered, false), (36, closed, true), (-1, closed, true)]
    );
    assert!(reports[2].request.is_empty() && reports[2].header.client_id.is_none());
}

#[test]
fn commands_of_kr_are_reported_only_for_a_trace() {
    let (mut solo, conn) = start(&FaultRules::default());
    let introduction = ApiVersionsRequest::default().with_client_software_name("kr".into());
    let request = introduction.with_client_software_version("1".into()).into();
    let header =
        RequestHeader { api_key: 18, api_version: 3, correlation_id: 1, client_id: Some("kr".to_owned()) };
    let frame = Bytes::from(message::encode_request(&header, &request).expect("valid").concat()).slice(4..);
    for (detail, count) in
        [(ObservedDetail::Off, 0), (ObservedDetail::Clients, 0), (ObservedDetail::Trace, 1)]
    {
        solo.node().observe(detail);
        solo.handle(Event::Frame { conn, frame: frame.clone() });
        assert_eq!(served(&mut solo).len(), count, "{detail:?}");
    }
}
