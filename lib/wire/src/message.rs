//! Encodes and decodes complete messages of all APIs except [`crate::produce`] and [`crate::fetch`].

use std::time::Duration;

use bytes::Bytes;

use crate::api::{self, ApiKey};
use crate::frame::{self, Frame};
use crate::header::{self, RequestHeader};
use crate::messages;
use crate::messages::fields::Slot;
pub use crate::messages::{RequestKind, ResponseKind};
use crate::primitives::{DecodeError, Decoded, Writer};
pub use crate::text::StrBytes;

/// Error for a message that cannot be encoded in the requested version, because the version lacks a field or a value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("message of api key {key} cannot be encoded in version {version}: {reason}")]
pub struct EncodeError {
    /// API key.
    pub key: i16,
    /// Requested version.
    pub version: i16,
    /// Reason why the version cannot represent the message.
    pub reason: String,
}

/// Decodes the body of a request. Bytes after its end are ignored, as in Kafka.
pub fn decode_request(key: i16, version: i16, body: Bytes) -> Decoded<RequestKind> {
    let (api, flexible) = form(key, version)?;
    let mut request = RequestKind::blank(api);
    messages::read_message(request.message_mut(), version, flexible, &body)?;
    Ok(request)
}

/// Decodes the body of a response. Bytes after its end are an error.
pub fn decode_response(key: i16, version: i16, body: Bytes) -> Decoded<ResponseKind> {
    let (api, flexible) = form(key, version)?;
    let mut response = ResponseKind::blank(api);
    let length = messages::read_message(response.message_mut(), version, flexible, &body)?;
    match body.len() - length {
        0 => Ok(response),
        count => Err(DecodeError::Trailing { at: length, count }),
    }
}

/// Returns the time for which a response asks the client to pause because of a quota (KIP-219). Works for all APIs.
/// Returns `None` if there is no pause, the version has no such field, or the body is invalid.
pub fn throttle_time(key: i16, version: i16, body: &Bytes) -> Option<Duration> {
    let find = |response: ResponseKind| response.message().find_number("throttle_time_ms", version);
    let millis = match find(ResponseKind::blank(ApiKey::try_from(key).ok()?))? {
        (0, _) => i32::from_be_bytes(*body.first_chunk()?).into(),
        _ => find(decode_response(key, version, body.clone()).ok()?)?.1,
    };
    u64::try_from(millis).ok().filter(|millis| *millis > 0).map(Duration::from_millis)
}

/// Replaces `throttle_time_ms` of a response with the result of `update`. Does nothing if the API has no such field.
pub fn update_throttle_time(response: &mut ResponseKind, update: &mut dyn FnMut(i32) -> i32) {
    response.message_mut().edit_field("throttle_time_ms", &mut |slot| {
        if let Slot::I32(millis) = slot {
            *millis = update(*millis);
        }
    });
}

/// Encodes a request with length field, header and body as a single piece.
pub fn encode_request(header: &RequestHeader, request: &RequestKind) -> Result<Frame, EncodeError> {
    let mut writer = Writer::with_capacity(SMALL_FRAME_BYTES, false);
    writer.i32(0);
    header.encode(&mut writer);
    let written = messages::write_message(request.message(), header.api_version, writer);
    framed(header.api_key, header.api_version, written)
}

/// Encodes the body of a request, for [`frame_request`].
pub fn encode_request_body(request: &RequestKind, version: i16) -> Result<Bytes, EncodeError> {
    let key = request_key(request);
    let writer = Writer::with_capacity(SMALL_FRAME_BYTES, header::is_flexible(key, version));
    match messages::write_message(request.message(), version, writer) {
        Ok(writer) => Ok(writer.into_vec().into()),
        Err(reason) => Err(EncodeError { key, version, reason }),
    }
}

/// Puts the length field and the header in front of the encoded body of a request.
pub fn frame_request(header: &RequestHeader, body: Bytes) -> Frame {
    let mut writer = Writer::new(false);
    writer.i32(0);
    header.encode(&mut writer);
    let mut head = writer.into_vec();
    frame::seal(&mut head, body.len());
    vec![head.into(), body]
}

/// Encodes a response with length field, header and body as a single piece.
pub fn encode_response(
    correlation_id: i32,
    key: i16,
    version: i16,
    response: &ResponseKind,
) -> Result<Frame, EncodeError> {
    let mut writer = Writer::with_capacity(SMALL_FRAME_BYTES, false);
    writer.i32(0);
    header::encode_response_header(key, version, correlation_id, &mut writer);
    writer.set_flexible(header::is_flexible(key, version));
    let written = messages::write_message(response.message(), version, writer);
    framed(key, version, written)
}

/// Returns the API key of a request.
pub fn request_key(request: &RequestKind) -> i16 {
    request.key() as i16
}

/// Initial buffer size. Sufficient for most heartbeats, joins and small metadata responses.
const SMALL_FRAME_BYTES: usize = 256;

fn form(key: i16, version: i16) -> Decoded<(ApiKey, bool)> {
    let row = api::row_of_version(key, version)?;
    let api = ApiKey::try_from(key).map_err(|()| DecodeError::Api { key })?;
    Ok((api, row.is_flexible(version)))
}

