//! Fields of the records in the metadata log, in the order of Kafka's schemas.
//!
//! This file contains only tables and is therefore longer than most. The parent module defines the record types and
//! their framing.

use bytes::Bytes;

use crate::ids::{BrokerEpoch, DirectoryId, LeaderEpoch, NodeId, PartitionId, ProducerId, TopicId, Uuid};
use crate::records::schema::structs;

use super::{FencedChange, LeaderChange, LeaderRecoveryState};

structs! {
    /// Address of a broker or controller on one of its listeners.
    struct Endpoint {
        /// Name of the listener, unique per node.
        name: String;
        /// Host name or address.
        host: String;
        /// Port.
        port: u16;
        /// 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL.
        security_protocol: i16;
    }

    /// Range of feature levels that a node supports, both ends inclusive.
    struct FeatureRange {
        /// Name of the feature, unique per node.
        name: String;
        /// Lowest level.
        min_supported_version: i16;
        /// Highest level.
        max_supported_version: i16;
    }

    /// Registration of a broker process.
    struct RegisterBrokerRecord {
        /// Id of the broker.
        broker_id: NodeId;
        /// True if the broker was migrating from ZooKeeper.
        is_migrating_zk_broker: bool, since 2;
        /// Random id of the process.
        incarnation_id: Uuid;
        /// Metadata offset of the registration.
        broker_epoch: BrokerEpoch;
        /// Listeners of the broker.
        end_points: Vec<Endpoint>;
        /// Features that the broker supports.
        features: Vec<FeatureRange>;
        /// `broker.rack`.
        rack: Option<String>;
        /// True if the broker may not lead partitions yet. New registrations are fenced.
        fenced: bool = true;
        /// True during a controlled shutdown.
        in_controlled_shutdown: bool, since 1;
        /// Ids of the online log directories, ascending. Never contains reserved ids.
        log_dirs: Vec<DirectoryId>, since 3, tag 0;
        /// Log directories that accept no new replicas (KIP-1066). `None` until the broker has reported them.
        cordoned_log_dirs: Option<Vec<DirectoryId>>, since 4, tag 1;
    }

    /// Removal of a broker registration.
    struct UnregisterBrokerRecord {
        /// Id of the broker.
        broker_id: NodeId;
        /// Epoch of the removed registration.
        broker_epoch: BrokerEpoch;
    }

    /// New topic.
    struct TopicRecord {
        /// Name of the topic.
        name: String;
        /// Id of the topic.
        topic_id: TopicId;
    }

    /// Complete state of a partition.
    struct PartitionRecord {
        /// Index of the partition.
        partition_id: PartitionId;
        /// Id of the topic.
        topic_id: TopicId;
        /// Assigned replicas, preferred leader first.
        replicas: Vec<NodeId>;
        /// In-sync replicas.
        isr: Vec<NodeId>;
        /// Replicas that a reassignment removes.
        removing_replicas: Vec<NodeId>;
        /// Replicas that a reassignment adds.
        adding_replicas: Vec<NodeId>;
        /// Leader, if any.
        leader: Option<NodeId>;
        /// Recovery state of the leader after an unclean election.
        leader_recovery_state: LeaderRecoveryState, tag 0;
        /// Epoch of the leader.
        leader_epoch: LeaderEpoch;
        /// Partition epoch, incremented by each change of the partition.
        partition_epoch: i32;
        /// Log directory of each replica, in the order of `replicas`. Empty means that all are MIGRATING.
        directories: Vec<DirectoryId>, since 1;
        /// Eligible leader replicas. `None` means empty.
        eligible_leader_replicas: Option<Vec<NodeId>>, since 2, tag 1;
        /// Last known eligible leader replicas. `None` means empty.
        last_known_elr: Option<Vec<NodeId>>, since 2, tag 2;
    }

    /// Change of one config of a resource.
    struct ConfigRecord {
        /// 2 TOPIC, 4 BROKER, 16 CLIENT_METRICS, 32 GROUP.
        resource_type: i8;
        /// Name of the resource. For BROKER, an empty name means the default for all brokers.
        resource_name: String;
        /// Name of the config.
        name: String;
        /// New value; `None` deletes the config.
        value: Option<String>;
    }

    /// Change of a partition. Absent fields stay unchanged.
    struct PartitionChangeRecord {
        /// Index of the partition.
        partition_id: PartitionId;
        /// Id of the topic.
        topic_id: TopicId;
        /// New ISR.
        isr: Option<Vec<NodeId>>, tag 0;
        /// New leader. Every value except [`LeaderChange::Keep`] increments the leader epoch.
        leader: LeaderChange, tag 1;
        /// New assigned replicas.
        replicas: Option<Vec<NodeId>>, tag 2;
        /// New list of replicas that a reassignment removes.
        removing_replicas: Option<Vec<NodeId>>, tag 3;
        /// New list of replicas that a reassignment adds.
        adding_replicas: Option<Vec<NodeId>>, tag 4;
        /// New recovery state of the leader.
        leader_recovery_state: Option<LeaderRecoveryState>, tag 5;
        /// New log directory of each replica, in the order of the replicas.
        directories: Option<Vec<DirectoryId>>, since 1, tag 8;
        /// New eligible leader replicas.
        eligible_leader_replicas: Option<Vec<NodeId>>, since 2, tag 6;
        /// New list of last known eligible leader replicas.
        last_known_elr: Option<Vec<NodeId>>, since 2, tag 7;
    }

    /// Fencing of a broker.
    struct FenceBrokerRecord {
        /// Id of the broker.
        id: NodeId;
        /// Epoch of the broker registration.
        epoch: BrokerEpoch;
    }

    /// Unfencing of a broker.
    struct UnfenceBrokerRecord {
        /// Id of the broker.
        id: NodeId;
        /// Epoch of the broker registration.
        epoch: BrokerEpoch;
    }

    /// Deletion of a topic.
    struct RemoveTopicRecord {
        /// Id of the topic.
        topic_id: TopicId;
    }

    /// Delegation token without its HMAC, which is computed from the secret of the cluster.
    struct DelegationTokenRecord {
        /// Principal that owns the token, as "Type:name".
        owner: String;
        /// Principal that requested the token, as "Type:name".
        requester: String;
        /// Principals that may renew the token, as "Type:name".
        renewers: Vec<String>;
        /// Creation time in milliseconds since 1970.
        issue_timestamp: i64;
        /// Latest possible expiry time in milliseconds since 1970.
        max_timestamp: i64;
        /// Expiry time in milliseconds since 1970.
        expiration_timestamp: i64;
        /// Id of the token.
        token_id: String;
    }

    /// New SCRAM credential of a user.
    struct UserScramCredentialRecord {
        /// Name of the user.
        name: String;
        /// 1 SCRAM-SHA-256, 2 SCRAM-SHA-512.
        mechanism: i8;
        /// Salt as raw bytes.
        salt: Bytes;
        /// Stored key as raw bytes (32 or 64).
        stored_key: Bytes;
        /// Server key as raw bytes (32 or 64).
        server_key: Bytes;
        /// Number of hash iterations.
        iterations: i32;
    }

    /// New finalized level of a feature.
    struct FeatureLevelRecord {
        /// Name of the feature, such as `metadata.version`.
        name: String;
        /// New level; 0 removes the feature.
        feature_level: i16;
    }

    /// Part of the entity that a quota applies to.
    struct QuotaEntity {
        /// `user`, `client-id` or `ip`.
        entity_type: String;
        /// Name of the entity; `None` for the default entity.
        entity_name: Option<String>;
    }

    /// Change or removal of a quota.
    struct ClientQuotaRecord {
        /// Entity that the quota applies to.
        entity: Vec<QuotaEntity>;
        /// Name of the quota, such as `producer_byte_rate`.
        key: String;
        /// Value of the quota.
        value: f64;
        /// True if the quota is removed.
        remove: bool;
    }

    /// Allocation of a block of producer ids.
    struct ProducerIdsRecord {
        /// Id of the broker that requested the block.
        broker_id: NodeId;
        /// Epoch of the broker registration.
        broker_epoch: BrokerEpoch = BrokerEpoch(-1);
        /// First producer id after the block.
        next_producer_id: ProducerId;
    }

    /// Change of a broker registration.
    struct BrokerRegistrationChangeRecord {
        /// Id of the broker.
        broker_id: NodeId;
        /// Epoch of the broker registration.
        broker_epoch: BrokerEpoch;
        /// Change of the fencing state.
        fenced: FencedChange, tag 0;
        /// True if the broker starts a controlled shutdown. Only a new registration resets it.
        in_controlled_shutdown: bool, since 1, tag 1;
        /// New list of online log directories; empty for no change.
        log_dirs: Vec<DirectoryId>, since 2, tag 2;
        /// New list of cordoned log directories; `None` for no change.
        cordoned_log_dirs: Option<Vec<DirectoryId>>, since 3, tag 3;
    }

    /// New ACL.
    struct AccessControlEntryRecord {
        /// Random id of the ACL.
        id: Uuid;
        /// 2 TOPIC, 3 GROUP, 4 CLUSTER, 5 TRANSACTIONAL_ID, 6 DELEGATION_TOKEN, 7 USER.
        resource_type: i8;
        /// Name or prefix of the resource.
        resource_name: String;
        /// 3 LITERAL, 4 PREFIXED.
        pattern_type: i8;
        /// Principal as "Type:name".
        principal: String;
        /// Host from which access is allowed or denied; "*" for any.
        host: String;
        /// Number of the operation in Kafka, from 2 (ALL) to 15 (TWO_PHASE_COMMIT).
        operation: i8;
        /// 2 DENY, 3 ALLOW.
        permission_type: i8;
    }

    /// Removal of an ACL.
    struct RemoveAccessControlEntryRecord {
        /// Id of the ACL.
        id: Uuid;
    }

    /// Record without effect.
    struct NoOpRecord {}

    /// State of a migration from ZooKeeper.
    struct ZkMigrationStateRecord {
        /// 0 NONE, 1 MIGRATION, 2 PRE_MIGRATION, 3 POST_MIGRATION.
        zk_migration_state: i8;
    }

    /// Removal of a SCRAM credential.
    struct RemoveUserScramCredentialRecord {
        /// Name of the user.
        name: String;
        /// 1 SCRAM-SHA-256, 2 SCRAM-SHA-512.
        mechanism: i8;
    }

    /// Start of a metadata transaction.
    struct BeginTransactionRecord {
        /// Purpose of the transaction.
        name: Option<String>, tag 0;
    }

    /// End of a metadata transaction. Its records take effect.
    struct EndTransactionRecord {}

    /// End of a metadata transaction whose records are discarded.
    struct AbortTransactionRecord {
        /// Reason for the abort.
        reason: Option<String>, tag 0;
    }

    /// Removal of a delegation token.
    struct RemoveDelegationTokenRecord {
        /// Id of the token.
        token_id: String;
    }

    /// Registration of a controller process.
    struct RegisterControllerRecord {
        /// Id of the controller.
        controller_id: NodeId;
        /// Random id of the process.
        incarnation_id: Uuid;
        /// True if the controller was ready for a migration from ZooKeeper. Always false since Kafka 4.0.
        zk_migration_ready: bool;
        /// Listeners of the controller.
        end_points: Vec<Endpoint>;
        /// Features that the controller supports.
        features: Vec<FeatureRange>;
    }

    /// Removal of the eligible leader replicas.
    struct ClearElrRecord {
        /// Name of the topic; empty for all topics.
        topic_name: String;
    }

    /// Removal of a controller registration.
    struct UnregisterControllerRecord {
        /// Id of the controller.
        controller_id: NodeId;
    }
}
