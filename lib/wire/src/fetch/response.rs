//! The Fetch response.

use bytes::Bytes;

use super::{FIRST_BY_ID, KEY};
use crate::api;
use crate::error_code::ErrorCode;
use crate::frame::{self, Frame, FrameBuilder, Piece, SharedPieces};
use crate::header;
use crate::ids::{LeaderEpoch, NodeId, Offset, PartitionId, ProducerId};
use crate::leader_hint::{CurrentLeader, NodeEndpoint};
use crate::message::EncodeError;
use crate::primitives::{Decoded, Reader, Tags};
use crate::topic_ref::TopicRef;

/// Response with record batches of several partitions. Fields that the version does not have are left out.
#[derive(Clone, Debug, PartialEq)]
pub struct FetchResponse<P = Bytes> {
    /// Throttle time in milliseconds because of a quota.
    pub throttle_time_ms: i32,
    /// Error of the session or of the whole request (since version 7).
    pub error: ErrorCode,
    /// Id of the fetch session; 0 for none (since version 7).
    pub session_id: i32,
    /// Topics. In a session, only those with new data.
    pub topics: Vec<FetchTopicResponse<P>>,
    /// Addresses of the leaders in this response (since version 16).
    pub node_endpoints: Vec<NodeEndpoint>,
}

/// A topic of a [`FetchResponse`].
#[derive(Clone, Debug, PartialEq)]
pub struct FetchTopicResponse<P = Bytes> {
    /// Name up to version 12, id since version 13.
    pub topic: TopicRef,
    /// Partitions of the topic.
    pub partitions: Vec<FetchPartitionResponse<P>>,
}

/// A partition of a [`FetchResponse`].
#[derive(Clone, Debug, PartialEq)]
pub struct FetchPartitionResponse<P = Bytes> {
    /// Index of the partition.
    pub index: PartitionId,
    /// Error of the partition, or success.
    pub error: ErrorCode,
    /// High watermark, if known.
    pub high_watermark: Option<Offset>,
    /// Last stable offset, if known.
    pub last_stable_offset: Option<Offset>,
    /// Log start offset (since version 5).
    pub log_start_offset: Option<Offset>,
    /// Point where the logs of the sender and the leader diverge (since version 12, KIP-595).
    pub diverging_epoch: Option<EpochEndOffset>,
    /// Current leader if it is another node; in the metadata quorum always present (since version 12).
    pub current_leader: CurrentLeader,
    /// Snapshot to load first, because the log starts later (since version 12, KIP-630).
    pub snapshot_id: Option<SnapshotId>,
    /// Aborted transactions in the records. Present only for `read_committed` requests.
    pub aborted_transactions: Option<Vec<AbortedTransaction>>,
    /// Replica that the consumer should read from instead (since version 11, KIP-392).
    pub preferred_read_replica: Option<NodeId>,
    /// Record batches, shared with the log or with the frame.
    pub records: Option<P>,
}

/// End of a leader epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EpochEndOffset {
    /// Leader epoch.
    pub epoch: LeaderEpoch,
    /// Offset after the last record of the epoch.
    pub end_offset: Offset,
}

/// Id of a snapshot of the metadata log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotId {
    /// Offset after the last record that the snapshot covers.
    pub end_offset: Offset,
    /// Epoch of that last record.
    pub epoch: LeaderEpoch,
}

/// Aborted transaction. The consumer must skip its records, from `first_offset` to the abort marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AbortedTransaction {
    /// Id of the producer.
    pub producer_id: ProducerId,
    /// Offset of the first record of the transaction.
    pub first_offset: Offset,
}

impl<P> Default for FetchResponse<P> {
    fn default() -> Self {
        Self {
            throttle_time_ms: 0,
            error: ErrorCode::NONE,
            session_id: 0,
            topics: Vec::new(),
            node_endpoints: Vec::new(),
        }
    }
}

impl<P> Default for FetchPartitionResponse<P> {
    fn default() -> Self {
        Self {
            index: PartitionId::default(),
            error: ErrorCode::NONE,
            high_watermark: None,
            last_stable_offset: None,
            log_start_offset: None,
            diverging_epoch: None,
            current_leader: CurrentLeader::default(),
            snapshot_id: None,
            aborted_transactions: None,
            preferred_read_replica: None,
            records: None,
        }
    }
}