fn framed(key: i16, version: i16, written: Result<Writer, String>) -> Result<Frame, EncodeError> {
    let mut bytes = written.map_err(|reason| EncodeError { key, version, reason })?.into_vec();
    frame::seal(&mut bytes, 0);
    Ok(vec![bytes.into()])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(key: i16, version: i16, body: &[u8]) -> Decoded<RequestKind> {
        decode_request(key, version, Bytes::copy_from_slice(body))
    }

    fn response(key: i16, version: i16, body: &[u8]) -> Decoded<ResponseKind> {
        decode_response(key, version, Bytes::copy_from_slice(body))
    }

    #[test]
    fn array_count_above_the_remaining_bytes_is_rejected() {
        // DeleteGroups v0 with an array that claims to contain 2^31 - 1 strings.
        let claimed = i64::from(i32::MAX);
        let refused = Err(DecodeError::Length { at: 4, claimed, remaining: 3 });
        assert_eq!(request(42, 0, &[0x7f, 0xff, 0xff, 0xff, 0, 1, b'g']), refused);
    }

    #[test]
    fn array_that_needs_far_more_memory_than_bytes_is_rejected() {
        // DeleteGroups v2 with a million empty group ids. Each takes one byte in the message and 32 in memory.
        let count = 1_000_000;
        let mut body = Writer::new(true);
        body.long_len(Some(count));
        (0..count).for_each(|_| body.string(""));
        body.no_tags();
        let length = body.len();
        assert_eq!(request(42, 2, body.as_slice()), Err(DecodeError::Memory { at: 3, count, length }));
    }

    #[test]
    fn tagged_field_with_a_wrong_size_is_rejected() {
        // In ApiVersions v3, the field with tag 1 has eight bytes. Here its size is nine.
        let mut body = vec![0, 0, 1, 0, 0, 0, 0, 1, 1, 9];
        body.extend([0; 9]);
        assert_eq!(response(18, 3, &body), Err(DecodeError::Trailing { at: 18, count: 1 }));
    }

    #[test]
    fn unknown_tagged_fields_are_skipped() {
        // ListGroups v3 has no fields of its own.
        let plain = request(16, 3, &[0]);
        assert!(plain.is_ok());
        assert_eq!(request(16, 3, &[1, 99, 2, 7, 7]), plain);
    }

    #[test]
    fn null_is_read_only_where_the_version_allows_it() {
        // In Metadata requests, null requests all topics since version 1. Version 0 does not allow it.
        assert!(request(3, 1, &[0xff; 4]).is_ok());
        assert_eq!(request(3, 0, &[0xff; 4]), Err(DecodeError::Null { at: 4 }));
        // DeleteGroups: the list of groups is never null.
        assert_eq!(request(42, 0, &[0xff; 4]), Err(DecodeError::Null { at: 4 }));
    }

    #[test]
    fn throttle_time_is_found_at_any_position_of_a_response() {
        let millis = |key: ApiKey, version, body: &'static [u8]| {
            throttle_time(key as i16, version, &Bytes::from_static(body)).map(|time| time.as_millis())
        };
        assert_eq!(millis(ApiKey::Metadata, 9, &[0, 0, 0, 250]), Some(250));
        // Produce has it after the array of topics.
        assert_eq!(millis(ApiKey::Produce, 3, &[0, 0, 0, 0, 0, 0, 0, 250]), Some(250));
        assert_eq!(millis(ApiKey::Metadata, 2, &[0, 0, 0, 250]), None);
        assert_eq!(millis(ApiKey::DescribeQuorum, 2, &[0, 0, 0, 250]), None);
        assert_eq!(millis(ApiKey::Metadata, 9, &[0, 0, 0, 0]), None);
        assert_eq!(millis(ApiKey::Metadata, 9, &[1]), None);
    }

    #[test]
    fn unknown_version_is_rejected() {
        assert_eq!(request(18, 6, &[]), Err(DecodeError::Version { key: 18, version: 6 }));
        assert_eq!(response(0, 2, &[]), Err(DecodeError::Version { key: 0, version: 2 }));
        assert_eq!(response(4, 0, &[]), Err(DecodeError::Api { key: 4 }));
    }

    #[test]
    fn fields_that_a_version_lacks_are_an_encode_error() {
        let reason = |version, request| {
            let header =
                RequestHeader { api_key: 3, api_version: version, correlation_id: 1, client_id: None };
            encode_request(&header, &RequestKind::Metadata(request)).map_err(|error| error.reason)
        };
        let request = messages::MetadataRequest::default;
        assert!(reason(4, request().with_allow_auto_topic_creation(false)).is_ok());
        let refused = reason(3, request().with_allow_auto_topic_creation(false));
        assert_eq!(refused, Err("it has no allow_auto_topic_creation".to_owned()));
        assert_eq!(reason(0, request().with_topics(None)), Err("its topics cannot be null".to_owned()));
        let name = messages::TopicName(StrBytes::from_string("a".repeat(40_000)));
        let topic = messages::metadata_request::MetadataRequestTopic::default().with_name(Some(name));
        assert!(reason(1, request().with_topics(Some(vec![topic]))).is_err());
    }
}
