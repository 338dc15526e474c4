//! Table of the errors that a rule can inject: those that Apache Kafka returns for each API, and the part of the response
//! that has them.

use std::borrow::Cow;
use std::fmt;

use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

use crate::selection::Api;

/// Part of a request that an error rejects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    Request,
    /// One of several groups, with all its topics.
    Group,
    /// An entry of the request's list: a topic, a group, a transactional id or another resource.
    Entry,
    Partition,
}

/// Moment at which an error occurs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timing {
    /// The handler does not see the item.
    Before,
    /// The handler does the work, and the error replaces its result.
    After,
}

struct Row {
    apis: &'static [ApiKey],
    scope: Scope,
    timing: Timing,
    codes: &'static [ErrorCode],
}

macro_rules! table {
    ($($($api:ident)+ => $scope:ident $timing:ident [$($code:ident)*];)*) => {
        &[$(Row {
            apis: &[$(ApiKey::$api),+],
            scope: Scope::$scope,
            timing: Timing::$timing,
            codes: &[$(ErrorCode::$code),*],
        }),*]
    };
}

/// Rows of the form `APIs => scope timing [errors];`. UNKNOWN_SERVER_ERROR belongs to the first row of every API.
static TABLE: &[Row] = table! {
    // Records.
    Produce => Partition Before [
        CLUSTER_AUTHORIZATION_FAILED CONCURRENT_TRANSACTIONS CORRUPT_MESSAGE DUPLICATE_SEQUENCE_NUMBER
        INVALID_PRODUCER_EPOCH INVALID_PRODUCER_ID_MAPPING INVALID_RECORD INVALID_REQUIRED_ACKS INVALID_TIMESTAMP
        INVALID_TOPIC_EXCEPTION INVALID_TXN_STATE MESSAGE_TOO_LARGE NOT_ENOUGH_REPLICAS OUT_OF_ORDER_SEQUENCE_NUMBER
        RECORD_LIST_TOO_LARGE TRANSACTION_ABORTABLE TRANSACTIONAL_ID_AUTHORIZATION_FAILED UNKNOWN_PRODUCER_ID
        UNSUPPORTED_COMPRESSION_TYPE UNSUPPORTED_FOR_MESSAGE_FORMAT];
    Produce Fetch ListOffsets OffsetForLeaderEpoch DeleteRecords DescribeProducers ShareFetch ShareAcknowledge =>
        Partition Before [
            KAFKA_STORAGE_ERROR NOT_LEADER_OR_FOLLOWER TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_OR_PARTITION];
    Produce Fetch ListOffsets => Partition Before [LEADER_NOT_AVAILABLE];
    Produce Fetch ShareFetch ShareAcknowledge => Partition Before [UNKNOWN_TOPIC_ID];
    Produce => Partition After [NOT_ENOUGH_REPLICAS_AFTER_APPEND REQUEST_TIMED_OUT];
    Fetch ListOffsets OffsetForLeaderEpoch ShareFetch => Partition Before [FENCED_LEADER_EPOCH UNKNOWN_LEADER_EPOCH];
    Fetch ShareFetch => Partition Before [CORRUPT_MESSAGE];
    Fetch ListOffsets => Partition Before [OFFSET_NOT_AVAILABLE REPLICA_NOT_AVAILABLE];
    Fetch => Partition Before [INCONSISTENT_TOPIC_ID OFFSET_OUT_OF_RANGE UNSUPPORTED_COMPRESSION_TYPE];
    Fetch => Request Before [FETCH_SESSION_ID_NOT_FOUND FETCH_SESSION_TOPIC_ID_ERROR INVALID_FETCH_SESSION_EPOCH];
    ListOffsets => Partition Before [REQUEST_TIMED_OUT UNSUPPORTED_FOR_MESSAGE_FORMAT];
    DeleteRecords => Partition Before [OFFSET_OUT_OF_RANGE POLICY_VIOLATION];
    DeleteRecords => Partition After [REQUEST_TIMED_OUT];
    ShareAcknowledge => Partition Before [INVALID_RECORD_STATE];
    ShareFetch ShareAcknowledge => Request Before [
        GROUP_AUTHORIZATION_FAILED INVALID_REQUEST INVALID_SHARE_SESSION_EPOCH SHARE_SESSION_NOT_FOUND];
    ShareFetch => Request Before [SHARE_SESSION_LIMIT_REACHED];

    // Discovery. The topics of a listing are known only from its response.
    ApiVersions => Request Before [INVALID_REQUEST];
    Metadata DescribeTopicPartitions => Entry After [
        INVALID_TOPIC_EXCEPTION TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_OR_PARTITION];
    Metadata DescribeTopicPartitions => Partition After [LEADER_NOT_AVAILABLE];
    Metadata => Partition After [LISTENER_NOT_FOUND REPLICA_NOT_AVAILABLE];
    FindCoordinator => Entry Before [
        COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED INVALID_REQUEST TRANSACTIONAL_ID_AUTHORIZATION_FAILED];
    DescribeCluster => Request Before [MISMATCHED_ENDPOINT_TYPE];

    // Members of groups.
    JoinGroup SyncGroup Heartbeat LeaveGroup ConsumerGroupHeartbeat ShareGroupHeartbeat StreamsGroupHeartbeat =>
        Request Before [
            COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED NOT_COORDINATOR
            UNKNOWN_MEMBER_ID];
    JoinGroup SyncGroup Heartbeat => Request Before [FENCED_INSTANCE_ID REBALANCE_IN_PROGRESS];
    JoinGroup SyncGroup => Request Before [INCONSISTENT_GROUP_PROTOCOL];
    SyncGroup Heartbeat => Request Before [ILLEGAL_GENERATION];
    JoinGroup => Request Before [GROUP_MAX_SIZE_REACHED INVALID_GROUP_ID INVALID_SESSION_TIMEOUT];
    ConsumerGroupHeartbeat ShareGroupHeartbeat StreamsGroupHeartbeat => Request Before [
        FENCED_MEMBER_EPOCH GROUP_ID_NOT_FOUND GROUP_MAX_SIZE_REACHED INVALID_REQUEST TOPIC_AUTHORIZATION_FAILED];
    ConsumerGroupHeartbeat => Request Before [
        FENCED_INSTANCE_ID INVALID_REGULAR_EXPRESSION UNSUPPORTED_ASSIGNOR];
    ConsumerGroupHeartbeat StreamsGroupHeartbeat => Request Before [UNRELEASED_INSTANCE_ID];
    StreamsGroupHeartbeat => Request Before [
        CLUSTER_AUTHORIZATION_FAILED STREAMS_INVALID_TOPOLOGY STREAMS_INVALID_TOPOLOGY_EPOCH STREAMS_TOPOLOGY_FENCED];

    // Committed offsets.
    OffsetCommit TxnOffsetCommit => Partition Before [
        COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE FENCED_INSTANCE_ID GROUP_AUTHORIZATION_FAILED
        GROUP_ID_NOT_FOUND ILLEGAL_GENERATION INVALID_COMMIT_OFFSET_SIZE NOT_COORDINATOR OFFSET_METADATA_TOO_LARGE
        REBALANCE_IN_PROGRESS STALE_MEMBER_EPOCH UNKNOWN_MEMBER_ID];
    OffsetCommit => Partition Before [FENCED_MEMBER_EPOCH];
    OffsetCommit TxnOffsetCommit => Partition After [REQUEST_TIMED_OUT];
    OffsetFetch DescribeShareGroupOffsets => Group Before [
        COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED GROUP_ID_NOT_FOUND
        NOT_COORDINATOR];
    DescribeShareGroupOffsets => Group Before [INVALID_REQUEST];
    OffsetFetch => Group Before [STALE_MEMBER_EPOCH UNKNOWN_MEMBER_ID];
    OffsetFetch => Partition Before [UNSTABLE_OFFSET_COMMIT];
    OffsetDelete AlterShareGroupOffsets DeleteShareGroupOffsets => Request Before [
        COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE GROUP_AUTHORIZATION_FAILED GROUP_ID_NOT_FOUND
        NON_EMPTY_GROUP NOT_COORDINATOR];
    OffsetDelete => Request Before [INVALID_GROUP_ID];
    AlterShareGroupOffsets DeleteShareGroupOffsets => Request Before [INVALID_REQUEST KAFKA_STORAGE_ERROR];
    OffsetDelete => Partition Before [GROUP_SUBSCRIBED_TO_TOPIC];
    OffsetCommit TxnOffsetCommit OffsetFetch OffsetDelete => Partition Before [
        TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_OR_PARTITION];
    OffsetCommit TxnOffsetCommit OffsetFetch => Partition Before [UNKNOWN_TOPIC_ID];

    // Transactions.
    InitProducerId AddPartitionsToTxn AddOffsetsToTxn EndTxn => Request Before [
        CONCURRENT_TRANSACTIONS COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE INVALID_PRODUCER_EPOCH
        NOT_COORDINATOR PRODUCER_FENCED TRANSACTION_ABORTABLE TRANSACTIONAL_ID_AUTHORIZATION_FAILED];
    AddPartitionsToTxn AddOffsetsToTxn EndTxn => Request Before [INVALID_PRODUCER_ID_MAPPING INVALID_TXN_STATE];
    InitProducerId => Request Before [CLUSTER_AUTHORIZATION_FAILED INVALID_TRANSACTION_TIMEOUT];
    AddOffsetsToTxn => Request Before [GROUP_AUTHORIZATION_FAILED];
    AddPartitionsToTxn => Partition Before [TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_OR_PARTITION];
    TxnOffsetCommit => Partition Before [
        CONCURRENT_TRANSACTIONS INVALID_PRODUCER_EPOCH INVALID_PRODUCER_ID_MAPPING INVALID_TXN_STATE PRODUCER_FENCED
        TRANSACTION_ABORTABLE TRANSACTIONAL_ID_AUTHORIZATION_FAILED UNSUPPORTED_FOR_MESSAGE_FORMAT];

    // Administration of groups and transactions.
    DescribeGroups ConsumerGroupDescribe ShareGroupDescribe StreamsGroupDescribe DeleteGroups DescribeTransactions =>
        Entry Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE NOT_COORDINATOR];
    DescribeGroups ConsumerGroupDescribe ShareGroupDescribe StreamsGroupDescribe DeleteGroups => Entry Before [
        GROUP_AUTHORIZATION_FAILED GROUP_ID_NOT_FOUND];
    ConsumerGroupDescribe ShareGroupDescribe StreamsGroupDescribe => Entry Before [
        INVALID_GROUP_ID INVALID_REQUEST TOPIC_AUTHORIZATION_FAILED];
    DeleteGroups => Entry Before [INVALID_GROUP_ID NON_EMPTY_GROUP];
    DescribeTransactions => Entry Before [TRANSACTIONAL_ID_AUTHORIZATION_FAILED TRANSACTIONAL_ID_NOT_FOUND];
    ListGroups ListTransactions => Request Before [COORDINATOR_LOAD_IN_PROGRESS COORDINATOR_NOT_AVAILABLE];

    // Administration of topics and the cluster.
    CreateTopics DeleteTopics CreatePartitions => Entry Before [
        INVALID_REQUEST NOT_CONTROLLER THROTTLING_QUOTA_EXCEEDED TOPIC_AUTHORIZATION_FAILED];
    CreateTopics DeleteTopics CreatePartitions => Entry After [REQUEST_TIMED_OUT];
    CreateTopics CreatePartitions => Entry Before [
        INVALID_PARTITIONS INVALID_REPLICA_ASSIGNMENT INVALID_REPLICATION_FACTOR POLICY_VIOLATION];
    CreateTopics => Entry Before [INVALID_CONFIG INVALID_TOPIC_EXCEPTION TOPIC_ALREADY_EXISTS];
    DeleteTopics => Entry Before [INVALID_TOPIC_EXCEPTION TOPIC_DELETION_DISABLED UNKNOWN_TOPIC_ID];
    DescribeConfigs AlterConfigs IncrementalAlterConfigs => Entry Before [
        CLUSTER_AUTHORIZATION_FAILED GROUP_AUTHORIZATION_FAILED INVALID_REQUEST TOPIC_AUTHORIZATION_FAILED];
    DeleteTopics CreatePartitions DescribeConfigs AlterConfigs IncrementalAlterConfigs => Entry Before [
        UNKNOWN_TOPIC_OR_PARTITION];
    AlterConfigs IncrementalAlterConfigs => Entry Before [INVALID_CONFIG POLICY_VIOLATION];
    AlterClientQuotas AlterPartitionReassignments AlterReplicaLogDirs AlterUserScramCredentials CreateAcls DeleteAcls
    DescribeAcls DescribeClientQuotas DescribeLogDirs DescribeQuorum DescribeUserScramCredentials ElectLeaders
    ListConfigResources ListPartitionReassignments UnregisterBroker UpdateFeatures => Request Before [
        CLUSTER_AUTHORIZATION_FAILED];
    AlterPartitionReassignments AlterUserScramCredentials CreateAcls DeleteAcls ElectLeaders
    ListPartitionReassignments UnregisterBroker UpdateFeatures => Request Before [NOT_CONTROLLER REQUEST_TIMED_OUT];
    CreateAcls DeleteAcls DescribeAcls => Request Before [SECURITY_DISABLED];
    UpdateFeatures => Request Before [FEATURE_UPDATE_FAILED INVALID_REQUEST];
};