impl<P: Piece> FetchResponse<P> {
    /// Encodes the response. Large record batches are shared, not copied.
    ///
    /// Fails if a topic has a name where the version needs an id, or the reverse.
    pub fn encode(&self, correlation_id: i32, version: i16) -> Result<Frame<P>, EncodeError> {
        let mut builder = FrameBuilder::new(512);
        header::encode_response_header(KEY, version, correlation_id, &mut builder.head);
        builder.head.set_flexible(header::is_flexible(KEY, version));
        builder.head.i32(self.throttle_time_ms);
        if version >= 7 {
            builder.head.i16(self.error.0);
            builder.head.i32(self.session_id);
        }
        builder.head.long_len(Some(self.topics.len()));
        for topic in &self.topics {
            topic.topic.encode(version >= FIRST_BY_ID, (KEY, version), &mut builder.head)?;
            builder.head.long_len(Some(topic.partitions.len()));
            for partition in &topic.partitions {
                partition.encode(version, &mut builder);
            }
            builder.head.no_tags();
        }
        let mut tags = Tags::default();
        if version >= 16 {
            NodeEndpoint::add_all_to(&self.node_endpoints, &mut tags, 0);
        }
        builder.head.tags(tags);
        Ok(builder.finish())
    }
}

impl FetchResponse {
    /// Decodes the body of a response. Bytes after its end are an error.
    pub fn decode(version: i16, body: &Bytes) -> Decoded<Self> {
        Self::decode_with(version, body, &mut SharedPieces::default())
    }

    /// Like [`FetchResponse::decode`], for a body in pieces. If they are those of [`FetchResponse::encode`], large
    /// record batches are not copied.
    pub fn decode_pieces(version: i16, body: &[Bytes]) -> Decoded<Self> {
        if body.len() > 1 {
            let (head, mut shared) = SharedPieces::separate(body);
            if let Ok(response) = Self::decode_with(version, &head, &mut shared)
                && shared.is_empty()
            {
                return Ok(response);
            }
        }
        Self::decode(version, &frame::join(body))
    }

    fn decode_with(version: i16, body: &Bytes, shared: &mut SharedPieces) -> Decoded<Self> {
        let row = api::row_of_version(KEY, version)?;
        let mut reader = Reader::new(body, row.is_flexible(version));
        let mut response = Self { throttle_time_ms: reader.i32()?, ..Self::default() };
        if version >= 7 {
            response.error = ErrorCode(reader.i16()?);
            response.session_id = reader.i32()?;
        }
        response.topics = reader.array(|reader| {
            let topic = TopicRef::decode(version >= FIRST_BY_ID, body, reader)?;
            let partitions =
                reader.array(|reader| FetchPartitionResponse::decode(version, body, shared, reader))?;
            reader.skip_tags()?;
            Ok(FetchTopicResponse { topic, partitions })
        })?;
        reader.tags(|tag, field| {
            if tag != 0 || version < 16 {
                return Ok(false);
            }
            response.node_endpoints = NodeEndpoint::decode_all(body, field)?;
            Ok(true)
        })?;
        reader.finish()?;
        Ok(response)
    }
}

impl<P: Piece> FetchPartitionResponse<P> {
    fn encode(&self, version: i16, builder: &mut FrameBuilder<P>) {
        let writer = &mut builder.head;
        writer.i32(self.index.0);
        writer.i16(self.error.0);
        writer.i64(Offset::to_wire(self.high_watermark));
        writer.i64(Offset::to_wire(self.last_stable_offset));
        if version >= 5 {
            writer.i64(Offset::to_wire(self.log_start_offset));
        }
        writer.nullable_array(self.aborted_transactions.as_deref(), |writer, aborted| {
            writer.i64(aborted.producer_id.0);
            writer.i64(aborted.first_offset.0);
            writer.no_tags();
        });
        if version >= 11 {
            writer.i32(NodeId::to_wire(self.preferred_read_replica));
        }
        builder.nullable_bytes(self.records.as_ref());
        builder.head.tags(self.tags());
    }

    fn tags(&self) -> Tags {
        let mut tags = Tags::default();
        if let Some(diverging) = self.diverging_epoch {
            tags.add(0, |field| {
                field.i32(diverging.epoch.0);
                field.i64(diverging.end_offset.0);
                field.no_tags();
            });
        }
        self.current_leader.add_to(&mut tags, 1);
        if let Some(snapshot) = self.snapshot_id {
            tags.add(2, |field| {
                field.i64(snapshot.end_offset.0);
                field.i32(snapshot.epoch.0);
                field.no_tags();
            });
        }
        tags
    }
}

