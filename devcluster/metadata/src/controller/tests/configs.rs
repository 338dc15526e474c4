//! Tests of changing and describing configs.

use kr_wire::error_code::ErrorCode;
use kr_wire::message::StrBytes;
use kr_wire::messages::alter_configs_request as legacy;
use kr_wire::messages::describe_configs_response::{DescribeConfigsResourceResult, DescribeConfigsSynonym};
use kr_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use kr_wire::messages::{AlterConfigsRequest, IncrementalAlterConfigsRequest};
use kr_wire::metadata_records::MetadataRecord;

use super::{TestCluster, s};
use crate::configs::DescribeOptions;
use crate::image::ResourceType;

const TOPIC: i8 = 2;
const BROKER: i8 = 4;
const CLIENT_METRICS: i8 = 16;
const GROUP: i8 = 32;

fn resource(kind: i8, name: &str, ops: &[(&str, i8, Option<&str>)]) -> AlterConfigsResource {
    let op = |(key, op, value): &(&str, i8, Option<&str>)| {
        AlterableConfig::default().with_name(s(key)).with_config_operation(*op).with_value(value.map(s))
    };
    AlterConfigsResource::default()
        .with_resource_type(kind)
        .with_resource_name(s(name))
        .with_configs(ops.iter().map(op).collect())
}

fn alter(cluster: &mut TestCluster, resources: Vec<AlterConfigsResource>) -> Vec<ErrorCode> {
    let request = IncrementalAlterConfigsRequest::default().with_resources(resources);
    let answer = cluster.request(1, |c, call| c.incremental_alter_configs(&request, call));
    answer.responses.iter().map(|r| ErrorCode(r.error_code)).collect()
}

fn one(cluster: &mut TestCluster, kind: i8, name: &str, ops: &[(&str, i8, Option<&str>)]) -> ErrorCode {
    alter(cluster, vec![resource(kind, name, ops)])[0]
}

fn topic_value(cluster: &TestCluster, key: &str) -> Option<String> {
    cluster.image().configs().get(ResourceType::Topic, "t", key).map(str::to_owned)
}

fn with_topic() -> TestCluster {
    let mut cluster = TestCluster::new();
    cluster.start_brokers(&[1, 2]);
    cluster.create_topic("t", &[&[1, 2]]);
    cluster
}

#[test]
fn incremental_operations_set_delete_append_and_subtract() {
    let mut cluster = with_topic();
    assert_eq!(one(&mut cluster, TOPIC, "t", &[("retention.ms", 0, Some("5000"))]), ErrorCode::NONE);
    assert_eq!(topic_value(&cluster, "retention.ms").as_deref(), Some("5000"));
    one(&mut cluster, TOPIC, "t", &[("retention.ms", 1, None), ("cleanup.policy", 2, Some("compact"))]);
    assert_eq!(topic_value(&cluster, "retention.ms"), None);
    assert_eq!(topic_value(&cluster, "cleanup.policy").as_deref(), Some("delete,compact"));
    one(&mut cluster, TOPIC, "t", &[("cleanup.policy", 3, Some("delete"))]);
    assert_eq!(topic_value(&cluster, "cleanup.policy").as_deref(), Some("compact"));
    assert_eq!(one(&mut cluster, TOPIC, "t", &[("retention.ms", 2, Some("1"))]), ErrorCode::INVALID_CONFIG);
}

#[test]
fn unchanged_values_write_records_only_for_brokers() {
    let mut cluster = with_topic();
    let set = [("retention.ms", 0, Some("5000"))];
    one(&mut cluster, TOPIC, "t", &set);
    let records = cluster.log.len();
    one(&mut cluster, TOPIC, "t", &set);
    assert_eq!(cluster.log.len(), records);
    for _ in 0..2 {
        one(&mut cluster, BROKER, "1", &[("log.cleaner.threads", 0, Some("2"))]);
    }
    assert_eq!(cluster.log.len(), records + 2);
}

