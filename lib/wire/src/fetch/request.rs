//! The Fetch request.

use bytes::Bytes;

use super::{FIRST_BY_ID, KEY};
use crate::api;
use crate::frame::{Frame, FrameBuilder};
use crate::header::RequestHeader;
use crate::ids::{BrokerEpoch, DirectoryId, LeaderEpoch, NodeId, Offset, PartitionId};
use crate::message::{EncodeError, StrBytes};
use crate::primitives::{DecodeError, Decoded, Reader, Tags, Writer};
use crate::text::shared_text;
use crate::topic_ref::TopicRef;

/// Request for record batches. Fields that the version does not have are left out.
#[derive(Clone, Debug, PartialEq)]
pub struct FetchRequest {
    /// Id of the sender's cluster. Only replicas of the metadata quorum send it.
    pub cluster_id: Option<StrBytes>,
    /// Replica that fetches; `None` for a consumer.
    pub replica: Option<FetchReplica>,
    /// Maximum time in milliseconds to wait for `min_bytes`.
    pub max_wait_ms: i32,
    /// Minimum number of bytes. The response is delayed until so many are available.
    pub min_bytes: i32,
    /// Maximum size of the records in bytes. At least one batch is always returned.
    pub max_bytes: i32,
    /// Visibility of transactional records.
    pub isolation_level: IsolationLevel,
    /// Id of the fetch session; 0 for none (since version 7, KIP-227).
    pub session_id: i32,
    /// Epoch in the session. 0 starts a session; -1 ends it, or fetches without one (since version 7).
    pub session_epoch: i32,
    /// Topics to fetch. In a session, only those that changed.
    pub topics: Vec<FetchTopic>,
    /// Partitions to remove from the session (since version 7).
    pub forgotten: Vec<ForgottenTopic>,
    /// Rack of a consumer that prefers to read from a close replica; otherwise empty (since version 11, KIP-392).
    pub rack: StrBytes,
}

/// Replica that sends a [`FetchRequest`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FetchReplica {
    /// Id of the broker or voter.
    pub id: NodeId,
    /// Epoch of the broker (since version 15, KIP-903).
    pub epoch: Option<BrokerEpoch>,
}

/// Visibility of transactional records for a consumer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum IsolationLevel {
    /// All records below the high watermark.
    #[default]
    ReadUncommitted,
    /// All records below the last stable offset, with a list of the aborted transactions.
    ReadCommitted,
}

/// A topic of a [`FetchRequest`].
#[derive(Clone, Debug, PartialEq)]
pub struct FetchTopic {
    /// Name up to version 12, id since version 13.
    pub topic: TopicRef,
    /// Partitions in the sender's order.
    pub partitions: Vec<FetchPartition>,
}

/// A partition of a [`FetchRequest`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FetchPartition {
    /// Index of the partition.
    pub index: PartitionId,
    /// Leader epoch known to the sender (since version 9, KIP-320).
    pub current_leader_epoch: Option<LeaderEpoch>,
    /// First offset to return. May be negative, which is out of range.
    pub fetch_offset: Offset,
    /// Epoch of the sender's last record (since version 12, KIP-595).
    pub last_fetched_epoch: Option<LeaderEpoch>,
    /// Log start offset of a follower (since version 5).
    pub log_start_offset: Option<Offset>,
    /// Maximum number of bytes from this partition. The first batch of the response is returned even if it is larger.
    pub max_bytes: i32,
    /// Directory of a replica of the metadata quorum (since version 17, KIP-853).
    pub replica_directory: Option<DirectoryId>,
    /// High watermark known to the sender. A newer one completes a waiting fetch (since version 18, KIP-1166).
    pub high_watermark: Option<Offset>,
}

/// Topic whose partitions are removed from a fetch session.
#[derive(Clone, Debug, PartialEq)]
pub struct ForgottenTopic {
    /// Name up to version 12, id since version 13.
    pub topic: TopicRef,
    /// Partitions to remove.
    pub partitions: Vec<PartitionId>,
}

