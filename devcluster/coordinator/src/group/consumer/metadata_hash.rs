//! Hash of the topics that a consumer group subscribes to (KIP-1101). When it changes, the group is rebalanced.
//!
//! The hash is stored in the record of the group, so it must equal the value that Kafka computes: XXH3 over the same
//! bytes (`Utils.computeTopicHash`, `Utils.computeGroupHash`).

use std::collections::BTreeSet;

use kr_metadata::image::Topic;
use twox_hash::XxHash3_64;

use crate::group::cluster_metadata::ClusterMetadata;

/// Version of the hash input, which is its first byte.
const TOPIC_FORM: u8 = 0;

/// Size that the hash input of most topics does not exceed.
const USUAL_TOPIC_BYTES: usize = 256;

/// Computes the hash of the subscribed topics that exist. Returns 0 if there are none.
pub(crate) fn metadata_hash(subscribed: &BTreeSet<&str>, cluster: &ClusterMetadata) -> i64 {
    let topics = subscribed.iter().filter_map(|name| cluster.topic(name));
    group_hash(topics.map(|topic| topic_hash(topic, cluster)))
}

/// Combines the hashes of topics, which are ordered by name.
fn group_hash(topic_hashes: impl Iterator<Item = i64>) -> i64 {
    let bytes: Vec<u8> = topic_hashes.flat_map(i64::to_le_bytes).collect();
    match bytes.is_empty() {
        true => 0,
        false => xxh3(&bytes),
    }
}

fn topic_hash(topic: &Topic, cluster: &ClusterMetadata) -> i64 {
    let mut bytes = Vec::with_capacity(USUAL_TOPIC_BYTES);
    bytes.push(TOPIC_FORM);
    let (high, low) = topic.id.0.as_u64_pair();
    bytes.extend(high.to_le_bytes());
    bytes.extend(low.to_le_bytes());
    put_string(&mut bytes, &topic.name);
    put_length(&mut bytes, topic.partitions.len());
    for (index, partition) in topic.partitions.values().enumerate() {
        put_length(&mut bytes, index);
        let mut racks: Vec<&str> = cluster.racks(partition).collect();
        racks.sort_unstable();
        for rack in racks {
            put_length(&mut bytes, rack.encode_utf16().count());
            put_string(&mut bytes, rack);
        }
    }
    xxh3(&bytes)
}

/// Appends a string as UTF-16 code units, followed by their number.
fn put_string(bytes: &mut Vec<u8>, text: &str) {
    bytes.extend(text.encode_utf16().flat_map(u16::to_le_bytes));
    put_length(bytes, text.encode_utf16().count());
}

fn put_length(bytes: &mut Vec<u8>, length: usize) {
    bytes.extend(i32::try_from(length).unwrap_or(i32::MAX).to_le_bytes());
}

fn xxh3(bytes: &[u8]) -> i64 {
    XxHash3_64::oneshot(bytes).cast_signed()
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{NodeId, PartitionId, TopicId, Uuid};
    use kr_wire::metadata_records::{MetadataRecord, PartitionRecord, RegisterBrokerRecord, TopicRecord};

    use super::*;

    /// Racks of the brokers 0, 1, ...
    const RACKS: [Option<&str>; 5] = [None, Some("a"), Some("b"), Some("c"), Some("rack-1")];

    /// Creates a cluster with one topic, whose partitions have these replicas.
    fn cluster(name: &str, partitions: &[&[i32]]) -> ClusterMetadata {
        let topic_id = TopicId(Uuid::from_u64_pair(0x0123_4567_89ab_cdef, 0x8edc_ba98_7654_3210));
        let mut records = vec![MetadataRecord::Topic(TopicRecord { name: name.to_owned(), topic_id })];
        for (broker_id, rack) in (0..).map(NodeId).zip(RACKS) {
            let broker =
                RegisterBrokerRecord { broker_id, rack: rack.map(str::to_owned), ..Default::default() };
            records.push(MetadataRecord::RegisterBroker(broker));
        }
        for (partition_id, replicas) in (0..).map(PartitionId).zip(partitions) {
            let replicas = replicas.iter().copied().map(NodeId).collect();
            let partition = PartitionRecord { topic_id, partition_id, replicas, ..Default::default() };
            records.push(MetadataRecord::Partition(partition));
        }
        ClusterMetadata::default().with_records(records)
    }

    fn hash_of(name: &str, partitions: &[&[i32]]) -> i64 {
        let cluster = cluster(name, partitions);
        topic_hash(cluster.topic(name).unwrap(), &cluster)
    }

    /// The expected values were computed by Apache Kafka 4.4.0.
    #[test]
    fn topic_hash_is_that_of_kafka() {
        assert_eq!(hash_of("orders", &[&[0], &[0], &[0]]), -4_737_687_771_124_103_619);
        assert_eq!(hash_of("payments", &[&[2, 1], &[1, 3]]), 7_205_240_229_003_798_875);
        assert_eq!(hash_of("many", &[&[4][..]; 100]), 611_279_195_051_459_883);
    }

    #[test]
    fn group_hash_is_that_of_kafka() {
        let orders = hash_of("orders", &[&[0], &[0], &[0]]);
        let payments = hash_of("payments", &[&[2, 1], &[1, 3]]);
        assert_eq!(group_hash([orders, payments].into_iter()), -5_623_324_816_632_379_601);

        let cluster = cluster("orders", &[&[0], &[0], &[0]]);
        let hash = |names: &[&str]| metadata_hash(&names.iter().copied().collect(), &cluster);
        assert_eq!(hash(&["orders", "missing"]), 3_018_461_958_747_099_240);
        assert_eq!(hash(&["missing"]), 0);
    }
}
