//! Table of the APIs that a node serves and advertises, with one row per API. [`super::row`] explains the notation.
//!
//! A row supports all versions that `kr_wire` has. The items of a request and their results are not listed here, because
//! `kr_wire::items` derives them from the message schemas.

use kr_kafka::acl::AclOperation::{
    Alter, AlterConfigs, ClusterAction, Delete, Describe, DescribeConfigs, Read, Write,
};
use kr_metadata::controller::{Controller, Outcome};
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};

use super::access::Rule::*;
use super::access::{DenialForm::*, allowed_operations};
use super::body::Body;
use super::handlers::*;
use super::route::{Route, request, route};
use super::row::{Forwarding::*, Injection::*, Options, Row, Subjects::*, cell, table};
use crate::event::Listener;
use crate::fault_rules::errors::{Injectable, Scope, Timing};
use crate::quota::Charge::*;

static TABLE: &[Row] = table! {
    // Records.
    Produce => broker(produce::handle), none, [InHandler], quota: RequestBytes, injection: ByHandler
        | Partition Before [CLUSTER_AUTHORIZATION_FAILED CONCURRENT_TRANSACTIONS CORRUPT_MESSAGE
            DUPLICATE_SEQUENCE_NUMBER INVALID_PRODUCER_EPOCH INVALID_PRODUCER_ID_MAPPING INVALID_RECORD
            INVALID_REQUIRED_ACKS INVALID_TIMESTAMP INVALID_TOPIC_EXCEPTION INVALID_TXN_STATE KAFKA_STORAGE_ERROR
            LEADER_NOT_AVAILABLE MESSAGE_TOO_LARGE NOT_ENOUGH_REPLICAS NOT_LEADER_OR_FOLLOWER
            OUT_OF_ORDER_SEQUENCE_NUMBER RECORD_LIST_TOO_LARGE TOPIC_AUTHORIZATION_FAILED
            TRANSACTIONAL_ID_AUTHORIZATION_FAILED TRANSACTION_ABORTABLE UNKNOWN_PRODUCER_ID UNKNOWN_TOPIC_ID
            UNKNOWN_TOPIC_OR_PARTITION UNSUPPORTED_COMPRESSION_TYPE UNSUPPORTED_FOR_MESSAGE_FORMAT]
        | Partition After [NOT_ENOUGH_REPLICAS_AFTER_APPEND REQUEST_TIMED_OUT];
    Fetch => replicas(fetch::handle), raft(metadata_log::handle), [InHandler], injection: ByHandler
        | Partition Before [CORRUPT_MESSAGE FENCED_LEADER_EPOCH INCONSISTENT_TOPIC_ID KAFKA_STORAGE_ERROR
            LEADER_NOT_AVAILABLE NOT_LEADER_OR_FOLLOWER OFFSET_NOT_AVAILABLE OFFSET_OUT_OF_RANGE REPLICA_NOT_AVAILABLE
            TOPIC_AUTHORIZATION_FAILED UNKNOWN_LEADER_EPOCH UNKNOWN_TOPIC_ID UNKNOWN_TOPIC_OR_PARTITION
            UNSUPPORTED_COMPRESSION_TYPE]
        | Request Before [FETCH_SESSION_ID_NOT_FOUND FETCH_SESSION_TOPIC_ID_ERROR INVALID_FETCH_SESSION_EPOCH];
    ListOffsets => replicas(list_offsets::handle), none, [OnEach(Describe)]
        | Partition Before [FENCED_LEADER_EPOCH KAFKA_STORAGE_ERROR LEADER_NOT_AVAILABLE NOT_LEADER_OR_FOLLOWER
            OFFSET_NOT_AVAILABLE REPLICA_NOT_AVAILABLE REQUEST_TIMED_OUT TOPIC_AUTHORIZATION_FAILED
            UNKNOWN_LEADER_EPOCH UNKNOWN_TOPIC_OR_PARTITION UNSUPPORTED_FOR_MESSAGE_FORMAT];
    OffsetForLeaderEpoch => replicas(offset_for_leader_epoch::handle), none,
        [Unless(ClusterAction, &OnEach(Describe))]
        | Partition Before [FENCED_LEADER_EPOCH KAFKA_STORAGE_ERROR NOT_LEADER_OR_FOLLOWER TOPIC_AUTHORIZATION_FAILED
            UNKNOWN_LEADER_EPOCH UNKNOWN_TOPIC_OR_PARTITION];
    DeleteRecords => replicas(delete_records::handle), none, [OnEach(Delete)]
        | Partition Before [KAFKA_STORAGE_ERROR NOT_LEADER_OR_FOLLOWER OFFSET_OUT_OF_RANGE POLICY_VIOLATION
            TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_OR_PARTITION]
        | Partition After [REQUEST_TIMED_OUT];
    DescribeProducers => replicas(describe_producers::handle), none, [OnEach(Read)]
        | Partition Before [KAFKA_STORAGE_ERROR NOT_LEADER_OR_FOLLOWER TOPIC_AUTHORIZATION_FAILED
            UNKNOWN_TOPIC_OR_PARTITION];
    DescribeLogDirs => broker(describe_log_dirs::handle), none, [OnCluster(Describe)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED];
    AlterReplicaLogDirs => broker(alter_replica_log_dirs::handle), none, [OnCluster(Alter)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED];

    // Discovery.
    ApiVersions => node(api_versions::handle), node(api_versions::handle), [Anyone]
        | Request Before [INVALID_REQUEST];
    Metadata => auto_create(metadata::handle), none, [InHandler], subjects: Listed(metadata::lists_all),
        injection: InListing(metadata::inject_errors)
        | Entry After [INVALID_TOPIC_EXCEPTION TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_OR_PARTITION]
        | Partition After [LEADER_NOT_AVAILABLE LISTENER_NOT_FOUND REPLICA_NOT_AVAILABLE];
    FindCoordinator => auto_create(find_coordinator::handle), none, [Special(find_coordinator::authorize)],
        denial: BuiltBy(find_coordinator::deny)
        | Entry Before [COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED INVALID_REQUEST
            TRANSACTIONAL_ID_AUTHORIZATION_FAILED];
    DescribeCluster => view(describe_cluster::handle), view(describe_cluster::handle),
        [OnController(&OnCluster(Alter))]
        | Request Before [MISMATCHED_ENDPOINT_TYPE];
    DescribeTopicPartitions => view(describe_topic_partitions::handle), none, [InHandler],
        subjects: Listed(describe_topic_partitions::lists_all),
        injection: InListing(describe_topic_partitions::inject_errors)
        | Entry After [INVALID_TOPIC_EXCEPTION TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_OR_PARTITION]
        | Partition After [LEADER_NOT_AVAILABLE];

    // Classic groups, consumer groups and committed offsets.
    JoinGroup => groups(groups::join), none, [OnGroup(Read)]
        | Request Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE FENCED_INSTANCE_ID
            GROUP_AUTHORIZATION_FAILED GROUP_MAX_SIZE_REACHED INCONSISTENT_GROUP_PROTOCOL INVALID_GROUP_ID
            INVALID_SESSION_TIMEOUT NOT_COORDINATOR REBALANCE_IN_PROGRESS UNKNOWN_MEMBER_ID];
    SyncGroup => groups(groups::sync), none, [OnGroup(Read)]
        | Request Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE FENCED_INSTANCE_ID
            GROUP_AUTHORIZATION_FAILED ILLEGAL_GENERATION INCONSISTENT_GROUP_PROTOCOL NOT_COORDINATOR
            REBALANCE_IN_PROGRESS UNKNOWN_MEMBER_ID];
    Heartbeat => groups(groups::heartbeat), none, [OnGroup(Read)]
        | Request Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE FENCED_INSTANCE_ID
            GROUP_AUTHORIZATION_FAILED ILLEGAL_GENERATION NOT_COORDINATOR REBALANCE_IN_PROGRESS UNKNOWN_MEMBER_ID];
    LeaveGroup => groups(groups::leave), none, [OnGroup(Read)]
        | Request Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED
            NOT_COORDINATOR UNKNOWN_MEMBER_ID];
    ListGroups => groups(groups::list), none, [Filtered(groups::hide_groups)]
        | Request Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE];
    DescribeGroups => groups(groups::describe), none, [OnEach(Describe), AddsOperations]
        | Entry Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED
            GROUP_ID_NOT_FOUND NOT_COORDINATOR];
    DeleteGroups => groups(groups::delete), none, [OnEach(Delete)]
        | Entry Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED
            GROUP_ID_NOT_FOUND INVALID_GROUP_ID NON_EMPTY_GROUP NOT_COORDINATOR];
    ConsumerGroupHeartbeat => groups(groups::consumer_heartbeat), none,
        [OnGroup(Read), Special(groups::authorize_subscription)]
        | Request Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE FENCED_INSTANCE_ID FENCED_MEMBER_EPOCH
            GROUP_AUTHORIZATION_FAILED GROUP_ID_NOT_FOUND GROUP_MAX_SIZE_REACHED INVALID_REGULAR_EXPRESSION
            INVALID_REQUEST NOT_COORDINATOR TOPIC_AUTHORIZATION_FAILED UNKNOWN_MEMBER_ID UNRELEASED_INSTANCE_ID
            UNSUPPORTED_ASSIGNOR];
    ConsumerGroupDescribe => groups(groups::consumer_describe), none,
        [OnEach(Describe), Filtered(groups::hide_descriptions), AddsOperations]
        | Entry Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED
            GROUP_ID_NOT_FOUND INVALID_GROUP_ID INVALID_REQUEST NOT_COORDINATOR TOPIC_AUTHORIZATION_FAILED];
    OffsetCommit => groups(groups::commit_offsets), none, [OnGroup(Read), OnEach(Read)]
        | Partition Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE FENCED_INSTANCE_ID FENCED_MEMBER_EPOCH
            GROUP_AUTHORIZATION_FAILED GROUP_ID_NOT_FOUND ILLEGAL_GENERATION INVALID_COMMIT_OFFSET_SIZE NOT_COORDINATOR
            OFFSET_METADATA_TOO_LARGE REBALANCE_IN_PROGRESS STALE_MEMBER_EPOCH TOPIC_AUTHORIZATION_FAILED
            UNKNOWN_MEMBER_ID UNKNOWN_TOPIC_ID UNKNOWN_TOPIC_OR_PARTITION]
        | Partition After [REQUEST_TIMED_OUT];
    OffsetFetch => groups(groups::fetch_offsets), none,
        [UntilVersion(7, &OnGroup(Describe)), OnEach(Describe), Filtered(groups::hide_offsets)],
        denial: BuiltBy(groups::deny_offsets)
        | Group Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED
            GROUP_ID_NOT_FOUND NOT_COORDINATOR STALE_MEMBER_EPOCH UNKNOWN_MEMBER_ID]
        | GroupPartition Before [TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_ID UNKNOWN_TOPIC_OR_PARTITION
            UNSTABLE_OFFSET_COMMIT];
    OffsetDelete => groups(groups::delete_offsets), none, [OnGroup(Delete), OnEach(Read)]
        | Request Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED
            GROUP_ID_NOT_FOUND INVALID_GROUP_ID NON_EMPTY_GROUP NOT_COORDINATOR]
        | Partition Before [GROUP_SUBSCRIBED_TO_TOPIC TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_OR_PARTITION];

    // Streams groups.
    StreamsGroupHeartbeat => groups(streams_groups::heartbeat), none,
        [OnGroup(Read), Special(streams_groups::authorize_topology)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE
            FENCED_MEMBER_EPOCH GROUP_AUTHORIZATION_FAILED GROUP_ID_NOT_FOUND GROUP_MAX_SIZE_REACHED INVALID_REQUEST
            NOT_COORDINATOR STREAMS_INVALID_TOPOLOGY STREAMS_INVALID_TOPOLOGY_EPOCH STREAMS_TOPOLOGY_FENCED
            TOPIC_AUTHORIZATION_FAILED UNKNOWN_MEMBER_ID UNRELEASED_INSTANCE_ID];
    StreamsGroupDescribe => groups(streams_groups::describe), none,
        [OnEach(Describe), Filtered(streams_groups::hide_descriptions), AddsOperations]
        | Entry Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED
            GROUP_ID_NOT_FOUND INVALID_GROUP_ID INVALID_REQUEST NOT_COORDINATOR TOPIC_AUTHORIZATION_FAILED];

    // Share groups.
    ShareGroupHeartbeat => groups(share_groups::heartbeat), none,
        [OnGroup(Read), Special(share_groups::authorize_subscription)]
        | Request Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE FENCED_MEMBER_EPOCH
            GROUP_AUTHORIZATION_FAILED GROUP_ID_NOT_FOUND GROUP_MAX_SIZE_REACHED INVALID_REQUEST NOT_COORDINATOR
            TOPIC_AUTHORIZATION_FAILED UNKNOWN_MEMBER_ID];
    ShareGroupDescribe => groups(share_groups::describe), none,
        [OnEach(Describe), Filtered(share_groups::hide_descriptions), AddsOperations]
        | Entry Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED
            GROUP_ID_NOT_FOUND INVALID_GROUP_ID INVALID_REQUEST NOT_COORDINATOR TOPIC_AUTHORIZATION_FAILED];
    DescribeShareGroupOffsets => groups(share_groups::describe_offsets), none,
        [OnEach(Describe), Filtered(share_groups::hide_offsets)]
        | Group Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED
            GROUP_ID_NOT_FOUND INVALID_REQUEST NOT_COORDINATOR];
    AlterShareGroupOffsets => groups(share_groups::alter_offsets), none, [OnGroup(Read), OnEach(Read)]
        | Request Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED
            GROUP_ID_NOT_FOUND INVALID_REQUEST KAFKA_STORAGE_ERROR NON_EMPTY_GROUP NOT_COORDINATOR];
    DeleteShareGroupOffsets => groups(share_groups::delete_offsets), none, [OnGroup(Delete), OnEach(Read)]
        | Request Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED
            GROUP_ID_NOT_FOUND INVALID_REQUEST KAFKA_STORAGE_ERROR NON_EMPTY_GROUP NOT_COORDINATOR];
    ShareFetch => shares(share_fetch::handle), none, [OnGroup(Read), InHandler],
        quota: ResponseBytes(share_fetch::record_bytes), subjects: WithSession(share_fetch::implied_partitions),
        injection: ByHandler
        | Partition Before [CORRUPT_MESSAGE FENCED_LEADER_EPOCH KAFKA_STORAGE_ERROR NOT_LEADER_OR_FOLLOWER
            TOPIC_AUTHORIZATION_FAILED UNKNOWN_LEADER_EPOCH UNKNOWN_TOPIC_ID UNKNOWN_TOPIC_OR_PARTITION]
        | Request Before [GROUP_AUTHORIZATION_FAILED INVALID_REQUEST INVALID_SHARE_SESSION_EPOCH
            SHARE_SESSION_LIMIT_REACHED SHARE_SESSION_NOT_FOUND];
    ShareAcknowledge => shares(share_acknowledge::handle), none, [OnGroup(Read), OnEach(Read)]
        | Partition Before [INVALID_RECORD_STATE KAFKA_STORAGE_ERROR NOT_LEADER_OR_FOLLOWER TOPIC_AUTHORIZATION_FAILED
            UNKNOWN_TOPIC_ID UNKNOWN_TOPIC_OR_PARTITION]
        | Request Before [GROUP_AUTHORIZATION_FAILED INVALID_REQUEST INVALID_SHARE_SESSION_EPOCH SHARE_SESSION_NOT_FOUND];
    InitializeShareGroupState => shares(share_state::handle), none, [OnlyBrokers], denial: BuiltBy(share_state::deny);
    ReadShareGroupState => shares(share_state::handle), none, [OnlyBrokers], denial: BuiltBy(share_state::deny);
    WriteShareGroupState => shares(share_state::handle), none, [OnlyBrokers], denial: BuiltBy(share_state::deny);
    DeleteShareGroupState => shares(share_state::handle), none, [OnlyBrokers], denial: BuiltBy(share_state::deny);
    ReadShareGroupStateSummary => shares(share_state::handle), none, [OnlyBrokers], denial: BuiltBy(share_state::deny);

    // Transactions.
    InitProducerId => transactions(init_producer_id::handle), none, [Special(init_producer_id::authorize)],
        denial: BuiltBy(init_producer_id::deny)
        | Request Before [CLUSTER_AUTHORIZATION_FAILED CONCURRENT_TRANSACTIONS COORDINATOR_LOAD_IN_PROGRESS
            COORDINATOR_NOT_AVAILABLE INVALID_PRODUCER_EPOCH INVALID_TRANSACTION_TIMEOUT NOT_COORDINATOR
            PRODUCER_FENCED TRANSACTIONAL_ID_AUTHORIZATION_FAILED TRANSACTION_ABORTABLE];
    AddPartitionsToTxn => transactions(transactions::add_partitions), none,
        [Special(transactions::authorize_partitions)], injection: AllOrNothing
        | Request Before [CONCURRENT_TRANSACTIONS COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE
            INVALID_PRODUCER_EPOCH INVALID_PRODUCER_ID_MAPPING INVALID_TXN_STATE NOT_COORDINATOR PRODUCER_FENCED
            TRANSACTIONAL_ID_AUTHORIZATION_FAILED TRANSACTION_ABORTABLE]
        | Partition Before [TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_OR_PARTITION];
    AddOffsetsToTxn => transactions(transactions::add_offsets), none, [OnTransaction(Write), OnGroup(Read)]
        | Request Before [CONCURRENT_TRANSACTIONS COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE
            GROUP_AUTHORIZATION_FAILED INVALID_PRODUCER_EPOCH INVALID_PRODUCER_ID_MAPPING INVALID_TXN_STATE
            NOT_COORDINATOR PRODUCER_FENCED TRANSACTIONAL_ID_AUTHORIZATION_FAILED TRANSACTION_ABORTABLE];
    EndTxn => transactions(transactions::end), none, [OnTransaction(Write)]
        | Request Before [CONCURRENT_TRANSACTIONS COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE
            INVALID_PRODUCER_EPOCH INVALID_PRODUCER_ID_MAPPING INVALID_TXN_STATE NOT_COORDINATOR PRODUCER_FENCED
            TRANSACTIONAL_ID_AUTHORIZATION_FAILED TRANSACTION_ABORTABLE];
    DescribeTransactions => transactions(transactions::describe), none,
        [OnEach(Describe), Filtered(transactions::hide_topics)]
        | Entry Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE NOT_COORDINATOR
            TRANSACTIONAL_ID_AUTHORIZATION_FAILED TRANSACTIONAL_ID_NOT_FOUND];
    ListTransactions => transactions(transactions::list), none, [Filtered(transactions::hide_transactions)]
        | Request Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE];
    TxnOffsetCommit => transactions(txn_offset_commit::handle), none,
        [OnTransaction(Write), OnGroup(Read), OnEach(Read)]
        | Partition Before [CONCURRENT_TRANSACTIONS COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE
            FENCED_INSTANCE_ID GROUP_AUTHORIZATION_FAILED GROUP_ID_NOT_FOUND ILLEGAL_GENERATION
            INVALID_COMMIT_OFFSET_SIZE INVALID_PRODUCER_EPOCH INVALID_PRODUCER_ID_MAPPING INVALID_TXN_STATE
            NOT_COORDINATOR OFFSET_METADATA_TOO_LARGE PRODUCER_FENCED REBALANCE_IN_PROGRESS STALE_MEMBER_EPOCH
            TOPIC_AUTHORIZATION_FAILED TRANSACTIONAL_ID_AUTHORIZATION_FAILED TRANSACTION_ABORTABLE UNKNOWN_MEMBER_ID
            UNKNOWN_TOPIC_ID UNKNOWN_TOPIC_OR_PARTITION UNSUPPORTED_FOR_MESSAGE_FORMAT]
        | Partition After [REQUEST_TIMED_OUT];
    WriteTxnMarkers => transactions(write_txn_markers::handle), none, [Unless(ClusterAction, &OnCluster(Alter))];

    // Topics and partitions.
    CreateTopics => forward, controller(Controller::create_topics),
        [OnEachWith(topics::may_create), Filtered(topics::hide_configs)], quota: Mutations(6)
        | Entry Before [INVALID_CONFIG INVALID_PARTITIONS INVALID_REPLICATION_FACTOR INVALID_REPLICA_ASSIGNMENT
            INVALID_REQUEST INVALID_TOPIC_EXCEPTION NOT_CONTROLLER POLICY_VIOLATION THROTTLING_QUOTA_EXCEEDED
            TOPIC_ALREADY_EXISTS TOPIC_AUTHORIZATION_FAILED]
        | Entry After [REQUEST_TIMED_OUT];
    DeleteTopics => forward, controller(Controller::delete_topics), [Unless(Delete, &OnEachWith(topics::may_delete))],
        quota: Mutations(5)
        | Entry Before [INVALID_REQUEST INVALID_TOPIC_EXCEPTION NOT_CONTROLLER THROTTLING_QUOTA_EXCEEDED
            TOPIC_AUTHORIZATION_FAILED TOPIC_DELETION_DISABLED UNKNOWN_TOPIC_ID UNKNOWN_TOPIC_OR_PARTITION]
        | Entry After [REQUEST_TIMED_OUT];
    CreatePartitions => forward, controller(Controller::create_partitions), [OnEach(Alter)], quota: Mutations(3)
        | Entry Before [INVALID_PARTITIONS INVALID_REPLICATION_FACTOR INVALID_REPLICA_ASSIGNMENT INVALID_REQUEST
            NOT_CONTROLLER POLICY_VIOLATION THROTTLING_QUOTA_EXCEEDED TOPIC_AUTHORIZATION_FAILED
            UNKNOWN_TOPIC_OR_PARTITION]
        | Entry After [REQUEST_TIMED_OUT];
    ElectLeaders => forward, controller(Controller::elect_leaders), [OnCluster(Alter)], denial: WithItems
        | Request Before [CLUSTER_AUTHORIZATION_FAILED NOT_CONTROLLER REQUEST_TIMED_OUT];
    AlterPartitionReassignments => forward, controller(Controller::alter_partition_reassignments), [OnCluster(Alter)],
        denial: WithItems
        | Request Before [CLUSTER_AUTHORIZATION_FAILED NOT_CONTROLLER REQUEST_TIMED_OUT];
    ListPartitionReassignments => forward, controller(Controller::list_partition_reassignments), [OnCluster(Describe)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED NOT_CONTROLLER REQUEST_TIMED_OUT];

    // Configs, quotas and features.
    DescribeConfigs => view(describe_configs::handle), view(describe_configs::handle), [OnEach(DescribeConfigs)]
        | Entry Before [CLUSTER_AUTHORIZATION_FAILED GROUP_AUTHORIZATION_FAILED INVALID_REQUEST
            TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_OR_PARTITION];
    ListConfigResources => view(list_config_resources::handle), none, [OnCluster(DescribeConfigs)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED];
    AlterConfigs => forward(alter_configs::check_whole), controller(Controller::alter_configs), [OnEach(AlterConfigs)]
        | Entry Before [CLUSTER_AUTHORIZATION_FAILED GROUP_AUTHORIZATION_FAILED INVALID_CONFIG INVALID_REQUEST
            POLICY_VIOLATION TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_OR_PARTITION];
    IncrementalAlterConfigs => forward(alter_configs::check_incremental), controller(Controller::incremental_alter_configs),
        [OnEach(AlterConfigs)]
        | Entry Before [CLUSTER_AUTHORIZATION_FAILED GROUP_AUTHORIZATION_FAILED INVALID_CONFIG INVALID_REQUEST
            POLICY_VIOLATION TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_OR_PARTITION];
    DescribeClientQuotas => view(describe_client_quotas::handle), none, [OnCluster(DescribeConfigs)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED];
    AlterClientQuotas => forward, controller(Controller::alter_client_quotas), [OnCluster(AlterConfigs)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED];
    UpdateFeatures => forward, controller(Controller::update_features), [OnCluster(Alter)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED FEATURE_UPDATE_FAILED INVALID_REQUEST NOT_CONTROLLER
            REQUEST_TIMED_OUT];

    // Security.
    DescribeAcls => view(describe_acls::handle), view(describe_acls::handle), [OnCluster(Describe)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED SECURITY_DISABLED];
    CreateAcls => forward, controller(Controller::create_acls), [OnCluster(Alter)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED NOT_CONTROLLER REQUEST_TIMED_OUT SECURITY_DISABLED];
    DeleteAcls => forward, controller(Controller::delete_acls), [OnCluster(Alter)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED NOT_CONTROLLER REQUEST_TIMED_OUT SECURITY_DISABLED];
    DescribeUserScramCredentials => view(describe_user_scram_credentials::handle), none, [OnCluster(Describe)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED];
    AlterUserScramCredentials => forward, controller(Controller::alter_user_scram_credentials), [OnCluster(Alter)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED NOT_CONTROLLER REQUEST_TIMED_OUT];
    SaslHandshake => constant(sasl::reject), constant(sasl::reject), [Anyone], subjects: Login;
    SaslAuthenticate => constant(sasl::reject), constant(sasl::reject), [Anyone], subjects: Login;
    CreateDelegationToken => forward, for_sender(delegation_tokens::create), [InHandler], forwarding: Once;
    RenewDelegationToken => forward, for_sender(delegation_tokens::renew), [InHandler], forwarding: Once;
    ExpireDelegationToken => forward, for_sender(delegation_tokens::expire), [InHandler], forwarding: Once;
    DescribeDelegationToken => view(delegation_tokens::describe), view(delegation_tokens::describe), [InHandler];

    // Nodes and their requests to the active controller.
    BrokerRegistration => none, controller(Controller::register_broker), [OnlyNodes];
    BrokerHeartbeat => none, controller(Controller::heartbeat), [OnlyNodes];
    ControllerRegistration => none, controller(Controller::register_controller), [OnlyNodes];
    UnregisterBroker => forward, controller(Controller::unregister_broker), [OnCluster(Alter)]
        | Request Before [CLUSTER_AUTHORIZATION_FAILED NOT_CONTROLLER REQUEST_TIMED_OUT];
    UnregisterController => forward, controller(Controller::unregister_controller), [OnCluster(Alter)];
    AlterPartition => none, controller(Controller::alter_partition), [OnlyNodes];
    AllocateProducerIds => none, controller(Controller::allocate_producer_ids), [OnlyNodes];
    AssignReplicasToDirs => none, controller(Controller::assign_replicas_to_dirs), [OnlyNodes], subjects: Ignored;
    Envelope => none, envelope, [OnlyNodes];

    // Quorum.
    Vote => none, raft(raft::handle), [OnlyNodes], subjects: Ignored;
    BeginQuorumEpoch => none, raft(raft::handle), [OnlyNodes], subjects: Ignored;
    EndQuorumEpoch => none, raft(raft::handle), [OnlyNodes], subjects: Ignored;
    FetchSnapshot => none, raft(raft::handle), [Special(raft::authorize_snapshot)], subjects: Ignored;
    DescribeQuorum => forward, node(describe_quorum::handle), [OnCluster(Describe)], subjects: Ignored
        | Request Before [CLUSTER_AUTHORIZATION_FAILED];
    AddRaftVoter => forward, voters(raft_voters::add), [OnCluster(Alter)];
    RemoveRaftVoter => forward, voters(raft_voters::remove), [OnCluster(Alter)];
    UpdateRaftVoter => none, raft(raft::handle), [OnlyNodes];
};