impl Default for FetchRequest {
    /// Returns a request of a consumer without a session, without topics, and without limits or waiting time.
    fn default() -> Self {
        Self {
            cluster_id: None,
            replica: None,
            max_wait_ms: 0,
            min_bytes: 0,
            max_bytes: i32::MAX,
            isolation_level: IsolationLevel::default(),
            session_id: 0,
            session_epoch: -1,
            topics: Vec::new(),
            forgotten: Vec::new(),
            rack: StrBytes::new(),
        }
    }
}

impl FetchRequest {
    /// Decodes the body of a request. Bytes after its end are ignored, as in Kafka.
    pub fn decode(version: i16, body: &Bytes) -> Decoded<Self> {
        let row = api::row_of_version(KEY, version)?;
        let mut reader = Reader::new(body, row.is_flexible(version));
        let reader = &mut reader;

        let mut request = Self::default();
        // Since version 15, the replica is in tagged field 1 (KIP-903).
        if version < 15 {
            request.replica = NodeId::from_wire(reader.i32()?).map(|id| FetchReplica { id, epoch: None });
        }
        request.max_wait_ms = reader.i32()?;
        request.min_bytes = reader.i32()?;
        request.max_bytes = reader.i32()?;
        request.isolation_level = IsolationLevel::decode(reader)?;
        if version >= 7 {
            request.session_id = reader.i32()?;
            request.session_epoch = reader.i32()?;
        }

        request.topics = reader.array(|reader| FetchTopic::decode(version, body, reader))?;
        if version >= 7 {
            request.forgotten = reader.array(|reader| ForgottenTopic::decode(version, body, reader))?;
        }
        if version >= 11 {
            request.rack = shared_text(body, reader.string()?);
        }

        reader.tags(|tag, field| {
            match tag {
                0 => request.cluster_id = field.nullable_string()?.map(|id| shared_text(body, id)),
                1 if version >= 15 => request.replica = FetchReplica::decode(field)?,
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(request)
    }

    /// Encodes the request in the version of the header.
    ///
    /// Fails if a topic has a name where the version needs an id, or the reverse.
    pub fn encode(&self, header: &RequestHeader) -> Result<Frame, EncodeError> {
        let version = header.api_version;
        let mut builder = FrameBuilder::new(256);
        let writer = &mut builder.head;
        header.encode(writer);

        // Since version 15, the replica is in a tagged field (KIP-903).
        if version < 15 {
            writer.i32(NodeId::to_wire(self.replica.map(|replica| replica.id)));
        }
        writer.i32(self.max_wait_ms);
        writer.i32(self.min_bytes);
        writer.i32(self.max_bytes);
        writer.i8(self.isolation_level as i8);
        if version >= 7 {
            writer.i32(self.session_id);
            writer.i32(self.session_epoch);
        }

        writer.long_len(Some(self.topics.len()));
        for topic in &self.topics {
            topic.topic.encode(version >= FIRST_BY_ID, (KEY, version), writer)?;
            writer.array(&topic.partitions, |writer, partition| partition.encode(version, writer));
            writer.no_tags();
        }
        if version >= 7 {
            writer.long_len(Some(self.forgotten.len()));
            for topic in &self.forgotten {
                topic.topic.encode(version >= FIRST_BY_ID, (KEY, version), writer)?;
                writer.array(&topic.partitions, |writer, partition| writer.i32(partition.0));
                writer.no_tags();
            }
        }

        if version >= 11 {
            writer.string(&self.rack);
        }
        writer.tags(self.tags(version));
        Ok(builder.finish())
    }

    fn tags(&self, version: i16) -> Tags {
        let mut tags = Tags::default();
        tags.add_if(self.cluster_id.is_some(), 0, |field| field.nullable_string(self.cluster_id.as_deref()));
        if let Some(replica) = self.replica
            && version >= 15
        {
            tags.add(1, |field| replica.encode(field));
        }
        tags
    }
}

impl FetchReplica {
    fn decode(reader: &mut Reader<'_>) -> Decoded<Option<Self>> {
        let id = NodeId::from_wire(reader.i32()?);
        let epoch = BrokerEpoch::from_wire(reader.i64()?);
        reader.skip_tags()?;
        Ok(id.map(|id| Self { id, epoch }))
    }

    fn encode(self, writer: &mut Writer) {
        writer.i32(self.id.0);
        writer.i64(BrokerEpoch::to_wire(self.epoch));
        writer.no_tags();
    }
}

impl IsolationLevel {
    fn decode(reader: &mut Reader<'_>) -> Decoded<Self> {
        match reader.i8()? {
            0 => Ok(Self::ReadUncommitted),
            1 => Ok(Self::ReadCommitted),
            value => Err(DecodeError::Value {
                at: reader.position(),
                what: "isolation level",
                value: i64::from(value),
            }),
        }
    }
}

impl FetchTopic {
    fn decode(version: i16, frame: &Bytes, reader: &mut Reader<'_>) -> Decoded<Self> {
        let topic = TopicRef::decode(version >= FIRST_BY_ID, frame, reader)?;
        let partitions = reader.array(|reader| FetchPartition::decode(version, reader))?;
        reader.skip_tags()?;
        Ok(Self { topic, partitions })
    }
}

impl FetchPartition {
    fn decode(version: i16, reader: &mut Reader<'_>) -> Decoded<Self> {
        let mut partition = Self { index: PartitionId(reader.i32()?), ..Self::default() };
        if version >= 9 {
            partition.current_leader_epoch = LeaderEpoch::from_wire(reader.i32()?);
        }
        partition.fetch_offset = Offset(reader.i64()?);
        if version >= 12 {
            partition.last_fetched_epoch = LeaderEpoch::from_wire(reader.i32()?);
        }
        if version >= 5 {
            partition.log_start_offset = Offset::from_wire(reader.i64()?);
        }
        partition.max_bytes = reader.i32()?;
        reader.tags(|tag, field| {
            match tag {
                0 if version >= 17 => {
                    partition.replica_directory =
                        Some(DirectoryId(field.uuid()?)).filter(|id| !id.0.is_nil());
                }
                1 if version >= 18 => {
                    partition.high_watermark =
                        Some(Offset(field.i64()?)).filter(|hw| *hw != UNKNOWN_HIGH_WATERMARK);
                }
                _ => return Ok(false),
            }
            Ok(true)
        })?;
        Ok(partition)
    }

    fn encode(&self, version: i16, writer: &mut Writer) {
        writer.i32(self.index.0);
        if version >= 9 {
            writer.i32(LeaderEpoch::to_wire(self.current_leader_epoch));
        }
        writer.i64(self.fetch_offset.0);
        if version >= 12 {
            writer.i32(LeaderEpoch::to_wire(self.last_fetched_epoch));
        }
        if version >= 5 {
            writer.i64(Offset::to_wire(self.log_start_offset));
        }
        writer.i32(self.max_bytes);
        let mut tags = Tags::default();
        if let Some(directory) = self.replica_directory
            && version >= 17
        {
            tags.add(0, |field| field.uuid(directory.0));
        }
        if let Some(high_watermark) = self.high_watermark
            && version >= 18
        {
            tags.add(1, |field| field.i64(high_watermark.0));
        }
        writer.tags(tags);
    }
}

/// Value that senders use if they do not wait for a new high watermark.
const UNKNOWN_HIGH_WATERMARK: Offset = Offset(i64::MAX);

impl ForgottenTopic {
    fn decode(version: i16, frame: &Bytes, reader: &mut Reader<'_>) -> Decoded<Self> {
        let topic = TopicRef::decode(version >= FIRST_BY_ID, frame, reader)?;
        let partitions = reader.array(|reader| Ok(PartitionId(reader.i32()?)))?;
        reader.skip_tags()?;
        Ok(Self { topic, partitions })
    }
}