impl FetchPartitionResponse {
    /// Decodes one partition of a response. Its records are in `shared` or in `frame`, which `reader` must read from.
    fn decode(
        version: i16,
        frame: &Bytes,
        shared: &mut SharedPieces,
        reader: &mut Reader<'_>,
    ) -> Decoded<Self> {
        let mut partition = Self {
            index: PartitionId(reader.i32()?),
            error: ErrorCode(reader.i16()?),
            high_watermark: Offset::from_wire(reader.i64()?),
            last_stable_offset: Offset::from_wire(reader.i64()?),
            ..Self::default()
        };
        if version >= 5 {
            partition.log_start_offset = Offset::from_wire(reader.i64()?);
        }

        partition.aborted_transactions = reader.nullable_array(|reader| {
            let producer_id = ProducerId(reader.i64()?);
            let first_offset = Offset(reader.i64()?);
            reader.skip_tags()?;
            Ok(AbortedTransaction { producer_id, first_offset })
        })?;
        if version >= 11 {
            partition.preferred_read_replica = NodeId::from_wire(reader.i32()?);
        }
        partition.records = shared.nullable_bytes(frame, reader)?;

        reader.tags(|tag, field| {
            match tag {
                0 => partition.diverging_epoch = EpochEndOffset::decode(field)?,
                1 => partition.current_leader = CurrentLeader::decode(field)?,
                2 => partition.snapshot_id = SnapshotId::decode(field)?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(partition)
    }
}

impl EpochEndOffset {
    fn decode(reader: &mut Reader<'_>) -> Decoded<Option<Self>> {
        let epoch = LeaderEpoch::from_wire(reader.i32()?);
        let end_offset = Offset::from_wire(reader.i64()?);
        reader.skip_tags()?;
        Ok(epoch.zip(end_offset).map(|(epoch, end_offset)| Self { epoch, end_offset }))
    }
}

impl SnapshotId {
    fn decode(reader: &mut Reader<'_>) -> Decoded<Option<Self>> {
        let end_offset = Offset::from_wire(reader.i64()?);
        let epoch = LeaderEpoch::from_wire(reader.i32()?);
        reader.skip_tags()?;
        Ok(end_offset.zip(epoch).map(|(end_offset, epoch)| Self { end_offset, epoch }))
    }
}

#[cfg(test)]
mod tests {
    use bytes::Buf as _;

    use super::*;

    /// Returns a response with records of these sizes, and the pieces of its body.
    fn encoded(version: i16, sizes: &[usize]) -> (FetchResponse, Vec<Bytes>) {
        let partition = |size: &usize| FetchPartitionResponse {
            records: Some(Bytes::from(vec![*size as u8; *size])),
            ..FetchPartitionResponse::default()
        };
        let partitions = sizes.iter().map(partition).collect();
        let topics = vec![FetchTopicResponse { topic: TopicRef::Name("orders".into()), partitions }];
        let response = FetchResponse { topics, ..FetchResponse::default() };

        let mut pieces = response.encode(1, version).unwrap();
        pieces[0].advance(frame::LENGTH_BYTES);
        let (_, header_bytes) = header::decode_response_header(KEY, version, &pieces[0]).unwrap();
        pieces[0].advance(header_bytes);
        (response, pieces)
    }

    #[test]
    fn large_records_are_decoded_from_their_pieces_without_a_copy() {
        for version in [4, 12] {
            let (response, pieces) = encoded(version, &[600, 0, 7, 900]);

            let decoded = FetchResponse::decode_pieces(version, &pieces).unwrap();

            assert_eq!(decoded, response);
            let address =
                |index: usize| decoded.topics[0].partitions[index].records.as_ref().unwrap().as_ptr();
            assert_eq!([address(0), address(3)], [pieces[1].as_ptr(), pieces[3].as_ptr()]);
        }
    }

    #[test]
    fn result_does_not_depend_on_where_the_body_is_cut() {
        let (response, pieces) = encoded(12, &[3, 3]);
        let body = frame::join(&pieces);
        for first in 0..=body.len() {
            for second in first..=body.len() {
                let pieces = [body.slice(..first), body.slice(first..second), body.slice(second..)];
                assert_eq!(FetchResponse::decode_pieces(12, &pieces).unwrap(), response, "{first}, {second}");
            }
        }
        assert!(FetchResponse::decode_pieces(12, &[body, Bytes::from_static(b"surplus")]).is_err());
    }
}
