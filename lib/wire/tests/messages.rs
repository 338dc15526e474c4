//! Every message in every version has the bytes that Apache Kafka 4.4.0 writes; see `data/README.md`.

use std::io::Read;

use bytes::Bytes;
use flate2::read::GzDecoder;
use kr_wire::display_value::DisplayValue;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchRequest, FetchResponse};
use kr_wire::header::{self, RequestHeader};
use kr_wire::produce::{ProduceRequest, ProduceResponse};
use kr_wire::{api, message};

/// The lines of one kind, split at their spaces, without the kind.
fn lines(kind: &str) -> Vec<Vec<String>> {
    let mut text = String::new();
    let file = &include_bytes!("data/messages-4.4.0.txt.gz")[..];
    GzDecoder::new(file).read_to_string(&mut text).expect("the file is gzip of text");
    let words = text.lines().map(|line| line.split(' ').map(str::to_owned).collect::<Vec<_>>());
    words.filter(|words| words[0] == kind).map(|words| words[1..].to_vec()).collect()
}

/// API key, version, and a frame without its length.
fn frames(kind: &str) -> Vec<(i16, i16, Bytes)> {
    let hex = |text: &str| -> Bytes {
        let digits = |at: usize| u8::from_str_radix(&text[at..at + 2], 16).expect("hex digits");
        (0..text.len()).step_by(2).map(digits).collect()
    };
    let number = |text: &str| text.parse().expect("a number");
    lines(kind).iter().map(|words| (number(&words[0]), number(&words[1]), hex(&words[2]))).collect()
}

/// A frame in one piece without its length.
fn unframed(frame: &[Bytes]) -> Bytes {
    Bytes::from(frame.concat()).slice(4..)
}

fn label(key: i16, version: i16) -> String {
    format!("{} v{version}", api::row(key).map_or("?", |row| row.name))
}

#[test]
fn api_table_matches_kafka() {
    let ours: Vec<String> = api::rows()
        .iter()
        .map(|row| {
            let api::ApiRow { key, name, min, max, broker, controller, forwardable, .. } = row;
            format!("{key} {name} {min} {max} {broker} {controller} {forwardable}")
        })
        .collect();
    let mut kafkas = lines("api");
    kafkas.sort_by_key(|words| words[0].parse::<i16>().expect("a key"));
    let kafkas: Vec<String> = kafkas.iter().map(|words| words.join(" ")).collect();
    assert_eq!(ours, kafkas);
}

#[test]
fn error_table_matches_kafka() {
    let ours: Vec<String> =
        ErrorCode::all().map(|code| format!("{} {} {}", code.0, code.name(), code.is_retriable())).collect();
    let kafkas: Vec<String> = lines("error").iter().map(|words| words.join(" ")).collect();
    assert_eq!(ours, kafkas);
}

#[test]
fn request_encoding_matches_kafka() {
    let frames = frames("request");
    assert!(frames.len() > 500);
    for (key, version, frame) in frames {
        let label = label(key, version);
        let (header, length) = RequestHeader::decode(&frame).expect("Kafka writes valid headers");
        let body = frame.slice(length..);
        let request = message::decode_request(key, version, body.clone())
            .unwrap_or_else(|error| panic!("{label}: {error}"));
        let written =
            message::encode_request(&header, &request).unwrap_or_else(|error| panic!("{label}: {error}"));
        assert_eq!(unframed(&written), frame, "{label}: {request:?}");
        let by_hand = match key {
            0 => ProduceRequest::decode(version, &body).expect("Kafka writes valid requests").encode(&header),
            1 => FetchRequest::decode(version, &body).expect("Kafka writes valid requests").encode(&header),
            _ => continue,
        };
        assert_eq!(unframed(&by_hand.expect("topics are named as they were")), frame, "{label} by hand");
    }
}

#[test]
fn response_encoding_matches_kafka() {
    let frames = frames("response");
    assert!(frames.len() > 500);
    for (key, version, frame) in frames {
        let label = label(key, version);
        let (correlation_id, length) =
            header::decode_response_header(key, version, &frame).expect("Kafka writes valid headers");
        let body = frame.slice(length..);
        let response = message::decode_response(key, version, body.clone())
            .unwrap_or_else(|error| panic!("{label}: {error}"));
        let written = message::encode_response(correlation_id, key, version, &response)
            .unwrap_or_else(|error| panic!("{label}: {error}"));
        assert_eq!(unframed(&written), frame, "{label}: {response:?}");
        let by_hand = match key {
            0 => ProduceResponse::decode(version, &body).expect("valid").encode(correlation_id, version),
            1 => FetchResponse::decode(version, &body).expect("valid").encode(correlation_id, version),
            _ => continue,
        };
        assert_eq!(unframed(&by_hand.expect("topics are named as they were")), frame, "{label} by hand");
    }
}

#[test]
fn trailing_bytes_are_ignored_in_requests_and_rejected_in_responses() {
    for (key, version, frame) in frames("request") {
        let (_, length) = RequestHeader::decode(&frame).expect("Kafka writes valid headers");
        let body = frame.slice(length..);
        let longer = Bytes::from([&body[..], b"\x01\0\0"].concat());
        let label = label(key, version);
        let whole = message::decode_request(key, version, body.clone());
        assert_eq!(message::decode_request(key, version, longer.clone()), whole, "{label}");
        if key == 0 {
            assert_eq!(
                ProduceRequest::decode(version, &longer),
                ProduceRequest::decode(version, &body),
                "{label}"
            );
        }
        if key == 1 {
            assert_eq!(
                FetchRequest::decode(version, &longer),
                FetchRequest::decode(version, &body),
                "{label}"
            );
        }
    }
    for (key, version, frame) in frames("response") {
        let (_, length) =
            header::decode_response_header(key, version, &frame).expect("Kafka writes valid headers");
        let longer = Bytes::from([&frame[length..], &[0]].concat());
        assert!(message::decode_response(key, version, longer).is_err(), "{}", label(key, version));
    }
}

/// Collects the values of the fields whose names end in `error_code`.
fn codes_in(tree: &DisplayValue, codes: &mut Vec<i64>) {
    match tree {
        DisplayValue::List(values) => values.iter().for_each(|value| codes_in(value, codes)),
        DisplayValue::Struct(fields) => fields.iter().for_each(|field| match field {
            (name, DisplayValue::Integer(code)) if name.ends_with("error_code") => codes.push(*code),
            (_, value) => codes_in(value, codes),
        }),
        _ => {}
    }
}

#[test]
fn errors_of_a_response_are_those_in_its_tree() {
    let mut total = 0;
    for (key, version, frame) in frames("response") {
        let (_, length) = header::decode_response_header(key, version, &frame).expect("valid");
        let response = message::decode_response(key, version, frame.slice(length..)).expect("valid");
        let (mut found, mut in_tree) = (Vec::new(), Vec::new());
        response.errors(version, |code| found.push(i64::from(code.0)));
        codes_in(&response.tree(version), &mut in_tree);
        in_tree.retain(|code| *code != 0);
        assert_eq!(found, in_tree, "{}", label(key, version));
        total += found.len();
    }
    assert!(total > 100, "{total}");
}