fn rows(api_key: i16) -> impl Iterator<Item = &'static Row> {
    TABLE.iter().filter(move |row| row.apis.iter().any(|api| *api as i16 == api_key))
}

/// Returns the part of a request that an error rejects, and when. Returns `None` if the API cannot return the error.
pub(crate) fn placement(api_key: i16, code: ErrorCode) -> Option<(Scope, Timing)> {
    let row =
        rows(api_key).find(|row| code == ErrorCode::UNKNOWN_SERVER_ERROR || row.codes.contains(&code))?;
    Some((row.scope, row.timing))
}

/// Returns the errors that a rule can inject into an API, ordered by name.
pub fn injectable_errors(api: Api) -> Vec<ErrorCode> {
    let mut codes: Vec<ErrorCode> =
        ErrorCode::all().filter(|code| placement(api.key(), *code).is_some()).collect();
    codes.sort_by_key(|code| code.name());
    codes
}

/// Error code that is written as its name, such as `NOT_LEADER_OR_FOLLOWER`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct ErrorName(pub ErrorCode);

impl ErrorName {
    /// Finds an error by its number or its name. Case is ignored, and dashes may replace underscores.
    pub fn find(text: &str) -> Option<Self> {
        let by_number = || ErrorCode::all().find(|code| text.parse() == Ok(code.0));
        match text.to_ascii_uppercase().replace('-', "_").as_str() {
            // Name before Kafka 2.6, which librdkafka and other clients still use.
            "NOT_LEADER_FOR_PARTITION" => Some(Self(ErrorCode::NOT_LEADER_OR_FOLLOWER)),
            name => ErrorCode::from_name(name).or_else(by_number).map(Self),
        }
    }
}