#[test]
fn invalid_resource_does_not_affect_the_others() {
    let mut cluster = with_topic();
    let set: &[(&str, i8, Option<&str>)] = &[("retention.ms", 0, Some("1"))];
    let codes = alter(
        &mut cluster,
        vec![
            resource(TOPIC, "missing", set),
            resource(TOPIC, "", set),
            resource(TOPIC, "t", &[("retention.ms", 0, Some("no number"))]),
            resource(BROKER, "9", set),
            resource(BROKER, "one", set),
            resource(77, "x", set),
            resource(BROKER, "", &[("log.retention.ms", 0, Some("1"))]),
        ],
    );
    assert_eq!(
        codes,
        [
            ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
            ErrorCode::INVALID_REQUEST,
            ErrorCode::INVALID_CONFIG,
            ErrorCode::BROKER_ID_NOT_REGISTERED,
            ErrorCode::INVALID_REQUEST,
            ErrorCode::INVALID_REQUEST,
            ErrorCode::NONE
        ]
    );
    let twice = alter(&mut cluster, vec![resource(TOPIC, "t", set), resource(TOPIC, "t", set)]);
    assert_eq!(twice, [ErrorCode::INVALID_REQUEST; 2]);
}

#[test]
fn duplicate_config_key_is_rejected() {
    let mut cluster = with_topic();
    let twice = [("retention.ms", 0, Some("1000")), ("retention.ms", 0, Some("2000"))];
    assert_eq!(one(&mut cluster, TOPIC, "t", &twice), ErrorCode::INVALID_REQUEST);
    assert_eq!(topic_value(&cluster, "retention.ms"), None);
}

/// The expected results are those of Apache Kafka 4.4.
#[test]
fn group_and_client_metrics_configs_are_validated_like_in_kafka() {
    let mut cluster = with_topic();
    for (kind, key, value, is_taken) in [
        (GROUP, "consumer.session.timeout.ms", "45000", true),
        (GROUP, "consumer.session.timeout.ms", "10", false),
        (GROUP, "consumer.session.timeout.ms", "100000", false),
        (GROUP, "consumer.heartbeat.interval.ms", "4000", false),
        (GROUP, "consumer.heartbeat.interval.ms", "15000", true),
        (GROUP, "consumer.assignment.interval.ms", "999999", false),
        (GROUP, "share.auto.offset.reset", "none", false),
        (GROUP, "share.auto.offset.reset", "by_duration:PT1H", true),
        (GROUP, "share.isolation.level", "READ_COMMITTED", false),
        (GROUP, "share.record.lock.duration.ms", "14000", false),
        (GROUP, "share.delivery.count.limit", "11", false),
        (GROUP, "share.partition.max.record.locks", "99", false),
        (GROUP, "streams.num.standby.replicas", "3", false),
        (GROUP, "streams.assignor.name", "foo", false),
        (GROUP, "streams.rack.aware.assignment.tags", "a,a", false),
        (GROUP, "errors.deadletterqueue.topic.name", "__x", false),
        (GROUP, "no.such.key", "1", false),
        (CLIENT_METRICS, "interval.ms", "100", true),
        (CLIENT_METRICS, "interval.ms", "10", false),
        (CLIENT_METRICS, "match", "client_id=a.*", true),
        (CLIENT_METRICS, "match", "client_id=a=b", false),
        (CLIENT_METRICS, "match", "a=b", false),
    ] {
        let code = one(&mut cluster, kind, "x", &[(key, 0, Some(value))]);
        assert_eq!(code == ErrorCode::NONE, is_taken, "{key}={value}: {code}");
        one(&mut cluster, kind, "x", &[(key, 1, None)]);
    }
}

#[test]
fn changes_are_accepted_and_refused_as_by_kafka() {
    let mut cluster = with_topic();
    for (kind, name, key, value, expected) in [
        (CLIENT_METRICS, "x", "interval.ms", "10", ErrorCode::INVALID_REQUEST),
        (CLIENT_METRICS, "x", "no.such.key", "10", ErrorCode::INVALID_REQUEST),
        (CLIENT_METRICS, "x", "interval.ms", "soon", ErrorCode::INVALID_CONFIG),
        (TOPIC, "t", "remote.storage.enable", "False", ErrorCode::NONE),
        (TOPIC, "t", "cleanup.policy", "delete,", ErrorCode::INVALID_CONFIG),
        (TOPIC, "missing", "retention.ms", "soon", ErrorCode::INVALID_CONFIG),
        (TOPIC, "missing", "retention.ms", "1", ErrorCode::UNKNOWN_TOPIC_OR_PARTITION),
    ] {
        assert_eq!(one(&mut cluster, kind, name, &[(key, 0, Some(value))]), expected, "{key}={value}");
    }
}

