//! Trace lines: their summaries, errors and records, and the absence of credentials in all APIs.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;

use bytes::Bytes;
use kr_wire::display_value::DisplayValue;
use kr_wire::header::{self, RequestHeader};
use kr_wire::ids::{TopicId, Uuid};
use kr_wire::message::{self, RequestKind, ResponseKind};
use kr_wire::messages::*;
use serde_json::json;

use super::redacted::HIDDEN;
use super::*;
use crate::samples::{produce, served, text};

const SECRET: &str = "hunter2-hunter2";

fn line(served: &ServedRequest) -> TraceLine {
    TraceLine::new(NodeId(1), served, Mono(1500), true)
}

/// Returns every request and response in every version as Kafka's classes write them, with its API.
fn all_messages() -> Vec<(i16, bool, DisplayValue)> {
    let mut lines = String::new();
    let file = &include_bytes!("../../../../lib/wire/tests/data/messages-4.4.0.txt.gz")[..];
    flate2::read::GzDecoder::new(file).read_to_string(&mut lines).unwrap();
    let message = |line: &str| {
        let [kind @ ("request" | "response"), key, version, hex] = line.split(' ').collect::<Vec<_>>()[..]
        else {
            return None;
        };
        let (key, version) = (key.parse().unwrap(), version.parse().unwrap());
        let frame: Bytes =
            (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect();
        let tree = if kind == "request" {
            let (_, length) = RequestHeader::decode(&frame).unwrap();
            message::decode_request(key, version, frame.slice(length..)).unwrap().tree(version)
        } else {
            let (_, length) = header::decode_response_header(key, version, &frame).unwrap();
            message::decode_response(key, version, frame.slice(length..)).unwrap().tree(version)
        };
        Some((key, kind == "request", tree))
    };
    lines.lines().filter_map(message).collect()
}

/// Puts the secret into all bytes and config values. Collects the names of these fields, and of all other texts.
fn plant(
    name: &'static str,
    tree: &mut DisplayValue,
    planted: &mut BTreeSet<&str>,
    texts: &mut BTreeSet<&str>,
) {
    match tree {
        DisplayValue::List(values) => values.iter_mut().for_each(|value| plant(name, value, planted, texts)),
        DisplayValue::Struct(fields) => {
            fields.iter_mut().for_each(|(name, value)| plant(name, value, planted, texts))
        }
        DisplayValue::Bytes(bytes) => {
            *bytes = SECRET.into();
            planted.insert(name);
        }
        DisplayValue::Text(text) if name == "value" => {
            *text = SECRET.into();
            planted.insert(name);
        }
        DisplayValue::Text(_) => drop(texts.insert(name)),
        _ => {}
    }
}

fn shown_values(value: &Value, field: &str) -> Vec<Value> {
    items::items(value).iter().filter_map(|item| item.fields.get(field).cloned()).collect()
}

#[test]
fn no_message_of_any_api_shows_its_bytes_or_an_unknown_config_value() {
    let (mut planted, mut texts, mut apis) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for (key, is_request, mut tree) in all_messages() {
        let mut fields = BTreeSet::new();
        plant("", &mut tree, &mut fields, &mut texts);
        let json = Redactor::new(&BTreeMap::new(), false, true).json(tree);
        for value in fields.iter().flat_map(|field| shown_values(&json, field)) {
            assert!(value == HIDDEN || value.is_null(), "{:?}: {value}", api_name(key));
        }
        let summary = summary::summary(key, &json, if is_request { &Value::Null } else { &json });
        assert!(!format!("{json}{summary}").contains(SECRET), "{:?}", api_name(key));
        planted.extend(fields);
        apis.insert(key);
    }
    assert!(api::rows().iter().filter(|row| row.min <= row.max).all(|row| apis.contains(&row.key)));
    let credentials =
        ["auth_bytes", "salt", "salted_password", "hmac", "request_data", "response_data", "value"];
    for field in credentials.into_iter().chain(["records", "unaligned_records"]) {
        assert!(planted.contains(field), "no sample has {field}");
    }
    // A new text field with such a name needs a decision in `redacted`.
    texts.retain(|name| {
        ["pass", "secret", "token", "cred", "auth", "jaas"].iter().any(|word| name.contains(word))
    });
    assert_eq!(
        Vec::from_iter(texts),
        ["token_id", "token_requester_principal_name", "token_requester_principal_type"]
    );
}

#[test]
fn only_values_of_known_configs_that_are_no_passwords_are_shown() {
    let shown = |name: &str| {
        use incremental_alter_configs_request::*;
        let config = AlterableConfig::default().with_name(text(name)).with_value(Some(text(SECRET)));
        let resource = AlterConfigsResource::default().with_configs(vec![config]);
        let result = incremental_alter_configs_response::AlterConfigsResourceResponse::default()
            .with_error_code(ErrorCode::INVALID_CONFIG.0)
            .with_error_message(Some(text(&format!("cannot use {SECRET}"))));
        let response = IncrementalAlterConfigsResponse::default().with_responses(vec![result]);
        let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
        serde_json::to_string(&line(&served(request, Some(response.into())))).unwrap().matches(SECRET).count()
    };
    for name in [
        "retention.ms",
        "log.retention.ms",
        "consumer.session.timeout.ms",
        "listener.name.a.ssl.keystore.type",
    ] {
        // In the summary, the request, the response and the list of errors.
        assert_eq!(shown(name), 4, "{name}");
    }
    for name in [
        "ssl.key.password",
        "ssl.keystore.key",
        "listener.name.a.plain.sasl.jaas.config",
        "my.plugin.key",
        "",
    ] {
        assert_eq!(shown(name), 0, "{name}");
    }
}

fn fetch_response(values: &[&[u8]]) -> ResponseKind {
    let RequestKind::Produce(request) = produce(1, values, None) else { unreachable!() };
    let records = request.topic_data[0].partition_data[0].records.clone();
    let partition = fetch_response::PartitionData::default().with_records(records);
    let topic = fetch_response::FetchableTopicResponse::default().with_topic(text("orders"));
    FetchResponse::default().with_responses(vec![topic.with_partitions(vec![partition])]).into()
}

#[test]
fn records_are_shown_for_topics_but_not_for_the_metadata_log() {
    let fetch = served(FetchRequest::default(), Some(fetch_response(&[SECRET.as_bytes(), b"\xff"])));
    let of_topic = line(&fetch);
    assert_eq!(of_topic.summary, "-> 2 records from orders-0@0");
    let records = &of_topic.response["responses"][0]["partitions"][0]["records"]["batches"][0]["records"];
    assert_eq!((&records[0]["value"], &records[1]["value"]), (&json!(SECRET), &json!({ "base64": "/w==" })));
    let of_metadata = line(&ServedRequest { listener: Listener::Controller, ..fetch });
    assert_eq!(of_metadata.response["responses"][0]["partitions"][0]["records"], HIDDEN);
    assert_eq!(of_metadata.summary, "");
}

#[test]
fn records_above_the_limit_are_counted_but_left_out() {
    let large = vec![b'x'; 600_000];
    let line = line(&served(produce(-1, &[&large, &large], Some((7, 40))), None));
    let records = &line.request["topic_data"][0]["partition_data"][0]["records"];
    assert_eq!((&records["count"], &records["truncated"]), (&json!(2), &json!(true)));
    assert_eq!(line.summary, "2 records (1.14 MiB) to orders-0, acks=all, sequence 40");
    assert!(line.request.to_string().len() < 1000);
}

#[test]
fn errors_name_their_items_by_topic_name_and_their_rules() {
    use offset_commit_response::*;
    let (id, code) = (Uuid::from_u128(77), ErrorCode::OFFSET_METADATA_TOO_LARGE);
    let partition = |index, code| {
        OffsetCommitResponsePartition::default().with_partition_index(index).with_error_code(code)
    };
    let topic = OffsetCommitResponseTopic::default()
        .with_topic_id(id)
        .with_partitions(vec![partition(0, 0), partition(1, code.0)]);
    let response = OffsetCommitResponse::default().with_topics(vec![topic]);
    let line = line(&ServedRequest {
        topic_names: BTreeMap::from([(TopicId(id), "orders".to_owned())]).into(),
        faults: vec![kr_node::FaultHit {
            rule: 4,
            action: kr_node::FaultAction::Error(kr_node::ErrorName(code)),
        }],
        ..served(OffsetCommitRequest::default().with_group_id(text("billing")), Some(response.into()))
    });
    let item = Some("orders-1".to_owned());
    assert_eq!(
        line.errors,
        [RequestError { name: code.name().into(), code: code.0, item, message: None, rule: Some(4) }]
    );
    assert_eq!((line.summary.as_str(), line.duration_ms), ("group billing", 1.5));
}
