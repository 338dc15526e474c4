//! Values of the records of share groups in `__consumer_offsets` (KIP-932).
//!
//! [`group_records`](super::group_records) contains the table of records. The state of share partitions is in
//! [`share_records`](super::share_records).

use crate::ids::{PartitionId, TopicId};

use super::group_records::TopicPartitions;
use super::schema::structs;

structs! {
    /// Member of a share group.
    struct ShareGroupMemberMetadataValue {
        /// `client.rack`.
        rack_id: Option<String>;
        /// `client.id`.
        client_id: String;
        /// Address of the client.
        client_host: String;
        /// Names of the subscribed topics.
        subscribed_topic_names: Vec<String>;
    }

    /// Group epoch of a share group.
    struct ShareGroupMetadataValue {
        /// Group epoch.
        epoch: i32;
        /// Hash of the subscribed topics.
        metadata_hash: i64;
    }

    /// Current assignment of a member of a share group.
    struct ShareGroupCurrentMemberAssignmentValue {
        /// Current member epoch.
        member_epoch: i32;
        /// Previous member epoch.
        previous_member_epoch: i32;
        /// Always 0 (stable).
        state: i8;
        /// Assigned partitions.
        assigned_partitions: Vec<TopicPartitions>;
    }

    /// Partitions for which a share group has state.
    struct ShareGroupStatePartitionMetadataValue {
        /// Partitions whose state is being initialized.
        initializing_topics: Vec<SharePartitions>;
        /// Partitions that have state.
        initialized_topics: Vec<SharePartitions>;
        /// Topics whose state is being deleted.
        deleting_topics: Vec<ShareTopic>;
    }

    /// Partitions of a topic.
    struct SharePartitions {
        /// Id of the topic.
        topic_id: TopicId;
        /// Name of the topic.
        topic_name: String;
        /// Indexes of the partitions.
        partitions: Vec<PartitionId>;
    }

    /// Topic with its name.
    struct ShareTopic {
        /// Id of the topic.
        topic_id: TopicId;
        /// Name of the topic.
        topic_name: String;
    }
}