/// Returns the row of an API, or `None` if no listener serves it.
pub(super) fn find(api_key: i16) -> Option<&'static Row> {
    TABLE.iter().find(|row| row.key as i16 == api_key)
}

/// Returns the row of an API, or `None` if the listener does not serve it.
pub(super) fn find_on(api_key: i16, listener: Listener) -> Option<&'static Row> {
    find(api_key).filter(|row| row.route(listener).is_some())
}

/// Returns true if a listener supports an API.
pub(super) fn serves(api_key: i16, listener: Listener) -> bool {
    find_on(api_key, listener).is_some()
}

/// Returns the keys of all APIs that a listener supports, in ascending order. Used for the protocol documentation.
pub fn served(listener: Listener) -> Vec<i16> {
    kr_wire::api::rows().iter().map(|row| row.key).filter(|key| serves(*key, listener)).collect()
}

/// Returns whether a response of the API may have only the ids of its topics.
pub(crate) fn may_omit_topic_names(api_key: i16) -> bool {
    use ApiKey::{Fetch, OffsetCommit, OffsetFetch, Produce, ShareAcknowledge, ShareFetch};
    matches!(
        ApiKey::try_from(api_key),
        Ok(Produce | Fetch | OffsetCommit | OffsetFetch | ShareFetch | ShareAcknowledge)
    )
}