#[test]
fn defaults_of_all_brokers_have_only_dynamic_synonyms() {
    let mut cluster = with_topic();
    one(&mut cluster, BROKER, "", &[("compression.type", 0, Some("lz4")), ("my.plugin", 0, Some("x"))]);
    let options = DescribeOptions { synonyms: true, ..DescribeOptions::default() };
    let scope = cluster.controller.scope();
    let described = scope.describe(BROKER, "", &options).unwrap();
    let shapes: Vec<_> = described.iter().map(|entry| (entry.synonyms.len(), entry.read_only)).collect();
    assert_eq!(shapes, [(1, false), (1, true)]);
    assert_eq!(scope.describe(GROUP, "", &options).unwrap_err().code, ErrorCode::INVALID_REQUEST);
}

#[test]
fn alter_configs_replaces_all_values_of_a_resource() {
    let mut cluster = with_topic();
    one(&mut cluster, TOPIC, "t", &[("retention.ms", 0, Some("1")), ("segment.ms", 0, Some("2"))]);
    let config = legacy::AlterableConfig::default().with_name(s("segment.ms")).with_value(Some(s("3")));
    let resource = legacy::AlterConfigsResource::default()
        .with_resource_type(TOPIC)
        .with_resource_name(s("t"))
        .with_configs(vec![config]);
    let request = AlterConfigsRequest::default().with_resources(vec![resource]);
    let answer = cluster.request(2, |c, call| c.alter_configs(&request, call));
    assert_eq!(answer.responses[0].error_code, 0);
    assert_eq!(topic_value(&cluster, "retention.ms"), None);
    assert_eq!(topic_value(&cluster, "segment.ms").as_deref(), Some("3"));
}

#[test]
fn change_of_min_insync_replicas_clears_the_elr() {
    let mut cluster = TestCluster::with_elr();
    cluster.start_brokers(&[1, 2]);
    cluster.create_topic("t", &[&[1, 2]]);
    cluster.expire_session(2);
    assert_eq!(cluster.partition("t", 0).elr.len(), 1);
    one(&mut cluster, TOPIC, "t", &[("min.insync.replicas", 0, Some("1"))]);
    assert!(matches!(cluster.log.last(), Some(MetadataRecord::ClearElr(r)) if r.topic_name == "t"));
    assert_eq!(cluster.partition("t", 0).elr.len(), 0);
}

#[test]
fn elr_requires_a_cluster_wide_min_insync_replicas() {
    let mut cluster = TestCluster::with_elr();
    cluster.start_brokers(&[1]);
    let min_isr = |op, value| [("min.insync.replicas", op, value)];
    assert_eq!(one(&mut cluster, BROKER, "1", &min_isr(0, Some("1"))), ErrorCode::INVALID_CONFIG);
    assert_eq!(one(&mut cluster, BROKER, "", &min_isr(1, None)), ErrorCode::INVALID_CONFIG);
    assert_eq!(one(&mut cluster, BROKER, "", &min_isr(0, Some("1"))), ErrorCode::NONE);
}