impl From<ErrorName> for String {
    fn from(error: ErrorName) -> Self {
        error.to_string()
    }
}

impl TryFrom<String> for ErrorName {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        Self::find(&text).ok_or_else(|| format!("Kafka has no error {text:?}"))
    }
}

impl fmt::Display for ErrorName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.name())
    }
}

impl JsonSchema for ErrorName {
    fn schema_name() -> Cow<'static, str> {
        "ErrorName".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        String::json_schema(generator)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_error_of_an_api_has_one_row() {
        for api in Api::all() {
            let mut codes: Vec<ErrorCode> = rows(api.key()).flat_map(|row| row.codes).copied().collect();
            codes.sort();
            assert_eq!(codes.windows(2).find(|pair| pair[0] == pair[1]), None, "{api}");
        }
    }

    #[test]
    fn unknown_topic_id_fails_a_partition_in_requests_for_records_and_offsets() {
        use ApiKey::{Fetch, OffsetCommit, OffsetFetch, Produce, TxnOffsetCommit};
        for api in [Produce, Fetch, OffsetCommit, TxnOffsetCommit, OffsetFetch] {
            let placed = placement(api as i16, ErrorCode::UNKNOWN_TOPIC_ID);
            assert_eq!(placed, Some((Scope::Partition, Timing::Before)), "{api:?}");
        }
    }

    #[test]
    fn error_is_found_by_number_and_by_any_spelling_of_its_name() {
        for text in ["REQUEST_TIMED_OUT", "request-timed-out", "7"] {
            assert_eq!(ErrorName::find(text), Some(ErrorName(ErrorCode::REQUEST_TIMED_OUT)), "{text}");
        }
        assert_eq!(ErrorName::find("-1"), Some(ErrorName(ErrorCode::UNKNOWN_SERVER_ERROR)));
        assert_eq!(ErrorName::find("NOT_LEADER_FOR_PARTITION"), ErrorName::find("6"));
        assert_eq!(ErrorName::find("9999"), None);
    }
}