#[cfg(test)]
mod tests {
    use kr_wire::api::ApiRow;
    use kr_wire::items::ResourceKinds;

    use super::*;

    fn rows() -> impl Iterator<Item = (&'static Row, &'static ApiRow)> {
        TABLE.iter().map(|api| (api, kr_wire::api::row(api.key as i16).expect("Kafka has this API")))
    }

    #[test]
    fn each_api_has_one_row() {
        for (api, row) in rows() {
            assert!(find(row.key).is_some_and(|first| std::ptr::eq(first, api)), "{}", row.name);
        }
    }

    #[test]
    fn apis_are_served_only_on_the_listeners_that_kafka_allows() {
        for (api, row) in rows() {
            assert!(api.on_broker.is_none() || row.broker, "{} on the broker listener", row.name);
            assert!(api.on_controller.is_none() || row.controller, "{} on the controller listener", row.name);
        }
    }

    #[test]
    fn requests_that_only_controllers_serve_are_not_open_to_clients() {
        for (api, row) in
            rows().filter(|(api, _)| api.on_broker.is_none() && api.key != ApiKey::FetchSnapshot)
        {
            assert!(matches!(api.access, [OnlyNodes]), "{}", row.name);
        }
    }

    #[test]
    fn forwarded_apis_are_served_by_the_controller() {
        for (api, row) in rows() {
            if matches!(api.on_broker, Some(Route::Forward(_))) {
                assert!(row.forwardable && api.on_controller.is_some(), "{}", row.name);
            }
            assert!(!matches!(api.on_controller, Some(Route::Forward(_) | Route::Broker(_))), "{}", row.name);
        }
    }