#[test]
fn described_synonyms_are_sorted_by_precedence() {
    let mut cluster = with_topic();
    one(&mut cluster, BROKER, "", &[("min.insync.replicas", 0, Some("3"))]);
    one(&mut cluster, TOPIC, "t", &[("max.message.bytes", 0, Some("2000000"))]);
    let scope = cluster.controller.scope();
    let keys = [s("min.insync.replicas"), s("max.message.bytes"), s("segment.ms")];
    let options = DescribeOptions { keys: Some(&keys), synonyms: true, documentation: true };
    let described = scope.describe(TOPIC, "t", &options).unwrap();
    let entry = |key: &str| described.iter().find(|e| *e.name == *key).unwrap();
    let synonyms = |key: &str| -> Vec<(String, String, i8)> {
        let of = |s: &kr_wire::messages::describe_configs_response::DescribeConfigsSynonym| {
            (s.name.to_string(), s.value.as_ref().map(ToString::to_string).unwrap(), s.source)
        };
        entry(key).synonyms.iter().map(of).collect()
    };
    let text = |name: &str, value: &str, source| (name.to_owned(), value.to_owned(), source);
    assert_eq!(described.len(), 3);
    assert_eq!(
        synonyms("min.insync.replicas"),
        ["3", "2", "1"]
            .map(|value| value.to_owned())
            .into_iter()
            .zip([3, 4, 5])
            .map(|(v, source)| text("min.insync.replicas", &v, source))
            .collect::<Vec<_>>()
    );
    assert_eq!(entry("min.insync.replicas").config_source, 3);
    assert_eq!(
        synonyms("max.message.bytes"),
        [text("max.message.bytes", "2000000", 1), text("message.max.bytes", "1048588", 5)]
    );
    // Kafka lists synonyms only from the first key on, and `log.roll.ms` has no default.
    assert_eq!((synonyms("segment.ms").len(), entry("segment.ms").config_source), (0, 5));
    assert_eq!(entry("segment.ms").value.as_deref(), Some("604800000"));
    assert!(described.iter().all(|e| e.documentation.is_some() && !e.read_only));
}

#[test]
fn described_broker_configs_hide_secrets_and_mark_keys_without_effect() {
    let mut cluster = with_topic();
    one(&mut cluster, BROKER, "1", &[("ssl.key.password", 0, Some("hush")), ("my.plugin", 0, Some("x"))]);
    let scope = cluster.controller.scope();
    let all = DescribeOptions { documentation: true, ..DescribeOptions::default() };
    let described = scope.describe(BROKER, "1", &all).unwrap();
    let entry = |key: &str| described.iter().find(|e| *e.name == *key).unwrap();
    for secret in ["ssl.key.password", "my.plugin"] {
        assert_eq!((entry(secret).value.clone(), entry(secret).is_sensitive), (None::<StrBytes>, true));
    }
    assert!(entry("ssl.provider").documentation.as_deref().unwrap().contains("no effect"));
    assert!(entry("num.partitions").read_only);
    assert!(!entry("log.retention.ms").read_only);
    assert_eq!(described.len(), 351);
    let other = scope.describe(BROKER, "2", &all).unwrap_err();
    assert_eq!(other.code, ErrorCode::INVALID_REQUEST);
    assert_eq!(scope.describe(BROKER, "", &all).unwrap().len(), 0);
}

#[test]
fn described_group_configs_include_broker_configs_as_synonyms() {
    let mut cluster = with_topic();
    one(&mut cluster, GROUP, "g", &[("consumer.session.timeout.ms", 0, Some("50000"))]);
    let keys = [s("consumer.session.timeout.ms"), s("share.auto.offset.reset")];
    let options = DescribeOptions { keys: Some(&keys), synonyms: true, ..DescribeOptions::default() };
    let described = cluster.controller.scope().describe(GROUP, "g", &options).unwrap();
    let sources = |entry: &DescribeConfigsResourceResult| {
        let synonym = |s: &DescribeConfigsSynonym| {
            (s.name.to_string(), s.value.as_ref().map(ToString::to_string), s.source)
        };
        (entry.config_source, entry.synonyms.iter().map(synonym).collect::<Vec<_>>())
    };
    let text = |name: &str, value: &str, source| (name.to_owned(), Some(value.to_owned()), source);
    let timeout = [
        text("consumer.session.timeout.ms", "50000", 8),
        text("group.consumer.session.timeout.ms", "45000", 5),
    ];
    assert_eq!(sources(&described[0]), (8, timeout.to_vec()));
    assert_eq!(sources(&described[1]), (5, vec![text("share.auto.offset.reset", "latest", 5)]));
}
