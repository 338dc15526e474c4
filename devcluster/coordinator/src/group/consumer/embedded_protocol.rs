//! Subscriptions and assignments that consumers of the classic protocol embed in JoinGroup and SyncGroup. Kafka:
//! `ConsumerProtocolSubscription`, `ConsumerProtocolAssignment`.

use bytes::Bytes;
use kr_maps::CollectMap;
use kr_wire::ids::PartitionId;
use kr_wire::primitives::{Decoded, Reader, Writer};

use super::member::Partitions;
use crate::group::cluster_metadata::ClusterMetadata;

/// First version with the owned partitions.
const OWNED_FROM: i16 = 1;
/// First version with the generation of the owned partitions.
const GENERATION_FROM: i16 = 2;
/// First version with the rack of the member. Also the latest version that is written.
const RACK_FROM: i16 = 3;

/// Subscription of a classic consumer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Subscription {
    pub(crate) version: i16,
    pub(crate) topics: Vec<String>,
    pub(crate) owned: Vec<TopicPartitions>,
    pub(crate) rack: Option<String>,
}

/// Partitions of a topic, identified by its name.
pub(super) type TopicPartitions = (String, Vec<i32>);

/// Assignment of a classic consumer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct EmbeddedAssignment {
    pub(crate) partitions: Vec<TopicPartitions>,
    /// `true` if a custom assignor added its own data.
    pub(crate) has_user_data: bool,
}

/// Parses a subscription. Later versions only add fields, so they are parsed like the latest known one.
pub(crate) fn read_subscription(bytes: &[u8]) -> Decoded<Subscription> {
    let mut reader = Reader::new(bytes, false);
    let version = reader.i16()?;
    let topics = reader.array(|reader| reader.string().map(str::to_owned))?;
    reader.nullable_bytes()?;
    let owned = if version >= OWNED_FROM { read_partitions(&mut reader)? } else { Vec::new() };
    if version >= GENERATION_FROM {
        reader.i32()?;
    }
    let rack = if version >= RACK_FROM { reader.nullable_string()?.map(str::to_owned) } else { None };
    Ok(Subscription { version, topics, owned, rack: rack.filter(|rack| !rack.is_empty()) })
}

/// Parses an assignment. Empty input means that the member has no assignment yet.
pub(crate) fn read_assignment(bytes: &[u8]) -> Decoded<EmbeddedAssignment> {
    if bytes.is_empty() {
        return Ok(EmbeddedAssignment::default());
    }
    let mut reader = Reader::new(bytes, false);
    reader.i16()?;
    let partitions = read_partitions(&mut reader)?;
    let has_user_data = reader.nullable_bytes()?.is_some_and(|data| !data.is_empty());
    Ok(EmbeddedAssignment { partitions, has_user_data })
}

/// Encodes an assignment in the version of the member's subscription. Deleted topics are omitted.
pub(crate) fn write_assignment(partitions: &Partitions, version: i16, cluster: &ClusterMetadata) -> Bytes {
    let topics: Vec<(&str, Vec<i32>)> = partitions
        .iter()
        .filter_map(|(id, partitions)| {
            let indexes = partitions.iter().map(|partition| partition.0).collect();
            Some((&*cluster.topic_by_id(*id)?.name, indexes))
        })
        .collect();
    let mut writer = Writer::new(false);
    writer.i16(version.clamp(0, RACK_FROM));
    writer.array(&topics, |writer, (topic, partitions)| {
        writer.string(topic);
        writer.array(partitions, |writer, partition| writer.i32(*partition));
    });
    writer.nullable_bytes(None);
    writer.into_vec().into()
}

/// Converts topic names to topic ids. Deleted topics are omitted.
pub(crate) fn by_id(topics: &[TopicPartitions], cluster: &ClusterMetadata) -> Partitions {
    let topic = |(name, partitions): &TopicPartitions| {
        let partitions = partitions.iter().copied().map(PartitionId).collect();
        Some((cluster.topic(name)?.id, partitions))
    };
    topics.iter().filter_map(topic).collect_map()
}

fn read_partitions(reader: &mut Reader<'_>) -> Decoded<Vec<TopicPartitions>> {
    reader.array(|reader| Ok((reader.string()?.to_owned(), reader.array(Reader::i32)?)))
}