    #[test]
    fn apis_with_their_own_request_types_are_authorized_by_their_handlers() {
        for key in [ApiKey::Produce, ApiKey::Fetch] {
            assert!(matches!(find(key as i16).map(|row| row.access), Some([InHandler])), "{key:?}");
        }
    }

    #[test]
    fn access_rules_check_only_resources_that_the_request_names() {
        for (api, row) in rows() {
            let named = ResourceKinds::of(api.key);
            for rule in api.access {
                assert!(named.groups || !matches!(rule, OnGroup(_)), "{}", row.name);
                assert!(named.transactional_ids || !matches!(rule, OnTransaction(_)), "{}", row.name);
                assert!(named != ResourceKinds::default() || !matches!(rule, OnEach(_)), "{}", row.name);
            }
        }
    }

    #[test]
    fn each_error_of_an_api_is_listed_once() {
        for (api, row) in rows() {
            let mut codes: Vec<ErrorCode> =
                api.errors.iter().flat_map(|errors| errors.codes).copied().collect();
            codes.sort();
            assert_eq!(codes.windows(2).find(|pair| pair[0] == pair[1]), None, "{}", row.name);
        }
    }

    #[test]
    fn unknown_topic_id_fails_a_partition_in_requests_for_records_and_offsets() {
        use ApiKey::{Fetch, OffsetCommit, OffsetFetch, Produce, TxnOffsetCommit};
        for api in [Produce, Fetch, OffsetCommit, TxnOffsetCommit, OffsetFetch] {
            let errors = find(api as i16).expect("it is served").errors;
            let placed = crate::fault_rules::errors::placement(errors, ErrorCode::UNKNOWN_TOPIC_ID);
            let scope = if api == OffsetFetch { Scope::GroupPartition } else { Scope::Partition };
            assert_eq!(placed, Some((scope, Timing::Before)), "{api:?}");
        }
    }
}
