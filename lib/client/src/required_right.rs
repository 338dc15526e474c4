//! Right that a denied request needs (`KafkaApis`, `ControllerApis`).
//!
//! Kafka's error code names only the type of the resource, so the operation follows from the API. The interop suite for
//! partial rights checks the table against Apache Kafka.

use std::fmt;

use kr_kafka::acl::{AclOperation, ResourceType};
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;

use crate::task_rights;

/// Operation on the resource of a denied request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequiredRight {
    operation: AclOperation,
    resource_type: ResourceType,
    /// Words for the resource.
    resource: &'static str,
}

impl RequiredRight {
    /// Returns an operation on the resource that an error code is about, or `None` if the code is no denial.
    pub(crate) fn new(operation: AclOperation, code: ErrorCode) -> Option<Self> {
        denied_resource(code).map(|(resource_type, resource)| Self { operation, resource_type, resource })
    }

    /// Returns the right whose lack makes an API answer with this code.
    pub(crate) fn from_response(api: ApiKey, code: ErrorCode) -> Option<Self> {
        use ApiKey::*;
        const TOPIC: ErrorCode = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
        const CLUSTER: ErrorCode = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;

        // Some requests also check a second resource, with another operation.
        match (api, code) {
            (OffsetDelete | DeleteShareGroupOffsets, TOPIC) => Self::new(AclOperation::Read, TOPIC),
            (
                ConsumerGroupDescribe
                | ShareGroupDescribe
                | StreamsGroupDescribe
                | ConsumerGroupHeartbeat
                | ShareGroupHeartbeat,
                TOPIC,
            ) => Some(Self {
                resource: "all topics of the group",
                ..Self::new(AclOperation::Describe, TOPIC)?
            }),
            (Produce | InitProducerId, CLUSTER) => Self::new(AclOperation::Write, TOPIC),
            (Fetch | FetchSnapshot, CLUSTER) => Self::new(AclOperation::ClusterAction, CLUSTER),
            _ => Self::new(operation_of(api)?, code),
        }
    }

    /// Describes all that the running task needs on the resource with this name, such as `Read on the topic`.
    pub(crate) fn for_task(self, name: Option<&str>) -> String {
        let operations = task_rights::including(self.operation, self.resource_type, name);
        format!("{} on {}", task_rights::listed(&operations), self.resource)
    }
}

impl fmt::Display for RequiredRight {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} on {}", task_rights::listed(&[self.operation]), self.resource)
    }
}

/// Returns the resource that an authorization error is about, or `None` for other errors.
pub(crate) fn denied_resource(code: ErrorCode) -> Option<(ResourceType, &'static str)> {
    Some(match code {
        ErrorCode::TOPIC_AUTHORIZATION_FAILED => (ResourceType::Topic, "the topic"),
        ErrorCode::GROUP_AUTHORIZATION_FAILED => (ResourceType::Group, "the group"),
        ErrorCode::CLUSTER_AUTHORIZATION_FAILED => (ResourceType::Cluster, "the cluster"),
        ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED => {
            (ResourceType::TransactionalId, "the transactional id")
        }
        ErrorCode::DELEGATION_TOKEN_AUTHORIZATION_FAILED => (ResourceType::User, "the owner of the token"),
        _ => return None,
    })
}

/// Returns the operation that an API needs on its main resource.
fn operation_of(api: ApiKey) -> Option<AclOperation> {
    use ApiKey::*;
    Some(match api {
        Metadata | ListOffsets | OffsetFetch | FindCoordinator | OffsetForLeaderEpoch => {
            AclOperation::Describe
        }
        ListGroups | DescribeGroups | ConsumerGroupDescribe | ShareGroupDescribe => AclOperation::Describe,
        StreamsGroupDescribe | DescribeShareGroupOffsets | DescribeTopicPartitions => AclOperation::Describe,
        DescribeAcls | DescribeLogDirs | DescribeQuorum | DescribeUserScramCredentials => {
            AclOperation::Describe
        }
        ListPartitionReassignments | DescribeTransactions | ListTransactions => AclOperation::Describe,
        DescribeConfigs | DescribeClientQuotas | ListConfigResources => AclOperation::DescribeConfigs,
        Fetch | DescribeProducers | OffsetCommit | JoinGroup | SyncGroup | Heartbeat => AclOperation::Read,
        LeaveGroup | ConsumerGroupHeartbeat | ShareGroupHeartbeat => AclOperation::Read,
        ShareFetch | ShareAcknowledge | AlterShareGroupOffsets => AclOperation::Read,
        Produce | InitProducerId | AddPartitionsToTxn | EndTxn => AclOperation::Write,
        CreateTopics => AclOperation::Create,
        DeleteTopics | DeleteRecords | DeleteGroups | OffsetDelete | DeleteShareGroupOffsets => {
            AclOperation::Delete
        }
        CreatePartitions | CreateAcls | DeleteAcls | AlterUserScramCredentials => AclOperation::Alter,
        ElectLeaders | AlterPartitionReassignments | AlterReplicaLogDirs | WriteTxnMarkers => {
            AclOperation::Alter
        }
        UpdateFeatures | UnregisterBroker | UnregisterController | AddRaftVoter | RemoveRaftVoter => {
            AclOperation::Alter
        }
        // Only controllers deny it.
        DescribeCluster => AclOperation::Alter,
        AlterConfigs | IncrementalAlterConfigs | AlterClientQuotas => AclOperation::AlterConfigs,
        CreateDelegationToken => AclOperation::CreateTokens,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn right_depends_on_the_api_and_the_denied_resource() {
        let topic = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
        let group = ErrorCode::GROUP_AUTHORIZATION_FAILED;
        for (api, code, right) in [
            (ApiKey::Fetch, topic, Some("Read on the topic")),
            (ApiKey::OffsetFetch, group, Some("Describe on the group")),
            (ApiKey::DescribeConfigs, topic, Some("DescribeConfigs on the topic")),
            (ApiKey::OffsetDelete, group, Some("Delete on the group")),
            (ApiKey::OffsetDelete, topic, Some("Read on the topic")),
            (ApiKey::DescribeCluster, ErrorCode::CLUSTER_AUTHORIZATION_FAILED, Some("Alter on the cluster")),
            (ApiKey::Fetch, ErrorCode::NOT_LEADER_OR_FOLLOWER, None),
        ] {
            assert_eq!(
                RequiredRight::from_response(api, code).map(|right| right.to_string()).as_deref(),
                right,
                "{api:?}"
            );
        }
    }
}
