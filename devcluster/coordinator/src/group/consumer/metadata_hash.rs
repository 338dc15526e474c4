//! Hash of the topics that a consumer group subscribes to (KIP-1101). When it changes, the group is rebalanced.
//!
//! The hash is stored in the record of the group, so it must equal the value that Kafka computes: XXH3 over the same
//! bytes (`Utils.computeTopicHash`, `Utils.computeGroupHash`).

use std::collections::BTreeSet;

use twox_hash::XxHash3_64;

use crate::group::cluster_metadata::{ClusterMetadata, TopicMetadata};

/// Version of the hash input, which is its first byte.
const TOPIC_FORM: u8 = 0;

/// Computes the hash of the subscribed topics that exist. Returns 0 if there are none.
pub(crate) fn metadata_hash(subscribed: &BTreeSet<&str>, cluster: &ClusterMetadata) -> i64 {
    let topics = subscribed.iter().filter_map(|name| cluster.topic(name));
    let bytes: Vec<u8> = topics.flat_map(|topic| topic_hash(topic).to_le_bytes()).collect();
    match bytes.is_empty() {
        true => 0,
        false => xxh3(&bytes),
    }
}

fn topic_hash(topic: &TopicMetadata) -> i64 {
    let mut bytes = vec![TOPIC_FORM];
    let (high, low) = topic.id.0.as_u64_pair();
    bytes.extend(high.to_le_bytes());
    bytes.extend(low.to_le_bytes());
    put_string(&mut bytes, &topic.name);
    put_length(&mut bytes, topic.racks.len());
    for (index, racks) in topic.racks.iter().enumerate() {
        put_length(&mut bytes, index);
        let mut racks: Vec<&String> = racks.iter().collect();
        racks.sort();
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
    use kr_wire::ids::{TopicId, Uuid};

    use super::*;

    fn topic(name: &str, racks: &[&[&str]]) -> TopicMetadata {
        let id = TopicId(Uuid::from_u64_pair(0x0123_4567_89ab_cdef, 0x8edc_ba98_7654_3210));
        let racks = racks.iter().map(|racks| racks.iter().map(|&rack| rack.to_owned()).collect());
        TopicMetadata { name: name.into(), id, racks: racks.collect() }
    }

    /// The expected values were computed by Apache Kafka 4.4.0.
    #[test]
    fn topic_hash_is_that_of_kafka() {
        assert_eq!(topic_hash(&topic("orders", &[&[], &[], &[]])), -4_737_687_771_124_103_619);
        let payments = topic("payments", &[&["b", "a"], &["a", "c"]]);
        assert_eq!(topic_hash(&payments), 7_205_240_229_003_798_875);
        assert_eq!(topic_hash(&topic("many", &[&["rack-1"][..]; 100])), 611_279_195_051_459_883);
    }

    #[test]
    fn group_hash_is_that_of_kafka() {
        let payments = topic("payments", &[&["b", "a"], &["a", "c"]]);
        let payments = TopicMetadata { id: payments.id, ..payments };
        let topics = [topic("orders", &[&[], &[], &[]]), payments];
        let cluster = ClusterMetadata::new(1, topics, Default::default());
        let hash = |names: &[&str]| metadata_hash(&names.iter().copied().collect(), &cluster);
        assert_eq!(hash(&["payments", "orders"]), -5_623_324_816_632_379_601);
        assert_eq!(hash(&["orders", "missing"]), 3_018_461_958_747_099_240);
        assert_eq!(hash(&["missing"]), 0);
    }
}
