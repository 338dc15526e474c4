//! Values of the records of streams groups in `__consumer_offsets` (KIP-1071, early access in Kafka 4.1).
//!
//! [`group_records`](super::group_records) contains the table of records.

use crate::ids::PartitionId;

use super::schema::structs;

structs! {
    /// Group epoch of a streams group.
    struct StreamsGroupMetadataValue {
        /// Group epoch.
        epoch: i32;
        /// Hash of the topics in the topology.
        metadata_hash: i64;
        /// Epoch of the topology whose topics exist with the right partitions; -1 if there is none.
        validated_topology_epoch: i32 = -1, tag 0;
        /// Configs of the last target assignment.
        last_assignment_configs: Vec<TopicConfig>, tag 1;
        /// Epoch of the topology description that the broker's plugin stores; -1 if there is none, -2 if unknown.
        stored_description_topology_epoch: i32 = -1, tag 2;
        /// Epoch of the topology description that the broker's plugin rejected; -1 if there is none.
        failed_description_topology_epoch: i32 = -1, tag 3;
    }

    /// Member of a streams group.
    struct StreamsGroupMemberMetadataValue {
        /// `group.instance.id`.
        instance_id: Option<String>;
        /// `client.rack`.
        rack_id: Option<String>;
        /// `client.id`.
        client_id: String;
        /// Address of the client.
        client_host: String;
        /// Rebalance timeout in milliseconds.
        rebalance_timeout_ms: i32 = -1;
        /// Epoch of the topology that the member runs.
        topology_epoch: i32 = -1;
        /// Id of the process.
        process_id: String;
        /// Address for interactive queries of the member's state, if any.
        user_endpoint: Option<StreamsEndpoint>;
        /// Client tags, used for the placement of standby tasks.
        client_tags: Vec<ClientTag>;
    }

    /// Address for interactive queries of a member's state.
    struct StreamsEndpoint {
        /// Host name or address.
        host: String;
        /// Port.
        port: u16;
    }

    /// Client tag of a member.
    struct ClientTag {
        /// Name of the tag.
        key: String;
        /// Its value.
        value: String;
    }

    /// Tasks of a subtopology.
    struct TaskIds {
        /// Id of the subtopology.
        subtopology_id: String;
        /// Partitions, each of which is a task.
        partitions: Vec<PartitionId>;
    }

    /// Tasks of a subtopology that are assigned to a member.
    struct AssignedTaskIds {
        /// Id of the subtopology.
        subtopology_id: String;
        /// Partitions, each of which is a task.
        partitions: Vec<PartitionId>;
        /// Member epoch at which each active task was assigned, in the order of `partitions`. Empty for other tasks and
        /// before Kafka 4.3.
        assignment_epochs: Vec<i32>, tag 0;
    }

    /// Target assignment of a member of a streams group.
    struct StreamsGroupTargetAssignmentMemberValue {
        /// Active tasks.
        active_tasks: Vec<TaskIds>;
        /// Standby tasks.
        standby_tasks: Vec<TaskIds>;
        /// Warm-up tasks.
        warmup_tasks: Vec<TaskIds>;
    }

    /// Current assignment of a member of a streams group.
    struct StreamsGroupCurrentMemberAssignmentValue {
        /// Current member epoch.
        member_epoch: i32;
        /// Previous member epoch.
        previous_member_epoch: i32;
        /// 1: stable. 2: must revoke tasks. 3: waits for tasks that other members have not released.
        state: i8;
        /// Active tasks.
        active_tasks: Vec<AssignedTaskIds>;
        /// Standby tasks.
        standby_tasks: Vec<AssignedTaskIds>;
        /// Warm-up tasks.
        warmup_tasks: Vec<AssignedTaskIds>;
        /// Active tasks that the member must still revoke.
        active_tasks_pending_revocation: Vec<AssignedTaskIds>;
        /// Standby tasks that the member must still revoke.
        standby_tasks_pending_revocation: Vec<AssignedTaskIds>;
        /// Warm-up tasks that the member must still revoke.
        warmup_tasks_pending_revocation: Vec<AssignedTaskIds>;
    }

    /// Topology of a streams group.
    struct StreamsGroupTopologyValue {
        /// Epoch of the topology.
        epoch: i32;
        /// Subtopologies.
        subtopologies: Vec<Subtopology>;
    }

    /// Subtopology: the part of a topology whose tasks are assigned together.
    struct Subtopology {
        /// Id of the subtopology.
        subtopology_id: String;
        /// Topics that the subtopology reads.
        source_topics: Vec<String>;
        /// Regular expressions for further topics that the subtopology reads.
        source_topic_regex: Vec<String>;
        /// Changelog topics of its state stores.
        state_changelog_topics: Vec<TopicInfo>;
        /// Repartition topics that the subtopology writes.
        repartition_sink_topics: Vec<String>;
        /// Repartition topics that the subtopology reads.
        repartition_source_topics: Vec<TopicInfo>;
        /// Groups of topics that must have the same number of partitions.
        copartition_groups: Vec<CopartitionGroup>;
    }

    /// Internal topic of a topology.
    struct TopicInfo {
        /// Name of the topic.
        name: String;
        /// Number of partitions; 0 if it depends on the source topics.
        partitions: i32;
        /// Replication factor; 0 for the default of the broker.
        replication_factor: i16;
        /// Configs of the topic.
        topic_configs: Vec<TopicConfig>;
    }

    /// Config of an internal topic.
    struct TopicConfig {
        /// Name of the config.
        key: String;
        /// Value of the config.
        value: String;
    }

    /// Copartitioned topics, identified by their indexes in the lists of the subtopology.
    struct CopartitionGroup {
        /// Indexes of source topics.
        source_topics: Vec<i16>;
        /// Indexes of regular expressions.
        source_topic_regex: Vec<i16>;
        /// Indexes of repartition source topics.
        repartition_source_topics: Vec<i16>;
    }
}
