//! Headers of requests and responses.
//!
//! Request headers have two versions: v1 contains key, version, correlation id and client id; v2 adds tagged fields and
//! is used by flexible API versions (KIP-482). A response header contains the correlation id, and in its v1 also tagged
//! fields. The client id always has a length of two bytes. Kafka has not defined any tagged header field yet, so they
//! are skipped.

use crate::api::{self, ApiKey, ApiRow};
use crate::primitives::{DecodeError, Decoded, Reader, Writer};

/// Header of every request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestHeader {
    /// API key.
    pub api_key: i16,
    /// API version. It is not checked, so it may be unsupported.
    pub api_version: i16,
    /// Number chosen by the sender. The response contains the same number.
    pub correlation_id: i32,
    /// Client id.
    pub client_id: Option<String>,
}

impl RequestHeader {
    /// Decodes a header at the start of a frame. Also returns its size in bytes.
    ///
    /// Fails with [`DecodeError::Api`] for an unknown API key, or with another error if the frame is malformed. An
    /// unsupported version is not an error here, because ApiVersions requests must be answered even then (KIP-511).
    pub fn decode(frame: &[u8]) -> Decoded<(Self, usize)> {
        let mut reader = Reader::new(frame, false);
        let api_key = reader.i16()?;
        let api_version = reader.i16()?;
        let correlation_id = reader.i32()?;
        let row = api::row(api_key).ok_or(DecodeError::Api { key: api_key })?;
        let client_id = reader.plain_nullable_string()?.map(str::to_owned);
        reader.set_flexible(row.is_flexible(api_version));
        reader.skip_tags()?;
        Ok((Self { api_key, api_version, correlation_id, client_id }, reader.position()))
    }

    /// Encodes the header in the version that the API version needs.
    pub fn encode(&self, writer: &mut Writer) {
        writer.i16(self.api_key);
        writer.i16(self.api_version);
        writer.i32(self.correlation_id);
        writer.plain_nullable_string(self.client_id.as_deref());
        writer.set_flexible(is_flexible(self.api_key, self.api_version));
        writer.no_tags();
    }
}

/// Decodes a response header. Returns the correlation id and the size of the header in bytes.
pub fn decode_response_header(key: i16, version: i16, frame: &[u8]) -> Decoded<(i32, usize)> {
    let mut reader = Reader::new(frame, has_response_tags(key, version));
    let correlation_id = reader.i32()?;
    reader.skip_tags()?;
    Ok((correlation_id, reader.position()))
}

/// Encodes a response header.
pub fn encode_response_header(key: i16, version: i16, correlation_id: i32, writer: &mut Writer) {
    writer.set_flexible(has_response_tags(key, version));
    writer.i32(correlation_id);
    writer.no_tags();
}

/// Returns true if the API version uses compact lengths and tagged fields. False for an unknown key.
pub fn is_flexible(key: i16, version: i16) -> bool {
    api::row(key).is_some_and(|row: &ApiRow| row.is_flexible(version))
}

fn has_response_tags(key: i16, version: i16) -> bool {
    // The response header of ApiVersions is never flexible, so that a client can read the response even if the broker
    // does not support the request's version (KIP-511).
    key != ApiKey::ApiVersions as i16 && is_flexible(key, version)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header(api_key: i16, api_version: i16, client_id: Option<&str>) -> RequestHeader {
        RequestHeader { api_key, api_version, correlation_id: 7, client_id: client_id.map(str::to_owned) }
    }

    #[test]
    fn request_header_reads_back_in_both_versions() {
        for (header, length) in [
            (header(18, 0, Some("kr")), 12),
            (header(18, 3, Some("kr")), 13),
            (header(18, 99, None), 11),
            (header(17, 1, None), 10),
        ] {
            let mut writer = Writer::new(false);
            header.encode(&mut writer);
            writer.raw(b"body");
            assert_eq!(RequestHeader::decode(writer.as_slice()), Ok((header, length)));
        }
    }

    #[test]
    fn unknown_tags_of_a_header_are_skipped() {
        let frame = [0, 18, 0, 3, 0, 0, 0, 7, 0xff, 0xff, 1, 5, 2, 9, 9];
        assert_eq!(RequestHeader::decode(&frame), Ok((header(18, 3, None), frame.len())));
    }

    #[test]
    fn unknown_api_is_refused() {
        assert_eq!(
            RequestHeader::decode(&[0, 99, 0, 0, 0, 0, 0, 1, 0, 0]),
            Err(DecodeError::Api { key: 99 })
        );
    }

    #[test]
    fn api_versions_response_header_has_no_tags() {
        for (key, version, length) in [(18, 4, 4), (3, 12, 5), (3, 8, 4)] {
            let mut writer = Writer::new(false);
            encode_response_header(key, version, 7, &mut writer);
            assert_eq!(writer.len(), length);
            assert_eq!(decode_response_header(key, version, writer.as_slice()), Ok((7, length)));
        }
    }
}
