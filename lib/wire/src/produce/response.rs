//! The Produce response.

use bytes::Bytes;

use super::{FIRST_BY_ID, KEY};
use crate::api;
use crate::error_code::ErrorCode;
use crate::frame::{Frame, FrameBuilder};
use crate::header;
use crate::ids::{Offset, PartitionId};
use crate::leader_hint::{CurrentLeader, NodeEndpoint};
use crate::message::{EncodeError, StrBytes};
use crate::primitives::{Decoded, Reader, Tags, Writer};
use crate::text::shared_text;
use crate::topic_ref::TopicRef;

/// Result of a Produce request.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ProduceResponse {
    /// Topics, identified in the same way as in the request.
    pub topics: Vec<ProduceTopicResponse>,
    /// Throttle time in milliseconds because of a quota.
    pub throttle_time_ms: i32,
    /// Addresses of the leaders in this response (since version 10).
    pub node_endpoints: Vec<NodeEndpoint>,
}

/// A topic of a [`ProduceResponse`].
#[derive(Clone, Debug, PartialEq)]
pub struct ProduceTopicResponse {
    /// Name up to version 12, id since version 13.
    pub topic: TopicRef,
    /// Partitions of the request.
    pub partitions: Vec<ProducePartitionResponse>,
}

/// Result for a partition of a [`ProduceResponse`]. Fields that the version does not have are left out.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ProducePartitionResponse {
    /// Index of the partition.
    pub index: PartitionId,
    /// Error of the partition, or success.
    pub error: ErrorCode,
    /// Offset of the first record; `None` if nothing was appended.
    pub base_offset: Option<Offset>,
    /// Time of the append in milliseconds since 1970. Present only with `message.timestamp.type=LogAppendTime`.
    pub log_append_time_ms: Option<i64>,
    /// Log start offset (since version 5).
    pub log_start_offset: Option<Offset>,
    /// Records that caused the batch to be rejected (since version 8, KIP-467).
    pub record_errors: Vec<RecordError>,
    /// Description of the error (since version 8).
    pub error_message: Option<StrBytes>,
    /// Current leader, if it is another node (since version 10).
    pub current_leader: CurrentLeader,
}

/// Invalid record of a rejected batch.
#[derive(Clone, Debug, PartialEq)]
pub struct RecordError {
    /// Index of the record in the batch, starting at 0.
    pub batch_index: i32,
    /// Description of the error.
    pub message: Option<StrBytes>,
}

impl ProduceResponse {
    /// Encodes the response.
    ///
    /// Fails if a topic has a name where the version needs an id, or the reverse.
    pub fn encode(&self, correlation_id: i32, version: i16) -> Result<Frame, EncodeError> {
        let mut builder = FrameBuilder::new(256);
        header::encode_response_header(KEY, version, correlation_id, &mut builder.head);
        let writer = &mut builder.head;
        writer.set_flexible(header::is_flexible(KEY, version));
        writer.long_len(Some(self.topics.len()));
        for topic in &self.topics {
            topic.topic.encode(version >= FIRST_BY_ID, (KEY, version), writer)?;
            writer.array(&topic.partitions, |writer, partition| partition.encode(version, writer));
            writer.no_tags();
        }
        writer.i32(self.throttle_time_ms);
        let mut tags = Tags::default();
        if version >= 10 {
            NodeEndpoint::add_all_to(&self.node_endpoints, &mut tags, 0);
        }
        writer.tags(tags);
        Ok(builder.finish())
    }

    /// Decodes the body of a response. Bytes after its end are an error.
    pub fn decode(version: i16, body: &Bytes) -> Decoded<Self> {
        let row = api::row_of_version(KEY, version)?;
        let mut reader = Reader::new(body, row.is_flexible(version));
        let topics = reader.array(|reader| {
            let topic = TopicRef::decode(version >= FIRST_BY_ID, body, reader)?;
            let partitions =
                reader.array(|reader| ProducePartitionResponse::decode(version, body, reader))?;
            reader.skip_tags()?;
            Ok(ProduceTopicResponse { topic, partitions })
        })?;
        let throttle_time_ms = reader.i32()?;
        let mut node_endpoints = Vec::new();
        reader.tags(|tag, field| {
            if tag != 0 || version < 10 {
                return Ok(false);
            }
            node_endpoints = NodeEndpoint::decode_all(body, field)?;
            Ok(true)
        })?;
        reader.finish()?;
        Ok(Self { topics, throttle_time_ms, node_endpoints })
    }
}

impl ProducePartitionResponse {
    fn encode(&self, version: i16, writer: &mut Writer) {
        writer.i32(self.index.0);
        writer.i16(self.error.0);
        writer.i64(Offset::to_wire(self.base_offset));
        writer.i64(self.log_append_time_ms.unwrap_or(-1));
        if version >= 5 {
            writer.i64(Offset::to_wire(self.log_start_offset));
        }
        if version >= 8 {
            writer.array(&self.record_errors, |writer, error| {
                writer.i32(error.batch_index);
                writer.nullable_string(error.message.as_deref());
                writer.no_tags();
            });
            writer.nullable_string(self.error_message.as_deref());
        }
        let mut tags = Tags::default();
        if version >= 10 {
            self.current_leader.add_to(&mut tags, 0);
        }
        writer.tags(tags);
    }

    fn decode(version: i16, frame: &Bytes, reader: &mut Reader<'_>) -> Decoded<Self> {
        let mut partition = Self {
            index: PartitionId(reader.i32()?),
            error: ErrorCode(reader.i16()?),
            base_offset: Offset::from_wire(reader.i64()?),
            log_append_time_ms: Some(reader.i64()?).filter(|time| *time >= 0),
            ..Self::default()
        };
        if version >= 5 {
            partition.log_start_offset = Offset::from_wire(reader.i64()?);
        }
        if version >= 8 {
            partition.record_errors = reader.array(|reader| {
                let batch_index = reader.i32()?;
                let message = reader.nullable_string()?.map(|text| shared_text(frame, text));
                reader.skip_tags()?;
                Ok(RecordError { batch_index, message })
            })?;
            partition.error_message = reader.nullable_string()?.map(|text| shared_text(frame, text));
        }
        reader.tags(|tag, field| {
            if tag != 0 || version < 10 {
                return Ok(false);
            }
            partition.current_leader = CurrentLeader::decode(field)?;
            Ok(true)
        })?;
        Ok(partition)
    }
}
