//! Records of `__share_group_state`: snapshots and updates of share partitions (KIP-932), as in Kafka 4.4.
//!
//! The different format of the preview in Kafka 4.0 is not supported. The share coordinator interprets the records.

use std::cmp::Ordering;
use std::fmt;

use crate::ids::{LeaderEpoch, Offset, PartitionId, TopicId, parse_uuid_text};
use crate::primitives::{Decoded, Reader};

use super::coordinator::{self, ValueVersions, coordinator_records};
use super::display_value::{DisplayValue, ToDisplayValue};
use super::schema::structs;

pub use super::coordinator::KeyValue;

coordinator_records! {
    /// Record of a share coordinator.
    enum ShareRecord {
        /// Complete state of a share partition.
        0 Snapshot(SharePartitionKey, ShareSnapshotValue) 0..=0, flexible 0;
        /// Changes since the snapshot with the same epoch.
        1 Update(SharePartitionKey, ShareUpdateValue) 0..=0, flexible 0;
    }
}

impl ShareRecord {
    /// Encodes key and value like Kafka 4.4.
    pub fn encode(&self) -> KeyValue {
        self.encode_at(0)
    }
}

structs! {
    /// Key of a share partition.
    struct SharePartitionKey {
        /// Id of the group.
        group_id: String;
        /// Id of the topic.
        topic_id: TopicId;
        /// Index of the partition.
        partition: PartitionId;
    }

    /// Complete state of a share partition.
    struct ShareSnapshotValue {
        /// Number of the snapshot.
        snapshot_epoch: i32;
        /// State epoch, set when the state is initialized.
        state_epoch: i32;
        /// Epoch of the share partition's leader.
        leader_epoch: LeaderEpoch;
        /// Share-partition start offset: first offset that the state covers.
        start_offset: Option<Offset>;
        /// Number of offsets from the start offset on whose delivery is complete; -1 if unknown, and before Kafka 4.2.
        delivery_complete_count: i32 = -1, tag 0;
        /// Creation time in milliseconds since 1970.
        create_timestamp: i64;
        /// Time of the write in milliseconds since 1970.
        write_timestamp: i64;
        /// Delivery state of ranges of offsets.
        state_batches: Vec<StateBatch>;
    }

    /// Changes of a share partition.
    struct ShareUpdateValue {
        /// Number of the snapshot that this record updates.
        snapshot_epoch: i32;
        /// Epoch of the share partition's leader.
        leader_epoch: LeaderEpoch;
        /// New start offset; `None` for no change.
        start_offset: Option<Offset>;
        /// Number of offsets from the start offset on whose delivery is complete; -1 if unknown, and before Kafka 4.2.
        delivery_complete_count: i32 = -1, tag 0;
        /// New delivery state of ranges of offsets.
        state_batches: Vec<StateBatch>;
    }

    /// Delivery state of a range of offsets.
    struct StateBatch {
        /// First offset, inclusive.
        first_offset: Offset;
        /// Last offset, inclusive.
        last_offset: Offset;
        /// 0 available, 2 acknowledged, 4 archived.
        delivery_state: i8;
        /// Number of delivery attempts.
        delivery_count: i16;
    }
}

impl SharePartitionKey {
    /// Parses the key of a share coordinator, `groupId:topicId:partition`. The group id may contain colons.
    pub fn parse(text: &str) -> Option<Self> {
        // Like Kafka, ignores colons at the end.
        let mut parts = text.trim_end_matches(':').rsplitn(3, ':');
        let partition = parts.next()?.parse::<i32>().ok()?;
        let topic_id = parse_uuid_text(parts.next()?)?;
        let group_id = parts.next().filter(|group| !group.trim().is_empty())?;
        Some(Self { group_id: group_id.to_owned(), topic_id: TopicId(topic_id), partition: partition.into() })
    }

    fn fields(&self) -> (&str, TopicId, PartitionId) {
        (&self.group_id, self.topic_id, self.partition)
    }
}

/// The key by which FindCoordinator finds the share coordinator.
impl fmt::Display for SharePartitionKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}", self.group_id, self.topic_id, self.partition)
    }
}

impl Eq for SharePartitionKey {}

impl Ord for SharePartitionKey {
    fn cmp(&self, other: &Self) -> Ordering {
        self.fields().cmp(&other.fields())
    }
}

impl PartialOrd for SharePartitionKey {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn coordinator_keys_are_parsed_like_in_kafka() {
        let topic_id = TopicId(uuid::Uuid::from_u128(7));
        let key = SharePartitionKey { group_id: "a:b".to_owned(), topic_id, partition: PartitionId(3) };
        assert_eq!(SharePartitionKey::parse(&key.to_string()), Some(key.clone()));
        assert_eq!(SharePartitionKey::parse(&format!("{key}::")), Some(key));
        for bad in ["", "g", "g:1", "g:not-a-uuid:0", &format!("g:{topic_id}:x"), &format!(" :{topic_id}:0")]
        {
            assert_eq!(SharePartitionKey::parse(bad), None, "{bad}");
        }
    }

    #[test]
    fn every_record_can_be_decoded_again() {
        for record in ShareRecord::one_of_each() {
            let (key, value) = record.encode();
            assert_eq!(ShareRecord::decode(&key, value.as_deref()), Ok(Some(record)));
        }
        assert_eq!(ShareRecord::decode(&[0, 9], None), Ok(None));
    }
}
