//! Kafka's requests and responses. What is decoded can be encoded, and a second round changes no byte.
//!
//! An input is a request without its length. It is also read as an API key and a version, followed by a response.

#![no_main]

use bytes::Bytes;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchRequest, FetchResponse};
use kr_wire::frame::Frame;
use kr_wire::header::{self, RequestHeader};
use kr_wire::items::Rejection;
use kr_wire::message::{self, EncodeError};
use kr_wire::produce::{ProduceRequest, ProduceResponse};

/// Result of decoding a frame and encoding it again. `None` if the frame is invalid.
type Rewritten = Option<Result<Frame, EncodeError>>;

libfuzzer_sys::fuzz_target!(|input: &[u8]| kr_fuzz::check_within(8 << 20, input, check));

fn check(input: &[u8]) {
    let Some(&[a, b, c, d]) = input.first_chunk() else { return };
    let (key, version) = (i16::from_be_bytes([a, b]), i16::from_be_bytes([c, d]));
    let frame = Bytes::copy_from_slice(input);

    round_trip(&frame, request);
    round_trip(&frame, request_with_records);
    round_trip(&frame.slice(4..), |frame| response(key, version, frame));
    round_trip(&frame.slice(4..), |frame| response_with_records(key, version, frame));
}

fn round_trip(frame: &Bytes, rewrite: impl Fn(&Bytes) -> Rewritten) {
    let rewrite =
        |frame: &Bytes| Some(Bytes::from(rewrite(frame)?.expect("it was decoded").concat()).slice(4..));
    if let Some(written) = rewrite(frame) {
        assert_eq!(rewrite(&written), Some(written));
    }
}

fn request(frame: &Bytes) -> Rewritten {
    let (header, length) = RequestHeader::decode(frame).ok()?;
    let RequestHeader { api_key: key, api_version: version, .. } = header;
    let request = message::decode_request(key, version, frame.slice(length..)).ok()?;

    // A broker does this with any request, for traces, ACLs and fault rules.
    request.tree(version);
    request.own_resources(version);
    request.visit_items(version, &mut |_| {});
    request.refuse(&Rejection::new(ErrorCode::INVALID_REQUEST, "refused"));
    Some(message::encode_request(&header, &request))
}

fn response(key: i16, version: i16, frame: &Bytes) -> Rewritten {
    let (id, length) = header::decode_response_header(key, version, frame).ok()?;
    message::throttle_time(key, version, &frame.slice(length..));
    let response = message::decode_response(key, version, frame.slice(length..)).ok()?;
    response.errors(version, drop);
    Some(message::encode_response(id, key, version, &response))
}

/// Produce and Fetch have a second codec, which does not copy records.
fn request_with_records(frame: &Bytes) -> Rewritten {
    let (header, length) = RequestHeader::decode(frame).ok()?;
    let body = frame.slice(length..);
    match header.api_key {
        0 => Some(ProduceRequest::decode(header.api_version, &body).ok()?.encode(&header)),
        1 => Some(FetchRequest::decode(header.api_version, &body).ok()?.encode(&header)),
        _ => None,
    }
}

fn response_with_records(key: i16, version: i16, frame: &Bytes) -> Rewritten {
    let (id, length) = header::decode_response_header(key, version, frame).ok()?;
    let body = frame.slice(length..);
    match key {
        0 => Some(ProduceResponse::decode(version, &body).ok()?.encode(id, version)),
        1 => Some(FetchResponse::decode(version, &body).ok()?.encode(id, version)),
        _ => None,
    }
}
